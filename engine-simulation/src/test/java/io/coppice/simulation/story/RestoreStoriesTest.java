package io.coppice.simulation.story;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.backup.store.Destinations;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Op;
import io.coppice.coordination.sim.Fault;
import io.coppice.coordination.sim.SimEnsemble;
import io.coppice.fixtures.Sweep;
import io.coppice.query.Session;
import io.coppice.replicated.producer.Position;
import io.coppice.replicated.producer.ProducerZnodes;
import io.coppice.replicated.producer.UnfetchedParts;
import io.coppice.replicated.table.ReplicatedTable;
import io.coppice.simulation.SimClient;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.SimWorld;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** SYSTEM RESTORE REPLICA after the coordinator has lost its data. */
@Tag("simulation")
class RestoreStoriesTest extends TwoReplicas {
  private static final String RESTORE = "SYSTEM RESTORE REPLICA t";

  /** Both have the rows 1 and 2, in two partitions, and only b has 3. */
  private void diverge() {
    create();
    world.everywhere("SYSTEM STOP MERGES");
    a.sql("INSERT INTO t VALUES (0, 1, 1), (1, 2, 2)");
    world.settle();
    a.sql("SYSTEM STOP FETCHES");
    insert(b, 3);
    world.loseZnodes();
    a.sql("SYSTEM START FETCHES");
  }

  private void anotherWorld() {
    end();
    begin();
    diverge();
  }

  @Test
  void theSecondReplicaReusesEqualPartsAndDetachesItsOwn() {
    diverge();
    a.sql(RESTORE);
    a.sql("SYSTEM STOP REPLICATED SENDS");
    b.sql(RESTORE);
    endsWith(1, 2);
    assertThat(detached(a)).isEmpty();
    assertThat(detached(b)).containsExactly("0_1_1_0");
    assertThat(world.logged())
        .anyMatch(line -> line.startsWith("WARNING") && line.contains("detached/0_1_1_0"));
    String findings =
        "SELECT fields['problem'] FROM system.coppice_status WHERE fields['kind'] = 'set_aside_parts'";
    assertThat(b.sql(findings)).singleElement().asString().contains("detached/0_1_1_0");
    b.sql("ALTER TABLE t ATTACH PARTITION ALL");
    assertThat(b.sql(findings)).isEmpty();
    endsWith(1, 2, 3);
    refused(ErrorCode.BAD_ARGUMENTS, () -> b.sql(RESTORE));
  }

  @Test
  void twoRestoresAtOnceLeaveEachRowOnce() {
    create();
    a.sql("INSERT INTO t SELECT number % 6, number, 0 FROM numbers(600)");
    world.settle();
    world.loseZnodes();
    Stream.of(a, b, a)
        .map(replica -> world.begin(() -> replica.sql(RESTORE)))
        .toList()
        .forEach(SimWorld.Task::join);
    endsWith(IntStream.range(0, 600).boxed().toArray(Integer[]::new));
    assertThat(detached(a)).isEmpty();
    assertThat(detached(b)).isEmpty();
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(booleans = {false, true})
  void anInsertWhoseOutcomeIsLostWithTheZnodesIsNotCommittedAgain(boolean inTransaction) {
    create();
    insert(a, 1);
    world.settle();
    a.ensemble().failNext(Fault.LOSE_REPLY, COMMIT);
    a.ensemble()
        .afterNext(
            COMMIT,
            () -> {
              seconds(1); // b fetches the rows
              wipe("/t");
              b.ensemble().expireSession();
            });
    String insert = "INSERT INTO t VALUES (0, 2, 2), (0, 3, 3)";
    SimWorld.Task<Boolean> writing = beginWriting(insert, inTransaction);
    seconds(2);
    b.sql(RESTORE);
    a.sql(RESTORE);
    assertThat(refused(unknownStatus(inTransaction), writing::join))
        .contains("unless SYSTEM RESTORE REPLICA");
    endsWith(1, 2, 3);
  }

  @ParameterizedTest
  @CsvSource({"false, false", "false, true", "true, false", "true, true"})
  void aRestoreDoesNotPassForTheQuorumOfAnInsert(boolean inTransaction, boolean nameIsReused) {
    create(); // empty, because a restore waits for the snapshot of a transaction
    b.sql("SYSTEM STOP FETCHES");
    String insert = "INSERT INTO t SETTINGS insert_quorum = 2 VALUES (0, 2, 2)";
    SimWorld.Task<Boolean> writing = beginWriting(insert, inTransaction);
    seconds(2);
    wipe("/t");
    a.ensemble().expireSession();
    b.ensemble().expireSession();
    seconds(2);
    b.sql("SYSTEM START FETCHES");
    b.sql(RESTORE);
    b.sql("INSERT INTO t VALUES (%s, 3, 3)".formatted(nameIsReused ? 0 : 1));
    a.sql(RESTORE);
    assertThat(refused(unknownStatus(inTransaction), writing::join))
        .contains("unless SYSTEM RESTORE REPLICA");
    endsWith(3);
  }

  @ParameterizedTest
  @CsvSource({
    "false, /t/replicas/a",
    "true, /t/replicas/a",
    "true, /t/replicas/a/parts",
    "true, /t/replicas",
    "true, /t"
  })
  void theLossOfZnodesDoesNotPassForTheQuorumOfAnInsert(boolean inTransaction, String lostFirst) {
    create();
    b.sql("SYSTEM STOP FETCHES");
    String insert = "INSERT INTO t SETTINGS insert_quorum = 2 VALUES (0, 2, 2)";
    SimWorld.Task<Boolean> writing = beginWriting(insert, inTransaction);
    seconds(2);
    wipe(lostFirst); // the sessions go on
    seconds(2);
    wipe("/t");
    b.sql(RESTORE);
    b.sql("SYSTEM START FETCHES");
    insert(b, 3);
    a.sql(RESTORE);
    refused(unknownStatus(inTransaction), writing::join);
    endsWith(3);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aDropEndsTheWaitOfATransactionForItsQuorum(boolean mutationWaits) {
    create();
    b.sql("SYSTEM STOP FETCHES");
    SimWorld.Task<Boolean> writing =
        beginWriting("INSERT INTO t SETTINGS insert_quorum = 2 VALUES (0, 2, 2)", true);
    seconds(2);
    if (mutationWaits) {
      a.sql("SYSTEM STOP MERGES");
      a.sql("ALTER TABLE t UPDATE v = 5 WHERE 1 SETTINGS mutations_sync = 0");
      seconds(10);
    }
    a.sql("ALTER TABLE t DROP PARTITION 0");
    assertThat(writing.join()).isTrue();
    a.sql("SYSTEM START MERGES");
    b.sql("SYSTEM START FETCHES");
    endsWith();
  }

  @ParameterizedTest
  @CsvSource({"false, false", "true, false", "false, true"})
  void anInsertIsRefusedIfARestoreHasForgottenTheRenameOfItsColumn(
      boolean inTransaction, boolean versionIsReused) {
    create();
    if (versionIsReused) {
      a.sql("ALTER TABLE t ADD COLUMN y Int32");
      world.settle();
    }
    Predicate<List<Op>> numbering = SimEnsemble.touching("/block_numbers/");
    a.ensemble().failNext(Fault.LOSE_REPLY, numbering);
    a.ensemble().afterNext(numbering, () -> a.ensemble().setReachable(false));
    String insert = "INSERT INTO t (p, x, v) VALUES (0, 2, 7)";
    SimWorld.Task<Boolean> writing = beginWriting(insert, inTransaction);
    seconds(1);
    b.sql("ALTER TABLE t RENAME COLUMN v TO w SETTINGS alter_sync = 0");
    seconds(1);
    world.loseZnodes();
    a.ensemble().setReachable(true);
    b.sql(RESTORE);
    b.sql("INSERT INTO t (p, x) VALUES (0, 3)");
    if (versionIsReused) {
      b.sql("ALTER TABLE t ADD COLUMN z Int32");
    }
    a.sql(RESTORE);
    assertThat(refused(ErrorCode.TABLE_IS_READ_ONLY, writing::join)).contains("was restored");
    a.sql("INSERT INTO t (p, x, w) VALUES (0, 2, 7)");
    endsWith(2, 3);
  }

  @ParameterizedTest
  @CsvSource({"false, 0_0_0_0", "true, 0_0_0_0", "true, 1_0_0_0"})
  void aLostPartDoesNotPassForTheQuorumOfAnInsert(boolean inTransaction, String lost) {
    create();
    b.sql("SYSTEM STOP FETCHES");
    String insert = "INSERT INTO t SETTINGS insert_quorum = 2 VALUES (0, 2, 2), (1, 3, 3)";
    SimWorld.Task<Boolean> writing = beginWriting(insert, inTransaction);
    seconds(2);
    ruin(a, lost);
    seconds(120);
    b.sql("SYSTEM START FETCHES");
    refused(unknownStatus(inTransaction), writing::join);
  }

  @ParameterizedTest
  @Tag("extended")
  @CsvSource({"false, 0", "false, 1", "true, 0", "true, 1"})
  void aLostPartDoesNotPassForTheQuorumOfADuplicate(boolean inTransaction, int partition) {
    create("max_replicated_merges_in_queue = 0", "remove_empty_parts = 0");
    a.sql("INSERT INTO t VALUES (0, 0, 0), (1, 1, 1)"); // an empty part needs a neighbour
    world.settle();
    b.sql("SYSTEM STOP FETCHES");
    String insert = "INSERT INTO t SETTINGS insert_quorum = 2 VALUES (0, 2, 2), (1, 3, 3)";
    SimWorld.Task<Boolean> first = beginWriting(insert, true);
    seconds(2);
    SimWorld.Task<Boolean> retry = beginWriting(insert, inTransaction);
    seconds(2);
    ruin(a, a.sql("SELECT _part FROM t WHERE x > 1 AND p = " + partition).get(0));
    seconds(20);
    b.sql("SYSTEM START FETCHES");
    refused(ErrorCode.UNKNOWN_STATUS_OF_TRANSACTION, first::join);
    refused(ErrorCode.UNKNOWN_STATUS_OF_INSERT, retry::join);
    seconds(240); // a retry fails in the same way until the part is given up
    a.sql(insert);
    endsWith(0, 1, 2, 3);
  }

  @ParameterizedTest
  @ValueSource(strings = {"t", "u"})
  void aLostPartDoesNotPassForTheQuorumOfAProducersRetry(String table) {
    create();
    world.everywhere(table("u"));
    a.sql("CREATE MATERIALIZED VIEW copy TO u AS SELECT * FROM t");
    b.sql("SYSTEM STOP FETCHES");
    String insert =
        "INSERT INTO t SETTINGS insert_quorum = %s, coppice_producer = 'p', coppice_producer_sequence = 0 VALUES (0, 2, 2)";
    a.sql(insert.formatted(0));
    SimWorld.Task<Boolean> retry = beginWriting(insert.formatted(2), false);
    seconds(2);
    a.damage(table, "0_0_0_0");
    a.sql("CHECK TABLE " + table);
    seconds(120);
    b.sql("SYSTEM START FETCHES");
    refused(ErrorCode.UNKNOWN_STATUS_OF_INSERT, retry::join);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aDamagedPartDoesNotPassForADroppedOneAfterAMutation(boolean damaged) {
    create("old_parts_lifetime = 1", "cleanup_delay_period = 1");
    b.sql("SYSTEM STOP FETCHES");
    SimWorld.Task<Boolean> writing =
        beginWriting("INSERT INTO t SETTINGS insert_quorum = 2 VALUES (0, 2, 2)", true);
    seconds(2);
    a.sql("ALTER TABLE t UPDATE v = 5 WHERE 1");
    seconds(200);
    assertThat(world.keeper().paths()).doesNotContain("/t/replicas/a/parts/0_0_0_0");
    if (damaged) {
      ruin(a, a.sql("SELECT _part FROM t").get(0));
      seconds(120);
    }
    b.sql("SYSTEM START FETCHES");
    if (damaged) {
      refused(ErrorCode.UNKNOWN_STATUS_OF_TRANSACTION, writing::join);
    } else {
      assertThat(writing.join()).isTrue();
      endsWith(2);
    }
  }

  @Test
  void aDamagedPartDoesNotPassForADroppedOneOnAReplicaThatLags() {
    create();
    b.sql("SYSTEM STOP PULLING REPLICATION LOG");
    insert(a, 2);
    ruin(a, "0_0_0_0");
    seconds(5);
    refused(ErrorCode.UNKNOWN_STATUS_OF_INSERT, () -> insert(b, 2, "insert_quorum = 2"));
    b.sql("SYSTEM START PULLING REPLICATION LOG");
    seconds(120);
    insert(b, 2, "insert_quorum = 2");
    endsWith(2);
  }

  @ParameterizedTest
  @ValueSource(strings = {"FETCHES", "REPLICATION QUEUES"})
  void aDuplicateOfDeletedRowsSucceedsOnAReplicaThatLags(String activity) {
    create("old_parts_lifetime = 1", "cleanup_delay_period = 1");
    b.sql("SYSTEM STOP " + activity);
    insert(a, 2);
    a.sql("ALTER TABLE t DELETE WHERE x = 2");
    seconds(200);
    assertThat(world.keeper().paths()).noneMatch(path -> path.contains("/replicas/a/parts/"));
    insert(b, 2, "insert_quorum = 2");
    b.sql("SYSTEM START " + activity);
    endsWith();
  }

  @ParameterizedTest
  @CsvSource({"false, 0", "true, 0", "false, 2", "true, 2"})
  void anInsertThatHasSentNothingGoesOnAfterARestore(boolean inTransaction, int quorum) {
    create();
    Predicate<List<Op>> numbering = SimEnsemble.touching("/block_numbers/");
    a.ensemble().failNext(Fault.LOSE_REPLY, numbering);
    a.ensemble().afterNext(numbering, () -> wipe("/t"));
    String insert = "INSERT INTO t SETTINGS insert_quorum = %s VALUES (0, 2, 2)".formatted(quorum);
    SimWorld.Task<Boolean> writing = beginWriting(insert, inTransaction);
    seconds(2);
    b.sql(RESTORE);
    insert(b, 3);
    a.sql(RESTORE);
    assertThat(writing.join()).isTrue();
    endsWith(2, 3);
  }

  private static String ofProducer(int sequence, int quorum, String rows) {
    return "INSERT INTO t SETTINGS insert_quorum = %s, insert_quorum_timeout = 60000, coppice_producer = 'p', coppice_producer_sequence = %s VALUES %s"
        .formatted(quorum, sequence, rows);
  }

  @Test
  void aProducersRetryWaitsForAnInsertBeforeItsLast() {
    create();
    a.sql("SYSTEM STOP REPLICATED SENDS");
    String first = ofProducer(0, 2, "(0, 2, 2)");
    refused(ErrorCode.UNKNOWN_STATUS_OF_INSERT, () -> a.sql(first));
    b.sql(ofProducer(1, 0, "(1, 3, 3)"));
    seconds(5);
    refused(ErrorCode.UNKNOWN_STATUS_OF_INSERT, () -> a.sql(first));
    a.sql("SYSTEM START REPLICATED SENDS");
    seconds(120);
    a.sql(first);
    endsWith(2, 3);
  }

  @Test
  void aProducersRetryWaitsForItsQuorumAfterARestore() {
    create();
    b.sql("SYSTEM STOP FETCHES");
    String insert = ofProducer(0, 2, "(0, 2, 2)");
    refused(ErrorCode.UNKNOWN_STATUS_OF_INSERT, () -> a.sql(insert));
    world.loseZnodes();
    a.sql(RESTORE);
    b.sql(RESTORE);
    assertThat(rows(b)).isEmpty();
    refused(ErrorCode.UNKNOWN_STATUS_OF_INSERT, () -> a.sql(insert));
    b.sql("SYSTEM START FETCHES");
    a.sql(insert);
    endsWith(2);
  }

  @ParameterizedTest
  @ValueSource(strings = {"t", "u"})
  void aRestoreOfOneTableDoesNotPassForTheQuorumOfAProducersRetry(String table) {
    create();
    world.everywhere(table("u"));
    a.sql("CREATE MATERIALIZED VIEW copy TO u AS SELECT * FROM t");
    b.sql("SYSTEM STOP FETCHES");
    a.sql(ofProducer(0, 0, "(0, 2, 2)"));
    SimWorld.Task<Boolean> retry = beginWriting(ofProducer(0, 2, "(0, 2, 2)"), false);
    seconds(2);
    wipe("/" + table);
    a.ensemble().expireSession();
    b.ensemble().expireSession();
    seconds(2);
    b.sql("SYSTEM RESTORE REPLICA " + table);
    b.sql("INSERT INTO " + table + " VALUES (0, 3, 3)");
    a.sql("SYSTEM RESTORE REPLICA " + table);
    b.sql("SYSTEM START FETCHES");
    assertThat(a.sql("SELECT x FROM " + table + " WHERE x = 2")).isEmpty();
    refused(ErrorCode.UNKNOWN_STATUS_OF_INSERT, retry::join);
  }

  /** Only a has the first insert's part in t. The second insert has moved the view's position. */
  private void renameTheViewBetweenTwoInserts() {
    create();
    world.everywhere(table("s"));
    world.everywhere("CREATE MATERIALIZED VIEW copy TO t AS SELECT * FROM s");
    a.sql("SYSTEM STOP REPLICATED SENDS t");
    a.sql(throughView(0, 0, "(0, 2, 2)"));
    world.everywhere("RENAME TABLE copy TO renamed");
    b.sql(throughView(1, 0, "(1, 3, 3)"));
    seconds(5);
  }

  private static String throughView(int sequence, int quorum, String rows) {
    return ofProducer(sequence, quorum, rows).replace("INTO t", "INTO s");
  }

  @Test
  void aProducersRetryWaitsForThePartsOfARenamedView() {
    renameTheViewBetweenTwoInserts();
    String retry = throughView(0, 2, "(0, 2, 2)");
    refused(ErrorCode.UNKNOWN_STATUS_OF_INSERT, () -> a.sql(retry));
    a.sql("SYSTEM START REPLICATED SENDS t");
    seconds(120);
    a.sql(retry);
    endsWith(2, 3);
  }

  @Test
  void aProducersRetryFailsIfAPartOfARenamedViewIsLost() {
    renameTheViewBetweenTwoInserts();
    loseReplicaA();
    assertThat(rows(b)).containsExactly(3);
    assertThat(world.keeper().get("/t/lost_part_count").orElseThrow().text()).isEqualTo("1");
    refused(ErrorCode.UNKNOWN_STATUS_OF_TRANSACTION, () -> b.sql(throughView(0, 0, "(0, 2, 2)")));
  }

  @Test
  void aNewViewWithAFormerNameDoesNotHideTheLossOfAPart() {
    world.add("c");
    renameTheViewBetweenTwoInserts();
    world.everywhere("CREATE MATERIALIZED VIEW copy TO t AS SELECT p, x + 100 AS x, v FROM s");
    b.sql(throughView(2, 0, "(1, 4, 4)"));
    loseReplicaA();
    b.sql("DROP VIEW copy");
    assertThat(rows(b)).containsExactly(3, 4, 104);
    refused(ErrorCode.UNKNOWN_STATUS_OF_TRANSACTION, () -> b.sql(throughView(0, 0, "(0, 2, 2)")));
  }

  /** Regression: the loss was noted for the other view, and forgotten with it. */
  @Test
  void anExchangeOfViewsDoesNotHideTheLossOfAPart() {
    create();
    world.everywhere(table("s"));
    world.everywhere("CREATE MATERIALIZED VIEW one TO t AS SELECT * FROM s");
    world.everywhere("CREATE MATERIALIZED VIEW two TO t AS SELECT * FROM s WHERE x > 100");
    a.sql("SYSTEM STOP REPLICATED SENDS t");
    a.sql(throughView(0, 0, "(0, 2, 2)"));
    world.everywhere("EXCHANGE TABLES one AND two");
    b.sql(throughView(1, 0, "(1, 3, 3)"));
    seconds(5);
    loseReplicaA();
    b.sql("DROP VIEW one");
    refused(ErrorCode.UNKNOWN_STATUS_OF_TRANSACTION, () -> b.sql(throughView(0, 0, "(0, 2, 2)")));
  }

  @Test
  void aLostPartOfAViewDoesNotStopTheProducerOfAnotherSource() {
    create();
    for (String source : List.of("s", "u")) {
      world.everywhere(table(source));
      world.everywhere(
          "CREATE MATERIALIZED VIEW of_%s TO t AS SELECT * FROM %s".formatted(source, source));
    }
    a.sql("SYSTEM STOP REPLICATED SENDS t");
    a.sql(throughView(0, 0, "(0, 2, 2)"));
    b.sql(ofProducer(0, 0, "(1, 3, 3)").replace("INTO t", "INTO u"));
    seconds(5);
    loseReplicaA();
    b.sql(ofProducer(1, 0, "(1, 4, 4)").replace("INTO t", "INTO u"));
    assertThat(rows(b)).containsExactly(3, 4);
    refused(ErrorCode.UNKNOWN_STATUS_OF_TRANSACTION, () -> b.sql(throughView(0, 0, "(0, 2, 2)")));
  }

  private void loseReplicaA() {
    a.stop();
    try (SimClient client = b.connect()) {
      client.sql("SET coppice_allow_row_loss = 1");
      client.sql("SYSTEM DROP REPLICA 'a' FROM TABLE t");
    }
    seconds(600);
  }

  @Test
  void aLostPartOfARenamedViewDoesNotStopTheProducerOfItsTarget() {
    renameTheViewBetweenTwoInserts();
    b.sql(ofProducer(0, 0, "(2, 4, 4)"));
    loseReplicaA();
    b.sql(ofProducer(1, 0, "(2, 5, 5)"));
    assertThat(rows(b)).containsExactly(3, 4, 5);
    refused(ErrorCode.UNKNOWN_STATUS_OF_TRANSACTION, () -> b.sql(throughView(0, 0, "(0, 2, 2)")));
  }

  @Test
  void theProducerOfATargetDoesNotWaitForThePartsOfAView() {
    renameTheViewBetweenTwoInserts();
    String insert = ofProducer(0, 2, "(2, 4, 4)");
    b.sql(insert);
    b.sql(insert);
    assertThat(rows(b)).containsExactly(3, 4);
  }

  /** The loss of a part is noted by such an edit. */
  @Test
  void anEditFindsAPositionThatMovesWhileItIsRead() {
    create();
    world.everywhere(table("s"));
    world.everywhere("CREATE MATERIALIZED VIEW copy TO t AS SELECT * FROM s");
    a.sql(throughView(0, 0, "(0, 2, 2)"));
    String path =
        world.keeper().paths().stream()
            .filter(one -> one.startsWith("/t/temp/coppice_producers/marks/p@"))
            .findFirst()
            .orElseThrow();
    Predicate<String> moving =
        key -> {
          if (path.endsWith("/" + key)) {
            world
                .keeper()
                .apply(Op.create(path + "2", world.keeper().get(path).orElseThrow().text()));
            world.keeper().apply(Op.delete(path));
          }
          return true;
        };
    ReplicatedTable table = replica(a);
    ProducerZnodes znodes = table.positions().znodes();
    a.call(
        Duration.ofMinutes(1),
        engine ->
            table.tenures().during(tenure -> znodes.edit(tenure, moving, Position::afterLoss)));
    refused(ErrorCode.UNKNOWN_STATUS_OF_TRANSACTION, () -> a.sql(throughView(0, 0, "(0, 2, 2)")));
  }

  /** The rows of the other insert cancel each other. */
  @ParameterizedTest
  @CsvSource({"false, false", "false, true", "true, false", "true, true"})
  void aProducersRetryFailsIfAPartOfItsTransactionIsLost(boolean merging, boolean producerFirst) {
    world.everywhere(table("t").replace("ReplicatedMergeTree", "ReplicatedSummingMergeTree"));
    a.sql("SYSTEM STOP REPLICATED SENDS t");
    a.sql(merging ? "SYSTEM START MERGES t" : "SYSTEM STOP MERGES t");
    String insert = ofProducer(0, 0, "(0, 2, 2)");
    String other = "INSERT INTO t VALUES (0, 1, 1), (0, 1, -1)";
    TwoTables.commit(a, producerFirst ? List.of(insert, other) : List.of(other, insert));
    seconds(5);
    loseReplicaA();
    assertThat(rows(b)).isEmpty();
    refused(ErrorCode.UNKNOWN_STATUS_OF_TRANSACTION, () -> b.sql(insert));
  }

  /** A replica may leave after the retry has counted the active ones. */
  @Test
  void theSearchForAProducersPartsNeedsAQuorumOfActiveReplicas() {
    create();
    b.stop();
    a.sql(ofProducer(0, 0, "(0, 2, 2)"));
    seconds(30);
    ReplicatedTable table = replica(a);
    refused(
        ErrorCode.TOO_FEW_LIVE_REPLICAS,
        () ->
            a.call(
                Duration.ofMinutes(1),
                engine -> table.tenures().during(tenure -> UnfetchedParts.of(tenure, "p", 2))));
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(strings = {"t", "u"})
  void aProducersRetryWaitsForThePartsOfABackup(String lagging) {
    create();
    world.everywhere(table("u"));
    a.sql("CREATE MATERIALIZED VIEW copy TO u AS SELECT * FROM t");
    String insert = ofProducer(0, 2, "(0, 2, 2)");
    a.sql(insert);
    Destinations places = Destinations.NONE.withDisk("b", new SimDisk(0));
    a.engine().backups().configure(a.engine().backups().config().withDestinations(places));
    a.sql("BACKUP TABLE t, TABLE u TO Disk('b', 'both')");
    a.sql("TRUNCATE TABLE t");
    a.sql("TRUNCATE TABLE u");
    world.settle();
    b.sql("SYSTEM STOP FETCHES " + lagging);
    a.sql("RESTORE TABLE t, TABLE u FROM Disk('b', 'both')");
    refused(ErrorCode.UNKNOWN_STATUS_OF_INSERT, () -> a.sql(insert));
    b.sql("SYSTEM START FETCHES " + lagging);
    a.sql(insert);
    endsWith(2);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void aProducersRetryDoesNotWaitForAnotherWriterOnAStoppedReplica(int deduplicate) {
    SimReplica c = world.add("c");
    create();
    String insert = ofProducer(0, 2, "(0, 2, 2)");
    a.sql(insert);
    world.settle();
    c.sql("SYSTEM STOP REPLICATED SENDS");
    insert(c, 3, "insert_deduplicate = " + deduplicate);
    c.stop();
    seconds(30);
    a.sql(insert);
    c.start();
    endsWith(2, 3);
  }

  @Test
  void aProducersRetrySucceedsBesideMergesAndAReplicaThatLags() {
    SimReplica c = world.add("c");
    create("old_parts_lifetime = 1", "cleanup_delay_period = 1");
    c.sql("SYSTEM STOP FETCHES");
    List<String> inserts =
        IntStream.range(0, 4)
            .mapToObj(x -> ofProducer(x, 2, "(%s, %s, 0)".formatted(x / 2, x)))
            .toList();
    inserts.forEach(a::sql);
    a.sql("OPTIMIZE TABLE t FINAL");
    a.sql("ALTER TABLE t DELETE WHERE p = 0 SETTINGS mutations_sync = 0");
    seconds(200);
    b.start();
    seconds(30);
    List.of(a, b, c).forEach(machine -> inserts.forEach(machine::sql));
    c.sql("SYSTEM START FETCHES");
    endsWith(2, 3);
  }

  @Test
  void aProducerRepeatsItsRowsWithinATransaction() {
    create();
    String insert = ofProducer(0, 2, "(0, 2, 2)");
    TwoTables.commit(a, List.of(insert, insert));
    endsWith(2);
  }

  /** The parts that a view writes commit together if a retry may choose other partitions. */
  private void createWithVaryingPartitions() {
    create();
    world.everywhere(
        "CREATE TABLE s (x Int32) ENGINE = ReplicatedMergeTree('/s', '{replica}') ORDER BY x");
    a.sql(
        "CREATE MATERIALIZED VIEW copy TO t AS SELECT x % 2 + (now() < 0) AS p, x, x AS v FROM s");
  }

  @ParameterizedTest
  @CsvSource({"false, 0_0_0_0", "false, 1_0_0_0", "true, 1_0_0_0"})
  void aRetryOfPartsThatCommitTogetherFailsIfOneIsLost(boolean inTransaction, String lost) {
    createWithVaryingPartitions();
    b.sql("SYSTEM STOP FETCHES t");
    String insert =
        "INSERT INTO s SETTINGS insert_quorum = 2, insert_quorum_timeout = 20000 VALUES (2), (3)";
    refused(unknownStatus(inTransaction), beginWriting(insert, inTransaction)::join);
    ruin(a, lost);
    b.sql("SYSTEM START FETCHES t");
    seconds(240);
    assertThat(rows(a)).hasSize(1);
    assertThat(refused(ErrorCode.DUPLICATE_DATA_PART, beginWriting(insert, inTransaction)::join))
        .contains("has since lost or dropped a part");
  }

  /** Regression: the retry's only id had gone with the first part, so the other came twice. */
  @ParameterizedTest
  @Tag("extended")
  @CsvSource({"false, false", "false, true", "true, false", "true, true"})
  void aRetryWithFewerPartitionsPassesOnlyIfAllAreLost(boolean inTransaction, boolean allLost) {
    create();
    world.everywhere(
        "CREATE TABLE s (x Int32) ENGINE = ReplicatedMergeTree('/s', '{replica}') ORDER BY x");
    a.sql(
        "CREATE MATERIALIZED VIEW copy TO t AS SELECT x %% 2 * (now() < %s) AS p, x, x AS v FROM s"
            .formatted(world.time().wallMillis() / 1000 + 100));
    b.sql("SYSTEM STOP FETCHES t");
    String insert = "INSERT INTO s VALUES (2), (3)";
    assertThat(beginWriting(insert, inTransaction).join()).isTrue();
    ruin(a, "0_0_0_0");
    if (allLost) {
      ruin(a, "1_0_0_0");
    }
    b.sql("SYSTEM START FETCHES t");
    seconds(240);
    if (allLost) {
      assertThat(rows(a)).isEmpty();
      a.sql(insert);
      assertThat(rows(a)).containsExactly(2, 3);
    } else {
      refused(ErrorCode.DUPLICATE_DATA_PART, beginWriting(insert, inTransaction)::join);
      assertThat(rows(a)).containsExactly(3);
    }
  }

  /** Regression: the retry doubled the second block, or was acknowledged without it. */
  @ParameterizedTest
  @Tag("extended")
  @CsvSource({
    "false, 0, ''",
    "true, 0, ''",
    "false, 0, DISTINCT",
    "false, 1, DISTINCT",
    "true, 0, DISTINCT",
    "true, 1, DISTINCT"
  })
  void aRetryWithFewerBlocksFailsIfOneIsLost(boolean inTransaction, int lost, String unordered) {
    create();
    world.everywhere("SYSTEM STOP MERGES t");
    b.sql("SYSTEM STOP FETCHES t");
    String insert =
        "INSERT INTO t SELECT %s 0, number, 0 FROM numbers(2) SETTINGS insert_deduplication_token = 'a'"
            .formatted(unordered);
    String inTwo =
        insert + ", max_block_size = 1, max_insert_block_size = 1, min_insert_block_size_rows = 1";
    assertThat(beginWriting(inTwo, inTransaction).join()).isTrue();
    ruin(a, "0_%s_%s_0".formatted(lost, lost));
    b.sql("SYSTEM START FETCHES t");
    seconds(240);
    assertThat(rows(a)).containsExactly(1 - lost);
    refused(ErrorCode.DUPLICATE_DATA_PART, beginWriting(insert, inTransaction)::join);
    assertThat(rows(a)).containsExactly(1 - lost);
  }

  /** Regression: only the first block of the retry was dropped. */
  @ParameterizedTest
  @CsvSource({"false, false", "false, true", "true, false", "true, true"})
  void aRetryWithMoreBlocksFailsIfItsPartitionsMayVary(boolean inTransaction, boolean plain) {
    a.sql(
        "CREATE TABLE t (x Int32, p UInt8 DEFAULT now() < 0) ENGINE = %s PARTITION BY p ORDER BY x SETTINGS non_replicated_deduplication_window = 10"
            .formatted(plain ? "MergeTree" : "ReplicatedMergeTree('/t', '{replica}')"));
    String insert =
        "INSERT INTO t (x) SELECT DISTINCT number FROM numbers(2) SETTINGS insert_deduplication_token = 'a'";
    String inTwo =
        insert + ", max_block_size = 1, max_insert_block_size = 1, min_insert_block_size_rows = 1";
    refused(ErrorCode.BAD_ARGUMENTS, () -> TwoTables.commit(a, List.of(insert, inTwo)));
    assertThat(beginWriting(insert, inTransaction).join()).isTrue();
    assertThat(refused(ErrorCode.BAD_ARGUMENTS, beginWriting(inTwo, inTransaction)::join))
        .contains("could lose or double rows");
    assertThat(beginWriting(insert, inTransaction).join()).isTrue();
    assertThat(rows(a)).containsExactly(0, 1);
  }

  /** Regression: the transaction saw a row twice, and its failed COMMIT blocked the token. */
  @Test
  void aRetryOfAGatheredInsertWithMoreBlocksFailsAtItsStatement() {
    create();
    String insert =
        "INSERT INTO t SELECT 0, number, 0 FROM numbers(2) SETTINGS insert_deduplication_token = 'a'";
    String inTwo =
        insert + ", max_block_size = 1, max_insert_block_size = 1, min_insert_block_size_rows = 1";
    String check = "SELECT throwIf(count() > 2) FROM t";
    refused(
        ErrorCode.DUPLICATE_DATA_PART, () -> TwoTables.commit(a, List.of(insert, inTwo, check)));
    String grown = inTwo.replace("numbers(2)", "numbers(3)");
    refused(ErrorCode.DUPLICATE_DATA_PART, () -> TwoTables.commit(a, List.of(insert, grown)));
    TwoTables.commit(a, List.of(insert, insert, check));
    endsWith(0, 1);
  }

  /** Regression: without a quorum, or with fewer partitions, the retry was acknowledged. */
  @ParameterizedTest
  @Tag("extended")
  @CsvSource({"false, 100", "false, 100000", "true, 100", "true, 100000"})
  void soDoesARetryWithoutAQuorumOrWithFewerPartitions(boolean inTransaction, int secondsOfTwo) {
    create();
    world.everywhere(
        "CREATE TABLE s (x Int32) ENGINE = ReplicatedMergeTree('/s', '{replica}') ORDER BY x");
    a.sql(
        "CREATE MATERIALIZED VIEW copy TO t AS SELECT x %% 2 * (now() < %s) AS p, x, x AS v FROM s"
            .formatted(world.time().wallMillis() / 1000 + secondsOfTwo));
    b.sql("SYSTEM STOP FETCHES t");
    String insert = "INSERT INTO s VALUES (2), (3)";
    String other = "INSERT INTO s VALUES (4), (5)";
    a.sql("SYSTEM STOP MERGES t");
    assertThat(beginWriting(insert, inTransaction).join()).isTrue();
    ruin(a, "1_0_0_0");
    assertThat(beginWriting(other, inTransaction).join()).isTrue();
    b.sql("SYSTEM START FETCHES t");
    seconds(240);
    assertThat(rows(a)).containsExactly(2, 4, 5);
    refused(ErrorCode.DUPLICATE_DATA_PART, beginWriting(insert, inTransaction)::join);
    assertThat(beginWriting(other, inTransaction).join()).as("it has lost nothing").isTrue();
    assertThat(rows(a)).containsExactly(2, 4, 5);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anEarlierLossDoesNotFailARetryOfPartsThatCommitTogether(boolean inTransaction) {
    createWithVaryingPartitions();
    b.sql("SYSTEM STOP FETCHES t");
    insert(a, 1);
    ruin(a, "0_0_0_0");
    b.sql("SYSTEM START FETCHES t");
    seconds(240);
    String insert = "INSERT INTO s SETTINGS insert_quorum = 2 VALUES (2), (3)";
    assertThat(beginWriting(insert, inTransaction).join()).isTrue();
    List<String> ids =
        world.keeper().paths().stream()
            .filter(path -> path.startsWith("/t/deduplication_hashes/"))
            .filter(path -> world.keeper().get(path).orElseThrow().text().startsWith("1_"))
            .toList();
    assertThat(ids).isNotEmpty();
    ids.forEach(this::wipe); // as if they had left the window
    assertThat(beginWriting(insert, inTransaction).join()).isTrue();
    endsWith(2, 3);
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(booleans = {false, true})
  void partsThatCommitTogetherAreRetriedBesideMergesAndAStoppedReplica(boolean inTransaction) {
    SimReplica c = world.add("c");
    createWithVaryingPartitions();
    c.stop();
    List<String> inserts =
        IntStream.range(0, 6)
            .mapToObj(
                i ->
                    "INSERT INTO s SETTINGS insert_quorum = 2 VALUES (%s), (%s)"
                        .formatted(2 * i, 2 * i + 1))
            .toList();
    for (String insert : inserts) {
      assertThat(beginWriting(insert, inTransaction).join()).isTrue();
      assertThat(beginWriting(insert, inTransaction).join()).isTrue();
    }
    a.sql("OPTIMIZE TABLE t FINAL");
    a.sql("ALTER TABLE t UPDATE v = 0 WHERE 1 SETTINGS mutations_sync = 0");
    a.start();
    seconds(30);
    inserts.forEach(insert -> assertThat(beginWriting(insert, inTransaction).join()).isTrue());
    c.start();
    endsWith(IntStream.range(0, 12).boxed().toArray(Integer[]::new));
  }

  @Test
  void anOpenTransactionCommitsAfterARestore() {
    create();
    try (SimClient client = a.connect()) {
      client.sql("BEGIN");
      client.sql("INSERT INTO t VALUES (0, 1, 1), (1, 2, 2)");
      world.loseZnodes();
      b.sql(RESTORE);
      b.sql("INSERT INTO t VALUES (0, 3, 3), (1, 4, 4)");
      a.sql(RESTORE);
      world.settle();
      assertThat(client.sql("SELECT x FROM t ORDER BY x")).containsExactly("1", "2");
      client.sql("COMMIT");
    }
    endsWith(1, 2, 3, 4);
  }

  private SimWorld.Task<Boolean> beginWriting(String insert, boolean inTransaction) {
    return world.begin(
        () -> {
          if (inTransaction) {
            TwoTables.commit(a, List.of(insert));
          } else {
            a.sql(insert);
          }
          return true;
        });
  }

  private static ErrorCode unknownStatus(boolean inTransaction) {
    return inTransaction
        ? ErrorCode.UNKNOWN_STATUS_OF_TRANSACTION
        : ErrorCode.UNKNOWN_STATUS_OF_INSERT;
  }

  /** Sends the statement again only if nothing tells that it was accepted. */
  private void finishAndCheck(SimReplica cut, int step) {
    try {
      assertThat(rows(cut)).as("%s at step %d", cut, step).contains(1, 2).doesNotHaveDuplicates();
    } catch (EngineException e) {
      assertThat(e.code()).isEqualTo(ErrorCode.TABLE_IS_READ_ONLY);
    }
    seconds(30);
    for (SimReplica replica : List.of(a, b)) {
      if (world.keeper().get("/t/replicas/" + replica).isEmpty()) {
        assertThat(rows(replica)).contains(1, 2);
        replica.sql(RESTORE);
      }
    }
    endsWith(1, 2);
    assertThat(detached(a)).as("step %d", step).isEmpty();
    assertThat(detached(b)).as("step %d", step).containsExactly("0_1_1_0");
  }

  private static void attempt(SimReplica replica) {
    try {
      replica.sql(RESTORE);
    } catch (EngineException e) {
      assertThat(e.code()).as(e.getMessage()).isIn(ErrorCode.NETWORK_ERROR, ErrorCode.UNFINISHED);
    }
  }

  private SimReplica next(boolean second) {
    anotherWorld();
    if (second) {
      a.sql(RESTORE);
    }
    return second ? b : a;
  }

  @Tag("sweep")
  @ParameterizedTest
  @Tag("extended")
  @ValueSource(booleans = {false, true})
  void aRestoreSurvivesAPowerCutAtEveryDiskOperation(boolean second) {
    for (int step = 0; ; step += Sweep.size(17, 1)) {
      SimReplica cut = next(second);
      cut.disk().crashAt(cut.disk().operations() + step);
      attempt(cut);
      boolean reached = !cut.up();
      cut.crash();
      cut.start();
      finishAndCheck(cut, step);
      if (!reached) {
        assertThat(step).isGreaterThan(50);
        return;
      }
    }
  }

  @Tag("sweep")
  @ParameterizedTest
  @Tag("extended")
  @EnumSource
  void aRestoreSurvivesAFaultAtEveryTransaction(Fault fault) {
    for (boolean second : List.of(false, true)) {
      boolean reached = true;
      for (int step = 0; reached; step += Sweep.size(4, 1)) {
        SimReplica cut = next(second);
        AtomicInteger left = new AtomicInteger(step);
        cut.ensemble().failNext(fault, ops -> !ops.isEmpty() && left.getAndDecrement() == 0);
        attempt(cut);
        reached = left.getAndSet(-1) < 0;
        assertThat(reached || step > 5).isTrue();
        finishAndCheck(cut, step);
      }
    }
  }

  @Test
  void readsAreRefusedWhilePartsAreMissingAndOthersWait() {
    diverge();
    a.ensemble().beforeNext(COMMIT, () -> a.ensemble().setReachable(false));
    refused(ErrorCode.UNFINISHED, () -> a.sql(RESTORE));
    for (String query :
        List.of(
            "SELECT count() FROM t",
            "SELECT * FROM t",
            "SELECT min(p) FROM t",
            "ALTER TABLE t FREEZE")) {
      assertThat(refused(ErrorCode.TABLE_IS_READ_ONLY, () -> a.sql(query)))
          .contains("RESTORE REPLICA is unfinished");
    }
    assertThat(refused(ErrorCode.UNFINISHED, () -> b.sql(RESTORE))).contains("waits for replica a");
    assertThat(rows(b)).containsExactly(1, 2, 3);
    a.ensemble().setReachable(true);
    endsWith(1, 2);
  }

  @Test
  void anotherReplicaFillsTheTableIfTheFirstIsDropped() {
    diverge();
    a.ensemble().beforeNext(COMMIT, a::crash);
    refused(ErrorCode.NETWORK_ERROR, () -> a.sql(RESTORE));
    seconds(30);
    b.sql("SYSTEM DROP REPLICA 'a' FROM TABLE t");
    b.sql(RESTORE);
    a.start();
    endsWith(1, 2, 3);
    assertThat(detached(a)).isEmpty();
  }

  @Test
  void aSecondLossInTheMiddleLosesNothing() {
    diverge();
    a.ensemble().afterNext(COMMIT, a::crash);
    refused(ErrorCode.NETWORK_ERROR, () -> a.sql(RESTORE));
    world.loseZnodes();
    a.start();
    b.sql(RESTORE);
    endsWith(1, 2);
  }

  @Test
  void aReplicaWithoutRowsLeavesTheTableToOneThatHasThem() {
    create();
    a.sql("SYSTEM STOP FETCHES");
    insert(b, 1);
    world.loseZnodes();
    a.sql("SYSTEM START FETCHES");
    a.sql(RESTORE);
    b.sql(RESTORE);
    endsWith(1);
  }

  @Test
  void partsThatWereMergedSinceAreNotKeptAsDuplicates() {
    create("old_parts_lifetime = 0");
    world.everywhere("SYSTEM STOP MERGES");
    insert(a, 1);
    insert(a, 2);
    world.settle();
    world.loseZnodes();
    world.everywhere("SYSTEM START MERGES");
    a.sql(RESTORE);
    a.sql("OPTIMIZE TABLE t FINAL");
    seconds(100);
    b.sql(RESTORE);
    assertThat(rows(b)).containsExactly(1, 2);
    endsWith(1, 2);
    assertThat(detached(b)).isEmpty();
  }

  @Test
  void aReplicaThatMissedAnAlterRejoinsAndKeepsItsOldParts() {
    create();
    insert(a, 1);
    world.settle();
    b.stop();
    a.sql("SYSTEM STOP MERGES");
    a.sql("ALTER TABLE t RENAME COLUMN v TO w SETTINGS alter_sync = 0");
    world.loseZnodes();
    b.start();
    a.sql(RESTORE);
    b.sql(RESTORE);
    assertThat(b.sql("SELECT w FROM t")).containsExactly("1");
    assertThat(detached(b)).containsExactly("clone_0_0_0_0");
    a.sql("SYSTEM START MERGES");
    b.sql("ALTER TABLE t RENAME COLUMN w TO z SETTINGS alter_sync = 2");
    endsWith(1);
    assertThat(a.sql("SELECT z FROM t")).containsExactly("1");
  }

  /** The restore waited two minutes for its own attempt to become active, for each such part. */
  @Test
  void aRestartedReplicaRestoresPartsThatAnAlterHasNotReached() {
    create();
    a.sql("INSERT INTO t VALUES (0, 1, 1), (1, 2, 2)");
    world.settle();
    world.everywhere("SYSTEM STOP MERGES");
    a.sql("ALTER TABLE t MODIFY COLUMN v Int64 SETTINGS alter_sync = 0");
    seconds(5);
    world.loseZnodes();
    a.start();
    b.start();
    a.sql(Duration.ofSeconds(30), RESTORE);
    b.sql(Duration.ofSeconds(30), RESTORE);
    endsWith(1, 2);
  }

  @Test
  void anotherTableAtThePathIsRefusedAndNothingChanges() {
    diverge();
    a.sql("DROP TABLE t");
    a.sql(table("t").replace("PARTITION BY p", "PARTITION BY v"));
    insert(a, 9);
    refused(ErrorCode.METADATA_MISMATCH, () -> b.sql(RESTORE));
    b.start();
    assertThat(rows(b)).containsExactly(1, 2, 3);
    assertThat(world.keeper().children("/t/replicas")).containsExactly("a");
  }

  @Test
  void aDroppedReplicaRejoinsWithoutOfferingDuplicates() {
    diverge();
    b.sql(RESTORE);
    a.sql(RESTORE);
    world.settle();
    a.stop();
    b.sql("SYSTEM DROP REPLICA 'a' FROM TABLE t");
    b.sql("SYSTEM START MERGES");
    b.sql("ALTER TABLE t UPDATE v = 7 WHERE p = 0 SETTINGS mutations_sync = 1");
    seconds(600);
    a.start();
    a.sql(RESTORE);
    a.sql("ALTER TABLE t ATTACH PARTITION ALL");
    endsWith(1, 2, 3);
    assertThat(detached(a)).containsExactly("clone_0_0_0_0", "clone_0_1_1_0");
  }

  /** Replica b has finished the mutations, and a has not begun. */
  @ParameterizedTest
  @Tag("extended")
  @ValueSource(strings = {"a", "b"})
  void unfinishedMutationsChangeTheEarlierRowsOnce(String first) {
    create();
    a.sql("INSERT INTO t VALUES (0, 1, 1), (0, 2, 2), (1, 3, 3)");
    world.settle();
    a.sql("SYSTEM STOP MERGES");
    a.sql("ALTER TABLE t UPDATE v = v + 10 WHERE 1 SETTINGS mutations_sync = 0");
    a.sql("ALTER TABLE t DELETE WHERE p = 1 SETTINGS mutations_sync = 0");
    a.sql("DELETE FROM t WHERE x = 2 SETTINGS lightweight_deletes_sync = 0");
    a.sql("INSERT INTO t VALUES (2, 4, 4)");
    seconds(30);
    a.crash();
    world.loseZnodes();
    a.start();
    (first.equals("a") ? List.of(a, b) : List.of(b, a)).forEach(machine -> machine.sql(RESTORE));
    endsWith(1, 4);
    world.loseZnodes();
    world.everywhere(RESTORE);
    assertThat(a.sql("SELECT v FROM t ORDER BY x")).containsExactly("11", "4");
  }

  @Test
  void aMutationThatFailsRefusesTheRestoreUnlessItIsForced() {
    create();
    insert(a, 1);
    a.sql("ALTER TABLE t DELETE WHERE throwIf(x = 1) SETTINGS mutations_sync = 0");
    world.loseZnodes();
    assertThat(refused(ErrorCode.CANNOT_RESTORE_TABLE, () -> a.sql(RESTORE)))
        .contains("coppice_allow_row_loss");
    for (SimReplica machine : List.of(a, b)) {
      machine.call(
          Duration.ofMinutes(5),
          engine -> {
            Session session = new Session(engine);
            session.update("SET coppice_allow_row_loss = 1");
            return session.update(RESTORE);
          });
    }
    endsWith(1);
  }
}
