package io.coppice.query.plan;

import io.coppice.language.expression.Literal;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.ExpressionCompiler;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * Binds the searches of a plan, moves its conditions down, orders its joins and prunes its columns.
 * Then it applies the rules, each once and from the leaves up.
 */
public final class Optimizer {
  private Optimizer() {}

  /**
   * The plan that runs.
   *
   * @param compilers gives the statement's compiler for columns
   * @param settings of the statement
   */
  public static PlanNode optimize(
      PlanNode analyzed,
      Map<String, Literal> settings,
      Function<Map<String, DataType>, ExpressionCompiler> compilers) {
    return optimize(analyzed, settings, compilers, FilterMoves.Reach.ALL);
  }

  /**
   * The plan of a view with conditions of a reader who must not learn of the rows that it hides.
   */
  public static PlanNode optimizeHiding(
      PlanNode analyzed,
      Map<String, Literal> settings,
      Function<Map<String, DataType>, ExpressionCompiler> compilers) {
    return optimize(analyzed, settings, compilers, FilterMoves.Reach.SAFE);
  }

  private static PlanNode optimize(
      PlanNode analyzed,
      Map<String, Literal> settings,
      Function<Map<String, DataType>, ExpressionCompiler> compilers,
      FilterMoves.Reach reach) {
    boolean across = QueryKeys.QUERY_PLAN_ENABLE_OPTIMIZATIONS.in(settings);
    ColumnPruning pruning = new ColumnPruning(across);
    PlanNode plan =
        new FilterMoves(across ? reach : FilterMoves.Reach.NONE)
            .of(rewrite(analyzed, new BindSearches(compilers.apply(Map.of()))));
    if (across && hasSubquery(plan)) {
      plan =
          rewrite(
              pruning.of(rewrite(plan, new NeedlessSorts(compilers))), new LayerMerge(compilers));
    }
    SemiJoins semiJoins = new SemiJoins(compilers);
    List<Rule> rules =
        List.of(
            new FilterPushdown(),
            across ? semiJoins::ofConditions : node -> node,
            new MetadataAggregation(compilers),
            new UseProjections(),
            new SortLimit(across),
            across ? new WindowTop() : node -> node,
            new ReadInKeyOrder(compilers),
            QueryKeys.OPTIMIZE_AGGREGATION_IN_ORDER.in(settings)
                ? new AggregateInKeyOrder(compilers)
                : node -> node,
            new ReadTopRows(),
            new LimitPushdown(),
            across ? semiJoins::ofValues : node -> node,
            new ReadSubcolumns(compilers),
            new ReadSizes(compilers));
    for (Rule rule : rules) {
      plan = rewrite(plan, rule);
    }
    plan = pruning.of(plan);
    if (across) {
      plan = rewrite(plan, new SortedInputs(new SortedBy(compilers)));
    }
    rewrite(plan, UseProjections.required(plan));
    return plan;
  }

  private static boolean hasSubquery(PlanNode node) {
    return node instanceof PlanNode.Subquery
        || node.inputs().stream().anyMatch(Optimizer::hasSubquery);
  }

  private static PlanNode rewrite(PlanNode node, Rule rule) {
    return rule.apply(node.withInputs(input -> rewrite(input, rule)));
  }
}
