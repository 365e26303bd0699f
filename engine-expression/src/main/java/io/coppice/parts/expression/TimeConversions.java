package io.coppice.parts.expression;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.DateTime64Type;
import io.coppice.language.type.DataType.DecimalType;
import io.coppice.language.type.DataType.IntervalType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Function.Call;
import io.coppice.parts.value.TimeParser;
import java.math.BigInteger;
import java.time.ZoneId;

/** Dates and times to each other and to numbers. */
final class TimeConversions {
  /** Also the bits of a DateTime: what does not fit wraps, as ClickHouse has it by default. */
  private static final long LAST_SECOND = 0xffffffffL;

  private static final long FIRST_SECOND = -62167219200L;
  private static final long LAST_OF_9999 = 253402300799L;

  /** 999:59:59, the last time of day that ClickHouse has. */
  static final long LAST_OF_DAY_TIME = 3599999;

  private static final long DAY_BITS = 0xffff;

  private TimeConversions() {}

  static Values convert(Values values, DataType from, DataType to, Call call) {
    if (!to.isDateOrInstant()) {
      return toNumber(values, from, to, call);
    }
    if (!from.isDateOrInstant()) {
      return fromNumber(values, from, to, call);
    }
    long[] in = ((Values.Longs) values).values();
    long[] out = new long[in.length];
    Calendar source = calendar(from, call);
    Calendar target = calendar(to, call);
    long ticksFrom = Numbers.power10(from.scale()).longValueExact();
    long ticksTo = Numbers.power10(to.scale()).longValueExact();
    boolean toSeconds = to.isDateTime();
    boolean fromDay = from.isDateOrDate32();
    for (int i = 0; i < in.length; i++) {
      if (fromDay && to.isDateOrDate32()) {
        out[i] = to == PlainType.DATE ? in[i] & DAY_BITS : in[i];
        continue;
      }
      long seconds;
      long rest = 0;
      if (fromDay) {
        seconds = target.startOfDay(in[i]);
      } else {
        seconds = Math.floorDiv(in[i], ticksFrom);
        rest = Math.floorMod(in[i], ticksFrom);
        if (to == PlainType.DATE && seconds < 0 && rest > 0) {
          seconds++; // only here ClickHouse cuts the fraction towards 1970
        }
      }
      if (to.isDateOrDate32()) {
        long day = Calendar.floorDay(source.local(seconds));
        // A zone may take a time at the end of its range to the day beyond.
        out[i] = to == PlainType.DATE ? day & DAY_BITS : day;
      } else if (toSeconds) {
        if (fromDay && from == PlainType.DATE && seconds < 0) {
          seconds += 86400; // east of Greenwich there is no such day before the second
        }
        out[i] = seconds & LAST_SECOND;
      } else {
        if (fromDay || values.isNull(i)) {
          out[i] =
              Math.max(Long.MIN_VALUE / ticksTo, Math.min(Long.MAX_VALUE / ticksTo, seconds))
                  * ticksTo;
        } else {
          out[i] =
              ticksTo >= ticksFrom
                  ? finer(in[i], ticksTo / ticksFrom, to)
                  : Math.floorDiv(in[i], ticksFrom / ticksTo);
        }
      }
    }
    return new Values.Longs(out, values.constant(), values.nulls());
  }

  /** Ticks in a finer unit. */
  static long finer(long ticks, long factor, DataType to) {
    if (Math.multiplyHigh(ticks, factor) != (ticks * factor) >> 63) {
      throw overflow(to);
    }
    return ticks * factor;
  }

  static EngineException overflow(DataType type) {
    return EngineException.of(
        ErrorCode.DECIMAL_OVERFLOW,
        "a time is outside the range of %s; a smaller scale holds more years",
        type.text());
  }

  /**
   * Seconds, or a Time of any scale, as a Time or Time64. What lies beyond 999 hours gives the last
   * second.
   */
  static Values toTimeOfDay(Values values, DataType from, DataType to) {
    long perSecond = Numbers.power10(to.scale()).longValueExact();
    double[] seconds = Numbers.doubles(values, from).values();
    long[] out = new long[seconds.length];
    for (int i = 0; i < out.length; i++) {
      if (values.isNull(i) || Double.isNaN(seconds[i])) {
        continue;
      }
      out[i] =
          Math.abs(seconds[i]) >= LAST_OF_DAY_TIME + 1
              ? (long) Math.signum(seconds[i]) * LAST_OF_DAY_TIME * perSecond
              : Numbers.scaled(values, from, i, to.scale()).longValue();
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
            ErrorCode.DECIMAL_OVERFLOW, "%s is too large for %s", count, to.text());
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

  /** Dates and times of texts. {@code padded} texts are those of a FixedString. */
  static Values fromText(Values.Strings texts, boolean padded, DataType to, Call call) {
    TimeParser.DayOrder order =
        !call.name().contains("BestEffort")
            ? TimeParser.DayOrder.UNKNOWN
            : call.name().contains("BestEffortUS")
                ? TimeParser.DayOrder.MONTH_FIRST
                : TimeParser.DayOrder.DAY_FIRST;

    TimeParser parser =
        new TimeParser(
            to,
            ZoneId.of(call.defaultZone()),
            order,
            call.stores() ? TimeParser.Loss.TIME_OF_DAY : TimeParser.Loss.RANGE);
    long[] out = new long[texts.size()];
    for (int i = 0; i < out.length; i++) {
      int end = texts.to(i);
      while (padded && end > texts.from(i) && texts.bytes[end - 1] == 0) {
        end--;
      }
      out[i] = texts.isNull(i) ? 0 : parser.parse(texts.bytes, texts.from(i), end);
    }
    return new Values.Longs(out, texts.constant(), texts.nulls());
  }

  static Calendar calendar(DataType type, Call call) {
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
      long ticks = Numbers.power10(from.scale()).longValueExact();
      long least = Numbers.min(to).max(BigInteger.valueOf(Long.MIN_VALUE)).longValue();
      long most = Numbers.max(to).min(BigInteger.valueOf(Long.MAX_VALUE)).longValue();
      long[] seconds = ((Values.Longs) values).values().clone();
      for (int i = 0; i < seconds.length; i++) {
        seconds[i] = Math.floorDiv(seconds[i], ticks);
        if ((seconds[i] < least || seconds[i] > most) && !values.isNull(i)) {
          throw EngineException.of(
              ErrorCode.DECIMAL_OVERFLOW,
              "%s: %d seconds of %s do not fit %s",
              call.name(),
              seconds[i],
              from.text(),
              to.text());
        }
      }
      return Conversions.convert(
          new Values.Longs(seconds, values.constant(), null),
          PlainType.INT64,
          to,
          call,
          values.size());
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
    BigInteger ticks = Numbers.scaled(values, from, row, to.scale());
    boolean fits = ticks.bitLength() < Long.SIZE;
    if (from.isDecimal() || Types.big(from)) {
      if (!fits) {
        throw overflow(to);
      }
      if (from.isDecimal()) {
        return ticks.longValue();
      }
    }
    long perSecond = Numbers.power10(to.scale()).longValue();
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
          ErrorCode.ILLEGAL_COLUMN, "%s does not take %s", call.name(), from.text());
    }
    long[] out = new long[values.size()];
    if (to instanceof DateTime64Type time) {
      for (int i = 0; i < out.length; i++) {
        out[i] = values.isNull(i) ? 0 : ticks(values, i, from, time);
      }
      return new Values.Longs(out, values.constant(), values.nulls());
    }
    boolean day = to.isDateOrDate32();
    Calendar zone = Calendar.of(call.defaultZone());
    for (int i = 0; i < out.length; i++) {
      if (values.isNull(i)) {
        continue;
      }
      BigInteger big = Numbers.decimal(values, from, i).toBigInteger();
      if (Types.big(from) && to != PlainType.DATE32) {
        big = low(big, to);
      }
      long value = big.bitLength() < 63 ? big.longValue() : big.signum() * (Long.MAX_VALUE / 2);
      long lastDay = to == PlainType.DATE ? 65535 : Calendar.MAX_DAY;
      if (day && value > lastDay) {
        // Such a number is meant in seconds.
        value = Calendar.floorDay(zone.local(Math.min(value, LAST_SECOND)));
      }
      out[i] =
          to == PlainType.DATE32
              ? Math.max(Calendar.MIN_DAY, Math.min(Calendar.MAX_DAY, value))
              : Math.max(0, Math.min(day ? 65535 : LAST_SECOND, value));
    }
    return new Values.Longs(out, values.constant(), values.nulls());
  }
}
