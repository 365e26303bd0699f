package io.coppice.parts.row;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.Optional;

/** Conversions between Java's numbers that change no value, except to a float. Stateless. */
final class ExactNumber {
  /** More digits than any type has, so that an exponent cannot ask for millions of them. */
  private static final int MAX_DIGITS = 1100;

  private ExactNumber() {}

  /** Whether {@code longValue()} is the value. */
  static boolean fitsLong(Object value) {
    return value instanceof Long
        || value instanceof Integer
        || value instanceof Short
        || value instanceof Byte;
  }

  /** A number, a Boolean or the text of a number. A float counts as its shortest text. */
  static Optional<BigDecimal> decimal(Object value) {
    if (fitsLong(value)) {
      return Optional.of(BigDecimal.valueOf(((Number) value).longValue()));
    } else if (value instanceof BigInteger whole) {
      return Optional.of(new BigDecimal(whole));
    } else if (value instanceof Boolean flag) {
      return Optional.of(flag ? BigDecimal.ONE : BigDecimal.ZERO);
    } else if (value instanceof BigDecimal number) {
      return Optional.of(bounded(number));
    } else if (value instanceof Double || value instanceof Float) {
      double number = ((Number) value).doubleValue();
      if (Double.isFinite(number) && number == Math.rint(number)) {
        return Optional.of(new BigDecimal(number));
      }
    } else if (!(value instanceof Number || value instanceof CharSequence)) {
      return Optional.empty();
    }
    String text = value.toString();
    try {
      if (text.length() <= MAX_DIGITS) {
        return Optional.of(bounded(new BigDecimal(text)));
      }
    } catch (NumberFormatException e) {
      throw notANumber(value);
    }
    throw notANumber(value);
  }

  private static EngineException notANumber(Object value) {
    return EngineException.of(
        ErrorCode.CANNOT_PARSE_NUMBER,
        "expected a finite number, found '%s'",
        ColumnValues.shown(value));
  }

  private static BigDecimal bounded(BigDecimal number) {
    if (Math.abs((long) number.scale()) > MAX_DIGITS) {
      throw notANumber(number);
    }
    return number;
  }

  /** The number without its point; empty if it has a fraction. */
  static Optional<BigInteger> whole(BigDecimal number) {
    return number.scale() <= 0 || number.stripTrailingZeros().scale() <= 0
        ? Optional.of(number.toBigInteger())
        : Optional.empty();
  }

  /** A value as a class of numbers or as Boolean; empty if either is something else. */
  static Optional<Object> convert(Object value, Class<?> to) {
    if (value instanceof Number number && (to == Double.class || to == Float.class)) {
      if (to == Double.class) {
        return Optional.of(number.doubleValue());
      }
      if (Float.isInfinite(number.floatValue()) && !Double.isInfinite(number.doubleValue())) {
        throw doesNotFit(value, to);
      }
      return Optional.of(number.floatValue());
    }
    if (!Number.class.isAssignableFrom(to) && to != Boolean.class) {
      return Optional.empty();
    }
    try {
      return decimal(value).map(number -> exactly(number, to));
    } catch (ArithmeticException e) {
      throw doesNotFit(value, to);
    }
  }

  private static Object exactly(BigDecimal number, Class<?> to) {
    if (to == Long.class) {
      return number.longValueExact();
    } else if (to == Integer.class) {
      return number.intValueExact();
    } else if (to == Short.class) {
      return number.shortValueExact();
    } else if (to == Byte.class) {
      return number.byteValueExact();
    } else if (to == BigInteger.class) {
      return number.toBigIntegerExact();
    } else if (to == Boolean.class) {
      return number.signum() != 0;
    } else if (to == Double.class || to == Float.class) {
      return convert(number, to).orElseThrow();
    }
    return to == BigDecimal.class ? number : null;
  }

  static EngineException doesNotFit(Object value, Class<?> to) {
    return EngineException.of(
        ErrorCode.VALUE_IS_OUT_OF_RANGE_OF_DATA_TYPE,
        "%s does not fit the type %s exactly; read it as a type that holds it",
        ColumnValues.shown(value),
        to.getSimpleName());
  }
}
