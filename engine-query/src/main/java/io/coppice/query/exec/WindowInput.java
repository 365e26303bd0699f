package io.coppice.query.exec;

import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Threshold;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.Selection;
import io.coppice.language.type.DataType;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.arrow.memory.BufferAllocator;

/**
 * The sorted rows over which window functions are computed, by their numbers. They are some whole
 * partitions in memory, or one partition in a temporary file. Confined to one thread.
 */
final class WindowInput implements AutoCloseable {
  /** So many pieces of a file stay in memory: those around the bounds of frames. */
  private static final int CACHED_PIECES = 6;

  private static final long FEWEST_PIECE_BYTES = 16 << 10;
  private static final long MAX_PIECE_BYTES = 4 << 20;

  private final List<OutputColumn> columns;
  private final List<SortKey> order;
  private final BufferAllocator allocator;

  /** Null for rows in memory. */
  private final SpillFile file;

  private final long pieceBytes;

  /** The number of the first row of each piece. */
  private final List<Integer> firsts = new ArrayList<>();

  private final Map<Integer, Piece> cached = new LinkedHashMap<>(16, 0.75f, true);

  private Piece last;
  private int rowCount;
  private int mostRows = Threshold.WINDOW_PIECE_ROWS.size();

  /** Neighbouring rows, the first of which has the number {@code first}. */
  record Piece(int first, Block block, RowKeys ordered) {
    int end() {
      return first + block.rows();
    }
  }

  /** Rows in memory, which are taken over. */
  WindowInput(
      List<OutputColumn> columns, List<SortKey> order, Block rows, BufferAllocator allocator) {
    this(columns, order, null, 0, allocator);
    firsts.add(0);
    rowCount = rows.rows();
    cached.put(0, piece(0, rows));
  }

  /**
   * An empty partition on disk.
   *
   * @param memoryBytes what the window may take
   */
  WindowInput(
      List<OutputColumn> columns,
      List<SortKey> order,
      SpillFile file,
      long memoryBytes,
      BufferAllocator allocator) {
    this.columns = columns;
    this.order = order;
    this.file = file;
    this.allocator = allocator;
    this.pieceBytes = Math.max(FEWEST_PIECE_BYTES, Math.min(MAX_PIECE_BYTES, memoryBytes / 32));
  }

  /** Writes the rows [from, to) of a block, which is borrowed. */
  void add(Block rows, int from, int to) {
    if ((long) rowCount + to - from >= Integer.MAX_VALUE) {
      throw new EngineException(
          ErrorCode.TOO_MANY_ROWS,
          "a partition of a window has more than 2147483646 rows; split it with PARTITION BY");
    }
    int step =
        (int) Math.max(1, Threshold.WINDOW_PIECE_ROWS.cap(pieceBytes / (rows.rowBytes() + 8)));
    mostRows = Math.min(mostRows, step);
    for (int at = from; at < to; at += step) {
      int count = Math.min(step, to - at);
      file.write(rows.take(Selection.range(at, at + count).rows(), 0, count));
      firsts.add(rowCount);
      rowCount += count;
    }
  }

  /** Ends adding. */
  void finish() {
    file.finish();
  }

  DataType type(int column) {
    return columns.get(column).type();
  }

  boolean spilled() {
    return file != null;
  }

  int rowCount() {
    return rowCount;
  }

  /** How many rows to {@link #take} at once at most. */
  int mostRows() {
    return mostRows;
  }

  private Piece piece(int first, Block rows) {
    return new Piece(first, rows, new RowKeys(rows, order));
  }

  /** The piece of a row. It stays valid while two others are asked for, or until it is released. */
  Piece at(int row) {
    if (last == null || row < last.first() || row >= last.end()) {
      int number = number(row);
      last = cached.get(number);
      if (last == null) {
        last = read(number);
        cached.put(number, last);
        if (cached.size() > CACHED_PIECES) {
          cached.remove(cached.keySet().iterator().next()).block().close();
        }
      }
    }
    return last;
  }

  private int number(int row) {
    int found = Collections.binarySearch(firsts, row);
    return found >= 0 ? found : -found - 2;
  }

  private Piece read(int number) {
    try {
      return piece(firsts.get(number), file.readBlock(number));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * The piece that begins with a row. It stays valid until it is {@linkplain #release released}.
   */
  Piece hold(int first) {
    return spilled() ? read(number(first)) : at(first);
  }

  void release(Piece held) {
    if (spilled()) {
      held.block().close();
    }
  }

  /** Some columns of the first {@code count} of some rows; valid until the memory is released. */
  List<BatchColumn> pick(List<Integer> wanted, int[] rows, int count, BatchMemory memory) {
    if (spilled()) {
      return take(wanted, rows, count).open(memory);
    }
    Selection selection = Selection.of(rows, count);
    return wanted.stream()
        .map(column -> at(0).block().open(column, memory).pick(selection))
        .toList();
  }

  /** As {@link #pick} for a partition on disk, as a block that is not counted. */
  Block take(List<Integer> wanted, int[] rows, int count) {
    int[] within = Heap.ints(count);
    try (RowBuffer taken = new RowBuffer(wanted.stream().map(columns::get).toList(), allocator)) {
      for (int from = 0, to = 0; from < count; from = to) {
        Piece piece = at(rows[from]);
        for (; to < count && rows[to] >= piece.first() && rows[to] < piece.end(); to++) {
          within[to] = rows[to] - piece.first();
        }
        taken.append(piece.block().only(wanted).take(within, from, to), 0, to - from);
      }
      try (Block all = taken.take()) {
        return all;
      }
    }
  }

  @Override
  public void close() throws IOException {
    cached.values().forEach(piece -> piece.block().close());
    cached.clear();
    if (spilled()) {
      file.close();
    }
  }
}
