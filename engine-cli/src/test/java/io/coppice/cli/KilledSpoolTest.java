package io.coppice.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.seed.Seeds;
import io.coppice.base.time.TimeSource;
import io.coppice.coordination.zookeeper.EmbeddedZooKeeper;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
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
  private static final int KILLS = Seeds.count(6);
  private static final TimeSource TIME = TimeSource.system();

  @TempDir Path directory;

  @Test
  void noAcknowledgedRowIsLostOrDoubled() throws Exception {
    long seed = Seeds.seed();
    SplittableRandom random = new SplittableRandom(seed);
    List<ServerProcess> servers =
        List.of(
            new ServerProcess(directory, "front"),
            new ServerProcess(directory, "even"),
            new ServerProcess(directory, "odd"));
    ServerProcess front = servers.get(0);
    AtomicBoolean ending = new AtomicBoolean();
    try (EmbeddedZooKeeper zookeeper = EmbeddedZooKeeper.start(directory.resolve("zookeeper"))) {
      String yaml =
          """
          zookeeper: {hosts: '%s', session_timeout_ms: 3000}
          interserver_http_port: 0
          remote_servers:
            c: {shard: [{replica: {host: 127.0.0.1, port: %s}}, {replica: {host: 127.0.0.1, port: %s}}]}
          """
              .formatted(
                  zookeeper.settings().hosts(), servers.get(1).tcpPort, servers.get(2).tcpPort);
      try {
        for (ServerProcess server : servers) {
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
          ServerProcess victim = kill % 2 == 0 ? front : servers.get(random.nextInt(1, 3));
          victim.kill();
          victim.start(yaml);
        }
        ending.set(true);
        client.join();
        ServerProcess.eventually(() -> front.sql("SYSTEM FLUSH DISTRIBUTED d"));

        List<Long> rows = new ArrayList<>();
        for (ServerProcess shard : servers.subList(1, 3)) {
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
        for (ServerProcess server : servers) {
          server.kill();
        }
      }
    }
  }

  /** Repeats each insert until it is acknowledged, as a careful client does. */
  private static void insertUntil(
      AtomicBoolean ending, ServerProcess front, Set<Long> acknowledged) {
    for (long key = 0; !ending.get(); TIME.pause(Duration.ofMillis(5))) {
      try {
        front.sql("INSERT INTO d VALUES (%s), (%s)".formatted(key, key + 1));
        acknowledged.addAll(List.of(key, key + 1));
        key += 2;
      } catch (IOException e) {
        TIME.pause(Duration.ofMillis(50));
      }
    }
  }
}
