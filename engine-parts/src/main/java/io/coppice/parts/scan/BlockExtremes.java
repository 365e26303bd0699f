package io.coppice.parts.scan;

import io.coppice.parts.expression.Values;

/**
 * What is known of a column in some blocks of rows, such as granules or row groups.
 *
 * @param ends rows 2i and 2i + 1 bound the values of block i that are neither NULL nor NaN
 * @param contents for each block, the bits of what it may have; 0 if nothing is known
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
record BlockExtremes(Values ends, byte[] contents) {
  /** Values other than NULL. */
  static final int VALUES = 1;

  static final int NULLS = 2;
  static final int NANS = 4;

  /** Blocks that span more of their column's range, in the mean, exclude few conditions. */
  private static final double MAX_NARROW_SHARE = 0.75;

  boolean has(int block, int bits) {
    return (contents[block] & bits) != 0;
  }

  /** Whether the blocks of a column of numbers differ enough to be asked about. */
  boolean areNarrow() {
    double min = Double.POSITIVE_INFINITY;
    double max = Double.NEGATIVE_INFINITY;
    double spans = 0;
    int known = 0;
    for (int block = 0; block < contents.length; block++) {
      known += contents[block] == 0 ? 0 : 1;
      if (has(block, VALUES)) {
        min = Math.min(min, end(2 * block));
        max = Math.max(max, end(2 * block + 1));
        spans += Math.abs(end(2 * block + 1) - end(2 * block));
      }
    }
    return known > 0 && !(max > min && spans > MAX_NARROW_SHARE * known * (max - min));
  }

  private double end(int row) {
    return ends instanceof Values.Longs longs
        ? (double) longs.get(row)
        : ((Values.Doubles) ends).buffer().getDouble(row);
  }
}
