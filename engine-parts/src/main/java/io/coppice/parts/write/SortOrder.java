package io.coppice.parts.write;

import io.coppice.base.bytes.Memory;
import io.coppice.base.sort.RadixSort;
import io.coppice.language.type.DataType;
import io.coppice.parts.column.TypeOperators;
import io.coppice.parts.column.TypeOperators.Representation;
import io.coppice.parts.column.ValueComparator;
import io.coppice.parts.column.Vectors;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import org.apache.arrow.vector.BaseFixedWidthVector;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.NullVector;

/**
 * The order of rows by a sorting key: stable, as ClickHouse orders an inserted block. NULL and NaN
 * come behind all values (before them where the key is descending), -0 equals 0.
 *
 * <p>Stateless; any thread may call it.
 */
public final class SortOrder {
  /*
   * Each key column is taken apart into levels: numbers as longs whose signed order is the column's
   * (NULL flags, halves of wide integers and the first eight bytes of strings among them), the rest as
   * comparers of two rows. Rows are sorted by the first level, then each run of equal rows by the next:
   * by radix where a run is long, by merging where it is short or compared.
   */

  private static final int RADIX_FROM = 32;
  private static final int JOIN_FROM = 1024;
  private static final int INSERTION_TO = 12;

  /** Candidates are looked for among so many times the rows that are wanted. */
  private static final int MAX_CANDIDATES = 8;

  /** One column of a sorting key. The vector is borrowed. */
  public record Key(FieldVector vector, DataType type, boolean descending) {}

  private interface Level {
    int compare(int a, int b);
  }

  private record Longs(long[] values) implements Level {
    @Override
    public int compare(int a, int b) {
      return Long.compare(values[a], values[b]);
    }
  }

  private final List<Level> levels;
  private int[] spareRows = new int[0];
  private final RadixSort radix = new RadixSort();

  private SortOrder(List<Level> levels) {
    this.levels = levels;
  }

  /** Row numbers in the order of the key; empty when the rows are in that order already. */
  public static Optional<int[]> permutation(List<Key> keys, int rows) {
    List<Level> levels = new ArrayList<>();
    for (Key key : keys) {
      levels.addAll(levels(key.vector(), TypeOperators.of(key.type()), rows, key.descending()));
    }
    // The sort is stable, so it can leave out the last levels if the rows come in their order.
    int needed = 0;
    while (needed < levels.size() && !sorted(levels.subList(needed, levels.size()), rows)) {
      needed++;
    }
    if (needed == 0) {
      return Optional.empty();
    }
    SortOrder order = new SortOrder(joined(levels.subList(0, needed), rows));
    int[] permutation = new int[rows];
    for (int i = 0; i < rows; i++) {
      permutation[i] = i;
    }
    order.sort(permutation, 0, rows, 0);
    return Optional.of(permutation);
  }

  /**
   * Rows, their numbers ascending, among which are the {@code limit} that come first in the order
   * of the key: few more, unless many are equal by what can be told quickly. Empty where that is no
   * gain.
   */
  public static Optional<int[]> candidates(List<Key> keys, int rows, long limit) {
    if (limit <= 0 || limit > rows / MAX_CANDIDATES) {
      return Optional.empty();
    }
    Candidates candidates = new Candidates(rows, (int) limit);
    for (Key key : keys) {
      for (Level level :
          levels(key.vector(), TypeOperators.of(key.type()), rows, key.descending())) {
        if (!(level instanceof Longs longs) || !candidates.narrow(longs.values())) {
          return candidates.found();
        }
      }
    }
    return candidates.found();
  }

  /** Compares two rows by a key: negative, 0 or positive. For checks; slow. */
  public static int compareRows(List<Key> keys, int a, int b) {
    for (Key key : keys) {
      int c = compareValues(key.vector(), a, key.vector(), b, key.type());
      if (c != 0) {
        return key.descending() ? -c : c;
      }
    }
    return 0;
  }

  /**
   * Joins the first levels into one of 32 bits, as far as the ranges of their values allow. One
   * radix sort then does the work of many short sorts. A level that fits only in part also stays.
   */
  private static List<Level> joined(List<Level> given, int rows) {
    List<Level> levels = new ArrayList<>(given);
    if (rows < JOIN_FROM
        || levels.size() < 2
        || !(levels.get(0) instanceof Longs first)
        || sorted(levels.subList(0, 1), rows)) {
      return levels;
    }
    long[] high = first.values();
    int room = Integer.SIZE - Range.of(high).bits();
    while (room > 0 && levels.size() > 1 && levels.get(1) instanceof Longs next) {
      Range range = Range.of(next.values());
      int taken = Math.min(room, range.bits());
      append(high, next.values(), range.least(), range.bits() - taken, taken);
      room -= taken;
      if (taken == range.bits()) {
        levels.remove(1);
      }
    }
    return levels;
  }

  /** Values lie less than 2^bits above the least. */
  private record Range(long least, int bits) {
    static Range of(long[] values) {
      long least = values[0];
      long greatest = least;
      for (long value : values) {
        least = Math.min(least, value);
        greatest = Math.max(greatest, value);
      }
      return new Range(least, Long.SIZE - Long.numberOfLeadingZeros(greatest - least));
    }
  }

  private static void append(long[] high, long[] low, long least, int dropped, int taken) {
    long base = high[0]; // only the differences count, and these do not overflow
    for (int row = 0; row < high.length; row++) {
      high[row] = (high[row] - base) << taken | (low[row] - least) >>> dropped;
    }
  }

  private static boolean sorted(List<Level> by, int rows) {
    Level[] levels = by.toArray(Level[]::new);
    for (int row = 1; row < rows; row++) {
      int c = 0;
      for (int i = 0; c == 0 && i < levels.length; i++) {
        c = levels[i].compare(row - 1, row);
      }
      if (c > 0) {
        return false;
      }
    }
    return true;
  }

  private void sort(int[] order, int from, int to, int depth) {
    if (to - from < 2 || depth == levels.size()) {
      return;
    }
    Level level = levels.get(depth);
    if (level instanceof Longs longs && to - from >= RADIX_FROM) {
      radix.sort(order, from, to, longs.values());
      if (depth + 1 < levels.size()) {
        BitSet ties = radix.ties();
        for (int first = ties.nextSetBit(0); first >= 0; ) {
          int last = ties.nextClearBit(first);
          sort(order, from + first, from + last + 1, depth + 1);
          first = ties.nextSetBit(last);
        }
      }
      return;
    }
    merge(order, from, to, level);
    if (depth + 1 == levels.size()) {
      return;
    }
    int start = from;
    for (int i = from + 1; i <= to; i++) {
      if (i == to || level.compare(order[start], order[i]) != 0) {
        sort(order, start, i, depth + 1);
        start = i;
      }
    }
  }

  private void merge(int[] order, int from, int to, Level level) {
    if (to - from <= INSERTION_TO) {
      for (int i = from + 1; i < to; i++) {
        int row = order[i];
        int j = i - 1;
        while (j >= from && level.compare(order[j], row) > 0) {
          order[j + 1] = order[j];
          j--;
        }
        order[j + 1] = row;
      }
      return;
    }
    int middle = (from + to) >>> 1;
    merge(order, from, middle, level);
    merge(order, middle, to, level);
    if (level.compare(order[middle - 1], order[middle]) <= 0) {
      return;
    }
    int left = middle - from;
    if (spareRows.length < left) {
      spareRows = new int[Math.max(left, Math.min(order.length / 2, 4 * left))];
    }
    System.arraycopy(order, from, spareRows, 0, left);
    int a = 0;
    int b = middle;
    int out = from;
    while (a < left && b < to) {
      if (level.compare(spareRows[a], order[b]) <= 0) {
        order[out++] = spareRows[a++];
      } else {
        order[out++] = order[b++];
      }
    }
    System.arraycopy(spareRows, a, order, out, left - a);
  }

  private static List<Level> levels(
      FieldVector vector, TypeOperators type, int rows, boolean descending) {
    if (vector instanceof NullVector) {
      return List.of(); // all rows are NULL
    }
    List<Level> levels = new ArrayList<>();
    if (type.nullable() && vector.getNullCount() > 0) {
      long[] flags = new long[rows];
      for (int row = 0; row < rows; row++) {
        flags[row] = vector.isNull(row) ? 1 : 0;
      }
      levels.add(longs(flags, descending));
    }
    Level compared =
        descending
            ? (a, b) -> type.compare(vector, b, vector, a)
            : (a, b) -> type.compare(vector, a, vector, b);
    levels.addAll(
        switch (type.representation()) {
          case SIGNED, UNSIGNED, BIT, FLOAT ->
              List.of(longs(zeroNulls(vector, type.sortKeys(vector, rows)), descending));
          case WIDE_SIGNED, WIDE_UNSIGNED -> words(vector, type, rows, descending);
          case BYTES -> {
            boolean whole = longest(vector, rows) < 8;
            Level prefixes = longs(prefixes(vector, rows, whole), descending);
            yield whole ? List.of(prefixes) : List.of(prefixes, compared);
          }
          case TUPLE -> elements(vector, type, rows, descending);
          case LIST, NONE, SEMI_STRUCTURED -> List.of(compared);
        });
    return levels;
  }

  private static List<Level> elements(
      FieldVector tuples, TypeOperators type, int rows, boolean descending) {
    List<Level> levels = new ArrayList<>();
    List<FieldVector> children = tuples.getChildrenFromFields();
    for (int i = 0; i < children.size(); i++) {
      levels.addAll(levels(children.get(i), type.children().get(i), rows, descending));
    }
    return levels;
  }

  /** The 64-bit words of wide integers, the highest first. */
  private static List<Level> words(
      FieldVector vector, TypeOperators type, int rows, boolean descending) {
    List<Level> levels = new ArrayList<>();
    boolean signed = type.representation() == Representation.WIDE_SIGNED;
    int stride = ((BaseFixedWidthVector) vector).getTypeWidth();
    long data = Vectors.data(vector);
    for (int at = type.widthBytes() - 8; at >= 0; at -= 8) {
      long flip = signed && levels.isEmpty() ? 0 : Long.MIN_VALUE;
      long[] words = new long[rows];
      for (int row = 0; row < rows; row++) {
        words[row] = Memory.getLong(data + (long) row * stride + at) ^ flip;
      }
      levels.add(longs(zeroNulls(vector, words), descending));
    }
    return levels;
  }

  private static Level longs(long[] values, boolean descending) {
    if (descending) {
      for (int i = 0; i < values.length; i++) {
        values[i] = ~values[i];
      }
    }
    return new Longs(values);
  }

  /** What lies under a NULL is anything; rows that are NULL are equal to each other. */
  private static long[] zeroNulls(FieldVector vector, long[] values) {
    if (vector.getField().isNullable() && vector.getNullCount() > 0) {
      for (int row = 0; row < values.length; row++) {
        if (vector.isNull(row)) {
          values[row] = 0;
        }
      }
    }
    return values;
  }

  private static int longest(FieldVector vector, int rows) {
    if (vector instanceof BaseFixedWidthVector fixed) {
      return fixed.getTypeWidth();
    }
    int longest = 0;
    for (int row = 0; row < rows; row++) {
      longest = Math.max(longest, ValueComparator.size(vector, row));
    }
    return longest;
  }

  /**
   * The first eight bytes of strings.
   *
   * @param whole whether none has more than seven: then the size stands in the eighth, and tells
   *     apart what differs in zero bytes at its end
   */
  static long[] prefixes(FieldVector vector, int rows, boolean whole) {
    long[] prefixes = new long[rows];
    boolean nulls = vector.getField().isNullable() && vector.getNullCount() > 0;
    long end = Vectors.data(vector) + vector.getDataBuffer().capacity();
    for (int row = 0; row < rows; row++) {
      if (nulls && vector.isNull(row)) {
        prefixes[row] = Long.MIN_VALUE;
        continue;
      }
      long at = ValueComparator.start(vector, row);
      int size = ValueComparator.size(vector, row);
      long prefix = 0;
      if (size >= 8) {
        prefix = Long.reverseBytes(Memory.getLong(at));
      } else if (at + 8 <= end) {
        prefix = Long.reverseBytes(Memory.getLong(at) & ((1L << (8 * size)) - 1));
      } else {
        for (int i = 0; i < size; i++) {
          prefix |= (Memory.getByte(at + i) & 0xFFL) << 56 - 8 * i;
        }
      }
      prefixes[row] = (whole ? prefix | size : prefix) ^ Long.MIN_VALUE;
    }
    return prefixes;
  }

  /** Compares two values of one type. A loop should resolve {@link TypeOperators} once instead. */
  public static int compareValues(FieldVector x, int a, FieldVector y, int b, DataType given) {
    return ValueComparator.compare(x, a, y, b, given);
  }
}
