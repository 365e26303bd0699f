package io.coppice.query.clause;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.type.DataType;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Pattern;

/** Writes {@code aggregate_functions_null_for_empty} out as the combinator OrNull. Stateless. */
public final class EmptyAggregates {
  /** Counts give 0. States keep the type of stored ones, and of those that shards send. */
  private static final Pattern EXCEPTED =
      Pattern.compile("(?i:count).*|uniq(?!Combined).*|.*(OrNull|State|Merge).*");

  private EmptyAggregates() {}

  /** A resolved call of an aggregate function that gives NULL for no rows, if its type can. */
  public static FunctionCall orNull(
      FunctionCall call, Function<Expression, Optional<DataType>> types) {
    if (EXCEPTED.matcher(call.name()).matches()
        || WindowPlan.needsWindow(call.name())
        || types
            .apply(call)
            .filter(type -> !type.withoutLowCardinality().canBecomeNullable())
            .isPresent()) {
      return call;
    }
    return new FunctionCall(
        call.name().replaceFirst("(OrDefault)?((If)*)$", "OrNull$2"),
        call.parameters(),
        call.arguments(),
        false);
  }
}
