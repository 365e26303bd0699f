package io.coppice.parts.expression;

import io.coppice.parts.expression.ArithmeticFunctions.Operation;
import java.util.Arrays;

/**
 * Arithmetic in loops that the JIT can vectorise. The left operand is put into the result, and the
 * right one is applied there, so every loop has at most two arrays. Stateless.
 */
final class PlainLoops {
  private PlainLoops() {}

  /** Computes a sum, difference or product, or an unsigned division by a constant; else false. */
  static boolean longs(
      Operation operation, Values.Longs left, Values.Longs right, long[] out, boolean signed) {
    boolean sumLike =
        operation == Operation.PLUS
            || operation == Operation.MINUS
            || operation == Operation.MULTIPLY;
    boolean divides = operation.intDiv() || operation.modulo();
    if (!sumLike && !(divides && !signed && right.constant() && right.values[0] > 0)) {
      return false;
    }
    if (left.constant()) {
      Arrays.fill(out, left.values[0]);
    } else {
      System.arraycopy(left.values, 0, out, 0, out.length);
    }
    if (right.constant()) {
      apply(operation, out, right.values[0]);
    } else {
      apply(operation, out, right.values);
    }
    return true;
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

  /** Computes a sum, difference, product or quotient. */
  static void doubles(
      Operation operation, Values.Doubles left, Values.Doubles right, double[] out) {
    if (left.constant()) {
      Arrays.fill(out, left.values[0]);
    } else {
      System.arraycopy(left.values, 0, out, 0, out.length);
    }
    double[] y = right.values;
    if (right.constant()) {
      y = new double[out.length];
      Arrays.fill(y, right.values[0]);
    }
    apply(operation, out, y);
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
