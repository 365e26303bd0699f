package io.coppice.replicated.replica;

import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.Znode;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.queue.VirtualParts;
import io.coppice.replicated.znode.QuorumEntry;
import io.coppice.replicated.znode.QuorumLastParts;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * The inserts that wait for their quorum, as they were at one moment, and the operations that move
 * them on. These require that what was read still holds. Immutable.
 */
public final class Quorums {
  private final TablePaths paths;
  private final Znode last;
  private final Map<PartName, Pending> pending = new TreeMap<>();

  private record Pending(String path, int version, QuorumEntry entry) {}

  /** The questions whose answers {@link #of} takes. */
  public static List<Read> reads(TablePaths paths) {
    return List.of(
        Read.data(paths.quorumLast()),
        Read.data(paths.quorumStatus()),
        Read.children(paths.quorumParallel()));
  }

  /** Reads them. 1 RTT, and one more if parallel ones wait. */
  public static Quorums read(Tenure tenure) {
    return of(tenure, tenure.session().read(reads(tenure.paths())));
  }

  /** As {@link #read}, leaving watches. */
  public static Quorums watch(Tenure tenure) {
    return of(
        tenure,
        tenure.session().read(reads(tenure.paths()).stream().map(tenure::watched).toList()));
  }

  /** By answers that begin with those to {@link #reads}. */
  public static Quorums of(Tenure tenure, List<Optional<Znode>> nodes) {
    return new Quorums(tenure, nodes);
  }

  private Quorums(Tenure tenure, List<Optional<Znode>> nodes) {
    paths = tenure.paths();
    last = nodes.get(0).orElseGet(() -> tenure.require(Read.data(tenure.paths().quorumLast())));
    nodes.get(1).ifPresent(node -> add(paths.quorumStatus(), node));
    Znodes.data(tenure.session(), paths.quorumParallel(), Znodes.names(nodes.get(2)))
        .forEach((name, node) -> add(paths.quorumParallel() + "/" + name, node));
  }

  private void add(String path, Znode node) {
    QuorumEntry entry = QuorumEntry.parse(node.text());
    pending.put(entry.part(), new Pending(path, node.version(), entry));
  }

  /** How many replicas a part waits for; 0 if it does not wait. */
  public int required(PartName part) {
    return pending.containsKey(part) ? pending.get(part).entry().required() : 0;
  }

  /** The part that waits for a sequential quorum. */
  public Optional<PartName> sequential() {
    return pending.values().stream()
        .filter(this::inLine)
        .map(one -> one.entry().part())
        .findFirst();
  }

  private boolean inLine(Pending one) {
    return one.path().equals(paths.quorumStatus());
  }

  /** The last part of each partition that had its sequential quorum. */
  public SortedMap<String, PartName> lastParts() {
    return new TreeMap<>(QuorumLastParts.parse(last.text()).parts());
  }

  private Op setLast(SortedMap<String, PartName> parts) {
    return Op.set(paths.quorumLast(), new QuorumLastParts(parts).text(), last.version());
  }

  /** The node that says that a part will never have its quorum. */
  public static String failure(TablePaths paths, PartName part) {
    return paths.quorumFailed() + "/" + part.text();
  }

  /** What counts a replica among those that have a part, unless its quorum has failed. */
  public List<Op> joining(PartName part, String replica) {
    List<Op> ops = new ArrayList<>(List.of(Op.checkAbsent(failure(paths, part))));
    Pending one = pending.get(part);
    if (one == null) {
      return ops;
    }
    SortedSet<String> replicas = new TreeSet<>(one.entry().replicas());
    replicas.add(replica);
    boolean reached = replicas.size() >= one.entry().required();
    ops.add(
        reached
            ? Op.delete(one.path(), one.version())
            : Op.set(
                one.path(),
                new QuorumEntry(part, one.entry().required(), replicas).text(),
                one.version()));
    if (inLine(one)) {
      // Versions of the status begin anew with each insert; that of the last parts tells them
      // apart.
      SortedMap<String, PartName> parts = lastParts();
      parts.put(part.partition(), part);
      ops.add(reached ? setLast(parts) : Op.check(paths.quorumLast(), last.version()));
    }
    return ops;
  }

  /** What ends the waiting of all parts in a range, and forgets those that had their quorum. */
  public List<Op> ending(PartName range) {
    return ending(List.of(range));
  }

  /** The same for several ranges. */
  public List<Op> ending(List<PartName> ranges) {
    Predicate<PartName> within =
        part -> ranges.stream().anyMatch(range -> VirtualParts.holds(range, part));
    List<Op> ops = new ArrayList<>();
    SortedMap<String, PartName> parts = lastParts();
    boolean changed = parts.values().removeIf(within);
    for (Pending one : pending.values()) {
      if (within.test(one.entry().part())) {
        ops.add(Op.delete(one.path(), one.version()));
        changed |= inLine(one);
      }
    }
    ops.add(changed ? setLast(parts) : Op.check(paths.quorumLast(), last.version()));
    return ops;
  }

  /** Whether a part awaits its quorum, or has missed it. 1 RTT. */
  public static boolean mayAbandonParts(Tenure tenure) {
    TablePaths paths = tenure.paths();
    List<Optional<Znode>> nodes =
        tenure
            .session()
            .read(
                List.of(
                    Read.data(paths.quorumStatus()),
                    Read.children(paths.quorumParallel()),
                    Read.children(paths.quorumFailed())));
    return nodes.get(0).isPresent()
        || nodes.stream().skip(1).anyMatch(node -> !Znodes.names(node).isEmpty());
  }
}
