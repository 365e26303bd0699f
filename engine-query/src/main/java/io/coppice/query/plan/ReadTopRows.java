package io.coppice.query.plan;

import io.coppice.base.check.Threshold;
import io.coppice.expression.compile.Effects;

/**
 * Moves a sort with a small limit into the scan of a table. The scan then reads the other columns,
 * and the projection computes its items, only for the rows that win.
 */
final class ReadTopRows implements Rule {

  @Override
  public PlanNode apply(PlanNode node) {
    // The keys are computed twice, so they must give the same values both times.
    return node instanceof PlanNode.Sort sort
            && !Threshold.PLAN_TOP_ROWS.isExceededBy(sort.limit())
            && sort.input() instanceof PlanNode.Project project
            && project.input() instanceof PlanNode.Read read
            && read.source().storedTable().isPresent()
            && !read.dependsOnRowOrder()
            && project.expressions().stream().allMatch(Effects::isRepeatable)
        ? project.withInputs(old -> read.ordered(ReadOrder.of(sort, project)))
        : node;
  }
}
