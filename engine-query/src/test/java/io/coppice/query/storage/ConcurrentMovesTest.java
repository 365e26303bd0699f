package io.coppice.query.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.disk.LocalDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.object.ObjectDisk;
import io.coppice.base.object.sim.SimObjectStore;
import io.coppice.base.seed.Seeds;
import io.coppice.base.time.TimeSource;
import io.coppice.coordination.sim.SimKeeper;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.storage.DiskConfig;
import io.coppice.engine.storage.StorageConfig;
import io.coppice.engine.storage.StoragePolicy;
import io.coppice.engine.storage.Volume;
import io.coppice.fixtures.Sweep;
import io.coppice.query.Session;
import io.coppice.query.fixture.TestReplica;
import io.coppice.query.fixture.Texts;
import io.coppice.replicated.exchange.SimPartTransport;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Threads that move parts all the time, beside inserts, merges, mutations, fetches and reads. */
@Tag("sweep")
@Tag("extended")
class ConcurrentMovesTest {
  private static final long SEED = Seeds.seed();
  private static final int ROWS = 30;

  /** Why a move may find nothing to do. Any other statement must succeed. */
  private static final Set<ErrorCode> IDLE =
      Set.of(ErrorCode.UNKNOWN_DISK, ErrorCode.PART_IS_TEMPORARILY_LOCKED);

  private final SimKeeper keeper = new SimKeeper(TimeSource.system());
  private final SimPartTransport transport =
      new SimPartTransport(TimeSource.system(), new Random(SEED));
  private final SimObjectStore store = new SimObjectStore(SEED);
  private final SplittableRandom random = new SplittableRandom(SEED);
  private final AtomicBoolean writing = new AtomicBoolean(true);
  private final AtomicInteger moved = new AtomicInteger();

  @TempDir Path directory;

  private TestReplica replica(String name) {
    Path own = directory.resolve(name);
    StorageConfig storage =
        StorageConfig.NONE
            .withDisk(DiskConfig.local("slow", own.resolve("slow")))
            .withDisk(
                DiskConfig.of(
                    "far",
                    new ObjectDisk(new LocalDisk(own.resolve("far")), store, "", random.split())))
            .withPolicy(StoragePolicy.of("round", Volume.of("all", "default", "slow", "far")));
    return new TestReplica(
        name,
        EngineConfig.at(own.resolve("data")).withBackgroundThreads(2).withStorage(storage),
        keeper.connect(),
        transport);
  }

  private static String sql(Engine engine, String sql) throws IOException {
    return Texts.tsv(new Session(engine), engine.allocator(), sql);
  }

  private Void move(Engine engine, SplittableRandom own) throws IOException {
    while (writing.get()) {
      String disk = List.of("default", "slow", "far").get(own.nextInt(3));
      try {
        sql(engine, "ALTER TABLE t MOVE PARTITION %s TO DISK '%s'".formatted(own.nextInt(2), disk));
        moved.incrementAndGet();
      } catch (EngineException e) {
        assertThat(e.code()).as(e.getMessage()).isIn(IDLE);
      }
    }
    return null;
  }

  private Void read(Engine engine) throws IOException {
    while (writing.get()) {
      assertThat(
              sql(
                  engine,
                  "SELECT count() = uniqExact(k), count() % "
                      + ROWS
                      + ", sum(length(s) = 0) FROM t"))
          .isEqualTo("1\t0\t0");
      assertThat(sql(engine, "SELECT count() FROM system.parts WHERE disk_name = ''"))
          .isEqualTo("0");
    }
    return null;
  }

  private void write(Engine engine, int rounds, SplittableRandom own) throws IOException {
    List<String> changes =
        List.of(
            "OPTIMIZE TABLE t FINAL",
            "ALTER TABLE t UPDATE s = concat(s, 'x') WHERE k % 3 = 0 SETTINGS mutations_sync = 1",
            "ALTER TABLE u ATTACH PARTITION 1 FROM t",
            "CHECK TABLE t",
            "ALTER TABLE t FREEZE WITH NAME 'f'");
    for (int round = 0; round < rounds; round++) {
      sql(
          engine,
          "INSERT INTO t SELECT number + %s, %s, 'a' FROM numbers(%s)"
              .formatted(round * ROWS, round % 2, ROWS));
      assertThat(sql(engine, changes.get(own.nextInt(changes.size()))))
          .doesNotContain("\t0\t")
          .isNotEqualTo("0");
      sql(engine, "ALTER TABLE t UNFREEZE WITH NAME 'f'");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"MergeTree", "ReplicatedMergeTree('/%s', '{replica}')"})
  void noOtherWorkNoticesThem(String engine)
      throws IOException, InterruptedException, ExecutionException {
    int rounds = Sweep.size(6, 40) * Seeds.count(1);
    ExecutorService threads = Executors.newCachedThreadPool();
    try (TestReplica a = replica("a");
        TestReplica b = replica("b")) {
      List<TestReplica> replicas = engine.equals("MergeTree") ? List.of(a) : List.of(a, b);
      List<Future<Void>> running = new ArrayList<>();
      try {
        for (TestReplica one : replicas) {
          for (String table : List.of("t", "u")) {
            one.run(
                ("CREATE TABLE %s (k UInt32, p UInt8, s String) ENGINE = %s PARTITION BY p ORDER BY k"
                        + " SETTINGS storage_policy = 'round', min_bytes_for_wide_part = 0, old_parts_lifetime = 0")
                    .formatted(table, engine.formatted(table)));
          }
          SplittableRandom own = random.split();
          running.add(threads.submit(() -> move(one.engine, own)));
          running.add(threads.submit(() -> read(one.engine)));
        }
        write(a.engine, rounds, random.split());
      } finally {
        writing.set(false);
        threads.shutdown();
        for (Future<Void> one : running) {
          one.get();
        }
      }
      for (TestReplica one : replicas) {
        one.awaits("SELECT count(), uniqExact(k) FROM t", rounds * ROWS + "\t" + rounds * ROWS);
        assertThat(one.tsv("SELECT count() FROM system.detached_parts")).isEqualTo("0");
        assertThat(one.tsv("SELECT exception FROM system.part_log WHERE error NOT IN (0, 236)"))
            .isEmpty();
      }
      for (TestReplica one : replicas) {
        one.run("DROP TABLE t, u");
      }
    }
    assertThat(moved).hasPositiveValue();
    assertThat(store.keys()).isEmpty();
  }
}
