package io.coppice.parts.value;

import io.coppice.base.bytes.Memory;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.text.ByteText;
import io.coppice.language.text.Identifiers;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import java.time.Year;
import java.time.ZoneId;
import java.util.Arrays;

/**
 * Reads Date, Date32, DateTime, DateTime64, Time and Time64 from text, for formats and functions.
 *
 * <p>Dates and times have the forms of ClickHouse's {@code best_effort}: {@code 2024-03-04
 * 10:15:00.5+01}, {@code 20240304T101500Z}, {@code Mon, 4 Mar 2024 10:15 PM GMT}, {@code
 * 04.03.2024}, and seconds, milliseconds, microseconds or nanoseconds since 1970. Unlike
 * ClickHouse, it refuses a day that does not exist, a text without a year, and {@code 03/04/2024}
 * unless the order is stated. {@code 0000-00-00} stands for 1970-01-01, as old servers print it.
 *
 * <p>A time that a change of clocks skips has the offset after the change, and one that comes twice
 * has the offset before it. Digits finer than the type's scale are cut off.
 *
 * <p>Immutable; any thread may use it.
 */
public final class TimeParser {
  /** Which number comes first in {@code 03/04/2024}. */
  public enum DayOrder {
    UNKNOWN,
    DAY_FIRST,
    MONTH_FIRST
  }

  /** What may be lost of a valid date or time. */
  public enum Loss {
    /** Nothing: what the type cannot hold is an error. */
    NONE,
    /** The time of day, when a date is read. */
    TIME_OF_DAY,
    /** Also the value itself: what lies outside the type becomes its first or last value. */
    RANGE
  }

  private static final int MAX_BYTES = 100;
  private static final long DAY_SECONDS = 86_400;
  private static final int NO_DAY = Integer.MIN_VALUE;
  private static final int NANO_DIGITS = 9;

  /** By how many days each month exceeds 28, in two bits each. */
  private static final int MORE_DAYS = 0x3BBEECC;

  private static final long[] POWERS = {
    1, 10, 100, 1000, 10_000, 100_000, 1_000_000, 10_000_000, 100_000_000, 1_000_000_000
  };

  private final DataType type;
  private final DayOrder order;
  private final Loss loss;
  private final boolean date;
  private final boolean timeOfDay;
  private final int scale;
  private final long least;
  private final long most;
  private final ZoneOffsets offsets;
  private final boolean later;

  /** Called in place of an error, or null. */
  private final Runnable onRefusal;

  /**
   * A parser for one of the types of dates and times.
   *
   * @param zone of times whose text and type name none
   */
  public TimeParser(DataType type, ZoneId zone, DayOrder order, Loss loss) {
    this(type, ZoneOffsets.of(type.zone().map(ZoneId::of).orElse(zone)), false, order, loss, null);
  }

  private TimeParser(
      DataType type,
      ZoneOffsets offsets,
      boolean later,
      DayOrder order,
      Loss loss,
      Runnable onRefusal) {
    this.later = later;
    this.offsets = offsets;
    this.onRefusal = onRefusal;
    this.type = type;
    this.order = order;
    this.loss = loss;
    date = type.isDateOrDate32();
    timeOfDay = type.isTimeOrTime64();
    scale = type.scale();

    if (date) {
      least = type == PlainType.DATE ? 0 : days(1900, 1, 1);
      most = type == PlainType.DATE ? 0xFFFF : days(2299, 12, 31);
    } else {
      least = type.isDateTime() ? 0 : Long.MIN_VALUE;
      most = type.isDateTime() ? 0xFFFFFFFFL : Long.MAX_VALUE;
    }
  }

  /**
   * This parser, but for invalid text it runs an action and returns 0. That is far cheaper than an
   * exception.
   */
  public TimeParser lenient(Runnable onRefusal) {
    return new TimeParser(type, offsets, later, order, loss, onRefusal);
  }

  /** This parser, but a skipped or a repeated time is the later instant, as in standard SQL. */
  public TimeParser preferringLater() {
    return new TimeParser(type, offsets, true, order, loss, onRefusal);
  }

  private int offsetAt(long local) {
    return later ? offsets.atLaterLocal(local) : offsets.atLocal(local);
  }

  /**
   * The stored value of the text [from, to): days since 1970, or ticks of the type's scale.
   *
   * @throws EngineException CANNOT_PARSE_DATE, CANNOT_PARSE_DATETIME,
   *     VALUE_IS_OUT_OF_RANGE_OF_DATA_TYPE, DECIMAL_OVERFLOW
   */
  public long parse(byte[] bytes, int from, int to) {
    long value =
        date ? day(bytes, from, to) : timeOfDay ? span(bytes, from, to) : time(bytes, from, to);
    return value >= least && value <= most ? value : outside(value, bytes, from, to);
  }

  private long outside(long value, byte[] bytes, int from, int to) {
    if (loss == Loss.RANGE) {
      return Math.max(least, Math.min(most, value));
    }
    String range =
        type == PlainType.DATE
            ? "a Date from 1970-01-01 to 2149-06-06 (Date32 and DateTime64 hold more)"
            : date
                ? "a Date32 from 1900-01-01 to 2299-12-31 (DateTime64 holds more)"
                : "a DateTime from 1970-01-01 to 2106-02-07 in UTC (DateTime64 holds more)";
    return wrong(ErrorCode.VALUE_IS_OUT_OF_RANGE_OF_DATA_TYPE, range, bytes, from, to);
  }

  private long day(byte[] bytes, int from, int to) {
    int plain = to - from == 10 ? plainDay(bytes, from) : NO_DAY;
    return plain != NO_DAY ? plain : anyDay(bytes, from, to);
  }

  private long anyDay(byte[] bytes, int from, int to) {
    TimeFields fields = fields(bytes, from, to);
    if (fields == null) {
      return 0;
    }
    boolean timed = fields.hour > 0 || fields.minute > 0 || fields.second > 0 || fields.nanos > 0;
    if (fields.day < 0 || (timed && loss == Loss.NONE)) {
      return malformed(bytes, from, to);
    }
    return isZero(fields) ? 0 : days(fields.year, fields.month, fields.day);
  }

  /** The day of the ten bytes YYYY-MM-DD, which is how nearly all dates are written. */
  private static int plainDay(byte[] bytes, int from) {
    long head = Memory.getLong(bytes, from) ^ 0x2D30302D30303030L;
    if (((head & 0xFFF0F0FFF0F0F0F0L) | ((head + 0x0006060006060606L) & 0xF0F0F0F0F0F0F0F0L))
        != 0) {
      return NO_DAY;
    }
    long pairs = head * 10 + (head >>> 8);
    int year = (int) (pairs & 0xFF) * 100 + (int) (pairs >>> 16 & 0xFF);
    int month = (int) (pairs >>> 40 & 0xFF);
    int day = twoDigits(bytes, from + 8);
    return exists(year, month, day) ? days(year, month, day) : NO_DAY;
  }

  /** The number of two digits; more than 99 if they are none. */
  private static int twoDigits(byte[] bytes, int at) {
    return digit(bytes[at]) && digit(bytes[at + 1])
        ? (bytes[at] - '0') * 10 + bytes[at + 1] - '0'
        : 100;
  }

  private static boolean exists(int year, int month, int day) {
    return month >= 1
        && month <= 12
        && day >= 1
        && (day <= 28 + (MORE_DAYS >>> 2 * month & 3) || (day == 29 && Year.isLeap(year)));
  }

  /** Days since 1970, counted in years that begin with March, from the year -400 on. */
  private static int days(int year, int month, int day) {
    int early = (month - 3) >> 31;
    int years = year + 400 + early;
    return years * 365
        + years / 4
        - years / 100
        + years / 400
        + (153 * (month - 3 + (early & 12)) + 2) / 5
        + day
        - 1
        - TextBytes.DAYS_BEFORE_1970;
  }

  private long time(byte[] bytes, int from, int to) {
    if (to - from >= 19 && (bytes[from + 10] == ' ' || bytes[from + 10] == 'T')) {
      // nearly always YYYY-MM-DD hh:mm:ss, perhaps with a fraction and Z
      int day = plainDay(bytes, from);
      int clock = plainClock(bytes, from + 11);
      boolean utc = to - from > 19 && bytes[to - 1] == 'Z';
      int nanos = fractionToEnd(bytes, from + 19, utc ? to - 1 : to);
      if (day != NO_DAY && clock >= 0 && nanos >= 0) {
        long local = day * DAY_SECONDS + clock;
        return ticks(utc ? local : local - offsetAt(local), nanos, bytes, from, to);
      }
    }
    return anyTime(bytes, from, to);
  }

  private long anyTime(byte[] bytes, int from, int to) {
    if (from < to && bytes[from] == '-' && type.isDateTime64()) {
      return before1970(bytes, from, to);
    }
    int run = digits(bytes, from, to);
    int nanos = fractionToEnd(bytes, from + run, to);
    if ((run == 9 || run == 10) && nanos >= 0) {
      return ticks(number(bytes, from, from + run), nanos, bytes, from, to);
    }
    if ((run == 13 || run == 16 || run == 19) && from + run == to) {
      return ticks(
          number(bytes, from, from + 10), nanos(bytes, from + 10, run - 10), bytes, from, to);
    }
    TimeFields fields = fields(bytes, from, to);
    if (fields == null || isZero(fields)) {
      return 0; // in every zone
    }
    long local =
        days(fields.year, Math.abs(fields.month), Math.abs(fields.day)) * DAY_SECONDS
            + Math.max(0, fields.hour) * 3600L
            + fields.minute * 60L
            + fields.second;
    return ticks(
        local - (fields.hasOffset ? fields.offsetSeconds : offsetAt(local)),
        fields.nanos,
        bytes,
        from,
        to);
  }

  /** A negative number of seconds, perhaps with a fraction. */
  private long before1970(byte[] bytes, int from, int to) {
    int end = from + 1 + digits(bytes, from + 1, to);
    int nanos = fractionToEnd(bytes, end, to);
    if (end == from + 1 || end > from + 11 || nanos < 0) {
      return malformed(bytes, from, to);
    }
    return -ticks(number(bytes, from + 1, end), nanos, bytes, from, to);
  }

  /**
   * The fields of a date and time that exist. A month or a day that is left out is -1. Null if a
   * lenient parser has refused them.
   */
  private TimeFields fields(byte[] bytes, int from, int to) {
    TimeFields fields = new TimeFields(bytes, from, to, order);
    boolean read = to - from <= MAX_BYTES && fields.read();
    if (fields.ambiguous && onRefusal == null) {
      throw EngineException.of(
          date ? ErrorCode.CANNOT_PARSE_DATE : ErrorCode.CANNOT_PARSE_DATETIME,
          "%s is ambiguous: set date_time_input_format to 'best_effort' if the day comes first, or"
              + " to 'best_effort_us' if the month does; in an expression, use"
              + " parseDateTimeBestEffort or parseDateTimeBestEffortUS",
          shown(bytes, from, to));
    }
    // 24:00:00 is the end of a day, and second 60 is a leap second.
    boolean clock =
        fields.hour < 24
            ? fields.minute < 60 && fields.second <= 60
            : fields.hour == 24 && fields.minute == 0 && fields.second == 0 && fields.nanos == 0;
    if (!read
        || !clock
        || !(isZero(fields) || exists(fields.year, Math.abs(fields.month), Math.abs(fields.day)))) {
      malformed(bytes, from, to);
      return null;
    }
    return fields;
  }

  private static boolean isZero(TimeFields fields) {
    return fields.year == 0
        && fields.month == 0
        && fields.day == 0
        && fields.hour <= 0
        && fields.minute == 0
        && fields.second == 0
        && fields.nanos == 0;
  }

  private long ticks(long seconds, int nanos, byte[] bytes, int from, int to) {
    if (scale == 0) {
      return seconds;
    }
    try {
      // The first second of a type is there only in part.
      long borrowed = seconds < 0 ? 1 : 0;
      return Math.addExact(
          Math.multiplyExact(seconds + borrowed, POWERS[scale]),
          nanos / (int) POWERS[NANO_DIGITS - scale] - borrowed * POWERS[scale]);
    } catch (ArithmeticException e) {
      return wrong(
          ErrorCode.DECIMAL_OVERFLOW,
          "a time within the range of its DateTime64 (one with fewer digits after the second"
              + " holds more years)",
          bytes,
          from,
          to);
    }
  }

  /** A time of day or a span of up to 999 hours, also negative: {@code [-]hhh:mm:ss.fff}. */
  private long span(byte[] bytes, int from, int to) {
    int seconds = to - from >= 8 ? plainClock(bytes, from) : -1;
    int nanos =
        seconds < 0 || (type == PlainType.TIME && to - from > 8)
            ? -1
            : fractionToEnd(bytes, from + 8, to);
    return nanos >= 0 ? ticks(seconds, nanos, bytes, from, to) : anySpan(bytes, from, to);
  }

  /** The seconds of the eight bytes hh:mm:ss with less than 24 hours, or -1. */
  private static int plainClock(byte[] bytes, int from) {
    long digits = Memory.getLong(bytes, from) ^ 0x30303A30303A3030L;
    if (((digits & 0xF0F0FFF0F0FFF0F0L) | ((digits + 0x060A00060A000606L) & 0xF0F0F0F0F0F0F0F0L))
        != 0) {
      return -1;
    }
    long pairs = digits * 10 + (digits >>> 8);
    int hour = (int) pairs & 0xFF;
    return hour < 24
        ? hour * 3600 + (int) (pairs >>> 24 & 0xFF) * 60 + (int) (pairs >>> 48 & 0xFF)
        : -1;
  }

  private long anySpan(byte[] bytes, int from, int to) {
    boolean negative = from < to && bytes[from] == '-';
    int at = negative ? from + 1 : from;
    long seconds = 0;
    int fields = 0;
    while (true) {
      int count = digits(bytes, at, to);
      if (count == 0
          || count > (fields == 0 ? 3 : 2)
          || (fields > 0 && number(bytes, at, at + count) > 59)) {
        return malformed(bytes, from, to);
      }
      seconds = seconds * 60 + number(bytes, at, at + count);
      fields++;
      at += count;
      if (fields == 3 || at == to || bytes[at] != ':') {
        break;
      }
      at++;
    }
    int nanos = fractionToEnd(bytes, at, to);
    if (fields < 2 || nanos < 0 || (at < to && type == PlainType.TIME && loss == Loss.NONE)) {
      return malformed(bytes, from, to);
    }
    long ticks = ticks(seconds, nanos, bytes, from, to);
    return negative ? -ticks : ticks;
  }

  /** The nanoseconds of the rest of a text, if that is nothing or a point and digits; else -1. */
  private static int fractionToEnd(byte[] bytes, int at, int to) {
    if (at == to) {
      return 0;
    }
    int count = digits(bytes, at + 1, to);
    return bytes[at] == '.' && at + 1 + count == to ? nanos(bytes, at + 1, count) : -1;
  }

  private static int nanos(byte[] bytes, int from, int count) {
    int kept = Math.min(count, NANO_DIGITS);
    return (int) (number(bytes, from, from + kept) * POWERS[NANO_DIGITS - kept]);
  }

  private static boolean digit(byte b) {
    return b >= '0' && b <= '9';
  }

  private static int digits(byte[] bytes, int from, int to) {
    int at = from;
    while (at < to && digit(bytes[at])) {
      at++;
    }
    return at - from;
  }

  private static long number(byte[] bytes, int from, int to) {
    long value = 0;
    for (int i = from; i < to; i++) {
      value = value * 10 + bytes[i] - '0';
    }
    return value;
  }

  private long malformed(byte[] bytes, int from, int to) {
    return date
        ? wrong(ErrorCode.CANNOT_PARSE_DATE, "a date such as 2020-01-02", bytes, from, to)
        : wrong(
            ErrorCode.CANNOT_PARSE_DATETIME,
            timeOfDay ? "a time such as 03:04:05" : "a time such as 2020-01-02 03:04:05",
            bytes,
            from,
            to);
  }

  private long wrong(ErrorCode code, String expected, byte[] bytes, int from, int to) {
    if (onRefusal == null) {
      throw new EngineException(code, "expected " + expected + ", found " + shown(bytes, from, to));
    }
    onRefusal.run();
    return 0;
  }

  private static String shown(byte[] bytes, int from, int to) {
    int end = Math.min(to, from + MAX_BYTES);
    String text = ByteText.of(Arrays.copyOfRange(bytes, from, end));
    return from == to ? "nothing" : Identifiers.quoteString(end < to ? text + "…" : text);
  }
}
