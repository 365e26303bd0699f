package io.coppice.query.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.engine.storage.StoragePolicy;
import io.coppice.engine.storage.Volume;
import io.coppice.language.statement.TableName;
import io.coppice.parts.scan.BatchStream;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import io.coppice.query.fixture.TieredWorld;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Parts that go to another disk, by statement and in the background. */
class MovesTest {
  private static final long SEED = Seeds.seed();
  private static final String TABLE =
      "CREATE TABLE t (k UInt64, s String) ENGINE = MergeTree ORDER BY k"
          + " SETTINGS storage_policy = 'tiers', min_bytes_for_wide_part = 0";
  private static final String TO_SLOW = "ALTER TABLE t MOVE PART 'all_1_1_0' TO DISK 'slow'";

  /** Regression: it was 'default' for every part, also in the condition of a DELETE. */
  @Test
  void theColumnDiskNameFollowsAPart() throws IOException {
    try (TieredWorld world = new TieredWorld(SEED)) {
      world.sql(TABLE, "INSERT INTO t VALUES (1, 'a')", "INSERT INTO t VALUES (2, 'b')");
      String count = "SELECT count() FROM t WHERE _disk_name = 'slow'";
      assertThat(world.sql(count)).isEqualTo("0");
      world.sql(TO_SLOW);
      assertThat(world.sql(count)).isEqualTo("1");
      assertThat(world.sql("SELECT *, _disk_name FROM t ORDER BY 1"))
          .isEqualTo("1 a slow\n2 b default");
      world.refuses(ErrorCode.NOT_IMPLEMENTED, "DELETE FROM t WHERE _disk_name = 'default'");
    }
  }

  @Test
  void soItDoesUnderFinalBesideAProjectionAndInATransaction() throws IOException {
    try (TieredWorld world = new TieredWorld(SEED)) {
      world.sql(
          "CREATE TABLE t (k Int8, v Int8, PROJECTION p (SELECT * ORDER BY v)) ENGINE = ReplacingMergeTree ORDER BY k"
              + " SETTINGS storage_policy = 'tiers', index_granularity = 1, deduplicate_merge_projection_mode = 'rebuild',"
              + " lightweight_mutation_projection_mode = 'rebuild'",
          "INSERT INTO t VALUES (1, 9), (2, 8), (3, 7)",
          "INSERT INTO t VALUES (2, 6)");
      String cached = "SELECT sum(k) FROM t WHERE _disk_name = 'slow' OR v = 0";
      assertThat(world.sql(cached)).isEqualTo("0");
      world.sql("ALTER TABLE t MOVE PART 'all_1_1_1' TO DISK 'slow'");
      assertThat(world.sql(cached)).isEqualTo("6");
      assertThat(world.sql("SELECT _disk_name FROM t WHERE v = 7")).isEqualTo("slow");
      assertThat(world.sql("SELECT k FROM t FINAL WHERE _disk_name = 'slow' ORDER BY k"))
          .isEqualTo("1\n3");
      Session session = new Session(world.engine);
      session.update("BEGIN TRANSACTION");
      session.update("INSERT INTO t VALUES (4, 4)");
      session.update("DELETE FROM t WHERE k = 1");
      assertThat(
              Texts.tsv(
                  session,
                  world.engine.allocator(),
                  "SELECT _disk_name FROM t WHERE k > 2 ORDER BY k"))
          .isEqualTo("slow\ndefault");
      session.update("ROLLBACK");
    }
  }

  @Test
  void partsAndPartitionsGoWhereAStatementSays() throws IOException {
    try (TieredWorld world = new TieredWorld(SEED)) {
      world.sql(TABLE, "INSERT INTO t VALUES (1, 'a')", "INSERT INTO t VALUES (2, 'b')", TO_SLOW);
      assertThat(world.parts("t")).isEqualTo("all_1_1_0:slow all_2_2_0:default");
      world.refuses(ErrorCode.UNKNOWN_DISK, TO_SLOW);
      world.refuses(ErrorCode.UNKNOWN_DISK, "ALTER TABLE t MOVE PART 'all_1_1_0' TO DISK 'none'");
      world.refuses(
          ErrorCode.UNKNOWN_VOLUME, "ALTER TABLE t MOVE PART 'all_1_1_0' TO VOLUME 'far'");
      world.refuses(
          ErrorCode.NO_SUCH_DATA_PART, "ALTER TABLE t MOVE PART 'all_9_9_0' TO DISK 'far'");
      String cold = "ALTER TABLE t MOVE PARTITION tuple() TO VOLUME 'cold'";
      world.sql("SYSTEM STOP MOVES t");
      world.refuses(ErrorCode.ABORTED, cold);
      world.sql("SYSTEM START MOVES", cold);
      assertThat(
              world.sql(
                  "SELECT part_name, disk_name FROM system.part_log WHERE event_type = 'MovePart'"))
          .isEqualTo("all_1_1_0 slow\nall_1_1_0 far\nall_2_2_0 far");
      assertThat(TieredWorld.files(world.slow, "")).isEmpty();
      assertThat(TieredWorld.files(world.data, "")).noneMatch(file -> file.contains("all_"));
      world.restart();
      assertThat(world.parts("t")).isEqualTo("all_1_1_0:far all_2_2_0:far");
      world.sql("ALTER TABLE t MOVE PARTITION tuple() TO VOLUME 'hot'");
      assertThat(world.sql("SELECT * FROM t ORDER BY k")).isEqualTo("1 a\n2 b");
      world.assertOtherDisksEmpty();
    }
  }

  @Test
  void theLatestRuleThatHasExpiredForTheNewestRowDecides() throws IOException {
    StoragePolicy late =
        StoragePolicy.of(
            "late",
            Volume.of("hot", "default"),
            Volume.of("warm", "slow"),
            Volume.of("cold", "far").withMoveOnInsert(false));
    try (TieredWorld world = new TieredWorld(SEED, late)) {
      world.sql(
          "CREATE TABLE t (d Date) ENGINE = MergeTree PARTITION BY toYear(d) ORDER BY d TTL d + INTERVAL"
              + " 1 MONTH TO DISK 'slow', d + INTERVAL 1 YEAR TO VOLUME 'cold' SETTINGS storage_policy = 'late'",
          "INSERT INTO t VALUES ('2020-01-01'), ('2029-06-01'), ('2030-01-01'), ('2030-03-01')");
      assertThat(world.parts("t"))
          .isEqualTo("2020_1_1_0:default 2029_2_2_0:slow 2030_3_3_0:default");
      world.time.advance(Duration.ofDays(60));
      world.engine.runBackgroundWork();
      assertThat(world.parts("t")).isEqualTo("2020_1_1_0:far 2029_2_2_0:slow 2030_3_3_0:default");
      world.sql("SYSTEM STOP MOVES");
      world.time.advance(Duration.ofDays(120));
      world.engine.runBackgroundWork();
      world.sql("OPTIMIZE TABLE t PARTITION 2030 FINAL");
      assertThat(world.parts("t")).isEqualTo("2020_1_1_0:far 2029_2_2_0:slow 2030_3_3_1:slow");
      world.sql("SYSTEM START MOVES", "ALTER TABLE t MOVE PARTITION 2020 TO DISK 'default'");
      world.engine.runBackgroundWork();
      assertThat(world.parts("t")).isEqualTo("2020_1_1_0:far 2029_2_2_0:far 2030_3_3_1:slow");
    }
  }

  @Test
  void aFullDiskGivesUpItsLargestPartsUntilEnoughIsFree() throws IOException {
    StoragePolicy half =
        StoragePolicy.of("half", Volume.of("warm", "slow"), Volume.of("cold", "far"))
            .withMoveFactor(0.5);
    try (TieredWorld world = new TieredWorld(SEED, half)) {
      world.slow.withTotalBytes(4_000_000);
      world.sql(TABLE.replace("tiers", "half"), "SYSTEM STOP MERGES");
      for (int kilobytes : List.of(500, 900, 700, 600)) {
        world.sql(
            "INSERT INTO t SELECT 1, randomString(1000) FROM numbers(%s)".formatted(kilobytes));
      }
      world.engine.runBackgroundWork();
      assertThat(world.parts("t"))
          .isEqualTo("all_1_1_0:slow all_2_2_0:far all_3_3_0:slow all_4_4_0:slow");
    }
  }

  @Test
  void aMoveThatFailsIsRepeatedLaterAndLeavesNothing() throws IOException {
    try (TieredWorld world = new TieredWorld(SEED)) {
      world.sql(
          "CREATE TABLE t (d Date) ENGINE = MergeTree ORDER BY d TTL d TO VOLUME 'cold' SETTINGS storage_policy = 'tiers'",
          "INSERT INTO t VALUES ('2030-01-02')");
      world.time.advance(Duration.ofDays(2));
      world.store.outage(true);
      world.refuses(ErrorCode.S3_ERROR, "ALTER TABLE t MOVE PARTITION tuple() TO DISK 'far'");
      for (int second = 0; second < 100; second++) {
        world.engine.runBackgroundWork();
        world.time.advance(Duration.ofSeconds(1));
      }
      assertThat(
              world.sql(
                  "SELECT count() BETWEEN 3 AND 10, any(error) FROM system.part_log WHERE event_type = 'MovePart'"))
          .isEqualTo("1 499");
      assertThat(world.sql("SELECT * FROM t")).isEqualTo("2030-01-02");
      world.store.outage(false);
      world.time.advance(Duration.ofMinutes(10));
      world.engine.runBackgroundWork();
      assertThat(world.parts("t")).isEqualTo("all_1_1_0:far");
      world.sql("DROP TABLE t");
      world.assertOtherDisksEmpty();
    }
  }

  private static long rows(BatchStream scan) throws IOException {
    long rows = 0;
    while (scan.next()) {
      rows += scan.batch().getRowCount();
    }
    return rows;
  }

  private static BatchStream scan(TieredWorld world) throws IOException {
    return world.engine.table(TableName.of("t")).scan().open(world.engine.allocator());
  }

  @Test
  void theFormerCopyStaysOnlyForReadersThatBeganBeforeTheMove() throws IOException {
    try (TieredWorld world = new TieredWorld(SEED)) {
      world.sql(TABLE, "INSERT INTO t SELECT number, 'a' FROM numbers(100)");
      String back = "ALTER TABLE t MOVE PART 'all_1_1_0' TO DISK 'default'";
      BatchStream later;
      try (BatchStream earlier = scan(world)) {
        world.sql(TO_SLOW);
        later = scan(world);
        world.refuses(ErrorCode.PART_IS_TEMPORARILY_LOCKED, back);
        assertThat(rows(earlier)).isEqualTo(100);
      }
      try (later) {
        world.sql(back);
        assertThat(rows(later)).isEqualTo(100);
      }
      assertThat(world.parts("t")).isEqualTo("all_1_1_0:default");
    }
  }

  @Test
  void aMoveStaysDoneIfThePowerFailsWhileItsFormerCopyIsRead() throws IOException {
    try (TieredWorld world = new TieredWorld(SEED)) {
      world.sql(TABLE, "INSERT INTO t VALUES (1, 'a')");
      for (String disk : List.of("far", "slow", "default")) {
        try (BatchStream earlier = scan(world)) {
          world.sql("ALTER TABLE t MOVE PART 'all_1_1_0' TO DISK '%s'".formatted(disk));
          assertThat(rows(earlier)).isEqualTo(1);
          List.of(world.data, world.slow, world.names).forEach(SimDisk::crash);
        }
        world.restart();
        assertThat(world.parts("t")).isEqualTo("all_1_1_0:" + disk);
      }
      world.assertOtherDisksEmpty();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aPartThatIsDroppedWithItsFormerCopyStillThereDoesNotComeBack(boolean readToTheEnd)
      throws IOException {
    try (TieredWorld world = new TieredWorld(SEED)) {
      world.sql(TABLE, "INSERT INTO t VALUES (1, 'a')");
      try (BatchStream earlier = scan(world)) {
        world.sql(TO_SLOW, "TRUNCATE TABLE t");
        assertThat(rows(earlier)).isEqualTo(1);
      }
      if (readToTheEnd) {
        world.sql("TRUNCATE TABLE t");
        assertThat(world.sql("SELECT count() FROM system.parts")).isEqualTo("0");
      }
      world.restart();
      assertThat(world.sql("SELECT count() FROM t")).isEqualTo("0");
      assertThat(world.sql("SELECT count() FROM system.detached_parts")).isEqualTo("0");
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "OPTIMIZE TABLE t FINAL|all_1_2_1:far|3",
        "ALTER TABLE t UPDATE s = 'c' WHERE 1|all_1_1_0_3:far all_2_2_0_3:default|3",
        "ALTER TABLE t DROP PART 'all_1_1_0'|all_2_2_0:default|2"
      })
  void otherWorkDoesNotWaitForAMoveWhichFollowsTheRows(String story) throws IOException {
    String[] fields = story.split("\\|", -1);
    try (TieredWorld world = new TieredWorld(SEED)) {
      world.sql(TABLE, "INSERT INTO t VALUES (1, 'a')", "INSERT INTO t VALUES (2, 'b')");
      List<String> seen = new ArrayList<>();
      Runnable meanwhile =
          () -> {
            try {
              seen.add(world.sql("SELECT table, part_name, target_disk_name FROM system.moves"));
              world.sql(fields[0]);
            } catch (IOException e) {
              throw new UncheckedIOException(e);
            }
          };
      world.store.hook(
          (request, key) -> {
            if (seen.isEmpty()) {
              meanwhile.run();
            }
          });
      world.sql("ALTER TABLE t MOVE PART 'all_1_1_0' TO DISK 'far'");
      assertThat(seen).containsExactly("t all_1_1_0 far");
      assertThat(world.parts("t")).isEqualTo(fields[1]);
      assertThat(world.sql("SELECT sum(k) FROM t")).isEqualTo(fields[2]);
      world.sql("DROP TABLE t");
      world.assertOtherDisksEmpty();
    }
  }
}
