package io.coppice.replicated.replica;

import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.Znode;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.queue.QueueEntry;
import io.coppice.replicated.queue.VirtualParts;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * The parts that a table had at a DETACH, and those that each replica has detached. A replica
 * detaches only the parts that it has, so an ATTACH needs this record to tell whether it brings all
 * rows back. The znodes are those of {@link AttachedBlocks}, and are deleted with them. Stateless.
 *
 * <pre>
 *   temp/coppice_v1_attached/ORIGIN   the parts, one on each line; created with the log entry
 *     copies-REPLICA                  the parts that the replica has detached, likewise
 * </pre>
 *
 * <p>A DETACH by ClickHouse or an earlier release lists no parts, so every copy passes as complete.
 */
public final class DetachRecord {
  static final String COPIES = "copies-";

  private DetachRecord() {}

  /**
   * Detached parts that only other replicas can attach.
   *
   * @param replicas those that have some of the parts, or have yet to run the DETACH
   * @param superset whether one of them may also have all that this replica has
   * @param merged their copies that have some of the parts. A copy may have further rows
   */
  public record Gap(
      String origin,
      List<PartName> parts,
      List<String> replicas,
      boolean superset,
      List<PartName> merged) {
    /** Whether attaching a copy of this replica would keep another replica from filling the gap. */
    public boolean needsOtherCopyOf(String copyOrigin, PartName copy) {
      return origin.equals(copyOrigin) && merged.stream().anyMatch(other -> !other.disjoint(copy));
    }
  }

  /** The operations that record a DETACH. No part can come into the ranges any more. */
  public static List<Op> creation(Tenure tenure, List<PartName> ranges) {
    if (tenure.replica().shared().isPresent()) {
      return List.of(); // its list of parts says which are detached
    }
    Coordinator session = tenure.session();
    List<QueueEntry> open = openEntries(tenure);
    List<PartName> drops = open.stream().flatMap(entry -> entry.drops().stream()).toList();
    // A merged part has gaps, so its name does not tell whether a replica has all its sources.
    // The parts that a replica still awaits do. The newest come first, in case the list is cut.
    Set<PartName> parts =
        open.stream()
            .filter(entry -> entry.sources().isEmpty())
            .flatMap(entry -> entry.produces().stream())
            .sorted(Comparator.reverseOrder())
            .collect(Collectors.toCollection(LinkedHashSet::new));
    for (PartName range : ranges) {
      tenure.replica().parts().activeIn(range.partition()).forEach(part -> parts.add(part.name()));
    }
    String root = tenure.paths().of(AttachedBlocks.NODE);
    int maxLength = session.requestLimitBytes() / 8 / ranges.size();
    List<Op> ops = new ArrayList<>();
    for (PartName range : ranges) {
      String text =
          text(
              parts.stream()
                  .filter(part -> VirtualParts.holds(range, part))
                  .filter(part -> drops.stream().noneMatch(drop -> VirtualParts.holds(drop, part)))
                  .toList());
      text = text.substring(0, text.lastIndexOf('\n', maxLength) + 1);
      if (!text.isEmpty()) {
        ops.add(Op.create(root + "/" + AttachedBlocks.origin(tenure, range), text));
      }
    }
    if (!ops.isEmpty()) {
      Znodes.each(session, List.of(Op.create(root, "")));
    }
    return ops;
  }

  /** The entries that some replica has not finished, read in the order in which they move. */
  private static List<QueueEntry> openEntries(Tenure tenure) {
    Coordinator session = tenure.session();
    List<Peer> peers = tenure.peers().stream().filter(peer -> !peer.lost()).toList();
    String first =
        TablePaths.name(
            tenure.paths().logEntry(peers.stream().mapToLong(Peer::logPointer).min().orElse(0)));
    String log = tenure.paths().log();
    List<String> unread =
        session.children(log).stream().filter(name -> name.compareTo(first) >= 0).toList();
    List<QueueEntry> entries = new ArrayList<>();
    Znodes.data(session, log, unread)
        .forEach((name, node) -> entries.add(new QueueEntry(name, node.text())));
    peers.forEach(peer -> entries.addAll(peer.queue(session)));
    return entries;
  }

  /** Records the copies of this replica. DROP DETACHED does not change that record. */
  public static void noteCopied(Tenure tenure, String origin) throws IOException {
    String text = text(tenure.replica().registry().notes().partsOf(origin));
    if (text.length() < tenure.session().requestLimitBytes() / 2) {
      Znodes.each(tenure.session(), List.of(Op.create(ownCopies(tenure, origin), text)));
    }
  }

  private static String ownCopies(Tenure tenure, String origin) {
    return tenure
        .paths()
        .of(AttachedBlocks.NODE + "/" + origin + "/" + COPIES + tenure.replica().name());
  }

  /** The ranges and parts that the recorded DETACHes have taken out of the table. */
  public static List<PartName> ranges(Tenure tenure) {
    return current(tenure.session(), tenure.paths()).keySet().stream()
        .map(AttachedBlocks::range)
        .toList();
  }

  /** Leaves out the records from before a FORGET PARTITION, whose block numbers are used again. */
  private static Map<String, Znode> current(Coordinator session, TablePaths paths) {
    Map<String, Znode> records = new LinkedHashMap<>(origins(session, paths, any -> true));
    records.keySet().removeIf(one -> !AttachedBlocks.isCurrent(session, paths, one));
    return records;
  }

  /**
   * Finds the parts of a clone that a missed DETACH has taken, and whose rows no other replica has
   * detached. Returns them by the range of that DETACH.
   */
  public static Map<PartName, List<PartName>> onlyCopies(Tenure tenure, List<PartName> parts) {
    return onlyCopies(
        tenure.session(), tenure.paths(), AttachedBlocks.otherRecorders(tenure), parts);
  }

  /** The same for the parts of any replica that has yet to run the DETACH, beside some others. */
  public static Map<PartName, List<PartName>> onlyCopies(
      Coordinator session, TablePaths paths, List<String> others, List<PartName> parts) {
    Map<PartName, List<PartName>> byRange = new LinkedHashMap<>();
    current(session, paths)
        .forEach(
            (origin, node) -> {
              List<PartName> recorded = parts(node);
              AttachedBlocks attached = new AttachedBlocks(session, paths, origin);
              List<PartName> elsewhere =
                  others.stream()
                      .flatMap(other -> attached.copiesOf(other).orElse(List.of()).stream())
                      .toList();
              List<PartName> missing =
                  without(recorded, elsewhere).stream()
                      .filter(part -> attached.overlapping(part).isEmpty())
                      .toList();
              for (PartName part : parts) {
                // A part that the table had replaced may have rows that were deleted.
                if (VirtualParts.holds(AttachedBlocks.range(origin), part)
                    && missing.stream().anyMatch(one -> !one.disjoint(part))
                    && recorded.stream().noneMatch(one -> !one.equals(part) && one.covers(part))) {
                  byRange
                      .computeIfAbsent(AttachedBlocks.range(origin), any -> new ArrayList<>())
                      .add(part);
                }
              }
            });
    return byRange;
  }

  /** Reads the records of the DETACHes with some ranges. */
  private static Map<String, Znode> origins(
      Coordinator session, TablePaths paths, Predicate<PartName> selected) {
    String root = paths.of(AttachedBlocks.NODE);
    return Znodes.data(
        session,
        root,
        Znodes.names(session.read(List.of(Read.children(root))).get(0)).stream()
            .filter(origin -> selected.test(AttachedBlocks.range(origin)))
            .toList());
  }

  /** What an ATTACH of some partitions would leave out on this replica, for each DETACH. */
  public static List<Gap> gaps(Tenure tenure, Predicate<PartName> selected) throws IOException {
    List<Gap> gaps = new ArrayList<>();
    for (Map.Entry<String, Znode> origin :
        origins(tenure.session(), tenure.paths(), selected).entrySet()) {
      List<PartName> parts = parts(origin.getValue());
      Optional<Znode> own = tenure.session().get(ownCopies(tenure, origin.getKey()));
      List<PartName> copies =
          own.isPresent()
              ? parts(own.get())
              : tenure.replica().registry().notes().partsOf(origin.getKey());
      if (!without(parts, copies).isEmpty()) {
        gap(tenure, origin.getKey(), parts, copies).ifPresent(gaps::add);
      }
    }
    return gaps;
  }

  /** Empty if the parts are attached again, or if no other replica has them either. */
  private static Optional<Gap> gap(
      Tenure tenure, String origin, List<PartName> parts, List<PartName> copies) {
    AttachedBlocks attached = new AttachedBlocks(tenure, origin);
    List<PartName> detached =
        parts.stream().filter(part -> attached.overlapping(part).isEmpty()).sorted().toList();
    List<PartName> missing = without(detached, copies);
    List<String> replicas = new ArrayList<>();
    List<PartName> merged = new ArrayList<>();
    boolean superset = false;
    for (String other : AttachedBlocks.otherRecorders(tenure)) {
      List<PartName> theirs = attached.copiesOf(other).orElse(parts);
      List<PartName> lacking = without(detached, theirs);
      if (!attached.isDone(other) && !lacking.containsAll(missing)) {
        replicas.add(other);
        superset |= missing.containsAll(lacking);
        theirs.stream()
            .filter(copy -> !missing.stream().allMatch(copy::disjoint))
            .forEach(merged::add);
      }
    }
    return replicas.isEmpty()
        ? Optional.empty()
        : Optional.of(new Gap(origin, missing, replicas, superset, merged));
  }

  /** The parts that share no block with any copy. */
  static List<PartName> without(List<PartName> parts, List<PartName> copies) {
    return parts.stream().filter(part -> copies.stream().allMatch(part::disjoint)).toList();
  }

  static List<PartName> parts(Znode node) {
    return Replica.partNames(node.text().lines().toList());
  }

  private static String text(Collection<PartName> parts) {
    return parts.stream().map(part -> part.text() + "\n").collect(Collectors.joining());
  }
}
