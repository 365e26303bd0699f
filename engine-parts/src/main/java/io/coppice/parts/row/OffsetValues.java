package io.coppice.parts.row;

import java.nio.ByteOrder;
import java.util.Arrays;
import org.apache.arrow.vector.FieldVector;

/** Values of varying length: row {@code r} has the bytes or elements from {@code ends[r]} on. */
abstract class OffsetValues extends ColumnValues {
  int[] ends = new int[1];

  @Override
  final void grow(int rows) {
    ends = Arrays.copyOf(ends, rows + 1);
  }

  /** Loads the offsets, counted from the first of them, which is returned. */
  final int loadOffsets(FieldVector vector, int from, int count) {
    java.nio.IntBuffer offsets =
        vector
            .getOffsetBuffer()
            .nioBuffer(4L * from, 4 * (count + 1))
            .order(ByteOrder.LITTLE_ENDIAN)
            .asIntBuffer();
    offsets.get(ends, 0, count + 1);
    int first = ends[0];
    for (int row = 0; row <= count; row++) {
      ends[row] -= first;
    }
    return first;
  }

  final void storeOffsets(FieldVector vector, int rows) {
    vector
        .getOffsetBuffer()
        .nioBuffer(0, 4 * (rows + 1))
        .order(ByteOrder.LITTLE_ENDIAN)
        .asIntBuffer()
        .put(ends, 0, rows + 1);
  }

  @Override
  final void putDefault(int row) {
    ends[row + 1] = ends[row];
  }
}
