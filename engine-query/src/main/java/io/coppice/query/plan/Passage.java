package io.coppice.query.plan;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.SubcolumnCalls;
import io.coppice.query.exec.OutputColumn;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * The way of conditions from above a node into one of its inputs. Testing them there leaves the
 * same rows.
 *
 * @param accepts whether a condition over the input may go there
 * @param dropsRows whether the input has values that the node does not give, so that a condition
 *     would see more than before
 */
record Passage(
    Substitution columns,
    Map<String, DataType> inputTypes,
    Predicate<Expression> accepts,
    boolean dropsRows) {
  /** One passage for each input of a node; none if no condition may pass it. */
  static List<Passage> through(PlanNode node) {
    if (node.dependsOnRowOrder()) {
      return List.of();
    }
    if (node instanceof PlanNode.Union union) {
      return union.inputs().stream().allMatch(one -> one.types().size() == one.columns().size())
          ? union.inputs().stream().map(input -> intoOperand(union, input)).toList()
          : List.of(); // a name would be ambiguous
    }
    if (node instanceof PlanNode.Exchange exchange) {
      return intoShards(exchange).stream().toList();
    }
    if (node instanceof PlanNode.Project project) {
      return List.of(of(project, project.expressions()));
    }
    if (node instanceof PlanNode.Aggregate groups) {
      // Without keys, and for a subtotal, there is a row even if the input has none.
      return groups.keys().isEmpty() || groups.input() instanceof PlanNode.GroupingSets
          ? List.of()
          : List.of(of(groups, groups.keys()));
    }
    if (node instanceof PlanNode.Window window) {
      List<Expression> keys = window.calls().get(0).window().partitionBy();
      return List.of(byGroups(window, name -> keys.contains(Identifier.of(name)), false));
    }
    if (node instanceof PlanNode.Distinct distinct) {
      List<Integer> keys = IntStream.range(0, distinct.columnCount()).boxed().toList();
      return List.of(byGroups(distinct, named(distinct, keys), false));
    }
    if (node instanceof PlanNode.LimitBy by) {
      return List.of(byGroups(by, named(by, by.by()), true));
    }
    return node instanceof PlanNode.Subquery
            || node instanceof PlanNode.Trim
            || node instanceof PlanNode.Sort sort && sort.limit() == Long.MAX_VALUE
        ? List.of(of((PlanNode.Unary) node, identifiers(node)))
        : List.of();
  }

  /** A condition over the input; empty if it cannot go there. */
  Optional<Expression> below(Expression condition, boolean keepsConstants) {
    return columns.below(condition, keepsConstants).filter(accepts);
  }

  private static Passage of(PlanNode.Unary node, List<Expression> values) {
    Map<String, DataType> types = node.input().types();
    return new Passage(new Substitution(node.columns(), values, types), types, any -> true, false);
  }

  /** The name of each column of a node. */
  static List<Expression> identifiers(PlanNode node) {
    return node.columns().stream().<Expression>map(one -> Identifier.of(one.name())).toList();
  }

  private static Predicate<String> named(PlanNode node, List<Integer> places) {
    List<String> names = node.columns().stream().map(OutputColumn::name).toList();
    return name -> places.contains(names.indexOf(name));
  }

  /**
   * A condition on keys keeps or drops whole groups. Floats are left out: a group may have both 0
   * and -0, which a condition can tell apart.
   */
  private static Passage byGroups(PlanNode.Unary node, Predicate<String> keys, boolean dropsRows) {
    Map<String, DataType> types = node.types();
    return new Passage(
        new Substitution(node.columns(), identifiers(node), types),
        types,
        condition ->
            Needed.columns(List.of(condition), types).stream()
                .allMatch(name -> keys.test(name) && !mayHoldFloats(types.get(name))),
        dropsRows);
  }

  private static boolean mayHoldFloats(DataType type) {
    return type.contains(one -> one.isFloat() || SubcolumnCalls.applyTo(one));
  }

  private static Passage intoOperand(PlanNode.Union union, PlanNode input) {
    List<Expression> values = new ArrayList<>();
    for (OutputColumn own : input.columns()) {
      DataType common = union.columns().get(values.size()).type();
      Expression column = Identifier.of(own.name());
      values.add(own.type().equals(common) ? column : ExpressionCompiler.stored(column, common));
    }
    return new Passage(
        new Substitution(union.columns(), values, input.types()),
        input.types(),
        any -> true,
        false);
  }

  private static Optional<Passage> intoShards(PlanNode.Exchange exchange) {
    PlanNode.Exchange.Shards shards = exchange.shards();
    return Optional.of(
            new Passage(
                exchange.values(), shards.types(), shards::canCompute, exchange.dropsRows()))
        .filter(any -> exchange.takesConditions());
  }
}
