package io.coppice.merge.mutate;

import io.coppice.parts.expression.ColumnExpression;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.table.ColumnDefinition;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** What one command does to rows that the commands before it have changed. Immutable. */
sealed interface RowStep {
  /** The columns that it looks at. */
  Set<String> columns();

  /** Rows for which a condition is true go. */
  record Delete(TypedExpression where) implements RowStep {
    @Override
    public Set<String> columns() {
      return where.columns();
    }
  }

  /**
   * Columns get new values, all of them computed from the old ones.
   *
   * @param where for which rows; the values of others are kept by the expressions
   */
  record Assign(Optional<TypedExpression> where, List<Value> values) implements RowStep {
    public Assign {
      values = List.copyOf(values);
    }

    @Override
    public Set<String> columns() {
      Set<String> columns = new LinkedHashSet<>();
      where.ifPresent(w -> columns.addAll(w.columns()));
      for (Value value : values) {
        columns.addAll(value.expression().columns());
        if (where.isPresent()) {
          columns.add(value.column().name());
        }
      }
      return columns;
    }
  }

  /** The arrays of a Nested must have equal lengths in each row. */
  record CheckSizes(List<ColumnDefinition> nested) implements RowStep {
    @Override
    public Set<String> columns() {
      Set<String> names = new LinkedHashSet<>();
      nested.forEach(column -> names.add(column.name()));
      return names;
    }
  }

  /** A column's new values. */
  record Value(ColumnDefinition column, ColumnExpression expression) {}
}
