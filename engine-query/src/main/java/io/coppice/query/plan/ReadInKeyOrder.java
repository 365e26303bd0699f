package io.coppice.query.plan;

import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.query.exec.KeyOrder;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/** Replaces a sort by a merge of parts, where the order begins as the table's sorting key. */
record ReadInKeyOrder(Function<Map<String, DataType>, ExpressionCompiler> compilers)
    implements Rule {
  @Override
  public PlanNode apply(PlanNode node) {
    return node instanceof PlanNode.Sort sort
            && sort.input() instanceof PlanNode.Project project
            && project.input() instanceof PlanNode.Read read
        ? ordered(read, ReadOrder.of(sort, project))
            .map(ordered -> project.withInputs(old -> ordered))
            .orElse(node)
        : node;
  }

  /** A read that merges its parts to an order; empty if they are not sorted by its beginning. */
  Optional<PlanNode.Read> ordered(PlanNode.Read read, ReadOrder order) {
    Map<String, DataType> types = read.source().types();
    // An element of a column has no vector of its own, and a function's result is not read.
    boolean ofColumns =
        order.expressions().stream()
            .allMatch(key -> key instanceof Identifier column && types.containsKey(column.name()));
    return read.source()
        .storedTable()
        .filter(any -> ofColumns && !read.dependsOnRowOrder())
        .flatMap(
            table ->
                KeyOrder.of(
                    table,
                    compilers.apply(types),
                    order.expressions(),
                    order.keys(),
                    read.condition()))
        .map(byKey -> read.ordered(order.by(byKey)));
  }
}
