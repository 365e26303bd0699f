package io.coppice.query.plan;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.Select;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Adds clauses to the SELECT of an {@link PlanNode.Exchange}. Stateless. */
final class ShardSelects {
  private ShardSelects() {}

  /** A SELECT with a further condition in its WHERE. */
  static Select filtered(Select select, Expression condition) {
    Optional<Expression> where = PlanNode.Filter.both(select.where(), Optional.of(condition));
    return with(select, select.items(), where, select.groupBy(), Tail.of(select));
  }

  /** A SELECT of other items, which is grouped by the first {@code keyCount} of them. */
  static Select computing(Select select, List<Expression> values, int keyCount) {
    List<Expression> items = new ArrayList<>();
    List<Expression> keys = new ArrayList<>();
    for (Expression value : values) {
      String name = PlanNode.Exchange.columnName(items.size());
      items.add(new Expression.Aliased(value, name));
      if (keys.size() < keyCount) {
        keys.add(Identifier.of(name));
      }
    }
    return with(select, items, select.where(), keys, Tail.of(select));
  }

  /**
   * A SELECT that leaves out rows that are not wanted, unless it has such clauses already.
   *
   * @param names the alias of each item
   */
  static Select limited(Select select, List<Expression> names, WantedRows wanted) {
    boolean distinct = !wanted.distinct().isEmpty();
    if (!Tail.of(select).equals(Tail.NONE) || distinct && wanted.distinct().size() < names.size()) {
      return select;
    }
    Optional<Select.LimitBy> by =
        Optional.of(wanted.by().stream().map(names::get).toList())
            .filter(columns -> !columns.isEmpty())
            .map(
                columns ->
                    new Select.LimitBy(
                        Literal.IntegerLiteral.of(wanted.byLimit()), Optional.empty(), columns));
    Optional<Expression> limit =
        wanted.limit() == Long.MAX_VALUE || wanted.withTies() && wanted.order().isEmpty()
            ? Optional.empty()
            : Optional.of(Literal.IntegerLiteral.of(wanted.limit()));
    List<Select.OrderElement> order =
        wanted.order().stream()
            .filter(any -> by.isPresent() || limit.isPresent())
            .map(
                key ->
                    new Select.OrderElement(
                        names.get(key.column()),
                        key.descending(),
                        key.nullsFirst() ? Optional.of(true) : Optional.empty(),
                        Optional.empty()))
            .toList();
    Tail tail = new Tail(distinct, order, by, limit, wanted.withTies() && limit.isPresent());
    return with(select, select.items(), select.where(), select.groupBy(), tail);
  }

  /** The clauses that apply after the items are computed. */
  private record Tail(
      boolean distinct,
      List<Select.OrderElement> order,
      Optional<Select.LimitBy> by,
      Optional<Expression> limit,
      boolean withTies) {
    static final Tail NONE = new Tail(false, List.of(), Optional.empty(), Optional.empty(), false);

    static Tail of(Select select) {
      return new Tail(
          select.distinct(), select.orderBy(), select.limitBy(), select.limit(), select.withTies());
    }
  }

  private static Select with(
      Select select,
      List<Expression> items,
      Optional<Expression> where,
      List<Expression> keys,
      Tail tail) {
    return new Select(
        List.of(),
        tail.distinct,
        items,
        select.from(),
        select.finalRead(),
        select.sample(),
        select.prewhere(),
        where,
        keys,
        false,
        false,
        select.having(),
        tail.order,
        false,
        tail.by,
        tail.limit,
        Optional.empty(),
        tail.withTies,
        Map.of());
  }
}
