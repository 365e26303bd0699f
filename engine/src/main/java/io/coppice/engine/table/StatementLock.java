package io.coppice.engine.table;

import io.coppice.base.duty.Cancellation;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;

/**
 * A fair, reentrant lock that a statement may hold while parts are rewritten. So a statement that
 * waits for it can be cancelled. Thread-safe.
 */
public final class StatementLock {
  private static final long LOOK_AGAIN_MILLIS = 200;

  private final ReentrantLock lock = new ReentrantLock(true);

  /** The thread that has taken the lock closes it. */
  public interface Held extends AutoCloseable {
    @Override
    void close();
  }

  boolean isHeldByThisThread() {
    return lock.isHeldByCurrentThread();
  }

  /** Waits for the lock. Throws as {@link Cancellation#check} does. */
  Held take() {
    try {
      while (!lock.tryLock(LOOK_AGAIN_MILLIS, TimeUnit.MILLISECONDS)) {
        Cancellation.current().check();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      Cancellation.current().check();
      lock.lock(); // this work must go on despite an interrupt
    }
    return lock::unlock;
  }
}
