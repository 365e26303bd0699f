package io.coppice.query.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.disk.LocalDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Engine;
import io.coppice.language.statement.TableName;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Data that a release wrote still opens and answers alike. In each directory of {@code releases},
 * that release ran {@code make.sql} to write {@code directory.tar.gz}, and then {@code
 * questions.sql} to write {@code answers.tsv}. These files are never made again by later code.
 */
@ParameterizedClass
@ValueSource(strings = {"bb22a77", "60fa973e", "ba281d02", "c3a5bef4", "7faa8ab4a"})
class ReleasedDataTest {
  @Parameter String name;
  @TempDir Path directory;

  private Path release;

  @BeforeEach
  void unpack() throws IOException, InterruptedException, URISyntaxException {
    release = Path.of(ReleasedDataTest.class.getResource("/releases/" + name).toURI());
    Process tar =
        new ProcessBuilder(
                "tar",
                "-xzf",
                release.resolve("directory.tar.gz").toString(),
                "-C",
                directory.toString())
            .redirectErrorStream(true)
            .start();
    String said = new String(tar.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(tar.waitFor()).as(said).isZero();
  }

  @Test
  void theDirectoryAnswersAsItDid() throws IOException {
    List<String> answers = new ArrayList<>();
    try (Engine engine = Engine.open(directory.resolve("data"))) {
      assertThat(engine.unserved()).isEmpty();
      Session session = new Session(engine);
      for (String sql : Files.readAllLines(release.resolve("questions.sql"))) {
        Texts.tsv(session, engine.allocator(), sql).lines().forEach(answers::add);
      }
      for (String table : List.of("wide", "versions", "patched", "pending", "lenient")) {
        assertThat(
                Texts.tsv(
                    session,
                    engine.allocator(),
                    "CHECK TABLE shop." + table + " SETTINGS check_query_single_value_result = 1"))
            .as(table)
            .isEqualTo("1");
      }
      if (Files.exists(directory.resolve("data/access"))) {
        requireThatItsUsersKeepTheirRights(engine);
      }
    }
    assertThat(answers).isEqualTo(Files.readAllLines(release.resolve("answers.tsv")));
  }

  private static void requireThatItsUsersKeepTheirRights(Engine engine) throws IOException {
    Session ann = Session.of(engine, "ann", "secret");
    assertThat(Texts.tsv(ann, engine.allocator(), "SELECT k FROM calls ORDER BY k"))
        .isEqualTo("2\n4");
    assertThat(Texts.tsv(ann, engine.allocator(), "SELECT net FROM turnover")).isEqualTo("1000");
    assertThat(Texts.tsv(ann, engine.allocator(), "SELECT getSetting('max_threads')"))
        .isEqualTo("1");
    assertThatThrownBy(() -> ann.execute("SELECT total FROM calls"))
        .isInstanceOfSatisfying(
            EngineException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.ACCESS_DENIED));
  }

  @Test
  void itsDetachedPartIsAttachedWithTheNewType() throws IOException {
    try (Engine engine = Engine.open(directory.resolve("data"))) {
      Session session = new Session(engine);
      session.execute("ALTER TABLE shop.pending ATTACH PARTITION 1").close();

      assertThat(Texts.tsv(session, engine.allocator(), "SELECT * FROM shop.pending WHERE k = 1"))
          .isEqualTo("1\t10\t100");
    }
  }

  @Test
  void itsBackupIsRestored() throws IOException {
    try (Engine engine = Engine.open(directory.resolve("other"))) {
      engine.restoreTable(
          new LocalDisk(directory.resolve("backup")),
          TableName.of("shop", "versions"),
          TableName.of("default", "t"),
          false);

      assertThat(
              Texts.tsv(
                  new Session(engine), engine.allocator(), "SELECT s FROM t FINAL ORDER BY k"))
          .isEqualTo("new\nonly");
    }
  }
}
