package io.coppice.query.exec;

import io.coppice.base.check.Threshold;
import io.coppice.base.error.Closing;
import io.coppice.parts.parallel.RunRequest;
import io.coppice.parts.parallel.RunSource;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.Supplier;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.types.pojo.Schema;

/**
 * The runs of {@link PresortedRows}. Each sorts a slice of the input. Rows with equal first keys
 * that are too many for a slice get a sort of their own, whose runs are handed on.
 */
final class PresortedRuns implements RunSource, AutoCloseable {
  private static final long MAX_SLICE_BYTES = 16 << 20;

  private final SortedSlices slices;
  private final BlockSorter sorter;
  private final Schema schema;
  private final Supplier<SortRows.Resources> sorts;
  private final int batchRows;

  /** The sorts that have runs which were not taken yet. */
  private final Deque<Rows> large = new ArrayDeque<>();

  /** The runs of the last of those, until they end. */
  private RunSource ofLarge;

  /** The slices are taken over. */
  PresortedRuns(
      SortedSlices slices,
      List<OutputColumn> columns,
      List<SortKey> keys,
      Supplier<SortRows.Resources> sorts,
      SortRows.Resources resources) {
    this.slices = slices;
    this.sorter = new BlockSorter(columns, keys, Long.MAX_VALUE, resources.allocator());
    this.schema = Batches.schema(columns);
    this.sorts = sorts;
    this.batchRows = resources.batchRows();
  }

  @Override
  public Run next() throws IOException {
    if (ofLarge == null) {
      Slice slice = slices.next(PresortedRuns::isTooLarge);
      if (slice == null || !slices.isUnfinished()) {
        return slice == null ? null : sorter.asRun(slice, schema, batchRows);
      }
      sortEqualRows(slice);
    }
    Run run = ofLarge.next();
    if (run != null) {
      return run;
    }
    ofLarge = null;
    return RunStages.afterEarlierRuns(() -> large.remove().close());
  }

  private static boolean isTooLarge(Slice slice) {
    return Threshold.SORT_PRESORTED_ROWS.isExceededBy(slice.rows())
        || slice.sizeBytes() > MAX_SLICE_BYTES;
  }

  private void sortEqualRows(Slice first) throws IOException {
    BufferAllocator allocator = sorter.allocator();
    Deque<Slice> begun = new ArrayDeque<>(List.of(first));
    RunSource input =
        new RunSource() {
          @Override
          public Run next() throws IOException {
            Slice slice = begun.isEmpty() ? new Slice() : begun.remove();
            return slice.rows() > 0 || slices.addEqualRows(slice)
                ? slice.asRun(schema, Threshold.SCAN_BATCH_ROWS.size(), allocator)
                : null;
          }

          @Override
          public long rowCount() {
            return Threshold.SORT_PRESORTED_ROWS.size();
          }
        };
    try {
      Rows sort =
          SortRows.ofRuns(
              FixedRows.empty(sorter.columns(), allocator), input, sorter.order(), sorts.get());
      large.add(sort);
      ofLarge =
          sort.runs(RunRequest.held(RunStages.BATCHES))
              .orElseGet(() -> RunStages.ofCopies(sort, allocator));
    } finally {
      begun.forEach(Slice::close);
    }
  }

  @Override
  public long rowCount() {
    return slices.feed().rowCount();
  }

  @Override
  public void close() throws IOException {
    Closing.all(() -> Closing.all(List.copyOf(large)), slices);
  }
}
