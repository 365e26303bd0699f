package io.coppice.query.statement;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.check.SmallThresholds;
import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.seed.Seeds;
import io.coppice.base.time.SimTime;
import io.coppice.base.time.TimeSource;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.MutationInfo;
import io.coppice.engine.mergetree.AbstractMergeTreeStorage;
import io.coppice.engine.storage.DiskConfig;
import io.coppice.engine.storage.StorageConfig;
import io.coppice.engine.storage.StoragePolicy;
import io.coppice.engine.storage.Volume;
import io.coppice.merge.select.MergeChooser;
import io.coppice.merge.select.MergeSettings;
import io.coppice.merge.select.ScheduledMergeSelector;
import io.coppice.merge.select.TablePredicate;
import io.coppice.parts.name.PartName;
import io.coppice.parts.set.PartSet;
import io.coppice.parts.set.PartSnapshot;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Work that looks only at some partitions misses nothing in the others. */
@Tag("extended")
class ManyPartitionsTest {
  private static final String MUTATED =
      "SELECT partition FROM system.parts WHERE active AND data_version > min_block_number";
  private static final String UNFINISHED = "SELECT sum(parts_to_do) FROM system.mutations";

  private final SimTime time = new SimTime(1_700_000_000_000L);
  private SimDisk disk = new SimDisk(1);
  private Engine engine = open(0);

  private Engine open(int backgroundThreads) {
    return Engine.open(
        EngineConfig.on(disk).withTime(time).withBackgroundThreads(backgroundThreads));
  }

  @AfterEach
  void close() {
    engine.close();
  }

  private void cutPower() {
    disk = disk.reboot();
    engine.close();
    engine = open(0);
  }

  private String sql(String sql) throws IOException {
    return Texts.tsv(new Session(engine), engine.allocator(), sql).strip();
  }

  private AbstractMergeTreeStorage storage() {
    return engine.table("t").storage();
  }

  private void create(int partitions) throws IOException {
    sql(
        "CREATE TABLE t (p UInt32, v Int64, a UInt32 ALIAS p) ENGINE = MergeTree PARTITION BY p ORDER BY ()");
    sql(
        "INSERT INTO t SETTINGS max_partitions_per_insert_block = 0 SELECT number, 1 FROM numbers("
            + partitions
            + ")");
  }

  private List<String> files() throws IOException {
    return storage().state().directory().list("").stream().map(Disk.Entry::name).toList();
  }

  @Test
  void optimizeDeletesADroppedPartThatKeepsAGapOpen() throws IOException {
    create(2);
    sql("INSERT INTO t VALUES (0, 2), (1, 2)");
    sql("INSERT INTO t VALUES (0, 3)");
    PartSet parts = storage().state().partSet();
    PartName middle = parts.activeIn("0").get(1).name();
    sql("ALTER TABLE t MODIFY SETTING remove_empty_parts = 0");
    sql("ALTER TABLE t DROP PART '" + middle + "'");
    PartName empty = parts.covering(middle).orElseThrow().name();
    String counts = "SELECT uniqExact(_part) FROM t GROUP BY p ORDER BY p";
    try (PartSnapshot read = parts.lend(empty).orElseThrow()) {
      parts.remove(empty);
      sql("OPTIMIZE TABLE t FINAL");
      assertThat(sql(counts)).isEqualTo("2\n1");
    }
    sql("OPTIMIZE TABLE t FINAL SETTINGS optimize_throw_if_noop = 1");
    assertThat(sql(counts)).isEqualTo("1\n1");
  }

  @Test
  void aMutationLeavesPartitionsOutAcrossRestartsAndMerges() throws IOException {
    create(20);
    sql("ALTER TABLE t UPDATE v = v + 10 WHERE p IN (7, 30) SETTINGS mutations_sync = 0");
    sql("INSERT INTO t VALUES (7, 1), (8, 1), (30, 1)");
    cutPower();
    assertThat(sql(UNFINISHED)).isEqualTo("1");
    sql("OPTIMIZE TABLE t PARTITION 8 SETTINGS optimize_throw_if_noop = 1");
    engine.runBackgroundWork();
    cutPower();
    assertThat(sql(UNFINISHED)).isEqualTo("0");
    assertThat(sql(MUTATED)).isEqualTo("7");
    assertThat(sql("SELECT sum(v) FROM t SETTINGS apply_mutations_on_fly = 1")).isEqualTo("33");
  }

  @Test
  void withoutAValidListOfItsPartitionsAMutationGivesTheSameRows() throws IOException {
    create(20);
    sql("ALTER TABLE t UPDATE v = v + 10 WHERE p = 7");
    sql("INSERT INTO t VALUES (7, 1), (8, 1)");
    sql("OPTIMIZE TABLE t FINAL");
    AtomicFile.write(
        storage().state().directory(),
        "partitions_of_mutation_21.txt",
        "format version: 1\n3\nhash: 0\n".getBytes(StandardCharsets.UTF_8));
    cutPower();
    assertThat(sql(UNFINISHED)).isEqualTo("19");
    engine.runBackgroundWork();
    assertThat(sql("SELECT sum(v) FROM t")).isEqualTo("32");
  }

  @Test
  void aMutationIsForgottenBeforeItsConditionGetsAnotherMeaning() throws IOException {
    create(20);
    sql("DELETE FROM t WHERE a = 7");
    assertThat(files()).contains("mutation_21.txt", "partitions_of_mutation_21.txt");
    time.advance(Duration.ofHours(1));
    storage().clean();
    sql("ALTER TABLE t MODIFY COLUMN a UInt32 ALIAS p + 1");
    assertThat(files()).noneMatch(name -> name.contains("mutation_21"));
    assertThat(sql("SELECT count() FROM t")).isEqualTo("19");
  }

  /** Regression: an ALTER forgot the mutation, and its source came back unchanged. */
  @Test
  void aMutationStaysWhileItsSourcesCanComeBack() throws IOException {
    create(20);
    sql("ALTER TABLE t UPDATE v = v + 100 WHERE p = 3");
    sql("ALTER TABLE t UPDATE v = v + 10 WHERE p = 7");
    sql("ALTER TABLE t MODIFY COLUMN v Int64 DEFAULT 5");
    assertThat(sql(MUTATED + " AND data_version = 22").lines()).hasSize(20);
    Disk directory = storage().state().directory();
    engine.close();
    directory.delete("7_8_8_0_22/data.bin");
    engine = open(0);
    assertThat(sql(UNFINISHED)).isEqualTo("1");
    engine.runBackgroundWork();
    assertThat(sql("SELECT sum(v) FROM t")).isEqualTo("130");
  }

  /** Regression: the ALTER was refused because of a finished mutation. */
  @ParameterizedTest
  @ValueSource(strings = {"Int64 DEFAULT 5", "Int32"})
  void aFinishedMutationDoesNotBlockAnAlterWhileMergesAreStopped(String type) throws IOException {
    create(20);
    sql("ALTER TABLE t UPDATE v = v + 100 WHERE p = 3");
    sql("ALTER TABLE t UPDATE v = v + 10 WHERE p = 7");
    sql("SYSTEM STOP MERGES t");
    sql("ALTER TABLE t DELETE WHERE p >= 10 SETTINGS mutations_sync = 0");
    sql("ALTER TABLE t MODIFY COLUMN v " + type + " SETTINGS alter_sync = 0");
    assertThat(sql("SELECT sum(v) FROM t SETTINGS apply_mutations_on_fly = 0")).isEqualTo("130");
    cutPower();
    engine.runBackgroundWork();
    assertThat(sql(UNFINISHED)).isEqualTo("0");
    assertThat(sql("SELECT sum(v) FROM t")).isEqualTo("120");
  }

  /** Regression: the second ALTER failed until merges were started. */
  @Test
  void aFinishedMutationNeitherRunsNorAwaitsAStoppedChangeOfTheDefinition() throws IOException {
    create(20);
    sql("DELETE FROM t WHERE a = 7");
    sql("SYSTEM STOP MERGES t");
    sql("ALTER TABLE t RENAME COLUMN v TO w SETTINGS alter_sync = 0");
    String waiting = sql(UNFINISHED);
    sql("ALTER TABLE t MODIFY COLUMN a UInt32 ALIAS p + 1");
    assertThat(sql(UNFINISHED)).isEqualTo(waiting);
    assertThat(sql("SELECT DISTINCT data_version FROM system.parts WHERE active")).isEqualTo("21");
    assertThat(sql("SELECT sum(w), sum(p) FROM t")).isEqualTo("19\t183");
    cutPower();
    engine.runBackgroundWork();
    assertThat(sql(UNFINISHED)).isEqualTo("0");
    assertThat(sql("SELECT sum(w), sum(p) FROM t")).isEqualTo("19\t183");
  }

  /** Regression: the last ALTER failed if the UPDATE came first. */
  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 3})
  void aPatchDoesNotBlockAnAlterBehindAStoppedOne(int place) throws IOException {
    create(20);
    sql(
        "ALTER TABLE t MODIFY SETTING enable_block_number_column = 1, enable_block_offset_column = 1");
    List<String> steps =
        new ArrayList<>(
            List.of(
                "ALTER TABLE t DELETE WHERE a = 7",
                "ALTER TABLE t DELETE WHERE a = 8",
                "SYSTEM STOP MERGES t",
                "ALTER TABLE t MODIFY COLUMN v Int32 SETTINGS alter_sync = 0",
                "ALTER TABLE t MODIFY COLUMN a UInt32 ALIAS p + 1"));
    steps.add(place, "UPDATE t SET v = 101 WHERE p = 3");
    for (String step : steps) {
      sql(step);
    }
    assertThat(sql("SELECT sum(v), sum(a) FROM t")).isEqualTo("118\t193");
    cutPower();
    engine.runBackgroundWork();
    assertThat(sql(UNFINISHED)).isEqualTo("0");
    assertThat(sql("SELECT sum(v), sum(a) FROM t")).isEqualTo("118\t193");
  }

  @Test
  void aPartDoesNotSkipItsPatchTogetherWithAFinishedMutation() throws IOException {
    create(20);
    sql(
        "ALTER TABLE t MODIFY SETTING enable_block_number_column = 1, enable_block_offset_column = 1");
    sql("UPDATE t SET v = 101 WHERE p = 3");
    sql("ALTER TABLE t DELETE WHERE a = 7 SETTINGS mutations_sync = 0");
    // An earlier release left the partition of the patch out.
    for (var file :
        storage().state().mutations().all().get(0).within(Set.of("7")).files().entrySet()) {
      AtomicFile.write(
          storage().state().directory(),
          file.getKey(),
          file.getValue().getBytes(StandardCharsets.UTF_8));
    }
    cutPower();
    engine.runBackgroundWork();
    sql("SYSTEM STOP MERGES t");
    sql("ALTER TABLE t MODIFY COLUMN v Int32 SETTINGS alter_sync = 0");
    String alter = "ALTER TABLE t MODIFY COLUMN a UInt32 ALIAS p + 1";
    assertThatThrownBy(() -> sql(alter)).hasMessageContaining("SYSTEM START MERGES");
    sql("SYSTEM START MERGES t");
    sql(alter);
    assertThat(sql("SELECT sum(v) FROM t")).isEqualTo("119");
    cutPower();
    engine.runBackgroundWork();
    assertThat(sql("SELECT sum(v) FROM t")).isEqualTo("119");
  }

  @Test
  void aMutationThatReadsADictionaryLeavesNothingOut() throws IOException {
    create(20);
    sql(
        "CREATE DICTIONARY d (p UInt64, v Int64) PRIMARY KEY p SOURCE(CLICKHOUSE(TABLE t)) LAYOUT(HASHED()) LIFETIME(0)");
    sql("ALTER TABLE t UPDATE v = dictGet('d', 'v', p) WHERE p = 7");
    assertThat(sql(MUTATED).lines()).hasSize(20);
  }

  @Test
  void waitingForAMutationWaitsForEarlierOnesInOtherPartitions() throws IOException {
    create(20);
    sql("ALTER TABLE t DELETE WHERE p = 7 SETTINGS mutations_sync = 0");
    sql("ALTER TABLE t DELETE WHERE p = 99 SETTINGS mutations_sync = 1");
    assertThat(sql("SELECT count() FROM t")).isEqualTo("19");
    sql("DELETE FROM t WHERE p = 98");
    assertThat(sql("SELECT sum(is_done) FROM system.mutations")).isEqualTo("3");
  }

  @Test
  void aMutationThatCanTouchNoPartitionKeepsItsNumber() throws IOException {
    create(20);
    sql("DELETE FROM t WHERE p = 99");
    cutPower();
    assertThat(engine.table("t").mutations()).extracting(MutationInfo::number).containsExactly(21L);
    assertThat(sql("SELECT block_numbers.number FROM system.mutations")).isEqualTo("[21]");
  }

  @Test
  void partsThatLeaveHaveAPendingMutationOnce(@TempDir Path backup) throws IOException {
    create(20);
    sql("CREATE TABLE u AS t");
    sql("ALTER TABLE t UPDATE v = v + 100 WHERE p = 3");
    sql("ALTER TABLE t UPDATE v = v + 10 WHERE p = 7 SETTINGS mutations_sync = 0");
    sql("BACKUP TABLE t TO File('" + backup + "')");
    sql("RESTORE TABLE t AS r FROM File('" + backup + "')");
    sql("ALTER TABLE u ATTACH PARTITION ALL FROM t");
    sql("ALTER TABLE t DETACH PARTITION ALL");
    sql("ALTER TABLE t ATTACH PARTITION ALL");
    engine.runBackgroundWork();
    for (String table : List.of("t", "u", "r")) {
      assertThat(sql("SELECT sum(v) FROM " + table)).as(table).isEqualTo("130");
    }
  }

  /** Regression: only a list that other programs ignore kept the held parts dropped. */
  @ParameterizedTest
  @ValueSource(strings = {"TRUNCATE TABLE t", "ALTER TABLE t DROP PARTITION ALL"})
  void noListOfDroppedPartsOutlivesItsStatement(String drop) throws IOException {
    create(130);
    Disk directory = storage().state().directory();
    try (PartSnapshot reader = storage().state().partSet().snapshot()) {
      sql("ALTER TABLE t UPDATE v = 2 WHERE p = 7");
      sql(drop);
      assertThat(directory.list("")).noneMatch(file -> file.name().startsWith("dropped_"));
      disk = disk.reboot();
    }
    engine.close();
    engine = open(0);
    sql("INSERT INTO t VALUES (0, 5)");
    cutPower();
    assertThat(sql("SELECT p, v FROM t")).isEqualTo("0\t5");
  }

  @Test
  void ttlMergesResumeAfterAStopInTheMiddleOfASearch() throws IOException {
    AtomicInteger readingsToStop = new AtomicInteger();
    TimeSource stopping =
        new TimeSource() {
          @Override
          public long wallMillis() {
            if (readingsToStop.decrementAndGet() == 0) {
              storage().merges().stopTtl(true);
            }
            return time.wallMillis();
          }

          @Override
          public long monotonicNanos() {
            return time.monotonicNanos();
          }
        };
    engine.close();
    engine = Engine.open(EngineConfig.on(disk).withTime(stopping).withBackgroundThreads(0));
    sql("CREATE TABLE t (at DateTime) ENGINE = MergeTree ORDER BY () TTL at + 60");
    storage().state().resources().housekeeping().close();
    sql("INSERT INTO t VALUES (now())");
    time.advance(Duration.ofHours(1));
    readingsToStop.set(1);
    assertThat(storage().nextWork()).isEmpty();
    sql("SYSTEM START TTL MERGES t");
    engine.runBackgroundWork();
    assertThat(sql("SELECT count() FROM t")).isEqualTo("0");
  }

  @Test
  void aTransactionCommitsBesideAMutationOfAnotherPartition() throws IOException {
    create(20);
    Session session = new Session(engine);
    session.update("BEGIN");
    session.update("UPDATE t SET v = 100 WHERE p = 3");
    session.update("INSERT INTO t VALUES (7, 1000)");
    sql("DELETE FROM t WHERE p = 7");
    session.update("COMMIT");
    cutPower();
    engine.runBackgroundWork();
    assertThat(sql("SELECT sum(v) FROM t")).isEqualTo("1118");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void ofManyDroppedPartsOnlyThoseThatAreReadGetEmptyOnes(boolean powerCut) throws IOException {
    create(130);
    PartSet parts = storage().state().partSet();
    try (PartSnapshot reader = parts.lend(parts.active().get(0).name()).orElseThrow()) {
      sql("TRUNCATE TABLE t");
      assertThat(files())
          .filteredOn(name -> name.matches("dropped_.*|\\d.*"))
          .containsExactlyInAnyOrder("0_1_1_0", "0_1_1_1");
      if (powerCut) {
        disk = disk.reboot();
      }
    }
    engine.close();
    engine = open(0);
    assertThat(sql("SELECT count() FROM t")).isEqualTo("0");
  }

  /** Regression: each 64 deletions walked past all parts that had to stay. */
  @Test
  void aDropLooksAtAKeptPartOnlyAFewTimes() throws IOException {
    create(700);
    storage().state().resources().housekeeping().close();
    AtomicInteger looks = new AtomicInteger();
    storage()
        .state()
        .partSet()
        .keep(part -> part.partition().equals("0") && looks.incrementAndGet() > 0);
    sql("TRUNCATE TABLE t");
    assertThat(files()).filteredOn(name -> name.matches("\\d.*")).hasSize(2);
    assertThat(looks).hasValueBetween(1, 6);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aLargeDropLeavesFilesToTheBackgroundOrTheNextStart(boolean restarts) throws IOException {
    create(400);
    storage().state().resources().housekeeping().close();
    sql("TRUNCATE TABLE t");
    assertThat(files()).noneMatch(name -> name.matches("\\d.*|dropped_.*"));
    assertThat(files()).filteredOn(name -> name.startsWith("delete_tmp_")).hasSize(80);
    sql("INSERT INTO t VALUES (399, 5)");
    if (restarts) {
      cutPower();
    } else {
      storage().clean();
    }
    assertThat(files()).noneMatch(name -> name.startsWith("delete_tmp_"));
    assertThat(sql("SELECT count(), sum(v) FROM t")).isEqualTo("1\t5");
  }

  /** Regression: only the first disk of the policy was asked for its free space. */
  @Test
  void aLargeDropFreesANearlyFullDiskAtOnce() throws IOException {
    engine.close();
    StorageConfig tiers =
        StorageConfig.NONE
            .withDisk(DiskConfig.of("slow", new SimDisk(2).withCapacity(900 << 20)))
            .withPolicy(
                StoragePolicy.of("tiers", Volume.of("hot", "default"), Volume.of("cold", "slow")));
    engine =
        Engine.open(
            EngineConfig.on(disk).withTime(time).withBackgroundThreads(0).withStorage(tiers));
    sql(
        "CREATE TABLE t (p UInt32) ENGINE = MergeTree PARTITION BY p ORDER BY ()"
            + " TTL toDateTime(p + 1) TO VOLUME 'cold' SETTINGS storage_policy = 'tiers'");
    sql("INSERT INTO t SETTINGS max_partitions_per_insert_block = 0 SELECT * FROM numbers(330)");
    assertThat(sql("SELECT DISTINCT disk_name FROM system.parts")).isEqualTo("slow");
    storage().state().resources().housekeeping().close();
    sql("TRUNCATE TABLE t");
    assertThat(files()).noneMatch(name -> name.matches("\\d.*|delete_tmp_.*"));
  }

  /** Regression: an insert of more than 32 parts left them to the next periodic look. */
  @Test
  @Timeout(60)
  void oneInsertOfManyPartsStartsMergesWhileTheClockStands() throws Exception {
    engine.close();
    engine = open(1);
    create(0);
    engine.runBackgroundWork();
    CountDownLatch merged = new CountDownLatch(1);
    storage()
        .state()
        .partSet()
        .watch(
            part -> {
              if (part.level() > 0) {
                merged.countDown();
              }
            });
    sql(
        "INSERT INTO t SELECT 1, number FROM numbers(95) SETTINGS max_block_size = 1, max_insert_block_size = 1, min_insert_block_size_rows = 1");
    merged.await();
    engine.runBackgroundWork();
    assertThat(engine.table("t").parts()).hasSizeLessThan(10);
  }

  @Test
  void anIdleTableHasNoMergeThatASelectionAmongAllPartsFinds() throws IOException {
    for (int i = 0; i < Seeds.count(4); i++) {
      try (SmallThresholds small = SmallThresholds.draw(Seeds.seed() + i)) {
        runHistory(Seeds.seed() + i);
      }
    }
  }

  private void runHistory(long seed) throws IOException {
    SplittableRandom random = new SplittableRandom(seed);
    sql(
        "CREATE OR REPLACE TABLE t (p UInt32, v Int64, at DateTime) ENGINE = MergeTree PARTITION BY p ORDER BY ()"
            + (seed % 2 == 0
                ? " TTL at, at - 500 RECOMPRESS CODEC(ZSTD(1)) SETTINGS merge_with_ttl_timeout = 200, merge_with_recompression_ttl_timeout = 300"
                : ""));
    storage().state().resources().housekeeping().close();
    for (int step = 0; step < 80; step++) {
      String insert =
          "INSERT INTO t SELECT number %% %s, 1, %s + number * 100 FROM numbers(8)"
              .formatted(1 + random.nextInt(4), time.wallMillis() / 1000 + random.nextInt(9000));
      switch (random.nextInt(14)) {
        case 0 ->
            sql(
                "ALTER TABLE t UPDATE v = v + 1 WHERE p = %s SETTINGS mutations_sync = 0"
                    .formatted(random.nextInt(4)));
        case 1 -> sql("ALTER TABLE t DROP PARTITION " + random.nextInt(4));
        case 2 ->
            sql(
                "ALTER TABLE t MODIFY SETTING min_age_to_force_merge_seconds = %s, min_age_to_force_merge_on_partition_only = %s"
                    .formatted(random.nextInt(3) * 200, random.nextInt(2)));
        case 3 -> {
          Session session = new Session(engine);
          session.update("BEGIN");
          Texts.tsv(session, engine.allocator(), "SELECT count() FROM t");
          sql(insert);
          engine.runBackgroundWork();
          session.update("ROLLBACK");
        }
        case 4, 5, 6, 7, 8 -> sql(insert);
        default -> {
          time.advance(Duration.ofMillis(random.nextLong(1000L << random.nextInt(13))));
          assertThat(storage().isIdle() && anyMerge()).as("seed %d, step %d", seed, step).isFalse();
        }
      }
      storage().clean();
      engine.runBackgroundWork();
      assertThat(anyMerge()).as("seed %d, step %d", seed, step).isFalse();
      PartSet parts = storage().state().partSet();
      parts.checkInvariants();
      assertThat(parts.active())
          .allMatch(part -> storage().state().mutations().pending(part.name()).isEmpty());
      assertThat(parts.totals().rowCount()).isEqualTo(storage().rowCount());
    }
  }

  private boolean anyMerge() throws IOException {
    PartSet parts = storage().state().partSet();
    return MergeChooser.of(
            MergeSettings.of(storage().create().settings()),
            new SplittableRandom(1),
            new ScheduledMergeSelector(List.of()))
        .next(
            storage()
                .merges()
                .situation(
                    parts.active(),
                    new TablePredicate(
                        Set.of(), Set.of(), OptionalLong.empty(), parts.uncoveredInactive())))
        .merge()
        .isPresent();
  }
}
