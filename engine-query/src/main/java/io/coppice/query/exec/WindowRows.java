package io.coppice.query.exec;

import io.coppice.base.check.Threshold;
import io.coppice.base.error.Closing;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.expression.vector.CompactColumn;
import io.coppice.expression.vector.DictionaryResults;
import io.coppice.parts.aggregate.Reserved;
import io.coppice.parts.parallel.RunRequest;
import io.coppice.parts.parallel.RunSource;
import io.coppice.parts.scan.BatchSink;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.types.pojo.Schema;

/**
 * Rows with the values of window functions. The input is sorted by the partition and then by the
 * window's order. It is cut into slices of whole partitions, which any thread can compute. The
 * calling thread computes a large partition. One that is too large for the memory is written to a
 * temporary file, and computed in pieces.
 */
public final class WindowRows extends ColumnRows {
  /** The bounds of a row's partition, peers and frame, and the number of its value. */
  private static final int ROW_BYTES = 32;

  /** The argument of a call for a row, and the number of its frame. */
  private static final long CALL_BYTES = 12;

  private final List<OutputColumn> inputColumns;
  private final List<OutputColumn> columns;
  private final List<SortKey> partition;
  private final List<SortKey> order;
  private final List<WindowCall> calls;
  private final int batchRows;
  private final GroupResources resources;
  private final BufferAllocator allocator;
  private final Schema schema;
  private final SortedSlices slices;
  private final SpillFiles files;
  private final DictionaryResults results = new DictionaryResults();

  /** The partitions that the calling thread is computing; or null. */
  private Computation own;

  /** Their present piece, and its first row that has not been given. */
  private Block computed;

  private int row;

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
    this.inputColumns = from.columns();
    this.columns = columns;
    this.partition = partition;
    this.order = order;
    this.calls = calls;
    this.batchRows = batchRows;
    this.resources = resources;
    this.files = resources.files().get();
    this.allocator = resources.allocator();
    this.schema = Batches.schema(columns);
    this.slices = new SortedSlices(from, partition, resources);
  }

  @Override
  public List<OutputColumn> columns() {
    return columns;
  }

  @Override
  protected ColumnBatch nextBatch() throws IOException {
    while (!hasComputedRows()) {
      Slice slice = slices.next(this::isTooLarge);
      if (slice == null) {
        return null;
      }
      computeHere(slice);
    }
    int count = Math.min(computed.rows() - row, batchRows);
    row += count;
    return new ColumnBatch(schema, computed.open(row - count, row, memory), count, results);
  }

  @Override
  public Optional<RunSource> runs(RunRequest request) throws IOException {
    if (!slices.feed().divides()) {
      return Optional.empty();
    }
    return Optional.of(
        new RunSource() {
          @Override
          public Run next() throws IOException {
            return nextRun();
          }

          @Override
          public long rowCount() {
            return slices.feed().rowCount();
          }
        });
  }

  private RunSource.Run nextRun() throws IOException {
    while (!hasComputedRows()) {
      Slice slice = slices.next(this::isTooLarge);
      if (slice == null) {
        return null;
      }
      if (!slices.isUnfinished() && !Threshold.WINDOW_RUN_BYTES.isExceededBy(neededBytes(slice))) {
        return runOf(slice);
      }
      computeHere(slice);
    }
    int first = row;
    row = Math.min(computed.rows(), row + Threshold.SCAN_BATCH_ROWS.size());
    return Slice.of(computed, first, row).asRun(schema, batchRows, allocator);
  }

  private RunSource.Run runOf(Slice slice) {
    return new RunSource.Run() {
      @Override
      public void giveTo(BatchSink sink) throws IOException {
        try (BatchMemory lender = new BatchMemory(allocator);
            Computation all =
                inMemory(slice.join(inputColumns, lender), resources.read().cancellation()::check);
            Block rows = all.next()) {
          rows.giveTo(sink, schema, 0, rows.rows(), batchRows, allocator);
        }
      }

      @Override
      public void close() {
        slice.close();
      }
    };
  }

  private long heapBytes(int rows) {
    return rows * (ROW_BYTES + CALL_BYTES * calls.size());
  }

  /** The rows are there twice while they are joined. */
  private long neededBytes(Slice slice) {
    return 2 * slice.sizeBytes() + heapBytes(slice.rows());
  }

  /** The strings of a column must stay below 2 GiB. */
  private boolean isTooLarge(Slice slice) {
    return resources.threshold().exceeded(neededBytes(slice)) || slice.sizeBytes() > 1L << 30;
  }

  /**
   * Goes on to the next piece of the partitions that are computed here, if the present one is used
   * up.
   */
  private boolean hasComputedRows() throws IOException {
    if (computed != null && row < computed.rows()) {
      return true;
    }
    dropComputed();
    Block next = own == null ? null : own.next();
    if (next == null) {
      dropOwn();
      return false;
    }
    computed = next;
    row = 0;
    return true;
  }

  private void computeHere(Slice slice) throws IOException {
    try (slice) {
      Runnable check = resources.read()::refuseIfCancelled;
      if (!slices.isUnfinished()) {
        own = inMemory(slice.join(inputColumns, resources.workers(), allocator), check);
        return;
      }
      WindowInput input =
          new WindowInput(
              inputColumns, order, files.create(), resources.threshold().bytes(), allocator);
      own = new Computation(input, check);
      do {
        slice.moveTo(input::add);
      } while (slices.addEqualRows(slice));
      input.finish();
    }
  }

  private Computation inMemory(Block rows, Runnable check) {
    return new Computation(new WindowInput(inputColumns, order, rows, allocator), check);
  }

  /** The results for some partitions. One thread at a time uses it. */
  private final class Computation implements AutoCloseable {
    private final WindowInput input;
    private final WindowValues values;
    private final Reserved reserved = new Reserved(allocator, "a window");
    private int first;

    /** The input is taken over. */
    Computation(WindowInput input, Runnable check) {
      this.input = input;
      this.values =
          new WindowValues(
              input, new WindowFrames(input, partition, order, calls), check, allocator);
    }

    /** The next piece with its results, which the caller closes; null at the end. */
    Block next() throws IOException {
      if (first == input.rowCount()) {
        return null;
      }

      WindowInput.Piece piece = null;
      try {
        piece = input.hold(first);
        first = piece.end();
        int rows = piece.block().rows();
        reserved.growTo(heapBytes(rows));
        values.moveTo(piece);
        List<CompactColumn> all =
            new ArrayList<>(piece.block().columns().subList(0, columns.size() - calls.size()));
        calls.forEach(call -> all.add(values.compute(call)));
        return new Block(Batches.types(columns), all, rows).countedBy(allocator);
      } catch (UncheckedIOException e) {
        throw e.getCause();
      } finally {

        Optional.ofNullable(piece).ifPresent(input::release);
      }
    }

    @Override
    public void close() throws IOException {
      Closing.all(values, input, reserved);
    }
  }

  private void dropComputed() {
    if (computed != null) {
      computed.close();
      computed = null;
    }
  }

  private void dropOwn() throws IOException {
    Computation done = own;
    own = null;
    if (done != null) {
      done.close();
    }
  }

  @Override
  public void close() throws IOException {
    Closing.all(memory, this::dropComputed, this::dropOwn, files, slices);
  }
}
