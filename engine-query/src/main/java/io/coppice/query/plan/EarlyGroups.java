package io.coppice.query.plan;

import io.coppice.base.check.Threshold;
import io.coppice.expression.compile.SafeCalls;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.AggregateFunctions;
import io.coppice.parts.aggregate.values.TypePredicates;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.query.exec.OutputColumn;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Groups one side of an inner join before the join, where that leaves far fewer rows to join and to
 * group by the other side's columns. The aggregation above combines the partial results.
 */
record EarlyGroups(Planning planning) implements Rule {
  /** The function that combines the results of each. */
  private static final Map<String, String> COMBINED_BY =
      Map.of("count", "sum", "sum", "sum", "min", "min", "max", "max");

  private static final int MIN_ROWS_OF_GROUP = 4;

  @Override
  public PlanNode apply(PlanNode node) {
    if (!(node instanceof PlanNode.Aggregate groups && groups.input() instanceof PlanNode.Join join)
        || !JoinOrder.reorders(join)
        || groups.keys().isEmpty()
        || !Threshold.PLAN_FEW_JOINED_ROWS.isExceededBy((long) Estimates.largestTable(join))
        || !groups.calls().stream().allMatch(call -> COMBINED_BY.containsKey(call.name()))
        || !Plans.leavesNoTrace(groups)
        || !Estimates.areSampled(join)) {
      return node;
    }
    Map<String, DataType> types = join.left().types();
    Map<String, DataType> others = join.right().types();
    Map<String, DataType> all = new HashMap<>(types);
    all.putAll(others);
    Set<String> kept =
        Needed.columns(
            Stream.concat(join.conditions().stream(), groups.keys().stream()).toList(), all);
    kept.retainAll(types.keySet());
    List<Expression> keys = kept.stream().<Expression>map(Identifier::of).toList();
    ExpressionCompiler compiler = planning.compilers().apply(types);
    // The arguments are now computed for rows without a partner too.
    Predicate<Expression> movable =
        new Guards(all)
            .within(types.keySet())
            .and(new SafeCalls(types)::cannotFail)
            .and(one -> isExact(compiler.typeOf(one)));
    if (keys.isEmpty()
        || !keys.stream().allMatch(movable)
        || !groups.calls().stream().flatMap(call -> call.arguments().stream()).allMatch(movable)
        || !pays(groups, join, keys)) {
      return node;
    }
    List<OutputColumn> columns = new ArrayList<>();
    kept.forEach(name -> columns.add(new OutputColumn(name, types.get(name))));
    List<FunctionCall> combining = new ArrayList<>();
    for (FunctionCall call : groups.calls()) {
      OutputColumn result = groups.columns().get(groups.keys().size() + combining.size());
      String function = COMBINED_BY.get(call.name());
      if (!AggregateFunctions.withParameters(function, List.of(), List.of(result.type()))
          .type()
          .equals(result.type())) {
        return node;
      }
      String name = Expressions.free("partial " + combining.size(), all::containsKey);
      columns.add(new OutputColumn(name, result.type()));
      combining.add(FunctionCall.of(function, Identifier.of(name)));
    }
    PlanNode early =
        new PlanNode.Aggregate(join.left(), keys, groups.calls(), columns, groups.method());
    return new PlanNode.Aggregate(
        PlanNode.Join.inner(early, join.right(), join.conditions()),
        groups.keys(),
        combining,
        groups.columns(),
        groups.method());
  }

  /** Whether equal values are the same, and a sum neither rounds nor fails. */
  private static boolean isExact(DataType type) {
    return TypePredicates.heldAsLongs(type.bare())
        || type.bare().isStringOrFixedString()
        || type.bare() == PlainType.UUID;
  }

  /** Numbers, and strings with few values, are grouped as quickly as the keys of the join. */
  private boolean pays(PlanNode.Aggregate groups, PlanNode.Join join, List<Expression> keys) {
    Estimates estimates = planning.estimates();
    Map<String, DataType> types = join.right().types();
    List<Expression> strings =
        Needed.columns(groups.keys(), types).stream()
            .filter(name -> types.get(name).bare().isStringOrFixedString())
            .<Expression>map(Identifier::of)
            .toList();
    return !strings.isEmpty()
        && Threshold.PLAN_EARLY_GROUPS.isExceededBy((long) Estimates.largestTable(join.right()))
        && Threshold.PLAN_EARLY_GROUPS.isExceededBy((long) estimates.groups(join.right(), strings))
        && estimates.rows(join) > estimates.rows(join.left()) / 2
        && estimates.groups(join.left(), keys) * MIN_ROWS_OF_GROUP < estimates.rows(join.left());
  }
}
