package io.coppice.expression.vector;

import static io.coppice.expression.vector.NumberBuffer.DOUBLE_CONSTANT;
import static io.coppice.expression.vector.NumberBuffer.FLAGS;
import static io.coppice.expression.vector.NumberBuffer.FLOAT32;
import static io.coppice.expression.vector.NumberBuffer.FLOAT64;
import static io.coppice.expression.vector.NumberBuffer.INT16;
import static io.coppice.expression.vector.NumberBuffer.INT32;
import static io.coppice.expression.vector.NumberBuffer.INT64;
import static io.coppice.expression.vector.NumberBuffer.INT8;
import static io.coppice.expression.vector.NumberBuffer.LONG_CONSTANT;
import static io.coppice.expression.vector.NumberBuffer.UINT16;
import static io.coppice.expression.vector.NumberBuffer.UINT32;
import static io.coppice.expression.vector.NumberBuffer.UINT8;

import io.coppice.base.bytes.Memory;
import io.coppice.expression.scalar.Bits;
import java.util.Arrays;
import java.util.Objects;

/**
 * Moves a chunk of numbers between a buffer of any layout and the start of an array of 64 bits.
 * Each width has a method of its own, so that the JIT compiles it once for all functions.
 * Stateless.
 */
final class NumberWidths {
  private static final int CHUNK_ROWS = 512;

  private NumberWidths() {}

  /** Puts numbers from row {@code start} on at row {@code at} of a buffer that can hold them. */
  static void copy(NumberBuffer from, int start, NumberBuffer to, int at, int count) {
    if (from.layout == to.layout && from.base == to.base) {
      System.arraycopy(from.array(), start, to.array(), at, count);
      return;
    }
    if (to.layout < INT64 && from.layout < INT64 && from.widthBytes() == to.widthBytes()) {
      System.arraycopy(from.array(), start, to.array(), at, count);
      shift(to, at, at + count, (int) (from.base - to.base));
      return;
    }
    boolean floats = NumberBuffer.floats(to.layout);
    long[] longs = floats ? null : new long[Math.min(count, CHUNK_ROWS)];
    double[] doubles = floats ? new double[Math.min(count, CHUNK_ROWS)] : null;
    for (int first = 0; first < count; first += CHUNK_ROWS) {
      int size = Math.min(CHUNK_ROWS, count - first);
      if (floats) {
        read(from, start + first, doubles, size, null);
        write(doubles, to, at + first, size);
      } else {
        read(from, start + first, longs, size);
        write(longs, to, at + first, size);
      }
    }
  }

  /** The JIT adds in wide registers only at one index, so the numbers are changed in place. */
  private static void shift(NumberBuffer numbers, int from, int to, int distance) {
    if (numbers.bytes != null) {
      shift(numbers.bytes, from, to, (byte) distance);
    } else if (numbers.shorts != null) {
      shift(numbers.shorts, from, to, (short) distance);
    } else {
      shift(numbers.ints, from, to, distance);
    }
  }

  private static void shift(byte[] numbers, int from, int to, byte distance) {
    for (int i = from; i < to; i++) {
      numbers[i] += distance;
    }
  }

  private static void shift(short[] numbers, int from, int to, short distance) {
    for (int i = from; i < to; i++) {
      numbers[i] += distance;
    }
  }

  private static void shift(int[] numbers, int from, int to, int distance) {
    for (int i = from; i < to; i++) {
      numbers[i] += distance;
    }
  }

  private static void check(NumberBuffer buffer, int at, int count) {
    if (!buffer.constant()) {
      Objects.checkFromIndexSize(at, count, buffer.size);
    }
  }

  static void read(NumberBuffer from, int at, long[] to, int count) {
    check(from, at, count);
    NotInlined.run(() -> readIntegers(from, at, to, count));
  }

  private static void readIntegers(NumberBuffer from, int at, long[] to, int count) {
    switch (from.layout) {
      case INT8, UINT8 -> read(from.bytes, at, from.mask(), from.base, to, count);
      case INT16, UINT16 -> read(from.shorts, at, from.mask(), from.base, to, count);
      case INT32, UINT32 -> read(from.ints, at, from.mask(), from.base, to, count);
      case INT64 -> System.arraycopy(from.longs, at, to, 0, count);
      case FLAGS -> readFlags(from.flags, at, to, count);
      case LONG_CONSTANT -> Arrays.fill(to, 0, count, from.longs[0]);
      default -> throw new IllegalArgumentException("floats are read as integers");
    }
  }

  /** Integers are read as signed. */
  static void read(NumberBuffer from, int at, double[] to, int count, long[] spare) {
    check(from, at, count);
    switch (from.layout) {
      case FLOAT32 -> readFloat32(from.floats, at, to, count);
      case FLOAT64 -> System.arraycopy(from.doubles, at, to, 0, count);
      case DOUBLE_CONSTANT -> Arrays.fill(to, 0, count, from.doubles[0]);
      default -> {
        read(from, at, spare, count);
        convert(spare, to, count);
      }
    }
  }

  /** Writes numbers to a buffer. A number that does not fit wraps round. */
  static void write(long[] from, NumberBuffer to, int at, int count) {
    check(to, at, count);
    NotInlined.run(() -> writeIntegers(from, to, at, count));
  }

  /** Copies all integers into a buffer that can hold them, in one pass for the usual widths. */
  static NumberBuffer narrow(NumberBuffer from, NumberBuffer to) {
    // Only the low bits are stored, so the sign of an element does not matter.
    int shift = (int) (to.base - from.base);
    if (from.layout == INT64) {
      write(from.longs, to, 0, to.size);
    } else if (from.layout == to.layout && from.base == to.base) {
      System.arraycopy(from.array(), 0, to.array(), 0, to.size);
    } else if (from.ints != null && to.ints != null) {
      narrow(from.ints, shift, to.ints);
    } else if (from.ints != null && to.shorts != null) {
      narrow(from.ints, shift, to.shorts);
    } else if (from.ints != null && to.bytes != null) {
      narrow(from.ints, shift, to.bytes);
    } else {
      Loops.copy(from, to);
    }
    return to;
  }

  private static void narrow(int[] from, int shift, int[] to) {
    for (int i = 0; i < to.length; i++) {
      to[i] = from[i] - shift;
    }
  }

  private static void narrow(int[] from, int shift, short[] to) {
    for (int i = 0; i < to.length; i++) {
      to[i] = (short) (from[i] - shift);
    }
  }

  private static void narrow(int[] from, int shift, byte[] to) {
    for (int i = 0; i < to.length; i++) {
      to[i] = (byte) (from[i] - shift);
    }
  }

  private static void writeIntegers(long[] from, NumberBuffer to, int at, int count) {
    switch (to.layout) {
      case INT8, UINT8 -> write(from, to.base, to.bytes, at, count);
      case INT16, UINT16 -> write(from, to.base, to.shorts, at, count);
      case INT32, UINT32 -> write(from, to.base, to.ints, at, count);
      case INT64 -> System.arraycopy(from, 0, to.longs, at, count);
      case FLAGS -> writeFlags(from, to.flags, at, count);
      default -> throw new IllegalArgumentException("integers are written as floats");
    }
  }

  static void write(double[] from, NumberBuffer to, int at, int count) {
    check(to, at, count);
    switch (to.layout) {
      case FLOAT32 -> writeFloat32(from, to.floats, at, count);
      case FLOAT64 -> System.arraycopy(from, 0, to.doubles, at, count);
      default -> throw new IllegalArgumentException("floats are written as integers");
    }
  }

  private static void read(byte[] from, int at, long mask, long base, long[] to, int count) {
    for (int i = 0; i < count; i++) {
      to[i] = (from[at + i] & mask) + base;
    }
  }

  private static void write(long[] from, long base, byte[] to, int at, int count) {
    for (int i = 0; i < count; i++) {
      to[at + i] = (byte) (from[i] - base);
    }
  }

  private static void read(short[] from, int at, long mask, long base, long[] to, int count) {
    for (int i = 0; i < count; i++) {
      to[i] = (from[at + i] & mask) + base;
    }
  }

  private static void write(long[] from, long base, short[] to, int at, int count) {
    for (int i = 0; i < count; i++) {
      to[at + i] = (short) (from[i] - base);
    }
  }

  private static void read(int[] from, int at, long mask, long base, long[] to, int count) {
    for (int i = 0; i < count; i++) {
      to[i] = (from[at + i] & mask) + base;
    }
  }

  private static void write(long[] from, long base, int[] to, int at, int count) {
    for (int i = 0; i < count; i++) {
      to[at + i] = (int) (from[i] - base);
    }
  }

  /** Reads eight at once, because a branch for each flag would often be mispredicted. */
  private static void readFlags(boolean[] from, int at, long[] to, int count) {
    int i = 0;
    for (; i <= count - Long.BYTES; i += Long.BYTES) {
      long eight = Memory.getLong(from, at + i);
      for (int k = 0; k < Long.BYTES; k++) {
        to[i + k] = eight >>> Byte.SIZE * k & 1;
      }
    }
    for (; i < count; i++) {
      to[i] = from[at + i] ? 1 : 0;
    }
  }

  private static void writeFlags(long[] from, boolean[] to, int at, int count) {
    for (int i = 0; i < count; i++) {
      to[at + i] = (int) Bits.nonZero(from[i]) != 0; // needs no branch
    }
  }

  private static void readFloat32(float[] from, int at, double[] to, int count) {
    for (int i = 0; i < count; i++) {
      to[i] = from[at + i];
    }
  }

  private static void writeFloat32(double[] from, float[] to, int at, int count) {
    for (int i = 0; i < count; i++) {
      to[at + i] = (float) from[i];
    }
  }

  private static void convert(long[] from, double[] to, int count) {
    for (int i = 0; i < count; i++) {
      to[i] = (double) from[i];
    }
  }
}
