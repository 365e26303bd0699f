package io.coppice.merge.run;

import io.coppice.parts.expression.Values;
import java.util.BitSet;

/** Sums of values among which there may be NULL. */
final class NullableSums implements Sums {
  private final Sums sums;

  /** Groups that have a value. */
  private BitSet seen = new BitSet();

  /**
   * @param sums of values without NULL, which are taken
   */
  NullableSums(Sums sums) {
    this.sums = sums;
  }

  @Override
  public void grow(int groupCount) {
    sums.grow(groupCount);
  }

  @Override
  public void add(Values values, int start, int count, int[] groups, int n) {
    for (int i = 0; i < count; ) {
      int first = i;
      while (i < count && !values.isNull(start + i)) {
        seen.set(groups[n + i++]);
      }
      if (i > first) {
        sums.add(values, start + first, i - first, groups, n + first);
      }
      while (i < count && values.isNull(start + i)) {
        i++;
      }
    }
  }

  @Override
  public boolean isZero(int group) {
    return !seen.get(group) || sums.isZero(group);
  }

  @Override
  public boolean isDefault(int group) {
    return !seen.get(group);
  }

  @Override
  public Values results(int[] groups) {
    boolean[] nulls = new boolean[groups.length];
    for (int i = 0; i < nulls.length; i++) {
      nulls[i] = !seen.get(groups[i]);
    }
    return sums.results(groups).withNulls(nulls);
  }

  @Override
  public void forget(int groupCount) {
    sums.forget(groupCount);
    seen = seen.get(groupCount, Math.max(groupCount, seen.length()));
  }
}
