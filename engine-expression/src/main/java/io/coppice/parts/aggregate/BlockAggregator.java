package io.coppice.parts.aggregate;

import io.coppice.base.check.Threshold;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.language.type.DataType;
import io.coppice.parts.aggregate.values.NumberVectors;
import java.util.Arrays;
import java.util.List;

/**
 * A function that takes rows in blocks which fit the first-level cache. Rows without keys, and rows
 * that are grouped by a sorted key, come in runs of one group. A run is folded in registers.
 */
abstract class BlockAggregator extends Aggregator {

  /** Rows that are taken one by one before the next look for a run. */
  private static final int SCATTERED_ROWS = 256;

  BlockAggregator(DataType type) {
    super(type);
  }

  /**
   * Reads rows [first, first + size), at most {@link NumberVectors#BLOCK}, as the present block.
   */
  abstract void read(List<BatchColumn> arguments, int first, int size);

  /** Adds the values [from, to) of the block, one at least, to one group. */
  abstract void addRun(int group, int from, int to);

  /** Adds each value {@code i} of [from, to) to {@code groups[first + i]}, unless that is -1. */
  abstract void addEach(int[] groups, int first, int from, int to);

  @Override
  final void take(List<BatchColumn> arguments, int[] groups, int rows) {
    for (int first = 0; first < rows; first += NumberVectors.BLOCK) {
      int size = Math.min(NumberVectors.BLOCK, rows - first);
      read(arguments, first, size);
      for (int from = 0; from < size; ) {
        int to = endOfRun(groups, first + from, first + size) - first;
        if (to < size && !Threshold.STATE_RUN_ROWS.isReachedBy(to - from)) {
          to = Math.min(size, from + SCATTERED_ROWS);
          addEach(groups, first, from, to);
        } else if (groups[first + from] >= 0) {
          addRun(groups[first + from], from, to);
        }
        from = to;
      }
    }
  }

  /** The first row of (from, to] that is not of the group of row {@code from}. */
  @SuppressWarnings("ReferenceEquality")
  static int endOfRun(int[] groups, int from, int to) {
    int differing =
        groups == ALL_OF_ONE ? -1 : Arrays.mismatch(groups, from, to - 1, groups, from + 1, to);
    return differing < 0 ? to : from + differing + 1;
  }
}
