package io.coppice.server.exchange;

import io.coppice.base.time.TimeSource;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;

/** Keeps all who pass to so many bytes a second together. Thread-safe. */
final class Throttle {
  private static final long LOOK_AGAIN_NANOS = Duration.ofMillis(100).toNanos();

  private final TimeSource time;
  private volatile long bytesPerSecond;
  private final AtomicLong freeNanos;

  /** With 0 nobody waits. */
  Throttle(TimeSource time, long bytesPerSecond) {
    this.time = time;
    this.bytesPerSecond = bytesPerSecond;
    this.freeNanos = new AtomicLong(time.monotonicNanos());
  }

  /** Changes the rate; those who wait under the old one pass. */
  void limit(long other) {
    if (other != bytesPerSecond) {
      bytesPerSecond = other;
      freeNanos.set(time.monotonicNanos());
    }
  }

  /** Waits until so many more bytes have had their time, or they are not wanted any more. */
  void pass(int bytes, BooleanSupplier wanted) {
    long rate = bytesPerSecond;
    if (rate > 0) {
      long now = time.monotonicNanos();
      long nanos = bytes * 1_000_000_000L / rate;
      long untilNanos = freeNanos.updateAndGet(free -> Math.max(free, now) + nanos);
      for (long left = untilNanos - now;
          left > 0
              && rate == bytesPerSecond
              && wanted.getAsBoolean()
              && !Thread.currentThread().isInterrupted();
          left = untilNanos - time.monotonicNanos()) {
        time.pause(Duration.ofNanos(Math.min(left, LOOK_AGAIN_NANOS)));
      }
    }
  }
}
