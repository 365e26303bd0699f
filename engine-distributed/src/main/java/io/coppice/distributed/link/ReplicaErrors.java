package io.coppice.distributed.link;

import io.coppice.base.time.TimeSource;
import java.util.HashMap;
import java.util.Map;

/**
 * How often queries have lately failed at each address. A count halves every minute. Thread-safe.
 */
public final class ReplicaErrors {
  private static final long HALF_LIFE_SECONDS = 60;
  private static final long MAX_COUNT = 1000;

  private final TimeSource time;
  private final Map<String, Long> counts = new HashMap<>();
  private long halvedNanos;

  public ReplicaErrors(TimeSource time) {
    this.time = time;
  }

  public synchronized void add(String address) {
    decay();
    counts.merge(address, 1L, (before, one) -> Math.min(MAX_COUNT, before + one));
  }

  public synchronized long count(String address) {
    decay();
    return counts.getOrDefault(address, 0L);
  }

  /** At most how long it takes until the count is 0, without further errors. */
  public long recoverySeconds(String address) {
    return HALF_LIFE_SECONDS * (Long.SIZE - Long.numberOfLeadingZeros(count(address)));
  }

  private void decay() {
    long halfLifeNanos = HALF_LIFE_SECONDS * 1_000_000_000;
    long now = time.monotonicNanos();
    long periods = (now - halvedNanos) / halfLifeNanos;
    if (counts.isEmpty()) {
      halvedNanos = now;
    } else if (periods > 0) {
      halvedNanos += periods * halfLifeNanos;
      counts.replaceAll((address, count) -> count >> Math.min(periods, Long.SIZE - 1));
      counts.values().removeIf(count -> count == 0);
    }
  }
}
