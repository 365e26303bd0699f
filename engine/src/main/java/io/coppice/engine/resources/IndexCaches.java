package io.coppice.engine.resources;

import io.coppice.base.bytes.Heap;
import io.coppice.parts.cache.CachedPart;
import io.coppice.parts.scan.ConditionCache;
import io.coppice.parts.scan.FrameCache;
import io.coppice.parts.scan.MarkCache;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Counts the caches of marks, indexes, frames and conditions against the heap budget. Thread-safe.
 */
final class IndexCaches implements Heap.Cache {
  /** Weighing takes the caches' locks, so only one in so many calls does it. */
  private static final int CALLS_PER_WEIGHING = 16;

  /** Less is not worth reading again. */
  private static final long KEPT_BYTES = 1 << 20;

  /** A sweep visits every entry, so only one in so many calls of {@link #age} does it. */
  private static final int ROUNDS_PER_SWEEP = 60;

  private final MarkCache marks;
  private final FrameCache frames;
  private final ConditionCache conditions;
  private final AtomicInteger calls = new AtomicInteger();
  private final AtomicLong rounds = new AtomicLong();
  private volatile long sweptCount;
  private volatile long sizeBytes;

  IndexCaches(MarkCache marks, FrameCache frames, ConditionCache conditions) {
    this.marks = marks;
    this.frames = frames;
    this.conditions = conditions;
  }

  @Override
  public long sizeBytes() {
    return sizeBytes;
  }

  /** Called once a second. Without it, the entries of merged parts would fill the caches. */
  void age() {
    long retiredCount = CachedPart.retiredCount();
    if (rounds.incrementAndGet() % ROUNDS_PER_SWEEP == 0 && retiredCount != sweptCount) {
      sweptCount = retiredCount;
      marks.dropRetired();
      frames.dropRetired();
      conditions.dropRetired();
      weigh();
    }
  }

  private void weigh() {
    sizeBytes = marks.weightBytes() + frames.weightBytes() + conditions.weightBytes();
  }

  private boolean isTooLarge() {
    return sizeBytes > KEPT_BYTES && sizeBytes > Heap.roomFor(this);
  }

  @Override
  public void shrink() {
    if (isTooLarge()) {
      frames.clear();
      weigh();
    }
    if (isTooLarge()) {
      clear();
    }
    // Last, so that the cache of columns gives way to the new size first.
    if (calls.incrementAndGet() % CALLS_PER_WEIGHING == 0) {
      weigh();
    }
  }

  @Override
  public void clear() {
    marks.clear();
    frames.clear();
    conditions.clear();
    sizeBytes = 0;
  }
}
