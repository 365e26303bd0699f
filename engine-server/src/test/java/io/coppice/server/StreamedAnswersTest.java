package io.coppice.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.parts.text.FileCompression;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.Socket;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.apache.arrow.vector.ipc.ArrowStreamReader;
import org.apache.arrow.vector.types.pojo.ArrowType;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What HTTP clients read besides rows: late errors, early rows, progress and headers. */
@Timeout(120)
class StreamedAnswersTest {
  @TempDir static Path directory;
  private static CoppiceServer server;
  private static Client client;

  @BeforeAll
  static void start() throws IOException {
    server = NativeSql.start(directory, "");
    client = new Client(server.addresses().get(0));
    client.sql(
        "CREATE TABLE t ENGINE = MergeTree ORDER BY k AS SELECT number AS k FROM numbers(100000)");
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  /** The answer, whose body is decoded as it comes. */
  private static HttpURLConnection ask(String sql, String parameters, String coding)
      throws IOException {
    HttpURLConnection answer =
        (HttpURLConnection)
            URI.create(
                    client.address()
                        + "?query="
                        + URLEncoder.encode(sql, StandardCharsets.UTF_8)
                        + "&enable_http_compression=1&"
                        + parameters)
                .toURL()
                .openConnection();
    answer.setRequestProperty("Accept-Encoding", coding);
    return answer;
  }

  private static InputStream decoded(InputStream body, String coding) throws IOException {
    return FileCompression.of(coding, "").open(body);
  }

  @ParameterizedTest
  @Tag("extended")
  @CsvSource({"none, TSV, 0", "gzip, JSON, 0", "zstd, TSV, 1", "deflate, JSONEachRow, 1"})
  void anErrorBehindRowsIsTaggedAndTheAnswerIsCut(String coding, String format, int progress)
      throws IOException {
    HttpURLConnection answer =
        ask(
            "SELECT sipHash64(number + throwIf(number = 290000, 'låte')) AS h FROM numbers(300000)"
                + " FORMAT "
                + format,
            "http_headers_progress_interval_ms=0&send_progress_in_http_headers=" + progress,
            coding);
    ByteArrayOutputStream sent = new ByteArrayOutputStream();
    assertThatThrownBy(() -> answer.getInputStream().transferTo(sent))
        .isInstanceOf(IOException.class);

    String tag = answer.getHeaderField("X-ClickHouse-Exception-Tag");
    String body =
        new String(
            decoded(new ByteArrayInputStream(sent.toByteArray()), coding).readAllBytes(),
            StandardCharsets.UTF_8);
    String[] parts = body.split("\r\n__exception__\r\n", -1);
    String message = parts[1].lines().skip(1).findFirst().orElseThrow() + "\n";
    assertThat(message).startsWith("Code: 395. DB::Exception: ").contains(": låte. (");
    assertThat(tag).matches("[a-z]{16}");
    assertThat(List.of(parts).subList(1, parts.length))
        .containsExactly(
            tag + "\r\n" + message + message.getBytes(StandardCharsets.UTF_8).length + " " + tag,
            "");
    assertThat(parts[0].endsWith(format.equals("JSON") ? "\t\t}" : "\n"))
        .as("the last row is whole, and ends no document")
        .isTrue();
  }

  /** Without its end, Python dropped the chunk of the error, and took the rows for complete. */
  @ParameterizedTest
  @CsvSource({"keep-alive, 0", "keep-alive, 1", "close, 0", "close, 1"})
  void theChunkOfAnErrorIsWhole(String connection, int progress) throws IOException {
    try (Socket socket = new Socket(client.address().getHost(), client.address().getPort())) {
      String request =
          "GET /?query=SELECT+number,throwIf(number>290000)+FROM+numbers(300000)"
              + "&http_headers_progress_interval_ms=0&send_progress_in_http_headers=%s"
              + " HTTP/1.1\r\nHost: 127.0.0.1\r\nConnection: %s\r\n\r\n";
      socket
          .getOutputStream()
          .write(request.formatted(progress, connection).getBytes(StandardCharsets.UTF_8));
      String answer = new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      assertThat(answer.substring(answer.length() - 50)).endsWith("__exception__\r\n\r\n");
      assertThat(answer.substring(0, answer.indexOf("\r\n\r\n")))
          .containsOnlyOnce("Transfer-Encoding: chunked");
    }
  }

  @Test
  void aRunningStatementShowsItsClient() throws IOException {
    HttpURLConnection answer =
        ask(
            "SELECT interface, http_method, http_user_agent, http_referer FROM system.processes WHERE query_id = 'own'",
            "query_id=own",
            "none");
    answer.setRequestProperty("User-Agent", "tester");
    answer.setRequestProperty("Referer", "/play?password=secret");
    assertThat(answer.getInputStream()).hasContent("2\t1\ttester\t/play\n");
  }

  @Test
  void anErrorBehindProgressHeadersIsAWholeAnswerWithItsCode() throws IOException {
    HttpURLConnection answer =
        ask(
            "SELECT sum(throwIf(number = 290000, 'late')) FROM numbers(300000)",
            "http_headers_progress_interval_ms=0&send_progress_in_http_headers=1",
            "none");
    assertThat(answer.getInputStream().readAllBytes())
        .asString()
        .matches("Code: 395. DB::Exception: .* late. \\(\\w+\\)\n");
    assertThat(answer.getHeaderField("X-ClickHouse-Exception-Code")).isEqualTo("395");
  }

  @ParameterizedTest
  @Tag("extended")
  @CsvSource({"none, TSV", "gzip, RowBinary", "zstd, Native", "deflate, ArrowStream"})
  void theFirstRowOfAnEndlessQueryArrives(String coding, String format) throws IOException {
    HttpURLConnection answer =
        ask(
            "SELECT concat('fir', 'st') AS s FROM system.numbers WHERE sipHash64(number) ="
                + " sipHash64(toUInt64(0)) FORMAT "
                + format,
            "query_id=" + format,
            coding);
    try (InputStream rows = decoded(answer.getInputStream(), coding)) {
      StringBuilder read = new StringBuilder();
      while (read.indexOf("first") < 0) {
        int next = rows.read();
        assertThat(next).isNotNegative();
        read.append((char) next);
      }
      assertThat(client.sql("KILL QUERY WHERE query_id = '" + format + "' SYNC")).hasLineCount(1);
    }
  }

  @Test
  void anErrorIsCompressedAsRowsAreAndOpensWithClickHousesWords() throws IOException {
    HttpURLConnection answer = ask("SELECT 1 1", "", "gzip");
    assertThat(answer.getResponseCode()).isEqualTo(400);
    assertThat(answer.getContentEncoding()).isEqualTo("gzip");
    assertThat(decoded(answer.getErrorStream(), "gzip").readAllBytes())
        .asString()
        .startsWith("Code: 62. DB::Exception: Syntax error: failed at position line 1, column 10");
    assertThat(client.ask("?compress=1&query=SELECT 1 1", null).body()[16])
        .as("the mark of an LZ4 frame")
        .isEqualTo((byte) 0x82);
    assertThatThrownBy(() -> client.sql("SELECT 1", "user=nobody"))
        .hasMessageContaining("Exception: Authentication failed: ");
    assertThatThrownBy(() -> client.sql("SELECT * FROM absent"))
        .hasMessageContaining("Exception: Table default.absent does not exist");
  }

  @Test
  void theTypeOfTheContentTellsOfAHeaderAndIsThereWithoutRows() {
    assertThat(
            Stream.of("SELECT 1 FORMAT CSV", "SELECT 1 FORMAT CSVWithNames", "SET max_threads = 1")
                .map(
                    sql ->
                        client
                            .ask("", sql.getBytes(StandardCharsets.UTF_8))
                            .headers()
                            .firstValue("Content-Type")
                            .orElseThrow()))
        .containsExactly(
            "text/csv; charset=UTF-8; header=absent",
            "text/csv; charset=UTF-8; header=present",
            "text/plain; charset=UTF-8");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "SELECT * FROM numbers(100000) LIMIT 1",
        "SELECT * FROM t LIMIT 1",
        "SELECT * FROM t ORDER BY k LIMIT 1",
        "SELECT sum(k) FROM t",
        "SELECT k % 50000 AS g, count() FROM t GROUP BY g FORMAT Null",
        "SELECT * FROM t FORMAT Null"
      })
  void theSummaryHasTheRowsToRead(String query) {
    assertThat(
            client
                .ask("?max_block_size=100", query.getBytes(StandardCharsets.UTF_8))
                .headers()
                .firstValue("X-ClickHouse-Summary")
                .orElseThrow())
        .contains("\"total_rows_to_read\":\"100000\"");
  }

  @Test
  void aParameterIsNotFilledInBetweenDollarSigns() {
    assertThat(client.sql("SELECT $a$' {x:Int8}$a$, {x:Int8}", "param_x=1"))
        .isEqualTo("\\' {x:Int8}\t1\n");
  }

  @Test
  void arrowHasStringsAsBinaryOnRequest() throws IOException {
    byte[] stream =
        client
            .ask(
                "?output_format_arrow_string_as_string=0&query=SELECT 'a' AS s, ['b'] AS l FORMAT"
                    + " ArrowStream",
                null)
            .body();
    try (ArrowStreamReader reader =
        new ArrowStreamReader(new ByteArrayInputStream(stream), server.engine().allocator())) {
      assertThat(reader.loadNextBatch()).isTrue();
      assertThat(reader.getVectorSchemaRoot().getVector("s").getObject(0))
          .isEqualTo(new byte[] {'a'});
      assertThat(
              reader.getVectorSchemaRoot().getVector("l").getField().getChildren().get(0).getType())
          .isEqualTo(ArrowType.Binary.INSTANCE);
    }
  }
}
