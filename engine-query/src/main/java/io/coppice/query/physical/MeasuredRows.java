package io.coppice.query.physical;

import io.coppice.expression.vector.BatchMemory;
import io.coppice.query.exec.ForwardedRows;
import io.coppice.query.exec.Rows;
import io.coppice.query.profile.Meter;
import java.io.IOException;
import java.util.Optional;
import java.util.OptionalLong;

/** An operator whose calls and output are charged to a meter. */
public final class MeasuredRows extends ForwardedRows {
  private final Meter meter;

  private MeasuredRows(Rows from, Meter meter) {
    super(from);
    this.meter = meter;
  }

  /** Takes rows over. With {@link Meter#NONE} it returns them as they are. */
  public static Rows of(Rows from, Meter meter) {
    return meter.measures() ? new MeasuredRows(from, meter) : from;
  }

  @Override
  public boolean next() throws IOException {
    try (Meter.Span span = meter.enter()) {
      boolean more = from.next();
      if (more) {
        meter.gave(from.columnBatch(BatchMemory.ofVectors()));
      }
      return more;
    }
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
  public boolean resumes() {
    return from.resumes();
  }

  @Override
  public void close() throws IOException {
    try (Meter.Span span = meter.enter()) {
      from.close();
    }
  }
}
