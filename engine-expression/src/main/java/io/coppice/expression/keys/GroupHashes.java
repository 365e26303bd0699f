package io.coppice.expression.keys;

import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.IndexedValues;
import io.coppice.expression.vector.RawBytes;
import io.coppice.expression.vector.TextLoops;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import java.util.ArrayList;
import java.util.List;

/**
 * The hashes by which groups are put into partitions. Many groups come in the order of their
 * partitions, and so that order stays as long as these hashes do. A value of up to eight bytes
 * counts as its bits, and any other as its {@link KeyBytes}. Confined to one thread.
 */
public final class GroupHashes {
  private final RowHashes hashes = new RowHashes();
  private final List<DataType> types;

  public GroupHashes(List<DataType> types) {
    this.types = List.copyOf(types);
  }

  /**
   * Tells each row's partition.
   *
   * @param bits there are two to the power of this many partitions, two at least
   */
  public void partitions(List<BatchColumn> keys, int rows, int bits, int[] to) {
    hashes.partitions(hashed(keys), rows, bits, to);
  }

  /**
   * The hashes of at most {@link RowHashes#BLOCK} rows, in an array that the next call uses again.
   */
  public long[] of(List<BatchColumn> keys, int rows) {
    return hashes.of(hashed(keys), 0, rows);
  }

  private List<IndexedValues> hashed(List<BatchColumn> keys) {
    List<IndexedValues> all = new ArrayList<>(keys.size());
    for (BatchColumn key : keys) {
      DataType type = types.get(all.size());
      IndexedValues rows = key.indexedValues(type);
      all.add(new IndexedValues(hashed(rows.values(), type), rows.places()));
    }
    return all;
  }

  private static Values hashed(Values values, DataType declared) {
    DataType type = declared.bare();
    boolean[] nulls = declared.withoutLowCardinality().nullable() ? values.nulls() : null;
    int width = KeyBytes.widthBytes(type);
    if (values instanceof Values.Nothings || values.size() == 0) {
      return values;
    }
    if (values instanceof Values.Strings && (width == 0 || width > Long.BYTES)) {
      return values;
    }
    if (values instanceof Values.Strings) {
      return TextLoops.numbers(values, PlainType.UINT64, RawBytes::word).withNulls(nulls);
    }
    if (RawBytes.fitWord(values) && width <= Long.BYTES) {
      // Finding the bounds costs less than a copy without the bits of the sign.
      return values instanceof Values.Longs longs
              && (width == Long.BYTES || longs.buffer().bounds().min() >= 0)
          ? values
          : RawBytes.bits(values, type).withNulls(nulls);
    }
    KeyBytes rows = KeyBytes.notNull(type, values);
    ByteWriter bytes = new ByteWriter();
    int[] offsets = Heap.ints(values.size() + 1);
    for (int row = 0; row < values.size(); row++) {
      rows.write(row, bytes);
      offsets[row + 1] = bytes.size();
    }
    return new Values.Strings(bytes.array(), offsets, values.constant(), nulls);
  }
}
