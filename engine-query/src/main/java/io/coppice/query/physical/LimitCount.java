package io.coppice.query.physical;

import io.coppice.query.exec.Rows;
import io.coppice.query.plan.PlanNode;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Finds how many rows a query has at least without its outermost LIMIT. The limit, a sort below it
 * and an ordered read each see some of these rows; the greatest count is the best.
 */
final class LimitCount {
  private final Set<PlanNode> counting = Collections.newSetFromMap(new IdentityHashMap<>());
  private final List<Supplier<OptionalLong>> counts = new ArrayList<>();

  /** Chooses the steps of a plan that count. */
  @SuppressWarnings("ReferenceEquality")
  void of(PlanNode plan) {
    PlanNode node = plan;
    while (node instanceof PlanNode.Unary unary && !(node instanceof PlanNode.Limit)) {
      node = unary.input();
    }
    if (node instanceof PlanNode.Opaque && plan == node) {
      counting.add(node);
    } else if (node instanceof PlanNode.Limit limit) {
      counting.add(limit);
      PlanNode below =
          limit.input() instanceof PlanNode.Project project ? project.input() : limit.input();
      if (below instanceof PlanNode.Sort
          || (below instanceof PlanNode.Read read && read.order().isPresent())) {
        counting.add(below);
      }
    }
  }

  /** Notes the operator of a step. */
  void opened(PlanNode node, Rows rows) {
    if (counting.contains(node)) {
      counts.add(rows::rowsBeforeLimit);
      if (node instanceof PlanNode.Read read && read.condition().isEmpty()) {
        counts.add(read.source()::rowCount);
      }
    }
  }

  /** The count; empty if there is no LIMIT. */
  OptionalLong rows() {
    return counts.stream().flatMapToLong(count -> count.get().stream()).max();
  }
}
