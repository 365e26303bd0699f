package io.coppice.query.source;

import io.coppice.language.expression.Expression;
import io.coppice.language.type.DataType;
import io.coppice.query.context.Conditions;
import io.coppice.query.context.Context;
import io.coppice.query.exec.CountedRows;
import io.coppice.query.exec.FilterRows;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.Rows;
import io.coppice.query.plan.Source;
import java.io.IOException;
import java.math.BigInteger;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** A source over rows that are already planned, such as a subquery or a table function. */
public final class RowsSource implements Source {
  private final Context context;
  private final Rows rows;
  private final List<List<String>> qualifiers;
  private boolean opened;

  /** Rows, which are taken over. */
  public RowsSource(Context context, Rows rows, Optional<String> alias) {
    this(context, rows, alias.map(name -> List.of(List.of(name))).orElse(List.of()));
  }

  /** The same with all names that may stand before its columns. */
  public RowsSource(Context context, Rows rows, List<List<String>> qualifiers) {
    this.context = context;
    this.rows = rows;
    this.qualifiers = qualifiers;
  }

  @Override
  public List<OutputColumn> visible() {
    return rows.columns();
  }

  @Override
  public Map<String, DataType> types() {
    return rows.types();
  }

  @Override
  public List<List<String>> qualifiers() {
    return qualifiers;
  }

  @Override
  public Rows open(List<String> columns, Optional<Expression> filter) {
    Rows from = rows;
    if (filter.isPresent()) {
      if (rows instanceof CountedRows counted) {
        counted
            .numbers()
            .ifPresent(
                numbers -> {
                  NumberRange range = NumberRange.of(context, filter.get());
                  // A condition that counts its rows must see the first ones too.
                  boolean skips = Conditions.compile(context, filter.get(), types()).repeatable();
                  numbers.narrow(skips ? range.min() : BigInteger.ZERO, range.max());
                });
      }
      from =
          new FilterRows(
              rows, Conditions.compile(context, filter.get(), types()), context.allocator());
    }
    opened = true;
    return from;
  }

  @Override
  public void close() throws IOException {
    if (!opened) {
      rows.close();
    }
  }
}
