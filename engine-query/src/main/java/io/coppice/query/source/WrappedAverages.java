package io.coppice.query.source;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.projection.Projection;
import io.coppice.parts.scan.BatchStream;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.scan.Scan;
import io.coppice.query.context.Context;
import io.coppice.query.plan.PartialAggregate;
import java.io.IOException;
import java.util.List;

/**
 * Finds out whether the sum in a projection's states of {@code avg} may have wrapped. It has 64
 * bits, and a state does not tell. So the parts are searched for a value that is too large, and the
 * cache of conditions keeps the answer. Stateless.
 */
final class WrappedAverages {
  private WrappedAverages() {}

  static boolean mayOccur(
      Context context, ProjectionRead.Wish wish, Scan scan, List<LoadedPart> parts)
      throws IOException {
    long rows = parts.stream().mapToLong(LoadedPart::rowCount).sum();
    // The bound changes only when the rows double, so the cache keeps serving.
    long bound = 1L << (Long.numberOfLeadingZeros(rows | 1) - 1);
    for (Projection.State state : wish.projection().states()) {
      if (wish.columns().contains(state.column())
          && PartialAggregate.averagesLongs(
              state.call().name(),
              state.arguments().stream().map(TypedExpression::type).toList())) {
        if (state.arguments().get(0).columns().isEmpty()) {
          return true; // a scan takes only conditions on columns
        }
        Expression large =
            Expression.FunctionCall.of(
                "greater",
                Expression.FunctionCall.of("abs", state.call().arguments().get(0)),
                Literal.IntegerLiteral.of(bound));
        if (hasRow(scan.over(parts).where(large), context)) {
          return true;
        }
      }
    }
    return false;
  }

  private static boolean hasRow(Scan scan, Context context) throws IOException {
    try (BatchStream found = scan.usingColumnCache(false).open(context.allocator())) {
      while (found.next()) {
        if (found.batch().getRowCount() > 0) {
          return true;
        }
      }
      return false;
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      return true; // the query reports the error if it needs that row
    }
  }
}
