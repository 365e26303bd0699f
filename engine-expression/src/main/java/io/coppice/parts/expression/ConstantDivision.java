package io.coppice.parts.expression;

import io.coppice.language.type.DataType;
import io.coppice.parts.expression.ArithmeticFunctions.Operation;

/**
 * Divides a column by a positive constant without a division instruction. It multiplies by the
 * reciprocal, which gives a quotient that is at most 1 short. Stateless.
 */
final class ConstantDivision {
  private ConstantDivision() {}

  /** Whether this is such a division, and the conversion to a common type changes no operand. */
  static boolean applies(
      Operation operation, Values.Longs left, Values.Longs right, DataType a, DataType b) {
    boolean unchanged =
        Types.signed(a) == Types.signed(b) || (Types.signed(a) && b.widthBytes() < a.widthBytes());
    return (operation.intDiv() || operation.modulo())
        && unchanged
        && !left.constant()
        && right.constant()
        && right.values()[0] > 1;
  }

  /** The quotients or the remainders of the first {@code count} values. */
  static long[] of(Operation operation, long[] values, int count, long divisor, boolean signed) {
    long[] out = new long[count];
    if (!signed) {
      divide(values, out, divisor, operation.modulo());
      return out;
    }
    for (int i = 0; i < count; i++) {
      out[i] = Math.abs(values[i]); // the least value is right as an unsigned one
    }
    divide(out, out, divisor, operation.modulo());
    long added = operation == Operation.POSITIVE_MODULO ? divisor : 0;
    for (int i = 0; i < count; i++) {
      long sign = values[i] >> 63;
      long result = (out[i] ^ sign) - sign;
      out[i] = result + ((result >> 63) & added);
    }
    return out;
  }

  private static void divide(long[] values, long[] out, long divisor, boolean remainder) {
    if (Long.bitCount(divisor) == 1) {
      int shift = remainder ? 0 : Long.numberOfTrailingZeros(divisor);
      long mask = remainder ? divisor - 1 : -1;
      for (int i = 0; i < out.length; i++) {
        out[i] = (values[i] >>> shift) & mask;
      }
    } else if (remainder) {
      remainders(values, out, divisor, Long.divideUnsigned(-1L, divisor));
    } else {
      quotients(values, out, divisor, Long.divideUnsigned(-1L, divisor));
    }
  }

  private static void remainders(long[] values, long[] out, long divisor, long reciprocal) {
    for (int i = 0; i < out.length; i++) {
      long over = values[i] - estimate(values[i], reciprocal) * divisor - divisor;
      out[i] = over + ((over >> 63) & divisor);
    }
  }

  private static void quotients(long[] values, long[] out, long divisor, long reciprocal) {
    for (int i = 0; i < out.length; i++) {
      long quotient = estimate(values[i], reciprocal);
      out[i] = quotient + 1 + ((values[i] - quotient * divisor - divisor) >> 63);
    }
  }

  /** The high word of an unsigned value times a reciprocal, which is below 2^63. */
  private static long estimate(long value, long reciprocal) {
    return Math.multiplyHigh(value, reciprocal) + ((value >> 63) & reciprocal);
  }
}
