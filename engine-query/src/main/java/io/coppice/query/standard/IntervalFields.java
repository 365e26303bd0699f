package io.coppice.query.standard;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.DataType.IntervalType.Unit;
import io.coppice.language.type.PlainType;
import io.coppice.query.standard.Intervals.Span;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * The months, days and clock time of an interval, from which its fields and its text follow.
 * Microseconds and nanoseconds stand for days too, so their whole days count as days.
 */
final class IntervalFields {
  private static final long DAY_SECONDS = 86_400;

  private final Calls calls;
  private final Value months;
  private final Value days;
  private final Value ticks;
  private final Unit tick;

  /** Whether the interval is NULL. */
  private final Value absent;

  IntervalFields(Calls calls, Value interval) {
    this.calls = calls;
    Intervals intervals = new Intervals(calls);
    Map<Span, Value> parts = intervals.parts(interval);
    Unit clock =
        parts.containsKey(Span.CLOCK) ? Intervals.unit(parts.get(Span.CLOCK).type()) : null;
    this.tick = clock == Unit.NANOSECOND ? clock : Unit.MICROSECOND;
    Value zero = Calls.cast("CAST", Value.of(0), PlainType.INT64);
    this.months =
        parts.containsKey(Span.MONTHS)
            ? intervals.amount(parts.get(Span.MONTHS), Unit.MONTH)
            : zero;
    Value given =
        parts.containsKey(Span.DAYS) ? intervals.amount(parts.get(Span.DAYS), Unit.DAY) : zero;
    Value all = clock == null ? zero : intervals.amount(parts.get(Span.CLOCK), tick);
    boolean hasDays = clock == tick && !parts.containsKey(Span.DAYS);
    this.days = hasDays ? quotient(all, Intervals.count(Unit.DAY, tick)) : given;
    this.ticks = hasDays ? rest(all, Intervals.count(Unit.DAY, tick)) : all;
    this.absent =
        new Comparisons(calls)
            .chain("or", parts.values().stream().map(part -> calls.test("isNull", part)).toList());
  }

  /**
   * The months, days and time from one timestamp to another, as their fields differ. A day that is
   * missing comes from the month of the earlier one.
   */
  static Value age(Calls calls, Value end, Value start) {
    Value forwards = calls.test("greaterOrEquals", end, start);
    Value late = calls.call("if", forwards, end, start);
    Value early = calls.call("if", forwards, start, end);
    TimeParts fields = new TimeParts(calls);
    Intervals intervals = new Intervals(calls);
    Value day = Value.of("day");
    Value dayMicros = Value.of(Intervals.count(Unit.DAY, Unit.MICROSECOND));
    Value month = Value.of("month");
    Value within =
        calls.call(
            "minus",
            calls.call("toInt64", intervals.between(fields.truncated(month, late), late)),
            calls.call("toInt64", intervals.between(fields.truncated(month, early), early)));
    Value borrows = calls.test("less", within, Value.of(0));
    Value monthDays = fields.extracted(day, fields.lastDayOfMonth(early));
    Value micros =
        calls.call(
            "plus",
            within,
            calls.call("multiply", borrows, calls.call("multiply", monthDays, dayMicros)));
    Value months = calls.call("minus", calls.call("dateDiff", month, early, late), borrows);
    Value sign = calls.call("if", forwards, Value.of(1), Value.of(-1));
    return calls.call(
        "tuple",
        calls.call("toIntervalMonth", calls.call("multiply", months, sign)),
        calls.call("toIntervalMicrosecond", calls.call("multiply", micros, sign)));
  }

  private Value quotient(Value amount, long divisor) {
    return calls.call("intDiv", amount, Calls.cast("CAST", Value.of(divisor), PlainType.INT64));
  }

  private Value rest(Value amount, long divisor) {
    return calls.call("modulo", amount, Calls.cast("CAST", Value.of(divisor), PlainType.INT64));
  }

  private Value ofClock(Value clock, Unit unit, Unit within) {
    return quotient(rest(clock, Intervals.count(within, tick)), Intervals.count(unit, tick));
  }

  private Value orNull(Value value) {
    return calls.call("if", absent, Value.NULL, value);
  }

  /** EXTRACT. As in DuckDB and PostgreSQL, a year of the epoch has 365.25 days. */
  Value field(String unit) {
    return orNull(
        switch (unit) {
          case "millennium" -> quotient(months, 12_000);
          case "century" -> quotient(months, 1200);
          case "decade" -> quotient(months, 120);
          case "year" -> quotient(months, 12);
          case "quarter" -> calls.call("plus", quotient(rest(months, 12), 3), Value.of(1));
          case "month" -> rest(months, 12);
          case "day" -> days;
          case "hour" -> quotient(ticks, Intervals.count(Unit.HOUR, tick));
          case "minute" -> ofClock(ticks, Unit.MINUTE, Unit.HOUR);
          case "second" -> ofClock(ticks, Unit.SECOND, Unit.MINUTE);
          case "millisecond" -> ofClock(ticks, Unit.MILLISECOND, Unit.MINUTE);
          case "microsecond" -> ofClock(ticks, Unit.MICROSECOND, Unit.MINUTE);
          case "epoch" ->
              calls.call(
                  "plus",
                  calls.call(
                      "plus",
                      calls.call(
                          "plus",
                          seconds(quotient(months, 12), DAY_SECONDS * 1461 / 4),
                          seconds(rest(months, 12), DAY_SECONDS * 30)),
                      seconds(days, DAY_SECONDS)),
                  calls.call("divide", ticks, Value.of(Intervals.count(Unit.SECOND, tick))));
          default ->
              throw EngineException.of(
                  ErrorCode.BAD_ARGUMENTS,
                  "an interval has no field %s; it has YEAR to MICROSECOND, and EPOCH",
                  unit);
        });
  }

  private Value seconds(Value amount, long each) {
    return calls.call("multiply", amount, Value.of(each));
  }

  /** DuckDB's text, such as {@code 1 year 2 months 3 days 04:05:06.5}. */
  Value text() {
    Value length = calls.call("toInt64", calls.call("abs", ticks));
    long perSecond = Intervals.count(Unit.SECOND, tick);
    List<Value> clock = new ArrayList<>();
    clock.add(
        calls.call("if", calls.test("less", ticks, Value.of(0)), Value.of("-"), Value.of("")));
    clock.add(digits(quotient(length, Intervals.count(Unit.HOUR, tick))));
    clock.add(Value.of(":"));
    clock.add(digits(ofClock(length, Unit.MINUTE, Unit.HOUR)));
    clock.add(Value.of(":"));
    clock.add(digits(ofClock(length, Unit.SECOND, Unit.MINUTE)));
    clock.add(
        replaced(
            replaced(
                calls.call(
                    "toString", calls.call("plus", rest(length, perSecond), Value.of(perSecond))),
                "^1",
                "."),
            "\\.?0*$",
            ""));
    Value all =
        calls.call(
            "concat",
            counted(quotient(months, 12), "year"),
            counted(rest(months, 12), "month"),
            counted(days, "day"),
            calls.call("concat", clock));
    return orNull(replaced(all, " 00:00:00$", ""));
  }

  private Value digits(Value amount) {
    return replaced(calls.call("toString", amount), "^(.)$", "0\\1");
  }

  private Value counted(Value amount, String unit) {
    Value plural =
        calls.call("concat", calls.call("toString", amount), Value.of(" " + unit + "s "));
    return replaced(replaced(plural, "^(-?1 [a-z]+)s", "\\1"), "^0 .*", "");
  }

  private Value replaced(Value text, String pattern, String replacement) {
    return calls.call("replaceRegexpOne", text, Value.of(pattern), Value.of(replacement));
  }
}
