package io.coppice.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.seed.Seeds;
import io.coppice.base.time.TimeSource;
import io.coppice.coordination.zookeeper.EmbeddedZooKeeper;
import java.io.BufferedReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Real processes: servers that get SIGKILL amid ON CLUSTER statements, and {@code coppice cluster}.
 */
@Tag("slow")
@Timeout(900)
class KilledDdlTest {
  private static final long SEED = Seeds.seed();
  private static final int KILLS = Seeds.count(4);
  private static final int ROUNDS_PER_KILL = 5;

  @TempDir Path directory;

  @Test
  void everyStatementTakesEffectOnce() throws Exception {
    Random random = new Random(SEED);
    List<ServerProcess> servers =
        List.of(new ServerProcess(directory, "a"), new ServerProcess(directory, "b"));
    try (EmbeddedZooKeeper zookeeper = EmbeddedZooKeeper.start(directory.resolve("zookeeper"))) {
      String yaml =
          """
          zookeeper: {hosts: '%s', session_timeout_ms: 10000}
          interserver_http_port: 0
          distributed_ddl: {host_name: 127.0.0.1}
          remote_servers:
            c: {shard: {replica: [{host: 127.0.0.1, port: %s}, {host: 127.0.0.1, port: %s}]}}
          profiles: {default: {distributed_ddl_task_timeout: 0}}
          macros: {replica: NAME}
          """
              .formatted(
                  zookeeper.settings().hosts(), servers.get(0).tcpPort, servers.get(1).tcpPort);
      try {
        for (ServerProcess server : servers) {
          server.start(yaml.replace("NAME", server.name));
          for (String table : List.of("p", "q", "r")) {
            String engine =
                table.equals("r") ? "ReplicatedMergeTree('/r', '{replica}')" : "MergeTree";
            server.sql(
                "CREATE TABLE %s (k UInt8, v Int32) ENGINE = %s ORDER BY k"
                    .formatted(table, engine));
            server.sql("INSERT INTO %s VALUES (0, 0)".formatted(table));
          }
        }
        for (int kill = 0; kill < KILLS; kill++) {
          ServerProcess victim = servers.get(kill % 2);
          for (int round = 0; round < ROUNDS_PER_KILL; round++) {
            victim.sql("ALTER TABLE p ON CLUSTER c UPDATE v = v + 1 WHERE 1");
            victim.sql("EXCHANGE TABLES p AND q ON CLUSTER c");
            victim.sql("ALTER TABLE r ON CLUSTER c UPDATE v = v + 1 WHERE 1");
          }
          TimeSource.system().pause(Duration.ofMillis(random.nextInt(60)));
          victim.kill();
          victim.start(yaml.replace("NAME", victim.name));
        }
        int rounds = KILLS * ROUNDS_PER_KILL;
        String queue =
            "SELECT countIf(status != 'Finished'), countIf(exception_code != 0) FROM system.distributed_ddl_queue";
        while (!servers.get(0).sql(queue).startsWith("0")) {
          TimeSource.system().pause(Duration.ofMillis(200));
        }
        assertThat(servers.get(0).sql(queue)).isEqualTo("0\t0");
        for (ServerProcess server : servers) {
          while (!server.sql("SELECT countIf(NOT is_done) FROM system.mutations").equals("0")) {
            TimeSource.system().pause(Duration.ofMillis(200));
          }
          assertThat(server.sql("SELECT (SELECT v FROM p), (SELECT v FROM q), v FROM r"))
              .as(server.name)
              .isEqualTo(rounds / 2 + "\t" + (rounds + 1) / 2 + "\t" + rounds);
        }
      } finally {
        for (ServerProcess server : servers) {
          server.kill();
        }
      }
    }
  }

  @Test
  void aLocalClusterRunsTheStatementThatItPrintsAndLeavesNothing() throws Exception {
    Process cluster =
        Cli.process(
                directory,
                "cluster",
                "--shards",
                2,
                "--replicas",
                2,
                "--http-port",
                0,
                "--tcp-port",
                0)
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    try (BufferedReader out = cluster.inputReader(StandardCharsets.UTF_8)) {
      String[] curl =
          out.lines()
              .filter(line -> line.startsWith("  curl "))
              .findFirst()
              .orElseThrow()
              .strip()
              .split(" ", 4);
      java.net.URLConnection http = java.net.URI.create(curl[1]).toURL().openConnection();
      http.setDoOutput(true);
      http.getOutputStream().write(curl[3].replace("'", "").getBytes(StandardCharsets.UTF_8));
      assertThat(new String(http.getInputStream().readAllBytes(), StandardCharsets.UTF_8).lines())
          .hasSize(4)
          .allMatch(row -> row.contains("\t0\t\t"));
      cluster.toHandle().destroy();
      assertThat(cluster.waitFor()).isEqualTo(143);
      assertThat(directory).isDirectoryNotContaining("glob:**/coppice-cluster*");
    } finally {
      cluster.destroyForcibly();
    }
  }
}
