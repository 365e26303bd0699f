package io.coppice.calcite;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.coppice.calcite.CalciteFixture.Way;
import io.coppice.engine.Appender;
import io.trino.tpch.TpchColumn;
import io.trino.tpch.TpchEntity;
import io.trino.tpch.TpchTable;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.InputStream;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.LocalDate;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The 22 queries of TPC-H at scale 0.01, against DuckDB over the same rows. */
@Tag("slow")
class CalciteTpchTest {
  private static final double SCALE = 0.01;

  @TempDir static Path directory;
  private static CalciteFixture db;
  private static Connection duckdb;

  @BeforeAll
  static void load() throws Exception {
    db = new CalciteFixture(directory.resolve("data"));
    duckdb = DriverManager.getConnection("jdbc:duckdb:");
    for (TpchTable<?> table : TpchTable.getTables()) {
      load(table);
    }
  }

  @AfterAll
  static void close() throws SQLException {
    duckdb.close();
    db.close();
  }

  private static <E extends TpchEntity> void load(TpchTable<E> table) throws Exception {
    String name = table.getTableName();
    List<TpchColumn<E>> columns = table.getColumns();
    String list =
        columns.stream()
            .map(c -> c.getColumnName() + " " + type(c))
            .collect(Collectors.joining(", "));
    db.coppice(
        "CREATE TABLE %s (%s) ENGINE = MergeTree ORDER BY %s"
            .formatted(name, list, columns.get(0).getColumnName()));
    Path file = directory.resolve(name + ".tbl");
    try (Appender appender = db.engine.table(name).appender();
        BufferedWriter text = Files.newBufferedWriter(file)) {
      for (E row : table.createGenerator(SCALE, 1, 1)) {
        List<Object> values = columns.stream().map(column -> value(column, row)).toList();
        appender.append(values.toArray());
        text.write(
            values.stream().map(Object::toString).collect(Collectors.joining("|", "", "\n")));
      }
    }
    try (Statement statement = duckdb.createStatement()) {
      statement.execute("CREATE TABLE %s (%s)".formatted(name, list));
      statement.execute("COPY %s FROM '%s' (DELIMITER '|', HEADER false)".formatted(name, file));
    }
  }

  private static String type(TpchColumn<?> column) {
    return switch (column.getType().getBase()) {
      case IDENTIFIER -> "BIGINT";
      case INTEGER -> "INTEGER";
      case DATE -> "DATE";
      case DOUBLE -> "DECIMAL(15, 2)";
      case VARCHAR -> "VARCHAR";
    };
  }

  private static <E extends TpchEntity> Object value(TpchColumn<E> column, E row) {
    return switch (column.getType().getBase()) {
      case IDENTIFIER -> column.getIdentifier(row);
      case INTEGER -> column.getInteger(row);
      case DATE -> LocalDate.ofEpochDay(column.getDate(row));
      case DOUBLE -> BigDecimal.valueOf(Math.round(column.getDouble(row) * 100), 2);
      case VARCHAR -> column.getString(row);
    };
  }

  /** The generator library's text, without what only its own engine takes. */
  private static String query(int number) throws IOException {
    try (InputStream in = TpchTable.class.getResourceAsStream("queries/q" + number + ".sql")) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8)
          .replaceAll("--.*", "")
          .replaceAll("(?s)CREATE OR REPLACE VIEW (\\w+) AS(.*?);", "WITH $1 AS ($2)")
          .replaceAll("(?i)decimal '([\\d.]+)'", "$1")
          .replaceAll("\\bvalue\\b", "\"value\"")
          .replaceAll("date\\(('.*?')\\)", "DATE $1")
          .replace("substr(", "substring(")
          .replace(";", "");
    }
  }

  @Test
  void allQueriesGiveTheAnswersOfDuckDb() throws Exception {
    assertSameAnswers(Way.COPPICE_DRIVER, IntStream.rangeClosed(1, 22).toArray());
  }

  /** Calcite's own planner needs many seconds, or minutes, for the joins of the other queries. */
  @Test
  void theQueriesWithFewJoinsGiveThemThroughCalcitesOwnDriver() throws Exception {
    assertSameAnswers(Way.CALCITE_DRIVER, 1, 3, 4, 6, 10, 11, 12, 13, 14, 15, 16, 17, 18, 22);
  }

  private static void assertSameAnswers(Way way, int... numbers) throws Exception {
    try (Connection calcite = db.connect(way)) {
      for (int number : numbers) {
        List<String> expected = CalciteFixture.rows(duckdb, query(number));
        List<String> found = CalciteFixture.rows(calcite, query(number));
        assertThat(expected).as("query %d in DuckDB", number).isNotEmpty();
        assertThat(found).as("query %d", number).hasSameSizeAs(expected);
        for (int row = 0; row < found.size(); row++) {
          assertSameRow(found.get(row), expected.get(row), "query " + number + ", row " + row);
        }
      }
    }
  }

  /** DuckDB divides and averages in doubles, so fractions are compared to six places. */
  private static void assertSameRow(String found, String expected, String where) {
    String[] ours = found.split("\\|", -1);
    String[] theirs = expected.split("\\|", -1);
    assertThat(ours).as(where).hasSameSizeAs(theirs);
    for (int i = 0; i < ours.length; i++) {
      if (theirs[i].matches("-?\\d+\\.\\d+")) {
        assertThat(new BigDecimal(ours[i]))
            .as(where)
            .isCloseTo(new BigDecimal(theirs[i]), within(new BigDecimal("1e-6")));
      } else {
        assertThat(ours[i]).as(where).isEqualTo(theirs[i]);
      }
    }
  }

  @ParameterizedTest
  @EnumSource
  void plansShowThePushdown(Way way) throws Exception {
    try (Connection calcite = db.connect(way)) {
      assertThat(CalciteFixture.plan(calcite, query(6)))
          .contains(
              "columns=[[l_extendedprice, l_discount]]",
              "l_shipdate < '1995-01-01'",
              "l_quantity < 24")
          .doesNotContain("condition");
      assertThat(CalciteFixture.plan(calcite, query(3)))
          .contains(
              "c_mktsegment = 'BUILDING'",
              "o_orderdate < '1995-03-15'",
              "l_shipdate > '1995-03-15'")
          .doesNotContain("_comment");
      assertThat(CalciteFixture.plan(calcite, query(13)))
          .contains("NOT o_comment LIKE '%special%requests%'");
    }
  }
}
