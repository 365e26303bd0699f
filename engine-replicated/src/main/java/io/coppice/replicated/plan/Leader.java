package io.coppice.replicated.plan;

import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Op;
import io.coppice.coordination.Znode;
import io.coppice.replicated.replica.TablePaths;
import io.coppice.replicated.replica.Tenure;
import io.coppice.replicated.replica.Znodes;
import io.coppice.replicated.znode.ReplicaAddress;
import java.util.List;
import java.util.Optional;

/**
 * The one replica that plans, as long as some keep to 18.16's way. Coppice and ClickHouse since
 * 20.5 need none: the version of the log's node keeps their plans apart. A server of 18.16 does not
 * honour that, so nobody may plan beside it.
 *
 * @param name of the replica; that of the one who asks if any may plan
 * @param server whether it is a ClickHouse server, which has a native port
 * @param fence what makes a transaction fail if the lead has passed on since
 */
public record Leader(String name, boolean server, List<Op> fence) {
  /** The node by which newer versions keep older ones from leading. */
  public static final String EVERYBODY = TablePaths.EVERYBODY_LEADS;

  /** The leader of now. To be asked before anything is read that a plan rests on. */
  public static Leader of(Tenure tenure) {
    Coordinator session = tenure.session();
    String election = tenure.paths().leaderElection();
    String own = tenure.replica().name();
    for (int attempt = 0; attempt < Znodes.MOST_ATTEMPTS; attempt++) {
      List<String> candidates = session.children(election);
      if (candidates.contains(EVERYBODY)) {
        return new Leader(own, false, List.of());
      }
      if (candidates.isEmpty()) {
        // Deleting a node is the only way to require that it has no children.
        return new Leader(own, false, List.of(Op.delete(election), Op.create(election, "")));
      }
      String first = election + "/" + candidates.get(0);
      Optional<String> name = session.get(first).map(Znode::text);
      if (name.isPresent()) {
        boolean server =
            session
                .get(tenure.paths().replica(name.get()).host())
                .filter(host -> ReplicaAddress.parse(host.text()).tcpPort() != 0)
                .isPresent();
        return new Leader(name.get(), server, List.of(Op.check(first, Op.ANY)));
      }
    }
    throw Znodes.overtaken("find the leader of " + tenure.replica());
  }

  /**
   * Refuses a statement that takes parts while a server of 18.16 leads.
   *
   * @return the {@link #fence} for the statement's transaction
   */
  static List<Op> requireNoServer(Tenure tenure, String what) {
    Leader leader = of(tenure);
    if (leader.server()) {
      throw tenure
          .replica()
          .error(
              ErrorCode.NOT_IMPLEMENTED,
              "can't %s here: replica %s is an old ClickHouse and the only leader; send the statement to that replica",
              what,
              leader.name());
    }
    return leader.fence();
  }
}
