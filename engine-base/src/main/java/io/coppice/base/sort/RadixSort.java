package io.coppice.base.sort;

import io.coppice.base.bytes.Heap;
import java.util.Arrays;
import java.util.BitSet;

/**
 * A stable sort of row numbers by signed 64-bit values. It looks only at the bits in which the
 * values differ, and leaves rows that are in order already. Confined to one thread.
 */
public final class RadixSort {
  /*
   * A word holds up to 32 bits of a value above its row number, so each pass moves one array. Wider
   * values are sorted by their high bits, and only the rows that are equal in those by the rest.
   */

  /** Wider digits need fewer passes, but their counters and targets would leave the cache. */
  private static final int MAX_DIGIT_BITS = 11;

  private static final int INSERTION_TO = 24;

  private final int[] counts = new int[1 << MAX_DIGIT_BITS];
  private long[] words = new long[0];
  private long[] spare = new long[0];
  private int size;

  /** The bits of {@link #words} that are equal where neighbouring values are. */
  private long valueBits;

  /** Sorts the first row numbers, which may be none, and announces the memory that it takes. */
  public void sortAll(int[] order, int count, long[] values) {
    if (count > words.length) {
      Heap.taking(16L * count);
    }
    if (count > 1) {
      sort(order, 0, count, values);
    }
  }

  /** Sorts the row numbers in {@code order[from, to)}, of which there is at least one. */
  public void sort(int[] order, int from, int to, long[] values) {
    size = to - from;
    if (words.length < size) {
      words = new long[size];
      spare = new long[0];
    }
    gather(order, from, values);
    valueBits = -1;
    if (ascending()) {
      return;
    }
    long least = least();
    long differing = subtract(least);
    int lowest = Long.numberOfTrailingZeros(differing);
    int shift = Math.max(lowest, Integer.SIZE - Long.numberOfLeadingZeros(differing));
    pack(order, from, shift);
    sortWords(0, size, differing >>> shift);
    valueBits = -1L << Integer.SIZE;
    if (shift > lowest) {
      sortTies(values, least, (1L << shift) - 1);
    }
    unpack(order, from);
  }

  private void gather(int[] order, int from, long[] values) {
    for (int i = 0; i < size; i++) {
      words[i] = values[order[from + i]];
    }
  }

  private boolean ascending() {
    for (int i = 1; i < size; i++) {
      if (words[i] < words[i - 1]) {
        return false;
      }
    }
    return true;
  }

  private long least() {
    long least = words[0];
    for (int i = 1; i < size; i++) {
      least = Math.min(least, words[i]);
    }
    return least;
  }

  /** Makes the values unsigned distances from the least, and returns the bits that any has. */
  private long subtract(long least) {
    long any = 0;
    for (int i = 0; i < size; i++) {
      words[i] -= least;
      any |= words[i];
    }
    return any;
  }

  private void pack(int[] order, int from, int shift) {
    for (int i = 0; i < size; i++) {
      words[i] = words[i] >>> shift << Integer.SIZE | order[from + i];
    }
  }

  private void unpack(int[] order, int from) {
    for (int i = 0; i < size; i++) {
      order[from + i] = (int) words[i];
    }
  }

  /** Sorts each run of equal high bits by the low bits. The words then hold each value's rank. */
  private void sortTies(long[] values, long least, long lowBits) {
    long rank = 0;
    for (int start = 0, end; start < size; start = end) {
      end = start + 1;
      while (end < size && (words[end] ^ words[start]) >>> Integer.SIZE == 0) {
        end++;
      }
      if (end - start > 1) {
        long differing = 0;
        for (int i = start; i < end; i++) {
          int row = (int) words[i];
          words[i] = ((values[row] - least) & lowBits) << Integer.SIZE | row;
          differing |= words[i] ^ words[start];
        }
        sortWords(start, end, differing >>> Integer.SIZE);
      }
      long previous = -1;
      for (int i = start; i < end; i++) {
        long bits = words[i] >>> Integer.SIZE;
        rank += bits == previous ? 0 : 1;
        previous = bits;
        words[i] = rank << Integer.SIZE | (int) words[i];
      }
    }
  }

  /** Sorts words by their upper halves, which differ in the given bits at most. */
  private void sortWords(int from, int to, long differing) {
    if (differing == 0) {
      return;
    }
    if (to - from <= INSERTION_TO) {
      insert(from, to);
      return;
    }
    if (spare.length < words.length) {
      spare = new long[words.length];
    }
    int bits =
        Long.SIZE - Long.numberOfLeadingZeros(differing) - Long.numberOfTrailingZeros(differing);
    int most = Math.min(MAX_DIGIT_BITS, Integer.SIZE - Integer.numberOfLeadingZeros(to - from));
    int passes = (bits + most - 1) / most;
    int mask = (1 << (bits + passes - 1) / passes) - 1;
    long[] source = words;
    long[] target = spare;
    for (long left = differing << Integer.SIZE; left != 0; ) {
      int shift = Long.numberOfTrailingZeros(left);
      left &= ~((long) mask << shift);
      count(source, from, to, shift, mask);
      scatter(source, from, to, shift, mask, target);
      long[] moved = target;
      target = source;
      source = moved;
    }
    if (to - from == size) {
      words = source;
      spare = target;
    } else if (source != words) {
      System.arraycopy(source, from, words, from, to - from);
    }
  }

  private void insert(int from, int to) {
    for (int i = from + 1; i < to; i++) {
      long word = words[i];
      int at = i;
      for (; at > from && words[at - 1] >>> Integer.SIZE > word >>> Integer.SIZE; at--) {
        words[at] = words[at - 1];
      }
      words[at] = word;
    }
  }

  /** Finds where the first word with each value of a digit goes. */
  private void count(long[] source, int from, int to, int shift, int mask) {
    Arrays.fill(counts, 0, mask + 1, 0);
    for (int i = from; i < to; i++) {
      counts[(int) (source[i] >>> shift) & mask]++;
    }
    int place = from;
    for (int digit = 0; digit <= mask; digit++) {
      int count = counts[digit];
      counts[digit] = place;
      place += count;
    }
  }

  private void scatter(long[] source, int from, int to, int shift, int mask, long[] target) {
    for (int i = from; i < to; i++) {
      target[counts[(int) (source[i] >>> shift) & mask]++] = source[i];
    }
  }

  /** The places in the range last sorted whose value equals that of the next. */
  public BitSet ties() {
    long[] ties = new long[(size + 63) / 64];
    for (int i = 0; i < size - 1; i++) {
      long difference = (words[i] ^ words[i + 1]) & valueBits;
      ties[i >>> 6] |= (~(difference | -difference) >>> 63) << i;
    }
    return BitSet.valueOf(ties);
  }
}
