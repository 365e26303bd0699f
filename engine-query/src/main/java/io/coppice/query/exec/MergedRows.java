package io.coppice.query.exec;

import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Threshold;
import io.coppice.base.error.Closing;
import io.coppice.base.sort.MultiKeySort;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.expression.vector.CompactColumn;
import io.coppice.expression.vector.DictionaryResults;
import io.coppice.expression.vector.Selection;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.Reserved;
import io.coppice.parts.expression.Values;
import io.coppice.parts.scan.BatchStream;
import io.coppice.parts.scan.PartStreams;
import io.coppice.parts.write.Workers;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.OptionalLong;
import java.util.PriorityQueue;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.types.pojo.Schema;

/**
 * The rows of parts, each in the order of its key, merged to the order that a query asks for. Rows
 * that are equal in it stay as they are in the parts, one part after the other: what comes is what
 * sorting all rows would give. Only rows with one value of what the parts are in order of are
 * sorted at once, by {@link SortRows} if they are many. Confined to one thread.
 */
public final class MergedRows extends ColumnRows {
  /*
   * Of the parts the one with the least next row gives rows until another has a lesser one; how many that are
   * is found by doubling and halving, so that parts whose keys lie apart are copied whole. Where their keys are mixed,
   * a range of each part is copied instead, and the batch is sorted: that takes a fifth of the time of merging single rows.
   *
   * Where parts are in order of less than the query asks for, rows of one value of that are gathered and sorted.
   * Parts that are read from their ends give equal rows backwards, and of equal rows the last part's first: what
   * is gathered is turned round as a whole then, and sorted, which keeps the order of equal rows.
   */

  private static final int MAX_SORTED_HERE = 65_536;

  private final PartStreams parts;
  private final List<OutputColumn> columns;
  private final List<SortKey> keys;
  private final Schema schema;
  private final DictionaryResults results = new DictionaryResults();
  private final KeyOrder order;
  private final boolean sorting;
  private final long wanted;
  private final Supplier<SortRows.Resources> sorts;
  private final ReadProgress counter;
  private final BufferAllocator allocator;
  private final PriorityQueue<Cursor> queue = new PriorityQueue<>(this::compare);

  /** The rows that were taken, range by range, and the keys of the one that was taken last. */
  private final Slice held = new Slice();

  private RowKeys lastKeys;
  private int lastRow;

  /** Whether the held rows have ranges of several parts that are not merged. */
  private boolean mixed;

  private Block given;

  /** The sorted rows of a {@link LargeGroup}, while they are given. */
  private Rows large;

  private boolean started;
  private long rowsLoaded;

  /** The next row of a part. */
  private final class Cursor {
    final int part;
    final BatchStream stream;
    private long rowsCounted;
    private long bytesCounted;
    Block block;
    RowKeys ordered;
    int row;

    Cursor(int part, BatchStream stream) {
      this.part = part;
      this.stream = stream;
    }

    /** Goes to the next batch; false behind the last. */
    boolean load() throws IOException {
      try (BatchMemory lender = new BatchMemory(allocator)) {
        ColumnBatch batch = stream.nextColumns(lender);
        block =
            batch == null
                ? null
                : Block.copyOf(Batches.types(columns), batch.columns(), 0, batch.rows());
      }
      counter.expect(rowsCounted == 0 ? stream.report().rowsChosen() : 0);
      long read = stream.report().rowsRead();
      long bytes = stream.report().uncompressedBytes();
      counter.add(read - rowsCounted, bytes - bytesCounted);
      rowsCounted = read;
      bytesCounted = bytes;
      if (block != null) {
        rowsLoaded += block.rows();
        ordered = new RowKeys(block, keys.subList(0, order.elements()));
        row = order.reversed() ? block.rows() - 1 : 0;
      }
      return block != null;
    }

    /** Rows left in the batch. */
    int left() {
      return order.reversed() ? row + 1 : block.rows() - row;
    }

    /** The last of so many rows, or of the batch. */
    int last(int count) {
      return at(Math.min(count, left()) - 1);
    }

    /** The row that comes after so many others. */
    int at(int after) {
      return order.reversed() ? row - after : row + after;
    }
  }

  /**
   * Rows of parts with these columns; the parts are taken over.
   *
   * @param wanted how many rows of the order are taken at most
   * @param sorts gives what the sort of a large group may use
   */
  public MergedRows(
      PartStreams parts,
      List<OutputColumn> columns,
      List<SortKey> keys,
      KeyOrder order,
      long wanted,
      Supplier<SortRows.Resources> sorts,
      ReadProgress counter,
      BufferAllocator allocator) {
    super(allocator);
    this.parts = parts;
    this.columns = List.copyOf(columns);
    this.keys = List.copyOf(keys);
    this.schema = Batches.schema(columns);
    this.order = order;
    this.sorting = order.reversed() || order.elements() < keys.size();
    this.wanted = wanted;
    this.sorts = sorts;
    this.counter = counter;
    this.allocator = allocator;
  }

  @Override
  public List<OutputColumn> columns() {
    return columns;
  }

  @Override
  protected ColumnBatch nextBatch() throws IOException {
    release();
    if (!started) {
      started = true;
      for (int i = 0; i < parts.streams().size(); i++) {
        Cursor cursor = new Cursor(i, parts.streams().get(i));
        if (cursor.load()) {
          queue.add(cursor);
        }
      }
    }
    while (true) {
      if (large == null) {
        if (!gather((int) Math.max(1, Threshold.SORT_GATHERED_ROWS.cap(wanted)))) {
          return held.rows() > 0 ? give() : null;
        }
        large = sorted(new LargeGroup());
      }
      if (large.next()) {
        return large.columnBatch(memory);
      }
      large.close();
      large = null;
    }
  }

  /** A group's rows in order. Their numbers put equal rows back into the order of the parts. */
  private Rows sorted(LargeGroup group) {
    List<SortKey> all = new ArrayList<>(keys);
    all.add(new SortKey(columns.size(), order.reversed(), false));
    Rows numbered = new SortRows(group, all, wanted, sorts.get());
    return new LimitRows(numbered, Long.MAX_VALUE, 0, columns.size(), allocator);
  }

  /** The held rows and all that equal the last of them, unsorted, with their numbers. */
  private final class LargeGroup extends BlockRows {
    private long count;
    private boolean more = true;

    LargeGroup() {
      super(
          Stream.concat(columns.stream(), Stream.of(new OutputColumn("number", PlainType.INT64)))
              .toList(),
          allocator);
    }

    @Override
    Block nextBlock() throws IOException {
      if (count > 0) {
        if (!more) {
          return null;
        }
        more = gather(1);
      }
      try (Block rows = takeHeld()) {
        long[] numbers = Heap.longs(rows.rows());
        Arrays.setAll(numbers, row -> count + (order.reversed() ? numbers.length - 1 - row : row));
        count += numbers.length;
        List<CompactColumn> all = new ArrayList<>(rows.columns());
        all.add(CompactColumn.ofOwn(new Values.Longs(numbers)));
        return new Block(Batches.types(columns()), all, numbers.length);
      }
    }

    @Override
    public void close() {
      release();
    }
  }

  /**
   * Takes so many rows, and those that must be sorted with them.
   *
   * @return whether it stopped before the last of those, because they are many
   */
  private boolean gather(int gathered) throws IOException {
    while (!queue.isEmpty()) {
      Cursor least = queue.poll();
      int run = run(least);
      int rows = held.rows();
      boolean full = rows >= gathered;
      boolean complete = full && (!sorting || !lastEquals(least, least.row));
      if (complete || rows >= MAX_SORTED_HERE) {
        queue.add(least);
        return !complete;
      }
      if (!full
          && !Threshold.SORT_MIXED_RUN_ROWS.isReachedBy(run)
          && gathered > Threshold.SORT_MIXED_RUN_ROWS.size() * queue.size()
          && !queue.isEmpty()) {
        queue.add(least);
        takeRanges(Math.max(Threshold.SORT_MIXED_RUN_ROWS.size(), gathered / queue.size()));
        continue;
      }
      // Once there are enough, only rows equal to the last are still taken.
      int taken = sorting && full ? equal(least, run) : Math.min(run, Math.max(1, gathered - rows));
      take(least, taken);
      advance(least, taken);
    }
    return false;
  }

  /** Passes over rows of a part, and queues it unless it has ended. */
  private void advance(Cursor cursor, int count) throws IOException {
    if (count < cursor.left()) {
      cursor.row = cursor.at(count);
      queue.add(cursor);
    } else if (cursor.load()) {
      queue.add(cursor);
    }
  }

  /**
   * Looks at so many rows of each part, and takes all up to the least of their last ones. Equal
   * rows come in the order of a merge, and the greatest row comes last.
   */
  private void takeRanges(int window) throws IOException {
    List<Cursor> cursors = new ArrayList<>(queue);
    cursors.sort(Comparator.comparingInt(cursor -> order.reversed() ? -cursor.part : cursor.part));
    queue.clear();
    Cursor bound =
        Collections.min(cursors, (a, b) -> compare(a, a.last(window), b, b.last(window)));
    int boundRow = bound.last(window);
    int boundCount = Math.min(window, bound.left()) - 1;
    for (Cursor cursor : cursors) {
      Holds before = after -> compare(cursor, cursor.at(after), bound, boundRow) < 0;
      if (cursor == bound) {
        take(cursor, boundCount);
      } else {
        int count = before.after(0) ? prefix(Math.min(window, cursor.left()), before) : 0;
        take(cursor, count);
        advance(cursor, count);
      }
    }
    bound.row = boundRow;
    take(bound, 1);
    advance(bound, 1);
    mixed = true;
  }

  /** Rows of a part's batch that come before those of all other parts. */
  private int run(Cursor cursor) {
    Cursor other = queue.peek();
    int left = cursor.left();
    if (other == null || left == 1) {
      return left;
    }
    return prefix(left, after -> compare(cursor, cursor.at(after), other, other.row) < 0);
  }

  /** Of so many rows those that are equal to the one that was taken last. */
  private int equal(Cursor cursor, int run) {
    return prefix(run, after -> lastEquals(cursor, cursor.at(after)));
  }

  private interface Holds {
    boolean after(int rows);
  }

  /** How many rows something holds for, of which it holds for the first. */
  private static int prefix(int rows, Holds holds) {
    int step = 1;
    while (step < rows && holds.after(step)) {
      step *= 2;
    }
    int fine = step / 2;
    int failing = Math.min(step, rows);
    while (failing - fine > 1) {
      int middle = (fine + failing) >>> 1;
      if (holds.after(middle)) {
        fine = middle;
      } else {
        failing = middle;
      }
    }
    return failing;
  }

  private int compare(Cursor a, Cursor b) {
    return compare(a, a.row, b, b.row);
  }

  private int compare(Cursor a, int rowA, Cursor b, int rowB) {
    int compared = a.ordered.compare(0, rowA, b.ordered, rowB);
    if (compared != 0) {
      return compared;
    }
    int parted = Integer.compare(a.part, b.part);
    return order.reversed() ? -parted : parted;
  }

  private boolean lastEquals(Cursor cursor, int row) {
    return lastKeys.compare(0, lastRow, cursor.ordered, row) == 0;
  }

  private void take(Cursor cursor, int count) {
    if (count > 0) {
      lastKeys = cursor.ordered;
      lastRow = cursor.at(count - 1);
      int first = Math.min(cursor.row, lastRow);
      held.add(cursor.block, first, first + count);
    }
  }

  /** The held rows in a block that the caller closes, turned round if they were taken backwards. */
  private Block takeHeld() throws IOException {
    if (order.reversed()) {
      held.reverse();
    }
    mixed = false;
    return held.join(columns, Workers.NONE, allocator);
  }

  /** Makes a batch of what is held. */
  private ColumnBatch give() throws IOException {
    boolean unsorted = sorting || mixed;
    given = takeHeld();
    int rows = given.rows();
    if (!unsorted) {
      return new ColumnBatch(schema, given.open(0, rows, memory), rows, results);
    }
    try (Reserved heap = new Reserved(allocator, "ORDER BY")) {
      heap.growTo((long) rows * MultiKeySort.ROW_BYTES);
      Selection sorted = Selection.of(new RowKeys(given, keys).permutation(rows), rows);
      return new ColumnBatch(schema, given.open(memory), rows, results).pick(sorted, memory);
    }
  }

  /** Lets go of the batch that was given. */
  private void release() {
    memory.release();
    if (given != null) {
      given.close();
      given = null;
    }
  }

  @Override
  public OptionalLong rowsBeforeLimit() {
    return OptionalLong.of(rowsLoaded);
  }

  @Override
  public void close() throws IOException {
    release();
    held.close();
    Closing.all(large == null ? List.of(parts) : List.of(large, parts));
  }
}
