package io.coppice.query.exec;

import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Threshold;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.QueryKeys;
import io.coppice.query.settings.Settings;
import java.util.Map;
import org.apache.arrow.memory.BufferAllocator;

/**
 * Says when an operator writes what it holds to {@link SpillFiles}: above a number of bytes, or
 * above a share of the memory that is available to it. Either is off at 0. Thread-safe.
 */
public final class SpillThreshold {
  /** Spilling less would free nothing of use, however little memory is left. */
  private static final long MIN_BYTES = 256 << 10;

  private final long mostBytes;
  private final double ratio;
  private final BufferAllocator allocator;

  private SpillThreshold(
      Threshold ceiling, long mostBytes, double ratio, BufferAllocator allocator) {
    this.mostBytes = ceiling.cap(mostBytes > 0 ? mostBytes : Long.MAX_VALUE);
    this.ratio = ratio;
    this.allocator = allocator;
  }

  /** That of ORDER BY and windows, in a statement with these settings and this allocator. */
  public static SpillThreshold ofSort(Map<String, Literal> settings, BufferAllocator allocator) {
    return new SpillThreshold(
        Threshold.SPILL_SORT_BYTES,
        QueryKeys.MAX_BYTES_BEFORE_EXTERNAL_SORT.in(settings),
        Settings.spillRatio(settings, Settings.SORT_RATIO),
        allocator);
  }

  /** That of GROUP BY and DISTINCT. */
  public static SpillThreshold ofGroupBy(Map<String, Literal> settings, BufferAllocator allocator) {
    return new SpillThreshold(
        Threshold.SPILL_GROUP_BYTES,
        QueryKeys.MAX_BYTES_BEFORE_EXTERNAL_GROUP_BY.in(settings),
        Settings.spillRatio(settings, Settings.GROUP_BY_RATIO),
        allocator);
  }

  /** That of joins and the sets of IN. */
  public static SpillThreshold ofJoin(Map<String, Literal> settings, BufferAllocator allocator) {
    return new SpillThreshold(
        Threshold.SPILL_JOIN_BYTES,
        QueryKeys.MAX_BYTES_BEFORE_EXTERNAL_JOIN.in(settings),
        Settings.spillRatio(settings, QueryKeys.MAX_BYTES_RATIO_BEFORE_EXTERNAL_JOIN),
        allocator);
  }

  /**
   * Whether it is time to spill. The available memory is what the operator holds plus what is free
   * now, so operators and statements that run together share it.
   *
   * @param heldBytes what the operator has allocated and reserved, on all its threads
   * @param heapBytes the part of that which is reserved on the heap
   */
  public boolean exceeded(long heldBytes, long heapBytes) {
    return heldBytes > mostBytes
        || beyondShare(heldBytes, allocator.getHeadroom())
        || beyondShare(heapBytes, Heap.freeBytes());
  }

  /** The same for an operator that holds everything on the heap. */
  boolean exceeded(long heapBytes) {
    return exceeded(heapBytes, heapBytes);
  }

  private boolean beyondShare(long held, long free) {
    return ratio > 0 && held >= MIN_BYTES && held > ratio * ((double) held + free);
  }

  /** How much an operator that holds nothing may take now; {@link Long#MAX_VALUE} for any. */
  public long bytes() {
    long free = Math.min(allocator.getHeadroom(), Heap.freeBytes());
    return Math.min(
        mostBytes, ratio > 0 ? Math.max(MIN_BYTES, (long) (ratio * free)) : Long.MAX_VALUE);
  }
}
