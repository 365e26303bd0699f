package io.coppice.parts.floating;

import java.math.BigDecimal;

/**
 * The gamma function and its logarithm by Stirling's series, to about the last digit. Stateless.
 */
public final class Gamma {
  /** From here on the series is precise enough. Smaller arguments are shifted up to it. */
  private static final double SERIES_START = 24;

  /** Nearer to zero, the function is the reciprocal. */
  private static final double TINY = 1e-20;

  /** Beyond it, the series adds nothing to the leading term. */
  private static final double HUGE = 1e20;

  private static final Twofold HALF_LN_TWO_PI =
      Twofold.of(new BigDecimal("0.91893853320467274178032973640561764"));
  private static final Twofold TWELFTH = Series.quotient(1, 12);

  /** Those of the odd powers of 1 / x, from the 15th down to the third. */
  private static final double[] COEFFICIENTS = {
    -3617.0 / 122400, 1.0 / 156, -691.0 / 360360, 1.0 / 1188, -1.0 / 1680, 1.0 / 1260, -1.0 / 360
  };

  private Gamma() {}

  private static boolean isUndefined(double x) {
    return Double.isNaN(x) || (x < 0 && x == Math.rint(x));
  }

  public static double tgamma(double x) {
    if (isUndefined(x)) {
      return Double.NaN;
    }
    if (Math.abs(x) < TINY) {
      return 1 / x;
    }
    double size = Exponentials.precise(logarithm(Math.min(x, HUGE)));
    return x < 0 && Math.floor(x) % 2 != 0 ? -size : size;
  }

  /** The logarithm of the absolute value. */
  public static double lgamma(double x) {
    if (isUndefined(x)) {
      return Double.NaN;
    }
    if (Math.abs(x) < TINY) {
      return -Logarithms.ln(Math.abs(x));
    }
    if (x > HUGE) {
      return x * (Logarithms.ln(x) - 1);
    }
    return x == 1 || x == 2 ? 0 : logarithm(x).rounded();
  }

  private static Twofold logarithm(double x) {
    if (x < -SERIES_START) { // Euler's reflection
      double sine = StrictMath.sin(Math.PI * (x - Math.rint(x)));
      return ofSize(Twofold.product(x, sine / Math.PI)).plus(logarithm(-x)).negated();
    }
    Twofold shifted = new Twofold(x, 0);
    Twofold product = new Twofold(1, 0);
    for (int step = 1; shifted.high() < SERIES_START; step++) {
      product = product.times(shifted);
      shifted = Twofold.sum(x, step);
    }
    double z = shifted.high();
    double late = 0;
    for (double coefficient : COEFFICIENTS) {
      late = (late + coefficient) / (z * z);
    }
    return shifted
        .plus(-0.5)
        .times(ofSize(shifted))
        .minus(shifted)
        .plus(HALF_LN_TWO_PI)
        .plus(TWELFTH.plus(late).over(shifted))
        .minus(ofSize(product));
  }

  private static Twofold ofSize(Twofold x) {
    return Logarithms.precise(x.high() < 0 ? x.negated() : x);
  }
}
