package io.coppice.rowformat.read;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.parts.text.BatchReader;
import io.coppice.parts.value.TextBytes;
import io.coppice.parts.write.Workers;
import io.coppice.rowformat.parse.RecordInput;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * Parses rows of text on several threads. The calling thread cuts the text into the batches that
 * one reader would give, so the batches and the errors are the same. The first batch is read
 * without other threads, since most inputs have no second. Confined to one thread.
 */
final class ParallelReader implements BatchReader {
  /** No further text is cut while this much is being parsed. */
  private static final long MAX_PENDING_BYTES = Math.min(256 << 20, Heap.budgetBytes() / 16);

  /** With less heap, rows are parsed on one thread, which copies no text. */
  private static final long MIN_FREE_BYTES = 96 << 20;

  private final BatchReader serial;
  private final Source source;
  private final RecordInput input;
  private final int batchRows;
  private final Workers workers;
  private final Deque<Piece> pending = new ArrayDeque<>();
  private final Deque<Piece> idle = new ArrayDeque<>();
  private final List<Piece> all = new ArrayList<>();
  private long pendingBytes;
  private boolean begun;
  private boolean cut;
  private boolean blockEnds;

  /** The error that comes after the pending rows. */
  private Exception failure;

  /** Finds the rows in the input of a reader that has given its first batch. */
  interface Source {
    RecordInput input();

    /** Whether the next rows may be parsed apart from each other. */
    default boolean isDivisible() {
      return true;
    }

    /** Whether a {@link RowParser} takes several adjacent rows in one call. */
    boolean joinsRows();

    /** Moves to the next row; false at the end. */
    boolean findRow() throws IOException;

    int rowSize() throws IOException;

    /**
     * Counts the row that was consumed; whether a batch that began at a byte may have another. It
     * reads no further than one reader does before it gives a full batch.
     */
    boolean goesOn(long from) throws IOException;

    /** An error with the start of its batch, unless it names its own place. */
    EngineException placed(EngineException e, String start);

    RowParser newParser();
  }

  /** Parses the batches of a source, on one thread at a time. */
  interface RowParser extends Closeable {
    RowBatch beginBatch(int rows);

    /** Adds the rows in the bytes [from, to), which begin in a line. */
    void add(RowBatch batch, byte[] text, int from, int to, long line) throws IOException;

    /** Tells the source what the batch has shown. It is called on the source's thread. */
    void endBatch();
  }

  /**
   * The text of one batch in spans of whole rows, and a parser that is used again for later ones.
   */
  private final class Piece {
    final RowParser parser = source.newParser();
    final TextBytes text = new TextBytes();
    int[] ends = new int[1024];
    long[] lines = new long[1024];
    int spanCount;
    int rows;

    /** The place in the input behind the last row. */
    long consumed;

    boolean endsBlock;

    /**
     * Whether the input failed within the batch. Its rows are then parsed only for their errors.
     */
    boolean isCutShort;

    RowBatch batch;
    FutureTask<?> task;

    void add(int size) {
      if (spanCount == ends.length) {
        ends = Heap.copyOf(ends, 2 * spanCount);
        lines = Heap.copyOf(lines, 2 * spanCount);
      }
      if (rows++ == 0 || consumed != input.consumed() || !source.joinsRows()) {
        lines[spanCount++] = input.line();
      }
      text.put(input.bytes(), input.start(), size);
      ends[spanCount - 1] = text.size();
      consumed = input.consumed() + size;
    }

    Piece parse() throws IOException {
      batch = parser.beginBatch(rows);
      for (int i = 0; i < spanCount; i++) {
        parser.add(batch, text.array(), i == 0 ? 0 : ends[i - 1], ends[i], lines[i]);
      }
      return this;
    }

    void dropBatch() {
      if (batch != null) {
        batch.close();
        batch = null;
      }
    }
  }

  ParallelReader(BatchReader serial, Source source, int batchRows, Workers workers) {
    this.serial = serial;
    this.source = source;
    this.input = source.input();
    this.batchRows = batchRows;
    this.workers = workers;
  }

  @Override
  public Optional<VectorSchemaRoot> next() throws IOException {
    if (begun) {
      cutAhead();
    }
    if (pending.isEmpty()) {
      throwFailure();
      begun = true;
      Optional<VectorSchemaRoot> batch = serial.next();
      blockEnds = serial.blockEnds();
      return batch;
    }
    Piece piece = pending.remove();
    pendingBytes -= piece.text.size();
    try {
      // Rather than wait, this thread parses what no other has begun.
      piece.task.run();
      for (Piece later : pending) {
        if (!piece.task.isDone()) {
          later.task.run();
        }
      }
      Workers.end(piece.task);
      if (piece.isCutShort) {
        throwFailure();
      }
      piece.parser.endBatch();
      blockEnds = piece.endsBlock;
      return Optional.of(piece.batch.finish());
    } catch (EngineException e) {
      throw source.placed(e, "line " + piece.lines[0] + ", column 1");
    } finally {
      piece.dropBatch();
      idle.push(piece);
    }
  }

  private void throwFailure() throws IOException {
    if (failure instanceof IOException e) {
      throw e;
    } else if (failure instanceof EngineException e) {
      throw e;
    }
  }

  private void cutAhead() {
    while (!cut
        && source.isDivisible()
        && pending.size() <= workers.threads()
        && pendingBytes < MAX_PENDING_BYTES
        && Heap.freeBytes() >= MIN_FREE_BYTES) {
      if (idle.isEmpty()) {
        all.add(new Piece());
        idle.push(all.get(all.size() - 1));
      }
      Piece piece = idle.peek();
      try {
        cut = !fill(piece);
      } catch (IOException | EngineException e) {
        // A bad row before this place comes first.
        failure = e;
        piece.isCutShort = true;
        cut = true;
      }
      if (piece.rows > 0) {
        piece.task = workers.begin(piece::parse);
        pending.add(idle.pop());
        pendingBytes += piece.text.size();
      }
    }
  }

  /** Takes the rows of the next batch; false if there are none. */
  private boolean fill(Piece piece) throws IOException {
    piece.text.clear();
    piece.rows = 0;
    piece.spanCount = 0;
    piece.endsBlock = false;
    boolean more = source.findRow();
    long from = input.consumed();
    while (more && piece.rows < batchRows && source.findRow()) {
      int size = source.rowSize();
      piece.add(size);
      input.consume(size);
      more = source.goesOn(from);
      piece.endsBlock = serial.blockEnds();
    }
    return piece.rows > 0;
  }

  @Override
  public boolean blockEnds() {
    return blockEnds;
  }

  @Override
  public void close() throws IOException {
    pending.forEach(piece -> Workers.settle(piece.task));
    pending.clear();
    for (Piece piece : all) {
      piece.dropBatch();
      piece.parser.close();
    }
    serial.close();
  }
}
