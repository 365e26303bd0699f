package io.coppice.engine.table;

import io.coppice.engine.store.Patches;
import io.coppice.language.statement.CreateTable.TtlAction;
import io.coppice.parts.format.SourcePartsFile;
import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.scan.VirtualColumns;
import io.coppice.parts.set.Part;
import io.coppice.parts.set.PartSnapshot;
import io.coppice.parts.table.MergingKind;
import io.coppice.parts.table.TableDefinition;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Keeps lightweight updates from merges that compute one row of several. A patch names its rows by
 * their ids, and a combined row keeps one of those. A later patch would overwrite the sum with the
 * value of that one row, so such a merge must have read all patches of its sources. Stateless.
 */
public final class CombinedRows {
  private CombinedRows() {}

  public static boolean areComparedBy(TableDefinition table) {
    return table.kind() != MergingKind.PLAIN || areMadeByTtl(table);
  }

  /**
   * Whether merges that compare rows must read a patch. Those that keep whole rows need only the
   * deletions: a deleted row must not replace or cancel one that readers see.
   */
  static boolean need(TableDefinition table, Part patch) {
    return areMadeBy(table)
        || patch.loaded().map(one -> one.holds(VirtualColumns.ROW_EXISTS)).orElse(true);
  }

  private static boolean areMadeBy(TableDefinition table) {
    return switch (table.kind()) {
      case SUMMING, AGGREGATING, COALESCING, GRAPHITE -> true;
      case PLAIN, REPLACING, COLLAPSING, VERSIONED_COLLAPSING -> areMadeByTtl(table);
    };
  }

  static boolean areMadeByTtl(TableDefinition table) {
    return table.ttl().stream()
        .anyMatch(rule -> rule.action().orElse(null) instanceof TtlAction.GroupBy);
  }

  /** Whether a merge could not read all patches of a part, because a mutation comes first. */
  static boolean awaitMutation(TableState table, TableState.Present present, PartName part) {
    if (part.patch() || !table.partSet().hasPatches() || !areComparedBy(present.definition())) {
      return false;
    }
    long mutation = present.mutations().next(part);
    return table.partSet().patchesOf(part.partition()).stream()
        .anyMatch(
            patch -> patch.name().dataVersion() >= mutation && need(present.definition(), patch));
  }

  /** Whether a patch that a merge has not read updates its rows. No update may run meanwhile. */
  static boolean missPatch(TableState table, PartName result, Predicate<Part> needed)
      throws IOException {
    while (true) {
      List<PartName> later =
          Patches.of(result, table.partSet().patchesOf(result.partition()), Long.MAX_VALUE).stream()
              .filter(needed)
              .map(Part::name)
              .toList();
      Optional<PartSnapshot> held = table.partSet().snapshot(later);
      if (held.isPresent()) { // or else they were just merged
        try (PartSnapshot patches = held.get()) {
          return updateRowsOf(patches.parts(), result);
        }
      }
    }
  }

  private static boolean updateRowsOf(List<Part> patches, PartName part) throws IOException {
    for (Part one : patches) {
      LoadedPart patch = one.loaded().orElseThrow();
      byte[] bytes = patch.readAll(SourcePartsFile.NAME, SourcePartsFile.LIMIT_BYTES);
      if (!SourcePartsFile.read(bytes, patch.name() + "/" + SourcePartsFile.NAME).sources().stream()
          .map(source -> PartName.parse(source.part()))
          .allMatch(part::disjoint)) {
        return true;
      }
    }
    return false;
  }
}
