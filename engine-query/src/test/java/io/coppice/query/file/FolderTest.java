package io.coppice.query.file;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.ErrorCode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Several files are one table, whichever comes first, and no guess changes a value. */
class FolderTest extends FileStatements {
  private int count;

  /** Each file is a text with slashes for line ends, or a query. */
  private void gives(String expected, String select, String format, String... contents)
      throws IOException {
    List<String> names = new ArrayList<>();
    for (String content : contents) {
      names.add("'DIR/" + ++count + "'");
      if (content.startsWith("SELECT")) {
        run("INSERT INTO FUNCTION file('DIR/" + count + "', " + format + ") " + content);
      } else {
        write(String.valueOf(count), content.replace('/', '\n') + "\n");
      }
    }
    for (int i = 0; i < names.size(); i++) {
      Collections.rotate(names, 1);
      for (String mode : List.of("default", "union")) {
        String sql =
            "SELECT %s FROM file(%s, %s) SETTINGS schema_inference_mode = '%s'"
                .formatted(select, names, format, mode);
        assertThat(rows(sql)).as(sql).isEqualTo(expected);
      }
    }
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(
      strings = {
        "Parquet",
        "Arrow",
        "Native",
        "JSONEachRow",
        "JSON",
        "JSONCompact",
        "JSONCompactEachRowWithNamesAndTypes",
        "RowBinaryWithNamesAndTypes"
      })
  void typesWiden(String format) throws IOException {
    gives(
        "15 2", "avg(n), count(n)", format, "SELECT 10 AS n", "SELECT arrayJoin([NULL, 20]) AS n");
    gives("10", "avg(n)", format, "SELECT 1 AS k", "SELECT 2 AS k, 10 AS n");
    gives("1234567.89", "max(x)", format, "SELECT toFloat32(1) AS x", "SELECT 1234567.89 AS x");
    gives(
        "-1 18446744073709551615",
        "min(x), max(x)",
        format,
        "SELECT -1 AS x",
        "SELECT 18446744073709551615 AS x");
    gives(
        "1 1",
        "sum(s.net), count(s.net)",
        format,
        "SELECT tuple(1)::Tuple(net Int8) AS s",
        "SELECT tuple(2)::Tuple(tax Int8) AS s");
  }

  @Test
  void aColumnWithoutValuesHasNoSayInItsType() throws IOException {
    gives(
        "x 1",
        "max(s), count(s)",
        "Parquet",
        "SELECT NULL::Nullable(Int32) AS s",
        "SELECT 'x' AS s");
    for (String format : List.of("CSV", "CSVWithNames")) {
      gives("10 2", "max(n), count()", format, "item,n", "item,n/a,9/b,10");
      gives("10", "max(b)", format, "a,b/1,", "a,b/2,9/3,10");
    }
    gives("10", "max(a[1])", "JSONEachRow", "{\"a\":[]}", "{\"a\":[9]}/{\"a\":[10]}", "[]");
  }

  @Test
  void headersAreFoundWithAllFilesInView() throws IOException {
    gives(
        "oslo rome",
        "max(city), max(town)",
        "CSVWithNames",
        "name,city/ann,oslo",
        "name,town/bob,rome");
    gives("2 rome", "count(), max(city)", "CSV", "name,city/ann,oslo", "name,city/bob,rome");
    gives("3", "sum(n)", "CSV", "k,n/a,1", "b,2");
    gives("3", "sum(toInt8(COLUMNS('(?i)^n$')))", "CSV", "k,n/a,1", "K,N/b,2");
    write("0.csv", "a,low\nb,high\n");
    write("1.csv", "c,odd\nd,4\n");
    assertThat(rows("SELECT count(c1) FROM file('DIR/*.csv')")).isEqualTo("4");
  }

  @Test
  @Tag("extended")
  void guessesKeepRowsAndNumbers() throws IOException {
    gives("3", "count()", "CSV", "x,-/y,1/z,2");
    gives("1", "count()", "CSV", "k,n/a,1", "k,x,y,z");
    gives("3", "sum(a)", "Parquet", "SELECT true AS a", "SELECT 2 AS a");
    gives("4", "count()", "CSV", "ann,,/bob,,/cy,oslo,unknown/di,rome,4");
    gives("9.5", "min(x)", "CSV", "k,x/1,9.5/2,NaN/3,10.5");
    gives("1.5|nan|inf|-inf|inf", "x", "CSV", "k,x/1,1.50/2,NaN/3,Infinity/4,-Infinity/5,+Inf");
    gives("2024-11-02", "max(d)", "CSV", "d/15.03.2024/02.11.2024");
    gives("2024-11-02 1.5", "max(d), min(x)", "CSV", "d;x/15.03.2024;1,5/02.11.2024;NaN");
    gives("03.15.2024", "max(d)", "CSV", "d/03.15.2024/02.11.2024");
    gives("ann oslo", "name, city", "CSV", "name,city/ann,oslo");
    gives("3", "count(sku)", "CSV", "sku,buyer/A1,a@x/B2,b@x/C3,c@x");
    gives("2", "count(c1)", "CSV", "ann,oslo/bob,rome");
    gives("2", "count(c1)", "CSV", "Main Street,Kansas City/Elm Road,Oslo");
    gives("4", "count(c1)", "CSV", "admin,localhost/u1,h1/u2,h2/u3,h3");
    gives("1", "count(city)", "CSV", "name,city", "name,city/ann,oslo");
    write("1.csv", "sms,like\npush,share\n");
    write("2.csv", "email,comment\nsms,like\n");
    assertThat(rows("SELECT count(c1) FROM file('DIR/*.csv')")).isEqualTo("4");
    gives("2", "count(c1)", "CSV", "name,text/city,text");
    gives("x 3", "max(a), count()", "CSV", "a,b/10,4/9,1", "a,b/x,y");
    gives("x 3", "max(c1), count()", "CSV", "10,4/9,1", "x,2");
    gives("007", "min(a)", "CSVWithNames", "a/10", "a/007", "a/2024-01-02");
    gives("2 NA", "count(), max(b)", "CSV", "a,b/x,1/y,NA");
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(strings = {"csv", "tsv", "jsonl"})
  void aLateValueConcernsOnlyItsColumnAndALargerSampleSettlesIt(String ending) throws IOException {
    String file = " file('DIR/late." + ending + "')";
    run(
        "INSERT INTO FUNCTION"
            + file
            + " SELECT repeat('x', 500) AS c1, if(number < 3000, 1, 2.5) AS c2 FROM numbers(3001)");
    assertThat(rows("SELECT count(c1) FROM" + file)).isEqualTo("3001");
    refuses(ErrorCode.CANNOT_PARSE_NUMBER, "SELECT max(c2) FROM" + file);
    for (String unit : List.of("rows", "bytes")) {
      assertThat(
              rows(
                  "SELECT max(c2) FROM"
                      + file
                      + " SETTINGS input_format_max_"
                      + unit
                      + "_to_read_for_schema_inference = 9000000"))
          .isEqualTo("2.5");
    }
  }

  @Tag("sweep")
  @ParameterizedTest
  @Tag("extended")
  @ValueSource(strings = {"Parquet", "Native"})
  void aFileOutsideTheSampleFitsOrIsRefused(String format) throws IOException {
    String usual = "(SELECT 1 AS k, toFloat32(1) AS x, tuple(1)::Tuple(net Int8) AS s)";
    run(
        "SET engine_file_truncate_on_insert = 1",
        "INSERT INTO FUNCTION file('DIR/usual', " + format + ") SELECT * FROM " + usual);
    String from =
        " FROM file(arrayMap(i -> if(i = 1, 'DIR/odd', 'DIR/usual'), range(2002)), " + format + ")";
    for (String odd :
        List.of(
            "k, 0.1 AS x, s",
            "k, s",
            "k, 16777217 AS x, s",
            "*, 1 AS more",
            "k, 'a' AS x, s",
            "k, x, tuple(1)::Tuple(tax Int8) AS s",
            "k, arrayJoin([toFloat32(1), NULL]) AS x, s")) {
      run("INSERT INTO FUNCTION file('DIR/odd', " + format + ") SELECT " + odd + " FROM " + usual);
      assertThatThrownBy(() -> rows("SELECT *" + from), odd)
          .hasMessageContainingAll("odd", "column", "'union'");
      assertThat(rows("SELECT DISTINCT k" + from + " WHERE _file = 'odd'")).isEqualTo("1");
    }
  }

  @Test
  void aViewDoesNotBendTheValuesOfNewFiles() throws IOException {
    write("1.csv", "k,n\na,1\n");
    run("CREATE VIEW v AS SELECT * FROM file('DIR/*.csv')");
    write("2.csv", "k,n\nb,2.0\nc,\n");
    assertThat(rows("SELECT sum(n) FROM v")).isEqualTo("3");
    write("3.csv", "k,n\nd,1.75\n");
    assertThatThrownBy(() -> rows("SELECT sum(n) FROM v")).hasMessageContaining("create the view");
    assertThatThrownBy(() -> rows("SELECT k FROM v WHERE n = 1"))
        .hasMessageContaining("create the view");
    assertThat(rows("SELECT max(k) FROM v")).isEqualTo("d");
  }

  @Test
  void directoriesKeepTheirValues() throws IOException {
    write("t/month=03/ts=2024-01-02%2010%3A30%3A00/v=1.1/zip=01234/a.csv", "1\n");
    write("t/month=11/ts=2024-01-02%2010%3A30%3A00/v=1.10/zip=99/a.csv", "2\n");
    for (String name : List.of("_SUCCESS", ".a.csv.crc", "_temporary/0/a.csv")) {
      write("t/" + name, "3\n");
    }
    for (String path : List.of("t", "t/**", "t/**/*.csv")) {
      assertThat(rows("SELECT month, toHour(ts), v, zip FROM file('DIR/" + path + "')"))
          .isEqualTo("3 10 1.1 01234|11 10 1.10 99");
    }
    assertThat(rows("SELECT * FROM file('DIR/t/_temp*/**')")).isEqualTo("3");
  }

  @Test
  void anAppendKeepsTheFormOfItsFileOrIsRefused() throws IOException {
    String insert = "INSERT INTO FUNCTION file('DIR/a.csv') SELECT ";
    Path file = write("a.csv", "a;b\r\nx;1");
    run(insert + "'y', 2");
    assertThat(Files.readString(file)).isEqualTo("a;b\r\nx;1\r\n\"y\";2\r\n");
    for (String text : List.of("a,b\n1,2\n", "A,B\n1,2\n", "a,b\nx,y\n", "a,b")) {
      write("a.csv", text);
      refuses(ErrorCode.INCOMPATIBLE_COLUMNS, insert + "20 AS b, 10 AS a");
      refuses(ErrorCode.INCOMPATIBLE_COLUMNS, insert + "10 AS a");
    }
    for (String text : List.of("a;b\nx;1,5\n", "a,b\rx,1\r", "\"a\",\"b\"\n\"x\",\"1\"\n")) {
      write("a.csv", text);
      refuses(ErrorCode.CANNOT_APPEND_TO_FILE, insert + "'y', 2.5");
      assertThat(Files.readString(file)).isEqualTo(text);
    }
    Files.writeString(file, "a,b\n1,2\n", StandardCharsets.UTF_16);
    refuses(ErrorCode.CANNOT_APPEND_TO_FILE, insert + "3, 4");
    write("a.jsonl", "[{\"a\":1}]");
    refuses(
        ErrorCode.CANNOT_APPEND_TO_FILE, "INSERT INTO FUNCTION file('DIR/a.jsonl') SELECT 2 AS a");
  }

  @Test
  void anExportWithoutEscapesKeepsItsValuesBesideNewOnes() throws IOException {
    write("t/s=a%41/7544633000000000000.csv", "1\n");
    run(
        "INSERT INTO FUNCTION file('DIR/t', CSV, partition_strategy = 'hive') PARTITION BY s SELECT 'a%41' AS s, 2 AS n");
    assertThat(rows("SELECT s, sum(c1) FROM file('DIR/t') GROUP BY s")).isEqualTo("a%41 3");
  }

  @ParameterizedTest
  @ValueSource(strings = {"Parquet", "Arrow", "Native", "JSON", "CSVWithNamesAndTypes"})
  void floatsDoNotRoundTheNumbersOfOtherFiles(String format) throws IOException {
    String insert = "INSERT INTO FUNCTION file('DIR/%s', %s) SELECT %s AS x";
    run("SET engine_file_truncate_on_insert = 1", insert.formatted("floats", format, "1.5"));
    for (String value : List.of("9007199254740993", "toDecimal128('1.00000000000000000001', 20)")) {
      run(insert.formatted("digits", format, value));
      for (String files : List.of("'DIR/floats', 'DIR/digits'", "'DIR/digits', 'DIR/floats'")) {
        String from = " FROM file([" + files + "], " + format + ")";
        assertThatThrownBy(() -> rows("SELECT x" + from), value)
            .hasMessageContainingAll("digits", "column x");
      }
    }
  }

  @Test
  void aStrayFileDoesNotRetypeTheOthers() throws IOException {
    write("1.csv", "a,b\n9,1\n10,2\n");
    for (String stray : List.of("<html>\noops\n", "x,1,2\n")) {
      write("2.csv", stray);
      assertThat(rows("SELECT * FROM file('DIR/*.csv') WHERE _file = '1.csv' ORDER BY a"))
          .isEqualTo("9 1|10 2");
      refuses(ErrorCode.INCORRECT_DATA, "SELECT count() FROM file('DIR/*.csv')");
    }
  }

  @Test
  void headersAndRowsAreNotMistakenForEachOther() throws IOException {
    gives("4", "count(c1)", "CSV", "INFO,start/INFO,a", "INFO,start/WARN,b");
    write("0.csv", "x,y\n");
    write("1.csv", "a,b\n1,2\n");
    write("2.csv", "a,b\n3,4\n");
    assertThat(rows("SELECT count(a) FROM file('DIR/*.csv')")).isEqualTo("3");
    gives("1 2", "*", "CSV", "a,b,/1,2,", "a,b,");
    gives("x 2 3", "*", "CSV", "Report,,/by ann,,/a,b,c/x,2,3");
  }

  @Test
  void aViewLeavesOutTheNewFieldsOfAStruct() throws IOException {
    String insert = "INSERT INTO FUNCTION file('DIR/%s.parquet') SELECT %s AS s, [s] AS a";
    run(
        insert.formatted(1, "tuple(1)::Tuple(p Int8)"),
        "CREATE VIEW v AS SELECT * FROM file('DIR/*.parquet')",
        insert.formatted(2, "(7, 2)::Tuple(q Int8, p Int8)"));
    assertThat(rows("SELECT sum(s.p), sum(a[1].1) FROM v")).isEqualTo("3 3");
    run(insert.formatted(3, "tuple(1.5)::Tuple(p Float64)"));
    assertThatThrownBy(() -> rows("SELECT s FROM v")).hasMessageContaining("create the view");
  }

  @Test
  void aViewKeepsTheGuessesThatGaveItsColumns() throws IOException {
    write("t/id=007/a.csv", "name,city\nann,oslo\n");
    write("t/id=010/a.csv", "name,city\nbob,rome\n");
    write("nan.csv", "k,x\na,1.50\nb,NaN\n");
    run(
        "CREATE VIEW fresh AS SELECT name, id FROM file('DIR/t/*/*')",
        "ATTACH VIEW ids UUID '00000000-0000-4000-8000-000000000001' (c1 Nullable(String), id Int64, s String) AS SELECT c1, id, toString(id) AS s FROM file('DIR/t/*/*')",
        "ATTACH VIEW texts UUID '00000000-0000-4000-8000-000000000002' (c1 Nullable(String), c2 Nullable(String)) AS SELECT * FROM file('DIR/nan.csv')");
    assertThat(rows("SELECT * FROM ids")).isEqualTo("name 7 7|ann 7 7|name 10 10|bob 10 10");
    assertThat(rows("SELECT c2 FROM texts")).isEqualTo("x|1.50|NaN");
    assertThat(rows("SELECT * FROM fresh")).isEqualTo("ann 007|bob 010");
    run(
        "INSERT INTO FUNCTION file('DIR/0.parquet') SELECT 10 AS a",
        "INSERT INTO FUNCTION file('DIR/1.parquet') SELECT '9' AS a",
        "ATTACH VIEW most UUID '00000000-0000-4000-8000-000000000003' (m UInt8) AS SELECT max(a) AS m FROM file('DIR/*.parquet')");
    assertThat(rows("SELECT m FROM most")).isEqualTo("10");
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(strings = {"Parquet", "Arrow", "Native", "RowBinaryWithNamesAndTypes"})
  void stringsTakeTheValuesOfOtherFiles(String format) throws IOException {
    gives(
        "['1.5','10','x']",
        "arraySort(groupArray(a))",
        format,
        "SELECT 'x' AS a",
        "SELECT arrayJoin([10, NULL]) AS a",
        "SELECT 1.5 AS a");
    gives("2024-01-02", "min(a)", format, "SELECT 'x' AS a", "SELECT toDate32('2024-01-02') AS a");
    String insert = "INSERT INTO FUNCTION file('DIR/t/%s', %s) SELECT %s AS a";
    run(insert.formatted(0, format, "arrayJoin([1, 9, 10])"), insert.formatted(1, format, "'x'"));
    assertThat(rows("SELECT a FROM file('DIR/t', " + format + ") WHERE a = '9'")).isEqualTo("9");
  }

  @Test
  void formerlyLaterTextsDoNotTurnNumbersIntoStrings() throws IOException {
    run("SET coppice_former_schema_inference = 1");
    write("0.csv", "a,b\n10,4\n9,1\n");
    write("1.csv", "a,b\nx,y\n");
    String select = "SELECT max(a) FROM file('DIR/*.csv')";
    assertThat(rows(select + " WHERE _file = '0.csv'")).isEqualTo("10");
    assertThatThrownBy(() -> rows(select))
        .hasMessageContainingAll("1.csv", "a Nullable(Int64)", "'union'");
    assertThat(rows(select + " SETTINGS schema_inference_mode = 'union'")).isEqualTo("x");
    write("0.jsonl", "{\"t\":{\"a\":[10,9]}}");
    write("1.jsonl", "{\"t\":{\"a\":[\"x\"]}}");
    assertThat(rows("SELECT arrayMax(t.a) FROM file('DIR/*.jsonl') WHERE _file = '0.jsonl'"))
        .isEqualTo("10");
  }

  @ParameterizedTest
  @ValueSource(strings = {"default", "union"})
  void anotherHeaderIsNotARow(String mode) throws IOException {
    write("0.csv", "a,b\n1,2\n");
    write("1.csv", "x,y\np,q\n");
    run("SET schema_inference_mode = '" + mode + "'");
    for (String select : List.of("*", "count()")) {
      assertThatThrownBy(() -> rows("SELECT " + select + " FROM file('DIR/*.csv')"))
          .hasMessageContaining("1.csv");
    }
  }

  @Test
  void anExportIsReadByThePathThatItWasGiven() throws IOException {
    String export =
        "INSERT INTO FUNCTION file('DIR/%s', Parquet, partition_strategy = 'hive') PARTITION BY s SELECT 1 AS n, arrayJoin(%s) AS s";
    run(export.formatted("odd", "['Europe/Oslo', 'a%41', 'a=b']"));
    assertThat(listing())
        .map(path -> path.split("/", -1)[1])
        .containsExactly("s=Europe%2FOslo", "s=a%2541", "s=a%3Db");
    assertThat(rows("SELECT sum(n) FROM file('DIR/odd', Parquet, 'n UInt8')")).isEqualTo("3");
    run(export.formatted("zip", "['01234', '1234']"));
    assertThat(rows("SELECT s FROM 'DIR/zip' GROUP BY s ORDER BY s")).isEqualTo("01234|1234");
    write(
        "t/city=New%20York/ts=2024-01-02%2010%3A30%3A00/a.jsonl",
        "{\"n\":1,\"city\":\"New York\"}");
    assertThat(rows("SELECT n FROM 'DIR/t' WHERE city = 'New York'")).isEqualTo("1");
    assertThat(rows("SELECT ts FROM file('DIR/t', JSONEachRow, 'n Int8, ts DateTime')"))
        .isEqualTo("2024-01-02 10:30:00");
  }
}
