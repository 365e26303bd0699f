package io.coppice.query.file;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.ErrorCode;
import java.io.IOException;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A column that a file lacks, or has NULL in, gets the same default in every format. */
@ParameterizedClass
@ValueSource(strings = {"Parquet", "JSONEachRow", "CSVWithNames", "Native", "ArrowStream"})
class AbsentColumnsTest extends FileStatements {
  private final String format;

  AbsentColumnsTest(String format) {
    this.format = format;
  }

  /** In the file, i is 0 and 1, and n is NULL and 1. */
  private void writeFile(String name) throws IOException {
    run(
        "INSERT INTO FUNCTION file('DIR/%s', %s) SELECT number AS i, nullIf(number, 0) AS n FROM numbers(2)"
            .formatted(name, format));
  }

  @BeforeEach
  void writeFile() throws IOException {
    writeFile("a");
  }

  private String from(String path, String structure) {
    return " FROM file('DIR/%s', %s, $$i Int8, %s$$)".formatted(path, format, structure);
  }

  /** Makes an empty table t. The result loads the file into it. */
  private String load(String structure, String listed) throws IOException {
    run("CREATE OR REPLACE TABLE t (i Int8, " + structure + ") ENGINE = MergeTree ORDER BY i");
    return "INSERT INTO t " + listed + " FROM INFILE 'DIR/a' FORMAT " + format;
  }

  private void gives(String expected, String structure) throws IOException {
    assertThat(rows("SELECT * EXCEPT i" + from("a", structure))).as(structure).isEqualTo(expected);
    run(load(structure, ""));
    assertThat(rows("SELECT * EXCEPT i FROM t")).as("loaded: %s", structure).isEqualTo(expected);
  }

  @Test
  @Tag("extended")
  void everyTypeHasOneDefault() throws IOException {
    run("SET allow_suspicious_low_cardinality_types = 1");
    for (Map.Entry<String, String> types :
        Map.of(
                "a Date32, b LowCardinality(Date32), c Nullable(Date32), d Date",
                "1970-01-01 1970-01-01 \\N 1970-01-01",
                "a Tuple(d Date32, e Enum8('b' = 2)), b Array(Date32), c Map(String, Date32)",
                "('1970-01-01','b') [] {}",
                "a Enum8('z' = 0, 'a' = -1), b Enum16('b' = 2), c Bool, d Decimal(9, 2), e Int256, f Float32",
                "a b false 0 0 0",
                "a DateTime('UTC'), b DateTime64(1, 'UTC'), c Time, d Time64(1)",
                "1970-01-01 00:00:00 1970-01-01 00:00:00.0 00:00:00 00:00:00.0",
                "a UUID, b IPv4, c IPv6, d FixedString(1), e String, f Point",
                "00000000-0000-0000-0000-000000000000 0.0.0.0 :: \\0  (0,0)",
                "a Variant(Int8, String), b Dynamic, c JSON(d Date32)",
                "\\N \\N {\"d\":\"1970-01-01\"}",
                "a SimpleAggregateFunction(max, Date32)",
                "1970-01-01")
            .entrySet()) {
      gives(types.getValue() + "|" + types.getValue(), types.getKey());
    }
  }

  @Test
  @Tag("extended")
  void aDefaultSeesTheValuesOfOtherDefaults() throws IOException {
    gives(
        "1970-01-01 1970 1970|1970-01-01 1 1970",
        "d Date32, n Int16 DEFAULT toYear(d), m Int16 DEFAULT toYear(d)");
    gives(
        "1900 1900|1 1900",
        "d Date32 EPHEMERAL, n Int16 DEFAULT toYear(d), m Int16 DEFAULT toYear(d)");
    gives(
        "(4) 4 4|(5) 1 5",
        "t Tuple(x Int8) DEFAULT tuple(i + 4), n Int8 DEFAULT t.x, m Int8 DEFAULT t.x");
    gives("[] 0|[] 0", "a Array(Int8), m Int8 DEFAULT a.size0");
    gives("none 4|1 1", "n String DEFAULT 'none', m Int8 DEFAULT n.size");
    gives("7 8 7|8 2 1", "a Int8 DEFAULT i + 7, m Int8 DEFAULT n + 1, n Int8 DEFAULT a");
  }

  @ParameterizedTest
  @Tag("extended")
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {
        "Bool | true | false",
        "Enum8('a' = -1, 'b' = 2) | b | a",
        "FixedString(2) | ab | cd",
        "LowCardinality(String) | x | y",
        "Decimal(9, 2) | 1.25 | 3.5",
        "UInt64 | 18446744073709551615 | 1",
        "Date32 | 1950-01-02 | 2200-03-04",
        "DateTime64(1, 'Asia/Tokyo') | 2024-01-02 03:04:05.6 | 1960-01-02 03:04:05.6",
        "IPv4 | 1.2.3.4 | 5.6.7.8"
      })
  void aNullTakesTheDefaultAndAValueStays(String type, String standard, String value)
      throws IOException {
    run(
        "INSERT INTO FUNCTION file('DIR/b', %s) SELECT number AS i, CAST(if(i = 0, NULL, '%s'), $$Nullable(%s)$$) AS n FROM numbers(2)"
            .formatted(format, value, type.replace("LowCardinality(String)", "String")));
    assertThat(rows("SELECT n" + from("b", "n %s DEFAULT '%s'".formatted(type, standard))))
        .isEqualTo(standard + "|" + value);
  }

  @Test
  void aColumnThatAnInsertDoesNotListHasTheFirstDay() throws IOException {
    run(load("d Date32, n Int16 DEFAULT toYear(d)", "(i, n)"));
    assertThat(rows("SELECT d, n FROM t")).isEqualTo("1900-01-01 1900|1900-01-01 1");
  }

  @Test
  @Tag("extended")
  void aNullAndAnAbsentColumnSeeOneRandomValueOrAreRefused() throws IOException {
    String structure = "e UInt64 EPHEMERAL rand64(), n UInt64 DEFAULT e, m UInt64 DEFAULT e";
    String select = "SELECT n = m" + from("a", structure) + " WHERE n != 1";
    if (format.matches("Parquet|JSONEachRow")) {
      assertThat(rows(select)).isEqualTo("1");
    } else {
      refuses(ErrorCode.CANNOT_INSERT_NULL_IN_ORDINARY_COLUMN, select);
    }
    refuses(ErrorCode.CANNOT_INSERT_NULL_IN_ORDINARY_COLUMN, load(structure, "(i, n)"));
    refuses(ErrorCode.CANNOT_INSERT_NULL_IN_ORDINARY_COLUMN, "INSERT INTO t (n) SELECT NULL");
  }

  @Test
  void aDefaultThatNoRowTakesCannotFail() throws IOException {
    run(
        "INSERT INTO FUNCTION file('DIR/part=0/b', %s) SELECT 0 AS i, toNullable(5) AS n"
            .formatted(format));
    for (String value : new String[] {"intDiv(1, i)", "intDiv(1, part)"}) {
      assertThat(rows("SELECT n" + from("*/b", "part Int8, n Int8 DEFAULT " + value)))
          .isEqualTo("5");
    }
    refuses(ErrorCode.CYCLIC_ALIASES, "SELECT *" + from("a", "n Int8 DEFAULT m, m Int8 DEFAULT n"));
  }

  @Test
  @Tag("extended")
  void aFileNeedsADirectoryOnlyForTheDefaultsThatItTakes() throws IOException {
    writeFile("part=5/a");
    writeFile("part=x/a");
    writeFile("rest/a");
    String all = from("*/a", "part Int8, n Int8 DEFAULT part");
    assertThat(rows("SELECT sum(i)" + all)).isEqualTo("3");
    assertThat(refuses(ErrorCode.FUNCTION_THROW_IF_VALUE_IS_NON_ZERO, "SELECT n" + all))
        .hasMessageContaining("part=");
    run(
        "INSERT INTO FUNCTION file('DIR/%s/b', %s) SELECT 0 AS i, toNullable(5) AS n"
            .formatted("part=x", format));
    assertThat(rows("SELECT n" + from("*/b", "part Int8, n Int8 DEFAULT part"))).isEqualTo("5");
  }

  @Test
  @Tag("extended")
  void aDefaultThatTheQueryDoesNotNeedCannotFail() throws IOException {
    String random = "e UInt64 EPHEMERAL rand64(), n UInt64 DEFAULT e % 5 + 2, m UInt64 DEFAULT e";
    assertThat(rows("SELECT n BETWEEN 2 AND 6" + from("a", random))).isEqualTo("1|0");
    assertThat(rows("SELECT i" + from("a", "n Int8 DEFAULT 7, z Int8 MATERIALIZED intDiv(1, n)")))
        .isEqualTo("0|1");
    for (String directory : new String[] {"part=1", "rest"}) {
      run(
          "INSERT INTO FUNCTION file('DIR/%s/b', %s) SELECT 0 AS i, toNullable(5) AS n"
              .formatted(directory, format));
    }
    assertThat(
            rows("SELECT n" + from("*/b", "part Int8, n Int8 DEFAULT part, m Int8 DEFAULT part")))
        .isEqualTo("5|5");
  }

  /** Regression: the expression doubled with each column. */
  @Test
  @Tag("extended")
  void aLongChainOfDefaultsIsComputed() throws IOException {
    StringBuilder values = new StringBuilder("number AS i");
    StringBuilder structure = new StringBuilder("c0 Int64 DEFAULT 1");
    for (int i = 1; i <= 40; i++) {
      values.append(i % 3 == 0 ? "" : ", nullIf(number, 0) AS c" + i);
      structure.append(", c%s Int64 DEFAULT c%2$s + c%2$s".formatted(i, i - 1));
    }
    run(
        "INSERT INTO FUNCTION file('DIR/b', %s) SELECT %s FROM numbers(2)"
            .formatted(format, values));
    assertThat(rows("SELECT c39, c40" + from("b", structure.toString())))
        .isEqualTo((1L << 39) + " " + (1L << 40) + "|2 1");
  }

  @Test
  @Tag("extended")
  void ambiguousFieldsConcernOnlyAQueryThatReadsThem() throws IOException {
    run(
        "INSERT INTO FUNCTION file('DIR/b', Parquet) SELECT 1 AS i, CAST(tuple(1), 'Tuple(ab Int8)') AS t");
    String from = " FROM file('DIR/b', Parquet, 'i Int8, t Tuple(Ab Int8, aB Int8)')";
    assertThat(rows("SELECT i" + from)).isEqualTo("1");
    refuses(ErrorCode.AMBIGUOUS_COLUMN_NAME, "SELECT t" + from);
  }
}
