package io.coppice.calcite;

import static io.coppice.calcite.CalciteFixture.plan;
import static io.coppice.calcite.CalciteFixture.rows;
import static io.coppice.calcite.CalciteFixture.update;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.calcite.CalciteFixture.Way;
import io.coppice.parts.row.RowCursor;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.Date;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Timestamp;
import java.time.Instant;
import java.time.LocalDateTime;
import java.util.ArrayList;
import java.util.Calendar;
import java.util.List;
import java.util.Locale;
import java.util.TimeZone;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A standard TIMESTAMP has six digits, and Calcite computes in milliseconds. */
class FineTimesTest {
  private static final String ZONE = "America/Los_Angeles";
  private static final String FINER = "has digits below a millisecond";

  @TempDir static Path directory;
  private static CalciteFixture db;
  private static Session standard;

  @BeforeAll
  static void fill() throws IOException {
    db = new CalciteFixture(directory);
    standard = new Session(db.engine);
    standard("SET standard_sql = 1");
    standard("SET session_timezone = '" + ZONE + "'");
    standard("CREATE TABLE t (id INTEGER PRIMARY KEY, ts TIMESTAMP)");
    standard(
        """
        INSERT INTO t VALUES (1, '2026-01-04 23:59:59.999999'), (2, '2026-01-05 00:00:00.000002'),
          (3, '2026-01-05 00:00:00.000001'), (4, '2026-01-05 00:00:00'), (5, NULL),
          (6, '1969-12-31 23:59:59.999001'), (7, '2026-03-08 02:30:00.123456'),
          (8, '2026-01-05 00:00:00.000002')""");
    standard(
        "CREATE TABLE forms AS SELECT id, CAST(ts AS VARCHAR) AS printed, CAST(ts AS TIMESTAMP(0)) AS s0, CAST(ts AS TIMESTAMP(3)) AS s3, toDateTime64(CAST(ts AS VARCHAR), 6, '"
            + ZONE
            + "') AS zoned, toDateTime64(CAST(ts AS VARCHAR), 0, '"
            + ZONE
            + "') AS zoned0 FROM t WHERE id < 5");
    standard("CREATE TABLE moments (id INTEGER, tz TIMESTAMP WITH TIME ZONE)");
    standard("INSERT INTO moments SELECT * FROM t WHERE id < 6");
    db.coppice(
        "CREATE TABLE nested (id Int32, a Array(DateTime64(6)), m Map(String, Array(DateTime64(6)))) ENGINE = MergeTree ORDER BY id",
        "INSERT INTO nested VALUES (1, ['2026-01-05 00:00:00.123002', '2026-01-05 00:00:00.123001'], {'k': ['2026-01-05 00:00:00.000001']}), (2, [], {})");
    standard("CREATE TABLE whole AS SELECT * FROM t WHERE id IN (4, 5)");
  }

  @AfterAll
  static void close() {
    db.close();
  }

  private static List<String> standard(String sql) throws IOException {
    List<String> lines = new ArrayList<>();
    try (QueryResult result = standard.execute(sql);
        RowCursor rows = result.rows()) {
      while (rows.next()) {
        lines.add(
            IntStream.range(0, rows.names().size())
                .mapToObj(i -> String.valueOf(rows.get(i)))
                .collect(Collectors.joining("|")));
      }
    }
    return lines;
  }

  private static Connection connect(Way way, FineTimes form) throws SQLException {
    return CalciteFixture.connect(
        way, CoppiceSchema.of(db.engine, "default").withFineTimes(form), ZONE);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "SELECT id FROM t WHERE ts = '2026-01-05 00:00:00' ORDER BY id",
        "SELECT id FROM t WHERE ts <= '2026-01-05 00:00:00.000001' ORDER BY id",
        "SELECT id FROM t WHERE ts > TIMESTAMP '2026-01-05 00:00:00' ORDER BY id",
        "SELECT id FROM t WHERE ts = TIMESTAMP '2026-01-05 00:00:00.000002' ORDER BY id",
        "SELECT id FROM t WHERE ts BETWEEN '2026-01-04 00:00:00' AND '2026-01-05 00:00:00' ORDER BY id",
        "SELECT id FROM t WHERE ts IN (TIMESTAMP '2026-01-05 00:00:00', TIMESTAMP '2026-01-05 00:00:00.000001') ORDER BY id",
        "SELECT id FROM t WHERE ts IN ('2026-01-05 00:00:00', '2026-01-05 00:00:00.000001') ORDER BY id",
        "SELECT id FROM t WHERE ts > DATE '2026-01-05' ORDER BY id",
        "SELECT id FROM t WHERE ts + INTERVAL '1' DAY > TIMESTAMP '2026-01-06 00:00:00' ORDER BY id",
        "SELECT id FROM t WHERE ts - INTERVAL '1' MONTH = TIMESTAMP '2025-12-05 00:00:00.000001'",
        "SELECT id FROM t WHERE ts = TIMESTAMP '2026-01-04 00:00:00.000001' + INTERVAL '1' DAY",
        "SELECT id FROM t WHERE COALESCE(ts, TIMESTAMP '2027-01-01 00:00:00') > TIMESTAMP '2026-01-05 00:00:00' ORDER BY id",
        "SELECT id, CAST(ts AS DATE), EXTRACT(HOUR FROM ts), EXTRACT(YEAR FROM ts) FROM t ORDER BY id",
        "SELECT id FROM t ORDER BY ts DESC NULLS LAST, id",
        "SELECT min(id), count(*) FROM t GROUP BY ts ORDER BY 1",
        "SELECT min(id), count(*) FROM t GROUP BY CAST(ts AS TIMESTAMP(3)) ORDER BY 1",
        "SELECT t.id, f.id FROM t JOIN forms f ON ts = s0 WHERE t.id < 5 ORDER BY 1, 2",
        "SELECT t.id, f.id FROM t JOIN forms f ON s3 < ts WHERE t.id < 5 ORDER BY 1, 2",
        "SELECT t.id, f.id FROM t JOIN forms f ON ts = zoned WHERE t.id < 5 ORDER BY 1, 2",
        "SELECT t.id, f.id FROM t JOIN forms f ON zoned0 = ts WHERE t.id < 5 ORDER BY 1, 2",
        "SELECT t.id, f.id FROM t JOIN forms f ON ts BETWEEN s0 AND s3 WHERE t.id < 5 ORDER BY 1, 2",
        "SELECT t.id, f.id FROM t JOIN forms f ON COALESCE(ts, s0) > s3 WHERE t.id < 5 ORDER BY 1, 2",
        "SELECT t.id, f.id FROM t JOIN forms f ON ts = CAST(printed AS TIMESTAMP(6)) WHERE t.id < 5 ORDER BY 1, 2",
        "SELECT count(*) FROM (SELECT s0 FROM forms UNION SELECT ts FROM t WHERE id < 5) u",
        "SELECT id FROM t WHERE ts IN (SELECT s3 FROM forms) ORDER BY id",
        "SELECT id, CAST(zoned AS DATE) FROM forms WHERE zoned > s3 ORDER BY id",
        "SELECT t.id, f.id FROM t JOIN forms f ON zoned0 IN (ts, s3) WHERE t.id < 5 ORDER BY 1, 2",
        "SELECT t.id, f.id FROM t JOIN forms f ON zoned0 <> ts WHERE t.id < 5 ORDER BY 1, 2",
        "SELECT t.id, f.id FROM t JOIN forms f ON zoned BETWEEN s0 AND ts WHERE t.id < 5 ORDER BY 1, 2",
        "SELECT id FROM forms WHERE zoned0 IN (SELECT ts FROM t WHERE id < 4 OR id = 5) OR id = 4 ORDER BY id",
        "SELECT t.id, m.id FROM t JOIN moments m ON ts = tz WHERE t.id < 5 ORDER BY 1, 2",
        "SELECT t.id, m.id FROM t JOIN moments m ON ts > tz WHERE t.id < 5 ORDER BY 1, 2",
        "SELECT f.id, m.id FROM forms f JOIN moments m ON tz = zoned ORDER BY 1, 2",
        "SELECT f.id, m.id FROM forms f JOIN moments m ON zoned0 = tz ORDER BY 1, 2",
        "SELECT id FROM moments WHERE tz IN (SELECT ts FROM t WHERE id = 2) ORDER BY id",
        "SELECT id FROM moments WHERE tz = (SELECT max(ts) FROM t WHERE id < 5) ORDER BY id",
        "SELECT f.id FROM forms f JOIN moments m ON f.id = m.id WHERE CASE WHEN f.id > 2 THEN s3 ELSE tz END = zoned ORDER BY 1",
        "SELECT count(*) FROM (SELECT ts FROM t UNION SELECT zoned FROM forms UNION SELECT tz FROM moments) u",
        "SELECT id FROM (SELECT id, lag(ts) OVER (ORDER BY id) AS p, ts FROM t) u WHERE p > ts ORDER BY id",
        "SELECT id FROM (SELECT id, max(ts) OVER (ORDER BY id) AS p, ts FROM t) u WHERE p = ts ORDER BY id",
        "SELECT id, count(ts) OVER (PARTITION BY ts) FROM t ORDER BY id",
        "SELECT arg_max(id, ts), arg_min(id, ts) FROM t WHERE id IN (2, 3, 4)",
        "SELECT t.id, m.id FROM t, moments m WHERE t.id < 6 AND COALESCE(ts, TIMESTAMP '2026-01-05 00:00:00.000001') = tz ORDER BY 1, 2",
        "SELECT count(*) FROM (SELECT COALESCE(ts, TIMESTAMP '2026-01-05 00:00:00') FROM t UNION SELECT tz FROM moments) u",
        "SELECT count(DISTINCT ts), count(ts) FROM t",
        "SELECT a.id, b.id FROM t a LEFT JOIN t b ON a.ts = b.ts ORDER BY 1, 2",
        "SELECT id FROM t WHERE ts IN (SELECT ts FROM t WHERE id = 2) ORDER BY id",
        "SELECT id FROM t WHERE ts = (SELECT max(ts) FROM t WHERE id < 5) ORDER BY id",
        "SELECT id FROM t a WHERE EXISTS (SELECT 1 FROM t b WHERE b.ts = a.ts AND b.id = 3)",
        "SELECT count(*) FROM (SELECT ts FROM t UNION SELECT TIMESTAMP '2026-01-05 00:00:00') u",
        "SELECT id, row_number() OVER (ORDER BY ts NULLS LAST, id) FROM t ORDER BY id"
      })
  void givesTheAnswersOfCoppice(String sql) throws Exception {
    try (Connection calcite = connect(Way.COPPICE_DRIVER, FineTimes.EXACT)) {
      assertThat(rows(calcite, sql)).isNotEmpty().isEqualTo(standard(sql));
    }
  }

  private static List<String> from(Connection calcite, String sql, String time)
      throws SQLException {
    try (PreparedStatement select = calcite.prepareStatement(sql)) {
      select.setTimestamp(
          1,
          Timestamp.from(Instant.parse(time + "Z")),
          Calendar.getInstance(TimeZone.getTimeZone("UTC"), Locale.ROOT));
      return select.execute() ? rows(select.getResultSet()) : List.of();
    }
  }

  @Test
  void aParameterKeepsItsDigits() throws Exception {
    String sql = "SELECT id FROM t WHERE ts >= ? ORDER BY id";
    try (Connection calcite = connect(Way.COPPICE_DRIVER, FineTimes.EXACT)) {
      assertThat(from(calcite, sql, "2026-01-05T00:00:00"))
          .containsExactly("2", "3", "4", "7", "8");
      assertThat(from(calcite, sql, "2026-01-05T00:00:00.000002")).containsExactly("2", "7", "8");
      for (String other :
          List.of(
              "SELECT id FROM t WHERE ts = CAST(? AS TIMESTAMP(6))",
              "SELECT id FROM t WHERE ts + INTERVAL '1' DAY = CAST(? AS TIMESTAMP(6)) + INTERVAL '1' DAY",
              "WITH p AS (SELECT CAST(? AS TIMESTAMP(6)) AS x) SELECT id FROM t, p WHERE ts = x",
              "SELECT id FROM forms WHERE s3 < ? AND id = 3")) {
        assertThat(from(calcite, other, "2026-01-05T00:00:00.000001001"))
            .as(other)
            .containsExactly("3");
      }
      try (PreparedStatement select = calcite.prepareStatement("SELECT id FROM t WHERE ts = ?")) {
        select.setString(1, "2026-01-05 00:00:00.000001");
        assertThat(rows(select.executeQuery())).containsExactly("3");
        select.setObject(1, LocalDateTime.parse("2026-01-05T00:00:00.000001"));
        assertThat(rows(select.executeQuery())).containsExactly("3");
        select.setDate(
            1,
            new Date(Instant.parse("2026-01-05T00:00:00Z").toEpochMilli()),
            Calendar.getInstance(TimeZone.getTimeZone("UTC"), Locale.ROOT));
        assertThat(rows(select.executeQuery())).containsExactly("4");
      }
      assertThat(plan(calcite, "SELECT id FROM t WHERE ts > '2026-01-05 00:00:00.000001'"))
          .contains("pruning=[[ts >= '2026-01-04T23:59:59.998Z']]");
    }
  }

  @Test
  void aResultEndsAtMillisecondsAndItsTextDoesNot() throws Exception {
    try (Connection calcite = connect(Way.COPPICE_DRIVER, FineTimes.EXACT)) {
      assertThat(rows(calcite, "SELECT ts, CAST(ts AS VARCHAR) FROM t WHERE id = 7"))
          .containsExactly("2026-03-08 02:30:00.123000|2026-03-08 02:30:00.123456");
      assertThat(rows(calcite, "SELECT ts, id FROM t WHERE id IN (2, 3, 4) ORDER BY ts, id"))
          .extracting(row -> row.substring(row.indexOf('|') + 1))
          .containsExactly("4", "3", "2");
      assertThatThrownBy(() -> rows(calcite, "SELECT EXTRACT(MICROSECOND FROM ts) FROM t"))
          .hasStackTraceContaining(FINER);
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      quoteCharacter = '"',
      value = {
        "SELECT id FROM t WHERE ts = {ts '2026-01-05 00:00:00.000001'}; 3",
        "SELECT id FROM t WHERE ts = '2026-01-05 00:00:00.0000010000'; 3",
        "SELECT EXTRACT(SECOND FROM CEIL(ts TO SECOND)) FROM t WHERE id IN (3, 4) ORDER BY id; 1 0",
        "SELECT TIMESTAMPDIFF(DAY, ts, TIMESTAMP '2026-01-06 00:00:00') FROM t WHERE id IN (3, 4) ORDER BY id; 0 1",
        "SELECT TIMESTAMPDIFF(DAY, ts, TIMESTAMP '2026-01-04 00:00:00') FROM t WHERE id IN (1, 3) ORDER BY id; 0 -1",
        "SELECT id FROM t, UNNEST(ARRAY[ts]) AS u(x) WHERE x < ts OR x = TIMESTAMP '2026-01-05 00:00:00.000001'; 3",
        "SELECT y.id FROM (SELECT 1 AS k, ts FROM t WHERE id = 3) x ASOF JOIN (SELECT 1 AS k, id, s3 FROM forms WHERE id = 4) y MATCH_CONDITION y.s3 < x.ts ON x.k = y.k; 4",
        "SELECT m.id FROM t, UNNEST(ARRAY[ts]) AS u(x), moments m WHERE t.id = 3 AND x = tz; 3",
        "SELECT count(DISTINCT x) FROM nested, UNNEST(a) AS u(x); 2",
        "SELECT id FROM nested WHERE a[1] > a[2] AND CARDINALITY(a) = 2; 1",
        "SELECT id FROM nested WHERE m['k'][1] > TIMESTAMP '2026-01-05 00:00:00'; 1",
        "SELECT y.id FROM (SELECT 1 AS k, ts FROM t WHERE id = 2) x ASOF JOIN (SELECT 1 AS k, id, ts FROM t) y MATCH_CONDITION x.ts > y.ts ON x.k = y.k; 3",
        "SELECT y.id FROM (SELECT 1 AS k, ts FROM t WHERE id = 2) x ASOF JOIN (SELECT 1 AS k, id, tz FROM moments) y MATCH_CONDITION x.ts > y.tz ON x.k = y.k; 3",
        "SELECT y.id FROM (SELECT 1 AS k, tz FROM moments WHERE id = 4) x ASOF JOIN (SELECT 1 AS k, id, ts FROM t) y MATCH_CONDITION y.ts > x.tz ON x.k = y.k; 3",
        "SELECT y.id FROM (SELECT 1 AS k, zoned FROM forms WHERE id = 2) x ASOF JOIN (SELECT 1 AS k, id, tz FROM moments) y MATCH_CONDITION x.zoned > y.tz ON x.k = y.k; 3",
        "SELECT m.id, EXTRACT(HOUR FROM ts) FROM t LEFT ASOF JOIN moments m MATCH_CONDITION t.id >= m.id ON ts = tz WHERE t.id IN (3, 7) ORDER BY t.id; 3|0 null|2",
        "SELECT m FROM nested ORDER BY id; {k=[1767571200000]} {}"
      })
  void calcitesOwnFormsUseTheDigits(String sql, String values) throws Exception {
    try (Connection calcite = connect(Way.COPPICE_DRIVER, FineTimes.EXACT)) {
      assertThat(String.join(" ", rows(calcite, sql))).isEqualTo(values);
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "SELECT x.id, y.id FROM twice x JOIN twice y ON x.u = y.z ORDER BY 1",
        "SELECT x.id, y.id FROM twice x LEFT JOIN twice y ON x.z = y.u ORDER BY 1",
        "SELECT x.id, y.id FROM twice x, twice y WHERE x.u = y.z ORDER BY 1",
        "SELECT id, id FROM twice x WHERE EXISTS (SELECT 1 FROM twice y WHERE x.u = y.z) ORDER BY 1",
        "SELECT id, id FROM twice WHERE u = z ORDER BY 1"
      })
  void theHourThatComesTwiceKeepsItsInstants(String sql) throws Exception {
    db.coppice(
        "CREATE OR REPLACE TABLE twice (id Int32, u DateTime64(6), z DateTime('Asia/Tokyo')) ENGINE = MergeTree ORDER BY id");
    try (Connection calcite = connect(Way.COPPICE_DRIVER, FineTimes.EXACT)) {
      update(
          calcite,
          "INSERT INTO twice (id, u, z) SELECT id, z, z FROM (VALUES (1, TIMESTAMP WITH LOCAL TIME ZONE '2026-11-01 08:30:00'), (2, TIMESTAMP WITH LOCAL TIME ZONE '2026-11-01 09:30:00')) AS v(id, z) ORDER BY id LIMIT 2");
      assertThat(rows(calcite, sql)).containsExactly("1|1", "2|2");
    }
  }

  @Test
  void aJoinOfTwoKindsOfTimeIsNoNestedLoop() throws Exception {
    try (Connection calcite = connect(Way.COPPICE_DRIVER, FineTimes.EXACT)) {
      assertThat(plan(calcite, "SELECT t.id FROM t JOIN moments ON ts = tz"))
          .doesNotContain("NestedLoop");
    }
  }

  @ParameterizedTest
  @EnumSource
  void anInsertKeepsInstantsAndWallClocks(Way way) throws Exception {
    standard(
        "CREATE OR REPLACE TABLE clocks (id INTEGER, wall TIMESTAMP(3), tz TIMESTAMP(3) WITH TIME ZONE, zoned DateTime64(3, 'Asia/Tokyo'))");
    try (Connection calcite = connect(way, FineTimes.EXACT)) {
      String now = ", CURRENT_TIMESTAMP".repeat(3);
      update(calcite, "INSERT INTO clocks VALUES (1" + now + ")");
      update(calcite, "INSERT INTO clocks VALUES (2" + now + "), (3" + now + ")");
      update(
          calcite,
          "INSERT INTO clocks SELECT 7, x, x, x FROM (SELECT wall AS x FROM clocks WHERE id = 1 UNION ALL SELECT wall FROM clocks WHERE id = 2)");
      update(calcite, "INSERT INTO clocks SELECT 4, tz, zoned, tz FROM clocks WHERE id = 1");
      update(
          calcite,
          "INSERT INTO clocks SELECT 5, zoned, wall, wall FROM clocks WHERE id = 1 UNION ALL SELECT 6, tz, zoned, tz FROM clocks WHERE id = 1");
      assertThat(standard("SELECT count(*) FROM clocks WHERE wall = tz AND tz = zoned"))
          .containsExactly("8");
    }
    try (Connection calcite = connect(Way.COPPICE_DRIVER, FineTimes.EXACT)) {
      assertThat(
              rows(
                  calcite,
                  "SELECT count(*) FROM clocks WHERE tz < CURRENT_TIMESTAMP + INTERVAL '2' HOUR AND zoned < LOCALTIMESTAMP + INTERVAL '2' HOUR"))
          .containsExactly("8");
    }
  }

  @ParameterizedTest
  @EnumSource
  void anInsertConvertsEachAlternativeOfAValue(Way way) throws Exception {
    standard(
        "CREATE OR REPLACE TABLE mixed (id INTEGER, wall TIMESTAMP(3), tz TIMESTAMP(3) WITH TIME ZONE)");
    standard("INSERT INTO mixed SELECT id, ts, ts FROM whole");
    try (Connection calcite = connect(way, FineTimes.EXACT)) {
      for (String query :
          List.of(
              "SELECT 6, COALESCE(tz, TIMESTAMP '2026-01-05 08:00:00'), COALESCE(wall, TIMESTAMP '2026-01-05 00:00:00') FROM mixed WHERE id = 5",
              "SELECT 7, x, x FROM (SELECT wall AS x FROM mixed WHERE id < 6 UNION SELECT tz FROM mixed WHERE id < 6) WHERE x IS NOT NULL",
              "SELECT 8, x, x FROM (SELECT CASE WHEN id = 4 THEN wall ELSE tz END AS x FROM mixed WHERE id < 6) GROUP BY x HAVING count(x) > 0",
              "SELECT 9, x, x FROM (SELECT lag(wall, 1, tz) OVER (ORDER BY id) AS x FROM mixed WHERE id = 4)",
              "SELECT 10, x, x FROM (SELECT lead(tz, 1, wall) OVER (ORDER BY id) AS x FROM mixed WHERE id = 4)")) {
        update(calcite, "INSERT INTO mixed " + query);
      }
    }
    assertThat(standard("SELECT wall, tz FROM mixed WHERE id > 5"))
        .hasSize(5)
        .containsOnly("2026-01-05T00:00|2026-01-05T08:00:00Z");
  }

  @Test
  void anInsertKeepsTheDigits() throws Exception {
    standard("CREATE TABLE copied (id INTEGER, ts TIMESTAMP)");
    try (Connection calcite = connect(Way.COPPICE_DRIVER, FineTimes.EXACT)) {
      update(calcite, "INSERT INTO copied SELECT * FROM t");
      assertThat(standard("SELECT * FROM copied ORDER BY id"))
          .isEqualTo(standard("SELECT * FROM t ORDER BY id"));
      update(
          calcite,
          "INSERT INTO copied VALUES (11, TIMESTAMP '2026-01-01 00:00:00.000007'), (12, NULL)");
      update(calcite, "INSERT INTO copied VALUES (13, '2026-01-01 00:00:00.000007')");
      update(
          calcite,
          "INSERT INTO copied VALUES (14, '2026-01-01 00:00:00.000007'), (15, '2026-01-01 00:00:00.000008')");
      update(calcite, "INSERT INTO copied SELECT 21, printed FROM forms WHERE id = 1");
      update(calcite, "INSERT INTO copied SELECT 22, zoned FROM forms WHERE id = 1");
      from(calcite, "INSERT INTO copied VALUES (16, ?)", "2026-01-01T00:00:00.000007");
      from(calcite, "INSERT INTO copied VALUES (19, ?)", "2026-01-01T00:00:00.000007999");
      from(calcite, "INSERT INTO copied VALUES (17, ?), (18, NULL)", "2026-01-01T00:00:00.000007");
    }
    assertThat(
            standard("SELECT id FROM copied WHERE ts = '2026-01-01 00:00:00.000007' ORDER BY id"))
        .containsExactly("11", "13", "14", "16", "17", "19");
    assertThat(standard("SELECT ts FROM copied WHERE id > 20"))
        .containsExactly("2026-01-04T23:59:59.999999", "2026-01-04T23:59:59.999999");
  }

  @Test
  void aColumnOfMillisecondsTakesAFinerConstantAsBefore() throws Exception {
    standard("CREATE TABLE coarse (ts TIMESTAMP(3), fine TIMESTAMP)");
    try (Connection calcite = connect(Way.COPPICE_DRIVER, FineTimes.EXACT)) {
      update(calcite, "INSERT INTO coarse (ts) VALUES (TIMESTAMP '2026-01-01 00:00:00.123456')");
      from(calcite, "INSERT INTO coarse VALUES (?, NULL)", "2026-01-01T00:00:00.123456");
    }
    assertThat(standard("SELECT DISTINCT ts FROM coarse"))
        .containsExactly("2026-01-01T00:00:00.123");
  }

  @Test
  void calcitesOwnDriverAnswersOrFails() throws Exception {
    try (Connection calcite = connect(Way.CALCITE_DRIVER, FineTimes.EXACT)) {
      assertThat(from(calcite, "SELECT id FROM whole WHERE ts >= ?", "2026-01-05T00:00:00"))
          .containsExactly("4");
      assertThatThrownBy(() -> rows(calcite, "SELECT count(*) FROM t GROUP BY ts"))
          .hasStackTraceContaining(FINER);
    }
  }

  @ParameterizedTest
  @EnumSource
  void aSchemaMayCutTheDigitsOrShowText(Way way) throws Exception {
    String sql = "SELECT id, ts FROM t WHERE ts = '2026-03-08 02:30:00.123%s'";
    try (Connection cut = connect(way, FineTimes.CUT);
        Connection text = connect(way, FineTimes.TEXT)) {
      assertThat(rows(cut, sql.formatted(""))).containsExactly("7|2026-03-08 02:30:00.123");
      assertThat(rows(text, sql.formatted("456"))).containsExactly("7|2026-03-08 02:30:00.123456");
    }
  }
}
