package io.coppice.query.plan;

import io.coppice.base.check.Threshold;
import io.coppice.base.duty.Cancellation;
import io.coppice.expression.compile.Effects;
import io.coppice.expression.compile.Hints;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.statement.Join;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Orders a tree of inner and cross joins. Of all pairs of inputs that an equality connects, it
 * joins the pair with the smallest estimated result, until one input is left.
 *
 * <p>Where a size is unknown, or all tables but the first are small, the written order stays as far
 * as it needs no cross join. Used once.
 */
final class JoinOrder {

  /** A join by a guarded key comes after all others but cross joins. */
  private static final double GUARDED_COST = 1e18;

  /** Where the order of rows matters, more tables are joined as written. */
  private static final int MAX_GUESSED_TABLES = 24;

  private static final Set<String> TESTS =
      Set.of("equals", "in", "less", "lessOrEquals", "greater", "greaterOrEquals");

  private final JoinRewrite rewrite;
  private final Map<String, DataType> types;
  private final List<PlanNode> leaves = new ArrayList<>();
  private final Guards guards;

  /** All conditions, in the order of testing. */
  private final List<Expression> written = new ArrayList<>();

  /** The conditions that have no place yet. */
  private final List<Expression> conditions = new ArrayList<>();

  /** Sets of columns of one type that the conditions make equal. */
  private final List<Set<String>> equal = new ArrayList<>();

  private final IdentityHashMap<Expression, Set<String>> columnsOf = new IdentityHashMap<>();

  private final Estimates estimates;
  private final boolean mindsOrder;

  /** The unfiltered rows of the table of each column, where the order of rows matters. */
  private final Map<String, Double> tableRows = new HashMap<>();

  /** The cost of joining each input with a later one. */
  private final IdentityHashMap<Input, IdentityHashMap<Input, Double>> costs =
      new IdentityHashMap<>();

  /**
   * Some tables, joined.
   *
   * @param guessed their rows where the order of rows matters, and else NaN
   * @param largest the unfiltered rows of the largest of them
   */
  private record Input(PlanNode node, Set<String> columns, double guessed, double largest) {}

  private JoinOrder(JoinRewrite rewrite, PlanNode tree) {
    this.rewrite = rewrite;
    this.estimates = rewrite.planning.estimates();
    this.mindsOrder = rewrite.planning.mindsOrderOf(tree);
    this.types = tree.types();
    this.guards = new Guards(types);
  }

  static boolean reorders(PlanNode node) {
    return node instanceof PlanNode.Join join
        && join.kind() == Join.Kind.INNER
        && join.strictness() == Join.Strictness.ALL
        && !join.dependsOnRowOrder();
  }

  /** The rows of a tree that fulfil further conditions. Its columns may come in another order. */
  static PlanNode of(JoinRewrite rewrite, PlanNode tree, List<Expression> where) {
    JoinOrder order = new JoinOrder(rewrite, tree);
    order.flatten(tree);
    order.written.addAll(where);
    return order.ordered();
  }

  private void flatten(PlanNode node) {
    if (reorders(node) && node instanceof PlanNode.Join join) {
      flatten(join.left());
      flatten(join.right());
      join.conditions().forEach(one -> written.addAll(JoinRewrite.conjuncts(one, types)));
    } else {
      leaves.add(node);
    }
  }

  private Set<String> columns(Expression expression) {
    return columnsOf.computeIfAbsent(expression, one -> Needed.columns(List.of(one), types));
  }

  private PlanNode ordered() {
    conditions.addAll(written);
    conditions.forEach(this::noteEquality);
    List.copyOf(conditions).forEach(this::addForEqualColumns);
    List<Input> inputs = new ArrayList<>();
    leaves.forEach(leaf -> inputs.add(input(leaf)));
    boolean free =
        !Threshold.PLAN_ORDERED_TABLES.isExceededBy(inputs.size())
            && !(mindsOrder && inputs.size() > MAX_GUESSED_TABLES)
            && inputs.stream().noneMatch(one -> Double.isNaN(one.largest()))
            && inputs.stream()
                .skip(1)
                .anyMatch(one -> Threshold.PLAN_FEW_JOINED_ROWS.isExceededBy((long) one.largest()));
    while (inputs.size() > 1) {
      joinBest(inputs, free);
    }
    return JoinRewrite.filtered(inputs.get(0).node(), conditions);
  }

  private void noteEquality(Expression condition) {
    if (condition instanceof FunctionCall call
        && call.name().equals("equals")
        && call.arguments().size() == 2
        && call.arguments().get(0) instanceof Identifier a
        && call.arguments().get(1) instanceof Identifier b
        && types.containsKey(a.name())
        && types.containsKey(b.name())
        && types.get(a.name()).bare().equals(types.get(b.name()).bare())) {
      Set<String> united = new TreeSet<>(List.of(a.name(), b.name()));
      equal.removeIf(
          set -> {
            boolean touches = set.contains(a.name()) || set.contains(b.name());
            if (touches) {
              united.addAll(set);
            }
            return touches;
          });
      equal.add(united);
    }
  }

  /**
   * A column's comparison with constants holds for the columns that equal it. IN tells 0 from -0.
   */
  private void addForEqualColumns(Expression condition) {
    if (condition instanceof FunctionCall call
        && TESTS.contains(call.name())
        && call.arguments().size() == 2
        && call.arguments().get(0) instanceof Identifier column
        && columns(call.arguments().get(1)).isEmpty()
        && !guards.canFail(condition)
        && !(call.name().equals("in")
            && types.getOrDefault(column.name(), PlainType.NOTHING).contains(DataType::isFloat))) {
      equal.stream()
          .filter(set -> set.contains(column.name()))
          .flatMap(Set::stream)
          .filter(other -> !other.equals(column.name()))
          .map(other -> FunctionCall.of(call.name(), Identifier.of(other), call.arguments().get(1)))
          .filter(implied -> !conditions.contains(implied))
          .forEach(conditions::add);
    }
  }

  /** A leaf with its own conditions, and with what an OR over several tables implies for it. */
  private Input input(PlanNode leaf) {
    Set<String> columns = leaf.types().keySet();
    List<Expression> own = new ArrayList<>(take(one -> guards.isReady(one, written, columns)));
    for (Expression condition : conditions) {
      List<List<Expression>> branches =
          Expressions.operands("or", condition).stream()
              .map(one -> Expressions.operands("and", one))
              .toList();
      JoinRewrite.anyOf(branches, guards.within(columns).and(Effects::isRepeatable))
          .map(one -> guards.canFail(one) ? Hints.prefilter(one) : one)
          .ifPresent(own::add);
    }
    PlanNode node = rewrite.pushed(leaf, own);
    if (mindsOrder) {
      double all = Math.max(1, GuessedRows.unfiltered(node));
      columns.forEach(column -> tableRows.put(column, all));
      return new Input(node, columns, Math.max(1, GuessedRows.of(node)), all);
    }
    return new Input(node, columns, Double.NaN, Math.max(1, Estimates.unfiltered(node)));
  }

  /** Removes some conditions, and returns them. */
  private List<Expression> take(Predicate<Expression> chosen) {
    List<Expression> taken = conditions.stream().filter(chosen).toList();
    conditions.removeAll(taken);
    return taken;
  }

  private void joinBest(List<Input> inputs, boolean free) {
    int first = 0;
    int second = 1;
    double least = Double.POSITIVE_INFINITY;
    for (int a = 0; a < (free ? inputs.size() : 1); a++) {
      for (int b = a + 1; b < inputs.size(); b++) {
        Input one = inputs.get(a);
        double cost =
            inputs.size() == 2
                ? 0
                : costs
                    .computeIfAbsent(one, any -> new IdentityHashMap<>())
                    .computeIfAbsent(inputs.get(b), other -> cost(one, other, free));
        if (cost < least) {
          least = cost;
          first = a;
          second = b;
        }
      }
    }
    Input b = inputs.remove(second);
    Input a = inputs.get(first);
    inputs.set(first, free && weight(b, a) > weight(a, b) ? joined(b, a) : joined(a, b));
  }

  /** The cost of holding an input. The keys of a held side spare more of a larger table. */
  private double weight(Input held, Input other) {
    return mindsOrder
        ? held.guessed()
        : estimates.rows(held.node()) * (held.largest() > other.largest() ? 2 : 1);
  }

  private double cost(Input a, Input b, boolean free) {
    Cancellation.spend(1L + equal.size());
    List<Estimates.Key> keys = new ArrayList<>();
    for (Set<String> set : equal) {
      if (connects(set, a, b)) {
        keys.add(new Estimates.Key(member(set, a), member(set, b)));
      }
    }
    boolean keyed = !keys.isEmpty();
    for (int i = 0; !keyed && i < conditions.size(); i++) {
      Expression condition = Hints.prefiltered(conditions.get(i)).orElse(conditions.get(i));
      if (isKey(condition, a, b)) {
        keyed = true;
        keys.add(
            estimates
                .key(condition, a.node(), b.node())
                .orElse(new Estimates.Key(condition, condition)));
      }
    }
    double rows = !free ? 1 : mindsOrder ? guessedPairs(a, b) : estimatedPairs(a, b, keys);
    return !keyed ? rows * Float.MAX_VALUE : hasFreeKey(a, b) ? rows : rows * GUARDED_COST;
  }

  private double estimatedPairs(Input a, Input b, List<Estimates.Key> keys) {
    double pairs = estimates.pairs(a.node(), b.node(), keys);
    return Double.isNaN(pairs) ? Math.max(a.largest(), b.largest()) : Math.max(1, pairs);
  }

  /** A key is taken to have as many values as the smallest table with that key has rows. */
  private double guessedPairs(Input a, Input b) {
    return a.guessed() * b.guessed() / Math.max(1, keyCount(a, b));
  }

  /** How many values the keys between two inputs have; 0 if there are no keys. */
  private double keyCount(Input a, Input b) {
    double smaller = Math.min(a.largest(), b.largest());
    double count = 0;
    for (Set<String> set : equal) {
      if (connects(set, a, b)) {
        count = Math.max(1, count) * set.stream().mapToDouble(tableRows::get).min().orElseThrow();
      }
    }
    if (count == 0) {
      return conditions.stream().anyMatch(one -> isKey(Hints.prefiltered(one).orElse(one), a, b))
          ? smaller
          : 0;
    }
    return Math.min(count, smaller);
  }

  private static Identifier member(Set<String> set, Input input) {
    return Identifier.of(set.stream().filter(input.columns()::contains).findFirst().orElseThrow());
  }

  private boolean isKey(Expression condition, Input a, Input b) {
    return connects(columns(condition), a, b)
        && guards.isKey(condition, a.columns(), b.columns())
        && Effects.isRepeatable(condition);
  }

  /** Whether a condition is a key that needs to wait for no guard. */
  private boolean isFreeKey(Expression condition, Input a, Input b) {
    return isKey(condition, a, b)
        && !guards.isGuardedKey(condition, written, a.columns(), b.columns());
  }

  private boolean hasFreeKey(Input a, Input b) {
    return equal.stream().anyMatch(set -> connects(set, a, b))
        || conditions.stream().anyMatch(one -> isFreeKey(one, a, b));
  }

  private static boolean connects(Set<String> set, Input a, Input b) {
    // disjoint walks its second argument, and an input may have thousands of columns.
    return !Collections.disjoint(b.columns(), set) && !Collections.disjoint(a.columns(), set);
  }

  private Input joined(Input left, Input right) {
    double guessed = mindsOrder ? Math.max(1, guessedPairs(left, right)) : Double.NaN;
    Set<String> columns = new HashSet<>(left.columns());
    columns.addAll(right.columns());
    List<Expression> on = new ArrayList<>();
    if (!hasFreeKey(left, right)) {
      // Without a key the join would try every pair, so a guarded one must do.
      take(one -> isKey(Hints.prefiltered(one).orElse(one), left, right))
          .forEach(one -> on.add(Hints.prefiltered(one).orElse(one)));
    }
    List<Expression> hints = take(guards.within(columns).and(Hints::isHint));
    on.addAll(take(one -> isFreeKey(one, left, right) || guards.isReady(one, written, columns)));
    // No index serves several tables, but a key that waits for its guards can still spare pairs.
    Stream.concat(
            hints.stream().flatMap(one -> Hints.prefiltered(one).stream()), conditions.stream())
        .filter(one -> isKey(one, left, right))
        .map(Hints::prefilter)
        .forEach(on::add);
    for (Set<String> set : equal) {
      Optional<String> a = set.stream().filter(left.columns()::contains).findFirst();
      Optional<String> b = set.stream().filter(right.columns()::contains).findFirst();
      boolean stated =
          on.stream()
              .filter(one -> isKey(one, left, right))
              .anyMatch(one -> set.containsAll(columns(one)));
      if (a.isPresent() && b.isPresent() && !stated) {
        on.add(FunctionCall.of("equals", Identifier.of(a.get()), Identifier.of(b.get())));
      }
    }
    return new Input(
        PlanNode.Join.inner(
            left.node(),
            right.node(),
            guards.withoutGuardedKeys(on, written, left.columns(), right.columns())),
        columns,
        guessed,
        Math.max(left.largest(), right.largest()));
  }
}
