package io.coppice.query.plan;

import io.coppice.language.expression.Expression;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.search.Searches;

/**
 * Gives a search that has not reached its tables the meaning of the text index that they share. Its
 * result then does not depend on whether a rule moves it on. A source binds the filters that it
 * gets.
 */
record BindSearches(ExpressionCompiler needles) implements Rule {
  @Override
  public PlanNode apply(PlanNode node) {
    if (node instanceof PlanNode.Filter filter
        && (filter.clause() == PlanNode.Filter.Clause.OUTER || !isRead(filter.input()))) {
      Expression bound = over(filter.input()).bound(filter.condition());
      return new PlanNode.Filter(filter.input(), bound, filter.clause());
    }
    return node instanceof PlanNode.Join join
        ? new PlanNode.Join(
            join.left(),
            join.right(),
            join.kind(),
            join.strictness(),
            join.conditions().stream().map(over(join)::bound).toList(),
            join.filled(),
            join.columns())
        : node;
  }

  private Searches over(PlanNode node) {
    return new Searches(subject -> SearchedIndex.of(node, subject), needles);
  }

  private static boolean isRead(PlanNode node) {
    return node instanceof PlanNode.Read
        || node instanceof PlanNode.Filter filter
            && FilterPushdown.takes(filter)
            && isRead(filter.input());
  }
}
