package io.coppice.expression.function.time;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Call;
import io.coppice.expression.scalar.ByteScans;
import io.coppice.expression.scalar.Calendar;
import io.coppice.expression.scalar.NumberLimits;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.scalar.WallClock;
import io.coppice.parts.expression.Values.StringsBuilder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * A pattern for reading times, with MySQL's specifiers or Joda's letters. Both become the same
 * fields. Immutable.
 */
final class TimePattern {
  private static final Map<Character, String> MYSQL = mysql();

  /**
   * A run of one of Joda's letters, or a literal byte.
   *
   * @param count of the letters; 0 for a literal
   * @param least digits of a number
   * @param most digits of a number
   * @param plain whether it is a number that is the value of its letter as it stands
   */
  private record Field(char letter, int count, int least, int most, boolean plain) {
    Field(char letter, int count, int least, int most) {
      this(
          letter,
          count,
          least,
          most,
          count > 0
              && (letter == 'M'
                  ? count < 3
                  : letter == 'y' ? count != 2 : "dDwehHKkms".indexOf(letter) >= 0));
    }
  }

  private final List<Field> fields = new ArrayList<>();
  private final boolean joda;

  /** A specifier as Joda's letters. {@code _} before a letter stands for an optional blank. */
  private static Map<Character, String> mysql() {
    String specifiers =
        "a=EEE|b=MMM|c=M|C=CC|d=dd|D=MM/dd/yy|e=_d|f=SSSSSS|F=yyyy-MM-dd|g=xx|G=xxxx|h=hh|H=HH|i=mm|I=hh|j=DDD|k=H|l=h"
            + "|m=MM|M=MMMM|n=\n|p=a|r=hh:mm a|R=HH:mm|s=ss|S=ss|t=\t|T=HH:mm:ss|u=e|V=ww|w=c|W=EEEE|y=yy|Y=yyyy|z=Z|%=%";
    Map<Character, String> all = new HashMap<>();
    for (String entry : specifiers.split("\\|", -1)) {
      all.put(entry.charAt(0), entry.substring(2));
    }
    return all;
  }

  TimePattern(Call call, String pattern, boolean joda) {
    this.joda = joda;
    if (joda) {
      addLetters(call, pattern);
      return;
    }
    for (int i = 0; i < pattern.length(); i++) {
      if (pattern.charAt(i) != '%') {
        fields.add(new Field(pattern.charAt(i), 0, 0, 0));
      } else if (++i < pattern.length() && MYSQL.containsKey(pattern.charAt(i))) {
        addLetters(call, MYSQL.get(pattern.charAt(i)));
      } else {
        throw EngineException.of(
            i < pattern.length() && "QUvxX".indexOf(pattern.charAt(i)) >= 0
                ? ErrorCode.NOT_IMPLEMENTED
                : ErrorCode.BAD_ARGUMENTS,
            "function %s: the format has an unsupported specifier at position %d",
            call.name(),
            i);
      }
    }
  }

  private void addLetters(Call call, String pattern) {
    boolean quoted = false;
    for (int i = 0; i < pattern.length(); i++) {
      char c = pattern.charAt(i);
      if (c == '\'' && !pattern.startsWith("''", i)) {
        quoted = !quoted;
      } else if (quoted || !(ByteScans.isLetter(c) || (c == '_' && !joda))) {
        fields.add(new Field(c, 0, 0, 0));
        i += c == '\'' ? 1 : 0;
      } else if (joda && "GCYxweEyDMdaKhHkmsSzZ".indexOf(c) < 0) {
        throw EngineException.of(
            ErrorCode.NOT_IMPLEMENTED,
            "function %s: the format has the letter %s, which is not supported; put literal"
                + " text in single quotes",
            call.name(),
            c);
      } else {
        int count = 1;
        for (; i + 1 < pattern.length() && pattern.charAt(i + 1) == c; i++) {
          count++;
        }
        int usual = "yYx".indexOf(c) >= 0 ? 4 : c == 'D' ? 3 : c == 'e' || c == 'c' ? 1 : 2;
        fields.add(
            new Field(
                c,
                count,
                joda || c == 'S' ? 1 : count,
                (c == 'S' || (!joda && count > 1)) ? count : Math.max(count, usual)));
      }
    }
    if (quoted) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS, "function %s: a quote of the format is not closed", call.name());
    }
  }

  /** The digits of the fraction of a second. */
  int scale() {
    return fields.stream()
        .filter(field -> field.letter == 'S')
        .mapToInt(Field::count)
        .max()
        .orElse(0);
  }

  /** Prints a time by Joda's rules. */
  void print(WallClock clock, long time, int scale, String zone, StringsBuilder out) {
    long day = clock.day(time);
    int ymd = Calendar.ymd(day);
    int second = clock.secondOfDay(time);
    int hour = second / 3600;
    for (Field field : fields) {
      long number =
          field.count == 0
              ? -1
              : switch (field.letter) {
                case 'C' -> Calendar.year(ymd) / 100;
                case 'y', 'Y' -> field.count == 2 ? Calendar.year(ymd) % 100 : Calendar.year(ymd);
                case 'x' -> Calendar.isoWeek(day) >> 6;
                case 'w' -> Calendar.isoWeek(day) & 63;
                case 'e' -> Calendar.dayOfWeek(day);
                case 'D' -> Calendar.dayOfYear(day);
                case 'M' -> field.count < 3 ? Calendar.month(ymd) : -1;
                case 'd' -> Calendar.day(ymd);
                case 'K' -> hour % 12;
                case 'h' -> (hour + 11) % 12 + 1;
                case 'H' -> hour;
                case 'k' -> (hour + 23) % 24 + 1;
                case 'm' -> second / 60 % 60;
                case 's' -> second % 60;
                default -> -1;
              };
      if (number >= 0) {
        out.putPadded(number, field.count);
      } else if (field.count == 0) {
        out.put(field.letter);
      } else {
        int letters = field.count < 4 ? 3 : Integer.MAX_VALUE;
        int offset = clock.calendar.offset(clock.second(time));
        out.put(
            switch (field.letter) {
              case 'G' -> field.count < 4 ? "AD" : "Anno Domini";
              case 'E' -> cut(TimeFormat.WEEKDAYS.get(Calendar.dayOfWeek(day) - 1), letters);
              case 'M' -> cut(TimeFormat.MONTHS.get(Calendar.month(ymd) - 1), letters);
              case 'a' -> hour < 12 ? "AM" : "PM";
              case 'S' ->
                  (Long.toString(NumberLimits.power10(scale).longValue() + clock.fraction(time))
                              .substring(1)
                          + "0".repeat(field.count))
                      .substring(0, field.count);
              case 'Z' ->
                  (offset < 0 ? "-" : "+")
                      + Integer.toString(
                              10_000 + Math.abs(offset) / 3600 * 100 + Math.abs(offset) / 60 % 60)
                          .substring(1);
              default -> zone;
            });
      }
    }
  }

  private static String cut(String name, int letters) {
    return name.substring(0, Math.min(letters, name.length()));
  }

  /** Reads one text after the other. Confined to one thread. */
  final class Reader {
    private static final int UNSET = Integer.MIN_VALUE;

    private final Field[] steps = fields.toArray(Field[]::new);

    /** The value of each letter. Each text that fits sets the same letters. */
    private final int[] values = new int[128];

    private final Calendar usualCalendar;
    private Calendar calendar;
    private byte[] text;
    private int at;
    private int to;
    private boolean valid;

    /** The time of the last text, in seconds since 1970 and nanoseconds. */
    long second;

    long nanos;

    Reader(Calendar calendar) {
      this.usualCalendar = calendar;
      Arrays.fill(values, UNSET);
    }

    /** Reads a text; false if it does not fit the pattern or is no valid time. */
    boolean read(byte[] bytes, int from, int end) {
      text = bytes;
      at = from;
      to = end;
      valid = true;
      nanos = 0;
      calendar = usualCalendar;
      for (int i = 0; i < steps.length && valid; i++) {
        Field field = steps[i];
        if (field.count == 0) {
          valid = skip(field.letter);
        } else if (field.plain) {
          values[field.letter] = number(field.least, field.most);
        } else {
          read(field);
        }
      }
      return valid && at == to && combine();
    }

    private boolean skip(int wanted) {
      boolean there = at < to && (text[at] & 0xFF) == wanted;
      at += there ? 1 : 0;
      return there;
    }

    private int number(int least, int most) {
      int next = at;
      int end = Math.min(to, next + Math.min(most, 9));
      int number = 0;
      for (; next < end && ByteScans.isDigit(text[next]); next++) {
        number = number * 10 + text[next] - '0';
      }
      valid &= next - at >= least;
      at = next;
      return number;
    }

    /** The index of a name, from 1, of which so many letters are written in any case. */
    private int name(List<String> names, int letters) {
      for (int i = 0; i < names.size(); i++) {
        String name = cut(names.get(i), letters);
        int same = 0;
        while (same < name.length()
            && at + same < to
            && (text[at + same] | 0x20) == (name.charAt(same) | 0x20)) {
          same++;
        }
        if (same == name.length()) {
          at += same;
          return i + 1;
        }
      }
      valid = false;
      return 0;
    }

    /** Joda's short name of a month may also be the whole name. */
    private int month(int letters) {
      int month = name(TimeFormat.MONTHS, letters);
      if (valid && joda && letters == 3) {
        byte[] rest = ByteScans.ascii(TimeFormat.MONTHS.get(month - 1).substring(3));
        at += ByteScans.startsWith(text, at, to, rest) ? rest.length : 0;
      }
      return month;
    }

    private void read(Field field) {
      int start = at;
      int letters = field.count < 4 ? 3 : Integer.MAX_VALUE;
      switch (field.letter) {
        case '_' -> skip(' ');
        case 'G' -> name(List.of("AD"), 2);
        case 'a' -> values['a'] = name(List.of("AM", "PM"), 2);
        case 'E' -> values['e'] = name(TimeFormat.WEEKDAYS, letters);
        case 'M' -> values['M'] = month(letters);
        case 'c' -> values['e'] = (number(1, 1) + 6) % 7 + 1;
        case 'C' -> values['y'] = 100 * number(field.least, field.most);
        case 'S' ->
            nanos =
                number(field.least, field.most)
                    * NumberLimits.power10(9 - (at - start)).longValue();
        case 'y', 'Y', 'x' -> {
          int year = number(field.least, field.most);
          values[field.letter == 'x' ? 'x' : 'y'] =
              field.count == 2 && at - start == 2 ? year + (year < 70 ? 2000 : 1900) : year;
        }
        case 'Z' -> {
          int sign = skip('-') ? -1 : 1;
          valid = sign < 0 || skip('+');
          int hours = number(2, 2);
          int minutes = number(2, 2);
          valid &= hours < 24 && minutes < 60;
          values['Z'] = sign * (hours * 3600 + minutes * 60);
        }
        case 'z' -> {
          String zone = new String(text, at, to - at, StandardCharsets.UTF_8);
          at = to;
          try {
            calendar = Calendar.of(Types.checkedZone(zone));
          } catch (EngineException e) {
            valid = false;
          }
        }
        default -> throw new AssertionError(field);
      }
    }

    /** The value of a letter, which must lie within bounds. */
    private int get(char letter, int least, int most, int otherwise) {
      valid &= values[letter] == UNSET || (values[letter] >= least && values[letter] <= most);
      return values[letter] == UNSET || !valid ? otherwise : values[letter];
    }

    private boolean combine() {
      int year = get('y', 1900, 2299, 1970);
      int month = get('M', 1, 12, 1);
      long day = Calendar.days(year, month, get('d', 1, Calendar.daysInMonth(year, month), 1));
      int weekday = get('e', 1, 7, 1);
      if (values['D'] != UNSET) {
        day = Calendar.days(year, 1, 1) + get('D', 1, 337 + Calendar.daysInMonth(year, 2), 1) - 1;
      } else if (values['d'] == UNSET
          && (values['w'] != UNSET || values['x'] != UNSET || values['e'] != UNSET)) {
        day =
            Calendar.monday(Calendar.days(get('x', 1900, 2299, year), 1, 4))
                + 7L * (get('w', 1, 53, 1) - 1)
                + weekday
                - 1;
      }
      boolean halfDay = values['h'] != UNSET || values['K'] != UNSET;
      int hour =
          halfDay
              ? get('h', 1, 12, get('K', 0, 11, 0)) % 12 + (values['a'] == 2 ? 12 : 0)
              : get('H', 0, 23, get('k', 1, 24, 0) % 24);
      long local = day * 86_400 + hour * 3600L + get('m', 0, 59, 0) * 60L + get('s', 0, 59, 0);
      second = values['Z'] == UNSET ? calendar.utc(local) : local - values['Z'];
      return valid;
    }
  }
}
