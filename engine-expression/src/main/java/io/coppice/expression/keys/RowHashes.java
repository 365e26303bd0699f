package io.coppice.expression.keys;

import io.coppice.base.bytes.Heap;
import io.coppice.base.bytes.Memory;
import io.coppice.expression.scalar.ByteScans;
import io.coppice.expression.vector.IndexedValues;
import io.coppice.expression.vector.NotInlined;
import io.coppice.expression.vector.WideIntegers;
import io.coppice.parts.expression.Values;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;

/**
 * 64-bit hashes of the keys of rows, column by column. Keys that are equal by {@link RowEquality}
 * have equal hashes, in whatever form they come. The hashes are none of ClickHouse's, and are never
 * stored. Confined to one thread.
 */
public final class RowHashes {
  /** The most rows that are hashed at once. Their hashes stay in the first-level cache. */
  public static final int BLOCK = 1024;

  private static final long A = 0xA0761D6478BD642FL;
  private static final long B = 0xE7037ED1A0B428DBL;
  private static final long C = 0x8EBC6AF09C88C6E3L;
  private static final long OF_NULL = 0x589965CC75374CC3L;

  /** At 8 + n, a mask of the lowest n bytes of a word. */
  private static final long[] MASKS =
      IntStream.rangeClosed(-8, 16).mapToLong(n -> ByteScans.mask(Math.max(0, n))).toArray();

  /** Never changed. */
  private static final long[] ZEROS = new long[BLOCK];

  private final long[] hashes = new long[BLOCK];
  private final long[] column = new long[BLOCK];

  /** For each key, the last small dictionary and the digests of its values. */
  private final Map<Integer, Digested> dictionaries = new HashMap<>();

  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Digested(Values dictionary, long[] digests) {}

  /** Whether a wide integer that fits into 64 bits is hashed as a narrow one, which is quicker. */
  private boolean narrows = true;

  /** Hashes that decide an order of rows, and so must stay the same in every release. */
  public static RowHashes stable() {
    RowHashes stable = new RowHashes();
    stable.narrows = false;
    return stable;
  }

  /**
   * Tells each row's partition, which has nothing to do with its slot in a table.
   *
   * @param bits there are two to the power of this many partitions, two at least
   */
  public void partitions(List<IndexedValues> keys, int rows, int bits, int[] to) {
    if (keys.isEmpty()) {
      Arrays.fill(to, 0, rows, 0);
      return;
    }
    for (int first = 0; first < rows; first += BLOCK) {
      int size = Math.min(BLOCK, rows - first);
      // The last key is combined on the way, which spares a single key all other passes.
      int last = keys.size() - 1;
      long[] before = last > 0 ? of(keys.subList(0, last), first, size) : ZEROS;
      long[] one = column;
      digest(last, keys.get(last), first, size);
      putPartitions(before, one, size, bits, to, first);
    }
  }

  private static void putPartitions(
      long[] before, long[] one, int size, int bits, int[] to, int first) {
    for (int i = 0; i < size; i++) {
      to[first + i] = (int) (combine(before[i], one[i]) * B >>> 64 - bits);
    }
  }

  /** The hashes of at most {@link #BLOCK} rows, in an array that the next call uses again. */
  public long[] of(List<IndexedValues> keys, int first, int size) {
    long[] all = hashes;
    long[] one = column;
    Arrays.fill(all, 0, size, 0);
    for (int key = 0; key < keys.size(); key++) {
      digest(key, keys.get(key), first, size);
      combine(all, one, size);
    }
    return all;
  }

  private static void combine(long[] all, long[] one, int size) {
    for (int i = 0; i < size; i++) {
      all[i] = combine(all[i], one[i]);
    }
  }

  private static long combine(long hash, long digest) {
    long h = (hash ^ digest) * C;
    return h ^ h >>> 32;
  }

  private void digest(int key, IndexedValues of, int first, int size) {
    NotInlined.run(() -> digestColumn(key, of, first, size));
  }

  private void digestColumn(int key, IndexedValues of, int first, int size) {
    Values values = of.values();
    int[] places = of.places();
    long[] to = column;
    if (values.constant()) {
      Arrays.fill(to, 0, size, digest(values, 0));
    } else if (places == null) {
      digestRange(values, first, size, to);
    } else if (of.repeatIn(places.length)) {
      long[] known = digests(key, values);
      lookUp(known, places, first, size, to);
    } else {
      digestEach(values, places, first, size, to);
    }
  }

  private void digestEach(Values values, int[] places, int first, int size, long[] to) {
    for (int i = 0; i < size; i++) {
      to[i] = digest(values, places[first + i]);
    }
  }

  private static void lookUp(long[] known, int[] places, int first, int size, long[] to) {
    for (int i = 0; i < size; i++) {
      to[i] = known[places[first + i]];
    }
  }

  private long[] digests(int key, Values dictionary) {
    Digested known = dictionaries.get(key);
    if (known == null || !known.dictionary.equals(dictionary)) {
      known = new Digested(dictionary, Heap.longs(dictionary.size()));
      digestRange(dictionary, 0, dictionary.size(), known.digests);
      dictionaries.put(key, known);
    }
    return known.digests;
  }

  private void digestRange(Values values, int first, int size, long[] to) {
    if ((narrows ? WideIntegers.narrowest(values) : values) instanceof Values.Longs longs) {
      longs.buffer().read(first, to, size);
    } else if (values instanceof Values.Strings strings) {
      digestStrings(strings.bytes, strings.offsets, first, size, to);
    } else {
      for (int i = 0; i < size; i++) {
        to[i] = digest(values, first + i);
      }
      return;
    }
    boolean[] nulls = values.nulls();
    digestNulls(nulls, first, size, to);
  }

  private static void digestNulls(boolean[] nulls, int first, int size, long[] to) {
    for (int i = 0; nulls != null && i < size; i++) {
      to[i] = nulls[first + i] ? OF_NULL : to[i];
    }
  }

  private static void digestStrings(byte[] bytes, int[] offsets, int first, int size, long[] to) {
    int lastShort = bytes.length - 16;
    for (int i = 0; i < size; i++) {
      int from = offsets[first + i];
      int length = offsets[first + i + 1] - from;
      to[i] =
          (from | length | 16 - length | lastShort - from) >= 0
              ? fold(
                  lowWord(bytes, from, length) ^ A, highWord(bytes, from, length) ^ length * C + B)
              : digest(bytes, from, length);
    }
  }

  /** The first word of a string of up to 16 bytes, of which 16 may be read. */
  static long lowWord(byte[] bytes, int from, int size) {
    return Memory.getLong(bytes, from) & MASKS[Long.BYTES + size];
  }

  /** The second word of such a string. */
  static long highWord(byte[] bytes, int from, int size) {
    return Memory.getLong(bytes, from + Long.BYTES) & MASKS[size];
  }

  /** A word for one value. An integer of up to 64 bits is its own. */
  private long digest(Values values, int row) {
    if (values.isNull(row)) {
      return OF_NULL;
    }
    if (values instanceof Values.Longs longs) {
      return longs.buffer().get(row);
    }
    if (values instanceof Values.Strings strings) {
      return digest(strings.bytes, strings.from(row), strings.length(row));
    }
    if (values instanceof Values.Doubles doubles) {
      return Long.reverseBytes(Double.doubleToRawLongBits(doubles.buffer().getDouble(row)));
    }
    if (values instanceof Values.Bigs bigs) {
      long sign = bigs.word(row, 0) >> 63;
      if (narrows
          && bigs.word(row, 1) == sign
          && bigs.word(row, 2) == sign
          && bigs.word(row, 3) == sign) {
        return bigs.word(row, 0);
      }
      long low = fold(bigs.word(row, 0) ^ A, bigs.word(row, 1) ^ B);
      return combine(combine(low, bigs.word(row, 2)), bigs.word(row, 3));
    }
    long hash = B;
    if (values instanceof Values.Lists lists) {
      for (int i = lists.from(row), end = i + lists.length(row); i < end; i++) {
        hash = combine(hash, digest(lists.elements, i));
      }
      return hash;
    }
    for (Values element : ((Values.Tuples) values).elements) {
      hash = combine(hash, digest(element, values.at(row)));
    }
    return hash;
  }

  private static long digest(byte[] bytes, int from, int size) {
    Objects.checkFromIndexSize(from, size, bytes.length);
    long h = size * C + B;
    if (size <= 16) {
      int low = Math.min(size, 8);
      return fold(word(bytes, from, low) ^ A, word(bytes, from + low, size - low) ^ h);
    }
    int last = from + size - 16;
    for (int next = from; next < last; next += 16) {
      h = fold(Memory.getLong(bytes, next) ^ A, Memory.getLong(bytes, next + 8) ^ h);
    }
    return fold(Memory.getLong(bytes, last) ^ A, Memory.getLong(bytes, last + 8) ^ h);
  }

  /** Up to eight bytes as a number. */
  private static long word(byte[] bytes, int from, int size) {
    if (from <= bytes.length - Long.BYTES) {
      // Two shifts, as one by 64 bits would shift nothing.
      return Memory.getLong(bytes, from) & (1L << 4 * size << 4 * size) - 1;
    }
    long value = 0;
    for (int i = 0; i < size; i++) {
      value |= (bytes[from + i] & 0xFFL) << 8 * i;
    }
    return value;
  }

  /** The two halves of a product of 128 bits, one over the other. */
  private static long fold(long a, long b) {
    return a * b ^ Math.multiplyHigh(a, b);
  }
}
