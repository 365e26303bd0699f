package io.coppice.merge.run;

import java.io.IOException;

/** Learns the source of each row that a merge looks at, in the order of the merge. */
interface RowTrail {
  /** The next rows of a source remain. */
  void add(int source, int count) throws IOException;

  /** The next row of a source does not remain. */
  void skip(int source) throws IOException;
}
