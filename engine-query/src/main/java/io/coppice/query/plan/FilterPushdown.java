package io.coppice.query.plan;

import io.coppice.language.expression.Expression;
import java.util.Optional;

/** Gives PREWHERE and WHERE to the source, which can skip granules and columns by them. */
final class FilterPushdown implements Rule {
  /** Whether a source takes a filter that is right above it. */
  static boolean takes(PlanNode.Filter filter) {
    return filter.clause() == PlanNode.Filter.Clause.PREWHERE
        || filter.clause() == PlanNode.Filter.Clause.WHERE;
  }

  @Override
  public PlanNode apply(PlanNode node) {
    if (!(node instanceof PlanNode.Filter filter
        && takes(filter)
        && filter.input() instanceof PlanNode.Read read)) {
      return node;
    }
    Optional<Expression> more = Optional.of(read.source().meant(filter.condition()));
    boolean early = filter.clause() == PlanNode.Filter.Clause.PREWHERE;
    return new PlanNode.Read(
        read.source(),
        read.name(),
        read.names(),
        early ? PlanNode.Filter.both(read.prewhere(), more) : read.prewhere(),
        early ? read.where() : PlanNode.Filter.both(read.where(), more),
        read.order());
  }
}
