package io.coppice.parts.scan;

import io.coppice.base.check.Internal;
import io.coppice.expression.vector.ColumnBatch;
import java.io.IOException;
import org.apache.arrow.vector.VectorSchemaRoot;

/** One of the pieces that the rows of {@link Runs} are put together of. */
@Internal
public sealed interface RunPiece {
  /** The scan's next granules of a part, up to one before which the piece ends. */
  record Stored(String part, int endGranule) implements RunPiece {}

  /** Rows with the scan's columns that are made elsewhere, of so many stored rows. */
  record Computed(long rowCount, Reader reader) implements RunPiece {}

  /** Makes the rows of a piece. Any thread may call it, and more than once. */
  interface Reader {
    /** Gives the rows, and tells what it has read for them. */
    Read read(Target to) throws IOException;
  }

  /** Takes the rows of a piece. */
  interface Target {
    /** Takes a batch with rows, which is borrowed; false if no more are wanted. */
    boolean add(VectorSchemaRoot batch) throws IOException;

    /** As {@link #add}, for columns in any form. */
    default boolean addColumns(ColumnBatch batch) throws IOException {
      return add(batch.toArrow());
    }
  }

  /** Stored rows, and their uncompressed bytes. */
  record Read(long rowCount, long sizeBytes) {}
}
