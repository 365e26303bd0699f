package io.coppice.query.plan;

import io.coppice.language.expression.Expression;
import java.util.List;
import java.util.stream.Stream;

/** Reads only the columns that a SELECT uses. */
final class ColumnPruning implements Rule {
  @Override
  public PlanNode apply(PlanNode node) {
    if (node instanceof PlanNode.Project project) {
      return project.withInputs(input -> pruned(input, project.expressions()));
    }
    if (node instanceof PlanNode.Aggregate groups) {
      return groups.withInputs(input -> pruned(input, groups.expressions()));
    }
    return node;
  }

  private static PlanNode pruned(PlanNode node, List<Expression> used) {
    if (node instanceof PlanNode.Read read) {
      List<String> names = List.copyOf(Needed.columns(used, read.source()));
      return new PlanNode.Read(
          read.source(), read.name(), names, read.prewhere(), read.where(), read.order());
    }
    if (node instanceof PlanNode.Filter filter) {
      List<Expression> more = Stream.concat(used.stream(), Stream.of(filter.condition())).toList();
      return filter.withInputs(input -> pruned(input, more));
    }
    return node instanceof PlanNode.Limit ? node.withInputs(input -> pruned(input, used)) : node;
  }
}
