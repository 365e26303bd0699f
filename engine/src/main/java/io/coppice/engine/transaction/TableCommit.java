package io.coppice.engine.transaction;

import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.background.PartReservations;
import io.coppice.engine.insert.NewPart;
import io.coppice.engine.insert.PlainCommit;
import io.coppice.engine.runtime.Cleanup;
import io.coppice.engine.store.DeduplicationLog;
import io.coppice.engine.store.Mutations;
import io.coppice.engine.table.PartitionCommands;
import io.coppice.engine.table.TableState;
import io.coppice.engine.table.UniqueKey;
import io.coppice.engine.view.RunningInserts;
import io.coppice.parts.name.PartName;
import io.coppice.parts.set.Part;
import io.coppice.parts.set.PartState;
import io.coppice.parts.set.Removals;
import io.coppice.parts.table.MergingKind;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Fits the writes of a transaction to the parts that their table has now. Closing it lets merges go
 * on. Confined to one thread.
 */
final class TableCommit implements AutoCloseable {
  private static final Duration LOOK_AGAIN = Duration.ofMillis(100);

  private final TableWrites writes;
  private final TableState table;
  private final PartReservations inUse;

  /** The active parts that get successors. */
  private final List<Part> replaced = new ArrayList<>();

  /** The directories of the parts without rows. */
  private final List<String> empty = new ArrayList<>();

  /** Those of the replaced parts whose remaining rows cancel each other. */
  private final List<Part> cancelled = new ArrayList<>();

  /** The new parts that differ from the old ones only in the transaction's cells. */
  private final Set<NewPart> ofCells = new HashSet<>();

  private final RunningInserts.Entry counted;
  private Runnable freeReserved = () -> {};
  private boolean user;

  /** The lowest version of its patches. */
  private long patchVersion = Long.MAX_VALUE;

  TableCommit(TableWrites writes) {
    this.writes = writes;
    this.table = writes.table;
    this.inUse = writes.storage.merges().inUse();
    this.counted = writes.storage.context().running().enter(writes.storage);
  }

  /** Writes all that the commit needs, while inserts go on. */
  PlainCommit prepare() throws IOException {
    user = table.tryBegin();
    writes.requireSameDefinition();
    List<Part> added = writes.added.finish().stream().filter(writes::isKept).toList();
    List<NewPart> parts = new ArrayList<>();
    if (writes.changesSnapshot()) {
      addChanges(parts);
      writes.storage.noteRemoval();
      table.patchUse().noteChange();
    }
    for (Part part : added) {
      parts.add(
          new NewPart(
              writes.files.forCommit(part), part.name(), this::numbered, NewPart.Effect.ADDS));
    }
    List<DeduplicationLog.Entry> ids = writes.ids.in(added);
    PlainCommit commit =
        writes
            .storage
            .localInserts()
            .planExclusive(
                parts,
                ids,
                () -> {
                  requireNoConflict();
                  requireFirstRefill(added);
                  if (!ids.isEmpty()) {
                    writes.ids.requireNew();
                  }
                });
    if (writes.mayDrop()) {
      writes.storage.localInserts().forgetWith(commit, part -> !writes.ids.counts(part));
    }
    return commit.changing(ofCells, writes.cells);
  }

  /** Adds the successors and the patches. */
  private void addChanges(List<NewPart> parts) throws IOException {
    RowConflicts conflicts = new RowConflicts(writes);
    for (Map.Entry<Part, List<Part>> holder : reserve(conflicts).entrySet()) {
      if (conflicts.fit(holder.getKey(), holder.getValue())) {
        replaced.add(holder.getKey());
        parts.add(replacement(holder.getKey(), holder.getValue()));
        if (changesOnlyCells(holder.getKey(), holder.getValue())) {
          ofCells.add(parts.get(parts.size() - 1));
        }
      }
    }
    for (Part patch : writes.patches.finish()) {
      patchVersion = Math.min(patchVersion, patch.name().dataVersion());
      parts.add(
          new NewPart(
              writes.files.forCommit(patch),
              patch.name(),
              name -> {
                long block = table.nextBlock();
                return new PartName(name.partition(), block, block, 0, name.dataVersion());
              },
              NewPart.Effect.PATCHES));
      ofCells.add(parts.get(parts.size() - 1));
    }
  }

  /** A repeated merge may fold other rows, and has the former ids only if both store them. */
  private boolean changesOnlyCells(Part holder, List<Part> sources) {
    return sources.stream().allMatch(writes::knowsChangedRows)
        && (isSamePart(holder, sources)
            || (writes.snapshot.hasIdsOf(holder) && !mergesChangeRows()));
  }

  private PartName numbered(PartName written) {
    PartName name = writes.storage.localInserts().numbered(written);
    if (writes.ids.dropsPartitionOf(name)) {
      table.refills().note(name);
    }
    return name;
  }

  /** A drop misses the rows that came after its snapshot, so two reloads would both stay. */
  private void requireFirstRefill(List<Part> added) {
    if (added.stream().map(Part::name).noneMatch(writes.ids::dropsPartitionOf)) {
      return;
    }
    Optional<String> partition =
        table.refills().since(writes.snapshot, table.partSet(), writes.ids::dropsPartitionOf);
    if (partition.isPresent()) {
      throw writes.conflict("another writer may have replaced partition " + partition.get());
    }
  }

  private NewPart replacement(Part holder, List<Part> sources) throws IOException {
    Optional<Part> next = successor(holder, sources);
    if (next.isPresent()) {
      return new NewPart(
          writes.files.forCommit(next.get()),
          holder.name(),
          name -> Mutations.through(name, table.nextBlock()),
          NewPart.Effect.REPLACES);
    }
    String directory = table.temporary();
    empty.add(directory);
    PartitionCommands.writeEmpty(table, holder, directory);
    return new NewPart(directory, holder.name(), PartitionCommands::covering, NewPart.Effect.DROPS);
  }

  /**
   * The active parts that have changed rows, each with the parts of the snapshot that it was made
   * of.
   */
  private Map<Part, List<Part>> holders() {
    Map<Part, List<Part>> holders = new LinkedHashMap<>();
    List<Part> original = writes.original();
    for (Part old : original) {
      if (writes.changed.containsKey(old) || writes.patches.hasRowsOf(old)) {
        holders.putIfAbsent(writes.holder(old), new ArrayList<>());
      }
    }
    for (Part old : original) {
      table.partSet().covering(old.name()).map(holders::get).ifPresent(sources -> sources.add(old));
    }
    return holders;
  }

  /**
   * Waits for the mutations of the {@link #holders}. It also waits for the merges of those that
   * need more than a patch, and keeps further ones out.
   */
  private Map<Part, List<Part>> reserve(RowConflicts conflicts) throws IOException {
    while (true) {
      Cancellation.current().check();
      writes.requireSameDefinition();
      Map<Part, List<Part>> holders = holders();
      if (holders.values().stream().anyMatch(List::isEmpty)) {
        continue; // a merge has ended meanwhile
      }
      List<Part> needed =
          holders.keySet().stream()
              .filter(holder -> !conflicts.ignoresMerges(holder, holders.get(holder)))
              .toList();
      List<PartName> names = needed.stream().map(Part::name).toList();
      Runnable free = inUse.freeing(names);
      if (holders.keySet().stream().map(Part::name).anyMatch(this::awaitsMutation)) {
        writes.storage.mutating().finishAll();
      } else if (!inUse.take(names)) {
        writes
            .storage
            .merges()
            .cancelUsing(
                needed.stream()
                    .filter(one -> left(holders.get(one)).isEmpty())
                    .map(Part::name)
                    .collect(Collectors.toSet()));
        awaitFreed(inUse.among(names));
      } else if (needed.stream().allMatch(one -> one.state() == PartState.ACTIVE)) {
        freeReserved = free;
        return holders;
      } else {
        free.run();
      }
    }
  }

  private boolean awaitsMutation(PartName part) {
    return !table.mutations().pending(part).isEmpty();
  }

  private void awaitFreed(Set<PartName> used) {
    try {
      if (!used.isEmpty()) {
        inUse.awaitFreed(used, LOOK_AGAIN, table.resources().config().time());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private List<Part> left(List<Part> sources) {
    return sources.stream()
        .flatMap(old -> writes.successor(old).stream())
        .filter(part -> TableWrites.rows(part) > 0)
        .toList();
  }

  private static boolean isSamePart(Part holder, List<Part> sources) {
    return Mutations.through(holder.name(), 0).equals(Mutations.through(sources.get(0).name(), 0));
  }

  /** A merge that has run since the snapshot is repeated on the changed rows. */
  private Optional<Part> successor(Part holder, List<Part> sources) throws IOException {
    List<Part> left = left(sources);
    if (left.isEmpty() || isSamePart(holder, sources)) {
      return left.stream().findFirst();
    }
    if (writes.snapshot.entryVersion() != table.entryVersion()) {
      // The merge may have followed a TTL that is gone again.
      throw TransactionErrors.redefined(table.name());
    }
    if (writes.snapshot.removals().has(Removals.Kind.ROWS)) {
      throw writes.conflict("a part was dropped or detached after the transaction began");
    }
    if (UniqueKey.holds(table.create())
        && !table.create().ttl().isEmpty()
        && TableWrites.rows(holder) < sources.stream().mapToLong(TableWrites::rows).sum()
        && writes.visibleRows(List.of(holder)) < writes.visibleRows(sources)) {
      // The merge could bring back a row whose key an insert has taken since.
      throw writes.conflict("a TTL may have removed rows after the transaction began");
    }
    if (mergesChangeRows() && writes.hasLaterMutation(holder)) {
      // The repeated merge could bring back what the mutation has not seen.
      throw writes.conflict(
          "a mutation has changed part " + holder.name() + " after a concurrent merge");
    }
    Part merged = new RepeatedMerges(writes, sources).run(left);
    if (TableWrites.rows(merged) > 0 && TableWrites.rows(holder) == 0) {
      // A drop passes over an empty part, but takes its ids. The rows would outlast that drop.
      throw writes.conflict("a concurrent merge has removed all rows of part " + holder.name());
    }
    if (TableWrites.rows(merged) == 0
        && TableWrites.rows(holder) > 0
        && writes.storage.merges().keepsIdsIfEmpty(left.stream().map(writes::read).toList())) {
      cancelled.add(holder);
      table.cancelled().add(holder.name(), holder.change());
    }
    return Optional.of(merged);
  }

  /** Whether a merge may fold or expire rows, or change the values of single ones. */
  private boolean mergesChangeRows() {
    return table.definition().kind() != MergingKind.PLAIN || !table.definition().ttl().isEmpty();
  }

  /** Runs while all other writers are kept out. */
  private void requireNoConflict() {
    Cancellation.current().check();
    writes.requireSameDefinition();
    table.refuseIfClosedByRestore(ErrorCode.TABLE_IS_READ_ONLY, "commit to");
    for (Part holder : replaced) {
      if (holder.state() != PartState.ACTIVE || awaitsMutation(holder.name())) {
        throw writes.changedPart(holder);
      }
    }
    for (Part old : writes.patches.isEmpty() ? List.<Part>of() : writes.original()) {
      if (writes.patches.hasRowsOf(old)) {
        Part holder = writes.holder(old);
        if (!writes.snapshot.hasIdsOf(holder)
            || awaitsMutation(holder.name())
            || patchVersion <= table.highestVersion()) {
          throw writes.changedPart(holder);
        }
      }
    }
  }

  /** If the table has closed, the commit may still take effect, and the next start decides. */
  private void takeBackIfActive(Part holder) {
    if (table.isOpen() && holder.state() == PartState.ACTIVE) {
      Cleanup.run(
          "take back a cancelled part", () -> table.cancelled().remove(holder.name()::equals));
    }
  }

  @Override
  public void close() {
    try {
      empty.forEach(table::deleteTemporary);
      cancelled.forEach(this::takeBackIfActive);
    } finally {
      freeReserved.run();
      counted.close();
      if (user) {
        table.end();
      }
    }
    writes.storage.lookForWork();
  }
}
