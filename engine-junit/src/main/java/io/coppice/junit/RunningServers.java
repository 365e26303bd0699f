package io.coppice.junit;

import io.coppice.base.net.PortClaims;
import io.coppice.engine.runtime.Temporary;
import io.coppice.keeper.Keeper;
import io.coppice.keeper.KeeperSettings;
import io.coppice.server.ServerConfig;
import io.coppice.server.loopback.LoopbackCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** The servers of a {@link Setup}, with their keeper, ports and directory. Its owner closes it. */
final class RunningServers implements AutoCloseable {
  private final Temporary temporary;
  private final PortClaims ports = new PortClaims();
  private final List<TestServer> servers = new ArrayList<>();
  private Optional<Keeper> keeper = Optional.empty();

  /** Starts them, and runs the scripts. After a failure nothing is left. */
  RunningServers(Setup setup, TestClock clock) throws IOException {
    temporary = new Temporary("coppice-junit-");
    try {
      temporary.beforeEnd(this::stop);
      Files.createDirectory(userFiles());
      List<Integer> nativePorts = ports.next(setup.shards() * setup.replicas());
      if (setup.replicated()) {
        addCluster(setup, nativePorts, clock);
      } else {
        ServerConfig config =
            ServerConfig.NONE
                .with("path", temporary.directory().resolve("server"))
                .with("backups/allowed_path", temporary.directory().resolve("backups"));
        add("the server", config, nativePorts.get(0), setup, clock);
      }
      servers.forEach(TestServer::start);
      setup.scripts().forEach(servers.get(0)::sql);
    } catch (IOException | RuntimeException | Error e) {
      try {
        close();
      } catch (IOException | RuntimeException left) {
        e.addSuppressed(left);
      }
      throw e;
    }
  }

  private void addCluster(Setup setup, List<Integer> nativePorts, TestClock clock) {
    Path directory = temporary.directory();
    // Servers compare the times of znodes with their own, so the keeper has the same clock.
    keeper =
        Optional.of(Keeper.start(KeeperSettings.at(directory.resolve("keeper")), clock.source()));
    LoopbackCluster cluster =
        new LoopbackCluster(
            setup.clusterName(), directory, keeper.get().port(), setup.replicas(), nativePorts);
    for (int i = 0; i < nativePorts.size(); i++) {
      String name =
          "replica " + (i % setup.replicas() + 1) + " of shard " + (i / setup.replicas() + 1);
      add(
          name,
          cluster.config(i).with("interserver_http_port", ports.next()),
          nativePorts.get(i),
          setup,
          clock);
    }
  }

  private void add(String name, ServerConfig own, int nativePort, Setup setup, TestClock clock) {
    ServerConfig config =
        own.with("durability", "fast")
            .with("shutdown_wait_unfinished", 0)
            .with("user_files_path", userFiles());
    for (Map.Entry<String, String> given : setup.config().entrySet()) {
      config = config.with(given.getKey(), given.getValue());
    }
    servers.add(new TestServer(name, config, ports.next(), nativePort, clock));
  }

  List<TestServer> servers() {
    return List.copyOf(servers);
  }

  Path userFiles() {
    return temporary.directory().resolve("user_files");
  }

  /** The keeper stops last, because the servers end their sessions. */
  private void stop() {
    try (ports;
        Keeper last = keeper.orElse(null)) {
      // Each stop waits for its ports, so all run at once. An interrupt does not end the wait.
      Executor ownThread = task -> new Thread(task, "coppice-junit-stop").start();
      CompletableFuture.allOf(
              servers.stream()
                  .map(server -> CompletableFuture.runAsync(server::end, ownThread))
                  .toArray(CompletableFuture<?>[]::new))
          .join();
    }
  }

  @Override
  public void close() throws IOException {
    try (temporary) {
      stop();
    }
  }
}
