package io.coppice.query.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.disk.LocalDisk;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.object.ObjectDisk;
import io.coppice.base.object.sim.SimObjectStore;
import io.coppice.base.seed.Seeds;
import io.coppice.base.time.TimeSource;
import io.coppice.coordination.sim.SimKeeper;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.storage.DiskConfig;
import io.coppice.engine.storage.StorageConfig;
import io.coppice.engine.storage.StoragePolicy;
import io.coppice.engine.storage.Volume;
import io.coppice.query.fixture.TestReplica;
import io.coppice.replicated.exchange.SimPartTransport;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Replicas that each keep their own copy of the parts on other disks. */
class TieredReplicasTest {
  private static final long SEED = Seeds.seed();
  private static final String CREATE =
      "CREATE TABLE %s (d Date, x Int32) ENGINE = ReplicatedMergeTree('/%1$s', '{replica}')"
          + " PARTITION BY toYear(d) ORDER BY x %s";
  private static final String DISKS =
      "SELECT partition, disk_name FROM system.parts WHERE active AND table = 't' GROUP BY ALL ORDER BY ALL";

  private final SimKeeper keeper = new SimKeeper(TimeSource.system());
  private final SimPartTransport transport =
      new SimPartTransport(TimeSource.system(), new Random(SEED));
  private final SimObjectStore store = new SimObjectStore(SEED);
  private final SplittableRandom random = new SplittableRandom(SEED);

  @TempDir Path directory;

  private TestReplica replica(String name) {
    Path own = directory.resolve(name);
    ObjectDisk far =
        new ObjectDisk(new LocalDisk(own.resolve("far")), store, "data/", random.split());
    StorageConfig storage =
        StorageConfig.NONE
            .withDisk(DiskConfig.local("slow", own.resolve("slow")))
            .withDisk(DiskConfig.of("far", far))
            .withDisk(DiskConfig.cache("cached", "far", own.resolve("cache"), 1 << 20))
            .withPolicy(StoragePolicy.of("round", Volume.of("all", "default", "slow", "far")))
            .withPolicy(
                StoragePolicy.of("tiers", Volume.of("hot", "default"), Volume.of("cold", "cached"))
                    .withMoveFactor(0));
    return new TestReplica(
        name,
        EngineConfig.at(own.resolve("data")).withBackgroundThreads(0).withStorage(storage),
        keeper.connect(),
        transport);
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(strings = {"disk = 'slow'", "disk = 'cached'", "storage_policy = 'round'"})
  void replicasFetchMergeMutateAndCopyPartsOnAnyDisk(String setting) throws IOException {
    String sums =
        "SELECT (SELECT sum(x) FROM t), (SELECT sum(x) FROM u), (SELECT sum(x) FROM plain)";
    try (TestReplica a = replica("a");
        TestReplica b = replica("b")) {
      for (TestReplica one : List.of(a, b)) {
        one.run(
            CREATE.formatted("t", "SETTINGS min_bytes_for_wide_part = 0, " + setting),
            CREATE.formatted("u", "SETTINGS " + setting),
            CREATE.formatted("plain", ""),
            "SET alter_sync = 2, mutations_sync = 2");
      }
      a.run("INSERT INTO t VALUES ('2020-01-01', 1), ('2021-01-01', 2), ('2022-01-01', 4)");
      b.run("INSERT INTO t VALUES ('2020-01-01', 8)", "SYSTEM SYNC REPLICA t");
      a.run(
          "SYSTEM SYNC REPLICA t",
          "OPTIMIZE TABLE t FINAL",
          "ALTER TABLE t DELETE WHERE x = 1",
          "ALTER TABLE t DETACH PARTITION 2021",
          "ALTER TABLE t ATTACH PARTITION 2021",
          "ALTER TABLE u REPLACE PARTITION 2020 FROM t",
          "ALTER TABLE t MOVE PARTITION 2022 TO TABLE plain",
          "ALTER TABLE u FETCH PARTITION 2022 FROM '/plain'",
          "ALTER TABLE u ATTACH PARTITION 2022");
      b.run("SYSTEM SYNC REPLICA t", "SYSTEM SYNC REPLICA u", "SYSTEM SYNC REPLICA plain");
      assertThat(b.tsv(sums)).isEqualTo("10\t12\t4");
    }
    for (String name : List.of("a", "b")) {
      try (TestReplica one = replica(name)) {
        assertThat(one.tsv(sums)).isEqualTo("10\t12\t4");
        assertThat(one.tsv("SELECT count() FROM system.detached_parts")).isEqualTo("0");
        one.run("DROP TABLE t, u, plain");
      }
    }
    assertThat(store.keys()).isEmpty();
  }

  @Test
  void eachReplicaPlacesAndMovesItsOwnParts() throws IOException {
    try (TestReplica a = replica("a");
        TestReplica b = replica("b")) {
      String create =
          CREATE.formatted("t", "TTL d TO VOLUME 'cold' SETTINGS storage_policy = 'tiers'");
      a.run(create, "INSERT INTO t VALUES ('2020-01-01', 1), ('2100-01-01', 2)");
      b.run(create, "SYSTEM SYNC REPLICA t");
      assertThat(b.tsv(DISKS)).isEqualTo("2020\tcached\n2100\tdefault");
      a.run("ALTER TABLE t MOVE PARTITION 2100 TO VOLUME 'cold'");
      b.run("SYSTEM SYNC REPLICA t");
      assertThat(a.tsv(DISKS)).isEqualTo("2020\tcached\n2100\tcached");
      assertThat(b.tsv(DISKS)).isEqualTo("2020\tcached\n2100\tdefault");
    }
  }

  @Test
  void zeroCopyReplicationIsRefusedOnlyWithAnObjectDisk() throws IOException {
    try (TestReplica a = replica("a")) {
      String zeroCopy = "allow_remote_fs_zero_copy_replication = 1";
      a.refuses(
          ErrorCode.NOT_IMPLEMENTED, CREATE.formatted("t", "SETTINGS disk = 'far', " + zeroCopy));
      a.run(
          CREATE.formatted("t", "SETTINGS disk = 'far'"),
          CREATE.formatted("u", "SETTINGS disk = 'slow', " + zeroCopy));
      a.refuses(ErrorCode.NOT_IMPLEMENTED, "ALTER TABLE t MODIFY SETTING " + zeroCopy);
    }
  }
}
