package io.coppice.query.shard;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.language.statement.Join;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Select;
import io.coppice.language.statement.TableName;
import io.coppice.language.text.Identifiers;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Builds and rewrites the trees of queries. Stateless. */
public final class Trees {
  private Trees() {}

  /** A SELECT with no other clause. */
  public static Select select(
      List<Select.With> with, boolean distinct, List<Expression> items, Select.Source from) {
    return new Select(
        with,
        distinct,
        items,
        Optional.of(from),
        false,
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        List.of(),
        false,
        false,
        Optional.empty(),
        List.of(),
        false,
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        false,
        Map.of());
  }

  /** {@code SELECT * FROM} a table. */
  public static Select all(TableName table) {
    return select(
        List.of(),
        false,
        List.of(new Expression.Asterisk()),
        new Select.Source.Table(table, Optional.empty()));
  }

  /** {@code SELECT *} from a source, with FINAL and SAMPLE. */
  public static Select all(Select.Source from, boolean finalRead, Optional<Select.Sample> sample) {
    return select(List.of(new Expression.Asterisk()), from, finalRead, sample);
  }

  /** A SELECT with no other clause than FINAL and SAMPLE. */
  static Select select(
      List<Expression> items,
      Select.Source from,
      boolean finalRead,
      Optional<Select.Sample> sample) {
    return new Select(
        List.of(),
        false,
        items,
        Optional.of(from),
        finalRead,
        sample,
        Optional.empty(),
        Optional.empty(),
        List.of(),
        false,
        false,
        Optional.empty(),
        List.of(),
        false,
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        false,
        Map.of());
  }

  /** A query after those elements of a WITH whose names occur in it, or in another that does. */
  public static Query.Body after(List<Select.With> elements, Query.Body query) {
    Set<Select.With> used = new HashSet<>();
    Deque<String> texts = new ArrayDeque<>(List.of(query.text(0)));
    while (!texts.isEmpty()) {
      String text = texts.remove();
      for (Select.With element : elements) {
        String word =
            "(?<!\\w)" + Pattern.quote(Identifiers.backQuoteIfNeeded(name(element))) + "(?!\\w)";
        if (Pattern.compile(word).matcher(text).find() && used.add(element)) {
          texts.add(
              element instanceof Select.With.Table table
                  ? table.body().text(0)
                  : ((Select.With.Value) element).expression().text());
        }
      }
    }
    return used.isEmpty()
        ? query
        : select(
            elements.stream().filter(used::contains).toList(),
            false,
            List.of(new Expression.Asterisk()),
            new Select.Source.Subquery(query, Optional.empty()));
  }

  static String name(Select.With element) {
    return element instanceof Select.With.Table table
        ? table.name()
        : ((Select.With.Value) element).name();
  }

  /** An expression in which the outermost parts that have a replacement are replaced. */
  public static Expression replace(
      Expression expression, Function<Expression, Optional<Expression>> replacement) {
    return ExpressionRewriter.replace(expression, replacement);
  }

  /** A SELECT with other expressions in its clauses; WITH, FROM and the limits stay. */
  public static Select withExpressions(Select select, UnaryOperator<Expression> change) {
    return withExpressions(select, select.orderBy(), change);
  }

  private static Select withExpressions(
      Select select, List<Select.OrderElement> order, UnaryOperator<Expression> change) {
    return new Select(
        select.with(),
        select.distinct(),
        select.items().stream().map(change).toList(),
        select.from(),
        select.finalRead(),
        select.sample(),
        select.prewhere().map(change),
        select.where().map(change),
        select.groupBy().stream().map(change).toList(),
        select.groupByAll(),
        select.withTotals(),
        select.having().map(change),
        order.stream().map(by -> with(by, change.apply(by.expression()))).toList(),
        select.orderByAll(),
        select
            .limitBy()
            .map(
                by ->
                    new Select.LimitBy(
                        by.limit(), by.offset(), by.by().stream().map(change).toList())),
        select.limit(),
        select.offset(),
        select.withTies(),
        select.settings(),
        select.joins().stream().map(join -> join.withExpressions(change)).toList(),
        select.subtotals(),
        select.windows().stream()
            .map(one -> new Select.NamedWindow(one.name(), one.window().withExpressions(change)))
            .toList(),
        select.qualify().map(change));
  }

  /** A SELECT with other expressions for the bounds and steps of WITH FILL. */
  public static Select withFillBounds(Select select, UnaryOperator<Expression> change) {
    List<Select.OrderElement> order =
        select.orderBy().stream()
            .map(by -> by.withFill(by.fill().map(fill -> fill.withBounds(change))))
            .toList();
    return withExpressions(select, order, UnaryOperator.identity());
  }

  /** A SELECT that reads something else. */
  static Select withSource(Select select, List<Select.With> with, Optional<Select.Source> from) {
    return withSource(select, with, from, true, select.joins());
  }

  /** A SELECT whose WITH begins with the values of another. */
  public static Select withValuesOf(List<Select.With> other, Select select) {
    List<Select.With> all =
        Stream.concat(
                other.stream().filter(Select.With.Value.class::isInstance), select.with().stream())
            .toList();
    return withSource(select, all, select.from());
  }

  /** A SELECT with other joins. */
  public static Select withJoins(Select select, List<Join> joins) {
    return withSource(select, select.with(), select.from(), true, joins);
  }

  /** The same SELECT with another PREWHERE and WHERE. */
  public static Select withConditions(
      Select select, Optional<Expression> prewhere, Optional<Expression> where) {
    return with(select, select.with(), select.from(), true, select.joins(), prewhere, where);
  }

  /** A SELECT of some expressions from a table, and nothing else. */
  public static Select of(List<Expression> items, TableName table) {
    return select(items, new Select.Source.Table(table, Optional.empty()), false, Optional.empty());
  }

  /** A SELECT without FROM, FINAL and SAMPLE, for a source that the planner is handed. */
  public static Select withoutSource(Select select) {
    return withSource(select, select.with(), Optional.empty(), false, select.joins());
  }

  private static Select withSource(
      Select select,
      List<Select.With> with,
      Optional<Select.Source> from,
      boolean modifiers,
      List<Join> joins) {
    return with(select, with, from, modifiers, joins, select.prewhere(), select.where());
  }

  private static Select with(
      Select select,
      List<Select.With> with,
      Optional<Select.Source> from,
      boolean modifiers,
      List<Join> joins,
      Optional<Expression> prewhere,
      Optional<Expression> where) {
    return new Select(
        with,
        select.distinct(),
        select.items(),
        from,
        select.finalRead() && modifiers,
        select.sample().filter(sample -> modifiers),
        prewhere,
        where,
        select.groupBy(),
        select.groupByAll(),
        select.withTotals(),
        select.having(),
        select.orderBy(),
        select.orderByAll(),
        select.limitBy(),
        select.limit(),
        select.offset(),
        select.withTies(),
        select.settings(),
        joins,
        select.subtotals(),
        select.windows(),
        select.qualify());
  }

  static Select.OrderElement with(Select.OrderElement element, Expression other) {
    return new Select.OrderElement(
        other, element.descending(), element.nullsFirst(), element.collation(), element.fill());
  }

  /** Whether an expression names a column. */
  public static boolean hasColumns(Expression expression) {
    Set<String> names = new HashSet<>();
    expression.collectNames(names);
    return !names.isEmpty();
  }

  /**
   * A resolved expression that has the same type and reads no table: its IN subqueries are empty.
   */
  public static Expression withEmptySets(Expression expression) {
    return replace(
        expression,
        part ->
            part instanceof Expression.Subquery
                ? Optional.of(FunctionCall.of("tuple"))
                : Optional.empty());
  }

  /** The same SELECT from a source that has no FINAL and no SAMPLE. */
  public static Select withFrom(Select select, Select.Source from) {
    return withSource(select, select.with(), Optional.of(from), false, select.joins());
  }

  /** A SELECT without its LIMIT and OFFSET. */
  public static Select withoutLimit(Select select) {
    return new Select(
        select.with(),
        select.distinct(),
        select.items(),
        select.from(),
        select.finalRead(),
        select.sample(),
        select.prewhere(),
        select.where(),
        select.groupBy(),
        select.groupByAll(),
        select.withTotals(),
        select.having(),
        select.orderBy(),
        select.orderByAll(),
        select.limitBy(),
        Optional.empty(),
        Optional.empty(),
        false,
        select.settings(),
        select.joins(),
        select.subtotals(),
        select.windows(),
        select.qualify());
  }
}
