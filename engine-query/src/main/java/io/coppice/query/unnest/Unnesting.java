package io.coppice.query.unnest;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.compile.Effects;
import io.coppice.expression.compile.Placeholders;
import io.coppice.expression.compile.SafeCalls;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.statement.Join;
import io.coppice.language.type.DataType;
import io.coppice.query.clause.NeededRows;
import io.coppice.query.context.Context;
import io.coppice.query.plan.Expressions;
import io.coppice.query.plan.Guards;
import io.coppice.query.plan.JoinRewrite;
import io.coppice.query.plan.Needed;
import io.coppice.query.plan.PlanNode;
import io.coppice.query.plan.Plans;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Replaces the calls of correlated subqueries in a plan by joins. Each is joined in just below the
 * step that computes it, and runs only for the rows that reach that step. The outermost subquery
 * comes first, so the outer rows of each one depend on nothing else.
 */
public final class Unnesting {
  final Nodes nodes;
  private final IntFunction<CorrelatedQuery> queries;
  private final Keeper keeper;

  /** The results that later steps can use, as long as their columns are there. */
  private final Map<Expression, Result> results = new HashMap<>();

  private int nameCount;

  private record Result(Expression value, Set<String> columns) {}

  /** Lets a plan read the rows of a query more than once. */
  public interface Keeper {
    /** Gives a new read of the same rows for each call. */
    Supplier<PlanNode> keep(PlanNode query);
  }

  /**
   * @param queries gives the subquery of a number
   */
  public Unnesting(Context context, IntFunction<CorrelatedQuery> queries, Keeper keeper) {
    this.nodes = new Nodes(context);
    this.queries = queries;
    this.keeper = keeper;
  }

  /** The error for a column of an outer query that is used where no join can give it. */
  public static EngineException refused(String where) {
    return EngineException.of(
        ErrorCode.NOT_IMPLEMENTED,
        "a correlated subquery is not supported %s; write it as a join",
        where);
  }

  /** Whether a plan has an outer value or the call of a correlated subquery. */
  public static boolean isNeededBy(PlanNode plan) {
    return Plans.has(plan, node -> node.expressions().stream().anyMatch(Placeholders::in));
  }

  Supplier<PlanNode> keep(PlanNode query) {
    return keeper.keep(query);
  }

  /** A plan without calls of subqueries. It must not use the values of a query around it. */
  public PlanNode of(PlanNode plan) throws IOException {
    return of(plan, plan.types().keySet());
  }

  /**
   * @param used the columns of the node that are needed. Others may be missing from the result
   */
  private PlanNode of(PlanNode node, Set<String> used) throws IOException {
    if (!Plans.has(node, one -> one.expressions().stream().anyMatch(Nodes::hasCall))) {
      return node;
    } else if (node instanceof PlanNode.Filter filter) {
      return filtered(filter, used);
    } else if (node instanceof PlanNode.Join join) {
      return joined(join, used);
    } else if (node instanceof PlanNode.Union union) {
      List<PlanNode> inputs = new ArrayList<>();
      for (PlanNode input : union.inputs()) {
        inputs.add(of(input));
      }
      return new PlanNode.Union(inputs, union.columns());
    } else if (node instanceof PlanNode.Aggregate groups
        && groups.input() instanceof PlanNode.GroupingSets sets) {
      // Nothing may stand between the two.
      Step step =
          step(sets.input(), Nodes.both(sets.expressions(), groups.expressions()), Set.of());
      int keyCount = sets.expressions().size();
      return nodes.rebuilt(
          groups,
          nodes.rebuilt(sets, step.rows, step.values.subList(0, keyCount)),
          step.values.subList(keyCount, step.values.size()));
    }
    PlanNode.Unary unary =
        node instanceof PlanNode.Compute all ? only(all, used) : (PlanNode.Unary) node;
    boolean ownColumns =
        node instanceof PlanNode.Project
            || node instanceof PlanNode.Aggregate
            || node instanceof PlanNode.Compute;
    Set<String> passed =
        ownColumns
            ? Set.of()
            : node instanceof PlanNode.Extension ? used : unary.input().types().keySet();
    Step step = step(unary.input(), unary.expressions(), passed);
    return nodes.rebuilt(unary, step.rows, List.copyOf(step.values));
  }

  private static PlanNode.Unary only(PlanNode.Compute all, Set<String> used) {
    List<Integer> places =
        IntStream.range(0, all.columns().size())
            .filter(i -> used.contains(all.columns().get(i).name()))
            .boxed()
            .toList();
    return new PlanNode.Compute(
        all.input(),
        places.stream().map(all.columns()::get).toList(),
        places.stream().map(all.expressions()::get).toList());
  }

  private static Set<String> with(Set<String> used, List<Expression> values, PlanNode input) {
    Set<String> all = new HashSet<>(used);
    all.addAll(Needed.columns(values, input.types()));
    return all;
  }

  private Step step(PlanNode input, List<Expression> values, Set<String> passed)
      throws IOException {
    Step step = new Step(of(input, with(passed, values, input)), values, passed);
    while (step.values.stream().anyMatch(Nodes::hasCall)) {
      step.joinNext(step.values);
    }
    return step;
  }

  /** The conditions that need no subquery leave fewer rows to join, and so does each subquery. */
  private PlanNode filtered(PlanNode.Filter filter, Set<String> used) throws IOException {
    List<Expression> conditions = Expressions.operands("and", filter.condition());
    PlanNode input = beforeLateral(filter.input(), conditions);
    Step step = new Step(of(input, with(used, conditions, input)), conditions, used);
    PlanNode.Filter.Clause clause =
        filter.clause() == PlanNode.Filter.Clause.PREWHERE
            ? PlanNode.Filter.Clause.WHERE
            : filter.clause();
    while (step.values.stream().anyMatch(Nodes::hasCall)) {
      List<Expression> early =
          new Guards(step.rows.types()).take(step.values, one -> !Nodes.hasCall(one), false);
      step.rows = Nodes.filter(step.rows, early, clause);
      step.joinNext(Expressions.chain("and", List.copyOf(step.values)).stream().toList());
    }
    return Nodes.filter(step.rows, step.values, clause);
  }

  /** Tests conditions of WHERE also on the rows for which a LATERAL subquery runs. */
  private PlanNode beforeLateral(PlanNode node, List<Expression> conditions) {
    if (!(node instanceof PlanNode.Join join)
        || join.kind() != Join.Kind.INNER && join.kind() != Join.Kind.LEFT
        || join.strictness() != Join.Strictness.ALL) {
      return node;
    }
    PlanNode left = beforeLateral(join.left(), conditions);
    if (join.conditions().stream().anyMatch(this::isLateral)) {
      Map<String, DataType> types = join.types();
      Set<String> own = left.types().keySet();
      SafeCalls safe = new SafeCalls(types);
      left =
          JoinRewrite.filtered(
              left,
              conditions.stream()
                  .filter(
                      one ->
                          !Nodes.hasCall(one) && Effects.isRepeatable(one) && safe.cannotFail(one))
                  .filter(one -> own.containsAll(Needed.columns(List.of(one), types)))
                  .toList());
    }
    return Nodes.join(join, left, join.right(), join.conditions());
  }

  private boolean isLateral(Expression condition) {
    return Placeholders.isCall(condition)
        && queries.apply(Placeholders.subquery(condition)).kind() == CorrelatedQuery.Kind.LATERAL;
  }

  private PlanNode joined(PlanNode.Join written, Set<String> above) throws IOException {
    Set<String> used = with(above, written.conditions(), written);
    used.addAll(written.filled().values());
    PlanNode.Join join =
        Nodes.join(written, of(written.left(), used), written.right(), written.conditions());
    for (Expression call : written.conditions().stream().filter(this::isLateral).toList()) {
      join =
          new DependentJoin(this, freeName(join), call, join.left(), used, Optional.empty())
              .lateral(
                  join, written.conditions().stream().filter(one -> !one.equals(call)).toList());
      used = with(used, join.conditions(), join);
    }
    Set<String> ofLeft = join.left().types().keySet();
    Set<String> ofRight = join.right().types().keySet();
    Map<String, DataType> types = join.types();
    Step left = new Step(join.left(), join.conditions(), used);
    left.joinAll(call -> ofLeft.containsAll(Needed.columns(List.of(call), types)));
    Step right = new Step(of(join.right(), used), left.values, used);
    right.joinAll(
        call -> ofRight.containsAll(Needed.columns(List.of(call), types)) && !left.occursIn(call));
    join = Nodes.join(join, left.rows, right.rows, List.copyOf(right.values));
    if (join.conditions().stream().noneMatch(Nodes::hasCall)) {
      return join;
    }
    return join.kind() == Join.Kind.INNER && join.strictness() == Join.Strictness.ALL
        ? matching(join.left(), join.right(), join.conditions(), above)
        : byPairs(join, with(used, join.conditions(), join));
  }

  /** The pairs of rows that fulfil conditions with subqueries. */
  private PlanNode matching(PlanNode left, PlanNode right, List<Expression> on, Set<String> used)
      throws IOException {
    PlanNode all = Nodes.join(left, right, Join.Kind.INNER, Join.Strictness.ALL, List.of());
    return of(JoinRewrite.filtered(all, on), used);
  }

  /** An outer join whose subqueries use both sides finds the numbers of its pairs first. */
  private PlanNode byPairs(PlanNode.Join join, Set<String> used) throws IOException {
    if (join.strictness() == Join.Strictness.ASOF
        || join.strictness() != Join.Strictness.ALL && join.kind() != Join.Kind.LEFT) {
      throw refused("with the columns of both sides in the ON of this kind of join");
    }
    String name = freeName(join);
    Supplier<PlanNode> left = numbered(join.left(), name + " left row", used);
    Supplier<PlanNode> right = numbered(join.right(), name + " right row", used);
    Map<String, Expression> numbers = new LinkedHashMap<>();
    numbers.put(name + " left", Identifier.of(name + " left row"));
    numbers.put(name + " right", Identifier.of(name + " right row"));
    PlanNode pairs =
        nodes.computed(
            matching(
                left.get(),
                right.get(),
                join.conditions(),
                Set.of(name + " left row", name + " right row")),
            numbers);
    // A right row without a partner gets the number 0, which no left row has.
    PlanNode partners =
        Nodes.join(
            right.get(),
            pairs,
            Join.Kind.LEFT,
            Join.Strictness.ALL,
            List.of(sameRow(name + " right")));
    return Nodes.join(
        join, left.get(), PlanNode.Compute.of(partners), List.of(sameRow(name + " left")));
  }

  private static Expression sameRow(String side) {
    return FunctionCall.of("equals", Identifier.of(side + " row"), Identifier.of(side));
  }

  private Supplier<PlanNode> numbered(PlanNode rows, String number, Set<String> used) {
    Map<String, Expression> kept = Nodes.kept(rows);
    kept.keySet().retainAll(used);
    kept.put(number, Identifier.of(number));
    return keep(nodes.selected(Nodes.numbered(rows, number), kept));
  }

  /** A name with which no column of some plans begins. */
  private String freeName(PlanNode... plans) {
    String name = "subquery " + ++nameCount;
    Predicate<PlanNode> isTaken =
        node -> node.columns().stream().anyMatch(one -> one.name().startsWith(name));
    return Stream.of(plans).anyMatch(plan -> Plans.has(plan, isTaken)) ? freeName(plans) : name;
  }

  /** The expressions of one step, and its input with the subqueries that are joined so far. */
  private final class Step {
    private final List<Expression> values;

    /** The columns that the step passes on. */
    private final Set<String> passed;

    private PlanNode rows;

    Step(PlanNode rows, List<Expression> values, Set<String> passed) {
      this.rows = rows;
      this.values = new ArrayList<>(values);
      this.passed = passed;
    }

    boolean occursIn(Expression call) {
      return !Needed.columns(List.of(call), rows.types()).isEmpty();
    }

    /** Joins the subqueries of ON that need only this side. */
    void joinAll(Predicate<Expression> fits) throws IOException {
      for (Optional<Expression> call = calls().filter(fits).findFirst();
          call.isPresent();
          call = calls().filter(fits).findFirst()) {
        join(call.get(), Optional.empty(), false);
      }
    }

    /** The calls whose outer values need no other subquery, from left to right. */
    private Stream<Expression> calls() {
      return values.stream().flatMap(Unnesting::innermostCalls).distinct();
    }

    /**
     * Joins a subquery for the rows in which CASE, AND and OR let it be computed.
     *
     * @param users the expressions as they are computed
     */
    void joinNext(List<Expression> users) throws IOException {
      for (Expression call : calls().toList()) {
        Optional<Expression> asked = NeededRows.of(call, users).filter(Effects::isRepeatable);
        if (asked.filter(Nodes::hasCall).isEmpty()) {
          join(call, asked, asked.isEmpty());
          return;
        }
      }
      join(calls().findFirst().orElseThrow(), Optional.empty(), true);
    }

    /**
     * @param lasts whether the result is right in all rows of later steps
     */
    private void join(Expression call, Optional<Expression> asked, boolean lasts)
        throws IOException {
      Result known = results.get(call);
      if (known != null && rows.types().keySet().containsAll(known.columns())) {
        replace(call, known.value());
        return;
      }
      for (Expression value : Placeholders.values(call)) {
        if (!Effects.isRepeatable(value)) {
          // The subquery and the step must see the same random value.
          Map<String, Expression> columns = Nodes.kept(rows);
          String name = freeName(rows) + " argument";
          columns.put(name, value);
          rows = nodes.computed(rows, columns);
          replace(value, Identifier.of(name));
          return;
        }
      }
      CorrelatedQuery query = queries.apply(Placeholders.subquery(call));
      Map<String, DataType> columns = rows.types();
      List<DataType> types =
          Placeholders.values(call).stream().map(one -> nodes.type(one, columns)).toList();
      PlanNode plan = query.take(types);
      DependentJoin join =
          new DependentJoin(
              Unnesting.this, freeName(rows, plan), call, rows, with(passed, values, rows), asked);
      Expression result =
          switch (query.kind()) {
            case VALUE -> join.value(plan);
            case IN -> join.contains(plan, types.get(types.size() - 1));
            default -> join.exists(plan, List.of());
          };
      rows = join.plan();
      if (lasts) {
        results.put(call, new Result(result, Needed.columns(List.of(result), rows.types())));
      }
      replace(call, result);
    }

    private void replace(Expression old, Expression other) {
      values.replaceAll(
          one ->
              Expressions.replace(one, part -> Optional.of(other).filter(any -> part.equals(old))));
    }
  }

  private static Stream<Expression> innermostCalls(Expression expression) {
    return Placeholders.isCall(expression)
            && expression.children().stream().noneMatch(Nodes::hasCall)
        ? Stream.of(expression)
        : expression.children().stream().flatMap(Unnesting::innermostCalls);
  }
}
