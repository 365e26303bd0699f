package io.coppice.simulation.story;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Op;
import io.coppice.coordination.sim.Fault;
import io.coppice.coordination.sim.SimEnsemble;
import io.coppice.engine.InsertResult;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.probe.Probe;
import io.coppice.simulation.SimReplica;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Rows that were doubled or dropped elsewhere; see docs/testing/reliability.md. */
class DedupStoriesTest extends TwoReplicas {
  private static final String BOTH = "insert_deduplication_version = 'compatible_double_hashes'";
  private static final String TOKEN = "insert_deduplication_token = 'one'";

  @Test
  void rowsWhoseIdHasLeftTheWindowAreTakenAgainByAReplicaThatHasSeenIt() {
    create("replicated_deduplication_window = 1");
    a.sql("SYSTEM STOP CLEANUP t");
    insert(a, 1);
    assertThat(insert(a, 1).rows()).isZero();
    insert(b, 2);
    seconds(31);
    assertThat(insert(a, 2).rows()).isZero();
    assertThat(insert(a, 1).rows()).isEqualTo(1);
    endsWith(1, 1, 2);
  }

  @Test
  @Tag("extended")
  void afterAPowerCutAtEveryOperationAnIdIsThereExactlyIfItsPartIs() {
    create("max_replicated_merges_in_queue = 0");
    long before = a.disk().operations();
    insert(a, 0);
    long operations = a.disk().operations() - before;
    for (int cut = 1; cut <= operations + 1; cut++) {
      a.sql("TRUNCATE TABLE t");
      if (cut > operations) { // the part is durable, and its commit is lost
        a.ensemble().failNext(Fault.LOSE_REQUEST, COMMIT);
        a.ensemble().afterNext(COMMIT, a::crash);
      } else {
        a.disk().crashAt(a.disk().operations() + cut);
      }
      boolean acknowledged = succeeds(() -> insert(a, 1));
      a.crash();
      a.start();
      int there = rows(a).size();
      assertThat(world.keeper().children("/t/deduplication_hashes"))
          .as("cut at %d", cut)
          .hasSize(there);
      assertThat(there).isBetween(acknowledged ? 1 : 0, 1);
      assertThat(insert(b, 1).duplicateRows()).isEqualTo(there);
    }
    assertThat(world.hits(Probe.UNEXPECTED_PART)).isPositive();
    endsWith(1);
  }

  @Test
  @Tag("extended")
  void aPlainTableHasIdAndPartTogetherAfterAPowerCutToo() {
    a.sql(
        "CREATE TABLE t "
            + COLUMNS
            + " ENGINE = MergeTree ORDER BY x SETTINGS non_replicated_deduplication_window = 10");
    boolean acknowledged = false;
    for (int cut = 0; !acknowledged; cut++) {
      a.sql("TRUNCATE TABLE t");
      a.disk().crashAt(a.disk().operations() + cut);
      acknowledged = succeeds(() -> insert(a, 1));
      a.crash();
      a.start();
      int there = rows(a).size();
      assertThat(there).isBetween(acknowledged ? 1 : 0, 1);
      assertThat(insert(a, 1).duplicateRows()).as("cut at %d", cut).isEqualTo(there);
    }
  }

  private static boolean succeeds(Runnable call) {
    try {
      call.run();
      return true;
    } catch (EngineException e) {
      return false;
    }
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(
      strings = {
        "TRUNCATE TABLE t",
        "ALTER TABLE t DROP PARTITION 0",
        "ALTER TABLE t DETACH PARTITION 0",
        "ALTER TABLE t DROP PART '0_0_0_0'",
        "ALTER TABLE t DETACH PART '0_0_0_0'"
      })
  void whatIsDroppedMayComeAgainAndWhatIsDeletedIsToldAsADuplicate(String removal) {
    create();
    insert(a, 1);
    a.sql(removal);
    assertThat(insert(b, 1).rows()).isEqualTo(1);
    endsWith(1);
    a.sql("ALTER TABLE t DELETE WHERE 1");
    endsWith();
    assertThat(insert(b, 1).duplicateRows()).isEqualTo(1);
  }

  @Test
  void theAnswerSaysWhatWasWrittenAndWhatWasKnown() {
    create();
    insert(a, 1, BOTH);
    InsertResult half =
        b.insert("INSERT INTO t SETTINGS " + BOTH + " VALUES (0, 1, 1), (1, 2, 2), (1, 3, 3)");
    assertThat(List.of(half.rows(), half.duplicateRows())).containsExactly(2L, 1L);
    assertThat(half.parts()).map(PartName::text).containsExactly("1_0_0_0");
    assertThat(insert(b, 1, "insert_deduplicate = 0").rows()).isEqualTo(1);
    endsWith(1, 1, 2, 3);
  }

  @Test
  void theDefaultKnowsRowsAgainThatEitherSchemeHasWritten() {
    create();
    String old = "insert_deduplication_version = 'old_separate_hashes'";
    String unified = "insert_deduplication_version = 'new_unified_hash'";
    insert(a, 1, old);
    insert(a, 2, unified);
    insert(a, 3, BOTH);
    insert(a, 4);
    assertThat(world.keeper().children("/t/blocks")).hasSize(2);
    assertThat(world.keeper().children("/t/deduplication_hashes")).hasSize(3);
    assertThat(List.of(insert(b, 4), insert(b, 4, unified), insert(b, 4, BOTH)))
        .allMatch(result -> result.rows() == 0);
    assertThat(List.of(insert(b, 1), insert(b, 2), insert(b, 3, old), insert(b, 3, unified)))
        .allMatch(result -> result.rows() == 0);
  }

  @Tag("slow")
  @Test
  void anInsertOfManyBlocksThatIsCutAtAThousandPointsAndSentAgainHasEachRowOnce() {
    b.stop();
    create();
    String insert =
        "INSERT INTO t SETTINGS max_insert_block_size = 2, min_insert_block_size_rows = 0,"
            + " min_insert_block_size_bytes = 0 VALUES (0, 1, 0), (1, 2, 0), (0, 3, 0)";
    long before = a.disk().operations();
    assertThat(a.insert(insert).parts()).hasSize(3);
    long operations = a.disk().operations() - before;
    Set<Long> survived = new TreeSet<>();
    for (int point = 0; point < 1000; point++) {
      a.sql("TRUNCATE TABLE t");
      if (point % 10 == 0) {
        int[] passing = {point / 10 % 3};
        a.ensemble().failNext(Fault.CUT_BEHIND, ops -> COMMIT.test(ops) && passing[0]-- == 0);
        a.ensemble().afterNext(COMMIT, a.disk()::crash);
      } else {
        a.disk().crashAt(a.disk().operations() + point % operations);
      }
      succeeds(() -> a.insert(insert));
      a.crash();
      a.start();
      survived.add(a.insert(insert).duplicateRows());
      assertThat(rows(a)).as("point %d", point).containsExactly(1, 2, 3);
      a.sql("ALTER TABLE t DROP DETACHED PARTITION ALL SETTINGS allow_drop_detached = 1");
    }
    assertThat(survived).containsExactly(0L, 1L, 2L, 3L);
  }

  @Test
  void theLastIdGrowsOldByTheClock() {
    create("replicated_deduplication_window_seconds = 1");
    insert(a, 1);
    seconds(3);
    assertThat(insert(a, 1).rows()).isEqualTo(1);
  }

  @Test
  void theLoserOfARaceForATokenFetchesTheWinnersPart() {
    create();
    b.ensemble().beforeNext(COMMIT, () -> world.begin(() -> insert(a, 1, TOKEN)).join());
    assertThat(insert(b, 2, TOKEN).duplicateRows()).isEqualTo(1);
    assertThat(world.hits(Probe.INSERT_RACE_LOST)).isEqualTo(1);
    endsWith(1);
  }

  @Test
  @Tag("extended")
  void aQuorumInsertThatFailsAtAnyPointAndIsSentAgainCountsOnce() {
    SimReplica c = world.add("c");
    create();
    List<Integer> sent = new ArrayList<>();
    for (Fault fault : Fault.values()) {
      for (String point :
          List.of("/block-", "/log/log-", "/log_pointer", "/quorum/failed_parts/")) {
        for (int variant = 0; variant < 4; variant++) {
          int x = sent.size();
          sent.add(x);
          String[] settings = {
            "insert_quorum = 2",
            "insert_quorum_timeout = 90000",
            "insert_quorum_parallel = " + variant % 2,
            "insert_deduplication_token = '" + x + "'"
          };
          (point.matches("/quorum.*|/log_pointer") ? b : a)
              .ensemble()
              .failNext(fault, SimEnsemble.touching(point));
          if (variant >= 2) {
            a.ensemble().afterNext(COMMIT, a.disk()::crash);
          }
          succeeds(() -> insert(a, x, settings));
          assertThat(
                  IntStream.range(0, 5)
                      .anyMatch(
                          attempt -> {
                            seconds(attempt); // b may still be connecting again
                            return succeeds(() -> insert(c, x, settings));
                          }))
              .as("%s at %s", fault, point)
              .isTrue();
          a.start();
          world.settle();
        }
      }
    }
    assertThat(world.hits(Probe.QUORUM_FAILED)).isPositive();
    endsWith(sent.toArray(Integer[]::new));
  }

  /** As those do that give up other parts. */
  private void overtakeGivingUp(int times) {
    if (times > 0) {
      b.ensemble()
          .beforeNext(
              SimEnsemble.touching("/quorum/failed_parts/"),
              () -> {
                world.keeper().apply(Op.set("/t/log", ""));
                overtakeGivingUp(times - 1);
              });
    }
  }

  @Test
  void whoIsOvertakenInGivingUpAQuorumDoesNotBackOff() {
    create();
    b.sql("SYSTEM STOP FETCHES t");
    refused(
        ErrorCode.UNKNOWN_STATUS_OF_INSERT,
        () -> insert(a, 1, "insert_quorum = 2", "insert_quorum_timeout = 1000"));
    a.stop();
    overtakeGivingUp(20);
    b.sql("SYSTEM START FETCHES t");
    seconds(1);
    assertThat(b.ensemble().waitingHooks()).isZero();
    assertThat(world.hits(Probe.QUORUM_FAILED)).isEqualTo(1);
  }

  @Test
  void anInsertIsNoDuplicateOfAPartThatMayYetBeGivenUp() {
    create();
    a.ensemble().afterNext(COMMIT, a.disk()::crash);
    refused(ErrorCode.NETWORK_ERROR, () -> insert(a, 1, "insert_quorum = 2"));
    assertThat(refused(ErrorCode.UNKNOWN_STATUS_OF_INSERT, () -> insert(b, 1)))
        .contains("abandoned");
    assertThat(insert(b, 1).rows()).isEqualTo(1);
    a.start();
    endsWith(1);
    assertThat(detached(a)).containsExactly("noquorum_0_0_0_0");
  }

  @ParameterizedTest
  @EnumSource(Fault.class)
  void anInsertFindsOutByItselfWhatBecameOfItsCommit(Fault fault) {
    create();
    a.ensemble().failNext(fault, COMMIT);
    assertThat(insert(a, 1, "insert_deduplicate = 0").rows()).isEqualTo(1);
    seconds(120);
    endsWith(1);
  }

  @Test
  void whileTheCoordinatorIsAwayTheAnswerIsUnknownAndTheFilesStay() {
    create();
    a.ensemble().failNext(Fault.LOSE_REPLY, COMMIT);
    a.ensemble().afterNext(COMMIT, () -> a.ensemble().setReachable(false));
    refused(ErrorCode.UNKNOWN_STATUS_OF_INSERT, () -> insert(a, 1));
    refused(ErrorCode.TABLE_IS_READ_ONLY, () -> insert(a, 1));
    seconds(1000);
    a.ensemble().setReachable(true);
    endsWith(1);
  }

  @Test
  void sequentialQuorumsWaitInLineAndSuccessMeansThatAMajorityHasThePart() {
    SimReplica c = world.add("c");
    SimReplica d = world.add("d");
    create();
    c.sql("SYSTEM STOP FETCHES t");
    d.sql("SYSTEM STOP FETCHES t");
    String inLine = "insert_quorum = 'auto', insert_quorum_parallel = 0";
    var first = world.begin(() -> insert(a, 1, inLine));
    seconds(1);
    var second = world.begin(() -> insert(b, 2, inLine));
    refused(
        ErrorCode.UNSATISFIED_QUORUM_FOR_PREVIOUS_WRITE,
        () -> insert(a, 3, inLine, "insert_quorum_timeout = 60000"));
    assertThat(first.done() || second.done()).as("two of four are no majority").isFalse();
    c.sql("SYSTEM START FETCHES t");
    first.join();
    second.join();
    assertThat(world.running())
        .filteredOn(
            machine -> world.keeper().children("/t/replicas/" + machine + "/parts").size() == 2)
        .hasSize(3);
  }

  @Test
  void partsThatAreCommittedTogetherWaitInLineToo() {
    world.everywhere(table("t").replace("p UInt8", "p UInt8 DEFAULT (rand() % 2) * 2 + x % 2"));
    b.sql("SYSTEM STOP FETCHES t");
    String inLine = "insert_quorum = 2, insert_quorum_parallel = 0, insert_quorum_timeout = 5000";
    String group = "INSERT INTO t (x) SETTINGS " + inLine + " VALUES (2), (3)";
    refused(ErrorCode.UNKNOWN_STATUS_OF_INSERT, () -> insert(a, 1, inLine));
    refused(ErrorCode.UNSATISFIED_QUORUM_FOR_PREVIOUS_WRITE, () -> a.insert(group));
    assertThat(rows(a)).containsExactly(1);
    b.sql("SYSTEM START FETCHES t");
    seconds(60);
    a.insert(group);
    endsWith(1, 2, 3);
  }
}
