package io.coppice.query.exec;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.Closing;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.expression.vector.Selection;
import java.io.IOException;
import java.util.List;
import java.util.OptionalLong;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.types.pojo.Schema;

/**
 * Some rows of each batch of another chain, and the first of its columns. They go on as a
 * selection, so nothing is copied here.
 */
abstract class PickRows extends ColumnRows {
  final Rows from;
  private final List<OutputColumn> columns;
  private final Schema schema;
  private int[] selected = new int[0];
  private long rowsTaken;

  PickRows(Rows from, int columnCount, BufferAllocator allocator) {
    super(allocator);
    this.from = from;
    this.columns = List.copyOf(from.columns().subList(0, columnCount));
    this.schema = Batches.schema(columns);
  }

  /** Puts the numbers of the rows that go on into {@code rows}, ascending, and tells how many. */
  abstract int pick(ColumnBatch batch, int[] rows);

  @Override
  public final List<OutputColumn> columns() {
    return columns;
  }

  /** Whether no row of what is not read yet will go on. */
  boolean exhausted() {
    return false;
  }

  @Override
  protected final ColumnBatch nextBatch() throws IOException {
    while (!exhausted() && from.next()) {
      ColumnBatch kept = keptOf(from.columnBatch(memory));
      if (kept != null) {
        return kept;
      }
      memory.release();
    }
    return null;
  }

  /** Null if no row goes on. */
  private ColumnBatch keptOf(ColumnBatch input) {
    rowsTaken += input.rows();
    selected = selected.length < input.rows() ? Heap.ints(input.rows()) : selected;
    int count = pick(input, selected);
    if (count == 0) {
      return null;
    }
    ColumnBatch kept = input.with(schema, input.columns().subList(0, columns.size()), input.rows());
    return count == input.rows() ? kept : kept.pick(Selection.ascending(selected, count), memory);
  }

  @Override
  public OptionalLong rowsBeforeLimit() {
    return OptionalLong.of(rowsTaken);
  }

  @Override
  public void close() throws IOException {
    Closing.all(memory, from);
  }
}
