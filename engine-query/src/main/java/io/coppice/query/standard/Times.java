package io.coppice.query.standard;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.IntervalType.Unit;
import io.coppice.language.type.PlainType;
import java.time.DateTimeException;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Conversions and arithmetic of dates and times. ClickHouse's own saturate; these fail. */
final class Times {
  private static final Pattern LITERAL =
      Pattern.compile(
          "(\\d{4})-(\\d\\d?)-(\\d\\d?)(?:[ T](\\d\\d?):(\\d\\d)(?::(\\d\\d)(?:\\.(\\d{1,9}))?)?)? ?(Z|[+-]\\d\\d(?::?\\d\\d){0,2})?");

  /** The day, the hour and minute, the seconds, and the sign, hours and minutes of an offset. */
  private static final String TEXT =
      "^((?:[1-9]\\d{3}|0[1-9]\\d\\d|00[1-9]\\d|000[1-9])-(?:0[1-9]|1[0-2])-(?:0[1-9]|[12]\\d|3[01]))"
          + "(?:([ T](?:[01]\\d|2[0-3]):[0-5]\\d)(:[0-5]\\d(?:\\.\\d+)?)?"
          + " ?(?:Z|([+-])(0\\d|1[0-5])(?::?([0-5]\\d))?)?)?$";

  private static final String OFFSET = ":.*(Z|[+-][0-9:]+)$";

  private static final DateTimeFormatter PRINTED =
      DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss.SSSSSSSSS", Locale.ROOT);

  private final Calls calls;
  private final Zones zones;

  Times(Calls calls) {
    this.calls = calls;
    this.zones = new Zones(calls);
  }

  /** The first and the last year that a type has in full. */
  private record Years(int first, int last) {
    static Years of(DataType type) {
      return switch (type.kind()) {
        case DATE -> new Years(1970, 2148);
        case DATE32 -> new Years(1900, 2299);
        case DATE_TIME -> new Years(1970, 2105);
        default -> type.scale() > 7 ? new Years(1900, 2261) : new Years(1, 9999);
      };
    }

    boolean covers(Years other) {
      return first <= other.first && other.last <= last;
    }
  }

  static boolean isDate32(LocalDate day) {
    return Years.of(PlainType.DATE32).covers(new Years(day.getYear(), day.getYear()));
  }

  static boolean isLiteral(String text) {
    return LITERAL.matcher(text.strip()).matches();
  }

  /** Whether a text has a time of day. */
  static boolean hasTime(String text) {
    return text.contains(":");
  }

  /** A literal, a text that is not Nullable, a date or a time as a date or a time. */
  Value to(Value value, DataType type) {
    if (value.text().isPresent()) {
      return literal(value.text().get(), type);
    }
    if (!value.type().isStringOrFixedString() && !value.type().isDateOrInstant()) {
      throw Refusals.types("a conversion to " + type.text(), value);
    }
    if (value.type().isStringOrFixedString()) {
      return parsed(value, type);
    }
    Value time = value;
    if (!Years.of(type).covers(Years.of(time.actual().bare()))) {
      time = within(time, type);
    }
    if (type.isDateOrDate32()) {
      return Calls.known(type, type == PlainType.DATE ? "toDate" : "toDate32", time);
    }
    if (type.isWithoutZone()) {
      return cast(local(time), type);
    }
    // A day begins in the zone of its new type, as a literal does.
    Value instant =
        !value.type().isInstant()
            ? zones.instant(local(time), type.zone())
            : time.type().isWithoutZone() ? zones.instant(time, Optional.empty()) : time;
    return cast(zones.in(instant, type.zone()), type);
  }

  /** A date, a time or an instant as the time without a zone that the session has for it. */
  private Value local(Value time) {
    if (time.actual().bare().isDateOrDate32()) {
      return Calls.known(
          Types.timestamp(0),
          "toDateTime64",
          time,
          Value.of(0),
          Value.of(DataType.DateTime64Type.NO_ZONE));
    }
    return time.actual().bare().isWithoutZone() ? time : zones.local(time, Optional.empty());
  }

  private static Value cast(Value time, DataType type) {
    return time.actual().bare().equals(type) ? time.as(type) : Calls.cast("CAST", time, type);
  }

  /** A text without an offset is in the zone of its type. A type without a zone ignores one. */
  private Value parsed(Value value, DataType type) {
    Value trimmed = calls.call("trimBoth", value);
    Value text =
        calls.failingIf(
            calls.test("not", calls.test("match", trimmed, Value.of(TEXT))),
            ErrorCode.CANNOT_PARSE_DATETIME,
            "a text is no date or time like 2024-01-02 03:04:05",
            trimmed);
    Value seconds =
        calls.call(
            "replaceRegexpOne",
            groups(text, "\\1\\2\\3"),
            Value.of("^(.{16})$"),
            Value.of("\\1:00"));
    Value local = Calls.cast("CAST", seconds, Types.timestamp(type.scale()));
    if (!type.isInstant() || type.isWithoutZone()) {
      return to(local, type);
    }
    Value offset =
        calls.call(
            "plus",
            calls.call("multiply", number(groups(trimmed, "\\4\\5")), Value.of(3600)),
            calls.call("multiply", number(groups(trimmed, "\\4\\6")), Value.of(60)));
    Value instant =
        calls.call(
            "if",
            calls.test("match", trimmed, Value.of(OFFSET)),
            zones.in(calls.call("subtractSeconds", local, offset), type.zone()),
            zones.in(zones.instant(local, type.zone()), type.zone()));
    return to(instant, type);
  }

  private Value groups(Value text, String groups) {
    return calls.call("replaceRegexpOne", text, Value.of(TEXT), Value.of(groups));
  }

  private Value number(Value text) {
    return calls.call("toInt32OrZero", text);
  }

  /** The same time, which is an error outside the years of a type. */
  Value within(Value time, DataType type) {
    Years years = Years.of(type);
    Value year = calls.call("toYear", time);
    return calls.failingIf(
        calls.test(
            "or",
            calls.test("less", year, Value.of(years.first())),
            calls.test("greater", year, Value.of(years.last()))),
        ErrorCode.VALUE_IS_OUT_OF_RANGE_OF_DATA_TYPE,
        "a date is out of the range of %s, the years %s to %s"
            .formatted(type.text(), years.first(), years.last()),
        time);
  }

  private Value literal(String text, DataType type) {
    Matcher parts = LITERAL.matcher(text.strip());
    LocalDateTime time;
    try {
      if (!parts.matches()) {
        throw new DateTimeException("expected a form like 2024-01-02 03:04:05");
      }
      String nanos = (Objects.requireNonNullElse(parts.group(7), "") + "000000000").substring(0, 9);
      time =
          LocalDateTime.of(
              field(parts, 1),
              field(parts, 2),
              field(parts, 3),
              field(parts, 4),
              field(parts, 5),
              field(parts, 6),
              Integer.parseInt(nanos));
      // As in PostgreSQL, a type without a zone ignores an offset.
      if (type.isInstant() && !type.isWithoutZone()) {
        ZoneId zone =
            Optional.ofNullable(parts.group(8)).or(type::zone).map(ZoneId::of).orElse(calls.zone());
        time =
            LocalDateTime.ofInstant(
                time.atZone(zone).withLaterOffsetAtOverlap().toInstant(), ZoneOffset.UTC);
      }
    } catch (DateTimeException e) {
      throw new EngineException(
          ErrorCode.CANNOT_PARSE_DATETIME,
          "'%s' is not a valid value of %s: %s".formatted(text, type.text(), e.getMessage()),
          e);
    }
    Years year = new Years(time.getYear(), time.getYear());
    String day = time.toLocalDate().toString();
    if (!Years.of(type).covers(year)) {
      if (!type.isDateOrDate32() || time.getYear() == 0) {
        throw Refusals.outOfRange(text, type);
      }
      // It can be compared. Conversions.exact refuses every other use.
      return Value.constant(Value.cast(day, Types.timestamp(0)), Types.timestamp(0)).as(type);
    }
    if (type.isDateOrDate32()) {
      return Value.constant(Value.cast(day, type), type);
    }
    DataType inUtc =
        type.isWithoutZone()
            ? Types.timestamp(type.scale())
            : new DataType.DateTime64Type(type.scale(), Optional.of("UTC"));
    String printed = PRINTED.format(time);
    Value value =
        Value.constant(
            Value.cast(printed.substring(0, type.scale() == 0 ? 19 : 20 + type.scale()), inUtc),
            inUtc);
    return inUtc.equals(type) ? value : Calls.cast("CAST", value, type);
  }

  private static int field(Matcher parts, int group) {
    return parts.group(group) == null ? 0 : Integer.parseInt(parts.group(group));
  }

  /** A sum or a difference with a date or a time. */
  Value shifted(String function, Value left, Value right) {
    boolean plus = function.equals("plus");
    if (plus && !left.type().isDateOrInstant() && right.type().isDateOrInstant()) {
      return shifted(function, right, left);
    }
    boolean date = left.type().isDateOrDate32();
    if (date && !plus && right.type().isDateOrDate32()) {
      return calls.call(
          "dateDiff", Value.of("day"), to(right, Types.timestamp(0)), to(left, Types.timestamp(0)));
    }
    Intervals intervals = new Intervals(calls);
    if (!plus && left.type().isDateOrInstant() && right.type().isDateOrInstant()) {
      DataType type = Types.common(left.type(), right.type(), Types.MAX_DIGITS).orElseThrow();
      return intervals.between(to(right, type), to(left, type));
    }
    Value interval = date && right.type().isInteger() ? intervals.of(Unit.DAY, right) : right;
    if (!left.type().isDateOrInstant() || !Intervals.isOne(interval.type())) {
      throw Refusals.types(function, left, right);
    }
    Map<Intervals.Span, Value> steps = intervals.parts(interval);
    boolean wholeDays = !steps.containsKey(Intervals.Span.CLOCK);
    Value start =
        date
            ? to(left, Types.TIMESTAMP)
            : left.type().isDateTime()
                ? Calls.cast("CAST", left, new DataType.DateTime64Type(0, left.type().zone()))
                : left;
    Value result = start;
    for (Value step : steps.values()) {
      result = step(function, result, step);
    }
    return date && wholeDays
        ? Calls.known(
            PlainType.DATE32,
            "toDate32",
            between(result, "1900-01-01 00:00:00", "2299-12-31 23:59:59"))
        : between(result, "0001-01-01 00:00:00", "9999-12-31 23:59:59");
  }

  /** Days and months keep the time of day of an instant. */
  private Value step(String function, Value time, Value interval) {
    Optional<String> zone = time.type().zone();
    if (Intervals.Span.of(Intervals.unit(interval.type())) == Intervals.Span.CLOCK
        || zones.isUtc(zone)) {
      return calls.call(function, time, interval);
    }
    Value local = calls.call(function, zones.local(time, zone), interval);
    Value moved = zones.in(zones.instant(local, zone), zone);
    // Without a step, the first of two equal times would become the second.
    return interval.sql() instanceof Expression.FunctionCall call
            && call.name().startsWith("toInterval")
            && call.arguments().get(0) instanceof Literal.IntegerLiteral amount
            && amount.value().signum() != 0
        ? moved
        : calls.call(
            "if", calls.test("equals", calls.call("toInt64", interval), Value.of(0)), time, moved);
  }

  /** The same time, which is an error outside its bounds. toYear would wrap at 65536. */
  private Value between(Value time, String first, String last) {
    DataType type = Types.timestamp(0);
    Value seconds = Calls.cast("CAST", time, type);
    return calls.failingIf(
        calls.test(
            "or",
            calls.test("less", seconds, Value.constant(Value.cast(first, type), type)),
            calls.test("greater", seconds, Value.constant(Value.cast(last, type), type))),
        ErrorCode.VALUE_IS_OUT_OF_RANGE_OF_DATA_TYPE,
        "a date is out of the years %s to %s"
            .formatted(first.substring(0, 4), last.substring(0, 4)),
        time);
  }
}
