package io.coppice.simulation.story;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.ForwardingCoordinator;
import io.coppice.coordination.MultiResult;
import io.coppice.coordination.MultiResult.Committed;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.SequentialName;
import io.coppice.coordination.Znode;
import io.coppice.coordination.sim.Fault;
import io.coppice.coordination.sim.FaultPlan;
import io.coppice.coordination.sim.SimEnsemble;
import io.coppice.engine.ReplicationConfig;
import io.coppice.replicated.probe.Probe;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.Weather;
import java.io.UncheckedIOException;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What an operator does to replicas, and is told by them. */
@Tag("simulation")
class OperatorStoriesTest extends TwoReplicas {
  @ParameterizedTest
  @ValueSource(
      strings = {
        "SELECT sum(x) FROM t",
        "CHECK TABLE t",
        "SYSTEM RESTART REPLICA t; SELECT x FROM t WHERE x = 1",
        "OPTIMIZE TABLE t FINAL"
      })
  void aPartWhoseDirectoryHasVanishedIsFetched(String statements) {
    create();
    insert(a, 1);
    world.settle();
    b.call(
        Duration.ofMinutes(1),
        engine -> {
          b.table("t").directory().deleteRecursively("0_0_0_0");
          return engine;
        });
    try {
      Stream.of(statements.split("; "))
          .forEach(
              statement -> assertThat(b.sql(statement)).noneMatch(row -> row.contains("Fault[")));
    } catch (EngineException | UncheckedIOException e) {
      assertThat(e).hasRootCauseInstanceOf(NoSuchFileException.class);
    }
    seconds(5);
    endsWith(1);
  }

  @Test
  void aLateRequestOfADroppedReplicaSparesItsSuccessor() {
    create();
    insert(a, 1);
    List<Op> dropping = new ArrayList<>();
    b.ensemble()
        .beforeNext(
            ops ->
                ops.stream()
                        .anyMatch(
                            op -> op.kind() == Op.Kind.DELETE && op.path().endsWith("/b/host"))
                    && dropping.addAll(ops),
            () -> {});
    b.sql("DROP TABLE t SYNC");
    b.sql(table("t"));
    b.stop();
    assertThat(dropping).isNotEmpty();
    assertThat(world.keeper().apply(dropping.toArray(Op[]::new)))
        .isInstanceOf(MultiResult.Refused.class);
    b.start();
    endsWith(1);
  }

  @Test
  void partsThatWereSetAsideAreNotAttachedWithTheirPartition() {
    create();
    insert(a, 1);
    world.settle();
    ruin(b, "0_0_0_0");
    seconds(5);
    b.sql("ALTER TABLE t ATTACH PARTITION ALL");
    endsWith(1);
    assertThat(b.sql("SELECT partition_id, reason FROM system.detached_parts"))
        .containsExactly("0\tbroken");
  }

  @Test
  void systemReplicasAsksZooKeeperOnlyForColumnsThatNeedIt() {
    create();
    world.settle();
    world.setWeather(new Weather(1, 0, 0, 0)); // every request takes time
    long before = world.time().monotonicNanos();
    assertThat(
            a.sql(
                "SELECT table, is_readonly, is_leader, absolute_delay, queue_size FROM system.replicas"))
        .containsExactly("t\t0\t1\t0\t0");
    assertThat(world.time().monotonicNanos()).isEqualTo(before);
    assertThat(a.sql("SELECT table FROM system.replicas WHERE active_replicas = 2"))
        .containsExactly("t");
    assertThat(world.time().monotonicNanos()).isGreaterThan(before);
  }

  @Test
  void aNewReplicaIsBehindUntilItHasItsParts() {
    a.sql(table("t"));
    insert(a, 1);
    a.sql("SYSTEM STOP REPLICATED SENDS");
    b.sql(table("t"));
    assertThat(b.sql("SELECT absolute_delay > 300 FROM system.replicas")).containsExactly("1");
    a.sql("SYSTEM START REPLICATED SENDS");
    endsWith(1);
    assertThat(b.sql("SELECT absolute_delay FROM system.replicas")).containsExactly("0");
  }

  @Test
  void theLogSaysOnceThatATableIsReadOnlyAndThatItIsWritable() {
    create();
    world.settle();
    a.ensemble().setReachable(false);
    seconds(60);
    a.ensemble().setReachable(true);
    world.settle();
    assertThat(world.logged().stream().filter(line -> !line.startsWith("FINE")))
        .satisfiesExactly(
            line ->
                assertThat(line).startsWith("WARNING replica a of /t: the table is read-only: "),
            line ->
                assertThat(line).isEqualTo("INFO replica a of /t: the table is writable again"));
  }

  @Test
  @Tag("extended")
  void mutationsFitARequestWhateverTheNumberOfPartitions() {
    a.sql(table("t"));
    a.sql("INSERT INTO t SELECT number, number, 0 FROM numbers(100)");
    a.ensemble().setRequestLimitBytes(8000);
    a.sql("ALTER TABLE t UPDATE v = 1 IN PARTITION 7 WHERE 1 SETTINGS mutations_sync = 1");
    assertThat(a.sql("SELECT length(block_numbers.number) FROM system.mutations"))
        .containsExactly("1");
    a.sql("ALTER TABLE t UPDATE v = v + 1 WHERE 1 SETTINGS mutations_sync = 1");
    assertThat(a.sql("SELECT sum(v) FROM t")).containsExactly("101");
    world.check();
  }

  /** Regression: the oldest ids of a batch of partitions were deleted before its commit. */
  @Test
  @Tag("extended")
  void truncateKeepsTheIdsOfRowsThatItHasNotDroppedYet() {
    create();
    world.everywhere("SYSTEM STOP MERGES t");
    String insert = "INSERT INTO t VALUES (0, %1$s, 0), (1, %1$s, 0), (2, %1$s, 0)";
    for (int x = 0; x < 50; x++) {
      a.sql(insert.formatted(x));
    }
    a.ensemble().setRequestLimitBytes(25_000);
    a.ensemble()
        .beforeNext(
            COMMIT,
            () -> {
              b.sql(insert.formatted(0));
              seconds(5);
              assertThat(rows(b)).hasSize(150);
            });
    a.sql("TRUNCATE TABLE t");
    assertThat(a.ensemble().waitingHooks()).isZero();
    world.everywhere("SYSTEM START MERGES t");
    a.sql(insert.formatted(1));
    endsWith(1, 1, 1);
  }

  private static final String FIFTY_BLOCKS =
      "INSERT INTO t SETTINGS insert_deduplication_token = 'a', max_block_size = 1, min_insert_block_size_rows = 1 SELECT 0, number, 0 FROM numbers(50)";

  private void insertMoreIdsThanFitARequest() {
    create("max_replicated_merges_in_queue = 0");
    world.everywhere(table("u"));
    a.sql("INSERT INTO u VALUES (0, -2, 0)");
    insert(a, -1);
    a.sql(FIFTY_BLOCKS);
    world.settle();
    a.ensemble().setRequestLimitBytes(6000);
  }

  /** The replica b is of the last release that trusts the ids which a large drop leaves. */
  private void downgradeB() {
    String mark = "/t/replicas/b/coppice";
    String text = world.keeper().get(mark).orElseThrow().text();
    world.keeper().apply(Op.set(mark, text.replace("dropped ids: noted\n", "")));
  }

  /** Regression: if it failed after its first deletions, a retried insert counted twice. */
  @ParameterizedTest
  @Tag("extended")
  @ValueSource(
      strings = {
        "TRUNCATE TABLE t",
        "ALTER TABLE t DROP PARTITION 1",
        "ALTER TABLE t DETACH PARTITION 1",
        "ALTER TABLE t DROP PART '%s'",
        "ALTER TABLE t REPLACE PARTITION 1 FROM u",
        "ALTER TABLE t MOVE PARTITION 1 TO TABLE u"
      })
  void aLargeDropBesideAnEarlierReleaseMustBeForced(String statement) {
    create();
    world.everywhere(table("u"));
    a.sql("INSERT INTO u VALUES (1, -2, 0)");
    insert(a, -1);
    String blocks = FIFTY_BLOCKS.replace("SELECT 0", "SELECT 1");
    a.sql(blocks);
    world.settle();
    a.sql("OPTIMIZE TABLE t FINAL");
    world.settle();
    downgradeB();
    a.ensemble().setRequestLimitBytes(6000);
    String drop = statement.replace("%s", a.parts("t").get(1));
    assertThat(refused(ErrorCode.LIMIT_EXCEEDED, () -> a.sql(drop)))
        .contains("coppice_allow_row_loss = 1");
    refused(ErrorCode.CANNOT_FORGET_PARTITION, () -> a.sql("ALTER TABLE t FORGET PARTITION 1"));
    b.sql(blocks);
    seconds(10);
    assertThat(rows(b)).hasSize(51);

    a.sql(drop + " SETTINGS coppice_allow_row_loss = 1, alter_sync = 2");
    assertThat(b.sql("SELECT count() FROM t WHERE x >= 0")).containsExactly("0");
    b.sql(blocks);
    assertThat(b.sql("SELECT count() FROM t WHERE x >= 0")).containsExactly("50");
  }

  /** Regression: the ids that did not fit were deleted before the commit. */
  @ParameterizedTest
  @Tag("extended")
  @ValueSource(
      strings = {
        "TRUNCATE TABLE t",
        "ALTER TABLE t DROP PARTITION 0",
        "ALTER TABLE t REPLACE PARTITION 0 FROM u"
      })
  void aFailedDropKeepsAllIds(String drop) {
    insertMoreIdsThanFitARequest();
    a.ensemble().failNext(Fault.LOSE_REQUEST, COMMIT);
    assertThat(SeededRuns.succeeds(a, drop)).isFalse();
    insert(b, -1);
    b.sql(FIFTY_BLOCKS);
    seconds(60);
    assertThat(rows(b)).hasSize(51);
    a.sql(drop);
    assertThat(world.keeper().children("/t/deduplication_hashes")).isEmpty();
    assertThat(world.keeper().children("/t/temp")).doesNotContain("coppice_dropped_ids");
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(strings = {"id", "claim", "recovery"})
  void theIdsThatACommittedDropHasLeftDropNoRows(String firstReader) {
    insertMoreIdsThanFitARequest();
    a.ensemble().afterNext(COMMIT, () -> a.ensemble().setReachable(false));
    SeededRuns.succeeds(a, "TRUNCATE TABLE t SETTINGS alter_sync = 0");
    assertThat(world.keeper().children("/t/deduplication_hashes")).isNotEmpty();
    if (firstReader.equals("id")) {
      insert(b, -1);
    } else if (firstReader.equals("recovery")) {
      a.ensemble().setReachable(true);
      seconds(60);
      assertThat(world.keeper().children("/t/deduplication_hashes")).isEmpty();
    }
    b.sql(FIFTY_BLOCKS.replace("= 1", "= 2").replace("50", "3"));
    a.ensemble().setReachable(true);
    seconds(60);
    assertThat(rows(a)).hasSize(firstReader.equals("id") ? 4 : 3);
    insert(a, -1);
    endsWith(-1, 0, 1, 2);
  }

  @Test
  void aNewTenureGivesBackTheNumbersOfASessionThatLingers() {
    create();
    insert(a, 1);
    SimEnsemble lingering =
        world
            .keeper()
            .connect(
                new FaultPlan() {
                  @Override
                  public Duration linger() {
                    return Duration.ofHours(2);
                  }
                });
    SimReplica c =
        world.add(
            "c",
            config -> {
              ReplicationConfig old = config.replication().orElseThrow();
              return config.withReplication(
                  new ReplicationConfig(
                      Map.of(ReplicationConfig.DEFAULT, lingering),
                      old.macros(),
                      old.network(),
                      old.scheduler(),
                      old.seed(),
                      old.probes()));
            },
            session -> session);
    c.sql(table("t"));
    lingering.failNext(Fault.LOSE_REQUEST, COMMIT);
    insert(c, 2);
    assertThat(world.keeper().children("/t/block_numbers/0")).isEmpty();
  }

  /** Lets every block number of a replica appear as one number. */
  private SimReplica countingAt(long number) {
    String late = "block-" + SequentialName.text(number);
    return world.add(
        "c",
        config -> config,
        plain ->
            new ForwardingCoordinator(plain) {
              private String real = "";

              @Override
              public List<MultiResult> pipeline(List<List<Op>> transactions) {
                return session
                    .pipeline(
                        transactions.stream()
                            .map(
                                ops ->
                                    ops.stream()
                                        .map(op -> op.path().endsWith(late) ? Op.delete(real) : op)
                                        .toList())
                            .toList())
                    .stream()
                    .map(
                        result ->
                            result instanceof Committed committed
                                ? new Committed(
                                    committed.paths().stream().map(this::shown).toList())
                                : result)
                    .toList();
              }

              private String shown(String path) {
                real = path.contains("/block-") ? path : real;
                return path.replaceFirst("block-\\d+$", late);
              }
            });
  }

  @Test
  void aCounterThatIsHalfUsedIsReported() {
    SimReplica c = countingAt(1L << 30);
    c.sql(table("t"));
    insert(c, 1);
    assertThat(world.logged())
        .anyMatch(
            line ->
                line.startsWith("WARNING") && line.contains("/t/block_numbers/0 is at 1073741824"));
  }

  @Test
  void aCounterAtItsEndRefusesInsertsAndSaysWhatToDo() {
    SimReplica c = countingAt(Integer.MAX_VALUE);
    c.sql(table("t"));
    assertThat(refused(ErrorCode.UNEXPECTED_ZOOKEEPER_ERROR, () -> insert(c, 1)))
        .contains("run out of numbers", "RESTORE REPLICA");

    assertThat(world.keeper().children("/t/block_numbers/0")).isEmpty();
  }

  @Test
  void aMergeThatDiffersBecauseOfAnAlterIsNoWarning() {
    create();
    insert(a, 1);
    world.settle();
    b.sql("SYSTEM STOP MERGES");
    a.sql("OPTIMIZE TABLE t FINAL");
    a.sql("ALTER TABLE t ADD INDEX i v TYPE minmax SETTINGS alter_sync = 2");
    b.sql("SYSTEM START MERGES");
    endsWith(1);
    assertThat(world.hits(Probe.RESULT_DIFFERED)).isEqualTo(1);
    assertThat(world.logged()).allMatch(line -> line.startsWith("FINE"));
  }

  @Test
  void anAttemptThatFailsWhileTheReplicasAreBeingReadIsRepeated() {
    AtomicBoolean slow = new AtomicBoolean();
    SimReplica c =
        world.add(
            "c",
            config -> config,
            plain ->
                new ForwardingCoordinator(plain) {
                  @Override
                  public List<Optional<Znode>> read(List<Read> reads) {
                    if (reads.stream()
                            .anyMatch(
                                read ->
                                    read.path().equals("/t/replicas") && read.watch().isPresent())
                        && slow.getAndSet(false)) {
                      seconds(5);
                    }
                    return super.read(reads);
                  }
                });
    c.sql(table("t"));
    world.keeper().apply(Op.set("/t/replicas/c/columns", "")); // so that the attempt writes it
    c.ensemble()
        .beforeNext(
            SimEnsemble.touching("/replicas/c/columns"),
            () -> {
              slow.set(true);
              a.sql(table("t")); // c begins to read the replicas again
              c.ensemble().expireSession();
            });
    world.begin(() -> c.sql("SYSTEM RESTART REPLICA t"));
    seconds(60);
    assertThat(c.ensemble().waitingHooks()).isZero();
    assertThat(replica(c).readOnly()).isFalse();
  }
}
