package io.coppice.query.exec;

import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.expression.vector.CompactColumn;
import io.coppice.expression.vector.DictionaryResults;
import io.coppice.language.type.DataType;
import io.coppice.parts.aggregate.Reserved;
import io.coppice.parts.scan.BatchSink;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.types.pojo.Schema;

/**
 * Rows that an operator holds, as narrow columns on the heap. Their memory is counted until the
 * last hold is closed; the rows stay readable after that. Immutable; any thread may read, hold and
 * close it.
 */
final class Block implements AutoCloseable {
  static final String WHAT = "the rows of a sort, a window, a join or a grouping";

  private final List<DataType> types;
  private final List<CompactColumn> columns;
  private final int rows;
  private final long sizeBytes;

  /** Null if the memory is not counted. */
  private final Reserved reserved;

  private final AtomicInteger holds = new AtomicInteger(1);

  /** Gives blocks one after another. */
  interface Source extends AutoCloseable {
    /** The next rows, which the caller closes; null at the end. */
    Block next() throws IOException;

    @Override
    default void close() throws IOException {}
  }

  /** Rows whose memory is not counted: few, or those of a batch that is counted elsewhere. */
  Block(List<DataType> types, List<CompactColumn> columns, int rows) {
    this(types, columns, rows, null);
  }

  private Block(List<DataType> types, List<CompactColumn> columns, int rows, Reserved reserved) {
    this.types = types;
    this.columns = columns;
    this.rows = rows;
    this.reserved = reserved;
    long bytes = 0;
    for (CompactColumn column : columns) {
      bytes += column.flatBytes();
    }
    this.sizeBytes = bytes;
  }

  /** A copy of the rows [from, to) of columns, which is not counted. */
  static Block copyOf(List<DataType> types, List<BatchColumn> batch, int from, int to) {
    List<CompactColumn> columns = new ArrayList<>(types.size());
    for (DataType type : types) {
      columns.add(CompactColumn.copyOf(batch.get(columns.size()), type, from, to));
    }
    return new Block(types, columns, to - from);
  }

  /** A copy of the present batch of a chain, which the caller closes. */
  static Block copyOf(Rows chain, BufferAllocator allocator) {
    try (BatchMemory memory = new BatchMemory(allocator)) {
      ColumnBatch batch = chain.columnBatch(memory);
      return copyOf(Batches.types(chain.columns()), batch.columns(), 0, batch.rows())
          .countedBy(allocator);
    }
  }

  /** One row of default values, which is not counted. */
  static Block defaults(List<DataType> types) {
    return new Block(types, types.stream().map(CompactColumn::defaultOf).toList(), 1);
  }

  /**
   * The same rows in a block that the caller closes.
   *
   * @throws EngineException MEMORY_LIMIT_EXCEEDED
   */
  Block countedBy(BufferAllocator allocator) {
    return new Block(types, columns, rows, Reserved.ofBlock(allocator, WHAT, heapBytes()));
  }

  /** A copy of the rows {@code indexes[from, to)}, which is not counted. */
  Block take(int[] indexes, int from, int to) {
    int[] some = from == 0 ? indexes : Arrays.copyOfRange(indexes, from, to);
    return new Block(
        types, columns.stream().map(column -> column.take(some, to - from)).toList(), to - from);
  }

  /** Some of the columns, which are counted with this block. */
  Block only(List<Integer> wanted) {
    return new Block(
        wanted.stream().map(types::get).toList(), wanted.stream().map(columns::get).toList(), rows);
  }

  int rows() {
    return rows;
  }

  List<DataType> types() {
    return types;
  }

  List<CompactColumn> columns() {
    return columns;
  }

  CompactColumn column(int column) {
    return columns.get(column);
  }

  /** About the size of the rows without codes. */
  long sizeBytes() {
    return sizeBytes;
  }

  /** The same for one row; at least 1. */
  long rowBytes() {
    return sizeBytes / Math.max(1, rows) + 1;
  }

  /** The heap that the rows take. */
  long heapBytes() {
    long bytes = 0;
    for (CompactColumn column : columns) {
      bytes += column.heapBytes();
    }
    return bytes;
  }

  /** A column to pick rows from; valid until the memory is released. */
  BatchColumn open(int column, BatchMemory memory) {
    return columns.get(column).open(types.get(column), memory);
  }

  /** All columns to pick rows from; valid until the memory is released. */
  List<BatchColumn> open(BatchMemory memory) {
    List<BatchColumn> all = new ArrayList<>(columns.size());
    while (all.size() < columns.size()) {
      all.add(open(all.size(), memory));
    }
    return all;
  }

  /** The rows [from, to) as the columns of a batch; valid until the memory is released. */
  List<BatchColumn> open(int from, int to, BatchMemory memory) {
    List<BatchColumn> all = new ArrayList<>(columns.size());
    for (CompactColumn column : columns) {
      all.add(column.open(from, to, types.get(all.size()), memory));
    }
    return all;
  }

  /** Gives a sink the rows [from, to), in batches of at most so many. */
  void giveTo(
      BatchSink sink, Schema schema, int from, int to, int batchRows, BufferAllocator allocator)
      throws IOException {
    DictionaryResults results = new DictionaryResults();
    try (BatchMemory memory = new BatchMemory(allocator)) {
      for (int row = from, count; row < to && !sink.full(); row += count) {
        count = Math.min(batchRows, to - row);
        sink.addColumns(new ColumnBatch(schema, open(row, row + count, memory), count, results));
        sink.endBatch();
        memory.release();
      }
    }
  }

  /** Takes another hold, which the caller closes. */
  Block hold() {
    holds.incrementAndGet();
    return this;
  }

  /** Gives up one hold. */
  @Override
  public void close() {
    if (holds.decrementAndGet() == 0 && reserved != null) {
      reserved.close();
    }
  }
}
