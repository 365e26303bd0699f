package io.coppice.query.plan;

import io.coppice.language.expression.Literal;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.ExpressionCompiler;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * Binds the searches of a plan and rewrites its joins. Then applies the rules, each once and from
 * the leaves up.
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
    List<Rule> rules =
        List.of(
            new FilterPushdown(),
            new MetadataAggregation(compilers),
            new UseProjections(),
            new SortLimit(),
            new ReadInKeyOrder(compilers),
            QueryKeys.OPTIMIZE_AGGREGATION_IN_ORDER.in(settings)
                ? new AggregateInKeyOrder(compilers)
                : node -> node,
            new ReadTopRows(),
            new LimitPushdown(),
            new ReadSubcolumns(compilers),
            new ReadSizes(compilers),
            new ColumnPruning());
    PlanNode plan = JoinRewrite.of(rewrite(analyzed, new BindSearches(compilers.apply(Map.of()))));
    for (Rule rule : rules) {
      plan = rewrite(plan, rule);
    }
    rewrite(plan, UseProjections.required(plan));
    return plan;
  }

  private static PlanNode rewrite(PlanNode node, Rule rule) {
    return rule.apply(node.withInputs(input -> rewrite(input, rule)));
  }
}
