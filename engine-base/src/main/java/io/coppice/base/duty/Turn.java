package io.coppice.base.duty;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/** A lock that may be held while waiting, as those of the JVM may not. Not reentrant. */
public final class Turn {
  private static final Duration LIMIT = Duration.ofMinutes(10);

  private final String what;
  private final Signal freed;
  private final AtomicBoolean taken = new AtomicBoolean();

  /** A turn to do {@code what}, which is said in errors. */
  public Turn(Scheduler scheduler, String what) {
    this.what = what;
    this.freed = scheduler.signal();
  }

  /**
   * Does something while nobody else has the turn.
   *
   * @throws EngineException TIMEOUT_EXCEEDED when another keeps it for ten minutes
   */
  public <T> T take(Supplier<T> work) {
    if (!freed.await(LIMIT, () -> taken.compareAndSet(false, true))) {
      throw EngineException.of(
          ErrorCode.TIMEOUT_EXCEEDED,
          "can't %s: waited %s minutes for an earlier request of the same kind to finish; check the connection to ZooKeeper, and try again",
          what,
          LIMIT.toMinutes());
    }
    try {
      return work.get();
    } finally {
      taken.set(false);
      freed.raise();
    }
  }
}
