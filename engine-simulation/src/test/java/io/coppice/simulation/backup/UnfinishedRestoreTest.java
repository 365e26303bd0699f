package io.coppice.simulation.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.coordination.Op;
import io.coppice.coordination.sim.SimEnsemble;
import io.coppice.coordination.tree.ZnodeTree;
import io.coppice.engine.Table;
import io.coppice.query.status.FindingKind;
import io.coppice.query.status.ServerStatus;
import io.coppice.simulation.SimClient;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.SimWorld;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A RESTORE of the plain tables a and c and the replicated b, which is interrupted within b. */
@Tag("extended")
class UnfinishedRestoreTest {
  private static final String FROM = " FROM Disk('b', 'one')";
  private static final String RESTORE = "RESTORE DATABASE d" + FROM;
  private static final String COUNTS =
      "SELECT (SELECT count() FROM d.a), (SELECT count() FROM d.b), (SELECT count() FROM d.c)";

  private final BackupWorld cluster =
      new BackupWorld(Seeds.seed(), new SimDisk(0), session -> session, 2);
  private final SimReplica first = cluster.first();
  private final SimReplica last = cluster.last();

  @BeforeEach
  void backUpAndDrop() {
    first.sql("CREATE DATABASE d");
    first.sql(
        "CREATE TABLE d.a (k Int64) ORDER BY k SETTINGS enable_block_number_column = 1, enable_block_offset_column = 1");
    first.sql(
        "CREATE TABLE d.b (k Int64) ENGINE = ReplicatedMergeTree('/b', '{replica}') PARTITION BY k ORDER BY k");
    first.sql("CREATE TABLE d.c AS d.a");
    Stream.of("a", "b", "c")
        .forEach(table -> first.sql("INSERT INTO d." + table + " SELECT * FROM numbers(6)"));
    first.sql("BACKUP DATABASE d TO Disk('b', 'one')");
    first.sql("DROP DATABASE d SYNC");
  }

  @AfterEach
  void close() {
    cluster.close();
  }

  private static String refused(ErrorCode code, SimReplica machine, String statement) {
    EngineException e =
        Assertions.assertThrows(EngineException.class, () -> machine.sql(statement));
    assertThat(e.code()).as(e.getMessage()).isEqualTo(code);
    return e.getMessage();
  }

  private static boolean addsThirdPart(List<Op> ops) {
    return ops.stream().anyMatch(op -> op.path().contains("/parts/2_"));
  }

  private void interrupt(String statement, Predicate<List<Op>> after) {
    boolean[] struck = {false};
    for (SimReplica machine : cluster.machines) {
      machine
          .ensemble()
          .afterNext(
              after,
              () -> {
                if (!struck[0]) {
                  struck[0] = true;
                  machine.disk().crash();
                }
              });
    }
    Assertions.assertThrows(EngineException.class, () -> first.sql(statement));
    cluster.restart();
    cluster.requireQuiet(statement);
    cluster.world.settle();
  }

  private void interrupt() {
    interrupt(RESTORE, UnfinishedRestoreTest::addsThirdPart);
    assertThat(first.sql(COUNTS)).containsExactly("6\t3\t0");
  }

  private static List<String> findings(SimReplica machine) {
    return machine
        .call(Duration.ofMinutes(1), ServerStatus::findings)
        .get(FindingKind.UNFINISHED_RESTORES)
        .stream()
        .map(fact -> fact.fields().get("severity"))
        .toList();
  }

  private void requireEnded(String counts) {
    cluster.world.run(Duration.ofSeconds(5)); // replicas learn of the record by a watch

    cluster.world.settle();
    assertThat(first.sql(COUNTS)).containsExactly(counts);
    cluster.machines.forEach(machine -> assertThat(findings(machine)).isEmpty());
    Stream.of("a", "b", "c").forEach(table -> first.sql("INSERT INTO d." + table + " VALUES (9)"));
    assertThat(first.sql("BACKUP ALL TO Disk('b', 'end')").get(0)).endsWith("BACKUP_CREATED");
    refused(ErrorCode.CANNOT_RESTORE_TABLE, first, RESTORE);
  }

  /** The table looked empty, so it was closed and refused the acknowledged row. */
  @Test
  void itDoesNotBeginBesideRowsThatWaitOnAnotherReplica() {
    cluster.machines.forEach(machine -> machine.sql(RESTORE + " SETTINGS structure_only = 1"));
    last.sql(
        "INSERT INTO d.b SETTINGS async_insert = 1, wait_for_async_insert = 0, async_insert_use_adaptive_busy_timeout = 0, async_insert_busy_timeout_max_ms = 600000 VALUES (9)");
    assertThat(refused(ErrorCode.CANNOT_RESTORE_TABLE, first, RESTORE)).contains("has 1 rows");
    assertThat(findings(first)).isEmpty();
    assertThat(first.sql(COUNTS)).containsExactly("0\t1\t0");
  }

  /** A table that did not exist here yet was closed without a word to its other replicas. */
  @Test
  void norDoesItAsANewReplica() {
    last.sql(RESTORE + " SETTINGS structure_only = 1");
    last.sql(
        "INSERT INTO d.b SETTINGS async_insert = 1, wait_for_async_insert = 0, async_insert_use_adaptive_busy_timeout = 0, async_insert_busy_timeout_max_ms = 600000 VALUES (9)");
    assertThat(refused(ErrorCode.CANNOT_RESTORE_TABLE, first, RESTORE))
        .contains("has received rows");
    last.sql("INSERT INTO d.b VALUES (10)");
    assertThat(last.sql("SELECT k FROM d.b ORDER BY k")).containsExactly("9", "10");
  }

  /** The view kept half of the rows, because restored parts feed no views. */
  @Test
  void noViewIsPopulatedFromAHalfFilledTable() {
    String create = "CREATE MATERIALIZED VIEW w ORDER BY k POPULATE AS SELECT k FROM d.b";
    interrupt();
    refused(ErrorCode.CANNOT_RESTORE_TABLE, first, create);
    first.sql(RESTORE);
    first.sql(create);
    assertThat(first.sql("SELECT count() FROM w")).containsExactly("6");
  }

  /** The view could not read the closed table, so the acknowledged row was refused. */
  @Test
  void rowsOfAnotherReplicaAreWrittenWhileTheirViewCanRead() {
    cluster.machines.forEach(machine -> machine.sql(RESTORE + " SETTINGS structure_only = 1"));
    last.sql("CREATE TABLE t (k Int64) ORDER BY k");
    last.sql(
        "CREATE MATERIALIZED VIEW w ORDER BY k AS SELECT k FROM t WHERE k NOT IN (SELECT k FROM d.b)");
    last.sql(
        "INSERT INTO t SETTINGS async_insert = 1, wait_for_async_insert = 0, async_insert_use_adaptive_busy_timeout = 0, async_insert_busy_timeout_max_ms = 600000 VALUES (9)");
    first.sql(RESTORE);
    assertThat(last.sql("SELECT k FROM t UNION ALL SELECT k FROM w")).containsExactly("9", "9");
  }

  /** The half-filled table looked whole, and a second run added its rows again. */
  @ParameterizedTest
  @CsvSource({"false,false", "false,true", "true,false", "true,true"})
  void itOutlastsTheZnodes(boolean adding, boolean fromLast) {
    String add = " SETTINGS allow_non_empty_tables = 1";
    String statement = RESTORE + (adding ? add : "");
    last.sql(RESTORE + " SETTINGS structure_only = 1");
    interrupt(statement, UnfinishedRestoreTest::addsThirdPart);
    restoreZnodes(fromLast ? List.of(last, first) : List.of(first, last));
    for (SimReplica machine : cluster.machines) {
      assertThat(findings(machine)).isNotEmpty();
      assertThat(machine.sql("BACKUP TABLE d.b TO Disk('b', '" + machine + "')").get(0))
          .contains("RESTORE of table d.b is unfinished");
    }
    for (String again : List.of(RESTORE, RESTORE + add)) {
      assertThat(refused(ErrorCode.CANNOT_RESTORE_TABLE, first, again))
          .contains("was lost from ZooKeeper");
    }
    assertThat(first.sql(COUNTS)).containsExactly("6\t3\t0");

    first.sql("TRUNCATE TABLE d.b");
    cluster.world.settle();
    interrupt(statement, UnfinishedRestoreTest::addsThirdPart);
    first.sql(statement);
    cluster.world.run(Duration.ofSeconds(5));
    cluster.world.settle();
    restoreZnodes(List.of(last, first));
    requireEnded("6\t6\t6");
  }

  /** The replica knew no list until it was active, so its backup looked whole. */
  @Test
  void aReplicaThatStartsWithoutItsZnodesKnowsIt() {
    last.sql(RESTORE + " SETTINGS structure_only = 1");
    interrupt();
    last.crash();
    cluster.world.loseZnodes();
    cluster.world.run(Duration.ofMinutes(1));
    cluster.restart();
    assertThat(findings(last)).containsExactly("warning");
    String backup = "BACKUP TABLE d.b TO Disk('b', 'two') SETTINGS coppice_wait_for_rows = 0";
    assertThat(last.sql(backup).get(0)).contains("RESTORE of table d.b is unfinished");
  }

  @Test
  void cancelledRowsDoNotCountTwiceAfterTheZnodesAreLost() {
    String again =
        interruptAfterItsOnlyPart(
            "ReplicatedSummingMergeTree('/s', '{replica}')",
            "INSERT INTO d.s VALUES (1, -5)",
            "OPTIMIZE TABLE d.s FINAL");
    cluster.world.loseZnodes();
    cluster.world.run(Duration.ofMinutes(1));
    first.sql("SYSTEM RESTORE REPLICA d.s");
    assertThat(refused(ErrorCode.CANNOT_RESTORE_TABLE, first, again)).contains("cancelled");
    assertThat(first.sql("SELECT v FROM d.s")).isEmpty();
    first.sql("SYSTEM ABANDON RESTORE d.s");
    first.sql(again);
    assertThat(first.sql("SELECT v FROM d.s")).containsExactly("5");
  }

  /** The plain tables had ended it, and got their rows again. */
  @Test
  void aRecordThatReturnsWithOlderZnodesLetsNoTableDouble() {
    String statement = RESTORE + " SETTINGS allow_non_empty_tables = 1";
    cluster.machines.forEach(machine -> machine.sql(RESTORE + " SETTINGS structure_only = 1"));
    List<ZnodeTree> copies = new ArrayList<>();
    first
        .ensemble()
        .afterNext(
            ops -> ops.stream().anyMatch(op -> op.path().contains("/parts/5_")),
            () -> {
              last.sql("SYSTEM SYNC REPLICA d.b");
              copies.add(cluster.world.keeper().copy());
            });
    first.sql(statement);
    cluster.world.settle();
    cluster.world.restoreZnodes(copies.get(0));
    cluster.world.run(Duration.ofMinutes(2));

    assertThat(refused(ErrorCode.CANNOT_RESTORE_TABLE, first, statement)).contains("would double");
    first.sql("SYSTEM ABANDON RESTORE d.b");
    assertThat(findings(first)).isEmpty();
    assertThat(first.sql(COUNTS)).containsExactly("6\t6\t6");
  }

  private void restoreZnodes(List<SimReplica> machines) {
    cluster.world.loseZnodes();
    cluster.world.run(Duration.ofMinutes(1));
    machines.forEach(machine -> machine.sql("SYSTEM RESTORE REPLICA d.b"));
    cluster.world.settle();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theStatusInsertsAndBackupsOfAllReplicasSeeIt(boolean onCluster) {
    String statement = onCluster ? BackupWorld.RESTORE : RESTORE;
    last.sql(RESTORE + " SETTINGS structure_only = 1");
    interrupt(statement, UnfinishedRestoreTest::addsThirdPart);
    assertThat(findings(first)).containsExactly("error");
    assertThat(findings(last)).containsExactly(onCluster ? "error" : "warning");
    assertThat(first.sql("SELECT count() FROM system.backups WHERE status = 'RESTORE_FAILED'"))
        .containsExactly("1");
    for (SimReplica machine : cluster.machines) {
      refused(ErrorCode.TABLE_IS_READ_ONLY, machine, "INSERT INTO d.b VALUES (9)");
      refused(ErrorCode.CANNOT_RESTORE_TABLE, machine, "ALTER TABLE d.b DETACH PARTITION 0");
      assertThat(machine.sql("BACKUP ALL TO Disk('b', '" + machine + "')").get(0))
          .contains("RESTORE of table d.b is unfinished");
    }
    first.sql(statement);
    requireEnded("6\t6\t6");
  }

  @Test
  void itIsSeenBeforeItsTablesExist() {
    interrupt(RESTORE, SimEnsemble.touching("/b/replicas"));
    assertThat(findings(first)).containsExactly("error");
    assertThat(first.sql("BACKUP DATABASE d TO Disk('b', 'two')").get(0))
        .contains("d.c is unfinished");
    first.sql("RESTORE TABLE d.c" + FROM);
    first.sql(RESTORE);
    requireEnded("6\t6\t6");
  }

  /** Release c3a5bef4 leaves the same receipts, and no record. */
  private void forgetTheRecord() {
    first.call(
        Duration.ofMinutes(1),
        engine -> {
          for (Table table : engine.tables()) {
            table.storage().state().restores().edit(List::clear);
          }
          return engine;
        });
  }

  @ParameterizedTest
  @CsvSource({
    "d.b PARTITION 5, false",
    "d.b PARTITION 1, false",
    "d.b, false",
    "d.c, false",
    "d.b PARTITION 5, true"
  })
  void anUrgentRestoreComesBetween(String urgent, boolean released) {
    interrupt();
    if (released) {
      forgetTheRecord();
    }
    first.sql("RESTORE TABLE " + urgent + FROM);
    assertThat(findings(first).isEmpty()).isEqualTo(released);
    first.sql(RESTORE);
    requireEnded("6\t6\t6");
    assertThat(cluster.world.keeper().paths())
        .noneMatch(path -> path.contains("coppice_restores_v1/"));
  }

  @ParameterizedTest
  @CsvSource({
    "d.a, DELETE FROM %s WHERE k > 0, false",
    "d.a, DELETE FROM %s WHERE k > 0, true",
    "d.a, DELETE FROM %s WHERE k > 0 SETTINGS lightweight_delete_mode = 'lightweight_update_force', false",
    "d.a, ALTER TABLE %s DELETE WHERE k > 0 SETTINGS mutations_sync = 0, false",
    "d.b, DELETE FROM %s WHERE k > 0, false"
  })
  void aMutatedPartIsNotTakenForTheRestoredOne(String table, String mutation, boolean released) {
    interrupt();
    if (released) {
      forgetTheRecord();
    }
    first.sql(mutation.formatted(table));
    for (String statement : List.of(RESTORE, "RESTORE TABLE " + table + FROM)) {
      refused(ErrorCode.CANNOT_RESTORE_TABLE, first, statement);
      refused(
          ErrorCode.CANNOT_RESTORE_TABLE,
          first,
          statement + " SETTINGS allow_non_empty_tables = 1");
    }
    first.sql("TRUNCATE TABLE " + table);
    first.sql(RESTORE);
    requireEnded("6\t6\t6");
  }

  @Test
  void aNewPartIsNotTakenForADroppedOne() {
    interrupt();
    forgetTheRecord();
    first.sql("ALTER TABLE d.a DROP PARTITION ALL");
    first.stop();
    cluster.restart();
    first.sql("INSERT INTO d.a VALUES (9)");
    first.sql("OPTIMIZE TABLE d.a FINAL");
    refused(ErrorCode.CANNOT_RESTORE_TABLE, first, RESTORE);
  }

  @Test
  void whileItRunsItsTablesTakeNoRows() {
    first
        .ensemble()
        .afterNext(
            UnfinishedRestoreTest::addsThirdPart,
            () -> {
              refused(ErrorCode.TABLE_IS_READ_ONLY, first, "INSERT INTO d.c VALUES (9)");
              refused(ErrorCode.CONCURRENT_ACCESS_NOT_SUPPORTED, first, "SYSTEM ABANDON RESTORE");
              assertThat(findings(first)).containsExactly("warning");
            });
    first.sql(RESTORE);
    requireEnded("6\t6\t6");
  }

  @Test
  void anAlterStopsIt() {
    first
        .ensemble()
        .afterNext(
            UnfinishedRestoreTest::addsThirdPart,
            () -> first.sql("ALTER TABLE d.b ADD COLUMN v Int8"));
    assertThat(refused(ErrorCode.CANNOT_RESTORE_TABLE, first, RESTORE)).contains("was altered");
  }

  @Test
  void aTableThatIsAddedToStaysInUse() {
    first.sql(RESTORE + " SETTINGS structure_only = 1");
    String adding = RESTORE + " SETTINGS allow_non_empty_tables = 1";
    interrupt(adding, UnfinishedRestoreTest::addsThirdPart);
    first.sql("INSERT INTO d.b VALUES (7), (8)");
    first.sql("DELETE FROM d.b WHERE k = 7");
    first.sql(adding);
    requireEnded("6\t7\t6");
  }

  @ParameterizedTest
  @ValueSource(strings = {"DROP PARTITION 1", "DELETE WHERE k = 1 SETTINGS mutations_sync = 1"})
  void rowsThatWereRemovedFromATableInUseComeBackOnlyByForce(String removal) {
    first.sql(RESTORE + " SETTINGS structure_only = 1");
    String adding = RESTORE + " SETTINGS allow_non_empty_tables = 1";
    interrupt(adding, UnfinishedRestoreTest::addsThirdPart);
    first.sql("ALTER TABLE d.b " + removal);
    assertThat(refused(ErrorCode.CANNOT_RESTORE_TABLE, first, adding))
        .contains("have since been deleted");
    assertThat(first.sql(COUNTS)).containsExactly("6\t2\t0");
    first.sql(adding + ", coppice_allow_removed_parts = 1");
    requireEnded("6\t6\t6");
  }

  /** Interrupts a RESTORE of the table d.s, and returns its statement. */
  private String interruptAfterItsOnlyPart(String engine, String... meanwhile) {
    first.sql("CREATE DATABASE d");
    first.sql("CREATE TABLE d.s (k Int64, v Int64) ENGINE = " + engine + " ORDER BY k");
    first.sql("CREATE TABLE d.z ORDER BY k AS SELECT 1 AS k");
    first.sql("SYSTEM STOP MERGES d.z");
    first.sql("ALTER TABLE d.z DELETE WHERE throwIf(k = 1) SETTINGS mutations_sync = 0");
    first.sql("INSERT INTO d.s VALUES (1, 5)");
    first.sql("BACKUP DATABASE d TO Disk('b', 'two')");
    first.sql("DROP TABLE d.z");
    first.sql("TRUNCATE TABLE d.s");
    String adding = "RESTORE DATABASE d FROM Disk('b', 'two') SETTINGS allow_non_empty_tables = 1";
    refused(ErrorCode.FUNCTION_THROW_IF_VALUE_IS_NON_ZERO, first, adding);
    try (SimClient client = first.connect()) {
      Stream.of(meanwhile).forEach(client::sql);
    }
    return adding + ", coppice_skip_mutations = 1";
  }

  @Test
  void rowsThatATransactionHasReplacedDoNotComeBack() {
    String again =
        interruptAfterItsOnlyPart(
            "MergeTree",
            "BEGIN",
            "DELETE FROM d.s WHERE k = 1",
            "INSERT INTO d.s VALUES (1, 6)",
            "COMMIT");
    assertThat(refused(ErrorCode.CANNOT_RESTORE_TABLE, first, again))
        .contains("have since been deleted");
    assertThat(first.sql("SELECT v FROM d.s")).containsExactly("6");
    first.sql("TRUNCATE TABLE d.s");
    first.sql(again);
    assertThat(first.sql("SELECT v FROM d.s")).containsExactly("5");
  }

  @ParameterizedTest
  @ValueSource(strings = {"SummingMergeTree", "ReplicatedSummingMergeTree('/s', '{replica}')"})
  void rowsThatOthersHaveCancelledDoNotCountTwice(String engine) {
    String again =
        interruptAfterItsOnlyPart(
            engine, "INSERT INTO d.s VALUES (1, -5)", "OPTIMIZE TABLE d.s FINAL");
    assertThat(refused(ErrorCode.CANNOT_RESTORE_TABLE, first, again))
        .contains("have since been deleted");
    assertThat(first.sql("SELECT v FROM d.s")).isEmpty();
  }

  @Test
  void rowsThatAreRemovedAfterTheChecksOfARunDoNotComeBack() {
    first.sql(BackupWorld.RESTORE + " SETTINGS structure_only = 1");
    String adding = BackupWorld.RESTORE + " SETTINGS allow_non_empty_tables = 1";
    interrupt(adding, UnfinishedRestoreTest::addsThirdPart);
    first
        .ensemble()
        .beforeNext(
            SimEnsemble.touching("checking tables"),
            () -> last.sql("ALTER TABLE d.b DROP PARTITION 1 SETTINGS alter_sync = 2"));
    assertThat(refused(ErrorCode.CANNOT_RESTORE_TABLE, first, adding))
        .contains("have since been deleted");
    assertThat(first.sql("SELECT k FROM d.b ORDER BY k")).containsExactly("0", "2");
  }

  @Test
  void aTransactionThatReloadsAnEmptyTableConflictsWithIt() {
    first.sql(RESTORE + " SETTINGS structure_only = 1");
    try (SimClient client = first.connect()) {
      client.sql("BEGIN");
      client.sql("TRUNCATE TABLE d.a");
      client.sql("INSERT INTO d.a SELECT * FROM numbers(6)");
      first.sql(RESTORE);
      assertThat(Assertions.assertThrows(EngineException.class, () -> client.sql("COMMIT")))
          .hasMessageContaining("may have replaced partition");
    }
    requireEnded("6\t6\t6");
  }

  @Test
  void itIsGivenUpForATableOrForAll() throws IOException {
    interrupt();
    first.sql("RENAME TABLE d.c TO d.x");
    refused(ErrorCode.TABLE_IS_READ_ONLY, first, "INSERT INTO d.x VALUES (7)");
    first.sql("SYSTEM ABANDON RESTORE d.x");
    first.sql("INSERT INTO d.x VALUES (7)");
    first.sql("RENAME TABLE d.x TO d.c");
    assertThat(findings(first)).hasSize(1);
    first.sql("SYSTEM ABANDON RESTORE ON CLUSTER grid");
    assertThat(first.disk().list("tmp")).isEmpty();
    first.crash();
    cluster.restart();
    requireEnded("6\t3\t1");
  }

  @Test
  void itEndsWithItsTables() {
    interrupt();
    first.sql("DROP DATABASE d");
    assertThat(findings(first)).isEmpty();
  }

  /** A client sends the statement again while its first run goes on. */
  @ParameterizedTest
  @CsvSource({
    "false, /parts/0_",
    "true, /parts/2_",
    "false, coppice_restores_v1",
    "true, coppice_restores_v1"
  })
  void aRunThatIsOvertakenByAnotherDoublesNoRow(boolean elsewhere, String point) {
    String restore = "RESTORE TABLE d.b" + FROM;
    cluster.machines.forEach(one -> one.sql(RESTORE + " SETTINGS structure_only = 1"));
    first
        .ensemble()
        .beforeNext(SimEnsemble.touching(point), () -> (elsewhere ? last : first).sql(restore));
    Assertions.assertThrows(EngineException.class, () -> first.sql(restore));
    requireEnded("0\t6\t0");
  }

  /** Regression: it succeeded with half of the rows, and left no record. */
  @ParameterizedTest
  @CsvSource({
    "false, TRUNCATE d.b",
    "true, TRUNCATE d.b",
    "false, ALTER TABLE d.b DROP PARTITION 1"
  })
  void aRunWhoseRowsWereDroppedStaysUnfinished(boolean onCluster, String drop) {
    String statement = onCluster ? BackupWorld.RESTORE : RESTORE;
    cluster.machines.forEach(one -> one.sql(RESTORE + " SETTINGS structure_only = 1"));
    List<String> drops = new ArrayList<>(List.of(drop));
    for (SimReplica machine : cluster.machines) {
      machine
          .ensemble()
          .afterNext(
              UnfinishedRestoreTest::addsThirdPart,
              () -> {
                if (drops.remove(drop)) {
                  (machine.equals(first) ? last : first).sql(drop);
                }
              });
    }
    assertThat(refused(ErrorCode.CANNOT_RESTORE_TABLE, first, statement)).contains("were dropped");
    cluster.requireQuiet(statement);
    refused(ErrorCode.TABLE_IS_READ_ONLY, last, "INSERT INTO d.b VALUES (9)");
    first.sql(statement);
    requireEnded("6\t6\t6");
  }

  /** Regression: the first run succeeded, stopped the second, and ended the record of both. */
  @ParameterizedTest
  @CsvSource({"false, 0", "true, 0", "false, 1", "true, 1"})
  void aRunThatWasCutOffDoesNotEndOneThatHasBegunAnew(boolean abandoned, int adding) {
    String restore = "RESTORE TABLE d.b" + FROM + " SETTINGS allow_non_empty_tables = " + adding;
    cluster.machines.forEach(one -> one.sql(RESTORE + " SETTINGS structure_only = 1"));
    first
        .ensemble()
        .afterNext(SimEnsemble.touching("/parts/5_"), () -> first.ensemble().setReachable(false));
    SimWorld.Task<String> cutOff =
        cluster.world.begin(() -> refused(ErrorCode.CANNOT_RESTORE_TABLE, first, restore));
    cluster.world.run(Duration.ofSeconds(2));
    if (abandoned) {
      last.sql("SYSTEM ABANDON RESTORE");
    }
    last.sql("TRUNCATE d.b SETTINGS alter_sync = 0");
    last.ensemble()
        .afterNext(
            UnfinishedRestoreTest::addsThirdPart,
            () -> {
              first.ensemble().setReachable(true);
              cluster.world.runUntil(Duration.ofSeconds(20), cutOff::done);
            });
    last.sql(restore);
    assertThat(cutOff.join()).contains("were dropped");
    requireEnded("0\t6\t0");
  }

  /** Regression: both succeeded, and only the parts that had come first were mutated. */
  @ParameterizedTest
  @CsvSource({
    "ALTER TABLE d.b DELETE WHERE 1, false",
    "ALTER TABLE d.b DELETE WHERE k % 2 = 0, false",
    "DELETE FROM d.b WHERE k % 2 = 0, true"
  })
  void aRunWhoseRowsWereMutatedStaysUnfinished(String mutation, boolean leavesRows) {
    cluster.machines.forEach(one -> one.sql(RESTORE + " SETTINGS structure_only = 1"));
    first
        .ensemble()
        .afterNext(
            UnfinishedRestoreTest::addsThirdPart,
            () -> {
              last.sql("SYSTEM SYNC REPLICA d.b"); // a mutation skips only partitions that it knows
              last.sql(mutation);
            });
    assertThat(refused(ErrorCode.CANNOT_RESTORE_TABLE, first, RESTORE)).contains("was mutated");
    refused(ErrorCode.TABLE_IS_READ_ONLY, last, "INSERT INTO d.b VALUES (9)");
    cluster.world.settle();
    if (leavesRows) {
      assertThat(refused(ErrorCode.CANNOT_RESTORE_TABLE, first, RESTORE)).contains("TRUNCATE");
      first.sql("TRUNCATE TABLE d.b");
    }
    first.sql(RESTORE);
    requireEnded("6\t6\t6");
  }

  /** Regression: its numbers lay between the parts, and it was recorded after the RESTORE. */
  @Test
  void aMutationThatIsRecordedLateChangesAllParts() {
    cluster.machines.forEach(one -> one.sql(RESTORE + " SETTINGS structure_only = 1"));
    boolean[] numbered = {false};
    boolean[] restored = {false};
    last.ensemble()
        .beforeNext(
            SimEnsemble.touching("/b/mutations/"),
            () -> {
              numbered[0] = true;
              cluster.world.runUntil(Duration.ofSeconds(20), () -> restored[0]);
            });
    List<SimWorld.Task<List<String>>> mutation = new ArrayList<>();
    first
        .ensemble()
        .afterNext(
            UnfinishedRestoreTest::addsThirdPart,
            () -> {
              mutation.add(cluster.world.begin(() -> last.sql("DELETE FROM d.b WHERE k % 2 = 0")));
              cluster.world.runUntil(Duration.ofSeconds(5), () -> numbered[0]);
            });
    first.sql(RESTORE);
    restored[0] = true;
    mutation.get(0).join();
    assertThat(numbered[0]).isTrue();
    requireEnded("6\t3\t6");
  }

  /** Regression: the second run did not look again, so only the first one's rows were mutated. */
  @Test
  void aClosedTableIsCheckedForMutationsWhateverTheSettings() {
    interrupt(RESTORE, UnfinishedRestoreTest::addsThirdPart);
    last.sql(RESTORE + " SETTINGS structure_only = 1");
    last.ensemble()
        .afterNext(
            SimEnsemble.touching("coppice_unfinished_restores"),
            () -> first.sql("DELETE FROM d.b WHERE k % 2 = 0"));
    String adding = RESTORE + " SETTINGS allow_non_empty_tables = 1";
    assertThat(refused(ErrorCode.CANNOT_RESTORE_TABLE, last, adding)).contains("was mutated");
  }

  /** Regression: the first server still asked for another run, which added a second copy. */
  @ParameterizedTest
  @CsvSource({
    "DATABASE d, coppice_unfinished_restores, true",
    "DATABASE d, coppice_unfinished_restores, false",
    "TABLE d.b, coppice_unfinished_restores, true",
    "DATABASE d, /b/replicas, false",
    "DATABASE d EXCEPT TABLES a, /parts/2_, true"
  })
  void aTableThatAnotherReplicaHasFinishedGetsNoSecondCopy(
      String what, String point, boolean exists) {
    String adding = "RESTORE " + what + FROM + " SETTINGS allow_non_empty_tables = 1";
    if (exists) {
      cluster.machines.forEach(one -> one.sql(RESTORE + " SETTINGS structure_only = 1"));
    }
    interrupt(adding, SimEnsemble.touching(point));
    last.sql(adding);
    cluster.world.settle();
    assertThat(findings(first)).containsExactly("error");
    assertThat(refused(ErrorCode.CANNOT_RESTORE_TABLE, first, adding)).contains("would double");
    assertThat(last.sql("SELECT count() FROM d.b")).containsExactly("6");
    first.sql("SYSTEM ABANDON RESTORE");
    first.sql(adding);
    assertThat(first.sql("SELECT count() FROM d.b")).containsExactly("12");
  }

  /** Regression: the table looked as if it had got no rows, so the cancelled ones came back. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void norDoesOneWhoseRestoredRowsWereCancelled(boolean dropped) {
    first.sql("CREATE DATABASE d");
    first.sql("CREATE TABLE d.a ORDER BY k AS SELECT 1 AS k");
    first.sql(
        "CREATE TABLE d.b (k Int64, s Int8) ENGINE = ReplicatedCollapsingMergeTree('/b', '{replica}', s) PARTITION BY k ORDER BY k");
    first.sql("INSERT INTO d.b SELECT number, 1 FROM numbers(6)");
    first.sql("BACKUP DATABASE d TO Disk('b', 'signs')");
    first.sql("DROP DATABASE d SYNC");
    String adding =
        "RESTORE DATABASE d FROM Disk('b', 'signs') SETTINGS allow_non_empty_tables = 1";
    interrupt(adding, UnfinishedRestoreTest::addsThirdPart);
    last.sql(adding);
    last.sql("INSERT INTO d.b SELECT number, -1 FROM numbers(6)");
    last.sql("OPTIMIZE TABLE d.b FINAL");
    cluster.world.settle();
    assertThat(refused(ErrorCode.CANNOT_RESTORE_TABLE, first, adding)).contains("would double");
    assertThat(first.sql("SELECT count() FROM d.b")).containsExactly("0");
    if (dropped) {
      cluster.machines.forEach(one -> one.sql("DROP TABLE d.b SYNC"));
    } else {
      first.sql("SYSTEM ABANDON RESTORE");
    }
    first.sql(adding);
    assertThat(first.sql("SELECT count() FROM d.b")).containsExactly("6");
  }

  /** Regression: the error said that a file was missing from the part. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "RESTORE TABLE a AS b FROM Disk('b', 'compact')",
        "ALTER TABLE b ATTACH PARTITION tuple() FROM a"
      })
  void aRewrittenCompactPartIsRefusedForItsGranularity(String statement) {
    first.sql("CREATE TABLE a ORDER BY k AS SELECT toInt64(1) AS k");
    first.sql("ALTER TABLE a ADD COLUMN v Int64 DEFAULT 5");
    first.sql("BACKUP TABLE a TO Disk('b', 'compact')");
    first.sql(
        "CREATE TABLE b (k Int64, v Int64 DEFAULT 6) ENGINE = ReplicatedMergeTree('/fixed', '{replica}') ORDER BY k SETTINGS index_granularity_bytes = 0");
    assertThat(refused(ErrorCode.BAD_ARGUMENTS, first, statement)).contains("adaptive granularity");
  }

  /** The first server has no replica of the table until the second run creates it. */
  @Test
  void norDoesItFromARunThatCreatesItsReplica() {
    String adding = RESTORE + " SETTINGS allow_non_empty_tables = 1";
    interrupt(adding, UnfinishedRestoreTest::addsThirdPart);
    last.sql(adding);
    first.sql("DROP TABLE d.b SYNC");
    for (int run = 0; run < 2; run++) {
      assertThat(refused(ErrorCode.CANNOT_RESTORE_TABLE, first, adding)).contains("would double");
    }
    first.sql(adding.replace(FROM, " EXCEPT TABLES b" + FROM));
    first.sql("SYSTEM ABANDON RESTORE d.b");
    requireEnded("6\t6\t6");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theOtherTablesAreFinishedWithoutIt(boolean onCluster) {
    String settings = " SETTINGS allow_non_empty_tables = 1";
    interrupt(RESTORE + settings, UnfinishedRestoreTest::addsThirdPart);
    last.sql("CREATE DATABASE d");
    last.sql("RESTORE TABLE d.b" + FROM + settings);
    String again = (onCluster ? BackupWorld.RESTORE : RESTORE) + settings;
    assertThat(refused(ErrorCode.CANNOT_RESTORE_TABLE, first, again)).contains("would double");
    cluster.requireQuiet(again);
    first.sql("RESTORE DATABASE d EXCEPT TABLES b" + FROM + settings);
    first.sql("SYSTEM ABANDON RESTORE d.b");
    requireEnded("6\t6\t6");
  }

  @ParameterizedTest
  @CsvSource({"false, false", "false, true", "true, false", "true, true"})
  void aRunThatCrashedWhileItWasRecordedGoesOnBesideRestoredRows(
      boolean onCluster, boolean entered) {
    String adding =
        (onCluster ? BackupWorld.RESTORE : RESTORE) + " SETTINGS allow_non_empty_tables = 1";
    first.sql(BackupWorld.RESTORE);
    Predicate<List<Op>> entering = SimEnsemble.touching("coppice_unfinished_restores");
    if (entered) {
      first.ensemble().afterNext(entering, first.disk()::crash);
    } else {
      first
          .ensemble()
          .beforeNext(
              entering,
              () -> {
                first.ensemble().expireSession();
                first.disk().crash();
              });
    }
    Assertions.assertThrows(EngineException.class, () -> first.sql(adding));
    cluster.restart();
    cluster.requireQuiet(adding);
    first.sql(adding);
    requireEnded("12\t12\t12");
  }

  @ParameterizedTest
  @CsvSource({"1, /parts/2_, 5", "0, coppice_unfinished_restores, 6"})
  void aMutationDoesNotStopItInATableInUseOrBeforeItsParts(int adding, String point, int rows) {
    cluster.machines.forEach(one -> one.sql(RESTORE + " SETTINGS structure_only = 1"));
    first
        .ensemble()
        .afterNext(SimEnsemble.touching(point), () -> last.sql("DELETE FROM d.b WHERE k = 1"));
    first.sql(RESTORE + " SETTINGS allow_non_empty_tables = " + adding);
    requireEnded("6\t" + rows + "\t6");
  }

  /** Regression: both runs succeeded, and the later tables had their rows twice. */
  @Test
  void aRunThatAnotherHasFinishedFillsNoFurtherTable() {
    for (String table : List.of("x", "y")) {
      cluster.world.everywhere(
          "CREATE TABLE %1$s (k Int64) ENGINE = ReplicatedMergeTree('/%1$s', '{replica}') ORDER BY k"
              .formatted(table));
      first.sql("INSERT INTO " + table + " VALUES (1)");
    }
    first.sql("BACKUP TABLE x, TABLE y TO Disk('b', 'two')");
    String adding =
        "RESTORE TABLE x, TABLE y FROM Disk('b', 'two') SETTINGS allow_non_empty_tables = 1";
    first
        .ensemble()
        .beforeNext(SimEnsemble.touching("/y/coppice_restores_v1"), () -> last.sql(adding));
    assertThat(refused(ErrorCode.CANNOT_RESTORE_TABLE, first, adding)).contains("has ended");
    cluster.world.settle();
    assertThat(first.sql("SELECT (SELECT count() FROM x), (SELECT count() FROM y)"))
        .containsExactly("2\t2");
  }

  /** Regression: it went on without a record, or failed with an error that asked for a retry. */
  @ParameterizedTest
  @CsvSource({"coppice_restores_v1, 0", "/parts/2_, 2"})
  void aRunStopsWhenAnotherReplicaAbandonsIt(String point, int rows) {
    cluster.machines.forEach(one -> one.sql(RESTORE + " SETTINGS structure_only = 1"));
    first
        .ensemble()
        .beforeNext(SimEnsemble.touching(point), () -> last.sql("SYSTEM ABANDON RESTORE d.b"));
    assertThat(refused(ErrorCode.CANNOT_RESTORE_TABLE, first, "RESTORE TABLE d.b" + FROM))
        .contains("has ended");
    assertThat(findings(first)).isEmpty();
    assertThat(first.sql(COUNTS)).containsExactly("0\t" + rows + "\t0");
  }

  /** Regression: the later run had added half of its rows, and no record told of that. */
  @Test
  void anAbandonedRunLeavesTheRecordOfALaterOne() {
    String adding = "RESTORE TABLE d.b" + FROM + " SETTINGS allow_non_empty_tables = 1";
    cluster.machines.forEach(one -> one.sql(RESTORE + " SETTINGS structure_only = 1"));
    first
        .ensemble()
        .afterNext(
            SimEnsemble.touching("/parts/5_"),
            () -> {
              last.sql("SYSTEM ABANDON RESTORE d.b");
              last.ensemble()
                  .beforeNext(SimEnsemble.touching("/block_numbers/3"), () -> last.disk().crash());
              Assertions.assertThrows(EngineException.class, () -> last.sql(adding));
              cluster.restart();
            });
    first.sql(adding);
    assertThat(findings(first)).isNotEmpty();
    last.sql(adding);
    requireEnded("0\t12\t0");
  }

  @Test
  void rowsMayExpireWhileItRuns() {
    String parts = "SELECT count() FROM system.parts WHERE table = 'x' AND active";
    first.sql(
        "CREATE TABLE x (k Int64, t DateTime) ENGINE = ReplicatedMergeTree('/x', '{replica}') PARTITION BY k ORDER BY k TTL t");
    first.sql("INSERT INTO x SELECT number, now() + if(number = 0, 60, 9000) FROM numbers(4)");
    first.sql("BACKUP TABLE x TO Disk('b', 'x')");
    first.sql("DROP TABLE x SYNC");
    first
        .ensemble()
        .afterNext(
            UnfinishedRestoreTest::addsThirdPart,
            () -> {
              cluster.world.run(Duration.ofMinutes(2));
              first.sql("OPTIMIZE TABLE x PARTITION 0 FINAL");
              cluster.world.run(Duration.ofMinutes(5));
            });
    first.sql("RESTORE TABLE x FROM Disk('b', 'x')");
    assertThat(first.sql(parts)).containsExactly("3");
  }

  @Test
  void aRunThatBeginsWhileAnotherDeletesItsReceiptsDoublesNoRow() {
    String restore = "RESTORE TABLE d.b" + FROM;
    cluster.machines.forEach(one -> one.sql(RESTORE + " SETTINGS structure_only = 1"));
    first
        .ensemble()
        .afterNext(
            UnfinishedRestoreTest::deletesReceipt,
            () -> refused(ErrorCode.CANNOT_RESTORE_TABLE, last, restore));
    first.sql(restore);
    requireEnded("0\t6\t0");
  }

  private static boolean deletesReceipt(List<Op> ops) {
    return ops.stream()
        .anyMatch(op -> op.kind() == Op.Kind.DELETE && op.path().contains("coppice_restores_v1"));
  }

  @Test
  void aReplicaTakesPartsOfOtherDefaultsProjectionsAndTtlRules() {
    first.sql("CREATE TABLE x (k Int64, d Date, PROJECTION p (SELECT k, d ORDER BY d)) ORDER BY k");
    first.sql("INSERT INTO x VALUES (1, '2000-06-01')");
    first.sql("ALTER TABLE x ADD COLUMN v Int64 DEFAULT 5");
    first.sql("BACKUP TABLE x TO Disk('b', 'x')");
    cluster.world.everywhere(
        "CREATE TABLE y (k Int64, d Date, v Int64) ENGINE = ReplicatedMergeTree('/y', '{replica}') ORDER BY k TTL d + INTERVAL 100 YEAR");
    first.sql("RESTORE TABLE x AS y FROM Disk('b', 'x')");
    cluster.world.settle();
    assertThat(last.sql("SELECT v FROM y")).containsExactly("5");
    assertThat(
            last.sql(
                "SELECT toString(toYear(delete_ttl_info_max)) FROM system.parts WHERE table = 'y'"))
        .containsExactly("2100");

    first.sql("ALTER TABLE x DROP PROJECTION p SETTINGS mutations_sync = 1");
    first.sql("ALTER TABLE y ATTACH PARTITION tuple() FROM x");
    cluster.world.settle();
    assertThat(last.sql("SELECT v FROM y")).containsExactly("5", "5");
  }

  @Test
  void aFailureAfterItsEndDoesNotAskForAnotherRun() {
    first
        .ensemble()
        .beforeNext(
            UnfinishedRestoreTest::deletesReceipt, () -> first.ensemble().setReachable(false));
    assertThat(first.sql(RESTORE + " SETTINGS allow_non_empty_tables = 1").get(0))
        .contains("SYSTEM ABANDON RESTORE");
    assertThat(first.sql(COUNTS)).containsExactly("6\t6\t6");
  }

  /** Regression: the record outlived the table, and closed the next table at its path. */
  @Test
  void theRecordEndsWithTheTable() {
    interrupt();
    first.sql("DROP TABLE d.b SYNC");
    last.sql(
        "CREATE TABLE other (k Int64) ENGINE = ReplicatedMergeTree('/b', '{replica}') ORDER BY k");
    last.sql("INSERT INTO other VALUES (1)");
    last.sql("DROP TABLE other SYNC");
    assertThat(cluster.world.keeper().get("/b")).isEmpty();
  }

  @Test
  void aRunAfterACrashAmongTheDeletionsOfReceiptsDoublesNoRow() {
    String adding = RESTORE + " SETTINGS allow_non_empty_tables = 1";
    interrupt(adding, UnfinishedRestoreTest::deletesReceipt);
    assertThat(refused(ErrorCode.CANNOT_RESTORE_TABLE, first, adding))
        .contains("SYSTEM ABANDON RESTORE d.c");
    assertThat(first.sql(COUNTS)).containsExactly("6\t6\t6");
    first.sql("SYSTEM ABANDON RESTORE d.c");
    first.sql(adding);
    requireEnded("12\t12\t12");
  }

  @Test
  void aHostThatHasKeptItsReceiptsStopsTheOthers() {
    String adding = BackupWorld.RESTORE + " SETTINGS allow_non_empty_tables = 1";
    last.ensemble().afterNext(SimEnsemble.touching("finalizing tables"), () -> last.disk().crash());
    Assertions.assertThrows(EngineException.class, () -> first.sql(adding));
    cluster.restart();
    cluster.requireQuiet(adding);
    try {
      first.sql(adding);
    } catch (EngineException e) {
      assertThat(e).hasMessageContaining("SYSTEM ABANDON RESTORE");
    }
    cluster.machines.forEach(one -> assertThat(one.sql(COUNTS)).containsExactly("6\t6\t6"));
  }

  @Test
  void aRunThatIsOvertakenBeforeItsRecordLeavesTheTableOpen() {
    aRunThatIsOvertakenByAnotherDoublesNoRow(true, "coppice_unfinished_restores");
  }

  @Test
  void thePartsOfAnotherReplicaInTheBackupAreNotTakenForRestoredOnes() {
    first.sql(BackupWorld.RESTORE + " SETTINGS structure_only = 1");
    first.sql("INSERT INTO d.a VALUES (1)");
    last.sql("INSERT INTO d.a VALUES (2)");
    first.sql("INSERT INTO d.b SELECT * FROM numbers(6)");
    first.sql("BACKUP DATABASE d ON CLUSTER grid TO Disk('b', 'two')");
    first.sql("DROP DATABASE d ON CLUSTER grid SYNC");
    String restore = "RESTORE DATABASE d FROM Disk('b', 'two') SETTINGS replica_num_in_backup = ";
    interrupt(restore + 1, UnfinishedRestoreTest::addsThirdPart);
    assertThat(refused(ErrorCode.CANNOT_RESTORE_TABLE, first, restore + 2))
        .contains("another replica");
    first.sql("TRUNCATE TABLE d.a");
    interrupt(restore + 2, SimEnsemble.touching("/parts/4_"));
    refused(ErrorCode.CANNOT_RESTORE_TABLE, first, restore + 1);
    first.sql(restore + 2);
    assertThat(first.sql("SELECT k FROM d.a")).containsExactly("2");
    requireEnded("1\t6\t0");
  }

  @Test
  void aDefaultKeepsTheAliasOfItsOldTable() {
    first.sql("CREATE TABLE x (k Int64, a Int64 ALIAS k + 1) ORDER BY k");
    first.sql("INSERT INTO x VALUES (1)");
    first.sql("ALTER TABLE x ADD COLUMN v Int64 DEFAULT a");
    first.sql("BACKUP TABLE x TO Disk('b', 'x')");
    first.sql("CREATE TABLE y (k Int64, a Int64 ALIAS k + 9, v Int64 DEFAULT a) ORDER BY k");
    first.sql("RESTORE TABLE x AS y FROM Disk('b', 'x')");
    first.sql("ALTER TABLE y ATTACH PARTITION tuple() FROM x");
    assertThat(first.sql("SELECT v FROM y")).containsExactly("2", "2");
  }
}
