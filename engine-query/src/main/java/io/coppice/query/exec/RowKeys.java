package io.coppice.query.exec;

import io.coppice.base.bytes.Heap;
import io.coppice.base.sort.MultiKeySort;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntFunction;
import org.apache.arrow.vector.FieldVector;

/** The keys of ORDER BY over the vectors of one batch, which are borrowed. Immutable. */
final class RowKeys {
  private final KeyColumn[] keys;

  RowKeys(List<OutputColumn> columns, List<SortKey> order, List<FieldVector> vectors) {
    this(columns, order, vectors::get);
  }

  /** Asks only for the vectors of the keys, by the numbers of their columns. */
  RowKeys(List<OutputColumn> columns, List<SortKey> order, IntFunction<FieldVector> vectors) {
    List<KeyColumn> all = new ArrayList<>();
    for (SortKey key : order) {
      KeyColumn.add(vectors.apply(key.column()), columns.get(key.column()).type(), key, all);
    }
    this.keys = all.toArray(new KeyColumn[0]);
  }

  RowKeys(KeyColumn key) {
    this.keys = new KeyColumn[] {key};
  }

  /** How many keys there are, tuples being taken apart; none if all are always NULL. */
  int count() {
    return keys.length;
  }

  KeyColumn get(int key) {
    return keys[key];
  }

  /** The numbers of the rows in their order. Equal rows keep theirs. */
  int[] permutation(int rows) {
    Heap.taking((long) MultiKeySort.ROW_BYTES * rows);
    return MultiKeySort.permutation(keys, rows);
  }

  /** Sorts the row numbers in {@code rows[from, to)}. */
  void sort(int[] rows, int from, int to) {
    Heap.taking((long) MultiKeySort.ROW_BYTES * (to - from));
    int[] range = Arrays.copyOfRange(rows, from, to);
    MultiKeySort.sort(keys, range);
    System.arraycopy(range, 0, rows, from, range.length);
  }

  /** Compares a row with a row of another batch, from one key on. */
  int compare(int firstKey, int row, RowKeys other, int otherRow) {
    for (int key = firstKey; key < keys.length; key++) {
      int compared = keys[key].compare(row, other.keys[key], otherRow);
      if (compared != 0) {
        return compared;
      }
    }
    return 0;
  }

  /**
   * The first of the sorted rows [from, to) that is not before a row of another batch, if {@code
   * sign} is 0, or that is behind it, if it is 1; {@code to} if there is none.
   */
  int firstAtLeast(int sign, int from, int to, RowKeys other, int otherRow) {
    int low = from;
    int high = to;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (compare(0, middle, other, otherRow) >= sign) {
        high = middle;
      } else {
        low = middle + 1;
      }
    }
    return low;
  }

  /** Sets the flag of each row from 1 on in which a key differs from the row before it. */
  void markChanges(boolean[] changes) {
    for (KeyColumn key : keys) {
      key.markChanges(changes);
    }
  }

  /** The first word of a row, or the greatest word if the first key has none. */
  long firstWord(int row) {
    return keys.length > 0 && keys[0].hasWords(0) ? keys[0].word(0, row) : Long.MAX_VALUE;
  }

  /** Lists the rows in [from, to) that a bound on their {@link #firstWord} leaves. */
  int atMost(long bound, int from, int to, int[] rows) {
    if (keys.length > 0) {
      return keys[0].atMost(bound, from, to, rows);
    }
    for (int row = from; row < to; row++) {
      rows[row - from] = row;
    }
    return to - from;
  }
}
