package io.coppice.expression.vector;

import io.coppice.base.bytes.Heap;
import io.coppice.base.bytes.Memory;
import io.coppice.parts.expression.Values;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Objects;
import java.util.stream.IntStream;

/**
 * Gives codes to the strings of consecutive pieces of a column. A string under NULL is a value of
 * its own, so that no byte is lost. Confined to one thread.
 */
final class StringDictionary {
  /** So many rows show whether nearly all strings differ. */
  private static final int SAMPLE_ROWS = 1024;

  /** A table whose searches are longer was given strings that are made to collide. */
  private static final int MAX_PROBES = 128;

  /** The code plus one of each string, or 0. */
  private int[] slots = new int[64];

  private int[] hashes = new int[32];

  /** The first seven bytes of each string, and whether it is longer or else its length. */
  private long[] heads = new long[32];

  private boolean[] nulls = new boolean[32];
  private int[] offsets = new int[33];
  private byte[] bytes = new byte[256];
  private int count;
  private boolean wasEmpty;

  /** The values so far, while no string has been added since they were given out. */
  private Values.Strings values;

  /** Whether it had no strings before the last piece. */
  boolean wasEmpty() {
    return wasEmpty;
  }

  /**
   * The codes of a piece. They are null if its strings mostly differ, or if it adds to a dictionary
   * of which it uses little. The dictionary is of no more use then.
   */
  CodedValues encode(Values.Strings strings) {
    int rows = strings.size();
    int before = count;
    wasEmpty = before == 0;
    int[] codes = Heap.ints(rows);
    for (int row = 0; row < rows; row++) {
      codes[row] = code(strings, row);
      int added = count - before;
      if (codes[row] < 0
          || added > rows / 2
          || (row == SAMPLE_ROWS && added > SAMPLE_ROWS - SAMPLE_ROWS / 16)) {
        return null;
      }
    }
    if (count > before) {
      if (!wasEmpty && count > 2L * usedCount(codes) + 64) {
        return null;
      }
      values = copy();
    }
    return values == null ? null : new CodedValues(values, RowCodes.of(codes, rows));
  }

  private int usedCount(int[] codes) {
    BitSet used = new BitSet(count);
    for (int code : codes) {
      used.set(code);
    }
    return used.cardinality();
  }

  private Values.Strings copy() {
    return new Values.Strings(
        Heap.copyOf(bytes, offsets[count] + Slices.SHORT_BYTES),
        Heap.copyOf(offsets, count + 1),
        false,
        IntStream.range(0, count).anyMatch(code -> nulls[code]) ? Heap.copyOf(nulls, count) : null);
  }

  /** The code of a row, which is added if it is new; -1 if the search is too long. */
  private int code(Values.Strings strings, int row) {
    int from = strings.offsets[row];
    int to = strings.offsets[row + 1];
    boolean missing = strings.isNull(row);
    long head =
        RawBytes.word(strings.bytes, from, Math.min(to, from + 7))
            | (long) Math.min(to - from, 8) << 56;
    int hash = hash(head, strings.bytes, from, to);
    int mask = slots.length - 1;
    for (int slot = hash & mask, probes = 0;
        probes < MAX_PROBES;
        slot = slot + 1 & mask, probes++) {
      int code = slots[slot] - 1;
      if (code < 0) {
        add(strings.bytes, from, to, missing, hash);
        heads[count - 1] = head;
        return count - 1;
      }
      if (heads[code] == head
          && nulls[code] == missing
          && (to - from < 8 || (hashes[code] == hash && has(code, strings.bytes, from, to)))) {
        return code;
      }
    }
    return -1;
  }

  private boolean has(int code, byte[] text, int from, int to) {
    return Arrays.equals(bytes, offsets[code], offsets[code + 1], text, from, to);
  }

  private static int hash(long head, byte[] text, int from, int to) {
    Objects.checkFromToIndex(from, to, text.length);
    long hash = mixed(head);
    if (to - from >= Long.BYTES) {
      for (int at = from + 7; at < to - Long.BYTES; at += Long.BYTES) {
        hash = mixed(hash ^ Memory.getLong(text, at));
      }
      hash = mixed(hash + to - from ^ Memory.getLong(text, to - Long.BYTES));
    }
    return (int) (mixed(hash) >>> 32);
  }

  private static long mixed(long value) {
    long product = value * 0x9E3779B97F4A7C15L;
    return product ^ product >>> 29;
  }

  private void add(byte[] text, int from, int to, boolean missing, int hash) {
    if (count == hashes.length) {
      grow();
    }
    int start = offsets[count];
    if (bytes.length - start < to - from) {
      bytes = Heap.copyOf(bytes, ValueSizes.elementCount(2L * start + to - from));
    }
    System.arraycopy(text, from, bytes, start, to - from);
    offsets[count + 1] = start + to - from;
    hashes[count] = hash;
    nulls[count] = missing;
    enter(count++);
  }

  private void grow() {
    hashes = Heap.copyOf(hashes, 2 * count);
    heads = Heap.copyOf(heads, 2 * count);
    nulls = Heap.copyOf(nulls, 2 * count);
    offsets = Heap.copyOf(offsets, 2 * count + 1);
    slots = Heap.ints(4 * count);
    for (int code = 0; code < count; code++) {
      enter(code);
    }
  }

  private void enter(int code) {
    int slot = hashes[code] & slots.length - 1;
    while (slots[slot] != 0) {
      slot = slot + 1 & slots.length - 1;
    }
    slots[slot] = code + 1;
  }
}
