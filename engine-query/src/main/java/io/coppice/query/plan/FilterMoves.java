package io.coppice.query.plan;

import io.coppice.expression.compile.Effects;
import io.coppice.expression.compile.Hints;
import io.coppice.expression.compile.SafeCalls;
import io.coppice.language.expression.Expression;
import io.coppice.language.type.DataType;
import io.coppice.parts.search.TextIndexes;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Moves conditions from the root of a plan towards its tables, across subqueries, as far as the
 * result stays the same. {@link JoinRewrite} takes them through joins.
 *
 * <p>The conditions on their way are a list in the order of testing. One that can fail never passes
 * a step that drops rows, nor an earlier condition. It stays there, and sends an {@code indexHint}
 * on, so that indexes still skip granules by it.
 *
 * <p>A search for tokens has the meaning that the text index of each table gives it. So searches
 * move in an earlier pass, whatever the settings are, and {@link BindSearches} binds those that
 * have stopped on the way. Immutable.
 */
final class FilterMoves {
  private final Reach reach;

  /** Whether this is the pass for searches. It takes along the conditions beside them. */
  private final boolean searching;

  private final JoinRewrite joins;

  /** Which conditions leave the SELECT in which they are written. */
  enum Reach {
    NONE,
    /** Those that cannot fail. The errors of others could show rows that a view hides. */
    SAFE,
    ALL
  }

  FilterMoves(Reach reach, Planning planning) {
    this(reach, false, planning);
  }

  private FilterMoves(Reach reach, boolean searching, Planning planning) {
    this.joins = new JoinRewrite(this, planning, reach != Reach.NONE);
    this.reach = reach;
    this.searching = searching;
  }

  /** The pass that moves searches as far as a table or a join. */
  static FilterMoves ofSearches(Reach reach, Planning planning) {
    return new FilterMoves(reach, true, planning);
  }

  /** A plan with all its conditions moved. */
  PlanNode of(PlanNode node) {
    return pushed(node, List.of());
  }

  /** The rows of a node that fulfil conditions of its own SELECT. */
  PlanNode pushed(PlanNode node, List<Expression> conditions) {
    return pushed(node, conditions, List.of());
  }

  /**
   * @param outer conditions that have come through other steps; they are tested after {@code own}
   */
  private PlanNode pushed(PlanNode node, List<Expression> own, List<Expression> outer) {
    if (node instanceof PlanNode.Filter filter && isFixed(filter)) {
      return after(node.withInputs(this::of), both(own, outer));
    }
    if (JoinRewrite.joins(node)) {
      return withSafe(
          node,
          outer,
          safe ->
              searching
                  ? JoinRewrite.filtered(node.withInputs(this::of), both(own, safe))
                  : joins.pushed(node, both(own, safe)));
    }
    Optional<PlanNode.Read> read = readBelow(node);
    if (read.isPresent()) {
      // Only the scan of a table, and a plan, test their conditions in order.
      boolean inOrder =
          (read.get().source().storedTable().isPresent() || read.get().source().isPlanned())
              && outer.stream()
                  .noneMatch(one -> Needed.columns(List.of(one), node.types()).isEmpty());
      return inOrder
          ? JoinRewrite.filtered(node, both(own, outer))
          : withSafe(node, outer, safe -> JoinRewrite.filtered(node, both(own, safe)));
    }
    if (node instanceof PlanNode.Filter filter) {
      List<Expression> conjuncts = Expressions.operands("and", filter.condition());
      PlanNode moved = pushed(filter.input(), both(conjuncts, own), outer);
      return moved instanceof PlanNode.Filter left
              && Expressions.operands("and", left.condition()).equals(conjuncts)
          ? filter.withInputs(input -> left.input())
          : moved;
    }
    List<Expression> conditions = both(own, outer);
    if (reach == Reach.NONE || searching && conditions.stream().noneMatch(TextIndexes::searches)) {
      return tested(node.withInputs(this::of), conditions, clauseAfter(node));
    }
    return through(
        node instanceof PlanNode.Exchange exchange ? exchange.onShardsFor(conditions) : node,
        conditions);
  }

  /** Whether a filter stays, and no other passes it. */
  private static boolean isFixed(PlanNode.Filter filter) {
    return filter.clause() == PlanNode.Filter.Clause.OUTER
        || Effects.dependsOnRowOrder(filter.condition())
        || filter.input() instanceof PlanNode.Filter below && isFixed(below);
  }

  private static Optional<PlanNode.Read> readBelow(PlanNode node) {
    return node instanceof PlanNode.Filter filter
        ? readBelow(filter.input())
        : node instanceof PlanNode.Read read ? Optional.of(read) : Optional.empty();
  }

  /**
   * Gives a node that drops rows the conditions that cannot fail, and tests the others after it.
   */
  private PlanNode withSafe(
      PlanNode node, List<Expression> conditions, Function<List<Expression>, PlanNode> filtered) {
    List<Expression> safe = new ArrayList<>();
    List<Expression> risky = new ArrayList<>();
    for (Expression condition : conditions) {
      if (isSafe(condition, node.types())) {
        safe.add(condition);
      } else {
        risky.add(condition);
        hint(condition).ifPresent(safe::add);
      }
    }
    return after(filtered.apply(safe), risky);
  }

  private static PlanNode after(PlanNode node, List<Expression> conditions) {
    return tested(node, conditions, PlanNode.Filter.Clause.OUTER);
  }

  private static PlanNode tested(
      PlanNode node, List<Expression> conditions, PlanNode.Filter.Clause clause) {
    return Expressions.chain(
            "and",
            conditions.stream()
                .filter(one -> !Hints.isHint(one) || Hints.prefiltered(one).isPresent())
                .toList())
        .<PlanNode>map(all -> new PlanNode.Filter(node, all, clause))
        .orElse(node);
  }

  private boolean isSafe(Expression condition, Map<String, DataType> columns) {
    return reach == Reach.ALL
            && (Hints.isHint(condition) || searching && TextIndexes.searches(condition))
        || new SafeCalls(columns).cannotFail(condition);
  }

  private Optional<Expression> hint(Expression condition) {
    return reach == Reach.ALL && Effects.isRepeatable(condition)
        ? Optional.of(Hints.forIndexes(condition))
        : Optional.empty();
  }

  /** Moves what can pass a node into its inputs, and tests the rest after it. */
  private PlanNode through(PlanNode node, List<Expression> conditions) {
    List<Passage> passages = Passage.through(node);
    List<List<Expression>> below = new ArrayList<>();
    passages.forEach(any -> below.add(new ArrayList<>()));
    List<Expression> above = new ArrayList<>();
    for (Expression condition : conditions) {
      boolean safe = isSafe(condition, node.types());
      boolean keepsConstants = safe && !Hints.isHint(condition);
      // A bound search must not get another meaning from the index of an operand.
      boolean stays = !searching && passages.size() > 1 && TextIndexes.searches(condition);
      List<Expression> inner =
          !stays && Effects.isRepeatable(condition)
              ? passages.stream()
                  .flatMap(passage -> passage.below(condition, keepsConstants).stream())
                  .toList()
              : List.of();
      if (inner.isEmpty() || inner.size() < passages.size()) {
        above.add(condition);
        continue;
      }
      boolean mayRisk =
          reach == Reach.ALL
              && above.stream().allMatch(Hints::isHint)
              && passages.stream().noneMatch(Passage::dropsRows);
      boolean passes =
          mayRisk
              || IntStream.range(0, inner.size())
                  .allMatch(i -> isSafe(inner.get(i), passages.get(i).inputTypes()));
      for (int i = 0; i < inner.size(); i++) {
        (passes ? Optional.of(inner.get(i)) : hint(inner.get(i))).ifPresent(below.get(i)::add);
      }
      if (!passes) {
        above.add(condition);
      }
    }
    return tested(withFiltered(node, below), above, clauseAfter(node));
  }

  private PlanNode withFiltered(PlanNode node, List<List<Expression>> conditions) {
    if (conditions.isEmpty()) {
      return node.withInputs(this::of);
    }
    if (node instanceof PlanNode.Exchange exchange) {
      return Expressions.chain("and", conditions.get(0)).map(exchange::filtered).orElse(exchange);
    }
    Iterator<List<Expression>> next = conditions.iterator();
    return node.withInputs(input -> pushed(input, List.of(), next.next()));
  }

  private static PlanNode.Filter.Clause clauseAfter(PlanNode node) {
    if (node instanceof PlanNode.Aggregate || node instanceof PlanNode.Totals) {
      return PlanNode.Filter.Clause.HAVING;
    }
    return node instanceof PlanNode.Window
        ? PlanNode.Filter.Clause.QUALIFY
        : PlanNode.Filter.Clause.WHERE;
  }

  private static List<Expression> both(List<Expression> first, List<Expression> second) {
    return Stream.concat(first.stream(), second.stream()).toList();
  }
}
