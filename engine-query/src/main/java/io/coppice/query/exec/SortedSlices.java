package io.coppice.query.exec;

import io.coppice.base.check.Threshold;
import java.io.IOException;
import java.util.List;
import java.util.function.Predicate;
import org.apache.arrow.memory.BufferAllocator;

/** Cuts sorted rows into slices that end where some keys change. Confined to one thread. */
final class SortedSlices implements AutoCloseable {

  private final Feed feed;

  private final List<SortKey> keys;
  private final BufferAllocator allocator;

  /** The present block, its keys, and its first row that is in no slice. */
  private Block block;

  private RowKeys blockKeys;
  private int row;
  private boolean ended;

  /** The keys of which not all rows are in slices yet, as one row; null if there are none. */
  private RowKeys sample;

  /** The rows are taken over. */
  SortedSlices(Rows sorted, List<SortKey> keys, GroupResources resources) {
    this.feed = Feed.of(sorted, resources);

    this.keys = keys;
    this.allocator = resources.allocator();
  }

  Feed feed() {
    return feed;
  }

  /**
   * The next rows, which the caller closes; null at the end.
   *
   * @param tooLarge ends a slice of rows with equal keys early. It is then {@link #isUnfinished}
   */
  Slice next(Predicate<Slice> tooLarge) throws IOException {
    Slice slice = new Slice();
    try {
      while (!Threshold.WINDOW_SLICE_ROWS.isReachedBy(slice.rows()) && load()) {
        int end = row + Threshold.WINDOW_STEP_ROWS.cap(block.rows() - row);
        int last = blockKeys.firstAtLeast(0, row, end, blockKeys, end - 1);
        if (last > row) {
          give(slice, last);
        } else if (slice.rows() > 0) {
          break;
        } else {
          sample = new RowKeys(block.take(new int[] {row}, 0, 1), keys);
          while (addEqualRows(slice)) {
            if (tooLarge.test(slice)) {
              return slice;
            }
          }
        }
      }
      return slice.rows() == 0 ? null : slice;
    } catch (IOException | RuntimeException | Error e) {
      slice.close();
      throw e;
    }
  }

  /**
   * Whether more rows may have the keys of the last slice. They must be taken before the next
   * slice.
   */
  boolean isUnfinished() {
    return sample != null;
  }

  /** Adds some of the rows that are missing from an unfinished slice; false if none is left. */
  boolean addEqualRows(Slice to) throws IOException {
    int end =
        sample != null && load() ? blockKeys.firstAtLeast(1, row, block.rows(), sample, 0) : row;
    if (end == row) {
      sample = null;
      return false;
    }
    give(to, end);
    return true;
  }

  private void give(Slice to, int end) {
    to.add(block, row, end);
    row = end;
  }

  private boolean load() throws IOException {
    while (!ended && (block == null || row == block.rows())) {
      dropBlock();
      Block next = feed.take(allocator);
      ended = next == null;
      if (!ended) {
        block = next;
        blockKeys = new RowKeys(next, keys);
        row = 0;
      }
    }
    return !ended;
  }

  private void dropBlock() {
    if (block != null) {
      block.close();
      block = null;
    }
  }

  @Override
  public void close() throws IOException {
    dropBlock();
    feed.close();
  }
}
