package io.coppice.query.exec;

import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.parts.cache.ColumnCache;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.scan.BatchSink;
import io.coppice.parts.scan.Scan;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;

/** The batches of a run, each ordered by partitions. */
final class ScatteredRows implements BatchSink {
  private final Grouping grouping;
  private final int bits;
  private final Deque<Chunk.Maker> makers;
  private final BufferAllocator allocator;
  private final Deque<Chunk> chunks = new ArrayDeque<>();

  /** The rows of the present batch; null before its first piece. */
  private List<FieldVector> inputs;

  private int filled;

  /**
   * @param makers shared by the sinks of one aggregation
   */
  ScatteredRows(Grouping grouping, int bits, Deque<Chunk.Maker> makers, BufferAllocator allocator) {
    this.makers = makers;
    this.allocator = allocator;
    this.grouping = grouping;
    this.bits = bits;
  }

  @Override
  public boolean takesColumns() {
    return true;
  }

  @Override
  public void add(VectorSchemaRoot batch) {
    try (BatchMemory memory = new BatchMemory(allocator)) {
      scatter(
          BatchColumn.vectors(grouping.hold(ColumnBatch.of(batch, memory), memory)),
          batch.getRowCount());
    }
  }

  /** A piece has too few rows for each partition, so those of a batch are put together. */
  @Override
  public void addColumns(ColumnBatch piece) {
    if (inputs == null) {
      inputs = Batches.vectors(grouping.heldColumns(), allocator);
      inputs.forEach(vector -> Vectors.reserve(vector, expectedRows(piece)));
    }
    try (BatchMemory memory = new BatchMemory(allocator)) {
      List<BatchColumn> held = grouping.hold(piece, memory);
      for (int i = 0; i < held.size(); i++) {
        held.get(i).appendTo(inputs.get(i), filled);
      }
    }
    filled += piece.rows();
    if (filled >= Scan.DEFAULT_BATCH_ROWS) { // a join may make any number of rows of a batch
      endBatch();
    }
  }

  /** The other pieces of a batch are likely to be as large as the first. */
  private int expectedRows(ColumnBatch first) {
    int pieces = Scan.DEFAULT_BATCH_ROWS / ColumnCache.SEGMENT_ROWS;
    return (int) Math.min(Scan.DEFAULT_BATCH_ROWS, (long) first.rows() * pieces);
  }

  @Override
  public void endBatch() {
    if (filled > 0) {
      inputs.forEach(vector -> Vectors.finish(vector, filled));
      scatter(inputs, filled);
      Vectors.close(inputs); // a run may wait long until it is taken
      inputs = null;
      filled = 0;
    }
  }

  /** The size of the finished batches. */
  long sizeBytes() {
    return chunks.stream().mapToLong(Chunk::sizeBytes).sum();
  }

  /** Hands the finished batches over. */
  void moveTo(PartitionedStates partitions) throws IOException {
    while (!chunks.isEmpty()) {
      partitions.add(chunks.remove());
    }
  }

  private void scatter(List<FieldVector> vectors, int rows) {
    Chunk.Maker maker = makers.pollFirst();
    maker = maker == null ? new Chunk.Maker(bits) : maker;
    chunks.add(maker.of(grouping.keys(vectors), vectors, rows, allocator));
    makers.addFirst(maker);
  }

  @Override
  public void close() {
    Optional.ofNullable(inputs).ifPresent(Vectors::close);
    inputs = null;
    chunks.forEach(Chunk::close);
    chunks.clear();
  }
}
