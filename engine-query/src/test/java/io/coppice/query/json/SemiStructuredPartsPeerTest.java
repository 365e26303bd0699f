package io.coppice.query.json;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.seed.Seeds;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.peer.ChdbPeer;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Coppice and 26.7 take turns on one directory with Variant, Dynamic and JSON columns. Each reads
 * and checks what the other has inserted, mutated and merged.
 */
@Tag("peer")
class SemiStructuredPartsPeerTest {
  private static final String WAIT = "SET mutations_sync = 1, alter_sync = 1";

  @TempDir Path directory;

  private interface Side {
    String answer(String sql) throws IOException;
  }

  @TestFactory
  Stream<DynamicTest> eachEngineReadsWhatTheOtherHasWrittenMergedAndMutated() {
    long first = Seeds.seed();
    return LongStream.range(first, first + Seeds.count(2, 30))
        .mapToObj(seed -> DynamicTest.dynamicTest("seed " + seed, () -> takeTurns(seed)));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "max_threads = 1",
        "output_format_native_write_json_as_string = 1",
        "output_format_native_use_flattened_dynamic_and_json_serialization = 1"
      })
  void nativeGoesBothWaysInEveryForm(String setting) throws IOException {
    SemiStructuredScript script = new SemiStructuredScript(Seeds.seed());
    String insert = script.insert();
    String all = "SELECT * FROM t ORDER BY id";
    try (ChdbPeer peer = ChdbPeer.start();
        Engine engine = Engine.open(directory.resolve("data"))) {
      Session session = new Session(engine);
      peer.run(script.create());
      peer.run(insert);
      String rows = peer.text(all).stripTrailing();
      session.execute(script.create()).close();
      byte[] blocks = peer.query(all + " SETTINGS " + setting, "Native");
      session.execute("INSERT INTO t FORMAT Native", new ByteArrayInputStream(blocks)).close();
      assertThat(Texts.tsv(session, engine.allocator(), all)).isEqualTo(rows);

      Path file = directory.resolve("blocks");
      session.execute("SET " + setting).close();
      session.execute(all + " INTO OUTFILE '" + file + "' FORMAT Native").close();
      assertThat(
              peer.text("SELECT * FROM file('" + file + "', Native) ORDER BY id").stripTrailing())
          .isEqualTo(rows);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1_000_000_000})
  void rarePathsInLargeGranulesAndEmptyPartsAreRead(int wideFrom) throws IOException {
    List<String> queries =
        List.of(
            "SELECT id, j, j.k7, j.k8.:Int64, j.k490.:Int64, j.^o FROM t WHERE id % 97 = 7 ORDER BY id",
            "SELECT JSONDynamicPaths(j), count() FROM t GROUP BY ALL ORDER BY 1",
            "SELECT count() FROM t WHERE j.k7 IS NOT NULL",
            "SELECT count() FROM empty",
            "CHECK TABLE t SETTINGS check_query_single_value_result = 1",
            "CHECK TABLE empty SETTINGS check_query_single_value_result = 1");
    List<String> answers = new ArrayList<>();
    try (Engine engine = Engine.open(directory)) {
      Session session = new Session(engine);
      String insert =
          "INSERT INTO t SELECT number, concat('{\"k', toString(number %% 500), '\":1,\"o\":{\"p', toString(number %% 300), '\":[{\"a\":1}]}}') FROM numbers(%s, 10000)";
      for (String sql :
          List.of(
              WAIT,
              "CREATE TABLE t (id UInt32, j JSON(max_dynamic_paths = 20)) ENGINE = MergeTree ORDER BY id SETTINGS remove_empty_parts = 0, min_bytes_for_wide_part = "
                  + wideFrom,
              insert.formatted(0),
              insert.formatted(5000),
              "OPTIMIZE TABLE t FINAL",
              "CREATE TABLE empty AS t",
              "INSERT INTO empty SELECT * FROM t LIMIT 1",
              "ALTER TABLE empty DELETE WHERE 1")) {
        session.execute(sql).close();
      }
      for (String query : queries) {
        answers.add(Texts.tsv(session, engine.allocator(), query));
      }
    }
    try (ChdbPeer peer = ChdbPeer.start(directory)) {
      assertThat(queries.stream().map(query -> peer.text(query).stripTrailing()).toList())
          .isEqualTo(answers);
      peer.run("INSERT INTO empty VALUES (1, '{}')");
      peer.run("OPTIMIZE TABLE empty FINAL");
    }
  }

  /**
   * The files of a partition key over subcolumns, and set indexes of these types, from both
   * engines.
   */
  @Test
  void keysAndSetIndexesOverPathsServeBothEngines() throws IOException {
    String insert =
        "INSERT INTO t SELECT concat('{\"k\":', number %% 2, ',\"a\":', if(number %% 4 < 2, toString(number), '2.5'), '}'), (number %% 2, 0), if(number > 5, 'x', toInt64(number)) FROM numbers(%s, 8)";
    List<String> queries =
        List.of(
            "SELECT count() FROM t WHERE j.a = 9",
            "SELECT count() FROM t WHERE j.k = 1 AND p.x = 1 AND j = '{\"k\":1,\"a\":1}'::JSON(k UInt8)",
            "SELECT count() FROM t WHERE toString(v) = '3'",
            "EXPLAIN ESTIMATE SELECT * FROM t WHERE j.a = 9",
            "EXPLAIN ESTIMATE SELECT * FROM t WHERE p.x > 0",
            "CHECK TABLE t SETTINGS check_query_single_value_result = 1");
    try (ChdbPeer peer = ChdbPeer.start(directory)) {
      peer.run(
          "CREATE TABLE t (j JSON(k UInt8), p Tuple(x Int8, y Int8), v Variant(Int64, String), INDEX a j.a TYPE set(9), INDEX j j TYPE set(9), INDEX v v TYPE set(9)) ENGINE = MergeTree PARTITION BY (j.k, intDiv(p.x, 1)) ORDER BY () SETTINGS index_granularity = 2, max_bytes_to_merge_at_max_space_in_pool = 1");
      peer.run(insert.formatted(0));
    }
    List<String> answers = new ArrayList<>();
    try (Engine engine = Engine.open(EngineConfig.at(directory).withBackgroundThreads(0))) {
      Session session = new Session(engine);
      session.execute(insert.formatted(8)).close();
      for (String query : queries) {
        answers.add(Texts.tsv(session, engine.allocator(), query));
      }
    }
    assertThat(answers)
        .containsExactly("1", "1", "1", "default\tt\t1\t2\t1", "default\tt\t2\t8\t4", "1");
    try (ChdbPeer peer = ChdbPeer.start(directory)) {
      assertThat(queries.stream().map(query -> peer.text(query).stripTrailing()).toList())
          .isEqualTo(answers);
    }
  }

  private void takeTurns(long seed) throws IOException {
    SemiStructuredScript script = new SemiStructuredScript(seed);
    Path data = Files.createDirectories(directory.resolve("seed" + seed));
    List<String> done = new ArrayList<>();
    List<String> expected = List.of();
    for (int turn = 0; turn < 5; turn++) {
      List<String> statements = new ArrayList<>();
      if (turn == 0) {
        statements.add(script.create());
      } else if (turn < 4) {
        statements.addAll(script.changes());
        statements.add("OPTIMIZE TABLE t FINAL");
        statements.addAll(script.changes());
      }
      statements.add(script.insert());
      statements.add(script.insert());
      if (turn % 2 == 0) {
        try (ChdbPeer peer = ChdbPeer.start(data)) {
          peer.run(WAIT);
          expected =
              turn(
                  sql -> peer.text(sql).stripTrailing(),
                  "26.7",
                  script,
                  expected,
                  statements,
                  done);
        }
      } else {
        try (Engine engine = Engine.open(data)) {
          Session session = new Session(engine);
          session.execute(WAIT).close();
          Side side = sql -> Texts.tsv(session, engine.allocator(), sql).stripTrailing();
          expected = turn(side, "Coppice", script, expected, statements, done);
        }
      }
    }
  }

  /** Compares the answers with those before, runs statements, and gives the answers after them. */
  private static List<String> turn(
      Side side,
      String name,
      SemiStructuredScript script,
      List<String> expected,
      List<String> statements,
      List<String> done)
      throws IOException {
    for (int i = 0; i < expected.size(); i++) {
      String query = script.queries().get(i);
      List<String> rows = side.answer(query).lines().toList();
      List<String> before = expected.get(i).lines().toList();
      for (int row = 0; row < Math.max(rows.size(), before.size()); row++) {
        assertThat(row < rows.size() ? rows.get(row) : "no row")
            .as("%s answers %s after%n%s", name, query, done)
            .isEqualTo(row < before.size() ? before.get(row) : "no row");
      }
    }
    if (!expected.isEmpty()) {
      assertThat(side.answer("CHECK TABLE t SETTINGS check_query_single_value_result = 0").lines())
          .as("%s checks after %s", name, done)
          .isNotEmpty()
          .allMatch(line -> line.split("\t")[1].equals("1"));
    }
    for (String sql : statements) {
      done.add(name + ": " + (sql.startsWith("INSERT") ? "INSERT" : sql));
      side.answer(sql);
    }
    List<String> answers = new ArrayList<>();
    for (String query : script.queries()) {
      answers.add(side.answer(query));
    }
    return answers;
  }
}
