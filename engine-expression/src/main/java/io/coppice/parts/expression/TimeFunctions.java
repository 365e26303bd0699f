package io.coppice.parts.expression;

import static io.coppice.parts.function.FunctionDeclaration.Trait.EAGER;
import static io.coppice.parts.function.FunctionDeclaration.Trait.ZONE;
import static io.coppice.parts.function.FunctionDeclaration.Trait.ZONE_FOR_DATES;
import static io.coppice.parts.function.FunctionDeclaration.Trait.ZONE_FOR_STRINGS;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.DateTime64Type;
import io.coppice.language.type.DataType.DateTimeType;
import io.coppice.language.type.DataType.IntervalType;
import io.coppice.language.type.DataType.IntervalType.Unit;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Function.Call;
import io.coppice.parts.expression.Function.Kernel;
import io.coppice.parts.expression.Function.MonotonicityRule;
import io.coppice.parts.expression.Function.Resolved;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.LongUnaryOperator;

/**
 * Parts and starts of dates and times, sums with intervals, differences. Everything goes by local
 * seconds: those of the wall clock in the argument's zone.
 */
final class TimeFunctions {
  private TimeFunctions() {}

  /** A number of a moment, from its day and its second of the day, both local. */
  private interface Component {
    long of(long day, long second);
  }

  static void register(Family family) {
    Family zoned = family.with(ZONE, EAGER);
    zoned.add(
        "toYear(DateTime) | (Date)",
        "The year.",
        "toYear(toDate('2024-05-17')) => 2024",
        component(PlainType.UINT16, true, (d, s) -> Calendar.year(Calendar.ymd(d))));
    zoned.add(
        "toQuarter(DateTime) | (Date)",
        "The quarter, from 1 to 4.",
        "toQuarter(toDate('2024-05-17')) => 2",
        component(PlainType.UINT8, false, (d, s) -> (Calendar.month(Calendar.ymd(d)) + 2) / 3));
    zoned.add(
        "toMonth(DateTime) | (Date)",
        "The month, from 1 to 12.",
        "toMonth(toDate('2024-05-17')) => 5",
        component(PlainType.UINT8, false, (d, s) -> Calendar.month(Calendar.ymd(d))));
    zoned.add(
        "toDayOfMonth(DateTime) | (Date)",
        "The day of the month, from 1.",
        "toDayOfMonth(toDate('2024-05-17')) => 17",
        component(PlainType.UINT8, false, (d, s) -> Calendar.day(Calendar.ymd(d))));
    zoned.add(
        "toDayOfYear(DateTime) | (Date)",
        "The day of the year, from 1.",
        "toDayOfYear(toDate('2024-05-17')) => 138",
        component(PlainType.UINT16, false, (d, s) -> Calendar.dayOfYear(d)));
    zoned.add(
        "toHour(DateTime)",
        "The hour, from 0 to 23.",
        "toHour(toDateTime('2024-05-17 10:27:30')) => 10",
        component(PlainType.UINT8, false, (d, s) -> s / 3600));
    zoned.add(
        "toMinute(DateTime)",
        "The minute of the hour.",
        "toMinute(toDateTime('2024-05-17 10:27:30')) => 27",
        component(PlainType.UINT8, false, (d, s) -> s / 60 % 60));
    zoned.add(
        "toSecond(DateTime)",
        "The second of the minute.",
        "toSecond(toDateTime('2024-05-17 10:27:30')) => 30",
        component(PlainType.UINT8, false, (d, s) -> s % 60));
    zoned.add(
        "toYYYYMM(DateTime) | (Date)",
        "The year and month as one number.",
        "toYYYYMM(toDate('2024-05-17')) => 202405",
        component(PlainType.UINT32, true, (d, s) -> yyyymm(Calendar.ymd(d))));
    zoned.add(
        "toYYYYMMDD(DateTime) | (Date)",
        "The date as one number.",
        "toYYYYMMDD(toDate('2024-05-17')) => 20240517",
        component(PlainType.UINT32, true, (d, s) -> yyyymmdd(d)));
    zoned.add(
        "toYYYYMMDDhhmmss(DateTime)",
        "The date and time as one number.",
        "toYYYYMMDDhhmmss(toDateTime('2024-05-17 10:27:30')) => 20240517102730",
        component(
            PlainType.UINT64,
            true,
            (d, s) -> yyyymmdd(d) * 1000000 + s / 3600 * 10000 + s / 60 % 60 * 100 + s % 60));
    zoned.add(
        "toISOYear(DateTime) | (Date)",
        "The year that the ISO 8601 week belongs to.",
        "toISOYear(toDate('2024-12-31')) => 2025",
        component(PlainType.UINT16, true, (d, s) -> Calendar.isoWeek(d) >> 6));
    zoned.add(
        "toISOWeek(DateTime) | (Date)",
        "The number of the ISO 8601 week.",
        "toISOWeek(toDate('2024-05-17')) => 20",
        component(PlainType.UINT8, false, (d, s) -> Calendar.isoWeek(d) & 63));
    zoned.add(
        "toRelativeYearNum(DateTime)",
        "Counts years from the year 0.",
        "toRelativeYearNum(toDate('2024-05-17')) => 2024",
        component(PlainType.UINT16, true, (d, s) -> Calendar.year(Calendar.ymd(d))));
    zoned.add(
        "toRelativeQuarterNum(DateTime)",
        "Counts quarters from the year 0.",
        "toRelativeQuarterNum(toDate('2024-05-17')) => 8097",
        component(
            PlainType.UINT32,
            true,
            (d, s) ->
                Calendar.year(Calendar.ymd(d)) * 4L + (Calendar.month(Calendar.ymd(d)) - 1) / 3));
    zoned.add(
        "toRelativeMonthNum(DateTime)",
        "Counts months from the year 0.",
        "toRelativeMonthNum(toDate('2024-05-17')) => 24293",
        component(
            PlainType.UINT32,
            true,
            (d, s) -> Calendar.year(Calendar.ymd(d)) * 12L + Calendar.month(Calendar.ymd(d))));
    zoned.add(
        "toRelativeWeekNum(DateTime)",
        "Counts weeks from 1970.",
        "toRelativeWeekNum(toDate('2024-05-17')) => 2837",
        component(PlainType.UINT32, true, (d, s) -> Math.floorDiv(d + 3, 7L)));
    zoned.add(
        "toRelativeDayNum(DateTime)",
        "Counts days from 1970.",
        "toRelativeDayNum(toDate('2024-05-17')) => 19860",
        component(PlainType.UINT32, true, (d, s) -> d));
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
        TimeFunctions::toTimeZone);
    zoned.add(
        "toStartOfYear(DateTime) | (Date)",
        "The first day of the year.",
        "toStartOfYear(toDate('2024-05-17')) => '2024-01-01'",
        start(Unit.YEAR, 1));
    zoned.add(
        "toStartOfISOYear(DateTime) | (Date)",
        "The Monday of the first ISO 8601 week.",
        "toStartOfISOYear(toDate('2025-05-17')) => '2024-12-30'",
        TimeFunctions::startOfIsoYear);
    zoned.add(
        "toStartOfQuarter(DateTime) | (Date)",
        "The first day of the quarter.",
        "toStartOfQuarter(toDate('2024-05-17')) => '2024-04-01'",
        start(Unit.QUARTER, 1));
    zoned.add(
        "toStartOfMonth(DateTime) | (Date)",
        "The first day of the month.",
        "toStartOfMonth(toDate('2024-05-17')) => '2024-05-01'",
        start(Unit.MONTH, 1));
    zoned.add(
        "toLastDayOfMonth(DateTime) | (Date)",
        "The last day of the month.",
        "toLastDayOfMonth(toDate('2024-05-17')) => '2024-05-31'",
        TimeFunctions::lastDayOfMonth);
    zoned.add(
        "toMonday(DateTime) | (Date)",
        "The Monday on or before the day.",
        "toMonday(toDate('2024-05-17')) => '2024-05-13'",
        start(Unit.WEEK, 1));
    zoned.add(
        "toStartOfDay(DateTime)",
        "The midnight that begins the day.",
        "toStartOfDay(toDateTime('2024-05-17 10:27:30')) => '2024-05-17 00:00:00'",
        start(Unit.DAY, 1));
    zoned.add(
        "toStartOfHour(DateTime)",
        "Rounds down to the hour.",
        "toStartOfHour(toDateTime('2024-05-17 10:27:30')) => '2024-05-17 10:00:00'",
        start(Unit.HOUR, 1));
    zoned.add(
        "toStartOfFifteenMinutes(DateTime)",
        "Rounds down to 15 minutes.",
        "toStartOfFifteenMinutes(toDateTime('2024-05-17 10:27:30')) => '2024-05-17 10:15:00'",
        start(Unit.MINUTE, 15));
    zoned.add(
        "toStartOfTenMinutes(DateTime)",
        "Rounds down to 10 minutes.",
        "toStartOfTenMinutes(toDateTime('2024-05-17 10:27:30')) => '2024-05-17 10:20:00'",
        start(Unit.MINUTE, 10));
    zoned.add(
        "toStartOfFiveMinutes(DateTime)",
        "Rounds down to 5 minutes.",
        "toStartOfFiveMinutes(toDateTime('2024-05-17 10:27:30')) => '2024-05-17 10:25:00'",
        start(Unit.MINUTE, 5));
    zoned.add(
        "toStartOfMinute(DateTime)",
        "Rounds down to the minute.",
        "toStartOfMinute(toDateTime('2024-05-17 10:27:30')) => '2024-05-17 10:27:00'",
        start(Unit.MINUTE, 1));
    zoned.add(
        "toStartOfSecond(DateTime64)",
        "Rounds down to the second.",
        "toStartOfSecond(toDateTime64(1.5, 3)) => '1970-01-01 00:00:01.000'",
        TimeFunctions::startOfSecond);
    zoned.add(
        "toStartOfInterval(DateTime, const INTERVAL 20 MINUTE)",
        "Rounds down to a multiple of an interval.",
        "toStartOfInterval(toDateTime('2024-05-17 10:27:30'), INTERVAL 4 HOUR) => '2024-05-17 08:00:00'",
        TimeFunctions::startOfInterval);
    zoned.add(
        "dateTrunc(const 'month', DateTime)",
        "Rounds down to a named unit.",
        "dateTrunc('hour', toDateTime('2024-05-17 10:27:30')) => '2024-05-17 10:00:00'",
        TimeFunctions::dateTrunc);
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
            call -> add(call, unit, minus));
      }
    }
    family.add(
        "toStartOfWeek(DateTime) | (Date, const 1)",
        "The Sunday on or before the day, or the Monday for an odd mode.",
        "toStartOfWeek(toDate('2024-05-17')) => '2024-05-12'",
        TimeFunctions::startOfWeek,
        ZONE);
    family.add(
        "toDayOfWeek(DateTime) | (Date)",
        "The day of the week, from 1 for Monday. A mode of 1 to 3 counts otherwise.",
        "toDayOfWeek(toDate('2024-05-17')) => 5",
        TimeFunctions::dayOfWeek,
        ZONE);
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
        TimeFunctions::dateDiff,
        ZONE_FOR_DATES);
  }

  private static long yyyymm(int ymd) {
    return Calendar.year(ymd) * 100L + Calendar.month(ymd);
  }

  private static long yyyymmdd(long day) {
    int ymd = Calendar.ymd(day);
    return Calendar.year(ymd) * 10000L + Calendar.month(ymd) * 100L + Calendar.day(ymd);
  }

  // Reading moments

  private static long ticks(DataType type) {
    return Numbers.power10(type.scale()).longValueExact();
  }

  /** The zone of a call: its last argument if that is a constant string, else the type's. */
  static Calendar calendar(Call call, int zoneAt) {
    String zone =
        call.count() > zoneAt
            ? ConversionFunctions.zone(Families.constantText(call, zoneAt))
            : call.type(0).zone().orElse(call.defaultZone());
    return Calendar.of(zone);
  }

  private static long local(long value, DataType type, long ticks, Calendar calendar) {
    return type.isDateOrDate32() ? value * 86400 : calendar.local(Math.floorDiv(value, ticks));
  }

  private static void moment(Call call) {
    if (!call.type(0).isDateOrInstant()) {
      throw Families.illegal(call, 0);
    }
  }

  private static Function component(PlainType result, boolean monotonic, Component component) {
    return call -> {
      String name = call.name();
      Families.count(call, 1, 2);
      moment(call);
      boolean ofDay = name.equals("toHour") || name.equals("toMinute") || name.equals("toSecond");
      if (ofDay && call.type(0).isDateOrDate32()) {
        throw Families.illegal(call, 0);
      }
      Calendar calendar = calendar(call, 1);
      return new Resolved(
          result,
          each(
              call,
              result,
              local -> component.of(Calendar.floorDay(local), Math.floorMod(local, 86400L)),
              calendar,
              switch (name) {
                case "toHour" -> Periods.HOUR;
                case "toMinute" -> Periods.MINUTE;
                case "toSecond", "toYYYYMMDDhhmmss" -> Periods.SECOND;
                default -> Periods.DAY;
              }),
          monotonic ? counting(call.type(0), name, calendar) : within(call, name, calendar));
    };
  }

  /** Numbers that only grow: of the wall clock while it is not set back, of days from 1970 on. */
  private static MonotonicityRule counting(DataType type, String name, Calendar calendar) {
    return switch (name) {
      case "toYYYYMMDDhhmmss" ->
          TimeOrder.where(type, (low, high) -> TimeOrder.steady(low, high, type, calendar));
      case "toRelativeDayNum", "toRelativeWeekNum" ->
          TimeOrder.where(type, (low, high) -> local(low, type, ticks(type), calendar) >= 0);
      default -> MonotonicityRule.INCREASING;
    };
  }

  /** Parts that begin anew: monotonic inside of one year, quarter, month, day … */
  private static MonotonicityRule within(Call call, String name, Calendar calendar) {
    DataType type = call.type(0);
    long ticks = ticks(type);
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
      long from = local(((Values.Longs) low.get()).values()[0], type, ticks, calendar);
      long to = local(((Values.Longs) high.get()).values()[0], type, ticks, calendar);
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

  /** The local seconds of values, in a new array. */
  private static long[] locals(long[] values, DataType type, long ticks, Calendar calendar) {
    long[] out = new long[values.length];
    if (type.isDateOrDate32()) {
      for (int i = 0; i < out.length; i++) {
        out[i] = values[i] * 86400;
      }
    } else {
      calendar.locals(seconds(values, ticks), out);
    }
    return out;
  }

  /** Ticks as whole seconds; the same array if they are seconds. */
  private static long[] seconds(long[] values, long ticks) {
    if (ticks == 1) {
      return values;
    }
    long[] out = new long[values.length];
    for (int i = 0; i < out.length; i++) {
      out[i] = Math.floorDiv(values[i], ticks);
    }
    return out;
  }

  /** A function that is the same throughout a local day. */
  private static Kernel each(
      Call call, DataType result, LongUnaryOperator ofLocal, Calendar calendar) {
    return each(call, result, ofLocal, calendar, Periods.DAY);
  }

  private static Kernel each(
      Call call, DataType result, LongUnaryOperator ofLocal, Calendar calendar, Periods period) {
    DataType type = call.type(0);
    long ticks = ticks(type);
    return (args, rows) -> {
      long[] out = locals(((Values.Longs) args[0]).values(), type, ticks, calendar);
      period.map(out, ofLocal);
      Types.wrap(out, result);
      return new Values.Longs(out, args[0].constant(), null);
    };
  }

  private static Resolved dayOfWeek(Call call) {
    Families.count(call, 1, 3);
    moment(call);
    long mode = call.count() > 1 ? Families.constantLong(call, 1) : 0;
    Calendar calendar = calendar(call, 2);
    return new Resolved(
        PlainType.UINT8,
        each(
            call,
            PlainType.UINT8,
            local -> {
              int weekday = Calendar.dayOfWeek(Calendar.floorDay(local));
              return switch ((int) (mode & 3)) {
                case 0 -> weekday;
                case 1 -> weekday - 1;
                case 2 -> weekday % 7;
                default -> weekday % 7 + 1;
              };
            },
            calendar));
  }

  private static Resolved unixTimestamp(Call call) {
    Families.count(call, 1, 2);
    DataType type = call.type(0);
    if (type.isStringOrFixedString()) {
      Call zoned =
          call.count() == 2
              ? new Call(
                  call.name(),
                  call.arguments(),
                  ConversionFunctions.zone(Families.constantText(call, 1)))
              : call;
      return new Resolved(
          PlainType.UINT32,
          (args, rows) ->
              Conversions.convert(args[0], type, new DateTimeType(Optional.empty()), zoned, rows));
    }
    moment(call);
    Calendar calendar = calendar(call, 1);
    long ticks = ticks(type);
    return new Resolved(
        PlainType.UINT32,
        (args, rows) -> {
          long[] in = ((Values.Longs) args[0]).values();
          long[] out = new long[in.length];
          for (int i = 0; i < in.length; i++) {
            out[i] =
                type.isDateOrDate32() ? calendar.startOfDay(in[i]) : Math.floorDiv(in[i], ticks);
          }
          Types.wrap(out, PlainType.UINT32);
          return new Values.Longs(out, args[0].constant(), null);
        },
        TimeOrder.where(type, (low, high) -> TimeOrder.inDateTime(low, high, type, calendar)));
  }

  private static Resolved toTimeZone(Call call) {
    Families.count(call, 2, 2);
    String zone = ConversionFunctions.zone(Families.constantText(call, 1));
    DataType type = call.type(0);
    if (!type.isInstant()) {
      throw Families.illegal(call, 0);
    }
    return new Resolved(
        ConversionFunctions.inZone(type, zone),
        (args, rows) -> args[0],
        MonotonicityRule.INCREASING);
  }

  // Starts

  private static Function start(Unit unit, int count) {
    return call -> startOf(call, unit, count);
  }

  private static boolean longUnit(Unit unit) {
    return unit.compareTo(Unit.WEEK) >= 0;
  }

  private static Resolved startOf(Call call, Unit unit, long count) {
    Families.count(call, 1, 2);
    moment(call);
    return truncating(call, unit, count, calendar(call, 1), 1, false);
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
        call.count() > zoneAt ? Optional.of(Families.constantText(call, zoneAt)) : type.zone();
    if (unit.compareTo(Unit.SECOND) < 0) {
      return belowSecond(call, unit, count, zone);
    }
    boolean wide = extended && (type == PlainType.DATE32 || type.isDateTime64());
    if (longUnit(unit)) {
      return new Resolved(
          wide ? PlainType.DATE32 : PlainType.DATE,
          each(
              call,
              wide ? PlainType.DATE32 : PlainType.DATE,
              local -> {
                long day = startDay(Calendar.floorDay(local), unit, count);
                return wide ? day : clampDay(day);
              },
              calendar),
          MonotonicityRule.INCREASING);
    }
    if (type.isDateOrDate32() && unit != Unit.DAY) {
      throw Families.illegal(call, 0);
    }
    DataType result = wide ? new DateTime64Type(0, zone) : new DateTimeType(zone);
    long ticks = ticks(type);
    long span = unit == Unit.DAY ? 86400 : unit == Unit.HOUR ? 3600 : unit == Unit.MINUTE ? 60 : 1;
    if (count > Long.MAX_VALUE / span) {
      throw EngineException.of(
          ErrorCode.ARGUMENT_OUT_OF_BOUND, "%s: an interval of %d is too long", call.name(), count);
    }
    long spans = span * count;
    Kernel kernel =
        (args, rows) -> {
          long[] in = ((Values.Longs) args[0]).values();
          long[] out = locals(in, type, ticks, calendar);
          if (unit == Unit.DAY) {
            Periods.DAY.map(
                out,
                local -> {
                  long day = Calendar.floorDay(local);
                  long start = calendar.startOfDay(day - Math.floorMod(day, count));
                  // The day that began before 1970 is not there.
                  return !wide && start < 0 && (count == 1 || start > -86400)
                      ? start + 86400
                      : start;
                });
          } else if (unit == Unit.HOUR && count > 1) {
            Periods.HOUR.map(
                out,
                local ->
                    calendar.notBefore(local - Math.floorMod(Math.floorMod(local, 86400L), spans)));
          } else {
            long[] seconds = seconds(in, ticks);
            for (int i = 0; i < out.length; i++) {
              out[i] = seconds[i] - Periods.into(out[i], spans);
            }
          }
          if (!wide) {
            // An interval that began before 1970 starts with the first DateTime.
            for (int i = 0; i < out.length; i++) {
              out[i] = out[i] < 0 && in[i] >= 0 ? 0 : out[i] & 0xffffffffL;
            }
          }
          return new Values.Longs(out, args[0].constant(), null);
        };
    if (wide) {
      return new Resolved(result, kernel, MonotonicityRule.INCREASING);
    }
    // Seconds are cut to 32 bits: a time before 1970 wraps round to 2106, a later time to 1970.
    return new Resolved(
        result,
        kernel,
        TimeOrder.where(
            type,
            (low, high) -> {
              long start =
                  ((Values.Longs) kernel.run(new Values[] {Values.Longs.constant(low)}, 1))
                      .values()[0];
              boolean even =
                  unit == Unit.DAY
                      || unit == Unit.HOUR
                      || 1800 % spans == 0; // a change of clocks moves no border
              return (even || TimeOrder.sameOffset(low, high, type, calendar))
                  && TimeOrder.inDateTime(low, high, type, calendar)
                  && start <= TimeOrder.seconds(low, type, calendar) + 86400;
            }));
  }

  /** Cuts to a multiple of so many fractions of a second, which are the unit of the result. */
  private static Resolved belowSecond(Call call, Unit unit, long count, Optional<String> zone) {
    if (!(call.type(0) instanceof DateTime64Type type)) {
      throw Families.illegal(call, 0);
    }
    DataType result = new DateTime64Type(subSecondScale(unit), zone);
    return new Resolved(
        result,
        (args, rows) -> {
          long[] out =
              ((Values.Longs) Conversions.convert(args[0], type, result, call, rows))
                  .values()
                  .clone();
          for (int i = 0; i < out.length; i++) {
            if (out[i] - Math.floorMod(out[i], count) > out[i]) {
              throw TimeConversions.overflow(result);
            }
            out[i] -= Math.floorMod(out[i], count);
          }
          return new Values.Longs(out, args[0].constant(), null);
        },
        MonotonicityRule.INCREASING);
  }

  private static long clampDay(long day) {
    return Math.max(0, Math.min(65535, day));
  }

  private static long startDay(long day, Unit unit, long count) {
    int ymd = Calendar.ymd(day);
    int year = Calendar.year(ymd);
    int month = Calendar.month(ymd);
    return switch (unit) {
      case WEEK -> {
        // Counted from the first Monday, 1970-01-05.
        long week = Math.floorDiv(day - 4, 7L);
        yield (week - Math.floorMod(week, count)) * 7 + 4;
      }
      case MONTH -> {
        long months = year * 12L + month - 1;
        yield monthStart(months - Math.floorMod(months, count));
      }
      case QUARTER -> {
        long quarters = year * 4L + (month - 1) / 3;
        yield monthStart((quarters - Math.floorMod(quarters, count)) * 3);
      }
      default -> Calendar.days(year - Math.floorMod(year, count), 1, 1);
    };
  }

  private static long monthStart(long months) {
    return Calendar.days(Math.floorDiv(months, 12L), (int) Math.floorMod(months, 12L) + 1, 1);
  }

  private static Resolved startOfIsoYear(Call call) {
    Families.count(call, 1, 2);
    moment(call);
    return new Resolved(
        PlainType.DATE,
        each(
            call,
            PlainType.DATE,
            local -> {
              int year = Calendar.isoWeek(Calendar.floorDay(local)) >> 6;
              return clampDay(Calendar.monday(Calendar.days(year, 1, 4)));
            },
            calendar(call, 1)),
        MonotonicityRule.INCREASING);
  }

  private static Resolved lastDayOfMonth(Call call) {
    Families.count(call, 1, 2);
    moment(call);
    return new Resolved(
        PlainType.DATE,
        each(
            call,
            PlainType.DATE,
            local -> {
              int ymd = Calendar.ymd(Calendar.floorDay(local));
              int year = Calendar.year(ymd);
              int month = Calendar.month(ymd);
              return clampDay(Calendar.days(year, month, Calendar.daysInMonth(year, month)));
            },
            calendar(call, 1)),
        MonotonicityRule.INCREASING);
  }

  private static Resolved startOfWeek(Call call) {
    Families.count(call, 1, 3);
    moment(call);
    long mode = call.count() > 1 ? Families.constantLong(call, 1) : 0;
    boolean monday = (mode & 1) != 0;
    return new Resolved(
        PlainType.DATE,
        each(
            call,
            PlainType.DATE,
            local -> {
              long day = Calendar.floorDay(local);
              return clampDay(monday ? Calendar.monday(day) : Calendar.monday(day + 1) - 1);
            },
            calendar(call, 2)),
        MonotonicityRule.INCREASING);
  }

  private static Resolved startOfSecond(Call call) {
    Families.count(call, 1, 2);
    if (!(call.type(0) instanceof DateTime64Type type)) {
      throw Families.illegal(call, 0);
    }
    long ticks = ticks(type);
    return new Resolved(
        call.count() == 2
            ? new DateTime64Type(
                type.scale(), Optional.of(ConversionFunctions.zone(Families.constantText(call, 1))))
            : type,
        (args, rows) -> {
          long[] out = ((Values.Longs) args[0]).values().clone();
          for (int i = 0; i < out.length; i++) {
            out[i] -= Math.floorMod(out[i], ticks);
          }
          return new Values.Longs(out, args[0].constant(), null);
        },
        MonotonicityRule.INCREASING);
  }

  private static Resolved startOfInterval(Call call) {
    Families.count(call, 2, 3);
    moment(call);
    if (!(call.type(1) instanceof IntervalType interval)) {
      throw Families.illegal(call, 1);
    }
    long count = Families.constantLong(call, 1);
    if (count <= 0) {
      throw EngineException.of(
          ErrorCode.ARGUMENT_OUT_OF_BOUND, "toStartOfInterval: the interval must be positive");
    }
    Calendar calendar = calendar(call, 2);

    return truncating(call, interval.unit(), count, calendar, 2, false);
  }

  private static Resolved dateTrunc(Call call) {
    Families.count(call, 2, 3);
    Unit unit = unit(Families.constantText(call, 0));
    java.util.List<Function.Argument> arguments =
        new java.util.ArrayList<>(call.arguments().subList(1, call.count()));
    Call rest = call.withArguments(arguments);
    moment(rest);
    Resolved resolved = truncating(rest, unit, 1, calendar(rest, 1), 1, true);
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
    throw EngineException.of(ErrorCode.BAD_ARGUMENTS, "unknown unit of time '%s'", name);
  }

  // Sums and differences

  /** {@code date + interval}, {@code date + number}, {@code date - date} and the like. */
  static Resolved sum(Call call, boolean minus) {
    DataType a = call.type(0);
    DataType b = call.type(1);
    if (a.isDateOrInstant() && b.isDateOrInstant()) {
      return difference(call, minus);
    }
    boolean swapped = !a.isDateOrInstant();
    if (swapped && minus) {
      throw Families.illegalPair(call);
    }
    DataType time = swapped ? b : a;
    DataType other = swapped ? a : b;
    if (!time.isDateOrInstant()) {
      boolean sameInterval = a.isInterval() && a.equals(b);
      if (!sameInterval) {
        throw Families.illegalPair(call);
      }
      return intervals(call, minus);
    }
    Unit unit;
    if (other instanceof IntervalType interval) {
      unit = interval.unit();
    } else if ((other.isIntegerOrBool() && !Types.big(other)) || other.isFloat()) {
      unit = time.isDateOrDate32() ? Unit.DAY : Unit.SECOND;
    } else {
      throw Families.illegalPair(call);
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
        (args, rows) -> {
          int count = Families.rows(args, rows);
          Values.Longs x = (Values.Longs) args[0];
          Values.Longs y = (Values.Longs) args[1];
          long[] out = new long[count];
          for (int i = 0; i < count; i++) {
            long right = y.values()[y.at(i)];
            out[i] = x.values()[x.at(i)] + (minus ? -right : right);
          }
          return new Values.Longs(out, Families.allConstant(args), null);
        });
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
      throw Families.illegalPair(call);
    }
    return new Resolved(
        PlainType.INT32,
        (args, rows) -> {
          int count = Families.rows(args, rows);
          Values.Longs x = (Values.Longs) args[0];
          Values.Longs y = (Values.Longs) args[1];
          long[] out = new long[count];
          for (int i = 0; i < count; i++) {
            out[i] = x.values()[x.at(i)] - y.values()[y.at(i)];
          }
          Types.wrap(out, PlainType.INT32);
          return new Values.Longs(out, Families.allConstant(args), null);
        });
  }

  /** The seconds between two times of which one is a DateTime64. */
  private static Resolved fineDifference(Call call) {
    int scale = Math.max(call.type(0).scale(), call.type(1).scale());
    DataType common = new DateTime64Type(scale, Optional.empty());
    return new Resolved(
        new DataType.DecimalType(18, scale),
        (args, rows) -> {
          Values.Longs x =
              (Values.Longs) Conversions.convert(args[0], call.type(0), common, call, rows);
          Values.Longs y =
              (Values.Longs) Conversions.convert(args[1], call.type(1), common, call, rows);
          long[] out = new long[Families.rows(args, rows)];
          for (int i = 0; i < out.length; i++) {
            out[i] = x.values()[x.at(i)] - y.values()[y.at(i)];
          }
          return new Values.Longs(out, Families.allConstant(args), null);
        });
  }

  private static Resolved add(Call call, Unit unit, boolean minus) {
    Families.count(call, 2, 3);
    if (call.type(0).isStringOrFixedString()) {
      throw Families.illegal(call, 0);
    }
    moment(call);
    DataType delta = call.type(1);
    if (!delta.isIntegerOrBool() && !delta.isFloat()) {
      throw Families.illegal(call, 1);
    }
    return shifting(call, unit, minus, Widening.FUNCTION);
  }

  /** What a date becomes when a part of a day is added to it. */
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
            ? ConversionFunctions.inZone(
                shifted, ConversionFunctions.zone(Families.constantText(call, 2)))
            : shifted;
    Calendar calendar = calendar(call, 2);
    Kernel kernel =
        (args, rows) -> {
          int count = Families.rows(args, rows);
          Values.Longs times = (Values.Longs) args[0];
          Values.Longs deltas =
              args[1] instanceof Values.Longs longs
                  ? longs
                  : (Values.Longs) Conversions.convert(args[1], delta, PlainType.INT64, call, rows);
          long[] out = new long[count];
          for (int i = 0; i < count; i++) {
            long by = deltas.values()[deltas.at(i)];
            out[i] =
                shift(times.values()[times.at(i)], minus ? -by : by, unit, type, result, calendar);
          }
          return new Values.Longs(out, Families.allConstant(args), null);
        };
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
              && (!TimeOrder.steady(from, to, type, calendar)
                  || !TimeOrder.steady(a, b, type, calendar)
                  || b - a != to - from
                  || unit.compareTo(Unit.WEEK) > 0 && reachesEndOfMonth(from, to, type, calendar));
      return a <= b && sameWay && !mixes ? Monotonicity.INCREASING_HERE : Monotonicity.NONE;
    };
  }

  private static boolean reachesEndOfMonth(long from, long to, DataType type, Calendar calendar) {
    int first = Calendar.ymd(Calendar.floorDay(local(from, type, ticks(type), calendar)));
    int last = Calendar.ymd(Calendar.floorDay(local(to, type, ticks(type), calendar)));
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

  private static int subSecondScale(Unit unit) {
    return unit == Unit.MILLISECOND ? 3 : unit == Unit.MICROSECOND ? 6 : 9;
  }

  private static long shift(
      long value, long by, Unit unit, DataType type, DataType result, Calendar calendar) {
    boolean toDay = result.isDateOrDate32();
    if (toDay) {
      long day =
          switch (unit) {
            case DAY -> value + by;
            case WEEK -> value + by * 7;
            case MONTH -> Calendar.addMonths(value, by);
            case QUARTER -> Calendar.addMonths(value, by * 3);
            case YEAR -> Calendar.addMonths(value, by * 12);
            default -> value + by;
          };
      boolean byMonths = unit.compareTo(Unit.WEEK) > 0;
      return result == PlainType.DATE ? (byMonths ? Math.max(0, day) : day) & 0xffff : day;
    }
    long ticksFrom = ticks(type);
    long ticksTo = ticks(result);
    long second =
        type.isDateOrDate32() ? calendar.startOfDay(value) : Math.floorDiv(value, ticksFrom);
    long rest = type.isDateOrDate32() ? 0 : Math.floorMod(value, ticksFrom) * (ticksTo / ticksFrom);
    switch (unit) {
      case NANOSECOND, MICROSECOND, MILLISECOND -> {
        long step = ticksTo / Numbers.power10(subSecondScale(unit)).longValueExact();
        return ticksOf(
            second + Math.floorDiv(by, ticksTo / step),
            rest + Math.floorMod(by, ticksTo / step) * step,
            ticksTo,
            result);
      }
      case SECOND -> second += by;
      case MINUTE -> second += by * 60;
      case HOUR -> second += by * 3600;
      default -> {
        long local = calendar.local(second);
        long day = Calendar.floorDay(local);
        long of = Math.floorMod(local, 86400L);
        long moved =
            switch (unit) {
              case DAY -> day + by;
              case WEEK -> day + by * 7;
              case MONTH -> Calendar.addMonths(day, by);
              case QUARTER -> Calendar.addMonths(day, by * 3);
              default -> Calendar.addMonths(day, by * 12);
            };
        second = calendar.utc(moved * 86400 + of);
      }
    }
    if (result.isDateTime()) {
      boolean byMonths = unit.compareTo(Unit.WEEK) > 0;
      return (byMonths ? Math.max(0, second) : second) & 0xffffffffL;
    }
    return ticksOf(second, rest, ticksTo, result);
  }

  /** Seconds and further ticks as a DateTime64, which must hold them. */
  private static long ticksOf(long second, long rest, long perSecond, DataType type) {
    long borrowed = second < 0 ? 2 : 0; // the first second of a type is there only in part
    long whole = TimeConversions.finer(second + borrowed, perSecond, type);
    long part = rest - borrowed * perSecond;
    if (part < 0 ? whole + part > whole : whole + part < whole) {
      throw TimeConversions.overflow(type);
    }
    return whole + part;
  }

  private static Resolved dateDiff(Call call) {
    Families.count(call, 3, 4);
    Unit unit = unit(Families.constantText(call, 0));
    DataType a = call.type(1);
    DataType b = call.type(2);
    if (!a.isDateOrInstant() || !b.isDateOrInstant()) {
      throw Families.illegalPair(call);
    }
    Optional<String> zone =
        call.count() == 4
            ? Optional.of(ConversionFunctions.zone(Families.constantText(call, 3)))
            : Optional.empty();
    Calendar ca = Calendar.of(zone.or(() -> a.zone()).orElse(call.defaultZone()));
    Calendar cb = Calendar.of(zone.or(() -> b.zone()).orElse(call.defaultZone()));
    return new Resolved(
        PlainType.INT64,
        (args, rows) -> {
          int count = Families.rows(args, rows);
          Values.Longs x = (Values.Longs) args[1];
          Values.Longs y = (Values.Longs) args[2];
          long[] out = new long[count];
          for (int i = 0; i < count; i++) {
            out[i] =
                number(y.values()[y.at(i)], b, unit, cb) - number(x.values()[x.at(i)], a, unit, ca);
          }
          return new Values.Longs(out, Families.allConstant(args), null);
        });
  }

  /** Which year, month, … since a fixed one a moment is in. */
  private static long number(long value, DataType type, Unit unit, Calendar calendar) {
    long ticks = ticks(type);
    if (unit.compareTo(Unit.SECOND) < 0) {
      long perSecond = Numbers.power10(subSecondScale(unit)).longValueExact();
      long second =
          type.isDateOrDate32() ? calendar.startOfDay(value) : Math.floorDiv(value, ticks);
      long rest = type.isDateOrDate32() ? 0 : Math.floorMod(value, ticks);
      return second * perSecond
          + (ticks >= perSecond ? rest / (ticks / perSecond) : rest * (perSecond / ticks));
    }
    long local = local(value, type, ticks, calendar);
    long day = Calendar.floorDay(local);
    int ymd = Calendar.ymd(day);
    return switch (unit) {
      case YEAR -> Calendar.year(ymd);
      case QUARTER -> Calendar.year(ymd) * 4L + (Calendar.month(ymd) - 1) / 3;
      case MONTH -> Calendar.year(ymd) * 12L + Calendar.month(ymd);
      case WEEK -> Math.floorDiv(day + 3, 7L);
      case DAY -> day;
      case HOUR -> {
        long second = type.isDateOrDate32() ? calendar.utc(local) : Math.floorDiv(value, ticks);
        // Hours begin when the zone's clocks show a full one.
        yield Math.floorDiv(second + Math.floorMod(calendar.offset(second), 3600), 3600L);
      }
      case MINUTE ->
          Math.floorDiv(
              type.isDateOrDate32() ? calendar.utc(local) : Math.floorDiv(value, ticks), 60L);
      default -> type.isDateOrDate32() ? calendar.utc(local) : Math.floorDiv(value, ticks);
    };
  }
}
