package io.coppice.spark;

import io.coppice.engine.scan.ScanCatalog;
import io.coppice.engine.scan.ScanPlan;
import io.coppice.engine.scan.TableScan;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.WeakHashMap;
import java.util.function.Supplier;
import org.apache.spark.sql.catalyst.QueryPlanningTracker;
import scala.Option;

/**
 * A scan that is planned from one snapshot with the other scans of its query.
 *
 * <p>Spark optimizes a query on one thread and under one tracker, and builds all its scans before
 * it asks any for partitions. So the scans of one thread, tracker and source are planned together,
 * when the first of them is needed. Thread-safe.
 */
final class QueryScan {
  /** The latest groups, by their tracker and by {@link Options#source}. */
  private static final ThreadLocal<Map<QueryPlanningTracker, Map<Options, Group>>> GROUPS =
      ThreadLocal.withInitial(WeakHashMap::new);

  private final Options options;
  private final Supplier<TableScan> scan;
  private final Group group;

  /** Guarded by the group. Null until that has been planned. */
  private HeldPlan plan;

  /**
   * @param scan is asked when the scan is planned
   */
  QueryScan(Options options, Supplier<TableScan> scan) {
    this.options = options;
    this.scan = scan;
    Option<QueryPlanningTracker> query = QueryPlanningTracker.get();
    Map<Options, Group> groups =
        query.isEmpty()
            ? new HashMap<>()
            : GROUPS.get().computeIfAbsent(query.get(), any -> new HashMap<>());
    // Each write of a Dataset is optimized under that Dataset's tracker again.
    this.group =
        groups.compute(
            options.source(), (any, last) -> (last == null ? new Group() : last).with(this));
  }

  /** The same plan for each call. */
  HeldPlan plan() {
    synchronized (group) {
      if (plan == null) {
        group.plan();
      }
      return plan;
    }
  }

  private static final class Group {
    /** Emptied when they have their plans, so that the thread keeps no lease. */
    private final List<QueryScan> waiting = new ArrayList<>();

    private boolean begun;

    /** This group or, if it has begun to plan, a new one. */
    synchronized Group with(QueryScan scan) {
      Group open = begun ? new Group() : this;
      open.waiting.add(scan);
      return open;
    }

    /** Plans all or none, so that a second attempt has one snapshot too. */
    synchronized void plan() {
      begun = true;
      ScanCatalog catalog = Options.catalogOf(waiting.stream().map(one -> one.options).toList());
      List<TableScan> scans = waiting.stream().map(one -> one.scan.get()).toList();
      try {
        List<ScanPlan> plans = catalog.plan(scans);
        for (int i = 0; i < plans.size(); i++) {
          waiting.get(i).plan = new HeldPlan(plans.get(i));
        }
        waiting.clear();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }
}
