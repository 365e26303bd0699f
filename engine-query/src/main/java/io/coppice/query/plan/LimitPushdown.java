package io.coppice.query.plan;

/** Applies LIMIT and OFFSET before a projection, which then skips the rows that they leave out. */
final class LimitPushdown implements Rule {
  @Override
  public PlanNode apply(PlanNode node) {
    return node instanceof PlanNode.Limit limit
            && limit.ties().isEmpty()
            && limit.input() instanceof PlanNode.Project project
            && !project.dependsOnRowOrder()
        ? project.withInputs(input -> limit.withInputs(old -> input))
        : node;
  }
}
