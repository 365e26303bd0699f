package io.coppice.merge.run;

import io.coppice.language.type.DataType;
import io.coppice.parts.column.Gather;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.format.MinMaxFile;
import io.coppice.parts.format.PartitionFile;
import io.coppice.parts.format.SourcePartsFile;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.write.TableKeys;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;

/** The files of a merged part that depend on the partition key: those of its sources, united. */
final class MergedKeys {
  private MergedKeys() {}

  /**
   * By name, partition.dat, minmax files, of patches source_parts.dat; empty for a table without a
   * partition key.
   *
   * @param ranges of the rows that were written, where these are not all of the sources'
   */
  static Map<String, byte[]> files(
      List<LoadedPart> parts,
      TableDefinition table,
      TableKeys keys,
      Optional<RowRanges> ranges,
      BufferAllocator allocator)
      throws IOException {
    Map<String, byte[]> files = new TreeMap<>();
    if (keys.partition().isEmpty() || table.oldSyntax()) { // old names say it themselves
      return files;
    }
    LoadedPart first = parts.get(0);
    if (first.files().containsKey(PartitionFile.NAME)) {
      files.put(PartitionFile.NAME, first.readAll(PartitionFile.NAME, PartitionFile.LIMIT_BYTES));
    }
    if (first.files().containsKey(SourcePartsFile.NAME)) {
      files.put(SourcePartsFile.NAME, patched(parts).write());
    }
    if (ranges.isPresent()) {
      files.putAll(ranges.get().files());
      return files;
    }
    // A part that lost all its rows has no such files.
    List<LoadedPart> filled = parts.stream().filter(part -> part.rowCount() > 0).toList();
    if (filled.isEmpty()) {
      return files;
    }
    for (String name : columns(keys)) {
      ColumnDefinition column = table.column(name).orElseThrow();
      files.put(MinMaxFile.name(name), united(filled, column, allocator));
    }
    return files;
  }

  /** The parts that any of some patch parts is about. */
  private static SourcePartsFile patched(List<LoadedPart> patches) throws IOException {
    SourcePartsFile all = new SourcePartsFile(List.of());
    for (LoadedPart patch : patches) {
      byte[] bytes = patch.readAll(SourcePartsFile.NAME, SourcePartsFile.LIMIT_BYTES);
      all = all.with(SourcePartsFile.read(bytes, patch.name() + "/" + SourcePartsFile.NAME));
    }
    return all;
  }

  /** The columns that have a minmax file. */
  static Set<String> columns(TableKeys keys) {
    Set<String> columns = new TreeSet<>();
    keys.partition().forEach(k -> columns.addAll(k.expression().columns()));
    return columns;
  }

  private static byte[] united(
      List<LoadedPart> parts, ColumnDefinition column, BufferAllocator allocator)
      throws IOException {
    DataType type = column.type();
    String file = MinMaxFile.name(column.name());
    try (FieldVector all = ArrowMapping.field(column.name(), type).createVector(allocator)) {
      int rows = 0;
      for (LoadedPart part : parts) {
        try (FieldVector range = ArrowMapping.field(column.name(), type).createVector(allocator)) {
          MinMaxFile.read(part.readAll(file, MinMaxFile.LIMIT_BYTES), file, type, range);
          Gather.appendRange(range, 0, 2, all, rows);
          rows += 2;
        }
      }
      Vectors.finish(all, rows);
      return MinMaxFile.write(type, all, IntStream.range(0, rows).toArray());
    }
  }
}
