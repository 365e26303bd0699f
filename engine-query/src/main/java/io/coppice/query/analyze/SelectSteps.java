package io.coppice.query.analyze;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.compile.Effects;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.statement.Select;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.query.clause.AggregatePlan;
import io.coppice.query.clause.AggregateRewrites;
import io.coppice.query.clause.ArrayExpansions;
import io.coppice.query.clause.KeyTypes;
import io.coppice.query.clause.RandomColumns;
import io.coppice.query.clause.SelectClauses;
import io.coppice.query.clause.SubtotalsAnalyzer;
import io.coppice.query.clause.WindowAnalyzer;
import io.coppice.query.context.Context;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.plan.Expressions;
import io.coppice.query.plan.PlanNode;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Plans a SELECT from WHERE to QUALIFY. Each step rewrites the clauses over its own columns. A call
 * of {@code arrayJoin} is made just before the first step that needs it. Used once.
 */
final class SelectSteps {
  private final Context context;
  private final Select select;
  private ArrayExpansions steps;
  private SelectClauses clauses;
  private RandomColumns random;

  SelectSteps(
      Context context, Select select, PlanNode rows, SelectClauses clauses, RandomColumns random) {
    this.random = random;
    this.context = context;
    this.select = select;
    this.steps = new ArrayExpansions(context, rows);
    this.clauses = clauses;
  }

  /** The clauses over the columns of the last step. */
  SelectClauses clauses() {
    return clauses;
  }

  /** The plan with the steps so far. */
  PlanNode plan() {
    return steps.plan();
  }

  void where(Optional<Expression> condition, List<Expression> keys) {
    List<Expression> later = Stream.concat(keys.stream(), clauses.all().stream()).toList();
    share(condition.stream().toList(), later);
    shareWithArrays(condition.stream().toList());
    filter(condition, PlanNode.Filter.Clause.WHERE);
  }

  /** Makes columns of the random values that both groups of expressions use. */
  private void share(List<Expression> first, List<Expression> later) {
    Set<Expression> calls = RandomColumns.calls(first);
    calls.retainAll(RandomColumns.calls(later));
    steps.then(input -> random.add(context, input, calls, first));
  }

  /** Makes columns of the random values that are used both inside and outside an arrayJoin. */
  private void shareWithArrays(List<Expression> expressions) {
    if (expressions.stream().noneMatch(ArrayExpansions::in)) {
      return;
    }
    List<Expression> inside = new ArrayList<>();
    List<Expression> outside = new ArrayList<>();
    for (Expression expression : expressions) {
      outside.add(
          Expressions.replace(
              expression,
              part -> {
                if (!Expressions.joinsArray(part)) {
                  return Optional.empty();
                }
                inside.add(part);
                return Optional.of(new Literal.NullLiteral());
              }));
    }
    share(inside, outside);
  }

  private void filter(Optional<Expression> condition, PlanNode.Filter.Clause clause) {
    Optional<Expression> lifted = condition.map(random::known).map(steps::lift);
    steps.then(input -> SelectAnalyzer.filter(input, lifted, clause));
  }

  /** Each grouping set sees the rows again, and must see the same random values and row numbers. */
  private PlanNode withArgumentsComputedOnce(PlanNode input) {
    Set<FunctionCall> calls = new LinkedHashSet<>();
    clauses.all().forEach(expression -> AggregatePlan.collectAggregates(expression, calls));
    Set<Expression> arguments = new LinkedHashSet<>();
    calls.forEach(call -> arguments.addAll(call.arguments()));
    arguments.removeIf(Effects::isRepeatable);
    RandomColumns once = new RandomColumns();
    PlanNode rows = once.add(context, input, arguments);
    clauses =
        clauses.map(
            one ->
                Expressions.replace(
                    one, part -> Optional.of(part).filter(calls::contains).map(once::known)));
    return rows;
  }

  /** Adds the aggregation, with its subtotals and totals. */
  void group(List<Expression> written) {
    share(written, clauses.all());
    Set<FunctionCall> aggregates = new LinkedHashSet<>();
    clauses.all().forEach(expression -> AggregatePlan.collectAggregates(expression, aggregates));
    shareWithArrays(Stream.concat(written.stream(), aggregates.stream()).toList());
    clauses =
        clauses.map(
            one ->
                Expressions.replace(
                    one,
                    part ->
                        written.contains(part)
                                || (part instanceof FunctionCall call
                                    && AggregatePlan.aggregates(call))
                            ? Optional.of(random.known(part))
                            : Optional.empty()));
    List<Expression> lifted = written.stream().map(random::known).map(steps::lift).toList();
    random = new RandomColumns(); // groups get values of their own

    clauses =
        clauses
            .map(
                one ->
                    steps.liftWithin(
                        one,
                        part ->
                            part instanceof FunctionCall call && AggregatePlan.aggregates(call)))
            .map(steps::known);
    PlanNode input = steps.plan();
    List<Expression> keys;
    Optional<Expression> counted = Optional.empty();
    if (select.subtotals().isPresent()) {
      refuseTotals(
          select.subtotals().get().kind() == Select.Subtotals.Kind.GROUPING_SETS, "GROUPING SETS");
      refuseTotals(clauses.having().isPresent(), "both subtotals and HAVING");
      SubtotalsAnalyzer sets =
          new SubtotalsAnalyzer(
              context, withArgumentsComputedOnce(input), lifted, select.subtotals().get());
      input = sets.plan();
      keys = sets.keys();
      clauses = clauses.map(sets::rewrite);
      counted = Optional.of(sets.inFirstSet());
    } else {
      AggregateRewrites cheaper = new AggregateRewrites(context.compiler(input.types()));
      List<Expression> independent = cheaper.independent(lifted);
      keys = select.withTotals() ? keysOfTotals(lifted) : independent;
      clauses = clauses.map(one -> cheaper.sums(SubtotalsAnalyzer.withoutSets(one, lifted)));
      // No rule replaces an aggregation over this node, whose states the totals need.
      input = select.withTotals() ? PlanNode.Compute.of(input) : input;
    }
    AggregatePlan groups = new AggregatePlan(context, input.types(), keys);
    ExpressionCompiler compiler = context.compiler(input.types());
    for (Expression key : keys) {
      KeyTypes.grouped(context, key, compiler.typeOf(key));
    }
    Set<FunctionCall> calls = new LinkedHashSet<>();
    clauses.all().forEach(expression -> AggregatePlan.collectAggregates(expression, calls));
    clauses = clauses.map(groups::rewrite);
    List<OutputColumn> columns = new ArrayList<>();
    groups.types().forEach((name, type) -> columns.add(new OutputColumn(name, type)));
    PlanNode plan =
        new PlanNode.Aggregate(
            input, keys, List.copyOf(calls), List.copyOf(columns), PlanNode.Aggregate.Method.ROWS);
    if (select.withTotals()) {
      refuseTotals(
          clauses.all().stream().anyMatch(ArrayExpansions::in), "arrayJoin over the groups");
      clauses.having().ifPresent(having -> WindowAnalyzer.refuse(having, "HAVING"));
      plan =
          new PlanNode.Totals(
              plan,
              counted.map(groups::rewrite).or(() -> clauses.having().filter(one -> afterHaving())));
    }
    steps = new ArrayExpansions(context, plan);
  }

  /**
   * In the row of totals each key has its default value, also one that is computed from another. A
   * literal keeps its value, so the rows are grouped by something else that is constant.
   */
  private static List<Expression> keysOfTotals(List<Expression> keys) {
    return keys.stream()
        .map(key -> key instanceof Literal ? FunctionCall.of("isNull", key) : key)
        .distinct()
        .toList();
  }

  /**
   * Whether the totals leave out the groups that fail HAVING. Other modes differ in overflows only.
   */
  private boolean afterHaving() {
    return !QueryKeys.TOTALS_MODE.in(context.settings()).equals("before_having");
  }

  private void refuseTotals(boolean asked, String with) {
    if (asked && select.withTotals()) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "WITH TOTALS is not supported with %s; compute the totals in a separate query",
          with);
    }
  }

  /** Adds HAVING, the windows and QUALIFY; returns the plan. */
  PlanNode finish() {
    clauses.having().ifPresent(having -> WindowAnalyzer.refuse(having, "HAVING"));
    List<Expression> results =
        Stream.of(clauses.items(), clauses.order(), clauses.limitBy())
            .flatMap(List::stream)
            .toList();
    boolean windowed = clauses.all().stream().anyMatch(WindowAnalyzer::in);
    share(
        windowed
            ? clauses.all()
            : Stream.concat(clauses.having().stream(), clauses.qualify().stream()).toList(),
        windowed ? clauses.all() : results);
    clauses = clauses.map(random::known);
    filter(clauses.having(), PlanNode.Filter.Clause.HAVING);
    if (windowed) {
      clauses = clauses.map(one -> steps.liftWithin(one, Expression.Over.class::isInstance));
      WindowAnalyzer windows = new WindowAnalyzer(context, steps.plan(), clauses.all());
      steps.then(input -> windows.plan());
      clauses = clauses.map(windows::rewrite);
    }
    filter(clauses.qualify(), PlanNode.Filter.Clause.QUALIFY);
    shareWithArrays(clauses.map(steps::known).all());
    clauses = clauses.map(one -> steps.lift(random.known(steps.known(one))));
    return steps.plan();
  }
}
