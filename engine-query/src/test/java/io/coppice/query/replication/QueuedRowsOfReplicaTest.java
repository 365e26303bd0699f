package io.coppice.query.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.TimeSource;
import io.coppice.coordination.sim.SimEnsemble;
import io.coppice.coordination.sim.SimKeeper;
import io.coppice.distributed.cluster.DdlConfig;
import io.coppice.engine.EngineConfig;
import io.coppice.query.ClusterDdl;
import io.coppice.query.fixture.TestReplica;
import io.coppice.replicated.exchange.InProcessTransport;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Statements on any replica meet the asynchronous inserts that a replica has acknowledged. */
@Timeout(120)
@Tag("extended")
class QueuedRowsOfReplicaTest {
  private static final String QUEUING =
      "SET async_insert = 1, wait_for_async_insert = 0, async_insert_use_adaptive_busy_timeout = 0, async_insert_busy_timeout_max_ms = 600000";

  private final SimKeeper keeper = new SimKeeper(TimeSource.system());
  private final InProcessTransport transport = new InProcessTransport();
  @TempDir Path directory;

  private TestReplica replica(String name) throws IOException {
    return replica(name, keeper.connect());
  }

  private TestReplica replica(String name, SimEnsemble ensemble) throws IOException {
    TestReplica replica =
        new TestReplica(name, EngineConfig.at(directory.resolve(name)), ensemble, transport);
    replica.run(
        "CREATE DATABASE d",
        "CREATE TABLE d.t (k UInt8) ENGINE = ReplicatedMergeTree('/t', '{replica}') ORDER BY k");
    return replica;
  }

  /** Regression: the queue was given up with the table, although the table lived on elsewhere. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "DROP TABLE d.t",
        "DROP TABLE d.t SYNC",
        "DROP DATABASE d",
        "CREATE OR REPLACE TABLE d.t (k UInt8) ENGINE = Null"
      })
  void theOtherReplicaGetsTheRows(String drop) throws IOException {
    try (TestReplica a = replica("a");
        TestReplica b = replica("b")) {
      b.run(QUEUING, "INSERT INTO d.t VALUES (7)");
      assertThat(b.engine.asyncInserts().waiting()).hasSize(1);

      b.run(drop);

      a.run("SYSTEM SYNC REPLICA d.t");
      assertThat(a.tsv("SELECT k FROM d.t")).isEqualTo("7");
    }
  }

  @Test
  void theReplicaOfADatabaseStaysForTheQueuedRowsOfAPlainTable() throws IOException {
    try (TestReplica a = replica("a");
        TestReplica b = replica("b")) {
      ClusterDdl.start(a.engine, DdlConfig.of("a", 9000));
      ClusterDdl.start(b.engine, DdlConfig.of("b", 9000));
      String database = "CREATE DATABASE r ENGINE = Replicated('/r', '1', '{replica}')";
      a.run(database);
      b.run(database, "CREATE TABLE r.t (k UInt8) ENGINE = MergeTree ORDER BY k");
      b.run(QUEUING, "INSERT INTO r.t VALUES (7)");

      b.refuses(ErrorCode.TABLE_WAS_NOT_DROPPED, "DROP DATABASE r");

      assertThat(b.tsv("SELECT k FROM r.t")).isEqualTo("7");
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "TRUNCATE TABLE d.t",
        "DELETE FROM d.t WHERE k = 7",
        "ALTER TABLE d.t DELETE WHERE k = 7",
        "ALTER TABLE d.t DROP PARTITION tuple()"
      })
  void aStatementOnAnotherReplicaMeetsTheRows(String statement) throws IOException {
    try (TestReplica a = replica("a");
        TestReplica b = replica("b")) {
      b.run(
          QUEUING,
          "SET insert_deduplicate = 0",
          "CREATE TABLE d.source (k UInt8) ORDER BY k",
          "CREATE MATERIALIZED VIEW d.v TO d.t AS SELECT k FROM d.source");
      for (String table : List.of("d.source", "d.t")) {
        for (String between : List.of("SELECT 1", "SYSTEM RESTART REPLICA d.t")) {
          b.run("INSERT INTO " + table + " VALUES (7)");
          assertThat(b.engine.asyncInserts().waiting()).hasSize(1);
          b.run(between);
          a.run(statement);
          b.run("SYSTEM FLUSH ASYNC INSERT QUEUE");
          a.run("SYSTEM SYNC REPLICA d.t");
          assertThat(a.tsv("SELECT count() FROM d.t")).isEqualTo("0");
        }
      }
      b.run("DETACH TABLE d.v", "DETACH TABLE d.t");
      a.run(statement);
    }
  }

  @Test
  void aConversionChecksTheRows() throws IOException {
    try (TestReplica a = replica("a");
        TestReplica b = replica("b")) {
      b.run("ALTER TABLE d.t ADD COLUMN n Int64", QUEUING, "INSERT INTO d.t VALUES (1, 500)");
      a.refuses(
          ErrorCode.VALUE_IS_OUT_OF_RANGE_OF_DATA_TYPE, "ALTER TABLE d.t MODIFY COLUMN n Int8");
      assertThat(a.tsv("SELECT n FROM d.t")).isEqualTo("500");
    }
  }

  @ParameterizedTest
  @CsvSource({"0, false", "1, false", "0, true", "1, true"})
  void aBatchThatAConversionHoldsBackLosesOnlyTheUnfitInsert(int deduplicate, boolean withView)
      throws IOException {
    SimEnsemble ofA = keeper.connect();
    SimEnsemble ofB = keeper.connect();
    try (TestReplica a = replica("a", ofA);
        TestReplica b = replica("b", ofB)) {
      b.run(
          "ALTER TABLE d.t ADD COLUMN n Int64 SETTINGS alter_sync = 2",
          QUEUING,
          "SET async_insert_deduplicate = " + deduplicate);
      if (withView) {
        b.run("CREATE MATERIALIZED VIEW d.v ENGINE = MergeTree ORDER BY k AS SELECT k FROM d.t");
      }
      ofA.beforeNext(
          SimEnsemble.touching("/t/columns"),
          () -> {
            CompletableFuture<Void> refused = new CompletableFuture<>();
            ofB.afterNext(SimEnsemble.touching("/log/log-"), () -> refused.complete(null));
            assertDoesNotThrow(
                () -> b.run("INSERT INTO d.t VALUES (1, 500)", "INSERT INTO d.t VALUES (2, 7)"));
            CompletableFuture<?> unused = b.engine.asyncInserts().beginFlush(any -> true);
            refused.join();
          });
      a.run("ALTER TABLE d.t MODIFY COLUMN n Int8");
      b.run("SYSTEM FLUSH ASYNC INSERT QUEUE");
      assertThat(b.tsv("SELECT n FROM d.t")).isEqualTo("7");
      assertThat(b.engine.asyncInserts().lostRows().values()).containsExactly(1L);
      assertThat(b.tsv("SELECT k FROM " + (withView ? "d.v" : "d.t"))).isEqualTo("2");
    }
  }

  @Test
  void aConvertedTargetOfAViewMissesOnlyTheUnfitInsert() throws IOException {
    SimEnsemble ofA = keeper.connect();
    try (TestReplica a = replica("a", ofA);
        TestReplica b = replica("b")) {
      b.run(
          "ALTER TABLE d.t ADD COLUMN n Int64 SETTINGS alter_sync = 2",
          "CREATE TABLE d.s (k UInt8, n Int64) ORDER BY k",
          "CREATE MATERIALIZED VIEW d.v TO d.t AS SELECT * FROM d.s",
          QUEUING,
          "SET async_insert_deduplicate = 0");
      ofA.beforeNext(
          SimEnsemble.touching("/t/columns"),
          () ->
              assertDoesNotThrow(
                  () -> b.run("INSERT INTO d.s VALUES (1, 500)", "INSERT INTO d.s VALUES (2, 7)")));
      a.run("ALTER TABLE d.t MODIFY COLUMN n Int8 SETTINGS alter_sync = 2");
      b.run("SYSTEM FLUSH ASYNC INSERT QUEUE");
      assertThat(b.tsv("SELECT n FROM d.t")).isEqualTo("7");
    }
  }

  @Test
  void aReadOnlyReplicaAcknowledgesNothing() throws IOException {
    SimEnsemble ensemble = keeper.connect();
    try (TestReplica a = replica("a", ensemble)) {
      a.run(QUEUING);
      ensemble.setReachable(false);
      a.refuses(ErrorCode.TABLE_IS_READ_ONLY, "INSERT INTO d.t VALUES (7)");
    }
  }
}
