package io.coppice.query.standard;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.Aliased;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.Join;
import io.coppice.language.statement.Select;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Binds one SELECT. Aliases and positions are replaced by their expressions, so that no alias hides
 * a column. Used once.
 */
final class SelectBinder {
  /** The tables of its FROM, once it is bound. */
  final Scope scope;

  private final Binding binding;
  private final Select select;
  private final ExpressionBinder expressions;
  private final FromBinder tables;
  private List<Expression> items = List.of();
  private List<Field> fields = List.of();

  /**
   * @param around has the queries of the SELECT's WITH
   */
  SelectBinder(Binding binding, Select select, Scope around) {
    this.binding = binding;
    this.select = select;
    this.scope = around.inner();
    this.expressions = new ExpressionBinder(binding, scope);
    this.tables = new FromBinder(binding, around, scope, expressions);
  }

  BoundQuery bind(List<Select.With> with) {
    StandardStatements.refuseOtherSettings(select.settings());
    Optional<Select.Source> from = select.from().map(tables::source);
    List<Join> joins = select.joins().stream().map(tables::join).toList();
    Join.Table first = null;
    int start = FromBinder.commaBeforeOuterJoin(joins);
    if (start >= 0) {
      // A comma binds less tightly than JOIN, so the tables before it are joined last.
      first = (Join.Table) joins.get(start);
      List<Join> moved = new ArrayList<>(joins.subList(start + 1, joins.size()));
      moved.add(
          new Join.Table(
              Join.Kind.COMMA,
              Optional.empty(),
              false,
              from.orElseThrow(),
              select.finalRead(),
              select.sample(),
              Optional.empty(),
              List.of()));
      moved.addAll(joins.subList(0, start));
      from = Optional.of(first.source());
      joins = moved;
    }
    items = select.items().stream().flatMap(item -> expressions.expand(item).stream()).toList();
    if (items.isEmpty()) {
      throw new EngineException(
          ErrorCode.EMPTY_LIST_OF_COLUMNS_PASSED,
          "the SELECT list matches no column; check its patterns and EXCEPT");
    }
    Stream.of(items, select.where().stream().toList(), select.groupBy())
        .flatMap(List::stream)
        .forEach(expressions::collectAliases);
    Optional<Expression> prewhere = condition(select.prewhere());
    Optional<Expression> where = condition(select.where());

    GroupBinder groups =
        new GroupBinder(
            select,
            key ->
                expressions
                    .groupKey(
                        position(key).map(items::get).orElse(key), GroupBinder.hasSets(select))
                    .sql());
    boolean subtotals = groups.subtotals().isPresent();
    expressions.afterGrouping(
        !groups.keys().isEmpty() && !subtotals && !select.withTotals(), subtotals);
    fields =
        items.stream()
            .map(
                item ->
                    new Field(
                        item instanceof Aliased aliased ? aliased.alias() : expressions.label(item),
                        item(item)))
            .toList();
    Optional<Expression> having = condition(select.having());
    List<Select.NamedWindow> windows =
        select.windows().stream()
            .map(
                one ->
                    new Select.NamedWindow(
                        one.name().toLowerCase(Locale.ROOT), expressions.window(one.window())))
            .toList();
    Optional<Expression> qualify = condition(select.qualify());
    boolean orderByAll =
        select.orderByAll()
            && fields.stream().noneMatch(field -> Conversions.needsSortKey(field.value().type()));
    List<Select.OrderElement> order =
        orderByAll ? select.orderBy() : writtenOrder().flatMap(this::order).toList();
    boolean grouped =
        !groups.keys().isEmpty() || select.groupByAll() || expressions.hasAggregates();
    if (!grouped
        && (having.isPresent() || !select.groupBy().isEmpty() || select.subtotals().isPresent())) {
      // An aggregate function makes one group of all rows.
      Expression always =
          FunctionCall.operator(
              "greaterOrEquals", FunctionCall.of("count"), Literal.IntegerLiteral.of(0));
      having =
          Optional.of(
              having
                  .<Expression>map(own -> FunctionCall.operator("and", own, always))
                  .orElse(always));
      grouped = true;
    }
    Select bound =
        new Select(
            with,
            select.distinct(),
            List.of(),
            from,
            first == null ? select.finalRead() : first.finalRead(),
            first == null ? select.sample() : first.sample(),
            prewhere,
            where,
            groups.keys(),
            select.groupByAll(),
            select.withTotals(),
            having,
            order,
            orderByAll,
            select
                .limitBy()
                .map(
                    by ->
                        new Select.LimitBy(
                            expressions.plain(by.limit()),
                            by.offset().map(expressions::plain),
                            by.by().stream()
                                .map(key -> binding.conversions.grouped(sortKey(key)).sql())
                                .toList())),
            select.limit().map(expressions::plain),
            select.offset().map(expressions::plain),
            select.withTies(),
            select.settings(),
            joins,
            groups.subtotals(),
            windows,
            qualify);
    boolean plain =
        !grouped
            && !expressions.hasWindows()
            && qualify.isEmpty()
            && select.limitBy().isEmpty()
            && select.limit().isEmpty()
            && select.offset().isEmpty()
            && order.stream().allMatch(one -> one.fill().isEmpty());
    return new BoundQuery(bound, fields, plain);
  }

  private Value item(Expression written) {
    Value bound = expressions.bind(written);
    if (select.groupByAll()) {
      binding.containers.forget(bound);
    }
    Value checked = binding.conversions.selected(bound);
    Value item =
        select.distinct() || select.groupByAll() ? binding.conversions.grouped(checked) : checked;
    if (select.groupByAll() && !item.equals(bound)) {
      expressions.changeKey(bound, item);
    }
    return item;
  }

  private Optional<Expression> condition(Optional<Expression> written) {
    return written.map(condition -> expressions.condition(condition).sql());
  }

  /** The index of the item that an integer literal stands for. */
  private Optional<Integer> position(Expression written) {
    if (!(written instanceof Literal.IntegerLiteral number)) {
      return Optional.empty();
    }
    if (number.value().signum() <= 0
        || number.value().compareTo(BigInteger.valueOf(items.size())) > 0) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "the position %s in ORDER BY or a similar clause is not one of the %d columns of"
              + " the SELECT list",
          number.value(),
          items.size());
    }
    return Optional.of(number.value().intValue() - 1);
  }

  /** A plain name means a column of the result before one of a table. */
  private Value sortKey(Expression written) {
    List<Value> named =
        written.bare() instanceof Identifier name && name.parts().size() == 1
            ? Names.matching(fields, Field::name, name.name()).stream()
                .map(Field::value)
                .distinct()
                .toList()
            : List.of();
    if (named.size() > 1) {
      throw EngineException.of(
          ErrorCode.AMBIGUOUS_IDENTIFIER,
          "ORDER BY %s: several columns have that name; use the column's position, or give"
              + " it an alias",
          written.text());
    }
    Value value =
        position(written)
            .map(place -> fields.get(place).value())
            .or(() -> named.stream().findFirst())
            .orElseGet(() -> expressions.bind(written));
    return expressions.key(binding.conversions.exact(value));
  }

  /** The elements of ORDER BY, with a position for each column that ALL stands for. */
  private Stream<Select.OrderElement> writtenOrder() {
    if (!select.orderByAll()) {
      return select.orderBy().stream();
    }
    Optional<Select.OrderElement> all = select.orderBy().stream().findFirst();
    return IntStream.rangeClosed(1, fields.size())
        .mapToObj(
            place ->
                new Select.OrderElement(
                    Literal.IntegerLiteral.of(place),
                    all.filter(Select.OrderElement::descending).isPresent(),
                    all.flatMap(Select.OrderElement::nullsFirst),
                    all.flatMap(Select.OrderElement::collation),
                    Optional.empty()));
  }

  private Stream<Select.OrderElement> order(Select.OrderElement element) {
    if (element.fill().flatMap(Select.Fill::interpolate).isPresent()) {
      throw Refusals.unsupported("INTERPOLATE");
    }
    return binding.containers.sortKeys(sortKey(element.expression())).stream()
        .map(
            key ->
                new Select.OrderElement(
                    expressions.key(key).sql(),
                    element.descending(),
                    element.nullsFirst(),
                    element.collation(),
                    element.fill().map(fill -> fill.withBounds(expressions::plain))));
  }
}
