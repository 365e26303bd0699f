package io.coppice.query.standard;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.rewrite.TimeFields;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** EXTRACT and date_trunc, for all years. */
final class TimeParts {
  private static final int DAY_SECONDS = 86_400;

  private final Calls calls;
  private final Conversions conversions;

  TimeParts(Calls calls) {
    this.calls = calls;
    this.conversions = new Conversions(calls);
  }

  private static String unit(Value written) {
    return written
        .text()
        .orElseThrow(() -> Refusals.unsupported("a unit of time that is not a literal"))
        .toLowerCase(Locale.ROOT);
  }

  private Value timestamp(Value time) {
    return time.type().isDateTime64()
        ? time
        : conversions.to(
            time,
            time.type().isDateTime()
                ? new DataType.DateTime64Type(0, time.type().zone())
                : Types.TIMESTAMP);
  }

  /** As in DuckDB and PostgreSQL, the milliseconds include the seconds. */
  Value extracted(Value written, Value given) {
    String unit = unit(written);
    if (Intervals.isOne(given.type())) {
      return new IntervalFields(calls, given).field(unit);
    }
    boolean ofClock = unit.matches("epoch|hour|minute|.*second");
    Value time =
        ofClock && given.type().isTimeOrTime64()
            ? TimesOfDay.onFirstDay(given)
            : !ofClock && given.type().isDateOrInstant() ? given : timestamp(given);
    return switch (unit) {
      case "epoch" -> Calls.cast("CAST", time, PlainType.FLOAT64);
      case "millisecond" -> withSeconds(unit, time, 1_000);
      case "microsecond" -> withSeconds(unit, time, 1_000_000);
      case "nanosecond" -> withSeconds(unit, time, 1_000_000_000);
      default -> field(unit, time);
    };
  }

  private Value withSeconds(String unit, Value time, int perSecond) {
    return calls.call(
        "plus",
        calls.call("multiply", field("second", time), Value.of(perSecond)),
        field(unit, time));
  }

  private static Value field(String unit, Value time) {
    Expression field =
        TimeFields.of(unit, time.sql())
            .orElseThrow(
                () ->
                    EngineException.of(
                        ErrorCode.BAD_ARGUMENTS,
                        "%s is not a unit of time such as YEAR, DAY, DOW, SECOND or EPOCH",
                        unit));
    DataType type = Types.nullable(PlainType.INT64, time.nullable());
    return new Value(
        Value.cast(field, type), type, PlainType.INT64, time.constant(), Optional.empty());
  }

  Value truncated(Value written, Value given) {
    String unit = unit(written);
    Value time = timestamp(given);
    if (unit.matches(
        "second|minute|hour|day|week|month|quarter|(iso)?year|decade|century|millennium")) {
      return time.type().isWithoutZone()
          ? Calls.cast("CAST", start(unit, time), time.type())
          : startOfInstant(unit, time);
    }
    // ClickHouse's function gives a Date or a DateTime, so the time must fit those.
    Value start =
        calls.any(
            "date_trunc",
            List.of(),
            List.of(
                written,
                new Times(calls).within(time, new DataType.DateTimeType(Optional.empty()))));
    return start.type().isDateOrDate32()
        ? conversions.to(start, time.type())
        : Calls.cast("CAST", start, time.type());
  }

  /** As in PostgreSQL, the start of an hour or less keeps the instant's offset. */
  private Value startOfInstant(String unit, Value time) {
    Zones zones = new Zones(calls);
    Optional<String> zone = time.type().zone();
    Value start = start(unit, zones.local(time, zone));
    Value instant =
        unit.matches("second|minute|hour")
            ? calls.call("subtractSeconds", start, calls.call("timezoneOffset", time))
            : zones.instant(start, zone);
    return Calls.cast("CAST", zones.in(instant, zone), time.type());
  }

  private Value start(String unit, Value time) {
    return switch (unit) {
      case "second" -> multiple(time, 1);
      case "minute" -> multiple(time, 60);
      case "hour" -> multiple(time, 3600);
      case "day" -> multiple(time, DAY_SECONDS);
      case "week" -> firstDay("isodow", time);
      case "month" -> firstDay("day", time);
      case "quarter" ->
          calls.call(
              "subtractMonths",
              firstDay("day", time),
              calls.call("modulo", before("month", time), Value.of(3)));
      case "isoyear" -> calls.call("subtractWeeks", firstDay("isodow", time), before("week", time));
      case "decade" -> firstYear(time, 10);
      case "century" -> firstYear(time, 100);
      case "millennium" -> firstYear(time, 1000);
      default -> firstDay("doy", time);
    };
  }

  /** As in DuckDB, a century begins with a multiple of 100. */
  private Value firstYear(Value time, int years) {
    return calls.call(
        "subtractYears",
        firstDay("doy", time),
        calls.call("modulo", field("year", time), Value.of(years)));
  }

  private Value before(String field, Value time) {
    return calls.call("minus", field(field, time), Value.of(1));
  }

  private Value firstDay(String field, Value time) {
    return calls.call("subtractDays", multiple(time, DAY_SECONDS), before(field, time));
  }

  /** The last multiple of some seconds since 1970. */
  private Value multiple(Value time, int step) {
    Value seconds =
        Calls.cast(
            "CAST",
            time.type().scale() == 0 ? time : calls.call("toStartOfSecond", time),
            PlainType.INT64);
    Value start =
        calls.call("minus", seconds, calls.call("positiveModulo", seconds, Value.of(step)));
    return Calls.cast(
        "CAST", Calls.cast("CAST", start, new DataType.DecimalType(18, 0)), Types.timestamp(0));
  }

  Value lastDayOfMonth(Value time) {
    Value first = firstDay("day", conversions.to(time, Types.TIMESTAMP));
    return conversions.to(
        calls.call("subtractDays", calls.call("addMonths", first, Value.of(1)), Value.of(1)),
        PlainType.DATE32);
  }
}
