package io.coppice.engine.scan;

import io.coppice.base.error.Closing;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.catalog.Catalog;
import io.coppice.language.statement.TableName;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Several tables as they were at one moment. Their scans see each transaction whole or not at all,
 * however often and however late they are planned.
 *
 * <pre>{@code
 * try (ScanSnapshot snapshot = catalog.snapshot(List.of(orders, items));
 *     ScanPlan left = snapshot.newScan(orders).plan();
 *     ScanPlan right = snapshot.newScan(items).plan()) { … }
 * }</pre>
 *
 * <p>It keeps the tables' files until it and all its plans are closed. {@link ScanCatalog} has the
 * exceptions for each source. Thread-safe; closing twice is harmless.
 */
public final class ScanSnapshot implements AutoCloseable {
  private final Map<TableName, ScanSource> tables;
  private final List<AutoCloseable> owned;

  /** The snapshot itself until it ends, and each of its open plans. */
  private final AtomicInteger users = new AtomicInteger(1);

  /** Null while it is open. */
  private final AtomicReference<String> ending = new AtomicReference<>();

  /**
   * @param tables give the same rows to each plan, and hold nothing for it
   * @param owned keeps their files
   */
  ScanSnapshot(Map<TableName, ScanSource> tables, List<AutoCloseable> owned) {
    this.tables = Map.copyOf(tables);
    this.owned = owned;
  }

  /** The tables that it was taken of, each with its database. */
  public Set<TableName> tables() {
    return tables.keySet();
  }

  /**
   * Begins a scan of one of its tables. A name without a database is in {@code default}.
   *
   * @throws EngineException UNKNOWN_TABLE
   */
  public TableScan newScan(TableName table) {
    TableName full = table.in(Catalog.DEFAULT_DATABASE);
    return TableScan.of(full, source(full));
  }

  ScanSource source(TableName name) {
    ScanSource fixed = tables.get(name);
    if (fixed == null) {
      throw EngineException.of(
          ErrorCode.UNKNOWN_TABLE,
          "the snapshot has no table %s; it was taken of %s, so take a snapshot that"
              + " includes this table",
          name.text(),
          tables.keySet().stream().map(TableName::text).sorted().toList());
    }
    return new ScanSource() {
      @Override
      public Described describe() throws IOException {
        return fixed.describe();
      }

      @Override
      public ScanPlan plan(Planner planner) throws IOException {
        return planOf(name, fixed, planner);
      }
    };
  }

  private ScanPlan planOf(TableName name, ScanSource fixed, ScanSource.Planner planner)
      throws IOException {
    if (ending.get() != null || users.getAndUpdate(count -> count == 0 ? 0 : count + 1) == 0) {
      throw EngineException.of(
          ErrorCode.ABORTED,
          "can't plan a scan of table %s: its snapshot %s; take a new snapshot",
          name.text(),
          ending.get());
    }
    boolean planned = false;
    try {
      ScanPlan plan = fixed.plan(moment -> planner.plan(moment.releasing(this::release)));
      planned = true;
      return plan;
    } finally {
      if (!planned) {
        release();
      }
    }
  }

  private void release() throws IOException {
    if (users.decrementAndGet() == 0) {
      Closing.all(owned);
    }
  }

  /** Allows no further plan. The reason completes the words "its snapshot". */
  void end(String reason) throws IOException {
    if (ending.compareAndSet(null, reason)) {
      release();
    }
  }

  /** Allows no further plan. Open plans can still be read. */
  @Override
  public void close() throws IOException {
    end("was closed");
  }
}
