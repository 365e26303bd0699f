package io.coppice.expression.regex;

import static io.coppice.expression.scalar.ByteScans.ONES;

import io.coppice.base.bytes.Memory;
import io.coppice.base.duty.Cancellation;
import io.coppice.expression.scalar.ByteScans;
import io.coppice.parts.expression.Values;
import java.util.Arrays;
import java.util.Objects;

/**
 * Finds bytes in strings. A needle that is the same for all rows searches a column as a whole and
 * remembers the next occurrence, so a row without one costs a comparison. Confined to one thread.
 */
public final class Needle {
  /** Longer comparisons and searches count as work of the statement. */
  private static final int MAX_UNCOUNTED_BYTES = 512;

  /** The needle of each row, or null if it is always the same. */
  private final Values.Strings varying;

  private byte[] wanted;
  private int wantedFrom;
  private int length;

  /** The first and the last byte, each eight times. */
  private long firsts;

  private long lasts;

  /** The first eight bytes, and the bits of them that the needle has. */
  private long head;

  private long headMask;

  /** The bytes of the column that is searched as a whole, or null. */
  private byte[] column;

  private int columnEnd;

  /** Where the last search of the column began, and what it found. */
  private int searchedFrom;

  private int found = -1;

  /** For a needle of one byte, a bit for each of its places in 64 bytes from {@code block} on. */
  private long places;

  private int block;

  public Needle(byte[] wanted) {
    this(wanted, 0, wanted.length);
  }

  public Needle(byte[] bytes, int from, int to) {
    varying = null;
    set(bytes, from, to);
  }

  private Needle(Values.Strings varying) {
    this.varying = varying;
  }

  /** The needles of a column, to be found in the rows of another; see {@link #ofRow}. */
  public static Needle of(Values needles, Values.Strings haystacks) {
    Values.Strings strings = (Values.Strings) needles;
    return strings.constant()
        ? new Needle(strings.bytes, strings.from(0), strings.to(0)).within(haystacks)
        : new Needle(strings);
  }

  /** Prepares this needle for searching the rows of a column in their order. */
  public Needle within(Values.Strings haystacks) {
    column = haystacks.constant() ? null : haystacks.bytes;
    columnEnd = haystacks.end();
    found = -1;
    block = -Long.SIZE;
    return this;
  }

  /** Makes this the needle of a row. */
  public Needle ofRow(int row) {
    if (varying != null) {
      set(varying.bytes, varying.offsets[row], varying.offsets[row + 1]);
    }
    return this;
  }

  /** Makes this another needle, which is searched row by row. */
  public Needle set(byte[] bytes, int from, int to) {
    wanted = bytes;
    wantedFrom = from;
    length = to - from;
    column = null;
    headMask = ByteScans.mask(length);
    head = ByteScans.word(bytes, from) & headMask;
    firsts = (head & 0xFF) * ONES;
    lasts = length == 0 ? 0 : (bytes[to - 1] & 0xFFL) * ONES;
    return this;
  }

  public int length() {
    return length;
  }

  /** Whether the needle lies at a place and ends before {@code to}. */
  public boolean isAt(byte[] bytes, int at, int to) {
    return to - at >= length
        && (ByteScans.word(bytes, at) & headMask) == head
        && (length <= Long.BYTES || restIsAt(bytes, at));
  }

  private boolean restIsAt(byte[] bytes, int at) {
    if (length > MAX_UNCOUNTED_BYTES) {
      Cancellation.spend(length / Long.BYTES);
    }
    return Arrays.equals(bytes, at, at + length, wanted, wantedFrom, wantedFrom + length);
  }

  /** Where the needle first is in {@code bytes[from, to)}, or -1. */
  @SuppressWarnings("ReferenceEquality")
  public int find(byte[] bytes, int from, int to) {
    if (bytes != column) {
      return scan(bytes, from, to);
    }
    if (from > found || from < searchedFrom) {
      searchedFrom = from;
      found = length == 1 ? nextByte(from) : scan(bytes, from, columnEnd) & Integer.MAX_VALUE;
    }
    return found <= to - length ? found : -1;
  }

  /**
   * A single byte tends to occur often. Taking its places from bits spares mispredicted branches.
   */
  private int nextByte(int from) {
    int skipped = from - block;
    long rest = places >>> skipped << skipped;
    if (skipped >>> 6 != 0) {
      block = from - Long.SIZE;
      rest = 0;
    }
    while (rest == 0) {
      if (block >= columnEnd - Long.SIZE) {
        block = -Long.SIZE;
        return Integer.MAX_VALUE;
      }
      block += Long.SIZE;
      rest = ByteScans.equalBits(column, block, firsts);
      places = rest;
    }
    return block + Long.numberOfTrailingZeros(rest);
  }

  /** Eight places at once: where the first and the last byte seem to be, all are compared. */
  private int scan(byte[] bytes, int from, int to) {
    int place = first(bytes, from, to);
    int passed = (place < 0 ? to : place) - from;
    if (passed > MAX_UNCOUNTED_BYTES) {
      Cancellation.spend(passed / Long.BYTES);
    }
    return place;
  }

  private int first(byte[] bytes, int from, int to) {
    int behind = length - 1;
    int latest = to - length;
    if (behind < 0) {
      return from <= to ? from : -1;
    }
    long first = firsts;
    long last = lasts;
    int at = Objects.checkIndex(from, Integer.MAX_VALUE);
    for (int safe = Math.min(latest, bytes.length - behind - Long.BYTES);
        at <= safe;
        at += Long.BYTES) {
      long differences =
          (Memory.getLong(bytes, at) ^ first) | (Memory.getLong(bytes, at + behind) ^ last);
      long candidates = ByteScans.zeros(differences);
      if (candidates != 0) {
        int place = firstOf(bytes, at, to, candidates);
        if (place >= 0) {
          return place;
        }
      }
    }
    for (; at <= latest; at++) {
      if (isAt(bytes, at, to)) {
        return at;
      }
    }
    return -1;
  }

  private int firstOf(byte[] bytes, int at, int to, long candidates) {
    long rest = candidates;
    do {
      int place = at + ByteScans.first(rest);
      if (isAt(bytes, place, to)) {
        return place;
      }
      rest &= rest - 1;
    } while (rest != 0);
    return -1;
  }
}
