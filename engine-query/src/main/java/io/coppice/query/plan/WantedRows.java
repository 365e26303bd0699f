package io.coppice.query.plan;

import io.coppice.expression.compile.Effects;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.query.exec.SortKey;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The rows of a node that the steps above it use. A part of the node's input may apply the same
 * clauses to its own rows, because a row that they drop there is dropped above too. Columns are
 * known by their numbers.
 *
 * @param distinct the columns of DISTINCT; none without it
 * @param by the columns of LIMIT BY; none without it
 * @param byLimit the rows of each value of those, with the offset
 * @param limit with the offset; {@link Long#MAX_VALUE} for all
 */
record WantedRows(
    List<Integer> distinct,
    List<SortKey> order,
    List<Integer> by,
    long byLimit,
    long limit,
    boolean withTies) {
  static final WantedRows ALL = first(Long.MAX_VALUE, false);

  private static WantedRows first(long limit, boolean withTies) {
    return new WantedRows(List.of(), List.of(), List.of(), 0, limit, withTies);
  }

  /** The rows that are wanted of the input of a node. */
  WantedRows below(PlanNode.Unary node) {
    if (node instanceof PlanNode.Limit step) {
      boolean ties = step.ties().isPresent();
      long taken = isCount() && !withTies && !ties ? Math.min(limit, step.limit()) : step.limit();
      return first(sum(taken, step.offset()), ties);
    }
    if (node instanceof PlanNode.LimitBy step) {
      WantedRows above = isCount() && step.offset() == 0 ? this : ALL;
      long rows = sum(step.limit(), step.offset());
      return new WantedRows(List.of(), List.of(), step.by(), rows, above.limit, above.withTies);
    }
    if (node instanceof PlanNode.Sort sort) {
      WantedRows above = distinct.isEmpty() && order.isEmpty() ? this : ALL;
      return new WantedRows(
          List.of(), sort.keys(), above.by, above.byLimit, above.limit, above.withTies);
    }
    if (node instanceof PlanNode.Distinct step) {
      // With further columns, DISTINCT leaves open which values sort or limit its rows.
      int width = node.columns().size();
      return (distinct.isEmpty() && step.columnCount() == width ? this : ALL)
          .withDistinct(IntStream.range(0, width).boxed().toList());
    }
    if (node.expressions().stream()
        .anyMatch(one -> Effects.dependsOnRowOrder(one) || Effects.hasSideEffect(one))) {
      return ALL;
    }
    if (node instanceof PlanNode.Project project) {
      List<Expression> given = Passage.identifiers(project.input());
      return renumbered(column -> given.indexOf(project.items().get(column).expression()));
    }
    if (node instanceof PlanNode.Filter filter && Effects.isRepeatable(filter.condition())) {
      List<Expression> given = Passage.identifiers(node);
      return Needed.columns(node.expressions(), node.types()).stream()
              .allMatch(name -> distinct.contains(given.indexOf(Identifier.of(name))))
          ? ALL.withDistinct(distinct)
          : ALL;
    }
    return node instanceof PlanNode.Subquery
            || node instanceof PlanNode.Trim
            || node instanceof PlanNode.Fill && isCount()
        ? this
        : ALL;
  }

  /**
   * The same rows by other numbers of the columns; all rows if a column has none.
   *
   * @param numbers gives -1 for none
   */
  WantedRows renumbered(IntUnaryOperator numbers) {
    if (Stream.of(distinct.stream(), order.stream().map(SortKey::column), by.stream())
        .flatMap(columns -> columns)
        .anyMatch(column -> numbers.applyAsInt(column) < 0)) {
      return ALL;
    }
    Map<Integer, SortKey> keys = new LinkedHashMap<>();
    order.stream()
        .map(key -> key.at(numbers.applyAsInt(key.column())))
        .forEach(key -> keys.putIfAbsent(key.column(), key));
    return new WantedRows(
        distinct.stream().map(numbers::applyAsInt).distinct().toList(),
        List.copyOf(keys.values()),
        by.stream().map(numbers::applyAsInt).toList(),
        byLimit,
        limit,
        withTies);
  }

  /** Whether a sort with a limit leaves just these rows. */
  boolean isTopN() {
    return distinct.isEmpty() && by.isEmpty() && !order.isEmpty() && !withTies;
  }

  private boolean isCount() {
    return distinct.isEmpty() && by.isEmpty() && order.isEmpty();
  }

  private WantedRows withDistinct(List<Integer> columns) {
    return new WantedRows(columns, order, by, byLimit, limit, withTies);
  }

  private static long sum(long limit, long offset) {
    return limit > Long.MAX_VALUE - offset ? Long.MAX_VALUE : limit + offset;
  }
}
