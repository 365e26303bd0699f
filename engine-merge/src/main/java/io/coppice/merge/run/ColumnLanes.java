package io.coppice.merge.run;

import io.coppice.parts.table.ColumnDefinition;
import java.io.IOException;
import java.util.Collection;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;

/**
 * Columns of a vertical merge that any thread may write, and the other threads that do so. Each
 * column has files of its own, so the bytes do not depend on who wrote it.
 *
 * <p>Confined to the merge's thread, which closes it before anything that the lanes use.
 */
final class ColumnLanes implements AutoCloseable {
  private static final long WAIT_MILLIS = 20;

  private final Queue<ColumnDefinition> left = new ConcurrentLinkedQueue<>();
  private final AtomicInteger unfinished = new AtomicInteger();
  private final AtomicReference<Throwable> failure = new AtomicReference<>();
  private final Semaphore ended = new Semaphore(0);
  private int started;
  private volatile boolean closed;

  /** Writes a whole column, unless it is no longer wanted. */
  interface Writer {
    void write(ColumnDefinition column, BooleanSupplier wanted) throws IOException;
  }

  /** Starts lanes on an executor that gives each a thread at once. */
  void start(Collection<ColumnDefinition> columns, Executor executor, int count, Writer writer) {
    left.addAll(columns);
    unfinished.set(columns.size());
    while (started < Math.min(count, columns.size())) {
      executor.execute(() -> run(writer));
      started++;
    }
  }

  private void run(Writer writer) {
    try {
      for (ColumnDefinition column; !closed && (column = left.poll()) != null; ) {
        writer.write(column, () -> !closed);
        unfinished.decrementAndGet();
      }
    } catch (Throwable e) {
      failure.compareAndSet(null, e);
    } finally {
      ended.release();
    }
  }

  /** A column that the caller now has to write. */
  Optional<ColumnDefinition> take() {
    Optional<ColumnDefinition> column = Optional.ofNullable(left.poll());
    column.ifPresent(any -> unfinished.decrementAndGet());
    return column;
  }

  /** Columns that wait, or that a lane is writing. */
  int unfinished() {
    return unfinished.get();
  }

  /** Throws what a lane has failed with. */
  void check() throws IOException {
    rethrow(failure.get());
  }

  /** Throws the failure of another thread, unless it is null. */
  static void rethrow(Throwable first) throws IOException {
    if (first instanceof IOException e) {
      throw e;
    } else if (first instanceof RuntimeException e) {
      throw e;
    } else if (first instanceof Error e) {
      throw e;
    }
  }

  /** Waits for a moment; whether all lanes have ended with their columns written. */
  boolean await() throws IOException {
    try {
      if (started > 0 && ended.tryAcquire(started, WAIT_MILLIS, TimeUnit.MILLISECONDS)) {
        started = 0;
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // who runs the merge cancels it then
    }
    check();
    return started == 0;
  }

  /** Stops the lanes at their next block, and waits for that. */
  @Override
  public void close() {
    closed = true;
    ended.acquireUninterruptibly(started);
    started = 0;
  }
}
