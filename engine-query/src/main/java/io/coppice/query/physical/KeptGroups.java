package io.coppice.query.physical;

import io.coppice.base.error.Closing;
import io.coppice.query.context.Context;
import io.coppice.query.exec.GroupResources;
import io.coppice.query.exec.Rows;
import io.coppice.query.exec.SharedRows;
import io.coppice.query.plan.PlanNode;
import io.coppice.query.plan.RepeatedGroups;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The groups that subqueries in expressions have computed, for the later plans of their statement.
 * Such a subquery runs before those plans exist, so it computes all aggregates that they may need.
 * Confined to one thread.
 */
public final class KeptGroups implements AutoCloseable {
  private record Kept(PlanNode.Aggregate node, SharedRows rows) {}

  private final List<Kept> kept = new ArrayList<>();

  /**
   * Computes and keeps the aggregations of a repeated query that a plan reads whole. One into which
   * a condition has moved costs less as it is.
   *
   * @param repeated the optimized plan of that query, with all its columns
   * @param reader the optimized plan that is about to run
   */
  public void add(PlanNode repeated, PlanNode reader, Context context) throws IOException {
    for (PlanNode.Aggregate groups : RepeatedGroups.readBy(reader, repeated)) {
      if (covering(groups).isEmpty()) {
        kept.add(new Kept(groups, computed(groups, context)));
      }
    }
  }

  private SharedRows computed(PlanNode.Aggregate groups, Context context) throws IOException {
    GroupResources resources = context.groupResources();
    SharedRows rows =
        new SharedRows(
            new PhysicalPlanner(context, this).open(groups), Integer.MAX_VALUE, resources);
    try {
      rows.fill();
      return rows;
    } catch (IOException | RuntimeException | Error e) {
      rows.close();
      throw e;
    }
  }

  /** The rows of an aggregation, if they are kept; the caller closes them. */
  Optional<Rows> open(PlanNode.Aggregate use) {
    return covering(use).map(one -> one.rows().open(use.columns()));
  }

  private Optional<Kept> covering(PlanNode.Aggregate use) {
    return kept.stream().filter(one -> RepeatedGroups.covers(one.node(), use)).findFirst();
  }

  @Override
  public void close() throws IOException {
    Closing.all(kept.stream().map(Kept::rows).toList());
  }
}
