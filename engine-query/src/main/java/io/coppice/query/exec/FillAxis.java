package io.coppice.query.exec;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.scalar.Types;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import java.math.BigInteger;
import java.util.List;
import java.util.function.UnaryOperator;

/**
 * A column of ORDER BY … WITH FILL. Its values are a {@link Double} for floats, and else the {@link
 * BigInteger} that the column stores; null is NULL, or no bound.
 *
 * @param column its place in a row
 * @param direction 1 or -1
 * @param step gives the value that follows another
 * @param staleness gives the bound of the values that may follow a row's; null for none
 */
public record FillAxis(
    int column,
    DataType type,
    int direction,
    Number from,
    Number to,
    UnaryOperator<Number> step,
    UnaryOperator<Number> staleness) {

  /** A step of a fixed size. */
  public record Stride(Number size) implements UnaryOperator<Number> {
    @Override
    public Number apply(Number value) {
      return value instanceof BigInteger whole
          ? (Number) whole.add((BigInteger) size)
          : (Number) (value.doubleValue() + size.doubleValue());
    }

    /** A value that whole steps lead to, not behind a goal and less than two steps before it. */
    Number lastUpTo(Number value, Number goal) {
      if (value instanceof BigInteger whole) {
        BigInteger steps = ((BigInteger) goal).subtract(whole).divide((BigInteger) size);
        return whole.add(steps.max(BigInteger.ZERO).multiply((BigInteger) size));
      }
      double steps = Math.floor((goal.doubleValue() - value.doubleValue()) / size.doubleValue());
      return value.doubleValue() + Math.max(0, steps - 1) * size.doubleValue();
    }
  }

  /** The value of a row. */
  public static Number read(Values values, int row, DataType type) {
    if (values.isNull(row)) {
      return null;
    }
    if (values instanceof Values.Doubles doubles) {
      return doubles.buffer().getDouble(row);
    }
    if (values instanceof Values.Bigs bigs) {
      return bigs.values()[bigs.at(row)];
    }
    long whole = ((Values.Longs) values).buffer().get(row);
    return whole < 0 && type == PlainType.UINT64
        ? new BigInteger(Long.toUnsignedString(whole))
        : BigInteger.valueOf(whole);
  }

  private static boolean unsigned(DataType type) {
    return type instanceof PlainType plain && plain.name().startsWith("UINT")
        || type == PlainType.BOOL
        || type == PlainType.DATE
        || type.isDateTime();
  }

  /** Values that are not NULL as a column of a type, in new arrays. */
  public static Values column(List<Number> values, DataType type) {
    if (type.isFloat()) {
      return new Values.Doubles(
          values.stream().mapToDouble(one -> rounded(one.doubleValue(), type)).toArray(),
          false,
          null);
    }
    values.forEach(value -> requireWithin((BigInteger) value, type));
    return Types.big(type)
        ? new Values.Bigs(values.toArray(new BigInteger[0]), false, null)
        : new Values.Longs(values.stream().mapToLong(Number::longValue).toArray());
  }

  private static double rounded(double value, DataType type) {
    if (type == PlainType.BFLOAT16) {
      return Float.intBitsToFloat(Float.floatToRawIntBits((float) value) & 0xFFFF0000);
    }
    return type == PlainType.FLOAT32 ? (float) value : value;
  }

  private static void requireWithin(BigInteger whole, DataType type) {
    int bits = type == PlainType.BOOL ? 1 : 8 * type.widthBytes();
    if (unsigned(type)
        ? whole.signum() < 0 || whole.bitLength() > bits
        : whole.bitLength() >= bits) {
      throw EngineException.of(
          ErrorCode.INVALID_WITH_FILL_EXPRESSION,
          "WITH FILL reaches the value %s, which is outside the type %s; give a bound with"
              + " TO, or use a wider type",
          whole,
          type.text());
    }
  }

  /** Whether a value comes before another. NaN comes before nothing. */
  public boolean before(Number a, Number b) {
    return a instanceof BigInteger whole
        ? Integer.signum(whole.compareTo((BigInteger) b)) * direction < 0
        : direction * a.doubleValue() < direction * b.doubleValue();
  }

  /** The value that follows another. */
  Number next(Number value) {
    Number next = step.apply(value);
    if (!before(value, next)) {
      throw EngineException.of(
          ErrorCode.INVALID_WITH_FILL_EXPRESSION,
          "the STEP of WITH FILL does not advance the value %s; use a larger step",
          value);
    }
    return next;
  }

  /** The other value if the column would store this one as that, and else this one. */
  Number snapped(Number value, Number other) {
    return value instanceof Double real
            && other != null
            && rounded(real, type) == other.doubleValue()
        ? other
        : value;
  }
}
