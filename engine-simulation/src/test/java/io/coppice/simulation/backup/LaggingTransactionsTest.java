package io.coppice.simulation.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.coordination.Op;
import io.coppice.coordination.sim.SimEnsemble;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.log.Action;
import io.coppice.replicated.log.LogEntry;
import io.coppice.replicated.znode.PartHeader;
import io.coppice.simulation.SimClient;
import io.coppice.simulation.SimReplica;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Backups and retries of transactions beside a replica that lacks their rows. */
@Tag("extended")
class LaggingTransactionsTest {
  private final BackupWorld cluster = new BackupWorld(1, new SimDisk(1), session -> session, 2);
  private final SimReplica ahead = cluster.first();
  private final SimReplica lagging = cluster.last();

  @BeforeEach
  void createTables() {
    create(ahead, "t", "u");
    create(lagging, "t", "x", "y");
    lagging.sql("SYSTEM STOP FETCHES");
  }

  @AfterEach
  void close() {
    cluster.close();
  }

  private static void create(SimReplica machine, String... tables) {
    for (String table : tables) {
      machine.sql(
          "CREATE TABLE %s (k Int32) ENGINE = ReplicatedMergeTree('/%s', '{replica}') ORDER BY k"
              .formatted(table, table));
    }
  }

  private static void commit(SimReplica machine, String... statements) {
    try (SimClient client = machine.connect()) {
      client.sql("BEGIN");
      List.of(statements).forEach(client::sql);
      client.sql("COMMIT");
    }
  }

  @Test
  void aBackupDoesNotTakeOneTransactionFromTwoReplicas() {
    String backup =
        "BACKUP DATABASE default ON CLUSTER grid TO Disk('b', '%s') SETTINGS coppice_wait_for_rows = 0%s";
    ahead.sql(backup.formatted("before", ""));
    commit(ahead, "INSERT INTO t VALUES (1)", "INSERT INTO u VALUES (1)");
    assertThatThrownBy(() -> ahead.sql(backup.formatted("torn", "")))
        .hasMessageContaining("a part of a transaction");
    assertThat(ahead.sql(backup.formatted("forced", ", coppice_allow_incomplete = 1")).get(0))
        .contains("a part of a transaction");
    ahead.sql(backup.formatted("one", ", replica_num = 1"));
    ahead.sql("RESTORE DATABASE default AS r FROM Disk('b', 'one')");
    assertThat(ahead.sql("SELECT * FROM r.t, r.u")).containsExactly("1\t1");
  }

  /** Regression: the RESTORE forgot the token without a drop, so its row was read twice. */
  @ParameterizedTest
  @CsvSource({"0, false", "1, false", "0, true", "1, true"})
  void aRowWhoseIdARestoreHasForgottenIsNotReadTwice(int backedUp, boolean lags) {
    String insert = "INSERT INTO t SETTINGS insert_deduplication_token = 'a' VALUES (7)";
    lagging.sql("SYSTEM START FETCHES");
    ahead.sql("INSERT INTO t SELECT * FROM numbers(%s)".formatted(backedUp));
    ahead.sql("BACKUP TABLE t TO Disk('b', 't')");
    ahead.sql(insert);
    lagging.sql("SYSTEM SYNC REPLICA t");
    if (lags) {
      lagging.sql("SYSTEM STOP REPLICATION QUEUES");
    }
    try (SimClient client = lagging.connect()) {
      client.sql("BEGIN");
      ahead.sql("DELETE FROM t WHERE 1");
      ahead.sql("RESTORE TABLE t FROM Disk('b', 't')");
      client.sql(insert);
      assertThatThrownBy(() -> client.sql("SELECT * FROM t")).hasMessageContaining("begin again");
    }
    lagging.sql("SYSTEM START REPLICATION QUEUES");
    lagging.sql("SYSTEM SYNC REPLICA t");
    cluster.world.run(Duration.ofSeconds(5));
    try (SimClient client = lagging.connect()) {
      client.sql("BEGIN");
      ahead.sql("INSERT INTO t VALUES (8)");
      client.sql(insert);
      assertThat(client.sql("SELECT k FROM t WHERE k > 0")).containsExactly("7");
    }
  }

  /** Regression: the deleted rows' part was still there, so half of the transaction committed. */
  @ParameterizedTest
  @CsvSource({"0, false", "1, false", "0, true", "1, true"})
  void aCommitFailsIfARestoreHasForgottenItsRepeat(int backedUp, boolean elsewhere) {
    String repeat = "INSERT INTO t SETTINGS insert_deduplication_token = 'a' VALUES (7)";
    String fresh = "INSERT INTO t SETTINGS insert_deduplication_token = 'b' VALUES (8)";
    SimReplica machine = elsewhere ? lagging : ahead;
    lagging.sql("SYSTEM START FETCHES");
    ahead.sql("INSERT INTO t SELECT * FROM numbers(%s)".formatted(backedUp));
    ahead.sql("BACKUP TABLE t TO Disk('b', 't')");
    ahead.sql(repeat);
    try (SimClient client = machine.connect()) {
      List.of("BEGIN", repeat, fresh).forEach(client::sql);
      ahead.sql("DELETE FROM t WHERE 1");
      ahead.sql("RESTORE TABLE t FROM Disk('b', 't')");
      assertThatThrownBy(() -> client.sql("COMMIT")).hasMessageContaining("as a duplicate");
    }
    commit(machine, repeat, fresh);
    machine.sql("SYSTEM SYNC REPLICA t");
    assertThat(machine.sql("SELECT k FROM t WHERE k > 0 ORDER BY k")).containsExactly("7", "8");
  }

  private static String named(boolean produced, int k) {
    String name =
        produced
            ? "coppice_producer = 'p%s', coppice_producer_sequence = 0"
            : "insert_deduplication_token = '%s'";
    return "INSERT INTO t SETTINGS %s VALUES (%s)".formatted(name.formatted(k), k);
  }

  /** Regression: the commit had checked its repeats already, and stored only the other insert. */
  @ParameterizedTest
  @CsvSource({
    "false, /block_numbers/, TRUNCATE TABLE t",
    "false, /log/log-, TRUNCATE TABLE t",
    "false, /block_numbers/, DELETE FROM t WHERE 1;RESTORE",
    "true, /block_numbers/, DELETE FROM t WHERE 1;RESTORE",
    "true, /log/log-, TRUNCATE TABLE t;SYSTEM DROP PRODUCER 'p7' FROM TABLE t"
  })
  void aCommitFailsIfItsRepeatGoesJustBeforeARequest(
      boolean produced, String request, String statements) {
    lagging.sql("SYSTEM START FETCHES");
    ahead.sql("BACKUP TABLE t TO Disk('b', 't')");
    ahead.sql(named(produced, 7));
    String removal = statements.replace("RESTORE", "RESTORE TABLE t FROM Disk('b', 't')");
    try (SimClient client = lagging.connect()) {
      List.of("BEGIN", named(produced, 7), named(false, 8)).forEach(client::sql);
      lagging
          .ensemble()
          .beforeNext(
              SimEnsemble.touching(request),
              () -> List.of(removal.split(";", -1)).forEach(ahead::sql));
      assertThatThrownBy(() -> client.sql("COMMIT")).hasMessageContaining("as a duplicate");
    }
    commit(lagging, named(produced, 7), named(false, 8));
    lagging.sql("SYSTEM SYNC REPLICA t");
    assertThat(lagging.sql("SELECT k FROM t ORDER BY k")).containsExactly("7", "8");
  }

  /** Regression: the unknown position passed for one that has the repeated row. */
  @Test
  void aCommitFailsIfARestoreHasLeftOutTheRowsOfItsProducer() {
    ahead.sql("DROP TABLE t SYNC");
    ahead.sql(
        "CREATE TABLE t (k Int32) ENGINE = ReplicatedMergeTree('/p', '{replica}') PARTITION BY k ORDER BY k");
    ahead.sql(named(false, 1));
    ahead.sql(named(true, 7));
    ahead.sql("BACKUP TABLE t TO Disk('b', 't')");
    try (SimClient client = ahead.connect()) {
      List.of("BEGIN", named(true, 7), named(false, 8)).forEach(client::sql);
      ahead.sql("TRUNCATE TABLE t");
      ahead.sql("RESTORE TABLE t PARTITION 1 FROM Disk('b', 't')");
      assertThatThrownBy(() -> client.sql("COMMIT")).hasMessageContaining("as a duplicate");
    }
    assertThat(ahead.sql("SELECT k FROM t")).containsExactly("1");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aCommitGoesOnIfOtherIdsGoJustBeforeItsRequest(boolean produced) {
    lagging.sql("SYSTEM START FETCHES");
    ahead.sql(named(produced, 6));
    ahead.sql(named(produced, 7));
    try (SimClient client = lagging.connect()) {
      List.of("BEGIN", named(produced, 7), named(produced, 8)).forEach(client::sql);
      lagging
          .ensemble()
          .beforeNext(
              SimEnsemble.touching("/log/log-"),
              () -> {
                ahead.sql("ALTER TABLE t DROP PART 'all_0_0_0'");
                ahead.sql("SYSTEM SET PRODUCER 'p6' TO 0 IN TABLE t");
              });
      client.sql("COMMIT");
    }
    assertThat(lagging.ensemble().waitingHooks()).isZero();
    cluster.world.settle();
    assertThat(ahead.sql("SELECT k FROM t ORDER BY k")).containsExactly("7", "8");
  }

  /** Regression: the replica knew of the RESTORE before BEGIN, but had yet to run the DELETE. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void norIsItIfTheTransactionBeginsAfterTheRestore(boolean catchesUp) {
    String insert = "INSERT INTO t SETTINGS insert_deduplication_token = 'a' VALUES (7)";
    lagging.sql("SYSTEM START FETCHES");
    ahead.sql("BACKUP TABLE t TO Disk('b', 't')");
    ahead.sql(insert);
    lagging.sql("SYSTEM SYNC REPLICA t");
    lagging.sql("SYSTEM STOP REPLICATION QUEUES");
    ahead.sql("DELETE FROM t WHERE 1");
    ahead.sql("RESTORE TABLE t FROM Disk('b', 't')");
    cluster.world.run(Duration.ofSeconds(5));
    try (SimClient client = lagging.connect()) {
      client.sql("BEGIN");
      if (catchesUp) {
        lagging.sql("SYSTEM START REPLICATION QUEUES");
        lagging.sql("SYSTEM SYNC REPLICA t");
      }
      client.sql(insert);
      assertThatThrownBy(() -> client.sql("SELECT * FROM t")).hasMessageContaining("begin again");
    }
  }

  /** The replica learns of the RESTORE by a watch, before it learns of the DELETE. */
  @Test
  void norIsItIfTheReplicaPullsTheDeleteAfterTheTransactionBegan() {
    String insert = "INSERT INTO t SETTINGS insert_deduplication_token = 'a' VALUES (7)";
    lagging.sql("SYSTEM START FETCHES");
    ahead.sql("BACKUP TABLE t TO Disk('b', 't')");
    ahead.sql(insert);
    lagging.sql("SYSTEM SYNC REPLICA t");
    lagging.sql("SYSTEM STOP PULLING REPLICATION LOG");
    ahead.sql("ALTER TABLE t DELETE WHERE 1 SETTINGS mutations_sync = 1");
    ahead.sql("RESTORE TABLE t FROM Disk('b', 't')");
    cluster.world.run(Duration.ofSeconds(5));
    try (SimClient client = lagging.connect()) {
      client.sql("BEGIN");
      lagging.sql("SYSTEM START PULLING REPLICATION LOG");
      client.sql(insert);
      assertThatThrownBy(() -> client.sql("SELECT * FROM t")).hasMessageContaining("begin again");
    }
  }

  /** The patch changes no part's name. A ClickHouse replica that has left may have written it. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void norIsItIfAPatchHasDeletedIt(boolean fetched) throws IOException {
    String insert = "INSERT INTO t SETTINGS insert_deduplication_token = 'a' VALUES (7)";
    ahead.sql("BACKUP TABLE t TO Disk('b', 't')");
    ahead.sql("INSERT INTO t VALUES (1)"); // the next part is named as the first of a plain table
    ahead.sql("ALTER TABLE t DROP PART 'all_0_0_0'");
    ahead.sql(insert);
    lagging.sql("SYSTEM START FETCHES");
    cluster.world.settle();
    lagging.sql("SYSTEM STOP FETCHES");
    try (SimClient client = lagging.connect()) {
      client.sql("BEGIN");
      deleteByPatch();
      assertThat(ahead.sql("SELECT k FROM t")).isEmpty();
      ahead.sql("RESTORE TABLE t FROM Disk('b', 't')");
      if (fetched) {
        lagging.sql("SYSTEM START FETCHES");
        lagging.sql("SYSTEM SYNC REPLICA t");
        assertThat(lagging.sql("SELECT k FROM t")).isEmpty();
      }
      client.sql(insert);
      assertThatThrownBy(() -> client.sql("SELECT * FROM t")).hasMessageContaining("begin again");
    }
  }

  /** Coppice writes patches only for plain tables, so the first replica gets a copy of one. */
  private void deleteByPatch() throws IOException {
    ahead.sql(
        "CREATE TABLE p (k Int32) ORDER BY k SETTINGS enable_block_number_column = 1, enable_block_offset_column = 1");
    ahead.sql("SYSTEM STOP MERGES p");
    ahead.sql("INSERT INTO p VALUES (7)");
    ahead.sql(
        "DELETE FROM p WHERE k = 7 SETTINGS lightweight_delete_mode = 'lightweight_update_force'");
    String name = ahead.sql("SELECT name FROM system.parts WHERE name LIKE 'patch-%'").get(0);
    Disk patch = ahead.table("p").directory().within(name);
    Disk table = ahead.table("t").directory();
    ahead.stop();
    table.createDirectories(name);
    for (Disk.Entry file : patch.list("")) {
      AtomicFile.write(table, name + "/" + file.name(), patch.readAll(file.name(), 1 << 20));
    }
    String entry = LogEntry.of(0, ahead.name(), new Action.GetPart(PartName.parse(name))).text(4);
    cluster
        .world
        .keeper()
        .apply(
            Op.create(
                "/t/replicas/" + ahead.name() + "/parts/" + name, PartHeader.of(patch).bytes()));
    cluster.world.keeper().apply(Op.create(Op.Kind.CREATE_SEQUENTIAL, "/t/log/log-", entry));
    cluster.restart();
    ahead.sql("SYSTEM SYNC REPLICA t");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aTransactionReadsItsRowsBesideADeleteAfterAnEarlierRestore(boolean restarts) {
    lagging.sql("SYSTEM START FETCHES");
    ahead.sql("INSERT INTO t VALUES (1)");
    ahead.sql("BACKUP TABLE t TO Disk('b', 't')");
    ahead.sql("DELETE FROM t WHERE 1");
    ahead.sql("RESTORE TABLE t FROM Disk('b', 't')");
    if (restarts) {
      lagging.sql("SYSTEM RESTART REPLICA t");
    }
    cluster.world.run(Duration.ofSeconds(5));
    try (SimClient client = lagging.connect()) {
      client.sql("BEGIN");
      ahead.sql("DELETE FROM t WHERE 1");
      client.sql("INSERT INTO t VALUES (7)");
      assertThat(client.sql("SELECT k FROM t ORDER BY k")).containsExactly("1", "7");
    }
  }

  /** Regression: any other insert made the read fail, for as long as the RESTORE was unfinished. */
  @ParameterizedTest
  @ValueSource(strings = {"t", "x"})
  void aTransactionReadsItsRowsBesideAnUnfinishedRestore(String read) {
    lagging.sql("SYSTEM START FETCHES");
    lagging.sql("CREATE MATERIALIZED VIEW v TO x AS SELECT k FROM t");
    lagging.sql("INSERT INTO t VALUES (1)");
    lagging.sql("CREATE TABLE z (k Int32) ORDER BY k AS SELECT 1");
    lagging.sql("SYSTEM STOP MERGES z");
    lagging.sql("ALTER TABLE z DELETE WHERE throwIf(k = 1) SETTINGS mutations_sync = 0");
    lagging.sql("BACKUP TABLE z TO Disk('b', 'z')");
    String restore = "RESTORE TABLE z AS t FROM Disk('b', 'z') SETTINGS allow_non_empty_tables = 1";
    assertThatThrownBy(() -> lagging.sql(restore)).hasMessageContaining("pending mutations");
    try (SimClient client = lagging.connect()) {
      client.sql("BEGIN");
      lagging.sql("INSERT INTO t VALUES (8)");
      client.sql("INSERT INTO t VALUES (7)");
      assertThat(client.sql("SELECT k FROM " + read + " ORDER BY k")).containsExactly("1", "7");
    }
  }

  @Test
  void aViewsTargetIsNotReadTwiceAfterARestoreOfItsSource() {
    String insert = "INSERT INTO t SETTINGS insert_deduplication_token = 'a' VALUES (7)";
    lagging.sql("SYSTEM START FETCHES");
    lagging.sql("CREATE MATERIALIZED VIEW v TO x AS SELECT k FROM t");
    lagging.sql("BACKUP TABLE t, TABLE x TO Disk('b', 't')");
    lagging.sql(insert);
    lagging.sql("DELETE FROM t WHERE 1");
    try (SimClient client = lagging.connect()) {
      client.sql("BEGIN");
      lagging.sql("DELETE FROM x WHERE 1");
      lagging.sql("RESTORE TABLE t, TABLE x FROM Disk('b', 't')");
      client.sql(insert);
      assertThatThrownBy(() -> client.sql("SELECT * FROM x")).hasMessageContaining("begin again");
    }
  }

  @Test
  void aProducersRetryComputesNothingFromASnapshotThatWithheldItsPart() {
    create(lagging, "u");
    lagging.sql("SYSTEM START FETCHES");
    lagging.sql("SYSTEM STOP FETCHES u");
    String insert =
        "INSERT INTO t SETTINGS coppice_producer = 'p', coppice_producer_sequence = 0 VALUES (7)";
    String total = "INSERT INTO x SETTINGS insert_deduplication_token = 'b' SELECT count() FROM t";
    commit(ahead, insert, "INSERT INTO u VALUES (7)");
    cluster.world.run(Duration.ofSeconds(5));
    assertThat(lagging.sql("SELECT count() FROM system.replication_queue WHERE table = 't'"))
        .containsExactly("0");
    assertThatThrownBy(() -> commit(lagging, insert, total)).hasMessageContaining("begin again");
    try (SimClient early = lagging.connect()) {
      early.sql("BEGIN");
      lagging.sql("SYSTEM START FETCHES u");
      lagging.sql("SYSTEM SYNC REPLICA t");
      early.sql(insert);
      assertThatThrownBy(() -> early.sql(total)).hasMessageContaining("begin again");
    }
    commit(lagging, insert, total);
    assertThat(lagging.sql("SELECT k FROM x")).containsExactly("1");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "insert_deduplication_token = 'a'",
        "coppice_producer = 'p', coppice_producer_sequence = 0"
      })
  void aRetryComputesNothingFromASnapshotWithoutItsRows(String name) {
    String insert = "INSERT INTO t SETTINGS " + name + " VALUES (7)";
    String total = "INSERT INTO x SETTINGS insert_deduplication_token = 'b' SELECT count() FROM t";
    commit(ahead, insert);
    commit(
        lagging, insert, insert, "SELECT * FROM t SETTINGS coppice_allow_partial_transactions = 1");
    assertThatThrownBy(() -> commit(lagging, insert, total)).hasMessageContaining("begin again");
    try (SimClient early = lagging.connect()) {
      early.sql("BEGIN");
      lagging.sql("SYSTEM START FETCHES");
      lagging.sql("SYSTEM SYNC REPLICA t");
      early.sql(insert);
      assertThatThrownBy(() -> early.sql(total)).hasMessageContaining("begin again");
    }
    try (SimClient late = lagging.connect()) {
      late.sql("BEGIN");
      lagging.sql("OPTIMIZE TABLE t FINAL");
      List.of(insert, total, "COMMIT").forEach(late::sql);
    }
    assertThat(lagging.sql("SELECT k FROM x")).containsExactly("1");
  }
}
