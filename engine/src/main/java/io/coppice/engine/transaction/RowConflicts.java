package io.coppice.engine.transaction;

import io.coppice.engine.store.Patches;
import io.coppice.engine.table.CombinedRows;
import io.coppice.parts.name.PartName;
import io.coppice.parts.set.ChangedCells;
import io.coppice.parts.set.Part;
import io.coppice.parts.set.PartSnapshot;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Compares the changes of a transaction with those that others have committed since its snapshot,
 * and gives each part's changes the form that fits: patches, or a successor. The caller has the
 * table's turn, so no further such changes come. Confined to one thread.
 */
final class RowConflicts {
  /** A patch is held in memory while it is read. */
  private static final long MAX_COPIED_ROWS = 1 << 22;

  private final TableWrites writes;
  private final ChangedCells others = new ChangedCells();

  /** Throws if another has changed one of the rows. */
  RowConflicts(TableWrites writes) {
    this.writes = writes;
    writes.snapshot.removals().changedCells().forEach(others::addAll);
    if (writes.cells.sharesRowWith(others)) {
      throw writes.conflict(
          "another statement has changed the same row after the transaction began");
    }
  }

  /** Whether the changes of some parts are patches that any merge of their holder can get later. */
  boolean ignoresMerges(Part holder, List<Part> sources) {
    return sources.stream().noneMatch(writes.changed::containsKey)
        && writes.snapshot.hasIdsOf(holder)
        && !CombinedRows.areComparedBy(writes.definition());
  }

  /** Whether a patch of a part of the snapshot finds its rows in the active part that has them. */
  private boolean takesPatches(Part old, Part holder) {
    return writes.snapshot.hasIdsOf(holder)
        && (!CombinedRows.areComparedBy(writes.definition()) || isSamePart(old, holder));
  }

  private static boolean isSamePart(Part old, Part holder) {
    return holder.name().level() == old.name().level();
  }

  /**
   * Fits the changes of some parts of the snapshot to the active part that has their rows. They
   * then have successors, or only patches.
   *
   * @return whether they have successors
   */
  boolean fit(Part holder, List<Part> sources) throws IOException {
    List<Part> rewritten = sources.stream().filter(writes.changed::containsKey).toList();
    boolean patchable = takesPatches(sources.get(0), holder);
    if (rewritten.isEmpty() && patchable) {
      return false;
    }
    ChangedCells theirs = others.within(holder.name());
    if (writes.snapshot.hasRowsOf(holder) && theirs.rowCount() == 0) {
      for (Part source : sources) {
        writes.writePatches(source);
      }
      return true;
    }
    long own = writes.cells.within(holder.name()).rowCount();
    if (!patchable
        || !rewritten.stream().allMatch(writes::knowsChangedRows)
        || Math.min(own, theirs.rowCount()) > MAX_COPIED_ROWS) {
      throw writes.changedPart(holder);
    }
    Part first = sources.get(0);
    if (isSamePart(first, holder)
        && TableWrites.rows(holder) == TableWrites.rows(first)
        && writes.successor(first).isPresent()
        && theirs.rowCount() < own) {
      takeOver(theirs, holder, first);
      return true;
    }
    if (own > MAX_COPIED_ROWS) {
      throw writes.changedPart(holder);
    }
    for (Part old : rewritten) {
      writes.turnIntoPatches(old);
    }
    return false;
  }

  /** Writes the cells that others have changed into the successor of a part. */
  private void takeOver(ChangedCells theirs, Part holder, Part old) throws IOException {
    while (true) {
      List<Part> patches =
          Patches.of(
              holder.name(),
              writes.table.partSet().patchesOf(old.name().partition()),
              Long.MAX_VALUE);
      List<PartName> names = new ArrayList<>(patches.stream().map(Part::name).toList());
      names.add(holder.name());
      Optional<PartSnapshot> held = writes.table.partSet().snapshot(names);
      if (held.isPresent()) {
        try (PartSnapshot files = held.get()) {
          writes.takeOver(old, theirs, writes.schema.seen(holder, patches));
          return;
        }
      }
      if (!writes.table.partSet().isActive(holder.name())) { // or else patches were just merged
        throw writes.changedPart(holder);
      }
    }
  }
}
