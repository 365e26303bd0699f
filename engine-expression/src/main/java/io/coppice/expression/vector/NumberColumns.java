package io.coppice.expression.vector;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.scalar.NumberLimits;
import io.coppice.expression.scalar.Types;
import io.coppice.language.text.FloatText;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.DecimalType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.Optional;

/** Reads the numbers of a column as integers, decimals or floats. Stateless. */
public final class NumberColumns {
  private static final long NEEDS_PRINTING = Long.MIN_VALUE;

  private NumberColumns() {}

  /** The integer, or the unscaled number of a decimal or time. */
  public static BigInteger big(Values values, DataType type, int row) {
    if (values instanceof Values.Doubles doubles) {
      return decimal(doubles, type, row).toBigInteger();
    }
    return Types.bigAt(values, type, row);
  }

  public static double finite(double value) {
    if (!Double.isFinite(value)) {
      throw EngineException.of(
          ErrorCode.CANNOT_CONVERT_TYPE,
          "a conversion to a type without inf and nan expected a finite number, found %s;"
              + " replace such values with ifNotFinite",
          FloatText.of(value));
    }
    return value;
  }

  public static BigDecimal decimal(Values values, DataType type, int row) {
    if (values instanceof Values.Doubles doubles) {
      return new BigDecimal(finite(doubles.values()[doubles.at(row)]));
    }
    return new BigDecimal(big(values, type, row), type.scale());
  }

  /**
   * As {@link #decimal}, but a float with a fraction is the digits that it prints as: 0.29, not
   * 0.28999999999999998.
   */
  public static BigDecimal printed(Values values, DataType type, int row) {
    if (values instanceof Values.Doubles doubles) {
      double value = doubles.values()[doubles.at(row)];
      if (Double.isFinite(value) && value != Math.rint(value)) {
        return new BigDecimal(
            type == PlainType.FLOAT64 ? FloatText.of(value) : FloatText.of((float) value));
      }
    }
    return decimal(values, type, row);
  }

  /** A number times a power of ten, as {@link #printed}, without the rest of its fraction. */
  public static BigInteger scaled(Values values, DataType type, int row, int scale) {
    if (type == PlainType.FLOAT64 && scale <= 18) {
      double value = ((Values.Doubles) values).values()[values.at(row)];
      long quick = scaled(value, (double) NumberLimits.power10(scale).longValue());
      if (quick != NEEDS_PRINTING) {
        return BigInteger.valueOf(quick);
      }
    }
    return printed(values, type, row).movePointRight(scale).toBigInteger();
  }

  /** Printing is slow. Only a product next to an integer depends on it. */
  private static long scaled(double value, double factor) {
    double product = value * factor;
    double nearest = Math.rint(product);
    if (Math.abs(product) < 0x1p51 && nearest / factor == value) {
      return (long) nearest;
    }
    return Math.abs(product - nearest) > 4 * Math.ulp(product) ? (long) product : NEEDS_PRINTING;
  }

  /**
   * Float64 values as decimals of up to 64 bits, as the other method scales them; empty if that is
   * not quick.
   */
  public static Optional<Values> scaledQuickly(Values.Doubles values, DecimalType to) {
    double factor = NumberLimits.power10(to.scale()).longValue();
    long limit = to.widthBytes() < Long.BYTES ? Integer.MAX_VALUE : Long.MAX_VALUE;
    double[] given = values.values();
    long[] out = new long[values.size()];
    for (int row = 0; row < values.size(); row++) {
      out[row] = values.isNull(row) ? 0 : scaled(given[row], factor);
      if (out[row] < -limit || out[row] > limit) {
        return Optional.empty();
      }
    }
    return Optional.of(new Values.Longs(out, values.constant(), values.nulls()));
  }

  public static Values ofBigs(BigInteger[] values, DataType type, boolean constant) {
    if (Types.big(type)) {
      return new Values.Bigs(values, constant, null);
    }
    long[] longs = new long[values.length];
    for (int i = 0; i < longs.length; i++) {
      longs[i] = values[i].longValue();
    }
    return new Values.Longs(longs, constant, null);
  }

  /** Any number as floating point. */
  public static Values.Doubles doubles(Values values, DataType type) {
    if (values instanceof Values.Doubles doubles) {
      return doubles;
    }
    DataType to = PlainType.FLOAT64;
    double divisor = NumberLimits.power10(type.scale()).doubleValue();
    Values.Doubles out;
    Values numbers = WideIntegers.narrowest(values);
    if (numbers instanceof Values.Bigs bigs) {
      long[] words = bigs.words();
      out =
          words == null
              ? Loops.doubleRows(
                  bigs.size(), bigs.constant(), to, i -> bigs.values()[i].doubleValue() / divisor)
              : Loops.doubleRows(
                  bigs.size(),
                  bigs.constant(),
                  to,
                  i -> WideIntegers.toDouble(words[2 * i], words[2 * i + 1]) / divisor);
    } else if (type == PlainType.UINT64) {
      // Both halves are exact, so their sum is rounded once.
      out =
          Loops.toDoubles(
              values, to, x -> (double) (x >>> 32) * 0x1p32 + (double) (x & 0xffffffffL));
    } else {
      out =
          divisor == 1
              ? Loops.doubles(numbers, to, x -> x)
              : Loops.doubles(numbers, to, x -> x / divisor);
    }
    return out.withNulls(values.nulls());
  }

  /**
   * Numbers as {@link Loops} can read them as floats. Most integers need no conversion for that.
   */
  public static Values floats(Values values, DataType type) {
    return values instanceof Values.Longs && type != PlainType.UINT64 && type.scale() == 0
        ? values
        : doubles(values, type);
  }

  /** Cuts doubles to the precision of {@code type}. */
  public static void round(double[] values, DataType type) {
    if (type == PlainType.FLOAT32) {
      for (int i = 0; i < values.length; i++) {
        values[i] = (float) values[i];
      }
    } else if (type == PlainType.BFLOAT16) {
      for (int i = 0; i < values.length; i++) {
        int bits = Float.floatToRawIntBits((float) values[i]);
        values[i] = Float.intBitsToFloat(bits & 0xffff0000);
      }
    }
  }
}
