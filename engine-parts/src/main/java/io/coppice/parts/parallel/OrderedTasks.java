package io.coppice.parts.parallel;

import io.coppice.base.error.Closing;
import io.coppice.parts.write.Workers;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;

/**
 * Jobs that run on workers, and whose results are taken in the order in which the jobs were added.
 * A job that is alone runs on the thread that takes it. Confined to one thread.
 */
public final class OrderedTasks<T extends AutoCloseable> implements AutoCloseable {
  private final Workers workers;
  private final int capacity;
  private final Deque<FutureTask<T>> tasks = new ArrayDeque<>();

  /** The tasks that no worker has been given. Guarded by itself, as is {@link #startedCount}. */
  private final Deque<FutureTask<T>> waiting = new ArrayDeque<>();

  /** The tasks that were started, and have not ended. */
  private int startedCount;

  private volatile boolean stopped;

  /**
   * @param capacity how many jobs and results it holds, if there are several threads
   */
  public OrderedTasks(Workers workers, int capacity) {
    this.workers = workers;
    this.capacity = workers.several() ? capacity : 1;
  }

  public boolean hasRoom() {
    return tasks.size() < capacity;
  }

  public int count() {
    return tasks.size();
  }

  public boolean isEmpty() {
    return tasks.isEmpty();
  }

  /** Whether nobody wants the results any more. Any thread may ask. */
  public boolean isStopped() {
    return stopped;
  }

  /**
   * Adds a job.
   *
   * @param input closed after the job, or instead of it
   */
  public void add(Callable<T> job, AutoCloseable input) {
    FutureTask<T> task = workers.prepare(() -> run(job, input));
    tasks.add(task);
    synchronized (waiting) {
      waiting.add(task);
    }
    if (tasks.size() > 1) {
      start();
    }
  }

  /** Gives the workers even a job that is alone, because the caller has other work meanwhile. */
  public void start() {
    if (workers.several()) {
      startWaiting();
    }
  }

  private T run(Callable<T> job, AutoCloseable input) throws Exception {
    try (input) {
      return stopped ? null : job.call();
    } finally {
      synchronized (waiting) {
        startedCount--;
      }
      if (workers.several() && !stopped) {
        startWaiting();
      }
    }
  }

  private void startWaiting() {
    while (true) {
      FutureTask<T> task;
      synchronized (waiting) {
        if (waiting.isEmpty() || startedCount >= workers.threads()) {
          return;
        }
        startedCount++;
        task = waiting.remove();
      }
      workers.start(task);
    }
  }

  /** The result of the oldest job, which the caller closes. */
  public T take() throws IOException {
    FutureTask<T> first = tasks.element();
    boolean alone;
    synchronized (waiting) {
      alone = waiting.remove(first);
      startedCount += alone ? 1 : 0;
    }
    if (alone) {
      first.run();
    } else {
      Workers.ensureBegun(first);
    }
    T result = await(first);
    tasks.remove();
    return result;
  }

  /** The result of a task. An interrupt ends the wait, and leaves the task running. */
  private static <T> T await(FutureTask<T> task) throws IOException {
    try {
      return task.get();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("the query was interrupted");
    } catch (ExecutionException e) {
      if (e.getCause() instanceof UncheckedIOException io) {
        throw io.getCause();
      }
      throw Workers.rethrown(e.getCause());
    }
  }

  /** Waits for the jobs that have begun, because their memory is in use, and drops all results. */
  @Override
  public void close() throws IOException {
    stopped = true;
    List<T> results = new ArrayList<>();
    for (FutureTask<T> task : tasks) {
      try {
        task.run();
        Optional.ofNullable(Workers.end(task)).ifPresent(results::add);
      } catch (IOException | RuntimeException | OutOfMemoryError unwanted) {
        // The job has freed what it held, and nobody waits for its result.
      }
    }
    tasks.clear();
    Closing.all(results);
  }
}
