package io.coppice.parts.write;

import io.coppice.parts.column.InMemorySize;
import io.coppice.parts.expression.TypedExpression;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.arrow.vector.FieldVector;

/**
 * Counts the bytes of the expressions of keys and skip indexes over a block. ClickHouse adds them
 * to the block as columns, each expression once, so they count when granules are sized.
 */
final class ComputedSize {
  private final Set<String> counted = new HashSet<>();
  private final int rows;
  private long bytes;

  ComputedSize(int rows) {
    this.rows = rows;
  }

  /** Counts the values of an expression, unless it is a column or has been counted. */
  void add(TypedExpression expression, FieldVector values) {
    if (!(expression instanceof TypedExpression.ColumnReference)
        && counted.add(expression.text())) {
      bytes += InMemorySize.of(values, expression.type(), rows);
    }
  }

  void add(List<SkipIndexes.Values> indexes) {
    for (SkipIndexes.Values values : indexes) {
      for (int i = 0; i < values.vectors().size(); i++) {
        add(values.index().expressions().get(i), values.vectors().get(i));
      }
    }
  }

  long bytes() {
    return bytes;
  }
}
