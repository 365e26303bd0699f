package io.coppice.parts.row;

import io.coppice.language.type.DataType;
import io.coppice.parts.value.TimeParser;
import java.math.BigInteger;
import java.time.ZoneId;

/** Times that are stored as a count of 10^-scale seconds. */
abstract class TickValues extends FixedWidthValues {
  private static final long START_OF_YEAR_0 = -62_167_219_200L;
  private static final long END_OF_YEAR_9999 = 253_402_300_799L;

  private final long ticksPerSecond;
  private final long nanosPerTick;
  private final long mask;
  private final long least;
  private final long most;
  private final TimeParser parser;

  /** Values reach from the start of {@code first} to the end of {@code last}, or to 64 bits. */
  TickValues(DataType type, int scale, ZoneId zone, long firstSecond, long lastSecond) {
    super(type.widthBytes());
    BigInteger perSecond = BigInteger.TEN.pow(scale);
    ticksPerSecond = perSecond.longValue();
    nanosPerTick = 1_000_000_000 / ticksPerSecond;
    mask = type.isDateTime() ? 0xFFFFFFFFL : -1;
    least = clamped(BigInteger.valueOf(firstSecond).multiply(perSecond));
    most = clamped(BigInteger.valueOf(lastSecond + 1).multiply(perSecond).subtract(BigInteger.ONE));
    parser = new TimeParser(type, zone, TimeParser.DayOrder.UNKNOWN, TimeParser.Loss.NONE);
  }

  /** The values of a DateTime, or those of a DateTime64 from the year 0 to 9999. */
  TickValues(DataType type, ZoneId zone) {
    this(
        type,
        type.scale(),
        zone,
        type.isDateTime() ? 0 : START_OF_YEAR_0,
        type.isDateTime() ? 0xFFFFFFFFL : END_OF_YEAR_9999);
  }

  private static long clamped(BigInteger ticks) {
    return ticks.bitLength() < Long.SIZE
        ? ticks.longValue()
        : ticks.signum() < 0 ? Long.MIN_VALUE : Long.MAX_VALUE;
  }

  abstract Object valueOf(long seconds, long nanos);

  private Object ofTicks(long ticks) {
    return ticksPerSecond == 1
        ? valueOf(ticks, 0)
        : valueOf(
            Math.floorDiv(ticks, ticksPerSecond),
            Math.floorMod(ticks, ticksPerSecond) * nanosPerTick);
  }

  @Override
  final Object value(int row) {
    return ofTicks(signed(row) & mask);
  }

  final void putTime(int row, long seconds, int nanos, Object given) {
    long fraction = nanos == 0 ? 0 : nanos / nanosPerTick;
    if (fraction * nanosPerTick != nanos) {
      throw tooFine(given);
    }
    long borrowed = seconds < 0 ? 1 : 0; // so that the product fits for the earliest time too
    long ticks;
    try {
      ticks =
          Math.addExact(
              Math.multiplyExact(seconds + borrowed, ticksPerSecond),
              fraction - borrowed * ticksPerSecond);
    } catch (ArithmeticException e) {
      throw outside(given, ofTicks(least), ofTicks(most));
    }
    if (ticks < least || ticks > most) {
      throw outside(given, ofTicks(least), ofTicks(most));
    }
    putBits(row, ticks);
  }

  final void putText(int row, String text) {
    byte[] bytes = StringValues.encoded(text);
    putBits(row, parser.parse(bytes, 0, bytes.length));
  }
}
