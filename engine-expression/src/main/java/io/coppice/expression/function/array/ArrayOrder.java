package io.coppice.expression.function.array;

import io.coppice.base.bytes.Heap;
import io.coppice.base.bytes.Memory;
import io.coppice.expression.call.Call;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.compare.Comparisons;
import io.coppice.expression.scalar.Bits;
import io.coppice.expression.vector.Choices;
import io.coppice.expression.vector.DefaultValues;
import io.coppice.expression.vector.Loops;
import io.coppice.expression.vector.ScratchArrays;
import io.coppice.expression.vector.Selection;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import java.util.stream.IntStream;

/**
 * Sorts the elements of packed arrays, and finds their extremes. Equal elements keep their order.
 * NaN and then NULL come last in either direction. Stateless.
 */
public final class ArrayOrder {
  /** Up to here, an insertion sort is fastest. */
  private static final int SHORT = 12;

  /** Up to here, comparing all pairs without a branch is faster still. */
  private static final int MAX_COUNTED = 8;

  /** Two places below {@link #MAX_COUNTED} in 3 bits each. The pairs of short arrays come first. */
  private static final int[] PAIRS =
      IntStream.range(0, 64).filter(pair -> (pair & 7) < pair >> 3).toArray();

  private ArrayOrder() {}

  /** The arrays sorted by one key for each element. */
  public static Values.Lists sorted(
      Values.Lists lists, Values keys, DataType type, boolean descending) {
    int[] offsets = lists.offsets;
    int total = offsets[lists.size()];
    int[] places = Selection.fillWithAll(ScratchArrays.ints(total), total);
    Order order = new Order(keys, type, descending);
    int[] spare = null;
    for (int i = 0; i < lists.size(); i++) {
      int length = offsets[i + 1] - offsets[i];
      if (order.exact && length <= MAX_COUNTED) {
        order.count(places, offsets[i], offsets[i + 1]);
      } else {
        spare = spare == null && length > SHORT ? Heap.ints(total) : spare;
        order.sort(places, spare, offsets[i], offsets[i + 1]);
      }
    }
    return new Values.Lists(offsets, lists.elements.pick(places, total), false, null);
  }

  /** The element of each array that sorting would put first, or the default of its type. */
  static Resolved extreme(Call call, boolean descending) {
    DataType type = ArrayFunctions.onlyArray(call).element();
    Values filler = DefaultValues.of(type);
    return ArrayFunctions.ofArray(
        type,
        lists -> {
          Order order = new Order(lists.elements, type, descending);
          int[] offsets = lists.offsets;
          int[] best = new int[lists.size()];
          for (int i = 0; i < best.length; i++) {
            best[i] = offsets[i] == offsets[i + 1] ? -1 : order.first(offsets[i], offsets[i + 1]);
          }
          return Choices.pickOr(lists.elements, best, filler);
        });
  }

  /** Orders elements by a long each, and compares the values only where those may mislead. */
  private static final class Order {
    private final Values keys;
    private final DataType type;
    private final boolean descending;
    private final long[] ranks;

    /** Whether equal ranks mean equal keys. */
    private final boolean exact;

    Order(Values keys, DataType type, boolean descending) {
      this.keys = keys;
      this.type = type;
      this.descending = descending;
      this.exact =
          keys.nulls() == null
              && (keys instanceof Values.Longs
                  || keys instanceof Values.Doubles
                  || (byBytes(keys, type.bare()) && areShort((Values.Strings) keys)));
      Values all = ranks(keys, type.bare(), descending ? -1 : 0).withNulls(keys.nulls());
      this.ranks =
          ((Values.Longs)
                  Choices.replaceNulls(all, Values.Longs.constant(Long.MAX_VALUE), PlainType.INT64))
              .buffer()
              .asLongs();
    }

    private static boolean byBytes(Values keys, DataType type) {
      return keys instanceof Values.Strings && type != PlainType.UUID && !type.isSemiStructured();
    }

    private static boolean areShort(Values.Strings strings) {
      int lengthBits = 0;
      for (int j = 0; j < strings.size(); j++) {
        lengthBits |= strings.offsets[j + 1] - strings.offsets[j];
      }
      return lengthBits < Long.BYTES;
    }

    private static Values ranks(Values keys, DataType type, long reversed) {
      if (keys instanceof Values.Longs) {
        long flip = reversed ^ (type == PlainType.UINT64 ? Long.MIN_VALUE : 0);
        return flip == 0 ? keys : Loops.longs(keys, PlainType.INT64, x -> x ^ flip);
      }
      if (keys instanceof Values.Doubles) {
        return Loops.ofDoubles(
            keys,
            PlainType.INT64,
            x -> {
              long bits = Double.doubleToRawLongBits(x + 0.0);
              return Bits.select(Bits.nan(x), Long.MAX_VALUE, bits ^ bits >> 63 >>> 1 ^ reversed);
            });
      }
      if (byBytes(keys, type)) {
        Values.Strings strings = (Values.Strings) keys;
        return Loops.rows(
            keys.size(),
            false,
            PlainType.INT64,
            j -> beginning(strings, j) ^ Long.MIN_VALUE ^ reversed);
      }
      return new Values.Longs(Heap.longs(keys.size()));
    }

    /** The first seven bytes, the first one highest, and then the length up to 8. */
    private static long beginning(Values.Strings strings, int row) {
      int from = strings.offsets[row];
      int size = Math.min(8, strings.offsets[row + 1] - from);
      int length = Math.min(7, size);
      long word = 0;
      if (from >= 0 && from <= strings.bytes.length - 8) {
        word = Memory.getLong(strings.bytes, from) & ~(-1L << 8 * length);
      } else {
        for (int k = 0; k < length; k++) {
          word |= (strings.bytes[from + k] & 0xffL) << 8 * k;
        }
      }
      return Long.reverseBytes(word) | size;
    }

    /** 1 if an element comes before another. */
    long before(int a, int b) {
      return exact || ranks[a] != ranks[b] || a == b
          ? Bits.less(ranks[a], ranks[b])
          : order(keys, a, b, type, descending) >>> 31;
    }

    /** The place of the element that comes first, of at least one. */
    int first(int from, int to) {
      int best = from;
      if (!exact) {
        for (int j = from + 1; j < to; j++) {
          best = before(j, best) != 0 ? j : best;
        }
        return best;
      }
      long least = ranks[from];
      for (int j = from + 1; j < to; j++) {
        long less = Bits.less(ranks[j], least);
        best += (j - best) & -(int) less;
        least = Bits.select(less, ranks[j], least);
      }
      return best;
    }

    /** Sorts a few exact ranks by counting those before each. The counts are digits of 4 bits. */
    void count(int[] places, int from, int to) {
      int counts = 0;
      for (int pair = 0, pairs = (to - from) * (to - from - 1) >> 1; pair < pairs; pair++) {
        int later = PAIRS[pair] >> 3;
        int earlier = PAIRS[pair] & 7;
        int swapped = -(int) Bits.less(ranks[from + later], ranks[from + earlier]);
        counts += 1 << 4 * (later ^ (later ^ earlier) & swapped);
      }
      for (int i = from; i < to; i++, counts >>>= 4) {
        places[from + (counts & 15)] = i;
      }
    }

    void sort(int[] places, int[] spare, int from, int to) {
      if (to - from <= SHORT) {
        for (int i = from + 1; i < to; i++) {
          int moved = places[i];
          int j = i;
          for (; j > from && before(moved, places[j - 1]) != 0; j--) {
            places[j] = places[j - 1];
          }
          places[j] = moved;
        }
        return;
      }
      int middle = (from + to) >>> 1;
      sort(places, spare, from, middle);
      sort(places, spare, middle, to);
      System.arraycopy(places, from, spare, from, middle - from);
      int left = from;
      int right = middle;
      int at = from;
      while (left < middle && right < to) {
        int second = (int) before(places[right], spare[left]);
        places[at++] = (int) Bits.select(second, places[right], spare[left]);
        right += second;
        left += second ^ 1;
      }
      System.arraycopy(spare, left, places, at, middle - left);
    }
  }

  /** The order of two elements to sort by: NaN after numbers, NULL after all, either way. */
  private static int order(Values elements, int a, int b, DataType type, boolean descending) {
    int special = Integer.compare(special(elements, a), special(elements, b));
    if (special != 0 || special(elements, a) > 0) {
      return special;
    }
    int order = Comparisons.compare(elements, a, elements, b, type, descending ? -1 : 1);
    return descending ? -order : order;
  }

  private static int special(Values elements, int row) {
    boolean isNull = elements instanceof Values.Nothings || elements.isNull(row);
    return isNull ? 2 : Comparisons.nan(elements, row) ? 1 : 0;
  }
}
