package io.coppice.query.mutation;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.disk.Disk;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.seed.Seeds;
import io.coppice.base.time.TimeSource;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.mergetree.AbstractMergeTreeStorage;
import io.coppice.language.statement.TableName;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import io.coppice.query.fixture.TieredWorld;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Merges beside ALTERs, and what both do to the times at which rows expire. */
@Tag("extended")
class MergeBesideAlterTest {
  private static final String MERGE = "OPTIMIZE TABLE t FINAL";
  private static final String LATER = " SETTINGS materialize_ttl_after_modify = 0";
  private static final String WIDE = "min_bytes_for_wide_part = 0";
  private static final String COMPACT = "min_bytes_for_wide_part = 1000000";
  private static final String WAIT = " SETTINGS mutations_sync = 1";
  private static final String PENDING = " SETTINGS mutations_sync = 0";
  private static final String VALUES = "SELECT arraySort(groupArray(x)) FROM t";

  /** The statements that run when the disk is next asked for its free space, as the choice does. */
  private final Deque<String> meanwhile = new ArrayDeque<>();

  private Engine engine;

  private String sql(String statement) throws IOException {
    return Texts.tsv(new Session(engine), engine.allocator(), statement);
  }

  private Disk watched(Disk disk) {
    return (Disk)
        Proxy.newProxyInstance(
            Disk.class.getClassLoader(),
            new Class<?>[] {Disk.class},
            (proxy, method, arguments) -> {
              if (method.getName().equals("freeBytes")) {
                List<String> due = List.copyOf(meanwhile);
                meanwhile.clear();
                for (String statement : due) {
                  sql(statement);
                }
              }
              try {
                Object result = method.invoke(disk, arguments);
                return result instanceof Disk within ? watched(within) : result;
              } catch (InvocationTargetException e) {
                throw e.getCause();
              }
            });
  }

  /** The merge read its sources with the new names and wrote the old ones, so it stored zeros. */
  @ParameterizedTest
  @ValueSource(strings = {"RENAME COLUMN v TO w", "MODIFY COLUMN v String"})
  void theMergeKeepsTheValues(String command) throws IOException {
    try (Engine opened =
        Engine.open(EngineConfig.on(watched(new SimDisk(1))).withBackgroundThreads(0))) {
      engine = opened;
      sql("CREATE TABLE t (k UInt8, v UInt8) ENGINE = MergeTree ORDER BY k");
      sql("INSERT INTO t VALUES (1, 10)");
      sql("INSERT INTO t VALUES (2, 20)");
      meanwhile.add("ALTER TABLE t " + command + " SETTINGS alter_sync = 0");
      sql("OPTIMIZE TABLE t FINAL");
      assertThat(meanwhile).isEmpty();
      engine.runBackgroundWork();
      assertThat(sql("SELECT * FROM t ORDER BY k")).isEqualTo("1\t10\n2\t20");
    }
  }

  /** A world of 2030-01-06 whose statements ran five days before. */
  private static TieredWorld fiveDaysAfter(String... statements) throws IOException {
    TieredWorld world = new TieredWorld(Seeds.seed());
    world.sql(statements);
    world.time.advance(Duration.ofDays(5));
    return world;
  }

  /** Regression: the merge or mutation was committed after the ALTER, without the row. */
  @ParameterizedTest
  @CsvSource({
    "SELECT 1, REMOVE TTL, ",
    "SELECT 1, MODIFY TTL d + INTERVAL 1 YEAR SETTINGS alter_sync = 0, " + MERGE,
    "ALTER TABLE t MATERIALIZE TTL SETTINGS alter_sync = 0, REMOVE TTL, ",
    "ALTER TABLE t UPDATE d = d + 1 WHERE 1" + PENDING + ", REMOVE TTL, "
  })
  void workThatFollowedAnEarlierTtlBeginsAgain(String first, String command, String work)
      throws IOException {
    try (TieredWorld world =
        fiveDaysAfter(
            "CREATE TABLE t (k Int32, d Date, x Int64) ORDER BY k TTL d",
            "INSERT INTO t VALUES (1, '2030-01-02', 5)",
            first)) {
      List<String> running = new ArrayList<>();
      world.faultyData.runAt(
          world.faultyData.operationCount() + 3,
          () -> {
            try {
              running.add(world.sql("SELECT count() FROM system.merges"));
              world.sql("ALTER TABLE t " + command);
            } catch (IOException e) {
              throw new UncheckedIOException(e);
            }
          });
      if (work != null) {
        world.sql(work);
      }
      world.engine.runBackgroundWork();
      assertThat(running).containsExactly("1");
      assertThat(world.sql(VALUES)).isEqualTo("[5]");
      assertThat(world.sql("SELECT count() FROM system.mutations WHERE NOT is_done"))
          .isEqualTo("0");
    }
  }

  /** Regression: the merge judged the rows by the values that the mutation was about to replace. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        ") ORDER BY k TTL d | UPDATE d = d + 7 WHERE x = 5 | [5]",
        ") ORDER BY k TTL d WHERE x < 9 | UPDATE x = 9 WHERE x = 5 | [9]",
        ", m Date MATERIALIZED d) ORDER BY k TTL m | UPDATE d = d + 7 WHERE x = 5 | [5]",
        "TTL d) ORDER BY k | UPDATE d = d + 7 WHERE x = 5 | [0,5]",
        ") ORDER BY k TTL d GROUP BY k SET x = sum(x) | DELETE WHERE x = 6 | [5]",
        ") ORDER BY k TTL d | UPDATE d = d + 7 WHERE x = 99 | []"
      })
  void aPendingMutationComesBeforeTheTtl(String definition, String command, String expected)
      throws IOException {
    try (TieredWorld world =
        fiveDaysAfter(
            "CREATE TABLE t (k Int32, d Date, x Int64 " + definition,
            "INSERT INTO t VALUES (1, '2030-01-02', 5), (1, '2030-01-02', 6)",
            "ALTER TABLE t " + command + PENDING)) {
      world.sql(MERGE);
      runBoundedWork(world);
      assertThat(world.sql(VALUES)).isEqualTo(expected);
    }
  }

  /** Regression: these were refused. The rows 5 and 6 have expired by their first values. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "UPDATE d = d + 7 WHERE x = 5, MODIFY TTL d | [5]",
        "UPDATE d = d + 7 WHERE y, MODIFY COLUMN x Int64 TTL d | [0,5]",
        "UPDATE x = 9 WHERE x = 5, MODIFY TTL d WHERE x < 9 | [9]",
        "DELETE WHERE x = 6, MODIFY TTL d GROUP BY k SET x = sum(x) | [5]",
        "ADD COLUMN e Date DEFAULT d + 7 * (x = 5), MATERIALIZE COLUMN e, MODIFY TTL e | [5]",
        "UPDATE d = d + 7 WHERE x = 5, ADD COLUMN e Date MATERIALIZED d, MODIFY TTL e | [5]"
      })
  void aNewTtlJudgesRowsAsItsStatementLeavesThem(String commands, String expected)
      throws IOException {
    for (String settings : List.of(WIDE, COMPACT, "ttl_only_drop_parts = 1")) {
      try (TieredWorld world = withoutTtl(settings)) {
        world.sql("ALTER TABLE t " + commands);
        assertThat(world.sql(MERGE, VALUES)).as(settings).isEqualTo(expected);
      }
    }
  }

  /** The patch would be written in a pass of its own, under the new TTL. */
  @Test
  void aNewTtlDoesNotJudgeAPatchThatItsStatementOverwrites() throws IOException {
    try (TieredWorld world =
        withoutTtl("enable_block_number_column = 1, enable_block_offset_column = 1")) {
      world.sql(
          "UPDATE t SET d = d + 1 WHERE 1",
          "ALTER TABLE t UPDATE d = d + 7 WHERE x = 5, MODIFY TTL d");
      assertThat(world.sql(VALUES)).isEqualTo("[5]");
    }
  }

  /** Regression: the ALTER was refused. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "MODIFY TTL d SETTINGS alter_sync = 0",
        "MODIFY TTL d" + LATER,
        "MODIFY COLUMN x Int64 TTL d SETTINGS alter_sync = 0"
      })
  void aNewTtlFollowsUpdatesWhileMergesAreStopped(String command) throws IOException {
    try (TieredWorld world = withoutTtl(WIDE)) {
      world.sql(
          "SYSTEM STOP MERGES t",
          "ALTER TABLE t UPDATE d = d + 7 WHERE y" + PENDING,
          "ALTER TABLE t UPDATE d = d + 7 WHERE NOT y" + PENDING,
          "ALTER TABLE t " + command,
          "SYSTEM START MERGES t",
          MERGE);
      runBoundedWork(world);
      assertThat(world.sql(VALUES)).isEqualTo("[5,6]");
    }
  }

  /** Regression: a part went through MATERIALIZE TTL without the UPDATE of the same statement. */
  @Test
  void aStopOfMergesDoesNotSeparateANewTtlFromItsUpdate() throws IOException {
    Deque<Runnable> atClockReads = new ArrayDeque<>();
    TimeSource time =
        new TimeSource() {
          @Override
          public long wallMillis() {
            return Instant.parse("2030-01-06T00:00:00Z").toEpochMilli();
          }

          @Override
          public long monotonicNanos() {
            Optional.ofNullable(atClockReads.poll()).ifPresent(Runnable::run);
            return 0;
          }
        };
    try (Engine opened =
        Engine.open(EngineConfig.on(new SimDisk(1)).withBackgroundThreads(0).withTime(time))) {
      engine = opened;
      sql("CREATE TABLE t (d Date, x Int64) ORDER BY ()");
      sql("INSERT INTO t VALUES ('2030-01-02', 5), ('2030-01-02', 6)");
      sql(
          "ALTER TABLE t UPDATE d = d + 7 WHERE x = 5, MODIFY TTL d"
              + PENDING
              + ", alter_sync = 0");
      AbstractMergeTreeStorage table = engine.table(TableName.of("default", "t")).storage();
      // The second read follows the check whether merges are stopped.
      atClockReads.addAll(List.of(() -> {}, () -> table.stopMerges(true)));
      assertThat(table.mutating().finishWithin(Duration.ofSeconds(1))).isFalse();
      sql("SYSTEM START MERGES t");
      engine.runBackgroundWork();
      assertThat(sql(VALUES)).isEqualTo("[5]");
    }
  }

  /** Regression: no source had a time for the rule, so the merged row never expired. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "Int64) ENGINE = SummingMergeTree | d | []",
        "Int64) ENGINE = SummingMergeTree | d + 30 | [11]",
        "SimpleAggregateFunction(sum, Int64)) ENGINE = AggregatingMergeTree | d + 30 | [11]"
      })
  void aRowExpiresThatMeetsTheConditionOnlyAfterAMerge(String type, String time, String merged)
      throws IOException {
    try (TieredWorld world =
        fiveDaysAfter(
            "CREATE TABLE t (d Date, x " + type + " ORDER BY d TTL " + time + " WHERE x > 9",
            "INSERT INTO t VALUES ('2030-01-02', 5)",
            "INSERT INTO t VALUES ('2030-01-02', 6)")) {
      assertThat(world.sql(MERGE, VALUES)).isEqualTo(merged);
      world.time.advance(Duration.ofDays(30));
      runBoundedWork(world);
      assertThat(world.sql(VALUES)).isEqualTo("[]");
    }
  }

  private static TieredWorld withoutTtl(String settings) throws IOException {
    return fiveDaysAfter(
        "CREATE TABLE t (k Int32, d Date, x Int64, y Bool) ORDER BY k SETTINGS " + settings,
        "INSERT INTO t VALUES (1, '2030-01-02', 5, true), (1, '2030-01-02', 6, false)");
  }

  @Test
  void aFailingMutationHoldsUpTheTtlOfItsPartsUntilItIsKilled() throws IOException {
    try (TieredWorld world =
        fiveDaysAfter(
            "CREATE TABLE t (d Date, x Int64) ORDER BY x TTL d",
            "INSERT INTO t VALUES ('2030-01-02', 5)",
            "ALTER TABLE t UPDATE d = d + 7 + throwIf(x = 5) WHERE 1" + PENDING,
            "INSERT INTO t VALUES ('2030-01-02', 6)")) {
      runBoundedWork(world);
      assertThat(world.sql(VALUES)).isEqualTo("[5]");
      world.sql("KILL MUTATION WHERE table = 't'");
      world.engine.runBackgroundWork();
      assertThat(world.sql(VALUES)).isEqualTo("[]");
    }
  }

  /** Regression: the merge dropped the whole column by the times that its sources had stored. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "ALTER TABLE t MODIFY COLUMN x Int64 TTL d + INTERVAL 7 DAY" + LATER,
        "ALTER TABLE t MODIFY COLUMN x REMOVE TTL; ALTER TABLE t UPDATE d = d + 7 WHERE 1"
            + WAIT
            + "; ALTER TABLE t MODIFY COLUMN x Int64 TTL d"
            + LATER,
        "ALTER TABLE t MODIFY TTL d GROUP BY k SET d = greatest(max(d), toDate('2030-01-09'))"
      })
  void aValueExpiresByThePresentTtl(String statements) throws IOException {
    try (TieredWorld world =
        fiveDaysAfter(
            ("CREATE TABLE t (k Int32, d Date, x Int64 TTL d) ORDER BY k SETTINGS "
                    + WIDE
                    + "; INSERT INTO t VALUES (1, '2030-01-02', 5); "
                    + statements)
                .split("; ", -1))) {
      assertThat(world.sql(MERGE, VALUES)).isEqualTo("[5]");
      world.time.advance(Duration.ofDays(5));
      world.engine.runBackgroundWork();
      assertThat(world.sql(VALUES)).isEqualTo("[0]");
    }
  }

  @Test
  void aSummedRowExpiresByItsSums() throws IOException {
    String insert = "INSERT INTO t VALUES (1, '2030-01-01', 4, 5)";
    try (TieredWorld world =
        fiveDaysAfter(
            "CREATE TABLE t (k Int32, d Date, n UInt16, x Int64 TTL d + toIntervalDay(n)) ENGINE = SummingMergeTree ORDER BY k SETTINGS "
                + WIDE,
            insert,
            insert)) {
      assertThat(world.sql(MERGE, VALUES)).isEqualTo("[10]");
    }
  }

  @Test
  void aNestedWhoseArraysAllExpireLeavesTheWidePart() throws IOException {
    try (TieredWorld world =
        fiveDaysAfter(
            "CREATE TABLE t (k Int32, d Date, `n.a` Array(Int8) TTL d, `n.b` Array(Int8) TTL d) ORDER BY k SETTINGS "
                + WIDE,
            "INSERT INTO t VALUES (1, '2030-01-02', [1], [2])")) {
      assertThat(world.sql(MERGE, "SELECT length(n.a) + length(n.b) FROM t")).isEqualTo("0");
    }
  }

  /** Regression: the merge failed on the columns of its empty result, so the rows stayed. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "d Date, x Int64 TTL d, INDEX i x TYPE minmax",
        "d Date, x Int64 TTL d, a Int64 ALIAS x, INDEX i a TYPE minmax",
        "d Date TTL d, x Int64 TTL d"
      })
  void allRowsExpireBesideTheirValues(String columns) throws IOException {
    try (TieredWorld world =
        fiveDaysAfter(
            "CREATE TABLE t (" + columns + ") ORDER BY tuple() TTL d SETTINGS " + WIDE,
            "INSERT INTO t VALUES ('2030-01-02', 5)")) {
      assertThat(world.sql(MERGE, VALUES)).isEqualTo("[]");
      world.reopen();
      assertThat(world.sql("SELECT count() FROM system.detached_parts")).isEqualTo("0");
    }
  }

  /** Regression: expired rows left only the written columns, whose values moved to other rows. */
  @Test
  void anUpdateKeepsValuesInTheirRows() throws IOException {
    try (TieredWorld world =
        fiveDaysAfter(
            "CREATE TABLE t (k Int32, d Date, e Date, x Int64 TTL e) ORDER BY k TTL d SETTINGS "
                + WIDE,
            "INSERT INTO t VALUES (1, '2030-01-02', '2090-01-01', 1), (2, '2090-01-01', '2090-01-01', 2)")) {
      world.sql("ALTER TABLE t UPDATE e = e + 1 WHERE 1" + WAIT);
      assertThat(world.sql("SELECT count() FROM t WHERE k != x")).isEqualTo("0");
      world.engine.runBackgroundWork();
      assertThat(world.sql(VALUES)).isEqualTo("[2]");
    }
  }

  /** Regression: the update summed a deleted row into its group, or failed for a Wide part. */
  @ParameterizedTest
  @ValueSource(strings = {WIDE, COMPACT})
  void anUpdateSumsNoDeletedRows(String setting) throws IOException {
    try (TieredWorld world =
        fiveDaysAfter(
            "CREATE TABLE t (k Int32, d Date, e Date DEFAULT '2090-01-01', x Int64) ORDER BY k TTL d GROUP BY k SET x = sum(x), e RECOMPRESS CODEC(ZSTD) SETTINGS "
                + setting,
            "INSERT INTO t (k, d, x) VALUES (1, '2030-01-02', 1), (1, '2030-01-02', 2), (1, '2030-01-02', 4)",
            "DELETE FROM t WHERE x = 4")) {
      world.sql("ALTER TABLE t UPDATE e = e + 1 WHERE 1" + WAIT);
      world.engine.runBackgroundWork();
      assertThat(world.sql(VALUES)).isEqualTo("[3]");
    }
  }

  /** Regression: the index was built from expired values that the update did not write. */
  @Test
  void anUpdateIndexesTheValuesThatStay() throws IOException {
    try (TieredWorld world =
        fiveDaysAfter(
            "CREATE TABLE t (k Int32, d Date, e Date, x Int64 TTL d, y Int64 TTL e, INDEX i (x, y) TYPE minmax) ORDER BY k SETTINGS "
                + WIDE,
            "INSERT INTO t VALUES (1, '2030-01-02', '2090-01-01', 5, 6)")) {
      world.sql("ALTER TABLE t UPDATE e = e + 1 WHERE 1" + WAIT);
      assertThat(world.sql("SELECT count() FROM t WHERE x = 5")).isEqualTo("1");
      world.engine.runBackgroundWork();
      assertThat(world.sql(VALUES)).isEqualTo("[0]");
    }
  }

  /** Regression: the merge left out an added column that SET assigns or reads. */
  @ParameterizedTest
  @CsvSource({"x = count(), 3", "v = sum(v + x), 2"})
  void aRollUpHasTheAddedColumns(String assignment, String expected) throws IOException {
    try (TieredWorld world =
        fiveDaysAfter(
            "CREATE TABLE t (k Int32, d Date, v Int64) ORDER BY k",
            "INSERT INTO t VALUES (1, '2030-01-02', 1), (1, '2030-01-02', 1)",
            "ALTER TABLE t ADD COLUMN x Int64",
            "ALTER TABLE t MODIFY TTL d GROUP BY k SET "
                + assignment
                + LATER
                + ", allow_suspicious_ttl_expressions = 1")) {
      assertThat(world.sql(MERGE, "SELECT v + x FROM t")).isEqualTo(expected);
    }
  }

  /** Regression: the part kept times by which its rows were never rolled up. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "UPDATE d = '2030-01-02' WHERE 1" + WAIT,
        "MODIFY TTL d - INTERVAL 21913 DAY GROUP BY k SET x = sum(x)"
      })
  void aRollUpFollowsAnAlter(String command) throws IOException {
    try (TieredWorld world =
        fiveDaysAfter(
            "CREATE TABLE t (k Int32, d Date, x Int64) ORDER BY k TTL d GROUP BY k SET x = sum(x)",
            "INSERT INTO t VALUES (1, '2090-01-01', 1), (1, '2090-01-01', 2)",
            "ALTER TABLE t " + command)) {
      assertThat(world.sql(MERGE, VALUES)).isEqualTo("[3]");
    }
  }

  /** Regression: a rule that no merge finishes had the part rolled up again without end. */
  @ParameterizedTest
  @ValueSource(strings = {"d + INTERVAL 9 YEAR RECOMPRESS CODEC(ZSTD)", "d WHERE x = 99"})
  void aRollUpBesideAnotherRuleEnds(String rule) throws IOException {
    try (TieredWorld world =
        fiveDaysAfter(
            "CREATE TABLE t (k Int32, d Date, x Int64) ORDER BY k TTL d GROUP BY k SET x = count(), "
                + rule
                + " SETTINGS allow_suspicious_ttl_expressions = 1",
            "INSERT INTO t VALUES (1, '2030-01-02', 7), (1, '2030-01-02', 7)")) {
      runBoundedWork(world);
      assertThat(world.sql(VALUES)).isEqualTo("[2]");
    }
  }

  /** Runs the background work, and stops merges that would not end. */
  private static void runBoundedWork(TieredWorld world) {
    world.faultyData.runAt(
        world.faultyData.operationCount() + 5000,
        () -> {
          try {
            world.sql("SYSTEM STOP MERGES t");
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        });
    world.engine.runBackgroundWork();
  }

  static Stream<Arguments> passesBeforeAnUpdate() {
    String first = "ALTER TABLE t UPDATE d = d + 1 WHERE k = 1" + PENDING;
    String patch = "UPDATE t SET z = 1 WHERE 1";
    String drop = "ALTER TABLE t DROP COLUMN y SETTINGS alter_sync = 0";
    String apply = "ALTER TABLE t MATERIALIZE TTL SETTINGS alter_sync = 0";
    String clear = "ALTER TABLE t CLEAR COLUMN y SETTINGS alter_sync = 0";
    String start = "SYSTEM START MERGES t";
    String detach = "ALTER TABLE t DETACH PARTITION ALL; ALTER TABLE t ATTACH PARTITION ALL";
    return Stream.of("MODIFY TTL d", "MODIFY COLUMN x TTL d")
        .flatMap(
            rule ->
                Stream.of(
                    Arguments.of(rule, List.of(first, patch), start),
                    Arguments.of(rule, List.of(first, patch), drop + "; " + start),
                    Arguments.of(rule, List.of(apply, patch), start),
                    Arguments.of(rule, List.of(apply, clear), detach + "; " + start)));
  }

  /** Regression: a patch or a CLEAR ended a pass, which carried out the TTL before the update. */
  @ParameterizedTest
  @MethodSource("passesBeforeAnUpdate")
  void anEarlierPassLeavesWhatAPendingUpdateRenews(String rule, List<String> earlier, String then)
      throws IOException {
    try (TieredWorld world = new TieredWorld(Seeds.seed())) {
      world.sql(
          "CREATE TABLE t (k Int32, d Date, x Int64, y Int8, z Int8) ORDER BY k"
              + " SETTINGS enable_block_number_column = 1, enable_block_offset_column = 1",
          "ALTER TABLE t " + rule,
          "INSERT INTO t VALUES (1, '2030-01-03', 5, 0, 0), (2, '2030-01-03', 6, 0, 0)",
          "SYSTEM STOP MERGES t");
      world.sql(earlier.toArray(String[]::new));
      world.sql("ALTER TABLE t UPDATE d = '2090-01-01' WHERE k = 2" + PENDING);
      world.time.advance(Duration.ofDays(5));
      world.sql(then.split("; ", -1));
      runBoundedWork(world);
      assertThat(world.sql("SELECT groupArray(x) FROM t WHERE x > 0")).isEqualTo("[6]");
    }
  }

  /** Regression: a pass that was to leave the TTL still expired the times before 1970. */
  @ParameterizedTest
  @ValueSource(strings = {"1960-01-01", "2020-01-01"})
  void anEarlierPassLeavesAnyTimeThatAnUpdateRenews(String day) throws IOException {
    try (TieredWorld world =
        fiveDaysAfter(
            "CREATE TABLE t (d Date32, x Int64, y Int8) ORDER BY x TTL d + INTERVAL 100 YEAR",
            "INSERT INTO t VALUES ('" + day + "', 5, 0), ('" + day + "', 6, 0)",
            "SYSTEM STOP MERGES t",
            "ALTER TABLE t MATERIALIZE TTL SETTINGS alter_sync = 0",
            "ALTER TABLE t CLEAR COLUMN y SETTINGS alter_sync = 0",
            "ALTER TABLE t UPDATE d = '2090-01-01' WHERE x = 6" + PENDING,
            "ALTER TABLE t MODIFY TTL d SETTINGS alter_sync = 0")) {
      world.sql("ALTER TABLE t DETACH PARTITION ALL", "ALTER TABLE t ATTACH PARTITION ALL");
      assertThat(world.sql(VALUES)).isEqualTo("[6]");
    }
  }

  private static void workDaily(TieredWorld world, int days) {
    for (int day = 0; day < days; day++) {
      world.engine.runBackgroundWork();
      world.time.advance(Duration.ofDays(1));
    }
  }

  /** Regression: the rule never finished, and a whole part was never due. */
  @ParameterizedTest
  @CsvSource({
    "d GROUP BY k SET x = sum(x) + 100, 0, [103]",
    "d GROUP BY k SET x = sum(x) + 100, 1, [103]",
    "d, 1, []"
  })
  void timesBefore1970ExpireOnce(String rule, int onlyParts, String values) throws IOException {
    try (TieredWorld world =
        fiveDaysAfter(
            "CREATE TABLE t (k Int8, d Date32, x Int64) ORDER BY k TTL %s SETTINGS ttl_only_drop_parts = %s, allow_suspicious_ttl_expressions = 1"
                .formatted(rule, onlyParts),
            "INSERT INTO t VALUES (1, '1960-01-01', 1), (1, '1961-01-01', 2)")) {
      workDaily(world, 3);
      assertThat(world.sql(VALUES)).isEqualTo(values);
    }
  }

  /** Regression: the part stored only the time of the other row, so no merge came before it. */
  @ParameterizedTest
  @ValueSource(ints = {0, 2})
  void aRowThatItsRollUpRenewsIsRolledUpAgain(int key) throws IOException {
    try (TieredWorld world =
        fiveDaysAfter(
            "CREATE TABLE t (k Int8, d Date, x Int64) ORDER BY k"
                + " TTL d GROUP BY k SET x = sum(x) + 100, d = max(d) + 4",
            "INSERT INTO t VALUES (" + key + ", '2030-01-05', 1), (1, '2035-01-01', 2)")) {
      world.sql("ALTER TABLE t UPDATE d = '2037-01-01' WHERE k = 1" + WAIT);
      workDaily(world, 5);
      assertThat(world.sql(VALUES)).isEqualTo("[2,201]");
    }
  }

  /** Regression: one such part made the queries fail. */
  @Test
  void systemTablesShowTheNearestDateTime() throws IOException {
    try (TieredWorld world =
        fiveDaysAfter(
            "CREATE TABLE t (k Int8, d Date32, x Int64 TTL d) ORDER BY k TTL d, d GROUP BY k",
            "INSERT INTO t VALUES (1, '1960-01-01', 1), (2, '2200-01-01', 2)")) {
      for (String query :
          List.of(
              "delete_ttl_info_min, delete_ttl_info_max FROM system.parts",
              "`group_by_ttl_info.min`[1], `group_by_ttl_info.max`[1] FROM system.parts",
              "column_ttl_min, column_ttl_max FROM system.parts_columns WHERE column = 'x'")) {
        assertThat(world.sql("SELECT " + query))
            .isEqualTo("1970-01-01 00:00:00 2106-02-07 06:28:15");
      }
    }
  }

  /** Regression: such a row went with the others, or kept them from expiring. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "TTL d) ORDER BY k SETTINGS " + WIDE + " | SELECT 1 | [0,6]",
        ") ORDER BY k TTL d | SELECT 1 | [6]",
        ") ORDER BY k SETTINGS ttl_only_drop_parts = 1 | ALTER TABLE t MODIFY TTL d | [6]"
      })
  void aTimeOfZeroIsNever(String definition, String statement, String expected) throws IOException {
    try (TieredWorld world =
        fiveDaysAfter(
            "CREATE TABLE t (k Int32, d Date, x Int64 " + definition,
            "INSERT INTO t VALUES (1, '2029-01-01', 5), (2, '1970-01-01', 6)",
            statement)) {
      runBoundedWork(world);
      assertThat(world.sql(VALUES)).isEqualTo(expected);
    }
  }

  @Test
  void aTimeBefore1970HasCome() throws IOException {
    try (TieredWorld world =
        fiveDaysAfter(
            "CREATE TABLE t (d Date32, x Int64) ORDER BY x TTL d",
            "INSERT INTO t VALUES ('1960-01-01', 5), ('2090-01-01', 6)")) {
      world.engine.runBackgroundWork();
      assertThat(world.sql(VALUES)).isEqualTo("[6]");
    }
  }
}
