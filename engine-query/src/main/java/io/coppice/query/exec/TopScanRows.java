package io.coppice.query.exec;

import io.coppice.base.bytes.Heap;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.expression.vector.CompactColumn;
import io.coppice.expression.vector.NumberBuffer;
import io.coppice.expression.vector.Selection;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.expression.Values;
import io.coppice.parts.scan.ScanTasks;
import io.coppice.parts.write.Workers;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.apache.arrow.memory.BufferAllocator;

/**
 * The first rows of a table in an order, with late materialization. Equal rows stay in the order of
 * the scan, whatever the number of threads.
 *
 * <ol>
 *   <li>Each thread takes tasks of the scan, and keeps the keys and positions of its best rows.
 *   <li>If the first key is a stored number or time, that column is read first. Granules in which
 *       no value reaches the best threshold so far are not read further, not even for the filter.
 *       The bounds that earlier scans have noted may tell that without a look at its rows.
 *   <li>The other columns are read for the winners, from the same parts.
 * </ol>
 */
public final class TopScanRows extends BlockRows {
  private final ScanTasks tasks;

  private final List<TypedExpression> expressions;
  private final Optional<String> probed;
  private final long limit;
  private final Workers workers;
  private final ReadProgress progress;
  private final BufferAllocator allocator;

  /** The keys, then the position: the task in the high half, the place in it in the low half. */
  private final List<OutputColumn> keyColumns = new ArrayList<>();

  private final List<SortKey> order = new ArrayList<>();
  private final AtomicInteger tasksTaken = new AtomicInteger();
  private final AtomicLong bound = new AtomicLong(Long.MAX_VALUE);
  private final AtomicLong rowsOffered = new AtomicLong();
  private final AtomicLong rowsUnreported = new AtomicLong();
  private final AtomicLong bytesUnreported = new AtomicLong();

  private Thread statementThread;

  /**
   * @param tasks taken over; they have the wanted columns and those of the keys
   * @param expressions the keys
   * @param keys their directions
   * @param probed the column that is the first key, if it is cheap to read ahead of the others
   */
  public TopScanRows(
      ScanTasks tasks,
      List<OutputColumn> columns,
      List<TypedExpression> expressions,
      List<SortKey> keys,
      Optional<String> probed,
      long limit,
      Workers workers,
      ReadProgress progress,
      BufferAllocator allocator) {
    super(columns, allocator);
    this.tasks = tasks;
    this.expressions = List.copyOf(expressions);
    this.probed = probed;
    this.limit = limit;
    this.workers = workers.atMost(tasks.maxThreads());
    this.progress = progress;
    this.allocator = allocator;
    for (TypedExpression key : expressions) {
      keyColumns.add(
          key instanceof TypedExpression.ColumnReference column
              ? new OutputColumn(column.name(), column.declaredType())
              : new OutputColumn(key.text(), key.type()));
    }
    keyColumns.add(new OutputColumn("position", PlainType.INT64));
    order.addAll(keys);
    order.add(new SortKey(keys.size(), false, false));
  }

  @Override
  Block nextBlock() throws IOException {
    if (statementThread != null) {
      return null;
    }
    statementThread = Thread.currentThread();
    List<CompactColumn> all = new ArrayList<>();
    int rows;
    try (Block winners = winners()) {
      rows = winners.rows();
      if (rows == 0) {
        return null;
      }
      List<OutputColumn> late = columns().stream().filter(column -> keyOf(column) < 0).toList();
      Iterator<CompactColumn> fetched =
          late.isEmpty() ? Collections.emptyIterator() : fetch(late, winners).columns().iterator();
      for (OutputColumn column : columns()) {
        all.add(keyOf(column) < 0 ? fetched.next() : winners.column(keyOf(column)));
      }
    }
    report();
    return new Block(Batches.types(columns()), all, rows).countedBy(allocator);
  }

  /** The key that is this column, or -1. */
  private int keyOf(OutputColumn column) {
    for (int i = 0; i < expressions.size(); i++) {
      if (expressions.get(i) instanceof TypedExpression.ColumnReference key
          && key.name().equals(column.name())) {
        return i;
      }
    }
    return -1;
  }

  /** Progress goes to the client, so only the statement's own thread reports it. */
  private void report() {
    if (Thread.currentThread() == statementThread) {
      progress.add(rowsUnreported.getAndSet(0), bytesUnreported.getAndSet(0));
    } else {
      progress.cancellation().check();
    }
  }

  private Block winners() throws IOException {
    try (TopRows all = new TopRows(keyColumns, order, limit, allocator)) {
      workers.each(
          Math.min(workers.threads(), tasks.count()),
          thread -> {
            try (Search search = new Search();
                Block best = search.run()) {
              synchronized (all) {
                all.add(best);
              }
            } finally {
              tasksTaken.set(tasks.count()); // a failure stops the other threads too
            }
          });
      report();
      return all.takeSorted();
    }
  }

  /** The work of one thread. */
  private final class Search implements AutoCloseable {
    private final ScanTasks.Reader rows =
        tasks.reader(
            expressions.stream().flatMap(key -> key.columns().stream()).distinct().toList(), true);
    private final ScanTasks.Reader probe = tasks.reader(probed.stream().toList(), false);
    private final TopRows best = new TopRows(keyColumns, order, limit, allocator);
    private final KeyWords offeredKey = new KeyWords(keyColumns, order.subList(0, 1));
    private final KeyWords probedKey = new KeyWords(keyColumns, order.subList(0, 1));
    private final BatchMemory memory = new BatchMemory(allocator);
    private int task;

    /** The rows of a piece that reach the bound. */
    private int[] chosen = new int[0];

    /** The positions in the task at which the probed column reaches the bound. */
    private int[] reaching = new int[0];

    private int reachingCount;

    /** The best rows of the tasks that this thread gets. */
    Block run() throws IOException {
      for (int taken;
          !progress.exhausted() && (taken = tasksTaken.getAndIncrement()) < tasks.count(); ) {
        // Times and ids tend to grow with the scan, so their greatest values are at its end.
        task = order.get(0).descending() ? tasks.count() - 1 - taken : taken;
        long bytes = rows.uncompressedBytes() + probe.uncompressedBytes();
        if (probed.isEmpty() || bound.get() == Long.MAX_VALUE) {
          rows.read(task, this::offer);
        } else if (!mayReach()) {
          progress.cancellation().check();
          continue;
        } else {
          reachingCount = 0;
          probe.read(task, this::noteReaching);
          if (reachingCount > 0) {
            rows.read(task, reaching, reachingCount, this::offer);
          }
        }
        bound.accumulateAndGet(best.bound(), Math::min);
        rowsUnreported.addAndGet(tasks.rowCount(task));
        bytesUnreported.addAndGet(rows.uncompressedBytes() + probe.uncompressedBytes() - bytes);
        report();
      }
      return best.take();
    }

    /** Whether the bounds of the task's granules leave a value that reaches the bound. */
    private boolean mayReach() throws IOException {
      Values extremes = tasks.extremes(task, probed.orElseThrow()).orElse(null);
      if (extremes == null) {
        return true;
      }
      int count = extremes.size();
      BatchColumn column = BatchColumn.of(extremes, keyColumns.get(0).type(), count, memory);
      boolean reaches = choose(probedKey, List.of(column), count) > 0;
      memory.release();
      return reaches;
    }

    /** Fills {@link #chosen}; returns how many rows reach the bound. */
    private int choose(KeyWords key, List<BatchColumn> piece, int count) {
      chosen = chosen.length < count ? Heap.ints(count) : chosen;
      key.moveTo(piece, memory);
      return key.atMost(Math.min(bound.get(), best.bound()), 0, count, chosen);
    }

    private void noteReaching(ColumnBatch piece) {
      int count = choose(probedKey, piece.columns(), piece.rows());
      if (reaching.length < reachingCount + count) {
        reaching = Heap.copyOf(reaching, tasks.rowCount(task));
      }
      for (int i = 0; i < count; i++) {
        reaching[reachingCount++] = probe.position(chosen[i]);
      }
      memory.release();
    }

    private void offer(ColumnBatch piece) {
      rowsOffered.addAndGet(piece.rows());
      List<BatchColumn> keys = Batches.evaluate(expressions, piece, memory);
      int count = choose(offeredKey, keys, piece.rows());
      if (count > 0) {
        if (count < piece.rows()) {
          Selection selection = Selection.ascending(chosen, count);
          keys.replaceAll(key -> key.pick(selection, memory));
        }
        NumberBuffer positions =
            memory.lendingTo(() -> NumberBuffer.forResults(NumberBuffer.INT64, count));
        for (int i = 0; i < count; i++) {
          positions.longs[i] = (long) task << 32 | rows.position(chosen[i]);
        }
        keys.add(BatchColumn.of(new Values.Longs(positions, null), PlainType.INT64, count, memory));
        best.addReaching(keys, count);
      }
      memory.release();
    }

    @Override
    public void close() {
      best.close();
      memory.close();
    }
  }

  /** Some columns of the winners, in their order. They are not counted. */
  private Block fetch(List<OutputColumn> late, Block winners) throws IOException {
    NumberBuffer placed = ((Values.Longs) winners.column(expressions.size()).values()).buffer();
    long[] positions = IntStream.range(0, winners.rows()).mapToLong(placed::get).sorted().toArray();
    int[] starts =
        IntStream.rangeClosed(0, positions.length)
            .filter(i -> i % positions.length == 0 || positions[i] >> 32 != positions[i - 1] >> 32)
            .toArray();
    List<String> names = late.stream().map(OutputColumn::name).toList();
    Queue<ScanTasks.Reader> readers = new ConcurrentLinkedQueue<>();
    Block[] pieces = new Block[starts.length - 1];
    try (Slice all = new Slice()) {
      workers.each(
          pieces.length,
          piece -> {
            ScanTasks.Reader free = readers.poll();
            ScanTasks.Reader reader = free == null ? tasks.reader(names, false) : free;
            pieces[piece] =
                fetch(
                    reader, late, Arrays.copyOfRange(positions, starts[piece], starts[piece + 1]));
            readers.add(reader);
          });
      for (int i = 0; i < pieces.length; i++) {
        all.add(pieces[i], 0, pieces[i].rows());
        pieces[i].close();
        pieces[i] = null;
      }
      int[] rows = new int[positions.length];
      Arrays.setAll(rows, row -> Arrays.binarySearch(positions, placed.get(row)));
      try (Block inScanOrder = all.join(late, Workers.NONE, allocator)) {
        return inScanOrder.take(rows, 0, rows.length);
      }
    } finally {
      Stream.of(pieces).filter(Objects::nonNull).forEach(Block::close);
    }
  }

  /** The rows at some positions of one task, which ascend. */
  private Block fetch(ScanTasks.Reader reader, List<OutputColumn> late, long[] positions)
      throws IOException {
    report();
    int[] places = LongStream.of(positions).mapToInt(position -> (int) position).toArray();
    int[] rows = new int[places.length];
    long bytes = reader.uncompressedBytes();
    try (RowBuffer found = new RowBuffer(late, allocator)) {
      reader.read(
          (int) (positions[0] >> 32),
          places,
          places.length,
          piece -> {
            int count = 0;
            for (int i = found.rows();
                i < places.length && reader.row(places[i]) < piece.rows();
                i++) {
              rows[count++] = reader.row(places[i]);
            }
            found.append(piece.columns(), rows, count);
          });
      bytesUnreported.addAndGet(reader.uncompressedBytes() - bytes);
      return found.take();
    }
  }

  @Override
  public OptionalLong rowsBeforeLimit() {
    return OptionalLong.of(rowsOffered.get());
  }

  @Override
  public void close() throws IOException {
    release();
    tasks.close();
  }
}
