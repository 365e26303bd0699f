package io.coppice.query.exec;

import java.util.List;
import org.apache.arrow.vector.VectorSchemaRoot;

/** One batch, which stays with its owner. */
public final class LentRows implements Rows {
  private final List<OutputColumn> columns;
  private final VectorSchemaRoot batch;
  private boolean given;

  public LentRows(List<OutputColumn> columns, VectorSchemaRoot batch) {
    this.columns = columns;
    this.batch = batch;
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
    return batch;
  }

  @Override
  public void close() {}
}
