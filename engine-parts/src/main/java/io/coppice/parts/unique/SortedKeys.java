package io.coppice.parts.unique;

import io.coppice.base.bytes.Heap;
import io.coppice.expression.compare.Comparisons;
import io.coppice.expression.keys.RowHashes;
import io.coppice.expression.vector.CompactColumn;
import io.coppice.expression.vector.IndexedValues;
import io.coppice.expression.vector.ScratchArrays;
import io.coppice.parts.expression.Values;
import java.util.ArrayList;
import java.util.List;

/** Primary keys in the order of their table. Some may be equal. Immutable. */
final class SortedKeys {
  private final KeyColumns key;
  private final List<Values> columns;

  /** Keys whose columns are borrowed. */
  SortedKeys(KeyColumns key, List<Values> columns) {
    this.key = key;
    this.columns = columns;
  }

  int size() {
    return columns.get(0).size();
  }

  /** Compares a row with a row of other keys, in the table's order. */
  int compare(int row, SortedKeys others, int otherRow) {
    for (int i = 0; i < columns.size(); i++) {
      int order =
          Comparisons.compare(columns.get(i), row, others.columns.get(i), otherRow, key.type(i));
      if (order != 0) {
        return key.descends(i) ? -order : order;
      }
    }
    return 0;
  }

  /** The first row in [from, to) that does not come before a row of other keys, or {@code to}. */
  int firstFrom(SortedKeys others, int otherRow, int from, int to) {
    return first(0, others, otherRow, from, to);
  }

  /** The first row in [from, to) that comes after a row of other keys, or {@code to}. */
  int firstAfter(SortedKeys others, int otherRow, int from, int to) {
    return first(1, others, otherRow, from, to);
  }

  private int first(int minOrder, SortedKeys others, int otherRow, int from, int to) {
    int low = from;
    for (int high = to; low < high; ) {
      int middle = (low + high) >>> 1;
      if (compare(middle, others, otherRow) < minOrder) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  /** The first of some ascending rows, in arrays of their own. */
  SortedKeys copy(int[] rows, int count) {
    List<Values> copies = new ArrayList<>(columns.size());
    for (Values column : columns) {
      copies.add(ScratchArrays.unlent(() -> column.pick(rows, count)));
    }
    return new SortedKeys(key, copies);
  }

  /** A hash for each row. */
  long[] hashes(RowHashes hashing) {
    List<IndexedValues> all = columns.stream().map(one -> new IndexedValues(one, null)).toList();
    long[] hashes = Heap.longs(size());
    for (int first = 0; first < hashes.length; first += RowHashes.BLOCK) {
      int count = Math.min(RowHashes.BLOCK, hashes.length - first);
      System.arraycopy(hashing.of(all, first, count), 0, hashes, first, count);
    }
    return hashes;
  }

  long sizeBytes() {
    return columns.stream().mapToLong(CompactColumn::sizeBytes).sum();
  }

  Values column(int index) {
    return columns.get(index);
  }
}
