package io.coppice.engine.runtime;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.coppice.base.time.TimeSource;
import java.time.Duration;

/** Counts events by the second. Thread-safe. */
public final class RecentCount {
  private static final long PERIOD_NANOS = Duration.ofSeconds(1).toNanos();

  private final TimeSource time;

  @GuardedBy("this")
  private long periodStartNanos;

  @GuardedBy("this")
  private long count;

  @GuardedBy("this")
  private long countBefore;

  public RecentCount(TimeSource time) {
    this.time = time;
    this.periodStartNanos = time.monotonicNanos();
  }

  public synchronized void add() {
    advance();
    count++;
  }

  /** The count of this second or of the one before, whichever is higher. */
  public synchronized long perSecond() {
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
