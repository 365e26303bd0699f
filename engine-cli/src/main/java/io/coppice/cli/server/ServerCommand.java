package io.coppice.cli.server;

import io.coppice.cli.options.ReplicaOptions;
import io.coppice.cli.shell.ExitStatus;
import io.coppice.cli.shell.Shell;
import io.coppice.server.CoppiceServer;
import io.coppice.server.ServerConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "server",
    description =
        "Serves a data directory over ClickHouse's HTTP interface until SIGTERM or Ctrl-C. With ZooKeeper it is also a replica.",
    mixinStandardHelpOptions = true)
public final class ServerCommand implements Callable<Integer> {
  private final Shell shell;

  @Mixin private ReplicaOptions replica = new ReplicaOptions();

  @Option(
      names = "--path",
      paramLabel = "DIR",
      description = "The data directory; created if missing.")
  private Path path;

  @Option(
      names = "--listen-host",
      paramLabel = "HOST",
      description = "The address to listen on. Default: 127.0.0.1.")
  private String host;

  @Option(
      names = "--http-port",
      paramLabel = "PORT",
      description = "Default: 8123; 0 picks a free port.")
  private Integer port;

  @Option(
      names = "--tcp-port",
      paramLabel = "PORT",
      description = "Opens ClickHouse's native port, usually 9000; 0 for any that is free.")
  private Integer tcpPort;

  @Option(
      names = "--no-warm-up",
      description = "Does not run queries on generated data while the new server is idle.")
  private boolean noWarmUp;

  public ServerCommand(Shell shell) {
    this.shell = shell;
  }

  /** The file, with the options above it. */
  private ServerConfig config() throws IOException {
    ServerConfig config = ReplicaOptions.with(replica.read(), "path", path);
    config =
        ReplicaOptions.with(ReplicaOptions.with(config, "listen_host", host), "http_port", port);
    config = ReplicaOptions.with(config, "tcp_port", tcpPort);
    config = config.withDefault("columns_cache_size", Runtime.getRuntime().maxMemory() / 4);
    return noWarmUp ? config.with("warm_up", false) : config.withDefault("warm_up", true);
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    ServerConfig config = config();
    HeapWatchdog.start();
    IdleMemory.start();
    try (CoppiceServer server = new CoppiceServer(config)) {
      server.follow(this::config);
      Runtime.getRuntime().addShutdownHook(new Thread(() -> stop(server), "coppice-stop"));
      server.nativeAddresses().forEach(address -> shell.line("native protocol at " + address));
      server.addresses().forEach(address -> shell.line("ready for statements at " + address));
      shell.flush();
      if (server.keeper().isPresent() && server.keeper().get().stopped().join().isPresent()) {
        return ExitStatus.FAILURE; // the keeper has logged why
      }
      new CountDownLatch(1).await();
    }
    return 0;
  }

  /** The JVM is on its way out, and only a halt can give it another status than the signal's. */
  private void stop(CoppiceServer server) {
    try {
      server.stop();
    } catch (RuntimeException e) {
      shell.error(Objects.toString(e.getMessage(), e.toString()));
      Runtime.getRuntime().halt(ExitStatus.FAILURE);
    }
  }
}
