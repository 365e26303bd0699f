package io.coppice.server;

import static io.coppice.server.NativeSql.refused;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.ErrorCode;
import io.coppice.language.statement.TableName;
import io.coppice.language.type.PlainType;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.protocol.Endpoint;
import io.coppice.protocol.NativeClient;
import io.coppice.protocol.QueryPacket;
import io.coppice.protocol.RemoteInsert;
import io.coppice.protocol.RemoteResult;
import io.coppice.protocol.Revision;
import io.coppice.protocol.TableStatus;
import io.coppice.protocol.Timeouts;
import io.coppice.protocol.WireSettings;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The native port as Coppice's own client meets it. */
@Timeout(120)
class NativePortTest {
  private static final String ENDLESS = "SELECT count() FROM system.numbers";

  @TempDir Path directory;
  private final BufferAllocator allocator = new RootAllocator();
  private CoppiceServer server;

  private void start(String yaml) throws IOException {
    server = NativeSql.start(directory, yaml);
    server
        .engine()
        .createTable(
            "CREATE TABLE t (k UInt64, s String DEFAULT 'none', m UInt64 MATERIALIZED k + 1)"
                + " ENGINE = MergeTree ORDER BY k");
  }

  /** Fails too if memory of either side was not given back. */
  @AfterEach
  void stop() {
    server.close();
    allocator.close();
  }

  private Endpoint endpoint() {
    return Endpoint.of("127.0.0.1", NativeSql.port(server));
  }

  private NativeClient connect() throws IOException {
    return NativeClient.connect(endpoint(), Timeouts.DEFAULT, allocator);
  }

  private NativeClient connect(String user, String password) throws IOException {
    return NativeClient.connect(
        new Endpoint("127.0.0.1", NativeSql.port(server), "", user, password, Optional.empty()),
        Timeouts.DEFAULT,
        allocator);
  }

  private String ask(NativeClient client, QueryPacket query) throws IOException {
    return NativeSql.text(client.query(query), allocator);
  }

  private String ask(String sql) throws IOException {
    try (NativeClient client = connect()) {
      return ask(client, QueryPacket.of(sql));
    }
  }

  private static QueryPacket with(String sql, String setting, String value) {
    return QueryPacket.of(sql).withSettings(WireSettings.of(Map.of(setting, value)));
  }

  private void awaitRunning(String id, int count) {
    Client http = new Client(server.addresses().get(0));
    Shard.eventually(
        () ->
            assertThat(
                    http.sql("SELECT count() FROM system.processes WHERE query_id = '" + id + "'"))
                .isEqualTo(count + "\n"));
  }

  @Test
  @Tag("extended")
  void everyRevisionInsertsAndSelectsWithAndWithoutCompression() throws IOException {
    start("");
    for (int revision = Revision.OLDEST; revision <= Revision.CURRENT; revision++) {
      try (NativeClient client =
              NativeClient.connect(endpoint(), Timeouts.DEFAULT, revision, allocator);
          VectorSchemaRoot block = NativeSql.block(client, "SELECT " + revision + " AS k")) {
        client.ping();
        assertThat(client.tablesStatus(List.of(TableName.of("t"), TableName.of("absent"))))
            .isEqualTo(Map.of(TableName.of("t"), TableStatus.PLAIN));
        try (RemoteInsert insert =
            client.insert(
                with("INSERT INTO t (k) VALUES", "async_insert", "0")
                    .withCompression(revision % 2 == 0))) {
          assertThat(insert.header().getFields())
              .containsExactly(ArrowMapping.field("k", PlainType.UINT64));
          insert.write(block);
          insert.write(block);
          insert.finish();
        }
        QueryPacket query =
            QueryPacket.of(
                "SELECT count(), any(s), max(m) - k FROM t WHERE k = " + revision + " GROUP BY k");
        assertThat(ask(client, query.withCompression(revision % 2 == 1))).isEqualTo("2\tnone\t1\n");
      }
    }
  }

  @Test
  void aClientWithoutLowCardinalityGetsAndSendsPlainColumns() throws IOException {
    start("");
    ask(
        "CREATE TABLE low (s LowCardinality(String), a Array(LowCardinality(Nullable(String)))) ORDER BY s");
    String setting = "low_cardinality_allow_in_native_format";
    try (NativeClient client = connect();
        VectorSchemaRoot block =
            NativeSql.block(client, "SELECT 'x' AS s, ['y', NULL] AS a FROM numbers(3)")) {
      try (RemoteInsert insert = client.insert(with("INSERT INTO low VALUES", setting, "0"))) {
        assertThat(insert.header()).isEqualTo(block.getSchema());
        insert.write(block);
        insert.finish();
      }
      try (VectorSchemaRoot read =
          NativeSql.block(client, "SELECT * FROM low SETTINGS " + setting + " = 0")) {
        assertThat(read.getSchema()).isEqualTo(block.getSchema());
        assertThat(read.contentToTSVString()).isEqualTo(block.contentToTSVString());
      }
    }
  }

  @Test
  void theQueryLogHasTheCommentOfAStatement() throws IOException {
    start("");
    ask("SELECT 1 SETTINGS log_comment = 'native', log_queries_min_type = 'QUERY_START'");
    Client http = new Client(server.addresses().get(0));
    http.sql("SELECT 2 SETTINGS log_comment = 'http'");
    Shard.eventually(
        () ->
            assertThat(
                    http.sql(
                        "SELECT log_comment, type FROM system.query_log WHERE log_comment != '' ORDER BY ALL"))
                .isEqualTo("http\tQueryFinish\nnative\tQueryStart\nnative\tQueryFinish\n"));
    assertThat(ask("SELECT max(client_version_major) FROM system.processes")).startsWith("26");
    assertThat(ask("SELECT max(client_version_patch), min(port) > 0 FROM system.processes"))
        .isEqualTo("2\t1\n");
  }

  @Test
  void settingsOfAPacketLastOneStatementAndThoseOfSetStay() throws IOException {
    start("");
    try (NativeClient client = connect()) {
      String zone = "SELECT timezone(), currentDatabase()";
      assertThat(ask(client, with(zone, "session_timezone", "Asia/Tokyo")))
          .startsWith("Asia/Tokyo");
      assertThat(ask(client, with(zone, "of_a_newer_client", "1"))).isEqualTo("UTC\tdefault\n");
      client.execute(QueryPacket.of("SET session_timezone = 'Europe/Berlin'"));
      client.execute(QueryPacket.of("USE system"));
      assertThat(ask(client, QueryPacket.of(zone))).isEqualTo("Europe/Berlin\tsystem\n");
      WireSettings important = new WireSettings(Map.of("unheard_of", "1"), Set.of("unheard_of"));
      refused(
          ErrorCode.UNKNOWN_SETTING,
          () -> client.execute(QueryPacket.of(zone).withSettings(important)));
    }
  }

  @Test
  void parametersExternalTablesInlineRowsAndProgress() throws IOException {
    start("");
    ask("INSERT INTO t VALUES (1, 'it''s'), (2, 'b'), (7, 'it''s')");
    try (NativeClient client = connect();
        VectorSchemaRoot table = NativeSql.block(client, "SELECT number FROM numbers(3)")) {
      QueryPacket query =
          QueryPacket.of(
                  "SELECT k, (SELECT count() FROM given) FROM t WHERE k IN given AND s = {s:String}"
                      + " INTO OUTFILE 'of the client' FORMAT Pretty")
              .withParameters(Map.of("s", "it's"));
      assertThat(
              NativeSql.text(
                  client.query(query, Map.of("given", List.of(table, table))), allocator))
          .isEqualTo("1\t6\n");
      assertThat(
              ask(
                  client,
                  QueryPacket.of("SELECT NULL, [], [NULL], map(), tuple() FROM numbers(2)")))
          .isEqualTo("\\N\t[]\t[NULL]\t{}\t()\n".repeat(2));
      RemoteResult sum = client.query(QueryPacket.of("SELECT sum(number) FROM numbers(300000)"));
      NativeSql.text(sum, allocator);
      assertThat(sum.progress().readRows()).isEqualTo(300_000);
      refused(ErrorCode.UNKNOWN_TABLE, () -> client.execute(QueryPacket.of("SELECT * FROM given")));
    }
    refused(ErrorCode.DATABASE_ACCESS_DENIED, () -> ask("SELECT * FROM file('x.csv')"));
  }

  @Test
  void usersAndTheLimitOnStatementsAreThoseOfHttp() throws IOException {
    start(
        """
        max_concurrent_queries: 1
        users: {default: {password: ''}, reader: {password: sesame, profile: reading}}
        profiles: {reading: {readonly: 1}}
        """);
    refused(ErrorCode.AUTHENTICATION_FAILED, () -> connect("reader", "wrong").close());
    try (NativeClient reader = connect("reader", "sesame")) {
      assertThat(ask(reader, QueryPacket.of("SELECT currentUser()"))).isEqualTo("reader\n");
      refused(ErrorCode.READONLY, () -> reader.insert(QueryPacket.of("INSERT INTO t VALUES")));
    }
    try (NativeClient reader = connect("reader", "sesame")) {
      refused(ErrorCode.READONLY, () -> reader.execute(with("DROP TABLE t", "readonly", "0")));
    }
    Client http = new Client(server.addresses().get(0));
    try (NativeClient client = connect();
        RemoteResult endless = client.query(QueryPacket.of(ENDLESS).withQueryId("endless"))) {
      endless.schema();
      refused(ErrorCode.TOO_MANY_SIMULTANEOUS_QUERIES, () -> http.sql("SELECT 1"));
      refused(ErrorCode.TOO_MANY_SIMULTANEOUS_QUERIES, () -> ask("SELECT 1"));
      http.sql("KILL QUERY WHERE query_id = 'endless'");
      refused(ErrorCode.QUERY_WAS_CANCELLED, endless::next);
    }
  }

  @Test
  @Tag("extended")
  void aCancelPacketAndAClientThatGoesAwayBothEndTheQuery() throws IOException {
    start("");
    try (NativeClient client = connect()) {
      for (String sql : List.of(ENDLESS, "SELECT number FROM system.numbers")) {
        try (RemoteResult endless = client.query(QueryPacket.of(sql).withQueryId("q"))) {
          endless.schema();
          awaitRunning("q", 1);
        }
        awaitRunning("q", 0);
      }
      try (RemoteResult endless = client.query(QueryPacket.of(ENDLESS).withQueryId("q"))) {
        endless.schema();
        client.abort();
        awaitRunning("q", 0);
      }
    }
  }

  @Test
  void anInsertThatFailsOrIsCutLeavesNoRow() throws IOException {
    start("max_request_size: 2000000");
    try (NativeClient source = connect();
        VectorSchemaRoot good = NativeSql.block(source, "SELECT number AS k FROM numbers(8000)");
        VectorSchemaRoot bad = NativeSql.block(source, "SELECT 1 AS other")) {
      for (String async : List.of("0", "1")) {
        QueryPacket sql =
            with("INSERT INTO t (k) VALUES", "async_insert", async)
                .withQueryId("i")
                .withCompression(false);
        try (NativeClient client = connect();
            RemoteInsert insert = client.insert(sql)) {
          for (int i = 0; i < 10; i++) {
            insert.write(good);
          }
        }
        awaitRunning("i", 0);
        Map<ErrorCode, List<VectorSchemaRoot>> failing =
            Map.of(
                ErrorCode.NOT_FOUND_COLUMN_IN_BLOCK, List.of(good, bad, good, good),
                ErrorCode.TOO_MANY_BYTES, Collections.nCopies(400, good));
        failing.forEach(
            (code, blocks) ->
                refused(
                    code,
                    () -> {
                      try (NativeClient client = connect();
                          RemoteInsert insert = client.insert(sql)) {
                        for (VectorSchemaRoot block : blocks) {
                          insert.write(block);
                        }
                        insert.finish();
                      }
                    }));
      }
    }
    assertThat(ask("SELECT count() FROM t")).isEqualTo("0\n");
    refused(ErrorCode.ILLEGAL_COLUMN, () -> ask("INSERT INTO t (k, m) VALUES"));
  }

  @Test
  void aSenderCanDisableDeduplication() throws IOException {
    start("");
    ask("ALTER TABLE t MODIFY SETTING non_replicated_deduplication_window = 10");
    try (NativeClient client = connect()) {
      for (String mode : List.of("enable", "enable", "disable")) {
        client.execute(with("INSERT INTO t VALUES (1, 'a')", "deduplicate_insert", mode));
      }
    }
    assertThat(ask("SELECT count() FROM t")).isEqualTo("2\n");
  }

  @Test
  @Tag("extended")
  void tlsCarriesLargeBlocksAndChecksTheCertificate() throws Exception {
    Path store = directory.resolve("keys.p12");
    SSLContext trusting = Keys.make(store);
    start("tcp_port_secure: 0\ntls: {key_store: '" + store + "', password: secret}");
    URI secure = server.nativeAddresses().get(1);
    assertThat(secure.getScheme()).isEqualTo("tcps");
    BiFunction<String, SSLContext, Endpoint> at =
        (host, tls) -> new Endpoint(host, secure.getPort(), "", "default", "", Optional.of(tls));
    try (NativeClient client =
            NativeClient.connect(at.apply("127.0.0.1", trusting), Timeouts.DEFAULT, allocator);
        VectorSchemaRoot block =
            NativeSql.block(
                client,
                "SELECT number AS k, repeat(hex(cityHash64(k)), 40) AS s FROM numbers(8000)");
        RemoteInsert insert =
            client.insert(QueryPacket.of("INSERT INTO t VALUES").withCompression(false))) {
      insert.write(block);
      insert.finish();
      QueryPacket all = QueryPacket.of("SELECT * FROM t ORDER BY k").withCompression(false);
      assertThat(ask(client, all)).hasLineCount(8000).isEqualTo(ask(all.text()));
    }
    for (Endpoint wrong :
        List.of(at.apply("localhost", trusting), at.apply("127.0.0.1", SSLContext.getDefault()))) {
      assertThatThrownBy(() -> NativeClient.connect(wrong, Timeouts.DEFAULT, allocator))
          .isInstanceOf(SSLException.class);
    }
    assertThatThrownBy(
            () ->
                NativeClient.connect(
                    Endpoint.of("127.0.0.1", secure.getPort()), Timeouts.DEFAULT, allocator))
        .isInstanceOf(IOException.class);
  }

  @Test
  @Tag("extended")
  void aConnectionBeyondTheLimitWaitsForAnotherToEnd() throws IOException {
    start("max_connections: 1");
    try (NativeClient first = connect()) {
      assertThatThrownBy(
              () ->
                  NativeClient.connect(endpoint(), Timeouts.of(Duration.ofMillis(200)), allocator))
          .isInstanceOf(SocketTimeoutException.class);
      first.ping();
    }
    assertThat(ask("SELECT 1")).isEqualTo("1\n");
  }

  @Test
  void stoppingClosesIdleConnectionsAndCancelsWhatOutlastsTheGrace() throws IOException {
    start("shutdown_wait_unfinished: 0");
    try (NativeClient idle = connect();
        NativeClient busy = connect();
        NativeClient stalled = connect();
        RemoteResult endless = busy.query(QueryPacket.of(ENDLESS));
        RemoteResult unread = stalled.query(QueryPacket.of("SELECT * FROM system.numbers"))) {
      endless.schema();
      unread.schema();
      server.close();
      refused(ErrorCode.QUERY_WAS_CANCELLED, endless::next);
      assertThat(idle.reusable()).isFalse();
      assertThatThrownBy(this::connect).isInstanceOf(IOException.class);
    }
  }

  @Test
  void anHttpClientIsToldWhichPortThisIs() throws IOException {
    start("");
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), NativeSql.port(server))) {
      socket.getOutputStream().write("GET / HTTP/1.1\r\n\r\n".getBytes(StandardCharsets.UTF_8));
      assertThat(socket.getInputStream()).asString(StandardCharsets.UTF_8).contains("http_port");
    }
  }
}
