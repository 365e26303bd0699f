package io.coppice.server.exchange;

import io.coppice.base.time.TimeSource;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;

/** Keeps all who pass to so many bytes a second together. Thread-safe. */
final class Throttle {
  private final TimeSource time;
  private final long bytesPerSecond;
  private final AtomicLong freeNanos;

  /** With 0 nobody waits. */
  Throttle(TimeSource time, long bytesPerSecond) {
    this.time = time;
    this.bytesPerSecond = bytesPerSecond;
    this.freeNanos = new AtomicLong(time.monotonicNanos());
  }

  /** Waits until so many more bytes have had their time. */
  void pass(int bytes) {
    if (bytesPerSecond > 0) {
      long now = time.monotonicNanos();
      long nanos = bytes * 1_000_000_000L / bytesPerSecond;
      time.pause(
          Duration.ofNanos(freeNanos.updateAndGet(free -> Math.max(free, now) + nanos) - now));
    }
  }
}
