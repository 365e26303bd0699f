package io.coppice.spark;

import static io.coppice.spark.Sparks.lines;
import static io.coppice.spark.Sparks.plan;
import static io.coppice.spark.Sparks.read;
import static io.coppice.spark.Sparks.reader;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.engine.Engine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.util.Utils;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import scala.jdk.javaapi.CollectionConverters;

/** Spark reads data directories and backups. */
@Tag("slow")
class SparkReadTest {
  @TempDir Path directory;

  private Path filled() throws IOException {
    Path data = directory.resolve("data");
    Sql.run(
        data,
        "CREATE TABLE t (k Int32, v Int64, s String, twice Int64 MATERIALIZED k * 2, next Int64 ALIAS k + 1) ENGINE = ReplacingMergeTree(v) ORDER BY k SETTINGS index_granularity = 128",
        "INSERT INTO t SELECT number, 1, toString(number) FROM numbers(20000)",
        "INSERT INTO t SELECT number * 2, 2, 'new' FROM numbers(5000)");
    return data;
  }

  @Test
  void splitsAreReadInParallelWithAndWithoutFinal() throws IOException {
    Path data = filled();
    for (boolean merged : new boolean[] {false, true}) {
      Dataset<Row> rows =
          reader("t").option("splitBytes", 50_000).option("final", merged).load(data.toString());
      assertThat(rows.rdd().getNumPartitions()).isGreaterThan(5);
      assertThat(lines(rows.orderBy("k", "v")))
          .isEqualTo(
              Sql.run(data, "SELECT * FROM t" + (merged ? " FINAL" : "") + " ORDER BY k, v"));
      assertThat(rows.count()).isEqualTo(merged ? 20_000 : 25_000);
    }
  }

  @Test
  void plansShowWhatIsPushedDown() throws IOException {
    Path data = filled();
    Dataset<Row> table = read(data, "t");
    Dataset<Row> few = table.where("k >= 19990 AND s LIKE '1999%'").select("v").limit(3);
    assertThat(plan(few))
        .contains("k >= 19990", "s LIKE '1999%'", "PushedLimit: 3", "ColumnarToRow")
        .containsPattern("BatchScan default.t\\[v#\\d+L]")
        .doesNotContain("Filter (");
    assertThat(lines(few)).containsExactly("1", "1", "1");
    assertThat(plan(table.groupBy().count()))
        .contains("LocalTableScan")
        .doesNotContain("BatchScan");
    assertThat(table.where("k < 10").count()).isEqualTo(15);
    assertThat(table.where("k < 0").count()).isZero();
    assertThat(table.where("k % 2 = 1").count()).isEqualTo(10_000);
    assertThat(table.limit(7).count()).isEqualTo(7);
    assertThat(table.where("s = 'NEW' COLLATE UTF8_LCASE").count()).isEqualTo(5000);
    assertThat(lines(table.where("twice = 14").select("next", "s"))).containsExactly("8|7");
    Sql.run(data, "DELETE FROM t WHERE k < 10");
    assertThat(table.count()).isEqualTo(24_985);
  }

  @Test
  void aQueryKeepsItsSnapshotUntilSparkForgetsIt() throws IOException {
    Path data = filled();
    try (Engine engine = Sql.open(data)) {
      readAcrossADrop(data, engine);
    }
    Sparks.await(
        "the lease is released",
        () -> {
          System.gc();
          return Sparks.names(data.resolve("coppice_leases")).isEmpty();
        });
  }

  private static void readAcrossADrop(Path data, Engine engine) throws IOException {
    var rows = read(data, "t").javaRDD();
    assertThat(rows.count()).isEqualTo(25_000);
    Sql.run(engine, "OPTIMIZE TABLE t FINAL", "DROP TABLE t SYNC");
    System.gc();
    assertThat(rows.count()).isEqualTo(25_000);
  }

  @Test
  void aCatalogServesDirectoriesAndBackups() throws IOException {
    Path data = filled();
    Path backup = directory.resolve("backup.zip");
    Sql.run(
        data,
        "CREATE DATABASE `a b`",
        "CREATE TABLE `a b`.`c.d` (x UInt8, t Tuple(a Int8, b String)) ENGINE = MergeTree ORDER BY x",
        "BACKUP TABLE t TO File('" + backup + "')");
    SparkSession spark = Sparks.local().newSession();
    for (String name : List.of("live", "old")) {
      spark.conf().set("spark.sql.catalog." + name, CoppiceCatalog.class.getName());
    }
    spark.conf().set("spark.sql.catalog.live.path", data.toString());
    spark.conf().set("spark.sql.catalog.old.backup", backup.toString());
    assertThat(lines(spark.sql("SHOW TABLES IN live.`a b`").select("tableName")))
        .containsExactly("c.d");
    spark.sql("INSERT INTO live.`a b`.`c.d` VALUES (200, (1, 'one'))");
    spark.sql("INSERT OVERWRITE live.default.t SELECT * FROM live.default.t WHERE k = 4");
    assertThat(lines(spark.sql("SELECT x, t.b FROM live.`a b`.`c.d` WHERE t.a = 1")))
        .containsExactly("200|one");
    assertThat(lines(spark.sql("SELECT count(*), sum(twice) FROM live.default.t")))
        .containsExactly("2|16");
    assertThat(spark.read().option("final", true).table("old.default.t").count()).isEqualTo(20_000);
    assertThatThrownBy(() -> spark.sql("SELECT * FROM live.default.none"))
        .hasMessageContaining("TABLE_OR_VIEW_NOT_FOUND");
    assertThatThrownBy(() -> spark.sql("DROP TABLE live.default.t"))
        .hasMessageContaining("cannot create");
    assertThatThrownBy(() -> spark.sql("INSERT INTO old.default.t VALUES (1, 1, '')"))
        .hasMessageContaining("backup does not apply to a write");
  }

  @Test
  void aTableOfSparksOwnCatalogOnlyPointsAtTheDirectory() throws IOException {
    Path data = Files.move(filled(), directory.resolve("my data 100%"));
    SparkSession spark = Sparks.local();
    spark.sql("CREATE TABLE pointer USING coppice OPTIONS (path '" + data + "', table 't')");
    spark.sql("INSERT INTO pointer VALUES (-1, 1, 'added')");
    assertThat(lines(spark.sql("SELECT s FROM pointer WHERE k < 0"))).containsExactly("added");
    spark.sql("DROP TABLE pointer");
    assertThat(read(data, "t").count()).isEqualTo(25_001);
  }

  @Test
  void mistakesAreNamed() throws IOException {
    String data = filled().toString();
    assertThatThrownBy(() -> reader("t").option("finale", true).load(data))
        .hasMessageContaining("unknown option finale");
    assertThatThrownBy(() -> reader("t").option("final", "yes").load(data))
        .hasMessageContaining("expected true or false");
    assertThatThrownBy(() -> reader("u").load(data)).hasMessageContaining("no MergeTree table");
    assertThatThrownBy(() -> reader("t").load()).hasMessageContaining("path is missing");
    Dataset<Row> before = reader("t").load(data);
    Sql.run(Path.of(data), "ALTER TABLE t MODIFY COLUMN s Nullable(String)");
    assertThatThrownBy(before::collectAsList).hasMessageContaining("load the table again");
    assertThatThrownBy(() -> reader("t").schema("k BIGINT").load(data).collectAsList())
        .hasMessageContaining("expects the column k BIGINT");
  }

  /** Regression: keys could only be given inside the option backup, which Spark's logs show. */
  @Test
  void theKeysOfS3AreOptionsThatSparkHides() {
    String backup = "S3('http://127.0.0.1:1/bucket/b')";
    Map<String, String> given =
        Map.of("backup", backup, "accessKey", "hush-1", "secretKey", "hush-2");
    assertThat(Options.NONE.with(given).backupLocation().arguments())
        .containsExactly("http://127.0.0.1:1/bucket/b", "hush-1", "hush-2");
    SparkSession spark = Sparks.local();
    Map<String, String> settings = new HashMap<>();
    given.forEach((name, value) -> settings.put("spark.sql.catalog.old." + name, value));
    assertThat(
            Utils.redact(
                    spark.sparkContext().conf(), CollectionConverters.asScala(settings).toSeq())
                .toString())
        .contains(backup)
        .doesNotContain("hush");
    for (String wrong :
        List.of(
            "S3('http://127.0.0.1:1/b', 'k' 'hush')",
            " s3('http://127.0.0.1:1/b', 'k', 'hush')",
            "s3a://k:hush@b/c")) {
      assertThatThrownBy(() -> Sparks.reader("t").option("backup", wrong).load())
          .hasMessageNotContaining("hush");
    }
  }
}
