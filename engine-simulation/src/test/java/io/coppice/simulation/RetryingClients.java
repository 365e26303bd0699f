package io.coppice.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.TimeSource;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Ensemble;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.ReplicationConfig;
import io.coppice.replicated.exchange.InProcessTransport;
import io.coppice.replicated.probe.Probe;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * Replicas on real threads, and a client for each that inserts without end. It sends a batch under
 * its token to one replica after the other until one acknowledges; every fifth it then sends once
 * more.
 */
final class RetryingClients implements AutoCloseable {
  private final List<Ensemble> ensembles;
  private final List<Engine> engines = new ArrayList<>();
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final List<Future<?>> clients = new ArrayList<>();
  private final List<AtomicLong> acknowledged = new ArrayList<>();
  private final AtomicInteger batches = new AtomicInteger();
  private volatile boolean enough;

  /** Takes the ensembles over, one for each replica. */
  RetryingClients(List<Ensemble> ensembles, Consumer<Probe> probes) {
    this.ensembles = ensembles;
    InProcessTransport transport = new InProcessTransport();
    for (Ensemble ensemble : ensembles) {
      session(ensemble);
      String name = "r" + engines.size();
      Engine engine =
          Engine.open(
              EngineConfig.on(new SimDisk(0))
                  .withReplication(
                      ReplicationConfig.of(ensemble)
                          .withMacro("replica", name)
                          .withHost(name)
                          .withTransport(transport)
                          .withProbes(probes)));
      engines.add(engine);
      acknowledged.add(new AtomicLong());
      again(
          () ->
              Statements.rows(
                  engine,
                  "CREATE TABLE t (batch Int32, p Int32) ENGINE = ReplicatedMergeTree('/t', '{replica}') PARTITION BY p ORDER BY batch"
                      + " SETTINGS max_postpone_time_for_failed_replicated_fetches_ms = 500, max_postpone_time_for_failed_replicated_merges_ms = 500"));
    }
    IntStream.range(0, engines.size())
        .forEach(home -> clients.add(threads.submit(() -> insert(home))));
  }

  private void insert(int home) {
    while (!enough) {
      int batch = batches.getAndIncrement();
      AtomicInteger next = new AtomicInteger(home);
      for (int sends = batch % 5 == 0 ? 2 : 1; sends > 0; sends--) {
        again(
            () -> {
              int replica = next.getAndIncrement() % engines.size();
              Statements.insert(
                  engines.get(replica),
                  "INSERT INTO t SETTINGS insert_deduplication_token = 'b%1$s' VALUES (%1$s, 0), (%1$s, 1)"
                      .formatted(batch));
              return acknowledged.get(replica).incrementAndGet();
            });
      }
      breathe();
    }
  }

  /** Repeats what fails in a way that allows it. */
  static <T> T again(Callable<T> work) {
    while (true) {
      try {
        return work.call();
      } catch (EngineException e) {
        if (e.code().retry() == ErrorCode.Retry.NEVER) {
          throw e;
        }
        breathe();
      } catch (Exception e) {
        throw new AssertionError(e);
      }
    }
  }

  static Coordinator session(Ensemble ensemble) {
    return again(ensemble::session);
  }

  /** Waits for a condition, until the test's timeout interrupts. */
  static void await(BooleanSupplier condition) {
    while (!condition.getAsBoolean()) {
      breathe();
    }
  }

  private static void breathe() {
    TimeSource.system().pause(Duration.ofMillis(30));
    assertThat(Thread.currentThread().isInterrupted()).as("out of time").isFalse();
  }

  /** Waits until each of these replicas has acknowledged some more inserts. */
  void awaitInserts(int... replicas) throws Exception {
    for (int replica : replicas) {
      long wanted = acknowledged.get(replica).get() + 3;
      await(
          () ->
              acknowledged.get(replica).get() >= wanted
                  || clients.stream().anyMatch(Future::isDone));
    }
    for (Future<?> client : clients) {
      if (client.isDone()) {
        client.get();
      }
    }
  }

  long count(int replica) throws IOException {
    return Long.parseLong(Statements.rows(engines.get(replica), "SELECT count() FROM t").get(0));
  }

  /** Lets the clients finish, and requires each row once on each replica. */
  void requireExactlyOnce() throws Exception {
    enough = true;
    for (Future<?> client : clients) {
      client.get();
    }
    List<String> sent =
        IntStream.range(0, 2 * batches.get()).mapToObj(i -> i / 2 + "\t" + i % 2).toList();
    for (Engine engine : engines) {
      again(() -> Statements.rows(engine, "SYSTEM SYNC REPLICA t"));
      assertThat(Statements.rows(engine, "SELECT batch, p FROM t ORDER BY batch, p"))
          .isEqualTo(sent);
    }
  }

  @Override
  public void close() {
    threads.shutdownNow();
    await(threads::isTerminated);
    engines.forEach(Engine::close);
    ensembles.forEach(Ensemble::close);
  }
}
