package io.coppice.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.time.TimeSource;
import io.coppice.coordination.zookeeper.EmbeddedZooKeeper;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A server with a Distributed table and its two replicated shards, as processes that get SIGKILL.
 */
@Tag("slow")
class KilledSpoolTest {
  private static final int KILLS = Integer.getInteger("coppice.kills", 6);
  private static final TimeSource TIME = TimeSource.system();

  @TempDir Path directory;

  private final class Server {
    private final String name;
    private final int httpPort = freePort();
    private final int tcpPort = freePort();
    private Process process;

    Server(String name) throws IOException {
      this.name = name;
    }

    void start(String yaml) throws Exception {
      Path config = Files.writeString(directory.resolve(name + ".yaml"), yaml);
      process =
          Cli.process(
                  directory,
                  "server",
                  "--config",
                  config,
                  "--path",
                  directory.resolve(name),
                  "--http-port",
                  httpPort,
                  "--tcp-port",
                  tcpPort)
              .redirectErrorStream(true)
              .redirectOutput(
                  ProcessBuilder.Redirect.appendTo(directory.resolve(name + ".log").toFile()))
              .start();
      eventually(() -> sql("SELECT 1"));
    }

    void kill() throws InterruptedException {
      if (process != null) {
        process.destroyForcibly().waitFor();
      }
    }

    String sql(String statement) throws IOException {
      HttpURLConnection http =
          (HttpURLConnection) URI.create("http://127.0.0.1:" + httpPort).toURL().openConnection();
      byte[] body = statement.getBytes(UTF_8);
      http.setDoOutput(true);
      http.setFixedLengthStreamingMode(body.length); // so that the JDK does not repeat the POST
      http.setReadTimeout(120_000);
      http.getOutputStream().write(body);
      if (http.getResponseCode() != 200) {
        throw new IOException(
            name + ": " + new String(http.getErrorStream().readAllBytes(), UTF_8));
      }
      return new String(http.getInputStream().readAllBytes(), UTF_8).strip();
    }
  }

  private static int freePort() throws IOException {
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      return socket.getLocalPort();
    }
  }

  private static void eventually(Callable<String> attempt) throws Exception {
    for (int tries = 0; ; tries++) {
      try {
        attempt.call();
        return;
      } catch (IOException e) {
        if (tries == 1200) {
          throw e;
        }
        TIME.pause(Duration.ofMillis(100));
      }
    }
  }

  @Test
  void noAcknowledgedRowIsLostOrDoubled() throws Exception {
    long seed = Long.getLong("coppice.seed", 1);
    System.out.println("-Dcoppice.seed=" + seed);
    SplittableRandom random = new SplittableRandom(seed);
    List<Server> servers = List.of(new Server("front"), new Server("even"), new Server("odd"));
    Server front = servers.get(0);
    AtomicBoolean ending = new AtomicBoolean();
    try (EmbeddedZooKeeper zookeeper = EmbeddedZooKeeper.start(directory.resolve("zookeeper"))) {
      String yaml =
          """
          zookeeper: {hosts: '%s', session_timeout_ms: 3000}
          interserver_http_port: 0
          remote_servers:
            c: {shard: [{replica: {host: 127.0.0.1, port: %d}}, {replica: {host: 127.0.0.1, port: %d}}]}
          """
              .formatted(
                  zookeeper.settings().hosts(), servers.get(1).tcpPort, servers.get(2).tcpPort);
      try {
        for (Server server : servers) {
          server.start(yaml);
          server.sql(
              server == front
                  ? "CREATE TABLE d (k UInt64) ENGINE = Distributed(c, default, t, k)"
                      + " SETTINGS background_insert_max_sleep_time_ms = 500"
                  : "CREATE TABLE t (k UInt64) ENGINE = ReplicatedMergeTree('/%s', 'r') ORDER BY k"
                      .formatted(server.name));
        }
        Set<Long> acknowledged = ConcurrentHashMap.newKeySet();
        CompletableFuture<Void> client =
            CompletableFuture.runAsync(() -> insertUntil(ending, front, acknowledged));
        for (int kill = 0; kill < KILLS; kill++) {
          TIME.pause(Duration.ofMillis(random.nextInt(500, 4000)));
          Server victim = kill % 2 == 0 ? front : servers.get(random.nextInt(1, 3));
          victim.kill();
          victim.start(yaml);
        }
        ending.set(true);
        client.join();
        eventually(() -> front.sql("SYSTEM FLUSH DISTRIBUTED d"));

        List<Long> rows = new ArrayList<>();
        for (Server shard : servers.subList(1, 3)) {
          shard.sql("SELECT k FROM t").lines().map(Long::valueOf).forEach(rows::add);
        }
        System.out.println(acknowledged.size() + " rows acknowledged, " + rows.size() + " stored");
        assertThat(acknowledged).hasSizeGreaterThan(100);
        assertThat(rows).doesNotHaveDuplicates();
        acknowledged.removeAll(Set.copyOf(rows));
        assertThat(acknowledged).as("lost rows").isEmpty();
        assertThat(front.sql("SELECT sum(broken_data_files) FROM system.distribution_queue"))
            .isEqualTo("0");
      } finally {
        ending.set(true);
        for (Server server : servers) {
          server.kill();
        }
      }
    }
  }

  /** Repeats each insert until it is acknowledged, as a careful client does. */
  private static void insertUntil(AtomicBoolean ending, Server front, Set<Long> acknowledged) {
    for (long key = 0; !ending.get(); TIME.pause(Duration.ofMillis(5))) {
      try {
        front.sql("INSERT INTO d VALUES (%d), (%d)".formatted(key, key + 1));
        acknowledged.addAll(List.of(key, key + 1));
        key += 2;
      } catch (IOException e) {
        TIME.pause(Duration.ofMillis(50));
      }
    }
  }
}
