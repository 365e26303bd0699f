package io.coppice.engine;

import io.coppice.base.check.Internal;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.TableName;
import java.io.IOException;
import java.util.Optional;
import java.util.Set;

/** The rows that a new table gets before it has its name. */
@Internal
public interface FirstRows {
  /** The tables that the rows are read from. */
  Set<TableName> sources();

  /** The query that gives the rows, if there is one. */
  default Optional<Query.Body> query() {
    return Optional.empty();
  }

  /**
   * Prepares the reading, at the moment from which a materialized view gets the new rows of its
   * source.
   */
  default void open() throws IOException {}

  /** Inserts the rows into the new table, or into the inner table of a view. They feed no view. */
  InsertResult insert(InsertRoute table) throws IOException;
}
