package io.coppice.simulation.story;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.disk.Disk;
import io.coppice.base.disk.SubDisk;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.sim.SimEnsemble;
import io.coppice.engine.EngineConfig;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.SimWorld;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.time.ZoneOffset;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A table that nobody polls still keeps its deadlines, and work for many leaves out nothing. */
class IdleTableStoriesTest extends TwoReplicas {
  @Test
  void anIdLastsForItsWindowAndNoLonger() {
    create();
    seconds(5000);
    insert(a, 1);
    seconds(1800);
    b.start();
    seconds(1795);
    assertThat(world.keeper().children("/t/deduplication_hashes")).isNotEmpty();
    seconds(10);
    assertThat(world.keeper().children("/t/deduplication_hashes")).isEmpty();
  }

  @Test
  @Tag("extended")
  void rowsExpireOnTimeAfterALongRest() {
    world.everywhere(table("t") + " TTL toDateTime(v)");
    a.sql("INSERT INTO t VALUES (0, 1, " + (world.time().wallMillis() / 1000 + 100_000) + ")");
    seconds(99_990);
    assertThat(rows(b)).containsExactly(1);
    seconds(20);
    assertThat(rows(b)).isEmpty();
  }

  /** Regression: partitions that found the pool full of TTL merges rested for a minute. */
  @Test
  @Tag("extended")
  void aTtlMergeFollowsAsSoonAsThePoolHasRoom() {
    SimReplica c = addWithSlowMerges();
    c.sql(table("t") + " TTL toDateTime(v)");
    long expiry = world.time().wallMillis() / 1000 + 1000;
    c.sql("INSERT INTO t SELECT number, number, " + expiry + " FROM numbers(30)");
    seconds(1050);
    assertThat(rows(c)).isEmpty();
  }

  /** Regression: all partitions of a statement had to share one time limit. */
  @Test
  @Tag("extended")
  void aStatementWaitsWhileAReplicaAdvances() {
    SimReplica c = addWithSlowMerges();
    create();
    a.sql("INSERT INTO t SELECT number, number, 0 FROM numbers(30)");
    world.settle();
    String optimize =
        "OPTIMIZE TABLE t FINAL SETTINGS alter_sync = 2, replication_wait_for_inactive_replica_timeout = 3";
    a.sql(optimize);
    assertThat(c.parts("t")).hasSize(30).allMatch(part -> part.endsWith("_1"));
    c.sql("SYSTEM STOP MERGES t");
    assertThat(refused(ErrorCode.UNFINISHED, () -> a.sql(optimize))).contains("[c]");
  }

  /** A machine on which each merge takes a second. */
  private SimReplica addWithSlowMerges() {
    return world.add(
        "c",
        config ->
            EngineConfig.on(withSlowMerges(config.disk()))
                .withTime(config.time())
                .withThreads(1)
                .withBackgroundThreads(0)
                .withUuids(config.uuids())
                .withDistribution(config.distribution())
                .withReplication(config.replication().orElseThrow()),
        session -> session);
  }

  private Disk withSlowMerges(Disk disk) {
    InvocationHandler handler =
        (proxy, method, arguments) -> {
          if (method.getName().startsWith("create")
              && arguments[0].toString().matches(".*tmp_merge.*/count.txt")) {
            seconds(1);
          }
          try {
            return method.getName().equals("within")
                ? new SubDisk((Disk) proxy, (String) arguments[0])
                : method.invoke(disk, arguments);
          } catch (InvocationTargetException e) {
            throw e.getCause();
          }
        };
    return (Disk)
        Proxy.newProxyInstance(Disk.class.getClassLoader(), new Class<?>[] {Disk.class}, handler);
  }

  @Test
  @Tag("extended")
  void aChangedSettingWakesAllPartitions() {
    create("max_bytes_to_merge_at_max_space_in_pool = 0");
    for (int x = 0; x < 2; x++) {
      a.sql("INSERT INTO t SELECT number, " + x + ", 0 FROM numbers(20)");
    }
    seconds(10_000);
    a.sql(
        "ALTER TABLE t MODIFY SETTING max_bytes_to_merge_at_max_space_in_pool = 1000000, min_age_to_force_merge_seconds = 1");
    seconds(20);
    assertThat(b.parts("t")).hasSize(20);
  }

  @Test
  void statementsPassCleanupsThatHang() {
    for (int i = 0; i < 8; i++) {
      a.sql(table("old" + i, "replicated_deduplication_window_seconds = 1"));
      a.sql("INSERT INTO old" + i + " VALUES (0, 0, 0)");
      a.ensemble()
          .beforeNext(
              SimEnsemble.touching("/old" + i + "/deduplication_hashes/"), () -> seconds(100));
    }
    seconds(10);
    assertThat(a.ensemble().waitingHooks()).isEqualTo(7);
    a.sql(Duration.ofSeconds(1), table("t"));
    a.sql(Duration.ofSeconds(1), "ALTER TABLE t ADD COLUMN w Int8");
    seconds(900);
    assertThat(world.keeper().paths()).noneMatch(path -> path.contains("/deduplication_hashes/"));
  }

  @Test
  void aNewReplicaCountsInTheQuorumOfAPartThatItFetchesWithOthers() {
    create();
    a.sql("INSERT INTO t SELECT number, number, 0 FROM numbers(9)");
    b.sql("SYSTEM STOP FETCHES t");
    SimWorld.Task<List<String>> insert =
        world.begin(() -> a.sql("INSERT INTO t SETTINGS insert_quorum = 2 VALUES (9, 9, 0)"));
    seconds(5);
    b.stop();
    assertThat(insert.done()).isFalse();
    world.add("c").sql(table("t"));
    insert.join();
    endsWith(0, 1, 2, 3, 4, 5, 6, 7, 8, 9);
  }

  @Test
  void aMutationKeepsAllPartitionsWhileAServerIsAtAnEarlierOne() {
    SimReplica server = world.addServer("s", "25.3", ZoneOffset.UTC);
    create();
    seconds(1); // a watch tells the others of the server
    a.sql("INSERT INTO t SELECT number, number, 0 FROM numbers(3)");
    // A part that becomes empty is dropped, which would end the mutation on the server too.
    insert(a, 3);
    a.sql("OPTIMIZE TABLE t PARTITION 0");
    world.settle();
    server.sql("SYSTEM STOP MERGES t");
    a.sql("ALTER TABLE t DELETE WHERE p = 0 AND x = 0");
    a.sql("ALTER TABLE t DELETE WHERE p = 1");
    assertThat(replica(a).mutations())
        .extracting(one -> one.entry().blockNumbers().size())
        .containsExactly(1, 3);
    server.sql("SYSTEM START MERGES t");
    endsWith(2, 3);
  }
}
