package io.coppice.expression.scalar;

import java.math.BigInteger;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.zone.ZoneOffsetTransition;
import java.time.zone.ZoneRules;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Days to dates and back without objects, and the offsets of one time zone. Days count from
 * 1970-01-01; local seconds are seconds of the wall clock as if it were UTC.
 */
public final class Calendar {
  /** As far as ClickHouse's tables go. */
  public static final long MIN_DAY = -25567; // 1900-01-01

  public static final long MAX_DAY = 120529; // 2299-12-31

  private static final Map<String, Calendar> ZONES = new ConcurrentHashMap<>();

  /** The changes of clocks are indexed in steps of 2 to this power of seconds, which is 12 days. */
  private static final int STEP_BITS = 20;

  /** Well within the years that java.time has. */
  private static final long MAX_RULED_SECOND = 1L << 50;

  private static final long FIRST_INDEXED = (MIN_DAY - 400) * 86400;
  private static final int STEPS = (int) ((MAX_DAY - MIN_DAY + 800) * 86400 >> STEP_BITS);

  /** When each offset begins. The first is the least long, and the greatest long ends the last. */
  private final long[] starts;

  private final int[] offsets;

  /** For the times outside the tables. */
  private final ZoneRules rules;

  /** The offset in force at the start of each step, or -1 if the clocks change twice in it. */
  private final short[] steps;

  /** Tables of the days of a Date, and of the months from 1900 on, made when first used. */
  private static final class Tables {
    static final int FIRST_YEAR = 1900;
    static final int[] MONTH_STARTS = new int[400 * 12 + 1];
    static final int[] DATES = new int[1 << 16];

    static {
      MONTH_STARTS[0] = (int) MIN_DAY;
      for (int i = 1; i < MONTH_STARTS.length; i++) {
        int year = FIRST_YEAR + (i - 1) / 12;
        int month = (i - 1) % 12 + 1;
        MONTH_STARTS[i] = MONTH_STARTS[i - 1] + daysInMonth(year, month);
        fillMonth(DATES, MONTH_STARTS[i - 1], MONTH_STARTS[i], year << 9 | month << 5);
      }
    }
  }

  private static void fillMonth(int[] dates, int from, int to, int month) {
    for (int day = Math.max(from, 0); day < Math.min(to, dates.length); day++) {
      dates[day] = month | day - from + 1;
    }
  }

  private Calendar(ZoneRules rules) {
    this.rules = rules;
    if (rules.isFixedOffset()) {
      starts = new long[] {Long.MIN_VALUE, Long.MAX_VALUE};
      steps = new short[0];
      offsets = new int[] {rules.getOffset(Instant.EPOCH).getTotalSeconds()};
      return;
    }
    long[] times = new long[2048];
    int[] seconds = new int[2048];
    Instant at = Instant.ofEpochSecond(MIN_DAY * 86400 - 86400L * 366);
    Instant end = Instant.ofEpochSecond((MAX_DAY + 366) * 86400);
    times[0] = Long.MIN_VALUE;
    seconds[0] = rules.getOffset(at).getTotalSeconds();
    int count = 1;
    while (count < times.length) {
      ZoneOffsetTransition next = rules.nextTransition(at);
      if (next == null || next.getInstant().isAfter(end)) {
        break;
      }
      times[count] = next.toEpochSecond();
      seconds[count] = next.getOffsetAfter().getTotalSeconds();
      count++;
      at = next.getInstant();
    }
    starts = Arrays.copyOf(times, count + 1);
    starts[count] = Long.MAX_VALUE;
    offsets = Arrays.copyOf(seconds, count);
    steps = new short[STEPS];
    for (int step = 0, index = 0; step < STEPS; step++) {
      long start = FIRST_INDEXED + ((long) step << STEP_BITS);
      while (starts[index + 1] <= start) {
        index++;
      }
      boolean twice = index + 2 < starts.length && starts[index + 2] < start + (1 << STEP_BITS);
      steps[step] = (short) (twice ? -1 : index);
    }
  }

  public static Calendar of(String zone) {
    return ZONES.computeIfAbsent(
        zone,
        name ->
            new Calendar(
                name.equals("UTC") ? ZoneOffset.UTC.getRules() : ZoneId.of(name).getRules()));
  }

  /** Whether every offset of the zone since 1970 is a multiple of {@code seconds}. */
  public boolean offsetsAreMultiplesOf(int seconds) {
    return Arrays.stream(offsets, index(0), offsets.length)
        .allMatch(offset -> offset % seconds == 0);
  }

  /** Seconds to add to UTC at {@code second}. */
  public int offset(long second) {
    if (steps.length == 0) {
      return offsets[0];
    }
    return isInTables(second)
        ? offsets[index(second)]
        : rules.getOffset(instant(second)).getTotalSeconds();
  }

  private static boolean isInTables(long second) {
    return second >= MIN_DAY * 86400 && second < MAX_DAY * 86400;
  }

  private static Instant instant(long second) {
    return Instant.ofEpochSecond(Math.max(-MAX_RULED_SECOND, Math.min(MAX_RULED_SECOND, second)));
  }

  /** Which offset is in force at a moment. */
  private int index(long second) {
    long step = (second - FIRST_INDEXED) >>> STEP_BITS;
    int index = step < steps.length ? steps[(int) step] : -1;
    return index < 0 ? search(second) : index + (int) (Bits.less(second, starts[index + 1]) ^ 1);
  }

  private int search(long second) {
    int found = Arrays.binarySearch(starts, 0, offsets.length, second);
    return found >= 0 ? found : -found - 2;
  }

  public long local(long second) {
    return second + offset(second);
  }

  /**
   * The first moment whose wall clock shows {@code local}; a time that a change of clocks skips is
   * taken with the offset after the change, as ClickHouse does.
   */
  public long utc(long local) {
    if (steps.length == 0) {
      return local - offsets[0];
    }
    // Changes are days apart: one lies between a day before and a day after, or none.
    int before = offset(local - 86400 - offsets[0]);
    int after = offset(local + 86400 - offsets[0]);
    long early = local - before;
    return before == after || early + offset(early) == local ? early : local - after;
  }

  /**
   * The last moment whose wall clock shows {@code local}; a time that a change of clocks skips is
   * taken with the offset before the change, as standard SQL does.
   */
  public long laterUtc(long local) {
    return local - offset(local - offset(local + 86400));
  }

  public boolean isUtc() {
    return steps.length == 0 && offsets[0] == 0;
  }

  /**
   * As {@link #utc}, but for a time that a change of clocks skips it is the moment of that change.
   */
  public long notBefore(long local) {
    long early = utc(local);
    return local(early) == local ? early : changeAfter(early);
  }

  /**
   * The moment at which a day begins: after a change of clocks that skips its midnight; of two
   * midnights the second if a piece of the day before lies between them.
   */
  public long startOfDay(long day) {
    long local = day * 86400;
    if (steps.length == 0) {
      return local - offsets[0];
    }
    int index = index(local - 3 * 86400);
    return isInTables(local) && local + 3 * 86400 < starts[index + 1]
        ? local - offsets[index]
        : midnightNearChange(local);
  }

  private long midnightNearChange(long local) {
    long early = utc(local);
    long late = local - offset(early + 86400);
    if (local(early) != local) {
      return changeAfter(early);
    }
    boolean twice = late > early && local(late) == local;
    return twice && changeAfter(early) < late ? late : early;
  }

  /** The first change of clocks after a moment. */
  private long changeAfter(long second) {
    ZoneOffsetTransition next = rules.nextTransition(instant(second));
    return next == null ? Long.MAX_VALUE : next.toEpochSecond();
  }

  public static long floorDay(long second) {
    return Math.floorDiv(second, 86400L);
  }

  /** Year, month and day of a day in one number: {@code year << 9 | month << 5 | day}. */
  public static int ymd(long day) {
    return day >>> 16 == 0 ? Tables.DATES[(int) day] : computedYmd(day);
  }

  private static int computedYmd(long day) {
    long z = day + 719468;
    long era = Math.floorDiv(z, 146097L);
    long doe = z - era * 146097;
    long yoe = (doe - doe / 1460 + doe / 36524 - doe / 146096) / 365;
    long doy = doe - (365 * yoe + yoe / 4 - yoe / 100);
    long mp = (5 * doy + 2) / 153;
    int d = (int) (doy - (153 * mp + 2) / 5 + 1);
    int m = (int) (mp < 10 ? mp + 3 : mp - 9);
    int y = (int) (yoe + era * 400 + (m <= 2 ? 1 : 0));
    return y << 9 | m << 5 | d;
  }

  public static int year(int ymd) {
    return ymd >> 9;
  }

  public static int month(int ymd) {
    return ymd >> 5 & 15;
  }

  public static int day(int ymd) {
    return ymd & 31;
  }

  public static long days(long year, int month, int day) {
    return year >= Tables.FIRST_YEAR && year < Tables.FIRST_YEAR + 400 && month >= 1 && month <= 12
        ? Tables.MONTH_STARTS[(int) (year - Tables.FIRST_YEAR) * 12 + month - 1] + (day - 1L)
        : computedDays(year, month, day);
  }

  private static long computedDays(long year, int month, int day) {
    long y = month <= 2 ? year - 1 : year;
    long era = Math.floorDiv(y, 400L);
    long yoe = y - era * 400;
    long doy = (153L * (month + (month > 2 ? -3 : 9)) + 2) / 5 + day - 1;
    long doe = yoe * 365 + yoe / 4 - yoe / 100 + doy;
    return era * 146097 + doe - 719468;
  }

  public static int daysInMonth(int year, int month) {
    if (month == 2) {
      return year % 4 == 0 && (year % 100 != 0 || year % 400 == 0) ? 29 : 28;
    }
    return 31 - ((1 << 4 | 1 << 6 | 1 << 9 | 1 << 11) >> month & 1);
  }

  /** {@code months} later, the day cut to the month's last. */
  public static long addMonths(long day, long months) {
    int ymd = ymd(day);
    long total = year(ymd) * 12L + month(ymd) - 1 + months;
    long index = total - Tables.FIRST_YEAR * 12;
    if (index >= 0 && index < Tables.MONTH_STARTS.length - 1) {
      return Math.min(
              Tables.MONTH_STARTS[(int) index] + day(ymd), Tables.MONTH_STARTS[(int) index + 1])
          - 1L;
    }
    return computedMonth(total, ymd);
  }

  private static long computedMonth(long total, int ymd) {
    int year = (int) Math.floorDiv(total, 12L);
    int month = (int) Math.floorMod(total, 12L) + 1;
    return days(year, month, Math.min(day(ymd), daysInMonth(year, month)));
  }

  /** 1 for Monday to 7. */
  public static int dayOfWeek(long day) {
    return (int) Math.floorMod(day + 3, 7L) + 1;
  }

  public static long monday(long day) {
    return day - Math.floorMod(day + 3, 7L);
  }

  public static int dayOfYear(long day) {
    return (int) (day - days(year(ymd(day)), 1, 1) + 1);
  }

  /** ISO 8601 year and week: {@code year << 6 | week}. */
  public static int isoWeek(long day) {
    long thursday = monday(day) + 3;
    int year = year(ymd(thursday));
    return year << 6 | (int) ((thursday - days(year, 1, 1)) / 7 + 1);
  }

  /**
   * Whether clocks are set back into an earlier period of so many seconds, after {@code from} and
   * not later than {@code to}. From 00:01 to 23:01 they are set back into an earlier day.
   */
  public boolean setBackAcross(long period, long from, long to) {
    for (int i = index(from) + 1; i < offsets.length && starts[i] <= to; i++) {
      if (Math.floorDiv(starts[i] + offsets[i], period)
          < Math.floorDiv(starts[i] - 1 + offsets[i - 1], period)) {
        return true;
      }
    }
    return setBackOutsideTables(period, from, to);
  }

  /** Later changes repeat each year at the same time of day, so two years stand for all. */
  private boolean setBackOutsideTables(long period, long from, long to) {
    if (steps.length == 0 || (isInTables(from) && isInTables(to))) {
      return false;
    }
    long late = Math.min(Math.max(from, MAX_DAY * 86400), MAX_RULED_SECOND / 2);
    long inDay = BigInteger.valueOf(period).gcd(BigInteger.valueOf(86400)).longValue();
    return setBackByRules(period, from, Math.min(to, MIN_DAY * 86400))
        || setBackByRules(inDay, late, Math.min(to, late + 2 * 366 * 86400));
  }

  private boolean setBackByRules(long period, long from, long to) {
    for (long at = changeAfter(from); at <= to; at = changeAfter(at)) {
      if (Math.floorDiv(local(at), period) < Math.floorDiv(local(at - 1), period)) {
        return true;
      }
    }
    return false;
  }

  /** Whether clocks are set back after {@code from} and not later than {@code to}, in seconds. */
  public boolean setBack(long from, long to) {
    int at = Arrays.binarySearch(starts, from);
    for (int i = Math.max(1, at >= 0 ? at + 1 : -at - 1);
        i < offsets.length && starts[i] <= to;
        i++) {
      if (offsets[i] < offsets[i - 1]) {
        return true;
      }
    }
    return setBackOutsideTables(1, from, to);
  }
}
