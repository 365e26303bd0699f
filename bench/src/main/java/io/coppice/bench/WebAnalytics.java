package io.coppice.bench;

import io.coppice.bench.Visits.Query;
import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.peer.ChdbPeer;
import io.coppice.query.Session;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;

/**
 * Loads, merges and queries a table of page views beside chDB and DuckDB, with equal threads. Every
 * answer must equal chDB's.
 *
 * <pre>
 * bench/run WebAnalytics [--rows 5000000] [--threads 2] [--warm-up 2] [--rounds 5]
 *     [--only load,first,3,17] [--no-chdb] [--no-duckdb] [--keep]
 * </pre>
 *
 * <p>{@code --only} takes numbers of queries, {@code load} for the load and the merge, and {@code
 * first} for the first run of each query in a new server. {@code --keep} leaves the merged tables,
 * and uses those of an earlier run unless the load is measured. Coppice runs each query for the
 * seconds of the warm-up. Then the engines take turns, and the least time of each counts.
 */
public final class WebAnalytics {
  private static final String MERGE = "OPTIMIZE TABLE visits FINAL";

  private final PrintStream out;
  private long rows = 5_000_000;
  private int threads = 2;
  private double warmUpSeconds = 2;
  private int rounds = 5;
  private Set<String> only = Set.of();
  private boolean withChdb = true;
  private boolean withDuckdb = true;
  private boolean keep;

  WebAnalytics(PrintStream out, String... arguments) {
    this.out = out;
    for (int i = 0; i < arguments.length; i++) {
      switch (arguments[i]) {
        case "--rows" -> rows = Long.parseLong(arguments[++i]);
        case "--threads" -> threads = Integer.parseInt(arguments[++i]);
        case "--warm-up" -> warmUpSeconds = Double.parseDouble(arguments[++i]);
        case "--rounds" -> rounds = Integer.parseInt(arguments[++i]);
        case "--only" -> only = Set.of(arguments[++i].split(",", -1));
        case "--no-chdb" -> withChdb = false;
        case "--no-duckdb" -> withDuckdb = false;
        case "--keep" -> keep = true;
        default -> throw new IllegalArgumentException("unknown option " + arguments[i]);
      }
    }
  }

  /** Measures and prints a table; see the class. */
  public static void main(String[] arguments) throws Exception {
    new WebAnalytics(System.out, arguments).run();
  }

  void run() throws IOException, SQLException, InterruptedException {
    Path root = BenchData.directory().resolve("web-" + rows);
    if (!keep) {
      BenchData.deleteRecursively(root);
    }
    List<Query> queries = Visits.queries();
    out.printf("%,d rows, %d threads each, least of %d rounds%n", rows, threads, rounds);
    out.println("| | Coppice, ms | chDB, ms | DuckDB, ms | ratio to chDB |\n|---|---|---|---|---|");
    List<Integer> unequal = new ArrayList<>();
    try (BufferAllocator allocator = new RootAllocator();
        DuckDbTables duckdb =
            withDuckdb ? DuckDbTables.open(root.resolve("duckdb"), threads, allocator) : null) {
      load(root, duckdb);
      try (Engine engine = open(root);
          ChdbPeer peer = withChdb ? ChdbPeer.start(root.resolve("chdb")) : null) {
        Session session = new Session(engine);
        List<double[]> times = new ArrayList<>();
        for (Query query : queries) {
          if (wanted(Integer.toString(query.number()))) {
            times.add(measure(query, session, peer, duckdb));
            if (peer != null && !Answers.equal(sql(query), session, allocator, peer, out)) {
              unequal.add(query.number());
            }
          }
        }
        printMean("geometric mean", times);
      }
    }
    if (wanted("first")) {
      firstRuns(root, queries);
    }
    if (!keep) {
      BenchData.deleteRecursively(root);
    }
    if (!unequal.isEmpty()) {
      throw new IllegalStateException("the answers differ from chDB's: " + unequal);
    }
  }

  private boolean wanted(String name) {
    return only.isEmpty() || only.contains(name);
  }

  private String sql(Query query) {
    return query.sql() + " SETTINGS max_threads = " + threads;
  }

  private Engine open(Path root) throws IOException {
    return Engine.open(
        EngineConfig.at(root.resolve("coppice"))
            .withThreads(threads)
            .withDurability(Durability.FAST));
  }

  /** Leaves each engine with one part. Nothing is synced, as chDB does not. */
  private void load(Path root, DuckDbTables duckdb) throws IOException, SQLException {
    boolean measured = wanted("load");
    String insert =
        "INSERT INTO visits FROM INFILE '%s' SETTINGS max_threads = %d FORMAT Native"
            .formatted(Visits.file(rows, "Native"), threads);
    double[] load = {Double.NaN, Double.NaN, Double.NaN};
    double[] merge = load.clone();
    for (int round = 0; round < (measured ? Math.min(rounds, 3) : 1); round++) {
      if (measured || !Files.exists(root.resolve("coppice"))) {
        BenchData.deleteRecursively(root.resolve("coppice"));
        try (Engine engine = open(root)) {
          Session session = new Session(engine);
          Answers.millis(Visits.createSql(), session);
          load[0] = least(load[0], Answers.millis(insert, session));
          merge[0] = least(merge[0], Answers.millis(MERGE, session));
        }
      }
      if (withChdb && (measured || !Files.exists(root.resolve("chdb")))) {
        BenchData.deleteRecursively(root.resolve("chdb"));
        try (ChdbPeer peer = ChdbPeer.start(root.resolve("chdb"))) {
          peer.run(Visits.createSql());
          load[1] = least(load[1], Answers.millis(insert, peer));
          merge[1] = least(merge[1], Answers.millis(MERGE, peer));
        }
      }
    }
    if (duckdb != null) {
      load[2] = duckdb.loadParquet("visits", Visits.file(rows, "Parquet"), Visits.ORDER_BY);
    }
    if (measured) {
      print("load", load);
      print("merge", merge);
    }
  }

  private double[] measure(Query query, Session session, ChdbPeer peer, DuckDbTables duckdb)
      throws IOException, SQLException {
    String sql = sql(query);
    for (double spent = 0; spent < warmUpSeconds * 1000; ) {
      spent += Answers.millis(sql, session);
    }
    double[] times = {Double.NaN, Double.NaN, Double.NaN};
    for (int round = 0; round < rounds; round++) {
      times[0] = least(times[0], Answers.millis(sql, session));
      if (peer != null) {
        times[1] = least(times[1], Answers.millis(sql, peer));
      }
      if (duckdb != null) {
        times[2] = least(times[2], duckdb.ask(query.sql()));
      }
    }
    print(query.number() + " " + query.name(), times);
    return times;
  }

  /** Each query once, in order, in a new process of each engine. Coppice is asked over HTTP. */
  private void firstRuns(Path root, List<Query> queries) throws IOException, InterruptedException {
    List<double[]> times = new ArrayList<>();
    try (ServerProcess server = new ServerProcess(root.resolve("coppice"))) {
      for (Query query : queries) {
        times.add(new double[] {server.millis(sql(query)), Double.NaN, Double.NaN});
      }
    }
    if (withChdb) {
      try (ChdbPeer peer = ChdbPeer.start(root.resolve("chdb"))) {
        for (Query query : queries) {
          times.get(query.number() - 1)[1] = Answers.millis(sql(query), peer);
        }
      }
    }
    print("new server: the first query", times.get(0));
    printMean("new server: geometric mean of first runs", times);
  }

  private static double least(double before, double now) {
    return Double.isNaN(before) ? now : Math.min(before, now);
  }

  private void printMean(String name, List<double[]> times) {
    double[] mean = new double[3];
    for (int engine = 0; engine < mean.length; engine++) {
      double logs = 0;
      for (double[] each : times) {
        logs += Math.log(each[engine]);
      }
      mean[engine] = Math.exp(logs / times.size());
    }
    if (!times.isEmpty()) {
      print(name, mean);
    }
  }

  private void print(String name, double[] times) {
    out.println(
        "| %s | %.1f | %.1f | %.1f | %.2f |"
            .formatted(name, times[0], times[1], times[2], times[1] / times[0])
            .replace("NaN ", ""));
  }
}
