package io.coppice.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Refused spool files between a server of this version and one of release ba281d02. */
@Tag("peer")
@Timeout(600)
class ReleasedSpoolTest {
  private static final String COLUMNS = " (k Int64) ENGINE = MergeTree ORDER BY k";
  private static final String SMALL =
      "CREATE TABLE t (k Int64, CONSTRAINT small CHECK k < 10) ORDER BY k";
  private static final String BROKEN =
      "SELECT sum(broken_data_files) FROM system.distribution_queue";

  @TempDir Path directory;
  private ServerProcess old;
  private ServerProcess fresh;

  @BeforeEach
  void start() throws Exception {
    Release.BA281D02.build();
    old = new ServerProcess(directory, "old");
    fresh = new ServerProcess(directory, "fresh");
    old.start(yaml(), Release.BA281D02::of);
    fresh.start(yaml());
  }

  @AfterEach
  void kill() throws InterruptedException {
    if (fresh != null) {
      old.kill();
      fresh.kill();
    }
  }

  private String yaml() {
    return """
    remote_servers:
      old: {shard: {replica: {host: 127.0.0.1, port: %1$s}}}
      fresh: {shard: {replica: {host: 127.0.0.1, port: %2$s}}}
      two: {shard: [{replica: {host: 127.0.0.1, port: %2$s}}, {replica: {host: 127.0.0.1, port: %1$s}}]}
    """
        .formatted(old.tcpPort, fresh.tcpPort);
  }

  private static String sql(ServerProcess server, String... statements) throws IOException {
    String last = "";
    for (String statement : statements) {
      last = server.sql(statement);
    }
    return last;
  }

  /** Sends rows through a new table {@code to_TABLE}, whose shard must refuse them. */
  private static void refuse(ServerProcess from, ServerProcess to, String table, String rows)
      throws IOException {
    sql(
        from,
        "CREATE TABLE to_%s (k Int64) ENGINE = Distributed(%s, default, %1$s)"
            .formatted(table, to.name),
        "SYSTEM STOP DISTRIBUTED SENDS to_" + table,
        "INSERT INTO to_%s VALUES %s".formatted(table, rows));
    assertThatThrownBy(() -> from.sql("SYSTEM FLUSH DISTRIBUTED to_" + table), table)
        .hasMessageContaining("Code: 589");
  }

  @Test
  void rowsAreSentAgainOnlyIfTheShardCannotHaveStoredThem() throws Exception {
    sql(
        old,
        SMALL,
        "CREATE TABLE viewed" + COLUMNS,
        "CREATE MATERIALIZED VIEW v TO t AS SELECT k + 100 AS k FROM viewed",
        "CREATE TABLE kept" + COLUMNS,
        "CREATE TABLE chained" + COLUMNS,
        "CREATE TABLE to_kept AS kept ENGINE = Distributed(old, default, kept)",
        "CREATE TABLE to_t AS kept ENGINE = Distributed(old, default, t)",
        "CREATE MATERIALIZED VIEW a TO to_kept AS SELECT k FROM chained",
        "CREATE MATERIALIZED VIEW b TO to_t AS SELECT k + 200 AS k FROM chained",
        "CREATE TABLE spread (k Int64) ENGINE = Distributed(two, default, t, k)");
    fresh.sql("CREATE TABLE t" + COLUMNS);
    List<String> tables = List.of("t", "viewed", "spread", "chained");
    for (String table : tables) {
      refuse(fresh, old, table, "(2), (21)");
    }
    String stored =
        "SELECT groupArray(k) FROM (SELECT k FROM merge(default, '^(t|viewed|kept|chained)$') ORDER"
            + " BY k)";
    assertThat(old.sql(stored)).as("one view has stored the rows").isEqualTo("[2,21]");
    fresh.sql("SYSTEM START DISTRIBUTED SENDS");
    for (String step : List.of("SELECT 1", "ALTER TABLE t DROP CONSTRAINT small")) {
      old.sql(step);
      for (String table : tables) {
        fresh.sql("SYSTEM FLUSH DISTRIBUTED to_" + table);
      }
    }
    assertThat(old.sql(stored)).as("the release does not tell of a TRUNCATE").isEqualTo("[2,21]");
    for (String table : tables) {
      fresh.sql("ALTER TABLE to_" + table + " MODIFY SETTING retry_broken_files = 1");
      fresh.sql("SYSTEM FLUSH DISTRIBUTED to_" + table);
    }
    assertThat(old.sql(stored)).isEqualTo("[2,2,21,21]");
    assertThat(old.sql("SELECT sum(k) FROM t")).isEqualTo("23");
    for (String table : tables.subList(1, tables.size())) {
      assertThat(
              fresh.sql(
                  "SELECT sum(k) FROM brokenRows(to_%s) WHERE _error LIKE '%%may have stored%%'"
                      .formatted(table)))
          .as(table)
          .isEqualTo("23");
    }
    // A shard of this version says that its view has stored nothing.
    sql(
        fresh,
        "CREATE TABLE viewed" + COLUMNS,
        "ALTER TABLE t ADD CONSTRAINT small CHECK k < 10",
        "CREATE MATERIALIZED VIEW v TO t AS SELECT k + 100 AS k FROM viewed");
    old.stop();
    old.start(yaml());
    refuse(old, fresh, "viewed", "(3)");
    old.sql("SYSTEM START DISTRIBUTED SENDS");
    old.sql("SYSTEM FLUSH DISTRIBUTED to_viewed");
    fresh.sql("ALTER TABLE t DROP CONSTRAINT small");
    old.sql("SYSTEM FLUSH DISTRIBUTED to_viewed");
    assertThat(fresh.sql("SELECT k FROM t WHERE k > 100")).isEqualTo("103");
  }

  @Test
  void brokenFilesKeepTheirRowsThroughAnUpgradeAndADowngrade() throws Exception {
    sql(fresh, SMALL, "CREATE TABLE u AS t");
    refuse(old, fresh, "t", "(20)");
    old.stop();
    old.start(yaml());
    refuse(old, fresh, "u", "(30)");
    old.stop();
    old.start(yaml(), Release.BA281D02::of);
    sql(fresh, "ALTER TABLE t DROP CONSTRAINT small", "ALTER TABLE u DROP CONSTRAINT small");
    String[] flush = {"SYSTEM FLUSH DISTRIBUTED to_t", "SYSTEM FLUSH DISTRIBUTED to_u", BROKEN};
    assertThat(sql(old, flush)).isEqualTo("2");
    old.stop();
    old.start(yaml());
    old.sql("SYSTEM START DISTRIBUTED SENDS");
    assertThat(sql(old, flush))
        .as("the release does not say whether the shard has stored rows")
        .isEqualTo("1");
    assertThat(sql(old, "SELECT k FROM brokenRows(to_t)")).isEqualTo("20");
    assertThat(sql(fresh, "SELECT k FROM merge(default, '^[tu]$')")).isEqualTo("30");
  }
}
