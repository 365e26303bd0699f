package io.coppice.merge.run;

import java.io.IOException;
import java.util.Optional;

/** Rows that are in the order of the sorting key, some at a time. Confined to one thread. */
interface SortedRows {
  /** The next rows, one at least, with a hold for the caller; empty at the end. */
  Optional<Chunk> next() throws IOException;

  /** Whether a run that one of these rows begins ends before the next, even if its key is equal. */
  boolean apart();
}
