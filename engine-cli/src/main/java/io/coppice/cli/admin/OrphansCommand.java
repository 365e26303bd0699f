package io.coppice.cli.admin;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.cli.options.S3Options;
import io.coppice.cli.shell.Amounts;
import io.coppice.cli.shell.Shell;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.ObjectStorage;
import io.coppice.engine.storage.OrphanedObject;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.server.ServerConfig;
import io.coppice.server.StorageSection;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code coppice orphans}, on a data directory or on a server. */
@Command(
    name = "orphans",
    description = "Lists the objects of an S3 disk that nothing uses, and removes them if asked.",
    mixinStandardHelpOptions = true)
public final class OrphansCommand implements Callable<Integer> {
  /** Listing a large bucket takes long. */
  private static final Duration TIMEOUT = Duration.ofHours(12);

  private final Shell shell;

  @Spec private CommandSpec spec;

  @Parameters(paramLabel = "DISK", description = "The name of an S3 disk.")
  private String disk;

  @Option(names = "--path", paramLabel = "DIR", description = "A data directory without a server.")
  private Path path;

  @Option(names = "--config", paramLabel = "FILE", description = "For --path: its server's YAML.")
  private Path config;

  @Mixin private final S3Options s3 = new S3Options();

  @Option(names = "--url", paramLabel = "URL", description = "A running server.")
  private URI url;

  @Option(
      names = "--user",
      paramLabel = "NAME",
      description = "For --url. The password comes from COPPICE_PASSWORD.")
  private String user = "default";

  @Option(
      names = "--min-age",
      paramLabel = "SECONDS",
      description = "Leaves younger objects out. Default: one day.")
  private long minAgeSeconds = Duration.ofDays(1).toSeconds();

  @Option(names = "--remove", description = "Removes those that this disk has written.")
  private boolean remove;

  @Option(
      names = "--foreign",
      description =
          "With --remove: the others too. This destroys any other server's data below the prefix.")
  private boolean foreign;

  public OrphansCommand(Shell shell) {
    this.shell = shell;
  }

  private void require(boolean condition, String message) {
    if (!condition) {
      throw new ParameterException(spec.commandLine(), message);
    }
  }

  @Override
  public Integer call() throws IOException {
    require((path == null) != (url == null), "give either --path or --url");
    boolean configured = config != null || s3.given();
    require(path == null || configured, "--path needs --config or --s3-endpoint");
    require(url == null || !configured, "--url takes neither --config nor the options of S3");
    require(
        path == null || Files.isDirectory(path.resolve("metadata")),
        path + " is not a data directory");
    require(minAgeSeconds >= 0, "--min-age must not be negative");
    require(remove || !foreign, "--foreign needs --remove");
    List<OrphanedObject> found = url == null ? runHere() : runOnServer();
    for (OrphanedObject orphan : found) {
      shell.fields(
          orphan.key(),
          orphan.uploadId().isPresent() ? "unfinished" : Long.toString(orphan.sizeBytes()),
          orphan.own() ? "own" : "foreign");
    }
    List<OrphanedObject> meant = found.stream().filter(one -> one.own() || foreign).toList();
    shell.line((remove ? "Removed " : "With --remove, this would remove ") + amount(meant));
    if (meant.size() < found.size()) {
      shell.line(
          "Not written by this disk, and kept unless --foreign is given: "
              + amount(found.stream().filter(one -> !one.own()).toList()));
    }
    return 0;
  }

  private static String amount(List<OrphanedObject> orphans) {
    return Amounts.count(orphans.size(), "object")
        + ", "
        + Amounts.bytes(orphans.stream().mapToLong(OrphanedObject::sizeBytes).sum());
  }

  private List<OrphanedObject> runHere() throws IOException {
    EngineConfig local =
        EngineConfig.at(path)
            .withBackgroundThreads(0)
            .withStorage(
                StorageSection.read(
                    s3.addedTo(
                        config == null ? ServerConfig.NONE : ServerConfig.read(config), "")));
    try (Engine engine = BackupRunCommand.open(local)) {
      ObjectStorage storage = engine.objectStorage();
      Duration minAge = Duration.ofSeconds(minAgeSeconds);
      List<OrphanedObject> found = storage.orphans(disk, minAge);
      if (remove) {
        storage.removeOrphans(disk, minAge, foreign);
      }
      return found;
    }
  }

  private List<OrphanedObject> runOnServer() throws IOException {
    RemoteServer server = new RemoteServer(url, user);
    String route = "?" + ChangeKeys.ORPHANED_OBJECTS_MIN_AGE_SECONDS.name() + "=" + minAgeSeconds;
    String name = new Literal.StringLiteral(disk).text();
    if (server
        .send("", "SELECT 1 FROM system.disks WHERE is_remote AND name = " + name)
        .isBlank()) {
      throw EngineException.of(
          ErrorCode.UNKNOWN_DISK,
          "the server has no S3 disk %s; system.disks lists the disks",
          name);
    }
    String rows =
        server.send(
            route,
            "SELECT remote_path, size, toUnixTimestamp(modification_time), upload_id, is_own FROM system.orphaned_objects WHERE disk_name = "
                + name
                + " FORMAT TSV",
            TIMEOUT);
    if (remove) {
      server.send(
          route,
          "SYSTEM DROP %sORPHANED OBJECTS %s"
              .formatted(foreign ? "FOREIGN " : "", Expression.Identifier.of(disk).text()),
          TIMEOUT);
    }
    return rows.lines().map(line -> orphan(line.split("\t", -1))).toList();
  }

  private OrphanedObject orphan(String[] fields) {
    return new OrphanedObject(
        disk,
        fields[0],
        Long.parseLong(fields[1]),
        1000 * Long.parseLong(fields[2]),
        Optional.of(fields[3]).filter(id -> !id.isEmpty()),
        fields[4].equals("1"));
  }
}
