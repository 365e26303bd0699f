package io.coppice.query.exec;

import io.coppice.base.error.Closing;
import io.coppice.parts.aggregate.Reserved;
import io.coppice.parts.column.Vectors;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.types.pojo.Schema;

/**
 * Rows with the values of window functions. The input is sorted by the partition and then by the
 * window's order. A partition is held in memory as a whole.
 */
public final class WindowRows implements Rows {
  /** The bounds of a row's partition, peers and frame, and the number of its value. */
  private static final int ROW_BYTES = 32;

  private final Rows from;
  private final List<OutputColumn> columns;
  private final List<SortKey> partition;
  private final List<SortKey> order;
  private final List<WindowCall> calls;
  private final int batchRows;
  private final ReadProgress read;
  private final BufferAllocator allocator;
  private final Schema schema;
  private final RowBuffer pending;
  private final RowBuffer slice;
  private final Reserved reserved;

  /** The vectors of the partitions that are being given, and of their results. */
  private final List<FieldVector> held = new ArrayList<>();

  private Block computed = new Block(List.of(), 0);
  private int row;
  private Block given;
  private boolean ended;
  private VectorSchemaRoot batch;

  /**
   * @param columns the first of the chain's, then one for each call
   */
  public WindowRows(
      Rows from,
      List<OutputColumn> columns,
      List<SortKey> partition,
      List<SortKey> order,
      List<WindowCall> calls,
      int batchRows,
      GroupResources resources) {
    this.from = from;
    this.columns = columns;
    this.partition = partition;
    this.order = order;
    this.calls = calls;
    this.batchRows = batchRows;
    this.read = resources.read();
    this.allocator = resources.allocator();
    this.schema = Batches.schema(columns);
    this.pending = new RowBuffer(from.columns(), allocator);
    this.slice = new RowBuffer(columns, allocator);
    this.reserved = new Reserved(allocator, "a window");
  }

  @Override
  public List<OutputColumn> columns() {
    return columns;
  }

  @Override
  public boolean next() throws IOException {
    releaseGiven();
    if (row == computed.rows() && !nextPartitions()) {
      return false;
    }
    int end = (int) Math.min(computed.rows(), (long) row + batchRows);
    slice.append(computed, row, end);
    row = end;
    given = slice.take();
    batch = Batches.of(schema, given.vectors(), given.rows());
    return true;
  }

  /** Reads until a partition is known to have ended, and computes all that have. */
  private boolean nextPartitions() throws IOException {
    releaseHeld();
    while (!ended && from.next()) {
      read.refuseIfCancelled();
      Block input = new Block(from.batch().getFieldVectors(), from.batch().getRowCount());
      reserved.growTo(((long) pending.rows() + input.rows()) * ROW_BYTES);
      RowKeys keys = new RowKeys(from.columns(), partition, input.vectors());
      int last = Math.max(0, input.rows() - 1);
      while (last > 0 && keys.compare(0, last - 1, keys, last) == 0) {
        last--;
      }
      if (last > 0) {
        pending.append(input, 0, last);
        compute(pending.take());
      }
      pending.append(input, last, input.rows());
      if (last > 0) {
        return true;
      }
    }
    ended = true;
    if (pending.rows() == 0) {
      return false;
    }
    compute(pending.take());
    return true;
  }

  private void compute(Block rows) {
    held.addAll(rows.vectors());
    WindowFrames frames = new WindowFrames(from.columns(), rows, partition, order);
    WindowValues values = new WindowValues(rows, frames, read::refuseIfCancelled, allocator);
    int keptCount = columns.size() - calls.size();
    List<FieldVector> vectors = new ArrayList<>(rows.vectors().subList(0, keptCount));
    for (int i = 0; i < calls.size(); i++) {
      FieldVector result = schema.getFields().get(keptCount + i).createVector(allocator);
      held.add(result);
      vectors.add(result);
      values.compute(calls.get(i), result);
    }
    computed = new Block(vectors, rows.rows());
    row = 0;
  }

  private void releaseGiven() {
    if (given != null) {
      given.close();
      given = null;
    }
  }

  private void releaseHeld() {
    Vectors.close(held);
    held.clear();
  }

  @Override
  public VectorSchemaRoot batch() {
    return batch;
  }

  @Override
  public void close() throws IOException {
    releaseGiven();
    releaseHeld();
    Closing.all(pending, slice, reserved, from);
  }
}
