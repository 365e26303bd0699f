package io.coppice.expression.vector;

import static io.coppice.expression.vector.NumberBuffer.FLAGS;
import static io.coppice.expression.vector.NumberBuffer.INT16;
import static io.coppice.expression.vector.NumberBuffer.INT32;
import static io.coppice.expression.vector.NumberBuffer.INT64;
import static io.coppice.expression.vector.NumberBuffer.INT8;
import static io.coppice.expression.vector.NumberBuffer.LONG_CONSTANT;
import static io.coppice.expression.vector.NumberBuffer.UINT16;
import static io.coppice.expression.vector.NumberBuffer.UINT32;
import static io.coppice.expression.vector.NumberBuffer.UINT8;

import io.coppice.base.bytes.Memory;
import java.util.Objects;

/** Sums the integers of a buffer and finds their bounds, with a loop for each width. Stateless. */
public final class NumberFolds {
  private NumberFolds() {}

  /** The least and the greatest integer; 0 and 0 if there is none. */
  static Bounds bounds(NumberBuffer numbers) {
    return numbers.size == 0 ? new Bounds(0, 0) : bounds(numbers, 0, numbers.size);
  }

  /** The least and the greatest integer of rows [from, to), which are one at least. */
  public static Bounds bounds(NumberBuffer numbers, int from, int to) {
    return NotInlined.get(() -> boundsOfAny(numbers, from, to));
  }

  private static Bounds boundsOfAny(NumberBuffer numbers, int from, int to) {
    return switch (numbers.layout) {
      case INT8, UINT8 -> bounds(numbers.bytes, from, to, numbers.mask(), numbers.base);
      case INT16, UINT16 -> bounds(numbers.shorts, from, to, numbers.mask(), numbers.base);
      case INT32, UINT32 -> bounds(numbers.ints, from, to, numbers.mask(), numbers.base);
      case INT64 -> bounds(numbers.longs, from, to);
      case LONG_CONSTANT -> new Bounds(numbers.longs[0], numbers.longs[0]);
      case FLAGS -> {
        long set = sum(numbers, from, to);
        yield new Bounds(set == to - from ? 1 : 0, set > 0 ? 1 : 0);
      }
      default -> throw new IllegalArgumentException("floats have no bounds");
    };
  }

  /** The sum of rows [from, to), which wraps round at 64 bits. */
  public static long sum(NumberBuffer numbers, int from, int to) {
    if (numbers.constant()) {
      return numbers.longs[0] * (to - from);
    }
    Objects.checkFromToIndex(from, to, numbers.size);
    long elements =
        switch (numbers.layout) {
          case INT8, UINT8 -> sum(numbers.bytes, from, to, numbers.mask());
          case INT16, UINT16 -> sum(numbers.shorts, from, to, numbers.mask());
          case INT32, UINT32 -> sum(numbers.ints, from, to, numbers.mask());
          case FLAGS -> sum(numbers.flags, from, to);
          default -> sum(numbers.longs, from, to, -1);
        };
    return elements + numbers.base * (to - from);
  }

  private static Bounds bounds(byte[] values, int from, int to, long mask, long base) {
    int bits = (int) mask;
    int min = Integer.MAX_VALUE;
    int max = Integer.MIN_VALUE;
    for (int i = from; i < to; i++) {
      min = Math.min(min, values[i] & bits);
      max = Math.max(max, values[i] & bits);
    }
    return new Bounds(min + base, max + base);
  }

  private static long sum(byte[] values, int from, int to, long mask) {
    long sum = 0;
    for (int i = from; i < to; i++) {
      sum += values[i] & mask;
    }
    return sum;
  }

  private static Bounds bounds(short[] values, int from, int to, long mask, long base) {
    int bits = (int) mask;
    int min = Integer.MAX_VALUE;
    int max = Integer.MIN_VALUE;
    for (int i = from; i < to; i++) {
      min = Math.min(min, values[i] & bits);
      max = Math.max(max, values[i] & bits);
    }
    return new Bounds(min + base, max + base);
  }

  private static long sum(short[] values, int from, int to, long mask) {
    long sum = 0;
    for (int i = from; i < to; i++) {
      sum += values[i] & mask;
    }
    return sum;
  }

  /** The JIT compares many integers of 32 bits at once, but only with a sign. */
  private static Bounds bounds(int[] values, int from, int to, long mask, long base) {
    int flip = mask == -1 ? 0 : Integer.MIN_VALUE;
    int min = Integer.MAX_VALUE;
    int max = Integer.MIN_VALUE;
    for (int i = from; i < to; i++) {
      min = Math.min(min, values[i] ^ flip);
      max = Math.max(max, values[i] ^ flip);
    }
    return new Bounds(((min ^ flip) & mask) + base, ((max ^ flip) & mask) + base);
  }

  private static long sum(int[] values, int from, int to, long mask) {
    long sum = 0;
    for (int i = from; i < to; i++) {
      sum += values[i] & mask;
    }
    return sum;
  }

  private static Bounds bounds(long[] values, int from, int to) {
    long min = Long.MAX_VALUE;
    long max = Long.MIN_VALUE;
    for (int i = from; i < to; i++) {
      long value = values[i];
      if (value < min || value > max) {
        min = Math.min(min, value);
        max = Math.max(max, value);
      }
    }
    return new Bounds(min, max);
  }

  private static long sum(long[] values, int from, int to, long mask) {
    long sum = 0;
    for (int i = from; i < to; i++) {
      sum += values[i] & mask;
    }
    return sum;
  }

  private static long sum(boolean[] flags, int from, int to) {
    long sum = 0;
    int i = from;
    for (; i <= to - Long.BYTES; i += Long.BYTES) {
      sum += Long.bitCount(Memory.getLong(flags, i));
    }
    for (; i < to; i++) {
      sum += flags[i] ? 1 : 0;
    }
    return sum;
  }

  /**
   * Adds to {@code sums[row]} a multiple of each integer's distance from {@code least}. All results
   * must fit into 32 bits.
   */
  public static void addDistances(
      NumberBuffer numbers, long least, int factor, int[] sums, int count) {
    int mask = (int) numbers.mask();
    int offset = (int) (numbers.base - least);
    switch (numbers.layout) {
      case INT8, UINT8 -> addDistances(numbers.bytes, mask, offset, factor, sums, count);
      case INT16, UINT16 -> addDistances(numbers.shorts, mask, offset, factor, sums, count);
      case INT32, UINT32 -> addDistances(numbers.ints, mask, offset, factor, sums, count);
      case INT64 -> addDistances(numbers.longs, mask, offset, factor, sums, count);
      default ->
          addDistances(
              Loops.copy(numbers, NumberBuffer.forResults(INT64, count)),
              least,
              factor,
              sums,
              count);
    }
  }

  private static void addDistances(
      byte[] values, int mask, int offset, int factor, int[] sums, int count) {
    for (int i = 0; i < count; i++) {
      sums[i] += ((values[i] & mask) + offset) * factor;
    }
  }

  private static void addDistances(
      short[] values, int mask, int offset, int factor, int[] sums, int count) {
    for (int i = 0; i < count; i++) {
      sums[i] += ((values[i] & mask) + offset) * factor;
    }
  }

  private static void addDistances(
      int[] values, int mask, int offset, int factor, int[] sums, int count) {
    for (int i = 0; i < count; i++) {
      sums[i] += ((values[i] & mask) + offset) * factor;
    }
  }

  private static void addDistances(
      long[] values, int mask, int offset, int factor, int[] sums, int count) {
    for (int i = 0; i < count; i++) {
      sums[i] += (((int) values[i] & mask) + offset) * factor;
    }
  }
}
