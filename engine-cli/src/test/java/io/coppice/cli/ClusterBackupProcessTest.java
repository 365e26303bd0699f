package io.coppice.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.time.TimeSource;
import io.coppice.coordination.zookeeper.EmbeddedZooKeeper;
import io.coppice.fixtures.peer.FreePorts;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Real processes in two shards: back up among inserts and faults, destroy all, restore. */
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
      "SELECT countIf(k < %s), count() - uniqExact(k), countIf(s != hex(sipHash64(k))) FROM"
          + " d.spread";

  private static final int PARTS = 40;
  private static final int SHARD_ROWS = 100_000;
  private static final String STATE =
      "SELECT count(), sum(k), (SELECT groupArray((user_name, access_type, database)) FROM"
          + " system.grants WHERE user_name LIKE 'ann%') FROM d.t";

  @TempDir Path directory;

  private final Map<ServerProcess, String> configurations = new HashMap<>();
  private final List<Process> keepers = new ArrayList<>();

  private interface Work {
    void run(List<ServerProcess> servers) throws Exception;
  }

  /** Runs work on a cluster that has no data and no znodes, and then kills it. */
  private void onNewCluster(String name, int replicas, Work work) throws Exception {
    try (EmbeddedZooKeeper zookeeper =
        EmbeddedZooKeeper.start(directory.resolve(name + "-zookeeper"))) {
      onNewServers(name, replicas, zookeeper.settings().hosts(), UnaryOperator.identity(), work);
    }
  }

  /**
   * @param replicas of each of the two shards
   * @param last changes the command of the last server
   */
  private void onNewServers(
      String name, int replicas, String keepers, UnaryOperator<ProcessBuilder> last, Work work)
      throws Exception {
    Path home = Files.createDirectory(directory.resolve(name));
    List<ServerProcess> servers =
        Stream.of("a", "b", "c", "d")
            .limit(2L * replicas)
            .map(host -> new ServerProcess(home, host))
            .toList();
    List<String> addresses =
        servers.stream().map(one -> "{host: 127.0.0.1, port: " + one.tcpPort + "}").toList();
    try {
      for (int i = 0; i < servers.size(); i++) {
        String yaml =
            """
            zookeeper: {hosts: '%s', session_timeout_ms: 10000}
            interserver_http_port: 0
            distributed_ddl: {host_name: 127.0.0.1}
            backups: {allowed_path: '%s'}
            macros: {shard: %s, replica: %s}
            remote_servers:
              c: {shard: [{internal_replication: true, replica: %s}, {internal_replication: true, replica: %s}]}
            """
                .formatted(
                    keepers,
                    directory.resolve("backups"),
                    i / replicas + 1,
                    servers.get(i).name,
                    addresses.subList(0, replicas),
                    addresses.subList(replicas, 2 * replicas));
        configurations.put(servers.get(i), yaml);
        servers.get(i).start(yaml, i == servers.size() - 1 ? last : UnaryOperator.identity());
      }
      work.run(servers);
    } finally {
      for (ServerProcess server : servers) {
        server.kill();
      }
    }
  }

  private void startKeepers(List<Integer> ports) throws IOException {
    for (int i = 0; i < 3; i++) {
      keepers.add(KeeperCommands.onLoopback(directory, i, ports, "secret=shared").start());
    }
  }

  @AfterEach
  void killKeepers() {
    keepers.forEach(process -> process.destroyForcibly().onExit().join());
    keepers.clear();
  }

  /** Gives each server a user and some parts, none of which can be merged. */
  private static void fill(List<ServerProcess> servers) throws Exception {
    ServerProcess first = servers.get(0);
    ServerProcess.eventually(() -> first.sql("CREATE DATABASE IF NOT EXISTS d ON CLUSTER c"));
    first.sql(
        "CREATE TABLE d.t ON CLUSTER c (k UInt64 CODEC(NONE)) ENGINE = ReplicatedMergeTree"
            + " PARTITION BY k % "
            + PARTS
            + " ORDER BY k");
    for (int i = 0; i < servers.size(); i++) {
      servers
          .get(i)
          .sql(
              "INSERT INTO d.t SELECT number FROM numbers(%s, %s)"
                  .formatted(i * SHARD_ROWS, SHARD_ROWS));
      servers.get(i).sql("CREATE USER ann" + i + " IDENTIFIED BY 'secret'");
      servers.get(i).sql("GRANT SELECT ON d.* TO ann" + i);
    }
  }

  private static List<String> each(List<ServerProcess> servers, String statement)
      throws IOException {
    List<String> answers = new ArrayList<>();
    for (ServerProcess server : servers) {
      answers.add(server.sql(statement));
    }
    return answers;
  }

  /** When each column file of a backup was written. Other files may go while they are listed. */
  private Map<String, Long> columnFiles(String backup) {
    Map<String, Long> files = new TreeMap<>();
    for (int shard = 1; shard <= 2; shard++) {
      File[] parts =
          directory
              .resolve("backups/%s/shards/%s/replicas/1/data/d/t".formatted(backup, shard))
              .toFile()
              .listFiles();
      Stream.of(parts == null ? new File[0] : parts)
          .map(part -> new File(part, "data.bin"))
          .filter(File::exists)
          .forEach(file -> files.put(file.toString(), file.lastModified()));
    }
    return files;
  }

  private void awaitColumnFiles(String backup, int count) {
    while (columnFiles(backup).size() < count) {
      TimeSource.system().pause(Duration.ofMillis(50));
    }
  }

  private static String outcome(ServerProcess server, String id) throws IOException {
    await(server, "SELECT status != 'CREATING_BACKUP' FROM system.backups WHERE id = '" + id + "'");
    return server.sql("SELECT status, error FROM system.backups WHERE id = '" + id + "'");
  }

  @Test
  void aBackupOutlivesItsKeepersAndAHost() throws Exception {
    String backup =
        "BACKUP ALL ON CLUSTER c TO File('%s') SETTINGS id = '%s', max_backup_bandwidth = %s";
    List<String> expected = new ArrayList<>();
    List<Integer> ports = FreePorts.next(6);
    startKeepers(ports);
    onNewServers(
        "old",
        1,
        ports.stream().limit(3).map(port -> "127.0.0.1:" + port).collect(Collectors.joining(",")),
        UnaryOperator.identity(),
        servers -> {
          ServerProcess first = servers.get(0);
          fill(servers);
          expected.addAll(each(servers, STATE));

          first.sql(backup.formatted("outage", "outage", 100_000) + " ASYNC");
          awaitColumnFiles("outage", PARTS / 2);
          killKeepers();
          awaitColumnFiles("outage", 2 * PARTS);
          startKeepers(ports);
          assertThat(outcome(first, "outage")).isEqualTo("BACKUP_CREATED");

          first.sql(backup.formatted("killed", "first", 20_000) + " ASYNC");
          awaitColumnFiles("killed", PARTS / 4);
          servers.get(1).kill();
          assertThat(outcome(first, "first"))
              .contains("BACKUP_FAILED", "the same statement resumes it");
          Map<String, Long> stored = columnFiles("killed");
          servers.get(1).start(configurations.get(servers.get(1)));
          ServerProcess.eventually(() -> first.sql("SYSTEM SYNC REPLICA ON CLUSTER c d.t"));
          first.sql(backup.formatted("killed", "second", 0));
          assertThat(columnFiles("killed")).hasSize(2 * PARTS).containsAllEntriesOf(stored);
        });
    killKeepers();

    onNewCluster(
        "new",
        1,
        servers -> {
          servers.get(1).sql("RESTORE ALL ON CLUSTER c FROM File('killed')");
          servers.get(1).sql("RESTORE DATABASE d AS e ON CLUSTER c FROM File('outage')");
          assertThat(each(servers, STATE)).isEqualTo(expected);
          assertThat(each(servers, STATE.replace("d.t", "e.t"))).isEqualTo(expected);
          assertThat(expected.get(1)).startsWith(SHARD_ROWS + "\t").contains("ann1");
        });
  }

  @Test
  void hostsOfBothReleasesBackUpAndRestoreTogether() throws Exception {
    Release.BA281D02.build();
    try (EmbeddedZooKeeper zookeeper = EmbeddedZooKeeper.start(directory.resolve("zookeeper"))) {
      onNewServers(
          "mixed",
          1,
          zookeeper.settings().hosts(),
          Release.BA281D02::of,
          servers -> {
            fill(servers);
            List<String> expected = each(servers, STATE);
            for (int i = 0; i < 2; i++) {
              servers.get(i).sql("BACKUP ALL ON CLUSTER c TO File('%s')".formatted(i));
              servers.get(0).sql("DROP TABLE d.t ON CLUSTER c SYNC");
              servers.get(1 - i).sql("RESTORE ALL ON CLUSTER c FROM File('%s')".formatted(i));
              assertThat(each(servers, STATE)).isEqualTo(expected);
              assertThat(directory.resolve("backups/" + i).toFile().list())
                  .containsExactlyInAnyOrder(".backup", "shards");
            }
          });
    }
  }

  private static void insert(ServerProcess server, AtomicInteger batches) throws IOException {
    server.sql(
        "INSERT INTO d.spread SELECT number, hex(sipHash64(number)) FROM numbers(%s, %s)"
            .formatted(batches.get() * BATCH_ROWS, BATCH_ROWS));
    batches.incrementAndGet();
  }

  @Test
  void everyAcknowledgedRowComesBackAndIsStoredOnce() throws Exception {
    AtomicInteger batches = new AtomicInteger();
    AtomicInteger before = new AtomicInteger();
    onNewCluster(
        "old",
        2,
        servers -> {
          ServerProcess first = servers.get(0);
          first.sql("CREATE DATABASE d ON CLUSTER c");
          first.sql(
              "CREATE TABLE d.t ON CLUSTER c (k UInt64, s String) ENGINE = ReplicatedMergeTree"
                  + " ORDER BY k");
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
          servers.get(2).kill(); // one replica may have nothing to copy
          servers.get(3).kill();
          await(first, "SELECT status = 'BACKUP_FAILED' FROM system.backups WHERE id = 'k'");
          assertThat(first.sql("SELECT error FROM system.backups WHERE id = 'k'"))
              .containsAnyOf(
                  "127.0.0.1:" + servers.get(2).tcpPort, "127.0.0.1:" + servers.get(3).tcpPort);
          assertThat(directory.resolve("backups/killed/.backup")).doesNotExist();
        });
    onNewCluster(
        "new",
        2,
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
              "%s rows; stored %s bytes, one replica a shard has %s%n", rows, stored, once);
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
