package io.coppice.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.fixtures.Sweep;
import io.coppice.fixtures.peer.FreePorts;
import io.coppice.keeper.Keeper;
import io.coppice.keeper.KeeperSettings;
import io.coppice.query.status.ServerStatus;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A server with {@code keeper_server}. */
@Tag("sweep")
@Timeout(600)
class KeeperServerTest {
  @TempDir Path directory;

  private ServerConfig config(String yaml) throws IOException {
    return ServerConfig.read(Files.writeString(directory.resolve("config.yaml"), yaml))
        .with("path", directory.resolve("data"));
  }

  private static String watchCount(CoppiceServer server) throws IOException {
    try (Socket socket =
        new Socket(InetAddress.getLoopbackAddress(), server.keeper().orElseThrow().port())) {
      socket.getOutputStream().write("mntr".getBytes(UTF_8));
      return new String(socket.getInputStream().readAllBytes(), UTF_8)
          .replaceAll("(?s).*zk_watch_count\t(\\d+).*", "$1");
    }
  }

  /** Covers ClickHouse's issues 8337 and 9479, in which each statement left a watch. */
  @Test
  @Tag("extended")
  void aServerReplicatesThroughItsOwnKeeperAndItsWatchesDoNotGrowWithDdl() throws IOException {
    int port = FreePorts.next();
    ServerConfig config =
        config(
            """
            keeper_server: {tcp_port: 0, coordination_settings: {snapshot_distance: 500}}
            http_port: 0
            tcp_port: PORT
            interserver_http_port: 0
            durability: fast
            distributed_ddl: {host_name: 127.0.0.1}
            remote_servers: {c: {shard: {replica: {host: 127.0.0.1, port: PORT}}}}
            """
                .replace("PORT", Integer.toString(port)));
    try (CoppiceServer server = new CoppiceServer(config)) {
      Client client = new Client(server.addresses().get(0));
      client.sql(
          "CREATE TABLE t ON CLUSTER c (x Int32) ENGINE = ReplicatedMergeTree('/t', 'r') ORDER BY x");
      client.sql("INSERT INTO t VALUES (1)");
      int before = Integer.parseInt(watchCount(server));
      int statements = Sweep.size(20, 1000);
      for (int i = 0; i < statements; i++) {
        client.sql(
            i % 20 > 1
                ? "DROP TABLE IF EXISTS missing ON CLUSTER c"
                : "ALTER TABLE t ON CLUSTER c "
                    + (i % 2 == 0 ? "ADD COLUMN y Int32" : "DROP COLUMN y"));
      }
      // One stays until its entry is deleted if the host finishes just before the watch is set.
      assertThat(Integer.parseInt(watchCount(server)))
          .isPositive()
          .isLessThan(before + 5 + statements / 2);
      System.out.println(
          "watches: " + before + ", and after " + statements + " statements " + watchCount(server));
    }
    assertThat(directory.resolve("data/coordination/member")).exists();
    try (CoppiceServer server = new CoppiceServer(config)) {
      Client client = new Client(server.addresses().get(0));
      Shard.eventually(() -> client.sql("INSERT INTO t VALUES (1)"));
      assertThat(client.sql("SELECT count() FROM t").strip())
          .as("the block's id was kept")
          .isEqualTo("1");
    }
  }

  @Test
  @Tag("extended")
  void dictionariesAndFunctionsAreMadeOnAClusterAndServeAReplicatedTable() throws IOException {
    String port = Integer.toString(FreePorts.next());
    ServerConfig config =
        config(
            """
            keeper_server: {tcp_port: 0}
            http_port: 0
            tcp_port: OWN
            interserver_http_port: 0
            durability: fast
            distributed_ddl: {host_name: 127.0.0.1}
            remote_servers: {c: {shard: {replica: {host: 127.0.0.1, port: OWN}}}}
            remote_url_allow_hosts: {host: '127.0.0.1:OWN'}
            """
                .replace("OWN", port));
    try (CoppiceServer server = new CoppiceServer(config)) {
      Client client = new Client(server.addresses().get(0));
      for (String statement :
          List.of(
              "CREATE TABLE codes ON CLUSTER c (id UInt64, word String) ENGINE = Log",
              "INSERT INTO codes VALUES (1, 'one'), (2, 'two')",
              "CREATE DICTIONARY words ON CLUSTER c (id UInt64, word String) PRIMARY KEY id LAYOUT(FLAT) LIFETIME(0) SOURCE(CLICKHOUSE(HOST '127.0.0.1' PORT "
                  + port
                  + " TABLE codes))",
              "CREATE FUNCTION said ON CLUSTER c AS k -> dictGet('words', 'word', k)",
              "CREATE TABLE t ON CLUSTER c (x UInt8, a String DEFAULT said(x)) ENGINE = ReplicatedMergeTree('/t', 'r') ORDER BY x",
              "INSERT INTO t (x) VALUES (1)",
              "ALTER TABLE t ON CLUSTER c ADD COLUMN b String DEFAULT said(x + 1), ADD STATISTICS x TYPE minmax",
              "INSERT INTO t (x) VALUES (0)",
              "ALTER TABLE t UPDATE a = said(2) WHERE x = 0 SETTINGS allow_nondeterministic_mutations = 1",
              "SYSTEM RELOAD DICTIONARY ON CLUSTER c words",
              "DROP FUNCTION said ON CLUSTER c",
              "OPTIMIZE TABLE t FINAL")) {
        client.sql(statement);
      }
      assertThat(client.sql("SELECT * FROM t ORDER BY x")).isEqualTo("0\ttwo\tone\n1\tone\ttwo\n");
    }
  }

  @Test
  void clickHousesNestedKeysAreRead() throws IOException {
    ServerConfig config =
        config(
            """
            keeper_server:
              server_id: 2
              coordination_settings: {session_timeout_ms: 5000}
              raft_configuration:
                secure: true
                server: [{id: 1, hostname: a, port: 1}, {id: 2, hostname: '::1', port: 2}]
            """);
    assertThat(config.keeper().orElseThrow().values())
        .isEqualTo(
            Map.of(
                "path",
                directory.resolve("data/coordination").toString(),
                "server_id",
                "2",
                "session_timeout_ms",
                "5000",
                "secure",
                "true",
                "peers",
                "1=a:1,2=[::1]:2"));
    assertThatThrownBy(() -> new CoppiceServer(config("keeper_server: {log_storage_path: x}")))
        .hasMessageContaining("has no setting log_storage_path");
  }

  private static void copy(Path from, Path to) throws IOException {
    try (Stream<Path> files = Files.walk(from)) {
      for (Path file : files.toList()) {
        Files.copy(file, to.resolve(from.relativize(file).toString()));
      }
    }
  }

  /** Regression: the rows that were inserted after the copy moved to detached/. */
  @Test
  @Tag("extended")
  void aKeeperThatIsRestoredFromACopyCostsNoRows() throws IOException {
    KeeperSettings settings =
        KeeperSettings.at(directory.resolve("keeper")).with("tcp_port", FreePorts.next());
    Keeper keeper = Keeper.start(settings);
    ServerConfig config =
        config("{http_port: 0, interserver_http_port: 0, durability: fast}")
            .with("zookeeper/hosts", keeper.clientSettings().hosts());
    try (CoppiceServer server = new CoppiceServer(config)) {
      Client client = new Client(server.addresses().get(0));
      client.sql("CREATE TABLE t (x Int32) ENGINE = ReplicatedMergeTree('/t', 'r') ORDER BY x");
      client.sql("INSERT INTO t VALUES (1)");
      keeper.close();
      copy(directory.resolve("keeper"), directory.resolve("copy"));
      keeper = Keeper.start(settings);
      Shard.eventually(() -> client.sql("INSERT INTO t VALUES (2)"));
      keeper.close();
      keeper = Keeper.start(settings.with("path", directory.resolve("copy")));
      Shard.eventually(
          () ->
              assertThat(ServerStatus.of(server.engine()).toString())
                  .contains("ZooKeeper has an older state", "SYSTEM RESTORE REPLICA default.t"));
      assertThat(client.sql("SELECT count() FROM t")).isEqualTo("2\n");
      client.sql("SYSTEM RESTORE REPLICA t");
      client.sql("INSERT INTO t VALUES (3)");
      assertThat(client.sql("SELECT count() FROM t")).isEqualTo("3\n");
    } finally {
      keeper.close();
    }
  }
}
