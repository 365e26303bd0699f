package io.coppice.simulation.shared;

import static io.coppice.simulation.shared.SharedWorld.insert;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.backup.BackupConfig;
import io.coppice.backup.store.Destinations;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.object.sim.SimObjectStore.Request;
import io.coppice.base.seed.Seeds;
import io.coppice.coordination.tree.ZnodeTree;
import io.coppice.engine.storage.DiskConfig;
import io.coppice.engine.storage.StorageConfig;
import io.coppice.engine.storage.StoragePolicy;
import io.coppice.engine.storage.Volume;
import io.coppice.replicated.shared.Manifest;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.SimWorld;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The runbook's jobs for a shared table that has lost ZooKeeper, its replicas or its store. */
@Tag("simulation")
class BucketRecoveryTest {
  private static final String CREATE = SharedWorld.create("t", ", old_parts_lifetime = 5");
  private static final Duration CLEANUP = Duration.ofMinutes(1);

  private final SharedWorld shared = new SharedWorld(Seeds.seed());
  private final SimWorld world = shared.world;
  private final SimReplica a = shared.add("a");
  private final SimReplica b = shared.add("b");
  private String location;

  @BeforeEach
  void create() {
    world.everywhere(CREATE);
    a.sql(insert("t", 1, 0));
    b.sql(insert("t", 2, 1));
    world.settle();
    location = a.sql("SELECT any(location) FROM system.coppice_shared_parts").get(0);
  }

  @AfterEach
  void close() {
    shared.close();
  }

  private SimReplica loseAllButTheBucket() {
    world.running().forEach(SimReplica::crash);
    world.loseZnodes();
    return shared.add("new");
  }

  private List<String> ids(SimReplica reader, String parts) {
    return reader.sql(
        "SELECT id FROM sharedLocation('%s', 's3', '%s') ORDER BY id".formatted(location, parts));
  }

  /** Regression: the DELETE ran with the later default, and took all rows. */
  @Test
  void aLateReplicaRestoresAMutationUnderTheDefinitionOfItsTime() {
    b.sql("SYSTEM STOP MERGES t");
    a.sql("ALTER TABLE t ADD COLUMN e UInt32 DEFAULT id");
    a.sql("ALTER TABLE t DELETE WHERE e = 1 SETTINGS mutations_sync = 1");
    a.sql("ALTER TABLE t MODIFY COLUMN e DEFAULT 1");
    world.run(CLEANUP);
    a.stop();
    world.loseZnodes();
    world.run(CLEANUP);
    b.sql("SYSTEM RESTORE REPLICA t");
    assertThat(b.sql("SELECT id FROM t")).containsExactly("2");
  }

  /** The replica that is away keeps merged, mutated and dropped parts in the bucket. */
  @Test
  void aTableIsRecoveredFromTheBucketAlone() {
    b.stop();
    a.sql(insert("t", 3, 0));
    a.sql(insert("t", 4, 0));
    a.sql(insert("t", 5, 5));
    a.sql("OPTIMIZE TABLE t PARTITION 0 FINAL");
    a.sql("ALTER TABLE t DROP PARTITION 1");
    a.sql("ALTER TABLE t DELETE WHERE id = 3 SETTINGS mutations_sync = 1");
    a.sql("ALTER TABLE t DETACH PARTITION 5");
    a.sql("SYSTEM STOP MERGES t");
    a.sql("ALTER TABLE t RENAME COLUMN b TO c SETTINGS alter_sync = 0");
    world.run(CLEANUP);
    assertThat(shared.bucket.keys()).filteredOn(key -> key.contains("/list/")).hasSize(1);

    SimReplica next = loseAllButTheBucket();
    assertThatThrownBy(() -> next.sql("SELECT * FROM sharedLocation('')"))
        .hasMessageContaining("'" + location + "' (/t, created ");
    next.sql(CREATE.replace("b String", "c String"));
    next.sql("INSERT INTO t SELECT * FROM sharedLocation('" + location + "')");
    assertThat(next.sql("SELECT id, length(c) FROM t ORDER BY id"))
        .containsExactly("1\t9000", "4\t9000");
  }

  @Test
  @Tag("extended")
  void insertsAfterTheLastCopyOfTheListAreFoundOnceAlsoIfTheyWereMerged() {
    a.sql("ALTER TABLE t DETACH PARTITION 1 SETTINGS alter_sync = 2");
    world.run(CLEANUP);
    world.everywhere("SYSTEM STOP CLEANUP t");
    a.sql(insert("t", 3, 0));
    b.start();
    b.sql("SYSTEM STOP CLEANUP t");
    world.run(CLEANUP);
    List<String> listed = ids(a, "listed");
    b.sql("INSERT INTO t VALUES (4, 0, '', ''), (5, 5, '', '')");
    a.sql(insert("t", 6, 0));
    a.sql(insert("t", 6, 0));
    a.sql("ALTER TABLE t ATTACH PARTITION 1");
    world.settle();
    a.sql("OPTIMIZE TABLE t FINAL");
    a.sql("ALTER TABLE t UPDATE b = 'c' WHERE 1 SETTINGS mutations_sync = 1");
    SimReplica next = loseAllButTheBucket();
    assertThat(ids(next, "all")).containsExactly("1", "2", "3", "4", "5", "6");
    assertThat(ids(next, "listed")).isEqualTo(listed).isSubsetOf("1", "3").contains("1");
  }

  @Test
  void aNewerPartThatCannotBeReadRightIsRefused() throws IOException {
    world.run(CLEANUP);
    world.everywhere("SYSTEM STOP CLEANUP t");
    a.sql(insert("t", 3, 3));
    String key =
        a.sql("SELECT manifest FROM system.coppice_shared_parts WHERE partition_id = '3'").get(0);
    byte[] noted = shared.bucket.content(key);
    shared.bucket.write(key, Manifest.parse(noted, key).bytes());
    assertThatThrownBy(() -> ids(a, "all")).hasMessageContainingAll(key, "earlier release");
    shared.bucket.write(key, noted);
    a.sql("ALTER TABLE t RENAME COLUMN b TO c");
    a.sql(insert("t", 4, 4));
    assertThatThrownBy(() -> ids(a, "all")).hasMessageContainingAll("altered", "'listed'");
    assertThat(ids(a, "listed")).containsExactly("1", "2");
  }

  @Test
  @Tag("extended")
  void theNewestStateReplacesThatOfALaggingReplicaWhichWasRestoredFirst() {
    b.stop();
    a.sql(insert("t", 3, 0));
    a.sql("OPTIMIZE TABLE t PARTITION 0 FINAL");
    a.sql("ALTER TABLE t DROP PARTITION 1");
    world.run(CLEANUP);
    a.crash();
    world.loseZnodes();
    b.start();
    b.sql("SYSTEM RESTORE REPLICA t");
    world.run(Duration.ofMinutes(20));
    assertThat(b.sql("SELECT id FROM t ORDER BY id")).containsExactly("1", "2");

    b.sql("TRUNCATE TABLE t");
    b.sql("INSERT INTO t SELECT * FROM sharedLocation('" + location + "')");
    a.start();
    a.sql("SYSTEM RESTORE REPLICA t");
    world.check();
    assertThat(a.sql("SELECT id FROM t ORDER BY id")).containsExactly("1", "3");
  }

  @Test
  void aTableThatNobodyChangesSendsNoRequest() {
    world.run(Duration.ofMinutes(15));
    long before = shared.client(a).requests() + shared.client(b).requests();
    world.run(Duration.ofMinutes(15));
    assertThat(shared.client(a).requests() + shared.client(b).requests()).isEqualTo(before);
    a.sql("ALTER TABLE t ADD COLUMN c UInt8 DEFAULT 7");
    world.run(Duration.ofMinutes(6));
    assertThat(a.sql("SELECT sum(c) FROM sharedLocation('" + location + "')"))
        .containsExactly("14");
  }

  /** Regression: {@code storage_policy = ''} was refused, because the table stayed shared. */
  @Test
  void aBackupIsRestoredWithoutS3() {
    BackupConfig backups =
        BackupConfig.DEFAULT.withDestinations(Destinations.NONE.withDisk("b", new SimDisk(1)));
    SimReplica local = world.add("local");
    List.of(a, local).forEach(one -> one.engine().backups().configure(backups));
    a.sql("BACKUP TABLE t TO Disk('b', 'one')");
    String restore = "RESTORE TABLE t%s FROM Disk('b', 'one') SETTINGS storage_policy = ''";
    local.sql(restore.formatted(" AS u"));
    List.of(a, b).forEach(one -> one.sql("DROP TABLE t"));
    local.sql(restore.formatted(""));
    for (String table : List.of("t", "u")) {
      assertThat(local.sql("SELECT id FROM " + table + " WHERE length(a) = 9000 ORDER BY id"))
          .containsExactly("1", "2");
    }
  }

  /** Regression: every second insert failed afterwards, or the table did not open again. */
  @Test
  void aReloadThatAddsADiskToThePolicyOfASharedTableIsRefused() {
    StorageConfig disks =
        a.engine().config().storage().withDisk(DiskConfig.of("more", new SimDisk(1)));
    Volume s3 = Volume.of("main", "s3");
    UnaryOperator<StoragePolicy> reload =
        policy ->
            a.call(
                CLEANUP,
                engine -> {
                  engine.reconfiguration().replaceStorage(disks.withPolicy(policy));
                  return policy;
                });
    StoragePolicy first = reload.apply(StoragePolicy.of("p", s3));
    a.sql(SharedWorld.create("u", "").replace("disk = 's3'", "storage_policy = 'p'"));
    for (StoragePolicy larger :
        List.of(
            StoragePolicy.of("p", Volume.of("main", "s3", "more")),
            StoragePolicy.of("p", s3, Volume.of("second", "more")))) {
      assertThatThrownBy(() -> assertThat(reload.apply(larger)).isNull())
          .hasMessageContainingAll("storage policy p", "table u has shared_storage");
      assertThat(a.engine().storagePolicies()).contains(first);
    }
    a.sql(insert("u", 1, 1));
    a.sql(insert("u", 2, 2));
    assertThat(reload.apply(first.withMoveFactor(0.5))).isIn(a.engine().storagePolicies());
  }

  /** Regression: CREATE succeeded, and the table stayed read-only. */
  @Test
  void aStoreThatTakesNoWritesGetsNoSharedTable() {
    shared.store.hook(
        "a",
        (request, key) -> {
          if (request == Request.PUT) {
            throw new EngineException(ErrorCode.S3_ERROR, "AccessDenied");
          }
        });
    assertThatThrownBy(() -> a.sql(SharedWorld.create("u", "")))
        .hasMessageContaining("AccessDenied");
    assertThat(world.keeper().get("/u")).isEmpty();

    a.sql("ALTER TABLE t DROP PARTITION 1 SETTINGS alter_sync = 2");
    b.sql("DROP TABLE t");
    world.run(Duration.ofMinutes(20));
    assertThat(shared.garbage()).as("deletions go on").isEmpty();
  }

  @ParameterizedTest
  @Tag("extended")
  @CsvSource(
      delimiter = '|',
      value = {
        "ALTER TABLE t REPLACE PARTITION 1 FROM u | 7",
        "ALTER TABLE t DETACH PARTITION 1; ALTER TABLE t ATTACH PARTITION 1 | 2"
      })
  void aLaterPartIsNotReadTogetherWithThoseThatItReplaces(String script, String id) {
    a.sql(SharedWorld.create("u", ""));
    a.sql(insert("u", 7, 1));
    world.run(CLEANUP);
    world.everywhere("SYSTEM STOP CLEANUP t");
    List.of(script.split("; ", -1)).forEach(a::sql);
    a.sql(insert("t", 8, 1));
    SimReplica next = loseAllButTheBucket();
    assertThatThrownBy(() -> ids(next, "all")).hasMessageContaining("'replaced'");
    assertThat(ids(next, "replaced")).containsExactly("1", id, "8");
    assertThat(ids(next, "unreplaced")).containsExactly("1", "2", "8");
  }

  /** Replica b is as old as the copy of ZooKeeper, so its own files tell it nothing. */
  @ParameterizedTest
  @Tag("extended")
  @ValueSource(strings = {"list", "orphan", "replica"})
  void noNewerPartIsSweptAfterZooKeeperIsSetBack(String evidence) {
    world.run(CLEANUP);
    b.stop();
    ZnodeTree copy = world.keeper().copy();
    if (!evidence.equals("list")) {
      a.sql("SYSTEM STOP CLEANUP t");
    }
    a.sql(insert("t", 3, 0));
    world.run(CLEANUP.multipliedBy(6));
    a.crash();
    Set<String> objects = shared.keys();
    world.restoreZnodes(copy);
    world.run(CLEANUP);
    if (evidence.equals("replica")) {
      a.start();
      world.run(CLEANUP);
      a.stop();
    }
    b.start();
    b.sql("SYSTEM DROP REPLICA 'a'");
    b.sql(insert("t", 4, evidence.equals("orphan") ? 4 : 0));
    world.run(Duration.ofMinutes(20));
    assertThat(shared.keys()).containsAll(objects);
    String findings =
        "SELECT fields['problem'] FROM system.coppice_status WHERE fields['kind'] = 'lost_parts'";
    assertThat(b.sql(findings)).singleElement().asString().contains("older part list");
    assertThat(ids(b, "all")).contains("1", "2", "3");
    b.sql("ALTER TABLE t MODIFY SETTING shared_storage_accept_older_list = 1");
    shared.check();
    world.run(CLEANUP);
    assertThat(b.sql(findings)).isEmpty();
    assertThat(ids(b, "all")).containsExactly("1", "2", "4");
  }
}
