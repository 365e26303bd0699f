package io.coppice.base.thread;

import java.util.List;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;

/**
 * Lets a long-lived thread go on after any error. While the host has filled the heap, even waiting,
 * locking and logging can fail. Stateless.
 */
public final class Lasting {
  private static final long PAUSE_NANOS = 200_000_000;
  private static final Consumer<Lock> LOCK = Lock::lock;

  static {
    // The first use of a class takes memory, so it must not come with the first failure.
    LockSupport.parkNanos(0);
    var unused = List.of(Throwable.class, OutOfMemoryError.class, Thread.class, Lock.class);
  }

  private Lasting() {}

  /** The body of a thread, which starts a loop again until it returns. */
  public static Runnable loop(Runnable loop) {
    return () -> {
      while (!attempt(loop)) {
        LockSupport.parkNanos(PAUSE_NANOS);
      }
    };
  }

  /** Runs a task and logs its failure; false if it has failed. */
  public static boolean attempt(Runnable task) {
    try {
      task.run();
      return true;
    } catch (Throwable e) {
      log(e);
      return false;
    }
  }

  /** Logs a failure of this thread, if that is possible. */
  public static void log(Throwable failure) {
    try {
      System.getLogger(Lasting.class.getName())
          .log(
              System.Logger.Level.ERROR,
              "a task of " + Thread.currentThread().getName() + " failed",
              failure);
    } catch (Throwable e) {
      // The heap is full, or the host's logger is broken.
    }
  }

  /** Takes a lock, also when there is no memory for a place in its queue. */
  public static void lock(Lock lock) {
    insist(LOCK, lock);
  }

  /**
   * Repeats a step until it finds the memory that it needs. A step that fails must have no effect.
   */
  public static <T> void insist(Consumer<T> step, T argument) {
    while (true) {
      try {
        step.accept(argument);
        return;
      } catch (OutOfMemoryError e) {
        LockSupport.parkNanos(PAUSE_NANOS);
      }
    }
  }
}
