package io.coppice.jdbc;

import io.coppice.base.error.ErrorCode;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.sql.JDBCType;
import java.sql.SQLException;
import java.sql.Types;
import java.time.DateTimeException;
import java.time.LocalDate;
import java.time.LocalTime;
import java.time.temporal.Temporal;
import java.util.OptionalInt;
import java.util.UUID;

/** Converts a parameter to the SQL type that {@code setObject} names. Stateless. */
final class TargetTypes {
  /** More digits than any type has, before or after the point. */
  private static final int MAX_DIGITS = 400;

  private TargetTypes() {}

  /** Other types, such as OTHER and ARRAY, leave the value as it is. */
  static Object converted(Object value, int type, OptionalInt scale) throws SQLException {
    if (value == null) {
      return null;
    }
    try {
      return switch (type) {
        case Types.TINYINT -> rounded(value, 0).byteValueExact();
        case Types.SMALLINT -> rounded(value, 0).shortValueExact();
        case Types.INTEGER -> rounded(value, 0).intValueExact();
        case Types.BIGINT -> rounded(value, 0).longValueExact();
        case Types.DECIMAL, Types.NUMERIC ->
            scale.isPresent() ? rounded(value, scale.getAsInt()) : number(value);
        case Types.REAL -> real(approximate(value));
        case Types.FLOAT, Types.DOUBLE -> approximate(value);
        case Types.BOOLEAN, Types.BIT -> truth(value);
        case Types.CHAR,
            Types.VARCHAR,
            Types.LONGVARCHAR,
            Types.NCHAR,
            Types.NVARCHAR,
            Types.LONGNVARCHAR ->
            text(value);
        case Types.DATE, Types.TIME, Types.TIMESTAMP -> time(value, type);
        default -> value;
      };
    } catch (NumberFormatException | ArithmeticException | DateTimeException e) {
      throw Errors.of(
          e instanceof ArithmeticException
              ? ErrorCode.VALUE_IS_OUT_OF_RANGE_OF_DATA_TYPE
              : ErrorCode.CANNOT_CONVERT_TYPE,
          value + " is not a valid value of the JDBC type " + JDBCType.valueOf(type),
          e);
    }
  }

  private static BigDecimal number(Object value) {
    return value instanceof Boolean flag
        ? BigDecimal.valueOf(flag ? 1 : 0)
        : new BigDecimal(value.toString().strip());
  }

  private static BigDecimal rounded(Object value, int scale) {
    BigDecimal number = number(value);
    if (Math.abs((long) number.scale() - scale) > MAX_DIGITS) {
      throw new ArithmeticException("too many digits");
    }
    return number.setScale(scale, RoundingMode.HALF_UP);
  }

  private static double approximate(Object value) {
    return (value instanceof Number given ? given : number(value)).doubleValue();
  }

  private static float real(double value) {
    if (Float.isInfinite((float) value) && Double.isFinite(value)) {
      throw new ArithmeticException("overflow");
    }
    return (float) value;
  }

  private static boolean truth(Object value) {
    String word = value.toString().strip();
    return word.equalsIgnoreCase("true")
        || !word.equalsIgnoreCase("false") && number(value).signum() != 0;
  }

  private static Object text(Object value) {
    boolean printed =
        value instanceof Number
            || value instanceof Boolean
            || value instanceof UUID
            || value instanceof Temporal
            || value instanceof java.util.Date;
    return printed ? value.toString() : value;
  }

  private static Object time(Object given, int type) throws SQLException {
    Object value =
        given instanceof String text
            ? JdbcValues.parse(text, null)
            : JdbcValues.toEngine(given, null);
    if (type == Types.TIMESTAMP || !(value instanceof Temporal time)) {
      return value;
    }
    return type == Types.DATE ? LocalDate.from(time) : LocalTime.from(time);
  }
}
