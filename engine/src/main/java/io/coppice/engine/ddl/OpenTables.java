package io.coppice.engine.ddl;

import io.coppice.base.disk.Disk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.base.time.Backoff;
import io.coppice.engine.Engine;
import io.coppice.engine.catalog.Catalog;
import io.coppice.engine.catalog.CatalogLock;
import io.coppice.engine.catalog.DatabaseEntry;
import io.coppice.engine.catalog.Layout;
import io.coppice.engine.catalog.NameIndex;
import io.coppice.engine.catalog.TableEntry;
import io.coppice.engine.mergetree.MergeTreeStorage;
import io.coppice.engine.replicated.AbandonedReplicas;
import io.coppice.engine.replicated.ReplicatedStorage;
import io.coppice.engine.runtime.Cleanup;
import io.coppice.engine.view.DeferredTable;
import io.coppice.engine.view.ManagedStorage;
import io.coppice.engine.view.StorageContext;
import io.coppice.engine.view.ViewStorage;
import io.coppice.language.statement.TableName;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Opens the tables of the catalog, holds them by name, and retires them. Guarded by the {@link
 * CatalogLock}; lookups use {@link TableRegistry}. With assertions on, that compares each
 * publication with all open tables.
 *
 * <p>A {@link DeferredTable} is opened and taken over as soon as a change asks for its name.
 */
public final class OpenTables {
  private static final System.Logger LOG = System.getLogger(Engine.class.getName());
  private static final Backoff REOPENING =
      new Backoff(Duration.ofSeconds(1), Duration.ofMinutes(1));

  private final TableRegistry registry;
  private final StorageContext context;
  private final CatalogLock lock;
  private final Catalog catalog;
  private final Disk disk;
  private final DefinitionRewrites following;
  private final DetachingTables detaching;
  private final AbandonedReplicas abandoned;
  private final Map<TableName, ManagedStorage> tables = new LinkedHashMap<>();
  private final Map<TableName, String> broken = new LinkedHashMap<>();

  private final Map<TableName, DeferredTable> deferred = new LinkedHashMap<>();
  private final DeferredOpening deferral;

  /** The names whose entries or tables may differ from what was last published. */
  private final Set<TableName> changed = new TreeSet<>(NameIndex.ORDER);

  /** The broken tables that are tried again. Read without the lock. */
  private final Map<UUID, Waiting> waiting = new ConcurrentHashMap<>();

  /** The detached tables that are still in use. Changed without the lock. */
  private final Set<ManagedStorage> stillRead = ConcurrentHashMap.newKeySet();

  /**
   * @param forStore whether its object store has failed, and not the disk at its first use
   */
  private record Waiting(int failures, long dueNanos, boolean forStore) {}

  /** The tables and views that are being filled and have no name yet. */
  private final List<ManagedStorage> staged = new ArrayList<>();

  /** The staged views that get new rows, with their inner tables. */
  private final List<ManagedStorage> populating = new ArrayList<>();

  OpenTables(
      TableRegistry registry,
      StorageContext context,
      DefinitionRewrites following,
      DetachingTables detaching,
      AbandonedReplicas abandoned) {
    this.registry = registry;
    this.context = context;
    this.lock = context.catalog();
    this.catalog = lock.get();
    this.disk = context.resources().disk();
    this.following = following;
    this.detaching = detaching;
    this.abandoned = abandoned;
    this.deferral = new DeferredOpening(context);
  }

  /** The open table of a name; null if there is none. */
  ManagedStorage get(TableName name) {
    takeOver(name);
    return tables.get(name);
  }

  boolean has(TableName name) {
    return get(name) != null;
  }

  /** Any thread may use it. */
  DeferredOpening deferral() {
    return deferral;
  }

  /** The deferred table of a name, until it is taken over. */
  Optional<DeferredTable> deferred(TableName name) {
    return Optional.ofNullable(deferred.get(name));
  }

  /** The same, unless it must be taken over because it may have changed. */
  Optional<DeferredTable> stillDeferred(TableName name) {
    return deferred(name)
        .filter(DeferredTable::isUntried)
        .filter(table -> catalog.table(name).equals(Optional.of(table.entry())));
  }

  /** Opens a deferred table, which is then like any other. */
  private void takeOver(TableName name) {
    DeferredTable table = deferred.get(name);
    if (table != null) {
      table.open().ifPresent(first -> tables.put(name, first.storage()));
      table.failure().ifPresent(reason -> broken.put(name, reason));
      if (table.hasFailedOnDisk()) {
        waiting.put(table.entry().uuid(), new Waiting(1, nowNanos(), false));
      }
      deferred.remove(name);
      changed.add(name);
    }
  }

  /** Takes over the deferred tables that somebody has opened, or has found broken. */
  void takeOverOpened() {
    for (DeferredTable table : List.copyOf(deferred.values())) {
      if (!table.isUntried()) {
        takeOver(table.name());
      }
    }
  }

  /** Begins the background work of the open tables, and of those that are opened later. */
  void start() {
    deferral.start();
    takeOverOpened();
    tables.values().forEach(ManagedStorage::start);
  }

  /** Lets no further table be opened. Returns the deferred ones that are open. */
  List<ManagedStorage> closeDeferred() {
    List<ManagedStorage> open = new ArrayList<>();
    for (DeferredTable table : deferred.values()) {
      table.close().ifPresent(open::add);
    }
    deferred.clear();
    return open;
  }

  /** The open tables that have names, without the deferred ones. */
  Collection<ManagedStorage> named() {
    return Collections.unmodifiableCollection(tables.values());
  }

  /** Why tables could not be opened. */
  Map<TableName, String> broken() {
    return Collections.unmodifiableMap(broken);
  }

  /** Whether a table is closed only because its object store is away. */
  boolean waits(UUID table) {
    return Optional.ofNullable(waiting.get(table)).filter(Waiting::forStore).isPresent();
  }

  /** The tables without names: new ones, and the replicas of dropped ones. */
  List<ManagedStorage> staged() {
    return staged;
  }

  /** The {@link #staged} tables that get new rows. */
  List<ManagedStorage> populating() {
    return populating;
  }

  void noteChange(TableName name) {
    changed.add(name);
  }

  /** The names that have to be published. */
  List<TableName> changed() {
    return List.copyOf(changed);
  }

  /** Forgets the changes, except those of tables that have yet to adopt their entries. */
  void published() {
    changed.removeIf(name -> unadopted(name).isEmpty());
  }

  private Optional<TableEntry> unadopted(TableName name) {
    return catalog
        .table(name)
        .filter(entry -> deferred(name).filter(table -> table.entry().equals(entry)).isEmpty())
        .filter(entry -> has(name) && !entry.equals(get(name).entry()));
  }

  private void put(TableName name, ManagedStorage table) {
    changed.add(name);
    tables.put(name, table);
  }

  /** Frees a name, and returns its open table; null if there is none. */
  ManagedStorage remove(TableName name) {
    takeOver(name);
    broken.remove(name);
    changed.add(name);
    return tables.remove(name);
  }

  /** Gives tables other names, all at once. */
  void rename(Map<TableName, TableName> names) {
    names.keySet().forEach(this::takeOver);
    rename(broken, names);
    rename(tables, names);
    changed.addAll(names.keySet());
    changed.addAll(names.values());
  }

  private static <T> void rename(Map<TableName, T> byName, Map<TableName, TableName> names) {
    Map<TableName, T> moved = new LinkedHashMap<>();
    names.forEach(
        (from, to) ->
            Optional.ofNullable(byName.remove(from)).ifPresent(one -> moved.put(to, one)));
    byName.putAll(moved);
  }

  /** Frees all names, when the engine closes. */
  void clear() {
    tables.clear();
  }

  /** Opens the tables of a database when the engine starts. Plain ones may be deferred. */
  void openOrDefer(DatabaseEntry database) {
    openTables(database, entry -> deferral.of(database, entry));
  }

  void openTables(DatabaseEntry database) {
    openTables(database, entry -> Optional.empty());
  }

  private void openTables(
      DatabaseEntry database, Function<TableEntry, Optional<DeferredTable>> deferring) {
    context.resources().replication().ifPresent(shared -> shared.nameReplica(database));
    for (TableEntry entry : catalog.tables(database.name())) {
      if (!entry.detached()) {
        deferring
            .apply(entry)
            .ifPresentOrElse(table -> deferred.put(entry.name(), table), () -> openTable(entry));
      }
    }
  }

  private void openTable(TableEntry entry) {
    try {
      context.resources().disks().outages().requireStoresOf(entry.uuid());
      serve(entry.name(), opened(entry));
    } catch (EngineException | IOException e) {
      failed(entry, e, 1);
    }
  }

  private void failed(TableEntry entry, Exception e, int failures) {
    String reason = String.valueOf(e.getMessage());
    long dueNanos = nowNanos() + REOPENING.after(failures).toNanos();
    if (e instanceof EngineException error
        && error.code() == ErrorCode.S3_ERROR
        && !context.resources().config().readOnly()) {
      reason += "; it is opened when the store answers";
      waiting.put(entry.uuid(), new Waiting(failures, dueNanos, true));
    } else if (failures > 1 && IoFailures.cause(e).isPresent()) {
      waiting.put(entry.uuid(), new Waiting(failures, dueNanos, false));
    }
    if (broken.put(entry.name(), reason) == null) {
      logBroken(entry, reason, e);
    } else {
      LOG.log(System.Logger.Level.DEBUG, "table " + entry.name().text(), e);
    }
  }

  static void logBroken(TableEntry entry, String reason, Exception e) {
    LOG.log(
        System.Logger.Level.ERROR, "table {0} is not available: {1}", entry.name().text(), reason);
    LOG.log(System.Logger.Level.DEBUG, "table " + entry.name().text(), e);
  }

  private long nowNanos() {
    return context.resources().config().time().monotonicNanos();
  }

  /** Opens the tables whose stores or disks are back. The caller does not hold the lock. */
  void openWaiting() {
    waiting.forEach(
        (uuid, wait) -> {
          if (nowNanos() - wait.dueNanos() >= 0) {
            try {
              context.resources().disks().outages().requireStoresOf(uuid);
              lock.tidy("open a table", () -> reopen(uuid, wait));
            } catch (EngineException | IOException e) {
              LOG.log(System.Logger.Level.DEBUG, "a table still waits for its store", e);
            }
          }
        });
  }

  private void reopen(UUID uuid, Waiting wait) {
    waiting.remove(uuid);
    for (TableName name : List.copyOf(broken.keySet())) {
      Optional<TableEntry> entry =
          catalog.table(name).filter(one -> one.uuid().equals(uuid) && !one.detached());
      if (entry.isPresent()) {
        try {
          ManagedStorage table = opened(entry.get());
          put(name, table);
          broken.remove(name);
          table.start();
          LOG.log(System.Logger.Level.INFO, "table {0} is available now", name.text());
        } catch (EngineException | IOException e) {
          failed(entry.get(), e, wait.failures() + 1);
        }
      }
    }
  }

  ManagedStorage opened(TableEntry entry) throws IOException {
    detaching.requireNone(table -> table.uuid().equals(entry.uuid()));
    ManagedStorage table =
        registry
            .factory(entry.create())
            .open(entry, disk.within(Layout.store(entry.uuid())), context);
    for (ManagedStorage earlier : stillRead) {
      if (earlier.uuid().equals(entry.uuid())
          && earlier instanceof MergeTreeStorage before
          && table instanceof MergeTreeStorage now) {
        // A reader would take a new part for the one whose name it has.
        now.state().skipBlocksUpTo(before.state().nextBlocks(0) - 1);
      }
    }
    return table;
  }

  /** Registers an open table. */
  void serve(TableName name, ManagedStorage table) {
    lock.afterwards(table::awaitStart);
    put(name, table);
    broken.remove(name);
  }

  /** Registers and starts a new table; the caller waits for its start. */
  void serveStarting(TableName name, ManagedStorage table) {
    put(name, table);
    table.start();
  }

  /** Closes a table whose files stay. */
  void detach(ManagedStorage table, String why) {
    stillRead.add(table);
    table.retire(why, () -> stillRead.remove(table));
    detaching.add(table);
    lock.afterwards(
        () -> {
          try {
            table.shutdown();
            Cleanup.run(
                "write the parts of " + table.name().text(),
                () -> context.resources().redo().releaseLogged(Layout.store(table.uuid())));
          } finally {
            table.whenUnwritten(() -> detaching.remove(table));
          }
        });
  }

  /** Gives each open table the name and the definition that the catalog has for it. */
  public void adoptEntries() {
    changed().forEach(name -> unadopted(name).ifPresent(entry -> get(name).become(entry)));
  }

  /** A table, or a view and its inner table. */
  List<TableEntry> withInner(TableEntry entry) {
    return Stream.concat(
            Stream.of(entry), ViewStorage.innerName(entry).flatMap(catalog::table).stream())
        .toList();
  }

  /** The entry of a name. Throws if there is none, unless {@code ifExists}. */
  Optional<TableEntry> known(TableName full, boolean ifExists) {
    catalog.requireDatabase(full.database().orElseThrow());
    Optional<TableEntry> entry = catalog.table(full);
    if (entry.isEmpty() && !ifExists) {
      registry.storage(full); // says why
    }
    return entry;
  }

  /** Retires a table that the catalog has dropped. */
  public void forget(TableEntry entry) throws IOException {
    retire(remove(entry.name()), entry, "was dropped");
  }

  /** Deletes a table's files when nothing uses them any more. */
  void retire(ManagedStorage table, TableEntry entry, String why) throws IOException {
    following.forget(entry);
    LeavingReplicas leaving = registry.leaving();
    if (table == null && leaving.keepsClosed(entry)) {
      leaving.takeOver(entry);
      return;
    }
    if (table == null) {
      catalog.finishDrop(entry);
      lock.afterwards(() -> registry.factory(entry.create()).unregister(entry, context));
      return;
    }
    Runnable ending = table.beginDrop();
    lock.afterwards(
        () -> {
          try {
            ending.run();
          } catch (EngineException e) {
            if (table instanceof ReplicatedStorage) {
              abandoned.add(entry);
            }
            throw e;
          }
        });
    table.retire(
        why,
        () -> {
          try {
            if (!leaving.takeOver(entry)) {
              catalog.finishDrop(entry);
            }
          } catch (IOException e) {
            // The next start deletes what is left.
            LOG.log(System.Logger.Level.WARNING, "files of dropped " + entry.name().text(), e);
          }
        });
  }
}
