package io.coppice.expression.function.time;

import static io.coppice.parts.function.FunctionDeclaration.Trait.EAGER;
import static io.coppice.parts.function.FunctionDeclaration.Trait.SAFE_ON_TIME;
import static io.coppice.parts.function.FunctionDeclaration.Trait.ZONE;
import static io.coppice.parts.function.FunctionDeclaration.Trait.ZONE_FOR_DATES;
import static io.coppice.parts.function.FunctionDeclaration.Trait.ZONE_FOR_STRINGS;

import io.coppice.expression.call.Call;
import io.coppice.expression.call.Family;
import io.coppice.expression.call.Function;
import io.coppice.expression.call.Function.MonotonicityRule;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.call.TimeOrder;
import io.coppice.expression.convert.Conversions;
import io.coppice.expression.function.Formulas;
import io.coppice.expression.scalar.Calendar;
import io.coppice.expression.scalar.NumberLimits;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.scalar.WallClock;
import io.coppice.expression.vector.Kernel;
import io.coppice.expression.vector.Loops;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.DateTimeType;
import io.coppice.language.type.DataType.IntervalType.Unit;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Monotonicity;
import io.coppice.parts.expression.Values;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.LongUnaryOperator;

/**
 * Declares the functions of dates and times, and computes their parts. Everything goes by the wall
 * clock in the argument's zone.
 */
public final class TimeFunctions {
  private TimeFunctions() {}

  /** A number of a date or time, which a clock reads. */
  interface Part {
    LongUnaryOperator on(WallClock clock);
  }

  public static void register(Family family) {
    Family zoned = family.with(ZONE, EAGER);
    zoned.add(
        "toYear(DateTime) | (Date)",
        "The year.",
        "toYear(toDate('2024-05-17')) => 2024",
        component(PlainType.UINT16, true, c -> t -> Calendar.year(c.ymd(t))),
        SAFE_ON_TIME);
    zoned.add(
        "toQuarter(DateTime) | (Date)",
        "The quarter, from 1 to 4.",
        "toQuarter(toDate('2024-05-17')) => 2",
        component(PlainType.UINT8, false, c -> t -> (Calendar.month(c.ymd(t)) + 2) / 3),
        SAFE_ON_TIME);
    zoned.add(
        "toMonth(DateTime) | (Date)",
        "The month, from 1 to 12.",
        "toMonth(toDate('2024-05-17')) => 5",
        component(PlainType.UINT8, false, c -> t -> Calendar.month(c.ymd(t))),
        SAFE_ON_TIME);
    zoned.add(
        "toDayOfMonth(DateTime) | (Date)",
        "The day of the month, from 1.",
        "toDayOfMonth(toDate('2024-05-17')) => 17",
        component(PlainType.UINT8, false, c -> t -> Calendar.day(c.ymd(t))),
        SAFE_ON_TIME);
    zoned.add(
        "toDayOfYear(DateTime) | (Date)",
        "The day of the year, from 1.",
        "toDayOfYear(toDate('2024-05-17')) => 138",
        component(PlainType.UINT16, false, c -> t -> Calendar.dayOfYear(c.day(t))),
        SAFE_ON_TIME);
    zoned.add(
        "toHour(DateTime)",
        "The hour, from 0 to 23.",
        "toHour(toDateTime('2024-05-17 10:27:30')) => 10",
        component(PlainType.UINT8, false, c -> t -> c.secondOfDay(t) / 3600),
        SAFE_ON_TIME);
    zoned.add(
        "toMinute(DateTime)",
        "The minute of the hour.",
        "toMinute(toDateTime('2024-05-17 10:27:30')) => 27",
        component(PlainType.UINT8, false, c -> t -> c.secondOfDay(t) / 60 % 60),
        SAFE_ON_TIME);
    zoned.add(
        "toSecond(DateTime)",
        "The second of the minute.",
        "toSecond(toDateTime('2024-05-17 10:27:30')) => 30",
        component(PlainType.UINT8, false, c -> t -> c.secondOfDay(t) % 60));
    zoned.add(
        "toYYYYMM(DateTime) | (Date)",
        "The year and month as one number.",
        "toYYYYMM(toDate('2024-05-17')) => 202405",
        component(PlainType.UINT32, true, c -> t -> yyyymm(c.ymd(t))),
        SAFE_ON_TIME);
    zoned.add(
        "toYYYYMMDD(DateTime) | (Date)",
        "The date as one number.",
        "toYYYYMMDD(toDate('2024-05-17')) => 20240517",
        component(PlainType.UINT32, true, c -> t -> yyyymmdd(c.day(t))),
        SAFE_ON_TIME);
    zoned.add(
        "toYYYYMMDDhhmmss(DateTime)",
        "The date and time as one number.",
        "toYYYYMMDDhhmmss(toDateTime('2024-05-17 10:27:30')) => 20240517102730",
        component(
            PlainType.UINT64,
            true,
            c -> t -> yyyymmdd(c.day(t)) * 1000000 + hhmmss(c.secondOfDay(t))));
    zoned.add(
        "toISOYear(DateTime) | (Date)",
        "The year that the ISO 8601 week belongs to.",
        "toISOYear(toDate('2024-12-31')) => 2025",
        component(PlainType.UINT16, true, c -> t -> Calendar.isoWeek(c.day(t)) >> 6));
    zoned.add(
        "toISOWeek(DateTime) | (Date)",
        "The number of the ISO 8601 week.",
        "toISOWeek(toDate('2024-05-17')) => 20",
        component(PlainType.UINT8, false, c -> t -> Calendar.isoWeek(c.day(t)) & 63));
    zoned.add(
        "toRelativeYearNum(DateTime)",
        "Counts years from the year 0.",
        "toRelativeYearNum(toDate('2024-05-17')) => 2024",
        component(PlainType.UINT16, true, c -> t -> Calendar.year(c.ymd(t))));
    zoned.add(
        "toRelativeQuarterNum(DateTime)",
        "Counts quarters from the year 0.",
        "toRelativeQuarterNum(toDate('2024-05-17')) => 8097",
        component(
            PlainType.UINT32,
            true,
            c -> t -> Calendar.year(c.ymd(t)) * 4L + (Calendar.month(c.ymd(t)) - 1) / 3));
    zoned.add(
        "toRelativeMonthNum(DateTime)",
        "Counts months from the year 0.",
        "toRelativeMonthNum(toDate('2024-05-17')) => 24293",
        component(
            PlainType.UINT32,
            true,
            c -> t -> Calendar.year(c.ymd(t)) * 12L + Calendar.month(c.ymd(t))));
    zoned.add(
        "toRelativeWeekNum(DateTime)",
        "Counts weeks from 1970.",
        "toRelativeWeekNum(toDate('2024-05-17')) => 2837",
        component(PlainType.UINT32, true, c -> t -> Math.floorDiv(c.day(t) + 3, 7L)));
    zoned.add(
        "toRelativeDayNum(DateTime)",
        "Counts days from 1970.",
        "toRelativeDayNum(toDate('2024-05-17')) => 19860",
        component(PlainType.UINT32, true, c -> t -> c.day(t)));
    zoned.add(
        "toRelativeMinuteNum(DateTime)",
        "Counts minutes from 1970.",
        "toRelativeMinuteNum(toDateTime(150)) => 2",
        Formulas.of(1, "toUInt32(intDiv(toInt64(toDateTime64(a, 0)), 60))"),
        ZONE_FOR_DATES,
        ZONE_FOR_STRINGS);
    zoned.add(
        "toRelativeSecondNum(DateTime)",
        "Counts seconds from 1970.",
        "toRelativeSecondNum(toDateTime(150)) => 150",
        Formulas.of(1, "toUnixTimestamp(a)"),
        ZONE_FOR_DATES,
        ZONE_FOR_STRINGS);
    zoned.add(
        "toTimezone(DateTime, const 'Europe/Berlin')",
        "The same instant in another time zone.",
        "toTimezone(toDateTime(0), 'Asia/Tokyo') => '1970-01-01 09:00:00'",
        TimeFunctions::toTimeZone,
        SAFE_ON_TIME);
    zoned.add(
        "toStartOfYear(DateTime) | (Date)",
        "The first day of the year.",
        "toStartOfYear(toDate('2024-05-17')) => '2024-01-01'",
        TimeRounding.start(Unit.YEAR, 1),
        SAFE_ON_TIME);
    zoned.add(
        "toStartOfISOYear(DateTime) | (Date)",
        "The Monday of the first ISO 8601 week.",
        "toStartOfISOYear(toDate('2025-05-17')) => '2024-12-30'",
        TimeRounding::startOfIsoYear);
    zoned.add(
        "toStartOfQuarter(DateTime) | (Date)",
        "The first day of the quarter.",
        "toStartOfQuarter(toDate('2024-05-17')) => '2024-04-01'",
        TimeRounding.start(Unit.QUARTER, 1),
        SAFE_ON_TIME);
    zoned.add(
        "toStartOfMonth(DateTime) | (Date)",
        "The first day of the month.",
        "toStartOfMonth(toDate('2024-05-17')) => '2024-05-01'",
        TimeRounding.start(Unit.MONTH, 1),
        SAFE_ON_TIME);
    zoned.add(
        "toLastDayOfMonth(DateTime) | (Date)",
        "The last day of the month.",
        "toLastDayOfMonth(toDate('2024-05-17')) => '2024-05-31'",
        TimeRounding::lastDayOfMonth);
    zoned.add(
        "toMonday(DateTime) | (Date)",
        "The Monday on or before the day.",
        "toMonday(toDate('2024-05-17')) => '2024-05-13'",
        TimeRounding.start(Unit.WEEK, 1),
        SAFE_ON_TIME);
    zoned.add(
        "toStartOfDay(DateTime)",
        "The midnight that begins the day.",
        "toStartOfDay(toDateTime('2024-05-17 10:27:30')) => '2024-05-17 00:00:00'",
        TimeRounding.start(Unit.DAY, 1),
        SAFE_ON_TIME);
    zoned.add(
        "toStartOfHour(DateTime)",
        "Rounds down to the hour.",
        "toStartOfHour(toDateTime('2024-05-17 10:27:30')) => '2024-05-17 10:00:00'",
        TimeRounding.start(Unit.HOUR, 1),
        SAFE_ON_TIME);
    zoned.add(
        "toStartOfFifteenMinutes(DateTime)",
        "Rounds down to 15 minutes.",
        "toStartOfFifteenMinutes(toDateTime('2024-05-17 10:27:30')) => '2024-05-17 10:15:00'",
        TimeRounding.start(Unit.MINUTE, 15));
    zoned.add(
        "toStartOfTenMinutes(DateTime)",
        "Rounds down to 10 minutes.",
        "toStartOfTenMinutes(toDateTime('2024-05-17 10:27:30')) => '2024-05-17 10:20:00'",
        TimeRounding.start(Unit.MINUTE, 10));
    zoned.add(
        "toStartOfFiveMinutes(DateTime)",
        "Rounds down to 5 minutes.",
        "toStartOfFiveMinutes(toDateTime('2024-05-17 10:27:30')) => '2024-05-17 10:25:00'",
        TimeRounding.start(Unit.MINUTE, 5));
    zoned.add(
        "toStartOfMinute(DateTime)",
        "Rounds down to the minute.",
        "toStartOfMinute(toDateTime('2024-05-17 10:27:30')) => '2024-05-17 10:27:00'",
        TimeRounding.start(Unit.MINUTE, 1),
        SAFE_ON_TIME);
    zoned.add(
        "toStartOfSecond(DateTime64)",
        "Rounds down to the second.",
        "toStartOfSecond(toDateTime64(1.5, 3)) => '1970-01-01 00:00:01.000'",
        TimeRounding::startOfSecond);
    zoned.add(
        "toStartOfInterval(DateTime, const INTERVAL 20 MINUTE)",
        "Rounds down to a multiple of an interval. Seconds, minutes or hours of a DateTime can count from an origin, the third argument, also backwards. No interval then starts before 1970.",
        "toStartOfInterval(toDateTime('2024-05-17 10:27:30'), INTERVAL 4 HOUR) => '2024-05-17 08:00:00'",
        TimeRounding::startOfInterval);
    zoned.add(
        "dateTrunc(const 'month', DateTime)",
        "Rounds down to a named unit.",
        "dateTrunc('hour', toDateTime('2024-05-17 10:27:30')) => '2024-05-17 10:00:00'",
        TimeRounding::dateTrunc);
    for (Unit unit : Unit.values()) {
      String name = unit.text().toLowerCase(Locale.ROOT);
      String time = "toDateTime('2024-05-17 10:27:30')";
      for (boolean minus : List.of(false, true)) {
        String function = (minus ? "subtract" : "add") + unit.text() + "s";
        zoned.add(
            function + "(DateTime, small)",
            (minus ? "Subtracts " : "Adds ") + name + "s.",
            "dateDiff('"
                + name
                + "', "
                + time
                + " AS t, "
                + function
                + "(t, 2)) => "
                + (minus ? -2 : 2),
            call -> TimeArithmetic.add(call, unit, minus));
      }
    }
    family.add(
        "toStartOfWeek(DateTime) | (Date, const 1)",
        "The Sunday on or before the day, or the Monday for an odd mode.",
        "toStartOfWeek(toDate('2024-05-17')) => '2024-05-12'",
        TimeRounding::startOfWeek,
        ZONE);
    family.add(
        "toDayOfWeek(DateTime) | (Date)",
        "The day of the week, from 1 for Monday. A mode of 1 to 3 counts otherwise.",
        "toDayOfWeek(toDate('2024-05-17')) => 5",
        TimeFunctions::dayOfWeek,
        ZONE,
        SAFE_ON_TIME);
    family.add(
        "toUnixTimestamp(DateTime) | (Text(DateTime))",
        "The seconds since 1970.",
        "toUnixTimestamp('1970-01-02 00:00:00', 'UTC') => 86400",
        TimeFunctions::unixTimestamp,
        ZONE_FOR_DATES,
        ZONE_FOR_STRINGS);
    family.add(
        "dateDiff(const 'day', DateTime, DateTime) | (const 'month', Date, Date)",
        "How many boundaries of a unit lie between two dates or times.",
        "dateDiff('year', toDate('2023-12-31'), toDate('2024-01-01')) => 1",
        TimeArithmetic::dateDiff,
        ZONE_FOR_DATES);
  }

  private static long yyyymm(int ymd) {
    return Calendar.year(ymd) * 100L + Calendar.month(ymd);
  }

  private static long yyyymmdd(long day) {
    int ymd = Calendar.ymd(day);
    return Calendar.year(ymd) * 10000L + Calendar.month(ymd) * 100L + Calendar.day(ymd);
  }

  private static int hhmmss(int second) {
    return second / 3600 * 10000 + second / 60 % 60 * 100 + second % 60;
  }

  // Reading moments

  public static long ticks(DataType type) {
    return NumberLimits.power10(type.scale()).longValueExact();
  }

  /** The zone of a call: its last argument if that is a constant string, else the type's. */
  static Calendar calendar(Call call, int zoneAt) {
    String zone =
        call.count() > zoneAt
            ? Types.checkedZone(call.constantText(zoneAt))
            : call.type(0).zone().orElse(call.defaultZone());
    return Calendar.of(zone);
  }

  static void moment(Call call) {
    if (!call.type(0).isDateOrInstant()) {
      throw call.illegalType(0);
    }
  }

  private static Function component(PlainType result, boolean monotonic, Part part) {
    return call -> {
      String name = call.name();
      call.requireCount(1, 2);
      moment(call);
      boolean ofClock = name.equals("toHour") || name.equals("toMinute") || name.equals("toSecond");
      if (ofClock && call.type(0).isDateOrDate32()) {
        throw call.illegalType(0);
      }
      Calendar calendar = calendar(call, 1);
      return new Resolved(
          result,
          ofClock || result == PlainType.UINT64
              ? each(call, result, calendar, part)
              : daily(call, result, calendar, part),
          TimeOrder.ofDays(
              call.type(0),
              calendar,
              monotonic ? counting(call.type(0), name, calendar) : within(call, name, calendar)));
    };
  }

  /** Numbers that only grow: of the wall clock while it is not set back, of days from 1970 on. */
  private static MonotonicityRule counting(DataType type, String name, Calendar calendar) {
    return switch (name) {
      case "toYYYYMMDDhhmmss" ->
          TimeOrder.where(type, (low, high) -> TimeOrder.steady(low, high, type, calendar));
      case "toRelativeDayNum", "toRelativeWeekNum" ->
          TimeOrder.where(type, (low, high) -> new WallClock(type, calendar).local(low) >= 0);
      default -> MonotonicityRule.INCREASING;
    };
  }

  /** Parts that begin anew: monotonic inside of one year, quarter, month, day … */
  private static MonotonicityRule within(Call call, String name, Calendar calendar) {
    DataType type = call.type(0);
    WallClock wall = new WallClock(type, calendar);
    LongUnaryOperator period =
        switch (name) {
          case "toQuarter", "toMonth", "toDayOfYear" ->
              local -> Calendar.year(Calendar.ymd(Calendar.floorDay(local)));
          case "toDayOfMonth" -> local -> Calendar.ymd(Calendar.floorDay(local)) >> 5;
          case "toHour" -> Calendar::floorDay;
          case "toMinute" -> local -> Math.floorDiv(local, 3600L);
          case "toSecond" -> local -> Math.floorDiv(local, 60L);
          default -> local -> Calendar.isoWeek(Calendar.floorDay(local)) >> 6;
        };
    return (low, high) -> {
      if (low.isEmpty() || high.isEmpty() || low.get().isNull(0) || high.get().isNull(0)) {
        return Monotonicity.NONE;
      }
      long from = wall.local(((Values.Longs) low.get()).values()[0]);
      long to = wall.local(((Values.Longs) high.get()).values()[0]);
      boolean steady =
          TimeOrder.steady(
              ((Values.Longs) low.get()).values()[0],
              ((Values.Longs) high.get()).values()[0],
              type,
              calendar);
      boolean clock = name.equals("toHour") || name.equals("toMinute") || name.equals("toSecond");
      return period.applyAsLong(from) == period.applyAsLong(to) && (steady || !clock)
          ? Monotonicity.INCREASING_HERE
          : Monotonicity.NONE;
    };
  }

  /** A function of the first argument that is the same throughout a day. */
  static Kernel daily(Call call, DataType result, Calendar calendar, Part part) {
    return new DayTable(call.type(0), result, calendar, part);
  }

  /** A function of the first argument. */
  static Kernel each(Call call, DataType result, Calendar calendar, Part part) {
    LongUnaryOperator function = part.on(new WallClock(call.type(0), calendar));
    return (args, rows) -> Loops.longs(args[0], result, function);
  }

  private static Resolved dayOfWeek(Call call) {
    call.requireCount(1, 3);
    moment(call);
    long mode = call.count() > 1 ? call.constantLong(1) : 0;
    Calendar calendar = calendar(call, 2);
    long shift = (mode & 2) == 0 ? 3 : 4; // the week begins on Monday or on Sunday
    long first = (mode & 3) == 0 || (mode & 3) == 3 ? 1 : 0;
    WallClock clock = new WallClock(call.type(0), calendar);
    return new Resolved(
        PlainType.UINT8,
        (args, rows) ->
            Loops.longs(
                args[0], PlainType.UINT8, t -> Math.floorMod(clock.day(t) + shift, 7L) + first));
  }

  private static Resolved unixTimestamp(Call call) {
    call.requireCount(1, 2);
    DataType type = call.type(0);
    if (type.isStringOrFixedString()) {
      Call zoned =
          call.count() == 2 ? call.withZone(Types.checkedZone(call.constantText(1))) : call;
      return new Resolved(
          PlainType.UINT32,
          (args, rows) ->
              Conversions.convert(args[0], type, new DateTimeType(Optional.empty()), zoned, rows));
    }
    moment(call);
    Calendar calendar = calendar(call, 1);
    return new Resolved(
        PlainType.UINT32,
        each(call, PlainType.UINT32, calendar, c -> c::second),
        TimeOrder.where(type, (low, high) -> TimeOrder.inDateTime(low, high, type, calendar)));
  }

  private static Resolved toTimeZone(Call call) {
    call.requireCount(2, 2);
    String zone = Types.checkedZone(call.constantText(1));
    DataType type = call.type(0);
    if (!type.isInstant()) {
      throw call.illegalType(0);
    }
    return new Resolved(
        Types.inZone(type, zone), (args, rows) -> args[0], MonotonicityRule.INCREASING);
  }
}
