package io.coppice.query.context;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.ViewQueries;
import io.coppice.language.statement.TableName;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The tables that a query can name.
 *
 * @param snapshot has the tables of the catalog
 * @param temporary the tables of the session, which hide those of the current database
 * @param newRows what a materialized view reads in place of its source
 * @param within the views and Merge tables that are being read, the outermost first
 * @param filters the database and the condition of each table filter that is being resolved
 */
public record TableScope(
    StatementSnapshot snapshot,
    TemporaryTables temporary,
    Optional<ViewQueries.NewRows> newRows,
    List<TableName> within,
    List<Map.Entry<String, String>> filters) {
  private static final int MAX_NESTED = 100;

  /** A scope outside any table filter. */
  public TableScope(
      StatementSnapshot snapshot,
      TemporaryTables temporary,
      Optional<ViewQueries.NewRows> newRows,
      List<TableName> within) {
    this(snapshot, temporary, newRows, within, List.of());
  }

  /** That of a session's statement. */
  public static TableScope of(StatementSnapshot snapshot, TemporaryTables temporary) {
    return new TableScope(snapshot, temporary, Optional.empty(), List.of());
  }

  /** That of the subqueries in a condition of {@code additional_table_filters}. */
  TableScope insideFilter(String database, String condition) {
    Map.Entry<String, String> filter = Map.entry(database, condition);
    if (filters.contains(filter)) {
      throw EngineException.of(
          ErrorCode.TOO_DEEP_RECURSION,
          "the condition %s in additional_table_filters has a subquery on the table that"
              + " it filters, so it would apply to itself without end; give the table an alias"
              + " in the query, and use that alias as the key in additional_table_filters",
          condition);
    }
    return new TableScope(
        snapshot,
        temporary,
        newRows,
        within,
        Stream.concat(filters.stream(), Stream.of(filter)).toList());
  }

  /** That of a stored query, to which nothing of the session is visible. */
  TableScope inside(TableName table) {
    List<TableName> path = Stream.concat(within.stream(), Stream.of(table)).toList();
    if (within.contains(table) || within.size() >= MAX_NESTED) {
      throw EngineException.of(
          ErrorCode.TOO_DEEP_RECURSION,
          "views or Merge tables form a cycle, or are nested more than %d deep: %s; change"
              + " one of them",
          MAX_NESTED,
          path.stream().map(TableName::text).collect(Collectors.joining(" -> ")));
    }
    return new TableScope(snapshot, new TemporaryTables(), Optional.empty(), path, filters);
  }
}
