package io.coppice.engine;

import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.TableName;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * A table of any engine. {@link Engine#storage} returns it. A MergeTree table offers more through
 * {@link #table}.
 *
 * <p>Thread-safe. Only Coppice implements this interface.
 */
public interface Storage {
  /** The table's name with its database. */
  TableName name();

  /** The table's identity, which also names its directory. */
  UUID uuid();

  /** The statement that creates such a table. Its text is that of {@code SHOW CREATE TABLE}. */
  CreateTable create();

  /** All columns in their order. */
  List<ColumnDefinition> columns();

  /** Columns, constraints and keys. A table of another engine than MergeTree has no keys. */
  TableDefinition definition();

  /** This table as a MergeTree table; empty if it has another engine. */
  Optional<Table> table();

  /** Begins an insert of any number of batches. The caller closes it. */
  StorageInsert insert(InsertSettings settings);
}
