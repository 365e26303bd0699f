package io.coppice.query.plan;

import io.coppice.base.check.Threshold;
import io.coppice.query.exec.OutputColumn;
import java.util.List;

/**
 * Repeats DISTINCT, ORDER BY and the limits where rows come from several places. Each shard applies
 * them to its own rows, and each table under a UNION gets its own top-N. It works from the root
 * down.
 *
 * @param acrossQueries whether they enter subqueries and the operands of a UNION
 */
record TopNPushdown(boolean acrossQueries) {
  PlanNode of(PlanNode plan) {
    return pushed(plan, WantedRows.ALL);
  }

  private PlanNode pushed(PlanNode node, WantedRows wanted) {
    if (node instanceof PlanNode.Exchange exchange) {
      return exchange.sending(wanted);
    }
    if (node instanceof PlanNode.Union union && acrossQueries) {
      return union.withInputs(input -> operand(union, input, wanted));
    }
    if (!(node instanceof PlanNode.Unary unary)
        || node instanceof PlanNode.Subquery
            && !acrossQueries
            && !(unary.input() instanceof PlanNode.Exchange)) {
      return node.withInputs(this::of);
    }
    return node.withInputs(input -> pushed(input, wanted.below(unary)));
  }

  /** A conversion to the type of the UNION could change the order of a column. */
  private PlanNode operand(PlanNode.Union union, PlanNode input, WantedRows ofUnion) {
    List<OutputColumn> own = input.columns();
    WantedRows wanted =
        ofUnion.renumbered(i -> own.get(i).type().equals(union.columns().get(i).type()) ? i : -1);
    return wanted.isTopN()
            && !Threshold.PLAN_TOP_ROWS.isExceededBy(wanted.limit())
            && input instanceof PlanNode.Project project
            && project.input() instanceof PlanNode.Read read
            && read.source().storedTable().isPresent()
        ? new PlanNode.Sort(input, wanted.order(), wanted.limit())
        : pushed(input, wanted);
  }
}
