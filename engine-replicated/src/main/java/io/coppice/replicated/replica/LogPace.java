package io.coppice.replicated.replica;

import io.coppice.base.time.TimeSource;
import io.coppice.replicated.queue.QueueEntry;
import java.time.Duration;
import java.util.List;

/** How fast a table's log has grown lately. One thread at a time notes, and any may ask. */
final class LogPace {
  private static final int BUSY_ENTRIES = 20;
  private static final long PERIOD_NANOS = Duration.ofSeconds(1).toNanos();
  private static final long QUORUM_MEMORY_NANOS = Duration.ofSeconds(10).toNanos();

  private final TimeSource time;
  private long periodStartNanos;
  private int entryCount;
  private volatile long busyUntilNanos;
  private volatile long quorumsUntilNanos;

  LogPace(TimeSource time) {
    this.time = time;
    periodStartNanos = time.monotonicNanos();
    busyUntilNanos = periodStartNanos;
    quorumsUntilNanos = periodStartNanos;
  }

  /** Counts entries that were just read. */
  void note(List<QueueEntry> entries) {
    long now = time.monotonicNanos();
    if (now - periodStartNanos > PERIOD_NANOS) {
      periodStartNanos = now;
      entryCount = 0;
    }
    entryCount += entries.size();
    if (entryCount >= BUSY_ENTRIES) {
      busyUntilNanos = now + PERIOD_NANOS;
    }
    if (entries.stream().anyMatch(entry -> entry.entry().quorum() > 0)) {
      quorumsUntilNanos = now + QUORUM_MEMORY_NANOS;
    }
  }

  boolean isBusy() {
    return busyUntilNanos - time.monotonicNanos() > 0;
  }

  /** Whether inserts have waited for other replicas lately. */
  boolean hasQuorums() {
    return quorumsUntilNanos - time.monotonicNanos() > 0;
  }
}
