package io.coppice.bench.embedding;

import io.coppice.base.disk.LocalDisk;
import io.coppice.bench.BenchOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The small durable writes of an application, through the drivers of Coppice and DuckDB, in turns.
 * It prints the median of each job's later rounds. A round gives the mean time of an operation.
 */
public final class SmallWrites {
  private static final int THREADS = 4;

  private final List<Database> databases;
  private final int rounds;
  private final long roundNanos;
  private final ExecutorService threads;
  private final AtomicLong conflicts = new AtomicLong();

  private SmallWrites(
      List<Database> databases, Map<String, String> options, ExecutorService threads) {
    this.databases = databases;
    this.rounds = Integer.parseInt(options.get("--rounds"));
    this.roundNanos = Long.parseLong(options.get("--millis")) * 1_000_000;
    this.threads = threads;
  }

  public static void main(String[] arguments) throws Exception {
    Map<String, String> options =
        BenchOptions.of(
            arguments,
            Map.of("--rows", "2000000", "--rounds", "7", "--millis", "500", "--jobs", ".*"));
    Path root = Files.createDirectories(Path.of(System.getProperty("coppice.bench.dir", "target")));
    Path directory = Files.createTempDirectory(root, "writes");
    int rows = Integer.parseInt(options.get("--rows"));
    ExecutorService threads = Executors.newFixedThreadPool(THREADS);
    try (Database coppice = Database.coppice(directory.resolve("coppice"), rows);
        Database duckDb = Database.duckDb(directory.resolve("duckdb"), rows)) {
      new SmallWrites(List.of(coppice, duckDb), options, threads).run(options.get("--jobs"));
    } finally {
      threads.shutdownNow();
      new LocalDisk(root).deleteRecursively(directory.getFileName().toString());
    }
  }

  private void run(String jobs) throws Exception {
    for (Database database : databases) {
      database.load();
    }
    System.out.println("| ms | Coppice | DuckDB | ratio |\n|---|---|---|---|");
    List<Double> ratios = new ArrayList<>();
    for (WriteJob job : WriteJob.values()) {
      if (job.title.matches(jobs)) {
        ratios.add(measure(job));
      }
    }
    System.out.printf(
        Locale.ROOT,
        "geometric mean %.2f, least %.2f%n",
        Math.exp(ratios.stream().mapToDouble(Math::log).average().orElse(0)),
        ratios.stream().mapToDouble(ratio -> ratio).min().orElse(0));
    printSpace();
  }

  private void printSpace() throws IOException, SQLException {
    Database coppice = databases.get(0);
    long[] bytes = {coppice.sizeBytes(), databases.get(1).sizeBytes()};
    System.out.printf(
        Locale.ROOT,
        "space: Coppice %d MB, DuckDB %d MB; Coppice's tables take %d MB when they are merged%n",
        bytes[0] >> 20,
        bytes[1] >> 20,
        coppice.mergedBytes() >> 20);
  }

  private double measure(WriteJob job) throws Exception {
    double[][] millis = new double[databases.size()][rounds];
    long[] conflictCounts = new long[databases.size()];
    for (int round = 0; round < rounds; round++) {
      for (int i = 0; i < databases.size(); i++) {
        millis[i][round] = round(job, databases.get(i));
        conflictCounts[i] += conflicts.getAndSet(0);
      }
    }
    double ours = laterMedian(millis[0]);
    double theirs = laterMedian(millis[1]);
    System.out.printf(
        Locale.ROOT,
        "| %s | %.2f | %.2f | %.2f |%s%n",
        job.title,
        ours,
        theirs,
        theirs / ours,
        job.isConcurrent() ? " conflicts " + Arrays.toString(conflictCounts) : "");
    return theirs / ours;
  }

  private double round(WriteJob job, Database database)
      throws ExecutionException, InterruptedException {
    List<Future<Double>> clients = new ArrayList<>();
    for (int i = 0; i < (job.isConcurrent() ? THREADS : 1); i++) {
      clients.add(threads.submit(() -> repeat(job, database)));
    }
    double sum = 0;
    for (Future<Double> client : clients) {
      sum += client.get();
    }
    return sum / clients.size();
  }

  private double repeat(WriteJob job, Database database) throws SQLException {
    try (Database.Client client = database.client()) {
      long end = System.nanoTime() + roundNanos;
      long spent = 0;
      long count = 0;
      do {
        job.prepare(client);
        long begun = System.nanoTime();
        job.run(client);
        spent += System.nanoTime() - begun;
        count++;
      } while (System.nanoTime() - end < 0);
      conflicts.addAndGet(client.conflicts());
      return spent / 1e6 / count;
    }
  }

  private static double laterMedian(double[] millis) {
    double[] later = Arrays.stream(millis, millis.length / 3, millis.length).sorted().toArray();
    return later[later.length / 2];
  }
}
