package io.coppice.engine.runtime;

import io.coppice.base.check.Check;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.duty.Scheduler;
import io.coppice.base.duty.Scheduler.Lane;
import io.coppice.base.duty.Signal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.thread.Lasting;
import io.coppice.base.time.TimeSource;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;

/**
 * Runs tasks on daemon threads, some for each lane, which are started when there is work for them.
 * Delays and limits are by the given clock. Thread-safe.
 */
public final class ThreadScheduler implements Scheduler, AutoCloseable {
  private static final System.Logger LOG = System.getLogger(ThreadScheduler.class.getName());

  /** Stands for any longer time, so that sums of nanoseconds do not overflow. */
  private static final Duration FOR_EVER = Duration.ofDays(36_500);

  /** So many times more shared parts than others are fetched at once. */
  private static final int SHARED_FETCH_FACTOR = 4;

  private final TimeSource time;
  private final Map<Lane, Pool> pools = new EnumMap<>(Lane.class);

  private record Pending(long dueNanos, long number, Runnable task) {}

  /** The numbers are the most threads of each lane. */
  public ThreadScheduler(TimeSource time, int coordination, int fetch, int merge) {
    this(
        time,
        Map.of(
            Lane.COORDINATION, new Threads("coppice-coordination", coordination),
            Lane.FETCH, new Threads("coppice-fetches", fetch),
            Lane.SHARED_FETCH, new Threads("coppice-shared-fetches", SHARED_FETCH_FACTOR * fetch),
            Lane.MERGE, new Threads("coppice-replicated-merges", merge)));
  }

  /** A scheduler that has only the given lanes. */
  public ThreadScheduler(TimeSource time, Map<Lane, Threads> lanes) {
    this.time = time;
    lanes.forEach((lane, threads) -> pools.put(lane, new Pool(threads.name(), threads.most())));
  }

  /** What the threads of a lane are called, and how many there may be. */
  public record Threads(String name, int most) {}

  @Override
  public void execute(Lane lane, Duration delay, Runnable task) {
    pools.get(lane).add(after(delay), task);
  }

  @Override
  public int width(Lane lane) {
    return pools.get(lane).width;
  }

  @Override
  public Signal signal() {
    return new CountedSignal();
  }

  private long after(Duration delay) {
    return time.monotonicNanos() + (delay.compareTo(FOR_EVER) > 0 ? FOR_EVER : delay).toNanos();
  }

  /** Drops the tasks that have not begun and waits for those that have. */
  @Override
  public void close() {
    List<Thread> all = new ArrayList<>();
    pools.values().forEach(pool -> all.addAll(pool.stop()));
    all.remove(Thread.currentThread());
    boolean interrupted = false;
    for (Thread thread : all) {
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

  /** The threads and tasks of a lane; its lock guards all that changes. */
  private final class Pool {
    private final String name;
    private final int width;
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition changed = lock.newCondition();
    private final PriorityQueue<Pending> pending =
        new PriorityQueue<>(
            Comparator.comparingLong(Pending::dueNanos).thenComparingLong(Pending::number));
    private final List<Thread> threads = new ArrayList<>();

    /** Until when each idle thread sleeps. */
    private final PriorityQueue<Long> alarms = new PriorityQueue<>();

    private int busy;
    private long added;
    private boolean stopped;

    Pool(String name, int width) {
      Check.argument(width > 0, "%d threads for %s", width, name);
      this.name = name;
      this.width = width;
    }

    void add(long dueNanos, Runnable task) {
      lock.lock();
      try {
        if (!stopped) {
          pending.add(new Pending(dueNanos, added++, task));
          try {
            attendFirst();
          } catch (OutOfMemoryError e) {
            if (threads.isEmpty()) {
              pending.clear(); // only this task, which nobody would run
              throw e;
            }
            Lasting.log(e);
          }
        }
      } finally {
        lock.unlock();
      }
    }

    /** Sees to it that a thread is awake when the first task is due, if the width allows. */
    private void attendFirst() {
      if (pending.isEmpty()) {
        return;
      }
      if (busy == threads.size() && busy < width) {
        Thread thread = new Thread(Lasting.loop(this::work), name);
        thread.setDaemon(true);
        thread.start();
        threads.add(thread);
      } else if (!alarms.isEmpty() && alarms.peek() > pending.peek().dueNanos()) {
        changed.signal();
      }
    }

    private void work() {
      lock.lock();
      try {
        while (!stopped) {
          long dueNanos = pending.isEmpty() ? after(FOR_EVER) : pending.peek().dueNanos();
          if (dueNanos <= time.monotonicNanos()) {
            runUnlocked(pending.remove().task());
          } else {
            sleepUntil(dueNanos);
          }
        }
      } finally {
        lock.unlock();
      }
    }

    private void sleepUntil(long nanos) {
      Long alarm = nanos; // boxed once, so that removing it takes no memory
      alarms.add(alarm);
      try {
        time.await(lock, changed, nanos);
      } catch (InterruptedException e) {
        LOG.log(System.Logger.Level.DEBUG, "{0} was interrupted between tasks", name);
      } finally {
        alarms.remove(alarm);
      }
    }

    private void runUnlocked(Runnable task) {
      busy++;
      try {
        attendFirst();
      } catch (OutOfMemoryError e) {
        Lasting.log(e); // this thread takes the next task itself
      }
      lock.unlock();
      try {
        task.run();
      } catch (RuntimeException | Error e) {
        LOG.log(System.Logger.Level.ERROR, "a task of " + name + " failed", e);
      } finally {
        Thread.interrupted(); // was meant for that task, not for the next
        Lasting.lock(lock);
        busy--;
      }
    }

    List<Thread> stop() {
      lock.lock();
      try {
        stopped = true;
        pending.clear();
        changed.signalAll();
        return List.copyOf(threads);
      } finally {
        lock.unlock();
      }
    }
  }

  /** Counts its raises, so that one is noticed that came while the condition was asked. */
  private final class CountedSignal implements Signal {
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition raised = lock.newCondition();
    private final AtomicLong raises = new AtomicLong();

    @Override
    public void raise() {
      lock.lock();
      try {
        raises.incrementAndGet();
        raised.signalAll();
      } finally {
        lock.unlock();
      }
    }

    @Override
    public boolean await(Duration limit, BooleanSupplier condition) {
      long untilNanos = after(limit);
      boolean interrupted = false;
      try {
        while (true) {
          long seen = raises.get();
          if (condition.getAsBoolean()) {
            return true;
          }
          long now = time.monotonicNanos();
          if (now >= untilNanos) {
            return false;
          }
          long graceNanos = interrupted ? Cancellation.graceNanos(time) : 0;
          if (interrupted && graceNanos == 0) {
            throw new EngineException(
                ErrorCode.QUERY_WAS_CANCELLED,
                "the thread was interrupted while it waited; the work it started continues"
                    + " in the background, so check the result before you repeat the statement");
          }
          try {
            awaitRaise(seen, interrupted ? Math.min(untilNanos, now + graceNanos) : untilNanos);
          } catch (InterruptedException e) {
            interrupted = true;
          }
        }
      } finally {
        if (interrupted) {
          Thread.currentThread().interrupt();
        }
      }
    }

    private void awaitRaise(long seen, long untilNanos) throws InterruptedException {
      lock.lockInterruptibly();
      try {
        while (raises.get() == seen && time.monotonicNanos() < untilNanos) {
          time.await(lock, raised, untilNanos);
        }
      } finally {
        lock.unlock();
      }
    }
  }
}
