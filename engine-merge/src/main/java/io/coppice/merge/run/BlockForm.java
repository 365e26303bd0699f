package io.coppice.merge.run;

import java.util.function.IntPredicate;

/**
 * The blocks that a merge gives.
 *
 * @param wanted whether blocks have the column with a number
 */
record BlockForm(int maxRows, Cuts cuts, IntPredicate wanted) {
  /** Where blocks end. */
  enum Cuts {
    /** When they are full, as in ClickHouse. They have Arrow vectors. */
    FULL,
    /** As {@link #FULL}, or when they are as large as the granules that their rows are of. */
    GRANULES,
    /** Anywhere, so that few chunks are held and a column keeps the form in which it is made. */
    ANYWHERE
  }

  /** Blocks of all columns. */
  static BlockForm of(int maxRows, Cuts cuts) {
    return new BlockForm(maxRows, cuts, column -> true);
  }
}
