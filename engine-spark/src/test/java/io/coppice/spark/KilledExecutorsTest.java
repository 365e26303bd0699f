package io.coppice.spark;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.engine.Engine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.spark.TaskContext;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.api.java.UDF1;
import org.apache.spark.sql.functions;
import org.apache.spark.sql.types.DataTypes;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Executors are processes, and one is killed in the middle of a task. */
@Tag("slow")
class KilledExecutorsTest {
  private static final String SUMS = "SELECT count(), uniqExact(id), sum(id), sum(amount) FROM ";

  @TempDir Path directory;

  private SparkSession spark;
  private final List<Process> executors = new ArrayList<>();

  @Test
  void eachRowCountsOnceInAReadAndInAWrite() throws IOException {
    Path source = directory.resolve("source");
    Path target = directory.resolve("target");
    spark = Sparks.builder(OwnExecutors.MASTER).config("spark.locality.wait", 0).getOrCreate();
    try (Engine engine = Sql.open(source)) {
      Sql.run(
          engine,
          "CREATE TABLE t (id Int64, amount Int64) ENGINE = MergeTree PARTITION BY id % 4 ORDER BY id",
          "INSERT INTO t SELECT number, 1 FROM numbers(200000)",
          "UPDATE t SET amount = 1000 WHERE id IN (1, 2, 3, 4)",
          "DELETE FROM t WHERE id IN (5, 6, 7, 8)",
          "INSERT INTO t VALUES (200001, 7), (200002, 7)");

      List<String> before = Sql.run(engine, SUMS + "t");
      Dataset<Row> sums =
          stalling(source, start(), "reading", false)
              .selectExpr("count(*)", "count(DISTINCT id)", "sum(id)", "sum(amount)");
      CompletableFuture<List<String>> read = untilStalled("reading", () -> Sparks.lines(sums));
      // The repeated task must still read the rows of the query's snapshot.
      Sql.run(engine, "UPDATE t SET amount = 2 WHERE id % 10 = 0", "OPTIMIZE TABLE t FINAL");
      killAndReplace();
      assertThat(read.join()).isEqualTo(before);

      Dataset<Row> rows = stalling(source, executors.get(1), "writing", true);
      CompletableFuture<Path> written = untilStalled("writing", () -> write(rows, target));
      killAndReplace();
      assertThat(Sql.run(written.join(), SUMS + "copy")).isEqualTo(Sql.run(engine, SUMS + "t"));
      assertThat(Sparks.names(target.resolve("coppice_staging"))).isEmpty();
    } finally {
      spark.stop();
      executors.forEach(executor -> executor.destroyForcibly().onExit().join());
    }
  }

  private Process start() throws IOException {
    executors.add(OwnExecutors.start(spark.sparkContext(), executors.size() + 1, directory));
    return executors.get(executors.size() - 1);
  }

  private void killAndReplace() throws IOException {
    executors.get(executors.size() - 1).destroyForcibly().onExit().join();
    start();
  }

  private <T> CompletableFuture<T> untilStalled(String mark, Supplier<T> job) {
    CompletableFuture<T> running = CompletableFuture.supplyAsync(job);
    Sparks.await(mark, () -> Files.exists(directory.resolve(mark)) || running.isDone());
    assertThat(running).isNotDone();
    return running;
  }

  /** The victim finishes its first task, and stalls late in a later one. */
  private Dataset<Row> stalling(Path source, Process victim, String mark, boolean needsParts) {
    long pid = victim.pid();
    String file = directory.resolve(mark).toString();
    String staging = directory.resolve("target/coppice_staging").toString();
    UDF1<Long, Long> stall =
        id -> {
          if (id / 1000 == 190
              && TaskContext.getPartitionId() > 0
              && ProcessHandle.current().pid() == pid
              && (!needsParts || OwnExecutors.hasPart(staging))) {
            Files.createFile(Path.of(file));
            Sparks.await("the kill", () -> false);
          }
          return id;
        };
    return spark
        .read()
        .format("coppice")
        .option("table", "t")
        .option("splitBytes", 800_000)
        .load(source.toString())
        .withColumn("id", functions.udf(stall, DataTypes.LongType).apply(functions.col("id")));
  }

  private static Path write(Dataset<Row> rows, Path target) {
    Sparks.writer(rows, "copy")
        .option(
            "create", "CREATE TABLE copy (id Int64, amount Int64) ENGINE = MergeTree ORDER BY id")
        .option("blockRows", 1000)
        .save(target.toString());
    return target;
  }
}
