package io.coppice.query.shard;

import io.coppice.engine.Engine;
import io.coppice.engine.Table;
import io.coppice.language.statement.TableName;
import io.coppice.protocol.TableStatus;
import io.coppice.query.system.SystemTables;
import io.coppice.replicated.plan.MoveWatch;
import java.util.List;
import java.util.Optional;

/** What an engine tells a server that chooses among replicas. Stateless. */
public final class TableStatuses {
  /**
   * Not a table. Last in a request, it asks for the {@link #moves} of the others. Earlier releases
   * answer that it has no replicas. If it comes first too, an unknown database is no error.
   */
  public static final TableName MOVES = TableName.of(SystemTables.DATABASE, "coppice_moves_v1");

  private TableStatuses() {}

  /**
   * A status whose delay is the number of moves between shards. It is read-only unless all were
   * followed.
   */
  public static TableStatus moves(List<MoveWatch.Mark> marks) {
    return new TableStatus(
        true,
        marks.stream().mapToLong(mark -> mark.moves().orElse(0)).sum(),
        marks.stream().anyMatch(mark -> mark.moves().isEmpty()));
  }

  /** Whether a replica may take a query over from another, by the {@link #moves} of both. */
  public static boolean canTakeOver(TableStatus failed, TableStatus next) {
    return !failed.replicated()
        || !next.replicated()
        || (!failed.readOnly() && failed.equals(next));
  }

  /** The status of a table whose database is named; empty if there is no such table. */
  public static Optional<TableStatus> of(Engine engine, TableName table) {
    return of(engine, table, List.of());
  }

  /** The same, by which a replica that has not followed a move is avoided. */
  public static Optional<TableStatus> of(
      Engine engine, TableName table, List<MoveWatch.Mark> marks) {
    if (table.database().orElseThrow().equals(SystemTables.DATABASE)) {
      return Optional.of(TableStatus.PLAIN);
    }

    if (engine.ddl().gate().holdsBack(List.of(table)) || moves(marks).readOnly()) {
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
