package io.coppice.engine.replicated;

import io.coppice.engine.table.AddedChecks;
import io.coppice.engine.table.TableState;
import io.coppice.engine.table.UnstoredColumns;
import io.coppice.language.statement.Alter;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.replicated.replica.SchemaHistory;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * The columns without a fixed default that this replica's standard ALTERs have added or changed. An
 * insert that began without one must not commit. Thread-safe.
 */
final class RequiredColumns {
  private final Set<String> names = ConcurrentHashMap.newKeySet();

  /** By the thread of their ALTER. ZooKeeper has them before the local definition does. */
  private final Map<Thread, List<ColumnDefinition>> coming = new ConcurrentHashMap<>();

  /** Notes that this thread's ALTER has passed its last check. */
  void beginCommit(List<ColumnDefinition> columns) {
    columns.forEach(column -> names.add(column.name()));
    coming.put(Thread.currentThread(), columns);
  }

  void endCommit() {
    coming.remove(Thread.currentThread());
  }

  void checkInserted(TableState table, TableState.Present begun, SchemaHistory history) {
    if (names.isEmpty()) {
      return;
    }
    List<Alter.Command> missed = history.since(begun.history().orElseThrow().version());
    Set<String> renamed = AddedChecks.known(List.copyOf(names), missed);
    Set<String> written =
        AddedChecks.known(
            begun.definition().storedColumns().stream().map(ColumnDefinition::name).toList(),
            missed);
    List<ColumnDefinition> pending = coming.values().stream().flatMap(List::stream).toList();
    for (ColumnDefinition column :
        Stream.concat(pending.stream(), table.definition().storedColumns().stream()).toList()) {
      if ((names.contains(column.name()) || renamed.contains(column.name()))
          && !written.contains(column.name())
          && !UnstoredColumns.hasFixedValue(column)) {
        throw UnstoredColumns.lacksValue(table.name(), column);
      }
    }
  }
}
