package io.coppice.query.analyze;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Expression.Subquery;
import io.coppice.language.statement.Select;
import io.coppice.query.clause.AggregatePlan;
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
  private final Context context;
  private final QueryPlanner planner;
  private final Analysis analysis;
  private final Relation scope;
  private final Map<SubqueryScope, CorrelatedSubquery> all = new LinkedHashMap<>();

  /** Counts unfinished subqueries too: one may use the alias of another. */
  private int begun;

  Correlations(Context context, QueryPlanner planner, Analysis analysis, Relation scope) {
    this.context = context;
    this.planner = planner;
    this.analysis = analysis;
    this.scope = scope;
  }

  /** The column of a subquery that has been added. */
  Optional<Expression> known(SubqueryScope place) {
    return Optional.ofNullable(all.get(place)).map(CorrelatedSubquery::column);
  }

  /** Adds a subquery, and returns its column. */
  Expression add(Subquery subquery, SubqueryScope place, NameResolver outer) throws IOException {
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
                      // No column of the subquery has an unpaired surrogate in its name.
                      Identifier standIn = Identifier.of("outer\uD800" + identifier.name());
                      values.put(standIn, value);
                      return standIn;
                    });
    QueryPlanner inner =
        planner
            .hiding(place.hidden())
            .with(select.with())
            .inside(outer.refusing("in FROM or two levels down"));
    CorrelatedSubquery.Body body =
        new SelectAnalyzer(context, inner, select, analysis)
            .correlated(collecting, subquery.exists());
    all.put(place, new CorrelatedSubquery(context, name, body, values, scope.types()));
    return all.get(place).column();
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
