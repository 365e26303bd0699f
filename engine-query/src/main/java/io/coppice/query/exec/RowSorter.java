package io.coppice.query.exec;

import io.coppice.base.bytes.Heap;
import java.util.Arrays;

/**
 * Sorts the rows of a batch, keeping equal rows in their order. It is a radix sort from the most
 * significant bits of the {@linkplain KeyColumn words} of the keys. Later words and keys are read
 * only for rows that are still equal.
 */
final class RowSorter {
  /** What sorting takes on the heap for each row. */
  static final int ROW_BYTES = 24;

  private static final int MAX_BITS = 11;
  private static final int FEW_ROWS = 4;
  private static final int FEW_WORDS = 32;

  private final RowKeys keys;
  private final int[] order;
  private final int[] spareOrder;
  private final long[] words;
  private final long[] spareWords;

  private RowSorter(RowKeys keys, int rows) {
    this.keys = keys;
    this.order = Heap.ints(rows);
    this.spareOrder = Heap.ints(rows);
    this.words = Heap.longs(rows);
    this.spareWords = Heap.longs(rows);
  }

  /** The numbers of the rows in their order. */
  static int[] permutation(RowKeys keys, int rows) {
    RowSorter sorter = new RowSorter(keys, rows);
    Arrays.setAll(sorter.order, row -> row);
    sorter.sort(0, rows, 0, 0);
    return sorter.order;
  }

  /** Sorts the row numbers in {@code rows[from, to)}. */
  static void sort(RowKeys keys, int[] rows, int from, int to) {
    RowSorter sorter = new RowSorter(keys, to - from);
    System.arraycopy(rows, from, sorter.order, 0, to - from);
    sorter.sort(0, to - from, 0, 0);
    System.arraycopy(sorter.order, 0, rows, from, to - from);
  }

  /** Sorts rows that are equal before a word of a key. */
  private void sort(int from, int to, int firstKey, int firstLevel) {
    int level = firstLevel;
    for (int key = firstKey; key < keys.count(); ) {
      KeyColumn column = keys.get(key);
      if (to - from <= FEW_ROWS || !column.hasWords(level)) {
        mergeSort(from, to, key);
        return;
      }
      column.words(level, order, from, to, words);
      if (sortWords(from, to)) {
        sortEqualRuns(from, to, key, level);
        return;
      }
      boolean last = column.isLast(level, words[from]);
      key += last ? 1 : 0;
      level = last ? 0 : column.nextLevel(level, order, from, to);
    }
  }

  private void sortEqualRuns(int from, int to, int key, int level) {
    for (int start = from, end; start < to; start = end) {
      long word = words[start];
      end = start + 1;
      while (end < to && words[end] == word) {
        end++;
      }
      if (end - start > 1) {
        boolean last = keys.get(key).isLast(level, word);
        sort(start, end, last ? key + 1 : key, last ? 0 : level + 1);
      }
    }
  }

  /** Sorts words and their rows; false if all are equal. */
  private boolean sortWords(int from, int to) {
    long least = words[from];
    long most = least;
    boolean sorted = true;
    for (int i = from + 1; i < to; i++) {
      sorted &= words[i] >= most;
      least = Math.min(least, words[i]);
      most = Math.max(most, words[i]);
    }
    if (!sorted) {
      if (to - from <= FEW_WORDS || distribute(from, to, least, most - least)) {
        insertWords(from, to);
      }
    }
    return least != most;
  }

  /**
   * Puts words into buckets by their highest bits, and sorts the large buckets.
   *
   * @param range unsigned
   * @return whether small buckets may be left unsorted
   */
  private boolean distribute(int from, int to, long least, long range) {
    int bits = Math.min(MAX_BITS, Integer.SIZE - Integer.numberOfLeadingZeros(to - from));
    int shift = Math.max(0, Long.SIZE - Long.numberOfLeadingZeros(range) - bits);
    int[] ends = new int[(int) (range >>> shift) + 1];
    for (int i = from; i < to; i++) {
      ends[(int) (words[i] - least >>> shift)]++;
    }
    for (int bucket = 0, start = from; bucket < ends.length; bucket++) {
      int size = ends[bucket];
      ends[bucket] = start;
      start += size;
    }
    for (int i = from; i < to; i++) {
      int place = ends[(int) (words[i] - least >>> shift)]++;
      spareWords[place] = words[i];
      spareOrder[place] = order[i];
    }
    System.arraycopy(spareWords, from, words, from, to - from);
    System.arraycopy(spareOrder, from, order, from, to - from);
    for (int bucket = 0, start = from; shift > 0 && bucket < ends.length; start = ends[bucket++]) {
      if (ends[bucket] - start > FEW_WORDS) {
        sortWords(start, ends[bucket]);
      }
    }
    return shift > 0;
  }

  private void insertWords(int from, int to) {
    for (int i = from + 1; i < to; i++) {
      long word = words[i];
      if (word < words[i - 1]) {
        int row = order[i];
        int place = i;
        for (; place > from && words[place - 1] > word; place--) {
          words[place] = words[place - 1];
          order[place] = order[place - 1];
        }
        words[place] = word;
        order[place] = row;
      }
    }
  }

  private void mergeSort(int from, int to, int key) {
    if (to - from < 2) {
      return;
    }
    int middle = (from + to) >>> 1;
    mergeSort(from, middle, key);
    mergeSort(middle, to, key);
    if (keys.compare(key, order[middle - 1], keys, order[middle]) <= 0) {
      return;
    }
    System.arraycopy(order, from, spareOrder, from, middle - from);
    int left = from;
    int right = middle;
    for (int out = from; left < middle; out++) {
      boolean first = right == to || keys.compare(key, spareOrder[left], keys, order[right]) <= 0;
      order[out] = first ? spareOrder[left++] : order[right++];
    }
  }
}
