package io.coppice.parts.write;

import io.coppice.base.bytes.Heap;
import io.coppice.base.bytes.Memory;
import io.coppice.base.check.Threshold;
import io.coppice.base.sort.MultiKeySort;
import io.coppice.base.sort.StringWords;
import io.coppice.language.type.DataType;
import io.coppice.parts.column.TypeOperators;
import io.coppice.parts.column.TypeOperators.Representation;
import io.coppice.parts.column.ValueComparator;
import io.coppice.parts.column.Vectors;
import java.util.ArrayList;
import java.util.Arrays;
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
   * (NULL flags, halves of wide integers and the first eight bytes of strings among them), longer strings as
   * sequences of words, and the rest as comparers of two rows. MultiKeySort sorts by these levels.
   */

  /** Candidates are looked for among so many times the rows that are wanted. */
  private static final int MAX_CANDIDATES = 8;

  /** One column of a sorting key. The vector is borrowed. */
  public record Key(FieldVector vector, DataType type, boolean descending) {}

  private interface Level extends MultiKeySort.Key {
    @Override
    int compare(int a, int b);
  }

  private record Longs(long[] values) implements Level {
    @Override
    public int compare(int a, int b) {
      return Long.compare(values[a], values[b]);
    }

    @Override
    public boolean hasWords(int level) {
      return true;
    }

    @Override
    public void words(int level, int[] rows, int from, int to, long[] words) {
      for (int i = from; i < to; i++) {
        words[i] = values[rows[i]];
      }
    }
  }

  /** Whole strings. The rows of one call are all NULL, or none is. */
  private static final class Strings implements Level {
    private final FieldVector vector;
    private final boolean nullable;
    private final StringWords strings;
    private final long direction;
    private final Level compared;

    Strings(FieldVector vector, TypeOperators type, boolean descending, Level compared) {
      this.vector = vector;
      this.nullable = type.nullable();
      this.strings =
          vector instanceof BaseFixedWidthVector fixed
              ? new StringWords(Vectors.data(vector), 0, fixed.getTypeWidth())
              : new StringWords(Vectors.data(vector), Vectors.offsets(vector), 0);
      this.direction = descending ? -1 : 0;
      this.compared = compared;
    }

    @Override
    public int compare(int a, int b) {
      return compared.compare(a, b);
    }

    @Override
    public boolean hasWords(int level) {
      return level < StringWords.MAX_LEVELS;
    }

    @Override
    public void words(int level, int[] rows, int from, int to, long[] words) {
      if (nullable && vector.isNull(rows[from])) {
        Arrays.fill(words, from, to, 0);
        return;
      }
      for (int i = from; i < to; i++) {
        words[i] = strings.word(level, rows[i]) ^ direction;
      }
    }

    @Override
    public boolean isLast(int level, long word) {
      return StringWords.isLast(word ^ direction);
    }

    @Override
    public int nextLevel(int level, int[] rows, int from, int to) {
      return strings.nextLevel(level, rows, from, to);
    }
  }

  private SortOrder() {}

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
    Level[] keyLevels = joined(levels.subList(0, needed), rows).toArray(Level[]::new);
    return Optional.of(MultiKeySort.permutation(keyLevels, rows));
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
    if (!Threshold.SORT_JOINED_KEY_ROWS.isReachedBy(rows)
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

  private static List<Level> levels(
      FieldVector vector, TypeOperators type, int rows, boolean descending) {
    if (vector instanceof NullVector) {
      return List.of(); // all rows are NULL
    }
    List<Level> levels = new ArrayList<>();
    if (type.nullable() && vector.getNullCount() > 0) {
      long[] flags = Heap.longs(rows);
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
            yield whole
                ? List.of(prefixes)
                : List.of(prefixes, new Strings(vector, type, descending, compared));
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
      long[] words = Heap.longs(rows);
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
    long[] prefixes = Heap.longs(rows);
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
