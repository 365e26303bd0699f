package io.coppice.query.standard;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import java.time.DateTimeException;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Conversions and arithmetic of dates and times. ClickHouse's own saturate; these fail. */
final class Times {
  private static final Pattern LITERAL =
      Pattern.compile(
          "(\\d{4})-(\\d\\d?)-(\\d\\d?)(?:[ T](\\d\\d?):(\\d\\d)(?::(\\d\\d)(?:\\.(\\d{1,9}))?)?)? ?(Z|[+-]\\d\\d(?::?\\d\\d){0,2})?");
  private static final String TEXT = "^\\d{4}-\\d\\d-\\d\\d([ T]\\d\\d:\\d\\d:\\d\\d(\\.\\d+)?)?$";
  private static final DateTimeFormatter PRINTED =
      DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss.SSSSSSSSS", Locale.ROOT);

  private static final long MAX_INTERVAL_SECONDS = 10_000L * 366 * 86_400;

  private final Calls calls;

  Times(Calls calls) {
    this.calls = calls;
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
    Value time = value.type().isStringOrFixedString() ? parsed(value, type) : value;
    if (!Years.of(type).covers(Years.of(time.actual().bare()))) {
      time = within(time, type);
    }
    if (type.isDateOrDate32()) {
      return Calls.known(type, type == PlainType.DATE ? "toDate" : "toDate32", time);
    }
    if (time.actual().bare().isDateOrDate32()) {
      time = Calls.known(Types.timestamp(0), "toDateTime64", time, Value.of(0), Value.of("UTC"));
    }
    DataType from = time.actual().bare();
    String zone = zone(Types.isWithoutZone(from) ? type : from);
    if (Types.isWithoutZone(from) != Types.isWithoutZone(type) && !zone.equals("UTC")) {
      // The same date and time of day, in another zone.
      Value text = calls.call("toString", time, Value.of(zone(from)));
      time = calls.call("toDateTime64", text, Value.of(from.scale()), Value.of(zone(type)));
    }
    return Calls.cast("CAST", time, type);
  }

  private String zone(DataType instant) {
    return instant
        .zone()
        .orElse(calls.zone().normalized().equals(ZoneOffset.UTC) ? "UTC" : calls.zone().getId());
  }

  private Value parsed(Value value, DataType type) {
    Value text = calls.call("trimBoth", value);
    Value checked =
        calls.failingIf(
            calls.test("not", calls.test("match", text, Value.of(TEXT))),
            ErrorCode.CANNOT_PARSE_DATETIME,
            "a text is no date or time like 2024-01-02 03:04:05",
            text);
    return Calls.cast("CAST", checked, Types.timestamp(type.scale()));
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
      if (type.isInstant() && !Types.isWithoutZone(type)) {
        ZoneId zone = ZoneId.of(parts.group(8) != null ? parts.group(8) : zone(type));
        time = LocalDateTime.ofInstant(time.atZone(zone).toInstant(), ZoneOffset.UTC);
      }
    } catch (DateTimeException e) {
      throw new EngineException(
          ErrorCode.CANNOT_PARSE_DATETIME,
          "'%s' is no value of %s: %s".formatted(text, type.text(), e.getMessage()),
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
    DataType inUtc = Types.timestamp(type.scale());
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

  /**
   * An interval, which is an error from about 10,000 years. ClickHouse would wrap a longer one.
   *
   * @param function is toIntervalDay or its like
   */
  Value interval(String function, Value amount) {
    long seconds =
        switch (function.substring("toInterval".length())) {
          case "Year" -> 365 * 86_400;
          case "Quarter" -> 90 * 86_400;
          case "Month" -> 30 * 86_400;
          case "Week" -> 7 * 86_400;
          case "Day" -> 86_400;
          case "Hour" -> 3600;
          case "Minute" -> 60;
          case "Second" -> 1;
          default -> 0;
        };
    long most =
        seconds > 0
            ? MAX_INTERVAL_SECONDS / seconds
            : function.endsWith("Millisecond") ? MAX_INTERVAL_SECONDS * 1000 : Long.MAX_VALUE / 2;
    if (amount.number().filter(number -> Math.abs(number.doubleValue()) <= most).isPresent()) {
      return calls.call(function, amount);
    }
    Value tooLong = calls.test("greater", calls.call("abs", amount), Value.of(most));
    return calls.call(
        function,
        calls.failingIf(
            tooLong,
            ErrorCode.VALUE_IS_OUT_OF_RANGE_OF_DATA_TYPE,
            "an interval is too long",
            amount));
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
    Value interval = date && right.type().isInteger() ? interval("toIntervalDay", right) : right;
    List<DataType> units =
        interval.type().isTuple() ? interval.type().children() : List.of(interval.type());
    if (!left.type().isDateOrInstant() || !units.stream().allMatch(DataType::isInterval)) {
      throw Refusals.types(function, left, right);
    }
    boolean wholeDays =
        units.stream()
            .allMatch(
                one ->
                    ((DataType.IntervalType) one).unit().compareTo(DataType.IntervalType.Unit.DAY)
                        >= 0);
    Value start =
        date
            ? to(left, Types.TIMESTAMP)
            : left.type().isDateTime()
                ? Calls.cast("CAST", left, new DataType.DateTime64Type(0, Types.zone(left.type())))
                : left;
    Value result = start;
    for (Value step : interval.type().isTuple() ? steps(interval) : List.of(interval)) {
      result = calls.call(function, result, step);
    }
    return date && wholeDays
        ? Calls.known(
            PlainType.DATE32,
            "toDate32",
            between(result, "1900-01-01 00:00:00", "2299-12-31 23:59:59"))
        : between(result, "0001-01-01 00:00:00", "9999-12-31 23:59:59");
  }

  /**
   * The parts of an interval. All months come first and at once, since each step may cut a day off.
   */
  private List<Value> steps(Value tuple) {
    List<Value> months = new ArrayList<>();
    List<Value> steps = new ArrayList<>();
    for (int i = 1; i <= tuple.type().children().size(); i++) {
      Value part = calls.call("tupleElement", tuple, Value.of(i));
      int factor =
          switch (((DataType.IntervalType) part.type()).unit()) {
            case YEAR -> 12;
            case QUARTER -> 3;
            case MONTH -> 1;
            default -> 0;
          };
      if (factor == 0) {
        steps.add(part);
      } else {
        months.add(calls.call("multiply", calls.call("toInt64", part), Value.of(factor)));
      }
    }
    months.stream()
        .reduce((a, b) -> calls.call("plus", a, b))
        .ifPresent(sum -> steps.add(0, calls.call("toIntervalMonth", sum)));
    return steps;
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
