package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.hash.Hash128Slot;
import io.coppice.base.hash.SipHash;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.IndexedValues;
import io.coppice.expression.vector.RawBytes;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.set.NumberSets;
import io.coppice.parts.aggregate.values.NumberVectors;
import io.coppice.parts.aggregate.values.Results;
import io.coppice.parts.aggregate.values.RowHashes;
import io.coppice.parts.aggregate.values.RowsByGroup;
import io.coppice.parts.expression.Values;
import io.coppice.parts.state.StateLayout;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntFunction;
import java.util.function.ObjIntConsumer;

/**
 * States of {@code uniqExact}: a set of values for each group, or of their hashes where they are no
 * plain numbers.
 */
final class ExactSets extends Aggregator {
  private final List<DataType> arguments;
  private final boolean hashed;
  private final int width;
  private final RowHashes hashes;
  private final Hash128Slot hash = new Hash128Slot();
  private final NumberSets sets;
  private final long[] key;
  private int groupCount;
  private long[] longs = new long[0];
  private final RowsByGroup order = new RowsByGroup();

  ExactSets(List<DataType> arguments) {
    super(PlainType.UINT64);
    this.arguments = arguments;
    this.hashes = new RowHashes(arguments);
    this.hashed = hashed(arguments);
    this.width = keyBytes(arguments);
    this.key = new long[(width + 7) / 8];
    this.sets =
        new NumberSets(
            hashed ? NumberSets.Hashing.OWN : NumberSets.Hashing.CHECKSUM,
            width,
            hashed ? 8 : 16,
            false);
  }

  private static boolean hashed(List<DataType> arguments) {
    return arguments.size() > 1 || !StateLayout.keptInSets(arguments.get(0));
  }

  /** The size of a key in a state. */
  static int keyBytes(List<DataType> arguments) {
    return hashed(arguments) ? 16 : arguments.get(0).widthBytes();
  }

  @Override
  void grow(int groups) {
    sets.grow(groups);
    groupCount = Math.max(groupCount, groups);
  }

  @Override
  boolean ignoresRepeats() {
    return true;
  }

  @Override
  void take(List<BatchColumn> columns, int[] groups, int rows) {
    if (!hashed && width <= 8) {
      if (longs.length < rows) {
        longs = Heap.longs(rows);
      }
      NumberVectors.bits(columns.get(0), arguments.get(0), rows, longs);
      for (int i = 0, taken = order.sort(groups, rows, groupCount); i < taken; i++) {
        int row = order.row(i);
        sets.add(groups[row], longs[row]);
      }
    } else {
      ObjIntConsumer<long[]> keys = hashed ? hashesOf(columns) : wordsOf(columns.get(0));
      for (int row = 0; row < rows; row++) {
        if (groups[row] >= 0) {
          keys.accept(key, row);
          sets.add(groups[row], key, 0);
        }
      }
    }
  }

  /** Puts the words of a row's value into a key. */
  private ObjIntConsumer<long[]> wordsOf(BatchColumn column) {
    Values.Strings bytes = RawBytes.of(column.values(arguments.get(0)), arguments.get(0));
    return (to, row) -> Arrays.setAll(to, word -> RawBytes.word(bytes, row, word));
  }

  /** Puts the hash of a row into a key. That of one string is of its bytes alone. */
  private ObjIntConsumer<long[]> hashesOf(List<BatchColumn> columns) {
    IndexedValues only =
        columns.size() == 1 && arguments.get(0).widthBytes() == 0
            ? columns.get(0).indexedValues(arguments.get(0))
            : null;
    IntFunction<Hash128Slot> ofRow =
        only != null && only.values() instanceof Values.Strings strings
            ? row -> hash(strings, only.place(row))
            : hashes.exact(columns);
    return (to, row) -> {
      Hash128Slot found = ofRow.apply(row);
      to[0] = found.low();
      to[1] = found.high();
    };
  }

  private Hash128Slot hash(Values.Strings strings, int at) {
    SipHash.hash128(strings.bytes, strings.from(at), strings.length(at), hash);
    return hash;
  }

  @Override
  void absorb(Aggregator other, int[] groups) {
    for (int i = 0; i < groups.length; i++) {
      if (groups[i] >= 0) {
        sets.merge(groups[i], ((ExactSets) other).sets, i, Long.MAX_VALUE);
      }
    }
  }

  @Override
  void save(int group, ByteWriter to) {
    sets.save(group, to);
  }

  @Override
  void load(int group, ByteReader from) {
    sets.load(group, from, Long.MAX_VALUE);
  }

  @Override
  public boolean clear() {
    groupCount = 0;
    return sets.clear();
  }

  @Override
  public long heapBytes() {
    return sets.heapBytes();
  }

  @Override
  Values results(int groups) {
    long[] counts = Heap.longs(groups);
    for (int i = 0; i < groups; i++) {
      counts[i] = sets.size(i);
    }
    return Results.of(counts, groups, type());
  }
}
