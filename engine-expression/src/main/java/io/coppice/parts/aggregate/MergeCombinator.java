package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.Heap;
import io.coppice.base.bytes.Memory;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.parts.column.Vectors;
import java.util.List;
import org.apache.arrow.vector.FieldVector;

/** Adds states to a function instead of rows: the combinator Merge. */
final class MergeCombinator extends Combinator {
  private final String name;
  private final boolean restoring;
  private byte[] bytes = new byte[0];

  /** States of the function {@code name}. */
  MergeCombinator(Aggregator of, String name) {
    this(of, name, false);
  }

  /**
   * Merges states into those of a function.
   *
   * @param restoring whether there is one state for each group, which is to be that state itself
   */
  MergeCombinator(Aggregator of, String name, boolean restoring) {
    super(of, of.type());
    this.name = name;
    this.restoring = restoring;
  }

  @Override
  void take(List<BatchColumn> columns, int[] groups, int rows) {
    List<FieldVector> arguments = BatchColumn.vectors(columns);
    if (rows == 0) {
      return;
    }
    FieldVector states = arguments.get(0);
    long offsets = Vectors.offsets(states);
    int start = Memory.getInt(offsets);
    int size = Memory.getInt(offsets + rows * 4L) - start;
    if (bytes.length < size) {
      bytes = Heap.bytes(Math.max(size, (int) Math.min(Vectors.MOST_BYTES, 2L * bytes.length)));
    }
    Memory.copy(Vectors.data(states) + start, bytes, 0, size);
    ByteReader reader = new ByteReader(bytes, 0, size, name, 0);
    for (int row = 0; row < rows; row++) {
      int left = size - (Memory.getInt(offsets + (row + 1) * 4L) - start);
      if (groups[row] < 0) {
        reader.skip(reader.remaining() - (long) left);
        continue;
      }
      if (restoring) {
        of.restore(groups[row], reader);
      } else {
        of.load(groups[row], reader);
      }
      if (reader.remaining() != left) {
        throw EngineException.of(
            ErrorCode.INCORRECT_DATA,
            "a state of %s has %d bytes more than such states have",
            name,
            reader.remaining() - left);
      }
    }
  }

  @Override
  public long heapBytes() {
    return of.heapBytes() + bytes.length;
  }
}
