package io.coppice.replicated.shared;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.MultiResult;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.SessionLostException;
import io.coppice.coordination.Znode;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The leases of readers that have no holds. A lease keeps the objects of all parts that are retired
 * after it was taken, also if the table is dropped. It ends with its session. Stateless.
 */
public final class Leases {
  private static final String OF_RETIRED_TOO = "all";

  /** One lease. */
  public record Lease(Coordinator session, String path) implements AutoCloseable {
    @Override
    public void close() {
      try {
        session.multi(List.of(Op.delete(path)));
      } catch (SessionLostException e) {
        // It goes with the session.
      }
    }
  }

  private Leases() {}

  /**
   * Takes a lease; empty if there is no shared table.
   *
   * @param ofRetiredToo whether it also keeps the parts that are retired already
   */
  public static Optional<Lease> take(Coordinator session, SharedPaths paths, boolean ofRetiredToo) {
    MultiResult result =
        session.multi(
            List.of(
                Op.check(paths.root(), Op.ANY),
                Op.check(paths.table() + "/replicas", Op.ANY),
                Op.create(
                    Op.Kind.CREATE_EPHEMERAL_SEQUENTIAL,
                    paths.readers() + "/lease-",
                    ofRetiredToo ? OF_RETIRED_TOO : "")));
    if (result instanceof MultiResult.Committed committed) {
      return Optional.of(new Lease(session, committed.paths().get(2)));
    }
    if (!(result instanceof MultiResult.Refused refused)) {
      throw new SessionLostException(
          "ZooKeeper did not grant a lease on "
              + paths.table()
              + "; check that ZooKeeper is reachable, and try again");
    }
    if (refused.reason() == MultiResult.Reason.NO_NODE) {
      return Optional.empty();
    }
    throw EngineException.of(
        ErrorCode.KEEPER_EXCEPTION,
        "can't read the shared table %s: ZooKeeper refused the lease that keeps its"
            + " parts from being deleted during the read: %s; if this repeats, check that no"
            + " other program changes these znodes or their ACLs",
        paths.table(),
        refused.reason());
  }

  /** No lease keeps what was retired before this zxid; Long.MAX_VALUE if there is no lease. */
  public static long oldestZxid(Coordinator session, SharedPaths paths) {
    return zxids(session, paths).values().stream().reduce(Long.MAX_VALUE, Math::min);
  }

  /** For the name of each lease, the zxid from which on it keeps what is retired. */
  public static Map<String, Long> zxids(Coordinator session, SharedPaths paths) {
    List<String> names = session.children(paths.readers());
    List<Optional<Znode>> nodes =
        names.isEmpty()
            ? List.of()
            : session.read(
                names.stream().map(name -> Read.data(paths.readers() + "/" + name)).toList());
    Map<String, Long> zxids = new TreeMap<>();
    for (int i = 0; i < names.size(); i++) {
      String name = names.get(i);
      nodes.get(i).ifPresent(one -> zxids.put(name, one.text().isEmpty() ? one.createdZxid() : 0));
    }
    return zxids;
  }
}
