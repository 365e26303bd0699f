package io.coppice.engine.snapshot;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Table;
import io.coppice.engine.version.AnnouncedChanges;
import io.coppice.engine.version.VersionStore;
import io.coppice.parts.name.PartName;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;

/**
 * Lets a statement see the inserts that have had their quorum. It waits for the parts by which a
 * replica is counted, and checks for {@code select_sequential_consistency} that no others are
 * missing. Both hold for a snapshot that is taken afterwards. Thread-safe.
 */
final class QuorumChecks {
  private final Map<Table, Optional<EngineException>> failures = new ConcurrentHashMap<>();

  private final List<AnnouncedChanges.Change> announced;

  /** Takes the changes that were open before the statement's first snapshot. */
  QuorumChecks(List<AnnouncedChanges.Change> announced) {
    this.announced = new CopyOnWriteArrayList<>(announced);
  }

  /** Waits for those of a table. Returns false if none was left. */
  boolean awaitAnnounced(UUID table) {
    if (announced.isEmpty()) {
      return false;
    }
    List<AnnouncedChanges.Change> own =
        announced.stream().filter(change -> change.concerns(table)).toList();
    own.forEach(AnnouncedChanges.Change::await);
    return announced.removeAll(own);
  }

  /** Checks a replica, and keeps the error for its read. Returns false if it was checked before. */
  boolean check(Table table) {
    if (failures.containsKey(table)) {
      return false;
    }
    try {
      table.confirmedParts();
      failures.put(table, Optional.empty());
    } catch (EngineException e) {
      failures.put(table, Optional.of(e));
    }
    return true;
  }

  /** Tells which parts of a version have had their quorum. */
  Predicate<PartName> confirmed(Table table, VersionStore.Version version) {
    if (check(table) && !table.storage().state().publisher().hasSameBlocks(version)) {
      failures.put(
          table,
          Optional.of(
              EngineException.of(
                  ErrorCode.REPLICA_IS_NOT_IN_QUORUM,
                  "table %s has received parts since the statement or its transaction began, so"
                      + " sequential consistency cannot be guaranteed; run the statement or transaction again",
                  table.name().text())));
    }
    if (failures.get(table).isPresent()) {
      throw failures.get(table).get();
    }
    return table.replica().orElseThrow().withoutPendingQuorum();
  }
}
