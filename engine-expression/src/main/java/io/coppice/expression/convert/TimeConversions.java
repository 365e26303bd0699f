package io.coppice.expression.convert;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Call;
import io.coppice.expression.scalar.Bits;
import io.coppice.expression.scalar.Calendar;
import io.coppice.expression.scalar.Divisor;
import io.coppice.expression.scalar.NumberLimits;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.scalar.WallClock;
import io.coppice.expression.vector.Choices;
import io.coppice.expression.vector.Loops;
import io.coppice.expression.vector.NumberColumns;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.DateTime64Type;
import io.coppice.language.type.DataType.DecimalType;
import io.coppice.language.type.DataType.IntervalType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import java.math.BigInteger;
import java.util.function.LongUnaryOperator;

/** Dates and times to each other and to numbers. */
public final class TimeConversions {
  /** Also the bits of a DateTime: what does not fit wraps, as ClickHouse has it by default. */
  private static final long LAST_SECOND = 0xffffffffL;

  private static final long FIRST_SECOND = -62167219200L;
  private static final long LAST_OF_9999 = 253402300799L;

  /** 999:59:59, the last time of day that ClickHouse has. */
  public static final long LAST_OF_DAY_TIME = 3599999;

  private static final long DAY_BITS = 0xffff;

  private TimeConversions() {}

  static Values convert(Values values, DataType from, DataType to, Call call) {
    if (to.isTimeOrTime64() && !from.isDateOrDate32()) {
      return onClock(values, from, to, call);
    }
    if (!to.isDateOrInstant()) {
      return toNumber(values, from, to, call);
    }
    if (!from.isDateOrInstant()) {
      return fromNumber(values, from, to, call);
    }
    Values converted =
        to.isDateTime64()
            ? toTicks(values, from, to, call)
            : Loops.longs(values, to, toWhole(from, to, call));
    return converted.withNulls(values.nulls());
  }

  /** The time of day that a clock shows in the zone of an instant. */
  private static Values onClock(Values values, DataType from, DataType to, Call call) {
    WallClock clock = new WallClock(from, calendar(from, call));
    long given = Divisor.ofScale(from.scale()).value;
    long wanted = Divisor.ofScale(to.scale()).value;
    return Loops.longs(
            values,
            to,
            t ->
                Math.floorMod(clock.calendar.local(clock.second(t)), 86400L) * wanted
                    + Math.floorMod(t, given) * wanted / given)
        .withNulls(values.nulls());
  }

  /** A date or time as days or as seconds, which then wrap round in their type. */
  private static LongUnaryOperator toWhole(DataType from, DataType to, Call call) {
    if (from.isDateOrDate32()) {
      Calendar target = calendar(to, call);
      long missing =
          from == PlainType.DATE ? 86400 : 0; // east of Greenwich, the first day is not there
      return to.isDateOrDate32()
          ? day -> day
          : day -> {
            long second = target.startOfDay(day);
            return second + (second >> 63 & missing);
          };
    }
    WallClock clock = new WallClock(from, calendar(from, call));
    if (to == PlainType.DATE && from.scale() > 0) {
      Divisor ticks =
          Divisor.ofScale(from.scale()); // only here ClickHouse cuts the fraction towards 1970
      return t -> Calendar.floorDay(clock.calendar.local(ticks.truncated(t)));
    }
    return to.isDateOrDate32() ? clock::day : clock::second;
  }

  /** A date that the ticks do not reach gives their end, and so does what lies under NULL. */
  private static Values toTicks(Values values, DataType from, DataType to, Call call) {
    WallClock clock = new WallClock(from, calendar(to, call));
    long perSecond = NumberLimits.power10(to.scale()).longValueExact();
    long least = Long.MIN_VALUE / perSecond;
    long most = Long.MAX_VALUE / perSecond;
    LongUnaryOperator clamped = t -> Bits.max(least, Bits.min(most, clock.second(t))) * perSecond;
    if (from.isDateOrDate32()) {
      return Loops.longs(values, to, clamped);
    }
    Divisor power = Divisor.ofScale(Math.abs(to.scale() - from.scale()));
    Values ticks =
        Loops.longs(
            Choices.zerosUnderNull(values),
            to,
            to.scale() >= from.scale() ? t -> finer(t, power.value, to) : power::floor);
    return values.nulls() == null
        ? ticks
        : Conversions.constantLike(
            Choices.choose(values.nulls(), Loops.longs(values, to, clamped), ticks, values.size()),
            values);
  }

  /** Ticks in a finer unit. */
  public static long finer(long ticks, long factor, DataType to) {
    if (Math.multiplyHigh(ticks, factor) != (ticks * factor) >> 63) {
      throw overflow(to);
    }
    return ticks * factor;
  }

  public static EngineException overflow(DataType type) {
    return EngineException.of(
        ErrorCode.DECIMAL_OVERFLOW,
        "a time is outside the range of %s; a smaller scale holds more years, so use a type"
            + " with fewer digits after the second",
        type.text());
  }

  /**
   * Seconds, or a Time of any scale, as a Time or Time64. What lies beyond 999 hours gives the last
   * second.
   */
  static Values toTimeOfDay(Values values, DataType from, DataType to) {
    long perSecond = NumberLimits.power10(to.scale()).longValueExact();
    if (values instanceof Values.Longs && from.scale() == 0 && from != PlainType.UINT64) {
      return Loops.longs(
              Choices.zerosUnderNull(values),
              to,
              x -> Bits.max(-LAST_OF_DAY_TIME, Bits.min(LAST_OF_DAY_TIME, x)) * perSecond)
          .withNulls(values.nulls());
    }
    double[] seconds = NumberColumns.doubles(values, from).values();
    long[] out = new long[seconds.length];
    for (int i = 0; i < out.length; i++) {
      if (values.isNull(i) || Double.isNaN(seconds[i])) {
        continue;
      }
      out[i] =
          Math.abs(seconds[i]) >= LAST_OF_DAY_TIME + 1
              ? (long) Math.signum(seconds[i]) * LAST_OF_DAY_TIME * perSecond
              : NumberColumns.scaled(values, from, i, to.scale()).longValue();
    }
    return new Values.Longs(out, values.constant(), values.nulls());
  }

  /** Intervals in another unit, without a fraction. A month has the average length. */
  static Values intervals(Values.Longs values, IntervalType from, IntervalType to) {
    long[] out = new long[values.size()];
    for (int i = 0; i < out.length; i++) {
      BigInteger count =
          BigInteger.valueOf(values.isNull(i) ? 0 : values.values()[i])
              .multiply(nanos(from))
              .divide(nanos(to));
      if (count.bitLength() >= Long.SIZE) {
        throw EngineException.of(
            ErrorCode.DECIMAL_OVERFLOW,
            "%s is too large for %s; use a wider type",
            count,
            to.text());
      }
      out[i] = count.longValue();
    }
    return new Values.Longs(out, values.constant(), values.nulls());
  }

  private static BigInteger nanos(IntervalType type) {
    return BigInteger.valueOf(
        switch (type.unit()) {
          case NANOSECOND -> 1L;
          case MICROSECOND -> 1_000L;
          case MILLISECOND -> 1_000_000L;
          case SECOND -> 1_000_000_000L;
          case MINUTE -> 60_000_000_000L;
          case HOUR -> 3_600_000_000_000L;
          case DAY -> 86_400_000_000_000L;
          case WEEK -> 604_800_000_000_000L;
          case MONTH -> 2_629_746_000_000_000L;
          case QUARTER -> 7_889_238_000_000_000L;
          case YEAR -> 31_556_952_000_000_000L;
        });
  }

  public static Calendar calendar(DataType type, Call call) {
    return Calendar.of(type.zone().orElse(call.defaultZone()));
  }

  private static Values toNumber(Values values, DataType from, DataType to, Call call) {
    if (!to.isNumber()) {
      throw Conversions.impossible(from, to, call);
    }
    boolean fractional = to.isDecimal() || to.isFloat();
    DataType number =
        from.isDateTime64()
            ? new DecimalType(18, from.scale())
            : from == PlainType.DATE
                ? PlainType.UINT16
                : from == PlainType.DATE32 ? PlainType.INT32 : PlainType.UINT32;
    if (from.isDateTime64() && !fractional) {
      Divisor ticks = Divisor.ofScale(from.scale());
      long least = NumberLimits.minLong(to);
      long most = NumberLimits.maxLong(to);
      Values seconds = Loops.longs(values, PlainType.INT64, ticks::floor);
      Loops.longs(
          Choices.zerosUnderNull(seconds.withNulls(values.nulls())),
          PlainType.BOOL,
          second -> {
            if (second < least || second > most) {
              throw EngineException.of(
                  ErrorCode.DECIMAL_OVERFLOW,
                  "%s: a time of %s seconds since 1970, of type %s, is outside the range of %s; use a wider type",
                  call.name(),
                  second,
                  from.text(),
                  to.text());
            }
            return 0;
          });
      return Conversions.convert(seconds, PlainType.INT64, to, call, values.size());
    }
    return Conversions.convert(values.withNulls(null), number, to, call, values.size());
  }

  /** Wide numbers lose their upper bits; below zero there is no date. */
  private static BigInteger low(BigInteger value, DataType to) {
    if (to == PlainType.DATE) {
      return value.signum() < 0
          ? BigInteger.ZERO
          : value.bitLength() > 32 ? value.and(BigInteger.valueOf(DAY_BITS)) : value;
    }
    return value.and(BigInteger.valueOf(LAST_SECOND));
  }

  /**
   * Seconds as ticks; from the years that cannot be, the first or the last second of those that
   * can.
   */
  private static long ticks(Values values, int row, DataType from, DateTime64Type to) {
    BigInteger ticks = NumberColumns.scaled(values, from, row, to.scale());
    boolean fits = ticks.bitLength() < Long.SIZE;
    if (from.isDecimal() || Types.big(from)) {
      if (!fits) {
        throw overflow(to);
      }
      if (from.isDecimal()) {
        return ticks.longValue();
      }
    }
    long perSecond = NumberLimits.power10(to.scale()).longValue();
    long least = Math.max(FIRST_SECOND, Long.MIN_VALUE / perSecond) * perSecond;
    long most = Math.min(LAST_OF_9999, Long.MAX_VALUE / perSecond) * perSecond;

    long second = Math.floorDiv(ticks.longValue(), perSecond);
    return fits && second >= FIRST_SECOND && second <= most / perSecond
        ? ticks.longValue()
        : ticks.signum() < 0 ? least : most;
  }

  private static Values fromNumber(Values values, DataType from, DataType to, Call call) {
    if (!from.isNumber()) {
      throw Conversions.impossible(from, to, call);
    }
    if (from.isDecimal() && !to.isDateTime64()) {
      throw EngineException.of(
          ErrorCode.ILLEGAL_COLUMN,
          "function %s does not take %s; convert the argument to an integer",
          call.name(),
          from.text());
    }
    Values numbers = Choices.zerosUnderNull(values);
    if (to instanceof DateTime64Type time && !(from.isIntegerOrBool() && !Types.big(from))) {
      return Loops.rows(values.size(), values.constant(), to, i -> ticks(numbers, i, from, time))
          .withNulls(values.nulls());
    }
    return Loops.longs(wholeNumbers(numbers, from, to), to, ofWhole(to, call))
        .withNulls(values.nulls());
  }

  /** Numbers as signed longs, those beyond as an end of that range. */
  private static Values wholeNumbers(Values numbers, DataType from, DataType to) {
    if (numbers instanceof Values.Longs) {
      return from == PlainType.UINT64
          ? Loops.longs(numbers, PlainType.INT64, x -> x & Long.MAX_VALUE | x >> 63 >>> 1)
          : numbers;
    }
    if (numbers instanceof Values.Doubles) {
      return Loops.ofDoubles(numbers, PlainType.INT64, x -> (long) NumberColumns.finite(x));
    }
    return Loops.rows(
        numbers.size(),
        numbers.constant(),
        PlainType.INT64,
        i -> {
          BigInteger given = NumberColumns.big(numbers, from, i);
          BigInteger big = to == PlainType.DATE32 ? given : low(given, to);
          return big.bitLength() < Long.SIZE ? big.longValue() : big.signum() * Long.MAX_VALUE;
        });
  }

  private static LongUnaryOperator ofWhole(DataType to, Call call) {
    if (to.isInstant()) {
      long perSecond = NumberLimits.power10(to.scale()).longValueExact();
      long least = to.isDateTime() ? 0 : Math.max(FIRST_SECOND, Long.MIN_VALUE / perSecond);
      long most =
          to.isDateTime() ? LAST_SECOND : Math.min(LAST_OF_9999, Long.MAX_VALUE / perSecond);
      return x -> Bits.max(least, Bits.min(most, x)) * perSecond;
    }
    Calendar zone = Calendar.of(call.defaultZone());
    long first = to == PlainType.DATE ? 0 : Calendar.MIN_DAY;
    long last = to == PlainType.DATE ? DAY_BITS : Calendar.MAX_DAY;
    // A number beyond the last day is meant in seconds.
    return x ->
        x > last ? Calendar.floorDay(zone.local(Bits.min(x, LAST_SECOND))) : Bits.max(first, x);
  }
}
