package io.coppice.distributed.send;

import io.coppice.base.duty.Scheduler;
import io.coppice.base.duty.Signal;
import io.coppice.base.time.SimTime;
import java.time.Duration;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.function.BooleanSupplier;

/** Runs tasks on the test's thread while that waits, on a clock that only waiting advances. */
final class StepScheduler implements Scheduler {
  private final SimTime time;
  private final PriorityQueue<Task> tasks =
      new PriorityQueue<>(Comparator.comparingLong(Task::dueNanos).thenComparingLong(Task::order));
  private long added;

  private record Task(long dueNanos, long order, Runnable work) {}

  StepScheduler(SimTime time) {
    this.time = time;
  }

  @Override
  public void execute(Lane lane, Duration delay, Runnable task) {
    tasks.add(new Task(time.monotonicNanos() + delay.toNanos(), added++, task));
  }

  @Override
  public int width(Lane lane) {
    return 1;
  }

  /** Runs what is due within a time, and lets all of that time pass. */
  void run(Duration limit) {
    runUntil(limit, () -> false);
  }

  boolean runUntil(Duration limit, BooleanSupplier condition) {
    long untilNanos = time.monotonicNanos() + limit.toNanos();
    while (!condition.getAsBoolean()) {
      if (tasks.isEmpty() || tasks.peek().dueNanos() > untilNanos) {
        advanceTo(untilNanos);
        return false;
      }
      Task next = tasks.remove();
      advanceTo(next.dueNanos());
      next.work().run();
    }
    return true;
  }

  private void advanceTo(long nanos) {
    time.advance(Duration.ofNanos(Math.max(0, nanos - time.monotonicNanos())));
  }

  @Override
  public Signal signal() {
    return new Signal() {
      @Override
      public void raise() {}

      @Override
      public boolean await(Duration limit, BooleanSupplier condition) {
        return runUntil(limit, condition);
      }
    };
  }
}
