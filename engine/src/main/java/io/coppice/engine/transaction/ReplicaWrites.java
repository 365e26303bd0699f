package io.coppice.engine.transaction;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.Znode;
import io.coppice.engine.replicated.ReplicaWaits;
import io.coppice.engine.replicated.ReplicatedStorage;
import io.coppice.engine.table.HeldTable;
import io.coppice.engine.table.TableContents;
import io.coppice.engine.table.TableState;
import io.coppice.engine.version.VersionStore;
import io.coppice.parts.name.PartName;
import io.coppice.parts.sent.SplitClaim;
import io.coppice.parts.set.Part;
import io.coppice.parts.set.Removals;
import io.coppice.replicated.insert.BlockNote;
import io.coppice.replicated.insert.ClaimZnodes;
import io.coppice.replicated.insert.DedupIds;
import io.coppice.replicated.insert.InsertCommit;
import io.coppice.replicated.insert.NewPart;
import io.coppice.replicated.insert.ReplicatedInsert;
import io.coppice.replicated.producer.PositionChange;
import io.coppice.replicated.queue.MutationList;
import io.coppice.replicated.replica.Replica;
import io.coppice.replicated.replica.TablePaths;
import io.coppice.replicated.replica.Tenure;
import io.coppice.replicated.replica.Znodes;
import io.coppice.replicated.znode.PartHeader;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * The rows, deduplication ids and positions that a transaction adds to one replicated table.
 * Confined to one thread at a time.
 */
final class ReplicaWrites {
  final ReplicatedStorage storage;
  final TableState table;
  final TableState.Present schema;
  final PrivateParts files;
  final AddedRows added;
  final StagedIds ids;
  final StagedPositions positions;
  final Reinserts reinserts;

  private final HeldTable held;
  private final TableContents snapshot;
  private final long transaction;
  private final Map<String, SplitClaim> splits = new HashMap<>();
  private final List<ClaimZnodes> claims = new ArrayList<>();

  /** The ids of parts that the table had already, by the quorum that their inserts waited for. */
  private final Map<ReplicatedInsert, List<DedupIds.Ids>> duplicates = new LinkedHashMap<>();

  /** The parts that those ids name. */
  private final Set<PartName> repeated = new HashSet<>();

  private ReplicatedInsert asked = ReplicatedInsert.DEFAULT;
  private long aliases;

  /** Whether deduplication has dropped rows that the snapshot may lack. */
  private volatile boolean lacksRepeated;

  /**
   * @param transaction its number among those of the engine
   */
  ReplicaWrites(ReplicatedStorage storage, VersionStore.Version version, long transaction) {
    this.storage = storage;
    this.transaction = transaction;
    this.table = storage.state();
    this.held =
        table
            .publisher()
            .hold(version, false)
            .orElseThrow(
                () ->
                    TransactionErrors.conflict(
                        table.name(),
                        "a part was detached or found broken after the transaction began"));
    this.schema = held.schema();
    this.reinserts = new Reinserts(TableWrites.withRows(held), table.cancelsRows());
    this.ids = new StagedIds(replica().paths());
    this.files = PrivateParts.after(storage, schema, held.storedParts());
    this.added = new AddedRows(storage, schema, files);
    this.snapshot = table.publisher().contentsIn(version);
    this.positions =
        new StagedPositions(storage.positions(), table.name().text(), this::noteRepeat);
  }

  Replica replica() {
    return storage.protocol().tenures().replica();
  }

  void requireSameDefinition() {
    TransactionErrors.requireSameDefinition(table, schema);
  }

  /**
   * Refuses another split of a token's rows. The commit takes the znodes, so a rollback leaves
   * none.
   */
  void claim(List<SplitClaim> ofInsert, ClaimZnodes znodes) {
    if (!ofInsert.stream().map(SplitClaim::id).allMatch(splits::containsKey)) {
      znodes.checkStaged(ids.suffixes().keySet());
    }
    ofInsert.forEach(this::noteSplit);
    if (!znodes.isEmpty()) {
      claims.add(znodes);
    }
  }

  /** Throws if an earlier insert of the transaction has split the token's rows in another way. */
  void noteSplit(SplitClaim claim) {
    claim.check(splits.computeIfAbsent(claim.id(), any -> claim).note());
  }

  /** Takes the quorum of another table, which is useless while this table's parts are missing. */
  void shareQuorum(ReplicaWrites other) {
    int quorum = other.asked.quorum();
    if (quorum == ReplicatedInsert.MAJORITY
        || (quorum > 1 && quorum <= replica().shard().activity().size())) {
      ask(other.asked);
    }
  }

  /** The commit waits for the largest quorum that an insert has asked for. */
  void ask(ReplicatedInsert more) {
    if (count(more) >= count(asked)) {
      asked = more;
    }
  }

  private int count(ReplicatedInsert insert) {
    return insert.quorum() == ReplicatedInsert.MAJORITY
        ? replica().shard().activity().size() / 2 + 1
        : insert.quorum();
  }

  /** Throws a conflict if the table has got one of the staged ids. 1 RTT. */
  void requireUnknownIds(Coordinator session) {
    List<String> staged = List.copyOf(ids.suffixes().keySet());
    if (!Znodes.data(session, replica().paths().root(), staged).isEmpty()) {
      throw TransactionErrors.conflict(table.name(), "another insert has stored the same rows");
    }
  }

  /** Notes a part that the table has already, and the quorum that its insert has waited for. */
  void noteDuplicate(DedupIds.Ids found, Collection<String> texts, ReplicatedInsert waited) {
    // A later mutation does not make these ids stale for the transaction.
    duplicates
        .computeIfAbsent(waited, any -> new ArrayList<>())
        .add(new DedupIds.Ids(found.written(), found.former()));
    for (PartName part : Replica.partNames(texts.stream().map(BlockNote::partIn).toList())) {
      repeated.add(part);
      if (held.storedParts().stream().map(Part::name).allMatch(part::disjoint)) {
        lacksRepeated = true;
      }
    }
  }

  /**
   * A position names no parts, so any that has come since the snapshot may have its rows, even if
   * it has gone again.
   */
  private void noteRepeat(StagedPositions.Repeat repeat) {
    boolean fetched =
        Optional.ofNullable(storage.positions().held().get(repeat.key()))
            .filter(position -> position.isKnown() && position.next() >= repeat.next())
            .isPresent();
    if (repeat.next() > 0 && !(fetched && hasSameBlocks())) {
      lacksRepeated = true;
    }
  }

  /** Whether no parts have come since the snapshot, not even such as have gone again. */
  private boolean hasSameBlocks() {
    return table.partSet().active().stream().allMatch(snapshot::hasBlocksOf)
        && !snapshot.mayHaveLostParts();
  }

  /** Waits until the rows that the table had already have the quorum of the whole transaction. */
  void awaitRepeated() {
    try {
      duplicates.forEach(
          (waited, found) -> {
            if (isBelowQuorum(waited)
                && ReplicaStaging.find(storage, asked, found).stream().anyMatch(Map::isEmpty)) {
              throw TransactionErrors.conflict(
                  table.name(),
                  "the transaction skipped an insert as a duplicate, but the table no longer has"
                      + " that insert");
            }
          });
      positions.repeats().stream()
          .filter(repeat -> isBelowQuorum(repeat.asked()))
          .forEach(repeat -> storage.positions().awaitQuorum(repeat.key(), repeat.next(), asked));
    } catch (EngineException e) {
      throw e.code() == ErrorCode.UNKNOWN_STATUS_OF_INSERT
          ? new EngineException(
              ErrorCode.UNKNOWN_STATUS_OF_TRANSACTION,
              "the transaction repeats an insert that has not reached its quorum; run the"
                  + " transaction again: "
                  + e.getMessage(),
              e)
          : e;
    }
  }

  /**
   * Throws if the rest of the transaction would be committed without a repeated insert.
   *
   * @return checks that fail once this may have changed
   */
  List<Op> requireRepeatedRows() {
    List<Op> checks = checksOfRepeats(); // first, so that they see each change after the answers
    if (positions.isAnyRepeatUndone() || hasDroppedRepeat()) {
      throw TransactionErrors.lostRepeat(table.name());
    }
    return checks;
  }

  /** Each drop, loss of ids, RESTORE or edit of a position changes one of these znodes. */
  private List<Op> checksOfRepeats() {
    List<String> paths = new ArrayList<>();
    if (!duplicates.isEmpty()) {
      paths.add(replica().paths().blocks());
      paths.add(replica().paths().of(TablePaths.RESTORES));
    }
    if (!positions.repeats().isEmpty()) {
      paths.add(storage.positions().znodes().editsPath());
    }
    if (paths.isEmpty()) {
      return List.of();
    }
    List<Read> reads = paths.stream().map(Read::data).toList();
    List<Optional<Znode>> nodes =
        ReplicaWaits.ask(storage.protocol(), session -> session.read(reads));
    List<Op> checks = new ArrayList<>();
    for (int i = 0; i < paths.size(); i++) {
      String path = paths.get(i);
      checks.add(
          nodes.get(i).map(node -> Op.check(path, node.version())).orElse(Op.checkAbsent(path)));
    }
    return checks;
  }

  /** An id also goes when the window moves. Running the transaction again would double its rows. */
  private boolean hasDroppedRepeat() {
    List<DedupIds.Ids> found = duplicates.values().stream().flatMap(List::stream).toList();
    if (found.isEmpty()
        || ReplicaStaging.find(storage, ReplicatedInsert.DEFAULT, found).stream()
            .noneMatch(Map::isEmpty)) {
      return false;
    }
    if (ReplicaWaits.during(storage.protocol(), this::mayBeRestored)) {
      return true; // it forgets the ids of deleted rows, whose parts may stay
    }
    ReplicaWaits.sync(storage.protocol(), ReplicaWaits.FETCH_LIMIT);
    List<PartName> active =
        table.partSet().active().stream().filter(part -> !part.ofDrop()).map(Part::name).toList();
    if (repeated.stream().anyMatch(part -> active.stream().allMatch(part::disjoint))) {
      return true;
    }
    // A merge may span a dropped part, and a restored replica gives its name to another one.
    List<PartName> kept =
        held.storedParts().stream().filter(droppedParts().negate()).map(Part::name).toList();
    return repeated.stream().anyMatch(part -> kept.stream().allMatch(part::disjoint))
        && ReplicaWaits.during(storage.protocol(), this::hasLaterDrop);
  }

  /** A clone skips the drop of a part of the snapshot, and may fetch a merge that spans it. */
  private Predicate<Part> droppedParts() {
    Predicate<PartName> dropped = snapshot.removals().droppedParts();
    return part -> part.isSpanned() || dropped.test(part.name());
  }

  private boolean isBelowQuorum(ReplicatedInsert waited) {
    return Math.max(1, count(waited)) < count(asked);
  }

  /** What follows the part's name in the ids of the next insert. No other insert has the same. */
  String nextSuffix(Optional<BlockNote> note, long session) {
    String unique = session + " " + replica().name() + " " + transaction + " " + ++aliases;
    return BlockNote.textOfTransaction(note, unique);
  }

  /**
   * The rows that a statement sees which begins now. The caller closes them.
   *
   * @param sources the tables whose views feed this one. Its own ids name their parts, so they tell
   *     of no repeat.
   */
  HeldTable hold(List<ReplicaWrites> sources) throws IOException {
    List<Part> all = new ArrayList<>(added.parts());
    all.addAll(held.storedParts());
    all.sort(Comparator.comparing(Part::name));
    boolean doubtful =
        lacksRepeated
            || mayShowTwice()
            || (sources.stream().anyMatch(ReplicaWrites::mayFeedTwice) && mayHaveLostRows());
    return held.with(all, files.read(), doubtful);
  }

  /**
   * A drop forgets its ids before this replica carries it out, so the log is asked too. That takes
   * one round trip for the first read after an insert. A replica that cannot ask cannot tell. Nor
   * can a cancelled statement; it must not throw here, because that would fail the transaction.
   */
  private boolean mayShowTwice() {
    if (reinserts.needsCheck()) {
      try {
        List<PartName> coming = ReplicaWaits.during(storage.protocol(), ReplicaWrites::comingDrops);
        reinserts.check(
            droppedParts().or(part -> !coming.stream().allMatch(part.name()::disjoint)),
            () -> ReplicaWaits.during(storage.protocol(), this::mayBeSetBack));
      } catch (EngineException e) {
        return true;
      }
    }
    return reinserts.found();
  }

  private boolean mayFeedTwice() {
    try {
      return mayShowTwice()
          || reinserts.followDrop(
              () -> ReplicaWaits.during(storage.protocol(), this::hasLaterDrop));
    } catch (EngineException e) {
      return true;
    }
  }

  private boolean hasLaterDrop(Tenure tenure) {
    tenure.log().pull();
    return snapshot.removals().has(Removals.Kind.IDS) || mayBeRestored(tenure);
  }

  private boolean mayBeRestored(Tenure tenure) {
    return replica().shard().restores().isBehind(tenure)
        || snapshot.removals().has(Removals.Kind.RESTORE);
  }

  /**
   * Whether rows of the snapshot may have gone, and then their ids or positions. The caller has
   * pulled the log.
   */
  private boolean mayBeSetBack(Tenure tenure) {
    return isRewritten(tenure)
        && (mayBeRestored(tenure)
            || (reinserts.byProducer()
                && (storage.protocol().positions().isBehindEdits(tenure)
                    || snapshot.removals().has(Removals.Kind.POSITIONS))));
  }

  private boolean mayHaveLostRows() {
    try {
      return ReplicaWaits.during(
          storage.protocol(),
          tenure -> {
            tenure.log().pull();
            return isRewritten(tenure);
          });
    } catch (EngineException e) {
      return true;
    }
  }

  /**
   * Whether a part of the snapshot was or will be merged, mutated, patched or dropped. Another
   * replica may be ahead with that work. The caller has pulled the log.
   */
  private boolean isRewritten(Tenure tenure) {
    Set<PartName> planned = Set.copyOf(tenure.queue().virtualParts().names());
    List<PartName> stored = held.storedParts().stream().map(Part::name).toList();
    MutationList mutations = tenure.log().mutations();
    return planned.stream().anyMatch(part -> part.patch() && !stored.contains(part))
        || TableWrites.withRows(held).stream()
            .map(Part::name)
            .anyMatch(
                part ->
                    !planned.contains(part)
                        || tenure.queue().drops(part)
                        || !mutations.pending(part).isEmpty());
  }

  private static List<PartName> comingDrops(Tenure tenure) {
    tenure.log().pull();
    return tenure.queue().open(entry -> entry.drops().isPresent()).stream()
        .flatMap(entry -> entry.drops().stream())
        .toList();
  }

  /** Writes all that the commit needs; empty if there is nothing to commit. */
  Optional<InsertCommit> prepare() throws IOException {
    List<Part> parts = added.finish();
    List<DedupIds.Ids> idsOfParts = ids.of(parts.stream().map(Part::name).toList());
    List<NewPart> all = new ArrayList<>();
    Map<String, List<NewPart>> byProducer = new HashMap<>();
    for (int i = 0; i < parts.size(); i++) {
      Part part = parts.get(i);
      DedupIds.Ids own = idsOfParts.get(i);
      if (TableWrites.rows(part) == 0 && own.written().isEmpty()) {
        continue; // inserts that have cancelled each other keep their ids in an empty part
      }
      String directory = files.forCommit(part);
      NewPart fresh =
          new NewPart(
              directory,
              part.name(),
              part.loaded().orElseThrow().compact(),
              PartHeader.of(table.directory().within(directory)),
              own.written(),
              false,
              List.of(),
              own.former(),
              Optional.empty(),
              ids.suffixes());
      all.add(fresh);
      added
          .producerOf(part)
          .ifPresent(key -> byProducer.computeIfAbsent(key, any -> new ArrayList<>()).add(fresh));
    }
    if (all.isEmpty() && positions.changes().isEmpty()) {
      return Optional.empty();
    }
    ClaimZnodes.take(storage.protocol().tenures(), asked, claims);
    InsertCommit commit = storage.commitOf(schema, asked).adding(all);
    for (PositionChange change : positions.changes()) {
      commit.advancing(
          storage.positions().znodes(), change, byProducer.getOrDefault(change.key(), List.of()));
    }
    return Optional.of(commit);
  }

  /** Deletes what is not committed. */
  void close() {
    try (held) {
      added.dropGathered();
      files.discardAll();
    }
  }
}
