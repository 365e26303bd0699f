package io.coppice.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.ForkedJvm;
import io.coppice.fixtures.peer.FileServer;
import io.coppice.query.Session;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The table function {@code s3}, with a real S3 server and with one that fails. */
@Timeout(300)
class S3FunctionTest {
  @TempDir Path directory;
  private Engine engine;
  private Session session;

  @BeforeEach
  void open() {
    engine = Engine.open(EngineConfig.at(directory.resolve("data")).withBackgroundThreads(0));
    session = new Session(engine);
  }

  @AfterEach
  void close() {
    engine.close();
  }

  private static String call(String url, String more) {
    return "s3('%s', '%s', '%s'%s)".formatted(url, S3Server.KEY, S3Server.SECRET, more);
  }

  private List<String> texts(String query) throws IOException {
    return session.query(String.class, query);
  }

  private void refuses(ErrorCode code, String words, String sql) {
    assertThatThrownBy(() -> session.update(sql), sql)
        .isInstanceOfSatisfying(
            EngineException.class, e -> assertThat(e.code()).as(e.getMessage()).isEqualTo(code))
        .hasMessageContaining(words)
        .hasMessageNotContaining(S3Server.SECRET);
  }

  @Test
  @Tag("extended")
  void whatIsWrittenIsReadBack() throws IOException {
    try (S3Server server = new S3Server(directory)) {
      String rows = " SELECT number AS n, 2020 + n % 2 AS y, 'a b' AS s FROM numbers(4)";
      session.update(
          "INSERT INTO FUNCTION "
              + call(server.url("h"), ", Native")
              + " PARTITION BY (y, s)"
              + rows);
      assertThat(
              texts(
                  "SELECT toString(tuple(*)) FROM "
                      + call(server.url("h/**.native"), "")
                      + " WHERE y = 2021"))
          .containsExactly("(1,'a b',2021)", "(3,'a b',2021)");
      String root = call(server.url("odd"), ", Native, partition_strategy = 'hive'");
      session.update(
          "INSERT INTO FUNCTION " + root + " PARTITION BY s SELECT 1 AS n, 'a+b c/%41' AS s");
      session.update(
          "INSERT INTO FUNCTION "
              + call(server.url("odd/_temporary/a"), ", Native")
              + " SELECT 2 AS n");
      assertThat(texts("SELECT s FROM " + root)).containsExactly("a+b c/%41");

      String insert =
          "INSERT INTO FUNCTION "
              + call(server.url("w%20{_partition_id}.csv.gz"), "")
              + " PARTITION BY y";
      session.update(insert + rows);
      refuses(ErrorCode.BAD_ARGUMENTS, "already exists", insert + rows);
      session.update(insert + " SETTINGS s3_create_new_file_on_insert = 1" + rows + " LIMIT 1");
      session.update(insert + " SETTINGS s3_truncate_on_insert = 1" + rows + " LIMIT 1");
      assertThat(
              texts(
                  "SELECT concat(_path, ' ', toString(c1)) FROM "
                      + call(server.url("w 202{0,1}.*"), "")))
          .containsExactly(
              "bucket/w 2020.1.csv.gz 0",
              "bucket/w 2020.csv.gz 0",
              "bucket/w 2021.csv.gz 1",
              "bucket/w 2021.csv.gz 3");

      String large = call(server.url("large.tsv"), ", format = 'TSV', structure = 's String'");
      session.update(
          "INSERT INTO FUNCTION "
              + large
              + " SELECT repeat(toString(number % 10), 999) FROM numbers(9000)");
      assertThat(texts("SELECT toString((sum(length(s)), max(_size))) FROM " + large))
          .containsExactly("(8991000,9000000)");

      refuses(
          ErrorCode.S3_ERROR,
          "does not exist",
          "SELECT * FROM " + call(server.url("none.csv"), ", CSV, 'a Int8'"));
      assertThat(texts("SELECT * FROM " + call(server.url("none*"), ", CSV, 'a String'")))
          .isEmpty();
      refuses(
          ErrorCode.S3_ERROR, "403", "SELECT * FROM s3('" + server.url("large.tsv") + "', NOSIGN)");
      refuses(
          ErrorCode.S3_ERROR,
          "403",
          "SELECT * FROM " + large.replace(S3Server.SECRET, S3Server.SECRET + "!"));
      refuses(
          ErrorCode.BAD_ARGUMENTS,
          "url()",
          "SELECT * FROM s3('" + server.url("a.csv?X-Amz-Signature=1") + "')");
    }
  }

  @Test
  void anInsertThatFailsLeavesNoObject() throws IOException {
    try (FaultyS3 store = new FaultyS3()) {
      String insert =
          "INSERT INTO FUNCTION "
              + call(store.url("{_partition_id}.csv"), "")
              + " PARTITION BY n % 3 SELECT number AS n";
      refuses(
          ErrorCode.FUNCTION_THROW_IF_VALUE_IS_NON_ZERO,
          "",
          insert + ", throwIf(n = 99999) FROM numbers(100000)");
      store.fault =
          request ->
              request.method().equals("PUT")
                  && request.key().equals("2.csv")
                  && request.refuse(403, "AccessDenied");
      refuses(ErrorCode.S3_ERROR, "2.csv", insert + " FROM numbers(9)");
      assertThat(store.objects).isEmpty();
    }
  }

  @Test
  @Tag("extended")
  void anObjectThatIsReplacedDuringItsReadIsAnError() throws IOException {
    Path object = Files.createDirectories(directory.resolve("bucket")).resolve("a.csv");
    Files.writeString(object, "1\n".repeat(1 << 20));
    try (FileServer store = new FileServer(directory)) {
      store.answerWith(
          exchange -> {
            if (String.valueOf(exchange.getRequestHeaders().getFirst("Range"))
                .startsWith("bytes=1")) {
              Files.writeString(object, "2\n".repeat(1 << 20));
            }
            return false;
          });
      refuses(
          ErrorCode.S3_ERROR,
          "was replaced",
          "SELECT sum(a) FROM " + call(store.url("bucket/a.csv"), ", CSV, 'a Int8'"));
      store.answerWith(exchange -> exchange.getRequestMethod().equals("GET") && store.stall());
      refuses(
          ErrorCode.TIMEOUT_EXCEEDED,
          "",
          "SELECT * FROM "
              + call(store.url("bucket/a.csv"), "")
              + " SETTINGS max_execution_time = 0.2");
    }
  }

  @Test
  void aPatternOfOneDirectoryListsNoOthers() throws IOException {
    Files.createDirectories(directory.resolve("bucket"));
    List<String> queries = new CopyOnWriteArrayList<>();
    try (FileServer store = new FileServer(directory)) {
      store.answerWith(exchange -> !queries.add(exchange.getRequestURI().getQuery()));
      for (String pattern : List.of("*.csv", "*/a.csv")) {
        assertThat(
                texts(
                    "SELECT * FROM "
                        + call(store.url("bucket/top/" + pattern), ", CSV, 's String'")))
            .isEmpty();
      }
      assertThat(queries.get(0)).contains("delimiter=/", "encoding-type=url");
      assertThat(queries.get(1)).doesNotContain("delimiter");
    }
  }

  private void put(String key, String text) throws IOException {
    Path file = directory.resolve("bucket/" + key);
    Files.createDirectories(file.getParent());
    Files.writeString(file, text);
  }

  @Test
  @Tag("extended")
  void onlyTheFoldersThatPassAreListed() throws IOException {
    for (int i = 0; i < 100; i++) {
      put("flat/day=%s/%s.csv".formatted(i / 10, i), i + "\n");
      put("deep/day=%s/hour=%s/a.csv".formatted(i / 10, i % 10), i + "\n");
    }
    put("flat/_temporary/0.csv", "1000\n");
    try (FileServer store = new FileServer(directory)) {
      store.listInPagesOf(11);
      String flat = call(store.url("bucket/flat/*/*.csv"), "");
      String deep = call(store.url("bucket/deep/**"), ", CSV, 'c1 Int8, hour Int8'");
      String sum = "SELECT toString(sum(c1)) FROM ";
      for (String from : List.of(flat, deep)) {
        store.takeRequests();
        assertThat(texts(sum + from + " WHERE day = 7 AND _size > 0 AND _file != ''"))
            .containsExactly("745");
        assertThat(store.takeRequests())
            .filteredOn(request -> !request.endsWith(".csv"))
            .hasSize(4);
        assertThat(texts(sum + from + " WHERE day = 7 OR c1 = 50")).containsExactly("795");
        assertThat(texts(sum + from)).containsExactly("4950");
      }
      assertThat(texts(sum + deep + " WHERE day IN (4, 5) AND hour = 1")).containsExactly("92");
      put("deep/day=5/hour=x/a.csv", "1\n");
      assertThat(texts(sum + call(store.url("bucket/deep/**"), "") + " WHERE hour = 'x'"))
          .containsExactly("1");
      put("flat/day=5x/notes.txt", "");
      assertThat(texts(sum + flat + " WHERE day + 1 = 8")).containsExactly("745");
      put("flat/day=5x/a.csv", "1\n");
      assertThat(texts(sum + flat + " WHERE day = '5x'")).containsExactly("1");
    }
  }

  /** Prints a line for each statement after the data directory. */
  public static final class Statements {
    private Statements() {}

    public static void main(String[] arguments) throws IOException {
      try (Engine own = Engine.open(EngineConfig.at(Path.of(arguments[0])))) {
        for (String sql : List.of(arguments).subList(1, arguments.length)) {
          try {
            System.out.println(new Session(own).query(String.class, sql));
          } catch (EngineException e) {
            System.out.println(e.code().name() + " " + e.getMessage());
          }
        }
      }
    }
  }

  /** With a hosts file, the JVM looks no name up. */
  @Test
  @Tag("extended")
  void aHostMayHaveAnUnderscore() throws IOException, InterruptedException {
    Path hosts = Files.writeString(directory.resolve("hosts"), "127.0.0.1 localhost file_store\n");
    put("a.csv", "text\n".repeat(100_000));
    try (FileServer web = new FileServer(directory);
        S3Server store = new S3Server(Files.createDirectory(directory.resolve("s3")))) {
      session.update("INSERT INTO FUNCTION " + call(store.url("b.csv"), "") + " SELECT 'signed'");
      List<String> seen = new CopyOnWriteArrayList<>();
      web.answerWith(
          exchange -> {
            seen.add(
                exchange.getRequestHeaders().getFirst("Host")
                    + " "
                    + exchange.getRequestHeaders().getFirst("Authorization"));
            exchange.getResponseHeaders().set("Location", "bucket/a.csv");
            switch (exchange.getRequestURI().getPath()) {
              case "/moved.csv" -> exchange.sendResponseHeaders(302, -1);
              case "/cut.csv" -> {
                exchange.sendResponseHeaders(200, 9);
                exchange.getResponseBody().write('x');
                exchange.getResponseBody().flush();
                throw new IOException("cut");
              }
              default -> {
                return false;
              }
            }
            return true;
          });
      String host = web.authority().replace("127.0.0.1", "file_store");
      String url = "SELECT toString(countIf(c1 != '')) FROM url('http://a_b:c@" + host;
      assertThat(store.url("")).contains("127.0.0.1");
      assertThat(
              ForkedJvm.run(
                  List.of("-Djdk.net.hosts.file=" + hosts, "-Dhttp.nonProxyHosts=*"),
                  Statements.class,
                  256,
                  256,
                  directory.resolve("other").toString(),
                  url + "/moved.csv') SETTINGS max_http_get_redirects = 1",
                  url + "/bucket/a.csv') WHERE _size = 1",
                  url + "/moved.csv')",
                  url + "/cut.csv')",
                  url + "/none.csv')",
                  "SELECT c1 FROM " + call(store.url("b*").replace("127.0.0.1", "file_store"), "")))
          .containsSubsequence(
              "[100000]", "[0]", "TOO_MANY_REDIRECTS", "NETWORK_ERROR", "status 404", "[signed]");
      assertThat(seen).containsOnly(host + " Basic YV9iOmM=");
    }
  }

  @Test
  void aKeyThatXmlCannotHoldIsListedWithEscapes() throws IOException {
    put("a b.csv", "x\n");
    byte[] page =
        ("<ListBucketResult><Name>bucket</Name><EncodingType>url</EncodingType>"
                + "<Contents><Key>%01</Key><Size>1</Size></Contents>"
                + "<Contents><Key>a%20b.csv</Key><Size>2</Size></Contents></ListBucketResult>")
            .getBytes(StandardCharsets.UTF_8);
    try (FileServer store = new FileServer(directory)) {
      store.answerWith(
          exchange -> {
            if (!String.valueOf(exchange.getRequestURI().getQuery())
                .contains("encoding-type=url")) {
              return false;
            }
            exchange.sendResponseHeaders(200, page.length);
            exchange.getResponseBody().write(page);
            return true;
          });
      assertThat(texts("SELECT _file FROM " + call(store.url("bucket/**.csv"), "")))
          .containsExactly("a b.csv");
    }
  }
}
