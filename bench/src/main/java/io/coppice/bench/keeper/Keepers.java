package io.coppice.bench.keeper;

import io.coppice.base.disk.LocalDisk;
import io.coppice.bench.Figures;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * Three keepers beside three ZooKeeper servers, each in its own process, with fsync on and each
 * side's defaults. The sides take turns, so a disturbance hits both.
 *
 * <pre>
 * bench/run Keepers [--rounds 5] [--seconds 2] [--warmup 20] [--znodes 1000000]
 * </pre>
 *
 * <p>{@code --znodes 0} measures only the cost of the digest.
 */
public final class Keepers {
  private static final int KEYS = 1000;
  private static final int VALUE_BYTES = 200;
  private static final int WINDOW = 64;
  private static final int CREATES_AT_ONCE = 200;

  /** Enough for each side to take a snapshot at its default distance of 100,000. */
  private static final int WRITES_FOR_A_SNAPSHOT = 120_000;

  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final Figures figures = new Figures("ZooKeeper 3.10.0");
  private final Figures digest = new Figures("Coppice without the digest");
  private final Random random = new Random(1);
  private final List<byte[]> sets =
      IntStream.range(0, KEYS)
          .mapToObj(i -> KeeperLoad.set("/key" + i, bytes(VALUE_BYTES)))
          .toList();
  private final List<byte[]> gets =
      IntStream.range(0, KEYS).mapToObj(i -> KeeperLoad.get("/key" + i)).toList();

  private Keepers() {}

  public static void main(String[] arguments) throws Exception {
    Map<String, Integer> options =
        new HashMap<>(Map.of("--rounds", 5, "--seconds", 2, "--warmup", 20, "--znodes", 1_000_000));
    for (int i = 0; i < arguments.length; i += 2) {
      if (i + 1 == arguments.length
          || options.replace(arguments[i], Integer.valueOf(arguments[i + 1])) == null) {
        throw new IllegalArgumentException("the options and their defaults are " + options);
      }
    }
    Path parent =
        Files.createDirectories(Path.of(System.getProperty("coppice.bench.dir", "bench-data")));
    Path directory = Files.createTempDirectory(parent, "keepers").toAbsolutePath();
    Keepers bench = new Keepers();
    try {
      if (options.get("--znodes") > 0) {
        bench.run(directory.resolve("peer"), options);
      }
      bench.digestCost(directory.resolve("digest"), options);
    } finally {
      bench.threads.shutdownNow();
      new LocalDisk(parent).deleteRecursively(directory.getFileName().toString());
    }
  }

  private byte[] bytes(int count) {
    byte[] bytes = new byte[count];
    random.nextBytes(bytes);
    return bytes;
  }

  private KeeperProcesses start(KeeperProcesses.Kind kind, Path directory, int warmupSeconds)
      throws Exception {
    KeeperProcesses side = new KeeperProcesses(kind, directory);
    try {
      try (KeeperLoad client = new KeeperLoad(side.ports.get(side.find("leader")))) {
        client.run(
            KeeperLoad.CREATE,
            WINDOW,
            i -> i < KEYS ? KeeperLoad.create("/key" + i, bytes(VALUE_BYTES)) : null);
      }
      throughput(side, KeeperLoad.SET_DATA, sets, warmupSeconds);
      return side;
    } catch (Exception e) {
      side.close();
      throw e;
    }
  }

  private void run(Path directory, Map<String, Integer> options) throws Exception {
    int warmup = options.get("--warmup");
    double seconds = options.get("--seconds");
    try (KeeperProcesses keeper = start(KeeperProcesses.Kind.KEEPER, directory, warmup);
        KeeperProcesses zookeeper = start(KeeperProcesses.Kind.ZOOKEEPER, directory, warmup)) {
      for (KeeperProcesses side : List.of(keeper, zookeeper)) {
        throughput(side, KeeperLoad.GET_DATA, gets, warmup / 3.0);
        latencies(side, "follower", during(warmup / 5.0));
      }
      for (int round = 0; round < options.get("--rounds"); round++) {
        for (KeeperProcesses side : List.of(keeper, zookeeper)) {
          figures.note(side.kind, "writes/s", throughput(side, KeeperLoad.SET_DATA, sets, seconds));
          figures.note(
              side.kind, "reads/s", throughput(side, KeeperLoad.GET_DATA, gets, seconds / 2));
          for (String mode : List.of("leader", "follower")) {
            List<Long> nanos = latencies(side, mode, during(seconds / 2));
            figures.note(
                side.kind,
                "write latency of one client of the " + mode + ", microseconds",
                nanos.get(nanos.size() / 2) / 1e3);
          }
        }
      }
      for (KeeperProcesses side : List.of(keeper, zookeeper)) {
        large(side, options.get("--znodes"));
      }
    }
    figures.print(System.out);
  }

  /** Two new ensembles that differ only in the digest get the same load, in short turns. */
  private void digestCost(Path directory, Map<String, Integer> options) throws Exception {
    int warmup = options.get("--warmup");
    int turns = 8 * options.get("--rounds");
    try (KeeperProcesses keeper = start(KeeperProcesses.Kind.KEEPER, directory, warmup);
        KeeperProcesses plain =
            start(KeeperProcesses.Kind.KEEPER_WITHOUT_DIGEST, directory, warmup)) {
      for (int turn = -turns / 2; turn < turns; turn++) {
        if (turn == 0) {
          digest.clear();
        }
        for (KeeperProcesses side : List.of(keeper, plain)) {
          digest.note(
              side.kind,
              "writes/s",
              throughput(side, KeeperLoad.SET_DATA, sets, options.get("--seconds") / 4.0));
        }
      }
    }
    digest.print(System.out);
  }

  private static BooleanSupplier during(double seconds) {
    long until = System.nanoTime() + (long) (seconds * 1e9);
    return () -> System.nanoTime() < until;
  }

  /** One connection to each server, each with {@link #WINDOW} requests outstanding. */
  private List<Future<Long>> load(KeeperProcesses side, int opCode, IntFunction<byte[]> bodies) {
    return side.ports.stream()
        .map(
            port ->
                threads.submit(
                    () -> {
                      try (KeeperLoad client = new KeeperLoad(port)) {
                        return client.run(opCode, WINDOW, bodies);
                      }
                    }))
        .toList();
  }

  private static long sum(List<Future<Long>> counts) throws Exception {
    long sum = 0;
    for (Future<Long> count : counts) {
      sum += count.get();
    }
    return sum;
  }

  private double throughput(KeeperProcesses side, int opCode, List<byte[]> bodies, double seconds)
      throws Exception {
    long start = System.nanoTime();
    BooleanSupplier running = during(seconds);
    return sum(load(side, opCode, i -> running.getAsBoolean() ? bodies.get(i % KEYS) : null))
        * 1e9
        / (System.nanoTime() - start);
  }

  /** The sorted times of one client's writes, one after the other. */
  private List<Long> latencies(KeeperProcesses side, String mode, BooleanSupplier running)
      throws IOException {
    List<Long> nanos = new ArrayList<>();
    try (KeeperLoad client = new KeeperLoad(side.ports.get(side.find(mode)))) {
      do {
        long start = System.nanoTime();
        client.run(KeeperLoad.SET_DATA, 1, i -> i == 0 ? sets.get(nanos.size() % KEYS) : null);
        nanos.add(System.nanoTime() - start);
      } while (running.getAsBoolean());
    }
    Collections.sort(nanos);
    return nanos;
  }

  /** Znodes like those of ClickHouse's parts: 1,000 in a directory, with 100 bytes each. */
  private void large(KeeperProcesses side, int znodes) throws Exception {
    int follower = side.find("follower");
    long before = side.heapBytes(follower);
    try (KeeperLoad client = new KeeperLoad(side.ports.get(follower))) {
      client.run(
          KeeperLoad.CREATE,
          WINDOW,
          i -> i * 1000L < znodes ? KeeperLoad.create("/table" + i, new byte[0]) : null);
      client.run(
          KeeperLoad.MULTI,
          4,
          batch ->
              (long) batch * CREATES_AT_ONCE >= znodes
                  ? null
                  : KeeperLoad.createAll(
                      IntStream.range(batch * CREATES_AT_ONCE, (batch + 1) * CREATES_AT_ONCE)
                          .mapToObj(
                              i ->
                                  KeeperLoad.create(
                                      "/table" + i / 1000 + "/202601_" + i + "_" + i + "_0",
                                      bytes(100)))
                          .toList()));
    }
    figures.note(
        side.kind,
        "heap per znode of " + znodes + ", bytes",
        (side.heapBytes(follower) - before) / (double) znodes);

    List<Future<Long>> writers =
        load(
            side,
            KeeperLoad.SET_DATA,
            i -> i < WRITES_FOR_A_SNAPSHOT / 3 ? sets.get(i % KEYS) : null);
    List<Long> nanos =
        new ArrayList<>(
            latencies(side, "leader", () -> !writers.stream().allMatch(Future::isDone)));
    sum(writers);
    nanos.addAll(latencies(side, "leader", during(5)));
    figures.note(
        side.kind, "longest write while a snapshot is taken, ms", Collections.max(nanos) / 1e6);
  }
}
