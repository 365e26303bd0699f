package io.coppice.engine.view;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.duty.Signal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.catalog.CatalogLock;
import io.coppice.engine.runtime.IoAction;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Counts the running inserts and other changes of tables, for statements that wait. Thread-safe.
 */
public final class RunningInserts {
  /** How long a statement waits for inserts. Their thread may be its own. */
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private final Signal ended;

  @GuardedBy("this")
  private final Map<ManagedStorage, Integer> counts = new HashMap<>();

  /** The tables that take no inserts, once for each statement that says so. */
  @GuardedBy("this")
  private final List<ManagedStorage> closed = new ArrayList<>();

  /** The inserts whose rows are not in their tables yet. */
  @GuardedBy("this")
  private final Set<Routed> uncommitted = new HashSet<>();

  /** While a view is added to a table, inserts with later routes than these wait. */
  @GuardedBy("this")
  private final Map<ManagedStorage, Long> held = new HashMap<>();

  /** The first routes that have all populated views of a table. */
  @GuardedBy("this")
  private final Map<ManagedStorage, Long> oldestRoutes = new WeakHashMap<>();

  public RunningInserts(Signal ended) {
    this.ended = ended;
  }

  /** An insert that is counted until this is closed, once. */
  public interface Entry extends AutoCloseable {
    @Override
    void close();

    /** Says that the table has the rows, while the insert goes on for its views. */
    default void committed() {}
  }

  /** An insert that feeds the views of some routes. */
  private final class Routed implements Entry {
    final ManagedStorage table;
    private final Entry counted;

    Routed(ManagedStorage table) {
      this.table = table;
      this.counted = enter(table);
    }

    @Override
    public void committed() {
      boolean awaited;
      synchronized (RunningInserts.this) {
        awaited = uncommitted.remove(this) && held.containsKey(table);
      }
      if (awaited) {
        ended.raise();
      }
    }

    @Override
    public void close() {
      committed();
      counted.close();
    }
  }

  /** Counts an insert that feeds the views of some routes. It waits for {@link #between}. */
  public Entry enter(ManagedStorage table, Routes routes) {
    while (true) {
      synchronized (this) {
        if (routes.number < oldestRoutes.getOrDefault(table, 0L)) {
          throw EngineException.of(
              ErrorCode.ABORTED,
              "a materialized view of table %s was populated after this insert had begun, and would miss its rows; repeat the insert",
              table.name().text());
        }
        if (!isHeld(table, routes)) {
          Routed entry = new Routed(table);
          uncommitted.add(entry);
          return entry;
        }
      }
      Cancellation.current().await(ended, TIMEOUT, () -> !isHeld(table, routes));
    }
  }

  private synchronized boolean isHeld(ManagedStorage table, Routes routes) {
    return routes.number > held.getOrDefault(table, Long.MAX_VALUE);
  }

  /**
   * Adds a view to a table, and reads the table when it has just the rows that the view will not
   * get.
   *
   * @param adding returns routes that have the view
   */
  public void between(
      ManagedStorage table, Routes before, Supplier<Routes> adding, IoAction reading)
      throws IOException {
    while (!hold(table, before)) {
      awaitOrFail(table, () -> isFree(table));
    }
    try {
      Routes after = adding.get();
      awaitOrFail(table, () -> endRoutesBefore(table, after));
      reading.run();
    } finally {
      synchronized (this) {
        held.remove(table);
      }
      ended.raise();
    }
  }

  private synchronized boolean isFree(ManagedStorage table) {
    return !held.containsKey(table);
  }

  private synchronized boolean hold(ManagedStorage table, Routes last) {
    return held.putIfAbsent(table, last.number) == null;
  }

  private synchronized boolean endRoutesBefore(ManagedStorage table, Routes first) {
    if (uncommitted.stream().anyMatch(insert -> insert.table.equals(table))) {
      return false;
    }
    oldestRoutes.put(table, first.number);
    return true;
  }

  private void awaitOrFail(ManagedStorage table, BooleanSupplier condition) {
    if (!Cancellation.current().await(ended, TIMEOUT, condition)) {
      throw EngineException.of(
          ErrorCode.TIMEOUT_EXCEEDED,
          "table %s still has a running insert or other change after %d s, which would be lost; try again when it has ended",
          table.name().text(),
          TIMEOUT.toSeconds());
    }
  }

  public synchronized Entry enter(ManagedStorage table) {
    if (closed.contains(table)) {
      throw EngineException.of(
          ErrorCode.TABLE_IS_READ_ONLY,
          "table %s is being replaced by a query that reads it, and would lose this change; repeat the change when the table has been replaced",
          table.name().text());
    }
    counts.merge(table, 1, Integer::sum);
    return () -> leave(table);
  }

  /** Runs a statement that changes a table, and counts it as an insert. */
  @SuppressWarnings("try")
  public // the entry only has to be there
  void changing(ManagedStorage table, IoAction statement) throws IOException {
    try (Entry counted = enter(table)) {
      statement.run();
    }
  }

  private void leave(ManagedStorage table) {
    boolean awaited;
    synchronized (this) {
      awaited =
          counts.compute(table, (any, count) -> count == 1 ? null : count - 1) == null
              && closed.contains(table);
    }
    if (awaited) {
      ended.raise();
    }
  }

  /** Runs work while a table has no inserts: running ones are waited for, new ones refused. */
  public <T> T without(ManagedStorage table, CatalogLock.Step<T> work) throws IOException {
    synchronized (this) {
      closed.add(table);
    }
    try {
      awaitOrFail(table, () -> idle(table));
      return work.run();
    } finally {
      synchronized (this) {
        closed.remove(table);
      }
    }
  }

  public synchronized boolean admits(ManagedStorage table) {
    return !closed.contains(table);
  }

  private synchronized boolean idle(ManagedStorage table) {
    return !counts.containsKey(table);
  }
}
