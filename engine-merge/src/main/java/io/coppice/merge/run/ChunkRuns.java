package io.coppice.merge.run;

import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Threshold;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnRanges;
import io.coppice.expression.vector.Selection;
import io.coppice.parts.column.RowRuns;
import io.coppice.parts.column.Vectors;
import java.util.Arrays;
import org.apache.arrow.vector.FieldVector;

/**
 * Runs of neighbouring rows of chunks, one behind the other, to be gathered column by column. Holds
 * the chunks until it is cleared; confined to one thread.
 */
final class ChunkRuns {
  private final RowRuns runs = new RowRuns();
  private Chunk[] chunks = new Chunk[16];
  private int chunkCount;

  /** Of each chunk, the first row that a run has, and the row behind the last. */
  private int[] lows;

  private int[] highs;

  /** Where the rows are if those ranges follow each other; null until it is asked for. */
  private Selection inRanges;

  /** Adds {@code count} rows of a chunk from {@code start} on. */
  void add(Chunk chunk, int start, int count) {
    int place = chunk.place();
    if (place >= chunkCount || chunks[place] != chunk) {
      if (chunkCount == chunks.length) {
        chunks = Arrays.copyOf(chunks, chunkCount * 2);
      }
      place = chunkCount++;
      chunk.hold();
      chunk.setPlace(place);
      chunks[place] = chunk;
    }
    runs.add(place, start, count);
  }

  /** Rows of all runs. */
  int rows() {
    return runs.rows();
  }

  int runCount() {
    return runs.size();
  }

  Chunk chunk(int run) {
    return chunks[runs.source(run)];
  }

  /** The first row of a run in its chunk. */
  int start(int run) {
    return runs.start(run);
  }

  int count(int run) {
    return runs.count(run);
  }

  /**
   * The values of a column, of at least one row, in the form that the chunks have. They outlive the
   * chunks, and are valid until the memory is released.
   */
  BatchColumn values(int column, BatchMemory memory) {
    return chunks[0].column(column) instanceof ChunkColumn.OfVector
        ? copied(column, memory)
        : selected(column, memory);
  }

  private BatchColumn copied(int column, BatchMemory memory) {
    FieldVector[] vectors = new FieldVector[chunkCount];
    Arrays.setAll(vectors, i -> ((ChunkColumn.OfVector) chunks[i].column(column)).vector);
    FieldVector to = memory.own(Vectors.emptyLike(vectors[0], memory.allocator()));
    runs.copy(vectors, to, 0);
    Vectors.finish(to, runs.rows());
    return BatchColumn.of(to, runs.rows(), memory);
  }

  /** A selection of the joined ranges, so that codes stay and rows are picked only on demand. */
  private BatchColumn selected(int column, BatchMemory memory) {
    if (Threshold.MERGE_COPIED_RUN_ROWS.isReachedBy(runs.rows() / runs.size())) {
      return joined(column, memory);
    }
    if (inRanges == null || inRanges.count() != runs.rows()) {
      findRanges();
    }
    ColumnRanges ranges = new ColumnRanges();
    for (int i = 0; i < chunkCount; i++) {
      ranges.add(((ChunkColumn.OfHeap) chunks[i].column(column)).held, lows[i], highs[i]);
    }
    BatchColumn joined = ranges.open(chunks[0].column(column).type, memory);
    return runs.size() == chunkCount ? joined : joined.pick(inRanges, memory);
  }

  private BatchColumn joined(int column, BatchMemory memory) {
    ColumnRanges ranges = new ColumnRanges();
    for (int run = 0; run < runs.size(); run++) {
      ChunkColumn.OfHeap of = (ChunkColumn.OfHeap) chunk(run).column(column);
      ranges.add(of.held, start(run), start(run) + count(run));
    }
    return ranges.open(chunks[0].column(column).type, memory);
  }

  private void findRanges() {
    lows = new int[chunkCount];
    highs = new int[chunkCount];
    Arrays.fill(lows, Integer.MAX_VALUE);
    for (int run = 0; run < runs.size(); run++) {
      int chunk = runs.source(run);
      lows[chunk] = Math.min(lows[chunk], runs.start(run));
      highs[chunk] = Math.max(highs[chunk], runs.start(run) + runs.count(run));
    }
    int[] shifts = new int[chunkCount];
    for (int i = 0, at = 0; i < chunkCount; i++) {
      shifts[i] = at - lows[i];
      at += highs[i] - lows[i];
    }
    int[] places = Heap.ints(runs.rows() + 1);
    for (int run = 0, row = 0; run < runs.size(); row += runs.count(run++)) {
      int first = runs.start(run) + shifts[runs.source(run)];
      places[row] = first; // two without asking: the next run overwrites what is too much
      places[row + 1] = first + 1;
      for (int i = 2; i < runs.count(run); i++) {
        places[row + i] = first + i;
      }
    }
    inRanges = Selection.of(places, runs.rows());
  }

  /** How many columns the chunks have, of which there is one at least. */
  int columnCount() {
    return chunks[0].columns().size();
  }

  void clear() {
    for (int i = 0; i < chunkCount; i++) {
      chunks[i].release();
    }
    Arrays.fill(chunks, 0, chunkCount, null);
    chunkCount = 0;
    inRanges = null;
    runs.clear();
  }
}
