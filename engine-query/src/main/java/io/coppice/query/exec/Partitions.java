package io.coppice.query.exec;

import io.coppice.base.check.Threshold;
import io.coppice.base.error.Closing;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnRanges;
import io.coppice.expression.vector.CompactColumn;
import io.coppice.language.type.DataType;
import io.coppice.parts.aggregate.Reserved;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntPredicate;

/**
 * Rows that wait to be grouped, in partitions by the hashes of their keys. A partition gives its
 * rows in the order in which they came, first those on disk, then those in memory.
 *
 * <p>One thread adds and flushes. Between its calls any threads may read different partitions.
 */
final class Partitions implements AutoCloseable {

  private static final long BATCH_BYTES = 256 << 10;

  private static final long MAX_HELD_BYTES = 2L << 30;

  /** Takes rows, which are borrowed for the call. */
  interface Sink {
    void add(List<BatchColumn> columns, int rows) throws IOException;
  }

  /** Takes rows that are not copied yet. */
  private interface RangeSink {
    void add(List<ColumnRanges> columns, int rows) throws IOException;
  }

  /** Takes the rows of a partition out of memory. */
  interface Drain {
    void take(int partition) throws IOException;
  }

  private final int bits;
  private final GroupResources resources;
  private final List<Chunk> chunks = new ArrayList<>();
  private final List<DataType> types;
  private long heldBytes;
  private long heldRows;
  private SpillFiles files;

  /** Partition p is in the file p modulo their number, so that threads write to different ones. */
  private final SpillFile[] stripes;

  /** The numbers of each partition's batches in its file. */
  private final int[][] written;

  private final int[] writtenCounts;

  /** Two to the power of {@code bits} partitions. */
  Partitions(List<OutputColumn> columns, int bits, GroupResources resources) {
    this.types = Batches.types(columns);
    this.bits = bits;
    this.resources = resources;
    this.stripes = new SpillFile[Math.min(count(), 2 * resources.workers().threads())];
    this.written = new int[count()][0];
    this.writtenCounts = new int[count()];
  }

  int bits() {
    return bits;
  }

  int count() {
    return 1 << bits;
  }

  /** Adds rows, which are taken over. */
  void add(Chunk chunk) {
    chunks.add(chunk);
    heldBytes += chunk.sizeBytes();
    heldRows += chunk.block().rows();
  }

  /** The memory of the rows that are not on disk. */
  long heldBytes() {
    return heldBytes;
  }

  /** Whether it is time to flush: above so many bytes, or when other work has left too few. */
  boolean due(long mostBytes) {
    return heldBytes > Math.min(MAX_HELD_BYTES, mostBytes)
        || heldBytes > Reserved.headroom(resources.allocator())
        || resources.threshold().exceeded(2 * heldBytes, 2 * heldBytes);
  }

  /** Writes all rows to disk. */
  void flush() throws IOException {
    flush(partition -> false, partition -> {});
  }

  /** Whether a partition has rows on disk. */
  boolean spilled(int partition) {
    return writtenCounts[partition] > 0;
  }

  /**
   * Frees the memory of all rows, on all threads.
   *
   * @param keeping whether a partition's rows go to {@code drain}; they go to disk otherwise
   */
  void flush(IntPredicate keeping, Drain drain) throws IOException {
    resources
        .workers()
        .each(
            stripes.length,
            stripe -> {
              for (int p = stripe; p < count(); p += stripes.length) {
                int partition = p;
                if (chunks.stream()
                    .allMatch(chunk -> chunk.start(partition) == chunk.start(partition + 1))) {
                  continue;
                }
                if (!spilled(p) && keeping.test(p)) {
                  drain.take(p);
                } else {
                  readHeld(p, (columns, rows) -> write(partition, columns, rows));
                }
              }
            });
    dropHeld();
  }

  private void write(int partition, List<ColumnRanges> columns, int rows) {
    List<CompactColumn> joined = new ArrayList<>();
    columns.forEach(column -> joined.add(column.join(types.get(joined.size()))));
    int stripe = partition % stripes.length;
    if (stripes[stripe] == null) {
      stripes[stripe] = files().create();
    }
    int count = writtenCounts[partition];
    if (count == written[partition].length) {
      written[partition] = Arrays.copyOf(written[partition], 2 * count + 4);
    }
    written[partition][count] = stripes[stripe].write(new Block(types, joined, rows));
    writtenCounts[partition]++;
  }

  private synchronized SpillFiles files() {
    if (files == null) {
      files = resources.files().get();
    }
    return files;
  }

  /** Ends adding and flushing; whether any rows are on disk. */
  boolean finish() {
    boolean any = false;
    for (SpillFile file : stripes) {
      if (file != null) {
        file.finish();
        any = true;
      }
    }
    return any;
  }

  /** Gives the rows of a partition; one that has {@link #spilled} only after {@link #finish}. */
  void read(int partition, Sink sink) throws IOException {
    try (BatchMemory memory = new BatchMemory(resources.allocator())) {
      for (int i = 0; i < writtenCounts[partition]; i++) {
        try (Block batch = stripes[partition % stripes.length].readBlock(written[partition][i])) {
          sink.add(batch.open(memory), batch.rows());
          memory.release();
        }
      }
      readHeld(
          partition,
          (ranges, rows) -> {
            List<BatchColumn> columns = new ArrayList<>();
            ranges.forEach(column -> columns.add(column.open(types.get(columns.size()), memory)));
            sink.add(columns, rows);
            memory.release();
          });
    }
  }

  private void readHeld(int partition, RangeSink sink) throws IOException {
    if (heldRows == 0) {
      return;
    }
    int most =
        (int) Math.max(1, Threshold.SPILL_BATCH_ROWS.cap(BATCH_BYTES * heldRows / heldBytes));
    List<ColumnRanges> batch = emptyRanges();
    int filled = 0;
    for (Chunk chunk : chunks) {
      int end = chunk.start(partition + 1);
      for (int from = chunk.start(partition); from < end; ) {
        int rows = Math.min(end - from, most - filled);
        for (int i = 0; i < batch.size(); i++) {
          batch.get(i).add(chunk.block().column(i), from, from + rows);
        }
        from += rows;
        filled += rows;
        if (filled == most) {
          resources.read().cancellation().check();
          sink.add(batch, filled);
          batch = emptyRanges();
          filled = 0;
        }
      }
    }
    if (filled > 0) {
      resources.read().cancellation().check();
      sink.add(batch, filled);
    }
  }

  private List<ColumnRanges> emptyRanges() {
    return types.stream().map(type -> new ColumnRanges()).toList();
  }

  private void dropHeld() {
    chunks.forEach(Chunk::close);
    chunks.clear();
    heldBytes = 0;
    heldRows = 0;
  }

  @Override
  public void close() throws IOException {
    dropHeld();

    if (files != null) {
      Closing.all(files);
    }
  }
}
