package io.coppice.parts.write;

import io.coppice.base.check.Internal;
import io.coppice.base.check.Threshold;
import io.coppice.base.duty.SharedExecutor;
import java.io.IOException;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.FutureTask;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;

/**
 * Where the pieces of a job are worked off: on the threads of an executor, and on the thread that
 * asks. That thread takes the pieces that nobody has begun, so a job ends even when no thread of
 * the executor is free, and jobs may be asked for within jobs. A {@link SharedExecutor} may have it
 * wait a while first.
 *
 * <p>Immutable; any thread may call it.
 */
@Internal
public final class Workers {
  /** Everything is done by the thread that asks, piece after piece. */
  public static final Workers NONE = new Workers(Runnable::run, 1);

  /** A thread that waits looks so often whether it should work itself. */
  private static final long POLL_MILLIS = 5;

  /** After so many looks it works in any case, because the other threads may be waiting for it. */
  private static final int MAX_POLLS = 100;

  private final Executor executor;
  private final int threads;

  /**
   * @param threads that work at once, the one that asks among them
   */
  public Workers(Executor executor, int threads) {
    this.executor = executor;
    this.threads = threads;
  }

  /** A piece of a job. */
  public interface Piece {
    /** Does the piece of this number. */
    void run(int number) throws IOException;
  }

  /** How many threads work at once. */
  public int threads() {
    return threads;
  }

  /** Where the work of other threads than the asking one is done. */
  public Executor executor() {
    return executor;
  }

  /** These, behind an executor that hands its tasks on to theirs. */
  public Workers behind(UnaryOperator<Executor> wrap) {
    Executor wrapper = wrap.apply(executor);
    return new Workers(
        executor instanceof SharedExecutor shared ? shared.behind(wrapper) : wrapper, threads);
  }

  /** These, but no more than so many. */
  public Workers atMost(long most) {
    return most >= threads ? this : most > 1 ? new Workers(executor, (int) most) : NONE;
  }

  /** Whether there are threads besides the one that asks. */
  public boolean several() {
    return threads > 1;
  }

  /** These for a job over so many values, or none when it is too small for them. */
  public Workers forValues(long values) {
    return Threshold.THREAD_VALUES.isReachedBy(values) ? this : NONE;
  }

  /** Begins something that the caller ends with {@link #end}. */
  public <T> FutureTask<T> begin(Callable<T> job) {
    FutureTask<T> task = prepare(job);
    start(task);
    return task;
  }

  /** As {@link #begin}, but no other thread gets the job before {@link #start}. */
  public <T> FutureTask<T> prepare(Callable<T> job) {
    return new Task<>(job);
  }

  /** Gives the other threads a job that was prepared. */
  public void start(FutureTask<?> task) {
    try {
      executor.execute(task);
    } catch (RejectedExecutionException e) {
      task.run();
    }
  }

  /** A job that was given to the executor. */
  private final class Task<T> extends FutureTask<T> {
    private volatile boolean begun;

    Task(Callable<T> job) {
      super(job);
    }

    @Override
    public void run() {
      begun = true;
      super.run();
    }

    void awaitWorker() {
      leaveToWorkers(
          () -> begun,
          () -> {
            try {
              get(POLL_MILLIS, TimeUnit.MILLISECONDS);
            } catch (ExecutionException | TimeoutException e) {
              // The caller gets the outcome later.
            }
          });
    }
  }

  /** Waits for {@link #POLL_MILLIS}, or less if the work ends. */
  private interface Poll {
    void await() throws InterruptedException;
  }

  /** Returns once the executor has taken up the work, or the calling thread should do it. */
  private void leaveToWorkers(BooleanSupplier taken, Poll poll) {
    if (executor instanceof SharedExecutor shared) {
      try {
        for (int i = 0; i < MAX_POLLS && !taken.getAsBoolean() && !shared.callerShouldRun(); i++) {
          poll.await();
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /** Returns when another thread has begun a task, or this one has done it. */
  public static void ensureBegun(FutureTask<?> task) {
    if (task instanceof Task<?> queued) {
      queued.awaitWorker();
    }
    task.run();
  }

  /** Waits for what was begun, or does it here when no thread has begun it. */
  public static <T> T end(FutureTask<T> task) throws IOException {
    ensureBegun(task);
    boolean interrupted = false;
    try {
      while (true) {
        try {
          return task.get();
        } catch (InterruptedException e) {
          interrupted = true; // its vectors are in use until it ends
        }
      }
    } catch (ExecutionException e) {
      throw rethrown(e.getCause());
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /** As {@link #end}, whatever comes of it. */
  public static void settle(FutureTask<?> task) {
    if (task.isDone()) {
      return;
    }
    try {
      task.run();
      end(task);
    } catch (IOException | RuntimeException e) {
      // Nobody wants its result any more.
    }
  }

  /**
   * Does the pieces [0, count), each once; returns when all are done. After a failure no further
   * piece is begun, and the failure is thrown.
   */
  public void each(int count, Piece piece) throws IOException {
    int width = Math.min(threads, count);
    if (width <= 1) {
      for (int i = 0; i < count; i++) {
        piece.run(i);
      }
      return;
    }
    Job job = new Job(count, piece);
    boolean waits = executor instanceof SharedExecutor shared && !shared.callerShouldRun();
    for (int i = waits ? 0 : 1; i < width; i++) {
      job.submit();
    }
    while (waits) {
      int before = job.next.get();
      leaveToWorkers(() -> job.next.get() != before || before >= count, job::poll);
      waits = job.next.get() != before;
    }
    job.runAll();
    job.await();
  }

  private final class Job {
    private final int count;
    private final Piece piece;
    private final AtomicInteger next = new AtomicInteger();
    private final AtomicReference<Throwable> failure = new AtomicReference<>();
    private final CountDownLatch left;

    /** A permit for each thread that may work at once. */
    private final Semaphore permits = new Semaphore(threads, true);

    Job(int count, Piece piece) {
      this.count = count;
      this.piece = piece;
      this.left = new CountDownLatch(count);
    }

    void submit() {
      try {
        executor.execute(this::runSome);
      } catch (RejectedExecutionException e) {
        // The executor is ending: all is done by the thread that asks.
      }
    }

    /** Shared threads take one piece at a time, so that other statements get their turn. */
    private void runSome() {
      if (!(executor instanceof SharedExecutor)) {
        runAll();
      } else if (permits.tryAcquire()) {
        runNext();
        permits.release();
        if (next.get() < count) {
          submit();
        }
      }
    }

    void runAll() {
      if (next.get() < count) {
        permits.acquireUninterruptibly();
        while (next.get() < count) {
          runNext();
        }
        permits.release();
      }
    }

    private void runNext() {
      int number = next.getAndIncrement();
      if (number >= count) {
        return;
      }
      try {
        if (failure.get() == null) {
          piece.run(number);
        }
      } catch (Throwable e) {
        failure.compareAndSet(null, e);
      } finally {
        left.countDown();
      }
    }

    @SuppressWarnings("ReturnValueIgnored") // the caller looks at the count
    void poll() throws InterruptedException {
      left.await(POLL_MILLIS, TimeUnit.MILLISECONDS);
    }

    void await() throws IOException {
      boolean interrupted = false;
      while (left.getCount() > 0) {
        try {
          left.await();
        } catch (InterruptedException e) {
          interrupted = true; // vectors are in use until all pieces have ended
        }
      }
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
      if (failure.get() != null) {
        throw rethrown(failure.get());
      }
    }
  }

  /** Throws the failure of a job if it is unchecked, and else returns it. */
  public static IOException rethrown(Throwable e) {
    if (e instanceof RuntimeException runtime) {
      throw runtime;
    }
    if (e instanceof Error error) {
      throw error;
    }
    return e instanceof IOException io ? io : new IOException(e);
  }
}
