package io.coppice.query.values;

import java.math.BigDecimal;

/**
 * A scalar value as the oracle holds it.
 *
 * @param number the exact number, days or seconds; null for a text, NaN and the infinities
 * @param floating the value of a float, else 0
 * @param text one character for each byte; null for a number
 */
record Value(BigDecimal number, double floating, String text) {
  static Value of(BigDecimal number) {
    return new Value(number.stripTrailingZeros(), 0, null);
  }

  static Value of(double floating) {
    return new Value(
        Double.isFinite(floating) ? new BigDecimal(floating).stripTrailingZeros() : null,
        floating,
        null);
  }

  static Value of(String text) {
    return new Value(null, 0, text);
  }

  boolean isNaN() {
    return Double.isNaN(floating);
  }

  boolean isNegativeZero() {
    return Double.compare(floating, -0.0) == 0;
  }

  @Override
  public String toString() {
    return text != null
        ? text
        : number != null && floating == 0 && !isNegativeZero()
            ? number.toPlainString()
            : String.valueOf(floating);
  }
}
