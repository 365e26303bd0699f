package io.coppice.query.snapshot;

import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.time.TimeSource;
import io.coppice.coordination.Ensemble;
import io.coppice.coordination.sim.SimKeeper;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.ReplicationConfig;
import io.coppice.engine.storage.DiskConfig;
import io.coppice.engine.storage.StorageConfig;
import io.coppice.engine.storage.StoragePolicy;
import io.coppice.engine.storage.Volume;
import io.coppice.function.JavaFunction;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import io.coppice.replicated.exchange.InProcessTransport;
import java.io.IOException;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Two tables, with every kind of object that reads them. The function {@code beside()} runs a
 * statement of another session to its end, in the middle of the statement that calls it.
 */
final class SnapshotWorld implements AutoCloseable {
  enum Kind {
    PLAIN,
    DEDUPLICATING,
    REPLICATED
  }

  final Kind kind;
  final Engine engine;
  private final Ensemble ensemble = new SimKeeper(TimeSource.system()).connect();
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final AtomicReference<Callable<?>> waiting = new AtomicReference<>();
  private final JavaFunction.Registration function;
  private final boolean wide;
  private int paths;

  SnapshotWorld(Kind kind, Random random) throws IOException {
    this.kind = kind;
    wide = random.nextBoolean();
    engine =
        Engine.open(
            EngineConfig.on(new SimDisk(random.nextLong()))
                .withDurability(Durability.FAST)
                .withThreads(2)
                .withBackgroundThreads(1)
                .withStorage(
                    StorageConfig.NONE
                        .withDisk(DiskConfig.of("slow", new SimDisk(random.nextLong())))
                        .withPolicy(
                            StoragePolicy.of(
                                "tiers", Volume.of("hot", "default"), Volume.of("cold", "slow"))))
                .withClusters(Cluster.of("c", Cluster.Shard.of(Cluster.Replica.thisEngine())))
                .withReplication(
                    ReplicationConfig.of(ensemble)
                        .withMacro("replica", "r")
                        .withTransport(new InProcessTransport())));
    function = JavaFunction.of("beside", () -> runWaiting()).register();
    run("CREATE TABLE t " + definition(), "CREATE TABLE u " + definition());
    run(
        """
        CREATE TABLE log (k UInt32, v Float64) ENGINE = MergeTree ORDER BY k
        CREATE TABLE memory AS log ENGINE = Memory
        CREATE TABLE joined AS log ENGINE = Join(ANY, LEFT, k)
        CREATE MATERIALIZED VIEW to_log TO log AS SELECT k, k / 2 AS v FROM t
        CREATE MATERIALIZED VIEW to_memory TO memory AS SELECT k, v FROM log
        CREATE MATERIALIZED VIEW to_joined TO joined AS SELECT k, v FROM log
        CREATE VIEW plain AS SELECT k, v FROM t
        CREATE VIEW isolated SQL SECURITY NONE AS SELECT k, v FROM t
        CREATE TABLE merged AS log ENGINE = Merge('^t$')
        CREATE TABLE spread AS log ENGINE = Distributed(c, default, t)
        CREATE DICTIONARY direct (k UInt64, v Float64) PRIMARY KEY k SOURCE(CLICKHOUSE(TABLE 'log')) LAYOUT(DIRECT())
        CREATE TABLE answers (id UInt32, answer String) ENGINE = MergeTree ORDER BY id
        """
            .split("\n"));
  }

  /** Outdated parts have no lifetime, so only a snapshot keeps them. */
  String definition() {
    return "(k UInt32, p UInt8, v Decimal(18, 2), s String, n Int32) ENGINE = "
        + (kind == Kind.REPLICATED ? "ReplicatedMergeTree('/t" + ++paths + "', 'r')" : "MergeTree")
        + " PARTITION BY p ORDER BY k SETTINGS storage_policy = 'tiers', old_parts_lifetime = 0, index_granularity = 4"
        + (wide ? ", min_bytes_for_wide_part = 0" : "")
        + switch (kind) {
          case PLAIN -> ", enable_block_number_column = 1, enable_block_offset_column = 1";
          case DEDUPLICATING -> ", non_replicated_deduplication_window = 100";
          case REPLICATED -> "";
        };
  }

  private int runWaiting() {
    Callable<?> step = waiting.getAndSet(null);
    if (step != null) {
      await(start(step));
    }
    return 0;
  }

  <T> Future<T> start(Callable<T> step) {
    return threads.submit(step);
  }

  static <T> T await(Future<T> step) {
    try {
      return step.get(2, TimeUnit.MINUTES);
    } catch (InterruptedException | ExecutionException | TimeoutException e) {
      throw new IllegalStateException("another session failed or had to wait: " + e, e);
    }
  }

  /**
   * Runs a statement, and a step inside its call of {@code beside()}; after it, if it makes none.
   */
  <T> T during(Callable<T> statement, Callable<?> step) throws Exception {
    waiting.set(step);
    T result = statement.call();
    runWaiting();
    return result;
  }

  /** Runs statements in a new session, and returns the rows of the last. */
  String run(String... statements) throws IOException {
    Session session = new Session(engine);
    String rows = "";
    for (String sql : statements) {
      rows = Texts.tsv(session, engine.allocator(), sql);
    }
    return rows;
  }

  @Override
  public void close() {
    try (ensemble;
        function;
        engine) {
      threads.shutdownNow();
    }
  }
}
