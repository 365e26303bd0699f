package io.coppice.expression.regex;

import io.coppice.base.bytes.Memory;
import java.util.Objects;

/**
 * Finds constant bytes in strings where they lie: anywhere, at the start, at the end, or as the
 * whole string. Immutable; any thread may use it.
 */
public final class ByteMatcher {
  /** Where the bytes are looked for. */
  public enum Place {
    ANYWHERE,
    START,
    END,
    WHOLE
  }

  private static final long ONES = 0x0101010101010101L;
  private static final long HIGH_BITS = 0x8080808080808080L;

  private final byte[] wanted;
  private final Place place;

  public ByteMatcher(byte[] wanted, Place place) {
    this.wanted = wanted.clone();
    this.place = place;
  }

  private boolean matches(byte[] text, int at, int size) {
    if (size < wanted.length) {
      return false;
    }
    return switch (place) {
      case START -> equal(text, at);
      case END -> equal(text, at + size - wanted.length);
      case WHOLE -> size == wanted.length && equal(text, at);
      case ANYWHERE -> find(text, at, at + size) >= 0;
    };
  }

  /**
   * Keeps the rows whose strings match, or do not; see {@code ArgumentTest.select}.
   *
   * @param offsets where each string begins in {@code text}, and the last one ends
   */
  public int select(byte[] text, int[] offsets, int[] rows, int count, boolean others) {
    if (onlyEmpty()) {
      return selectEmpty(offsets, rows, count, others);
    }
    boolean neighbours = rows[count - 1] - rows[0] == count - 1;
    if (place == Place.ANYWHERE && neighbours && wanted.length > 0) {
      return selectNeighbours(text, offsets, rows, count, others);
    }
    int kept = 0;
    for (int i = 0; i < count; i++) {
      int row = rows[i];
      if (matches(text, offsets[row], offsets[row + 1] - offsets[row]) != others) {
        rows[kept++] = row;
      }
    }
    return kept;
  }

  /** Whether it takes the empty string alone. */
  public boolean onlyEmpty() {
    return wanted.length == 0 && place == Place.WHOLE;
  }

  private static int selectEmpty(int[] offsets, int[] rows, int count, boolean others) {
    int flip = others ? 0 : 1;
    int kept = 0;
    for (int i = 0; i < count; i++) {
      int row = rows[i];
      rows[kept] = row;
      kept += (offsets[row] - offsets[row + 1] >>> 31) ^ flip;
    }
    return kept;
  }

  /** One search through the bytes of all strings, which lie one after another. */
  private int selectNeighbours(byte[] text, int[] offsets, int[] rows, int count, boolean others) {
    int row = rows[0];
    int end = row + count;
    int kept = 0;
    int from = offsets[row];
    while (row < end) {
      int found = find(text, from, offsets[end]);
      int next = found < 0 ? end : row;
      while (next < end && offsets[next + 1] <= found) {
        next++;
      }
      for (; others && row < next; row++) {
        rows[kept++] = row;
      }
      row = next;
      if (row == end) {
        break;
      }
      if (found + wanted.length <= offsets[row + 1]) {
        if (!others) {
          rows[kept++] = row;
        }
        from = offsets[++row];
      } else {
        from = found + 1; // it reaches over the end of the row
      }
    }
    return kept;
  }

  private boolean equal(byte[] text, int at) {
    for (int i = 0; i < wanted.length; i++) {
      if (text[at + i] != wanted[i]) {
        return false;
      }
    }
    return true;
  }

  /** Where the bytes lie first in [from, to), or -1. */
  private int find(byte[] text, int from, int to) {
    Objects.checkFromToIndex(from, to, text.length);
    int size = wanted.length;
    if (size == 0) {
      return from;
    }
    int at = from;
    long first = (wanted[0] & 0xFFL) * ONES;
    long end = (wanted[size - 1] & 0xFFL) * ONES;
    // Eight places at once: where both the first and the last byte seem to be, all are compared.
    for (int last = to - size - 7; at <= last; at += 8) {
      long x = Memory.getLong(text, at) ^ first | Memory.getLong(text, at + size - 1) ^ end;
      long zeros = x - ONES & ~x & HIGH_BITS;
      while (zeros != 0) {
        int candidate = at + (Long.numberOfTrailingZeros(zeros) >>> 3);
        if (equal(text, candidate)) {
          return candidate;
        }
        zeros &= zeros - 1;
      }
    }
    for (; at <= to - size; at++) {
      if (equal(text, at)) {
        return at;
      }
    }
    return -1;
  }
}
