package io.coppice.base.thread;

import io.coppice.base.time.TimeSource;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Repeats a task on a daemon thread, whatever it throws. A scheduled executor would drop the task
 * at its first error, and lose its thread when the heap is full. Thread-safe.
 */
public final class Periodic implements AutoCloseable {
  private final String name;
  private volatile Thread thread;
  private volatile boolean stopped;

  public Periodic(String name) {
    this.name = name;
  }

  /** Starts the thread, which waits before each round. Called at most once. */
  public void start(Duration interval, Runnable task) {
    start(interval, interval, task);
  }

  /** The same with another wait before the first round. */
  public void start(Duration first, Duration interval, Runnable task) {
    long firstNanos = TimeUnit.NANOSECONDS.convert(first);
    long intervalNanos = TimeUnit.NANOSECONDS.convert(interval);
    thread = new Thread(Lasting.loop(() -> repeat(firstNanos, intervalNanos, task)), name);
    thread.setDaemon(true);
    thread.start();
  }

  private void repeat(long firstNanos, long intervalNanos, Runnable task) {
    TimeSource time = TimeSource.system();
    long dueNanos = time.monotonicNanos() + firstNanos;
    while (!stopped) {
      Thread.interrupted(); // an interrupted thread would not wait
      long leftNanos = dueNanos - time.monotonicNanos();
      if (leftNanos > 0) {
        LockSupport.parkNanos(leftNanos);
      } else {
        Lasting.attempt(task);
        dueNanos = time.monotonicNanos() + intervalNanos;
      }
    }
  }

  /** Begins no further round. */
  public void stop() {
    stopped = true;
    LockSupport.unpark(thread);
  }

  /** Stops, and waits up to a minute for the round that runs, even if the caller is interrupted. */
  @Override
  public void close() {
    stop();
    boolean interrupted = false;
    while (thread != null) {
      try {
        thread.join(TimeUnit.MINUTES.toMillis(1));
        break;
      } catch (InterruptedException e) {
        interrupted = true;
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
