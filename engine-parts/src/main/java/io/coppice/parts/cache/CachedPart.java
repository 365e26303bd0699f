package io.coppice.parts.cache;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Stands for the files of a part in the {@link ColumnCache}. All views of the part share it, such
 * as those with patches or renamed columns. Thread-safe.
 */
public final class CachedPart {
  private static final AtomicLong RETIRED_COUNT = new AtomicLong();

  /** This, or the part of which this is a projection. */
  private volatile CachedPart owner = this;

  /** The cache that has been asked for the part; null if none has. */
  private volatile ColumnCache cache;

  private volatile boolean retired;

  /** Stands for one view of the part in the caches of marks, indexes, frames and conditions. */
  public final class View {
    public boolean isRetired() {
      return CachedPart.this.isRetired();
    }
  }

  boolean isRetired() {
    return owner.retired;
  }

  /** Grows whenever the process retires a part. */
  public static long retiredCount() {
    return RETIRED_COUNT.get();
  }

  /** Makes this a projection, whose columns leave the cache with those of its part. */
  public void belongTo(CachedPart part) {
    owner = part;
  }

  /** Takes the columns out of the cache for good, because no new query will read the part. */
  public void retire() {
    retired = true;
    RETIRED_COUNT.incrementAndGet();
    ColumnCache used = cache;
    if (used != null) {
      used.forget(this);
    }
  }

  /** Whether this is that part, or one of its projections. */
  public boolean isOf(CachedPart part) {
    return owner.equals(part);
  }

  CachedPart owner() {
    return owner;
  }

  /** Whether a cache may keep the columns. If so, {@link #retire} will tell it. */
  boolean enters(ColumnCache asking) {
    cache = asking;
    return !retired;
  }
}
