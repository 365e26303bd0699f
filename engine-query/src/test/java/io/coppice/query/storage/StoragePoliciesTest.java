package io.coppice.query.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.object.sim.SimObjectStore;
import io.coppice.base.seed.Seeds;
import io.coppice.engine.Table;
import io.coppice.engine.catalog.Layout;
import io.coppice.engine.storage.DiskConfig;
import io.coppice.engine.storage.StorageConfig;
import io.coppice.engine.storage.StoragePolicy;
import io.coppice.engine.storage.Volume;
import io.coppice.language.parse.Parser;
import io.coppice.language.statement.TableName;
import io.coppice.query.fixture.TieredWorld;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tables on other disks than the data directory, and where their parts go. */
class StoragePoliciesTest {
  private static final long SEED = Seeds.seed();
  private static final String TABLE = " (k UInt64, s String) ENGINE = MergeTree ORDER BY k ";
  private static final StoragePolicy ROUND =
      StoragePolicy.of("round", Volume.of("all", "slow", "far", "default"));

  /** Each is followed by a look at all rows. */
  private static final List<String> STORY =
      List.of(
          "INSERT INTO t (k, p, v) SELECT number, number % 4, number FROM numbers(40)",
          "INSERT INTO t (k, p, v) SELECT number + 40, number % 4, number FROM numbers(40)",
          "INSERT INTO u (k, p, v) VALUES (1000, 1, 1)",
          "restart",
          "ALTER TABLE t UPDATE v = v + 1 WHERE k % 3 = 0",
          "ALTER TABLE t FREEZE WITH NAME 'f'",
          "OPTIMIZE TABLE t PARTITION 0",
          "DELETE FROM t WHERE k % 7 = 0",
          "UPDATE t SET v = 5 WHERE k < 20",
          "restart",
          "ALTER TABLE t DETACH PARTITION 1",
          "ALTER TABLE t MODIFY COLUMN v Int32",
          "ALTER TABLE u MODIFY COLUMN v Int32",
          "ALTER TABLE plain MODIFY COLUMN v Int32",
          "restart",
          "ALTER TABLE t ATTACH PARTITION 1",
          "ALTER TABLE u REPLACE PARTITION 1 FROM t",
          "ALTER TABLE plain ATTACH PARTITION 2 FROM t",
          "ALTER TABLE t MOVE PARTITION 3 TO TABLE plain",
          "ALTER TABLE plain MOVE PARTITION 2 TO TABLE u",
          "ALTER TABLE t DETACH PARTITION 2",
          "ALTER TABLE t DROP DETACHED PARTITION 2 SETTINGS allow_drop_detached = 1",
          "BACKUP TABLE t TO Disk('backups', 'b')",
          "TRUNCATE TABLE t",
          "RESTORE TABLE t FROM Disk('backups', 'b')",
          "RESTORE TABLE t AS restored FROM Disk('backups', 'b')",
          "ALTER TABLE u ATTACH PARTITION 0 FROM restored",
          "DROP TABLE restored",
          "CREATE DATABASE d",
          "CREATE TABLE d.copy CLONE AS t",
          "CREATE TABLE d.selected AS t AS SELECT * FROM u",
          "EXCHANGE TABLES u AND d.selected",
          "DROP TABLE u SETTINGS database_atomic_wait_for_drop_and_detach_synchronously = 0",
          "UNDROP TABLE u",
          "restart",
          "ALTER TABLE t DROP PARTITION 0",
          "ALTER TABLE t DETACH PARTITION 1",
          "OPTIMIZE TABLE u FINAL",
          "ALTER TABLE t UNFREEZE WITH NAME 'f'",
          "restart");

  private static List<String> tell(TieredWorld world, String settings) throws IOException {
    String create =
        "CREATE TABLE %s (k UInt32, p UInt8, v Int64, PROJECTION q (SELECT p, sum(k) GROUP BY p))"
            + " ENGINE = MergeTree PARTITION BY p ORDER BY k SETTINGS min_bytes_for_wide_part = 0,"
            + " enable_block_number_column = 1, enable_block_offset_column = 1,"
            + " lightweight_mutation_projection_mode = 'rebuild'%s";
    world.sql(
        create.formatted("t", settings),
        create.formatted("u", settings),
        create.formatted("plain", ""));
    List<String> states = new ArrayList<>();
    for (String step : STORY) {
      if (step.equals("restart")) {
        world.reopen();
      } else {
        world.sql(
            step.replace(
                "d.selected AS t AS",
                "d.selected ENGINE = MergeTree PARTITION BY p ORDER BY k SETTINGS index_granularity = 5"
                    + settings
                    + " AS"));
      }
      assertThat(world.engine.unserved()).isEmpty();
      StringBuilder state = new StringBuilder(step);
      for (Table table : world.engine.tables()) {
        String name = table.name().text();
        state.append(world.sql("SELECT '%s', k, p, v FROM %s ORDER BY ALL".formatted(name, name)));
      }
      states.add(state + world.sql("SELECT table, name FROM system.detached_parts ORDER BY ALL"));
    }
    return states;
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(strings = {"disk = 'slow'", "disk = 'far'", "storage_policy = 'round'"})
  void statementsDoOnAnyDiskWhatTheyDoInTheDataDirectory(String setting) throws IOException {
    try (TieredWorld plain = new TieredWorld(SEED);
        TieredWorld world = new TieredWorld(SEED, ROUND)) {
      List<String> expected = tell(plain, "");
      plain.assertOtherDisksEmpty();
      assertThat(tell(world, ", " + setting)).isEqualTo(expected);
      if (setting.startsWith("disk")) {
        assertThat(world.sql("SELECT DISTINCT disk_name FROM system.parts WHERE table != 'plain'"))
            .isEqualTo(setting.split("'", -1)[1]);
      }
      world.sql("DROP TABLE t, u, plain", "DROP DATABASE d");
      world.assertOtherDisksEmpty();
    }
  }

  @Test
  void theDisksOfAVolumeTakeTurnsAndAMutationStaysOnItsDisk() throws IOException {
    try (TieredWorld world = new TieredWorld(SEED, ROUND)) {
      world.sql(
          "CREATE TABLE t"
              + TABLE
              + "SETTINGS storage_policy = 'round', min_bytes_for_wide_part = 0");
      for (int i = 0; i < 4; i++) {
        world.sql("INSERT INTO t VALUES (%s, 'a')".formatted(i));
      }
      assertThat(world.parts("t"))
          .isEqualTo("all_1_1_0:slow all_2_2_0:far all_3_3_0:default all_4_4_0:slow");
      world.sql("ALTER TABLE t DELETE WHERE k = 100");
      assertThat(world.parts("t"))
          .isEqualTo("all_1_1_0_5:slow all_2_2_0_5:far all_3_3_0_5:default all_4_4_0_5:slow");
      world.sql("ALTER TABLE t DETACH PART 'all_2_2_0_5'");
      assertThat(world.sql("SELECT disk FROM system.detached_parts")).isEqualTo("far");
      assertThat(
              world.sql(
                  "SELECT storage_policy, length(data_paths) FROM system.tables WHERE name = 't'"))
          .isEqualTo("round 3");
    }
  }

  @Test
  void leastUsedTakesTheDiskWithTheMostRoom() throws IOException {
    Volume both = Volume.of("both", "default", "slow").withBalancing(Volume.Balancing.LEAST_USED);
    try (TieredWorld world = new TieredWorld(SEED, StoragePolicy.of("least", both))) {
      world.data.withCapacity(10 << 20);
      world.slow.withCapacity(20 << 20);
      world.sql(
          "CREATE TABLE t" + TABLE + "SETTINGS storage_policy = 'least'",
          "INSERT INTO t VALUES (1, 'a')",
          "INSERT INTO t VALUES (2, 'a')");
      assertThat(world.parts("t")).isEqualTo("all_1_1_0:slow all_2_2_0:slow");
    }
  }

  private static String noise(int kilobytes) {
    return "INSERT INTO t SELECT number, randomString(1000) FROM numbers(%s)".formatted(kilobytes);
  }

  @Test
  void partsAboveAVolumesLimitGoToTheNextAndMergesNeverGoBack() throws IOException {
    StoragePolicy limited =
        StoragePolicy.of(
            "limited",
            Volume.of("hot", "default").withMaxPartBytes(1_500_000),
            Volume.of("warm", "slow"));
    try (TieredWorld world = new TieredWorld(SEED, limited)) {
      world.sql(
          "CREATE TABLE t" + TABLE + "SETTINGS storage_policy = 'limited'", noise(900), noise(900));
      assertThat(world.parts("t")).isEqualTo("all_1_1_0:default all_2_2_0:default");
      world.sql("OPTIMIZE TABLE t FINAL", noise(2000), noise(1));
      assertThat(world.parts("t")).isEqualTo("all_1_2_1:slow all_3_3_0:slow all_4_4_0:default");
      world.sql(
          "DELETE FROM t WHERE k > 0",
          "OPTIMIZE TABLE t FINAL",
          noise(1),
          "OPTIMIZE TABLE t FINAL");
      assertThat(world.parts("t")).endsWith(":slow").doesNotContain(" ");
    }
  }

  @Test
  void spaceThatIsKeptFreeIsNotUsed() throws IOException {
    try (TieredWorld world = new TieredWorld(SEED)) {
      world.configure = storage -> storage.withKeepFreeBytes(20 << 20);
      world.restart();
      world.data.withCapacity(20 << 20);
      world.sql(
          "CREATE TABLE plain" + TABLE,
          "CREATE TABLE t" + TABLE + "SETTINGS storage_policy = 'tiers'",
          noise(1));
      assertThat(world.parts("t")).isEqualTo("all_1_1_0:slow");
      world.refuses(ErrorCode.NOT_ENOUGH_SPACE, "INSERT INTO plain VALUES (1, 'a')");
      world.refuses(
          ErrorCode.NOT_ENOUGH_SPACE, "ALTER TABLE t MOVE PART 'all_1_1_0' TO DISK 'default'");
      assertThat(
              world.sql(
                  "SELECT name, free_space = unreserved_space, keep_free_space, type, is_remote FROM system.disks"))
          .isEqualTo("default 1 20971520 Local 0\nslow 1 0 Local 0\nfar 1 0 ObjectStorage 1");
    }
  }

  @Test
  void aVolumeThatPrefersNotToMergeIsMergedOnlyByOptimizeAndForATtl() throws IOException {
    StoragePolicy quiet =
        StoragePolicy.of("quiet", Volume.of("v", "far").withPreferNotToMerge(true));
    try (TieredWorld world = new TieredWorld(SEED, quiet)) {
      world.sql(
          "CREATE TABLE t (d Date) ENGINE = MergeTree ORDER BY d TTL d SETTINGS storage_policy = 'quiet'",
          "INSERT INTO t VALUES ('2030-01-02')");
      for (int i = 0; i < 20; i++) {
        world.sql("INSERT INTO t VALUES ('2040-01-01')");
      }
      world.engine.runBackgroundWork();
      assertThat(world.parts("t").split(" ", -1)).hasSize(21);
      world.time.advance(Duration.ofDays(2));
      world.engine.runBackgroundWork();
      assertThat(world.sql("SELECT count() FROM t")).isEqualTo("20");
      world.sql("OPTIMIZE TABLE t FINAL");
      assertThat(world.parts("t")).endsWith(":far").doesNotContain(" ");
    }
  }

  @Test
  void aParsedDefinitionMayNameAnUnknownPolicyAsInEarlierReleases() throws IOException {
    String create =
        "CREATE TABLE t (k UInt8) ENGINE = MergeTree ORDER BY k SETTINGS storage_policy = 'none'";
    try (TieredWorld world = new TieredWorld(SEED)) {
      world.refuses(ErrorCode.UNKNOWN_POLICY, create);
      world.refuses(ErrorCode.UNKNOWN_POLICY, create.replace("TABLE", "TEMPORARY TABLE"));
      world.sql("CREATE TABLE source (k UInt8) ENGINE = MergeTree ORDER BY k");
      world.refuses(
          ErrorCode.UNKNOWN_POLICY,
          create.replace("TABLE", "MATERIALIZED VIEW") + " AS SELECT k FROM source");
      assertThatThrownBy(() -> world.engine.createTable(create)).hasMessageContaining("'none'");
      world.engine.createTable(Parser.createTable(create));
      world.sql("INSERT INTO t VALUES (1)");
      assertThat(world.parts("t")).endsWith(":default");
    }
  }

  @Test
  void wrongNamesGetClickHousesErrors() throws IOException {
    try (TieredWorld world = new TieredWorld(SEED)) {
      String create = "CREATE TABLE t (d Date) ENGINE = MergeTree ORDER BY d ";
      world.refuses(ErrorCode.UNKNOWN_POLICY, create + "SETTINGS storage_policy = 'none'");
      world.refuses(ErrorCode.UNKNOWN_DISK, create + "SETTINGS disk = 'none'");
      world.refuses(
          ErrorCode.BAD_ARGUMENTS, create + "SETTINGS disk = 'far', storage_policy = 'tiers'");
      world.refuses(ErrorCode.BAD_TTL_EXPRESSION, create + "TTL d TO DISK 'far'");
      world.refuses(
          ErrorCode.BAD_TTL_EXPRESSION,
          create + "TTL d TO VOLUME 'far' SETTINGS storage_policy = 'tiers'");
      world.sql(create + "TTL d TO VOLUME IF EXISTS 'none' SETTINGS storage_policy = 'tiers'");
      world.restart();
      assertThat(world.sql("SHOW CREATE t")).contains("TO VOLUME IF EXISTS");
      world.refuses(ErrorCode.BAD_TTL_EXPRESSION, "ALTER TABLE t MODIFY TTL d TO DISK 'cold'");
    }
  }

  @Test
  void aPolicyCanOnlyGrow() throws IOException {
    StoragePolicy wider =
        StoragePolicy.of("wider", Volume.of("default", "default"), Volume.of("cold", "far"));
    try (TieredWorld world = new TieredWorld(SEED, wider)) {
      world.sql(
          "CREATE TABLE t (d Date) ENGINE = MergeTree ORDER BY d",
          "INSERT INTO t VALUES ('2020-01-01')");
      world.refuses(
          ErrorCode.BAD_ARGUMENTS, "ALTER TABLE t MODIFY SETTING storage_policy = 'tiers'");
      world.refuses(ErrorCode.BAD_ARGUMENTS, "ALTER TABLE t MODIFY SETTING disk = 'far'");
      world.refuses(
          ErrorCode.UNKNOWN_POLICY, "ALTER TABLE t MODIFY SETTING storage_policy = 'none'");
      world.sql(
          "ALTER TABLE t MODIFY SETTING storage_policy = 'wider'",
          "ALTER TABLE t MODIFY TTL d TO VOLUME 'cold'");
      world.engine.runBackgroundWork();
      assertThat(world.parts("t")).isEqualTo("all_1_1_0_2:far");
      world.refuses(ErrorCode.BAD_ARGUMENTS, "ALTER TABLE t RESET SETTING storage_policy");
      world.restart();
      assertThat(world.sql("SELECT * FROM t")).isEqualTo("2020-01-01");
    }
  }

  private static String whyUnserved(TieredWorld world) {
    world.restart();
    assertThat(world.engine.unserved()).hasSize(1);
    assertThatThrownBy(() -> world.sql("TRUNCATE ALL TABLES FROM default"))
        .as("a table that did not open is not skipped")
        .hasMessageContaining(world.engine.unserved().get(0).reason());
    return world.engine.unserved().get(0).reason();
  }

  @Test
  void aTableIsNotOpenedWithoutSomeOfItsParts() throws IOException {
    try (TieredWorld world = new TieredWorld(SEED)) {
      world.sql(
          "CREATE TABLE t" + TABLE + "SETTINGS storage_policy = 'tiers'",
          "INSERT INTO t VALUES (1, 'a')",
          "ALTER TABLE t MOVE PART 'all_1_1_0' TO DISK 'slow'");
      List<StoragePolicy> narrow =
          List.of(StoragePolicy.of("tiers", Volume.of("hot", "default", "far")));
      world.configure = storage -> new StorageConfig(storage.disks(), narrow, 0);
      assertThat(whyUnserved(world)).contains("all_1_1_0", "slow", "not in its storage policy");
      world.configure = storage -> new StorageConfig(storage.disks().subList(1, 2), narrow, 0);
      assertThat(whyUnserved(world)).contains("slow", "not configured");
      world.configure = storage -> StorageConfig.NONE;
      assertThat(whyUnserved(world)).contains("no storage policy 'tiers'");
      world.configure = storage -> storage;
      SimDisk unmounted = world.slow;
      world.slow = new SimDisk(SEED);
      assertThat(whyUnserved(world)).contains("slow", "is missing");

      world.slow = unmounted;
      world.restart();
      world.sql("ALTER TABLE t MOVE PART 'all_1_1_0' TO DISK 'far'");
      world.configure = storage -> new StorageConfig(storage.disks(), narrow, 0);
      world.restart();
      world.configure = storage -> new StorageConfig(storage.disks().subList(1, 2), narrow, 0);
      world.restart();
      assertThat(world.sql("SELECT * FROM t")).isEqualTo("1 a");
    }
  }

  @Test
  void aDropThatADiskFailsIsFinishedByTheNextStart() throws IOException {
    try (TieredWorld world = new TieredWorld(SEED, ROUND)) {
      world.sql("CREATE TABLE t" + TABLE + "SETTINGS storage_policy = 'round'", noise(1), noise(1));
      String store = Layout.store(world.engine.table(TableName.of("t")).uuid());
      world.faultySlow.failFrom(world.faultySlow.operationCount());
      world.sql("DROP TABLE t");
      assertThat(TieredWorld.files(world.slow, store)).isNotEmpty();
      world.restart();
      world.assertOtherDisksEmpty();
    }
  }

  @Test
  void aDropIsFinishedWhenItsDisksAreConfiguredAgain() throws IOException {
    try (TieredWorld world = new TieredWorld(SEED)) {
      world.sql(
          "CREATE TABLE t" + TABLE + "SETTINGS disk = 'far'",
          noise(1),
          "DROP TABLE t SETTINGS database_atomic_wait_for_drop_and_detach_synchronously = 0");
      world.configure = storage -> StorageConfig.NONE;
      world.reopen();
      assertThat(world.store.keys()).isNotEmpty();
      world.configure = storage -> storage;
      world.reopen();
      world.assertOtherDisksEmpty();
      assertThat(TieredWorld.files(world.data, "metadata_dropped")).isEmpty();
    }
  }

  @Test
  void aRestoreWritesEachPartOnceAndCanChooseThePolicy() throws IOException {
    try (TieredWorld world = new TieredWorld(SEED)) {
      world.sql(
          "CREATE TABLE t (d Date, s String) ENGINE = MergeTree PARTITION BY toYear(d) ORDER BY d TTL d TO VOLUME IF EXISTS 'cold'",
          "INSERT INTO t SELECT '2020-01-01', randomString(1000) FROM numbers(5000)",
          "INSERT INTO t VALUES ('2040-01-01', '')",
          "BACKUP TABLE t TO Disk('backups', 'b')",
          "DROP TABLE t");
      world.data.withCapacity(3 << 20);
      String restore = "RESTORE TABLE t FROM Disk('backups', 'b') SETTINGS storage_policy = ";
      world.refuses(ErrorCode.NOT_ENOUGH_SPACE, restore + "''");
      world.refuses(ErrorCode.UNKNOWN_POLICY, restore + "'none'");
      world.sql(restore + "'tiers'");
      assertThat(world.parts("t")).isEqualTo("2020_1_1_0:far 2040_2_2_0:default");
      assertThat(world.store.requests(SimObjectStore.Request.COPY)).isZero();
      world.restart();
      assertThat(world.sql("SELECT sum(length(s)) FROM t")).isEqualTo("5000000");
    }
  }

  @Test
  void aConfigurationWhoseDisksShareFilesIsRefused() {
    try (TieredWorld world = new TieredWorld(SEED)) {
      world.configure = storage -> storage.withDisk(DiskConfig.of("twin", world.faultyData));
      assertThatThrownBy(world::restart).hasMessageContaining("default and twin");
      world.configure =
          storage -> storage.withPolicy(StoragePolicy.of("p", Volume.of("v", "none")));
      assertThatThrownBy(world::restart).hasMessageContaining("no disk 'none'");
    }
  }
}
