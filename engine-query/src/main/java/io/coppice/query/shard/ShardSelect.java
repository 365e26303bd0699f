package io.coppice.query.shard;

import io.coppice.base.check.Check;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.Select;
import io.coppice.query.plan.PlanNode;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * A SELECT for one shard. Its items are named {@code __c1}, {@code __c2} and so on, so that no
 * alias hides a column and no number is taken for a position.
 *
 * @param outputs the expression of each item, all distinct
 */
public record ShardSelect(Select select, List<Expression> outputs) {
  /** The name of the item that has an expression. */
  Identifier column(Expression output) {
    return column(outputs, output);
  }

  private static Identifier column(List<Expression> outputs, Expression output) {
    Check.invariant(outputs.contains(output), "no item for %s", output);
    return Identifier.of(PlanNode.Exchange.columnName(outputs.indexOf(output)));
  }

  /** The rows that pass the query's filters, ungrouped. */
  static ShardSelect filtered(ResolvedSelect query, Select.Source from, List<Expression> wanted) {
    List<Expression> outputs =
        wanted.isEmpty()
            ? List.of(Literal.IntegerLiteral.of(1))
            : wanted.stream().distinct().toList();
    // Without aggregation, HAVING is a filter of rows too.
    Optional<Expression> having = query.having().filter(any -> !query.grouped());
    Tail tail = new Tail(false, having, List.of(), Optional.empty(), Optional.empty());
    return of(query, from, outputs, List.of(), tail);
  }

  /** The query's keys and these aggregates, for each group. */
  static ShardSelect grouped(
      ResolvedSelect query, Select.Source from, Collection<FunctionCall> aggregates) {
    List<Expression> outputs =
        Stream.concat(query.keys().stream(), aggregates.stream()).distinct().toList();
    return of(query, from, outputs, query.keys(), Tail.NONE);
  }

  /**
   * The rows that the query would give on this shard alone, and those that an OFFSET skips.
   *
   * @param sorted whether they are sorted also where no limit needs it
   * @param groupsAreLocal whether no group of LIMIT BY has rows on another shard
   */
  static ShardSelect leading(
      ResolvedSelect query, Select.Source from, boolean sorted, boolean groupsAreLocal) {
    List<Expression> outputs = query.projected();
    UnaryOperator<Expression> named = output -> column(outputs, output);
    Optional<Select.LimitBy> limitBy = Optional.empty();
    Optional<Expression> limit = Optional.empty();
    if (!query.distinctIsAmbiguous()) {
      limitBy =
          groupsAreLocal
              ? query.limitBy(query.byLimit(), query.byOffset(), named)
              : query.limitBy(sum(query.byLimit(), query.byOffset()), 0, named);
      if (groupsAreLocal || query.byOffset() == 0) {
        limit = ResolvedSelect.number(sum(query.limit(), query.offset()), Long.MAX_VALUE);
      }
    }
    boolean ordered = sorted || limit.isPresent() || limitBy.isPresent();
    Tail tail =
        new Tail(
            query.written().distinct(),
            query.having(),
            ordered ? query.sorting(named) : List.of(),
            limitBy,
            limit);
    return of(query, from, outputs, query.keys(), tail);
  }

  private static long sum(long limit, long offset) {
    return limit > Long.MAX_VALUE - offset ? Long.MAX_VALUE : limit + offset;
  }

  /** What is done after grouping. */
  private record Tail(
      boolean distinct,
      Optional<Expression> having,
      List<Select.OrderElement> orderBy,
      Optional<Select.LimitBy> limitBy,
      Optional<Expression> limit) {
    static final Tail NONE =
        new Tail(false, Optional.empty(), List.of(), Optional.empty(), Optional.empty());
  }

  private static ShardSelect of(
      ResolvedSelect query,
      Select.Source from,
      List<Expression> outputs,
      List<Expression> keys,
      Tail tail) {
    List<Expression> items =
        outputs.stream()
            .<Expression>map(one -> new Expression.Aliased(one, column(outputs, one).name()))
            .toList();
    List<Expression> groupBy =
        keys.stream()
            .distinct()
            .map(
                key ->
                    outputs.contains(key)
                        ? column(outputs, key)
                        : key instanceof Literal.IntegerLiteral
                            ? FunctionCall.of("toString", key)
                            : key)
            .toList();
    Select written = query.written();
    Select select =
        new Select(
            List.of(),
            tail.distinct(),
            items,
            Optional.of(from),
            written.finalRead(),
            written.sample(),
            query.prewhere(),
            query.where(),
            groupBy,
            false,
            false,
            tail.having(),
            tail.orderBy(),
            false,
            tail.limitBy(),
            tail.limit(),
            Optional.empty(),
            written.withTies() && tail.limit().isPresent(),
            Map.of());
    return new ShardSelect(select, outputs);
  }
}
