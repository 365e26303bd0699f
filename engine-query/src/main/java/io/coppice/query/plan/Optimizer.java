package io.coppice.query.plan;

import io.coppice.language.expression.Literal;
import io.coppice.language.setting.LimitKeys;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.search.TextIndexes;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Binds the searches of a plan, moves its conditions down, orders its joins and prunes its columns.
 * Once the columns and conditions of each read are known, it replaces the reads of Merge tables and
 * of shards by their plans, and moves work to the shards. Then it applies the rules, each once and
 * from the leaves up.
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
    PlanNode plan = withReads(analyzed, compilers, reach, across);
    if (has(plan, node -> node instanceof PlanNode.Exchange || node instanceof PlanNode.Union)) {
      boolean fromOutside = across && !convertsAnswers(plan);
      plan =
          new TopNPushdown(fromOutside)
              .of(rewrite(plan, new ShardPushdown(compilers, fromOutside)));
    }
    SemiJoins semiJoins = new SemiJoins(compilers);
    List<Rule> rules =
        List.of(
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
            new ReadSubstreams(compilers));
    for (Rule rule : rules) {
      plan = rewrite(plan, rule);
    }
    plan = new ColumnPruning(across).of(plan);
    if (across) {
      plan = rewrite(plan, new SortedInputs(new SortedBy(compilers)));
      // The limits of a sort do not apply to a read in order, so they would refuse the new plan.
      if (LimitKeys.MAX_ROWS_TO_SORT.in(settings) == 0
          && LimitKeys.MAX_BYTES_TO_SORT.in(settings) == 0) {
        plan = SortsForLimitBy.of(plan);
      }
    }
    rewrite(plan, UseProjections.required(plan));
    return plan;
  }

  /** A plan whose reads have their conditions, and in which planned sources are nodes. */
  private static PlanNode withReads(
      PlanNode analyzed,
      Function<Map<String, DataType>, ExpressionCompiler> compilers,
      FilterMoves.Reach reach,
      boolean across) {
    PlanNode plan = analyzed;
    if (has(
        plan,
        node ->
            node instanceof PlanNode.Filter filter && TextIndexes.searches(filter.condition()))) {
      plan = FilterMoves.ofSearches(reach).of(plan);
    }
    plan =
        withoutFailingAliases(
            rewrite(plan, new BindSearches(compilers.apply(Map.of()))), compilers);
    // The conditions of outer queries meet the ALIAS columns only after they have moved.
    plan =
        withoutFailingAliases(
            new FilterMoves(across ? reach : FilterMoves.Reach.NONE).of(plan), compilers);
    ColumnPruning pruning = new ColumnPruning(across);
    if (across && has(plan, PlanNode.Subquery.class::isInstance)) {
      plan = mergeLayers(pruning.of(rewrite(plan, new NeedlessSorts(compilers))), compilers);
    }
    plan = rewrite(plan, new FilterPushdown());
    if (!has(plan, Optimizer::isPlanned)) {
      return plan;
    }
    plan =
        rewrite(
            pruning.of(plan),
            node -> isPlanned(node) ? planned((PlanNode.Read) node, compilers, across) : node);
    return across ? mergeLayers(plan, compilers) : plan;
  }

  private static PlanNode withoutFailingAliases(
      PlanNode plan, Function<Map<String, DataType>, ExpressionCompiler> compilers) {
    return has(plan, FailingAliases::occurIn) ? rewrite(plan, new FailingAliases(compilers)) : plan;
  }

  private static PlanNode mergeLayers(
      PlanNode plan, Function<Map<String, DataType>, ExpressionCompiler> compilers) {
    return convertsAnswers(plan) ? plan : rewrite(plan, new LayerMerge(compilers));
  }

  /**
   * Whether shards send columns of other types than are declared. The queries around theirs need
   * the declared types, so their work stays on this server.
   */
  private static boolean convertsAnswers(PlanNode plan) {
    return has(plan, node -> node instanceof PlanNode.Exchange rows && rows.convertsItems());
  }

  private static boolean isPlanned(PlanNode node) {
    return node instanceof PlanNode.Read read && read.source().isPlanned();
  }

  /** A condition that has reached a read may see all its rows, so it may move on in any form. */
  private static PlanNode planned(
      PlanNode.Read read,
      Function<Map<String, DataType>, ExpressionCompiler> compilers,
      boolean across) {
    read.source().requireReadable(read.names(), read.condition());
    PlanNode plan = read.source().plan(read.names(), read.condition());
    return new PlanNode.Subquery(
        withReads(plan, compilers, FilterMoves.Reach.ALL, across), List.of());
  }

  private static boolean has(PlanNode node, Predicate<PlanNode> wanted) {
    return wanted.test(node) || node.inputs().stream().anyMatch(input -> has(input, wanted));
  }

  private static PlanNode rewrite(PlanNode node, Rule rule) {
    return rule.apply(node.withInputs(input -> rewrite(input, rule)));
  }
}
