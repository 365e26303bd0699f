package io.coppice.query.exec;

import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Threshold;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.Bounds;
import io.coppice.expression.vector.CodedValues;
import io.coppice.expression.vector.NullFlags;
import io.coppice.expression.vector.NumberFolds;
import io.coppice.expression.vector.Selection;
import io.coppice.language.type.DataType;
import io.coppice.parts.aggregate.values.TypePredicates;
import io.coppice.parts.expression.Values;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;

/**
 * Finds groups in an array, where each key is an integer within narrow bounds or has the codes of a
 * small dictionary. The keys of a row together are its index. Only the first row with an index is
 * looked up in the hash table, so groups get the numbers that they would get there. Confined to one
 * thread at a time.
 */
final class DirectGroups {

  /** After a batch whose bounds are too wide, so many of its size go to the hash table. */
  private static final int SKIPPED_BATCHES = 15;

  /** Integers that lie further apart in the mean are indexed by their codes. */
  private static final int MAX_GAP = 8;

  private static final int UNKNOWN = -1;
  private static final int ASKED = -2;

  private final List<DataType> types;
  private final boolean[] integers;

  /** The domain of each key for which {@link #table} is laid out; null if it is not. */
  private Domain[] domains;

  /** How many rows the present layout has served. */
  private long rowsServed;

  private int[] table = new int[0];
  private int[] places = new int[0];
  private int[] groups = new int[0];
  private long rowsSeen;
  private long rowsToSkip;

  /**
   * The values that one key may have.
   *
   * @param dictionary null for integers within the bounds; else the bounds are those of its codes
   * @param nullable whether each integer has a second place for NULL, which may have any under it
   */
  private record Domain(Bounds bounds, Values dictionary, boolean nullable) {
    long size() {
      return Math.min(bounds.count(), Integer.MAX_VALUE) * (nullable ? 2 : 1);
    }

    /** A domain that has both, or else the later one. */
    Domain widenedBy(Domain later) {
      return dictionary == null && later.dictionary == null
          ? new Domain(bounds.union(later.bounds), null, nullable)
          : later;
    }
  }

  /** The groups of rows, as the hash table gives them. None is negative. */
  interface Lookup {
    int[] of(List<BatchColumn> keys, int rows);
  }

  DirectGroups(List<DataType> types) {
    this.types = types;
    this.integers = new boolean[types.size()];
    for (int key = 0; key < integers.length; key++) {
      integers[key] = TypePredicates.heldAsLongs(types.get(key));
    }
  }

  /** Counts the rows of a batch. The more there have been, the larger the array may be. */
  void count(int rows) {
    rowsSeen += rows;
  }

  /** The groups of rows, in an array that is used again; null if their keys lie too far apart. */
  int[] of(List<BatchColumn> keys, int rows, Lookup lookup) {
    rowsToSkip -= rows;
    if (!Threshold.GROUP_DIRECT_ROWS.isReachedBy(rowsSeen) || rowsToSkip >= 0) {
      return null;
    }
    if (!cover(keys, rows)) {
      rowsToSkip = (long) SKIPPED_BATCHES * rows;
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
      stride *= (int) domains[key].size();
    }
    rowsServed += rows;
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

  /** The smaller of the domains that a key has in this batch; null if it has none. */
  private Domain domain(BatchColumn column, int key) {
    Values dictionary = column.coded() == null ? null : column.coded().dictionary();
    Domain ofCodes =
        dictionary == null
            ? null
            : new Domain(new Bounds(0, dictionary.size() - 1L), dictionary, false);
    if (!integers[key]) {
      return ofCodes;
    }
    boolean nullable = types.get(key).withoutLowCardinality().nullable();
    Domain ofValues = new Domain(numbers(column, key).buffer().bounds(), null, nullable);
    // Bounds outlast a dictionary, so they are preferred.
    return ofCodes != null
            && ofValues.size()
                > MAX_GAP * Math.max(ofCodes.size(), Threshold.GROUP_DIRECT_ROWS.size())
        ? ofCodes
        : ofValues;
  }

  private static long size(Domain[] all) {
    long size = 1;
    for (Domain domain : all) {
      size = Math.min(size * domain.size(), Integer.MAX_VALUE);
    }
    return size;
  }

  /** Lays the table out anew unless it covers these keys; false if that does not pay. */
  private boolean cover(List<BatchColumn> keys, int rows) {
    Domain[] needed = new Domain[keys.size()];
    Domain[] widened = new Domain[keys.size()];
    boolean replaced = false;
    for (int key = 0; key < needed.length; key++) {
      needed[key] = domain(keys.get(key), key);
      if (needed[key] == null) {
        return false;
      }
      widened[key] = domains == null ? needed[key] : domains[key].widenedBy(needed[key]);
      replaced |=
          domains != null && !Objects.equals(domains[key].dictionary, needed[key].dictionary);
    }
    if (Arrays.equals(widened, domains)) {
      return true;
    }
    // Dictionaries that come and go do not pay for a large table.
    long most = replaced ? Math.max(rowsServed, rows) : 16 * rowsSeen;
    most = Threshold.GROUP_DIRECT_PLACES.cap(most);
    // A sorted key leaves its old values behind, and then a smaller table is cleared sooner.
    boolean widens = size(widened) <= Math.min(most, Math.max(1 << 12, 4 * size(needed)));
    domains = widens ? widened : size(needed) <= most ? needed : null;
    if (domains == null) {
      return false;
    }
    int size = (int) size(domains);
    table = table.length < size ? Heap.ints(size) : table;
    Arrays.fill(table, 0, size, UNKNOWN);
    rowsServed = 0;
    return true;
  }

  private void addPlaces(BatchColumn column, int key, int stride) {
    Domain domain = domains[key];
    if (domain.dictionary != null) {
      column.coded().codes().addMultiples(stride, places);
      return;
    }
    Values.Longs numbers = numbers(column, key);
    int count = byCodes(column) ? numbers.size() : column.rows();
    int[] to = byCodes(column) ? new int[count] : places;
    NumberFolds.addDistances(numbers.buffer(), domain.bounds.min(), stride, to, count);
    boolean[] nulls = domain.nullable ? NullFlags.of(numbers, count) : null;
    int ofNull = stride * (int) domain.bounds.count();
    addNulls(nulls, ofNull, to, count);
    if (byCodes(column)) {
      column.coded().codes().addLookedUp(to, places);
    }
  }

  private static void addNulls(boolean[] nulls, int ofNull, int[] to, int count) {
    for (int i = 0; nulls != null && i < count; i++) {
      to[i] += nulls[i] ? ofNull : 0;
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
    int count = listUnknown(rows, fresh);
    Selection firsts = Selection.ascending(fresh, count);
    int[] found = lookup.of(keys.stream().map(key -> key.pick(firsts)).toList(), count);
    enter(fresh, found, count);
  }

  private void enter(int[] fresh, int[] found, int count) {
    for (int i = 0; i < count; i++) {
      table[places[fresh[i]]] = found[i];
    }
  }

  /** Lists the first row of each index that has no group yet. */
  private int listUnknown(int rows, int[] fresh) {
    int count = 0;
    for (int row = 0; row < rows; row++) {
      if (table[places[row]] == UNKNOWN) {
        table[places[row]] = ASKED;
        fresh[count++] = row;
      }
    }
    return count;
  }

  long heapBytes() {
    return 4L * table.length;
  }

  /** Forgets all groups. */
  void clear() {
    domains = null;
  }
}
