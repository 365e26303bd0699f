package io.coppice.query.file;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.ErrorCode;
import io.coppice.parts.text.FileCompression;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Patterns, virtual columns, Hive partitions and the columns of several files. */
class FileReadTest extends FileStatements {
  private String names(String pattern) throws IOException {
    return rows("SELECT _file FROM file('DIR/" + pattern + "', CSV, 'a String')")
        .replace(".csv", "");
  }

  @Test
  void patternsNameEachFileOnceInTheOrderOfPaths() throws IOException {
    for (String name : List.of("f1", "f2", "f10", "f01", "f02", "sub/s", "sub/deep/t", "[x]")) {
      write(name + ".csv", "1\n");
    }
    Map<String, String> expected = new LinkedHashMap<>();
    expected.put("f?.csv", "f1|f2");
    expected.put("f*1.csv", "f01|f1");
    expected.put("f{1..10}.csv", "f1|f10|f2");
    expected.put("f{01..10}.csv", "f01|f02|f10");
    expected.put("f{2..1}.csv", "f1|f2");
    expected.put("f{2,1,1,77}.csv", "f1|f2");
    expected.put("{sub/s,f{1,2}}.csv", "f1|f2|s");
    expected.put("f{0..999999999999999}.csv", "f1|f10|f2");
    expected.put("*/*.csv", "s");
    expected.put("**/?.csv", "t|s");
    expected.put("sub/**", "t|s");
    expected.put("sub/**.csv", "s");
    expected.put("sub", "s");
    expected.put("sub/../f?.csv", "f1|f2");
    expected.put("[x]*", "[x]");
    expected.put("none/**/*.csv", "");
    for (Map.Entry<String, String> one : expected.entrySet()) {
      assertThat(names(one.getKey())).as(one.getKey()).isEqualTo(one.getValue());
    }
    assertThat(rows("SELECT _file FROM file(['DIR/f2.csv', 'DIR/f1.csv'])"))
        .isEqualTo("f2.csv|f1.csv");
    refuses(ErrorCode.CANNOT_EXTRACT_TABLE_STRUCTURE, "SELECT * FROM file('DIR/none*.csv')");
    refuses(ErrorCode.FILE_DOESNT_EXIST, "SELECT * FROM file('DIR/none.csv', CSV, 'a Int8')");
    assertThat(
            rows(
                "SELECT count() FROM file('DIR/none.csv', CSV, 'a Int8') SETTINGS"
                    + " engine_file_empty_if_not_exists = 1"))
        .isEqualTo("0");
    refuses(ErrorCode.BAD_ARGUMENTS, "SELECT * FROM file('DIR/" + "{a,b}".repeat(20) + "')");
  }

  @Test
  void aRandomDefaultHasOneValueForAllThatNameIt() throws IOException {
    String columns =
        "'k UInt64, a UInt64 DEFAULT rand64(), b UInt64 DEFAULT a, c UInt64 DEFAULT rand64(), d UInt64 DEFAULT arraySum(k -> b + k, [0]), e UInt64 DEFAULT bitXor(a, k)'";
    run(
        "INSERT INTO FUNCTION file('DIR/lacking.parquet') SELECT number AS k FROM numbers(1000)",
        "INSERT INTO FUNCTION file('DIR/whole.parquet', Parquet, "
            + columns
            + ") (k) SELECT number FROM numbers(1000)");
    for (String name : List.of("lacking", "whole")) {
      String from = " FROM file('DIR/" + name + ".parquet', Parquet, " + columns + ")";
      assertThat(rows("SELECT countIf(a = b AND a = d AND a != c)" + from)).isEqualTo("1000");
      assertThat(rows("SELECT max(bitXor(e, k) % 2)" + from + " WHERE b % 2 = 0")).isEqualTo("0");
    }
  }

  @Test
  @Timeout(60)
  void aPatternOfManyStarsDoesNotBacktrack() {
    assertThat(new PathPattern("*a".repeat(60) + "b").matches("a".repeat(250))).isFalse();
    assertThat(new PathPattern("a/**/b").matches("a/b")).isTrue();
    assertThat(new PathPattern("a/**.b").matches("a/x/y.b")).isTrue();
    assertThat(new PathPattern("a?b").matches("a/b")).isFalse();
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "symbolic links need a privilege there")
  void aLoopOfLinksIsReadOnce() throws IOException {
    write("a/x.csv", "1\n");
    Files.createSymbolicLink(directory.resolve("a/again"), directory.resolve("a"));
    assertThat(names("**/*.csv")).isEqualTo("x");
  }

  @Test
  void virtualColumnsDescribeTheFileUnlessItHasSuchAColumn() throws IOException {
    Files.setLastModifiedTime(write("a.csv", "1\n2\n"), FileTime.fromMillis(86_400_500));
    assertThat(rows("SELECT *, _path, _file, _size, _time FROM file('DIR/./a.csv') LIMIT 1"))
        .isEqualTo(filled("1 DIR/a.csv a.csv 4 1970-01-02 00:00:00"));
    assertThat(rows("SELECT _file FROM file('DIR/a.csv', CSV, '_file Int8')")).isEqualTo("1|2");
  }

  @Test
  void directoriesGiveColumnsWhoseTypesFitAllFiles() throws IOException {
    write("y=2023/d=2020-01-02/s=1/p.csv", "a\n1\n");
    write("y=__HIVE_DEFAULT_PARTITION__/d=2020-01-03/s=x/p.csv", "a\n2\n");
    String files = "file('DIR/*/*/*/p.csv', CSVWithNames";
    assertThat(rows("SELECT * FROM " + files + ")"))
        .isEqualTo("1 2020-01-02 1 2023|2 2020-01-03 x \\N");
    assertThat(rows("SELECT DISTINCT toTypeName((d, s, y)) FROM " + files + ")"))
        .isEqualTo("Tuple(Date, LowCardinality(String), Nullable(Int64))");
    assertThat(rows("SELECT * FROM " + files + ") SETTINGS use_hive_partitioning = 0"))
        .isEqualTo("1|2");
    // With a structure they are hidden, unless it names them. Then the files do not have them.
    assertThat(rows("SELECT *, d FROM " + files + ", 's String, a Int8')"))
        .isEqualTo("1 1 2020-01-02|x 2 2020-01-03");
    refuses(ErrorCode.TYPE_MISMATCH, "SELECT s FROM " + files + ", 's Int8, a Int8')");
    write("z=1/d=2020-01-03/s=x/p.csv", "a\n3\n");
    assertThat(rows("SELECT sum(a) FROM " + files + ")")).isEqualTo("6");
    assertThat(rows("SELECT count(y), count(z) FROM " + files + ")")).isEqualTo("1 1");
    refuses(ErrorCode.INCORRECT_DATA, "SELECT y FROM " + files + ", 'y String, a Int8')");
  }

  @Test
  @Tag("extended")
  void aFilterOnThePathLeavesOtherFilesUnopened() throws IOException {
    run("INSERT INTO FUNCTION file('DIR/y=1/a.parquet') SELECT number AS n FROM numbers(3)");
    write("y=2/b.parquet", "not Parquet");
    String sum = "SELECT sum(n) FROM file('DIR/*/*.parquet') AS f WHERE ";
    for (String filter :
        List.of(
            "y = 1",
            "f.y < 2 AND n >= 0",
            "y IN (SELECT 1)",
            "_file LIKE 'a%'",
            "match(_path, 'y=1')",
            "_size > 20",
            "(y = 1 AND n > 0) OR (y = 3 AND n = 0)")) {
      assertThat(rows(sum + filter)).as(filter).isEqualTo("3");
    }
    assertThat(rows("SELECT sum(n) FROM (SELECT *, y + 1 AS z FROM file('DIR/*/*')) WHERE z = 2"))
        .isEqualTo("3");
    assertThat(refuses(ErrorCode.INCORRECT_DATA, sum + "y = 1 OR n = 0"))
        .hasMessageContaining("b.parquet");
    // A condition that fails for one path prunes nothing, and fails only for rows that reach it.
    assertThat(rows("SELECT count() FROM file('DIR/y=1/*') WHERE n > 5 AND intDiv(1, y - 1) = 0"))
        .isEqualTo("0");
  }

  @Test
  void theColumnsAreThoseOfAllFiles() throws IOException {
    write("0.jsonl", "");
    write("1.jsonl", "{\"a\": 1, \"t\": {\"x\": 1}}");
    write("2.jsonl", "{\"a\": 2, \"b\": \"x\", \"t\": {\"x\": 2}}");
    assertThat(rows("SELECT * FROM file('DIR/{0,1}.jsonl')")).isEqualTo("1 (1)");
    assertThat(rows("SELECT * FROM file('DIR/*.jsonl')")).isEqualTo("1 (1) \\N|2 (2) x");
    write("3.jsonl", "{\"a\": 2.5, \"t\": {\"y\": [3]}}");
    assertThat(rows("SELECT * FROM file('DIR/*.jsonl') SETTINGS schema_inference_mode = 'union'"))
        .isEqualTo("1 (1,[]) \\N|2 (2,[]) x|2.5 (NULL,[3]) \\N");
    run(
        "INSERT INTO FUNCTION file('DIR/1.parquet') SELECT toInt8(1) AS a, 'x' AS b",
        "INSERT INTO FUNCTION file('DIR/2.parquet') SELECT toNullable(7) AS c, toInt64(300) AS A",
        "SET schema_inference_mode = 'union'");
    assertThat(
            rows(
                "SELECT * FROM file('DIR/*.parquet', Parquet, 'a Int64, b String DEFAULT toString(a"
                    + " + 1)') WHERE b != 'y'"))
        .isEqualTo("1 x|300 301");
    assertThat(rows("SELECT c FROM file('DIR/*.parquet')")).isEqualTo("\\N|7");
    run("INSERT INTO FUNCTION file('DIR/3.parquet') SELECT [1] AS a");
    refuses(ErrorCode.TYPE_MISMATCH, "SELECT * FROM file('DIR/*.parquet')");
  }

  @Test
  void eachFileHasTheCompressionOfItsName() throws IOException {
    for (String name : List.of("a.csv", "b.csv.gz", "c.csv.zst", "d.parquet.gz", "e.parquet")) {
      run("INSERT INTO FUNCTION file('DIR/" + name + "') SELECT number AS c1 FROM numbers(1000)");
    }
    assertThat(rows("SELECT sum(c1), uniqExact(_file) FROM file('DIR/*')")).isEqualTo("2497500 5");
    byte[] whole = Files.readAllBytes(directory.resolve("b.csv.gz"));
    Files.write(directory.resolve("b.csv.gz"), Arrays.copyOf(whole, whole.length - 20));
    assertThat(refuses(ErrorCode.CANNOT_READ_ALL_DATA, "SELECT count() FROM file('DIR/*')"))
        .hasMessageContaining("b.csv.gz");
  }

  @Test
  void emptyFilesOfParquetAreSkippedOnlyOnRequest() throws IOException {
    run("INSERT INTO FUNCTION file('DIR/b.parquet') SELECT 1 AS a");
    write("a.parquet", "");
    refuses(ErrorCode.INCORRECT_DATA, "SELECT * FROM file('DIR/*')");
    assertThat(rows("SELECT * FROM file('DIR/*') SETTINGS engine_file_skip_empty_files = 1"))
        .isEqualTo("1");
  }

  @Test
  @Tag("extended")
  void manyFilesKeepTheirOrderOnAnyThreadsAndNoneStaysOpen() throws IOException {
    for (String format : List.of("parquet", "csv")) {
      run(
          "INSERT INTO FUNCTION file('DIR/{_partition_id}."
              + format
              + "') PARTITION BY 100 + intDiv(c1, 50)"
              + " SELECT number AS c1 FROM numbers(3000)");
      String files = "file('DIR/*." + format + "')";
      for (int threads : new int[] {1, 3}) {
        run("SET max_threads = " + threads);
        assertThat(rows("SELECT groupArray(c1) = range(3000) FROM " + files)).isEqualTo("1");
        assertThat(rows("SELECT c1 FROM " + files + " WHERE c1 % 1000 = 999"))
            .isEqualTo("999|1999|2999");
        assertThat(rows("SELECT c1 FROM " + files + " LIMIT 1 OFFSET 120")).isEqualTo("120");
        refuses(
            ErrorCode.FUNCTION_THROW_IF_VALUE_IS_NON_ZERO,
            "SELECT sum(throwIf(c1 = 777)) FROM " + files);
        refuses(
            ErrorCode.TOO_MANY_ROWS,
            "SELECT sum(c1) FROM " + files + " SETTINGS max_rows_to_read = 999");
        run("EXPLAIN SELECT * FROM " + files, "DESCRIBE " + files);
      }
    }
    Path descriptors = Path.of("/proc/self/fd");
    if (Files.isDirectory(
        descriptors)) { // elsewhere, an open file keeps the directory from being deleted
      try (Stream<Path> open = Files.list(descriptors)) {
        assertThat(open.filter(this::isInDirectory)).isEmpty();
      }
    }
  }

  private boolean isInDirectory(Path descriptor) {
    try {
      return Files.readSymbolicLink(descriptor).startsWith(directory);
    } catch (IOException closedMeanwhile) {
      return false;
    }
  }

  @ParameterizedTest
  @Tag("extended")
  @EnumSource(value = FileCompression.class, names = "NONE", mode = EnumSource.Mode.EXCLUDE)
  void aCompressedFileThatIsCutIsRefusedWithACode(FileCompression compression) throws IOException {
    String name = "a.tsv" + compression.ending();
    run(
        "CREATE TABLE t (n UInt64) ENGINE = MergeTree ORDER BY n",
        "INSERT INTO FUNCTION file('DIR/"
            + name
            + "') SELECT intHash64(number) FROM numbers(20000)");
    byte[] whole = Files.readAllBytes(directory.resolve(name));
    for (int length : new int[] {3, whole.length / 2, whole.length - 1}) {
      Files.write(directory.resolve(name), Arrays.copyOf(whole, length));
      for (String sql :
          List.of(
              "SELECT count() FROM file('DIR/#')",
              "SELECT count() FROM file('DIR/#', TSV, 'n UInt64')",
              "INSERT INTO t FROM INFILE 'DIR/#'",
              "INSERT INTO FUNCTION null('n UInt64') FROM INFILE 'DIR/#'")) {
        refuses(ErrorCode.CANNOT_READ_ALL_DATA, sql.replace("#", name));
      }
    }
    assertThat(rows("SELECT count() FROM t")).isEqualTo("0");
  }

  @ParameterizedTest
  @EnumSource(FileCompression.class)
  void aFailureOfTheDiskIsNotTakenForDamage(FileCompression compression) {
    IOException failure = new IOException("the disk has failed");
    InputStream disk =
        new InputStream() {
          @Override
          public int read() throws IOException {
            throw failure;
          }

          @Override
          public int read(byte[] to, int offset, int length) throws IOException {
            throw failure;
          }
        };
    assertThatThrownBy(() -> compression.open(disk).readAllBytes()).isSameAs(failure);
  }

  @Test
  void inputReadsTheFilesOfAPatternInTurn() throws IOException {
    write("1.tsv", "1\n2\n");
    write("2.tsv", "");
    write("3.tsv", "3\n");
    run(
        "CREATE TABLE t (n UInt64) ENGINE = MergeTree ORDER BY n",
        "INSERT INTO t FROM INFILE 'DIR/*.tsv' SELECT 10 * a FROM input('a UInt8')");
    assertThat(rows("SELECT n FROM t ORDER BY n")).isEqualTo("10|20|30");
  }

  @Test
  void aDefaultSeesTheDefaultsOfOtherMissingColumns() throws IOException {
    write("a.jsonl", "{} {\"a\":2} {\"b\":9} {\"c\":1,\"a\":null}");
    String file = " FROM file('DIR/a.jsonl', JSONEachRow, '%s')";
    assertThat(
            rows("SELECT *" + file.formatted("b Int8 DEFAULT a + 1, a Int8, c Int8 DEFAULT b * 2")))
        .isEqualTo("1 0 2|3 2 6|9 0 18|1 0 1");
    assertThat(
            rows(
                "SELECT DISTINCT y - x"
                    + file.formatted("a Int8, x UInt32 DEFAULT rand(), y UInt64 DEFAULT x + 1")))
        .isEqualTo("1");
  }

  /** Regression: closing the file released the lock, so a second process could write the tables. */
  @Test
  void theLockOfADataDirectoryIsNeverOpened() throws IOException {
    assertThat(root.resolve("data/coppice.lock")).isNotEmptyFile();
    assertThat(rows("SELECT count() FROM file('DIR/../*/*.lock', TSVRaw, 's String')"))
        .isEqualTo("0");
    String call = "file('DIR/../data/coppice.lock', TSVRaw, 's String')";
    refuses(ErrorCode.DATABASE_ACCESS_DENIED, "SELECT * FROM " + call);
    refuses(ErrorCode.DATABASE_ACCESS_DENIED, "INSERT INTO FUNCTION " + call + " SELECT 'a'");
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(strings = {"parquet", "jsonl", "native"})
  void rowsAreNumberedWithinTheirFile(String ending) throws IOException {
    run(
        "INSERT INTO FUNCTION file('DIR/{_partition_id}."
            + ending
            + "') PARTITION BY p SELECT intDiv(number, 70000) AS p, number % 70000 AS k FROM numbers(70003) SETTINGS output_format_parquet_row_group_size = 45000");
    assertThat(rows("SELECT countIf(k = _row_number) FROM 'DIR/*'")).isEqualTo("70003");
    assertThat(rows("SELECT f._row_number FROM 'DIR/*' f WHERE k IN (2, 44000, 69999)"))
        .isEqualTo("2|44000|69999|2");
    assertThat(rows("SELECT * FROM 'DIR/*' WHERE _row_number = 66000")).isEqualTo("0 66000");
    assertThat(rows("SELECT max(_row_number) FROM 'DIR/*'")).isEqualTo("69999");
    run("INSERT INTO FUNCTION file('DIR/own." + ending + "') SELECT 'x' AS _row_number");
    assertThat(rows("SELECT _row_number FROM 'DIR/own.*'")).isEqualTo("x");
  }

  @Test
  void linesAndSummariesOfFilesAreRows() throws IOException {
    write("a.txt", "a\r\n\nb,\\N");
    run(
        "INSERT INTO FUNCTION file('DIR/b.parquet') SELECT number AS k, ['x'] AS a FROM numbers(3) SETTINGS output_format_parquet_row_group_size = 2");
    assertThat(rows("SELECT line FROM file('DIR/a.txt', LineAsString)")).isEqualTo("a\\r||b,\\\\N");
    refuses(ErrorCode.INCORRECT_QUERY, "SELECT * FROM file('DIR/a.txt', LineAsString, 'n Int8')");
    assertThat(rows("SELECT *, _file FROM file('DIR/*', One)")).isEqualTo("0 a.txt|0 b.parquet");
    refuses(ErrorCode.FILE_DOESNT_EXIST, "SELECT * FROM file('DIR/none', One)");
    assertThat(rows("DESCRIBE 'DIR/b.parquet'")).startsWith("k UInt64");
    assertThat(
            rows(
                "SELECT num_rows, num_row_groups, columns.path, columns.logical_type, row_groups[1].columns[1].statistics FROM file('DIR/b.parquet', ParquetMetadata)"))
        .isEqualTo(
            "3 2 ['k','a.list.element'] ['Int(bitWidth=64, isSigned=false)','String'] (2,0,NULL,'0','1')");
    refuses(
        ErrorCode.CANNOT_EXTRACT_TABLE_STRUCTURE,
        "SELECT * FROM file('DIR/a.txt', ParquetMetadata)");
  }
}
