package io.coppice.parts.aggregate;

import io.coppice.expression.keys.GroupHashes;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.Selection;
import io.coppice.parts.table.ArrowMapping;
import java.util.List;
import org.apache.arrow.vector.FieldVector;

/**
 * 64-bit hashes of the keys of rows. Equal keys have equal hashes. They are none of ClickHouse's
 * and are never stored. These are {@link GroupHashes} for Arrow vectors. Confined to one thread.
 */
public final class KeyHashes {
  /**
   * Tells each row's partition, which has nothing to do with its slot in a table.
   *
   * @param bits there are two to the power of this many partitions, two at least
   */
  public void partitions(List<FieldVector> keys, int rows, int bits, int[] to) {
    try (BatchMemory memory = BatchMemory.ofVectors()) {
      hashes(keys).partitions(BatchColumn.of(keys, rows, memory), rows, bits, to);
    }
  }

  /** The hashes of at most 1,024 rows, in an array that the next call may use again. */
  public long[] of(List<FieldVector> keys, int first, int size) {
    try (BatchMemory memory = new BatchMemory(keys.isEmpty() ? null : keys.get(0).getAllocator())) {
      Selection rows = Selection.range(first, first + size);
      List<BatchColumn> all = BatchColumn.of(keys, first + size, memory);
      return hashes(keys).of(all.stream().map(key -> key.pick(rows)).toList(), size);
    }
  }

  private static GroupHashes hashes(List<FieldVector> keys) {
    return new GroupHashes(keys.stream().map(key -> ArrowMapping.typeOf(key.getField())).toList());
  }
}
