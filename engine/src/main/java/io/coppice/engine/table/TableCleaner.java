package io.coppice.engine.table;

import io.coppice.engine.Replication;
import io.coppice.engine.background.PartReservations;
import io.coppice.engine.runtime.Cleanup;
import io.coppice.engine.store.Patches;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.MergeKeys;
import io.coppice.language.setting.TableKeys;
import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.set.DroppedParts;
import io.coppice.parts.set.Part;
import io.coppice.parts.set.PartCleaner;
import io.coppice.parts.set.PartSet;
import io.coppice.parts.set.PartSnapshot;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/** Removes the outdated, empty and applied patch parts of a MergeTree table. Thread-safe. */
public final class TableCleaner {
  private static final int MAX_CLEANED = 64;

  /** A statement deletes the files of so many further parts, and a round of cleanup as many. */
  private static final int MAX_AWAITED = 256;

  /** With less free space, a statement deletes all files itself. */
  private static final long AMPLE_BYTES = 1L << 30;

  /** The replaced parts of a table may always take this much. */
  private static final long MIN_KEPT_BYTES = 4 << 20;

  /** About what the file system adds to the size of a part. */
  private static final long DIRECTORY_BYTES = 48 << 10;

  /** The renamed directories that are left to the background, or to the next start. */
  private final Queue<String> deferred = new ConcurrentLinkedQueue<>();

  private final TableState table;
  private final PartSet parts;
  private final PartReservations inUse;
  private final PartCleaner cleaner;

  /** The background stops reading and deleting while a statement has parts to delete. */
  private final AtomicInteger waitingStatements = new AtomicInteger();

  /** What {@link #removeNeedless} has last looked at. */
  private volatile long seenRevision = -1;

  private volatile long seenEntry = -1;

  public TableCleaner(TableState table, PartReservations inUse) {
    this.table = table;
    this.parts = table.partSet();
    this.inUse = inUse;
    this.cleaner = new PartCleaner(parts, MAX_CLEANED);
  }

  /**
   * Deletes all that is due, unless the table is closed meanwhile. Of very many parts it only
   * renames most.
   */
  public void cleanNow() throws IOException {
    waitingStatements.incrementAndGet();
    try {
      // Each pass syncs the directory and walks past all held parts, so there are at most two. The
      // small one makes room for the renames of the other.
      PartCleaner.Cleaned cleaned = cleanOnce(cleaner::runWithoutReading, table::isOpen);
      if (cleaned.deleted() == MAX_CLEANED) {
        AtomicInteger awaited =
            new AtomicInteger(
                table.disks().hasRoomOnAll(AMPLE_BYTES) ? MAX_AWAITED : Integer.MAX_VALUE);
        cleaned =
            cleanOnce(
                wanted ->
                    new PartCleaner(parts, Integer.MAX_VALUE)
                        .runWithoutReading(
                            wanted,
                            directory -> awaited.decrementAndGet() < 0 && deferred.add(directory)),
                table::isOpen);
      }
      if (!cleaned.failures().isEmpty()) {
        throw cleaned.failures().get(0);
      }
    } finally {
      waitingStatements.decrementAndGet();
    }
  }

  /** Deletes the outdated parts that are old enough and that no scan reads. */
  public void cleanOutdated() {
    BooleanSupplier wanted = () -> table.isOpen() && waitingStatements.get() == 0;
    deleteDeferred(wanted);
    shortenLifetimes();
    if (!parts.hasAged() && table.dropLists().isEmpty()) {
      return;
    }
    while (cleanOnce(cleaner::run, wanted).deleted() == MAX_CLEANED) {
      while (cleanOnce(cleaner::runWithoutReading, wanted).deleted() == MAX_CLEANED) {
        // More may be checked already.
      }
    }
  }

  /**
   * A table that changes often would fill the disk with replaced parts. They need not wait if their
   * replacements are as durable as they are.
   */
  private void shortenLifetimes() {
    if (!table.smallParts().isBusy() && !table.patchUse().hasRecentChange()) {
      return;
    }
    Map<String, Literal> settings = table.create().settings();
    boolean replacementsDurable =
        table.durable()
            ? !settings.containsKey(MergeKeys.MIN_ROWS_TO_FSYNC_AFTER_MERGE.name())
            : !table.definition().settings().fsyncAfterInsert();
    if (!replacementsDurable || hasOwnLifetime()) {
      return;
    }
    long[] room = {Math.max(MIN_KEPT_BYTES, parts.totals().sizeBytes() / 2)};
    parts.shortenLifetimes(
        part -> {
          if (table.smallParts().isOnlyLogged(part.name())) {
            return true;
          }
          room[0] -= DIRECTORY_BYTES + part.loaded().map(LoadedPart::sizeBytes).orElse(0L);
          return room[0] < 0 && table.durable();
        });
  }

  /** Whether readers in other processes can rely on the lifetime of replaced parts. */
  private boolean hasOwnLifetime() {
    return table.create().settings().containsKey(TableKeys.OLD_PARTS_LIFETIME.name());
  }

  /**
   * Deletes the parts of failed commits and of lists of dropped parts that are still there, before
   * the table is closed.
   */
  public void deleteWithdrawn() {
    if (parts.withdrawalFailed() || !table.dropLists().isEmpty()) {
      synchronized (cleaner) {
        new PartCleaner(parts, Integer.MAX_VALUE).runWithoutReading(() -> true);
        table.dropLists().removeIf(this::deleteIfSpent);
      }
    }
  }

  /**
   * Gives the listed parts of a closed table the names of deleted ones, which needs no room.
   * ClickHouse would read them again. A query that still reads one may fail.
   */
  public void renameListed() {
    synchronized (cleaner) {
      table.dropLists().removeIf(list -> Cleanup.run("rename dropped parts", () -> rename(list)));
    }
  }

  private void rename(DroppedParts list) throws IOException {
    for (Part part : parts.parts()) {
      if (needs(part.name(), list)) {
        cleaner.rename(part);
      }
    }
    table.directory().syncDirectory("");
    delete(list);
  }

  /** Takes out needless empty parts and patches, if the table has changed since the last call. */
  public void removeNeedless() {
    long revision = parts.revision();
    long entry = table.entryVersion();
    if (revision != seenRevision || entry != seenEntry) {
      seenRevision = revision;
      seenEntry = entry;
      removeEmpty();
      removePatches();
    }
  }

  /** Takes out patches that all parts have got. */
  public void removePatches() {
    table.commits().readLock().lock();
    try {
      for (String partition : parts.patchedPartitions()) {
        List<Part> patches = parts.patchesOf(partition);
        List<Part> rows = parts.activeIn(partition);
        patches.stream()
            .filter(patch -> rows.stream().noneMatch(part -> Patches.isNeeded(patch, part)))
            .map(Part::name)
            .forEach(this::removeUnlessInUse);
      }
    } finally {
      table.commits().readLock().unlock();
    }
  }

  /** Takes out parts without rows that no dropped part needs any more to stay dropped. */
  public void removeEmpty() {
    if (!TableKeys.REMOVE_EMPTY_PARTS.in(table.create().settings())) {
      return;
    }
    table.commits().readLock().lock();
    try {
      if (!table.cancelled().trySave()) {
        seenRevision = -1;
        return; // a start would keep their ids only because of these parts
      }
      for (Part part : parts.emptyParts()) {
        if (!parts.coversAny(part.name())) {
          removeUnlessInUse(part.name());
        }
      }
    } finally {
      table.commits().readLock().unlock();
    }
  }

  /** A merge whose source went away would fail, and the OPTIMIZE that asked for it. */
  private void removeUnlessInUse(PartName part) {
    if (inUse.take(List.of(part))) {
      try {
        // Another thread may have removed or merged it since it was listed.
        if (!parts.isActive(part)) {
          return;
        }
        if (part.patch() && hasOwnLifetime() && !Replication.of(table.create())) {
          parts.removeAfterLifetime(part);
        } else {
          parts.remove(part);
        }
      } finally {
        inUse.free(List.of(part));
      }
    } else {
      seenRevision = -1;
    }
  }

  private void deleteDeferred(BooleanSupplier wanted) {
    for (int i = 0; i < MAX_AWAITED && !deferred.isEmpty() && wanted.getAsBoolean(); i++) {
      synchronized (cleaner) { // a later part of the same name may be on its way there
        String directory = deferred.poll();
        if (directory != null
            && !Cleanup.run(
                "delete " + directory, () -> table.directory().deleteRecursively(directory))) {
          deferred.add(directory);
          return;
        }
      }
    }
  }

  private PartCleaner.Cleaned cleanOnce(
      Function<BooleanSupplier, PartCleaner.Cleaned> step, BooleanSupplier wanted) {
    synchronized (cleaner) {
      PartCleaner.Cleaned cleaned = step.apply(wanted);
      table.dropLists().removeIf(list -> table.isOpen() && deleteIfSpent(list));
      return cleaned;
    }
  }

  /** Whether a list of dropped parts is still in the table's directory. */
  public boolean hasDropLists() {
    return !table.dropLists().isEmpty();
  }

  /** Holds each part that only a list keeps dropped. The caller closes the snapshots. */
  Map<PartName, PartSnapshot> holdListed(DroppedParts list) {
    Map<PartName, PartSnapshot> held = new TreeMap<>();
    synchronized (cleaner) { // no part is half deleted
      for (Part part : parts.parts()) {
        if (needs(part.name(), list)) {
          parts.lend(part.name()).ifPresent(lease -> held.put(part.name(), lease));
        }
      }
    }
    return held;
  }

  private boolean needs(PartName part, DroppedParts list) {
    return list.has(part)
        && parts.covering(part).filter(one -> one.loaded().orElseThrow().rowCount() == 0).isEmpty();
  }

  private boolean deleteIfSpent(DroppedParts list) {
    return !parts.anyOutdated(part -> needs(part, list))
        && Cleanup.run("delete a list of dropped parts", () -> delete(list));
  }

  private void delete(DroppedParts list) throws IOException {
    table.directory().deleteRecursively(list.file());
    table.directory().syncDirectory("");
  }
}
