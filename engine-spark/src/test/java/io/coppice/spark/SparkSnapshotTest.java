package io.coppice.spark;

import static io.coppice.spark.Sparks.lines;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.engine.Engine;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** All scans of a query see the tables of one moment. */
class SparkSnapshotTest {
  /** Each gives 0 unless it sees half a transaction. The view {@code loaded} is the table b. */
  private static final List<String> CHECKS =
      List.of(
          "SELECT count(*) FROM a FULL JOIN b ON a.k = b.k WHERE a.k IS NULL OR b.k IS NULL",
          "SELECT count(*) FROM a x FULL JOIN a y ON x.k = y.k + 0 * y.v WHERE x.k IS NULL OR y.k IS NULL",
          "SELECT (SELECT count(*) FROM a) - (SELECT count(*) FROM b)",
          "SELECT sum(v) FROM (SELECT v FROM a UNION ALL SELECT v FROM loaded)");

  @TempDir Path directory;

  private SparkSession withTables() throws IOException {
    Sql.run(
        directory,
        "CREATE TABLE a (k Int32, v Int64) ENGINE = MergeTree ORDER BY k",
        "CREATE TABLE b AS a",
        "INSERT INTO a VALUES (0, 0)",
        "INSERT INTO b VALUES (0, 0)");
    SparkSession spark = Sparks.local().newSession();
    spark.conf().set("spark.sql.catalog.shop", CoppiceCatalog.class.getName());
    spark.conf().set("spark.sql.catalog.shop.path", directory.toString());
    spark.sql("USE shop.default");
    return spark;
  }

  private static void transfer(Engine engine, int key) {
    try {
      Sql.run(
          engine,
          "BEGIN",
          "INSERT INTO a (k, v) VALUES (" + key + ", 0)",
          "UPDATE a SET v = v - 1 WHERE k = 0",
          "INSERT INTO b (k, v) VALUES (" + key + ", 1)",
          "COMMIT");
      if (key % 20 == 0) {
        Sql.run(
            engine,
            "OPTIMIZE TABLE a FINAL",
            "OPTIMIZE TABLE b FINAL",
            "ALTER TABLE b MODIFY COMMENT '" + key + "'");
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void noJoinSeesHalfATransaction() throws Exception {
    SparkSession spark = withTables();
    spark
        .read()
        .format("coppice")
        .option("table", "b")
        .load(directory.toString())
        .createOrReplaceTempView("loaded");
    try (Engine engine = Sql.open(directory)) {
      AtomicBoolean done = new AtomicBoolean();
      CompletableFuture<Void> writer =
          CompletableFuture.runAsync(
              () -> {
                for (int key = 1; !done.get(); key++) {
                  transfer(engine, key);
                }
              });
      try {
        for (int i = 0; i < 4 * CHECKS.size(); i++) {
          String sql = CHECKS.get(i % CHECKS.size());
          assertThat(lines(spark.sql(sql))).as(sql).containsExactly("0");
        }
      } finally {
        done.set(true);
        writer.get();
      }
    }
  }

  @Test
  void aQueryThatNeverRanDoesNotFailAnother() throws IOException {
    SparkSession spark = withTables();
    Dataset<Row> unused = spark.sql("SELECT * FROM b");
    assertThat(unused.queryExecution().optimizedPlan().toString()).contains("default.b");
    Sql.run(directory, "DROP TABLE b");
    assertThat(lines(spark.sql("SELECT * FROM a"))).containsExactly("0|0");
    assertThatThrownBy(unused::collectAsList)
        .hasStackTraceContaining("no MergeTree table default.b");
  }

  @Test
  void namesHaveAnyCaseAndAMaterializedViewIsATable() throws IOException {
    SparkSession spark = withTables();
    Sql.run(
        directory,
        "CREATE MATERIALIZED VIEW doubled ORDER BY k AS SELECT 2 * k AS k FROM a",
        "CREATE VIEW plain AS SELECT * FROM a",
        "INSERT INTO a VALUES (4, 1)");
    assertThat(lines(spark.sql("SELECT K FROM shop.DEFAULT.Doubled"))).containsExactly("8");
    assertThatThrownBy(() -> spark.sql("SELECT * FROM plain"))
        .hasStackTraceContaining("its engine is View");
  }
}
