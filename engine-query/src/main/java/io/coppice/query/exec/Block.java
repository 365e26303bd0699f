package io.coppice.query.exec;

import io.coppice.parts.column.Vectors;
import java.util.Arrays;
import java.util.List;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;

/** Finished vectors that belong to whoever holds this, and their row count. */
record Block(List<FieldVector> vectors, int rows) implements AutoCloseable {
  /** The rows {@code indexes[from, to)} of vectors, which are borrowed. */
  static Block take(
      List<FieldVector> source, int[] indexes, int from, int to, BufferAllocator allocator) {
    int[] rows = from == 0 ? indexes : Arrays.copyOfRange(indexes, from, to);
    return new Block(Batches.take(source, rows, to - from, allocator), to - from);
  }

  /** The size of the values of finished vectors. */
  static long sizeBytes(List<FieldVector> vectors) {
    long bytes = 0;
    for (FieldVector vector : vectors) {
      bytes += Integer.toUnsignedLong(vector.getBufferSize());
    }
    return bytes;
  }

  long sizeBytes() {
    return sizeBytes(vectors);
  }

  /** The average size of a row, at least 1. */
  long rowBytes() {
    return sizeBytes() / Math.max(1, rows) + 1;
  }

  @Override
  public void close() {
    Vectors.close(vectors);
  }
}
