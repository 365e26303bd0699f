package io.coppice.engine.scan;

import io.coppice.backup.BackupReader;
import io.coppice.backup.run.PendingMutation;
import io.coppice.backup.store.Destinations;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.DiskPath;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.catalog.Catalog;
import io.coppice.language.parse.Parser;
import io.coppice.language.statement.BackupLocation;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.TableName;
import io.coppice.language.text.ByteText;
import io.coppice.parts.name.FileNames;
import io.coppice.parts.write.PartChange;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/** The tables of one shard of a backup. A backup does not change, so a plan needs no lease. */
final class BackupCatalog extends ScanCatalog {
  private static final String SQL = ".sql";
  private static final int LIMIT_BYTES = 64 << 20;
  private static final Pattern MERGE_TREE =
      Pattern.compile("(?s)\\s*(CREATE|ATTACH) TABLE .*\\bENGINE\\s*=\\s*\\w*MergeTree\\b.*");

  private final BackupLocation location;
  private final int shard;

  BackupCatalog(BackupLocation location, int shard) {
    this.location = location;
    this.shard = shard;
  }

  private BackupReader open() throws IOException {
    return new BackupReader(location, Optional.empty(), Destinations.NONE);
  }

  /** The directory with the files of the shard's first replica. */
  private String host(Disk backup) throws IOException {
    List<String> shards = names(backup, "shards");
    if (shards.isEmpty() && (shard == 0 || shard == 1)) {
      return "";
    }
    String wanted = shard == 0 && shards.size() == 1 ? shards.get(0) : String.valueOf(shard);
    if (!shards.contains(wanted)) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "backup %s has the shards %s; say which one to read with the option shard, or"
              + " with the second argument of ScanCatalog.ofBackup",
          location,
          shards.isEmpty() ? List.of(1) : shards);
    }
    String replicas = "shards/" + wanted + "/replicas";
    return names(backup, replicas).stream()
        .findFirst()
        .map(replica -> replicas + "/" + replica)
        .orElse("shards/" + wanted);
  }

  private static List<String> names(Disk disk, String directory) throws IOException {
    return disk.list(directory).stream().map(Disk.Entry::name).toList();
  }

  @Override
  public List<String> databases() throws IOException {
    try (BackupReader reader = open()) {
      return databases(reader.disk());
    }
  }

  private List<String> databases(Disk backup) throws IOException {
    return names(backup, DiskPath.join(host(backup), "metadata")).stream()
        .map(BackupCatalog::stem)
        .distinct()
        .sorted()
        .toList();
  }

  private static String stem(String file) {
    return FileNames.unescape(
        file.endsWith(SQL) ? file.substring(0, file.length() - SQL.length()) : file);
  }

  @Override
  public List<String> tables(String database) throws IOException {
    try (BackupReader reader = open()) {
      return tables(reader.disk(), database);
    }
  }

  private List<String> tables(Disk backup, String database) throws IOException {
    if (!databases(backup).contains(database)) {
      throw Catalog.unknownDatabase(database, databases(backup));
    }
    List<String> tables = new ArrayList<>();
    for (String file :
        names(backup, DiskPath.join(host(backup), "metadata/" + FileNames.escape(database)))) {
      if (statement(backup, TableName.of(database, stem(file))).isPresent()) {
        tables.add(stem(file));
      }
    }
    return tables.stream().sorted().toList();
  }

  private String path(Disk backup, String kind, TableName table) throws IOException {
    String database = FileNames.escape(table.database().orElseThrow());
    return DiskPath.join(
        host(backup), kind + "/" + database + "/" + FileNames.escape(table.table()));
  }

  /** The CREATE TABLE of a MergeTree table; empty if the backup has none of that name. */
  private Optional<String> statement(Disk backup, TableName table) throws IOException {
    String file = path(backup, "metadata", table) + SQL;
    return backup.exists(file)
        ? Optional.of(ByteText.of(backup.readAll(file, LIMIT_BYTES)))
            .filter(MERGE_TREE.asMatchPredicate())
        : Optional.empty();
  }

  private ScanSource.Described table(Disk backup, TableName name) throws IOException {
    Optional<String> text = statement(backup, name);
    if (text.isEmpty()) {
      throw unknownTable(name, "backup " + location, tables(backup, name.database().orElseThrow()));
    }
    CreateTable create = Parser.createTable(text.get());
    return described(create.named(false, name, create.uuid()));
  }

  @Override
  ScanSource source(TableName name) {
    return new ScanSource() {
      @Override
      public Described describe() throws IOException {
        try (BackupReader reader = open()) {
          return table(reader.disk(), name);
        }
      }

      @Override
      public ScanPlan plan(Planner planner) throws IOException {
        try (BackupReader reader = open()) {
          return planOf(reader.disk(), name, planner);
        }
      }
    };
  }

  /** A backup never changes. */
  @Override
  ScanSnapshot take(Set<TableName> tables) throws IOException {
    Map<TableName, ScanSource> sources = new HashMap<>();
    try (BackupReader reader = open()) {
      for (TableName name : tables) {
        table(reader.disk(), name);
        sources.put(name, source(name));
      }
    }
    return new ScanSnapshot(sources, List.of());
  }

  private ScanPlan planOf(Disk backup, TableName name, ScanSource.Planner planner)
      throws IOException {
    ScanSource.Described table = table(backup, name);
    String data = path(backup, "data", name);
    List<PendingMutation> mutations = new ArrayList<>();
    for (String file : names(backup, data + "/mutations")) {
      String path = data + "/mutations/" + file;
      mutations.add(PendingMutation.parse(path, backup.readAll(path, LIMIT_BYTES)));
    }
    mutations.sort(Comparator.comparingLong(PendingMutation::number));
    PartLocation place = new PartLocation(Optional.of(location), data);
    Disk directory = backup.within(data);
    return FixedSource.open(
            table,
            FixedSource.active(table, directory, names(backup, data)),
            any -> directory,
            (part, loaded) ->
                mutations.stream()
                    .filter(mutation -> mutation.concerns(part))
                    .flatMap(mutation -> mutation.parsed().stream())
                    .filter(
                        command ->
                            PartChange.serves(command)
                                && concerns(command, part, table.definition()))
                    .toList(),
            parts -> new ScanSource.Held(Optional.of(place), false, () -> {}))
        .plan(planner);
  }
}
