package io.coppice.parts.scan;

import io.coppice.base.check.Internal;
import io.coppice.expression.vector.ColumnBatch;
import java.io.IOException;
import java.util.Map;
import org.apache.arrow.vector.VectorSchemaRoot;

/** Takes the batches of one run of a scan, one after another on one thread. */
public interface BatchSink extends AutoCloseable {
  /** Takes rows, one at least, which are borrowed for the call. */
  void add(VectorSchemaRoot batch) throws IOException;

  /** Whether it takes the rows of a scan through {@link #addColumns}, in smaller pieces. */
  @Internal
  default boolean takesColumns() {
    return false;
  }

  /** As {@link #add}, for a piece of a batch. {@link #endBatch} follows the last piece. */
  @Internal
  default void addColumns(ColumnBatch piece) throws IOException {
    add(piece.toArrow());
  }

  /** Is told that {@link #addColumns} has had all pieces of a batch, which may be none. */
  @Internal
  default void endBatch() {}

  /** Is told the number of the run, from 0, before its first batch. */
  default void begin(int run) {}

  /** The columns that it takes apart, by name, before each batch; batches lack them. */
  default Map<String, CodedColumn> coded() {
    return Map.of();
  }

  /** How many rows the next batches should have at most. A batch has whole granules. */
  default int batchRows() {
    return Integer.MAX_VALUE;
  }

  /** Whether it wants no more of the run's batches. */
  default boolean full() {
    return false;
  }

  @Override
  void close();
}
