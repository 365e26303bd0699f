package io.coppice.cli.server;

import io.coppice.cli.shell.ExitStatus;
import io.coppice.cli.shell.Shell;
import io.coppice.keeper.Keeper;
import io.coppice.keeper.KeeperSettings;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

@Command(
    name = "keeper",
    description =
        "Runs a ZooKeeper-compatible coordinator, alone or as one of three or five, until SIGTERM"
            + " or Ctrl-C.",
    mixinStandardHelpOptions = true)
public final class KeeperCommand implements Callable<Integer> {
  private final Shell shell;

  @Spec private CommandSpec spec;
  @Mixin private KeeperOptions options = new KeeperOptions();

  @Option(
      names = "--path",
      paramLabel = "DIR",
      description = "The keeper's directory; created if missing.")
  private Path path;

  @Option(
      names = "--port",
      paramLabel = "PORT",
      description = "For clients. Default: 9181; 0 picks a free port.")
  private Integer port;

  @Option(
      names = "--listen-host",
      paramLabel = "HOST",
      description = "The address for clients and metrics. Default: 127.0.0.1.")
  private String host;

  @Option(
      names = "--metrics-port",
      paramLabel = "PORT",
      description = "Serves /metrics to Prometheus.")
  private Integer metricsPort;

  @Option(names = "--id", paramLabel = "N", description = "Which of the peers this is.")
  private Integer id;

  @Option(names = "--join", description = "Starts a new member for 'coppice keeper replace'.")
  private Boolean join;

  @Option(
      names = "--recover",
      description =
          "Replaces this member's tree by the leader's snapshot, after a digest mismatch from which"
              + " it has not recovered by itself.")
  private Boolean recover;

  private KeeperCommand(Shell shell) {
    this.shell = shell;
  }

  /** The command with its subcommands. */
  public static CommandLine line(Shell shell) {
    return new CommandLine(new KeeperCommand(shell))
        .addSubcommand(new KeeperDiffCommand(shell))
        .addSubcommand(new KeeperImportCommand(shell))
        .addSubcommand(new KeeperRebuildCommand(shell))
        .addSubcommand(new KeeperReplaceCommand(shell));
  }

  @Override
  public Integer call() throws IOException {
    Map<String, Object> given = new HashMap<>();
    given.put("path", path);
    given.put("tcp_port", port);
    given.put("listen_host", host);
    given.put("prometheus_port", metricsPort);
    given.put("server_id", id);
    given.put("join", join);
    given.put("recover", recover);
    KeeperSettings settings = options.read(given);
    if (!settings.values().containsKey("path")) {
      throw new ParameterException(
          spec.commandLine(), "missing --path, or a command: diff, import, rebuild or replace");
    }
    HeapWatchdog.start();
    try (Keeper keeper = Keeper.start(settings)) {
      Runtime.getRuntime().addShutdownHook(new Thread(keeper::close, "coppice-stop"));
      keeper
          .metricsAddress()
          .ifPresent(address -> shell.line("metrics at http://" + text(address) + "/metrics"));
      keeper.secureAddress().ifPresent(address -> shell.line("TLS at " + text(address)));
      shell.line("listening for clients at " + text(keeper.address()));
      shell.flush();
      return keeper.stopped().join().isPresent()
          ? ExitStatus.FAILURE
          : 0; // the keeper has logged why
    }
  }

  private static String text(InetSocketAddress address) {
    String name = address.getAddress().getHostAddress();
    return (name.contains(":") ? "[" + name + "]" : name) + ":" + address.getPort();
  }
}
