package io.coppice.query.plan;

import io.coppice.base.check.Threshold;
import io.coppice.expression.compile.Effects;
import io.coppice.expression.compile.Hints;
import io.coppice.expression.compile.SafeCalls;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.statement.Join.Kind;
import io.coppice.language.statement.Join.Strictness;
import io.coppice.language.type.DataType;
import io.coppice.parts.search.TextIndexes;
import io.coppice.query.exec.OutputColumn;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Moves conditions below joins and ARRAY JOIN as far as the result stays the same, and makes the
 * smaller side of a join the one that is held in memory. It works from the root down.
 */
public final class JoinRewrite {
  private static final int MIN_GROUPS_OF_KEY = 16;

  private final FilterMoves others;
  final Planning planning;

  /** Whether outer joins may change their kinds and places. */
  final boolean movesOuterJoins;

  /**
   * @param others takes the conditions on at the nodes that join nothing
   */
  JoinRewrite(FilterMoves others, Planning planning, boolean movesOuterJoins) {
    this.planning = planning;
    this.movesOuterJoins = movesOuterJoins;
    this.others = others;
  }

  /** Whether a node is a part of a FROM with joins. */
  static boolean joins(PlanNode node) {
    return node instanceof PlanNode.Join
        || node instanceof PlanNode.ArrayJoin
        || node instanceof PlanNode.Compute
        || node instanceof PlanNode.Filter filter
            && filter.clause() == PlanNode.Filter.Clause.WHERE
            && joins(filter.input());
  }

  /** The rows of a node that fulfil conditions. */
  PlanNode pushed(PlanNode node, List<Expression> conditions) {
    if (!joins(node)) {
      return others.pushed(node, conditions);
    }
    if (node instanceof PlanNode.Filter filter) {
      return pushed(filter.input(), both(conjuncts(filter.condition(), node.types()), conditions));
    }
    if (node.dependsOnRowOrder()) {
      return filtered(node.withInputs(others::of), conditions);
    }
    if (!movesOuterJoinsOf(node)) {
      return below(node, conditions);
    }
    Map<String, DataType> before = node.types();
    PlanNode narrow = new OuterJoins(planning, new Guards(before)).narrowed(node, conditions);
    Map<String, DataType> after = narrow.types();
    return after.entrySet().containsAll(before.entrySet())
        ? below(narrow, conditions)
        : new PlanNode.Compute(
            below(narrow, OuterJoins.widened(conditions, before, after)),
            node.columns(),
            Passage.identifiers(node).stream()
                .map(one -> OuterJoins.widened(one, before, after))
                .toList());
  }

  /** An outer join keeps the order of its first table where an inner one may not. */
  private boolean movesOuterJoinsOf(PlanNode tree) {
    return movesOuterJoins && OuterJoins.occurIn(tree) && !planning.mindsOrderOf(tree);
  }

  private PlanNode below(PlanNode node, List<Expression> conditions) {
    List<Expression> above = new ArrayList<>(conditions);
    PlanNode result;
    if (node instanceof PlanNode.Compute compute) {
      result = belowCompute(compute, above);
    } else if (node instanceof PlanNode.ArrayJoin arrays) {
      List<Expression> below = take(above, node.types(), names(arrays.kept()), !arrays.left());
      result = arrays.withInputs(input -> pushed(input, below));
    } else if (JoinOrder.reorders(node)) {
      return movesOuterJoinsOf(node)
          ? innerJoinsFirst(node, conditions)
          : JoinOrder.of(this, node, conditions);
    } else {
      result = belowJoin((PlanNode.Join) node, above);
    }
    return filtered(result, above);
  }

  /**
   * Puts a large LEFT JOIN behind the inner joins that do not need it, since they may drop rows.
   */
  private PlanNode innerJoinsFirst(PlanNode tree, List<Expression> where) {
    List<PlanNode.Join> late = new ArrayList<>();
    PlanNode plan = JoinOrder.of(this, withoutLeftJoins(tree, where, late), where);
    for (PlanNode.Join join : late) {
      Set<String> right = names(join.right().columns());
      List<OutputColumn> columns = new ArrayList<>(plan.columns());
      join.columns().stream().filter(one -> right.contains(one.name())).forEach(columns::add);
      List<Expression> on = new ArrayList<>(join.conditions());
      PlanNode side =
          pushed(
              join.right(), both(takeOn(join, on, right), implied(where, on, plan, join.right())));
      plan =
          holdingSmaller(
              new PlanNode.Join(plan, side, Kind.LEFT, Strictness.ALL, on, Map.of(), columns),
              plan,
              side,
              on);
    }
    return plan;
  }

  private static PlanNode withoutLeftJoins(
      PlanNode node, List<Expression> above, List<PlanNode.Join> late) {
    if (!(node instanceof PlanNode.Join join)) {
      return node;
    }
    if (JoinOrder.reorders(join)) {
      return PlanNode.Join.inner(
          withoutLeftJoins(join.left(), both(join.conditions(), above), late),
          join.right(),
          join.conditions());
    }
    if (join.kind() != Kind.LEFT
        || join.strictness() != Strictness.ALL
        || !Threshold.PLAN_FEW_JOINED_ROWS.isExceededBy((long) Estimates.unfiltered(join.right()))
        || !Needed.columns(above, join.right().types()).isEmpty()
        || !both(above, join.conditions()).stream().allMatch(Effects::isRepeatable)
        || !join.conditions().stream()
            .allMatch(
                one ->
                    Expressions.operands("or", one).size() == 1
                        && new SafeCalls(join.types()).cannotFail(one))) {
      return node;
    }
    late.add(0, join);
    return withoutLeftJoins(join.left(), above, late);
  }

  /** A node with a filter over it, unless there are no conditions. */
  public static PlanNode filtered(PlanNode node, List<Expression> conditions) {
    return Expressions.chain("and", conditions)
        .<PlanNode>map(all -> new PlanNode.Filter(node, all, PlanNode.Filter.Clause.WHERE))
        .orElse(node);
  }

  private static List<Expression> both(List<Expression> first, List<Expression> second) {
    return Stream.concat(first.stream(), second.stream()).toList();
  }

  private static Set<String> names(List<OutputColumn> columns) {
    return columns.stream().map(OutputColumn::name).collect(Collectors.toSet());
  }

  /**
   * The conjuncts of a condition. What all branches of an OR have in common is one too, unless it
   * has a guard there.
   */
  public static List<Expression> conjuncts(Expression condition, Map<String, DataType> columns) {
    Guards guards = new Guards(columns);
    List<Expression> all = new ArrayList<>();
    for (Expression conjunct : Expressions.operands("and", condition)) {
      List<List<Expression>> branches =
          Expressions.operands("or", conjunct).stream()
              .map(one -> Expressions.operands("and", one))
              .toList();
      List<Expression> common =
          branches.size() == 1
              ? List.of()
              : branches.get(0).stream()
                  .filter(Effects::isRepeatable)
                  .filter(one -> branches.stream().allMatch(b -> b.contains(one)))
                  .toList();
      List<Expression> unguarded =
          common.stream()
              .filter(
                  one ->
                      !guards.canFail(one)
                          || branches.stream()
                              .allMatch(b -> common.containsAll(b.subList(0, b.indexOf(one)))))
              .toList();
      common.stream()
          .filter(one -> !unguarded.contains(one))
          .map(Hints::prefilter)
          .forEach(all::add);
      if (unguarded.isEmpty()) {
        all.add(conjunct);
        continue;
      }
      all.addAll(unguarded);
      anyOf(branches, one -> !unguarded.contains(one)).ifPresent(all::add);
    }
    return all;
  }

  /** The OR of the chosen conjuncts of each branch; empty if a branch has none. */
  static Optional<Expression> anyOf(List<List<Expression>> branches, Predicate<Expression> chosen) {
    List<Expression> parts =
        branches.stream()
            .flatMap(
                branch ->
                    Expressions.chain("and", branch.stream().filter(chosen).toList()).stream())
            .toList();
    return parts.size() < branches.size() ? Optional.empty() : Expressions.chain("or", parts);
  }

  /** As {@link Guards#take}, for the conditions that need no other columns than these. */
  private static List<Expression> take(
      List<Expression> conditions,
      Map<String, DataType> all,
      Set<String> columns,
      boolean dropsRows) {
    Guards guards = new Guards(all);
    return guards.take(conditions, guards.within(columns), dropsRows);
  }

  /** Whether the conditions of ON on one side choose its rows before they are matched. */
  private static boolean filtersSidesFirst(PlanNode.Join join) {
    return join.strictness() == Strictness.ASOF
        || join.strictness() == Strictness.ANY && join.kind() == Kind.INNER;
  }

  /** Takes the conditions of ON on one side. */
  private static List<Expression> takeOn(
      PlanNode.Join join, List<Expression> on, Set<String> side) {
    if (!filtersSidesFirst(join)) {
      return take(on, join.types(), side, true);
    }
    List<Expression> taken =
        on.stream()
            .filter(new Guards(join.types()).within(side))
            .filter(Effects::isRepeatable)
            .toList();
    on.removeAll(taken);
    return taken;
  }

  /** Takes the conditions on columns that are only renamed. */
  private PlanNode belowCompute(PlanNode.Compute compute, List<Expression> conditions) {
    Map<String, Identifier> renamed = new HashMap<>();
    for (int i = 0; i < compute.columns().size(); i++) {
      if (compute.expressions().get(i) instanceof Identifier column) {
        renamed.put(compute.columns().get(i).name(), column);
      }
    }
    List<Expression> below =
        take(conditions, compute.types(), renamed.keySet(), false).stream()
            .map(one -> Expressions.renamed(one, renamed))
            .toList();
    return compute.withInputs(input -> pushed(input, below));
  }

  /** The conditions on keys of one side, for the equal keys of the other. Only those can match. */
  private static List<Expression> implied(
      List<Expression> conditions, List<Expression> on, PlanNode from, PlanNode to) {
    Map<String, DataType> own = from.types();
    Map<String, DataType> other = to.types();
    Map<String, Identifier> equal = new HashMap<>();
    for (Expression condition : on) {
      if (condition instanceof FunctionCall call
          && call.name().equals("equals")
          && call.arguments().size() == 2) {
        for (int side = 0; side < 2; side++) {
          if (call.arguments().get(side) instanceof Identifier a
              && call.arguments().get(1 - side) instanceof Identifier b
              && own.containsKey(a.name())
              && own.get(a.name()).equals(other.get(b.name()))
              && !own.get(a.name()).contains(DataType::isFloat)) {
            equal.put(a.name(), b);
          }
        }
      }
    }
    SafeCalls safe = new SafeCalls(own);
    return conditions.stream()
        .filter(one -> safe.cannotFail(one) && !TextIndexes.searches(one))
        .filter(
            one -> {
              Set<String> columns = Needed.columns(List.of(one), own);
              return !columns.isEmpty() && equal.keySet().containsAll(columns);
            })
        .map(one -> Expressions.renamed(one, equal))
        .toList();
  }

  /**
   * Takes the conditions of WHERE on a side that never gets default values. As in ClickHouse, ANY
   * INNER chooses among the rows that pass them.
   */
  private PlanNode belowJoin(PlanNode.Join join, List<Expression> where) {
    Set<String> left = names(join.left().columns());
    Set<String> right = names(join.right().columns());
    Map<String, DataType> all = join.types();
    Kind kind = join.kind();
    boolean inner = kind == Kind.INNER;
    boolean semi = join.strictness() == Strictness.SEMI;
    List<Expression> on = new ArrayList<>();
    join.conditions().forEach(one -> on.addAll(conjuncts(one, all)));
    List<Expression> written = List.copyOf(on);
    boolean dropsRows = inner || semi || join.strictness() == Strictness.ANTI;
    List<Expression> ofLeft = new ArrayList<>();
    List<Expression> ofRight = new ArrayList<>();
    if (inner || semi || kind == Kind.RIGHT) {
      ofLeft.addAll(takeOn(join, on, left));
    }
    if (inner || semi || kind == Kind.LEFT) {
      ofRight.addAll(takeOn(join, on, right));
    }
    if (inner || kind == Kind.LEFT) {
      ofLeft.addAll(take(where, all, left, dropsRows));
    }
    if (inner && join.strictness() != Strictness.ASOF || kind == Kind.RIGHT) {
      ofRight.addAll(take(where, all, right, dropsRows));
    }
    if (inner || kind == Kind.LEFT) {
      ofRight.addAll(implied(ofLeft, on, join.left(), join.right()));
    } else if (kind == Kind.RIGHT) {
      ofLeft.addAll(implied(ofRight, on, join.right(), join.left()));
    }
    List<Expression> conditions =
        filtersSidesFirst(join) ? on : new Guards(all).withoutGuardedKeys(on, written, left, right);
    return holdingSmaller(
        join, pushed(join.left(), ofLeft), pushed(join.right(), ofRight), conditions);
  }

  /** Whether the keys of few unsorted rows would spare most of an aggregation's work. */
  private boolean sparesGroups(PlanNode few, PlanNode groups) {
    return Plans.has(groups, PlanNode.Aggregate.class::isInstance)
        && InJoin.mayFilter(few)
        && Estimates.areSampled(groups)
        && planning.estimates().rows(groups) > MIN_GROUPS_OF_KEY * planning.estimates().rows(few);
  }

  private boolean isLarger(PlanNode second, PlanNode first, double ratio) {
    if (planning.mindsOrderOf(first)) {
      double held = GuessedRows.of(second);
      return Threshold.PLAN_FEW_JOINED_ROWS.isExceededBy((long) held)
          && held > ratio * GuessedRows.of(first);
    }
    Estimates estimates = planning.estimates();
    return Threshold.PLAN_FEW_JOINED_ROWS.isExceededBy((long) Estimates.unfiltered(second))
        && (Threshold.PLAN_FEW_JOINED_ROWS.isExceededBy((long) estimates.rows(second))
            || sparesGroups(first, second))
        && estimates.rows(second) > ratio * estimates.rows(first);
  }

  /** A join of the same kind over other sides, which change places if that pays. */
  private PlanNode holdingSmaller(
      PlanNode.Join join, PlanNode first, PlanNode second, List<Expression> conditions) {
    Kind kind = join.kind();
    // Probing is parallel in a left join only, so a right join must save more.
    double ratio = kind == Kind.LEFT ? 3 : 1;
    boolean swaps =
        (kind == Kind.LEFT || kind == Kind.RIGHT)
            && join.strictness() != Strictness.ASOF
            && isLarger(second, first, ratio);
    return swaps
        ? new PlanNode.Join(
            second,
            first,
            kind == Kind.LEFT ? Kind.RIGHT : Kind.LEFT,
            join.strictness(),
            conditions,
            Map.of(),
            join.columns())
        : new PlanNode.Join(
            first, second, kind, join.strictness(), conditions, join.filled(), join.columns());
  }
}
