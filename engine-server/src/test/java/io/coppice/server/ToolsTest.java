package io.coppice.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.clickhouse.client.api.insert.InsertSettings;
import com.clickhouse.client.api.query.QueryResponse;
import com.clickhouse.client.api.query.QuerySettings;
import com.clickhouse.data.ClickHouseFormat;
import com.clickhouse.data.format.BinaryStreamUtils;
import io.coppice.query.Caller;
import io.coppice.query.Session;
import io.coppice.query.system.MetricLog;
import io.coppice.query.system.ProcessList;
import io.coppice.query.system.ServerState;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.math.BigDecimal;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.util.List;
import java.util.Map;
import java.util.TimeZone;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What Vector, the Kafka Connect sink, clickhouse-go, Grafana and Metabase ask of a server. */
@Timeout(300)
class ToolsTest {
  private static final String VECTOR =
      "?input_format_import_nested_json=1&date_time_input_format=best_effort&param_database=default&param_table=%s&query=INSERT INTO {database:Identifier}.{table:Identifier} FORMAT %s";

  @TempDir static Path directory;
  private static CoppiceServer server;
  private static Client client;

  @BeforeAll
  static void start() {
    server =
        new CoppiceServer(
            ServerConfig.NONE
                .with("path", directory)
                .with("http_port", 0)
                .with("interserver_http_port", 0)
                .with("keeper_server/tcp_port", 0)
                .with("durability", "fast")
                .with("metric_log/collect_interval_milliseconds", 100));
    client = new Client(server.addresses().get(0));
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  private static void replicated(String table, String columns) {
    client.sql(
        "CREATE TABLE "
            + table
            + " ("
            + columns
            + ") ENGINE = ReplicatedMergeTree('/"
            + table
            + "', 'r') ORDER BY tuple()");
  }

  private static HttpResponse<byte[]> vector(
      String table, String format, String events, String more) throws IOException {
    ByteArrayOutputStream body = new ByteArrayOutputStream();
    try (OutputStream gzip = new GZIPOutputStream(body)) {
      gzip.write(events.getBytes(UTF_8));
    }
    return client.ask(
        VECTOR.formatted(table, format) + more,
        body.toByteArray(),
        "Content-Encoding",
        "gzip",
        "Content-Type",
        "application/x-ndjson");
  }

  @Test
  void vectorWritesEveryKindOfValueIntoAReplicatedTable() throws IOException {
    replicated(
        "events",
        "message String, n Int64, f Float64, ok Bool, timestamp DateTime64(9), second DateTime, tags Array(String), labels Map(String, String), gone Nullable(String), req Nested(method String, status UInt16), doc JSON, level String DEFAULT 'info'");
    String event =
        """
        {"message":"ä\\n","n":-9223372036854775808,"f":1.5,"ok":true,"timestamp":"2024-03-01T10:00:00.123456789Z",\
        "second":"2024-03-01T10:00:00.5Z","tags":["a"],"labels":{"k":"v"},"gone":null,\
        "req":{"method":["GET"],"status":[200],"other":1},"doc":{"a":{"b":1}},"source_type":"file"}
        """;
    Client.text(vector("events", "JSONEachRow", event, ""));
    assertThat(client.sql("SELECT * FROM events"))
        .isEqualTo(
            "ä\\n\t-9223372036854775808\t1.5\ttrue\t2024-03-01 10:00:00.123456789\t2024-03-01 10:00:00\t['a']\t{'k':'v'}\t\\N\t['GET']\t[200]\t{\"a\":{\"b\":1}}\tinfo\n");
    replicated("texts", "event String");
    Client.text(vector("texts", "JSONAsString", event, ""));
    assertThat(client.sql("SELECT event FROM texts FORMAT TSVRaw")).isEqualTo(event);
    replicated("documents", "event JSON");
    Client.text(vector("documents", "JSONAsObject", event, ""));
    assertThat(client.sql("SELECT event.doc.a.b FROM documents")).isEqualTo("1\n");
  }

  @Test
  void aBadEventGetsAStatusThatVectorDoesNotRetry() throws IOException {
    replicated("strict", "a Int8, d DateTime, u UUID");
    for (String event :
        List.of(
            "{\"zz\":1}",
            "{\"a\":1,\"a\":2}",
            "{\"a\":\"x\"}",
            "{\"a\":[1]}",
            "{\"a\":1.5}",
            "{\"a\":300}",
            "{\"d\":\"x\"}",
            "{\"u\":\"x\"}",
            "xx")) {
      HttpResponse<byte[]> answer =
          vector("strict", "JSONEachRow", event, "&input_format_skip_unknown_fields=0");
      assertThat(answer.statusCode()).as(new String(answer.body(), UTF_8)).isEqualTo(400);
    }
    assertThat(
            vector("strict", "JSONEachRow", "{\"zz\":1}", "&input_format_skip_unknown_fields=0")
                .body())
        .asString(UTF_8)
        .startsWith("Code: 117");
  }

  /** The sink's steps, through the client library and the encoders that it uses. */
  @Test
  @Tag("extended")
  @SuppressWarnings("deprecation") // the encoders that the sink uses
  void theKafkaSinkWritesEveryTypeThatItMapsIntoAReplicatedTable() throws Exception {
    replicated(
        "records",
        "i8 Int8, i16 Int16, i32 Int32, i64 Int64, u8 UInt8, u16 UInt16, u32 UInt32, u64 UInt64, f32 Float32, f64 Float64, b Bool, s String, fs FixedString(2), id UUID, e Enum8('a' = 1), dec Decimal(14, 2), d Date, d32 Date32, t DateTime, t64 DateTime64(3), n Nullable(Int32), lc LowCardinality(String), a Array(Int8), m Map(String, Int8), tu Tuple(x Int8, y String), v Variant(Int8, String), j JSON, given String DEFAULT 'no', omitted Int64 DEFAULT i32 + 1");
    TimeZone utc = TimeZone.getTimeZone("UTC");
    LocalDateTime time = LocalDateTime.of(2024, 3, 1, 10, 0, 0, 123_000_000);
    ByteArrayOutputStream row = new ByteArrayOutputStream();
    Supplier<OutputStream> next =
        () -> {
          row.write(0);
          return row;
        };
    BinaryStreamUtils.writeInt8(next.get(), -1);
    BinaryStreamUtils.writeInt16(next.get(), -2);
    BinaryStreamUtils.writeInt32(next.get(), -3);
    BinaryStreamUtils.writeInt64(next.get(), -4);
    BinaryStreamUtils.writeUnsignedInt8(next.get(), 255);
    BinaryStreamUtils.writeUnsignedInt16(next.get(), 65535);
    BinaryStreamUtils.writeUnsignedInt32(next.get(), 4294967295L);
    BinaryStreamUtils.writeUnsignedInt64(next.get(), 8);
    BinaryStreamUtils.writeFloat32(next.get(), 0.5f);
    BinaryStreamUtils.writeFloat64(next.get(), 0.1);
    BinaryStreamUtils.writeBoolean(next.get(), true);
    BinaryStreamUtils.writeString(next.get(), "ä");
    BinaryStreamUtils.writeFixedString(next.get(), "ab", 2);
    BinaryStreamUtils.writeUuid(next.get(), new UUID(1, 2));
    BinaryStreamUtils.writeEnum8(next.get(), (byte) 1);
    BinaryStreamUtils.writeDecimal(next.get(), new BigDecimal("12.34"), 14, 2);
    BinaryStreamUtils.writeDate(next.get(), time.toLocalDate());
    BinaryStreamUtils.writeDate32(next.get(), LocalDate.of(1950, 1, 2));
    BinaryStreamUtils.writeDateTime32(next.get(), time, utc);
    BinaryStreamUtils.writeDateTime64(next.get(), time, 3, utc);
    BinaryStreamUtils.writeNull(next.get());
    BinaryStreamUtils.writeString(next.get(), "low");
    next.get().write(new byte[] {2, 1, 2});
    next.get().write(new byte[] {1, 1, 'k', 3});
    next.get().write(new byte[] {4, 1, 'y'});
    next.get().write(new byte[] {1, 1, 'v'});
    BinaryStreamUtils.writeString(next.get(), "{\"a\":1}");
    BinaryStreamUtils.writeString(next.get(), "yes");
    row.write(1);
    try (var library =
        new com.clickhouse.client.api.Client.Builder()
            .addEndpoint(client.address().toString())
            .setUsername("default")
            .setPassword("")
            .build()) {
      assertThat(library.queryAll("SELECT VERSION()").get(0).getString(1)).startsWith("26.7");
      try (QueryResponse described =
          library
              .query(
                  "DESCRIBE TABLE `default`.`records`",
                  new QuerySettings()
                      .setFormat(ClickHouseFormat.JSONEachRow)
                      .serverSetting("describe_include_subcolumns", "1"))
              .get()) {
        assertThat(new String(described.getInputStream().readAllBytes(), UTF_8))
            .containsPattern("\"name\":\"i8\".*\"is_subcolumn\":0}")
            .containsPattern(
                "\"name\":\"m.keys\",\"type\":\"Array\\(String\\)\".*\"is_subcolumn\":1}");
      }
      for (int attempt = 0; attempt < 2; attempt++) {
        InsertSettings settings =
            new InsertSettings()
                .setDeduplicationToken("topic-0-1-1")
                .serverSetting("input_format_binary_read_json_as_string", "1")
                .serverSetting("wait_end_of_query", "1")
                .serverSetting("send_progress_in_http_headers", "1");
        library
            .insert(
                "records",
                new ByteArrayInputStream(row.toByteArray()),
                ClickHouseFormat.RowBinaryWithDefaults,
                settings)
            .get()
            .close();
      }
    }
    assertThat(client.sql("SELECT * FROM records").replace('\t', '|'))
        .isEqualTo(
            "-1|-2|-3|-4|255|65535|4294967295|8|0.5|0.1|true|ä|ab|00000000-0000-0001-0000-000000000002|a|12.34|2024-03-01|1950-01-02|2024-03-01 10:00:00|2024-03-01 10:00:00.123|\\N|low|[1,2]|{'k':3}|(4,'y')|v|{\"a\":1}|yes|-2\n");
  }

  @Test
  void defaultsAreTakenRowByRowAndACutRowIsRefused() {
    replicated(
        "mixed", "id Int8, d String DEFAULT concat('d', toString(id)), n Nullable(Int8) DEFAULT 7");
    String insert = "?query=INSERT INTO mixed FORMAT RowBinaryWithDefaults";
    Client.text(client.ask(insert, new byte[] {0, 1, 1, 0, 1, 1, 0, 1, 'x', 1}));
    assertThat(client.ask(insert, new byte[] {0, 1, 1}).statusCode()).isNotEqualTo(200);
    assertThat(client.sql("SELECT * FROM mixed ORDER BY id")).isEqualTo("0\tx\t7\n1\td1\t\\N\n");
  }

  @Test
  void clientsLearnOfTheServerAndTheSession() {
    assertThat(client.sql("SELECT displayName() = hostName(), version(), revision(), timezone()"))
        .isEqualTo("1\t26.7.2.1\t54513\tUTC\n");
    assertThat(
            client.sql(
                "SELECT TIMEZONE(), DATABASE(), USER(), CURRENT_USER(), serverTimezone(), queryID(), initial_query_id(), getSetting('max_threads'), toTypeName(uptime())",
                "query_id=q",
                "max_threads=3",
                "session_timezone=Asia/Tokyo"))
        .isEqualTo("Asia/Tokyo\tdefault\tdefault\tdefault\tUTC\tq\tq\t3\tUInt32\n");
    assertThat(client.sql("SET ROLE NONE")).isEmpty();
    assertThatThrownBy(() -> client.sql("SET ROLE analyst"))
        .hasMessageStartingWith("404 Code: 511");
  }

  @Test
  void grafanasFiltersAndRowLimitAreApplied() {
    replicated("logs", "service String");
    client.sql("INSERT INTO logs VALUES ('api'), ('web'), ('api')");
    assertThat(
            client.sql(
                "SELECT count() FROM default.logs settings additional_table_filters={'logs' : ' service = \\'api\\' '}"))
        .isEqualTo("2\n");
    assertThat(client.sql("SELECT number FROM numbers(3)", "limit=1")).isEqualTo("0\n");
  }

  @Test
  void theTableOfTheKafkaSinksExactlyOnceModeIsRefused() {
    assertThatThrownBy(
            () ->
                client.sql(
                    "CREATE TABLE state (key String, offset Int64) ENGINE = KeeperMap('/state') PRIMARY KEY key"))
        .hasMessageContaining("KeeperMap");
  }

  @Test
  void progressFollowsTheRowsAndTheCountBeforeTheLimitComesLast() {
    String query = "SELECT number AS n FROM numbers(5) ORDER BY n LIMIT 1 FORMAT ";
    assertThat(
            client.sql(query + "JSONEachRowWithProgress").replaceFirst("ns\":\"\\d+", "ns\":\"T"))
        .isEqualTo(
            """
            {"meta":[{"name":"n","type":"UInt64"}]}
            {"row":{"n":0}}
            {"progress":{"read_rows":"5","read_bytes":"40","total_rows_to_read":"5","elapsed_ns":"T"}}
            {"rows_before_limit_at_least":5}
            """);
    assertThat(client.sql(query + "JSONObjectEachRow")).isEqualTo("{\n\t\"row_1\": {\"n\":0}\n}\n");
    assertThat(client.sql(query + "JSONColumnsWithMetadata"))
        .contains("\"n\": [0]", "\"rows_before_limit_at_least\": 5");
  }

  private static HttpResponse<byte[]> withFile(String target, String rows) {
    String form =
        "--b\r\nContent-Disposition: form-data; name=\"x\"; filename=\"x.csv\"\r\n\r\n"
            + rows
            + "\r\n--b--\r\n";
    return client.ask(
        target, form.getBytes(UTF_8), "Content-Type", "multipart/form-data; boundary=b");
  }

  @Test
  @Tag("extended")
  void aFileOfAFormIsATableOfItsStatement() {
    assertThat(
            Client.text(
                withFile(
                    "?x_format=CSV&x_structure=a Int8&query=SELECT sum(a) FROM x WHERE a IN x",
                    "1\n2\n".repeat(500_000))))
        .isEqualTo("1500000\n");
    assertThat(
            Client.text(
                withFile("?x_types=Decimal(3, 1),String&query=SELECT _2, _1 FROM x", "1.5\ta\n")))
        .isEqualTo("a\t1.5\n");
    assertThatThrownBy(() -> Client.text(withFile("?query=SELECT 1", "1")))
        .hasMessageStartingWith("400")
        .hasMessageContaining("x_structure");
    assertThatThrownBy(() -> client.sql("SELECT * FROM x")).hasMessageStartingWith("404");
  }

  @Test
  void theLogOfQueriesTellsTheirKindSizeAndMemory() {
    client.sql("SELECT number FROM numbers(1000) ORDER BY -number", "query_id=measured");
    assertThat(
            client.sql(
                "SELECT query_kind, memory_usage >= 8000, result_bytes BETWEEN 8000 AND 9000, normalized_query_hash = normalizedQueryHash(query) FROM system.query_log WHERE query_id = 'measured' AND type = 'QueryFinish'"))
        .isEqualTo("Select\t1\t1\t1\n");
  }

  @Test
  @Tag("extended")
  void theLogsOfMetricsFollowWhatHappens() {
    replicated("counted", "x UInt64");
    client.sql("INSERT INTO counted SELECT number FROM numbers(7000)");
    Shard.eventually(
        () ->
            assertThat(
                    client.sql(
                        "SELECT sum(ProfileEvent_InsertedRows) = (SELECT value FROM system.events WHERE event = 'InsertedRows'), sum(ProfileEvent_SelectedRows) >= 7000, max(CurrentMetric_HTTPConnection) > 0, sum(ProfileEvent_OSCPUVirtualTimeMicroseconds) > 0 FROM clusterAllReplicas(default, merge('system', '^metric_log'))"))
                .isEqualTo("1\t1\t1\t1\n"));
    Shard.eventually(
        () ->
            assertThat(
                    client.sql(
                        "SELECT argMax(value, event_time) = (SELECT count() FROM system.parts WHERE active) FROM system.asynchronous_metric_log WHERE metric = 'TotalPartsOfMergeTreeTables'"))
                .isEqualTo("1\n"));
    assertThat(client.sql("SELECT source, type, status FROM system.dictionaries")).isEmpty();
    assertThat(client.sql("SELECT name, free_space <= total_space FROM system.disks"))
        .isEqualTo("default\t1\n");
  }

  @Test
  void theLogOfMetricsForgetsItsOldestSamples() throws IOException {
    MetricLog log = new MetricLog(2);
    for (int i = 1; i <= 5; i++) {
      log.sample(server.engine(), Map.of("Query", i));
    }
    ServerState state =
        new ServerState(
            new ProcessList(server.engine().config().time(), 0), List.of(), List.of(), log);
    Session session =
        new Session(server.engine()).copyFor(new Caller(state, "default", true, "", () -> {}));
    assertThat(session.query(Long.class, "SELECT CurrentMetric_Query FROM system.metric_log"))
        .containsExactly(4L, 5L);
  }
}
