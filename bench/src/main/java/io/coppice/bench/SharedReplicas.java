package io.coppice.bench;

import io.coppice.backup.store.S3Endpoint;
import io.coppice.backup.store.S3Provider;
import io.coppice.backup.store.S3Retries;
import io.coppice.base.check.Check;
import io.coppice.base.error.Closing;
import io.coppice.base.object.ObjectStore;
import io.coppice.base.time.TimeSource;
import io.coppice.coordination.Ensemble;
import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.ReplicationConfig;
import io.coppice.engine.storage.DiskConfig;
import io.coppice.engine.storage.StorageConfig;
import io.coppice.fixtures.peer.MinioPeer;
import io.coppice.fixtures.peer.S3FaultProxy;
import io.coppice.keeper.Keeper;
import io.coppice.query.Session;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Replicas that share a table in MinIO, with a delay before each request: the bytes that they
 * store, and how soon a new one answers. Options: {@code --parts}, {@code --rounds}, {@code
 * --latency} in milliseconds, and {@code --only bytes|compact|wide}.
 */
public final class SharedReplicas {
  private static final String COLUMNS =
      "k UInt64, a UInt64, b UInt32, c UInt16, d Date, e Float64, s String, t LowCardinality(String)";
  private static final String ROWS =
      "INSERT INTO t SELECT number, cityHash64(number), intHash32(number), number %% 999, number %% 9000, number / 7, hex(cityHash64(number, 1)), toString(number %% 20) FROM numbers(%s, %s)";
  private static final String QUICK_CLEANUP =
      "old_parts_lifetime = 1, cleanup_delay_period = 1, max_cleanup_delay_period = 1, cleanup_delay_period_random_add = 0";
  private static final int INSERTS = 30;
  private static final int ROWS_OF_INSERT = 50_000;
  private static final int ROWS_OF_PART = 2000;
  private static final int PARTS_OF_INSERT = 100;

  private final Path directory;
  private final MinioPeer minio;
  private final S3FaultProxy proxy;
  private final Keeper keeper;
  private final Duration latency;

  private SharedReplicas(
      Path directory, MinioPeer minio, S3FaultProxy proxy, Keeper keeper, Duration latency) {
    this.directory = directory;
    this.minio = minio;
    this.proxy = proxy;
    this.keeper = keeper;
    this.latency = latency;
  }

  public static void main(String[] arguments) throws IOException {
    Map<String, String> options =
        BenchOptions.of(
            arguments, Map.of("--parts", "1000", "--rounds", "3", "--latency", "20", "--only", ""));
    Path directory = BenchData.directory().resolve("shared-replicas").toAbsolutePath();
    BenchData.deleteRecursively(directory);
    Files.createDirectories(directory);
    try (MinioPeer minio = MinioPeer.start(directory);
        S3FaultProxy proxy = minio.proxy();
        Keeper keeper = Keeper.start(directory.resolve("keeper"))) {
      SharedReplicas bench =
          new SharedReplicas(
              directory,
              minio,
              proxy,
              keeper,
              Duration.ofMillis(Long.parseLong(options.get("--latency"))));
      if ("bytes".startsWith(options.get("--only"))) {
        long one = bench.stored("one", 1, true);
        System.out.printf(
            Locale.ROOT,
            "three against one: shared %.3f, not shared %.3f%n",
            (double) bench.stored("three", 3, true) / one,
            (double) bench.stored("copies", 3, false) / one);
      }
      for (String form : List.of("compact", "wide")) {
        if (form.startsWith(options.get("--only"))) {
          bench.join(
              form,
              Integer.parseInt(options.get("--parts")),
              Integer.parseInt(options.get("--rounds")));
        }
      }
    } finally {
      BenchData.deleteRecursively(directory);
    }
  }

  private static S3Endpoint endpoint(String url) {
    return new S3Endpoint(url, MinioPeer.KEY, MinioPeer.SECRET, "");
  }

  /** An engine with its own session, directory and prefix. */
  private final class Node implements AutoCloseable {
    private final Ensemble zookeeper = keeper.connect();
    private final Engine engine;
    private final Session session;

    Node(String table, int number) {
      this(table, number, Durability.DURABLE);
    }

    Node(String table, int number, Durability durability) {
      String name = table + "/r" + number;
      engine =
          Engine.open(
              EngineConfig.at(directory.resolve(name))
                  .withDurability(durability)
                  .withReplication(
                      ReplicationConfig.of(zookeeper).withMacro("replica", "r" + number))
                  .withStorage(
                      StorageConfig.NONE.withDisk(
                          DiskConfig.s3("s3", endpoint(proxy.url(name + "/"))))));
      engine.columnCache().setLimitBytes(0); // scans are to read the bucket
      session = new Session(engine);
    }

    void run(String statement) throws IOException {
      session.execute(statement).close();
    }

    long number(String query) throws IOException {
      return session.query(Long.class, query).get(0);
    }

    @Override
    public void close() throws IOException {
      Closing.all(engine, zookeeper);
    }
  }

  private static String create(String table, String partition, String settings) {
    return "CREATE TABLE t (%s) ENGINE = ReplicatedMergeTree('/%s', '{replica}') PARTITION BY %s ORDER BY k SETTINGS disk = 's3', %s"
        .formatted(COLUMNS, table, partition, settings);
  }

  private long bytesBelow(String prefix) throws IOException {
    AtomicLong bytes = new AtomicLong();
    try (ObjectStore store =
        S3Provider.load("the benchmark").objects(endpoint(minio.url("")), S3Retries.OF_DISKS)) {
      store.list(prefix, object -> bytes.addAndGet(object.sizeBytes()));
    }
    return bytes.get();
  }

  /** The replicas take turns to insert. Returns the bytes once merges and cleanups have ended. */
  private long stored(String table, int replicas, boolean shared) throws IOException {
    proxy.latency(latency);
    long puts = proxy.requests("PUT");
    List<Node> nodes = new ArrayList<>();
    try {
      while (nodes.size() < replicas) {
        nodes.add(new Node(table, nodes.size()));
        nodes
            .get(nodes.size() - 1)
            .run(create(table, "tuple()", QUICK_CLEANUP + (shared ? ", shared_storage = 1" : "")));
      }
      for (int i = 0; i < INSERTS; i++) {
        nodes.get(i % replicas).run(ROWS.formatted(i * ROWS_OF_INSERT, ROWS_OF_INSERT));
      }
      nodes.get(0).run("SYSTEM SYNC REPLICA t");
      nodes.get(0).run("OPTIMIZE TABLE t FINAL SETTINGS alter_sync = 2");
      long bytes = -1;
      for (long before = 0; bytes != before; ) {
        before = bytes;
        TimeSource.system().pause(Duration.ofSeconds(4));
        bytes = bytesBelow(table + "/");
      }
      System.out.printf(
          Locale.ROOT,
          "%d replicas, %s: %,d bytes after %d uploads%n",
          replicas,
          shared ? "shared" : "not shared",
          bytes,
          proxy.requests("PUT") - puts);
      return bytes;
    } finally {
      Closing.all(nodes);
    }
  }

  /**
   * Each part is a partition, so none is merged. The first replica is stopped before the rounds.
   */
  private void join(String form, int parts, int rounds) throws IOException {
    String create =
        create(
            form,
            "intDiv(k, " + ROWS_OF_PART + ")",
            "shared_storage = 1" + (form.equals("wide") ? ", min_bytes_for_wide_part = 0" : ""));
    long rows = (long) parts * ROWS_OF_PART;
    proxy.latency(Duration.ZERO);
    try (Node first = new Node(form, 0, Durability.FAST)) {
      first.run(create);
      for (long at = 0; at < rows; at += PARTS_OF_INSERT * ROWS_OF_PART) {
        first.run(ROWS.formatted(at, Math.min(rows - at, PARTS_OF_INSERT * ROWS_OF_PART)));
      }
    }
    proxy.latency(latency);
    for (int round = 1; round <= 2 * rounds; round++) {
      Durability durability = Durability.values()[(round - 1) % 2];
      try (Node node = new Node(form, round, durability)) {
        long began = System.nanoTime();
        long read =
            node.number("SELECT count(a) FROM sharedTable('/%s') WHERE a != 0".formatted(form));
        double withoutReplica = secondsSince(began);
        long requests = proxy.requests();
        Duration cpu = cpuTime();
        began = System.nanoTime();
        node.run(create);
        node.run("SYSTEM SYNC REPLICA t");
        Check.invariant(node.number("SELECT count() FROM t") == rows, "rows are missing");
        double counted = secondsSince(began);
        cpu = cpuTime().minus(cpu);
        requests = proxy.requests() - requests;
        Check.invariant(
            node.number("SELECT count(a) FROM t WHERE a != 0") == read, "the rows differ");
        System.out.printf(
            Locale.ROOT,
            "%d %s parts, %s: a new replica has all rows after %.2f s, %d requests and %d ms of CPU, and has scanned a column after %.2f s; that scan without a replica takes %.2f s%n",
            parts,
            form,
            durability,
            counted,
            requests,
            cpu.toMillis(),
            secondsSince(began),
            withoutReplica);
      }
    }
  }

  /** Of the replica, the keeper and the proxy. */
  private static Duration cpuTime() {
    return ProcessHandle.current().info().totalCpuDuration().orElseThrow();
  }

  private static double secondsSince(long nanos) {
    return (System.nanoTime() - nanos) / 1e9;
  }
}
