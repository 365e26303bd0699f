package io.coppice.query.exec;

import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import java.io.IOException;
import java.util.List;
import org.apache.arrow.vector.VectorSchemaRoot;

/** The batches of another chain, in the form in which that one gives them. */
public abstract class ForwardedRows implements Rows {
  protected final Rows from;

  /** The input is taken over. */
  protected ForwardedRows(Rows from) {
    this.from = from;
  }

  @Override
  public List<OutputColumn> columns() {
    return from.columns();
  }

  @Override
  public boolean next() throws IOException {
    return from.next();
  }

  @Override
  public VectorSchemaRoot batch() {
    return from.batch();
  }

  @Override
  public ColumnBatch columnBatch(BatchMemory memory) {
    return from.columnBatch(memory);
  }

  @Override
  public void markAsOutput() {
    from.markAsOutput();
  }

  @Override
  public void close() throws IOException {
    from.close();
  }
}
