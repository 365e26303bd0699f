package io.coppice.query.plan;

import io.coppice.base.check.Threshold;
import io.coppice.base.duty.Cancellation;
import io.coppice.language.expression.Expression;
import io.coppice.query.exec.OutputColumn;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.stream.Stream;

/**
 * Finds the joins and windows that a plan has more than once, as it has for a query of WITH that is
 * used twice. A window is always worth keeping, and a join if it drops most rows. Stateless.
 */
public final class RepeatedRows {
  private static final int MIN_ROWS_READ_OF_ROW = 4;

  private RepeatedRows() {}

  /**
   * For each use of repeated rows, the use that has all its columns. Keys are identities.
   *
   * @param groups as {@link RepeatedGroups#of} gives them
   */
  public static Map<PlanNode, PlanNode> of(
      PlanNode plan, Map<PlanNode, PlanNode.Aggregate> groups) {
    return origins(plan, groups, RepeatedGroups::covers);
  }

  /** A pruned plan in which the first use of a repeated join has the columns of the others too. */
  static PlanNode withCommonColumns(PlanNode plan) {
    List<PlanNode> uses = new ArrayList<>();
    collect(plan, false, Map.of(), uses);
    if (uses.size() < 2) {
      return plan;
    }
    Map<PlanNode, PlanNode> wider = new IdentityHashMap<>();
    Map<PlanNode, PlanNode> origins =
        origins(plan, RepeatedGroups.of(plan), (a, b) -> RepeatedGroups.covers(united(a, b), b));
    for (PlanNode use : uses) {
      PlanNode origin = origins.get(use);
      if (origin != null) {
        wider.put(origin, united(wider.getOrDefault(origin, origin), use));
      }
    }
    return replaced(plan, wider);
  }

  private static PlanNode replaced(PlanNode node, Map<PlanNode, PlanNode> others) {
    // Only these nodes hide further columns from those above, where a name may be in use.
    boolean hides =
        node instanceof PlanNode.Project
            || node instanceof PlanNode.Aggregate
            || node instanceof PlanNode.Compute;
    return node.withInputs(
        input ->
            hides && input instanceof PlanNode.Join && others.containsKey(input)
                ? others.get(input)
                : replaced(input, others));
  }

  private static Map<PlanNode, PlanNode> origins(
      PlanNode plan,
      Map<PlanNode, PlanNode.Aggregate> groups,
      BiPredicate<PlanNode, PlanNode> serves) {
    List<PlanNode> open = new ArrayList<>();
    collect(plan, false, groups, open);
    Map<PlanNode, PlanNode> origins = new IdentityHashMap<>();
    Set<PlanNode> served = Collections.newSetFromMap(new IdentityHashMap<>());
    Estimates estimates = new Estimates();
    for (int first = 0; first < open.size(); first++) {
      PlanNode origin = open.get(first);
      Cancellation.spend(open.size());
      for (PlanNode other : open.subList(first + 1, open.size())) {
        if (!served.contains(origin)
            && !served.contains(other)
            && areAlike(origin, other)
            && serves.test(origin, other)
            && pays(origin, estimates)) {
          origins.put(origin, origin);
          origins.put(other, origin);
          collect(other, false, groups, served);
        }
      }
    }
    return origins;
  }

  @SuppressWarnings("ReferenceEquality") // each use is a node of its own
  private static void collect(
      PlanNode node,
      boolean joined,
      Map<PlanNode, PlanNode.Aggregate> groups,
      Collection<PlanNode> to) {
    if (node instanceof PlanNode.Window || node instanceof PlanNode.Join && !joined) {
      to.add(node);
    }
    if (!groups.containsKey(node) || groups.get(node) == node) {
      for (PlanNode input : node.inputs()) {
        collect(input, node instanceof PlanNode.Join, groups, to);
      }
    }
  }

  /** A quick test that most pairs fail. */
  private static boolean areAlike(PlanNode a, PlanNode b) {
    if (a instanceof PlanNode.Read one && b instanceof PlanNode.Read other) {
      return one.name().equals(other.name()) && one.where().equals(other.where());
    }
    boolean alike = a.getClass() == b.getClass() && a.inputs().size() == b.inputs().size();
    for (int i = 0; alike && i < a.inputs().size(); i++) {
      alike = areAlike(a.inputs().get(i), b.inputs().get(i));
    }
    return alike;
  }

  private static boolean pays(PlanNode node, Estimates estimates) {
    double read = Estimates.largestTable(node);
    return Threshold.PLAN_FEW_JOINED_ROWS.isExceededBy((long) read)
        && Plans.leavesNoTrace(node)
        && node.types().size() == node.columns().size()
        && (node instanceof PlanNode.Window
            || Estimates.areSampled(node) && estimates.rows(node) * MIN_ROWS_READ_OF_ROW <= read);
  }

  /** A join of tables with the columns of one that is alike. Any other node stays as it is. */
  private static PlanNode united(PlanNode own, PlanNode other) {
    return onlyJoinsTables(own) && onlyJoinsTables(other) && haveSameNames(own, other)
        ? withColumnsOf(own, other)
        : own;
  }

  private static boolean onlyJoinsTables(PlanNode node) {
    return !Plans.has(
        node,
        one ->
            !(one instanceof PlanNode.Join
                || one instanceof PlanNode.Read
                || one instanceof PlanNode.Compute
                    && one.inputs().get(0) instanceof PlanNode.Read read
                    && Passage.identifiers(read).containsAll(one.expressions())));
  }

  /** Whether no name stands for two columns, nor could be taken for a subcolumn of another. */
  private static boolean haveSameNames(PlanNode own, PlanNode other) {
    List<String> names = new ArrayList<>();
    return !Plans.has(
            withColumnsOf(own, other),
            node -> {
              if (node instanceof PlanNode.Compute) {
                node.columns().forEach(column -> names.add(column.name()));
              }
              return node instanceof PlanNode.Read read
                  ? !read.source().types().keySet().containsAll(read.names())
                  : node.types().size() < node.columns().size();
            })
        && Set.copyOf(names).size() == names.size()
        && names.stream()
            .noneMatch(name -> names.stream().anyMatch(longer -> longer.startsWith(name + ".")));
  }

  private static PlanNode withColumnsOf(PlanNode own, PlanNode other) {
    if (own instanceof PlanNode.Read a && other instanceof PlanNode.Read b) {
      return new PlanNode.Read(
          a.source(), a.name(), both(a.names(), b.names()), a.prewhere(), a.where(), a.order());
    }
    if (own instanceof PlanNode.Join a && other instanceof PlanNode.Join b) {
      return new PlanNode.Join(
          withColumnsOf(a.left(), b.left()),
          withColumnsOf(a.right(), b.right()),
          a.kind(),
          a.strictness(),
          a.conditions(),
          a.filled(),
          both(a.columns(), b.columns()));
    }
    List<OutputColumn> columns = both(own.columns(), other.columns());
    List<Expression> values = new ArrayList<>(own.expressions());
    columns.stream()
        .skip(values.size())
        .forEach(one -> values.add(other.expressions().get(other.columns().indexOf(one))));
    return new PlanNode.Compute(
        withColumnsOf(own.inputs().get(0), other.inputs().get(0)), columns, values);
  }

  private static <T> List<T> both(List<T> first, List<T> second) {
    return Stream.concat(first.stream(), second.stream()).distinct().toList();
  }
}
