package io.coppice.bench;

import io.coppice.base.check.Check;
import io.coppice.base.time.TimeSource;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.distributed.cluster.Cluster.Replica;
import io.coppice.distributed.cluster.Cluster.Shard;
import io.coppice.fixtures.peer.ClickHousePeer;
import io.coppice.parts.nativeformat.NativeReader;
import io.coppice.query.Session;
import io.coppice.server.CoppiceServer;
import io.coppice.server.ServerConfig;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.lang.management.ManagementFactory;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.Stream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * Inserts through a Distributed table into two shards: three Coppice servers beside three of
 * 18.16.1, asked in turns by the same client over HTTP. That server never syncs, so these do not
 * either. The backlog is measured for Coppice alone.
 *
 * <pre>
 * bench/run Sharding [--inserts N] [--files N] [--scale S] [--backlog N] [--warmup N] [--rounds N]
 *                    [--no-server] [--only-batching]
 * </pre>
 */
public final class Sharding {
  private static final int ROWS = 10;
  private static final String SMALL =
      "CREATE TABLE %s (k UInt64, s String) ENGINE = MergeTree ORDER BY k"
          + " SETTINGS parts_to_delay_insert = 100000, parts_to_throw_insert = 100000";

  /** The first of the cluster's three shards is the initiator, which gets no rows. */
  private static final String TO_SHARD_2 =
      "CREATE TABLE d (k UInt64, s String) ENGINE = Distributed(shards, default, t, 1 + 0 * k)";

  /**
   * What is run.
   *
   * @param inserts whose time to the shard is measured
   * @param files that are drained
   * @param scale of lineitem; 1 is 6 million rows
   * @param backlog files, compared with a tenth of them
   * @param warmup rounds of Coppice before anything counts, for the JIT
   * @param onlyBatching whether only the drain beside a batching 18.16.1 is measured
   */
  record Options(
      int inserts,
      int files,
      double scale,
      int backlog,
      int warmup,
      int rounds,
      boolean server,
      boolean onlyBatching) {
    static Options of(String... arguments) {
      int inserts = 200;
      int files = 10_000;
      double scale = 1;
      int backlog = 100_000;
      int warmup = 1;
      int rounds = 3;
      boolean server = true;
      boolean onlyBatching = false;
      for (Iterator<String> words = List.of(arguments).iterator(); words.hasNext(); ) {
        String word = words.next();
        switch (word) {
          case "--inserts" -> inserts = Integer.parseInt(words.next());
          case "--files" -> files = Integer.parseInt(words.next());
          case "--scale" -> scale = Double.parseDouble(words.next());
          case "--backlog" -> backlog = Integer.parseInt(words.next());
          case "--warmup" -> warmup = Integer.parseInt(words.next());
          case "--rounds" -> rounds = Integer.parseInt(words.next());
          case "--no-server" -> server = false;
          case "--only-batching" -> onlyBatching = true;
          default -> throw new IllegalArgumentException("unknown option " + word);
        }
      }
      return new Options(inserts, files, scale, backlog, warmup, rounds, server, onlyBatching);
    }
  }

  /** Three servers, by their HTTP ports. */
  private record Trio(int front, int second, int third) {
    static Trio of(ClickHousePeer peer) {
      return new Trio(peer.httpPort(1), peer.httpPort(2), peer.httpPort(3));
    }
  }

  private final Options options;
  private final PrintStream out;
  private final Figures figures = new Figures();
  private final Path directory = BenchData.directory().resolve("sharding");

  Sharding(Options options, PrintStream out) {
    this.options = options;
    this.out = out;
  }

  /** Runs, and prints the medians of the rounds. */
  public static void main(String[] arguments) throws Exception {
    // Sends fail on purpose while files are being queued.
    Logger log = Logger.getLogger("io.coppice.distributed");
    log.setLevel(Level.SEVERE);
    new Sharding(Options.of(arguments), System.out).run();
    log.setLevel(null);
  }

  void run() throws Exception {
    BenchData.deleteRecursively(directory);
    Path lineitem;
    try (BufferAllocator allocator = new RootAllocator()) {
      lineitem = BenchData.nativeFile(options.scale(), allocator);
    }
    try (CoppiceServer second = start("second");
        CoppiceServer third = start("third");
        CoppiceServer front =
            start("front", Shard.of(Replica.thisEngine()), shard(second), shard(third))) {
      Trio ours = new Trio(port(front), port(second), port(third));
      for (int round = 0; round < options.warmup(); round++) {
        if (options.onlyBatching()) {
          drain(ours, "warm-up");
        } else {
          round(ours, lineitem);
        }
      }
      figures.clear();
      if (options.onlyBatching()) {
        besideBatchingServers(ours);
        figures.print(out);
        return;
      }
      if (options.server()) {
        besideServers(ours, lineitem);
      } else {
        for (int round = 0; round < options.rounds(); round++) {
          round(ours, lineitem);
        }
      }
      figures.print(out);
      double tenth = backlog(front, ours, options.backlog() / 10);
      out.printf(
          Locale.ROOT,
          "ten times the files took %.1f times as long%n",
          backlog(front, ours, options.backlog()) / tenth);
    }
    BenchData.deleteRecursively(directory);
  }

  private void besideServers(Trio ours, Path lineitem) throws IOException {
    try (ClickHousePeer peer = servers("single", "0")) {
      for (int round = 0; round < options.rounds(); round++) {
        round(ours, lineitem);
        round(Trio.of(peer), lineitem);
      }
    }
    besideBatchingServers(ours);
  }

  private void besideBatchingServers(Trio ours) throws IOException {
    try (ClickHousePeer peer = servers("batching", "1")) {
      for (int round = 0; round < options.rounds(); round++) {
        for (Trio trio : List.of(ours, Trio.of(peer))) {
          drain(trio, "draining, 18.16.1 with batching on: files/s");
        }
      }
    }
  }

  private ClickHousePeer servers(String name, String batching) {
    return ClickHousePeer.up(
        directory.resolve(name),
        3,
        "--zk",
        "none",
        "--log-level",
        "warning",
        "--profile",
        "distributed_directory_monitor_batch_inserts=" + batching);
  }

  private CoppiceServer start(String name, Shard... shards) {
    return new CoppiceServer(
        ServerConfig.NONE
            .with("path", directory.resolve(name))
            .with("http_port", 0)
            .with("tcp_port", 0)
            .with("durability", "fast"),
        config -> shards.length == 0 ? config : config.withClusters(Cluster.of("shards", shards)));
  }

  private static Shard shard(CoppiceServer server) {
    return Shard.of(Replica.at("127.0.0.1", server.nativeAddresses().get(0).getPort()))
        .withInternalReplication(true);
  }

  private static int port(CoppiceServer server) {
    return server.addresses().get(0).getPort();
  }

  private void round(Trio trio, Path lineitem) throws IOException {
    latency(trio);
    drain(trio, "draining small files: files/s");
    load(trio, lineitem);
  }

  private static String insert(long number) {
    StringBuilder text = new StringBuilder("INSERT INTO d VALUES");
    for (long key = number * ROWS; key < (number + 1) * ROWS; key++) {
      text.append(key % ROWS == 0 ? " " : ", ")
          .append("(%s, 'event %s')".formatted(key, key % 977));
    }
    return text.toString();
  }

  private static void send(int port, String statement) throws IOException {
    try (InputStream answer = Serving.post(port, "", statement.getBytes(StandardCharsets.UTF_8))) {
      answer.readAllBytes();
    }
  }

  private static void awaitRows(long rows, Duration pause, int... ports) throws IOException {
    long deadline = System.nanoTime() + Duration.ofMinutes(20).toNanos();
    while (true) {
      long found = 0;
      for (int port : ports) {
        found += Serving.number(port, "SELECT count() FROM t");
      }
      Check.invariant(found <= rows, "%d rows arrived, expected %d", found, rows);
      if (found == rows) {
        return;
      }
      Check.invariant(System.nanoTime() < deadline, "only %d of %d rows arrived", found, rows);
      TimeSource.system().pause(pause);
    }
  }

  private static void dropTables(Trio trio) throws IOException {
    send(trio.front(), "DROP TABLE d");
    for (int port : List.of(trio.front(), trio.second(), trio.third())) {
      send(port, "DROP TABLE IF EXISTS t");
    }
  }

  /** From the start of the INSERT until a query on the shard counts its rows. */
  private void latency(Trio trio) throws IOException {
    send(trio.second(), SMALL.formatted("t"));
    send(trio.front(), TO_SHARD_2);
    SplittableRandom random = new SplittableRandom(1);
    long[] nanos = new long[options.inserts()];
    for (int i = 0; i < nanos.length; i++) {
      TimeSource.system().pause(Duration.ofMillis(random.nextInt(100))); // any phase of its sleep
      long start = System.nanoTime();
      send(trio.front(), insert(i));
      awaitRows((i + 1L) * ROWS, Duration.ofNanos(500_000), trio.second());
      nanos[i] = System.nanoTime() - start;
    }
    Arrays.sort(nanos);
    figures.note(trio, "insert to visible on the shard: p50, ms", nanos[nanos.length / 2] / 1e6);
    figures.note(
        trio, "insert to visible on the shard: p99, ms", nanos[(int) (nanos.length * 0.99)] / 1e6);
    dropTables(trio);
  }

  /** Files pile up while the shard has no table; ATTACH starts a sender without back-off. */
  private void drain(Trio trio, String name) throws IOException {
    send(trio.front(), TO_SHARD_2);
    for (int i = 0; i < options.files(); i++) {
      send(trio.front(), insert(i));
    }
    figures.note(trio, name, options.files() / secondsToDrain(trio, options.files()));
  }

  private static double secondsToDrain(Trio trio, int files) throws IOException {
    send(trio.front(), "DETACH TABLE d");
    send(trio.second(), SMALL.formatted("t"));
    long start = System.nanoTime();
    send(trio.front(), "ATTACH TABLE d");
    awaitRows((long) files * ROWS, Duration.ofMillis(20), trio.second());
    double seconds = (System.nanoTime() - start) / 1e9;
    dropTables(trio);
    return seconds;
  }

  /** From the start of one INSERT of Native data until the shards have all rows. */
  private void load(Trio trio, Path lineitem) throws IOException {
    for (int port : List.of(trio.front(), trio.second(), trio.third())) {
      send(port, BenchData.createSql("t"));
      send(port, "SYSTEM STOP MERGES t");
    }
    send(
        trio.front(),
        "CREATE TABLE d AS t ENGINE = Distributed(shards, default, t, 1 + intHash64(l_orderkey) % 2)");
    long rows = lineitemRows(lineitem);
    long start = System.nanoTime();
    upload(trio.front(), lineitem);
    awaitRows(rows, Duration.ofMillis(50), trio.second(), trio.third());
    figures.note(
        trio,
        "lineitem through two shards: thousand rows/s",
        rows * 1e6 / (System.nanoTime() - start));
    dropTables(trio);
  }

  private static void upload(int port, Path file) throws IOException {
    HttpURLConnection http =
        (HttpURLConnection)
            URI.create("http://127.0.0.1:" + port + "/?query=INSERT+INTO+d+FORMAT+Native")
                .toURL()
                .openConnection();
    http.setDoOutput(true);
    http.setRequestProperty("Content-Type", "application/octet-stream");
    http.setFixedLengthStreamingMode(Files.size(file));
    try (InputStream in = Files.newInputStream(file);
        OutputStream body = http.getOutputStream()) {
      byte[] buffer = new byte[1 << 20];
      for (int read = in.read(buffer); read >= 0; read = in.read(buffer)) {
        body.write(buffer, 0, read);
      }
    }
    Check.invariant(http.getResponseCode() == HttpURLConnection.HTTP_OK, "the INSERT has failed");
    http.getInputStream().close();
  }

  private static long lineitemRows(Path file) throws IOException {
    long rows = 0;
    try (BufferAllocator allocator = new RootAllocator();
        FileChannel channel = FileChannel.open(file);
        NativeReader reader = new NativeReader(channel, file.toString(), allocator)) {
      for (Optional<VectorSchemaRoot> next = reader.next();
          next.isPresent();
          next = reader.next()) {
        try (VectorSchemaRoot block = next.get()) {
          rows += block.getRowCount();
        }
      }
    }
    return rows;
  }

  /** Returns the seconds from ATTACH until the shard has all rows. */
  private double backlog(CoppiceServer front, Trio trio, int files) throws IOException {
    Session session = new Session(front.engine());
    session.execute(TO_SHARD_2).close();
    long before = heapBytes();
    for (int i = 0; i < files; i++) {
      session.execute(insert(i)).close();
    }
    long held = heapBytes() - before;
    writeBack();
    readBack(directory.resolve("front"));
    double seconds = secondsToDrain(trio, files);
    out.printf(
        Locale.ROOT,
        "backlog of %d files: %.1f MB of heap, drained in %.2f s%n",
        files,
        held / 1e6,
        seconds);
    return seconds;
  }

  /**
   * A long backlog reaches the disk while it grows. So must a short one, or its files cost less.
   */
  private static void writeBack() throws IOException {
    int status = new ProcessBuilder("sync").start().onExit().join().exitValue();
    Check.invariant(status == 0, "sync ended with status %d", status);
  }

  /**
   * The first files of a long backlog may have left the file cache. Those of a short one have not.
   */
  private static void readBack(Path root) throws IOException {
    try (Stream<Path> all = Files.walk(root)) {
      for (Path file : all.filter(path -> path.toString().endsWith(".bin")).toList()) {
        Files.readAllBytes(file);
      }
    }
  }

  private static long heapBytes() {
    System.gc();
    return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
  }
}
