package io.coppice.query.exec;

import io.coppice.base.bytes.Heap;
import io.coppice.expression.keys.GroupHashes;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.language.type.DataType;
import java.util.Arrays;
import java.util.List;
import org.apache.arrow.memory.BufferAllocator;

/** Rows that are ordered by their partitions. Immutable; any thread may read it. */
final class Chunk implements AutoCloseable {
  private final Block rows;

  /** The first row of each partition, and the end. */
  private final int[] starts;

  /** The rows are taken over. */
  Chunk(Block rows, int[] starts) {
    this.rows = rows;
    this.starts = starts;
  }

  /**
   * Orders rows by partitions. The rows of one keep their order. Confined to one thread at a time.
   */
  static final class Maker {
    private final GroupHashes hashes;
    private final int bits;
    private int[] partitions = new int[0];
    private int[] order = new int[0];

    Maker(List<DataType> keyTypes, int bits) {
      this.hashes = new GroupHashes(keyTypes);
      this.bits = bits;
    }

    /** Fills {@link #order} for rows of keys, and tells where each partition begins in it. */
    int[] sort(Block keys) {
      int rows = keys.rows();
      if (order.length < rows) {
        partitions = Heap.ints(rows);
        order = Heap.ints(rows);
      }
      int[] of = partitions;
      try (BatchMemory memory = BatchMemory.ofVectors()) {
        hashes.partitions(keys.open(memory), rows, bits, of);
      }
      int[] starts = new int[(1 << bits) + 1];
      for (int row = 0; row < rows; row++) {
        starts[of[row] + 1]++;
      }
      for (int p = 1; p < starts.length; p++) {
        starts[p] += starts[p - 1];
      }
      int[] next = starts.clone();
      int[] to = order;
      for (int row = 0; row < rows; row++) {
        to[next[of[row]]++] = row;
      }
      return starts;
    }

    /** The rows that were sorted last. */
    int[] order() {
      return order;
    }

    /** A copy of rows, of which some columns are the keys. The caller closes it. */
    Chunk of(Block all, int[] keys, BufferAllocator into) {
      int[] starts = sort(all.only(Arrays.stream(keys).boxed().toList()));
      return new Chunk(all.take(order, 0, all.rows()).countedBy(into), starts);
    }
  }

  Block block() {
    return rows;
  }

  int[] starts() {
    return starts;
  }

  /** The first row of a partition; the end if there is no such partition. */
  int start(int partition) {
    return starts[partition];
  }

  /** The memory that it holds. */
  long sizeBytes() {
    return 4L * starts.length + rows.heapBytes();
  }

  @Override
  public void close() {
    rows.close();
  }
}
