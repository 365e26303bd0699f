package io.coppice.expression.function.time;

import io.coppice.expression.call.Call;
import io.coppice.expression.call.Function.MonotonicityRule;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.call.TimeOrder;
import io.coppice.expression.convert.Conversions;
import io.coppice.expression.convert.TimeConversions;
import io.coppice.expression.function.Formulas;
import io.coppice.expression.scalar.Calendar;
import io.coppice.expression.scalar.Divisor;
import io.coppice.expression.scalar.NumberLimits;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.scalar.WallClock;
import io.coppice.expression.vector.Kernel;
import io.coppice.expression.vector.Loops;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.DateTime64Type;
import io.coppice.language.type.DataType.DateTimeType;
import io.coppice.language.type.DataType.IntervalType;
import io.coppice.language.type.DataType.IntervalType.Unit;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Monotonicity;
import io.coppice.parts.expression.Values;
import java.util.Optional;
import java.util.function.LongBinaryOperator;
import java.util.function.LongUnaryOperator;

/** Sums of dates and times with intervals, and their differences. Stateless. */
public final class TimeArithmetic {
  private TimeArithmetic() {}

  /** {@code date + interval}, {@code date + number}, {@code date - date} and the like. */
  public static Resolved sum(Call call, boolean minus) {
    DataType a = call.type(0);
    DataType b = call.type(1);
    if (a.isDateOrInstant() && b.isDateOrInstant()) {
      return difference(call, minus);
    }
    boolean swapped = !a.isDateOrInstant();
    if (a.isInterval() && b.isInterval()) {
      return a.equals(b)
          ? intervals(call, minus)
          : Formulas.of(call, 2, minus ? "tuple(a, -b)" : "tuple(a, b)");
    }
    if (swapped && minus) {
      throw call.illegalTypes();
    }
    DataType time = swapped ? b : a;
    DataType other = swapped ? a : b;
    if (!time.isDateOrInstant()) {
      throw call.illegalTypes();
    }
    Unit unit;
    if (other instanceof IntervalType interval) {
      unit = interval.unit();
    } else if ((other.isIntegerOrBool() && !Types.big(other)) || other.isFloat()) {
      unit = time.isDateOrDate32() ? Unit.DAY : Unit.SECOND;
    } else {
      throw call.illegalTypes();
    }
    Call ordered =
        swapped
            ? call.withArguments(
                java.util.List.of(call.arguments().get(1), call.arguments().get(0)))
            : call;
    Resolved resolved =
        shifting(ordered, unit, minus, other.isInterval() ? Widening.INTERVAL : Widening.NONE);
    Kernel kernel =
        swapped
            ? (args, rows) -> resolved.kernel().run(new Values[] {args[1], args[0]}, rows)
            : resolved.kernel();
    return new Resolved(resolved.type(), kernel, resolved.monotonicity());
  }

  private static Resolved intervals(Call call, boolean minus) {
    return new Resolved(
        call.type(0),
        (args, rows) ->
            Loops.longs(args[0], args[1], call.type(0), minus ? (x, y) -> x - y : (x, y) -> x + y));
  }

  private static Resolved difference(Call call, boolean minus) {
    DataType a = call.type(0);
    DataType b = call.type(1);
    boolean dates = a.isDateOrDate32() && b.isDateOrDate32();
    boolean times = a.isDateTime() && b.isDateTime();
    if (minus && !times && !a.isDateOrDate32() && !b.isDateOrDate32()) {
      return fineDifference(call);
    }
    if (!minus || !(dates || times)) {
      throw call.illegalTypes();
    }
    return new Resolved(
        PlainType.INT32,
        (args, rows) -> Loops.longs(args[0], args[1], PlainType.INT32, (x, y) -> x - y));
  }

  /** The seconds between two times of which one is a DateTime64. */
  private static Resolved fineDifference(Call call) {
    int scale = Math.max(call.type(0).scale(), call.type(1).scale());
    DataType common = new DateTime64Type(scale, Optional.empty());
    return new Resolved(
        new DataType.DecimalType(18, scale),
        (args, rows) ->
            Loops.longs(
                Conversions.convert(args[0], call.type(0), common, call, rows),
                Conversions.convert(args[1], call.type(1), common, call, rows),
                common,
                (x, y) -> x - y));
  }

  static Resolved add(Call call, Unit unit, boolean minus) {
    call.requireCount(2, 3);
    if (call.type(0).isStringOrFixedString()) {
      throw call.illegalType(0);
    }
    TimeFunctions.moment(call);
    DataType delta = call.type(1);
    if (!delta.isIntegerOrBool() && !delta.isFloat()) {
      throw call.illegalType(1);
    }
    return shifting(call, unit, minus, Widening.FUNCTION);
  }

  /** The type that a date gets when a part of a day is added to it. */
  private enum Widening {
    /** It stays a date. */
    NONE,
    /** A time of whole seconds. */
    FUNCTION,
    /** As FUNCTION, but Date32 gets milliseconds. */
    INTERVAL
  }

  private static Resolved shifting(Call call, Unit unit, boolean minus, Widening widening) {
    DataType type = call.type(0);
    DataType delta = call.type(1);
    DataType shifted = shiftedType(type, unit, widening);
    DataType result =
        call.count() == 3
            ? Types.inZone(shifted, Types.checkedZone(call.constantText(2)))
            : shifted;
    Calendar calendar = TimeFunctions.calendar(call, 2);
    LongBinaryOperator shift =
        shift(unit, minus ? -1 : 1, type, result, new WallClock(type, calendar));
    Kernel kernel =
        (args, rows) ->
            Loops.longs(
                args[0],
                args[1] instanceof Values.Longs
                    ? args[1]
                    : Conversions.convert(args[1], delta, PlainType.INT64, call, rows),
                result,
                shift);
    boolean fixed = call.arguments().get(1).constant().isPresent();
    return new Resolved(
        result,
        kernel,
        fixed && type.equals(result)
            ? overflowRule(kernel, call, unit, calendar)
            : MonotonicityRule.NONE);
  }

  /** Monotonic as long as neither end wraps: the shifted ends must be in order. */
  private static MonotonicityRule overflowRule(
      Kernel kernel, Call call, Unit unit, Calendar calendar) {
    DataType type = call.type(0);
    Values delta = call.arguments().get(1).constant().orElseThrow();
    return (low, high) -> {
      if (low.isEmpty() || high.isEmpty() || low.get().isNull(0) || high.get().isNull(0)) {
        return Monotonicity.NONE;
      }
      long from = ((Values.Longs) low.get()).values()[0];
      long to = ((Values.Longs) high.get()).values()[0];
      long a = ((Values.Longs) kernel.run(new Values[] {low.get(), delta}, 1)).values()[0];
      long b = ((Values.Longs) kernel.run(new Values[] {high.get(), delta}, 1)).values()[0];
      boolean sameWay = Long.signum(Long.compare(a, from)) == Long.signum(Long.compare(b, to));
      // Days are added on the wall clock. Months bring several days to the last one of a month, and
      // the times of those days then mix.
      boolean onClock = !type.isDateOrDate32() && unit.compareTo(Unit.DAY) >= 0;
      boolean mixes =
          onClock
              && (!TimeOrder.sameOffset(from, to, type, calendar)
                  || !TimeOrder.steady(a, b, type, calendar)
                  || b - a != to - from
                  || unit.compareTo(Unit.WEEK) > 0 && reachesEndOfMonth(from, to, type, calendar));
      return a <= b && sameWay && !mixes ? Monotonicity.INCREASING_HERE : Monotonicity.NONE;
    };
  }

  private static boolean reachesEndOfMonth(long from, long to, DataType type, Calendar calendar) {
    int first = new WallClock(type, calendar).ymd(from);
    int last = new WallClock(type, calendar).ymd(to);
    return first >> 5 != last >> 5 || Calendar.day(last) > 28;
  }

  private static DataType shiftedType(DataType type, Unit unit, Widening widening) {
    boolean partOfDay = unit.compareTo(Unit.DAY) < 0;
    boolean partOfSecond = unit.compareTo(Unit.SECOND) < 0;
    if (type.isDateOrDate32()) {
      if (!partOfDay || widening == Widening.NONE) {
        return type;
      }
      if (partOfSecond) {
        return new DateTime64Type(subSecondScale(unit), Optional.empty());
      }
      return type == PlainType.DATE
          ? new DateTimeType(Optional.empty())
          : new DateTime64Type(widening == Widening.INTERVAL ? 3 : 0, Optional.empty());
    }
    if (partOfSecond) {
      return new DateTime64Type(Math.max(type.scale(), subSecondScale(unit)), type.zone());
    }
    return type;
  }

  static int subSecondScale(Unit unit) {
    return unit == Unit.MILLISECOND ? 3 : unit == Unit.MICROSECOND ? 6 : 9;
  }

  /** A date or time and a number of units, which {@code sign} adds or subtracts. */
  private static LongBinaryOperator shift(
      Unit unit, long sign, DataType type, DataType result, WallClock clock) {
    boolean byMonths = unit.compareTo(Unit.WEEK) > 0;
    long step =
        sign
            * switch (unit) {
              case WEEK -> 7;
              case QUARTER -> 3;
              case YEAR -> 12;
              case MINUTE -> result.isDateOrDate32() ? 1 : 60;
              case HOUR -> result.isDateOrDate32() ? 1 : 3600;
              default -> 1;
            };
    // By months, a Date or DateTime ends at 1970. All else wraps round.
    long clamped = byMonths && (result == PlainType.DATE || result.isDateTime()) ? -1 : 0;
    if (result.isDateOrDate32() && byMonths) {
      return (t, by) -> notNegative(Calendar.addMonths(t, by * step), clamped);
    }
    if (result.isDateOrDate32()
        || (type.isDateTime() && result.isDateTime() && unit.compareTo(Unit.DAY) < 0)) {
      return (t, by) -> t + by * step;
    }
    Ticks ticks =
        new Ticks(
            result,
            TimeFunctions.ticks(result),
            TimeFunctions.ticks(result) / TimeFunctions.ticks(type));
    if (unit.compareTo(Unit.SECOND) < 0) {
      Divisor units = Divisor.ofScale(subSecondScale(unit));
      long each = ticks.perSecond / units.value;
      return (t, by) ->
          ticks.of(
              clock.second(t) + units.floor(by * step),
              clock.fraction(t) * ticks.finer + units.floorMod(by * step) * each);
    }
    if (unit.compareTo(Unit.DAY) < 0) {
      return (t, by) -> ticks.of(clock.second(t) + by * step, clock.fraction(t) * ticks.finer);
    }
    if (!byMonths) {
      return (t, by) ->
          ticks.of(clock.calendar.utc(clock.local(t) + by * step * 86400), clock.fraction(t));
    }
    return (t, by) -> {
      long local = clock.local(t);
      long day = Calendar.floorDay(local);
      long moved = clock.calendar.utc(local + (Calendar.addMonths(day, by * step) - day) * 86400);
      return ticks.of(notNegative(moved, clamped), clock.fraction(t));
    };
  }

  private static long notNegative(long value, long clamped) {
    return value & ~(value >> 63 & clamped);
  }

  /**
   * Makes the values of a DateTime or DateTime64.
   *
   * @param finer its ticks in one tick of the argument
   */
  private record Ticks(DataType type, long perSecond, long finer) {
    /** Seconds and further ticks, which a DateTime64 must hold. */
    long of(long second, long rest) {
      if (type instanceof DateTimeType) {
        return second;
      }
      long borrowed = second >> 63 & 2; // the first second of a type is there only in part
      long whole = TimeConversions.finer(second + borrowed, perSecond, type);
      long part = rest - borrowed * perSecond;
      if (((whole ^ (whole + part)) & (part ^ (whole + part))) < 0) {
        throw TimeConversions.overflow(type);
      }
      return whole + part;
    }
  }

  static Resolved dateDiff(Call call) {
    call.requireCount(3, 4);
    Unit unit = TimeRounding.unit(call.constantText(0));
    DataType a = call.type(1);
    DataType b = call.type(2);
    if (!a.isDateOrInstant() || !b.isDateOrInstant()) {
      throw call.illegalTypes();
    }
    Optional<String> zone =
        call.count() == 4 ? Optional.of(Types.checkedZone(call.constantText(3))) : Optional.empty();
    Calendar ca = Calendar.of(zone.or(() -> a.zone()).orElse(call.defaultZone()));
    Calendar cb = Calendar.of(zone.or(() -> b.zone()).orElse(call.defaultZone()));
    LongUnaryOperator from = count(a, unit, new WallClock(a, ca));
    LongUnaryOperator to = count(b, unit, new WallClock(b, cb));
    return new Resolved(
        PlainType.INT64,
        (args, rows) ->
            Loops.longs(
                Loops.longs(args[1], PlainType.INT64, from),
                Loops.longs(args[2], PlainType.INT64, to),
                PlainType.INT64,
                (x, y) -> y - x));
  }

  /** Which year, month, … since a fixed one a moment is in. */
  private static LongUnaryOperator count(DataType type, Unit unit, WallClock clock) {
    Calendar calendar = clock.calendar;
    boolean date = type.isDateOrDate32();
    return switch (unit) {
      case NANOSECOND, MICROSECOND, MILLISECOND -> {
        int digits = subSecondScale(unit) - type.scale();
        long perSecond = NumberLimits.power10(subSecondScale(unit)).longValueExact();
        long finer = NumberLimits.power10(Math.max(digits, 0)).longValueExact();
        Divisor coarser = Divisor.ofScale(Math.max(-digits, 0));
        yield t -> clock.second(t) * perSecond + coarser.unsigned(clock.fraction(t)) * finer;
      }
      case YEAR -> t -> Calendar.year(clock.ymd(t));
      case QUARTER -> t -> Math.floorDiv(TimeRounding.months(clock.ymd(t)), 3L);
      case MONTH -> t -> TimeRounding.months(clock.ymd(t));
      case WEEK -> t -> Math.floorDiv(clock.day(t) + 3, 7L);
      case DAY -> clock::day;
      case HOUR ->
          t -> {
            long second = date ? calendar.utc(t * 86400) : clock.second(t);
            // Hours begin when the zone's clocks show a full one.
            return Math.floorDiv(second + Math.floorMod(calendar.offset(second), 3600), 3600L);
          };
      case MINUTE -> t -> Math.floorDiv(date ? calendar.utc(t * 86400) : clock.second(t), 60L);
      case SECOND -> t -> date ? calendar.utc(t * 86400) : clock.second(t);
    };
  }
}
