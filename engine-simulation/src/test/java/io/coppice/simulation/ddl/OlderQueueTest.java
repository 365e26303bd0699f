package io.coppice.simulation.ddl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.seed.Seeds;
import io.coppice.coordination.sim.Fault;
import io.coppice.coordination.sim.SimEnsemble;
import io.coppice.coordination.tree.ZnodeTree;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** No statement is repeated or skipped after ZooKeeper is restored from a copy. */
class OlderQueueTest {
  private static final long SEED = Seeds.seed();
  private static final Duration WHILE = Duration.ofSeconds(20);
  private static final String RESTORE = "SYSTEM RESTORE DATABASE REPLICA r";

  @ParameterizedTest
  @ValueSource(strings = {"MergeTree", "ReplicatedMergeTree('/{uuid}/{shard}', '{replica}')"})
  void aHostDoesNotRepeatWhatItHasFinished(String engine) {
    try (DdlWorld cluster = new DdlWorld(SEED)) {
      String create =
          "CREATE TABLE %s ON CLUSTER grid (k Int8, v Int8) ENGINE = " + engine + " ORDER BY k";
      for (String table : List.of("t", "u", "d")) {
        cluster.sql(cluster.c, create.formatted(table), "INSERT INTO " + table + " VALUES (0, 1)");
      }
      cluster.c.stop();
      cluster.submit(cluster.a, "TRUNCATE TABLE t ON CLUSTER grid");
      cluster.submit(cluster.a, "ALTER TABLE u ON CLUSTER grid UPDATE v = v + 1 WHERE 1");
      cluster.submit(cluster.a, "EXCHANGE TABLES t AND u ON CLUSTER grid");
      cluster.submit(cluster.a, "DROP TABLE d ON CLUSTER grid SYNC");
      cluster.submit(cluster.a, "DROP TABLE d ON CLUSTER grid SYNC"); // fails
      cluster.world.run(WHILE);
      ZnodeTree copy = cluster.world.keeper().copy();
      cluster.drain();
      cluster.finishMutations();
      List<String> failures = cluster.failures();
      cluster.sql(
          cluster.c,
          create.formatted("d"),
          "INSERT INTO t VALUES (0, 7)",
          "INSERT INTO u VALUES (0, 8)",
          "INSERT INTO d VALUES (0, 9)");
      cluster.restart(cluster.c);
      cluster.world.restoreZnodes(copy);
      cluster.world.run(WHILE);
      if (engine.startsWith("Replicated")) {
        cluster.sql(cluster.c, "SYSTEM RESTORE REPLICA t", "SYSTEM RESTORE REPLICA u");
      }
      cluster.drain();
      cluster.finishMutations();
      assertThat(cluster.c.sql("SELECT v FROM t ORDER BY v")).containsExactly("2", "7");
      assertThat(cluster.c.sql("SELECT v FROM u")).containsExactly("8");
      assertThat(cluster.c.sql("SELECT v FROM d")).containsExactly("9");
      assertThat(cluster.failures()).hasSize(3).hasSameElementsAs(failures);
    }
  }

  @Test
  void aNewEntryWithTheNumberOfAnUnreportedOneRuns() {
    try (DdlWorld cluster = new DdlWorld(SEED)) {
      cluster.sql(
          cluster.c,
          "CREATE TABLE t ON CLUSTER grid (v Int8) ORDER BY v",
          "INSERT INTO t VALUES (1)");
      ZnodeTree copy = cluster.world.keeper().copy();
      cluster
          .c
          .ensemble()
          .failNext(
              Fault.LOSE_REQUEST,
              ops -> {
                boolean reports = SimEnsemble.touching("/finished/c").test(ops);
                if (reports) {
                  cluster.c.ensemble().setReachable(false);
                }
                return reports;
              });
      cluster.submit(cluster.a, "CREATE DATABASE d ON CLUSTER grid");
      cluster.world.run(WHILE);
      cluster.world.restoreZnodes(copy);
      cluster.world.run(WHILE);
      cluster.submit(cluster.a, "TRUNCATE TABLE t ON CLUSTER grid");
      cluster.c.ensemble().setReachable(true);
      cluster.drain();
      assertThat(cluster.c.sql("SELECT v FROM t")).isEmpty();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"TRUNCATE TABLE t", "ALTER TABLE t UPDATE v = v + 1 WHERE 1"})
  void aDatabaseDoesNotChangeReplicatedRowsAgain(String statement) {
    try (DatabaseWorld db = new DatabaseWorld(SEED, "")) {
      db.sql(
          db.c,
          "CREATE TABLE t (k Int8, v Int8) ENGINE = ReplicatedMergeTree ORDER BY k",
          "INSERT INTO t VALUES (0, 1)");
      db.takeAway(db.c);
      db.sql(db.a, statement);
      db.world.run(WHILE);
      ZnodeTree copy = db.world.keeper().copy();
      db.converge();
      db.fillLog(db.a);
      List<String> rows = db.sql(db.c, "INSERT INTO t VALUES (1, 7)", "SELECT v FROM t ORDER BY v");
      db.world.restoreZnodes(copy);
      db.world.run(WHILE);
      db.sql(db.c, "SYSTEM RESTORE REPLICA t");
      db.machines.forEach(machine -> db.sql(machine, RESTORE));
      db.assertSame("after the restore");
      assertThat(db.sql(db.c, "SELECT v FROM t ORDER BY v")).contains("7").isEqualTo(rows);
    }
  }

  @Test
  void aDatabaseNoticesACopyThatLacksOnlyItsLastEntry() {
    try (DatabaseWorld db = new DatabaseWorld(SEED, "")) {
      db.sql(
          db.c,
          "CREATE TABLE t (v Int8) ORDER BY v",
          "CREATE TABLE u AS t",
          "INSERT INTO t VALUES (1)");
      ZnodeTree copy = db.world.keeper().copy();
      db.sql(db.c, "EXCHANGE TABLES t AND u");
      db.world.restoreZnodes(copy);
      db.world.run(WHILE);
      assertThatThrownBy(() -> db.sql(db.c, "INSERT INTO t VALUES (2)"))
          .hasMessageContaining("ZooKeeper is older");
      db.machines.forEach(machine -> db.sql(machine, RESTORE));
      db.assertSame("after the restore");
      assertThat(db.sql(db.c, "SELECT v FROM t")).containsExactly("1");
    }
  }
}
