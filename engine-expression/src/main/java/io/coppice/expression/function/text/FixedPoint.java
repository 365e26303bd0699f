package io.coppice.expression.function.text;

import io.coppice.parts.value.TextBytes;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.stream.LongStream;

/** Prints a float with a given number of digits behind the point. Stateless. */
final class FixedPoint {
  private static final long[] UNITS = LongStream.iterate(1, unit -> 10 * unit).limit(16).toArray();

  private FixedPoint() {}

  /** Appends a finite number that is not negative. The mode decides only an exact half. */
  static void put(double magnitude, int digits, RoundingMode halves, TextBytes out) {
    if (digits < UNITS.length) {
      long unit = UNITS[digits];
      double scaled = magnitude * unit;
      double whole = Math.rint(scaled);
      // Each half below 2^52 is a double, so rounding the product never carries it past one.
      if (scaled < 0x1p52 && Math.abs(scaled - whole) != 0.5) {
        out.putLong((long) whole / unit);
        if (digits > 0) {
          out.put('.');
          out.putPadded((long) whole % unit, digits);
        }
        return;
      }
    }
    out.put(new BigDecimal(magnitude).setScale(digits, halves).toPlainString());
  }
}
