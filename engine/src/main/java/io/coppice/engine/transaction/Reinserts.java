package io.coppice.engine.transaction;

import io.coppice.engine.insert.PartIds;
import io.coppice.parts.set.Part;
import io.coppice.replicated.insert.DedupIds;
import io.coppice.replicated.producer.PositionChange;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/**
 * Tells whether a transaction may see an insert into a replicated table twice. Deduplication takes
 * an insert again whose rows another writer has dropped, while the snapshot still has them. That
 * spoils only reads, not the commit. The dropped ids are gone from ZooKeeper, so any drop in the
 * partition counts. A producer sends rows again only after an edit of its position, however they
 * were removed. A RESTORE forgets ids without a drop. Confined to one thread at a time.
 */
final class Reinserts {
  private final List<Part> snapshot;
  private final boolean cancels;

  /** The partitions in which earlier attempts of the unchecked inserts would have their rows. */
  private final Set<String> unchecked = new HashSet<>();

  private boolean produced;
  private boolean found;

  /** Whether inserts have come since the last {@link #followDrop}, and what that has found. */
  private boolean uncheckedForViews;

  private boolean followsDrop;

  /**
   * @param snapshot its parts that have rows
   * @param cancels whether rows can cancel each other, so that no part tells of their drop
   */
  Reinserts(List<Part> snapshot, boolean cancels) {
    this.cancels = cancels;
    this.snapshot = snapshot;
  }

  /** Notes a part that deduplication has taken for new. */
  void note(String partition, PartIds ids) {
    note(
        partition,
        ids.all().stream().anyMatch(id -> id.unified().startsWith(DedupIds.ANY_PARTITION + "_")));
  }

  /** Notes a part of a producer. One without rows so far may have been dropped with them. */
  void note(String partition, PositionChange move) {
    produced = true;
    note(partition, move.before().filter(old -> old.first() < old.next()).isEmpty());
  }

  /**
   * @param moves whether an earlier attempt may have put the rows into another partition
   */
  private void note(String partition, boolean moves) {
    uncheckedForViews = true;
    unchecked.add(moves || cancels ? DedupIds.ANY_PARTITION : partition);
  }

  boolean needsCheck() {
    return !found
        && !unchecked.isEmpty()
        && snapshot.stream().anyMatch(part -> produced || isConcerned(part));
  }

  /** Whether one of the unchecked inserts is a producer's. */
  boolean byProducer() {
    return produced;
  }

  private boolean isConcerned(Part part) {
    return unchecked.contains(DedupIds.ANY_PARTITION)
        || unchecked.contains(part.name().partition());
  }

  /**
   * Checks the inserts that were noted since the last call.
   *
   * @param setBack whether rows of the snapshot may count as new without a drop
   */
  void check(Predicate<Part> dropped, BooleanSupplier setBack) {
    found =
        found
            || snapshot.stream().filter(this::isConcerned).anyMatch(dropped)
            || setBack.getAsBoolean();
    produced = false;
    unchecked.clear();
  }

  /**
   * Whether an insert may have come after any drop. The targets of views may have its rows even if
   * this table's snapshot has none, because they were cancelled or deleted here.
   */
  boolean followDrop(BooleanSupplier droppedSinceSnapshot) {
    followsDrop = followsDrop || (uncheckedForViews && droppedSinceSnapshot.getAsBoolean());
    uncheckedForViews = false;
    return followsDrop;
  }

  /** Whether a check has found dropped rows that an insert may have brought again. */
  boolean found() {
    return found;
  }
}
