package io.coppice.query.physical;

import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.Rows;
import io.coppice.query.profile.Meter;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.apache.arrow.vector.VectorSchemaRoot;

/** An operator whose calls and output are charged to a meter. */
public final class MeasuredRows implements Rows {
  private final Rows from;
  private final Meter meter;

  private MeasuredRows(Rows from, Meter meter) {
    this.from = from;
    this.meter = meter;
  }

  /** Takes rows over. With {@link Meter#NONE} it returns them as they are. */
  public static Rows of(Rows from, Meter meter) {
    return meter.measures() ? new MeasuredRows(from, meter) : from;
  }

  @Override
  public List<OutputColumn> columns() {
    return from.columns();
  }

  @Override
  public boolean next() throws IOException {
    try (Meter.Span span = meter.enter()) {
      boolean more = from.next();
      if (more) {
        meter.gave(from.batch());
      }
      return more;
    }
  }

  @Override
  public VectorSchemaRoot batch() {
    return from.batch();
  }

  @Override
  public long batchBytes() {
    return from.batchBytes();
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
  public ColumnBatch columnBatch(BatchMemory memory) {
    return from.columnBatch(memory);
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
