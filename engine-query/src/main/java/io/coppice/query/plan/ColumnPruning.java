package io.coppice.query.plan;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.type.DataType;
import io.coppice.query.exec.OutputColumn;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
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
    if (node instanceof PlanNode.Compute compute) {
      Set<String> names = Needed.columns(used, node.types());
      List<Integer> places =
          IntStream.range(0, compute.columns().size())
              .filter(i -> names.contains(compute.columns().get(i).name()))
              .boxed()
              .toList();
      List<Expression> expressions = places.stream().map(compute.expressions()::get).toList();
      return new PlanNode.Compute(
          pruned(compute.input(), expressions),
          places.stream().map(compute.columns()::get).toList(),
          expressions);
    }
    if (node instanceof PlanNode.Extension extension) {
      List<OutputColumn> kept = among(extension.kept(), Needed.columns(used, node.types()));
      return extension.over(pruned(extension.input(), with(kept, extension.expressions())), kept);
    }
    if (node instanceof PlanNode.Join join) {
      return pruned(join, Needed.columns(used, node.types()));
    }
    return node instanceof PlanNode.Limit ? node.withInputs(input -> pruned(input, used)) : node;
  }

  private static PlanNode pruned(PlanNode.Join join, Set<String> names) {
    List<OutputColumn> columns = among(join.columns(), names);
    Map<String, String> filled = new HashMap<>(join.filled());
    filled.keySet().retainAll(names);
    List<Expression> used = with(columns, join.conditions());
    filled.values().forEach(name -> used.add(Identifier.of(name)));
    // Names are looked up among both sides: b.k is no subcolumn of a column b of the other side.
    Map<String, DataType> types = new HashMap<>(join.left().types());
    types.putAll(join.right().types());
    Set<String> needed = Needed.columns(used, types);
    UnaryOperator<PlanNode> side =
        input -> pruned(input, with(among(input.columns(), needed), List.of()));
    return new PlanNode.Join(
        side.apply(join.left()),
        side.apply(join.right()),
        join.kind(),
        join.strictness(),
        join.conditions(),
        filled,
        columns);
  }

  private static List<OutputColumn> among(List<OutputColumn> columns, Set<String> names) {
    return columns.stream().filter(column -> names.contains(column.name())).toList();
  }

  private static List<Expression> with(List<OutputColumn> columns, List<Expression> more) {
    List<Expression> all = new ArrayList<>();
    columns.forEach(column -> all.add(Identifier.of(column.name())));
    all.addAll(more);
    return all;
  }
}
