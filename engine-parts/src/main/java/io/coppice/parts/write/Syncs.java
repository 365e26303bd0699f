package io.coppice.parts.write;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.WritableFile;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BooleanSupplier;

/**
 * Makes files and directories durable, at once or on other threads while the caller goes on
 * writing. They are durable when {@link #await} returns. After one failure every later call throws
 * it, because a second sync may report success for lost data. Thread-safe.
 */
final class Syncs {
  /** Syncs on the calling thread, and keeps no state. */
  static final Syncs AT_ONCE = new Syncs(Optional.empty());

  /** Bounds the open files, and how far writing may run ahead of the disk. */
  private static final int MAX_UNFINISHED = 64;

  private static final int MAX_THREADS = 4;

  private final Optional<Executor> executor;

  /** One for each sync that has not ended. */
  private final Set<Cancellation> cancellations = ConcurrentHashMap.newKeySet();

  @GuardedBy("this")
  private final Deque<Sync> queue = new ArrayDeque<>();

  @GuardedBy("this")
  private int unfinished;

  @GuardedBy("this")
  private int threads;

  @GuardedBy("this")
  private Optional<Throwable> failure = Optional.empty();

  private interface Sync {
    void run() throws IOException;
  }

  /**
   * @param executor starts each task at once
   */
  Syncs(Executor executor) {
    this(Optional.of(executor));
  }

  private Syncs(Optional<Executor> executor) {
    this.executor = executor;
  }

  /** Syncs a file that is complete, and closes it, also after a failure. */
  void take(WritableFile file) throws IOException {
    add(file::seal);
  }

  /** Begins to write back a file that still grows, if there are other threads for that. */
  void ahead(WritableFile file) throws IOException {
    if (executor.isPresent()) {
      add(file::writeBack);
    }
  }

  /** Syncs the names in a directory that has all its files. */
  void directory(Disk disk, String path) throws IOException {
    add(() -> disk.syncDirectory(path));
  }

  private void add(Sync sync) throws IOException {
    if (executor.isEmpty()) {
      sync.run();
      return;
    }
    // A sync on object storage waits for uploads, and that wait must end with the statement.
    Cancellation own = Cancellation.current().child();
    Sync bound =
        () -> {
          try (Cancellation.Binding statement = own.bind()) {
            sync.run();
          } finally {
            cancellations.remove(own);
          }
        };
    cancellations.add(own);
    if (enqueue(bound)) {
      try {
        executor.get().execute(this::work);
      } catch (RejectedExecutionException | OutOfMemoryError noThread) {
        work();
      }
    }
    throwFailure();
  }

  /** Returns whether the caller is to start a thread. */
  private synchronized boolean enqueue(Sync sync) {
    waitUntil(this::hasRoom);
    queue.add(sync);
    unfinished++;
    boolean starts = threads < MAX_THREADS;
    threads += starts ? 1 : 0;
    return starts;
  }

  private void work() {
    for (Optional<Sync> sync = next(); sync.isPresent(); sync = next()) {
      try {
        sync.get().run();
        ended(Optional.empty());
      } catch (Throwable e) {
        ended(Optional.of(e));
      }
    }
  }

  private synchronized Optional<Sync> next() {
    threads -= queue.isEmpty() ? 1 : 0;
    return Optional.ofNullable(queue.poll());
  }

  private synchronized void ended(Optional<Throwable> outcome) {
    failure = failure.or(() -> outcome);
    unfinished--;
    notifyAll();
  }

  /** Returns when all that was handed over is durable. */
  void await() throws IOException {
    settle();
    throwFailure();
  }

  /** Returns when all that was handed over is closed, whether it is durable or not. */
  synchronized void settle() {
    waitUntil(this::idle);
  }

  private synchronized boolean hasRoom() {
    return unfinished < MAX_UNFINISHED;
  }

  private synchronized boolean idle() {
    return unfinished == 0;
  }

  private synchronized void throwFailure() throws IOException {
    if (failure.isPresent()) {
      throw Workers.rethrown(failure.get());
    }
  }

  /**
   * Passes an interrupt on, unless the statement is finishing. The thread is not interrupted
   * afterwards.
   */
  private void cancelIfInterruptCounts() {
    Thread.currentThread().interrupt();
    try {
      Cancellation.current().check();
    } catch (EngineException e) {
      cancellations.forEach(sync -> sync.cancel(e.getMessage()));
    } finally {
      boolean unused = Thread.interrupted();
    }
  }

  /**
   * An interrupt ends only the syncs that it would end on this thread, and those are waited for.
   */
  private synchronized void waitUntil(BooleanSupplier done) {
    boolean interrupted = false;
    while (!done.getAsBoolean()) {
      try {
        wait();
      } catch (InterruptedException e) {
        interrupted = true;
        cancelIfInterruptCounts();
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
