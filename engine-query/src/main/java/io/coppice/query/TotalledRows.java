package io.coppice.query;

import io.coppice.base.error.Closing;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.Rows;
import io.coppice.query.exec.Totals;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.apache.arrow.vector.VectorSchemaRoot;

/** The rows of a query with WITH TOTALS. */
final class TotalledRows implements Rows {
  private final Rows from;
  private final Opener totals;
  private final List<Totals> held;

  /** Computes the row of totals. */
  interface Opener {
    Optional<Rows> open() throws IOException;
  }

  /** The rows and the totals are taken over. */
  TotalledRows(Rows from, Opener totals, List<Totals> held) {
    this.from = from;
    this.totals = totals;
    this.held = held;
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
  public Optional<Rows> totals() throws IOException {
    return totals.open();
  }

  @Override
  public void close() throws IOException {
    Closing.all(from, () -> Closing.all(held));
  }
}
