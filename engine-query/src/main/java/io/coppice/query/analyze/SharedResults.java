package io.coppice.query.analyze;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.rewrite.NameScope;
import io.coppice.language.rewrite.QueryRewriter;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Select;
import io.coppice.parts.expression.Functions;
import io.coppice.parts.function.FunctionDeclaration.Trait;
import io.coppice.query.context.Context;
import io.coppice.query.physical.KeptGroups;
import io.coppice.query.unnest.CorrelatedQuery;
import java.io.IOException;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The results that a query shares with the subqueries in its expressions, at any depth: the values
 * of scalar subqueries, and the groups of a query of WITH that is used more than once. Confined to
 * one thread.
 */
final class SharedResults implements AutoCloseable {
  private final KeptGroups groups = new KeptGroups();

  /** By the identity of the context, because a view or SETTINGS gives a text another meaning. */
  private final Map<Context, Map<Expression, Scalar>> scalars = new IdentityHashMap<>(1);

  /** The queries with a WITH in which the names are not counted yet. */
  private final Set<Query.Body> uncounted = Collections.newSetFromMap(new IdentityHashMap<>(1));

  private final Set<String> repeatedNames = new HashSet<>();
  private final Map<Expression, Expression> drawn = new HashMap<>();
  private final Map<Integer, CorrelatedQuery> correlated = new HashMap<>();
  private int correlatedCount;

  /**
   * The value of a scalar subquery.
   *
   * @param tables the names behind IN in it. The value holds where no outer name hides them
   */
  record Scalar(Expression value, List<Identifier> tables) {}

  /** A number for a correlated subquery that is about to be analysed. */
  int nextCorrelated() {
    return ++correlatedCount;
  }

  void addCorrelated(int number, CorrelatedQuery query) {
    correlated.put(number, query);
  }

  CorrelatedQuery correlated(int number) {
    return correlated.get(number);
  }

  /** The value of each call such as {@code randConstant()}. */
  Map<Expression, Expression> drawn() {
    return drawn;
  }

  KeptGroups groups() {
    return groups;
  }

  /** The values of the scalar subqueries that have run in a context, each with its WITH. */
  Map<Expression, Scalar> scalars(Context context) {
    return scalars.computeIfAbsent(context, any -> new HashMap<>());
  }

  /** Notes a query in which the names of a WITH hold. */
  void addScope(Query.Body query) {
    uncounted.add(query);
  }

  /** Whether a query of WITH may be read more than once. An inner WITH may hide the name. */
  boolean isRepeated(String name) {
    uncounted.forEach(query -> new Uses().query(query, NameScope.of(any -> Optional.empty())));
    uncounted.clear();
    return repeatedNames.contains(name);
  }

  private final class Uses extends QueryRewriter {
    private final Set<String> seen = new HashSet<>();

    @Override
    protected Select.Source source(Select.Source source, NameScope scope) {
      if (source instanceof Select.Source.Table table && table.name().database().isEmpty()) {
        count(table.name().table());
      }
      return super.source(source, scope);
    }

    @Override
    public Expression expression(Expression expression, NameScope scope) {
      if (expression instanceof FunctionCall call
          && call.arguments().size() == 2
          && Functions.has(call.name(), Trait.TAKES_SET)
          && call.arguments().get(1).bare() instanceof Identifier set) {
        count(set.name());
      }
      return super.expression(expression, scope);
    }

    private void count(String name) {
      if (!seen.add(name)) {
        repeatedNames.add(name);
      }
    }
  }

  @Override
  public void close() throws IOException {
    groups.close();
  }
}
