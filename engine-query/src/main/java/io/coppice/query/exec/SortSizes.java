package io.coppice.query.exec;

import io.coppice.base.check.Threshold;
import io.coppice.base.sort.MultiKeySort;

/**
 * How a sort divides its memory.
 *
 * @param chunkRows how many rows are sorted at once
 * @param chunkBytes their size at most
 * @param mergeBytes what the open blocks of the files of one merge may take
 * @param maxJobs how many chunks may be sorted at once
 */
record SortSizes(int chunkRows, long chunkBytes, long mergeBytes, int maxJobs) {
  private static final long MIN_CHUNK_BYTES = 64 << 10;
  private static final long MAX_CHUNK_BYTES = 32 << 20;

  /** A chunk is held while it grows, is sorted and is copied, in buffers that are rounded up. */
  private static final int COPIES = 6;

  /** The sizes allow for so many jobs, whatever the number of threads. */
  private static final int MIN_JOBS = 2;

  /**
   * @param memoryBytes what the sort may hold
   * @param limit how many rows are wanted; a chunk holds twice as many if it can, to keep only them
   */
  static SortSizes of(long memoryBytes, long limit) {
    long share = Math.max(MIN_CHUNK_BYTES, memoryBytes / COPIES / (MIN_JOBS + 1));
    boolean limited = Threshold.SORT_CHUNK_ROWS.timesIn(limit) < 8;
    long bytes = Math.min(share, limited ? 8 * MAX_CHUNK_BYTES : MAX_CHUNK_BYTES);
    long rows =
        limited ? 2 * limit + Threshold.SORT_CHUNK_ROWS.size() : Threshold.SORT_CHUNK_ROWS.size();
    return new SortSizes(
        (int) Math.min(rows, share / MultiKeySort.ROW_BYTES),
        bytes,
        Math.max(1 << 20, memoryBytes / 4),
        (int) Math.max(MIN_JOBS, Math.min(1 << 10, memoryBytes / COPIES / bytes - 1)));
  }

  /** The rows in each block of a run that is made of these rows. */
  int blockRows(Block rows) {
    long blockBytes = Math.max(16 << 10, Math.min(256 << 10, chunkBytes / 32));
    return (int) Math.max(1, Threshold.SORT_BLOCK_ROWS.cap(blockBytes / rows.rowBytes()));
  }
}
