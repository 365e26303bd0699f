package io.coppice.replicated.health;

import io.coppice.base.error.ErrorCode;
import io.coppice.base.hash.SipHash;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.MultiResult;
import io.coppice.coordination.MultiResult.Reason;
import io.coppice.coordination.MultiResult.Refused;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.Znode;
import io.coppice.language.statement.TableName;
import io.coppice.replicated.probe.Probe;
import io.coppice.replicated.replica.Replica;
import io.coppice.replicated.replica.ReplicaSettings;
import io.coppice.replicated.replica.TablePaths;
import io.coppice.replicated.replica.Znodes;
import io.coppice.replicated.znode.ReplicaAddress;
import io.coppice.replicated.znode.ReplicaMark;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/** Says to the coordinator that a replica is active, and that it is not. Stateless. */
public final class Activation {
  private Activation() {}

  /** Where a replica serves parts. It has no native port. */
  public static ReplicaAddress address(Replica replica) {
    TableName table = replica.local().create().name();
    return new ReplicaAddress(
        replica.services().host(),
        replica.services().port(),
        0,
        table.database().orElse(""),
        table.table(),
        replica.services().transport().scheme());
  }

  /**
   * The same for all runs over one directory, so that a restart need not wait for an old session.
   */
  private static String identity(Replica replica) {
    return identity(replica.identity(), replica.services().host());
  }

  static String identity(UUID table, String host) {
    byte[] who = (table + host).getBytes(StandardCharsets.UTF_8);
    return "pid: 0, random: " + Long.toUnsignedString(SipHash.hash128(who).low());
  }

  /**
   * Makes a replica active, which fences off all that it sent before.
   *
   * @return the version of its host
   * @throws EngineException NO_SUCH_REPLICA when its znodes are gone; REPLICA_IS_ALREADY_ACTIVE
   */
  public static int begin(Replica replica, Coordinator session, ReplicaAddress address) {
    TablePaths.OfReplica own = replica.own();
    session.sync();
    boolean classic = replica.settings().classic();
    List<Op> layout = Membership.layout(replica.paths(), classic, replica.identity());
    layout.add(Op.create(own.mark(), ""));
    if (!classic) {
      layout.add(
          Op.create(own.metadataVersion(), Integer.toString(replica.local().history().version())));
    }
    Iterator<Optional<Znode>> there =
        session
            .read(
                Stream.concat(Stream.of(own.host(), own.active()), layout.stream().map(Op::path))
                    .map(Read::data)
                    .toList())
            .iterator();
    Znode host =
        there
            .next()
            .orElseThrow(
                () ->
                    replica.error(
                        ErrorCode.NO_SUCH_REPLICA,
                        "the replica's znodes are missing from ZooKeeper; check ZooKeeper's address, or"
                            + " run SYSTEM RESTORE REPLICA if they are lost"));
    boolean stale = Znodes.text(there.next()).equals(identity(replica));
    Znodes.each(session, layout.stream().filter(op -> there.next().isEmpty()).toList());
    List<Op> ops = new ArrayList<>();
    if (stale) {
      ops.addAll(
          leaving(
              session,
              replica.paths(),
              replica.name(),
              session.children(replica.paths().leaderElection())));
      replica.hit(Probe.STALE_ACTIVE_NODE);
    }
    ops.add(Op.create(Op.Kind.CREATE_EPHEMERAL, own.active(), identity(replica)));
    ops.add(Op.set(own.host(), address.text(), host.version()));
    ops.add(
        Op.set(
            own.mark(),
            replica
                .shard()
                .catalog()
                .in(new ReplicaMark(host.version() + 1, replica.loader()).text())));
    if (classic && replica.settings().flag(ReplicaSettings.CAN_LEAD)) {
      ops.add(
          Op.create(
              Op.Kind.CREATE_EPHEMERAL_SEQUENTIAL,
              replica.paths().leaderElection() + "/leader_election-",
              replica.name()));
    }
    MultiResult result = session.multi(ops);
    if (result instanceof Refused refused
        && refused.reason() == Reason.NO_NODE
        && ops.get(refused.index()).kind() == Op.Kind.DELETE) {
      return begin(replica, session, address); // the former session has just expired
    }
    if (result instanceof Refused refused && refused.reason() == Reason.NODE_EXISTS) {
      throw replica.error(
          ErrorCode.REPLICA_IS_ALREADY_ACTIVE,
          "another process is active under this replica name; if that process should not be running, stop it. Otherwise give each replica its own name");
    }
    Znodes.committed(ops, result);
    return host.version() + 1;
  }

  /** Deletes the nodes that say that a replica is active, if they are its own. */
  public static void end(Replica replica, Coordinator session) {
    end(session, replica.paths(), replica.name(), identity(replica));
  }

  static void end(Coordinator session, TablePaths paths, String replica, String identity) {
    String hostPath = paths.replica(replica).host();
    List<Optional<Znode>> nodes =
        session.read(
            List.of(
                Read.data(hostPath),
                Read.data(paths.replica(replica).active()),
                Read.children(paths.leaderElection())));
    Optional<Znode> host = nodes.get(0);
    if (Znodes.text(nodes.get(1)).equals(identity)) {
      List<Op> ops = leaving(session, paths, replica, Znodes.names(nodes.get(2)));
      // Arriving late, it must not take the nodes of the next tenure.
      host.ifPresent(node -> ops.add(Op.check(hostPath, node.version())));
      Znodes.answered(session.multi(ops));
    }
  }

  private static List<Op> leaving(
      Coordinator session, TablePaths paths, String replica, List<String> candidates) {
    List<Op> ops = new ArrayList<>();
    String election = paths.leaderElection();
    Znodes.data(
            session,
            election,
            candidates.stream().filter(name -> !name.equals(TablePaths.EVERYBODY_LEADS)).toList())
        .forEach(
            (name, node) -> {
              if (node.text().equals(replica)) {
                ops.add(Op.delete(election + "/" + name));
              }
            });
    ops.add(Op.delete(paths.replica(replica).active()));
    return ops;
  }
}
