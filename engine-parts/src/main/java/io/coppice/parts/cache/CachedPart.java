package io.coppice.parts.cache;

/**
 * Stands for the files of a part in the {@link ColumnCache}. All views of the part share it, such
 * as those with patches or renamed columns. Thread-safe.
 */
public final class CachedPart {
  /** This, or the part of which this is a projection. */
  private volatile CachedPart owner = this;

  /** The cache that has been asked for the part; null if none has. */
  private volatile ColumnCache cache;

  private volatile boolean retired;

  /** Makes this a projection, whose columns leave the cache with those of its part. */
  public void belongTo(CachedPart part) {
    owner = part;
  }

  /** Takes the columns out of the cache for good, because no new query will read the part. */
  public void retire() {
    retired = true;
    ColumnCache used = cache;
    if (used != null) {
      used.forget(this);
    }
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
