package io.coppice.query.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.disk.Disk;
import io.coppice.base.disk.sim.FaultyDisk;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.seed.Seeds;
import io.coppice.fixtures.Sweep;
import io.coppice.language.statement.TableName;
import io.coppice.parts.scan.BatchStream;
import io.coppice.query.fixture.TieredWorld;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * A kill and a power cut at every operation of every disk, while a part is moved, read, and then
 * dropped with its former copy still in place. In the end the table itself is dropped.
 */
@Tag("sweep")
@Tag("extended")
class MoveCrashTest {
  private static final Logger LOG = Logger.getLogger("io.coppice");
  private static final long SEED = Seeds.seed();

  /** The last step that has returned. */
  private enum Done {
    NOTHING,
    MOVE,
    DROP_PART,
    DROP_TABLE
  }

  @BeforeAll
  static void logNothing() {
    LOG.setLevel(Level.OFF);
  }

  @AfterAll
  static void logAgain() {
    LOG.setLevel(null);
  }

  private static TieredWorld prepared(long seed, String from) throws IOException {
    TieredWorld world = new TieredWorld(seed);
    world.sql(
        "CREATE TABLE t (k UInt64) ENGINE = MergeTree ORDER BY k SETTINGS storage_policy = 'tiers'",
        "INSERT INTO t VALUES (1)",
        "INSERT INTO t VALUES (2)");
    if (!from.equals("default")) {
      world.sql("ALTER TABLE t MOVE PARTITION tuple() TO DISK '%s'".formatted(from));
    }
    return world;
  }

  private static Done tell(TieredWorld world, String to) {
    Done done = Done.NOTHING;
    try {
      try (BatchStream reader =
          world.engine.table(TableName.of("t")).scan().open(world.engine.allocator())) {
        world.sql("ALTER TABLE t MOVE PART 'all_1_1_0' TO DISK '%s'".formatted(to));
        done = Done.MOVE;
        world.sql("ALTER TABLE t DROP PART 'all_1_1_0'");
        done = Done.DROP_PART;
        assertThat(reader.next()).isTrue();
      }
      world.sql("ALTER TABLE t DROP PARTITION ID 'none'"); // deletes what the reader has held
      world.sql("DROP TABLE t");
      return Done.DROP_TABLE;
    } catch (IOException | EngineException crashed) {
      return done;
    }
  }

  private static List<FaultyDisk> disks(TieredWorld world) {
    return List.of(world.faultyData, world.faultySlow, world.faultyNames);
  }

  @ParameterizedTest
  @CsvSource({"default,far", "far,slow", "slow,default"})
  void thePartIsOnOneDiskAfterwardsAndStaysDropped(String from, String to) throws IOException {
    List<List<Long>> steps = new ArrayList<>();
    try (TieredWorld world = prepared(SEED, from)) {
      List<Long> before = disks(world).stream().map(FaultyDisk::operationCount).toList();
      assertThat(tell(world, to)).isEqualTo(Done.DROP_TABLE);
      for (int disk = 0; disk < before.size(); disk++) {
        List<String> operations = disks(world).get(disk).operations();
        steps.add(new ArrayList<>());
        for (long at = before.get(disk); at < operations.size(); at++) {
          if (operations
              .get((int) at)
              .matches("(create|write|sync|rename|replace|link|delete|edit|overwrite).*")) {
            steps.get(disk).add(at);
          }
        }
      }
    }
    SplittableRandom random = new SplittableRandom(SEED);
    int share = Sweep.size(25, 1);
    int tried = 0;
    for (int disk = 0; disk < steps.size(); disk++) {
      for (long at : steps.get(disk)) {
        for (boolean powerCut : List.of(false, true)) {
          if (random.nextInt(share) == 0) {
            crash(from, to, disk, at, powerCut, random.nextLong());
            tried++;
          }
        }
      }
    }
    System.out.printf("MoveCrashTest: %s crashes from %s to %s, seed %s%n", tried, from, to, SEED);
  }

  private static void crash(String from, String to, int disk, long at, boolean powerCut, long seed)
      throws IOException {
    try (TieredWorld world = prepared(seed, from)) {
      FaultyDisk struck = disks(world).get(disk);
      struck.runAt(
          at,
          () -> {
            if (powerCut) {
              List.of(world.data, world.slow, world.names).forEach(SimDisk::crash);
            } else {
              disks(world).forEach(one -> one.powerCutAt(one.operationCount()));
            }
          });
      Done done = tell(world, to);
      if (powerCut) {
        world.restart();
      } else {
        world.reopen();
      }
      try {
        String found = check(world, done);
        world.restart(); // what the start has decided stays
        assertThat(check(world, done)).isEqualTo(found);
      } catch (AssertionError | EngineException e) {
        throw new AssertionError(
            "%s at %s of disk %s, after %s"
                .formatted(
                    powerCut ? "power cut" : "kill", struck.operations().get((int) at), disk, done),
            e);
      }
    }
  }

  private static String check(TieredWorld world, Done done) throws IOException {
    assertThat(world.engine.unserved()).isEmpty();
    List<String> files = new ArrayList<>();
    for (Disk disk : List.of(world.data, world.slow, world.names)) {
      files.addAll(TieredWorld.files(disk, "store"));
    }
    if (world.engine.tables().isEmpty()) {
      assertThat(done).isGreaterThanOrEqualTo(Done.DROP_PART);
      assertThat(files).isEmpty();
      return "";
    }
    assertThat(done).isNotEqualTo(Done.DROP_TABLE);
    assertThat(files)
        .doesNotHaveDuplicates()
        .noneMatch(file -> file.matches(".*(moving/|detached/|tmp_).*"));
    String rows = world.sql("SELECT groupArray(k) FROM (SELECT k FROM t ORDER BY k)");
    assertThat(rows)
        .isIn(
            switch (done) {
              case NOTHING -> List.of("[1,2]");
              case MOVE -> List.of("[1,2]", "[2]");
              case DROP_PART, DROP_TABLE -> List.of("[2]");
            });
    return rows + world.parts("t");
  }
}
