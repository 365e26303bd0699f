package io.coppice.base.duty;

import io.coppice.base.check.Internal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.TimeSource;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;
import java.util.function.BooleanSupplier;

/**
 * Ends a statement when somebody says so, or when its time is over.
 *
 * <p>An interrupt of the thread that asks counts as a cancellation. Either one ends it only where
 * the code asks: between batches, and in waits for others that may be given up. Those find it by
 * {@link #current}, as the statement's thread is {@linkplain #bind bound} to it.
 *
 * <p>Thread-safe; one thread at a time waits by it.
 */
public final class Cancellation {
  private static final ThreadLocal<Cancellation> BOUND = new ThreadLocal<>();

  private static final ThreadLocal<Finishing> FINISHING = new ThreadLocal<>();

  /** How long an interrupted statement that has taken effect still waits for others. */
  private static final Duration GRACE = Duration.ofSeconds(10);

  /** Stands for any longer time, so that sums of nanoseconds do not overflow. */
  private static final Duration FOR_EVER = Duration.ofDays(36_500);

  /** The work between two checks of {@link #spend}: some milliseconds at most. */
  private static final long STEPS_PER_CHECK = 1 << 18;

  private static final String CONTINUES =
      "; the statement stops waiting, and the work it started continues in the background";

  private final AtomicReference<String> reason = new AtomicReference<>();
  private volatile Optional<Limit> limit = Optional.empty();
  private volatile Runnable wake = () -> {};

  private Optional<Cancellation> parent = Optional.empty();

  private volatile Optional<StatementUsage> usage = Optional.empty();

  /** The work since the last check. Threads that race on it only move a check. */
  private long steps;

  private record Limit(TimeSource time, Duration length, long untilNanos) {
    long leftNanos() {
      return Math.max(0, untilNanos - time.monotonicNanos());
    }
  }

  /** The grace of a statement that is finishing. It begins at the first interrupted wait. */
  private static final class Finishing {
    Optional<Limit> grace = Optional.empty();
  }

  /** The time for which a thread is bound; that thread closes it. */
  public interface Binding extends AutoCloseable {
    @Override
    void close();
  }

  /** That to which this thread is bound, or else one that nobody cancels. */
  public static Cancellation current() {
    Cancellation bound = BOUND.get();
    return bound == null ? new Cancellation() : bound;
  }

  /**
   * Counts work of the thread's statement, and {@linkplain #check checks} after enough of it. A
   * loop whose work is not linear in the size of its batch calls this for each outer step. It does
   * nothing on a thread that is unbound or {@link #finishing}.
   *
   * <p>Once it has thrown, every further call throws, so a caller that swallows errors cannot go
   * on.
   *
   * @param moreSteps about one for each value, or eight bytes, that the caller looks at
   */
  public static void spend(long moreSteps) {
    Cancellation bound = BOUND.get();
    if (bound != null && (bound.steps += moreSteps) >= STEPS_PER_CHECK) {
      if (FINISHING.get() == null) {
        bound.check();
      }
      bound.steps = 0;
    }
  }

  /** An executor whose tasks end with this statement, each bound to a {@link #child}. */
  public Executor over(Executor threads) {
    return task ->
        threads.execute(
            () -> {
              try (Binding bound = child().bind()) {
                task.run();
              }
            });
  }

  /**
   * Marks the rest of a statement that has begun to take effect. Until the binding is closed, an
   * interrupt ends no work of this thread, and ends its waits only after ten seconds. The thread
   * stays interrupted.
   */
  public static Binding finishing() {
    if (FINISHING.get() != null) {
      return () -> {};
    }
    FINISHING.set(new Finishing());
    return FINISHING::remove;
  }

  /** As {@link #finishing}, for work that the statement's cancellation does not end either. */
  public static Binding shield() {
    Binding finishing = finishing();
    Cancellation own = new Cancellation();
    own.usage = currentUsage();
    Binding bound = own.bind();
    return () -> {
      bound.close();
      finishing.close();
    };
  }

  /** How much longer this thread may wait although it is interrupted; 0 unless it is finishing. */
  public static long graceNanos(TimeSource time) {
    Finishing finishing = FINISHING.get();
    if (finishing == null) {
      return 0;
    }
    if (finishing.grace.isEmpty()) {
      finishing.grace =
          Optional.of(new Limit(time, GRACE, time.monotonicNanos() + GRACE.toNanos()));
    }
    return finishing.grace.get().leftNanos();
  }

  private static boolean interrupted() {
    if (!Thread.currentThread().isInterrupted()) {
      return false;
    }
    Finishing finishing = FINISHING.get();
    return finishing == null || finishing.grace.filter(grace -> grace.leftNanos() == 0).isPresent();
  }

  /**
   * One for another thread of the statement, which ends with this one and can be cancelled alone.
   * Its checks notice the end of this one, but its waits are not woken by it.
   */
  public Cancellation child() {
    Cancellation child = new Cancellation();
    child.parent = Optional.of(this);
    child.usage = usage;
    return child;
  }

  /** Makes it the {@link #current} one of this thread. */
  public Binding bind() {
    Cancellation before = BOUND.get();
    BOUND.set(this);
    Optional<StatementUsage> entered = usage.filter(StatementUsage::enter);
    return () -> {
      BOUND.set(before);
      entered.ifPresent(StatementUsage::leave);
    };
  }

  /** Sets where it and its later children record their threads and events. */
  @Internal
  public void recordIn(Optional<StatementUsage> record) {
    usage = record;
    if (BOUND.get() == this) {
      record.ifPresent(StatementUsage::enter);
    }
  }

  @Internal
  public Optional<StatementUsage> usage() {
    return usage;
  }

  /** The usage of the statement to which this thread is bound. */
  @Internal
  public static Optional<StatementUsage> currentUsage() {
    Cancellation bound = BOUND.get();
    return bound == null ? Optional.empty() : bound.usage;
  }

  /**
   * Ends the statement, and wakes it if it waits.
   *
   * @param why the text of its error; the first that is given counts
   */
  public void cancel(String why) {
    reason.compareAndSet(null, why);
    wake.run();
  }

  /** Gives the statement so much time from now on, its {@code max_execution_time}. */
  public void limit(TimeSource time, Duration length) {
    Duration bounded = length.compareTo(FOR_EVER) > 0 ? FOR_EVER : length;
    limit = Optional.of(new Limit(time, length, time.monotonicNanos() + bounded.toNanos()));
  }

  /** Whether {@link #cancel} was called. */
  public boolean cancelled() {
    return reason.get() != null;
  }

  /** Whether it is cancelled or out of time. */
  public boolean ended() {
    return cancelled()
        || (limit.isPresent() && limit.get().leftNanos() == 0)
        || (parent.isPresent() && parent.get().ended());
  }

  /** Whether {@link #check} would throw on this thread. */
  public boolean endedOrInterrupted() {
    return ended() || interrupted();
  }

  /**
   * Returns unless it has {@link #ended} or the calling thread is interrupted, which it stays.
   *
   * @throws EngineException QUERY_WAS_CANCELLED; TIMEOUT_EXCEEDED
   */
  public void check() {
    check("");
  }

  /** As {@link #check}, for a statement whose changes do not end with it. */
  public void checkWaiting() {
    check(CONTINUES);
  }

  /** The error of a statement that takes its work back, even if it ended in a wait. */
  public static EngineException undone(EngineException failure) {
    String message = failure.getMessage();
    return message != null && message.contains(CONTINUES)
        ? new EngineException(failure.code(), message.replace(CONTINUES, ""), failure.getCause())
        : failure;
  }

  private void check(String more) {
    if (parent.isPresent()) {
      parent.get().check(more);
    }
    if (cancelled()) {
      throw new EngineException(ErrorCode.QUERY_WAS_CANCELLED, reason.get() + more);
    }
    if (limit.isPresent() && limit.get().leftNanos() == 0) {
      throw EngineException.of(
          ErrorCode.TIMEOUT_EXCEEDED,
          "the statement has taken longer than max_execution_time = %d ms%s",
          limit.orElseThrow().length().toMillis(),
          more);
    }
    if (interrupted()) {
      throw new EngineException(ErrorCode.QUERY_WAS_CANCELLED, "the thread was interrupted" + more);
    }
  }

  /**
   * As {@link Signal#await}; a condition that holds counts before the end of the statement.
   *
   * @throws EngineException as {@link #check}
   */
  public boolean await(Signal signal, Duration most, BooleanSupplier condition) {
    Runnable outer = wake; // a condition may itself wait
    wake =
        () -> {
          signal.raise();
          outer.run();
        };
    try {
      return signal.await(
          limit
              .map(own -> Duration.ofNanos(own.leftNanos()))
              .filter(left -> left.compareTo(most) < 0)
              .orElse(most),
          () -> {
            if (condition.getAsBoolean()) {
              return true;
            }
            checkWaiting();
            return false;
          });
    } finally {
      wake = outer;
    }
  }

  /**
   * As {@link TimeSource#await}, which may return early: the caller's loop comes here again.
   *
   * @throws EngineException as {@link #check}
   */
  public void await(TimeSource time, Lock lock, Condition signal, long untilNanos)
      throws InterruptedException {
    Runnable outer = wake;
    wake =
        () -> {
          lock.lock();
          try {
            signal.signalAll();
          } finally {
            lock.unlock();
          }
          outer.run();
        };
    try {
      checkWaiting();
      time.await(
          lock, signal, Math.min(untilNanos, limit.map(Limit::untilNanos).orElse(untilNanos)));
    } finally {
      wake = outer;
    }
  }
}
