package io.coppice.query.statement;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.disk.sim.FaultyDisk;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.seed.Seeds;
import io.coppice.base.time.SimTime;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import io.coppice.query.fixture.TieredWorld;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Lightweight updates beside merges that combine rows. The patch once overwrote their result. */
@Tag("extended")
class UpdatesBesideMergesTest {
  private static final String UPDATE = "UPDATE t SET x = x + 1 WHERE k = 1";
  private static final String MERGE = "OPTIMIZE TABLE t FINAL";
  private static final String READ = "SELECT groupArray(x) FROM t WHERE k = 1";
  private static final String SUMS = "ENGINE = SummingMergeTree ORDER BY k";
  private static final String GROUPS = "ORDER BY k TTL d GROUP BY k SET x = sum(x)";

  private final TieredWorld world = new TieredWorld(Seeds.seed());

  @AfterEach
  void close() {
    world.close();
  }

  private void create(String type, String engine) throws IOException {
    world.sql(
        "CREATE TABLE t (k Int32, d Date, x %s) %s SETTINGS enable_block_number_column = 1, enable_block_offset_column = 1"
            .formatted(type, engine),
        "INSERT INTO t VALUES (1, '2030-01-02', 10)",
        "INSERT INTO t VALUES (1, '2030-01-02', 30), (2, '2090-01-01', 5)");
    world.time.advance(Duration.ofDays(2));
  }

  private String mergeDuring(String merge, String statement) throws IOException {
    AtomicBoolean ran = new AtomicBoolean();
    world.faultyData.runAt(
        world.faultyData.operationCount() + 3,
        () -> {
          try {
            assertThat(world.sql("SELECT count() FROM system.merges")).isEqualTo("1");
            world.sql(statement);
            ran.set(true);
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        });
    world.sql(merge);
    assertThat(ran).isTrue();
    return world.sql(READ);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "Int64 | " + SUMS + " | " + UPDATE + " | [42]",
        "Int64 | " + GROUPS + " | " + UPDATE + " | [42]",
        "Int64 | "
            + SUMS
            + " | DELETE FROM t WHERE x = 10 SETTINGS lightweight_delete_mode = 'lightweight_update_force' | [30]",
        "SimpleAggregateFunction(sum, Int64) | ENGINE = AggregatingMergeTree ORDER BY (k, d) | "
            + UPDATE
            + " | [42]",
        "Nullable(Int64) | ENGINE = CoalescingMergeTree ORDER BY k | UPDATE t SET x = NULL WHERE x = 30 | [10]"
      })
  void aMergeThatHasMissedAnUpdateBeginsAgain(
      String type, String engine, String update, String expected) throws IOException {
    create(type, engine);
    assertThat(mergeDuring(MERGE, update)).isEqualTo(expected);
  }

  @Test
  void aMergeWaitsForAMutationThatIsOlderThanAPatch() throws IOException {
    create("Int64", SUMS);
    world.sql("ALTER TABLE t DELETE WHERE k = 2 SETTINGS mutations_sync = 0", UPDATE, MERGE);
    world.engine.runBackgroundWork();
    assertThat(world.sql(MERGE, READ)).isEqualTo("[42]");
  }

  @Test
  void anUpdateWaitsForAMutationThatGroupsRows() throws IOException {
    create("Int64", GROUPS);
    world.sql("INSERT INTO t VALUES (3, '2030-01-05', 1), (3, '2030-01-05', 2)");
    world.time.advance(Duration.ofDays(5));
    assertThatThrownBy(() -> world.sql("SYSTEM STOP MERGES t", "ALTER TABLE t MATERIALIZE TTL"))
        .hasMessageContaining("mutation_4.txt cannot run");
    String update = "UPDATE t SET x = x + 10 WHERE k = 3";
    assertThatThrownBy(() -> world.sql(update)).hasMessageContaining("stopped");
    world.sql("SYSTEM START MERGES t", update);
    world.engine.runBackgroundWork();
    assertThat(world.sql("SELECT groupArray(x) FROM t WHERE k = 3")).isEqualTo("[13]");
  }

  /** Regression: the deleted row won the merge, and took along the one that readers had seen. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "ENGINE = ReplacingMergeTree ORDER BY k | | 30 | [10]",
        "ORDER BY k | DEDUPLICATE BY k | 10 | [30]"
      })
  void aDeletedRowReplacesNoOther(String engine, String option, int deleted, String expected)
      throws IOException {
    create("Int64", engine);
    assertThat(mergeDuring(MERGE + " " + Objects.toString(option, ""), delete(deleted)))
        .isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "ENGINE = ReplacingMergeTree ORDER BY k | | 30 | [10]",
        "ORDER BY k | DEDUPLICATE BY k | 10 | [30]"
      })
  void aRowThatIsDeletedBehindAMutationReplacesNoOther(
      String engine, String option, int deleted, String expected) throws IOException {
    create("Int64", engine);
    world.sql(
        "ALTER TABLE t DELETE WHERE k = 2 SETTINGS mutations_sync = 0",
        delete(deleted),
        MERGE + " " + Objects.toString(option, ""));
    world.engine.runBackgroundWork();
    assertThat(world.sql(READ)).isEqualTo(expected);
  }

  private static String delete(int value) {
    return "DELETE FROM t WHERE x = %s SETTINGS lightweight_delete_mode = 'lightweight_update_force'"
        .formatted(value);
  }

  /** Regression: the update failed, or its values expired at the part's former time. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "x Int64) ORDER BY k TTL d | d = '2090-01-01' | [5]",
        "x Int64) ORDER BY k TTL d DELETE WHERE x = 5 | x = 7 | [7]",
        "x Int64, e Date MATERIALIZED d + 1) ORDER BY k TTL e | d = '2090-01-01' | [5]",
        "x Int64 TTL d) ORDER BY k | d = '2090-01-01', x = 7 | [7]"
      })
  void anUpdateCanPutOffAnExpiry(String table, String assignments, String expected)
      throws IOException {
    world.sql(
        "CREATE TABLE t (k Int32, d Date, %s SETTINGS enable_block_number_column = 1, enable_block_offset_column = 1, min_bytes_for_wide_part = 0"
            .formatted(table),
        "INSERT INTO t VALUES (1, '2030-01-02', 5)",
        "UPDATE t SET " + assignments + " WHERE k = 1");
    world.time.advance(Duration.ofDays(5));
    world.engine.runBackgroundWork();
    assertThat(world.sql(MERGE, READ)).isEqualTo(expected);
  }

  /** Regression: the merge left out a column that only patches had. */
  @ParameterizedTest
  @CsvSource({"ORDER BY k, '[7,7]'", SUMS + ", [14]"})
  void aMergeKeepsTheUpdatesOfAnAddedColumn(String engine, String expected) throws IOException {
    create("Int64", engine);
    world.sql("ALTER TABLE t ADD COLUMN y Int64", "UPDATE t SET y = 7 WHERE k = 1", MERGE);
    assertThat(world.sql("SELECT groupArray(y) FROM t WHERE k = 1")).isEqualTo(expected);
  }

  /** Regression: the merged part kept the range of its sources, which answers min and max. */
  @Test
  void aMergeForgetsTheRangeOfDeletedRows() throws IOException {
    create("Int64", "PARTITION BY d > '2000-01-01' ORDER BY k");
    world.sql(delete(5), MERGE);
    assertThat(world.sql("SELECT max(d) FROM t")).isEqualTo("2030-01-02");
  }

  /** Regression: the merge dropped the column by times that did not cover all its values. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "2090-01-01 | DROP COLUMN x | SELECT 1 | ADD COLUMN x Int64 TTL d | UPDATE t SET x = 5 WHERE k = 1",
        "2030-01-02 | MODIFY COLUMN x REMOVE TTL | UPDATE t SET d = '2090-01-01' WHERE k = 1 | MODIFY COLUMN x Int64 TTL d | SELECT 1"
      })
  void valuesExpireByTheirOwnRows(
      String day, String removal, String withoutTtl, String addition, String withTtl)
      throws IOException {
    world.sql(
        "CREATE TABLE t (k Int32, d Date, x Int64 TTL d) ORDER BY k SETTINGS enable_block_number_column = 1, enable_block_offset_column = 1, min_bytes_for_wide_part = 0",
        "INSERT INTO t VALUES (1, '%s', 5)".formatted(day),
        "ALTER TABLE t " + removal,
        withoutTtl,
        "ALTER TABLE t " + addition + " SETTINGS materialize_ttl_after_modify = 0",
        withTtl,
        "INSERT INTO t VALUES (2, '2030-01-02', 6)");
    world.time.advance(Duration.ofDays(5));
    assertThat(world.sql(MERGE, "SELECT groupArray(x) FROM t")).isEqualTo("[5,0]");
  }

  /** Regression: the times of one part dropped the column of another, which had none. */
  @Test
  void aPartWithoutExpiryTimesKeepsItsValues() throws IOException {
    world.sql(
        "CREATE TABLE t (k Int32, d Date, x Int64) ORDER BY k SETTINGS min_bytes_for_wide_part = 0",
        "INSERT INTO t VALUES (1, '2090-01-01', 5)",
        "ALTER TABLE t MODIFY COLUMN x Int64 TTL d SETTINGS materialize_ttl_after_modify = 0",
        "INSERT INTO t VALUES (2, '2030-01-02', 6)");
    world.time.advance(Duration.ofDays(5));
    assertThat(world.sql(MERGE, "SELECT groupArray(x) FROM t")).isEqualTo("[5,0]");
  }

  /** Regression: frequent updates overtook every attempt, so that the parts were never merged. */
  @Test
  void anUpdateWaitsForTheSecondAttemptOfAMerge() throws Exception {
    create("Int64", SUMS);
    FutureTask<String> second = new FutureTask<>(() -> world.sql(UPDATE));
    AtomicBoolean waited = new AtomicBoolean();
    duringMergeTo(
        "all_1_2_%",
        () -> {
          sql(UPDATE);
          duringMergeTo("all_1_2_%_3", () -> waited.set(waitsBeforeAnyFile(second)));
        });
    world.sql(MERGE);
    second.get();
    assertThat(waited).isTrue();
    assertThat(world.sql(READ)).isEqualTo("[43]");
  }

  private void createWith(String columns, boolean wide, String rows) throws IOException {
    world.sql(
        "CREATE TABLE t (k Int32, %s) PARTITION BY k %% 2 ORDER BY k SETTINGS enable_block_number_column = 1, enable_block_offset_column = 1, index_granularity = 1, min_bytes_for_wide_part = %s"
            .formatted(columns, wide ? 0 : 1_000_000),
        "INSERT INTO t VALUES " + rows);
  }

  /** The answer is the same before and after the patches are written. */
  private void assertStays(String query, String expected, String writing) throws IOException {
    assertThat(world.sql(query)).isEqualTo(expected);
    world.sql(writing);
    world.restart();
    assertThat(world.sql(query)).isEqualTo(expected);
  }

  @Test
  void clearingAColumnInAPartitionClearsItsUpdates() throws IOException {
    createWith("x Int64", false, "(1, 1), (2, 2)");
    world.sql(
        "UPDATE t SET x = 9 WHERE 1",
        "ALTER TABLE t CLEAR COLUMN x IN PARTITION 1 SETTINGS alter_sync = 0, mutations_sync = 0");
    assertStays("SELECT x FROM t ORDER BY k", "0\n9", "ALTER TABLE t APPLY PATCHES");
  }

  @Test
  void aColumnThatBecameAnAliasHasNoUpdates() throws IOException {
    createWith("x Int64", false, "(1, 1)");
    world.sql("UPDATE t SET x = 9 WHERE 1", "ALTER TABLE t MODIFY COLUMN x Int64 ALIAS k + 100");
    assertStays("SELECT x FROM t", "101", MERGE);
  }

  @ParameterizedTest
  @CsvSource({"true, " + MERGE, "true, ALTER TABLE t APPLY PATCHES", "false, " + MERGE})
  void anArrayAddedToANestedHasTheUpdatedLengths(boolean wide, String writing) throws IOException {
    createWith("n Nested(a Int32)", wide, "(1, [1]), (3, [3]), (5, [5])");
    world.sql(
        "UPDATE t SET `n.a` = [1, 2, 3] WHERE k = 3",
        "ALTER TABLE t ADD COLUMN `n.c` Array(Int32)",
        "UPDATE t SET `n.c` = [7] WHERE k = 5",
        "ALTER TABLE t ADD COLUMN `m.a` Array(Int32)",
        "UPDATE t SET `m.a` = [1, 2] WHERE k = 1",
        "ALTER TABLE t ADD COLUMN `m.b` Array(Int32)");
    assertStays("SELECT n.c, m.b FROM t ORDER BY k", "[0] [0,0]\n[0,0,0] []\n[7] []", writing);
  }

  @Test
  void aMergeChecksTheUpdatedLengthsOfADefault() throws IOException {
    createWith("n Nested(a Int32)", true, "(1, [1]), (3, [3])");
    world.sql(
        "ALTER TABLE t ADD COLUMN `n.c` Array(Int32) DEFAULT [9]",
        "UPDATE t SET `n.a` = [1, 2], `n.c` = [4, 5] WHERE k = 1");
    assertStays("SELECT n.c FROM t ORDER BY k", "[4,5]\n[9]", MERGE);
  }

  @Test
  void anAlterIsTriedOnTheUpdatedValues() throws IOException {
    createWith("x Int64, n Nested(a Int32)", false, "(1, 1, [1])");
    world.sql(
        "UPDATE t SET x = 1000, `n.a` = [1, 2] WHERE 1",
        "ALTER TABLE t ADD COLUMN y Int64 DEFAULT x");
    assertThatThrownBy(() -> world.sql("ALTER TABLE t MODIFY COLUMN y Int8"))
        .hasMessageContaining("would lose a value");
    assertThatThrownBy(() -> world.sql("ALTER TABLE t ADD COLUMN `n.c` Array(Int32) DEFAULT [9]"))
        .hasMessageContaining("of the same Nested");
    assertStays("SELECT y FROM t", "1000", MERGE);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "UPDATE x = x + 100 WHERE 1 | x = x + 1 WHERE 1 | 102 1 103",
        "UPDATE x = 100 WHERE 1 | z = 9 WHERE x = 100 | 100 9 109",
        "UPDATE x = 100 WHERE 1 | z = 9 WHERE 1 | 100 9 109",
        "CLEAR COLUMN x | z = m + 5 WHERE 1 | 0 6 6"
      })
  void anUpdateSeesWhatAnUnfinishedMutationChanges(String mutation, String update, String row)
      throws IOException {
    createWith("x Int64, z Int64, m Int64 MATERIALIZED x + z", false, "(1, 1, 1)");
    world.sql(
        "ALTER TABLE t " + mutation + " SETTINGS alter_sync = 0, mutations_sync = 0",
        "UPDATE t SET " + update,
        "ALTER TABLE t APPLY PATCHES");
    assertThat(world.sql("SELECT x, z, m FROM t")).isEqualTo(row);
  }

  @Test
  void anUpdateNeedsOnlyTheMutationsThatChangeWhatItReads() throws IOException {
    createWith("x Int64, z Int64", false, "(1, 1, 1)");
    world.sql(
        "SYSTEM STOP MERGES t",
        "ALTER TABLE t UPDATE x = 100 WHERE 1 SETTINGS mutations_sync = 0",
        "UPDATE t SET z = z + 1, x = 7 WHERE k = 1");
    assertThatThrownBy(() -> world.sql("UPDATE t SET z = x WHERE 1"))
        .hasMessageContaining("SYSTEM START MERGES");
    world.sql("SYSTEM START MERGES t");
    assertStays("SELECT x, z FROM t", "7 2", "ALTER TABLE t APPLY PATCHES");
  }

  @Test
  void anUnfinishedMutationStoresNoFormerLengthsOfANested() throws IOException {
    createWith("n Nested(a Int32)", true, "(1, [1]), (3, [3])");
    world.sql(
        "ALTER TABLE t DELETE WHERE k = 3 SETTINGS mutations_sync = 0",
        "UPDATE t SET `n.a` = [1, 2] WHERE k = 1",
        "ALTER TABLE t ADD COLUMN `n.c` Array(Int32)",
        "ALTER TABLE t APPLY PATCHES");
    assertThat(world.sql("SELECT n.c FROM t")).isEqualTo("[0,0]");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "UPDATE t SET x = 9 WHERE 1 | ADD COLUMN m Int64 MATERIALIZED x + 1 | m | 10",
        "UPDATE t SET x = 9 WHERE 1 | MODIFY TTL toDateTime(if(x = 9, 4e9, 1)) | x | 9",
        "UPDATE t SET x = 9 WHERE 1 | MODIFY COLUMN z Int64 TTL toDateTime(if(x = 9, 4e9, 1)) | z | 1",
        "ALTER TABLE t UPDATE x = 9 WHERE 1 | MODIFY TTL toDateTime(if(x = 9, 4e9, 1)) | x | 9"
      })
  void aNewExpressionIsNotComputedFromOverwrittenValues(
      String update, String alter, String column, String expected) throws IOException {
    String later = " SETTINGS alter_sync = 0, mutations_sync = 0";
    createWith("x Int64, z Int64", true, "(1, 1, 1)");
    world.sql(
        "UPDATE t SET x = 2 WHERE 1",
        "ALTER TABLE t UPDATE x = 3 WHERE 1" + later,
        update + later,
        "SYSTEM STOP MERGES t");
    assertThatThrownBy(() -> world.sql("ALTER TABLE t " + alter + later))
        .hasMessageContaining("system.mutations shows that it is done");
    world.sql("SYSTEM START MERGES t", "ALTER TABLE t " + alter + later);
    world.sql("ALTER TABLE t APPLY PATCHES");
    assertThat(world.sql("SELECT " + column + " FROM t")).isEqualTo(expected);
  }

  @Test
  void aColumnWhoseInputsStayIsAddedBesidePendingMutations() throws IOException {
    String later = " SETTINGS alter_sync = 0, mutations_sync = 0";
    createWith("x Int64, y Int64, z Int64", false, "(1, 1, 1, 5)");
    world.sql(
        "SYSTEM STOP MERGES t",
        "UPDATE t SET x = 2 WHERE 1",
        "ALTER TABLE t UPDATE y = 3 WHERE 1" + later,
        "ALTER TABLE t RENAME COLUMN x TO w" + later,
        "ALTER TABLE t ADD COLUMN m Int64 MATERIALIZED k + z");
    for (String input : List.of("w", "y")) {
      assertThatThrownBy(() -> world.sql("ALTER TABLE t ADD COLUMN o Int64 DEFAULT " + input))
          .hasMessageContaining("system.mutations shows that it is done");
    }
    world.sql("SYSTEM START MERGES t", "ALTER TABLE t APPLY PATCHES");
    assertThat(world.sql("SELECT w, y, m FROM t")).isEqualTo("2 3 6");
  }

  @Test
  void aClearedColumnIsNotComputedFromOverwrittenValues() throws IOException {
    createWith("x Int64, m Int64 MATERIALIZED x + 1", true, "(1, 1)");
    world.sql(
        "ALTER TABLE t CLEAR COLUMN x SETTINGS alter_sync = 0, mutations_sync = 0",
        "UPDATE t SET x = 9 WHERE 1",
        "ALTER TABLE t CLEAR COLUMN m SETTINGS alter_sync = 0, mutations_sync = 0");
    assertStays("SELECT m FROM t", "10", "ALTER TABLE t APPLY PATCHES");
  }

  @Test
  void anArrayIsAddedAfterTheMutationsOfItsNested() throws IOException {
    createWith("n Nested(a Int32)", true, "(1, [1])");
    world.sql(
        "ALTER TABLE t UPDATE `n.a` = [1, 2] WHERE 1 SETTINGS mutations_sync = 0",
        "ALTER TABLE t ADD COLUMN `n.c` Array(Int32)",
        "ALTER TABLE t APPLY PATCHES");
    assertThat(world.sql("SELECT n.a, n.c FROM t")).isEqualTo("[1,2] [0,0]");
  }

  @Test
  void anUpdateBesideInsertsChangesAllRowsThatItCounts() throws Exception {
    try (Engine engine =
        Engine.open(
            EngineConfig.on(new SimDisk(Seeds.seed())).withThreads(1).withBackgroundThreads(0))) {
      Session session = new Session(engine);
      Texts.tsv(
          session,
          engine.allocator(),
          "CREATE TABLE t (k Int32, x Int64) ORDER BY k SETTINGS enable_block_number_column = 1, enable_block_offset_column = 1");
      FutureTask<Long> inserts =
          new FutureTask<>(
              () -> {
                long rows = 0;
                while (rows < 400) {
                  rows += new Session(engine).update("INSERT INTO t VALUES (1, 0)");
                }
                return rows;
              });
      new Thread(inserts).start();
      long counted = 0;
      while (!inserts.isDone()) {
        counted += session.update("UPDATE t SET x = 1 WHERE x = 0");
      }
      assertThat(inserts.get()).isEqualTo(400);
      assertThat(Texts.tsv(session, engine.allocator(), "SELECT sum(x) FROM t").strip())
          .isEqualTo(Long.toString(counted));
    }
  }

  /** Runs a statement while other threads repeat some work, which ends only after it. */
  private void beside(String statement, Runnable... others) throws Exception {
    AtomicBoolean ended = new AtomicBoolean();
    List<FutureTask<Void>> tasks = new ArrayList<>();
    for (Runnable other : others) {
      other.run();
      tasks.add(
          new FutureTask<>(
              () -> {
                while (!ended.get()) {
                  other.run();
                  world.time.advance(Duration.ofMillis(10)); // a BACKUP pauses between attempts
                }
                return null;
              }));
    }
    FutureTask<String> own = new FutureTask<>(() -> sql(statement));
    try {
      tasks.forEach(task -> new Thread(task).start());
      new Thread(own).start();
      assertThat(own).succeedsWithin(Duration.ofMinutes(1));
    } finally {
      ended.set(true);
    }
    for (FutureTask<Void> task : tasks) {
      task.get();
    }
  }

  @Test
  void aBackupEndsBesideFrequentUpdates() throws Exception {
    createWith("x Int64", false, "(1, 0), (2, 0)");
    for (int i = 0; i < 4; i++) {
      world.sql("INSERT INTO t VALUES (1, 0), (2, 0)");
    }
    Runnable update = () -> sql("UPDATE t SET x = x + 1 WHERE 1");
    beside("BACKUP TABLE t TO Disk('backups', 'b')", update, update);
    world.sql("RESTORE TABLE t AS u FROM Disk('backups', 'b')");
    assertThat(world.sql("SELECT count(), uniqExact(x), min(x) >= 2 FROM u")).isEqualTo("10 1 1");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"ALTER TABLE t ADD COLUMN `n.b` Array(Int64)", "UPDATE t SET x = n.a[1] WHERE 1"})
  void aStatementThatAwaitsMutationsEndsBesideFrequentOnes(String statement) throws Exception {
    createWith("x Int64, n Nested(a Int64)", false, "(1, 0, []), (2, 0, [])");
    Runnable mutate =
        () -> {
          if (world.engine.table("t").mutations().stream()
                  .filter(one -> !one.toDo().isEmpty())
                  .count()
              < 50) {
            sql("ALTER TABLE t UPDATE `n.a` = [7] WHERE 1 SETTINGS mutations_sync = 0");
          }
        };
    beside(statement, mutate, mutate);
    world.sql("ALTER TABLE t APPLY PATCHES");
    assertThat(world.sql("SELECT DISTINCT * FROM (SELECT * EXCEPT k FROM t)"))
        .isIn("0 [7] [0]", "7 [7]");
  }

  @Test
  void aTtlBehindAMutationSparesItsRowsBesideFrequentUpdates() throws Exception {
    createWith("d Date", false, "(1, '2020-01-01'), (2, '2020-01-01')");
    for (int i = 0; i < 4; i++) {
      world.sql("INSERT INTO t VALUES (1, '2020-01-01'), (2, '2020-01-01')");
    }
    Runnable update = () -> sql("UPDATE t SET d = d + 1 WHERE d < '2029-01-01'");
    beside("ALTER TABLE t UPDATE d = '2090-01-01' WHERE 1, MODIFY TTL d", update, update);
    assertThat(world.sql("SELECT count(), min(d) FROM t")).isEqualTo("10 2090-01-01");
  }

  private void duringMergeTo(String part, Runnable action) {
    String running = "SELECT count() FROM system.merges WHERE result_part_name LIKE '" + part + "'";
    world.faultyData.runAt(
        world.faultyData.operationCount(),
        () -> {
          if (sql(running).equals("1")) {
            action.run();
          } else {
            duringMergeTo(part, action);
          }
        });
  }

  /** The caller is inside an operation of the disk, which keeps other threads from it. */
  private static boolean waitsBeforeAnyFile(Runnable statement) {
    Thread thread = new Thread(statement);
    thread.start();
    while (thread.isAlive()) {
      for (StackTraceElement frame : thread.getStackTrace()) {
        if (frame.getClassName().equals(SimTime.class.getName())
            && frame.getMethodName().equals("await")) {
          return true;
        }
        if (frame.getClassName().equals(FaultyDisk.class.getName())) {
          return false;
        }
      }
    }
    return false;
  }

  private String sql(String statement) {
    try {
      return world.sql(statement);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
