package io.coppice.bench;

import io.coppice.base.check.Check;
import io.coppice.base.time.TimeSource;
import io.coppice.coordination.Ensemble;
import io.coppice.coordination.Op;
import io.coppice.coordination.zookeeper.EmbeddedZooKeeper;
import io.coppice.coordination.zookeeper.ZooKeeperEnsemble;
import io.coppice.coordination.zookeeper.ZooKeeperSettings;
import io.coppice.fixtures.peer.ClickHousePeer;
import io.coppice.fixtures.peer.FreePorts;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/**
 * Replicated tables beside two servers 18.16.1, in turns on one ZooKeeper: small inserts while the
 * second replica follows, and a replica that catches up. All four are processes, asked over HTTP.
 * That server never waits for the disk, so Coppice does only with {@code --durable}.
 *
 * <pre>
 * bench/run Replicas [--inserts N] [--parts N] [--warmup N] [--rounds N] [--durable] [--no-server]
 * </pre>
 */
public final class Replicas {
  private static final int ROWS = 100;
  private static final int MANY_THREADS = 16;

  /**
   * What is run.
   *
   * @param warmup rounds of the engines before anything counts, for the JIT
   */
  record Options(int inserts, int parts, int warmup, int rounds, boolean durable, boolean server) {
    static Options of(String... arguments) {
      int inserts = 1500;
      int parts = 2000;
      int warmup = 4;
      int rounds = 3;
      boolean durable = false;
      boolean server = true;
      for (Iterator<String> words = List.of(arguments).iterator(); words.hasNext(); ) {
        String word = words.next();
        switch (word) {
          case "--inserts" -> inserts = Integer.parseInt(words.next());
          case "--parts" -> parts = Integer.parseInt(words.next());
          case "--warmup" -> warmup = Integer.parseInt(words.next());
          case "--rounds" -> rounds = Integer.parseInt(words.next());
          case "--durable" -> durable = true;
          case "--no-server" -> server = false;
          default -> throw new IllegalArgumentException("unknown option " + word);
        }
      }
      return new Options(inserts, parts, warmup, rounds, durable, server);
    }
  }

  private final Options options;
  private final PrintStream out;
  private final Path directory = BenchData.directory().resolve("replicas");
  private final Figures figures = new Figures();
  private int tables;
  private Ensemble keeper;

  Replicas(Options options, PrintStream out) {
    this.options = options;
    this.out = out;
  }

  /** Runs, and prints the medians of the rounds. */
  public static void main(String[] arguments) throws Exception {
    System.setProperty("http.maxConnections", Integer.toString(MANY_THREADS));
    new Replicas(Options.of(arguments), System.out).run();
  }

  void run() throws Exception {
    BenchData.deleteRecursively(directory);
    if (options.server()) {
      try (ClickHousePeer peer = ClickHousePeer.up(directory, 2, "--log-level", "warning")) {
        run(
            ZooKeeperSettings.of("127.0.0.1:" + peer.zooKeeperPort()),
            List.of(new ReplicaPair.Servers(peer, directory)));
      }
    } else {
      try (EmbeddedZooKeeper zookeeper = EmbeddedZooKeeper.start(directory.resolve("zk"))) {
        run(zookeeper.settings(), List.of());
      }
    }
    BenchData.deleteRecursively(directory);
  }

  private void run(ZooKeeperSettings zookeeper, List<ReplicaPair> others) throws Exception {
    try (Ensemble ensemble = ZooKeeperEnsemble.of(zookeeper);
        ServerProcess r1 = start("r1", zookeeper);
        ServerProcess r2 = start("r2", zookeeper)) {
      keeper = ensemble;
      List<ReplicaPair> pairs = new ArrayList<>(others);
      pairs.add(0, new ReplicaPair.Coppice(List.of(r1, r2)));
      for (int round = 1; round <= options.warmup(); round++) {
        round("warm-up " + round, pairs.get(0));
      }
      figures.clear();
      for (int round = 1; round <= options.rounds(); round++) {
        for (ReplicaPair pair : pairs) {
          round("round " + round, pair);
        }
      }
    }
    figures.print(out);
  }

  private void round(String name, ReplicaPair pair) throws Exception {
    Duration before = pair.cpu();
    inserts(pair, 1);
    inserts(pair, MANY_THREADS);
    catchUp(pair);
    out.printf(
        Locale.ROOT,
        "%s, %s: %d s of CPU%n",
        name,
        pair.getClass().getSimpleName(),
        pair.cpu().minus(before).toSeconds());
  }

  private ServerProcess start(String name, ZooKeeperSettings zookeeper) throws Exception {
    String yaml =
        """
        zookeeper: {hosts: '%s'}
        macros: {replica: %s}
        interserver_http_host: 127.0.0.1
        interserver_http_port: %s
        durability: %s
        """
            .formatted(
                zookeeper.hosts(), name, FreePorts.next(), options.durable() ? "durable" : "fast");
    Path config = Files.writeString(directory.resolve(name + ".yaml"), yaml);
    return new ServerProcess(directory.resolve(name), Optional.of(config));
  }

  /** The number of ZooKeeper's last transaction. Refused ones count too. */
  private long transactionCount() {
    keeper.session().multi(List.of(Op.set("/bench", "")));
    return keeper.session().get("/bench").orElseThrow().modifiedZxid();
  }

  /** A new table on both replicas, in which no insert is delayed and no replica is given up. */
  private String create(ReplicaPair pair, String moreSettings) throws IOException {
    String table = "t" + tables++;
    for (int replica = 1; replica <= 2; replica++) {
      pair.run(
          replica,
          """
       CREATE TABLE %s (d Date, id UInt64, s String, v Int32)
       ENGINE = ReplicatedMergeTree('/bench/%s', '{replica}') PARTITION BY toYYYYMM(d) ORDER BY id
       SETTINGS parts_to_delay_insert = 100000, parts_to_throw_insert = 100000,
         max_replicated_logs_to_keep = 100000%s"""
              .formatted(table, table, moreSettings));
    }
    return table;
  }

  private void inserts(ReplicaPair pair, int threads) throws Exception {
    String table = create(pair, "");
    String name = threads == 1 ? "1 thread: " : threads + " threads: ";
    List<Callable<Long>> inserts = statements(pair, table, options.inserts());
    Span span = new Span(pair, name, inserts.size());
    long[] nanos = send(inserts, threads);
    span.rate("inserts/s");
    figures.note(pair, name + "p50, ms", nanos[nanos.length / 2] / 1e6);
    figures.note(pair, name + "p99, ms", nanos[(int) (nanos.length * 0.99)] / 1e6);
    awaitRows(pair, table, inserts.size());
    span.rate("until both have them, inserts/s");
    span.cpu();
    drop(pair, table, inserts.size());
  }

  /** Without merges, so that every part must be fetched. */
  private void catchUp(ReplicaPair pair) throws Exception {
    String table = create(pair, ", max_replicated_merges_in_queue = 0");
    pair.run(2, "DETACH TABLE " + table);
    send(statements(pair, table, options.parts()), 1); // several at once would share parts
    Span span = new Span(pair, "catch-up: ", options.parts());
    pair.run(2, "ATTACH TABLE " + table);
    awaitRows(pair, table, options.parts());
    span.rate("parts/s");
    span.cpu();
    long parts =
        pair.number(2, "SELECT count() FROM system.parts WHERE active AND table = '" + table + "'");
    Check.invariant(parts == options.parts(), "%d parts were fetched", parts);
    drop(pair, table, options.parts());
  }

  /** Asks for rows, as SYSTEM SYNC REPLICA of the server would wait for merges too. */
  private static void awaitRows(ReplicaPair pair, String table, int inserts) throws IOException {
    long deadline = System.nanoTime() + Duration.ofMinutes(10).toNanos();
    while (pair.number(
                2, "SELECT inserts_in_queue FROM system.replicas WHERE table = '" + table + "'")
            > 0
        || pair.number(2, "SELECT count() FROM " + table) < (long) inserts * ROWS) {
      Check.invariant(System.nanoTime() < deadline, "replica 2 of %s does not catch up", table);
      TimeSource.system().pause(Duration.ofMillis(100));
    }
  }

  private static void drop(ReplicaPair pair, String table, int inserts) throws IOException {
    for (int replica = 2; replica >= 1; replica--) {
      long rows = pair.number(replica, "SELECT count() FROM " + table);
      Check.invariant(rows == (long) inserts * ROWS, "%d rows after %d inserts", rows, inserts);
      pair.run(replica, "DROP TABLE " + table);
    }
  }

  private static List<Callable<Long>> statements(ReplicaPair pair, String table, int count) {
    List<Callable<Long>> inserts = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      StringBuilder text = new StringBuilder("INSERT INTO " + table + " FORMAT TabSeparated\n");
      for (long id = (long) i * ROWS; id < (i + 1L) * ROWS; id++) {
        text.append("2018-01-15\t" + id + "\tevent " + id % 977 + "\t" + id % 31 + "\n");
      }
      String sql = text.toString();
      inserts.add(
          () -> {
            long start = System.nanoTime();
            pair.run(1, sql);
            return System.nanoTime() - start;
          });
    }
    return inserts;
  }

  /** How long each took, in nanoseconds, sorted. */
  public static long[] send(List<Callable<Long>> inserts, int threads) throws Exception {
    ExecutorService clients = Executors.newFixedThreadPool(threads);
    try {
      long[] nanos = new long[inserts.size()];
      List<Future<Long>> done = clients.invokeAll(inserts);
      for (int i = 0; i < nanos.length; i++) {
        nanos[i] = done.get(i).get();
      }
      Arrays.sort(nanos);
      return nanos;
    } finally {
      clients.shutdown();
    }
  }

  /** Clock and processors since it was made, for so many parts. */
  private final class Span {
    private final ReplicaPair pair;
    private final String name;
    private final int count;
    private final Duration replicasCpu;
    private final Duration keeperCpu = keeperCpu();
    private final long transactions = transactionCount();
    private final long startNanos = System.nanoTime();

    Span(ReplicaPair pair, String name, int count) {
      this.pair = pair;
      this.name = name;
      this.count = count;
      this.replicasCpu = pair.cpu();
    }

    void rate(String what) {
      figures.note(pair, name + what, count * 1e9 / (System.nanoTime() - startNanos));
    }

    void cpu() {
      figures.note(
          pair,
          name + "write transactions each",
          (transactionCount() - transactions - 1.0) / count);
      figures.note(
          pair,
          name + "CPU of the replicas, ms each",
          pair.cpu().minus(replicasCpu).toNanos() / 1e6 / count);
      figures.note(
          pair,
          name + "CPU of ZooKeeper, ms each",
          keeperCpu().minus(keeperCpu).toNanos() / 1e6 / count);
    }
  }

  private Duration keeperCpu() {
    return options.server() ? ReplicaPair.cpuOf(directory.resolve("zk")) : Duration.ZERO;
  }
}
