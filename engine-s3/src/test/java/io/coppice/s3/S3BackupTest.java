package io.coppice.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.backup.store.FileStore;
import io.coppice.backup.store.S3Endpoint;
import io.coppice.base.time.TimeSource;
import io.coppice.engine.Engine;
import io.coppice.fixtures.peer.ChdbPeer;
import io.coppice.fixtures.peer.SocketProxy;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Backups in a real S3 server. */
@Timeout(600)
class S3BackupTest {
  private static final String ROWS =
      "SELECT concat(toString(count()), ' ', toString(sum(cityHash64(s)))) FROM ";

  @TempDir static Path shared;
  private static S3Server server;

  @TempDir Path directory;

  @BeforeAll
  static void start() throws IOException {
    server = new S3Server(shared);
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  private static String sql(Engine engine, String statement) throws IOException {
    try (QueryResult result = new Session(engine).execute(statement)) {
      return result.next() ? result.batch().contentToTSVString().split("\n", 2)[1].strip() : "";
    }
  }

  /** Its one column file has more than two parts of an upload. */
  private static List<String> script(String backup, String increment) {
    return List.of(
        "CREATE DATABASE d",
        "CREATE TABLE d.`a b/ü` (k UInt64, s String CODEC(NONE)) ENGINE = MergeTree ORDER BY k",
        "INSERT INTO d.`a b/ü` SELECT number, repeat(toString(number), 200) FROM numbers(20000)",
        "BACKUP DATABASE d TO " + server.location(backup),
        "INSERT INTO d.`a b/ü` VALUES (1, 'more')",
        "BACKUP DATABASE d TO "
            + server.location(increment)
            + " SETTINGS base_backup = "
            + server.location(backup));
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(strings = {"", ".tar"})
  void anIncrementIsRestoredAndNoKeyIsKept(String ending) throws IOException {
    try (Engine engine = Engine.open(directory)) {
      for (String statement : script("full" + ending, "more" + ending)) {
        sql(engine, statement);
      }
      sql(engine, "RESTORE DATABASE d AS e FROM " + server.location("more" + ending));

      assertThat(sql(engine, ROWS + "e.`a b/ü`"))
          .startsWith("20001 ")
          .isEqualTo(sql(engine, ROWS + "d.`a b/ü`"));
      assertThatThrownBy(
              () -> sql(engine, "BACKUP DATABASE d TO " + server.location("full" + ending)))
          .hasMessageContaining("is not empty");
      assertThatThrownBy(
              () ->
                  sql(
                      engine,
                      "RESTORE ALL FROM "
                          + server.location("x").replace(S3Server.SECRET, "wrong-secret")))
          .hasMessageContaining("403");
      assertThat(sql(engine, "SELECT name, base_backup_name, error FROM system.backups"))
          .contains(server.url("full"))
          .doesNotContain("secret");
      assertThat(server.bucket.resolve(ending.isEmpty() ? "more/.backup" : "more.tar"))
          .binaryContent()
          .asString()
          .contains(server.url("full"))
          .doesNotContain(S3Server.SECRET);
    }
  }

  private static FileStore store(String url) {
    return new AwsS3Provider().open(new S3Endpoint(url, S3Server.KEY, S3Server.SECRET, ""));
  }

  private static void write(FileStore store, String name, byte[] bytes) throws IOException {
    try (FileStore.Output out = store.create(name, bytes.length)) {
      out.write(ByteBuffer.wrap(bytes));
      out.finish();
    }
  }

  private static List<Path> files() throws IOException {
    try (Stream<Path> all = Files.walk(server.bucket.getParent())) {
      return all.filter(Files::isRegularFile).sorted().toList();
    }
  }

  @Test
  void anObjectIsNeverReplacedAndAnUnfinishedUploadIsAborted() throws IOException {
    try (FileStore store = store(server.url("once"))) {
      write(store, "file", new byte[] {1});
      List<Path> before = files();

      for (int size : List.of(2, S3Upload.PART_BYTES + 1)) {
        assertThatThrownBy(() -> write(store, "file", new byte[size]))
            .isInstanceOf(FileAlreadyExistsException.class);
      }
      try (FileStore.Output out = store.create("unfinished", 0)) {
        out.write(ByteBuffer.allocate(S3Upload.PART_BYTES + 1));
      }

      assertThat(files()).isEqualTo(before);
      assertThat(store.size("file")).hasValue(1);
      write(store, "deep/other", new byte[] {2});
      store.deleteAllExcept("file");
      assertThat(store.isEmptyExcept("file")).isTrue();
      assertThat(store.isEmptyExcept("other")).isFalse();
    }
  }

  @Test
  @Tag("extended")
  void aLostReplyAndABrokenDownloadAreRetried() throws Exception {
    byte[] bytes = new byte[3 * S3Upload.PART_BYTES];
    new Random(1).nextBytes(bytes);
    try (SocketProxy proxy = new SocketProxy(server.port);
        FileStore store = store("http://" + proxy.address() + "/bucket/retried")) {
      proxy.set(SocketProxy.Mode.SWALLOW_REPLIES);
      FutureTask<Boolean> upload =
          new FutureTask<>(
              () -> {
                write(store, "small", new byte[] {1});
                return true;
              });
      new Thread(upload).start();
      while (!upload.isDone() && !Files.exists(server.bucket.resolve("retried/small"))) {
        TimeSource.system().pause(Duration.ofMillis(20));
      }
      proxy.reset();
      assertThat(upload.get()).isTrue();

      write(store, "large", bytes);
      try (InputStream in = Channels.newInputStream(store.open("large"))) {
        assertThat(in.readNBytes(1000)).isEqualTo(Arrays.copyOf(bytes, 1000));
        proxy.reset();
        assertThat(
                Arrays.mismatch(in.readAllBytes(), Arrays.copyOfRange(bytes, 1000, bytes.length)))
            .isEqualTo(-1);
      }
    }
  }

  @Tag("peer")
  @ParameterizedTest
  @ValueSource(strings = {"", ".tar.gz"})
  void eachEngineRestoresTheIncrementOfTheOther(String ending) throws IOException {
    Path config =
        Files.writeString(
            directory.resolve("config.xml"),
            """
            <clickhouse><s3>
              <use_environment_credentials>false</use_environment_credentials>
              <test><endpoint>%s</endpoint><region>us-east-1</region>
                <access_key_id>%s</access_key_id><secret_access_key>%s</secret_access_key></test>
            </s3></clickhouse>
            """
                .formatted(server.url(""), S3Server.KEY, S3Server.SECRET));
    try (Engine engine = Engine.open(directory.resolve("data"));
        ChdbPeer peer = ChdbPeer.start(directory.resolve("peer"), config)) {
      for (String statement : script("ours-1" + ending, "ours-2" + ending)) {
        sql(engine, statement);
      }
      script("theirs-1" + ending, "theirs-2" + ending).forEach(peer::run);

      String restore = "RESTORE DATABASE d AS e FROM ";
      sql(engine, restore + server.location("theirs-2" + ending));
      peer.run(
          restore
              + server.location("ours-2" + ending)
              + " SETTINGS use_same_s3_credentials_for_base_backup = 1");

      assertThat(List.of(sql(engine, ROWS + "e.`a b/ü`"), peer.text(ROWS + "e.`a b/ü`").strip()))
          .containsOnly(peer.text(ROWS + "d.`a b/ü`").strip());
    }
  }
}
