package io.coppice.query.exec;

import io.coppice.base.error.Closing;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.parts.column.Gather;
import io.coppice.parts.column.Vectors;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.IntPredicate;
import org.apache.arrow.vector.FieldVector;

/**
 * Rows that wait to be grouped, in partitions by the hashes of their keys. A partition gives its
 * rows in the order in which they came, first those on disk, then those in memory.
 *
 * <p>One thread adds and flushes. Between its calls any threads may read different partitions.
 */
final class Partitions implements AutoCloseable {
  /** Rows of a partition are put together to batches of about so many rows, or bytes. */
  private static final int BATCH_ROWS = 8192;

  private static final long BATCH_BYTES = 256 << 10;

  private static final long MAX_HELD_BYTES = 2L << 30;

  /** Takes rows, which are borrowed for the call. */
  interface Sink {
    void add(List<FieldVector> vectors, int rows) throws IOException;
  }

  /** Takes the rows of a partition out of memory. */
  interface Drain {
    void take(int partition) throws IOException;
  }

  private final int bits;
  private final GroupResources resources;
  private final List<Chunk> chunks = new ArrayList<>();
  private final Queue<List<FieldVector>> buffers = new ConcurrentLinkedQueue<>();
  private long heldBytes;
  private long heldRows;
  private SpillFiles files;

  /** Partition p is in the file p modulo their number, so that threads write to different ones. */
  private final SpillFile[] stripes;

  /** The numbers of each partition's batches in its file. */
  private final int[][] written;

  private final int[] writtenCounts;

  /** Two to the power of {@code bits} partitions. */
  Partitions(int bits, GroupResources resources) {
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
    heldRows += chunk.rows();
  }

  /** The memory of the rows that are not on disk. */
  long heldBytes() {
    return heldBytes;
  }

  /** Whether it is time to flush: above so many bytes, or when other work has left too few. */
  boolean due(long mostBytes) {
    return heldBytes > Math.min(MAX_HELD_BYTES, mostBytes)
        || heldBytes > resources.allocator().getHeadroom()
        || resources.threshold().exceeded(2 * heldBytes, 0);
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
                if (!spilled(p) && keeping.test(p)) {
                  drain.take(p);
                } else {
                  readHeld(p, (vectors, rows) -> write(partition, vectors, rows));
                }
              }
            });
    dropHeld();
  }

  private void write(int partition, List<FieldVector> vectors, int rows) {
    int stripe = partition % stripes.length;
    if (stripes[stripe] == null) {
      stripes[stripe] = files().create();
    }
    int count = writtenCounts[partition];
    if (count == written[partition].length) {
      written[partition] = Arrays.copyOf(written[partition], 2 * count + 4);
    }
    written[partition][count] = stripes[stripe].write(Block.ofVectors(vectors, rows));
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
    for (int i = 0; i < writtenCounts[partition]; i++) {
      SpillFile file = stripes[partition % stripes.length];
      try (Block batch = file.read(written[partition][i]);
          BatchMemory memory = new BatchMemory(resources.allocator())) {
        sink.add(BatchColumn.vectors(batch.open(memory)), batch.rows());
      }
    }
    readHeld(partition, sink);
  }

  private void readHeld(int partition, Sink sink) throws IOException {
    if (heldRows == 0) {
      return;
    }
    int most = (int) Math.max(1, Math.min(BATCH_ROWS, BATCH_BYTES * heldRows / heldBytes));
    List<FieldVector> buffer = buffer();
    try {
      int filled = 0;
      for (Chunk chunk : chunks) {
        int end = chunk.start(partition) + chunk.rows(partition);
        for (int from = chunk.start(partition); from < end; ) {
          int rows = Math.min(end - from, most - filled);
          for (int i = 0; i < buffer.size(); i++) {
            Gather.appendRange(chunk.vectors().get(i), from, rows, buffer.get(i), filled);
          }
          from += rows;
          filled += rows;
          if (filled == most) {
            give(buffer, filled, sink);
            filled = 0;
          }
        }
      }
      if (filled > 0) {
        give(buffer, filled, sink);
      }
    } finally {
      buffers.add(buffer);
    }
  }

  private void give(List<FieldVector> buffer, int rows, Sink sink) throws IOException {
    resources.read().cancellation().check();
    buffer.forEach(vector -> Vectors.finish(vector, rows));
    sink.add(buffer, rows);
    buffer.forEach(vector -> Vectors.finish(vector, 0));
  }

  private List<FieldVector> buffer() {
    List<FieldVector> buffer = buffers.poll();
    return buffer != null
        ? buffer
        : chunks.get(0).vectors().stream()
            .map(vector -> Vectors.emptyLike(vector, resources.allocator()))
            .toList();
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
    buffers.forEach(Vectors::close);
    buffers.clear();
    if (files != null) {
      Closing.all(files);
    }
  }
}
