package io.coppice.query.physical;

import io.coppice.expression.compile.Effects;
import io.coppice.query.exec.SortKey;
import io.coppice.query.plan.PlanNode;
import io.coppice.query.plan.SortsForLimitBy;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Finds the steps of a plan whose consumers allow a cheaper operator. Nodes are told apart by
 * identity.
 */
final class Demands {
  private static final Pattern OF_ANY_ORDER =
      Pattern.compile("(?i)(count|sum|min|max|avg|uniq|uniqExact)(If)?");

  private final Set<PlanNode> grouped = Collections.newSetFromMap(new IdentityHashMap<>());
  private final Map<PlanNode, PlanNode.LimitBy> limits = new IdentityHashMap<>();

  private final Set<PlanNode> endingEarly = Collections.newSetFromMap(new IdentityHashMap<>());

  void add(PlanNode plan) {
    add(plan, false, false);
  }

  /**
   * @param mayEndEarly whether a LIMIT may leave rows of the node unread
   * @param anyOrder whether all rows of the node are read, and their order does not matter
   */
  private void add(PlanNode node, boolean mayEndEarly, boolean anyOrder) {
    if (mayEndEarly) {
      endingEarly.add(node);
    }
    if (node instanceof PlanNode.Distinct distinct
        && anyOrder
        && distinct.columnCount() == node.columns().size()) {
      grouped.add(node);
    }
    if (node instanceof PlanNode.LimitBy by
        && by.input() instanceof PlanNode.Sort sort
        && SortsForLimitBy.thins(by, sort)) {
      limits.put(sort, by);
    }
    boolean readsAll =
        (node instanceof PlanNode.Aggregate groups && groups.order().isEmpty())
            || (node instanceof PlanNode.Sort sort && sort.sortedKeys() == 0);
    boolean ignoresOrder =
        (readsAll ? makesOwnOrder(node) : anyOrder && takesRowsSingly(node))
            && node.expressions().stream().allMatch(Effects::isRepeatable);
    node.inputs()
        .forEach(
            input ->
                add(
                    input,
                    node instanceof PlanNode.Limit || (mayEndEarly && !readsAll),
                    ignoresOrder));
  }

  /**
   * Whether the order of the input of an aggregation or a sort shows only where SQL leaves it open.
   */
  private static boolean makesOwnOrder(PlanNode node) {
    if (node instanceof PlanNode.Sort sort) {
      return sort.keys().stream().map(SortKey::column).distinct().count() == node.columns().size();
    }
    return ((PlanNode.Aggregate) node)
        .calls().stream().allMatch(call -> OF_ANY_ORDER.matcher(call.name()).matches());
  }

  private static boolean takesRowsSingly(PlanNode node) {
    return node instanceof PlanNode.Subquery
        || node instanceof PlanNode.Trim
        || node instanceof PlanNode.Project
        || node instanceof PlanNode.Filter
        || (node instanceof PlanNode.Union union && union.order().isEmpty());
  }

  /** Whether a LIMIT may leave rows of a node unread. */
  boolean mayEndEarly(PlanNode node) {
    return endingEarly.contains(node);
  }

  /** Whether all rows of a DISTINCT are read, and their order is open. */
  boolean allowsGrouping(PlanNode.Distinct node) {
    return grouped.contains(node);
  }

  /** The LIMIT BY that keeps just a few rows of a sort for each value. */
  Optional<PlanNode.LimitBy> limitOver(PlanNode.Sort sort) {
    return Optional.ofNullable(limits.get(sort));
  }
}
