package io.coppice.query.exec;

import io.coppice.base.error.Closing;
import io.coppice.parts.parallel.RunSource;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Supplier;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.types.pojo.Schema;

/**
 * Finishes the sort of rows that are sorted by its first keys. The input is cut into pieces where
 * those keys change, and one piece at a time is sorted. Rows that are sorted by all keys only pass.
 * The rows and the batches are those of {@link SortRows}. Confined to one thread.
 */
public final class PresortedRows implements Rows {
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
  private final Position input = new Position();

  /** The sorted rows that have not been given; those of the input if it needs no sort. */
  private final Position sorted;

  /** The sort of the present piece, or null. */
  private Rows piece;

  private boolean ended;
  private long rowsTaken;
  private long rowsGiven;
  private Block given;
  private VectorSchemaRoot batch;

  /** The rest of a borrowed batch. */
  private static final class Position {
    Block block = new Block(List.of(), 0);
    int row;

    int left() {
      return block.rows() - row;
    }

    void moveTo(VectorSchemaRoot batch) {
      block = new Block(batch.getFieldVectors(), batch.getRowCount());
      row = 0;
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
    this.resources = sorts.get();
    this.from = from;
    this.keys = keys;
    this.sortedKeys = keys.subList(0, sortedCount);
    this.limit = limit;
    this.sorts = sorts;
    this.batchRows = resources.batchRows();
    this.allocator = resources.allocator();
    this.schema = Batches.schema(from.columns());
    this.output = new RowBuffer(from.columns(), allocator);
    this.sorted = sortedCount == keys.size() ? input : new Position();
  }

  @Override
  public List<OutputColumn> columns() {
    return from.columns();
  }

  /** Batches end where a sort ends them, because inserts and some functions depend on that. */
  @Override
  public boolean next() throws IOException {
    releaseGiven();
    int wanted = (int) Math.min(batchRows, limit - rowsGiven);
    long maxBytes = SortRows.maxBatchBytes(allocator);
    while (output.rows() < wanted && output.sizeBytes() < maxBytes && loadSorted()) {
      int count = Math.min(sorted.left(), wanted - output.rows());
      sorted.row += count;
      if (count == wanted && count == sorted.block.rows()) {
        return give(sorted.block);
      }
      output.append(sorted.block, sorted.row - count, sorted.row);
    }
    if (output.rows() == 0) {
      return false;
    }
    given = output.take();
    return give(given);
  }

  private boolean give(Block rows) {
    rowsGiven += rows.rows();
    batch = Batches.of(schema, rows.vectors(), rows.rows());
    return true;
  }

  private boolean loadInput() throws IOException {
    while (input.left() == 0 && !ended) {
      ended = !from.next();
      if (!ended) {
        input.moveTo(from.batch());
        rowsTaken += input.left();
      }
    }
    return input.left() > 0;
  }

  private boolean loadSorted() throws IOException {
    if (sorted == input) {
      return loadInput();
    }
    while (sorted.left() == 0) {
      if (piece != null && piece.next()) {
        sorted.moveTo(piece.batch());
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
  private final class Piece implements Rows {
    private final RowBuffer part = new RowBuffer(from.columns(), allocator);
    private long missing;

    /** A copy of the last row that was missing; null until it has come. */
    private Block last;

    private Block copied;
    private VectorSchemaRoot rows;

    Piece(long minRows) {
      this.missing = minRows;
    }

    @Override
    public List<OutputColumn> columns() {
      return from.columns();
    }

    @Override
    public boolean next() throws IOException {
      releaseCopy();
      if (!loadInput()) {
        return false;
      }
      Block block = input.block;
      if (last == null && missing <= input.left()) {
        int[] row = {input.row + (int) missing - 1};
        last = Block.take(block.vectors(), row, 0, 1, allocator);
      }
      int end = last == null ? block.rows() : firstBehindLast();
      if (end == input.row) {
        return false;
      }
      if (end - input.row < block.rows()) {
        part.append(block, input.row, end);
        copied = part.take();
        block = copied;
      }
      missing -= block.rows();
      input.row = end;
      rows = Batches.of(schema, block.vectors(), block.rows());
      return true;
    }

    private int firstBehindLast() {
      RowKeys bound = new RowKeys(columns(), sortedKeys, last.vectors());
      RowKeys all = new RowKeys(columns(), sortedKeys, input.block.vectors());
      return all.firstAtLeast(1, input.row, input.block.rows(), bound, 0);
    }

    private void releaseCopy() {
      if (copied != null) {
        copied.close();
        copied = null;
      }
    }

    @Override
    public VectorSchemaRoot batch() {
      return rows;
    }

    @Override
    public void close() {
      releaseCopy();
      part.close();
      if (last != null) {
        last.close();
      }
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
  public VectorSchemaRoot batch() {
    return batch;
  }

  @Override
  public OptionalLong rowsBeforeLimit() {
    return OptionalLong.of(rowsTaken);
  }

  @Override
  public Optional<RunSource> runs(int maxBatches) throws IOException {
    if (limit < Long.MAX_VALUE) {
      return Optional.empty();
    }
    if (sorted == input) {
      return from.runs(maxBatches);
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
    Closing.all(this::closePiece, output, runs == null ? from : runs);
  }
}
