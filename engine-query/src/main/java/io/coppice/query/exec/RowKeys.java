package io.coppice.query.exec;

import io.coppice.base.bytes.Heap;
import io.coppice.base.sort.MultiKeySort;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.CompactColumn;
import io.coppice.language.type.DataType;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;

/**
 * The keys of ORDER BY over a block, or over the columns of a batch while those are valid.
 * Immutable.
 */
final class RowKeys {
  private final KeyColumn[] keys;

  RowKeys(Block block, List<SortKey> order) {
    this(
        order,
        key -> KeyColumn.of(block.column(key.column()), block.types().get(key.column()), key));
  }

  /** Only the columns of the keys are read. */
  RowKeys(List<OutputColumn> columns, List<SortKey> order, List<BatchColumn> batch) {
    this(
        order, key -> KeyColumn.of(batch.get(key.column()), columns.get(key.column()).type(), key));
  }

  private RowKeys(List<SortKey> order, Function<SortKey, KeyColumn> column) {
    List<KeyColumn> all = new ArrayList<>();
    order.forEach(key -> column.apply(key).addTo(all));
    this.keys = all.toArray(new KeyColumn[0]);
  }

  /** The keys of one row of a batch as row 0. They outlive the batch. */
  static RowKeys copyOf(
      List<OutputColumn> columns, List<SortKey> order, List<BatchColumn> batch, int row) {
    return new RowKeys(
        order,
        key -> {
          DataType type = columns.get(key.column()).type();
          return KeyColumn.of(
              CompactColumn.copyOf(batch.get(key.column()), type, row, row + 1), type, key);
        });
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
    KeyColumn[] ranked = new KeyColumn[keys.length];
    Arrays.setAll(ranked, key -> keys[key].forSort(rows));
    return MultiKeySort.permutation(ranked, rows);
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
}
