package io.coppice.rowformat.read;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.parts.text.BatchReader;
import io.coppice.parts.value.TextBytes;
import io.coppice.parts.write.Workers;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * Parses JSON rows on several threads. The calling thread cuts the text into the batches that a
 * {@link JsonReader} would give, so the batches and the errors are the same. The first batch is
 * read without other threads, since most inputs have no second. Confined to one thread.
 */
final class ParallelJsonReader implements BatchReader {
  /** No further text is cut while this much is being parsed. */
  private static final long MAX_PENDING_BYTES = Math.min(256 << 20, Heap.budgetBytes() / 16);

  /** With less heap, rows are parsed on one thread, which copies no text. */
  private static final long MIN_FREE_BYTES = 96 << 20;

  private final JsonReader source;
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

  /** The text of one batch, and a reader that is used again for later ones. */
  private final class Piece {
    final JsonReader reader = source.copyWithoutInput();
    final TextBytes text = new TextBytes();
    int[] ends = new int[1024];
    long[] lines = new long[1024];
    int rows;
    boolean endsBlock;
    RowBatch batch;
    FutureTask<?> task;

    void add(int size) {
      if (rows == ends.length) {
        ends = Heap.copyOf(ends, 2 * rows);
        lines = Heap.copyOf(lines, 2 * rows);
      }
      text.put(source.input.bytes(), source.input.start(), size);
      lines[rows] = source.input.line();
      ends[rows++] = text.size();
    }

    Piece parse() {
      batch = reader.beginBatch(rows);
      for (int i = 0; i < rows; i++) {
        int from = i == 0 ? 0 : ends[i - 1];
        reader.input.hold(text.array(), from, ends[i], lines[i]);
        reader.row(batch, ends[i] - from);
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

  ParallelJsonReader(JsonReader source, Workers workers) {
    this.source = source;
    this.workers = workers;
  }

  @Override
  public Optional<VectorSchemaRoot> next() throws IOException {
    if (begun) {
      cutAhead();
    }
    if (pending.isEmpty()) {
      if (failure instanceof IOException e) {
        throw e;
      } else if (failure instanceof EngineException e) {
        throw e;
      }
      begun = true;
      Optional<VectorSchemaRoot> batch = source.next();
      blockEnds = source.blockEnds();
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
      source.takeNamesOf(piece.reader);
      source.checkBatch();
      blockEnds = piece.endsBlock;
      return Optional.of(piece.batch.finish());
    } catch (EngineException e) {
      throw source.placed(e, "line " + piece.lines[0] + ", column 1");
    } finally {
      piece.dropBatch();
      idle.push(piece);
    }
  }

  private void cutAhead() {
    while (!cut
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
    piece.endsBlock = false;
    boolean more = source.findRow();
    long from = source.input.consumed();
    while (more && piece.rows < source.options.batchRows()) {
      int size = source.rowSize("object");
      piece.add(size);
      source.input.consume(size);
      more = source.goesOn(from);
      piece.endsBlock = source.blockEnds();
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
      piece.reader.close();
    }
    source.close();
  }
}
