package io.coppice.query.source;

import io.coppice.base.error.Closing;
import io.coppice.parts.parallel.RunRequest;
import io.coppice.parts.parallel.RunSource;
import io.coppice.query.exec.ForwardedRows;
import io.coppice.query.exec.Rows;
import java.io.IOException;
import java.util.Optional;
import java.util.OptionalLong;

/** Rows with a resource that must stay open until they are closed. */
public final class RowsWithResource extends ForwardedRows {
  private final AutoCloseable held;

  /** Both are taken over. */
  public RowsWithResource(Rows from, AutoCloseable held) {
    super(from);
    this.held = held;
  }

  @Override
  public Optional<Rows> totals() throws IOException {
    return from.totals();
  }

  @Override
  public OptionalLong rowsBeforeLimit() {
    return from.rowsBeforeLimit();
  }

  @Override
  public Optional<RunSource> runs(RunRequest request) throws IOException {
    return from.runs(request);
  }

  @Override
  public void close() throws IOException {
    Closing.all(from, held);
  }
}
