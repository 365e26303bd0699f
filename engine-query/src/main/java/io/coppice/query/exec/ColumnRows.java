package io.coppice.query.exec;

import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import java.io.IOException;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.VectorSchemaRoot;

/** An operator that gives columns. Arrow vectors are made only if its consumer asks for them. */
public abstract class ColumnRows implements Rows {
  /** Released before each batch that it gives. */
  protected final BatchMemory memory;

  private ColumnBatch batch;
  private VectorSchemaRoot vectors;

  protected ColumnRows(BufferAllocator allocator) {
    this.memory = new BatchMemory(allocator);
  }

  /** Makes the next batch; null at the end. */
  protected abstract ColumnBatch nextBatch() throws IOException;

  @Override
  public boolean next() throws IOException {
    vectors = null;
    memory.release();
    batch = nextBatch();
    return batch != null;
  }

  @Override
  public ColumnBatch columnBatch(BatchMemory unused) {
    return batch;
  }

  @Override
  public VectorSchemaRoot batch() {
    if (vectors == null && batch != null) {
      vectors = batch.toArrow();
    }
    return vectors;
  }
}
