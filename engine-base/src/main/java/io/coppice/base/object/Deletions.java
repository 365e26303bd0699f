package io.coppice.base.object;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.time.TimeSource;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Deletes objects in batches. A failure reaches no caller: its keys are tried again with the next
 * deletion, and are left to the search for orphans if the process ends first. Thread-safe.
 */
final class Deletions {
  private static final System.Logger LOG = System.getLogger(Deletions.class.getName());
  private static final int BATCH = 1000;
  private static final int MAX_WAITING = 200_000;

  /** For how long a request may run before callers stop waiting for it. */
  private static final long PATIENCE_NANOS = Duration.ofSeconds(3).toNanos();

  private final TimeSource time = TimeSource.system();

  @GuardedBy("this")
  private final Deque<String> waiting = new ArrayDeque<>();

  /** The background task, which takes all keys that wait. */
  @GuardedBy("this")
  private CompletableFuture<Void> run = CompletableFuture.completedFuture(null);

  private volatile long requestNanos;

  synchronized int waitingCount() {
    return waiting.size();
  }

  /**
   * Deletes these keys and those that wait.
   *
   * @param await whether to wait for the deletion, as long as the store answers
   */
  @SuppressWarnings("ReferenceEquality")
  void delete(ObjectStore store, List<String> keys, boolean await) {
    CompletableFuture<Void> mine = new CompletableFuture<>();
    CompletableFuture<Void> current;
    synchronized (this) {
      if (waiting.size() < MAX_WAITING) {
        waiting.addAll(keys);
      }
      if (waiting.isEmpty()) {
        return;
      }
      if (run.isDone() && store.executor().isPresent()) {
        run = mine;
        requestNanos = time.monotonicNanos();
      }
      current = run;
    }
    if (store.executor().isEmpty()) {
      drain(store, mine);
      return;
    }
    if (current == mine) {
      var unused =
          Tasks.start(store.executor().get(), new Cancellation(), () -> drain(store, mine));
    }
    while (await
        && !Cancellation.current().ended()
        && time.monotonicNanos() - requestNanos < PATIENCE_NANOS
        && !Tasks.poll(current)) {
      // The store answers.
    }
  }

  private boolean drain(ObjectStore store, CompletableFuture<Void> done) {
    for (List<String> batch = next(done); !batch.isEmpty(); batch = next(done)) {
      List<String> left = batch;
      try {
        store.delete(batch);
        left = List.of();
      } catch (IOException | EngineException e) {
        left = RefusedDeletions.of(e).orElse(batch);
        LOG.log(
            Level.WARNING, "{0} objects are to be deleted later: {1}", left.size(), e.getMessage());
        return false;
      } finally {
        if (!left.isEmpty()) {
          putBack(left, done);
        }
      }
    }
    return true;
  }

  private synchronized List<String> next(CompletableFuture<Void> done) {
    List<String> batch = new ArrayList<>();
    while (batch.size() < BATCH && !waiting.isEmpty()) {
      batch.add(waiting.remove());
    }
    if (batch.isEmpty()) {
      done.complete(null);
    }
    requestNanos = time.monotonicNanos();
    return batch;
  }

  private synchronized void putBack(List<String> batch, CompletableFuture<Void> done) {
    waiting.addAll(batch);
    done.complete(null);
  }
}
