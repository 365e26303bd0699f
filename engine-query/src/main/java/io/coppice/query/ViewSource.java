package io.coppice.query;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Select;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.Rows;
import io.coppice.query.plan.Optimizer;
import io.coppice.query.plan.PlanNode;
import io.coppice.query.plan.Relation;
import io.coppice.query.shard.Trees;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A plain view. The conditions of the outer query move into its plan, as far as they can, and
 * columns that nobody wants are not computed.
 */
final class ViewSource extends DeclaredSource {
  private final Query.Body query;

  /**
   * @param context that of the view's own query
   */
  ViewSource(Context context, DeclaredColumns columns, Query.Body query) {
    super(context, columns);
    this.query = query;
  }

  @Override
  public Rows open(List<String> wanted, Optional<Expression> filter) throws IOException {
    List<String> needed = columns.needed(wanted, filter);
    Analysis analysis = new Analysis(false);
    Rows rows;
    try {
      Relation whole =
          QueryPlanner.ofSubqueries(context)
              .relation(new Select.Source.Subquery(query, Optional.empty()), analysis);
      PlanNode plan = ((PlanNode.Subquery) whole).input();
      for (String name : needed) {
        if (!whole.types().containsKey(name)) {
          throw EngineException.of(
              ErrorCode.UNKNOWN_IDENTIFIER,
              "the query of the view gives no column %s any more",
              name);
        }
      }
      ColumnSupply supply = new ColumnSupply(columns, whole.types(), Map.of());
      for (Expression condition : Conjuncts.of(context, filter)) {
        plan = filtered(plan, supply.over(condition));
      }
      List<String> names = plan.columns().stream().map(OutputColumn::name).toList();
      plan = pruned(plan, needed.stream().map(names::indexOf).toList()).orElse(plan);
      rows =
          new HoldingRows(
              new PhysicalPlanner(context)
                  .open(Optimizer.optimize(plan, context.settings(), context::compiler)),
              analysis);
    } catch (IOException | RuntimeException | Error e) {
      analysis.close();
      throw e;
    }
    return new ColumnSupply(columns, rows.types(), Map.of()).rows(context, rows, needed, filter);
  }

  /** A plan that may leave out rows for which a condition on its columns does not hold. */
  private static PlanNode filtered(PlanNode node, Expression condition) {
    if (!Conjuncts.movable(condition)) {
      return node;
    }
    if (reads(node)) {
      return new PlanNode.Filter(node, condition, PlanNode.Filter.Clause.WHERE);
    }
    if (node instanceof PlanNode.Project project) {
      return below(project, project.columns(), project.expressions(), condition);
    }
    if (node instanceof PlanNode.Aggregate groups && !groups.keys().isEmpty()) {
      return below(
          groups, groups.columns().subList(0, groups.keys().size()), groups.keys(), condition);
    }
    if (node instanceof PlanNode.Union union) {
      return union.withInputs(input -> operand(union, input, condition));
    }
    boolean transparent =
        node instanceof PlanNode.Subquery
            || node instanceof PlanNode.Sort
            || node instanceof PlanNode.Trim
            || (node instanceof PlanNode.Filter filter
                && filter.clause() == PlanNode.Filter.Clause.HAVING);
    return transparent ? node.withInputs(input -> filtered(input, condition)) : node;
  }

  /** Whether a node gives the rows of a FROM, into which the optimizer moves a WHERE. */
  private static boolean reads(PlanNode node) {
    return node instanceof PlanNode.Read
        || node instanceof PlanNode.Compute
        || node instanceof PlanNode.Join
        || node instanceof PlanNode.ArrayJoin
        || (node instanceof PlanNode.Filter filter
            && filter.clause() != PlanNode.Filter.Clause.QUALIFY
            && reads(filter.input()));
  }

  /** Filters the input of a node whose columns are these expressions of it. */
  private static PlanNode below(
      PlanNode node, List<OutputColumn> columns, List<Expression> values, Expression condition) {
    return substituted(condition, columns, values)
        .map(inner -> node.withInputs(input -> filtered(input, inner)))
        .orElse(node);
  }

  private static PlanNode operand(PlanNode.Union union, PlanNode input, Expression condition) {
    List<OutputColumn> own = input.columns();
    if (input.types().size() < own.size()) {
      return input; // a name would be ambiguous
    }
    List<Expression> values = new ArrayList<>();
    for (int i = 0; i < own.size(); i++) {
      OutputColumn common = union.columns().get(i);
      values.add(
          ColumnSupply.converted(
              ColumnDefinition.of(own.get(i).name(), common.type()), input.types()));
    }
    return substituted(condition, union.columns(), values)
        .map(inner -> filtered(input, inner))
        .orElse(input);
  }

  /** A condition with its columns replaced; empty if it has others. */
  private static Optional<Expression> substituted(
      Expression condition, List<OutputColumn> columns, List<Expression> values) {
    Map<String, Expression> byName = new HashMap<>();
    for (int i = 0; i < columns.size(); i++) {
      byName.putIfAbsent(columns.get(i).name(), values.get(i));
    }
    if (!byName.keySet().containsAll(Conjuncts.names(condition))) {
      return Optional.empty();
    }
    return Optional.of(
        Trees.replace(
            condition,
            part ->
                part instanceof Expression.Identifier name
                    ? Optional.of(byName.get(name.name()))
                    : Optional.empty()));
  }

  /** A plan that gives only the columns at these places, if nothing in it needs the others. */
  private static Optional<PlanNode> pruned(PlanNode node, List<Integer> places) {
    if (node instanceof PlanNode.Project project) {
      return Optional.of(
          new PlanNode.Project(
              project.input(), places.stream().map(project.items()::get).toList()));
    }
    if (!(node instanceof PlanNode.Union union)) {
      return Optional.empty();
    }
    List<PlanNode> inputs =
        union.inputs().stream().flatMap(input -> pruned(input, places).stream()).toList();
    return inputs.size() < union.inputs().size()
        ? Optional.empty()
        : Optional.of(
            new PlanNode.Union(inputs, places.stream().map(union.columns()::get).toList()));
  }
}
