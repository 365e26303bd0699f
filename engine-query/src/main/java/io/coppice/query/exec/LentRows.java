package io.coppice.query.exec;

import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import java.util.List;
import org.apache.arrow.vector.VectorSchemaRoot;

/** One batch at a time, which stays with its owner. */
public final class LentRows implements Rows {
  private final List<OutputColumn> columns;

  /** One of the two is null. */
  private VectorSchemaRoot vectors;

  private ColumnBatch batch;
  private boolean given;

  public LentRows(List<OutputColumn> columns, VectorSchemaRoot batch) {
    this.columns = columns;
    this.vectors = batch;
  }

  /** Goes on with another batch. */
  public void lend(VectorSchemaRoot next) {
    vectors = next;
    batch = null;
    given = false;
  }

  /** Goes on with another batch. */
  public void lend(ColumnBatch next) {
    vectors = null;
    batch = next;
    given = false;
  }

  @Override
  public List<OutputColumn> columns() {
    return columns;
  }

  @Override
  public boolean next() {
    boolean first = !given;
    given = true;
    return first;
  }

  @Override
  public VectorSchemaRoot batch() {
    return vectors != null ? vectors : batch.toArrow();
  }

  @Override
  public ColumnBatch columnBatch(BatchMemory memory) {
    return batch != null ? batch : ColumnBatch.of(vectors, memory);
  }

  @Override
  public boolean resumes() {
    return true;
  }

  @Override
  public void close() {}
}
