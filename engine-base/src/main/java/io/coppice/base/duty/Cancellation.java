package io.coppice.base.duty;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.TimeSource;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;
import java.util.function.BooleanSupplier;

/**
 * Ends a statement when somebody says so, or when its time is over.
 *
 * <p>An interrupt would end it anywhere, also by closing the file that a commit is writing. This
 * ends it only where the code asks: between batches, and in waits for others that may be given up.
 * Those find it by {@link #current}, as the statement's thread is {@linkplain #bind bound} to it.
 *
 * <p>Thread-safe; one thread at a time waits by it.
 */
public final class Cancellation {
  private static final ThreadLocal<Cancellation> BOUND = new ThreadLocal<>();

  /** Stands for any longer time, so that sums of nanoseconds do not overflow. */
  private static final Duration FOR_EVER = Duration.ofDays(36_500);

  private final AtomicReference<String> reason = new AtomicReference<>();
  private volatile Optional<Limit> limit = Optional.empty();
  private volatile Runnable wake = () -> {};

  private record Limit(TimeSource time, Duration length, long untilNanos) {
    long leftNanos() {
      return Math.max(0, untilNanos - time.monotonicNanos());
    }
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

  /** Makes it the {@link #current} one of this thread. */
  public Binding bind() {
    Cancellation before = BOUND.get();
    BOUND.set(this);
    return () -> BOUND.set(before);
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
    return cancelled() || (limit.isPresent() && limit.get().leftNanos() == 0);
  }

  /**
   * Returns unless it has {@link #ended}.
   *
   * @throws EngineException QUERY_WAS_CANCELLED; TIMEOUT_EXCEEDED
   */
  public void check() {
    check("");
  }

  /** As {@link #check}, for a statement whose changes do not end with it. */
  public void checkWaiting() {
    check("; the statement stops waiting, and the work it started continues in the background");
  }

  private void check(String more) {
    if (cancelled()) {
      throw new EngineException(ErrorCode.QUERY_WAS_CANCELLED, reason.get() + more);
    }
    if (ended()) {
      throw EngineException.of(
          ErrorCode.TIMEOUT_EXCEEDED,
          "the statement has taken more than max_execution_time, %d ms%s",
          limit.orElseThrow().length().toMillis(),
          more);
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
