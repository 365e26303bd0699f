package io.coppice.query.statement;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.language.parse.Parser;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The standard's syntax that ClickHouse's dialect lacks. DuckDB gives the right results. */
class StandardSyntaxTest {
  private static final long SEED = Long.getLong("coppice.seed", 72);

  private static final List<String> QUERIES =
      """
      SELECT ALL id, a FROM p
      SELECT ALL - id, + a FROM p
      select all id from p
      SELECT ALL * FROM q
      SELECT sum(ALL a), count(ALL b), min(ALL - id), max(all (id)) FROM p
      SELECT id FROM p WHERE 2 IN (a, b, id)
      SELECT id FROM p WHERE a IN (b)
      SELECT id FROM p WHERE a NOT IN (id, id - 1, 3)
      SELECT id FROM p WHERE a = 1 AND b = id OR a = b => SELECT id FROM p WHERE (a, b) IN ((1, id), (b, a))
      SELECT g FROM p GROUP BY g HAVING 3 IN (count(a), max(b))
      SELECT id FROM p WHERE a IN (SELECT a FROM q WHERE q.g = p.g)
      SELECT id FROM p WHERE a IN (SELECT DISTINCT a + 1 FROM q WHERE q.c > p.b)
      SELECT id FROM p WHERE a NOT IN (SELECT c FROM q WHERE q.g = p.g) AND a IS NOT NULL
      SELECT id FROM p WHERE a IN (SELECT c FROM q WHERE q.g = p.g) OR b IN (SELECT c FROM q WHERE q.g = p.g)
      SELECT id FROM p WHERE 2 IN (SELECT p.a + c FROM q)
      SELECT id, a = ANY(ARRAY[1, 3]), a <> ALL(ARRAY[1, 3]), a = ANY(ARRAY[2]) FROM p
      SELECT id, a = ANY(ARRAY[1, NULL]), a < ALL(ARRAY[3, NULL]), a >= SOME(ARRAY[2, 3]) FROM p
      SELECT id, 2 = ANY([a, b]), 2 > ALL([a, b]), a <> ALL([b, id]) FROM p
      SELECT id, (a >= 3 AND a <= b OR a >= b AND a <= 3) FROM p => SELECT id, a BETWEEN SYMMETRIC 3 AND b FROM p
      SELECT id, a NOT BETWEEN 1 AND 2 FROM p => SELECT id, a NOT BETWEEN SYMMETRIC 2 AND 1 FROM p
      SELECT id, a BETWEEN 2 AND 1 FROM p => SELECT id, a BETWEEN ASYMMETRIC 2 AND 1 FROM p
      SELECT id FROM p WHERE ROW(g, id) < ROW(1, 9)
      SELECT g, a, id, c FROM p NATURAL JOIN q
      SELECT g, a, id, c FROM p NATURAL LEFT OUTER JOIN q
      SELECT g, a, id, c FROM p NATURAL RIGHT JOIN q
      SELECT g, a, id, c FROM p NATURAL FULL JOIN q
      SELECT id, c, z FROM p NATURAL JOIN q NATURAL JOIN (VALUES (1, 7), (2, 8)) AS v (c, z)
      SELECT id, z FROM p, (VALUES (1), (2)) AS v (z) => SELECT id, z FROM p NATURAL JOIN (VALUES (1), (2)) AS v (z)
      SELECT x.id, c FROM (p AS x CROSS JOIN q)
      SELECT x.id, c, y.id FROM ((p x JOIN q ON x.g = q.g) LEFT JOIN p y ON y.id = c + 25) WHERE c > 0
      SELECT x.id, c, y.id FROM (p x LEFT JOIN q ON x.a = q.c) JOIN p y ON y.a = x.id
      SELECT * FROM (VALUES (1, 'a'), (NULL, 'b'), (300, NULL)) AS v (x, y)
      SELECT * FROM (VALUES ('x Int8'), ('b')) AS v (x)
      WITH v (x) AS (VALUES (1), (1 + 1)) SELECT x FROM v
      VALUES (1, 2), (3, 4)
      TABLE q
      SELECT x FROM UNNEST(ARRAY[3, 1, 3]) AS u (x)
      SELECT g, array_agg(a ORDER BY b, id), array_agg(id ORDER BY a DESC, id) FROM p GROUP BY g
      SELECT array_agg(id ORDER BY g DESC, a NULLS FIRST, b DESC NULLS FIRST, t, id DESC) FROM p
      SELECT g, array_agg(DISTINCT a ORDER BY a DESC) FROM p GROUP BY g
      SELECT g, string_agg(t, '-' ORDER BY a DESC, id), string_agg(DISTINCT t, '' ORDER BY t) FROM p GROUP BY g
      SELECT string_agg(t, '-' ORDER BY id) FILTER (WHERE a = 1) FROM p
      SELECT string_agg(t, '-' ORDER BY id) FROM p WHERE id < 0
      SELECT string_agg(t, ';' ORDER BY id DESC) FROM p => SELECT listagg(t, ';') WITHIN GROUP (ORDER BY id DESC) FROM p
      SELECT length(string_agg(t, ';')), length(listagg(t, '--') FILTER (WHERE id > 3)) FROM p
      SELECT id, string_agg(t, '' ORDER BY id DESC) OVER (PARTITION BY g) FROM p
      SELECT sum(a ORDER BY id), count(DISTINCT a ORDER BY a) FROM p
      SELECT g, percentile_cont(0.25) WITHIN GROUP (ORDER BY a), percentile_cont(0.25) WITHIN GROUP (ORDER BY id DESC) FROM p GROUP BY g
      SELECT g, percentile_disc(0.5) WITHIN GROUP (ORDER BY t), percentile_disc(0.25) WITHIN GROUP (ORDER BY id DESC) FROM p GROUP BY g
      SELECT percentile_disc(0) WITHIN GROUP (ORDER BY a), percentile_disc(1) WITHIN GROUP (ORDER BY id) FROM p
      SELECT percentile_disc(0.5) WITHIN GROUP (ORDER BY id), percentile_cont(0.5) WITHIN GROUP (ORDER BY id) FROM p WHERE id < 0
      SELECT g, bool_and(a > 0), bool_or(a > 2), bool_or(a = 1) FILTER (WHERE id > 99), round(variance(id), 3) FROM p GROUP BY g
      SELECT id, bool_and(a > 0) OVER (ORDER BY id) FROM p => SELECT id, every(a > 0) OVER (ORDER BY id) FROM p
      (SELECT id FROM p) UNION ALL (SELECT c FROM q) ORDER BY 1 LIMIT 5 OFFSET 1
      SELECT id FROM p UNION ALL (SELECT c + 28 FROM q) ORDER BY id DESC FETCH FIRST 3 ROWS ONLY
      SELECT id FROM p WHERE id IN ((SELECT c FROM q) UNION ALL (SELECT 20) ORDER BY 1 DESC LIMIT 2)
      (SELECT id FROM p ORDER BY id LIMIT 4) ORDER BY id DESC FETCH FIRST ROW ONLY
      SELECT descending.n FROM (SELECT 4 AS n) descending
      SELECT sum(a) AS a, max(a) AS b, min(b) FROM p
      SELECT trim('x' FROM 'xax'), trim(LEADING FROM ' a '), trim(TRAILING FROM ' a ')
      SELECT 'axd', 'axcd' => SELECT overlay('abcd' PLACING 'x' FROM 2 FOR 2), overlay('abcd' PLACING 'x' FROM 2)
      SELECT TIME '10:20:30', TIME '10:20:30.25' > TIME '10:20:30'
      """
          .lines()
          .toList();

  @TempDir Path directory;
  private Engine engine;
  private Session session;

  @BeforeEach
  void open() throws IOException {
    engine = Engine.open(EngineConfig.at(directory).withBackgroundThreads(0));
    session = new Session(engine);
  }

  @AfterEach
  void close() {
    engine.close();
  }

  private String tsv(String sql) throws IOException {
    return Texts.tsv(session, engine.allocator(), sql);
  }

  private void run(String... statements) throws IOException {
    for (String statement : statements) {
      tsv(statement);
    }
  }

  private void fails(ErrorCode code, String sql) {
    assertThatThrownBy(() -> tsv(sql), sql)
        .isInstanceOfSatisfying(
            EngineException.class, e -> assertThat(e.code()).as(e.getMessage()).isEqualTo(code));
  }

  /**
   * Where DuckDB lacks a form or has its own rule, its line begins with an equal query and {@code
   * =>}.
   */
  @Test
  @Tag("extended")
  void queriesAndTheirStoredTextsGiveDuckDbsRows() throws IOException, SQLException {
    System.out.println("seed " + SEED);
    run("SET join_use_nulls = 1");
    List<String> wrong = new ArrayList<>();
    try (Connection duck = DriverManager.getConnection("jdbc:duckdb:");
        Statement peer = duck.createStatement()) {
      for (String statement : tables(new Random(SEED))) {
        peer.execute(statement);
        run(statement);
      }
      for (String line : QUERIES) {
        String[] forms = line.split(" => ", 2);
        String query = forms[forms.length - 1];
        List<String> expected = rows(peer, forms[0]);
        for (String text : List.of(query, Parser.statement(query).text())) {
          List<String> given = rows(text);
          if (!given.equals(expected)) {
            wrong.add(text + "\n  gives " + given + "\n  not " + expected);
          }
        }
      }
    }
    assertThat(wrong).isEmpty();
  }

  private static List<String> tables(Random random) {
    String rows =
        IntStream.range(0, 30)
            .mapToObj(
                id ->
                    "(%s, %s, %s, %s, %s)"
                        .formatted(
                            id,
                            random.nextInt(3),
                            small(random),
                            small(random),
                            random.nextInt(5) == 0 ? "NULL" : "'s" + random.nextInt(4) + "'"))
            .collect(Collectors.joining(", "));
    String others =
        IntStream.range(0, 8)
            .mapToObj(
                id -> "(%s, %s, %s)".formatted(random.nextInt(4), small(random), random.nextInt(4)))
            .collect(Collectors.joining(", "));
    return List.of(
        "CREATE TABLE p (id INT PRIMARY KEY, g INT, a INT NULL, b INT NULL, t VARCHAR(9) NULL)",
        "CREATE TABLE q (g INT, a INT NULL, c INT)",
        "INSERT INTO p VALUES " + rows,
        "INSERT INTO q VALUES " + others);
  }

  private static String small(Random random) {
    return random.nextInt(5) == 0 ? "NULL" : Integer.toString(random.nextInt(4));
  }

  private List<String> rows(String query) throws IOException {
    try {
      return plain(tsv(query).replace("\\N", "null").lines().toList());
    } catch (EngineException e) {
      return List.of(e.getMessage());
    }
  }

  private static List<String> rows(Statement peer, String query) throws SQLException {
    List<String> rows = new ArrayList<>();
    try (ResultSet result = peer.executeQuery(query)) {
      while (result.next()) {
        List<String> values = new ArrayList<>();
        for (int i = 1; i <= result.getMetaData().getColumnCount(); i++) {
          values.add(String.valueOf(result.getObject(i)));
        }
        rows.add(String.join("\t", values));
      }
    }
    return plain(rows);
  }

  /** Sorted rows, with one spelling for truth values, whole floats and arrays. */
  private static List<String> plain(List<String> rows) {
    return rows.stream()
        .map(row -> row.replace("true", "1").replace("false", "0").replace("NULL", "null"))
        .map(row -> row.replace(", ", ",").replaceAll("\\.0\\b", ""))
        .sorted()
        .toList();
  }

  @Test
  @Tag("extended")
  void inWithColumnsAgreesWithInWithTheirValues() throws IOException {
    List<String> values = List.of("1", "2", "NULL");
    run("CREATE TABLE t (x Nullable(Int8), a Nullable(UInt64), b Nullable(Float32))");
    for (int i = 0; i < 27; i++) {
      String x = values.get(i % 3);
      String members = values.get(i / 3 % 3) + ", " + values.get(i / 9);
      run("TRUNCATE t", "INSERT INTO t VALUES (" + x + ", " + members + ")");
      String both = "SELECT x IN %1$s, x NOT IN %1$s, (x, 1) IN (%2$s) FROM t";
      String expected =
          tsv(both.formatted("(" + members + ")", members.replaceAll("\\w+", "($0, 1)")));
      for (String set : List.of("(a, b)", "[a, b]", "arrayReverse([a, toUInt64(b)])")) {
        assertThat(tsv(both.formatted(set, "(a, 1), (b, 1)")))
            .as("%s IN %s of %s", x, set, members)
            .isEqualTo(expected);
      }
    }
  }

  @Test
  void wordsOfTheStandardStayNames() throws IOException {
    run(
        "CREATE TABLE natural (all Int8, symmetric Int8, current_date Int8, array Array(Int8),"
            + " unique Int8, references Int8, placing Int8, check Int8, time Int8,"
            + " copy Int8 DEFAULT current_date)",
        "ALTER TABLE natural ADD COLUMN later Int8 DEFAULT current_date + 1",
        "INSERT INTO natural (* EXCEPT (copy, later)) VALUES (5, 2, 3, [7], 1, 1, 1, 1, 1)",
        "CREATE FUNCTION variance AS x -> x + 1");
    assertThat(
            tsv(
                "SELECT all - 1, abs(all - 7), all, 3 BETWEEN symmetric - 1 AND all, current_date,"
                    + " array[1], unique + references placing, copy, later, variance(time),"
                    + " (SELECT current_date) FROM natural"))
        .isEqualTo("4\t2\t5\t1\t3\t7\t2\t3\t4\t2\t3");
    assertThat(tsv("SELECT count() FROM natural JOIN numbers(3) AS natural2 ON time = number"))
        .isEqualTo("1");
    assertThat(tsv("SELECT max(array) = any(array), 5 = any(all) FROM natural")).isEqualTo("1\t1");
  }

  @Test
  void wordsForTheTimeAndTheSessionAreCalls() throws IOException {
    run(
        "CREATE TABLE t (id Int8, a DateTime DEFAULT CURRENT_TIMESTAMP, d Date, l Array(Int8))",
        "ALTER TABLE t ADD e Date DEFAULT current_date",
        "INSERT INTO t (id, d, l) VALUES (1, CURRENT_DATE, ARRAY[4]), (2, 0, ARRAY[])",
        "UPDATE t SET d = CURRENT_DATE WHERE id = 2");
    assertThat(tsv("SHOW CREATE t")).contains("DEFAULT now()", "DEFAULT today()");
    assertThat(
            tsv(
                "SELECT l, a <= LOCALTIMESTAMP, d > '2020-01-01', CURRENT_USER, CURRENT_SCHEMA"
                    + " FROM t ORDER BY id"))
        .isEqualTo("[4]\t1\t1\tdefault\tdefault\n[]\t1\t1\tdefault\tdefault");
  }

  @Test
  @Tag("extended")
  void updateAndDeleteTakeAnAliasAndNeedNoCondition() throws IOException {
    run(
        "CREATE TABLE t (id INT PRIMARY KEY, n INT)",
        "INSERT INTO t VALUES (1, 1), (2, 2), (3, 9), (4, 4), (5, 5)",
        "UPDATE t SET n = n + 1",
        "UPDATE t AS x SET x.n = x.n * 10 WHERE arrayExists(id -> id = x.id, [1])",
        "DELETE FROM t x WHERE 10 IN (x.n, x.id)",
        "DELETE FROM t WHERE id = ANY(ARRAY[4, 7])",
        "ALTER TABLE t DELETE WHERE id + 1 IN (n, 0) AND id > 2 SETTINGS mutations_sync = 1");
    assertThat(tsv("SELECT * FROM t ORDER BY id")).isEqualTo("1\t20\n2\t3");
    fails(
        ErrorCode.UNKNOWN_IDENTIFIER,
        "DELETE FROM t AS x WHERE EXISTS (SELECT 1 FROM t WHERE t.id = x.id + 9)");
    fails(ErrorCode.SYNTAX_ERROR, "DELETE FROM t WHER id = 1");
    fails(ErrorCode.SYNTAX_ERROR, "DELETE FROM t WHERE");
    fails(ErrorCode.SYNTAX_ERROR, "DELETE FROM t WHEREn");
    fails(ErrorCode.SYNTAX_ERROR, "DELETE FROM t n SETTINGS mutations_sync = 1");
    run("DELETE FROM t");
    assertThat(tsv("SELECT count() FROM t")).isEqualTo("0");
  }

  @Test
  void aSchemaIsDroppedWithItsTablesOnlyByCascade() throws IOException {
    run("CREATE SCHEMA s", "CREATE SCHEMA IF NOT EXISTS s", "CREATE TABLE s.t (id INT)");
    fails(ErrorCode.DATABASE_NOT_EMPTY, "DROP SCHEMA s");
    run("ALTER TABLE s.t RENAME TO u", "DETACH TABLE s.u");
    fails(ErrorCode.DATABASE_NOT_EMPTY, "DROP SCHEMA s RESTRICT");
    fails(ErrorCode.DATABASE_NOT_EMPTY, Parser.statement("DROP SCHEMA s").text());
    run("ATTACH TABLE s.u", "DROP SCHEMA s CASCADE", "CREATE SCHEMA s", "DROP SCHEMA s");
    run("DROP SCHEMA IF EXISTS s");
    fails(ErrorCode.UNKNOWN_DATABASE, "DROP SCHEMA s");
  }

  @Test
  void constraintsHoldOrAreRefused() throws IOException {
    run(
        "CREATE TABLE t (id INT CONSTRAINT known NOT NULL, n INT NULL CHECK (n > 0),"
            + " u INT UNIQUE NOT ENFORCED REFERENCES o (id) ON DELETE SET NULL NOT ENFORCED,"
            + " CHECK (id < 9), CONSTRAINT pk PRIMARY KEY (id),"
            + " CONSTRAINT fk FOREIGN KEY (n) REFERENCES o ON UPDATE NO ACTION NOT ENFORCED)",
        "INSERT INTO t VALUES (1, NULL, 1), (2, 1, 1)");
    fails(ErrorCode.VIOLATED_CONSTRAINT, "INSERT INTO t VALUES (3, 0, 1)");
    fails(ErrorCode.VIOLATED_CONSTRAINT, "INSERT INTO t VALUES (9, 1, 1)");
    assertThat(tsv("SELECT sorting_key FROM system.tables WHERE name = 't'")).isEqualTo("id");
    for (String refused :
        List.of(
            "CREATE TABLE u (id INT UNIQUE)",
            "CREATE TABLE u (id INT REFERENCES t (id))",
            "CREATE TABLE u (id INT, UNIQUE (id))",
            "CREATE TABLE u (id INT, FOREIGN KEY (id) REFERENCES t (id))",
            "CREATE UNIQUE INDEX i ON t (n)",
            "ALTER TABLE t ADD m INT CHECK (m > 0)",
            "ALTER TABLE t MODIFY COLUMN u INT CHECK (u > 0)")) {
      fails(ErrorCode.NOT_IMPLEMENTED, refused);
    }
  }

  @Test
  void definitionsHaveTheirStandardSpellings() throws IOException {
    run(
        "CREATE TABLE t (id INT PRIMARY KEY, n INT, f DOUBLE, a TIMESTAMP WITH TIME ZONE)",
        "INSERT INTO t VALUES (1, -5, -1.5, '2024-01-01 10:00:00.123456')",
        "ALTER TABLE t ADD b TIMESTAMP(3) WITHOUT TIME ZONE, ALTER COLUMN f SET DEFAULT 7",
        "ALTER TABLE t ALTER COLUMN n SET DEFAULT 1",
        "ALTER TABLE t ALTER COLUMN n DROP DEFAULT",
        "ALTER TABLE t ALTER COLUMN n SET DATA TYPE BIGINT",
        "COMMENT ON COLUMN default.t.n IS 'a number'",
        "COMMENT ON TABLE t IS 'a table'",
        "CREATE INDEX one ON t (n)",
        "CREATE INDEX IF NOT EXISTS two ON t (n DESC, f)");
    assertThat(
            tsv("SELECT type, default_expression, comment FROM system.columns WHERE table = 't'"))
        .isEqualTo(
            "Int32\t\t\nInt64\t\ta number\nFloat64\t7\t\nDateTime64(6)\t\t\n"
                + "DateTime64(3, \\'Etc/GMT-0\\')\t\t");
    assertThat(tsv("SHOW CREATE t"))
        .contains("INDEX one n TYPE minmax", "INDEX two (n, f) TYPE minmax", "a table");
    assertThat(tsv("SELECT n, f, a FROM t")).isEqualTo("-5\t-1.5\t2024-01-01 10:00:00.123456");
    run("CREATE INDEX three ON t tuple(id, n) TYPE minmax");
    assertThat(tsv("SELECT expr FROM system.data_skipping_indices")).isEqualTo("n\nn, f\nid, n");
    // None of these may take SET for the column's new type.
    fails(ErrorCode.NOT_IMPLEMENTED, "ALTER TABLE t ALTER COLUMN f SET NOT NULL");
    fails(ErrorCode.SYNTAX_ERROR, "ALTER TABLE t ALTER COLUMN f SET NULL");
    fails(ErrorCode.SYNTAX_ERROR, "ALTER TABLE t ALTER COLUMN f SET DEFAULT 1 COMMENT 'x'");
  }

  @Test
  void anAliasReachesNoColumnThatBeginsWithTheTablesName() throws IOException {
    run(
        "CREATE TABLE n (a INT, `n.a` INT)",
        "INSERT INTO n VALUES (1, 2), (2, 1)",
        "DELETE FROM n AS x WHERE x.a = 1");
    assertThat(tsv("SELECT * FROM n")).isEqualTo("2\t1");
    run("CREATE TABLE ones AS SELECT 1", "DELETE FROM n AS x WHERE x.a IN ones");
    fails(ErrorCode.NOT_IMPLEMENTED, "DELETE FROM n AS x WHERE x.a = (1 AS a)");
    assertThat(tsv("SELECT * FROM n")).isEqualTo("2\t1");
  }

  @Test
  void anyAndAllOfConstantsAgreeWithTheirComparison() throws IOException {
    List<String> times =
        List.of(
            "toDate('2024-01-01')",
            "toDate32('2024-01-01')",
            "toDateTime('2024-01-01 00:00:00')",
            "toDateTime('2024-01-01 10:00:00')",
            "toDateTime64('2024-01-01 10:00:00.5', 1)");
    List<String> numbers = List.of("nan", "0", "-0.", "0.1", "toFloat32(0.1)", "-1", "255");
    for (List<String> values : List.of(times, numbers)) {
      for (String left : values) {
        for (String right : values) {
          String query =
              "SELECT (x = ANY([%2$s])) = (x = %2$s), (x != ALL([%2$s])) = (x != %2$s)"
                  + " FROM (SELECT arrayJoin([%1$s]) AS x)";
          assertThat(tsv(query.formatted(left, right))).as(left + ", " + right).isEqualTo("1\t1");
        }
      }
    }
  }

  @Test
  void setDataTypeKeepsNulls() throws IOException {
    run(
        "CREATE TABLE t (id INT PRIMARY KEY, n INT NULL DEFAULT 1, s TEXT NULL, m INT NULL DEFAULT 1)",
        "INSERT INTO t VALUES (1, NULL, NULL, NULL)",
        Parser.statement("ALTER TABLE t ALTER COLUMN n SET DATA TYPE BIGINT").text(),
        "ALTER TABLE t ALTER COLUMN s SET DATA TYPE LowCardinality(String)",
        "ALTER TABLE t ALTER COLUMN m SET DATA TYPE BIGINT NOT NULL");
    assertThat(tsv("SELECT n, s, m, toTypeName(n), toTypeName(s) FROM t"))
        .isEqualTo("\\N\t\\N\t1\tNullable(Int64)\tLowCardinality(Nullable(String))");
    fails(ErrorCode.SYNTAX_ERROR, "ALTER TABLE t ALTER COLUMN n SET DATA TYPE");
  }

  @Test
  void aViewStoresTheCallsThatTheStandardsNamesStandFor() throws IOException {
    run(
        "CREATE SCHEMA s",
        "CREATE TABLE t (n INT, current_schema TEXT)",
        "INSERT INTO t VALUES (1, 'own'), (3, 'own')",
        "CREATE VIEW s.words AS SELECT CURRENT_SCHEMA, (SELECT max(current_schema) FROM t) AS c",
        "CREATE VIEW s.calls AS SELECT variance(n), every(n > 0) AS e FROM t");
    assertThat(tsv("SELECT `CURRENT_SCHEMA`, c FROM s.words")).isEqualTo("default\town");
    assertThat(tsv("SELECT `variance(n)`, e FROM s.calls")).isEqualTo("2\ttrue");
    assertThat(tsv("SHOW CREATE s.calls")).contains("varSamp(n)", "minOrNull(");
  }

  @Test
  void anyKeepsItsOtherMeanings() throws IOException {
    run("CREATE TABLE t (n INT)", "INSERT INTO t VALUES (5), (5)");
    assertThat(tsv("SELECT 5 = any(*) FROM t")).isEqualTo("1");
    assertThat(tsv("SELECT n = ANY([5]) AS n, sum(n) FROM t GROUP BY n")).isEqualTo("1\t2");
    assertThat(tsv("SELECT bool_and(n > 1) AS n, sum(n) FROM t")).isEqualTo("true\t10");
    run("CREATE FUNCTION some AS a -> a[1]");
    assertThat(tsv("SELECT 2 = some([1, 2])")).isEqualTo("0");
  }

  @Test
  void aParameterMeansTheSameInEachFormOfAComparison() throws IOException {
    run("CREATE TABLE t (d Date, e Date)", "INSERT INTO t VALUES ('2024-03-01', '2000-01-01')");
    ZonedDateTime midnight = ZonedDateTime.of(2024, 3, 1, 0, 0, 0, 0, ZoneId.of("Asia/Tokyo"));
    for (String condition :
        List.of(
            "d = ?",
            "d IN (?, e)",
            "d = ANY(ARRAY[?])",
            "d <= ALL(ARRAY[?])",
            "ROW(d, 1) = ROW(?, 1)",
            "d BETWEEN SYMMETRIC ? AND e",
            "d = ANY(?)")) {
      Object value = condition.endsWith("ANY(?)") ? List.of(midnight) : midnight;
      assertThat(session.query(Long.class, "SELECT count() FROM t WHERE " + condition, value))
          .as(condition)
          .containsExactly(1L);
    }
  }

  @Test
  void nestedFormsThatRepeatAnOperandAreBounded() throws IOException {
    run("CREATE TABLE t (a UInt8, b UInt8, l Array(Nullable(UInt8)))");
    run("SET max_expanded_ast_elements = 5000");
    for (String form : List.of(" IN (a, b))", " < ANY(l))")) {
      fails(ErrorCode.TOO_BIG_AST, "SELECT " + "(".repeat(40) + "a" + form.repeat(40) + " FROM t");
    }
  }

  @Test
  void anyOfAConstantArrayUsesTheKey() throws IOException {
    run(
        "CREATE TABLE t (id INT) ORDER BY id SETTINGS index_granularity = 10",
        "INSERT INTO t SELECT number FROM numbers(1000)");
    assertThat(tsv("EXPLAIN indexes = 1 SELECT * FROM t WHERE id = ANY(ARRAY[5, 505])"))
        .contains("Granules: 2/100");
  }

  @Test
  void formsThatWouldGiveOtherRowsAreRefused() throws IOException {
    run("CREATE TABLE t (id INT, l Array(INT))");
    for (String refused :
        List.of(
            "SELECT rand() IN l FROM t",
            "SELECT arrayMap(x -> x IN (SELECT id FROM t AS u WHERE u.id > t.id), l) FROM t",
            "SELECT any(id ORDER BY id) FROM t",
            "SELECT 1 FROM t a, numbers(1) b NATURAL JOIN t c",
            "CREATE VIEW v AS SELECT 1 IN (SELECT id FROM t a NATURAL JOIN t b)",
            "CREATE MATERIALIZED VIEW v ORDER BY id AS SELECT id FROM t NATURAL JOIN numbers(1) b",
            "SELECT CAST('10:00:00' AS TIME WITH TIME ZONE)")) {
      fails(ErrorCode.NOT_IMPLEMENTED, refused);
    }
    fails(ErrorCode.AMBIGUOUS_IDENTIFIER, "SELECT 1 FROM t a CROSS JOIN t b NATURAL JOIN t c");
    run("CREATE TABLE id (id INT)");
    fails(ErrorCode.AMBIGUOUS_IDENTIFIER, "DELETE FROM t WHERE id IN id");
    fails(ErrorCode.SYNTAX_ERROR, "(SELECT 1) LIMIT 1 UNION ALL (SELECT 2)");
    fails(ErrorCode.SYNTAX_ERROR, "SELECT l[1, 2] FROM t");
    fails(
        ErrorCode.ILLEGAL_TYPE_OF_ARGUMENT,
        "SELECT percentile_cont(0.5) WITHIN GROUP (ORDER BY toDate(id)) FROM t");
    fails(ErrorCode.SYNTAX_ERROR, "SELECT array_agg(DISTINCT id ORDER BY l) FROM t");
  }
}
