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
import io.coppice.engine.catalog.Layout;
import io.coppice.engine.catalog.Links;
import io.coppice.engine.catalog.TableEntry;
import io.coppice.engine.insert.CommitRecords;
import io.coppice.engine.redo.RedoRecords;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.language.statement.TableName;
import io.coppice.replicated.health.Watermark;
import io.coppice.replicated.transaction.StoredTransactions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * The tables of a data directory that another process may be changing. No lock is taken: the
 * tables' directories are listed before and after the records of commits are read. The snapshot
 * begins again if the lists differ, or if a part goes before it is held.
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

  /** Begins again if a definition goes between the listing and its read. */
  private Catalog catalog(Disk definitions) throws IOException {
    if (!Files.isDirectory(root.resolve("metadata"))) {
      throw EngineException.of(
          ErrorCode.FILE_DOESNT_EXIST,
          "%s is not a data directory: it has no metadata/; name the directory that the"
              + " engine was opened with",
          root);
    }
    for (int attempt = 1; ; attempt++) {
      try {
        return Catalog.load(definitions, Links.below(root), UUID::randomUUID, true, any -> true);
      } catch (NoSuchFileException gone) {
        if (attempt == MAX_ATTEMPTS) {
          throw gone;
        }
      }
    }
  }

  @Override
  public List<String> databases() throws IOException {
    return catalog(SomeDefinitions.of(disk, Set.of())).databases().stream()
        .map(DatabaseEntry::name)
        .toList();
  }

  @Override
  ScanNames names() throws IOException {
    return names(catalog(disk));
  }

  /** Has at least these names. Only a view or an error needs the other definitions. */
  private ScanNames names(Set<TableName> wanted) throws IOException {
    ScanNames some = names(catalog(SomeDefinitions.of(disk, wanted)));
    return wanted.stream().allMatch(some::isTable) ? some : names();
  }

  private ScanNames names(Catalog catalog) {
    List<String> databases = catalog.databases().stream().map(DatabaseEntry::name).toList();
    return new ScanNames(
        root.toString(),
        databases,
        databases.stream()
            .flatMap(database -> catalog.tables(database).stream())
            .filter(table -> !table.detached())
            .toList());
  }

  @Override
  public List<String> tables(String database) throws IOException {
    return names().tables(database);
  }

  @Override
  ScanSource source(TableName name) {
    return new ScanSource() {
      @Override
      public Described describe() throws IOException {
        ScanNames.Found found = names(Set.of(name)).find(name);
        return described(found.holder().create()).showing(found.shown());
      }

      @Override
      public ScanPlan plan(Planner planner) throws IOException {
        return settled(Set.of(name), listed -> listed.get(name).open(leasing).plan(planner));
      }
    };
  }

  @Override
  ScanSnapshot take(Set<TableName> tables) throws IOException {
    return settled(
        tables,
        listed ->
            taken(
                owned -> {
                  Map<TableName, ScanSource> held = new HashMap<>();
                  for (TableName name : tables) {
                    held.put(name, listed.get(name).hold(leasing, owned));
                  }
                  return held;
                }));
  }

  @Override
  List<ScanPlan> planTogether(List<TableScan> scans, Set<TableName> tables) throws IOException {
    return settled(
        tables,
        listed -> {
          Map<TableName, ScanSource> opened = new HashMap<>();
          for (TableName name : tables) {
            opened.put(name, listed.get(name).open(leasing));
          }
          return planAll(scans, opened::get);
        });
  }

  /** Holds the parts that it needs, or fails if one has gone. */
  private interface Use<T> {
    T of(Map<TableName, ListedTable> tables) throws IOException;
  }

  private <T> T settled(Set<TableName> tables, Use<T> use) throws IOException {
    for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      Optional<T> result = attempt(tables, use);
      if (result.isPresent()) {
        return result.get();
      }
      Cancellation.current().check();
      TimeSource.system().pause(PAUSE);
    }
    throw EngineException.of(
        ErrorCode.ABORTED,
        "can't take a snapshot of table %s in %s: it keeps changing, or a crash has interrupted a change; try again, or open the directory with an engine first",
        tables.stream().map(TableName::text).sorted().collect(Collectors.joining(", ")),
        root);
  }

  private Map<TableName, ScanNames.Found> entries(Set<TableName> tables) throws IOException {
    ScanNames names = names(tables);
    return tables.stream().collect(Collectors.toMap(name -> name, names::find));
  }

  private Map<UUID, TableDirectories> list(Map<TableName, ScanNames.Found> entries)
      throws IOException {
    Map<UUID, TableDirectories> listed = new HashMap<>();
    for (ScanNames.Found found : entries.values()) {
      listed.put(found.holder().uuid(), TableDirectories.list(root, found.holder()));
    }
    return listed;
  }

  /** Empty if a table has changed meanwhile. */
  private <T> Optional<T> attempt(Set<TableName> tables, Use<T> use) throws IOException {
    Map<TableName, ScanNames.Found> entries = entries(tables);
    Map<UUID, TableDirectories> listed = Map.of();
    try {
      listed = list(entries);
      Optional<Map<TableName, ListedTable>> found = read(entries, listed);
      return found.isEmpty() || hasChanged(entries)
          ? Optional.empty()
          : Optional.of(use.of(found.get()));
    } catch (IOException | EngineException e) {
      if (hasChanged(entries) || hasLost(listed, list(entries))) {
        return Optional.empty();
      }
      throw e;
    }
  }

  private boolean hasChanged(Map<TableName, ScanNames.Found> entries) throws IOException {
    return Catalog.changing(disk) || !entries.equals(entries(entries.keySet()));
  }

  private static boolean hasLost(
      Map<UUID, TableDirectories> then, Map<UUID, TableDirectories> now) {
    return then.keySet().stream().anyMatch(table -> !now.get(table).keeps(then.get(table)));
  }

  /** Empty unless the directories still have what was listed. */
  private Optional<Map<TableName, ListedTable>> read(
      Map<TableName, ScanNames.Found> entries, Map<UUID, TableDirectories> listed)
      throws IOException {
    Supplier<RedoRecords.Contents> copied = RedoRecords.copy(disk);
    Map<UUID, Optional<List<String>>> committed = committed(entries, listed);
    if (Catalog.changing(disk) || !listed.equals(list(entries))) {
      return Optional.empty();
    }
    RedoRecords.Contents log = copied.get();
    Map<TableName, ListedTable> found = new HashMap<>();
    for (TableName name : entries.keySet()) {
      TableEntry entry = entries.get(name).holder();
      TableDirectories directories = listed.get(entry.uuid()).with(log);
      Set<String> shown = new TreeSet<>(directories.logged().keySet());
      shown.addAll(committed.get(entry.uuid()).orElseThrow(() -> behind(name)));
      ScanSource.Described table = described(entry.create()).showing(entries.get(name).shown());
      found.put(name, ListedTable.read(table, directories, List.copyOf(shown)));
    }
    return Optional.of(found);
  }

  /** The entries of each table without those of unfinished commits; empty if rows are missing. */
  private Map<UUID, Optional<List<String>>> committed(
      Map<TableName, ScanNames.Found> entries, Map<UUID, TableDirectories> listed)
      throws IOException {
    Set<String> unfinished =
        new CommitRecords(
                disk,
                table ->
                    listed.containsKey(table)
                        ? listed.get(table).joined()
                        : disk.within(Layout.store(table)),
                false)
            .halfCommitted()
            .parts();
    Map<UUID, Optional<List<String>>> committed = new HashMap<>();
    for (ScanNames.Found found : entries.values()) {
      TableEntry entry = found.holder();
      TableDirectories own = listed.get(entry.uuid());
      List<String> all = new ArrayList<>(own.allNames());
      all.removeIf(name -> unfinished.contains(own.store() + "/" + name));
      committed.put(
          entry.uuid(),
          replicated(entry.create())
              ? StoredTransactions.shown(disk, entry.uuid(), Watermark.replicaOf(own.joined()), all)
              : Optional.of(all));
    }
    return committed;
  }

  private static EngineException behind(TableName name) {
    return EngineException.of(
        ErrorCode.ALL_REPLICAS_ARE_STALE,
        "can't read table %s from its directory: the replica is catching up, and may"
            + " have only a part of a transaction; wait with SYSTEM SYNC REPLICA, or query it"
            + " with %s = 1, which can show an incomplete transaction",
        name.text(),
        ChangeKeys.COPPICE_ALLOW_PARTIAL_TRANSACTIONS);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof DirectoryCatalog that
        && root.equals(that.root)
        && leasing == that.leasing;
  }

  @Override
  public int hashCode() {
    return root.hashCode();
  }
}
