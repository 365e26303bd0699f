package io.coppice.bench.size;

import io.coppice.base.check.Check;
import io.coppice.bench.BenchData;
import io.coppice.bench.BenchOptions;
import io.coppice.bench.ServerProcess;
import io.coppice.fixtures.peer.ChdbPeer;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * One table with a part in each of very many partitions, in a server of its own. Every answer is
 * checked. Coppice and chDB both run a smaller size first, unless that is 0.
 *
 * <pre>
 * bench/run ManyParts [--parts 100000] [--peer-parts 2000] [--idle 10]
 * </pre>
 *
 * <p>Neither engine syncs its parts. A figure is the elapsed time, and the process's CPU time in
 * brackets. A query runs five times, and the figure is the mean of the last four.
 */
public final class ManyParts {
  private static final int ROWS_PER_PART = 10;
  private static final int PARTS_PER_INSERT = 100;
  private static final int RUNS = 4;
  private static final int IDLE_PERIODS = 8;

  private final PrintStream out;
  private final Map<String, String> options;
  private final Path root = BenchData.directory().resolve("many-parts");

  private record Running(Sql sql, ProcessHandle process, AutoCloseable owner) implements Sql {
    double cpuMillis() {
      return Stream.concat(Stream.of(process), process.descendants())
          .flatMap(one -> one.info().totalCpuDuration().stream())
          .mapToLong(Duration::toMillis)
          .sum();
    }

    @Override
    public String text(String statement) throws IOException {
      return sql.text(statement);
    }
  }

  /** Takes the options of the class's comment. */
  public ManyParts(PrintStream out, String... arguments) {
    this.out = out;
    this.options =
        BenchOptions.of(
            arguments, Map.of("--parts", "100000", "--peer-parts", "2000", "--idle", "10"));
  }

  /** The program; see the class. */
  public static void main(String[] arguments) throws Exception {
    new ManyParts(System.out, arguments).run();
  }

  /** Measures, and prints a table for each engine and size. */
  public void run() throws Exception {
    long peerParts = Long.parseLong(options.get("--peer-parts"));
    if (peerParts > 0) {
      run(true, peerParts);
      run(false, peerParts);
    }
    long parts = Long.parseLong(options.get("--parts"));
    if (parts != peerParts) {
      run(false, parts);
    }
  }

  private void run(boolean chdb, long parts) throws Exception {
    Check.argument(parts >= 10, "%d parts, expected at least 10", parts);
    BenchData.deleteRecursively(root);
    Files.createDirectories(root);
    out.printf("%n| %s, %s parts | |%n|---|---|%n", chdb ? "chDB" : "Coppice", parts);
    Running loading = start(chdb);
    try (AutoCloseable owner = loading.owner()) {
      load(loading, parts);
    }
    long begun = System.nanoTime();
    Running engine = start(chdb);
    try (AutoCloseable owner = engine.owner()) {
      engine.expect("SELECT count() FROM t", parts * ROWS_PER_PART);
      printTimes("start", (System.nanoTime() - begun) / 1e6, engine.cpuMillis());
      idle(engine);
      out.printf(
          Locale.ROOT,
          "| resident memory | %.0f MB |%n",
          ResidentMemory.megabytes(engine.process()));
      if (!chdb) {
        out.printf("| live heap | %s MB |%n", LiveHeap.bytes(engine.process().pid()) / 1_000_000);
      }
      statements(engine, parts);
    }
    BenchData.deleteRecursively(root);
  }

  private Running start(boolean chdb) throws IOException, InterruptedException {
    if (chdb) {
      ChdbPeer peer = ChdbPeer.start(root.resolve("data")).withTimeout(Duration.ofHours(1));
      return new Running(peer::text, peer.handle(), peer);
    }
    Path config = Files.writeString(root.resolve("config.yaml"), "durability: fast\n");
    ServerProcess server = new ServerProcess(root.resolve("data"), Optional.of(config));
    return new Running(server::text, server.handle(), server);
  }

  private void load(Running engine, long parts) throws IOException {
    engine.expect(
        "CREATE TABLE t (p UInt32, k UInt64, v UInt64) ENGINE = MergeTree PARTITION BY p ORDER BY k SETTINGS max_parts_in_total = "
            + 2 * parts,
        "");
    List<String> inserts = new ArrayList<>();
    for (long first = 0; first < parts; first += PARTS_PER_INSERT) {
      inserts.add(insert(first, Math.min(PARTS_PER_INSERT, parts - first)));
    }
    time(engine, "load, each part", inserts, "", parts);
  }

  private static String insert(long firstPart, long parts) {
    return String.format(
        Locale.ROOT,
        "INSERT INTO t SELECT intDiv(number, %d), number, 1 FROM numbers(%d, %d)",
        ROWS_PER_PART,
        firstPart * ROWS_PER_PART,
        parts * ROWS_PER_PART);
  }

  /** A server warms up after its start, so this takes the quietest of several periods. */
  private void idle(Running engine) throws InterruptedException {
    long millis = 1000 * Long.parseLong(options.get("--idle"));
    double least = Double.POSITIVE_INFINITY;
    for (int period = 0; period < IDLE_PERIODS; period++) {
      double before = engine.cpuMillis();
      Thread.sleep(millis);
      least = Math.min(least, engine.cpuMillis() - before);
    }
    if (millis > 0) {
      out.printf(Locale.ROOT, "| idle | %.1f %% of a core |%n", 100 * least / millis);
    }
  }

  private void statements(Running engine, long parts) throws IOException {
    query(engine, "point query", "SELECT k FROM t WHERE p = 7 AND k = 73", 73);
    query(engine, "full query", "SELECT sum(v) FROM t", parts * ROWS_PER_PART);
    query(
        engine,
        "system.parts",
        "SELECT sum(rows) FROM system.parts WHERE active AND table = 't'",
        parts * ROWS_PER_PART);
    engine.expect(insert(parts, 1), "");
    time(
        engine,
        "insert",
        LongStream.rangeClosed(1, RUNS).mapToObj(i -> insert(parts + i, 1)).toList(),
        "",
        RUNS);
    time(engine, "ADD COLUMN", List.of("ALTER TABLE t ADD COLUMN c UInt8 DEFAULT 2"), "", 1);
    time(engine, "DELETE in one partition", List.of("DELETE FROM t WHERE p = 7"), "", 1);
    time(
        engine,
        "UPDATE of all rows, each part",
        List.of("ALTER TABLE t UPDATE v = v + c WHERE 1 SETTINGS mutations_sync = 1"),
        "",
        parts + RUNS + 1);
    engine.expect("SELECT sum(v) FROM t", 3 * (parts + RUNS) * ROWS_PER_PART);
    time(engine, "TRUNCATE", List.of("TRUNCATE TABLE t"), "", 1);
    engine.expect("SELECT count() FROM t", 0);
  }

  private void query(Running engine, String name, String sql, long answer) throws IOException {
    time(engine, name + ", first run", List.of(sql), answer, 1);
    time(engine, name, Collections.nCopies(RUNS, sql), answer, RUNS);
  }

  private void time(Running engine, String name, List<String> statements, Object answer, long units)
      throws IOException {
    double cpu = engine.cpuMillis();
    long begun = System.nanoTime();
    for (String statement : statements) {
      engine.expect(statement, answer);
    }
    printTimes(name, (System.nanoTime() - begun) / 1e6 / units, (engine.cpuMillis() - cpu) / units);
  }

  private void printTimes(String name, double millis, double cpuMillis) {
    out.printf(Locale.ROOT, "| %s | %.1f ms (%.1f) |%n", name, millis, cpuMillis);
  }
}
