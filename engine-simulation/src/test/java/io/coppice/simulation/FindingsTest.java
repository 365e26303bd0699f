package io.coppice.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.coordination.sim.Fault;
import io.coppice.coordination.sim.SimEnsemble;
import io.coppice.replicated.probe.Probe;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What hunts have found, told by hand: a seed tells another story once the protocol changes. */
@Tag("simulation")
class FindingsTest {
  private static final String CLASSIC =
      ", index_granularity_bytes = 0, replicated_format_version = 4";

  private final SimWorld world = new SimWorld(1);
  private final SimReplica a = world.add("a");
  private final SimReplica b = world.add("b");

  @AfterEach
  void check() {
    try (world) {
      world.check();
    }
  }

  private void create(String table, String settings) {
    world.everywhere(
        "CREATE TABLE "
            + table
            + " (id Int32, v Int32) ENGINE = ReplicatedMergeTree('/"
            + table
            + "', '{replica}') ORDER BY id SETTINGS old_parts_lifetime = 1"
            + settings);
  }

  @Test
  void aFarewellThatArrivesLateLeavesTheNextTenureActive() {
    create("t", "");
    for (int round = 0; round < 5; round++) {
      a.ensemble().failNext(Fault.APPLY_LATE, SimEnsemble.touching("/is_active"));
      a.start();
      world.run(Weather.LONGEST_LINGER);
      assertThat(world.keeper().get("/t/replicas/a/is_active")).isPresent();
    }
  }

  @Test
  void aReplicaThatLostPowerInADropAndWasGivenUpComesBack() {
    create("t", ", min_replicated_logs_to_keep = 1, max_replicated_logs_to_keep = 2");
    a.sql("INSERT INTO t VALUES (1, 0)");
    a.sql("INSERT INTO t VALUES (2, 0)");
    a.sql("OPTIMIZE TABLE t FINAL SETTINGS alter_sync = 2");
    world.check();
    a.ensemble().afterNext(SimEnsemble.touching("/a/parts/all_0_1_1"), a.disk()::crash);
    b.sql("TRUNCATE TABLE t");
    assertThat(world.runUntil(Duration.ofSeconds(1), a.disk()::crashed)).isTrue();
    for (int id = 3; id < 7; id++) {
      b.sql("INSERT INTO t VALUES (" + id + ", 0)");
    }
    world.run(Duration.ofMinutes(2));
    assertThat(world.hits(Probe.REPLICA_MARKED_LOST)).isPositive();
    a.start();
    world.settle();
    assertThat(a.sql("SELECT sum(id) FROM t")).containsExactly("18");
  }

  @Test
  void twoReplacementsOfAPartitionDoNotMixTheirParts() {
    create("t", "");
    create("u", "");
    a.sql("INSERT INTO t VALUES (1, 0)");
    world.settle();
    String replace = "ALTER TABLE u REPLACE PARTITION tuple() FROM t";
    a.ensemble().afterNext(SimEnsemble.touching("/block-"), () -> b.sql(replace));
    a.sql(replace);
    world.settle();
    assertThat(a.ensemble().waitingHooks()).isZero();
    assertThat(b.sql("SELECT id FROM u")).containsExactly("1");
  }

  @Test
  void aBrokenPartIsNotMadeAgainOfASourceWithTheSameDamage() {
    create("t", CLASSIC);
    b.sql("DROP TABLE t");
    a.sql("INSERT INTO t VALUES (1, 0)");
    a.damage("t", "all_0_0_0");
    a.sql("ALTER TABLE t UPDATE v = 7 WHERE 1");
    a.sql("CHECK TABLE t");
    world.run(Duration.ofSeconds(1));
    world.settle();
    assertThat(world.hits(Probe.PART_REVIVED)).isZero();
    assertThat(a.insert("INSERT INTO t VALUES (1, 0)").rows()).isOne();
  }

  @Test
  void theLastPartOfAQuorumIsMutated() {
    create("t", CLASSIC);
    a.sql("INSERT INTO t SETTINGS insert_quorum = 2 VALUES (1, 0)");
    a.sql("ALTER TABLE t UPDATE v = 7 WHERE 1 SETTINGS mutations_sync = 2");
    assertThat(b.sql("SELECT v FROM t SETTINGS select_sequential_consistency = 1"))
        .containsExactly("7");
  }

  @Test
  void aPinThatIsLiftedWhileTheReplicaBecomesActiveIsHeeded() {
    create("t", CLASSIC);
    a.ensemble()
        .beforeNext(SimEnsemble.touching("/is_active"), () -> world.run(Duration.ofSeconds(5)));
    a.ensemble().expireSession();
    world.run(Duration.ofSeconds(1));
    a.sql("ALTER TABLE t MODIFY SETTING replicated_format_version = 8");
    assertThat(a.insert("INSERT INTO t VALUES (1, 0)").rows()).isOne();
  }
}
