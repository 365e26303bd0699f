package io.coppice.replicated.replica;

import io.coppice.parts.set.Removals;
import io.coppice.replicated.queue.QueueEntry;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;

/**
 * Tells whether a replica has carried out all log entries and mutations that there were at some
 * moment. It then logs the removal that the snapshots until then may not show. Its {@link
 * LogPuller} keeps it up to date. Thread-safe.
 */
public final class Checkpoint {
  private final Tenure tenure;
  private final Removals.Kind removal;

  /** Empty until the log was pulled. */
  private volatile Optional<Work> awaited = Optional.empty();

  private volatile boolean reached;

  private record Work(Set<QueueEntry> entries, String lastMutation) {}

  Checkpoint(Tenure tenure, Removals.Kind removal) {
    this.removal = removal;
    this.tenure = tenure;
  }

  public boolean isReached() {
    return reached;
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
      tenure.replica().parts().note(removal);
      reached = true;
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
