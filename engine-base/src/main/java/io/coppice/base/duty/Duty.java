package io.coppice.base.duty;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.coppice.base.check.Internal;
import io.coppice.base.duty.Scheduler.Lane;
import io.coppice.base.thread.Lasting;
import io.coppice.base.time.TimeSource;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Work that is done again whenever somebody asks for it, never twice at once. Many calls before it
 * begins make one run; a call while it runs makes one more. Thread-safe; no method waits, unless
 * the heap is full. Work that ends with an {@link Error} is repeated, because it could not ask for
 * its next run.
 */
public final class Duty {
  private static final Duration AFTER_ERROR = Duration.ofSeconds(1);

  private final Scheduler scheduler;
  private final TimeSource time;
  private final Lane lane;
  private final Runnable work;
  private final Consumer<Duration> submission;

  @GuardedBy("this")
  private boolean busy;

  @GuardedBy("this")
  private boolean wanted;

  @GuardedBy("this")
  private Optional<Alarm> alarm = Optional.empty();

  /** It stays with the scheduler until it is due, so one that is cancelled lets go of the duty. */
  private static final class Alarm implements Runnable {
    final long nanos;
    volatile Duty duty;

    Alarm(Duty duty, long nanos) {
      this.duty = duty;
      this.nanos = nanos;
    }

    @Override
    public void run() {
      Duty owner = duty;
      if (owner != null) {
        owner.ring(this);
      }
    }
  }

  public Duty(Scheduler scheduler, TimeSource time, Lane lane, Runnable work) {
    this.scheduler = scheduler;
    this.time = time;
    this.lane = lane;
    this.work = work;
    submission = delay -> scheduler.execute(lane, delay, this::run);
  }

  /** The scheduler that runs the work. */
  public Scheduler scheduler() {
    return scheduler;
  }

  /** Has the work done as soon as may be. */
  public void wake() {
    synchronized (this) {
      wanted = true;
      if (busy) {
        return;
      }
      busy = true;
    }
    scheduleRun(Duration.ZERO);
  }

  /** It must succeed, because a busy duty is not scheduled again. */
  private void scheduleRun(Duration delay) {
    Lasting.insist(submission, delay);
  }

  /** Has it done after a while. Of several such wishes only the earliest counts. */
  public void wakeIn(Duration delay) {
    long at = time.monotonicNanos() + delay.toNanos();
    Optional<Alarm> next;
    synchronized (this) {
      if (alarm.isPresent() && alarm.get().nanos - at <= 0) {
        return;
      }
      next = Optional.of(new Alarm(this, at));
      cancelAlarm();
      alarm = next;
    }
    try {
      scheduler.execute(lane, delay, next.get());
    } catch (OutOfMemoryError e) {
      ring(next.get()); // early, or else the alarm would stay set for ever
    }
  }

  /** Withdraws the wish of {@link #wakeIn}. */
  @Internal
  public synchronized void cancelAlarm() {
    if (alarm.isPresent()) {
      alarm.get().duty = null;
      alarm = Optional.empty();
    }
  }

  private void ring(Alarm due) {
    synchronized (this) {
      if (due.duty == null) {
        return;
      }
      cancelAlarm();
    }
    wake();
  }

  private void run() {
    synchronized (this) {
      wanted = false;
    }
    boolean failed = false;
    try {
      work.run();
    } catch (Error e) {
      failed = true;
      throw e;
    } finally {
      boolean again;
      synchronized (this) {
        again = wanted || failed;
        busy = again;
      }
      if (again) {
        scheduleRun(failed ? AFTER_ERROR : Duration.ZERO);
      }
    }
  }
}
