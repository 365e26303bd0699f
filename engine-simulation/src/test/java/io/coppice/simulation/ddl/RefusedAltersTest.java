package io.coppice.simulation.ddl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Op;
import io.coppice.coordination.sim.Fault;
import io.coppice.coordination.sim.SimEnsemble;
import io.coppice.coordination.tree.ZnodeTree;
import io.coppice.query.Session;
import io.coppice.simulation.SimReplica;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** One server of a Replicated database refuses an ALTER because of its own rows. */
@Tag("extended")
class RefusedAltersTest {
  private static final String LARGE = "9007199254740993";
  private static final String CONVERT = "ALTER TABLE t MODIFY COLUMN v Float64";
  private static final String RESTORE = "SYSTEM RESTORE DATABASE REPLICA r";
  static final String PROBLEMS =
      "SELECT fields['problem'] FROM system.coppice_status WHERE fields['kind'] = 'missed_statements'";

  private final DatabaseWorld db = new DatabaseWorld(1, "");

  @BeforeEach
  void fill() {
    db.sql(
        db.c,
        "CREATE TABLE t (k Int32, v Int64) ORDER BY k",
        "INSERT INTO t VALUES (1, " + LARGE + ")");
  }

  @AfterEach
  void close() {
    db.close();
  }

  private void assertKeepsItsRow(String... statements) {
    assertThatThrownBy(() -> db.sql(db.a, statements)).hasMessageContainingAll("2|c", RESTORE);
    db.cluster.restart(db.c);
    db.world.run(Duration.ofMinutes(3));
    assertThat(db.sql(db.c, "SELECT v FROM t")).containsExactly(LARGE);
    assertThatThrownBy(() -> db.sql(db.c, "INSERT INTO t VALUES (2, 2)"))
        .hasMessageContaining(RESTORE);
  }

  @Test
  void aRestoreLetsTheLogGoOnAndTheRowsCanBeCopiedBack() {
    assertKeepsItsRow(CONVERT);
    db.sql(db.a, "SET distributed_ddl_task_timeout = 0", "ALTER TABLE t ADD COLUMN w Int8");
    db.sql(db.c, RESTORE, "INSERT INTO t (k) SELECT k FROM merge('r_broken_tables', '^t_')");
    db.assertSame("after the restore");
    assertThat(db.sql(db.c, "SELECT k, w FROM t")).containsExactly("1\t0");
  }

  @Test
  void theMovedTableTakesTheAlterAndNoViewGetsItsRowsTwice() {
    db.sql(
        db.c,
        "CREATE MATERIALIZED VIEW m ORDER BY k AS SELECT k FROM t",
        "INSERT INTO t VALUES (2, 2)");
    assertThatThrownBy(() -> db.sql(db.a, CONVERT))
        .hasMessageContainingAll(RESTORE, LARGE, "in the moved table", "ATTACH PARTITION ALL FROM");
    String moved =
        "r_broken_tables." + db.sql(db.c, RESTORE, "SHOW TABLES FROM r_broken_tables").get(0);
    db.sql(
        db.c,
        "ALTER TABLE " + moved + " UPDATE v = 1 WHERE k = 1 SETTINGS mutations_sync = 1",
        CONVERT.replace(" t ", " " + moved + " "),
        "ALTER TABLE t ATTACH PARTITION ALL FROM " + moved,
        "INSERT INTO t VALUES (3, 0.5)");
    db.assertSame("after the restore");
    assertThat(db.sql(db.c, "SELECT v FROM t ORDER BY k")).containsExactly("1.0", "2.0", "0.5");
    assertThat(db.sql(db.c, "SELECT k FROM m ORDER BY k")).containsExactly("2", "3");
  }

  @ParameterizedTest
  @ValueSource(strings = {"Int32", "JSON", "FixedString(2)"})
  void onlyTheClientOfTheAlterSeesTheTextThatCannotBeConverted(String type) {
    db.sql(
        db.c,
        "CREATE TABLE u (k Int32, s String) ORDER BY k",
        "INSERT INTO u VALUES (1, 'secret')");
    assertThatThrownBy(() -> db.sql(db.a, "ALTER TABLE u MODIFY COLUMN s " + type))
        .hasMessageContainingAll(RESTORE, "secret");
    assertThatThrownBy(() -> db.sql(db.c, "INSERT INTO t VALUES (2, 2)"))
        .hasMessageContaining(RESTORE)
        .hasMessageNotContaining("secret");
    db.sql(db.c, RESTORE);
    db.assertSame("after the restore");
    assertThat(db.setAside(db.c)).containsExactly("r_broken_tables.u 1");
  }

  @ParameterizedTest
  @ValueSource(strings = {"UPDATE v = v % 10 - 1 WHERE 1", "ADD COLUMN w Int8 DEFAULT 2"})
  void aRestoreResumesAnAlterThatHasTakenEffect(String command) {
    AtomicBoolean ran = new AtomicBoolean();
    db.c
        .ensemble()
        .failNext(
            Fault.LOSE_REPLY,
            ops ->
                ops.stream()
                        .anyMatch(
                            op -> op.kind() == Op.Kind.DELETE && op.path().contains("/active/"))
                    && !ran.getAndSet(true));
    db.cluster.submit(db.a, "ALTER TABLE r.t " + command);
    assertThat(db.world.runUntil(Duration.ofSeconds(5), ran::get)).isTrue();
    db.sql(db.c, RESTORE);
    db.assertSame("after the restore");
    assertThat(db.sql(db.c, "SELECT * FROM t")).singleElement().asString().endsWith("\t2");
  }

  @Test
  void aRestoreDoesNotRepeatARunningMutation() {
    db.sql(
        db.a,
        "SET distributed_ddl_task_timeout = 0, allow_nondeterministic_mutations = 1",
        "ALTER TABLE t UPDATE v = v + 1 + sleepEachRow(3) WHERE 1");
    db.world.run(Duration.ofSeconds(1));
    db.sql(db.c, RESTORE);
    db.assertSame("after the restore");
    assertThat(db.sql(db.c, "SELECT v - " + LARGE + " FROM t")).containsExactly("1");
  }

  @Test
  void aLackOfMemoryDoesNotSkipAnEntry() {
    db.takeAway(db.c);
    db.sql(db.a, "TRUNCATE TABLE t");
    AtomicBoolean refused = new AtomicBoolean();
    Heap.refuseWhen(
        () ->
            !refused.get()
                && StackWalker.getInstance()
                    .walk(
                        frames ->
                            frames.anyMatch(
                                frame -> frame.getClassName().endsWith(".DatabaseTask")))
                && !refused.getAndSet(true));
    try {
      db.cluster.restart(db.c);
      db.world.run(Duration.ofMinutes(1));
    } finally {
      Heap.refuseWhen(null);
    }
    assertThat(refused).isTrue();
    assertThat(db.sql(db.c, "SELECT k FROM t")).isEmpty();
  }

  @Test
  void theLogGoesOnWhenTheFailedMutationIsKilled() {
    db.refused(db.a, ErrorCode.UNFINISHED, "ALTER TABLE t UPDATE v = intDiv(v, k - 1) WHERE 1");
    assertKeepsItsRow("ALTER TABLE t DROP COLUMN v");
    db.sql(db.c, "KILL MUTATION WHERE table = 't'");
    db.assertSame("without the mutation");
    assertThat(db.sql(db.c, "SELECT * FROM t")).containsExactly("1");
  }

  @Test
  void aReplicatedTableKeepsItsRowsUntilTheAlterIsRepeated() {
    String convert = CONVERT.replace(" t ", " u ");
    db.sql(
        db.c,
        "CREATE TABLE u AS t ENGINE = ReplicatedMergeTree ORDER BY k",
        "INSERT INTO u SELECT * FROM t");
    assertThatThrownBy(() -> db.sql(db.a, convert)).hasMessageContainingAll("2|c", LARGE);
    assertThat(db.sql(db.c, "SELECT v FROM u")).containsExactly(LARGE);
    db.sql(db.a, "ALTER TABLE u UPDATE v = 1 WHERE 1 SETTINGS mutations_sync = 2", convert);
    db.assertSame("after the second ALTER");
  }

  /** Regression: a replica ran the ALTER that its shard had skipped, after the later entries. */
  @Test
  void aLateReplicaSkipsWhatItsShardHasRefused() {
    db.sql(
        db.a,
        "CREATE TABLE u AS t ENGINE = ReplicatedMergeTree ORDER BY k",
        "INSERT INTO u VALUES (1, " + LARGE + ")");
    db.takeAway(db.b);
    assertThatThrownBy(() -> db.sql(db.c, "ALTER TABLE u MODIFY COLUMN v Int32"))
        .hasMessageContaining(LARGE);
    db.sql(db.c, "ALTER TABLE u DROP COLUMN v", "ALTER TABLE u ADD COLUMN v Float64");
    db.sql(db.a, "INSERT INTO u VALUES (2, 2)");
    db.converge();
    assertThat(db.sql(db.a, "INSERT INTO u VALUES (3, 1.5)", "SELECT v FROM u WHERE k = 3"))
        .containsExactly("1.5");
    db.assertSame("after the return");
    assertThat(db.sql(db.b, PROBLEMS)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"Int64", "Float64 SETTINGS coppice_allow_value_loss = 1"})
  void aTableThatLacksATypeIsReportedAndCutsNoNewValue(String repair) {
    db.sql(
        db.a,
        "CREATE TABLE u AS t ENGINE = ReplicatedMergeTree ORDER BY k",
        "INSERT INTO u VALUES (1, " + LARGE + ")");
    db.cluster.submit(db.c, "ALTER TABLE r.u MODIFY COLUMN v Int32");
    db.world.run(Duration.ofMinutes(5));
    db.sql(db.a, "INSERT INTO u VALUES (2, 2)");
    assertThat(db.sql(db.a, PROBLEMS))
        .singleElement()
        .asString()
        .contains("r.u", "in column v, because");
    db.cluster.submit(db.c, "ALTER TABLE r.u MODIFY COLUMN v Float64");
    db.world.run(Duration.ofMinutes(5));
    db.refused(db.a, ErrorCode.QUERY_IS_PROHIBITED, "ALTER TABLE u RENAME COLUMN v TO w");
    db.sql(db.c, "ALTER TABLE u RENAME COLUMN v TO w");
    db.cluster.restart(db.b);
    for (var replica : List.of(db.a, db.b)) {
      assertThatThrownBy(() -> db.sql(replica, "INSERT INTO u VALUES (3, 1.5)"))
          .hasMessageContaining("column w the type Float64");
    }
    db.sql(db.c, "ALTER TABLE u MODIFY COLUMN w " + repair);
    for (var replica : List.of(db.a, db.b)) {
      assertThat(db.sql(replica, "INSERT INTO u VALUES (4, 4)", PROBLEMS)).isEmpty();
    }
    db.assertSame("after the repair");
  }

  /** The shard of a and b refuses an ALTER of the replicated table u. */
  private static void refuse(DatabaseWorld db, String commands) {
    db.sql(
        db.a,
        "CREATE TABLE u (k Int32, v Int64, w Int64) ENGINE = ReplicatedMergeTree ORDER BY k",
        "INSERT INTO u VALUES (1, " + LARGE + ", 1)");
    alter(db, commands);
  }

  private static void alter(DatabaseWorld db, String commands) {
    db.cluster.submit(db.c, "ALTER TABLE r.u " + commands);
    db.world.run(Duration.ofMinutes(2));
  }

  private void assertCutsNothing(SimReplica replica, String column) {
    assertThatThrownBy(() -> db.sql(replica, "INSERT INTO u (k, " + column + ") SELECT 3, 1.5"))
        .hasMessageContaining("column " + column + " the type Float64");
  }

  @Test
  void aNewReplicaKnowsWhatItsShardHasRefused() {
    refuse(db, "MODIFY COLUMN v Float64");
    SimReplica d = db.add("d", 1);
    db.cluster.sql(d, DatabaseWorld.CREATE);
    assertCutsNothing(d, "v");
    db.sql(db.c, "ALTER TABLE u MODIFY COLUMN v Int64");
    assertThat(db.sql(d, "INSERT INTO u VALUES (4, 4, 4)", PROBLEMS)).isEmpty();
    db.sql(db.c, "DROP TABLE u");
    assertThat(db.world.keeper().paths()).noneMatch(path -> path.contains("skipped"));
  }

  @Test
  void aLateReplicaDoesNotNoteARefusalThatIsRepaired() {
    String commands = "MODIFY COLUMN v Float64, ADD COLUMN IF NOT EXISTS x Int8 NULL";
    db.takeAway(db.b);
    refuse(db, commands);
    db.sql(db.a, "TRUNCATE TABLE u", "ALTER TABLE u " + commands);
    AtomicBoolean noted = new AtomicBoolean();
    db.world
        .keeper()
        .observe(
            (session, ops, result) ->
                noted.compareAndSet(false, SimEnsemble.touching("skipped").test(ops)));
    db.assertSame("after the return");
    assertThat(noted).isFalse();
    assertThat(db.sql(db.b, PROBLEMS)).isEmpty();
  }

  @Test
  void aReplicaThatRecoversPastTheRepairTakesRows() {
    try (DatabaseWorld brief = new DatabaseWorld(1, "logs_to_keep = 2")) {
      refuse(brief, "MODIFY COLUMN v Float64");
      brief.takeAway(brief.b);
      brief.sql(brief.c, "ALTER TABLE u MODIFY COLUMN v Int64");
      brief.fillLog(brief.a);
      brief.converge();
      assertThat(brief.sql(brief.b, "INSERT INTO u VALUES (4, 4, 4)", PROBLEMS)).isEmpty();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "IF NOT EXISTS"})
  void aColumnWhoseDropWasRefusedCutsNoValueOfItsSuccessor(String condition) {
    refuse(db, "MODIFY COLUMN v Int32, DROP COLUMN w");
    alter(db, "ADD COLUMN " + condition + " w Float64");
    assertCutsNothing(db.a, "w");
    db.sql(db.c, "ALTER TABLE u MODIFY COLUMN v Int64, MODIFY COLUMN w Float64");
    assertThat(db.sql(db.a, "INSERT INTO u VALUES (4, 4, 4)", PROBLEMS)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"JSON", "AggregateFunction(uniq, Int8)"})
  void aRepeatedAlterThatCannotReadAValueDoesNotStopTheLog(String type) {
    db.sql(
        db.a,
        "CREATE TABLE u (k Int32, v String) ENGINE = ReplicatedMergeTree ORDER BY k",
        "INSERT INTO u VALUES (1, 'secret')");
    alter(db, "MODIFY COLUMN v " + type);
    alter(db, "MODIFY COLUMN v " + type);
    db.sql(db.a, "TRUNCATE TABLE u", "ALTER TABLE u MODIFY COLUMN v " + type);
    db.assertSame("after the repair");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "MODIFY COLUMN w Nullable(Int64); MODIFY COLUMN w SET DATA TYPE Int128 | w | null"
            + " | MODIFY COLUMN w Int128 NULL",
        "MODIFY COLUMN w Int64 NULL | w | null | MODIFY COLUMN w Int64 NULL",
        "ADD COLUMN x Int8 | x | 1 | ADD COLUMN x Int8",
        "ADD COLUMN x Int8; MODIFY COLUMN IF EXISTS x Int16 | x | 1 | DROP COLUMN IF EXISTS x",
        "ADD COLUMN n Nested(x Int8) | n.x | [1] | ADD COLUMN IF NOT EXISTS n Nested(x Int8)",
        "RENAME COLUMN w TO x | x | 1 | RENAME COLUMN IF EXISTS w TO x",
        "DROP COLUMN w; ADD COLUMN x Int8 NULL; RENAME COLUMN x TO w | w | null"
            + " | DROP COLUMN w, DROP COLUMN IF EXISTS x"
      })
  void noCommandOfARefusedAlterLosesANewValue(
      String commands, String column, String value, String repair) {
    List<String> all = List.of(commands.split(";"));
    refuse(db, "MODIFY COLUMN v Int32, " + all.get(0));
    all.stream().skip(1).forEach(later -> alter(db, later));
    String insert =
        "INSERT INTO u FORMAT JSONEachRow {\"k\": 3, \"%s\": %s}".formatted(column, value);
    db.refused(db.b, ErrorCode.TABLE_IS_READ_ONLY, insert);
    alter(db, "MODIFY COLUMN v Int64");
    db.cluster.submit(db.a, "ALTER TABLE r.u " + repair);
    db.world.run(Duration.ofMinutes(2));
    db.assertSame("after the repair");
    db.machines.forEach(machine -> assertThat(db.sql(machine, insert, PROBLEMS)).isEmpty());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"RENAME TABLE u TO e; RENAME TABLE e TO u", "ALTER TABLE u DELETE WHERE k = 9"})
  void aShardThatHasRefusedAnAlterDoesNotHideItFromANewShard(String statements) {
    refuse(db, "MODIFY COLUMN v Float64, DROP COLUMN w, ADD COLUMN y Int8 DEFAULT 7");
    db.refused(db.a, ErrorCode.QUERY_IS_PROHIBITED, "ALTER TABLE u ADD COLUMN x Int8");
    db.sql(db.a, statements.split(";"));
    SimReplica d = db.add("d", 3);
    db.cluster.sql(d, DatabaseWorld.CREATE);
    assertThat(db.sql(d, "INSERT INTO u (v) SELECT 1.5", "SELECT * FROM u"))
        .containsExactly("0\t1.5\t7");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aColumnThatIsAddedLateSwapsNoValues(boolean fromRefusingShard) {
    refuse(db, "MODIFY COLUMN v Int32, ADD COLUMN x Int8");
    alter(db, "ADD COLUMN y Int8");
    db.sql(
        fromRefusingShard ? db.a : db.c,
        "ALTER TABLE u MODIFY COLUMN v Int64, ADD COLUMN IF NOT EXISTS x Int8");
    SimReplica other = fromRefusingShard ? db.c : db.a;
    String insert = "INSERT INTO u VALUES (2, 3, 4, 5, 6)";
    String column = fromRefusingShard ? "y" : "x";
    assertThatThrownBy(() -> db.sql(other, insert))
        .hasMessageContainingAll("column " + column, "AFTER");
    db.sql(other, "ALTER TABLE u MODIFY COLUMN " + column + " Int8 AFTER w");
    db.assertSame("after the repair");
    db.machines.forEach(machine -> assertThat(db.sql(machine, insert, PROBLEMS)).isEmpty());
  }

  @Test
  void aRepairThatAnotherShardCommitsIsJudgedByThatShard() {
    db.takeAway(db.b);
    refuse(db, "MODIFY COLUMN v Int32, ADD COLUMN x Int8");
    alter(db, "ADD COLUMN y Int8");
    db.cluster.crashAt(db.a, SimEnsemble.touching("/metadata/u"));
    assertThatThrownBy(
            () ->
                db.sql(
                    db.a, "ALTER TABLE u MODIFY COLUMN v Int64, ADD COLUMN IF NOT EXISTS x Int8"))
        .isInstanceOf(EngineException.class);
    db.world.run(Duration.ofMinutes(3));
    db.converge();
    assertThatThrownBy(() -> db.sql(db.a, "INSERT INTO u VALUES (2, 3, 4, 5, 6)"))
        .hasMessageContaining("column x has another position");
  }

  @Test
  void onlyTheSkippedColumnOfARichTableIsReported() {
    db.sql(
        db.a,
        "CREATE TABLE u (k INT CODEC(Delta, ZSTD), v Int64, d DateTime DEFAULT now() COMMENT 'é\\n', e Enum('a', 'b') TTL d + INTERVAL 1 DAY, n Nested(x Int8), m MATERIALIZED -k + 1.0, j JSON(a Int8), z Decimal32(2) NULL DEFAULT CAST(1 AS Int8), f EPHEMERAL [1], s Int8 STATISTICS(minmax), CONSTRAINT p CHECK ABS(k) BETWEEN -1 AND 9) ENGINE = ReplicatedMergeTree ORDER BY (k) TTL d + INTERVAL 1 YEAR DELETE WHERE ABS(k) IN (1, 2)",
        "INSERT INTO u (v) VALUES (" + LARGE + ")");
    alter(db, "MODIFY COLUMN v Float64");
    db.cluster.restart(db.b);
    assertCutsNothing(db.b, "v");
    assertThat(db.sql(db.b, PROBLEMS)).singleElement().asString().contains("in column v, because");
    db.sql(db.b, "ALTER TABLE u CLEAR COLUMN v", "ALTER TABLE u MODIFY COLUMN v Float64");
    db.assertSame("after the repair");
    db.machines.forEach(machine -> assertThat(db.sql(machine, PROBLEMS)).isEmpty());
  }

  private void refuseWithRules(String commands) {
    db.sql(
        db.a,
        "CREATE TABLE u (k Int32, v Int64, d Date DEFAULT '2140-01-01', m Date MATERIALIZED d, e Int8 TTL d) ENGINE = ReplicatedMergeTree ORDER BY k TTL d",
        "INSERT INTO u (v) VALUES (" + LARGE + ")");
    alter(db, "MODIFY COLUMN v Int32, " + commands);
  }

  private void assertRepaired() {
    db.assertSame("after the repair");
    db.machines.forEach(
        machine -> assertThat(db.sql(machine, "INSERT INTO u (k) VALUES (4)", PROBLEMS)).isEmpty());
  }

  @ParameterizedTest
  @CsvSource({
    "MODIFY COLUMN d DEFAULT '2141-01-01', column d",
    "MODIFY COLUMN m REMOVE MATERIALIZED, column m",
    "MODIFY COLUMN e REMOVE TTL, column e",
    "ADD CONSTRAINT p CHECK k >= 0, constraint p",
    "REMOVE TTL, the TTL"
  })
  void aSkippedRuleKeepsRowsOutUntilItIsRepeated(String command, String difference) {
    refuseWithRules(command);
    db.refused(db.a, ErrorCode.QUERY_IS_PROHIBITED, "ALTER TABLE u MODIFY COLUMN v Int64");
    alter(db, "MODIFY COLUMN v Int64");
    assertThat(db.sql(db.b, PROBLEMS))
        .singleElement()
        .asString()
        .contains("in " + difference + ", because");
    db.refused(db.b, ErrorCode.TABLE_IS_READ_ONLY, "INSERT INTO u (k) VALUES (3)");
    db.cluster.submit(db.a, "ALTER TABLE r.u " + command);
    assertRepaired();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aRepeatedAlterRepairsWhatItChangesIndirectly(boolean fromRefusingShard) {
    String commands = "RENAME COLUMN IF EXISTS d TO x, COMMENT COLUMN k 'key'";
    refuseWithRules(commands);
    db.sql(fromRefusingShard ? db.a : db.c, "ALTER TABLE u MODIFY COLUMN v Int64, " + commands);
    assertRepaired();
  }

  @Test
  void aSkippedCommentHoldsNothingUp() {
    refuse(db, "MODIFY COLUMN v Int32, COMMENT COLUMN w 'new'");
    assertThat(db.sql(db.a, "ALTER TABLE u MODIFY COLUMN v Int64", PROBLEMS)).isEmpty();
  }

  @Test
  void aSkippedSortingKeyKeepsRowsOut() {
    refuse(db, "MODIFY COLUMN v Int32, ADD COLUMN x Int8, MODIFY ORDER BY (k, x)");
    alter(db, "MODIFY COLUMN v Int64, ADD COLUMN IF NOT EXISTS x Int8");
    assertThatThrownBy(() -> db.sql(db.a, "INSERT INTO u (k) VALUES (3)"))
        .hasMessageContaining("the sorting key");
    db.sql(
        db.a,
        "ALTER TABLE u MODIFY ORDER BY k",
        "ALTER TABLE u ADD COLUMN y Int8, MODIFY ORDER BY (k, y)");
    assertRepaired();
  }

  @Test
  void aLateReplicaDoesNotJudgeAnAlterByALaterTable() {
    refuse(db, "MODIFY COLUMN v Int32, DROP COLUMN w");
    SimReplica d = db.add("d", 2);
    db.cluster.sql(d, DatabaseWorld.CREATE);
    db.takeAway(d);
    db.cluster.submit(db.a, "TRUNCATE TABLE r.u");
    db.cluster.submit(db.a, "ALTER TABLE r.u MODIFY COLUMN v Int32, DROP COLUMN w");
    alter(db, "DROP COLUMN v");
    AtomicBoolean noted = new AtomicBoolean();
    db.world
        .keeper()
        .observe(
            (session, ops, result) ->
                noted.compareAndSet(false, SimEnsemble.touching("skipped").test(ops)));
    db.assertSame("after the return");
    assertThat(noted).isFalse();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theFirstInsertAfterAStartOutlastsALostSession(boolean async) {
    db.sql(db.a, "CREATE TABLE u AS t ENGINE = ReplicatedMergeTree ORDER BY k");
    db.cluster.restart(db.a);
    db.converge();
    db.a.ensemble().expireSession(Duration.ofSeconds(10));
    assertThat(
            db.sql(
                db.a,
                "SET async_insert = " + async,
                "INSERT INTO u VALUES (1, 2)",
                "SELECT v FROM u"))
        .containsExactly("2");
  }

  @Test
  void aColumnThatHasKeptItsDroppedValuesStaysReported() {
    refuse(db, "MODIFY COLUMN v Int32, DROP COLUMN w");
    alter(db, "MODIFY COLUMN v Int64, ADD COLUMN IF NOT EXISTS w Int64");
    db.cluster.restart(db.a);
    db.cluster.restart(db.b);
    alter(db, "ADD COLUMN x Int8");
    assertThat(db.sql(db.a, PROBLEMS)).singleElement().asString().contains("in column w, because");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theNotesOutlastTheirZnode(boolean fromCopy) {
    refuse(db, "MODIFY COLUMN v Int32");
    alter(db, "MODIFY COLUMN v Int64");
    ZnodeTree copy = db.world.keeper().copy();
    alter(db, "MODIFY COLUMN v Float64");
    if (fromCopy) {
      db.world.restoreZnodes(copy);
    } else {
      db.world.loseZnodes();
    }
    db.world.run(Duration.ofMinutes(2));
    for (SimReplica machine : List.of(db.c, db.a, db.b)) {
      if (db.sql(machine, RESTORE, "SELECT 1 FROM system.replicas WHERE is_readonly").size() == 1) {
        db.sql(machine, "SYSTEM RESTORE REPLICA u");
      }
    }
    SimReplica d = db.add("d", 1);
    db.cluster.sql(d, DatabaseWorld.CREATE);
    assertCutsNothing(d, "v");
    assertCutsNothing(db.a, "v");
  }

  @Test
  void anAlterThatIsInDoubtCutsNoValue() {
    db.sql(db.a, "CREATE TABLE u (k Int32, v Int32) ENGINE = ReplicatedMergeTree ORDER BY k");
    db.takeAway(db.a);
    db.takeAway(db.b);
    SimReplica d = db.add("d", 2);
    db.cluster.sql(d, DatabaseWorld.CREATE);
    db.takeAway(d);
    alter(db, "MODIFY COLUMN v Float64");
    ZnodeTree copy = db.world.keeper().copy();
    db.cluster.restart(d);
    db.world.run(Duration.ofMinutes(2));
    db.world.restoreZnodes(copy);
    db.world.run(Duration.ofMinutes(2));
    db.cluster.restart(db.a);
    assertCutsNothing(db.a, "v");
    alter(db, "MODIFY COLUMN v Float64");
    assertThat(db.sql(db.a, "INSERT INTO u SELECT 3, 1.5", "SELECT v FROM u"))
        .containsExactly("1.5");
  }

  @ParameterizedTest
  @ValueSource(strings = {"MODIFY COMMENT 'new'", "ADD COLUMN x Int8", ""})
  void anAuxiliaryZooKeeperThatIsDownStopsNoOtherTable(String command) {
    SimEnsemble far = db.world.keeper().connect();
    SimReplica d =
        db.world.add(
            "d",
            config ->
                config.withReplication(
                    config
                        .replication()
                        .orElseThrow()
                        .withMacro("shard", "1")
                        .withAuxiliary("far", far)),
            session -> session);
    db.cluster.startWorker(d, "d");
    db.cluster.sql(d, DatabaseWorld.CREATE);
    db.sql(
        db.a,
        "SET database_replicated_allow_replicated_engine_arguments = 1",
        "CREATE TABLE u (k Int32) ENGINE = ReplicatedMergeTree('far:/u/{shard}', '{replica}') ORDER BY k");
    far.setReachable(false);
    far.expireSession();
    db.world.run(Duration.ofMinutes(2));
    if (command.isEmpty()) {
      refuseElsewhere();
    } else {
      alter(db, command);
    }
    assertThat(db.sql(d, "INSERT INTO t VALUES (2, 2)", "SELECT k FROM t")).containsExactly("2");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "INSERT INTO u SETTINGS async_insert = 1, wait_for_async_insert = 0 VALUES (3, 1.5, 1)",
        "BEGIN TRANSACTION; INSERT INTO u SELECT 3, 1.5, 1",
        "CREATE TABLE s (v Float64) ENGINE = Null; CREATE MATERIALIZED VIEW m TO u AS SELECT v FROM s;"
            + " INSERT INTO s VALUES (1.5)"
      })
  void otherWaysToInsertAreRefusedToo(String statements) {
    refuse(db, "MODIFY COLUMN v Float64");
    db.refused(db.a, ErrorCode.TABLE_IS_READ_ONLY, statements.split(";"));
  }

  @Test
  void aTransactionThatBeganBeforeTheRefusalCutsNoValue() {
    refuse(db, "MODIFY COLUMN v Int32");
    Session session = db.a.call(Duration.ofMinutes(1), Session::new);
    execute(session, "BEGIN TRANSACTION", "INSERT INTO r.u SELECT 2, 2, 2");
    alter(db, "MODIFY COLUMN v Float64");
    assertThatThrownBy(() -> execute(session, "INSERT INTO r.u SELECT 3, 1.5, 1", "COMMIT"))
        .hasMessageContaining("column v the type Float64");
    execute(session, "ROLLBACK");
  }

  private void execute(Session session, String... statements) {
    db.a.call(
        Duration.ofMinutes(1),
        engine -> {
          for (String statement : statements) {
            session.execute(statement).close();
          }
          return engine;
        });
  }

  /** Makes the replicas of the first shard recover. */
  private void refuseElsewhere() {
    db.sql(
        db.a,
        "CREATE TABLE e AS t ENGINE = ReplicatedMergeTree ORDER BY k",
        "INSERT INTO e VALUES (1, " + LARGE + ")");
    db.cluster.submit(db.c, "ALTER TABLE r.e MODIFY COLUMN v Int32");
    db.world.run(Duration.ofMinutes(2));
  }

  @Test
  void aRestoreSetsOneTableAside() {
    db.sql(db.c, "CREATE TABLE u AS t", "INSERT INTO u SELECT * FROM t");
    assertKeepsItsRow("SET standard_sql = 1", "ALTER TABLE t ALTER COLUMN v SET DATA TYPE DOUBLE");
    db.sql(db.c, RESTORE);
    db.assertSame("after the restore");
    assertThatThrownBy(() -> db.sql(db.a, CONVERT.replace(" t ", " u ")))
        .hasMessageContaining(RESTORE);
    assertThat(db.setAside(db.c)).containsExactly("r_broken_tables.t 1");
  }

  @Test
  void anInitiatorKeepsItsRowsWhenAnotherServerGivesItsAlterUp() {
    db.sql(db.a, "INSERT INTO t VALUES (7, 7)");
    db.takeAway(db.b);
    db.cluster.crashAt(db.a, SimEnsemble.touching("/metadata/t"));
    assertThatThrownBy(() -> db.sql(db.a, CONVERT)).isInstanceOf(EngineException.class);
    db.world.run(Duration.ofMinutes(3));
    db.cluster.restart(db.a);
    assertThatThrownBy(() -> db.sql(db.a, "INSERT INTO t VALUES (8, " + LARGE + ")"))
        .hasMessageContaining(RESTORE);
    db.world.run(Duration.ofMinutes(1));
    assertThat(db.sql(db.a, "SELECT k FROM t")).containsExactly("7");
    assertThatThrownBy(() -> db.sql(db.a, "INSERT INTO t VALUES (8, 8)"))
        .hasMessageContaining(RESTORE);
    db.sql(db.a, RESTORE);
    db.assertSame("after the restore");
    assertThat(db.setAside(db.a)).containsExactly("r_broken_tables.t 1");
  }
}
