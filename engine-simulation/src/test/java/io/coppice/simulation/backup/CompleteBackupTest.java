package io.coppice.simulation.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.backup.io.BackupTree;
import io.coppice.backup.io.Locations;
import io.coppice.backup.io.Scratch;
import io.coppice.backup.manifest.RetentionRule;
import io.coppice.backup.store.Destinations;
import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.coordination.sim.SimEnsemble;
import io.coppice.engine.DistributedTable;
import io.coppice.fixtures.Sweep;
import io.coppice.language.statement.BackupLocation;
import io.coppice.language.statement.TableName;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.SimWorld;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A cluster's backup has every acknowledged row, or fails, or says what it lacks. The first shard
 * has two replicas, and the second has one.
 */
@Tag("sweep")
class CompleteBackupTest {
  private static final long SEED = Seeds.seed();
  private static final String TO = " ON CLUSTER grid TO Disk('b', 'one')";

  private BackupWorld cluster;
  private SimReplica a;
  private SimReplica b;

  private void start(long seed) {
    if (cluster != null) {
      cluster.close();
    }
    cluster = new BackupWorld(seed, new SimDisk(seed), session -> session, 2, 1);
    a = cluster.machines.get(0);
    b = cluster.machines.get(1);
    a.sql("CREATE DATABASE d ON CLUSTER grid");
    a.sql("CREATE TABLE d.t ON CLUSTER grid (k UInt64) ENGINE = ReplicatedMergeTree ORDER BY k");
  }

  /** Leaves the row 3, which is for the second shard, in a spool of the first shard's replica b. */
  private void spoolARow(String table) {
    start(SEED);
    a.sql("CREATE DATABASE front ON CLUSTER grid");
    a.sql("CREATE TABLE d.every ON CLUSTER grid AS d.t ENGINE = Distributed(grid, d, t, k)");
    a.sql("CREATE TABLE front.every ON CLUSTER grid AS d.t ENGINE = Distributed(grid, d, t, k)");
    a.sql("CREATE TABLE front.raw ON CLUSTER grid (k UInt64) ENGINE = Null");
    a.sql(
        "CREATE MATERIALIZED VIEW front.feed ON CLUSTER grid TO d.every AS SELECT k + 1 AS k FROM front.raw");
    a.sql(
        "CREATE TABLE front.far ON CLUSTER grid AS d.t ENGINE = Distributed(grid, front, raw, k)");
    cluster.machines.forEach(machine -> machine.sql("SYSTEM STOP DISTRIBUTED SENDS"));
    b.sql("INSERT INTO " + table + " VALUES (3)");
  }

  @AfterEach
  void close() {
    cluster.close();
  }

  /** The answers of a query on each shard of a new cluster with the backup. */
  private List<String> restored(String query) {
    cluster.close();
    cluster = new BackupWorld(1, cluster.destination, session -> session, 2, 1);
    cluster.first().sql("RESTORE ALL ON CLUSTER grid FROM Disk('b', 'one')");
    List<String> rows = new ArrayList<>(cluster.first().sql(query));
    rows.addAll(cluster.last().sql(query));
    return rows;
  }

  private void refused(ErrorCode code, String statement, String words) {
    assertThatThrownBy(() -> a.sql(statement))
        .isInstanceOfSatisfying(
            EngineException.class, e -> assertThat(e.code()).as(e.getMessage()).isEqualTo(code))
        .hasMessageContaining(words);
    assertThat(cluster.hasManifest()).isFalse();
  }

  private void stop(SimReplica machine) {
    cluster.world.settle();
    machine.stop();
    cluster.world.run(Duration.ofMinutes(1));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "d.every;BACKUP DATABASE d EXCEPT TABLES every" + TO,
        "front.every;BACKUP DATABASE d" + TO,
        "front.far;BACKUP DATABASE d" + TO,
        "d.every;BACKUP DATABASE d" + TO + " SETTINGS replica_num = 1"
      })
  void everySpoolThatLeadsToATableIsSentFirst(String script) {
    spoolARow(script.split(";")[0]);
    assertThat(a.sql(script.split(";")[1]).get(0)).endsWith("BACKUP_CREATED");
    assertThat(restored("SELECT k FROM d.t")).hasSize(1);
  }

  @Test
  void aBrokenFileFailsTheBackupOrIsNamed() throws IOException {
    spoolARow("d.every");
    String queue =
        ((DistributedTable) b.engine().storage(TableName.of("d", "every"))).queues().get(0).path();
    String file = queue.substring(queue.indexOf("store/")).replaceAll("/$", "") + "/1.bin";
    AtomicFile.write(b.disk(), file, new byte[] {1, 2, 3});
    for (String settings : List.of("", "", " SETTINGS replica_num = 1")) {
      refused(
          ErrorCode.DISTRIBUTED_BROKEN_BATCH_FILES, "BACKUP TABLE d.t" + TO + settings, "d.every");
    }
    assertThat(cluster.destination.exists("one")).as("the failed backup's directory").isFalse();
    assertThat(a.sql("BACKUP TABLE d.t" + TO + " SETTINGS coppice_allow_incomplete = 1").get(0))
        .contains("BACKUP_CREATED", "s1r2", "d.every", "broken/");
  }

  @Test
  void aShardIsLeftOutOnlyIfShardNumSaysSo() {
    start(SEED);
    refused(
        ErrorCode.WRONG_BACKUP_SETTINGS,
        "BACKUP DATABASE d" + TO + " SETTINGS replica_num = 2",
        "shard 2");
    stop(cluster.last());
    refused(
        ErrorCode.NO_ACTIVE_REPLICAS,
        "BACKUP DATABASE d" + TO + " SETTINGS coppice_allow_incomplete = 1",
        "shard 2");
    assertThat(a.sql("BACKUP DATABASE d" + TO + " SETTINGS shard_num = 1").get(0))
        .contains("BACKUP_CREATED", "s2r1");
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void oneLiveReplicaOfEachShardIsEnough(int dead) {
    start(SEED);
    b.sql("INSERT INTO d.t VALUES (2)");
    cluster.last().sql("INSERT INTO d.t VALUES (3)");
    stop(cluster.machines.get(dead));
    a = cluster.machines.get(1 - dead);
    refused(
        ErrorCode.FAILED_TO_SYNC_BACKUP_OR_RESTORE,
        "BACKUP DATABASE d" + TO,
        "coppice_allow_incomplete");
    assertThat(a.sql("BACKUP DATABASE d" + TO + " SETTINGS coppice_allow_incomplete = 1").get(0))
        .contains("BACKUP_CREATED", "s1r" + (dead + 1), "offline");
    assertThat(a.sql("SELECT error FROM system.backups WHERE status = 'BACKUP_CREATED'").get(0))
        .startsWith("Incomplete: ");
    assertThat(a.sql("SELECT fields['problem'] FROM system.coppice_status").toString())
        .contains("is incomplete");
    assertThat(restored("SELECT k FROM d.t")).containsExactly("2", "3");
  }

  @Test
  void anIncompleteBackupSaysSoLaterAndReplacesNoCompleteOne() throws IOException {
    start(SEED);
    b.sql("INSERT INTO d.t VALUES (2)");
    a.sql("BACKUP DATABASE d" + TO.replace("'one'", "'complete'"));
    stop(b);
    a.sql("BACKUP DATABASE d" + TO + " SETTINGS coppice_allow_incomplete = 1");

    try (Scratch scratch = new Scratch(new SimDisk(0), "tmp")) {
      Locations locations =
          new Locations(Destinations.NONE.withDisk("b", cluster.destination), false, scratch);
      try (BackupTree tree = new BackupTree(locations, BackupLocation.disk("b", ""))) {
        assertThat(new RetentionRule(1, Instant.MAX, path -> false).judge(tree, locations))
            .extracting(verdict -> verdict.reason().orElse("removed"))
            .containsExactly(
                "it is among the newest", "too few newer backups are complete and undamaged");
      }
    }
    assertThat(
            a.sql(
                    "RESTORE TABLE d.t AS d.copy FROM"
                        + TO.substring(TO.indexOf(" Disk"))
                        + " SETTINGS shard_num_in_backup = 1")
                .get(0))
        .contains("RESTORED", "offline");
  }

  @Test
  void aSpoolDoesNotTakeTheEndOfABackupForItsOwnError() {
    spoolARow("d.every");
    stop(cluster.machines.get(0));
    a = b;
    refused(ErrorCode.FAILED_TO_SYNC_BACKUP_OR_RESTORE, "BACKUP DATABASE d" + TO, "s1r1");
    assertThat(b.sql("SELECT DISTINCT last_exception FROM system.distribution_queue"))
        .containsOnly("");
  }

  /** The rows of the restored source and target that the other lacks, under constant inserts. */
  private List<String> disagreements(long seed, boolean viewIsKnown) {
    start(seed);
    a.sql("CREATE TABLE d.copy ON CLUSTER grid (k UInt64) ENGINE = ReplicatedMergeTree ORDER BY k");
    a.sql(
        "CREATE MATERIALIZED VIEW d.feed ON CLUSTER grid TO d.copy AS SELECT k FROM d.t WHERE "
            + viewIsKnown);
    AtomicBoolean done = new AtomicBoolean();
    List<SimWorld.Task<Integer>> clients = new ArrayList<>();
    for (SimReplica machine : cluster.machines) {
      int client = clients.size();
      clients.add(
          cluster.world.begin(
              () -> {
                int row = 0;
                for (; !done.get() && row < 150; row++) {
                  if (!viewIsKnown) {
                    machine.sql("INSERT INTO d.copy VALUES (%s)".formatted(3 * row + client));
                  }
                  machine.sql("INSERT INTO d.t VALUES (%s)".formatted(3 * row + client));
                }
                return row;
              }));
    }
    cluster.world.run(Duration.ofMillis(10 + seed % 20));
    assertThat(a.sql("BACKUP DATABASE d" + TO).get(0)).endsWith("BACKUP_CREATED");
    done.set(true);
    clients.forEach(client -> assertThat(client.join()).isPositive());
    return restored(
        "SELECT k FROM (SELECT k FROM d.t UNION ALL SELECT k FROM d.copy) GROUP BY k HAVING count() != 2");
  }

  @Test
  @Tag("extended")
  void anInsertThroughAViewIsInAllOfItsTablesOrInNone() {
    for (int i = 0; i < Seeds.count(Sweep.size(1, 4)); i++) {
      assertThat(disagreements(SEED + i, true)).isEmpty();
    }
  }

  @Test
  @Tag("extended")
  void commitsThatEscapeThePauseAreNoticed() {
    boolean noticed = false;
    for (int i = 0; i < 100 && !noticed; i++) {
      noticed = !disagreements(Seeds.FIXED + i, false).isEmpty();
    }
    assertThat(noticed).isTrue();
  }

  @Test
  void theSpoolOfAnOfflineHostIsLeftOutOnlyOnRequest() {
    spoolARow("d.every");
    stop(b);
    String backup = "BACKUP DATABASE d" + TO + " SETTINGS replica_num = 1";
    refused(ErrorCode.NO_ACTIVE_REPLICAS, backup, "may hold unsent rows");
    assertThat(a.sql(backup + ", coppice_allow_incomplete = 1").get(0))
        .contains("lacks that host's unsent rows");
  }

  /** One shard takes its snapshot before the move, and the other starts after it. */
  @ParameterizedTest
  @Tag("extended")
  @ValueSource(booleans = {true, false})
  void rowsThatMoveBetweenShardsAreBackedUpOnce(boolean sourceIsLate) {
    start(SEED);
    SimReplica late = cluster.last();
    SimReplica source = sourceIsLate ? late : a;
    source.sql("INSERT INTO d.t VALUES (1)");
    String path =
        (sourceIsLate ? a : late).sql("SELECT zookeeper_path FROM system.replicas").get(0);
    late.ensemble()
        .afterNext(
            SimEnsemble.touching("|preparing"),
            () -> {
              cluster.world.run(Duration.ofSeconds(2));
              source.sql("ALTER TABLE d.t MOVE PARTITION tuple() TO SHARD '" + path + "'");
            });
    a.sql("BACKUP DATABASE d" + TO);
    assertThat(source.sql("SELECT k FROM d.t")).isEmpty();
    assertThat(restored("SELECT k FROM d.t")).containsExactly("1");
  }
}
