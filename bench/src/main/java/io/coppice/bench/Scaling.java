package io.coppice.bench;

import io.coppice.bench.Workload.Query;
import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.peer.ChdbPeer;
import io.coppice.parts.write.Workers;
import io.coppice.query.Session;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.FutureTask;

/**
 * How the queries of {@link WebAnalytics} scale with a second thread, and with ten times the rows.
 *
 * <pre>
 * bench/run Scaling [--rows 5000000] [--seconds 8] [--rounds 5] [--only 3,17] [--no-chdb]
 * </pre>
 *
 * <p>The variants of a query take turns in one JVM for at least so many seconds and rounds, and the
 * least time of each counts. Without {@code --only}, it runs the scans and aggregations that read
 * the whole table. The limit is the speed-up that the machine gives to two independent queries with
 * one thread each. The cache of columns is off, because it would hold more of the smaller table.
 */
public final class Scaling {
  private static final String WHOLE_TABLE =
      "3,4,5,6,7,9,10,13,14,16,17,19,21,22,28,29,30,31,33,34,36,46,47,48,49,50,51,52,53";

  private final PrintStream out;
  private long rows = 5_000_000;
  private double seconds = 8;
  private int rounds = 5;
  private Set<String> only = Set.of(WHOLE_TABLE.split(",", -1));
  private boolean withChdb = true;

  Scaling(PrintStream out, String... arguments) {
    this.out = out;
    for (int i = 0; i < arguments.length; i++) {
      switch (arguments[i]) {
        case "--rows" -> rows = Long.parseLong(arguments[++i]);
        case "--seconds" -> seconds = Double.parseDouble(arguments[++i]);
        case "--rounds" -> rounds = Integer.parseInt(arguments[++i]);
        case "--only" -> only = Set.of(arguments[++i].split(",", -1));
        case "--no-chdb" -> withChdb = false;
        default -> throw new IllegalArgumentException("unknown option " + arguments[i]);
      }
    }
  }

  /** Measures and prints a table; see the class. */
  public static void main(String[] arguments) throws IOException {
    new Scaling(System.out, arguments).run();
  }

  void run() throws IOException {
    Path root = BenchData.directory().resolve("scaling");
    BenchData.deleteRecursively(root);
    out.printf(Locale.ROOT, "%,d rows, least of %d rounds or more%n", rows, rounds);
    out.println(
        "| | one thread, ms | two, ms | speed-up | limit | chDB's speed-up | time of ten times the rows |");
    out.println("|---|---|---|---|---|---|---|");
    try (Engine large = open(root.resolve("large"));
        Engine small = open(root.resolve("small"));
        ChdbPeer peer = withChdb ? ChdbPeer.start(root.resolve("chdb")) : null) {
      Session whole = loaded(large, rows);
      Session other = new Session(large);
      Session tenth = loaded(small, rows / 10);
      if (peer != null) {
        loading(rows).forEach(peer::run);
      }
      List<double[]> all = new ArrayList<>();
      for (Query query : Visits.workload(rows).queries()) {
        if (only.contains(Integer.toString(query.number()))) {
          all.add(measure(query.sql(), whole, other, tenth, peer));
          print(query.number() + " " + query.name(), all.get(all.size() - 1));
        }
      }
      double[] mean = new double[all.get(0).length];
      Arrays.setAll(
          mean,
          i -> Math.exp(all.stream().mapToDouble(one -> Math.log(one[i])).sum() / all.size()));
      print("geometric mean", mean);
    }
    BenchData.deleteRecursively(root);
  }

  private static Engine open(Path directory) {
    Engine engine =
        Engine.open(EngineConfig.at(directory).withThreads(2).withDurability(Durability.FAST));
    engine.columnCache().setLimitBytes(0);
    return engine;
  }

  private static List<String> loading(long count) throws IOException {
    GeneratedTable visits = Visits.workload(count).tables().get(0);
    return List.of(
        visits.createSql(),
        "INSERT INTO visits FROM INFILE '%s' FORMAT Native".formatted(visits.file("Native")),
        "OPTIMIZE TABLE visits FINAL");
  }

  private static Session loaded(Engine engine, long count) throws IOException {
    Session session = new Session(engine);
    for (String sql : loading(count)) {
      session.execute(sql).close();
    }
    return session;
  }

  private double[] measure(String query, Session whole, Session other, Session tenth, ChdbPeer peer)
      throws IOException {
    String one = query + " SETTINGS max_threads = 1";
    String two = query + " SETTINGS max_threads = 2";
    List<QueryTimer.Timed> variants =
        List.of(
            () -> Answers.millis(one, whole),
            () -> Answers.millis(two, whole),
            () -> Answers.millis(two, tenth),
            () -> peer == null ? Double.NaN : Answers.millis(one, peer),
            () -> peer == null ? Double.NaN : Answers.millis(two, peer),
            () -> bothAtOnce(one, whole, other));
    double[] least = new double[variants.size()];
    Arrays.fill(least, Double.POSITIVE_INFINITY);
    long end = System.nanoTime() + (long) (seconds * 1e9);
    for (int round = 0; round < rounds || System.nanoTime() - end < 0; round++) {
      for (int i = 0; i < least.length; i++) {
        least[i] = Math.min(least[i], variants.get(i).millis());
      }
    }
    return least;
  }

  private static double bothAtOnce(String query, Session first, Session second) throws IOException {
    long start = System.nanoTime();
    FutureTask<Double> beside = new FutureTask<>(() -> Answers.millis(query, second));
    new Thread(beside).start();
    Answers.millis(query, first);
    Workers.end(beside);
    return (System.nanoTime() - start) / 1e6;
  }

  private void print(String name, double[] ms) {
    out.println(
        String.format(
                Locale.ROOT,
                "| %s | %.1f | %.1f | %.2f | %.2f | %.2f | %.1f |",
                name,
                ms[0],
                ms[1],
                ms[0] / ms[1],
                2 * ms[0] / ms[5],
                ms[3] / ms[4],
                ms[1] / ms[2])
            .replace("NaN ", ""));
  }
}
