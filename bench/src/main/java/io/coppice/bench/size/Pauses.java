package io.coppice.bench.size;

import io.coppice.base.check.Check;
import io.coppice.base.time.TimeSource;
import io.coppice.bench.BenchData;
import io.coppice.bench.BenchOptions;
import io.coppice.bench.ServerProcess;
import io.coppice.coordination.zookeeper.EmbeddedZooKeeper;
import io.coppice.fixtures.peer.FreePorts;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The garbage collector's pauses in a server whose heap is full of groups and cached columns,
 * beside replicated inserts. It also reports the ZooKeeper sessions that were lost, and the
 * resident memory once the server has been idle. The counts of groups and of inserted rows are
 * checked.
 *
 * <pre>
 * bench/run Pauses [--heap-mb 16384] [--collectors G1,Parallel] [--rounds 3] [--idle 50]
 * </pre>
 */
public final class Pauses {
  private static final Pattern PAUSE =
      Pattern.compile(".* Pause .*?(\\d+)M->(\\d+)M.* ([\\d.]+)ms");
  private static final String SESSION = "SELECT client_id FROM system.zookeeper_connection";

  /** The rows for each MiB of heap. Their strings fill a fifth of it. */
  private static final int ROWS_OF_MEBIBYTE = 2000;

  private final Map<String, String> options;
  private final long rows;
  private final Path root = BenchData.directory().resolve("pauses").toAbsolutePath();
  private volatile boolean inserting;

  /**
   * The times of the inserts that were acknowledged, in milliseconds, and the number of the others.
   */
  private record Inserts(DoubleSummaryStatistics millis, int failed) {}

  Pauses(String... arguments) {
    options =
        BenchOptions.of(
            arguments,
            Map.of(
                "--heap-mb",
                "16384",
                "--collectors",
                "G1,Parallel",
                "--rounds",
                "3",
                "--idle",
                "50"));
    rows = ROWS_OF_MEBIBYTE * Long.parseLong(options.get("--heap-mb"));
  }

  /** Measures and prints a table; see the class. */
  public static void main(String[] arguments) throws Exception {
    new Pauses(arguments).run(System.out);
  }

  void run(PrintStream out) throws IOException, InterruptedException {
    BenchData.deleteRecursively(root);
    Files.createDirectories(root);
    out.println(
        "| | queries, s | most heap after a pause, MB | longest pause, ms | all pauses, s | longest insert, ms"
            + " | failed inserts | session | peak memory, MB | idle, MB | of that the cache, MB |\n"
            + "|---".repeat(11)
            + "|");
    try (EmbeddedZooKeeper zookeeper = EmbeddedZooKeeper.start(root.resolve("zookeeper"))) {
      String yaml =
          "zookeeper: {hosts: '127.0.0.1:%s'}\ninterserver_http_host: 127.0.0.1\ninterserver_http_port: %s\ndurability: fast\n";
      Path config =
          Files.writeString(
              root.resolve("server.yaml"), yaml.formatted(zookeeper.port(), FreePorts.next()));
      for (String collector : options.get("--collectors").split(",", -1)) {
        Path log = root.resolve(collector + ".log");
        String flags =
            "-Xmx%sm -XX:+Use%sGC -Xlog:gc:file=%s"
                .formatted(options.get("--heap-mb"), collector, log);
        try (ServerProcess server =
            new ServerProcess(root.resolve("data"), Optional.of(config), flags)) {
          out.println(measure(server, collector, log));
        }
      }
    }
    BenchData.deleteRecursively(root);
  }

  private String measure(ServerProcess server, String collector, Path log)
      throws IOException, InterruptedException {
    server.text(
        "CREATE TABLE IF NOT EXISTS t ENGINE = MergeTree ORDER BY n SETTINGS max_bytes_to_merge_at_max_space_in_pool = 1"
            + " AS SELECT number AS n, concat(repeat('-', 88), toString(number)) AS s FROM numbers("
            + rows
            + ")");
    server.text(
        "CREATE TABLE %s (n UInt64) ENGINE = ReplicatedMergeTree('/%<s', 'r') ORDER BY n"
            .formatted("log_" + collector));
    String session = server.text(SESSION);
    inserting = true;
    CompletableFuture<Inserts> running =
        CompletableFuture.supplyAsync(() -> insert(server, "log_" + collector));
    long start = System.nanoTime();
    try {
      for (int round = Integer.parseInt(options.get("--rounds")); round > 0; round--) {
        fillHeap(server::text);
      }
    } finally {
      inserting = false;
    }
    double seconds = (System.nanoTime() - start) / 1e9;
    Inserts inserts = running.join();
    long unanswered =
        number(server, "SELECT count() FROM log_" + collector) - inserts.millis().getCount();
    Check.invariant(
        unanswered >= 0 && unanswered <= inserts.failed(),
        "%d rows more than were acknowledged",
        unanswered);
    Thread.sleep(1000 * Long.parseLong(options.get("--idle")));
    List<Matcher> pauses =
        Files.readAllLines(log).stream().map(PAUSE::matcher).filter(Matcher::matches).toList();
    DoubleSummaryStatistics millis =
        pauses.stream()
            .mapToDouble(pause -> Double.parseDouble(pause.group(3)))
            .summaryStatistics();
    return String.format(
        Locale.ROOT,
        "| %s | %.0f | %d | %.0f | %.1f | %.0f | %d | %s | %.0f | %.0f | %d |",
        collector,
        seconds,
        pauses.stream().mapToLong(pause -> Long.parseLong(pause.group(2))).max().orElse(0),
        millis.getMax(),
        millis.getSum() / 1000,
        inserts.millis().getMax(),
        inserts.failed(),
        session.equals(server.text(SESSION)) ? "kept" : "lost",
        ResidentMemory.peakMegabytes(server.handle()),
        ResidentMemory.megabytes(server.handle()),
        number(server, "SELECT value FROM system.metrics WHERE metric = 'ColumnsCacheBytes'")
            / 1_000_000);
  }

  /** Caches the strings, and then groups by them with nearly all of the budget. */
  private void fillHeap(Sql engine) throws IOException {
    String lateSpill = " SETTINGS max_bytes_ratio_before_external_group_by = 0.9";
    String scan = "SELECT count() FROM t WHERE startsWith(s, '-')";
    for (String query :
        List.of(
            scan,
            scan,
            "SELECT countIf(c = 1) FROM (SELECT count() AS c FROM t GROUP BY s)" + lateSpill,
            "SELECT sum(u) FROM (SELECT uniqExact(n) AS u, uniq(s) AS v FROM t GROUP BY intDiv(n, 1000) HAVING v > 0)")) {
      engine.expect(query, rows);
    }
  }

  private Inserts insert(ServerProcess server, String table) {
    DoubleSummaryStatistics millis = new DoubleSummaryStatistics();
    int failed = 0;
    for (int row = 0; inserting; row++) {
      long start = System.nanoTime();
      try {
        server.text("INSERT INTO " + table + " VALUES (" + row + ")");
        millis.accept((System.nanoTime() - start) / 1e6);
      } catch (IOException | IllegalStateException e) {
        failed++;
      }
      TimeSource.system().pause(Duration.ofMillis(200));
    }
    return new Inserts(millis, failed);
  }

  private static long number(ServerProcess server, String query) throws IOException {
    return Long.parseLong(server.text(query).strip());
  }
}
