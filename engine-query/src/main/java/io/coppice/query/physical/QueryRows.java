package io.coppice.query.physical;

import io.coppice.base.error.Closing;
import io.coppice.parts.parallel.RunRequest;
import io.coppice.parts.parallel.RunSource;
import io.coppice.query.exec.ForwardedRows;
import io.coppice.query.exec.Rows;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** The rows of a whole query, with its totals and its count of rows before the LIMIT. */
final class QueryRows extends ForwardedRows {
  private final Opener totals;
  private final List<AutoCloseable> held;
  private final LimitCount limited;

  /** Computes the row of totals. */
  interface Opener {
    Optional<Rows> open() throws IOException;
  }

  /** The rows and all that is held for them are taken over. */
  QueryRows(Rows from, Opener totals, List<AutoCloseable> held, LimitCount limited) {
    super(from);
    this.limited = limited;
    this.totals = totals;
    this.held = held;
  }

  @Override
  public Optional<Rows> totals() throws IOException {
    return totals.open();
  }

  @Override
  public OptionalLong rowsBeforeLimit() {
    return limited.rows();
  }

  @Override
  public Optional<RunSource> runs(RunRequest request) throws IOException {
    return from.runs(request);
  }

  @Override
  public void close() throws IOException {
    Closing.all(from, () -> Closing.all(held));
  }
}
