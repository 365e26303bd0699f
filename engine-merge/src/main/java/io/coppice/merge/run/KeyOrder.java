package io.coppice.merge.run;

import io.coppice.language.type.DataType;
import io.coppice.parts.column.SharedDictionaries;
import io.coppice.parts.column.TypeOperators;
import io.coppice.parts.column.TypeOperators.Representation;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.write.KeyLongs;
import io.coppice.parts.write.TableKeys;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.BaseFixedWidthVector;
import org.apache.arrow.vector.FieldVector;

/** Compares rows of chunks by the sorting key of a table. Immutable. */
final class KeyOrder {
  private final TableKeys keys;
  private final DataType[] types;
  private final TypeOperators[] operators;
  private final boolean[] descending;

  KeyOrder(TableDefinition table, TableKeys keys) {
    this.keys = keys;
    List<TableKeys.Key> sorting = keys.sorting();
    this.types = sorting.stream().map(k -> k.expression().type()).toArray(DataType[]::new);
    this.operators = Arrays.stream(types).map(TypeOperators::of).toArray(TypeOperators[]::new);
    this.descending = new boolean[types.length];
    for (int i = 0; i < types.length; i++) {
      descending[i] = table.descending().get(i);
    }
  }

  /** A chunk of columns, which it takes. */
  Chunk chunk(
      List<FieldVector> columns,
      int rows,
      List<SharedDictionaries> shared,
      BufferAllocator allocator) {
    return chunk(columns, rows, shared, false, allocator);
  }

  /** A chunk of columns that stay the caller's. */
  Chunk lent(
      List<FieldVector> columns,
      int rows,
      List<SharedDictionaries> shared,
      BufferAllocator allocator) {
    return chunk(columns, rows, shared, true, allocator);
  }

  private Chunk chunk(
      List<FieldVector> columns,
      int rows,
      List<SharedDictionaries> shared,
      boolean lent,
      BufferAllocator allocator) {
    TableKeys.Evaluated key = keys.evaluate(keys.sorting(), columns, rows, allocator);
    KeyLongs[] longs = new KeyLongs[types.length];
    for (int i = 0; i < types.length; i++) {
      longs[i] = KeyLongs.of(key.vectors().get(i), types[i], rows, descending[i]);
    }
    return new Chunk(columns, key, longs, joined(longs, key.vectors()), rows, shared, lent);
  }

  /** Joins narrow integers into one long, so that two longs decide more of a long key. */
  private List<KeyLongs> joined(KeyLongs[] longs, List<FieldVector> key) {
    if (longs.length <= 2) {
      return List.of(longs);
    }
    List<KeyLongs> joined = new ArrayList<>();
    int used = Long.SIZE;
    for (int i = 0; i < longs.length; i++) {
      int bits = bits(i, key.get(i));
      if (joined.size() <= 2 && used + bits < Long.SIZE) {
        long[] high = joined.remove(joined.size() - 1).values();
        joined.add(new KeyLongs(join(high, longs[i].values(), bits), true));
        used += bits;
      } else {
        joined.add(longs[i]);
        used = bits;
      }
    }
    return joined;
  }

  /** The longs of an element span at most 2 to this power. */
  private int bits(int element, FieldVector vector) {
    Representation representation = operators[element].representation();
    boolean integer =
        representation == Representation.SIGNED || representation == Representation.UNSIGNED;
    return integer && !operators[element].nullable()
        ? Byte.SIZE * ((BaseFixedWidthVector) vector).getTypeWidth()
        : Long.SIZE;
  }

  private static long[] join(long[] high, long[] low, int lowBits) {
    long[] both = new long[high.length];
    for (int row = 0; row < both.length; row++) {
      both[row] = (high[row] << lowBits) + low[row];
    }
    return both;
  }

  /** Negative, 0 or positive as row {@code x} of {@code a} comes before, with or behind. */
  int compare(Chunk a, int x, Chunk b, int y) {
    if (a.first(x) != b.first(y)) {
      return a.first(x) < b.first(y) ? -1 : 1;
    }
    if (a.second(x) != b.second(y)) {
      return a.second(x) < b.second(y) ? -1 : 1;
    }
    return compareRest(a, x, b, y);
  }

  /** As {@link #compare}, of rows whose first two longs are equal. */
  int compareRest(Chunk a, int x, Chunk b, int y) {
    return a.toldByTwo() ? 0 : compareAll(a, x, b, y);
  }

  private int compareAll(Chunk a, int x, Chunk b, int y) {
    long[][] left = a.longs();
    long[][] right = b.longs();
    for (int i = 0; i < left.length; i++) {
      long v = left[i][x];
      long w = right[i][y];
      if (v != w) {
        return v < w ? -1 : 1;
      }
      if (!a.exact()[i]) {
        int c = operators[i].compare(a.key().get(i), x, b.key().get(i), y);
        if (c != 0) {
          return descending[i] ? -c : c;
        }
      }
    }
    return 0;
  }

  /**
   * The first row from {@code from} on, of those before {@code to}, that comes behind row {@code y}
   * of {@code b}; {@code to} if there is none. Looks in steps that double.
   *
   * @param equalToo whether rows with an equal key count as behind
   */
  int firstBehind(Chunk a, int from, int to, Chunk b, int y, boolean equalToo) {
    int least = equalToo ? 0 : 1;
    int low = from;
    int step = 1;
    while (low + step - 1 < to && compare(a, low + step - 1, b, y) < least) {
      low += step;
      step *= 2;
    }
    int high = Math.min(to, low + step - 1);
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (compare(a, middle, b, y) < least) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }
}
