package io.coppice.parts.expression;

import io.coppice.parts.expression.ArithmeticFunctions.Operation;
import java.util.Arrays;

/**
 * Arithmetic in loops that the JIT can vectorise. The left operand is put into the result, and the
 * right one is applied there, so every loop has at most two arrays. Stateless.
 */
final class PlainLoops {
  private PlainLoops() {}

  /** A sum, difference or product, or an unsigned division by a constant; null for all else. */
  static long[] longs(
      Operation operation, Values.Longs left, Values.Longs right, int count, boolean signed) {
    boolean sumLike =
        operation == Operation.PLUS
            || operation == Operation.MINUS
            || operation == Operation.MULTIPLY;
    boolean divides = operation.intDiv() || operation.modulo();
    if (!sumLike && !(divides && !signed && right.constant() && right.values[0] > 0)) {
      return null;
    }
    long[] out = Arrays.copyOf(left.values, count); // a copy is not filled with zeros first
    if (left.constant()) {
      Arrays.fill(out, left.values[0]);
    }
    if (right.constant()) {
      apply(operation, out, right.values[0]);
    } else {
      apply(operation, out, right.values);
    }
    return out;
  }

  private static void apply(Operation operation, long[] out, long y) {
    if (operation == Operation.PLUS || operation == Operation.MINUS) {
      long added = operation == Operation.PLUS ? y : -y;
      for (int i = 0; i < out.length; i++) {
        out[i] += added;
      }
    } else if (operation == Operation.MULTIPLY) {
      for (int i = 0; i < out.length; i++) {
        out[i] *= y;
      }
    } else {
      divide(out, y, operation.modulo());
    }
  }

  /** Unsigned division by a multiplication with the reciprocal, which falls short by at most 1. */
  private static void divide(long[] out, long divisor, boolean remainder) {
    long reciprocal = Long.divideUnsigned(-1L, divisor);
    for (int i = 0; i < out.length; i++) {
      long x = out[i];
      long quotient =
          Math.multiplyHigh(x, reciprocal) + ((x >> 63) & reciprocal) + ((reciprocal >> 63) & x);
      long over = x - quotient * divisor - divisor;
      long right = over >> 63;
      out[i] = remainder ? over + (right & divisor) : quotient + 1 + right;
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

  /** A sum, difference, product or quotient. */
  static double[] doubles(
      Operation operation, Values.Doubles left, Values.Doubles right, int count) {
    double[] out = spread(left, count);
    apply(operation, out, right.constant() ? spread(right, count) : right.values);
    return out;
  }

  private static double[] spread(Values.Doubles values, int count) {
    double[] copy = Arrays.copyOf(values.values, count);
    if (values.constant()) {
      Arrays.fill(copy, values.values[0]);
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
