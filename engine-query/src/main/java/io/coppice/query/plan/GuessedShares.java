package io.coppice.query.plan;

import io.coppice.expression.compile.Hints;
import io.coppice.language.expression.Expression;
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
 * Guesses from the form of a condition which share of rows fulfils it. The figures must stay, as
 * those of {@link GuessedRows} must. Stateless.
 */
final class GuessedShares {
  private static final Set<SearchKind> PATTERNS =
      Set.of(SearchKind.LIKE, SearchKind.ILIKE, SearchKind.STARTS_WITH);

  private GuessedShares() {}

  static double of(Expression condition) {
    return share(new PredicateBinder(ExpressionCompiler.of(Map.of()).forKeys()).bind(condition));
  }

  private static double share(Predicate condition) {
    DoubleStream shares = condition.operands().stream().mapToDouble(GuessedShares::share);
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
