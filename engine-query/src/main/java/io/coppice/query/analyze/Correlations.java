package io.coppice.query.analyze;

import io.coppice.expression.compile.Effects;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Expression.Subquery;
import io.coppice.language.statement.Select;
import io.coppice.query.clause.AggregatePlan;
import io.coppice.query.clause.ArrayExpansions;
import io.coppice.query.clause.WindowAnalyzer;
import io.coppice.query.context.Context;
import io.coppice.query.plan.Expressions;
import io.coppice.query.plan.Needed;
import io.coppice.query.plan.PlanNode;
import io.coppice.query.plan.Relation;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The correlated subqueries of one SELECT. Each becomes a column, which a join adds. */
final class Correlations {
  /** No column of a subquery has an unpaired surrogate in its name. */
  private static final String OUTER = "outer\uD800";

  private final Context context;
  private final QueryPlanner planner;
  private final Analysis analysis;
  private final Relation scope;
  private final Map<Use, CorrelatedSubquery> all = new LinkedHashMap<>();

  /**
   * @param sought the value before IN, if the subquery stands behind that
   */
  record Use(SubqueryScope place, Optional<Expression> sought) {}

  /** Counts unfinished subqueries too: one may use the alias of another. */
  private int begun;

  Correlations(Context context, QueryPlanner planner, Analysis analysis, Relation scope) {
    this.context = context;
    this.planner = planner;
    this.analysis = analysis;
    this.scope = scope;
  }

  /** Whether a resolved name stands for a value of the outer row. */
  static boolean isOuterValue(Expression resolved) {
    return resolved instanceof Identifier column && column.name().startsWith(OUTER);
  }

  /** The column of a subquery that has been added. */
  Optional<Expression> known(Use use) {
    return Optional.ofNullable(all.get(use)).map(CorrelatedSubquery::column);
  }

  /** Adds a subquery, and returns its column. Behind IN, that says whether it has the value. */
  Expression add(Subquery subquery, Use use, NameResolver outer) throws IOException {
    if (!(subquery.body() instanceof Select select)) {
      throw OuterNames.refused("with UNION, INTERSECT or EXCEPT");
    }
    String name =
        Expressions.free(
            "subquery " + ++begun,
            prefix ->
                scope.types().keySet().stream()
                    .anyMatch(
                        column ->
                            (column + " ").startsWith(prefix + " ")
                                || column.startsWith(prefix + ":")));
    analysis.useValues();
    Map<Expression, Expression> values = new LinkedHashMap<>();
    OuterNames collecting =
        (identifier, isTable) ->
            outer
                .own(identifier, isTable)
                .map(
                    value -> {
                      if (AggregatePlan.in(value) || WindowAnalyzer.in(value)) {
                        throw OuterNames.refused("with an aggregate of the outer query");
                      }
                      Identifier standIn = Identifier.of(OUTER + identifier.name());
                      values.put(standIn, value);
                      return standIn;
                    });
    QueryPlanner inner =
        planner
            .hiding(use.place().hidden())
            .with(select.with())
            .inside(outer.refusing("in FROM or two levels down"));
    CorrelatedSubquery.Body body =
        new SelectAnalyzer(context, inner, select, analysis)
            .correlated(collecting, subquery.exists(), use.sought().isPresent());
    if (use.sought().isPresent()) {
      body = seeking(body, use.sought().get(), values);
    }
    all.put(use, new CorrelatedSubquery(context, name, body, values, scope.types()));
    return all.get(use).column();
  }

  /** IN is an EXISTS with one more condition. */
  private static CorrelatedSubquery.Body seeking(
      CorrelatedSubquery.Body body, Expression sought, Map<Expression, Expression> values) {
    Expression item = body.item().orElseThrow();
    if (AggregatePlan.in(item)
        || AggregatePlan.in(sought)
        || WindowAnalyzer.in(sought)
        || ArrayExpansions.in(sought)
        || !Effects.isRepeatable(sought)) {
      throw OuterNames.refused("behind IN with an aggregate, a window or a random value");
    }
    Identifier standIn = Identifier.of("sought\uD800");
    values.put(standIn, sought);
    return new CorrelatedSubquery.Body(
        body.rows(),
        PlanNode.Filter.both(body.where(), Optional.of(FunctionCall.of("equals", item, standIn))),
        Optional.empty(),
        false);
  }

  boolean isEmpty() {
    return all.isEmpty();
  }

  /** Whether an expression uses one of the subqueries. */
  boolean in(Expression expression) {
    return all.values().stream().anyMatch(one -> Expressions.any(expression, one.column()::equals));
  }

  /** The columns of the subqueries that have one value for each group of these keys. */
  List<Expression> determinedBy(List<Expression> keys) {
    return all.values().stream()
        .filter(one -> keys.containsAll(one.outerValues()))
        .<Expression>map(CorrelatedSubquery::column)
        .toList();
  }

  /**
   * The rows with the columns of all subqueries.
   *
   * @param used all that the SELECT computes of them
   */
  PlanNode join(PlanNode rows, List<Expression> used) {
    List<Expression> needed = new ArrayList<>(used);
    all.values().forEach(one -> needed.addAll(one.outerValues()));
    PlanNode plan = rows;
    for (CorrelatedSubquery subquery : all.values()) {
      plan = subquery.join(plan, Needed.columns(needed, plan.types()));
    }
    return plan;
  }
}
