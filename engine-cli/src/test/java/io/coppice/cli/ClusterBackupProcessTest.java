package io.coppice.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.time.TimeSource;
import io.coppice.coordination.zookeeper.EmbeddedZooKeeper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Real processes, two shards of two replicas: back up under inserts, destroy all, restore. */
@Tag("slow")
@Timeout(900)
class ClusterBackupProcessTest {
  private static final int BATCH_ROWS = 20_000;
  private static final String BACKUP = "BACKUP DATABASE d ON CLUSTER c TO File('%s')";

  /**
   * The acknowledged rows, the rows that are not there exactly once, and the rows with a wrong
   * value.
   */
  private static final String CHECK =
      "SELECT countIf(k < %d), count() - uniqExact(k), countIf(s != hex(sipHash64(k))) FROM d.spread";

  @TempDir Path directory;

  private interface Work {
    void run(List<ServerProcess> servers) throws Exception;
  }

  /** Runs work on a cluster that has no data and no znodes, and then kills it. */
  private void onNewCluster(String name, Work work) throws Exception {
    Path home = Files.createDirectory(directory.resolve(name));
    List<ServerProcess> servers = new ArrayList<>();
    for (String host : List.of("a", "b", "c", "d")) {
      servers.add(new ServerProcess(home, host));
    }
    try (EmbeddedZooKeeper zookeeper = EmbeddedZooKeeper.start(home.resolve("zookeeper"))) {
      List<String> replicas =
          servers.stream().map(one -> "{host: 127.0.0.1, port: " + one.tcpPort + "}").toList();
      try {
        for (int i = 0; i < servers.size(); i++) {
          servers
              .get(i)
              .start(
                  """
                  zookeeper: {hosts: '%s', session_timeout_ms: 10000}
                  interserver_http_port: 0
                  distributed_ddl: {host_name: 127.0.0.1}
                  backups: {allowed_path: '%s'}
                  macros: {shard: %d, replica: %s}
                  remote_servers:
                    c: {shard: [{internal_replication: true, replica: %s}, {internal_replication: true, replica: %s}]}
                  """
                      .formatted(
                          zookeeper.settings().hosts(),
                          directory.resolve("backups"),
                          i / 2 + 1,
                          servers.get(i).name,
                          replicas.subList(0, 2),
                          replicas.subList(2, 4)));
        }
        work.run(servers);
      } finally {
        for (ServerProcess server : servers) {
          server.kill();
        }
      }
    }
  }

  private static void insert(ServerProcess server, AtomicInteger batches) throws IOException {
    server.sql(
        "INSERT INTO d.spread SELECT number, hex(sipHash64(number)) FROM numbers(%d, %d)"
            .formatted(batches.get() * BATCH_ROWS, BATCH_ROWS));
    batches.incrementAndGet();
  }

  @Test
  void everyAcknowledgedRowComesBackAndIsStoredOnce() throws Exception {
    AtomicInteger batches = new AtomicInteger();
    AtomicInteger before = new AtomicInteger();
    onNewCluster(
        "old",
        servers -> {
          ServerProcess first = servers.get(0);
          first.sql("CREATE DATABASE d ON CLUSTER c");
          first.sql(
              "CREATE TABLE d.t ON CLUSTER c (k UInt64, s String) ENGINE = ReplicatedMergeTree ORDER BY k");
          first.sql("CREATE TABLE d.spread ON CLUSTER c AS d.t ENGINE = Distributed(c, d, t, k)");
          while (batches.get() < 10) {
            insert(servers.get(batches.get() % 4), batches);
          }
          before.set(batches.get());
          FutureTask<String> backup = new FutureTask<>(() -> first.sql(BACKUP.formatted("one")));
          new Thread(backup).start();
          while (!backup.isDone()) {
            insert(servers.get(batches.get() % 4), batches);
          }
          assertThat(backup.get()).endsWith("BACKUP_CREATED");

          first.sql(
              BACKUP.formatted("killed") + " SETTINGS max_backup_bandwidth = 1000, id = 'k' ASYNC");
          await(first, "SELECT num_files > 0 FROM system.backups WHERE id = 'k'");
          servers.get(3).kill();
          await(first, "SELECT status = 'BACKUP_FAILED' FROM system.backups WHERE id = 'k'");
          assertThat(first.sql("SELECT error FROM system.backups WHERE id = 'k'"))
              .contains("127.0.0.1:" + servers.get(3).tcpPort);
          assertThat(directory.resolve("backups/killed")).doesNotExist();
        });
    onNewCluster(
        "new",
        servers -> {
          servers.get(3).sql("SYSTEM STOP MERGES ON CLUSTER c");
          servers.get(3).sql("RESTORE DATABASE d ON CLUSTER c FROM File('one')");
          int rows = before.get() * BATCH_ROWS;
          for (ServerProcess server : servers) {
            assertThat(server.sql(CHECK.formatted(rows))).isEqualTo(rows + "\t0\t0");
          }
          String size = "SELECT sum(bytes_on_disk) FROM system.parts WHERE active";
          long once =
              Long.parseLong(servers.get(0).sql(size)) + Long.parseLong(servers.get(2).sql(size));
          long stored = bytesBelow(directory.resolve("backups/one"));
          System.out.printf(
              "%d rows; stored %d bytes, one replica a shard has %d%n", rows, stored, once);
          assertThat((double) stored / once).isBetween(0.95, 1.05);
        });
  }

  private static void await(ServerProcess server, String condition) throws IOException {
    while (!server.sql(condition).equals("1")) {
      TimeSource.system().pause(Duration.ofMillis(100));
    }
  }

  private static long bytesBelow(Path root) throws IOException {
    try (Stream<Path> files = Files.walk(root)) {
      return files.filter(Files::isRegularFile).mapToLong(file -> file.toFile().length()).sum();
    }
  }
}
