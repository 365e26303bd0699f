package io.coppice.engine.backup;

import io.coppice.backup.run.BackupSource;
import io.coppice.backup.run.Definitions;
import io.coppice.backup.run.Selection;
import io.coppice.backup.run.SystemTable;
import io.coppice.base.disk.Disk;
import io.coppice.base.duty.Scheduler;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Read;
import io.coppice.coordination.Znode;
import io.coppice.engine.ReplicatedDatabases;
import io.coppice.engine.Replication;
import io.coppice.engine.Storage;
import io.coppice.engine.Table;
import io.coppice.engine.catalog.Catalog;
import io.coppice.engine.catalog.Layout;
import io.coppice.engine.catalog.TableEntry;
import io.coppice.engine.ddl.TableRegistry;
import io.coppice.engine.mergetree.AbstractMergeTreeStorage;
import io.coppice.engine.mergetree.MergeTreeStorage;
import io.coppice.engine.replicated.ReplicaWaits;
import io.coppice.engine.replicated.ReplicatedStorage;
import io.coppice.engine.resources.EngineResources;
import io.coppice.engine.runtime.IoAction;
import io.coppice.engine.store.PartitionIds;
import io.coppice.engine.store.UnfinishedRestore;
import io.coppice.engine.table.StatementLock;
import io.coppice.engine.table.TableState;
import io.coppice.engine.view.ManagedStorage;
import io.coppice.engine.view.MemoryStorage;
import io.coppice.engine.view.Tables;
import io.coppice.engine.view.ViewStorage;
import io.coppice.language.statement.Backup;
import io.coppice.language.statement.CreateDatabase;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.TableName;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.log.MutationEntry;
import io.coppice.replicated.producer.Position;
import io.coppice.replicated.producer.PositionHistory;
import io.coppice.replicated.producer.PositionKey;
import io.coppice.replicated.producer.PositionList;
import io.coppice.replicated.replica.TablePaths;
import io.coppice.replicated.replica.Znodes;
import io.coppice.replicated.table.MutationStatus;
import io.coppice.replicated.table.ReplicatedTable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Predicate;

/** Takes the snapshots of a BACKUP. Thread-safe. */
record TableBackups(
    TableRegistry registry,
    ReplicatedDatabases databases,
    EngineResources resources,
    Scheduler scheduler,
    SystemObjects system)
    implements BackupSource {
  private Selection select(List<Backup.Element> elements) {
    return Selection.of(elements, new CatalogListing(registry.lock().get(), registry));
  }

  private List<ManagedStorage> selected(List<Backup.Element> elements) throws IOException {
    return registry
        .lock()
        .reading(
            () ->
                select(elements).tables().stream()
                    .flatMap(item -> registry.find(item.name()).stream())
                    .map(Tables::holder)
                    .toList());
  }

  @Override
  public void sendSpools(List<Backup.Element> elements) {
    sendSpools(elements, false);
  }

  @Override
  public List<String> sendSpools(List<Backup.Element> elements, boolean lenient) {
    flushInserts();
    return new BackupRoutes(registry, elements).sendSpools(lenient);
  }

  @Override
  public void flushInserts() {
    resources.asyncInserts().flush(Optional.empty());
  }

  @Override
  public Routes routes(List<Backup.Element> elements) {
    return new BackupRoutes(registry, elements).routes();
  }

  @Override
  public Pause pauseViewInserts(Duration limit) {
    return resources.viewCommits().pause(scheduler.signal(), limit);
  }

  @Override
  public Snapshot snapshot(
      List<Backup.Element> elements, boolean withData, Optional<Duration> replicaWait)
      throws IOException {
    if (replicaWait.isPresent()) {
      syncDatabases(elements, replicaWait.get());
    }
    List<AbstractMergeTreeStorage> tables =
        selected(elements).stream()
            .flatMap(storage -> storage.table().stream())
            .map(Table::storage)
            .toList();
    List<AbstractMergeTreeStorage> updated =
        tables.stream()
            .filter(table -> withData && table.state().isPatched())
            .sorted(Comparator.comparing(AbstractMergeTreeStorage::uuid))
            .toList();
    Map<ReplicatedStorage, PartitionVersion> synced = new LinkedHashMap<>();
    // A RESTORE may end or begin while the replicas catch up, so it is looked for before and after.
    Set<TableName> restoring = new LinkedHashSet<>();
    for (AbstractMergeTreeStorage table : withData ? tables : List.<AbstractMergeTreeStorage>of()) {
      try {
        if (replicaWait.isPresent() && table instanceof ReplicatedStorage replica) {
          synced.put(replica, partitionVersion(replica));
          if (!table.state().restores().current().isEmpty()) {
            restoring.add(table.name());
          }
          ReplicaWaits.sync(replica.protocol(), replicaWait.get());
          if (replica.protocol().mutations().stream().anyMatch(one -> !one.toDo().isEmpty())) {
            finishMutations(replica.protocol(), table.state(), replicaWait.get());
          }
        }
        table.writePatches();
      } catch (EngineException e) {
        if (table.state().isOpen()) {
          throw e.within(
              ("this replica could not catch up with the rows of %s; run SYSTEM SYNC REPLICA"
                      + " first. With coppice_wait_for_rows = 0 the replica is backed up as it is, and"
                      + " may lack rows")
                  .formatted(table.name().text()));
        }
      }
    }
    try (BackupPositions positions = new BackupPositions()) {
      synced.keySet().stream()
          .filter(replica -> replica.state().isOpen())
          .forEach(replica -> positions.add(replica, replicaWait.orElseThrow()));
      Taken taken = new Taken(elements, replicaWait.map(any -> synced), positions);
      try {
        withoutPatches(
            updated,
            () -> {
              restoring.addAll(beingRestored(elements, withData ? tables : List.of()));
              registry.lock().reading(() -> taken.take(withData));
            });
        restoring.addAll(beingRestored(elements, withData ? tables : List.of()));
        restoring.forEach(
            name ->
                taken.warnings.add(
                    "the RESTORE of table "
                        + name.text()
                        + " is unfinished, so the backup may lack its rows"));
        taken.unsynced = taken.unsynced.or(positions::obstacle);
        return taken;
      } catch (IOException | RuntimeException e) {
        taken.close();
        throw e;
      }
    }
  }

  /**
   * Pauses updates, writes their last patches and takes a snapshot, which frequent ones would
   * spoil.
   *
   * @param taking must not wait for ZooKeeper
   */
  private static void withoutPatches(List<AbstractMergeTreeStorage> tables, IoAction taking)
      throws IOException {
    List<StatementLock.Held> pauses = new ArrayList<>();
    try {
      for (AbstractMergeTreeStorage table : tables) {
        pauses.add(table.pauseUpdates());
      }
      for (AbstractMergeTreeStorage table : tables) {
        try {
          table.writePatches();
        } catch (EngineException e) {
          if (table.state().isOpen()) {
            throw e;
          }
        }
      }
      taking.run();
    } finally {
      pauses.forEach(StatementLock.Held::close);
    }
  }

  /** Waits for the mutations that a backup cannot take along. */
  private static void finishMutations(ReplicatedTable replica, TableState table, Duration limit) {
    ReplicaWaits.repeating(
        replica,
        () -> {
          replica.alters().follow();
          List<MutationEntry> all =
              replica.mutations().stream().map(MutationStatus::entry).toList();
          replica
              .alters()
              .finish(
                  one -> TableSnapshot.mustFinish(table, table.partSet().active(), one, all),
                  limit);
          return replica;
        });
  }

  /** The selected tables that a RESTORE has yet to create or to fill. */
  private List<TableName> beingRestored(
      List<Backup.Element> elements, List<AbstractMergeTreeStorage> tables) {
    List<TableName> names = new ArrayList<>();
    for (UnfinishedRestore entry : resources.creatingRestores().known()) {
      if (elements.stream().anyMatch(element -> selects(element, entry.table()))
          || tables.stream().anyMatch(table -> table.uuid().equals(entry.uuid()))) {
        names.add(entry.table());
      }
    }
    tables.stream()
        .filter(table -> !table.state().restores().known().isEmpty())
        .forEach(table -> names.add(table.name()));
    return names;
  }

  private static boolean selects(Backup.Element element, TableName table) {
    String database = table.database().orElseThrow();
    if (element instanceof Backup.OfAll all) {
      return !all.exceptDatabases().contains(database) && !all.exceptTables().contains(table);
    }
    return element instanceof Backup.OfDatabase one
        && one.name().equals(database)
        && one.exceptTables().stream().noneMatch(name -> name.in(database).equals(table));
  }

  /** A replica of a database that is behind would leave out tables that the others have. */
  private void syncDatabases(List<Backup.Element> elements, Duration limit) throws IOException {
    Selection selection = registry.lock().reading(() -> select(elements));
    Set<String> names = new HashSet<>(selection.databases());
    selection.tables().forEach(item -> item.name().database().ifPresent(names::add));
    for (ReplicatedDatabases.Status database : databases.statuses()) {
      try {
        database
            .replica()
            .filter(any -> names.contains(database.name()))
            .ifPresent(replica -> replica.sync(limit, false));
      } catch (EngineException e) {
        throw e.within(
            ("this replica could not catch up with the tables of database %s; run SYSTEM SYNC"
                    + " DATABASE REPLICA first. With coppice_wait_for_rows = 0 the replica is backed"
                    + " up as it is, and may lack tables")
                .formatted(database.name()));
      }
    }
  }

  /**
   * Changes when a partition is dropped, replaced or moved, which takes replicas a while.
   *
   * @param arrivals the records of the moves from other shards
   */
  record PartitionVersion(int removals, List<String> arrivals) {}

  static PartitionVersion partitionVersion(ReplicatedStorage table) {
    TablePaths paths = table.protocol().tenures().replica().paths();
    return ReplicaWaits.ask(
        table.protocol(),
        session -> {
          session.sync();
          List<Optional<Znode>> nodes =
              session.read(
                  List.of(
                      Read.data(paths.of("alter_partition_version")),
                      Read.children(paths.movedParts())));
          return new PartitionVersion(
              nodes.get(0).map(Znode::version).orElse(0), Znodes.names(nodes.get(1)));
        });
  }

  /** All tables are taken under the catalog's lock, so no rename or move comes between them. */
  private final class Taken implements Snapshot {
    private final List<Backup.Element> elements;

    /** The partition version of each replica before it was synced; empty if none is to be. */
    private final Optional<Map<ReplicatedStorage, PartitionVersion>> synced;

    private final Map<String, CreateDatabase> databases = new HashMap<>();
    private final Map<TableName, TableSnapshot> tables = new LinkedHashMap<>();
    private final Map<TableName, TableCopy> definitions = new HashMap<>();
    private final Map<TableName, TableEntry> owners = new HashMap<>();
    private final Map<TableName, String> places = new HashMap<>();
    private final Map<String, List<String>> partners = new TreeMap<>();
    private final BackupPositions replicaPositions;
    private final Map<TableName, SortedMap<String, Position>> positions = new HashMap<>();
    private final Map<TableName, String> sourceIds = new HashMap<>();
    private Optional<String> unsynced = Optional.empty();
    private final List<String> warnings = new ArrayList<>();
    private Map<SystemTable, Map<String, String>> systemFiles = Map.of();
    private Selection selection;

    private BackupMoment moment;

    /** The positions of the replicas' rows just before that moment. */
    private final Map<ReplicatedStorage, SortedMap<String, Position>> earlier = new HashMap<>();

    Taken(
        List<Backup.Element> elements,
        Optional<Map<ReplicatedStorage, PartitionVersion>> synced,
        BackupPositions replicaPositions) {
      this.replicaPositions = replicaPositions;
      this.elements = elements;
      this.synced = synced;
    }

    Taken take(boolean withData) throws IOException {
      selection = select(elements);
      List<AbstractMergeTreeStorage> filled = withData ? withParts() : List.of();
      for (AbstractMergeTreeStorage table : filled) {
        if (table instanceof ReplicatedStorage replica) {
          SortedMap<String, Position> held = replica.positions().held();
          boolean hidden = replica.transactions().filter(one -> one.isWaiting()).isPresent();
          earlier.put(replica, hidden ? Position.unknown(held) : held);
        }
      }
      try (BackupMoment now = BackupMoment.take(resources.versions(), filled)) {
        moment = now;
        return takeTables(withData);
      }
    }

    /** The selected tables that have parts, and the inner tables of the selected views. */
    private List<AbstractMergeTreeStorage> withParts() {
      return selection.tables().stream()
          .flatMap(item -> registry.find(item.name()).stream())
          .map(this::ofRows)
          .filter(storage -> storage.table().isPresent())
          .map(AbstractMergeTreeStorage::of)
          .toList();
    }

    private ManagedStorage ofRows(ManagedStorage storage) {
      return storage instanceof ViewStorage view && ViewStorage.innerName(view.entry()).isPresent()
          ? registry.storage(view.target().orElseThrow())
          : storage;
    }

    private Taken takeTables(boolean withData) throws IOException {
      Catalog catalog = registry.lock().get();
      if (withData) {
        Map<TableName, TableName> names = new LinkedHashMap<>();
        selection
            .tables()
            .forEach(one -> names.put(one.name(), selection.renaming().of(one.name())));
        systemFiles = system.files(elements, registry.dependents().copiedTo(names), warnings::add);
      }
      for (String name : selection.databases()) {
        databases.put(name, catalog.requireDatabase(name).create());
      }
      for (Selection.Item item : selection.tables()) {
        Optional<String> text = catalog.unservedText(item.name());
        Optional<ManagedStorage> storage =
            text.isPresent() ? Optional.empty() : Optional.of(registry.storage(item.name()));
        if (storage.orElse(null) instanceof ViewStorage view
            && ViewStorage.innerName(view.entry()).isPresent()) {
          owners.put(item.name(), view.entry());
          storage = Optional.of(ofRows(view));
        }
        if (withData
            && storage.orElse(null) instanceof MemoryStorage memory
            && memory.rowCount() > 0) {
          throw EngineException.of(
              ErrorCode.CANNOT_BACKUP_TABLE,
              "the rows of the Memory table %s cannot be backed up; leave it out with EXCEPT"
                  + " TABLES",
              item.name().text());
        }
        if (storage.flatMap(Storage::table).isPresent()) {
          takeParts(item, AbstractMergeTreeStorage.of(storage.get()), withData);
        } else if (item.partitions().isEmpty()) {
          if (text.isPresent()) {
            requireNoData(item.name(), text.get(), withData);
          }
          definitions.put(
              item.name(),
              new TableCopy(
                  storage.map(one -> one.create().withUuid(one.uuid())),
                  text.orElse(""),
                  "",
                  Map.of(),
                  List.of()));
        } else {
          throw TableSnapshot.noPartitions(item.name());
        }
      }
      return this;
    }

    private void takeParts(
        Selection.Item item, AbstractMergeTreeStorage storage, boolean withData) {
      Predicate<PartName> chosen =
          item.partitions().isEmpty()
              ? part -> true
              : PartitionIds.anyOf(storage.definition(), item.partitions(), resources.allocator());
      Runnable taking =
          () -> tables.put(item.name(), new TableSnapshot(storage, withData, chosen, moment));
      if (withData) {
        SortedMap<String, Position> own = positionsDuring(storage, taking);
        positions.put(
            item.name(), tables.get(item.name()).isWhole() ? own : Position.ofSomeRows(own));
        sourceIds.put(item.name(), storage.sourceId());
      } else {
        taking.run();
      }
      if (storage instanceof ReplicatedStorage replica) {
        Replication.Place place =
            resources.replication().orElseThrow().place(storage.state().entry());
        places.put(item.name(), place.id());
        if (withData) {
          partners.put(
              place.id(),
              replica.transactions().stream()
                  .flatMap(member -> member.partners().stream())
                  .map(
                      path ->
                          new Replication.Place(
                                  place.ensembleName(), place.ensemble(), new TablePaths(path))
                              .id())
                  .toList());
        }
        if (synced.filter(all -> !all.containsKey(replica)).isPresent()) {
          unsynced = Optional.of("table " + item.name().text() + " has just appeared");
        }
      }
      if (tables.get(item.name()).patched()
          && (storage.state().readOnly() || ReplicatedStorage.from(storage).isPresent())) {
        throw EngineException.of(
            ErrorCode.INCONSISTENT_METADATA_FOR_BACKUP,
            "can't back up table %s while a lightweight UPDATE is not yet written into its"
                + " parts; run OPTIMIZE TABLE on it first",
            item.name().text());
      }
    }

    /** Takes a snapshot, and returns the positions of its rows. */
    private SortedMap<String, Position> positionsDuring(
        AbstractMergeTreeStorage storage, Runnable taking) {
      if (storage instanceof MergeTreeStorage) {
        taking.run();
        return moment.notes(storage).positions();
      }
      SortedMap<String, Position> before =
          earlier.containsKey(storage) ? earlier.get(storage) : storage.positions().held();
      taking.run();
      return replicaPositions
          .of(ReplicatedStorage.from(storage).orElseThrow())
          .orElseGet(() -> Position.unchanged(before, storage.positions().held()));
    }

    /** The text of a table's positions, with the names that their sources have in the backup. */
    private String producers(TableName name) {
      if (positions.getOrDefault(name, Collections.emptySortedMap()).isEmpty()) {
        return "";
      }
      Map<String, TableName> names = new HashMap<>();
      registry.open().forEach(table -> names.put(table.sourceId(), table.name()));
      SortedMap<String, Position> own =
          PositionKey.renamed(
              positions.get(name),
              source -> {
                boolean renamed = registry.findAnywhere(source.name()).isEmpty();
                return selection
                    .renaming()
                    .of(renamed ? names.getOrDefault(source.id(), source.name()) : source.name());
              });
      own.keySet()
          .removeIf(key -> PositionHistory.isHistory(key) && !PositionHistory.isFormerId(key));
      PositionHistory.addFormerId(own, sourceIds.get(name));
      return PositionList.text(own);
    }

    private void requireNoData(TableName name, String text, boolean withData) throws IOException {
      Optional<String> directory = Definitions.uuid(text).map(Layout::store);
      Disk disk = resources.disk();
      if (Definitions.hasInnerTable(text)
          || (withData
              && directory.isPresent()
              && disk.exists(directory.get())
              && !disk.list(directory.get()).isEmpty())) {
        throw EngineException.of(
            ErrorCode.CANNOT_BACKUP_TABLE,
            "%s has data in a form that is not supported; leave it out with EXCEPT TABLES",
            name.text());
      }
    }

    @Override
    public Selection selection() {
      return selection;
    }

    @Override
    public Optional<String> obstacle() throws IOException {
      return obstacle(false);
    }

    @Override
    public Optional<String> obstacle(boolean amongShards) throws IOException {
      for (Map.Entry<TableName, TableSnapshot> table : tables.entrySet()) {
        if (!table.getValue().current()) {
          return Optional.of("table " + table.getKey().text() + " was renamed, altered or dropped");
        }
        if (!table.getValue().isOfMoment()) {
          return Optional.of("table " + table.getKey().text() + " changed while it was taken");
        }
        if (table.getValue().patched()) {
          return Optional.of("table " + table.getKey().text() + " has a new UPDATE");
        }
      }
      if (!registry.lock().reading(() -> select(elements)).equals(selection)) {
        return Optional.of("a table was created, renamed or dropped");
      }
      // Rows that move between tables or shards could be in both snapshots, or in neither.
      for (Map.Entry<ReplicatedStorage, PartitionVersion> replica :
          synced.orElse(Map.of()).entrySet()) {
        if ((amongShards || tables.size() > 1)
            && replica.getKey().state().isOpen()
            && !partitionVersion(replica.getKey()).equals(replica.getValue())) {
          return Optional.of("a partition of " + replica.getKey().name().text() + " was changed");
        }
      }
      return unsynced;
    }

    @Override
    public Map<String, Integer> schemaVersions() {
      Map<String, Integer> versions = new TreeMap<>();
      places.forEach(
          (name, place) -> versions.put(place, tables.get(name).schemaVersion().orElseThrow()));
      return versions;
    }

    @Override
    public Map<SystemTable, Map<String, String>> systemFiles() {
      return systemFiles;
    }

    @Override
    public Map<String, List<String>> partners() {
      return partners;
    }

    @Override
    public List<String> warnings() {
      return warnings;
    }

    @Override
    public CreateDatabase database(String name) {
      return databases.get(name);
    }

    @Override
    public String comment(CreateTable table) {
      return table
          .uuid()
          .map(uuid -> registry.ambiguousTimes().list(UUID.fromString(uuid), table))
          .orElse("");
    }

    @Override
    public Optional<CreateTable> definition(TableName name) {
      try {
        return registry
            .lock()
            .reading(() -> registry.lock().get().table(name).map(TableEntry::create));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    @Override
    public TableCopy table(TableName name) throws IOException {
      TableCopy copy =
          tables.containsKey(name)
              ? tables.get(name).copy(places.getOrDefault(name, ""))
              : definitions.get(name);
      Optional<CreateTable> create = copy.create();
      TableEntry view = owners.get(name);
      if (view != null) {
        // The inner table's own definition is the one that its parts match.
        create =
            Optional.of(
                create
                    .orElseThrow()
                    .named(false, name, view.create().uuid())
                    .withComment(view.create().comment())
                    .from(view.create().source()));
      }
      return new TableCopy(
          create, copy.text(), copy.replicaOf(), copy.parts(), copy.mutations(), producers(name));
    }

    @Override
    public void close() {
      for (TableSnapshot table : tables.values()) {
        try {
          table.close();
        } catch (IOException e) {
          System.getLogger(TableBackups.class.getName())
              .log(System.Logger.Level.WARNING, "temporary parts stay until the next start", e);
        }
      }
      tables.clear();
    }
  }
}
