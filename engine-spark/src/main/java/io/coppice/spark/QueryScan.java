package io.coppice.spark;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.scan.ScanCatalog;
import io.coppice.engine.scan.ScanSnapshot;
import io.coppice.engine.scan.TableScan;
import io.coppice.language.statement.TableName;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * A scan that is planned from one snapshot with the other scans of its query.
 *
 * <p>Spark does not say which scans belong to a query. But it optimizes a query on one thread, and
 * builds all its scans before it asks any for partitions. So the scans that a thread has built for
 * one source are planned together, when the first of them is needed. Thread-safe.
 */
final class QueryScan {
  /** The scans that have no plan yet, by {@link Options#source}. */
  private static final ThreadLocal<Map<Options, Group>> WAITING =
      ThreadLocal.withInitial(HashMap::new);

  private final TableName name;
  private final Supplier<TableScan> scan;
  private final Group group;

  /** These two are guarded by the group. Both are null until it has been planned. */
  private HeldPlan plan;

  private RuntimeException failure;

  /**
   * @param scan is asked when the scan is planned
   */
  QueryScan(Options options, TableName name, Supplier<TableScan> scan) {
    this.name = name;
    this.scan = scan;
    Map<Options, Group> waiting = WAITING.get();
    waiting.values().removeIf(Group::isOver);
    Group open = waiting.get(options.source());
    if (open == null || !open.add(this)) {
      open = new Group(options.catalog());
      open.add(this);
      waiting.put(options.source(), open);
    }
    this.group = open;
  }

  /** The same plan for each call. */
  HeldPlan plan() {
    synchronized (group) {
      if (plan == null && failure == null) {
        group.plan();
      }
      if (failure != null) {
        throw failure;
      }
      return plan;
    }
  }

  /** A failure is kept for this scan's query, which need not be the one that runs now. */
  private void planBy(UnaryOperator<TableScan> binding) {
    try {
      plan = new HeldPlan(binding.apply(scan.get()).plan());
    } catch (IOException e) {
      failure = new UncheckedIOException(e);
    } catch (RuntimeException e) {
      failure = e;
    }
  }

  private static final class Group {
    private final ScanCatalog catalog;

    /** Spark also builds scans for queries that it never runs. */
    private final List<WeakReference<QueryScan>> scans = new ArrayList<>();

    private boolean planned;

    Group(ScanCatalog catalog) {
      this.catalog = catalog;
    }

    synchronized boolean add(QueryScan scan) {
      return !planned && scans.add(new WeakReference<>(scan));
    }

    synchronized boolean isOver() {
      scans.removeIf(scan -> scan.get() == null);
      return planned || scans.isEmpty();
    }

    synchronized void plan() {
      List<QueryScan> all =
          scans.stream().map(WeakReference::get).filter(Objects::nonNull).toList();
      if (all.size() == 1) { // this holds only the parts that it reads
        all.get(0).planBy(scan -> scan.in(catalog));
        planned = true;
        return;
      }
      try (ScanSnapshot snapshot = snapshot(all)) {
        for (QueryScan one : all) {
          one.planBy(scan -> scan.in(snapshot));
        }
        planned = true;
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    /** A table that has been dropped fails only its own scans. */
    private ScanSnapshot snapshot(List<QueryScan> all) throws IOException {
      Set<TableName> names = new HashSet<>();
      all.forEach(one -> names.add(one.name));
      try {
        return catalog.snapshot(names);
      } catch (EngineException e) {
        if (!names.removeIf(this::isUnreadable)) {
          throw e;
        }
        return catalog.snapshot(names);
      }
    }

    private boolean isUnreadable(TableName name) {
      try {
        catalog.newScan(name.database().orElseThrow(), name.table());
        return false;
      } catch (EngineException e) {
        return e.code() == ErrorCode.UNKNOWN_TABLE || e.code() == ErrorCode.UNKNOWN_DATABASE;
      }
    }
  }
}
