package io.coppice.expression.compare;

import io.coppice.base.bytes.Heap;
import io.coppice.base.table.TableHashes;
import io.coppice.expression.keys.KeyLookup;
import io.coppice.expression.scalar.Bits;
import io.coppice.expression.vector.Loops;
import io.coppice.expression.vector.NumberBuffer;
import io.coppice.expression.vector.ScratchArrays;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntBinaryOperator;

/**
 * Finds the first of each set of equal elements in arrays. All NULLs are equal, and floats are told
 * apart by their bits. Stateless.
 */
public final class DistinctElements {
  private DistinctElements() {}

  /** A flag for each element of packed arrays. */
  public static boolean[] first(Values.Lists lists, DataType type) {
    int[] firsts = firsts(lists, type);
    boolean[] flags = new boolean[lists.elements.size()];
    for (int j = 0; j < flags.length; j++) {
      flags[j] = firsts[j] == j;
    }
    return flags;
  }

  /** For each element of packed arrays, whether it begins a run of equal elements in its array. */
  public static boolean[] runStarts(Values.Lists lists, DataType type) {
    Values elements = lists.elements;
    boolean[] flags = new boolean[elements.size()];
    if (elements instanceof Values.Strings strings && elements.nulls() == null) {
      for (int j = 1; j < flags.length; j++) {
        flags[j] = equal(strings, j, j - 1) == 0;
      }
    } else {
      long[] codes = codes(lists, type);
      for (int j = 1; j < flags.length; j++) {
        flags[j] = (int) Bits.nonZero(codes[j] ^ codes[j - 1]) != 0;
      }
    }
    for (int row = 0; lists.offsets[row] < flags.length; row++) {
      flags[lists.offsets[row]] = true;
    }
    return flags;
  }

  /** A number for each element. Two of one array are equal if their elements are. */
  private static long[] codes(Values.Lists lists, DataType type) {
    return (lists.elements instanceof Values.Longs longs && longs.nulls() == null
            ? longs.buffer()
            : NumberBuffer.of(firsts(lists, type), lists.elements.size()))
        .asLongs();
  }

  /**
   * For each element of packed arrays, the place of the first in its array that equals it. {@link
   * ScratchArrays} may have lent the result.
   */
  public static int[] firsts(Values.Lists lists, DataType type) {
    Values elements = lists.elements;
    if (elements instanceof Values.Strings strings) {
      long[] hashes =
          Loops.rows(
                  strings.size(),
                  false,
                  PlainType.INT64,
                  j -> TableHashes.of(strings.bytes, strings.from(j), strings.to(j)))
              .buffer()
              .asLongs();
      return firsts(lists, hashes, (j, k) -> (int) equal(strings, j, k));
    }
    if (elements instanceof Values.Longs longs) {
      return firsts(lists, longs.buffer().asLongs(), null);
    }
    if (elements instanceof Values.Doubles) {
      return firsts(
          lists,
          Loops.ofDoubles(elements, PlainType.INT64, Double::doubleToRawLongBits)
              .buffer()
              .asLongs(),
          null);
    }
    if (elements instanceof Values.Tuples tuples && !tuples.elements.isEmpty()) {
      return ofTuples(lists, tuples, type.bare().children());
    }
    Object[] keys = new Object[elements.size()];
    Arrays.setAll(keys, j -> KeyLookup.key(elements, j, type));
    long[] hashes =
        Loops.rows(keys.length, false, PlainType.INT64, j -> keys[j].hashCode()).buffer().asLongs();
    return firsts(lists, hashes, (j, k) -> keys[j].equals(keys[k]) ? 1 : 0);
  }

  private static long equal(Values.Strings strings, int j, int k) {
    int[] ends = strings.offsets;
    return ComparisonLoops.equal(
        strings.bytes,
        ends[j],
        ends[j + 1] - ends[j],
        strings.bytes,
        ends[k],
        ends[k + 1] - ends[k]);
  }

  /**
   * Divides the sets by one element of the tuples after another. Here -0.0 is 0, and NaN is NaN.
   */
  private static int[] ofTuples(Values.Lists lists, Values.Tuples tuples, List<DataType> types) {
    int total = tuples.size();
    int[] firsts = null;
    for (int i = 0; i < types.size(); i++) {
      Values column = tuples.elements.get(i).full(total);
      if (column instanceof Values.Doubles) {
        column =
            Loops.ofDoubles(column, PlainType.INT64, x -> Double.doubleToLongBits(x + 0.0))
                .withNulls(column.nulls());
      }
      int[] own = firsts(new Values.Lists(lists.offsets, column, false, null), types.get(i).bare());
      int[] before = firsts == null ? own : firsts;
      firsts =
          firsts == null && tuples.nulls() == null
              ? own
              : firsts(
                  lists,
                  Loops.rows(total, false, PlainType.INT64, j -> (long) before[j] << 32 | own[j])
                      .buffer()
                      .asLongs(),
                  null);
    }
    return firsts;
  }

  /**
   * One hash table serves all arrays. It holds the places of elements, and those of earlier arrays
   * count as empty slots. A general table would have to be cleared for each array.
   *
   * @param equal of two elements with one hash; null if the hashes are the values
   */
  private static int[] firsts(Values.Lists lists, long[] hashes, IntBinaryOperator equal) {
    int[] offsets = lists.offsets;
    int longest = 0;
    for (int i = 1; i < offsets.length; i++) {
      longest = Math.max(longest, offsets[i] - offsets[i - 1]);
    }
    int bits = Math.min(30, Math.max(10, 33 - Integer.numberOfLeadingZeros(longest)));
    int[] table = Heap.ints(1 << bits);
    boolean[] nulls = lists.elements.nulls();
    int[] first = ScratchArrays.ints(offsets[offsets.length - 1]);
    for (int row = 0; row < offsets.length - 1; row++) {
      int from = offsets[row];
      int firstNull = -1;
      for (int j = from; j < offsets[row + 1]; j++) {
        if (nulls != null && nulls[j]) {
          firstNull = firstNull < 0 ? j : firstNull;
          first[j] = firstNull;
          continue;
        }
        long hash = hashes[j];
        int slot = (int) ((hash ^ hash >>> 29) * 0x9E3779B97F4A7C15L >>> (64 - bits));
        int found = table[slot] - 1;
        while (found >= from
            && (hashes[found] != hash || (equal != null && equal.applyAsInt(j, found) == 0))) {
          slot = (slot + 1) & (table.length - 1);
          found = table[slot] - 1;
        }
        first[j] = found < from ? j : found;
        table[slot] = first[j] + 1;
      }
    }
    return first;
  }
}
