package io.coppice.engine.ddl;

import io.coppice.base.disk.Disk;
import io.coppice.base.duty.Scheduler;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.engine.DdlQueue;
import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.EngineObjects;
import io.coppice.engine.InsertRoute;
import io.coppice.engine.ReplicationConfig;
import io.coppice.engine.Storage;
import io.coppice.engine.TemporaryTable;
import io.coppice.engine.background.WorkSource;
import io.coppice.engine.catalog.AmbiguousTimes;
import io.coppice.engine.catalog.Catalog;
import io.coppice.engine.catalog.CatalogLock;
import io.coppice.engine.catalog.DatabaseEntry;
import io.coppice.engine.catalog.Links;
import io.coppice.engine.catalog.NameIndex;
import io.coppice.engine.catalog.PersistentMap;
import io.coppice.engine.catalog.TableEntry;
import io.coppice.engine.catalog.Unserved;
import io.coppice.engine.distributed.DistributedFactory;
import io.coppice.engine.insert.CommitRecords;
import io.coppice.engine.insert.JointCommits;
import io.coppice.engine.mergetree.MergeTreeFactory;
import io.coppice.engine.producer.FreedNames;
import io.coppice.engine.producer.PositionHandOver;
import io.coppice.engine.replicated.AbandonedReplicas;
import io.coppice.engine.replicated.ReplicatedFactory;
import io.coppice.engine.replicated.ReplicatedStorage;
import io.coppice.engine.replicated.SharedDrops;
import io.coppice.engine.resources.EngineResources;
import io.coppice.engine.snapshot.CatalogVersion;
import io.coppice.engine.snapshot.SnapshotSource;
import io.coppice.engine.table.TableMoves;
import io.coppice.engine.table.TableState;
import io.coppice.engine.version.JointPublications;
import io.coppice.engine.view.DeferredTable;
import io.coppice.engine.view.ManagedStorage;
import io.coppice.engine.view.MemoryMerge;
import io.coppice.engine.view.MemoryStorage;
import io.coppice.engine.view.PartlessDefinitions;
import io.coppice.engine.view.Routes;
import io.coppice.engine.view.RunningInserts;
import io.coppice.engine.view.StorageContext;
import io.coppice.engine.view.StorageFactory;
import io.coppice.engine.view.TableVersion;
import io.coppice.engine.view.Tables;
import io.coppice.engine.view.ViewDefinitions;
import io.coppice.engine.view.ViewStorage;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.Definition;
import io.coppice.language.statement.Statement;
import io.coppice.language.statement.TableName;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The tables of an engine, and the way to the classes that change them. Lookups read an immutable
 * view and take no lock. Thread-safe.
 */
public final class TableRegistry implements Tables {
  private final DdlQueue ddl;
  private final CatalogLock lock;
  private final SnapshotSource snapshots;
  private final StorageContext context;
  private final ViewDefinitions views;
  private final EngineObjects objects;
  private final DroppedTables dropped;
  private final JointCommits jointCommits;
  private final RunningInserts running;
  private final DetachingTables detaching;
  private final AbandonedReplicas abandoned;
  private final SharedDrops sharedDrops;
  private final PositionHandOver handOver;
  private final LeavingReplicas leaving;
  private final NameWatches watches = new NameWatches();
  private final Set<MemoryStorage> temporary = ConcurrentHashMap.newKeySet();

  /** The first one that supports an engine is used. */
  private final List<StorageFactory> factories;

  // Guarded by the lock.
  private final Catalog catalog;
  private final DefinitionRewrites following;
  private final OpenTables open;
  private PersistentMap<TableName, ManagedStorage> served = NameIndex.emptyMap();

  /** The databases and tables after the last change; null when the engine is closed. */
  private volatile CatalogVersion view;

  /** Reads the catalog and opens the tables. Their background work begins with {@link #start}. */
  public TableRegistry(Engine engine, EngineResources resources) throws IOException {
    ddl = engine.ddl();
    EngineConfig config = resources.config();
    Disk disk = resources.disk();
    sharedDrops = new SharedDrops(resources);
    factories =
        List.of(
            new ReplicatedFactory(sharedDrops, this::leaving),
            new MergeTreeFactory(),
            new DistributedFactory(),
            new PartlessFactory(this::factory));
    CommitRecords records =
        new CommitRecords(resources.disks(), config.durability() == Durability.DURABLE);
    Optional<SettledListing.Found> found =
        config.readOnly()
            ? Optional.of(
                SettledListing.of(
                    resources.disks(),
                    records,
                    resources.pendingTransactions()::readFiles,
                    config.time()))
            : Optional.empty();
    found.ifPresent(settled -> resources.disks().list(settled.listing()));
    found.ifPresent(settled -> settled.showIn(resources.redo()));
    catalog =
        Catalog.load(
            resources.disks().listing().over(disk, ""),
            resources.disks().otherRoots(),
            config.path().map(Links::below).orElse(Links.NONE),
            config.uuids(),
            config.readOnly(),
            name -> factory(name).isPresent());
    if (resources.isNewToCoppice()) {
      catalog.adoptTables();
    }
    handOver = new PositionHandOver(this, new FreedNames(disk, config.time()));
    views = new ViewDefinitions(engine, this);
    objects = new EngineObjects(this, resources);
    catalog.bindDefinitions(objects::bound);
    if (!config.readOnly()) {
      records.recover();
    }
    lock = new CatalogLock(catalog, this::publish);
    jointCommits = new JointCommits(records, lock);
    snapshots = new SnapshotSource(resources.versions(), lock);
    following = new DefinitionRewrites(catalog, disk, objects);
    Scheduler scheduler =
        config
            .replication()
            .flatMap(ReplicationConfig::scheduler)
            .orElseGet(() -> resources.distribution().services().scheduler());
    running = new RunningInserts(scheduler.signal());
    detaching = new DetachingTables(scheduler.signal());
    abandoned = new AbandonedReplicas(lock, resources.replication(), sharedDrops);
    context =
        new StorageContext(
            resources,
            lock,
            this,
            new CatalogAlters(this, resources, lock, following),
            views,
            objects,
            running,
            jointCommits,
            new JointPublications(resources.versions(), scheduler.signal()),
            ddl);
    leaving = new LeavingReplicas(this, context);
    open = new OpenTables(this, context, following, detaching, abandoned);
    dropped = new DroppedTables(this, context, open, following, detaching);
    catalog.observe(
        name -> {
          open.noteChange(name);
          following.noteChange(name);
        });
    catalog.databases().forEach(open::openOrDefer);
    publish();
    found.ifPresent(this::noteDoubts);
  }

  private void noteDoubts(SettledListing.Found found) {
    for (TableState table : states()) {
      (hasLostPart(table)
              ? Optional.of(SettledListing.TOO_FAST)
              : found.doubts().apply(table.uuid()))
          .ifPresent(table::doubt);
    }
  }

  private List<TableState> states() {
    return open().stream()
        .flatMap(table -> table.table().stream())
        .map(table -> table.storage().state())
        .toList();
  }

  /** A part that another process deletes while it is opened looks broken. */
  private boolean hasLostPart(TableState table) {
    return !table.partSet().loadReport().broken().isEmpty()
        && SettledListing.hasLost(context.resources().disks(), table.uuid());
  }

  /** Starts the background work of all tables, and waits until they are usable. */
  public void start() {
    if (!context.resources().config().readOnly()) {
      context.resources().pendingTransactions().start();
    }
    lock.change("start tables", open::start);
    abandoned.remove();
    sharedDrops.start();
    leaving.start();
  }

  /**
   * Whether a read-only engine lacks a table or a part, because another process has deleted files
   * of it.
   */
  public boolean wasOvertaken() throws IOException {
    return states().stream().anyMatch(this::hasLostPart)
        || lock.reading(
            () ->
                open.broken().keySet().stream()
                    .flatMap(name -> catalog.table(name).stream())
                    .anyMatch(
                        table ->
                            SettledListing.hasLost(context.resources().disks(), table.uuid())));
  }

  public SnapshotSource snapshots() {
    requireOpen();
    return snapshots;
  }

  public LeavingReplicas leaving() {
    return leaving;
  }

  public StorageContext context() {
    return context;
  }

  /** The open tables, for use under the lock. */
  public OpenTables openTables() {
    return open;
  }

  /** The names by which views follow their tables, for use under the lock. */
  public DefinitionRewrites following() {
    return following;
  }

  /** Opens the tables whose object stores are back. */
  void openWaiting() {
    open.openWaiting();
  }

  public RunningInserts running() {
    return running;
  }

  public CatalogLock lock() {
    return lock;
  }

  /** The columns that may hold either kind of time. */
  public AmbiguousTimes ambiguousTimes() {
    return catalog.ambiguousTimes();
  }

  public ViewDefinitions views() {
    return views;
  }

  public EngineObjects objects() {
    return objects;
  }

  DroppedTables dropped() {
    return dropped;
  }

  PositionHandOver handOver() {
    return handOver;
  }

  JointCommits jointCommits() {
    return jointCommits;
  }

  private Optional<StorageFactory> factory(String engine) {
    return factories.stream().filter(factory -> factory.supports(engine)).findFirst();
  }

  /**
   * For a missing or unknown engine it is the MergeTree factory, which has the default and the
   * error.
   */
  StorageFactory factory(CreateTable create) {
    if (create.view().isPresent() || create.dictionary().isPresent()) {
      return new PartlessFactory(this::factory);
    }
    return create
        .engine()
        .or(
            () ->
                create.source().orElse(null) instanceof CreateTable.Source.Like like
                    ? storage(like.table()).create().engine()
                    : Optional.empty())
        .flatMap(engine -> factory(engine.name()))
        .orElseGet(MergeTreeFactory::new);
  }

  /** Whether a new table would be a MergeTree table. */
  public boolean hasParts(CreateTable create) {
    return factory(create) instanceof MergeTreeFactory;
  }

  // Lookups

  @Override
  public Collection<ManagedStorage> open() {
    CatalogVersion now = view;
    return now == null ? List.of() : now.tables().values();
  }

  @Override
  public Collection<ManagedStorage> alreadyOpen() {
    CatalogVersion now = view;
    if (now == null || now.routes().deferred().isEmpty()) {
      return now == null ? List.of() : now.opened().values();
    }
    return Stream.concat(
            now.opened().values().stream(),
            now.routes().deferred().stream().flatMap(table -> table.ifOpen().stream()))
        .toList();
  }

  /** The tables for the pool of merges, which opens a deferred one when it looks at it. */
  public List<WorkSource> workSources() {
    // A table that is opened meanwhile is in both lists.
    List<WorkSource> all = new ArrayList<>(untried());
    all.addAll(alreadyOpen());
    return all;
  }

  private List<DeferredTable> untried() {
    return routes().deferred().stream().filter(DeferredTable::isUntried).toList();
  }

  /** Lets the background open the deferred tables, and publishes them when all are open. */
  void openUnused() {
    if (!routes().deferred().isEmpty() && open.deferral().isDue()) {
      List<DeferredTable> untried = untried();
      untried.forEach(context.resources().background()::look);
      if (untried.isEmpty()) {
        lock.tidy("open tables", open::takeOverOpened);
      }
    }
  }

  /** Opens the unused tables whose files a clean stop must not leave as they are. */
  void openUntidy() {
    untried().forEach(open.deferral()::openIfUntidy);
  }

  /** The moves between disks of the open tables. */
  public List<TableMoves> moves() {
    return alreadyOpen().stream()
        .flatMap(table -> table.table().stream())
        .map(table -> table.storage().moves())
        .toList();
  }

  public void requireOpen() {
    now();
  }

  @Override
  public List<Storage> storages() {
    return List.copyOf(now().tables().values());
  }

  public List<DatabaseEntry> databaseEntries() {
    return now().databases();
  }

  /** The names of the Replicated databases; none when the engine is closed. */
  List<String> replicatedDatabases() {
    CatalogVersion now = view;
    return now == null ? List.of() : now.replicated();
  }

  /** The error of a table that waits for its object store; empty for any other name. */
  public Optional<String> waitsForStore(TableName name) {
    CatalogVersion now = view;
    return now != null && now.waiting().contains(name)
        ? Optional.of(missing(name).getMessage())
        : Optional.empty();
  }

  @Override
  public List<Unserved> unserved() {
    return now().unserved();
  }

  @Override
  public List<Unserved> knownUnserved() {
    return now().knownUnserved();
  }

  public Map<TableName, Unserved> unservedTables() {
    return now().unservedTables();
  }

  /** Whether the table of a name exists and is not available. */
  boolean isUnserved(TableName name) {
    return now().unserved(name).isPresent();
  }

  private CatalogVersion now() {
    CatalogVersion now = view;
    if (now == null) {
      throw new IllegalStateException("the engine is closed");
    }
    return now;
  }

  /** Shows the catalog to lookups. Under the lock. */
  void publish() {
    List<DatabaseEntry> databases = List.copyOf(catalog.databases());
    List<TableName> changed = open.changed();
    for (TableName name : changed) {
      served =
          open.stillDeferred(name).isEmpty() && open.has(name) && catalog.table(name).isPresent()
              ? served.with(name, open.get(name))
              : served.without(name);
    }
    List<Unserved> unserved = new ArrayList<>(catalog.unserved());
    Map<TableName, Unserved> unservedTables = new LinkedHashMap<>(catalog.unservedTables());
    open.broken()
        .forEach(
            (name, reason) -> {
              Unserved table = broken(name, reason);
              unserved.add(table);
              unservedTables.put(name, table);
            });
    CatalogVersion before = snapshots.catalog();
    CatalogVersion next =
        new CatalogVersion(
            databases,
            databases.stream().filter(DatabaseEntry::replicated).map(DatabaseEntry::name).toList(),
            served,
            Collections.unmodifiableList(unserved),
            Collections.unmodifiableMap(unservedTables),
            open.broken().keySet().stream()
                .filter(
                    name ->
                        catalog.table(name).filter(entry -> open.waits(entry.uuid())).isPresent())
                .collect(Collectors.toUnmodifiableSet()),
            before.routes().after(changed, served, open::deferred, open.populating()),
            snapshots.restrictionMoves());
    // Readers come first, so that no insert uses a definition that they lack.
    snapshots.publish(next, changed);
    view = next;
    changed.forEach(this::markReplica);
    before.routes().sourcesOf(changed).forEach(this::markReplica);
    next.routes().sourcesOf(changed).forEach(this::markReplica);
    objects.lookups().releaseUnused();
    watches.published(changed, before, next);
    open.published();
    assert missedNames().isEmpty() : "changes were not published: " + missedNames();
  }

  /** Tells a replica whether it feeds views, and which of its columns hold instants. */
  private void markReplica(TableName name) {
    if (served.get(name) instanceof ReplicatedStorage replica) {
      replica.mark(!routes().viewsOf(name).isEmpty(), ambiguousTimes());
    }
  }

  /** The names that lookups do not see as they are. It walks all tables, so only tests ask. */
  private List<TableName> missedNames() {
    Function<TableVersion, List<Object>> facts =
        one ->
            List.of(
                one.storage(),
                one.entry(),
                one.present().map(TableState.Present::dataVersion),
                one.view(),
                one.columns());
    return Stream.concat(
            served.keySet().stream(), following.entries().stream().map(TableEntry::name))
        .distinct()
        .filter(name -> open.deferred(name).isEmpty() || routes().deferred(name).isEmpty())
        .filter(
            name ->
                !catalog
                    .table(name)
                    .map(any -> open.get(name))
                    .map(ManagedStorage::version)
                    .map(facts)
                    .equals(view.find(name).map(facts)))
        .toList();
  }

  /** Begins to collect the names whose tables change. The caller closes it. */
  NameWatches.Watch watchNames() {
    return watches.watch();
  }

  @Override
  public Routes routes() {
    CatalogVersion now = view;
    return now == null ? new Routes() : now.routes();
  }

  @Override
  public boolean isCurrent(Routes routes) {
    return routes().equals(routes);
  }

  @Override
  public InsertRoute route(ManagedStorage table) {
    Routes routes = routes();
    return new InsertRoute(routes.of(table), routes, context);
  }

  @Override
  public InsertRoute insertRoute(ManagedStorage table) {
    Routes routes = ddl.gate().awaitRoutes(table.name());
    return new InsertRoute(routes.of(table), routes, context);
  }

  @Override
  public InsertRoute insertRoute(TableName name) {
    requireOpen();
    TableName full = Tables.inDefault(name);
    Routes routes = ddl.gate().awaitRoutes(full);
    return new InsertRoute(routes.find(full).orElseThrow(() -> missing(full)), routes, context);
  }

  private Unserved broken(TableName name, String reason) {
    Optional<TableEntry> entry = catalog.table(name);
    return new Unserved(
        name.text(),
        reason,
        entry.flatMap(ViewStorage::sourceOf),
        entry.flatMap(one -> one.create().view()).map(one -> one.body().text(0)).orElse(""),
        entry);
  }

  @Override
  public List<ViewStorage> materializedViewsOf(TableName table) {
    return routes().viewsOf(table).stream().map(one -> (ViewStorage) one.storage()).toList();
  }

  @Override
  public void requireViewsRun(TableName table, UUID uuid) {
    List<String> views = viewsFedBy(table);
    if (!views.isEmpty()
        && findAnywhere(table).filter(named -> named.uuid().equals(uuid)).isPresent()) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "insert into %s: its rows must also go into %s, a materialized view, which"
              + " cannot run here; %s, or set materialized_views_ignore_errors = 1, with which"
              + " the view misses these rows",
          table.text(),
          String.join(", ", views),
          this.views.runnable()
              ? "insert through ClickHouse"
              : "put engine-query on the class path");
    }
  }

  /** The materialized views that are to get the new rows of a table, and do not here. */
  private List<String> viewsFedBy(TableName table) {
    return Stream.concat(
            knownUnserved().stream()
                .filter(each -> each.fedBy().equals(Optional.of(table)))
                .map(Unserved::name),
            materializedViewsOf(table).stream()
                .filter(any -> !views.runnable())
                .map(each -> each.name().text()))
        .toList();
  }

  @Override
  public ManagedStorage storage(TableName name) {
    TableName full = Tables.inDefault(name);
    return find(full).orElseThrow(() -> missing(full));
  }

  @Override
  public EngineException missing(TableName full) {
    return now().missing(full);
  }

  @Override
  public Optional<ManagedStorage> find(TableName name) {
    TableName full = Tables.inDefault(name);
    CatalogVersion now = now();
    String database = full.database().orElseThrow();
    if (!now.has(database)) {
      throw Catalog.unknownDatabase(database, List.of());
    }
    return now.storage(full);
  }

  @Override
  public Optional<ManagedStorage> findAnywhere(TableName name) {
    return now().storage(Tables.inDefault(name));
  }

  // Changes

  public DatabaseChanges databases() {
    return new DatabaseChanges(lock, catalog, open, dependents(), detaching);
  }

  public NewTables newTables() {
    return new NewTables(this, context, lock, catalog, open, following, abandoned);
  }

  public TableDrops drops() {
    return new TableDrops(this, lock, catalog, open, detaching);
  }

  public TableRenames renames() {
    return new TableRenames(this, catalog, open);
  }

  public Dependents dependents() {
    return new Dependents(this, lock, following, views.engine().access());
  }

  /** Creates a Memory table outside the catalog. */
  public TemporaryTable createTemporary(CreateTable given, Map<String, Literal> allowing) {
    // These engines keep each row as it is or are merged when read, so Memory can hold their rows.
    boolean plain =
        (given.engineName().matches("MergeTree|(Tiny|Stripe)?Log|Set") || MemoryMerge.serves(given))
            && given.ttl().isEmpty()
            && given.columns().stream().allMatch(column -> column.ttl().isEmpty());
    CreateTable create =
        plain
            ? PartlessDefinitions.withoutMergeTreeClauses(given)
                .with(new Definition(PartlessFactory.MEMORY, List.of()))
                .with(Map.<String, Literal>of())
            : given;
    Definition engine = create.engine().orElse(new Definition(PartlessFactory.MEMORY, List.of()));
    if (!engine.name().equals(PartlessFactory.MEMORY)) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "temporary table %s: engine %s is not supported. Use Memory, a Log engine, Set,"
              + " or MergeTree without TTL. The Replacing, Summing, Aggregating and Coalescing"
              + " kinds of MergeTree also work, if the table has no TTL, PARTITION BY or"
              + " is_deleted column",
          create.table(),
          engine.name());
    }
    TableName name = TableName.of(create.table());
    CreateTable complete =
        new PartlessFactory(this::factory).define(create.with(engine), name, allowing, context);
    Optional<MemoryMerge> merge =
        Optional.of(given)
            .filter(MemoryMerge::serves)
            .map(
                one ->
                    new MemoryMerge(
                        one.with(complete.columns()),
                        allowing,
                        context.resources().config().time()));
    MemoryStorage made =
        new MemoryStorage(
            new TableEntry(name, context.resources().config().uuids().get(), complete, false),
            context);
    temporary.add(made);
    requireOpen();
    return new TemporaryTable(made, merge, () -> temporary.remove(made));
  }

  /** See {@link DefinitionRewrites#formerlyNamed}. */
  Set<TableName> formerlyNamed(TableName name) {
    try {
      return lock.reading(() -> following.formerlyNamed(name));
    } catch (IOException e) {
      throw IoFailures.ofWrite("create table " + name.text(), e);
    }
  }

  /**
   * Retires all tables.
   *
   * @return those tables, to be shut down; empty if the registry was closed before
   */
  public Optional<List<ManagedStorage>> close() {
    List<ManagedStorage> retired = new ArrayList<>();
    boolean wasOpen =
        lock.close(
            () -> {
              retired.addAll(open.closeDeferred());
              view = null;
              retired.addAll(open.named());
              retired.addAll(temporary);
              retired.addAll(open.staged());
              retired.forEach(table -> table.retire("belongs to a closed engine", () -> {}));
              open.clear();
              objects.lookups().releaseUnused();
            });
    return wasOpen ? Optional.of(retired) : Optional.empty();
  }

  /** Runs a statement through the log of a Replicated database; false if it belongs to none. */
  boolean ranThroughLog(Statement statement, Map<String, Literal> settings) {
    return ddl.databases().statements().run(statement, settings);
  }

  DdlQueue ddl() {
    return ddl;
  }
}
