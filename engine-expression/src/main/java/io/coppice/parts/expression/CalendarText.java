package io.coppice.parts.expression;

import static io.coppice.parts.function.FunctionDeclaration.Trait.ZONE;
import static io.coppice.parts.function.FunctionDeclaration.Trait.ZONE_FOR_DATES;
import static io.coppice.parts.function.FunctionDeclaration.Trait.ZONE_FOR_NUMBERS;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.DateTimeType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Function.Argument;
import io.coppice.parts.expression.Function.Call;
import io.coppice.parts.expression.Function.Resolved;
import java.nio.charset.StandardCharsets;
import java.time.DayOfWeek;
import java.time.LocalDate;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.WeekFields;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/** Week numbers and {@code formatDateTime}, both after MySQL's conventions. Stateless. */
final class CalendarText {
  /** The specifiers that {@link DateTimeFormatter} has a pattern for. */
  private static final Map<Character, String> PATTERNS =
      Map.ofEntries(
          Map.entry('a', "EEE"),
          Map.entry('b', "MMM"),
          Map.entry('c', "MM"),
          Map.entry('d', "dd"),
          Map.entry('D', "MM/dd/uu"),
          Map.entry('e', "d"),
          Map.entry('F', "uuuu-MM-dd"),
          Map.entry('h', "hh"),
          Map.entry('H', "HH"),
          Map.entry('i', "mm"),
          Map.entry('I', "hh"),
          Map.entry('j', "DDD"),
          Map.entry('k', "HH"),
          Map.entry('l', "hh"),
          Map.entry('m', "MM"),
          Map.entry('M', "MMMM"),
          Map.entry('n', "'\n'"),
          Map.entry('p', "a"),
          Map.entry('Q', "Q"),
          Map.entry('r', "hh:mm a"),
          Map.entry('R', "HH:mm"),
          Map.entry('s', "ss"),
          Map.entry('S', "ss"),
          Map.entry('f', "SSSSSS"),
          Map.entry('t', "'\t'"),
          Map.entry('T', "HH:mm:ss"),
          Map.entry('W', "EEEE"),
          Map.entry('y', "uu"),
          Map.entry('Y', "uuuu"),
          Map.entry('z', "xx"),
          Map.entry('%', "'%'"));

  private CalendarText() {}

  private interface Field {
    String of(OffsetDateTime time);
  }

  static void register(Family family) {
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
        CalendarText::format,
        ZONE_FOR_DATES);
    zoned.add(
        "fromUnixTimestamp(UInt32) | (UInt32, const '%F %H')",
        "The DateTime of seconds since 1970, or its text in a format.",
        "fromUnixTimestamp(86400, '%F') => '1970-01-02'",
        CalendarText::fromSeconds,
        ZONE_FOR_DATES,
        ZONE_FOR_NUMBERS);
  }

  /**
   * The wall clock of the first argument, in the zone of its type or of argument {@code zoneAt}.
   */
  private static RowWise.Row<OffsetDateTime> wallClock(Call call, int zoneAt) {
    DataType type = call.type(0);
    if (!type.isDateOrInstant()) {
      throw Families.illegal(call, 0);
    }
    Calendar calendar = TimeFunctions.calendar(call, zoneAt);
    boolean days = type.isDateOrDate32();
    long ticks = Numbers.power10(type.scale()).longValueExact();
    return (args, row) -> {
      long value = RowWise.number(args[0], row);
      long second = days ? calendar.startOfDay(value) : Math.floorDiv(value, ticks);
      second = Math.max(-62_167_132_800L, Math.min(253_402_214_400L, second)); // years 0 to 9999
      return java.time.Instant.ofEpochSecond(
              second, Math.floorMod(value, ticks) * (1_000_000_000 / ticks))
          .atOffset(ZoneOffset.ofTotalSeconds(calendar.offset(second)));
    };
  }

  private static Resolved week(Call call, boolean withYear) {
    Families.count(call, 1, 3);
    RowWise.Row<OffsetDateTime> time = wallClock(call, 2);
    long mode = call.count() > 1 ? Families.constantLong(call, 1) : 0;
    if (mode < 0 || mode > 9) {
      throw EngineException.of(
          ErrorCode.ARGUMENT_OUT_OF_BOUND, "function %s: mode %d, it is 0 to 9", call.name(), mode);
    }
    boolean monday = (mode & 1) != 0;
    int daysInFirstWeek = mode >= 8 ? 1 : monday == ((mode & 4) == 0) ? 4 : 7;
    WeekFields weeks = WeekFields.of(monday ? DayOfWeek.MONDAY : DayOfWeek.SUNDAY, daysInFirstWeek);
    boolean fromOne = withYear || mode >= 8 || (mode & 2) != 0;
    return RowWise.longs(
        withYear ? PlainType.UINT32 : PlainType.UINT8,
        (args, row) -> {
          LocalDate day = time.of(args, row).toLocalDate();
          int week = day.get(fromOne ? weeks.weekOfWeekBasedYear() : weeks.weekOfYear());
          return withYear ? day.get(weeks.weekBasedYear()) * 100L + week : week;
        });
  }

  private static Resolved fromSeconds(Call call) {
    Families.count(call, 1, 3);
    if (call.count() > 1 && call.type(0).isDateOrInstant()) {
      return format(call);
    }
    if (!call.type(0).isIntegerOrBool()) {
      throw Families.illegal(call, 0);
    }
    DataType type = new DateTimeType(Optional.empty());
    Function.Kernel moments =
        (args, rows) -> Conversions.convert(args[0], call.type(0), type, call, rows);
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
    Families.count(call, 2, 3);
    if (call.count() == 3 && call.type(0).isDateOrDate32()) {
      throw Families.illegal(call, 0); // a date has no zone
    }
    RowWise.Row<OffsetDateTime> clock = wallClock(call, 2);
    String format = new String(Families.constantBytes(call, 1), StandardCharsets.ISO_8859_1);
    List<Field> fields = new ArrayList<>();
    int at = 0;
    while (at < format.length()) {
      int percent = format.indexOf('%', at);
      String literal = format.substring(at, percent < 0 ? format.length() : percent);
      fields.add(time -> literal);
      if (percent == format.length() - 1) {
        throw EngineException.of(
            ErrorCode.BAD_ARGUMENTS, "function %s: the format ends in %%", call.name());
      }
      if (percent >= 0) {
        fields.add(field(call, format.charAt(percent + 1)));
      }
      at = percent < 0 ? format.length() : percent + 2;
    }
    return RowWise.texts(
        (args, row) -> {
          OffsetDateTime time = clock.of(args, row);
          StringBuilder out = new StringBuilder();
          fields.forEach(field -> out.append(field.of(time)));
          return out.toString();
        });
  }

  private static Field field(Call call, char specifier) {
    if (PATTERNS.containsKey(specifier)) {
      return DateTimeFormatter.ofPattern(PATTERNS.get(specifier), Locale.US)::format;
    }
    return switch (specifier) {
      case 'C' -> time -> twoDigits(time.getYear() / 100);
      case 'g' -> time -> twoDigits(time.get(WeekFields.ISO.weekBasedYear()) % 100);
      case 'G' -> time -> Integer.toString(time.get(WeekFields.ISO.weekBasedYear()));
      case 'V' -> time -> twoDigits(time.get(WeekFields.ISO.weekOfWeekBasedYear()));
      case 'u' -> time -> Integer.toString(time.getDayOfWeek().getValue());
      case 'w' -> time -> Integer.toString(time.getDayOfWeek().getValue() % 7);
      default ->
          throw EngineException.of(
              "UvxX".indexOf(specifier) >= 0 ? ErrorCode.NOT_IMPLEMENTED : ErrorCode.BAD_ARGUMENTS,
              "function %s: the format has %%%s, which is not supported",
              call.name(),
              specifier);
    };
  }

  private static String twoDigits(int number) {
    return (number < 10 ? "0" : "") + number;
  }
}
