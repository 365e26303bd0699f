package io.coppice.merge.run;

import io.coppice.parts.column.Vectors;
import io.coppice.parts.table.ColumnDefinition;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;

/**
 * The rows of several sources in the order of the sorting key, block by block. Rows with equal keys
 * come in the order of their sources. Blocks end where ClickHouse's do.
 *
 * <p>In memory is a granule of each source, and those that the rows of the next block are of.
 * Confined to one thread; the owner closes it. Sources are borrowed.
 */
final class SortedMerge implements AutoCloseable {
  /*
   * A line of sources, by their present row. The one on top gives as many rows as come before the
   * present row of the next; when it stands at the start of a granule that comes before that row as
   * a whole, the granule passes as a block of its own, behind what was gathered before it.
   */

  private final List<SortedRows> sources;
  private final List<ColumnDefinition> columns;
  private final KeyOrder order;
  private final BufferAllocator allocator;
  private final List<RowTrail> trails;
  private final Optional<RowFold> fold;
  private final Optional<FoldedRows> made;
  private final GatheredRows gathered;
  private final RowFold.Keeping keeping = this::keep;
  private final Cursor[] cursors;
  private final int[] line;
  private int lineSize;
  private boolean begun;
  private long rowsRead;

  /** Rows that may be folded without a block in between, so that a step has an end. */
  private static final int STEP_ROWS = 1 << 16;

  /** Sources of the rows of the run that is being folded. */
  private char[] run = new char[16];

  private int runRows;

  /** Of its rows, those that remain. */
  private final BitSet kept = new BitSet();

  /** Blocks that were full in the midst of what remains of a run. */
  private final Deque<MergedBlock> full = new ArrayDeque<>();

  private Chunk last;
  private int lastRow;
  private int firstSource;

  private static final class Cursor {
    final int source;
    final boolean apart;
    Chunk chunk;
    int row;

    /** The two longs of the present row, by which most comparisons are decided. */
    long first;

    long second;

    Cursor(int source, boolean apart) {
      this.apart = apart;
      this.source = source;
    }

    void standAt(int at) {
      row = at;
      first = chunk.first(at);
      second = chunk.second(at);
    }
  }

  /**
   * @param columns that blocks have
   * @param blocksAreGranules whether blocks are to be as large as the granules that they are of
   * @param fold says which rows remain of those with equal keys; all do without one. It is taken
   * @param folding makes one row of several, where {@code fold} is empty. It is taken
   * @param trails get the source of each row, unless there is a {@code folding}
   */
  SortedMerge(
      List<? extends SortedRows> sources,
      List<ColumnDefinition> columns,
      KeyOrder order,
      int maxBlockRows,
      boolean blocksAreGranules,
      Optional<RowFold> fold,
      Optional<Folding> folding,
      List<RowTrail> trails,
      BufferAllocator allocator) {
    this.sources = List.copyOf(sources);
    this.columns = List.copyOf(columns);
    this.order = order;
    this.allocator = allocator;
    this.fold = fold;
    this.made = folding.map(f -> new FoldedRows(columns, f, maxBlockRows, allocator));
    this.trails = List.copyOf(trails);
    this.gathered = new GatheredRows(maxBlockRows, blocksAreGranules, allocator);
    this.cursors = new Cursor[sources.size()];
    this.line = new int[sources.size()];
    for (int i = 0; i < cursors.length; i++) {
      cursors[i] = new Cursor(i, sources.get(i).apart());
    }
  }

  /** Rows that were read of the sources. */
  long rowsRead() {
    return rowsRead;
  }

  /**
   * The next block, which the caller closes; empty at the end. A block without rows where many were
   * folded and nothing is full yet.
   */
  Optional<MergedBlock> next() throws IOException {
    if (!begun) {
      begun = true;
      for (Cursor cursor : cursors) {
        load(cursor);
      }
    }
    if (fold.isPresent()) {
      return folded(fold.get());
    }
    if (made.isPresent()) {
      return made(made.get());
    }
    while (lineSize > 0) {
      if (gathered.full()) {
        return Optional.of(gathered.take());
      }
      Cursor top = at(0);
      if (top.row == 0 && passes(top)) {
        return Optional.of(gathered.rows() > 0 ? gathered.take() : pass(top));
      }
      advance(top);
    }
    return gathered.rows() > 0 ? Optional.of(gathered.take()) : Optional.empty();
  }

  private Optional<MergedBlock> folded(RowFold folding) throws IOException {
    for (int looked = 0; lineSize > 0 && full.isEmpty(); looked++) {
      Cursor top = at(0);
      if (runRows > 0
          && (top.apart && top.source == firstSource
              || order.compare(last, lastRow, top.chunk, top.row) != 0)) {
        if (gathered.full()) {
          return Optional.of(gathered.take());
        }
        endRun(folding);
        continue;
      }
      if (looked >= STEP_ROWS) {
        return Optional.of(new MergedBlock(List.of(), 0));
      }
      folding.add(top.chunk, top.row, keeping);
      remember(top);
      moveOn(top, 1);
    }
    if (full.isEmpty() && runRows > 0 && !gathered.full()) {
      endRun(folding);
    }
    if (!full.isEmpty()) {
      return Optional.of(full.removeFirst());
    }
    return gathered.rows() > 0 ? Optional.of(gathered.take()) : Optional.empty();
  }

  private void keep(Chunk chunk, int row, int place) {
    if (gathered.full()) {
      full.addLast(gathered.take());
    }
    gathered.add(chunk, row, 1);
    kept.set(place);
  }

  private Optional<MergedBlock> made(FoldedRows to) throws IOException {
    while (lineSize > 0) {
      Cursor top = at(0);
      if (to.add(top.chunk, top.row)) {
        moveOn(top, 1);
      } else {
        to.settle();
        return Optional.of(to.full() ? to.take() : new MergedBlock(List.of(), 0));
      }
    }
    to.end();
    to.settle();
    return to.rows() > 0 ? Optional.of(to.take()) : Optional.empty();
  }

  /** Up to where rows of the source on top come before the present row of the next. */
  private int endOfTop() {
    Cursor top = at(0);
    int end = top.chunk.rows();
    if (lineSize > 1) {
      Cursor next = at(1);
      end =
          order.firstBehind(
              top.chunk, top.row + 1, end, next.chunk, next.row, top.source > next.source);
    }
    return end;
  }

  private void remember(Cursor top) {
    if (runRows == run.length) {
      run = Arrays.copyOf(run, runRows * 2);
    }
    run[runRows++] = (char) top.source;
    if (last != top.chunk) {
      top.chunk.hold();
      forgetLast();
      last = top.chunk;
    }
    lastRow = top.row;
    if (runRows == 1) {
      firstSource = top.source;
    }
  }

  private void forgetLast() {
    if (last != null) {
      last.release();
      last = null;
    }
  }

  private void endRun(RowFold folding) throws IOException {
    folding.end(keeping);
    for (RowTrail trail : trails) {
      for (int place = 0; place < runRows; place++) {
        if (kept.get(place)) {
          trail.add(run[place], 1);
        } else {
          trail.skip(run[place]);
        }
      }
    }
    runRows = 0;
    kept.clear();
  }

  /** Whether a whole chunk comes before the present row of the next source. */
  private boolean passes(Cursor top) {
    if (lineSize == 1) {
      return true;
    }
    Cursor next = at(1);
    int c = order.compare(top.chunk, top.chunk.rows() - 1, next.chunk, 0);
    return c < 0 || (c == 0 && top.source < next.source);
  }

  private MergedBlock pass(Cursor top) throws IOException {
    Chunk chunk = top.chunk;
    chunk.hold();
    MergedBlock block = new MergedBlock(chunk);
    boolean done = false;
    try {
      take(top, chunk.rows());
      done = true;
      return block;
    } finally {
      if (!done) {
        block.close();
      }
    }
  }

  private void advance(Cursor top) throws IOException {
    int count = gathered.room(top.chunk, endOfTop() - top.row);
    gathered.add(top.chunk, top.row, count);
    take(top, count);
  }

  /** Moves the cursor on top over rows. */
  private void take(Cursor top, int count) throws IOException {
    for (RowTrail trail : trails) {
      trail.add(top.source, count);
    }
    moveOn(top, count);
  }

  private void moveOn(Cursor top, int count) throws IOException {
    if (top.row + count < top.chunk.rows()) {
      top.standAt(top.row + count);
      sink(top);
    } else {
      nextChunk(top);
    }
  }

  private void nextChunk(Cursor top) throws IOException {
    System.arraycopy(line, 1, line, 0, --lineSize);
    top.chunk.release();
    top.chunk = null;
    load(top);
  }

  /** Reads the next rows, and puts the cursor in the line unless there are none. */
  private void load(Cursor cursor) throws IOException {
    SortedRows source = sources.get(cursor.source);
    while (true) {
      Optional<List<FieldVector>> read = source.next(columns);
      if (read.isEmpty()) {
        return;
      }
      List<FieldVector> vectors = read.get();
      int rows = vectors.get(0).getValueCount();
      boolean taken = false;
      try {
        if (rows > 0) {
          cursor.chunk = order.chunk(vectors, rows, source.shared(columns), allocator);
          taken = true;
        }
      } finally {
        if (!taken) {
          Vectors.close(vectors);
        }
      }
      if (taken) {
        rowsRead += rows;
        cursor.standAt(0);
        push(cursor);
        return;
      }
    }
  }

  /** The source at a place of the line. */
  private Cursor at(int place) {
    return cursors[line[place]];
  }

  private boolean before(Cursor a, Cursor b) {
    if (a.first != b.first) {
      return a.first < b.first;
    }
    if (a.second != b.second) {
      return a.second < b.second;
    }
    int c = order.compareRest(a.chunk, a.row, b.chunk, b.row);
    return c < 0 || (c == 0 && a.source < b.source);
  }

  private void push(Cursor cursor) {
    System.arraycopy(line, 0, line, 1, lineSize++);
    line[0] = cursor.source;
    sink(cursor);
  }

  /** Moves the source on top to its place, which is mostly one of the first two. */
  private void sink(Cursor top) {
    if (lineSize == 1 || before(top, at(1))) {
      return;
    }
    line[0] = line[1];
    if (lineSize == 2 || before(top, at(2))) {
      line[1] = top.source;
    } else {
      sinkFar(top);
    }
  }

  private void sinkFar(Cursor top) {
    int low = 3;
    int high = lineSize;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (before(top, at(middle))) {
        high = middle;
      } else {
        low = middle + 1;
      }
    }
    System.arraycopy(line, 2, line, 1, low - 2);
    line[low - 1] = top.source;
  }

  @Override
  public void close() {
    gathered.close();
    full.forEach(MergedBlock::close);
    full.clear();
    fold.ifPresent(RowFold::close);
    made.ifPresent(FoldedRows::close);
    forgetLast();
    List<Chunk> chunks = new ArrayList<>();
    for (Cursor cursor : cursors) {
      if (cursor.chunk != null) {
        chunks.add(cursor.chunk);
        cursor.chunk = null;
      }
    }
    chunks.forEach(Chunk::release);
  }
}
