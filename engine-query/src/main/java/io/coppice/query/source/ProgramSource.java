package io.coppice.query.source;

import io.coppice.language.expression.Expression;
import io.coppice.language.type.DataType;
import io.coppice.query.context.Context;
import io.coppice.query.exec.CountedRows;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.Rows;
import io.coppice.query.plan.Source;
import java.io.IOException;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** A source over a {@link ProgramTable}, of which it takes only the columns that are used. */
public record ProgramSource(
    Context context, String name, ProgramTable table, List<List<String>> qualifiers)
    implements Source {
  @Override
  public List<OutputColumn> visible() {
    return table.columns(context);
  }

  @Override
  public Map<String, DataType> types() {
    Map<String, DataType> types = new LinkedHashMap<>();
    table.columns(context).forEach(column -> types.put(column.name(), column.type()));
    return types;
  }

  @Override
  public Rows open(List<String> columns, Optional<Expression> filter) throws IOException {
    Set<String> names = new HashSet<>(columns);
    filter.ifPresent(condition -> condition.collectNames(names));
    List<OutputColumn> used =
        table.columns(context).stream()
            .filter(
                column ->
                    names.stream().anyMatch(one -> (one + ".").startsWith(column.name() + ".")))
            .toList();
    Rows rows =
        table.open(context, name, used.isEmpty() ? table.columns(context).subList(0, 1) : used);
    try (RowsSource all =
        new RowsSource(context, new CountedRows(rows, context.read()), Optional.empty())) {
      return all.open(columns, filter);
    }
  }
}
