package io.coppice.query.exec;

import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Threshold;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.Closing;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.parts.parallel.OrderedTasks;
import io.coppice.parts.parallel.RunReader;
import io.coppice.parts.parallel.RunRequest;
import io.coppice.parts.parallel.RunSink;
import io.coppice.parts.parallel.RunSource;
import io.coppice.parts.write.Workers;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.arrow.memory.BufferAllocator;

/**
 * The rows of another chain in order; rows with equal keys stay in theirs. Chunks of the input are
 * sorted into runs in parallel, and the runs are merged. Once the runs pass the threshold, they all
 * go to temporary files. When only the first rows are wanted, {@link TopRows} drops the others.
 */
public final class SortRows extends BlockRows {

  /**
   * What a sort may use.
   *
   * @param files taken over
   * @param batchRows of the batches that it gives, unless they would be too large for the memory
   */
  public record Resources(
      BufferAllocator allocator,
      Workers workers,
      SpillThreshold threshold,
      SpillFiles files,
      Cancellation cancellation,
      int batchRows) {
    /** The same threads and memory, for reading an input. */
    GroupResources forFeed() {
      return new GroupResources(
          workers, threshold, () -> files, new ReadProgress(cancellation, () -> {}), allocator);
    }
  }

  private final List<SortKey> keys;
  private final long limit;
  private final Resources resources;
  private final BufferAllocator allocator;
  private final List<SortedRun> runs = new ArrayList<>();
  private final Slice output = new Slice();
  private final BlockSorter sorter;

  /** Null once it is read. */
  private Rows from;

  /** The runs of the input, if the caller has asked for them; else null. */
  private RunSource divided;

  private SortSizes sizes;
  private volatile boolean spilled;

  /** Null if all rows were one chunk. */
  private RunMerge merge;

  private Block merged;
  private int mergedRow;
  private long rowsTaken;
  private long rowsGiven;

  private boolean closed;

  /**
   * @param limit how many rows are wanted
   */
  public SortRows(Rows from, List<SortKey> keys, long limit, Resources resources) {
    super(from.columns(), resources.allocator());
    this.from = from;
    this.keys = List.copyOf(keys);
    this.limit = limit;
    this.resources = resources;
    this.allocator = resources.allocator().newChildAllocator("ORDER BY", 0, Long.MAX_VALUE);

    this.sorter = new BlockSorter(columns(), this.keys, limit, allocator);
  }

  /** A sort of all rows of a chain that has given its runs. */
  static SortRows ofRuns(Rows from, RunSource runs, List<SortKey> keys, Resources resources) {
    SortRows rows = new SortRows(from, keys, Long.MAX_VALUE, resources);
    rows.divided = runs;
    return rows;
  }

  /** A sort of rows that are sorted by so many of its keys already. */
  public static Rows of(
      Rows from, List<SortKey> keys, int sortedKeys, long limit, Supplier<Resources> resources) {
    if (sortedKeys > 0) {
      return new PresortedRows(from, keys, sortedKeys, limit, resources);
    }
    return new SortRows(from, keys, limit, resources.get());
  }

  /**
   * Merges chains that are sorted, and takes them over. Of equal rows, those of an earlier chain
   * come first.
   */
  public static Rows merging(List<Rows> sorted, List<SortKey> keys, Resources resources) {
    SortRows rows = new SortRows(sorted.get(0), keys, Long.MAX_VALUE, resources);
    rows.from = null;
    rows.sizes = SortSizes.of(resources.threshold().bytes(), Long.MAX_VALUE);
    sorted.forEach(chain -> rows.runs.add(SortedRun.of(chain, rows.allocator)));
    rows.merge = rows.merge(rows.runs);
    return rows;
  }

  /** The size at which a batch ends although it has few rows. */
  static long maxBatchBytes(BufferAllocator allocator) {
    return Math.max(
        1 << 20, Math.min(1 << 30, Math.min(allocator.getHeadroom(), Heap.limitBytes()) / 8));
  }

  @Override
  Block nextBlock() throws IOException {
    if (from != null) {
      sortInput();
    }
    return merge != null ? nextMerged() : runs.isEmpty() ? null : runs.get(0).next();
  }

  @Override
  public Optional<RunSource> runs(RunRequest request) throws IOException {
    if (limit < Long.MAX_VALUE || from == null) {
      return Optional.empty();
    }
    sortInput();
    if (!Threshold.SORT_DIVIDED_ROWS.isReachedBy(rowsTaken)) {
      return Optional.empty();
    }
    merge = merge == null ? merge(runs) : merge;
    return Optional.of(merge.asRuns(schema, resources.batchRows(), rowsTaken));
  }

  private void sortInput() throws IOException {
    try (TopRows chunk = new TopRows(columns(), keys, limit, allocator);
        OrderedTasks<SortedRun> jobs =
            new OrderedTasks<>(resources.workers(), resources.workers().threads())) {
      try (Rows input = from) {
        from = null;
        Optional<RunSource> source =
            divided != null
                ? Optional.of(divided)
                : RunStages.within(resources.threshold().bytes(), input, request());
        if (source.isPresent()) {
          addRuns(source.get(), chunk, jobs);
        }
        while (source.isEmpty() && input.next()) {
          ColumnBatch rows = input.columnBatch(memory);
          rowsTaken += rows.rows();
          add(rows.columns(), rows.rows(), chunk, jobs);
          memory.release();
        }
      }
      if (runs.isEmpty() && jobs.isEmpty()) {
        runs.add(sorter.sort(chunk.take(), resources.batchRows(), Optional.empty()));
        return;
      }
      if (chunk.rows() > 0) {
        begin(chunk.take(), jobs);
      }
      takeAll(jobs);
    }
    while (spilled && mergeable(0) < runs.size()) {
      mergeFiles();
    }
    merge = merge(runs);
  }

  private RunRequest request() {
    return Threshold.SORT_TOP_ROWS.isExceededBy(limit)
        ? RunRequest.held(RunStages.BATCHES)
        : RunRequest.picked(RunStages.BATCHES);
  }

  /** The first rows show what the operators below take. */
  private SortSizes sizes() {
    if (sizes == null) {
      sizes = SortSizes.of(resources.threshold().bytes(), limit);
    }
    return sizes;
  }

  /** Lets the threads of the input's runs sort them, or choose their first rows. */
  private void addRuns(RunSource source, TopRows chunk, OrderedTasks<SortedRun> jobs)
      throws IOException {
    Workers workers = resources.workers().atMost(sizes().maxJobs());
    AtomicLong bound = new AtomicLong(Long.MAX_VALUE);
    try (RunReader<RunSorter> reader =
        new RunReader<>(
            source,
            () -> new RunSorter(bound),
            RunSorter::finish,
            workers,
            resources.cancellation())) {
      for (RunSorter next; (next = reader.next()) != null; ) {
        try (RunSorter run = next) {
          rowsTaken += run.rowCount;
          runs.addAll(run.sorted);
          run.sorted.clear();
          if (run.chunk.rows() > 0) {
            try (Block top = run.chunk.take()) {
              add(top.open(memory), top.rows(), chunk, jobs);
              memory.release();
            }
            bound.set(chunk.bound());
          }
        }
        if (spilled) {
          spillRuns();
        }
      }
    }
  }

  /** Sorts the rows of one run of the input, or leaves its first ones in a chunk. */
  private final class RunSorter extends RunSink {
    final TopRows chunk = new TopRows(columns(), keys, limit, allocator);
    final List<SortedRun> sorted = new ArrayList<>();
    long rowCount;

    RunSorter(AtomicLong bound) {
      chunk.boundBy(bound.get());
    }

    @Override
    public void addColumns(ColumnBatch piece) throws IOException {
      rowCount += piece.rows();
      chunk.add(piece.columns(), 0, piece.rows());
      if (Threshold.SORT_TOP_ROWS.isExceededBy(limit) && isFull(chunk)) {
        finish();
      }
    }

    void finish() throws IOException {
      if (Threshold.SORT_TOP_ROWS.isExceededBy(limit) && chunk.rows() > 0) {
        if (isOverThreshold()) {
          spilled = true;
        }
        sorted.add(sort(chunk.take(), spilled));
      }
    }

    @Override
    public void close() {
      chunk.close();
      try {
        Closing.all(sorted);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  private boolean isFull(TopRows chunk) {
    return chunk.rows() >= sizes.chunkRows() || chunk.sizeBytes() >= sizes.chunkBytes();
  }

  private boolean isOverThreshold() {
    return resources.threshold().exceeded(allocator.getAllocatedMemory());
  }

  private void add(
      List<BatchColumn> borrowed, int rows, TopRows chunk, OrderedTasks<SortedRun> jobs)
      throws IOException {
    long rowBytes = 1 + (long) borrowed.stream().mapToDouble(BatchColumn::rowBytes).sum();
    for (int row = 0, end; row < rows; row = end) {
      long room =
          Math.min(
              sizes().chunkRows() - chunk.rows(),
              (sizes.chunkBytes() - chunk.sizeBytes()) / rowBytes + 1);
      end = row + (int) Math.min(rows - row, room);
      chunk.add(borrowed, row, end);
      if (isFull(chunk)) {
        resources.cancellation().check();
        if (!jobs.hasRoom() || jobs.count() >= sizes.maxJobs()) {
          runs.add(jobs.take());
        }
        if (!spilled && isOverThreshold()) {
          spilled = true;
          takeAll(jobs);
          spillRuns();
        }
        begin(chunk.take(), jobs);
      }
    }
  }

  private void begin(Block rows, OrderedTasks<SortedRun> jobs) {
    boolean toFile = spilled;
    jobs.add(() -> sort(rows, toFile), rows);
    jobs.start();
  }

  private SortedRun sort(Block rows, boolean toFile) throws IOException {
    return sorter.sort(
        rows, sizes.blockRows(rows), toFile ? Optional.of(resources.files()) : Optional.empty());
  }

  private void takeAll(OrderedTasks<SortedRun> jobs) throws IOException {
    while (!jobs.isEmpty()) {
      runs.add(jobs.take());
    }
  }

  /** Writes the runs that are in memory to files. Later runs are written as they are sorted. */
  private void spillRuns() throws IOException {
    List<SortedRun> held = runs.stream().filter(run -> !run.isInFile()).toList();
    resources
        .workers()
        .each(
            held.size(),
            number -> {
              held.get(number).spill(resources.files());
              held.get(number).finish();
            });
  }

  /** The end of the runs from {@code first} that can be merged at once, two at least. */
  private int mergeable(int first) {
    long bytes = 0;
    int end = first;
    for (; end < runs.size() && !Threshold.SPILL_OPEN_FILES.isReachedBy(end - first); end++) {
      bytes += runs.get(end).largestBlockBytes();
      if (bytes > sizes.mergeBytes() && end - first >= 2) {
        break;
      }
    }
    return end;
  }

  /** Merges neighbouring files into longer ones, each file once at most, until few are left. */
  private void mergeFiles() throws IOException {
    for (int first = 0; first + 1 < runs.size() && mergeable(0) < runs.size(); first++) {
      try (RunMerge some = merge(runs.subList(first, mergeable(first)))) {
        SortedRun longer = new SortedRun();
        runs.add(first, longer);
        long rows = 0;
        for (Block block; rows < limit && (block = some.next()) != null; ) {
          rows += block.rows();
          longer.add(block);
          longer.spill(resources.files());
        }
        longer.finish();
      }
    }
  }

  /** A merge that takes the runs out of their list. */
  private RunMerge merge(List<SortedRun> taken) {
    RunMerge made =
        new RunMerge(taken, sorter, sizes(), resources.workers(), resources.cancellation());
    taken.clear();
    return made;
  }

  /** Batches end at the same rows however the runs were cut, because inserts make parts of them. */
  private Block nextMerged() throws IOException {
    long mostRows = Math.min(resources.batchRows(), limit - rowsGiven);
    long mostBytes = maxBatchBytes(allocator);
    while (output.rows() < mostRows && output.sizeBytes() < mostBytes) {
      if (merged == null) {
        merged = merge.next();
        mergedRow = 0;
      }
      if (merged == null) {
        break;
      }
      int end = (int) Math.min(merged.rows(), mergedRow + mostRows - output.rows());
      output.add(merged, mergedRow, end);
      mergedRow = end;
      if (end == merged.rows()) {
        merged.close();
        merged = null;
      }
    }
    rowsGiven += output.rows();
    return output.rows() == 0 ? null : output.join(columns(), Workers.NONE, allocator);
  }

  @Override
  public OptionalLong rowsBeforeLimit() {
    return OptionalLong.of(rowsTaken);
  }

  @Override
  public void close() throws IOException {
    if (closed) {
      return;
    }
    closed = true;
    release();
    List<AutoCloseable> owned = new ArrayList<>(runs);
    Stream.<AutoCloseable>of(from, merged, merge, output, resources.files(), allocator)
        .filter(Objects::nonNull)
        .forEach(owned::add);
    Closing.all(owned);
  }
}
