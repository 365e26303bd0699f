package io.coppice.query.exec;

import io.coppice.base.error.Closing;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.expression.vector.DictionaryResults;
import io.coppice.expression.vector.ScratchArrays;
import io.coppice.expression.vector.Selection;
import io.coppice.parts.aggregate.Reserved;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.types.pojo.Schema;

/**
 * Rows with the values of window functions. The input is sorted by the partition and then by the
 * window's order. Whole partitions are computed in memory. One that is too large for that is
 * written to a temporary file, and computed in pieces.
 */
public final class WindowRows extends ColumnRows {
  /** The bounds of a row's partition, peers and frame, and the number of its value. */
  private static final int ROW_BYTES = 32;

  /** The argument of a call for a row, and the number of its frame. */
  private static final long CALL_BYTES = 12;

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
  private final Reserved reserved;

  private final SpillThreshold threshold;
  private final SpillFiles files;

  /** The partitions that are being given, what computes them, and their present piece. */
  private WindowInput input;

  private WindowValues values;
  private WindowInput.Piece piece;

  /** For the results of the piece. */
  private final BatchMemory pieceMemory;

  private final DictionaryResults results = new DictionaryResults();

  /** The piece with its results, and its first row that has not been given. */
  private ColumnBatch computed;

  private int row;
  private boolean ended;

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
    super(resources.allocator());
    this.from = from;
    this.columns = columns;
    this.partition = partition;
    this.order = order;
    this.calls = calls;
    this.batchRows = batchRows;
    this.threshold = resources.threshold();
    this.files = resources.files().get();
    this.read = resources.read();
    this.allocator = resources.allocator();
    this.schema = Batches.schema(columns);
    this.pending = new RowBuffer(from.columns(), allocator);
    this.pieceMemory = new BatchMemory(allocator);
    this.reserved = new Reserved(allocator, "a window");
  }

  @Override
  public List<OutputColumn> columns() {
    return columns;
  }

  @Override
  ColumnBatch nextBatch() throws IOException {
    try {
      if ((computed == null || row == computed.rows()) && !nextPiece()) {
        return null;
      }
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
    int count = Math.min(computed.rows() - row, batchRows);
    int[] rows = memory.lendingTo(() -> ScratchArrays.ints(count));
    for (int i = 0; i < count; i++) {
      rows[i] = row + i;
    }
    row += count;
    return count == computed.rows()
        ? computed
        : computed.pick(Selection.ascending(rows, count), memory);
  }

  private boolean nextPiece() throws IOException {
    int first = piece == null ? 0 : piece.end();
    releaseHeld();
    if (input == null || first == input.rowCount()) {
      releaseInput();
      if (!nextPartitions()) {
        return false;
      }
      first = 0;
    }
    piece = input.hold(first);
    compute();
    return true;
  }

  /** Reads until a partition is known to have ended, and makes all that have the input. */
  private boolean nextPartitions() throws IOException {
    while (!ended && from.next()) {
      read.refuseIfCancelled();
      Block rows = new Block(from.batch().getFieldVectors(), from.batch().getRowCount());
      int last = lastPartition(rows);
      if (last > 0) {
        pending.append(rows, 0, last);
        begin(pending.take());
      }
      pending.append(rows, last, rows.rows());
      if (last > 0) {
        return true;
      }
      long heapBytes = (long) pending.rows() * (ROW_BYTES + CALL_BYTES * calls.size());
      // Vectors grow by doubling, and their strings must stay below 2 GiB.
      if (threshold.exceeded(2 * pending.sizeBytes() + heapBytes, heapBytes)
          || pending.sizeBytes() > 1L << 30) {
        relieve();
        return true;
      }
    }
    ended = true;
    if (pending.rows() == 0) {
      return false;
    }
    begin(pending.take());
    return true;
  }

  /** The first row of the last partition among some rows. */
  private int lastPartition(Block rows) {
    RowKeys keys = new RowKeys(from.columns(), partition, rows.vectors());
    int low = 0;
    int high = rows.rows() - 1;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (keys.compare(0, middle, keys, rows.rows() - 1) == 0) {
        high = middle;
      } else {
        low = middle + 1;
      }
    }
    return low;
  }

  /** Makes an input of pending rows that are too many. */
  private void relieve() throws IOException {
    Block sample;
    try (Block rows = pending.take()) {
      int last = lastPartition(rows);
      if (last > 0) { // a partition has ended together with a batch
        pending.append(rows, 0, last);
        begin(pending.take());
        pending.append(rows, last, rows.rows());
        return;
      }
      begin(new WindowInput(from.columns(), order, files.create(), threshold.bytes(), allocator));
      input.add(rows, 0, rows.rows());
      sample = Block.take(rows.vectors(), new int[1], 0, 1, allocator);
    }
    try (sample) {
      spillRest(new RowKeys(from.columns(), partition, sample.vectors()));
    }
    input.finish();
  }

  /** Adds the further rows of a partition to the input. What follows them is pending. */
  private void spillRest(RowKeys sample) throws IOException {
    while (from.next()) {
      read.refuseIfCancelled();
      Block rows = new Block(from.batch().getFieldVectors(), from.batch().getRowCount());
      RowKeys keys = new RowKeys(from.columns(), partition, rows.vectors());
      int end = rows.rows();
      while (end > 0 && sample.compare(0, 0, keys, end - 1) != 0) {
        end--;
      }
      input.add(rows, 0, end);
      if (end < rows.rows()) {
        pending.append(rows, end, rows.rows());
        return;
      }
    }
    ended = true;
  }

  private void begin(Block rows) {
    begin(new WindowInput(from.columns(), order, rows, allocator));
  }

  private void begin(WindowInput rows) {
    input = rows;
    values =
        new WindowValues(
            rows,
            new WindowFrames(from.columns(), rows, partition, order),
            read::refuseIfCancelled,
            allocator);
  }

  private void compute() {
    Block rows = piece.block();
    reserved.growTo((long) rows.rows() * (ROW_BYTES + CALL_BYTES * calls.size()));
    values.moveTo(piece);
    int keptCount = columns.size() - calls.size();
    List<BatchColumn> all =
        BatchColumn.of(rows.vectors().subList(0, keptCount), rows.rows(), pieceMemory);
    for (WindowCall call : calls) {
      all.add(values.compute(call, columns.get(all.size()).type(), pieceMemory));
    }
    computed = new ColumnBatch(schema, all, rows.rows(), results);
    row = 0;
  }

  private void releaseHeld() {
    pieceMemory.release();
    if (piece != null) {
      input.release(piece);
      piece = null;
    }
  }

  private void releaseInput() throws IOException {
    if (input != null) {
      WindowInput done = input;
      input = null;
      Closing.all(values, done);
    }
  }

  @Override
  public void close() throws IOException {
    memory.close();
    releaseHeld();
    Closing.all(this::releaseInput, files, pending, reserved, from);
  }
}
