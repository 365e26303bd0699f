package io.coppice.expression.vector;

import io.coppice.base.bytes.Memory;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * Some rows of a batch, in the order in which they are wanted. The array of their numbers is
 * borrowed, and must not change while columns use it. Confined to one thread.
 */
public final class Selection {
  /** The numbers of the rows of a usual batch. Never changed. */
  private static final int[] FIRST_ROWS = IntStream.range(0, 1 << 14).toArray();

  private static final long EIGHT_ONES = 0x0101010101010101L;

  private final int[] rows;
  private final int count;
  private final boolean ascends;

  /** For each selection that this one was applied behind, the two as one. */
  private final Map<Selection, Selection> composed = new IdentityHashMap<>(2);

  private Selection(int[] rows, int count, boolean ascends) {
    this.rows = rows;
    this.count = count;
    this.ascends = ascends;
  }

  /** Rows in any order. */
  public static Selection of(int[] rows, int count) {
    return new Selection(rows, count, false);
  }

  /** Rows of which none is below the one before it. */
  public static Selection ascending(int[] rows, int count) {
    return new Selection(rows, count, true);
  }

  /** The rows [from, to). */
  public static Selection range(int from, int to) {
    int[] rows = fillWithAll(new int[to - from], to - from);
    for (int i = 0; from > 0 && i < rows.length; i++) {
      rows[i] += from;
    }
    return ascending(rows, rows.length);
  }

  /** Puts the numbers from 0 up to {@code count} at the start of an array. */
  public static int[] fillWithAll(int[] rows, int count) {
    System.arraycopy(FIRST_ROWS, 0, rows, 0, Math.min(count, FIRST_ROWS.length));
    for (int row = FIRST_ROWS.length; row < count; row++) {
      rows[row] = row;
    }
    return rows;
  }

  /**
   * Keeps those of some ascending rows whose number is not 0, and returns how many they are. It is
   * made for masks, which are mostly 1.
   */
  public static int keepNonZero(NumberBuffer mask, int[] rows, int count) {
    return count == mask.size && mask.bytes != null && mask.base == 0
        ? listNonZero(mask.bytes, rows, count)
        : NumberTests.between(mask, 0L, 0L, true, rows, count);
  }

  /** The array has the numbers of all rows, so a stretch of ones is moved as a whole. */
  private static int listNonZero(byte[] mask, int[] rows, int count) {
    int kept = 0;
    for (int row = 0; row < count; ) {
      int from = row;
      while (row <= count - Long.BYTES && Memory.getLong(mask, row) == EIGHT_ONES) {
        row += Long.BYTES;
      }
      if (row > from) {
        System.arraycopy(rows, from, rows, kept, row - from);
        kept += row - from;
      }
      for (int end = Math.min(count, row + Long.BYTES); row < end; row++) {
        rows[kept] = row;
        kept += -(mask[row] & 0xFF) >>> 31;
      }
    }
    return kept;
  }

  /** The numbers of the rows. The array may be longer than {@link #count}. */
  public int[] rows() {
    return rows;
  }

  public int count() {
    return count;
  }

  boolean ascends() {
    return ascends;
  }

  /** These rows of the rows that another selection has taken, numbered as that one's source. */
  Selection behind(Selection first) {
    Selection both = composed.get(first);
    if (both == null) {
      int[] picked = NumberPicks.of(NumberBuffer.of(first.rows, first.count), rows, count).ints;
      both = new Selection(picked, count, ascends && first.ascends);
      composed.put(first, both);
    }
    return both;
  }
}
