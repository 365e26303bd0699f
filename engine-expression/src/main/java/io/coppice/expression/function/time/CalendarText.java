package io.coppice.expression.function.time;

import static io.coppice.parts.function.FunctionDeclaration.Trait.ZONE;
import static io.coppice.parts.function.FunctionDeclaration.Trait.ZONE_FOR_DATES;
import static io.coppice.parts.function.FunctionDeclaration.Trait.ZONE_FOR_NUMBERS;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Call;
import io.coppice.expression.call.Family;
import io.coppice.expression.call.Function.Argument;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.convert.Conversions;
import io.coppice.expression.function.PerZoneCalls;
import io.coppice.expression.scalar.Calendar;
import io.coppice.expression.scalar.NumberLimits;
import io.coppice.expression.vector.Kernel;
import io.coppice.expression.vector.Loops;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.DateTimeType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.LongUnaryOperator;

/** Week numbers and {@code formatDateTime}, both after MySQL's conventions. Stateless. */
public final class CalendarText {
  private CalendarText() {}

  public static void register(Family family) {
    Family zoned = family.with(ZONE);
    zoned.add(
        "toWeek(DateTime) | (Date, const 3)",
        "The number of the week, in one of MySQL's modes 0 to 9.",
        "toWeek(toDate('2024-05-17')) => 19",
        call -> week(call, false));
    zoned.add(
        "toYearWeek(DateTime) | (Date, const 3)",
        "The year and the week as one number.",
        "toYearWeek(toDate('2024-05-17')) => 202419",
        call -> week(call, true));
    zoned.add(
        "formatDateTime(DateTime, const '%Y-%m-%d %H:%i')",
        "Formats a date or time with MySQL's specifiers.",
        "formatDateTime(toDate('2024-05-17'), '%d.%m.%Y') => '17.05.2024'",
        PerZoneCalls.of(2, CalendarText::format),
        ZONE_FOR_DATES);
    zoned.add(
        "fromUnixTimestamp(UInt32) | (UInt32, const '%F %H')",
        "The DateTime of seconds since 1970, or its text in a format.",
        "fromUnixTimestamp(86400, '%F') => '1970-01-02'",
        PerZoneCalls.of(2, CalendarText::fromSeconds),
        ZONE_FOR_DATES,
        ZONE_FOR_NUMBERS);
  }

  /** The zone of the first argument's type, or of the third argument. */
  private static Calendar calendar(Call call) {
    if (!call.type(0).isDateOrInstant()) {
      throw call.illegalType(0);
    }
    return TimeFunctions.calendar(call, 2);
  }

  private static Resolved week(Call call, boolean withYear) {
    call.requireCount(1, 3);
    Calendar calendar = calendar(call);
    long mode = call.count() > 1 ? call.constantLong(1) : 0;
    if (mode < 0 || mode > 9) {
      throw EngineException.of(
          ErrorCode.ARGUMENT_OUT_OF_BOUND,
          "function %s: the mode is %s, expected 0 to 9",
          call.name(),
          mode);
    }
    boolean monday = (mode & 1) != 0;
    int daysInFirstWeek = mode >= 8 ? 1 : monday == ((mode & 4) == 0) ? 4 : 7;

    boolean fromOne = withYear || mode >= 8 || (mode & 2) != 0;
    DataType type = withYear ? PlainType.UINT32 : PlainType.UINT8;
    boolean days = call.type(0).isDateOrDate32();
    long ticks = NumberLimits.power10(call.type(0).scale()).longValueExact();
    LongUnaryOperator number =
        value -> {
          long day =
              Calendar.floorDay(calendar.local(TimeFormat.second(value, days, ticks, calendar)));
          // A week belongs to the year of this one of its days.
          long deciding = day - Math.floorMod(day + (monday ? 3 : 4), 7) + 7 - daysInFirstWeek;
          int year = Calendar.year(Calendar.ymd(fromOne ? deciding : day));
          long week = (deciding + 7 - Calendar.days(year, 1, 1)) / 7;
          return withYear ? year * 100L + week : week;
        };
    return new Resolved(type, (args, rows) -> Loops.longs(args[0], type, number));
  }

  private static Resolved fromSeconds(Call call) {
    call.requireCount(1, 3);
    if (call.count() > 1 && call.type(0).isDateOrInstant()) {
      return format(call);
    }
    if (!call.type(0).isIntegerOrBool()) {
      throw call.illegalType(0);
    }
    DataType type = new DateTimeType(Optional.empty());
    Kernel moments = (args, rows) -> Conversions.convert(args[0], call.type(0), type, call, rows);
    if (call.count() == 1) {
      return new Resolved(type, moments);
    }
    List<Argument> arguments = new ArrayList<>(call.arguments());
    arguments.set(0, new Argument(type, Optional.empty()));
    Resolved text = format(call.withArguments(arguments));
    return text.withKernel(
        (args, rows) -> text.kernel().run(new Values[] {moments.run(args, rows)}, rows));
  }

  private static Resolved format(Call call) {
    call.requireCount(2, 3);
    if (call.count() == 3 && call.type(0).isDateOrDate32()) {
      throw call.illegalType(0); // a date has no zone
    }
    Calendar calendar = calendar(call);
    TimeFormat format = new TimeFormat(call, call.constantBytes(1));
    return new Resolved(
        PlainType.STRING, (args, rows) -> format.of(args[0], call.type(0), calendar));
  }
}
