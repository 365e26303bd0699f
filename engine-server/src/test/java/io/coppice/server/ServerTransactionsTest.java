package io.coppice.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.protocol.Endpoint;
import io.coppice.protocol.NativeClient;
import io.coppice.protocol.QueryPacket;
import io.coppice.protocol.RemoteResult;
import io.coppice.protocol.Timeouts;
import io.coppice.protocol.WireSettings;
import io.coppice.server.admission.QuerySlots;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ServerTransactionsTest {
  @Test
  void aTransactionBelongsToItsSessionInBothProtocols(@TempDir Path directory) throws IOException {
    try (CoppiceServer server = NativeSql.start(directory, "");
        BufferAllocator allocator = new RootAllocator();
        NativeClient client =
            NativeClient.connect(
                Endpoint.of("127.0.0.1", NativeSql.port(server)), Timeouts.DEFAULT, allocator)) {
      Client http = new Client(server.addresses().get(0));
      String sum = "SELECT sum(n) FROM t";
      http.sql("CREATE TABLE t ORDER BY n AS SELECT 1 AS n");
      NativeSql.refused(ErrorCode.INVALID_TRANSACTION, () -> http.sql("BEGIN"));
      http.sql("BEGIN", "session_id=s");
      http.sql("INSERT INTO t VALUES (2)", "session_id=s");
      NativeSql.text(client.query(QueryPacket.of("BEGIN TRANSACTION")), allocator);
      NativeSql.text(client.query(QueryPacket.of("INSERT INTO t SELECT 4")), allocator);
      assertThat(http.sql(sum).strip()).isEqualTo("1");
      NativeSql.text(client.query(QueryPacket.of("COMMIT")), allocator);
      assertThat(http.sql(sum, "session_id=s", "close_session=1").strip()).isEqualTo("3");
      assertThat(http.sql(sum).strip()).isEqualTo("5");
      assertThat(http.sql("SELECT * FROM system.transactions")).isEmpty();
    }
  }

  /** Regression: COMMIT stored the TRUNCATE without the rows that were to follow it. */
  @ParameterizedTest
  @Tag("extended")
  @CsvSource({"many, 0", "1, 1", "1, 5"})
  void aWriteThatTheServerRefusesFailsTheTransaction(
      String threads, int takenSlots, @TempDir Path directory) throws IOException {
    try (CoppiceServer server = NativeSql.start(directory, "max_concurrent_queries: 1")) {
      Client http = new Client(server.addresses().get(0));
      http.sql("CREATE TABLE t ORDER BY n AS SELECT 1 AS n");
      http.sql("BEGIN", "session_id=s");
      for (String sql : List.of("SELECT 2", "INSERT INTO", "INSERT INTO t SELECT 2")) {
        http.sql("TRUNCATE TABLE t", "session_id=s"); // a query or bad syntax leaves it usable
        List<QuerySlots.Slot> taken = take(server, takenSlots);
        assertThatThrownBy(() -> http.sql(sql, "session_id=s", "max_threads=" + threads))
            .isInstanceOf(EngineException.class);
        taken.forEach(QuerySlots.Slot::close);
      }
      NativeSql.refused(ErrorCode.INVALID_TRANSACTION, () -> http.sql("COMMIT", "session_id=s"));
      assertThat(http.sql("SELECT n FROM t").strip()).isEqualTo("1");
    }
  }

  /** The server reads these parameters before it begins the statement. */
  @Test
  void soDoesOneWithABadParameterOfTheRequest(@TempDir Path directory) throws IOException {
    try (CoppiceServer server = NativeSql.start(directory, "")) {
      Client http = new Client(server.addresses().get(0));
      http.sql("CREATE TABLE t ORDER BY n AS SELECT 1 AS n");
      String form =
          "--b\r\nContent-Disposition: form-data; name=\"query\"\r\n\r\nTRUNCATE t\r\n--b--\r\n";
      Map<String, String> bodies =
          Map.of("text/plain", "TRUNCATE t", "multipart/form-data; boundary=b", form);
      for (String name : List.of("http_receive_timeout", "readonly", "session_timeout")) {
        bodies.forEach(
            (type, body) -> {
              http.sql("BEGIN", "session_id=s");
              String target = "?session_id=s&" + name + "=many";
              byte[] bytes = body.getBytes(StandardCharsets.UTF_8);
              assertThat(http.ask(target, bytes, "Content-Type", type).statusCode()).isEqualTo(400);
              NativeSql.refused(
                  ErrorCode.INVALID_TRANSACTION, () -> http.sql("COMMIT", "session_id=s"));
            });
      }
    }
  }

  /** Regression: the session was sought before the form was read, so COMMIT stored the rest. */
  @Test
  void soDoesOneWhoseFormNamesTheSession(@TempDir Path directory) throws IOException {
    try (CoppiceServer server = NativeSql.start(directory, "max_concurrent_queries: 1")) {
      Client http = new Client(server.addresses().get(0));
      http.sql("CREATE TABLE t ORDER BY n AS SELECT 1 AS n");
      String insert = "INSERT INTO t VALUES (2)";
      http.sql("BEGIN", "session_id=s");
      List<QuerySlots.Slot> taken = take(server, 1 + QuerySlots.SPARE);
      assertThat(sendForm(http, "?", insert)).isEqualTo(503);
      taken.forEach(QuerySlots.Slot::close);
      NativeSql.refused(ErrorCode.INVALID_TRANSACTION, () -> http.sql("COMMIT", "session_id=s"));

      http.sql("BEGIN", "session_id=s");
      assertThat(sendForm(http, "?http_receive_timeout=many", "SELECT 2")).isEqualTo(400);
      http.sql("TRUNCATE TABLE t", "session_id=s");
      assertThat(sendForm(http, "?", insert + ",(2)".repeat(300_000))).isEqualTo(400);
      NativeSql.refused(ErrorCode.INVALID_TRANSACTION, () -> http.sql("COMMIT", "session_id=s"));
    }
  }

  private static int sendForm(Client http, String target, String sql) {
    String field = "--b\r\nContent-Disposition: form-data; name=\"%s\"\r\n\r\n%s\r\n";
    String form = field.formatted("query", sql) + field.formatted("session_id", "s") + "--b--\r\n";
    return http.ask(
            target,
            form.getBytes(StandardCharsets.UTF_8),
            "Content-Type",
            "multipart/form-data; boundary=b")
        .statusCode();
  }

  /** Regression: a body that could not be read counted as bad syntax. */
  @ParameterizedTest
  @CsvSource({"gzip, 0", "identity, 1000"})
  void soDoesARequestThatCannotBeRead(String encoding, int moreRows, @TempDir Path directory)
      throws IOException {
    try (CoppiceServer server = NativeSql.start(directory, "max_request_size: 1000")) {
      Client http = new Client(server.addresses().get(0));
      http.sql("CREATE TABLE t ORDER BY n AS SELECT 1 AS n");
      http.sql("BEGIN", "session_id=s");
      byte[] insert =
          ("INSERT INTO t VALUES (2)" + ",(2)".repeat(moreRows)).getBytes(StandardCharsets.UTF_8);
      for (String target : List.of("?session_id=s&query=SELECT 2", "?session_id=s")) {
        http.sql("TRUNCATE TABLE t", "session_id=s"); // a query in the URL leaves it usable
        assertThat(http.ask(target, insert, "Content-Encoding", encoding).statusCode())
            .isNotEqualTo(200);
      }
      NativeSql.refused(ErrorCode.INVALID_TRANSACTION, () -> http.sql("COMMIT", "session_id=s"));
      assertThat(http.sql("SELECT n FROM t").strip()).isEqualTo("1");
    }
  }

  /** This client sends nothing after an error, so the list of usable transactions must tell. */
  @ParameterizedTest
  @Tag("extended")
  @CsvSource({
    "many, 0, TRUNCATE t, 0",
    "1, 1, TRUNCATE t, 0",
    "1, 5, TRUNCATE t, 0",
    "1, 5, SELECT 2, 1"
  })
  void soDoesOneOnTheNativePort(
      String threads, int takenSlots, String sql, String usable, @TempDir Path directory)
      throws IOException {
    try (CoppiceServer server = NativeSql.start(directory, "max_concurrent_queries: 1");
        BufferAllocator allocator = new RootAllocator();
        NativeClient client =
            NativeClient.connect(
                Endpoint.of("127.0.0.1", NativeSql.port(server)), Timeouts.DEFAULT, allocator)) {
      Client http = new Client(server.addresses().get(0));
      http.sql("CREATE TABLE t ORDER BY n AS SELECT 1 AS n");
      client.execute(QueryPacket.of("BEGIN"));
      List<QuerySlots.Slot> taken = take(server, takenSlots);
      WireSettings settings = WireSettings.of(Map.of("max_threads", threads));
      try (RemoteResult refused = client.query(QueryPacket.of(sql).withSettings(settings))) {
        assertThatThrownBy(refused::next).isInstanceOf(EngineException.class);
        taken.forEach(QuerySlots.Slot::close);
        assertThat(http.sql("SELECT count() FROM system.transactions").strip()).isEqualTo(usable);
      }
    }
  }

  private static List<QuerySlots.Slot> take(CoppiceServer server, int slots) {
    return Stream.generate(server.admission()::slot).limit(slots).toList();
  }

  @Test
  void anExpiredSessionNeitherCommitsNorLocksItsUserOut(@TempDir Path directory)
      throws IOException {
    try (CoppiceServer server =
        NativeSql.start(
            directory,
            "{users: {default: {password: '', profile: one}}, profiles: {one: {max_sessions_for_user: 1}}}")) {
      Client http = new Client(server.addresses().get(0));
      String[] expiring = {"session_id=s", "session_timeout=0"};
      http.sql("CREATE TABLE t ORDER BY n AS SELECT 1 AS n");
      http.sql("BEGIN", expiring);
      NativeSql.refused(
          ErrorCode.INVALID_TRANSACTION, () -> http.sql("TRUNCATE TABLE t", expiring));
      assertThat(http.sql("SELECT n FROM t").strip()).isEqualTo("1");
      http.sql("ROLLBACK", expiring);
    }
  }
}
