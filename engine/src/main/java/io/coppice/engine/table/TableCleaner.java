package io.coppice.engine.table;

import io.coppice.engine.background.PartReservations;
import io.coppice.engine.runtime.Cleanup;
import io.coppice.language.setting.TableKeys;
import io.coppice.parts.name.PartName;
import io.coppice.parts.set.DroppedParts;
import io.coppice.parts.set.Part;
import io.coppice.parts.set.PartCleaner;
import io.coppice.parts.set.PartSet;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/** Removes the outdated, empty and applied patch parts of a MergeTree table. Thread-safe. */
public final class TableCleaner {
  private static final int MAX_CLEANED = 64;

  private final TableState table;
  private final PartSet parts;
  private final PartReservations inUse;
  private final PartCleaner cleaner;

  public TableCleaner(TableState table, PartReservations inUse) {
    this.table = table;
    this.parts = table.partSet();
    this.inUse = inUse;
    this.cleaner = new PartCleaner(parts, MAX_CLEANED);
  }

  /** Deletes all that is due, unless the table is closed meanwhile. */
  public void cleanNow() throws IOException {
    PartCleaner.Cleaned cleaned;
    do {
      cleaned = cleanOnce(cleaner::runWithoutReading);
      if (!cleaned.failures().isEmpty()) {
        throw cleaned.failures().get(0);
      }
    } while (cleaned.deleted() == MAX_CLEANED);
  }

  /** Deletes the outdated parts that are old enough and that no scan reads. */
  public void cleanOutdated() {
    while (cleanOnce(cleaner::run).deleted() == MAX_CLEANED) {
      // More may be due.
    }
  }

  /** Deletes the parts of failed commits that are still there, before the table is closed. */
  public void deleteWithdrawn() {
    if (parts.withdrawalFailed()) {
      synchronized (cleaner) {
        new PartCleaner(parts, Integer.MAX_VALUE).runWithoutReading(() -> true);
      }
    }
  }

  /** Takes out patches that all parts have got. */
  public void removePatches() {
    table.commits().readLock().lock();
    try {
      List<Part> active = parts.active();
      for (Part patch : active) {
        Optional<String> partition = patch.name().patchedPartition();
        long version = patch.name().dataVersion();
        if (partition.isPresent()
            && active.stream()
                .map(Part::name)
                .filter(name -> name.partition().equals(partition.get()))
                .allMatch(name -> name.dataVersion() >= version)) {
          removeUnlessInUse(patch.name());
        }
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
      List<Part> all = parts.parts();
      for (Part part : parts.active()) {
        boolean empty = part.loaded().orElseThrow().rowCount() == 0;
        if (empty && all.stream().noneMatch(p -> !p.equals(part) && part.name().covers(p.name()))) {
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
        if (parts.active().stream().anyMatch(active -> active.name().equals(part))) {
          parts.remove(part);
        }
      } finally {
        inUse.free(List.of(part));
      }
    }
  }

  private PartCleaner.Cleaned cleanOnce(Function<BooleanSupplier, PartCleaner.Cleaned> step) {
    synchronized (cleaner) {
      PartCleaner.Cleaned cleaned = step.apply(table::isOpen);
      table.dropLists().removeIf(this::deleteIfSpent);
      return cleaned;
    }
  }

  private boolean deleteIfSpent(DroppedParts list) {
    return table.isOpen()
        && parts.parts().stream().map(Part::name).noneMatch(list::has)
        && Cleanup.run(
            "delete a list of dropped parts",
            () -> {
              table.directory().deleteRecursively(list.file());
              table.directory().syncDirectory("");
            });
  }
}
