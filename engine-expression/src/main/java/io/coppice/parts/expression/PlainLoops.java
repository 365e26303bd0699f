package io.coppice.parts.expression;

import io.coppice.parts.expression.ArithmeticFunctions.Operation;
import java.util.Arrays;

/**
 * Arithmetic in loops that the JIT can vectorise. The left operand is put into the result, and the
 * right one is applied there, so every loop has at most two arrays. Stateless.
 */
final class PlainLoops {
  private PlainLoops() {}

  /** A sum, difference or product; null for all else. */
  static long[] longs(Operation operation, Values.Longs left, Values.Longs right, int count) {
    if (operation != Operation.PLUS
        && operation != Operation.MINUS
        && operation != Operation.MULTIPLY) {
      return null;
    }
    long[] out = Arrays.copyOf(left.values(), count); // a copy is not filled with zeros first
    if (left.constant()) {
      Arrays.fill(out, left.values()[0]);
    }
    if (right.constant()) {
      apply(operation, out, right.values()[0]);
    } else {
      apply(operation, out, right.values());
    }
    return out;
  }

  private static void apply(Operation operation, long[] out, long y) {
    if (operation == Operation.PLUS || operation == Operation.MINUS) {
      long added = operation == Operation.PLUS ? y : -y;
      for (int i = 0; i < out.length; i++) {
        out[i] += added;
      }
    } else {
      for (int i = 0; i < out.length; i++) {
        out[i] *= y;
      }
    }
  }

  private static void apply(Operation operation, long[] out, long[] y) {
    if (operation == Operation.PLUS) {
      for (int i = 0; i < out.length; i++) {
        out[i] += y[i];
      }
    } else if (operation == Operation.MINUS) {
      for (int i = 0; i < out.length; i++) {
        out[i] -= y[i];
      }
    } else {
      for (int i = 0; i < out.length; i++) {
        out[i] *= y[i];
      }
    }
  }

  /** 1 where a comparison holds and 0 elsewhere, without branches. */
  static long[] compare(
      ComparisonFunctions.Sign sign,
      Values.Longs left,
      Values.Longs right,
      int count,
      boolean unsigned) {
    if (left.constant() && !right.constant()) {
      return compare(sign.swapped(), right, left, count, unsigned);
    }
    long[] out = Arrays.copyOf(left.values(), count);
    long ifLess = sign.holds(-1) ? 1 : 0;
    long ifEqual = sign.holds(0) ? 1 : 0;
    long ifGreater = sign.holds(1) ? 1 : 0;
    long flip = unsigned ? Long.MIN_VALUE : 0;
    if (right.constant()) {
      compare(
          out, right.values()[0] ^ flip, flip, ifLess ^ ifGreater, ifEqual ^ ifGreater, ifGreater);
    } else {
      compare(out, right.values(), flip, ifLess ^ ifGreater, ifEqual ^ ifGreater, ifGreater);
    }
    return out;
  }

  private static void compare(
      long[] out, long y, long flip, long less, long equal, long otherwise) {
    for (int i = 0; i < out.length; i++) {
      out[i] = outcome(out[i] ^ flip, y, less, equal) ^ otherwise;
    }
  }

  private static void compare(
      long[] out, long[] y, long flip, long less, long equal, long otherwise) {
    for (int i = 0; i < out.length; i++) {
      out[i] = outcome(out[i] ^ flip, y[i] ^ flip, less, equal) ^ otherwise;
    }
  }

  /** {@code less} if x is below y, {@code equal} if they are equal, else 0. */
  private static long outcome(long x, long y, long less, long equal) {
    long difference = x - y;
    long below = (difference ^ ((x ^ y) & (difference ^ x))) >>> 63;
    long same = (~difference & (difference - 1)) >>> 63;
    return (below & less) | (same & equal);
  }

  /** How many bits the values need without their signs: none exceeds 2 to that power in size. */
  static int bits(Values.Longs values) {
    long any = 0;
    for (long value : values.values()) {
      any |= value ^ (value >> 63);
    }
    return Long.SIZE - Long.numberOfLeadingZeros(any);
  }

  /** A sum, difference, product or quotient. */
  static double[] doubles(
      Operation operation, Values.Doubles left, Values.Doubles right, int count) {
    double[] out = spread(left, count);
    apply(operation, out, right.constant() ? spread(right, count) : right.values());
    return out;
  }

  private static double[] spread(Values.Doubles values, int count) {
    double[] copy = Arrays.copyOf(values.values(), count);
    if (values.constant()) {
      Arrays.fill(copy, values.values()[0]);
    }
    return copy;
  }

  private static void apply(Operation operation, double[] out, double[] y) {
    if (operation == Operation.PLUS) {
      for (int i = 0; i < out.length; i++) {
        out[i] += y[i];
      }
    } else if (operation == Operation.MINUS) {
      for (int i = 0; i < out.length; i++) {
        out[i] -= y[i];
      }
    } else if (operation == Operation.MULTIPLY) {
      for (int i = 0; i < out.length; i++) {
        out[i] *= y[i];
      }
    } else {
      for (int i = 0; i < out.length; i++) {
        out[i] /= y[i];
      }
    }
  }
}
