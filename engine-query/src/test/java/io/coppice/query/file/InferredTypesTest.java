package io.coppice.query.file;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.ErrorCode;
import java.io.IOException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A query gets the meaning of a file's values, and what earlier releases stored stays the same. */
class InferredTypesTest extends FileStatements {
  private static final String TIMES =
      "SELECT TIME '10:20:30' AS t, TIMESTAMP '2024-01-02 10:00:00' AS ts";

  private void duck(String query, String options) throws SQLException {
    try (Connection connection = DriverManager.getConnection("jdbc:duckdb:");
        Statement duck = connection.createStatement()) {
      duck.execute("SET autoinstall_known_extensions = false");
      duck.execute(
          filled("COPY (" + query + ") TO 'DIR/a.parquet' (FORMAT parquet" + options + ")"));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTC", "Asia/Tokyo", "America/New_York", "Europe/Berlin"})
  void aLocalTimeIsTheSameInEveryZone(String zone) throws IOException, SQLException {
    run("SET session_timezone = '" + zone + "'");
    for (String options : List.of("", ", PARQUET_VERSION v2")) {
      duck(
          "SELECT TIMESTAMP '2024-10-26' + to_minutes(30 * (i * 37 % 500)) AS ts, ts::TEXT AS s, [ts] AS a FROM range(5000) r(i)",
          options);
      assertThat(
              rows("SELECT countIf(toString(ts::DateTime) = s AND a[1] = ts) FROM 'DIR/a.parquet'"))
          .isEqualTo("5000");
      for (String time :
          List.of("2024-10-26 00:00:00", "2024-10-27 02:30:00", "2024-11-05 09:30:00")) {
        assertThat(rows("SELECT DISTINCT s FROM 'DIR/a.parquet' WHERE ts = '" + time + "'"))
            .isEqualTo(time);
      }
    }
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(strings = {"DateTime", "DateTime('UTC')", "DateTime('Asia/Tokyo')", "DateTime64(0)"})
  void aDeclaredColumnKeepsTheWallTime(String type) throws IOException, SQLException {
    duck("SELECT TIMESTAMP '2024-01-02 10:00:00' AS ts, [{k: 1, t: ts}] AS a FROM range(100)", "");
    String columns = "ts %s, a Array(Tuple(t %s, k Int8))".formatted(type, type);
    String file = "file('DIR/a.parquet', Parquet, '" + columns.replace("'", "''") + "')";
    String query = "SELECT count() FROM %s WHERE ts = '2024-01-02 10:00:00' AND a[1].t = ts";
    run(
        "SET session_timezone = 'Asia/Tokyo'",
        "CREATE TABLE t (" + columns + ") ENGINE = MergeTree ORDER BY ()",
        "INSERT INTO t SELECT * FROM " + file,
        "INSERT INTO t SELECT * FROM 'DIR/a.parquet'",
        "INSERT INTO t FROM INFILE 'DIR/a.parquet' FORMAT Parquet");
    assertThat(rows(query.formatted(file))).isEqualTo("100");
    assertThat(rows(query.formatted("t"))).isEqualTo("300");
  }

  @Test
  void onlyAnOlderViewOrTheSettingMovesALocalTime() throws IOException, SQLException {
    duck(TIMES, "");
    String columns = " (t String, ts DateTime('Asia/Tokyo')) ";
    String insert = "INSERT INTO t SELECT * FROM 'DIR/a.parquet'";
    run(
        "SET session_timezone = 'Asia/Tokyo'",
        "CREATE TABLE t" + columns + "ENGINE = MergeTree ORDER BY ()",
        "ATTACH VIEW v UUID '00000000-0000-4000-8000-000000000001'"
            + columns
            + "AS SELECT * FROM file('DIR/a.parquet', Parquet, 't Int64, ts DateTime')",
        insert + " SETTINGS coppice_former_schema_inference = 1");
    refuses(ErrorCode.TYPE_MISMATCH, insert);
    assertThat(rows("SELECT * FROM t"))
        .isEqualTo(rows("SELECT * FROM v"))
        .isEqualTo("37230000000 2024-01-02 19:00:00");
  }

  @ParameterizedTest
  @Tag("extended")
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          toDate(parseDateTime(d, '%d.%m.%Y')) AS e FROM 'DIR/a.csv' | 2024-03-15
          d FROM 'DIR/a.csv' WHERE d LIKE '%.2024' | 15.03.2024
          t / 1000000 AS e FROM 'DIR/a.parquet' | 37230
          c2 FROM 'DIR/names.csv' WHERE c1 != 'name' | oslo
          sum(toFloat64(x)) AS s FROM 'DIR/b.csv' WHERE x != 'NaN' | 1.5
          """)
  void aQueryWrittenForTheFormerTypesStillRuns(String select, String expected)
      throws IOException, SQLException {
    duck(TIMES, "");
    write("a.csv", "k,d\n1,15.03.2024\n");
    write("b.csv", "k,x\n1,NaN\n2,1.5\n");
    write("names.csv", "name,city\nann,oslo\n");
    run("CREATE TABLE t ENGINE = MergeTree ORDER BY () AS SELECT " + select);
    assertThat(rows("SELECT " + select)).isEqualTo(rows("SELECT * FROM t")).isEqualTo(expected);
  }

  @Test
  void aLocalTimeThatTheZoneSkipsIsRefused() throws IOException, SQLException {
    duck("SELECT TIMESTAMP '2024-03-31 02:30:00' AS ts, 1 AS k", "");
    assertThat(rows("SELECT toHour(ts) FROM 'DIR/a.parquet'")).isEqualTo("2");
    run("SET session_timezone = 'Europe/Berlin'");
    assertThat(rows("SELECT k FROM 'DIR/a.parquet'")).isEqualTo("1");
    refuses(ErrorCode.VALUE_IS_OUT_OF_RANGE_OF_DATA_TYPE, "SELECT ts FROM 'DIR/a.parquet'");
    assertThat(
            rows(
                "SELECT toHour(ts) FROM 'DIR/a.parquet' SETTINGS coppice_former_schema_inference = 1"))
        .isEqualTo("2");
  }

  @Test
  void anIntervalHasItsThreeNumbers() throws IOException, SQLException {
    duck(
        "SELECT i, [i] AS a FROM (VALUES (INTERVAL '14 months 3 days 4 seconds'), (NULL)) v(i)",
        "");
    assertThat(rows("SELECT i.days, a FROM 'DIR/a.parquet'"))
        .isEqualTo("3 [(14,3,4000)]|\\N [(NULL,NULL,NULL)]");
  }

  @Test
  @Tag("extended")
  void aVariantIsItsJsonWhetherItIsShreddedOrNot() throws IOException, SQLException {
    List<String[]> cases =
        """
    -300 => -300
    5000000000 => 5000000000
    true => true
    1.5::DOUBLE => 1.5
    0.25::FLOAT => 0.25
    -1.25 => -1.25
    -1.25::DECIMAL(30, 2) => -1.25
    'é' => "é"
    'ab'::BLOB => "YWI="
    DATE '1969-12-31' => "1969-12-31"
    TIME '10:20:30' => "10:20:30"
    TIMESTAMP '2024-01-02 10:00:00.5' => "2024-01-02T10:00:00.5"
    '01234567-89ab-cdef-0011-223344556677'::UUID => "01234567-89ab-cdef-0011-223344556677"
    [[1, NULL], [], NULL, [2]] => [[1,null],[],null,[2]]
    {b: [{c: 1}, {c: NULL}], a: {d: 'x'}} => {"a":{"d":"x"},"b":[{"c":1},{"c":null}]}
    {b: 2, z: 3} => {"b":2,"z":3}
    NULL => \\N
    """
            .lines()
            .map(line -> line.split(" => ", -1))
            .toList();
    for (String[] frequent : cases) { // DuckDB shreds the most frequent type
      List<String[]> all = new ArrayList<>(cases);
      all.addAll(Collections.nCopies(5, frequent));
      duck(
          all.stream()
              .map(one -> "((" + one[0] + ")::VARIANT)")
              .collect(Collectors.joining(", ", "FROM (VALUES ", ") t(v)")),
          "");
      assertThat(rows("SELECT v FROM 'DIR/a.parquet'"))
          .as(frequent[0])
          .isEqualTo(all.stream().map(one -> one[1]).collect(Collectors.joining("|")));
    }
    duck("SELECT {a: range(300), s: repeat('\"', 70)}::VARIANT AS v", ", SHREDDING {v: 'INT'}");
    assertThat(
            rows(
                "SELECT JSONExtractInt(v, 'a', 300), length(JSONExtractString(v, 's')) FROM 'DIR/a.parquet'"))
        .isEqualTo("299 70");
  }

  @Test
  void aNullListIsNotedOrRefused() throws IOException, SQLException {
    duck("FROM (VALUES ([1], [1]), (NULL, [])) t(a, b)", "");
    List<String> notes = new CopyOnWriteArrayList<>();
    session.onNote(notes::add);
    assertThat(rows("SELECT * FROM 'DIR/a.parquet'")).isEqualTo("[1] [1]|[] []");
    assertThat(notes).singleElement().asString().contains("column a", "NULL");
    run("SET input_format_null_as_default = 0");
    refuses(ErrorCode.CANNOT_INSERT_NULL_IN_ORDINARY_COLUMN, "SELECT a FROM 'DIR/a.parquet'");
  }

  /** The expected rows are those of the release c3a5bef4. */
  @ParameterizedTest
  @Tag("extended")
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
   a.parquet | * | t Int64, ts DateTime64(6, 'UTC') | 37230000000 2024-01-02 10:00:00.000000
   a.parquet | * | t String, ts DateTime('UTC') | 37230000000 2024-01-02 10:00:00
   a.parquet | toTime64(t / 1e6, 0) AS u | u Time64(0) | 10:20:30
   a.csv | * | k Int8, d String, x String | 1 15.03.2024 NaN
   a.csv | * | k Int8, d Date, x String | 1 2024-03-15 NaN
   a.csv | d, x, toString(d) AS s | d Date, x Float64, s String | 2024-03-15 nan 15.03.2024
   a.csv | parseDateTime(d, '%d.%m.%Y') AS e | e Date | 2024-03-15
   """)
  void declaredColumnsGetTheFormerValues(
      String file, String select, String columns, String expected)
      throws IOException, SQLException {
    duck(TIMES, "");
    write("a.csv", "k,d,x\n1,15.03.2024,NaN\n");
    String query = " SELECT " + select + " FROM file('DIR/" + file + "')";
    run(
        "SET session_timezone = 'Asia/Tokyo'",
        "CREATE TABLE t (" + columns + ") ENGINE = MergeTree ORDER BY () AS" + query,
        "INSERT INTO t" + query,
        "INSERT INTO t SELECT * FROM (" + query + " SETTINGS max_threads = 1)",
        "CREATE VIEW declared (" + columns + ") AS" + query,
        "ATTACH VIEW v UUID '00000000-0000-4000-8000-000000000001' (" + columns + ") AS" + query);
    for (String table : List.of("t", "v", "declared")) {
      assertThat(rows("SELECT DISTINCT * FROM " + table)).as(table).isEqualTo(expected);
    }
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(strings = {"a.parquet", "a.csv", "names.csv"})
  void aTableMadeFromAFileTakesItAgain(String file) throws IOException, SQLException {
    duck(TIMES + ", INTERVAL 1 DAY AS i, {a: 1}::VARIANT AS v", "");
    write("a.csv", "k,d,x\n1,02.11.2024,NaN\n");
    write("names.csv", "name,city\nann,oslo\n");
    String query = " SELECT * FROM 'DIR/" + file + "'";
    run(
        "SET session_timezone = 'Asia/Tokyo'",
        "CREATE TABLE t ENGINE = MergeTree ORDER BY () AS" + query,
        "INSERT INTO t" + query,
        "CREATE VIEW v AS" + query,
        "INSERT INTO t SELECT * FROM v");
    assertThat(rows("SELECT DISTINCT * FROM t")).isEqualTo(rows(query));
  }

  @Test
  void anInsertThatFitsNeitherTypesNeedsTheSetting() throws IOException, SQLException {
    duck(TIMES, "");
    run("CREATE TABLE t (a Time64(6), b String) ENGINE = MergeTree ORDER BY ()");
    String insert = "INSERT INTO t SELECT t, t AS u FROM 'DIR/a.parquet'";
    refuses(ErrorCode.TYPE_MISMATCH, insert);
    run(
        insert + " SETTINGS coppice_former_schema_inference = 0",
        "INSERT INTO FUNCTION file('DIR/b.parquet') SELECT * FROM t");
    assertThat(rows("SELECT * FROM 'DIR/b.parquet'")).isEqualTo("10:20:30.000000 10:20:30.000000");
    assertThat(rows("SELECT a FROM 'DIR/b.parquet' SETTINGS coppice_former_schema_inference = 1"))
        .isEqualTo("37230000000");
    refuses(
        ErrorCode.UNKNOWN_TYPE,
        "INSERT INTO FUNCTION file('DIR/c.parquet') SELECT '25:00:00'::Time AS t");
  }

  @Test
  void anInsertMayUseWhatOnlyAQueryInfers() throws IOException {
    write("names.csv", "name,city\nann,oslo\n");
    write("a.csv", "d,x\n15.03.2024,1\n02.11.2024,NaN\n");
    run(
        "CREATE TABLE t (s String) ENGINE = MergeTree ORDER BY s",
        "INSERT INTO t SELECT city FROM 'DIR/names.csv'",
        "INSERT INTO t SELECT min(x + 1) FROM 'DIR/a.csv'",
        "INSERT INTO t SELECT d FROM 'DIR/a.csv' LIMIT 1");
    assertThat(rows("SELECT s FROM t ORDER BY s")).isEqualTo("15.03.2024|2|oslo");
  }

  @Test
  @Tag("extended")
  void aNewTableStoresWhatItsQueryComputedInEarlierReleases() throws IOException {
    write("names.csv", "name,city\nann,oslo\n");
    write("days.csv", "k,d\n1,15.03.2024\n");
    run(
        "CREATE TABLE a ORDER BY () AS SELECT * FROM 'DIR/names.csv' OFFSET 1",
        "CREATE TABLE v ORDER BY () AS SELECT * FROM view(SELECT * FROM 'DIR/names.csv' OFFSET 1)",
        "CREATE TABLE b ORDER BY () AS SELECT toString(d) FROM 'DIR/days.csv'",
        "CREATE TABLE c ORDER BY () AS SELECT d FROM 'DIR/days.csv'");
    assertThat(rows("SELECT c1 FROM a")).isEqualTo("ann");
    assertThat(rows("SELECT c1 FROM v")).isEqualTo("ann");
    assertThat(rows("SELECT * FROM b")).isEqualTo("15.03.2024");
    assertThat(rows("SELECT * FROM c")).isEqualTo("2024-03-15");
  }

  @Test
  void anInsertThatSkipsTheHeaderItselfLosesNoRow() throws IOException {
    write("names.csv", "name,city\nann,oslo\n");
    run(
        "CREATE TABLE t (name String, city String) ENGINE = MergeTree ORDER BY ()",
        "INSERT INTO t SELECT * FROM 'DIR/names.csv' OFFSET 1",
        "INSERT INTO t SELECT * FROM 'DIR/names.csv' LIMIT 1, 9");
    assertThat(rows("SELECT name FROM t")).isEqualTo("ann|ann");
  }

  @Test
  void aMutationKeepsTheFormerTypes() throws IOException {
    write("a.csv", "d,x\n15.03.2024,1\n");
    run(
        "CREATE TABLE t (s String, u String) ENGINE = MergeTree ORDER BY () SETTINGS enable_block_number_column = 1, enable_block_offset_column = 1",
        "INSERT INTO t VALUES ('', '')",
        "ALTER TABLE t UPDATE s = (SELECT toString(d) FROM 'DIR/a.csv') WHERE 1 SETTINGS mutations_sync = 1",
        "UPDATE t SET u = (SELECT toString(d) FROM 'DIR/a.csv') WHERE 1");
    assertThat(rows("SELECT * FROM t")).isEqualTo("15.03.2024 15.03.2024");
  }
}
