package io.coppice.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.EngineException;
import io.coppice.base.time.TimeSource;
import io.coppice.cli.admin.RemoteServer;
import io.coppice.cli.server.LocalCluster;
import io.coppice.cli.shell.ExitStatus;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@code coppice rebalance} on servers of three shards, of which the first has all rows. */
@Tag("slow")
@Timeout(300)
class RebalanceCommandTest {
  private static final int ROWS = 120_000;

  @TempDir Path directory;
  private LocalCluster cluster;

  @BeforeEach
  void start() throws IOException {
    cluster = new LocalCluster(directory, 3, 2, 0, 0);
    sql(0, "CREATE DATABASE `my db` ON CLUSTER local");
    sql(
        0,
        "CREATE TABLE `my db`.t ON CLUSTER local (k UInt64, v UInt64, s String, PROJECTION n (SELECT v, count() GROUP BY v)) ENGINE = ReplicatedMergeTree PARTITION BY toString(k % 12) ORDER BY k");
    sql(0, "CREATE TABLE every AS `my db`.t ENGINE = Distributed(local, `my db`, t, rand())");
    sql(0, "INSERT INTO `my db`.t SELECT number, 0, toString(number) FROM numbers(" + ROWS + ")");
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  private String sql(int server, String statement) {
    try {
      return new RemoteServer(cluster.servers().get(server).addresses().get(0), "default")
          .send("", statement)
          .strip();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** The different answers that queries of all shards give for the first rows. */
  private Set<String> countsWhile(AtomicBoolean going) {
    Set<String> counts = new TreeSet<>();
    for (int i = 0; going.get(); i++) {
      try {
        counts.add(
            sql(
                i % cluster.servers().size(),
                "SELECT count() FROM cluster(local, `my db`.t) WHERE k < " + ROWS));
      } catch (EngineException e) {
        assertThat(e).hasMessageContaining("is moving between shards");
      }
    }
    return counts;
  }

  private Object[] command(Object... more) {
    String server = cluster.servers().get(0).nativeAddresses().get(0).getAuthority();
    return Stream.concat(Stream.of("rebalance", "--server", server), Stream.of(more)).toArray();
  }

  private String rebalance(Object... more) {
    Cli.Result result = Cli.run(command(more));
    assertThat(result.status()).as(result.text() + result.err()).isZero();
    return result.text();
  }

  @Test
  void aKilledCommandAndTwoAtOnceEndWithEachRowOnceUnderInsertsAndMutations() throws Exception {
    assertThat(rebalance("--dry-run", "`my db`.t"))
        .contains("120,000 | 0 | 0", "would make 8 moves", "40,000 | 40,000 | 40,000");
    assertThat(sql(0, "SELECT count() FROM `my db`.t")).isEqualTo("" + ROWS);

    sql(0, "SYSTEM SYNC REPLICA ON CLUSTER local `my db`.t");
    AtomicBoolean going = new AtomicBoolean(true);
    CompletableFuture<Long> inserted =
        CompletableFuture.supplyAsync(
            () -> {
              long next = ROWS;
              for (; going.get(); next += 4) {
                sql(1, "INSERT INTO `my db`.t SELECT number, 0, '' FROM numbers(" + next + ", 4)");
                TimeSource.system().pause(Duration.ofMillis(50));
              }
              return next;
            },
            task -> new Thread(task).start());
    CompletableFuture<Set<String>> counts =
        CompletableFuture.supplyAsync(() -> countsWhile(going), task -> new Thread(task).start());
    try {
      Process killed =
          Cli.process(directory, command("`my db`.t")).redirectErrorStream(true).start();
      try (BufferedReader lines = killed.inputReader(StandardCharsets.UTF_8)) {
        assertThat(lines.lines().anyMatch(line -> line.contains("[2/"))).isTrue();
      } finally {
        killed.destroyForcibly().waitFor();
      }
      List<CompletableFuture<String>> two =
          Stream.of(1, 2)
              .map(
                  any ->
                      CompletableFuture.supplyAsync(
                          () -> rebalance("`my db`.t"), task -> new Thread(task).start()))
              .toList();
      for (int i = 0; i < 3; i++) {
        sql(0, "ALTER TABLE `my db`.t ON CLUSTER local UPDATE v = v + 1 WHERE k < " + ROWS);
        sql(0, "OPTIMIZE TABLE `my db`.t");
      }
      two.forEach(one -> System.out.print(one.join()));
    } finally {
      going.set(false);
    }
    assertThat(counts.join()).containsExactly("" + ROWS);
    long rows = inserted.join();
    sql(0, "SYSTEM SYNC REPLICA ON CLUSTER local `my db`.t");
    assertThat(sql(0, "SELECT count() FROM every GROUP BY _shard_num").lines().map(Long::valueOf))
        .hasSize(3)
        .allMatch(count -> Math.abs(count - rows / 3) < rows / 12);

    assertThat(rebalance("--empty", 1, "`my db`.t")).contains("rows by shard: 0 |");
    sql(0, "ALTER TABLE `my db`.t ON CLUSTER local DELETE WHERE 0 SETTINGS mutations_sync = 2");
    for (String order : List.of("in_order", "round_robin")) {
      assertThat(
              sql(
                  0,
                  "SELECT count(), uniqExact(k), countIf(v = 3 AND s = toString(k)) FROM every SETTINGS load_balancing = '%s'"
                      .formatted(order)))
          .isEqualTo(rows + "\t" + rows + "\t" + ROWS);
    }
    assertThat(sql(0, "SELECT count() FROM clusterAllReplicas(local, `my db`.t)"))
        .isEqualTo("" + 2 * rows);
    assertThat(sql(0, "SELECT count() FROM clusterAllReplicas(local, system.detached_parts)"))
        .isEqualTo("0");
  }

  private void refused(String why, Object... more) {
    Cli.Result result = Cli.run(command(more));
    assertThat(result.status()).isEqualTo(ExitStatus.FAILURE);
    assertThat(result.err()).contains(why);
  }

  @Test
  void aDryRunRefusesWhatARunWould() {
    refused("not a Distributed one", "every");
    refused("no shard 4", "--empty", 4, "`my db`.t");
    refused("could take rows", "--empty", 1, "--empty", 2, "--empty", 3, "`my db`.t");
    refused("the clusters are local", "--cluster", "other", "`my db`.t");
    sql(0, "CREATE TABLE keyed AS `my db`.t ENGINE = Distributed(local, `my db`, t, k)");
    refused("sharding key k", "--dry-run", "`my db`.t");
    sql(0, "CREATE USER mover ON CLUSTER local");
    sql(
        0,
        "GRANT ON CLUSTER local SELECT, ALTER MOVE PARTITION, SYSTEM SYNC REPLICA ON `my db`.t TO mover");
    sql(0, "GRANT ON CLUSTER local SELECT ON system.* TO mover");
    refused("BETWEEN SHARDS", "--user", "mover", "--dry-run", "`my db`.t");
    sql(0, "GRANT ON CLUSTER local MOVE PARTITION BETWEEN SHARDS ON *.* TO mover");
    assertThat(rebalance("--user", "mover", "--ignore-sharding-key", "`my db`.t"))
        .contains("made 8 moves");
    assertThat(rebalance("`my db`.t")).contains("made 0 moves");
  }

  @Test
  void aReplicaThatHasNotFollowedAMoveIsAvoidedBehindViewsJoinsAndSets() {
    sql(0, "CREATE VIEW plain ON CLUSTER local AS SELECT k FROM `my db`.t");
    sql(0, "CREATE TABLE merged ON CLUSTER local (k UInt64) ENGINE = Merge('my db', '^t$')");
    sql(0, "CREATE TABLE feed ON CLUSTER local (k UInt64) ENGINE = Null");
    sql(0, "CREATE MATERIALIZED VIEW fed ON CLUSTER local TO `my db`.t AS SELECT k FROM feed");
    sql(1, "SYSTEM SYNC REPLICA `my db`.t");
    sql(0, "SYSTEM STOP REPLICATION QUEUES `my db`.t");
    sql(
        1,
        "ALTER TABLE `my db`.t MOVE PARTITION '0' TO SHARD '%s' SETTINGS alter_sync = 0"
            .formatted(sql(2, "SELECT zookeeper_path FROM system.replicas WHERE table = 't'")));
    List.of(1, 2, 3).forEach(server -> sql(server, "SYSTEM SYNC REPLICA `my db`.t"));
    assertThat(
            List.of(
                "default.plain",
                "default.merged",
                "default.fed",
                "merge('my db', '^t$')",
                "view(SELECT k FROM `my db`.t)"))
        .allSatisfy(
            table ->
                assertThat(
                        Stream.of(0, 4)
                            .map(
                                server ->
                                    sql(
                                        server,
                                        "SELECT count() FROM cluster(local, %s) SETTINGS load_balancing = 'in_order'"
                                            .formatted(table))))
                    .containsOnly("" + ROWS));

    sql(0, "CREATE TABLE keys ON CLUSTER local (k UInt64) ENGINE = Memory");
    IntStream.range(0, 6).forEach(server -> sql(server, "INSERT INTO keys VALUES (0)"));
    sql(4, "CREATE TABLE every AS `my db`.t ENGINE = Distributed(local, `my db`, t)");
    for (int server : List.of(0, 4)) {
      sql(server, "CREATE DATABASE own");
      sql(server, "CREATE TABLE own.keys ENGINE = Memory AS SELECT 0 AS k");
    }
    String count = "SELECT count() FROM cluster(local, default.keys) AS l ";
    List<String> queries =
        List.of(
            count + "JOIN `my db`.t AS r ON l.k = r.k",
            count + "JOIN every AS r USING k",
            count + "JOIN (SELECT k FROM merged) AS r USING k",
            count + "WHERE k IN (SELECT k FROM `my db`.t)",
            count + "WHERE k IN plain",
            count + "WHERE k IN plain AND k GLOBAL IN own.keys",
            count + "JOIN keys AS r ON l.k = r.k AND r.k IN (SELECT k FROM plain)",
            "WITH w AS (SELECT k FROM plain) " + count + "WHERE k IN (SELECT k FROM w)",
            "WITH w AS (SELECT k FROM plain) " + count + "JOIN w USING k",
            "SELECT countIf(number IN (SELECT k FROM plain)) FROM cluster(local, numbers(1))");
    String settings = " SETTINGS load_balancing = 'in_order', distributed_product_mode = 'local'";
    // Each query waits a while for the stopped replica.
    Map<String, CompletableFuture<List<String>>> answers = new TreeMap<>();
    for (String query : queries) {
      answers.put(
          query,
          CompletableFuture.supplyAsync(
              () -> List.of(sql(0, query + settings), sql(4, query + settings)),
              task -> new Thread(task).start()));
    }
    answers.forEach((query, answer) -> assertThat(answer.join()).as(query).containsOnly("1"));
    assertThat(
            sql(4, queries.get(0) + settings + ", max_replica_delay_for_distributed_queries = 0"))
        .isEqualTo("2");
    sql(1, "DETACH TABLE keys");
    for (int server : List.of(0, 4)) {
      assertThatThrownBy(() -> sql(server, queries.get(0)))
          .hasMessageContaining("is moving between shards");
    }
  }
}
