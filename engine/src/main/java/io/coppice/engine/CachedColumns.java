package io.coppice.engine;

import io.coppice.base.check.Check;
import io.coppice.base.check.Internal;
import io.coppice.parts.cache.ColumnCache;

/**
 * An engine's cache of columns. It keeps the columns that queries read again and again, decoded and
 * narrowed, on the heap. It gives way to all other work, so it may hold less than its limit.
 *
 * <pre>{@code
 * engine.columnCache().setLimitBytes(2L << 30);
 * }</pre>
 *
 * <p>Thread-safe.
 */
public final class CachedColumns {
  private final ColumnCache cache;

  CachedColumns(ColumnCache cache) {
    this.cache = cache;
  }

  /** The heap that it takes now. */
  public long sizeBytes() {
    cache.sweep();
    return cache.sizeBytes();
  }

  /** The most heap that it may take: by default an eighth of {@code -Xmx}, and at most 1 GiB. */
  public long limitBytes() {
    return cache.limitBytes();
  }

  /** Changes the limit at once. With 0, nothing is cached. */
  public void setLimitBytes(long bytes) {
    Check.argument(
        bytes >= 0, "the limit of the column cache is %s bytes, expected 0 or more", bytes);
    cache.setLimitBytes(bytes);
  }

  /** How often it has served about 8,192 rows of a column. */
  public long hitCount() {
    return cache.hitCount();
  }

  /** How often such rows were read from their part instead. */
  public long missCount() {
    return cache.missCount();
  }

  /** Whether columns wait to be read into it while the engine is idle. */
  @Internal
  public boolean isFilling() {
    return cache.hasDeferred();
  }

  /** Forgets all columns, and which of them have been read. */
  public void clear() {
    cache.clear();
  }
}
