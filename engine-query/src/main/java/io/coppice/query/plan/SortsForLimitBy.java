package io.coppice.query.plan;

import io.coppice.expression.compile.Effects;
import io.coppice.query.exec.PartitionTopRows;
import io.coppice.query.exec.SortKey;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Gives a LIMIT BY a plain sort again, where the parts are in order of only the first keys. Most
 * rows are then dropped before the sort. Under a LIMIT the read stays in order, because it may end
 * early. It runs after {@link SortedInputs}.
 */
public final class SortsForLimitBy {
  private SortsForLimitBy() {}

  static PlanNode of(PlanNode node) {
    if (node instanceof PlanNode.Limit || node.inputs().isEmpty()) {
      return node;
    }
    if (node instanceof PlanNode.LimitBy by
        && by.input() instanceof PlanNode.Project project
        && project.input() instanceof PlanNode.Read read) {
      return sortOf(project, read)
          .filter(sort -> thins(by, sort))
          .map(sort -> by.withInputs(old -> sort))
          .orElse(node);
    }
    return node.withInputs(SortsForLimitBy::of);
  }

  private static Optional<PlanNode.Sort> sortOf(PlanNode.Project project, PlanNode.Read read) {
    ReadOrder order = read.order().orElse(null);
    if (order == null
        || order.limit() < Long.MAX_VALUE
        || order.keyOrder().filter(byKey -> byKey.elements() < order.keys().size()).isEmpty()) {
      return Optional.empty();
    }
    List<SortKey> keys =
        order.keys().stream()
            .map(
                key -> key.at(project.expressions().indexOf(order.expressions().get(key.column()))))
            .toList();
    PlanNode.Read unordered =
        new PlanNode.Read(
            read.source(),
            read.name(),
            read.names(),
            read.prewhere(),
            read.where(),
            Optional.empty());
    return keys.stream().anyMatch(key -> key.column() < 0)
            || !project.expressions().stream().allMatch(Effects::isRepeatable)
        ? Optional.empty()
        : Optional.of(
            new PlanNode.Sort(project.withInputs(old -> unordered), keys, Long.MAX_VALUE));
  }

  /**
   * Whether rows can be dropped before a sort for the LIMIT BY over it. The sort must have all
   * columns of BY among its keys, so that only rows of one value can tie.
   */
  public static boolean thins(PlanNode.LimitBy by, PlanNode.Sort sort) {
    Set<Integer> keys = sort.keys().stream().map(SortKey::column).collect(Collectors.toSet());
    return sort.sortedKeys() == 0
        && by.wanted() >= 1
        && by.wanted() <= PartitionTopRows.Top.MAX_COUNT
        && keys.containsAll(by.by())
        && !by.by().containsAll(keys);
  }
}
