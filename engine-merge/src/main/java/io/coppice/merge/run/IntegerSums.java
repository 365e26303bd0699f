package io.coppice.merge.run;

import io.coppice.base.bytes.Heap;
import io.coppice.expression.vector.NullFlags;
import io.coppice.expression.vector.NumberBuffer;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import java.util.Arrays;

/** Sums of whole numbers of up to eight bytes, of decimals as well. */
final class IntegerSums implements Sums {
  /** How many of the upper bits of sums are of no account. */
  private final int above;

  /** How many of the upper bits the type lacks. */
  private final int unused;

  private final boolean unsigned;
  private final boolean bits;
  private final long[] block = new long[512];
  private long[] sums = new long[64];

  /**
   * @param wide whether a sum is 0 only if it is in 64 bits, though it is written in fewer
   */
  IntegerSums(DataType type, boolean wide) {
    this.unused = 64 - 8 * type.widthBytes();
    this.unsigned = type.isIntegerOrBool() && !type.isSignedInteger();
    this.bits = type == PlainType.BOOL;
    this.above = wide && !type.isDecimal() ? 0 : unused;
  }

  @Override
  public void grow(int groupCount) {
    if (groupCount > sums.length) {
      sums = Heap.copyOf(sums, Math.max(groupCount, 2 * sums.length));
    }
  }

  @Override
  public void add(Values values, int start, int count, int[] groups, int n) {
    NumberBuffer numbers = ((Values.Longs) values).buffer();
    for (int done = 0; done < count; done += block.length) {
      int some = Math.min(block.length, count - done);
      numbers.read(start + done, block, some);
      for (int i = 0; i < some; i++) {
        sums[groups[n + done + i]] += block[i];
      }
    }
  }

  @Override
  public boolean isZero(int group) {
    return sums[group] << above == 0;
  }

  @Override
  public Values results(int[] groups) {
    if (bits) {
      boolean[] flags = Heap.booleans(groups.length);
      for (int i = 0; i < flags.length; i++) {
        flags[i] = !isZero(groups[i]);
      }
      return NullFlags.column(flags, false);
    }
    long[] results = Heap.longs(groups.length);
    for (int i = 0; i < results.length; i++) {
      long high = sums[groups[i]] << unused;
      results[i] = unsigned ? high >>> unused : high >> unused;
    }
    return new Values.Longs(results);
  }

  @Override
  public void forget(int groupCount) {
    System.arraycopy(sums, groupCount, sums, 0, sums.length - groupCount);
    Arrays.fill(sums, sums.length - groupCount, sums.length, 0);
  }
}
