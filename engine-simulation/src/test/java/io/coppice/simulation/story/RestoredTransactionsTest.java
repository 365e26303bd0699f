package io.coppice.simulation.story;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Op;
import io.coppice.coordination.sim.Fault;
import io.coppice.coordination.tree.ZnodeTree;
import io.coppice.simulation.SimClient;
import io.coppice.simulation.SimReplica;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** SYSTEM RESTORE REPLICA of tables that were written together. */
@Tag("simulation")
@Tag("extended")
class RestoredTransactionsTest extends TwoTables {
  /** The replica b has the parts of t, and lacks that of u, when ZooKeeper loses all. */
  private void loseZnodesBesideHalfATransaction() {
    commit(a, 1);
    world.settle();
    b.sql("SYSTEM STOP FETCHES u");
    commit(a, 10);
    seconds(10);
    world.loseZnodes();
    seconds(60);
    b.sql("SYSTEM START FETCHES u");
  }

  @Test
  void aReplicaWithHalfATransactionIsNotRestoredFirst() {
    loseZnodesBesideHalfATransaction();
    for (String table : List.of("t", "u")) {
      assertThat(
              refused(
                  ErrorCode.CANNOT_RESTORE_TABLE, () -> b.sql("SYSTEM RESTORE REPLICA " + table)))
          .contains("a part of a transaction", "coppice_allow_row_loss");
    }
    assertThat(b.sql(SUMS)).containsExactly("1\t1");
    for (SimReplica machine : List.of(a, b)) {
      machine.sql("SYSTEM RESTORE REPLICA t");
      machine.sql("SYSTEM RESTORE REPLICA u");
    }
    allShow(11, 11);
  }

  @Test
  void aForcedRestoreHidesNoRowsThatGetTheNamesOfATransaction() {
    commit(a, 1);
    insert(a, 100);
    world.settle();
    b.sql("SYSTEM STOP FETCHES u");
    commit(a, 10);
    insert(a, 1000);
    a.sql("ALTER TABLE t DROP PART '%s'".formatted(a.parts("t").get(1)));
    seconds(10);
    world.loseZnodes();
    seconds(60);
    try (SimClient client = b.connect()) {
      client.sql("SET coppice_allow_row_loss = 1");
      client.sql("SYSTEM RESTORE REPLICA t");
      refused(ErrorCode.ALL_REPLICAS_ARE_STALE, () -> rows(b));
      client.sql("SYSTEM RESTORE REPLICA u");
    }
    b.sql("SYSTEM SYNC REPLICA t");
    b.sql("SYSTEM SYNC REPLICA u");
    assertThat(b.sql(SUMS)).containsExactly("1011\t1");
  }

  @Test
  void aReplicaThatIsBehindIsNotRestoredFirst() {
    commit(a, 1);
    world.settle();
    a.sql("SYSTEM STOP REPLICATED SENDS");
    ruin(b, b.parts("t").get(0));
    seconds(30);
    world.loseZnodes();
    seconds(60);
    refused(ErrorCode.CANNOT_RESTORE_TABLE, () -> b.sql("SYSTEM RESTORE REPLICA t"));
  }

  /** The replica b has never read of the transaction that adds 10 when ZooKeeper loses all. */
  private void loseZnodesBeforeTheLogIsRead() {
    world.settle();
    b.sql("SYSTEM STOP PULLING REPLICATION LOG");
    commit(a, 10);
    world.loseZnodes();
    seconds(60);
    b.sql("SYSTEM START PULLING REPLICATION LOG");
  }

  private static void restore(SimReplica on, String... tables) {
    Stream.of(tables).forEach(table -> on.sql("SYSTEM RESTORE REPLICA " + table));
  }

  private static void force(SimReplica on, String table) {
    try (SimClient client = on.connect()) {
      client.sql("SET coppice_allow_row_loss = 1");
      client.sql("SYSTEM RESTORE REPLICA " + table);
    }
  }

  private void staysBehind(SimReplica machine) {
    seconds(30);
    refused(ErrorCode.ALL_REPLICAS_ARE_STALE, () -> machine.sql(SUMS));
  }

  private void loseZnodesOf(String table) {
    List<SimReplica> all = world.running();
    all.forEach(SimReplica::stop);
    wipe("/" + table);
    all.forEach(SimReplica::start);
    seconds(60);
  }

  @ParameterizedTest
  @CsvSource({"false, false", "false, true", "true, false", "true, true"})
  void theTablesOfATransactionAreRestoredFromOneReplica(boolean first, boolean fromB) {
    if (first) {
      insert(a, 1);
      a.sql("INSERT INTO u VALUES (0, 1, 0)");
    } else {
      commit(a, 1);
    }
    loseZnodesBeforeTheLogIsRead();
    SimReplica source = fromB ? b : a;
    SimReplica other = fromB ? a : b;
    restore(source, "t");
    assertThat(refused(ErrorCode.CANNOT_RESTORE_TABLE, () -> restore(other, "u")))
        .contains("replica " + source.name(), "coppice_allow_row_loss");
    restore(other, "t");
    refused(ErrorCode.CANNOT_RESTORE_TABLE, () -> restore(other, "u"));
    restore(source, "u");
    assertThat(source.sql(SUMS)).containsExactly(fromB ? "1\t1" : "11\t11");
    staysBehind(other);
    restore(other, "u");
    world.settle();
    world
        .running()
        .forEach(one -> assertThat(one.sql(SUMS)).containsExactly(fromB ? "1\t1" : "11\t11"));
  }

  @Test
  void anOlderCopyOfZooKeeperIsReplacedFromOneReplica() {
    ZnodeTree copy = world.keeper().copy();
    commit(a, 1);
    world.settle();
    b.sql("SYSTEM STOP PULLING REPLICATION LOG");
    commit(a, 10);
    world.restoreZnodes(copy);
    seconds(60);
    b.sql("SYSTEM START PULLING REPLICATION LOG");
    restore(a, "t");
    assertThat(refused(ErrorCode.CANNOT_RESTORE_TABLE, () -> restore(b, "u")))
        .contains("replica a has begun");
    assertThat(world.keeper().paths()).contains("/u/metadata");
    restore(a, "u");
    restore(b, "t");
    refused(ErrorCode.ALL_REPLICAS_ARE_STALE, () -> b.sql(SUMS));
    restore(b, "u");
    allShow(11, 11);
  }

  @Test
  void otherTablesAndForcedOnesAreRestoredFromAnyReplica() {
    world.everywhere(table("alone"));
    a.sql("INSERT INTO alone VALUES (0, 1, 0)");
    commit(a, 1);
    loseZnodesBeforeTheLogIsRead();
    restore(a, "t");
    restore(b, "alone");
    force(b, "u");
    assertThat(b.sql("SELECT (SELECT sum(x) FROM alone), (SELECT sum(x) FROM u)"))
        .containsExactly("1\t1");
  }

  @ParameterizedTest
  @ValueSource(strings = {"t", "u"})
  void aPartnerWithoutRowsStopsNoRestore(String empty) {
    commit(a, 1);
    a.sql("TRUNCATE TABLE " + empty);
    world.settle();
    world.loseZnodes();
    seconds(60);
    for (String table : List.of("t", "u")) {
      restore(a, table);
      restore(b, table);
    }
    allShow(empty.equals("t") ? 0 : 1, empty.equals("u") ? 0 : 1);
  }

  @Test
  void theRestoreAfterAnEarlierLossBindsNoLaterOne() {
    commit(a, 1);
    loseZnodesBeforeTheLogIsRead();
    restore(a, "t", "u");
    seconds(10);
    restore(b, "t", "u");
    world.settle();
    loseZnodesOf("u");
    restore(b, "u");
    restore(a, "u");
    allShow(11, 11);
  }

  @Test
  void aPartnerThatKeptItsZnodesAnswersAgainAfterARestore() {
    commit(a, 1);
    world.settle();
    loseZnodesOf("u");
    restore(a, "u");
    restore(b, "u");
    seconds(2);
    assertThat(b.sql(SUMS)).containsExactly("1\t1");
  }

  /** ZooKeeper is set back to before a transaction of which b has never read. */
  private void setBackBeforeTheLogIsRead() {
    world.settle();
    ZnodeTree copy = world.keeper().copy();
    b.sql("SYSTEM STOP PULLING REPLICATION LOG");
    commit(a, 10);
    world.restoreZnodes(copy);
    seconds(60);
    b.sql("SYSTEM START PULLING REPLICATION LOG");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aPartnerThatIsActiveWithAnOlderCopyDoesNotCountAsRestored(boolean restoredBefore) {
    commit(a, 1);
    if (restoredBefore) {
      world.settle();
      world.loseZnodes();
      seconds(60);
      restore(a, "t", "u");
      restore(b, "t", "u");
    }
    setBackBeforeTheLogIsRead();
    restore(a, "t");
    restore(b, "t");
    staysBehind(b);
    assertThat(refused(ErrorCode.TABLE_IS_READ_ONLY, () -> commit(b, 100)))
        .contains("until replica a has restored it");
    restore(a, "u");
    staysBehind(b);
    restore(b, "u");
    allShow(11, 11);
    assertThat(world.keeper().paths()).noneMatch(path -> path.endsWith(".coppice_restore"));
  }

  @Test
  void aForcedStatementEndsTheWaitForAReplicaThatIsGone() {
    commit(a, 1);
    setBackBeforeTheLogIsRead();
    restore(a, "t");
    restore(b, "t");
    seconds(10);
    a.stop();
    assertThat(refused(ErrorCode.BAD_ARGUMENTS, () -> restore(b, "u")))
        .contains("waits for replica a", "coppice_allow_row_loss");
    staysBehind(b);
    force(b, "u");
    seconds(5);
    assertThat(b.sql(SUMS)).containsExactly("11\t1");
  }

  @Test
  void aReplicaThatHasRestoredItsEmptyTableWaitsForThePartners() {
    a.sql("INSERT INTO u VALUES (0, 1, 0)");
    loseZnodesBeforeTheLogIsRead();
    restore(b, "t");
    restore(a, "t");
    staysBehind(b);
    restore(a, "u");
    restore(b, "u");
    allShow(10, 11);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "t", "u"})
  void anEmptyReplicaThatComesFirstStopsNoRestore(String truncated) {
    b.sql("SYSTEM STOP PULLING REPLICATION LOG");
    commit(a, 1);
    if (!truncated.isEmpty()) {
      a.sql("TRUNCATE TABLE " + truncated);
    }
    seconds(10);
    world.loseZnodes();
    seconds(60);
    b.sql("SYSTEM START PULLING REPLICATION LOG");
    restore(b, "t", "u");
    restore(a, "t", "u");
    allShow(truncated.equals("t") ? 0 : 1, truncated.equals("u") ? 0 : 1);
    commit(b, 10);
  }

  @Test
  void tablesThatNoTransactionConnectsAreRestoredApart() {
    b.sql(table("v"));
    b.sql(table("w"));
    commit(b, List.of("INSERT INTO v VALUES (0, 5, 0)", "INSERT INTO w VALUES (0, 5, 0)"));
    commit(a, 1);
    loseZnodesBeforeTheLogIsRead();
    restore(a, "t");
    restore(b, "t", "v", "w");
    assertThat(b.sql("SELECT (SELECT sum(x) FROM v), (SELECT sum(x) FROM w)"))
        .containsExactly("5\t5");
    restore(a, "u");
    restore(b, "u");
    allShow(11, 11);
  }

  @Test
  void aReplicaThatLacksAPartnerIsNotRestoredFirst() {
    commit(a, 1);
    world.settle();
    b.sql("DETACH TABLE u");
    loseZnodesBeforeTheLogIsRead();
    assertThat(refused(ErrorCode.CANNOT_RESTORE_TABLE, () -> restore(b, "t")))
        .contains("lacks the table at /u");
    restore(a, "t", "u");
    restore(b, "t");
    b.sql("ATTACH TABLE u");
    staysBehind(b);
    restore(b, "u");
    allShow(11, 11);
  }

  @Test
  void aSourceThatNeverHeardOfAPartnerIsNotJoined() {
    insert(a, 1);
    world.settle();
    b.sql("DROP TABLE u SYNC");
    b.stop();
    commit(a, 10);
    a.stop();
    wipe("/t");
    a.start();
    b.start();
    seconds(60);
    restore(b, "t");
    assertThat(refused(ErrorCode.CANNOT_RESTORE_TABLE, () -> restore(a, "t")))
        .contains("lacks its transactions with /u");
    assertThat(a.sql(SUMS)).containsExactly("11\t10");
  }

  @Test
  void theLogOfAPartnerTellsThatAReplicaLacksATransaction() {
    insert(a, 1);
    world.settle();
    b.sql("SYSTEM STOP PULLING REPLICATION LOG");
    commit(a, 10);
    loseZnodesOf("t");
    refused(ErrorCode.CANNOT_RESTORE_TABLE, () -> restore(b, "t"));
    restore(a, "t");
    restore(b, "t");
    allShow(11, 10);
  }

  @Test
  void anOlderCopyDoesNotPassForTheDropOfHalfATransaction() {
    commit(a, 1);
    world.settle();
    ZnodeTree copy = world.keeper().copy();
    b.sql("SYSTEM STOP PULLING REPLICATION LOG u");
    commit(a, 10);
    seconds(10);
    world.restoreZnodes(copy);
    b.sql("SYSTEM START PULLING REPLICATION LOG u");
    seconds(60);
    refused(ErrorCode.CANNOT_RESTORE_TABLE, () -> restore(b, "t"));
    restore(a, "t", "u");
    restore(b, "t", "u");
    allShow(11, 11);
  }

  @Test
  void aFormerPartOfTheSameNameDoesNotPassForOneOfANewTransaction() {
    commit(a, 1);
    commit(a, 2);
    a.sql("OPTIMIZE TABLE u FINAL");
    world.settle();
    loseZnodesOf("u");
    restore(a, "u");
    commit(a, 10);
    staysBehind(b);
    restore(b, "u");
    allShow(13, 13);
  }

  @Test
  void aPartnerThatARefusalAsksForMayBeAttached() {
    commit(a, 1);
    setBackBeforeTheLogIsRead();
    a.sql("DETACH TABLE u");
    assertThat(refused(ErrorCode.CANNOT_RESTORE_TABLE, () -> restore(a, "t")))
        .contains("lacks the table at /u");
    a.sql("ATTACH TABLE u");
    restore(a, "t", "u");
    restore(b, "t", "u");
    allShow(11, 11);
  }

  @Test
  void aFirstReplicaThatHasNotBeenActiveBeginsBehind() {
    commit(a, 1);
    world.settle();
    world.loseZnodes();
    seconds(60);
    SimReplica c = world.add("c");
    c.sql(table("t"));
    c.sql(table("u"));
    c.stop();
    world.keeper().apply(Op.set("/t/replicas/c/host", "")); // as before its first epoch
    restore(a, "t");
    c.start();
    staysBehind(c);
    restore(a, "u");
    restore(b, "t", "u");
    allShow(1, 1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aDetachedPartnerWithoutZnodesDoesNotPassForDropped(boolean cloned) {
    a.sql("INSERT INTO u VALUES (0, 1, 0)");
    insert(a, 1);
    world.settle();
    b.sql("DETACH TABLE u PERMANENTLY");
    b.sql(cloned ? "DROP TABLE t SYNC" : "SYSTEM STOP PULLING REPLICATION LOG");
    commit(a, 10);
    loseZnodesOf("u");
    if (cloned) {
      b.sql(table("t"));
    }
    seconds(10);
    b.sql("ATTACH TABLE u");
    staysBehind(b);
    refused(ErrorCode.CANNOT_RESTORE_TABLE, () -> restore(b, "u"));
    restore(a, "u");
    restore(b, "u");
    allShow(11, 11);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "DROP TABLE u",
        "DROP TABLE u SYNC",
        "CREATE OR REPLACE TABLE u (x Int8) ENGINE = Memory",
        "RENAME TABLE u TO w"
      })
  void aPartnerThatIsDroppedOrRenamedStopsNoRestore(String how) {
    commit(a, 1);
    world.settle();
    world.everywhere(how);
    seconds(5);
    a.stop();
    a.start();
    world.settle();
    world.loseZnodes();
    seconds(60);
    restore(a, "t");
    restore(b, "t");
    if (how.startsWith("RENAME")) {
      restore(a, "w");
      restore(b, "w");
    }
    seconds(5);
    endsWith(0, 1);
  }

  @Test
  void aPartnerThatIsDroppedBeforeItsTransactionIsReadStopsNoRestore() {
    b.sql("SYSTEM STOP PULLING REPLICATION LOG");
    commit(a, 1);
    world.everywhere("DROP TABLE u SYNC");
    b.sql("SYSTEM STOP FETCHES t");
    seconds(600);
    b.sql("SYSTEM START PULLING REPLICATION LOG t");
    seconds(5);
    b.sql("SYSTEM START FETCHES t");
    world.settle();
    world.loseZnodes();
    seconds(60);
    restore(b, "t");
    restore(a, "t");
    endsWith(0, 1);
  }

  /** Regression: if the first table had caught up, the second showed no rows beside it. */
  @ParameterizedTest
  @ValueSource(ints = {0, 30})
  void replicasThatAreCreatedDuringARestoreWaitForItsEnd(int pauseSeconds) {
    commit(a, 1);
    world.settle();
    world.loseZnodes();
    seconds(60);
    restore(a, "t");
    SimReplica c = world.add("c");
    c.sql(table("t"));
    seconds(pauseSeconds);
    c.sql(table("u"));
    staysBehind(c);
    b.sql("DROP TABLE t SYNC");
    b.sql(table("t"));
    staysBehind(b);
    restore(a, "u");
    staysBehind(b);
    b.sql("DROP TABLE u SYNC");
    b.sql(table("u"));
    seconds(5);
    allShow(1, 1);
  }

  @Test
  void theDropOfAReservedTableEndsItsReservation() {
    commit(a, 1);
    world.settle();
    world.loseZnodes();
    seconds(60);
    restore(a, "t");
    a.sql("DROP TABLE u");
    a.sql(table("u"));
    commit(a, 10);
    restore(b, "t", "u");
    allShow(11, 10);
  }

  @Test
  void aRefusalNamesTheRepairIfTheFirstReplicaHasNothingToRestore() {
    commit(a, 1);
    world.settle();
    ZnodeTree copy = world.keeper().copy();
    a.sql("SYSTEM STOP PULLING REPLICATION LOG");
    insert(a, 100);
    commit(b, 10);
    world.restoreZnodes(copy);
    seconds(60);
    a.sql("SYSTEM START PULLING REPLICATION LOG");
    restore(a, "t");
    restore(b, "t");
    String drop = "SYSTEM DROP REPLICA 'b' FROM ZKPATH '/u'";
    assertThat(refused(ErrorCode.CANNOT_RESTORE_TABLE, () -> restore(b, "u"))).contains(drop);
    refused(ErrorCode.BAD_ARGUMENTS, () -> restore(a, "u"));
    a.sql(drop);
    restore(b, "u");
    allShow(101, 1);
  }

  /** Only u on b finds ZooKeeper older. Its partner t is behind, and waits for it. */
  private void setBackBeforeAFetch(String... laterOnB) {
    b.sql("SYSTEM STOP FETCHES u");
    commit(a, 1);
    seconds(10);
    ZnodeTree copy = world.keeper().copy();
    b.sql("SYSTEM START FETCHES u");
    world.settle();
    a.sql("SYSTEM STOP PULLING REPLICATION LOG");
    Stream.of(laterOnB).forEach(b::sql);
    seconds(120);
    world.restoreZnodes(copy);
    seconds(60);
    a.sql("SYSTEM START PULLING REPLICATION LOG");
    ruin(b, b.parts("t").get(0));
    staysBehind(b);
    refused(ErrorCode.BAD_ARGUMENTS, () -> restore(a, "u"));
  }

  /** Regression: it was told to wait for replicas that had nothing to restore. */
  @Test
  void aReplicaThatCannotBeFirstFollowsOneWithTheSameRows() {
    setBackBeforeAFetch();
    restore(b, "u");
    commit(b, 10);
    seconds(10);
    allShow(11, 11);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "INSERT INTO u VALUES (0, 100, 0)",
        "TRUNCATE TABLE u",
        "ALTER TABLE u ADD COLUMN w UInt8"
      })
  void aReplicaThatCannotBeFirstKeepsItsOwnChangeUntilItIsDropped(String change) {
    setBackBeforeAFetch(change);
    restoresOnlyAfterItsDrop();
    allShow(1, 1);
  }

  /** Regression: equal names and versions passed for equal rows and columns. */
  @ParameterizedTest
  @CsvSource({
    "ALTER TABLE u DELETE WHERE x = 5, ALTER TABLE u DELETE WHERE x = 6",
    "ALTER TABLE u ADD COLUMN w UInt8, ALTER TABLE u ADD COLUMN z String"
  })
  void anotherChangeWithTheSameNumberIsNotTheLostOne(String lost, String other) {
    setBackBeforeAFetch(lost);
    a.sql(other);
    seconds(30);
    restoresOnlyAfterItsDrop();
    allShow(1, 1);
  }

  @Test
  void anotherInsertWithTheSameNumberIsNotTheLostOne() {
    setBackBeforeAFetch("INSERT INTO u VALUES (0, 100, 0)");
    a.sql("INSERT INTO u VALUES (0, 200, 0)");
    a.sql("OPTIMIZE TABLE u FINAL");
    seconds(60);
    assertThat(refused(ErrorCode.UNEXPECTED_ZOOKEEPER_ERROR, () -> restore(b, "u")))
        .contains("each side has rows that the other lacks");
  }

  private void restoresOnlyAfterItsDrop() {
    String drop = "SYSTEM DROP REPLICA 'b' FROM ZKPATH '/u'";
    assertThat(refused(ErrorCode.CANNOT_RESTORE_TABLE, () -> restore(b, "u"))).contains(drop);
    a.sql(drop);
    restore(b, "u");
    seconds(10);
  }

  @Test
  void theTargetOfAViewIsRestoredWithItsSource() {
    world.everywhere("CREATE MATERIALIZED VIEW copy TO u AS SELECT * FROM t");
    commit(a, List.of("INSERT INTO t VALUES (0, 1, 0)"));
    world.settle();
    b.sql("SYSTEM STOP PULLING REPLICATION LOG");
    commit(a, List.of("INSERT INTO t VALUES (0, 10, 0)"));
    world.loseZnodes();
    seconds(60);
    b.sql("SYSTEM START PULLING REPLICATION LOG");
    restore(a, "u");
    refused(ErrorCode.CANNOT_RESTORE_TABLE, () -> restore(b, "t"));
    restore(a, "t");
    restore(b, "u", "t");
    allShow(11, 11);
  }

  @Test
  void aTableThatWasCreatedAndFilledAnewIsNotJoinedBesideItsPartner() {
    commit(a, 1);
    world.settle();
    loseZnodesOf("t");
    SimReplica c = world.add("c");
    c.sql(table("t"));
    insert(c, 100);
    assertThat(refused(ErrorCode.CANNOT_RESTORE_TABLE, () -> restore(a, "t")))
        .contains("its transactions with /u", "Drop its other replicas");
    assertThat(a.sql(SUMS)).containsExactly("1\t1");
    c.sql("DROP TABLE t SYNC");
    c.stop();
    restore(a, "t");
    restore(b, "t");
    allShow(1, 1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aWriterDoesNotTakeAPartnerWithoutZnodesForDropped(boolean writerLacksIt) {
    insert(a, 1);
    a.sql("INSERT INTO u VALUES (0, 1, 0)");
    SimReplica c = world.add("c");
    c.sql(table("u"));
    world.settle();
    b.sql("DROP TABLE u SYNC");
    b.stop();
    commit(a, 10);
    world.settle();
    loseZnodesOf("t");
    commit(writerLacksIt ? c : a, List.of("INSERT INTO u VALUES (0, 0, 1), (1, 0, 1)"));
    c.sql("SYSTEM SYNC REPLICA u");
    a.sql("SYSTEM SYNC REPLICA u");
    c.sql("DROP TABLE u SYNC");
    c.stop();
    b.start();
    b.sql(table("u"));
    staysBehind(b);
    refused(ErrorCode.CANNOT_RESTORE_TABLE, () -> restore(b, "t"));
    restore(a, "t");
    restore(b, "t");
    allShow(11, 11);
  }

  /** The replica b gets a table in its list that it lacks, and so looks for dropped ones. */
  private void writeWithAnAbsentTable(String shared, String absent) {
    world.everywhere(table(shared));
    a.sql(table(absent));
    commit(a, Stream.of(shared, absent).map("INSERT INTO %s VALUES (0, 5, 0)"::formatted).toList());
    seconds(10);
  }

  @ParameterizedTest
  @CsvSource({"false, false", "true, false", "true, true"})
  void aDetachedTableStaysBehindWhenItsPartnerLosesItsZnodesToo(boolean oneByOne, boolean first) {
    insert(a, 1);
    a.sql("INSERT INTO u VALUES (0, 1, 0)");
    world.settle();
    b.sql("DETACH TABLE u PERMANENTLY");
    commit(a, 10);
    seconds(10);
    if (oneByOne) {
      loseZnodesOf("u");
      writeWithAnAbsentTable("v", "w");
    }
    loseZnodesOf("t");
    loseZnodesOf("u");
    if (first) {
      assertThat(refused(ErrorCode.CANNOT_RESTORE_TABLE, () -> restore(b, "t")))
          .contains("lacks the table at /u");
    }
    writeWithAnAbsentTable("x", "y");
    b.sql("ATTACH TABLE u");
    staysBehind(b);
    restore(a, "t", "u");
    restore(b, "t", "u");
    allShow(11, 11);
  }

  @Test
  void aReplicaThatWasDroppedJoinsItsTablesAgain() {
    commit(a, 1);
    world.settle();
    b.stop();
    a.sql("SYSTEM DROP REPLICA 'b' FROM TABLE t");
    commit(a, 10);
    b.start();
    restore(b, "t");
    allShow(11, 11);
  }

  @ParameterizedTest
  @ValueSource(strings = {"t", "t u"})
  void aRefusalNamesTheRepairIfOnlyAnUnansweredCommitHasTheRows(String tables) {
    String[] lost = tables.split(" ", -1);
    commit(a, 1);
    world.settle();
    b.sql("SYSTEM STOP FETCHES");
    a.ensemble().failNext(Fault.LOSE_REPLY, COMMIT);
    a.ensemble()
        .afterNext(
            COMMIT,
            () -> {
              seconds(1);
              Stream.of(lost).forEach(table -> wipe("/" + table));
              world.running().forEach(one -> one.ensemble().expireSession());
            });
    refused(ErrorCode.UNKNOWN_STATUS_OF_TRANSACTION, () -> commit(a, 10));
    b.sql("SYSTEM START FETCHES");
    refused(ErrorCode.CANNOT_RESTORE_TABLE, () -> restore(b, "t"));
    assertThat(refused(ErrorCode.CANNOT_RESTORE_TABLE, () -> restore(a, "t")))
        .contains("restart this server");
    a.stop();
    a.start();
    restore(a, lost);
    restore(b, lost);
    allShow(11, 11);
  }

  @Test
  void theDeletionOfOutdatedZnodesKeepsTheLinksToTheirTable() {
    commit(a, 1);
    world.settle();
    ZnodeTree copy = world.keeper().copy();
    insert(a, 10);
    world.settle();
    world.restoreZnodes(copy);
    seconds(60);
    restore(a, "t");
    restore(b, "t");
    assertThat(world.keeper().paths()).contains("/u/temp/coppice_transactions/%2Ft");
    allShow(11, 1);
  }
}
