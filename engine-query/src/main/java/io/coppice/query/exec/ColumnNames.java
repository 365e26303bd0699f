package io.coppice.query.exec;

import io.coppice.language.expression.Expression;

/**
 * The name of a column that was given none. Stateless.
 *
 * @deprecated Use {@link io.coppice.language.rewrite.ColumnNames}.
 */
@Deprecated
public final class ColumnNames {
  private ColumnNames() {}

  public static String of(Expression expression) {
    return io.coppice.language.rewrite.ColumnNames.of(expression);
  }
}
