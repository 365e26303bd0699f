package io.coppice.parts.set;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.coppice.base.disk.Disk;
import java.io.IOException;
import java.nio.channels.ClosedByInterruptException;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Syncs one directory for many threads. Those that arrive while a sync is running share the next
 * one: the running one may have begun before their change. Thread-safe.
 */
final class SharedSync {
  private final Disk directory;
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition ended = lock.newCondition();

  /** The sync that has not begun yet. */
  @GuardedBy("lock")
  private Round next = new Round();

  @GuardedBy("lock")
  private boolean running;

  private static final class Round {
    boolean over;

    /** Null after a success. */
    Throwable failure;
  }

  SharedSync(Disk directory) {
    this.directory = directory;
  }

  /**
   * Returns when a sync that began after this call has succeeded. A failure goes to all who shared
   * it, because a second sync can succeed although the system has dropped their changes.
   */
  void sync() throws IOException {
    Round round;
    lock.lock();
    try {
      round = next;
      while (running && !round.over) {
        ended.awaitUninterruptibly();
      }
      if (round.over) {
        if (round.failure != null) {
          throw new IOException(round.failure.getMessage(), round.failure);
        }
        return;
      }
      running = true;
      if (next.equals(round)) {
        next = new Round();
      }
    } finally {
      lock.unlock();
    }
    try {
      directory.syncDirectory("");
    } catch (Throwable e) {
      end(round, e);
      throw e;
    }
    end(round, null);
  }

  private void end(Round round, Throwable failure) {
    lock.lock();
    try {
      // An interrupt closes only the channel of its own thread, and the others sync by themselves.
      if (!(failure instanceof ClosedByInterruptException)) {
        round.over = true;
        round.failure = failure;
      }
      running = false;
      ended.signalAll();
    } finally {
      lock.unlock();
    }
  }
}
