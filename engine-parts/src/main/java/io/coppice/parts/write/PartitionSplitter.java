package io.coppice.parts.write;

import io.coppice.base.bytes.Heap;
import io.coppice.base.bytes.Memory;
import io.coppice.base.table.BytesTable;
import io.coppice.parts.column.RowBytes;
import io.coppice.parts.column.Vectors;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.apache.arrow.vector.BaseFixedWidthVector;
import org.apache.arrow.vector.FieldVector;

/**
 * Rows of a block by the value of the partition key: one list of rows per value, values in the
 * order of their first appearance, rows in the order of the block.
 *
 * <p>Stateless.
 */
final class PartitionSplitter {
  private PartitionSplitter() {}

  /** Row numbers of each partition; one list of all rows when there is no key. */
  static List<int[]> split(List<FieldVector> key, int rows) {
    if (rows == 0) {
      return List.of();
    }
    int[] partitionOf = Heap.ints(rows);
    int count = key.isEmpty() ? 1 : number(key, rows, partitionOf);
    if (count == 1) {
      int[] all = Heap.ints(rows);
      for (int i = 0; i < rows; i++) {
        all[i] = i;
      }
      return List.of(all);
    }
    int[] sizes = Heap.ints(count);
    for (int partition : partitionOf) {
      sizes[partition]++;
    }
    List<int[]> lists = new ArrayList<>();
    for (int size : sizes) {
      lists.add(Heap.ints(size));
    }
    Arrays.fill(sizes, 0);
    for (int row = 0; row < rows; row++) {
      int partition = partitionOf[row];
      lists.get(partition)[sizes[partition]++] = row;
    }
    return lists;
  }

  private static int number(List<FieldVector> key, int rows, int[] partitionOf) {
    BytesTable table = new BytesTable();
    RowBytes bytes = new RowBytes();
    boolean[] changes = Heap.booleans(rows);
    changes[0] = true;
    key.forEach(vector -> markChanges(vector, changes));
    for (int row = 0; row < rows; row++) {
      if (!changes[row]) {
        partitionOf[row] = partitionOf[row - 1];
        continue;
      }
      bytes.clear();
      bytes.put(key, row);
      partitionOf[row] = table.number(bytes.address(), bytes.sizeBytes());
    }
    return table.count();
  }

  /** Marks the rows that may differ from the one before. Rows often come in runs of a partition. */
  private static void markChanges(FieldVector vector, boolean[] changes) {
    int width = vector instanceof BaseFixedWidthVector fixed ? fixed.getTypeWidth() : 0;
    if ((width != 4 && width != 8) || vector.getField().isNullable()) {
      Arrays.fill(changes, true);
      return;
    }
    long data = Vectors.data(vector);
    for (int half = 0; half < width; half += 4) {
      for (int row = 1; row < changes.length; row++) {
        long at = data + (long) row * width + half;
        changes[row] |= Memory.getInt(at) != Memory.getInt(at - width);
      }
    }
  }
}
