package io.coppice.query.exec;

import io.coppice.parts.column.InMemorySize;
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
    boolean more = from.next();
    if (more) {
      VectorSchemaRoot batch = from.batch();
      long bytes = 0;
      for (int i = 0; i < columns().size(); i++) {
        bytes += InMemorySize.of(batch.getVector(i), columns().get(i).type(), batch.getRowCount());
      }
      counter.add(batch.getRowCount(), bytes);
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
