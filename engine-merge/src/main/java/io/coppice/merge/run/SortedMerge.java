package io.coppice.merge.run;

import io.coppice.base.check.Threshold;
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

/**
 * The rows of several sources in the order of the sorting key, block by block. Rows with equal keys
 * come in the order of their sources. Blocks end where ClickHouse's do.
 *
 * <p>In memory is a granule of each source, and those that the rows of the next block are of.
 * Confined to one thread; the owner closes it. Sources are borrowed.
 */
final class SortedMerge implements MergedBlocks {
  /*
   * A line of sources, by their present row. The one on top gives as many rows as come before the
   * present row of the next; when it stands at the start of a granule that comes before that row as
   * a whole, the granule passes as a block of its own, behind what was gathered before it.
   *
   * Rows that are folded go through a MergeWindow instead. The first sources of the line give it all
   * their rows up to a limit, and go back into the line when it is used up.
   */

  private final List<SortedRows> sources;
  private final KeyOrder order;
  private final BlockForm form;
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

  private int firstSource;

  private final MergeWindow window;

  /** The next row of the window. */
  private int next;

  /** So many sources at the head of the line have rows in the window. */
  private int inWindow;

  /** The most rows that a source gives to a window. */
  private int sliceRows;

  private static final class Cursor {
    final int source;
    final boolean apart;
    Chunk chunk;
    int row;

    /** The row before which its slice of the window ends. */
    int sliceEnd;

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
   * @param columns of the chunks
   * @param fold says which rows remain of those with equal keys; all do without one. It is taken
   * @param folding makes one row of several, where {@code fold} is empty. It is taken
   * @param trails get the source of each row, unless there is a {@code folding}
   */
  SortedMerge(
      List<? extends SortedRows> sources,
      List<ColumnDefinition> columns,
      KeyOrder order,
      BlockForm form,
      Optional<RowFold> fold,
      Optional<Folding> folding,
      List<RowTrail> trails,
      BufferAllocator allocator) {
    this.sources = List.copyOf(sources);
    this.order = order;
    this.form = form;
    this.window = new MergeWindow(order, sources.size());
    this.sliceRows = Threshold.MERGE_WINDOW_ROWS.size();
    this.fold = fold;
    this.made = folding.map(f -> new FoldedRows(columns, f, form, allocator));
    this.trails = List.copyOf(trails);
    this.gathered = new GatheredRows(form, allocator);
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

  /** Reads the first rows of each source. A caller that takes single rows begins with this. */
  void begin() throws IOException {
    if (!begun) {
      begun = true;
      for (Cursor cursor : cursors) {
        load(cursor);
      }
    }
  }

  @Override
  public Optional<MergedBlock> next() throws IOException {
    begin();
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
      if (top.row == 0 && top.chunk.end() == top.chunk.rows() && passes(top)) {
        return Optional.of(gathered.rows() > 0 ? gathered.take() : pass(top));
      }
      advance(top);
    }
    return gathered.rows() > 0 ? Optional.of(gathered.take()) : Optional.empty();
  }

  private Optional<MergedBlock> folded(RowFold folding) throws IOException {
    boolean anywhere = form.cuts() == BlockForm.Cuts.ANYWHERE;
    boolean passesLone = anywhere && trails.isEmpty() && folding.keepsLoneRows();
    int stepRows = anywhere ? form.maxRows() : STEP_ROWS;
    for (int looked = 0; full.isEmpty() && hasRow(); looked++) {
      int source = window.source(next);
      if (runRows > 0
          && (!window.sameKey(next) || (source == firstSource && cursors[source].apart))) {
        if (gathered.full()) {
          return Optional.of(gathered.take());
        }
        endRun(folding);
        if (!full.isEmpty()) {
          break;
        }
      }
      if (looked >= stepRows) {
        return Optional.of(
            anywhere && gathered.rows() > 0 ? gathered.take() : new MergedBlock(List.of(), 0));
      }
      int lone = passesLone && runRows == 0 ? window.loneRows(next) : 0;
      if (lone > 0) {
        if (gathered.full()) {
          return Optional.of(gathered.take());
        }
        int count = gathered.room(window.chunk(next), lone);
        gathered.add(window.chunk(next), window.row(next), count);
        next += count;
        looked += count - 1;
        continue;
      }
      folding.add(window.chunk(next), window.row(next), keeping);
      remember(source);
      next++;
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
    if (!trails.isEmpty()) {
      kept.set(place);
    }
  }

  private Optional<MergedBlock> made(FoldedRows to) throws IOException {
    while (hasRow()) {
      if (to.add(window.chunk(next), window.row(next), window.sameKey(next))) {
        next++;
      } else {
        to.settle();
        return Optional.of(to.full() ? to.take() : new MergedBlock(List.of(), 0));
      }
    }
    to.end();
    to.settle();
    return to.rows() > 0 ? Optional.of(to.take()) : Optional.empty();
  }

  /** Whether the window has another row. It is filled again when it is used up. */
  boolean hasRow() throws IOException {
    return next < window.size() || nextWindow();
  }

  /** The chunk of the window's next row. It is held until {@link #hasRow} is asked for another. */
  Chunk chunk() {
    return window.chunk(next);
  }

  int row() {
    return window.row(next);
  }

  int source() {
    return window.source(next);
  }

  /** Whether the next row has the key of the one before it. */
  boolean sameKey() {
    return window.sameKey(next);
  }

  void skipRow() {
    next++;
  }

  private boolean nextWindow() throws IOException {
    window.clear();
    next = 0;
    int[] used = Arrays.copyOf(line, inWindow);
    lineSize -= inWindow;
    System.arraycopy(line, inWindow, line, 0, lineSize);
    inWindow = 0;
    for (int source : used) {
      Cursor cursor = cursors[source];
      if (cursor.sliceEnd < cursor.chunk.end()) {
        cursor.standAt(cursor.sliceEnd);
        push(cursor);
      } else {
        load(cursor);
      }
    }
    if (lineSize == 0) {
      return false;
    }
    long rows = cutSlices();
    while (rows > 2L * Threshold.MERGE_WINDOW_ROWS.size() && sliceRows > 1) {
      sliceRows = (int) Math.max(1, sliceRows * (long) Threshold.MERGE_WINDOW_ROWS.size() / rows);
      rows = cutSlices();
    }
    if (rows < Threshold.MERGE_WINDOW_ROWS.size() / 2) {
      sliceRows = Threshold.MERGE_WINDOW_ROWS.cap(2 * sliceRows);
    }
    Arrays.sort(line, 0, inWindow);
    for (int i = 0; i < inWindow; i++) {
      Cursor cursor = at(i);
      window.add(cursor.source, cursor.chunk, cursor.row, cursor.sliceEnd);
    }
    window.sort();
    return true;
  }

  /**
   * Ends the slices at the first of the last rows that the sources can give, so that no row outside
   * comes before one inside. Returns how many rows they have.
   */
  private long cutSlices() {
    Cursor limit = at(0);
    for (inWindow = 1; inWindow < lineSize; inWindow++) {
      Cursor cursor = at(inWindow);
      if (!before(cursor, cursor.row, limit, reach(limit) - 1)) {
        break;
      }
      if (before(cursor, reach(cursor) - 1, limit, reach(limit) - 1)) {
        limit = cursor;
      }
    }
    long rows = 0;
    for (int i = 0; i < inWindow; i++) {
      Cursor cursor = at(i);
      cursor.sliceEnd =
          cursor.source == limit.source
              ? reach(limit)
              : order.firstBehind(
                  cursor.chunk,
                  cursor.row + 1,
                  reach(cursor),
                  limit.chunk,
                  reach(limit) - 1,
                  cursor.source > limit.source);
      rows += cursor.sliceEnd - cursor.row;
    }
    return rows;
  }

  private int reach(Cursor cursor) {
    return Math.min(cursor.chunk.end(), cursor.row + sliceRows);
  }

  private boolean before(Cursor a, int x, Cursor b, int y) {
    int c = order.compare(a.chunk, x, b.chunk, y);
    return c < 0 || (c == 0 && a.source < b.source);
  }

  /** Up to where rows of the source on top come before the present row of the next. */
  private int endOfTop() {
    Cursor top = at(0);
    int end = top.chunk.end();
    if (lineSize > 1) {
      Cursor second = at(1);
      end =
          order.firstBehind(
              top.chunk, top.row + 1, end, second.chunk, second.row, top.source > second.source);
    }
    return end;
  }

  private void remember(int source) {
    if (runRows == run.length) {
      run = Arrays.copyOf(run, runRows * 2);
    }
    if (runRows == 0) {
      firstSource = source;
    }
    run[runRows++] = (char) source;
  }

  private void endRun(RowFold folding) throws IOException {
    folding.end(keeping);
    if (!trails.isEmpty()) {
      tellTrails();
    }
    runRows = 0;
  }

  private void tellTrails() throws IOException {
    for (RowTrail trail : trails) {
      for (int place = 0; place < runRows; place++) {
        if (kept.get(place)) {
          trail.add(run[place], 1);
        } else {
          trail.skip(run[place]);
        }
      }
    }
    kept.clear();
  }

  /** Whether a whole chunk comes before the present row of the next source. */
  private boolean passes(Cursor top) {
    if (lineSize == 1) {
      return true;
    }
    return before(top, top.chunk.rows() - 1, at(1), 0);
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

    if (top.row + count < top.chunk.end()) {
      top.standAt(top.row + count);
      sink(top);
    } else {
      System.arraycopy(line, 1, line, 0, --lineSize);
      load(top);
    }
  }

  /** Reads the next rows, and puts the cursor in the line unless there are none. */
  private void load(Cursor cursor) throws IOException {
    if (cursor.chunk != null) {
      cursor.chunk.release();
      cursor.chunk = null;
    }
    cursor.chunk = sources.get(cursor.source).next().orElse(null);
    if (cursor.chunk != null) {
      rowsRead += cursor.chunk.rows();
      cursor.standAt(cursor.chunk.start());
      push(cursor);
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
    window.close();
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
