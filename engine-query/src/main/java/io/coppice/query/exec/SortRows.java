package io.coppice.query.exec;

import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.Closing;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.parts.write.Workers;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.types.pojo.Schema;

/**
 * The rows of another chain in order; rows with equal keys stay in theirs. Chunks of the input are
 * sorted into runs in parallel, and the runs are merged. Once the runs pass the threshold, they all
 * go to temporary files. When only the first rows are wanted, {@link TopRows} drops the others.
 */
public final class SortRows implements Rows {
  private static final int MAX_OPEN_FILES = 256;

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
      int batchRows) {}

  private final List<OutputColumn> columns;
  private final Schema schema;
  private final List<SortKey> keys;
  private final long limit;
  private final Resources resources;
  private final BufferAllocator allocator;
  private final List<SortedRun> runs = new ArrayList<>();
  private final RowBuffer output;

  /** Null once it is read. */
  private Rows from;

  private SortSizes sizes;
  private boolean spilled;

  /** Null if all rows were one chunk. */
  private RunMerge merge;

  private Block merged;
  private int mergedRow;
  private long rowsTaken;
  private long rowsGiven;
  private Block given;
  private VectorSchemaRoot batch;
  private boolean closed;

  /**
   * @param limit how many rows are wanted
   */
  public SortRows(Rows from, List<SortKey> keys, long limit, Resources resources) {
    this.from = from;
    this.columns = from.columns();
    this.schema = Batches.schema(columns);
    this.keys = List.copyOf(keys);
    this.limit = limit;
    this.resources = resources;
    this.allocator = resources.allocator().newChildAllocator("ORDER BY", 0, Long.MAX_VALUE);
    this.output = new RowBuffer(columns, allocator);
  }

  /** A sort of rows that are sorted by so many of its keys already. */
  public static Rows of(
      Rows from, List<SortKey> keys, int sortedKeys, long limit, Supplier<Resources> resources) {
    if (sortedKeys > 0) {
      return new PresortedRows(from, keys, sortedKeys, limit, resources);
    }
    return limit == Long.MAX_VALUE && NarrowSortRows.mayPay(from.columns(), keys)
        ? new NarrowSortRows(from, keys, resources)
        : new SortRows(from, keys, limit, resources.get());
  }

  /**
   * Merges chains that are sorted, and takes them over. Of equal rows, those of an earlier chain
   * come first.
   */
  public static Rows merging(List<Rows> sorted, List<SortKey> keys, Resources resources) {
    SortRows rows = new SortRows(sorted.get(0), keys, Long.MAX_VALUE, resources);
    rows.from = null;
    rows.sizes = SortSizes.of(resources.threshold().bytes(), rows.jobs().width(), Long.MAX_VALUE);
    sorted.forEach(chain -> rows.runs.add(new SortedRun(chain, rows.allocator)));
    rows.merge = rows.merge(rows.runs);
    return rows;
  }

  /** The size at which a batch ends although it has few rows. */
  static long maxBatchBytes(BufferAllocator allocator) {
    return Math.max(1 << 20, Math.min(1 << 30, allocator.getHeadroom() / 8));
  }

  @Override
  public List<OutputColumn> columns() {
    return columns;
  }

  @Override
  public boolean next() throws IOException {
    if (from != null) {
      sortInput();
    }
    if (given != null) {
      given.close();
      given = null;
    }
    given = merge != null ? nextMerged() : runs.isEmpty() ? null : runs.get(0).next();
    if (given == null) {
      return false;
    }
    batch = Batches.of(schema, given.vectors(), given.rows());
    return true;
  }

  private SortJobs jobs() {
    return new SortJobs(columns, keys, limit, resources.workers(), allocator);
  }

  private void sortInput() throws IOException {
    try (TopRows chunk = new TopRows(columns, keys, limit, allocator);
        SortJobs jobs = jobs()) {
      try (Rows input = from;
          BatchMemory memory = new BatchMemory(allocator)) {
        from = null;
        while (input.next()) {
          ColumnBatch rows = input.columnBatch(memory);
          rowsTaken += rows.rows();
          // The first batch shows what the operators below take.
          if (sizes == null) {
            sizes = SortSizes.of(resources.threshold().bytes(), jobs.width(), limit);
          }
          add(rows, chunk, jobs);
          memory.release();
        }
      }
      if (runs.isEmpty() && jobs.isEmpty()) {
        runs.add(jobs.sort(chunk.take(), resources.batchRows(), Optional.empty()));
        return;
      }
      if (chunk.rows() > 0) {
        begin(chunk.take(), jobs);
      }
      while (!jobs.isEmpty()) {
        runs.add(jobs.take());
      }
    }
    while (spilled && mergeable(0) < runs.size()) {
      mergeFiles();
    }
    merge = merge(runs);
  }

  private void add(ColumnBatch borrowed, TopRows chunk, SortJobs jobs) throws IOException {
    long rowBytes = 1 + (long) borrowed.columns().stream().mapToDouble(BatchColumn::rowBytes).sum();
    for (int row = 0, end; row < borrowed.rows(); row = end) {
      long room =
          Math.min(
              sizes.chunkRows() - chunk.rows(),
              (sizes.chunkBytes() - chunk.sizeBytes()) / rowBytes + 1);
      end = row + (int) Math.min(borrowed.rows() - row, room);
      chunk.add(borrowed.columns(), borrowed.rows(), row, end);
      if (chunk.rows() >= sizes.chunkRows() || chunk.sizeBytes() >= sizes.chunkBytes()) {
        resources.cancellation().check();
        if (jobs.full()) {
          runs.add(jobs.take());
        }
        if (!spilled && resources.threshold().exceeded(allocator.getAllocatedMemory(), 0)) {
          spill(jobs);
        }
        begin(chunk.take(), jobs);
      }
    }
  }

  private void begin(Block rows, SortJobs jobs) {
    jobs.begin(
        rows, sizes.blockRows(rows), spilled ? Optional.of(resources.files()) : Optional.empty());
  }

  /** Writes the runs so far to files. Later runs are written as they are sorted. */
  private void spill(SortJobs jobs) throws IOException {
    spilled = true;
    while (!jobs.isEmpty()) {
      runs.add(jobs.take());
    }
    resources
        .workers()
        .each(
            runs.size(),
            number -> {
              runs.get(number).spill(resources.files());
              runs.get(number).finish();
            });
  }

  /** The end of the runs from {@code first} that can be merged at once, two at least. */
  private int mergeable(int first) {
    long bytes = 0;
    int end = first;
    for (; end < runs.size() && end - first < MAX_OPEN_FILES; end++) {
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
        new RunMerge(taken, columns, keys, sizes, jobs(), resources.cancellation(), allocator);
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
      output.append(merged, mergedRow, end);
      mergedRow = end;
      if (end == merged.rows()) {
        merged.close();
        merged = null;
      }
    }
    rowsGiven += output.rows();
    return output.rows() == 0 ? null : output.take();
  }

  @Override
  public VectorSchemaRoot batch() {
    return batch;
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
    List<AutoCloseable> owned = new ArrayList<>(runs);
    Stream.<AutoCloseable>of(from, given, merged, merge, output, resources.files(), allocator)
        .filter(Objects::nonNull)
        .forEach(owned::add);
    Closing.all(owned);
  }
}
