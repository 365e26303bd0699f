package io.coppice.base.duty;

import java.util.concurrent.Executor;

/** Threads that one statement shares with others. Thread-safe. */
public interface SharedExecutor extends Executor {
  /**
   * Whether the calling thread should run a task that it waits for, unless another thread has begun
   * it.
   */
  boolean callerShouldRun();

  /** These threads, behind an executor that hands its tasks on to them. */
  default SharedExecutor behind(Executor wrapper) {
    return new SharedExecutor() {
      @Override
      public void execute(Runnable task) {
        wrapper.execute(task);
      }

      @Override
      public boolean callerShouldRun() {
        return SharedExecutor.this.callerShouldRun();
      }
    };
  }
}
