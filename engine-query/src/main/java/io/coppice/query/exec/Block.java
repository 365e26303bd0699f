package io.coppice.query.exec;

import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.expression.vector.DictionaryResults;
import io.coppice.parts.column.Gather;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.scan.BatchSink;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.types.pojo.Schema;

/** Finished vectors that belong to whoever holds this, and their row count. */
record Block(List<FieldVector> vectors, int rows) implements AutoCloseable {
  /** The rows {@code indexes[from, to)} of vectors, which are borrowed. */
  static Block take(
      List<FieldVector> source, int[] indexes, int from, int to, BufferAllocator allocator) {
    int[] rows = from == 0 ? indexes : Arrays.copyOfRange(indexes, from, to);
    return new Block(Batches.take(source, rows, to - from, allocator), to - from);
  }

  /** New vectors with the buffers of others, which are empty afterwards. The caller closes them. */
  static List<FieldVector> moved(List<FieldVector> vectors, BufferAllocator allocator) {
    List<FieldVector> moved = new ArrayList<>();
    for (FieldVector vector : vectors) {
      FieldVector kept = Vectors.emptyLike(vector, allocator);
      vector.makeTransferPair(kept).transfer();
      moved.add(kept);
    }
    return moved;
  }

  /** The size of the values of finished vectors. */
  static long sizeBytes(List<FieldVector> vectors) {
    long bytes = 0;
    for (FieldVector vector : vectors) {
      bytes += Integer.toUnsignedLong(vector.getBufferSize());
    }
    return bytes;
  }

  long sizeBytes() {
    return sizeBytes(vectors);
  }

  /** The average size of a row, at least 1. */
  long rowBytes() {
    return sizeBytes() / Math.max(1, rows) + 1;
  }

  /** Gives a sink the rows [from, to), in batches of at most so many. */
  void giveTo(
      BatchSink sink, Schema schema, int from, int to, int batchRows, BufferAllocator allocator)
      throws IOException {
    DictionaryResults results = new DictionaryResults();
    try (BatchMemory memory = new BatchMemory(allocator)) {
      for (int row = from, count; row < to && !sink.full(); row += count) {
        count = Math.min(batchRows, to - row);
        sink.addColumns(new ColumnBatch(schema, columns(row, count, memory), count, results));
        sink.endBatch();
        memory.release();
      }
    }
  }

  /** So many rows from one on; valid until the memory is released. */
  List<BatchColumn> columns(int first, int count, BatchMemory memory) {
    if (count == rows) {
      return BatchColumn.of(vectors, rows, memory);
    }
    List<FieldVector> copies = new ArrayList<>();
    for (FieldVector vector : vectors) {
      FieldVector copy = memory.own(Vectors.emptyLike(vector, memory.allocator()));
      Gather.appendRange(vector, first, count, copy, 0);
      Vectors.finish(copy, count);
      copies.add(copy);
    }
    return BatchColumn.of(copies, count, memory);
  }

  @Override
  public void close() {
    Vectors.close(vectors);
  }
}
