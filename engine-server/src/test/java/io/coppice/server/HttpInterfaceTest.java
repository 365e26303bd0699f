package io.coppice.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.coordination.zookeeper.EmbeddedZooKeeper;
import io.coppice.engine.Event;
import io.coppice.fixtures.Sweep;
import io.coppice.parts.text.FileCompression;
import io.coppice.server.http.User;
import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import javax.net.SocketFactory;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A server as clients meet it, good ones and bad ones. */
@Timeout(180)
class HttpInterfaceTest {
  private static final long SEED = Seeds.seed();
  private static final String INSERT = "?query=INSERT INTO t FORMAT TSV";

  @TempDir Path directory;
  private CoppiceServer server;
  private Client client;

  private void start(String yaml) throws IOException {
    server =
        new CoppiceServer(
            ServerConfig.read(Files.writeString(directory.resolve("config.yaml"), yaml))
                .with("path", directory.resolve("data"))
                .with("http_port", 0));
    client = new Client(server.addresses().get(0));
    server
        .engine()
        .createTable("CREATE TABLE IF NOT EXISTS t (s String) ENGINE = MergeTree ORDER BY s");
  }

  /** Fails too if memory of the engine was not given back. */
  @AfterEach
  void stop() {
    server.close();
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  private static void refused(ErrorCode code, org.junit.jupiter.api.function.Executable call) {
    assertThatThrownBy(call::execute)
        .isInstanceOfSatisfying(
            EngineException.class, e -> assertThat(e.code()).as(e.getMessage()).isEqualTo(code));
  }

  /** An insert of four bytes of which two are sent. */
  private Socket halfAnInsert(String parameters) throws IOException {
    long before = server.engine().statistics().count(Event.INSERT_QUERY);
    Socket socket = new Socket(client.address().getHost(), client.address().getPort());
    socket
        .getOutputStream()
        .write(
            bytes(
                "POST /?query=INSERT+INTO+t+FORMAT+TSV"
                    + parameters
                    + " HTTP/1.1\r\nHost: x\r\nConnection: close\r\nContent-Length: 4\r\n\r\na\n"));
    Shard.eventually(
        () ->
            assertThat(server.engine().statistics().count(Event.INSERT_QUERY))
                .isGreaterThan(before));
    return socket;
  }

  /** Closing the writer threw the same exception again, which made it a logical error. */
  @Test
  void aClientThatLeavesAmidAnAnswerIsNoLogicalError() throws IOException {
    start("");
    try (Socket socket = new Socket(client.address().getHost(), client.address().getPort())) {
      socket
          .getOutputStream()
          .write(
              bytes(
                  "GET /?query_id=left&query=SELECT+repeat(toString(number),100)+FROM+numbers(60000)"
                      + " HTTP/1.1\r\n"
                      + "Host: x\r\n\r\n"));
      assertThat(socket.getInputStream().readNBytes(12)).isEqualTo(bytes("HTTP/1.1 200"));
    }
    String codes =
        "SELECT exception_code FROM system.query_log WHERE query_id = 'left' AND exception_code >"
            + " 0";
    Shard.eventually(
        () -> {
          client.sql("SYSTEM FLUSH LOGS");
          assertThat(client.sql(codes)).isNotEmpty();
        });
    // The server may also notice the hang-up between two writes, and cancel the query.
    assertThat(client.sql(codes)).isIn("210\n", "394\n");
  }

  @Test
  @Tag("extended")
  void statementsAndRowsAreInTheUrlTheBodyOrBoth() throws IOException {
    start("");
    assertThat(
            client
                .ask(INSERT, bytes("\n a\n\nb\n"))
                .headers()
                .firstValue("X-ClickHouse-Summary")
                .orElseThrow())
        .contains("\"written_rows\":\"4\"");
    client.sql("INSERT INTO t FORMAT TSV\n\n" + "€€\n".repeat(100_000)); // cut inside a character
    client.sql("('c;'), ('d')", "query=INSERT INTO t VALUES");
    assertThat(
            client.sql(
                "FROM t GROUP BY s ORDER BY s", "query=SELECT s, count()", "default_format=CSV"))
        .isEqualTo("\"\",3\n\" a\",1\n\"b\",1\n\"c;\",1\n\"d\",1\n\"€€\",100000\n");
    assertThat(
            Client.text(client.ask("?query=SELECT 1, 2 FORMAT CSV&format_csv_delimiter=;", null)))
        .isEqualTo("1;2\n");
    refused(ErrorCode.READONLY, () -> Client.text(client.ask("?query=DROP TABLE t", null)));
    refused(ErrorCode.SYNTAX_ERROR, () -> client.sql("DROP TABLE t; SELECT 1"));
    refused(ErrorCode.UNKNOWN_SETTING, () -> client.sql("SELECT 1", "nonsense=1"));
    refused(ErrorCode.UNKNOWN_DATABASE, () -> client.sql("SELECT 1", "database=nowhere"));
    String failed = "SELECT value FROM system.events WHERE event = 'FailedQuery'";
    long before = Long.parseLong(client.sql(failed).strip());
    refused(
        ErrorCode.ILLEGAL_DIVISION, () -> client.sql("SELECT intDiv(1, number) FROM numbers(1)"));
    assertThat(client.sql(failed)).isEqualTo((before + 1) + "\n");
    assertThat(Client.text(client.ask("ping", null))).isEqualTo("Ok.\n");
    assertThat(Client.text(client.ask("metrics", null)))
        .contains("\nClickHouseProfileEvents_InsertedRows 100007\n");
  }

  @Test
  void parametersAreValuesAndNeverText() throws IOException {
    start("");
    assertThat(client.sql("SELECT {m:Map(Int8, Map(String, Int8))}", "param_m={1:{}, 2 : {'}':3}}"))
        .isEqualTo("{1:{},2:{'}':3}}\n");
    assertThat(
            client.sql(
                "SELECT {s:String}, '{s:String}', {a: Array(String)}[1], {n:Nullable(Int8)},"
                    + " count() FROM {t:Identifier} FORMAT CSV",
                "param_s=') --\\t\\",
                "param_a=['x\\'']",
                "param_n=\\N",
                "param_t=t"))
        .isEqualTo("\"') --\t\\\",\"{s:String}\",\"x'\",\\N,0\n");
    client.sql("INSERT INTO {t:Identifier} FORMAT TSV\n{t:String}", "param_t=t");
    client.sql("INSERT INTO t VALUES ({t:String})", "param_t=t");
    assertThat(client.sql("SELECT s FROM t ORDER BY s")).isEqualTo("t\n{t:String}\n");
  }

  @Test
  @Tag("extended")
  void aBodyOfManyCompressedMembersIsStoredWholeAndATruncatedOneFails() throws IOException {
    start("");
    for (String way : List.of("gzip", "deflate", "zstd")) {
      ByteArrayOutputStream member = new ByteArrayOutputStream();
      try (OutputStream out = FileCompression.of(way, "").open(member, 0)) {
        out.write(bytes("a\n".repeat(5)));
      }
      ByteArrayOutputStream body = new ByteArrayOutputStream();
      for (int i = 0; i < 20_000; i++) {
        member.writeTo(body);
      }
      Client.text(client.ask(INSERT, body.toByteArray(), "Content-Encoding", way));
      byte[] cut = Arrays.copyOf(body.toByteArray(), member.size() + 3);
      refused(
          ErrorCode.CANNOT_READ_ALL_DATA,
          () -> Client.text(client.ask(INSERT, cut, "Content-Encoding", way)));
      assertThat(client.sql("SELECT count() FROM t")).as(way).isEqualTo("100000\n");
      client.sql("TRUNCATE TABLE t");
    }
  }

  @Test
  @Tag("extended")
  void aStatementLongerThanMaxQuerySizeIsRefusedByThatName() throws IOException {
    start("");
    String list =
        "SELECT count() FROM numbers(10) WHERE number IN (" + "12345,".repeat(60_000) + "1)";
    for (String statement :
        List.of(list, "INSERT INTO t " + list, "SELECT 1" + " + 1".repeat(70_000))) {
      assertThatThrownBy(() -> client.sql(statement))
          .hasMessageContaining("Code: 62.")
          .hasMessageContaining("longer than max_query_size, 262144 bytes");
    }
    assertThat(client.sql(list, "max_query_size=1000000")).isEqualTo("1\n");
    client.sql("INSERT INTO t VALUES " + "('a'),".repeat(99) + "('a')", "max_query_size=30");
    assertThat(client.sql("SELECT count() FROM t")).isEqualTo("100\n");
  }

  @Test
  void aReaderCannotLiftTheLimitsOfItsProfile() throws IOException {
    start(
        "profiles: {default: {readonly: 1, max_result_rows: 2, max_bytes_before_external_join:"
            + " 9}}");
    refused(ErrorCode.READONLY, () -> client.sql("SELECT 1", "max_result_rows=0"));
    refused(ErrorCode.READONLY, () -> client.sql("SELECT 1", "readonly=2", "max_result_rows=0"));
    refused(ErrorCode.READONLY, () -> client.sql("SET max_result_rows = 0", "session_id=1"));
    refused(ErrorCode.READONLY, () -> client.sql("SELECT 1 SETTINGS max_result_rows = 0.5"));
    assertThat(client.sql("SELECT 1", "max_result_rows=2", "enable_http_compression=1"))
        .isEqualTo("1\n");
  }

  @Test
  void secretsAreHiddenFromOtherUsers() throws IOException {
    start("");
    for (String statement :
        List.of(
            "CREATE TABLE m (x Int8) ENGINE = MySQL('host:3306', 'db', 't', 'me', 'it''s hunter2')",
            "SELECT encrypt /* it's */ ('aes-128-ecb', 'text', concat('hunter2', 'hunter2'))",
            "SELECT * FROM url('https://me:hunter2@host/file', 'CSV')",
            "CREATE TABLE k (x Int8) ENGINE = Kafka SETTINGS kafka_sasl_password = 'hunter2'")) {
      assertThatThrownBy(() -> client.sql(statement)).isInstanceOf(EngineException.class);
    }
    client.sql("SELECT 'unlogged' SETTINGS log_queries = 0");
    assertThat(client.sql("SELECT query, exception FROM system.query_log FORMAT TSVRaw"))
        .contains("MySQL('host:3306', '[HIDDEN]'", "'aes-128-ecb'", "me:[HIDDEN]@host", "Kafka")
        .doesNotContain("hunter2", "unlogged");
    assertThat(client.sql("SELECT * FROM system.errors")).doesNotContain("hunter2");
    assertThat(
            client.sql(
                "SELECT Settings FROM system.processes SETTINGS log_comment = 'ftp://a:hunter2@b'"))
        .contains("log_comment")
        .doesNotContain("hunter2");
    assertThat(
            client.sql("SELECT Settings FROM system.processes SETTINGS SQL_password = 'hunter2'"))
        .contains("SQL_password")
        .doesNotContain("hunter2");
    assertThat(
            client.sql("SELECT query FROM system.processes WHERE 1 OR 'a' = 'ftp://a:hunter2@b'"))
        .contains("[HIDDEN]")
        .doesNotContain("hunter2");
  }

  @Test
  void aConfigurationInXmlIsRefusedAsSuch() throws IOException {
    start("");
    assertThatThrownBy(
            () ->
                ServerConfig.read(
                    Files.writeString(directory.resolve("c.xml"), "<clickhouse>\n</clickhouse>\n")))
        .hasMessageContaining("c.xml is XML");
  }

  @Test
  @Tag("extended")
  void bodiesAreCompressedBothWaysAndBombsAreRefused() throws IOException {
    start("max_request_size: 3000000");
    for (String way : List.of("gzip", "zstd", "deflate", "identity")) {
      int framed = way.equals("identity") ? 1 : 0;
      IntFunction<String> copy =
          rows -> {
            byte[] body =
                client
                    .ask(
                        "?enable_http_compression=1&compress=" + framed,
                        bytes("SELECT '123456789' FROM numbers(" + rows + ")"),
                        "Accept-Encoding",
                        "br, " + way)
                    .body();
            assertThat(body.length).isLessThan(rows);
            return Client.text(
                client.ask(INSERT + "&decompress=" + framed, body, "Content-Encoding", way));
          };
      assertThat(copy.apply(200_000)).isEmpty();
      refused(ErrorCode.TOO_MANY_BYTES, () -> assertThat(copy.apply(310_000)).isEmpty());
    }
    assertThat(client.sql("SELECT count(), uniqExact(s) FROM t")).isEqualTo("800000\t1\n");
  }

  @Test
  @Tag("extended")
  void anAnswerThatFailsLateIsNotTakenForWhole() throws IOException {
    start("");
    String late = "SELECT number, intDiv(1, 900000 - number) FROM numbers(1000000)";
    assertThatThrownBy(() -> client.sql(late)).hasCauseInstanceOf(IOException.class);
    refused(ErrorCode.ILLEGAL_DIVISION, () -> client.sql(late, "wait_end_of_query=1"));
    assertThat(client.sql("SELECT * FROM numbers(500000)", "wait_end_of_query=1"))
        .isEqualTo(client.sql("SELECT * FROM numbers(500000)"))
        .endsWith("\n499999\n");
    refused(
        ErrorCode.TIMEOUT_EXCEEDED,
        () ->
            client.sql(
                "SELECT max(number % 7) FROM numbers(9000000000000000)",
                "max_execution_time=0.01"));
  }

  @Test
  @Tag("extended")
  void usersHavePasswordsProfilesAndSessionsOfTheirOwnAndNoFiles() throws IOException {
    start(
        """
        users:
          writer: {password: 0123}
          reader: {password_sha256_hex: %s, profile: reading}
        profiles:
          reading: {readonly: 1}
        """
            .formatted(User.hash("look")));
    String writer = "user=writer&password=0123";
    String reader = "user=reader&password=look";
    refused(ErrorCode.AUTHENTICATION_FAILED, () -> client.sql("SELECT 1"));
    refused(
        ErrorCode.AUTHENTICATION_FAILED, () -> client.sql("SELECT 1", "user=writer&password=123"));
    assertThat(
            Client.text(
                client.ask(
                    "",
                    bytes("SELECT currentUser()"),
                    "Authorization",
                    "Basic " + Base64.getEncoder().encodeToString(bytes("reader:look")))))
        .isEqualTo("reader\n");
    refused(ErrorCode.READONLY, () -> client.sql("TRUNCATE TABLE t", reader, "readonly=0"));
    try (Socket other = halfAnInsert("&" + writer)) {
      assertThat(client.sql("KILL QUERY WHERE 1 OR 1 TEST", reader)).isEmpty();
      assertThat(client.sql("KILL QUERY WHERE 1", writer, "readonly=1")).hasLineCount(1);
      other.getOutputStream().write(bytes("b\n"));
      assertThat(new String(other.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
          .contains("QUERY_WAS_CANCELLED");
      assertThat(client.sql("SELECT s FROM t", reader)).isEmpty();
    }
    refused(ErrorCode.READONLY, () -> client.sql("SET readonly = 0", reader));
    client.sql("SET readonly = 0", writer, "session_id=2");
    client.sql("SET readonly = 1", writer, "session_id=2");
    for (String change :
        List.of("TRUNCATE TABLE t", "SET readonly = 0", "OPTIMIZE TABLE t SETTINGS readonly = 0")) {
      refused(ErrorCode.READONLY, () -> client.sql(change, writer, "session_id=2"));
    }
    assertThat(client.sql("SELECT 1", writer, "session_id=2")).isEqualTo("1\n");
    refused(ErrorCode.READONLY, () -> client.sql("OPTIMIZE TABLE t SETTINGS readonly = 1", writer));
    client.sql("USE system", writer, "session_id=1");
    assertThat(client.sql("SELECT currentDatabase()", writer, "session_id=1"))
        .isEqualTo("system\n");
    refused(
        ErrorCode.SESSION_NOT_FOUND,
        () -> client.sql("SELECT 1", reader, "session_id=1", "session_check=1"));
    client.sql("SELECT 1", writer, "session_id=1", "close_session=1");
    refused(
        ErrorCode.SESSION_NOT_FOUND,
        () -> client.sql("SELECT 1", writer, "session_id=1", "session_check=1"));
    String file = "'" + directory.resolve("config.yaml") + "'";
    for (String statement :
        List.of(
            "SELECT * FROM file(%s, TSV)",
            "DESCRIBE file(%s, TSV)",
            "BACKUP TABLE t TO File(%s)",
            "RESTORE TABLE t FROM File(%s)",
            "SELECT 1 INTO OUTFILE %s",
            "INSERT INTO t FROM INFILE %s FORMAT TSV",
            "INSERT INTO FUNCTION file(%s, TSV) SELECT 1")) {
      refused(
          ErrorCode.DATABASE_ACCESS_DENIED, () -> client.sql(statement.formatted(file), writer));
    }
    refused(
        ErrorCode.UNKNOWN_ELEMENT_IN_CONFIG,
        () -> start("users: {a: {password: b, allow_databases: {database: d}}}"));
    refused(ErrorCode.INVALID_CONFIG_PARAMETER, () -> start("users: {a: {profile: default}}"));
    for (String blank : List.of("{password: }", "{password: ~}", "{password: null}", "{}")) {
      refused(ErrorCode.INVALID_CONFIG_PARAMETER, () -> start("users: {a: " + blank + "}"));
    }
  }

  @Test
  @Tag("extended")
  void anInsertThatIsCutLeavesNothingAndOneThatIsSlowOutlivesTheOrderToStop() throws IOException {
    start("max_concurrent_queries: 2\nshutdown_wait_unfinished: 170");
    try (Socket slow = halfAnInsert("&session_id=1")) {
      refused(ErrorCode.SESSION_IS_LOCKED, () -> client.sql("SELECT 1", "session_id=1"));
      try (Socket cut = halfAnInsert("")) {
        refused(ErrorCode.TOO_MANY_SIMULTANEOUS_QUERIES, () -> client.sql("SELECT 1"));
        assertThat(client.sql("SELECT count() FROM processes", "database=system")).isEqualTo("3\n");
        assertThat(client.sql("SHOW PROCESSLIST")).hasLineCount(3);
        assertThat(client.sql("KILL QUERY WHERE 1 TEST")).hasLineCount(2);
      }
      CompletableFuture<Void> stopped =
          CompletableFuture.runAsync(server::close, task -> new Thread(task).start());
      Shard.eventually(() -> assertThat(client.ask("ping", null).statusCode()).isEqualTo(503));
      refused(ErrorCode.ABORTED, () -> client.sql("SELECT 1"));
      slow.getOutputStream().write(bytes("b\n"));
      assertThat(slow.getInputStream().readAllBytes()).startsWith(bytes("HTTP/1.1 200"));
      stopped.join();
    }
    start("");
    assertThat(client.sql("SELECT s FROM t")).isEqualTo("a\nb\n");
  }

  @Test
  @Tag("slow")
  void aReplicaWithoutItsZooKeeperIsToldOf() throws IOException {
    try (EmbeddedZooKeeper zookeeper = EmbeddedZooKeeper.start(directory.resolve("zookeeper"))) {
      start(
          "zookeeper:\n  node:\n    - {host: 127.0.0.1, port: %s}\nmacros: {shard: 01, replica: a}\ninterserver_http_port: 0"
              .formatted(zookeeper.port()));
      client.sql(
          "CREATE TABLE r (x Int8) ENGINE = ReplicatedMergeTree('/{shard}', '{replica}') ORDER BY"
              + " x");
      assertThat(client.sql("SELECT replica_path FROM system.replicas"))
          .isEqualTo("/01/replicas/a\n");
      assertThat(client.ask("replicas_status", null).statusCode()).isEqualTo(200);
    }
    Shard.eventually(
        () ->
            assertThat(client.ask("replicas_status", null).body())
                .isEqualTo(bytes("default.r:\tis readonly.\n")));
  }

  @Tag("sweep")
  @Test
  @Tag("extended")
  void damagedRequestsAreAnsweredOrHungUpOn() throws IOException {
    start("");
    Random random = new Random(SEED);
    for (int i = 0; i < Seeds.count(Sweep.size(50, 1000)); i++) {
      byte[] request =
          bytes(
              "POST /?param_a=1&max_memory_usage=99999999&session_id=1&decompress=%s&query=SELECT+%%7Ba:Int8%%7D HTTP/1.1\r\nHost: x\r\nAuthorization: Basic ZGVmYXVsdDo=\r\nContent-Encoding: %s\r\nTransfer-Encoding: chunked\r\n\r\n6\r\nFROM t\r\n0\r\n\r\n"
                  .formatted(i % 7 / 6, i % 5 == 0 ? "gzip" : "identity"));
      request[random.nextInt(request.length)] = (byte) random.nextInt(i % 2 == 0 ? 128 : 256);
      assertThat(answer(client.address().getPort(), request))
          .as("request %d", i)
          .doesNotContain("LOGICAL_ERROR");
    }
    assertThat(client.sql("SELECT 1")).isEqualTo("1\n");
  }

  @Test
  void aQueryTellsOfItsProgressIsListedKilledAndLogged() throws IOException {
    start("query_log: {max_size_rows: 3}");
    String telling = "send_progress_in_http_headers=1&http_headers_progress_interval_ms=0";
    HttpResponse<byte[]> whole =
        client.ask("?" + telling, bytes("SELECT max(number) FROM numbers(300000)"));
    assertThat(whole.headers().allValues("X-ClickHouse-Progress")).hasSizeGreaterThan(3);
    assertThat(Client.text(whole)).isEqualTo("299999\n");
    try (Socket socket = new Socket(client.address().getHost(), client.address().getPort())) {
      socket
          .getOutputStream()
          .write(
              bytes(
                  "GET /?query=SELECT+max(number)+FROM+numbers(9000000000000000)&query_id=long&"
                      + telling
                      + "5 HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n"));
      BufferedReader answer =
          new BufferedReader(
              new InputStreamReader(socket.getInputStream(), StandardCharsets.UTF_8));
      assertThat(answer.readLine() + answer.readLine())
          .startsWith("HTTP/1.1 200 OKX-ClickHouse-Progress: {");
      assertThat(
              client.sql(
                  "SELECT user, address, read_rows > 0 FROM system.processes WHERE query_id ="
                      + " 'long'"))
          .isEqualTo("default\t::ffff:127.0.0.1\t1\n");
      refused(
          ErrorCode.QUERY_WITH_SAME_ID_IS_ALREADY_RUNNING,
          () -> client.sql("SELECT 1", "query_id=long"));
      assertThat(client.sql("KILL QUERY WHERE 1 SYNC"))
          .startsWith("finished\tlong\tdefault\tSELECT max")
          .hasLineCount(1);
      assertThat(answer.lines())
          .contains("X-ClickHouse-Exception-Code: 394")
          .doesNotContain("0"); // no last chunk
    }
    client.sql("INSERT INTO t VALUES ('secret')");
    assertThat(
            client
                .sql(
                    "SELECT type, exception_code, written_rows, query LIKE '%secret%' FROM"
                        + " system.query_log")
                .lines())
        .containsExactly(
            "ExceptionWhileProcessing\t394\t0\t0", "QueryFinish\t0\t0\t0", "QueryFinish\t0\t1\t0");
  }

  /** Regression: the rows before an error looked like the whole answer. */
  @Test
  void anAnswerOverHttp10IsWholeOrAnError() throws IOException {
    start("");
    String rows =
        "max_block_size=100&query=SELECT+repeat('x',997),throwIf(equals(number,%s))+FROM+numbers(3000)";
    String waiting = "wait_end_of_query=1&" + rows;
    assertThat(overHttp10(rows.formatted(-1))[1].length()).isEqualTo(3_000_000);
    assertThatThrownBy(() -> overHttp10(rows.formatted(2999))).isInstanceOf(SocketException.class);
    assertThat(overHttp10(waiting.formatted(-1))[0]).contains(" 200 ", "Content-Length: 3000000");
    assertThat(overHttp10(waiting.formatted(2999))[1]).startsWith("Code: 395");
  }

  /** Regression: it went into a temporary file, until the disk was full. */
  @Test
  void anEndlessAnswerOverHttp10IsStreamed() throws IOException {
    start("");
    assertThat(overHttp10("max_rows_to_read=100000000&query=SELECT+*+FROM+system.numbers")[1])
        .startsWith("0\n1\n");
  }

  /** Regression: the rows so far looked like the whole answer. */
  @ParameterizedTest
  @Tag("extended")
  @ValueSource(booleans = {false, true})
  void aServerThatStopsResetsAnAnswerOverHttp10(boolean secure) throws Exception {
    Path keys = directory.resolve("keys.p12");
    SocketFactory sockets =
        secure ? Keys.make(keys).getSocketFactory() : SocketFactory.getDefault();
    start(
        "shutdown_wait_unfinished: 0\n"
            + (secure ? "https_port: 0\ntls: {key_store: " + keys + ", password: secret}" : ""));
    int port = server.addresses().get(secure ? 1 : 0).getPort();
    try (Socket socket = sockets.createSocket(InetAddress.getLoopbackAddress(), port)) {
      socket
          .getOutputStream()
          .write(bytes("GET /?query=SELECT+*+FROM+system.numbers HTTP/1.0\r\n\r\n"));
      assertThat(socket.getInputStream().readNBytes(1000)).hasSize(1000);
      server.close();
      assertThatThrownBy(() -> socket.getInputStream().transferTo(OutputStream.nullOutputStream()))
          .hasMessageContaining("reset");
    }
  }

  @Test
  void systemTablesTellOfTheClientTheThreadsAndTheIdOfAStatement() throws IOException {
    start("");
    assertThat(
            client.sql(
                "SELECT port > 0, initial_port = port, quota_key, peak_threads_usage BETWEEN 1 AND length(thread_ids), ProfileEvents['SelectQuery'] FROM system.processes",
                "quota_key=mine"))
        .isEqualTo("1\t1\tmine\t1\t1\n");
    client.sql("INSERT INTO t (s) VALUES ('a')", "query_id=writes", "async_insert=0");
    client.sql(
        "INSERT INTO t (s) SETTINGS async_insert = 1, wait_for_async_insert = 0, async_insert_use_adaptive_busy_timeout = 0, async_insert_busy_timeout_ms = 600000 VALUES ('b')",
        "query_id=waits");
    assertThatThrownBy(() -> client.sql("SELECT throwIf(1)", "query_id=fails"))
        .hasMessageContaining("395");
    assertThat(client.sql("SELECT query_id FROM system.part_log")).isEqualTo("writes\n");
    assertThat(client.sql("SELECT entries.query_id FROM system.asynchronous_inserts"))
        .isEqualTo("['waits']\n");
    assertThat(client.sql("SELECT query_id FROM system.errors")).isEqualTo("fails\n");
  }

  @Test
  void rawBlobHasOnlyTheBytesOfStrings() throws IOException {
    start("");
    assertThat(client.sql("SELECT arrayJoin(['a\\t', NULL, 'b']) FORMAT RawBLOB"))
        .isEqualTo("a\tb");
    assertThatThrownBy(() -> client.sql("SELECT 'a', 'b' FORMAT RawBLOB"))
        .hasMessageContaining("one column");
  }

  /** The head and the body of an answer's first four megabytes. */
  private String[] overHttp10(String parameters) throws IOException {
    try (Socket socket = new Socket(client.address().getHost(), client.address().getPort())) {
      socket.getOutputStream().write(bytes("GET /?" + parameters + " HTTP/1.0\r\n\r\n"));
      return new String(socket.getInputStream().readNBytes(4 << 20), StandardCharsets.UTF_8)
          .split("\r\n\r\n", 2);
    }
  }

  @Test
  void theDefaultProfileStartsRefreshableViewsStopped() throws IOException {
    start("");
    client.sql(
        "CREATE MATERIALIZED VIEW v REFRESH AFTER 1 YEAR APPEND TO t EMPTY AS SELECT 'a' AS s");
    server.close();
    start("profiles: {default: {stop_refreshable_materialized_views_on_startup: true}}");
    assertThat(client.sql("SELECT status FROM system.view_refreshes")).isEqualTo("Disabled\n");
    client.sql("SYSTEM START VIEWS");
    assertThat(client.sql("SELECT status FROM system.view_refreshes")).isEqualTo("Scheduled\n");
  }

  private String form(String target, String parts) {
    return Client.text(
        client.ask(
            target,
            bytes(
                parts
                        .replace("@", "--B\r\nContent-Disposition: form-data; name=")
                        .replace("|", "\r\n")
                    + "--B--\r\n"),
            "Content-Type",
            "multipart/form-data; boundary=B"));
  }

  @Test
  void theFieldsOfAFormAreParametersAndNoBodyIsDroppedOrTakenForRows() throws IOException {
    start("");
    assertThat(form("?param_b=2", "@query||SELECT {a:String}, {b:Int8}|@param_a||€|"))
        .isEqualTo("€\t2\n");
    refused(ErrorCode.BAD_ARGUMENTS, () -> form(INSERT, "@e; filename=e.tsv||row|"));
    refused(ErrorCode.UNKNOWN_SETTING, () -> form(INSERT, "@e||row|"));
    refused(ErrorCode.BAD_ARGUMENTS, () -> form(INSERT, "@e||" + "x".repeat(1_100_000) + "|"));
    refused(
        ErrorCode.BAD_ARGUMENTS,
        () -> Client.text(client.ask(INSERT, bytes("row"), "Content-Type", "multipart/form-data")));
    assertThat(
            answer(
                client.address().getPort(),
                bytes(
                    "PUT / HTTP/1.1\r\n"
                        + "Host: x\r\n"
                        + "Content-Length: 25\r\n\r\n"
                        + "INSERT INTO t VALUES ('')")))
        .startsWith("HTTP/1.1 501");
    assertThat(client.sql("SELECT count() FROM t")).isEqualTo("0\n");
  }

  @Test
  void theConnectionOfARefusedFormServesTheNextRequest() throws IOException {
    start("");
    String field = "--B\r\nContent-Disposition: form-data; name=e\r\n\r\n";
    String next = "GET /?query=SELECT+6*7 HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n";
    for (String form : List.of(field + "x".repeat(1_100_000) + "\r\n--B--\r\n", field, "row")) {
      String head =
          "POST / HTTP/1.1\r\nHost: x\r\nContent-Type: multipart/form-data; boundary=B\r\n"
              + "Content-Length: %s\r\n\r\n".formatted(form.length());
      try (Socket socket = new Socket(client.address().getHost(), client.address().getPort())) {
        socket.getOutputStream().write(bytes(head + form + next));
        assertThat(new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
            .contains("BAD_ARGUMENTS")
            .endsWith("42\n");
      }
    }
  }

  @Test
  @Tag("extended")
  void aClientThatSendsAllBeforeItReadsGetsTheErrorOfItsFirstRow() throws IOException {
    start("");
    byte[] rows = bytes("too\tmany\n".repeat(4_000_000));
    Map<String, String> errors =
        Map.of(
            "t+FORMAT+TSV",
            "line 1",
            "nowhere+FORMAT+TSV",
            "UNKNOWN_TABLE",
            "t+FORMAT+TSV&password=x",
            "AUTHENTICATION_FAILED");
    for (String target : errors.keySet()) {
      String head =
          "POST /?query=INSERT+INTO+%s HTTP/1.1\r\nHost: x\r\nContent-Length: %s\r\n"
              .formatted(target, rows.length);
      assertThat(answer(client.address().getPort(), bytes(head + "\r\n"), rows))
          .contains(errors.get(target));
      if (!target.endsWith("t+FORMAT+TSV")) {
        assertThat(answer(client.address().getPort(), bytes(head + "Expect: 100-continue\r\n\r\n")))
            .contains(errors.get(target))
            .doesNotContain("100 Continue");
      }
    }
  }

  @Test
  @Tag("extended")
  void aRequestHasItsOwnTimeoutAndAnIdleConnectionAnother() throws IOException {
    start("keep_alive_timeout: 1");
    try (Socket slow = halfAnInsert("&http_receive_timeout=170");
        Socket idle = new Socket(client.address().getHost(), client.address().getPort())) {
      idle.getOutputStream()
          .write(bytes("GET /?query=SELECT+7&http_send_timeout=999 HTTP/1.1\r\nHost: x\r\n\r\n"));
      assertThat(idle.getInputStream().readAllBytes())
          .as("until it is hung up on")
          .endsWith(bytes("7\n"));
      slow.getOutputStream().write(bytes("b\n"));
      assertThat(slow.getInputStream().readAllBytes()).startsWith(bytes("HTTP/1.1 200"));
    }
    try (Socket silent = halfAnInsert("&http_receive_timeout=1&http_send_timeout=1")) {
      assertThat(new String(silent.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
          .contains("CANNOT_READ_ALL_DATA");
    }
    assertThat(client.sql("SELECT s FROM t")).isEqualTo("a\nb\n");
  }

  @Test
  void aResultWithTooManyRowsFailsOrEnds() throws IOException {
    start("");
    String three = "SELECT * FROM numbers(3)";
    assertThat(client.sql(three, "max_result_rows=3")).hasLineCount(3);
    refused(ErrorCode.TOO_MANY_ROWS_OR_BYTES, () -> client.sql(three, "max_result_rows=2"));
    assertThat(
            client.sql(
                "SELECT * FROM system.numbers", "max_result_rows=2&result_overflow_mode=break"))
        .isEqualTo("0\n1\n");
    refused(ErrorCode.UNKNOWN_OVERFLOW_MODE, () -> client.sql(three, "result_overflow_mode=any"));
  }

  @Test
  void anInsertTellsOfItsProgress() throws IOException {
    start("");
    HttpResponse<byte[]> answer =
        client.ask(
            INSERT + "&send_progress_in_http_headers=1&http_headers_progress_interval_ms=0",
            bytes("row\n".repeat(300_000)));
    assertThat(answer.headers().allValues("X-ClickHouse-Progress"))
        .hasSizeGreaterThan(2)
        .last()
        .asString()
        .contains("\"read_rows\":\"300000\"", "\"written_rows\":\"300000\"");
  }

  @Test
  @Tag("extended")
  void aQueryEndsWithItsClientIfThatIsAskedFor() throws IOException {
    start("");
    String endless =
        "GET /?query=SELECT+max(number)+FROM+numbers(9000000000000000)&query_id=%s&cancel_http_readonly_queries_on_client_close=%1$s"
            + " HTTP/1.1\r\n"
            + "Host: x\r\n\r\n";
    String running = "SELECT query_id FROM system.processes WHERE length(query_id) = 1";
    for (int cancel = 0; cancel < 2; cancel++) {
      try (Socket socket = new Socket(client.address().getHost(), client.address().getPort())) {
        socket.getOutputStream().write(bytes(endless.formatted(cancel)));
        int count = cancel + 1;
        Shard.eventually(() -> assertThat(client.sql(running)).hasLineCount(count));
      }
    }
    Shard.eventually(() -> assertThat(client.sql(running)).isEqualTo("0\n"));
    assertThat(client.sql("SELECT exception FROM system.query_log WHERE query_id = '1'"))
        .contains("has hung up");
    client.sql("KILL QUERY WHERE 1 SYNC");
  }

  @Test
  void clustersAreAsConfigured() throws IOException {
    start(
        "remote_servers: {c: {shard: [{weight: 2, replica: [{host: a}, {host: b, port: 1}]},"
            + " {replica: {host: c}}]}}");
    assertThat(
            client
                .sql(
                    "SELECT cluster, shard_num, shard_weight, replica_num, host_name, port FROM"
                        + " system.clusters FORMAT Values")
                .strip())
        .isEqualTo("('c',1,2,1,'a',9000),('c',1,2,2,'b',1),('c',2,1,1,'c',9000)");
  }

  @Test
  @Tag("extended")
  void statementsGoOverTls() throws Exception {
    Path keys = directory.resolve("keys.p12");
    SSLContext tls = Keys.make(keys);
    start("https_port: 0\ntls: {key_store: " + keys + ", password: secret}");
    HttpRequest request =
        HttpRequest.newBuilder(
                server
                    .addresses()
                    .get(1)
                    .resolve(
                        "/?query=SELECT+sum(number)+FROM+numbers(4)&send_progress_in_http_headers=1&http_headers_progress_interval_ms=0"))
            .build();
    assertThat(
            HttpClient.newBuilder()
                .sslContext(tls)
                .build()
                .send(request, HttpResponse.BodyHandlers.ofString())
                .body())
        .isEqualTo("6\n");
    try (Socket socket =
        tls.getSocketFactory()
            .createSocket(InetAddress.getLoopbackAddress(), request.uri().getPort())) {
      socket
          .getOutputStream()
          .write(
              bytes("GET /ping HTTP/1.1\r\nHost: balancer.example\r\nConnection: close\r\n\r\n"));
      assertThat(socket.getInputStream().readAllBytes()).endsWith(bytes("Ok.\n"));
    }
    assertThatThrownBy(() -> new Client(server.addresses().get(1)).sql("SELECT 1"))
        .hasCauseInstanceOf(IOException.class);
  }

  @Test
  @Tag("extended")
  void linesWithAndWithoutEscapesKeepTheirOrderAndTheFirstFaultIsTold() throws IOException {
    start("");
    client.sql(
        "CREATE TABLE u (k UInt32, s String, n Nullable(String), a Array(Int8)) ENGINE = MergeTree"
            + " ORDER BY tuple()");
    String rows =
        IntStream.range(0, 20_000)
            .mapToObj(
                i ->
                    i
                        + "\t"
                        + "x".repeat(i % 140)
                        + (i % 701 == 0 ? "\\t\t\\N" : "\t")
                        + "\t["
                        + i % 9
                        + "]\n")
            .collect(Collectors.joining());
    client.sql("INSERT INTO u FORMAT TSV\n" + rows);
    Client.text(
        client.ask(
            "?query=INSERT INTO u FORMAT Native",
            client.ask("?query=SELECT * FROM u FORMAT Native", null).body()));
    assertThat(client.sql("SELECT * FROM u")).isEqualTo(rows + rows);
    assertThatThrownBy(
            () -> client.sql("INSERT INTO u FORMAT TSV\n" + rows.replace("]\n19990\t", "\n?\t")))
        .hasMessageContaining("line 19990, ")
        .hasMessageContaining("a Array(Int8)");
  }

  @Test
  @Tag("extended")
  void aQueryWithoutEndDoesNotKeepTheServerFromStopping() throws IOException {
    start("shutdown_wait_unfinished: 1");
    CompletableFuture<String> endless =
        CompletableFuture.supplyAsync(
            () -> client.sql("SELECT max(number) FROM numbers(9000000000000000)"),
            task -> new Thread(task).start());
    Shard.eventually(
        () -> assertThat(client.sql("SELECT count() FROM system.processes")).isEqualTo("2\n"));
    server.close();
    assertThatThrownBy(endless::join).isInstanceOf(java.util.concurrent.CompletionException.class);
  }

  @Tag("sweep")
  @Tag("slow")
  @Test
  void damagedRequestsForAPartAreAnsweredOrHungUpOnAndHoldNothing() throws IOException {
    try (EmbeddedZooKeeper zookeeper = EmbeddedZooKeeper.start(directory.resolve("zookeeper"))) {
      start(
          "zookeeper: {hosts: '127.0.0.1:"
              + zookeeper.port()
              + "'}\n"
              + "interserver_http_port: 0\n"
              + "interserver_http_credentials: {user: a, password: b}");
      client.sql("CREATE TABLE r (x Int8) ENGINE = ReplicatedMergeTree('/r', 'a') ORDER BY x");
      client.sql("INSERT INTO r VALUES (1)");
      int port = server.engine().config().replication().orElseThrow().network().port();
      String good =
          "POST /?endpoint=DataPartsExchange:%2Fr/replicas/a&part=all_0_0_0&client_protocol_version=9"
              + " HTTP/1.1\r\n"
              + "Host: x\r\n"
              + "Authorization: Basic YTpi\r\n"
              + "Content-Length: 0\r\n\r\n";
      Random random = new Random(SEED);
      for (int i = 0; i < Seeds.count(Sweep.size(50, 1000)); i++) {
        byte[] request = bytes(good);
        request[random.nextInt(request.length)] = (byte) random.nextInt(i % 2 == 0 ? 128 : 256);
        assertThat(answer(port, request)).matches("(?s)|HTTP/1.*").doesNotContain("\tat ");
      }
      assertThat(answer(port, bytes(good))).contains("checksums.txt");
      for (String bad :
          List.of(good.replace("YTpi", "YTpj"), good.replace("part=", "part=detached/../"))) {
        assertThat(answer(port, bytes(bad)))
            .doesNotStartWith("HTTP/1.1 200")
            .doesNotContain("checksums.txt");
      }
      Path part = Path.of(client.sql("SELECT path FROM system.parts").strip());
      client.sql("DROP TABLE r SYNC");
      Shard.eventually(() -> assertThat(part).as("which a lease would keep").doesNotExist());
    }
  }

  private static String answer(int port, byte[]... request) throws IOException {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      for (byte[] piece : request) {
        socket.getOutputStream().write(piece);
      }
      socket.shutdownOutput();
      return new String(socket.getInputStream().readAllBytes(), StandardCharsets.ISO_8859_1);
    }
  }

  @Test
  @Tag("extended")
  void aRepeatedInsertIsReadAsItsFirstWas() throws IOException {
    start("");
    client.sql("CREATE TABLE repeated (s String) ENGINE = MergeTree ORDER BY s");
    String insert = "INSERT INTO repeated FORMAT TSV";
    String large = "x".repeat(999) + "\n";
    for (int round = 0; round < 2; round++) {
      client.sql(insert + "\na\n\nb;\n");
      client.sql(insert + "\n" + large.repeat(300)); // beyond max_query_size
      client.sql(insert + " c\n");
      client.sql(insert + "\n");
      client.sql("INSERT INTO repeated VALUES\n('d'),\n('e')");
      assertThat(client.ask("?query=" + insert, bytes("f\n")).statusCode()).isEqualTo(200);
      assertThat(
              client.sql(
                  "SELECT left(s, 2), count(), sum(length(s)) FROM repeated GROUP BY 1 ORDER BY 1"
                      + " FORMAT Values"))
          .isEqualToIgnoringNewLines(
              "('',1,0),('a',1,1),('b;',1,2),('c',1,1),('d',1,1),('e',1,1),('f',1,1),('xx',300,299700)");
      client.sql("TRUNCATE TABLE repeated");
    }
  }
}
