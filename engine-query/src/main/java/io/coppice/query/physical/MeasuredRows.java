package io.coppice.query.physical;

import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.parts.parallel.RunRequest;
import io.coppice.parts.parallel.RunSink;
import io.coppice.parts.parallel.RunSource;
import io.coppice.parts.scan.BatchSink;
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
  public long unreadRowCount() {
    return from.unreadRowCount();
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
  public Optional<RunSource> runs(RunRequest request) throws IOException {
    try (Meter.Span span = meter.enter()) {
      return from.runs(request).map(source -> measured(source).through(this::give));
    }
  }

  private RunSource measured(RunSource source) {
    return new RunSource() {
      @Override
      public Run next() throws IOException {
        return next(Integer.MAX_VALUE);
      }

      @Override
      public Run next(int maxBatches) throws IOException {
        try (Meter.Span span = meter.enter()) {
          return source.next(maxBatches);
        }
      }

      @Override
      public int maxThreads() {
        return source.maxThreads();
      }

      @Override
      public boolean mayHaveMore() {
        return source.mayHaveMore();
      }

      @Override
      public long rowCount() {
        return source.rowCount();
      }
    };
  }

  private void give(RunSource.Run run, BatchSink sink) throws IOException {
    try (Meter.Span span = meter.enter()) {
      run.giveTo(
          new RunSink.Forwarding(sink) {
            @Override
            public void addColumns(ColumnBatch piece) throws IOException {
              meter.gave(piece);
              try (Meter.Span consumer = meter.enterConsumer()) {
                to.addColumns(piece);
              }
            }
          });
    }
  }

  @Override
  public void close() throws IOException {
    try (Meter.Span span = meter.enter()) {
      from.close();
    }
  }
}
