package io.coppice.simulation.story;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.MultiResult.Committed;
import io.coppice.coordination.Op;
import io.coppice.coordination.sim.SimEnsemble;
import io.coppice.fixtures.Sweep;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.exchange.SimPartTransport;
import io.coppice.replicated.probe.Probe;
import io.coppice.simulation.SimReplica;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Queues that got stuck and parts that got lost elsewhere; see docs/testing/reliability.md. */
class QueueStoriesTest extends TwoReplicas {
  private static final String PLAN_MERGE =
      "OPTIMIZE TABLE t FINAL SETTINGS alter_sync = 0, optimize_throw_if_noop = 1";

  private void twoParts(String... settings) {
    create(settings);
    insert(a, 1);
    insert(a, 2);
    world.settle();
  }

  @Test
  void anEntryThatAlwaysFailsBacksOffAndHoldsUpNoOther() {
    SimReplica c = world.add("c");
    create();
    a.sql("SYSTEM STOP REPLICATED SENDS t");
    insert(a, 1);
    insert(c, 2);
    seconds(60);
    assertThat(rows(b)).containsExactly(2);
    int tries = replica(b).queue().get(0).tries();
    assertThat(tries).as("1 + log2(60 s / 0.1 s)").isBetween(2, 10);
    seconds(600);
    assertThat(replica(b).queue().get(0).tries() - tries).isBetween(9, 11);
    a.sql("SYSTEM START REPLICATED SENDS t");
    endsWith(1, 2);
  }

  @Test
  void aMergeThatIsLeftToOneReplicaIsTakenOverWhenThatOneDies() {
    twoParts("execute_merges_on_single_replica_time_threshold = 20");
    world.everywhere("SYSTEM STOP REPLICATED SENDS t");
    a.sql(PLAN_MERGE);
    seconds(2);
    assertThat(List.of(a.parts("t").size(), b.parts("t").size())).containsExactlyInAnyOrder(1, 2);
    SimReplica elected = a.parts("t").size() == 1 ? a : b;
    elected.crash();
    seconds(19);
    assertThat(world.running().get(0).parts("t")).containsExactly("0_0_1_1");
  }

  @Tag("sweep")
  @Test
  @Tag("extended")
  void aThousandReplacementsWhosePartsAreGoneEverywhereLeaveAnEmptyQueue() {
    create();
    a.sql("CREATE TABLE source " + COLUMNS + " ENGINE = MergeTree PARTITION BY p ORDER BY x");
    a.sql("INSERT INTO source VALUES (0, 1, 1)");
    b.sql("SYSTEM STOP PULLING REPLICATION LOG t");
    for (int i = 0; i < Sweep.size(100, 1000); i++) {
      a.sql("ALTER TABLE t REPLACE PARTITION 0 FROM source");
    }
    a.sql("DROP TABLE t");
    a.stop();
    b.call(Duration.ofMinutes(5), engine -> replica(b).dropReplica("a", true));
    b.sql("SYSTEM START PULLING REPLICATION LOG t");
    endsWith();
    assertThat(world.keeper().children("/t/replicas/b/queue")).isEmpty();
    assertThat(world.hits(Probe.PART_LOST)).isEqualTo(1);
    assertThat(world.logged())
        .anyMatch(line -> line.contains("REPLACE_RANGE") && line.contains("which no replica has"));
  }

  @Test
  void aReplacementIsCarriedOutWhenItsSourceTableIsGone() {
    twoParts();
    a.sql(table("source"));
    a.sql("INSERT INTO source VALUES (0, 7, 7)");
    b.stop();
    a.sql("ALTER TABLE t REPLACE PARTITION 0 FROM source");
    a.sql("DROP TABLE source");
    b.start();
    endsWith(7);
  }

  @Test
  void aPeerThatStopsSendingFreesItsSlotWithinTheTimeout() {
    create();
    world.transport().chance(SimPartTransport.Fault.STALL, 1);
    insert(a, 1);
    seconds(1);
    world.transport().calm();
    assertThat(replica(b).fetches()).hasSize(1);
    seconds(31);
    assertThat(replica(b).fetches()).isEmpty();
    assertThat(rows(b)).containsExactly(1);
  }

  @Test
  @Tag("extended")
  void dropsMergesAndFetchesOfOneRangeNeverWaitForEachOther() {
    create();
    world.transport().chance(SimPartTransport.Fault.DELAY, 0.5);
    for (int round = 0; round < 40; round++) {
      insert(a, 2 * round);
      insert(b, 2 * round + 1);
      var merging = world.begin(() -> b.sql("OPTIMIZE TABLE t FINAL"));
      world.run(Duration.ofMillis(world.random().nextInt(1 << round % 12)));
      a.sql(Duration.ofMinutes(1), "ALTER TABLE t DROP PARTITION 0 SETTINGS alter_sync = 2");
      merging.join();
    }
    endsWith();
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(strings = {"unplanned", "queued", "failing"})
  void aKilledMutationLeavesNoPartReservedAndStaysKilled(String state) {
    twoParts();
    String stopped =
        state.equals("unplanned")
            ? "MERGES"
            : state.equals("queued") ? "REPLICATION QUEUES" : "CLEANUP";
    world.everywhere("SYSTEM STOP " + stopped + " t");
    a.sql("ALTER TABLE t UPDATE v = intDiv(1, x - x) WHERE 1 SETTINGS mutations_sync = 0");
    seconds(300);
    assertThat(b.sql("SELECT is_done, latest_fail_reason != '' FROM system.mutations"))
        .containsExactly(state.equals("failing") ? "0\t1" : "0\t0");
    b.sql("KILL MUTATION WHERE mutation_id = '0000000000'");
    a.crash();
    a.start();
    world.everywhere("SYSTEM START " + stopped + " t");
    a.sql(PLAN_MERGE);
    endsWith(1, 2);
    assertThat(b.parts("t")).hasSize(1);
    assertThat(a.sql("SELECT * FROM system.mutations")).isEmpty();
  }

  @Test
  void aMutationIsDoneWhenItsPartsAreGoneOrRewrittenAlthoughMergesWereStopped() {
    twoParts("old_parts_lifetime = 1");
    a.sql("INSERT INTO t VALUES (1, 3, 3)");
    world.settle();
    b.sql("SYSTEM STOP MERGES t");
    a.sql("ALTER TABLE t DELETE WHERE x = 1 SETTINGS mutations_sync = 1");
    a.sql("ALTER TABLE t DROP PARTITION 1");
    a.sql("OPTIMIZE TABLE t FINAL");
    seconds(100);
    assertThat(b.sql("SELECT is_done FROM system.mutations")).containsExactly("0");
    b.sql("SYSTEM START MERGES t");
    endsWith(2);
    assertThat(b.sql("SELECT is_done FROM system.mutations")).containsExactly("1");
  }

  @Test
  void replicasMakeTheSameBytesAndWhereTheyDoNotTheFirstWins() {
    twoParts();
    a.sql("ALTER TABLE t UPDATE v = rand() % 1000 + toUnixTimestamp(now()) % 1000 WHERE 1");
    a.sql(PLAN_MERGE);
    endsWith(1, 2);
    assertThat(world.hits(Probe.FETCHED_INSTEAD_OF_MAKING)).isZero();
    b.sql("ALTER TABLE t MODIFY SETTING serialization_info_version = 'basic'");
    a.sql(PLAN_MERGE);
    endsWith(1, 2);
    assertThat(world.hits(Probe.RESULT_DIFFERED)).isEqualTo(1);
    assertThat(world.hits(Probe.FETCHED_INSTEAD_OF_MAKING)).isEqualTo(1);
  }

  @Test
  void aLostPartTakesItsIdsWithItSoThatItsRowsCanBeSentAgain() {
    twoParts();
    b.sql("SYSTEM STOP FETCHES t");
    insert(a, 3);
    List<Op> verdict = new ArrayList<>();
    world
        .keeper()
        .observe(
            (session, ops, result) -> {
              if (result instanceof Committed
                  && SimEnsemble.touching("/lost_part_count").test(ops)) {
                verdict.addAll(ops);
              }
            });
    ruin(a, "0_2_2_0");
    b.sql("SYSTEM START FETCHES t");
    endsWith(1, 2);
    assertThat(verdict)
        .map(Op::toString)
        .anyMatch(op -> op.startsWith("DELETE /t/deduplication_hashes/"))
        .anyMatch(op -> op.matches("CREATE .*/parts/0_2_2_0"));
    assertThat(insert(b, 3).rows()).isEqualTo(1);
    assertThat(insert(b, 2).rows()).isZero();
    endsWith(1, 2, 3);
  }

  @Test
  void noPartIsLostWhileAReplicaIsDown() {
    twoParts();
    b.crash();
    insert(a, 3);
    ruin(a, "0_0_0_0");
    seconds(1);
    ruin(a, "0_2_2_0");
    seconds(3600);
    assertThat(world.hits(Probe.PART_LOST)).isZero();
    assertThat(replica(a).queue())
        .hasSize(2)
        .allMatch(entry -> entry.failure().orElseThrow().getMessage().contains("replica b"));
    b.start();
    endsWith(1, 2);
    assertThat(detached(a)).containsExactly("broken_0_0_0_0", "broken_0_2_2_0");
  }

  @Test
  void aBrokenSourceOfAMergeCostsOnlyItsOwnRows() {
    b.stop();
    twoParts();
    a.damage("t", "0_0_0_0");
    a.sql(PLAN_MERGE);
    endsWith(2);
    assertThat(a.parts("t")).containsExactly("0_0_1_1");
    assertThat(detached(a)).containsExactly("broken_0_0_0_0");
  }

  @Test
  void aBrokenResultIsMergedAgainWhileItsSourcesAreThere() {
    b.stop();
    twoParts();
    a.sql("OPTIMIZE TABLE t FINAL");
    ruin(a, "0_0_1_1");
    seconds(1);
    endsWith(1, 2);
    assertThat(a.parts("t")).containsExactly("0_0_1_1");
    assertThat(world.hits(Probe.PART_LOST)).isZero();
  }

  @Test
  void aBrokenResultWhoseEntryHasLeftTheLogIsMergedAgainByWhoHasItsSources() {
    a.sql(table("t", "min_replicated_logs_to_keep = 1"));
    insert(a, 1);
    insert(a, 2);
    a.sql("OPTIMIZE TABLE t FINAL");
    insert(a, 3);
    seconds(31);
    a.sql("SYSTEM STOP FETCHES t");
    a.damage("t", "0_0_1_1");
    b.sql(table("t"));
    seconds(60);
    a.sql("SYSTEM START FETCHES t");
    endsWith(1, 2, 3);
    assertThat(world.hits(Probe.BROKEN_PART)).isEqualTo(1);
  }

  @Test
  void aSoundPartWithOldMarksSurvivesASuspicion() {
    create("index_granularity_bytes = 0", "index_granularity = 1");
    a.sql("INSERT INTO t VALUES (0, 1, 1), (0, 2, 2)");
    replica(a).check(PartName.parse("0_0_0_0"));
    endsWith(1, 2);
    assertThat(world.hits(Probe.BROKEN_PART)).isZero();
  }

  @Test
  void aPartThatAScanFindsBrokenIsFetchedAnew() {
    twoParts();
    b.damage("t", "0_1_1_0");
    refused(ErrorCode.CHECKSUM_DOESNT_MATCH, () -> b.sql("SELECT * FROM t"));
    seconds(1);
    endsWith(1, 2);
  }

  @Test
  @Tag("extended")
  void theLogIsTrimmedAsFarAsLiveReplicasHaveComeAndOneThatIsAwayClones() {
    create(
        "min_replicated_logs_to_keep = 3",
        "max_replicated_logs_to_keep = 10",
        "max_replicated_merges_in_queue = 0");
    a.ensemble().setRequestLimitBytes(3000);
    a.sql("INSERT INTO t VALUES (1, -1, 0)");
    world.settle();
    b.sql("SYSTEM STOP PULLING REPLICATION LOG t");
    IntStream.range(0, 60).forEach(x -> insert(a, x));
    seconds(31);
    assertThat(world.keeper().children("/t/log")).hasSize(60);
    b.stop();
    a.sql("ALTER TABLE t DROP PARTITION 1");
    seconds(31);
    assertThat(world.keeper().children("/t/log")).hasSize(3);
    b.start();
    endsWith(IntStream.range(0, 60).boxed().toArray(Integer[]::new));
    assertThat(detached(b)).containsExactly("clone_1_0_0_0");
    a.sql("TRUNCATE TABLE t"); // more ids than fit into a request
    assertThat(world.keeper().children("/t/blocks")).isEmpty();
  }

  @Test
  void replicasAreRestoredAfterAnAlter() {
    twoParts();
    a.sql("ALTER TABLE t RENAME COLUMN v TO w SETTINGS alter_sync = 2");
    refused(ErrorCode.BAD_ARGUMENTS, () -> a.sql("SYSTEM RESTORE REPLICA t"));
    wipe("/t");
    seconds(1);
    assertThat(refused(ErrorCode.TABLE_IS_READ_ONLY, () -> insert(a, 3)))
        .contains("RESTORE REPLICA");
    a.sql("SYSTEM RESTORE REPLICA t");
    b.sql("SYSTEM RESTORE REPLICA t");
    assertThat(rows(b)).containsExactly(1, 2);
    insert(a, 3);
    endsWith(1, 2, 3);
    assertThat(b.sql("SELECT sum(w) FROM t")).containsExactly("6");
    assertThat(detached(a)).isEmpty();
  }

  @Tag("slow")
  @Test
  void aThousandTablesAreReadDuringAnOutageAndWritableAfterIt() {
    twoParts();
    IntStream.range(1, 1000).forEach(i -> a.sql(table("t" + i)));
    world.keeper().setAvailable(false);
    seconds(20);
    assertThat(a.engine().tables())
        .hasSize(1000)
        .allMatch(table -> table.replica().orElseThrow().readOnly());
    assertThat(rows(a)).containsExactly(1, 2);
    world.keeper().setAvailable(true);
    assertThat(
            world.runUntil(
                Duration.ofSeconds(30),
                () ->
                    a.engine().tables().stream()
                        .noneMatch(table -> table.replica().orElseThrow().readOnly())))
        .isTrue();
    assertThat(a.insert("INSERT INTO t999 VALUES (0, 1, 1)").rows()).isEqualTo(1);
  }

  @Test
  void statementsOnAReadOnlyReplicaEndAndSayWhy() {
    twoParts();
    b.ensemble().setReachable(false);
    seconds(60);
    for (String statement :
        List.of(
            "ALTER TABLE t ADD COLUMN z Int8",
            "TRUNCATE TABLE t",
            "OPTIMIZE TABLE t",
            "DELETE FROM t WHERE 1",
            "SYSTEM SYNC REPLICA t")) {
      refused(ErrorCode.TABLE_IS_READ_ONLY, () -> b.sql(Duration.ofMinutes(1), statement));
    }
    assertThat(
            refused(
                ErrorCode.UNFINISHED,
                () ->
                    a.sql(
                        Duration.ofMinutes(3),
                        "ALTER TABLE t ADD COLUMN z Int8 SETTINGS alter_sync = 2")))
        .contains("[b] after 120 s");
    a.sql("ALTER TABLE t ADD COLUMN y Int8 SETTINGS alter_sync = 3");
    b.ensemble().setReachable(true);
    endsWith(1, 2);
    assertThat(b.sql("SELECT sum(y + z) FROM t")).containsExactly("0");
  }

  @Test
  void eachReplicaHasFilesOfItsOwnAndTheLastTakesTheZnodesWithIt() {
    twoParts();
    a.sql("DROP TABLE t");
    a.stop();
    endsWith(1, 2);
    b.sql("DROP TABLE t");
    assertThat(world.keeper().get("/t")).isEmpty();
  }

  @Test
  void aQuorumCountsWhoHasTheBlockAndAStaleReplicaRefusesConsistentReads() {
    SimReplica c = world.add("c");
    create();
    String consistent = "SELECT x FROM t ORDER BY x SETTINGS select_sequential_consistency = 1";
    c.sql("SYSTEM STOP FETCHES t");
    insert(a, 1, "insert_quorum = 2");
    refused(ErrorCode.REPLICA_IS_NOT_IN_QUORUM, () -> c.sql(consistent));
    insert(c, 2, "insert_quorum = 3"); // a stale one may write
    refused(
        ErrorCode.UNKNOWN_STATUS_OF_INSERT,
        () -> insert(a, 3, "insert_quorum = 3", "insert_quorum_timeout = 5000"));
    assertThat(rows(b)).containsExactly(1, 2, 3);
    assertThat(b.sql(consistent)).containsExactly("1", "2");
    assertThat(b.sql("SELECT count() FROM t SETTINGS select_sequential_consistency = 1"))
        .containsExactly("2");
    c.stop();
    refused(ErrorCode.TOO_FEW_LIVE_REPLICAS, () -> insert(a, 4, "insert_quorum = 3"));
    c.start();
    endsWith(1, 2, 3);
    assertThat(c.sql(consistent)).hasSize(3);
  }
}
