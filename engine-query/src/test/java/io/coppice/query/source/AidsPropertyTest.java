package io.coppice.query.source;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.check.SmallThresholds;
import io.coppice.base.error.EngineException;
import io.coppice.base.seed.Seeds;
import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.Sweep;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * No key, index, projection, cache or summary changes an answer, and neither does the place of a
 * condition. Queries and changes of a random table are compared with plain queries of a copy that
 * has none of these aids. {@code -Dcoppice.minutes=N} goes on with further seeds.
 */
@Tag("sweep")
@Tag("extended")
class AidsPropertyTest {
  private static final String NO_AIDS =
      ", use_skip_indexes = 0, use_query_condition_cache = 0, optimize_use_projections = 0";

  private static final String IDS = "(SELECT id AS k FROM bare) AS ids";

  /** Queries that give the ids of the rows that fulfil a condition. */
  private static final List<String> ROUTES =
      List.of(
          "SELECT id FROM t PREWHERE @",
          "SELECT id FROM t WHERE @ SETTINGS use_skip_indexes = 0",
          "SELECT id FROM " + IDS + " LEFT JOIN t ON k = id WHERE @",
          "SELECT id FROM " + IDS + " LEFT JOIN t ON k = id WHERE @ SETTINGS join_use_nulls = 1",
          "SELECT id FROM t FULL JOIN " + IDS + " ON k = id WHERE @",
          "SELECT id FROM t LEFT JOIN (SELECT id + 1 AS k FROM bare) AS ids ON k = id + 1 AND @"
              + " WHERE k > 0",
          "SELECT id FROM t, " + IDS + " WHERE k = id AND (k > 1e6 OR @)",
          "SELECT k AS id FROM " + IDS + " WHERE EXISTS (SELECT 1 FROM t WHERE t.id = ids.k AND @)",
          "SELECT id FROM t AS o WHERE EXISTS (SELECT 1 FROM " + IDS + " WHERE k = o.id) AND @",
          "SELECT id FROM (SELECT * FROM t LIMIT 1000000) WHERE @",
          "SELECT id FROM (SELECT DISTINCT * FROM t) WHERE @",
          "SELECT id FROM (SELECT * FROM t SETTINGS max_block_size = 7) WHERE @",
          "SELECT id FROM (SELECT *, row_number() OVER (ORDER BY id) AS place FROM t) WHERE @",
          "SELECT id FROM (SELECT * FROM t UNION ALL SELECT * FROM bare WHERE 0 LIMIT 9) WHERE @",
          "SELECT id FROM t ARRAY JOIN [0] AS zero WHERE zero = 1 OR @",
          "SELECT id FROM plain WHERE @",
          "SELECT id FROM limited WHERE @",
          "SELECT id FROM merged WHERE @",
          "SELECT id FROM buffered WHERE @",
          "SELECT id FROM " + IDS + " LEFT JOIN limited ON k = id WHERE @",
          "SELECT id FROM " + IDS + " LEFT JOIN merged ON k = id WHERE @");

  /**
   * The columns of the copy in Parquet. The others need their text indexes, or lose their types.
   */
  private static final String FILE_COLUMNS =
      "id UInt32, ts DateTime, n Nullable(Int16), tag LowCardinality(String), line String";

  private static final Pattern OTHER_COLUMNS = Pattern.compile("\\b(s|a|m|doc)\\b");

  private Path file;
  private Engine engine;
  private RandomAidedTable table;
  private long seed;
  private int compared;
  private int withRows;
  private final List<String> wrong = new ArrayList<>();

  @Test
  void aidsChangeNoAnswer(@TempDir Path directory) throws IOException {
    long end = System.nanoTime() + Duration.ofMinutes(Long.getLong("coppice.minutes", 0)).toNanos();
    long first = Seeds.seed();
    System.out.println("AidsPropertyTest: seeds from " + first);
    try (Engine opened =
        Engine.open(
            EngineConfig.at(directory.resolve("data"))
                .withDurability(Durability.FAST)
                .withBackgroundThreads(0))) {
      engine = opened;
      file = directory.resolve("t.parquet");
      int count = Seeds.count(Sweep.size(4, 40));
      for (seed = first;
          (seed < first + count || System.nanoTime() < end) && wrong.isEmpty();
          seed++) {
        try (SmallThresholds small = SmallThresholds.drawIfOdd(seed)) {
          table = new RandomAidedTable(seed);
          createTables();
          for (int round = 0; round < 3; round++) {
            for (int i = 0; i < 8; i++) {
              compareQueries(table.condition());
            }
            change(table.condition());
          }
        }
      }
    }
    System.out.printf(
        "%s tables, %s comparisons, %s with rows%n", seed - first, compared, withRows);
    assertThat(wrong).isEmpty();
    assertThat(withRows).isGreaterThan(compared / 4);
  }

  private void createTables() throws IOException {
    run(
        "DROP DATABASE IF EXISTS aids SYNC",
        "CREATE DATABASE aids",
        "CREATE TABLE aids.t " + table.definition(),
        "CREATE TABLE aids.bare " + table.bareDefinition(),
        "CREATE VIEW aids.plain AS SELECT * FROM aids.t",
        "CREATE VIEW aids.limited AS SELECT * FROM aids.t LIMIT 1000000",
        "CREATE TABLE aids.merged ENGINE = Merge('aids', '^t$')",
        "CREATE TABLE aids.buffered AS aids.plain ENGINE = Buffer('aids', 't', 1, 1, 1, 1, 1, 1,"
            + " 1)",
        "INSERT INTO aids.t " + table.values(),
        "INSERT INTO aids.t " + table.values());
    copy();
  }

  /** Copies the rows of the table, without the files of any index. */
  private void copy() throws IOException {
    run(
        "TRUNCATE TABLE aids.bare",
        "INSERT INTO aids.bare SELECT * FROM aids.t",
        "INSERT INTO FUNCTION file('"
            + file
            + "') SETTINGS engine_file_truncate_on_insert = 1, output_format_parquet_row_group_size"
            + " = 4 SELECT id, ts, n, tag, line FROM aids.t ORDER BY ts",
        "ALTER TABLE aids.bare CLEAR INDEX i, CLEAR INDEX ia, CLEAR INDEX ik, CLEAR INDEX iv");
  }

  private void compareQueries(String condition) throws IOException {
    String meaning = table.meaning();
    String given = table.pick(condition, RandomAidedTable.withSubqueries(condition));
    String ids = "SELECT id FROM # WHERE @ ORDER BY id";
    String found = reference(meaning, ids, condition);
    // The first query may leave an entry in the condition cache.
    ask(table.meaning(), fill(ids, "t", given));
    compare(meaning, fill(ids, "t", given), found);
    for (int i = 0; i < 3; i++) {
      String route = table.pick(ROUTES.toArray(String[]::new));
      compare(meaning, "SELECT id FROM (" + fill(route, "t", given) + ") ORDER BY id", found);
    }
    if (!OTHER_COLUMNS.matcher(condition).find()) {
      compare(
          meaning,
          fill(ids, "file('" + file + "', Parquet, '" + FILE_COLUMNS + "')", given),
          found);
    }
    String key = table.key();
    String where = table.pick(" WHERE @", "");
    for (String query :
        List.of(
            "SELECT count(), min(ts), max(ts) FROM #" + where,
            "SELECT %1$s AS g, count(), max(ts) FROM #%2$s GROUP BY g ORDER BY g"
                .formatted(key, where),
            "SELECT id FROM #%s ORDER BY %s %s, id LIMIT 7"
                .formatted(where, key, table.pick("ASC", "DESC")))) {
      compare(
          meaning + table.pick("", ", optimize_aggregation_in_order = 1"),
          fill(query, "t", given),
          reference(meaning, query, condition));
    }
    if (table.hasFinal()) {
      compare(
          meaning,
          fill(ids, table.pick("t FINAL", "merged FINAL"), given),
          reference(meaning, ids.replace("@", "@ AND id IN (SELECT id FROM t FINAL)"), condition));
    }
  }

  /** Changes the rows that fulfil a condition, and then perhaps the parts. */
  private void change(String condition) throws IOException {
    String meaning = table.meaning();
    String where = " WHERE " + table.pick(condition, RandomAidedTable.withSubqueries(condition));
    String mark = "[" + table.text() + ", 'changed " + compared + "']";
    String statement =
        table.pick(
            "DELETE FROM t",
            "ALTER TABLE t DELETE",
            "ALTER TABLE t UPDATE a = " + mark,
            "UPDATE t SET a = " + mark);
    boolean deletes = !statement.contains(mark);
    String found = "id IN (SELECT id FROM # WHERE @)";
    String expected =
        reference(
            meaning,
            "SELECT id FROM # WHERE " + (deletes ? "NOT " : "") + found + " ORDER BY id",
            condition);
    String outcome = ask(meaning + ", mutations_sync = 1", statement + where);
    note(meaning, statement + where, outcome.startsWith("error") ? outcome : "", "");
    String left = "SELECT id FROM t" + (deletes ? "" : " WHERE a = " + mark) + " ORDER BY id";
    note(meaning, statement + where + "; " + left, ask(meaning + NO_AIDS, left), expected);
    run(
        table.pick(
            "INSERT INTO aids.t " + table.values(),
            "INSERT INTO aids.t " + table.values(),
            "UPDATE aids.t SET s = " + table.text() + " WHERE id % 5 = 1",
            "OPTIMIZE TABLE aids.t FINAL"));
    copy();
  }

  private static String fill(String query, String source, String condition) {
    return query.replace("#", source).replace("@", condition);
  }

  private String reference(String meaning, String query, String condition) throws IOException {
    String sql = fill(query, "bare", condition);
    String answer = ask(meaning + NO_AIDS, sql);
    assertThat(answer).as("seed %d: %s", seed, sql).doesNotStartWith("error");
    return answer;
  }

  private void compare(String settings, String sql, String expected) throws IOException {
    note(settings, sql, ask(settings, sql), expected);
  }

  private void note(String settings, String sql, String answer, String expected) {
    compared++;
    withRows += expected.isEmpty() ? 0 : 1;
    if (!answer.equals(expected) && wrong.size() < 3) {
      wrong.add(
          "%n-Dcoppice.seed=%s%nCREATE TABLE t %s%nSET %s%n%s%ngave     %s%nexpected %s%n"
              .formatted(
                  seed,
                  table.definition(),
                  settings,
                  sql,
                  answer.replace('\n', ' '),
                  expected.replace('\n', ' ')));
    }
  }

  private void run(String... statements) throws IOException {
    for (String sql : statements) {
      try {
        new Session(engine).execute(sql).close();
      } catch (EngineException e) {
        throw new AssertionError("seed " + seed + ": " + sql, e);
      }
    }
  }

  private String ask(String settings, String sql) throws IOException {
    Session session = new Session(engine);
    session.execute("USE aids").close();
    session.execute("SET " + settings).close();
    try {
      if (sql.startsWith("SELECT")) {
        return Texts.tsv(session, engine.allocator(), sql);
      }
      session.execute(sql).close();
      return "";
    } catch (EngineException e) {
      return "error: " + e.getMessage();
    }
  }
}
