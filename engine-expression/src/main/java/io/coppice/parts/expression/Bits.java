package io.coppice.parts.expression;

/**
 * Comparisons and choices without branches, which the processor would mispredict on random data. A
 * truth is 0 or 1. Stateless.
 */
final class Bits {
  private static final long INFINITY = 0x7ff0000000000000L;

  private Bits() {}

  static long nonZero(long x) {
    return (x | -x) >>> 63;
  }

  static long equal(long x, long y) {
    return nonZero(x ^ y) ^ 1;
  }

  static long less(long x, long y) {
    long difference = x - y;
    return (difference ^ ((x ^ y) & (difference ^ x))) >>> 63;
  }

  static long lessUnsigned(long x, long y) {
    return ((~x & y) | ((~x | y) & (x - y))) >>> 63;
  }

  /** False if either is NaN. */
  static long lessFloat(double x, double y) {
    long difference = Double.doubleToRawLongBits(x - y);
    long size = difference & Long.MAX_VALUE;
    return (difference & -size & (size - INFINITY - 1)) >>> 63;
  }

  static long nan(double x) {
    return (INFINITY - (Double.doubleToRawLongBits(x) & Long.MAX_VALUE)) >>> 63;
  }

  static long select(long truth, long yes, long no) {
    return no ^ ((yes ^ no) & -truth);
  }

  static long min(long x, long y) {
    return select(less(x, y), x, y);
  }

  static long max(long x, long y) {
    return select(less(x, y), y, x);
  }

  /** The least value gives itself, which is right as an unsigned number. */
  static long abs(long x) {
    return withSign(x, x);
  }

  /** {@code x}, negated if {@code sign} is negative. */
  static long withSign(long x, long sign) {
    return (x ^ sign >> 63) - (sign >> 63);
  }

  /** The high word of the product of two unsigned numbers. */
  static long multiplyHighUnsigned(long x, long y) {
    return Math.multiplyHigh(x, y) + (x >> 63 & y) + (y >> 63 & x);
  }
}
