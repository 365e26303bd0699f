package io.coppice.engine.scan;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.parts.table.TableDefinition;
import java.util.List;
import java.util.stream.Stream;

/**
 * A {@link Filter} as an expression that is true for every row that passes it. Negations are moved
 * to the comparisons first, so it does not matter whether the other rows give false or NULL.
 */
record Condition(Expression expression, Exactness exactness) {
  static final Expression TRUE = Literal.IntegerLiteral.of(1);
  static final Expression FALSE = Literal.IntegerLiteral.of(0);
  static final Condition UNUSED = new Condition(TRUE, Exactness.NONE);

  static Condition exact(Expression expression) {
    return new Condition(expression, Exactness.EXACT);
  }

  Condition widened() {
    return exactness == Exactness.EXACT ? new Condition(expression, Exactness.WIDENED) : this;
  }

  /**
   * Binds a filter to the columns of a table.
   *
   * @throws EngineException THERE_IS_NO_COLUMN; TYPE_MISMATCH for a value of the wrong kind
   */
  static Condition of(Filter filter, TableDefinition table) {
    return of(filter, false, table);
  }

  private static Condition of(Filter filter, boolean negated, TableDefinition table) {
    if (filter instanceof Filter.Not not) {
      return of(not.filter(), !negated, table);
    }
    if (filter instanceof Filter.And and) {
      return joined(!negated, and.filters().stream().map(f -> of(f, negated, table)).toList());
    }
    if (filter instanceof Filter.Or or) {
      return joined(negated, or.filters().stream().map(f -> of(f, negated, table)).toList());
    }
    if (filter instanceof Filter.Comparison c) {
      return new ColumnConditions(table, c.column()).compare(c.operator(), c.value(), negated);
    }
    if (filter instanceof Filter.In in) {
      return new ColumnConditions(table, in.column()).in(in.values(), negated);
    }
    if (filter instanceof Filter.Like like) {
      return new ColumnConditions(table, like.column()).like(like.pattern(), negated);
    }
    if (filter instanceof Filter.IsNull isNull) {
      return new ColumnConditions(table, isNull.column()).isNull(negated);
    }
    Expression condition = ((Filter.Sql) filter).condition();
    return exact(negated ? FunctionCall.of("not", condition) : condition);
  }

  /** The conjunction of conditions if {@code all}, else their disjunction. */
  static Condition joined(boolean all, List<Condition> conditions) {
    List<Expression> used =
        conditions.stream()
            .filter(one -> one.exactness != Exactness.NONE)
            .map(Condition::expression)
            .toList();
    if (used.size() < conditions.size() && (!all || used.isEmpty())) {
      return UNUSED;
    }
    Condition whole = exact(join(all, used));
    return conditions.stream().allMatch(one -> one.exactness == Exactness.EXACT)
        ? whole
        : whole.widened();
  }

  static Expression join(boolean all, List<Expression> expressions) {
    return switch (expressions.size()) {
      case 0 -> all ? TRUE : FALSE;
      case 1 -> expressions.get(0);
      default -> new FunctionCall(all ? "and" : "or", List.of(), expressions, false);
    };
  }

  /** The expressions that must all be true for an expression to be true. */
  static Stream<Expression> conjuncts(Expression expression) {
    if (expression.bare() instanceof FunctionCall call && call.name().equals("and")) {
      return call.arguments().stream().flatMap(Condition::conjuncts);
    }
    return expression.equals(TRUE) ? Stream.empty() : Stream.of(expression);
  }
}
