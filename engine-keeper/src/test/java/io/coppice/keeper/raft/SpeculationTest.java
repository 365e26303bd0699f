package io.coppice.keeper.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.seed.Seeds;
import io.coppice.keeper.state.AccessList;
import io.coppice.keeper.state.Command;
import io.coppice.keeper.state.Identity;
import io.coppice.keeper.state.Session;
import io.coppice.keeper.state.Tree;
import io.coppice.keeper.store.Changelog;
import io.coppice.keeper.store.Entry;
import io.coppice.keeper.store.Membership;
import io.coppice.keeper.store.Snapshot;
import io.coppice.keeper.wire.OpCode;
import io.coppice.keeper.wire.PacketWriter;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class SpeculationTest {
  private static final long SEED = Seeds.seed();
  private static final List<Identity> ALICE =
      List.of(Identity.ofDigest("alice:secret".getBytes(UTF_8)));

  private final Random random = new Random(SEED);

  private static Speculation machine() {
    ReplicaConfig config =
        new ReplicaConfig(
            1,
            List.of(1),
            false,
            ReplicaConfig.DigestMode.RECOMPUTED,
            100,
            true,
            new Changelog.Limits(1, 1),
            Long.MAX_VALUE,
            1,
            ReplicaConfig.Tampering.NONE);
    return new Speculation(config, Entry::commandInMemory, Snapshot.initial(true));
  }

  /** Sessions that open and close, ACLs of identities, and children that come and go. */
  private byte[] command(Tree tree) {
    long id = 1L + random.nextInt(3);
    Session session = tree.session(id);
    if (session == null) {
      return new Command.Connect(id, id, false, 1000, new byte[16]).encode();
    }
    String path = "/" + random.nextInt(3) + (random.nextBoolean() ? "" : "/" + random.nextInt(3));
    AccessList acl =
        random.nextBoolean()
            ? AccessList.OPEN
            : new AccessList(List.of(new AccessList.Grant(31, new Identity("auth", ""))));
    PacketWriter body = new PacketWriter().string(path);
    int opCode =
        new int[] {
              OpCode.CREATE, OpCode.CREATE, OpCode.DELETE, OpCode.SET_ACL, OpCode.CLOSE_SESSION
            }
            [random.nextInt(random.nextInt(5) == 0 ? 5 : 4)];
    if (opCode != OpCode.DELETE) {
      acl.write(opCode == OpCode.CREATE ? body.buffer(new byte[random.nextInt(3)]) : body);
    }
    body.int32(opCode == OpCode.CREATE ? random.nextInt(2) : -1);
    return new Command.Request(
            id,
            session.epoch(),
            session.nextRequest(),
            random.nextInt(4) > 0 ? ALICE : List.of(),
            opCode,
            body.toByteArray())
        .encode();
  }

  /**
   * Covers the causes of ClickHouse Keeper's false alarms: auth, closed sessions, setACL and
   * rollbacks.
   */
  @Test
  void machinesThatCommitWithDifferentLagsAgreeAtEachIndex() {
    Speculation leader = machine();
    List<Entry> log = new ArrayList<>();
    List<Long> digests = new ArrayList<>();
    for (int step = 0; step < 5000; step++) {
      Entry entry = leader.stamp(log.size() + 1L, 1, command(leader.tip()), step);
      leader.append(entry);
      log.add(entry);
      long kept =
          leader.committedIndex() + random.nextInt(log.size() - (int) leader.committedIndex());
      if (random.nextInt(20) == 0) {
        leader.truncateFrom(kept + 1);
        log.subList((int) kept, log.size()).clear();
      } else if (random.nextInt(10) == 0) {
        leader.commit(kept, outcome -> digests.add(outcome.tree().digest()));
      }
    }
    leader.commit(log.size(), outcome -> digests.add(outcome.tree().digest()));
    assertThat(new HashSet<>(digests).size()).isGreaterThan(1000);

    for (int lag : new int[] {0, 1, 17, log.size()}) {
      Speculation follower = machine();
      List<Long> own = new ArrayList<>();
      for (Entry entry : log) {
        if (entry.index() <= lag) {
          follower.restore(entry);
        } else {
          follower.append(entry);
        }
        follower.commit(entry.index() - lag, outcome -> own.add(outcome.tree().digest()));
      }
      follower.commit(log.size(), outcome -> own.add(outcome.tree().digest()));
      assertThat(own).isEqualTo(digests);
    }
  }

  @Test
  void aLeaderWithAnotherHistoryIsFatal() {
    Speculation imported = machine();
    imported.reset(new Snapshot(1, 1, Membership.INITIAL, Tree.initial(true)));
    assertThat(imported.vet(1, 1, List.of())).isEmpty();
    assertThatThrownBy(() -> imported.vet(1, 2, List.of()))
        .hasMessageContaining("different histories");
  }

  @Test
  void anUnknownDigestVersionSkipsTheCheck() {
    byte[] command = new Command.NewTerm().encode();
    Speculation follower = machine();
    follower.append(
        new Entry(1, 1, new Entry.Stamp(1, 0, false, Tree.DIGEST_VERSION + 1, 42), command));
    follower.commit(1, outcome -> {});
    assertThat(follower.committedIndex()).isEqualTo(1);
    assertThatThrownBy(
            () ->
                follower.append(
                    new Entry(
                        2, 1, new Entry.Stamp(2, 0, false, Tree.DIGEST_VERSION, 42), command)))
        .isInstanceOf(DigestMismatchException.class)
        .hasMessageContaining("at log index 2")
        .hasMessageContaining("000000000000002a");
  }
}
