package io.coppice.query.exec;

import io.coppice.parts.aggregate.KeyHashes;
import io.coppice.parts.column.Vectors;
import java.util.List;
import org.apache.arrow.memory.ArrowBuf;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;

/**
 * A copy of a batch, ordered by the partitions of its keys. The rows of a partition keep their
 * order. Any thread may read it.
 */
final class Chunk implements AutoCloseable {
  private final List<FieldVector> vectors;
  private final int[] starts;

  private Chunk(List<FieldVector> vectors, int[] starts) {
    this.vectors = vectors;
    this.starts = starts;
  }

  /** Orders rows by partition. Confined to one thread at a time. */
  static final class Maker {
    private final int bits;
    private final KeyHashes hashes = new KeyHashes();
    private int[] partitions = new int[0];
    private int[] order = new int[0];

    /** For two to the power of {@code bits} partitions. */
    Maker(int bits) {
      this.bits = bits;
    }

    /** Puts the rows into {@link #order}; where each partition starts there, and the last ends. */
    int[] sort(List<FieldVector> keys, int rows) {
      if (order.length < rows) {
        partitions = new int[rows];
        order = new int[rows];
      }
      int[] of = partitions;
      hashes.partitions(keys, rows, bits, of);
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

    Chunk of(List<FieldVector> keys, List<FieldVector> vectors, int rows, BufferAllocator into) {
      int[] starts = sort(keys, rows);
      return new Chunk(Batches.take(vectors, order, rows, into), starts);
    }
  }

  List<FieldVector> vectors() {
    return vectors;
  }

  /** The first row of a partition. */
  int start(int partition) {
    return starts[partition];
  }

  int rows(int partition) {
    return starts[partition + 1] - starts[partition];
  }

  int rows() {
    return starts[starts.length - 1];
  }

  /** The memory that it holds. */
  long sizeBytes() {
    return 4L * starts.length + sizeBytes(vectors);
  }

  private static long sizeBytes(List<FieldVector> vectors) {
    long bytes = 0;
    for (FieldVector vector : vectors) {
      for (ArrowBuf buffer : vector.getFieldBuffers()) {
        bytes += buffer.capacity();
      }
      bytes += sizeBytes(vector.getChildrenFromFields());
    }
    return bytes;
  }

  @Override
  public void close() {
    Vectors.close(vectors);
  }
}
