package io.coppice.query.exec;

import io.coppice.base.error.Closing;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.expression.vector.DictionaryResults;
import io.coppice.expression.vector.Selection;
import io.coppice.parts.parallel.RunRequest;
import io.coppice.parts.parallel.RunSource;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Supplier;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.types.pojo.Schema;

/**
 * Finishes the sort of rows that are sorted by its first keys. The input is cut into pieces where
 * those keys change, and one piece at a time is sorted. Rows that are sorted by all keys only pass.
 * The rows and the batches are those of {@link SortRows}. Confined to one thread.
 */
public final class PresortedRows extends ColumnRows {
  private final Rows from;
  private final List<SortKey> keys;
  private final List<SortKey> sortedKeys;
  private final long limit;
  private final Supplier<SortRows.Resources> sorts;
  private final int batchRows;
  private final BufferAllocator allocator;
  private final SortRows.Resources resources;

  /** Null unless the rows come in runs. It owns the input then. */
  private PresortedRuns runs;

  private final Schema schema;
  private final RowBuffer output;

  /** The rows of the input that are in no piece yet. */
  private final Position input;

  /** The sorted rows that have not been given; those of the input if it needs no sort. */
  private final Position sorted;

  /** The sort of the present piece, or null. */
  private Rows piece;

  private boolean ended;
  private long rowsTaken;
  private long rowsGiven;
  private Block given;
  private final DictionaryResults results = new DictionaryResults();

  /** The rest of a borrowed batch. */
  private static final class Position implements AutoCloseable {
    final BatchMemory memory;

    /** Null before the first batch. */
    ColumnBatch batch;

    int row;

    Position(BufferAllocator allocator) {
      this.memory = new BatchMemory(allocator);
    }

    int left() {
      return batch == null ? 0 : batch.rows() - row;
    }

    /** Goes to the next batch of a chain; false at its end. */
    boolean next(Rows chain) throws IOException {
      memory.release();
      batch = chain.next() ? chain.columnBatch(memory) : null;
      row = 0;
      return batch != null;
    }

    @Override
    public void close() {
      memory.close();
    }
  }

  /**
   * @param sortedCount by how many of the keys the input is sorted
   * @param limit how many rows are wanted
   * @param sorts gives what the sort of a piece may use
   */
  public PresortedRows(
      Rows from,
      List<SortKey> keys,
      int sortedCount,
      long limit,
      Supplier<SortRows.Resources> sorts) {
    this(from, keys, sortedCount, limit, sorts, sorts.get());
  }

  private PresortedRows(
      Rows from,
      List<SortKey> keys,
      int sortedCount,
      long limit,
      Supplier<SortRows.Resources> sorts,
      SortRows.Resources resources) {
    super(resources.allocator());
    this.resources = resources;
    this.input = new Position(resources.allocator());
    this.from = from;
    this.keys = keys;
    this.sortedKeys = keys.subList(0, sortedCount);
    this.limit = limit;
    this.sorts = sorts;
    this.batchRows = resources.batchRows();
    this.allocator = resources.allocator();
    this.schema = Batches.schema(from.columns());
    this.output = new RowBuffer(from.columns(), allocator);
    this.sorted = sortedCount == keys.size() ? input : new Position(allocator);
  }

  @Override
  public List<OutputColumn> columns() {
    return from.columns();
  }

  /** Batches end where a sort ends them, because inserts and some functions depend on that. */
  @Override
  protected ColumnBatch nextBatch() throws IOException {
    releaseGiven();
    int wanted = (int) Math.min(batchRows, limit - rowsGiven);
    long maxBytes = SortRows.maxBatchBytes(allocator);
    while (output.rows() < wanted && output.sizeBytes() < maxBytes && loadSorted()) {
      int count = Math.min(sorted.left(), wanted - output.rows());
      sorted.row += count;
      if (count == wanted && count == sorted.batch.rows()) {
        rowsGiven += count;
        return sorted.batch.with(schema, sorted.batch.columns(), count);
      }
      output.append(sorted.batch.columns(), sorted.row - count, sorted.row);
    }
    if (output.rows() == 0) {
      return null;
    }
    given = output.take();
    rowsGiven += given.rows();
    return new ColumnBatch(schema, given.open(0, given.rows(), memory), given.rows(), results);
  }

  private boolean loadInput() throws IOException {
    while (input.left() == 0 && !ended) {
      ended = !input.next(from);
      rowsTaken += input.left();
    }
    return input.left() > 0;
  }

  private boolean loadSorted() throws IOException {
    if (sorted == input) {
      return loadInput();
    }
    while (sorted.left() == 0) {
      if (piece != null && sorted.next(piece)) {
        continue;
      }
      closePiece();
      if (!loadInput()) {
        return false;
      }
      long wanted = limit == Long.MAX_VALUE ? limit : limit - rowsGiven - output.rows();
      piece = new SortRows(new Piece(Math.min(wanted, 2L * batchRows)), keys, wanted, sorts.get());
    }
    return true;
  }

  /** Some rows of the input, and all that equal the last of them in the sorted keys. */
  private final class Piece extends ColumnRows {
    private long missing;

    /** The keys of the last row that was missing; null until it has come. */
    private RowKeys last;

    Piece(long minRows) {
      super(allocator);
      this.missing = minRows;
    }

    @Override
    public List<OutputColumn> columns() {
      return from.columns();
    }

    @Override
    protected ColumnBatch nextBatch() throws IOException {
      if (!loadInput()) {
        return null;
      }
      ColumnBatch batch = input.batch;
      int first = input.row;
      if (last == null && missing <= input.left()) {
        last = RowKeys.copyOf(columns(), sortedKeys, batch.columns(), first + (int) missing - 1);
      }
      int end =
          last == null
              ? batch.rows()
              : new RowKeys(columns(), sortedKeys, batch.columns())
                  .firstAtLeast(1, first, batch.rows(), last, 0);
      if (end == first) {
        return null;
      }
      missing -= end - first;
      input.row = end;
      return end - first == batch.rows() ? batch : batch.pick(Selection.range(first, end), memory);
    }

    @Override
    public void close() {
      memory.close();
    }
  }

  private void releaseGiven() {
    if (given != null) {
      given.close();
      given = null;
    }
  }

  private void closePiece() throws IOException {
    Rows done = piece;
    piece = null;
    if (done != null) {
      done.close();
    }
  }

  @Override
  public OptionalLong rowsBeforeLimit() {
    return OptionalLong.of(rowsTaken);
  }

  @Override
  public Optional<RunSource> runs(RunRequest request) throws IOException {
    if (limit < Long.MAX_VALUE) {
      return Optional.empty();
    }
    if (sorted == input) {
      return from.runs(request);
    }
    SortedSlices cut = new SortedSlices(from, sortedKeys, resources.forFeed());
    if (!cut.feed().divides()) {
      return Optional.empty();
    }
    runs = new PresortedRuns(cut, from.columns(), keys, sorts, resources);
    return Optional.of(runs);
  }

  @Override
  public void close() throws IOException {
    releaseGiven();
    Closing.all(memory, sorted, input, this::closePiece, output, runs == null ? from : runs);
  }
}
