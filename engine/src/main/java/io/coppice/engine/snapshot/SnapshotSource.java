package io.coppice.engine.snapshot;

import io.coppice.base.duty.Cancellation;
import io.coppice.engine.catalog.CatalogLock;
import io.coppice.engine.table.HeldTable;
import io.coppice.engine.version.VersionStore;
import io.coppice.engine.view.ManagedStorage;
import io.coppice.engine.view.Routes;
import io.coppice.engine.view.TableVersion;
import io.coppice.language.statement.TableName;
import io.coppice.replicated.plan.MoveWatch;
import io.coppice.replicated.table.ReplicatedTable;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Publishes the catalog of an engine, and opens its snapshots. Thread-safe. */
public final class SnapshotSource {
  private final VersionStore store;
  private final CatalogLock lock;
  private final VersionStore.Slot<CatalogVersion> catalog;
  private final AtomicLong restrictionMoves = new AtomicLong();

  public SnapshotSource(VersionStore store, CatalogLock lock) {
    this.store = store;
    this.lock = lock;
    this.catalog =
        store.slot(
            CatalogVersion.class,
            new CatalogVersion(
                List.of(), List.of(), Map.of(), List.of(), Map.of(), Set.of(), new Routes(), 0));
    catalog.list(true);
  }

  /**
   * Publishes the names and the definitions of all tables at once. Under the catalog's lock.
   *
   * @param changed the names whose tables have come, gone or been altered
   */
  public void publish(CatalogVersion next, Collection<TableName> changed) {
    Set<ManagedStorage> listed = tables(next, changed);
    Set<ManagedStorage> gone = tables(catalog(), changed);
    gone.removeAll(listed);
    store.atomically(
        () -> {
          catalog.update(any -> next);
          gone.forEach(table -> table.list(false));
          listed.forEach(table -> table.list(true));
        });
  }

  private static Set<ManagedStorage> tables(CatalogVersion of, Collection<TableName> names) {
    return names.stream()
        .flatMap(name -> of.ifOpen(name).stream())
        .collect(Collectors.toCollection(HashSet::new));
  }

  /** The catalog of this moment. */
  public CatalogVersion catalog() {
    return store.current().get(catalog);
  }

  /**
   * Opens a snapshot of this moment, which the caller closes.
   *
   * @param withHidden whether it also sees inserts that still commit to other tables
   * @param expecting calls {@link EngineSnapshot#expect} for the tables that will be read. It runs
   *     again for a later moment if rows of one of them are deleted before it is held
   */
  public EngineSnapshot open(boolean withHidden, Consumer<EngineSnapshot> expecting) {
    QuorumChecks quorums = new QuorumChecks(store.announced().open());
    Map<ReplicatedTable, MoveWatch.Mark> moveMarks = new ConcurrentHashMap<>();
    while (true) {
      VersionStore.Version version = store.current();
      EngineSnapshot snapshot =
          new EngineSnapshot(this, version, version.get(catalog), withHidden, quorums, moveMarks);
      boolean complete = false;
      try {
        expecting.accept(snapshot);
        complete = !snapshot.isTooOld();
      } finally {
        if (!complete) {
          snapshot.close();
        }
      }
      if (complete) {
        return snapshot;
      }
      Cancellation.current().check();
    }
  }

  /**
   * Opens a snapshot for a statement of a transaction. The caller closes it.
   *
   * @param uncommitted holds the rows of a table that the transaction has changed
   */
  public EngineSnapshot open(
      VersionStore.Version pinned, Function<TableVersion, Optional<HeldTable>> uncommitted) {
    EngineSnapshot snapshot =
        new EngineSnapshot(
            this,
            pinned,
            catalogIn(pinned),
            false,
            new QuorumChecks(List.of()),
            new ConcurrentHashMap<>());
    snapshot.seeing(uncommitted);
    return snapshot;
  }

  public CatalogVersion catalogIn(VersionStore.Version version) {
    return version.get(catalog);
  }

  /** Announces that policies or grants are about to follow a rename. Under the catalog's lock. */
  public void moveRestrictions() {
    restrictionMoves.incrementAndGet();
  }

  public long restrictionMoves() {
    return restrictionMoves.get();
  }

  /** The catalog when the running change, if any, has ended. */
  CatalogVersion settledCatalog() {
    lock.ifOpen(() -> {});
    return catalog();
  }
}
