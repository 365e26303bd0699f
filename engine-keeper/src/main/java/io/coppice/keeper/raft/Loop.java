package io.coppice.keeper.raft;

import io.microraft.executor.RaftNodeExecutor;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * The replica's thread of control. The first exception in any task stops the replica for good, also
 * one inside a call from MicroRaft, which would swallow it.
 */
final class Loop implements RaftNodeExecutor {
  /** A piece of work that may use the disk. */
  interface Task {
    void run() throws IOException;
  }

  private final Host host;
  private final Consumer<Throwable> failed;
  private final Deque<Runnable> urgent = new ArrayDeque<>();
  private boolean stopped;

  Loop(Host host, Consumer<Throwable> failed) {
    this.host = host;
    this.failed = failed;
  }

  /** Runs a task, and then what MicroRaft has queued because of it. */
  void run(Task task) {
    guard(task);
    drain();
  }

  /** Runs what MicroRaft has queued. Must not be called from inside MicroRaft. */
  void drain() {
    for (Runnable next; (next = urgent.poll()) != null; ) {
      guard(next::run);
    }
  }

  /** Runs a task unless the replica has stopped. */
  void guard(Task task) {
    if (!stopped) {
      try {
        task.run();
      } catch (IOException | RuntimeException | Error e) {
        if (stop()) {
          failed.accept(e);
        }
      }
    }
  }

  /** Returns whether it was running. */
  boolean stop() {
    boolean running = !stopped;
    stopped = true;
    return running;
  }

  boolean isStopped() {
    return stopped;
  }

  /** Any thread may call this. */
  void later(Task task) {
    host.later(() -> run(task));
  }

  void after(long delayMillis, Task task) {
    if (!stopped) {
      host.schedule(delayMillis, () -> run(task));
    }
  }

  @Override
  public void execute(Runnable task) {
    urgent.add(task);
  }

  /** MicroRaft submits its flush this way. Entries that arrive meanwhile share the sync. */
  @Override
  public void submit(Runnable task) {
    later(task::run);
  }

  @Override
  public void schedule(Runnable task, long delay, TimeUnit unit) {
    after(unit.toMillis(delay), task::run);
  }
}
