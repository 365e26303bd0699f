package io.coppice.parts.aggregate;

import io.coppice.expression.keys.GroupTable;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.language.type.DataType;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;

/**
 * Numbers rows by their keys, equal keys alike, in the order in which keys first appear. Floats are
 * equal when their bits are. It is a {@link GroupTable} for Arrow vectors.
 *
 * <p>Confined to one thread. Vectors given are borrowed; what {@link #keys} gives stays owned here.
 */
public final class Groups implements AutoCloseable {
  private final List<DataType> types;
  private final GroupTable table;
  private final BatchMemory memory;

  /** Null until they are asked for. */
  private List<FieldVector> keys;

  /** Groups of rows by keys of these types, one or more. */
  public Groups(List<DataType> types, BufferAllocator allocator) {
    this.types = List.copyOf(types);
    this.table = new GroupTable(types);
    this.memory = new BatchMemory(allocator);
  }

  /** How many groups there are. */
  public int count() {
    return table.count();
  }

  /** Memory taken besides that of the allocator. */
  public long heapBytes() {
    return table.heapBytes();
  }

  /**
   * The groups of the rows of a batch, in an array that is used again by the next call.
   *
   * @param vectors a vector of {@code rows} rows for each key
   */
  public int[] of(List<FieldVector> vectors, int rows) {
    return of(vectors, rows, Integer.MAX_VALUE);
  }

  /** Numbers the rows, but stops once there are more than {@code most} groups. */
  public int[] of(List<FieldVector> vectors, int rows, int most) {
    try {
      return table.of(BatchColumn.of(vectors, rows, memory), rows, most);
    } finally {
      release();
    }
  }

  /** Forgets all groups and keeps the memory. */
  public void clear() {
    table.clear();
    release();
  }

  /** The keys, a row a group; readable until the next batch. */
  public List<FieldVector> keys() {
    if (keys == null) {
      keys =
          IntStream.range(0, types.size())
              .mapToObj(i -> BatchColumn.of(table.key(i), types.get(i), count(), memory).vector())
              .toList();
    }
    return keys;
  }

  private void release() {
    keys = null;
    memory.release();
  }

  @Override
  public void close() {
    release();
  }
}
