package io.coppice.engine;

import java.util.List;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * A table with {@code ENGINE = Memory}. Its rows count against the engine's memory, and are gone
 * when the engine is closed.
 *
 * <p>Thread-safe. Only Coppice implements this interface.
 */
public interface MemoryTable extends Storage {
  /** The rows of one moment. They stay until this is closed, and must not be changed. */
  interface Snapshot extends AutoCloseable {
    /** Batches of all stored columns, in the order of their insertion. */
    List<VectorSchemaRoot> batches();

    @Override
    void close();
  }

  /** The rows that there are now; the caller closes the result. */
  Snapshot snapshot();

  /** The number of rows. */
  long rowCount();

  /** The size of the rows in memory. */
  long sizeBytes();
}
