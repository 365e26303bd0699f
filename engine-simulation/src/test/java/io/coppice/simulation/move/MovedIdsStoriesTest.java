package io.coppice.simulation.move;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.coppice.base.seed.Seeds;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.sim.Fault;
import io.coppice.coordination.sim.SimEnsemble;
import io.coppice.replicated.replica.Znodes;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.SimWorld;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The deduplication ids of moved rows stay on the source until the rows are removed. They once
 * stayed after that too, and an insert of the same rows was acknowledged and stored nowhere.
 */
@Tag("simulation")
@Tag("extended")
class MovedIdsStoriesTest {
  private final MoveWorld grid = new MoveWorld(Seeds.seed(), UnaryOperator.identity());
  private final SimWorld world = grid.world;
  private final SimReplica a = grid.machine("a");
  private final SimReplica c = grid.machine("c");
  private final SimReplica e = grid.machine("e");

  @AfterEach
  void close() {
    grid.close();
  }

  private static long stored(SimReplica into, int k, int partition) {
    return into.insert("INSERT INTO t VALUES (%s, %s, 0)".formatted(k, partition)).rows();
  }

  private static void move(SimReplica from, int partition, int shard) {
    from.sql("ALTER TABLE t MOVE PARTITION %s TO SHARD '/t/%s'".formatted(partition, shard));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "TRUNCATE TABLE t",
        "ALTER TABLE t DROP PARTITION 0",
        "ALTER TABLE t DETACH PARTITION 0",
        "ALTER TABLE t MOVE PARTITION 0 TO TABLE u",
        "ALTER TABLE t REPLACE PARTITION 0 FROM u",
        "DROP TABLE t SYNC"
      })
  void rowsThatAreRemovedOnTheTargetCanBeInsertedOnTheSourceAgain(String removal) {
    e.sql(MoveWorld.TABLE.replace("TABLE t", "TABLE u").replace("/t/", "/u/"));
    e.sql("INSERT INTO u VALUES (9, 0, 0)");
    stored(a, 1, 0);
    move(a, 0, 2);
    stored(a, 2, 0);
    move(a, 0, 3);
    stored(a, 3, 0);
    assertThat(stored(a, 2, 0)).isZero();
    e.sql(removal);
    assertThat(List.of(stored(a, 1, 0), stored(a, 2, 0), stored(a, 3, 0)))
        .containsExactly(0L, 1L, 0L);
    assertThat(world.keeper().paths().contains("/t/3")).isEqualTo(!removal.startsWith("DROP"));
  }

  @Test
  void droppingOnePartFreesOnlyItsRows() {
    world.everywhere("ALTER TABLE t MODIFY SETTING max_replicated_merges_in_queue = 0");
    stored(a, 1, 0);
    stored(a, 2, 0);
    stored(a, 3, 1);
    move(a, 0, 3);
    move(a, 1, 3);
    e.sql(
        "ALTER TABLE t DROP PART '%s'".formatted(e.sql("SELECT _part FROM t WHERE k = 2").get(0)));
    assertThat(List.of(stored(a, 1, 0), stored(a, 2, 0), stored(a, 3, 1)))
        .containsExactly(0L, 1L, 0L);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void idsFollowTheRowsThroughAMergeAndASecondMove(int shard) {
    stored(a, 1, 0);
    move(a, 0, 3);
    stored(e, 2, 0);
    e.sql("OPTIMIZE TABLE t FINAL");
    move(e, 0, shard);
    assertThat(List.of(stored(a, 1, 0), stored(e, 2, 0))).containsExactly(0L, 0L);
    (shard == 1 ? a : c).sql("ALTER TABLE t DROP PARTITION 0");
    assertThat(List.of(stored(a, 1, 0), stored(e, 2, 0))).containsExactly(1L, 1L);
    world.check();
    assertThat(grid.ofAllShards("SELECT k FROM t")).containsExactly("1", "2");
  }

  @ParameterizedTest
  @EnumSource(Fault.class)
  void afterAFaultInTheMoveOrTheDropTheIdsAreThereExactlyIfTheRowsAre(Fault fault) {
    stored(a, 1, 0);
    e.ensemble().failNext(fault, SimEnsemble.touching("/coppice_moved_parts/"));
    move(a, 0, 3);
    world.run(Duration.ofMinutes(1));
    e.ensemble().failNext(fault, SimEnsemble.touching("/t/1/deduplication_hashes/"));
    Throwable unknown = catchThrowable(() -> e.sql("TRUNCATE TABLE t"));
    world.run(Duration.ofMinutes(1));
    assertThat(e.ensemble().waitingHooks()).isZero();
    int left = e.sql("SELECT k FROM t").size();
    assertThat(left).isBetween(0, unknown == null ? 0 : 1);
    assertThat(stored(a, 1, 0)).isEqualTo(1 - left);
    world.check();
    assertThat(grid.ofAllShards("SELECT k FROM t")).containsExactly("1");
  }

  @Test
  void aShardThatTheRowsHaveLeftDoesNotFreeThem() {
    stored(a, 1, 0);
    move(a, 0, 3);
    move(e, 0, 2);
    e.sql("TRUNCATE TABLE t");
    assertThat(stored(a, 1, 0)).isZero();
  }

  /** Backs up the first shard, and returns the statement that restores it. */
  private String backUp(Path directory) {
    return backUp(a, directory);
  }

  private static String backUp(SimReplica shard, Path directory) {
    String place = "File('%s')".formatted(directory.toString().replace('\\', '/'));
    shard.sql("BACKUP TABLE t TO " + place);
    return "RESTORE TABLE t FROM " + place;
  }

  @Test
  void aRestoreFreesTheRowsOfALostShard(@TempDir Path directory) {
    String restore = backUp(directory);
    for (int k = 1; k <= 3; k++) {
      stored(a, k, 0);
      move(a, 0, k == 2 ? 2 : 3);
    }
    e.stop();
    a.call(
        Duration.ofMinutes(1),
        engine -> {
          Coordinator session = a.ensemble().session();
          return session.multi(Znodes.deletion(session, List.of("/t/3")));
        });
    a.sql(restore);
    assertThat(List.of(stored(a, 1, 0), stored(a, 2, 0), stored(a, 3, 0)))
        .containsExactly(1L, 0L, 1L);
  }

  @Test
  void aRestoreFreesRowsThatWereDeletedBeforeAMove(@TempDir Path directory) {
    String restore = backUp(directory);
    stored(a, 1, 0);
    a.sql("ALTER TABLE t DELETE WHERE k = 1 SETTINGS mutations_sync = 2");
    world.run(Duration.ofMinutes(2));
    stored(a, 2, 0);
    move(a, 0, 3);
    a.sql(restore);
    assertThat(List.of(stored(a, 1, 0), stored(a, 2, 0))).containsExactly(1L, 0L);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void aRestoreFollowsRowsPastADroppedShard(int shard, @TempDir Path directory) {
    String restore = backUp(directory);
    stored(a, 1, 0);
    move(a, 0, 3);
    move(e, 0, shard);
    e.sql("DROP TABLE t SYNC");
    a.sql("DELETE FROM t WHERE k = 1");
    a.sql(restore);
    assertThat(stored(a, 1, 0)).isEqualTo(shard == 1 ? 1 : 0);
  }

  @Test
  void aRestoreFreesRowsThatWereDeletedAfterAMove(@TempDir Path directory) {
    String restore = backUp(directory);
    for (int k = 1; k <= 2; k++) {
      stored(a, k, k);
      move(a, k, 3);
    }
    e.sql("ALTER TABLE t DELETE WHERE k = 1 SETTINGS mutations_sync = 2");
    world.run(Duration.ofMinutes(2));
    e.stop();
    a.sql(restore);
    assertThat(List.of(stored(a, 1, 1), stored(a, 2, 2))).containsExactly(1L, 0L);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void rowsOfADroppedTableDoNotStandForThoseOfANewOne(boolean replay, @TempDir Path directory) {
    String restore = backUp(directory);
    stored(a, 1, 0);
    move(a, 0, 3);
    List.of(a, grid.machine("b")).forEach(one -> one.sql("DROP TABLE t SYNC"));
    a.sql(restore);
    stored(a, 9, 1);
    move(a, 1, 2);
    stored(a, 2, 0);
    move(e, 0, 2);
    if (replay) {
      List.of("DELETE FROM t WHERE k = 2", restore).forEach(a::sql);
    } else {
      c.sql("TRUNCATE TABLE t");
    }
    stored(a, 2, 0);
    assertThat(a.sql("SELECT k FROM t")).containsExactly("2");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aPartitionIsNotForgottenWhileItsMovedRowsHaveIds(boolean forced) {
    String forget = "ALTER TABLE t FORGET PARTITION 0";
    a.sql("ALTER TABLE t MODIFY SETTING replicated_deduplication_window_seconds = 300");
    stored(a, 1, 0);
    move(a, 0, 3);
    world.run(Duration.ofMinutes(2));
    assertThat(catchThrowable(() -> a.sql(forget))).hasMessageContaining("another shard");
    assertThat(stored(a, 1, 0)).isZero();
    world.run(Duration.ofMinutes(forced ? 0 : 10));
    a.sql(forget + (forced ? " SETTINGS coppice_allow_row_loss = 1" : ""));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void rowsThatArriveWhileOthersLeaveKeepTheirRecord(boolean restored, @TempDir Path directory) {
    String restore = backUp(directory);
    stored(a, 1, 0);
    stored(e, 2, 0);
    e.ensemble().beforeNext(SimEnsemble.touching("/move-"), () -> move(a, 0, 3));
    move(e, 0, 2);
    assertThat(e.sql("SELECT k FROM t")).containsExactly("1");
    if (restored) {
      a.sql(restore);
    } else {
      e.sql("TRUNCATE TABLE t");
    }
    stored(a, 1, 0);
    assertThat(grid.ofAllShards("SELECT k FROM t")).containsExactly("1", "2");
  }

  /** Sends the row with a number to the first shard, in a partition of its own. */
  private void produce(String producer, int k) {
    produce(a, producer, k);
  }

  private static void produce(SimReplica shard, String producer, int k) {
    shard.sql(
        "INSERT INTO t SETTINGS coppice_producer = '%s', coppice_producer_sequence = %s VALUES (%s, %s, 0)"
            .formatted(producer, k, k, k));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aProducerDoesNotReplayRowsThatHaveMoved(boolean movedOn, @TempDir Path directory) {
    produce("p", 0);
    String restore = backUp(directory);
    produce("p", 1);
    move(a, 1, 3);
    if (movedOn) {
      move(e, 1, 2);
    }
    for (int run = 0; run < 2; run++) {
      List.of("TRUNCATE TABLE t", restore).forEach(a::sql);
      Throwable refusal = catchThrowable(() -> produce("p", 1));
      assertThat(grid.ofAllShards("SELECT k FROM t")).containsExactly("0", "1");
      assertThat(refusal).hasMessageContaining("SYSTEM SET PRODUCER 'p' TO 2");
    }
    a.sql("SYSTEM SET PRODUCER 'p' TO 2 IN TABLE t");
    List.of(1, 2).forEach(k -> produce("p", k));
    assertThat(grid.ofAllShards("SELECT k FROM t")).containsExactly("0", "1", "2");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aProducerReplaysMovedRowsOnlyIfTheyAreGone(boolean gone, @TempDir Path directory) {
    String restore = backUp(directory);
    produce("p", 0);
    move(a, 0, 3);
    if (gone) {
      e.sql("TRUNCATE TABLE t");
    }
    a.sql(restore);
    Throwable refusal = catchThrowable(() -> produce("p", 0));
    assertThat(grid.ofAllShards("SELECT k FROM t")).containsExactly("0");
    assertThat(refusal == null).isEqualTo(gone);
  }

  @Test
  void aProducerReplaysRowsThatCameAfterAMove(@TempDir Path directory) {
    produce("p", 0);
    move(a, 0, 3);
    String restore = backUp(directory);
    for (int run = 0; run < 2; run++) {
      produce("p", 1);
      produce("q", 2);
      assertThat(grid.ofAllShards("SELECT k FROM t")).containsExactly("0", "1", "2");
      List.of("TRUNCATE TABLE t", restore).forEach(a::sql);
    }
  }

  @Test
  void aProducerDoesNotReplayWhatItsFormerShardHasRestored(@TempDir Path directory) {
    produce("p", 0);
    String first = backUp(a, directory.resolve("a"));
    String second = backUp(c, directory.resolve("c"));
    produce("p", 1);
    grid.rebalance(Set.of(1), Duration.ofMinutes(5));
    produce(c, "p", 2);
    world.everywhere("TRUNCATE TABLE t");
    a.sql(first);
    for (SimReplica replica : List.of(c, grid.machine("d"))) {
      String result = replica.sql(second).get(0);
      Throwable refusal = catchThrowable(() -> produce(c, "p", 0));
      assertThat(grid.ofAllShards("SELECT k FROM t")).containsExactly("0");
      assertThat(refusal).hasMessageContaining("SYSTEM SET PRODUCER");
      assertThat(result).contains("at 0 or, if higher, that of its former shard");
    }
    c.sql("SYSTEM SET PRODUCER 'p' TO 1 IN TABLE t");
    List.of(1, 2).forEach(k -> produce(c, "p", k));
    assertThat(grid.ofAllShards("SELECT k FROM t")).containsExactly("0", "1", "2");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aProducerDoesNotReplayWhenTwoShardsAreRestoredIntoOne(
      boolean emptyFirst, @TempDir Path directory) {
    String place = "File('%s')".formatted(directory.toString().replace('\\', '/'));
    produce("p", 0);
    move(a, 0, 2);
    a.sql("BACKUP TABLE t ON CLUSTER grid TO " + place);
    world.everywhere("TRUNCATE TABLE t");
    for (int shard : emptyFirst ? List.of(1, 2) : List.of(2, 1)) {
      e.sql(
          "RESTORE TABLE t FROM %s SETTINGS shard_num_in_backup = %s, allow_non_empty_tables = 1"
              .formatted(place, shard));
    }
    Throwable refusal = catchThrowable(() -> produce(e, "p", 0));
    assertThat(grid.ofAllShards("SELECT k FROM t")).containsExactly("0");
    assertThat(refusal != null).isEqualTo(emptyFirst);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "FROM %s SETTINGS shard_num_in_backup = 3",
        "ON CLUSTER grid FROM %s SETTINGS shard_num = 3, allow_non_empty_tables = 1"
      })
  void aProducerDoesNotReplayHoweverTheSecondShardIsChosen(String second, @TempDir Path directory) {
    String place = "File('%s')".formatted(directory.toString().replace('\\', '/'));
    produce("p", 0);
    move(a, 0, 3);
    a.sql("BACKUP TABLE t ON CLUSTER grid TO " + place);
    world.everywhere("TRUNCATE TABLE t");
    e.sql("RESTORE TABLE t FROM %s SETTINGS shard_num_in_backup = 1".formatted(place));
    e.sql("RESTORE TABLE t " + second.formatted(place));
    Throwable refusal = catchThrowable(() -> produce(e, "p", 0));
    assertThat(grid.ofAllShards("SELECT k FROM t")).containsExactly("0");
    assertThat(refusal).hasMessageContaining("SYSTEM SET PRODUCER");
  }

  private void empty(Integer... shards) {
    grid.rebalance(Set.of(shards), Duration.ofMinutes(5));
  }

  @Test
  void positionsThatWereStatedAfterARestoreFollowTheNextMove(@TempDir Path directory) {
    produce("p", 0);
    String first = backUp(a, directory.resolve("a"));
    String second = backUp(c, directory.resolve("c"));
    produce("p", 1);
    empty(1);
    world.everywhere("TRUNCATE TABLE t");
    a.sql(first);
    List.of(c, e).forEach(shard -> shard.sql(second));
    List.of(c, e).forEach(shard -> shard.sql("SYSTEM SET PRODUCER 'p' TO 1 IN TABLE t"));
    List.of(1, 2).forEach(k -> produce("p", k));
    empty(1);
    List.of(1, 2, 3).forEach(k -> produce(c, "p", k));
    assertThat(grid.ofAllShards("SELECT k FROM t")).containsExactly("0", "1", "2", "3");
  }

  @Test
  void positionsFromAnotherShardStayMarkedAfterARestore(@TempDir Path directory) {
    produce("p", 0);
    String first = backUp(a, directory.resolve("a"));
    String second = backUp(c, directory.resolve("c"));
    empty(1);
    List.of("TRUNCATE TABLE t", backUp(c, directory.resolve("later"))).forEach(c::sql);
    world.everywhere("TRUNCATE TABLE t");
    a.sql(first);
    c.sql(second);
    Throwable refusal = catchThrowable(() -> produce(c, "p", 0));
    assertThat(grid.ofAllShards("SELECT k FROM t")).containsExactly("0");
    assertThat(refusal).hasMessageContaining("SYSTEM SET PRODUCER");
  }

  @Test
  void positionsOfANullTableStayMarkedUnderTheirNewKeys(@TempDir Path directory) {
    world.everywhere("CREATE TABLE n AS t ENGINE = Null");
    world.everywhere("CREATE MATERIALIZED VIEW v TO t AS SELECT * FROM n");
    String insert =
        "INSERT INTO n SETTINGS coppice_producer = 'p', coppice_producer_sequence = # VALUES (#, 0, 0)";
    a.sql(insert.replace('#', '0'));
    String first = backUp(a, directory.resolve("a"));
    String second = backUp(c, directory.resolve("c"));
    empty(1);
    c.sql(insert.replace('#', '1'));
    world.everywhere("TRUNCATE TABLE t");
    a.sql(first);
    c.sql(second);
    c.sql(second);
    Throwable refusal = catchThrowable(() -> c.sql(insert.replace('#', '0')));
    assertThat(grid.ofAllShards("SELECT k FROM t")).containsExactly("0");
    assertThat(refusal).hasMessageContaining("SYSTEM SET PRODUCER");
    c.sql("SYSTEM SET PRODUCER 'p' TO 1 IN TABLE n");
    List.of('0', '1').forEach(k -> c.sql(insert.replace('#', k)));
    assertThat(grid.ofAllShards("SELECT k FROM t")).containsExactly("0", "1");
  }

  @ParameterizedTest
  @ValueSource(strings = {"t", "n"})
  void positionsThatAreUnknownAreNotSetBackByARepeatedCopy(String table, @TempDir Path directory) {
    world.everywhere(
        "CREATE TABLE n UUID '11111111-1111-4111-8111-111111111111' (k Int64, p Int8) ENGINE = Null");
    world.everywhere("CREATE MATERIALIZED VIEW v TO t AS SELECT k, p FROM n");
    String insert =
        "INSERT INTO %s (k, p) SETTINGS coppice_producer = 'p', coppice_producer_sequence = # VALUES (#, #)"
            .formatted(table);
    a.sql(insert.replace('#', '0'));
    empty(1);
    c.sql(insert.replace('#', '1'));
    String restore = backUp(c, directory);
    c.sql(insert.replace('#', '2'));
    move(c, 2, 3);
    List.of("TRUNCATE TABLE t", restore).forEach(c::sql);
    Throwable copy = catchThrowable(() -> empty(1));
    Throwable refusal = catchThrowable(() -> c.sql(insert.replace('#', '1')));
    assertThat(grid.ofAllShards("SELECT k FROM t")).containsExactly("0", "1", "2");
    assertThat(refusal).hasMessageContaining("SYSTEM SET PRODUCER");
    assertThat(copy != null).isEqualTo(table.equals("t"));
    c.sql("SYSTEM SET PRODUCER 'p' TO 3 IN TABLE " + table);
    empty(1);
    List.of('2', '3').forEach(k -> c.sql(insert.replace('#', k)));
    assertThat(grid.ofAllShards("SELECT k FROM t")).containsExactly("0", "1", "2", "3");
  }

  @Test
  void positionsThatAreUnknownAreNotRaisedByAnotherProducerWithTheirName(@TempDir Path directory) {
    a.sql(
        "INSERT INTO t SETTINGS coppice_producer = 'p', coppice_producer_sequence = 0 VALUES (7, 7, 0), (8, 7, 0), (9, 7, 0)");
    List.of(0, 1).forEach(k -> produce(c, "p", k));
    String restore = backUp(c, directory).replace("FROM", "PARTITION 0 FROM");
    List.of("TRUNCATE TABLE t", restore).forEach(c::sql);
    assertThat(catchThrowable(() -> empty(1))).hasMessageContaining("SYSTEM SET PRODUCER");
    c.sql("SYSTEM SET PRODUCER 'p' TO 1 IN TABLE t");
    assertThat(catchThrowable(() -> empty(1)))
        .hasMessageContaining("already has producers with the names");
    produce(c, "p", 1);
    assertThat(grid.ofAllShards("SELECT k FROM t")).containsExactly("0", "1", "7", "8", "9");
  }

  @Test
  void positionsThatWentOnSeparatelyAreNotCopied() {
    produce("p", 0);
    empty(1);
    produce(c, "p", 1);
    List.of(1, 2).forEach(k -> produce(e, "p", k));
    assertThat(catchThrowable(() -> empty(1, 3)))
        .hasMessageContaining("already has producers with the names");
  }

  @Test
  void positionsThatWereSetBackAreNotRaisedByARepeatedCopy() {
    String setBack = "SYSTEM SET PRODUCER 'p' TO 1 IN TABLE t";
    List.of(0, 1).forEach(k -> produce("p", k));
    empty(1);
    List.of(c, e).forEach(shard -> shard.sql("ALTER TABLE t DROP PARTITION 1"));
    List.of(c, e).forEach(shard -> shard.sql(setBack));
    assertThat(catchThrowable(() -> empty(1))).hasMessageContaining("SYSTEM SET PRODUCER");
    a.sql(setBack);
    empty(1);
    produce(c, "p", 1);
    assertThat(grid.ofAllShards("SELECT k FROM t")).containsExactly("0", "1");
  }

  @Test
  void positionsOfANewProducerWithADroppedNameAreNotRaised() {
    world.everywhere(
        "CREATE TABLE n UUID '11111111-1111-4111-8111-111111111111' (k Int64) ENGINE = Null");
    world.everywhere("CREATE MATERIALIZED VIEW v TO t AS SELECT k FROM n");
    String insert = "INSERT INTO n SETTINGS coppice_producer = 'p', coppice_producer_sequence = ";
    a.sql(insert + "0 VALUES (0)");
    empty(1);
    a.sql(insert + "1 VALUES (1)");
    c.sql("SYSTEM DROP PRODUCER 'p' FROM TABLE n");
    c.sql(insert + "0 VALUES (5)");
    Throwable refusal = catchThrowable(() -> empty(1));
    c.sql(insert + "1 VALUES (6)");
    assertThat(grid.ofAllShards("SELECT k FROM t")).containsExactly("0", "1", "5", "6");
    assertThat(refusal).hasMessageContaining("already has producers with the names");
  }

  @Test
  void positionsReturnToAShardThatWasEmptied() {
    produce("p", 0);
    empty(1);
    produce(c, "p", 1);
    empty(1, 2);
    produce(e, "p", 2);
    assertThat(catchThrowable(() -> empty(1, 3))).hasMessageContaining("SYSTEM SET PRODUCER");
    c.sql("SYSTEM SET PRODUCER 'p' TO 3 IN TABLE t");
    empty(1, 3);
    List.of(2, 3).forEach(k -> produce(c, "p", k));
    assertThat(grid.ofAllShards("SELECT k FROM t")).containsExactly("0", "1", "2", "3");
  }

  @Test
  void aProducerThatChangedShardsBeforeTheBackupGoesOn(@TempDir Path directory) {
    produce("p", 0);
    grid.rebalance(Set.of(1), Duration.ofMinutes(5));
    String restore = backUp(e, directory);
    produce(e, "p", 1);
    List.of("TRUNCATE TABLE t", restore).forEach(e::sql);
    List.of(0, 1).forEach(k -> produce(e, "p", k));
    assertThat(grid.ofAllShards("SELECT k FROM t")).containsExactly("0", "1");
  }

  @Test
  void aRestoreNamesThePositionOfTheBackupIfRowsHaveMoved(@TempDir Path directory) {
    produce("p", 0);
    String restore = backUp(directory);
    produce("p", 1);
    move(a, 1, 3);
    a.sql("TRUNCATE TABLE t");
    assertThat(a.sql(restore).get(0)).contains("SYSTEM SET PRODUCER", "' at 1");
    e.sql("TRUNCATE TABLE t");
    a.sql("SYSTEM SET PRODUCER 'p' TO 1 IN TABLE t");
    produce("p", 1);
    assertThat(grid.ofAllShards("SELECT k FROM t")).containsExactly("0", "1");
  }

  @Test
  void theRecordOfAMoveStaysAsLongAsItsIds() {
    String window = "ALTER TABLE t MODIFY SETTING replicated_deduplication_window_seconds%s = %s";
    world.everywhere(window.formatted("", 300));
    e.sql(window.formatted("", 10));
    e.sql(window.formatted("_for_async_inserts", 10));
    stored(a, 1, 0);
    move(a, 0, 3);
    world.run(Duration.ofSeconds(100));
    assertThat(world.keeper().children("/t/3/coppice_moved_parts")).hasSize(1);
    world.run(Duration.ofSeconds(300));
    assertThat(world.keeper().children("/t/3/coppice_moved_parts")).isEmpty();
  }
}
