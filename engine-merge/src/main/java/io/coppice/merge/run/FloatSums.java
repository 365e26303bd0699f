package io.coppice.merge.run;

import io.coppice.base.bytes.Heap;
import io.coppice.expression.vector.NumberBuffer;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import java.util.Arrays;

/** Sums of floats, rounded with each value that is added. */
final class FloatSums implements Sums {
  private final PlainType type;
  private final PlainType rounding;
  private final double[] block = new double[512];
  private double[] sums = new double[64];

  /**
   * @param type of the values and of what is written
   * @param rounding the type in which values are added
   */
  FloatSums(PlainType type, PlainType rounding) {
    this.type = type;
    this.rounding = rounding;
  }

  @Override
  public void grow(int groupCount) {
    if (groupCount > sums.length) {
      sums = Heap.copyOf(sums, Math.max(groupCount, 2 * sums.length));
    }
  }

  @Override
  public void add(Values values, int start, int count, int[] groups, int n) {
    NumberBuffer numbers = ((Values.Doubles) values).buffer();
    for (int done = 0; done < count; done += block.length) {
      int some = Math.min(block.length, count - done);
      numbers.read(start + done, block, some);
      for (int i = 0; i < some; i++) {
        int group = groups[n + done + i];
        sums[group] = rounded(plus(sums[group], block[i]), rounding);
      }
    }
  }

  private static double rounded(double sum, PlainType as) {
    if (as == PlainType.FLOAT64) {
      return sum;
    }
    // A BFloat16 is the upper half of a float.
    return as == PlainType.FLOAT32
        ? (float) sum
        : Float.intBitsToFloat(Float.floatToRawIntBits((float) sum) & 0xFFFF0000);
  }

  /**
   * Of two NaNs the later one wins, as in ClickHouse. A plain sum would give either, because the
   * optimizing compiler may swap its operands.
   */
  private static double plus(double sum, double value) {
    return (Double.isNaN(value) ? value : sum) + value;
  }

  @Override
  public boolean isZero(int group) {
    return sums[group] == 0;
  }

  @Override
  public Values results(int[] groups) {
    double[] results = Heap.doubles(groups.length);
    for (int i = 0; i < results.length; i++) {
      results[i] = rounded(sums[groups[i]], type);
    }
    return new Values.Doubles(results, false, null);
  }

  @Override
  public void forget(int groupCount) {
    System.arraycopy(sums, groupCount, sums, 0, sums.length - groupCount);
    Arrays.fill(sums, sums.length - groupCount, sums.length, 0);
  }
}
