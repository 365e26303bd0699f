package io.coppice.query.exec;

import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.parts.scan.BatchSink;
import io.coppice.parts.scan.Scan;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.VectorSchemaRoot;

/** The batches of a run, each ordered by partitions. */
final class ScatteredRows implements BatchSink {
  /** A batch ends at this size, because ordering it takes as much again. */
  private static final long MAX_BATCH_BYTES = 8 << 20;

  private final Grouping grouping;
  private final int bits;
  private final Deque<Chunk.Maker> makers;
  private final BufferAllocator allocator;
  private final Deque<Chunk> chunks = new ArrayDeque<>();

  /** The rows of the present batch. */
  private final RowBuffer inputs;

  /**
   * @param makers shared by the sinks of one aggregation
   */
  ScatteredRows(Grouping grouping, int bits, Deque<Chunk.Maker> makers, BufferAllocator allocator) {
    this.makers = makers;
    this.allocator = allocator;
    this.grouping = grouping;
    this.bits = bits;
    this.inputs = new RowBuffer(grouping.inputColumns(), allocator);
  }

  @Override
  public boolean takesColumns() {
    return true;
  }

  @Override
  public void add(VectorSchemaRoot batch) {
    try (BatchMemory memory = new BatchMemory(allocator)) {
      addColumns(ColumnBatch.of(batch, memory));
    }
    endBatch();
  }

  /** A piece has too few rows for each partition, so those of a batch are put together. */
  @Override
  public void addColumns(ColumnBatch piece) {
    try (BatchMemory memory = new BatchMemory(allocator)) {
      inputs.append(grouping.inputs(piece, memory), piece.rows());
    }
    // A join may make any number of rows of a batch.
    if (inputs.rows() >= Scan.DEFAULT_BATCH_ROWS || inputs.sizeBytes() >= MAX_BATCH_BYTES) {
      endBatch();
    }
  }

  @Override
  public void endBatch() {
    if (inputs.rows() > 0) {
      Chunk.Maker maker = makers.pollFirst();
      maker = maker == null ? new Chunk.Maker(grouping.keyTypes(), bits) : maker;
      try (Block rows = inputs.take()) {
        chunks.add(maker.of(rows, grouping.keyPlaces(), allocator));
      }
      makers.addFirst(maker);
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

  @Override
  public void close() {
    inputs.close();
    chunks.forEach(Chunk::close);
    chunks.clear();
  }
}
