package io.coppice.query.standard;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.Aliased;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.Join;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Select;
import io.coppice.language.type.PlainType;
import io.coppice.query.clause.AggregatePlan;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * A translated query whose columns can still be converted and named.
 *
 * @param select has all clauses but the items
 * @param plain whether a further condition on its columns can stand in its WHERE
 */
record BoundQuery(Select select, List<Field> fields, boolean plain) {
  /** The name of a column of a query that is not the outermost. */
  static String inner(int index) {
    return "_c" + (index + 1);
  }

  /** A query of all columns of a source, which are named by {@link #inner}. */
  static BoundQuery of(Binding binding, Select.Source source, List<Field> columns) {
    String alias = binding.fresh("_q");
    return new BoundQuery(Select.of(List.of(), source.as(alias)), references(alias, columns), true);
  }

  static BoundQuery of(Binding binding, Query.Body body, List<Field> columns) {
    return of(binding, new Select.Source.Subquery(body, Optional.empty()), columns);
  }

  /** The columns of an inner query as a query around it reads them. */
  static List<Field> references(String alias, List<Field> columns) {
    return IntStream.range(0, columns.size())
        .mapToObj(
            i ->
                columns
                    .get(i)
                    .with(
                        reference(
                            new Identifier(List.of(alias, inner(i))), columns.get(i).value())))
        .toList();
  }

  private static Value reference(Identifier name, Value column) {
    return Value.of(name, Types.nullable(column.type(), column.nullable()));
  }

  List<Value> values() {
    return fields.stream().map(Field::value).toList();
  }

  /** Whether it aggregates all its rows into one, and keeps that. */
  boolean isOneGroup() {
    return values().stream().anyMatch(one -> AggregatePlan.in(one.sql()))
        && select.groupBy().isEmpty()
        && !select.groupByAll()
        && select.having().isEmpty();
  }

  /** The query for use inside another. */
  Select body(Binding binding) {
    return body(binding, IntStream.range(0, fields.size()).mapToObj(BoundQuery::inner).toList());
  }

  private Select body(Binding binding, List<String> names) {
    List<Expression> items = new ArrayList<>();
    for (Field field : fields) {
      items.add(
          new Aliased(binding.conversions.exact(field.value()).sql(), names.get(items.size())));
    }
    return select.withItems(select.with(), items);
  }

  /** The query with the labels of its columns. A NULL without a type is an INTEGER. */
  Select result(Binding binding) {
    return converted(
            binding,
            (i, value) ->
                value.isNull()
                    ? binding.conversions.to(value, PlainType.INT32)
                    : binding.shown(value))
        .body(binding, fields.stream().map(Field::name).toList());
  }

  BoundQuery wrapped(Binding binding) {
    BoundQuery outer = of(binding, body(binding), fields);
    return new BoundQuery(outer.select.withSettings(select.settings()), outer.fields, true);
  }

  /**
   * The query with a change of each column, by its index. DISTINCT and WITH FILL come before it.
   */
  BoundQuery converted(Binding binding, BiFunction<Integer, Value, Value> change) {
    List<Field> changed =
        IntStream.range(0, fields.size())
            .mapToObj(i -> fields.get(i).with(change.apply(i, fields.get(i).value())))
            .toList();
    boolean same =
        IntStream.range(0, fields.size())
            .allMatch(
                i ->
                    changed.get(i).value().equals(fields.get(i).value())
                        || fields.get(i).value().constant());
    boolean fixed =
        select.distinct()
            || select.groupByAll()
            || select.orderByAll()
            || select.orderBy().stream().anyMatch(one -> one.fill().isPresent());
    return fixed && !same
        ? wrapped(binding).converted(binding, change)
        : new BoundQuery(select, changed, plain);
  }

  /** Whether the query has a row whose columns pass a test. */
  Value hasRow(Binding binding, Function<List<Value>, Value> test) {
    BoundQuery from = plain ? this : wrapped(binding);
    return exists(
        filtered(
            from.body(binding),
            List.of(Literal.IntegerLiteral.of(1)),
            test.apply(from.values()).sql()));
  }

  /** Some items of those rows of a plain SELECT that pass one more condition. */
  static Select filtered(Select all, List<Expression> items, Expression condition) {
    Expression where =
        all.where()
            .<Expression>map(own -> FunctionCall.operator("and", own, condition))
            .orElse(condition);
    return joined(all, all.joins(), Optional.of(where), Optional.empty())
        .withItems(all.with(), items);
  }

  /** This query, which is plain and unordered, with the first row for each value of some keys. */
  BoundQuery firstRowOfEach(List<Value> keys) {
    Select.LimitBy first =
        new Select.LimitBy(
            Literal.IntegerLiteral.of(1), Optional.empty(), keys.stream().map(Value::sql).toList());
    return new BoundQuery(
        joined(select, select.joins(), select.where(), Optional.of(first)), fields, false);
  }

  /** The first table and the settings of a SELECT, with other clauses and no items. */
  static Select joined(
      Select from, List<Join> joins, Optional<Expression> where, Optional<Select.LimitBy> limitBy) {
    return new Select(
        from.with(),
        false,
        List.of(),
        from.from(),
        from.finalRead(),
        from.sample(),
        from.prewhere(),
        where,
        List.of(),
        false,
        false,
        Optional.empty(),
        List.of(),
        false,
        limitBy,
        Optional.empty(),
        Optional.empty(),
        false,
        from.settings(),
        joins,
        Optional.empty(),
        List.of(),
        Optional.empty());
  }

  static Value exists(Select query) {
    return Value.of(new Expression.Subquery(query, true), PlainType.UINT8).as(PlainType.BOOL);
  }

  /** The query with other names for its first columns. */
  BoundQuery renamed(List<String> names) {
    if (names.size() > fields.size()) {
      Refusals.requireCount("a query", fields.size(), names.size());
    }
    List<Field> renamed = new ArrayList<>(fields);
    for (int i = 0; i < names.size(); i++) {
      renamed.set(i, new Field(names.get(i), fields.get(i).value()));
    }
    return new BoundQuery(select, renamed, plain);
  }
}
