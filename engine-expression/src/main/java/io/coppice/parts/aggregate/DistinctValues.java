package io.coppice.parts.aggregate;

import io.coppice.base.bytes.Memory;
import io.coppice.base.hash.Hash128Slot;
import io.coppice.base.hash.SipHash;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.values.KeyColumns;
import io.coppice.parts.aggregate.values.NumberVectors;
import io.coppice.parts.aggregate.values.RowHashes;
import io.coppice.parts.aggregate.values.TypePredicates;
import io.coppice.parts.column.Vectors;
import java.util.List;
import org.apache.arrow.vector.FieldVector;

/**
 * {@code uniqExact} of numbers and strings. A value is one or two words: its bytes where they fit,
 * else its SipHash of 128 bits, by which ClickHouse tells such values apart too.
 */
final class DistinctValues extends Aggregator {
  private final boolean several;
  private final int width;
  private final boolean wide;

  /** The type of the argument if it is one integer, and else null. */
  private final DataType integers;

  private final RowHashes hashes;
  private final Hash128Slot hash = new Hash128Slot();
  private final long[] low = new long[KeyColumns.BLOCK];
  private final long[] high;
  private final PairSet pairs;
  private Threads threads = Threads.NONE;

  DistinctValues(List<DataType> arguments) {
    super(PlainType.UINT64);
    this.several = arguments.size() > 1;
    this.width = arguments.get(0).widthBytes();
    this.wide = several || width <= 0 || width > 8;
    this.integers = !wide && TypePredicates.heldAsLongs(arguments.get(0)) ? arguments.get(0) : null;
    this.hashes = new RowHashes(arguments);
    this.high = wide ? new long[KeyColumns.BLOCK] : null;
    this.pairs = new PairSet(wide);
  }

  /** Whether values of a type can be counted so. */
  static boolean takes(DataType type) {
    return type == PlainType.STRING || type.widthBytes() > 0;
  }

  @Override
  void grow(int groups) {}

  @Override
  boolean ignoresRepeats() {
    return true;
  }

  @Override
  void take(List<BatchColumn> columns, int[] groups, int rows) {
    List<FieldVector> arguments = integers == null ? BatchColumn.vectors(columns) : null;
    FieldVector vector = integers == null ? arguments.get(0) : null;
    for (int first = 0; first < rows; first += KeyColumns.BLOCK) {
      int size = Math.min(KeyColumns.BLOCK, rows - first);
      if (integers != null) {
        columns.get(0).numbers(integers).read(first, low, size);
      } else if (!wide) {
        KeyColumns.words(vector, first, size, low);
      } else if (several) {
        hashed(arguments, groups, first, size);
      } else if (width > 0) {
        long at = Vectors.data(vector) + (long) first * width;
        long limit = KeyColumns.limit(vector);
        for (int i = 0; i < size; i++) {
          put(i, at + (long) i * width, width, limit);
        }
      } else {
        strings(vector, first, size);
      }
      pairs.add(low, high, size, groups, first);
    }
  }

  private void hashed(List<FieldVector> arguments, int[] groups, int first, int size) {
    for (int i = 0; i < size; i++) {
      if (groups[first + i] >= 0) {
        Hash128Slot found = hashes.exact(arguments, first + i);
        low[i] = found.low();
        high[i] = found.high();
      }
    }
  }

  private void strings(FieldVector vector, int first, int size) {
    long data = Vectors.data(vector);
    long limit = KeyColumns.limit(vector);
    long offsets = Vectors.offsets(vector) + first * 4L;
    int begin = Memory.getInt(offsets);
    for (int i = 0; i < size; i++) {
      int end = Memory.getInt(offsets + i * 4L + 4);
      put(i, data + begin, end - begin, limit);
      begin = end;
    }
  }

  /** Short strings have their length in the highest byte, and hashes have the highest bit set. */
  private void put(int i, long at, int size, long limit) {
    if (size < 16 || width == 16) {
      int part = Math.min(size, 8);
      low[i] = KeyColumns.word(at, part, limit);
      high[i] = KeyColumns.word(at + part, size - part, limit) | (size & 15L) << 56;
    } else {
      SipHash.hash128(at, size, hash);
      low[i] = hash.low();
      high[i] = hash.high() | Long.MIN_VALUE;
    }
  }

  @Override
  void absorb(Aggregator other, int[] groups) {
    pairs.add(((DistinctValues) other).pairs, groups);
  }

  @Override
  public void use(Threads given) {
    threads = given;
  }

  @Override
  public void compact() {
    pairs.compact(threads);
  }

  @Override
  public boolean clear() {
    pairs.clear();
    return true;
  }

  @Override
  public boolean ordered() {
    return false;
  }

  @Override
  public long heapBytes() {
    return pairs.heapBytes();
  }

  @Override
  void write(FieldVector to, int groups) {
    NumberVectors.write(pairs.counts(groups, threads), groups, to);
  }
}
