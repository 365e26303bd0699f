package io.coppice.simulation.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.backup.BackupReader;
import io.coppice.backup.store.Destinations;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Op;
import io.coppice.coordination.sim.SimEnsemble;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.SimWorld;
import io.coppice.simulation.Weather;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** BACKUP and RESTORE ON CLUSTER, one situation at a time. */
class ClusterBackupTest {
  private static final long SEED = Seeds.seed();
  private static final String SLOW = BackupWorld.BACKUP + " SETTINGS max_backup_bandwidth = 1";

  private final BackupWorld cluster = new BackupWorld(SEED).filled();
  private final SimWorld world = cluster.world;
  private final SimReplica first = cluster.first();
  private final SimReplica last = cluster.last();

  @AfterEach
  void close() {
    cluster.close();
  }

  private static String refused(ErrorCode code, SimReplica machine, String statement) {
    EngineException e =
        Assertions.assertThrows(EngineException.class, () -> machine.sql(statement));
    assertThat(e.code()).as(e.getMessage()).isEqualTo(code);
    return e.getMessage();
  }

  private SimWorld.Task<String> beginSlowBackup(ErrorCode ending) {
    SimWorld.Task<String> backup = world.begin(() -> refused(ending, first, SLOW));
    assertThat(
            world.runUntil(
                Duration.ofMinutes(1),
                () -> cluster.znodes().stream().anyMatch(path -> path.contains("|preparing"))))
        .isTrue();
    world.run(Duration.ofSeconds(1));
    return backup;
  }

  @Test
  void eachShardComesBackOnAnyNumberOfReplicasAndNothingStaysInZooKeeper() {
    first.sql(BackupWorld.BACKUP);
    cluster.insert(last, "r");
    last.sql(BackupWorld.BACKUP.replace("one", "two") + " SETTINGS base_backup = Disk('b', 'one')");
    world.run(Duration.ofSeconds(5)); // the cleanup is in the background
    assertThat(cluster.znodes()).isEmpty();

    try (BackupWorld other = new BackupWorld(SEED, cluster.destination, session -> session, 1, 3)) {
      other.last().sql(BackupWorld.RESTORE.replace("one", "two"));
      for (SimReplica machine : other.machines) {
        for (String table : List.of("r", "u")) {
          assertThat(BackupWorld.keys(machine, table))
              .containsExactlyInAnyOrderElementsOf(cluster.rows.get(other.place(machine, table)));
        }
      }
      other.world.run(Duration.ofSeconds(5));
      other.world.check();
      assertThat(other.znodes()).isEmpty();
      assertThat(other.world.keeper().paths())
          .noneMatch(path -> path.contains("coppice_restores_v1/"));
    }
  }

  /** The simulation would stop if the BACKUP kept updates waiting while it asks ZooKeeper. */
  @Test
  @Tag("extended")
  void aPlainTableIsUpdatedWhileTheBackupAsksZooKeeper() {
    first.sql(
        "ALTER TABLE d.p MODIFY SETTING enable_block_number_column = 1, enable_block_offset_column = 1");
    String update = "UPDATE d.p SET v = v + 1 WHERE 1";
    first.sql(update);
    world.setWeather(new Weather(1, 0, 0, 0));
    SimWorld.Task<List<String>> backup =
        world.begin(() -> first.sql("BACKUP DATABASE d TO Disk('b', 'one')"));
    while (!backup.done()) {
      first.sql(update);
      world.run(Duration.ofNanos(200_000));
    }
    assertThat(backup.join()).singleElement().asString().contains("BACKUP_CREATED");
  }

  /** An initiator of ba281d02 does not say what its user may create. */
  @ParameterizedTest
  @Tag("extended")
  @ValueSource(strings = {"own users", "shared users", "initiator of ba281d02"})
  void eachHostGetsItsUsersAndFunctionsBack(String how) {
    first.sql("CREATE USER ann ON CLUSTER grid");
    last.sql("CREATE USER bob");
    last.sql("CREATE FUNCTION f AS (x) -> x + 1");
    first.sql(BackupWorld.BACKUP.replace("DATABASE d", "ALL"));
    boolean released = how.endsWith("ba281d02");
    UnaryOperator<Coordinator> silent =
        session ->
            BackupWorld.changing(
                session,
                op ->
                    op.kind() == Op.Kind.CREATE && op.path().endsWith("|checking access rights")
                        ? Op.create(op.path() + " unseen", "")
                        : op);

    try (BackupWorld other =
        new BackupWorld(SEED, cluster.destination, released ? silent : session -> session, 2, 2)) {
      if (how.startsWith("shared")) {
        other.machines.forEach(
            one ->
                one.call(
                    Duration.ofMinutes(1),
                    engine -> {
                      engine.replicateAccess("/access");
                      return engine;
                    }));
      }
      String result = other.first().sql(BackupWorld.RESTORE.replace("DATABASE d", "ALL")).get(0);
      other.world.run(Duration.ofSeconds(2));

      other.requireRows(cluster.acknowledged(), how);
      String users = "SELECT name FROM system.users WHERE name != 'default' ORDER BY name";
      assertThat(result.contains("host s2r2:9000: SQL functions are not restored"))
          .isEqualTo(released);
      if (released) {
        assertThat(other.last().sql(users)).isEmpty();
      } else {
        assertThat(other.last().sql(users)).containsExactly("ann", "bob");
        assertThat(other.first().sql(users)).hasSize(how.startsWith("shared") ? 2 : 1);
        assertThat(other.last().sql("SELECT toString(f(1))")).containsExactly("2");
      }
    }
  }

  @Test
  void anotherNumberOfShardsMustBeMappedByHand() {
    first.sql(BackupWorld.BACKUP);
    String local = "RESTORE TABLE d.r AS default.x FROM Disk('b', 'one')";

    assertThat(refused(ErrorCode.BAD_ARGUMENTS, first, local)).contains("2 shards");
    first.sql(local + " SETTINGS shard_num_in_backup = 2");

    assertThat(first.sql("SELECT k FROM x").stream().map(Long::valueOf))
        .containsExactlyInAnyOrderElementsOf(cluster.rows.get("r on shard 2"));
  }

  @Test
  void aRenamedTableGetsItsOwnPathAndATakenPathNamesItsHolders() {
    first.sql(BackupWorld.BACKUP);
    String restore = "RESTORE TABLE d.r AS d.%s ON CLUSTER grid FROM Disk('b', 'one')";

    first.sql(restore.formatted("copy"));
    cluster.insert(last, "r");

    assertThat(
            last.sql(
                "SELECT zookeeper_path, total_replicas FROM system.replicas WHERE table = 'copy'"))
        .containsExactly("/r/2-d.copy\t2");
    assertThat(last.sql("SELECT count() FROM d.copy")).containsExactly("2");
    assertThat(
            refused(
                ErrorCode.CANNOT_RESTORE_TABLE,
                first,
                restore.formatted("same") + " SETTINGS coppice_keep_replica_path = 1"))
        .containsPattern("replicas \\[s.r1, s.r2] at /r/");
    assertThat(first.sql("EXISTS TABLE d.same")).containsExactly("0");
  }

  @Test
  void aDestinationThatIsNotSharedIsNamedAtTheStart() throws IOException {
    BackupWorld.configure(
        last, config -> config.withDestinations(Destinations.NONE.withDisk("b", new SimDisk(2))));

    assertThat(refused(ErrorCode.FAILED_TO_SYNC_BACKUP_OR_RESTORE, first, BackupWorld.BACKUP))
        .contains("host s2r2:9000", "the destination is not shared");
    assertThat(cluster.destination.exists("one")).isFalse();
  }

  @Test
  void aStoppedHostIsNamedAndCanBeLeftOut() {
    world.settle();
    last.stop();

    assertThat(refused(ErrorCode.FAILED_TO_SYNC_BACKUP_OR_RESTORE, first, BackupWorld.BACKUP))
        .contains("host s2r2:9000 is offline");
    first.sql(BackupWorld.BACKUP + " SETTINGS replica_num = 1");
    cluster.restart();
    cluster.requireQuiet("after a late start");
    assertThat(cluster.hasManifest()).isTrue();
  }

  @Test
  void aDeadHostEndsTheOperationEverywhereAndBlocksNoLaterOne() throws IOException {
    cluster.machines.forEach(
        one -> BackupWorld.configure(one, config -> config.withConcurrency(false, false)));
    SimWorld.Task<String> backup = beginSlowBackup(ErrorCode.FAILED_TO_SYNC_BACKUP_OR_RESTORE);
    refused(
        ErrorCode.CONCURRENT_ACCESS_NOT_SUPPORTED, last, BackupWorld.BACKUP.replace("one", "two"));

    last.crash();

    // The session's expiry, the host timeout, and a second for all to notice.
    assertThat(world.runUntil(Weather.LONGEST_LINGER.plusSeconds(6), backup::done)).isTrue();
    assertThat(backup.join()).contains("host s2r2:9000 has had no ZooKeeper session");
    assertThat(cluster.znodes()).noneMatch(path -> path.contains("/alive|"));
    assertThat(cluster.destination.exists("one")).isFalse();
    cluster.restart();
    first.sql(BackupWorld.BACKUP);
  }

  @Test
  void anOutageOfZooKeeperLongerThanTheHostTimeoutKillsNoHost() {
    SimWorld.Task<String> backup = beginSlowBackup(ErrorCode.QUERY_WAS_CANCELLED);

    world.keeper().setAvailable(false);
    world.run(Duration.ofSeconds(40));
    world.keeper().setAvailable(true);
    world.run(Duration.ofSeconds(30));

    assertThat(backup.done()).isFalse();
    assertThat(cluster.znodes().stream().filter(path -> path.contains("/alive|"))).hasSize(5);
    last.stop();
    assertThat(backup.join()).contains("host s2r2:9000", "the engine is closing");
  }

  @Test
  @Tag("extended")
  void aHostThatWasCutOffWritesNothingIntoALaterBackup() throws IOException {
    SimWorld.Task<String> backup = beginSlowBackup(ErrorCode.FAILED_TO_SYNC_BACKUP_OR_RESTORE);
    last.ensemble().setReachable(false);
    backup.join();
    first.sql(BackupWorld.BACKUP + " SETTINGS shard_num = 1");
    long operations = ((SimDisk) cluster.destination).operations();

    world.run(Duration.ofHours(1));
    last.ensemble().setReachable(true);
    world.run(Duration.ofMinutes(1));

    assertThat(((SimDisk) cluster.destination).operations()).isEqualTo(operations);
    assertThat(new BackupReader(cluster.destination.within("one")).faults("")).isEmpty();
  }

  @Test
  void aRenameThatIsUndoneDuringTheCollectionIsDetected() {
    List<String> created = new ArrayList<>();
    world.keeper().observe((session, ops, result) -> ops.forEach(op -> created.add(op.path())));
    last.ensemble()
        .beforeNext(
            SimEnsemble.touching("gathering metadata (0)"),
            () -> last.sql("RENAME TABLE d.p TO d.x, d.x TO d.p"));

    first.sql(BackupWorld.BACKUP);

    assertThat(created).anyMatch(path -> path.endsWith("s1r1:9000|checking metadata (1)"));
  }

  @Test
  void theResultDoesNotWaitForTheCleanup() {
    Predicate<List<Op>> cleanup =
        ops ->
            ops.get(0).kind() == Op.Kind.DELETE
                && ops.stream().anyMatch(op -> op.path().endsWith("/num_hosts"));
    cluster.machines.forEach(
        one -> one.ensemble().beforeNext(cleanup, () -> world.run(Duration.ofMinutes(2))));

    first.sql(Duration.ofSeconds(30), BackupWorld.BACKUP);

    assertThat(cluster.znodes()).isNotEmpty().hasSizeLessThan(60);
    world.run(Duration.ofMinutes(3));
    assertThat(cluster.znodes()).isEmpty();
  }

  @Test
  void rowsInASpoolAreInTheBackup() {
    first.sql("CREATE TABLE d.spread ON CLUSTER grid AS d.r ENGINE = Distributed(grid, d, r, 1)");
    first.sql("SYSTEM STOP DISTRIBUTED SENDS");
    first.sql("INSERT INTO d.spread (k) VALUES (1000)");

    first.sql(BackupWorld.BACKUP);
    first.sql("RESTORE TABLE d.r AS d.copy ON CLUSTER grid FROM Disk('b', 'one')");

    assertThat(last.sql("SELECT max(k) FROM d.copy")).containsExactly("1000");
  }

  @Test
  void pendingMutationsOfAReplicatedTableAreRestored() {
    world.settle();
    world.everywhere("SYSTEM STOP MERGES");
    last.sql("ALTER TABLE d.r UPDATE v = 7 WHERE 1 SETTINGS mutations_sync = 0");
    cluster.insert(last, "r");

    first.sql(BackupWorld.BACKUP);
    first.sql("RESTORE TABLE d.r AS d.copy ON CLUSTER grid FROM Disk('b', 'one')");

    assertThat(last.sql("SELECT v FROM d.copy ORDER BY k")).containsExactly("7", "7", "0");
  }

  @Test
  @Tag("slow")
  void aLargeFileListTravelsThroughTheDestination() throws IOException {
    String columns =
        IntStream.range(0, 200)
            .mapToObj(i -> ", column_%s Int8".formatted(i))
            .collect(Collectors.joining());
    last.sql(
        "CREATE TABLE d.wide (k Int64"
            + columns
            + ") ENGINE = MergeTree PARTITION BY k ORDER BY k SETTINGS min_bytes_for_wide_part ="
            + " 0");
    last.sql("INSERT INTO d.wide (k) SELECT number FROM numbers(70)");
    AtomicLong bytes = new AtomicLong();
    world
        .keeper()
        .observe((session, ops, result) -> ops.forEach(op -> bytes.addAndGet(op.data().length)));

    first.sql(BackupWorld.BACKUP);

    assertThat(bytes.get()).isLessThan(100_000);
    assertThat(cluster.destination.list("one").stream().map(Disk.Entry::name))
        .containsExactly(".backup", "shards");
    last.sql(
        "RESTORE TABLE d.wide AS d.copy FROM Disk('b', 'one') SETTINGS shard_num_in_backup = 2,"
            + " replica_num_in_backup = 2");
    assertThat(last.sql("SELECT count() FROM d.copy")).containsExactly("70");
  }

  @Test
  void aReplicaIsNotRestoredAsATableOfItsOwn() {
    first.sql(BackupWorld.BACKUP);
    last.sql("DROP TABLE d.u SYNC");
    String alone = "RESTORE TABLE d.u FROM Disk('b', 'one') SETTINGS ";
    String onCluster = alone.replace("FROM", "ON CLUSTER grid FROM") + "structure_only = 1";
    for (String statement :
        List.of(
            alone + "structure_only = 1",
            alone + "shard_num_in_backup = 2",
            onCluster + ", replica_num = 2")) {
      assertThat(refused(ErrorCode.BAD_ARGUMENTS, last, statement)).contains("{uuid}");
    }
    last.sql(alone + "structure_only = 1, coppice_allow_separate_replica = 1");
    last.sql("DROP TABLE d.u SYNC");
    last.sql(onCluster);
    world.settle();
    cluster.requireRows(cluster.acknowledged(), "replaced");
  }

  @Test
  void aReplicaIsNotRestoredAsADatabaseOfItsOwn() {
    first.sql("CREATE DATABASE e ON CLUSTER grid ENGINE = Replicated");
    first.sql("CREATE TABLE e.t (k Int8) ENGINE = ReplicatedMergeTree ORDER BY k");
    last.sql("BACKUP DATABASE e TO Disk('b', 'e')");
    last.sql("DROP DATABASE e");
    String restore = "RESTORE DATABASE e FROM Disk('b', 'e') SETTINGS structure_only = 1";
    refused(ErrorCode.CANNOT_RESTORE_DATABASE, last, restore);
    last.sql(restore + ", coppice_allow_separate_replica = 1");
  }

  @Test
  void replicasAreFoundAlsoIfTheirUuidIsNotThatOfTheBackup() {
    first.sql(BackupWorld.BACKUP);
    first.sql("DROP TABLE d.u ON CLUSTER grid SYNC");
    String restore = "RESTORE TABLE d.u FROM Disk('b', 'one') SETTINGS shard_num_in_backup = ";
    first.sql(restore + 1);
    cluster.machines.get(2).sql(restore + 2);

    assertThat(refused(ErrorCode.BAD_ARGUMENTS, last, restore + 2)).contains("{uuid}");
    last.sql(restore + "2, coppice_allow_separate_replica = 1");
  }
}
