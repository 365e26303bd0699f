package io.coppice.spark;

import static io.coppice.spark.Sparks.lines;
import static io.coppice.spark.Sparks.read;
import static io.coppice.spark.Sparks.writer;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import io.coppice.base.error.EngineException;
import io.coppice.coordination.zookeeper.EmbeddedZooKeeper;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.server.ReplicaLinks;
import io.coppice.server.ServerConfig;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.spark.TaskContext;
import org.apache.spark.sql.DataFrameWriter;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.api.java.UDF1;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.expressions.GenericInternalRow;
import org.apache.spark.sql.connector.write.BatchWrite;
import org.apache.spark.sql.connector.write.DataWriter;
import org.apache.spark.sql.connector.write.DataWriterFactory;
import org.apache.spark.sql.connector.write.WriterCommitMessage;
import org.apache.spark.sql.functions;
import org.apache.spark.sql.types.DataTypes;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** Spark writes into data directories. */
@Tag("slow")
class SparkWriteTest {
  private static final String CREATE =
      "CREATE TABLE t (id UInt32, note String DEFAULT 'none', CONSTRAINT small CHECK id < 1000000) ENGINE = MergeTree PARTITION BY id % 2 ORDER BY id";
  private static final String SUMS = "SELECT count(), uniqExact(id), max(note) FROM t";

  @TempDir Path directory;

  private static Dataset<Row> ids(long from, long to) {
    return Sparks.local().range(from, to, 1, 2).toDF();
  }

  private void write(Dataset<Row> rows, String mode) {
    writer(rows, "t")
        .option("create", CREATE)
        .option("blockRows", 5000)
        .mode(mode)
        .save(directory.toString());
  }

  /** Each task fails at a late row, when it has built parts. */
  private static Dataset<Row> failing(int attempts) {
    UDF1<Long, Long> fail =
        id -> {
          if (id % 20_000 == 19_000 && TaskContext.get().attemptNumber() < attempts) {
            throw new IOException("planted");
          }
          return id;
        };
    return ids(0, 40_000)
        .select(functions.udf(fail, DataTypes.LongType).apply(functions.col("id")).as("ID"));
  }

  @Test
  void retriedTasksLeaveEachRowOnceAndAFailedJobNone() throws IOException {
    write(failing(1), "append");
    assertThatThrownBy(() -> write(failing(2), "append")).hasStackTraceContaining("planted");
    assertThatThrownBy(() -> write(failing(2), "overwrite")).hasStackTraceContaining("planted");
    assertThat(Sql.run(directory, SUMS)).containsExactly("40000|40000|none");
    assertThat(Sql.run(directory, "CHECK TABLE t SETTINGS check_query_single_value_result = 1"))
        .containsExactly("1");
    write(ids(0, 10), "overwrite");
    write(ids(0, 0), "append");
    write(ids(0, 10), "append");
    assertThat(Sql.run(directory, SUMS)).containsExactly("20|10|none");
    assertThat(Sparks.names(directory.resolve("coppice_staging"))).isEmpty();
  }

  /** What speculation does: two attempts of a task succeed, and Spark reports one of them. */
  @Test
  void ofTwoSuccessfulAttemptsOnlyTheReportedOneCounts() throws IOException {
    Options options =
        Options.NONE.with(Map.of("path", directory.toString(), "table", "t", "create", CREATE));
    BatchWrite write =
        new PartsWrite.Builder(options, ids(0, 1).schema(), "", false).build().toBatch();
    DataWriterFactory tasks = write.createBatchWriterFactory(() -> 1);
    List<WriterCommitMessage> built = new ArrayList<>();
    for (int attempt = 0; attempt < 2; attempt++) {
      try (DataWriter<InternalRow> task = tasks.createWriter(0, attempt)) {
        task.write(new GenericInternalRow(new Object[] {7L}));
        built.add(task.commit());
      }
    }
    write.commit(new WriterCommitMessage[] {built.get(1)});
    assertThatThrownBy(() -> tasks.createWriter(0, 2))
        .as("a late attempt")
        .isInstanceOf(EngineException.class);
    assertThat(Sql.run(directory, SUMS)).containsExactly("1|1|none");
  }

  @Test
  void twoJobsWriteAtOnce() throws IOException {
    Dataset<Row> first = ids(0, 20_000);
    Dataset<Row> second = ids(20_000, 40_000);
    CompletableFuture<Void> other = CompletableFuture.runAsync(() -> write(first, "append"));
    write(second, "append");
    other.join();
    assertThat(Sql.run(directory, SUMS)).containsExactly("40000|40000|none");
  }

  @Test
  void whatDoesNotFitIsRefusedAndNothingIsWritten() throws IOException {
    Map<String, String> refused =
        Map.of(
            "id - 1 AS id", "outside the range of UInt32",
            "id + 0.5 AS id", "more precise",
            "nullif(id, 3) AS id", "cannot hold NULL",
            "id + 999999 AS id", "small",
            "id AS other", "has no column other",
            "array(id) AS id", "can't be stored as UInt32");
    refused.forEach(
        (column, message) ->
            assertThatThrownBy(() -> write(ids(0, 9).selectExpr(column), "append"))
                .hasStackTraceContaining(message));
    try (Engine engine = Sql.open(directory)) {
      assertThatThrownBy(() -> write(ids(0, 9), "append"))
          .hasMessageContaining("is open for writing");
      assertThat(engine.table("t").rowCount()).isZero();
    }
    Path mistyped = directory.resolve("mistyped");
    assertThatThrownBy(() -> writer(ids(0, 9), "t").save(mistyped.toString()))
        .hasMessageContaining("not a data directory");
    assertThat(mistyped).doesNotExist();
  }

  @Test
  void aCoppiceReplicaFetchesTheParts() throws IOException {
    Path data = directory.resolve("replica");
    try (EmbeddedZooKeeper zookeeper = EmbeddedZooKeeper.start(directory.resolve("zookeeper"))) {
      String hosts = "127.0.0.1:" + zookeeper.port();
      try (ReplicaLinks links =
              new ReplicaLinks(ServerConfig.NONE.with("zookeeper/hosts", hosts), 0);
          Engine replica =
              Engine.open(EngineConfig.at(data).withReplication(links.replication()))) {
        replica.createTable(CREATE.replace("MergeTree", "ReplicatedMergeTree('/t', 'r1')"));
        failing(1)
            .write()
            .format("coppice")
            .options(Map.of("zookeeper", hosts, "tablePath", "/t", "staging", directory.toString()))
            .mode("append")
            .save();
        assertThat(Sql.run(replica, SUMS)).containsExactly("40000|40000|none");
        assertThat(Sql.run(replica, "SELECT total_replicas FROM system.replicas"))
            .containsExactly("1");
        assertThat(read(data, "t").distinct().count()).isEqualTo(40_000);
      }
    }
    assertThat(Sparks.names(directory)).containsExactlyInAnyOrder("replica", "zookeeper");
  }

  @Test
  void aLocalTimeIsInTheZoneOfItsColumn() throws IOException {
    Sql.run(
        directory, "CREATE TABLE z (t DateTime('Europe/Berlin')) ENGINE = MergeTree ORDER BY t");
    writer(Sparks.local().sql("SELECT TIMESTAMP_NTZ '2024-03-31 03:00:00' AS t"), "z")
        .save(directory.toString());
    Dataset<Row> skipped = Sparks.local().sql("SELECT TIMESTAMP_NTZ '2024-03-31 02:30:00' AS t");
    assertThatThrownBy(() -> writer(skipped, "z").save(directory.toString()))
        .hasStackTraceContaining("whose clocks skip it");
    assertThat(lines(read(directory, "z"))).containsExactly("2024-03-31T01:00:00Z");
  }

  @Test
  void theExampleJobRuns() throws Exception {
    Path source = Path.of(System.getProperty("coppice.root"), "examples/spark/DailySales.java");
    String[] options = {"-proc:none", "-d", directory.toString(), source.toString()};
    assertThat(javax.tools.ToolProvider.getSystemJavaCompiler().run(null, null, null, options))
        .isZero();
    SparkSession.setActiveSession(Sparks.local());
    PrintStream before = System.out;
    ByteArrayOutputStream printed = new ByteArrayOutputStream();
    try (URLClassLoader loader = new URLClassLoader(new URL[] {directory.toUri().toURL()})) {
      System.setOut(new PrintStream(printed, true, StandardCharsets.UTF_8));
      loader
          .loadClass("DailySales")
          .getMethod("main", String[].class)
          .invoke(null, (Object) new String[] {directory.resolve("data").toString()});
    } finally {
      System.setOut(before);
    }
    assertThat(printed.toString(StandardCharsets.UTF_8).lines())
        .containsExactly("2026-03-01\t29997.00", "2026-03-02\t33330.00");
  }

  private void overwrites(String expected, Executable write) throws IOException {
    Sql.run(
        directory,
        "CREATE OR REPLACE TABLE pt (k Int32, v Int32) ENGINE = MergeTree PARTITION BY intDiv(k, 10) ORDER BY k",
        "INSERT INTO pt VALUES (1, 1), (2, 2), (20, 2), (30, 3)");
    assertDoesNotThrow(write);
    assertThat(String.join(" ", Sql.run(directory, "SELECT k, v FROM pt ORDER BY k")))
        .isEqualTo(expected);
  }

  /** Spark looks the catalog up in the thread's active session, not in that of the rows. */
  private static void insertInto(SparkSession spark, DataFrameWriter<Row> writer, String table) {
    SparkSession.setActiveSession(spark);
    try {
      writer.insertInto(table);
    } finally {
      SparkSession.setActiveSession(Sparks.local());
    }
  }

  /** Regression: it deleted all other partitions. */
  @Test
  void aDynamicOverwriteReplacesOnlyTheWrittenPartitions() throws IOException {
    String dynamic = "1|9 20|2 30|3";
    String option = "partitionOverwriteMode";
    String path = directory.toString();
    SparkSession spark = Sparks.local().newSession();
    spark.conf().set("spark.sql.catalog.live", CoppiceCatalog.class.getName());
    spark.conf().set("spark.sql.catalog.live.path", path);
    Dataset<Row> row = spark.sql("SELECT 1 k, 9 v");
    overwrites("1|9", () -> writer(row, "pt").mode("overwrite").save(path));
    overwrites(
        dynamic, () -> writer(row, "pt").mode("overwrite").option(option, "DYNAMIC").save(path));
    overwrites(
        dynamic,
        () ->
            insertInto(
                spark, row.write().mode("overwrite").option(option, "dynamic"), "live.default.pt"));
    overwrites(dynamic, () -> row.writeTo("live.default.pt").overwritePartitions());
    spark.conf().set("spark.sql.sources." + option, "dynamic");
    overwrites(dynamic, () -> writer(row, "pt").mode("overwrite").save(path));
    overwrites(dynamic, () -> insertInto(spark, row.write().mode("overwrite"), "live.default.pt"));
    overwrites(dynamic, () -> spark.sql("INSERT OVERWRITE live.default.pt VALUES (1, 9)"));
    overwrites("1|1 2|2 20|2 30|3", () -> writer(row.limit(0), "pt").mode("overwrite").save(path));
    overwrites(
        "1|9", () -> writer(row, "pt").mode("overwrite").option(option, "static").save(path));
    overwrites("1|9", () -> row.writeTo("live.default.pt").overwrite(functions.lit(true)));
    spark.sql("CREATE TABLE named_pt USING coppice OPTIONS (path '" + path + "', table 'pt')");
    overwrites(dynamic, () -> insertInto(spark, row.write().mode("overwrite"), "named_pt"));
    overwrites(dynamic, () -> spark.sql("INSERT OVERWRITE named_pt VALUES (1, 9)"));
    spark.sql("DROP TABLE named_pt");
    assertThat(lines(spark.sql("DESCRIBE TABLE live.default.pt")).toString())
        .contains("intDiv(k, 10)");
    assertThatThrownBy(() -> writer(row, "pt").mode("overwrite").option(option, "some").save(path))
        .hasMessageContaining("static or dynamic");
  }
}
