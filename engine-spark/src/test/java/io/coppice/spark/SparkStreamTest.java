package io.coppice.spark;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.coordination.zookeeper.EmbeddedZooKeeper;
import io.coppice.engine.Engine;
import io.coppice.server.CoppiceServer;
import io.coppice.server.ServerConfig;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.apache.spark.sql.DataFrameWriter;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.streaming.Trigger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Structured Streaming, with batches that Spark runs again because it died before noting them. */
@Tag("slow")
class SparkStreamTest {
  private static final String TABLE =
      "CREATE TABLE t (id Int64) ENGINE = %s PARTITION BY id %% 2 ORDER BY id";
  private static final String SUMS =
      "SELECT count(), uniqExact(id), (SELECT next_sequence FROM system.coppice_producers) FROM t";

  @TempDir Path directory;
  private int files;

  private void addFiles(int count) throws IOException {
    Path input = Files.createDirectories(directory.resolve("input"));
    for (int end = files + count; files < end; files++) {
      Files.writeString(input.resolve(files + ".csv"), 2 * files + "\n" + (2 * files + 1) + "\n");
    }
  }

  private Dataset<Row> input() {
    return Sparks.local()
        .readStream()
        .schema("id LONG")
        .option("maxFilesPerTrigger", 1)
        .csv(directory.resolve("input").toString());
  }

  private void run(Dataset<Row> rows, String mode, Map<String, String> options) throws Exception {
    rows.writeStream()
        .format("coppice")
        .options(options)
        .option("checkpointLocation", directory.resolve(mode).toString())
        .outputMode(mode)
        .trigger(Trigger.AvailableNow())
        .start()
        .awaitTermination();
  }

  /** Runs some batches, then the last one again and one more. */
  private void runWithARepeat(int batches, Map<String, String> options) throws Exception {
    addFiles(batches);
    run(input(), "append", options);
    Path commits = directory.resolve("append").resolve("commits");
    Files.delete(commits.resolve(Integer.toString(batches - 1)));
    Files.deleteIfExists(commits.resolve("." + (batches - 1) + ".crc"));
    addFiles(1);
    run(input(), "append", options);
  }

  @Test
  void aDirectoryGetsEachBatchOnceAndMergesThem() throws Exception {
    Path data = directory.resolve("data");
    Map<String, String> options =
        Map.of("path", data.toString(), "table", "t", "create", TABLE.formatted("MergeTree"));
    runWithARepeat(22, options);
    assertThat(Sql.run(data, SUMS)).containsExactly("46|46|23");
    assertThat(Sql.run(data, "SELECT count() < 20 FROM system.parts WHERE active"))
        .containsExactly("1");
    assertThatThrownBy(() -> run(input().groupBy("id").count().select("id"), "complete", options))
        .hasMessageContaining("can only append");
  }

  @Test
  void aReplicatedTableGetsEachBatchOnce() throws Exception {
    try (EmbeddedZooKeeper zookeeper = EmbeddedZooKeeper.start(directory.resolve("zookeeper"));
        CoppiceServer server =
            new CoppiceServer(
                ServerConfig.NONE
                    .with("path", directory.resolve("server").toString())
                    .with("http_port", 0)
                    .with("interserver_http_port", 0)
                    .with("zookeeper/hosts", "127.0.0.1:" + zookeeper.port()))) {
      Engine engine = server.engine();
      Sql.run(engine, TABLE.formatted("ReplicatedMergeTree('/t', 'r1')"));
      runWithARepeat(
          3,
          Map.of(
              "zookeeper",
              "127.0.0.1:" + zookeeper.port(),
              "tablePath",
              "/t",
              "staging",
              directory.resolve("staging").toString()));
      assertThat(Sql.run(engine, SUMS)).containsExactly("8|8|4");
      assertThat(
              Sql.run(
                  engine, "SELECT count() FROM system.zookeeper WHERE path = '/t/coppice_loads'"))
          .containsExactly("0");
      Sql.run(engine, "CREATE MATERIALIZED VIEW v ENGINE = Memory AS SELECT id FROM t");
      Sparks.await(
          "the replica tells of its view",
          () -> {
            try {
              return !Sql.run(
                      engine,
                      "SELECT name FROM system.zookeeper WHERE path = '/t/replicas/r1' AND value LIKE '%views: fed%'")
                  .isEmpty();
            } catch (IOException e) {
              throw new UncheckedIOException(e);
            }
          });
      DataFrameWriter<Row> writer =
          input()
              .sparkSession()
              .range(1)
              .toDF()
              .write()
              .format("coppice")
              .option("zookeeper", "127.0.0.1:" + zookeeper.port())
              .option("tablePath", "/t")
              .option("staging", directory.resolve("staging").toString())
              .mode("append");
      assertThatThrownBy(writer::save).hasStackTraceContaining("would not get the rows");
      writer.option("ignoreViews", true).save();
      assertThat(Sql.run(engine, "SELECT count() FROM t")).containsExactly("9");
    }
  }
}
