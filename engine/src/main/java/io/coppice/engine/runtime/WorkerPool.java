package io.coppice.engine.runtime;

import io.coppice.base.duty.SharedExecutor;
import io.coppice.base.thread.Lasting;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.PriorityBlockingQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * The threads on which all statements do their divided work. The tasks of a young statement go
 * first, so a short query does not wait behind a long one. A task is overtaken for a bounded time
 * only, so a long query never starves.
 *
 * <p>A statement's own thread works only when much older statements occupy the pool. Many clients
 * therefore do not make many busy threads, and merges keep their share of the processors.
 *
 * <p>Thread-safe.
 */
public final class WorkerPool extends ThreadPoolExecutor {
  /** Later tasks overtake a task for this long at most. */
  private static final long MAX_DELAY_NANOS = 200_000_000;

  /** A statement does not wait for the tasks of one that is so many times older. */
  private static final int AGE_FACTOR = 4;

  /** A thread ends after so long without work. */
  public static final int IDLE_SECONDS = 5;

  private final LongSupplier clockNanos;
  private final AtomicLong submitted = new AtomicLong();

  /** The task of each thread that is working. */
  private final Map<Thread, Task> running = new ConcurrentHashMap<>();

  /**
   * @param beganNanos when its statement began
   */
  private record Task(Runnable work, long beganNanos, long dueNanos, long number)
      implements Runnable, Comparable<Task> {
    @Override
    public void run() {
      work.run();
    }

    @Override
    public int compareTo(Task other) {
      int due = Long.signum(dueNanos - other.dueNanos);
      return due != 0 ? due : Long.compare(number, other.number);
    }
  }

  public WorkerPool(int threads, ThreadFactory factory, LongSupplier clockNanos) {
    super(threads, threads, IDLE_SECONDS, TimeUnit.SECONDS, new PriorityBlockingQueue<>(), factory);
    this.clockNanos = clockNanos;
    allowCoreThreadTimeOut(true);
  }

  /** Runs a task as the first one of a new statement. */
  @Override
  public void execute(Runnable work) {
    execute(work, clockNanos.getAsLong());
  }

  private void execute(Runnable work, long beganNanos) {
    long now = clockNanos.getAsLong();
    long due = now + Math.min(now - beganNanos, MAX_DELAY_NANOS);
    super.execute(new Task(work, beganNanos, due, submitted.getAndIncrement()));
  }

  /** The pool for a statement that begins now. */
  public SharedExecutor forStatement() {
    long beganNanos = clockNanos.getAsLong();
    return new SharedExecutor() {
      @Override
      public void execute(Runnable work) {
        WorkerPool.this.execute(work, beganNanos);
      }

      @Override
      public boolean callerShouldRun() {
        return running.containsKey(Thread.currentThread()) || isOccupiedByOlder(beganNanos);
      }
    };
  }

  private boolean isOccupiedByOlder(long beganNanos) {
    if (running.size() < getMaximumPoolSize()) {
      return false;
    }
    long now = clockNanos.getAsLong();
    int older = 0;
    for (Task task : running.values()) {
      older += (now - task.beganNanos) / AGE_FACTOR > now - beganNanos ? 1 : 0;
    }
    return 2 * older >= getMaximumPoolSize();
  }

  @Override
  protected void beforeExecute(Thread thread, Runnable task) {
    try {
      running.put(thread, (Task) task);
    } catch (OutOfMemoryError e) {
      Lasting.log(e); // the task must run, because its statement waits for it
    }
  }

  @Override
  protected void afterExecute(Runnable task, Throwable failure) {
    running.remove(Thread.currentThread());
  }
}
