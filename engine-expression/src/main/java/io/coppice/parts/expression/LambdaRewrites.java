package io.coppice.parts.expression;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Lambda;
import io.coppice.language.expression.Literal;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Functions of a lambda that are written with those of {@link LambdaFunctions}. Stateless. */
final class LambdaRewrites {
  /** Those that exist only with a lambda. */
  static final Set<String> OF_MAPS = Set.of("mapFilter", "mapApply", "mapExists", "mapAll");

  private static final Set<String> OF_RESULTS = Set.of("arrayMin", "arrayMax", "arrayAvg");

  private LambdaRewrites() {}

  /** What a call stands for; empty if it is none of these. */
  static Optional<Expression> of(String name, List<Expression> arguments) {
    if (arguments.size() < 2 || !(arguments.get(0).bare() instanceof Lambda lambda)) {
      return Optional.empty();
    }
    if (OF_RESULTS.contains(name)) {
      return Optional.of(
          FunctionCall.of(name, new FunctionCall("arrayMap", List.of(), arguments, false)));
    }
    if (!OF_MAPS.contains(name) || arguments.size() != 2 || lambda.parameters().size() != 2) {
      return Optional.empty();
    }
    Expression keys = FunctionCall.of("mapKeys", arguments.get(1));
    Expression values = FunctionCall.of("mapValues", arguments.get(1));
    Lambda swapped =
        new Lambda(List.of(lambda.parameters().get(1), lambda.parameters().get(0)), lambda.body());
    Expression pairs = FunctionCall.of("arrayMap", lambda, keys, values);
    return Optional.of(
        switch (name) {
          case "mapFilter" ->
              FunctionCall.of(
                  "mapFromArrays",
                  FunctionCall.of("arrayFilter", lambda, keys, values),
                  FunctionCall.of("arrayFilter", swapped, values, keys));
          case "mapApply" -> FunctionCall.of("mapFromArrays", element(pairs, 1), element(pairs, 2));
          case "mapExists" -> FunctionCall.of("arrayExists", lambda, keys, values);
          default -> FunctionCall.of("arrayAll", lambda, keys, values);
        });
  }

  private static Expression element(Expression tuples, int position) {
    return FunctionCall.of("tupleElement", tuples, Literal.IntegerLiteral.of(position));
  }
}
