package io.coppice.base.bytes;

import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryType;
import java.util.Optional;

/**
 * Measures whether the heap has room. Levels are fractions of the old generation, because data that
 * lives long has to fit there. Thread-safe.
 */
final class HeapGauge {
  /** The old generation may hold this much garbage above a level before a collection is forced. */
  private static final double SLACK = 0.1;

  /** The same for both generations together. */
  private static final double SLACK_WITH_YOUNG = 0.25;

  /** Only the pool of old objects supports a usage threshold. */
  private static final Optional<MemoryPoolMXBean> OLD =
      ManagementFactory.getMemoryPoolMXBeans().stream()
          .filter(pool -> pool.getType() == MemoryType.HEAP && pool.isUsageThresholdSupported())
          .findFirst();

  private static final long CAPACITY_BYTES =
      OLD.map(pool -> pool.getUsage().getMax())
          .filter(max -> max > 0)
          .orElse(Runtime.getRuntime().maxMemory());

  private HeapGauge() {}

  /** Whether live data stays below a level with so many more bytes. */
  static boolean hasRoom(long moreBytes, double level) {
    long limit = (long) (CAPACITY_BYTES * level);
    if (moreBytes > limit) {
      return false;
    }
    if (!looksFull(moreBytes, level)) {
      return true;
    }
    synchronized (HeapGauge.class) {
      if (!looksFull(moreBytes, level)) {
        return true; // another thread has collected meanwhile
      }
      System.gc();
      return usedBytes() + moreBytes <= limit;
    }
  }

  /** Judges without a collection. Young objects may all be alive, so they count too. */
  private static boolean looksFull(long moreBytes, double level) {
    return oldBytes() + moreBytes > CAPACITY_BYTES * (level + SLACK)
        || usedBytes() + moreBytes > CAPACITY_BYTES * (level + SLACK_WITH_YOUNG);
  }

  private static long oldBytes() {
    return OLD.isPresent() ? OLD.get().getUsage().getUsed() : usedBytes();
  }

  private static long usedBytes() {
    return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
  }
}
