package io.coppice.query.plan;

import io.coppice.expression.compile.Hints;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.predicate.Comparison;
import io.coppice.parts.predicate.Predicate;
import io.coppice.parts.predicate.PredicateBinder;
import io.coppice.parts.predicate.SearchKind;
import java.util.Map;
import java.util.Set;
import java.util.stream.DoubleStream;

/**
 * Guesses how many rows a node gives, from the sizes of tables and the forms of conditions. NaN
 * stands for unknown. Stateless.
 */
final class Estimates {

  private static final double ROWS_OF_GROUP = 10;

  private static final Set<SearchKind> PATTERNS =
      Set.of(SearchKind.LIKE, SearchKind.ILIKE, SearchKind.STARTS_WITH);

  private Estimates() {}

  static double rows(PlanNode node) {
    return rows(node, true);
  }

  /** The same as if there were no filters. */
  static double unfiltered(PlanNode node) {
    return rows(node, false);
  }

  private static double rows(PlanNode node, boolean filtering) {
    if (node instanceof PlanNode.Read read) {
      return read.source().estimatedRows().stream().asDoubleStream().findFirst().orElse(Double.NaN);
    }
    if (node instanceof PlanNode.Union union) {
      return union.inputs().stream().mapToDouble(input -> rows(input, filtering)).sum();
    }
    if (node instanceof PlanNode.Join join) {
      double left = rows(join.left(), filtering);
      double right = rows(join.right(), filtering);
      if (join.conditions().isEmpty()) {
        return left * right;
      }
      return switch (join.kind()) {
        case RIGHT -> right;
        case FULL -> left + right;
        default -> left;
      };
    }
    if (!(node instanceof PlanNode.Unary unary)) {
      return Double.NaN;
    }
    double input = rows(unary.input(), filtering);
    if (node instanceof PlanNode.Aggregate groups) {
      return groups.keys().isEmpty() ? 1 : input / ROWS_OF_GROUP;
    }
    if (node instanceof PlanNode.Limit limit && limit.limit() < Long.MAX_VALUE) {
      return input < limit.limit() ? input : (double) limit.limit();
    }
    return filtering && node instanceof PlanNode.Filter filter
        ? input
            * share(
                new PredicateBinder(ExpressionCompiler.of(Map.of()).forKeys())
                    .bind(filter.condition()))
        : input;
  }

  /** The share of rows that fulfil a condition. */
  private static double share(Predicate condition) {
    DoubleStream shares = condition.operands().stream().mapToDouble(Estimates::share);
    if (condition instanceof Predicate.And) {
      return shares.reduce(1, (a, b) -> a * b);
    }
    if (condition instanceof Predicate.Or) {
      return Math.min(1, shares.sum());
    }
    if (condition instanceof Predicate.Not) {
      return Math.max(0.1, 1 - shares.sum());
    }
    if (condition instanceof Predicate.Hint hint) {
      return Hints.prefiltered(hint.expression()).isPresent() ? 0.4 : 1;
    }
    if (condition instanceof Predicate.Comparing compare && !compare.comparison().isBound()) {
      return compare.comparison() == Comparison.EQUAL ? 0.1 : 0.9;
    }
    if (condition instanceof Predicate.In in) {
      return in.negated() ? 0.9 : 0.1;
    }
    if (condition instanceof Predicate.Search search && PATTERNS.contains(search.kind())) {
      return search.negated() ? 0.9 : 0.1;
    }
    return condition.expression() instanceof FunctionCall ? 0.4 : 0.5;
  }
}
