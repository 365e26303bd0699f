package io.coppice.query.plan;

import io.coppice.language.expression.Expression;
import java.util.List;

/** Reads a projection of a table in the table's place, where that reads fewer rows. */
final class UseProjections implements Rule {
  @Override
  public PlanNode apply(PlanNode node) {
    if (node.dependsOnRowOrder() || node.inputs().stream().anyMatch(PlanNode::dependsOnRowOrder)) {
      return node;
    }
    if (node instanceof PlanNode.Aggregate groups
        && groups.method() == PlanNode.Aggregate.Method.ROWS
        && groups.input() instanceof PlanNode.Read read) {
      return read.source().projected(node, read, used(groups.expressions(), read)).orElse(node);
    }
    if (node instanceof PlanNode.Project project && project.input() instanceof PlanNode.Read read) {
      return read.source().projected(node, read, used(project.expressions(), read)).orElse(node);
    }
    return node;
  }

  /** A rule that changes nothing: each source checks the finished plan. */
  static Rule required(PlanNode plan) {
    return node -> {
      if (node instanceof PlanNode.Read read) {
        read.source().requireReadable(read.names(), read.condition());
        read.source().requireProjection(plan);
      }
      return node;
    };
  }

  private static List<String> used(List<Expression> expressions, PlanNode.Read read) {
    return List.copyOf(Needed.columns(expressions, read.source()));
  }
}
