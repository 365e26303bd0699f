package io.coppice.query.file;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.ErrorCode;
import io.coppice.query.Session;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** INSERT INTO FUNCTION file(…), and {@code input()}. */
class FileInsertTest extends FileStatements {
  private String text(String name) throws IOException {
    return Files.readString(directory.resolve(name)).replace('\n', '|');
  }

  @Test
  void textIsAppendedWithoutASecondHeader() throws IOException {
    String insert =
        "INSERT INTO FUNCTION file('DIR/a.csv', CSVWithNames, 'a Int8, b Int8 DEFAULT a + 1') ";
    run(insert + "VALUES (1, 1)", insert + "(a) VALUES (2)", insert + "(a) SELECT 5");
    run(insert + "SELECT a * 10, b FROM file('DIR/a.csv')");
    assertThat(text("a.csv")).isEqualTo("\"a\",\"b\"|1,1|2,3|5,6|10,1|20,3|50,6|");
    run(
        insert
            + "SETTINGS engine_file_truncate_on_insert = 1 SELECT max(a), 0 FROM"
            + " file('DIR/a.csv')");
    assertThat(text("a.csv")).isEqualTo("\"a\",\"b\"|50,0|");
  }

  /** Regression: a second Parquet file was appended to the first, which hid the first's rows. */
  @Test
  void aFormatWithAnEndIsNeverAppendedTo() throws IOException {
    for (String target : List.of("a.parquet'", "a.arrow'", "a.json', 'JSON'")) {
      String insert = "INSERT INTO FUNCTION file('DIR/" + target + ") ";
      run(insert + "SELECT 1 AS x");
      refuses(ErrorCode.CANNOT_APPEND_TO_FILE, insert + "SELECT 2 AS x");
      run(insert + "SETTINGS engine_file_allow_create_multiple_files = 1 SELECT 3 AS x");
      assertThat(rows("SELECT x FROM file('DIR/" + target.replace("a.", "a*.") + ") ORDER BY x"))
          .isEqualTo("1|3");
    }
    assertThat(listing()).contains("a.1.parquet").hasSize(6);
  }

  @Test
  void eachPartitionGetsAFile() throws IOException {
    run(
        "INSERT INTO FUNCTION file('DIR/p={_partition_id}/{_partition_id}.csv') PARTITION BY n % 2"
            + " SELECT number AS n FROM numbers(4)");
    assertThat(listing()).containsExactly("p=0/0.csv", "p=1/1.csv");
    assertThat(text("p=1/1.csv")).isEqualTo("1|3|");
    run(
        "INSERT INTO FUNCTION file('DIR/{_partition_id}.tsv', TSV, 'a String, b Int8') PARTITION BY"
            + " a VALUES ('x', 1)");
    assertThat(text("x.tsv")).isEqualTo("x\t1|");
  }

  @Test
  void hivesLayoutIsReadBackWithItsColumns() throws IOException {
    String insert =
        "INSERT INTO FUNCTION file('DIR/t', Parquet, partition_strategy = 'hive') PARTITION BY (y,"
            + " s) SELECT number AS n, nullIf(number % 2, 1) AS y, 'a b' AS s FROM numbers(2)";
    run(insert, insert);
    assertThat(listing())
        .hasSize(4)
        .allMatch(name -> name.matches("t/y=(0|__HIVE_DEFAULT_PARTITION__)/s=a b/\\d+\\.parquet"));
    assertThat(rows("SELECT n, y, s, count() FROM file('DIR/t/**') GROUP BY ALL ORDER BY n"))
        .isEqualTo("0 0 a b 2|1 \\N a b 2");
    assertThat(
            rows(
                "SELECT DISTINCT * FROM file('DIR/t/**') ORDER BY n SETTINGS use_hive_partitioning"
                    + " = 0"))
        .isEqualTo("0|1");
    refuses(ErrorCode.BAD_ARGUMENTS, insert.replace("(y, s)", "n % 2"));
    refuses(ErrorCode.BAD_ARGUMENTS, insert.replace("(y, s)", "(n, y, s)"));
    run(insert.replace("a b", "../b"));
    assertThat(listing()).anyMatch(name -> name.startsWith("t/y=0/s=..%2Fb/"));
  }

  @Test
  void aPartitionCannotLeadIntoAnotherDirectory() throws IOException {
    for (String value : List.of("'..'", "'a/../../b'", "'/a'", "'a\\\\b'", "'a*'", "NULL")) {
      refuses(
          ErrorCode.CANNOT_PARSE_TEXT,
          "INSERT INTO FUNCTION file('DIR/{_partition_id}/a.csv', CSV, 's Nullable(String)')"
              + " PARTITION BY s VALUES ('good'), ("
              + value
              + ")");
    }
    refuses(ErrorCode.DATABASE_ACCESS_DENIED, "INSERT INTO FUNCTION file('DIR/*.csv') SELECT 1");
    refuses(ErrorCode.INCORRECT_FILE_NAME, "INSERT INTO FUNCTION file('DIR', CSV) SELECT 1");
    assertThat(listing()).isEmpty();
  }

  @Test
  @Tag("extended")
  void anInsertThatFailsChangesNoFile() throws IOException {
    write("0.csv", "old\n");
    String failing = " SELECT number + throwIf(number = 200000) AS n FROM numbers(300000)";
    for (String target :
        List.of(
            "0.csv')",
            "0.csv') SETTINGS engine_file_truncate_on_insert = 1",
            "new/a.parquet')",
            "{_partition_id}.csv') PARTITION BY n % 3")) {
      refuses(
          ErrorCode.FUNCTION_THROW_IF_VALUE_IS_NON_ZERO,
          "INSERT INTO FUNCTION file('DIR/" + target + failing);
    }
    refuses(
        ErrorCode.TIMEOUT_EXCEEDED,
        "INSERT INTO FUNCTION file('DIR/0.csv') SETTINGS max_execution_time = 0.05 SELECT * FROM"
            + " system.numbers");
    assertThat(listing()).containsExactly("0.csv");
    assertThat(text("0.csv")).isEqualTo("old|");
  }

  @Test
  void filesThatHaveTheirPlacesAreTakenBackIfALaterOneFails() throws IOException {
    write("0/a.csv", "old\n");
    write("2", "a file, where a directory is needed");
    refuses(
        ErrorCode.CANNOT_WRITE_TO_FILE_DESCRIPTOR,
        "INSERT INTO FUNCTION file('DIR/{_partition_id}/a.csv') PARTITION BY number SELECT * FROM"
            + " numbers(3)");
    assertThat(listing()).containsExactly("0/a.csv", "2");
    assertThat(text("0/a.csv")).isEqualTo("old|");
  }

  @Test
  @Tag("extended")
  void insertsThatRunTogetherAppendWholeRows() throws Exception {
    String insert = filled("INSERT INTO FUNCTION file('DIR/a.csv') SELECT * FROM numbers(50000)");
    ExecutorService threads = Executors.newFixedThreadPool(4);
    try {
      Callable<Long> one = () -> new Session(engine).update(insert);
      for (Future<Long> done : threads.invokeAll(Collections.nCopies(4, one))) {
        assertThat(done.get()).isEqualTo(50_000);
      }
    } finally {
      threads.shutdown();
    }
    assertThat(rows("SELECT count(), sum(c1) FROM file('DIR/a.csv')"))
        .isEqualTo("200000 4999900000");
  }

  @Test
  void inputHasTheDataOfItsInsert() throws IOException {
    write("a.csv", "7\n");
    String insert = "INSERT INTO t SELECT x * 2 FROM input('x Int8') ";
    run(
        "CREATE TABLE t (a Int32) ENGINE = MergeTree ORDER BY a",
        insert + "FORMAT Values (4)",
        insert + "WHERE x > 1 FORMAT CSV\n1\n\"5\"",
        insert.replace("t SELECT", "t FROM INFILE 'DIR/a.csv' SELECT"),
        "INSERT INTO t SELECT length(x) FROM input('x String') FORMAT TSV\n'open",
        "INSERT INTO t SELECT a FROM input() LIMIT 1 FORMAT Values (40), (41)",
        "INSERT INTO FUNCTION file('DIR/b.csv') SELECT x + 1 FROM input('x Int8') FORMAT Values"
            + " (1)");
    session
        .execute(
            insert + "FORMAT JSONEachRow", new ByteArrayInputStream("{\"x\": 50}".getBytes(UTF_8)))
        .close();
    assertThat(text("b.csv")).isEqualTo("2|");
    refuses(ErrorCode.INVALID_USAGE_OF_INPUT, "SELECT * FROM input('x Int8')");
    refuses(ErrorCode.INVALID_USAGE_OF_INPUT, insert);
    refuses(
        ErrorCode.INVALID_USAGE_OF_INPUT,
        insert + "UNION ALL SELECT x FROM input('x Int8') FORMAT Values (1)");
    refuses(
        ErrorCode.INVALID_USAGE_OF_INPUT,
        "INSERT INTO t WITH w AS (SELECT x FROM input('x Int8')) SELECT x FROM w UNION ALL SELECT x"
            + " FROM w FORMAT Values (1)");
    refuses(ErrorCode.CANNOT_PARSE_NUMBER, insert + "FORMAT CSV\n1\nx");
    assertThat(rows("SELECT a FROM t ORDER BY a")).isEqualTo("5|8|10|14|40|100");
  }

  private void writeZipped(String name, String text) throws IOException {
    try (OutputStream out = new GZIPOutputStream(Files.newOutputStream(directory.resolve(name)))) {
      out.write(text.getBytes(UTF_8));
    }
  }

  /** Regression: the first new row continued the file's last line. */
  @Test
  void appendedRowsBeginOnALineOfTheirOwn() throws IOException {
    write("a.csv", "1\n2");
    write("a.tsv", "1\n2");
    write("a.jsonl", "{\"n\":1}\n{\"n\":2}");
    writeZipped("a.csv.gz", "1\n2");
    for (String name : List.of("a.csv", "a.tsv", "a.jsonl", "a.csv.gz")) {
      String call = "file('DIR/" + name + "', structure = 'n Int32')";
      run(
          "INSERT INTO FUNCTION " + call + " SELECT 3",
          "INSERT INTO FUNCTION " + call + " SELECT 4");
      assertThat(rows("SELECT * FROM " + call)).as(name).isEqualTo("1|2|3|4");
    }
  }

  /** Regression: the first row was read as the header. */
  @Test
  void aCompressedFileWithoutContentGetsTheHeader() throws IOException {
    writeZipped("a.csv.gz", "");
    String call = "file('DIR/a.csv.gz', CSVWithNames)";
    run(
        "INSERT INTO FUNCTION " + call + " SELECT 1 AS n",
        "INSERT INTO FUNCTION " + call + " SELECT 2 AS n");
    assertThat(rows("SELECT n FROM " + call)).isEqualTo("1|2");
  }

  @Test
  void rowsAreNotAppendedUnderTheHeaderOfOtherColumns() throws IOException {
    for (String format :
        List.of(
            "CSVWithNames",
            "TSVWithNamesAndTypes",
            "JSONCompactEachRowWithNames",
            "RowBinaryWithNamesAndTypes")) {
      String call = "file('DIR/%s', %s)".formatted(format, format);
      String insert = "INSERT INTO FUNCTION " + call + " SELECT ";
      run(insert + "1 AS a, 2 AS b", insert + "3, 4");
      refuses(ErrorCode.INCOMPATIBLE_COLUMNS, insert + "6 AS b, 5 AS a");
      refuses(ErrorCode.INCOMPATIBLE_COLUMNS, insert + "5 AS a");
      assertThat(rows("SELECT a, b FROM " + call)).as(format).isEqualTo("1 2|3 4");
    }
    refuses(
        ErrorCode.INCOMPATIBLE_COLUMNS,
        "INSERT INTO FUNCTION file('DIR/RowBinaryWithNamesAndTypes', RowBinaryWithNamesAndTypes)"
            + " SELECT 256 AS a, 1 AS b");
    String tuples = "INSERT INTO FUNCTION file('DIR/t.csv', CSVWithNames) SELECT (1, 2) AS t";
    run(tuples, tuples);
    assertThat(text("t.csv")).endsWith("|1,2|1,2|");
  }

  /** Leaves what a crash leaves after so many bytes of an append. */
  private void crashAmidAppend(int written) throws IOException {
    Path file = write("a.csv", "1" + "\n250\n3\n".substring(0, written));
    new PendingAppend(file, 1, "0a", write(LocalPaths.STAGED_PREFIX + "rows", "250\n3\n")).store();
  }

  @Test
  void anAppendThatACrashHasCutIsWholeOrAbsent() throws IOException {
    for (int written = 0; written <= 7; written++) {
      String rows = written == 0 ? "1" : "1|250|3";
      crashAmidAppend(written);
      assertThat(rows("SELECT * FROM file('DIR/*')")).isEqualTo(rows);
      crashAmidAppend(written);
      run("INSERT INTO FUNCTION file('DIR/a.csv') SELECT 4");
      assertThat(text("a.csv")).isEqualTo(rows + "|4|");
    }
    assertThat(listing()).containsExactly("a.csv");
  }

  @Test
  void aFileThatWasEditedAfterACrashStaysAsItIs() throws IOException {
    crashAmidAppend(3);
    write("a.csv", "1\n7\n");
    assertThat(rows("SELECT * FROM file('DIR/a.csv')")).isEqualTo("1|7");
  }
}
