package io.coppice.expression.keys;

import io.coppice.expression.vector.IndexedValues;
import io.coppice.expression.vector.NumberBuffer;
import io.coppice.expression.vector.NumberPicks;
import io.coppice.expression.vector.NumberRuns;
import io.coppice.expression.vector.WideIntegers;
import io.coppice.parts.expression.Values;
import java.util.Arrays;
import java.util.Objects;

/** Compares values as keys: NULL equals NULL, and floats are equal when their bits are. */
public final class RowEquality {
  private final long[] own = new long[RowHashes.BLOCK];
  private final long[] others = new long[RowHashes.BLOCK];
  private final int[] rows = new int[RowHashes.BLOCK];

  /** For blocks of rows. Confined to one thread. */
  RowEquality() {}

  /** Whether a row of some values equals a row of others of the same type. */
  public static boolean equal(Values x, int a, Values y, int b) {
    if (x.isNull(a) || y.isNull(b)) {
      return x.isNull(a) && y.isNull(b);
    }
    if (x instanceof Values.Longs longs) {
      return longs.buffer().get(a) == ((Values.Longs) y).buffer().get(b);
    }
    if (x instanceof Values.Strings left) {
      Values.Strings right = (Values.Strings) y;
      return Arrays.equals(
          left.bytes, left.from(a), left.to(a), right.bytes, right.from(b), right.to(b));
    }
    if (x instanceof Values.Doubles doubles) {
      return Double.doubleToRawLongBits(doubles.buffer().getDouble(a))
          == Double.doubleToRawLongBits(((Values.Doubles) y).buffer().getDouble(b));
    }
    if (x instanceof Values.Bigs bigs) {
      return equalBigs(bigs, a, (Values.Bigs) y, b);
    }
    return x instanceof Values.Lists lists
        ? equalLists(lists, a, (Values.Lists) y, b)
        : equalTuples((Values.Tuples) x, a, (Values.Tuples) y, b);
  }

  /** Whether each of rows [first, first + size) equals the row of {@code kept} that it names. */
  boolean allEqual(IndexedValues column, int first, int size, Values kept, int[] named) {
    Values values = column.values();
    if (values instanceof Values.Strings strings) {
      return allEqualStrings(strings, column, first, first + size, (Values.Strings) kept, named);
    }
    if ((!values.constant() || values.nulls() == null)
        && WideIntegers.narrowest(values) instanceof Values.Longs longs
        && readKept(kept, named, first, size)) {
      return allEqualNumbers(longs, column, first, size, kept.nulls(), named);
    }
    for (int row = first; row < first + size; row++) {
      if (!equal(values, column.place(row), kept, named[row])) {
        return false;
      }
    }
    return true;
  }

  /** Reads both ends of some kept strings, so that their cache misses overlap. */
  void readAhead(Values kept, int[] named, int first, int size) {
    if (kept instanceof Values.Strings strings && strings.bytes.length > 0) {
      byte[] bytes = strings.bytes;
      int[] offsets = strings.offsets;
      int last = bytes.length - 1;
      for (int i = 0; i < size; i++) {
        rows[i] = offsets[named[first + i]];
      }
      for (int i = 0; i < size; i++) {
        rows[i] =
            bytes[Math.min(last, rows[i])] + bytes[Math.min(last, offsets[named[first + i] + 1])];
      }
    }
  }

  /** Puts some kept integers into {@link #others}; false if one needs more than 64 bits. */
  private boolean readKept(Values kept, int[] named, int first, int size) {
    if (WideIntegers.narrowest(kept) instanceof Values.Longs longs) {
      read(longs.buffer(), named, first, size, others);
      return true;
    }
    long[] words = kept instanceof Values.Bigs bigs && bigs.hasWords() ? bigs.words() : null;
    long excess = 0;
    for (int i = 0; words != null && i < size; i++) {
      others[i] = words[2 * named[first + i]];
      excess |= words[2 * named[first + i] + 1] ^ (others[i] >> 63);
    }
    return words != null && excess == 0;
  }

  private boolean allEqualNumbers(
      Values.Longs numbers,
      IndexedValues column,
      int first,
      int size,
      boolean[] keptNulls,
      int[] named) {
    if (column.places() == null) {
      numbers.buffer().read(first, own, size);
    } else {
      read(numbers.buffer(), column.places(), first, size, own);
    }
    boolean[] nulls = numbers.nulls();
    if (nulls == null && keptNulls == null) {
      return Arrays.equals(own, 0, size, others, 0, size);
    }
    return allEqualOrNull(nulls, column, first, size, keptNulls, named);
  }

  private boolean allEqualOrNull(
      boolean[] nulls,
      IndexedValues column,
      int first,
      int size,
      boolean[] keptNulls,
      int[] named) {
    long differ = 0;
    for (int i = 0; i < size; i++) {
      long isNull = nulls != null && nulls[column.place(first + i)] ? 1 : 0;
      long wasNull = keptNulls != null && keptNulls[named[first + i]] ? 1 : 0;
      differ |= (isNull ^ wasNull) | ((own[i] ^ others[i]) & (isNull - 1));
    }
    return differ == 0;
  }

  private void read(NumberBuffer numbers, int[] places, int first, int size, long[] to) {
    System.arraycopy(places, first, rows, 0, size);
    NumberPicks.widen(numbers, rows, 0, size, to);
  }

  private static boolean allEqualStrings(
      Values.Strings strings,
      IndexedValues column,
      int from,
      int to,
      Values.Strings kept,
      int[] named) {
    boolean anyNull = strings.nulls() != null || kept.nulls() != null;
    byte[] bytes = Objects.requireNonNull(strings.bytes); // tells the JIT that it reads the heap
    byte[] theirs = Objects.requireNonNull(kept.bytes);
    long differ = 0;
    for (int row = from; row < to; row++) {
      int place = column.place(row);
      int group = named[row];
      if (anyNull && (strings.isNull(place) || kept.isNull(group))) {
        differ |= strings.isNull(place) == kept.isNull(group) ? 0 : 1;
        continue;
      }
      int begin = strings.offsets[place];
      int size = strings.offsets[place + 1] - begin;
      int other = kept.offsets[group];
      if (kept.offsets[group + 1] - other != size) {
        return false;
      }
      if (size <= 16 && begin <= bytes.length - 16 && other <= theirs.length - 16) {
        differ |=
            RowHashes.lowWord(bytes, begin, size) ^ RowHashes.lowWord(theirs, other, size)
                | RowHashes.highWord(bytes, begin, size) ^ RowHashes.highWord(theirs, other, size);
      } else if (!Arrays.equals(bytes, begin, begin + size, theirs, other, other + size)) {
        return false;
      }
    }
    return differ == 0;
  }

  /** How many of rows [first, first + most), one at least, are known to equal the first. */
  static int equalRows(IndexedValues column, int first, int most) {
    Values values = column.values();
    int end = first + most;
    if (values.constant()) {
      return most;
    }
    if (column.places() != null) {
      return found(
          Arrays.mismatch(column.places(), first, end - 1, column.places(), first + 1, end), most);
    }
    int rows =
        values instanceof Values.Longs longs
            ? found(NumberRuns.equalToNext(longs.buffer(), first, end), most)
            : values instanceof Values.Strings strings ? equalStrings(strings, first, most) : 1;
    boolean[] nulls = values.nulls();
    return nulls == null
        ? rows
        : found(
            Arrays.mismatch(nulls, first, first + rows - 1, nulls, first + 1, first + rows), rows);
  }

  private static int found(int mismatch, int most) {
    return mismatch < 0 ? most : mismatch + 1;
  }

  private static int equalStrings(Values.Strings strings, int first, int most) {
    int[] offsets = strings.offsets;
    int begin = offsets[first];
    int size = offsets[first + 1] - begin;
    int end = offsets[first + most];
    int mismatch =
        Arrays.mismatch(strings.bytes, begin, end - size, strings.bytes, begin + size, end);
    int repeats = mismatch < 0 ? most : Math.min(most, 1 + mismatch / size);
    int rows = 1;
    while (rows < repeats && offsets[first + rows + 1] - offsets[first + rows] == size) {
      rows++;
    }
    return rows;
  }

  private static boolean equalBigs(Values.Bigs x, int a, Values.Bigs y, int b) {
    for (int index = 0; index < 4; index++) {
      if (x.word(a, index) != y.word(b, index)) {
        return false;
      }
    }
    return true;
  }

  private static boolean equalLists(Values.Lists x, int a, Values.Lists y, int b) {
    int size = x.length(a);
    boolean equal = size == y.length(b);
    for (int i = 0; equal && i < size; i++) {
      equal = equal(x.elements, x.from(a) + i, y.elements, y.from(b) + i);
    }
    return equal;
  }

  private static boolean equalTuples(Values.Tuples x, int a, Values.Tuples y, int b) {
    for (int i = 0; i < x.elements.size(); i++) {
      if (!equal(x.elements.get(i), x.at(a), y.elements.get(i), y.at(b))) {
        return false;
      }
    }
    return true;
  }
}
