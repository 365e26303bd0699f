package io.coppice.parts.table;

import io.coppice.base.check.Internal;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Literal;
import io.coppice.language.rewrite.ExpressionRewriter;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/** Rewrites the places where an expression names a column. Stateless. */
@Internal
public final class ColumnReferences {
  private static final String ELEMENT = "_element";

  private ColumnReferences() {}

  /** An expression with its identifiers replaced. Parameters of lambdas are left alone. */
  public static Expression replace(
      Expression expression, java.util.function.Function<Identifier, Expression> replacement) {
    return ExpressionRewriter.replaceNames(expression, replacement);
  }

  /**
   * An expression with another name for a column, also in the names of its subcolumns.
   *
   * @param isColumn tells a column {@code a.b} from a subcolumn of {@code a}
   */
  public static Expression renamed(
      Expression expression, String from, String to, Predicate<String> isColumn) {
    return replace(
        expression,
        name -> {
          if (!TableDependencies.owner(name.name(), isColumn.or(from::equals)).equals(from)) {
            return name;
          }
          List<String> parts = new ArrayList<>(List.of(to));
          int start = 0;
          for (String part : name.parts()) {
            if (start > from.length()) {
              parts.add(part);
            } else if (start + part.length() > from.length()) { // quoted as one name
              parts.set(0, to + part.substring(from.length() - start));
            }
            start += part.length() + 1;
          }
          return new Identifier(parts);
        });
  }

  /**
   * The subcolumn that {@code identifier} names, taken from {@code value} instead of from {@code
   * column}. Subcolumns have no function of their own, so a lambda gives the value a name.
   */
  public static Expression subcolumn(Expression value, String column, Identifier identifier) {
    List<String> parts = new ArrayList<>(List.of(ELEMENT));
    parts.addAll(List.of(identifier.name().substring(column.length() + 1).split("\\.")));
    return FunctionCall.of(
        "arrayElement",
        FunctionCall.of(
            "arrayMap",
            new Expression.Lambda(List.of(ELEMENT), new Identifier(parts)),
            FunctionCall.of("array", value)),
        Literal.IntegerLiteral.of(1));
  }
}
