package io.coppice.engine.scan;

import io.coppice.engine.store.Patches;
import io.coppice.language.statement.Alter;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.write.PartChange;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * A part as a split names it.
 *
 * @param sizeBytes of its files, which with the row count tells it from a namesake
 * @param changes the ALTERs that a read applies
 * @param patches the patch parts that a read applies, the oldest first
 */
record PartRef(
    String name,
    long rowCount,
    long sizeBytes,
    List<Alter.Command> changes,
    List<PartRef> patches) {

  static PartRef of(ScanSource.StoredPart part, List<PartRef> patches) {
    LoadedPart loaded = part.loaded();
    return new PartRef(
        loaded.name(), loaded.rowCount(), loaded.sizeBytes(), part.changes(), patches);
  }

  /** Gives the stored form of a part. */
  @FunctionalInterface
  interface Loader {
    LoadedPart load(PartRef part) throws IOException;
  }

  /** The part as the table reads it. */
  LoadedPart open(Loader loader, TableDefinition table) throws IOException {
    List<LoadedPart> opened = new ArrayList<>();
    for (PartRef patch : patches) {
      opened.add(patch.open(loader, table));
    }
    return Patches.patched(PartChange.seen(loader.load(this), changes, table), opened, table);
  }
}
