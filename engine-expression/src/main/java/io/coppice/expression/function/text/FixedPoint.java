package io.coppice.expression.function.text;

import io.coppice.expression.scalar.Divisor;
import io.coppice.parts.value.TextBytes;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.stream.IntStream;

/** Prints a float with a given number of digits behind the point. Stateless. */
final class FixedPoint {
  private static final Divisor[] UNITS =
      IntStream.range(0, 16).mapToObj(Divisor::ofScale).toArray(Divisor[]::new);

  private FixedPoint() {}

  /** Appends a finite number that is not negative. The mode decides only an exact half. */
  static void put(double magnitude, int digits, RoundingMode halves, TextBytes out) {
    if (digits < UNITS.length) {
      Divisor unit = UNITS[digits];
      double scaled = magnitude * unit.value;
      double whole = Math.rint(scaled);
      // Each half below 2^52 is a double, so rounding the product never carries it past one.
      if (scaled < 0x1p52 && Math.abs(scaled - whole) != 0.5) {
        out.putLong(unit.floor((long) whole));
        if (digits > 0) {
          out.put('.');
          out.putPadded(unit.floorMod((long) whole), digits);
        }
        return;
      }
    }
    out.put(new BigDecimal(magnitude).setScale(digits, halves).toPlainString());
  }
}
