package io.coppice.engine.transaction;

import io.coppice.engine.table.PatchWriter;
import io.coppice.engine.table.TableState;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.scan.StoredColumns;
import io.coppice.parts.scan.VirtualColumns;
import io.coppice.parts.set.Part;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.write.PatchParts;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VarCharVector;

/**
 * The patch parts that one transaction has for one table. They name parts of its snapshot. Confined
 * to one thread at a time.
 */
final class PrivatePatches {
  private static final int MERGED_AT_ONCE = 8;

  private final TableState table;
  private final TableDefinition definition;
  private final PrivateParts files;

  /** Of two patches with a common cell, the later one here has the later value. */
  private final List<Part> patches = new ArrayList<>();

  /** The names of the parts whose patched rows still count. */
  private final Set<String> patched = new HashSet<>();

  /** Whether the patches can be committed as they are. */
  private boolean asWritten = true;

  private boolean counted;

  PrivatePatches(TableState table, TableDefinition definition, PrivateParts files) {
    this.table = table;
    this.definition = definition;
    this.files = files;
  }

  List<Part> all() {
    return Collections.unmodifiableList(patches);
  }

  boolean hasRowsOf(Part part) {
    return patched.contains(part.name().text());
  }

  boolean isEmpty() {
    return patched.isEmpty();
  }

  /** Says that a successor has the patched rows of a part, or that they are gone. */
  void supersede(Part part) {
    if (patched.remove(part.name().text())) {
      asWritten = false;
    }
  }

  /** A writer of some columns, whose version is above all present ones. */
  PatchWriter writer(Collection<String> columns) {
    List<ColumnDefinition> ordered =
        VirtualColumns.ordered(definition, columns).stream()
            .map(name -> definition.column(name).orElseGet(() -> VirtualColumns.stored(name)))
            .toList();
    return new PatchWriter(table, definition, ordered, table.nextBlock(), files.surroundings());
  }

  /** Finishes a writer, and returns its parts. */
  List<Part> adopt(PatchWriter writer) throws IOException {
    List<Part> parts = new ArrayList<>();
    for (Map.Entry<PartName, String> part : writer.finish().entrySet()) {
      parts.add(files.adopt(part.getValue(), part.getKey()));
    }
    writer.take();
    return parts;
  }

  /** Adds new patches, which name some parts. */
  void add(List<Part> added, Collection<Part> named) throws IOException {
    if (!counted && !added.isEmpty()) {
      counted = true;
      table.patchUse().begin();
    }
    named.forEach(part -> patched.add(part.name().text()));
    for (Part patch : added) {
      patches.add(patch);
      for (Part last = patch; last != null; ) {
        last = mergeWithEarlier(last);
      }
    }
  }

  private static Set<String> updated(Part patch) {
    Set<String> columns = new HashSet<>(patch.loaded().orElseThrow().columns().keySet());
    columns.removeIf(PatchParts::reserves);
    return columns;
  }

  /** Merges the last patch with enough of its level; null if there are fewer. */
  private Part mergeWithEarlier(Part last) throws IOException {
    List<Part> sources = new ArrayList<>();
    Set<String> columns = updated(last);
    for (int i = patches.size() - 1; i >= 0; i--) {
      PartName other = patches.get(i).name();
      if (other.partition().equals(last.name().partition())
          && other.level() == last.name().level()) {
        sources.add(0, patches.get(i));
      } else if (other.patchedPartition().equals(last.name().patchedPartition())
          && !Collections.disjoint(columns, updated(patches.get(i)))) {
        break;
      }
    }
    if (sources.size() < MERGED_AT_ONCE) {
      return null;
    }
    PartName end = last.name();
    Part merged =
        files.mergePatches(
            sources,
            new PartName(
                end.partition(),
                sources.get(0).name().minBlock(),
                end.maxBlock(),
                end.level() + 1,
                end.mutation()));
    patches.removeAll(sources);
    sources.forEach(files::discard);
    patches.add(merged);
    asWritten = false;
    return merged;
  }

  /** The patches to commit. They are written again unless their versions are the highest. */
  List<Part> finish() throws IOException {
    if (patched.isEmpty()) {
      return List.of();
    }
    if (asWritten && patches.get(0).name().dataVersion() > table.highestVersion()) {
      return all();
    }
    List<Part> renewed = new ArrayList<>();
    for (Part patch : patches) {
      try (PatchWriter writer = writer(updated(patch))) {
        copy(patch, writer);
        renewed.addAll(adopt(writer));
      }
    }
    return renewed;
  }

  private void copy(Part patch, PatchWriter writer) throws IOException {
    LoadedPart loaded = patch.loaded().orElseThrow();
    List<String> columns = new ArrayList<>(PatchParts.PLACE);
    columns.addAll(updated(patch));
    try (StoredColumns stored = new StoredColumns(loaded, table.allocator())) {
      for (int granule = 0; granule < loaded.granuleCount(); granule++) {
        List<FieldVector> vectors = new ArrayList<>();
        try {
          for (String column : columns) {
            vectors.add(stored.read(column, granule, granule + 1));
          }
          VarCharVector parts = (VarCharVector) vectors.get(columns.indexOf(PatchParts.PART));
          writer.add(
              vectors,
              IntStream.range(0, parts.getValueCount())
                  .filter(
                      row -> patched.contains(new String(parts.get(row), StandardCharsets.UTF_8)))
                  .toArray());
        } finally {
          Vectors.close(vectors);
        }
      }
    }
  }

  void close() {
    if (counted) {
      counted = false;
      table.patchUse().end(true);
    }
  }
}
