package io.coppice.replicated.plan;

import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Znode;
import io.coppice.replicated.replica.Tenure;
import io.coppice.replicated.znode.ReplicaAddress;
import java.util.Optional;

/**
 * The one replica that plans, as long as some keep to 18.16's way. Coppice and ClickHouse since
 * 20.5 need none: the version of the log's node keeps their plans apart. A server of 18.16 does not
 * heed that, so nobody may plan beside it.
 *
 * @param server whether it is a ClickHouse server, which has a native port
 */
public record Leader(String name, boolean server) {
  /** The node by which newer versions keep older ones from leading. */
  public static final String EVERYBODY = "leader_election-0";

  /** The leader of now; empty if any replica may plan. */
  public static Optional<Leader> of(Tenure tenure) {
    String election = tenure.paths().leaderElection();
    return tenure.session().children(election).stream()
        .findFirst()
        .filter(first -> !first.equals(EVERYBODY))
        .flatMap(first -> tenure.session().get(election + "/" + first))
        .map(Znode::text)
        .map(
            name ->
                new Leader(
                    name,
                    tenure
                        .session()
                        .get(tenure.paths().replica(name).host())
                        .filter(host -> ReplicaAddress.parse(host.text()).tcpPort() != 0)
                        .isPresent()));
  }

  /** Refuses a statement that takes parts while a server of 18.16 leads. */
  static void requireNoServer(Tenure tenure, String what) {
    Optional<Leader> leader = of(tenure).filter(Leader::server);
    if (leader.isPresent()) {
      throw tenure
          .replica()
          .error(
              ErrorCode.NOT_IMPLEMENTED,
              "can't %s here: replica %s is an old ClickHouse that leads alone; send the statement to it",
              what,
              leader.get().name());
    }
  }
}
