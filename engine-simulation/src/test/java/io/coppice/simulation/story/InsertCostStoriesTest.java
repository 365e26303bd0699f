package io.coppice.simulation.story;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.coordination.ForwardingCoordinator;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.Znode;
import io.coppice.coordination.sim.Fault;
import io.coppice.coordination.sim.SimEnsemble;
import io.coppice.engine.InsertResult;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.log.Action;
import io.coppice.replicated.log.LogEntry;
import io.coppice.replicated.probe.Probe;
import io.coppice.simulation.EarlierRelease;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.SimWorld;
import java.time.Duration;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What inserts ask of ZooKeeper, and that asking less changes no result. */
@Tag("extended")
class InsertCostStoriesTest extends TwoReplicas {
  private static final String NO_MERGES = "max_replicated_merges_in_queue = 0";
  private static final int STEADY = 10;

  private final List<List<Op>> transactions = new ArrayList<>();

  private void record() {
    world.keeper().observe((session, ops, result) -> transactions.add(ops));
  }

  private long operations(Op.Kind kind, String path) {
    return transactions.stream()
        .flatMap(List::stream)
        .filter(op -> op.kind() == kind && op.path().contains(path))
        .count();
  }

  private static Integer[] upTo(int count) {
    return IntStream.range(0, count).boxed().toArray(Integer[]::new);
  }

  private void becomeSteady() {
    IntStream.range(0, STEADY - 1).forEach(x -> insert(a, x));
    assertThat(insert(a, STEADY - 1).roundTrips()).isEqualTo(1);
  }

  @Test
  void aSteadyWriterTakesOneRoundTripAfterAnyPauseAndHoldsNoZnode() {
    create(NO_MERGES);
    becomeSteady();
    assertThat(world.keeper().children("/t/block_numbers/0")).isEmpty();
    seconds(100);
    InsertResult next = insert(a, STEADY);
    assertThat(next.roundTrips()).isEqualTo(1);
    assertThat(next.parts()).map(PartName::text).containsExactly("0_10_10_0");
    assertThat(insert(a, STEADY).duplicateRows()).isEqualTo(1);
    endsWith(upTo(STEADY + 1));
  }

  @Test
  void anInsertAfterAnotherReplicasGetsAHigherNumber() {
    create(NO_MERGES);
    becomeSteady();
    long other = insert(b, STEADY).parts().get(0).minBlock();
    assertThat(insert(a, STEADY + 1).parts().get(0).minBlock()).isGreaterThan(other);
    assertThat(world.hits(Probe.RESERVED_NUMBER_OVERTAKEN)).isEqualTo(1);
    endsWith(upTo(STEADY + 2));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "ALTER TABLE t DELETE WHERE 1 SETTINGS mutations_sync = 2",
        "ALTER TABLE t DROP PARTITION 0 SETTINGS alter_sync = 2",
        "TRUNCATE TABLE t"
      })
  void aReservedNumberHoldsUpNoStatementAndIsNotUsedAfterIt(String removal) {
    create();
    becomeSteady();
    b.sql(Duration.ofSeconds(2), removal);
    insert(a, 50);
    endsWith(50);
  }

  @Test
  void mergesSpanTheReservedNumberOfAReplicaThatHasLostPower() {
    create(NO_MERGES);
    becomeSteady();
    b.sql("SYSTEM SYNC REPLICA t");
    a.crash();
    insert(b, STEADY);
    b.sql(Duration.ofSeconds(2), "OPTIMIZE TABLE t FINAL SETTINGS optimize_throw_if_noop = 1");
    assertThat(b.parts("t")).containsExactly("0_0_11_1");
    a.start();
    endsWith(upTo(STEADY + 1));
  }

  @Test
  void aCommitWithAReservedNumberSurvivesEachFault() {
    create("replicated_reserve_block_number_after = 1");
    int x = 0;
    for (Fault fault : Fault.values()) {
      for (int i = 0; i < 3; i++) {
        insert(a, x++);
      }
      a.ensemble().failNext(fault, SimEnsemble.touching("/next-"));
      insert(a, x++, "insert_deduplicate = 0");
    }
    endsWith(upTo(x));
  }

  @Test
  void concurrentInsertsShareAPartAndEachKeepsItsIdAndAnswer() {
    create(NO_MERGES);
    insert(a, 5);
    // Two parts are written at a time. The other inserts arrive while both commits wait.
    a.ensemble().beforeNext(COMMIT, () -> seconds(1));
    a.ensemble().beforeNext(COMMIT, () -> seconds(1));
    List<InsertResult> results =
        IntStream.range(0, 12).mapToObj(x -> world.begin(() -> insert(a, x))).toList().stream()
            .map(SimWorld.Task::join)
            .toList();
    for (int x = 0; x < 12; x++) {
      assertThat(List.of(results.get(x).rows(), results.get(x).duplicateRows()))
          .isEqualTo(x == 5 ? List.of(0L, 1L) : List.of(1L, 0L));
      assertThat(insert(b, x).duplicateRows()).isEqualTo(1);
    }
    assertThat(a.parts("t")).hasSizeLessThanOrEqualTo(5);
    assertThat(world.keeper().children("/t/deduplication_hashes")).hasSize(12);
    assertThat(world.keeper().children("/t/blocks")).isEmpty();
    endsWith(upTo(12));
  }

  @Test
  void aBusyTableWithTwoReplicasTakesLessThanFourTransactionsAnInsert() {
    create();
    record();
    for (int x = 0; x < 100; x++) {
      insert(a, x);
      world.run(Duration.ofMillis(5));
    }
    world.settle();
    assertThat(transactions).hasSizeLessThan(400);
    endsWith(upTo(100));
  }

  @Test
  void aLongLogIsTrimmedBeforeTheCleanupUnlessAReplicaIsOffline() {
    create("cleanup_delay_period = 3000", "max_replicated_logs_to_keep = 20");
    b.stop();
    String entry = LogEntry.of(0, "a", new Action.SyncPinnedPartUuids()).text();
    for (int i = 0; i < 400; i++) {
      world.keeper().apply(Op.create(Op.Kind.CREATE_SEQUENTIAL, "/t/log/log-", entry));
    }
    seconds(5);
    assertThat(world.keeper().children("/t/log")).hasSize(400);
    b.start();
    seconds(5);
    assertThat(world.keeper().children("/t/log")).hasSizeLessThan(300);
    assertThat(world.hits(Probe.REPLICA_MARKED_LOST)).isZero();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void besideAServerOrAnEarlierReleaseNothingIsLeftOut(boolean server) {
    create(NO_MERGES);
    becomeSteady();
    SimReplica c =
        server
            ? world.addServer("c", "26.3", ZoneOffset.UTC)
            : world.add("c", config -> config, EarlierRelease::new);
    c.sql(table("t", NO_MERGES));
    world.settle();
    assertThat(insert(c, 0).duplicateRows()).isEqualTo(1);
    record();
    for (int x = STEADY; x < 3 * STEADY; x++) {
      assertThat(insert(a, x).roundTrips()).isEqualTo(2);
    }
    endsWith(upTo(3 * STEADY));
    assertThat(world.keeper().children("/t/blocks")).hasSize(2 * STEADY);
    assertThat(operations(Op.Kind.CREATE_SEQUENTIAL, "/a/queue/")).isEqualTo(2 * STEADY);
  }

  @Test
  void aReplicaThatIsFarBehindFetchesThePartsThatExist() {
    create();
    insert(a, 0);
    b.sql("SYSTEM SYNC REPLICA t");
    b.stop();
    IntStream.range(1, 120).forEach(x -> a.insert("INSERT INTO t VALUES (1, %s, 0)".formatted(x)));
    insert(a, 120);
    a.sql("OPTIMIZE TABLE t FINAL");
    record();
    b.start();
    b.sql("SYSTEM SYNC REPLICA t LIGHTWEIGHT");
    assertThat(rows(b)).containsExactly(upTo(121));
    endsWith(upTo(121));
    assertThat(operations(Op.Kind.CREATE, "/b/parts/1_")).isEqualTo(1);
    assertThat(operations(Op.Kind.CREATE_SEQUENTIAL, "/b/queue/")).isLessThanOrEqualTo(3);
  }

  @Test
  void cleaningIdsReadsOnlyThoseThatItRemoves() {
    List<Read> reads = new ArrayList<>();
    SimReplica c =
        world.add(
            "c",
            config -> config,
            sound ->
                new ForwardingCoordinator(sound) {
                  @Override
                  public List<Optional<Znode>> read(List<Read> asked) {
                    reads.addAll(asked);
                    return session.read(asked);
                  }
                });
    c.sql(table("t", "replicated_deduplication_window = 40"));
    IntStream.range(0, 40).forEach(x -> insert(c, x));
    seconds(31);
    reads.clear();
    for (int x = 40; x < 43; x++) {
      insert(c, x);
      seconds(31);
      assertThat(world.keeper().children("/t/deduplication_hashes")).hasSize(40);
    }
    assertThat(reads).filteredOn(read -> read.path().contains("_hashes/")).hasSize(3);
    assertThat(reads).noneMatch(read -> read.ofChildren() && read.path().endsWith("_hashes"));
    assertThat(List.of(insert(c, 2).rows(), insert(c, 3).rows())).containsExactly(1L, 0L);
    seconds(3700);
    assertThat(world.keeper().children("/t/deduplication_hashes")).isEmpty();
  }

  @Test
  void aProducerOfANullTableKeepsItsMarkOnBothReplicasWhileTheViewIsRenamed() {
    create();
    world.everywhere("CREATE TABLE front " + COLUMNS + " ENGINE = Null");
    world.everywhere("CREATE MATERIALIZED VIEW v TO t AS SELECT * FROM front");
    String insert =
        "INSERT INTO front SETTINGS coppice_producer = 'p', coppice_producer_sequence = 0 SELECT 0, number, 0 FROM numbers(%s)";
    a.sql(insert.formatted(2));
    a.sql("RENAME TABLE v TO w");
    a.sql(insert.formatted(3));
    b.sql(insert.formatted(4));
    b.sql("RENAME TABLE v TO w");
    b.sql(insert.formatted(5));
    endsWith(upTo(5));
  }

  /** The stored log pointers never reach the end of the log while this runs. */
  private SimWorld.Task<Integer> keepInserting(int count) {
    return world.begin(
        () -> {
          for (int x = 0; x < count; x++) {
            a.insert("INSERT INTO t VALUES (1, %s, 0)".formatted(x));
            world.run(Duration.ofMillis(60));
          }
          return count;
        });
  }

  @Test
  void aLostPartIsGivenUpAndAPartitionForgottenWhileInsertsGoOn() {
    create(NO_MERGES);
    insert(a, 1000);
    b.sql("SYSTEM SYNC REPLICA t");
    b.sql("SYSTEM STOP FETCHES t");
    insert(a, 1001);
    ruin(a, "0_1_1_0");
    SimWorld.Task<Integer> inserts = keepInserting(80);
    b.sql("SYSTEM START FETCHES t");
    assertThat(world.runUntil(Duration.ofSeconds(3), () -> world.hits(Probe.PART_LOST) > 0))
        .isTrue();
    b.sql("ALTER TABLE t DROP PARTITION 0 SETTINGS alter_sync = 2");
    world.run(Duration.ofMillis(130));
    b.sql("ALTER TABLE t FORGET PARTITION 0");
    assertThat(inserts.done()).isFalse();
    endsWith(upTo(inserts.join()));
  }
}
