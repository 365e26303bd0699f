package io.coppice.engine;

import io.coppice.base.disk.Disk;
import io.coppice.base.duty.Scheduler;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.engine.catalog.Catalog;
import io.coppice.engine.catalog.DatabaseEntry;
import io.coppice.engine.catalog.Layout;
import io.coppice.engine.catalog.Links;
import io.coppice.engine.catalog.TableEntry;
import io.coppice.engine.catalog.Unserved;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.CreateDatabase;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.Definition;
import io.coppice.language.statement.Rename;
import io.coppice.language.statement.TableName;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The open tables of an engine, and the statements that create, drop, attach and rename databases
 * and tables. Lookups read an immutable view and take no lock. Thread-safe.
 */
final class TableRegistry {
  private static final System.Logger LOG = System.getLogger(Engine.class.getName());

  private final Disk disk;
  private final CatalogLock lock;
  private final StorageContext context;
  private final ViewDefinitions views;
  private final JointCommits jointCommits;
  private final RunningInserts running;
  private final DetachingTables detaching;
  private final AbandonedReplicas abandoned;
  private final NameWatches watches = new NameWatches();
  private final Set<MemoryStorage> temporary = ConcurrentHashMap.newKeySet();

  /** The first one that supports an engine is used. */
  private final List<StorageFactory> factories;

  // Guarded by the lock.
  private final Catalog catalog;
  private final Map<TableName, ManagedStorage> tables = new LinkedHashMap<>();
  private final Map<TableName, String> broken = new LinkedHashMap<>();
  private final ViewFollowing following;

  /** The tables and views that are being filled and have no name yet. */
  private final List<ManagedStorage> staged = new ArrayList<>();

  /** The staged views that get new rows, with their inner tables. */
  private final List<ManagedStorage> populating = new ArrayList<>();

  /** What there was after the last change; null when the engine is closed. */
  private volatile View view;

  /**
   * The databases and tables of one moment.
   *
   * @param databases in the order of their names
   * @param tables that are served, by database and name
   */
  private record View(
      List<DatabaseEntry> databases,
      Map<TableName, ManagedStorage> tables,
      List<Unserved> unserved,
      Routes routes) {

    boolean has(String database) {
      return databases.stream().anyMatch(entry -> entry.name().equals(database));
    }

    List<String> names() {
      return databases.stream().map(DatabaseEntry::name).toList();
    }
  }

  /** Reads the catalog and opens the tables. Their background work begins with {@link #start}. */
  TableRegistry(Engine engine, EngineResources resources) throws IOException {
    EngineConfig config = resources.config();
    disk = resources.disk();
    factories =
        List.of(
            new ReplicatedFactory(),
            new MergeTreeFactory(),
            new DistributedFactory(),
            new PartlessFactory());
    catalog =
        Catalog.load(
            disk,
            config.path().map(Links::below).orElse(Links.NONE),
            config.uuids(),
            config.readOnly(),
            name -> factory(name).isPresent());
    views = new ViewDefinitions(engine, this);
    jointCommits = new JointCommits(disk, config.durability() == Durability.DURABLE);
    if (!config.readOnly()) {
      jointCommits.recover();
    }
    lock = new CatalogLock(catalog, this::publish);
    following = new ViewFollowing(catalog, disk);
    Scheduler scheduler =
        config
            .replication()
            .flatMap(ReplicationConfig::scheduler)
            .orElseGet(() -> resources.distribution().services().scheduler());
    running = new RunningInserts(scheduler.signal());
    detaching = new DetachingTables(scheduler.signal());
    abandoned = new AbandonedReplicas(lock, resources.replication());
    context = new StorageContext(resources, lock, this);
    catalog.databases().forEach(this::openTables);
    publish();
  }

  /** Starts the background work of all tables, and waits until they are usable. */
  void start() {
    lock.change("start tables", () -> tables.values().forEach(ManagedStorage::start));
    abandoned.remove();
  }

  RunningInserts running() {
    return running;
  }

  CatalogLock lock() {
    return lock;
  }

  ViewDefinitions views() {
    return views;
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
    if (create.view().isPresent()) {
      return new PartlessFactory();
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
  boolean hasParts(CreateTable create) {
    return factory(create) instanceof MergeTreeFactory;
  }

  private void openTables(DatabaseEntry database) {
    for (TableEntry entry : catalog.tables(database.name())) {
      if (!entry.detached()) {
        openTable(entry);
      }
    }
  }

  private void openTable(TableEntry entry) {
    try {
      serve(entry.name(), opened(entry));
      broken.remove(entry.name());
    } catch (EngineException | IOException e) {
      LOG.log(
          System.Logger.Level.ERROR,
          "table {0} is not available: {1}",
          entry.name().text(),
          e.getMessage());
      LOG.log(System.Logger.Level.DEBUG, "table " + entry.name().text(), e);
      broken.put(entry.name(), String.valueOf(e.getMessage()));
    }
  }

  private ManagedStorage opened(TableEntry entry) throws IOException {
    detaching.requireNone(table -> table.uuid().equals(entry.uuid()));
    return factory(entry.create()).open(entry, disk.within(Layout.store(entry.uuid())), context);
  }

  /** Registers an open table. */
  private void serve(TableName name, ManagedStorage table) {
    lock.afterwards(table::awaitStart);
    tables.put(name, table);
  }

  /** Closes a table whose files stay. */
  private void detach(ManagedStorage table, String why) {
    table.retire(why, () -> {});
    detaching.add(table);
    lock.afterwards(
        () -> {
          try {
            table.shutdown();
          } finally {
            table.whenUnwritten(() -> detaching.remove(table));
          }
        });
  }

  // Lookups

  /** The open tables, by database and name; none when the engine is closed. */
  Collection<ManagedStorage> open() {
    View now = view;
    return now == null ? List.of() : now.tables().values();
  }

  void requireOpen() {
    now();
  }

  List<Storage> storages() {
    return List.copyOf(now().tables().values());
  }

  List<DatabaseEntry> databaseEntries() {
    return now().databases();
  }

  List<Unserved> unserved() {
    return now().unserved();
  }

  private View now() {
    View now = view;
    if (now == null) {
      throw new IllegalStateException("the engine is closed");
    }
    return now;
  }

  private void publish() {
    List<DatabaseEntry> databases = List.copyOf(catalog.databases());
    Map<TableName, ManagedStorage> served = new LinkedHashMap<>();
    for (DatabaseEntry database : databases) {
      for (TableEntry entry : catalog.tables(database.name())) {
        Optional.ofNullable(tables.get(entry.name())).ifPresent(t -> served.put(entry.name(), t));
      }
    }
    List<Unserved> unserved = new ArrayList<>(catalog.unserved());
    broken.forEach((name, reason) -> unserved.add(broken(name, reason)));
    View before = view;
    view =
        new View(
            databases,
            Collections.unmodifiableMap(served),
            Collections.unmodifiableList(unserved),
            new Routes(served.values(), populating));
    watches.published(before == null ? Map.of() : before.tables(), served);
  }

  /** Begins to collect the names whose tables change. The caller closes it. */
  NameWatches.Watch watchNames() {
    return watches.watch();
  }

  /** The routes of now; none when the engine is closed. */
  Routes routes() {
    View now = view;
    return now == null ? new Routes(List.of(), List.of()) : now.routes();
  }

  boolean isCurrent(Routes routes) {
    return routes().equals(routes);
  }

  InsertRoute route(ManagedStorage table) {
    Routes routes = routes();
    return new InsertRoute(routes.of(table), routes, context);
  }

  InsertRoute route(TableName name) {
    Routes routes = now().routes();
    TableName full = inDefault(name);
    return new InsertRoute(routes.find(full).orElseThrow(() -> missing(full)), routes, context);
  }

  private Unserved broken(TableName name, String reason) {
    Optional<TableEntry> entry = catalog.table(name);
    return new Unserved(
        name.text(),
        reason,
        entry.flatMap(ViewStorage::sourceOf),
        entry.flatMap(one -> one.create().view()).map(one -> one.body().text(0)).orElse(""));
  }

  /** The open materialized views whose source is a table, by name. */
  List<ViewStorage> materializedViewsOf(TableName table) {
    return routes().viewsOf(table).stream().map(one -> (ViewStorage) one.storage()).toList();
  }

  /** The materialized views that are to get the new rows of a table, and do not here. */
  List<String> viewsFedBy(TableName table) {
    return Stream.concat(
            now().unserved().stream()
                .filter(each -> each.fedBy().equals(Optional.of(table)))
                .map(Unserved::name),
            materializedViewsOf(table).stream()
                .filter(any -> !views.runnable())
                .map(each -> each.name().text()))
        .toList();
  }

  static TableName inDefault(TableName name) {
    return name.in(Catalog.DEFAULT_DATABASE);
  }

  ManagedStorage storage(TableName name) {
    TableName full = inDefault(name);
    return find(full).orElseThrow(() -> missing(full));
  }

  /** Why no open table has a name. */
  EngineException missing(TableName full) {
    View now = now();
    String database = full.database().orElseThrow();
    if (!now.has(database)) {
      return Catalog.unknownDatabase(database, now.names());
    }
    return now.unserved().stream()
        .filter(there -> there.name().equals(full.text()))
        .map(
            there ->
                EngineException.of(
                    ErrorCode.NOT_IMPLEMENTED,
                    "table %s is not available: %s",
                    full.text(),
                    there.reason()))
        .findFirst()
        .orElseGet(
            () ->
                EngineException.of(
                    ErrorCode.UNKNOWN_TABLE, "table %s does not exist", full.text()));
  }

  Optional<ManagedStorage> find(TableName name) {
    TableName full = inDefault(name);
    View now = now();
    String database = full.database().orElseThrow();
    if (!now.has(database)) {
      throw Catalog.unknownDatabase(database, now.names());
    }
    return Optional.ofNullable(now.tables().get(full));
  }

  /** As {@link #find}, but the database need not exist. */
  Optional<ManagedStorage> findAnywhere(TableName name) {
    return Optional.ofNullable(now().tables().get(inDefault(name)));
  }

  /** The table that holds the rows of a name: itself, or the inner table of a view. */
  static ManagedStorage holder(ManagedStorage storage) {
    return storage instanceof ViewStorage view ? view.inner().orElse(storage) : storage;
  }

  /** A table that must be of a MergeTree engine. */
  AbstractMergeTreeStorage mergeTree(TableName name) {
    return mergeTree(storage(name));
  }

  static AbstractMergeTreeStorage mergeTree(ManagedStorage storage) {
    return holder(storage)
        .table()
        .orElseThrow(() -> storage.unsupported("this operation: it needs a MergeTree table"))
        .storage();
  }

  // Databases

  void createDatabase(CreateDatabase create) {
    String engine = create.engine().map(e -> e.name()).orElse("Atomic");
    if (!engine.equals("Atomic")) {
      throw EngineException.of(
          ErrorCode.UNKNOWN_DATABASE_ENGINE,
          "database %s: engine %s is not supported, only Atomic",
          create.database(),
          engine);
    }
    if (create.attach()) {
      detaching.await(in(create.database()));
    }
    lock.change(
        "create database " + create.database(),
        () -> {
          if (catalog.database(create.database()).isPresent()) {
            if (create.ifNotExists()) {
              return;
            }
            throw EngineException.of(
                ErrorCode.DATABASE_ALREADY_EXISTS, "database %s already exists", create.database());
          }
          if (create.attach()) {
            detaching.requireNone(table -> in(create.database()).test(table.name()));
            catalog.attachDatabase(create);
            openTables(catalog.requireDatabase(create.database()));
          } else {
            catalog.createDatabase(create);
          }
        });
  }

  /** Matches the tables of a database. */
  static Predicate<TableName> in(String database) {
    return name -> name.database().equals(Optional.of(database));
  }

  void detachDatabase(String name, boolean ifExists) {
    lock.change(
        "detach database " + name,
        () -> {
          if (catalog.database(name).isEmpty() && ifExists) {
            return;
          }
          catalog.requireDatabase(name);
          for (TableEntry entry : catalog.tables(name)) {
            broken.remove(entry.name());
            Optional.ofNullable(tables.remove(entry.name()))
                .ifPresent(table -> detach(table, "was detached with its database"));
          }
          catalog.detachDatabase(name);
        });
  }

  void dropDatabase(String name, boolean ifExists) {
    lock.change(
        "drop database " + name,
        () -> {
          if (catalog.database(name).isEmpty() && ifExists) {
            return;
          }
          catalog.requireDatabase(name);
          List<TableEntry> dropped = catalog.tables(name);
          catalog.dropDatabase(name);
          for (TableEntry table : dropped) {
            forget(table);
          }
        });
  }

  void renameDatabase(String from, String to) {
    lock.change(
        "rename database " + from,
        () -> {
          catalog.requireDatabase(from);
          if (catalog.database(to).isPresent()) {
            throw EngineException.of(
                ErrorCode.DATABASE_ALREADY_EXISTS, "database %s already exists", to);
          }
          List<ViewFollowing.Change> followers = following.databaseRenamed(from, to);
          List<TableEntry> moved = catalog.tables(from);
          catalog.renameDatabase(from, to, ViewFollowing.rewrites(followers));
          following.stored(followers);
          for (TableEntry entry : moved) {
            TableName name = TableName.of(to, entry.name().table());
            Optional.ofNullable(broken.remove(entry.name()))
                .ifPresent(why -> broken.put(name, why));
            Optional.ofNullable(tables.remove(entry.name()))
                .ifPresent(table -> tables.put(name, table));
          }
          adoptEntries();
        });
  }

  /** Gives each open table the name and the definition that the catalog has for it. */
  private void adoptEntries() {
    tables.forEach(
        (name, table) -> {
          TableEntry entry = catalog.table(name).orElseThrow();
          if (!entry.equals(table.entry())) {
            table.become(entry);
          }
        });
  }

  // Tables

  /** Creates a table; with IF NOT EXISTS it returns the one that exists. */
  ManagedStorage create(CreateTable create, Map<String, Literal> allowing) {
    TableName name = inDefault(create.name());
    Optional<List<TableEntry>> entries = registered(create, allowing);
    if (entries.isEmpty()) {
      return storage(name);
    }
    return lock.changed(
        "create table " + name.text(),
        () -> wanted(create, name) ? made(name, entries.get(), create.attach()) : storage(name));
  }

  /**
   * The entry of a new table, or those of an inner table and its view, checked and registered in
   * ZooKeeper; empty if the name is taken and IF NOT EXISTS allows that.
   */
  Optional<List<TableEntry>> registered(CreateTable create, Map<String, Literal> allowing) {
    TableName name = inDefault(create.name());
    Optional<TableEntry> planned =
        lock.changed(
            "create table " + name.text(),
            () ->
                wanted(create, name)
                    ? Optional.of(planned(create, name, allowing))
                    : Optional.empty());
    if (planned.isEmpty() || create.attach()) {
      return planned.map(List::of);
    }
    if (Replication.of(planned.get().create())) {
      abandoned.remove(); // one may have its path
    }
    return Optional.of(
        Stream.concat(ViewStorage.innerTable(planned.get()).stream(), planned.stream())
            .map(
                entry ->
                    new TableEntry(
                        entry.name(),
                        entry.uuid(),
                        factory(entry.create()).register(entry, context),
                        false))
            .toList());
  }

  /**
   * Opens new tables without giving them their names. The next start deletes them.
   *
   * @param made gets the open tables, which the caller {@linkplain #discard discards} in any case
   */
  void stage(List<TableEntry> entries, List<ManagedStorage> made) {
    lock.change(
        "create table " + entries.get(entries.size() - 1).name().text(),
        () -> {
          for (TableEntry entry : entries) {
            catalog.stageTable(entry);
            ManagedStorage table;
            try {
              table = opened(entry);
            } catch (IOException | RuntimeException e) {
              catalog.unstageTable(entry);
              catalog.finishDrop(entry);
              throw e;
            }
            staged.add(table);
            made.add(table);
            lock.afterwards(table::awaitStart);
          }
        });
  }

  /** Lets a staged view get the new rows of its source. */
  void feed(List<ManagedStorage> made) {
    if (made.stream().anyMatch(ViewStorage.class::isInstance)) {
      lock.change("populate a view", () -> populating.addAll(made));
    }
  }

  /**
   * Gives staged tables their names; false if IF NOT EXISTS finds that another has been faster.
   *
   * @param check runs under the lock, and throws to refuse
   */
  boolean commit(CreateTable create, List<ManagedStorage> made, Runnable check) {
    TableName name = inDefault(create.name());
    return lock.changed(
        "create table " + name.text(),
        () -> {
          if (!wanted(create, name)) {
            return false;
          }
          check.run();
          serveInstead(made, store(name, made));
          made.forEach(ManagedStorage::start);
          return true;
        });
  }

  /** Drops those of some tables that are still staged. */
  void discard(List<ManagedStorage> made) {
    lock.tidy(
        "delete a table that was not created",
        () -> {
          for (ManagedStorage table : made) {
            populating.remove(table);
            if (staged.remove(table)) {
              catalog.unstageTable(table.entry());
              retire(table, table.entry(), "could not be created");
            }
          }
        });
  }

  /** Creates a Memory table outside the catalog. */
  TemporaryTable createTemporary(CreateTable create, Map<String, Literal> allowing) {
    Definition engine = create.engine().orElse(new Definition(PartlessFactory.MEMORY, List.of()));
    if (!engine.name().equals(PartlessFactory.MEMORY)) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "temporary table %s: engine %s is not supported, only Memory",
          create.table(),
          engine.name());
    }
    TableName name = TableName.of(create.table());
    CreateTable complete =
        new PartlessFactory().define(create.with(engine), name, allowing, context);
    MemoryStorage made =
        new MemoryStorage(
            new TableEntry(name, context.resources().config().uuids().get(), complete, false),
            context);
    temporary.add(made);
    requireOpen();
    return new TemporaryTable(made, () -> temporary.remove(made));
  }

  /** Whether a table is to be made; false if it is there and may be. */
  private boolean wanted(CreateTable create, TableName name) {
    catalog.requireDatabase(name.database().orElseThrow());
    catalog.requireNotUnserved(name);
    Optional<TableEntry> old = catalog.table(name);
    if (old.isEmpty() && create.mustExist()) {
      throw EngineException.of(
          ErrorCode.UNKNOWN_TABLE,
          "table %s does not exist; CREATE OR REPLACE TABLE creates it too",
          name.text());
    }
    if (old.isPresent() && create.ifNotExists()) {
      return false;
    }
    if (old.isPresent() && !create.orReplace()) {
      throw EngineException.of(
          ErrorCode.TABLE_ALREADY_EXISTS, "table %s already exists", name.text());
    }
    return true;
  }

  /** The definition that a new table would get. Throws what CREATE would, and changes nothing. */
  TableEntry plan(CreateTable create, Map<String, Literal> allowing) {
    return planned(create, create.name(), allowing);
  }

  /** The complete definition of a new table, checked. */
  private TableEntry planned(CreateTable create, TableName name, Map<String, Literal> allowing) {
    CreateTable complete = factory(create).define(create, name, allowing, context);
    if (create.attach() && create.uuid().isEmpty()) {
      throw EngineException.of(
          ErrorCode.INCORRECT_QUERY,
          "attach table %s with a definition: it needs the UUID of the data; ATTACH TABLE %s"
              + " brings back a detached table, CREATE TABLE makes a new one",
          name.text(),
          name.text());
    }
    return new TableEntry(
        name,
        create.uuid().or(complete::uuid).map(UUID::fromString).orElseGet(catalog::newUuid),
        complete,
        false);
  }

  /** Opens and stores a table, or a view after its inner table, in place of what has the name. */
  private ManagedStorage made(TableName name, List<TableEntry> entries, boolean attach)
      throws IOException {
    List<ManagedStorage> made = new ArrayList<>();
    List<UUID> fresh = new ArrayList<>();
    List<TableEntry> old;
    try {
      for (TableEntry entry : entries) {
        requireFree(name, entry);
        if (catalog.prepareTable(entry.uuid(), attach)) {
          fresh.add(entry.uuid());
        }
        made.add(opened(entry));
      }
      old = store(name, made);
    } catch (Throwable e) {
      made.forEach(table -> detach(table, "could not be created"));
      for (UUID uuid : fresh) {
        Cleanup.run(
            "delete the directory of a table that was not created",
            () -> disk.deleteRecursively(Layout.store(uuid)));
      }
      throw e;
    }
    serveInstead(made, old);
    return tables.get(name);
  }

  /** Refuses an inner table whose name is taken. */
  private void requireFree(TableName view, TableEntry entry) {
    if (!entry.name().equals(view) && catalog.table(entry.name()).isPresent()) {
      throw EngineException.of(
          ErrorCode.TABLE_ALREADY_EXISTS, "table %s already exists", entry.name().text());
    }
  }

  /** Stores open tables in place of what has the name of the last, and returns that. */
  private List<TableEntry> store(TableName name, List<ManagedStorage> made) throws IOException {
    List<TableEntry> entries = made.stream().map(ManagedStorage::entry).toList();
    entries.forEach(entry -> requireFree(name, entry));
    List<TableEntry> old = catalog.table(name).map(this::withInner).orElse(List.of());
    List<ViewFollowing.Change> followers = following.created(entries.get(entries.size() - 1));
    catalog.change(old, entries, ViewFollowing.rewrites(followers));
    following.stored(followers);
    return old;
  }

  private void serveInstead(List<ManagedStorage> made, List<TableEntry> old) throws IOException {
    staged.removeAll(made);
    populating.removeAll(made);
    List<ManagedStorage> replaced = new ArrayList<>();
    for (TableEntry entry : old) {
      broken.remove(entry.name());
      replaced.add(tables.remove(entry.name()));
    }
    for (ManagedStorage table : made) {
      table.become(catalog.table(table.name()).orElseThrow());
      serve(table.name(), table);
    }
    adoptEntries();
    for (int i = 0; i < old.size(); i++) {
      retire(replaced.get(i), old.get(i), "was replaced");
    }
  }

  /**
   * Stores the definition of a table, files of its directory, and the views that follow its renamed
   * columns. Under the lock.
   */
  TableEntry store(
      TableEntry entry,
      CreateTable create,
      Map<String, String> files,
      ViewDefinitions.Renames renames)
      throws IOException {
    boolean named = staged.stream().noneMatch(table -> table.uuid().equals(entry.uuid()));
    List<ViewFollowing.Change> followers =
        named
            ? following.columnsRenamed(entry.name(), renames.columns(), renames.results())
            : List.of();
    TableEntry altered =
        catalog.alterTable(entry, create, files, ViewFollowing.rewrites(followers));
    following.stored(followers);
    for (ViewFollowing.Change follower : followers) {
      TableName name = follower.before().name();
      Optional.ofNullable(tables.get(name))
          .ifPresent(one -> one.become(catalog.table(name).orElseThrow()));
    }
    return altered;
  }

  /** Stores the definition of a view after MODIFY QUERY. Under the lock. */
  TableEntry storeQuery(TableEntry entry, CreateTable create) throws IOException {
    FormerNames names = following.withQuery(entry);
    boolean changed = !names.equals(following.of(entry));
    TableEntry altered = catalog.alterTable(entry, create, changed ? names.file() : Map.of());
    following.remember(entry, names);
    return altered;
  }

  /** What a view remembers of renames. Under the lock. */
  FormerNames formerNames(TableEntry view) {
    try {
      return following.of(view);
    } catch (IOException e) {
      throw new EngineException(
          ErrorCode.CANNOT_READ_FROM_FILE_DESCRIPTOR,
          "can't read the former names of view "
              + view.name().text()
              + ": "
              + IoFailures.describe(e),
          e);
    }
  }

  /** A table, or a view and its inner table. */
  private List<TableEntry> withInner(TableEntry entry) {
    return Stream.concat(
            Stream.of(entry), ViewStorage.innerName(entry).flatMap(catalog::table).stream())
        .toList();
  }

  void dropTables(String what, List<TableName> names, boolean ifExists, boolean ifEmpty) {
    names.forEach(name -> findAnywhere(name).ifPresent(ManagedStorage::checkDrop));
    lock.change(
        what,
        () -> {
          Set<TableEntry> dropped = new LinkedHashSet<>();
          for (TableName name : names) {
            known(name, ifExists).ifPresent(entry -> dropped.addAll(withInner(entry)));
            ManagedStorage table = tables.get(name);
            if (ifEmpty && table != null && table.rowCount() > 0) {
              throw EngineException.of(
                  ErrorCode.TABLE_NOT_EMPTY,
                  "table %s has %s and IF EMPTY was given",
                  name.text(),
                  table.contents());
            }
          }
          if (!dropped.isEmpty()) {
            drop(List.copyOf(dropped));
          }
        });
  }

  private Optional<TableEntry> known(TableName full, boolean ifExists) {
    catalog.requireDatabase(full.database().orElseThrow());
    Optional<TableEntry> entry = catalog.table(full);
    if (entry.isEmpty() && !ifExists) {
      storage(full); // says why
    }
    return entry;
  }

  private void drop(List<TableEntry> all) throws IOException {
    catalog.change(all, List.of());
    for (TableEntry one : all) {
      forget(one);
    }
  }

  private void forget(TableEntry entry) throws IOException {
    broken.remove(entry.name());
    retire(tables.remove(entry.name()), entry, "was dropped");
  }

  /** Deletes a table's files when nothing uses them any more. */
  private void retire(ManagedStorage table, TableEntry entry, String why) throws IOException {
    following.forget(entry);
    if (table == null) {
      catalog.finishDrop(entry);
      lock.afterwards(() -> factory(entry.create()).unregister(entry, context));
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
            catalog.finishDrop(entry);
          } catch (IOException e) {
            // The next start deletes what is left.
            LOG.log(System.Logger.Level.WARNING, "files of dropped " + entry.name().text(), e);
          }
        });
  }

  void detachTable(TableName name, boolean ifExists, boolean permanently) {
    TableName full = inDefault(name);
    lock.change(
        "detach table " + full.text(),
        () -> {
          Optional<TableEntry> entry = known(full, ifExists);
          if (entry.isEmpty() || !tables.containsKey(full)) {
            if (entry.isPresent() && !ifExists) {
              throw EngineException.of(
                  ErrorCode.UNKNOWN_TABLE, "table %s is already detached", full.text());
            }
            return;
          }
          if (permanently) {
            catalog.markDetached(entry.get(), true);
          }
          detach(tables.remove(full), "was detached");
        });
  }

  ManagedStorage attachTable(TableName name, boolean ifNotExists) {
    TableName full = inDefault(name);
    detaching.await(full::equals);
    return lock.changed(
        "attach table " + full.text(),
        () -> {
          ManagedStorage there = tables.get(full);
          if (there != null) {
            if (ifNotExists) {
              return there;
            }
            throw EngineException.of(
                ErrorCode.TABLE_ALREADY_EXISTS, "table %s is already attached", full.text());
          }
          TableEntry entry = known(full, false).orElseThrow();
          ManagedStorage opened = opened(entry);
          try {
            if (entry.detached()) {
              opened.become(catalog.markDetached(entry, false));
            }
          } catch (IOException e) {
            detach(opened, "could not be attached");
            throw e;
          }
          serve(full, opened);
          broken.remove(full);
          return opened;
        });
  }

  /** Inner tables follow their views into another database. */
  private List<Catalog.Move> withInnerTables(List<Catalog.Move> asked) {
    List<Catalog.Move> moves = new ArrayList<>(asked);
    for (Catalog.Move move : asked) {
      catalog
          .table(move.from())
          .flatMap(ViewStorage::innerName)
          .filter(inner -> !inner.database().equals(move.to().database()))
          .ifPresent(
              inner ->
                  moves.add(
                      new Catalog.Move(inner, new TableName(move.to().database(), inner.table()))));
    }
    return moves;
  }

  /** Renames tables one after the other, in one change. */
  void rename(List<Rename.Pair> pairs) {
    lock.change(
        "rename table " + pairs.get(0).from().text(),
        () -> {
          Map<TableName, TableName> origins = new LinkedHashMap<>(); // by the new names
          Set<TableName> left = new HashSet<>();
          Predicate<TableName> taken =
              name ->
                  origins.containsKey(name)
                      || (!left.contains(name) && catalog.table(name).isPresent());
          for (Rename.Pair pair : pairs) {
            TableName from = pair.from();
            catalog.requireDatabase(from.database().orElseThrow());
            if (!origins.containsKey(from) && (left.contains(from) || !tables.containsKey(from))) {
              if (pair.ifExists()) {
                continue;
              }
              throw missing(from);
            }
            catalog.requireDatabase(pair.to().database().orElseThrow());
            if (taken.test(pair.to()) && !pair.to().equals(from)) {
              throw EngineException.of(
                  ErrorCode.TABLE_ALREADY_EXISTS, "table %s already exists", pair.to().text());
            }
            origins.put(pair.to(), Optional.ofNullable(origins.remove(from)).orElse(from));
            left.add(from);
          }
          move(
              origins.entrySet().stream()
                  .map(one -> new Catalog.Move(one.getValue(), one.getKey()))
                  .toList());
        });
  }

  void exchange(TableName first, TableName second) {
    lock.change(
        "rename table " + first.text(),
        () ->
            move(
                Stream.of(new Catalog.Move(first, second), new Catalog.Move(second, first))
                    .distinct()
                    .toList()));
  }

  private void move(List<Catalog.Move> asked) throws IOException {
    if (asked.isEmpty()) {
      return;
    }
    List<Catalog.Move> moves = withInnerTables(asked);
    Map<TableName, TableName> names = new LinkedHashMap<>();
    moves.forEach(move -> names.put(move.from(), move.to()));
    for (Catalog.Move move : moves) {
      known(move.from(), false);
      storage(move.from());
      catalog.requireDatabase(move.to().database().orElseThrow());
      catalog.requireNotUnserved(move.to());
      if (catalog.table(move.to()).isPresent() && !names.containsKey(move.to())) {
        throw EngineException.of(
            ErrorCode.TABLE_ALREADY_EXISTS, "table %s already exists", move.to().text());
      }
    }
    List<ViewFollowing.Change> followers = following.moved(names);
    catalog.moveTables(moves, ViewFollowing.rewrites(followers));
    following.stored(followers);
    Map<TableName, ManagedStorage> moved = new LinkedHashMap<>();
    names.forEach((from, to) -> moved.put(to, tables.remove(from)));
    tables.putAll(moved);
    moves.stream()
        .filter(move -> move.from().equals(move.to()))
        .flatMap(move -> moved.get(move.to()).table().stream())
        .forEach(table -> table.storage().state().renamedBack());
    adoptEntries();
  }

  /** Throws unless the name is that of a table, open or not, or {@code ifExists} is set. */
  void requireKnown(String what, TableName name, boolean ifExists) {
    lock.change(what, () -> known(inDefault(name), ifExists));
  }

  /**
   * Retires all tables.
   *
   * @return those tables, to be shut down; empty if the registry was closed before
   */
  Optional<List<ManagedStorage>> close() {
    List<ManagedStorage> retired = new ArrayList<>();
    boolean wasOpen =
        lock.close(
            () -> {
              view = null;
              retired.addAll(tables.values());
              retired.addAll(temporary);
              retired.addAll(staged);
              retired.forEach(table -> table.retire("belongs to a closed engine", () -> {}));
              tables.clear();
            });
    return wasOpen ? Optional.of(retired) : Optional.empty();
  }
}
