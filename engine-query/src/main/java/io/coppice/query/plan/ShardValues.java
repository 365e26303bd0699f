package io.coppice.query.plan;

import io.coppice.expression.compile.Effects;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Literal;
import io.coppice.query.exec.OutputColumn;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The rows of a node that only filters and computes the rows of an exchange. It writes expressions
 * over the node as expressions that the shards compute.
 *
 * @param conditions over the columns of the exchange; this server tests them, in their order
 * @param columns of the node
 * @param values of those columns, over the columns of the exchange
 */
record ShardValues(
    PlanNode.Exchange exchange,
    List<Expression> conditions,
    List<OutputColumn> columns,
    List<Expression> values) {
  /**
   * One for each exchange of a node, which has several under a UNION ALL. Empty if the node does
   * anything else, or if shards group, sort or limit their rows.
   *
   * @param acrossQueries whether an exchange may be that of a subquery
   */
  static Optional<List<ShardValues>> of(PlanNode node, boolean acrossQueries) {
    if (node instanceof PlanNode.Exchange exchange && exchange.givesRows()) {
      return Optional.of(
          List.of(new ShardValues(exchange, List.of(), node.columns(), Passage.identifiers(node))));
    }
    if (node instanceof PlanNode.Subquery subquery
        && (acrossQueries || subquery.input() instanceof PlanNode.Exchange)) {
      return of(subquery.input(), acrossQueries);
    }
    if (node instanceof PlanNode.Union && acrossQueries && !node.inputs().isEmpty()) {
      return all(node.inputs(), input -> of(input, true))
          .map(operands -> operands.stream().flatMap(List::stream).toList())
          .flatMap(parts -> all(parts, part -> part.named(node.columns())));
    }
    return node instanceof PlanNode.Project
            || node instanceof PlanNode.Compute
            || node instanceof PlanNode.Filter
        ? of(node.inputs().get(0), acrossQueries)
            .flatMap(parts -> all(parts, part -> part.then(node)))
        : Optional.empty();
  }

  /** Empty if a column would have to be converted. */
  private Optional<ShardValues> named(List<OutputColumn> others) {
    return IntStream.range(0, others.size())
            .allMatch(i -> others.get(i).type().equals(columns.get(i).type()))
        ? Optional.of(new ShardValues(exchange, conditions, others, values))
        : Optional.empty();
  }

  private Optional<ShardValues> then(PlanNode node) {
    return all(node.expressions(), this::overExchange)
        .map(
            below ->
                node instanceof PlanNode.Filter
                    ? new ShardValues(
                        exchange,
                        Stream.concat(conditions.stream(), below.stream()).toList(),
                        columns,
                        values)
                    : new ShardValues(exchange, conditions, node.columns(), below));
  }

  private Optional<Expression> overExchange(Expression expression) {
    return Effects.isRepeatable(expression)
        ? new Substitution(columns, values, exchange.types())
            .below(expression, expression instanceof Identifier)
        : Optional.empty();
  }

  /**
   * Expressions over the shards' table. Empty if the shards cannot compute one, or if they would
   * leave out an item with a side effect, such as {@code arrayJoin}.
   */
  Optional<List<Expression>> onShards(List<Expression> expressions) {
    List<Expression> effects = exchange.items().stream().filter(Effects::hasSideEffect).toList();
    return all(expressions, one -> overExchange(one).flatMap(this::overTable))
        .filter(sent -> sent.containsAll(effects));
  }

  private Optional<Expression> overTable(Expression value) {
    int column = Passage.identifiers(exchange).indexOf(value);
    if (column >= 0 || value instanceof Literal) {
      return Optional.of(column >= 0 ? exchange.items().get(column) : value);
    }
    // A function could fail for a row that a condition drops here.
    return conditions.isEmpty()
        ? exchange.values().below(value, false).filter(exchange.shards()::canCompute)
        : Optional.empty();
  }

  /**
   * The rows of an exchange of groups that pass the conditions. Empty if a condition needs another
   * column than a key.
   *
   * @param keys over the node; they are the first columns of {@code groups}
   */
  Optional<PlanNode> filtered(PlanNode.Exchange groups, List<Expression> keys) {
    Map<String, Identifier> names = new HashMap<>();
    for (int i = 0; i < keys.size(); i++) {
      if (overExchange(keys.get(i)).orElseThrow() instanceof Identifier column) {
        names.put(column.name(), Identifier.of(groups.columns().get(i).name()));
      }
    }
    if (!names.keySet().containsAll(Needed.columns(conditions, exchange.types()))) {
      return Optional.empty();
    }
    PlanNode rows = groups;
    for (Expression condition : conditions) {
      rows =
          new PlanNode.Filter(
              rows, Expressions.renamed(condition, names), PlanNode.Filter.Clause.WHERE);
    }
    return Optional.of(rows);
  }

  /** Each item changed; empty if one cannot be. */
  static <T, R> Optional<List<R>> all(List<T> items, Function<T, Optional<R>> change) {
    return Optional.of(items.stream().flatMap(one -> change.apply(one).stream()).toList())
        .filter(changed -> changed.size() == items.size());
  }
}
