package io.coppice.replicated.replica;

import io.coppice.replicated.queue.QueueEntry;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;

/**
 * Tells since when a replica has carried out all log entries and mutations that there were at some
 * moment. Its {@link LogPuller} keeps it up to date. Thread-safe.
 */
public final class Checkpoint {
  private final Tenure tenure;

  /** Empty until the log was pulled. */
  private volatile Optional<Work> awaited = Optional.empty();

  private volatile Optional<Long> reachedNanos = Optional.empty();

  private record Work(Set<QueueEntry> entries, String lastMutation) {}

  Checkpoint(Tenure tenure) {
    this.tenure = tenure;
  }

  /** Whether it was reached before a moment of the monotonic clock. */
  public boolean wasReachedBefore(long nanos) {
    return reachedNanos.filter(reached -> reached - nanos < 0).isPresent();
  }

  boolean isReached() {
    return reachedNanos.isPresent();
  }

  /** Notes the end of a pull that began after this checkpoint was made. */
  void pulled() {
    if (awaited.isEmpty()) {
      NavigableMap<String, ?> mutations = tenure.log().unfinished();
      awaited =
          Optional.of(
              new Work(
                  Set.copyOf(tenure.queue().open(any -> true)),
                  mutations.isEmpty() ? "" : mutations.lastKey()));
    }
  }

  /** Looks at the replica's progress, and returns whether the checkpoint is reached. */
  boolean update() {
    if (!isReached() && awaited.filter(this::isDone).isPresent()) {
      reachedNanos = Optional.of(tenure.replica().time().monotonicNanos());
      awaited = Optional.empty();
    }
    return isReached();
  }

  private boolean isDone(Work work) {
    return tenure.log().unfinished().keySet().stream()
            .allMatch(name -> name.compareTo(work.lastMutation()) > 0)
        && !tenure.queue().hasOpen(work.entries()::contains);
  }
}
