package io.coppice.simulation.story;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.sim.Fault;
import io.coppice.coordination.sim.SimEnsemble;
import io.coppice.engine.replicated.ReplicatedStorage;
import io.coppice.simulation.EarlierRelease;
import io.coppice.simulation.SimClient;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.SimWorld;
import java.time.Duration;
import java.time.ZoneOffset;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Transactions that insert into the replicated tables t and u, and what each replica shows. */
@Tag("simulation")
class TransactionStoriesTest extends TwoReplicas {
  private static final String SUMS = "SELECT (SELECT sum(x) FROM t), (SELECT sum(x) FROM u)";
  private static final String FORCED = " SETTINGS coppice_allow_partial_transactions = 1";

  @BeforeEach
  void createBoth() {
    create();
    world.everywhere(table("u"));
  }

  private static String[] both(int x) {
    return new String[] {
      "INSERT INTO t VALUES (0, %1$s, 0), (1, 0, %1$s)".formatted(x),
      "INSERT INTO u VALUES (0, %s, 0)".formatted(x)
    };
  }

  private static void commit(SimReplica on, String... statements) {
    try (SimClient client = on.connect()) {
      client.transaction(List.of(statements));
    }
  }

  private static void shows(SimReplica machine, int t, int u) {
    assertThat(machine.sql(SUMS)).as("sums of %s", machine).containsExactly(t + "\t" + u);
  }

  private void allShow(int t, int u) {
    world.check();
    world.running().forEach(machine -> shows(machine, t, u));
    assertThat(world.running()).allMatch(machine -> pendingFiles(machine) == 0);
  }

  private static long pendingFiles(SimReplica machine) {
    return machine.call(
        Duration.ofMinutes(1),
        engine ->
            machine.disk().exists("coppice_transactions")
                ? machine.disk().list("coppice_transactions", name -> name.startsWith("pe")).size()
                : 0L);
  }

  private void withView() {
    world.everywhere(table("totals"));
    world.everywhere("CREATE MATERIALIZED VIEW mv TO totals AS SELECT p, x, v FROM t");
  }

  private void totalIs(int sum) {
    world.check();
    assertThat(b.sql("SELECT sum(x) FROM totals")).containsExactly(Integer.toString(sum));
  }

  @Test
  void aTransactionReadsItsOwnRowsAndCommitsInOneMulti() {
    withView();
    try (SimClient client = a.connect()) {
      client.sql("BEGIN");
      List.of(both(5)).forEach(client::sql);
      assertThat(client.sql(SUMS)).containsExactly("5\t5");
      assertThat(client.sql("SELECT sum(x) FROM totals")).containsExactly("5");
      shows(a, 0, 0);
      int[] multis = {0};
      world.keeper().observe((session, ops, result) -> multis[0] += COMMIT.test(ops) ? 1 : 0);
      client.sql("COMMIT");
      assertThat(multis[0]).isOne();
    }
    shows(a, 5, 5);
    allShow(5, 5);
    totalIs(5);
  }

  private static String named(String table, int x, boolean producer) {
    return "INSERT INTO %s SETTINGS %s VALUES (0, %s, 0)"
        .formatted(
            table,
            producer
                ? "coppice_producer = 'p', coppice_producer_sequence = 0"
                : "insert_deduplication_token = 'a'",
            x);
  }

  /** Regression: only the second insert was committed. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aRepeatedInsertThatIsUndoneMeanwhileFailsTheCommit(boolean producer) {
    String[] inserts = {named("t", 5, producer), named("u", 5, producer)};
    commit(a, inserts);
    world.settle();
    try (SimClient client = b.connect()) {
      client.sql("BEGIN");
      client.sql(inserts[0]);
      for (String table : List.of("t", "u")) {
        a.sql("TRUNCATE TABLE " + table);
        if (producer) {
          a.sql("SYSTEM DROP PRODUCER 'p' FROM TABLE " + table);
        }
      }
      client.sql(inserts[1]);
      assertThatThrownBy(() -> client.sql("COMMIT")).hasMessageContaining("as a duplicate");
    }
    commit(b, inserts);
    allShow(5, 5);
  }

  /** Regression: the transaction read the rows in its snapshot and in its insert. */
  @ParameterizedTest
  @Tag("extended")
  @CsvSource({"false, false", "false, true", "true, false", "true, true"})
  void rowsThatAreDroppedAndInsertedAgainAreNotReadTwice(boolean producer, boolean lagging) {
    b.sql(named("t", 5, producer));
    world.settle();
    try (SimClient client = b.connect()) {
      client.sql("BEGIN");
      if (lagging) {
        b.sql("SYSTEM STOP REPLICATION QUEUES");
      }
      (lagging ? a : b).sql("TRUNCATE TABLE t");
      if (producer) {
        a.sql("SYSTEM DROP PRODUCER 'p' FROM TABLE t");
      }
      client.sql(named("t", 5, producer));
      assertThatThrownBy(() -> client.sql(SUMS)).hasMessageContaining("must then begin again");
      client.sql("COMMIT");
    }
    b.sql("SYSTEM START REPLICATION QUEUES");
    allShow(5, 0);
  }

  /** Regression: no part was dropped, so the transaction read the rows twice. */
  @ParameterizedTest
  @CsvSource({
    "ALTER TABLE t DELETE WHERE x = 5, SET PRODUCER 'p' TO 0 IN",
    "DELETE FROM t WHERE x = 5, DROP PRODUCER 'p' FROM"
  })
  void rowsThatAProducerSendsAgainAfterADeleteAreNotReadTwice(String delete, String edit) {
    b.sql(named("t", 5, true));
    b.sql("INSERT INTO t VALUES (0, 1, 0)");
    b.sql("OPTIMIZE TABLE t FINAL");
    world.settle();
    try (SimClient client = b.connect()) {
      client.sql("BEGIN");
      a.sql(delete + " SETTINGS mutations_sync = 2");
      a.sql("SYSTEM " + edit + " TABLE t");
      client.sql(named("t", 5, true));
      assertThatThrownBy(() -> client.sql(SUMS)).hasMessageContaining("must then begin again");
      client.sql("COMMIT");
    }
    allShow(6, 0);
  }

  /** Regression: the replica had yet to run the DELETE, so its table looked unchanged. */
  @Test
  void aLaggingReplicaDoesNotReadAProducersRowsTwice() {
    b.sql(named("t", 5, true));
    world.settle();
    b.sql("SYSTEM STOP MERGES");
    b.sql("SYSTEM STOP FETCHES");
    try (SimClient client = b.connect()) {
      client.sql("BEGIN");
      a.sql("DELETE FROM t WHERE x = 5");
      a.sql("SYSTEM DROP PRODUCER 'p' FROM TABLE t");
      client.sql(named("t", 5, true));
      assertThatThrownBy(() -> client.sql(SUMS)).hasMessageContaining("must then begin again");
    }
  }

  /** Regression: the replica knew of the edit before BEGIN, but had yet to run the DELETE. */
  @Test
  void norDoesItIfTheTransactionBeginsAfterTheEdit() {
    b.sql(named("t", 5, true));
    world.settle();
    b.sql("SYSTEM STOP MERGES");
    b.sql("SYSTEM STOP FETCHES");
    a.sql("DELETE FROM t WHERE x = 5");
    a.sql("SYSTEM DROP PRODUCER 'p' FROM TABLE t");
    seconds(5);
    try (SimClient client = b.connect()) {
      client.sql("BEGIN");
      client.sql(named("t", 5, true));
      assertThatThrownBy(() -> client.sql(SUMS)).hasMessageContaining("must then begin again");
    }
  }

  @Test
  void aProducerReadsItsRowsBesideADeleteAfterAnEarlierEdit() {
    b.sql("INSERT INTO t VALUES (0, 1, 0), (0, 2, 0)");
    b.sql("SYSTEM SET PRODUCER 'p' TO 0 IN TABLE t");
    seconds(5);
    try (SimClient client = b.connect()) {
      client.sql("BEGIN");
      a.sql("ALTER TABLE t DELETE WHERE x = 2 SETTINGS mutations_sync = 2");
      client.sql(named("t", 5, true));
      assertThat(client.sql(SUMS)).containsExactly("8\t0");
      client.sql("COMMIT");
    }
    allShow(6, 0);
  }

  /** Regression: a view made the producer look known, so only the new partition was checked. */
  @Test
  void aDroppedProducerWithAViewIsNotReadTwiceFromAnotherPartition() {
    withView();
    b.sql(named("t", 5, true));
    world.settle();
    b.sql("SYSTEM STOP REPLICATION QUEUES");
    a.sql("TRUNCATE TABLE t");
    a.sql("SYSTEM DROP PRODUCER 'p' FROM TABLE t");
    seconds(5);
    try (SimClient client = b.connect()) {
      client.sql("BEGIN");
      client.sql(named("t", 5, true).replace("(0, ", "(1, "));
      assertThatThrownBy(() -> client.sql(SUMS)).hasMessageContaining("must then begin again");
    }
  }

  /** Regression: the transaction read the rows from before the drop, and not its own. */
  @Test
  void aRepeatOfRowsThatCameAndWentAfterTheSnapshotIsNotReadWithoutThem() {
    b.sql("INSERT INTO t VALUES (0, 1, 0)");
    world.settle();
    try (SimClient client = b.connect()) {
      client.sql("BEGIN");
      b.sql(named("t", 5, true));
      b.sql("TRUNCATE TABLE t");
      client.sql(named("t", 5, true));
      assertThatThrownBy(() -> client.sql(SUMS)).hasMessageContaining("must then begin again");
      client.sql("COMMIT");
    }
    allShow(0, 0);
  }

  /** Regression: once the empty parts were removed, nothing told of the repeated rows. */
  @ParameterizedTest
  @Tag("extended")
  @CsvSource({
    "0, OPTIMIZE TABLE t FINAL, 3",
    "0, ALTER TABLE t DELETE WHERE 1, 0",
    "2, ALTER TABLE t DELETE WHERE x < 2, 2"
  })
  void aRepeatOfRowsThatLeftAnEmptyPartIsNotReadWithoutThem(
      int partition, String removal, int left) {
    sumInT();
    b.sql("INSERT INTO t VALUES (0, 1, 1), (1, 1, 1), (1, 2, 1)");
    String insert = produce("t", 0, "(%s, 1, -1)".formatted(partition));
    try (SimClient client = b.connect()) {
      client.sql("BEGIN");
      b.sql(insert);
      b.sql(removal);
      seconds(100);
      assertThat(b.sql("SELECT name FROM system.parts WHERE active AND rows = 0")).isEmpty();
      client.sql(insert);
      assertThatThrownBy(() -> client.sql(SUMS)).hasMessageContaining("must then begin again");
      client.sql("COMMIT");
    }
    allShow(left, 0);
  }

  @Test
  void aRepeatIsReadBesideAMergeAfterAnEarlierMutation() {
    b.sql(named("t", 5, true));
    b.sql("ALTER TABLE t UPDATE v = 1 WHERE 1 SETTINGS mutations_sync = 2");
    b.sql("INSERT INTO t VALUES (1, 1, 0)");
    world.settle();
    try (SimClient client = b.connect()) {
      client.sql("BEGIN");
      b.sql("OPTIMIZE TABLE t FINAL");
      client.sql(named("t", 5, true));
      assertThat(client.sql(SUMS)).containsExactly("6\t0");
    }
  }

  /** Regression: the view's target showed the deleted row beside its repeat. */
  @Test
  void aViewShowsNoDeletedRowsBesideTheirRepeat() {
    withView();
    b.sql("INSERT INTO totals VALUES (0, 1, 0)");
    b.sql(named("t", 5, false));
    b.sql("OPTIMIZE TABLE totals FINAL");
    try (SimClient client = b.connect()) {
      client.sql("BEGIN");
      b.sql("ALTER TABLE totals DELETE WHERE x = 5 SETTINGS mutations_sync = 2");
      b.sql("TRUNCATE TABLE t");
      client.sql(named("t", 5, false));
      assertThatThrownBy(() -> client.sql("SELECT sum(x) FROM totals"))
          .hasMessageContaining("must then begin again");
    }
  }

  private void sumInT() {
    world.everywhere("DROP TABLE t SYNC");
    world.everywhere(table("t").replace("MergeTree", "SummingMergeTree"));
  }

  /** Regression: no part had the rows, so the snapshot's sum counted the insert twice. */
  @Test
  void aCancelledInsertIsNotReadTwice() {
    sumInT();
    String up = "INSERT INTO t VALUES (0, 1, 1)";
    b.sql("INSERT INTO t VALUES (1, 1, 5)");
    b.sql(up);
    b.sql("INSERT INTO t VALUES (0, 1, -1)");
    b.sql("OPTIMIZE TABLE t FINAL");
    try (SimClient client = b.connect()) {
      client.sql("BEGIN");
      b.sql("TRUNCATE TABLE t");
      client.sql(up);
      assertThatThrownBy(() -> client.sql("SELECT sum(v) FROM t"))
          .hasMessageContaining("must then begin again");
    }
  }

  /** Regression: the source had no rows by which its drop was known. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aViewShowsNoDeletedRowsBesideTheRepeatOfCancelledOnes(boolean dropped) {
    sumInT();
    withView();
    String insert = "INSERT INTO t VALUES (0, 5, 1), (0, 5, -1)";
    b.sql("INSERT INTO totals VALUES (0, 1, 0)");
    b.sql(insert);
    b.sql("OPTIMIZE TABLE totals FINAL");
    seconds(1);
    try (SimClient client = b.connect()) {
      client.sql("BEGIN");
      b.sql("ALTER TABLE totals DELETE WHERE x = 5 SETTINGS mutations_sync = 2");
      String count = "SELECT count() FROM totals";
      if (dropped) {
        b.sql("TRUNCATE TABLE t");
        client.sql(insert);
        assertThatThrownBy(() -> client.sql(count)).hasMessageContaining("must then begin again");
      } else {
        client.sql("INSERT INTO t VALUES (0, 6, 1)");
        assertThat(client.sql(count)).containsExactly("4");
      }
    }
  }

  /** Regression: the read missed a confirmed insert once the empty part was removed. */
  @Test
  void aConsistentReadKnowsOfRowsThatCameAndWereCancelled() {
    sumInT();
    b.sql("INSERT INTO t VALUES (0, 1, 1)");
    world.settle();
    try (SimClient client = b.connect()) {
      client.sql("BEGIN");
      b.sql(
          "INSERT INTO t SETTINGS insert_quorum = 2, insert_quorum_parallel = 0 VALUES (0, 1, -1)");
      b.sql("OPTIMIZE TABLE t FINAL");
      seconds(100);
      assertThat(b.sql("SELECT name FROM system.parts WHERE active AND rows = 0")).isEmpty();
      refused(
          ErrorCode.REPLICA_IS_NOT_IN_QUORUM,
          () -> client.sql("SELECT sum(v) FROM t SETTINGS select_sequential_consistency = 1"));
    }
  }

  @Test
  void aMergeThatSpansDroppedRowsDoesNotLetThemBeReadTwice() {
    world.everywhere("SYSTEM STOP MERGES");
    b.sql("INSERT INTO t VALUES (0, 1, 0)");
    b.sql(named("t", 5, false));
    b.sql("INSERT INTO t VALUES (0, 10, 0)");
    world.settle();
    String middle = b.sql("SELECT _part FROM t WHERE x = 5").get(0);
    try (SimClient client = b.connect()) {
      client.sql("BEGIN");
      b.sql("ALTER TABLE t DROP PART '" + middle + "'");
      world.everywhere("SYSTEM START MERGES");
      b.sql("OPTIMIZE TABLE t FINAL");
      client.sql(named("t", 5, false));
      assertThatThrownBy(() -> client.sql(SUMS)).hasMessageContaining("must then begin again");
      client.sql("COMMIT");
    }
    allShow(16, 0);
  }

  @Test
  void anInsertIsReadBesideDropsOfOtherPartitionsOnceTheLogCanBeAsked() {
    b.sql("INSERT INTO t VALUES (0, 1, 0), (1, 2, 0)");
    world.settle();
    try (SimClient client = b.connect()) {
      client.sql("BEGIN");
      b.sql("ALTER TABLE t DROP PARTITION 1");
      client.sql("INSERT INTO t VALUES (0, 4, 0)");
      b.sql("SYSTEM STOP PULLING REPLICATION LOG");
      assertThatThrownBy(() -> client.sql(SUMS)).hasMessageContaining("is catching up");
      b.sql("SYSTEM START PULLING REPLICATION LOG");
      assertThat(client.sql(SUMS)).containsExactly("7\t0");
      client.sql("COMMIT");
    }
    allShow(5, 0);
  }

  /** Regression: the commit had the last row without the first. */
  @Test
  void aProducerThatBeginsAgainLaterFailsTheCommitOfItsRepeat() {
    b.sql(produce("t", 0, "(0, 1, 0), (0, 2, 0)"));
    world.settle();
    try (SimClient client = b.connect()) {
      client.sql("BEGIN");
      client.sql(produce("t", 0, "(0, 1, 0), (0, 2, 0)"));
      b.sql("TRUNCATE TABLE t");
      b.sql("SYSTEM DROP PRODUCER 'p' FROM TABLE t");
      b.sql(produce("t", 1, "(0, 2, 0)"));
      client.sql(produce("t", 2, "(0, 4, 0)"));
      assertThatThrownBy(() -> client.sql("COMMIT")).hasMessageContaining("as a duplicate");
    }
    allShow(2, 0);
  }

  /** Regression: the merged part passed for that of the dropped rows, so only u got its insert. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aMergeAcrossADroppedRepeatFailsTheCommitToo(boolean inSnapshot) {
    world.everywhere("ALTER TABLE t MODIFY SETTING max_replicated_merges_in_queue = 0");
    insert(b, 1);
    try (SimClient client = b.connect()) {
      client.sql(inSnapshot ? "SELECT 1" : "BEGIN");
      b.sql(named("t", 5, false));
      client.sql(inSnapshot ? "BEGIN" : "SELECT 1");
      List.of(named("t", 5, false), named("u", 7, false)).forEach(client::sql);
      insert(b, 2);
      b.sql("ALTER TABLE t DROP PART '%s'".formatted(b.parts("t").get(1)));
      b.sql("OPTIMIZE TABLE t FINAL");
      b.sql("TRUNCATE TABLE u");
      assertThatThrownBy(() -> client.sql("COMMIT")).hasMessageContaining("as a duplicate");
    }
    allShow(3, 0);
  }

  /**
   * Regression: a clone never dropped the part of the snapshot. So only u got its insert, and a
   * read showed the row beside its repeat.
   */
  @ParameterizedTest
  @Tag("extended")
  @CsvSource({"false, false", "false, true", "true, false", "true, true"})
  void aReplicaMayFetchTheMergeAcrossADroppedPart(boolean clones, boolean reads) {
    world.everywhere(
        "ALTER TABLE t MODIFY SETTING max_replicated_merges_in_queue = 0, min_replicated_logs_to_keep = 1, max_replicated_logs_to_keep = 2");
    insert(a, 1);
    a.sql(named("t", 5, false));
    world.settle();
    b.sql("SYSTEM STOP FETCHES");
    insert(a, 2);
    seconds(5);
    try (SimClient client = b.connect()) {
      client.sql("BEGIN");
      if (!reads) {
        List.of(named("t", 5, false), named("u", 7, false)).forEach(client::sql);
      }
      b.sql("SYSTEM STOP PULLING REPLICATION LOG");
      b.ensemble().setReachable(!clones);
      a.sql("ALTER TABLE t DROP PART '%s'".formatted(a.parts("t").get(1)));
      a.sql("OPTIMIZE TABLE t FINAL");
      IntStream.range(1, 9).forEach(v -> a.sql("INSERT INTO t VALUES (1, 0, " + v + ")"));
      b.sql("SYSTEM START FETCHES");
      seconds(200);
      b.ensemble().setReachable(true);
      b.sql("SYSTEM START PULLING REPLICATION LOG");
      seconds(60);
      if (reads) {
        client.sql(named("t", 5, false));
        refused(ErrorCode.ALL_REPLICAS_ARE_STALE, () -> client.sql(SUMS));
      } else {
        assertThatThrownBy(() -> client.sql("COMMIT")).hasMessageContaining("as a duplicate");
      }
    }
    allShow(3, 0);
  }

  /** Regression: a transaction that began after the clone showed the row beside its repeat. */
  @ParameterizedTest
  @Tag("extended")
  @CsvSource({"true, false", "true, true", "false, false"})
  void aCloneMayStillAwaitTheMergeAcrossADroppedPart(boolean merged, boolean restarts) {
    world.everywhere(
        "ALTER TABLE t MODIFY SETTING max_replicated_merges_in_queue = 0, min_replicated_logs_to_keep = 1, max_replicated_logs_to_keep = 2");
    insert(a, 1);
    a.sql(named("t", 5, false));
    insert(a, 2);
    world.settle();
    List.of("SYSTEM STOP FETCHES", "SYSTEM STOP MERGES").forEach(b::sql);
    b.ensemble().setReachable(false);
    seconds(60);
    a.sql("ALTER TABLE t DROP PART '%s'".formatted(a.parts("t").get(1)));
    a.sql(merged ? "SELECT 1" : "SYSTEM STOP MERGES");
    a.sql("OPTIMIZE TABLE t FINAL SETTINGS alter_sync = 0");
    IntStream.range(1, 9).forEach(v -> a.sql("INSERT INTO t VALUES (1, 0, " + v + ")"));
    seconds(200);
    b.ensemble().setReachable(true);
    seconds(60);
    if (restarts) {
      List.of(a, b).forEach(SimReplica::stop);
      b.start();
      b.sql("SYSTEM STOP FETCHES");
      a.start();
      seconds(60);
    }
    shows(b, 8, 0);
    try (SimClient client = b.connect()) {
      client.sql("BEGIN");
      List.of("SYSTEM START FETCHES", "SYSTEM START MERGES").forEach(world::everywhere);
      world.settle();
      client.sql(named("t", 5, false));
      refused(ErrorCode.ALL_REPLICAS_ARE_STALE, () -> client.sql(SUMS));
      client.sql("ROLLBACK");
      List.of("BEGIN", named("t", 5, false)).forEach(client::sql);
      assertThat(client.sql(SUMS)).containsExactly("8\t0");
      client.sql("COMMIT");
    }
    allShow(8, 0);
  }

  /** Regression: another insert had got the name of the dropped part. */
  @Test
  void aDroppedRepeatFailsTheCommitAfterARestoreOfTheReplica() {
    try (SimClient client = b.connect()) {
      client.sql("BEGIN");
      b.sql(named("t", 5, false));
      List.of(named("t", 5, false), named("t", 7, true)).forEach(client::sql);
      b.sql("TRUNCATE TABLE t");
      seconds(5);
      world.loseZnodes();
      seconds(60);
      world.everywhere("SYSTEM RESTORE REPLICA t");
      world.everywhere("SYSTEM RESTORE REPLICA u");
      insert(b, 1);
      assertThatThrownBy(() -> client.sql("COMMIT")).hasMessageContaining("as a duplicate");
    }
    allShow(1, 0);
  }

  @Test
  void aRepeatedInsertMayLeaveTheWindowBeforeTheCommit() {
    world.everywhere("ALTER TABLE t MODIFY SETTING replicated_deduplication_window = 1");
    a.sql(named("t", 5, false));
    world.settle();
    try (SimClient client = b.connect()) {
      client.sql("BEGIN");
      client.sql(named("t", 5, false));
      client.sql(named("u", 5, false));
      IntStream.range(1, 9).forEach(v -> a.sql("INSERT INTO t VALUES (0, 0, " + v + ")"));
      world.run(Duration.ofMinutes(4));
      client.sql("COMMIT");
    }
    allShow(5, 5);
    a.sql(named("t", 5, false));
    allShow(10, 5);
  }

  /** Regression: the transaction deleted the new view's position, which then got a retry twice. */
  @ParameterizedTest
  @Tag("extended")
  @ValueSource(strings = {"t", "former"})
  void aTransactionLeavesThePositionOfALaterViewAlone(String source) {
    withView();
    world.everywhere(table("former"));
    b.sql(named("t", 0, true));
    world.everywhere("EXCHANGE TABLES t AND former");
    String insert =
        "INSERT INTO %s SETTINGS coppice_producer = 'q', coppice_producer_sequence = 0 VALUES (0, 1, 0)";
    try (SimClient client = b.connect()) {
      client.sql("BEGIN");
      client.sql("INSERT INTO t VALUES (0, 7, 0)");
      world.everywhere(
          "CREATE MATERIALIZED VIEW later TO totals AS SELECT p, x * 100 AS x, v FROM " + source);
      a.ensemble()
          .beforeNext(
              SimEnsemble.touching("/log/log-").and(SimEnsemble.touching("/totals/").negate()),
              () -> {
                a.ensemble().setReachable(false);
                a.ensemble().expireSession();
              });
      refused(ErrorCode.UNKNOWN_STATUS_OF_INSERT, () -> a.sql(insert.formatted(source)));
      a.ensemble().setReachable(true);
      refused(ErrorCode.SERIALIZATION_ERROR, () -> client.sql(insert.formatted("t")));
    }
    b.sql(insert.formatted(source));
    totalIs(source.equals("t") ? 101 : 100);
  }

  /** Each server has a Null table of its own, and so another key for the position in totals. */
  private void withNullSource(String... views) {
    world.everywhere(table("totals"));
    world.everywhere("CREATE TABLE source " + COLUMNS + " ENGINE = Null");
    for (String view : views) {
      world.everywhere("CREATE MATERIALIZED VIEW " + view + " TO totals AS SELECT * FROM source");
    }
  }

  /** Regression: both servers created a position, and stored the rows. */
  @ParameterizedTest
  @CsvSource({"false, 1", "true, 1", "false, 2"})
  void aNewProducerOfANullTableConflictsWithItsRetryOnAnotherServer(boolean renamed, int views) {
    withNullSource(IntStream.range(0, views).mapToObj(i -> "mv" + i).toArray(String[]::new));
    String insert = named("source", 5, true);
    try (SimClient client = b.connect()) {
      client.sql("BEGIN");
      client.sql(insert);
      if (renamed) {
        a.sql("RENAME TABLE mv0 TO other");
      }
      a.sql(insert);
      refused(ErrorCode.SERIALIZATION_ERROR, () -> client.sql("COMMIT"));
    }
    commit(b, insert);
    totalIs(5 * views);
  }

  /** Regression: the same happened without a transaction, if the retry overtook the commit. */
  @Test
  void aNewProducerOfANullTableIsOvertakenJustBeforeItsMulti() {
    withNullSource("mv");
    String insert = named("source", 5, true);
    b.ensemble().beforeNext(COMMIT, () -> a.sql(insert));
    b.sql(insert);
    assertThat(b.ensemble().waitingHooks()).isZero();
    totalIs(5);
  }

  /** The names Aa and BB have one hash code, and so one guard. */
  @ParameterizedTest
  @Tag("extended")
  @CsvSource({"p, q, r", "Aa, q, BB", "Aa, BB, r"})
  void newProducersOfANullTableCommitBesideEachOther(String first, String other, String second) {
    withNullSource("mv", "more");
    b.ensemble().beforeNext(COMMIT, () -> a.sql(firstInsertOf(other)));
    commit(b, firstInsertOf(first), firstInsertOf(second));
    totalIs(30);
  }

  private static String firstInsertOf(String producer) {
    return named("source", 5, true).replace("'p'", "'" + producer + "'");
  }

  /** Regression: each new producer made all others begin anew, until some gave up. */
  @Test
  void aNewProducerDoesNotRepeatItsCommitForAnotherOne() {
    withNullSource("mv");
    b.ensemble()
        .beforeNext(
            COMMIT,
            () -> {
              a.sql(firstInsertOf("q"));
              b.ensemble().beforeNext(SimEnsemble.touching("/marks/p@"), () -> {});
            });
    b.sql(firstInsertOf("p"));
    assertThat(b.ensemble().waitingHooks()).as("the hook for a second attempt").isOne();
    totalIs(10);
  }

  /** Regression: a query that timed out while it asked the log failed the transaction. */
  @ParameterizedTest
  @ValueSource(strings = {"t", "totals"})
  void aReadThatTimesOutWithoutZooKeeperLeavesTheTransactionUsable(String table) {
    withView();
    b.sql("INSERT INTO t VALUES (0, 1, 0)");
    world.settle();
    try (SimClient client = b.connect()) {
      client.sql("BEGIN");
      client.sql("INSERT INTO t VALUES (0, 2, 0)");
      b.ensemble().setReachable(false);
      String sum = "SELECT sum(x) FROM " + table;
      refused(
          ErrorCode.TIMEOUT_EXCEEDED, () -> client.sql(sum + " SETTINGS max_execution_time = 1"));
      b.ensemble().setReachable(true);
      seconds(30);
      assertThat(client.sql(sum)).containsExactly("3");
      client.sql("COMMIT");
    }
    totalIs(3);
  }

  @Test
  void aRollbackLeavesNeitherRowsNorIds() {
    try (SimClient client = a.connect()) {
      client.sql("BEGIN");
      List.of(both(5)).forEach(client::sql);
      client.sql("ROLLBACK");
    }
    allShow(0, 0);
    commit(b, both(5));
    allShow(5, 5);
  }

  /** Regression: the replica deleted the committed parts, and their ids dropped the retry. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aFullHeapAfterTheMultiLosesNoRows(boolean inTransaction) {
    a.ensemble()
        .afterNext(
            COMMIT,
            () -> {
              throw new OutOfMemoryError("Java heap space");
            });
    if (inTransaction) {
      refused(ErrorCode.UNKNOWN_STATUS_OF_TRANSACTION, () -> commit(a, both(5)));
    } else {
      assertThatThrownBy(() -> a.sql(both(5)[1])).isInstanceOf(OutOfMemoryError.class);
      b.sql(both(5)[0]);
    }
    commit(b, both(5));
    allShow(5, 5);
  }

  /** Regression: the handler stopped half way, and the last table never got its committed part. */
  @Test
  void aHeapThatStaysFullAfterTheMultiLosesNoRows() {
    withView();
    boolean[] full = {false};
    for (String table : List.of("t", "u", "totals")) {
      a.call(
          Duration.ofMinutes(1),
          engine ->
              ReplicatedStorage.from(a.table(table).storage())
                  .orElseThrow()
                  .protocol()
                  .tenures()
                  .during(
                      tenure -> {
                        boolean[] failed = {false};
                        tenure.onChange(
                            () -> {
                              if (full[0] && !failed[0]) {
                                failed[0] = true;
                                throw new OutOfMemoryError("Java heap space");
                              }
                            });
                        return tenure;
                      }));
    }
    a.ensemble()
        .afterNext(
            COMMIT,
            () -> {
              full[0] = true;
              throw new OutOfMemoryError("Java heap space");
            });
    refused(ErrorCode.UNKNOWN_STATUS_OF_TRANSACTION, () -> commit(a, both(5)));
    full[0] = false;
    commit(b, both(5));
    allShow(5, 5);
    totalIs(5);
  }

  @Test
  void anInsertThatFindsNoZooKeeperFailsItsTransaction() {
    try (SimClient client = a.connect()) {
      client.sql("BEGIN");
      client.sql(both(5)[0]);
      world.keeper().setAvailable(false);
      refused(ErrorCode.TABLE_IS_READ_ONLY, () -> client.sql(both(5)[1]));
      world.keeper().setAvailable(true);
      seconds(60);
      refused(ErrorCode.INVALID_TRANSACTION, () -> client.sql("COMMIT"));
    }
    allShow(0, 0);
  }

  @Test
  void aReplicaHidesHalfATransactionAndGoesOnWithOtherInserts() {
    commit(a, both(1));
    world.settle();
    b.sql("SYSTEM STOP FETCHES u");
    commit(a, both(10));
    insert(a, 100);
    a.sql("OPTIMIZE TABLE t FINAL");
    seconds(30);
    assertThat(b.sql(SUMS).get(0)).isIn("101\t1", "1\t1");
    insert(a, 1000);
    seconds(30);
    assertThat(rows(b)).contains(1, 1000).doesNotContain(10);
    assertThat(replica(b).delaySeconds()).isBetween(59L, 70L);
    assertThat(replica(b).awaitedTables()).containsExactly("/u");
    assertThat(b.table("t").rowCount()).isEqualTo(rows(b).size());
    refused(
        ErrorCode.QUERY_WAS_CANCELLED, () -> b.sql(Duration.ofSeconds(9), "SYSTEM SYNC REPLICA t"));
    refused(
        ErrorCode.REPLICA_IS_NOT_IN_QUORUM,
        () -> b.sql("SELECT * FROM t SETTINGS select_sequential_consistency = 1"));
    b.sql("SYSTEM START FETCHES u");
    b.sql("SYSTEM SYNC REPLICA t");
    shows(b, 1111, 11);
    allShow(1111, 11);
  }

  @Test
  void readersKeepTheirPartsWhileAFetchedMergeIsHidden() {
    commit(a, both(1));
    world.settle();
    b.sql("SYSTEM STOP FETCHES");
    IntStream.of(10, 20, 30).forEach(x -> commit(a, both(x)));
    a.sql("OPTIMIZE TABLE t FINAL");
    a.sql("ALTER TABLE t DELETE WHERE x = 1");
    seconds(1000);
    b.sql("SYSTEM START FETCHES t");
    seconds(1000);
    assertThat(b.parts("t")).hasSize(2).noneMatch(part -> part.endsWith("_0"));
    shows(b, 1, 1);
    assertThat(b.sql("SELECT is_done FROM system.mutations")).containsExactly("0");
    world.keeper().setAvailable(false);
    b.start();
    refused(ErrorCode.ALL_REPLICAS_ARE_STALE, () -> b.sql(SUMS));
    world.keeper().setAvailable(true);
    allShow(60, 61);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aStartWithoutZooKeeperShowsOnlyWholeTransactions(boolean crash) {
    commit(b, both(1));
    world.settle();
    b.sql("SYSTEM STOP FETCHES u");
    commit(a, both(10));
    seconds(10);
    assertThat(b.parts("t")).hasSizeGreaterThan(2);
    world.keeper().setAvailable(false);
    if (crash) {
      b.crash();
    }
    b.start();
    shows(b, 1, 1);
    world.keeper().setAvailable(true);
    allShow(11, 11);
  }

  @ParameterizedTest
  @Tag("extended")
  @EnumSource(Fault.class)
  void aCommitWithoutAnAnswerFindsItsOutcome(Fault fault) {
    withView();
    a.ensemble().failNext(fault, COMMIT);
    commit(a, both(5));
    shows(a, 5, 5);
    allShow(5, 5);
    totalIs(5);
  }

  @Test
  void anUnknownOutcomeIsRetriedOnAnotherReplica() {
    withView();
    a.ensemble().failNext(Fault.LOSE_REPLY, COMMIT);
    world
        .keeper()
        .observe(
            (session, ops, result) -> {
              if (COMMIT.test(ops) && ops.size() > 20) {
                a.ensemble().setReachable(false);
              }
            });
    refused(ErrorCode.UNKNOWN_STATUS_OF_TRANSACTION, () -> commit(a, both(5)));
    shows(a, 0, 0);
    commit(b, both(5));
    a.ensemble().setReachable(true);
    allShow(5, 5);
    totalIs(5);
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(strings = {"", "SETTINGS insert_deduplication_token = 'x'"})
  void aRetryIsKnownInsideAndOutsideATransactionAlsoByViews(String settings) {
    withView();
    String first = "INSERT INTO t %s VALUES (0, 5, 0), (1, 2, 0)".formatted(settings);
    commit(a, first);
    b.sql(first);
    commit(b, first);
    totalIs(7);
    String second =
        "INSERT INTO t %s VALUES (0, 30, 0), (1, 40, 0)".formatted(settings.replace('x', 'y'));
    a.sql(second);
    commit(b, second);
    totalIs(77);
    a.sql("TRUNCATE TABLE t");
    commit(a, first);
    totalIs(84);
    allShow(7, 0);
  }

  @Test
  void theSecondOfTwoEqualTransactionsConflictsAndItsRetryAddsNothing() {
    try (SimClient slow = b.connect()) {
      slow.sql("BEGIN");
      List.of(both(5)).forEach(slow::sql);
      commit(a, both(5));
      refused(ErrorCode.SERIALIZATION_ERROR, () -> slow.sql("COMMIT"));
    }
    commit(b, both(5));
    allShow(5, 5);
  }

  @Test
  void aTokenCountsOnlyWhereItsIdIsWritten() {
    String[] named = {
      "SET insert_deduplication_token = 'a'", both(5)[0], "SET insert_deduplicate = 0", both(5)[1]
    };
    commit(a, named);
    refused(ErrorCode.DUPLICATE_DATA_PART, () -> commit(a, named));
    a.sql("ALTER TABLE u MODIFY SETTING replicated_deduplication_window = 0");
    refused(ErrorCode.DUPLICATE_DATA_PART, () -> commit(a, named[0], named[1], named[3]));
    allShow(5, 5);
    commit(a, "SET deduplicate_insert = 'disable'", named[0], named[1], named[3]);
    allShow(10, 10);
  }

  @Test
  void deduplicationNeverStoresHalfATransaction() {
    commit(a, both(5));
    String[] mixed = {both(5)[0], "INSERT INTO u VALUES (0, 5, 1)"};
    assertThat(refused(ErrorCode.DUPLICATE_DATA_PART, () -> commit(a, mixed)))
        .contains("insert_deduplication_token");
    allShow(5, 5);
    commit(a, "SET insert_deduplicate = 0", mixed[0], mixed[1]);
    allShow(10, 10);
    commit(a, "SET coppice_allow_partial_transactions = 1", mixed[0], mixed[1]);
    allShow(10, 15);
  }

  @Test
  void equalInsertsOfOneTransactionAllCountUnlessTheyHaveOneToken() {
    withView();
    String token = "INSERT INTO u SETTINGS insert_deduplication_token = 'x' VALUES (0, 3, 0)";
    String[] statements = {both(5)[0], both(5)[0], token, token};
    commit(a, statements);
    commit(b, statements);
    allShow(10, 3);
    totalIs(10);
  }

  @Test
  void smallInsertsBecomeOnePartThatHasAllTheirIds() {
    String[] inserts =
        IntStream.rangeClosed(1, 100)
            .mapToObj("INSERT INTO t VALUES (0, %s, 0)"::formatted)
            .toArray(String[]::new);
    commit(a, inserts);
    assertThat(a.parts("t")).hasSize(1);
    b.sql(inserts[57]);
    allShow(5050, 0);
    a.sql("ALTER TABLE t DROP PART '%s'".formatted(a.parts("t").get(0)));
    b.sql(inserts[57]);
    allShow(58, 0);
  }

  @Test
  @Tag("extended")
  void aTransactionThatFitsNoMultiStoresNothing() {
    String[] inserts =
        IntStream.range(0, 4000)
            .mapToObj("INSERT INTO t VALUES (0, %s, 0)"::formatted)
            .toArray(String[]::new);
    assertThat(refused(ErrorCode.LIMIT_EXCEEDED, () -> commit(a, inserts)))
        .contains("deduplicate_insert = 'disable'");
    allShow(0, 0);
    commit(
        a,
        Stream.concat(Stream.of("SET deduplicate_insert = 'disable'"), Stream.of(inserts))
            .toArray(String[]::new));
    allShow(3999 * 2000, 0);
  }

  private static String produce(String table, int first, String rows) {
    return "INSERT INTO %s SETTINGS coppice_producer = 'p', coppice_producer_sequence = %s VALUES %s"
        .formatted(table, first, rows);
  }

  @Test
  void positionsCommitAndRollBackWithTheRows() {
    withView();
    String[] statements = {
      produce("t", 0, "(0, 1, 0), (1, 2, 0)"),
      produce("t", 2, "(0, 4, 0)"),
      produce("u", 0, "(0, 7, 0)")
    };
    try (SimClient client = a.connect()) {
      client.sql("BEGIN");
      List.of(statements).forEach(client::sql);
    }
    assertThat(b.sql("SELECT count() FROM system.coppice_producers")).containsExactly("0");
    try (SimClient slow = b.connect()) {
      slow.sql("BEGIN");
      List.of(statements).forEach(slow::sql);
      commit(a, statements);
      refused(ErrorCode.SERIALIZATION_ERROR, () -> slow.sql("COMMIT"));
    }
    commit(b, statements);
    b.sql(produce("t", 2, "(0, 4, 0), (0, 100, 0)"));
    allShow(107, 7);
    totalIs(107);
  }

  @Test
  void anInsertWithAQuorumMakesTheCommitWait() {
    b.sql("SYSTEM STOP FETCHES u");
    SimWorld.Task<Boolean> committing =
        world.begin(
            () -> {
              commit(a, "SET insert_quorum = 2", both(5)[0], both(5)[1]);
              return true;
            });
    seconds(30);
    assertThat(committing.done()).isFalse();
    b.sql("SYSTEM START FETCHES u");
    committing.join();
    allShow(5, 5);
  }

  @Test
  void privatePartsFollowTheSchemaOfTheirSnapshot() {
    a.sql("ALTER TABLE t RENAME COLUMN v TO w");
    a.sql("ALTER TABLE t ADD COLUMN v Int32 DEFAULT 9");
    try (SimClient client = a.connect()) {
      client.sql("BEGIN");
      for (int x = 1; x <= 10; x++) {
        client.sql("INSERT INTO t VALUES (0, %s, 1, 2)".formatted(x));
        assertThat(client.sql("SELECT sum(w), sum(v) FROM t")).containsExactly(x + "\t" + 2 * x);
      }
      client.sql("COMMIT");
      client.sql("BEGIN");
      client.sql("INSERT INTO t VALUES (0, 11, 1, 2)");
      b.sql("ALTER TABLE t ADD COLUMN z Int8");
      world.settle();
      refused(ErrorCode.SERIALIZATION_ERROR, () -> client.sql("COMMIT"));
    }
    world.check();
    b.sql("SYSTEM SYNC REPLICA t"); // a transaction is shown a moment after its last fetch
    assertThat(b.sql("SELECT sum(w), sum(v) FROM t")).containsExactly("10\t20");
  }

  @Test
  void whatARollbackCouldNotUndoIsRefusedAndTheTransactionGoesOn() {
    a.sql("CREATE TABLE plain (x Int32) ORDER BY x");
    a.sql(table("other").replace("{replica}", "elsewhere"));
    try (SimClient client = a.connect()) {
      client.sql("BEGIN");
      client.sql(both(5)[0]);
      for (String statement :
          List.of(
              "DELETE FROM t WHERE 1",
              "ALTER TABLE u UPDATE v = 1 WHERE 1",
              "TRUNCATE TABLE u",
              "ALTER TABLE t DROP PARTITION 0",
              "INSERT INTO plain VALUES (1)",
              "DELETE FROM plain WHERE 1",
              "INSERT INTO other VALUES (0, 0, 0)")) {
        refused(ErrorCode.NOT_IMPLEMENTED, () -> client.sql(statement));
      }
      client.sql("COMMIT");
    }
    shows(a, 5, 0);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aReplicaOfAnotherProgramIsRefusedAlsoIfItJoinsBeforeTheCommit(boolean server) {
    try (SimClient client = a.connect()) {
      client.sql("BEGIN");
      List.of(both(5)).forEach(client::sql);
      SimReplica c =
          server
              ? world.addServer("c", "26.7", ZoneOffset.UTC)
              : world.add("c", config -> config, EarlierRelease::new);
      c.sql(table("u"));
      c.stop();
      assertThat(refused(ErrorCode.NOT_IMPLEMENTED, () -> client.sql("COMMIT")))
          .contains("replica c");
      client.sql("BEGIN");
      refused(ErrorCode.NOT_IMPLEMENTED, () -> client.sql(both(5)[1]));
      client.sql("COMMIT"); // the refusal has left it usable
    }
    a.sql("SYSTEM DROP REPLICA 'c' FROM TABLE u");
    shows(a, 0, 0);
    commit(a, both(5));
    allShow(5, 5);
  }

  @Test
  void aServerNeedsOneNameInAllTables() {
    a.sql(table("w"));
    b.sql(table("w").replace("{replica}", "second"));
    assertThat(
            refused(
                ErrorCode.NOT_IMPLEMENTED,
                () -> commit(a, both(5)[0], "INSERT INTO w VALUES (0, 0, 0)")))
        .contains("one name");
  }

  @Test
  void aNewReplicaRefusesReadsUntilItHasCaughtUp() {
    commit(a, both(5));
    world.settle();
    SimReplica c = world.add("c");
    c.sql(table("t"));
    c.sql("SYSTEM SYNC REPLICA t");
    assertThat(rows(c)).containsExactly(0, 5);
    world.everywhere("SYSTEM STOP REPLICATED SENDS");
    c.sql(table("u"));
    seconds(30);
    assertThat(refused(ErrorCode.ALL_REPLICAS_ARE_STALE, () -> c.sql(SUMS)))
        .contains("SYSTEM SYNC REPLICA");
    refused(ErrorCode.ALL_REPLICAS_ARE_STALE, () -> c.sql("SELECT count() FROM u"));
    assertThat(c.sql(SUMS + FORCED)).containsExactly("5\t0");
    world.everywhere("SYSTEM START REPLICATED SENDS");
    c.sql("SYSTEM SYNC REPLICA u");
    shows(c, 5, 5);
    allShow(5, 5);
  }

  @Test
  void aTableThatWasDetachedCatchesUpBeforeItIsRead() {
    b.sql("DETACH TABLE u");
    commit(a, both(5));
    b.sql("SYSTEM SYNC REPLICA t");
    assertThat(rows(b)).containsExactly(0, 5);
    a.sql("SYSTEM STOP REPLICATED SENDS");
    b.start();
    refused(ErrorCode.ALL_REPLICAS_ARE_STALE, () -> b.sql(SUMS));
    a.sql("SYSTEM START REPLICATED SENDS");
    allShow(5, 5);
  }

  @Test
  void aDroppedPartIsNotWaitedFor() {
    b.sql("SYSTEM STOP FETCHES u");
    commit(a, both(5));
    a.sql("TRUNCATE TABLE u");
    b.sql("SYSTEM SYNC REPLICA t");
    shows(b, 5, 0);
  }

  @Test
  void aDamagedPartRefusesReadsUntilItIsBack() {
    commit(a, both(5));
    world.settle();
    a.sql("SYSTEM STOP REPLICATED SENDS");
    ruin(b, b.parts("t").get(0));
    seconds(30);
    refused(ErrorCode.ALL_REPLICAS_ARE_STALE, () -> b.sql(SUMS));
    a.sql("SYSTEM START REPLICATED SENDS");
    allShow(5, 5);
  }

  @Test
  void theRestOfATransactionIsShownWhenAPartIsLost() {
    b.sql("SYSTEM STOP FETCHES");
    commit(a, both(5));
    ruin(a, a.parts("t").get(0));
    b.sql("SYSTEM START FETCHES");
    world.settle();
    world.running().forEach(machine -> shows(machine, 0, 5));
    assertThat(replica(b).unacknowledgedLostParts()).isOne();
    commit(a, "SET coppice_allow_partial_transactions = 1", both(5)[0], both(5)[1]);
    allShow(5, 5);
  }

  @Test
  void anImplicitTransactionShowsAnInsertWithItsViews() {
    withView();
    b.sql("SYSTEM STOP FETCHES totals");
    a.sql("INSERT INTO t SETTINGS implicit_transaction = 1 VALUES (0, 5, 0)");
    seconds(30);
    shows(b, 0, 0);
    b.sql("SYSTEM START FETCHES totals");
    totalIs(5);
  }
}
