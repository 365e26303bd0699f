package io.coppice.base.duty;

import java.time.Duration;
import java.util.function.BooleanSupplier;

/** Says that something has changed to those who wait for it. Thread-safe. */
public interface Signal {
  /** Makes all who wait ask their condition again. Never waits; may be called under any lock. */
  void raise();

  /**
   * Waits until a condition holds. It is asked at once and after each {@link #raise}, by the thread
   * that waits, with no lock held, so that it may itself wait; a raise while it is being asked is
   * not lost. What it throws is thrown here.
   *
   * @return false if it did not hold within {@code limit}
   * @throws io.coppice.base.error.EngineException QUERY_WAS_CANCELLED when the thread is
   *     interrupted, which it stays; but see {@link Cancellation#finishing}
   */
  boolean await(Duration limit, BooleanSupplier condition);
}
