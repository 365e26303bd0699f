package io.coppice.engine.transaction;

import io.coppice.engine.insert.PartIds;
import io.coppice.parts.set.Part;
import io.coppice.replicated.insert.DedupIds;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Tells whether a transaction may see an insert into a replicated table twice. Deduplication takes
 * an insert again whose rows another writer has dropped, while the snapshot still has them. That
 * spoils only reads, not the commit. The dropped ids are gone from ZooKeeper, so any drop in the
 * partition counts. Confined to one thread at a time.
 */
final class Reinserts {
  private final List<Part> snapshot;

  /** The partitions in which earlier attempts of the unchecked inserts would have their rows. */
  private final Set<String> unchecked = new HashSet<>();

  private boolean found;

  /**
   * @param snapshot its parts that have rows
   */
  Reinserts(List<Part> snapshot) {
    this.snapshot = snapshot;
  }

  /** Notes a part that deduplication has taken for new. */
  void note(String partition, PartIds ids) {
    note(
        partition,
        ids.all().stream().anyMatch(id -> id.unified().startsWith(DedupIds.ANY_PARTITION + "_")));
  }

  /**
   * @param moves whether an earlier attempt may have put the rows into another partition
   */
  void note(String partition, boolean moves) {
    unchecked.add(moves ? DedupIds.ANY_PARTITION : partition);
  }

  boolean needsCheck() {
    return !found && !unchecked.isEmpty() && snapshot.stream().anyMatch(this::isConcerned);
  }

  private boolean isConcerned(Part part) {
    return unchecked.contains(DedupIds.ANY_PARTITION)
        || unchecked.contains(part.name().partition());
  }

  /** Checks the inserts that were noted since the last call. */
  void check(Predicate<Part> dropped) {
    found = found || snapshot.stream().filter(this::isConcerned).anyMatch(dropped);
    unchecked.clear();
  }

  /** Whether a check has found dropped rows that an insert may have brought again. */
  boolean found() {
    return found;
  }
}
