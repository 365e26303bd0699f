package io.coppice.spark;

import static io.coppice.spark.Sparks.lines;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.engine.Engine;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.ref.Reference;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.execution.datasources.v2.DataSourceV2ScanRelation;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import scala.jdk.javaapi.CollectionConverters;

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
  void aQueryThatFailedDoesNotFailAnother() throws IOException {
    SparkSession spark = withTables();
    try (Stream<Path> files = Files.walk(directory.resolve("data/default/b").toRealPath())) {
      for (Path data : files.filter(Files::isRegularFile).toList()) {
        Files.writeString(data, "damaged");
      }
    }
    Dataset<Row> failing = spark.sql("SELECT * FROM a JOIN b USING (k)");
    assertThatThrownBy(failing::collectAsList).isInstanceOf(RuntimeException.class);
    assertThat(lines(spark.sql("SELECT * FROM a"))).containsExactly("0|0");
    Reference.reachabilityFence(failing);
  }

  @Test
  void aQueryHasTheRowsThatWereThereWhenItFirstRan() throws IOException {
    SparkSession spark = withTables();
    Dataset<Row> later = spark.sql("SELECT k FROM b");
    assertThat(later.queryExecution().optimizedPlan().toString()).contains("default.b");
    assertThat(lines(spark.sql("SELECT * FROM a"))).hasSize(1);
    Sql.run(directory, "INSERT INTO b VALUES (1, 1)");
    assertThat(lines(later)).containsExactlyInAnyOrder("0", "1");
  }

  /** Asks the scans of a query for their partitions one by one, and commits after the first. */
  static void planBesideACommit(Dataset<Row> query, Runnable commit) {
    List<LogicalPlan> leaves =
        CollectionConverters.asJava(query.queryExecution().optimizedPlan().collectLeaves());
    ((DataSourceV2ScanRelation) leaves.get(0)).scan().toBatch().planInputPartitions();
    commit.run();
  }

  @Test
  void otherOptionsAndOtherPathsOfADirectoryShareItsSnapshot(@TempDir Path links)
      throws IOException {
    SparkSession spark = withTables();
    Path link = Files.createSymbolicLink(links.resolve("link"), directory);
    Map<String, String> options =
        Map.of(
            "path", link.toString(), "lease", "FALSE", "requireValues", "true", "blockRows", "9");
    try (Engine engine = Sql.open(directory)) {
      int key = 0;
      for (Map.Entry<String, String> option : options.entrySet()) {
        Dataset<Row> other =
            spark
                .read()
                .format("coppice")
                .option("path", directory.toString())
                .option("table", "b")
                .option(option.getKey(), option.getValue())
                .load();
        Dataset<Row> sum = other.union(spark.table("a")).selectExpr("sum(v)");
        int next = ++key;
        planBesideACommit(sum, () -> transfer(engine, next));
        assertThat(lines(sum)).as(option.getKey()).containsExactly("0");
      }
    }
  }

  @Test
  void subqueriesShareTheSnapshot() throws IOException {
    SparkSession spark = withTables();
    List<String> queries =
        List.of(
            "SELECT sum(v) + (SELECT sum(v) FROM b) FROM a",
            "SELECT count(k + v) - (SELECT count(*) FROM b) FROM a WHERE v <= 0",
            "SELECT sum(v + (SELECT sum(v) FROM b WHERE b.k = a.k)) FROM a",
            "WITH c AS (SELECT * FROM b) SELECT sum(v) + (SELECT sum(v) FROM c) + (SELECT min(k) FROM c) FROM a");
    try (Engine engine = Sql.open(directory)) {
      for (String sql : queries) {
        Dataset<Row> query = spark.sql(sql);
        planBesideACommit(query, () -> transfer(engine, 1 + queries.indexOf(sql)));
        assertThat(lines(query)).as(sql).containsExactly("0");
      }
    }
  }

  @Test
  void aJoinHoldsOnlyThePartsThatItReads() throws IOException {
    SparkSession spark = withTables();
    Sql.run(directory, "INSERT INTO a VALUES (1, 1)", "INSERT INTO b VALUES (1, 1)");
    Dataset<Row> join = spark.sql("SELECT k FROM a JOIN b USING (k) WHERE k = 1");
    assertThat(lines(join)).containsExactly("1");
    try (Stream<Path> links = Files.walk(directory.resolve("coppice_leases"))) {
      assertThat(links.map(link -> link.getFileName().toString()).toList())
          .contains("all_2_2_0")
          .doesNotContain("all_1_1_0");
    }
    Reference.reachabilityFence(join);
  }

  @Test
  void aCountKeepsNoLease() throws IOException {
    Dataset<Row> count = withTables().sql("SELECT count(*) FROM a");
    assertThat(lines(count)).containsExactly("1");
    assertThat(Sparks.names(directory.resolve("coppice_leases"))).isEmpty();
    assertThat(lines(count)).containsExactly("1");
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
