package io.coppice.simulation.story;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.disk.AtomicFile;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.ForwardingCoordinator;
import io.coppice.coordination.MultiResult;
import io.coppice.coordination.Op;
import io.coppice.coordination.sim.Fault;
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
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Small parts that come in a stream link each other's files and are fetched together, and no row is
 * lost by that.
 */
class SmallPartStoriesTest extends TwoReplicas {
  private static final String NO_MERGES = "max_replicated_merges_in_queue = 0";
  private static final int STREAM = 40;

  private static boolean isBatch(List<Op> ops) {
    return ops.stream().filter(SmallPartStoriesTest::registersPart).count() > 1;
  }

  private static boolean registersPart(Op op) {
    return op.kind() == Op.Kind.CREATE && op.path().contains("/parts/");
  }

  private static Integer[] upTo(int count) {
    return IntStream.range(0, count).boxed().toArray(Integer[]::new);
  }

  /** Leaves the entries of so many rows in the queue of a replica that knows its source. */
  private void backlog(SimReplica behind, int count) {
    insert(a, 0);
    behind.sql("SYSTEM SYNC REPLICA t");
    behind.sql("SYSTEM STOP FETCHES t");
    IntStream.range(1, count).forEach(x -> insert(a, x));
    seconds(1);
  }

  private void stream(int from, int to) {
    for (int x = from; x < to; x++) {
      insert(a, x);
      world.run(Duration.ofMillis(5));
    }
  }

  private static int links(SimReplica on, String part, String file) {
    return on.call(
        Duration.ofMinutes(1),
        engine -> on.table("t").directory().linkCount(part + "/" + file).orElseThrow());
  }

  @Test
  @Tag("extended")
  void aStreamOfPartsLinksEqualFilesOnBothReplicasWithinALimit() {
    create(NO_MERGES);
    stream(0, 150);
    endsWith(upTo(150));
    for (SimReplica replica : List.of(a, b)) {
      List<String> parts = replica.parts("t");
      assertThat(parts)
          .map(part -> links(replica, part, "columns.txt"))
          .startsWith(1)
          .anyMatch(count -> count > 20)
          .allMatch(count -> count <= 65);
      assertThat(parts).map(part -> links(replica, part, "checksums.txt")).containsOnly(1);
    }
  }

  @Test
  @Tag("extended")
  void aDamagedSharedFileFailsOneInsertAndIsNotSharedAgain() {
    create(NO_MERGES);
    b.stop();
    stream(0, STREAM);
    List<String> linked =
        a.parts("t").stream().filter(part -> links(a, part, "columns.txt") > 1).toList();
    a.call(
        Duration.ofMinutes(1),
        engine -> {
          for (String part : linked) {
            AtomicFile.write(a.table("t").directory(), part + "/columns.txt", new byte[] {'?'});
          }
          return linked;
        });
    assertThatThrownBy(() -> insert(a, STREAM)).hasMessageContaining("columns.txt");
    insert(a, STREAM + 1);
    assertThat(rows(a)).hasSize(STREAM + 1).doesNotContain(STREAM);
  }

  @Test
  void partsThatComeSeldomHaveTheirOwnFiles() {
    create(NO_MERGES);
    for (int x = 0; x < STREAM; x++) {
      insert(a, x);
      world.run(Duration.ofMillis(200));
    }
    assertThat(a.parts("t")).map(part -> links(a, part, "columns.txt")).containsOnly(1);
  }

  @Test
  @Tag("extended")
  void linkedFilesSurvivePowerCutsOfBothReplicas() {
    create();
    for (int round = 0; round < 3; round++) {
      stream(round * STREAM, (round + 1) * STREAM);
      world.run(Duration.ofMillis(world.random().nextInt(60)));
      a.crash();
      b.crash();
      a.start();
      b.start();
      seconds(60);
    }
    endsWith(upTo(3 * STREAM));
    assertThat(world.hits(Probe.BROKEN_PART) + world.hits(Probe.MISSING_PART)).isZero();
  }

  @Test
  void aBacklogIsFetchedInFewTransactions() {
    create(NO_MERGES);
    backlog(b, STREAM);
    List<List<Op>> registrations = new ArrayList<>();
    world.keeper().observe((session, ops, result) -> registrations.add(ops));
    b.sql("SYSTEM START FETCHES t");
    endsWith(upTo(STREAM));
    assertThat(registrations)
        .filteredOn(ops -> ops.stream().anyMatch(SmallPartStoriesTest::registersPart))
        .hasSize(3);
  }

  @ParameterizedTest
  @Tag("extended")
  @EnumSource(Fault.class)
  void aBatchSurvivesEachFaultOfItsTransaction(Fault fault) {
    create(NO_MERGES);
    backlog(b, 8);
    b.ensemble().failNext(fault, SmallPartStoriesTest::isBatch);
    b.sql("SYSTEM START FETCHES t");
    endsWith(upTo(8));
    assertThat(b.ensemble().waitingHooks()).isZero();
  }

  @ParameterizedTest
  @Tag("extended")
  @EnumSource(SimPartTransport.Fault.class)
  void aBatchSurvivesEachFaultOfItsTransfers(SimPartTransport.Fault fault) {
    create(NO_MERGES);
    backlog(b, STREAM);
    world.transport().chance(fault, 0.3);
    b.sql("SYSTEM START FETCHES t");
    seconds(5);
    world.transport().calm();
    endsWith(upTo(STREAM));
  }

  @Test
  void aDamagedPartHoldsUpNoOtherOfItsBatch() {
    create(NO_MERGES);
    backlog(b, 5);
    a.damage("t", "0_2_2_0");
    b.sql("SYSTEM START FETCHES t");
    seconds(1);
    assertThat(rows(b)).containsExactly(0, 1, 3, 4);
  }

  @Test
  void aDropDuringABatchTakesOnlyItsOwnRows() {
    create(NO_MERGES);
    backlog(b, 3);
    a.insert("INSERT INTO t VALUES (1, 3, 3)");
    seconds(1);
    world.transport().chance(SimPartTransport.Fault.DELAY, 1);
    b.sql("SYSTEM START FETCHES t");
    world.run(Duration.ofMillis(100));
    b.sql("ALTER TABLE t DROP PARTITION 1 SETTINGS alter_sync = 1");
    world.transport().calm();
    endsWith(upTo(3));
  }

  @Test
  void theChecksNoticeABatchThatMixesUpItsParts() {
    SimReplica c = world.add("c", config -> config, MixedUpBatches::new);
    create(NO_MERGES);
    backlog(c, 5);
    c.sql("SYSTEM START FETCHES t");
    assertThatThrownBy(() -> endsWith(upTo(5)))
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining("checksums differ");
  }

  /** A planted fault: all znodes of a batch get the header of its last part. */
  private static final class MixedUpBatches extends ForwardingCoordinator {
    MixedUpBatches(Coordinator session) {
      super(session);
    }

    @Override
    public List<MultiResult> pipeline(List<List<Op>> transactions) {
      return session.pipeline(
          transactions.stream().map(ops -> isBatch(ops) ? mixedUp(ops) : ops).toList());
    }

    private static List<Op> mixedUp(List<Op> ops) {
      byte[] last = ops.get(ops.size() - 1).data();
      return ops.stream().map(op -> registersPart(op) ? Op.create(op.path(), last) : op).toList();
    }
  }

  /** The directory stayed when the disk was full and the entry was then dropped. */
  @Test
  void anEmptyPartThatDoesNotFitOnTheDiskLeavesNoDirectory() {
    create(NO_MERGES);
    insert(a, 0);
    b.stop();
    a.disk().fill();
    assertThatThrownBy(
            () ->
                a.call(
                    Duration.ofMinutes(1),
                    engine ->
                        replica(a)
                            .tenures()
                            .replica()
                            .local()
                            .emptyPart(PartName.parse("0_1_1_0"))))
        .hasMessageContaining("No space left");
    assertThat(
            a.<Boolean>call(
                Duration.ofMinutes(1),
                engine -> a.table("t").directory().exists("tmp_empty_0_1_1_0")))
        .isFalse();
  }
}
