package io.coppice.junit;

import io.coppice.base.check.Check;
import io.coppice.base.time.TimeSource;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The date and time of the servers of a test: that of {@code now()}, TTLs and refreshes. It runs
 * like the machine's clock from wherever it was put. Timeouts and keeper sessions do not follow it.
 * The code under test may use it as its {@link Clock}. Thread-safe.
 */
public final class TestClock extends Clock {
  /** A DateTime ends in 2106. */
  private static final Instant END = Instant.ofEpochSecond(1L << 32);

  private final AtomicLong offsetMillis;
  private final ZoneId zone;

  TestClock() {
    this(new AtomicLong(), ZoneOffset.UTC);
  }

  private TestClock(AtomicLong offsetMillis, ZoneId zone) {
    this.offsetMillis = offsetMillis;
    this.zone = zone;
  }

  /**
   * Moves the time forward. {@link CoppiceExtension#awaitIdle} then waits for what has become due.
   *
   * @throws IllegalArgumentException if the duration is negative, or leads beyond the year 2106
   */
  public void advance(Duration duration) {
    Check.argument(
        !duration.isNegative() && duration.compareTo(Duration.between(instant(), END)) < 0,
        "can't advance the clock by %s from %s; use set to go back, and stay before %s",
        duration,
        instant(),
        END);
    offsetMillis.addAndGet(duration.toMillis());
  }

  /**
   * Puts the time forward or back.
   *
   * @throws IllegalArgumentException if no DateTime has that time
   */
  public void set(Instant time) {
    offsetMillis.set(checked(time).toEpochMilli() - System.currentTimeMillis());
  }

  static Instant checked(Instant time) {
    Check.argument(
        !time.isBefore(Instant.EPOCH) && time.isBefore(END),
        "can't set the clock to %s; expected a time from 1970 to 2106",
        time);
    return time;
  }

  /** Returns to the machine's time. */
  void reset() {
    offsetMillis.set(0);
  }

  @Override
  public long millis() {
    return System.currentTimeMillis() + offsetMillis.get();
  }

  @Override
  public Instant instant() {
    return Instant.ofEpochMilli(millis());
  }

  @Override
  public ZoneId getZone() {
    return zone;
  }

  /** A view in another zone, which moves with this clock. */
  @Override
  public TestClock withZone(ZoneId other) {
    return new TestClock(offsetMillis, other);
  }

  /** This clock for dates, and the machine's for durations. */
  TimeSource source() {
    return new TimeSource() {
      @Override
      public long wallMillis() {
        return millis();
      }

      @Override
      public long monotonicNanos() {
        return TimeSource.system().monotonicNanos();
      }
    };
  }
}
