package io.coppice.engine.table;

import io.coppice.parts.name.PartName;
import io.coppice.parts.set.Part;
import io.coppice.replicated.queue.VirtualParts;
import java.io.IOException;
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
    VirtualParts active =
        VirtualParts.of(
            table.partSet().active().stream()
                .filter(part -> !part.ofDrop())
                .filter(part -> part.loaded().filter(one -> one.rowCount() == 0).isEmpty())
                .map(Part::name)
                .toList());
    return name -> PartName.tryParse(name).flatMap(active::holding).isPresent();
  }
}
