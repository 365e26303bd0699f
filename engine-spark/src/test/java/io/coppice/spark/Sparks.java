package io.coppice.spark;

import io.coppice.base.time.TimeSource;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.apache.spark.sql.DataFrameReader;
import org.apache.spark.sql.DataFrameWriter;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.util.Utils;

/** The one Spark of this JVM, on loopback and without its UI. */
final class Sparks {
  private static SparkSession local;

  private Sparks() {}

  /** Two cores, and two attempts for a task. */
  static synchronized SparkSession local() {
    if (local == null) {
      local = builder("local[2,2]").getOrCreate();
    }
    return local;
  }

  /** Stops the local one, as a JVM has one Spark at a time. The caller stops what it builds. */
  static synchronized SparkSession.Builder builder(String master) {
    if (local != null) {
      local.stop();
      local = null;
    }
    Utils.setCustomHostname("127.0.0.1");
    return SparkSession.builder()
        .master(master)
        .config("spark.ui.enabled", false)
        .config("spark.driver.host", "127.0.0.1")
        .config("spark.driver.bindAddress", "127.0.0.1")
        .config("spark.sql.shuffle.partitions", 2)
        .config("spark.sql.warehouse.dir", Utils.createTempDir().toString())
        .config("spark.sql.session.timeZone", "America/Los_Angeles")
        .config("spark.sql.datetime.java8API.enabled", true)
        .config("spark.sql.maxMetadataStringLength", 10_000);
  }

  static DataFrameReader reader(String table) {
    return local().read().format("coppice").option("table", table);
  }

  static Dataset<Row> read(Path directory, String table) {
    return reader(table).load(directory.toString());
  }

  static DataFrameWriter<Row> writer(Dataset<Row> rows, String table) {
    return rows.write().format("coppice").option("table", table).mode("append");
  }

  static List<String> lines(Dataset<Row> rows) {
    return rows.collectAsList().stream().map(row -> row.mkString("|")).toList();
  }

  static String plan(Dataset<Row> rows) {
    return rows.queryExecution().executedPlan().toString();
  }

  /** The names in a directory. */
  static List<String> names(Path directory) {
    try (Stream<Path> all = Files.list(directory)) {
      return all.map(path -> path.getFileName().toString()).toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Waits for up to three minutes. */
  static void await(String what, BooleanSupplier done) {
    for (int i = 0; !done.getAsBoolean(); i++) {
      if (i == 3600) {
        throw new AssertionError("never happened: " + what);
      }
      TimeSource.system().pause(Duration.ofMillis(50));
    }
  }
}
