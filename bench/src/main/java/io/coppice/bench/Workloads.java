package io.coppice.bench;

import static io.coppice.bench.QueryTimer.Times.least;

import io.coppice.bench.QueryTimer.Times;
import io.coppice.bench.Workload.Query;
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
import java.util.Locale;
import java.util.OptionalLong;
import java.util.Set;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;

/**
 * Loads, merges and queries generated tables beside chDB and DuckDB, with equal threads. Every
 * answer must equal chDB's.
 *
 * <pre>
 * bench/run Workloads [--workloads logs,metrics,star,layers] [--rows N] [--threads 2] [--warm-up 2]
 *     [--rounds 5] [--only load,first,warm,3,17] [--idle 10] [--set NAME=VALUE] [--no-chdb]
 *     [--format Native] [--no-duckdb] [--keep]
 * </pre>
 *
 * <p>{@code --rows} is the size of a workload's largest table, and {@code --format} that of the
 * loaded files. {@code --only} takes numbers of queries, {@code warm} for all of them, {@code load}
 * for the load and the merge, and {@code first} for the first run of each query in a new server,
 * which has been idle for the seconds of {@code --idle}. {@code --set} gives each query a setting,
 * in Coppice and chDB. {@code --keep} leaves the tables, and uses those of an earlier run unless
 * the load is measured.
 *
 * <p>Coppice runs each query for the seconds of the warm-up. Then the engines take turns, and the
 * least time of each counts. {@link QueryTimer} times Coppice without and with its cache of
 * columns.
 */
public final class Workloads {
  private final PrintStream out;
  private final List<Times> warmTimes = new ArrayList<>();
  private final List<Times> firstTimes = new ArrayList<>();
  private final List<String> unequal = new ArrayList<>();
  private List<String> names;
  private OptionalLong rows = OptionalLong.empty();
  private double idleSeconds = 10;
  private String settings = "";
  private String format = "Native";
  private int threads = 2;
  private double warmUpSeconds = 2;
  private int rounds = 5;
  private Set<String> only = Set.of();
  private boolean withChdb = true;
  private boolean withDuckdb = true;
  private boolean keep;

  Workloads(PrintStream out, List<String> defaults, String... arguments) {
    this.out = out;
    this.names = defaults;
    for (int i = 0; i < arguments.length; i++) {
      switch (arguments[i]) {
        case "--workloads" -> names = List.of(arguments[++i].split(",", -1));
        case "--rows" -> rows = OptionalLong.of(Long.parseLong(arguments[++i]));
        case "--idle" -> idleSeconds = Double.parseDouble(arguments[++i]);
        case "--set" -> settings += ", " + arguments[++i];
        case "--format" -> format = arguments[++i];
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
    new Workloads(System.out, List.of("logs", "metrics", "star"), arguments).run();
  }

  void run() throws IOException, SQLException, InterruptedException {
    out.printf("%s threads each, least of %s rounds%n", threads, rounds);
    out.println(Times.HEAD);
    for (String name : names) {
      run(Workload.named(name, rows));
    }
    if (names.size() > 1) {
      printMean("**all: geometric mean**", warmTimes);
      printMean("**all: geometric mean of first runs**", firstTimes);
    }
    if (!unequal.isEmpty()) {
      throw new IllegalStateException("the answers differ from chDB's: " + unequal);
    }
  }

  private void run(Workload workload) throws IOException, SQLException, InterruptedException {
    Path root = BenchData.directory().resolve(workload.name() + "-" + workload.rows());
    if (!keep) {
      BenchData.deleteRecursively(root);
    }
    out.printf(Locale.ROOT, "| **%s**, %,d rows |%n", workload.name(), workload.rows());
    List<Query> queries =
        workload.queries().stream()
            .filter(query -> wanted("warm") || wanted(Integer.toString(query.number())))
            .toList();
    try (BufferAllocator allocator = new RootAllocator();
        DuckDbTables duckdb =
            withDuckdb && workload.inDuckdb()
                ? DuckDbTables.open(root.resolve("duckdb"), threads, allocator)
                : null) {
      load(workload, root, duckdb);
      try (Engine engine = open(root);
          ChdbPeer peer = withChdb ? ChdbPeer.start(root.resolve("chdb")) : null) {
        Session session = new Session(engine);
        if (peer != null && wanted("load")) {
          String size = "SELECT sum(bytes_on_disk) FROM system.parts WHERE active";
          long here = session.query(Long.class, "SELECT toInt64((" + size + "))").get(0);
          long there = Long.parseLong(peer.text(size).strip());
          print("megabytes on disk", Times.withoutCache(here / 1e6, there / 1e6, Double.NaN));
        }
        List<Times> times = new ArrayList<>();
        for (Query query : queries) {
          times.add(measure(query, engine, peer, duckdb));
          if (peer != null && !Answers.equal(sql(query), session, allocator, peer, out)) {
            unequal.add(workload.name() + " " + query.number());
          }
        }
        printMean("geometric mean", times);
        warmTimes.addAll(times);
      }
    }
    if (wanted("first")) {
      firstRuns(root, workload.queries());
    }
    if (!keep) {
      BenchData.deleteRecursively(root);
    }
  }

  private boolean wanted(String name) {
    return only.isEmpty() || only.contains(name);
  }

  private String sql(Query query) {
    return sql(query.sql());
  }

  private String sql(String query) {
    return query + " SETTINGS max_threads = " + threads + settings;
  }

  private Engine open(Path root) throws IOException {
    return Engine.open(
        EngineConfig.at(root.resolve("coppice"))
            .withThreads(threads)
            .withDurability(Durability.FAST));
  }

  /** Nothing is synced, as chDB does not. */
  private void load(Workload workload, Path root, DuckDbTables duckdb)
      throws IOException, SQLException {
    boolean measured = wanted("load");
    List<String> creates = new ArrayList<>();
    List<String> inserts = new ArrayList<>();
    List<String> merges = new ArrayList<>();
    for (GeneratedTable table : workload.tables()) {
      creates.add(table.createSql());
      inserts.add(table.insertSql(threads, format));
      if (table.merged()) {
        merges.add("OPTIMIZE TABLE " + table.name() + " FINAL");
      }
    }
    double[] load = {Double.NaN, Double.NaN, Double.NaN};
    double[] merge = load.clone();
    double[] derive = load.clone();
    for (int round = 0; round < (measured ? Math.min(rounds, 3) : 1); round++) {
      if (measured || !Files.exists(root.resolve("coppice"))) {
        BenchData.deleteRecursively(root.resolve("coppice"));
        try (Engine engine = open(root)) {
          Session session = new Session(engine);
          millis(creates, session);
          load[0] = least(load[0], millis(inserts, session));
          merge[0] = least(merge[0], millis(merges, session));
          derive[0] = least(derive[0], millis(workload.derived(), session));
        }
      }
      if (withChdb && (measured || !Files.exists(root.resolve("chdb")))) {
        BenchData.deleteRecursively(root.resolve("chdb"));
        try (ChdbPeer peer = ChdbPeer.start(root.resolve("chdb"))) {
          millis(creates, peer);
          load[1] = least(load[1], millis(inserts, peer));
          merge[1] = least(merge[1], millis(merges, peer));
          derive[1] = least(derive[1], millis(workload.derived(), peer));
        }
      }
    }
    if (duckdb != null) {
      load[2] = 0;
      for (GeneratedTable table : workload.tables()) {
        load[2] += duckdb.loadParquet(table.name(), table.file("Parquet"), table.orderBy());
      }
    }
    if (measured) {
      print("load", Times.withoutCache(load[0], load[1], load[2]));
      print("merge", Times.withoutCache(merge[0], merge[1], merge[2]));
      if (!workload.derived().isEmpty()) {
        print("load through views", Times.withoutCache(derive[0], derive[1], derive[2]));
      }
    }
  }

  private static double millis(List<String> statements, Session session) throws IOException {
    double millis = 0;
    for (String statement : statements) {
      millis += Answers.millis(statement, session);
    }
    return millis;
  }

  private static double millis(List<String> statements, ChdbPeer peer) {
    return statements.stream().mapToDouble(statement -> Answers.millis(statement, peer)).sum();
  }

  private Times measure(Query query, Engine engine, ChdbPeer peer, DuckDbTables duckdb)
      throws IOException {
    String sql = sql(query);
    QueryTimer timer = new QueryTimer(engine, QueryTimer.WarmUp.forMillis(warmUpSeconds * 1000));
    Times times =
        timer.measure(
            session -> Answers.millis(sql, session),
            rounds,
            0,
            QueryTimer.in(peer, sql),
            QueryTimer.in(duckdb, query.duckdbSql()));
    print(query.number() + " " + query.name(), times);
    if (query.flatSql().isPresent()) {
      String flat = sql(query.flatSql().get());
      if (!Answers.text(flat, timer.uncached(), engine.allocator())
          .equals(Answers.text(sql, timer.uncached(), engine.allocator()))) {
        throw new IllegalStateException("the flat form gives other rows: " + query.name());
      }
      // The peers empty the processors' caches between rounds, so both forms run without them.
      Times alone = timer.measure(sql, rounds, null);
      Times ofFlat = timer.measure(flat, rounds, null);
      print(
          String.format(
              Locale.ROOT,
              "flat form; the layers take %.2f and %.2f times as long",
              alone.uncached() / ofFlat.uncached(),
              alone.cached() / ofFlat.cached()),
          ofFlat);
    }
    return times;
  }

  /** Each query once, in order, in a new process of each engine. Coppice is asked over HTTP. */
  private void firstRuns(Path root, List<Query> queries) throws IOException, InterruptedException {
    List<Times> times = new ArrayList<>();
    try (ServerProcess server = new ServerProcess(root.resolve("coppice"))) {
      Thread.sleep((long) (idleSeconds * 1000));
      for (Query query : queries) {
        times.add(Times.withoutCache(server.millis(sql(query)), Double.NaN, Double.NaN));
      }
    }
    if (withChdb) {
      try (ChdbPeer peer = ChdbPeer.start(root.resolve("chdb"))) {
        for (Query query : queries) {
          int i = query.number() - 1;
          double theirs = Answers.millis(sql(query), peer);
          times.set(i, Times.withoutCache(times.get(i).uncached(), theirs, Double.NaN));
        }
      }
    }
    for (Query query : queries) {
      print("first run of " + query.number(), times.get(query.number() - 1));
    }
    printMean("geometric mean of first runs", times);
    firstTimes.addAll(times);
  }

  private void printMean(String name, List<Times> times) {
    if (!times.isEmpty()) {
      print(name, Times.mean(times));
    }
  }

  private void print(String name, Times times) {
    out.println(times.row(name));
  }
}
