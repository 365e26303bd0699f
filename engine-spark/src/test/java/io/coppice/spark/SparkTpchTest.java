package io.coppice.spark;

import static io.coppice.spark.Sparks.plan;
import static io.coppice.spark.Sparks.writer;
import static org.assertj.core.api.Assertions.assertThat;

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
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.stream.Collectors;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Spark loads TPC-H into Coppice, and its 22 queries give DuckDB's answers. */
@Tag("slow")
class SparkTpchTest {
  private static final double SCALE =
      Double.parseDouble(System.getProperty("coppice.scale", "0.1"));

  @TempDir Path directory;

  private static String type(TpchColumn<?> column) {
    return switch (column.getType().getBase()) {
      case IDENTIFIER -> "BIGINT";
      case INTEGER -> "INT";
      case DATE -> "DATE";
      case DOUBLE -> "DECIMAL(15, 2)";
      case VARCHAR -> "TEXT";
    };
  }

  private <E extends TpchEntity> void load(TpchTable<E> table, SparkSession spark, Statement duck)
      throws IOException, SQLException {
    String name = table.getTableName();
    Path file = directory.resolve(name + ".csv");
    try (BufferedWriter out = Files.newBufferedWriter(file)) {
      for (E row : table.createGenerator(SCALE, 1, 1)) {
        String line = row.toLine();
        out.append(line, 0, line.length() - 1).append('\n');
      }
    }
    String columns =
        table.getColumns().stream()
            .map(column -> column.getColumnName() + " " + type(column))
            .collect(Collectors.joining(", "));
    duck.execute("CREATE TABLE %s (%s)".formatted(name, columns));
    duck.execute("COPY %s FROM '%s' (DELIMITER '|', HEADER false)".formatted(name, file));
    Dataset<Row> rows =
        spark
            .read()
            .schema(columns.replace("TEXT", "STRING"))
            .option("sep", "|")
            .csv(file.toString());
    String key = table.getColumns().get(0).getColumnName();
    writer(rows, name)
        .option(
            "create",
            "CREATE TABLE %s (%s) ENGINE = MergeTree ORDER BY %s".formatted(name, columns, key))
        .save(directory.resolve("data").toString());
  }

  /** The library's text, in the SQL that both engines take. */
  private static String query(int number) throws IOException {
    try (InputStream in = TpchTable.class.getResourceAsStream("queries/q" + number + ".sql")) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8)
          .replaceAll("decimal '([0-9.]+)'", "$1")
          .replaceAll("date\\(('[0-9-]+')\\)", "DATE $1")
          .replaceAll("(?s)CREATE OR REPLACE VIEW revenue AS(.*?);", "WITH revenue AS ($1)")
          .replace("0.0001", BigDecimal.valueOf(0.0001 / SCALE).toPlainString())
          .replace(";", "");
    }
  }

  /** DuckDB divides in doubles, and Spark rounds a quotient to six digits. */
  private static void assertSame(Object ours, Object theirs, String place) {
    if (theirs instanceof Double real) {
      assertThat(((Number) ours).doubleValue())
          .as(place)
          .isCloseTo(real, org.assertj.core.data.Offset.offset(1e-6));
    } else if (theirs instanceof Number) {
      assertThat(new BigDecimal(ours.toString())).as(place).isEqualByComparingTo(theirs.toString());
    } else {
      assertThat(String.valueOf(ours)).as(place).isEqualTo(String.valueOf(theirs));
    }
  }

  @Test
  void allQueriesGiveDuckDbsAnswers() throws IOException, SQLException {
    SparkSession spark = Sparks.local().newSession();
    try (Connection connection = DriverManager.getConnection("jdbc:duckdb:");
        Statement duck = connection.createStatement()) {
      duck.execute("SET autoinstall_known_extensions = false");
      for (TpchTable<?> table : TpchTable.getTables()) {
        load(table, spark, duck);
      }
      spark.conf().set("spark.sql.catalog.tpch", CoppiceCatalog.class.getName());
      spark.conf().set("spark.sql.catalog.tpch.path", directory.resolve("data").toString());
      spark.sql("USE tpch");
      for (int number = 1; number <= 22; number++) {
        List<Row> rows = spark.sql(query(number)).collectAsList();
        int count = 0;
        try (ResultSet expected = duck.executeQuery(query(number))) {
          for (; expected.next(); count++) {
            for (int i = 0; i < expected.getMetaData().getColumnCount(); i++) {
              assertSame(
                  rows.get(count).get(i),
                  expected.getObject(i + 1),
                  "Q" + number + ", row " + count);
            }
          }
        }
        assertThat(rows).as("Q" + number).hasSize(count).isNotEmpty();
      }
    }
    assertThat(plan(spark.sql(query(6))))
        .contains("l_shipdate >= '1994-01-01'", "l_discount <= 0.07", "l_quantity < 24")
        .containsPattern("lineitem\\[l_extendedprice#\\d+, l_discount#\\d+]")
        .doesNotContain("Filter (");
    assertThat(plan(spark.sql(query(12)))).contains("l_shipmode IN ('MAIL', 'SHIP')");
    assertThat(plan(spark.sql(query(9)))).contains("p_name LIKE '%green%'");
  }
}
