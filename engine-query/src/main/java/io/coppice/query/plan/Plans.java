package io.coppice.query.plan;

import io.coppice.base.bytes.Heap;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.expression.compile.Effects;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.expression.Values;
import java.util.Map;
import java.util.function.Predicate;

/** Questions about a node and all below it, which several rules ask. Stateless. */
public final class Plans {
  private Plans() {}

  /** Whether a node or one below it passes a test. */
  public static boolean has(PlanNode node, Predicate<PlanNode> wanted) {
    if (wanted.test(node)) {
      return true;
    }
    for (PlanNode input : node.inputs()) {
      if (has(input, wanted)) {
        return true;
      }
    }
    return false;
  }

  /** Whether a node may have a row of totals. A source of unknown size may be a query with one. */
  static boolean mayHaveTotals(PlanNode node) {
    return Double.isNaN(Estimates.largestTable(node))
        || has(node, PlanNode.Totals.class::isInstance);
  }

  /**
   * Whether only its rows show that a node has run. Sources other than stored tables check grants
   * when they are opened.
   */
  public static boolean leavesNoTrace(PlanNode node) {
    return !mayHaveTotals(node)
        && !has(
            node,
            one ->
                one instanceof PlanNode.Read read
                    ? read.source().storedTable().isEmpty()
                        || !read.condition().stream().allMatch(Effects::isRepeatable)
                    : !one.expressions().stream().allMatch(Effects::isRepeatable));
  }

  /** Whether a condition uses no column, and holds in no statement. */
  static boolean isFalse(Expression condition, ExpressionCompiler compiler) {
    return !Expressions.any(
            condition, part -> part instanceof Identifier || part instanceof Expression.Subquery)
        && isFalse(condition, compiler, Map.of());
  }

  /** Whether a condition is 0 or NULL for a row. One that fails is left for the query to report. */
  static boolean isFalse(
      Expression condition, ExpressionCompiler compiler, Map<String, Values> row) {
    if (!Effects.isDeterministic(condition)) {
      return false;
    }
    try {
      TypedExpression compiled = compiler.compileCondition(condition);
      Values value = compiled.values(new TypedExpression.Batch(row, 1));
      return compiled.filterable()
          && (value.isNull(0) || value instanceof Values.Longs number && number.get(0) == 0);
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      Cancellation.spend(0);
      return false;
    }
  }
}
