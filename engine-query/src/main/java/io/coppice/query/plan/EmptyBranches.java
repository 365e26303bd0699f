package io.coppice.query.plan;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.language.expression.Expression;
import io.coppice.language.statement.Join;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.ExpressionCompiler;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Removes the joins and the operands of UNION that a constant condition leaves without rows. A
 * union of nothing takes their place. It works from the leaves up.
 */
record EmptyBranches(Planning planning) implements Rule {
  @Override
  public PlanNode apply(PlanNode node) {
    if (node instanceof PlanNode.Union union) {
      List<PlanNode> left = union.inputs().stream().filter(one -> !removes(one)).toList();
      return new PlanNode.Union(left, union.columns(), union.order());
    }
    return (node instanceof PlanNode.Join || node instanceof PlanNode.Filter) && removes(node)
        ? new PlanNode.Union(List.of(), node.columns())
        : node;
  }

  private boolean removes(PlanNode node) {
    if (!isEmpty(node) || !Plans.leavesNoTrace(node) || Plans.has(node, this::isWrong)) {
      return false;
    }
    planning.usedValues().run();
    return true;
  }

  /** A wrong condition is refused when its operator is made, so that must stay. */
  private boolean isWrong(PlanNode node) {
    Map<String, DataType> types =
        new HashMap<>(node instanceof PlanNode.Read read ? read.source().types() : Map.of());
    node.inputs().forEach(input -> types.putAll(input.types()));
    try {
      if (node instanceof PlanNode.Join join) {
        JoinCondition.of(join, planning.compilers());
      }
      return !conditions(node).stream()
          .allMatch(one -> planning.compilers().apply(types).compileCondition(one).filterable());
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      return true;
    }
  }

  private static List<Expression> conditions(PlanNode node) {
    if (node instanceof PlanNode.Read read) {
      return read.condition().stream().toList();
    }
    return node instanceof PlanNode.Filter || node instanceof PlanNode.Join
        ? node.expressions()
        : List.of();
  }

  private boolean isEmpty(PlanNode node) {
    if (node instanceof PlanNode.Join join) {
      boolean pairs = join.kind() == Join.Kind.INNER || join.strictness() == Join.Strictness.SEMI;
      return (pairs || join.kind() == Join.Kind.LEFT) && isEmptyInput(join.left())
          || (pairs || join.kind() == Join.Kind.RIGHT) && isEmptyInput(join.right());
    }
    if (node instanceof PlanNode.Union) {
      return node.inputs().isEmpty();
    }
    for (Expression condition : conditions(node)) {
      ExpressionCompiler constants = planning.compilers().apply(Map.of());
      if (Expressions.operands("and", condition).stream()
          .anyMatch(one -> Plans.isFalse(one, constants))) {
        return true;
      }
    }
    boolean makesRows =
        node instanceof PlanNode.Fill
            || node instanceof PlanNode.GroupingSets
            || node instanceof PlanNode.Aggregate groups && groups.keys().isEmpty();
    return !makesRows && node instanceof PlanNode.Unary unary && isEmptyInput(unary.input());
  }

  /** A join below has been asked already. */
  private boolean isEmptyInput(PlanNode input) {
    return !(input instanceof PlanNode.Join) && isEmpty(input);
  }
}
