package io.coppice.query.cost;

import io.coppice.language.type.DataType;
import io.coppice.parts.expression.TypedExpression;
import java.util.List;

/**
 * Rough estimates of the nanoseconds that a row takes, by which scans are cut into runs. Stateless.
 */
public final class RowCosts {
  /** A lookup in a hash table. */
  public static final long LOOKUP_NANOS = 8;

  private static final long TEXT_NANOS = 30;
  private static final long STATE_NANOS = 200;

  private RowCosts() {}

  /** The cost of computing expressions. */
  public static long of(List<TypedExpression> expressions) {
    long nanos = 0;
    for (TypedExpression expression : expressions) {
      if (expression instanceof TypedExpression.FunctionResult call
          && call.constantValue().isEmpty()) {
        nanos +=
            ofReading(call.arguments()) + of(call.arguments()) + (isNarrow(call) ? 0 : TEXT_NANOS);
      }
    }
    return nanos;
  }

  /** The cost of a function or a hash table that takes the values of expressions. */
  public static long ofReading(List<TypedExpression> expressions) {
    long nanos = 0;
    for (TypedExpression expression : expressions) {
      nanos +=
          expression.type() instanceof DataType.AggregateType
              ? STATE_NANOS
              : isNarrow(expression) ? 1 : TEXT_NANOS;
    }
    return nanos;
  }

  /** Whether an expression computes values of any size. */
  public static boolean makesWideValues(TypedExpression expression) {
    return expression instanceof TypedExpression.FunctionResult && !isNarrow(expression);
  }

  private static boolean isNarrow(TypedExpression expression) {
    return expression.constantValue().isPresent()
        || expression.type().bare().widthBytes() > 0
        || expression.declaredType().storage().isLowCardinality();
  }
}
