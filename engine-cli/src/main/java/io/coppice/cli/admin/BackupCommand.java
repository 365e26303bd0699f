package io.coppice.cli.admin;

import io.coppice.backup.BackupFile;
import io.coppice.backup.BackupReader;
import io.coppice.backup.io.BackupTree;
import io.coppice.backup.io.Locations;
import io.coppice.backup.io.Scratch;
import io.coppice.backup.io.Unfinished;
import io.coppice.backup.manifest.RetentionRule;
import io.coppice.backup.store.Destinations;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.cli.shell.Amounts;
import io.coppice.cli.shell.ExitStatus;
import io.coppice.cli.shell.ProgressBar;
import io.coppice.cli.shell.Shell;
import io.coppice.language.statement.BackupLocation;
import io.coppice.language.statement.TableName;
import io.coppice.parts.name.FileNames;
import io.coppice.query.system.Secrets;
import io.coppice.server.BackupsSection;
import io.coppice.server.ServerConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code coppice backup}: the commands that need no engine. */
@Command(
    name = "backup",
    description = "Creates, restores, lists, checks and removes backups of Coppice and ClickHouse.",
    mixinStandardHelpOptions = true,
    synopsisSubcommandLabel = "COMMAND")
public final class BackupCommand {
  static final String LOCATION = "A directory, an archive, or an S3 URL.";
  static final String BASE = "Where the base backup is, if not where the increment says.";
  private static final String CONFIG =
      "A server's configuration, for its S3 keys and allowed_path.";

  /** The directory of a table's definition or data, in the backup of a server or of a cluster. */
  private static final Pattern TABLE =
      Pattern.compile(
          "(?<host>shards/\\d+/replicas/\\d+/)?(?:metadata|data)/(?<database>[^/]+)/(?<table>[^/.]+)(?:\\.sql|/(?<part>[^/]+)/.*)");

  private final Shell shell;

  public BackupCommand(Shell shell) {
    this.shell = shell;
  }

  static BackupLocation location(String text) {
    return text.matches("https?://.*") ? BackupLocation.s3(text) : BackupLocation.file(text);
  }

  private static BackupReader open(String location, String base, Path config) throws IOException {
    return new BackupReader(
        location(location),
        Optional.ofNullable(base).map(BackupCommand::location),
        destinations(config));
  }

  private static Destinations destinations(Path config) throws IOException {
    return config == null
        ? Destinations.NONE
        : BackupsSection.read(ServerConfig.read(config)).destinations();
  }

  @Command(
      name = "prune",
      description =
          "Removes the old backups in and below a directory, but none that another builds on.",
      mixinStandardHelpOptions = true)
  int prune(
      @Parameters(
              paramLabel = "DIRECTORY",
              description = "A directory or an S3 URL that has all increments of its backups.")
          String directory,
      @Option(
              names = "--keep",
              paramLabel = "N",
              required = true,
              description = "How many of the newest stay in each directory; at least 1.")
          int newest,
      @Option(names = "--keep-days", paramLabel = "DAYS", description = "Younger backups stay too.")
          Integer days,
      @Option(
              names = "--ignore-contents",
              description = "Newer backups count even if they lack tables or rows of older ones.")
          boolean ignoreContents,
      @Option(names = "--dry-run", description = "Only shows what would be removed.")
          boolean dryRun,
      @Option(
              names = "--config",
              paramLabel = "FILE",
              description = "A server's configuration, for its S3 keys.")
          Path config)
      throws IOException {
    if (newest < 1 || days != null && days < 0) {
      throw new EngineException(
          ErrorCode.BAD_ARGUMENTS, "--keep must be at least 1, and --keep-days at least 0");
    }
    boolean local = location(directory).engine().equals("File");
    Path root = local ? Path.of(directory).toRealPath() : Path.of("");
    RetentionRule retention =
        new RetentionRule(
            newest,
            days == null ? Instant.MAX : Instant.now().minus(Duration.ofDays(days)),
            path -> local && isBehindLink(root, root.resolve(path)),
            !ignoreContents);
    try (Scratch scratch = Scratch.temporary(UUID.randomUUID())) {
      Locations locations = new Locations(destinations(config), false, scratch);
      try (BackupTree tree =
          new BackupTree(locations, location(local ? root.toString() : directory))) {
        List<RetentionRule.Verdict> verdicts = retention.judge(tree, locations);
        if (dryRun) {
          verdicts.forEach(verdict -> report(verdict, "would be removed"));
        } else {
          RetentionRule.carryOut(
              verdicts, tree, locations, UUID.randomUUID(), verdict -> report(verdict, "removed"));
        }
        return verdicts.stream().anyMatch(verdict -> verdict.fault().isPresent())
            ? ExitStatus.FAILURE
            : 0;
      }
    }
  }

  private void report(RetentionRule.Verdict verdict, String removed) {
    shell.line(
        verdict.backup().path()
            + ": "
            + verdict.reason().map(why -> "kept, because " + why).orElse(removed));
    verdict.fault().ifPresent(fault -> shell.line("  it cannot be restored: " + fault));
    verdict.manifest().ifPresent(manifest -> reportGaps(manifest.scope().warnings()));
  }

  private void reportGaps(List<String> warnings) {
    warnings.forEach(warning -> shell.line("  incomplete: " + warning));
  }

  private static boolean isBehindLink(Path root, Path path) {
    return !path.equals(root)
        && (Files.isSymbolicLink(path) || isBehindLink(root, path.getParent()));
  }

  @Command(
      name = "verify",
      description = "Compares the size and the checksum of every file with the manifest.",
      mixinStandardHelpOptions = true)
  int verify(
      @Parameters(paramLabel = "LOCATION", description = LOCATION) String location,
      @Option(names = "--base", paramLabel = "LOCATION", description = BASE) String base,
      @Option(names = "--config", paramLabel = "FILE", description = CONFIG) Path config)
      throws IOException {
    try (BackupReader backup = open(location, base, config)) {
      List<BackupFile> files = backup.files("");
      AtomicLong done = new AtomicLong();
      List<EngineException> faults;
      try (ProgressBar bar = new ProgressBar(shell, "verifying", "bytes", bytes(files))) {
        faults = backup.faults("", bytes -> bar.at(done.addAndGet(bytes)));
      }
      backup.basesRead().forEach(place -> shell.line("with the base " + place));
      faults.forEach(fault -> shell.line(fault.getMessage()));
      shell.line(
          "%s: %s, %s"
              .formatted(
                  location,
                  Amounts.count(files.size(), "file"),
                  Amounts.count(faults.size(), "fault")));
      reportGaps(backup.warnings());
      return faults.isEmpty() ? 0 : ExitStatus.FAILURE;
    }
  }

  @Command(
      name = "list",
      description = "Shows the tables of a backup, or the backups in a directory.",
      mixinStandardHelpOptions = true)
  int list(
      @Parameters(paramLabel = "LOCATION", description = LOCATION) String location,
      @Option(names = "--base", paramLabel = "LOCATION", description = BASE) String base,
      @Option(names = "--config", paramLabel = "FILE", description = CONFIG) Path config)
      throws IOException {
    try (BackupReader backup = open(location, base, config)) {
      shell.line(summary(location, backup));
      reportGaps(backup.warnings());
      listTables(backup);
      return 0;
    } catch (EngineException e) {
      Path directory = Path.of(location);
      if (e.code() != ErrorCode.BACKUP_NOT_FOUND || !mayHoldBackups(directory)) {
        throw e;
      }
      return listBackups(directory.toAbsolutePath(), "", config);
    }
  }

  /** Whether a path is a directory that is neither a backup nor the remains of one. */
  private static boolean mayHoldBackups(Path path) {
    return Files.isDirectory(path)
        && Stream.of(".backup", ".lock", Unfinished.NAME, "metadata", "shards")
            .map(path::resolve)
            .noneMatch(Files::exists);
  }

  private int listBackups(Path directory, String prefix, Path config) throws IOException {
    int status = 0;
    try (Stream<Path> children = Files.list(directory)) {
      for (Path child : children.sorted().toList()) {
        String name = prefix + child.getFileName();
        if (mayHoldBackups(child) && !Files.isSymbolicLink(child)) {
          status = Math.max(status, listBackups(child, name + "/", config));
        } else if (Files.isDirectory(child)
            || name.matches(".*\\.(zipx?|tar|tgz|tzst|tar\\.\\w+)")) {
          try (BackupReader backup = open(child.toString(), null, config)) {
            shell.line(summary(name, backup));
            reportGaps(backup.warnings());
          } catch (EngineException e) {
            shell.line(name + ": " + e.getMessage());
            status = ExitStatus.FAILURE;
          }
        }
      }
    }
    return status;
  }

  private static long bytes(List<BackupFile> files) {
    return files.stream().mapToLong(BackupFile::sizeBytes).sum();
  }

  private static String summary(String name, BackupReader backup) {
    List<BackupFile> files = backup.files("");
    return "%s: %s, %s, %s%s"
        .formatted(
            name,
            backup.made(),
            Amounts.count(files.size(), "file"),
            Amounts.bytes(bytes(files)),
            backup.base().map(base -> ", an increment of " + Secrets.mask(base)).orElse(""));
  }

  private void listTables(BackupReader backup) {
    Map<String, Set<String>> parts = new TreeMap<>();
    Map<String, Long> bytes = new HashMap<>();
    for (BackupFile file : backup.files("")) {
      Matcher path = TABLE.matcher(file.name());
      if (path.matches()) {
        String table =
            Objects.requireNonNullElse(path.group("host"), "")
                + TableName.of(
                        FileNames.unescape(path.group("database")),
                        FileNames.unescape(path.group("table")))
                    .text();
        parts.computeIfAbsent(table, key -> new HashSet<>());
        if (path.group("part") != null && !path.group("part").equals("mutations")) {
          parts.get(table).add(path.group("part"));
          bytes.merge(table, file.sizeBytes(), Long::sum);
        }
      }
    }
    parts.forEach(
        (table, names) ->
            shell.line(
                "  %s: %s, %s"
                    .formatted(
                        table,
                        Amounts.count(names.size(), "part"),
                        Amounts.bytes(bytes.getOrDefault(table, 0L)))));
  }
}
