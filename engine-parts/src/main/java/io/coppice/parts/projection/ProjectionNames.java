package io.coppice.parts.projection;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The names of the columns of an aggregating projection. They differ from those of a query's
 * result: only a tuple or an array of literals is written with its brackets. Stateless.
 */
final class ProjectionNames {
  private ProjectionNames() {}

  /** The name for an expression without brackets and aliases. */
  static String of(Expression expression) {
    if (expression instanceof Expression.Identifier identifier) {
      return identifier.name();
    }
    if (expression instanceof Expression.Lambda lambda) {
      return "lambda(tuple(%s), %s)"
          .formatted(String.join(", ", lambda.parameters()), of(lambda.body()));
    }
    if (!(expression instanceof FunctionCall call)) {
      return expression.text();
    }
    if (literal(call)) {
      return (call.name().equals("array") ? "[%s]" : "(%s)").formatted(list(call.arguments()));
    }
    String parameters = call.parameters().isEmpty() ? "" : "(" + list(call.parameters()) + ")";
    return call.name() + parameters + "(" + list(call.arguments()) + ")";
  }

  private static boolean literal(Expression expression) {
    return expression instanceof Literal
        || expression instanceof FunctionCall call
            && (call.name().equals("array")
                || call.name().equals("tuple") && call.arguments().size() > 1)
            && call.arguments().stream().allMatch(ProjectionNames::literal);
  }

  private static String list(List<Expression> expressions) {
    return expressions.stream().map(ProjectionNames::of).collect(Collectors.joining(", "));
  }
}
