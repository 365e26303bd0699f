package io.coppice.replicated.replica;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.parts.name.FileNames;
import io.coppice.replicated.log.LogEntry;
import io.coppice.replicated.znode.ReplicaAddress;
import io.coppice.replicated.znode.ReplicaMark;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * What a table needs in ZooKeeper to take part in a transaction. All its replicas must show
 * transactions whole. The znode {@code temp/coppice_transactions} has an empty child for each table
 * that was ever written together with it, itself too, named by the escaped path.
 *
 * <p>One epoch remembers both, so a steady writer reads nothing. Thread-safe.
 */
public final class TransactionGuards {
  private static final String LINKS = "temp/coppice_transactions";

  private final Tenure tenure;
  private final Set<String> linked = ConcurrentHashMap.newKeySet();
  private volatile Optional<Replicas> replicas = Optional.empty();

  /** The replicas that keep rows, and the operations that require them to be unchanged. */
  private record Replicas(List<Peer> peers, List<Op> checks) {}

  TransactionGuards(Tenure tenure) {
    this.tenure = tenure;
  }

  /** The paths of the tables that were written together with a table. 1 RTT. */
  public static List<String> links(Coordinator session, TablePaths table) {
    return session.children(table.of(LINKS)).stream()
        .flatMap(name -> FileNames.tryUnescape(name).stream())
        .toList();
  }

  /** As {@link #links(Coordinator, TablePaths)}, for the table of an epoch. */
  public static List<String> links(Tenure tenure) {
    return links(tenure.session(), tenure.paths());
  }

  /** Records that the table is about to be written together with some tables. */
  public void link(Collection<String> paths) {
    if (linked.containsAll(paths)) {
      return;
    }
    String root = tenure.paths().of(LINKS);
    List<List<Op>> creations = new ArrayList<>(List.of(List.of(Op.create(root, ""))));
    paths.forEach(
        path -> creations.add(List.of(Op.create(root + "/" + FileNames.escape(path), ""))));
    tenure.pipeline(creations).forEach(Znodes::answered); // refused if they are there
    linked.addAll(links(tenure));
    if (!linked.containsAll(paths)) {
      throw tenure
          .replica()
          .error(ErrorCode.KEEPER_EXCEPTION, "can't create the znodes below %s", root);
    }
  }

  /**
   * The operations that fail if a replica has joined or restarted.
   *
   * @throws EngineException NOT_IMPLEMENTED if a replica would show a part of a transaction
   */
  public List<Op> checks() {
    return replicas().checks();
  }

  /** One of the {@link #checks} has failed. */
  public void refused() {
    replicas = Optional.empty();
  }

  private Replicas replicas() {
    Optional<Replicas> known = replicas;
    if (known.isEmpty()) {
      known = Optional.of(read());
      replicas = known;
    }
    return known.get();
  }

  private Replicas read() {
    Replica replica = tenure.replica();
    if (replica.transactions().isEmpty()) {
      throw refusal("it is a loader");
    }
    if (replica.settings().format() < LogEntry.WITH_ENTRY_ID) {
      throw refusal("its replicated_format_version is below " + LogEntry.WITH_ENTRY_ID);
    }
    tenure.session().sync();
    String all = tenure.paths().replicas();
    List<Op> checks = new ArrayList<>();
    checks.add(Op.check(all, tenure.require(Read.data(all)).version()));
    List<Peer> peers = tenure.peers().stream().filter(peer -> !peer.loader()).toList();
    for (Peer peer : peers) {
      if (peer.classic() || peer.mark().filter(ReplicaMark::transactions).isEmpty()) {
        throw refusal(
            "replica %s is ClickHouse or an earlier release, and would show a part of it; upgrade or drop that replica"
                .formatted(peer.name()));
      }
      if (!peer.name().equals(replica.name())) {
        checks.add(peer.unchanged());
      }
    }
    return new Replicas(peers, checks);
  }

  /** Throws if a server has its replicas of the two tables under different names. */
  public void requireSameShard(TransactionGuards other) {
    List<Peer> theirs = other.replicas().peers();
    for (Peer own : replicas().peers()) {
      if (theirs.stream().noneMatch(peer -> peer.name().equals(own.name()))) {
        for (Peer peer : theirs) {
          if (sameServer(own, peer)) {
            throw refusal(
                "its replica %s has the name %s in %s; a server needs one name for both"
                    .formatted(own.name(), peer.name(), other.tenure.paths().root()));
          }
        }
      }
    }
  }

  private static boolean sameServer(Peer one, Peer other) {
    if (one.host().isEmpty() || other.host().isEmpty()) {
      return false;
    }
    ReplicaAddress first = ReplicaAddress.parse(one.host());
    ReplicaAddress second = ReplicaAddress.parse(other.host());
    return first.host().equals(second.host()) && first.port() == second.port();
  }

  private EngineException refusal(String why) {
    return tenure
        .replica()
        .error(ErrorCode.NOT_IMPLEMENTED, "the table can't take part in a transaction: %s", why);
  }
}
