package io.coppice.engine.table;

import io.coppice.engine.store.Patches;
import io.coppice.parts.name.PartName;
import io.coppice.parts.set.Part;
import io.coppice.replicated.queue.VirtualParts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Adds the parts of one table of a backup to a table. Each is recorded in the step that adds it, so
 * that a RESTORE that is run again after a crash adds only the others.
 */
public interface RestoredParts {
  /** Throws if the table may not get the parts. */
  interface Admission {
    /**
     * Returns whether the keys of the parts are known to be unique in the table.
     *
     * @param resuming whether the table has parts of an earlier run
     */
    boolean check(boolean resuming) throws IOException;
  }

  /**
   * The parts of earlier runs that the table has: the names that they got, by those in the backup.
   */
  Map<String, PartName> added() throws IOException;

  /** The parts of earlier runs that the table no longer has, by their names in the backup. */
  default Set<String> removed() throws IOException {
    return Set.of();
  }

  /**
   * Adds the parts that no earlier run has added.
   *
   * @param parts directories of the table, by the parts' names in the backup, in order
   */
  void add(Map<PartName, String> parts, Admission admission) throws IOException;

  /** Deletes the receipts; those of all backups if the key is empty. */
  void forget() throws IOException;

  /** Tells whether the table still has the rows of a part that it got. */
  static Predicate<String> present(TableState table) {
    List<Part> parts = table.partSet().active();
    List<Part> patches = Patches.among(parts);
    List<PartName> withRows = new ArrayList<>();
    for (Part part : parts) {
      if (!part.ofDrop()
          && !isEmpty(table, part, Patches.of(part.name(), patches, Long.MAX_VALUE))) {
        withRows.add(part.name());
      }
    }
    VirtualParts active = VirtualParts.of(withRows);
    return name -> PartName.tryParse(name).flatMap(active::holding).isPresent();
  }

  /** Whether a part has no rows, or its patches have deleted the last one. */
  private static boolean isEmpty(TableState table, Part part, List<Part> patches) {
    try {
      long deleted = patches.isEmpty() ? 0 : DuePatches.deletedRows(table, part, patches);
      return part.loaded().filter(one -> one.rowCount() == deleted).isPresent();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
