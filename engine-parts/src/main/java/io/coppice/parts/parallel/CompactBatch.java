package io.coppice.parts.parallel;

import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.expression.vector.ColumnBuffer;
import io.coppice.expression.vector.CompactColumn;
import io.coppice.expression.vector.DictionaryResults;
import io.coppice.expression.vector.OwnedBatch;
import io.coppice.language.type.DataType;
import io.coppice.parts.aggregate.Reserved;
import java.util.ArrayList;
import java.util.List;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.types.pojo.Schema;

/**
 * A batch of {@link CompactColumn}s on its way to another operator, which can keep them without a
 * copy. Its heap counts against an allocator. Confined to one thread at a time.
 */
public final class CompactBatch implements OwnedBatch {
  private final Schema schema;
  private final List<DataType> types;
  private final BufferAllocator allocator;
  private final List<ColumnBuffer> buffers;

  /** Both are null until it is finished. */
  private List<CompactColumn> columns;

  private Reserved reserved;
  private int rows;

  /** A batch of no rows, with a type for each field. */
  public CompactBatch(Schema schema, List<DataType> types, BufferAllocator allocator) {
    this.schema = schema;
    this.types = types;
    this.allocator = allocator;
    this.buffers = types.stream().map(ColumnBuffer::new).toList();
  }

  @Override
  public void add(ColumnBatch piece) {
    for (int i = 0; i < buffers.size(); i++) {
      buffers.get(i).add(piece.columns().get(i), 0, piece.rows());
    }
    rows += piece.rows();
  }

  @Override
  public void finish(int count) {
    if (columns == null) {
      columns = buffers.stream().map(ColumnBuffer::take).toList();
      reserved = Reserved.ofBlock(allocator, "a batch of rows", sizeBytes());
    }
    rows = count;
  }

  @Override
  public int rows() {
    return rows;
  }

  @Override
  public long sizeBytes() {
    return columns.stream().mapToLong(CompactColumn::heapBytes).sum();
  }

  @Override
  public ColumnBatch open(BatchMemory memory, DictionaryResults results) {
    List<BatchColumn> opened = new ArrayList<>(columns.size());
    for (CompactColumn column : columns) {
      opened.add(column.open(0, rows, types.get(opened.size()), memory));
    }
    return new ColumnBatch(schema, opened, rows, results);
  }

  @Override
  public void close() {
    if (reserved != null) {
      reserved.close();
    }
  }
}
