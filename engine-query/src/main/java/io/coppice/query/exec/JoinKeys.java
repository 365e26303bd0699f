package io.coppice.query.exec;

import io.coppice.expression.keys.RowEquality;
import io.coppice.expression.keys.RowHashes;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.IndexedValues;
import io.coppice.expression.vector.NullFlags;
import io.coppice.language.type.DataType;
import io.coppice.parts.aggregate.values.TypePredicates;
import io.coppice.parts.expression.Values;
import java.util.ArrayList;
import java.util.List;

/**
 * The join keys of some rows; valid while their columns are. Each row has a word: its keys side by
 * side if they are integers that fit, and else their hash. Floats are equal when their bits are.
 * Any thread may read it.
 */
final class JoinKeys {
  /** The most rows that {@link RowHashes} takes at once. */
  static final int BLOCK = RowHashes.BLOCK;

  private final List<IndexedValues> keys = new ArrayList<>();

  /** The bits of each key in a word; null if words are hashes. */
  private final int[] bits;

  /** The rows that match nothing, because of a NULL; or null. */
  private final boolean[] absent;

  /**
   * @param types of the keys
   * @param nullSafe for each key, whether NULL equals NULL
   * @param bits as {@link #bitsOf} gives them for the keys of the build side
   */
  JoinKeys(List<BatchColumn> columns, List<DataType> types, List<Boolean> nullSafe, int[] bits) {
    boolean[] missing = null;
    for (int key = 0; key < columns.size(); key++) {
      BatchColumn column = columns.get(key);
      DataType type = types.get(key);
      keys.add(
          bits == null ? column.indexedValues(type) : new IndexedValues(column.values(type), null));
      missing =
          nullSafe.get(key) || !type.withoutLowCardinality().nullable()
              ? missing
              : NullFlags.either(missing, column.nulls());
    }
    this.bits = bits;
    this.absent = missing;
  }

  /** The bits of each key in an exact word; null if the keys need a hash. */
  static int[] bitsOf(List<DataType> types, List<Boolean> nullSafe) {
    int[] bits = new int[types.size()];
    int sum = 0;
    for (int i = 0; i < bits.length; i++) {
      if (!TypePredicates.heldAsLongs(types.get(i))) {
        return null;
      }
      bits[i] = Byte.SIZE * types.get(i).bare().widthBytes();
      sum += bits[i];
    }
    return sum <= Long.SIZE && !nullSafe.contains(true) ? bits : null;
  }

  /** The keys of the build side of a join. They stay valid while the memory is not released. */
  static JoinKeys ofRight(JoinSpec spec, Block rows, BatchMemory memory) {
    List<DataType> types = rightTypes(spec);
    return new JoinKeys(
        spec.keys().stream().map(key -> rows.open(key.right(), memory)).toList(),
        types,
        spec.nullSafe(),
        bitsOf(types, spec.nullSafe()));
  }

  /** The keys of rows of the other side. */
  static JoinKeys ofLeft(JoinSpec spec, List<BatchColumn> keys) {
    return new JoinKeys(
        keys,
        spec.keys().stream().map(key -> key.left().type()).toList(),
        spec.nullSafe(),
        bitsOf(rightTypes(spec), spec.nullSafe()));
  }

  static List<DataType> rightTypes(JoinSpec spec) {
    return spec.keys().stream().map(key -> spec.stored().get(key.right()).type()).toList();
  }

  /** Whether equal words mean equal keys. */
  boolean exact() {
    return bits != null;
  }

  /** Whether some row may be {@link #absent}. */
  boolean anyAbsent() {
    return absent != null;
  }

  /** Whether a row matches nothing. */
  boolean absent(int row) {
    return absent != null && absent[row];
  }

  /** The words of at most {@link #BLOCK} rows, in the given array or in that of the hashes. */
  long[] words(int first, int size, RowHashes hashes, long[] to) {
    if (bits == null) {
      return hashes.of(keys, first, size);
    }
    read(0, first, size, to);
    long[] later = bits.length > 1 ? new long[size] : null;
    for (int key = 1; key < bits.length; key++) {
      read(key, first, size, later);
      int shift = bits[key];
      long mask = -1L >>> Long.SIZE - shift;
      for (int i = 0; i < size; i++) {
        to[i] = to[i] << shift | later[i] & mask;
      }
    }
    return to;
  }

  /** A key of the type Nothing has no integers, and all its rows are absent. */
  private void read(int key, int first, int size, long[] to) {
    if (keys.get(key).values() instanceof Values.Longs longs) {
      longs.buffer().read(first, to, size);
    }
  }

  /** Whether a row has the keys of one of other rows. Neither row is absent. */
  boolean equal(int row, JoinKeys other, int otherRow) {
    for (int key = 0; key < keys.size(); key++) {
      IndexedValues own = keys.get(key);
      IndexedValues theirs = other.keys.get(key);
      if (!RowEquality.equal(
          own.values(), own.place(row), theirs.values(), theirs.place(otherRow))) {
        return false;
      }
    }
    return true;
  }
}
