package io.coppice.spark;

import io.trino.tpcds.Results;
import io.trino.tpcds.Session;
import io.trino.tpcds.Table;
import io.trino.tpcds.column.Column;
import io.trino.tpcds.column.ColumnType;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.apache.spark.api.java.function.FlatMapFunction;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Encoders;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;

/**
 * The tables of TPC-DS in Coppice and in Parquet. Spark writes both from the generator's rows,
 * sorted by their first column. They are kept between runs.
 */
record TpcdsTables(Path directory, double scale) {
  /** The generator's names that differ from those in Spark's queries. */
  private static final Map<String, String> RENAMED =
      Map.of("c_last_review_date_sk", "c_last_review_date");

  private static final int CHUNKS = 2;

  private static List<Table> tables() {
    return Table.getBaseTables().stream().filter(one -> one != Table.DBGEN_VERSION).toList();
  }

  /** A session whose plain names are Coppice's tables. */
  SparkSession coppice(SparkSession spark) throws IOException {
    fill(spark);
    SparkSession session = spark.newSession();
    session.conf().set("spark.sql.catalog.tpcds", CoppiceCatalog.class.getName());
    session.conf().set("spark.sql.catalog.tpcds.path", directory.resolve("coppice").toString());
    session.sql("USE tpcds");
    return session;
  }

  /** A session whose plain names are the Parquet files. */
  SparkSession parquet(SparkSession spark) throws IOException {
    fill(spark);
    SparkSession session = spark.newSession();
    for (Table table : tables()) {
      session.read().parquet(parquetPath(table)).createOrReplaceTempView(table.getName());
    }
    return session;
  }

  private String parquetPath(Table table) {
    return directory.resolve("parquet").resolve(table.getName()).toString();
  }

  private void fill(SparkSession spark) throws IOException {
    Path mark = directory.resolve("loaded");
    if (Files.exists(mark)) {
      return;
    }
    for (Table table : tables()) {
      String key = name(table.getColumns()[0]);
      generated(spark, table)
          .sortWithinPartitions(key)
          .write()
          .mode("overwrite")
          .parquet(parquetPath(table));
      Sparks.writer(spark.read().parquet(parquetPath(table)), table.getName())
          .option(
              "create",
              "CREATE TABLE %s (%s) ENGINE = MergeTree ORDER BY %s SETTINGS allow_nullable_key = 1"
                  .formatted(table.getName(), columns(table, "Date32", "Nullable(%s)"), key))
          .mode("overwrite")
          .save(directory.resolve("coppice").toString());
    }
    Files.createFile(mark);
  }

  private Dataset<Row> generated(SparkSession spark, Table table) {
    double factor = scale; // a task cannot take this record with it
    FlatMapFunction<Long, String> lines =
        chunk -> {
          Session session =
              Session.getDefaultSession()
                  .withScale(factor)
                  .withTable(table)
                  .withParallelism(CHUNKS)
                  .withChunkNumber(chunk.intValue());
          return StreamSupport.stream(Results.constructResults(table, session).spliterator(), false)
              .map(rows -> line(rows.get(0)))
              .iterator();
        };
    return spark
        .read()
        .schema(columns(table, "DATE", "%s"))
        .option("sep", "|")
        .option("mode", "FAILFAST")
        .csv(spark.range(1, CHUNKS + 1, 1, CHUNKS).flatMap(lines, Encoders.STRING()));
  }

  private static String line(List<String> values) {
    return values.stream().map(one -> one == null ? "" : one).collect(Collectors.joining("|"));
  }

  private static String name(Column column) {
    return RENAMED.getOrDefault(column.getName(), column.getName());
  }

  private static String columns(Table table, String date, String wrapper) {
    return Stream.of(table.getColumns())
        .map(column -> name(column) + " " + wrapper.formatted(type(column.getType(), date)))
        .collect(Collectors.joining(", "));
  }

  private static String type(ColumnType type, String date) {
    return switch (type.getBase()) {
      case INTEGER, IDENTIFIER -> "INT";
      case DATE -> date;
      case DECIMAL ->
          "DECIMAL("
              + type.getPrecision().orElseThrow()
              + ", "
              + type.getScale().orElseThrow()
              + ")";
      case VARCHAR, CHAR, TIME -> "String";
    };
  }
}
