package io.coppice.spark;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.backup.store.S3Endpoint;
import io.coppice.coordination.Ensemble;
import io.coppice.coordination.zookeeper.EmbeddedZooKeeper;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.ReplicationConfig;
import io.coppice.engine.scan.ScanCatalog;
import io.coppice.engine.scan.ScanPlan;
import io.coppice.engine.scan.ScanSnapshot;
import io.coppice.engine.scan.Split;
import io.coppice.engine.storage.DiskConfig;
import io.coppice.engine.storage.StorageConfig;
import io.coppice.fixtures.peer.MinioPeer;
import io.coppice.language.statement.TableName;
import io.coppice.parts.row.RowCursor;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;
import org.apache.spark.sql.DataFrameReader;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Spark reads shared tables from MinIO, and needs none of their replicas. */
@Tag("peer")
@Timeout(600)
class SparkSharedPeerTest {
  private static final List<TableName> BOTH = List.of(TableName.of("a"), TableName.of("b"));

  @TempDir Path directory;

  @Test
  void theDriverHoldsTheLeaseAndTasksReadTheBucket() throws IOException {
    try (MinioPeer minio = MinioPeer.start(directory);
        EmbeddedZooKeeper keeper = EmbeddedZooKeeper.start(directory.resolve("keeper"));
        Ensemble zookeeper = keeper.connect()) {
      S3Endpoint bucket = new S3Endpoint(minio.url("data/"), MinioPeer.KEY, MinioPeer.SECRET, "");
      try (Engine engine =
          Engine.open(
              EngineConfig.at(directory.resolve("replica"))
                  .withReplication(ReplicationConfig.of(zookeeper))
                  .withStorage(StorageConfig.NONE.withDisk(DiskConfig.s3("s3", bucket))))) {
        Sql.run(
            engine,
            "CREATE TABLE t (k Int32, s String, twice Int64 ALIAS k * 2) ENGINE = ReplicatedMergeTree('/tables/events', 'r') ORDER BY k SETTINGS disk = 's3', shared_storage = 1",
            "INSERT INTO t SELECT number, hex(SHA256(toString(number))) FROM numbers(30000)",
            "DELETE FROM t WHERE k < 10000");
      }
      Map<String, String> options =
          Map.of(
              "zookeeper",
              keeper.settings().hosts(),
              "tablePath",
              "/tables/events",
              "endpoint",
              bucket.url(),
              "accessKey",
              MinioPeer.KEY,
              "secretKey",
              MinioPeer.SECRET,
              "splitBytes",
              "100000");
      SparkSession spark = Sparks.local();
      Dataset<Row> rows = spark.read().format("coppice").options(options).load();
      Dataset<Row> sums = rows.where("k < 25000").selectExpr("count(DISTINCT s)", "max(twice)");
      assertThat(Sparks.lines(sums)).containsExactly("15000|49998");
      assertThat(zookeeper.session().children("/tables/events/coppice_readers")).isNotEmpty();
      assertThat(Sparks.plan(sums)).contains("PushedFilters").doesNotContain(MinioPeer.SECRET);

      spark.conf().set("spark.sql.catalog.lake", CoppiceCatalog.class.getName());
      options.forEach((name, value) -> spark.conf().set("spark.sql.catalog.lake." + name, value));
      assertThat(Sparks.lines(spark.sql("SELECT min(k) FROM lake.default.events")))
          .containsExactly("10000");
      assertThatThrownBy(
              () -> rows.write().format("coppice").options(options).mode("append").save())
          .hasMessageContaining("a shared table takes rows only by INSERT");
    }
  }

  @Test
  void sharedTablesAreReadAtOneMoment() throws Exception {
    try (MinioPeer minio = MinioPeer.start(directory);
        EmbeddedZooKeeper keeper = EmbeddedZooKeeper.start(directory.resolve("keeper"));
        Ensemble zookeeper = keeper.connect()) {
      S3Endpoint bucket = new S3Endpoint(minio.url("data/"), MinioPeer.KEY, MinioPeer.SECRET, "");
      Map<String, String> paths = Map.of("a", "/a/t", "b", "/b/t");
      ScanCatalog catalog = ScanCatalog.ofShared(zookeeper, paths, bucket);
      try (Engine engine =
          Engine.open(
              EngineConfig.at(directory.resolve("replica"))
                  .withReplication(ReplicationConfig.of(zookeeper))
                  .withStorage(StorageConfig.NONE.withDisk(DiskConfig.s3("s3", bucket))))) {
        for (String table : paths.keySet()) {
          Sql.run(
              engine,
              "CREATE TABLE %s (k Int32, v Int64) ENGINE = ReplicatedMergeTree('%s', 'r') ORDER BY k SETTINGS disk = 's3', shared_storage = 1"
                  .formatted(table, paths.get(table)));
        }
        transfer(engine, 0);
        try (ScanSnapshot snapshot = catalog.snapshot(BOTH)) {
          Sql.run(engine, "TRUNCATE TABLE a", "TRUNCATE TABLE b");
          assertThat(values(snapshot, bucket)).containsExactly(-1L, 1L);
        }
        assertThat(zookeeper.session().children("/a/t/coppice_readers")).isEmpty();

        CompletableFuture<Void> writer =
            CompletableFuture.runAsync(
                () -> IntStream.range(1, 30).forEach(key -> transfer(engine, key)));
        try {
          do {
            try (ScanSnapshot snapshot = catalog.snapshot(BOTH)) {
              assertThat(values(snapshot, bucket).stream().mapToLong(v -> v).sum()).isZero();
            }
          } while (!writer.isDone());
        } finally {
          writer.get();
        }

        DataFrameReader reader =
            Sparks.local()
                .read()
                .format("coppice")
                .option("zookeeper", keeper.settings().hosts())
                .option("endpoint", bucket.url())
                .option("accessKey", MinioPeer.KEY)
                .option("secretKey", MinioPeer.SECRET);
        Dataset<Row> sum =
            reader
                .option("tablePath", "/a/t")
                .load()
                .union(reader.option("tablePath", "/b/t").load())
                .selectExpr("sum(v)", "count(*)");
        SparkSnapshotTest.planBesideACommit(sum, () -> transfer(engine, 30));
        assertThat(Sparks.lines(sum)).containsExactly("0|58");
      }
    }
  }

  private static void transfer(Engine engine, int key) {
    try {
      Sql.run(
          engine,
          "BEGIN",
          "INSERT INTO a VALUES (" + key + ", -1)",
          "INSERT INTO b VALUES (" + key + ", 1)",
          "COMMIT");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Reads the splits as another process would. */
  private static List<Long> values(ScanSnapshot snapshot, S3Endpoint bucket) throws IOException {
    List<Long> values = new ArrayList<>();
    for (TableName table : BOTH) {
      try (ScanPlan plan = snapshot.newScan(table).select("v").plan();
          BufferAllocator allocator = new RootAllocator()) {
        for (Split split : plan.splits()) {
          try (RowCursor rows =
              RowCursor.of(Split.fromBytes(split.toBytes()).withBuckets(bucket).open(allocator))) {
            while (rows.next()) {
              values.add((Long) rows.get(0));
            }
          }
        }
      }
    }
    return values;
  }
}
