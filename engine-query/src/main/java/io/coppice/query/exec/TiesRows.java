package io.coppice.query.exec;

import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.parts.column.RowBytes;
import java.util.Arrays;
import org.apache.arrow.memory.BufferAllocator;

/**
 * So many rows of an order, after so many left out, and behind the last of them those that are
 * equal to it in what the order is by: LIMIT with WITH TIES.
 */
public final class TiesRows extends PickRows {
  private final int[] keys;
  private final RowBytes bytes = new RowBytes();
  private long skip;
  private long left;
  private byte[] last;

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
        last = key(batch, row);
      }
    }
    for (; left == 0 && row < batch.rows(); row++) {
      if (!Arrays.equals(last, key(batch, row))) {
        last = null;
        return count;
      }
      rows[count++] = row;
    }
    return count;
  }

  /** Only the batches from the last wanted row on are asked for their keys. */
  private byte[] key(ColumnBatch batch, int row) {
    bytes.clear();
    bytes.put(BatchColumn.vectors(Grouping.pick(batch.columns(), keys)), row);
    return bytes.toByteArray();
  }
}
