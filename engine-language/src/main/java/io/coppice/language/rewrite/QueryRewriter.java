package io.coppice.language.rewrite;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.Aliased;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.statement.Join;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Select;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * Copies a query, and visits each of its sources and expressions with the names that are bound
 * there. A subclass overrides what it changes, and calls the overridden method to go deeper.
 */
public abstract class QueryRewriter {
  protected QueryRewriter() {}

  /** Rewrites a query. */
  public Query.Body query(Query.Body body, NameScope scope) {
    return body instanceof Query.Union union
        ? union(union, scope, scope)
        : clauses(select((Select) body, scope));
  }

  /** Rewrites an operator between two queries. */
  protected Query.Operator operator(Query.Operator operator, NameScope scope) {
    return operator;
  }

  /** Rewrites what a SELECT has besides its expressions and sources, which are done by then. */
  protected Select clauses(Select select) {
    return select;
  }

  /** Rewrites an item of a SELECT, whose text is also the name of its column. */
  protected Expression item(Expression item, NameScope scope) {
    return expression(item, scope);
  }

  /** Rewrites what FROM or JOIN reads. */
  protected Select.Source source(Select.Source source, NameScope scope) {
    if (source instanceof Select.Source.Subquery subquery) {
      return subquery.withBody(query(subquery.body(), scope));
    }
    return source instanceof Select.Source.Function function
        ? new Select.Source.Function(arguments(function.call(), scope), function.alias())
        : source;
  }

  /** Rewrites an expression. */
  public Expression expression(Expression expression, NameScope scope) {
    if (expression instanceof FunctionCall call) {
      return arguments(call, scope);
    }
    if (expression instanceof Expression.Lambda lambda) {
      return ExpressionRewriter.withChildren(
          lambda, body -> expression(body, scope.withVariables(lambda.parameters())));
    }
    if (expression instanceof Expression.Parenthesized brackets) {
      return new Expression.Parenthesized(expression(brackets.inner(), scope));
    }
    if (expression instanceof Aliased aliased) {
      return aliased(aliased, scope);
    }
    if (expression instanceof Expression.Subquery subquery
        && subquery.body() instanceof Query.Body body) {
      return new Expression.Subquery(query(body, scope), subquery.exists());
    }
    if (expression instanceof Expression.Over over) {
      return new Expression.Over(
          arguments(over.function(), scope),
          over.window().withExpressions(part -> expression(part, scope)));
    }
    if (expression instanceof Expression.Columns columns) {
      return new Expression.Columns(
          columns.qualifier(),
          columns.matching(),
          columns.except(),
          columns.replaced().stream().map(one -> aliased(one, scope)).toList(),
          columns.exceptMatching(),
          columns.applied().stream()
              .map(one -> one instanceof Expression.Lambda ? expression(one, scope) : one)
              .toList());
    }
    return expression;
  }

  /** Rewrites the parameters and arguments of a call. */
  protected final FunctionCall arguments(FunctionCall call, NameScope scope) {
    return new FunctionCall(
        call.name(), all(call.parameters(), scope), all(call.arguments(), scope), call.operator());
  }

  private List<Expression> all(List<Expression> expressions, NameScope scope) {
    List<Expression> all = new ArrayList<>(expressions.size());
    for (Expression expression : expressions) {
      all.add(expression(expression, scope));
    }
    return all;
  }

  private Aliased aliased(Aliased aliased, NameScope scope) {
    return new Aliased(
        expression(aliased.inner(), scope.defining(aliased.alias())), aliased.alias());
  }

  /** The WITH of the first operand holds for the others too. */
  private Query.Union union(Query.Union union, NameScope ofFirst, NameScope ofOthers) {
    Query.Body first = union.operands().get(0);
    NameScope shared =
        first instanceof Select select ? ofOthers.with(select.with(), Map.of()) : ofOthers;
    List<Query.Body> operands = new ArrayList<>(List.of(query(first, ofFirst)));
    for (Query.Body operand : union.operands().subList(1, union.operands().size())) {
      operands.add(query(operand, shared));
    }
    return new Query.Union(
        operands, union.operators().stream().map(one -> operator(one, ofFirst)).toList());
  }

  private Select select(Select select, NameScope outer) {
    NameScope named = outer.with(select.with(), select.settings());
    NameScope scope = named.inside(select);
    UnaryOperator<Expression> change = expression -> expression(expression, scope);
    List<Select.With> with = select.with().stream().map(one -> with(one, named, scope)).toList();
    Optional<Select.Source> from = select.from().map(source -> source(source, named));
    List<Join> joins =
        select.joins().stream()
            .map(
                join ->
                    join instanceof Join.Table table
                        ? table.withSource(
                            source(table.source(), table.source().lateral() ? scope : named))
                        : join)
            .map(join -> join.withExpressions(change))
            .toList();
    return new Select(
        with,
        select.distinct(),
        select.items().stream().map(item -> item(item, scope)).toList(),
        from,
        select.finalRead(),
        select.sample(),
        select.prewhere().map(change),
        select.where().map(change),
        all(select.groupBy(), scope),
        select.groupByAll(),
        select.withTotals(),
        select.having().map(change),
        select.orderBy().stream().map(element -> order(element, scope)).toList(),
        select.orderByAll(),
        select
            .limitBy()
            .map(
                by ->
                    new Select.LimitBy(
                        change.apply(by.limit()), by.offset().map(change), all(by.by(), scope))),
        select.limit().map(change),
        select.offset().map(change),
        select.withTies(),
        select.settings(),
        joins,
        select.subtotals(),
        select.windows().stream()
            .map(one -> new Select.NamedWindow(one.name(), one.window().withExpressions(change)))
            .toList(),
        select.qualify().map(change));
  }

  private Select.With with(Select.With element, NameScope named, NameScope inside) {
    if (element instanceof Select.With.Value value) {
      return new Select.With.Value(
          expression(value.expression(), inside.defining(value.name())), value.name());
    }
    Select.With.Table table = (Select.With.Table) element;
    NameScope others = named.without(table);
    // A recursive query reads itself from its second operand on.
    return table.withBody(
        table.recursive() && table.body() instanceof Query.Union union
            ? union(union, others, named)
            : query(table.body(), others));
  }

  private Select.OrderElement order(Select.OrderElement element, NameScope scope) {
    return new Select.OrderElement(
        expression(element.expression(), scope),
        element.descending(),
        element.nullsFirst(),
        element.collation(),
        element.fill().map(fill -> fill(fill, scope)));
  }

  private Select.Fill fill(Select.Fill fill, NameScope scope) {
    Select.Fill bounds = fill.withBounds(bound -> expression(bound, scope));
    return new Select.Fill(
        bounds.from(),
        bounds.to(),
        bounds.step(),
        bounds.staleness(),
        fill.interpolate()
            .map(
                columns ->
                    columns.stream()
                        .map(one -> new Aliased(expression(one.inner(), scope), one.alias()))
                        .toList()));
  }
}
