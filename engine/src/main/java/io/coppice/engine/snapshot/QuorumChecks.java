package io.coppice.engine.snapshot;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Table;
import io.coppice.engine.version.VersionStore;
import io.coppice.parts.name.PartName;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;

/**
 * Checks for {@code select_sequential_consistency} that replicas have all inserts which have had
 * their quorum. The check holds for a snapshot that is taken after it. Thread-safe.
 */
final class QuorumChecks {
  private final Map<Table, Optional<EngineException>> failures = new ConcurrentHashMap<>();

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
    if (check(table) && !table.storage().state().publisher().isCurrent(version)) {
      failures.put(
          table,
          Optional.of(
              EngineException.of(
                  ErrorCode.REPLICA_IS_NOT_IN_QUORUM,
                  "table %s has got parts since the statement began, which may have had their quorum before; run the statement again",
                  table.name().text())));
    }
    if (failures.get(table).isPresent()) {
      throw failures.get(table).get();
    }
    return table.replica().orElseThrow().withoutPendingQuorum();
  }
}
