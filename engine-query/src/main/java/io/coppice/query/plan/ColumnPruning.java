package io.coppice.query.plan;

import io.coppice.expression.compile.Effects;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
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

/**
 * Reads and computes only the columns, aggregates and windows that are used. It works from the root
 * down.
 *
 * @param acrossQueries whether a subquery gives only the columns that are used
 */
record ColumnPruning(boolean acrossQueries) {
  /** A node that gives all its columns, over inputs that give only what it needs. */
  PlanNode of(PlanNode node) {
    return node instanceof PlanNode.Project || node instanceof PlanNode.Aggregate
        ? node.withInputs(input -> pruned(input, node.expressions()))
        : node.withInputs(this::of);
  }

  private PlanNode pruned(PlanNode node, List<Expression> used) {
    if (node instanceof PlanNode.Read read) {
      List<Expression> all = new ArrayList<>(used);
      read.order().ifPresent(order -> all.addAll(order.expressions()));
      List<String> names = List.copyOf(Needed.columns(all, read.source()));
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
      if (acrossQueries && node instanceof PlanNode.Window window) {
        return pruned(window, kept, used);
      }
      return extension.over(pruned(extension.input(), with(kept, extension.expressions())), kept);
    }
    if (node instanceof PlanNode.Join join) {
      return pruned(join, Needed.columns(used, node.types()));
    }
    if (acrossQueries && node instanceof PlanNode.Subquery subquery) {
      return of(OutputPruning.of(subquery, Needed.columns(used, node.types())));
    }
    if (acrossQueries && node instanceof PlanNode.Aggregate groups) {
      return of(withCalls(groups, Needed.columns(used, node.types())));
    }
    return node instanceof PlanNode.Limit limit && limit.ties().isEmpty()
        ? node.withInputs(input -> pruned(input, used))
        : of(node);
  }

  /** An aggregation without keys keeps a call, because it must give its one row. */
  private static PlanNode withCalls(PlanNode.Aggregate groups, Set<String> names) {
    int keyCount = groups.keys().size();
    List<FunctionCall> calls = new ArrayList<>();
    List<OutputColumn> columns = new ArrayList<>(groups.columns().subList(0, keyCount));
    for (int i = 0; i < groups.calls().size(); i++) {
      OutputColumn column = groups.columns().get(keyCount + i);
      boolean needed = i == 0 && keyCount == 0 && names.isEmpty();
      if (needed || names.contains(column.name()) || Effects.hasSideEffect(groups.calls().get(i))) {
        calls.add(groups.calls().get(i));
        columns.add(column);
      }
    }
    return new PlanNode.Aggregate(groups.input(), groups.keys(), calls, columns, groups.method());
  }

  private PlanNode pruned(PlanNode.Window window, List<OutputColumn> kept, List<Expression> used) {
    Set<String> names = Needed.columns(used, window.types());
    List<OutputColumn> made = new ArrayList<>();
    List<Expression.Over> calls = new ArrayList<>();
    for (int i = 0; i < window.calls().size(); i++) {
      if (names.contains(window.made().get(i).name())
          || Effects.hasSideEffect(window.calls().get(i))) {
        made.add(window.made().get(i));
        calls.add(window.calls().get(i));
      }
    }
    PlanNode input = pruned(window.input(), with(kept, List.copyOf(calls)));
    return calls.isEmpty() ? input : new PlanNode.Window(input, kept, made, calls, window.top(), 0);
  }

  private PlanNode pruned(PlanNode.Join join, Set<String> names) {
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
