package io.coppice.query.plan;

import io.coppice.expression.compile.Effects;
import io.coppice.expression.compile.SafeCalls;
import io.coppice.expression.vector.DefaultValues;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.Join;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.Values;
import io.coppice.parts.search.TextIndexes;
import io.coppice.query.exec.OutputColumn;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Lets an outer join leave out its rows without a partner, where a later condition drops them all.
 * LEFT and RIGHT become INNER, FULL becomes any of these, and ANY becomes SEMI.
 *
 * @param guards over the columns of the whole tree
 */
record OuterJoins(Planning planning, Guards guards) {
  private static final Set<String> COMPARISONS =
      Set.of("equals", "notEquals", "less", "lessOrEquals", "greater", "greaterOrEquals");
  private static final Set<String> ARITHMETIC = Set.of("plus", "minus", "multiply", "toNullable");

  /** Whether a tree of joins has an outer one. */
  static boolean occurIn(PlanNode node) {
    return node instanceof PlanNode.Join join
        && (join.kind() != Join.Kind.INNER || occurIn(join.left()) || occurIn(join.right()));
  }

  /**
   * A tree with the same rows that fulfil some conditions. A column that only a join has made
   * Nullable may lose that.
   */
  PlanNode narrowed(PlanNode node, List<Expression> above) {
    if (!(node instanceof PlanNode.Join join)
        || !occurIn(join)
        || !join.filled().isEmpty()
        || !Stream.concat(above.stream(), join.conditions().stream())
            .allMatch(Effects::isRepeatable)) {
      return node;
    }
    if (join.strictness() == Join.Strictness.ANY
        && join.kind() == Join.Kind.LEFT
        && rejects(above, join, join.right())) {
      return new PlanNode.Join(
          join.left(),
          join.right(),
          join.kind(),
          Join.Strictness.SEMI,
          join.conditions(),
          Map.of(),
          join.columns());
    }
    if (join.strictness() != Join.Strictness.ALL) {
      return node;
    }
    boolean full = join.kind() == Join.Kind.FULL;
    boolean keepsLeft =
        (full || join.kind() == Join.Kind.LEFT) && !rejects(above, join, join.right());
    boolean keepsRight =
        (full || join.kind() == Join.Kind.RIGHT) && !rejects(above, join, join.left());
    Join.Kind kind =
        keepsLeft
            ? keepsRight ? Join.Kind.FULL : Join.Kind.LEFT
            : keepsRight ? Join.Kind.RIGHT : Join.Kind.INNER;
    if (kind != Join.Kind.INNER) {
      Map<String, DataType> own = (keepsLeft ? join.left() : join.right()).types();
      return kind == join.kind()
          ? node
          : new PlanNode.Join(
              join.left(),
              join.right(),
              kind,
              join.strictness(),
              join.conditions(),
              Map.of(),
              join.columns().stream()
                  .map(
                      one -> new OutputColumn(one.name(), own.getOrDefault(one.name(), one.type())))
                  .toList());
    }
    List<Expression> all = Stream.concat(join.conditions().stream(), above.stream()).toList();
    PlanNode.Join sides =
        PlanNode.Join.inner(narrowed(join.left(), all), narrowed(join.right(), all), List.of());
    return PlanNode.Join.inner(
        sides.left(), sides.right(), widened(join.conditions(), inputTypes(join), sides.types()));
  }

  private static Map<String, DataType> inputTypes(PlanNode.Join join) {
    return PlanNode.Join.inner(join.left(), join.right(), List.of()).types();
  }

  /** Conditions with the same meaning over columns of which some are no longer Nullable. */
  static List<Expression> widened(
      List<Expression> conditions, Map<String, DataType> before, Map<String, DataType> after) {
    return conditions.stream()
        .map(
            one ->
                one instanceof FunctionCall call && COMPARISONS.contains(call.name())
                    ? Expressions.withChildren(
                        one,
                        side -> side instanceof Identifier ? side : widened(side, before, after))
                    : widened(one, before, after))
        .toList();
  }

  static Expression widened(
      Expression value, Map<String, DataType> before, Map<String, DataType> after) {
    return Expressions.replace(
        value,
        part ->
            part instanceof Identifier column
                    && before.containsKey(column.name())
                    && !before.get(column.name()).equals(after.get(column.name()))
                ? Optional.of(FunctionCall.of("toNullable", column))
                : Optional.empty());
  }

  /** Whether the rows in which a side is absent may be left out. */
  private boolean rejects(List<Expression> conditions, PlanNode.Join join, PlanNode side) {
    if (conditions.isEmpty()) {
      return false;
    }
    Map<String, DataType> own = side.types();
    Map<String, DataType> absent = join.types();
    absent.keySet().retainAll(own.keySet());
    boolean retypes = !absent.equals(own);
    // An inner join tests ON for more rows, and a subcolumn such as x.null needs its type.
    return conditions.stream().anyMatch(one -> rejects(one, absent))
        && join.conditions().stream().allMatch(new SafeCalls(inputTypes(join))::cannotFail)
        && conditions.stream().noneMatch(guards::isRiskyKey)
        && !(retypes
            && (Plans.mayHaveTotals(join)
                || conditions.stream()
                    .anyMatch(one -> TextIndexes.searches(one) || hasSubcolumn(one, own))));
  }

  private static boolean hasSubcolumn(Expression condition, Map<String, DataType> columns) {
    return Expressions.any(
        condition,
        part ->
            part instanceof Identifier name
                && !columns.containsKey(name.name())
                && Needed.column(name, columns).isPresent());
  }

  private boolean rejects(Expression condition, Map<String, DataType> absent) {
    Set<String> columns = Needed.columns(List.of(condition), absent);
    if (columns.isEmpty()) {
      return false;
    }
    if (condition instanceof FunctionCall call && call.name().equals("and")) {
      return call.arguments().stream().anyMatch(one -> rejects(one, absent));
    }
    if (condition instanceof FunctionCall call && call.name().equals("or")) {
      return call.arguments().stream().allMatch(one -> rejects(one, absent));
    }
    if (isNull(condition, absent)) {
      return true;
    }
    if (Expressions.any(
            condition, part -> part instanceof Identifier name && !columns.contains(name.name()))
        || TextIndexes.searches(condition)
        || SemiJoins.hasSpilledSet(condition)
        || !new SafeCalls(absent).cannotFail(condition)) {
      return false;
    }
    Map<String, Values> defaults = new HashMap<>();
    columns.forEach(name -> defaults.put(name, DefaultValues.of(absent.get(name)).full(1)));
    boolean rejects = Plans.isFalse(condition, planning.compilers().apply(absent), defaults);
    if (rejects && Expressions.any(condition, Literal.class::isInstance)) {
      planning.usedValues().run();
    }
    return rejects;
  }

  private static boolean isNull(Expression value, Map<String, DataType> absent) {
    if (value instanceof Identifier column) {
      return absent.containsKey(column.name())
          && absent.get(column.name()).withoutLowCardinality().nullable();
    }
    return value instanceof FunctionCall call
        && (COMPARISONS.contains(call.name()) || ARITHMETIC.contains(call.name()))
        && call.arguments().stream().anyMatch(one -> isNull(one, absent));
  }
}
