package io.coppice.query.statement;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.disk.sim.FaultyDisk;
import io.coppice.base.seed.Seeds;
import io.coppice.base.time.SimTime;
import io.coppice.query.fixture.TieredWorld;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Lightweight updates beside merges that combine rows. The patch once overwrote their result. */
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
        .hasMessageContaining("mutation_4.txt waits");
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
    return "DELETE FROM t WHERE x = %d SETTINGS lightweight_delete_mode = 'lightweight_update_force'"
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
