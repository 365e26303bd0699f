package io.coppice.query;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.ParameterUse;
import io.coppice.language.text.ByteText;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.row.ColumnValues;
import io.coppice.parts.row.JsonText;
import io.coppice.parts.row.RecordShape;
import io.coppice.parts.row.ZonedDay;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.time.temporal.TemporalAccessor;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/** The Java values of parameters as constant expressions. Stateless. */
final class BoundValues {
  private static final DateTimeFormatter LOCAL_TIME =
      new java.time.format.DateTimeFormatterBuilder()
          .appendPattern("uuuu-MM-dd HH:mm:ss")
          .appendFraction(java.time.temporal.ChronoField.NANO_OF_SECOND, 0, 9, true)
          .toFormatter(Locale.ROOT);

  /** A constant, with its share of what is built from it. */
  private static final int NODE_BYTES = 200;

  private BoundValues() {}

  /** The value of {@code {name:Type}}, which must fit the type exactly. */
  static Expression typed(Object value, DataType type, ZoneId zone) {
    ColumnValues checked = ColumnValues.of(type, zone);
    checked.set(0, value);
    if (type.bare().isJson() && !checked.isNull(0)) {
      return cast(
          new Literal.StringLiteral(
              value instanceof String text ? text : JsonText.of(checked.get(0)).text()),
          type);
    }
    return cast(stored(checked.get(0), type.bare()), type);
  }

  /** A value as {@link ColumnValues} returns it for a type. */
  private static Expression stored(Object value, DataType type) {
    if (value == null) {
      return new Literal.NullLiteral();
    }
    List<Expression> parts = new ArrayList<>();
    return switch (type.structure()) {
      case ARRAY -> {
        ((List<?>) value).forEach(element -> parts.add(inner(element, type.children().get(0))));
        yield call("array", parts);
      }
      case TUPLE -> {
        List<DataType> elements = type.children();
        ((List<?>) value).forEach(element -> parts.add(inner(element, elements.get(parts.size()))));
        yield call("tuple", parts);
      }
      case MAP -> {
        for (Map.Entry<?, ?> entry : ((Map<?, ?>) value).entrySet()) {
          parts.add(inner(entry.getKey(), ((DataType.MapType) type).key()));
          parts.add(inner(entry.getValue(), ((DataType.MapType) type).value()));
        }
        yield call("map", parts);
      }
      case NULLABLE, LOW_CARDINALITY, ALIAS -> stored(value, type.bare());
      case JSON -> new Literal.StringLiteral(JsonText.of(value).text());
      case VARIANT, DYNAMIC -> {
        ColumnValues typed = ColumnValues.of(type, ZoneOffset.UTC);
        typed.set(0, value);
        // A Variant of one member does not look for another type in a string.
        DataType own = typed.typeAt(0);
        yield cast(inner(typed.get(0), own), new DataType.VariantType(List.of(own)));
      }
      case SCALAR, AGGREGATE, OPAQUE -> scalar(value, type);
    };
  }

  private static Expression scalar(Object value, DataType type) {
    if (value instanceof Float number) {
      return new Literal.FloatLiteral(number);
    } else if (value instanceof BigDecimal number) {
      return new Literal.StringLiteral(number.toPlainString());
    } else if (value instanceof Instant time && type.isDateTime64()) {
      return instant(time, type.scale());
    }
    return value instanceof byte[] bytes
        ? new Literal.StringLiteral(ByteText.of(bytes))
        : value instanceof String text
            ? new Literal.StringLiteral(text)
            : untyped(value, ParameterUse.OTHER);
  }

  private static Expression inner(Object value, DataType type) {
    Heap.taking(NODE_BYTES);
    return cast(stored(value, type.bare()), type);
  }

  /** The value of {@code ?}, whose type follows from its class. */
  static Expression untyped(Object value, ParameterUse use) {
    Heap.taking(NODE_BYTES);
    if (value == null) {
      return new Literal.NullLiteral();
    } else if (value instanceof Number number) {
      return number(number);
    } else if (value instanceof Boolean flag) {
      return new Literal.BoolLiteral(flag);
    } else if (value instanceof JsonText json) {
      return string(json.text());
    } else if (value instanceof ZonedDay day) {
      return day(day, use);
    } else if (value instanceof ZonedDateTime time && use != ParameterUse.OTHER) {
      return cast(time(time), zoned(time, use));
    } else if (value instanceof TemporalAccessor || value instanceof Duration) {
      return value instanceof Enum<?> ? string(value) : time(value);
    } else if (value instanceof UUID) {
      return ofText(value.toString(), PlainType.UUID);
    } else if (value instanceof InetAddress address) {
      return ofText(
          address.getHostAddress().replaceFirst("%.*", ""),
          address instanceof Inet4Address ? PlainType.IPV4 : PlainType.IPV6);
    } else if (value instanceof CharSequence
        || value instanceof Character
        || value instanceof byte[]
        || value instanceof Enum<?>) {
      return string(value);
    }
    return container(value, use);
  }

  private static Expression string(Object value) {
    ColumnValues checked = ColumnValues.of(PlainType.STRING, ZoneOffset.UTC);
    checked.set(0, value);
    return new Literal.StringLiteral((String) checked.get(0));
  }

  private static Expression number(Number value) {
    if (value instanceof Long
        || value instanceof Integer
        || value instanceof Short
        || value instanceof Byte) {
      return Literal.IntegerLiteral.of(value.longValue());
    } else if (value instanceof Double number) {
      return new Literal.FloatLiteral(number);
    } else if (value instanceof Float number) {
      return cast(new Literal.FloatLiteral(number), PlainType.FLOAT32);
    } else if (value instanceof BigInteger whole) {
      return Literal.IntegerLiteral.fits(whole)
          ? new Literal.IntegerLiteral(whole)
          : ofText(whole.toString(), wideType(whole));
    } else if (value instanceof BigDecimal number) {
      int scale = Math.max(0, Math.min(76, number.scale()));
      long digits = Math.max(0, (long) number.precision() - number.scale()) + scale;
      int precision = digits <= 18 ? 18 : digits <= 38 ? 38 : 76;
      return typed(number, new DataType.DecimalType(precision, scale), ZoneOffset.UTC);
    }
    throw unknown(value);
  }

  private static PlainType wideType(BigInteger value) {
    boolean negative = value.signum() < 0;
    if (value.bitLength() <= (negative ? 127 : 128)) {
      return negative ? PlainType.INT128 : PlainType.UINT128;
    }
    return negative ? PlainType.INT256 : PlainType.UINT256;
  }

  private static Expression time(Object value) {
    if (value instanceof LocalDate day) {
      return ofText(
          day.toString(), day.toEpochDay() >>> 16 == 0 ? PlainType.DATE : PlainType.DATE32);
    } else if (value instanceof LocalDateTime local) {
      // A string is read in the zone of the column that it is compared with.
      return new Literal.StringLiteral(LOCAL_TIME.format(local));
    } else if (value instanceof OffsetDateTime time) {
      return time(time.toInstant());
    } else if (value instanceof ZonedDateTime time) {
      return time(time.toInstant());
    } else if (value instanceof Instant time) {
      return time.getNano() == 0 && time.getEpochSecond() >>> 32 == 0
          ? cast(
              Literal.IntegerLiteral.of(time.getEpochSecond()),
              new DataType.DateTimeType(Optional.empty()))
          : typed(
              time,
              new DataType.DateTime64Type(scale(time.getNano()), Optional.empty()),
              ZoneOffset.UTC);
    } else if (value instanceof LocalTime time) {
      return time(Duration.ofNanos(time.toNanoOfDay()));
    } else if (value instanceof Duration time) {
      DataType type =
          time.toNanosPart() == 0
              ? PlainType.TIME
              : new DataType.Time64Type(scale(time.toNanosPart()));
      ColumnValues.of(type, ZoneOffset.UTC).set(0, time);
      Duration length = time.abs();
      String seconds =
          String.format(
              Locale.ROOT,
              "%s%02d:%02d:%02d",
              time.isNegative() ? "-" : "",
              length.toHours(),
              length.toMinutesPart(),
              length.toSecondsPart());
      String fraction = String.format(Locale.ROOT, ".%09d", length.toNanosPart());
      return ofText(type == PlainType.TIME ? seconds : seconds + fraction, type);
    }
    throw unknown(value);
  }

  /**
   * A day that is compared becomes its first instant. A Date is compared with a time in that time's
   * zone, so the one constant is right beside a column of either type.
   */
  private static Expression day(ZonedDay day, ParameterUse use) {
    Expression date = time(day.day());
    DataType type = zoned(day.start(), use);
    return use == ParameterUse.OTHER || use == ParameterUse.MEMBER && type.isDateTime64()
        ? date
        : cast(new Literal.StringLiteral(LOCAL_TIME.format(day.start())), type);
  }

  /**
   * The type of a time that keeps its zone. ClickHouse heeds only a DateTime64's zone beside a
   * Date32, but refuses that type in the IN of a Date.
   */
  private static DataType zoned(ZonedDateTime time, ParameterUse use) {
    ZoneId zone =
        time.getZone() instanceof ZoneOffset offset
            ? ZoneId.ofOffset("UTC", offset)
            : time.getZone();
    Optional<String> name = Optional.of(zone.getId());
    return use == ParameterUse.MEMBER && time.getNano() == 0 && time.toEpochSecond() >>> 32 == 0
        ? new DataType.DateTimeType(name)
        : new DataType.DateTime64Type(time.getNano() == 0 ? 0 : scale(time.getNano()), name);
  }

  private static int scale(int nanos) {
    return nanos % 1_000_000 == 0 ? 3 : nanos % 1000 == 0 ? 6 : 9;
  }

  /** Through a text in UTC, where no time comes twice. */
  private static Expression instant(Instant time, int scale) {
    return cast(
        new Literal.StringLiteral(LOCAL_TIME.format(time.atOffset(ZoneOffset.UTC))),
        new DataType.DateTime64Type(scale, Optional.of("UTC")));
  }

  private static Expression container(Object value, ParameterUse use) {
    List<Expression> parts = new ArrayList<>();
    if (value instanceof Collection<?> elements) {
      elements.forEach(element -> parts.add(untyped(element, use)));
    } else if (value.getClass().isArray()) {
      for (int i = 0; i < java.lang.reflect.Array.getLength(value); i++) {
        parts.add(untyped(java.lang.reflect.Array.get(value, i), use));
      }
    } else if (value instanceof Map<?, ?> map) {
      map.forEach(
          (key, own) ->
              Collections.addAll(
                  parts, untyped(key, ParameterUse.OTHER), untyped(own, ParameterUse.OTHER)));
      return call("map", parts);
    } else if (value instanceof Record record) {
      RecordShape shape = RecordShape.of(record.getClass());
      for (int i = 0; i < shape.size(); i++) {
        parts.add(untyped(shape.component(record, i), use));
      }
      return call("tuple", parts);
    } else {
      throw unknown(value);
    }
    return call("array", parts);
  }

  /** A text that is checked first, because CAST would wrap or clamp it. */
  private static Expression ofText(String text, DataType type) {
    ColumnValues.of(type, ZoneOffset.UTC).set(0, text);
    return cast(new Literal.StringLiteral(text), type);
  }

  private static Expression call(String function, List<Expression> arguments) {
    return new FunctionCall(function, List.of(), arguments, false);
  }

  private static Expression cast(Expression value, DataType type) {
    return FunctionCall.of("CAST", value, new Literal.StringLiteral(type.text()));
  }

  private static EngineException unknown(Object value) {
    return EngineException.of(
        ErrorCode.BAD_QUERY_PARAMETER,
        "a Java value of class %s has no SQL type; convert it to a number, a string, a"
            + " time or a list of these",
        value.getClass().getName());
  }
}
