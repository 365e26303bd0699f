package io.coppice.query.plan;

import io.coppice.expression.compile.Effects;
import io.coppice.expression.compile.Hints;
import io.coppice.expression.compile.SafeCalls;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.language.statement.Join;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.query.cost.TableStatistics;
import io.coppice.query.cost.ValueSpread;
import io.coppice.query.exec.OutputColumn;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/**
 * Estimates how many rows a node gives, from the {@link TableStatistics} of its tables. Without
 * those it goes by the sizes of tables and the forms of conditions. NaN stands for unknown. Only
 * what is asked for is sampled. Confined to one thread.
 */
public final class Estimates {
  private static final double ROWS_OF_GROUP = 10;

  /** What the conditions of a join imply for each side has mostly been tested before. */
  private static final double MIN_SHARE_OF_PAIRS = 0.2;

  /** So many grouping sets stand for all. */
  private static final int MAX_SETS = 16;

  private final Map<PlanNode, Double> rows = new IdentityHashMap<>();
  private final Map<PlanNode, Optional<Table>> tables = new IdentityHashMap<>();
  private final Map<PlanNode, Set<String>> names = new IdentityHashMap<>();
  private final Map<PlanNode, Map<String, Optional<ValueSpread>>> domains = new IdentityHashMap<>();

  /** A read and the filters over it: those that the sample answers, and the others. */
  private record Table(
      TableStatistics statistics,
      Source source,
      Optional<Expression> sampled,
      List<Expression> guessed) {}

  /** A value of each side of a join, which must be equal. */
  record Key(Expression left, Expression right) {}

  /** The rows of the largest table below a node. It reads nothing. */
  public static double largestTable(PlanNode node) {
    if (node instanceof PlanNode.Read read) {
      OptionalLong all = read.source().estimatedRows();
      return all.isPresent() ? (double) all.getAsLong() : Double.NaN;
    }
    double largest =
        node instanceof PlanNode.Opaque || node instanceof PlanNode.Exchange ? Double.NaN : 0;
    for (PlanNode input : node.inputs()) {
      largest = Math.max(largest, largestTable(input));
    }
    return largest;
  }

  /** A rough size of a node without its filters. It reads nothing. */
  static double unfiltered(PlanNode node) {
    if (node instanceof PlanNode.Union union) {
      return union.inputs().stream().mapToDouble(Estimates::unfiltered).sum();
    }
    if (node instanceof PlanNode.Join join) {
      double left = unfiltered(join.left());
      double right = unfiltered(join.right());
      return join.conditions().isEmpty()
          ? left * right
          : switch (join.kind()) {
            case LEFT -> left;
            case RIGHT -> right;
            default -> Double.isNaN(right) ? left : Math.max(left, right);
          };
    }
    if (node instanceof PlanNode.Aggregate groups) {
      return groups.keys().isEmpty() ? 1 : unfiltered(groups.input()) / ROWS_OF_GROUP;
    }
    return node instanceof PlanNode.Unary unary
        ? limited(node, unfiltered(unary.input()))
        : largestTable(node);
  }

  private static double limited(PlanNode node, double input) {
    long limit =
        node instanceof PlanNode.Limit step
            ? step.limit()
            : node instanceof PlanNode.Sort sort
                ? sort.limit()
                : node instanceof PlanNode.Read read && read.order().isPresent()
                    ? read.order().get().limit()
                    : Long.MAX_VALUE;
    return limit == Long.MAX_VALUE || input < limit ? input : (double) limit;
  }

  /** Whether all tables below a node have statistics. */
  public static boolean areSampled(PlanNode node) {
    return !Plans.has(
        node,
        one ->
            one instanceof PlanNode.Read read
                ? read.source().statistics().isEmpty()
                : one instanceof PlanNode.Opaque || one instanceof PlanNode.Exchange);
  }

  /** The rows of a node, before the keys of a join above it filter them. */
  public double rows(PlanNode node) {
    if (!rows.containsKey(node)) {
      rows.put(node, limited(node, estimate(node)));
    }
    return rows.get(node);
  }

  private double estimate(PlanNode node) {
    Optional<Table> table = table(node);
    if (table.isPresent()) {
      return largestTable(node)
          * guessed(table.get().guessed())
          * table
              .get()
              .sampled()
              .map(
                  all -> table.get().statistics().share(all).orElseGet(() -> GuessedShares.of(all)))
              .orElse(1.0);
    }
    if (node instanceof PlanNode.Read read) {
      return largestTable(node) * guessed(read.condition().stream().toList());
    }
    if (node instanceof PlanNode.Union union) {
      return union.inputs().stream().mapToDouble(this::rows).sum();
    }
    if (node instanceof PlanNode.Join join) {
      return joined(join);
    }
    if (node instanceof PlanNode.Aggregate groups) {
      return groups(groups.input(), groups.keys());
    }
    if (node instanceof PlanNode.Distinct distinct) {
      return groups(distinct.input(), Passage.identifiers(node).subList(0, distinct.columnCount()));
    }
    if (node instanceof PlanNode.GroupingSets sets) {
      return rows(sets.input()) * sets.sets().size();
    }
    return node instanceof PlanNode.Unary unary
        ? rows(unary.input()) * (node instanceof PlanNode.Filter ? guessed(node.expressions()) : 1)
        : Double.NaN;
  }

  private static double guessed(List<Expression> conditions) {
    double share = 1;
    for (Expression condition : conditions) {
      share *=
          ExpressionRewriter.any(condition, Identifier.class::isInstance)
              ? GuessedShares.of(condition)
              : Plans.isFalse(condition, ExpressionCompiler.of(Map.of())) ? 0 : 1;
    }
    return share;
  }

  private Optional<Table> table(PlanNode node) {
    return tables.computeIfAbsent(node, Estimates::asTable);
  }

  private static Optional<Table> asTable(PlanNode top) {
    List<Expression> conditions = new ArrayList<>();
    PlanNode node = top;
    for (; node instanceof PlanNode.Filter filter; node = filter.input()) {
      conditions.addAll(0, Expressions.operands("and", filter.condition()));
    }
    if (!(node instanceof PlanNode.Read read) || read.source().statistics().isEmpty()) {
      return Optional.empty();
    }
    read.condition().ifPresent(all -> conditions.addAll(0, Expressions.operands("and", all)));
    SafeCalls safe = new SafeCalls(read.source().types()).ignoringOverflow();
    List<Expression> sampled = new ArrayList<>();
    List<Expression> guessed = new ArrayList<>();
    for (Expression condition : conditions) {
      Expression test = Hints.prefiltered(condition).orElse(condition);
      boolean harmless =
          !Hints.isHint(test)
              && Expressions.any(test, Identifier.class::isInstance)
              && Effects.isRepeatable(test)
              && !SemiJoins.hasSpilledSet(test)
              && safe.cannotFail(test);
      (harmless ? sampled : guessed).add(test);
    }
    return Optional.of(
        new Table(
            read.source().statistics().get(),
            read.source(),
            Expressions.chain("and", sampled),
            guessed));
  }

  private double joined(PlanNode.Join join) {
    double left = rows(join.left());
    double right = rows(join.right());
    List<Key> keys = new ArrayList<>();
    List<Expression> others = new ArrayList<>();
    for (Expression condition : join.conditions()) {
      key(condition, join.left(), join.right())
          .ifPresentOrElse(keys::add, () -> others.add(condition));
    }
    double pairs =
        pairs(join.left(), join.right(), keys) * Math.max(MIN_SHARE_OF_PAIRS, guessed(others));
    double kept =
        switch (join.kind()) {
          case RIGHT -> right;
          case FULL -> Math.max(left, right);
          default -> left;
        };
    if (Double.isNaN(pairs)) {
      return keys.isEmpty() ? pairs : kept;
    }
    boolean inner = join.kind() == Join.Kind.INNER;
    if (join.strictness() == Join.Strictness.ALL) {
      return inner ? pairs : Math.max(pairs, kept);
    }
    return inner || join.strictness() == Join.Strictness.SEMI ? Math.min(pairs, kept) : kept;
  }

  /** A condition as an equality of two sides. */
  Optional<Key> key(Expression condition, PlanNode left, PlanNode right) {
    if (Guards.unwrapped(condition).orElse(condition) instanceof FunctionCall call
        && call.arguments().size() == 2
        && (call.name().equals("equals") || call.name().equals("isNotDistinctFrom"))) {
      for (int side = 0; side < 2; side++) {
        Key key = new Key(call.arguments().get(side), call.arguments().get(1 - side));
        if (!columns(left, List.of(key.left())).isEmpty()
            && !columns(right, List.of(key.right())).isEmpty()) {
          return Optional.of(key);
        }
      }
    }
    return Optional.empty();
  }

  /**
   * The pairs of rows with equal keys. An unknown key is taken to be unique in the smaller side.
   */
  double pairs(PlanNode left, PlanNode right, List<Key> keys) {
    double all = rows(left) * rows(right);
    if (Double.isNaN(all) || all == 0) {
      return all;
    }
    double product = 1;
    double least = 1;
    for (Key key : keys) {
      Optional<ValueSpread> a = domain(left, key.left());
      Optional<ValueSpread> b = a.flatMap(any -> domain(right, key.right()));
      if (b.isEmpty()) {
        return all / Math.max(1, Math.min(unfiltered(left), unfiltered(right)));
      }
      double share = a.get().matchShare(b.get());
      product *= share;
      least = Math.min(least, share);
    }
    // Several keys have no more combinations than a table has rows.
    return all
        * (keys.size() < 2
            ? least
            : Math.min(
                least, Math.max(product, 1 / Math.max(unfiltered(left), unfiltered(right)))));
  }

  /**
   * The values from which those of a column are drawn. A filter on another column narrows their
   * bounds but not their density, because the other side of a join has the dropped values too.
   */
  Optional<ValueSpread> domain(PlanNode node, Expression value) {
    if (!(value instanceof Identifier column)) {
      List<Expression> columns = columns(node, List.of(value));
      return columns.size() == 1
          ? domain(node, columns.get(0)).map(ValueSpread::unbounded)
          : Optional.empty();
    }
    Map<String, Optional<ValueSpread>> known =
        domains.computeIfAbsent(node, any -> new HashMap<>());
    if (!known.containsKey(column.name())) {
      known.put(
          column.name(),
          table(node).isPresent()
              ? domainIn(table(node).get(), column)
              : domainBelow(node, column));
    }
    return known.get(column.name());
  }

  private static Optional<ValueSpread> domainIn(Table table, Identifier column) {
    Optional<ValueSpread> some = table.statistics().spread(column.name(), table.sampled());
    return table.sampled().stream()
            .allMatch(
                one -> Needed.columns(List.of(one), table.source()).equals(Set.of(column.name())))
        ? some
        : some.flatMap(
            own ->
                table
                    .statistics()
                    .spread(column.name(), Optional.empty())
                    .map(all -> all.within(own)));
  }

  private Optional<ValueSpread> domainBelow(PlanNode node, Identifier column) {
    List<ValueSpread> found = new ArrayList<>();
    for (PlanNode input : node.inputs()) {
      below(node, column, input)
          .flatMap(value -> domain(input, value))
          // A join that keeps few rows of a unique key may choose just those that the next one
          // needs.
          .map(
              all ->
                  node instanceof PlanNode.Join
                          && rows(node) < all.distinct() / 2
                          && all.distinct() > rows(input) / 2
                      ? ValueSpread.of(rows(node))
                      : all)
          .ifPresent(found::add);
    }
    if (node instanceof PlanNode.Join join && join.kind() == Join.Kind.INNER) {
      for (Expression condition : join.conditions()) {
        if (condition.children().contains(column)) {
          key(condition, join.left(), join.right())
              .flatMap(
                  key ->
                      key.left().equals(column)
                          ? domain(join.right(), key.right())
                          : domain(join.left(), key.left()))
              .ifPresent(found::add);
        }
      }
      return found.stream().min(Comparator.comparingDouble(ValueSpread::distinct));
    }
    return found.stream()
        .max(Comparator.comparingDouble(ValueSpread::distinct))
        .map(one -> found.size() > 1 ? one.unbounded() : one);
  }

  /** The value of a column over an input of its node; empty if that input has none. */
  private Optional<Expression> below(PlanNode node, Expression column, PlanNode input) {
    List<Expression> values;
    if (node instanceof PlanNode.Project || node instanceof PlanNode.Compute) {
      values = node.expressions();
    } else if (node instanceof PlanNode.Aggregate groups) {
      values = groups.keys();
    } else if (node instanceof PlanNode.Union) {
      values = Passage.identifiers(input);
    } else {
      return columns(input, List.of(column)).stream().findFirst();
    }
    List<OutputColumn> own = node.columns();
    String name = ((Identifier) column).name();
    for (int i = 0; i < values.size(); i++) {
      if (own.get(i).name().equals(name)) {
        return Optional.of(values.get(i));
      }
    }
    return Optional.empty();
  }

  /** The columns of a node that some values use. */
  private List<Expression> columns(PlanNode node, List<Expression> values) {
    Set<String> own =
        names.computeIfAbsent(
            node,
            one ->
                (one instanceof PlanNode.Read read ? read.source().types() : one.types()).keySet());
    Set<String> used = new LinkedHashSet<>();
    values.forEach(value -> value.collectNames(used));
    List<Expression> found = new ArrayList<>();
    for (String name : used) {
      if (own.contains(name)) {
        found.add(Identifier.of(name));
      }
    }
    return found;
  }

  /** How many combinations of some values the rows of a node have. */
  double groups(PlanNode node, List<Expression> keys) {
    List<Expression> columns = columns(node, keys);
    if (columns.isEmpty()) {
      return 1;
    }
    double all = rows(node);
    Optional<Table> table = table(node);
    if (table.isPresent()) {
      double product = 1;
      for (int i = 0; i < columns.size() && product < all; i++) {
        product *=
            table
                .get()
                .statistics()
                .spread(((Identifier) columns.get(i)).name(), table.get().sampled())
                .map(ValueSpread::distinct)
                .orElse(Math.max(1, all / ROWS_OF_GROUP));
      }
      return Math.min(all, product);
    }
    if (node instanceof PlanNode.GroupingSets sets) {
      return sets.sets().stream()
              .limit(MAX_SETS)
              .mapToDouble(
                  set -> groups(sets.input(), set.stream().map(sets.expressions()::get).toList()))
              .average()
              .orElse(1)
          * sets.sets().size();
    }
    double combined = node instanceof PlanNode.Union ? 0 : 1;
    int found = 0;
    for (PlanNode input : node.inputs()) {
      List<Expression> values =
          columns.stream().flatMap(one -> below(node, one, input).stream()).toList();
      found += values.size();
      combined =
          node instanceof PlanNode.Union
              ? combined + groups(input, values)
              : combined * groups(input, values);
    }
    return Math.min(
        all, found < columns.size() ? Math.max(combined, all / ROWS_OF_GROUP) : combined);
  }
}
