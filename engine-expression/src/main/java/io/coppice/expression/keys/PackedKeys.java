package io.coppice.expression.keys;

import io.coppice.expression.vector.Bounds;
import io.coppice.expression.vector.IndexedValues;
import io.coppice.expression.vector.NumberBuffer;
import io.coppice.expression.vector.NumberPicks;
import io.coppice.expression.vector.RawBytes;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * The keys of rows as single longs, where they fit. A number takes the bits of its distance from a
 * base, and one more if it may be NULL. Short strings follow, each behind three bits of its length.
 * Different keys have different longs. Confined to one thread.
 */
final class PackedKeys {
  private static final int LENGTH_BITS = 3;

  /** A number gets at least so many bits beyond its need, if they are there. */
  private static final int SPARE_BITS = 3;

  private final List<Key> numbers = new ArrayList<>();
  private final List<Key> strings = new ArrayList<>();
  private final long[] packed = new long[RowHashes.BLOCK];
  private final long[] words = new long[RowHashes.BLOCK];
  private final int[] places = new int[RowHashes.BLOCK];

  /** The bits that are taken in each row; null without strings. */
  private int[] used;

  /** The bits that NULLs and the lengths of strings take. */
  private int fixedBits;

  private boolean numbersFit = true;

  /** Whether the only key needs all 64 bits, and so gets a bit for NULL only when one may come. */
  private boolean awaitsNull;

  private static final class Key {
    final int index;
    final DataType type;
    final int typeBits;
    boolean nullable;
    long base;
    int bits;

    Key(int index, DataType declared) {
      this.index = index;
      this.type = declared.bare();
      this.nullable = declared.withoutLowCardinality().nullable();
      this.typeBits = Byte.SIZE * type.widthBytes();
    }
  }

  private PackedKeys() {}

  /** The packing of keys of these types; null if one is neither a String nor fits a long. */
  static PackedKeys of(List<DataType> types) {
    PackedKeys all = new PackedKeys();
    for (int i = 0; i < types.size(); i++) {
      Key key = new Key(i, types.get(i));
      if (key.type == PlainType.STRING) {
        all.strings.add(key);
        all.fixedBits += LENGTH_BITS;
      } else if (key.typeBits > 0 && key.typeBits <= Long.SIZE && !key.type.isContainer()) {
        all.numbers.add(key);
      } else {
        return null;
      }
      all.fixedBits += key.nullable ? 1 : 0;
    }
    if (types.size() == 1 && all.fixedBits == 1 && all.numbers.get(0).typeBits == Long.SIZE) {
      all.awaitsNull = true;
      all.numbers.get(0).nullable = false;
      all.fixedBits = 0;
    }
    if (all.numbers.size() == 1
        && all.numbers.get(0).typeBits + all.fixedBits <= Long.SIZE
        && all.strings.isEmpty()) {
      all.numbers.get(0).bits = all.numbers.get(0).typeBits;
    }
    all.used = all.strings.isEmpty() ? null : new int[RowHashes.BLOCK];
    return all.fixedBits <= Long.SIZE ? all : null;
  }

  /** The keys of a block of rows, in an array that is used again; null if one does not fit. */
  long[] pack(List<IndexedValues> keys, int first, int size) {
    if (awaitsNull && keys.get(0).values().nulls() != null) {
      awaitsNull = false;
      numbers.get(0).nullable = true;
      fixedBits = 1;
      numbersFit = false;
      return null;
    }
    if (keys.size() == 1 && fixedBits == 0) {
      read(numbers.get(0), keys.get(0), first, size, packed);
      return cut(packed, size, numbers.get(0).typeBits);
    }
    Arrays.fill(packed, 0, size, 0);
    int shift = 0;
    for (Key key : numbers) {
      read(key, keys.get(key.index), first, size, words);
      if (key.nullable) {
        addNulls(key, keys.get(key.index), first, size, shift++);
      }
      numbersFit = addNumbers(key, size, shift);
      if (!numbersFit) {
        return null;
      }
      shift += key.bits;
    }
    for (Key key : strings) {
      if (key.nullable) {
        addNulls(key, keys.get(key.index), first, size, shift++);
      }
    }
    if (used != null) {
      Arrays.fill(used, 0, size, shift);
    }
    for (Key key : strings) {
      if (!addStrings(keys.get(key.index), first, size)) {
        return null;
      }
    }
    return packed;
  }

  private static long[] cut(long[] values, int size, int bits) {
    long mask = mask(bits);
    for (int i = 0; mask != -1 && i < size; i++) {
      values[i] &= mask;
    }
    return values;
  }

  private static long mask(int bits) {
    return bits == 0 ? 0 : -1L >>> Long.SIZE - bits;
  }

  /** A word for each value: an integer itself, and else its bits. */
  private void read(Key key, IndexedValues column, int first, int size, long[] to) {
    Values values = column.values();
    if (values instanceof Values.Longs longs && column.places() == null) {
      longs.buffer().read(first, to, size);
    } else if (values instanceof Values.Longs longs) {
      System.arraycopy(column.places(), first, places, 0, size);
      NumberPicks.widen(longs.buffer(), places, 0, size, to);
    } else if (values instanceof Values.Doubles doubles) {
      readFloats(doubles.buffer(), column, key.typeBits, first, size, to);
    } else if (values instanceof Values.Strings fixed) {
      for (int i = 0; i < size; i++) {
        to[i] = RawBytes.word(fixed, column.place(first + i), 0);
      }
    }
  }

  private static void readFloats(
      NumberBuffer floats, IndexedValues column, int bits, int first, int size, long[] to) {
    for (int i = 0; i < size; i++) {
      double value = floats.getDouble(column.place(first + i));
      to[i] =
          bits == Long.SIZE
              ? Double.doubleToRawLongBits(value)
              : Float.floatToRawIntBits((float) value) >> Integer.SIZE - bits;
    }
  }

  /** Sets the bit of each NULL, whose word becomes the base. */
  private void addNulls(Key key, IndexedValues column, int first, int size, int shift) {
    boolean[] nulls = column.values().nulls();
    for (int i = 0; nulls != null && i < size; i++) {
      long isNull = nulls[column.place(first + i)] ? 1 : 0;
      packed[i] |= isNull << shift;
      words[i] += key.base - words[i] & -isNull;
    }
  }

  /** Whether all fit. */
  private boolean addNumbers(Key key, int size, int shift) {
    long[] from = words;
    long[] to = packed;
    long base = key.base;
    long mask = mask(key.bits);
    long all = 0;
    for (int i = 0; i < size; i++) {
      long distance = from[i] - base;
      all |= distance;
      to[i] |= (distance & mask) << shift;
    }
    return key.bits == key.typeBits || (all & ~mask) == 0;
  }

  /** Whether all fit. */
  private boolean addStrings(IndexedValues column, int first, int size) {
    if (!(column.values() instanceof Values.Strings values)) { // all are NULL
      return addStrings(new IndexedValues(Values.Strings.constant(new byte[0]), null), first, size);
    }
    byte[] bytes = values.bytes;
    int[] offsets = values.offsets;
    boolean[] nulls = values.nulls();
    long[] to = packed;
    int[] taken = used;
    for (int i = 0; i < size; i++) {
      int row = column.place(first + i);
      int begin = offsets[row];
      int length = nulls != null && nulls[row] ? 0 : offsets[row + 1] - begin;
      int shift = taken[i];
      int next = shift + LENGTH_BITS + Byte.SIZE * length;
      if (length > 7 || next > Long.SIZE) {
        return false;
      }
      to[i] |= (RawBytes.word(bytes, begin, begin + length) << LENGTH_BITS | length) << shift;
      taken[i] = next;
    }
    return true;
  }

  /**
   * After a block did not fit, gives the numbers the bits that it and the known keys need. The
   * longs of all keys change. It is false if that does not help.
   */
  boolean widen(
      List<IndexedValues> known, int count, List<IndexedValues> keys, int first, int size) {
    if (numbersFit) {
      return false;
    }
    Bounds[] bounds = new Bounds[numbers.size()];
    int needed = fixedBits;
    for (int i = 0; i < bounds.length; i++) {
      Key key = numbers.get(i);
      Bounds all = bounds(key, keys.get(key.index), first, size, null);
      for (int row = 0; row < count; row += RowHashes.BLOCK) {
        all = bounds(key, known.get(key.index), row, Math.min(RowHashes.BLOCK, count - row), all);
      }
      bounds[i] = all == null ? new Bounds(0, 0) : all;
      key.bits =
          Math.min(
              key.typeBits,
              Long.SIZE - Long.numberOfLeadingZeros(bounds[i].max() - bounds[i].min()));
      needed += key.bits;
    }
    if (needed > Long.SIZE) {
      return false;
    }
    // A table of 32-bit keys is half as large. Strings get what the numbers do not need.
    int modest = needed + SPARE_BITS * bounds.length;
    int total =
        !strings.isEmpty()
            ? Math.min(modest, Long.SIZE)
            : modest <= Integer.SIZE ? Integer.SIZE : Long.SIZE;
    share(total - needed);
    for (int i = 0; i < bounds.length; i++) {
      Key key = numbers.get(i);
      long room = mask(key.bits) - (bounds[i].max() - bounds[i].min());
      key.base = bounds[i].min() - (room >>> 2); // keys grow more often than they fall
    }
    return true;
  }

  /** Hands spare bits out in turn. */
  private void share(int spareBits) {
    int left = spareBits;
    for (int round = 0; round < spareBits && left > 0; round++) {
      for (Key key : numbers) {
        if (left > 0 && key.bits < key.typeBits) {
          key.bits++;
          left--;
        }
      }
    }
  }

  /** Widens bounds, or null, by the words of a block that are not NULL. */
  private Bounds bounds(Key key, IndexedValues column, int first, int size, Bounds others) {
    read(key, column, first, size, words);
    long min = others == null ? Long.MAX_VALUE : others.min();
    long max = others == null ? Long.MIN_VALUE : others.max();
    boolean[] nulls = column.values().nulls();
    for (int i = 0; i < size; i++) {
      if (nulls == null || !nulls[column.place(first + i)]) {
        min = Math.min(min, words[i]);
        max = Math.max(max, words[i]);
      }
    }
    return min > max ? null : new Bounds(min, max);
  }
}
