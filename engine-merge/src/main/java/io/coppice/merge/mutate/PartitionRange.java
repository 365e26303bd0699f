package io.coppice.merge.mutate;

import io.coppice.parts.column.Gather;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.format.MinMaxFile;
import io.coppice.parts.format.PartitionFile;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableDependencies;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;

/**
 * The least and greatest values of the partition key's columns, of rows that come block by block.
 * Confined to one thread; the owner closes it.
 */
final class PartitionRange implements AutoCloseable {
  /** So many ranges are kept before they are made one. */
  private static final int MOST_RANGES = 1024;

  private final LoadedPart part;
  private final BufferAllocator allocator;
  private final Map<String, Range> ranges = new LinkedHashMap<>();

  private final class Range {
    final ColumnDefinition column;
    FieldVector found;
    int count;

    Range(ColumnDefinition column) {
      this.column = column;
      this.found = empty();
    }

    private FieldVector empty() {
      return ArrowMapping.field(column.name(), column.type()).createVector(allocator);
    }

    void add(FieldVector vector, int rows) {
      byte[] range = MinMaxFile.write(column.type(), vector, IntStream.range(0, rows).toArray());
      add(range);
      if (count >= MOST_RANGES) {
        byte[] united = file();
        found.close();
        found = empty();
        count = 0;
        add(united);
      }
    }

    private void add(byte[] range) {
      try (FieldVector two = empty()) {
        MinMaxFile.read(range, MinMaxFile.name(column.name()), column.type(), two);
        Gather.appendRange(two, 0, 2, found, count);
        count += 2;
      }
    }

    byte[] file() {
      Vectors.finish(found, count);
      return MinMaxFile.write(column.type(), found, IntStream.range(0, count).toArray());
    }
  }

  /**
   * @param part of the partition
   */
  PartitionRange(LoadedPart part, TableDefinition table, BufferAllocator allocator) {
    this.part = part;
    this.allocator = allocator;
    TreeSet<String> names = new TreeSet<>(TableDependencies.of(table).named(table.partitionKey()));
    for (String name : names) {
      table.column(name).ifPresent(column -> ranges.put(name, new Range(column)));
    }
  }

  /** Adds rows of columns, which are borrowed. */
  void add(List<FieldVector> block, int rows) {
    for (FieldVector vector : block) {
      Range range = ranges.get(vector.getName());
      if (range != null) {
        range.add(vector, rows);
      }
    }
  }

  /** By name, partition.dat and minmax files; empty for a table without a partition key. */
  Map<String, byte[]> files() throws IOException {
    Map<String, byte[]> files = new TreeMap<>();
    if (part.files().containsKey(PartitionFile.NAME)) {
      files.put(PartitionFile.NAME, part.readAll(PartitionFile.NAME, PartitionFile.LIMIT_BYTES));
    }
    ranges.forEach((name, range) -> files.put(MinMaxFile.name(name), range.file()));
    return files;
  }

  @Override
  public void close() {
    ranges.values().forEach(range -> range.found.close());
  }
}
