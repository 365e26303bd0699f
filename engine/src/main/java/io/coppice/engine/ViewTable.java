package io.coppice.engine;

import io.coppice.language.statement.Query;
import io.coppice.language.statement.TableName;
import java.util.Optional;

/**
 * A view or a materialized view.
 *
 * <p>Thread-safe. Only Coppice implements this interface.
 */
public interface ViewTable extends Storage {
  /** Its SELECT, in which every table has its database. */
  Query.Body query();

  /** The table whose new rows a materialized view gets; empty for a plain view. */
  Optional<TableName> source();

  /** The table that holds the rows of a materialized view; empty for a plain view. */
  Optional<TableName> target();
}
