package io.coppice.query.source;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.Sweep;
import io.coppice.parts.scan.BatchStream;
import io.coppice.parts.scan.Scan;
import io.coppice.query.Session;
import io.coppice.query.fixture.RandomTextTable;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.apache.arrow.vector.BaseVariableWidthVector;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Searches find the same rows with and without the files of text indexes, and read less with them.
 */
class TextIndexTest {
  @TempDir Path directory;
  private Engine engine;

  @BeforeEach
  void open() throws IOException {
    engine =
        Engine.open(
            EngineConfig.at(directory).withDurability(Durability.FAST).withBackgroundThreads(0));
  }

  @AfterEach
  void close() throws IOException {
    engine.close();
  }

  private void run(String... statements) throws IOException {
    for (String sql : statements) {
      new Session(engine).execute(sql).close();
    }
  }

  private String ask(String sql) throws IOException {
    return Texts.tsv(new Session(engine), engine.allocator(), sql);
  }

  @Test
  void aFixedStringInAListFindsPaddedStrings() throws IOException {
    run(
        "CREATE TABLE z (s String, INDEX i s TYPE text(tokenizer = array)) ORDER BY ()",
        "INSERT INTO z VALUES ('a\\0'), ('a\\0'), ('a'), ('b')");
    String query = "SELECT count() FROM z WHERE %s IN (toFixedString('a', 2), 'b')";
    assertThat(ask(query.formatted("s")))
        .isEqualTo(ask(query.formatted("concat(s, '')")))
        .isEqualTo("4");
  }

  @Test
  @Tag("extended")
  @Tag("sweep")
  void rowsDoNotDependOnWhichPartsHaveTheIndex() throws IOException {
    long first = Seeds.seed();
    for (long seed = first; seed < first + Seeds.count(Sweep.size(4, 60)); seed++) {
      RandomTextTable table = new RandomTextTable(seed);
      run("CREATE OR REPLACE TABLE t " + table.definition(), "INSERT INTO t " + table.values());
      run("INSERT INTO t " + table.values(), table.change(), table.change());
      if (seed % 3 == 0) {
        run("UPDATE t SET s = " + table.text(3) + " WHERE id % 7 = 0");
      }
      run(
          "CREATE OR REPLACE TABLE bare " + table.definition(),
          "INSERT INTO bare SELECT * FROM t",
          "ALTER TABLE bare CLEAR INDEX i, CLEAR INDEX ia, CLEAR INDEX ik, CLEAR INDEX iv");
      assertThat(
              ask(
                  "SELECT sum(data_compressed_bytes) FROM system.data_skipping_indices WHERE table = 'bare' AND type = 'text'"))
          .isEqualTo("0");
      for (int i = 0; i < 30; i++) {
        String condition = table.condition();
        String sql =
            List.of(
                    "SELECT count() FROM %s WHERE %s",
                    "SELECT * FROM %s WHERE %s ORDER BY id",
                    "SELECT id, s FROM %s WHERE %s ORDER BY id DESC LIMIT 5")
                .get(i % 3);
        assertThat(ask(sql.formatted("t", condition)))
            .as("seed %d: %s\n%s", seed, table.definition(), condition)
            .isEqualTo(ask(sql.formatted("bare", condition)));
      }
    }
  }

  private Path logs() throws IOException {
    run(
        "CREATE TABLE t (id UInt32, s String, INDEX i s TYPE text(tokenizer = splitByNonAlpha)) ENGINE = MergeTree ORDER BY id"
            + " SETTINGS min_bytes_for_wide_part = 0, index_granularity = 100, string_serialization_version = 'single_stream'",
        "INSERT INTO t SELECT number, concat('word', toString(number % 7), ' group', toString(intDiv(number, 10)), repeat('.', number % 90)) FROM numbers(5000)");
    return Path.of(ask("SELECT path FROM system.parts WHERE active"));
  }

  private void overwrite(Path file, byte[] bytes) throws IOException {
    close();
    Files.write(file, bytes);
    open();
  }

  @Test
  void exactSearchesDoNotReadTheColumn() throws IOException {
    Path column = logs().resolve("s.bin");
    overwrite(column, new byte[(int) Files.size(column)]);

    assertThat(ask("SELECT count() FROM t WHERE hasToken(s, 'word3')")).isEqualTo("714");
    assertThat(ask("SELECT id FROM t WHERE hasAllTokens(s, 'word3 group7')")).isEqualTo("73");
    assertThat(ask("SELECT count() FROM t WHERE NOT hasAnyTokens(s, ['group1', 'group2'])"))
        .isEqualTo("4980");
    assertThat(ask("SELECT sum(id) FROM t WHERE hasToken(s, 'group0') OR id = 1000"))
        .isEqualTo("1045");
    assertThat(ask("SELECT count() FROM t WHERE s LIKE '%oup49%'")).isEqualTo("110");
    assertThat(ask("SELECT count() FROM t WHERE s = 'word1 nothing'")).isEqualTo("0");
    assertThatThrownBy(() -> ask("SELECT count() FROM t WHERE s = 'word0 group0'"))
        .isInstanceOf(EngineException.class);
  }

  @Test
  void aScanOfTheJavaApiSearchesAsAQueryDoes() throws IOException {
    run(
        "CREATE TABLE t (s String, INDEX i s TYPE text(tokenizer = array, preprocessor = lower(s))) ENGINE = MergeTree ORDER BY s SETTINGS index_granularity = 1",
        "INSERT INTO t VALUES ('A b'), ('a'), ('b'), ('c')");
    Scan scan = engine.table("t").scan().where("hasAnyTokens(s, 'a B') OR s IN ('c', 'd')");

    assertThat(scan.explain(engine.allocator()).granulesAfterIndexes()).isEqualTo(2);
    assertThat(values(scan)).containsExactly("A b", "c");
    assertThat(values(scan.pruning(false))).containsExactly("A b", "c");
    assertThat(values(scan.asWritten(true))).containsExactly("a", "c");
  }

  private List<String> values(Scan scan) throws IOException {
    List<String> values = new ArrayList<>();
    try (BatchStream batches = scan.open(engine.allocator())) {
      while (batches.next()) {
        for (int row = 0; row < batches.batch().getRowCount(); row++) {
          values.add(
              new String(
                  ((BaseVariableWidthVector) batches.batch().getVector(0)).get(row),
                  StandardCharsets.UTF_8));
        }
      }
    }
    return values;
  }

  @Test
  void aDamagedFileIsNamed() throws IOException {
    Path part = logs();
    Random random = new Random(Seeds.seed());
    for (String name : List.of("skp_idx_i.idx", "skp_idx_i.dct.idx", "skp_idx_i.pst.idx")) {
      Path file = part.resolve(name);
      byte[] sound = Files.readAllBytes(file);
      byte[] damaged = sound.clone();
      damaged[random.nextInt(damaged.length)] ^= (byte) (1 << random.nextInt(8));
      overwrite(file, damaged);

      assertThatThrownBy(() -> ask("SELECT count() FROM t WHERE hasAnyTokens(s, 'group0 word6')"))
          .isInstanceOfSatisfying(
              EngineException.class,
              e -> assertThat(e.code().kind()).isEqualTo(ErrorCode.Kind.CORRUPTION))
          .hasMessageContainingAll("all_1_1_0", "text index i", name);
      assertThat(ask("CHECK TABLE t")).contains("all_1_1_0\t0", name);
      assertThat(
              ask(
                  "SELECT count() FROM t WHERE hasToken(s, 'group0') SETTINGS use_skip_indexes = 0"))
          .isEqualTo("10");
      overwrite(file, sound);
    }
  }
}
