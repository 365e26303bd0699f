package io.coppice.query.statement;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.seed.Seeds;
import io.coppice.fixtures.Sweep;
import io.coppice.language.parse.Script;
import io.coppice.language.statement.AccessStatement;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Statement;
import io.coppice.query.statement.FaultTrial.Fault;
import io.coppice.query.statement.FaultTrial.Site;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * An interrupt, an I/O error, a full disk, a dead disk, a power cut and a full heap at the steps of
 * every writing statement. The statement happens whole or not at all, at once and after a restart,
 * and its retry does the rest.
 *
 * <p>{@code -Dcoppice.steps=N} tries N steps of each statement with each fault, and 0 one fault,
 * {@code -Dcoppice.case=REGEX} selects statements, {@code -Dcoppice.share=1} tries all on several
 * disks, and {@code -Dcoppice.minutes=N} runs random histories.
 */
@Tag("sweep")
class StatementFaultsTest {
  private static final Logger LOG = Logger.getLogger("io.coppice");
  private static final long FIRST_SEED = Seeds.seed();
  private static final String COLUMNS = "(k UInt32, p UInt8, v Int64, s String DEFAULT 'x')";
  private static final String PARTED = "ENGINE = MergeTree PARTITION BY p ORDER BY k";
  private static final String PRODUCING =
      " SETTINGS coppice_producer = 'p', coppice_producer_sequence = 0";
  private static final String THREE =
      " SELECT number + 100, number % 3, number, 'n' FROM numbers(6)";

  /** Beside these rows, a change of two is a patch. */
  private static final String MANY =
      "INSERT INTO t (k, p) SELECT number + 200, 1 FROM numbers(130); ";

  /** Statements of standard SQL. */
  private static final List<String> WITH_UNIQUE_KEY =
      List.of(
          "INSERT INTO q VALUES (3, 1, 0), (4, 2, 0)",
          "UPDATE q SET v = v + 1",
          "INSERT INTO q VALUES (1, 1, 5), (3, 2, 5) ON CONFLICT DO UPDATE SET v = excluded.v",
          "INSERT OR REPLACE INTO q VALUES (1, 2, 5), (3, 2, 5)",
          "BEGIN;\nDELETE FROM q WHERE k = 1;\nINSERT INTO q VALUES (1, 2, 0);\nCOMMIT");

  /** Statements, each after those that it needs, with {@code ;} between. */
  private static final List<String> WHOLE =
      List.of(
          "INSERT INTO t VALUES (50, 1, 5, 'a')",
          "INSERT INTO t" + THREE,
          "INSERT INTO t SETTINGS async_insert = 1, async_insert_busy_timeout_max_ms = 1 VALUES"
              + " (51, 1, 5, 'a'), (52, 2, 5, 'b')",
          "INSERT INTO once VALUES (53, 1, 5, 'a')",
          "INSERT INTO t SELECT x, x % 2, 5, 'a' FROM input('x UInt8') FORMAT Values (54), (55)",
          "INSERT INTO source" + THREE,
          "INSERT INTO t" + PRODUCING + THREE,
          "INSERT INTO t" + PRODUCING + THREE + "; SYSTEM DROP PRODUCER 'p' FROM TABLE t",
          "INSERT INTO t" + PRODUCING + THREE + "; SYSTEM SET PRODUCER 'p' TO 2 IN TABLE t",
          "INSERT INTO t" + PRODUCING + THREE + "; SYSTEM COPY PRODUCERS FROM TABLE t TO TABLE u",
          "BEGIN;\nDELETE FROM t WHERE k % 2 = 0;\nINSERT INTO t (k) VALUES (56);\nTRUNCATE TABLE u;\nCOMMIT",
          "BEGIN;\nINSERT INTO source (k) VALUES (57);\nALTER TABLE u REPLACE PARTITION 1 FROM t;\nCOMMIT",
          "BEGIN;\nINSERT INTO t (k) VALUES (58);\nCOMMIT",
          "BEGIN;\nINSERT INTO once (k) VALUES (59);\nCOMMIT",
          "BEGIN;\nINSERT INTO once_source" + THREE + ";\nCOMMIT",
          "BEGIN;\nTRUNCATE TABLE once;\nINSERT INTO once VALUES (1, 1, 10, 'a'), (2, 2, 20, 'b');\nCOMMIT",
          "CREATE DATABASE e",
          "DROP DATABASE d",
          "RENAME DATABASE d TO e",
          "CREATE TABLE n " + COLUMNS + " " + PARTED,
          "CREATE OR REPLACE TABLE u (a Int8) ENGINE = MergeTree ORDER BY a",
          "CREATE TABLE n ENGINE = MergeTree PARTITION BY p ORDER BY k AS SELECT * FROM t",
          "CREATE OR REPLACE TABLE t ENGINE = MergeTree PARTITION BY p ORDER BY v AS SELECT * FROM"
              + " t WHERE k > 1",
          "CREATE TABLE n CLONE AS t",
          "CREATE VIEW w AS SELECT k FROM t",
          "CREATE MATERIALIZED VIEW w ENGINE = MergeTree ORDER BY k POPULATE AS SELECT k FROM t",
          "DROP TABLE t",
          "DROP TABLE t SYNC",
          "DROP VIEW inner_feed",
          "DROP TABLE t SETTINGS database_atomic_wait_for_drop_and_detach_synchronously = 0",
          "CREATE DICTIONARY n (k UInt64, v Int64) PRIMARY KEY k SOURCE(CLICKHOUSE(TABLE t))"
              + " LAYOUT(HASHED()) LIFETIME(0)",
          "CREATE FUNCTION f AS x -> x + 1",
          "CREATE ROLE a, b",
          "CREATE ROLE a, b; GRANT SELECT(k) ON t TO a, b",
          "CREATE ROLE a, b; DROP ROLE a, b",
          "CREATE FUNCTION f AS x -> x + 1; DROP FUNCTION f",
          "CREATE WORKLOAD w",
          "CREATE WORKLOAD w; DROP WORKLOAD w",
          "ALTER TABLE t ADD STATISTICS v TYPE minmax",
          "DETACH TABLE t PERMANENTLY",
          "DETACH TABLE t PERMANENTLY; ATTACH TABLE t",
          "RENAME TABLE t TO d.t2",
          "RENAME TABLE t TO old, u TO t",
          "RENAME TABLE source TO d.source",
          "ALTER TABLE copy RENAME COLUMN v TO w",
          "DROP TABLE t, u",
          "EXCHANGE TABLES t AND u",
          "TRUNCATE TABLE t",
          "TRUNCATE TABLE once",
          "OPTIMIZE TABLE t FINAL",
          "DELETE FROM t WHERE k % 2 = 0",
          "DELETE FROM patched WHERE k % 2 = 0 SETTINGS lightweight_delete_mode ="
              + " 'lightweight_update'",
          "UPDATE patched SET v = v + 1 WHERE k > 0",
          MANY + "UPDATE t SET v = v + 1 WHERE k = 1",
          MANY + "UPDATE t SET v = v + 1 WHERE k < 3",
          MANY + "DELETE FROM t WHERE k < 3",
          MANY + "DELETE FROM t WHERE k = 1; DETACH TABLE t PERMANENTLY",
          MANY + "DELETE FROM t WHERE k = 1; ALTER TABLE t DELETE WHERE k = 2 AND _part != ''",
          "BEGIN;\nUPDATE t SET v = v + 1 WHERE k < 3;\nUPDATE u SET v = v + 1 WHERE 1;\nCOMMIT",
          "ALTER TABLE t DELETE WHERE k % 2 = 1",
          "ALTER TABLE t UPDATE v = v + 1 WHERE 1",
          "SYSTEM STOP MERGES t; ALTER TABLE t UPDATE v = throwIf(k > 0) WHERE 1 SETTINGS"
              + " mutations_sync = 0; KILL MUTATION WHERE 1 FORMAT Null",
          "ALTER TABLE t ADD COLUMN c Int8 DEFAULT 3",
          "ALTER TABLE t MODIFY COLUMN v String",
          "ALTER TABLE t MODIFY COLUMN s REMOVE DEFAULT",
          "ALTER TABLE t MODIFY COLUMN s MODIFY SETTING min_compress_block_size = 100",
          "ALTER TABLE t MODIFY COLUMN s MODIFY SETTING min_compress_block_size = 100; ALTER TABLE"
              + " t MODIFY COLUMN s RESET SETTING min_compress_block_size",
          "ALTER TABLE t RENAME COLUMN v TO w",
          "ALTER TABLE t COMMENT COLUMN v 'c'",
          "ALTER TABLE t DROP COLUMN s",
          "ALTER TABLE t CLEAR COLUMN v IN PARTITION 1",
          "ALTER TABLE t ADD INDEX i v TYPE minmax",
          "ALTER TABLE t ADD INDEX i v TYPE minmax; ALTER TABLE t MATERIALIZE INDEX i",
          "ALTER TABLE t ADD CONSTRAINT c CHECK k < 1000",
          "ALTER TABLE t ADD PROJECTION q (SELECT sum(v))",
          "ALTER TABLE t ADD COLUMN c Int8, MODIFY ORDER BY (k, c)",
          "ALTER TABLE t MODIFY SAMPLE BY k",
          "ALTER TABLE t MODIFY SAMPLE BY k; ALTER TABLE t REMOVE SAMPLE BY",
          "ALTER TABLE t MODIFY TTL toDate('2140-01-01') + k",
          "ALTER TABLE t MODIFY TTL toDate('2140-01-01') + k; ALTER TABLE t REMOVE TTL",
          "ALTER TABLE t MODIFY TTL toDate('2140-01-01') + k; ALTER TABLE t MATERIALIZE TTL",
          "DELETE FROM t WHERE k = 1 SETTINGS lightweight_delete_mode = 'alter_update'; ALTER TABLE t APPLY DELETED MASK",
          "UPDATE patched SET v = 9 WHERE k = 1; ALTER TABLE patched APPLY PATCHES",
          "ALTER TABLE t MODIFY SETTING old_parts_lifetime = 7",
          "ALTER TABLE once RESET SETTING non_replicated_deduplication_window",
          "ALTER TABLE t MODIFY COMMENT 'c'",
          "ALTER TABLE feed MODIFY QUERY SELECT k, p, v + 1 AS v FROM source",
          "ALTER TABLE t ADD COLUMN c Int8 DEFAULT 3, UPDATE v = v + 1 WHERE 1",
          "ALTER TABLE t DROP PARTITION 1",
          "ALTER TABLE t DROP PARTITION 1, DROP PARTITION 2",
          "ALTER TABLE once DROP PARTITION 1",
          "UPDATE patched SET v = 9 WHERE k = 1; ALTER TABLE patched DETACH PARTITION 1",
          "ALTER TABLE t DETACH PARTITION ALL",
          "ALTER TABLE t DETACH PARTITION ALL; ALTER TABLE t ATTACH PARTITION ALL",
          "ALTER TABLE t DETACH PARTITION ALL; ALTER TABLE t MODIFY COLUMN v Int32; ALTER TABLE t"
              + " ATTACH PARTITION ALL",
          "ALTER TABLE t DETACH PARTITION ALL; ALTER TABLE t DROP DETACHED PARTITION ALL SETTINGS"
              + " allow_drop_detached = 1",
          "ALTER TABLE u REPLACE PARTITION 1 FROM t",
          "ALTER TABLE u ATTACH PARTITION 1 FROM t",
          "ALTER TABLE t MOVE PARTITION 1 TO TABLE u",
          "ALTER TABLE t FREEZE WITH NAME 'f'",
          "ALTER TABLE t FREEZE WITH NAME 'f'; ALTER TABLE t UNFREEZE WITH NAME 'f'",
          "ALTER TABLE t FREEZE WITH NAME 'f'; SYSTEM UNFREEZE WITH NAME 'f'",
          "BACKUP TABLE t TO Disk('backups', 'a')",
          "BACKUP DATABASE d TO Disk('backups', 'a')");

  /** The manual lets a failure leave a part of these. */
  private static final List<String> RESUMABLE =
      List.of(
          "INSERT INTO once" + THREE,
          "INSERT INTO once_source" + THREE,
          "INSERT INTO every VALUES (60, 1, 1, 'a'), (61, 1, 1, 'b'), (62, 2, 1, 'c')",
          "INSERT INTO every SETTINGS distributed_foreground_insert = 1 VALUES (60, 1, 1, 'a'),"
              + " (61, 1, 1, 'b')",
          "BACKUP TABLE t TO Disk('backups', 'b'); RESTORE TABLE t AS restored FROM Disk('backups',"
              + " 'b')");

  private static final String MOVED =
      "CREATE TABLE moved "
          + COLUMNS
          + " "
          + PARTED
          + "; INSERT INTO moved VALUES (1, 1, 1, 'a'); ";

  /** Statements that need several disks. The first part after a start goes to the disk slow. */
  static final List<String> MOVES =
      List.of(
          MOVED + "ALTER TABLE moved MOVE PARTITION 1 TO DISK 'far'",
          MOVED
              + "ALTER TABLE moved MOVE PARTITION 1 TO DISK 'far'; ALTER TABLE moved MOVE PART"
              + " '1_1_1_0' TO DISK 'default'");

  /** Why the other kinds of statements and commands are not in the lists. */
  private static final Map<String, String> LEFT_OUT =
      Map.of(
          "UndropTable",
          "a trial begins with a restart, which ends the time for it",
          "CheckTable DescribeTable Exists Explain Query Show SetSettings UseDatabase",
          "they write no data",
          "SetRole ShowAccess ShowGrants",
          "they store nothing",
          "BackupTable",
          "it runs as a Backup",
          "TruncateTables",
          "it runs as a TruncateTable for each table",
          "CreateTemporaryTable",
          "its table is in memory",
          "DropReplica SyncReplica OnCluster FetchPartition ForgetPartition",
          "they change znodes; ReplicaFaultsTest and ExactlyOnceTest have them",
          "DropDatabaseReplica RestoreDatabaseReplica SyncDatabaseReplica",
          "they change znodes; DatabaseSimulationTest and DatabaseReplicasTest have them",
          "MovePartitionToShard",
          "it commits in ZooKeeper; ShardMoveSimulationTest and ShardMoveStoriesTest have it",
          "SetStatistics",
          "it is refused");

  private static Site tables;
  private static Site tieredTables;

  static List<String> schema(String settings) {
    String dedup = settings + ", non_replicated_deduplication_window = 100";
    List<String> all = new ArrayList<>(List.of("CREATE DATABASE d"));
    Map.of(
            "t u d.a d.b source copy once_copy", settings,
            "once once_source shard", dedup,
            "patched",
                settings + ", enable_block_number_column = 1, enable_block_offset_column = 1")
        .forEach(
            (names, own) -> {
              for (String name : names.split(" ")) {
                all.add("CREATE TABLE %s %s %s SETTINGS %s".formatted(name, COLUMNS, PARTED, own));
              }
            });
    all.subList(1, all.size()).sort(null);
    all.add("CREATE TABLE every AS shard ENGINE = Distributed(two, default, shard, k)");
    all.add("CREATE MATERIALIZED VIEW feed TO copy AS SELECT k, p, v FROM source");
    all.add(
        "CREATE MATERIALIZED VIEW inner_feed ENGINE = MergeTree ORDER BY k AS SELECT k FROM copy");
    all.add("CREATE MATERIALIZED VIEW once_feed TO once_copy AS SELECT k, p, v FROM once_source");
    for (String table : List.of("t", "once", "patched")) {
      all.add("INSERT INTO " + table + " VALUES (1, 1, 10, 'a'), (2, 2, 20, 'b')");
      all.add("INSERT INTO " + table + " VALUES (3, 1, 30, 'c'), (4, 1, 40, 'd')");
    }
    all.add("INSERT INTO u VALUES (7, 1, 70, 'u')");
    all.add("INSERT INTO d.a VALUES (8, 1, 80, 'd')");
    return all;
  }

  @BeforeAll
  static void makeTables() throws IOException {
    LOG.setLevel(Level.OFF);
    tables = FaultTrial.directory(Site.plain(FIRST_SEED), schema("index_granularity = 2"), false);
    tieredTables =
        FaultTrial.directory(Site.tiered(FIRST_SEED), schema("index_granularity = 2"), false);
  }

  @AfterAll
  static void logAgain() {
    LOG.setLevel(null);
  }

  static List<String> all() {
    return Stream.concat(WHOLE.stream(), RESUMABLE.stream()).toList();
  }

  private static FaultTrial trial(Site from, String script, boolean mayBeRefused)
      throws IOException {
    List<String> steps = List.of(script.split("; "));
    return new FaultTrial(
        FaultTrial.directory(from, steps.subList(0, steps.size() - 1), mayBeRefused),
        steps.get(steps.size() - 1),
        RESUMABLE.contains(script));
  }

  @TestFactory
  @Tag("extended")
  Stream<DynamicTest> everyStatementHappensWholeOrNotAtAll() {
    int steps = Integer.getInteger("coppice.steps", Sweep.size(0, 3));
    return all().stream()
        .filter(
            script -> script.matches("(?s).*(" + System.getProperty("coppice.case", "") + ").*"))
        .map(script -> DynamicTest.dynamicTest(script, () -> trySteps(tables, script, steps)));
  }

  /** Moves always, and a share of the other statements that changes with the seed. */
  @TestFactory
  @Tag("extended")
  Stream<DynamicTest> soItDoesOnSeveralDisks() {
    int steps = Integer.getInteger("coppice.steps", Sweep.size(0, 2));
    int share = Integer.getInteger("coppice.share", Sweep.size(10, 4));
    SplittableRandom random = new SplittableRandom(FIRST_SEED);
    return Stream.concat(
            MOVES.stream(), all().stream().filter(script -> random.nextInt(share) == 0))
        .filter(
            script -> script.matches("(?s).*(" + System.getProperty("coppice.case", "") + ").*"))
        .map(
            script -> DynamicTest.dynamicTest(script, () -> trySteps(tieredTables, script, steps)));
  }

  private static void trySteps(Site from, String script, int steps) throws IOException {
    FaultTrial trial = trial(from, script, false);
    assertThat(trial.refused()).as("refused without a fault").isFalse();
    SplittableRandom random = new SplittableRandom(FIRST_SEED + script.hashCode());
    if (steps == 0) {
      Fault fault = Fault.values()[random.nextInt(Fault.values().length)];
      trial.run(
          fault,
          trial.operations() - 1 - random.nextLong(Math.min(trial.operations(), 40)),
          random.nextLong());
      return;
    }
    long stride = Math.max(1, (trial.operations() + steps - 1) / steps);
    for (Fault fault : Fault.values()) {
      if (!fault.name().matches(System.getProperty("coppice.fault", ".*"))) {
        continue;
      }
      // Counted from the end, where the commit is.
      for (long at = trial.operations() - 1 - random.nextLong(stride); at >= 0; at -= stride) {
        trial.run(fault, at, random.nextLong());
      }
    }
  }

  /** The seed chooses a share of the steps; {@code -Dcoppice.stride=1} takes all. */
  @TestFactory
  @Tag("extended")
  Stream<DynamicTest> soItDoesAtEachStepOfACommit() {
    return all().stream()
        .filter(script -> script.endsWith("COMMIT"))
        .map(script -> DynamicTest.dynamicTest(script, () -> tryCommit(script)));
  }

  private static void tryCommit(String script) throws IOException {
    FaultTrial trial = trial(tables, script, false);
    assertThat(trial.commitSteps()).isNotEmpty();
    int stride = Integer.getInteger("coppice.stride", Sweep.size(80, 16));
    long turn = FIRST_SEED;
    for (Fault fault : Fault.values()) {
      for (long step : trial.commitSteps()) {
        if (turn++ % stride == 0) {
          trial.run(fault, step, turn);
        }
      }
    }
  }

  /** Regression: their cleanup deleted what a committed change had yet to rename. */
  @ParameterizedTest
  @Tag("extended")
  @ValueSource(strings = {"CLONE AS", "RESTORE TABLE"})
  void aCommittedChangeOutlastsTheCleanupOfItsStatement(String words) throws IOException {
    String script = all().stream().filter(one -> one.contains(words)).findFirst().orElseThrow();
    FaultTrial trial = trial(tables, script, false);
    for (int step = 1; step < 6; step++) {
      trial.run(Fault.STUCK_RENAMES, trial.operations() * step / 6, FIRST_SEED);
    }
  }

  /** Regression: only the disk knew of the change, so a restart brought it after the retry. */
  @ParameterizedTest
  @Tag("extended")
  @ValueSource(
      strings = {
        "INSERT INTO q VALUES (2, 0), (3, 0)",
        "ALTER TABLE q UPDATE v = v + 1 WHERE 1",
        "SYSTEM STOP MERGES q; ALTER TABLE q UPDATE v = throwIf(k > 0) WHERE 1 SETTINGS mutations_sync = 0; KILL MUTATION WHERE 1 FORMAT Null"
      })
  void soItDoesIfTheHeapIsFullAfterARenameOrDeletion(String script) throws IOException {
    FaultTrial trial =
        trial(
            Site.plain(FIRST_SEED),
            "CREATE TABLE q (k Int8, v Int8) PARTITION BY k ORDER BY k; INSERT INTO q VALUES (1, 0); "
                + script,
            false);
    assertThat(trial.refused()).isFalse();
    for (int step = 0; step < trial.operations(); step++) {
      if (trial.steps().get(step).matches("(rename|replace|delete) data/.*")) {
        trial.run(Fault.FULL_HEAP_AFTERWARDS, step, step);
      }
    }
  }

  @Test
  @Tag("extended")
  void soItDoesWithAUniqueKey() throws IOException {
    for (String statement : WITH_UNIQUE_KEY) {
      String on = "SET standard_sql = 1;\n";
      trySteps(
          Site.plain(FIRST_SEED),
          on
              + "CREATE TABLE q (k INT PRIMARY KEY, p INT, v INT) PARTITION BY p; INSERT INTO q VALUES (1, 1, 0), (2, 2, 0); "
              + on
              + statement,
          Integer.getInteger("coppice.steps", Sweep.size(0, 3)));
    }
  }

  /** Regression: workloads were read from files that lacked a committed change. */
  @Test
  @Tag("extended")
  void aDroppedWorkloadIsGoneAlthoughTheDiskHasDied() throws IOException {
    FaultTrial trial = trial(Site.plain(FIRST_SEED), "CREATE WORKLOAD w; DROP WORKLOAD w", false);
    for (long operation = 0; operation < trial.operations(); operation++) {
      trial.run(Fault.DEAD_DISK, operation, operation);
    }
  }

  @Test
  @Tag("extended")
  void soItDoesAfterARandomHistory() throws IOException {
    long minutes = Long.getLong("coppice.minutes", 0);
    long endNanos = System.nanoTime() + Duration.ofMinutes(minutes).toNanos();
    long seed = FIRST_SEED;
    List<String> failures = new ArrayList<>();
    do {
      try {
        tryHistory(seed);
      } catch (AssertionError | RuntimeException e) {
        failures.add("replay with -Dcoppice.seed=" + seed + ": " + e.getMessage());
        System.out.println(failures.get(failures.size() - 1));
      }
      seed++;
    } while (minutes > 0
        ? System.nanoTime() < endNanos
        : seed < FIRST_SEED + Seeds.count(Sweep.size(1, 10)));
    System.out.println("StatementFaultsTest: " + (seed - FIRST_SEED) + " histories");
    assertThat(failures).isEmpty();
  }

  private static void tryHistory(long seed) throws IOException {
    SplittableRandom random = new SplittableRandom(seed);
    List<String> scripts = all();
    List<String> history =
        new ArrayList<>(
            schema(
                "min_bytes_for_wide_part = %s, old_parts_lifetime = %s"
                    .formatted(random.nextBoolean() ? 0 : 1 << 20, random.nextInt(2) * 480)));
    for (int i = random.nextInt(8); i > 0; i--) {
      history.addAll(List.of(scripts.get(random.nextInt(scripts.size())).split("; ")));
    }
    Site disk = FaultTrial.directory(Site.plain(seed), history, true);
    for (int i = 0; i < 4; i++) {
      FaultTrial trial = trial(disk, scripts.get(random.nextInt(scripts.size())), true);
      for (int j = 0; j < 5 && !trial.refused() && trial.operations() > 0; j++) {
        Fault fault = Fault.values()[random.nextInt(Fault.values().length)];
        trial.run(fault, random.nextLong(trial.operations()), random.nextLong());
      }
    }
  }

  @Test
  @Tag("extended")
  void anExchangeOnAFullDiskLeavesNoPositionsWithTheOtherTable() throws IOException {
    FaultTrial trial =
        trial(
            tables, "INSERT INTO t (k)" + PRODUCING + " SELECT 9; EXCHANGE TABLES t AND u", false);
    assertThat(trial.refused()).isFalse();
    for (long operation = 0; operation < trial.operations(); operation++) {
      trial.run(Fault.FULL_DISK, operation, operation);
    }
  }

  @ParameterizedTest
  @Tag("extended")
  @EnumSource
  void anExchangeGivesPositionsOnlyWithTheNameToATableThatHasItsOwn(Fault fault)
      throws IOException {
    FaultTrial trial =
        trial(
            tables,
            "INSERT INTO u (k) SETTINGS coppice_producer = 'own', coppice_producer_sequence = 0 SELECT number FROM numbers(4); INSERT INTO t (k)"
                + PRODUCING
                + " SELECT 9; EXCHANGE TABLES t AND u",
            false);
    assertThat(trial.refused()).isFalse();
    int stride = Integer.getInteger("coppice.stride", Sweep.size(11, 1));
    for (long operation = Math.floorMod(FIRST_SEED, stride);
        operation < trial.operations();
        operation += stride) {
      trial.run(fault, operation, operation);
    }
  }

  @Test
  void everyKindOfStatementIsTriedOrHasItsReason() {
    Set<String> known = new HashSet<>();
    LEFT_OUT.keySet().forEach(names -> known.addAll(List.of(names.split(" "))));
    for (String script : Stream.of(all(), MOVES, WITH_UNIQUE_KEY).flatMap(List::stream).toList()) {
      for (String sql : script.split(";\\s")) {
        Statement statement = Script.one(sql).statement();
        known.add(statement.getClass().getSimpleName());
        if (statement instanceof Alter alter) {
          alter.commands().forEach(command -> known.add(command.getClass().getSimpleName()));
        }
      }
    }
    assertThat(
            Stream.of(Statement.class, AccessStatement.class, Alter.Command.class)
                .flatMap(type -> Arrays.stream(type.getPermittedSubclasses()))
                .filter(type -> !type.isSealed())
                .map(Class::getSimpleName)
                .filter(kind -> !known.contains(kind)))
        .isEmpty();
  }
}
