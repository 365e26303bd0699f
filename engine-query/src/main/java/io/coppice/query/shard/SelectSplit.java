package io.coppice.query.shard;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.compile.Effects;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.Select;
import io.coppice.parts.aggregate.AggregateFunctions;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.query.plan.Expressions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/**
 * A query as two: one for every shard, and one over the rows of all shards together.
 *
 * <p>This split decides the meaning of the query. A shard joins and filters its rows, and computes
 * the values of each row: the items, or the keys and the arguments of aggregate functions. The
 * optimizer then moves aggregation, DISTINCT and the limits to the shards.
 *
 * @param merge has no FROM; its columns are the items of {@code shard}
 */
public record SelectSplit(Select shard, Select merge) {
  /**
   * Splits a query.
   *
   * @param from what a shard reads
   * @throws EngineException NOT_AN_AGGREGATE
   */
  public static SelectSplit of(ResolvedSelect query, Select.Source from) {
    if (query.grouped()) {
      return byRows(query, from);
    }
    return query.windowed()
        ? byColumns(query, from)
        : sorting(query, ShardSelect.filtered(query, from, query.projected()), true);
  }

  /**
   * Splits a query.
   *
   * @deprecated use {@link #of(ResolvedSelect, Select.Source)}, which suits shards of any version
   */
  @Deprecated
  @SuppressWarnings("InlineMeSuggester")
  public static SelectSplit of(
      ResolvedSelect query, Select.Source from, ExpressionCompiler compiler, boolean classic) {
    return of(query, from);
  }

  /**
   * Splits a query whose groups are not merged, as {@code distributed_group_by_no_merge} asks.
   *
   * @param sortsAll whether ORDER BY and LIMIT apply to the rows of all shards together
   */
  public static SelectSplit withoutMerge(
      ResolvedSelect query, Select.Source from, boolean sortsAll) {
    if (query.windowed()
        || query.written().withTotals()
        || query.written().subtotals().isPresent()) {
      throw new EngineException(
          ErrorCode.NOT_IMPLEMENTED,
          "distributed_group_by_no_merge is not supported with windows, totals or"
              + " subtotals; leave that setting out");
    }
    boolean fills = query.written().orderBy().stream().anyMatch(by -> by.fill().isPresent());
    if (query.distinctIsAmbiguous() || (!sortsAll && (query.offset() > 0 || fills))) {
      throw new EngineException(
          ErrorCode.NOT_IMPLEMENTED,
          "distributed_group_by_no_merge is not supported with this DISTINCT, OFFSET or"
              + " WITH FILL; leave that setting out");
    }
    ShardSelect shard = ShardSelect.leading(query, from, !sortsAll, true);
    if (sortsAll) {
      return sorting(query, shard, false);
    }
    List<Expression> items = query.items().stream().<Expression>map(shard::column).toList();
    return new SelectSplit(
        shard.select(), Trees.withoutSource(Trees.select(List.of(), false, items, from)));
  }

  private static SelectSplit sorting(ResolvedSelect query, ShardSelect shard, boolean limitsBy) {
    return new SelectSplit(
        shard.select(), merge(query, shard::column, List.of(), Optional.empty(), limitsBy));
  }

  /**
   * The shards send the columns of the rows that pass the filters, and the elements of arrays that
   * the filters have joined.
   */
  private static SelectSplit byColumns(ResolvedSelect query, Select.Source from) {
    Set<String> names = new TreeSet<>();
    query.projected().forEach(one -> one.collectNames(names));
    List<Expression> wanted = new ArrayList<>();
    query.projected().forEach(one -> collectColumns(one, names, query, wanted));
    ShardSelect shard = ShardSelect.filtered(query, from, wanted);
    UnaryOperator<Expression> sent =
        one ->
            Trees.replace(
                one,
                part -> wanted.contains(part) ? Optional.of(shard.column(part)) : Optional.empty());
    return new SelectSplit(shard.select(), merge(query, sent, List.of(), Optional.empty(), true));
  }

  private static void collectColumns(
      Expression expression, Set<String> names, ResolvedSelect query, List<Expression> to) {
    if (expression instanceof Identifier column && names.contains(column.name())
        || query.joinedByFilter(expression)) {
      to.add(expression);
    } else {
      expression.children().forEach(child -> collectColumns(child, names, query, to));
    }
  }

  private static SelectSplit byRows(ResolvedSelect query, Select.Source from) {
    List<Expression> wanted = new ArrayList<>(query.keys());
    for (FunctionCall call : query.aggregates()) {
      call.arguments().stream().filter(SelectSplit::varies).forEach(wanted::add);
    }
    ShardSelect shard = ShardSelect.filtered(query, from, wanted);
    Set<String> sent =
        shard.outputs().stream().map(one -> shard.column(one).name()).collect(Collectors.toSet());
    UnaryOperator<Expression> overGroups =
        expression -> {
          Expression rewritten =
              Trees.replace(
                  expression,
                  part ->
                      query.keys().contains(part) && !(part instanceof Literal)
                          ? Optional.of(shard.column(part))
                          : part instanceof FunctionCall call
                                  && AggregateFunctions.known(call.name())
                              ? Optional.of(overColumns(call, shard))
                              : Optional.empty());
          requireOnly(sent, rewritten);
          return rewritten;
        };
    List<Expression> keys = query.keys().stream().<Expression>map(shard::column).toList();
    return new SelectSplit(
        shard.select(), merge(query, overGroups, keys, query.having().map(overGroups), true));
  }

  private static Expression overColumns(FunctionCall call, ShardSelect shard) {
    return new FunctionCall(
        call.name(),
        call.parameters(),
        call.arguments().stream().map(one -> varies(one) ? shard.column(one) : one).toList(),
        false);
  }

  /** Whether an expression can differ between rows or between shards. */
  private static boolean varies(Expression expression) {
    return Trees.hasColumns(expression)
        || !Effects.isRepeatable(expression)
        || Expressions.any(
            expression,
            part -> part instanceof Expression.Subquery || Expressions.joinsArray(part));
  }

  private static void requireOnly(Set<String> sent, Expression expression) {
    Set<String> names = new TreeSet<>();
    expression.collectNames(names);
    names.removeAll(sent);
    if (!names.isEmpty()) {
      throw EngineException.of(
          ErrorCode.NOT_AN_AGGREGATE,
          "column %s is neither in GROUP BY nor in an aggregate function; add it to GROUP"
              + " BY, or wrap it in any()",
          Identifier.of(names.iterator().next()).text());
    }
  }

  private static Select merge(
      ResolvedSelect query,
      UnaryOperator<Expression> change,
      List<Expression> keys,
      Optional<Expression> having,
      boolean limitsBy) {
    UnaryOperator<Expression> notPositional =
        change.andThen(
                one ->
                    one instanceof Literal.IntegerLiteral ? new Expression.Parenthesized(one) : one)
            ::apply;
    return new Select(
        List.of(),
        query.written().distinct(),
        query.items().stream().map(change).toList(),
        Optional.empty(),
        false,
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        keys,
        false,
        query.written().withTotals(),
        having,
        query.orderBy(notPositional),
        false,
        query.limitBy(query.byLimit(), query.byOffset(), notPositional).filter(by -> limitsBy),
        ResolvedSelect.number(query.limit(), Long.MAX_VALUE),
        ResolvedSelect.number(query.offset(), 0),
        query.written().withTies(),
        Map.of(),
        List.of(),
        query.written().subtotals(),
        List.of(),
        query.qualify().map(change));
  }
}
