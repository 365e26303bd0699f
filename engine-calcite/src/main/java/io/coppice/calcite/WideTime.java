package io.coppice.calcite;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.DataType;
import java.lang.reflect.Method;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoField;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.calcite.linq4j.function.Strict;
import org.apache.calcite.rel.type.RelDataType;
import org.apache.calcite.rel.type.RelDataTypeFactory;
import org.apache.calcite.rex.RexCall;
import org.apache.calcite.rex.RexNode;
import org.apache.calcite.schema.impl.ScalarFunctionImpl;
import org.apache.calcite.sql.SqlIdentifier;
import org.apache.calcite.sql.SqlKind;
import org.apache.calcite.sql.SqlOperator;
import org.apache.calcite.sql.parser.SqlParserPos;
import org.apache.calcite.sql.type.SqlTypeName;
import org.apache.calcite.sql.validate.SqlUserDefinedFunction;

/**
 * The form in which a timestamp keeps its nanoseconds in a plan: a decimal number of milliseconds
 * since 1970. It always has six fractional digits, so equal times are equal objects.
 */
final class WideTime {
  /** The digits of a second that Calcite's timestamps have. */
  static final int MILLIS_DIGITS = 3;

  static final int NANOS_DIGITS = 9;

  private static final int SCALE = NANOS_DIGITS - MILLIS_DIGITS;
  private static final int PRECISION = 19;

  /** A time up to its milliseconds, further digits that are not all zeros, and perhaps a zone. */
  static final Pattern FINE_TEXT =
      Pattern.compile("\\s*(.*:\\d\\d\\.\\d{3})(?=0*[1-9])(\\d{1,6})\\d*((?: .*)?)");

  /** From a timestamp to the wide form. */
  static final SqlOperator WIDEN = operator("widen");

  /** From the wide form to a timestamp. It fails for a value with finer digits. */
  static final SqlOperator NARROW = operator("narrow");

  /** From the wide form to a timestamp, without the finer digits. */
  static final SqlOperator CUT = operator("cut");

  /** As the three above, for the times in an array or a map of a given {@link #shape}. */
  static final SqlOperator WIDEN_ALL = operator("widenAll");

  static final SqlOperator NARROW_ALL = operator("narrowAll");
  static final SqlOperator CUT_ALL = operator("cutAll");

  /** From the wide form to the first timestamp that is not earlier. */
  static final SqlOperator RAISE = operator("raise");

  /** A timestamp that is as many whole milliseconds from the cut second wide time as the first. */
  static final SqlOperator APART = operator("apart");

  /** The instant of a wall-clock time in a zone. */
  static final SqlOperator TO_INSTANT = operator("toInstant");

  /** The wall-clock time of an instant in a zone. */
  static final SqlOperator TO_WALL = operator("toWall");

  /** The wide form of a timestamp plus the fraction of a second that a wide time has. */
  static final SqlOperator REFINE = operator("refine");

  /** A wide time with only some digits of a second. */
  static final SqlOperator TRUNCATE = operator("truncate");

  /** A wide time as text, with some digits of a second. */
  static final SqlOperator PRINT = operator("print");

  /** The text of a time without the digits behind its milliseconds. */
  static final SqlOperator SHORTEN = operator("shorten");

  /** The digits behind the milliseconds in the text of a time, as a fraction of a millisecond. */
  static final SqlOperator REST = operator("rest");

  private WideTime() {}

  private static SqlOperator operator(String name) {
    Method method =
        Stream.of(Code.class.getMethods())
            .filter(one -> one.getName().equals(name))
            .findAny()
            .orElseThrow();
    return new SqlUserDefinedFunction(
        new SqlIdentifier(name.toUpperCase(Locale.ROOT) + "_TIME", SqlParserPos.ZERO),
        SqlKind.OTHER_FUNCTION,
        null,
        null,
        null,
        ScalarFunctionImpl.create(method)) {
      // Calcite would fold a constant into a literal of milliseconds.
      @Override
      public boolean isDynamicFunction() {
        return true;
      }
    };
  }

  /** Whether a type has times with digits that Calcite's timestamps lack. */
  static boolean isFine(DataType type) {
    return type.bare().isDateTime64() && type.bare().scale() > MILLIS_DIGITS;
  }

  static boolean isFine(RelDataType type) {
    return isTimestamp(type) && type.getPrecision() > MILLIS_DIGITS;
  }

  /** Whether a type is a timestamp, or has one at some depth. */
  static boolean hasTimes(RelDataType type) {
    return shape(type).contains("t");
  }

  /** A letter for the key of each map and one for the innermost value, t for a timestamp. */
  static String shape(RelDataType type) {
    return switch (type.getSqlTypeName()) {
      case ARRAY -> shape(type.getComponentType());
      case MAP -> (isTimestamp(type.getKeyType()) ? "t" : "-") + shape(type.getValueType());
      default -> isTimestamp(type) ? "t" : "-";
    };
  }

  /** Whether a rewritten field is in the wide form. */
  static boolean isWide(RelDataType written, RelDataType rewritten) {
    return hasTimes(written) && !hasTimes(rewritten);
  }

  static boolean isTimestamp(RelDataType type) {
    return type.getSqlTypeName() == SqlTypeName.TIMESTAMP
        || type.getSqlTypeName() == SqlTypeName.TIMESTAMP_WITH_LOCAL_TIME_ZONE;
  }

  /** A type with the wide form in the place of each timestamp. */
  static RelDataType typeFor(RelDataType type, RelDataTypeFactory types) {
    if (!hasTimes(type)) {
      return type;
    }
    RelDataType wide =
        switch (type.getSqlTypeName()) {
          case ARRAY -> types.createArrayType(typeFor(type.getComponentType(), types), -1);
          case MAP ->
              types.createMapType(
                  typeFor(type.getKeyType(), types), typeFor(type.getValueType(), types));
          default -> types.createSqlType(SqlTypeName.DECIMAL, PRECISION, SCALE);
        };
    return types.createTypeWithNullability(wide, type.isNullable());
  }

  /** A value of some {@link #shape} with each of its times changed. */
  private static Object changed(Object value, String shape, UnaryOperator<Object> change) {
    if (value == null || !shape.contains("t")) {
      return value;
    } else if (value instanceof List<?> list) {
      return list.stream().map(one -> changed(one, shape, change)).toList();
    } else if (value instanceof Map<?, ?> map) {
      Map<Object, Object> changed = new LinkedHashMap<>();
      map.forEach(
          (key, entry) ->
              changed.put(
                  changed(key, shape.substring(0, 1), change),
                  changed(entry, shape.substring(1), change)));
      if (changed.size() < map.size()) {
        throw EngineException.of(
            ErrorCode.VALUE_IS_OUT_OF_RANGE_OF_DATA_TYPE,
            "two keys of a map fall into the same millisecond, and Calcite's results keep"
                + " only milliseconds; set the schema's operand fineTimes to 'text', which keeps all digits");
      }
      return changed;
    }
    return change.apply(value);
  }

  /** The first operand of a call of an operator. */
  static Optional<RexNode> inside(SqlOperator operator, RexNode node) {
    return node instanceof RexCall call && call.getOperator().equals(operator)
        ? Optional.of(call.operands.get(0))
        : Optional.empty();
  }

  static BigDecimal of(long millis, int nanosOfSecond) {
    return BigDecimal.valueOf(millis).add(BigDecimal.valueOf(nanosOfSecond % 1_000_000, SCALE));
  }

  static BigDecimal of(Instant time) {
    return of(time.toEpochMilli(), time.get(ChronoField.NANO_OF_SECOND));
  }

  static Instant instant(BigDecimal wide) {
    return Instant.ofEpochMilli(Code.cut(wide)).plusNanos(finer(wide).unscaledValue().longValue());
  }

  private static BigDecimal finer(BigDecimal wide) {
    return wide.subtract(wide.setScale(0, RoundingMode.FLOOR)).setScale(SCALE);
  }

  static DateTimeFormatter format(int digits) {
    return DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss." + "S".repeat(digits), Locale.ROOT)
        .withZone(ZoneOffset.UTC);
  }

  /** The milliseconds of a time that has no finer digits. */
  static long wholeMillis(Instant time) {
    if (time.get(ChronoField.NANO_OF_SECOND) % 1_000_000 != 0) {
      throw EngineException.of(
          ErrorCode.VALUE_IS_OUT_OF_RANGE_OF_DATA_TYPE,
          "the time %s has digits below a millisecond, which Calcite cannot keep here."
              + " Set the schema's operand fineTimes to 'text', which keeps the digits, or to"
              + " 'cut', which drops them. On a jdbc:calcite-coppice: connection you can also"
              + " write CAST(x AS TIMESTAMP(3))",
          format(NANOS_DIGITS).format(time));
    }
    return time.toEpochMilli();
  }

  /** The operators, for Calcite's generated code. */
  @Strict
  public static final class Code {
    private Code() {}

    public static BigDecimal widen(long millis) {
      return of(millis, 0);
    }

    public static long narrow(BigDecimal wide) {
      return wholeMillis(instant(wide));
    }

    public static long cut(BigDecimal wide) {
      return wide.setScale(0, RoundingMode.FLOOR).longValueExact();
    }

    public static Object widenAll(Object value, String shape) {
      return changed(value, shape, time -> widen((Long) time));
    }

    public static Object narrowAll(Object value, String shape) {
      return changed(value, shape, time -> narrow((BigDecimal) time));
    }

    public static Object cutAll(Object value, String shape) {
      return changed(value, shape, time -> cut((BigDecimal) time));
    }

    public static long raise(BigDecimal wide) {
      return wide.setScale(0, RoundingMode.CEILING).longValueExact();
    }

    public static long apart(BigDecimal wide, BigDecimal other) {
      return cut(other) + wide.subtract(other).longValue();
    }

    public static long toInstant(long wall, String zone) {
      return LocalDateTime.ofInstant(Instant.ofEpochMilli(wall), ZoneOffset.UTC)
          .atZone(ZoneId.of(zone))
          .toInstant()
          .toEpochMilli();
    }

    public static long toWall(long instant, String zone) {
      return LocalDateTime.ofInstant(Instant.ofEpochMilli(instant), ZoneId.of(zone))
          .toInstant(ZoneOffset.UTC)
          .toEpochMilli();
    }

    public static BigDecimal refine(long millis, BigDecimal wide) {
      return wide.subtract(truncate(wide, 0)).add(BigDecimal.valueOf(millis));
    }

    public static BigDecimal truncate(BigDecimal wide, int digits) {
      return wide.setScale(digits - MILLIS_DIGITS, RoundingMode.FLOOR).setScale(SCALE);
    }

    public static String shorten(String text) {
      Matcher parts = FINE_TEXT.matcher(text);
      return parts.matches() ? parts.group(1) + parts.group(3) : text;
    }

    public static BigDecimal rest(String text, int digits) {
      Matcher parts = FINE_TEXT.matcher(text);
      return truncate(new BigDecimal(parts.matches() ? "0." + parts.group(2) : "0"), digits);
    }

    public static String print(BigDecimal wide, int digits) {
      return format(digits).format(instant(wide));
    }
  }
}
