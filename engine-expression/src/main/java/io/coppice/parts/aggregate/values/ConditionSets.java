package io.coppice.parts.aggregate.values;

import io.coppice.expression.vector.BatchColumn;
import io.coppice.language.type.DataType;
import java.util.Arrays;
import java.util.List;

/** Reads the conditions of rows as sets, with the first as bit 0. Confined to one thread. */
public final class ConditionSets {
  private final List<DataType> types;
  private final long[] truths = new long[NumberVectors.BLOCK];
  private final long[] sets = new long[NumberVectors.BLOCK];

  /** Each condition is a UInt8 or a Bool. */
  public ConditionSets(List<DataType> types) {
    this.types = types;
  }

  /**
   * The sets of at most {@link NumberVectors#BLOCK} rows, in an array that the next call reuses.
   */
  public long[] read(List<BatchColumn> conditions, int first, int size) {
    long[] from = truths;
    long[] to = sets;
    Arrays.fill(to, 0, size, 0);
    for (int bit = 0; bit < types.size(); bit++) {
      conditions.get(bit).numbers(types.get(bit)).read(first, from, size);
      for (int i = 0; i < size; i++) {
        to[i] |= from[i] + 0xFF >>> 8 << bit;
      }
    }
    return to;
  }
}
