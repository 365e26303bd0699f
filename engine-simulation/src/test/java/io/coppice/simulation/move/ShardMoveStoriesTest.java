package io.coppice.simulation.move;

import static io.coppice.coordination.sim.SimEnsemble.touching;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.coordination.Op;
import io.coppice.coordination.sim.Fault;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.SimWorld;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** MOVE PARTITION TO SHARD, with other statements at exact moments. */
@Tag("simulation")
@Tag("slow")
class ShardMoveStoriesTest {
  private static final String MOVE = "ALTER TABLE t MOVE PARTITION 0 TO SHARD '/t/3'";
  private static final String ASYNC = " SETTINGS mutations_sync = 0, alter_sync = 0";
  private static final Predicate<List<Op>> NUMBERS = touching("/t/3/block_numbers/0/block-");
  private static final Predicate<List<Op>> COMMIT =
      touching("/t/1/log/log-").and(touching("/coppice_moves/"));

  private final MoveWorld grid = new MoveWorld(Seeds.seed(), UnaryOperator.identity());
  private final SimWorld world = grid.world;
  private final SimReplica a = grid.machine("a");
  private final SimReplica b = grid.machine("b");
  private final SimReplica e = grid.machine("e");

  ShardMoveStoriesTest() {
    a.sql("INSERT INTO t VALUES (1, 0, 0), (2, 1, 0)");
    b.sql("INSERT INTO t VALUES (3, 0, 0)");
  }

  @AfterEach
  void close() {
    try (grid) {
      assertThat(e.ensemble().waitingHooks()).as("moments that never came").isZero();
    }
  }

  private List<String> rows() {
    world.check();
    return grid.ofAllShards("SELECT format('{}: {} {}', getMacro('shard'), k, v) FROM t");
  }

  private void refused(ErrorCode code, String why, String statement) {
    assertThatThrownBy(() -> a.sql(statement))
        .hasMessageContaining(why)
        .isInstanceOfSatisfying(EngineException.class, x -> assertThat(x.code()).isEqualTo(code));
  }

  /** Runs something while e is about to send a transaction of the move. */
  private void before(Predicate<List<Op>> which, Runnable meanwhile) {
    e.ensemble().beforeNext(which, () -> world.begin(() -> done(meanwhile)).join());
  }

  private static boolean done(Runnable work) {
    work.run();
    return true;
  }

  @Test
  void theProducersOfAnEmptiedShardResumeOnAnyOther() {
    String send =
        "INSERT INTO t SETTINGS coppice_producer = '%s', coppice_producer_sequence = 0 SELECT number + %s, number %% 3, 0 FROM numbers(%s)";
    String mine = "SELECT count() FROM t WHERE k >= 1000";
    grid.machine("c").sql(send.formatted("moved", 1000, 12));
    grid.machine("c").sql(send.formatted("twin", 2000, 3));
    grid.machine("e").sql(send.formatted("twin", 3000, 2));
    assertThatThrownBy(() -> grid.rebalance(Set.of(2), Duration.ofMinutes(5)))
        .hasMessageContaining("[twin]");
    grid.machine("c").sql("SYSTEM DROP PRODUCER 'twin' FROM TABLE t");
    grid.rebalance(Set.of(2), Duration.ofMinutes(5));
    grid.machine("b").sql(send.formatted("moved", 1000, 12));
    grid.machine("e").sql(send.formatted("moved", 1000, 14));
    grid.world.settle();
    assertThat(grid.ofAllShards(mine).stream().mapToInt(Integer::parseInt).sum()).isEqualTo(19);
  }

  @Test
  void movedRowsPassNoViewAndARetriedInsertCountsOnce() {
    e.sql("CREATE MATERIALIZED VIEW seen ENGINE = MergeTree ORDER BY k AS SELECT k FROM t");
    a.sql(MOVE);
    a.sql(MOVE);
    assertThat(b.insert("INSERT INTO t VALUES (3, 0, 0)").duplicateRows()).isEqualTo(1);
    world.settle();
    b.sql("INSERT INTO t SETTINGS insert_quorum = 2 VALUES (3, 0, 0)");
    assertThat(rows()).containsExactly("1: 2 0", "3: 1 0", "3: 3 0");
    assertThat(e.sql("SELECT k FROM seen")).isEmpty();
    assertThat(a.sql("SELECT name FROM system.detached_parts")).isEmpty();
  }

  @Test
  void aRestoreBesideRowsKeepsTheIdsOfMovedOnes(@TempDir Path directory) {
    String place = "File('%s')".formatted(directory.toString().replace('\\', '/'));
    a.sql("BACKUP TABLE t PARTITION 2 TO " + place);
    a.sql(MOVE);
    a.sql("INSERT INTO t VALUES (4, 2, 0)");
    a.sql("DELETE FROM t WHERE k = 4");
    a.sql("RESTORE TABLE t FROM " + place);
    b.sql("INSERT INTO t VALUES (3, 0, 0)");
    a.sql("INSERT INTO t VALUES (4, 2, 0)");
    assertThat(rows()).containsExactly("1: 2 0", "1: 4 0", "3: 1 0", "3: 3 0");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aRestoreKeepsOnlyTheIdsOfMovedRows(boolean emptied, @TempDir Path directory) {
    String place = "File('%s')".formatted(directory.toString().replace('\\', '/'));
    List<String> inserts =
        List.of(
            "INSERT INTO t VALUES (4, 2, 0)",
            "INSERT INTO t SETTINGS insert_deduplication_token = 'a' VALUES (5, 0, 0)",
            "INSERT INTO t SETTINGS insert_deduplication_token = 'b' VALUES (6, 0, 0)");
    a.sql("BACKUP TABLE t PARTITION 2 TO " + place);
    List.of(inserts.get(0), inserts.get(1), MOVE, inserts.get(2)).forEach(a::sql);
    if (emptied) {
      a.sql(MOVE.replace("PARTITION 0", "PARTITION 1"));
    }
    a.sql("DELETE FROM t WHERE k > 3");
    a.sql("RESTORE TABLE t FROM " + place);
    b.sql("INSERT INTO t VALUES (3, 0, 0)");
    inserts.forEach(b::sql);
    assertThat(rows())
        .containsExactlyInAnyOrder(
            emptied ? "3: 2 0" : "1: 2 0", "1: 4 0", "1: 6 0", "3: 1 0", "3: 3 0", "3: 5 0");
  }

  @Test
  void rowsThatComeDuringAMoveStayAndDoNotStopIt() {
    before(
        COMMIT,
        () -> {
          b.sql("INSERT INTO t VALUES (4, 0, 0)");
          e.sql("INSERT INTO t VALUES (5, 0, 0)");
          world.run(Duration.ofMinutes(10));
        });
    a.sql(MOVE);
    assertThat(rows()).containsExactly("1: 2 0", "1: 4 0", "3: 1 0", "3: 3 0", "3: 5 0");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aMutationForAllShardsChangesMovedRowsOnce(boolean late) {
    before(
        late ? COMMIT : NUMBERS,
        () -> b.sql("ALTER TABLE t ON CLUSTER grid UPDATE v = v + 1 WHERE 1" + ASYNC));
    a.sql(MOVE);
    assertThat(rows()).containsExactly("1: 2 1", "3: 1 1", "3: 3 1");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aDeleteOnTheSourceAloneIsNotUndone(boolean late) {
    before(late ? COMMIT : NUMBERS, () -> b.sql("ALTER TABLE t DELETE WHERE k = 1" + ASYNC));
    a.sql(MOVE);
    assertThat(rows()).containsExactly("1: 2 0", "3: 3 0");
  }

  @ParameterizedTest
  @ValueSource(strings = {"DROP PARTITION 0", "ON CLUSTER grid DROP PARTITION 0"})
  void droppedRowsDoNotComeBack(String drop) {
    before(COMMIT, () -> b.sql("ALTER TABLE t " + drop + ASYNC));
    a.sql(MOVE);
    assertThat(rows()).containsExactly("1: 2 0");
  }

  @Test
  void rowsThatAnotherMoveHasTakenAreNotDoubled() {
    world.everywhere(MoveWorld.TABLE.replace("TABLE t", "TABLE u").replace("/t/", "/u/"));
    before(COMMIT, () -> b.sql("ALTER TABLE t MOVE PARTITION 0 TO TABLE u"));
    a.sql(MOVE);
    assertThat(rows()).containsExactly("1: 2 0");
    assertThat(grid.ofAllShards("SELECT k FROM u")).containsExactly("1", "3");
  }

  @Test
  void partsFollowTheAltersOfBothShards() {
    a.sql("ALTER TABLE t ON CLUSTER grid UPDATE v = k WHERE 1");
    a.sql("ALTER TABLE t ADD COLUMN x UInt8");
    a.sql("ALTER TABLE t DROP COLUMN x");
    before(COMMIT, () -> b.sql("ALTER TABLE t ON CLUSTER grid RENAME COLUMN v TO w" + ASYNC));
    a.sql(MOVE);
    a.sql("ALTER TABLE t ON CLUSTER grid RENAME COLUMN w TO v");
    assertThat(rows()).containsExactly("1: 2 2", "3: 1 1", "3: 3 3");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aCommitWithoutAnswerCountsOnce(boolean applied) {
    e.ensemble().failNext(applied ? Fault.LOSE_REPLY : Fault.LOSE_REQUEST, COMMIT);
    a.sql(MOVE);
    assertThat(rows()).containsExactly("1: 2 0", "3: 1 0", "3: 3 0");
  }

  @Test
  void anOfferThatItsSourceHasGivenUpIsNotCommitted() {
    before(
        COMMIT,
        () -> {
          a.crash();
          grid.restart(a);
          a.sql("INSERT INTO t VALUES (4, 0, 0)");
          world.run(Duration.ofMinutes(1));
          a.sql("OPTIMIZE TABLE t FINAL");
        });
    assertThatThrownBy(() -> a.sql(MOVE)).isInstanceOf(EngineException.class);
    world.run(Duration.ofMinutes(5));
    assertThat(rows()).containsExactly("1: 1 0", "1: 2 0", "1: 3 0", "1: 4 0");
  }

  @Test
  void theSourceKeepsCopiesWhileOnlyOneReplicaHasTheRows() {
    grid.machine("d").sql("SYSTEM STOP FETCHES t");
    refused(ErrorCode.UNFINISHED, "detached/clone_0_", MOVE.replace("/t/3", "/t/2"));
    List<String> spare = a.sql("SELECT name FROM system.detached_parts");
    assertThat(spare).isNotEmpty();
    grid.machine("d").sql("SYSTEM START FETCHES t");
    assertThat(rows()).containsExactly("1: 2 0", "2: 1 0", "2: 3 0");
    spare.forEach(name -> a.sql("ALTER TABLE t ATTACH PART '" + name + "'"));
    assertThat(a.sql("SELECT count() FROM t")).containsExactly("3");
  }

  @Test
  void aDamagedPartDoesNotLeave() {
    world.settle();
    a.damage("t", a.parts("t").get(0));
    assertThatThrownBy(() -> a.sql(MOVE)).isInstanceOf(EngineException.class);
    grid.rebalance(Set.of(1), Duration.ofMinutes(20));
    assertThat(rows()).hasSize(3).noneMatch(row -> row.startsWith("1:"));
  }

  @Test
  void rowsThatMustStayTogetherAreRefused() {
    a.sql("CREATE TABLE anywhere AS t ENGINE = Distributed(grid, default, t, rand())");
    a.sql(MOVE + " SETTINGS coppice_shard_move_dry_run = 1");
    a.sql("CREATE TABLE keyed AS t ENGINE = Distributed(grid, default, t, cityHash64(k))");
    refused(ErrorCode.SUPPORT_IS_DISABLED, "sharding key cityHash64(k)", MOVE);
    assertThat(rows()).allMatch(row -> row.startsWith("1:"));
    a.sql(MOVE + " SETTINGS coppice_shard_move_ignores_sharding_key = 1");
    for (String kind : List.of("Replacing", "Summing", "Aggregating", "Collapsing")) {
      a.sql(
          "CREATE TABLE %s (k Int8, s Int8) ENGINE = Replicated%sMergeTree('/%s', 'a'%s) ORDER BY k"
              .formatted(kind, kind, kind, kind.equals("Collapsing") ? ", s" : ""));
      refused(ErrorCode.SUPPORT_IS_DISABLED, kind, MOVE.replace("TABLE t", "TABLE " + kind));
    }
  }

  @Test
  void aTargetThatDoesNotFitIsRefused() {
    refused(ErrorCode.BAD_ARGUMENTS, "another shard", MOVE.replace("/t/3", "/t/1"));
    refused(ErrorCode.BAD_ARGUMENTS, "another shard", MOVE.replace("/t/3", "/t/9"));
    refused(ErrorCode.BAD_ARGUMENTS, "no ON CLUSTER", MOVE.replace("MOVE", "ON CLUSTER grid MOVE"));
    refused(ErrorCode.NOT_IMPLEMENTED, "MOVE PART", MOVE.replace("PARTITION 0", "PART '0_0_0_0'"));
    a.sql("CREATE TABLE plain (k Int8) ENGINE = MergeTree PARTITION BY k ORDER BY k");
    refused(ErrorCode.NOT_IMPLEMENTED, "not replicated", MOVE.replace("TABLE t", "TABLE plain"));
    grid.machine("d").stop();
    refused(ErrorCode.TOO_FEW_LIVE_REPLICAS, "[d]", MOVE.replace("/t/3", "/t/2"));
    e.sql("SYSTEM STOP FETCHES t");
    refused(ErrorCode.NO_ACTIVE_REPLICAS, "has its fetches started", MOVE);
    e.sql("SYSTEM START FETCHES t");
    e.sql("ALTER TABLE t ADD COLUMN x UInt8");
    refused(ErrorCode.INCOMPATIBLE_COLUMNS, "/t/3", MOVE);
    assertThat(rows()).allMatch(row -> row.startsWith("1:"));
  }

  private static OptionalInt moves(SimReplica machine) {
    return machine.call(
        Duration.ofMinutes(1),
        engine -> machine.table("t").replica().orElseThrow().markMoves().moves());
  }

  @Test
  void readsOfADroppedReplicaHoldUpNoMoveAndLeaveNoZnode() {
    moves(b);
    b.sql("SYSTEM RESTART REPLICA t");
    moves(b);
    world.settle();
    b.sql("DROP TABLE t SYNC");
    b.sql(MoveWorld.TABLE);
    world.settle();
    a.sql(Duration.ofMinutes(1), MOVE);
    assertThat(world.keeper().paths()).noneMatch(path -> path.contains("reader-"));
    grid.machines.forEach(ShardMoveStoriesTest::moves);
    world.everywhere("DROP TABLE t SYNC");
    assertThat(world.keeper().paths()).noneMatch(path -> path.startsWith("/t/"));
  }

  @Test
  void readsOfATableWithoutMovesNeedNoZooKeeper() {
    moves(a);
    world.keeper().setAvailable(false);
    assertThat(moves(a)).hasValue(0);
    assertThat(moves(b)).hasValue(0);
    world.keeper().setAvailable(true);
  }
}
