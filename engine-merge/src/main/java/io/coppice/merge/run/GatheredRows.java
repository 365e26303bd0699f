package io.coppice.merge.run;

import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import java.util.ArrayList;
import java.util.List;
import org.apache.arrow.memory.BufferAllocator;

/**
 * Rows of chunks in the order in which they are to stand in the next block; they are copied when it
 * is whole. Holds the chunks till then. Confined to one thread; the owner closes it.
 *
 * <p>A block is full as ClickHouse has it: at the most rows, or, where blocks become granules, when
 * it has as many rows as the chunks that its rows are of have on average.
 */
final class GatheredRows implements AutoCloseable {
  private final BlockForm form;
  private final int maxRows;
  private final boolean averaging;
  private final BufferAllocator allocator;

  private final ChunkRuns runs = new ChunkRuns();
  private long chunkRowsSum;

  GatheredRows(BlockForm form, BufferAllocator allocator) {
    this.form = form;
    this.maxRows = form.maxRows();
    this.averaging = form.cuts() == BlockForm.Cuts.GRANULES;
    this.allocator = allocator;
  }

  int rows() {
    return runs.rows();
  }

  boolean full() {
    return full(runs.rows(), chunkRowsSum);
  }

  private boolean full(int count, long sum) {
    return count >= maxRows || averaging && count > 0 && count >= sum / count;
  }

  /** How many of {@code wanted} rows of a chunk there is room for. */
  int room(Chunk chunk, int wanted) {
    if (!averaging) {
      return Math.min(wanted, maxRows - runs.rows());
    }
    int taken = 0;
    while (taken < wanted
        && !full(runs.rows() + taken, chunkRowsSum + (long) taken * chunk.rows())) {
      taken++;
    }
    return taken;
  }

  /** Adds neighbouring rows of a chunk. */
  void add(Chunk chunk, int from, int count) {
    chunkRowsSum += (long) count * chunk.rows();
    runs.add(chunk, from, count);
  }

  /** The rows as a block; there is at least one. */
  MergedBlock take() {
    BatchMemory memory = new BatchMemory(allocator);
    try {
      List<BatchColumn> columns = new ArrayList<>();
      for (int column = 0; column < runs.columnCount(); column++) {
        columns.add(form.wanted().test(column) ? runs.values(column, memory) : null);
      }
      MergedBlock block = new MergedBlock(columns, runs.rows(), memory);
      clear();
      return block;
    } catch (RuntimeException | Error e) {
      memory.close();
      throw e;
    }
  }

  private void clear() {
    runs.clear();
    chunkRowsSum = 0;
  }

  @Override
  public void close() {
    clear();
  }
}
