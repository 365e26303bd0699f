package io.coppice.query.plan;

import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.query.exec.KeyOrder;
import java.util.Map;
import java.util.function.Function;

/** Replaces a sort by a merge of parts, where the order begins as the table's sorting key. */
record ReadInKeyOrder(Function<Map<String, DataType>, ExpressionCompiler> compilers)
    implements Rule {
  @Override
  public PlanNode apply(PlanNode node) {
    if (!(node instanceof PlanNode.Sort sort
        && sort.input() instanceof PlanNode.Project project
        && project.input() instanceof PlanNode.Read read
        && read.source().storedTable().isPresent())) {
      return node;
    }
    Map<String, DataType> types = read.source().types();
    ReadOrder order = ReadOrder.of(sort, project);
    // An element of a column has no vector of its own, and a function's result is not read.
    if (!order.expressions().stream()
        .allMatch(key -> key instanceof Identifier column && types.containsKey(column.name()))) {
      return node;
    }
    return KeyOrder.of(
            read.source().storedTable().get(),
            compilers.apply(types),
            order.expressions(),
            order.keys(),
            read.condition())
        .map(byKey -> project.withInputs(old -> read.ordered(order.by(byKey))))
        .orElse(node);
  }
}
