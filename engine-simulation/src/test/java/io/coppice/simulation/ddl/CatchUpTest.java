package io.coppice.simulation.ddl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.coordination.sim.SimEnsemble;
import io.coppice.engine.ddl.CatchUpGate;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.SimWorld;
import io.coppice.simulation.Weather;
import io.coppice.simulation.ddl.DdlWorld.Variant;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A server that has missed statements takes no rows before it has run them. */
class CatchUpTest {
  private static final long SEED = Seeds.seed();
  private static final String ONLY_ACTIVE = "SET distributed_ddl_output_mode = 'throw_only_active'";
  private static final String REPLICATED = "(k UInt8) ENGINE = ReplicatedMergeTree ORDER BY k";
  private static final String FINDINGS =
      "SELECT fields['kind'], fields['severity'] FROM system.coppice_status WHERE kind = 'finding'";
  private static final String PLAIN = "(k UInt8) ENGINE = MergeTree ORDER BY k";

  /** A way for machine b to be inactive. Its first entry afterwards is slow. */
  enum Absence {
    STOPPED,
    CUT_OFF,
    /** Its session has expired, and it has not noticed. */
    FROZEN;

    void begin(DdlWorld cluster) {
      cluster.world.run(Duration.ofMillis(500)); // a request in flight would tell b of its expiry
      switch (this) {
        case STOPPED -> cluster.b.stop();
        case CUT_OFF -> cluster.b.ensemble().setReachable(false);
        case FROZEN -> cluster.b.ensemble().expireSession(Duration.ofHours(1));
      }
      cluster.world.run(this == FROZEN ? Duration.ofSeconds(3) : Weather.LONGEST_LINGER);
    }

    void end(DdlWorld cluster) {
      if (this == STOPPED) {
        cluster.b.start();
      }
      slowEntry(cluster, Duration.ofSeconds(8));
      cluster.b.ensemble().setReachable(true);
      if (this == STOPPED) {
        cluster.startWorker(cluster.b, "b");
      }
    }
  }

  private static void slowEntry(DdlWorld cluster, Duration delay) {
    cluster
        .b
        .ensemble()
        .beforeNext(SimEnsemble.touching("/finished/"), () -> cluster.world.time().pause(delay));
  }

  private static List<String> lags(SimReplica machine) {
    return machine.engine().ddl().gate().lags().stream().map(CatchUpGate.Lag::reason).toList();
  }

  private static void assertReadOnly(Runnable statement, String reason) {
    assertThatThrownBy(statement::run)
        .hasMessageContaining(reason)
        .isInstanceOfSatisfying(
            EngineException.class,
            e -> assertThat(e.code()).isEqualTo(ErrorCode.TABLE_IS_READ_ONLY));
  }

  /** Inserts the row 7 into each table, all at once. */
  private static void insertInto(DdlWorld cluster, String... tables) {
    List<SimWorld.Task<List<String>>> inserts = new ArrayList<>();
    for (String table : tables) {
      inserts.add(
          cluster.world.begin(
              () -> cluster.sql(cluster.b, "INSERT INTO " + table + " VALUES (7)")));
    }
    inserts.forEach(SimWorld.Task::join);
  }

  private static void assertHaveTheRow(DdlWorld cluster, String... tables) {
    for (String table : tables) {
      assertThat(cluster.sql(cluster.b, "SELECT k FROM " + table))
          .as("the rows of %s, seed %d", table, SEED)
          .containsExactly("7");
    }
  }

  private static void returningReplica(Variant variant, Absence absence, boolean trimmed) {
    try (DatabaseWorld db = new DatabaseWorld(SEED, variant, trimmed ? "logs_to_keep = 2" : "")) {
      for (String table : List.of("again", "replaced", "src", "dst")) {
        db.sql(db.a, "CREATE TABLE %s %s".formatted(table, REPLICATED));
      }
      db.sql(db.a, "CREATE TABLE emptied " + PLAIN, "CREATE TABLE fed " + PLAIN);
      db.sql(db.a, "CREATE TABLE default.outside ON CLUSTER grid " + REPLICATED);
      absence.begin(db.cluster);
      db.sql(
          db.a,
          "ALTER TABLE src MODIFY COMMENT 'the slow entry'",
          "CREATE MATERIALIZED VIEW v TO dst AS SELECT k FROM src",
          "CREATE MATERIALIZED VIEW w TO fed AS SELECT k FROM default.outside",
          "DROP TABLE again",
          "CREATE TABLE again " + REPLICATED,
          "CREATE OR REPLACE TABLE replaced " + REPLICATED,
          "TRUNCATE TABLE emptied",
          "CREATE TABLE later " + PLAIN);
      if (trimmed) {
        db.fillLog(db.a);
      }
      absence.end(db.cluster);

      if (variant == Variant.SOUND) {
        insertInto(db.cluster, "r.again", "r.replaced", "r.src", "r.emptied", "r.later", "outside");
      } else {
        insertInto(db.cluster, "r.again");
      }

      db.assertSame("after its return");
      assertHaveTheRow(
          db.cluster, "r.again", "r.replaced", "r.src", "r.dst", "r.emptied", "r.later", "r.fed");
      assertThat(db.setAside(db.b)).isEmpty();
      assertThat(lags(db.b)).isEmpty();
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"STOPPED", "CUT_OFF"})
  void insertsWaitForTheLogOfADatabase(Absence absence) {
    returningReplica(Variant.SOUND, absence, false);
  }

  @Test
  @Tag("extended")
  void insertsWaitForTheRecoveryOfADatabase() {
    returningReplica(Variant.SOUND, Absence.STOPPED, true);
  }

  @Test
  @Tag("extended")
  void thePlantedFaultIsCaught() {
    assertThatThrownBy(() -> returningReplica(Variant.NO_CATCH_UP, Absence.STOPPED, false))
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining("the rows of r.again");
  }

  @Test
  void aReplicaThatHasNotNoticedTheEndOfItsSessionAsksBeforeItTakesRows() {
    try (DatabaseWorld db = new DatabaseWorld(SEED, "")) {
      db.sql(db.a, "CREATE TABLE again " + PLAIN);
      Absence.FROZEN.begin(db.cluster);
      db.sql(db.a, "DROP TABLE again", "CREATE TABLE again " + PLAIN);
      Absence.FROZEN.end(db.cluster);

      insertInto(db.cluster, "r.again");

      db.assertSame("after its return");
      assertHaveTheRow(db.cluster, "r.again");
    }
  }

  @Test
  void aReplicaThatIsCutOffOrSlowRefusesRowsAndOtherDatabasesTakeThem() {
    try (DatabaseWorld db = new DatabaseWorld(SEED, "")) {
      db.sql(db.b, "CREATE TABLE t " + PLAIN, "CREATE TABLE default.other " + PLAIN);
      Absence.CUT_OFF.begin(db.cluster);
      db.sql(db.a, "TRUNCATE TABLE t", "TRUNCATE TABLE t");

      assertThat(lags(db.b)).singleElement().asString().contains("database r has not caught up");
      assertReadOnly(() -> insertInto(db.cluster, "r.t"), "has not caught up");
      insertInto(db.cluster, "other");

      slowEntry(db.cluster, Duration.ofMinutes(5));
      db.b.ensemble().setReachable(true);
      assertReadOnly(() -> insertInto(db.cluster, "r.t"), "it has reached only log entry");
      assertThat(db.sql(db.b, FINDINGS))
          .anyMatch(row -> row.matches("(missed_statements|stuck_databases)\terror"));
      assertReadOnly(
          () -> db.sql(db.b, "ALTER TABLE t DROP PARTITION ALL"), "it has reached only log entry");
      db.sql(db.b, "TRUNCATE TABLE default.other", "INSERT INTO default.other VALUES (7)");

      db.world.run(Duration.ofMinutes(5));
      insertInto(db.cluster, "r.t");
      assertHaveTheRow(db.cluster, "r.t", "other");
    }
  }

  @Test
  void aStuckReplicaRefusesRowsWithItsError() {
    try (DatabaseWorld db = new DatabaseWorld(SEED, "")) {
      db.sql(
          db.a,
          "CREATE TABLE t " + PLAIN,
          "SET distributed_ddl_task_timeout = 0,"
              + " database_replicated_allow_replicated_engine_arguments = 1",
          "CREATE TABLE bad (k UInt8) ENGINE = ReplicatedMergeTree('/t/{shard}', '{shard}') ORDER"
              + " BY k");
      db.world.run(Duration.ofMinutes(2));

      assertReadOnly(() -> insertInto(db.cluster, "r.t"), "can't create table r.bad");

      db.sql(db.a, "DROP TABLE bad");
      db.assertSame("after the drop");
      insertInto(db.cluster, "r.t");
      assertHaveTheRow(db.cluster, "r.t");
    }
  }

  @Test
  void theSpoolOfAnotherServerWaitsForTheLog() {
    try (DatabaseWorld db = new DatabaseWorld(SEED, "")) {
      db.sql(
          db.a,
          "CREATE TABLE t " + PLAIN,
          "CREATE TABLE every AS t ENGINE = Distributed(r, r, t, 0)");
      Absence.STOPPED.begin(db.cluster);
      db.sql(db.c, "CREATE OR REPLACE TABLE other " + PLAIN, "CREATE OR REPLACE TABLE t " + PLAIN);
      db.sql(db.c, "INSERT INTO every VALUES (7)");
      Absence.STOPPED.end(db.cluster);

      db.sql(db.c, "SYSTEM FLUSH DISTRIBUTED every");

      db.assertSame("after its return");
      assertHaveTheRow(db.cluster, "r.t");
    }
  }

  @ParameterizedTest
  @Tag("extended")
  @EnumSource(Absence.class)
  void insertsWaitForTheOnClusterStatementsThatAHostHasMissed(Absence absence) {
    try (DdlWorld cluster = new DdlWorld(SEED)) {
      for (String table : List.of("again", "src", "dst", "untouched")) {
        cluster.sql(cluster.a, "CREATE TABLE %s ON CLUSTER grid %s".formatted(table, REPLICATED));
      }
      absence.begin(cluster);
      cluster.sql(
          cluster.a,
          ONLY_ACTIVE,
          "CREATE TABLE slow ON CLUSTER grid ORDER BY k AS SELECT 1 AS k",
          "CREATE MATERIALIZED VIEW v ON CLUSTER grid TO dst AS SELECT k FROM src",
          "DROP TABLE again ON CLUSTER grid",
          "CREATE TABLE again ON CLUSTER grid " + REPLICATED);
      absence.end(cluster);

      insertInto(cluster, "untouched");
      assertThat(lags(cluster.b)).singleElement().asString().contains("ON CLUSTER statement");
      assertThat(cluster.sql(cluster.b, FINDINGS)).contains("missed_statements\terror");
      insertInto(cluster, "again", "src");

      cluster.drain();
      assertHaveTheRow(cluster, "again", "src", "dst", "untouched");
      assertThat(lags(cluster.b)).isEmpty();
    }
  }

  @Test
  void aPlainTableWaitsForMissedStatementsAfterAStartButNotForZooKeeper() {
    try (DdlWorld cluster = new DdlWorld(SEED)) {
      cluster.sql(cluster.a, "CREATE TABLE t ON CLUSTER grid " + PLAIN);
      Absence.STOPPED.begin(cluster);
      cluster.sql(
          cluster.a,
          ONLY_ACTIVE,
          "ALTER TABLE t ON CLUSTER grid MODIFY COMMENT 'the slow entry'",
          "TRUNCATE TABLE t ON CLUSTER grid");
      Absence.STOPPED.end(cluster);
      insertInto(cluster, "t");
      cluster.drain();
      assertHaveTheRow(cluster, "t");

      Absence.CUT_OFF.begin(cluster);
      insertInto(cluster, "t");
      assertThat(cluster.sql(cluster.b, "SELECT k FROM t")).hasSize(2);
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"STOPPED", "CUT_OFF"})
  void theReplicaOfATableFollowsAnAlterBeforeItTakesRows(Absence absence) {
    try (DdlWorld cluster = new DdlWorld(SEED)) {
      cluster.sql(
          cluster.a,
          "CREATE TABLE t ON CLUSTER grid (k UInt8, v UInt8 DEFAULT 1) ENGINE = ReplicatedMergeTree"
              + " ORDER BY k");
      absence.begin(cluster);
      cluster.sql(cluster.a, "ALTER TABLE t MODIFY COLUMN v Int32 DEFAULT 2");
      absence.end(cluster);

      cluster.sql(cluster.b, "INSERT INTO t (k) VALUES (1)", "INSERT INTO t VALUES (2, 300)");

      assertThat(cluster.sql(cluster.b, "SELECT v FROM t ORDER BY k")).containsExactly("2", "300");
    }
  }

  /** Regression: the replica became active again only after the mutation, which can take hours. */
  @ParameterizedTest
  @Tag("extended")
  @ValueSource(strings = {"ALTER TABLE big MODIFY COLUMN v String", "DELETE FROM big WHERE k = 1"})
  void aLostSessionEndsTheWaitOfAnEntryForItsMutation(String statement) {
    try (DatabaseWorld db = new DatabaseWorld(SEED, "")) {
      db.sql(
          db.a,
          "CREATE TABLE t " + PLAIN,
          "CREATE TABLE big (k UInt8, v UInt8) ENGINE = ReplicatedMergeTree ORDER BY k",
          "INSERT INTO big VALUES (1, 1), (2, 2)");
      db.machines.forEach(machine -> db.sql(machine, "SYSTEM STOP MERGES big"));
      db.world.begin(
          () ->
              db.sql(
                  db.b,
                  "SET distributed_ddl_task_timeout = 0,"
                      + " replication_wait_for_inactive_replica_timeout = 1200",
                  statement));
      db.world.run(Duration.ofSeconds(10));

      db.b.ensemble().expireSession(Duration.ZERO);
      db.world.run(Duration.ofSeconds(10));

      assertThat(lags(db.b)).isEmpty();
      insertInto(db.cluster, "r.t");
      db.machines.forEach(machine -> db.sql(machine, "SYSTEM START MERGES big"));
      db.assertSame("after the mutation");
      assertHaveTheRow(db.cluster, "r.t");
      assertThat(db.sql(db.b, "SELECT is_done FROM system.mutations")).containsExactly("1");
    }
  }
}
