package io.coppice.query.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.engine.Engine;
import io.coppice.expression.setting.CorrectedCalls;
import io.coppice.language.expression.Expression;
import io.coppice.language.parse.Parser;
import io.coppice.language.type.PlainType;
import io.coppice.protocol.QueryPacket;
import io.coppice.protocol.Revision;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import io.coppice.query.shard.StagedSelect;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Definitions that release c3a5bef4 has stored keep their meaning. It ran {@code former.sql} to
 * write {@code former.tar.gz}, which ends with a backup that fails at its time limit. It then
 * answered {@code former-questions.sql} with {@code former-answers.tsv}.
 */
class FormerRulesTest {
  @TempDir Path directory;
  private Path release;
  private Engine engine;

  @BeforeEach
  void open() throws Exception {
    release = Path.of(getClass().getResource("/releases/c3a5bef4").toURI());
    Process tar =
        new ProcessBuilder(
                "tar",
                "-xzf",
                release.resolve("former.tar.gz").toString(),
                "-C",
                directory.toString())
            .start();
    assertThat(tar.waitFor()).isZero();
    engine = Engine.open(directory.resolve("data"));
  }

  @AfterEach
  void close() {
    engine.close();
  }

  private String sql(String statement) throws IOException {
    return Texts.tsv(new Session(engine), engine.allocator(), statement);
  }

  @Test
  void keysDefaultsAndViewsAnswerAsTheyDid() throws IOException {
    List<String> answers = new ArrayList<>();
    for (String question : Files.readAllLines(release.resolve("former-questions.sql"))) {
      sql(question).lines().forEach(answers::add);
    }
    assertThat(answers).isEqualTo(Files.readAllLines(release.resolve("former-answers.tsv")));
  }

  @Test
  void aNewQueryIsNotPrunedByTheFormerMeaningOfItsText() throws IOException {
    assertThat(sql("SELECT k FROM zoned WHERE toDate(CAST(at AS DateTime)) = '2024-05-01'"))
        .isEqualTo("1");
    assertThat(sql("SELECT k FROM zoned WHERE toHour(CAST(at AS DateTime)) = 1")).isEqualTo("1");
    assertThat(
            sql(
                "SELECT toDate(CAST(at AS DateTime)) AS d, count() FROM zoned GROUP BY d ORDER BY d"))
        .isEqualTo("2024-04-30\t1\n2024-05-01\t1");
  }

  @Test
  void storedIndexesHideNoTextAfterABrokenCharacter() throws IOException {
    for (String column : List.of("a", "b", "c", "d")) {
      assertThat(sql("SELECT k FROM texts WHERE " + column + " LIKE '% noir %'"))
          .as(column)
          .isEqualTo("1");
    }
  }

  @Test
  void aStoredTtlThatSetsAKeyLeavesSortedParts() throws IOException {
    sql("OPTIMIZE TABLE rolled FINAL");
    assertThat(sql("SELECT groupArray((a, b)) FROM rolled")).isEqualTo("[(1,5),(1,6),(1,7),(2,3)]");
  }

  @Test
  @Tag("extended")
  void aFailedBackupIsResumed() throws IOException {
    Path backup = directory.resolve("failed");
    assertThat(backup.resolve(".unfinished")).exists();
    sql("BACKUP TABLE bulky TO File('%s')".formatted(backup));
    sql("RESTORE TABLE bulky AS again FROM File('%s')".formatted(backup));
    assertThat(sql("SELECT count() FROM again WHERE h = cityHash64(k)")).isEqualTo("3001");
  }

  @Test
  @Tag("extended")
  void aBackupAndItsRestoreReadAPartitionInTheZoneOfTheirSession() throws IOException {
    String rest = " PARTITION '2024-01-01 11:00:00' %s File('%s')";
    Session session = new Session(engine);
    session.execute("SET session_timezone = 'Europe/Berlin'").close();
    session.execute("BACKUP TABLE pending" + rest.formatted("TO", directory.resolve("b"))).close();
    session
        .execute("RESTORE TABLE pending AS hour" + rest.formatted("FROM", directory.resolve("b")))
        .close();
    assertThat(sql("SELECT at FROM hour")).isEqualTo("2024-01-01 10:30:00");
  }

  @Test
  void aShardNamesItsColumnsByTheCallsThatItWasSent() throws IOException {
    Session session = new Session(engine);
    session.stopAt(
        new StagedSelect.Request(QueryPacket.Stage.WITH_MERGEABLE_STATE, Revision.CURRENT));
    String query =
        "SELECT toUnixTimestamp(at), toHour(CAST(at AS DateTime)) FROM zoned WHERE k = 1";
    try (QueryResult result = session.execute(query)) {
      assertThat(result.columns())
          .extracting(column -> column.name())
          .containsExactly("toUnixTimestamp(at)", "toHour(CAST(at, 'DateTime'))");
    }
    assertThat(Texts.tsv(session, engine.allocator(), query)).endsWith("\t1");
  }

  @Test
  void checksAreAddedOnceAndRemovedForClassicServers() {
    CorrectedCalls calls = CorrectedCalls.over(Map.of("d", PlainType.DATE, "s", PlainType.STRING));
    for (String text :
        List.of(
            "toUnixTimestamp(d) + 1",
            "toUnixTimestamp(s, 'Asia/Tokyo')",
            "arrayMap(x -> toUnixTimestamp(x), [s])",
            "if(s = '', NULL, (1, 2))")) {
      Expression written = Parser.expression(text);
      Expression checked = calls.all(written, CorrectedCalls::mayChange);
      assertThat(checked.text()).contains("_CAST");
      assertThat(calls.all(checked, CorrectedCalls::mayChange)).isEqualTo(checked);
      assertThat(CorrectedCalls.unchecked(checked)).isEqualTo(written);
    }
  }
}
