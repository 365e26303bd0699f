package io.coppice.query.exec;

import io.coppice.base.bytes.Memory;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.column.Vectors;
import java.math.BigInteger;
import java.util.function.UnaryOperator;
import org.apache.arrow.vector.BaseFixedWidthVector;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.FloatingPointVector;

/**
 * A column of ORDER BY … WITH FILL. Its values are a {@link Double} for floats, and else the {@link
 * BigInteger} that the vector stores; null is NULL, or no bound.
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
  public static Number read(FieldVector vector, int row, DataType type) {
    if (vector.isNull(row)) {
      return null;
    }
    if (vector instanceof FloatingPointVector floats) {
      return floats.getValueAsDouble(row);
    }
    byte[] bytes = new byte[((BaseFixedWidthVector) vector).getTypeWidth()];
    long at = Vectors.data(vector) + (long) row * bytes.length;
    for (int i = 0; i < bytes.length; i++) {
      bytes[bytes.length - 1 - i] = Memory.getByte(at + i);
    }
    return unsigned(type) ? new BigInteger(1, bytes) : new BigInteger(bytes);
  }

  private static boolean unsigned(DataType type) {
    return type instanceof PlainType plain && plain.name().startsWith("UINT")
        || type == PlainType.DATE
        || type.isDateTime();
  }

  /** Appends a value to a vector that has so many rows. */
  public static void write(Number value, DataType type, FieldVector to, int row) {
    if (to instanceof FloatingPointVector floats) {
      floats.setSafeWithPossibleTruncate(row, value.doubleValue());
      return;
    }
    BaseFixedWidthVector fixed = (BaseFixedWidthVector) to;
    BigInteger whole = (BigInteger) value;
    int width = fixed.getTypeWidth();
    int bits = type == PlainType.DATE ? 16 : type.isDateTime() ? 32 : 8 * width;
    if (unsigned(type)
        ? whole.signum() < 0 || whole.bitLength() > bits
        : whole.bitLength() >= bits) {
      throw EngineException.of(
          ErrorCode.INVALID_WITH_FILL_EXPRESSION,
          "WITH FILL comes to %s, which the type %s does not hold",
          whole,
          type.text());
    }
    Vectors.reserve(to, row + 1);
    fixed.setIndexDefined(row);
    byte[] bytes = whole.toByteArray();
    long at = Vectors.data(to) + (long) row * width;
    for (int i = 0; i < width; i++) {
      Memory.putByte(
          at + i, i < bytes.length ? bytes[bytes.length - 1 - i] : (byte) (whole.signum() >> 1));
    }
  }

  /** Whether a value comes before another. NaN comes before nothing. */
  public boolean before(Number a, Number b) {
    return a instanceof BigInteger whole
        ? whole.compareTo((BigInteger) b) * direction < 0
        : direction * a.doubleValue() < direction * b.doubleValue();
  }

  /** The value that follows another. */
  Number next(Number value) {
    Number next = step.apply(value);
    if (!before(value, next)) {
      throw EngineException.of(
          ErrorCode.INVALID_WITH_FILL_EXPRESSION,
          "the STEP of WITH FILL does not move %s on",
          value);
    }
    return next;
  }
}
