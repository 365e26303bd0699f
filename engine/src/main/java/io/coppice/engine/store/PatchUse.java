package io.coppice.engine.store;

import io.coppice.base.time.TimeSource;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;

/** Tells whether the rows of a plain table are being changed. Thread-safe. */
public final class PatchUse {
  /** A merge without row ids is repeated for a patch, so rare updates repeat few merges. */
  private static final Duration IDS_KEPT = Duration.ofMinutes(10);

  private static final Duration RECENT = Duration.ofSeconds(10);

  private final TimeSource time;
  private final AtomicInteger writers = new AtomicInteger();
  private volatile long idsUntilNanos;
  private volatile long recentUntilNanos;

  public PatchUse(TimeSource time) {
    this.time = time;
    this.idsUntilNanos = time.monotonicNanos();
    this.recentUntilNanos = idsUntilNanos;
  }

  /** Counts a writer that has a patch to commit, until it calls {@link #end}. */
  public void begin() {
    writers.incrementAndGet();
  }

  public void end(boolean patched) {
    if (patched) {
      idsUntilNanos = time.monotonicNanos() + IDS_KEPT.toNanos();
    }
    writers.decrementAndGet();
  }

  /** Whether a patch may soon name rows by their ids. */
  public boolean needsIds() {
    return writers.get() > 0 || time.monotonicNanos() - idsUntilNanos < 0;
  }

  /** Notes that a commit has changed rows, or that a patch was written into a part. */
  public void noteChange() {
    recentUntilNanos = time.monotonicNanos() + RECENT.toNanos();
  }

  public boolean hasRecentChange() {
    return time.monotonicNanos() - recentUntilNanos < 0;
  }
}
