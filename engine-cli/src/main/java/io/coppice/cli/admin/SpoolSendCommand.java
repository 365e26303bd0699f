package io.coppice.cli.admin;

import io.coppice.base.disk.LocalDisk;
import io.coppice.base.error.Closing;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.TimeSource;
import io.coppice.cli.shell.Amounts;
import io.coppice.cli.shell.ExitStatus;
import io.coppice.cli.shell.ProgressBar;
import io.coppice.cli.shell.Shell;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.distributed.link.NativeConnector;
import io.coppice.distributed.send.Delivery;
import io.coppice.distributed.send.Route;
import io.coppice.distributed.send.SpoolDrain;
import io.coppice.distributed.send.SpoolSettings;
import io.coppice.distributed.spool.ShardServers;
import io.coppice.distributed.spool.SpoolDirectory;
import io.coppice.distributed.spool.SpoolHeader;
import io.coppice.distributed.spool.SpoolReader;
import io.coppice.engine.DistributionConfig;
import io.coppice.engine.runtime.DirectoryLock;
import io.coppice.protocol.Timeouts;
import io.coppice.server.RemoteServers;
import io.coppice.server.ServerConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

@Command(
    name = "send",
    description =
        "Sends the files of a server that is not running, and deletes each when its shard has"
            + " acknowledged it. Directories named like shard1_replica1 need --config or --to.",
    mixinStandardHelpOptions = true)
public final class SpoolSendCommand implements Callable<Integer> {
  private static final Pattern ADDRESS = Pattern.compile("\\[?(.+?)]?:([0-9]{1,5})");

  private final Shell shell;

  @Spec private CommandSpec spec;

  @Parameters(paramLabel = "PATH", description = SpoolCommand.PATH)
  private Path path;

  @Option(
      names = "--config",
      paramLabel = "FILE",
      description = "YAML whose remote_servers has the cluster.")
  private Path config;

  @Option(
      names = "--cluster",
      paramLabel = "NAME",
      description = "Default: the cluster that the files name.")
  private String cluster;

  @Option(
      names = "--to",
      paramLabel = "HOST:PORT",
      description = "The native port that gets the files of one spool directory.")
  private String to;

  @Option(names = "--user", paramLabel = "NAME", description = "With --to. Default: default.")
  private String user = "default";

  @Option(
      names = "--password",
      paramLabel = "TEXT",
      arity = "0..1",
      interactive = true,
      description = "With --to. Without a value it is asked for.")
  private String password = "";

  @Option(names = "--secure", description = "With --to: uses TLS.")
  private boolean secure;

  @Option(
      names = "--setting",
      paramLabel = "NAME=VALUE",
      description = "Replaces a setting that is stored in the files; repeatable.")
  private Map<String, String> settings = new LinkedHashMap<>();

  public SpoolSendCommand(Shell shell) {
    this.shell = shell;
  }

  @Override
  public Integer call() throws IOException {
    List<SpoolPaths.Found> all = new ArrayList<>();
    for (SpoolPaths.Found found : SpoolPaths.find(path)) {
      if (!found.open().pendingFiles().isEmpty()) {
        all.add(found);
      }
    }
    if (all.isEmpty()) {
      shell.line("no file waits");
    }
    Optional<Cluster.Replica> given = Optional.ofNullable(to).map(this::replica);
    if (given.isPresent() && all.size() > 1) {
      throw new ParameterException(
          spec.commandLine(),
          "--to takes one spool directory, but %s holds %s with files; name one of them"
              .formatted(path, all.size()));
    }
    DistributionConfig servers =
        config == null
            ? DistributionConfig.NONE
            : RemoteServers.forClient(ServerConfig.read(config));
    Timeouts timeouts =
        new Timeouts(servers.connectTimeout(), servers.receiveTimeout(), servers.receiveTimeout());
    List<DirectoryLock> locks = new ArrayList<>();
    boolean complete = true;
    try (BufferAllocator allocator = new RootAllocator();
        NativeConnector connector =
            new NativeConnector(servers.tls(), timeouts, TimeSource.system(), allocator)) {
      // A second sender would deliver files twice.
      for (Path data : all.stream().flatMap(f -> f.dataDirectory().stream()).distinct().toList()) {
        locks.add(DirectoryLock.take(data, Instant.now()));
      }
      for (SpoolPaths.Found found : all) {
        SpoolDirectory directory = found.open();
        directory.scan();
        Optional<ShardServers> meant =
            given.isPresent()
                ? Optional.empty()
                : ShardServers.read(new LocalDisk(found.path().getParent()), found.destination());
        Supplier<Cluster> now = () -> cluster(servers, directory, allocator);
        Route route =
            new Route(
                () ->
                    given
                        .map(List::of)
                        .orElseGet(
                            () ->
                                meant
                                    .map(one -> one.in(now.get()).orElseThrow(one::departed))
                                    .orElse(found.destination())
                                    .replicas(now)),
                TimeSource.system());
        complete &= drain(found, directory, new Delivery(connector, route, allocator), allocator);
      }
    } finally {
      Closing.all(locks);
    }
    return complete ? 0 : ExitStatus.FAILURE;
  }

  /** The server at {@code HOST:PORT}. */
  static Cluster.Replica replica(CommandSpec spec, String option, String address) {
    Matcher parts = ADDRESS.matcher(address);
    if (!parts.matches() || Integer.parseInt(parts.group(2)) > 65_535) {
      throw new ParameterException(
          spec.commandLine(), option + " " + address + ", expected HOST:PORT");
    }
    return Cluster.Replica.at(parts.group(1), Integer.parseInt(parts.group(2)));
  }

  private Cluster.Replica replica(String address) {
    return replica(spec, "--to", address).withCredentials(user, password).withSecure(secure);
  }

  private Cluster cluster(
      DistributionConfig servers, SpoolDirectory directory, BufferAllocator allocator) {
    if (config == null) {
      throw new EngineException(
          ErrorCode.BAD_ARGUMENTS,
          "the name of the spool directory does not say where to send its files; give"
              + " --config or --to");
    }
    if (cluster != null) {
      return servers.clusters().require(cluster);
    }
    try (SpoolReader reader = new SpoolReader(allocator)) {
      String first = SpoolDirectory.fileName(directory.first(1, Long.MAX_VALUE).get(0));
      return reader
          .open(directory.disk(), first)
          .header()
          .origin()
          .map(SpoolHeader.Origin::cluster)
          .map(servers.clusters()::require)
          .orElseThrow(
              () ->
                  new EngineException(
                      ErrorCode.BAD_ARGUMENTS,
                      "the spool files do not name their cluster; give --cluster"));
    } catch (IOException e) {
      throw new EngineException(ErrorCode.CANNOT_READ_FROM_FILE_DESCRIPTOR, e.toString(), e);
    }
  }

  /** Returns whether all files were delivered. */
  private boolean drain(
      SpoolPaths.Found found,
      SpoolDirectory directory,
      Delivery delivery,
      BufferAllocator allocator) {
    long waiting = directory.pending().files();
    long brokenBefore = directory.broken().files();
    SpoolSettings defaults = SpoolSettings.of(Map.of(), true);
    SpoolDrain drain = new SpoolDrain(directory, delivery, () -> defaults, allocator, error -> {});
    try (ProgressBar progress = new ProgressBar(shell, "sending", "files", waiting)) {
      while (drain.step(Long.MAX_VALUE, settings)) {
        progress.at(waiting - directory.pending().files());
      }
    } catch (EngineException e) {
      shell.error(found.label() + ": " + e.getMessage() + " (" + e.code() + ")");
    }
    long left = directory.pending().files();
    long broken = directory.broken().files() - brokenBefore;
    shell.line(
        "%s: %s sent, %s moved to broken/, %s left"
            .formatted(
                found.label(),
                Amounts.count(waiting - left - broken, "file"),
                Amounts.count(broken),
                Amounts.count(left)));
    shell.flush();
    return left + broken == 0;
  }
}
