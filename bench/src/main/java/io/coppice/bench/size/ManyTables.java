package io.coppice.bench.size;

import io.coppice.base.check.Check;
import io.coppice.base.time.TimeSource;
import io.coppice.bench.BenchData;
import io.coppice.bench.BenchOptions;
import io.coppice.bench.Replicas;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Thousands of replicated tables on one server, and one table with many partitions. Coppice and
 * ClickHouse 18.16.1 run one after the other, each with a new keeper. Requests are the packets that
 * the keeper has received, pings included.
 *
 * <pre>
 * bench/run ManyTables [--tables N] [--partitions N] [--idle SECONDS] [--only coppice|server]
 * </pre>
 */
public final class ManyTables {
  private static final int CLIENTS = 4;
  private static final int MAX_SAMPLES = 21;

  private final PrintStream out;
  private final int tables;
  private final int partitions;
  private final Duration idle;
  private final String only;
  private LoneKeeper keeper;
  private ReplicaServer server;

  private interface Work {
    void run() throws Exception;
  }

  public ManyTables(PrintStream out, String... arguments) {
    Map<String, String> options =
        BenchOptions.of(
            arguments,
            Map.of("--tables", "5000", "--partitions", "1000", "--idle", "60", "--only", ""));
    this.out = out;
    tables = Integer.parseInt(options.get("--tables"));
    partitions = Integer.parseInt(options.get("--partitions"));
    idle = Duration.ofSeconds(Long.parseLong(options.get("--idle")));
    only = options.get("--only");
    Check.argument(List.of("", "coppice", "server").contains(only), "--only %s", only);
  }

  public static void main(String[] arguments) throws Exception {
    new ManyTables(System.out, arguments).run();
  }

  /** Prints a table of figures for each server. */
  public void run() throws Exception {
    Path directory = BenchData.directory().resolve("many-tables");
    for (String kind : only.isEmpty() ? List.of("coppice", "server") : List.of(only)) {
      boolean ours = kind.equals("coppice");
      BenchData.deleteRecursively(directory);
      out.printf("%n| %s tables | %s |%n| --- | --- |%n", tables, ours ? "Coppice" : "18.16.1");
      try (LoneKeeper newKeeper = new LoneKeeper(directory.resolve("keeper"));
          ReplicaServer newServer =
              ours
                  ? new ReplicaServer.Coppice(directory.resolve(kind), newKeeper)
                  : new ReplicaServer.ClickHouse(directory.resolve(kind), newKeeper)) {
        keeper = newKeeper;
        server = newServer;
        manyPartitions();
        fill();
        rest();
        statements();
        recover();
        restart();
      }
    }
    BenchData.deleteRecursively(directory);
  }

  private static String create(String table, String path, String replica) {
    return "CREATE TABLE %s (p UInt32, x UInt64) ENGINE = ReplicatedMergeTree('/bench/%s', '%s') PARTITION BY p ORDER BY x"
        .formatted(table, path, replica);
  }

  /** It comes first, so that no other table's requests are counted. */
  private void manyPartitions() throws Exception {
    server.text(create("days", "days", "r1"));
    measure(
        "insert into a new partition",
        partitions,
        () -> send(partitions, 1, p -> "INSERT INTO days VALUES (%s, 1), (%s, 2)".formatted(p, p)));
    measure(
        "delete one row among " + partitions + " partitions",
        1,
        () -> mutate("DELETE WHERE p = 0 AND x = 1"));
    server.expect("SELECT count() FROM days", 2L * partitions - 1);
    int merges = Math.min(MAX_SAMPLES, partitions);
    measure(
        "insert",
        merges,
        () -> send(merges, 1, p -> "INSERT INTO days VALUES (%s, 3)".formatted(p)));
    measure(
        "merge by OPTIMIZE",
        merges,
        () -> send(merges, 1, p -> "OPTIMIZE TABLE days PARTITION %s FINAL".formatted(p)));
    measure(
        "part of a new replica",
        partitions,
        () -> {
          server.text(create("copy", "days", "r2"));
          await(
              "SELECT count() = %s FROM system.parts WHERE active AND table = 'copy'"
                  .formatted(partitions));
        });
    server.expect("SELECT sum(x) FROM copy", 3L * partitions - 1 + 3L * merges);
    server.text("DROP TABLE copy");
    measure("partition of TRUNCATE", partitions, () -> server.text("TRUNCATE TABLE days"));
    server.expect("SELECT count() FROM days", 0);
    server.text("DROP TABLE days");
  }

  private void mutate(String command) throws IOException {
    server.text("ALTER TABLE days " + command);
    await("SELECT count() > 0 AND min(is_done) FROM system.mutations WHERE table = 'days'");
  }

  private void fill() throws Exception {
    footprint("no tables");
    long watches = keeper.figure("watch_count");
    measure("create", tables, () -> send(tables, CLIENTS, i -> create("t" + i, "t" + i, "r1")));
    measure(
        "first insert",
        tables,
        () -> send(tables, CLIENTS, i -> "INSERT INTO t%s VALUES (0, %s)".formatted(i, i)));
    note("watches for each table", (keeper.figure("watch_count") - watches) / (double) tables);
  }

  private void rest() throws IOException {
    // The cleanup that follows the inserts is not idle time.
    TimeSource.system().pause(idle);
    Duration cpu = cpu();
    long requests = requests();
    long start = System.nanoTime();
    TimeSource.system().pause(idle);
    double nanos = (double) (System.nanoTime() - start);
    note("idle: % of a core", 100 * cpu().minus(cpu).toNanos() / nanos);
    note("idle: requests/s", (requests() - requests) * 1e9 / nanos);
    footprint("idle");
  }

  private void statements() throws Exception {
    latency("CREATE", i -> create("more" + i, "more" + i, "r1"));
    latency("INSERT", i -> "INSERT INTO more%s VALUES (0, 0)".formatted(i));
    latency("ALTER", i -> "ALTER TABLE more%s ADD COLUMN y Int8".formatted(i));
    latency("DROP", i -> "DROP TABLE more" + i);
  }

  private void recover() throws Exception {
    keeper.kill();
    await("SELECT max(is_readonly OR is_session_expired) FROM system.replicas");
    Duration cpu = cpu();
    keeper.start();
    untilWritable("recovery after the keeper's kill", System.nanoTime(), cpu, 0);
  }

  private void restart() throws Exception {
    long start = System.nanoTime();
    long requests = requests();
    server.stop();
    note("stop: s", (System.nanoTime() - start) / 1e9);
    note("stop: requests each", (requests() - requests) / (double) tables);
    start = System.nanoTime();
    requests = requests();
    server.start();
    untilWritable("start until writable", start, Duration.ZERO, requests);
    for (int i = 0; i < tables; i++) {
      server.expect("SELECT sum(x + 1) FROM t" + i, i + 1L);
    }
    server.text("INSERT INTO t0 VALUES (0, 1)");
    server.expect("SELECT count() FROM t0", 2);
  }

  private void untilWritable(String name, long startNanos, Duration cpu, long requests)
      throws IOException {
    await(
        "SELECT count() = %s FROM system.replicas WHERE NOT (is_readonly OR is_session_expired)"
            .formatted(tables));
    note(name, tables, startNanos, cpu, requests);
  }

  private void measure(String name, int count, Work work) throws Exception {
    long znodes = keeper.figure("znode_count");
    long requests = requests();
    Duration cpu = cpu();
    long start = System.nanoTime();
    work.run();
    note(name, count, start, cpu, requests);
    note(name + ": new znodes each", (keeper.figure("znode_count") - znodes) / (double) count);
  }

  private void note(String name, int count, long startNanos, Duration cpu, long requests)
      throws IOException {
    note(name + ": s for " + count, (System.nanoTime() - startNanos) / 1e9);
    note(name + ": CPU, ms each", cpu().minus(cpu).toNanos() / 1e6 / count);
    note(name + ": requests each", (requests() - requests) / (double) count);
  }

  private void note(String name, double value) {
    out.printf(Locale.ROOT, "| %s | %.1f |%n", name, value);
  }

  private void latency(String name, IntFunction<String> statement) throws Exception {
    long[] nanos = send(Math.min(MAX_SAMPLES, tables), 1, statement);
    note(name + ": median, ms", nanos[nanos.length / 2] / 1e6);
    note(name + ": longest, ms", nanos[nanos.length - 1] / 1e6);
  }

  private long[] send(int count, int threads, IntFunction<String> statement) throws Exception {
    return Replicas.send(
        IntStream.range(0, count)
            .<Callable<Long>>mapToObj(
                i ->
                    () -> {
                      long start = System.nanoTime();
                      server.text(statement.apply(i));
                      return System.nanoTime() - start;
                    })
            .toList(),
        threads);
  }

  /** Asks ever more seldom, so that asking costs little. */
  private void await(String query) throws IOException {
    long start = System.nanoTime();
    while (!server.text(query).strip().equals("1")) {
      Duration waited = Duration.ofNanos(System.nanoTime() - start);
      Check.invariant(waited.toMinutes() < 30, "never true: %s", query);
      TimeSource.system().pause(waited.dividedBy(10).plusMillis(20));
    }
  }

  private long requests() {
    return keeper.figure("packets_received");
  }

  private Duration cpu() throws IOException {
    return ProcessHandle.of(server.pid())
        .flatMap(one -> one.info().totalCpuDuration())
        .orElseThrow();
  }

  /** Only Linux tells of threads, descriptors and resident memory. */
  private void footprint(String when) throws IOException {
    Path process = Path.of("/proc", Long.toString(server.pid()));
    if (Files.isDirectory(process)) {
      try (Stream<Path> threads = Files.list(process.resolve("task"));
          Stream<Path> descriptors = Files.list(process.resolve("fd"))) {
        note(when + ": threads", (double) threads.count());
        note(when + ": descriptors", (double) descriptors.count());
      }
      note(
          when + ": resident, MB",
          ResidentMemory.megabytes(ProcessHandle.of(server.pid()).orElseThrow()));
    }
    if (server instanceof ReplicaServer.Coppice) {
      note(when + ": live heap, MB", LiveHeap.bytes(server.pid()) / 1e6);
      note(when + ": the keeper's live heap, MB", LiveHeap.bytes(keeper.pid()) / 1e6);
    }
  }
}
