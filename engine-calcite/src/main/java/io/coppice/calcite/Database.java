package io.coppice.calcite;

import io.coppice.engine.scan.ScanCatalog;
import io.coppice.engine.scan.TableScan;
import java.io.IOException;
import org.apache.arrow.memory.BufferAllocator;

/** The MergeTree tables behind a schema. Thread-safe. */
interface Database {
  /** Equal for the databases of one engine or directory. */
  ScanCatalog catalog();

  String name();

  /** A scan whose plans are read. */
  default TableScan scan(String table) {
    return catalog().newScan(name(), table);
  }

  /** A scan whose plans only give estimates, so they need no lease. */
  default TableScan estimate(String table) {
    return scan(table);
  }

  /**
   * Memory for one read. The caller closes it.
   *
   * @param mayLinger whether that may happen only after the database is closed
   */
  BufferAllocator newAllocator(boolean mayLinger);

  /** Runs an insert with the table open for writing, and gives its row count. */
  long write(String table, Writing writing) throws IOException;

  /** An insert. */
  @FunctionalInterface
  interface Writing {
    long into(io.coppice.engine.Table table, BufferAllocator allocator) throws IOException;
  }
}
