package io.coppice.engine.table;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.coppice.base.time.TimeSource;
import java.time.Duration;

/** Counts events by the second. Thread-safe. */
final class RecentCount {
  private static final long PERIOD_NANOS = Duration.ofSeconds(1).toNanos();

  private final TimeSource time;

  @GuardedBy("this")
  private long periodStartNanos;

  @GuardedBy("this")
  private long count;

  @GuardedBy("this")
  private long countBefore;

  RecentCount(TimeSource time) {
    this.time = time;
    this.periodStartNanos = time.monotonicNanos();
  }

  synchronized void add() {
    advance();
    count++;
  }

  /** The count of this second or of the one before, whichever is higher. */
  synchronized long perSecond() {
    advance();
    return Math.max(count, countBefore);
  }

  @GuardedBy("this")
  private void advance() {
    long elapsed = time.monotonicNanos() - periodStartNanos;
    if (elapsed >= PERIOD_NANOS) {
      periodStartNanos += elapsed;
      countBefore = elapsed < 2 * PERIOD_NANOS ? count : 0;
      count = 0;
    }
  }
}
