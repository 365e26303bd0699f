package io.coppice.base.sort;

import io.coppice.base.bytes.Heap;
import java.util.Arrays;

/**
 * A stable sort of row numbers by several keys, for ORDER BY and for inserts. It sorts by the first
 * word of the first key, and reads later words and keys only for rows that are still equal. Keys
 * without words are sorted by comparison. The caller accounts for the memory.
 */
public final class MultiKeySort {
  /** The heap that a sort takes for each row, with its result. */
  public static final int ROW_BYTES = Integer.BYTES + RadixSort.ROW_BYTES;

  /** So few rows are compared by all remaining keys at once. */
  private static final int MAX_COMPARED = 4;

  /**
   * One key of the rows. Its values may be ordered as sequences of signed words, one for each level
   * from 0.
   */
  public interface Key {
    /** Negative if the first row comes first, and 0 if the rows are equal in this key. */
    int compare(int row, int otherRow);

    /** Whether rows that are equal in all earlier words have a word at this level. */
    default boolean hasWords(int level) {
      return false;
    }

    /** Puts the word of {@code rows[i]} into {@code words[i]}, for i in [from, to). */
    default void words(int level, int[] rows, int from, int to, long[] words) {
      throw new IllegalStateException("the key has no words");
    }

    /** Whether rows that are equal up to this word are equal in the key. */
    default boolean isLast(int level, long word) {
      return true;
    }

    /** The next level at which {@code rows[from, to)} may differ. They are equal at this one. */
    default int nextLevel(int level, int[] rows, int from, int to) {
      return level + 1;
    }
  }

  private final Key[] keys;
  private final int[] order;
  private final long[] words;
  private final RadixSort radix = new RadixSort();
  private final MergeSort merge = new MergeSort(this::compare);

  /** {@link #merge} compares the keys from this one on, and before {@link #comparedTo}. */
  private int comparedFrom;

  private int comparedTo;

  private MultiKeySort(Key[] keys, int[] order) {
    this.keys = keys;
    this.order = order;
    this.words = Heap.longs(order.length);
  }

  /** The numbers of so many rows, in the order of the keys. */
  public static int[] permutation(Key[] keys, int rows) {
    int[] order = Heap.ints(rows);
    Arrays.setAll(order, row -> row);
    sort(keys, order);
    return order;
  }

  /** Sorts row numbers. */
  public static void sort(Key[] keys, int[] order) {
    new MultiKeySort(keys, order).sort(0, order.length, 0, 0);
  }

  /** Sorts rows that are equal before a word of a key. */
  private void sort(int from, int to, int firstKey, int firstLevel) {
    int level = firstLevel;
    for (int key = firstKey; key < keys.length; ) {
      if (to - from <= MAX_COMPARED) {
        merge(from, to, key, keys.length);
        return;
      }
      Key column = keys[key];
      if (!column.hasWords(level)) {
        sortByComparison(from, to, key);
        return;
      }
      column.words(level, order, from, to, words);
      radix.sortWords(words, from, to, order, 0);
      if (words[from] != words[to - 1]) {
        sortEqualWords(from, to, key, level);
        return;
      }
      boolean last = column.isLast(level, words[from]);
      key += last ? 1 : 0;
      level = last ? 0 : column.nextLevel(level, order, from, to);
    }
  }

  private void sortEqualWords(int from, int to, int key, int level) {
    for (int start = from, end; start < to; start = end) {
      long word = words[start];
      end = start + 1;
      while (end < to && words[end] == word) {
        end++;
      }
      if (end - start > 1) {
        boolean last = keys[key].isLast(level, word);
        sort(start, end, last ? key + 1 : key, last ? 0 : level + 1);
      }
    }
  }

  private void sortByComparison(int from, int to, int key) {
    merge(from, to, key, key + 1);
    for (int start = from, end; start < to && key + 1 < keys.length; start = end) {
      end = start + 1;
      while (end < to && keys[key].compare(order[start], order[end]) == 0) {
        end++;
      }
      if (end - start > 1) {
        sort(start, end, key + 1, 0);
      }
    }
  }

  private void merge(int from, int to, int firstKey, int endKey) {
    comparedFrom = firstKey;
    comparedTo = endKey;
    merge.sort(order, from, to);
  }

  private int compare(int row, int otherRow) {
    int compared = 0;
    for (int key = comparedFrom; compared == 0 && key < comparedTo; key++) {
      compared = keys[key].compare(row, otherRow);
    }
    return compared;
  }
}
