package io.coppice.replicated.restore;

import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Op;
import io.coppice.replicated.replica.Peer;
import io.coppice.replicated.replica.Replica;
import io.coppice.replicated.replica.Tenure;
import io.coppice.replicated.replica.Znodes;
import io.coppice.replicated.znode.ReplicaMark;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Tells the replicas of an empty table that a restore fills it with rows of transactions. They
 * would show those part by part. So the claim ends their epochs and gives each the empty znode
 * {@code replicas/R/coppice_behind}, by which its next epoch begins behind. Stateless.
 */
final class EarlierReplicas {
  private static final String FLAG = "coppice_behind";

  private EarlierReplicas() {}

  /** The operations that go with the claim. */
  static List<Op> telling(Replica replica, Coordinator session) {
    List<Op> ops = new ArrayList<>();
    for (Peer peer : Peer.all(session, replica.paths())) {
      if (peer.host().isEmpty()) {
        ops.add(peer.unchanged()); // it has had no epoch, and the table's first replica clones none
      } else if (!peer.loader() && peer.mark().filter(ReplicaMark::transactions).isPresent()) {
        String mark = Znodes.text(session.get(peer.paths().mark()));
        ops.add(Op.set(peer.paths().host(), peer.host(), peer.hostVersion()));
        ops.add(Op.set(peer.paths().mark(), ReplicaMark.renewed(mark, peer.hostVersion() + 1)));
      } else {
        continue;
      }
      String flag = peer.paths().of(FLAG);
      if (session.get(flag).isEmpty()) {
        ops.add(Op.create(flag, ""));
      }
    }
    return ops;
  }

  /** Runs before an epoch can fetch a part. 1 RTT. */
  static void heed(Tenure tenure) throws IOException {
    Replica replica = tenure.replica();
    String flag = replica.own().of(FLAG);
    if (replica.transactions().isPresent() && tenure.session().get(flag).isPresent()) {
      replica.transactions().get().fallBehind(true);
      tenure.commit(List.of(Op.delete(flag)));
    }
  }
}
