package io.coppice.merge.run;

import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import java.util.BitSet;
import java.util.List;
import java.util.function.IntPredicate;

/**
 * What becomes of a column, or of several that belong together, when each group of rows is folded
 * to one. Groups are numbered from 0 and come one behind the other; those that are whole are
 * written and forgotten, the last may still get rows. Confined to one thread; the owner closes it.
 */
interface FoldedColumn extends AutoCloseable {
  /** Numbers of the columns that it makes. */
  List<Integer> columns();

  /**
   * Adds rows to their groups. What is to be kept of them is copied, or its chunk held.
   *
   * @param groupCount groups that there are by now
   */
  void add(GroupedRows rows, int groupCount);

  /**
   * Sets the bits of those of the first {@code groupCount} groups that are worth a row for what
   * this column has there, where rows of nothing but zeros go. Only a {@link SummedColumn} needs
   * its rows for that.
   */
  void mark(BitSet worth, int groupCount);

  /**
   * What some groups have become, for each of {@link #columns}. The result is valid until the
   * memory is released, or this is called again.
   *
   * @param groups ascending numbers of groups, one at least; not to be changed
   * @param wanted whether the column with a number is needed; another may be null
   */
  List<BatchColumn> results(int[] groups, IntPredicate wanted, BatchMemory memory);

  /** Forgets the first {@code groupCount} groups; the one behind them, if any, is the first now. */
  void forget(int groupCount);

  @Override
  void close();
}
