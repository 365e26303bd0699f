package io.coppice.query.exec;

import io.coppice.base.bytes.Heap;
import io.coppice.base.hash.IntHash;
import io.coppice.expression.keys.RowHashes;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.apache.arrow.memory.BufferAllocator;

/**
 * One side of a join in a temporary file, split by a hash of its keys. The rows of a partition keep
 * their order. One thread adds; afterwards partitions can be read any number of times.
 */
final class JoinPartitions implements AutoCloseable {
  private static final int BITS = 6;
  static final int COUNT = 1 << BITS;

  private static final long FEWEST_BATCH_BYTES = 16 << 10;
  private static final long MAX_BATCH_BYTES = 1 << 20;

  private final List<OutputColumn> columns;
  private final SpillFile file;
  private final long seed;
  private final long batchBytes;
  private final List<RowBuffer> pending = new ArrayList<>();
  private final List<List<Integer>> batches = new ArrayList<>();
  private final BufferAllocator allocator;
  private final RowHashes hashes = RowHashes.stable();
  private final long[] spare = new long[JoinKeys.BLOCK];
  private int[] partitions = new int[0];
  private int[] order = new int[0];

  /** Rows that match nothing are dealt out in turn. */
  private int dealt;

  /**
   * @param level how often these rows have been split before
   */
  JoinPartitions(
      List<OutputColumn> columns, int level, SpillFiles files, GroupResources resources) {
    this.columns = columns;
    this.allocator = resources.allocator();
    this.seed = IntHash.murmurFinalizer(level + 1L);
    this.batchBytes =
        Math.max(
            FEWEST_BATCH_BYTES,
            Math.min(MAX_BATCH_BYTES, resources.threshold().bytes() / (4 * COUNT)));
    this.file = files.create();
    for (int partition = 0; partition < COUNT; partition++) {
      pending.add(new RowBuffer(columns, resources.allocator()));
      batches.add(new ArrayList<>());
    }
  }

  /** Copies rows, which are borrowed. */
  void add(Block rows, JoinKeys keys) {
    // A few at a time, so that the rows which wait for a full batch bound the memory.
    int step = (int) Math.max(1, Math.min(1 << 16, COUNT * batchBytes / rows.rowBytes()));
    for (int first = 0; first < rows.rows(); first += step) {
      add(rows, keys, first, Math.min(step, rows.rows() - first));
    }
  }

  private void add(Block rows, JoinKeys keys, int first, int count) {
    if (order.length < count) {
      partitions = Heap.ints(count);
      order = Heap.ints(count);
    }
    int[] starts = new int[COUNT + 1];
    boolean gaps = keys.anyAbsent();
    for (int at = 0; at < count; at += JoinKeys.BLOCK) {
      int size = Math.min(JoinKeys.BLOCK, count - at);
      long[] words = keys.words(first + at, size, hashes, spare);
      for (int i = 0; i < size; i++) {
        int partition =
            gaps && keys.absent(first + at + i)
                ? dealt++ & COUNT - 1
                : (int) (IntHash.murmurFinalizer(words[i] ^ seed) >>> Long.SIZE - BITS);
        partitions[at + i] = partition;
        starts[partition + 1]++;
      }
    }
    for (int partition = 0; partition < COUNT; partition++) {
      starts[partition + 1] += starts[partition];
    }
    int[] next = starts.clone();
    for (int row = 0; row < count; row++) {
      order[next[partitions[row]]++] = first + row;
    }
    Block ordered = rows.take(order, 0, count);
    for (int partition = 0; partition < COUNT; partition++) {
      int size = starts[partition + 1] - starts[partition];
      if (size > 0) {
        pending.get(partition).append(ordered, starts[partition], starts[partition + 1]);
        if (pending.get(partition).sizeBytes() >= batchBytes) {
          write(partition);
        }
      }
    }
  }

  private void write(int partition) {
    try (Block block = pending.get(partition).take()) {
      batches.get(partition).add(file.write(block));
    }
  }

  /** Ends adding. */
  void finish() {
    for (int partition = 0; partition < COUNT; partition++) {
      if (pending.get(partition).rows() > 0) {
        write(partition);
      }
    }
    file.finish();
  }

  /** How many batches a partition has; none is empty. */
  int batchCount(int partition) {
    return batches.get(partition).size();
  }

  /** The batches [from, to) of a partition. */
  Rows open(int partition, int from, int to) {
    Iterator<Integer> numbers = batches.get(partition).subList(from, to).iterator();
    return BlockRows.of(
        columns, () -> numbers.hasNext() ? file.readBlock(numbers.next()) : null, allocator);
  }

  @Override
  public void close() throws IOException {
    pending.forEach(RowBuffer::close);
    file.close();
  }
}
