package io.coppice.bench;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.seed.FixedLocale;
import io.coppice.bench.embedding.ParquetScans;
import io.coppice.bench.size.BillionRows;
import io.coppice.bench.size.ManyParts;
import io.coppice.bench.size.ManyTables;
import io.coppice.engine.Durability;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.openjdk.jmh.results.RunResult;
import org.openjdk.jmh.runner.Runner;
import org.openjdk.jmh.runner.options.Options;
import org.openjdk.jmh.runner.options.OptionsBuilder;
import org.openjdk.jmh.runner.options.TimeValue;

/**
 * Every benchmark of ours runs, once and on little data; what it says of time is of no interest
 * here.
 */
class BenchmarksRunTest {
  @TempDir Path data;

  @Test
  void eachRunsOnce() throws Exception {
    System.setProperty("jmh.ignoreLock", "true"); // another test class may run JMH at the same time
    System.setProperty("coppice.bench.dir", data.toString());
    Options options =
        new OptionsBuilder()
            .include("Lineitem.*\\.coppice")
            .param("scale", "0.01")
            .forks(0)
            .warmupIterations(0)
            .measurementIterations(1)
            .measurementTime(TimeValue.milliseconds(1))
            .shouldFailOnError(true)
            .build();
    java.util.Collection<RunResult> results = new Runner(options).run();
    System.out.printf("%s benchmarks ran%n", results.size());
    assertThat(results).hasSize(6);
  }

  @Test
  void aBillionRowsAreCheckedAtASmallSize() throws Exception {
    System.setProperty("coppice.bench.dir", data.toString());
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    new BillionRows("--rows", "10000", "--heap", "256m", "--chdb", "false")
        .run(new PrintStream(out, true, StandardCharsets.UTF_8));
    assertThat(out.toString(StandardCharsets.UTF_8)).contains("fetch by a new replica", "RESTORE");
  }

  @Test
  @FixedLocale(reason = "Arrow's C interface writes the widths of types in the locale's digits")
  void queriesRunAndPrintARowEach() throws Exception {
    System.setProperty("coppice.bench.dir", data.toString());
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    Queries.Options options =
        Queries.Options.of("--scale", "0.01", "--rounds", "1", "--no-chdb", "--only", "lineitem");
    new Queries(options, new PrintStream(out, true, StandardCharsets.UTF_8)).run();
    assertThat(out.toString(StandardCharsets.UTF_8).lines())
        .as(out.toString(StandardCharsets.UTF_8))
        .filteredOn(line -> line.startsWith("| lineitem "))
        .hasSize(1 + QuerySet.lineitem(0.01).questions().size())
        .filteredOn(line -> line.startsWith("| lineitem Q"))
        .hasSize(2)
        .allSatisfy(BenchmarksRunTest::hasBothTimesAndTheSizeOfTheCache);
  }

  private static void hasBothTimesAndTheSizeOfTheCache(String row) {
    assertThat(List.of(row.split("\\|", -1)).subList(2, 5))
        .allSatisfy(cell -> assertThat(Double.parseDouble(cell)).isPositive());
  }

  @Test
  void tpchRunsAndPrintsARowEach() throws Exception {
    System.setProperty("coppice.bench.dir", data.toString());
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    new Tpch("--scale 0.01 --rounds 1 --only 1,6 --no-chdb".split(" ", -1))
        .run(new PrintStream(out, true, StandardCharsets.UTF_8));
    assertThat(out.toString(StandardCharsets.UTF_8).lines())
        .filteredOn(line -> line.startsWith("| Q"))
        .hasSize(2)
        .allSatisfy(BenchmarksRunTest::hasBothTimesAndTheSizeOfTheCache);
  }

  @Test
  void parquetScansGiveTheAnswersOfDuckDb() throws Exception {
    System.setProperty("coppice.bench.dir", data.toString());
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    new ParquetScans("--scale 0.002 --warm-up 0 --rounds 1 --only zstd|folder.one".split(" ", -1))
        .run(new PrintStream(out, true, StandardCharsets.UTF_8));
    assertThat(out.toString(StandardCharsets.UTF_8))
        .contains("| zstd Q1 |", "| folder one month |", "| geometric mean");
  }

  @Test
  @Tag("peer")
  void manyPartsGiveTheRightAnswersInBothEngines() throws Exception {
    System.setProperty("coppice.bench.dir", data.toString());
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    new ManyParts(
            new PrintStream(out, true, StandardCharsets.UTF_8),
            "--parts 20 --peer-parts 20 --idle 0".split(" ", -1))
        .run();
    assertThat(out.toString(StandardCharsets.UTF_8).lines())
        .filteredOn(line -> line.startsWith("| TRUNCATE |"))
        .hasSize(2);
  }

  @Test
  void scalingRunsAndPrintsARowEach() throws Exception {
    System.setProperty("coppice.bench.dir", data.toString());
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    String options = "--rows 2000 --seconds 0 --rounds 1 --only 3,16 --no-chdb";
    new Scaling(new PrintStream(out, true, StandardCharsets.UTF_8), options.split(" ", -1)).run();
    assertThat(out.toString(StandardCharsets.UTF_8))
        .contains("| 3 sum", "| 16 by visitor", "| geometric mean");
  }

  @Test
  @Tag("peer")
  void workloadsRunAndGiveTheAnswersOfChdb() throws Exception {
    System.setProperty("coppice.bench.dir", data.toString());
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    String options = "--rows 20000 --warm-up 0 --rounds 1 --idle 0";
    new Workloads(
            new PrintStream(out, true, StandardCharsets.UTF_8),
            List.of(
                "logs",
                "metrics",
                "star",
                "layers",
                "ticks",
                "product",
                "rollup",
                "events",
                "typed-events"),
            options.split(" ", -1))
        .run();
    assertThat(out.toString(StandardCharsets.UTF_8))
        .contains(
            "| 2 one trace",
            "| 7 FINAL, merged",
            "| 3 ROLLUP",
            "| flat form",
            "| first run of 9",
            "all: geometric mean of first runs");
  }

  @Test
  @Tag("peer")
  void tokenSearchesGiveTheAnswersOfChdb() throws Exception {
    System.setProperty("coppice.bench.dir", data.toString());
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    String options = "--rows 20000 --warm-up 0 --rounds 1 --idle 0 --no-duckdb --only load,warm";
    new Workloads(
            new PrintStream(out, true, StandardCharsets.UTF_8),
            List.of("tokens"),
            options.split(" ", -1))
        .run();
    assertThat(out.toString(StandardCharsets.UTF_8)).contains("| 12 a key of a map");
  }

  @Test
  void theSweepTimesEveryFunctionThatTakesAColumn() throws Exception {
    System.setProperty("coppice.bench.dir", data.toString());
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    String options = "--rows 100 --warm-up 0 --rounds 0 --no-chdb";
    new Functions(new PrintStream(out, true, StandardCharsets.UTF_8), options.split(" ", -1)).run();
    assertThat(out.toString(StandardCharsets.UTF_8))
        .contains(
            "| plus(Int32, Int32), constant |",
            "| lower(String), low cardinality |",
            "| toYear(Date), nullable |",
            "), grouped |",
            "| Window functions |");
  }

  @Test
  void nullableAndPlainColumnsGiveTheSameRows() throws Exception {
    System.setProperty("coppice.bench.dir", data.toString());
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    NullableColumns.run(
        new PrintStream(out, true, StandardCharsets.UTF_8), "--rows", "2000", "--rounds", "1");
    assertThat(out.toString(StandardCharsets.UTF_8)).contains("| geometric mean |");
  }

  @Test
  void changesRunAndPrintARowEach() throws Exception {
    System.setProperty("coppice.bench.dir", data.toString());
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    Changes.Options options =
        Changes.Options.of("--rows", "600", "--rounds", "1", "--no-chdb", "--only", "plain");
    new Changes(options, new PrintStream(out, true, StandardCharsets.UTF_8)).run();
    assertThat(out.toString(StandardCharsets.UTF_8).lines())
        .as(out.toString(StandardCharsets.UTF_8))
        .filteredOn(line -> line.matches("\\| (merge|update) plain .*"))
        .hasSize(2);
  }

  @Test
  void narrowTablesRunAndPrintARowEach() throws Exception {
    System.setProperty("coppice.bench.dir", data.toString());
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    new NarrowTables(
            new PrintStream(out, true, StandardCharsets.UTF_8),
            "--rows 2000 --rounds 1 --warm-up 0 --only Gorilla --no-chdb".split(" ", -1))
        .run();
    assertThat(out.toString(StandardCharsets.UTF_8)).contains("| Gorilla |", "| geometric mean");
  }

  @Test
  void smallInsertsRunForASecond() throws Exception {
    System.setProperty("coppice.bench.dir", data.toString());
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    new SmallInserts(1, 10, 2, new PrintStream(out, true, StandardCharsets.UTF_8))
        .run(Durability.FAST);
    assertThat(out.toString(StandardCharsets.UTF_8)).contains("FAST: ", "parts; median ");
  }

  @Test
  void replicasRunAndPrintARowEach() throws Exception {
    System.setProperty("coppice.bench.dir", data.toString());
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    new Replicas(
            Replicas.Options.of(
                "--inserts",
                "16",
                "--parts",
                "16",
                "--warmup",
                "0",
                "--rounds",
                "1",
                "--no-server"),
            new PrintStream(out, true, StandardCharsets.UTF_8))
        .run();
    assertThat(out.toString(StandardCharsets.UTF_8))
        .contains("1 thread: inserts/s", "16 threads: p99", "catch-up");
  }

  @Test
  void manyTablesRunAndCheckTheirAnswers() throws Exception {
    System.setProperty("coppice.bench.dir", data.toString());
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    String options = "--tables 3 --partitions 3 --idle 0 --only coppice";
    new ManyTables(new PrintStream(out, true, StandardCharsets.UTF_8), options.split(" ", -1))
        .run();
    assertThat(out.toString(StandardCharsets.UTF_8))
        .contains("| delete one row", "| idle: live heap", "| recovery", "| start until writable");
  }

  @Test
  void shardsRunAndPrintARowEach() throws Exception {
    System.setProperty("coppice.bench.dir", data.toString());
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    String options =
        "--inserts 3 --files 20 --scale 0.001 --backlog 50 --warmup 0 --rounds 1 --no-server";
    new Sharding(
            Sharding.Options.of(options.split(" ")),
            new PrintStream(out, true, StandardCharsets.UTF_8))
        .run();
    assertThat(out.toString(StandardCharsets.UTF_8))
        .contains("visible on the shard: p50", "draining", "lineitem", "backlog of 50 files");
  }

  @Test
  @Tag("peer")
  void serversRunAndPrintARowEach() throws Exception {
    System.setProperty("coppice.bench.dir", data.toString());
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    new Serving(16_000, 1, 1).run(new PrintStream(out, true, StandardCharsets.UTF_8));
    assertThat(out.toString(StandardCharsets.UTF_8))
        .contains("INSERT TSV, 16", "SELECT Native", "fetch");
  }

  @Test
  @Tag("peer")
  void mixedClientsGetTheAnswersOfTheServerOf267() throws Exception {
    System.setProperty("coppice.bench.dir", data.toString());
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    String options = "--rows 20000 --seconds 1 --warm-up 0 --rounds 1 --insert-rows 200";
    new MixedClients(new PrintStream(out, true, StandardCharsets.UTF_8), options.split(" ", -1))
        .run();
    assertThat(out.toString(StandardCharsets.UTF_8).lines())
        .contains("Without the cache of columns:", "With the cache of columns:")
        .filteredOn(line -> line.matches("\\| (queries/s|(all|short) queries: p99|inserts).*"))
        .hasSize(8)
        .allSatisfy(row -> assertThat(Double.parseDouble(row.split("\\|", -1)[4])).isPositive());
  }
}
