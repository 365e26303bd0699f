package io.coppice.expression.vector;

import static io.coppice.expression.vector.NumberBuffer.FLAGS;
import static io.coppice.expression.vector.NumberBuffer.FLOAT32;
import static io.coppice.expression.vector.NumberBuffer.INT16;
import static io.coppice.expression.vector.NumberBuffer.INT32;
import static io.coppice.expression.vector.NumberBuffer.INT64;
import static io.coppice.expression.vector.NumberBuffer.INT8;
import static io.coppice.expression.vector.NumberBuffer.UINT16;
import static io.coppice.expression.vector.NumberBuffer.UINT32;
import static io.coppice.expression.vector.NumberBuffer.UINT8;

import io.coppice.parts.expression.Values;
import java.util.Arrays;

/**
 * Narrows a selection of rows by their numbers, with a loop for each width. Each method keeps the
 * rows that pass at the start of {@code rows}, which ascend, and returns how many those are.
 * Stateless.
 */
public final class NumberTests {
  private NumberTests() {}

  /**
   * Keeps the integers from one up to another, wrapping round at 64 bits, or else all others. The
   * known bounds may decide without a look at any row.
   */
  public static int between(
      NumberBuffer numbers, long from, long to, boolean others, int[] rows, int count) {
    long span = to - from;
    if (span < -1) { // more than half of all numbers: the loops take the rest
      return between(numbers, to + 1, from - 1, !others, rows, count);
    }
    int common = outsideOfAll(numbers, from, span);
    if (common >= 0) {
      return (common == 1) == others ? count : 0;
    }
    long low = from - numbers.base;
    int flip = others ? 0 : 1;
    return switch (numbers.layout) {
      case INT8, UINT8 ->
          between(numbers.bytes, numbers.mask(), low, span, flip, rows, count, numbers.size);
      case INT16, UINT16 ->
          between(numbers.shorts, numbers.mask(), low, span, flip, rows, count, numbers.size);
      case INT32, UINT32 ->
          between(numbers.ints, numbers.mask(), low, span, flip, rows, count, numbers.size);
      case FLAGS -> flagged(numbers.flags, (outside(1 - from, span) ^ flip) == 1, rows, count);
      default -> between(numbers.longs, -1, low, span, flip, rows, count, numbers.size);
    };
  }

  /**
   * As {@link #between(NumberBuffer, long, long, boolean, int[], int)}, with a flag for each row.
   */
  public static boolean[] flags(NumberBuffer numbers, long from, long to, boolean others) {
    long span = to - from;
    if (span < -1) {
      return flags(numbers, to + 1, from - 1, !others);
    }
    boolean[] flags = new boolean[numbers.size];
    int common = outsideOfAll(numbers, from, span);
    if (common >= 0) {
      Arrays.fill(flags, (common == 1) == others);
      return flags;
    }
    long low = from - numbers.base;
    int flip = others ? 0 : 1;
    switch (numbers.layout) {
      case INT8, UINT8 -> flags(numbers.bytes, numbers.mask(), low, span, flip, flags);
      case INT16, UINT16 -> flags(numbers.shorts, numbers.mask(), low, span, flip, flags);
      case INT32, UINT32 -> flags(numbers.ints, numbers.mask(), low, span, flip, flags);
      case INT64 -> flags(numbers.longs, -1, low, span, flip, flags);
      default -> flags(new Values.Longs(numbers, null).values(), -1, low, span, flip, flags);
    }
    return flags;
  }

  /**
   * 1 if the known bounds lie outside a range of integers, 0 if within it, and else -1.
   *
   * @param span not negative, or -1 for all numbers
   */
  private static int outsideOfAll(NumberBuffer numbers, long from, long span) {
    Bounds others = numbers.notedBoundsWithoutZero();
    int ofOthers = others == null ? -1 : outsideOfAll(others, from, span);
    return ofOthers == outside(-from, span)
        ? ofOthers
        : outsideOfAll(numbers.knownBounds(), from, span);
  }

  private static int outsideOfAll(Bounds bounds, long from, long span) {
    long first = bounds.min() - from;
    long last = bounds.max() - from;
    if (span == -1) {
      return 0;
    }
    return Long.compareUnsigned(first, last) <= 0 && outside(first, span) == outside(last, span)
        ? outside(first, span)
        : -1;
  }

  /** Keeps the floats between two, both included, or else all others and NaN. */
  public static int between(
      NumberBuffer numbers, double low, double high, boolean others, int[] rows, int count) {
    if (numbers.constant()) {
      return (numbers.doubles[0] >= low && numbers.doubles[0] <= high) != others ? count : 0;
    }
    return numbers.layout == FLOAT32
        ? between(numbers.floats, low, high, others, rows, count)
        : between(numbers.doubles, low, high, others, rows, count);
  }

  /** Keeps the rows whose flag is the wanted one. */
  public static int flagged(boolean[] flags, boolean wanted, int[] rows, int count) {
    int flip = wanted ? 0 : 1;
    int kept = 0;
    for (int i = 0; i < count; i++) {
      int row = rows[i];
      rows[kept] = row;
      kept += (flags[row] ? 1 : 0) ^ flip;
    }
    return kept;
  }

  /** As {@link #flagged} for all of the first rows, which need not be listed before. */
  public static int listFlagged(boolean[] flags, boolean wanted, int[] rows, int count) {
    long flip = wanted ? 0 : -1;
    int kept = 0;
    int row = 0;
    for (; row <= count - Long.SIZE; row += Long.SIZE) {
      kept = listBits(NullFlags.word(flags, row) ^ flip, row, rows, kept);
    }
    for (; row < count; row++) {
      rows[kept] = row;
      kept += flags[row] == wanted ? 1 : 0;
    }
    return kept;
  }

  private static int listBits(long word, int firstRow, int[] rows, int kept) {
    int end = kept + Long.bitCount(word);
    long bits = word;
    for (int at = kept; at < end; at++) {
      rows[at] = firstRow + Long.numberOfTrailingZeros(bits);
      bits &= bits - 1;
    }
    return end;
  }

  /** Keeps the rows in which a column is not NULL. */
  public static int withoutNulls(Values values, int[] rows, int count) {
    if (values.nulls() == null) {
      return count;
    }
    return values.constant()
        ? values.isNull(0) ? 0 : count
        : flagged(values.nulls(), false, rows, count);
  }

  /** 1 unless {@code x} is in [0, span], without a branch. */
  private static int outside(long x, long span) {
    return (int) ((x | span - x) >>> 63);
  }

  private static int between(
      byte[] values, long mask, long low, long span, int flip, int[] rows, int count, int size) {
    int kept = 0;
    if (count == size) {
      for (int row = 0; row < count; row++) {
        rows[kept] = row;
        kept += outside((values[row] & mask) - low, span) ^ flip;
      }
      return kept;
    }
    for (int i = 0; i < count; i++) {
      int row = rows[i];
      rows[kept] = row;
      kept += outside((values[row] & mask) - low, span) ^ flip;
    }
    return kept;
  }

  private static int between(
      short[] values, long mask, long low, long span, int flip, int[] rows, int count, int size) {
    int kept = 0;
    if (count == size) {
      for (int row = 0; row < count; row++) {
        rows[kept] = row;
        kept += outside((values[row] & mask) - low, span) ^ flip;
      }
      return kept;
    }
    for (int i = 0; i < count; i++) {
      int row = rows[i];
      rows[kept] = row;
      kept += outside((values[row] & mask) - low, span) ^ flip;
    }
    return kept;
  }

  private static int between(
      int[] values, long mask, long low, long span, int flip, int[] rows, int count, int size) {
    int kept = 0;
    if (count == size) {
      for (int row = 0; row < count; row++) {
        rows[kept] = row;
        kept += outside((values[row] & mask) - low, span) ^ flip;
      }
      return kept;
    }
    for (int i = 0; i < count; i++) {
      int row = rows[i];
      rows[kept] = row;
      kept += outside((values[row] & mask) - low, span) ^ flip;
    }
    return kept;
  }

  private static int between(
      long[] values, long mask, long low, long span, int flip, int[] rows, int count, int size) {
    int kept = 0;
    if (count == size) {
      for (int row = 0; row < count; row++) {
        rows[kept] = row;
        kept += outside((values[row] & mask) - low, span) ^ flip;
      }
      return kept;
    }
    for (int i = 0; i < count; i++) {
      int row = rows[i];
      rows[kept] = row;
      kept += outside((values[row] & mask) - low, span) ^ flip;
    }
    return kept;
  }

  @SuppressWarnings("ShortCircuitBoolean") // a branch would be mispredicted
  private static int between(
      float[] values, double low, double high, boolean others, int[] rows, int count) {
    int kept = 0;
    for (int i = 0; i < count; i++) {
      int row = rows[i];
      rows[kept] = row;
      kept += (values[row] >= low & values[row] <= high) != others ? 1 : 0;
    }
    return kept;
  }

  @SuppressWarnings("ShortCircuitBoolean") // a branch would be mispredicted
  private static int between(
      double[] values, double low, double high, boolean others, int[] rows, int count) {
    int kept = 0;
    for (int i = 0; i < count; i++) {
      int row = rows[i];
      rows[kept] = row;
      kept += (values[row] >= low & values[row] <= high) != others ? 1 : 0;
    }
    return kept;
  }

  private static void flags(byte[] values, long mask, long low, long span, int flip, boolean[] to) {
    for (int row = 0; row < to.length; row++) {
      to[row] = (outside((values[row] & mask) - low, span) ^ flip) != 0;
    }
  }

  private static void flags(
      short[] values, long mask, long low, long span, int flip, boolean[] to) {
    for (int row = 0; row < to.length; row++) {
      to[row] = (outside((values[row] & mask) - low, span) ^ flip) != 0;
    }
  }

  private static void flags(int[] values, long mask, long low, long span, int flip, boolean[] to) {
    for (int row = 0; row < to.length; row++) {
      to[row] = (outside((values[row] & mask) - low, span) ^ flip) != 0;
    }
  }

  private static void flags(long[] values, long mask, long low, long span, int flip, boolean[] to) {
    for (int row = 0; row < to.length; row++) {
      to[row] = (outside((values[row] & mask) - low, span) ^ flip) != 0;
    }
  }
}
