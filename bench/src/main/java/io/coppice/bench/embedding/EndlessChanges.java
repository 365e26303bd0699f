package io.coppice.bench.embedding;

import io.coppice.base.disk.LocalDisk;
import io.coppice.bench.BenchOptions;
import io.coppice.bench.soak.Gauges;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryType;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * Changes random keys of a large table for some minutes, first in Coppice and then in DuckDB. It
 * plots latency, space and heap, and compares a scan before and after.
 */
public final class EndlessChanges {
  private static final int SAMPLES = 60;
  private static final int SCANS = 7;

  /** Of ten changes, eight are updates. */
  private static final List<WriteJob> MIX = mix();

  private final Gauges gauges = new Gauges();
  private final Duration duration;

  private EndlessChanges(Duration duration) {
    this.duration = duration;
  }

  private static List<WriteJob> mix() {
    List<WriteJob> jobs = new ArrayList<>(Collections.nCopies(8, WriteJob.UPDATE));
    jobs.addAll(List.of(WriteJob.DELETE, WriteJob.INSERT_RANDOM));
    return List.copyOf(jobs);
  }

  public static void main(String[] arguments) throws Exception {
    Map<String, String> options =
        BenchOptions.of(
            arguments,
            Map.of(
                "--rows", "100000000",
                "--seconds", "600",
                "--peer", "true",
                "--picture", "endless-changes.svg"));
    Path root = Files.createDirectories(Path.of(System.getProperty("coppice.bench.dir", "target")));
    Path directory = Files.createTempDirectory(root, "changes");
    long rows = Long.parseLong(options.get("--rows"));
    EndlessChanges changes =
        new EndlessChanges(Duration.ofSeconds(Long.parseLong(options.get("--seconds"))));
    try {
      try (Database coppice = Database.coppice(directory.resolve("coppice"), rows)) {
        changes.run("Coppice", coppice);
        System.out.printf(Locale.ROOT, "Coppice: %d MB when merged%n", coppice.mergedBytes() >> 20);
      }
      if (Boolean.parseBoolean(options.get("--peer"))) {
        try (Database duckDb = Database.duckDb(directory.resolve("duckdb"), rows)) {
          changes.run("DuckDB", duckDb);
        }
      }
    } finally {
      new LocalDisk(root).deleteRecursively(directory.getFileName().toString());
    }
    changes.gauges.print(System.out);
    Path picture = root.resolve(options.get("--picture"));
    Files.writeString(picture, changes.gauges.picture());
    System.out.println("picture: " + picture);
  }

  private void run(String name, Database database) throws SQLException {
    database.loadStock();
    try (Database.Client client = database.client()) {
      double before = scanMillis(client);
      long begun = System.nanoTime();
      long count = 0;
      for (int sample = 1; sample <= SAMPLES; sample++) {
        long[] nanos = change(client, begun + duration.toNanos() / SAMPLES * sample);
        count += nanos.length;
        double minute = (System.nanoTime() - begun) / 60e9;
        gauges.note("median change, µs", name, minute, nanos[nanos.length / 2] / 1e3);
        gauges.note("99th percentile, µs", name, minute, nanos[nanos.length * 99 / 100] / 1e3);
        gauges.note("slowest change, ms", name, minute, nanos[nanos.length - 1] / 1e6);
        gauges.note("space, MB", name, minute, database.sizeBytes() / 1e6);
        if (client.isCoppice()) {
          gauges.note("heap after collections, MB", name, minute, heapBytes() / 1e6);
        }
      }
      System.out.printf(
          Locale.ROOT,
          "%s: %d changes; a scan takes %.0f ms before them and %.0f ms after%n",
          name,
          count,
          before,
          scanMillis(client));
    }
  }

  /** Changes rows until a time, and returns the sorted latencies. */
  private static long[] change(Database.Client client, long endNanos) throws SQLException {
    List<Long> nanos = new ArrayList<>();
    do {
      long begun = System.nanoTime();
      MIX.get(nanos.size() % MIX.size()).run(client);
      nanos.add(System.nanoTime() - begun);
    } while (System.nanoTime() - endNanos < 0);
    return nanos.stream().mapToLong(Long::longValue).sorted().toArray();
  }

  private static double scanMillis(Database.Client client) throws SQLException {
    double[] millis = new double[SCANS];
    for (int i = 0; i < SCANS; i++) {
      long begun = System.nanoTime();
      client.query("SELECT sum(amount), count(*) FROM stock WHERE amount > 10");
      millis[i] = (System.nanoTime() - begun) / 1e6;
    }
    Arrays.sort(millis);
    return millis[SCANS / 2];
  }

  /** The old generation counts as it is, because G1 seldom collects it. */
  private static long heapBytes() {
    long bytes = 0;
    for (MemoryPoolMXBean pool : ManagementFactory.getMemoryPoolMXBeans()) {
      if (pool.getType() == MemoryType.HEAP && !pool.getName().contains("Eden")) {
        bytes += pool.getUsage().getUsed();
      }
    }
    return bytes;
  }
}
