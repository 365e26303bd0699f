package io.coppice.engine;

import io.coppice.backup.io.Scratch;
import io.coppice.base.check.Internal;
import io.coppice.base.disk.Disk;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.base.object.ObjectDisk;
import io.coppice.engine.access.AccessControl;
import io.coppice.engine.backup.EngineBackupHost;
import io.coppice.engine.catalog.AmbiguousTimes;
import io.coppice.engine.catalog.DatabaseEntry;
import io.coppice.engine.catalog.Layout;
import io.coppice.engine.catalog.Unserved;
import io.coppice.engine.ddl.DatabaseStatements;
import io.coppice.engine.ddl.Dependents;
import io.coppice.engine.ddl.EngineAccess;
import io.coppice.engine.ddl.Housekeeping;
import io.coppice.engine.ddl.LeavingReplicas;
import io.coppice.engine.ddl.TableRegistry;
import io.coppice.engine.ddl.TableStatements;
import io.coppice.engine.ddl.WaitingRows;
import io.coppice.engine.ddl.WriteStatements;
import io.coppice.engine.disks.StorageDisk;
import io.coppice.engine.mergetree.AbstractMergeTreeStorage;
import io.coppice.engine.resources.DiskSpace;
import io.coppice.engine.resources.EngineResources;
import io.coppice.engine.runtime.ClassPreloading;
import io.coppice.engine.runtime.ScratchDirectories;
import io.coppice.engine.scan.ExpiringSnapshots;
import io.coppice.engine.scan.ScanCatalog;
import io.coppice.engine.scan.SharedRead;
import io.coppice.engine.snapshot.SnapshotSource;
import io.coppice.engine.storage.DiskInfo;
import io.coppice.engine.storage.StoragePolicy;
import io.coppice.engine.table.ChangedRows;
import io.coppice.engine.view.ManagedStorage;
import io.coppice.engine.view.Tables;
import io.coppice.engine.view.ViewStorage;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.Parser;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.CreateDatabase;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.DeleteRows;
import io.coppice.language.statement.Drop;
import io.coppice.language.statement.OptimizeTable;
import io.coppice.language.statement.Rename;
import io.coppice.language.statement.Statement;
import io.coppice.language.statement.TableName;
import io.coppice.language.statement.UpdateRows;
import io.coppice.merge.select.MergePool;
import io.coppice.parts.write.Workers;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.apache.arrow.memory.BufferAllocator;

/**
 * The databases and tables of a directory, which is ClickHouse's own: either engine opens what the
 * other left.
 *
 * <pre>{@code
 * try (Engine engine = Engine.open(Path.of("data"))) {
 *   Table hits = engine.createTable("CREATE TABLE hits (id UInt64) ENGINE = MergeTree ORDER BY id");
 *   hits.insert(batch);
 * }
 * }</pre>
 *
 * <p>Thread-safe. Any number of engines may be open in a JVM, each over a directory of its own; a
 * second writer is refused, readers are not. {@link #close} waits for nothing but what is running
 * in the engine's own threads; closing twice is harmless.
 */
public final class Engine implements AutoCloseable {
  private static final int READ_ONLY_ATTEMPTS = 5;

  private final EngineConfig config;
  private final long openedNanos;
  private final EngineResources resources;
  private final TableRegistry registry;
  private final DatabaseStatements databases;
  private final TableStatements tables;
  private final WriteStatements writes;
  private final ExpiringSnapshots scanSnapshots;
  private final Housekeeping housekeeping;
  private final Transactions transactions;
  private final DdlQueue ddl;
  private final Backups backups;
  private final AccessControl access;
  private final Reconfiguration reconfiguration;
  private final ScratchDirectories scratches;

  /** Opens a directory with the defaults, making it if it is not there. */
  public static Engine open(Path directory) {
    return open(EngineConfig.at(directory));
  }

  /**
   * Opens a directory.
   *
   * @throws EngineException ABORTED when another process or engine has it open for writing;
   *     CORRUPTION when a file that says what there is cannot be understood. A table that cannot be
   *     opened is no reason: it is listed by {@link #unserved}
   */
  public static Engine open(EngineConfig config) {
    return open(config, false);
  }

  /** The same, with a choice whether refreshable views wait for SYSTEM START VIEW. */
  @Internal
  public static Engine open(EngineConfig config, boolean viewsStopped) {
    ClassPreloading.start();
    try {
      for (int attempt = 1; ; attempt++) {
        Engine engine = new Engine(config, viewsStopped);
        if (!config.readOnly()) {
          SmallEngines.forgetRows(engine, engine.registry.alreadyOpen());
        }
        engine.housekeeping.start();
        engine.registry.start();
        if (!config.readOnly()
            || attempt == READ_ONLY_ATTEMPTS
            || !engine.registry.wasOvertaken()) {
          return engine;
        }
        engine.close();
      }
    } catch (IOException e) {
      throw new EngineException(
          ErrorCode.CANNOT_OPEN_FILE,
          "the data directory "
              + config.disk().describe("")
              + " can't be opened: "
              + IoFailures.describe(e)
              + ". Check the path, its permissions and the disk, and open it again",
          e);
    }
  }

  private Engine(EngineConfig config, boolean viewsStopped) throws IOException {
    this.config = config;
    this.openedNanos = config.time().monotonicNanos();
    resources =
        new EngineResources(
            config,
            () -> registry().workSources(),
            () -> registry().moves(),
            made -> new Distribution(made, this::registry));
    resources.startViewsStopped(viewsStopped);
    ddl = new DdlQueue(this, resources, this::registry);
    boolean opened = false;
    // Finishing what a crash has interrupted can need room.
    try (DiskSpace.Loan room = resources.space().lendIfFull()) {
      scratches = new ScratchDirectories(resources.disk(), config.readOnly());
      registry = new TableRegistry(this, resources);
      WaitingRows waiting = new WaitingRows(resources, registry);
      databases = new DatabaseStatements(resources, registry, waiting);
      tables = new TableStatements(resources, registry, waiting);
      writes = new WriteStatements(resources, registry, waiting);
      transactions =
          new Transactions(
              registry.context(), registry.snapshots(), waiting::flush, () -> access().state());
      scanSnapshots = new ExpiringSnapshots(config.time());
      housekeeping = new Housekeeping(resources, registry, transactions, scanSnapshots);
      reconfiguration = new Reconfiguration(resources, registry);
      backups = new Backups(new EngineBackupHost(this, resources, registry));
      access = EngineAccess.of(resources, registry);
      resources.startFillingCache(access.limits()::hasStatements);
      opened = true;
    } finally {
      if (!opened) {
        resources.close();
      }
    }
  }

  private TableRegistry registry() {
    return registry;
  }

  /** The data directory and the other disks, as they are now. */
  public List<DiskInfo> disks() {
    return resources.disks().all().stream().map(StorageDisk::info).toList();
  }

  /** The objects and the caches of the S3 disks. */
  public ObjectStorage objectStorage() {
    return new ObjectStorage(resources.disks(), config);
  }

  /**
   * A snapshot of a table with {@code shared_storage}, of which this need not be a replica. The
   * caller closes it. Programs use {@link io.coppice.engine.scan.ScanCatalog}.
   *
   * @param disk one in the table's bucket
   * @param name what the table is called in messages
   */
  @Internal
  public SharedRead readShared(String path, String disk, TableName name) throws IOException {
    Replication.Place place = requireReplication("reading a shared table").place(path);
    ObjectDisk objects =
        resources
            .disks()
            .disk(disk)
            .objects()
            .orElseThrow(
                () ->
                    EngineException.of(
                        ErrorCode.BAD_ARGUMENTS,
                        "a shared table needs a disk of type s3 or cache, and disk %s has another type;"
                            + " name the S3 disk that holds the table",
                        disk));
    return SharedRead.open(place.ensemble().session(), place.paths(), name, objects.store());
  }

  /** The storage policies, in the order of their names. */
  public List<StoragePolicy> storagePolicies() {
    return resources.disks().policies();
  }

  /**
   * The storage policy of a table with these settings.
   *
   * @throws EngineException UNKNOWN_POLICY, UNKNOWN_DISK
   */
  public StoragePolicy storagePolicy(Map<String, Literal> tableSettings) {
    return resources.disks().policy(tableSettings);
  }

  /** The free and total space of the disk that holds the data directory. */
  public DiskUsage diskUsage() {
    try {
      return resources.space().usage();
    } catch (IOException e) {
      throw new EngineException(
          ErrorCode.CANNOT_STATVFS,
          "can't measure the free disk space: "
              + IoFailures.describe(e)
              + ". Check that the disk of the data directory is mounted and readable",
          e);
    }
  }

  /** A directory for the temporary files of a query, which closes it. */
  @Internal
  public Scratch newScratch() throws IOException {
    return scratches.create();
  }

  /** The threads on which a query that begins now does its work. */
  @Internal
  public Workers workers() {
    return new Workers(resources.workers().forStatement(), config.threads());
  }

  /** Its part in ON CLUSTER statements. */
  @Internal
  public DdlQueue ddl() {
    return ddl;
  }

  /** The columns of 1.0.0 that may hold either kind of time. */
  @Internal
  public AmbiguousTimes ambiguousTimes() {
    return registry().ambiguousTimes();
  }

  /** The replicas of dropped tables that it keeps for other replicas. */
  @Internal
  public LeavingReplicas leavingReplicas() {
    return registry.leaving();
  }

  /** Its SQL functions and dictionaries. */
  @Internal
  public EngineObjects objects() {
    return registry.objects();
  }

  /** What knows a table by its name. */
  @Internal
  public Dependents dependents() {
    return registry.dependents();
  }

  /** Gives the tables as of one moment. */
  @Internal
  public SnapshotSource snapshots() {
    return registry.snapshots();
  }

  /** The users, roles and grants. */
  @Internal
  public AccessControl access() {
    return access;
  }

  /**
   * Keeps users, roles and grants below a path of ZooKeeper from now on, and no longer in the
   * directory {@code access}. All engines with that path share them. Call it once, after opening.
   */
  public void replicateAccess(String path) {
    EngineAccess.replicate(access, requireReplication("keep users in ZooKeeper"), path);
  }

  /** What refreshes a table; empty unless it is a materialized view with REFRESH. */
  @Internal
  public Optional<ViewRefresh> refreshOf(Storage table) {
    return table instanceof ViewStorage view ? view.refresh() : Optional.empty();
  }

  /** BACKUP and RESTORE. */
  public Backups backups() {
    requireOpen();
    return backups;
  }

  /** Changes its storage and its memory while it is open. */
  public Reconfiguration reconfiguration() {
    return reconfiguration;
  }

  /** Its clusters and Distributed tables. */
  public Distribution distribution() {
    return resources.distribution();
  }

  /** What its replicated tables share; empty if it has no ZooKeeper, or only reads. */
  public Optional<Replication> replication() {
    return resources.replication();
  }

  /**
   * What its replicated tables share.
   *
   * @param what is to be done with it, for the error
   * @throws EngineException NO_ZOOKEEPER
   */
  public Replication requireReplication(String what) {
    return resources.requireReplication(what);
  }

  /**
   * Merges, mutates and moves what is due at this moment, in the calling thread beside the
   * background threads, if there are any; returns when nothing of it is left.
   */
  public void runBackgroundWork() {
    requireOpen();
    do {
      resources.background().runUntilIdle();
    } while (resources.moves().runAny());
  }

  /** How busy merges and mutations keep the background. */
  public MergePool backgroundPool() {
    return resources.background().state();
  }

  /** The cache of columns that queries read again and again. */
  public CachedColumns columnCache() {
    return new CachedColumns(resources.columns());
  }

  /**
   * Lowers the heap that the statements and caches of all engines in this JVM may hold, while this
   * engine is open. The lowest limit counts; 0 takes it back.
   */
  public void limitHeap(long mostBytes) {
    resources.limitHeap(mostBytes);
  }

  /** Forgets the decompressed data that queries have read, also the {@link #columnCache}. */
  public void clearUncompressedCache() {
    resources.columns().clear();
    resources.frames().clear();
  }

  /** Forgets in which granules the conditions of queries have found no rows. */
  public void clearConditionCache() {
    resources.conditions().clear();
  }

  /** Forgets the marks of parts that are kept at hand; they are read again when needed. */
  public void clearMarkCache() {
    resources.marks().clear();
  }

  // Lookups

  /** Memory for batches that go in and come out; part of the engine's budget. */
  public BufferAllocator allocator() {
    return resources.allocator();
  }

  /**
   * As {@link #allocator}, for an adapter that may never learn that a scan has ended. Give each
   * such scan a child of it. {@link #close} does not fail while these children are open, and they
   * may be closed later.
   */
  public BufferAllocator lingeringAllocator() {
    return resources.lingeringAllocator();
  }

  /** Bytes outside the heap that are taken, by statements and by what the engine does itself. */
  public long takenBytes() {
    return resources.takenBytes();
  }

  /** How long it has been open. */
  public Duration uptime() {
    return Duration.ofNanos(config.time().monotonicNanos() - openedNanos);
  }

  /** How the engine works. */
  public EngineConfig config() {
    return config;
  }

  /** The databases in the order of their names. */
  public List<String> databases() {
    return databaseEntries().stream().map(DatabaseEntry::name).toList();
  }

  /** The databases with what the directory says of them, in the order of their names. */
  public List<DatabaseEntry> databaseEntries() {
    return registry.databaseEntries();
  }

  /** Where the tables of a database are described, for people. */
  public String metadataPath(DatabaseEntry database) {
    return resources.disk().describe(Layout.store(database.uuid()));
  }

  /** What was counted and noted since the engine was opened. */
  public EngineStatistics statistics() {
    return resources.statistics();
  }

  /** Inserts that are gathered before they are written. */
  public AsyncInserts asyncInserts() {
    return resources.asyncInserts();
  }

  /** The open MergeTree tables, by database and name. */
  public List<Table> tables() {
    return storages().stream().flatMap(storage -> storage.table().stream()).toList();
  }

  /**
   * The tables for a query engine's planned scans, and for snapshots of several tables. A snapshot
   * that is not closed expires after an hour.
   */
  public ScanCatalog scanCatalog() {
    return scanCatalog(Duration.ofHours(1));
  }

  /** The same with another lifetime of its snapshots. */
  public ScanCatalog scanCatalog(Duration snapshotLifetime) {
    requireOpen();
    return scanSnapshots.catalog(registry.snapshots(), snapshotLifetime);
  }

  /** The open tables of all engines, by database and name. */
  public List<Storage> storages() {
    return registry.storages();
  }

  /** What lies in the directory and is not supported, each with its reason. */
  public List<Unserved> unserved() {
    return registry.unserved();
  }

  /** The tables and views among the {@link #unserved}, by database and name. They do exist. */
  public Map<TableName, Unserved> unservedTables() {
    return registry.unservedTables();
  }

  /** The table of a name, {@code table} in the default database or {@code database.table}. */
  public Table table(String name) {
    return table(tableName(name));
  }

  /** The name that a text stands for: {@code table} or {@code database.table}. */
  public static TableName tableName(String name) {
    // Unlike a statement, a name alone needs no quotes around letters of other alphabets.
    boolean words =
        name.matches("[\\p{L}_][\\p{L}\\p{M}\\p{N}_]*(\\.[\\p{L}_][\\p{L}\\p{M}\\p{N}_]*)?");
    return Tables.inDefault(Parser.tableName(words ? "`" + name.replace(".", "`.`") + "`" : name));
  }

  /**
   * A MergeTree table, or the inner table of a materialized view.
   *
   * @throws EngineException as {@link #storage} does; NOT_IMPLEMENTED if it has another engine
   */
  public Table table(TableName name) {
    return table(registry.storage(name));
  }

  private static Table table(ManagedStorage storage) {
    return AbstractMergeTreeStorage.of(storage).table().orElseThrow();
  }

  /** A MergeTree table, if there is an open one of this name. */
  public Optional<Table> findTable(TableName name) {
    return registry.find(name).map(Tables::holder).flatMap(Storage::table);
  }

  /**
   * A table of any engine.
   *
   * @throws EngineException UNKNOWN_TABLE; UNKNOWN_DATABASE; NOT_IMPLEMENTED for a table that
   *     {@link #unserved} lists
   */
  public Storage storage(TableName name) {
    return registry.storage(name);
  }

  /** A table of any engine, if there is an open one of this name. */
  public Optional<Storage> findStorage(TableName name) {
    return registry.find(name).map(Storage.class::cast);
  }

  /**
   * Where the rows of an insert that begins now go.
   *
   * @throws EngineException as {@link #storage} does; TABLE_IS_READ_ONLY if the server does not
   *     catch up with the statements that it has missed
   */
  @Internal
  public InsertRoute route(TableName name) {
    return registry.insertRoute(name);
  }

  /** The route of a table, also of a temporary one, as it is now. It never waits. */
  @Internal
  public InsertRoute route(Storage table) {
    return registry.route((ManagedStorage) table);
  }

  /** Opens an appender for a table of any engine, as {@link Table#appender} does for its own. */
  public Appender appender(TableName name, AppenderSettings settings) {
    return writes.appender(name, settings);
  }

  // Databases

  /**
   * Makes a database, or brings one back that was detached if the statement is an ATTACH.
   *
   * @throws EngineException DATABASE_ALREADY_EXISTS unless the statement allows for it;
   *     ATOMIC_RENAME_FAIL if a detached one has the name; UNKNOWN_DATABASE_ENGINE or
   *     INCORRECT_QUERY if there is none to attach
   */
  public void createDatabase(CreateDatabase create) {
    databases.create(create);
  }

  /**
   * Forgets a database with its tables until it is attached, or until the next start.
   *
   * @throws EngineException UNKNOWN_DATABASE unless {@code ifExists}
   */
  public void detachDatabase(String name, boolean ifExists) {
    databases.detach(name, ifExists);
  }

  /** Drops a database with all its tables; fine if it is absent and {@code ifExists} says so. */
  public void dropDatabase(String name, boolean ifExists) {
    dropDatabase(name, ifExists, Map.of());
  }

  /**
   * As {@link #dropDatabase(String, boolean)}, with the setting {@code coppice_allow_row_loss}.
   *
   * @throws EngineException TABLE_WAS_NOT_DROPPED if a Replicated database has other replicas, and
   *     they lack rows of this one
   */
  public void dropDatabase(String name, boolean ifExists, Map<String, Literal> settings) {
    databases.drop(name, ifExists, settings);
  }

  /** Drops a database unless it has a table, a view or a dictionary, attached or not. */
  @Internal
  public void dropEmptyDatabase(String name, boolean ifExists) {
    databases.dropEmpty(name, ifExists);
  }

  /** Gives a database another name. */
  public void renameDatabase(String from, String to) {
    databases.rename(from, to);
  }

  // Tables

  /** Makes a table from the text of a CREATE TABLE. */
  public Table createTable(String createTable) {
    return createTable(tables.parse(createTable));
  }

  /**
   * Makes a table of a MergeTree engine. Its definition is checked as ClickHouse checks a new one.
   *
   * @return the table, or with IF NOT EXISTS the one that is there
   * @throws EngineException TABLE_ALREADY_EXISTS, UNKNOWN_DATABASE, or what is wrong with it
   */
  public Table createTable(CreateTable create) {
    return createTable(create, Map.of());
  }

  /**
   * Makes a table as {@link #createTable(CreateTable)} does.
   *
   * @param allowing settings of the session that allow more than ClickHouse does by default, say
   *     {@code allow_suspicious_codecs}
   */
  public Table createTable(CreateTable create, Map<String, Literal> allowing) {
    return table(tables.createMergeTree(create, allowing));
  }

  /** Makes a table of any engine, or a view, from the text of its CREATE statement. */
  public Storage createStorage(String createTable) {
    return createStorage(tables.parse(createTable), Map.of());
  }

  /** Makes a table of any engine, as {@link #createTable(CreateTable, Map)} makes a MergeTree. */
  public Storage createStorage(CreateTable create, Map<String, Literal> allowing) {
    return tables.create(create, allowing);
  }

  /**
   * Makes a table or a materialized view, and gives it its name when it has its first rows.
   *
   * @return empty if the name is taken and IF NOT EXISTS allows that
   */
  @Internal
  public Optional<InsertResult> createStorage(
      CreateTable create, Map<String, Literal> allowing, FirstRows rows) throws IOException {
    return tables.create(create, allowing, rows);
  }

  /** Makes a table of a session, which the caller closes. */
  @Internal
  public TemporaryTable createTemporary(CreateTable create, Map<String, Literal> allowing) {
    return registry.createTemporary(create, allowing);
  }

  /**
   * Drops a table. When this returns it does not come back after a crash; its files go when no scan
   * reads them any more.
   *
   * @throws EngineException UNKNOWN_TABLE unless {@code ifExists}
   */
  public void dropTable(TableName name, boolean ifExists) {
    dropTable(name, ifExists, false);
  }

  /**
   * Drops a table as {@link #dropTable(TableName, boolean)} does.
   *
   * @param ifEmpty whether one with rows is refused by TABLE_NOT_EMPTY
   */
  public void dropTable(TableName name, boolean ifExists, boolean ifEmpty) {
    dropTables(List.of(name), ifExists, ifEmpty);
  }

  /** Drops tables as {@link #dropTable(TableName, boolean, boolean)} does, all at once or none. */
  public void dropTables(List<TableName> names, boolean ifExists, boolean ifEmpty) {
    dropTables(names, ifExists, ifEmpty, false);
  }

  /** Brings back the last table of a name that was dropped and kept, or the one with a UUID. */
  public void undropTable(TableName name, Optional<String> uuid) {
    tables.undrop(name, uuid);
  }

  /**
   * Drops tables, all at once or none.
   *
   * @param keep whether the data of tables that are not replicated stays for {@link #undropTable},
   *     for 8 minutes or until the next start
   */
  public void dropTables(List<TableName> names, boolean ifExists, boolean ifEmpty, boolean keep) {
    dropTables(names, ifExists, ifEmpty, keep, Map.of());
  }

  /**
   * As {@link #dropTables(List, boolean, boolean, boolean)}. A replica keeps the parts that the
   * other replicas lack until they have them, unless {@code coppice_allow_row_loss} is set.
   */
  public void dropTables(
      List<TableName> names,
      boolean ifExists,
      boolean ifEmpty,
      boolean keep,
      Map<String, Literal> settings) {
    tables.drop(names, ifExists, ifEmpty, keep, false, settings);
  }

  /**
   * Drops the tables of a statement. With SYNC, a Distributed table loses the rows that it cannot
   * send.
   */
  @Internal
  public void dropTables(
      Drop drop, List<TableName> names, boolean keep, Map<String, Literal> settings) {
    tables.drop(names, drop.ifExists(), drop.ifEmpty(), keep, drop.sync(), settings);
  }

  /**
   * Deletes what FREEZE has stored under a name, on all disks, also of tables that were dropped. An
   * unknown name is no error.
   *
   * @throws EngineException READONLY; BAD_ARGUMENTS for an empty name
   */
  public void unfreeze(String name) {
    writes.unfreeze(name);
  }

  /** Drops a table by its name. */
  public void dropTable(String name) {
    dropTable(tableName(name), false);
  }

  /**
   * Forgets a table until {@link #attachTable}, or until the next start unless {@code permanently}.
   */
  public void detachTable(TableName name, boolean ifExists, boolean permanently) {
    tables.detach(name, ifExists, permanently);
  }

  /** Brings a detached table of any engine back. */
  public Storage attachStorage(TableName name, boolean ifNotExists) {
    return tables.attach(name, ifNotExists);
  }

  /** Brings a detached MergeTree table back. */
  public Table attachTable(TableName name, boolean ifNotExists) {
    return table((ManagedStorage) attachStorage(name, ifNotExists));
  }

  /** Gives a table another name, in this database or another. */
  public void renameTable(TableName from, TableName to) {
    renameTables(List.of(new Rename.Pair(from, to, false)));
  }

  /** Renames tables in the given order, all at once or none. */
  public void renameTables(List<Rename.Pair> pairs) {
    tables.rename(pairs);
  }

  /** Gives each of two tables the other's name, at once. */
  public void exchangeTables(TableName first, TableName second) {
    tables.exchange(first, second);
  }

  // Statements on a table

  /** Deletes all rows of a table. */
  public void truncateTable(TableName name, boolean ifExists) {
    truncateTable(name, ifExists, Map.of());
  }

  /** Deletes all rows of a table; {@code alter_sync} says which replicas are waited for. */
  public void truncateTable(TableName name, boolean ifExists, Map<String, Literal> settings) {
    writes.truncate(name, ifExists, settings);
  }

  /**
   * Merges parts of a table as OPTIMIZE TABLE says, in the calling thread. The statement's settings
   * {@code optimize_throw_if_noop} and {@code optimize_skip_merged_partitions} are honoured.
   *
   * @return why nothing was merged, or not in all partitions; empty if all was done
   * @throws EngineException CANNOT_ASSIGN_OPTIMIZE instead of that if the settings say so; ABORTED
   *     when merges are stopped or the parts were dropped meanwhile
   */
  public Optional<String> optimizeTable(OptimizeTable optimize) {
    return writes.optimize(optimize);
  }

  /**
   * Writes a backup of a table, which ClickHouse restores too; it is durable when this returns. A
   * replica is taken as it is, without waiting for the rows of others. {@link #backups} does more.
   *
   * @param as the table's name in the backup
   * @param to an empty directory; it is created if it does not exist
   * @return the backup's id
   * @throws EngineException BACKUP_ALREADY_EXISTS; BACKUP_DAMAGED when a file is not as its
   *     checksum says
   */
  public UUID backupTable(TableName name, TableName as, Disk to) {
    return backups().runOnDisk(false, name, as, to, "coppice_wait_for_rows", 0);
  }

  /**
   * Restores a table of a backup, made here or by ClickHouse, once all its files are verified. It
   * is created if it does not exist. A plain table gets all parts or none, a replicated one each by
   * itself; they are durable when this returns. {@link #backups} does more.
   *
   * @param as the table's name here
   * @param besideRows whether a table that has rows may get more
   * @throws EngineException BACKUP_NOT_FOUND; BACKUP_ENTRY_NOT_FOUND; BACKUP_DAMAGED;
   *     CANNOT_RESTORE_TABLE when the table has rows, or other columns or keys
   */
  public void restoreTable(Disk from, TableName name, TableName as, boolean besideRows) {
    backups().runOnDisk(true, name, as, from, "allow_non_empty_tables", besideRows ? 1 : 0);
  }

  /**
   * Changes a table as ALTER TABLE says. Parts that are there already are written anew where
   * ClickHouse's mutation would do so, before this returns; scans that have begun go on over what
   * they began with.
   *
   * @throws EngineException with ClickHouse's code for what it would refuse; nothing is changed
   *     then. NOT_IMPLEMENTED for commands that are not supported
   */
  public void alterTable(Alter alter) {
    writes.alter(alter, ChangedRows.UNCOUNTED);
  }

  /** Changes a table as the text of an ALTER TABLE says. */
  public void alterTable(String alterTable) {
    if (!(Parser.statement(alterTable) instanceof Alter alter)) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "alterTable takes only an ALTER TABLE statement, found %s",
          alterTable);
    }
    alterTable(alter);
  }

  /**
   * Marks rows as deleted, as DELETE FROM says: what a merge does not write then.
   *
   * @throws EngineException with ClickHouse's code for what it would refuse; nothing is changed
   *     then
   */
  public void deleteRows(DeleteRows delete) {
    writes.delete(delete, ChangedRows.UNCOUNTED);
  }

  /**
   * Gives rows new values, as UPDATE … SET says: they are written apart from the rows' parts, and
   * merges put them in their place. A table that cannot have such patches runs a mutation.
   *
   * @throws EngineException with ClickHouse's code for what it would refuse; nothing is changed
   *     then
   */
  public void updateRows(UpdateRows update) {
    writes.update(update, ChangedRows.UNCOUNTED);
  }

  /**
   * Begins a transaction for inserts and appenders. A session begins one that also runs statements.
   */
  public Transaction begin() {
    requireOpen();
    return transactions.begin(Optional.empty(), Map.of());
  }

  /** The open transactions. */
  @Internal
  public Transactions transactions() {
    return transactions;
  }

  /** Creates a plain view whose query only a session can plan. The statement has its columns. */
  @Internal
  public void createCheckedView(CreateTable create, Map<String, Literal> allowing) {
    tables.createCheckedView(create, allowing);
  }

  /** Runs a DELETE, an UPDATE or an ALTER with one of them, and returns how many rows it found. */
  @Internal
  public long changeRows(Statement change) throws IOException {
    return writes.counting(change);
  }

  /**
   * For those who work with an engine that may have been closed.
   *
   * @throws IllegalStateException when it is closed
   */
  public void requireOpen() {
    registry.requireOpen();
  }

  /** Why the engine has to be closed and opened again, if it has to. */
  @Internal
  public Optional<String> breakage() {
    return resources.breakage();
  }

  /**
   * Closes the engine; tables and scans that are still held fail from now on.
   *
   * @throws IllegalStateException when results, scans or batches hold memory of it: whoever has
   *     them closes them first. The engine is closed all the same
   */
  @Override
  public void close() {
    try (Cancellation.Binding finishing = Cancellation.finishing()) {
      closeAll();
    }
  }

  private void closeAll() {
    resources.stopFillingCache();
    resources.disks().outages().beginClose();
    resources.closeAppenders(Appender::upserts); // their last batches are transactions
    transactions.closeAll();
    resources.closeAppenders();
    resources.asyncInserts().flush(Optional.empty()); // their views may lead to a local shard
    ddl.stop();
    backups.close();
    resources.asyncInserts().close();
    resources.distribution().beginClose();
    housekeeping.finishCommits();
    housekeeping.settleTables();
    resources.pendingTransactions().stop();
    Optional<List<ManagedStorage>> retired = registry.close();
    if (retired.isPresent()) {
      try {
        retired.get().forEach(ManagedStorage::beginShutdown);
        retired.get().forEach(ManagedStorage::shutdown);
      } finally {
        resources.close();
      }
    }
  }
}
