package io.coppice.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.query.Session;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Searches and the settings of inserts keep their meaning on shards, replicas and in policies. */
class DistantSearchesTest {
  private static final String LOGS =
      "(id UInt8, body String, INDEX words body TYPE text(tokenizer = splitByNonAlpha, preprocessor = lower(body)))";
  private static final String ROWS =
      " VALUES (1, 'Disk ERROR'), (2, 'all fine'), (3, 'error again')";

  @TempDir static Path directory;
  private static OneHostCluster cluster;

  @BeforeAll
  static void start() throws IOException {
    cluster = new OneHostCluster(directory);
    cluster.admin(
        "CREATE TABLE logs " + LOGS + " ENGINE = ReplacingMergeTree ORDER BY id",
        "INSERT INTO logs" + ROWS,
        "INSERT INTO logs" + ROWS,
        "OPTIMIZE TABLE logs FINAL",
        "CREATE TABLE dist (id UInt8, body String) ENGINE = Distributed(c, default, logs)",
        "CREATE TABLE merged (id UInt8, body String) ENGINE = Merge(default, '^dist$')",
        "CREATE VIEW seen SQL SECURITY DEFINER AS SELECT * FROM logs");
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @Test
  void aSearchAboveTheShardsHasTheirIndex() {
    for (int local = 0; local < 2; local++) {
      Session session = cluster.admin("SET prefer_localhost_replica = " + local);
      for (String source :
          List.of(
              "dist",
              "merged",
              "(SELECT * FROM dist LIMIT 9)",
              "(SELECT DISTINCT * FROM dist)",
              "(SELECT * FROM cluster(c, default, logs) LIMIT 9)",
              "(SELECT id, body FROM dist AS d GLOBAL JOIN numbers(5) AS n ON number = id LIMIT 9)",
              "(SELECT id FROM dist) AS d GLOBAL JOIN logs USING id",
              "numbers(5) AS n LEFT JOIN dist ON number = id",
              "numbers(5) AS n LEFT JOIN merged ON number = id")) {
        for (String needle : List.of("'Error'", "(SELECT 'Error')")) {
          String sql = "SELECT id FROM %s WHERE hasToken(body, %s)".formatted(source, needle);
          assertThat(OneHostCluster.values(session, sql)).as(sql).containsExactly("1", "3");
        }
      }
    }
  }

  @Test
  @Tag("extended")
  void aTableThatIsSentToTheShardsIsSearchedWithItsIndex() {
    for (String join : List.of("GLOBAL JOIN logs", "GLOBAL LEFT JOIN dist", "LEFT JOIN logs")) {
      for (String clause : List.of("WHERE", "AND")) {
        String sql =
            "SELECT l.id FROM dist AS d %s AS l ON l.id = d.id %s hasToken(l.body, 'Error')"
                .formatted(join, clause);
        assertThat(OneHostCluster.values(cluster.admin("SET prefer_localhost_replica = 0"), sql))
            .as(sql)
            .filteredOn(id -> !id.equals("0"))
            .containsExactly("1", "3");
      }
    }
  }

  @Test
  @Tag("extended")
  void aPolicySearchesAsAQueryDoes() {
    cluster.admin(
        "CREATE USER ann, bob",
        "GRANT SELECT ON default.* TO ann, bob",
        "CREATE ROW POLICY calm ON logs USING NOT hasToken(body, 'error') TO ann",
        "CREATE ROW POLICY loud ON logs USING hasToken(body, 'Error') TO bob",
        "CREATE ROW POLICY rest ON logs USING 1 TO ALL EXCEPT ann, bob");
    for (String source : List.of("logs", "logs FINAL", "dist", "merged")) {
      for (String where :
          List.of(
              "",
              " SETTINGS use_skip_indexes = 0",
              " WHERE intDiv(9, id) > 0",
              " WHERE hasAnyTokens(body, 'ERROR FINE') OR intDiv(9, id) = 0")) {
        String sql = "SELECT id FROM " + source + where;
        assertThat(OneHostCluster.values(cluster.login("ann"), sql)).as(sql).containsExactly("2");
        assertThat(OneHostCluster.values(cluster.login("bob"), sql))
            .as(sql)
            .containsExactly("1", "3");
      }
    }
    assertThat(
            OneHostCluster.values(
                cluster.login("bob"),
                "SELECT id FROM seen WHERE hasToken(body, 'Error') OR intDiv(9, id) = 0"))
        .containsExactly("1", "3");
  }

  @Test
  @Tag("extended")
  void aReplicaDeletesTheRowsThatTheQueryFinds() {
    for (String replica : List.of("a", "b")) {
      cluster.admin(
          "CREATE TABLE %s %s ENGINE = ReplicatedMergeTree('/logs', '%1$s') ORDER BY id"
              .formatted(replica, LOGS));
    }
    Session session =
        cluster.admin(
            "INSERT INTO a" + ROWS,
            "SYSTEM SYNC REPLICA b",
            "ALTER TABLE a ON CLUSTER c DELETE WHERE hasToken(body, (SELECT 'Error')) SETTINGS mutations_sync = 2");
    assertThat(OneHostCluster.values(session, "SELECT id FROM a")).containsExactly("2");
    assertThat(OneHostCluster.values(session, "SELECT id FROM b")).containsExactly("2");
  }

  @Test
  void aShardComputesWithTheSettingsOfTheInsert() {
    cluster.admin(
        "CREATE TABLE inbox (id UInt8, line String, given JSON, made JSON MATERIALIZED line, at DateTime MATERIALIZED '1970-01-02 00:00:00', type String MATERIALIZED toTypeName(CAST(toNullable(id), 'Int8'))) ENGINE = MergeTree ORDER BY id",
        "CREATE TABLE outbox (id UInt8, line String, given String) ENGINE = Distributed(c, default, inbox)",
        "SYSTEM STOP DISTRIBUTED SENDS outbox");
    for (int way = 0; way < 4; way++) {
      cluster.admin(
          "SET input_format_try_infer_dates = 0, input_format_try_infer_datetimes = 0, session_timezone = 'Asia/Tokyo'",
          "SET prefer_localhost_replica = %s, distributed_foreground_insert = %s"
              .formatted(way % 2, way / 2),
          "INSERT INTO outbox SELECT " + way + ", '{\"d\": \"2024-01-01\"}' AS line, line");
    }
    assertThat(
            OneHostCluster.values(
                cluster.admin(
                    "SET input_format_try_infer_dates = 1", "SYSTEM FLUSH DISTRIBUTED outbox"),
                "SELECT concat(dynamicType(given.d), dynamicType(made.d), toString(toHour(at)), type) FROM inbox"))
        .hasSize(4)
        .containsOnly("StringString15Int8");
  }
}
