package io.coppice.query.plan;

import io.coppice.language.type.DataType;
import io.coppice.parts.expression.ExpressionCompiler;
import java.util.Map;
import java.util.function.Function;

/**
 * What the rules share while they optimize one plan.
 *
 * @param stored whether the rows may go into a table
 * @param usedValues is run when the plan has become right only for the present constants of its
 *     conditions
 */
record Planning(
    Function<Map<String, DataType>, ExpressionCompiler> compilers,
    Estimates estimates,
    boolean stored,
    Runnable usedValues) {
  /**
   * Whether the order of a node's rows is likely to matter. Its outer joins then keep their kinds
   * and places, and {@link GuessedRows} orders its tables.
   */
  boolean mindsOrderOf(PlanNode node) {
    return stored
        || node instanceof PlanNode.Sort
        || !node.inputs().isEmpty() && mindsOrderOf(node.inputs().get(0));
  }
}
