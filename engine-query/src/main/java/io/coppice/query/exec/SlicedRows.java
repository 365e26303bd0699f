package io.coppice.query.exec;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.Closing;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.expression.vector.Selection;
import java.io.IOException;
import java.util.List;
import java.util.function.ToDoubleFunction;
import org.apache.arrow.memory.BufferAllocator;

/** The rows of another chain. A batch that is too large for the heap comes in slices. */
public final class SlicedRows extends ColumnRows {
  private static final long MAX_BYTES = 256 << 20;

  private final Rows from;
  private final ToDoubleFunction<ColumnBatch> rowBytes;
  private int nextRow;
  private int rowsLeft;
  private int sliceRows;

  /**
   * @param rowBytes what the consumer will need for each row of a batch
   */
  SlicedRows(Rows from, ToDoubleFunction<ColumnBatch> rowBytes, BufferAllocator allocator) {
    super(allocator);
    this.from = from;
    this.rowBytes = rowBytes;
  }

  /** By the size of the rows themselves, which are taken over. */
  public SlicedRows(Rows from, BufferAllocator allocator) {
    this(
        from,
        batch -> batch.columns().stream().mapToDouble(BatchColumn::rowBytes).sum(),
        allocator);
  }

  @Override
  public List<OutputColumn> columns() {
    return from.columns();
  }

  @Override
  protected ColumnBatch nextBatch() throws IOException {
    boolean begins = rowsLeft == 0;
    if (begins && !from.next()) {
      return null;
    }
    ColumnBatch input = from.columnBatch(memory);
    if (begins) {
      nextRow = 0;
      rowsLeft = input.rows();
      sliceRows = (int) Math.max(1, Heap.bufferBytes(MAX_BYTES) / rowBytes.applyAsDouble(input));
    }
    int rows = Math.min(rowsLeft, sliceRows);
    nextRow += rows;
    rowsLeft -= rows;
    return rows == input.rows()
        ? input
        : input.pick(Selection.range(nextRow - rows, nextRow), memory);
  }

  @Override
  public void close() throws IOException {
    Closing.all(memory, from);
  }
}
