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

/**
 * Binds the searches of a plan, moves its conditions down, orders its joins and prunes its columns.
 * Once the columns and conditions of each read are known, it replaces the reads of Merge tables and
 * of shards by their plans, and moves work to the shards. Then it applies the rules, each once and
 * from the leaves up.
 */
public final class Optimizer {
  private Optimizer() {}

  /** The plan that runs, for rows that may go into a table. */
  public static PlanNode optimize(
      PlanNode analyzed,
      Map<String, Literal> settings,
      Function<Map<String, DataType>, ExpressionCompiler> compilers) {
    return optimize(analyzed, settings, compilers, true);
  }

  /**
   * The plan that runs.
   *
   * @param compilers gives the statement's compiler for columns
   * @param settings of the statement
   * @param stored whether the rows may go into a table
   */
  public static PlanNode optimize(
      PlanNode analyzed,
      Map<String, Literal> settings,
      Function<Map<String, DataType>, ExpressionCompiler> compilers,
      boolean stored) {
    return optimize(analyzed, settings, compilers, stored, () -> {});
  }

  /**
   * The plan that runs, for a caller that may keep it.
   *
   * @param usedValues is run if the plan is right only for the present constants of its conditions
   */
  public static PlanNode optimize(
      PlanNode analyzed,
      Map<String, Literal> settings,
      Function<Map<String, DataType>, ExpressionCompiler> compilers,
      boolean stored,
      Runnable usedValues) {
    return optimize(
        analyzed,
        settings,
        new Planning(compilers, new Estimates(), stored, usedValues),
        FilterMoves.Reach.ALL);
  }

  /**
   * The plan of a view with conditions of a reader who must not learn of the rows that it hides.
   */
  public static PlanNode optimizeHiding(
      PlanNode analyzed,
      Map<String, Literal> settings,
      Function<Map<String, DataType>, ExpressionCompiler> compilers,
      boolean stored) {
    return optimize(
        analyzed,
        settings,
        new Planning(compilers, new Estimates(), stored, () -> {}),
        FilterMoves.Reach.SAFE);
  }

  private static PlanNode optimize(
      PlanNode analyzed,
      Map<String, Literal> settings,
      Planning planning,
      FilterMoves.Reach reach) {
    Function<Map<String, DataType>, ExpressionCompiler> compilers = planning.compilers();
    boolean across = QueryKeys.QUERY_PLAN_ENABLE_OPTIMIZATIONS.in(settings);
    PlanNode plan = withReads(analyzed, planning, reach, across);
    // The operands of a UNION, even empty ones, decide the order of many groups above it.
    if (across && !planning.stored() && Plans.has(plan, node -> node.inputs().size() > 1)) {
      plan = rewrite(plan, new EmptyBranches(planning));
      // The limit would apply to the early groups too.
      if (LimitKeys.MAX_ROWS_TO_GROUP_BY.in(settings) == 0) {
        plan = rewrite(plan, new EarlyGroups(planning));
      }
    }
    if (Plans.has(
        plan, node -> node instanceof PlanNode.Exchange || node instanceof PlanNode.Union)) {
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
      plan = RepeatedRows.withCommonColumns(plan);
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
      PlanNode analyzed, Planning planning, FilterMoves.Reach reach, boolean across) {
    Function<Map<String, DataType>, ExpressionCompiler> compilers = planning.compilers();
    PlanNode plan = analyzed;
    if (Plans.has(
        plan,
        node ->
            node instanceof PlanNode.Filter filter && TextIndexes.searches(filter.condition()))) {
      plan = FilterMoves.ofSearches(reach, planning).of(plan);
    }
    plan =
        withoutFailingAliases(
            rewrite(plan, new BindSearches(compilers.apply(Map.of()))), compilers);
    // The conditions of outer queries meet the ALIAS columns only after they have moved.
    plan =
        withoutFailingAliases(
            new FilterMoves(across ? reach : FilterMoves.Reach.NONE, planning).of(plan), compilers);
    ColumnPruning pruning = new ColumnPruning(across);
    if (across && Plans.has(plan, PlanNode.Subquery.class::isInstance)) {
      plan = mergeLayers(pruning.of(rewrite(plan, new NeedlessSorts(compilers))), compilers);
    }
    plan = rewrite(plan, new FilterPushdown());
    if (!Plans.has(plan, Optimizer::isPlanned)) {
      return plan;
    }
    plan =
        rewrite(
            pruning.of(plan),
            node -> isPlanned(node) ? planned((PlanNode.Read) node, planning, across) : node);
    return across ? mergeLayers(plan, compilers) : plan;
  }

  private static PlanNode withoutFailingAliases(
      PlanNode plan, Function<Map<String, DataType>, ExpressionCompiler> compilers) {
    return Plans.has(plan, FailingAliases::occurIn)
        ? rewrite(plan, new FailingAliases(compilers))
        : plan;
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
    return Plans.has(plan, node -> node instanceof PlanNode.Exchange rows && rows.convertsItems());
  }

  private static boolean isPlanned(PlanNode node) {
    return node instanceof PlanNode.Read read && read.source().isPlanned();
  }

  /** A condition that has reached a read may see all its rows, so it may move on in any form. */
  private static PlanNode planned(PlanNode.Read read, Planning planning, boolean across) {
    read.source().requireReadable(read.names(), read.condition());
    PlanNode plan = read.source().plan(read.names(), read.condition());
    return new PlanNode.Subquery(
        withReads(plan, planning, FilterMoves.Reach.ALL, across), List.of());
  }

  private static PlanNode rewrite(PlanNode node, Rule rule) {
    return rule.apply(node.withInputs(input -> rewrite(input, rule)));
  }
}
