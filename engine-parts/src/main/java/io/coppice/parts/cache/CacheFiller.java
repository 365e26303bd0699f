package io.coppice.parts.cache;

import io.coppice.base.thread.Lasting;
import io.coppice.base.time.TimeSource;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.apache.arrow.memory.BufferAllocator;

/**
 * Reads the segments that statements have deferred into the {@link ColumnCache}, while the engine
 * is idle. It gives way to a statement or a scan after one segment. Thread-safe.
 */
public final class CacheFiller implements AutoCloseable {
  /** The engine is idle if no statement runs, and no scan has used the cache for so long. */
  private static final long IDLE_NANOS = Duration.ofMillis(200).toNanos();

  private static final long POLL_NANOS = IDLE_NANOS / 4;

  /** After a minute without an idle moment it stops, until another segment is deferred. */
  private static final int MAX_POLLS = 1200;

  private final ColumnCache cache;
  private final TimeSource time;
  private final BufferAllocator allocator;
  private final Executor thread;
  private final AtomicBoolean queued = new AtomicBoolean();
  private volatile BooleanSupplier statementRuns = () -> true;
  private volatile long lastUseNanos;
  private volatile boolean closed;

  /**
   * It serves the cache after {@link #start}.
   *
   * @param thread runs one task at a time; the caller shuts it down
   */
  public CacheFiller(
      ColumnCache cache, TimeSource time, BufferAllocator allocator, Executor thread) {
    this.cache = cache;
    this.time = time;
    this.allocator = allocator;
    this.thread = thread;
    this.lastUseNanos = time.monotonicNanos();
  }

  /**
   * Lets statements defer segments.
   *
   * @param statementRuns tells whether the engine runs a statement
   */
  public void start(BooleanSupplier statementRuns) {
    this.statementRuns = statementRuns;
    cache.deferTo(this);
  }

  /** Notes that a scan uses the cache now, and tells whether none has for a while. */
  boolean noteUse() {
    long before = lastUseNanos;
    lastUseNanos = time.monotonicNanos();
    return lastUseNanos - before >= IDLE_NANOS;
  }

  private boolean isIdle() {
    return !closed
        && !statementRuns.getAsBoolean()
        && time.monotonicNanos() - lastUseNanos >= IDLE_NANOS;
  }

  void wake() {
    if (!closed && !queued.get() && !queued.getAndSet(true)) {
      try {
        thread.execute(() -> Lasting.attempt(this::run));
      } catch (RejectedExecutionException e) {
        closed = true; // the engine closes
      }
    }
  }

  private void run() {
    queued.set(false);
    for (int polls = 0; !closed && polls < MAX_POLLS && cache.hasDeferred(); polls++) {
      if (fillChunk()) {
        polls = 0;
      } else {
        LockSupport.parkNanos(POLL_NANOS);
      }
    }
  }

  /** Returns false unless the engine is idle. */
  private synchronized boolean fillChunk() {
    if (!isIdle()) {
      return false;
    }
    try {
      cache.fillDeferred(this::isIdle, allocator);
    } catch (IOException | RuntimeException e) { // a query that needs the rows meets it itself
      System.getLogger(CacheFiller.class.getName())
          .log(System.Logger.Level.DEBUG, "a column stays out of the cache", e);
    }
    return true;
  }

  /** Returns when it holds no part and no memory. */
  @Override
  public void close() {
    closed = true;
    synchronized (this) {
      cache.deferTo(null);
    }
  }
}
