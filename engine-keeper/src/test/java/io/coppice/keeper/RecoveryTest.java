package io.coppice.keeper;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.seed.Seeds;
import io.coppice.fixtures.Sweep;
import io.coppice.keeper.raft.ReplicaConfig;
import io.coppice.keeper.store.Comparison;
import io.coppice.keeper.store.Snapshot;
import io.coppice.keeper.store.SnapshotFile;
import io.coppice.keeper.store.Snapshots;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Members that heal themselves, in the simulation. */
@Tag("sweep")
@ExtendWith(QuietLog.class)
class RecoveryTest {
  private static final String PLANTED = "/zookeeper/quota";
  private static final long INTERVAL_MILLIS = 600_000;

  private static Simulation started(long seed, int members) {
    System.out.println("recovery: seed " + seed);
    Simulation world = new Simulation(seed, members);
    world.snapshotDistance = 100;
    for (SimMember member : world.members) {
      member.snapshots = new Snapshots.Policy(3, 100_000, 100);
      member.recoverIntervalMillis = OptionalLong.of(INTERVAL_MILLIS);
    }
    return world;
  }

  private static SimMember anyMember(Simulation world, boolean leader) {
    world.runUntil("there is a leader", () -> world.leader().isPresent());
    return world.members.stream()
        .filter(member -> member.leads() == leader)
        .findFirst()
        .orElseThrow();
  }

  /** Damages a member's tree at its next entries, until it has noticed. */
  private static void damage(Simulation world, SimMember odd, boolean inCommit) {
    odd.plant(
        (committing, index, tree) ->
            committing == inCommit ? tree.withData(PLANTED, new byte[7]) : tree);
    for (long until = world.nowMillis() + 60_000; !exists(odd, "diverged"); world.run(1)) {
      assertThat(world.nowMillis()).as("the member notices").isLessThan(until);
    }
    odd.plant(ReplicaConfig.Tampering.NONE);
  }

  private static boolean exists(SimMember member, String path) {
    try {
      return !member.disk.crashed() && member.disk.exists(path);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  @Tag("extended")
  void anOutvotedMemberRejoinsUnlessThatHappensAgainSoon() throws IOException {
    for (long seed = Seeds.seed(); seed < Seeds.seed() + Seeds.count(Sweep.size(4, 40)); seed++) {
      Simulation world = started(seed, seed % 3 == 0 ? 5 : 3);
      world.run(2000 + world.random.nextInt(6000));
      SimMember odd = anyMember(world, seed % 2 == 0);
      boolean inCommit = seed % 4 < 2;
      for (SimMember other : world.members) {
        other.former = other != odd && seed % 5 == 0;
      }
      damage(world, odd, inCommit);
      world.settle();
      assertThat(odd.disk.exists("diverged")).isFalse();
      assertThat(
              Comparison.of(
                      new Comparison.Source(odd.disk.within("evidence-1"), Optional.empty()),
                      new Comparison.Source(world.member(odd.id % 3 + 1).disk, Optional.empty()))
                  .differences())
          .containsExactly(PLANTED + ": data (7 and 0 bytes)");

      world.time.setWallMillis(world.time.wallMillis() + INTERVAL_MILLIS);
      damage(world, odd, inCommit);
      world.settle();
      assertThat(odd.disk.exists("evidence-2/report.txt")).isTrue();
      assertThat(odd.process.replica.report().recoveryCount()).isEqualTo(2);

      world.expectsMismatch = true;
      damage(world, odd, inCommit);
      world.runUntil("the member stays down", () -> !odd.mismatches.isEmpty());
      world.settle();
      assertThat(odd.process).isNull();
    }
  }

  @Test
  void thePowerMayFailAtEveryStepOfARecovery() {
    for (int step = 0; ; step += Sweep.size(7, 1)) {
      Simulation world = started(1, 3);
      world.run(8000);
      SimMember odd = anyMember(world, false);
      damage(world, odd, false);
      odd.disk.crashAt(odd.disk.operations() + step);
      SimDisk before = odd.disk;
      for (int i = 0; i < 60_000 && !before.crashed() && !exists(odd, "evidence-1"); i++) {
        world.run(1);
      }
      boolean cut = before.crashed();
      world.settle();
      assertThat(exists(odd, "evidence-1/report.txt")).as("step %d", step).isTrue();
      if (!cut) {
        assertThat(step).isPositive();
        return;
      }
    }
  }

  /** Stops a follower, changes the files that it needs most, and starts it again. */
  private static SimMember withChangedFiles(Simulation world, FileChange change)
      throws IOException {
    world.run(30_000);
    SimMember odd = anyMember(world, false);
    world.runUntil("the newest snapshot is incremental", () -> newest(odd).endsWith(".changes"));
    odd.close();
    change.apply(odd.disk, "snapshots/" + newest(odd).split("\\.", -1)[1] + ".snapshot");
    odd.start();
    return odd;
  }

  private interface FileChange {
    void apply(Disk disk, String base) throws IOException;
  }

  private static String newest(SimMember member) {
    try {
      return member.disk.list("snapshots", name -> !name.endsWith(".tmp")).stream()
          .map(Disk.Entry::name)
          .max(Comparator.naturalOrder())
          .orElse("");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Gives a full snapshot another tree, with valid checksums and that tree's digest. */
  private static void rewrite(Disk disk, String path) throws IOException {
    Snapshot old = SnapshotFile.read(disk, path, SnapshotFile.Digest.COMPUTE);
    disk.delete(path);
    SnapshotFile.write(
        disk,
        path,
        new Snapshot(
            old.index(), old.term(), old.membership(), old.tree().withData(PLANTED, new byte[7])),
        false);
  }

  @Test
  @Tag("extended")
  void aSnapshotWhoseBaseIsWrongOrMissingGivesWayToTheOneBefore() throws IOException {
    for (FileChange change : List.<FileChange>of(RecoveryTest::rewrite, Disk::delete)) {
      Simulation world = started(1, 3);
      world.members.forEach(member -> member.recoverIntervalMillis = OptionalLong.empty());
      SimMember odd = withChangedFiles(world, change);
      assertThat(odd.disk.list("snapshots", name -> name.endsWith(".changes.damaged"))).hasSize(1);
      world.run(20_000); // later snapshots replace the wrong file
      world.settle();
    }
  }

  @Test
  void theChecksCatchAWrongBaseThatNoDigestStops() {
    Simulation world = started(1, 3);
    world.members.forEach(member -> member.digest = ReplicaConfig.DigestMode.OFF);
    assertThatThrownBy(
            () -> {
              withChangedFiles(
                  world,
                  (disk, base) -> {
                    Snapshot old = SnapshotFile.read(disk, base, SnapshotFile.Digest.NONE);
                    disk.delete(base);
                    SnapshotFile.write(
                        disk,
                        base,
                        new Snapshot(
                            old.index(),
                            old.term(),
                            old.membership(),
                            old.tree().withData(firstSequential(old), new byte[7])),
                        false);
                  });
              world.settle();
            })
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining("a committed write is lost");
  }

  /** A znode that no client changes again. */
  private static String firstSequential(Snapshot snapshot) {
    List<String> names = new ArrayList<>();
    snapshot.tree().require("/").children().forEach(child -> names.add(child.name()));
    return "/" + names.stream().filter(name -> name.startsWith("s-")).findFirst().orElseThrow();
  }

  @Test
  void aMemberWithoutAUsableSnapshotTakesTheLeaders() throws IOException {
    Simulation world = started(1, 3);
    world.members.forEach(member -> member.snapshots = new Snapshots.Policy(3, 0, 100));
    SimMember odd =
        withChangedFiles(
            world,
            (disk, base) -> {
              for (Disk.Entry file : disk.list("snapshots")) {
                AtomicFile.write(disk, "snapshots/" + file.name(), new byte[100]);
              }
            });
    world.settle();
    assertThat(odd.disk.list("evidence-1", name -> name.endsWith(".snapshot"))).isNotEmpty();
  }

  @Test
  @Tag("extended")
  void aLaggingMemberTakesDifferencesOrWithAFormerMemberOrDamagedAnswersTheWholeFile() {
    for (int kind = 0; kind < 4; kind++) {
      Simulation world = started(1, 3);
      world.snapshotDistance = 30;
      world.run(40_000);
      SimMember late = anyMember(world, false);
      for (SimMember member : world.members) {
        member.former = member == late ? kind == 1 : kind == 2;
      }
      if (kind == 3) {
        world.network =
            message -> {
              byte[] arriving = message.clone();
              if (message[0] == SimMember.ANSWER) {
                arriving[arriving.length - 1] ^= 1;
              }
              return arriving;
            };
      }
      world.isolate(late);
      world.run(4000);
      world.counts.clear();
      world.heal();
      world.settle();
      assertThat(world.counts).containsKey("snapshot installs");
      long answers = world.counts.getOrDefault("answers about differences", 0L);
      assertThat(answers > 0).as("kind %d", kind).isEqualTo(kind == 0 || kind == 3);
      assertThat(world.counts.containsKey("pieces of snapshots"))
          .as("kind %d", kind)
          .isEqualTo(kind != 0);
    }
  }

  /** The leader and one follower acknowledge writes. Then only the other follower has its disk. */
  private static Simulation withEmptiedMember(long seed, boolean guarded) throws IOException {
    Simulation world = started(seed, 3);
    world.run(8000);
    SimMember lagging = anyMember(world, false);
    world.isolate(lagging);
    world.run(8000);
    SimMember leader = anyMember(world, true);
    SimMember emptied = world.member(6 - leader.id - lagging.id);
    world.heal();
    world.isolate(leader);
    emptied.kill();
    emptied.disk = new SimDisk(seed);
    emptied.start();
    if (!guarded) {
      emptied.kill();
      emptied.disk.delete("first_start");
    }
    world.run(20_000);
    return world;
  }

  @Test
  void aMemberThatHasLostItsDiskElectsNoneThatLacksWrites() throws IOException {
    for (long seed = Seeds.seed(); seed < Seeds.seed() + Seeds.count(Sweep.size(2, 20)); seed++) {
      Simulation world = withEmptiedMember(seed, true);
      assertThat(world.leader()).isEmpty();
      world.heal();
      world.settle();
      assertThat(world.members).noneMatch(member -> exists(member, "first_start"));
    }
  }

  @Test
  void theChecksFindTheLossWithoutThatGuard() {
    assertThatThrownBy(() -> withEmptiedMember(1, false)).isInstanceOf(AssertionError.class);
  }

  @Test
  void twoMembersThatHaveLostTheirDisksDoNotOutvoteTheThird() {
    Simulation world = started(Seeds.seed(), 3);
    world.run(8000);
    world.members.forEach(SimMember::kill);
    world.member(1).disk = new SimDisk(1);
    world.member(2).disk = new SimDisk(2);
    world.members.forEach(SimMember::start);

    world.run(20_000);

    assertThat(world.leader()).isEmpty();
  }

  @Test
  void aMemberWhoseLogHasLostItsEndDoesNotRejoin() throws IOException {
    Simulation world = started(1, 3);
    world.run(8000);
    SimMember odd = anyMember(world, false);
    AtomicFile.write(
        odd.disk,
        "changelog_end",
        "version 1\nsegment 999999\nbytes 1\n".getBytes(StandardCharsets.UTF_8));
    assertThatThrownBy(
            () -> {
              damage(world, odd, false);
              world.settle();
            })
        .hasStackTraceContaining("has lost its end");
  }
}
