package io.coppice.query.exec;

import io.coppice.expression.vector.ColumnBatch;
import io.coppice.parts.parallel.RunRequest;
import io.coppice.parts.parallel.RunSource;
import java.io.IOException;
import java.util.Optional;
import org.apache.arrow.memory.BufferAllocator;

/** So many rows, after so many left out; and the first of the columns. */
public final class LimitRows extends PickRows {
  private long skip;
  private long left;

  /**
   * @param limit rows at most, {@link Long#MAX_VALUE} for all
   * @param columnCount columns that go on
   */
  public LimitRows(Rows from, long limit, long offset, int columnCount, BufferAllocator allocator) {
    super(from, columnCount, allocator);
    this.skip = offset;
    this.left = limit;
  }

  @Override
  public void markAsOutput() {
    from.markAsOutput();
  }

  @Override
  public boolean exhausted() {
    return left == 0;
  }

  @Override
  int pick(ColumnBatch batch, int[] rows) {
    int first = (int) Math.min(skip, batch.rows());
    skip -= first;
    int count = (int) Math.min(left, batch.rows() - first);
    left -= count;
    for (int i = 0; i < count; i++) {
      rows[i] = first + i;
    }
    return count;
  }

  @Override
  public Optional<RunSource> runs(RunRequest request) throws IOException {
    return skip == 0 && left == Long.MAX_VALUE
        ? RunStages.of(
            from,
            request,
            input -> new LimitRows(input, Long.MAX_VALUE, 0, columns().size(), memory.allocator()),
            memory.allocator())
        : Optional.empty();
  }
}
