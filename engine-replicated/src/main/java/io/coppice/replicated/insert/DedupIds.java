package io.coppice.replicated.insert;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.MultiResult.Committed;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.Znode;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.queue.VirtualParts;
import io.coppice.replicated.replica.Replica;
import io.coppice.replicated.replica.ReplicaSettings;
import io.coppice.replicated.replica.TablePaths;
import io.coppice.replicated.replica.Tenure;
import io.coppice.replicated.replica.Znodes;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The ids by which rows are deduplicated. Each is a znode, named here by its path below the
 * table's, that holds the name of the part that the rows went into, and maybe a {@link BlockNote}.
 * Only the coordinator says whether one is there: there is no cache to be wrong. Stateless.
 */
public final class DedupIds {
  /** The values of {@code insert_deduplication_version}. */
  public enum Version {
    /** By the files of each partition's part, in {@code blocks}: ClickHouse until 2025. */
    OLD_SEPARATE_HASHES,
    /** Both are looked for and written. */
    COMPATIBLE_DOUBLE_HASHES,
    /** By the rows of the whole block, in {@code deduplication_hashes}. */
    NEW_UNIFIED_HASH,
    /**
     * One id by the sorted rows of each partition, in {@code deduplication_hashes}, and those that
     * older replicas need. A gathered insert is known by its whole block and has both ids, because
     * {@code async_blocks} has a longer window.
     */
    AUTO
  }

  /** Stands for the partition in the id of rows that a retry may put into another. */
  public static final String ANY_PARTITION = "any";

  private static final String GATHERED = "async_blocks/";

  private DedupIds() {}

  /**
   * The ids of the rows that one insert has for one partition.
   *
   * @param gathered whether it is an asynchronous insert
   * @param separate its id in the old scheme
   * @param unified that in the new one
   */
  public static List<String> of(
      ReplicaSettings settings,
      Version version,
      boolean gathered,
      String separate,
      String unified) {
    if (settings.classic()) {
      return List.of("blocks/" + separate);
    }
    String old = (gathered ? GATHERED : "blocks/") + separate;
    return switch (version) {
      case OLD_SEPARATE_HASHES -> List.of(old);
      case COMPATIBLE_DOUBLE_HASHES, AUTO -> List.of(old, unified(unified));
      case NEW_UNIFIED_HASH -> List.of(unified(unified));
    };
  }

  /**
   * The ids of a part: those that its commit writes, and those that it only looks for.
   *
   * @param notes of the written ids that have one
   * @param claimant present if the part passes {@link StaleIds}
   */
  public record Ids(
      List<String> written,
      List<String> former,
      Map<String, BlockNote> notes,
      Optional<StaleIds.Claimant> claimant) {
    /** Those of rows that are not deduplicated. */
    public static final Ids NONE = new Ids(List.of(), List.of());

    /** No id is listed twice: a transaction cannot require the absence of one that it creates. */
    public Ids {
      written = written.stream().distinct().toList();
      Set<String> seen = new HashSet<>(written);
      former = former.stream().filter(seen::add).toList();
    }

    public Ids(List<String> written, List<String> former) {
      this(written, former, Map.of(), Optional.empty());
    }

    /** These ids with one note in all that are written. */
    public Ids noting(Optional<BlockNote> note) {
      Map<String, BlockNote> all = new HashMap<>();
      note.ifPresent(one -> written.forEach(id -> all.put(id, one)));
      return new Ids(written, former, all, claimant);
    }

    /** The written ones, then the former ones. */
    public List<String> all() {
      return Stream.concat(written.stream(), former.stream()).toList();
    }

    /** The ids of two inserts that share a part. */
    public Ids and(Ids other) {
      Map<String, BlockNote> all = new HashMap<>(other.notes);
      all.putAll(notes);
      return new Ids(
          Stream.concat(written.stream(), other.written.stream()).toList(),
          Stream.concat(former.stream(), other.former.stream()).toList(),
          all,
          Optional.empty());
    }
  }

  /** The ids of rows that have no id by partition, for a replica as its shard is now. */
  public static Ids of(
      Replica replica, Version version, boolean gathered, String separate, String unified) {
    return of(replica, version, gathered, separate, unified, List.of());
  }

  /**
   * The ids for a replica as its shard is now. {@link Version#AUTO} still looks for the ids that it
   * no longer writes, so a retry is known after an upgrade.
   *
   * @param byPartition the id of the partition's sorted rows, and then others that these rows may
   *     have been stored under; none if only the token or the whole block identifies them
   */
  public static Ids of(
      Replica replica,
      Version version,
      boolean gathered,
      String separate,
      String unified,
      List<String> byPartition) {
    List<String> ids = of(replica.settings(), version, gathered, separate, unified);
    if (ids.size() == 1) {
      return new Ids(ids, List.of());
    }
    if (version == Version.AUTO && !gathered && replica.allCurrent()) {
      return ofGrouped(replica, version, unified, byPartition)
          .and(new Ids(List.of(), ids.subList(0, 1)));
    }
    List<String> former = new ArrayList<>();
    for (String id : byPartition) {
      former.add(unified(id));
      if (gathered) {
        former.add(GATHERED + id); // for withoutOtherBlocks
      }
    }
    return new Ids(ids, former);
  }

  /** The ids of an insert for which {@link #unifiedSuffices}; see {@link #of} for the arguments. */
  public static Ids ofGrouped(
      Replica replica, Version version, String unified, List<String> byPartition) {
    List<String> block = List.of(unified(unified));
    if (version != Version.AUTO || byPartition.isEmpty()) {
      return new Ids(block, List.of());
    }
    List<String> own = byPartition.stream().map(DedupIds::unified).toList();
    Ids ids = new Ids(own.subList(0, 1), own);
    return ids.and(
        replica.shard().allReadPartitionIds()
            ? new Ids(List.of(), block)
            : new Ids(block, List.of()));
  }

  /**
   * The ids of a gathered insert, without those that other gathered inserts have written. It looks
   * for its ids by partition only to know the retry of an insert that was not gathered. The id of
   * another gathered block can equal one of these, and that block is a different insert.
   *
   * @param known ids that a commit has found
   */
  public static Ids withoutOtherBlocks(Ids ids, Set<String> known) {
    return new Ids(
        ids.written(),
        ids.former().stream()
            .filter(id -> !known.contains(GATHERED + TablePaths.name(id)))
            .toList(),
        ids.notes(),
        ids.claimant());
  }

  /** Whether an insert needs no id that comes from the files of a part of its own. */
  public static boolean unifiedSuffices(Replica replica, Version version) {
    return !replica.settings().classic()
        && (version == Version.NEW_UNIFIED_HASH
            || (version == Version.AUTO && replica.allCurrent() && !replica.shard().hasOldIds()));
  }

  /** The path of an id in the new scheme. */
  public static String unified(String id) {
    return "deduplication_hashes/" + id;
  }

  /**
   * The operations that forget the ids of the rows in a range, for the transaction that takes these
   * away. That includes their ids on the shards that they were moved from. Where they are too many
   * for one request, the transaction leaves them to {@link DroppedIds#deleteAfter}. If a replica
   * would trust them meanwhile, the oldest are forgotten here and now instead.
   */
  public static List<Op> forgetting(Tenure tenure, PartName range) {
    return forgetting(tenure, List.of(range)).orElseThrow();
  }

  /** The same for ranges. It is empty, and forgets nothing, if several have too many ids. */
  public static Optional<List<Op>> forgetting(Tenure tenure, List<PartName> ranges) {
    return forgetting(tenure, ranges, true);
  }

  /**
   * The operations of a DETACH, which leave the ids to {@link DroppedIds} so that an ATTACH can
   * keep them. Empty if they must be forgotten at once.
   */
  public static Optional<List<Op>> suspending(Tenure tenure, List<PartName> ranges) {
    if (tenure.replica().settings().classic()
        || !DroppedIds.isKnownToAll(tenure.session(), tenure.paths())) {
      return Optional.empty();
    }
    List<MovedParts.Origin> origins = origins(tenure, ranges);
    // A merged part can span this one later, and would then take over its origins.
    if (origins.size() > ranges.size() && !ranges.stream().allMatch(VirtualParts::range)) {
      return Optional.empty();
    }
    Found found = findDropped(tenure.session(), origins);
    return found.changes().isEmpty() || found.versions().size() > 1
        ? Optional.empty()
        : Optional.of(
            found.guarded(DroppedIds.noting(tenure.session(), tenure.paths(), origins, true), 0));
  }

  /**
   * As {@link #forgetting(Tenure, List)}, for ranges that may have rows.
   *
   * @param forced whether ids may be forgotten before their rows go
   * @throws EngineException LIMIT_EXCEEDED if that is needed, and not forced
   */
  public static Optional<List<Op>> forgetting(
      Tenure tenure, List<PartName> ranges, boolean forced) {
    List<MovedParts.Origin> origins = origins(tenure, ranges);
    Found found = findDropped(tenure.session(), origins);
    if (tenure.pieces(found.changes()).size() <= 1) {
      return Optional.of(found.guarded(found.changes(), 0));
    }
    if (ranges.size() > 1) {
      return Optional.empty();
    }
    if (!found.versions().keySet().stream()
        .allMatch(table -> DroppedIds.isKnownToAll(tenure.session(), table))) {
      if (!forced) {
        throw tooMany(tenure, ranges.get(0), found);
      }
      return Optional.of(commitAllButNewest(tenure, found));
    }
    List<Op> notes = new ArrayList<>();
    for (TablePaths table : found.versions().keySet()) {
      notes.addAll(DroppedIds.noting(tenure.session(), table, origins, false));
    }
    return Optional.of(found.guarded(notes, 0));
  }

  /** Refuses a drop of several partitions before its first commit, if a later one would be. */
  public static void requireForgettable(Tenure tenure, List<String> partitions) {
    if (!DroppedIds.isKnownToAll(tenure.session(), tenure.paths())) {
      requireEachFits(tenure, whole(partitions));
    }
  }

  private static void requireEachFits(Tenure tenure, List<PartName> ranges) {
    Found found = findDropped(tenure.session(), origins(tenure, ranges));
    if (tenure.pieces(found.changes()).size() <= 1) {
      return;
    }
    if (ranges.size() == 1) {
      throw tooMany(tenure, ranges.get(0), found);
    }
    requireEachFits(tenure, ranges.subList(0, ranges.size() / 2));
    requireEachFits(tenure, ranges.subList(ranges.size() / 2, ranges.size()));
  }

  private static EngineException tooMany(Tenure tenure, PartName range, Found found) {
    return tenure
        .replica()
        .error(
            ErrorCode.LIMIT_EXCEEDED,
            "can't remove rows of partition %s: while a replica runs ClickHouse or an"
                + " earlier release, their %d deduplication ids must be removed in one ZooKeeper"
                + " transaction, and they do not fit. Try again when the ids have left the"
                + " deduplication window; with a ClickHouse replica, that may need newer inserts"
                + " into other partitions. With %s = 1 the ids are removed in steps. If the"
                + " statement then fails, repeat the statement before any insert is retried,"
                + " because a retried insert's rows would count twice",
            range.partition(),
            found.changes().size(),
            ChangeKeys.COPPICE_ALLOW_ROW_LOSS);
  }

  /**
   * As {@link #forgetting}, for a part that no statement has dropped. {@link ClaimZnodes} stay:
   * they name block 0, but guard the rows of other parts too. Where the ids are too many for one
   * request, the oldest are forgotten here and now.
   */
  public static List<Op> forgettingAbandoned(Tenure tenure, PartName part) {
    return commitAllButNewest(tenure, findIds(tenure.session(), origins(tenure, List.of(part))));
  }

  /** Returns the changes that are left, which fit in one request. */
  private static List<Op> commitAllButNewest(Tenure tenure, Found found) {
    Map<Boolean, List<Op>> byDeleting =
        found.changes().stream()
            .collect(Collectors.partitioningBy(op -> op.kind() == Op.Kind.DELETE));
    List<List<Op>> pieces = new ArrayList<>(tenure.pieces(byDeleting.get(true)));
    Collections.reverse(pieces);
    pieces.addAll(0, tenure.pieces(byDeleting.get(false)));
    int done = 0;
    while (done < pieces.size() - 1
        && tenure.multi(found.guarded(pieces.get(done), done)) instanceof Committed) {
      done++;
    }
    // If some are left over, another has come between: the last piece that was tried says so again.
    return found.guarded(pieces.isEmpty() ? List.of() : pieces.get(done), done);
  }

  private static List<MovedParts.Origin> origins(Tenure tenure, List<PartName> ranges) {
    List<MovedParts.Origin> origins = new ArrayList<>();
    ranges.forEach(
        range -> origins.add(new MovedParts.Origin(0, range, tenure.paths(), Long.MAX_VALUE)));
    origins.addAll(MovedParts.within(tenure.session(), tenure.paths(), ranges));
    return origins;
  }

  /**
   * As {@link #forgettingAbandoned}, for a part that is lost. The ids of other parts of the same
   * commit are first written again, so that their version tells a retry of the loss: twice within
   * its group, and else once. Only a drop does the same. The lost part's id may be the only one
   * that a retry has, so it then names another part of the group, and stays as long as that does.
   */
  public static List<Op> forgettingLost(Tenure tenure, PartName lost) {
    Coordinator session = tenure.session();
    List<MovedParts.Origin> origins = origins(tenure, List.of(lost));
    for (TablePaths table : origins.stream().map(MovedParts.Origin::table).distinct().toList()) {
      List<MovedParts.Origin> parts =
          origins.stream().filter(one -> one.table().equals(table)).toList();
      List<String> listed = list(session, table).stream().filter(id -> !isClaim(id)).toList();
      List<Op> marks = marks(table, Znodes.data(session, table.root(), listed), parts);
      for (List<Op> piece : tenure.pieces(marks)) {
        if (!(tenure.multi(piece) instanceof Committed)) {
          throw Znodes.overtaken("mark the deduplication ids beside the lost part " + lost);
        }
      }
    }
    return forgettingAbandoned(tenure, lost);
  }

  private static List<Op> marks(
      TablePaths table, Map<String, Znode> all, List<MovedParts.Origin> lost) {
    Map<String, Znode> ids = CompanionIds.ofGroups(all);
    ids.entrySet().removeIf(id -> standsAlone(id.getKey(), id.getValue()));
    Set<Group> struck = new HashSet<>();
    Map<Group, String> survivors = new LinkedHashMap<>();
    ids.forEach(
        (id, node) -> {
          if (names(node, lost)) {
            struck.add(Group.of(id, node));
          } else {
            survivors.put(Group.of(id, node), node.text());
          }
        });
    Set<Long> commits = struck.stream().map(Group::zxid).collect(Collectors.toSet());
    List<Op> marks = new ArrayList<>();
    List<Op> renames = new ArrayList<>();
    ids.forEach(
        (id, node) -> {
          Group group = Group.of(id, node);
          if (commits.contains(group.zxid()) && survivors.containsKey(group)) {
            int version = node.version();
            while (version < (struck.contains(group) ? 2 : 1)) {
              marks.add(Op.set(table.of(id), node.text(), version++));
            }
            if (names(node, lost)) {
              renames.add(Op.set(table.of(id), survivors.get(group), version));
            }
          }
        });
    marks.addAll(renames); // last, so that an interrupted call finds the same groups again
    return marks;
  }

  /**
   * The parts among which a retry may divide rows in another way: those of one commit, and for a
   * transaction those whose ids have the same partition.
   */
  private record Group(long zxid, String partition) {
    static Group of(String id, Znode node) {
      return new Group(node.createdZxid(), isOfTransaction(node) ? partitionOf(id) : "");
    }
  }

  /**
   * Whether every retry has the same rows for an id, so that it can bring the id's part back alone.
   * Such parts share a commit only to store a token whole.
   */
  private static boolean standsAlone(String id, Znode node) {
    return !partitionOf(id).equals(ANY_PARTITION)
        && !isOfTransaction(node)
        && BlockNote.in(node.text()).filter(note -> !note.whole()).isPresent();
  }

  private static boolean isOfTransaction(Znode id) {
    return !BlockNote.holderIn(id.text()).equals(BlockNote.partIn(id.text()));
  }

  private static boolean isClaim(String id) {
    return id.startsWith(TablePaths.CLAIMS + "/") || ClaimZnodes.isSizes(id);
  }

  /**
   * Whether the table knows only some parts of a block, and has removed ids since it took these.
   * Without a removal, an attempt was interrupted. Usually 1 RTT.
   */
  public static boolean hasForgottenSome(Tenure tenure, List<Ids> given) {
    List<Ids> parts = new StaleIds(tenure).pass(given);
    Map<String, Znode> known =
        DroppedIds.readLive(
            tenure,
            parts.stream()
                .flatMap(ids -> ids.all().stream())
                .filter(id -> !isClaim(id))
                .distinct()
                .toList());
    if (known.isEmpty()
        || parts.stream().allMatch(ids -> ids.all().stream().anyMatch(known::containsKey))) {
      return false;
    }
    // Parts without this note commit one by one, so the moving window says nothing about them.
    boolean together =
        known.values().stream()
            .flatMap(id -> BlockNote.in(id.text()).stream())
            .anyMatch(BlockNote::whole);
    String changed =
        together || tenure.replica().settings().classic()
            ? tenure.paths().blocks()
            : tenure.paths().of("alter_partition_version");
    long removal = tenure.session().get(changed).map(Znode::modifiedZxid).orElse(0L);
    return known.values().stream().anyMatch(id -> id.createdZxid() < removal);
  }

  /** Whether a part of an id's group is lost. */
  static boolean isOfPartlyLostGroup(Znode id) {
    return id.version() > 1;
  }

  /** Whether another part of the commit that wrote an id is lost. */
  public static boolean isOfPartlyLost(Znode id) {
    return id.version() > 0;
  }

  /** Forgets the ids that other shards have for the rows of a table that is being dropped. */
  public static void forgetMoved(Coordinator session, TablePaths table) {
    List<MovedParts.Origin> origins = MovedParts.all(session, table);
    for (int attempt = 0; attempt < Znodes.MOST_ATTEMPTS; attempt++) {
      Found found = findDropped(session, origins);
      if (found.changes().isEmpty()) {
        return;
      }
      found.commitInPieces(session);
    }
    throw Znodes.overtaken("forget the deduplication ids of the rows of " + table.root());
  }

  /**
   * What deletes the ids that some partitions have now; empty if they have none. It stops where
   * another drop has come between.
   *
   * @param alsoMoved tells those that also lose the ids of rows which have moved to another shard
   */
  public static Optional<Consumer<Coordinator>> deletionIn(
      Tenure tenure, List<String> partitions, Predicate<String> alsoMoved) {
    if (partitions.isEmpty()) {
      return Optional.empty();
    }
    List<MovedParts.Origin> moved =
        partitions.stream().allMatch(alsoMoved)
            ? List.of()
            : MovedParts.elsewhere(tenure.session(), tenure.paths());
    Map<String, List<PartName>> kept =
        moved.stream()
            .map(MovedParts.Origin::part)
            .filter(part -> !alsoMoved.test(part.partition()))
            .sorted(Comparator.comparingLong(PartName::minBlock))
            .collect(Collectors.groupingBy(PartName::partition));
    List<PartName> ranges = new ArrayList<>();
    for (String id : partitions) {
      ranges.addAll(kept.containsKey(id) ? around(id, kept.get(id)) : whole(List.of(id)));
    }
    Found found = findDropped(tenure.session(), origins(tenure, ranges));
    return found.changes().isEmpty() ? Optional.empty() : Optional.of(found::commitInPieces);
  }

  /**
   * The blocks of a partition outside some sorted parts. They are named like parts, since a range
   * would take all claims along.
   */
  static List<PartName> around(String partition, List<PartName> parts) {
    long level = PartName.LEGACY_MAX_LEVEL - 1;
    List<PartName> gaps = new ArrayList<>();
    long next = 0;
    for (PartName part : parts) {
      if (next < part.minBlock()) {
        gaps.add(new PartName(partition, next, part.minBlock() - 1, level));
      }
      next = Math.max(next, part.maxBlock() + 1);
    }
    gaps.add(new PartName(partition, next, Long.MAX_VALUE, level));
    return gaps;
  }

  private static List<PartName> whole(List<String> partitions) {
    return partitions.stream()
        .map(id -> new PartName(id, 0, Long.MAX_VALUE, PartName.MAX_LEVEL))
        .toList();
  }

  /** The paths of the ids that name a part. */
  static List<String> naming(Tenure tenure, PartName part) {
    return findIds(tenure.session(), origins(tenure, List.of(part))).changes().stream()
        .map(Op::path)
        .toList();
  }

  /** Whether an id still names one of these parts. */
  static boolean anyLeft(Coordinator session, List<MovedParts.Origin> origins) {
    return !findIds(session, origins).changes().isEmpty();
  }

  /**
   * The ids of some parts.
   *
   * @param changes that forget them; the newest of a table are deleted first
   * @param versions of each table's {@code blocks}, before its ids were read
   */
  record Found(List<Op> changes, Map<TablePaths, Integer> versions) {
    /** Stops when another change of the ids has come between. */
    void commitInPieces(Coordinator session) {
      int done = 0;
      for (List<Op> piece : Op.split(changes, session.requestLimitBytes() / 2)) {
        if (!(Znodes.answered(session.multi(guarded(piece, done++))) instanceof Committed)) {
          break;
        }
      }
    }

    /** Some of the deletions, after so many transactions with others. */
    List<Op> guarded(List<Op> piece, int done) {
      List<Op> ops = new ArrayList<>();
      versions.forEach((table, version) -> ops.add(Op.set(table.blocks(), "", version + done)));
      ops.addAll(piece);
      return ops;
    }
  }

  /**
   * The ids and claims that a table has in the partitions of some parts.
   *
   * @param allPaths also those of other partitions
   */
  private record Listing(
      TablePaths table,
      Map<String, Znode> nodes,
      List<MovedParts.Origin> parts,
      Set<String> allPaths) {
    boolean isIdOfParts(String id) {
      return !isClaim(id) && names(nodes.get(id), parts);
    }

    List<Op> deleting(Predicate<String> wanted) {
      return nodes.keySet().stream()
          .filter(wanted)
          .sorted(Comparator.comparingLong(id -> -nodes.get(id).createdZxid()))
          .map(id -> Op.delete(table.of(id)))
          .toList();
    }

    /**
     * A drop must leave what guards the rows of other parts: their claims, and the ids of their
     * group, as in {@link #forgettingLost}.
     */
    List<Op> dropping() {
      Map<String, Znode> grouped = new TreeMap<>(nodes);
      // ATTACH PARTITION FROM also commits parts together, but these may come back alone.
      grouped
          .keySet()
          .removeIf(
              id -> isClaim(id) || !(id.startsWith(unified("")) || CompanionIds.isCompanion(id)));
      List<Op> ops = new ArrayList<>(marks(table, grouped, parts));
      Set<String> claims = claimsOfEmptiedPartitions();
      ops.addAll(handingOver(claims));
      Set<String> kept = ops.stream().map(Op::path).collect(Collectors.toSet());
      ops.addAll(
          deleting(id -> (claims.contains(id) || isIdOfParts(id)) && !kept.contains(table.of(id))));
      return ops;
    }

    private Set<String> claimsOfEmptiedPartitions() {
      Set<String> filled =
          nodes.keySet().stream()
              .filter(id -> !isClaim(id) && !isIdOfParts(id))
              .map(id -> partitionIn(nodes.get(id)))
              .collect(Collectors.toSet());
      Map<String, Long> emptied = new HashMap<>();
      parts.stream()
          .filter(one -> VirtualParts.range(one.part()) || !filled.contains(one.part().partition()))
          .forEach(one -> emptied.merge(one.part().partition(), one.zxid(), Math::max));
      return nodes.keySet().stream()
          .filter(DedupIds::isClaim)
          .filter(
              id ->
                  nodes.get(id).createdZxid()
                      < emptied.getOrDefault(partitionIn(nodes.get(id)), 0L))
          .collect(Collectors.toCollection(TreeSet::new));
    }

    /** Makes each claim for any partition name another one, if that has ids which it may guard. */
    private List<Op> handingOver(Set<String> claims) {
      Map<String, Long> newest = new TreeMap<>();
      nodes.forEach(
          (id, node) -> {
            if (!isClaim(id) && partitionOf(id).equals(ANY_PARTITION)) {
              newest.merge(partitionIn(node), node.createdZxid(), Math::max);
            }
          });
      parts.forEach(one -> newest.remove(one.part().partition()));
      List<Op> ops = new ArrayList<>();
      for (String id : claims) {
        Znode claim = nodes.get(id);
        if (partitionOf(id).equals(ANY_PARTITION)) {
          newest.keySet().stream()
              .filter(other -> newest.get(other) > claim.createdZxid())
              .filter(other -> ClaimZnodes.mayGuard(id, other, allPaths))
              .findFirst()
              .map(other -> other + claim.text().substring(partitionIn(claim).length()))
              .ifPresent(text -> ops.add(Op.set(table.of(id), text, claim.version())));
        }
      }
      return ops;
    }

    private static String partitionIn(Znode id) {
      return id.text().split("_", 2)[0];
    }
  }

  static Found findDropped(Coordinator session, List<MovedParts.Origin> origins) {
    return find(session, origins, Listing::dropping);
  }

  private static Found findIds(Coordinator session, List<MovedParts.Origin> origins) {
    return find(session, origins, listing -> listing.deleting(listing::isIdOfParts));
  }

  private static Found find(
      Coordinator session, List<MovedParts.Origin> origins, Function<Listing, List<Op>> changing) {
    Map<TablePaths, List<MovedParts.Origin>> tables = new LinkedHashMap<>();
    origins.forEach(one -> tables.computeIfAbsent(one.table(), any -> new ArrayList<>()).add(one));
    Map<TablePaths, Integer> versions = new LinkedHashMap<>();
    List<Op> changes = new ArrayList<>();
    tables.forEach(
        (table, parts) -> {
          Optional<Znode> blocks = session.get(table.blocks());
          if (blocks.isEmpty()) {
            return; // the table is dropped
          }
          versions.put(table, blocks.get().version());
          Set<String> partitions = new HashSet<>(Set.of(ANY_PARTITION));
          parts.forEach(one -> partitions.add(one.part().partition()));
          List<String> all = list(session, table);
          Map<String, Znode> nodes =
              Znodes.data(
                  session,
                  table.root(),
                  all.stream().filter(id -> partitions.contains(partitionOf(id))).toList());
          changes.addAll(changing.apply(new Listing(table, nodes, parts, new HashSet<>(all))));
        });
    return new Found(changes, versions);
  }

  /** Whether a drop in a partition looks at an id. */
  static boolean mayBeIn(String id, String partition) {
    return partitionOf(id).equals(partition) || partitionOf(id).equals(ANY_PARTITION);
  }

  private static String partitionOf(String id) {
    return TablePaths.name(id).split("_", 2)[0];
  }

  /** The ids and claims of a table. 1 RTT. */
  private static List<String> list(Coordinator session, TablePaths table) {
    Iterator<Optional<Znode>> listed =
        session
            .read(
                TablePaths.WINDOW_DIRECTORIES.stream().map(table::of).map(Read::children).toList())
            .iterator();
    List<String> ids = new ArrayList<>();
    for (String directory : TablePaths.WINDOW_DIRECTORIES) {
      Znodes.names(listed.next()).forEach(id -> ids.add(directory + "/" + id));
    }
    return ids;
  }

  private static boolean names(Znode id, List<MovedParts.Origin> parts) {
    return PartName.tryParse(BlockNote.partIn(id.text()))
        .filter(
            part ->
                parts.stream()
                    .anyMatch(
                        one ->
                            id.createdZxid() < one.zxid() && VirtualParts.holds(one.part(), part)))
        .isPresent();
  }

  /** Deletions of ids that were read after {@code blocks} had a version. */
  public static List<Op> guarded(TablePaths paths, List<Op> deletions, int version) {
    return Stream.concat(Stream.of(Op.set(paths.blocks(), "", version)), deletions.stream())
        .toList();
  }
}
