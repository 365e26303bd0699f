package io.coppice.distributed.send;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.disk.Disk;
import io.coppice.base.disk.sim.FaultyDisk;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.distributed.cluster.Cluster.Replica;
import io.coppice.distributed.cluster.Cluster.Shard;
import io.coppice.distributed.send.FakeShard.Kind;
import io.coppice.fixtures.Sweep;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** One scenario of inserts, batches, splits and lost replies, with a fault at each operation. */
@Tag("sweep")
class SpoolCrashTest {
  private static final long FIRST_SEED = Seeds.seed();
  private static final int SEEDS = Seeds.count(Sweep.size(2, 40));
  private static final Logger LOG = Logger.getLogger("io.coppice.distributed");
  private static final Cluster CLUSTER =
      Cluster.of(
          "c", Shard.of(Replica.at("a", 1), Replica.at("b", 1)), Shard.of(Replica.at("c", 1)));

  @BeforeAll
  static void silenceExpectedWarnings() {
    LOG.setLevel(Level.OFF);
  }

  @AfterAll
  static void restoreLog() {
    LOG.setLevel(null);
  }

  private static final class Scenario {
    final Map<String, FakeShard> shards =
        Map.of(
            "a", new FakeShard(Kind.COPPICE_REPLICATED),
            "b", new FakeShard(Kind.COPPICE_REPLICATED),
            "c", new FakeShard(Kind.COPPICE_REPLICATED));
    final List<Long> acknowledged = new ArrayList<>();
    private long next;

    /** A machine without power reaches no shard. */
    Initiator start(Disk disk, BooleanSupplier dead, String settings) throws IOException {
      return new Initiator(
          disk,
          CLUSTER,
          replica -> {
            if (dead.getAsBoolean()) {
              throw new EngineException(ErrorCode.NETWORK_ERROR, "no power");
            }
            return shards.get(replica.host()).connect();
          },
          settings);
    }

    void play(Initiator front) {
      insert(front, 1);
      front.runDue();
      shards.get("a").repliesToLose = 1;
      shards.get("b").down = true;
      shards.get("c").refusals.add(ErrorCode.MEMORY_LIMIT_EXCEEDED);
      insert(front, 3);
      front.runDue();
      insert(front, 1);
      front.scheduler.run(Duration.ofSeconds(1));
      shards.get("b").down = false;
      front.scheduler.run(Duration.ofSeconds(5));
      insert(front, 1);
    }

    private void insert(Initiator front, int times) {
      for (int i = 0; i < times; i++, next += 2) {
        try {
          front.insert(next, next + 1);
          acknowledged.addAll(List.of(next, next + 1));
        } catch (IOException | EngineException e) {
          // Not acknowledged: the rows may arrive or not.
        }
      }
    }

    void check(Initiator front, String what) {
      front.scheduler.run(Duration.ofMinutes(5));
      shards.forEach(
          (host, shard) ->
              assertThat(shard.rows)
                  .as("%s: rows on %s", what, host)
                  .doesNotHaveDuplicates()
                  .containsAll(
                      acknowledged.stream()
                          .filter(key -> (key % 2 == 1) == host.equals("c"))
                          .toList()));
      assertThat(front.spool.status())
          .as(what)
          .allMatch(queue -> queue.pending().files() + queue.broken().files() == 0);
    }
  }

  private static void cutPowerEverywhere(long seed, String settings) throws IOException {
    for (long cut = 0; ; cut++) {
      Scenario scenario = new Scenario();
      SimDisk disk = new SimDisk(seed * 10_000 + cut).crashAt(cut);
      try (Initiator front = scenario.start(disk, disk::crashed, settings)) {
        scenario.play(front);
      }
      boolean reached = disk.crashed();
      try (Initiator front = scenario.start(disk.reboot(), () -> false, settings)) {
        scenario.check(front, "seed " + seed + ", power cut at operation " + cut);
      }
      if (!reached) {
        assertThat(cut).as("operations of the scenario").isGreaterThan(100);
        return;
      }
    }
  }

  @Test
  void powerCutAtAnyOperationLosesAndDoublesNothing() throws IOException {
    for (long seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++) {
      cutPowerEverywhere(seed, "");
    }
  }

  @Test
  void theSweepCatchesASpoolThatDoesNotSync() {
    for (String unsafe : List.of("fsync_after_insert = 0", "fsync_directories = 0")) {
      assertThatThrownBy(() -> cutPowerEverywhere(Seeds.FIXED, unsafe))
          .isInstanceOf(AssertionError.class)
          .hasMessageContaining("power cut at operation");
    }
  }

  @Test
  @Tag("extended")
  void failureOrFullDiskAtAnyOperationLosesAndDoublesNothing() throws IOException {
    FaultyDisk counting = new FaultyDisk(new SimDisk(0));
    Scenario whole = new Scenario();
    try (Initiator front = whole.start(counting, () -> false, "")) {
      whole.play(front);
    }
    for (long at = 0; at < counting.operationCount(); at++) {
      for (boolean full : List.of(false, true)) {
        Scenario scenario = new Scenario();
        FaultyDisk disk = new FaultyDisk(new SimDisk(0));
        try (Initiator front = scenario.start(disk, () -> false, "")) {
          if (full) {
            disk.fullFrom(at);
          } else {
            disk.failAt(at);
          }
          scenario.play(front);
          scenario.check(front, (full ? "full from" : "failure at") + " operation " + at);
        }
      }
    }
  }
}
