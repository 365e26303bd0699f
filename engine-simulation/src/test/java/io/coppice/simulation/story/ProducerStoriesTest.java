package io.coppice.simulation.story;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.backup.store.Destinations;
import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.tree.ZnodeTree;
import io.coppice.simulation.SimReplica;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The positions of producers on several servers, and after ZooKeeper has lost them. */
@Tag("simulation")
class ProducerStoriesTest extends TwoReplicas {
  private static final String RESTORE = "SYSTEM RESTORE REPLICA t";

  private static void send(SimReplica on, String table, int from, int to, int shift) {
    on.sql(
        "INSERT INTO %s SETTINGS coppice_producer = 'p', coppice_producer_sequence = %s SELECT number %% 2, number + %s, 0 FROM numbers(%s, %s)"
            .formatted(table, from, shift, from, to - from));
  }

  private static void send(SimReplica on, int from, int to) {
    send(on, "t", from, to, 0);
  }

  private static List<String> position(SimReplica on) {
    return on.sql("SELECT state, next_sequence FROM system.coppice_producers WHERE table = 't'");
  }

  private void endsWithRowsBelow(int count) {
    endsWith(IntStream.range(0, count).boxed().toArray(Integer[]::new));
  }

  private static void source(SimReplica on, String name, String engine) {
    on.sql("CREATE TABLE " + name + " " + COLUMNS + " ENGINE = " + engine);
    on.sql("CREATE MATERIALIZED VIEW v TO t AS SELECT * FROM " + name);
  }

  @Test
  void sourcesThatExistOnlyOnOneServerEachKeepTheirMarksApart() {
    create();
    source(a, "eu", "Null");
    source(b, "us", "Null");
    send(a, "eu", 0, 10, 0);
    send(b, "us", 0, 15, 10);
    send(a, "eu", 5, 10, 0);
    endsWithRowsBelow(25);
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(strings = {"MergeTree", "ReplicatedMergeTree('/src/{replica}', 'one')"})
  void theSourcesOfTwoShardsKeepTheirMarksApart(String engine) {
    create();
    for (SimReplica machine : List.of(a, b)) {
      machine.sql(
          "CREATE TABLE src UUID '00000000-0000-0000-0000-000000000007' %s ENGINE = %s ORDER BY x"
              .formatted(COLUMNS, engine));
      machine.sql("CREATE MATERIALIZED VIEW v TO t AS SELECT * FROM src");
    }
    for (int from = 0; from < 30; from += 10) {
      send(a, "src", from, from + 10, 0);
      send(b, "src", from, from + 10, 30);
    }
    endsWithRowsBelow(60);
  }

  @Test
  void aNullSourceIsFoundWhileItsRenameHasReachedOnlyOneServer() {
    create();
    world.running().forEach(machine -> source(machine, "front", "Null"));
    send(b, "front", 0, 4, 0);
    a.sql("RENAME TABLE front TO entry");
    send(a, "entry", 2, 6, 0);
    b.sql("RENAME TABLE front TO entry");
    send(b, "entry", 2, 8, 0);
    endsWithRowsBelow(8);
  }

  @ParameterizedTest
  @ValueSource(strings = {"a", "b"})
  void aRestoreOfAnyReplicaBringsThePositionBack(String first) {
    create();
    send(a, 0, 4);
    send(b, 4, 8);
    send(a, 8, 12);
    world.settle();
    world.loseZnodes();
    a.start();
    (first.equals("a") ? List.of(a, b) : List.of(b, a)).forEach(machine -> machine.sql(RESTORE));
    assertThat(position(b)).containsExactly("known\t12");
    send(b, 0, 14);
    endsWithRowsBelow(14);
  }

  @Test
  void aLaggingReplicaThatIsRestoredFirstHasThePositionOfItsOwnRows() {
    create();
    send(a, 0, 4);
    world.settle();
    b.sql("SYSTEM STOP FETCHES");
    send(a, 4, 8);
    send(a, 8, 12);
    seconds(1);
    world.loseZnodes();
    b.sql("SYSTEM START FETCHES");
    b.sql(RESTORE);
    a.sql(RESTORE);
    assertThat(position(a)).containsExactly("known\t4");
    send(a, 4, 12);
    endsWithRowsBelow(12);
  }

  /** Regression: the other replica kept the mark from before RESTORE, so rows were left out. */
  @Test
  void zooKeeperIsLostRightAfterTheRestoreOfABackup() {
    create();
    send(a, 0, 4);
    Destinations places = Destinations.NONE.withDisk("b", new SimDisk(0));
    a.engine().backups().configure(a.engine().backups().config().withDestinations(places));
    a.sql("BACKUP TABLE t TO Disk('b', 'early')");
    send(a, 4, 8);
    a.sql("TRUNCATE TABLE t");
    world.settle();
    a.sql("RESTORE TABLE t FROM Disk('b', 'early')");
    b.sql("SYSTEM SYNC REPLICA t");
    world.run(Duration.ofMillis(100));
    world.loseZnodes();
    b.sql(RESTORE);
    a.sql(RESTORE);
    assertThat(position(a)).containsExactly("known\t4");
    send(a, 4, 8);
    endsWithRowsBelow(8);
  }

  /** Regression: the producer counted as new, so it went on without the rows that were gone. */
  @Test
  void aReplicaWithoutAnyRowOfAProducerHasItBeginAgain() {
    create();
    b.sql("INSERT INTO t SELECT 0, 8, 0"); // an empty replica would leave the restore to the next
    b.sql("SYSTEM STOP FETCHES");
    send(a, 0, 4);
    seconds(5);
    world.loseZnodes();
    b.sql("SYSTEM START FETCHES");
    b.sql(RESTORE);
    a.sql(RESTORE);
    assertThat(position(a)).containsExactly("known\t0");
    assertThatThrownBy(() -> send(a, 4, 8)).hasMessageContaining("the rows from 0 on");
    send(a, 0, 8);
    endsWithRowsBelow(9);
  }

  @Test
  void aReplicaWithAGapHasAnUnknownPosition() {
    create();
    send(a, 0, 4);
    world.settle();
    b.sql("SYSTEM STOP FETCHES");
    send(a, 4, 8);
    send(b, 8, 12);
    world.loseZnodes();
    b.sql(RESTORE);
    assertThat(position(b)).containsExactly("unknown\t12");
    refused(ErrorCode.UNKNOWN_STATUS_OF_TRANSACTION, () -> send(b, 12, 14));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 100})
  void afterAPowerCutThePositionIsKnownOnlyIfItWasStored(int quietSeconds) {
    create();
    b.stop();
    send(a, 0, 4);
    seconds(quietSeconds);
    a.crash();
    world.loseZnodes();
    a.start();
    a.sql(RESTORE);
    if (quietSeconds == 0) {
      assertThat(position(a)).containsExactly("unknown\t0");
      refused(ErrorCode.UNKNOWN_STATUS_OF_TRANSACTION, () -> send(a, 0, 6));
      a.sql("SYSTEM SET PRODUCER 'p' TO 4 IN TABLE t");
    }
    send(a, 0, 6);
    endsWithRowsBelow(6);
  }

  @Test
  void aCopyOfZooKeeperDoesNotSetThePositionBack() {
    create();
    send(a, 0, 4);
    world.settle();
    ZnodeTree copy = world.keeper().copy();
    send(b, 4, 8);
    world.settle();
    world.restoreZnodes(copy);
    world.running().forEach(machine -> machine.sql(RESTORE));
    send(a, 0, 10);
    endsWithRowsBelow(10);
  }

  @Test
  void znodesThatAreDeletedUnderALiveSessionDoNotEraseThePosition() {
    create();
    send(a, 0, 4);
    world.settle();
    wipe("/t");
    seconds(5);
    world.running().forEach(machine -> machine.sql(RESTORE));
    send(b, 0, 6);
    endsWithRowsBelow(6);
  }

  @Test
  void aDroppedProducerDoesNotReturnWithARestore() {
    create();
    send(a, 0, 4);
    b.sql("SYSTEM DROP PRODUCER 'p' FROM TABLE t");
    seconds(3);
    a.crash();
    world.loseZnodes();
    a.start();
    a.sql(RESTORE);
    assertThat(position(a)).isEmpty();
  }

  /**
   * Regression: the insert took its producer for new when it began again, and fed the view twice.
   */
  @Test
  void aProducerThatAnotherReplicaHasDroppedFeedsALocalViewOnce() {
    create();
    a.sql("CREATE TABLE target " + COLUMNS + " ENGINE = MergeTree ORDER BY x");
    a.sql("CREATE MATERIALIZED VIEW v TO target AS SELECT * FROM t");
    send(a, 0, 4);
    b.sql("SYSTEM DROP PRODUCER 'p' FROM TABLE t");
    send(a, 4, 6);
    send(a, 4, 8);
    assertThat(a.sql("SELECT count(), uniqExact(x) FROM target")).containsExactly("8\t8");
    endsWithRowsBelow(8);
  }

  /** Regression: the target followed the source's remembered position, and skipped rows. */
  @Test
  void aPositionThatAnotherReplicaHasLoweredHoldsForTheTargets() {
    create();
    world.everywhere(table("target"));
    world.everywhere("CREATE MATERIALIZED VIEW v TO target AS SELECT * FROM t");
    send(a, 0, 4);
    a.sql("CREATE TABLE unrelated (x Int8) ENGINE = Null"); // the targets' positions are read anew
    world.everywhere("DELETE FROM t WHERE x >= 2");
    world.everywhere("DELETE FROM target WHERE x >= 2");
    b.sql("SYSTEM SET PRODUCER 'p' TO 2 IN TABLE t");
    assertThatThrownBy(() -> send(a, 4, 6)).hasMessageContaining("send those first");
    send(a, 2, 6);
    assertThat(a.sql("SELECT count(), uniqExact(x) FROM target")).containsExactly("6\t6");
    endsWithRowsBelow(6);
  }

  @Test
  void anExchangeOnOneReplicaAfterTheOtherLosesAndDoublesNothing() {
    create();
    world.everywhere(table("fresh"));
    world.everywhere(table("target"));
    world.everywhere("CREATE MATERIALIZED VIEW v TO target AS SELECT * FROM t");
    send(a, 0, 4);
    a.sql("INSERT INTO fresh SELECT * FROM t");
    a.sql("EXCHANGE TABLES t AND fresh");
    send(a, 0, 4);
    send(b, 4, 8); // into the table that is set aside
    b.sql("EXCHANGE TABLES t AND fresh");
    assertThat(position(b)).containsExactly("known\t4");
    send(b, 2, 10);
    endsWithRowsBelow(10);
    assertThat(a.sql("SELECT count() FROM target")).containsExactly("10");
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 4})
  void aLostPartMakesThePositionUnknown(int kept) {
    create();
    send(a, 0, kept);
    world.settle();
    b.sql("SYSTEM STOP FETCHES");
    send(a, kept, 8);
    a.stop();
    b.call(Duration.ofMinutes(5), engine -> replica(b).dropReplica("a", true));
    b.sql("SYSTEM START FETCHES");
    endsWithRowsBelow(kept);
    refused(ErrorCode.UNKNOWN_STATUS_OF_TRANSACTION, () -> send(b, kept, 8));
    b.sql("SYSTEM SET PRODUCER 'p' TO " + kept + " IN TABLE t");
    send(b, 0, 8);
    endsWithRowsBelow(8);
  }

  @Test
  void soDoesABrokenPartOfAPlainTable() throws IOException {
    a.sql("CREATE TABLE t " + COLUMNS + " ORDER BY x");
    send(a, 0, 4);
    send(a, 4, 8);
    AtomicFile.write(a.table("t").directory(), "all_2_2_0/checksums.txt", new byte[9]);
    a.start();
    a.start();
    assertThat(position(a)).containsExactly("unknown\t8");
  }
}
