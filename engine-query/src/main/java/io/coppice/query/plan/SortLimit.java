package io.coppice.query.plan;

/**
 * Tells a sort how many of its rows a LIMIT takes, so that it keeps no others.
 *
 * @param acrossQueries whether the sorts of subqueries and of the operands of a UNION learn it too
 */
record SortLimit(boolean acrossQueries) implements Rule {
  @Override
  public PlanNode apply(PlanNode node) {
    return node instanceof PlanNode.Limit limit
            && limit.ties().isEmpty()
            && limit.limit() < Long.MAX_VALUE - limit.offset()
        ? limit.withInputs(input -> first(input, limit.limit() + limit.offset()))
        : node;
  }

  /** A plan whose first rows are those of a node. */
  private PlanNode first(PlanNode node, long wanted) {
    if (node instanceof PlanNode.Sort sort) {
      return new PlanNode.Sort(sort.input(), sort.keys(), Math.min(sort.limit(), wanted));
    }
    if (!acrossQueries) {
      return node;
    }
    if (node instanceof PlanNode.Limit limit && limit.ties().isEmpty()) {
      return apply(
          new PlanNode.Limit(
              limit.input(), Math.min(limit.limit(), wanted), limit.offset(), limit.ties()));
    }
    boolean keepsRows =
        node instanceof PlanNode.Project
            || node instanceof PlanNode.Trim
            || node instanceof PlanNode.Subquery
            || node instanceof PlanNode.Union;
    return keepsRows && !node.dependsOnRowOrder()
        ? node.withInputs(input -> first(input, wanted))
        : node;
  }
}
