package io.coppice.parts.write;

import java.util.Arrays;
import java.util.BitSet;

/**
 * A stable sort of row numbers by signed 64-bit values. It looks only at the bits in which the
 * values differ, and leaves rows that are in order already. Confined to one thread.
 */
final class RadixSort {
  /** Wider digits need fewer passes, but more counters than a short range has rows. */
  private static final int WIDE_DIGIT_BITS = 11;

  private static final int WIDE_DIGITS_FROM = 1 << 14;

  private final int[] counts = new int[(1 << WIDE_DIGIT_BITS) + 1];
  private long[] keys = new long[0];
  private long[] spareKeys = new long[0];
  private int size;

  /** The bits of {@link #keys} that stand for the values. */
  private long valueBits;

  /** Sorts the row numbers in {@code order[from, to)}, of which there is at least one. */
  void sort(int[] order, int from, int to, long[] values) {
    size = to - from;
    if (keys.length < size) {
      keys = new long[size];
      spareKeys = new long[size];
    }
    long first = values[order[from]];
    long previous = first;
    long differing = 0;
    boolean sorted = true;
    for (int i = 0; i < size; i++) {
      long value = values[order[from + i]];
      keys[i] = value ^ Long.MIN_VALUE;
      differing |= value ^ first;
      sorted &= value >= previous;
      previous = value;
    }
    valueBits = -1;
    if (sorted) {
      return;
    }
    int lowest = Long.numberOfTrailingZeros(differing);
    if (differing >>> lowest >>> Integer.SIZE == 0) {
      sortPacked(order, from, lowest, differing >>> lowest);
    } else {
      sortApart(order, from, differing);
    }
  }

  /** The places in the range last sorted whose value equals that of the next. */
  BitSet ties() {
    long[] words = new long[(size + 63) / 64];
    for (int i = 0; i < size - 1; i++) {
      long difference = (keys[i] ^ keys[i + 1]) & valueBits;
      words[i >>> 6] |= (~(difference | -difference) >>> 63) << i;
    }
    return BitSet.valueOf(words);
  }

  /** The differing bits share a word with the row number, so each pass moves one array. */
  private void sortPacked(int[] order, int from, int lowest, long differing) {
    for (int i = 0; i < size; i++) {
      keys[i] = (keys[i] >>> lowest << Integer.SIZE) | order[from + i];
    }
    valueBits = -1L << Integer.SIZE;
    int mask = digitMask();
    for (long left = differing << Integer.SIZE; left != 0; ) {
      int shift = Long.numberOfTrailingZeros(left);
      left &= ~((long) mask << shift);
      long[] source = keys;
      long[] target = spareKeys;
      int[] places = places(shift, mask);
      for (int i = 0; i < size; i++) {
        target[places[(int) (source[i] >>> shift) & mask]++] = source[i];
      }
      keys = target;
      spareKeys = source;
    }
    for (int i = 0; i < size; i++) {
      order[from + i] = (int) keys[i];
    }
  }

  private void sortApart(int[] order, int from, long differing) {
    int[] rows = Arrays.copyOfRange(order, from, from + size);
    int[] spareRows = new int[size];
    int mask = digitMask();
    for (long left = differing; left != 0; ) {
      int shift = Long.numberOfTrailingZeros(left);
      left &= ~((long) mask << shift);
      long[] source = keys;
      long[] target = spareKeys;
      int[] places = places(shift, mask);
      for (int i = 0; i < size; i++) {
        int place = places[(int) (source[i] >>> shift) & mask]++;
        target[place] = source[i];
        spareRows[place] = rows[i];
      }
      keys = target;
      spareKeys = source;
      int[] moved = spareRows;
      spareRows = rows;
      rows = moved;
    }
    System.arraycopy(rows, 0, order, from, size);
  }

  private int digitMask() {
    return (1 << (size >= WIDE_DIGITS_FROM ? WIDE_DIGIT_BITS : Byte.SIZE)) - 1;
  }

  /** Where the first key with each value of a digit goes. */
  private int[] places(int shift, int mask) {
    Arrays.fill(counts, 0, mask + 2, 0);
    for (int i = 0; i < size; i++) {
      counts[((int) (keys[i] >>> shift) & mask) + 1]++;
    }
    for (int digit = 0; digit < mask; digit++) {
      counts[digit + 1] += counts[digit];
    }
    return counts;
  }
}
