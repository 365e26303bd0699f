package io.coppice.simulation.ddl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.disk.AtomicFile;
import io.coppice.base.seed.Seeds;
import io.coppice.coordination.sim.Fault;
import io.coppice.coordination.sim.SimEnsemble;
import io.coppice.coordination.tree.ZnodeTree;
import io.coppice.simulation.SimReplica;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** No statement is repeated or skipped after ZooKeeper is restored from a copy. */
@Tag("extended")
class OlderQueueTest {
  private static final long SEED = Seeds.seed();
  private static final Duration WHILE = Duration.ofSeconds(20);
  private static final String TRUNCATE = "TRUNCATE TABLE t ON CLUSTER grid";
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
      assertThat(cluster.failures())
          .filteredOn(status -> status.contains("/finished/c"))
          .hasSize(5)
          .allMatch(status -> status.contains("restored from a copy"));
    }
  }

  private static void restore(DdlWorld cluster, ZnodeTree copy) {
    cluster.world.restoreZnodes(copy);
    cluster.world.run(WHILE);
  }

  /** Returns a copy in which some hosts have yet to run a statement about the table t. */
  private static ZnodeTree missed(
      DdlWorld cluster, String engine, String statement, SimReplica... hosts) {
    cluster.sql(
        hosts[0],
        "CREATE TABLE t ON CLUSTER grid (k Int8, v Int8) ENGINE = " + engine + " ORDER BY k",
        "INSERT INTO t VALUES (0, 1)");
    cluster.world.settle();
    List.of(hosts).forEach(SimReplica::stop);
    cluster.submit(cluster.c, statement);
    cluster.world.run(WHILE);
    return cluster.world.keeper().copy();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void neitherACrashNorAFullDiskAtTheReportLetsAnEntryRunAgain(boolean crashes) {
    try (DdlWorld cluster = new DdlWorld(SEED)) {
      SimReplica a = cluster.a;
      ZnodeTree copy = missed(cluster, "MergeTree", TRUNCATE, a);
      a.start();
      a.ensemble()
          .failNext(
              Fault.LOSE_REPLY,
              ops -> {
                boolean reports = SimEnsemble.touching("/finished/a").test(ops);
                if (reports && crashes) {
                  a.disk().crash();
                } else if (reports) {
                  a.disk().fill();
                }
                return reports;
              });
      cluster.startWorker(a, "a");
      cluster.drain();
      cluster.world.run(WHILE);
      a.disk().withCapacity(Long.MAX_VALUE);
      a.sql("INSERT INTO t VALUES (0, 7)");
      a.crash();
      restore(cluster, copy);
      cluster.drain();
      assertThat(a.sql("SELECT v FROM t")).containsExactly("7");
    }
  }

  @Test
  void aReplicaThatWasAwayDoesNotRepeatWhatItsShardHasRun() {
    try (DdlWorld cluster = new DdlWorld(SEED)) {
      ZnodeTree copy = missed(cluster, DdlWorld.REPLICATED, TRUNCATE, cluster.a, cluster.b);
      cluster.restart(cluster.a);
      cluster.sql(cluster.a, "INSERT INTO t VALUES (0, 7)");
      restore(cluster, copy);
      cluster.sql(cluster.a, "SYSTEM RESTORE REPLICA t");
      cluster.restart(cluster.b);
      cluster.sql(cluster.b, "SYSTEM RESTORE REPLICA t");
      cluster.drain();
      cluster.world.settle();
      assertThat(cluster.a.sql("SELECT v FROM t")).containsExactly("7");
      assertThat(cluster.failures()).hasSize(2).allMatch(one -> one.contains("from a copy"));
      cluster.sql(cluster.b, TRUNCATE);
      assertThat(cluster.a.sql("SELECT v FROM t")).isEmpty();
    }
  }

  @Test
  void aHostThatWasAwayStillChangesItsPlainTable() {
    try (DdlWorld cluster = new DdlWorld(SEED)) {
      ZnodeTree copy = missed(cluster, "MergeTree", TRUNCATE, cluster.a, cluster.b);
      cluster.restart(cluster.b);
      cluster.world.run(WHILE);
      restore(cluster, copy);
      cluster.drain();
      assertThat(cluster.a.sql("SELECT v FROM t")).isEmpty();
    }
  }

  @Test
  void aHostNoticesEachOfSeveralCopies() {
    try (DdlWorld cluster = new DdlWorld(SEED)) {
      ZnodeTree early = cluster.world.keeper().copy();
      ZnodeTree late = missed(cluster, "MergeTree", TRUNCATE, cluster.a);
      cluster.drain();
      cluster.a.sql("INSERT INTO t VALUES (0, 7)");
      for (ZnodeTree copy : List.of(early, late, late)) {
        restore(cluster, copy);
        cluster.drain();
        assertThat(cluster.a.sql("SELECT v FROM t")).containsExactly("7");
      }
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

  @ParameterizedTest
  @CsvSource({
    "ReplicatedMergeTree, ALTER TABLE t DROP COLUMN v; ALTER TABLE t ADD COLUMN v Int8",
    "MergeTree, ALTER TABLE t DROP COLUMN v; ALTER TABLE t ADD COLUMN v Int8",
    "MergeTree, DROP TABLE t; CREATE TABLE t AS u",
    "MergeTree, ALTER TABLE t ATTACH PARTITION tuple() FROM u"
  })
  void aDatabaseKeepsWhatItsEntriesHaveMade(String engine, String statements) {
    try (DatabaseWorld db = new DatabaseWorld(SEED, "")) {
      db.sql(
          db.c,
          "CREATE TABLE t (k Int8, v Int8) ENGINE = " + engine + " ORDER BY k",
          "CREATE TABLE u (k Int8, v Int8) ORDER BY k",
          "INSERT INTO u VALUES (0, 1)");
      db.takeAway(db.c);
      db.sql(db.a, statements.split(";"));
      db.world.run(WHILE);
      ZnodeTree copy = db.world.keeper().copy();
      db.converge();
      db.fillLog(db.a);
      List<String> rows = db.sql(db.c, "INSERT INTO t VALUES (1, 7)", "SELECT v FROM t ORDER BY v");
      restore(db.cluster, copy);
      if (engine.startsWith("Replicated")) {
        db.sql(db.c, "SYSTEM RESTORE REPLICA t");
      }
      db.machines.forEach(machine -> db.sql(machine, RESTORE));
      db.assertSame("after the restore");
      assertThat(db.sql(db.c, "SELECT v FROM t ORDER BY v")).contains("7").isEqualTo(rows);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "MergeTree, false",
    "MergeTree, true",
    "ReplicatedMergeTree, false",
    "ReplicatedMergeTree, true"
  })
  void anEntryThatIsUndecidedInTheCopyDoesNotRunAgain(String engine, boolean last) {
    try (DatabaseWorld db = new DatabaseWorld(SEED, "")) {
      db.sql(db.c, "CREATE TABLE t (v Int8) ENGINE = " + engine + " ORDER BY v");
      List<ZnodeTree> copies = new ArrayList<>();
      db.world
          .keeper()
          .observe(
              (session, ops, result) -> {
                if (copies.isEmpty() && SimEnsemble.touching("_open").test(ops)) {
                  copies.add(db.world.keeper().copy());
                }
              });
      db.sql(db.c, "TRUNCATE TABLE t", "INSERT INTO t VALUES (7)");
      if (!last) {
        db.fillLog(db.a);
      }
      restore(db.cluster, copies.get(0));
      if (engine.startsWith("Replicated")) {
        db.sql(db.c, "SYSTEM RESTORE REPLICA t");
      }
      List.of(db.c, db.a, db.b).forEach(machine -> db.sql(machine, RESTORE));
      db.world.run(WHILE);
      db.sql(db.c, "CREATE TABLE later (v Int8) ORDER BY v");
      assertThat(db.sql(db.c, "SELECT v FROM t")).containsExactly("7");
    }
  }

  @Test
  void aDatabaseReplicaThatWasAwayDoesNotRepeatWhatItsShardHasRun() {
    try (DatabaseWorld db = new DatabaseWorld(SEED, "")) {
      db.sql(db.a, "CREATE TABLE t (v Int8) ENGINE = ReplicatedMergeTree ORDER BY v");
      db.takeAway(db.a);
      db.takeAway(db.b);
      db.sql(db.c, "TRUNCATE TABLE t");
      db.world.run(WHILE);
      ZnodeTree copy = db.world.keeper().copy();
      db.cluster.restart(db.a);
      db.sql(db.a, "INSERT INTO t VALUES (7)");
      restore(db.cluster, copy);
      db.sql(db.a, "SYSTEM RESTORE REPLICA t", RESTORE);
      db.cluster.restart(db.b);
      db.sql(db.b, "SYSTEM RESTORE REPLICA t");
      db.assertSame("after the restore");
      assertThat(db.sql(db.b, "SELECT v FROM t")).containsExactly("7");
    }
  }

  @Test
  void aReplicaThatTheCopyLacksDoesNotRepeatItsEntries() {
    try (DatabaseWorld db = new DatabaseWorld(SEED, "")) {
      db.sql(db.c, "CREATE TABLE t (v Int8) ORDER BY v");
      db.takeAway(db.c);
      db.sql(db.a, "TRUNCATE TABLE t");
      db.world.run(WHILE);
      ZnodeTree copy = db.world.keeper().copy();
      SimReplica d = db.add("d", 2);
      db.cluster.sql(d, DatabaseWorld.CREATE, "INSERT INTO r.t VALUES (7)");
      restore(db.cluster, copy);
      db.sql(d, RESTORE);
      db.assertSame("after the restore");
      assertThat(db.sql(d, "SELECT v FROM t")).containsExactly("7");
    }
  }

  @Test
  void aHostWithADamagedRecordRunsItsQueue() throws IOException {
    try (DdlWorld cluster = new DdlWorld(SEED)) {
      missed(cluster, "MergeTree", TRUNCATE, cluster.a);
      cluster.a.start();
      assertThat(cluster.a.disk().exists("ddl_progress.txt")).isTrue();
      AtomicFile.write(cluster.a.disk(), "ddl_progress.txt", new byte[500]);
      cluster.startWorker(cluster.a, "a");
      cluster.drain();
      assertThat(cluster.a.sql("SELECT v FROM t")).isEmpty();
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
          .hasMessageContaining("ZooKeeper has gone back in time");
      db.machines.forEach(machine -> db.sql(machine, RESTORE));
      db.assertSame("after the restore");
      assertThat(db.sql(db.c, "SELECT v FROM t")).containsExactly("1");
    }
  }
}
