package io.coppice.engine.table;

import io.coppice.engine.catalog.AmbiguousTimes;
import io.coppice.engine.catalog.CatalogLock;
import io.coppice.engine.catalog.TableEntry;
import io.coppice.language.statement.CreateTable;
import io.coppice.parts.expression.StoredObjects;
import java.io.IOException;
import java.util.Map;

/** The catalog, as one MergeTree table needs it. Thread-safe. */
public interface DefinitionStore {
  CatalogLock lock();

  /** The columns that may hold either kind of time. */
  AmbiguousTimes ambiguousTimes();

  /** The dictionaries and SQL functions that a stored mutation can name. */
  StoredObjects storedObjects();

  /**
   * Stores the definition of a table, files of its directory, and the dependents of its renamed
   * columns. Under the lock.
   */
  TableEntry store(
      TableEntry entry, CreateTable create, Map<String, String> files, ColumnRenames renames)
      throws IOException;
}
