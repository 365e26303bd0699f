package io.coppice.calcite;

import io.coppice.engine.scan.Filter.Operator;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Pattern;
import org.apache.calcite.rel.type.RelDataType;
import org.apache.calcite.rex.RexLiteral;
import org.apache.calcite.sql.type.SqlTypeName;
import org.apache.calcite.sql.type.SqlTypeUtil;
import org.apache.calcite.util.DateString;
import org.apache.calcite.util.NlsString;
import org.apache.calcite.util.TimestampString;

/** Calcite's constants as the values of filters. Each method is empty for what is not pushed. */
final class Constants {
  private static final Pattern UUID_TEXT =
      Pattern.compile("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}");

  private Constants() {}

  static Optional<Object> of(RexLiteral literal) {
    return literal.isNull()
        ? Optional.empty()
        : ofEndpoint(literal.getValueAs(Comparable.class), literal.getType());
  }

  /** A value as a literal or a search argument holds it. Timestamps count as UTC. */
  static Optional<Object> ofEndpoint(Object value, RelDataType type) {
    if (value instanceof NlsString text) {
      return Optional.of(text.getValue());
    } else if (value instanceof DateString day) {
      return Optional.of(LocalDate.ofEpochDay(day.getDaysSinceEpoch()));
    } else if (value instanceof TimestampString time) {
      return Optional.of(Instant.ofEpochMilli(time.getMillisSinceEpoch()));
    }
    return value instanceof Number || value instanceof Boolean
        ? ofNumber(value, type)
        : Optional.empty();
  }

  /** A value as a statement's parameter holds it. */
  static Optional<Object> ofParameter(Object value, RelDataType type) {
    if (SqlTypeUtil.isDatetime(type)) {
      if (type.getSqlTypeName() == SqlTypeName.DATE) {
        return value instanceof Integer days
            ? Optional.of(LocalDate.ofEpochDay(days))
            : Optional.empty();
      }
      return value instanceof Long millis
          ? Optional.of(Instant.ofEpochMilli(millis))
          : Optional.empty();
    }
    if (SqlTypeUtil.isCharacter(type)) {
      return value instanceof String ? Optional.of(value) : Optional.empty();
    }
    // Calcite converts a number to the parameter's type, so only one that it keeps is pushed.
    return ofNumber(value, type)
        .filter(number -> !SqlTypeUtil.isExactNumeric(type) || fits(value, type));
  }

  private static boolean fits(Object value, RelDataType type) {
    if (value instanceof Double || value instanceof Float) {
      return false;
    }
    BigDecimal number = new BigDecimal(value.toString());
    return number.stripTrailingZeros().scale() <= type.getScale()
        && (SqlTypeUtil.isDecimal(type) || number.toBigInteger().bitLength() < bits(type));
  }

  private static int bits(RelDataType type) {
    return switch (type.getSqlTypeName()) {
      case TINYINT -> 8;
      case SMALLINT -> 16;
      case INTEGER -> 32;
      default -> 64;
    };
  }

  private static Optional<Object> ofNumber(Object value, RelDataType type) {
    if (!(value instanceof Number number)) {
      return value instanceof Boolean && SqlTypeUtil.isBoolean(type)
          ? Optional.of(value)
          : Optional.empty();
    }
    if (type.getSqlTypeName() == SqlTypeName.REAL) {
      return Optional.of(number.floatValue());
    }
    if (SqlTypeUtil.isApproximateNumeric(type)) {
      return Optional.of(number.doubleValue());
    }
    return SqlTypeUtil.isExactNumeric(type) ? Optional.of(value) : Optional.empty();
  }

  /** A value in the form that a filter takes for a column, if both engines compare it alike. */
  static Optional<Object> forColumn(Object value, DataType declared, Operator operator) {
    DataType type = declared.bare();
    boolean ordering = operator != Operator.EQUAL && operator != Operator.NOT_EQUAL;
    boolean fits;
    if (value instanceof String text) {
      if (type == PlainType.UUID) {
        return UUID_TEXT.matcher(text).matches()
            ? Optional.of(UUID.fromString(text))
            : Optional.empty();
      }
      // Java orders by UTF-16 and Coppice by bytes. Against ASCII they agree.
      fits =
          (type.isStringOrFixedString() || type.isEnum())
              && (!ordering || text.chars().allMatch(c -> c < 0x80));
    } else if (value instanceof LocalDate) {
      fits = isDate(type);
    } else if (value instanceof Instant) {
      fits = type.isInstant();
    } else {
      fits =
          value instanceof Boolean
              ? type == PlainType.BOOL
              : type.text().matches("(U?Int|Float|Decimal\\()\\d.*");
    }
    return fits ? Optional.of(value) : Optional.empty();
  }

  /** A date or timestamp, moved and in the form that a filter takes for a column. */
  static Optional<Object> moved(Object value, Duration by, DataType declared) {
    Object instant =
        value instanceof LocalDate day ? day.atStartOfDay().toInstant(ZoneOffset.UTC) : value;
    if (!(instant instanceof Instant time)) {
      return Optional.empty();
    }
    if (isDate(declared.bare())) {
      return Optional.of(LocalDate.ofInstant(time.plus(by), ZoneOffset.UTC));
    }
    return declared.bare().isInstant() ? Optional.of(time.plus(by)) : Optional.empty();
  }

  private static boolean isDate(DataType type) {
    return type == PlainType.DATE || type == PlainType.DATE32;
  }
}
