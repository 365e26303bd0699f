package io.coppice.parts.expression;

import io.coppice.base.bytes.Memory;
import java.util.Arrays;

/** Finds rows that repeat an earlier one, so that a costly function need not see them again. */
final class RepeatedStrings {
  private static final int MOST_SLOTS = 1 << 14;
  private static final long MIXER = 0x9E3779B97F4A7C15L;

  private final Values.Strings strings;

  /** The last row that had each hash, plus one. */
  private final int[] slots;

  RepeatedStrings(Values.Strings strings) {
    this.strings = strings;
    this.slots = new int[Integer.highestOneBit(Math.min(MOST_SLOTS, strings.size() + 1))];
  }

  /** An earlier row with the same string, or -1. Rows are asked in order. */
  int earlier(int row) {
    byte[] bytes = strings.bytes;
    int from = strings.from(row);
    int to = strings.to(row);
    int slot = hash(bytes, from, to) & (slots.length - 1);
    int other = slots[slot] - 1;
    slots[slot] = row + 1;
    return other >= 0
            && Arrays.equals(bytes, from, to, bytes, strings.from(other), strings.to(other))
        ? other
        : -1;
  }

  /** Of a long string only three words are hashed: a collision merely costs a repeat. */
  private static int hash(byte[] bytes, int from, int to) {
    if (to - from < 8) {
      return KeyLookup.hash(bytes, from, to);
    }
    long mixed = Memory.getLong(bytes, from) + (to - from);
    mixed = mixed * MIXER + Memory.getLong(bytes, (from + to - 8) >>> 1);
    mixed = (mixed ^ (mixed >>> 29)) * MIXER + Memory.getLong(bytes, to - 8);
    return (int) (((mixed ^ (mixed >>> 29)) * MIXER) >>> 40);
  }
}
