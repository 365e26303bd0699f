package io.coppice.query.exec;

import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBuffer;
import io.coppice.expression.vector.Selection;
import io.coppice.language.type.DataType;
import io.coppice.parts.aggregate.Reserved;
import java.util.ArrayList;
import java.util.List;
import org.apache.arrow.memory.BufferAllocator;

/** Rows that are copied one after another, to become a {@link Block}. Confined to one thread. */
final class RowBuffer implements AutoCloseable {
  private final List<DataType> types;
  private final BufferAllocator allocator;

  /** Null while it has no rows, as is {@link #reserved}. */
  private List<ColumnBuffer> buffers;

  private Reserved reserved;
  private int rows;
  private long sizeBytes;

  RowBuffer(List<OutputColumn> columns, BufferAllocator allocator) {
    this.types = Batches.types(columns);
    this.allocator = allocator;
  }

  int rows() {
    return rows;
  }

  /** About the size of the rows without codes; at least one byte for each. */
  long sizeBytes() {
    return sizeBytes;
  }

  private List<ColumnBuffer> buffers() {
    if (buffers == null) {
      buffers = types.stream().map(ColumnBuffer::new).toList();
      reserved = new Reserved(allocator, Block.WHAT);
    }
    return buffers;
  }

  /** Copies the rows [from, to) of a block, which is borrowed. */
  void append(Block block, int from, int to) {
    for (int i = 0; from < to && i < types.size(); i++) {
      buffers().get(i).add(block.column(i), from, to);
    }
    appended(to - from);
  }

  /** Copies the rows [from, to) of columns, which are borrowed. */
  void append(List<BatchColumn> batch, int from, int to) {
    for (int i = 0; i < types.size(); i++) {
      buffers().get(i).add(batch.get(i), from, to);
    }
    appended(to - from);
  }

  /** Copies all rows of columns, which are borrowed. */
  void append(List<BatchColumn> batch, int count) {
    append(batch, 0, count);
  }

  /** Copies the first {@code count} of some rows of columns, which are borrowed. */
  void append(List<BatchColumn> batch, int[] chosen, int count) {
    try (BatchMemory memory = new BatchMemory(allocator)) {
      Selection selection = Selection.of(chosen, count);
      List<BatchColumn> picked = new ArrayList<>(batch.size());
      batch.forEach(column -> picked.add(column.pick(selection, memory)));
      append(picked, count);
    }
  }

  private void appended(int count) {
    rows = Math.addExact(rows, count);
    sizeBytes = rows;
    long heapBytes = 0;
    for (ColumnBuffer buffer : buffers()) {
      sizeBytes += buffer.flatBytes();
      heapBytes += buffer.heapBytes();
    }
    reserved.growTo(heapBytes);
  }

  /** Hands the rows over, and is empty again. */
  Block take() {
    Block block = new Block(types, buffers().stream().map(ColumnBuffer::take).toList(), rows);
    close();
    return block.countedBy(allocator);
  }

  /** The rows for a short look; valid until the memory is released or this is closed. */
  Block lend(BatchMemory memory) {
    return new Block(types, buffers().stream().map(buffer -> buffer.lend(memory)).toList(), rows);
  }

  /** Drops all rows. */
  @Override
  public void close() {
    if (buffers != null) {
      buffers.forEach(ColumnBuffer::clear);
      reserved.close();
    }
    buffers = null;
    reserved = null;
    rows = 0;
    sizeBytes = 0;
  }
}
