package io.coppice.merge.run;

import java.io.IOException;
import java.util.Optional;

/** The rows that a merge leaves, in the order of the key. The owner closes it. */
interface MergedBlocks extends AutoCloseable {
  /**
   * The next block, which the caller closes; empty at the end. A block has no rows where many were
   * folded and nothing is full yet.
   */
  Optional<MergedBlock> next() throws IOException;

  @Override
  void close();
}
