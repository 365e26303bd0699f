package io.coppice.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.peer.FileServer;
import io.coppice.query.Session;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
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
}
