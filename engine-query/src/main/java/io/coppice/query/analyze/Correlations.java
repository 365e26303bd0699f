package io.coppice.query.analyze;

import io.coppice.expression.compile.Placeholders;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Select;
import io.coppice.language.type.DataType;
import io.coppice.query.context.Context;
import io.coppice.query.plan.PlanNode;
import io.coppice.query.plan.Relation;
import io.coppice.query.unnest.CorrelatedQuery;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Analyses the correlated subqueries of one SELECT. Each becomes a call of the outer values that it
 * uses, which {@link Unnesting} replaces by a join.
 */
final class Correlations {
  private final Context context;
  private final QueryPlanner planner;
  private final Analysis analysis;
  private final NameResolver names;
  private final Map<Use, Expression> calls = new HashMap<>();
  private boolean any;

  /**
   * @param sought the value before IN, if the subquery stands behind that
   */
  record Use(SubqueryScope place, Optional<Expression> sought) {}

  /**
   * The right side of a LATERAL join.
   *
   * @param call a further condition of the join; absent if the side uses nothing of the left one
   */
  record Lateral(Relation rows, Optional<Expression> call) {}

  /**
   * @param names those of the SELECT
   */
  Correlations(Context context, QueryPlanner planner, Analysis analysis, NameResolver names) {
    this.context = context;
    this.planner = planner;
    this.analysis = analysis;
    this.names = names;
  }

  boolean isEmpty() {
    return !any;
  }

  /** The call of a subquery that has been added. */
  Optional<Expression> known(Use use) {
    return Optional.ofNullable(calls.get(use));
  }

  /** Adds a subquery, and returns its call. Behind IN, that says whether it has the value. */
  Expression add(Expression.Subquery subquery, Use use) throws IOException {
    QueryPlanner inner = planner.hiding(use.place().hidden());
    Query.Body body = (Query.Body) subquery.body();
    OuterValues outer = new OuterValues();
    PlanNode plan = inner.inside(outer).analyze(body, analysis);
    use.sought().ifPresent(outer::add);
    Expression call =
        call(
            use.sought().isPresent()
                ? CorrelatedQuery.Kind.IN
                : subquery.exists() ? CorrelatedQuery.Kind.EXISTS : CorrelatedQuery.Kind.VALUE,
            plan,
            outer,
            types -> inner.inside(outer.again(types)).analyze(body, analysis));
    calls.put(use, call);
    return call;
  }

  /** Analyses a subquery in FROM that may use the tables before it. */
  Lateral lateral(Select.Source source) throws IOException {
    OuterValues outer = new OuterValues();
    PlanNode.Subquery rows = (PlanNode.Subquery) planner.inside(outer).relation(source, analysis);
    any = true; // its own subqueries are still calls
    return new Lateral(
        rows,
        outer.values.isEmpty()
            ? Optional.empty()
            : Optional.of(call(CorrelatedQuery.Kind.LATERAL, rows, outer, types -> rows)));
  }

  private Expression call(
      CorrelatedQuery.Kind kind, PlanNode plan, OuterValues outer, CorrelatedQuery.Analyzer again) {
    any = true;
    analysis.useValues();
    CorrelatedQuery query = new CorrelatedQuery(kind, plan, outer.types, again);
    analysis.shared().addCorrelated(outer.subquery, query);
    return Placeholders.call(outer.subquery, query.type(context), outer.values);
  }

  /** The outer names of one subquery. It notes their meaning for a further analysis. */
  private final class OuterValues implements OuterNames {
    private final int subquery = analysis.shared().nextCorrelated();
    private final List<Expression> values = new ArrayList<>();
    private final List<DataType> types = new ArrayList<>();
    private final Map<Map.Entry<Identifier, Boolean>, Expression> answers = new HashMap<>();

    @Override
    public boolean areVariable() {
      return true;
    }

    @Override
    public Optional<Expression> resolve(Identifier identifier, boolean isTable) {
      Optional<Expression> answer =
          names
              .own(identifier, isTable)
              .map(value -> NameResolver.isConstant(value) ? value : placeholder(value));
      answer.ifPresent(value -> answers.put(Map.entry(identifier, isTable), value));
      return answer;
    }

    private Expression placeholder(Expression value) {
      if (!values.contains(value)) {
        add(value);
      }
      int index = values.indexOf(value);
      return Placeholders.value(subquery, index, types.get(index));
    }

    void add(Expression value) {
      types.add(names.typeOfOuterValue(value));
      values.add(value);
    }

    /** The same names, whose values have other types. */
    OuterNames again(List<DataType> others) {
      return new OuterNames() {
        @Override
        public boolean areVariable() {
          return true;
        }

        @Override
        public Optional<Expression> resolve(Identifier identifier, boolean isTable) {
          return Optional.ofNullable(answers.get(Map.entry(identifier, isTable)))
              .map(
                  one ->
                      Placeholders.isValue(one)
                          ? Placeholders.value(
                              subquery,
                              Placeholders.index(one),
                              others.get(Placeholders.index(one)))
                          : one);
        }
      };
    }
  }
}
