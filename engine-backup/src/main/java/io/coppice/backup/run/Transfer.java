package io.coppice.backup.run;

import io.coppice.backup.io.ByteSink;
import io.coppice.backup.manifest.Content;
import io.coppice.backup.manifest.Copier;
import io.coppice.backup.store.FileSource;
import io.coppice.backup.store.FileStore;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.duty.Scheduler;
import io.coppice.base.duty.Signal;
import io.coppice.base.object.ObjectRef;
import io.coppice.base.time.TimeSource;
import java.io.IOException;
import java.nio.channels.ReadableByteChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.ToLongFunction;

/** The threads, bandwidth and progress of one operation's file copies. Thread-safe. */
public final class Transfer {
  /** A smaller file gains little by a copy inside a store, and so is read and verified. */
  static final long MIN_INSIDE_BYTES = 64 << 10;

  private static final Duration LOOK_AGAIN = Duration.ofMillis(100);
  private static final Duration FOR_EVER = Duration.ofDays(36_500);

  private final Scheduler scheduler;
  private final TimeSource time;
  private final Cancellation cancellation;
  private final long bytesPerSecond;
  private final Queue<Copier> idle = new ConcurrentLinkedQueue<>();
  private final AtomicLong freeNanos;
  private final AtomicLong doneFiles = new AtomicLong();
  private final AtomicLong doneBytes = new AtomicLong();

  /** Work on one item. */
  interface Task<T> {
    void run(T item, Copier copier) throws IOException;
  }

  /** Work with a result. */
  interface Step<R> {
    R run(Copier copier) throws IOException;
  }

  /**
   * @param scheduler runs the copies in its lane FETCH
   * @param bytesPerSecond 0 for no limit
   */
  Transfer(Scheduler scheduler, TimeSource time, Cancellation cancellation, long bytesPerSecond) {
    this.scheduler = scheduler;
    this.time = time;
    this.cancellation = cancellation;
    this.bytesPerSecond = bytesPerSecond;
    this.freeNanos = new AtomicLong(time.monotonicNanos());
  }

  long doneFiles() {
    return doneFiles.get();
  }

  long doneBytes() {
    return doneBytes.get();
  }

  /** A sink that counts a file and its bytes as progress. */
  ByteSink counting(ByteSink sink) {
    doneFiles.incrementAndGet();
    return bytes -> {
      doneBytes.addAndGet(bytes.remaining());
      sink.take(bytes);
    };
  }

  /** Copies a file inside an object store if both ends allow it, and counts it as progress. */
  boolean copyInside(Optional<ObjectRef> source, long sizeBytes, FileStore target, String name)
      throws IOException {
    boolean copied =
        source.isPresent()
            && source.get().sizeBytes() == sizeBytes
            && target.copyFrom(source.get(), name);
    if (copied) {
      doneFiles.incrementAndGet();
      doneBytes.addAndGet(sizeBytes);
    }
    return copied;
  }

  /** Reads a file back, and counts it as progress if it has a content. */
  boolean holds(FileSource store, String name, Content content, Copier copier) throws IOException {
    try (ReadableByteChannel in = store.open(name)) {
      if (!copier.hash(in, content.sizeBytes()).equals(content) || copier.surplus(in) > 0) {
        return false;
      }
    }
    doneFiles.incrementAndGet();
    doneBytes.addAndGet(content.sizeBytes());
    return true;
  }

  private void pass(long bytes) {
    cancellation.check();
    if (bytesPerSecond > 0) {
      long now = time.monotonicNanos();
      long nanos = bytes * 1_000_000_000L / bytesPerSecond;
      pauseUntil(freeNanos.updateAndGet(free -> Math.max(free, now) + nanos));
    }
  }

  /** Lets time pass, unless the operation is cancelled. */
  void pause(Duration length) {
    pauseUntil(time.monotonicNanos() + length.toNanos());
  }

  private void pauseUntil(long nanos) {
    Signal never = scheduler.signal();
    for (long left; (left = nanos - time.monotonicNanos()) > 0; ) {
      never.await(Duration.ofNanos(Math.min(left, LOOK_AGAIN.toNanos())), () -> false);
      cancellation.check();
    }
  }

  /** Runs a step in this thread. */
  <R> R with(Step<R> step) throws IOException {
    Copier copier = Optional.ofNullable(idle.poll()).orElseGet(() -> new Copier(this::pass));
    try {
      return step.run(copier);
    } finally {
      idle.add(copier);
    }
  }

  /** Frees the buffers. */
  void end() {
    idle.clear();
  }

  /**
   * As {@link #forEach}, but several threads begin with the largest files, so that they end
   * together. Files below 1 MiB keep their order.
   */
  <T> void forEachFile(List<T> files, ToLongFunction<T> sizeBytes, int threads, Task<T> task)
      throws IOException {
    List<T> ordered = new ArrayList<>(files);
    if (threads > 1) {
      ordered.sort(Comparator.comparingLong(file -> -(sizeBytes.applyAsLong(file) >> 20)));
    }
    forEach(ordered, threads, task);
  }

  /** Runs a task for each item, in this thread and others. None is running when this returns. */
  <T> void forEach(List<T> items, int threads, Task<T> task) throws IOException {
    AtomicInteger next = new AtomicInteger();
    AtomicInteger working = new AtomicInteger();
    AtomicReference<Throwable> failure = new AtomicReference<>();
    Signal stopped = scheduler.signal();
    Runnable worker =
        () -> {
          working.incrementAndGet();
          try (Cancellation.Binding bound = cancellation.bind()) {
            for (int i; failure.get() == null && (i = next.getAndIncrement()) < items.size(); ) {
              T item = items.get(i);
              cancellation.check();
              with(
                  copier -> {
                    task.run(item, copier);
                    return item;
                  });
            }
          } catch (IOException | RuntimeException | Error e) {
            failure.compareAndSet(null, e);
          } finally {
            working.decrementAndGet();
            stopped.raise();
          }
        };
    for (int i = 1; i < Math.min(threads, items.size()); i++) {
      scheduler.execute(Scheduler.Lane.FETCH, Duration.ZERO, worker);
    }
    worker.run();
    stopped.await(FOR_EVER, () -> working.get() == 0);
    Throwable first = failure.get();
    if (first instanceof IOException e) {
      throw e;
    } else if (first instanceof RuntimeException e) {
      throw e;
    } else if (first instanceof Error e) {
      throw e;
    }
  }
}
