package io.coppice.engine.catalog;

import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.IoFailures;
import io.coppice.engine.runtime.Cleanup;
import io.coppice.engine.runtime.IoAction;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantReadWriteLock;

/**
 * Lets one change of the {@link Catalog} run at a time. The lock is held while files change, so
 * lookups do not take it. Thread-safe.
 */
public final class CatalogLock {
  private final ReentrantReadWriteLock both = new ReentrantReadWriteLock();
  private final Lock lock = both.writeLock();
  private final Catalog catalog;
  private final Runnable publish;

  /** Work that a change leaves for when the lock is free, because it waits for the network. */
  private final List<Runnable> afterwards = new ArrayList<>();

  private boolean closed;

  /** A change with a result. */
  public interface Step<T> {
    T run() throws IOException;
  }

  /**
   * @param publish runs under the lock after each change
   */
  public CatalogLock(Catalog catalog, Runnable publish) {
    this.catalog = catalog;
    this.publish = publish;
  }

  /** The catalog, for use inside a change. */
  public Catalog get() {
    return catalog;
  }

  /** Inside a change: runs a step when the lock is free. */
  public void afterwards(Runnable step) {
    afterwards.add(step);
  }

  public void change(String what, IoAction action) {
    changed(
        what,
        () -> {
          action.run();
          return Optional.empty();
        });
  }

  /** Runs a step that changes nothing, while no change runs. */
  public <T> T reading(Step<T> step) throws IOException {
    lock.lock();
    try {
      if (closed) {
        throw new IllegalStateException("the engine is closed");
      }
      return step.run();
    } finally {
      lock.unlock();
    }
  }

  /**
   * Runs a commit of parts that needs no journal, beside others of its kind and while no change
   * runs. It must not take this lock again.
   */
  public void beside(String what, IoAction commit) {
    both.readLock().lock();
    try {
      if (!closed && !catalog.hasUnfinishedChange()) {
        commit.run();
        return;
      }
    } catch (IOException e) {
      throw IoFailures.ofWrite(what, e);
    } finally {
      both.readLock().unlock();
    }
    change(what, commit);
  }

  public <T> T changed(String what, Step<T> step) {
    lock.lock();
    try {
      if (closed) {
        throw new IllegalStateException("the engine is closed");
      }
      catalog.finishChange();
      try {
        T result = step.run();
        catalog.requireDurable(what);
        return result;
      } finally {
        publish.run(); // also where it failed half way
      }
    } catch (IOException e) {
      throw IoFailures.ofWrite(what, e);
    } finally {
      unlock();
    }
  }

  private void unlock() {
    List<Runnable> left;
    try {
      left = List.copyOf(afterwards);
      afterwards.clear();
    } finally {
      lock.unlock();
    }
    List<RuntimeException> failures = new ArrayList<>();
    for (Runnable step : left) {
      try (Cancellation.Binding finishing = Cancellation.finishing()) {
        step.run();
      } catch (RuntimeException e) {
        failures.add(e);
      }
    }
    if (!failures.isEmpty()) {
      throw failures.get(0);
    }
  }

  /** Tries to finish a change at which the disk kept failing. */
  public void finishChange() {
    if (catalog.hasUnfinishedChange()) {
      ifOpen(() -> Cleanup.run("finish a change of the catalog", catalog::finishChange));
    }
  }

  /** Runs a step that only takes back what was never committed, also while the disk fails. */
  public void tidy(String what, IoAction step) {
    lock.lock();
    try {
      if (!closed) {
        Cleanup.run(what, step);
        publish.run();
      }
    } finally {
      unlock();
    }
  }

  /** Runs a step under the lock unless the catalog is closed; returns whether it ran. */
  public boolean ifOpen(Runnable step) {
    lock.lock();
    try {
      boolean open = !closed;
      if (open) {
        step.run();
      }
      return open;
    } finally {
      lock.unlock();
    }
  }

  /** Refuses all later changes after a last step; returns false if it was closed before. */
  public boolean close(Runnable last) {
    return ifOpen(
        () -> {
          closed = true;
          last.run();
        });
  }
}
