package io.coppice.expression.function.time;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Call;
import io.coppice.expression.call.Function;
import io.coppice.expression.call.Function.MonotonicityRule;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.call.TimeOrder;
import io.coppice.expression.convert.Conversions;
import io.coppice.expression.convert.TimeConversions;
import io.coppice.expression.function.Formulas;
import io.coppice.expression.scalar.Calendar;
import io.coppice.expression.scalar.Divisor;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.vector.Kernel;
import io.coppice.expression.vector.Loops;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.DateTime64Type;
import io.coppice.language.type.DataType.DateTimeType;
import io.coppice.language.type.DataType.IntervalType;
import io.coppice.language.type.DataType.IntervalType.Unit;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import java.util.Locale;
import java.util.Optional;

/** Rounds dates and times down to the start of a period on the wall clock. Stateless. */
final class TimeRounding {
  /** Months and quarters are counted from January 1900. */
  private static final long MONTHS_TO_1900 = 1900 * 12;

  private TimeRounding() {}

  static Function start(Unit unit, int count) {
    return call -> startOf(call, unit, count);
  }

  private static boolean longUnit(Unit unit) {
    return unit.compareTo(Unit.WEEK) >= 0;
  }

  private static Resolved startOf(Call call, Unit unit, long count) {
    call.requireCount(1, 2);
    TimeFunctions.moment(call);
    return truncating(call, unit, count, TimeFunctions.calendar(call, 1), 1, false);
  }

  /**
   * Cuts to a multiple of {@code count} units.
   *
   * @param extended whether wide types give wide types, as dateTrunc has it
   */
  private static Resolved truncating(
      Call call, Unit unit, long count, Calendar calendar, int zoneAt, boolean extended) {
    DataType type = call.type(0);
    Optional<String> zone =
        call.count() > zoneAt ? Optional.of(call.constantText(zoneAt)) : type.zone();
    if (unit.compareTo(Unit.SECOND) < 0) {
      return belowSecond(call, unit, count, zone);
    }
    boolean wide = extended && (type == PlainType.DATE32 || type.isDateTime64());
    if (longUnit(unit)) {
      return new Resolved(
          wide ? PlainType.DATE32 : PlainType.DATE,
          TimeFunctions.daily(
              call,
              wide ? PlainType.DATE32 : PlainType.DATE,
              calendar,
              firstDay(unit, count, wide)),
          byDays(call, calendar));
    }
    if (type.isDateOrDate32() && unit != Unit.DAY) {
      throw call.illegalType(0);
    }
    DataType result = wide ? new DateTime64Type(0, zone) : new DateTimeType(zone);
    long span = unit == Unit.DAY ? 86400 : unit == Unit.HOUR ? 3600 : unit == Unit.MINUTE ? 60 : 1;
    if (count > Long.MAX_VALUE / span) {
      throw EngineException.of(
          ErrorCode.ARGUMENT_OUT_OF_BOUND,
          "%s: an interval of %s units is too long to count in seconds; use a shorter"
              + " interval",
          call.name(),
          count);
    }
    long spans = span * count;
    Origin origin = Origin.of(unit, spans, calendar);
    TimeFunctions.Part first = firstSecond(unit, count, new Divisor(spans), origin, wide);
    Kernel kernel =
        unit == Unit.DAY
            ? TimeFunctions.daily(call, result, calendar, first)
            : TimeFunctions.each(call, result, calendar, first);
    if (wide) {
      return new Resolved(result, kernel, byDays(call, calendar));
    }
    // Seconds are cut to 32 bits: a time before 1970 wraps round to 2106, a later time to 1970.
    return new Resolved(
        result,
        kernel,
        TimeOrder.ofDays(
            type,
            calendar,
            TimeOrder.where(
                type,
                (low, high) -> {
                  long start =
                      ((Values.Longs) kernel.run(new Values[] {Values.Longs.constant(low)}, 1))
                          .values()[0];
                  boolean even =
                      unit == Unit.DAY
                          || (unit == Unit.HOUR
                              && (count == 1
                                  || TimeOrder.keepsPeriods(span, low, high, type, calendar)))
                          || origin == Origin.EPOCH
                          || 1800 % spans == 0; // a change of clocks moves no border
                  return (even || TimeOrder.sameOffset(low, high, type, calendar))
                      && TimeOrder.inDateTime(low, high, type, calendar)
                      && start <= TimeOrder.seconds(low, type, calendar) + 86400;
                })));
  }

  private static MonotonicityRule byDays(Call call, Calendar calendar) {
    return TimeOrder.ofDays(call.type(0), calendar, MonotonicityRule.INCREASING);
  }

  /** Where intervals are counted from. Keys must have the values that ClickHouse computes. */
  private enum Origin {
    /** 1970-01-01 00:00:00 in UTC. */
    EPOCH,
    /** The start of the day, in elapsed seconds. */
    MIDNIGHT,
    /** The time that the zone's clocks show. */
    WALL_CLOCK;

    static Origin of(Unit unit, long seconds, Calendar calendar) {
      if (unit == Unit.DAY || unit == Unit.HOUR || seconds == 1 || seconds == 60) {
        return WALL_CLOCK;
      }
      return calendar.offsetsAreMultiplesOf(seconds % 60 == 0 ? 60 : 3600) ? EPOCH : MIDNIGHT;
    }
  }

  /** The start of a period of days or less. */
  private static TimeFunctions.Part firstSecond(
      Unit unit, long count, Divisor seconds, Origin origin, boolean wide) {
    long clamped = wide ? 0 : -1;
    if (unit == Unit.DAY) {
      Divisor days = new Divisor(count);
      return c ->
          t -> {
            long start = c.calendar.startOfDay(days.floor(c.day(t)) * count);
            // The day that began before 1970 is not there.
            return from1970(
                start < 0 && !wide && (count == 1 || start > -86400) ? start + 86400 : start,
                t,
                clamped);
          };
    }
    if (unit == Unit.HOUR && count > 1) {
      return c ->
          t -> {
            long local = c.local(t);
            return from1970(
                c.calendar.notBefore(local - seconds.floorMod(Math.floorMod(local, 86400L))),
                t,
                clamped);
          };
    }
    return switch (origin) {
      case EPOCH -> c -> t -> from1970(c.second(t) - seconds.floorMod(c.second(t)), t, clamped);
      case MIDNIGHT ->
          c ->
              t -> {
                long elapsed = c.second(t) - c.calendar.startOfDay(c.day(t));
                return from1970(c.second(t) - seconds.floorMod(elapsed), t, clamped);
              };
      case WALL_CLOCK -> c -> t -> from1970(c.second(t) - seconds.floorMod(c.local(t)), t, clamped);
    };
  }

  /**
   * An interval that began before 1970 starts with the first DateTime, if {@code clamped} is -1.
   */
  private static long from1970(long start, long value, long clamped) {
    return start & ~((start & ~value) >> 63 & clamped);
  }

  /** Cuts to a multiple of so many fractions of a second, which are the unit of the result. */
  private static Resolved belowSecond(Call call, Unit unit, long count, Optional<String> zone) {
    if (!(call.type(0) instanceof DateTime64Type type)) {
      throw call.illegalType(0);
    }
    DataType result = new DateTime64Type(TimeArithmetic.subSecondScale(unit), zone);
    Divisor step = new Divisor(count);
    return new Resolved(
        result,
        (args, rows) ->
            Loops.longs(
                Conversions.convert(args[0], type, result, call, rows),
                result,
                t -> {
                  long start = step.floor(t) * count;
                  if (start > t) {
                    throw TimeConversions.overflow(result);
                  }
                  return start;
                }),
        MonotonicityRule.INCREASING);
  }

  private static long clampDay(long day) {
    return clamp(day, 0, 65535);
  }

  /** The start of a period of weeks or more. */
  private static TimeFunctions.Part firstDay(Unit unit, long count, boolean wide) {
    Divisor units = new Divisor(count);
    long least = wide ? Long.MIN_VALUE : 0;
    long most = wide ? Long.MAX_VALUE : 65535;
    return switch (unit) {
      // Counted from the first Monday, 1970-01-05.
      case WEEK ->
          c ->
              t -> clamp(units.floor(Math.floorDiv(c.day(t) - 4, 7L)) * count * 7 + 4, least, most);
      case MONTH ->
          c ->
              t -> {
                long months = months(c.ymd(t));
                return clamp(
                    monthStart(months - units.floorMod(months - MONTHS_TO_1900)), least, most);
              };
      case QUARTER ->
          c ->
              t -> {
                long quarters = Math.floorDiv(months(c.ymd(t)), 3L);
                return clamp(
                    monthStart(3 * (quarters - units.floorMod(quarters - MONTHS_TO_1900 / 3))),
                    least,
                    most);
              };
      default ->
          c ->
              t ->
                  clamp(
                      Calendar.days(units.floor(Calendar.year(c.ymd(t))) * count, 1, 1),
                      least,
                      most);
    };
  }

  private static long clamp(long day, long least, long most) {
    return day < least ? least : day > most ? most : day;
  }

  /** The months from the year 0 to a date. */
  static long months(int ymd) {
    return Calendar.year(ymd) * 12L + Calendar.month(ymd) - 1;
  }

  private static long monthStart(long months) {
    return Calendar.days(Math.floorDiv(months, 12L), (int) Math.floorMod(months, 12L) + 1, 1);
  }

  static Resolved startOfIsoYear(Call call) {
    call.requireCount(1, 2);
    TimeFunctions.moment(call);
    return new Resolved(
        PlainType.DATE,
        TimeFunctions.daily(
            call,
            PlainType.DATE,
            TimeFunctions.calendar(call, 1),
            c ->
                t ->
                    clampDay(
                        Calendar.monday(Calendar.days(Calendar.isoWeek(c.day(t)) >> 6, 1, 4)))),
        byDays(call, TimeFunctions.calendar(call, 1)));
  }

  static Resolved lastDayOfMonth(Call call) {
    call.requireCount(1, 2);
    TimeFunctions.moment(call);
    return new Resolved(
        PlainType.DATE,
        TimeFunctions.daily(
            call,
            PlainType.DATE,
            TimeFunctions.calendar(call, 1),
            c -> t -> clampDay(monthStart(months(c.ymd(t)) + 1) - 1)),
        byDays(call, TimeFunctions.calendar(call, 1)));
  }

  static Resolved startOfWeek(Call call) {
    return dayOfWeek(call, 0);
  }

  static Resolved lastDayOfWeek(Call call) {
    return dayOfWeek(call, 6);
  }

  private static Resolved dayOfWeek(Call call, int day) {
    call.requireCount(1, 3);
    TimeFunctions.moment(call);
    long mode = call.count() > 1 ? call.constantLong(1) : 0;
    long sunday = ~mode & 1;
    return new Resolved(
        PlainType.DATE,
        TimeFunctions.daily(
            call,
            PlainType.DATE,
            TimeFunctions.calendar(call, 2),
            c -> t -> clampDay(Calendar.monday(c.day(t) + sunday) - sunday + day)),
        byDays(call, TimeFunctions.calendar(call, 2)));
  }

  static Resolved startOfSecond(Call call) {
    call.requireCount(1, 2);
    if (!(call.type(0) instanceof DateTime64Type type)) {
      throw call.illegalType(0);
    }
    Divisor ticks = Divisor.ofScale(type.scale());
    return new Resolved(
        call.count() == 2
            ? new DateTime64Type(type.scale(), Optional.of(Types.checkedZone(call.constantText(1))))
            : type,
        (args, rows) -> Loops.longs(args[0], type, t -> t - ticks.floorMod(t)),
        MonotonicityRule.INCREASING);
  }

  static Resolved startOfInterval(Call call) {
    call.requireCount(2, 3);
    TimeFunctions.moment(call);
    if (!(call.type(1) instanceof IntervalType interval)) {
      throw call.illegalType(1);
    }
    long count = call.constantLong(1);
    if (count <= 0) {
      throw EngineException.of(
          ErrorCode.ARGUMENT_OUT_OF_BOUND, "toStartOfInterval: the interval must be positive");
    }
    if (call.count() == 3 && call.type(2).isDateOrInstant()) {
      return fromOrigin(call, interval.unit(), count);
    }
    Calendar calendar = TimeFunctions.calendar(call, 2);

    return truncating(call, interval.unit(), count, calendar, 2, false);
  }

  private static Resolved fromOrigin(Call call, Unit unit, long count) {
    long seconds =
        switch (unit) {
          case SECOND -> 1;
          case MINUTE -> 60;
          case HOUR -> 3600;
          default -> 0;
        };
    if (seconds == 0 || !call.type(0).isDateTime() || !call.type(2).isDateTime()) {
      throw new EngineException(
          ErrorCode.NOT_IMPLEMENTED,
          "toStartOfInterval with an origin is supported only if both the value and the origin are DateTime, and the interval is in seconds, minutes or hours");
    }
    // No two DateTime values are further apart.
    long step = Math.min(count, 1L << Integer.SIZE) * seconds;
    return Formulas.of(
        call,
        3,
        "a - least(toInt64(a), toInt64(positiveModulo(toInt64(a) - toInt64(c), toInt64("
            + step
            + "))))");
  }

  static Resolved dateTrunc(Call call) {
    call.requireCount(2, 3);
    Unit unit = unit(call.constantText(0));
    java.util.List<Function.Argument> arguments =
        new java.util.ArrayList<>(call.arguments().subList(1, call.count()));
    Call rest = call.withArguments(arguments);
    TimeFunctions.moment(rest);
    Resolved resolved = truncating(rest, unit, 1, TimeFunctions.calendar(rest, 1), 1, true);
    return new Resolved(
        resolved.type(),
        (args, rows) ->
            resolved.kernel().run(java.util.Arrays.copyOfRange(args, 1, args.length), rows),
        resolved.monotonicity());
  }

  static Unit unit(String name) {
    String lower = name.toLowerCase(Locale.ROOT);
    String singular =
        switch (lower) {
          case "yy", "yyyy" -> "year";
          case "qq", "q" -> "quarter";
          case "mm", "m" -> "month";
          case "wk", "ww" -> "week";
          case "dd", "d" -> "day";
          case "hh", "h" -> "hour";
          case "mi", "n" -> "minute";
          case "ss", "s" -> "second";
          case "ms" -> "millisecond";
          case "us" -> "microsecond";
          case "ns" -> "nanosecond";
          default -> lower.endsWith("s") ? lower.substring(0, lower.length() - 1) : lower;
        };
    for (Unit unit : Unit.values()) {
      if (unit.text().equalsIgnoreCase(singular)) {
        return unit;
      }
    }
    throw EngineException.of(
        ErrorCode.BAD_ARGUMENTS,
        "unknown unit of time '%s'; expected one such as second, hour, day or month",
        name);
  }
}
