package io.coppice.query.statement;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.backup.BackupConfig;
import io.coppice.backup.store.Destinations;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.engine.Appender;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Acknowledged rows of s wait to be written, and need the table z that a RESTORE closes. */
class WaitingRowsInRestoreTest {
  private static final String RESTORE = "RESTORE TABLE u, TABLE z FROM Disk('b', 'one')";
  private static final String FINISH = RESTORE + " SETTINGS coppice_skip_mutations = 1";
  private static final String INSERT =
      "INSERT INTO %s (k) SETTINGS async_insert = 1, wait_for_async_insert = 0, async_insert_use_adaptive_busy_timeout = 0, async_insert_busy_timeout_max_ms = 600000 VALUES (8)";
  private static final String FLUSH = "SYSTEM FLUSH ASYNC INSERT QUEUE";
  private static final String VIEW =
      "CREATE MATERIALIZED VIEW v ORDER BY k AS SELECT k FROM s WHERE ";
  private static final String DICTIONARY =
      "CREATE DICTIONARY y (k UInt64) PRIMARY KEY k SOURCE(CLICKHOUSE(TABLE 'z')) LAYOUT(DIRECT()); ";

  private static final String POLICY =
      "CREATE USER bob; GRANT ALL ON default.* TO bob; CREATE ROW POLICY p ON s USING k NOT IN (SELECT k FROM default.z) TO bob; ";
  private static final String NEW_TABLE =
      "DROP TABLE z SYNC; CREATE TABLE z0 (k UInt64) ORDER BY k; ";

  private final Engine engine =
      Engine.open(
          EngineConfig.on(new SimDisk(1))
              .withBackgroundThreads(0)
              .withClusters(Cluster.of("c", Cluster.Shard.of(Cluster.Replica.thisEngine()))));
  private final Session session = new Session(engine);

  static List<String> readers() {
    return List.of(
        VIEW + "k NOT IN (SELECT k FROM z)",
        VIEW + "k NOT IN (SELECT k FROM merge('default', '^z'))",
        VIEW + "k NOT IN (SELECT k FROM cluster(c, default.z))",
        "CREATE VIEW y AS SELECT k FROM z; " + VIEW + "k NOT IN (SELECT k FROM y)",
        NEW_TABLE + VIEW + "k NOT IN (SELECT k FROM merge('default', '^z'))",
        NEW_TABLE
            + "CREATE TABLE y (k UInt64) ENGINE = Merge('default', '^z'); "
            + VIEW
            + "k NOT IN (SELECT k FROM y)",
        POLICY + "CREATE MATERIALIZED VIEW v ORDER BY k DEFINER = bob AS SELECT k FROM s",
        VIEW + "k NOT IN (SELECT k FROM view(SELECT k FROM z))",
        "CREATE VIEW y AS SELECT k FROM z WHERE k > {a:UInt8}; "
            + VIEW
            + "k NOT IN (SELECT k FROM y(a = 1))",
        DICTIONARY.replace("TABLE 'z'", "QUERY 'SELECT k FROM merge(default, ''^z'')'")
            + VIEW
            + "NOT dictHas('default.y', k)",
        DICTIONARY.replace("TABLE 'z'", "QUERY 'SELECT k FROM\nmerge\n(default, ''^z'')'")
            + VIEW
            + "NOT dictHas('default.y', k)",
        DICTIONARY.replace("TABLE 'z'", "QUERY 'SELECT k FROM `merge`(default, ''^z'')'")
            + VIEW
            + "NOT dictHas('default.y', k)",
        DICTIONARY + VIEW + "NOT dictHas('default.y', k)",
        DICTIONARY + "ALTER TABLE s ADD COLUMN listed UInt8 DEFAULT dictHas('default.y', k)");
  }

  @BeforeEach
  void backUpAndEmpty() throws IOException {
    engine
        .backups()
        .configure(
            BackupConfig.DEFAULT.withDestinations(Destinations.NONE.withDisk("b", new SimDisk(0))));
    run(
        "CREATE TABLE s (k UInt64) ORDER BY k",
        "CREATE TABLE u ORDER BY k AS SELECT 1 AS k",
        "CREATE TABLE z ORDER BY k AS SELECT toUInt64(3) AS k",
        "SYSTEM STOP MERGES u",
        "ALTER TABLE u DELETE WHERE throwIf(k = 1) SETTINGS mutations_sync = 0",
        "BACKUP TABLE u, TABLE z TO Disk('b', 'one')",
        "DROP TABLE u SYNC",
        "TRUNCATE TABLE z");
  }

  @AfterEach
  void close() {
    engine.close();
  }

  private String run(String... statements) throws IOException {
    String rows = "";
    for (String sql : String.join("; ", statements).split("; ", -1)) {
      rows = Texts.tsv(session, engine.allocator(), sql).strip();
    }
    return rows;
  }

  private void interrupt() {
    assertThatThrownBy(() -> run(RESTORE)).hasMessageContaining("pending mutations");
  }

  /** Regression: the insert was acknowledged, and then refused. */
  @ParameterizedTest
  @Tag("extended")
  @MethodSource("readers")
  void anInsertThatWillBeRefusedIsNotAcknowledged(String reader) throws IOException {
    run(reader);
    interrupt();
    assertThatThrownBy(() -> run(INSERT.formatted("s")))
        .hasMessageContaining("RESTORE was unfinished");
    assertThat(run(FINISH, INSERT.formatted("s"), "SELECT count() FROM s")).isEqualTo("0");
    assertThat(run(FLUSH, "SELECT k FROM s")).isEqualTo("8");
  }

  /** Regression: the rows were refused when their time came. */
  @ParameterizedTest
  @Tag("extended")
  @MethodSource("readers")
  void earlierInsertsAreWrittenFirst(String reader) throws IOException {
    run(reader, INSERT.formatted("s"));
    interrupt();
    assertThat(run(FLUSH, "SELECT k FROM s")).isEqualTo("8");
  }

  @Test
  void soAreTheRowsOfAnAppender() throws IOException {
    run(readers().get(0));
    try (Appender appender = engine.table("s").appender()) {
      appender.append(8L);
      interrupt();
    }
    assertThat(run("SELECT k FROM s")).isEqualTo("8");
  }

  /** Regression: the table looked empty, so it was closed and refused the rows. */
  @ParameterizedTest
  @ValueSource(strings = {"s", "z"})
  void aTableWithWaitingRowsIsNotEmpty(String table) throws IOException {
    run("CREATE MATERIALIZED VIEW v TO z AS SELECT k FROM s", INSERT.formatted(table));
    assertThatThrownBy(() -> run(RESTORE)).hasMessageContaining("has 1 rows");
    assertThat(run("SELECT k FROM z")).isEqualTo("8");
  }

  @Test
  void otherInsertsGoOnWaiting() throws IOException {
    run(VIEW + "k > 0", INSERT.formatted("s"));
    interrupt();
    assertThat(engine.asyncInserts().waiting()).hasSize(1);
    // RESTORE has changed the catalog, so the next insert has the first one written meanwhile.
    run(INSERT.formatted("s").replace("(8)", "(9)"));
    assertThat(engine.asyncInserts().waiting()).hasSize(1);
    assertThat(run("SELECT count() FROM s WHERE k = 9")).isEqualTo("0");
    assertThat(run(FLUSH, "SELECT k FROM s ORDER BY k")).isEqualTo("8\n9");
  }

  /** Regression: the view failed after its source had committed, so a retry doubled the row. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aViewThatRunsAfterTheCommitRefusesBeforeIt(boolean byPolicy) throws IOException {
    String insert = "INSERT INTO s VALUES (8)";
    run(
        "CREATE MATERIALIZED VIEW m ORDER BY k AS SELECT k FROM s",
        byPolicy
            ? POLICY
                + "CREATE MATERIALIZED VIEW v ORDER BY k DEFINER = bob AS SELECT k FROM m WHERE k IN (SELECT k FROM s)"
            : "CREATE MATERIALIZED VIEW v ORDER BY k AS SELECT k FROM m WHERE k IN (SELECT k FROM s) AND k NOT IN (SELECT k FROM z)");
    interrupt();
    assertThatThrownBy(() -> run(insert)).hasMessageContaining("a table whose RESTORE");
    assertThat(run(FINISH, insert, "SELECT k FROM s UNION ALL SELECT k FROM v")).isEqualTo("8\n8");
  }

  /** Regression: each table function counted as a read of all tables. */
  @Test
  void itIsNotRefusedForAFunctionThatReadsNoTable() throws IOException {
    run(
        "CREATE MATERIALIZED VIEW m ORDER BY k AS SELECT k FROM s",
        "CREATE MATERIALIZED VIEW v ORDER BY k AS SELECT k FROM m WHERE k IN (SELECT k FROM s) AND k IN (SELECT number FROM numbers(9))");
    interrupt();
    assertThat(run("INSERT INTO s VALUES (8)", "SELECT k FROM v")).isEqualTo("8");
  }

  /** Regression: a file moved to broken/, and was not sent after the RESTORE. */
  @ParameterizedTest
  @Tag("extended")
  @MethodSource("readers")
  void aSpoolWaits(String reader) throws IOException {
    String send = "SYSTEM FLUSH DISTRIBUTED d";
    run(
        reader,
        "CREATE TABLE d (k UInt64) ENGINE = Distributed(c, default, s)",
        "SYSTEM STOP DISTRIBUTED SENDS d",
        "INSERT INTO d SETTINGS prefer_localhost_replica = 0 VALUES (1)",
        "INSERT INTO d SETTINGS prefer_localhost_replica = 0 VALUES (2)");
    interrupt();
    for (int attempt = 0; attempt < 50; attempt++) {
      assertThatThrownBy(() -> run(send)).hasMessageContaining("RESTORE was unfinished");
    }
    assertThat(run(FINISH, send, "SELECT k FROM s ORDER BY k")).isEqualTo("1\n2");
  }
}
