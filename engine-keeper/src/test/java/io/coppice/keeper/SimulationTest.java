package io.coppice.keeper;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.seed.Seeds;
import io.coppice.fixtures.Sweep;
import io.coppice.keeper.raft.Replacement;
import io.coppice.keeper.raft.Replica;
import io.coppice.keeper.raft.ReplicaConfig;
import io.coppice.keeper.state.Outcome;
import io.coppice.keeper.store.Changelog;
import io.coppice.keeper.store.LogContents;
import io.coppice.keeper.store.Snapshots;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** {@code -Dcoppice.keeper.stride=1} cuts the power at every disk operation of an ensemble too. */
@Tag("sweep")
@ExtendWith(QuietLog.class)
class SimulationTest {
  private static Simulation faulty(long seed) {
    Simulation world = new Simulation(seed, seed % 3 == 0 ? 5 : 3);
    if (seed % 10 == 1) {
      world.member(1).digest = ReplicaConfig.DigestMode.RECOMPUTED;
    } else if (seed % 10 == 2) {
      world.member(2).digest = ReplicaConfig.DigestMode.OFF;
    }
    world.member(3).former = seed % 4 == 3;
    world.runWithFaults(25_000);
    world.settle();
    return world;
  }

  @Test
  @Tag("extended")
  void writesAreLinearizableAndNoneIsLostWhateverFails() {
    Map<String, Long> counts = new TreeMap<>();
    SortedMap<Long, Throwable> failures = new TreeMap<>();
    String[] events = {
      "power cuts",
      "rollbacks",
      "snapshot installs",
      "replaced members of 3",
      "replaced members of 5",
      "expired sessions",
      "resumed sessions",
      "watch events",
      "equal snapshots",
      "incremental snapshots",
      "answers about differences"
    };
    Seeds.until(
            Seeds.count(Sweep.size(15, 300)), () -> counts.keySet().containsAll(List.of(events)))
        .forEach(
            seed -> {
              try {
                faulty(seed).counts.forEach((what, times) -> counts.merge(what, times, Long::sum));
              } catch (AssertionError | RuntimeException e) {
                System.out.println("failed: -Dcoppice.seed=" + seed + ": " + e);
                failures.put(seed, e);
              }
              if (seed % 1000 == 999) {
                System.out.println("keeper simulation: up to seed " + seed);
              }
            });
    if (!failures.isEmpty()) {
      throw new AssertionError(
          "these seeds fail: " + failures.keySet(), failures.get(failures.firstKey()));
    }
    System.out.println("keeper simulation: " + counts);
    assertThat(counts).containsKeys(events);
  }

  /** In this seed a member has no leader when it acknowledges a snapshot. */
  @Test
  void nothingIsSentToAnUnknownLeader() {
    assertThat(faulty(50168).counts).containsKey("snapshot installs");
  }

  /** In this seed the member with the longest log has the oldest term. No leader was elected. */
  @Test
  void aRefusedPreVoteTellsTheTerm() {
    assertThat(faulty(330011).counts).containsKey("replaced members");
  }

  @Test
  void aSeedDecidesEverything() {
    assertThat(faulty(7).trace).isEqualTo(faulty(7).trace).isNotEqualTo(faulty(8).trace);
  }

  /**
   * Elections, rotation, snapshots, compaction, a truncation and a snapshot install, in a short
   * time.
   */
  private static long scenario(int memberCount, int victim, long cutAt) {
    Simulation world = new Simulation(4, memberCount);
    world.snapshotDistance = 15;
    world.members.forEach(member -> member.snapshots = new Snapshots.Policy(3, 0, 100));
    world.member(victim).disk.crashAt(cutAt);
    SimDisk disk = world.member(victim).disk;
    world.run(1500);
    if (memberCount > 1) {
      world.isolate(world.leader().orElse(world.member(1)));
      world.run(6000);
      world.heal();
    }
    world.run(2000);
    long operations = disk.operations();
    world.member(victim).close();
    world.settle();
    if (cutAt == Long.MAX_VALUE && memberCount > 1) {
      assertThat(world.counts).containsKeys("rollbacks", "snapshot installs");
    }
    return operations;
  }

  /**
   * Covers ClickHouse's issues 111339 (a snapshot lost with the power) and 112101 (a truncation).
   */
  @Test
  @Tag("extended")
  void thePowerMayFailAtEveryDiskOperation() {
    for (int[] victim : new int[][] {{1, 1}, {3, 1}, {3, 2}, {3, 3}}) {
      int stride =
          Integer.getInteger("coppice.keeper.stride", Sweep.size(61, victim[0] == 1 ? 1 : 11));
      long operations = scenario(victim[0], victim[1], Long.MAX_VALUE);
      System.out.println(
          "power cuts: member "
              + victim[1]
              + " of "
              + victim[0]
              + " has "
              + operations
              + " disk operations");
      for (long cutAt = 0; cutAt < operations; cutAt += stride) {
        long at = cutAt;
        assertThatCode(() -> scenario(victim[0], victim[1], at))
            .as("member %d of %d, operation %d", victim[1], victim[0], at)
            .doesNotThrowAnyException();
      }
    }
  }

  @Test
  void theChecksCatchDisksThatDoNotSync() {
    Simulation world = new Simulation(1, 3);
    world.snapshotDistance = 10_000;
    world.members.forEach(member -> member.diskWrapper = HookedDisk::withoutSync);
    assertThatThrownBy(
            () -> {
              for (int i = 0; i < 10; i++) {
                world.run(5000);
                world.cutAllPower();
              }
            })
        .isInstanceOf(AssertionError.class)
        .hasMessageMatching(".*(committed at one index|has stopped)");
  }

  @Test
  void theChecksCatchADivergenceThatNoDigestStops() {
    Simulation world = new Simulation(1, 3);
    world.members.forEach(member -> member.digest = ReplicaConfig.DigestMode.OFF);
    world
        .member(1)
        .plant((committing, index, tree) -> index == 10 ? tree.withData("/", new byte[1]) : tree);
    world.snapshotDistance = 10_000;
    world.run(3000);
    assertThatThrownBy(world::settle)
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining("a committed write is lost");
  }

  @Test
  void writesGoOnWhileASnapshotIsBeingWritten() {
    Simulation world = new Simulation(1, 3);
    world.snapshotDistance = 20;
    world.members.forEach(
        member -> member.backgroundStalledUntilMillis = world.nowMillis() + 1_000_000);
    world.runUntil("many writes are acknowledged", () -> world.checks.acknowledgedCount > 200);
    assertThat(world.leader().orElseThrow().process.replica.report().snapshotCount()).isZero();
    world.members.forEach(member -> member.backgroundStalledUntilMillis = 0);
    world.cutAllPower();
    world.settle();
  }

  /** Covers ClickHouse's issue 57242. */
  @Test
  void oldSnapshotsThatCannotBeDeletedDoNotHoldUpNewOnes() throws IOException {
    Simulation world = new Simulation(1, 1);
    world.snapshotDistance = 20;
    world.member(1).snapshots = Snapshots.Policy.FULL;
    world.member(1).diskWrapper =
        disk -> HookedDisk.failing(disk, "delete", path -> path.endsWith(".snapshot"));
    world.runUntil(
        "eight snapshots are written",
        () ->
            world.member(1).process != null
                && world.member(1).process.replica.report().snapshotCount() >= 8);
    assertThat(world.member(1).disk.list("snapshots")).hasSizeGreaterThanOrEqualTo(8);
    world.cutAllPower();
    world.settle();
  }

  /** Covers ClickHouse's issue 42741, in which logs used all inodes. */
  @Test
  void theFilesDoNotGrowWithTheNumberOfWrites() throws IOException {
    Simulation world = new Simulation(1, 1);
    world.snapshotDistance = 20;
    world.member(1).snapshots = new Snapshots.Policy(3, 0, 50);
    world.run(60_000);
    assertThat(world.checks.lastIndex).isGreaterThan(1500);
    assertThat(world.member(1).disk.list("snapshots")).hasSizeBetween(3, 5);
    LogContents log = LogContents.read(world.member(1).disk);
    assertThat(log.lastIndex() - log.baseIndex()).isLessThan(500);
  }

  /** For such a follower MicroRaft keeps entries that are older than its snapshot. */
  @Test
  void aFollowerThatLagsJustBehindTheOnlySnapshotCatchesUpFromTheLog() throws IOException {
    Simulation world = new Simulation(1, 3);
    world.snapshotDistance = 400;
    for (SimMember member : world.members) {
      member.snapshots = new Snapshots.Policy(1, 0, 0);
      member.logLimits = Optional.of(new Changelog.Limits(500, 4000));
    }
    world.runUntil("a snapshot is almost due", () -> world.checks.lastIndex >= 375);
    SimMember leader = world.leader().orElseThrow();
    world.isolate(world.member(leader.id % 3 + 1));
    world.runUntil("the entries have left the cache", () -> world.checks.lastIndex >= 600);
    assertThat(LogContents.read(leader.disk).baseIndex()).isBetween(350L, 390L);
    world.heal();
    world.settle();
    assertThat(world.counts).doesNotContainKey("snapshot installs");

    world.runUntil(
        "the next snapshot is written", () -> leader.process.replica.report().snapshotCount() > 1);
    assertThat(LogContents.read(leader.disk).baseIndex()).isGreaterThan(750);
  }

  @Test
  void theLeaderItselfCanBeReplaced() {
    for (int members : new int[] {3, 5}) {
      Simulation world = new Simulation(1, members);
      world.run(3000);
      world.beginReplacement(world.leader().orElseThrow().id);
      world.settle();
      assertThat(world.counts).containsEntry("replaced members", 1L);
    }
  }

  @Test
  void twoLostMembersOfFiveAreReplacedOneAfterTheOther() {
    Simulation world = new Simulation(1, 5);
    world.run(3000);
    for (int lost : new int[] {1, 2}) {
      world.member(lost).retired = true;
      world.member(lost).kill();
    }
    for (int lost : new int[] {1, 2}) {
      world.beginReplacement(lost);
      world.runUntil(
          "it is replaced", () -> world.counts.getOrDefault("replaced members", 0L) == lost);
    }
    world.settle();
  }

  /** MicroRaft alone commits with two of four, which the next five voters can elect without. */
  @Test
  void twoOfFourVotersCommitNothing() {
    Simulation world = new Simulation(1, 5);
    world.run(3000);
    SimMember leader = world.leader().orElseThrow();
    List<SimMember> others = world.members.stream().filter(one -> one != leader).toList();
    Replacement replacement = new Replacement(others.get(0).id, 6, "host:6");
    world.add(replacement.oldMember());
    world.runUntil(
        "the old member is being removed",
        () -> leader.process.replica.replace(replacement).detail().startsWith("removing"));
    long before = world.checks.acknowledgedCount;
    world.runUntil("four voters commit", () -> world.checks.acknowledgedCount > before + 50);

    others.subList(0, 3).forEach(world::isolate);
    world.run(50);
    long committed = world.checks.lastIndex;
    world.run(10_000);
    assertThat(world.checks.lastIndex).isEqualTo(committed);
  }

  @Test
  void aSlowDiskDelaysNoReadAndItsClientsLeaveInTheEnd() {
    Simulation world = new Simulation(1, 1);
    world.run(3000);
    world.onlyReading = true;
    world.run(500);
    long reads = world.counts.get("reads");
    world.member(1).diskStalledUntilMillis = world.nowMillis() + 10_000;
    world.run(2000);
    assertThat(world.counts.get("reads")).isGreaterThan(reads + 40);
    world.run(2000);
    assertThat(world.member(1).process.clients.connections())
        .allMatch(one -> one.waitingCount() == 0);
    reads = world.counts.get("reads");
    world.run(3000);
    assertThat(world.counts)
        .as("a stalled member cannot keep sessions alive")
        .containsEntry("reads", reads);
    world.onlyReading = false;
    world.settle();
  }

  @Test
  void theChecksCatchClientsThatMissACommit() {
    Simulation world = new Simulation(1, 3);
    for (SimMember member : world.members) {
      member.listenerWrapper = clients -> new DeafToOthers(clients, world);
    }
    assertThatThrownBy(() -> world.run(20_000))
        .isInstanceOf(AssertionError.class)
        .hasMessageMatching(".*(a client was told|a change was read before its watch fired).*");
  }

  /** Loses one in five commits that would fire a watch. */
  private record DeafToOthers(Replica.Listener clients, Simulation world)
      implements Replica.Listener {
    @Override
    public void committed(Outcome outcome) {
      if (outcome.events().isEmpty() || world.random.nextInt(5) != 0) {
        clients.committed(outcome);
      }
    }

    @Override
    public void replaced() {
      clients.replaced();
    }

    @Override
    public void tick() {
      clients.tick();
    }

    @Override
    public void failed(EngineException cause) {
      clients.failed(cause);
    }
  }
}
