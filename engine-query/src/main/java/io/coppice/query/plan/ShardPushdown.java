package io.coppice.query.plan;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.ExpressionCompiler;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * Moves projections and aggregations to the shards whose rows they take. For an aggregation, each
 * shard sends a state for each group and function, and this server merges the states. If a function
 * has no state that both sides read, the shards go on sending keys and arguments row by row.
 *
 * @param acrossQueries whether it moves the steps of a query around the one that reads the shards
 */
record ShardPushdown(
    Function<Map<String, DataType>, ExpressionCompiler> compilers, boolean acrossQueries)
    implements Rule {
  @Override
  public PlanNode apply(PlanNode node) {
    if (node instanceof PlanNode.Project project && acrossQueries) {
      return ShardValues.of(project.input(), true)
          .filter(parts -> parts.size() == 1)
          .map(parts -> parts.get(0))
          .filter(rows -> rows.conditions().isEmpty() && !project.items().isEmpty())
          .flatMap(
              rows ->
                  rows.onShards(project.expressions())
                      .map(values -> computed(project, rows.exchange(), values)))
          .orElse(node);
    }
    if (!(node instanceof PlanNode.Aggregate groups)) {
      return node;
    }
    // Subtotals are merged here from the groups of all keys.
    PlanNode input =
        groups.input() instanceof PlanNode.GroupingSets sets ? sets.input() : groups.input();
    List<Expression> keys =
        groups.input() instanceof PlanNode.GroupingSets sets ? sets.expressions() : groups.keys();
    return ShardValues.of(input, acrossQueries)
        .flatMap(parts -> split(groups, keys, parts, compilers.apply(input.types())))
        .orElse(node);
  }

  private PlanNode computed(
      PlanNode.Project project, PlanNode.Exchange rows, List<Expression> values) {
    List<Expression> items = values.stream().distinct().toList();
    PlanNode.Exchange exchange =
        rows.computing(
            items,
            items.stream().map(one -> project.columns().get(values.indexOf(one)).type()).toList(),
            0);
    List<Expression> sent = Passage.identifiers(exchange);
    return PlanNode.Project.of(
        new PlanNode.Subquery(exchange, List.of()),
        project.columns(),
        values.stream().map(one -> sent.get(items.indexOf(one))).toList(),
        compilers.apply(exchange.types()));
  }

  private static boolean areCurrent(List<ShardValues> parts) {
    return parts.stream().allMatch(rows -> rows.exchange().shards().areCurrent());
  }

  private static Optional<PlanNode> split(
      PlanNode.Aggregate groups,
      List<Expression> keys,
      List<ShardValues> parts,
      ExpressionCompiler compiler) {
    List<Expression> operands = new ArrayList<>(keys);
    List<PartialAggregate> partials = new ArrayList<>();
    for (FunctionCall written : groups.calls()) {
      FunctionCall call =
          PartialAggregate.withWideSum(written, compiler)
              .filter(wide -> areCurrent(parts))
              .orElse(written);
      operands.addAll(call.arguments());
      PartialAggregate.of(call, call.arguments().stream().map(compiler::typeOf).toList())
          .filter(steps -> steps.classic() || areCurrent(parts))
          .ifPresent(partials::add);
    }
    if (partials.size() < groups.calls().size() || keys.isEmpty() && partials.isEmpty()) {
      return Optional.empty();
    }
    List<DataType> types = new ArrayList<>();
    keys.forEach(key -> types.add(compiler.compile(key).declaredType()));
    partials.forEach(steps -> types.add(steps.stateType()));
    return ShardValues.all(
            parts,
            rows ->
                rows.onShards(operands)
                    .map(sent -> items(sent, keys.size(), partials))
                    .map(items -> rows.exchange().computing(items, types, keys.size()))
                    .flatMap(states -> rows.filtered(states, keys)))
        .map(all -> all.size() == 1 ? all.get(0) : new PlanNode.Union(all, all.get(0).columns()))
        .map(states -> merging(groups, new PlanNode.Subquery(states, List.of()), partials));
  }

  /**
   * The keys, and the state of each function.
   *
   * @param operands the keys, and then the arguments of each function
   */
  private static List<Expression> items(
      List<Expression> operands, int keyCount, List<PartialAggregate> partials) {
    List<Expression> items = new ArrayList<>(operands.subList(0, keyCount));
    int from = keyCount;
    for (PartialAggregate steps : partials) {
      FunctionCall state = steps.state();
      int to = from + state.arguments().size();
      items.add(
          new FunctionCall(state.name(), state.parameters(), operands.subList(from, to), false));
      from = to;
    }
    return items;
  }

  /** An aggregation that gives the same columns from rows of keys and states. */
  private static PlanNode merging(
      PlanNode.Aggregate groups, PlanNode states, List<PartialAggregate> partials) {
    List<Expression> sent = Passage.identifiers(states);
    List<Expression> keys = sent.subList(0, sent.size() - partials.size());
    List<FunctionCall> merges =
        IntStream.range(0, partials.size())
            .mapToObj(i -> partials.get(i).merging(sent.get(keys.size() + i)))
            .toList();
    if (groups.input() instanceof PlanNode.GroupingSets sets) {
      PlanNode repeated =
          new PlanNode.GroupingSets(
              states, states.columns(), sets.made(), keys, sets.sets(), sets.kind());
      return new PlanNode.Aggregate(
          repeated, groups.keys(), merges, groups.columns(), groups.method());
    }
    return new PlanNode.Aggregate(states, keys, merges, groups.columns(), groups.method());
  }
}
