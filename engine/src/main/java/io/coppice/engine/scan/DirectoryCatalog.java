package io.coppice.engine.scan;

import io.coppice.base.disk.Disk;
import io.coppice.base.disk.LocalDisk;
import io.coppice.base.disk.ReadOnlyDisk;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.TimeSource;
import io.coppice.engine.catalog.Catalog;
import io.coppice.engine.catalog.DatabaseEntry;
import io.coppice.engine.catalog.Links;
import io.coppice.engine.catalog.TableEntry;
import io.coppice.engine.redo.RedoRecords;
import io.coppice.engine.store.Mutations;
import io.coppice.engine.store.ReplicaSchema;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.TableName;
import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.replicated.health.Watermark;
import io.coppice.replicated.replica.SchemaHistory;
import io.coppice.replicated.restore.RestorePhase;
import io.coppice.replicated.transaction.StoredTransactions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.BiFunction;
import java.util.function.Supplier;

/**
 * The tables of a data directory that another process may be changing. A snapshot is what that
 * process would find after a restart. No lock is taken: the directory is looked at twice, and the
 * plan begins again if it has changed in between or a part goes before it is held.
 */
final class DirectoryCatalog extends ScanCatalog {
  private static final int MAX_ATTEMPTS = 200;
  private static final Duration PAUSE = Duration.ofMillis(10);

  private final Path root;
  private final Disk disk;
  private final boolean leasing;

  DirectoryCatalog(Path root, boolean leasing) {
    this.root = root;
    this.disk = new ReadOnlyDisk(new LocalDisk(root));
    this.leasing = leasing;
  }

  private Catalog catalog() throws IOException {
    if (!Files.isDirectory(root.resolve("metadata"))) {
      throw EngineException.of(
          ErrorCode.FILE_DOESNT_EXIST, "%s is not a data directory: it has no metadata/", root);
    }
    return Catalog.load(disk, Links.below(root), UUID::randomUUID, true);
  }

  @Override
  public List<String> databases() throws IOException {
    return catalog().databases().stream().map(DatabaseEntry::name).toList();
  }

  @Override
  public List<String> tables(String database) throws IOException {
    Catalog catalog = catalog();
    catalog.requireDatabase(database);
    return catalog.tables(database).stream()
        .filter(table -> !table.detached())
        .map(table -> table.name().table())
        .toList();
  }

  private TableEntry entry(TableName name) throws IOException {
    Optional<TableEntry> entry = catalog().table(name).filter(table -> !table.detached());
    if (entry.isEmpty()) {
      throw unknownTable(name, root, tables(name.database().orElseThrow()));
    }
    return entry.get();
  }

  @Override
  ScanSource source(TableName name) {
    return new ScanSource() {
      @Override
      public Described describe() throws IOException {
        return described(entry(name).create());
      }

      @Override
      public ScanPlan plan(Planner planner) throws IOException {
        for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
          Optional<ScanPlan> plan = attempt(name, planner);
          if (plan.isPresent()) {
            return plan.get();
          }
          Cancellation.current().check();
          TimeSource.system().pause(PAUSE);
        }
        throw EngineException.of(
            ErrorCode.ABORTED,
            "can't take a snapshot of table %s in %s: it keeps changing, or a crash has interrupted a change; try again, or open the directory with an engine first",
            name.text(),
            root);
      }
    };
  }

  /** Empty if the table has changed meanwhile. */
  private Optional<ScanPlan> attempt(TableName name, ScanSource.Planner planner)
      throws IOException {
    TableEntry entry = entry(name);
    ScanSource.Described table = described(entry.create());
    TableDirectories listed = TableDirectories.list(root, entry);
    Supplier<RedoRecords.Contents> log = RedoRecords.copy(disk);
    Optional<List<String>> ofReplica =
        replicated(table.create())
            ? StoredTransactions.shown(
                disk, entry.uuid(), Watermark.replicaOf(listed.joined()), listed.allNames())
            : Optional.empty();
    if (Catalog.changing(disk) || !listed.equals(TableDirectories.list(root, entry))) {
      return Optional.empty();
    }
    TableDirectories found = listed.with(log.get());
    Disk directory = found.joined();
    Optional<List<String>> shown =
        replicated(table.create()) ? ofReplica : Optional.of(found.allNames());
    try {
      BiFunction<PartName, LoadedPart, List<Alter.Command>> changes = changes(table, directory);
      if (Catalog.changing(disk) || !entry.equals(entry(name))) {
        return Optional.empty();
      }
      return Optional.of(
          plan(
              table,
              directory,
              shown.orElseThrow(() -> behind(name)),
              changes,
              parts -> found.hold(parts, leasing),
              planner));
    } catch (IOException | EngineException e) {
      if (TableDirectories.list(root, entry).keeps(found)) {
        throw e;
      }
      return Optional.empty();
    }
  }

  private static EngineException behind(TableName name) {
    return EngineException.of(
        ErrorCode.ALL_REPLICAS_ARE_STALE,
        "can't read table %s from its directory: the replica is catching up, and may have only a part of a transaction; wait with SYSTEM SYNC REPLICA, or query it with %s = 1",
        name.text(),
        ChangeKeys.COPPICE_ALLOW_PARTIAL_TRANSACTIONS);
  }

  private static BiFunction<PartName, LoadedPart, List<Alter.Command>> changes(
      ScanSource.Described table, Disk directory) throws IOException {
    if (!replicated(table.create())) {
      Mutations mutations =
          Mutations.read(directory, (command, part) -> concerns(command, part, table.definition()));
      return (name, part) -> mutations.toRead(name);
    }
    if (RestorePhase.read(directory).hidesRows()) {
      throw EngineException.of(
          ErrorCode.TABLE_IS_READ_ONLY,
          "can't read table %s: SYSTEM RESTORE REPLICA is unfinished, so rows are missing",
          table.create().name().text());
    }
    ReplicaSchema schema =
        new ReplicaSchema(table.create(), table.definition(), SchemaHistory.read(directory));
    return (name, part) -> schema.changes(part);
  }
}
