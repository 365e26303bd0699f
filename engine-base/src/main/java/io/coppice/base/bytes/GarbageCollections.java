package io.coppice.base.bytes;

import com.sun.management.GcInfo;
import io.coppice.base.time.TimeSource;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryType;
import java.lang.management.MemoryUsage;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/** What the JVM reports of its own garbage collections. Thread-safe. */
final class GarbageCollections implements SharedHeap.Collector {
  private static final Set<String> STOPPING = Set.of("MarkSweepCompact", "PS MarkSweep");
  private static final int FILLER_BYTES = 32 << 10;

  private final List<GarbageCollectorMXBean> beans = ManagementFactory.getGarbageCollectorMXBeans();
  private final List<MemoryPoolMXBean> pools =
      ManagementFactory.getMemoryPoolMXBeans().stream()
          .filter(pool -> pool.getType() == MemoryType.HEAP)
          .toList();
  private final boolean concurrent =
      beans.stream().noneMatch(bean -> STOPPING.contains(bean.getName()));

  @SuppressWarnings("UnusedVariable") // keeps the compiler from dropping the allocations
  private volatile byte[] filler;

  @Override
  public boolean isConcurrent() {
    return concurrent;
  }

  @Override
  public long count() {
    long count = 0;
    for (GarbageCollectorMXBean bean : beans) {
      count += bean.getCollectionCount();
    }
    return count;
  }

  @Override
  public long usedBytes() {
    return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
  }

  @Override
  public SharedHeap.Survivors last() {
    SharedHeap.Survivors last = new SharedHeap.Survivors(0, false);
    long endMillis = -1;
    for (GarbageCollectorMXBean bean : beans) {
      GcInfo info =
          bean instanceof com.sun.management.GarbageCollectorMXBean detailed
              ? detailed.getLastGcInfo()
              : null;
      if (info == null || info.getEndTime() < endMillis) {
        continue;
      }
      Map<String, MemoryUsage> after = info.getMemoryUsageAfterGc();
      long bytes =
          pools.stream()
              .map(pool -> after.get(pool.getName()))
              .filter(Objects::nonNull)
              .mapToLong(MemoryUsage::getUsed)
              .sum();
      // The pauses within a concurrent cycle report nothing, or a young generation that is in use.
      if (bytes > 0 && !bean.getName().equals("G1 Concurrent GC")) {
        endMillis = info.getEndTime();
        last =
            new SharedHeap.Survivors(
                bytes,
                STOPPING.contains(bean.getName()) || bean.getName().equals("G1 Old Generation"));
      }
    }
    return last;
  }

  /** Allocates garbage, as any work would, until the young generation is collected. */
  @Override
  public void awaitNext(Duration pause) {
    long before = count();
    TimeSource.system().pause(pause);
    for (long left = Runtime.getRuntime().maxMemory();
        left > 0 && count() == before;
        left -= FILLER_BYTES) {
      filler = new byte[FILLER_BYTES];
    }
    filler = null;
  }
}
