package io.coppice.server;

import static io.coppice.server.NativeSql.refused;
import static io.coppice.server.Shard.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.ErrorCode;
import io.coppice.fixtures.peer.FreePorts;
import io.coppice.keeper.Keeper;
import io.coppice.keeper.KeeperSettings;
import io.coppice.query.status.ServerStatus;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** SYSTEM RELOAD CONFIG, SYSTEM RELOAD USERS and a changed file, on running servers. */
@Tag("slow")
@Timeout(300)
class ReloadTest {
  @TempDir Path directory;
  private final Deque<AutoCloseable> open = new ArrayDeque<>();

  @AfterEach
  void close() throws Exception {
    while (!open.isEmpty()) {
      open.pop().close();
    }
  }

  /** A server with a file of its own, in which DIR is the test's directory. */
  private final class Node {
    final int port = FreePorts.next();
    final String name;
    CoppiceServer server;

    Node(String name) {
      this.name = name;
    }

    Node write(String yaml) throws IOException {
      Files.writeString(
          directory.resolve(name + ".yaml"),
          "path: DIR/%s\ntcp_port: %s\nmacros: {replica: %s}\n%s"
              .formatted(name, port, name, yaml)
              .replace("DIR", directory.toString()));
      return this;
    }

    Node start(String yaml) throws IOException {
      write(yaml);
      ConfigSource source =
          () ->
              ServerConfig.read(directory.resolve(name + ".yaml"))
                  .withDefault("http_port", 0)
                  .withDefault("interserver_http_port", 0)
                  .withDefault("durability", "fast")
                  .withDefault("config_reload_interval_ms", 0);
      server = new CoppiceServer(source.read());
      open.push(server);
      server.follow(source);
      return this;
    }

    String sql(String statement, String... parameters) {
      return new Client(server.addresses().get(0)).sql(statement, parameters).strip();
    }

    String reload(String yaml) {
      try {
        return write(yaml).sql("SYSTEM RELOAD CONFIG");
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    String replica() {
      return "{replica: {host: 127.0.0.1, port: %s}}".formatted(port);
    }
  }

  private Keeper keeper(KeeperSettings settings) throws IOException {
    Keeper keeper = Keeper.start(settings);
    open.push(keeper);
    return keeper;
  }

  private String zookeeper() throws IOException {
    Keeper keeper = keeper(KeeperSettings.at(directory.resolve("keeper")).with("tcp_port", 0));
    return "zookeeper: {hosts: '%s'}\n".formatted(keeper.clientSettings().hosts());
  }

  @Test
  void theSizeOfTheCacheOfColumnsFollowsTheFile() throws Exception {
    String limit = "SELECT value FROM system.metrics WHERE metric = 'ColumnsCacheSizeLimit'";
    Node a = new Node("a").start("columns_cache_size: 5000");
    assertThat(a.sql(limit)).isEqualTo("5000");
    a.reload("columns_cache_size: 0");
    assertThat(a.sql(limit)).isEqualTo("0");
    a.reload("");
    assertThat(Long.parseLong(a.sql(limit))).isGreaterThan(1 << 20);
  }

  @Test
  void tablesSpoolsAndOnClusterFollowANewShard() throws IOException {
    Node a = new Node("a");
    Node b = new Node("b");
    String base = zookeeper() + "distributed_ddl: {host_name: 127.0.0.1}\n";
    String cluster = base + "remote_servers: {c: {shard: [%s]}}\n";
    a.start(cluster.formatted(a.replica()));
    a.sql("CREATE TABLE t ON CLUSTER c (k UInt64) ENGINE = MergeTree ORDER BY k");
    a.sql("CREATE TABLE d AS t ENGINE = Distributed(c, default, t, k)");

    // The second shard has a wrong address at first, so its rows wait in the spool.
    a.reload(cluster.formatted(a.replica() + ", " + new Node("absent").replica()));
    a.sql("INSERT INTO d SELECT number FROM numbers(10)");
    String both = cluster.formatted(a.replica() + ", " + b.replica());
    b.start(both);
    a.reload(both);
    a.sql("CREATE TABLE IF NOT EXISTS t ON CLUSTER c (k UInt64) ENGINE = MergeTree ORDER BY k");
    a.sql("SYSTEM FLUSH DISTRIBUTED d");
    assertThat(a.sql("SELECT _shard_num, count() FROM d GROUP BY 1 ORDER BY 1"))
        .isEqualTo("1\t5\n2\t5");

    b.write(both.replace("{c:", "{other:"));
    a.sql("SYSTEM RELOAD CONFIG ON CLUSTER c");
    assertThat(b.sql("SELECT DISTINCT cluster FROM system.clusters")).isEqualTo("other");
  }

  @Test
  void theDdlWorkerFollowsItsProfile() throws IOException {
    Node a = new Node("a");
    String yaml =
        zookeeper()
            + "distributed_ddl: {host_name: 127.0.0.1, profile: ddl}\n"
            + "remote_servers: {c: {shard: %s}}\n".formatted(a.replica())
            + "profiles: {ddl: {readonly: %s}}";
    a.start(yaml.formatted(0)).reload(yaml.formatted(1));
    String create = "CREATE TABLE t ON CLUSTER c (k UInt8) ENGINE = Memory";
    refused(ErrorCode.READONLY, () -> a.sql(create));
    a.write(yaml.formatted(0)).sql("SYSTEM RELOAD USERS");
    a.sql(create);
  }

  @Test
  void aBadFileChangesNothingAndSaysWhy() throws IOException {
    Node a = new Node("a").start("");
    Files.writeString(directory.resolve("file"), "");
    a.sql("CREATE TABLE t (k UInt64) ENGINE = MergeTree ORDER BY k");
    String good =
        "remote_servers: {c: {shard: %s}}\nmax_request_size: 30\n".formatted(a.replica())
            + "users: {default: {password: new}}\n";
    String policy = "storage_configuration: {disks: {x: {path: %s}}, policies: {%s}}";
    Map.of(
            "tls: [",
            "is not valid YAML",
            "colour: red",
            "colour",
            "http_port: eighty",
            "http_port",
            "profiles: {default: {no_such_setting: 1}}",
            "no_such_setting",
            "tls: {key_store: DIR/file}",
            "tls/key_store",
            "zookeeper: {hosts: 'a b'}",
            "host:port",
            policy.formatted("DIR/x", "p: {volumes: {v: {disk: y}}}"),
            "no disk 'y'",
            policy.formatted("DIR/a", ""),
            "give each a directory of its own",
            policy.formatted("DIR/x", "default: {volumes: {default: {disk: x}}}"),
            "table t needs storage policy default",
            policy.formatted("DIR/file/x", "default: {volumes: {default: {disk: [default, x]}}}"),
            "file/x")
        .forEach(
            (bad, why) -> {
              assertThatThrownBy(() -> a.reload(good + bad))
                  .hasMessageContainingAll("the old configuration stays in force", why);
              assertThat(
                      a.sql(
                          "SELECT (SELECT count() FROM system.clusters), count() FROM system.disks"))
                  .isEqualTo("0\t1");
              assertThat(a.sql("SELECT message FROM system.warnings FORMAT TSVRaw")).contains(why);
            });
    assertThat(ServerStatus.of(a.server.engine()).toString()).contains("is not in force");
    Files.delete(directory.resolve("a.yaml"));
    refused(ErrorCode.CANNOT_OPEN_FILE, () -> a.sql("SYSTEM RELOAD CONFIG"));
    a.reload("");
    assertThat(a.sql("SELECT message FROM system.warnings")).isEmpty();
  }

  @Test
  void aKeyThatNeedsARestartIsNamedAndTheOthersApply() throws IOException {
    Node a = new Node("a").start("");
    String changed = "http_port: 1\nremote_servers: {c: {shard: %s}}".formatted(a.replica());
    for (int time = 0; time < 2; time++) {
      assertThat(a.reload(changed)).isEqualTo("http_port\tneeds a restart");
    }
    assertThat(a.sql("SELECT is_local FROM system.clusters")).isEqualTo("1");
    assertThat(a.sql("SELECT message FROM system.warnings")).contains("restart: http_port");
    assertThat(a.reload("")).isEmpty();
    assertThat(a.sql("SELECT message FROM system.warnings")).isEmpty();
  }

  @Test
  void reloadUsersTakesOnlyUsersAndAChangedFileNeedsNoStatement() throws IOException {
    String users = "users: {default: {password: ''}, me: {password: %s}}\n";
    Node a = new Node("a").start("");
    a.write(users.formatted("one") + "remote_servers: {c: {shard: %s}}".formatted(a.replica()));
    a.sql("SYSTEM RELOAD USERS");
    assertThat(a.sql("SELECT count() FROM system.clusters", "user=me", "password=one"))
        .isEqualTo("0");

    String watched = "config_reload_interval_ms: 20\n" + users;
    Node b = new Node("b").start(watched.formatted("one"));
    b.write("users: [");
    eventually(
        () -> assertThat(b.sql("SELECT * FROM system.warnings")).contains("is not valid YAML"));
    b.write(watched.formatted("two"));
    eventually(() -> b.sql("SELECT 1", "user=me", "password=two"));
    refused(ErrorCode.AUTHENTICATION_FAILED, () -> b.sql("SELECT 1", "user=me", "password=one"));
  }

  @Test
  void aTableOfAServerWithOneDiskGetsDisksAndVolumes() throws IOException {
    Node a = new Node("a").start("");
    a.sql("CREATE TABLE t (k UInt64) ENGINE = MergeTree PARTITION BY k % 4 ORDER BY k");
    a.sql("CREATE TABLE u AS t");
    String insert = "INSERT INTO t SELECT number FROM numbers(100)";
    CompletableFuture<Void> inserts =
        CompletableFuture.runAsync(
            () -> {
              for (int i = 0; i < 30; i++) {
                a.sql(insert);
              }
            });
    String storage =
        """
        storage_configuration:
          disks: {second: {path: DIR/second}, cold: {path: DIR/cold, keep_free_space_bytes: %s}}
          policies:
            default: {move_factor: 0, volumes: {default: {disk: [default, second]}, old: {disk: cold}}}
            fresh: {volumes: {only: {disk: cold}}}
        """;
    a.sql(insert);
    assertThat(a.reload(storage.formatted(1))).isEmpty();
    inserts.join();
    a.sql("SYSTEM STOP MERGES");
    a.sql(insert);
    a.sql("INSERT INTO u SELECT number FROM numbers(4)");
    a.sql("ALTER TABLE u MOVE PARTITION 1 TO VOLUME 'old'");
    a.sql("ALTER TABLE u FREEZE WITH NAME 'f'");
    assertThat(directory.resolve("cold/shadow/f")).exists();
    a.sql("SYSTEM UNFREEZE WITH NAME 'f'");
    assertThat(directory.resolve("cold/shadow/f")).doesNotExist();
    a.sql("ALTER TABLE u DETACH PARTITION 1");
    a.sql("ALTER TABLE u ATTACH PARTITION 1");
    a.sql(
        "CREATE TABLE v (k UInt64) ENGINE = MergeTree ORDER BY k SETTINGS storage_policy='fresh'");
    a.sql("INSERT INTO v VALUES (1)");
    String disks = "SELECT DISTINCT disk_name FROM system.parts WHERE table = 'u' ORDER BY 1";
    assertThat(a.sql(disks)).isEqualTo("cold\ndefault\nsecond");
    a.reload(storage.formatted(7));
    assertThat(a.sql("SELECT keep_free_space FROM system.disks WHERE name = 'cold'"))
        .isEqualTo("7");
    assertThat(a.reload(storage.formatted(7).replace("DIR/cold", "DIR/other")))
        .isEqualTo("storage_configuration/disks/cold/path\tneeds a restart");
    a.sql("DROP TABLE v SYNC");
    try (var files = Files.walk(directory.resolve("cold"))) {
      assertThat(files.filter(file -> file.endsWith("all_1_1_0"))).isEmpty();
    }

    a.server.close();
    a.start(storage.formatted(7));
    assertThat(a.sql("SELECT count(), (SELECT count() FROM u) FROM t")).isEqualTo("3200\t4");
    a.server.close();
    a.start("");
    assertThatThrownBy(() -> a.sql("SELECT count() FROM u")).hasMessageContaining("on disk");
  }

  @Test
  void limitsAndDestinationsChange() throws IOException {
    Node a = new Node("a").start("max_concurrent_queries: 1");
    a.sql("CREATE TABLE t (k UInt64) ENGINE = MergeTree ORDER BY k");
    String remote = "SELECT count() FROM remote('127.0.0.1:%s', default.t)".formatted(a.port);
    String backup = "BACKUP TABLE t TO File('%s/backups/b')".formatted(directory);
    String large = "INSERT INTO t SELECT number FROM numbers(3000000)";
    assertThatThrownBy(() -> a.sql(remote)).hasMessageContaining("remote_url_allow_hosts");
    assertThatThrownBy(() -> a.sql(backup)).hasMessageContaining("allowed_path");
    a.reload(
        """
        max_concurrent_queries: 40
        max_request_size: 500
        max_server_memory_usage: 4000000
        remote_url_allow_hosts: {host: 127.0.0.1}
        backups: {allowed_path: DIR/backups}
        http_options_response: {header: {name: X-Seen, value: 'yes'}}
        """);
    assertThat(a.sql(remote)).isEqualTo("0");
    assertThat(a.sql(backup)).contains("BACKUP_CREATED");
    refused(ErrorCode.MEMORY_LIMIT_EXCEEDED, () -> a.sql(large));
    refused(ErrorCode.TOO_MANY_BYTES, () -> a.sql("SELECT 1" + " ".repeat(600)));
    Client client = new Client(a.server.addresses().get(0));
    assertThat(client.ask("ping", null, "Origin", "x").headers().firstValue("X-Seen"))
        .contains("yes");

    // More statements than the server had threads for at its start.
    List<Thread> clients = new ArrayList<>();
    for (int i = 0; i < 30; i++) {
      byte[] waiting = "SELECT sleepEachRow(1) FROM numbers(999)".getBytes(UTF_8);
      clients.add(new Thread(() -> client.ask("?max_block_size=1&wait_end_of_query=1", waiting)));
      clients.get(i).start();
    }
    eventually(() -> assertThat(a.sql("SELECT count() FROM system.processes")).isEqualTo("31"));
    a.reload("max_concurrent_queries: 20");
    refused(ErrorCode.TOO_MANY_SIMULTANEOUS_QUERIES, () -> a.sql("SELECT 1"));
    a.sql("KILL QUERY WHERE 1 SYNC");
    eventually(() -> a.sql(large));
  }

  private static void shakeHands(SSLContext trusting, URI address) throws IOException {
    try (SSLSocket socket =
        (SSLSocket)
            trusting.getSocketFactory().createSocket(address.getHost(), address.getPort())) {
      socket.startHandshake();
      socket.getSession().invalidate();
    }
  }

  @Test
  void everyPortAndClientTakesANewCertificate() throws Exception {
    SSLContext first = Keys.make(directory.resolve("first.p12"));
    SSLContext second = Keys.make(directory.resolve("second.p12"));
    Path used = Files.copy(directory.resolve("first.p12"), directory.resolve("keys.p12"));
    int interserver = FreePorts.next();
    String shared =
        zookeeper()
            + "tls: {key_store: DIR/keys.p12, password: secret}\nconfig_reload_interval_ms: 20\n";
    Node a =
        new Node("a")
            .start(
                shared
                    + "https_port: 0\ntcp_port_secure: 0\ninterserver_https_port: "
                    + interserver);
    URI secure = a.server.nativeAddresses().get(1);
    Node b =
        new Node("b")
            .start(
                shared
                    + "interserver_https_port: 0\n"
                    + "remote_servers: {c: {shard: {replica: {host: 127.0.0.1, secure: 1, port: %s}}}}"
                        .formatted(secure.getPort()));
    List<URI> ports =
        List.of(a.server.addresses().get(1), secure, URI.create("//127.0.0.1:" + interserver));
    for (URI port : ports) {
      shakeHands(first, port);
    }
    Files.write(used, Files.readAllBytes(directory.resolve("second.p12")));
    eventually(
        () -> assertThatThrownBy(() -> shakeHands(first, secure)).isInstanceOf(SSLException.class));
    for (URI port : ports) {
      shakeHands(second, port);
    }
    b.sql("SYSTEM RELOAD CONFIG");
    replicate(a, b, "t");
    assertThat(b.sql("SELECT count() FROM cluster(c, default.t)")).isEqualTo("2");
  }

  /** Each server fetches a part from the other. */
  private static void replicate(Node a, Node b, String table) {
    for (Node node : List.of(a, b)) {
      node.sql(
          "CREATE TABLE %s (s String) ENGINE = ReplicatedMergeTree('/%s', '{replica}') ORDER BY s"
              .formatted(table, table));
      node.sql("SYSTEM STOP MERGES");
    }
    for (Node node : List.of(a, b)) {
      node.sql("INSERT INTO %s VALUES ('%s')".formatted(table, node.name));
    }
    for (Node node : List.of(a, b)) {
      eventually(() -> assertThat(node.sql("SELECT count() FROM " + table)).isEqualTo("2"));
    }
  }

  @Test
  void replicasFetchAtEachStepOfAChangeOfTheirPassword() throws IOException {
    String none = zookeeper();
    String with = none + "interserver_http_credentials: {user: r, %s}";
    Node a = new Node("a").start(none);
    Node b = new Node("b").start(none);
    int step = 0;
    for (String credentials :
        List.of(
            "password: one, allow_empty: true",
            "password: one",
            "password: two, old: {user: r, password: one}",
            "password: two")) {
      for (Node node : List.of(a, b)) {
        node.reload(with.formatted(credentials));
        replicate(a, b, "t" + step++);
      }
    }
    b.reload(with.formatted("password: one"));
    a.sql("INSERT INTO t0 VALUES ('unseen')");
    eventually(
        () ->
            assertThat(b.sql("SELECT last_exception FROM system.replication_queue"))
                .contains("status 401"));
  }

  @Test
  void aServerMovesToAnotherKeeperAddressAndShowsIt() throws Exception {
    Keys.make(directory.resolve("keys.p12"));
    int plain = FreePorts.next();
    int secure = FreePorts.next();
    keeper(
        KeeperSettings.at(directory.resolve("keeper"))
            .with("tcp_port", plain)
            .with("tcp_port_secure", secure)
            .with("require_client_certificate", true)
            .with("key_store", directory.resolve("keys.p12"))
            .with("key_store_password", "secret"));
    Node a = new Node("a").start("zookeeper: {hosts: '127.0.0.1:%s'}".formatted(plain));
    String shown = "SELECT name, host, port, index, is_expired FROM system.zookeeper_connection";
    assertThat(a.sql(shown)).isEqualTo("default\t127.0.0.1\t" + plain + "\t0\t0");
    a.sql("CREATE TABLE t (k UInt8) ENGINE = ReplicatedMergeTree('/t', 'r') ORDER BY k");

    String session = a.sql("SELECT client_id FROM system.zookeeper_connection");
    a.reload("zookeeper: {hosts: '127.0.0.1:%s,localhost:%s'}".formatted(secure, plain));
    assertThat(a.sql("SELECT client_id, index FROM system.zookeeper_connection"))
        .isEqualTo(session + "\t1");

    a.reload(
        """
        zookeeper: {hosts: '127.0.0.1:%s', secure: 1, trust_store: DIR/keys.p12,
          trust_store_password: secret, key_store: DIR/keys.p12, key_store_password: secret}
        """
            .formatted(secure));
    eventually(() -> a.sql("INSERT INTO t VALUES (1)"));
    assertThat(a.sql(shown)).isEqualTo("default\t127.0.0.1\t" + secure + "\t0\t0");
    assertThat(Client.text(new Client(a.server.addresses().get(0)).ask("ui/status", null)))
        .containsPattern("\"mode\": ?\"(standalone|leader)\"");
  }
}
