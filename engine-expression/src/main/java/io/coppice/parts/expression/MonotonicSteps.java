package io.coppice.parts.expression;

import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Threshold;
import io.coppice.base.error.EngineException;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.vector.Bounds;
import io.coppice.expression.vector.CodedValues;
import io.coppice.expression.vector.Steps;
import io.coppice.language.type.DataType;
import java.util.Optional;

/**
 * Computes a monotonic function of a time, such as its hour or its month, by the {@link Steps} of
 * that function. They are searched for when that costs less than the rows do, and serve later
 * batches whose times they cover. Confined to one thread.
 */
final class MonotonicSteps {
  private static final long MAX_CREDIT = 1 << 18;

  private final TypedExpression.FunctionResult call;
  private Steps steps;

  /** The times of the last batches, for as long as those have overlapped. */
  private Bounds seen;

  /** How many results a search for steps may compute that later batches are to use too. */
  private long credit;

  MonotonicSteps(TypedExpression.FunctionResult call) {
    this.call = call;
  }

  /** Whether a call has one time as its only argument that is no constant, and gives integers. */
  static boolean applyTo(TypedExpression.FunctionResult call) {
    DataType result = call.type();
    return call.variableArgument().filter(argument -> argument.type().isInstant()).isPresent()
        && (result.isInstant()
            || result.isDateOrDate32()
            || (result.isInteger() && !Types.big(result)));
  }

  /** The results for some times; null if they are to be computed row by row. */
  CodedValues of(Values argument) {
    if (!Threshold.VECTOR_STEPS_ROWS.isReachedBy(argument.size())
        || !(argument instanceof Values.Longs times)
        || times.nulls() != null) {
      return null;
    }
    credit = Math.min(MAX_CREDIT, credit + times.size() / 2);
    if (credit < 0) {
      return null;
    }
    Bounds bounds = times.buffer().bounds();
    if (steps == null || !steps.cover(bounds)) {
      boolean recurring = seen != null && seen.union(bounds).count() / 2 <= bounds.count();
      seen = recurring ? seen.union(bounds) : bounds;
      Steps found = search(seen, recurring ? credit : times.size() / 2);
      if (found == null) {
        return null;
      }
      steps = found;
    }
    return steps.of(times.buffer());
  }

  private Steps search(Bounds range, long budget) {
    try {
      long cost = isMonotonic(range) ? Steps.cost(this::results, range) : Long.MAX_VALUE;
      if (cost > budget) {
        credit = cost == Long.MAX_VALUE ? -MAX_CREDIT / 16 : credit; // a few batches need not ask
        return null;
      }
      Steps found = Steps.find(this::results, range);
      credit = found == null ? -MAX_CREDIT : credit - cost;
      return found;
    } catch (EngineException e) {
      Heap.rethrowIfFull(e); // the rows show whether one of them fails
      credit = -MAX_CREDIT;
      return null;
    }
  }

  private boolean isMonotonic(Bounds range) {
    return call.monotonicity(
            Optional.of(Values.Longs.constant(range.min())),
            Optional.of(Values.Longs.constant(range.max())))
        .monotonic();
  }

  private long[] results(long[] times) {
    return ((Values.Longs) call.applyToAll(new Values.Longs(times))).values();
  }
}
