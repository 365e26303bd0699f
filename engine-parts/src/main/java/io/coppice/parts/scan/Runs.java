package io.coppice.parts.scan;

import io.coppice.base.check.Internal;
import io.coppice.base.check.Threshold;
import io.coppice.base.error.Closing;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.parts.parallel.OrderedTasks;
import io.coppice.parts.parallel.RunRequest;
import io.coppice.parts.parallel.RunSource;
import io.coppice.parts.stream.DirectMemory;
import io.coppice.parts.write.Workers;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import java.util.function.IntUnaryOperator;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.OutOfMemoryException;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.types.pojo.Field;
import org.apache.arrow.vector.types.pojo.Schema;
import org.apache.arrow.vector.util.OversizedAllocationException;

/**
 * A scan cut to runs of neighbouring batches, each worked off by the thread that reads it. What is
 * cut does not depend on the number of threads, and runs come in the order of the rows: so a result
 * put together of them depends on neither.
 *
 * <p>Confined to one thread. The caller closes it.
 */
public final class Runs<S extends BatchSink> implements AutoCloseable {
  /** A run takes one in so many of the batches that are left, within these bounds. */
  private static final int SHARE = 16;

  private static final int FEWEST_BATCHES = 4;
  private static final int MAX_BATCHES = 64;

  /** A run of less work does not pay for the handing over. */
  private static final long MIN_RUN_NANOS = 2_000_000;

  private final BufferAllocator allocator;
  private final AutoCloseable lease;
  private final Schema schema;
  private final Supplier<GranuleReader> readers;
  private final Supplier<S> sinks;
  private List<Step> tasks;
  private List<List<Step>> runs;
  private final Workers workers;
  private final ScanReport chosen;
  private final OrderedTasks<S> running;
  private final ConcurrentLinkedDeque<GranuleReader> free = new ConcurrentLinkedDeque<>();
  private final ConcurrentLinkedDeque<GranuleReader> all = new ConcurrentLinkedDeque<>();
  private final ConcurrentLinkedDeque<VectorSchemaRoot> spare = new ConcurrentLinkedDeque<>();
  private final LongAdder computedRows = new LongAdder();
  private final LongAdder computedBytes = new LongAdder();
  private Stage stage = (batch, to, stop) -> to.add(batch);

  /** Whether the stage was given to these runs, which then close it. */
  private boolean ownsStage;

  private boolean staged;

  /** Present if the stage gives its rows on the thread that takes the runs. */
  private Optional<Serial> serial = Optional.empty();

  /** About what a row costs. */
  private long rowNanos;

  private int minBatches = FEWEST_BATCHES;
  private int maxThreads = Integer.MAX_VALUE;
  private int begun;
  private volatile boolean stopped;
  private boolean closed;

  Runs(
      BufferAllocator allocator,
      AutoCloseable lease,
      Schema schema,
      Supplier<GranuleReader> readers,
      Supplier<S> sinks,
      List<Step> tasks,
      Workers workers,
      ScanReport chosen) {
    this.allocator = allocator;
    this.lease = lease;
    this.schema = schema;
    this.readers = readers;
    this.sinks = sinks;
    this.tasks = tasks;
    this.runs = cut(tasks, left -> tapering(left, FEWEST_BATCHES));
    this.workers = workers;
    this.running = new OrderedTasks<>(workers, workers.threads() + 1 + workers.threads() / 4);
    this.chosen = chosen;
  }

  /** A batch of the scan, or else a computed piece. */
  record Step(GranuleReader.Task task, RunPiece.Computed computed) {
    static Step of(GranuleReader.Task task) {
      return new Step(task, null);
    }

    /** The steps of pieces. A task that reaches across the end of one is divided. */
    static List<Step> inOrder(List<RunPiece> pieces, List<GranuleReader.Task> tasks) {
      Map<String, Deque<GranuleReader.Task>> ofParts = new HashMap<>();
      tasks.forEach(
          task -> ofParts.computeIfAbsent(task.part().name(), any -> new ArrayDeque<>()).add(task));
      List<Step> steps = new ArrayList<>();
      for (RunPiece piece : pieces) {
        if (!(piece instanceof RunPiece.Stored stored)) {
          steps.add(new Step(null, (RunPiece.Computed) piece));
          continue;
        }
        Deque<GranuleReader.Task> left = ofParts.getOrDefault(stored.part(), new ArrayDeque<>());
        while (!left.isEmpty() && left.peek().ranges().get(0).from() < stored.endGranule()) {
          GranuleReader.Task task = left.remove();
          List<GranuleRange> behind =
              GranuleRange.without(
                  task.ranges(), List.of(new GranuleRange(0, stored.endGranule())));
          steps.add(
              of(
                  new GranuleReader.Task(
                      task.place(), GranuleRange.without(task.ranges(), behind))));
          if (!behind.isEmpty()) {
            left.addFirst(new GranuleReader.Task(task.place(), behind));
          }
        }
      }
      return steps;
    }

    long rowCount() {
      return task != null ? task.rows() : computed.rowCount();
    }

    Stream<Step> slices(int maxRows) {
      return task == null || task.part().remote()
          ? Stream.of(this)
          : task.slices(maxRows).stream().map(Step::of);
    }

    int batches() {
      return task != null
          ? 1
          : (int) Math.min(MAX_BATCHES, 1 + (rowCount() - 1) / Scan.DEFAULT_BATCH_ROWS);
    }
  }

  /** Runs get shorter, so that threads end together. A large scan has runs for many threads. */
  private static int tapering(int batchesLeft, int minBatches) {
    return Math.max(minBatches, Math.min(MAX_BATCHES, (batchesLeft + SHARE - 1) / SHARE));
  }

  /**
   * @param size of the next run, from the number of batches that are left
   */
  private static List<List<Step>> cut(List<Step> tasks, IntUnaryOperator size) {
    List<List<Step>> runs = new ArrayList<>();
    int left = tasks.stream().mapToInt(Step::batches).sum();
    for (int from = 0; from < tasks.size(); ) {
      int to = from;
      for (int leaving = left - size.applyAsInt(left); to < tasks.size() && left > leaving; to++) {
        left -= tasks.get(to).batches();
      }
      runs.add(tasks.subList(from, to));
      from = to;
    }
    return runs;
  }

  /** Work between the scan and the sinks, on the threads of the runs. */
  public interface Stage extends AutoCloseable {
    /** Gets ready, on the thread that takes the runs. */
    default void prepare() throws IOException {}

    /**
     * Gives a sink what comes of a batch, which is borrowed.
     *
     * @param stopped whether nobody wants the run any more
     */
    void add(VectorSchemaRoot batch, BatchSink to, BooleanSupplier stopped) throws IOException;

    /** As {@link #add}, for a sink that {@linkplain BatchSink#takesColumns takes columns}. */
    @Internal
    default void addColumns(ColumnBatch piece, BatchSink to, BooleanSupplier stopped)
        throws IOException {
      add(piece.toArrow(), to, stopped);
    }

    /**
     * Asked once it is prepared. A stage that needs all batches in one thread gives its rows this
     * way, and reads them {@linkplain Runs#unstaged from the runs}.
     */
    default Optional<Serial> serial(Runs<?> runs) throws IOException {
      return Optional.empty();
    }

    @Override
    default void close() throws IOException {}
  }

  /** What comes of all batches of a scan. Each of its batches is a run. */
  public interface Serial extends AutoCloseable {
    /** Lends the next batch until the next call; empty at the end. */
    Optional<VectorSchemaRoot> next() throws IOException;

    /** As {@link #next}, as columns that are valid until the memory is released too. */
    @Internal
    default Optional<ColumnBatch> nextColumns(BatchMemory memory) throws IOException {
      return next().map(batch -> ColumnBatch.of(batch, memory));
    }

    @Override
    void close() throws IOException;
  }

  /** Cuts the rows anew into runs of so many batches, before any run has begun. */
  public Runs<S> ofBatches(int runBatches) {
    runs = cut(tasks, left -> runBatches);
    return this;
  }

  /**
   * Adds to the cost of a row, before any run has begun. Dear rows make short runs, so that a small
   * table is divided too.
   */
  @Internal
  public Runs<S> costing(long moreRowNanos) {
    rowNanos += moreRowNanos;
    long minRows =
        Math.max(Threshold.CACHE_SEGMENT_ROWS.size(), MIN_RUN_NANOS / Math.max(1, rowNanos));
    if (tasks.size() < SHARE && 2 * minRows <= Scan.DEFAULT_BATCH_ROWS) {
      tasks = tasks.stream().flatMap(step -> step.slices((int) minRows)).toList();
    }
    minBatches = (int) Math.min(FEWEST_BATCHES, 1 + minRows / Scan.DEFAULT_BATCH_ROWS);
    runs = cut(tasks, left -> tapering(left, minBatches));
    return this;
  }

  /**
   * These runs for a caller that brings its own sinks and threads, instead of calling {@link
   * #next}. The first of the runs that are held has one batch, because it may be read as a sample.
   *
   * @param taken is told of each run that was taken
   */
  @Internal
  public RunSource asSource(RunRequest request, Runnable taken) throws IOException {
    stage.prepare();
    if (!request.holdsRows()) {
      costing(request.rowNanos());
    }
    int total = tasks.stream().mapToInt(Step::batches).sum();
    return new RunSource() {
      private int position;
      private int left = total;

      @Override
      public Run next() {
        return next(Integer.MAX_VALUE);
      }

      @Override
      public Run next(int maxBatches) {
        if (!mayHaveMore()) {
          return null;
        }
        int first = position;
        int usual =
            !request.holdsRows()
                ? tapering(left, minBatches)
                : first == 0 ? 1 : Math.max(1, total / SHARE);
        int leaving = left - Math.min(usual, Math.min(maxBatches, request.maxBatches()));
        while (mayHaveMore() && left > leaving) {
          left -= tasks.get(position++).batches();
        }
        List<Step> steps = tasks.subList(first, position);
        return new Run() {
          @Override
          public void giveTo(BatchSink sink) throws IOException {
            read(steps, sink);
          }

          @Override
          public void taken() {
            taken.run();
          }
        };
      }

      @Override
      public boolean mayHaveMore() {
        return position < tasks.size();
      }

      @Override
      public int maxThreads() {
        return maxThreads;
      }

      @Override
      public long rowCount() {
        return Runs.this.rowCount();
      }
    };
  }

  /** Limits how many runs of {@link #asSource} are computed at once. */
  @Internal
  public Runs<S> onAtMost(int threads) {
    maxThreads = threads;
    return this;
  }

  /** Puts a stage before the sinks, before any run has begun. It is taken over. */
  public Runs<S> through(Stage given) {
    stage = given;
    staged = true;
    ownsStage = true;
    return this;
  }

  /** How many stored rows the runs are of. */
  public long rowCount() {
    return tasks.stream().mapToLong(Step::rowCount).sum();
  }

  /** How many runs there are; {@link Integer#MAX_VALUE} once that turns out to be unknown. */
  public int count() {
    return serial.isPresent() ? Integer.MAX_VALUE : runs.size();
  }

  /**
   * Gives up these runs, and begins again with the same rows. The caller closes the new runs before
   * these.
   *
   * @param runBatches batches of each new run
   */
  public <T extends BatchSink> Runs<T> again(Supplier<T> others, int runBatches)
      throws IOException {
    stop();
    Closing.all(serial.stream().toList());
    serial = Optional.empty();
    Closing.all(List.copyOf(all));
    all.clear();
    Runs<T> anew = unstaged(others, runBatches);
    anew.stage = stage;
    anew.staged = staged;
    return anew;
  }

  /** Other runs of the same rows, without the stage. The caller closes them before these. */
  public <T extends BatchSink> Runs<T> unstaged(Supplier<T> others, int runBatches) {
    return new Runs<T>(
            allocator.newChildAllocator("scan", 0, Long.MAX_VALUE),
            () -> {},
            schema,
            readers,
            others,
            tasks,
            workers,
            chosen)
        .ofBatches(runBatches);
  }

  /** What the next run's batches went into; the caller closes it. Empty at the end. */
  public Optional<S> next() throws IOException {
    if (stopped) {
      throw new IllegalStateException("the scan is closed");
    }
    if (begun == 0 && serial.isEmpty()) {
      stage.prepare();
      serial = stage.serial(this);
    }
    if (serial.isPresent()) {
      return nextOf(serial.get());
    }
    while (running.hasRoom() && begun < runs.size()) {
      int run = begun++;
      running.add(() -> work(run), () -> {});
    }
    if (running.isEmpty()) {
      dropSpare();
      return Optional.empty();
    }
    return Optional.of(running.take());
  }

  private Optional<S> nextOf(Serial batches) throws IOException {
    try (BatchMemory memory = new BatchMemory(allocator)) {
      Optional<ColumnBatch> batch = batches.nextColumns(memory);
      return batch.isEmpty() ? Optional.empty() : Optional.of(sinkOf(batch.get()));
    }
  }

  private S sinkOf(ColumnBatch batch) throws IOException {
    S sink = sinks.get();
    try {
      sink.begin(begun++);
      sink.addColumns(batch);
      sink.endBatch();
      return sink;
    } catch (IOException | RuntimeException | Error e) {
      sink.close();
      throw e;
    }
  }

  private S work(int number) throws IOException {
    S sink = sinks.get();
    try {
      sink.begin(number);
      read(runs.get(number), sink);
      return sink;
    } catch (IOException | RuntimeException | Error e) {
      sink.close();
      throw e;
    }
  }

  private void read(List<Step> run, BatchSink sink) throws IOException {
    boolean done = false;
    VectorSchemaRoot root = null;
    try {
      root = sink.takesColumns() ? null : batchOf(schema.getFields());
      GranuleReader reader = free.pollFirst();
      if (reader == null) {
        reader = readers.get();
        all.add(reader);
      }
      try {
        for (Step step : run) {
          if (step.task() == null) {
            compute(step.computed(), sink);
          } else if (root == null) {
            giveColumns(reader, step.task(), sink);
          } else {
            giveVectors(reader, step.task(), root, sink);
          }
        }
      } finally {
        free.addFirst(reader);
      }
      done = true;
    } catch (OutOfMemoryException | OversizedAllocationException e) {
      throw DirectMemory.lacking(
          e,
          run.get(0).task() == null
              ? "merging parts"
              : "reading part " + run.get(0).task().part().name());
    } finally {
      if (root != null && done) {
        spare.addFirst(root);
      } else if (root != null) {
        root.close();
      }
    }
  }

  private void giveColumns(GranuleReader reader, GranuleReader.Task task, BatchSink sink)
      throws IOException {
    // The files of a remote part are fetched for a whole task.
    for (GranuleReader.Task piece : task.part().remote() ? List.of(task) : task.bySegment()) {
      if (stopped || sink.full()) {
        return;
      }
      reader.read(piece, schema, batch -> give(batch, sink));
    }
    sink.endBatch();
  }

  private void give(ColumnBatch piece, BatchSink sink) throws IOException {
    if (staged) {
      stage.addColumns(piece, sink, () -> stopped);
    } else {
      sink.addColumns(piece);
    }
  }

  private void giveVectors(
      GranuleReader reader, GranuleReader.Task task, VectorSchemaRoot root, BatchSink sink)
      throws IOException {
    for (GranuleReader.Task slice : task.slices(sink.batchRows())) {
      if (stopped || sink.full()) {
        return;
      }
      int rows = reader.fill(slice, root);
      if (rows > 0) {
        give(staged ? root : withoutCoded(root, sink.coded()), sink);
      }
    }
  }

  /** Gives a sink the columns that it takes apart, and returns the others. */
  private static VectorSchemaRoot withoutCoded(
      VectorSchemaRoot batch, Map<String, CodedColumn> coded) {
    if (coded.isEmpty()) {
      return batch;
    }
    List<FieldVector> others = new ArrayList<>();
    for (FieldVector vector : batch.getFieldVectors()) {
      CodedColumn column = coded.get(vector.getName());
      if (column == null) {
        others.add(vector);
      } else {
        column.begin(batch.getRowCount());
        column.values(vector, batch.getRowCount());
      }
    }
    return GranuleColumns.view(others, batch.getRowCount());
  }

  private void give(VectorSchemaRoot batch, BatchSink sink) throws IOException {
    stage.add(batch, sink, () -> stopped);
  }

  /** The vectors of an earlier run have grown to the size of a batch already. */
  private VectorSchemaRoot batchOf(List<Field> fields) {
    VectorSchemaRoot used = spare.pollFirst();
    if (used != null && used.getSchema().getFields().equals(fields)) {
      return used;
    }
    if (used != null) {
      used.close();
    }
    return new VectorSchemaRoot(
        fields, fields.stream().map(f -> f.createVector(allocator)).toList(), 0);
  }

  private void compute(RunPiece.Computed piece, BatchSink sink) throws IOException {
    if (stopped || sink.full()) {
      return;
    }
    RunPiece.Read read = piece.reader().read(new ComputedTarget(sink));
    computedRows.add(read.rowCount());
    computedBytes.add(read.sizeBytes());
  }

  /** Gives the rows of a computed piece to a sink. */
  private final class ComputedTarget implements RunPiece.Target {
    private final BatchSink sink;

    ComputedTarget(BatchSink sink) {
      this.sink = sink;
    }

    @Override
    public boolean add(VectorSchemaRoot batch) throws IOException {
      try (BatchMemory memory = new BatchMemory(allocator)) {
        return addColumns(ColumnBatch.of(batch, memory));
      }
    }

    @Override
    public boolean addColumns(ColumnBatch batch) throws IOException {
      if (sink.takesColumns()) {
        give(batch, sink);
        sink.endBatch();
      } else {
        give(batch.toArrow(), sink);
      }
      return !stopped && !sink.full();
    }
  }

  /** What was read and left out so far. */
  public ScanReport report() {
    long rows = computedRows.sum();
    long compressed = 0;
    long uncompressed = computedBytes.sum();
    for (GranuleReader reader : all) {
      rows += reader.rowsRead();
      compressed += reader.compressedBytes();
      uncompressed += reader.uncompressedBytes();
    }
    return ScanLimits.report(chosen, rows, 0, compressed, uncompressed);
  }

  private void dropSpare() {
    for (VectorSchemaRoot root = spare.poll(); root != null; root = spare.poll()) {
      root.close();
    }
  }

  private void stop() throws IOException {
    stopped = true;
    all.forEach(GranuleReader::stop);
    running.close();
    dropSpare();
  }

  @Override
  public void close() throws IOException {
    if (closed) {
      return;
    }
    closed = true;
    stop();
    List<AutoCloseable> owned = new ArrayList<>(all);
    serial.ifPresent(owned::add);
    if (ownsStage) {
      owned.add(stage);
    }
    owned.add(lease);
    owned.add(allocator);
    Closing.all(owned);
  }
}
