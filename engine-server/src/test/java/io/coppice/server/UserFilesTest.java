package io.coppice.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.access.SourceLimits;
import io.coppice.fixtures.peer.FileServer;
import io.coppice.protocol.Endpoint;
import io.coppice.protocol.NativeClient;
import io.coppice.protocol.QueryPacket;
import io.coppice.protocol.RemoteInsert;
import io.coppice.protocol.Timeouts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.types.pojo.Field;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** The files, URLs and buckets that the clients of a server reach, by every route. */
@Timeout(300)
class UserFilesTest {
  @TempDir Path directory;
  private Path files;
  private FileServer web;

  @BeforeEach
  void serve() throws IOException {
    files = Files.createDirectories(directory.resolve("files/bucket")).getParent();
    Files.writeString(files.resolve("bucket/a.csv"), "1\n");
    Files.writeString(directory.resolve("secret.csv"), "2\n");
    web = new FileServer(files);
  }

  @AfterEach
  void stop() {
    web.close();
  }

  private static void refused(ErrorCode code, Client client, String sql, String... parameters) {
    assertThatThrownBy(() -> client.sql(sql, parameters), sql)
        .isInstanceOfSatisfying(
            EngineException.class,
            e -> assertThat(e.code()).as(sql + ": " + e.getMessage()).isEqualTo(code));
  }

  private List<String> sources() {
    String url = web.url("bucket/a.csv");
    return List.of("file('bucket/a.csv')", "url('" + url + "')", "s3('" + url + "')");
  }

  @Test
  void nothingIsAllowedUntilTheConfigurationSaysSo() throws IOException {
    String backups =
        "s3: {kept: {endpoint: '%s', access_key_id: key, secret_access_key: hush"
            .formatted(web.url("bucket/"));
    try (CoppiceServer server = NativeSql.start(directory, backups + "}}")) {
      Client client = new Client(server.addresses().get(0));
      refused(ErrorCode.DATABASE_ACCESS_DENIED, client, "SELECT * FROM " + sources().get(0));
      refused(
          ErrorCode.DATABASE_ACCESS_DENIED, client, "INSERT INTO FUNCTION file('b.csv') SELECT 1");
      refused(ErrorCode.UNACCEPTABLE_URL, client, "SELECT * FROM " + sources().get(1));
      refused(ErrorCode.UNACCEPTABLE_URL, client, "SELECT * FROM " + sources().get(2));
      assertThat(web.takeRequests()).isEmpty();
    }
    List<String> signatures = new CopyOnWriteArrayList<>();
    web.answerWith(
        exchange ->
            !signatures.add(
                String.valueOf(exchange.getRequestHeaders().getFirst("Authorization"))));
    String host = "\nremote_url_allow_hosts: {host: '" + web.authority() + "'}";
    try (CoppiceServer server = NativeSql.start(directory, backups + "}}" + host)) {
      assertThat(new Client(server.addresses().get(0)).sql("SELECT * FROM " + sources().get(2)))
          .isEqualTo("1\n");
      assertThat(signatures).as("the keys of backups are not lent").containsOnly("null");
    }
    signatures.clear();
    try (CoppiceServer server =
        NativeSql.start(
            directory,
            backups.replace("bucket/", "bucket/lake/") + ", allow_table_function: true}}")) {
      Client client = new Client(server.addresses().get(0));
      Files.writeString(
          Files.createDirectories(files.resolve("bucket/lake")).resolve("b.csv"), "3\n");
      assertThat(client.sql("SELECT * FROM s3('" + web.url("bucket/lake/**") + "')"))
          .isEqualTo("3\n");
      assertThat(signatures).isNotEmpty().allMatch(header -> header.contains("Credential=key/"));
      for (String key : List.of("a.csv", "lake*", "lake", "{lake/b,a}.csv")) {
        refused(
            ErrorCode.UNACCEPTABLE_URL,
            client,
            "SELECT * FROM s3('" + web.url("bucket/" + key) + "', CSV)");
      }
      for (String key : List.of("lake/../a.csv", "lake/%2e%2E/a.csv", "lake/.{.,x}/a.csv")) {
        refused(
            ErrorCode.BAD_ARGUMENTS,
            client,
            "SELECT * FROM s3('" + web.url("bucket/" + key) + "')");
      }
    }
    NativeSql.refused(
        ErrorCode.INVALID_CONFIG_PARAMETER,
        () -> NativeSql.start(directory, "user_files_path: " + directory));
  }

  @Test
  @Tag("extended")
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "symbolic links need a privilege there")
  void noPathLeadsOutOfTheUsersFiles() throws IOException {
    Path links = Files.createDirectories(files.resolve("links"));
    Files.createSymbolicLink(links.resolve("out"), directory);
    Files.createSymbolicLink(links.resolve("secret.csv"), directory.resolve("secret.csv"));
    Files.createSymbolicLink(links.resolve("broken.csv"), directory.resolve("new.csv"));
    Files.createSymbolicLink(links.resolve("inside.csv"), files.resolve("bucket/a.csv"));
    try (OneHostCluster cluster = new OneHostCluster(directory, web)) {
      Client client = cluster.client();
      for (String path :
          List.of("bucket/a.csv", files + "/b*/../bucket/?.csv", "links/inside.csv")) {
        assertThat(client.sql("SELECT * FROM file('" + path + "')")).isEqualTo("1\n");
      }
      List<String> names =
          List.of(
              "../secret.csv",
              "../none.csv",
              directory + "/secret.csv",
              directory + "/files2/a.csv",
              "links/secret.csv",
              "links/broken.csv",
              "links/out/secret.csv",
              "links/out/new/a.csv");
      for (String path : names) {
        for (String source :
            List.of(
                "'%s'",
                "file('%s', One)", "file('%s', ParquetMetadata)", "file('%s', LineAsString)")) {
          refused(
              ErrorCode.DATABASE_ACCESS_DENIED, client, "SELECT * FROM " + source.formatted(path));
        }
        refused(ErrorCode.DATABASE_ACCESS_DENIED, client, "SELECT * FROM file('" + path + "')");
        refused(
            ErrorCode.DATABASE_ACCESS_DENIED,
            client,
            "INSERT INTO FUNCTION file('" + path + "') SELECT 9");
      }
      for (String path :
          List.of(
              "../*.csv",
              "b*/../../secret.csv",
              "{bucket/a,../secret}.csv",
              "**/*.csv",
              "links/s*",
              "links",
              "/*")) {
        refused(
            ErrorCode.DATABASE_ACCESS_DENIED, client, "SELECT * FROM file('" + path + "', CSV)");
      }
      refused(
          ErrorCode.DATABASE_ACCESS_DENIED,
          client,
          "INSERT INTO FUNCTION file('links/{_partition_id}/new.csv') PARTITION BY 'out' SELECT 9");
      refused(
          ErrorCode.DATABASE_ACCESS_DENIED, client, "SELECT 1 INTO OUTFILE '" + files + "/b.csv'");
      assertThat(directory.resolve("secret.csv")).hasContent("2");
      assertThat(directory.resolve("new.csv")).doesNotExist();
    }
  }

  /** A materialized view runs without its author's session, and reads the view of that moment. */
  @Test
  @Tag("extended")
  void theLimitsHoldOnEveryRoute() throws IOException {
    try (FileServer other = new FileServer(files);
        OneHostCluster cluster = new OneHostCluster(directory, web)) {
      Client client = cluster.client();
      client.sql("CREATE TABLE t (k Int64) ENGINE = MergeTree ORDER BY k");
      client.sql("CREATE TABLE far AS t ENGINE = Distributed(c, default, t)");
      client.sql("CREATE VIEW inner AS SELECT c1 FROM file('bucket/a.csv')");
      client.sql(
          "CREATE MATERIALIZED VIEW fed ENGINE = Memory AS SELECT k FROM t WHERE k IN (SELECT c1"
              + " FROM inner)");
      client.sql("INSERT INTO t VALUES (1), (2)");
      assertThat(client.sql("SELECT * FROM fed")).isEqualTo("1\n");
      Map<String, String> forbidden =
          Map.of(
              "file('" + directory + "/secret.csv')", "user_files_path",
              "url('" + other.url("bucket/a.csv") + "')", "remote_url_allow_hosts",
              "s3('" + other.url("bucket/a.csv") + "')", "remote_url_allow_hosts");
      forbidden.forEach(
          (source, words) -> {
            for (String route :
                List.of(
                    "DESCRIBE $",
                    "SELECT * FROM cluster(c, $)",
                    "SELECT * FROM cluster(c, $) SETTINGS prefer_localhost_replica = 0",
                    "SELECT * FROM far WHERE k IN (SELECT * FROM $) SETTINGS"
                        + " prefer_localhost_replica = 0",
                    "CREATE VIEW v SQL SECURITY NONE AS SELECT * FROM $",
                    "CREATE TABLE u ON CLUSTER c ENGINE = Memory AS SELECT * FROM $",
                    "ALTER TABLE t DELETE WHERE k IN (SELECT * FROM $) SETTINGS mutations_sync = 2",
                    "ALTER TABLE t ON CLUSTER c DELETE WHERE k IN (SELECT * FROM $) SETTINGS"
                        + " mutations_sync = 2")) {
              assertThatThrownBy(
                      () -> client.sql(route.replace("$", source), "wait_end_of_query=1"), route)
                  .hasMessageContaining(words);
            }
          });
      SourceLimits limits = cluster.engine().access().sourceLimits().orElseThrow();
      for (String source : sources()) {
        client.sql("CREATE OR REPLACE VIEW inner AS SELECT c1 FROM " + source);
        cluster.engine().access().limitSources(SourceLimits.NONE);
        for (String sql : List.of("SELECT * FROM inner", "INSERT INTO t VALUES (1)")) {
          assertThatThrownBy(() -> client.sql(sql)).hasMessageContaining("clients ");
        }
        cluster.engine().access().limitSources(limits);
      }
      assertThat(client.sql("SELECT count() FROM t")).isEqualTo("2\n");
      for (String source : sources()) {
        client.sql(
            "CREATE OR REPLACE DICTIONARY d (c1 UInt64) PRIMARY KEY c1 SOURCE(CLICKHOUSE(QUERY"
                + " $$SELECT * FROM "
                + source
                + "$$)) LAYOUT(HASHED()) LIFETIME(0)");
        refused(ErrorCode.DATABASE_ACCESS_DENIED, client, "SELECT dictHas('d', 1)");
      }
      web.answerWith(
          exchange -> {
            exchange.getResponseHeaders().set("Location", other.url("bucket/a.csv"));
            exchange.sendResponseHeaders(307, -1);
            return true;
          });
      refused(
          ErrorCode.UNACCEPTABLE_URL,
          client,
          "SELECT * FROM " + sources().get(1),
          "max_http_get_redirects=5");
      refused(ErrorCode.S3_ERROR, client, "SELECT * FROM " + sources().get(2));
      assertThat(other.takeRequests()).isEmpty();
    }
  }

  @Test
  void aViewOverFilesOutlastsARestartAndFollowsAReload() throws IOException {
    try (CoppiceServer server = NativeSql.start(directory, "user_files_path: " + files)) {
      Client client = new Client(server.addresses().get(0));
      client.sql("CREATE TABLE t (k Int64) ENGINE = Null");
      client.sql("CREATE VIEW v AS SELECT * FROM file('bucket/a.csv')");
      client.sql(
          "CREATE MATERIALIZED VIEW fed ENGINE = Memory AS SELECT k FROM t JOIN"
              + " file('bucket/a.csv') AS f ON k = c1");
    }
    try (CoppiceServer server = NativeSql.start(directory, "user_files_path: " + files)) {
      Client client = new Client(server.addresses().get(0));
      client.sql("INSERT INTO t VALUES (1), (2)");
      assertThat(client.sql("SELECT * FROM fed UNION ALL SELECT * FROM v")).isEqualTo("1\n1\n");
      server.follow(
          () ->
              ServerConfig.NONE
                  .with("path", directory.resolve("data"))
                  .with("durability", "fast")
                  .with("http_port", 0)
                  .with("tcp_port", 0));
      client.sql("SYSTEM RELOAD CONFIG");
      refused(ErrorCode.DATABASE_ACCESS_DENIED, client, "SELECT * FROM v");
    }
  }

  @Test
  @Tag("extended")
  void eachSourceNeedsItsGrantAlsoOfAUserWhoReadsAllTables() throws IOException {
    try (OneHostCluster cluster = new OneHostCluster(directory, web)) {
      Client client = cluster.client();
      cluster.admin(
          "CREATE TABLE t ENGINE = MergeTree ORDER BY k AS SELECT 1 AS k",
          "CREATE TABLE far AS t ENGINE = Distributed(c, default, t)",
          "CREATE USER ann",
          "GRANT SELECT, INSERT, REMOTE, CLUSTER, CREATE, ALTER, DROP ON *.* TO ann");
      for (String source : sources()) {
        String grant = source.substring(0, source.indexOf('(')).toUpperCase(Locale.ROOT);
        client.sql("CREATE OR REPLACE VIEW own AS SELECT * FROM " + source);
        client.sql(
            "CREATE OR REPLACE VIEW lent DEFINER = default SQL SECURITY DEFINER AS SELECT * FROM "
                + source);
        client.sql(
            "CREATE OR REPLACE FUNCTION first AS () -> (SELECT min(c1) FROM " + source + ")");
        for (String route :
            List.of(
                "SELECT * FROM $",
                "DESCRIBE $",
                "INSERT INTO FUNCTION $ SELECT 1",
                "SELECT * FROM own",
                "CREATE VIEW unchecked AS SELECT * FROM $ WHERE c1 > {least:Int8}",
                "SELECT * FROM cluster(c, $)",
                "SELECT * FROM cluster(c, cluster(c, $))",
                "SELECT * FROM cluster(c, view(SELECT * FROM $))",
                "SELECT * FROM far WHERE k IN (SELECT * FROM $)",
                "SELECT * FROM far WHERE k = first()",
                "SELECT * FROM far JOIN $ AS f ON k = c1",
                "SELECT * FROM far SETTINGS additional_table_filters = {'t': 'k IN (SELECT * FROM"
                    + " @)'}",
                "CREATE VIEW v ON CLUSTER c AS SELECT * FROM $",
                "CREATE TABLE u ON CLUSTER c ENGINE = Memory AS SELECT * FROM $",
                "ALTER TABLE t ON CLUSTER c DELETE WHERE k IN (SELECT * FROM $)")) {
          String sql = route.replace("$", source).replace("@", source.replace("'", "''"));
          refused(ErrorCode.ACCESS_DENIED, client, sql, "user=ann");
          refused(ErrorCode.ACCESS_DENIED, client, sql, "user=ann", "prefer_localhost_replica=0");
        }
        assertThat(client.sql("SELECT * FROM lent", "user=ann", "readonly=1")).isEqualTo("1\n");
        cluster.admin("GRANT " + grant + " ON *.* TO ann");
        assertThat(client.sql("SELECT * FROM cluster(c, " + source + ")", "user=ann"))
            .isEqualTo("1\n");
        assertThat(client.sql("SELECT * FROM " + source, "user=ann", "readonly=2"))
            .isEqualTo("1\n");
        refused(ErrorCode.READONLY, client, "SELECT * FROM " + source, "user=ann", "readonly=1");
        refused(
            ErrorCode.READONLY,
            client,
            "INSERT INTO FUNCTION " + source + " SELECT 1",
            "user=ann",
            "readonly=2");
      }
    }
  }

  @Test
  @Tag("extended")
  void noKeyShowsInADefinitionAnErrorOrASystemTable() throws IOException {
    String url = web.url("bucket/a.csv");
    try (OneHostCluster cluster = new OneHostCluster(directory, web)) {
      Client client = cluster.client();
      List<String> calls =
          List.of(
              "s3('$', 'key', 'hush')",
              "s3('$', 'key', 'hush', 'hush', CSV)",
              "s3('$', 'key', concat('hush', '!'), 'CSV', 'c1 Int8')",
              "s3('$', CSV, access_key_id = 'key', secret_access_key = 'hush', session_token ="
                  + " 'hush')",
              "url('$?sig=hush', CSV)",
              "url(concat('$', '?sig=hush'), headers('Authorization' = 'hush'))",
              "url('" + url.replace("//", "//ann:hush@") + "')");
      for (int i = 0; i < calls.size(); i++) {
        String call = calls.get(i).replace("$", url);
        client.sql(
            "CREATE VIEW v" + i + " ON CLUSTER c AS SELECT (SELECT max(c1) FROM " + call + ")");
        for (String sql :
            List.of(
                "SHOW CREATE v" + i,
                "SELECT * FROM v" + i + " FORMAT TSVWithNames",
                "EXPLAIN SYNTAX SELECT * FROM " + call,
                "EXPLAIN SELECT * FROM cluster(c, " + call + ")",
                "EXPLAIN ANALYZE SELECT * FROM " + call)) {
          assertThat(client.sql(sql, "prefer_localhost_replica=0")).as(sql).doesNotContain("hush");
        }
        for (String wrong :
            List.of(
                "* FROM " + call.replace("a.csv", "none.csv"),
                "none FROM " + call,
                "* FROM " + call.replace("127.0.0.1", "["),
                "* FROM cluster(c, " + call.replace("a.csv", "none.csv") + ")")) {
          assertThatThrownBy(() -> client.sql("SELECT " + wrong)).hasMessageNotContaining("hush");
        }
      }
      client.sql("SYSTEM FLUSH LOGS");
      for (String table :
          List.of("query_log", "tables", "columns", "errors", "distributed_ddl_queue")) {
        assertThat(client.sql("SELECT * FROM system." + table)).as(table).doesNotContain("hush");
      }
    }
  }

  @Test
  @Tag("extended")
  void killEndsAStalledRead() throws Exception {
    try (OneHostCluster cluster = new OneHostCluster(directory, web)) {
      Client client = cluster.client();
      for (String source : sources().subList(1, 3)) {
        web.answerWith(
            exchange -> {
              if (!exchange.getRequestMethod().equals("GET")) {
                return false;
              }
              client.sql("KILL QUERY WHERE query_id = 'stalled' ASYNC");
              return web.stall();
            });
        refused(
            ErrorCode.QUERY_WAS_CANCELLED,
            client,
            "SELECT * FROM " + source,
            "query_id=stalled",
            "http_receive_timeout=200",
            "s3_request_timeout_ms=0");
      }
    }
  }

  @Test
  @Tag("extended")
  void inputTakesTheRowsOfHttpAndOfNativeBlocks() throws IOException {
    try (OneHostCluster cluster = new OneHostCluster(directory, web);
        BufferAllocator allocator = new RootAllocator();
        NativeClient client =
            NativeClient.connect(
                Endpoint.of("127.0.0.1", cluster.port), Timeouts.DEFAULT, allocator)) {
      Client http = cluster.client();
      http.sql("CREATE TABLE t (a Int32) ENGINE = MergeTree ORDER BY a");
      String insert = "INSERT INTO t SELECT x * 2 FROM input('x Int8') ";
      http.sql(insert + "FORMAT Values (4)");
      Client.text(
          http.ask("?query=" + insert + "FORMAT CSV", "1\n".repeat(200_000).getBytes(UTF_8)));
      http.sql(
          insert + "WHERE x > {least:Int8} FORMAT JSONEachRow\n{\"x\": 5}\n{\"x\": 1}",
          "param_least=2");
      try (VectorSchemaRoot block =
          NativeSql.block(client, "SELECT toInt8(number + 20) AS x FROM numbers(2)")) {
        for (String sql :
            List.of(
                insert + "FORMAT Native",
                insert + "LIMIT 1",
                "INSERT INTO FUNCTION file('{_partition_id}.csv', CSV, 'x Int8') PARTITION BY x"
                    + " VALUES")) {
          try (RemoteInsert sending = client.insert(QueryPacket.of(sql))) {
            assertThat(sending.header().getFields())
                .extracting(Field::getName)
                .containsExactly("x");
            sending.write(block);
            sending.write(block);
            sending.finish();
          }
        }
      }
      assertThat(http.sql("SELECT a, count() FROM t GROUP BY a ORDER BY a FORMAT Values"))
          .isEqualTo("(2,200000),(8,1),(10,1),(40,3),(42,2)");
      assertThat(files.resolve("21.csv")).hasContent("21\n21");
    }
  }
}
