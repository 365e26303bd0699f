package io.coppice.replicated.replica;

import io.coppice.base.time.TimeSource;
import io.coppice.coordination.Znode;
import java.time.Duration;

/**
 * The coordinator's time, without a write to learn it: the time of the newest write that was seen,
 * plus what has passed here since. It may lag, which only keeps old znodes a little longer. This
 * machine's wall clock plays no part. Thread-safe.
 */
public final class CoordinatorClock {
  private final TimeSource time;
  private long zxid = -1;
  private long writtenMillis;
  private long seenNanos;

  public CoordinatorClock(TimeSource time) {
    this.time = time;
  }

  /** Notes a znode that was just read. Its age can be asked for only afterwards. */
  public void see(Znode node) {
    see(node, time.monotonicNanos());
  }

  /** Notes a znode that was last written before a moment. */
  synchronized void see(Znode node, long writtenByNanos) {
    if (node.modifiedZxid() > zxid) {
      zxid = node.modifiedZxid();
      writtenMillis = node.modifiedMillis();
      seenNanos = writtenByNanos;
    }
  }

  /** The time until something that the coordinator has dated is older than an age; or zero. */
  public synchronized Duration untilOlder(long createdMillis, long ageMillis) {
    long nowMillis = writtenMillis + (time.monotonicNanos() - seenNanos) / 1_000_000;
    return Duration.ofMillis(Math.max(0, createdMillis + ageMillis + 1 - nowMillis));
  }
}
