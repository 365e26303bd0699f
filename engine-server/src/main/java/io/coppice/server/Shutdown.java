package io.coppice.server;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.TimeSource;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;

/** The steps that close a server. Each runs once, also if one before it fails. Thread-safe. */
final class Shutdown {
  private final Deque<Step> steps = new ArrayDeque<>();
  private volatile String doing = "beginning to stop";

  private record Step(String doing, Runnable work) {}

  /** Adds a step before those that are there. */
  synchronized void before(String what, Runnable work) {
    steps.push(new Step(what, work));
  }

  /** Returns when all steps have run. */
  synchronized void run() {
    Step step = steps.poll();
    if (step != null) {
      doing = step.doing();
      try {
        step.work().run();
      } finally {
        run();
      }
    }
  }

  /** Runs the steps in another thread, as nothing ends a wait for a disk that hangs. */
  void runWithin(Duration limit, TimeSource time) {
    long untilNanos = time.monotonicNanos() + limit.toNanos();
    Lock lock = new ReentrantLock();
    Condition ended = lock.newCondition();
    FutureTask<Void> closing =
        new FutureTask<>(this::run, null) {
          @Override
          protected void done() {
            lock.lock();
            try {
              ended.signalAll();
            } finally {
              lock.unlock();
            }
          }
        };
    Thread thread = new Thread(closing, "coppice-close");
    thread.setDaemon(true);
    thread.start();
    lock.lock();
    try {
      while (!closing.isDone()) {
        if (time.monotonicNanos() - untilNanos >= 0) {
          throw EngineException.of(
              ErrorCode.TIMEOUT_EXCEEDED,
              "the server did not stop in time: after shutdown_timeout, %d s, the server"
                  + " was still %s; the next start recovers what was left. If this repeats, raise"
                  + " shutdown_timeout",
              limit.toSeconds(),
              doing);
        }
        time.await(lock, ended, untilNanos);
      }
      closing.get();
    } catch (ExecutionException e) {
      throw e.getCause() instanceof EngineException known
          ? known
          : new EngineException(
              ErrorCode.LOGICAL_ERROR,
              "the server did not stop cleanly, and the next start recovers what was"
                  + " left: "
                  + e.getCause(),
              e.getCause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new EngineException(
          ErrorCode.ABORTED,
          "the wait for the server to stop was interrupted while the server was " + doing,
          e);
    } finally {
      lock.unlock();
    }
  }
}
