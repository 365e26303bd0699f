package io.coppice.expression.vector;

import io.coppice.base.duty.Cancellation;
import io.coppice.parts.expression.Values;

/**
 * The work that one row of the running function may cost. A function may read all of a constant
 * argument for each row, which the size of its batch does not bound. So the loops over rows count
 * that size too, and check for the statement's end after fewer rows.
 */
public final class RowCost {
  /** Smaller constants count as part of an ordinary row. */
  private static final long MIN_BYTES = 1 << 10;

  /** The bytes of constants that a piece of a loop may read. */
  private static final long PIECE_BYTES = 1 << 22;

  private static final int MAX_PIECE_ROWS = 512;

  private static final RowCost ORDINARY = new RowCost(0);

  /** Null for the ordinary cost, so that an idle thread holds no class of Coppice. */
  private static final ThreadLocal<RowCost> CURRENT = new ThreadLocal<>();

  private final long constantBytes;

  private RowCost(long constantBytes) {
    this.constantBytes = constantBytes;
  }

  static RowCost current() {
    RowCost cost = CURRENT.get();
    return cost == null ? ORDINARY : cost;
  }

  /** Runs a function on a batch, and counts the batch's size as its least work. */
  public static Values run(Kernel kernel, Values[] arguments, int rows) {
    long constantBytes = 0;
    long varyingBytes = 0;
    for (Values argument : arguments) {
      if (argument.constant()) {
        constantBytes += size(argument);
      } else {
        varyingBytes += size(argument);
      }
    }
    Cancellation.spend(rows + (constantBytes + varyingBytes) / Long.BYTES);
    RowCost outer = CURRENT.get();
    RowCost own = constantBytes < MIN_BYTES || rows <= 1 ? null : new RowCost(constantBytes);
    if (own == outer) {
      return kernel.run(arguments, rows);
    }
    CURRENT.set(own);
    try {
      return kernel.run(arguments, rows);
    } finally {
      CURRENT.set(outer);
    }
  }

  /**
   * The bytes of strings, with an element of an array as one. The long tuple of an IN is not read.
   */
  private static long size(Values values) {
    if (values instanceof Values.Lists lists) {
      return lists.elements.size() + size(lists.elements);
    }
    return values instanceof Values.Strings strings ? strings.end() : 0;
  }

  /** The rows that a loop takes between two calls of {@link #spend}. */
  int pieceRows() {
    return (int) Math.max(1, Math.min(MAX_PIECE_ROWS, PIECE_BYTES / (1 + constantBytes)));
  }

  /** Counts a piece of a loop. */
  void spend(int rows) {
    Cancellation.spend(rows * (1 + constantBytes / Long.BYTES));
  }
}
