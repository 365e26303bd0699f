package io.coppice.replicated.replica;

import io.coppice.base.duty.Scheduler;
import io.coppice.base.duty.Scheduler.Lane;
import io.coppice.base.duty.Signal;
import io.coppice.base.thread.Lasting;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/**
 * Runs work that nobody waits for on a quarter of the threads of another scheduler's lane. So its
 * backlog holds up no other task. Thread-safe.
 */
final class YieldingScheduler implements Scheduler {
  private static final int SHARE = 4;

  private final Scheduler threads;
  private final Map<Lane, Line> lines = new ConcurrentHashMap<>();

  YieldingScheduler(Scheduler threads) {
    this.threads = threads;
  }

  @Override
  public void execute(Lane lane, Duration delay, Runnable task) {
    Line line = lines.computeIfAbsent(lane, Line::new);
    threads.execute(lane, delay, () -> line.run(task));
  }

  @Override
  public int width(Lane lane) {
    return Math.max(1, threads.width(lane) / SHARE);
  }

  @Override
  public Signal signal() {
    return threads.signal();
  }

  private final class Line {
    private final Lane lane;
    private final Deque<Runnable> waiting = new ArrayDeque<>();
    private final Consumer<Runnable> resubmission;
    private int busy;

    Line(Lane lane) {
      this.lane = lane;
      this.resubmission = task -> threads.execute(lane, Duration.ZERO, () -> runAdmitted(task));
    }

    void run(Runnable task) {
      synchronized (this) {
        if (busy == width(lane)) {
          waiting.add(task);
          return;
        }
        busy++;
      }
      runAdmitted(task);
    }

    /** The next task gets this one's place, but goes behind the lane's other tasks. */
    private void runAdmitted(Runnable task) {
      try {
        task.run();
      } finally {
        Runnable next;
        synchronized (this) {
          next = waiting.poll();
          busy -= next == null ? 1 : 0;
        }
        if (next != null) {
          Lasting.insist(resubmission, next);
        }
      }
    }
  }
}
