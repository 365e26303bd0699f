package io.coppice.query.clause;

import io.coppice.expression.compile.Effects;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.query.plan.Expressions;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Gives a lambda the row's value of an alias of a random call. Written out in the lambda, the call
 * would draw for each element. So {@code f(i -> x, a)} becomes {@code arrayMap(v -> f(i -> v, a),
 * [x])[1]}, which shards and mutations can compute too. Stateless.
 */
public final class RandomAliases {
  private RandomAliases() {}

  /** Marks the value of a name in a lambda by brackets, which resolved expressions lack. */
  public static Expression marked(Expression value) {
    return value instanceof FunctionCall && Effects.variesByEvaluation(value)
        ? new Expression.Parenthesized(value)
        : value;
  }

  private static boolean isMarked(Expression part) {
    return part instanceof Expression.Parenthesized && Effects.variesByEvaluation(part);
  }

  /** Whether a call takes a lambda and has marked values. */
  public static boolean inLambdaOf(Expression call) {
    return RandomColumns.takesLambda(call) && Expressions.any(call, RandomAliases::isMarked);
  }

  private static Expression hoisted(Expression call) {
    if (!inLambdaOf(call)) {
      return call;
    }
    Map<Expression, String> parameters = new LinkedHashMap<>();
    // The other arguments move into the new lambda too, and must not draw again there.
    Expression body =
        withParameters(Expressions.withChildren(call, RandomAliases::marked), call, parameters);
    if (parameters.isEmpty()) {
      return body;
    }
    List<Expression> arguments = new ArrayList<>();
    arguments.add(new Expression.Lambda(List.copyOf(parameters.values()), body));
    parameters.keySet().forEach(value -> arguments.add(FunctionCall.of("array", value)));
    return FunctionCall.of(
        "arrayElement",
        new FunctionCall("arrayMap", List.of(), arguments, false),
        Literal.IntegerLiteral.of(1));
  }

  private static Expression withParameters(
      Expression part, Expression call, Map<Expression, String> parameters) {
    if (isMarked(part)) {
      String text = call.text();
      String name = Expressions.free("_drawn" + parameters.size(), text::contains);
      return Expression.Identifier.of(parameters.computeIfAbsent(unmarked(part), any -> name));
    }
    return RandomColumns.isOwnStep(part)
        ? unmarked(part)
        : Expressions.withChildren(part, child -> withParameters(child, call, parameters));
  }

  /** An expression whose marked values are computed outside its lambdas. */
  public static Expression unmarked(Expression part) {
    return Expressions.withChildren(hoisted(part.bare()), RandomAliases::unmarked);
  }
}
