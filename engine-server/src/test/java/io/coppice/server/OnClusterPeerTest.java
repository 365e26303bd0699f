package io.coppice.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.coordination.Ensemble;
import io.coppice.coordination.zookeeper.EmbeddedZooKeeper;
import io.coppice.fixtures.Golden;
import io.coppice.fixtures.peer.ClickHousePeer;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Servers 1 and 3 are ClickHouse 18.16.1, and 2 and 4 are Coppice, so each shard of {@code grid}
 * has both kinds. They run the statements of the golden steps with either kind as the initiator.
 */
@Tag("peer")
@Timeout(900)
class OnClusterPeerTest {
  private static final String QUEUE = "/clickhouse/task_queue/ddl/";

  @TempDir Path directory;
  private ClickHousePeer peer;
  private Ensemble looking;
  private final Map<Integer, CoppiceServer> ours = new TreeMap<>();

  private void start(int server, String zookeeper) {
    ServerConfig config =
        ServerConfig.NONE
            .with("path", directory.resolve("coppice" + server))
            .with("zookeeper/hosts", zookeeper)
            .with("http_port", peer.httpPort(server))
            .with("tcp_port", peer.tcpPort(server))
            .with("interserver_http_port", 0)
            .with("macros/shard", server / 2)
            .with("macros/replica", "r" + server)
            .with("profiles/default/distributed_ddl_entry_format_version", 1)
            .with("distributed_ddl/host_name", "127.0.0.1");
    for (int i = 0; i < 4; i++) {
      for (String replica :
          List.of(
              "grid/shard/" + i / 2 + "/replica/" + i % 2,
              "replicas/shard/replica/" + i,
              "shards/shard/" + i + "/replica")) {
        config =
            config
                .with("remote_servers/" + replica + "/host", "127.0.0.1")
                .with("remote_servers/" + replica + "/port", peer.tcpPort(i + 1));
      }
    }
    ours.put(server, new CoppiceServer(config));
  }

  /** The response's text, also if it is an error. */
  private String sql(int server, String statement, String... settings) {
    URI address = URI.create("http://127.0.0.1:" + peer.httpPort(server) + "/");
    return new String(
        new Client(address)
            .ask("?" + String.join("&", settings), statement.getBytes(StandardCharsets.UTF_8))
            .body(),
        StandardCharsets.UTF_8);
  }

  private void succeeds(int initiator, String statement) {
    assertThat(sql(initiator, statement).lines())
        .as("%s from server %d", statement, initiator)
        .hasSize(4)
        .allMatch(row -> row.matches("127.0.0.1\t\\d+\t0\t\t[0-3]\t[0-4]"));
  }

  private void everywhere(String query, String answer) {
    for (int server = 1; server <= 4; server++) {
      int asked = server;
      Shard.eventually(
          () -> assertThat(sql(asked, query)).as("server %d", asked).isEqualTo(answer));
    }
  }

  private String lastEntry() {
    looking.session().sync();
    List<String> entries = looking.session().children(QUEUE.substring(0, QUEUE.length() - 1));
    return QUEUE + entries.get(entries.size() - 1);
  }

  /**
   * The znodes below a path, with ports as the golden servers had them and without Coppice's
   * additions.
   */
  private List<String> tree(String root, String below) {
    List<String> paths = new ArrayList<>();
    for (String child : looking.session().children(root + below)) {
      if (!child.startsWith("coppice_") && !child.equals("tries_to_execute")) {
        paths.add(goldenPorts(below + "/" + child));
        paths.addAll(tree(root, below + "/" + child));
      }
    }
    return paths;
  }

  private String goldenPorts(String text) {
    return Pattern.compile(":(\\d+)")
        .matcher(text)
        .replaceAll(port -> ":" + (Integer.parseInt(port.group(1)) - peer.tcpPort(1) + 9000));
  }

  private void hasZnodesOfGoldenEntry(int number) throws IOException {
    String golden = Files.readString(Golden.root().resolve("ddl-18.16.1/9_drop.json"));
    List<String> expected =
        Pattern.compile("query-0*" + number + "(/[^\"]+)\"")
            .matcher(golden)
            .results()
            .map(path -> path.group(1))
            .toList();
    assertThat(expected).isNotEmpty();
    assertThat(tree(lastEntry(), "")).containsExactlyInAnyOrderElementsOf(expected);
    List<String> lines = looking.session().get(lastEntry()).orElseThrow().text().lines().toList();
    assertThat(lines).hasSize(4).startsWith("version: 1");
    assertThat(golden).contains(goldenPorts(lines.get(2)) + "\\ninitiator: ");
  }

  @Test
  void bothKindsRunEachOthersStatements() throws IOException {
    try (EmbeddedZooKeeper zookeeper = EmbeddedZooKeeper.start(directory.resolve("zookeeper"));
        Ensemble ensemble = zookeeper.connect();
        ClickHousePeer servers =
            ClickHousePeer.up(
                directory.resolve("servers"), 4, "--zk", zookeeper.settings().hosts())) {
      peer = servers;
      looking = ensemble;
      try {
        for (int server : List.of(2, 4)) {
          peer.kill(server);
          start(server, zookeeper.settings().hosts());
        }
        for (int initiator : List.of(1, 2)) {
          steps(initiator, zookeeper.settings().hosts());
        }
      } finally {
        ours.values().forEach(CoppiceServer::close);
      }
    }
  }

  private void steps(int initiator, String zookeeper) throws IOException {
    succeeds(initiator, "CREATE DATABASE IF NOT EXISTS g ON CLUSTER replicas");
    String table =
        " g.oc ON CLUSTER replicas (id UInt64, s String DEFAULT 'it\\'s') ENGINE = MergeTree ORDER BY id";
    succeeds(initiator, "CREATE TABLE IF NOT EXISTS" + table);
    hasZnodesOfGoldenEntry(0);
    assertThat(sql(initiator, "CREATE TABLE" + table))
        .contains("Code: 57", "There was an error on [127.0.0.1:");
    Shard.eventually(
        () -> assertThat(looking.session().children(lastEntry() + "/finished")).hasSize(4));
    hasZnodesOfGoldenEntry(1);
    assertThat(sql(initiator, "ALTER TABLE g.oc ON CLUSTER grid ADD COLUMN c UInt8"))
        .contains("Code: 371");

    ours.remove(4).close();
    assertThat(
            sql(
                initiator,
                "CREATE DATABASE `d b` ON CLUSTER replicas",
                "distributed_ddl_task_timeout=2"))
        .contains("Code: 159");
    start(4, zookeeper);
    everywhere("SELECT count() FROM system.databases WHERE name = 'd b'", "1\n");
    succeeds(initiator, "DROP DATABASE `d b` ON CLUSTER replicas");

    String replicated =
        "CREATE TABLE IF NOT EXISTS g.rep ON CLUSTER grid (d Date, id UInt64) ENGINE = ReplicatedMergeTree('/clickhouse/tables/{shard}/rep', '{replica}') PARTITION BY toYYYYMM(d) ORDER BY id";
    succeeds(initiator, replicated);
    hasZnodesOfGoldenEntry(4);
    for (int server : ours.keySet()) {
      // 18.16.1 forwards OPTIMIZE and DROP PARTITION to the leader, which only its own kind
      // accepts.
      assertThat(sql(server, "ALTER TABLE g.rep MODIFY SETTING replicated_can_become_leader = 0"))
          .isEmpty();
      Shard.eventually(
          () ->
              assertThat(sql(server - 1, "SELECT is_leader FROM system.replicas"))
                  .isEqualTo("1\n"));
    }
    assertThat(
            sql(2, "INSERT INTO g.rep VALUES ('2020-01-01', 1)")
                + sql(3, "INSERT INTO g.rep VALUES ('2020-01-01', 1)"))
        .isEmpty();
    everywhere("SELECT id FROM g.rep", "1\n");
    succeeds(initiator, "ALTER TABLE g.rep ON CLUSTER grid ADD COLUMN v UInt8");
    Shard.eventually(
        () -> assertThat(tree(lastEntry(), "")).noneMatch(path -> path.endsWith("/lock")));
    hasZnodesOfGoldenEntry(5);
    succeeds(initiator, "ALTER TABLE g.rep ON CLUSTER grid UPDATE v = v + 1 WHERE 1");
    everywhere("SELECT id, v FROM g.rep", "1\t1\n");
    succeeds(initiator, "OPTIMIZE TABLE g.rep ON CLUSTER grid FINAL");
    succeeds(initiator, "ALTER TABLE g.rep ON CLUSTER grid DROP PARTITION 202001");
    everywhere("SELECT count() FROM g.rep", "0\n");

    succeeds(initiator, "TRUNCATE TABLE g.oc ON CLUSTER replicas");
    hasZnodesOfGoldenEntry(7);
    succeeds(initiator, "DROP TABLE g.rep ON CLUSTER grid");
    succeeds(initiator, "RENAME TABLE g.oc TO g.oc2 ON CLUSTER replicas");
    succeeds(initiator, "DROP TABLE g.oc2 ON CLUSTER replicas");
    hasZnodesOfGoldenEntry(10);
    everywhere("SELECT count() FROM system.tables WHERE database = 'g'", "0\n");
    assertThat(sql(initiator, "DROP TABLE g.oc ON CLUSTER unknown_cluster"))
        .contains("unknown_cluster");
  }
}
