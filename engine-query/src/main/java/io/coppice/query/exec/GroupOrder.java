package io.coppice.query.exec;

import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Threshold;
import io.coppice.expression.vector.Selection;
import java.util.Arrays;

/**
 * Orders the rows of a batch by their group, where groups are few and mixed. Each aggregate
 * function then folds a group's rows in registers, instead of updating a state for each row. The
 * rows of a group keep their order. Confined to one thread at a time.
 */
final class GroupOrder {
  private static final int MAX_GROUPS = 32;
  private static final int MAX_ROWS = 1 << 14;

  /** The rows of each group, with room for all rows in each. */
  private int[] lists = new int[0];

  private int[] ordered = new int[0];
  private int[] groups = new int[0];

  /** Whether ordering so many rows costs less than it spares. */
  static boolean pays(int[] groups, int rows, int groupCount) {
    if (groupCount > MAX_GROUPS
        || !Threshold.GROUP_ORDERED_ROWS.isReachedBy(rows)
        || rows > MAX_ROWS) {
      return false;
    }
    int sampleRows = Threshold.GROUP_ORDERED_ROWS.size() / 4;
    int changes = 0;
    for (int row = 1; row < sampleRows; row++) {
      changes += groups[row] == groups[row - 1] ? 0 : 1;
    }
    return changes > sampleRows / 32;
  }

  /** The rows in the order of their groups; valid until the next call. */
  Selection of(int[] groupOf, int rows, int groupCount) {
    int room = rows | 16; // so that the lists do not share their places in the processor's cache
    if (lists.length < groupCount * room) {
      lists = Heap.ints(groupCount * (room + room / 8));
    }
    if (ordered.length < rows) {
      ordered = Heap.ints(rows + rows / 8);
      groups = Heap.ints(ordered.length);
    }
    int[] all = lists;
    int[] next = new int[groupCount];
    Arrays.setAll(next, group -> group * room);
    for (int row = 0; row < rows; row++) {
      all[next[groupOf[row]]++] = row;
    }
    for (int group = 0, filled = 0; group < groupCount; group++) {
      int count = next[group] - group * room;
      System.arraycopy(all, group * room, ordered, filled, count);
      Arrays.fill(groups, filled, filled + count, group);
      filled += count;
    }
    return Selection.of(ordered, rows);
  }

  /** The group of each row of the last order. */
  int[] groups() {
    return groups;
  }
}
