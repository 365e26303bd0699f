package io.coppice.expression.function.time;

import static io.coppice.parts.function.FunctionDeclaration.Trait.HANDLES_NULLS;
import static io.coppice.parts.function.FunctionDeclaration.Trait.PASSES_NULLS;
import static io.coppice.parts.function.FunctionDeclaration.Trait.SIZED_BY_NUMBERS;
import static io.coppice.parts.function.FunctionDeclaration.Trait.ZONE;
import static io.coppice.parts.function.FunctionDeclaration.Trait.ZONE_FOR_DATES;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Call;
import io.coppice.expression.call.Family;
import io.coppice.expression.call.Function;
import io.coppice.expression.call.Function.MonotonicityRule;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.convert.Conversions;
import io.coppice.expression.convert.TimeConversions;
import io.coppice.expression.function.Formulas;
import io.coppice.expression.function.TextArguments;
import io.coppice.expression.scalar.Bits;
import io.coppice.expression.scalar.ByteScans;
import io.coppice.expression.scalar.Calendar;
import io.coppice.expression.scalar.Divisor;
import io.coppice.expression.scalar.NumberLimits;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.scalar.WallClock;
import io.coppice.expression.vector.Choices;
import io.coppice.expression.vector.Kernel;
import io.coppice.expression.vector.Loops;
import io.coppice.expression.vector.NumberBuffer;
import io.coppice.expression.vector.Offsets;
import io.coppice.expression.vector.ScratchArrays;
import io.coppice.expression.vector.TextLoops;
import io.coppice.expression.vector.ValueSizes;
import io.coppice.language.text.ByteText;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.language.type.DataType.DateTime64Type;
import io.coppice.language.type.DataType.DateTimeType;
import io.coppice.language.type.DataType.IntervalType.Unit;
import io.coppice.language.type.DataType.NullableType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import java.time.LocalDate;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** Builds dates and times from their parts, and reads their zones and fractions. Stateless. */
public final class CalendarFunctions {
  private static final long DAYS_BEFORE_1970 = 719_528;
  private static final long JULIAN_DAY_OF_1970 = 40_587;
  private static final long NANOS = 1_000_000_000;
  private static final String TIME = "toDateTime('2024-05-17 10:27:30')";
  private static final String DAY = "toDate('2024-05-17')";

  private CalendarFunctions() {}

  public static void register(Family family) {
    Family zoned = family.with(ZONE);
    zoned.add(
        "age(const 'day', DateTime, DateTime) | (const 'month', Date, Date)",
        "How many whole units lie between two dates or times.",
        "age('month', toDate('2024-01-31'), toDate('2024-03-30')) => 1",
        CalendarFunctions::age,
        ZONE_FOR_DATES);
    zoned.add(
        "timeDiff(DateTime, DateTime)",
        "The seconds from one time to another.",
        "timeDiff(toDateTime(1), toDateTime(5)) => 4",
        Formulas.of(2, "dateDiff('second', a, b)"),
        ZONE_FOR_DATES);
    zoned.add(
        "timezoneOffset(DateTime)",
        "The seconds that the zone is ahead of UTC at a time.",
        "timezoneOffset(toDateTime(0, 'Asia/Tokyo')) => 32400",
        ofTime(PlainType.INT32, c -> t -> c.calendar.offset(c.second(t))));
    zoned.add(
        "timezoneOf(DateTime)",
        "The name of a time's zone.",
        "timezoneOf(toDateTime(0, 'Asia/Tokyo')) => 'Asia/Tokyo'",
        call -> {
          call.requireCount(1, 1);
          if (!call.type(0).bare().isInstant()) {
            throw call.illegalType(0);
          }
          Values zone =
              Values.Strings.constant(ByteText.bytes(zoneName(call.type(0).bare().zone(), call)));
          return new Resolved(PlainType.STRING, (args, rows) -> zone);
        },
        HANDLES_NULLS);
    for (Unit unit : List.of(Unit.MILLISECOND, Unit.MICROSECOND, Unit.NANOSECOND)) {
      int scale = TimeArithmetic.subSecondScale(unit);
      String name = unit.text().toLowerCase(Locale.ROOT);
      long perSecond = NumberLimits.power10(scale).longValue();
      family.add(
          "to" + unit.text() + "(DateTime64)",
          "The " + name + " of the second.",
          "to" + unit.text() + "(toDateTime64(1.5, 3)) => " + perSecond / 2,
          call -> {
            call.requireCount(1, 2);
            return ofTime(
                    scale == 3 ? PlainType.UINT16 : PlainType.UINT32,
                    c -> {
                      long ticks = TimeFunctions.ticks(call.type(0));
                      return t -> c.fraction(t) * perSecond / ticks;
                    })
                .resolve(call);
          });
      zoned.add(
          "toStartOf" + unit.text() + "(DateTime64)",
          "Rounds down to the " + name + ".",
          "toStartOf" + unit.text() + "(toDateTime64(1.5, 9)) => '1970-01-01 00:00:01.500000000'",
          call -> startOfFraction(call, scale));
    }
    zoned.add(
        "toLastDayOfWeek(DateTime) | (Date, const 1)",
        "The Saturday on or after the day, or the Sunday for an odd mode.",
        "toLastDayOfWeek(" + DAY + ") => '2024-05-18'",
        TimeRounding::lastDayOfWeek);
    zoned.add(
        "toRelativeHourNum(DateTime)",
        "Counts hours from 1970.",
        "toRelativeHourNum(toDateTime(7200)) => 2",
        ofDay(
            PlainType.UINT32,
            c ->
                t ->
                    c.second(t) < 0
                        ? 0
                        : c.calendar.offset(0) % 3600 == 0
                            ? c.second(t) / 3600
                            : (c.second(t) + 86_400 - c.calendar.offset(0)) / 3600),
        ZONE_FOR_DATES);
    zoned.add(
        "toDaysInMonth(DateTime) | (Date)",
        "The number of days in the month.",
        "toDaysInMonth(" + DAY + ") => 31",
        ofDay(
            PlainType.UINT8,
            c -> t -> Calendar.daysInMonth(Calendar.year(c.ymd(t)), Calendar.month(c.ymd(t)))));
    zoned.add(
        "toDaysSinceYearZero(DateTime) | (Date)",
        "Counts days from the year 0.",
        "toDaysSinceYearZero(" + DAY + ") => 739388",
        ofDay(PlainType.UINT32, c -> t -> c.day(t) + DAYS_BEFORE_1970));
    family.add(
        "fromDaysSinceYearZero(739388)",
        "The Date so many days after the start of the year 0.",
        "fromDaysSinceYearZero(739388) => '2024-05-17'",
        call -> ofDayNumber(call, PlainType.DATE));
    family.add(
        "fromDaysSinceYearZero32(739388)",
        "As `fromDaysSinceYearZero`, as a Date32.",
        "fromDaysSinceYearZero32(739388) => '2024-05-17'",
        call -> ofDayNumber(call, PlainType.DATE32));
    for (String end : List.of("", "OrNull")) {
      family.add(
          "fromModifiedJulianDay" + end + "(small)",
          "The date so many days after 1858-11-17, as text"
              + (end.isEmpty() ? "." : "; NULL outside the years 0 to 9999."),
          "fromModifiedJulianDay" + end + "(60447) => '2024-05-17'",
          CalendarFunctions::fromJulianDay);
    }
    family.add(
        "toModifiedJulianDay('2024-05-17')",
        "The days from 1858-11-17 to the text of a date.",
        "toModifiedJulianDay('2024-05-17') => 60447",
        TextArguments.toNumber(
            PlainType.INT32,
            (bytes, from, to) -> {
              long day = julianDay(bytes, from, to);
              if (day == Long.MIN_VALUE) {
                throw EngineException.of(
                    ErrorCode.CANNOT_PARSE_DATE,
                    "function toModifiedJulianDay takes a valid date as YYYY-MM-DD");
              }
              return day;
            }));
    family.add(
        "toModifiedJulianDayOrNull(Text(Date))",
        "As `toModifiedJulianDay`, but invalid text gives NULL.",
        "toModifiedJulianDayOrNull('x') => NULL",
        call -> {
          TextArguments.strings(call, 1);
          return new Resolved(
              new NullableType(PlainType.INT32),
              (args, rows) -> {
                Values.Longs days =
                    TextLoops.numbers(args[0], PlainType.INT64, CalendarFunctions::julianDay);
                return days.withNulls(
                    Choices.truths(
                            Loops.longs(days, PlainType.BOOL, day -> day == Long.MIN_VALUE ? 1 : 0),
                            days.size())
                        .clone());
              });
        });
    zoned.add(
        "timestamp(Text(DateTime))",
        "As `toDateTime64` with 6 digits.",
        "timestamp('2024-05-17') => '2024-05-17 00:00:00.000000'",
        Formulas.of(1, "toDateTime64(a, 6)"));
    zoned.add(
        "monthName(DateTime) | (Date)",
        "The English name of the month.",
        "monthName(" + DAY + ") => 'May'",
        Formulas.of(1, "formatDateTime(a, '%M')"));
    zoned.add(
        "dateName(const 'weekday', DateTime)",
        "A named part of a date or time, as text.",
        "dateName('weekday', " + DAY + ") => 'Friday'",
        CalendarFunctions::dateName);
    zoned.add(
        "timeSlot(DateTime)",
        "Rounds down to half an hour.",
        "timeSlot(" + TIME + ") => '2024-05-17 10:00:00'",
        TimeRounding.start(Unit.MINUTE, 30));
    zoned.add(
        "timeSlots(DateTime, toUInt32(4000))",
        "The starts of the slots (1800 seconds) that a period of so many seconds touches.",
        "length(timeSlots(" + TIME + ", toUInt32(600))) => 2",
        CalendarFunctions::slots,
        SIZED_BY_NUMBERS);
    zoned.add(
        "addDate(DateTime, INTERVAL 1 DAY)",
        "Adds an interval.",
        "addDate(" + DAY + ", INTERVAL 1 DAY) => '2024-05-18'",
        call -> call.resolveAs("plus"));
    zoned.add(
        "subDate(DateTime, INTERVAL 1 DAY)",
        "Subtracts an interval.",
        "subDate(" + DAY + ", INTERVAL 1 DAY) => '2024-05-16'",
        call -> call.resolveAs("minus"));
    family.add(
        "toInterval(small, const 'day')",
        "An interval of a named unit.",
        "toTypeName(toInterval(2, 'day')) => 'IntervalDay'",
        call -> {
          call.requireCount(2, 2);
          return Formulas.of(
              call, 2, "toInterval" + TimeRounding.unit(call.constantText(1)).text() + "(a)");
        });
    zoned.add(
        "toDateTime32(Text(DateTime))",
        "As `toDateTime`.",
        "toDateTime32(60) => '1970-01-01 00:01:00'",
        call -> {
          if (call.count() > 1 && call.type(1).isInteger()) {
            throw call.illegalType(1);
          }
          return call.resolveAs("toDateTime");
        },
        ZONE_FOR_DATES);
    zoned.add(
        "parseDateTime32BestEffort(Text(DateTime))",
        "As `parseDateTimeBestEffort`.",
        "parseDateTime32BestEffort('02/03/2024') => '2024-03-02 00:00:00'",
        call -> call.resolveAs("parseDateTimeBestEffort"),
        PASSES_NULLS);
    zoned.add(
        "tumbleStart(DateTime, const INTERVAL 20 MINUTE)",
        "The start of the window of an interval's length that a time is in.",
        "tumbleStart(" + TIME + ", INTERVAL 1 HOUR) => '2024-05-17 10:00:00'",
        call -> call.resolveAs("toStartOfInterval"));
    zoned.add(
        "tumbleEnd(DateTime, const INTERVAL 20 MINUTE)",
        "The end of that window.",
        "tumbleEnd(" + TIME + ", INTERVAL 1 HOUR) => '2024-05-17 11:00:00'",
        call ->
            Formulas.of(
                call,
                call.count(),
                "toStartOfInterval(" + Formulas.list(call.count(), "#") + ") + b"));
    zoned.add(
        "toUTCTimestamp(DateTime, const 'Asia/Tokyo')",
        "Reads the clock time as one of a zone, and gives the clock time in UTC.",
        "toUTCTimestamp(" + TIME + ", 'Asia/Tokyo') => '2024-05-17 01:27:30'",
        call -> shifted(call, -1));
    zoned.add(
        "fromUTCTimestamp(DateTime, const 'Asia/Tokyo')",
        "Reads the clock time as one of UTC, and gives the clock time in a zone.",
        "fromUTCTimestamp(" + TIME + ", 'Asia/Tokyo') => '2024-05-17 19:27:30'",
        call -> shifted(call, 1));
    for (PlainType type : List.of(PlainType.DATE, PlainType.DATE32)) {
      String name = type.text();
      family.add(
          "make" + name + "(2024, small, small)",
          "The "
              + name
              + " of a year, month and day, or of a year and its day. An invalid one is 1970-01-01.",
          "make" + name + "(2024, 5, 17) => '2024-05-17'",
          call -> makeDate(call, type));
      family.add(
          "YYYYMMDDTo" + name + "(20240517)",
          "The " + name + " of a number that `toYYYYMMDD` gives.",
          "YYYYMMDDTo" + name + "(20240517) => '2024-05-17'",
          Formulas.of(
              1,
              "make"
                  + name
                  + "(intDiv(toInt64(round(a)), 10000), intDiv(toInt64(round(a)), 100) % 100, toInt64(round(a)) % 100)"));
    }
    zoned.add(
        "makeDateTime(2024, small, small, 10, 20, small)",
        "The DateTime of six numbers, in an optional zone.",
        "makeDateTime(2024, 5, 17, 10, 20, 30) => '2024-05-17 10:20:30'",
        call -> makeTime(call, false));
    zoned.add(
        "makeDateTime64(2024, small, small, 10, 20, small, 5)",
        "The DateTime64 of six numbers, and an optional fraction, precision and zone.",
        "makeDateTime64(2024, 5, 17, 10, 20, 30, 5) => '2024-05-17 10:20:30.005'",
        call -> makeTime(call, true));
    zoned.add(
        "YYYYMMDDhhmmssToDateTime(20240517102030)",
        "The DateTime of a number that `toYYYYMMDDhhmmss` gives.",
        "YYYYMMDDhhmmssToDateTime(20240517102030) => '2024-05-17 10:20:30'",
        call -> {
          call.requireCount(1, 2);
          return Formulas.of(
              call,
              call.count(),
              "makeDateTime(intDiv(#, 10000000000), intDiv(#, 100000000) % 100, intDiv(#, 1000000) % 100, intDiv(#, 10000) % 100, intDiv(#, 100) % 100, # % 100"
                      .replace("#", "toInt64(round(a))")
                  + (call.count() == 2 ? ", b)" : ")"));
        });
  }

  private static Function ofDay(DataType type, TimeFunctions.Part part) {
    return call -> {
      call.requireCount(1, 2);
      TimeFunctions.moment(call);
      return new Resolved(
          type, TimeFunctions.each(call, type, TimeFunctions.calendar(call, 1), part));
    };
  }

  private static Function ofTime(DataType type, TimeFunctions.Part part) {
    return call -> {
      if (call.count() > 0 && !call.type(0).isInstant()) {
        throw call.illegalType(0);
      }
      return ofDay(type, part).resolve(call);
    };
  }

  /** The zone that an optional argument names. */
  public static Optional<String> zone(Call call, int index) {
    return index < call.count()
        ? Optional.of(Types.checkedZone(call.constantText(index)))
        : Optional.empty();
  }

  private static Resolved startOfFraction(Call call, int scale) {
    call.requireCount(1, 2);
    if (!(call.type(0) instanceof DateTime64Type from)) {
      throw call.illegalType(0);
    }
    DataType type = new DateTime64Type(Math.max(scale, from.scale()), zone(call, 1).or(from::zone));
    Divisor step = Divisor.ofScale(type.scale() - scale);
    return new Resolved(
        type,
        (args, rows) ->
            Loops.longs(
                Conversions.convert(args[0], from, type, call, rows),
                type,
                t -> t - step.floorMod(t)),
        MonotonicityRule.INCREASING);
  }

  private static Resolved ofDayNumber(Call call, PlainType type) {
    call.requireCount(1, 1);
    TextArguments.integer(call, 0);
    return new Resolved(
        type,
        (args, rows) ->
            Loops.longs(
                args[0],
                type,
                days -> {
                  if (days < 0) {
                    throw EngineException.of(
                        ErrorCode.ARGUMENT_OUT_OF_BOUND,
                        "function %s: the number of days, %s, is negative",
                        call.name(),
                        days);
                  }
                  return days - DAYS_BEFORE_1970;
                }));
  }

  private static Resolved dateName(Call call) {
    call.requireCount(2, 3);
    String time = call.count() == 3 && call.type(1).isInstant() ? "toTimezone(b, c)" : "b";
    String part = call.constantText(0);
    String formula =
        switch (part.toLowerCase(Locale.ROOT)) {
          case "year" -> "toYear(#)";
          case "quarter" -> "toQuarter(#)";
          case "month" -> "formatDateTime(#, '%M')";
          case "week" -> "toISOWeek(#)";
          case "dayofyear" -> "toDayOfYear(#)";
          case "day" -> "toDayOfMonth(#)";
          case "weekday" -> "formatDateTime(#, '%W')";
          case "hour" -> "toHour(#)";
          case "minute" -> "toMinute(#)";
          case "second" -> "toSecond(#)";
          default ->
              throw EngineException.of(
                  ErrorCode.BAD_ARGUMENTS,
                  "function dateName: unknown part '%s'; expected year, quarter, month, week, dayofyear, day, weekday, hour, minute or second",
                  part);
        };
    return Formulas.of(call, call.count(), "toString(" + formula.replace("#", time) + ")");
  }

  private static Resolved slots(Call call) {
    call.requireCount(2, 3);
    if (!call.type(0).isDateTime()) {
      throw call.illegalType(0);
    }
    TextArguments.integer(call, 1);
    long size = call.count() == 3 ? call.constantLong(2) : 1800;
    if (size <= 0) {
      throw EngineException.of(
          ErrorCode.ILLEGAL_COLUMN, "function timeSlots: the size of a slot must be positive");
    }
    Kernel firstSlots =
        Formulas.of(call, call.count(), "intDiv(toUInt32(a), " + size + ")").kernel();
    Kernel lastSlots =
        Formulas.of(call, call.count(), "intDiv(toUInt32(toUInt32(a) + b), " + size + ")").kernel();
    return Resolved.byColumns(
        new ArrayType(call.type(0)),
        (args, rows) -> {
          long[] first = ((Values.Longs) firstSlots.run(args, rows).full(rows)).buffer().asLongs();
          long[] last = ((Values.Longs) lastSlots.run(args, rows).full(rows)).buffer().asLongs();
          int[] starts = ScratchArrays.ints(rows);
          int[] offsets = new int[rows + 1];
          long total = 0;
          for (int row = 0; row < rows; row++) {
            starts[row] = (int) (first[row] * size);
            total += Bits.max(0, last[row] - first[row] + 1);
            offsets[row + 1] = ValueSizes.elementCount(total);
          }
          int[] times = Offsets.sequences(starts, (int) size, offsets);
          return new Values.Lists(
              offsets,
              new Values.Longs(NumberBuffer.ofUnsigned(times, offsets[rows]), null),
              false,
              null);
        });
  }

  private static Resolved shifted(Call call, int sign) {
    call.requireCount(2, 2);
    DataType type = call.type(0);
    if (!type.isInstant()) {
      throw call.illegalType(0);
    }
    long ticks = TimeFunctions.ticks(type);
    long least = type.isDateTime() ? 0 : Long.MIN_VALUE;
    long most = type.isDateTime() ? 0xFFFF_FFFFL : Long.MAX_VALUE;
    return new Resolved(
        type,
        TimeFunctions.each(
            call,
            type,
            TimeFunctions.calendar(call, 1),
            c ->
                t ->
                    Math.max(
                        least, Math.min(most, t + sign * ticks * c.calendar.offset(c.second(t))))));
  }

  private static Resolved makeDate(Call call, PlainType type) {
    call.requireCount(2, 3);
    call.requireNumbers(0, call.count());
    boolean narrow = type == PlainType.DATE;
    return Resolved.byColumns(
        type,
        (args, rows) -> {
          double[][] parts = call.doubleColumns(args, args.length, rows);
          return Loops.rows(
              rows,
              false,
              type,
              row -> {
                double year = parts[0][row];
                double month = args.length == 3 ? parts[1][row] : 1;
                double day = parts[args.length - 1][row];
                boolean valid =
                    year >= (narrow ? 1970 : 1900)
                        && year <= (narrow ? 2149 : 2299)
                        && month >= 1
                        && month <= 12
                        && day >= 1
                        && day <= (args.length == 3 ? 31 : 365);
                long days = valid ? Calendar.days((long) year, (int) month, 1) + (int) day - 1 : 0;
                return narrow && days > 0xFFFF ? 0 : days;
              });
        });
  }

  private static Resolved makeTime(Call call, boolean fine) {
    call.requireCount(6, fine ? 9 : 7);
    int numbers = fine ? Math.min(7, call.count()) : 6;
    call.requireNumbers(0, numbers);
    long scale = !fine ? 0 : call.count() > 7 ? call.constantLong(7) : 3;
    if (scale < 0 || scale > 9) {
      throw EngineException.of(
          ErrorCode.ARGUMENT_OUT_OF_BOUND,
          "function %s: the scale is %s, expected 0 to 9",
          call.name(),
          scale);
    }
    Optional<String> zone = zone(call, fine ? 8 : 6);
    DataType type = fine ? new DateTime64Type((int) scale, zone) : new DateTimeType(zone);
    Calendar calendar = Calendar.of(zone.orElse(call.defaultZone()));
    long ticks = TimeFunctions.ticks(type);
    long first = calendar.utc(Calendar.days(1900, 1, 1) * 86_400);
    long last = calendar.utc(Calendar.days(2300, 1, 1) * 86_400 - 1);
    return Resolved.byColumns(
        type,
        (args, rows) -> {
          double[][] p = call.doubleColumns(args, numbers, rows);
          return Loops.rows(
              rows,
              false,
              type,
              row -> {
                boolean valid =
                    p[0][row] >= 1900
                        && p[1][row] >= 1
                        && p[1][row] <= 12
                        && p[2][row] >= 1
                        && p[2][row] <= 31;
                long clock = 0;
                for (int k = 3; k < 6; k++) {
                  valid &= p[k][row] >= 0 && p[k][row] <= 99;
                  clock = clock * 60 + (long) p[k][row];
                }
                long second =
                    !valid
                        ? first
                        : p[0][row] > 2299
                            ? last
                            : calendar.utc(
                                (Calendar.days((long) p[0][row], (int) p[1][row], 1)
                                            + (int) p[2][row]
                                            - 1)
                                        * 86_400
                                    + clock);
                if (!fine) {
                  return Math.max(0, Math.min(0xFFFF_FFFFL, second));
                }
                long fraction =
                    second == last
                        ? ticks - 1
                        : second == first || numbers < 7
                            ? 0
                            : (long) Math.max(0, Math.min(ticks - 1.0, p[6][row]));
                if (second > (Long.MAX_VALUE - fraction) / ticks) {
                  throw TimeConversions.overflow(type);
                }
                return second * ticks + fraction;
              });
        });
  }

  /** Units of up to an hour have a fixed length. Longer ones are counted on the wall clock. */
  private static Resolved age(Call call) {
    TimeArithmetic.dateDiff(call); // refuses the same arguments
    Unit unit = TimeRounding.unit(call.constantText(0));
    WallClock[] clocks = new WallClock[2];
    Arrays.setAll(
        clocks,
        k ->
            new WallClock(
                call.type(k + 1),
                Calendar.of(zone(call, 3).or(call.type(k + 1)::zone).orElse(call.defaultZone()))));
    long firstTick = NANOS / TimeFunctions.ticks(call.type(1));
    long secondTick = NANOS / TimeFunctions.ticks(call.type(2));
    boolean onClock = unit.compareTo(Unit.DAY) >= 0;
    return Resolved.byColumns(
        PlainType.INT64,
        (args, rows) ->
            Loops.rows(
                rows,
                false,
                PlainType.INT64,
                row -> {
                  long x = ((Values.Longs) args[1]).get(row);
                  long y = ((Values.Longs) args[2]).get(row);
                  long from = onClock ? clocks[0].local(x) : clocks[0].second(x);
                  long to = onClock ? clocks[1].local(y) : clocks[1].second(y);
                  long nanos =
                      clocks[1].fraction(y) * secondTick - clocks[0].fraction(x) * firstTick;
                  return to > from || (to == from && nanos >= 0)
                      ? wholeUnits(unit, from, to, nanos)
                      : -wholeUnits(unit, to, from, -nanos);
                }));
  }

  /**
   * The units from one second to a later one, which is off by less than a second of nanoseconds.
   */
  private static long wholeUnits(Unit unit, long from, long to, long nanos) {
    long end = to + Math.floorDiv(nanos, NANOS);
    long seconds = end - from;
    long rest = Math.floorMod(nanos, NANOS);
    return switch (unit) {
      case YEAR -> wholeMonths(from, end) / 12;
      case QUARTER -> wholeMonths(from, end) / 3;
      case MONTH -> wholeMonths(from, end);
      case WEEK -> seconds / (7 * 86_400);
      case DAY -> seconds / 86_400;
      case HOUR -> seconds / 3600;
      case MINUTE -> seconds / 60;
      case SECOND -> seconds;
      case MILLISECOND -> seconds * 1000 + rest / 1_000_000;
      case MICROSECOND -> seconds * 1_000_000 + rest / 1000;
      case NANOSECOND -> seconds * NANOS + rest;
    };
  }

  private static long wholeMonths(long from, long to) {
    int first = Calendar.ymd(Calendar.floorDay(from));
    int last = Calendar.ymd(Calendar.floorDay(to));
    long ahead =
        (Calendar.day(last) - Calendar.day(first)) * 86_400L
            + Math.floorMod(to, 86_400)
            - Math.floorMod(from, 86_400);
    return TimeRounding.months(last) - TimeRounding.months(first) - (ahead < 0 ? 1 : 0);
  }

  /** The name of a zone, by default of the session's. */
  static String zoneName(Optional<String> zone, Call call) {
    return zone.orElse(call.defaultZone().equals("Z") ? "UTC" : call.defaultZone());
  }

  /** The modified Julian day of a text; the least long if it is no date. */
  private static long julianDay(byte[] text, int from, int to) {
    if (to - from != 10) {
      return Long.MIN_VALUE;
    }
    int digits = 0;
    for (int i = 0; i < 10; i++) {
      boolean hyphen = i == 4 || i == 7;
      if (hyphen ? text[from + i] != '-' : !ByteScans.isDigit(text[from + i])) {
        return Long.MIN_VALUE;
      }
      digits = hyphen ? digits : digits * 10 + text[from + i] - '0';
    }
    int year = digits / 10_000;
    int month = digits / 100 % 100;
    int day = digits % 100;
    return month < 1 || month > 12 || day < 1 || day > Calendar.daysInMonth(year, month)
        ? Long.MIN_VALUE
        : Calendar.days(year, month, day) + JULIAN_DAY_OF_1970;
  }

  private static Resolved fromJulianDay(Call call) {
    call.requireCount(1, 1);
    TextArguments.integer(call, 0);
    boolean orNull = call.name().endsWith("OrNull");
    long first = LocalDate.of(0, 1, 1).toEpochDay() + JULIAN_DAY_OF_1970;
    long last = LocalDate.of(9999, 12, 31).toEpochDay() + JULIAN_DAY_OF_1970;
    return Resolved.byColumns(
        orNull ? new NullableType(PlainType.STRING) : PlainType.STRING,
        (args, rows) -> {
          boolean[] outside = new boolean[rows];
          return TextLoops.rows(
                  rows,
                  false,
                  null,
                  (row, out) -> {
                    long day = ((Values.Longs) args[0]).get(row);
                    outside[row] = day < (Types.signed(call.type(0)) ? first : 0) || day > last;
                    if (outside[row] && !orNull) {
                      throw EngineException.of(
                          ErrorCode.ARGUMENT_OUT_OF_BOUND,
                          "function %s: day %d is outside the years 0 to 9999",
                          call.name(),
                          day);
                    }
                    out.put(
                        outside[row]
                            ? ""
                            : LocalDate.ofEpochDay(day - JULIAN_DAY_OF_1970).toString());
                  })
              .withNulls(orNull ? outside : null);
        });
  }
}
