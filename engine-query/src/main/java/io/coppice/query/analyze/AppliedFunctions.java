package io.coppice.query.analyze;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.Columns;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Expression.Lambda;
import io.coppice.language.rewrite.ColumnNames;
import io.coppice.query.plan.Expressions;
import java.util.List;

/**
 * Writes out the SQL functions of APPLY for a view. {@code APPLY f} becomes a lambda with the
 * parameter {@code `argument of f`}, by which its columns keep names such as {@code f(x)}.
 * Stateless.
 */
final class AppliedFunctions {
  private static final String PREFIX = "argument of ";

  private AppliedFunctions() {}

  static Columns writtenOut(Columns columns, ObjectCalls objects) {
    return new Columns(
        columns.qualifier(),
        columns.matching(),
        columns.except(),
        columns.replaced(),
        columns.exceptMatching(),
        columns.applied().stream().map(one -> writtenOut(one, objects)).toList());
  }

  private static Expression writtenOut(Expression function, ObjectCalls objects) {
    if (function instanceof Lambda || !function.children().isEmpty()) {
      return function;
    }
    String name = function instanceof FunctionCall call ? call.name() : ColumnNames.of(function);
    String parameter = PREFIX + name;
    return objects
        .expanded(FunctionCall.of(name, Identifier.of(parameter)))
        .filter(body -> !Expressions.any(body, part -> needsCall(part, parameter)))
        .<Expression>map(body -> new Lambda(List.of(parameter), body))
        .orElse(function);
  }

  /** A subquery cannot use the parameter of a lambda, directly or by an alias. */
  private static boolean needsCall(Expression part, String parameter) {
    return part instanceof Expression.Aliased
        || part instanceof Expression.Subquery query
            && NameResolver.firstParts(query).contains(parameter);
  }

  /** The value of a lambda, with the name of the call that it stands for, if there is one. */
  static Expression named(Lambda lambda, Expression argument, Expression value) {
    return lambda.parameters().stream()
        .filter(parameter -> parameter.startsWith(PREFIX))
        .findFirst()
        .map(parameter -> FunctionCall.of(parameter.substring(PREFIX.length()), argument))
        .<Expression>map(call -> new Expression.Aliased(value, ColumnNames.of(call)))
        .orElse(value);
  }
}
