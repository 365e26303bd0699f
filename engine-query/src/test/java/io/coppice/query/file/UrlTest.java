package io.coppice.query.file;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpExchange;
import io.coppice.base.error.ErrorCode;
import io.coppice.fixtures.peer.FileServer;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** {@code url(…)}, against servers on loopback. In statements, {@code WEB} stands for the first. */
@Timeout(120)
class UrlTest extends FileStatements {
  private FileServer server;

  @BeforeEach
  void serve() throws IOException {
    server = new FileServer(directory);
  }

  @AfterEach
  void stop() {
    server.close();
  }

  @Override
  String filled(String sql) {
    return super.filled(sql).replace("WEB", server.authority());
  }

  private static boolean redirect(HttpExchange exchange, String to) throws IOException {
    exchange.getResponseHeaders().set("Location", to);
    exchange.sendResponseHeaders(302, -1);
    return true;
  }

  @Test
  void patternsSkipMissingAddressesAndFallBackOnMirrors() throws IOException {
    write("y=1/f08.csv", "1\n");
    run("INSERT INTO FUNCTION file('DIR/y=2/f10.csv', CSV, 'a Int8', 'gzip') VALUES (2)");
    write("a b.csv", "3\n");
    String both = " FROM url('http://WEB/y={1,2}/f{08..10}.csv?x=1')";
    assertThat(rows("SELECT *, _path, _file" + both))
        .isEqualTo("1 1 /y=1/f08.csv f08.csv|2 2 /y=2/f10.csv f10.csv");
    assertThat(rows("SELECT _size, _time > '2020-01-01'" + both + " WHERE y = 1")).isEqualTo("2 1");
    assertThat(rows("SELECT * FROM url('http://WEB/{none|a b}.csv', CSV)")).isEqualTo("3");
    server.takeRequests();
    assertThat(rows("SELECT a FROM url('http://WEB/y={1,2}/f08.csv', CSV, 'a Int8') WHERE y = 1"))
        .isEqualTo("1");
    assertThat(server.takeRequests()).containsExactly("GET /y=1/f08.csv");
    refuses(
        ErrorCode.RECEIVED_ERROR_FROM_REMOTE_IO_SERVER,
        "SELECT *" + both + " SETTINGS http_skip_not_found_url_for_globs = 0");
    refuses(
        ErrorCode.RECEIVED_ERROR_FROM_REMOTE_IO_SERVER, "SELECT * FROM url('http://WEB/none.csv')");
    refuses(ErrorCode.BAD_ARGUMENTS, "SELECT * FROM url('http://WEB/{1..1001}.csv')");
    refuses(ErrorCode.BAD_ARGUMENTS, "SELECT * FROM url('file://DIR/a b.csv')");
    refuses(ErrorCode.NOT_IMPLEMENTED, "INSERT INTO FUNCTION url('http://WEB/a.csv') SELECT 1");
  }

  private void writeParquet(int seed) throws IOException {
    run(
        "INSERT INTO FUNCTION file('DIR/a.parquet') SETTINGS engine_file_truncate_on_insert = 1,"
            + " output_format_parquet_row_group_size = 10000 SELECT number AS k, k * 7 % 10 AS"
            + " small, hex(sipHash128(k + "
            + seed
            + ")) AS wide FROM numbers(50000)");
  }

  @Test
  @Tag("extended")
  void onlyTheNeededRangesOfParquetAreFetched() throws IOException {
    writeParquet(0);
    long size = Files.size(directory.resolve("a.parquet"));
    String from = " FROM url('http://WEB/a.parquet')";
    assertThat(rows("SELECT count()" + from)).isEqualTo("50000");
    assertThat(server.takeRequests()).hasSize(1);
    server.takeSentBytes();
    assertThat(rows("SELECT sum(small)" + from)).isEqualTo("225000");
    assertThat(server.takeSentBytes()).as("one column").isLessThan(size / 8);
    assertThat(rows("SELECT uniqExact(wide)" + from + " WHERE k < 10")).isEqualTo("10");
    assertThat(server.takeSentBytes()).as("one row group").isLessThan(size / 3);
    assertThat(rows("SELECT length(wide)" + from + " WHERE bitXor(k, 1) = 20001")).isEqualTo("32");
    assertThat(server.takeSentBytes()).as("the filter's column first").isLessThan(size / 2);
    server.takeRequests();
    assertThat(rows("SELECT max(k), max(small), uniqExact(wide)" + from))
        .isEqualTo("49999 9 50000");
    assertThat(server.takeRequests()).as("the footer, and each row group").hasSize(6);
    server.answerWith(
        exchange -> {
          byte[] whole = Files.readAllBytes(directory.resolve("a.parquet"));
          exchange.sendResponseHeaders(200, 0);
          exchange.getResponseBody().write(whole);
          return true;
        });
    assertThat(rows("SELECT sum(small)" + from)).as("without ranges").isEqualTo("225000");
    assertThat(server.takeRequests()).hasSize(1);
  }

  @Test
  @Tag("extended")
  void aFileThatIsReplacedOrCutShortIsAnError() throws IOException {
    writeParquet(0);
    try (QueryResult result =
        session.execute(filled("SELECT uniqExact(wide) FROM url('http://WEB/a.parquet')"))) {
      session = new Session(engine);
      writeParquet(1);
      assertThatThrownBy(result::next).hasMessageContaining("was replaced");
    }
    server.answerWith(
        exchange -> {
          exchange.sendResponseHeaders(200, 100);
          exchange.getResponseBody().write("1\n2\n".getBytes(UTF_8));
          exchange.getResponseBody().flush();
          throw new IOException("the connection breaks");
        });
    refuses(ErrorCode.NETWORK_ERROR, "SELECT count() FROM url('http://WEB/a.csv', CSV, 'a Int8')");
  }

  @Test
  @Tag("extended")
  void aStalledReadEndsAtItsTimeLimitOrWhenItIsCancelled() {
    for (String file : List.of("head.csv", "body.csv", "body.parquet", "{body,head}.csv")) {
      AtomicBoolean cancels = new AtomicBoolean();
      server.answerWith(
          exchange -> {
            if (exchange.getRequestURI().getPath().contains("body")) {
              exchange.sendResponseHeaders(200, 0);
              exchange.getResponseBody().write("1\n".getBytes(UTF_8));
              exchange.getResponseBody().flush();
            }
            if (cancels.get()) {
              session.cancel();
            }
            return server.stall();
          });
      String query =
          "SELECT sum(a) FROM url('http://WEB/"
              + file
              + "', 'auto', 'a Int8') SETTINGS http_receive_timeout = ";
      refuses(ErrorCode.SOCKET_TIMEOUT, query + "0.1");
      refuses(ErrorCode.TIMEOUT_EXCEEDED, query + "0, max_execution_time = 0.1");
      cancels.set(true);
      refuses(ErrorCode.QUERY_WAS_CANCELLED, query + "0");
    }
  }

  @Test
  void onlyTheFirstServerGetsTheUserAndTheHeaders() throws IOException {
    write("a.csv", "1\n");
    List<String> seen = new CopyOnWriteArrayList<>();
    FileServer.Fault noting =
        exchange ->
            !seen.add(
                exchange.getRequestHeaders().getFirst("Authorization")
                    + " "
                    + exchange.getRequestHeaders().getFirst("X-Key"));
    try (FileServer other = new FileServer(directory)) {
      other.answerWith(noting);
      server.answerWith(
          exchange ->
              noting.answer(exchange)
                  || redirect(
                      exchange,
                      exchange.getRequestURI().getPath().equals("/first.csv")
                          ? "second"
                          : other.url("a.csv")));
      String query =
          "SELECT * FROM url('http://ann:hush@WEB/first.csv?key=hush', headers('X-Key' = 'hush'))"
              + " SETTINGS max_http_get_redirects = ";
      assertThat(rows(query + 2)).isEqualTo("1");
      assertThat(seen)
          .containsExactly("Basic YW5uOmh1c2g= hush", "Basic YW5uOmh1c2g= hush", "null null");
      assertThat(refuses(ErrorCode.TOO_MANY_REDIRECTS, query + 1)).hasMessageNotContaining("hush");
      assertThat(refuses(ErrorCode.BAD_ARGUMENTS, query.replace("'hush'", "'hush\\n'") + 2))
          .hasMessageNotContaining("hush");
      server.answerWith(
          exchange -> redirect(exchange, directory.resolve("a.csv").toUri().toString()));
      refuses(ErrorCode.BAD_ARGUMENTS, query + 2);
    }
  }

  @Test
  void aBusyServerIsAskedAgainAndAnEncodingIsDecoded() throws IOException {
    run("INSERT INTO FUNCTION file('DIR/d/x[1].csv', CSV, 'a Int8', 'deflate') VALUES (7)");
    AtomicBoolean busy = new AtomicBoolean(true);
    server.answerWith(
        exchange -> {
          if (busy.getAndSet(false)) {
            exchange.getResponseHeaders().set("Retry-After", "0");
            exchange.sendResponseHeaders(503, -1);
            return true;
          }
          exchange.getResponseHeaders().set("Content-Encoding", "deflate");
          return exchange.getRequestURI().getQuery() == null && redirect(exchange, "?v=2");
        });
    assertThat(
            rows("SELECT * FROM url('http://WEB/d/x[1].csv') SETTINGS max_http_get_redirects = 1"))
        .isEqualTo("7");
  }

  @Test
  @Tag("extended")
  void rangesMayBeRefusedShortenedOrIgnored() throws IOException {
    writeParquet(0);
    byte[] file = Files.readAllBytes(directory.resolve("a.parquet"));
    for (boolean ignores : List.of(false, true)) {
      server.answerWith(
          exchange -> {
            String[] ends = exchange.getRequestHeaders().getFirst("Range").split("[=-]", -1);
            if (ends[1].isEmpty()) {
              exchange.sendResponseHeaders(400, -1);
              return true;
            }
            boolean whole = ignores && !ends[1].equals("0");
            int from = whole ? 0 : Integer.parseInt(ends[1]);
            int size = whole ? file.length : Math.min(50_000, Integer.parseInt(ends[2]) + 1 - from);
            if (!whole) {
              exchange
                  .getResponseHeaders()
                  .set(
                      "Content-Range",
                      "bytes " + from + "-" + (from + size - 1) + "/" + file.length);
            }
            exchange.sendResponseHeaders(whole ? 200 : 206, size);
            exchange.getResponseBody().write(file, from, size);
            return true;
          });
      assertThat(rows("SELECT uniqExact(wide) FROM url('http://WEB/a.parquet')"))
          .isEqualTo("50000");
    }
  }

  @Test
  void rangesGoStraightToTheTargetOfARedirect() throws IOException {
    writeParquet(0);
    server.answerWith(
        exchange ->
            exchange.getRequestURI().getPath().equals("/b.parquet")
                && redirect(exchange, "a.parquet"));
    assertThat(
            rows(
                "SELECT sum(small) FROM url('http://WEB/b.parquet') SETTINGS max_http_get_redirects = 1"))
        .isEqualTo("225000");
    assertThat(server.takeRequests()).containsOnlyOnce("GET /b.parquet");
  }

  @Test
  void onlyASampleOfManyFilesIsOpenedForTheColumns() throws IOException {
    write("a.csv", "1\n");
    run("DESCRIBE url('http://WEB/a.csv?n={1..1000}')");
    assertThat(server.takeRequests()).hasSize(17);
  }
}
