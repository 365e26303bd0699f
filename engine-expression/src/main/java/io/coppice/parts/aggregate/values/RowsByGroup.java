package io.coppice.parts.aggregate.values;

import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Threshold;
import java.util.Arrays;

/**
 * The rows of a batch that are not left out, in an order that suits states which are objects of
 * their own. The rows of a group come together, so that its state is fetched into the cache once.
 * They keep their order among each other. Confined to one thread.
 */
public final class RowsByGroup {

  private static final int MIN_ROWS_OF_GROUP = 4;

  private int[] rows = new int[0];
  private int[] starts = new int[0];

  /** Orders a batch whose groups are below {@code groupLimit}, and tells how many rows count. */
  public int sort(int[] groups, int rowCount, int groupLimit) {
    if (rows.length < rowCount) {
      rows = Heap.ints(rowCount);
    }
    int[] order = rows;
    if (!Threshold.STATE_CACHED_GROUPS.isExceededBy(groupLimit)
        || groupLimit > rowCount / MIN_ROWS_OF_GROUP) {
      int count = 0;
      for (int row = 0; row < rowCount; row++) {
        order[count] = row;
        count += ~groups[row] >>> 31;
      }
      return count;
    }
    if (starts.length <= groupLimit) {
      starts = Heap.ints(groupLimit + 1);
    }
    int[] next = starts; // by group plus one; the rows that are left out go to the end
    Arrays.fill(next, 0);
    for (int row = 0; row < rowCount; row++) {
      next[groups[row] + 1]++;
    }
    int count = 0;
    for (int place = 1; place <= groupLimit; place++) {
      int size = next[place];
      next[place] = count;
      count += size;
    }
    next[0] = count;
    for (int row = 0; row < rowCount; row++) {
      order[next[groups[row] + 1]++] = row;
    }
    return count;
  }

  /** The row at a place of that order. */
  public int row(int place) {
    return rows[place];
  }
}
