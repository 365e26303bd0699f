package io.coppice.expression.call;

import io.coppice.expression.call.Function.MonotonicityRule;
import io.coppice.expression.scalar.Calendar;
import io.coppice.expression.scalar.NumberLimits;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Monotonicity;
import io.coppice.parts.expression.Values;
import java.time.LocalDate;
import java.util.Optional;

/**
 * Where functions of dates and times keep the order of their argument. They do not where a result
 * wraps round the end of its type, or where clocks are set back. Stateless.
 */
public final class TimeOrder {
  private static final long DAY = 86_400;

  /** The last second of a DateTime. */
  static final long LAST_DATE_TIME = 0xffffffffL;

  /** A day within each end of the years 0 to 9999. Beyond those, the parts of a date wrap round. */
  private static final long MIN_SECOND = LocalDate.of(0, 1, 2).toEpochDay() * DAY;

  private static final long MAX_SECOND = LocalDate.of(9999, 12, 31).toEpochDay() * DAY;

  private TimeOrder() {}

  /** A condition on the first and the last value of a range, in the units of their type. */
  public interface Ends {
    boolean hold(long low, long high);
  }

  /** Increasing on the ranges whose ends fulfil a condition; an open end is that of the type. */
  public static MonotonicityRule where(DataType type, Ends ends) {
    return (low, high) -> {
      boolean open = open(low) && open(high);
      return ends.hold(
              open(low) ? least(type) : value(low), open(high) ? greatest(type) : value(high))
          ? (open ? Monotonicity.INCREASING : Monotonicity.INCREASING_HERE)
          : Monotonicity.NONE;
    };
  }

  /** The rule of a function of the day: it holds while clocks are not set back across midnight. */
  public static MonotonicityRule ofDays(DataType type, Calendar calendar, MonotonicityRule rule) {
    if (!type.isInstant()) {
      return rule;
    }
    MonotonicityRule days =
        where(
            type,
            (low, high) ->
                seconds(low, type, calendar) >= MIN_SECOND
                    && seconds(high, type, calendar) <= MAX_SECOND
                    && keepsPeriods(DAY, low, high, type, calendar));
    return (low, high) -> days.on(low, high).monotonic() ? rule.on(low, high) : Monotonicity.NONE;
  }

  private static boolean open(Optional<Values> end) {
    return end.isEmpty() || end.get().isNull(0);
  }

  private static long value(Optional<Values> end) {
    return ((Values.Longs) end.orElseThrow()).values()[0];
  }

  private static long least(DataType type) {
    if (type == PlainType.DATE || type.isDateTime()) {
      return 0;
    }
    return type == PlainType.DATE32
        ? -25_567
        : Math.max(Long.MIN_VALUE / ticks(type), -25_568 * DAY) * ticks(type);
  }

  private static long greatest(DataType type) {
    if (type == PlainType.DATE || type.isDateTime()) {
      return type == PlainType.DATE ? 0xffff : LAST_DATE_TIME;
    }
    return type == PlainType.DATE32
        ? 120_529
        : Math.min(Long.MAX_VALUE / ticks(type), 120_531 * DAY) * ticks(type);
  }

  private static long ticks(DataType type) {
    return NumberLimits.power10(type.scale()).longValueExact();
  }

  /** Seconds since 1970 of a value; a date stands for its midnight. */
  public static long seconds(long value, DataType type, Calendar calendar) {
    return type.isDateOrDate32() ? calendar.startOfDay(value) : Math.floorDiv(value, ticks(type));
  }

  /** Whether the wall clock is never set back between two values. */
  public static boolean steady(long low, long high, DataType type, Calendar calendar) {
    return type.isDateOrDate32()
        || !calendar.setBack(seconds(low, type, calendar), seconds(high, type, calendar));
  }

  /** Whether the wall clock is never set back into an earlier period of so many seconds. */
  public static boolean keepsPeriods(
      long period, long low, long high, DataType type, Calendar calendar) {
    return !calendar.setBackAcross(
        period, seconds(low, type, calendar), seconds(high, type, calendar));
  }

  /** Whether the wall clock is neither set back nor forward between two values. */
  public static boolean sameOffset(long low, long high, DataType type, Calendar calendar) {
    long from = seconds(low, type, calendar);
    long to = seconds(high, type, calendar);
    return steady(low, high, type, calendar)
        && calendar.local(to) - calendar.local(from) == to - from;
  }

  /** Whether the seconds of both values fit a DateTime. */
  public static boolean inDateTime(long low, long high, DataType type, Calendar calendar) {
    return seconds(low, type, calendar) >= 0 && seconds(high, type, calendar) <= LAST_DATE_TIME;
  }
}
