package io.coppice.engine.background;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.thread.Lasting;
import io.coppice.base.time.TimeSource;
import io.coppice.merge.select.MergePool;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * What an engine does by itself to the parts of its tables. Few threads share many works by turns,
 * a short time each, so that small merges do not wait for long ones.
 *
 * <p>Tables are looked at when their parts have changed, and every few seconds unless they are
 * idle.
 *
 * <p>Thread-safe. Without threads nothing happens by itself: {@link #runUntilIdle} does all there
 * is to do.
 */
public final class BackgroundPool implements AutoCloseable {
  /** Works at a time, as with ClickHouse's background_pool_size of 16 and two works for each. */
  static final int PLACES = 32;

  private static final long TURN_NANOS = Duration.ofMillis(20).toNanos();
  private static final long LOOK_NANOS = Duration.ofSeconds(5).toNanos();
  private static final long IDLE_NANOS = Duration.ofMillis(200).toNanos();
  private static final System.Logger LOG = System.getLogger(BackgroundPool.class.getName());

  private final TimeSource time;
  private final Supplier<? extends Collection<? extends WorkSource>> tables;
  private final Function<Runnable, Thread> threadFactory;
  private final int maxThreads;
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();
  private final AtomicLong endedCount = new AtomicLong();

  private volatile NoClassDefFoundError unusableClass;

  @GuardedBy("lock")
  private final List<Thread> threads = new ArrayList<>();

  /** The threads that have not decided to end. */
  @GuardedBy("lock")
  private int attending;

  /** Whether any table has asked for a look. */
  @GuardedBy("lock")
  private boolean used;

  /** Works whose turn it is not. */
  @GuardedBy("lock")
  private final Deque<BackgroundTask> waiting = new ArrayDeque<>(2 * PLACES);

  /** All works, those too whose turn it is and those that others carry out. */
  @GuardedBy("lock")
  private final Set<BackgroundTask> works = new HashSet<>();

  /** Tables that may have work to do. */
  @GuardedBy("lock")
  private final Set<WorkSource> toLookAt = new LinkedHashSet<>();

  @GuardedBy("lock")
  private long nextLookNanos;

  /** Threads that are at something. */
  @GuardedBy("lock")
  private int busy;

  @GuardedBy("lock")
  private boolean closed;

  /** Whether the last turn was a look at a table. */
  @GuardedBy("lock")
  private boolean looked;

  /**
   * @param tables all that there are now
   * @param thread makes threads, which are started when there is work, and end when there is none
   * @param count how many at most
   */
  public BackgroundPool(
      TimeSource time,
      Supplier<? extends Collection<? extends WorkSource>> tables,
      Function<Runnable, Thread> thread,
      int count) {
    this.time = time;
    this.tables = tables;
    threadFactory = thread;
    maxThreads = count;
  }

  /** Looks at a table soon, because its parts have changed or it may do again what it might not. */
  public void look(WorkSource table) {
    lock.lock();
    try {
      if (closed) {
        return;
      }
      toLookAt.add(table);
      if (!used) {
        used = true;
        nextLookNanos = time.monotonicNanos() + LOOK_NANOS;
      }
      startThreads();
      changed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  /**
   * Looks at all tables if it is time to. The owner calls it often, because an idle pool has no
   * thread.
   */
  public void lookIfDue() {
    lock.lock();
    try {
      if (used && !closed && maxThreads > 0) {
        addAllIfDue();
        startThreads();
        changed.signalAll();
      }
    } finally {
      lock.unlock();
    }
  }

  @GuardedBy("lock")
  private void addAllIfDue() {
    if (time.monotonicNanos() >= nextLookNanos) {
      nextLookNanos = time.monotonicNanos() + LOOK_NANOS;
      for (WorkSource table : tables.get()) {
        if (!table.isIdle()) {
          toLookAt.add(table);
        }
      }
    }
  }

  @GuardedBy("lock")
  private void startThreads() {
    try {
      while (used
          && !closed
          && attending < Math.min(maxThreads, busy + waiting.size() + toLookAt.size())) {
        threads.removeIf(thread -> !thread.isAlive());
        Thread thread = threadFactory.apply(Lasting.loop(this::work));
        threads.add(thread);
        thread.start();
        attending++;
      }
    } catch (OutOfMemoryError e) {
      Lasting.log(e); // the next look tries again
    }
  }

  /**
   * Remembers a failure of background work if no retry can mend it. The JVM never initializes a
   * class twice.
   */
  public void note(Throwable failure) {
    if (failure instanceof NoClassDefFoundError error
        && String.valueOf(error.getMessage()).startsWith("Could not initialize class")) {
      unusableClass = error;
    }
  }

  /** Why background work cannot go on, if it cannot. */
  public Optional<String> breakage() {
    return Optional.ofNullable(unusableClass)
        .map(error -> "background work fails until the JVM is restarted: " + error);
  }

  /** Whether a task has ended because somebody wanted it to, which is no failure of its parts. */
  public static boolean isCancellation(EngineException end) {
    return end.code() == ErrorCode.ABORTED || end.code() == ErrorCode.QUERY_WAS_CANCELLED;
  }

  /** How busy it is. */
  public MergePool state() {
    lock.lock();
    try {
      int ttl = (int) works.stream().filter(BackgroundTask::forTtl).count();
      int count = Math.min(PLACES, works.size());
      return new MergePool(PLACES, count, Math.min(ttl, count));
    } finally {
      lock.unlock();
    }
  }

  /**
   * Bytes of the disk that works keep free for themselves.
   *
   * @deprecated each disk counts its own reservations
   */
  @Deprecated
  public long reservedBytes() {
    lock.lock();
    try {
      return works.stream().mapToLong(BackgroundTask::reservedBytes).sum();
    } finally {
      lock.unlock();
    }
  }

  /** Carries a work out in the calling thread, whose statement ends it, and closes it. */
  public void run(BackgroundTask work) throws IOException {
    lock.lock();
    try {
      if (closed) {
        work.cancel();
      }
      works.add(work);
    } finally {
      lock.unlock();
    }
    Cancellation statement = Cancellation.current();
    try {
      while (work.advance()) {
        if (statement.endedOrInterrupted()) {
          work.cancel();
        }
      }
    } catch (IOException | RuntimeException | Error e) {
      work.failed(e);
      statement.check();
      throw e;
    } finally {
      end(work);
    }
  }

  private void end(BackgroundTask work) {
    try {
      work.close();
    } finally {
      Lasting.lock(lock);
      try {
        works.remove(work);
        endedCount.incrementAndGet();
        changed.signalAll();
      } finally {
        lock.unlock();
      }
    }
  }

  /**
   * Does all that there is to do at this moment, in the calling thread beside those of the pool,
   * and returns when none of it is left.
   */
  public void runUntilIdle() {
    lock.lock();
    try {
      toLookAt.addAll(tables.get());
    } finally {
      lock.unlock();
    }
    do {
      while (turn()) {}
    } while (othersWork());
  }

  /** As {@link #runUntilIdle}; returns whether any work has ended meanwhile. */
  public boolean runAny() {
    long before = endedCount.get();
    runUntilIdle();
    return endedCount.get() > before;
  }

  /** Waits while others are at the last works; whether there may be something to do again. */
  @SuppressWarnings("WaitNotInLoop") // the loop is the caller's
  private boolean othersWork() {
    lock.lock();
    try {
      if (works.isEmpty() && busy == 0 && toLookAt.isEmpty()) {
        return false;
      }
      if (waiting.isEmpty() && toLookAt.isEmpty()) {
        changed.awaitUninterruptibly();
      }
      return !closed;
    } finally {
      lock.unlock();
    }
  }

  private void work() {
    while (awaitWork()) {
      turn();
    }
  }

  /** False if the thread is to end. */
  private boolean awaitWork() {
    lock.lock();
    try {
      long untilNanos = time.monotonicNanos() + IDLE_NANOS;
      while (!closed && waiting.isEmpty() && toLookAt.isEmpty()) {
        addAllIfDue();
        if (!toLookAt.isEmpty() || time.monotonicNanos() >= untilNanos) {
          break;
        }
        time.await(lock, changed, Math.min(untilNanos, nextLookNanos));
      }
      if (waiting.isEmpty() && (closed || toLookAt.isEmpty())) {
        attending--;
        return false;
      }
      return true;
    } catch (InterruptedException e) {
      return true; // only closing ends the work
    } finally {
      lock.unlock();
    }
  }

  /** Looks at a table or lets a work have its turn; whether there was any. */
  private boolean turn() {
    Optional<WorkSource> table = Optional.empty();
    Optional<BackgroundTask> work = Optional.empty();
    lock.lock();
    try {
      // Looks and works alternate: inserts ask for looks all the time, and would starve the works.
      looked =
          !closed
              && works.size() < PLACES
              && !toLookAt.isEmpty()
              && (!looked || waiting.isEmpty() || maxThreads == 0);
      if (looked) {
        table = Optional.of(toLookAt.iterator().next());
        toLookAt.remove(table.get());
      } else {
        work = Optional.ofNullable(waiting.peekFirst());
        waiting.pollFirst(); // only now, because the line above can run out of memory
      }
      busy++;
    } finally {
      lock.unlock();
    }
    try {
      if (table.isPresent()) {
        begin(table.get());
      }
      if (work.isPresent()) {
        letWork(work.get());
      }
    } catch (NoClassDefFoundError e) {
      note(e);
      throw e;
    } finally {
      Lasting.lock(lock);
      try {
        busy--;
        changed.signalAll();
      } finally {
        lock.unlock();
      }
    }
    return table.isPresent() || work.isPresent();
  }

  private void begin(WorkSource table) {
    Optional<BackgroundTask> found;
    try {
      found = table.nextWork();
    } catch (RuntimeException | IOException e) {
      LOG.log(System.Logger.Level.WARNING, "looking for work on " + table.name().text(), e);
      return;
    }
    if (found.isEmpty()) {
      return;
    }
    Lasting.lock(lock);
    try {
      waiting.addLast(found.get()); // first, because it has room, and the work must be closed
      works.add(found.get());
      if (closed) {
        found.get().cancel();
      } else {
        toLookAt.add(table); // there may be more
        startThreads();
      }
      changed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  private void letWork(BackgroundTask work) {
    boolean more = false;
    try {
      long end = time.monotonicNanos() + TURN_NANOS;
      do {
        more = work.advance();
      } while (more && time.monotonicNanos() < end);
    } catch (IOException | RuntimeException | Error e) {
      more = false;
      work.failed(e);
      note(e);
    } finally {
      if (more) {
        Lasting.lock(lock);
        try {
          waiting.addLast(work);
        } finally {
          lock.unlock();
        }
      } else {
        end(work);
      }
    }
  }

  /** Cancels all works, and returns when they have ended. */
  @Override
  public void close() {
    boolean interrupted = false;
    List<Thread> started;
    lock.lock();
    try {
      closed = true;
      started = List.copyOf(threads);
      toLookAt.clear();
      works.forEach(BackgroundTask::cancel);
      changed.signalAll();
    } finally {
      lock.unlock();
    }
    while (turn()) {}
    lock.lock();
    try {
      while (!works.isEmpty() || busy > 0) {
        try {
          changed.await();
        } catch (InterruptedException e) {
          interrupted = true;
        }
      }
    } finally {
      lock.unlock();
    }
    for (Thread thread : started) {
      while (thread.isAlive()) {
        try {
          thread.join();
        } catch (InterruptedException e) {
          interrupted = true;
        }
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
