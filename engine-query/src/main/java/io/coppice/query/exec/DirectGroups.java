package io.coppice.query.exec;

import io.coppice.base.bytes.Heap;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.Bounds;
import io.coppice.expression.vector.CodedValues;
import io.coppice.expression.vector.NullFlags;
import io.coppice.expression.vector.NumberFolds;
import io.coppice.expression.vector.Selection;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.Values;
import java.util.Arrays;
import java.util.List;

/**
 * Finds groups in an array, where all keys are integers within narrow bounds. The keys of a row
 * together are its index. Only the first row with an index is looked up in the hash table, so
 * groups get the numbers that they would get there. Confined to one thread at a time.
 */
final class DirectGroups {
  private static final int MAX_PLACES = 1 << 18;

  /** Fewer rows do not pay for the array. */
  private static final int MIN_ROWS = 64;

  /** So many batches go to the hash table behind one whose bounds are too wide. */
  private static final int SKIPPED_BATCHES = 15;

  private static final int UNKNOWN = -1;
  private static final int ASKED = -2;

  private final List<DataType> types;

  /** The bounds of each key for which {@link #table} is laid out; null if it is not. */
  private Bounds[] domains;

  private int[] table = new int[0];
  private int[] places = new int[0];
  private int[] groups = new int[0];
  private long rowsSeen;
  private int skipped;

  /** The groups of rows, as the hash table gives them. */
  interface Lookup {
    int[] of(List<BatchColumn> keys, int rows);
  }

  DirectGroups(List<DataType> types) {
    this.types = types;
  }

  /** Counts the rows of a batch. The more there have been, the larger the array may be. */
  void count(int rows) {
    rowsSeen += rows;
  }

  /** The groups of rows, in an array that is used again; null if their keys lie too far apart. */
  int[] of(List<BatchColumn> keys, int rows, Lookup lookup) {
    if (rowsSeen < MIN_ROWS || skipped-- > 0) {
      return null;
    }
    skipped = 0;
    if (!cover(keys)) {
      skipped = SKIPPED_BATCHES;
      return null;
    }
    if (places.length < rows) {
      places = Heap.ints(rows);
      groups = Heap.ints(rows);
    }
    Arrays.fill(places, 0, rows, 0);
    int stride = 1;
    for (int key = 0; key < domains.length; key++) {
      addPlaces(keys.get(key), key, stride);
      stride *= (int) size(key, domains[key]);
    }
    if (!find(rows)) {
      learn(keys, rows, lookup);
      find(rows);
    }
    return groups;
  }

  /** The values of a key, or its dictionary if that is not larger. */
  private Values.Longs numbers(BatchColumn column, int key) {
    CodedValues coded = column.coded();
    return (Values.Longs) (byCodes(column) ? coded.dictionary() : column.values(types.get(key)));
  }

  private static boolean byCodes(BatchColumn column) {
    return column.coded() != null && column.coded().dictionary().size() <= column.rows();
  }

  /** The places of one key: its values, and each again for NULL, which may have any under it. */
  private long size(int key, Bounds domain) {
    return Math.min(domain.count(), Integer.MAX_VALUE) * (nullable(key) ? 2 : 1);
  }

  private boolean nullable(int key) {
    return types.get(key).withoutLowCardinality().nullable();
  }

  private long size(Bounds[] all) {
    long size = 1;
    for (int key = 0; key < all.length; key++) {
      size = Math.min(size * size(key, all[key]), Integer.MAX_VALUE);
    }
    return size;
  }

  /** Lays the table out anew unless it covers these keys; false if it would be too large. */
  private boolean cover(List<BatchColumn> keys) {
    Bounds[] needed = new Bounds[keys.size()];
    Bounds[] widened = new Bounds[keys.size()];
    boolean covered = domains != null;
    for (int key = 0; key < needed.length; key++) {
      needed[key] = numbers(keys.get(key), key).buffer().bounds();
      widened[key] = domains == null ? needed[key] : domains[key].union(needed[key]);
      covered = covered && widened[key].equals(domains[key]);
    }
    if (covered) {
      return true;
    }
    long most = Math.min(MAX_PLACES, 16 * rowsSeen);
    // A sorted key leaves its old values behind, and then a smaller table is cleared sooner.
    boolean widens = size(widened) <= Math.min(most, Math.max(1 << 12, 4 * size(needed)));
    domains = widens ? widened : size(needed) <= most ? needed : null;
    if (domains == null) {
      return false;
    }
    int size = (int) size(domains);
    table = table.length < size ? Heap.ints(size) : table;
    Arrays.fill(table, 0, size, UNKNOWN);
    return true;
  }

  private void addPlaces(BatchColumn column, int key, int stride) {
    Values.Longs numbers = numbers(column, key);
    int count = byCodes(column) ? numbers.size() : column.rows();
    int[] to = byCodes(column) ? new int[count] : places;
    NumberFolds.addDistances(numbers.buffer(), domains[key].min(), stride, to, count);
    boolean[] nulls = nullable(key) ? NullFlags.of(numbers, count) : null;
    int ofNull = stride * (int) domains[key].count();
    for (int i = 0; nulls != null && i < count; i++) {
      to[i] += nulls[i] ? ofNull : 0;
    }
    if (byCodes(column)) {
      column.coded().codes().addLookedUp(to, places);
    }
  }

  /** Whether the groups of all rows are known. */
  private boolean find(int rows) {
    int[] known = table;
    int[] at = places;
    int[] found = groups;
    int signs = 0;
    for (int row = 0; row < rows; row++) {
      int group = known[at[row]];
      found[row] = group;
      signs |= group;
    }
    return signs >= 0;
  }

  private void learn(List<BatchColumn> keys, int rows, Lookup lookup) {
    int[] fresh = groups;
    int count = 0;
    for (int row = 0; row < rows; row++) {
      if (table[places[row]] == UNKNOWN) {
        table[places[row]] = ASKED;
        fresh[count++] = row;
      }
    }
    Selection firsts = Selection.ascending(fresh, count);
    int[] found = lookup.of(keys.stream().map(key -> key.pick(firsts)).toList(), count);
    for (int i = 0; i < count; i++) {
      table[places[fresh[i]]] = found[i];
    }
  }

  long heapBytes() {
    return 4L * table.length;
  }

  /** Forgets all groups. */
  void clear() {
    domains = null;
  }
}
