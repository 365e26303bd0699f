package io.coppice.simulation.shared;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.backup.BackupConfig;
import io.coppice.backup.store.Destinations;
import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.DiskPath;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.seed.Seeds;
import io.coppice.engine.storage.OrphanedObject;
import io.coppice.replicated.probe.Probe;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.SimWorld;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A replica keeps one local file for each part that it has not written, and works with it. */
@Tag("simulation")
class PackedPartsTest {
  private static final String CREATE =
      SharedWorld.create("t", ", old_parts_lifetime = 5")
          .replace("CODEC(NONE))", "CODEC(NONE), PROJECTION by_a (SELECT a, count() GROUP BY a))");
  private static final String ROWS = "SELECT id, length(a), length(b) FROM t ORDER BY id";
  private static final String[] ALL = {"1\t9000\t9000", "2\t1\t2", "3\t9000\t9000"};

  private final SharedWorld shared = new SharedWorld(Seeds.seed());
  private final SimWorld world = shared.world;
  private final SimReplica writer = shared.add("writer");
  private final SimReplica late = shared.add("late");

  /** The writer stays stopped, so that all work falls to the replica with packed parts. */
  @BeforeEach
  void fill() {
    writer.sql(CREATE);
    writer.sql(SharedWorld.insert("t", 1, 0));
    writer.sql("INSERT INTO t VALUES (2, 1, 'a', 'bb')");
    writer.sql(SharedWorld.insert("t", 3, 2));
    writer.stop();
  }

  private void join() {
    late.sql(CREATE);
    late.sql("SYSTEM SYNC REPLICA t");
  }

  @AfterEach
  void close() {
    shared.close();
  }

  private static List<String> files(Disk disk, String directory) throws IOException {
    List<String> paths = new ArrayList<>();
    for (Disk.Entry entry : disk.list(directory)) {
      String path = DiskPath.join(directory, entry.name());
      paths.addAll(entry.directory() ? files(disk, path) : List.of(path));
    }
    return paths;
  }

  private List<String> localFilesOfParts() throws IOException {
    return files(late.disk(), "disks/s3/store").stream()
        .filter(path -> path.matches(".*/\\d_\\d+_\\d+_\\d+/.*"))
        .toList();
  }

  private void requireEverywhere(String... rows) {
    writer.start();
    shared.check();
    for (SimReplica replica : world.running()) {
      assertThat(replica.sql(ROWS)).as(replica.name()).containsExactly(rows);
      assertThat(replica.sql("CHECK TABLE t SETTINGS check_query_single_value_result = 1"))
          .containsExactly("1");
    }
  }

  @Test
  void aPartAndAProjectionAreOneFileEachAlsoAfterReadsAndARestart() throws IOException {
    join();
    late.crash();
    late.start();
    requireEverywhere(ALL);
    for (String query :
        List.of(
            "SELECT name, rows, bytes_on_disk FROM system.parts ORDER BY name",
            "SELECT remote_path, size FROM system.remote_data_paths ORDER BY remote_path",
            "SELECT length(a), count() FROM t GROUP BY a ORDER BY a SETTINGS"
                + " force_optimize_projection = 1")) {
      assertThat(late.sql(query)).isNotEmpty().isEqualTo(writer.sql(query));
    }
    assertThat(localFilesOfParts()).hasSize(6).allMatch(path -> path.endsWith("/checksums.txt"));
  }

  @Test
  @Tag("extended")
  void aMutationInheritsTheObjectsOfAPackedPart() throws IOException {
    join();
    Set<String> before = shared.keys();
    late.sql("ALTER TABLE t UPDATE b = repeat('y', 9001) WHERE 1 SETTINGS mutations_sync = 1");
    late.sql("ALTER TABLE t DELETE WHERE id = 2 SETTINGS mutations_sync = 1");
    requireEverywhere("1\t9000\t9001", "3\t9000\t9001");
    assertThat(world.hits(Probe.SHARED_OBJECT_COPIED)).isZero();
    assertThat(shared.keys()).containsAnyElementsOf(before);
    assertThat(localFilesOfParts()).as("the sources have gone").isEmpty();
  }

  @Test
  @Tag("extended")
  void packedPartsAreMergedDetachedAndAttached() {
    join();
    late.sql("OPTIMIZE TABLE t PARTITION 0 FINAL");
    late.sql("ALTER TABLE t DETACH PARTITION ALL");
    assertThat(late.sql(ROWS)).isEmpty();
    late.sql("ALTER TABLE t ATTACH PARTITION ALL");
    requireEverywhere(ALL);
  }

  @Test
  @Tag("extended")
  void copiesOfPackedPartsOutliveTheTableAndAreNoOrphans() {
    join();
    late.sql(
        "CREATE TABLE plain AS t ENGINE = MergeTree PARTITION BY p ORDER BY id SETTINGS disk ="
            + " 's3'");
    late.sql("CREATE TABLE near AS t ENGINE = MergeTree PARTITION BY p ORDER BY id");
    late.sql("ALTER TABLE plain ATTACH PARTITION ALL FROM t");
    late.sql("ALTER TABLE near ATTACH PARTITION ALL FROM t");
    Destinations destinations = Destinations.NONE.withDisk("backups", new SimDisk(1));
    late.engine().backups().configure(BackupConfig.DEFAULT.withDestinations(destinations));
    late.sql("BACKUP TABLE t TO Disk('backups', 'saved')");
    Set<String> unfrozen = shared.keys();
    late.sql("ALTER TABLE t FREEZE WITH NAME 'f'");
    Set<String> frozen = shared.keys();
    frozen.removeAll(unfrozen);
    List<OrphanedObject> orphans =
        late.call(
            Duration.ofMinutes(1), engine -> engine.objectStorage().orphans("s3", Duration.ZERO));
    assertThat(orphans).isEmpty();

    writer.start();
    world.everywhere("DROP TABLE t");
    assertThat(frozen).isNotEmpty().isSubsetOf(shared.keys());
    late.sql("RESTORE TABLE t FROM Disk('backups', 'saved')");
    for (String table : List.of("t", "plain", "near")) {
      assertThat(late.sql(ROWS.replace(" t ", " " + table + " "))).containsExactly(ALL);
    }
  }

  @Test
  @Tag("extended")
  void aPackedPartMovesToAnotherTable() {
    join();
    late.sql(CREATE.replace(" t ", " u ").replace("'/t'", "'/u'"));
    late.sql("ALTER TABLE t MOVE PARTITION 2 TO TABLE u");
    assertThat(late.sql(ROWS.replace(" t ", " u "))).containsExactly(ALL[2]);
    requireEverywhere(ALL[0], ALL[1]);
  }

  @Test
  @Tag("extended")
  void tornFilesAreFetchedAgainHoweverManyTheyAre() throws IOException {
    join();
    late.sql("ALTER TABLE t MODIFY SETTING max_suspicious_broken_parts = 0");
    late.stop();
    for (String path : localFilesOfParts()) {
      byte[] whole = late.disk().readAll(path, 1 << 20);
      AtomicFile.write(
          late.disk(), path, Arrays.copyOf(whole, world.random().nextInt(whole.length)));
    }
    late.start();
    requireEverywhere(ALL);
  }

  @Test
  @Tag("extended")
  void powerCutsThroughoutAJoinAndAMutationLoseNothing() {
    late.sql(CREATE);
    late.stop(); // or it could do most of its work before the first cut
    writer.start();
    writer.sql("ALTER TABLE t UPDATE b = concat(b, 'y') WHERE 1 SETTINGS mutations_sync = 0");
    writer.stop();
    late.start();
    int cuts = 0;
    for (boolean cut = true; cut; cuts++) {
      SimDisk disk = late.disk();
      disk.crashAt(disk.operations() + cuts);
      cut = world.runUntil(Duration.ofMinutes(2), disk::crashed);
      late.crash();
      late.start();
    }
    assertThat(cuts).isGreaterThan(5);
    assertThat(late.sql("SELECT name FROM system.detached_parts WHERE reason LIKE 'broken%'"))
        .isEmpty();
    requireEverywhere("1\t9000\t9001", "2\t1\t3", "3\t9000\t9001");
  }
}
