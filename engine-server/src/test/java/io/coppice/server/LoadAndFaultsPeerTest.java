package io.coppice.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.EngineException;
import io.coppice.base.seed.Seeds;
import io.coppice.base.time.TimeSource;
import io.coppice.server.Shard.Node;
import io.coppice.server.Shard.Ours;
import io.coppice.server.TroubledServer.Trouble;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * 100 inserters and 30 readers on two Coppice replicas beside an 18.16.1, while one thing after the
 * other goes wrong. A fault lasts for a number of answers. One round, or as many as {@code
 * -Dcoppice.minutes} of load take.
 */
@Tag("peer")
class LoadAndFaultsPeerTest {
  private static final long SEED = Seeds.seed();
  private static final int INSERTERS = 100;
  private static final int READERS = 30;
  private static final int ROWS = 10;

  @TempDir Path directory;
  private final AtomicLong batches = new AtomicLong();
  private final AtomicLong acknowledged = new AtomicLong();
  private final AtomicLong reads = new AtomicLong();
  private final AtomicLong attempts = new AtomicLong();
  private final Map<String, Long> failures = new ConcurrentSkipListMap<>();
  private final List<Ours> ours = new ArrayList<>();
  private volatile boolean loading;

  @Test
  void noAcknowledgedRowIsLostOrDoubledAndNothingLeaks() throws Exception {
    ExecutorService clients = Executors.newFixedThreadPool(INSERTERS + READERS);
    try (Shard shard = new Shard(directory)) {
      String create =
          "CREATE TABLE t (batch UInt32, n UInt8) ENGINE = ReplicatedMergeTree('/t', '{replica}') ORDER BY batch SETTINGS replicated_deduplication_window = 10000, old_parts_lifetime = 1";
      // Killed between forgetting old parts and deleting them, 18.16 finds too many to start.
      shard.server.sql(
          create + ", replicated_can_become_leader = 0, replicated_max_ratio_of_wrong_parts = 1");
      ours.addAll(List.of(shard.add("a"), shard.add("b")));
      ours.forEach(node -> node.sql(create));
      long loadedNanos = 0;
      for (int round = 0; round == 0 || loadedNanos < Shard.LONG_RUN.toNanos(); round++) {
        long begun = System.nanoTime();
        loading = true;
        List<Future<?>> running = new ArrayList<>();
        for (int i = 0; i < INSERTERS + READERS; i++) {
          Random random = new Random(SEED + 1000L * round + i);
          Runnable work = i < INSERTERS ? () -> insert(random) : () -> read(random);
          running.add(
              clients.submit(
                  () -> {
                    while (loading) {
                      work.run();
                    }
                  }));
        }
        faults(shard, ours.get(round % 2));
        loading = false;
        loadedNanos += System.nanoTime() - begun;
        for (Future<?> client : running) {
          client.get();
        }
        List.of(shard.server, ours.get(0), ours.get(1)).forEach(this::hasEachRowOnce);
        ours.forEach(LoadAndFaultsPeerTest::holdsNothing);
        System.out.printf(
            "after %s s of load: %s inserts, %s reads; tried again after %s%n",
            loadedNanos / 1_000_000_000, acknowledged, reads, failures);
      }
      assertThat(failures).containsKey("no connection").doesNotContainKey("LOGICAL_ERROR");
      assertThat(
              shard
                  .ourLog()
                  .lines()
                  .filter(line -> line.matches(".*(SEVERE|came out other|leaked).*")))
          .isEmpty();
    } finally {
      loading = false;
      clients.shutdownNow();
    }
  }

  private void faults(Shard shard, Ours victim) throws IOException, InterruptedException {
    await(acknowledged);

    for (Node node : List.of(shard.server, ours.get(0), ours.get(1))) {
      node.kill();
      await(attempts);
      node.start();
      await(acknowledged);
    }
    for (Trouble trouble : List.of(Trouble.FULL, Trouble.SLOW)) { // which makes it a slow peer too
      victim.trouble(trouble);
      await(attempts);
      victim.trouble(Trouble.NONE);
      await(acknowledged);
    }
    victim.cutConnections();
    await(acknowledged);
    for (Trouble trouble :
        Shard.LONG_RUN.isZero() ? List.of(Trouble.NONE) : List.of(Trouble.values())) {
      victim.trouble(trouble);
      await(attempts);
      System.out.printf(
          "%s has stopped by itself in %s ms; trouble: %s%n",
          victim, victim.stop().toMillis(), trouble);
      victim.start();
      await(acknowledged);
    }
  }

  private static void await(AtomicLong count) {
    long until = count.get() + INSERTERS;
    Shard.eventually(() -> assertThat(count).hasValueGreaterThan(until));
  }

  private Optional<List<String>> ask(Random random, String sql) {
    try {
      return Optional.of(ours.get(random.nextInt(1000) % ours.size()).sql(sql));
    } catch (EngineException | CompletionException e) {
      failures.merge(
          e instanceof EngineException known ? known.code().name() : "no connection",
          1L,
          Long::sum);
      return Optional.empty();
    }
  }

  private void insert(Random random) {
    long batch = batches.getAndIncrement();
    String sql =
        IntStream.range(0, ROWS)
            .mapToObj(n -> batch + "\t" + n + "\n")
            .collect(Collectors.joining("", "INSERT INTO t FORMAT TSV\n", ""));
    Shard.eventually(
        () -> {
          attempts.incrementAndGet();
          assertThat(ask(random, sql)).as("batch %d, after %s", batch, failures).isPresent();
        });
    acknowledged.incrementAndGet();
  }

  private void read(Random random) {
    ask(random, "SELECT batch FROM t GROUP BY batch HAVING count() != " + ROWS)
        .ifPresent(
            torn -> {
              assertThat(torn).isEmpty();
              reads.incrementAndGet();
            });
    TimeSource.system().pause(Duration.ofMillis(random.nextInt(2000)));
  }

  private void hasEachRowOnce(Node node) {
    long rows = ROWS * acknowledged.get();
    Shard.eventually(
        () -> {
          assertThat(
                  node.sql(
                      "SELECT type, new_part_name, last_exception, postpone_reason FROM system.replication_queue LIMIT 5"))
              .as("queue of %s", node)
              .isEmpty();
          assertThat(node.sql("SELECT count(), uniqExact(batch * 100 + n) FROM t"))
              .as("rows of %s", node)
              .containsExactly(rows + "\t" + rows);
        });
  }

  private static void holdsNothing(Ours node) {
    Shard.eventually(
        () -> {
          assertThat(node.sql("SELECT query FROM system.processes")).hasSize(1);
          assertThat(node.openFiles())
              .noneMatch(file -> file.contains("/store/"))
              .filteredOn(file -> file.startsWith("socket"))
              .hasSizeLessThan(INSERTERS + READERS + 50);
          List<Integer> held = node.trouble(Trouble.NONE);
          assertThat(held)
              .as("threads, MiB of heap and of vectors")
              .zipSatisfy(List.of(60, 150, 8), (found, most) -> assertThat(found).isLessThan(most));
          System.out.println(node + " holds threads, MiB of heap and of vectors: " + held);
        });
  }
}
