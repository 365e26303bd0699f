package io.coppice.query.plan;

/** Tells a sort how many of its rows a LIMIT takes, so that it keeps no others. */
final class SortLimit implements Rule {
  @Override
  public PlanNode apply(PlanNode node) {
    if (node instanceof PlanNode.Limit limit
        && limit.ties().isEmpty()
        && limit.limit() < Long.MAX_VALUE - limit.offset()
        && limit.input() instanceof PlanNode.Sort sort) {
      long wanted = limit.limit() + limit.offset();
      return limit.withInputs(old -> new PlanNode.Sort(sort.input(), sort.keys(), wanted));
    }
    return node;
  }
}
