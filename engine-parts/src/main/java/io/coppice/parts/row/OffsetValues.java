package io.coppice.parts.row;

import io.coppice.base.bytes.Heap;
import io.coppice.base.bytes.Memory;
import java.util.Objects;
import org.apache.arrow.memory.ArrowBuf;
import org.apache.arrow.vector.FieldVector;

/** Values of varying length: row {@code r} has the bytes or elements from {@code ends[r]} on. */
abstract class OffsetValues extends ColumnValues {
  int[] ends = new int[1];

  @Override
  final void grow(int rows) {
    ends = Heap.copyOf(ends, rows + 1);
  }

  /** Loads the offsets, counted from the first of them, which is returned. */
  final int loadOffsets(FieldVector vector, int from, int count) {
    ArrowBuf offsets = vector.getOffsetBuffer();
    offsets.checkBytes(4L * from, 4L * (from + count + 1L));
    Objects.checkIndex(count, ends.length);
    Memory.copy(offsets.memoryAddress() + 4L * from, ends, count + 1);
    int first = ends[0];
    for (int row = 0; row <= count; row++) {
      ends[row] -= first;
    }
    return first;
  }

  final void storeOffsets(FieldVector vector, int rows) {
    ArrowBuf offsets = vector.getOffsetBuffer();
    offsets.checkBytes(0, 4L * (rows + 1L));
    Objects.checkIndex(rows, ends.length);
    Memory.copy(ends, offsets.memoryAddress(), rows + 1);
  }

  @Override
  final void putDefault(int row) {
    ends[row + 1] = ends[row];
  }
}
