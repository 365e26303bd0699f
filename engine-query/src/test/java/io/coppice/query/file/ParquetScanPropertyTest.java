package io.coppice.query.file;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.fixtures.Sweep;
import io.coppice.fixtures.peer.ChdbPeer;
import io.coppice.fixtures.peer.FileServer;
import java.io.IOException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * No row group that statistics skip has a row that passes, and every way of decoding gives the same
 * rows. Random conditions on a file are compared with those on a copy in memory.
 */
@Tag("sweep")
@Tag("extended")
class ParquetScanPropertyTest extends FileStatements {
  /**
   * A column.
   *
   * @param declared the types that it is read as
   * @param values ascending, with the edges of its type
   */
  private record Column(String name, String type, List<String> declared, List<String> values) {}

  private static Column column(String name, String type, String declared, String values) {
    return new Column(
        name, type, List.of(declared.split("\\|", -1)), List.of(values.split("\\|", -1)));
  }

  private static final List<Column> COLUMNS =
      List.of(
          column(
              "i",
              "Int32",
              "Int32|Int64|Float64|String|Decimal(18, 2)",
              "-2147483648|-5|0|1|9|10|100|2147483647"),
          column("b", "UInt8", "UInt8|Int16|UInt64", "0|1|127|128|255"),
          column("u", "UInt32", "UInt32|Int64", "0|7|2147483647|2147483648|4294967295"),
          column(
              "w",
              "UInt64",
              "UInt64|Int128|String",
              "0|3|9223372036854775807|9223372036854775808|18446744073709551615"),
          column("f", "Float64", "Float64", "-inf|-1.5|-0.|0.|1e-300|2.5|inf|nan"),
          column("g", "Float32", "Float32|Float64", "-2|-0.|0.|0.25|3|nan"),
          column(
              "d",
              "Decimal(9, 2)",
              "Decimal(9, 2)|Decimal(18, 4)|Decimal(38, 2)",
              "-9999999.99|-1.29|-0.01|0|1.28|2.56|9999999.99"),
          column("e", "Decimal(38, 2)", "Decimal(38, 2)", "-1e30|-1.29|0|1.28|1e19|1e30"),
          column(
              "s",
              "String",
              "String|LowCardinality(String)",
              "''|'A'|'a'|'ab'|'abc'|'b'|'z'|'é'|'日本'"),
          column(
              "day",
              "Date32",
              "Date32|Date|DateTime",
              "'1970-01-02'|'2024-10-26'|'2024-10-27'|'2024-11-01'|'2100-01-01'"),
          column(
              "t",
              "DateTime64(3, 'UTC')",
              "DateTime64(3)|DateTime|DateTime('Asia/Tokyo')|DateTime64(6, 'Europe/Berlin')",
              "'2024-10-26 14:59:59'|'2024-10-26 15:00:00'|'2024-10-26 23:59:59'|'2024-10-27"
                  + " 00:30:00'|'2024-10-27 01:30:00'|'2024-10-27 09:00:00'"),
          column("tiny", "Int8", "Int8|Int64", "-128|-1|0|127"),
          column("big", "Int64", "Int64|Int256", "-7|0|1|9007199254740992|9007199254740993"),
          column("code", "FixedString(2)", "FixedString(2)|String", "''|'a'|'ab'|'é'"),
          column("kind", "Enum8('b' = 0, 'a' = 1)", "Enum8('b' = 0, 'a' = 1)|String", "'b'|'a'"),
          column("ip", "IPv4", "IPv4", "'0.0.0.0'|'1.2.3.4'|'200.0.0.1'"),
          column(
              "uid",
              "UUID",
              "UUID",
              "'00000000-0000-0000-0000-000000000000'|'01234567-89ab-cdef-0011-223344556677'|'f1234567-89ab-cdef-8011-223344556677'"),
          column("yes", "Bool", "Bool|UInt8", "false|true"));

  private static final int ROWS = 160;
  private static final int GROUP_ROWS = 8;

  private Random random;

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  @Test
  void conditionsSelectTheRowsOfACopyInMemory() throws IOException, SQLException {
    long skipping = 0;
    int seeds = Seeds.count(Sweep.size(4, 60));
    for (long seed = Seeds.seed(); seed < Seeds.seed() + seeds; seed++) {
      random = new Random(new SplittableRandom(seed).nextLong());
      run("SET session_timezone = 'UTC'");
      run(
          "SET engine_file_truncate_on_insert = 1, output_format_parquet_row_group_size = "
              + GROUP_ROWS);
      writeRows();
      String written = rows("SELECT * FROM source");
      run("INSERT INTO FUNCTION file('DIR/own.parquet') SELECT * FROM source");
      assertThat(
              rows(
                  "SELECT * FROM file('DIR/own.parquet', Parquet, '%s')"
                      .formatted(structure(Column::type).replace("'", "''"))))
          .as("seed %d", seed)
          .isEqualTo(written);
      run("SET session_timezone = '" + pick(List.of("UTC", "Asia/Tokyo", "Europe/Berlin")) + "'");
      Map<Column, String> types = new HashMap<>();
      COLUMNS.forEach(column -> types.put(column, pick(column.declared())));
      String declared =
          structure(types::get)
              .replace("Nullable(LowCardinality(String))", "LowCardinality(Nullable(String))");
      for (Column column : COLUMNS) {
        if (random.nextInt(4) == 0) { // its NULLs become defaults
          declared =
              declared.replace(
                  " " + column.name() + " Nullable(" + types.get(column) + ")",
                  " " + column.name() + " " + types.get(column));
        }
      }
      declared = declared.replace("'", "''");
      run(
          "CREATE OR REPLACE TEMPORARY TABLE copy ENGINE = Memory AS SELECT * FROM"
              + " file('DIR/own.parquet', Parquet, '"
              + declared
              + "')");
      String name = seed % 2 == 0 ? "own" : rewrittenByDuckDb();
      String file = "file('DIR/" + name + ".parquet', Parquet, '" + declared + "')";
      assertThat(rows("SELECT * FROM " + file).replace("-0 ", "0 "))
          .as("seed %d", seed)
          .isEqualTo(rows("SELECT * FROM copy").replace("-0 ", "0 "));
      for (int i = 0; i < 80; i++) {
        String where = " WHERE " + condition(2);
        String expected;
        try {
          expected = rows("SELECT id, s FROM copy" + where);
        } catch (EngineException e) {
          continue; // the declared type has no such comparison
        }
        assertThat(rows("SELECT id, s FROM " + file + where))
            .as("seed %d: %s%s", seed, file, where)
            .isEqualTo(expected);
        skipping += name.equals("own") && session.read().rows() < ROWS ? 1 : 0;
      }
    }
    session.dropTemporaryTables();
    assertThat(skipping).as("queries that skipped a row group").isGreaterThan(seeds / 2 * 10L);
  }

  @Test
  void aNullBecomesTheDefaultOfTheDeclaredType() throws IOException {
    run("SET engine_file_truncate_on_insert = 1, session_timezone = 'America/New_York'");
    run("INSERT INTO FUNCTION file('DIR/null.tsv') SELECT NULL");
    for (Column column : COLUMNS) {
      for (String name : List.of("a.parquet", "a.parquet.gz")) {
        run(
            "INSERT INTO FUNCTION file('DIR/%s') SELECT CAST(NULL AS Nullable(%s)) AS x"
                .formatted(name, column.type()));
        for (String type :
            Stream.concat(
                    column.declared().stream(),
                    Stream.of(
                        "String",
                        column.name().matches("i|s|t") ? "Date32" : "LowCardinality(String)"))
                .toList()) {
          String quoted = type.replace("'", "''");
          assertThat(rows("SELECT x FROM file('DIR/%s', Parquet, 'x %s')".formatted(name, quoted)))
              .as("%s as %s", column.type(), type)
              .isEqualTo(rows("SELECT x FROM file('DIR/null.tsv', TSV, 'x " + quoted + "')"));
        }
      }
    }
    run("INSERT INTO FUNCTION file('DIR/a.parquet') SELECT ['a', NULL] AS x");
    assertThat(
            rows(
                "SELECT * FROM file('DIR/a.parquet', Parquet, $$x Array(Enum8('' = 0, 'a' = 1))$$)"))
        .isEqualTo("['a','']");
    run("INSERT INTO FUNCTION file('DIR/a.parquet') SELECT [1, NULL] AS x");
    assertThat(rows("SELECT * FROM file('DIR/a.parquet', Parquet, 'x Array(String)')"))
        .isEqualTo("['1','']");
  }

  @Test
  void ownIndexesLoseNoRow() throws IOException {
    compareWithoutIndexes(this::run);
  }

  @Test
  @Tag("peer")
  void theIndexesOfClickHouseLoseNoRow() throws IOException {
    try (ChdbPeer peer = ChdbPeer.start()) {
      compareWithoutIndexes(sql -> peer.run(filled(sql)));
    }
  }

  private interface Writing {
    void run(String sql) throws IOException;
  }

  private void compareWithoutIndexes(Writing writer) throws IOException {
    List<String> indexes = List.of("page_filter_push_down", "bloom_filter_push_down");
    Set<String> skipping = new HashSet<>();
    run(
        "SET engine_file_truncate_on_insert = 1, input_format_parquet_filter_push_down = 0, input_format_parquet_page_filter_push_down = 0, input_format_parquet_bloom_filter_push_down = 0");
    for (long seed = Seeds.seed(); seed < Seeds.seed() + Seeds.count(Sweep.size(3, 40)); seed++) {
      random = new Random(new SplittableRandom(seed).nextLong());
      writeRows();
      run(
          "INSERT INTO FUNCTION file('DIR/rows.native') SELECT *, range(id % 3) AS list, toInt256(i) AS wide, toDecimal256(d, 2) AS huge FROM source");
      writer.run(
          "INSERT INTO FUNCTION file('DIR/a.parquet') SELECT * FROM file('DIR/rows.native') SETTINGS engine_file_truncate_on_insert = 1, output_format_parquet_write_bloom_filter = 1, output_format_parquet_batch_size = 3, output_format_parquet_data_page_size = %s, output_format_parquet_row_group_size = %s"
              .formatted(pick(List.of(1, 20, 70)), pick(List.of(40, 80))));
      run("SET session_timezone = '" + pick(List.of("UTC", "Asia/Tokyo", "Europe/Berlin")) + "'");
      for (int i = 0; i < 100; i++) {
        String declared =
            COLUMNS.stream()
                .map(
                    one ->
                        one.name()
                            + " "
                            + pick(List.of("%s", "Nullable(%s)")).formatted(pick(one.declared())))
                .collect(
                    Collectors.joining(
                        ", ",
                        "id UInt32, list Array(UInt8), wide Int256, huge Decimal(76, 2), ",
                        ""))
                .replace("Nullable(LowCardinality(", "LowCardinality(Nullable(");
        Column column = COLUMNS.get(i % COLUMNS.size());
        String query =
            "SELECT * FROM file('DIR/a.parquet', Parquet, '%s') WHERE %s"
                .formatted(
                    i % 3 == 0 ? "auto" : declared.replace("'", "''"),
                    i == 0
                        ? "id = 5"
                        : random.nextBoolean()
                            ? condition(2)
                            : pick(List.of(
                                    "%s = %s",
                                    "%s IN (%s)",
                                    "%s = %s OR id IN (7, 99)",
                                    "%s = %s OR huge = 0 OR wide = 9"))
                                .formatted(column.name(), pick(column.values())));
        String expected;
        try {
          expected = rows(query);
        } catch (EngineException e) {
          continue; // the declared type has no such comparison
        }
        for (String index : indexes) {
          String indexed =
              query
                  + " SETTINGS input_format_parquet_%s = 1, input_format_parquet_use_offset_index = %s"
                      .formatted(index, random.nextInt(2));
          assertThat(rows(indexed)).as("seed %d: %s", seed, indexed).isEqualTo(expected);
          if (session.read().rows() < ROWS) {
            skipping.add(index);
          }
        }
      }
    }
    session.dropTemporaryTables();
    assertThat(skipping).containsAll(indexes);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "page_filter_push_down | k IN (5, 30000, 59999)",
        "use_offset_index | k IN (5, 30000, 59999)",
        "bloom_filter_push_down | h = intHash64(7)",
        "bloom_filter_push_down | s = toString(intHash64(7))"
      })
  void anIndexSavesBytes(String setting, String condition) throws IOException {
    run(
        "INSERT INTO FUNCTION file('DIR/a.parquet') SELECT number AS k, intHash64(k) AS h, toString(h) AS s FROM numbers(60000) SETTINGS output_format_parquet_compression_method = 'none', output_format_parquet_write_bloom_filter = 1, output_format_parquet_data_page_size = 4096, output_format_parquet_row_group_size = "
            + (setting.startsWith("bloom") ? 2048 : 60000));
    try (FileServer server = new FileServer(directory)) {
      String query =
          "SELECT * FROM url('%s') WHERE %s SETTINGS input_format_parquet_%s = "
              .formatted(server.url("a.parquet"), condition, setting);
      String expected = rows(query + 0);
      long sizeBytes = server.takeSentBytes();
      assertThat(rows(query + 1)).isNotEmpty().isEqualTo(expected);
      assertThat(server.takeSentBytes()).isLessThan(sizeBytes / 3);
    }
  }

  private static String structure(Function<Column, String> type) {
    return COLUMNS.stream()
        .map(column -> ", " + column.name() + " Nullable(" + type.apply(column) + ")")
        .collect(Collectors.joining("", "id UInt32", ""));
  }

  /** The values of a row group are neighbours, and none, some or all are NULL. */
  private void writeRows() throws IOException {
    StringBuilder rows = new StringBuilder();
    int[] first = new int[COLUMNS.size()];
    int[] nulls = new int[COLUMNS.size()];
    for (int row = 0; row < ROWS; row++) {
      rows.append(row == 0 ? "(" : "), (").append(row);
      for (int i = 0; i < first.length; i++) {
        List<String> values = COLUMNS.get(i).values();
        if (row % GROUP_ROWS == 0) {
          first[i] = random.nextInt(values.size());
          nulls[i] = pick(List.of(0, 0, 0, 3, 10));
        }
        String value = values.get((first[i] + random.nextInt(4) / 3) % values.size());
        rows.append(", ").append(random.nextInt(10) < nulls[i] ? "NULL" : value);
      }
    }
    run(
        "CREATE OR REPLACE TEMPORARY TABLE source ("
            + structure(Column::type)
            + ") ENGINE = Memory",
        "INSERT INTO source VALUES " + rows + ")");
  }

  /** DuckDB's row groups have at least 2,048 rows, so each small one becomes a file. */
  private String rewrittenByDuckDb() throws SQLException {
    String options =
        pick(
            List.of(
                "",
                ", PARQUET_VERSION v2",
                ", COMPRESSION zstd, DICTIONARY_SIZE_LIMIT 0",
                ", COMPRESSION uncompressed"));
    try (Connection connection = DriverManager.getConnection("jdbc:duckdb:");
        Statement statement = connection.createStatement()) {
      for (int from = 0; from < ROWS; from += GROUP_ROWS) {
        statement.execute(
            filled(
                String.format(
                    Locale.ROOT,
                    "COPY (FROM 'DIR/own.parquet' WHERE id BETWEEN %d AND %d) TO 'DIR/duck%03d.parquet' (FORMAT parquet%s)",
                    from,
                    from + GROUP_ROWS - 1,
                    from,
                    options)));
      }
    }
    return "duck*";
  }

  private String condition(int depth) {
    if (depth > 0 && random.nextInt(3) == 0) {
      return random.nextInt(3) == 0
          ? "NOT (" + condition(depth - 1) + ")"
          : "("
              + condition(depth - 1)
              + pick(List.of(" AND ", " OR "))
              + condition(depth - 1)
              + ")";
    }
    Column column = pick(COLUMNS);
    List<String> forms =
        new ArrayList<>(
            List.of(
                "@ $ #",
                "@ $ #",
                "@ $ #",
                "# $ @",
                "@ IN (#, #)",
                "@ NOT IN (#, #)",
                "@ BETWEEN # AND #",
                "@ IS NULL",
                "@ IS NOT NULL",
                "ifNull(@, #) $ #"));
    forms.addAll(
        switch (column.name()) {
          case "s" -> List.of("@ LIKE 'a%'", "NOT startsWith(@, 'ab')", "length(@) $ 1");
          case "t" -> List.of("toDate(@) $ '2024-10-27'", "toHour(@) $ 2", "toStartOfDay(@) $ #");
          case "day" -> List.of("toYYYYMM(@) $ 202410", "toDateTime(@) $ '2024-10-27 00:00:00'");
          default ->
              List.of(
                  "-@ $ #", "@ + 1 $ #", "toInt8(@) $ 1", "@ $ 0.5", "@ $ -1", "toFloat64(@) $ #");
        });
    return Pattern.compile("[@$#]")
        .matcher(pick(forms))
        .replaceAll(
            hole ->
                switch (hole.group()) {
                  case "@" -> column.name();
                  case "#" -> pick(column.values());
                  default -> pick(List.of("=", "!=", "<", "<=", ">", ">="));
                });
  }

  /** The type of the first file rules out each condition, but a row of the second meets it. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          toInt32(1) | toInt64(5000000000) | x = 5000000000
          toInt32(1) | toInt64(5000000000) | x > 4000000000 OR k = 9
          toInt32(1) | toInt64(5000000000) | x IN (5000000000)
          toUInt8(1) | toInt8(-1) | x < 0
          toInt32(1) | 5e9 | x > 4000000000
          toInt32(1) | toDecimal32(arrayJoin([1, 1.5, 2]), 1) | x > 1 AND x < 2
          toInt32(1) | toDecimal32(arrayJoin([1, 1.5, 2]), 1) | x = 1.5
          toDecimal32(1, 1) | toDecimal32(arrayJoin([1, 1.25, 2]), 2) | x = toDecimal32(1.25, 2)
          true | toInt32(2) | x = 2 OR k = 9
          """)
  void aValueThatDoesNotFitTheFirstFilesTypeIsRefusedAndNeverSkipped(
      String first, String later, String condition) throws IOException {
    run(
        "INSERT INTO FUNCTION file('DIR/1.parquet') SELECT 1 AS k, " + first + " AS x",
        "INSERT INTO FUNCTION file('DIR/2.parquet') SELECT 2 AS k, " + later + " AS x");
    assertThat(rows("SELECT k FROM file('DIR/2.parquet') WHERE " + condition)).isEqualTo("2");
    assertThat(rows("SELECT k FROM file('DIR/*.parquet') WHERE " + condition)).isEqualTo("2");
    // Among so many files, the second is outside the sample.
    String query =
        "SELECT count() FROM file(arrayMap(i -> if(i = 1, 'DIR/2.parquet', 'DIR/1.parquet'), range(2002))) WHERE _file = '2.parquet' AND ("
            + condition
            + ")";
    refuses(ErrorCode.VALUE_IS_OUT_OF_RANGE_OF_DATA_TYPE, query);
    assertThat(rows(query + " AND k = 1")).as("another column skips the file").isEqualTo("0");
  }

  /** The writer merges the statistics of pages, and one page has a NaN as its first value. */
  @Test
  void largeRowGroupsAreDividedAndKeepEveryRow() throws IOException {
    String rows =
        "SELECT number AS k, if(k % 7 = 0, NULL, toString(k % (1 + intDiv(k, 3)))) AS s, if(k ="
            + " 20000, nan, toFloat64(k)) AS f, nullIf(k % 5, 2) AS few, [k] AS list FROM"
            + " numbers(280000)";
    run("INSERT INTO FUNCTION file('DIR/a.parquet') " + rows);
    for (String query :
        List.of(
            "SELECT sum(cityHash64(k, ifNull(s, 'none'), ifNull(few, 9))) FROM #",
            "SELECT k, s, few FROM # WHERE k % 20000 = 19999",
            "SELECT s, list FROM # WHERE f = 20001 OR f = 279999")) {
      String expected = rows(query.replace("#", "(" + rows + ")"));
      for (String settings :
          List.of("max_threads = 3", "max_memory_usage = 4e8", "max_memory_usage = 3e7")) {
        assertThat(rows(query.replace("#", "file('DIR/a.parquet')") + " SETTINGS " + settings))
            .as(query + " " + settings)
            .isEqualTo(expected);
      }
      // The first row group of a query is read by one thread, and a later one is divided.
      if (!query.contains("sum(")) {
        assertThat(rows(query.replace("#", "file(['DIR/a.parquet', 'DIR/a.parquet'])")))
            .isEqualTo(expected + "|" + expected);
      }
    }
  }

  /** Each constant has another type than its column, or other bytes than a value that equals it. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
  -0. | x = 0
  nan | x IN (nan, 1)
  toFloat32(0.1) | x IN (0.1)
  toInt64(9007199254740993) | x = 9007199254740992.
  toDecimal64('19.99', 2) | x = 19.99 OR x IN (19.99)
  toDecimal128('1.00000000000000000001', 20) | x = 1.
  'a' | x = toFixedString('a', 3)
  toFixedString('a', 3) | x = 'a'
  '1' | x IN (1)
  'a' | x = 'a'::Enum8('a' = 1)
  toDate('2024-01-02') | x IN (toDateTime('2024-01-02 10:00:00'))
  toDate('1970-01-06') | x IN (5)
  toDateTime64(5, 3) | x IN (5)
  toDateTime64(5, 3) | x IN (5000)
  toDateTime64(5.5, 3) | x IN (toDateTime(5))
  toTime64('10:20:30', 6) | x = '10:20:30'
  arrayJoin([NULL, 1::Int32]) | x IN (NULL, 2)
  arrayJoin([NULL, 1::Int32]) | NOT (x IN (2))
  arrayJoin([NULL, 1::Int32]) | indexHint(x = 1)
  """)
  void aBloomFilterComparesAsTheConditionDoes(String value, String condition) throws IOException {
    run(
        "SET input_format_parquet_filter_push_down = 0",
        "INSERT INTO FUNCTION file('DIR/a.parquet') SELECT "
            + value
            + " AS x SETTINGS output_format_parquet_write_bloom_filter = 1");
    String query =
        "SELECT count() FROM 'DIR/a.parquet' WHERE "
            + condition
            + " SETTINGS input_format_parquet_bloom_filter_push_down = ";
    assertThat(rows(query + 1)).isEqualTo(rows(query + 0));
  }
}
