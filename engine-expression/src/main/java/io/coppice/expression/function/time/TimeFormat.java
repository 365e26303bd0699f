package io.coppice.expression.function.time;

import io.coppice.base.bytes.Digits;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Call;
import io.coppice.expression.scalar.Calendar;
import io.coppice.expression.scalar.NumberLimits;
import io.coppice.expression.vector.TextLoops;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.Values;
import io.coppice.parts.expression.Values.StringsBuilder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** A format of {@code formatDateTime}, with MySQL's specifiers. Immutable. */
final class TimeFormat {
  /** The specifiers that stand for others. */
  private static final Map<Character, String> SHORTHANDS =
      Map.of(
          'D',
          "%m/%d/%y",
          'F',
          "%Y-%m-%d",
          'r',
          "%h:%i %p",
          'R',
          "%H:%i",
          'T',
          "%H:%i:%S",
          'n',
          "\n",
          't',
          "\t");

  private static final String SPECIFIERS = "abcCdefgGhHiIjklmMpQsSuVwWyYz";

  /** The field that has only a literal. */
  private static final char NONE = ' ';

  private static final int LITERAL_BYTES = 4;
  static final List<String> MONTHS =
      List.of(
          "January February March April May June July August September October November December"
              .split(" "));
  static final List<String> WEEKDAYS =
      List.of("Monday Tuesday Wednesday Thursday Friday Saturday Sunday".split(" "));

  /** A specifier, and up to four bytes that follow it. */
  private record Field(char specifier, long literal, int literalBytes) {}

  private final Field[] fields;

  TimeFormat(Call call, byte[] format) {
    List<Field> all = new ArrayList<>();
    parse(call, new String(format, StandardCharsets.ISO_8859_1), all);
    fields = all.toArray(Field[]::new);
  }

  private static void parse(Call call, String format, List<Field> all) {
    for (int i = 0; i < format.length(); i++) {
      char c = format.charAt(i);
      if (c == '%' && i + 1 == format.length()) {
        throw EngineException.of(
            ErrorCode.BAD_ARGUMENTS,
            "function %s: the format ends in a single %%, without a specifier after it",
            call.name());
      }
      char specifier = c == '%' ? format.charAt(++i) : '%';
      if (specifier == '%') {
        addLiteral(c, all);
      } else if (SHORTHANDS.containsKey(specifier)) {
        parse(call, SHORTHANDS.get(specifier), all);
      } else if (SPECIFIERS.indexOf(specifier) >= 0) {
        all.add(new Field(specifier, 0, 0));
      } else {
        throw EngineException.of(
            "UvxX".indexOf(specifier) >= 0 ? ErrorCode.NOT_IMPLEMENTED : ErrorCode.BAD_ARGUMENTS,
            "function %s: the format has %%%s, which is not supported",
            call.name(),
            specifier);
      }
    }
  }

  private static void addLiteral(char c, List<Field> all) {
    boolean room = !all.isEmpty() && all.get(all.size() - 1).literalBytes < LITERAL_BYTES;
    Field last = room ? all.remove(all.size() - 1) : new Field(NONE, 0, 0);
    all.add(
        new Field(
            last.specifier,
            last.literal | (long) c << 8 * last.literalBytes,
            last.literalBytes + 1));
  }

  /** The second of a day or of ticks, moved into the years 0 to 9999. */
  static long second(long value, boolean days, long ticks, Calendar calendar) {
    long second =
        days ? calendar.startOfDay(value) : ticks == 1 ? value : Math.floorDiv(value, ticks);
    return Math.max(-62_167_132_800L, Math.min(253_402_214_400L, second));
  }

  /** The texts of dates or times. */
  Values.Strings of(Values times, DataType type, Calendar calendar) {
    long[] values = ((Values.Longs) times).values();
    boolean days = type.isDateOrDate32();
    long ticks = NumberLimits.power10(type.scale()).longValueExact();
    return TextLoops.rows(
        times,
        (row, out) -> {
          long value = values[row];
          long second = second(value, days, ticks, calendar);
          int micros = ticks == 1 ? 0 : (int) (Math.floorMod(value, ticks) * 1_000_000 / ticks);
          append(second, micros, calendar.offset(second), out);
        });
  }

  private void append(long second, int micros, int offset, StringsBuilder out) {
    long day = Calendar.floorDay(second + offset);
    int clock = (int) (second + offset - day * 86_400);
    int ymd = Calendar.ymd(day);
    for (Field field : fields) {
      int number =
          switch (field.specifier) {
            case 'Y' -> Calendar.year(ymd);
            case 'm', 'c' -> Calendar.month(ymd);
            case 'd' -> Calendar.day(ymd);
            case 'H', 'k' -> clock / 3600;
            case 'i' -> clock / 60 % 60;
            case 's', 'S' -> clock % 60;
            default -> other(field.specifier, day, clock, micros, offset, out);
          };
      if (field.specifier == 'Y') {
        out.putWord(
            Digits.two(number / 100) | Digits.two(number % 100) << 16 | field.literal << 32,
            4 + field.literalBytes);
      } else if (number >= 0) {
        out.putWord(Digits.two(number) | field.literal << 16, 2 + field.literalBytes);
      } else {
        out.putWord(field.literal, field.literalBytes);
      }
    }
  }

  /** Returns a field of two digits, or appends the field and returns -1. */
  private static int other(
      char specifier, long day, int clock, int micros, int offset, StringsBuilder out) {
    int ymd = Calendar.ymd(day);
    switch (specifier) {
      case 'C' -> {
        return Calendar.year(ymd) / 100;
      }
      case 'y' -> {
        return Calendar.year(ymd) % 100;
      }
      case 'g' -> {
        return Math.floorMod(Calendar.isoWeek(day) >> 6, 100);
      }
      case 'V' -> {
        return Calendar.isoWeek(day) & 63;
      }
      case 'h', 'I', 'l' -> {
        return (clock / 3600 + 11) % 12 + 1;
      }
      case 'a' -> putName(WEEKDAYS.get(Calendar.dayOfWeek(day) - 1), out);
      case 'b' -> putName(MONTHS.get(Calendar.month(ymd) - 1), out);
      case 'W' -> out.put(WEEKDAYS.get(Calendar.dayOfWeek(day) - 1));
      case 'M' -> out.put(MONTHS.get(Calendar.month(ymd) - 1));
      case 'e' -> out.putLong(Calendar.day(ymd));
      case 'f' -> out.putPadded(micros, 6);
      case 'G' -> out.putLong(Calendar.isoWeek(day) >> 6);
      case 'j' -> out.putPadded(Calendar.dayOfYear(day), 3);
      case 'p' -> out.putWord((clock < 43_200 ? 'A' : 'P') | 'M' << 8, 2);
      case 'Q' -> out.put('0' + (Calendar.month(ymd) + 2) / 3);
      case 'u' -> out.put('0' + Calendar.dayOfWeek(day));
      case 'w' -> out.put('0' + Calendar.dayOfWeek(day) % 7);
      case 'z' -> {
        int minutes = Math.abs(offset) / 60;
        out.put(offset <= -60 ? '-' : '+');
        out.putPadded(minutes / 60 * 100L + minutes % 60, 4);
      }
      default -> {}
    }
    return -1;
  }

  /** The first three letters. */
  private static void putName(String name, StringsBuilder out) {
    out.putWord(name.charAt(0) | name.charAt(1) << 8 | name.charAt(2) << 16, 3);
  }
}
