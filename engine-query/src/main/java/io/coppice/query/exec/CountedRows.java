package io.coppice.query.exec;

import java.io.IOException;
import java.util.List;
import org.apache.arrow.vector.VectorSchemaRoot;

/** Rows that a statement reads from what is no table, counted. */
public final class CountedRows implements Rows {
  private final Rows from;
  private final ReadProgress counter;

  /** Rows, which are taken over. */
  public CountedRows(Rows from, ReadProgress counter) {
    this.from = from;
    this.counter = counter;
  }

  @Override
  public List<OutputColumn> columns() {
    return from.columns();
  }

  @Override
  public boolean next() throws IOException {
    boolean more = !counter.exhausted() && from.next();
    if (more) {
      counter.add(from.batch().getRowCount(), from.batchBytes());
    }
    return more;
  }

  @Override
  public VectorSchemaRoot batch() {
    return from.batch();
  }

  @Override
  public void close() throws IOException {
    from.close();
  }
}
