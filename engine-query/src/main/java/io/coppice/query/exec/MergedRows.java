package io.coppice.query.exec;

import io.coppice.base.error.Closing;
import io.coppice.base.sort.MultiKeySort;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.Reserved;
import io.coppice.parts.column.Gather;
import io.coppice.parts.column.TypeOperators;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.scan.BatchStream;
import io.coppice.parts.scan.PartStreams;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.OptionalLong;
import java.util.PriorityQueue;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.BigIntVector;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * The rows of parts, each in the order of its key, merged to the order that a query asks for. Rows
 * that are equal in it stay as they are in the parts, one part after the other: what comes is what
 * sorting all rows would give. Only rows with one value of what the parts are in order of are
 * sorted at once, by {@link SortRows} if they are many. Confined to one thread.
 */
public final class MergedRows implements Rows {
  /*
   * Of the parts the one with the least next row gives rows until another has a lesser one; how many that are
   * is found by doubling and halving, so that parts whose keys lie apart are copied whole. Where their keys are mixed,
   * a range of each part is copied instead, and the batch is sorted: that takes a fifth of the time of merging single rows.
   *
   * Where parts are in order of less than the query asks for, rows of one value of that are gathered and sorted.
   * Parts that are read from their ends give equal rows backwards, and of equal rows the last part's first: what
   * is gathered is turned round as a whole then, and sorted, which keeps the order of equal rows.
   */

  private static final int MAX_GATHERED = 16_384;
  private static final int MAX_SORTED_HERE = 65_536;

  /** A part that gives fewer rows in a row is mixed with others. */
  private static final int MIN_RUN_ROWS = 32;

  private final PartStreams parts;
  private final List<OutputColumn> columns;
  private final List<SortKey> keys;
  private final List<TypeOperators> keyOperators;
  private final KeyOrder order;
  private final boolean sorting;
  private final long wanted;
  private final Supplier<SortRows.Resources> sorts;
  private final ReadProgress counter;
  private final BufferAllocator allocator;
  private final PriorityQueue<Cursor> queue = new PriorityQueue<>(this::compare);
  private List<FieldVector> held;
  private int rows;

  /** Whether the held rows have ranges of several parts that are not merged. */
  private boolean mixed;

  private VectorSchemaRoot batch;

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
    List<FieldVector> vectors = List.of();
    int row;

    Cursor(int part, BatchStream stream) {
      this.part = part;
      this.stream = stream;
    }

    /** Goes to the next batch; false behind the last. */
    boolean load() throws IOException {
      boolean more = stream.next();
      long read = stream.report().rowsRead();
      long bytes = stream.report().uncompressedBytes();
      counter.add(read - rowsCounted, bytes - bytesCounted);
      rowsCounted = read;
      bytesCounted = bytes;
      if (more) {
        rowsLoaded += stream.batch().getRowCount();
        vectors = stream.batch().getFieldVectors();
        row = order.reversed() ? stream.batch().getRowCount() - 1 : 0;
      }
      return more;
    }

    /** Rows left in the batch. */
    int left() {
      return order.reversed() ? row + 1 : stream.batch().getRowCount() - row;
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
    this.parts = parts;
    this.columns = List.copyOf(columns);
    this.keys = List.copyOf(keys);
    this.keyOperators =
        keys.stream().map(key -> TypeOperators.of(columns.get(key.column()).type())).toList();
    this.order = order;
    this.sorting = order.reversed() || order.elements() < keys.size();
    this.wanted = wanted;
    this.sorts = sorts;
    this.counter = counter;
    this.allocator = allocator;
    this.held = Batches.vectors(columns, allocator);
  }

  @Override
  public List<OutputColumn> columns() {
    return columns;
  }

  @Override
  public boolean next() throws IOException {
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
        if (!gather((int) Math.max(1, Math.min(MAX_GATHERED, wanted)))) {
          return rows > 0 && give();
        }
        large = sorted(new LargeGroup());
      }
      if (large.next()) {
        batch = large.batch();
        return true;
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
  private final class LargeGroup implements Rows {
    private final List<OutputColumn> numbered =
        Stream.concat(columns.stream(), Stream.of(new OutputColumn("number", PlainType.INT64)))
            .toList();
    private final BigIntVector numbers = new BigIntVector("number", allocator);
    private long count;
    private boolean more = true;

    @Override
    public List<OutputColumn> columns() {
      return numbered;
    }

    @Override
    public boolean next() throws IOException {
      if (count > 0) {
        clear();
        if (!more) {
          return false;
        }
        more = gather(1);
      }
      held.forEach(vector -> Vectors.finish(vector, rows));
      for (int row = 0; row < rows; row++) {
        numbers.setSafe(row, count++);
      }
      numbers.setValueCount(rows);
      return true;
    }

    @Override
    public VectorSchemaRoot batch() {
      List<FieldVector> vectors = new ArrayList<>(held);
      vectors.add(numbers);
      return Batches.of(Batches.schema(numbered), vectors, rows);
    }

    @Override
    public void close() {
      numbers.close();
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
      boolean full = rows >= gathered;
      boolean complete = full && (!sorting || !sameAsLast(least));
      if (complete || rows >= MAX_SORTED_HERE) {
        queue.add(least);
        return !complete;
      }
      if (!full
          && run < MIN_RUN_ROWS
          && gathered > MIN_RUN_ROWS * queue.size()
          && !queue.isEmpty()) {
        queue.add(least);
        takeRanges(Math.max(MIN_RUN_ROWS, gathered / queue.size()));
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
    for (int i = 0; i < order.elements(); i++) {
      SortKey key = keys.get(i);
      int compared =
          keyOperators
              .get(i)
              .compare(a.vectors.get(key.column()), rowA, b.vectors.get(key.column()), rowB);
      if (compared != 0) {
        return key.descending() ? -compared : compared;
      }
    }
    int parted = Integer.compare(a.part, b.part);
    return order.reversed() ? -parted : parted;
  }

  private boolean sameAsLast(Cursor cursor) {
    held.forEach(vector -> Vectors.finish(vector, rows));
    return lastEquals(cursor, cursor.row);
  }

  private boolean lastEquals(Cursor cursor, int row) {
    for (int i = 0; i < order.elements(); i++) {
      SortKey key = keys.get(i);
      FieldVector last = held.get(key.column());
      FieldVector vector = cursor.vectors.get(key.column());
      if (keyOperators.get(i).compare(last, rows - 1, vector, row) != 0) {
        return false;
      }
    }
    return true;
  }

  private void take(Cursor cursor, int count) {
    int[] backwards =
        order.reversed()
            ? IntStream.range(0, count).map(after -> cursor.row - after).toArray()
            : null;
    for (int i = 0; i < held.size(); i++) {
      if (backwards == null) {
        Gather.appendRange(cursor.vectors.get(i), cursor.row, count, held.get(i), rows);
      } else {
        Gather.append(cursor.vectors.get(i), backwards, 0, count, held.get(i), rows);
      }
    }
    rows = Math.addExact(rows, count);
  }

  /** Makes a batch of what is held. */
  private boolean give() {
    held.forEach(vector -> Vectors.finish(vector, rows));
    if (order.reversed()) {
      int last = rows - 1;
      reorder(IntStream.rangeClosed(0, last).map(row -> last - row).toArray());
    }
    if (sorting || mixed) {
      try (Reserved heap = new Reserved(allocator, "ORDER BY")) {
        heap.growTo((long) rows * MultiKeySort.ROW_BYTES);
        reorder(new RowKeys(columns, keys, held).permutation(rows));
      }
    }
    batch = Batches.of(Batches.schema(columns), held, rows);
    return true;
  }

  private void reorder(int[] permutation) {
    List<FieldVector> reordered = Batches.take(held, permutation, rows, allocator);
    Vectors.close(held);
    held = reordered;
  }

  /** Lets go of the batch that was given. */
  private void release() {
    if (batch != null) {
      batch = null;
      clear();
    }
  }

  private void clear() {
    rows = 0;
    mixed = false;
    Vectors.close(held);
    held = Batches.vectors(columns, allocator);
  }

  @Override
  public VectorSchemaRoot batch() {
    return batch;
  }

  @Override
  public OptionalLong rowsBeforeLimit() {
    return OptionalLong.of(rowsLoaded);
  }

  @Override
  public void close() throws IOException {
    Vectors.close(held);
    held = List.of();
    Closing.all(large == null ? List.of(parts) : List.of(large, parts));
  }
}
