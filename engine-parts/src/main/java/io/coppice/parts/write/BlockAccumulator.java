package io.coppice.parts.write;

import io.coppice.parts.column.Gather;
import io.coppice.parts.column.Vectors;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.BaseFixedWidthVector;
import org.apache.arrow.vector.BaseVariableWidthVector;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.types.pojo.Field;

/** Rows of several batches gathered to one block. Confined to one thread; owns its vectors. */
final class BlockAccumulator implements AutoCloseable {
  /** Copying so many values costs as much as encoding one. */
  private static final int VALUES_PER_UNIT = 8;

  private final List<FieldVector> vectors = new ArrayList<>();
  private int rows;
  private int expectedRows;

  BlockAccumulator(List<Field> fields, BufferAllocator allocator) {
    for (Field field : fields) {
      vectors.add(field.createVector(allocator));
    }
  }

  /** Appends rows [from, from + count) of a batch, one vector per field, which are borrowed. */
  void append(List<FieldVector> batch, int from, int count, Workers workers) throws IOException {
    workers
        .forValues((long) count * vectors.size() / VALUES_PER_UNIT)
        .each(vectors.size(), i -> append(batch.get(i), from, count, vectors.get(i)));
    rows += count;
  }

  private void append(FieldVector column, int from, int count, FieldVector to) {
    // A full block has a little over a power of two of rows, so doubling would overshoot it.
    if (rows + count > expectedRows / 4 && to instanceof BaseFixedWidthVector) {
      Vectors.reserve(to, expectedRows);
    }
    Gather.appendRange(column, from, count, to, rows);
  }

  /**
   * Makes room for so many rows, so that the columns are not copied each time they double. The
   * bytes of strings and nested columns still double, because Arrow fills their new memory with
   * zeros. So do Nullable numbers, up to a quarter of the rows.
   */
  void expect(int rowCount) {
    if (expectedRows > 0) {
      return;
    }
    expectedRows = rowCount;
    for (FieldVector vector : vectors) {
      if (vector.getField().isNullable()) {
        continue;
      }
      if (vector instanceof BaseFixedWidthVector) {
        Vectors.reserve(vector, rowCount);
      } else if (vector instanceof BaseVariableWidthVector strings) {
        Vectors.reserve(
            strings, Math.max(rows, 1)); // the first allocation guesses the size of the strings
        Vectors.reserve(strings, rowCount);
      }
    }
  }

  int rows() {
    return rows;
  }

  /** The gathered rows as readable vectors, which stay owned by this. */
  List<FieldVector> finish() {
    for (FieldVector vector : vectors) {
      Vectors.finish(vector, rows);
    }
    return vectors;
  }

  /** Forgets the rows and keeps the memory. */
  void reset() {
    rows = 0;
  }

  @Override
  public void close() {
    Vectors.close(vectors);
  }
}
