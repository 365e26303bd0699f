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
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Function;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.types.pojo.Schema;

/**
 * A batch of {@link CompactColumn}s on its way to another operator. Its heap counts against an
 * allocator. Confined to one thread at a time.
 */
public final class CompactBatch implements OwnedBatch {
  private final Schema schema;
  private final List<DataType> types;
  private final BufferAllocator allocator;
  private final List<ColumnBuffer> buffers;

  /** The memory of a batch that {@link Lender} has made, and where it goes back to; else null. */
  private BatchMemory lent;

  private Lender lender;

  /** Both are null until it is finished. */
  private List<CompactColumn> columns;

  private Reserved reserved;
  private int rows;

  /**
   * Makes batches that use the arrays of closed ones again, which costs much less than new arrays
   * of their size. An operator that holds their rows copies them. Thread-safe.
   */
  public static final class Lender {
    private final Queue<BatchMemory> spare = new ConcurrentLinkedQueue<>();
    private final BufferAllocator allocator;

    public Lender(BufferAllocator allocator) {
      this.allocator = allocator;
    }

    /** A batch of no rows, with a type for each field. */
    public CompactBatch batch(Schema schema, List<DataType> types) {
      BatchMemory memory =
          Objects.requireNonNullElseGet(spare.poll(), () -> BatchMemory.keeping(allocator));
      CompactBatch batch =
          new CompactBatch(schema, types, allocator, type -> ColumnBuffer.in(memory, type));
      batch.lent = memory;
      batch.lender = this;
      return batch;
    }
  }

  /** A batch of no rows, with a type for each field. An operator can hold it without a copy. */
  public CompactBatch(Schema schema, List<DataType> types, BufferAllocator allocator) {
    this(schema, types, allocator, ColumnBuffer::new);
  }

  /** As the constructor, for a batch that gets a single piece. */
  public static CompactBatch ofOnePiece(
      Schema schema, List<DataType> types, BufferAllocator allocator) {
    return new CompactBatch(schema, types, allocator, ColumnBuffer::ofOnePiece);
  }

  private CompactBatch(
      Schema schema,
      List<DataType> types,
      BufferAllocator allocator,
      Function<DataType, ColumnBuffer> buffer) {
    this.schema = schema;
    this.types = types;
    this.allocator = allocator;
    this.buffers = types.stream().map(buffer).toList();
  }

  /** The memory of a batch that a {@link Lender} has made. */
  public BatchMemory memory() {
    return lent;
  }

  /** As {@link #add} without a copy, for a piece that was made in the {@link #memory}. */
  public void adopt(ColumnBatch piece) {
    for (int i = 0; i < buffers.size(); i++) {
      buffers.get(i).adopt(piece.columns().get(i));
    }
    rows += piece.rows();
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
      columns =
          buffers.stream().map(buffer -> lent == null ? buffer.take() : buffer.lend(lent)).toList();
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
    if (lent != null) {
      lent.release();
      lender.spare.add(lent);
      lent = null;
    }
  }
}
