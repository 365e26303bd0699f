package io.coppice.expression.vector;

import static io.coppice.expression.vector.NumberBuffer.FLAGS;
import static io.coppice.expression.vector.NumberBuffer.FLOAT32;
import static io.coppice.expression.vector.NumberBuffer.FLOAT64;
import static io.coppice.expression.vector.NumberBuffer.INT16;
import static io.coppice.expression.vector.NumberBuffer.INT32;
import static io.coppice.expression.vector.NumberBuffer.INT64;
import static io.coppice.expression.vector.NumberBuffer.INT8;
import static io.coppice.expression.vector.NumberBuffer.UINT16;
import static io.coppice.expression.vector.NumberBuffer.UINT32;
import static io.coppice.expression.vector.NumberBuffer.UINT8;

import io.coppice.base.bytes.Heap;

/** Takes some rows of a buffer of numbers, at the width that they have. Stateless. */
public final class NumberPicks {
  private NumberPicks() {}

  public static NumberBuffer of(NumberBuffer from, int[] rows, int count) {
    return NotInlined.get(() -> picked(from, rows, count));
  }

  private static NumberBuffer picked(NumberBuffer from, int[] rows, int count) {
    Heap.taking(8L * count);
    NumberBuffer out = from.forSome(count);
    switch (from.layout) {
      case INT8, UINT8 -> pick(from.bytes, rows, out.bytes, count);
      case INT16, UINT16 -> pick(from.shorts, rows, out.shorts, count);
      case INT32, UINT32 -> pick(from.ints, rows, out.ints, count);
      case FLOAT32 -> pick(from.floats, rows, out.floats, count);
      case FLOAT64 -> pick(from.doubles, rows, out.doubles, count);
      case INT64 -> pick(from.longs, rows, out.longs, count);
      case FLAGS -> pick(from.flags, rows, out.flags, count);
      default -> Loops.copy(from, out); // a constant
    }
    return out;
  }

  /** Puts the integer of row {@code rows[i]} into {@code words[i]}, for i in [from, to). */
  public static void widen(NumberBuffer of, int[] rows, int from, int to, long[] words) {
    NotInlined.run(() -> widenAny(of, rows, from, to, words));
  }

  private static void widenAny(NumberBuffer of, int[] rows, int from, int to, long[] words) {
    switch (of.layout) {
      case INT8, UINT8 -> widen(of.bytes, of.mask(), of.base, rows, from, to, words);
      case INT16, UINT16 -> widen(of.shorts, of.mask(), of.base, rows, from, to, words);
      case INT32, UINT32 -> widen(of.ints, of.mask(), of.base, rows, from, to, words);
      case INT64 -> widen(of.longs, of.mask(), of.base, rows, from, to, words);
      default -> {
        for (int i = from; i < to; i++) {
          words[i] = of.get(rows[i]);
        }
      }
    }
  }

  private static void widen(
      byte[] of, long mask, long base, int[] rows, int from, int to, long[] words) {
    for (int i = from; i < to; i++) {
      words[i] = (of[rows[i]] & mask) + base;
    }
  }

  private static void widen(
      short[] of, long mask, long base, int[] rows, int from, int to, long[] words) {
    for (int i = from; i < to; i++) {
      words[i] = (of[rows[i]] & mask) + base;
    }
  }

  private static void widen(
      int[] of, long mask, long base, int[] rows, int from, int to, long[] words) {
    for (int i = from; i < to; i++) {
      words[i] = (of[rows[i]] & mask) + base;
    }
  }

  private static void widen(
      long[] of, long mask, long base, int[] rows, int from, int to, long[] words) {
    for (int i = from; i < to; i++) {
      words[i] = (of[rows[i]] & mask) + base;
    }
  }

  private static void pick(byte[] from, int[] rows, byte[] to, int count) {
    for (int i = 0; i < count; i++) {
      to[i] = from[rows[i]];
    }
  }

  private static void pick(short[] from, int[] rows, short[] to, int count) {
    for (int i = 0; i < count; i++) {
      to[i] = from[rows[i]];
    }
  }

  private static void pick(int[] from, int[] rows, int[] to, int count) {
    for (int i = 0; i < count; i++) {
      to[i] = from[rows[i]];
    }
  }

  private static void pick(float[] from, int[] rows, float[] to, int count) {
    for (int i = 0; i < count; i++) {
      to[i] = from[rows[i]];
    }
  }

  private static void pick(double[] from, int[] rows, double[] to, int count) {
    for (int i = 0; i < count; i++) {
      to[i] = from[rows[i]];
    }
  }

  private static void pick(long[] from, int[] rows, long[] to, int count) {
    for (int i = 0; i < count; i++) {
      to[i] = from[rows[i]];
    }
  }

  private static void pick(boolean[] from, int[] rows, boolean[] to, int count) {
    for (int i = 0; i < count; i++) {
      to[i] = from[rows[i]];
    }
  }
}
