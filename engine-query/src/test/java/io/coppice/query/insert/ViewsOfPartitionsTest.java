package io.coppice.query.insert;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.time.TimeSource;
import io.coppice.coordination.sim.SimKeeper;
import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.FeedingInsert;
import io.coppice.engine.InsertSettings;
import io.coppice.engine.ReplicationConfig;
import io.coppice.language.statement.TableName;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import io.coppice.replicated.exchange.InProcessTransport;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A view stores the same rows whether or not its source deduplicates partition by partition. */
class ViewsOfPartitionsTest {
  private static final String COLUMNS = " (p Int64, k Int64, v Int64, s Int8 DEFAULT 1) ENGINE = ";
  private static final List<String> QUERIES =
      List.of(
          "* FROM t",
          "* FROM t ORDER BY v DESC",
          "k, sum(v) AS v FROM t GROUP BY k",
          "k, max(v) AS v FROM t GROUP BY k",
          "k, count() + 1 AS v FROM t GROUP BY k",
          "count() AS k FROM t",
          "k FROM t GROUP BY k HAVING count() < 3",
          "DISTINCT k FROM t",
          "* FROM t ORDER BY v LIMIT 1",
          "* FROM t ORDER BY v LIMIT 1 BY k",
          "k, row_number() OVER (ORDER BY t.v) AS v FROM t",
          "k, rowNumberInBlock() AS v FROM t",
          "* FROM t WHERE v IN (SELECT max(v) FROM t)",
          "n AS k, v FROM t RIGHT JOIN (SELECT toInt64(7) AS n) r ON k = n",
          "k FROM t ANY INNER JOIN (SELECT toInt64(1) AS n) r ON k = n",
          "0 AS k, if(v = 1, 1, -1) AS s FROM t WHERE v IN (1, 3)");

  @TempDir Path directory;
  private Engine engine;
  private Session session;

  @BeforeEach
  void open() {
    engine =
        Engine.open(
            EngineConfig.at(directory)
                .withDurability(Durability.FAST)
                .withReplication(
                    ReplicationConfig.of(new SimKeeper(TimeSource.system()).connect())
                        .withTransport(new InProcessTransport())));
    session = new Session(engine);
  }

  @AfterEach
  void close() {
    engine.close();
  }

  private void run(String... statements) throws IOException {
    for (String statement : statements) {
      session.execute(statement).close();
    }
  }

  private String value(String query) throws IOException {
    return Texts.tsv(session, engine.allocator(), query);
  }

  private void insert(String table, int rows, int partitions) throws IOException {
    run(
        "INSERT INTO "
            + table
            + " (v, p, k) SELECT number, number % "
            + partitions
            + ", number % 2 FROM numbers("
            + rows
            + ") ORDER BY ALL");
  }

  private void createSource() throws IOException {
    run("CREATE TABLE t" + COLUMNS + "ReplicatedMergeTree('/t', 'r') PARTITION BY p ORDER BY v");
  }

  @ParameterizedTest
  @Tag("extended")
  @CsvSource({
    "MergeTree ORDER BY k, 3, t",
    "MergeTree PARTITION BY k ORDER BY k, 3, t",
    "MergeTree PARTITION BY k ORDER BY k, 5, t",
    "MergeTree ORDER BY k, 3, front",
    "ReplacingMergeTree PARTITION BY k ORDER BY k, 3, t",
    "ReplacingMergeTree PARTITION BY k ORDER BY k, 5, t",
    "SummingMergeTree(v) PARTITION BY k ORDER BY k, 5, t",
    "CollapsingMergeTree(s) ORDER BY k, 3, t",
    "Memory, 3, t",
    "MergeTree PARTITION BY r ORDER BY k, 3, t"
  })
  void aFirstInsertIsOneBlockAndItsRetryAddsNothing(String target, int partitions, String entry)
      throws IOException {
    List<List<String>> stored = new ArrayList<>();
    for (boolean deduplicates : List.of(false, true)) {
      run("CREATE DATABASE db_" + deduplicates, "USE db_" + deduplicates);
      if (deduplicates) {
        createSource();
      } else {
        run("CREATE TABLE t" + COLUMNS + "Null");
      }
      run(
          "CREATE TABLE front" + COLUMNS + "Null",
          "CREATE MATERIALIZED VIEW entry TO t AS SELECT * FROM front");
      for (int i = 0; i < QUERIES.size(); i++) {
        run(
            "CREATE TABLE t" + i + COLUMNS.replace(")", ", r UInt8 DEFAULT rand() % 3)") + target,
            "CREATE MATERIALIZED VIEW v" + i + " TO t" + i + " AS SELECT " + QUERIES.get(i));
      }
      for (int attempt = 0; attempt < (deduplicates ? 2 : 1); attempt++) {
        insert(entry, 16, partitions);
        List<String> rows = new ArrayList<>();
        for (int i = 0; i < QUERIES.size(); i++) {
          rows.add(
              QUERIES.get(i)
                  + value(
                      "SELECT arraySort(groupArray((k, v, s))) FROM t"
                          + i
                          + (target.startsWith("Summing") ? " FINAL" : "")));
        }
        stored.add(rows);
      }
    }
    assertThat(stored.get(1)).as("first").containsExactlyElementsOf(stored.get(0));
    assertThat(stored.get(2)).as("retried").containsExactlyElementsOf(stored.get(0));
  }

  @Test
  @Tag("extended")
  void aHundredPartitionsGiveOnePartToEachPartitionOfATarget() throws IOException {
    createSource();
    List<String> targets =
        List.of(
            "ORDER BY k",
            "PARTITION BY k ORDER BY k",
            "ORDER BY k SETTINGS non_replicated_deduplication_window = 10");
    for (int i = 0; i < targets.size(); i++) {
      run(
          "CREATE TABLE t" + i + COLUMNS + "MergeTree " + targets.get(i),
          "SYSTEM STOP MERGES t" + i,
          "CREATE MATERIALIZED VIEW v" + i + " TO t" + i + " AS SELECT * FROM t");
    }
    insert("t", 100, 100);
    insert("t", 100, 100);
    for (int i = 0; i < targets.size(); i++) {
      assertThat(value("SELECT count(), uniqExact(_part) - uniqExact(_partition_id) FROM t" + i))
          .as(targets.get(i))
          .isEqualTo("100\t0");
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "MergeTree PARTITION BY k",
        "ReplicatedSummingMergeTree('/u', 'r') PARTITION BY k",
        "ReplicatedMergeTree('/u', 'r') PARTITION BY r"
      })
  void groupsFollowOverlappingInserts(String target) throws IOException {
    createSource();
    run(
        "CREATE TABLE u (k Int64, v Int64, r UInt8 DEFAULT rand() % 2) ENGINE = "
            + target
            + " ORDER BY k",
        "CREATE MATERIALIZED VIEW counting TO u AS SELECT k, count() AS v FROM t GROUP BY k");
    for (int rows : List.of(3, 2, 1, 4, 3, 4)) {
      insert("t", rows, 4);
    }
    assertThat(value("SELECT sum(v) FROM u")).isEqualTo("4");
  }

  private void insertRows(String rows) throws IOException {
    run("INSERT INTO t (p) " + rows);
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(
      strings = {
        "* FROM t LIMIT 100",
        "p FROM t GROUP BY p HAVING count() > 0",
        "p, count() AS v FROM t GROUP BY p"
      })
  void aViewOfWholeBlocksNeverGetsTheRowsOfAnotherInsert(String query) throws IOException {
    createSource();
    run(
        "CREATE TABLE u" + COLUMNS + "MergeTree PARTITION BY k ORDER BY k",
        "CREATE MATERIALIZED VIEW whole TO u AS SELECT " + query);
    String block = "VALUES (1), (2), (3), (4), (5)";
    String counts = "SELECT (SELECT count() FROM t), count() FROM u";
    insertRows(block);
    insertRows("VALUES (6)");
    for (String rows : List.of("VALUES (1)", "VALUES (5), (4), (3), (2), (1)")) {
      assertThatThrownBy(() -> insertRows(rows))
          .as(rows)
          .hasMessageContaining("deduplicate_insert = 'disable'");
    }
    insertRows(block);
    insertRows("VALUES (6)");
    assertThat(value(counts)).isEqualTo("6\t6");

    String missed = "VALUES (11), (12), (13), (14), (15)";
    run("DETACH TABLE whole");
    insertRows(missed);
    run("ATTACH TABLE whole");
    insertRows(missed);
    insertRows(missed);
    insertRows("SETTINGS deduplicate_insert = 'disable' VALUES (1), (7)");
    assertThat(value(counts)).isEqualTo("13\t13");

    run("TRUNCATE TABLE t", "TRUNCATE TABLE u");
    insertRows(block + ", (7)");
    assertThat(value(counts)).isEqualTo("6\t6");

    // A sliding window gives the view only its new partitions.
    insertRows("VALUES (6)");
    for (int attempt = 0; attempt < 2; attempt++) {
      insertRows("VALUES (4), (5), (6), (7), (8), (9)");
      insertRows("VALUES (6), (7), (8), (9), (10)");
      insertRows(block + ", (7)");
      assertThat(value(counts)).isEqualTo("10\t10");
    }
  }

  private void createSourceWithView(String source, String partitionKey, String query)
      throws IOException {
    run(
        "CREATE TABLE t"
            + COLUMNS
            + source
            + " PARTITION BY p ORDER BY v SETTINGS non_replicated_deduplication_window = 10",
        "CREATE TABLE u" + COLUMNS + "MergeTree PARTITION BY " + partitionKey + " ORDER BY k",
        "CREATE MATERIALIZED VIEW feed TO u AS SELECT * FROM t" + query);
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(strings = {"ReplicatedMergeTree('/t', 'r')", "MergeTree"})
  void aViewOfWholeBlocksHasTheRowsOfADroppedPartitionOnce(String source) throws IOException {
    createSourceWithView(source, "k", " LIMIT 100");
    String counts = "SELECT (SELECT count() FROM t), count() FROM u";
    insertRows("VALUES (1), (2)");
    for (int partition : List.of(1, 2, 2)) {
      run("ALTER TABLE t DROP PARTITION " + partition, "DETACH TABLE t", "ATTACH TABLE t");
      insertRows("VALUES (1), (2)");
      insertRows("VALUES (1), (2)");
      assertThat(value(counts)).isEqualTo("2\t2");
    }
    run("ALTER TABLE t DROP PARTITION 1", "TRUNCATE TABLE u");
    insertRows("VALUES (1), (2)");
    assertThat(value(counts)).as("the target has lost the block too").isEqualTo("2\t2");
    run("TRUNCATE TABLE t");
    insertRows("VALUES (1), (2)");
    assertThat(value(counts)).as("a new insert").isEqualTo("2\t4");
  }

  @ParameterizedTest
  @Tag("extended")
  @CsvSource(
      delimiter = ';',
      value = {
        "MergeTree; p",
        "MergeTree; k",
        "ReplicatedMergeTree('/t', 'r'); p",
        "ReplicatedMergeTree('/t', 'r'); k"
      })
  void aRetryIsKnownAfterModifyQuery(String source, String partitionKey) throws IOException {
    createSourceWithView(source, partitionKey, "");
    List<String> blocks = new ArrayList<>();
    for (String query : List.of(" LIMIT 100", "", " LIMIT 100", "")) {
      blocks.add("VALUES (%s), (1%<s)".formatted(blocks.size()));
      insertRows(blocks.get(blocks.size() - 1));
      run("ALTER TABLE feed MODIFY QUERY SELECT * FROM t" + query);
      for (String block : blocks) {
        insertRows(block);
      }
      assertThat(value("SELECT count() FROM u")).isEqualTo("" + 2 * blocks.size());
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"ReplicatedMergeTree('/t', 'r')", "MergeTree"})
  void aViewOfWholeBlocksKnowsARetryAfterAddColumn(String source) throws IOException {
    String insert = "INSERT INTO t FORMAT JSONEachRow {\"p\":1} {\"p\":2}";
    run(
        "CREATE TABLE t"
            + COLUMNS
            + source
            + " PARTITION BY p ORDER BY v SETTINGS non_replicated_deduplication_window = 10",
        "CREATE MATERIALIZED VIEW u ENGINE = MergeTree ORDER BY p AS SELECT p FROM t LIMIT 9",
        insert,
        "ALTER TABLE t ADD COLUMN more UInt8",
        insert);
    assertThat(value("SELECT (SELECT count() FROM t), count() FROM u")).isEqualTo("2\t2");
  }

  private void createSums(String source) throws IOException {
    run(
        "CREATE TABLE t (p Int64, v Int64) ENGINE = "
            + source
            + " PARTITION BY p ORDER BY p SETTINGS non_replicated_deduplication_window = 10");
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(strings = {"ReplicatedSummingMergeTree('/t', 'r')", "SummingMergeTree"})
  void aReloadReachesTheViewsOfRowsThatFoldToNothing(String source) throws IOException {
    createSums(source);
    String unfolded = "INSERT INTO t SETTINGS optimize_on_insert = 0 VALUES (1, 0), (2, 1)";
    String named = "INSERT INTO t SETTINGS insert_deduplication_token = 'a' VALUES ";
    run(
        "CREATE MATERIALIZED VIEW u ENGINE = MergeTree ORDER BY p AS SELECT * FROM t",
        unfolded,
        "TRUNCATE TABLE t",
        unfolded,
        "ALTER TABLE t DROP PARTITION 1",
        "INSERT INTO t VALUES (1, 0), (2, 1)",
        named + "(3, 0)",
        "TRUNCATE TABLE t",
        named + "(3, 1)");
    assertThat(value("SELECT arraySort(groupArray(p)) FROM u")).isEqualTo("[1,1,1,2,2,3,3]");
  }

  @Test
  void aRetryIsKnownIfANewColumnKeepsItsRowsFromFolding() throws IOException {
    createSums("SummingMergeTree");
    String insert = "INSERT INTO t (p, v) VALUES (1, 1), (1, -1)";
    run(
        "CREATE MATERIALIZED VIEW u ENGINE = MergeTree ORDER BY p AS SELECT p FROM t",
        insert,
        "ALTER TABLE t ADD COLUMN more Int8 DEFAULT 1",
        insert);
    assertThat(value("SELECT (SELECT count() FROM t), count() FROM u")).isEqualTo("0\t2");
  }

  @ParameterizedTest
  @CsvSource({"DROP TABLE u SYNC, false", "DETACH TABLE u, true"})
  void anInsertIntoSumsOutlivesATarget(String removal, boolean ignoresErrors) throws IOException {
    createSums("ReplicatedSummingMergeTree('/t', 'r')");
    String storage = "ENGINE = ReplicatedMergeTree('/u', 'r') ORDER BY p";
    if (ignoresErrors) {
      run("CREATE TABLE u AS t " + storage, "CREATE MATERIALIZED VIEW w TO u AS SELECT * FROM t");
    } else {
      run("CREATE MATERIALIZED VIEW u " + storage + " AS SELECT * FROM t");
    }
    InsertSettings settings = InsertSettings.DEFAULT.withoutViews(ignoresErrors);
    try (QueryResult rows = session.execute("SELECT toInt64(1) AS p, p AS v");
        FeedingInsert insert = engine.route(TableName.of("default", "t")).begin(settings)) {
      assertThat(rows.next()).isTrue();
      insert.add(rows.batch());
      insert.prepare();
      run(removal);
      insert.commit();
    }
    assertThat(value("SELECT count() FROM t")).isEqualTo("1");
  }
}
