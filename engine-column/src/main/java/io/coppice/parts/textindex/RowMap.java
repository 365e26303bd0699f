package io.coppice.parts.textindex;

import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Check;
import java.util.BitSet;

/**
 * The rows of a merged part that the rows of one source have become. They are told in the order of
 * the source, and ascend. A page of rows that stay side by side takes no array.
 */
public final class RowMap {
  /** Stands for a row that the merged part lacks. */
  static final int GONE = -1;

  private static final int PAGE_BITS = 12;
  static final int PAGE_ROWS = 1 << PAGE_BITS;

  private final int rowCount;

  /** Null for a page whose rows follow its {@link #firstRows first}. */
  private final int[][] pages;

  private final int[] firstRows;
  private final BitSet deleted = new BitSet();
  private int[] filling;
  private int next;

  /** A map for a source with so many rows. */
  public RowMap(int rowCount) {
    this.rowCount = rowCount;
    this.pages = new int[(rowCount >>> PAGE_BITS) + 1][];
    this.firstRows = new int[pages.length];
    this.filling = new int[Math.min(PAGE_ROWS, rowCount)];
  }

  /** The most heap that the maps of so many rows take. */
  public static long maxBytes(long rowCount) {
    return rowCount * Integer.BYTES;
  }

  int rowCount() {
    return rowCount;
  }

  /** Marks a row ahead as one that the merge never sees. The other methods pass over it. */
  public void delete(int row) {
    deleted.set(row);
  }

  /** The next rows become as many rows of the merged part, from {@code first} on. */
  public void keep(int first, int count) {
    for (int i = 0; i < count; i++) {
      passDeleted();
      put(first + i);
    }
  }

  /** The next row does not remain. */
  public void drop() {
    passDeleted();
    put(GONE);
  }

  /** Requires that every row has been told of. */
  public void end() {
    passDeleted();
    Check.invariant(next == rowCount, "%d of a source's %d rows were merged", next, rowCount);
  }

  private void passDeleted() {
    while (deleted.get(next)) {
      put(GONE);
    }
  }

  private void put(int row) {
    filling[next++ & (PAGE_ROWS - 1)] = row;
    if ((next & (PAGE_ROWS - 1)) == 0 || next == rowCount) {
      endPage((next - 1) >>> PAGE_BITS);
    }
  }

  private void endPage(int page) {
    int count = next - (page << PAGE_BITS);
    int first = filling[0];
    boolean adjacent = first != GONE;
    for (int i = 1; i < count && adjacent; i++) {
      adjacent = filling[i] == first + i;
    }
    firstRows[page] = first;
    if (!adjacent) {
      pages[page] = filling;
      filling = Heap.ints(Math.min(PAGE_ROWS, rowCount - next));
    }
  }

  /** Whether the rows of the page that has a row stay side by side. */
  boolean isAdjacent(int row) {
    return pages[row >>> PAGE_BITS] == null;
  }

  /** The row of the merged part, or {@link #GONE}. */
  int get(int row) {
    int[] page = pages[row >>> PAGE_BITS];
    int place = row & (PAGE_ROWS - 1);
    return page == null ? firstRows[row >>> PAGE_BITS] + place : page[place];
  }
}
