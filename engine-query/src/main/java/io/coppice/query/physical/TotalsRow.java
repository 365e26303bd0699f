package io.coppice.query.physical;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.query.context.Context;
import io.coppice.query.context.QueryConstants;
import io.coppice.query.exec.FixedRows;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.ProjectRows;
import io.coppice.query.exec.Rows;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Makes the row of totals of a join or an ARRAY JOIN from those of its inputs. Stateless. */
final class TotalsRow {
  private TotalsRow() {}

  /** The first row as a constant for each column; none if there is no row. Closes the rows. */
  static Map<String, Expression> values(Optional<Rows> given) throws IOException {
    Map<String, Expression> values = new HashMap<>();
    try (Rows rows = given.orElse(null)) {
      if (rows != null && rows.next()) {
        for (int i = 0; i < rows.columns().size(); i++) {
          OutputColumn column = rows.columns().get(i);
          values.putIfAbsent(column.name(), QueryConstants.typed(rows, i, column.type()));
        }
      }
    }
    return values;
  }

  /** One row, in which a column without a value has its default. The caller closes it. */
  static Rows of(List<OutputColumn> columns, Map<String, Expression> values, Context context) {
    ExpressionCompiler compiler = context.compiler(Map.of());
    List<TypedExpression> compiled = new ArrayList<>();
    for (OutputColumn column : columns) {
      Expression absent =
          FunctionCall.of(
              "defaultValueOfTypeName", new Literal.StringLiteral(column.type().text()));
      compiled.add(
          compiler.compile(
              ExpressionCompiler.stored(
                  values.getOrDefault(column.name(), absent), column.type())));
    }
    return new ProjectRows(
        FixedRows.number("dummy", 0, context.allocator()), columns, compiled, context.allocator());
  }
}
