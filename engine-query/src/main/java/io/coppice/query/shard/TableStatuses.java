package io.coppice.query.shard;

import io.coppice.engine.Engine;
import io.coppice.engine.Storage;
import io.coppice.engine.Table;
import io.coppice.language.statement.TableName;
import io.coppice.protocol.TableStatus;
import io.coppice.query.system.SystemTables;
import io.coppice.replicated.plan.MoveWatch;
import io.coppice.replicated.table.ReplicatedTable;
import java.util.List;
import java.util.Optional;

/** What an engine tells a server that chooses among replicas. Stateless. */
public final class TableStatuses {
  private TableStatuses() {}

  /** The moves between shards that a table has followed; empty unless it is a replica. */
  public static Optional<MoveWatch.Mark> markMoves(Engine engine, TableName table) {
    return Optional.of(table)
        .filter(name -> !name.database().orElseThrow().equals(SystemTables.DATABASE))
        .flatMap(engine::findStorage)
        .flatMap(Storage::table)
        .flatMap(Table::replica)
        .map(ReplicatedTable::markMoves);
  }

  /** The status of a table whose database is named; empty if there is no such table. */
  public static Optional<TableStatus> of(Engine engine, TableName table) {
    return of(engine, table, Optional.empty());
  }

  /** The same, by which a replica that has not followed a move is avoided. */
  public static Optional<TableStatus> of(
      Engine engine, TableName table, Optional<MoveWatch.Mark> mark) {
    if (table.database().orElseThrow().equals(SystemTables.DATABASE)) {
      return Optional.of(TableStatus.PLAIN);
    }
    if (engine.ddl().gate().holdsBack(List.of(table))
        || mark.filter(one -> one.moves().isEmpty()).isPresent()) {
      // The table may lack rows of any age, as a read-only replica does.
      long nowSeconds = engine.config().time().wallMillis() / 1000;
      return engine.findStorage(table).map(any -> new TableStatus(true, nowSeconds, true));
    }
    return engine
        .findStorage(table)
        .map(
            storage ->
                storage
                    .table()
                    .flatMap(Table::replica)
                    .map(
                        replica ->
                            new TableStatus(true, replica.delaySeconds(), replica.readOnly()))
                    .orElse(TableStatus.PLAIN));
  }
}
