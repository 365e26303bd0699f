package io.coppice.spark;

import io.coppice.base.check.Check;
import io.coppice.engine.Engine;
import io.coppice.engine.TableInsert;
import io.coppice.fixtures.ArrowBatches;
import io.coppice.fixtures.Lineitem;
import io.coppice.fixtures.Money;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.spark.sql.SparkSession;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;

/**
 * Spark on two cores over TPC-H lineitem: in Coppice, and the same rows in the same order in
 * Parquet as Spark writes it by default. A time is that of a whole query, from its text to its
 * rows. The files are made once and kept.
 */
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.MILLISECONDS)
@Warmup(iterations = 3, time = 3)
@Measurement(iterations = 3, time = 2)
@Fork(1)
@State(Scope.Benchmark)
public class SparkScan {
  private static final Map<String, String> QUERIES =
      Map.of(
          "all",
          "SELECT bit_xor(xxhash64(*)) FROM lineitem",
          "numbers",
          "SELECT sum(l_partkey), sum(l_quantity), max(l_shipdate) FROM lineitem",
          "strings",
          "SELECT max(l_comment), max(l_shipmode) FROM lineitem",
          "q6",
          """
          SELECT sum(l_extendedprice * l_discount) FROM lineitem
          WHERE l_shipdate BETWEEN '1994-01-01' AND '1994-12-31'
            AND l_discount BETWEEN 0.05 AND 0.07 AND l_quantity < 24""",
          "range",
          "SELECT bit_xor(xxhash64(*)) FROM lineitem WHERE l_orderkey BETWEEN 3000000 AND 3010000");

  @Param({"all", "numbers", "strings", "q6", "range"})
  public String query;

  @Param({"coppice", "parquet"})
  public String source;

  @Param("1")
  public double scale;

  private SparkSession spark;
  private Path directory;

  @Setup
  public void start() throws IOException {
    spark = Sparks.local();
    directory = Path.of(System.getProperty("coppice.bench.dir"), "spark-" + scale);
    if (!Files.exists(directory.resolve("parquet/_SUCCESS"))) {
      fill();
    }
    List<String> others = answerOf(source.equals("coppice") ? "parquet" : "coppice");
    Check.invariant(answerOf(source).equals(others), "the answers to %s differ", query);
  }

  private void fill() throws IOException {
    try (Engine engine = Sql.open(directory.resolve("coppice"))) {
      Sql.run(engine, "DROP TABLE IF EXISTS lineitem");
      try (ArrowBatches rows = Lineitem.open(scale, Money.DECIMAL, engine.allocator(), 65_536);
          TableInsert insert =
              engine.createTable(Lineitem.createSql("lineitem", Money.DECIMAL)).insert()) {
        while (rows.next()) {
          insert.add(rows.batch());
        }
        insert.finish();
      }
    }
    Sparks.read(directory.resolve("coppice"), "lineitem")
        .write()
        .mode("overwrite")
        .parquet(directory.resolve("parquet").toString());
  }

  private List<String> answerOf(String format) {
    (format.equals("coppice") ? Sparks.reader("lineitem") : spark.read().format(format))
        .load(directory.resolve(format).toString())
        .createOrReplaceTempView("lineitem");
    return scan();
  }

  @Benchmark
  public List<String> scan() {
    return Sparks.lines(spark.sql(QUERIES.get(query)));
  }

  @TearDown
  public void stop() {
    spark.stop();
  }
}
