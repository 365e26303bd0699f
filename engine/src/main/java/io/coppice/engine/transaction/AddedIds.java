package io.coppice.engine.transaction;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.TableInsert;
import io.coppice.engine.insert.EarlierAttempts;
import io.coppice.engine.insert.KnownIds;
import io.coppice.engine.insert.LocalInserts;
import io.coppice.engine.insert.PartIds;
import io.coppice.engine.store.DeduplicationLog;
import io.coppice.parts.name.PartName;
import io.coppice.parts.sent.SplitClaim;
import io.coppice.parts.set.Part;
import io.coppice.parts.set.PartState;
import io.coppice.parts.set.Removals;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * The deduplication ids that a transaction will write into one plain table. An insert is compared
 * with the ids that the table has now, without those of the parts that the transaction has dropped.
 * Confined to one thread at a time.
 */
final class AddedIds {
  private final LocalInserts table;
  private final TableWrites writes;

  /** In the order of their inserts. */
  private final List<Added> added = new ArrayList<>();

  /** The first entry of each id, and the notes of each claim. */
  private final Map<String, DeduplicationLog.Entry> entries = new HashMap<>();

  private final Map<String, Set<Long>> notes = new HashMap<>();
  private final Blocks dropped = new Blocks();
  private final Blocks changed = new Blocks();
  private final List<Predicate<PartName>> droppedPartitions = new ArrayList<>();

  /** The new ids of inserts with tokens, also of those whose parts are gone. */
  private final Set<String> named = new HashSet<>();

  /** Those of them that came before any removal, so that a retry would find them. */
  private final Set<String> early = new HashSet<>();

  /** The table's parts that have the rows of repeated inserts. It grows under the ids' lock. */
  private final Set<PartName> repeated = new HashSet<>();

  /** The same for parts that a mutation had emptied. They keep their ids for a while. */
  private final Set<PartName> repeatedEmpty = new HashSet<>();

  /**
   * Whether it has stored an insert that its snapshot has too, and another writer has dropped
   * since.
   */
  private boolean reinserted;

  private boolean deletes;

  /** A part of an insert, by the name that it had before any merge. */
  private record Added(
      PartName name, PartIds ids, List<SplitClaim> claims, List<DeduplicationLog.Entry> entries) {}

  /** Finds among some parts one that has the first block of another. */
  private static final class Blocks {
    private final Map<String, NavigableMap<Long, PartName>> partitions = new HashMap<>();

    void add(PartName part) {
      NavigableMap<Long, PartName> parts =
          partitions.computeIfAbsent(part.partition(), any -> new TreeMap<>());
      parts.subMap(part.minBlock(), true, part.maxBlock(), true).clear();
      parts.put(part.minBlock(), part);
    }

    Optional<PartName> covering(PartName part) {
      return Optional.ofNullable(partitions.get(part.partition()))
          .map(parts -> parts.floorEntry(part.minBlock()))
          .map(Map.Entry::getValue)
          .filter(found -> found.maxBlock() >= part.minBlock());
    }
  }

  AddedIds(TableWrites writes) {
    this.writes = writes;
    this.table = writes.storage.localInserts();
  }

  /** Whether a drop has taken a repeated insert. Its block may lie within a merged part by now. */
  private boolean hasLostRepeat() {
    return writes
        .snapshot
        .removals()
        .of(Removals.Kind.IDS)
        .flatMap(removal -> removal.range().stream())
        .anyMatch(part -> repeated.contains(part) || repeatedEmpty.contains(part));
  }

  /** Notes that the transaction has changed or dropped a part of the snapshot. */
  void noteChanged(PartName part, boolean gone) {
    (gone ? dropped : changed).add(part);
  }

  /** The same for an added part. */
  void noteChangedOwn(PartName part, boolean gone) {
    if (!gone) {
      changed.add(part);
      return;
    }
    Blocks blocks = new Blocks();
    blocks.add(part);
    if (added.removeIf(one -> blocks.covering(one.name()).isPresent())) {
      entries.clear();
      notes.clear();
      added.forEach(this::index);
    }
  }

  /** A partition also has the ids of parts that a mutation or a merge has left without rows. */
  void noteDropped(Predicate<PartName> partitions) {
    droppedPartitions.add(partitions);
  }

  boolean dropsPartitions() {
    return !droppedPartitions.isEmpty();
  }

  boolean dropsPartitionOf(PartName part) {
    return droppedPartitions.stream().anyMatch(one -> one.test(part));
  }

  /** Whether a dropped partition has had rows, if only such as have cancelled each other. */
  boolean dropsInserts() {
    return dropsPartitions() && table.hasIdOf(part -> !counts(part) && !table.isGone(part));
  }

  /** Notes a DELETE. One that finds no row now may drop the parts of this attempt in a retry. */
  void noteDelete() {
    deletes = true;
  }

  /** Whether an id of a token is in none of some parts. */
  boolean losesToken(List<Part> kept) {
    return !idsIn(kept).containsAll(named);
  }

  /** Whether a retry would find a token in some parts. */
  boolean revealsRetry(List<Part> kept) {
    return idsIn(kept).stream().anyMatch(early::contains);
  }

  private Set<String> idsIn(List<Part> parts) {
    return in(parts).stream().map(DeduplicationLog.Entry::block).collect(Collectors.toSet());
  }

  private void index(Added part) {
    for (DeduplicationLog.Entry entry : part.entries()) {
      entries.putIfAbsent(entry.block(), entry);
      entry
          .notes()
          .forEach((claim, note) -> notes.computeIfAbsent(claim, any -> new HashSet<>()).add(note));
    }
  }

  boolean counts(PartName part) {
    return dropped.covering(part).isEmpty() && (!dropsPartitionOf(part) || writes.isLater(part));
  }

  /** A token that comes twice is a repeated statement. Equal rows are two inserts. */
  private KnownIds seenBy(InsertScope insert, KnownIds stored) {
    if (!insert.isNamed()) {
      return stored;
    }
    return new KnownIds(
        id -> stored.entries().apply(id).or(() -> Optional.ofNullable(entries.get(id))),
        claim -> {
          Set<Long> all = new TreeSet<>(stored.notes().apply(claim));
          all.addAll(notes.getOrDefault(claim, Set.of()));
          return all;
        },
        stored.mutated());
  }

  EarlierAttempts earlier(InsertScope insert, List<PartIds> ids) {
    return table.withIds(this::counts, stored -> seenBy(insert, stored).earlier(ids));
  }

  /** Finds the new parts of an insert, and tells {@code repeats}. */
  KnownIds.Sifted sift(
      InsertScope insert,
      List<PartName> written,
      List<PartIds> given,
      List<SplitClaim> claims,
      Repeats repeats) {
    return table.withIds(
        this::counts,
        stored -> {
          KnownIds known = seenBy(insert, stored);
          KnownIds.Sifted sifted = known.sift(written, given, claims);
          List<PartIds> ids = sifted.ids();
          List<PartName> holders = known.parts(ids);
          if (!insert.allowsPartial()
              && holders.stream().anyMatch(part -> changed.covering(part).isPresent())) {
            throw EngineException.of(
                ErrorCode.DUPLICATE_DATA_PART,
                "this insert repeats an earlier insert into table %s, and the transaction"
                    + " has changed or deleted some of that insert's rows. Deduplication would"
                    + " drop the insert, so those rows would not come back; set"
                    + " deduplicate_insert = 'disable' to store all its rows again",
                writes.table.name().text());
          }
          table.reveal(holders);
          if (stored.parts(ids).stream().anyMatch(writes::isLater)) {
            throw overtaken(); // later statements would neither read nor change these rows
          }
          if (!sifted.fresh().isEmpty()) {
            insert.noteRecorded();
          }
          stored
              .parts(ids)
              .forEach(part -> (table.isGone(part) ? repeatedEmpty : repeated).add(part));
          repeats.note(insert, !stored.parts(ids).isEmpty(), !sifted.fresh().isEmpty());
          return sifted;
        });
  }

  /** Takes the ids of the new parts of an insert, which have got some private names. */
  TableInsert.Committed add(
      InsertScope insert, KnownIds.Sifted sifted, List<PartName> names, List<SplitClaim> claims) {
    List<PartIds> ids = sifted.ofFresh(sifted.ids());
    List<PartName> holders = new ArrayList<>();
    List<List<DeduplicationLog.Entry>> entries = sifted.entriesByPart(names, claims);
    for (int i = 0; i < names.size(); i++) {
      List<DeduplicationLog.Entry> own =
          entries.get(i).stream().map(DeduplicationLog.Entry::keepingHolder).toList();
      Added part = new Added(names.get(i), ids.get(i), claims, own);
      added.add(part);
      index(part);
      if (insert.isNamed()) {
        noteNamed(part);
      }
      holders.add(own.get(0).holder());
    }
    reinserted = reinserted || wasInSnapshot(ids);
    TableInsert.Committed known = sifted.named(holders);
    return new TableInsert.Committed(
        sifted.named(names).parts(), known.holders(), 0, known.holdersById());
  }

  /** Whether the snapshot has had an insert whose ids a drop has taken since. */
  private boolean wasInSnapshot(List<PartIds> parts) {
    Set<String> own =
        parts.stream()
            .flatMap(part -> part.all().stream())
            .map(PartIds.Id::unified)
            .collect(Collectors.toSet());
    return writes
        .snapshot
        .removals()
        .of(Removals.Kind.IDS)
        .filter(removal -> removal.id().filter(own::contains).isPresent())
        .flatMap(removal -> removal.range().stream())
        .anyMatch(
            inserted ->
                writes.snapshot.emptied().test(inserted)
                    || writes.original().stream()
                        .filter(part -> part.state() != PartState.ACTIVE)
                        .map(Part::name)
                        .anyMatch(part -> counts(part) && !part.disjoint(inserted)));
  }

  private void noteNamed(Added part) {
    List<String> ids = part.entries().stream().map(DeduplicationLog.Entry::block).toList();
    named.addAll(ids);
    if (!deletes && !dropsPartitionOf(part.name())) {
      early.addAll(ids);
    }
  }

  /** All ids, each with the one of some parts that has its rows by now. */
  List<DeduplicationLog.Entry> in(List<Part> parts) {
    Blocks blocks = new Blocks();
    parts.forEach(part -> blocks.add(part.name()));
    Map<String, DeduplicationLog.Entry> all = new LinkedHashMap<>();
    for (Added one : added) {
      blocks
          .covering(one.name())
          .ifPresent(
              part ->
                  one.entries().forEach(entry -> all.putIfAbsent(entry.block(), entry.in(part))));
    }
    return List.copyOf(all.values());
  }

  boolean hasReinserted() {
    return reinserted;
  }

  /** Throws if the table has got one of the ids since its statement. */
  void requireNew() {
    if (!table.withIds(this::counts, known -> added.stream().allMatch(one -> isNew(one, known)))) {
      throw overtaken();
    }
  }

  /** Throws if the rest of the transaction would be committed without a repeated insert. */
  void requireRepeatedRows() {
    if (hasLostRepeat() || repeated.stream().anyMatch(table::isGone)) {
      throw TransactionErrors.lostRepeat(writes.table.name());
    }
  }

  private EngineException overtaken() {
    return writes.conflict("another insert has stored some of the same rows meanwhile");
  }

  private static boolean isNew(Added part, KnownIds known) {
    try {
      return !known
          .sift(List.of(part.name()), List.of(part.ids()), part.claims())
          .fresh()
          .isEmpty();
    } catch (EngineException overlaps) {
      return false; // the retry gets this refusal at its statement
    }
  }
}
