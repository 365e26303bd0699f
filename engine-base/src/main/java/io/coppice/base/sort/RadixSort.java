package io.coppice.base.sort;

import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Threshold;
import java.util.Arrays;

/**
 * A stable sort of row numbers by signed 64-bit words. It looks only at the bits in which the words
 * differ, and leaves rows that are in order already. Confined to one thread.
 */
public final class RadixSort {
  /*
   * Many words that differ in at most 32 bits are packed above their row numbers, and sorted from the
   * lowest digit: each pass then moves one array. Other words are distributed by their highest digit,
   * until the buckets are small enough for an insertion sort.
   */

  /** The heap that a sort takes for each row, beside the row numbers. */
  static final int ROW_BYTES = 20;

  /** Wider digits need fewer passes, but their counters and targets would leave the cache. */
  private static final int MAX_DIGIT_BITS = 11;

  private long[] gathered = new long[0];
  private long[] spareWords = new long[0];
  private int[] spareRows = new int[0];
  private int[] counts = new int[0];

  /** Sorts the first row numbers, which may be none, and announces the memory that it takes. */
  public void sortAll(int[] order, int count, long[] values) {

    sort(order, 0, count, values);
  }

  /** Sorts the row numbers in {@code order[from, to)} by {@code values[row]}. */
  public void sort(int[] order, int from, int to, long[] values) {
    if (to - from < 2) {
      return;
    }
    if (gathered.length < to - from) {
      gathered = Heap.longs(to - from);
    }
    long[] words = gathered;
    for (int i = from; i < to; i++) {
      words[i - from] = values[order[i]];
    }
    sortWords(words, 0, to - from, order, from);
  }

  /**
   * Sorts {@code words[from, to)}, at least one, and moves their row numbers with them.
   *
   * @param offset the row of {@code words[i]} is {@code rows[offset + i]}
   */
  @SuppressWarnings("ReferenceEquality")
  void sortWords(long[] words, int from, int to, int[] rows, int offset) {
    if (!Threshold.SORT_INSERTED_ROWS.isExceededBy(to - from)) {
      insert(words, from, to, rows, offset);
      return;
    }
    if (isAscending(words, from, to)) {
      return;
    }
    long first = words[from];
    long min = first;
    long max = first;
    long differing = 0;
    for (int i = from + 1; i < to; i++) {
      min = Math.min(min, words[i]);
      max = Math.max(max, words[i]);
      differing |= words[i] ^ first;
    }
    int low = Long.numberOfTrailingZeros(differing);
    int high = Long.SIZE - Long.numberOfLeadingZeros(max - min);
    int digitBits =
        Math.min(MAX_DIGIT_BITS, Integer.SIZE - Integer.numberOfLeadingZeros(to - from));

    if (spareWords.length < to - from) {
      spareWords = Heap.longs((int) Math.min(words.length, 2L * (to - from)));
    }
    if (high - low <= Integer.SIZE && Threshold.SORT_PACKED_ROWS.isReachedBy(to - from)) {
      int passes = (high - low + digitBits - 1) / digitBits;
      pack(words, from, to, rows, offset, min, low);
      long[] sorted =
          sortPacked(words, from, to - from, passes, (high - low + passes - 1) / passes);
      unpack(sorted, sorted == words ? 0 : -from, words, from, to, rows, offset, min, low);
      return;
    }
    int shift = Math.max(low, high - digitBits);
    int[] ends = new int[(int) ((max - min) >>> shift) + 1];
    distribute(words, from, to, rows, offset, min, shift, ends);
    if (shift > low) {
      sortBuckets(words, from, rows, offset, ends);
    }
  }

  private static boolean isAscending(long[] words, int from, int to) {
    for (int i = from + 1; i < to; i++) {
      if (words[i] < words[i - 1]) {
        return false;
      }
    }
    return true;
  }

  private static void insert(long[] words, int from, int to, int[] rows, int offset) {
    for (int i = from + 1; i < to; i++) {
      long word = words[i];
      if (word < words[i - 1]) {
        int row = rows[offset + i];
        int at = i;
        for (; at > from && words[at - 1] > word; at--) {
          words[at] = words[at - 1];
          rows[offset + at] = rows[offset + at - 1];
        }
        words[at] = word;
        rows[offset + at] = row;
      }
    }
  }

  /** Puts words into buckets by their highest digit. The ends of the buckets count from 0. */
  private void distribute(
      long[] words, int from, int to, int[] rows, int offset, long min, int shift, int[] ends) {
    if (spareRows.length < to - from) {
      spareRows = Heap.ints(spareWords.length);
    }
    long[] movedWords = spareWords;
    int[] movedRows = spareRows;
    for (int i = from; i < to; i++) {
      ends[(int) ((words[i] - min) >>> shift)]++;
    }
    countsToStarts(ends, ends.length, 0);
    for (int i = from; i < to; i++) {
      int at = ends[(int) ((words[i] - min) >>> shift)]++;
      movedWords[at] = words[i];
      movedRows[at] = rows[offset + i];
    }
    System.arraycopy(movedWords, 0, words, from, to - from);
    System.arraycopy(movedRows, 0, rows, offset + from, to - from);
  }

  /** Sorts each large bucket, and the small ones between them by one insertion sort. */
  private void sortBuckets(long[] words, int from, int[] rows, int offset, int[] ends) {
    int sorted = from;
    int start = from;
    for (int end : ends) {
      if (Threshold.SORT_INSERTED_ROWS.isExceededBy(from + end - start)) {
        insert(words, sorted, start, rows, offset);
        sorted = from + end;
        sortWords(words, start, sorted, rows, offset);
      }
      start = from + end;
    }
    insert(words, sorted, start, rows, offset);
  }

  private static void countsToStarts(int[] counts, int size, int first) {
    for (int digit = 0, start = first; digit < size; digit++) {
      int count = counts[digit];
      counts[digit] = start;
      start += count;
    }
  }

  private static void pack(
      long[] words, int from, int to, int[] rows, int offset, long min, int low) {
    for (int i = from; i < to; i++) {
      words[i] = (words[i] - min) >>> low << Integer.SIZE | rows[offset + i];
    }
  }

  private static void unpack(
      long[] packed,
      int packedOffset,
      long[] words,
      int from,
      int to,
      int[] rows,
      int offset,
      long min,
      int low) {
    for (int i = from; i < to; i++) {
      long word = packed[packedOffset + i];
      rows[offset + i] = (int) word;
      words[i] = (word >>> Integer.SIZE << low) + min;
    }
  }

  /** Sorts packed words, and returns the array that has them: the given one or the spare one. */
  private long[] sortPacked(long[] words, int from, int size, int passes, int digitBits) {
    int mask = (1 << digitBits) - 1;
    if (counts.length <= mask) {
      counts = new int[mask + 1];
    }
    for (int pass = 0; pass < passes; pass++) {
      int shift = Integer.SIZE + pass * digitBits;
      if (pass % 2 == 0) {
        scatter(words, from, size, shift, mask, spareWords, 0);
      } else {
        scatter(spareWords, 0, size, shift, mask, words, from);
      }
    }
    return passes % 2 == 0 ? words : spareWords;
  }

  private void scatter(
      long[] source, int from, int size, int shift, int mask, long[] target, int at) {
    int[] starts = counts;
    Arrays.fill(starts, 0, mask + 1, 0);
    for (int i = from; i < from + size; i++) {
      starts[(int) (source[i] >>> shift) & mask]++;
    }
    countsToStarts(starts, mask + 1, at);
    for (int i = from; i < from + size; i++) {
      target[starts[(int) (source[i] >>> shift) & mask]++] = source[i];
    }
  }
}
