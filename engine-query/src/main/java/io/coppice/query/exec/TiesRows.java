package io.coppice.query.exec;

import io.coppice.expression.compare.Comparisons;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.expression.vector.ScratchArrays;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.Values;
import java.util.Arrays;
import java.util.List;
import org.apache.arrow.memory.BufferAllocator;

/**
 * So many rows of an order, after so many left out, and behind the last of them those that are
 * equal to it in what the order is by: LIMIT with WITH TIES.
 */
public final class TiesRows extends PickRows {
  private final int[] keys;

  private long skip;
  private long left;

  /** The keys of the last wanted row, while equal rows may follow; and else null. */
  private List<Values> last;

  /**
   * @param keys numbers of the columns that the rows are in order of
   * @param columnCount columns that go on
   */
  public TiesRows(
      Rows from, int[] keys, long limit, long offset, int columnCount, BufferAllocator allocator) {
    super(from, columnCount, allocator);
    this.keys = keys;
    this.skip = offset;
    this.left = limit;
  }

  @Override
  boolean exhausted() {
    return left == 0 && last == null;
  }

  @Override
  int pick(ColumnBatch batch, int[] rows) {
    int row = (int) Math.min(skip, batch.rows());
    skip -= row;
    int count = 0;
    for (; left > 0 && row < batch.rows(); row++) {
      rows[count++] = row;
      left--;
      if (left == 0) {
        int[] only = {row};
        last =
            keysOf(batch).stream()
                .map(key -> ScratchArrays.unlent(() -> key.pick(only, 1)))
                .toList();
      }
    }
    List<Values> values = left == 0 && row < batch.rows() ? keysOf(batch) : List.of();
    for (; left == 0 && row < batch.rows(); row++) {
      if (!equalsLast(values, row)) {
        last = null;
        return count;
      }
      rows[count++] = row;
    }
    return count;
  }

  /** Only the batches from the last wanted row on are asked for their keys. */
  private List<Values> keysOf(ColumnBatch batch) {
    return Arrays.stream(keys)
        .mapToObj(key -> batch.columns().get(key).values(from.columns().get(key).type()))
        .toList();
  }

  private boolean equalsLast(List<Values> values, int row) {
    boolean equal = last != null;
    for (int i = 0; equal && i < keys.length; i++) {
      DataType type = from.columns().get(keys[i]).type();
      equal = Comparisons.compare(last.get(i), 0, values.get(i), row, type) == 0;
    }
    return equal;
  }
}
