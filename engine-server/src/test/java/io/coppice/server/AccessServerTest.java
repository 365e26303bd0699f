package io.coppice.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Coordinator;
import io.coppice.engine.ReplicationConfig;
import io.coppice.fixtures.peer.FreePorts;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.logging.Handler;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Users on servers: from the configuration, across a cluster, and on the routes beside SQL. */
class AccessServerTest {
  private static final String[] ADMIN = {"user=admin", "password=a"};
  private static final String[] USER = {"user=u", "password=hunter2"};

  @TempDir Path directory;
  private final Deque<CoppiceServer> open = new ArrayDeque<>();

  @AfterEach
  void stop() {
    open.forEach(CoppiceServer::close);
  }

  private Client start(String name, String yaml) throws IOException {
    Path file = Files.writeString(directory.resolve(name + ".yaml"), yaml);
    open.push(
        new CoppiceServer(
            ServerConfig.read(file)
                .with("path", directory.resolve(name))
                .with("durability", "fast")
                .with("http_port", 0)
                .with("interserver_http_port", 0)));
    return new Client(open.getFirst().addresses().get(0));
  }

  /** Two shards, which reach each other as the user {@code default}. */
  private List<Client> cluster(String more) throws IOException {
    int[] ports = {FreePorts.next(), FreePorts.next()};
    String shared =
        """
        users: {default: {password: ''}, admin: {password: a, access_management: 1}}
        distributed_ddl: {pool_size: 1}
        remote_servers: {c: {shard: [{replica: {host: 127.0.0.1, port: %s}}, {replica: {host: 127.0.0.1, port: %s}}]}}
        """
                .formatted(ports[0], ports[1])
            + more;
    Client first = start("a", shared + "keeper_server: {tcp_port: 0}\ntcp_port: " + ports[0]);
    String keeper = open.getFirst().keeper().orElseThrow().clientSettings().hosts();
    return List.of(
        first, start("b", shared + "zookeeper: {hosts: '" + keeper + "'}\ntcp_port: " + ports[1]));
  }

  private static void admin(Client client, String statements) {
    Stream.of(statements.split("; ")).forEach(sql -> client.sql(sql, ADMIN));
  }

  private static void refused(ErrorCode code, Client client, String sql, String... parameters) {
    NativeSql.refused(code, () -> client.sql(sql, parameters));
  }

  @Test
  void theConfigurationRestrictsItsUsers() throws IOException {
    Client client =
        start(
            "a",
            """
            users:
              admin: {password: a, access_management: 1}
              plain: {password: [old, new]}
              far: {password: '', networks: {ip: [10.0.0.0/8, '2001:db8::/32']}}
              u:
                password: hunter2
                networks: {ip: 127.0.0.0/8}
                profile: small
                quota: few
                default_database: d
                grants: {query: ['GRANT SELECT ON d.*', 'REVOKE SELECT(s) ON d.t']}
            profiles:
              small: {max_threads: 2, constraints: {max_threads: {max: 4}, final: {readonly: ''}}}
            quotas:
              few: {keyed: true, interval: {duration: 1000000000, query_selects: 3}}
            """);
    for (String password : List.of("old", "new")) {
      client.sql("CREATE DATABASE IF NOT EXISTS d", "user=plain", "password=" + password);
    }
    admin(client, "CREATE TABLE d.t ENGINE = Memory AS SELECT 1 AS k, 2 AS s");
    refused(ErrorCode.ACCESS_DENIED, client, "CREATE USER x", "user=plain", "password=new");
    refused(ErrorCode.AUTHENTICATION_FAILED, client, "SELECT 1", "user=far");
    refused(ErrorCode.ACCESS_STORAGE_READONLY, client, "GRANT INSERT ON *.* TO u", ADMIN);
    assertThat(client.sql("SELECT k, getSetting('max_threads') FROM t", USER)).isEqualTo("1\t2\n");
    refused(ErrorCode.ACCESS_DENIED, client, "SELECT s FROM t", USER);
    refused(
        ErrorCode.SETTING_CONSTRAINT_VIOLATION,
        client,
        "SELECT 1",
        USER[0],
        USER[1],
        "max_threads=5");
    refused(ErrorCode.SETTING_CONSTRAINT_VIOLATION, client, "SET final = 1", USER);
    admin(client, "CREATE ROW POLICY p ON d.t USING k = 2 TO u");
    assertThat(client.sql("SELECT count() FROM t", USER)).isEqualTo("0\n");
    refused(ErrorCode.QUOTA_EXCEEDED, client, "SELECT 1", USER);
    assertThat(client.sql("SELECT 1", USER[0], USER[1], "quota_key=other")).isEqualTo("1\n");
  }

  @Test
  @Tag("extended")
  void customSettingsReachPoliciesAndViewsOnShards() throws IOException {
    List<Client> both =
        cluster("custom_settings_prefixes: 'app_, x_'\nprofiles: {default: {app_n: 1}}\n");
    Client a = both.get(0);
    admin(
        a,
        "CREATE TABLE t ON CLUSTER c ENGINE = MergeTree ORDER BY k AS SELECT number AS k FROM numbers(5); CREATE VIEW v ON CLUSTER c AS SELECT k FROM t WHERE k + 0 = getSetting('x_k') + length(getSetting('x_s'));"
            + " CREATE TABLE every AS t ENGINE = Distributed(c, default, t); CREATE USER u IDENTIFIED BY 'hunter2' SETTINGS app_k = 3 CONST; GRANT SELECT ON *.* TO u; CREATE POLICY p ON t USING k = getSetting('app_k') TO u");
    assertThat(a.sql("SELECT k FROM every", USER)).isEqualTo("3\n3\n");
    refused(
        ErrorCode.SETTING_CONSTRAINT_VIOLATION,
        a,
        "SELECT k FROM every",
        USER[0],
        USER[1],
        "app_k=2");
    assertThat(a.sql("SELECT k FROM cluster(c, default, v) SETTINGS x_k = -1, x_s = 'a''b'", ADMIN))
        .isEqualTo("2\n2\n");
    assertThat(a.sql("SELECT getSetting('app_n'), getSetting('x_s')", "x_s=it"))
        .isEqualTo("1\tit\n");
    refused(ErrorCode.UNKNOWN_SETTING, a, "SET SQL_k = 1", ADMIN);
  }

  @Test
  @Tag("extended")
  void aRestrictedSenderRepeatsNoStoredRows() throws IOException {
    int port = FreePorts.next();
    Client shard =
        start(
            "b",
            "users: {admin: {password: a}, u: {password: p, grants: {query: ['GRANT SELECT, INSERT ON *.*']}}}\ntcp_port: "
                + port);
    Client sender =
        start(
            "a",
            """
            users: {admin: {password: a}}
            tcp_port: 0
            remote_servers: {c: {shard: [{replica: {host: 127.0.0.1, port: %s, user: u, password: p}}]}}
            """
                .formatted(port));
    admin(
        shard,
        "CREATE TABLE t (k UInt8) ORDER BY k;"
            + " CREATE VIEW names AS SELECT k, 'x' AS s FROM t; CREATE MATERIALIZED VIEW v ORDER BY z AS SELECT toUInt8(s) AS z FROM t JOIN names USING k");
    admin(
        sender,
        "CREATE TABLE d (k UInt8) ENGINE = Distributed(c, default, t); SYSTEM STOP DISTRIBUTED SENDS d; INSERT INTO d VALUES (1)");
    refused(ErrorCode.DISTRIBUTED_BROKEN_BATCH_FILES, sender, "SYSTEM FLUSH DISTRIBUTED d", ADMIN);
    assertThat(shard.sql("SELECT k FROM t", ADMIN)).isEqualTo("1\n");
    admin(shard, "DROP VIEW v; INSERT INTO t VALUES (2)");
    admin(sender, "SYSTEM START DISTRIBUTED SENDS d; SYSTEM FLUSH DISTRIBUTED d");
    assertThat(shard.sql("SELECT k FROM t ORDER BY k", ADMIN)).isEqualTo("1\n2\n");
  }

  @Test
  @Tag("extended")
  void aCopyOnClusterNeedsADefinitionThatCanBeChecked() throws IOException {
    List<Client> servers = cluster("");
    Client a = servers.get(0);
    admin(a, "CREATE USER u IDENTIFIED BY 'hunter2'; GRANT CLUSTER, CREATE, SHOW ON *.* TO u");
    admin(
        servers.get(1),
        "CREATE TABLE j ENGINE = Join(ANY, LEFT, k) AS SELECT 3 AS k, 'hidden' AS s; CREATE TABLE w (k UInt8, s String DEFAULT joinGet('j', 's', k)) ORDER BY k");
    refused(ErrorCode.ACCESS_DENIED, a, "CREATE TABLE copy ON CLUSTER c AS w", USER);
    a.sql("CREATE TABLE t ON CLUSTER c (k UInt8) ORDER BY k", USER);
    a.sql("CREATE TABLE copy ON CLUSTER c AS t", USER);
  }

  @Test
  @Tag("extended")
  void theFailuresOfHostsAndQueuesQuoteNoValue() throws IOException {
    Client a = cluster("").get(0);
    admin(
        a,
        "CREATE USER u IDENTIFIED BY 'hunter2'; GRANT CLUSTER, SYSTEM, ALTER, SHOW ON *.* TO u; GRANT SELECT ON system.replication_queue TO u");
    admin(
        a,
        "CREATE TABLE r (s String) ENGINE = ReplicatedMergeTree('/r', 'a') ORDER BY (); INSERT INTO r VALUES ('hidden')");
    admin(
        a,
        "CREATE MATERIALIZED VIEW m REFRESH EVERY 1 HOUR ORDER BY z AS SELECT toUInt8(s) AS z FROM r");
    refused(ErrorCode.UNFINISHED, a, "DELETE FROM r WHERE toUInt8(s)", ADMIN);
    for (String sql :
        List.of(
            "SELECT * FROM system.replication_queue",
            "SYSTEM WAIT VIEW m ON CLUSTER c",
            "SYSTEM WAIT DDL 'query-0000000000'",
            "SYSTEM SYNC REPLICA r ON CLUSTER c",
            "ALTER TABLE r ON CLUSTER c UPDATE s = '' WHERE 1 SETTINGS mutations_sync = 1")) {
      assertThat(
              a.sql(
                  sql,
                  USER[0],
                  USER[1],
                  "receive_timeout=1",
                  "distributed_ddl_output_mode=never_throw"))
          .as(sql)
          .contains("may quote a value")
          .doesNotContain("hidden");
    }
  }

  @Test
  @Tag("extended")
  void theLimitsOfAUserHoldOnCluster() throws IOException {
    Client a = cluster("").get(0);
    admin(
        a,
        "CREATE DATABASE own ON CLUSTER c; CREATE USER u IDENTIFIED BY 'hunter2' SETTINGS max_rows_to_read = 10 CONST, max_concurrent_queries_for_user = 1; GRANT ALL ON own.* TO u; GRANT CLUSTER ON *.* TO u");
    String create =
        "CREATE TABLE own.t ON CLUSTER c ENGINE = Memory AS SELECT sum(number) AS n FROM numbers(%s)";
    refused(
        ErrorCode.TOO_MANY_ROWS,
        a,
        create.formatted(1000),
        USER[0],
        USER[1],
        "wait_end_of_query=1");
    refused(
        ErrorCode.BAD_ARGUMENTS,
        a,
        create.formatted(1000),
        USER[0],
        USER[1],
        "distributed_ddl_entry_format_version=1");
    a.sql(create.formatted(5), USER[0], USER[1], "max_execution_time=1000");
    assertThat(
            a.sql(
                "SELECT countIf(settings['max_execution_time'] = '1000') FROM system.distributed_ddl_queue",
                ADMIN))
        .isEqualTo("2\n");
  }

  @Test
  void anHttpSessionKeepsItsParametersAndCountsForItsUser() throws IOException {
    Client client =
        start(
            "a",
            "{users: {default: {password: '', profile: one}}, profiles: {one: {max_sessions_for_user: 1}}}");
    client.sql("SET param_least = 2", "session_id=s");
    String count = "SELECT count() FROM numbers(5) WHERE number >= {least:UInt8}";
    assertThat(client.sql(count, "session_id=s")).isEqualTo("3\n");
    refused(ErrorCode.USER_SESSION_LIMIT_EXCEEDED, client, "SELECT 1", "session_id=other");
    refused(ErrorCode.USER_SESSION_LIMIT_EXCEEDED, client, "SELECT 1");
    assertThat(client.sql(count, "session_id=s", "param_least=4", "close_session=1"))
        .isEqualTo("1\n");
    assertThat(client.sql("SELECT 1")).isEqualTo("1\n");
  }

  @Test
  void aWrongRestrictionStopsTheStart() {
    for (String user :
        List.of(
            "grants: {query: []}",
            "grants: {query: 'GRANT r'}",
            "grants: {query: 'GRANT SELECT ON t'}",
            "networks: {ip: nowhere}",
            "quota: none")) {
      NativeSql.refused(
          ErrorCode.INVALID_CONFIG_PARAMETER,
          () -> start("a", "users: {u: {password: x, " + user + "}}"));
    }
  }

  @Test
  @Tag("extended")
  void theInitiatorAppliesPoliciesAndNoPasswordIsSeenAnywhere() throws IOException {
    List<String> logged = Collections.synchronizedList(new ArrayList<>());
    Handler listener =
        new Handler() {
          @Override
          public void publish(LogRecord line) {
            logged.add(
                line.getMessage() + Arrays.toString(line.getParameters()) + line.getThrown());
          }

          @Override
          public void flush() {}

          @Override
          public void close() {}
        };
    Logger log = Logger.getLogger("io.coppice");
    log.addHandler(listener);
    try {
      List<Client> servers = cluster("");
      Client a = servers.get(0);
      admin(
          a,
          "CREATE TABLE t ON CLUSTER c (k UInt8, s String) ENGINE = MergeTree ORDER BY k; CREATE TABLE every ON CLUSTER c AS t ENGINE = Distributed(c, default, t, k);"
              + " INSERT INTO every SETTINGS distributed_foreground_insert = 1 VALUES (1, '1'), (2, '2'), (3, 'x'), (4, 'y');"
              + " CREATE USER u ON CLUSTER c IDENTIFIED BY 'hunter2'; GRANT ON CLUSTER c SELECT ON * TO u; CREATE ROW POLICY p ON t ON CLUSTER c USING k < 3 TO u");
      refused(
          ErrorCode.ACCESS_ENTITY_ALREADY_EXISTS,
          a,
          "CREATE USER u ON CLUSTER c IDENTIFIED BY 'hunter2'",
          ADMIN);
      refused(ErrorCode.AUTHENTICATION_FAILED, a, "SELECT 1", "user=admin", USER[1]);
      for (Client server : servers) {
        assertThat(server.sql("SELECT sum(k) FROM every WHERE toInt8(s) > 0", USER))
            .isEqualTo("3\n");
        assertThat(
                server.sql(
                    "SELECT count() FROM every WHERE k + 2 GLOBAL IN (SELECT k FROM every)", USER))
            .isEqualTo("0\n");
        refused(
            ErrorCode.ACCESS_DENIED,
            server,
            "SELECT count() FROM every WHERE k + 2 IN (SELECT k FROM t)",
            USER);
        assertThat(server.sql("SELECT DISTINCT user FROM system.query_log", USER)).isEqualTo("u\n");
        for (String table : List.of("query_log", "errors", "distributed_ddl_queue", "users")) {
          logged.add(server.sql("SELECT * FROM system." + table, ADMIN));
        }
      }
      String queue = "/clickhouse/task_queue/ddl";
      assertThat(a.sql("SELECT value FROM system.zookeeper WHERE path = '" + queue + "'", ADMIN))
          .doesNotContainPattern("\\p{XDigit}{64}");
      Coordinator keeper =
          open.getFirst()
              .engine()
              .requireReplication("test")
              .ensembles()
              .get(ReplicationConfig.DEFAULT)
              .session();
      keeper
          .children(queue)
          .forEach(entry -> logged.add(keeper.get(queue + "/" + entry).orElseThrow().text()));
      assertThat(String.join("\n", logged))
          .contains("sha256_hash", "failed login")
          .doesNotContain("hunter2");
    } finally {
      log.removeHandler(listener);
    }
  }

  @Test
  @Tag("extended")
  void serversShareUsersThroughZooKeeper() throws IOException {
    List<Client> servers = cluster("user_directories: {replicated: {zookeeper_path: /access}}\n");
    admin(servers.get(0), "CREATE USER u ON CLUSTER c IDENTIFIED BY 'hunter2'");
    admin(servers.get(1), "CREATE ROLE r, s; GRANT r, s TO u; ALTER USER u RENAME TO v");
    assertThat(servers.get(1).sql("SELECT currentRoles()", "user=v", USER[1], "role=s"))
        .isEqualTo("['s']\n");
    servers.get(1).sql("SET ROLE r", "user=v", USER[1], "session_id=1");
    assertThat(servers.get(1).sql("SELECT currentRoles()", "user=v", USER[1], "session_id=1"))
        .isEqualTo("['r']\n");
    assertThat(
            servers.get(1).sql("SELECT name FROM system.zookeeper WHERE path = '/access/U'", ADMIN))
        .isEqualTo("v\n");
    assertThat(
            servers
                .get(1)
                .sql("SELECT value FROM system.zookeeper WHERE path = '/access/uuid'", ADMIN))
        .contains("ATTACH USER v")
        .doesNotContainPattern("\\p{XDigit}{64}");
  }

  @Test
  @Tag("extended")
  void aReplicatedDatabaseDoesNotLendItsRights() throws IOException {
    Client a = cluster("").get(0);
    admin(
        a,
        "CREATE DATABASE r ENGINE = Replicated('/r', '1', 'a'); CREATE TABLE t ENGINE = Memory AS SELECT 1 AS k; CREATE USER u IDENTIFIED BY 'hunter2';"
            + " GRANT ALL ON r.* TO u; GRANT SELECT ON t TO u; GRANT CREATE DATABASE ON e.* TO u; CREATE POLICY p ON t USING 0 TO u");
    a.sql("CREATE TABLE r.own (k UInt8) ENGINE = ReplicatedMergeTree ORDER BY k", USER);
    a.sql(
        "CREATE MATERIALIZED VIEW r.w ENGINE = ReplicatedMergeTree ORDER BY k AS SELECT k FROM r.own",
        USER);
    a.sql("INSERT INTO r.own VALUES (7)", USER);
    assertThat(a.sql("SELECT * FROM r.w", USER)).isEqualTo("7\n");
    refused(
        ErrorCode.ACCESS_DENIED,
        a,
        "CREATE TABLE r.copy ENGINE = MergeTree ORDER BY k AS SELECT k FROM t",
        USER);
    refused(
        ErrorCode.ACCESS_DENIED, a, "CREATE DATABASE e ENGINE = Replicated('/r', '1', 'b')", USER);
    admin(a, "CREATE DATABASE mine; GRANT ALL ON mine.* TO u");
    String create =
        "CREATE TABLE mine.t (k UInt8) ENGINE = ReplicatedMergeTree('%s', 'r') ORDER BY k";
    refused(ErrorCode.ACCESS_DENIED, a, create.formatted("/tables/vault/next_month"), USER);
    refused(
        ErrorCode.ACCESS_DENIED,
        a,
        "CREATE DATABASE e ENGINE = Replicated('/next', '1', 'b')",
        USER);
    a.sql(create.formatted("/tables/{database}/{table}"), USER);
  }

  private static HttpResponse<byte[]> get(Client client, String path, String... parameters) {
    return client.ask(path + "?" + String.join("&", parameters), null);
  }

  @Test
  @Tag("extended")
  void thePageAndTheMetricsNameOnlyWhatIsGranted() throws IOException {
    Client client = start("a", "users: {admin: {password: a, access_management: 1}}");
    admin(
        client,
        "CREATE TABLE hidden (k UInt8) ENGINE = MergeTree ORDER BY k; CREATE TABLE shown AS hidden");
    assertThat(Client.text(get(client, "metrics"))).contains("hidden");
    admin(client, "CREATE USER u IDENTIFIED BY 'hunter2'; GRANT SELECT ON shown TO u");
    assertThat(Client.text(get(client, "metrics")))
        .contains("ClickHouseMetrics_Query")
        .doesNotContain("hidden", "shown");
    for (String path : List.of("ui/status", "ui/tables", "ui/table", "metrics")) {
      NativeSql.refused(ErrorCode.ACCESS_DENIED, () -> Client.text(get(client, path, USER)));
    }
    admin(client, "GRANT SELECT ON system.* TO u");
    for (String path : List.of("ui/tables", "metrics")) {
      assertThat(Client.text(get(client, path, USER))).contains("shown").doesNotContain("hidden");
    }
    assertThat(get(client, "ui/table", USER[0], USER[1], "table=shown").statusCode())
        .isEqualTo(200);
    assertThat(get(client, "ui/table", USER[0], USER[1], "table=hidden").statusCode())
        .isEqualTo(403);
    assertThat(get(client, "ui/status", USER).statusCode()).isEqualTo(200);
  }

  @Test
  void theQueriesOfOthersAreKilledOnlyWithTheGrant() throws IOException {
    Client client = start("a", "users: {admin: {password: a, access_management: 1}}");
    admin(client, "CREATE USER u IDENTIFIED BY 'hunter2'");
    java.util.concurrent.CompletableFuture<Throwable> endless =
        java.util.concurrent.CompletableFuture.supplyAsync(
            () ->
                catchThrowable(
                    () ->
                        client.sql(
                            "SELECT count() FROM system.numbers WHERE sleep(0.05) = 1",
                            ADMIN[0],
                            ADMIN[1],
                            "query_id=q")));
    String kill = "KILL QUERY WHERE query_id = 'q'";
    while (client.sql(kill + " TEST", ADMIN).isEmpty()) {
      assertThat(endless).isNotDone();
    }
    assertThat(client.sql(kill, USER)).isEmpty();
    admin(client, "GRANT SELECT ON system.processes TO u");
    refused(ErrorCode.ACCESS_DENIED, client, kill, USER);
    admin(client, "GRANT KILL QUERY ON *.* TO u WITH REPLACE OPTION");
    assertThat(client.sql(kill, USER)).contains("admin");
    assertThat(endless.join()).hasMessageContaining("killed");
  }
}
