package io.coppice.simulation.shared;

import static io.coppice.simulation.shared.SharedWorld.insert;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.object.sim.SimObjectStore.Request;
import io.coppice.base.seed.Seeds;
import io.coppice.coordination.sim.SimEnsemble;
import io.coppice.replicated.probe.Probe;
import io.coppice.replicated.replica.TablePaths;
import io.coppice.replicated.table.SharedSnapshot;
import io.coppice.simulation.SimBucket;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.SimWorld;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What users and operators do with a table whose replicas share their parts. */
@Tag("simulation")
class SharedStoriesTest {
  private static final String CREATE = SharedWorld.create("t", ", old_parts_lifetime = 5");
  private static final String IDS = "SELECT id FROM t WHERE length(a) = 9000 ORDER BY id";
  private static final String DETACHED = "SELECT name FROM system.detached_parts";

  private final SharedWorld shared = new SharedWorld(Seeds.seed());
  private final SimWorld world = shared.world;
  private final SimReplica a = shared.add("a");
  private final SimReplica b = shared.add("b");

  @BeforeEach
  void create() {
    world.everywhere(CREATE);
    a.sql(insert("t", 1, 0));
    b.sql(insert("t", 2, 1));
    world.settle();
  }

  @AfterEach
  void close() {
    shared.close();
  }

  private void requireEverywhere(String query, String... rows) {
    shared.check();
    world.running().forEach(one -> assertThat(one.sql(query)).as(one.name()).containsExactly(rows));
  }

  private static void requireRefused(SimReplica replica, String sql, ErrorCode code, String text) {
    assertThatThrownBy(() -> replica.sql(sql))
        .isInstanceOfSatisfying(EngineException.class, e -> assertThat(e.code()).isEqualTo(code))
        .hasMessageContaining(text);
  }

  /** Counts the uploads of parts from now on, and delays each request. */
  private AtomicInteger uploads() {
    AtomicInteger uploads = new AtomicInteger();
    for (SimReplica replica : world.running()) {
      shared.store.hook(
          replica.name(),
          (request, key) -> {
            uploads.addAndGet(request == Request.PUT && !key.contains("/list/") ? 1 : 0);
            world.run(Duration.ofMillis(20));
          });
    }
    return uploads;
  }

  @Test
  void rowsOfAPartitionAreKnownWithinAnotherInsert() {
    String known = SharedWorld.insert("t", 3, 2);
    a.sql(known);
    String other = SharedWorld.insert("t", 4, 3);
    assertThat(b.insert(known + ", " + other.substring(other.indexOf('('))).rows()).isEqualTo(1);
    requireEverywhere(IDS, "1", "2", "3", "4");
  }

  @Test
  void aPartIsUploadedOnceAndMergedOnce() {
    shared.add("c").sql(CREATE);
    AtomicInteger uploads = uploads();
    a.sql("OPTIMIZE TABLE t PARTITION 0 FINAL SETTINGS alter_sync = 2");
    requireEverywhere(IDS, "1", "2");
    assertThat(uploads).as("two columns and a manifest").hasValue(3);
    assertThat(shared.keys()).hasSize(6);
  }

  @Test
  void aMergeBeginsAgainIfItsTtlIsRemoved() {
    a.sql("ALTER TABLE t MODIFY TTL toDateTime(id) SETTINGS materialize_ttl_after_modify = 0");
    b.sql("SYSTEM STOP MERGES t");
    a.ensemble()
        .beforeNext(
            SimEnsemble.touching("/replicas/a/parts/"),
            () -> b.sql("ALTER TABLE t REMOVE TTL SETTINGS alter_sync = 0"));
    a.sql("OPTIMIZE TABLE t PARTITION 0 FINAL");
    assertThat(a.ensemble().waitingHooks()).isZero();
    b.sql("SYSTEM START MERGES t");
    requireEverywhere(IDS, "1", "2");
  }

  @Test
  @Tag("extended")
  void aNewTtlLeavesWhatAPendingUpdateRenews() {
    a.sql("ALTER TABLE t ADD COLUMN d DateTime, UPDATE d = now() + 100 WHERE 1");
    world.everywhere("SYSTEM STOP MERGES t");
    a.sql("ALTER TABLE t MODIFY TTL d SETTINGS alter_sync = 0");
    a.sql("ALTER TABLE t UPDATE d = d + INTERVAL 1 YEAR WHERE id = 2 SETTINGS mutations_sync = 0");
    world.run(Duration.ofSeconds(200));
    world.everywhere("SYSTEM START MERGES t");
    world.run(Duration.ofSeconds(900));
    requireEverywhere(IDS, "2");
  }

  @Test
  void aSmallPartIsOneObjectAndADuplicateLeavesNone() {
    AtomicInteger uploads = uploads();
    a.sql("INSERT INTO t VALUES (3, 3, 'a', 'b')");
    assertThat(uploads).hasValue(1);
    b.sql(insert("t", 1, 0));
    requireEverywhere("SELECT count() FROM t", "3");
  }

  @Test
  void aMutationKeepsTheObjectsOfUnchangedColumns() {
    Set<String> before = shared.keys();
    a.sql("ALTER TABLE t UPDATE b = repeat('y', 9000) WHERE 1 SETTINGS mutations_sync = 2");
    requireEverywhere("SELECT DISTINCT concat(left(a, 1), left(b, 1)) FROM t", "xy");
    assertThat(shared.keys()).hasSize(6).filteredOn(before::contains).hasSize(2);
  }

  @Test
  void aMachineThatIsNoReplicaReadsTheTable() {
    SimReplica reader = shared.add("reader");
    a.sql("ALTER TABLE t RENAME COLUMN b TO c");
    b.sql("DELETE FROM t WHERE id = 1");
    a.sql(insert("t", 3, 1));
    a.crash();
    b.crash();
    assertThat(reader.sql("SELECT id FROM sharedTable('/t') WHERE length(c) = 9000 ORDER BY id"))
        .containsExactly("2", "3");
    assertThat(world.keeper().children("/t/coppice_readers")).isEmpty();
    requireRefused(reader, "SELECT * FROM sharedTable('/u')", ErrorCode.UNKNOWN_TABLE, "/u");
  }

  @Test
  void allDisksCanBeLost() {
    a.sql("ALTER TABLE t DETACH PARTITION 1 SETTINGS alter_sync = 2");
    a.crash();
    b.crash();
    world.run(Duration.ofMinutes(1));
    SimReplica c = shared.add("c");
    AtomicInteger uploads = uploads();
    c.sql("SYSTEM DROP REPLICA 'a' FROM ZKPATH '/t'");
    requireRefused(
        c, "SYSTEM DROP REPLICA 'b' FROM ZKPATH '/t'", ErrorCode.TABLE_WAS_NOT_DROPPED, "the last");
    c.sql(CREATE);
    c.sql("SYSTEM DROP REPLICA 'b'");
    requireEverywhere(IDS, "1");
    assertThat(uploads).hasValue(0);
    c.sql("ALTER TABLE t ATTACH PARTITION 1");
    requireEverywhere(IDS, "1", "2");
  }

  @Test
  @Tag("extended")
  void aDetachedPartIsComputedAgainAfterAnAliasHasChanged() {
    String sync = " SETTINGS alter_sync = 2, mutations_sync = 2";
    a.sql("ALTER TABLE t ADD COLUMN y Int64 ALIAS id, ADD COLUMN m Int64 MATERIALIZED y" + sync);
    a.sql("ALTER TABLE t MATERIALIZE COLUMN m" + sync);
    a.sql("ALTER TABLE t DETACH PARTITION ALL" + sync);
    a.sql("ALTER TABLE t MODIFY COLUMN y Int64 ALIAS -id" + sync);
    a.sql("ALTER TABLE t RENAME COLUMN m TO n" + sync);
    SimReplica late = shared.add("late");
    late.sql(CREATE.replace("NONE))", "NONE), y Int64 ALIAS -id, n Int64 MATERIALIZED y)"));

    late.sql("ALTER TABLE t ATTACH PARTITION 0");
    b.sql("ALTER TABLE t ATTACH PARTITION 1");

    requireEverywhere("SELECT n FROM t ORDER BY id", "-1", "-2");
  }

  @Test
  @Tag("extended")
  void aDetachedPartThatHasMissedNoAliasKeepsItsValues() {
    String sync = " SETTINGS alter_sync = 2, mutations_sync = 2";
    a.sql("ALTER TABLE t ADD COLUMN y Int64 ALIAS id, ADD COLUMN m Int64 MATERIALIZED y" + sync);
    a.sql("ALTER TABLE t MODIFY COLUMN y Int64 ALIAS -id" + sync);
    a.sql(insert("t", 3, 2));
    a.sql("ALTER TABLE t MODIFY COLUMN m Int64 MATERIALIZED y * 10" + sync);
    a.sql("ALTER TABLE t DETACH PARTITION ALL" + sync);

    b.sql("ALTER TABLE t ATTACH PARTITION ALL");

    requireEverywhere("SELECT m FROM t ORDER BY id", "-1", "-2", "-3");
  }

  @Test
  void detachedPartsBelongToTheTable() {
    a.sql("ALTER TABLE t DETACH PARTITION ALL SETTINGS alter_sync = 2");
    requireEverywhere(DETACHED, "0_0_0_0", "1_0_0_0");
    a.sql("ALTER TABLE t RENAME COLUMN b TO c SETTINGS alter_sync = 2");
    SimReplica late = shared.add("late");
    late.sql(CREATE.replace("b String", "c String"));
    late.sql("ALTER TABLE t ATTACH PARTITION 0");
    a.sql("ALTER TABLE t ATTACH PARTITION 0");
    b.sql("ALTER TABLE t DROP DETACHED PARTITION 1 SETTINGS allow_drop_detached = 1");
    a.sql("ALTER TABLE t ATTACH PARTITION 1");
    requireEverywhere("SELECT id, length(c) FROM t", "1\t9000");
    requireEverywhere(DETACHED);
    assertThat(shared.keys()).hasSize(3);
  }

  @Test
  void partitionsMoveBetweenTablesWithoutSharingObjects() {
    world.everywhere(SharedWorld.create("u", ""));
    a.sql(
        "CREATE TABLE plain AS t ENGINE = MergeTree PARTITION BY p ORDER BY id SETTINGS disk = 's3'");
    a.sql("ALTER TABLE plain ATTACH PARTITION ALL FROM t");
    a.sql("ALTER TABLE t MOVE PARTITION 0 TO TABLE u");
    a.sql("ALTER TABLE u REPLACE PARTITION 1 FROM plain");
    assertThat(shared.client(a).requests(Request.COPY)).isEqualTo(8);
    world.everywhere("DROP TABLE t");
    assertThat(a.sql(IDS.replace(" t ", " plain "))).containsExactly("1", "2");
    a.sql("DROP TABLE plain");
    requireEverywhere(IDS.replace(" t ", " u "), "1", "2");
    world.everywhere("DROP TABLE u");
    assertThat(shared.keys()).isEmpty();
  }

  @Test
  void aFrozenCopyOutlivesTheTable() {
    a.sql("ALTER TABLE t FREEZE WITH NAME 'f'");
    world.everywhere("DROP TABLE t");
    assertThat(shared.keys()).isNotEmpty().noneMatch(key -> key.contains("/shared/"));
  }

  @Test
  void aLeaseKeepsObjectsBeyondTheDropAndARestart() {
    try (SimEnsemble ensemble = world.keeper().connect();
        SharedSnapshot snapshot = SharedSnapshot.take(ensemble.session(), new TablePaths("/t"))) {
      shared.snapshots.add(snapshot);
      assertThat(snapshot.manifests()).hasSize(2);
      world.everywhere("DROP TABLE t");
      b.start();
      a.crash();
      world.run(Duration.ofMinutes(20));
      assertThat(shared.keys()).as("two parts and the marker").hasSize(7);
    }
    world.run(Duration.ofMinutes(1));
    assertThat(shared.keys()).isEmpty();
    assertThat(world.keeper().get("/t")).isEmpty();
    shared.requireNoneLost();
  }

  @Test
  void aDropDuringAnOutageIsFinishedLater() {
    a.sql("DROP TABLE t");
    shared.client(b).outage(true);
    b.sql("DROP TABLE t");
    assertThat(shared.keys()).as("two parts and the marker").hasSize(7);
    b.crash();
    b.start();
    world.run(Duration.ofMinutes(1));
    assertThat(shared.keys()).isEmpty();
  }

  @Test
  @Tag("extended")
  void aRestoreAfterTheLossOfZooKeeperCopiesTheObjects() {
    world.loseZnodes();
    a.start();
    world.everywhere("SYSTEM RESTORE REPLICA t");
    world.check();
    world.run(Duration.ofMinutes(20));
    assertThat(world.hits(Probe.SHARED_OBJECT_COPIED)).isEqualTo(4);
    for (SimReplica replica : List.of(a, b)) {
      assertThat(replica.sql(IDS)).containsExactly("1", "2");
      assertThat(replica.sql(DETACHED)).isEmpty();
    }
    assertThat(shared.garbage()).as("the old location stays").hasSize(7);
  }

  @Test
  void damageOnALocalDiskIsRepairedAndNeverPublished() {
    a.sql("INSERT INTO t VALUES (3, 3, 'a', 'b')");
    b.stop();
    a.damage("t", "3_0_0_0");
    a.sql("ALTER TABLE t UPDATE b = 'c' WHERE p = 3 SETTINGS mutations_sync = 0");
    world.settle();
    b.start();
    requireEverywhere("SELECT a, b FROM t WHERE p = 3", "a\tc");
  }

  @Test
  @Tag("extended")
  void aDamagedObjectLeavesTheTableWritable() throws IOException {
    shared.bucket.write(shared.keys().first(), new byte[9100]);
    a.sql("OPTIMIZE TABLE t PARTITION 0 FINAL SETTINGS alter_sync = 0");
    world.run(Duration.ofMinutes(2));
    assertThat(world.logged())
        .anyMatch(line -> line.contains("part 0_0_0_0 is broken in the bucket"))
        .noneMatch(line -> line.contains("read-only"));
    b.sql(insert("t", 3, 0));
    b.sql("ALTER TABLE t DETACH PARTITION 0");
    b.sql("ALTER TABLE t ATTACH PART '0_1_1_0'");
    requireEverywhere(IDS, "2", "3");
  }

  @Test
  void aLostManifestStopsNoOtherDeletionAndItsPartCanBeDropped() {
    String manifest =
        shared.keys().stream().filter(key -> key.contains("/2/")).reduce((x, y) -> y).orElseThrow();
    shared.bucket.onDelete(key -> {}).delete(List.of(manifest));
    a.sql("ALTER TABLE t DROP PARTITION 1");
    world.run(Duration.ofMinutes(25));
    assertThat(shared.keys()).hasSize(2);
    assertThat(b.sql(IDS)).containsExactly("1");
    assertThat(world.logged())
        .anyMatch(line -> line.contains(manifest + " of part 0_0_0_0 is lost"));
    a.sql("ALTER TABLE t DROP PART '0_0_0_0'");
    world.run(Duration.ofMinutes(15));
    assertThat(shared.keys()).isEmpty();
  }

  @Test
  void aReplicaWithAnotherBucketCannotJoinEvenAnEmptyTable() {
    SimReplica stray = shared.add("stray", new SimBucket(world));
    a.sql(SharedWorld.create("empty", ""));
    for (String create : List.of(CREATE, SharedWorld.create("empty", ""))) {
      requireRefused(stray, create, ErrorCode.BAD_ARGUMENTS, "the same bucket");
    }
    assertThat(world.keeper().children("/empty/replicas")).containsExactly("a");
    shared.client(b).outage(true);
    requireRefused(b, SharedWorld.create("other", ""), ErrorCode.S3_ERROR, "away");
  }

  @Test
  void aPartitionIsDetachedWhileTheStoreIsAway() {
    world.running().forEach(one -> shared.client(one).outage(true));
    a.sql("ALTER TABLE t DETACH PARTITION 1 SETTINGS alter_sync = 2");
    assertThat(b.sql(DETACHED)).containsExactly("1_0_0_0");
    world.running().forEach(one -> shared.client(one).outage(false));
    b.sql("ALTER TABLE t ATTACH PARTITION 1");
    requireEverywhere(IDS, "1", "2");
  }

  @Test
  void aPartThatWasDetachedBeforeARestoreIsAttachedOnce() {
    a.sql("ALTER TABLE t DETACH PARTITION 1 SETTINGS alter_sync = 2");
    world.loseZnodes();
    world.everywhere("SYSTEM RESTORE REPLICA t");
    world.everywhere("ALTER TABLE t ATTACH PARTITION 1");
    world.check();
    world.running().forEach(one -> assertThat(one.sql(IDS)).containsExactly("1", "2"));
  }

  @Test
  void definitionsThatCannotShareAreRefused() {
    SimReplica c = shared.add("c");
    String ordinary = CREATE.replace("shared_storage = 1", "shared_storage = 0");
    requireRefused(c, ordinary, ErrorCode.METADATA_MISMATCH, "shared_storage");
    requireRefused(c, CREATE.replace("disk = 's3', ", ""), ErrorCode.BAD_ARGUMENTS, "one disk");
    requireRefused(c, CREATE + ", index_granularity_bytes = 0", ErrorCode.BAD_ARGUMENTS, "18.16");
    requireRefused(
        c,
        CREATE.replace("ReplicatedMergeTree('/t', '{replica}')", "MergeTree"),
        ErrorCode.BAD_ARGUMENTS,
        "Replicated");
    c.stop();
    for (String change :
        List.of("MODIFY SETTING shared_storage = 0", "RESET SETTING shared_storage")) {
      requireRefused(a, "ALTER TABLE t " + change, ErrorCode.READONLY_SETTING, "shared_storage");
    }
    requireRefused(
        a,
        "ALTER TABLE t MODIFY SETTING replicated_format_version = 4",
        ErrorCode.BAD_ARGUMENTS,
        "18.16");
    requireRefused(
        a, "ALTER TABLE t FETCH PARTITION 0 FROM '/t'", ErrorCode.NOT_IMPLEMENTED, "ATTACH");
    requireEverywhere(IDS, "1", "2");
  }
}
