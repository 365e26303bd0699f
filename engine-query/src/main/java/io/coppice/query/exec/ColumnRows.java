package io.coppice.query.exec;

import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import java.io.IOException;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * An operator that takes the columns of its input and gives columns. Arrow vectors are made only if
 * its consumer asks for them.
 */
abstract class ColumnRows implements Rows {
  final Rows from;

  /** Released before each batch of the input. */
  final BatchMemory memory;

  private ColumnBatch batch;
  private VectorSchemaRoot vectors;

  /** The input is taken over. */
  ColumnRows(Rows from, BufferAllocator allocator) {
    this.from = from;
    this.memory = new BatchMemory(allocator);
  }

  /** The rows that come of one batch of the input; null if there are none. */
  abstract ColumnBatch apply(ColumnBatch input);

  /** Whether no row of what is not read yet will go on. */
  boolean exhausted() {
    return false;
  }

  @Override
  public boolean next() throws IOException {
    vectors = null;
    do {
      memory.release();
      if (exhausted() || !from.next()) {
        return false;
      }
      batch = apply(from.columnBatch(memory));
    } while (batch == null);
    return true;
  }

  @Override
  public ColumnBatch columnBatch(BatchMemory unused) {
    return batch;
  }

  @Override
  public VectorSchemaRoot batch() {
    if (vectors == null) {
      vectors = batch.toArrow();
    }
    return vectors;
  }

  @Override
  public void close() throws IOException {
    memory.close();
    from.close();
  }
}
