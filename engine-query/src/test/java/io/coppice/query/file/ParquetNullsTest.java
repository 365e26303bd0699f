package io.coppice.query.file;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A NULL of Parquet becomes the default of the declared type, whatever the file's type is. */
@Tag("sweep")
@Tag("extended")
class ParquetNullsTest extends FileStatements {
  private static final List<String> DECLARED =
      List.of(
          "Bool",
          "UInt8",
          "Int32",
          "Int64",
          "Int128",
          "Float64",
          "Decimal(18, 2)",
          "String",
          "LowCardinality(String)",
          "FixedString(16)",
          "Enum8('7' = 7, 'low' = -3, '' = 0)",
          "Date",
          "Date32",
          "DateTime",
          "DateTime64(6)",
          "DateTime64(6, 'UTC')",
          "Time",
          "Time64(6)",
          "UUID",
          "IPv4",
          "IPv6");

  /** DuckDB writes the rows of a query. */
  private void writeFile(String query) throws SQLException {
    try (Connection duck = DriverManager.getConnection("jdbc:duckdb:");
        Statement statement = duck.createStatement()) {
      statement.execute(filled("COPY (" + query + ") TO 'DIR/a.parquet'"));
    }
  }

  private static String from(String structure) {
    return " FROM file('DIR/a.parquet', Parquet, $$" + structure + "$$)";
  }

  /** Makes an empty table t. The result loads the file into it, through another reader. */
  private String load(String structure) throws IOException {
    run("CREATE OR REPLACE TEMPORARY TABLE t (" + structure + ") ENGINE = Memory");
    return "INSERT INTO t FROM INFILE 'DIR/a.parquet' FORMAT Parquet";
  }

  private void gives(String expected, String structure) throws IOException {
    run(load(structure));
    assertThat(rows("SELECT * FROM t")).as("loaded as %s", structure).isEqualTo(expected);
    assertThat(rows("SELECT *" + from(structure))).as("read as %s", structure).isEqualTo(expected);
    session.dropTemporaryTables();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "true",
        "7::TINYINT",
        "7::INTEGER",
        "7::UINTEGER",
        "7::BIGINT",
        "7::DOUBLE",
        "7::DECIMAL(9, 2)",
        "'7'",
        "'1.2.3.4'",
        "'01234567-89ab-cdef-0011-223344556677'",
        "'01234567-89ab-cdef-0011-223344556677'::UUID",
        "DATE '2024-01-02'",
        "TIME '10:20:30'",
        "TIMESTAMP '2024-01-02 10:20:30'",
        "TIMESTAMPTZ '2024-01-02 10:20:30+00'"
      })
  void everyPairOfTypesGivesTheDeclaredDefaultAtAnyDepth(String value)
      throws IOException, SQLException {
    run("SET session_timezone = 'America/New_York'");
    write("null.tsv", "\\N\n");
    int converted = 0;
    for (String present : List.of("false", "i = 1")) {
      writeFile(
          ("SELECT x, [x, x] AS a, MAP {'k': x} AS m, {'n': i, 'f': x} AS t, [{'f': [x]}] AS deep"
                  + " FROM (SELECT i, CASE WHEN %s THEN %s END AS x FROM range(3) r(i))")
              .formatted(present, value));
      for (String type : DECLARED) {
        String structure =
            "x ?, a Array(?), m Map(String, ?), t Tuple(f ?), deep Array(Tuple(f Array(?)))"
                .replace("?", type);
        String bare = type.replace("LowCardinality(String)", "String");
        String expected;
        try {
          expected =
              rows(
                  "SELECT ifNull(x, d) AS v, [v, v], map('k', v), tuple(v), [tuple([v])]"
                      + from("x Nullable(" + bare + ")")
                      + " f, file('DIR/null.tsv', TSV, $$d "
                      + bare
                      + "$$) n");
        } catch (EngineException e) {
          refuses(e.code(), "SELECT *" + from(structure));
          continue;
        }
        converted++;
        gives(expected, structure);
      }
    }
    assertThat(converted)
        .as("String and its own kind convert, with and without a value")
        .isGreaterThanOrEqualTo(6);
  }

  /** The group g has the required field x, which is 7. The second group is NULL. */
  private void writeOptionalGroup() throws IOException {
    try (InputStream in = ParquetNullsTest.class.getResourceAsStream("optional-group.parquet")) {
      Files.copy(in, directory.resolve("a.parquet"));
    }
  }

  /** Regression: these statements saw 0 for the field of the NULL group. */
  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      value = {
        "v Nullable(Int64); g.x + 1 AS v; ''; 8|\\N; 8|1",
        "`g.x` Nullable(Int32); g.x; ''; 7|\\N; 7|0",
        "`g.x` Int32 DEFAULT 5; g.x; ''; 7|5; 7|0",
        "`g.x` String; g.x; ''; 7|; 7|0",
        "g Tuple(x Nullable(Int32)); *; ''; (7)|(NULL); (7)|(0)",
        "`g.x` Int32; g.x; WHERE g.x < 9; 7; 7|0",
        "`g.x` Int32; g.x; WHERE g.1 < 9; 7; 7|0",
        "`g.x` Int32; g.x; AS f WHERE f.g.x < 9; 7; 7|0",
        "n UInt64; count(g.x); ''; 1; 2",
        "v Nullable(Int32); g.x AS v; ''; 7|\\N; 7|0",
        "v Int32; g.x AS v; WHERE v < 9; 7; 7|0",
        "v Int64; v; ORDER BY (g.x + 1 AS v); 8|0; 1|8",
        "`g.x` Int32; g.x; ORDER BY g.x WITH FILL STEP 4; 7|0; 0|4|7",
        "`g.x` Int32; g.x; ORDER BY g.x; 7|0; 0|7",
        "`g.x` Int32; g.x; ORDER BY g; 7|0; 0|7",
        "`g.x` Int32; g.x; ORDER BY 1; 7|0; 0|7",
        "v Int32; g.x AS v; ORDER BY -1; 7|0; 0|7",
        "v Int32; g.x AS v; ORDER BY ALL; 7|0; 0|7",
        "`g.x` Int32; g.x; ORDER BY g.x LIMIT 1; 7; 0"
      })
  void anInsertSeesNoDefaultForANullGroupUnlessItAsks(
      String column, String item, String clauses, String withNull, String withDefault)
      throws IOException {
    writeOptionalGroup();
    run("CREATE TABLE t (" + column + ") ENGINE = MergeTree ORDER BY ()");
    String insert = "INSERT INTO t SELECT " + item + " FROM file('DIR/a.parquet') " + clauses;
    assertThat(refuses(ErrorCode.CANNOT_INSERT_NULL_IN_ORDINARY_COLUMN, insert))
        .hasMessageContainingAll("a.parquet", "g.x", "coppice_former_schema_inference = 0");
    run(insert + " SETTINGS coppice_former_schema_inference = 0");
    assertThat(rows("SELECT * FROM t")).isEqualTo(withNull);
    run("TRUNCATE TABLE t", insert + " SETTINGS input_format_null_as_default = 1");
    assertThat(rows("SELECT * FROM t")).isEqualTo(withDefault);
  }

  /** Regression: these passed for plain copies, or did not read the field. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "INSERT INTO t SELECT added(1) AS v FROM file('DIR/a.parquet')",
        "INSERT INTO t SELECT v FROM merge('^sums$')",
        "INSERT INTO t SELECT g.x AS v FROM file('DIR/a.parquet') ORDER BY g.x SETTINGS limit = 1",
        "INSERT INTO t SELECT count(x) FROM (SELECT g.x AS x FROM file('DIR/a.parquet'))",
        "INSERT INTO t SELECT count(g.x) OVER () FROM file('DIR/a.parquet')",
        "CREATE TABLE u ORDER BY () AS SELECT count(g.x) FROM file('DIR/a.parquet')",
        "SELECT * FROM counts"
      })
  void neitherDoesAStatementThatComputesIndirectly(String statement) throws IOException {
    writeOptionalGroup();
    run(
        "CREATE TABLE t (v Int64) ORDER BY ()",
        "CREATE FUNCTION added AS (n) -> n + g.x",
        "CREATE VIEW sums (v Int64) AS SELECT g.x + 1 AS v FROM file('DIR/a.parquet')",
        "CREATE VIEW counts (v UInt64) AS SELECT count(g.x) AS v FROM file('DIR/a.parquet')");
    refuses(ErrorCode.CANNOT_INSERT_NULL_IN_ORDINARY_COLUMN, statement);
  }

  /** Regression: the NULL was sorted as 0, so the other row replaced it. */
  @ParameterizedTest
  @ValueSource(strings = {"_file", "1", "-2"})
  void aCopyMaySortOnlyByOtherColumns(String other) throws IOException {
    writeOptionalGroup();
    run("CREATE TABLE t (name String, x Int32) ENGINE = ReplacingMergeTree ORDER BY name");
    String insert = "INSERT INTO t SELECT _file, g.x FROM file('DIR/a.parquet') ORDER BY ";
    refuses(ErrorCode.CANNOT_INSERT_NULL_IN_ORDINARY_COLUMN, insert + "g.x");
    run(insert + other);
    assertThat(rows("SELECT x FROM t FINAL")).isEqualTo("0");
  }

  /** Regression: the filter of a table function was ignored. */
  @ParameterizedTest
  @ValueSource(strings = {"f", "_table_function.file"})
  void aTableFilterAppliesToAFileAndSeesNoDefault(String key) throws IOException {
    writeOptionalGroup();
    String select = "SELECT g.x FROM file('DIR/a.parquet') AS f";
    String filter = "additional_table_filters = {'" + key + "': 'g.x < 9'}";
    String filtered = select + " SETTINGS " + filter;
    assertThat(rows(filtered)).isEqualTo("7");
    run("CREATE TABLE t (`g.x` Int32) ORDER BY ()", "CREATE VIEW v AS " + filtered);
    assertThat(rows("SELECT * FROM v")).isEqualTo("7");
    refuses(ErrorCode.CANNOT_INSERT_NULL_IN_ORDINARY_COLUMN, "INSERT INTO t " + filtered);
    run("SET " + filter);
    refuses(ErrorCode.CANNOT_INSERT_NULL_IN_ORDINARY_COLUMN, "INSERT INTO t " + select);
    assertThat(rows("SELECT g.x FROM numbers(2) n, file('DIR/a.parquet') f")).isEqualTo("7|7");
  }

  /** Regression: these filters were ignored. */
  @ParameterizedTest
  @CsvSource({
    "upTo(n = 3), upTo, 2",
    "upTo(n = 3), default.upTo, 2",
    "default.upTo(n = 3), upTo, 2",
    "upTo(n = 3), other.upTo, 0|1|2",
    "NUMBERS(3), _table_function.numbers, 2",
    "numbers(3), numbers, 0|1|2"
  })
  void aTableFilterKnowsACallByItsName(String call, String key, String expected)
      throws IOException {
    String select =
        "SELECT number FROM %s SETTINGS additional_table_filters = {'%s': 'number > 1'}"
            .formatted(call, key);
    run("CREATE VIEW upTo AS SELECT number FROM numbers({n:UInt8})", "CREATE VIEW v AS " + select);
    assertThat(rows(select)).isEqualTo(expected);
    assertThat(rows("SELECT * FROM v")).isEqualTo(expected);
  }

  /** Regression: an alias made the copy fail. */
  @Test
  void aCopyOfANullGroupMayRenameItsField() throws IOException {
    writeOptionalGroup();
    run(
        "CREATE TABLE t (x Int32) ORDER BY ()",
        "INSERT INTO t SELECT g.x AS x FROM file('DIR/a.parquet')");
    assertThat(rows("SELECT * FROM t")).isEqualTo("7|0");
  }

  @Test
  void neitherDoesANewTableOrAViewWithDeclaredColumns() throws IOException {
    writeOptionalGroup();
    String query = " AS SELECT g.x + 1 AS v FROM file('DIR/a.parquet')";
    refuses(ErrorCode.CANNOT_INSERT_NULL_IN_ORDINARY_COLUMN, "CREATE TABLE t ORDER BY ()" + query);
    String view = "CREATE OR REPLACE VIEW v (v Nullable(Int64))" + query;
    run(view);
    refuses(ErrorCode.CANNOT_INSERT_NULL_IN_ORDINARY_COLUMN, "SELECT * FROM v");
    run(view + " SETTINGS coppice_former_schema_inference = 0");
    assertThat(rows("SELECT * FROM v")).isEqualTo("8|\\N");
    run(view + " SETTINGS input_format_null_as_default = 1");
    assertThat(rows("SELECT * FROM v")).isEqualTo("8|1");
  }

  @Test
  void aCopyIntoColumnsWithoutNullStoresDefaultsForANullGroup() throws IOException {
    writeOptionalGroup();
    run(
        "CREATE TABLE t (g Tuple(x Int64), x Int8) ORDER BY ()",
        "INSERT INTO t SELECT *, g.x FROM file('DIR/a.parquet')");
    assertThat(rows("SELECT * FROM t")).isEqualTo("(7) 7|(0) 0");
    run(
        "CREATE TABLE u (other Tuple(x Int32)) ORDER BY ()",
        "INSERT INTO u SELECT * FROM file('DIR/a.parquet')");
    assertThat(rows("SELECT * FROM u")).isEqualTo("(7)|(0)");
    refuses(
        ErrorCode.CANNOT_INSERT_NULL_IN_ORDINARY_COLUMN,
        "INSERT INTO u SELECT * FROM file('DIR/a.parquet') ORDER BY ALL");
  }

  /** Regression: a condition or an expression on another column made the copy fail. */
  @ParameterizedTest
  @ValueSource(strings = {"_file", "upper(_file)", "upper(_file) AS name"})
  void soDoesACopyThatComputesWithOtherColumns(String item) throws IOException {
    writeOptionalGroup();
    run(
        "CREATE TABLE t (name String, g Tuple(x Int32)) ORDER BY ()",
        "INSERT INTO t SELECT " + item + ", g FROM file('DIR/a.parquet') WHERE _size > 0");
    assertThat(rows("SELECT g FROM t")).isEqualTo("(7)|(0)");
  }

  @Test
  void aNullTextBecomesAnEmptyContainer() throws IOException, SQLException {
    writeFile("SELECT s AS a, [s] AS b FROM (VALUES ('[1]'), (NULL)) v(s)");
    gives("[1] [[1]]|[] [[]]", "a Array(Int8), b Array(Array(Int8))");
  }

  @Test
  void aDefaultExpressionServesItsColumnAndNoElement() throws IOException, SQLException {
    writeFile("SELECT n, [n] AS a FROM (VALUES (7), (NULL)) v(n)");
    gives("7 ['7']|none ['']", "n String DEFAULT 'none', a Array(String) DEFAULT ['none']");
  }

  /** Regression: the filter's columns and the others each drew a value. */
  @Test
  void aRandomDefaultIsDrawnOnceForAFilterAndTheOtherColumns() throws IOException, SQLException {
    writeFile("SELECT NULL::BIGINT AS n, NULL::BIGINT AS m FROM range(3)");
    String from = from("n UInt64 DEFAULT rand64(), m UInt64 DEFAULT n, absent UInt64 DEFAULT n");
    for (String column : List.of("n", "m", "absent")) {
      assertThat(rows("SELECT DISTINCT n = m, n = absent" + from + " WHERE " + column + " != 1"))
          .as(column)
          .isEqualTo("1 1");
    }
  }

  /** Regression: such a group was a tuple of defaults, or the text of one. */
  @Test
  void aNullGroupIsNullInATypeThatHoldsNull() throws IOException, SQLException {
    writeFile(
        "SELECT g, CASE WHEN i < 3 THEN [g, NULL, g] WHEN i = 3 THEN [] END AS a,"
            + " CASE WHEN i != 2 THEN {'g': g} END AS t"
            + " FROM (SELECT i, CASE WHEN i % 2 = 0 THEN {'l': range(i), 'x': nullif(i, 2)} END AS g"
            + " FROM range(5) r(i))");
    String group = "Nullable(Tuple(l Array(Int8), x Int8))";
    assertThat(rows("SELECT *" + from("g " + group)))
        .isEqualTo("([],0)|\\N|([0,1],0)|\\N|([0,1,2,3],4)");
    assertThat(rows("SELECT *" + from("a Array(" + group + ")")))
        .isEqualTo("[([],0),NULL,([],0)]|[NULL,NULL,NULL]|[([0,1],0),NULL,([0,1],0)]|[]|[]");
    assertThat(rows("SELECT *" + from("t Nullable(Tuple(g Nullable(Tuple(x Int8))))")))
        .isEqualTo("((0))|(NULL)|\\N|(NULL)|((4))");
    for (String type : List.of("Nullable(String)", "Dynamic")) {
      gives("([],0)|\\N|([0,1],NULL)|\\N|([0,1,2,3],4)", "g " + type);
    }
    gives("([],0)||([0,1],NULL)||([0,1,2,3],4)", "g String");
    gives("([],0)|none|([0,1],NULL)|none|([0,1,2,3],4)", "g String DEFAULT 'none'");
    gives("(0)|(0)|(0)|(0)|(4)", "g Tuple(x Int8) DEFAULT tuple(9)");
  }

  /** Regression: such a group was a tuple of defaults, or the text of one. */
  @Test
  void aNullGroupStaysNullBetweenAMapAndAListOfPairs() throws IOException, SQLException {
    writeFile(
        "SELECT MAP {'k': g} AS m, [{'k': 'k', 'v': g}] AS a"
            + " FROM (VALUES ({'x': 7}), (NULL)) v(g)");
    gives("[('k','(7)')]|[('k',NULL)]", "m Array(Tuple(String, Nullable(String)))");
    gives("{'k':'(7)'}|{'k':NULL}", "a Map(String, Nullable(String))");
    assertThat(rows("SELECT *" + from("m Array(Tuple(String, Nullable(Tuple(x Int8))))")))
        .isEqualTo("[('k',(7))]|[('k',NULL)]");
    gives("[('(7)','k')]|[(NULL,'k')]", "m Array(Tuple(values Nullable(String), keys String))");
    gives("[('(7)')]|[(NULL)]", "m Array(Tuple(values Nullable(String)))");
    assertThat(rows("SELECT *" + from("m Array(Nullable(Tuple(String, Nullable(String))))")))
        .isEqualTo("[('k','(7)')]|[('k',NULL)]");
    writeFile("SELECT [{'values': g, 'keys': 'k'}] AS a FROM (VALUES ({'x': 7}), (NULL)) v(g)");
    gives("{'k':'(7)'}|{'k':NULL}", "a Map(String, Nullable(String))");
    writeFile("SELECT MAP {'k': NULL::TEXT} AS m");
    gives("[(NULL,'k')]", "m Array(Tuple(values Nullable(String), keys String))");
  }

  /** Regression: such a time was taken as UTC, unlike one in a container of the same kind. */
  @Test
  void aLocalTimeKeepsItsHourBetweenAMapAndOtherContainers() throws IOException, SQLException {
    run("SET session_timezone = 'America/New_York'"); // the rows are shown in UTC
    writeFile(
        "SELECT MAP {'k': t} AS m, [{'k': 'k', 'v': t}] AS a, [{'values': t, 'keys': 'k'}] AS r,"
            + " {'k': ['k'], 'v': [t]} AS lists FROM (SELECT TIMESTAMP '2024-01-02 10:20:30' AS t)");
    for (String column : List.of("m", "a", "r", "lists")) {
      gives("{'k':'2024-01-02 15:20:30'}", column + " Map(String, DateTime)");
    }
    gives("[('k','2024-01-02 15:20:30')]", "m Array(Tuple(String, DateTime))");
  }

  /** Regression: each default drew a value of its own. */
  @Test
  void theDefaultsOfTwoNullsSeeOneValueOfAnEphemeralColumn() throws IOException, SQLException {
    writeFile("SELECT NULL::BIGINT AS n, NULL::BIGINT AS m");
    String structure = "e UInt64 EPHEMERAL rand64(), n UInt64 DEFAULT e, m UInt64 DEFAULT e";
    assertThat(rows("SELECT n = m" + from(structure))).isEqualTo("1");
    run(load(structure));
    run("INSERT INTO t SELECT NULL, NULL");
    assertThat(rows("SELECT n = m FROM t")).isEqualTo("1|1");
    session.dropTemporaryTables();
  }

  /** Regression: the defaults saw 0 for the column of the directory. */
  @ParameterizedTest
  @ValueSource(strings = {"parquet", "jsonl"})
  void aDefaultSeesTheValueOfADirectory(String format) throws IOException {
    run(
        "INSERT INTO FUNCTION file('DIR/part={_partition_id}/a.%s') PARTITION BY i + 5"
                .formatted(format)
            + " SELECT number AS i, nullIf(number, 0) AS n FROM numbers(2)");
    String select =
        "SELECT n, m FROM file('DIR/*/a.%s', auto, 'i Int8, part Int8, n Int8 DEFAULT part, m Int8 DEFAULT part + n')"
            .formatted(format);
    assertThat(rows(select + " ORDER BY i")).isEqualTo("5 10|1 7");
    assertThat(rows(select + " WHERE n = 5")).isEqualTo("5 10");
    assertThat(rows(select + " WHERE m = 7")).isEqualTo("1 7");
    String from = " FROM file('DIR/*/a.%s', auto, 'i Int8, %s') ORDER BY i";
    assertThat(
            rows("SELECT n" + from.formatted(format, "part String, n Int8 DEFAULT part.size + 2")))
        .as("a subcolumn")
        .isEqualTo("3|1");
    assertThat(rows("SELECT i" + from.formatted(format, "part Int8, n Int8 DEFAULT 9 % part")))
        .as("a default that the query does not need")
        .isEqualTo("0|1");
    run(
        "INSERT INTO FUNCTION file('DIR/part=7/a.%s') SELECT 2 AS i, 9 AS part, nullIf(0, 0) AS n"
            .formatted(format));
    assertThat(rows(select + " WHERE i = 2")).as("the file has the key too").isEqualTo("7 14");
  }

  @Test
  void nullGroupsKeepTheirPlacesInLongLists() throws IOException, SQLException {
    writeFile(
        "SELECT [CASE WHEN k % 3 = 0 THEN {'x': k} END FOR k IN range(i % 60)] AS a"
            + " FROM range(20000) r(i)");
    assertThat(
            rows(
                "SELECT count(), countIf(arrayMap(g -> g IS NULL, a) = arrayMap(k -> k % 3 != 0, range(length(a))))"
                    + from("a Array(Nullable(Tuple(x Int8)))")))
        .isEqualTo("20000 20000");
  }

  @Test
  void aFilterSeesTheDefaultAndTheSettingRefusesIt() throws IOException, SQLException {
    writeFile("SELECT n, [n] AS a FROM (VALUES (7), (NULL)) v(n)");
    assertThat(rows("SELECT count()" + from("n Int64") + " WHERE n = 0")).isEqualTo("1");
    assertThat(rows("SELECT count()" + from("n String") + " WHERE n = ''")).isEqualTo("1");
    run("SET input_format_null_as_default = 0");
    for (String structure : List.of("n Int32", "n String", "a Array(Int32)", "a Array(String)")) {
      refuses(ErrorCode.CANNOT_INSERT_NULL_IN_ORDINARY_COLUMN, "SELECT *" + from(structure));
      refuses(ErrorCode.CANNOT_INSERT_NULL_IN_ORDINARY_COLUMN, load(structure));
    }
  }

  @Test
  void aColumnOfTheLogicalTypeUnknownTakesTheTypeOfOthers() throws IOException, SQLException {
    writeFile("SELECT NULL AS s, [NULL] AS a");
    run("INSERT INTO FUNCTION file('DIR/b.parquet') SELECT 'x' AS s, ['y'] AS a");
    assertThat(rows("SELECT toTypeName(s), * FROM file('DIR/*.parquet')"))
        .isEqualTo("Nullable(String) \\N [NULL]|Nullable(String) x ['y']");
    assertThat(rows("SELECT *" + from("s Int8, a Array(Enum8('b' = 2))"))).isEqualTo("0 ['b']");
  }
}
