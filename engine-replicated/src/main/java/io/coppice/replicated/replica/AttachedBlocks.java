package io.coppice.replicated.replica;

import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.Znode;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.log.Action;
import io.coppice.replicated.queue.Activity;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The blocks of one DETACH that have been attached again, on any replica. ClickHouse and earlier
 * releases do not read these znodes, and delete them with the table.
 *
 * <pre>
 *   temp/coppice_v1_attached/ORIGIN
 *     part-N          the part's new name, a space and its detached name; created by its commit
 *     done-REPLICA    the replica has no copy from this DETACH, and will make none
 * </pre>
 *
 * <p>A commit creates the next N, so it is refused unless it has seen all earlier ones. The znodes
 * are deleted when all replicas are done. A part that was fetched or copied to {@code detached/}
 * gets an origin of its own when it is attached. Confined to one thread.
 */
public final class AttachedBlocks {
  /** The parent of all origins, below the table's path. */
  public static final String NODE = "temp/coppice_v1_attached";

  private static final String PART = "part-";
  private static final String DONE = "done-";
  private static final String OWN = ".copy-";

  private final String directory;
  private final List<PartName> attached = new ArrayList<>();
  private final List<PartName> newNames = new ArrayList<>();
  private final List<PartName> recorded;
  private final Map<String, Znode> children;
  private int next;
  private long firstZxid = Long.MAX_VALUE;

  /** Reads those of an origin, and creates its znode. */
  public AttachedBlocks(Tenure tenure, String origin) {
    this(tenure.session(), tenure.paths(), created(tenure, origin));
  }

  /** Only reads those of an origin. */
  AttachedBlocks(Coordinator session, TablePaths paths, String origin) {
    directory = NODE + "/" + origin;
    String path = paths.of(directory);
    recorded = session.get(path).map(DetachRecord::parts).orElse(List.of());
    children = Znodes.data(session, path);
    for (Map.Entry<String, Znode> child : children.entrySet()) {
      if (child.getKey().startsWith(PART)) {
        Znode node = child.getValue();
        String[] names = node.text().split(" ", 2);
        newNames.add(PartName.parse(names[0]));
        attached.add(PartName.parse(names[1]));
        next = Math.max(next, Integer.parseInt(child.getKey().substring(PART.length())) + 1);
        firstZxid = Math.min(firstZxid, node.createdZxid());
      }
    }
  }

  private static String created(Tenure tenure, String origin) {
    String root = tenure.paths().of(NODE);
    Znodes.each(tenure.session(), List.of(Op.create(root, ""), Op.create(root + "/" + origin, "")));
    return origin;
  }

  /**
   * Names a DETACH alike on all replicas. Block numbers begin anew after a restore, so the name has
   * the time at which their counter was created.
   */
  public static String origin(Tenure tenure, PartName range) {
    return origin(tenure.session(), tenure.paths(), range);
  }

  private static String origin(Coordinator session, TablePaths paths, PartName range) {
    return range
        + "."
        + session.get(paths.blockNumbers(range.partition())).map(Znode::createdMillis).orElse(0L);
  }

  /** The origin of a part that no DETACH has made. The text {@code unique} has no dot. */
  static String ownOrigin(PartName part, String unique) {
    return part + OWN + unique;
  }

  /** Whether an origin stands for one directory, and not for a DETACH. */
  public static boolean isOwn(String origin) {
    return origin.contains(OWN);
  }

  /** Whether an origin is known, and its block numbers have not been used again since. */
  public static boolean isCurrent(Tenure tenure, String origin) {
    return isCurrent(tenure.session(), tenure.paths(), origin);
  }

  static boolean isCurrent(Coordinator session, TablePaths paths, String origin) {
    return !origin.isEmpty()
        && !isOwn(origin)
        && origin.equals(origin(session, paths, range(origin)));
  }

  /** The range or the part that a DETACH has named. */
  static PartName range(String origin) {
    return PartName.parse(origin.substring(0, origin.lastIndexOf('.')));
  }

  /** Reads the detached name of an attached part; empty if none is recorded. */
  public static Optional<PartName> detachedName(Tenure tenure, PartName part) {
    String root = tenure.paths().of(NODE);
    String prefix = part.text() + " ";
    return Znodes.names(tenure.session().read(List.of(Read.children(root))).get(0)).stream()
        .filter(origin -> origin.startsWith(part.partition() + "_"))
        .flatMap(origin -> Znodes.data(tenure.session(), root + "/" + origin).values().stream())
        .map(Znode::text)
        .filter(text -> text.startsWith(prefix))
        .findFirst()
        .map(text -> PartName.parse(text.substring(prefix.length())));
  }

  /** Reads whether a part was attached from a copy of some origin. */
  public static boolean isFrom(Tenure tenure, String origin, PartName part) {
    return !origin.isEmpty()
        && Znodes.data(tenure.session(), tenure.paths().of(NODE + "/" + origin)).values().stream()
            .anyMatch(node -> node.text().startsWith(part.text() + " "));
  }

  /** The detached names of the attached parts that share blocks with a copy, by first block. */
  public List<PartName> overlapping(PartName copy) {
    return attached.stream()
        .filter(one -> !one.disjoint(copy))
        .sorted(Comparator.comparingLong(PartName::minBlock))
        .toList();
  }

  /** The parts that a replica has detached; empty if it has not recorded them. */
  Optional<List<PartName>> copiesOf(String replica) {
    return Optional.ofNullable(children.get(DetachRecord.COPIES + replica))
        .map(DetachRecord::parts);
  }

  boolean isDone(String replica) {
    return children.containsKey(DONE + replica);
  }

  /** Whether all rows of a copy were attached. */
  public boolean cover(PartName copy) {
    return coverEachBlock(copy)
        || children.entrySet().stream()
            .filter(child -> !recorded.isEmpty() && child.getKey().startsWith(DetachRecord.COPIES))
            .map(child -> DetachRecord.parts(child.getValue()))
            .filter(copies -> DetachRecord.without(recorded, copies).isEmpty())
            .map(copies -> copies.stream().filter(one -> !one.disjoint(copy)).toList())
            .anyMatch(same -> !same.isEmpty() && attached.containsAll(same));
  }

  /** A gap may be a part that a replica lacked, unless that replica had all recorded parts. */
  private boolean coverEachBlock(PartName copy) {
    long missing = copy.minBlock();
    for (PartName one : overlapping(copy)) {
      if (one.minBlock() <= missing) {
        missing = Math.max(missing, one.maxBlock() + 1);
      }
    }
    return missing > copy.maxBlock();
  }

  /** Whether a part of the table has rows that an earlier statement has attached. */
  public boolean areIn(PartName part) {
    return newNames.stream().anyMatch(one -> !one.disjoint(part));
  }

  /** Reads whether the table has lost a part since one of these was attached. */
  public boolean mayBeLost(Tenure tenure) {
    Optional<Znode> losses =
        tenure.session().read(List.of(LostPartCount.total(tenure.paths()))).get(0);
    return Znodes.number(losses) > 0 && losses.orElseThrow().modifiedZxid() > firstZxid;
  }

  /** The id that the commit of a copy must create, and the text after the part's new name. */
  public Map<String, String> recording(PartName copy) {
    return Map.of(directory + "/" + PART + next, " " + copy);
  }

  /** Notes that such a commit has succeeded. */
  public void recorded(PartName copy) {
    attached.add(copy);
    next++;
  }

  /** Says which origins this replica is done with, and deletes those that all are done with. */
  public static void trim(Tenure tenure) throws IOException {
    Coordinator session = tenure.session();
    Replica replica = tenure.replica();
    if (replica.stopped().contains(Activity.PULLING_REPLICATION_LOG)) {
      return;
    }
    String root = tenure.paths().of(NODE);
    List<String> origins = session.children(root);
    tenure.log().pull(); // it has their DETACHes afterwards
    if (!tenure
        .log()
        .isThrough(entry -> entry.action() instanceof Action.DropRange drop && drop.detach())) {
      return;
    }
    Set<String> held = replica.registry().notes().prune();
    List<String> paths =
        origins.stream().filter(one -> !held.contains(one)).map(one -> root + "/" + one).toList();
    List<String> awaited = otherRecorders(tenure).stream().map(name -> DONE + name).toList();
    String own = DONE + replica.name();
    Znodes.each(
        session,
        having(session, paths, names -> !names.contains(own)).stream()
            .map(path -> Op.create(path + "/" + own, ""))
            .toList());
    for (String path : having(session, paths, names -> names.containsAll(awaited))) {
      // The rest goes at once: a replica would not come back to say again that it is done.
      Map<Boolean, List<Op>> ofParts =
          Znodes.deletion(session, List.of(path)).stream()
              .collect(Collectors.partitioningBy(op -> op.path().startsWith(path + "/" + PART)));
      Znodes.each(session, ofParts.get(true));
      if (!ofParts.get(false).isEmpty()) {
        Znodes.answered(session.multi(ofParts.get(false)));
      }
    }
  }

  /** The other replicas that say when they are done. ClickHouse and releases up to 0.4 do not. */
  static List<String> otherRecorders(Tenure tenure) {
    return tenure.others().stream()
        .filter(peer -> peer.mark().filter(mark -> mark.droppedIds() && !mark.loader()).isPresent())
        .map(Peer::name)
        .toList();
  }

  private static List<String> having(
      Coordinator session, List<String> paths, Predicate<List<String>> children) {
    List<Optional<Znode>> nodes = session.read(paths.stream().map(Read::children).toList());
    return IntStream.range(0, paths.size())
        .filter(i -> children.test(Znodes.names(nodes.get(i))))
        .mapToObj(paths::get)
        .toList();
  }
}
