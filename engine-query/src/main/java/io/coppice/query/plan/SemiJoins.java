package io.coppice.query.plan;

import io.coppice.expression.compile.Effects;
import io.coppice.expression.compile.PinnedSettings;
import io.coppice.expression.compile.SafeCalls;
import io.coppice.expression.compile.ShortCircuit;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.rewrite.ColumnNames;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.expression.ValueSet;
import io.coppice.query.exec.OutputColumn;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/**
 * Computes an {@code IN} whose set did not fit in memory by a {@link PlanNode.SemiJoin}, instead of
 * looking each value up on disk.
 */
record SemiJoins(Function<Map<String, DataType>, ExpressionCompiler> compilers) {
  /** The rule for filters and the conditions of reads. */
  PlanNode ofConditions(PlanNode node) {
    if (node instanceof PlanNode.Read read && applies(read.condition().stream().toList(), read)) {
      Expression condition = read.condition().orElseThrow();
      Set<String> names = new LinkedHashSet<>(read.names());
      names.addAll(Needed.columns(List.of(condition), read.source()));
      return filtered(
          node,
          condition,
          PlanNode.Filter.Clause.WHERE,
          first ->
              new PlanNode.Read(
                  read.source(),
                  read.name(),
                  List.copyOf(names),
                  Optional.empty(),
                  first,
                  read.order()));
    }
    if (node instanceof PlanNode.Filter filter && applies(node.expressions(), filter.input())) {
      return filtered(
          node,
          filter.condition(),
          filter.clause(),
          first -> filter(filter.input(), first, filter.clause()));
    }
    return node;
  }

  /** The rule for projections and aggregations. It must follow the move of LIMIT below those. */
  PlanNode ofValues(PlanNode node) {
    boolean computes =
        node instanceof PlanNode.Project
            || node instanceof PlanNode.Aggregate groups
                && groups.method() == PlanNode.Aggregate.Method.ROWS
                && !(groups.input() instanceof PlanNode.GroupingSets);
    if (!computes || !applies(node.expressions(), node.inputs().get(0))) {
      return node;
    }
    Marks marks = new Marks(node.inputs().get(0));
    List<Expression> values = node.expressions().stream().map(marks::rewritten).toList();
    if (node instanceof PlanNode.Aggregate groups) {
      int keyCount = groups.keys().size();
      return new PlanNode.Aggregate(
          marks.plan,
          values.subList(0, keyCount),
          values.stream().skip(keyCount).map(FunctionCall.class::cast).toList(),
          groups.columns(),
          groups.method());
    }
    ExpressionCompiler compiler = compilers.apply(marks.plan.types());
    List<PlanNode.Project.Item> items = new ArrayList<>();
    for (PlanNode.Project.Item item : ((PlanNode.Project) node).items()) {
      Expression value = values.get(items.size());
      items.add(new PlanNode.Project.Item(item.column(), value, compiler.compile(value)));
    }
    return new PlanNode.Project(marks.plan, items);
  }

  private static boolean applies(List<Expression> expressions, PlanNode input) {
    return expressions.stream().anyMatch(SemiJoins::hasSpilledSet)
        && expressions.stream().allMatch(Effects::isRepeatable)
        && input.types().size() == input.columns().size()
        && !hasTotals(input);
  }

  static boolean hasSpilledSet(Expression expression) {
    return Expressions.any(
        expression, part -> ValueSet.of(part).filter(ValueSet::hasSpilled).isPresent());
  }

  /** The row of totals passes projections, but no semi-join. */
  private static boolean hasTotals(PlanNode node) {
    return node instanceof PlanNode.Totals || node.inputs().stream().anyMatch(SemiJoins::hasTotals);
  }

  /**
   * Tests the conjuncts of a condition in their order, except that those which cannot fail go
   * first.
   *
   * @param rows gives the input with the conjuncts that need no semi-join before them
   */
  private PlanNode filtered(
      PlanNode node,
      Expression condition,
      PlanNode.Filter.Clause clause,
      Function<Optional<Expression>, PlanNode> rows) {
    SafeCalls safe = new SafeCalls(node.types());
    List<Expression> first = new ArrayList<>();
    List<Expression> later = new ArrayList<>();
    for (Expression conjunct : Expressions.operands("and", condition)) {
      boolean early = !hasSpilledSet(conjunct) && (later.isEmpty() || safe.cannotFail(conjunct));
      (early ? first : later).add(conjunct);
    }
    PlanNode plan = rows.apply(Expressions.chain("and", first));
    boolean joins = false;
    for (Expression conjunct : later) {
      Marks marks = new Marks(plan);
      Expression rewritten = marks.rewritten(conjunct);
      joins |= !marks.columns.isEmpty();
      plan = new PlanNode.Filter(marks.plan, rewritten, clause);
    }
    PlanNode marked = plan;
    return joins ? PlanNode.Compute.of(node).withInputs(old -> marked) : node;
  }

  private static PlanNode filter(
      PlanNode input, Optional<Expression> condition, PlanNode.Filter.Clause clause) {
    return condition.isPresent() ? new PlanNode.Filter(input, condition.get(), clause) : input;
  }

  /** The semi-joins that some expressions need over an input. */
  private final class Marks {
    private final Map<Expression, Expression> columns = new HashMap<>();
    private PlanNode plan;

    Marks(PlanNode input) {
      this.plan = input;
    }

    Expression rewritten(Expression expression) {
      return rewritten(expression, true);
    }

    /**
     * A semi-join computes the left side for all rows.
     *
     * @param forAllRows whether the expression is computed for all rows as it is written
     */
    private Expression rewritten(Expression expression, boolean forAllRows) {
      if (!(expression instanceof FunctionCall call)
          || !hasSpilledSet(call)
          || call.name().equals("indexHint")
          || PinnedSettings.isCall(call)) {
        return expression;
      }
      List<Expression> arguments = new ArrayList<>();
      boolean isTest =
          call.arguments().size() == 2 && ValueSet.of(call.arguments().get(1)).isPresent();
      boolean needsFirst =
          isTest || call.arguments().size() == 1 || ShortCircuit.guardsArguments(call.name());
      for (Expression argument : call.arguments()) {
        arguments.add(rewritten(argument, forAllRows && needsFirst && arguments.isEmpty()));
      }
      FunctionCall other =
          new FunctionCall(call.name(), call.parameters(), arguments, call.operator());
      return isTest && (forAllRows || cannotFail(other)) ? marked(other) : other;
    }

    private boolean cannotFail(FunctionCall test) {
      return new SafeCalls(plan.types()).cannotFail(test);
    }

    private Expression marked(FunctionCall test) {
      Map<String, DataType> types = plan.types();
      TypedExpression compiled = compilers.apply(types).compile(test);
      if (!columns.containsKey(test) && ValueSet.spilledIn(compiled).isPresent()) {
        String name = Expressions.free(ColumnNames.of(test), types::containsKey);
        plan =
            new PlanNode.SemiJoin(
                plan, plan.columns(), new OutputColumn(name, compiled.declaredType()), test);
        columns.put(test, Identifier.of(name));
      }
      return columns.getOrDefault(test, test);
    }
  }
}
