package io.coppice.expression.convert;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Call;
import io.coppice.expression.scalar.Divisor;
import io.coppice.expression.scalar.NumberLimits;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.vector.Bounds;
import io.coppice.expression.vector.Choices;
import io.coppice.expression.vector.Loops;
import io.coppice.expression.vector.NumberColumns;
import io.coppice.expression.vector.Overflow;
import io.coppice.expression.vector.ValueSizes;
import io.coppice.expression.vector.WideIntegers;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.DecimalType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.RoundingMode;

/** A column of numbers as another type of numbers, as CAST does it. Stateless. */
public final class NumberConversions {
  private NumberConversions() {}

  /** The NULLs stay. */
  static Values convert(Values values, DataType from, DataType to) {
    Values converted;
    if (to == PlainType.BOOL) {
      converted =
          values instanceof Values.Longs
              ? Loops.longs(values, to, x -> x)
              : Loops.ofDoubles(NumberColumns.doubles(values, from), to, x -> x != 0 ? 1 : 0);
    } else if (to.isFloat()) {
      Values floats = NumberColumns.floats(values, from);
      boolean same = to == PlainType.FLOAT64 && floats instanceof Values.Doubles;
      converted = same ? floats : Loops.doubles(floats, to, x -> x);
    } else {
      try {
        converted = inWords(to.isDecimal() ? Choices.zerosUnderNull(values) : values, from, to);
      } catch (ArithmeticException e) {
        converted =
            to instanceof DecimalType decimal
                ? decimals(values, from, decimal)
                : integers(values, from, to);
      }
    }
    return converted.withNulls(values.nulls());
  }

  /** To an integer or a decimal in 64 or 128 bits, as {@link Overflow} says. */
  private static Values inWords(Values values, DataType from, DataType to) {
    if (from.isFloat()) {
      Values whole = ofFloats(values, from, to);
      return Types.big(to)
          ? WideIntegers.wrapped(WideIntegers.of(whole, PlainType.INT64), to)
          : whole;
    }
    int digits = to.scale() - from.scale();
    if (Types.big(to)) {
      Values.Bigs wide =
          WideIntegers.wrapped(WideIntegers.scaled(WideIntegers.of(values, from), digits), to);
      return from.isDecimal() ? WideIntegers.of(wide, to) : wide; // a decimal does not wrap round
    }
    if (digits == 0 && !to.isDecimal() && !from.isDecimal() && values instanceof Values.Longs) {
      boolean same = from.isInteger() && to.isInteger() && Conversions.widening(from, to);
      return same ? values : Loops.longs(values, to, x -> x);
    }
    long least = NumberLimits.minLong(to);
    long most = NumberLimits.maxLong(to);
    if (values instanceof Values.Bigs && digits < 0) {
      Values cut = WideIntegers.scaled(WideIntegers.of(values, from), digits);
      return Loops.longs(WideIntegers.narrow(cut, from), to, x -> Overflow.within(x, least, most));
    }
    Values.Longs numbers = WideIntegers.narrow(values, from);
    if (digits == 0 && new Bounds(least, most).contains(numbers.buffer().bounds())) {
      return numbers;
    }
    Divisor power = Divisor.ofScale(Math.abs(digits));
    long factor = power.value;
    return digits >= 0
        ? Loops.longs(numbers, to, x -> Overflow.within(Math.multiplyExact(x, factor), least, most))
        : Loops.longs(numbers, to, x -> Overflow.within(power.truncated(x), least, most));
  }

  private static Values ofFloats(Values values, DataType from, DataType to) {
    if (!to.isDecimal() && !Types.big(to)) {
      boolean wide = to.widthBytes() == 8 || to.widthBytes() == 4 && !Types.signed(to);
      double limit = wide ? 0x1p63 : 0x1p31;
      return Loops.ofDoubles(
          values,
          to,
          x -> Math.abs(x) < limit ? (long) x : truncated(below(x, Double.POSITIVE_INFINITY), to));
    }
    double factor = NumberLimits.power10(to.scale()).doubleValue();
    double limit = to.widthBytes() == Integer.BYTES ? 0x1p31 : 0x1p63;
    return from == PlainType.FLOAT32
        ? Loops.ofDoubles(values, PlainType.INT64, x -> (long) below((float) (x * factor), limit))
        : Loops.ofDoubles(values, PlainType.INT64, x -> (long) below(x * factor, limit));
  }

  private static double below(double value, double limit) {
    if (Math.abs(value) < limit) {
      return value;
    }
    throw Overflow.error();
  }

  private static Values integers(Values values, DataType from, DataType to) {
    int size = values.size();
    BigInteger[] out = ValueSizes.bigs(size);
    for (int i = 0; i < size; i++) {
      if (values instanceof Values.Doubles doubles) {
        double value = doubles.values()[i];
        if (!Double.isFinite(value)) {
          if (values.isNull(i)) {
            out[i] = BigInteger.ZERO;
            continue;
          }
          throw EngineException.of(
              ErrorCode.CANNOT_CONVERT_TYPE,
              "cannot convert inf or nan to the integer type %s; replace such values with ifNotFinite",
              to.text());
        }
        out[i] =
            Types.big(to)
                ? Math.abs(value) < 9e18
                    ? BigInteger.valueOf((long) value)
                    : new BigDecimal(value).toBigInteger()
                : BigInteger.valueOf(truncated(value, to));
      } else {
        BigInteger whole = Types.bigAt(values, from, i);
        out[i] = from.scale() == 0 ? whole : whole.divide(NumberLimits.power10(from.scale()));
        boolean checked = from.isDecimal() && !NumberLimits.fits(out[i], to);
        if (checked && !values.isNull(i)) {
          throw EngineException.of(
              ErrorCode.DECIMAL_OVERFLOW,
              "%s is too large for %s; use a wider type",
              out[i],
              to.text());
        }
      }
      out[i] = Types.wrap(out[i], to);
    }
    return NumberColumns.ofBigs(out, to, values.constant());
  }

  /**
   * The bits of a number as 26.7 has them: what does not fit the register that the processor
   * converts in (64 bits for UInt32 and wider, 32 bits else) has its top bit alone.
   */
  private static long truncated(double value, DataType to) {
    boolean wide = to.widthBytes() == 8 || to.widthBytes() == 4 && !Types.signed(to);
    if (to == PlainType.UINT64 && value >= 0x1p63) {
      return value < 0x1p64 ? (long) (value - 0x1p63) + Long.MIN_VALUE : Long.MIN_VALUE;
    }
    if (wide) {
      return value >= 0x1p63 ? Long.MIN_VALUE : (long) value;
    }
    return value >= 0x1p31 || value <= -0x1p31 - 1 ? Integer.MIN_VALUE : (int) value;
  }

  private static Values decimals(Values values, DataType from, DecimalType to) {
    int size = values.size();
    BigInteger[] out = ValueSizes.bigs(size);
    BigInteger limit = NumberLimits.power10(to.precision());
    for (int i = 0; i < size; i++) {
      if (values.isNull(i)) {
        out[i] = BigInteger.ZERO;
        continue;
      }
      if (values instanceof Values.Doubles doubles) {
        double factor = NumberLimits.power10(to.scale()).doubleValue();
        double product = doubles.values()[i] * factor;
        double scaled = from == PlainType.FLOAT32 ? (float) product : product;
        if (!Double.isFinite(scaled)) {
          throw EngineException.of(
              ErrorCode.DECIMAL_OVERFLOW,
              "%s cannot be converted to %s, because it is too large or not finite; filter"
                  + " out or replace such values",
              doubles.values()[i],
              to.text());
        }
        out[i] = new BigDecimal(scaled).toBigInteger();
      } else {
        out[i] =
            NumberColumns.decimal(values, from, i)
                .setScale(to.scale(), RoundingMode.DOWN)
                .unscaledValue();
      }
      boolean over =
          (values instanceof Values.Doubles || !from.isDecimal())
              ? !NumberLimits.fits(out[i], to)
              : out[i].abs().compareTo(limit) >= 0 && !NumberLimits.fits(out[i], to);
      if (over) {
        throw EngineException.of(
            ErrorCode.DECIMAL_OVERFLOW,
            "%s is too large for %s; use a wider type",
            out[i],
            to.text());
      }
    }
    return NumberColumns.ofBigs(out, to, values.constant()).withNulls(values.nulls());
  }

  /** Returns the unscaled value of a decimal, which the integer must hold. */
  public static BigInteger fitting(BigInteger value, DataType integer, Call call) {
    if (!NumberLimits.fits(value, integer)) {
      throw EngineException.of(
          ErrorCode.DECIMAL_OVERFLOW,
          "decimal overflow in %s: %s does not fit %s; convert to a wider decimal",
          call.name(),
          value,
          integer.text());
    }
    return value;
  }
}
