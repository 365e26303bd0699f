package io.coppice.backup.run;

import io.coppice.backup.cluster.Participant;
import io.coppice.backup.manifest.BackupChain;
import io.coppice.backup.manifest.FileInfo;
import io.coppice.backup.manifest.Manifest;
import io.coppice.base.disk.DiskPath;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.parse.Parser;
import io.coppice.language.statement.CreateDatabase;
import io.coppice.language.statement.Definition;
import io.coppice.language.statement.TableName;
import io.coppice.language.text.ByteText;
import io.coppice.parts.format.ChecksumsFile;
import io.coppice.parts.format.CountFile;
import io.coppice.parts.name.FileNames;
import io.coppice.parts.name.PartName;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The databases, tables and parts that a backup has for one host. */
final class BackupContents implements Selection.Listing {
  private final BackupChain chain;
  private final BackupPaths paths;
  private final Transfer transfer;
  private final String shard;

  /**
   * Chooses a shard and a replica of the backup.
   *
   * @param host this host in its cluster
   * @param shards how many shards take part in the restore
   * @throws EngineException BACKUP_ENTRY_NOT_FOUND; BAD_ARGUMENTS if rows would be lost or doubled
   */
  BackupContents(
      BackupChain chain,
      Transfer transfer,
      BackupSettings settings,
      Participant host,
      long shards) {
    this.chain = chain;
    this.transfer = transfer;
    List<String> inBackup = chain.subdirectories("shards");
    int count = Math.max(1, inBackup.size());
    if (count != shards
        && settings.withData()
        && settings.shardInBackup() == 0
        && !settings.oneShard()) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "the backup has %d shards and the target has %d; restore ON CLUSTER with as many"
              + " shards, or restore one shard at a time with the settings shard_num_in_backup"
              + " and shard_num",
          count,
          shards);
    }
    // Without data any shard will do, and so does the only one.
    String shardRoot =
        choose(
            "",
            "shard",
            settings.shardInBackup(),
            host.shard(),
            count == 1 || !settings.withData());
    this.shard = shardRoot;
    this.paths =
        new BackupPaths(
            choose(shardRoot, "replica", settings.replicaInBackup(), host.replica(), true));
  }

  private String choose(String root, String kind, long stated, int own, boolean anyWillDo) {
    String directory = DiskPath.join(root, kind + "s");
    List<String> numbers = chain.subdirectories(directory);
    String wanted = String.valueOf(stated > 0 ? stated : own);
    if (numbers.contains(wanted)) {
      return directory + "/" + wanted;
    }
    if (numbers.isEmpty() && stated <= 1) {
      return root;
    }
    if (stated == 0 && anyWillDo) {
      return directory + "/" + numbers.get(0);
    }
    throw EngineException.of(
        ErrorCode.BACKUP_ENTRY_NOT_FOUND,
        "backup %s has no %s %s; it has %s",
        chain.describe(),
        kind,
        wanted,
        numbers);
  }

  /** Whether it says that it may leave out partitions. */
  boolean isPartial() {
    Manifest.Scope scope = chain.manifest().scope();
    return !scope.wholeTables() && !scope.equals(Manifest.Scope.UNKNOWN);
  }

  /** A name for a table's data that is the same on each replica and in each run. */
  String key(TableName table) {
    return Votes.hash(chain.manifest().uuid() + " " + shard + " " + table.text());
  }

  /** A digest of a table's parts. The replicas of a shard have other parts of a plain table. */
  String digest(TableName table) {
    return Votes.hash(
        parts(table).entrySet().stream()
            .map(
                part ->
                    part.getKey()
                        + " "
                        + chain
                            .find(part.getValue() + "/" + ChecksumsFile.NAME)
                            .map(file -> file.content().toString())
                            .orElse(""))
            .collect(Collectors.joining(" ")));
  }

  private Stream<String> definitionsIn(String directory) {
    return chain.filesIn(directory).stream()
        .map(FileInfo::file)
        .filter(file -> file.endsWith(BackupPaths.SQL))
        .map(file -> file.substring(0, file.length() - BackupPaths.SQL.length()));
  }

  @Override
  public List<String> databases() {
    return Stream.concat(
            definitionsIn(paths.metadata()), chain.subdirectories(paths.metadata()).stream())
        .map(FileNames::unescape)
        .distinct()
        .sorted()
        .toList();
  }

  @Override
  public List<String> tables(String database) {
    if (!databases().contains(database)) {
      throw notFound("database " + database, databases());
    }
    return definitionsIn(paths.metadata(database)).map(FileNames::unescape).toList();
  }

  @Override
  public void require(TableName table) {
    if (chain.find(paths.definition(table)).isEmpty()) {
      throw notFound(
          "table " + table.text(),
          databases().stream()
              .flatMap(db -> tables(db).stream().map(name -> TableName.of(db, name).text()))
              .toList());
    }
  }

  private EngineException notFound(String what, List<String> there) {
    return EngineException.of(
        ErrorCode.BACKUP_ENTRY_NOT_FOUND,
        "backup %s has no %s; it has %s",
        chain.describe(),
        what,
        there.stream().limit(20).toList());
  }

  private byte[] bytes(FileInfo file) throws IOException {
    return transfer.with(copier -> chain.bytes(file, copier));
  }

  /** The comment of a database, whose engine must be Atomic if the backup names one. */
  Optional<CreateDatabase> database(String database) throws IOException {
    Optional<FileInfo> file = chain.find(paths.definition(database));
    if (file.isEmpty()) {
      return Optional.empty();
    }
    if (Parser.statement(ByteText.of(bytes(file.get()))) instanceof CreateDatabase create
        && create
            .engine()
            .map(Definition::name)
            .orElse("Atomic")
            .matches("Atomic|Ordinary|Replicated")) {
      return Optional.of(create);
    }
    throw EngineException.of(
        ErrorCode.CANNOT_RESTORE_DATABASE,
        "the engine of database %s is not supported; create the database yourself with"
            + " CREATE DATABASE, and run the RESTORE again",
        database);
  }

  String definition(TableName table) throws IOException {
    return ByteText.of(bytes(chain.find(paths.definition(table)).orElseThrow()));
  }

  /** Whether it names the server that made it, as Coppice does since 1.0.0. */
  boolean hasOrigin() {
    return !chain.manifest().scope().origin().isEmpty();
  }

  boolean hasData(TableName table) {
    return !chain.filesBelow(paths.data(table)).isEmpty();
  }

  /** The texts that a system table has in the backup. */
  List<String> texts(SystemTable table) throws IOException {
    String pattern = table.kind().isPresent() ? "access.*\\.txt" : ".*\\.sql";
    List<String> texts = new ArrayList<>();
    for (FileInfo file : chain.filesIn(paths.data(table.table()))) {
      if (file.file().matches(pattern) || file.file().equals(SystemTable.RESTRICTED_TABLES)) {
        texts.add(ByteText.of(bytes(file)));
      }
    }
    return texts;
  }

  /** The directories of a table's parts, in the order of their blocks. */
  SortedMap<PartName, String> parts(TableName table) {
    SortedMap<PartName, String> parts = new TreeMap<>();
    for (String name : chain.subdirectories(paths.data(table))) {
      if (!name.equals(BackupPaths.MUTATIONS)) {
        PartName part =
            PartName.tryParse(name)
                .or(() -> PartName.tryParseWithDays(name))
                .orElseThrow(
                    () ->
                        EngineException.of(
                            ErrorCode.BACKUP_DAMAGED,
                            "the backup is damaged: '%s' is not a valid part name; restore another backup",
                            name));
        if (part.patch()) {
          throw EngineException.of(
              ErrorCode.NOT_IMPLEMENTED,
              "can't restore patch part %s, which holds a lightweight UPDATE; run ALTER TABLE"
                  + " … APPLY PATCHES on the source, and back up again",
              part);
        }
        parts.put(part, paths.data(table) + "/" + name);
      }
    }
    return parts;
  }

  /** The text of a part's list of columns; empty if the backup lacks it. */
  String columns(String part) {
    try {
      Optional<FileInfo> file = chain.find(part + "/columns.txt");
      return file.isEmpty() ? "" : new String(bytes(file.get()), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** The rows of a partition; empty for the old syntax, whose parts do not store their number. */
  OptionalLong rowCount(TableName table, String partition) throws IOException {
    long rows = 0;
    for (Map.Entry<PartName, String> part : parts(table).entrySet()) {
      if (part.getKey().partition().equals(partition)) {
        String path = part.getValue() + "/" + CountFile.NAME;
        Optional<FileInfo> file = chain.find(path);
        if (file.isEmpty()) {
          return OptionalLong.empty();
        }
        rows += CountFile.read(bytes(file.get()), path).rowCount();
      }
    }
    return OptionalLong.of(rows);
  }

  /** The text of a table's producers; empty if it has none. */
  Optional<String> producers(TableName table) throws IOException {
    return producers(paths, table);
  }

  private Optional<String> producers(BackupPaths host, TableName table) throws IOException {
    Optional<FileInfo> file = chain.find(host.data(table) + "/" + BackupPaths.PRODUCERS);
    return file.isPresent() ? Optional.of(ByteText.of(bytes(file.get()))) : Optional.empty();
  }

  /** The texts of {@link #producers} on all replicas of the other shards. */
  Set<String> producersOfOtherShards(TableName table) throws IOException {
    Set<String> texts = new HashSet<>();
    for (String number : chain.subdirectories("shards")) {
      String root = "shards/" + number;
      if (!root.equals(shard)) {
        for (String replica : chain.subdirectories(root + "/replicas")) {
          producers(new BackupPaths(root + "/replicas/" + replica), table).ifPresent(texts::add);
        }
      }
    }
    return texts;
  }

  List<PendingMutation> mutations(TableName table) throws IOException {
    List<PendingMutation> mutations = new ArrayList<>();
    for (FileInfo file : chain.filesIn(paths.data(table) + "/" + BackupPaths.MUTATIONS)) {
      mutations.add(PendingMutation.parse(file, bytes(file)));
    }
    mutations.sort(Comparator.comparingLong(PendingMutation::number));
    return mutations;
  }
}
