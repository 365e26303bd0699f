package io.coppice.bench;

import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.Table;
import io.coppice.fixtures.ArrowBatches;
import io.coppice.fixtures.Lineitem;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.LongStream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.util.VectorAppender;

/**
 * How long does an insert of few rows take, and how many parts are there, when one follows the
 * other for minutes and merges go on beside them?
 *
 * <pre>
 * bench/run SmallInserts [--seconds 120] [--rows 100] [--inserters 1] [--durability DURABLE]
 * </pre>
 *
 * <p>For each durability it prints a line every tenth of the time, and then how long inserts took.
 */
public final class SmallInserts {
  private static final int STEPS = 10;
  private static final int COUNT_PARTS_EVERY = 16;

  private final int seconds;
  private final int rows;
  private final int inserters;
  private final PrintStream out;

  SmallInserts(int seconds, int rows, int inserters, PrintStream out) {
    this.inserters = inserters;
    this.seconds = seconds;
    this.rows = rows;
    this.out = out;
  }

  /** Inserts and measures; see the class. */
  public static void main(String[] arguments) throws IOException {
    int seconds = 120;
    int rows = 100;
    int inserters = 1;
    List<Durability> durabilities = List.of(Durability.values());
    for (int i = 0; i < arguments.length; i += 2) {
      switch (arguments[i]) {
        case "--seconds" -> seconds = Integer.parseInt(arguments[i + 1]);
        case "--rows" -> rows = Integer.parseInt(arguments[i + 1]);
        case "--inserters" -> inserters = Integer.parseInt(arguments[i + 1]);
        case "--durability" -> durabilities = List.of(Durability.valueOf(arguments[i + 1]));
        default -> throw new IllegalArgumentException("unknown option " + arguments[i]);
      }
    }
    SmallInserts inserts = new SmallInserts(seconds, rows, inserters, System.out);
    for (Durability durability : durabilities) {
      inserts.run(durability);
    }
  }

  void run(Durability durability) throws IOException {
    Path directory = BenchData.directory().resolve("small-inserts");
    BenchData.deleteRecursively(directory);
    long[] nanos;
    AtomicInteger count = new AtomicInteger();
    AtomicInteger most = new AtomicInteger();
    ExecutorService threads = Executors.newFixedThreadPool(inserters);
    try (BufferAllocator allocator = new RootAllocator();
        Engine engine = Engine.open(EngineConfig.at(directory).withDurability(durability));
        ArrowBatches batches = Lineitem.open(100, BenchData.MONEY, allocator, rows)) {
      Table table = engine.createTable(BenchData.createSql("lineitem"));
      long start = System.nanoTime();
      long end = start + seconds * 1_000_000_000L;
      List<CompletableFuture<long[]>> all = new ArrayList<>();
      for (int i = 0; i < inserters; i++) {
        all.add(
            CompletableFuture.supplyAsync(
                () -> insertUntil(end, table, batches, allocator, count, most), threads));
      }
      long cpuBefore = cpuNanos();
      for (int step = 1, before = 0; step <= STEPS; step++) {
        long until = start + (end - start) * step / STEPS;
        while (System.nanoTime() < until) {
          LockSupport.parkNanos(until - System.nanoTime());
        }
        int done = count.get();
        long cpu = cpuNanos();
        out.printf(
            Locale.ROOT,
            "%s %5.1f s: %d inserts, %.0f per second, %.2f ms of CPU each, %d parts%n",
            durability,
            (until - start) / 1e9,
            done,
            (done - before) * (double) STEPS / seconds,
            (cpu - cpuBefore) / 1e6 / Math.max(1, done - before),
            table.parts().size());
        before = done;
        cpuBefore = cpu;
      }
      nanos = all.stream().flatMapToLong(one -> Arrays.stream(one.join())).sorted().toArray();
    } finally {
      threads.shutdown();
    }
    out.printf(
        Locale.ROOT,
        "%s: %d inserts of %d rows by %d threads in %d s; at most %d parts; median %.2f ms, p99"
            + " %.2f ms, p99.9 %.2f ms, longest %.2f ms%n",
        durability,
        nanos.length,
        rows,
        inserters,
        seconds,
        most.get(),
        millis(nanos, 0.5),
        millis(nanos, 0.99),
        millis(nanos, 0.999),
        millis(nanos, 1));
    BenchData.deleteRecursively(directory);
  }

  /** The time of each insert. */
  private static long[] insertUntil(
      long end,
      Table table,
      ArrowBatches batches,
      BufferAllocator allocator,
      AtomicInteger count,
      AtomicInteger most) {
    LongStream.Builder nanos = LongStream.builder();
    while (System.nanoTime() < end) {
      List<FieldVector> vectors = new ArrayList<>();
      synchronized (batches) {
        if (!batches.next()) {
          break;
        }
        for (FieldVector vector : batches.batch().getFieldVectors()) {
          FieldVector copy = vector.getField().createVector(allocator);
          copy.setInitialCapacity(vector.getValueCount());
          copy.allocateNew();
          vector.accept(new VectorAppender(copy), null);
          vectors.add(copy);
        }
      }
      try (VectorSchemaRoot batch = new VectorSchemaRoot(vectors)) {
        long before = System.nanoTime();
        table.insert(batch);
        nanos.add(System.nanoTime() - before);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      if (count.incrementAndGet() % COUNT_PARTS_EVERY == 0) {
        most.accumulateAndGet(table.parts().size(), Math::max);
      }
    }
    return nanos.build().toArray();
  }

  private static long cpuNanos() {
    return ProcessHandle.current().info().totalCpuDuration().orElseThrow().toNanos();
  }

  private static double millis(long[] sorted, double share) {
    int count = sorted.length;
    return count == 0 ? 0 : sorted[(int) Math.min(count - 1L, (long) (count * share))] / 1e6;
  }
}
