package io.coppice.engine;

import io.coppice.base.check.Internal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.snapshot.EngineSnapshot;
import io.coppice.engine.version.JointPublications;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.TableName;
import io.coppice.parts.table.ColumnDefinition;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.ServiceLoader;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * Runs the SQL that the engine needs, such as the SELECT of a view. The module {@code engine-query}
 * provides it, and {@link ServiceLoader} finds it there. Stateless.
 */
@Internal
public interface ViewQueries {
  /**
   * New rows, which a materialized view reads in place of its source.
   *
   * @param source the name that the view's query has for them
   * @param columns those of that name
   * @param held the columns of the table that got the rows; others only if the source is a view
   * @param batches the stored ones among {@code held}; borrowed
   * @param committing present if the insert has begun to commit; the view then sees hidden rows
   * @param transaction in which the view reads other tables
   */
  record NewRows(
      TableName source,
      List<ColumnDefinition> columns,
      List<ColumnDefinition> held,
      List<VectorSchemaRoot> batches,
      Optional<JointPublications.Publication> committing,
      Optional<Transaction> transaction) {
    /** Rows of an insert that has committed nothing. */
    public NewRows(
        TableName source,
        List<ColumnDefinition> columns,
        List<ColumnDefinition> held,
        List<VectorSchemaRoot> batches) {
      this(source, columns, held, batches, Optional.empty(), Optional.empty());
    }
  }

  /**
   * The query of a dictionary or a refreshable view.
   *
   * @param owner if there is one, the query runs in its database, and reads no files and no other
   *     servers than those of clusters
   * @param names for the columns of the result, if it has as many and lacks one of these; else none
   * @param keyCount how many columns of the target, from the first on, must not change a value
   * @param snapshot borrowed; without one the query takes its own
   */
  record Reading(
      Query.Body query,
      Optional<TableName> owner,
      Map<String, Literal> settings,
      List<String> names,
      int keyCount,
      Optional<EngineSnapshot> snapshot) {
    /** A query whose target has no keys. */
    public Reading(
        Query.Body query,
        Optional<TableName> owner,
        Map<String, Literal> settings,
        List<String> names) {
      this(query, owner, settings, names, 0, Optional.empty());
    }
  }

  /** As {@link #run}, over the tables as they are. */
  default void read(Engine engine, Reading reading, List<ColumnDefinition> target, Receiver to)
      throws IOException {
    throw new EngineException(
        ErrorCode.NOT_IMPLEMENTED,
        "dictionaries and refreshable views need the module engine-query; add"
            + " io.coppice:engine-query to the class path");
  }

  /** Runs INSERT OR REPLACE in a transaction, for the columns of a batch that is borrowed. */
  default void upsert(
      Engine engine,
      Transaction transaction,
      TableName table,
      InsertSettings settings,
      VectorSchemaRoot batch)
      throws IOException {
    throw new EngineException(
        ErrorCode.NOT_IMPLEMENTED,
        "upserts need the module engine-query; add io.coppice:engine-query to the class path");
  }

  /** Whether the rights of a materialized view still allow it to read its source. */
  default boolean readsSource(Engine engine, ViewTable view) {
    return true;
  }

  /** Throws if the definer of a materialized view may not read some tables or write its target. */
  default void requireRights(Engine engine, ViewTable view, List<Storage> read) {}

  /** Takes the result of a view. */
  interface Receiver {
    /** Takes a batch, which is borrowed for the call. */
    void add(VectorSchemaRoot batch) throws IOException;
  }

  /**
   * The columns of a query's result.
   *
   * @param target columns to which those of equal names must be convertible
   */
  List<ColumnDefinition> columns(
      Engine engine, Query.Body query, Optional<NewRows> rows, List<ColumnDefinition> target)
      throws IOException;

  /** Gives the columns of the result that {@code target} has, converted to its types. */
  void run(
      Engine engine, Query.Body query, NewRows rows, List<ColumnDefinition> target, Receiver to)
      throws IOException;

  /** The same for a materialized view, with the rights that its SQL SECURITY gives it. */
  default void run(
      Engine engine,
      Storage view,
      Query.Body query,
      NewRows rows,
      List<ColumnDefinition> target,
      Receiver to)
      throws IOException {
    run(engine, query, rows, target, to);
  }
}
