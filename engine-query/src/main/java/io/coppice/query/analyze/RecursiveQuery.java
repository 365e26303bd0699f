package io.coppice.query.analyze;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Select;
import io.coppice.query.context.Context;
import io.coppice.query.exec.FixedRows;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.RecursiveRows;
import io.coppice.query.exec.Rows;
import io.coppice.query.plan.PlanNode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Plans a query of WITH RECURSIVE. The operands of its UNION that read the query itself are planned
 * anew for each step, over the rows of the step before. Used once.
 */
final class RecursiveQuery {
  /** The types of the columns widen with each step at first, as that of n + 1 does. */
  private static final int MAX_WIDENINGS = 10;

  private final Context context;
  private final QueryPlanner planner;
  private final Select.With.Table element;
  private final Query.Union union;
  private final List<Query.Body> anchors = new ArrayList<>();
  private final List<Query.Body> recursive = new ArrayList<>();
  private List<OutputColumn> columns;
  private List<Query.Operator> operators;
  private boolean readsItself;

  /**
   * @param planner for which the query's name means no query
   */
  RecursiveQuery(
      Context context, QueryPlanner planner, Select.With.Table element, Query.Union union) {
    this.context = context;
    this.planner = planner;
    this.element = element;
    this.union = union;
  }

  /** Its rows, which are computed when they are read; empty if it does not read itself. */
  Optional<Rows> open() throws IOException {
    anchors.add(union.operands().get(0));
    try (Analysis analysis = new Analysis(true)) {
      columns =
          QueryPlanner.renamed(planner.analyze(anchors.get(0), analysis), element.columns())
              .columns();
      for (Query.Body operand : union.operands().subList(1, union.operands().size())) {
        readsItself = false;
        analyze(operand, this::noRows, analysis);
        (readsItself ? recursive : anchors).add(operand);
      }
      if (recursive.isEmpty()) {
        return Optional.empty();
      }
      SetOperations sets = new SetOperations(context, analysis);
      operators = union.operators().stream().map(sets::withMode).toList();
      requireOneUnion();
      widen(sets, analysis);
    }
    boolean distinct = operators.get(operators.size() - 1) == Query.Operator.UNION_DISTINCT;
    return Optional.of(new RecursiveRows(columns, this::step, distinct, context.allocator()));
  }

  /**
   * Only the first operands, which do not read the query, may have other operators between them.
   */
  private void requireOneUnion() {
    Query.Operator last = operators.get(operators.size() - 1);
    for (Query.Operator operator : operators.subList(leadingAnchors() - 1, operators.size())) {
      if (operator != last
          || last != Query.Operator.UNION_ALL && last != Query.Operator.UNION_DISTINCT) {
        throw EngineException.of(
            ErrorCode.UNSUPPORTED_METHOD,
            "the recursive query %s has %s, which is not supported at that place; join its steps either by UNION ALL or by UNION DISTINCT, and do not mix the two",
            element.name(),
            operator.text());
      }
    }
  }

  private int leadingAnchors() {
    return 1 + union.operands().subList(1, union.operands().size()).indexOf(recursive.get(0));
  }

  private void widen(SetOperations sets, Analysis analysis) throws IOException {
    for (int round = 0; round < MAX_WIDENINGS; round++) {
      List<List<OutputColumn>> all = new ArrayList<>(List.of(columns));
      for (Query.Body operand : union.operands()) {
        all.add(analyze(operand, this::noRows, analysis).columns());
      }
      columns = sets.common(all);
      if (columns.equals(all.get(0))) {
        return;
      }
    }
    throw EngineException.of(
        ErrorCode.NO_COMMON_TYPE,
        "the types of the recursive query %s change with every step; fix them with CAST"
            + " in its first SELECT",
        element.name());
  }

  /** In the first operand the query's name still means a table, or an outer query. */
  @SuppressWarnings("ReferenceEquality")
  private PlanNode analyze(Query.Body operand, Supplier<Rows> before, Analysis analysis)
      throws IOException {
    return (operand == union.operands().get(0) ? planner : over(before)).analyze(operand, analysis);
  }

  /** A planner for which the query's name means these rows. */
  private QueryPlanner over(Supplier<Rows> before) {
    List<Select.With> shared = union.operands().get(0) instanceof Select s ? s.with() : List.of();
    return planner
        .with(shared)
        .withRows(
            element.name(),
            () -> {
              readsItself = true;
              return before.get();
            });
  }

  private Rows noRows() {
    return FixedRows.empty(columns, context.allocator());
  }

  private Rows step(long depth, Supplier<Rows> before) throws IOException {
    long most = QueryKeys.MAX_RECURSIVE_CTE_EVALUATION_DEPTH.in(context.settings());
    if (depth > most) {
      throw EngineException.of(
          ErrorCode.TOO_DEEP_RECURSION,
          "the recursive query %s takes more than %s = %d steps; check its end condition,"
              + " or raise the setting",
          element.name(),
          QueryKeys.MAX_RECURSIVE_CTE_EVALUATION_DEPTH,
          most);
    }
    return planner.open(
        analysis -> {
          List<PlanNode> parts = new ArrayList<>();
          for (Query.Body operand : depth == 0 ? anchors : recursive) {
            parts.add(analyze(operand, before, analysis));
          }
          if (depth == 0) {
            int leading = leadingAnchors();
            List<PlanNode> first = parts.subList(0, leading);
            PlanNode combined =
                new SetOperations(context, analysis).of(first, operators.subList(0, leading - 1));
            first.clear();
            parts.add(0, combined);
          }
          return new PlanNode.Union(parts, columns);
        });
  }
}
