package io.coppice.expression.compile;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.parts.expression.TypedExpression;
import java.util.Optional;

/**
 * The forms in which a condition that can fail goes ahead of its place. Each may drop rows for
 * which the condition does not hold, and never fails. The condition is still tested in its place.
 * Stateless.
 */
public final class Hints {
  private static final String FUNCTION = "indexHint";

  private Hints() {}

  /** A hint by which indexes skip granules. */
  public static Expression forIndexes(Expression condition) {
    return FunctionCall.of(FUNCTION, condition);
  }

  /**
   * A hint that also drops rows, except in a batch for which the condition fails. It is written as
   * a hint of a hint, which any shard can read.
   */
  public static Expression prefilter(Expression condition) {
    return forIndexes(forIndexes(condition));
  }

  public static boolean isHint(Expression condition) {
    return condition instanceof FunctionCall call && call.name().equals(FUNCTION);
  }

  /** The condition of a prefilter; empty for any other expression. */
  public static Optional<Expression> prefiltered(Expression hint) {
    return argument(hint).flatMap(Hints::argument);
  }

  /** As {@link #prefiltered(Expression)}. */
  public static Optional<TypedExpression> prefiltered(TypedExpression hint) {
    return argument(hint).flatMap(Hints::argument);
  }

  private static Optional<Expression> argument(Expression hint) {
    return isHint(hint) && hint.children().size() == 1
        ? Optional.of(hint.children().get(0))
        : Optional.empty();
  }

  private static Optional<TypedExpression> argument(TypedExpression hint) {
    return hint instanceof TypedExpression.FunctionResult call
            && call.function().equals(FUNCTION)
            && call.arguments().size() == 1
        ? Optional.of(call.arguments().get(0))
        : Optional.empty();
  }
}
