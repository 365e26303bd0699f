package io.coppice.query.plan;

import io.coppice.expression.compile.Effects;
import io.coppice.language.expression.Expression;
import io.coppice.query.exec.OutputColumn;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * Finds the aggregations that a plan has more than once, as it has for a query of WITH that is used
 * twice. Their groups cost less to keep than to compute again. Other rows are read again, each time
 * with the conditions and columns of that use. Stateless.
 */
public final class RepeatedGroups {
  private static final PlanNode NO_INPUT = new PlanNode.Union(List.of(), List.of());

  private RepeatedGroups() {}

  /**
   * For each use of a repeated aggregation, the use that has all its columns. Keys are identities.
   */
  @SuppressWarnings("ReferenceEquality") // each use is a node of its own
  public static Map<PlanNode, PlanNode.Aggregate> of(PlanNode plan) {
    Map<PlanNode, PlanNode.Aggregate> origins = new IdentityHashMap<>();
    List<PlanNode.Aggregate> open = new ArrayList<>();
    collect(plan, open);
    // The aggregations inside a use that never runs must not count, so outer ones come first.
    open.sort(
        Comparator.<PlanNode.Aggregate>comparingInt(RepeatedGroups::height)
            .thenComparingInt(groups -> groups.calls().size())
            .reversed());
    while (open.size() > 1) {
      PlanNode.Aggregate origin = open.remove(0);
      for (PlanNode.Aggregate other : List.copyOf(open)) {
        if (covers(origin, other)) {
          origins.put(origin, origin);
          origins.put(other, origin);
          List<PlanNode.Aggregate> unused = new ArrayList<>();
          collect(other, unused);
          open.removeIf(one -> unused.stream().anyMatch(inner -> inner == one));
        }
      }
    }
    return origins;
  }

  /** The outermost aggregations of a query that give the rows of one in another plan. */
  public static List<PlanNode.Aggregate> readBy(PlanNode reader, PlanNode query) {
    List<PlanNode.Aggregate> uses = new ArrayList<>();
    collect(reader, uses);
    List<PlanNode.Aggregate> read = new ArrayList<>();
    collect(query, read);
    read.removeIf(
        groups -> !hasOnlyReads(groups) || uses.stream().noneMatch(use -> covers(groups, use)));
    Set<PlanNode> inner = Collections.newSetFromMap(new IdentityHashMap<>());
    read.forEach(groups -> collect(groups.input(), inner));
    read.removeIf(inner::contains);
    return read;
  }

  /** Whether a plan has an aggregation whose groups can be shared. */
  public static boolean mayOccurIn(PlanNode plan) {
    List<PlanNode.Aggregate> all = new ArrayList<>();
    collect(plan, all);
    return !all.isEmpty() && hasOnlyReads(plan);
  }

  /** The rows of shards and of a recursive query come only once, and belong to one use. */
  private static boolean hasOnlyReads(PlanNode node) {
    return !(node instanceof PlanNode.Opaque || node instanceof PlanNode.Exchange)
        && node.inputs().stream().allMatch(RepeatedGroups::hasOnlyReads);
  }

  private static void collect(PlanNode node, Collection<? super PlanNode.Aggregate> to) {
    if (node instanceof PlanNode.Totals totals) {
      totals.input().inputs().forEach(input -> collect(input, to)); // it needs the groups' states
      return;
    }
    if (node instanceof PlanNode.Aggregate groups
        && groups.method() == PlanNode.Aggregate.Method.ROWS
        && groups.order().isEmpty()) {
      to.add(groups);
    }
    node.inputs().forEach(input -> collect(input, to));
  }

  private static int height(PlanNode node) {
    return 1 + node.inputs().stream().mapToInt(RepeatedGroups::height).max().orElse(0);
  }

  /** Whether a node gives the rows of another, with all its columns under the same names. */
  public static boolean covers(PlanNode wide, PlanNode narrow) {
    return wide.getClass() == narrow.getClass()
        && wide.inputs().size() == narrow.inputs().size()
        && wide.expressions().stream().allMatch(Effects::isRepeatable)
        && coversStep(wide, narrow)
        && IntStream.range(0, wide.inputs().size())
            .allMatch(i -> covers(wide.inputs().get(i), narrow.inputs().get(i)));
  }

  private static boolean coversStep(PlanNode wide, PlanNode narrow) {
    if (wide instanceof PlanNode.Read a && narrow instanceof PlanNode.Read b) {
      return a.source().hasRowsOf(b.source())
          && a.prewhere().equals(b.prewhere())
          && a.where().equals(b.where())
          && a.condition().stream().allMatch(Effects::isRepeatable)
          && a.order().equals(b.order());
    }
    if (wide instanceof PlanNode.Aggregate a && narrow instanceof PlanNode.Aggregate b) {
      return a.keys().equals(b.keys()) && a.method() == b.method() && computesAll(a, b);
    }
    if (wide instanceof PlanNode.Project || wide instanceof PlanNode.Compute) {
      return computesAll(wide, narrow);
    }
    if (wide instanceof PlanNode.Join a && narrow instanceof PlanNode.Join b) {
      return a.kind() == b.kind()
          && a.strictness() == b.strictness()
          && a.conditions().equals(b.conditions())
          && a.filled().equals(b.filled())
          && a.columns().containsAll(b.columns());
    }
    if (wide instanceof PlanNode.Subquery || wide instanceof PlanNode.Filter) {
      return wide.expressions().equals(narrow.expressions());
    }
    // The other steps may know columns by their numbers.
    return wide.withInputs(any -> NO_INPUT).equals(narrow.withInputs(any -> NO_INPUT))
        && IntStream.range(0, wide.inputs().size())
            .allMatch(i -> wide.inputs().get(i).columns().equals(narrow.inputs().get(i).columns()));
  }

  private static boolean computesAll(PlanNode wide, PlanNode narrow) {
    List<Expression> values = wide.expressions();
    List<Expression> wanted = narrow.expressions();
    List<OutputColumn> columns = wide.columns();
    List<OutputColumn> needed = narrow.columns();
    return wide.types().size() == columns.size()
        && IntStream.range(0, wanted.size())
            .allMatch(
                i ->
                    columns.contains(needed.get(i))
                        && values.get(columns.indexOf(needed.get(i))).equals(wanted.get(i)));
  }
}
