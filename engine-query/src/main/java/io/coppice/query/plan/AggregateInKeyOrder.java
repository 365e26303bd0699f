package io.coppice.query.plan;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.table.TableDefinition;
import io.coppice.query.exec.KeyOrder;
import io.coppice.query.exec.SortKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * Reads a table in key order for a GROUP BY whose keys include the first columns of the sorting
 * key. A group is then complete as soon as those columns change.
 */
record AggregateInKeyOrder(Function<Map<String, DataType>, ExpressionCompiler> compilers)
    implements Rule {
  @Override
  public PlanNode apply(PlanNode node) {
    if (!(node instanceof PlanNode.Aggregate groups
        && groups.method() == PlanNode.Aggregate.Method.ROWS
        && groups.input() instanceof PlanNode.Read read
        && read.source().storedTable().isPresent()
        && !read.dependsOnRowOrder()
        && !groups.dependsOnRowOrder())) {
      return node;
    }
    TableDefinition table = read.source().storedTable().get();
    Map<String, DataType> types = read.source().types();
    List<Expression> shared = new ArrayList<>();
    List<SortKey> directions = new ArrayList<>();
    for (int place = 0; place < table.sortingKey().size(); place++) {
      if (table.sortingKey().get(place).bare() instanceof Identifier column
          && types.containsKey(column.name())
          && groups.keys().stream().anyMatch(key -> names(key, column))) {
        directions.add(new SortKey(shared.size(), table.descending().get(place), false));
        shared.add(Identifier.of(column.name()));
      }
    }
    return KeyOrder.of(table, compilers.apply(types), shared, directions, read.condition())
        .map(
            order ->
                new ReadOrder(
                    shared.subList(0, order.elements()),
                    directions.subList(0, order.elements()),
                    Long.MAX_VALUE,
                    Optional.of(order)))
        .map(order -> groups.withInputs(old -> read.ordered(order)))
        .orElse(node);
  }

  private static boolean names(Expression key, Identifier column) {
    return key instanceof Identifier other && other.name().equals(column.name());
  }
}
