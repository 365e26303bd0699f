package io.coppice.keeper;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.fixtures.Sweep;
import io.coppice.keeper.raft.DigestMismatchException;
import io.coppice.keeper.raft.ReplicaConfig;
import io.coppice.keeper.store.Comparison;
import io.coppice.keeper.store.Snapshots;
import java.io.IOException;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Planted divergences in the simulation. */
@Tag("sweep")
@ExtendWith(QuietLog.class)
class DivergenceTest {
  private static final String PLANTED = "/zookeeper/quota";

  private static void plant(long seed, boolean onLeader, boolean inCommit) throws IOException {
    System.out.println(
        "divergence: seed "
            + seed
            + (onLeader ? ", leader" : ", follower")
            + (inCommit ? ", commit" : ""));
    Simulation world = new Simulation(seed, seed % 2 == 0 ? 3 : 5);
    world.expectsMismatch = true;
    world.members.forEach(member -> member.snapshots = new Snapshots.Policy(3, 0, 100));
    world.snapshotDistance = seed % 3 == 0 ? 10_000 : 150;
    world.run(2000 + world.random.nextInt(6000));
    SimMember odd =
        world.members.stream()
            .filter(member -> member.leads() == onLeader)
            .findFirst()
            .orElseThrow();
    long planted = world.checks.lastIndex + 30;
    odd.plant(
        (committing, index, tree) ->
            committing == inCommit && index == planted
                ? tree.withData(PLANTED, new byte[7])
                : tree);
    world.runUntil("the odd member stops", () -> !odd.mismatches.isEmpty());

    DigestMismatchException mismatch = (DigestMismatchException) odd.mismatches.get(0);
    assertThat(mismatch.index()).isEqualTo(planted);
    assertThat(mismatch)
        .hasMessageMatching(
            "digest mismatch after "
                + (inCommit ? "committing" : "preprocessing")
                + " multi \\[/.*] of session 0x\\w+ at log index "
                + planted
                + " .*this keeper has \\w{16}, "
                + (onLeader && !inCommit ? "the majority has" : "the entry says")
                + " \\w{16}.*");
    world.run(200);
    SimMember healthy = world.member(odd.id % world.members.size() + 1);
    assertThat(
            Comparison.of(
                    new Comparison.Source(odd.disk, Optional.empty()),
                    new Comparison.Source(healthy.disk, Optional.empty()))
                .differences())
        .containsExactly(PLANTED + ": data (7 and 0 bytes)");

    world.settle();
    assertThat(world.members)
        .filteredOn(member -> !member.mismatches.isEmpty())
        .containsExactly(odd);

    world.expectsMismatch = false;
    odd.mismatches.clear();
    odd.plant(ReplicaConfig.Tampering.NONE);
    odd.recover = true;
    odd.start();
    world.settle();
    assertThat(odd.disk.exists("diverged")).isFalse();
    assertThat(odd.disk.exists("evidence-1/report.txt")).isTrue();
    odd.recover = false;
    world.runWithFaults(5000);
    world.settle();
  }

  @Test
  void aFollowerStopsAtTheEntryAndRejoins() throws IOException {
    for (int seed = 0; seed < Sweep.size(2, 12); seed++) {
      plant(seed, false, false);
    }
  }

  @Test
  void aLeaderStopsAtTheEntryAndTheMajorityCarriesOn() throws IOException {
    for (int seed = 0; seed < Sweep.size(2, 12); seed++) {
      plant(seed, true, false);
    }
  }

  @Test
  void aFaultInTheCommitPathStopsAtTheEntry() throws IOException {
    for (int seed = 0; seed < Sweep.size(4, 12); seed++) {
      plant(seed, seed % 4 < 2, true);
    }
  }

  @Test
  void onlyTheRecomputingModeSeesDataThatChangedBehindTheHash() {
    Simulation world = new Simulation(1, 1);
    world.expectsMismatch = true;
    world.snapshotDistance = 10_000;
    SimMember member = world.member(1);
    member.digest = ReplicaConfig.DigestMode.RECOMPUTED;
    world.runUntil(
        "the register exists",
        () ->
            member.process != null
                && member.process.replica.tree().find(SimChecks.REGISTER) != null);
    long planted = world.checks.lastIndex + 20;
    member.plant(
        (committing, index, tree) -> {
          if (committing && index == planted) {
            tree.require(SimChecks.REGISTER).data()[0] ^= 1;
          }
          return tree;
        });
    world.runUntil("it stops", () -> !member.mismatches.isEmpty());
    assertThat(member.mismatches.get(0))
        .hasMessageContaining("after committing")
        .hasMessageContaining("at log index " + planted);
  }
}
