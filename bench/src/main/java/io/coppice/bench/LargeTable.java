package io.coppice.bench;

import io.coppice.bench.Workload.Query;
import io.coppice.bench.size.ResidentMemory;
import io.coppice.bench.size.Sql;
import io.coppice.fixtures.peer.ChdbPeer;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * Web analytics on 100 million rows beside chDB, with default settings and peak memory. Each engine
 * is a process of its own, and starts anew after the load. Every answer must equal chDB's.
 *
 * <pre>
 * bench/run LargeTable [--rows 100000000] [--only load,queries] [--keep false] [--idle 20]
 * </pre>
 *
 * <p>Each query runs twice without the cache of columns, in one server. Then it runs four times
 * with the cache in another, which is left idle after each run until its cache has stopped growing.
 * A server is idle for {@code --idle} seconds first. {@code --keep true} leaves the tables for
 * {@code --only queries}.
 */
public final class LargeTable {
  private static final int INSERTS = 10;

  private static final String VIEWS =
      """
      CREATE TABLE views (site UInt32, seen DateTime('UTC'), visitor UInt64, url String,
        country LowCardinality(String), campaign UInt16, load_ms UInt32, is_robot UInt8, revenue Decimal(12, 2))
      ENGINE = MergeTree PARTITION BY toYYYYMM(seen) ORDER BY (site, seen)
      """;

  /** The arguments are the first row, the rows of the insert, and the rows of the table. */
  private static final String INSERT_VIEWS =
      """
      INSERT INTO views SELECT intDiv(a %% 1000 * (b %% 997), 1000),
        1704067200 + intDiv(number * 15638400, %3$s), intHash64(person),
        concat('https://site', toString(page %% 400), '.example/', ['news', 'shop', 'garden'][page %% 3 + 1], '/', toString(page)),
        concat('C', toString(person %% 180)), intDiv(a, 1000) %% 400, intDiv(b, 1000) %% 20000, a %% 13 = 0,
        toDecimal64(if(b %% 11 = 0, a %% 90001, 0), 2) / 100
      FROM (SELECT number, intHash64(number) AS a, intHash64(a) AS b,
        bitShiftRight(a, 24) %% intDiv(%3$s, 10) AS person, bitShiftRight(b, 24) %% intDiv(%3$s, 20) AS page
        FROM numbers(%1$s, %2$s))
      """;

  private static final String VISITORS =
      """
      CREATE TABLE visitors ENGINE = MergeTree ORDER BY id AS
      SELECT intHash64(number) AS id, toUInt8(number %% 70 + 14) AS age, concat('plan ', toString(number %% 9)) AS plan
      FROM numbers(%s)
      """;

  private static final String CACHE_MEGABYTES =
      "SELECT value / 1000000 FROM system.metrics WHERE metric = 'ColumnsCacheBytes'";

  private final PrintStream out;
  private final Map<String, String> options;
  private final long rows;
  private final Path root;

  /** The milliseconds of each run of a query, and its rows. */
  private record Result(List<Double> millis, String answer) {
    double least() {
      return millis.stream().min(Double::compare).orElseThrow();
    }
  }

  LargeTable(PrintStream out, String... arguments) {
    this.out = out;
    this.options =
        BenchOptions.of(
            arguments,
            Map.of(
                "--rows",
                "100000000",
                "--only",
                "load,queries",
                "--keep",
                "false",
                "--idle",
                "20"));
    this.rows = Long.parseLong(options.get("--rows"));
    this.root = BenchData.directory().resolve("large-" + rows);
  }

  /** Measures and prints a table; see the class. */
  public static void main(String[] arguments) throws Exception {
    new LargeTable(System.out, arguments).run();
  }

  void run() throws IOException, InterruptedException {
    if (options.get("--only").contains("load")) {
      BenchData.deleteRecursively(root);
      Files.createDirectories(root);
      try (ServerProcess server = server()) {
        load("Coppice", server::text, server.handle());
      }
      try (ChdbPeer peer = peer()) {
        load("chDB", peer::text, peer.handle());
      }
    }
    if (options.get("--only").contains("queries")) {
      compare(Workload.readQueries("large-queries.sql", line -> line));
    }
    if (!Boolean.parseBoolean(options.get("--keep"))) {
      BenchData.deleteRecursively(root);
    }
  }

  private ServerProcess server() throws IOException, InterruptedException {
    ServerProcess server = new ServerProcess(root.resolve("coppice"));
    Thread.sleep(1000 * Long.parseLong(options.get("--idle")));
    return server;
  }

  private ChdbPeer peer() {
    return ChdbPeer.start(root.resolve("chdb")).withTimeout(Duration.ofHours(1));
  }

  private void load(String name, Sql engine, ProcessHandle process)
      throws IOException, InterruptedException {
    long start = System.nanoTime();
    engine.text(VISITORS.formatted(rows / 10));
    engine.text(VIEWS);
    for (int i = 0; i < INSERTS; i++) {
      engine.text(INSERT_VIEWS.formatted(rows / INSERTS * i, rows / INSERTS, rows));
    }
    long loaded = System.nanoTime();
    engine.expect("SELECT count() FROM views", rows / INSERTS * INSERTS);
    for (int quiet = 0; quiet < 5; ) {
      Thread.sleep(200);
      quiet = engine.text("SELECT count() FROM system.merges").strip().equals("0") ? quiet + 1 : 0;
    }
    print(
        "%s: loaded in %.1f s, merges rest after %.1f s with %s parts, peak memory %.0f MB",
        name,
        (loaded - start) / 1e9,
        (System.nanoTime() - start) / 1e9,
        engine.text("SELECT count() FROM system.parts WHERE active AND table = 'views'").strip(),
        ResidentMemory.peakMegabytes(process));
  }

  private void compare(List<Query> queries) throws IOException, InterruptedException {
    List<Result> theirs;
    List<Result> uncached;
    List<Result> cached;
    try (ChdbPeer peer = peer()) {
      theirs = measure(queries, 2, peer::text, () -> "");
      print("chDB: peak memory %.0f MB", ResidentMemory.peakMegabytes(peer.handle()));
    }
    try (ServerProcess server = server()) {
      uncached =
          measure(
              queries, 2, sql -> server.text(sql + " SETTINGS use_columns_cache = 0"), () -> "");
      print("no cache: peak memory %.0f MB", ResidentMemory.peakMegabytes(server.handle()));
    }
    try (ServerProcess server = server()) {
      cached = measure(queries, 4, server::text, () -> server.text(CACHE_MEGABYTES));
      print(
          "cache: peak memory %.0f MB; the cache has %s MB at the end",
          ResidentMemory.peakMegabytes(server.handle()), server.text(CACHE_MEGABYTES).strip());
    }
    print("| ms | chDB | no cache | cache: four runs | no cache : chDB | cache : chDB |");
    print("|---|---|---|---|---|---|");
    for (int i = 0; i < queries.size(); i++) {
      requireEqual(queries.get(i), theirs.get(i).answer(), uncached.get(i).answer());
      requireEqual(queries.get(i), theirs.get(i).answer(), cached.get(i).answer());
      print(
          "| %s | %.0f | %.0f | %s | %.2f | %.2f |",
          queries.get(i).name(),
          theirs.get(i).least(),
          uncached.get(i).least(),
          cached.get(i).millis().stream().map(Math::round).toList(),
          theirs.get(i).least() / uncached.get(i).least(),
          theirs.get(i).least() / cached.get(i).least());
    }
    print(
        "| geometric mean | | | | %.2f | %.2f |",
        mean(theirs) / mean(uncached), mean(theirs) / mean(cached));
  }

  private static double mean(List<Result> results) {
    return QueryTimer.Times.mean(results, Result::least);
  }

  /** Something that changes while an engine works in the background. */
  private interface Progress {
    String read() throws IOException;
  }

  private void rest(Progress progress) throws IOException, InterruptedException {
    String before;
    do {
      before = progress.read();
      Thread.sleep(Math.min(500, 1000 * Long.parseLong(options.get("--idle"))));
    } while (!before.equals(progress.read()));
  }

  private List<Result> measure(List<Query> queries, int runs, Sql engine, Progress progress)
      throws IOException, InterruptedException {
    List<Result> results = new ArrayList<>();
    for (Query query : queries) {
      List<Double> millis = new ArrayList<>();
      List<String> answers = new ArrayList<>();
      for (int run = 0; run < runs; run++) {
        long start = System.nanoTime();
        answers.add(engine.text(query.sql()).strip());
        millis.add((System.nanoTime() - start) / 1e6);
        requireEqual(query, answers.get(0), answers.get(run));
        rest(progress);
      }
      results.add(new Result(millis, answers.get(0)));
    }
    return results;
  }

  private static void requireEqual(Query query, String expected, String actual) {
    if (!expected.equals(actual)) {
      throw new IllegalStateException(
          query.name() + " gives\n" + actual + "\ninstead of\n" + expected);
    }
  }

  @SuppressWarnings("AnnotateFormatMethod") // the annotation is not on the class path
  private void print(String format, Object... values) {
    out.println(String.format(Locale.ROOT, format, values));
  }
}
