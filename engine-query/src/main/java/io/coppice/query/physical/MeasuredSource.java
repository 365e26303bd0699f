package io.coppice.query.physical;

import io.coppice.language.expression.Expression;
import io.coppice.language.type.DataType;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.Rows;
import io.coppice.query.plan.ReadOrder;
import io.coppice.query.plan.Source;
import io.coppice.query.profile.Meter;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The source of a read, for an operator that opens it itself. Only the ways of opening are
 * forwarded, so no rule may see it.
 */
final class MeasuredSource implements Source {
  private final Source source;
  private final Meter meter;

  MeasuredSource(Source source, Meter meter) {
    this.source = source;
    this.meter = meter;
  }

  @Override
  public List<OutputColumn> visible() {
    return source.visible();
  }

  @Override
  public Map<String, DataType> types() {
    return source.types();
  }

  @Override
  public List<List<String>> qualifiers() {
    return source.qualifiers();
  }

  @Override
  public Rows open(List<String> columns, Optional<Expression> filter) throws IOException {
    try (Meter.Span span = meter.enter()) {
      return MeasuredRows.of(source.open(columns, filter), meter);
    }
  }

  @Override
  public Rows openOrdered(List<String> columns, Optional<Expression> filter, ReadOrder order)
      throws IOException {
    try (Meter.Span span = meter.enter()) {
      return MeasuredRows.of(source.openOrdered(columns, filter, order), meter);
    }
  }

  @Override
  public Rows openWhole(List<String> columns, Optional<Expression> filter, boolean counting)
      throws IOException {
    try (Meter.Span span = meter.enter()) {
      Rows rows = source.openWhole(columns, filter, counting);
      meter.gaveUnread(rows.unreadRowCount());
      return MeasuredRows.of(rows, meter);
    }
  }

  @Override
  public void close() throws IOException {
    source.close();
  }
}
