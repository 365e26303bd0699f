package io.coppice.engine.table;

import io.coppice.base.check.Threshold;
import io.coppice.engine.store.Patches;
import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.BatchStream;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.scan.Scan;
import io.coppice.parts.scan.VirtualColumns;
import io.coppice.parts.set.Part;
import io.coppice.parts.set.PartSet;
import io.coppice.parts.set.PartSnapshot;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Decides when the background writes patches into their parts. That rewrites whole columns, so it
 * waits until the patches are a share of the rows, or the partition has long been idle. Stateless.
 */
final class DuePatches {
  private static final long MIN_IDLE_MILLIS = 10_000;

  /** An idle partition spends about a hundredth of its time on rewriting. */
  private static final long ROWS_PER_IDLE_MILLI = 100;

  /** A part is merged by itself if one of so many rows is deleted. */
  private static final int DELETED_SHARE = 3;

  private DuePatches() {}

  /** The parts whose patches are due. Each partition has the one first that has waited longest. */
  static List<Part> parts(TableState table) {
    PartSet set = table.partSet();
    long now = table.resources().config().time().wallMillis();
    List<Part> due = new ArrayList<>();
    for (String partition : set.patchedPartitions()) {
      List<Part> patches = set.patchesOf(partition);
      List<Part> parts = set.activeIn(partition);
      long rows = rowCount(parts);
      long idle = now - patches.stream().mapToLong(set::writtenMillis).max().orElse(now);
      if ((Threshold.PATCH_APPLIED_ROWS.isExceededBy(rowCount(patches))
              && rowCount(patches) > PatchLimits.share(rows))
          || idle > Math.max(MIN_IDLE_MILLIS, rows / ROWS_PER_IDLE_MILLI)) {
        parts.stream()
            .filter(part -> patches.stream().anyMatch(patch -> Patches.isNeeded(patch, part)))
            .sorted(Comparator.comparingLong(part -> part.name().dataVersion()))
            .forEach(due::add);
      }
    }
    return due;
  }

  private static long rowCount(List<Part> parts) {
    return parts.stream().mapToLong(part -> part.loaded().orElseThrow().rowCount()).sum();
  }

  /** Whether so many rows of a part are deleted that their space is worth a merge. */
  static boolean isMostlyDeleted(TableState table, Part part, List<Part> patches)
      throws IOException {
    long deleted = deletedRows(table, part, patches);
    return deleted > 0 && deleted * DELETED_SHARE >= rowCount(List.of(part));
  }

  /** The deleted rows of a part; 0 unless its patches delete rows. */
  static long deletedRows(TableState table, Part part, List<Part> patches) throws IOException {
    List<PartName> names = new ArrayList<>(List.of(part.name()));
    patches.forEach(patch -> names.add(patch.name()));
    Optional<PartSnapshot> held = table.partSet().snapshot(names);
    if (held.isEmpty()) {
      return 0;
    }
    try (PartSnapshot files = held.get()) {
      TableState.Present present = table.present();
      LoadedPart read = present.seen(part, patches);
      if (!read.patched(VirtualColumns.ROW_EXISTS)) {
        return 0;
      }
      long deleted = read.rowCount();
      try (BatchStream rows =
          Scan.of(read)
              .table(present.definition())
              .markCache(table.resources().marks())
              .columns()
              .open(table.backgroundAllocator())) {
        while (rows.next()) {
          deleted -= rows.batch().getRowCount();
        }
      }
      return deleted;
    }
  }
}
