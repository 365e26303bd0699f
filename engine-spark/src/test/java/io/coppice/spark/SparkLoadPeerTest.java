package io.coppice.spark;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.coordination.zookeeper.EmbeddedZooKeeper;
import io.coppice.engine.Engine;
import io.coppice.engine.TableInsert;
import io.coppice.fixtures.ArrowBatches;
import io.coppice.fixtures.Lineitem;
import io.coppice.fixtures.Money;
import io.coppice.fixtures.peer.ClickHousePeer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.spark.sql.DataFrameWriter;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.api.java.UDF1;
import org.apache.spark.sql.functions;
import org.apache.spark.sql.types.DataTypes;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Two executor processes load tables of a real 18.16.1. */
@Tag("peer")
class SparkLoadPeerTest {
  private static final double SCALE =
      Double.parseDouble(System.getProperty("coppice.scale", "0.02"));

  @TempDir Path directory;

  private SparkSession spark;
  private ClickHousePeer server;
  private String hosts;
  private Path staging;
  private final List<Process> executors = new ArrayList<>();

  @Test
  void eachRowArrivesOnce() throws IOException {
    staging = directory.resolve("staging");
    spark = Sparks.builder(OwnExecutors.MASTER).config("spark.locality.wait", 0).getOrCreate();
    try (EmbeddedZooKeeper zookeeper = EmbeddedZooKeeper.start(directory.resolve("zookeeper"))) {
      executors.add(OwnExecutors.start(spark.sparkContext(), 1, directory));
      executors.add(OwnExecutors.start(spark.sparkContext(), 2, directory));
      hosts = "127.0.0.1:" + zookeeper.port();
      try (ClickHousePeer peer = ClickHousePeer.up(directory.resolve("server"), 1, "--zk", hosts)) {
        server = peer;
        Dataset<Row> lineitem = lineitem();
        Sparks.await("two executors", () -> spark.sparkContext().getExecutorIds().size() == 2);
        whenAnExecutorIsKilled(lineitem);
        whenALoadIsRepeated();
        assertThat(server.text("SELECT max(total_replicas) FROM system.replicas")).isEqualTo("1");
      }
    } finally {
      spark.stop();
      executors.forEach(executor -> executor.destroyForcibly().onExit().join());
    }
  }

  private Dataset<Row> lineitem() throws IOException {
    Path source = directory.resolve("source");
    try (Engine engine = Sql.open(source);
        ArrowBatches rows = Lineitem.open(SCALE, Money.DECIMAL, engine.allocator(), 65_536);
        TableInsert insert = engine.createTable(Lineitem.createSql("l", Money.DECIMAL)).insert()) {
      while (rows.next()) {
        insert.add(rows.batch());
      }
      insert.finish();
    }
    return spark
        .read()
        .format("coppice")
        .option("table", "l")
        .option("splitBytes", (long) (SCALE * 200e6))
        .load(source.toString());
  }

  private DataFrameWriter<Row> loader(Dataset<Row> rows, String table) {
    return rows.write()
        .format("coppice")
        .option("zookeeper", hosts)
        .option("tablePath", "/" + table)
        .option("staging", staging.toString())
        .mode("append");
  }

  private void whenAnExecutorIsKilled(Dataset<Row> lineitem) throws IOException {
    server.run(
        Lineitem.createSql("lineitem", Money.DECIMAL)
            .replaceFirst("MergeTree(\\(\\))?", "ReplicatedMergeTree('/lineitem', 'r1')"));
    long victim = executors.get(0).pid();
    String stalled = directory.resolve("stalled").toString();
    // The victim finishes no task: it stalls once its attempt has a whole part.
    String stagingName = staging.toString();
    UDF1<Long, Long> stall =
        key -> {
          if (ProcessHandle.current().pid() == victim
              && key % 64 == 0
              && OwnExecutors.hasPart(stagingName)) {
            Files.createFile(Path.of(stalled));
            Sparks.await("the kill", () -> false);
          }
          return key;
        };
    Dataset<Row> rows =
        lineitem.withColumn(
            "l_orderkey",
            functions.udf(stall, DataTypes.LongType).apply(functions.col("l_orderkey")));
    CompletableFuture<Void> job =
        CompletableFuture.runAsync(
            () -> loader(rows, "lineitem").option("blockRows", (long) (SCALE * 400_000)).save());
    Sparks.await("the victim has a part", () -> Files.exists(Path.of(stalled)) || job.isDone());
    assertThat(job).isNotDone();
    executors.get(0).destroyForcibly().onExit().join();
    job.join();

    String sums =
        "SELECT count(), uniqExact(l_orderkey, l_linenumber), sum(cityHash64(l_orderkey, l_linenumber, l_comment, l_shipdate, l_shipmode)), sum(l_extendedprice) FROM ";
    String loaded = server.text(sums + "lineitem");
    System.out.println("18.16.1 has " + loaded);
    assertThat(loaded.replace('\t', '|'))
        .isEqualTo(Sql.run(directory.resolve("source"), sums + "l").get(0));
  }

  private void whenALoadIsRepeated() {
    server.run(
        "CREATE TABLE again (id Int64) ENGINE = ReplicatedMergeTree('/again', 'r1') PARTITION BY id % 2 ORDER BY id");
    Dataset<Row> rows = spark.range(0, 100, 1, 2).toDF();
    loader(rows, "again").option("loadId", "monday").save();
    server.run("ALTER TABLE again DROP PARTITION 1");
    loader(rows, "again").option("loadId", "monday").save();
    assertThatThrownBy(
            () -> loader(rows.where("id > 5"), "again").option("loadId", "monday").save())
        .hasStackTraceContaining("has stored different parts");
    assertThatThrownBy(() -> loader(rows, "again").mode("overwrite").save())
        .hasMessageContaining("can't be overwritten");
    assertThat(server.text("SELECT count(), uniqExact(id) FROM again")).isEqualTo("100\t100");
    loader(rows, "again").save();
    assertThat(server.text("SELECT count(), uniqExact(id) FROM again")).isEqualTo("200\t100");
  }
}
