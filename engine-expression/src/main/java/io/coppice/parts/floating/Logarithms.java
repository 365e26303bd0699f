package io.coppice.parts.floating;

import java.math.BigDecimal;

/**
 * Logarithms that Java does not round as 26.7 does: the real values rounded once. The mantissa,
 * times a number of few digits near its inverse, is near 1; the logarithm of that number is in a
 * table.
 */
public final class Logarithms {
  private static final int STEPS = 128;

  /**
   * From here on a mantissa is halved, so that logarithms of numbers near 1 are not differences.
   */
  private static final double HALVED = 1.4140625;

  private static final int FIRST = 90;
  private static final int LAST = 181;
  private static final double[] INVERSES = new double[LAST - FIRST + 1];
  private static final Twofold[] LOGARITHMS = new Twofold[LAST - FIRST + 1];
  private static final Twofold LN2 = Twofold.of(Series.LN2);
  private static final Twofold PER_LN2 =
      Twofold.of(BigDecimal.ONE.divide(Series.LN2, Series.DIGITS));
  private static final Twofold PER_LN10 =
      Twofold.of(
          BigDecimal.ONE.divide(
              Series.ln(new BigDecimal("1.25")).add(Series.LN2.multiply(BigDecimal.valueOf(3))),
              Series.DIGITS));
  private static final Twofold THIRD = Series.quotient(1, 3);

  /** On other processors, one in fifty of the JVM's logarithms is off in its last bit. */
  private static final boolean JVM_ROUNDS_WELL =
      System.getProperty("os.arch").matches("amd64|x86_64");

  static {
    for (int i = FIRST; i <= LAST; i++) {
      double inverse = Math.rint(512.0 * STEPS / i) / 512;
      INVERSES[i - FIRST] = inverse;
      LOGARITHMS[i - FIRST] = Twofold.of(Series.ln(new BigDecimal(inverse)).negate());
    }
  }

  /** {@code exponent} * ln 2 + {@code rest}. */
  private record Natural(int exponent, Twofold rest) {
    Twofold sum() {
      return exponent == 0 ? rest : LN2.times(exponent).plus(rest);
    }
  }

  private Logarithms() {}

  private static boolean special(double x) {
    return !(x > 0 && x <= Double.MAX_VALUE);
  }

  private static double atSpecial(double x) {
    if (x == 0) {
      return Double.NEGATIVE_INFINITY;
    }
    return x > 0 ? x : Double.NaN;
  }

  /** The natural logarithm; of numbers below zero the NaN without sign. */
  public static double ln(double x) {
    return x < 0 ? Double.NaN : JVM_ROUNDS_WELL ? Math.log(x) : roundedLn(x);
  }

  static double roundedLn(double x) {
    if (special(x)) {
      return atSpecial(x);
    }
    double quick = quick(x, 0, false);
    return Double.isNaN(quick) ? natural(new Twofold(x, 0)).sum().rounded() : quick;
  }

  /** The logarithm to base 10; of numbers below zero the NaN without sign. */
  public static double log10(double x) {
    return x < 0 ? Double.NaN : JVM_ROUNDS_WELL ? Math.log10(x) : roundedLog10(x);
  }

  static double roundedLog10(double x) {
    return special(x) ? atSpecial(x) : natural(new Twofold(x, 0)).sum().times(PER_LN10).rounded();
  }

  public static double log2(double x) {
    if (special(x)) {
      return atSpecial(x);
    }
    double quick = quick(x, 0, true);
    return Double.isNaN(quick) ? preciseLog2(x) : quick;
  }

  private static double preciseLog2(double x) {
    Natural natural = natural(new Twofold(x, 0));
    return natural.rest.times(PER_LN2).plus(new Twofold(natural.exponent, 0)).rounded();
  }

  public static double log1p(double x) {
    if (Math.abs(x) < 0x1p-54) {
      return x;
    }
    if (special(1 + x)) {
      return atSpecial(1 + x);
    }
    Twofold sum = Twofold.sum(1, x);
    double quick = quick(sum.high(), sum.low(), false);
    return Double.isNaN(quick) ? natural(Twofold.sum(1, x)).sum().rounded() : quick;
  }

  /** The logarithm of a sum, or NaN where some 64 bits are not enough to know how it rounds. */
  private static double quick(double x, double low, boolean binary) {
    int exponent =
        (int) ((Double.doubleToRawLongBits(x) - Double.doubleToRawLongBits(HALVED / 2)) >> 52);
    if (Math.abs(exponent) > 900) {
      return Double.NaN;
    }
    double scale = Twofold.power2(-exponent);
    double mantissa = x * scale;
    int index = (int) Math.rint(mantissa * STEPS) - FIRST;
    double product = mantissa * INVERSES[index];
    Twofold rest =
        Twofold.sum(
            product - 1,
            Math.fma(low * scale, INVERSES[index], Math.fma(mantissa, INVERSES[index], -product)));
    double r = rest.high();
    double half = -0.5 * r * r;
    double upper = Math.fma(r, Math.fma(r, Math.fma(r, -1 / 10.0, 1 / 9.0), -1 / 8.0), 1 / 7.0);
    double cubes =
        Math.fma(
            r, Math.fma(r, Math.fma(r, Math.fma(r, upper, -1 / 6.0), 1 / 5.0), -1 / 4.0), 1 / 3.0);
    Twofold near = Twofold.ordered(r, half);
    double small =
        Math.fma(
            -2 * half * r, cubes, Math.fma(-0.5 * r, r, -half) + rest.low() * (1 - r - 2 * half));
    Twofold sum = Twofold.sum(LOGARITHMS[index].high(), near.high());
    return roundedIfSure(
        sum.high(), sum.low() + (LOGARITHMS[index].low() + near.low() + small), exponent, binary);
  }

  /** Adds the exponent to the natural logarithm of the mantissa. */
  private static double roundedIfSure(double high, double low, int exponent, boolean binary) {
    Twofold factor = binary ? PER_LN2 : LN2;
    double scaled = binary ? high : exponent;
    double product = scaled * factor.high();
    double lower =
        Math.fma(scaled, factor.high(), -product)
            + scaled * factor.low()
            + (binary ? low * factor.high() : low);
    Twofold sum = Twofold.sum(product, binary ? exponent : high);
    double doubt = Math.abs(sum.high()) * 0x1p-61;
    double rounded = sum.high() + (sum.low() + lower - doubt);
    return rounded == sum.high() + (sum.low() + lower + doubt) ? rounded : Double.NaN;
  }

  /** The natural logarithm of a positive, finite number. */
  static Twofold precise(Twofold x) {
    return natural(x).sum();
  }

  private static Natural natural(Twofold x) {
    int exponent = Math.getExponent(x.high());
    Twofold mantissa;
    if (exponent < Double.MIN_EXPONENT) {
      double normal = x.high() * 0x1p54;
      exponent = Math.getExponent(normal);
      mantissa = new Twofold(Math.scalb(normal, -exponent), 0);
      exponent -= 54;
    } else {
      mantissa = new Twofold(Math.scalb(x.high(), -exponent), Math.scalb(x.low(), -exponent));
    }
    if (mantissa.high() >= HALVED) {
      mantissa = mantissa.scaled(0.5);
      exponent++;
    }
    int index = (int) Math.rint(mantissa.high() * STEPS) - FIRST;
    Twofold product = Twofold.product(mantissa.high(), INVERSES[index]);
    Twofold rest =
        Twofold.sum(product.high() - 1, Math.fma(mantissa.low(), INVERSES[index], product.low()));
    return new Natural(exponent, nearOne(rest).plus(LOGARITHMS[index]));
  }

  /** The logarithm of 1 + {@code rest}. */
  private static Twofold nearOne(Twofold rest) {
    double r = rest.high();
    double upper = Math.fma(r, Math.fma(r, Math.fma(r, -1 / 12.0, 1 / 11.0), -1 / 10.0), 1 / 9.0);
    double tail =
        r
            * Math.fma(
                r,
                Math.fma(r, Math.fma(r, Math.fma(r, upper, -1 / 8.0), 1 / 7.0), -1 / 6.0),
                1 / 5.0);
    Twofold square = rest.times(rest);
    Twofold cube = square.times(rest).times(THIRD.plus(r * (tail - 0.25)));
    return rest.plus(square.scaled(-0.5)).plus(cube);
  }

  /** The inverse hyperbolic sine. */
  public static double asinh(double x) {
    double a = Math.abs(x);
    return Math.copySign(
        a >= 0x1p26
            ? ln(a) + ln(2)
            : a >= 2
                ? ln(2 * a + 1 / (Math.sqrt(a * a + 1) + a))
                : log1p(a + a * a / (Math.sqrt(a * a + 1) + 1)),
        x);
  }

  /** The inverse hyperbolic cosine. */
  public static double acosh(double x) {
    double t = x - 1;
    return x < 1
        ? Double.NaN
        : x >= 0x1p26
            ? ln(x) + ln(2)
            : x >= 2
                ? ln(2 * x - 1 / (x + Math.sqrt(x * x - 1)))
                : log1p(t + Math.sqrt(t * t + 2 * t));
  }

  /** The inverse hyperbolic tangent. */
  public static double atanh(double x) {
    double a = Math.abs(x);
    return a > 1
        ? Double.NaN
        : Math.copySign(0.5 * log1p(a < 0.5 ? 2 * a + 2 * a * a / (1 - a) : 2 * (a / (1 - a))), x);
  }
}
