package io.coppice.query.exec;

import io.coppice.base.error.Closing;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import java.io.IOException;
import java.util.List;
import org.apache.arrow.vector.VectorSchemaRoot;

/** The rows of a chain, or those of another if it has none. */
public final class FallbackRows implements Rows {
  private final Rows first;
  private final Rows otherwise;
  private Rows current;

  /** Both have the same columns, and are taken over. */
  public FallbackRows(Rows first, Rows otherwise) {
    this.first = first;
    this.otherwise = otherwise;
  }

  @Override
  public List<OutputColumn> columns() {
    return first.columns();
  }

  @Override
  public void markAsOutput() {
    first.markAsOutput();
  }

  @Override
  public boolean next() throws IOException {
    if (current == null) {
      current = first;
      if (first.next()) {
        return true;
      }
      current = otherwise;
    }
    return current.next();
  }

  @Override
  public VectorSchemaRoot batch() {
    return current.batch();
  }

  @Override
  public ColumnBatch columnBatch(BatchMemory memory) {
    return current.columnBatch(memory);
  }

  @Override
  public void close() throws IOException {
    Closing.all(first, otherwise);
  }
}
