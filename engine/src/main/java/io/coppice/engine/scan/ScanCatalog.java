package io.coppice.engine.scan;

import io.coppice.backup.store.S3Endpoint;
import io.coppice.base.error.Closing;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Ensemble;
import io.coppice.engine.catalog.Catalog;
import io.coppice.engine.store.PartitionIds;
import io.coppice.engine.store.Patches;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.PartKeys;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.BackupLocation;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.TableName;
import io.coppice.parts.name.PartName;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableSettings.Profile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;

/**
 * The MergeTree tables of a data directory, a backup or a bucket, for planned scans without an
 * engine. {@code Engine.scanCatalog()} has those of an open engine.
 *
 * <pre>{@code
 * TableScan scan = ScanCatalog.ofDirectory(path).newScan("default", "events");
 * }</pre>
 *
 * <p>Thread-safe. It holds nothing open: each call reads the files again. Catalogs of one directory
 * or engine are equal if they hold their parts in the same way.
 */
public abstract sealed class ScanCatalog
    permits DirectoryCatalog, BackupCatalog, SharedCatalog, EngineCatalog {
  ScanCatalog() {}

  /**
   * A data directory, which an engine or a ClickHouse server may have open. A plan holds its parts
   * by hard links in the subdirectory {@code coppice_leases}, so it needs the right to make them.
   * Parts on other local disks are found and held there; a table with a disk in S3 is refused.
   */
  public static ScanCatalog ofDirectory(Path directory) {
    return new DirectoryCatalog(directory.toAbsolutePath(), true);
  }

  /**
   * A data directory in which nothing is written, not even a lease. If a process has it open, a
   * split fails once its parts have been merged and {@code old_parts_lifetime} has passed.
   */
  public static ScanCatalog ofDirectoryWithoutLease(Path directory) {
    return new DirectoryCatalog(directory.toAbsolutePath(), false);
  }

  /** A backup of one shard in a directory or an archive. It may be incremental. */
  public static ScanCatalog ofBackup(Path backup) {
    return ofBackup(BackupLocation.file(backup.toAbsolutePath().toString()), 0);
  }

  /**
   * A backup at {@code File(…)} or {@code S3(…)}. Serialized splits contain the location with its
   * keys.
   *
   * @param shard of a cluster's backup, from 1; 0 if the backup has only one
   */
  public static ScanCatalog ofBackup(BackupLocation location, int shard) {
    return new BackupCatalog(location, shard);
  }

  /**
   * Tables with {@code shared_storage}, of which no replica need be running. They are in the
   * database {@code default}. A plan has a session in ZooKeeper, whose lease keeps the objects.
   * Serialized splits need {@link Split#withBuckets}.
   *
   * @param zookeeper {@code host:port,host:port} and, if wanted, {@code /root}
   * @param paths the path of each table in ZooKeeper, by the name that it gets here
   * @param bucket any URL in the tables' bucket, with keys that may read it
   */
  public static ScanCatalog ofShared(
      String zookeeper, Map<String, String> paths, S3Endpoint bucket) {
    return new SharedCatalog(SharedCatalog.connecting(zookeeper), paths, bucket);
  }

  /**
   * As {@link #ofShared(String, Map, S3Endpoint)} on the session of an ensemble, which may have TLS
   * or a password. The caller closes it after the plans.
   */
  public static ScanCatalog ofShared(
      Ensemble zookeeper, Map<String, String> paths, S3Endpoint bucket) {
    return new SharedCatalog(owned -> zookeeper.session(), paths, bucket);
  }

  /** The names of the databases, sorted. */
  public abstract List<String> databases() throws IOException;

  /**
   * The names of a database's MergeTree tables, sorted.
   *
   * @throws EngineException UNKNOWN_DATABASE
   */
  public abstract List<String> tables(String database) throws IOException;

  /**
   * The names of a database's materialized views whose rows are in a MergeTree table, sorted. A
   * scan of such a view reads that table. Backups and buckets list none.
   *
   * @throws EngineException UNKNOWN_DATABASE
   */
  public final List<String> views(String database) throws IOException {
    return names().views(database);
  }

  /**
   * The names of a database's other views and tables, sorted. A scan of one fails, and says why.
   *
   * @throws EngineException UNKNOWN_DATABASE
   */
  public final List<String> unscannable(String database) throws IOException {
    return names().others(database);
  }

  ScanNames names() throws IOException {
    return new ScanNames("", databases(), List.of());
  }

  /**
   * Begins a scan of a table or a materialized view. Each plan of it takes its own snapshot.
   *
   * @throws EngineException UNKNOWN_DATABASE; UNKNOWN_TABLE
   */
  public final TableScan newScan(String database, String table) {
    TableName name = TableName.of(database, table);
    return TableScan.of(name, source(name));
  }

  abstract ScanSource source(TableName table);

  /**
   * Takes a snapshot of several tables or materialized views, which the caller closes. A name
   * without a database is in {@code default}.
   *
   * @throws EngineException UNKNOWN_DATABASE; UNKNOWN_TABLE; ABORTED if another process changes
   *     them too quickly
   */
  public final ScanSnapshot snapshot(Collection<TableName> tables) throws IOException {
    return take(
        tables.stream().map(name -> name.in(Catalog.DEFAULT_DATABASE)).collect(Collectors.toSet()));
  }

  abstract ScanSnapshot take(Set<TableName> tables) throws IOException;

  /**
   * Plans scans at one moment, each of the table that has its name here. In a directory this links
   * only the parts that the plans read, while a {@link #snapshot} links all parts of its tables.
   *
   * @return the plans in the order of their scans; the caller closes each
   * @throws EngineException as {@link #snapshot} and {@link TableScan#plan}
   */
  public final List<ScanPlan> plan(List<TableScan> scans) throws IOException {
    return planTogether(scans, scans.stream().map(TableScan::name).collect(Collectors.toSet()));
  }

  List<ScanPlan> planTogether(List<TableScan> scans, Set<TableName> tables) throws IOException {
    try (ScanSnapshot snapshot = take(tables)) {
      return planAll(scans, snapshot::source);
    }
  }

  /** Gives all plans, or closes those that it has made. */
  static List<ScanPlan> planAll(List<TableScan> scans, Function<TableName, ScanSource> sources)
      throws IOException {
    List<ScanPlan> plans = new ArrayList<>();
    try {
      for (TableScan scan : scans) {
        plans.add(scan.in(sources.apply(scan.name())).plan());
      }
      return plans;
    } finally {
      if (plans.size() < scans.size()) {
        Closing.all(plans);
      }
    }
  }

  /** Holds the tables of a snapshot, and adds what has to be closed after it to a list. */
  interface Holding {
    Map<TableName, ScanSource> hold(List<AutoCloseable> owned) throws IOException;
  }

  static ScanSnapshot taken(Holding holding) throws IOException {
    List<AutoCloseable> owned = new ArrayList<>();
    boolean taken = false;
    try {
      ScanSnapshot snapshot = new ScanSnapshot(holding.hold(owned), owned);
      taken = true;
      return snapshot;
    } finally {
      if (!taken) {
        Closing.all(owned);
      }
    }
  }

  static EngineException unknownTable(TableName name, Object place, List<String> there) {
    return EngineException.of(
        ErrorCode.UNKNOWN_TABLE,
        "%s has no MergeTree table %s; there are %s",
        place,
        name.text(),
        there);
  }

  /** A replica without adaptive granularity has parts of the old form, as in an engine. */
  static ScanSource.Described described(CreateTable create) {
    Literal bytes = create.settings().get(PartKeys.INDEX_GRANULARITY_BYTES.name());
    boolean classic = replicated(create) && bytes != null && bytes.text().equals("0");
    return new ScanSource.Described(
        create,
        TableDefinition.ofStored(create, classic ? Profile.CLASSIC : Profile.MODERN).existing());
  }

  static boolean replicated(CreateTable create) {
    return create.engine().orElseThrow().name().startsWith("Replicated");
  }

  /**
   * Whether a command is for the partition of a part. Of those that reads apply, CLEAR names one.
   */
  static boolean concerns(Alter.Command command, PartName part, TableDefinition table) {
    if (command instanceof Alter.ClearElement clear && clear.partition().isPresent()) {
      try (BufferAllocator allocator = new RootAllocator()) {
        return PartitionIds.meant(table, clear.partition().get(), allocator)
            .test(Patches.inItsPartition(part));
      }
    }
    return true;
  }
}
