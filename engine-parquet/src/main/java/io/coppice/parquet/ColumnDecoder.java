package io.coppice.parquet;

import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import java.io.IOException;

/** Reads one column of a row group. Confined to one thread. */
interface ColumnDecoder {
  /** How many rows the next call of {@link #read} can give at most; one at least. */
  int available() throws IOException;

  BatchColumn read(int rows, BatchMemory memory) throws IOException;

  /** Passes over up to so many rows, as far as the end of a page. Returns their number. */
  default long skipPages(long maxRows) throws IOException {
    return 0;
  }

  default void close() {}
}
