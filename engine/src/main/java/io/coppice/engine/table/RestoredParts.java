package io.coppice.engine.table;

import io.coppice.backup.io.Scratch;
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
    /** Is told whether the table has parts of an earlier run. */
    void check(boolean resuming) throws IOException;
  }

  /** Whether the table has parts of an earlier run. */
  boolean any() throws IOException;

  /** The names in the backup of the parts that an earlier run has added, and that the table has. */
  default Set<String> added() throws IOException {
    return Set.of();
  }

  /**
   * Adds the parts that no earlier run has added.
   *
   * @param parts directories of the table, by the parts' names in the backup, in order
   */
  void add(Map<PartName, String> parts, Scratch scratch, Admission admission) throws IOException;

  /** Deletes the record. */
  void forget() throws IOException;

  /** Tells whether the table still has the rows of a part that it got. */
  static Predicate<String> present(TableState table) {
    VirtualParts active =
        VirtualParts.of(
            table.partSet().active().stream()
                .filter(part -> !part.ofDrop())
                .map(Part::name)
                .toList());
    return name -> PartName.tryParse(name).flatMap(active::holding).isPresent();
  }
}
