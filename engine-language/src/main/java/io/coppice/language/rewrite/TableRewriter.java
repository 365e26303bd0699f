package io.coppice.language.rewrite;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.statement.Select;
import io.coppice.language.statement.TableName;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/** Rewrites the tables that a query names behind FROM, JOIN and IN. Names of WITH are no tables. */
public abstract class TableRewriter extends QueryRewriter {
  private static final Pattern IN = Pattern.compile("(?i)(global)?(not)?(null)?in");

  protected TableRewriter() {}

  /** Rewrites a table behind FROM or JOIN. */
  protected abstract Select.Source table(Select.Source.Table table, NameScope scope);

  /**
   * Rewrites a name behind IN that is not bound. It may still be a column unless the scope {@link
   * NameScope#isComplete is complete}.
   *
   * @return empty to leave it as it is
   */
  protected abstract Optional<Expression> set(TableName name, NameScope scope);

  @Override
  protected Select.Source source(Select.Source source, NameScope scope) {
    return source instanceof Select.Source.Table table && !scope.namesQuery(table.name())
        ? table(table, scope)
        : super.source(source, scope);
  }

  @Override
  public Expression expression(Expression expression, NameScope scope) {
    if (expression instanceof FunctionCall call
        && call.arguments().size() == 2
        && call.arguments().get(1).bare() instanceof Identifier name
        && name.parts().size() <= 2
        && IN.matcher(call.name()).matches()
        && !scope.namesQuery(tableName(name))
        && !scope.binds(name)) {
      Optional<Expression> set = set(tableName(name), scope);
      if (set.isPresent()) {
        Expression named =
            set.get() instanceof Identifier
                ? ColumnNames.withAliasOf(call.arguments().get(1), set.get())
                : set.get();
        Expression right =
            call.arguments().get(1) instanceof Expression.Parenthesized
                    && set.get() instanceof Identifier
                ? new Expression.Parenthesized(named)
                : named;
        return new FunctionCall(
            call.name(),
            call.parameters(),
            List.of(expression(call.arguments().get(0), scope), right),
            call.operator());
      }
    }
    return super.expression(expression, scope);
  }

  private static TableName tableName(Identifier name) {
    List<String> parts = name.parts();
    return parts.size() == 1
        ? TableName.of(parts.get(0))
        : TableName.of(parts.get(0), parts.get(1));
  }

  /** The name of a table as it stands behind IN. */
  protected static Expression identifier(TableName name) {
    List<String> parts = new ArrayList<>(name.database().stream().toList());
    parts.add(name.table());
    return new Identifier(parts);
  }
}
