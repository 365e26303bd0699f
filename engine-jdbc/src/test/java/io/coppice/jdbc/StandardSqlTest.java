package io.coppice.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.engine.Engine;
import io.coppice.language.parse.Script;
import io.coppice.query.Session;
import java.io.IOException;
import java.io.InputStream;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.sql.Date;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.sql.Statement;
import java.sql.Timestamp;
import java.time.Instant;
import java.time.LocalDateTime;
import java.util.ArrayList;
import java.util.Calendar;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TimeZone;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The setting {@code standard_sql}. DuckDB gives the right results. */
class StandardSqlTest {
  private static final List<String> NUMBERS =
      List.of(
          "TINYINT",
          "SMALLINT",
          "INTEGER",
          "BIGINT",
          "DECIMAL(9, 2)",
          "DECIMAL(18, 4)",
          "REAL",
          "DOUBLE");

  private ComparedDatabase coppice;
  private ComparedDatabase duckDb;
  private final List<String> differences = new ArrayList<>();

  @BeforeEach
  void open() throws SQLException {
    coppice = ComparedDatabase.coppice();
    duckDb = ComparedDatabase.duckDb();
  }

  @AfterEach
  void close() throws SQLException {
    coppice.close();
    duckDb.close();
  }

  private void compare(String line) {
    String[] halves = line.split(" => ", 2);
    String expected = halves.length == 2 ? halves[1] : duckDb.answer(line);
    String found = coppice.answer(halves[0]);
    boolean failed = found.equals(ComparedDatabase.ERROR);
    if (!found.equals(expected)
        && !(failed && expected.equals("error " + coppice.lastError().getErrorCode()))) {
      differences.add(
          "%s%n  expected %s%n  found    %s"
              .formatted(
                  halves[0],
                  expected.equals(ComparedDatabase.ERROR) ? duckDb.lastError() : expected,
                  failed ? coppice.lastError() : found));
    }
  }

  private void assertNoDifference() {
    assertThat(String.join("\n", differences)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"standard-sql.txt", "standard-functions.txt", "standard-intervals.txt"})
  @Tag("extended")
  void statementsHaveTheirStandardMeaning(String file) throws IOException {
    try (InputStream in = getClass().getResourceAsStream(file)) {
      new String(in.readAllBytes(), StandardCharsets.UTF_8)
          .lines()
          .filter(line -> !line.isEmpty() && !line.startsWith("#"))
          .forEach(this::compare);
    }
    assertNoDifference();
  }

  private void createNumbers() throws SQLException {
    String columns =
        IntStream.range(0, NUMBERS.size())
            .mapToObj(i -> "c" + i + " " + NUMBERS.get(i))
            .collect(Collectors.joining(", "));
    for (ComparedDatabase database : List.of(coppice, duckDb)) {
      database.run("CREATE TABLE n (id INT NOT NULL, " + columns + ")");
      database.run(
          "INSERT INTO n VALUES (1, 7, -3, 11, -5, 2.5, -0.125, 1.5, -2.25), (2, -4, 2, -4, 9, -4, 2, 2, 9), (3, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL)");
    }
  }

  @Test
  @Tag("extended")
  void operatorsTakeEachPairOfNumberTypes() throws SQLException {
    createNumbers();
    for (int left = 0; left < NUMBERS.size(); left++) {
      for (int right = 0; right < NUMBERS.size(); right++) {
        compare(
            "SELECT id, a + b, a - b, a * b, a / b, a % b, a = b, a < b, a IN (b, 7), coalesce(a, b), nullif(a, b), CAST(a AS TYPE) FROM n"
                .replaceAll("\\ba\\b", "c" + left)
                .replaceAll("\\bb\\b", "c" + right)
                .replace("TYPE", NUMBERS.get(right)));
      }
    }
    assertNoDifference();
  }

  @Test
  void anOverflowIsAnError() {
    Map<String, String> greatest =
        Map.of(
            "TINYINT",
            "127",
            "SMALLINT",
            "32767",
            "INTEGER",
            "2147483647",
            "BIGINT",
            "9223372036854775807");
    greatest.forEach(
        (type, value) -> {
          compare("CREATE TABLE t (x %s)".formatted(type));
          compare("INSERT INTO t VALUES (%s), (NULL)".formatted(value));
          for (String item :
              List.of(
                  "x + 1",
                  "x - 1",
                  "x * x",
                  "-x - 1",
                  "-x - 2",
                  "-(-x - 1)",
                  "abs(-x - 1)",
                  "sum(x) + sum(x)")) {
            compare("SELECT " + item + " FROM t");
          }
          compare("INSERT INTO t SELECT x + 0.5 FROM t");
          compare("INSERT INTO t VALUES (%s + 1.0)".formatted(value));
          compare("DROP TABLE t");
        });
    assertNoDifference();
  }

  @Test
  @Tag("extended")
  void aggregatesOfNoRowsAreNull() throws SQLException {
    createNumbers();
    List<String> functions =
        List.of(
            "count",
            "sum",
            "avg",
            "min",
            "max",
            "stddev_samp",
            "stddev_pop",
            "var_samp",
            "var_pop");
    for (String column : List.of("id", "c0", "c3", "c4", "c5", "c6", "c7")) {
      for (String form : List.of("%s(%s)", "%s(DISTINCT %s)", "%s(%s) FILTER (WHERE id > 2)")) {
        String items =
            functions.stream()
                .map(function -> form.formatted(function, column))
                .collect(Collectors.joining(", "));
        for (String rest : List.of("", " WHERE id > 9", " GROUP BY id")) {
          compare("SELECT " + items + " FROM n" + rest);
        }
      }
      compare(
          functions.stream()
              .map(function -> function + "(" + column + ") OVER w")
              .collect(
                  Collectors.joining(
                      ", ",
                      "SELECT id, ",
                      " FROM n WINDOW w AS (ORDER BY id ROWS BETWEEN 2 PRECEDING AND 1 PRECEDING)")));
    }
    assertNoDifference();
  }

  @Test
  @Tag("extended")
  void slidingFramesSkipNulls() {
    compare("CREATE TABLE w (id INT, n INT, d DECIMAL(9, 2), f DOUBLE, big BIGINT)");
    Random random = new Random(Seeds.seed());
    compare(
        IntStream.range(0, 90)
            .mapToObj(
                id ->
                    "("
                        + id
                        + (", " + (random.nextInt(90) < id ? null : random.nextInt(99) - 50))
                            .repeat(4)
                        + ")")
            .collect(Collectors.joining(", ", "INSERT INTO w VALUES ", "")));
    for (String value :
        List.of(
            "id",
            "n",
            "n + 7",
            "d",
            "f - 1",
            "big",
            "big * 100000000000000000",
            "CASE WHEN n > 0 THEN 1 END")) {
      for (String frame :
          List.of(
              "",
              "ROWS 2 PRECEDING",
              "ROWS BETWEEN 20 PRECEDING AND 1 FOLLOWING",
              "ROWS BETWEEN 2 FOLLOWING AND 4 FOLLOWING")) {
        compare(
            "SELECT id, count(V) OVER w, count(DISTINCT V) OVER w, sum(V) OVER w, round(avg(V) OVER w + 1e-7, 4), min(V) OVER w, max(V) OVER w FROM w WINDOW w AS (PARTITION BY id % 2 ORDER BY id FRAME)"
                .replace("V)", value + ")")
                .replace("FRAME", frame));
      }
    }
    assertNoDifference();
  }

  @Test
  void aLateNullIsAGroupOfItsOwn() {
    for (String key :
        List.of("toInt32(number) % 5000 * 10000000003", "intHash64(toInt32(number) % 5000)")) {
      compare(
          "SELECT count(*), count(k), sum(c) FROM (SELECT CASE WHEN number <> 70000 THEN CAST(KEY, 'Int64') END AS k, count(*) AS c FROM numbers(80000) GROUP BY k) => 5001, 5000, 80000"
              .replace("KEY", key));
    }
    assertNoDifference();
  }

  @Test
  void resultsHaveStandardClassesAndLabels() throws SQLException {
    coppice.run("CREATE TABLE t (Id INT, d DATE)");
    coppice.run("INSERT INTO t VALUES (1, DATE '1960-05-01')");
    try (Statement sql = coppice.connection.createStatement();
        ResultSet row =
            sql.executeQuery(
                "SELECT a.ID, b.id, 1 AS One, a.id = 1, a.id + 1, 1.50, a.d, count(*), length('a') FROM t a, t b GROUP BY a.id, b.id, a.d")) {
      assertThat(row.next()).isTrue();
      ResultSetMetaData columns = row.getMetaData();
      List<Object> values = new ArrayList<>();
      List<String> labels = new ArrayList<>();
      for (int i = 1; i <= columns.getColumnCount(); i++) {
        values.add(row.getObject(i));
        labels.add(columns.getColumnLabel(i));
      }
      assertThat(values)
          .containsExactly(
              1, 1, 1, true, 2, new BigDecimal("1.50"), Date.valueOf("1960-05-01"), 1L, 1L);
      assertThat(labels)
          .startsWith("Id", "Id", "One", "a.id = 1", "a.id + 1")
          .contains("d", "count(*)");
    }
  }

  @Test
  void parametersAreConvertedAsLiteralsAre() throws SQLException {
    coppice.run(
        "CREATE TABLE Orders (id INT PRIMARY KEY, price DECIMAL(5, 2), at TIMESTAMP, day DATE, note VARCHAR, twice INT)");
    Calendar tokyo = Calendar.getInstance(TimeZone.getTimeZone("Asia/Tokyo"));
    Timestamp time = Timestamp.from(Instant.parse("2024-03-01T20:00:00.5Z"));
    try (PreparedStatement insert =
        coppice.connection.prepareStatement(
            "INSERT INTO orders (ID, price, at, day, note, twice) VALUES (?, ?, ?, ?, 'a\\' || ?, ? * 2)")) {
      for (int id = 1; id <= 2; id++) {
        insert.setInt(1, id);
        insert.setObject(2, id == 1 ? new BigDecimal("1.999") : (Object) 19.99);
        insert.setTimestamp(3, time, tokyo);
        insert.setDate(4, Date.valueOf("1960-05-01"));
        insert.setString(5, id == 1 ? "'" : null);
        insert.setInt(6, id);
        insert.addBatch();
      }
      assertThat(insert.executeBatch()).containsExactly(1, 1);
      assertThatThrownBy(insert::execute)
          .hasMessageContaining("two rows with the primary key id = 2");
      insert.setObject(1, null);
      assertThatThrownBy(insert::execute).hasMessageContaining("NOT NULL");
      insert.setInt(1, 3);
      insert.setInt(2, 1000);
      assertThatThrownBy(insert::execute).isInstanceOf(java.sql.SQLDataException.class);
    }
    assertThat(coppice.answer("SELECT * FROM orders"))
        .isEqualTo(
            "1, 2, 2024-03-02T05:00:00.500, 1960-05-01, 'a\\'', 2; 2, 19.99, 2024-03-02T05:00:00.500, 1960-05-01, NULL, 4");
    try (PreparedStatement update =
            coppice.connection.prepareStatement(
                "UPDATE orders SET price = ? WHERE at = ? AND day = ? AND id = ANY(?)");
        PreparedStatement query =
            coppice.connection.prepareStatement(
                "SELECT at, price FROM orders WHERE id = ? LIMIT ?")) {
      update.setDouble(1, 0.125);
      update.setTimestamp(2, time, tokyo);
      update.setDate(3, Date.valueOf("1960-05-01"));
      update.setObject(4, List.of(2, 3));
      assertThat(update.executeUpdate()).isEqualTo(1);
      for (int id : new int[] {1, 2, 1}) {
        query.setInt(1, id);
        query.setInt(2, 5);
        try (ResultSet row = query.executeQuery()) {
          assertThat(row.next()).isTrue();
          assertThat(row.getTimestamp(1, tokyo)).isEqualTo(time);
          assertThat(row.getBigDecimal(2)).isEqualByComparingTo(id == 1 ? "2" : "0.13");
        }
      }
    }
  }

  @Test
  void timesKeepTheirValuesInAnyZone() throws SQLException {
    coppice.run("SET session_timezone = 'America/New_York'");
    coppice.run("CREATE TABLE t (plain TIMESTAMP, zoned TIMESTAMP WITH TIME ZONE)");
    Instant instant = Instant.parse("2024-03-01T20:00:00Z");
    Calendar tokyo = Calendar.getInstance(TimeZone.getTimeZone("Asia/Tokyo"));
    for (boolean ofCalendar : new boolean[] {true, false}) {
      coppice.run("DELETE FROM t");
      try (PreparedStatement insert =
              coppice.connection.prepareStatement("INSERT INTO t VALUES (?, ?)");
          PreparedStatement query =
              coppice.connection.prepareStatement(
                  "SELECT plain, zoned, plain = zoned FROM t WHERE plain = ? AND zoned = ?")) {
        for (PreparedStatement statement : List.of(insert, query)) {
          for (int i = 1; i <= 2; i++) {
            if (ofCalendar) {
              statement.setTimestamp(i, Timestamp.from(instant), tokyo);
            } else {
              statement.setObject(i, instant);
            }
          }
        }
        insert.execute();
        try (ResultSet row = query.executeQuery()) {
          assertThat(row.next()).isTrue();
          assertThat(row.getObject(1, LocalDateTime.class))
              .hasToString(ofCalendar ? "2024-03-02T05:00" : "2024-03-01T15:00");
          assertThat(
                  ofCalendar
                      ? row.getTimestamp(1, tokyo).toInstant()
                      : row.getObject(1, Instant.class))
              .isEqualTo(instant);
          assertThat(row.getTimestamp(2).toInstant()).isEqualTo(instant);
          assertThat(row.getBoolean(3)).isEqualTo(!ofCalendar);
        }
      }
    }
  }

  @Test
  @Tag("extended")
  void translatedConditionsUseThePrimaryIndex() throws SQLException {
    coppice.run("CREATE TABLE t (d DATE PRIMARY KEY) SETTINGS index_granularity = 10");
    coppice.run("INSERT INTO t SELECT DATE '1960-01-01' + CAST(number AS INT) FROM numbers(100)");
    for (String condition :
        List.of(
            "d = '1960-01-15'",
            "d IN (DATE '1960-01-15', '1960-01-16')",
            "d = DATE '1959-12-15' + INTERVAL '1' MONTH",
            "d = '1960-01-15' OR d > CURRENT_DATE - 30")) {
      assertThat(coppice.answer("EXPLAIN indexes = 1 SELECT * FROM t WHERE " + condition))
          .contains("Granules: 1/10");
    }
  }

  @Test
  void aScriptIsReadInTheDialectOfItsSession() throws Exception {
    Session session = coppice.connection.unwrap(Session.class);
    Script script =
        new Script(
            "CREATE TABLE t (s VARCHAR, x DECIMAL(3, 1)); INSERT INTO t VALUES ('C:\\temp', 1.25)");
    for (Optional<Script.Item> item = script.next(); item.isPresent(); item = script.next()) {
      session.execute(item.get()).close();
    }
    assertThat(coppice.answer("SELECT * FROM t")).isEqualTo("'C:\\temp', 1.3");
  }

  @Test
  void grantsHoldAndErrorsShowNoOtherTable() throws Exception {
    coppice.run("CREATE TABLE shown (a INT, b INT)");
    coppice.run("CREATE TABLE closed (secret INT NOT NULL, b INT)");
    coppice.run("CREATE USER bob IDENTIFIED BY 'x' SETTINGS standard_sql = 1");
    coppice.run("GRANT SELECT(a), INSERT ON shown TO bob");
    Session bob = Session.of(coppice.connection.unwrap(Engine.class), "bob", "x");
    bob.update("INSERT INTO SHOWN VALUES (1, 2)");
    assertThat(bob.query(Integer.class, "SELECT A FROM Shown")).containsExactly(1);
    for (String denied :
        List.of(
            "SELECT B FROM shown",
            "SELECT * FROM CLOSED",
            "INSERT INTO closed (b) VALUES (1)",
            "ALTER TABLE shown ADD CONSTRAINT c CHECK (b > 5)")) {
      assertThatThrownBy(() -> bob.update(denied), denied)
          .isInstanceOfSatisfying(
              EngineException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.ACCESS_DENIED))
          .hasMessageNotContaining("secret");
    }
  }

  @Test
  @Tag("extended")
  void quotedTextsKeepTheirValues() throws SQLException {
    String odd = "a\\' \"`\\";
    try (Statement sql = coppice.connection.createStatement();
        ResultSet row =
            sql.executeQuery(
                "SELECT " + sql.enquoteLiteral(odd) + " AS " + sql.enquoteIdentifier(odd, false))) {
      assertThat(row.next()).isTrue();
      assertThat(row.getString(odd)).isEqualTo(odd);
    }
  }

  @Test
  void theUrlTurnsTransactionsOn() throws SQLException {
    coppice.run("CREATE TABLE t (id INT)");
    coppice.connection.setAutoCommit(false);
    coppice.run("INSERT INTO t VALUES (1)");
    assertThat(coppice.answer("UPDATE t SET id = 2")).isEqualTo("1 changed");
    coppice.connection.rollback();
    assertThat(coppice.answer("SELECT count(*) FROM t")).isEqualTo("0");
  }

  @Test
  void definitionsMeanTheSameWithoutTheSetting() throws SQLException {
    coppice.run(
        "CREATE TABLE t (id INT NOT NULL, s VARCHAR(3) DEFAULT 'ë\\', CONSTRAINT c CHECK (id * 0.1 <> 0.3))");
    coppice.run(
        "CREATE VIEW v AS SELECT -a.id AS id, length(a.s) AS n, b.id AS other FROM t a LEFT JOIN t b ON b.id = a.id + 1 WHERE a.id > 0 UNION SELECT 1, 2, NULL");
    coppice.run(
        "CREATE MATERIALIZED VIEW m ENGINE = MergeTree ORDER BY () AS SELECT upper(s) AS s FROM T");
    coppice.run("SET standard_sql = 0");
    coppice.run("INSERT INTO t (id) VALUES (1)");
    assertThat(coppice.answer("INSERT INTO t (id) VALUES (3)")).isEqualTo(ComparedDatabase.ERROR);
    assertThat(coppice.answer("SELECT * FROM v")).isEqualTo("-1, 2, NULL; 1, 2, NULL");
    assertThat(coppice.answer("SELECT * FROM m")).isEqualTo("'Ë\\'");
    assertThat(
            coppice.answer(
                "SELECT create_table_query FROM system.tables WHERE database = 'default'"))
        .contains("lengthUTF8")
        .doesNotContain("standard");
    assertThat(coppice.answer("SELECT getSetting('join_use_nulls')")).isEqualTo("false");
    assertThat(coppice.answer("SELECT length('ë'), sum(id) FROM t WHERE id > 9")).isEqualTo("2, 0");
  }

  @Test
  void aTranslationThatWouldExplodeIsRefused() {
    String nested = "x";
    for (int i = 0; i < 40; i++) {
      nested = "nullif(" + nested + ", 1)";
    }
    compare("SELECT " + nested + " FROM (SELECT 2 AS x) t => error 168");
    assertNoDifference();
  }
}
