package io.coppice.parts.write;

import io.coppice.base.disk.Disk;
import io.coppice.parts.column.Gather;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.format.ChecksumsFile;
import io.coppice.parts.projection.Projection;
import io.coppice.parts.table.TableDefinition;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.UInt8Vector;

/**
 * Writes the projections of the parts of an INSERT. As in ClickHouse they are computed from the
 * rows in the order in which those came. Any thread may use it.
 */
final class InsertedProjections {
  private final TableDefinition table;
  private final List<ProjectionWriter> writers;
  private final BufferAllocator allocator;

  InsertedProjections(TableDefinition table, BufferAllocator allocator) {
    this.table = table;
    this.allocator = allocator;
    this.writers =
        table.declaredProjections().onInsert()
            ? Projection.all(table).stream()
                .map(one -> new ProjectionWriter(one, allocator))
                .toList()
            : List.of();
  }

  /**
   * Writes them into the directory of a part, and gives their entries for its checksums.txt.
   *
   * @param order the rows of the origin as the part has them; empty if it has all as they are
   */
  Map<String, ChecksumsFile.Entry> write(
      PartWriter writer, Disk part, PartWriter.Origin origin, Optional<int[]> order)
      throws IOException {
    if (writers.isEmpty()) {
      return Map.of();
    }
    int[] selection = origin.selection();
    List<FieldVector> inputs = new ArrayList<>();
    List<FieldVector> owned = new ArrayList<>();
    try {
      for (FieldVector column : origin.columns()) {
        if (reads(column.getName()) && selection.length == origin.rows()) {
          inputs.add(column);
        } else if (reads(column.getName())) {
          owned.add(Gather.take(column, selection, selection.length, allocator));
        }
      }
      if (reads(Projection.OFFSET) && table.column(Projection.OFFSET).isEmpty()) {
        UInt8Vector offsets = new UInt8Vector(Projection.OFFSET, allocator);
        owned.add(offsets);
        number(offsets, selection, order.orElse(selection));
      }
      inputs.addAll(owned);
      Map<String, ChecksumsFile.Entry> entries = new LinkedHashMap<>();
      for (ProjectionWriter one : writers) {
        String directory = one.projection().directory();
        entries.put(
            directory,
            ProjectionList.entry(one.write(writer, part, directory, inputs, selection.length)));
      }
      return entries;
    } finally {
      Vectors.close(owned);
    }
  }

  private boolean reads(String column) {
    return writers.stream().anyMatch(one -> one.projection().inputs().contains(column));
  }

  /** The place in the part of each selected row. The selection ascends. */
  private static void number(UInt8Vector offsets, int[] selection, int[] order) {
    offsets.allocateNew(selection.length);
    for (int place = 0; place < order.length; place++) {
      offsets.set(Arrays.binarySearch(selection, order[place]), place);
    }
    offsets.setValueCount(selection.length);
  }
}
