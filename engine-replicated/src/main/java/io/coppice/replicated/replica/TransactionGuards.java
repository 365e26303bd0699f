package io.coppice.replicated.replica;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.Znode;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.parts.name.FileNames;
import io.coppice.replicated.log.LogEntry;
import io.coppice.replicated.znode.ReplicaAddress;
import io.coppice.replicated.znode.ReplicaMark;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;

/**
 * What a table needs in ZooKeeper to take part in a transaction. All its replicas must show
 * transactions whole. The znode {@code temp/coppice_transactions} has an empty child for each table
 * that was ever written together with it, itself too, named by the escaped path. The drop of a
 * table's last replica deletes the links to it, because nobody else can tell a drop from a loss.
 *
 * <p>One epoch remembers both, so a steady writer reads nothing. Thread-safe.
 */
public final class TransactionGuards {
  private static final String LINKS = "temp/coppice_transactions";

  private final Tenure tenure;

  /** By epoch, because a path may get a new table after its link was deleted. */
  private final Set<TransactionGuards> linked = ConcurrentHashMap.newKeySet();

  private volatile Optional<Replicas> replicas = Optional.empty();

  /** The replicas that keep rows, and the operations that require them to be unchanged. */
  private record Replicas(List<Peer> peers, List<Op> checks) {}

  TransactionGuards(Tenure tenure) {
    this.tenure = tenure;
  }

  /** The paths of the tables that were written together with a table. 1 RTT. */
  public static List<String> links(Coordinator session, TablePaths table) {
    return pathsOf(session.children(table.of(LINKS)));
  }

  /** As {@link #links(Coordinator, TablePaths)}, for the table of an epoch. */
  public static List<String> links(Tenure tenure) {
    return links(tenure.session(), tenure.paths());
  }

  /** Whether a table has links, and whether a restore of its partners has yet to fill it. */
  public record Ties(boolean linked, boolean reserved) {}

  /** Reads the reservation first, because it goes after the links are written. 1 RTT. */
  public static Ties ties(Coordinator session, TablePaths table) {
    List<Optional<Znode>> nodes =
        session.read(
            List.of(RestoreReservation.reading(table.root()), Read.children(table.of(LINKS))));
    return new Ties(!pathsOf(Znodes.names(nodes.get(1))).isEmpty(), nodes.get(0).isPresent());
  }

  /** The links of each of some tables, by its path. 1 RTT. */
  public static Map<String, List<String>> links(Coordinator session, Collection<String> tables) {
    Iterator<Optional<Znode>> nodes =
        session
            .read(
                tables.stream().map(path -> Read.children(new TablePaths(path).of(LINKS))).toList())
            .iterator();
    Map<String, List<String>> links = new LinkedHashMap<>();
    tables.forEach(path -> links.put(path, pathsOf(Znodes.names(nodes.next()))));
    return links;
  }

  /** The operations that give a restored table the links to itself and to its partners. 1 RTT. */
  public static List<Op> linking(
      Coordinator session, TablePaths table, Collection<String> partners) {
    String root = table.of(LINKS);
    Optional<Znode> there = session.read(List.of(Read.children(root))).get(0);
    Set<String> missing = new TreeSet<>(partners);
    missing.add(table.root());
    pathsOf(Znodes.names(there)).forEach(missing::remove);
    List<Op> ops = new ArrayList<>();
    ops.add(there.isPresent() ? Op.check(root, Op.ANY) : Op.create(root, ""));
    missing.forEach(path -> ops.add(Op.create(linkTo(table, path), "")));
    return ops;
  }

  private static List<String> pathsOf(List<String> links) {
    return links.stream().flatMap(name -> FileNames.tryUnescape(name).stream()).toList();
  }

  /**
   * Records that the table is about to be written together with some tables.
   *
   * @throws EngineException TABLE_IS_READ_ONLY while a restore has yet to fill it
   */
  public void link(List<TransactionGuards> partners) {
    if (linked.containsAll(partners)) {
      return;
    }
    requireFilled();
    String root = tenure.paths().of(LINKS);
    List<String> paths = partners.stream().map(one -> one.tenure.paths().root()).toList();
    List<List<Op>> creations = new ArrayList<>(List.of(List.of(Op.create(root, ""))));
    for (TransactionGuards partner : partners) {
      TablePaths other = partner.tenure.paths();
      Op own = Op.create(linkTo(tenure.paths(), other.root()), "");
      if (!partner.equals(this)) {
        // Both directions at once, because a drop finds the links to a table by the table's own.
        creations.add(List.of(Op.create(other.of(LINKS), "")));
        creations.add(List.of(own, Op.create(linkTo(other, tenure.paths().root()), "")));
      }
      creations.add(List.of(own));
    }
    tenure.pipeline(creations).forEach(Znodes::answered); // refused if they are there
    if (!pathsOf(tenure.require(Read.children(root)).children()).containsAll(paths)) {
      throw tenure
          .replica()
          .error(
              ErrorCode.KEEPER_EXCEPTION,
              "can't create the znodes below %s that a transaction needs; check in"
                  + " system.replicas that the table is writable, and try again",
              root);
    }
    linked.removeIf(one -> one.tenure.ended());
    linked.addAll(partners);
  }

  /**
   * Deletes the links to a table whose last replica has gone, while it still has its own. They stay
   * if the path has a new table or waits for a restore, or if a restore deletes outdated znodes,
   * which it begins with the metadata.
   */
  public static void unlink(Coordinator session, TablePaths table) {
    List<List<Op>> deletions = new ArrayList<>();
    for (String partner : links(session, table)) {
      if (!partner.equals(table.root())) {
        deletions.add(
            List.of(
                Op.check(table.metadata(), Op.ANY),
                Op.checkAbsent(table.replicas()),
                RestoreReservation.absent(table.root()),
                Op.delete(linkTo(new TablePaths(partner), table.root()))));
      }
    }
    if (!deletions.isEmpty()) {
      session.pipeline(deletions).forEach(Znodes::answered);
    }
  }

  private void requireFilled() {
    Optional<RestoreReservation> reserved =
        RestoreReservation.of(tenure.session(), tenure.replica());
    if (reserved.isPresent()) {
      throw tenure
          .replica()
          .error(
              ErrorCode.TABLE_IS_READ_ONLY,
              "the table can't take part in a transaction until replica %s has restored it. If"
                  + " that replica is gone for good, run SYSTEM RESTORE REPLICA here with %s = 1",
              reserved.get().replica(),
              ChangeKeys.COPPICE_ALLOW_ROW_LOSS);
    }
  }

  private static String linkTo(TablePaths table, String path) {
    return table.of(LINKS) + "/" + FileNames.escape(path);
  }

  /** Those of some paths that have no table, and wait for no restore. 2 RTT. */
  public static List<String> dropped(Coordinator session, List<String> paths) {
    if (paths.isEmpty()) {
      return paths;
    }
    // First, because a restore creates the table before its reservation goes.
    Set<String> reserved = RestoreReservation.read(session, paths).keySet();
    List<Optional<Znode>> found =
        session.read(
            paths.stream().map(path -> Read.data(new TablePaths(path).replicas())).toList());
    return IntStream.range(0, paths.size())
        .filter(i -> found.get(i).isEmpty() && !reserved.contains(paths.get(i)))
        .mapToObj(paths::get)
        .toList();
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
      throw refusal("it was opened only for a bulk load");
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
            ("replica %s runs ClickHouse or an earlier release, and would show incomplete"
                    + " transactions; upgrade or drop that replica")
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
