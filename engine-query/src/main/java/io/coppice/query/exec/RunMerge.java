package io.coppice.query.exec;

import io.coppice.base.check.Threshold;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.Closing;
import io.coppice.parts.parallel.OrderedTasks;
import io.coppice.parts.parallel.RunSource;
import io.coppice.parts.write.Workers;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.arrow.vector.types.pojo.Schema;

/**
 * Merges sorted runs; of equal rows, those of an earlier run come first. The calling thread only
 * cuts the runs into slices, each with a range of keys. Other threads copy and sort the slices. One
 * block of each run is open at a time. Confined to one thread.
 */
final class RunMerge implements AutoCloseable {
  private static final int MIN_WINDOW_ROWS = 16;

  private final BlockSorter sorter;
  private final SortSizes sizes;
  private final Cancellation cancellation;
  private final OrderedTasks<SortedRun> jobs;

  /** The slice that is being listed. */
  private Slice slice = new Slice();

  /** The first cursor that has added rows to it, and whether another one has. */
  private Cursor firstGiver;

  private boolean mixed;

  /** In the order of the runs. */
  private final List<Cursor> cursors = new ArrayList<>();

  private SortedRun sorted = new SortedRun();

  /** The rows of a run that are in no slice yet. */
  private final class Cursor implements AutoCloseable {
    final SortedRun run;
    Block block;
    RowKeys keys;
    int row;
    int windowEnd;

    Cursor(SortedRun run) {
      this.run = run;
    }

    /** Moves to the next block if this one is used up; false at the end. */
    boolean load() throws IOException {
      if (block != null && row < block.rows()) {
        return true;
      }
      release();
      Block next = run.next();
      if (next == null) {
        return false;
      }
      block = next;
      row = 0;
      keys = new RowKeys(next, sorter.order());
      return true;
    }

    private void release() {
      if (block != null) {
        block.close();
        block = null;
      }
    }

    @Override
    public void close() throws IOException {
      release();
      run.close();
    }
  }

  /** The runs are taken over. */
  RunMerge(
      List<SortedRun> runs,
      BlockSorter sorter,
      SortSizes sizes,
      Workers workers,
      Cancellation cancellation) {
    this.sorter = sorter;
    this.sizes = sizes;
    this.jobs = new OrderedTasks<>(workers, Math.min(sizes.maxJobs(), 2 * workers.threads()));
    this.cancellation = cancellation;
    runs.forEach(run -> cursors.add(new Cursor(run)));
  }

  /** The next rows, which the caller closes; null at the end. */
  Block next() throws IOException {
    Block block = sorted.next();
    while (block == null) {
      cancellation.check();
      while (jobs.hasRoom() && fillSlice()) {
        Slice rows = takeSlice();
        jobs.add(() -> sort(rows), rows);
      }
      if (jobs.isEmpty()) {
        return null;
      }
      sorted = jobs.take();
      block = sorted.next();
    }
    return block;
  }

  private SortedRun sort(Slice rows) throws IOException {
    Block joined = rows.join(sorter.columns(), Workers.NONE, sorter.allocator());
    return sorter.sort(joined, sizes.blockRows(joined), Optional.empty());
  }

  /** A run for each slice, in place of {@link #next}. */
  RunSource asRuns(Schema schema, int batchRows, long rowCount) {
    return new RunSource() {
      @Override
      public Run next() throws IOException {
        cancellation.check();
        if (!fillSlice()) {
          return null;
        }
        return mixed
            ? sorter.asRun(takeSlice(), schema, batchRows)
            : takeSlice().asRun(schema, batchRows, sorter.allocator());
      }

      @Override
      public long rowCount() {
        return rowCount;
      }
    };
  }

  private boolean fillSlice() throws IOException {
    while (slice.rows() < Threshold.SORT_SLICE_ROWS.size() / 2
        && slice.sizeBytes() < sizes.chunkBytes() / 2
        && load()) {
      step();
    }
    return slice.rows() > 0;
  }

  private Slice takeSlice() {
    Slice taken = slice;
    slice = new Slice();
    firstGiver = null;
    mixed = false;
    return taken;
  }

  private void give(Cursor cursor, int end) {
    firstGiver = firstGiver == null ? cursor : firstGiver;
    mixed |= firstGiver != cursor;
    slice.add(cursor.block, cursor.row, end);
    cursor.row = end;
  }

  private boolean load() throws IOException {
    for (int i = cursors.size() - 1; i >= 0; i--) {
      if (!cursors.get(i).load()) {
        cursors.remove(i).close();
      }
    }
    return !cursors.isEmpty();
  }

  /**
   * Looks at a window of each run. No row behind a window precedes the least of the windows' last
   * rows, so all rows up to that one go into the slice.
   */
  private void step() {
    Cursor least = null;
    for (Cursor cursor : cursors) {
      long rows = Threshold.SORT_SLICE_ROWS.cap(sizes.chunkBytes() / cursor.block.rowBytes() / 2);
      int window = (int) Math.max(MIN_WINDOW_ROWS, rows / cursors.size());
      cursor.windowEnd = Math.min(cursor.block.rows(), cursor.row + window);
      if (least == null || compareWithLast(cursor, cursor.windowEnd - 1, least) < 0) {
        least = cursor;
      }
    }
    boolean earlier = true;
    boolean alone = true;
    for (Cursor cursor : cursors) {
      earlier &= cursor != least;
      int end = cursor == least ? cursor.windowEnd : end(cursor, least, earlier);
      if (end > cursor.row) {
        alone &= cursor == least;
        give(cursor, end);
      }
    }
    if (alone && least.row < least.block.rows()) {
      giveRestIfFirst(least);
    }
  }

  /**
   * Takes the rest of a block at once if it precedes all other rows, as in runs that cover
   * different keys.
   */
  private void giveRestIfFirst(Cursor first) {
    first.windowEnd = first.block.rows();
    for (Cursor cursor : cursors) {
      if (cursor != first && compareWithLast(cursor, cursor.row, first) <= 0) {
        return;
      }
    }
    give(first, first.windowEnd);
  }

  private static int compareWithLast(Cursor cursor, int row, Cursor other) {
    return cursor.keys.compare(0, row, other.keys, other.windowEnd - 1);
  }

  /** The first row of a window that comes after the last row of another. */
  private static int end(Cursor cursor, Cursor least, boolean winsTies) {
    int low = cursor.row;
    int high = cursor.windowEnd;
    // The first probe is the first row, because runs often cover different keys.
    for (int probe = low; low < high; probe = (low + high) >>> 1) {
      int compared = compareWithLast(cursor, probe, least);
      if (compared < 0 || compared == 0 && winsTies) {
        low = probe + 1;
      } else {
        high = probe;
      }
    }
    return low;
  }

  @Override
  public void close() throws IOException {
    List<AutoCloseable> owned = new ArrayList<>(List.of(jobs, slice, sorted));
    owned.addAll(cursors);
    cursors.clear();
    Closing.all(owned);
  }
}
