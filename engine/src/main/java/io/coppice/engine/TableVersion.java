package io.coppice.engine;

import io.coppice.language.statement.TableName;
import io.coppice.parts.table.TableDefinition;
import java.util.Optional;

/**
 * A table or view as it was defined at one moment.
 *
 * @param present of a MergeTree table
 * @param view of a view
 */
record TableVersion(
    ManagedStorage storage,
    TableName name,
    TableDefinition definition,
    Optional<TableState.Present> present,
    Optional<ViewStorage.Links> view) {

  /** That of a table without parts. */
  TableVersion(ManagedStorage storage) {
    this(storage, storage.name(), storage.definition(), Optional.empty(), Optional.empty());
  }

  /** The table that gets the rows of a materialized view. */
  Optional<TableName> target() {
    return view.flatMap(ViewStorage.Links::target);
  }
}
