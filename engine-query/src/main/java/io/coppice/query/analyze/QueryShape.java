package io.coppice.query.analyze;

import io.coppice.base.bytes.Heap;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Select;
import io.coppice.query.plan.Expressions;
import io.coppice.query.shard.Trees;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * A query apart from the values that its WHERE and PREWHERE clauses compare with. Runs of a
 * prepared statement have one shape, and so have texts that differ only in such values.
 *
 * @param body has the index of each value in its place, as a literal of the same class
 * @param values the different values, in the order of their first use
 */
record QueryShape(Query.Body body, List<Literal> values) {
  private static final Set<String> LOGICAL = Set.of("and", "or", "not");

  private static final Set<String> COMPARISONS =
      Set.of(
          "equals",
          "notEquals",
          "less",
          "lessOrEquals",
          "greater",
          "greaterOrEquals",
          "in",
          "notIn");

  static QueryShape of(Query.Body query) {
    Extraction extraction = new Extraction();
    Query.Body body = extraction.query(query);
    return new QueryShape(body, List.copyOf(extraction.indexes.keySet()));
  }

  /** Whether an expression is a literal, a conversion of one, or a list of these. */
  private static boolean isValue(Expression expression) {
    return expression.bare() instanceof FunctionCall call
        ? (isList(call) || isConversion(call))
            && call.arguments().stream().allMatch(QueryShape::isValue)
        : expression.bare() instanceof Literal;
  }

  private static boolean isList(FunctionCall call) {
    return call.name().equals("tuple") || call.name().equals("array");
  }

  private static boolean isConversion(FunctionCall call) {
    return !call.arguments().isEmpty()
        && (call.name().equalsIgnoreCase("CAST") || call.name().startsWith("to"));
  }

  private static final class Extraction {
    /** An entry of the map, and the literal of its index. */
    private static final int VALUE_BYTES = 200;

    private final Map<Literal, Integer> indexes = new LinkedHashMap<>();

    Query.Body query(Query.Body body) {
      if (body instanceof Query.Union union) {
        return new Query.Union(
            union.operands().stream().map(this::query).toList(), union.operators());
      }
      Select select = (Select) body;
      if (!select.with().isEmpty()) {
        select = select.withItems(select.with().stream().map(this::with).toList(), select.items());
      }
      if (!select.joins().isEmpty()
          || select.from().orElse(null) instanceof Select.Source.Subquery) {
        select = select.withSources(this::source);
      }
      return Trees.withConditions(
          select, select.prewhere().map(this::condition), select.where().map(this::condition));
    }

    private Select.With with(Select.With element) {
      return element instanceof Select.With.Table table
          ? table.withBody(query(table.body()))
          : element;
    }

    private Select.Source source(Select.Source source) {
      return source instanceof Select.Source.Subquery subquery
          ? subquery.withBody(query(subquery.body()))
          : source;
    }

    private Expression condition(Expression condition) {
      if (condition instanceof Expression.Parenthesized
          || condition instanceof FunctionCall logical && LOGICAL.contains(logical.name())) {
        return Expressions.withChildren(condition, this::condition);
      }
      return condition instanceof FunctionCall call
              && COMPARISONS.contains(call.name())
              && call.arguments().size() == 2
              && isValue(call.arguments().get(0)) != isValue(call.arguments().get(1))
          ? Expressions.withChildren(call, side -> isValue(side) ? value(side) : side)
          : condition;
    }

    private Expression value(Expression value) {
      if (value instanceof Literal.IntegerLiteral number) {
        return Literal.IntegerLiteral.of(index(number));
      }
      if (value instanceof Literal.FloatLiteral number) {
        return new Literal.FloatLiteral(index(number));
      }
      if (value instanceof Literal.StringLiteral text) {
        return new Literal.StringLiteral(Integer.toString(index(text)));
      }
      if (value instanceof FunctionCall call && isConversion(call)) {
        // The further arguments give the type.
        List<Expression> arguments = new ArrayList<>(call.arguments());
        arguments.set(0, value(arguments.get(0)));
        return new FunctionCall(call.name(), call.parameters(), arguments, call.operator());
      }
      // Other clauses can use an alias, so its value stays.
      return value instanceof Expression.Aliased
          ? value
          : Expressions.withChildren(value, this::value);
    }

    private int index(Literal value) {
      Heap.taking(VALUE_BYTES);
      return indexes.computeIfAbsent(value, any -> indexes.size());
    }
  }
}
