package io.coppice.query.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.backup.BackupConfig;
import io.coppice.backup.BackupReader;
import io.coppice.backup.io.BackupTree;
import io.coppice.backup.io.DirectoryStore;
import io.coppice.backup.io.Locations;
import io.coppice.backup.io.Scratch;
import io.coppice.backup.io.Unfinished;
import io.coppice.backup.manifest.RetentionRule;
import io.coppice.backup.store.Destinations;
import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.seed.Seeds;
import io.coppice.base.time.SimTime;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.language.statement.Backup;
import io.coppice.language.statement.BackupLocation;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Removing old backups never breaks a chain. */
class RetentionRuleTest {

  private final SimTime time = new SimTime(1_800_000_000_000L);
  private final Engine engine =
      Engine.open(EngineConfig.on(new SimDisk(0)).withBackgroundThreads(0).withTime(time));
  private SimDisk disk;
  private String root = "";
  private Runnable beforeRemoval = () -> {};

  @BeforeEach
  void create() throws IOException {
    new Session(engine)
        .execute("CREATE TABLE t ORDER BY number AS SELECT * FROM numbers(9)")
        .close();
  }

  @AfterEach
  void close() {
    engine.close();
  }

  private Destinations destinations() {
    return Destinations.NONE.withDisk("b", disk);
  }

  /** Makes a backup a day. Each is a path, or a path and that of its base. */
  private void make(String... backups) {
    disk = new SimDisk(Seeds.seed());
    engine.backups().configure(BackupConfig.DEFAULT.withDestinations(destinations()));
    add(backups);
  }

  private void add(String... backups) {
    for (String backup : backups) {
      String[] paths = backup.split(" on ");
      Backup statement = Backup.to(BackupLocation.disk("b", paths[0]), Backup.all());
      time.advance(Duration.ofDays(1));
      engine
          .backups()
          .run(
              paths.length == 1
                  ? statement
                  : statement.withBase(BackupLocation.disk("b", paths[1])));
    }
  }

  private List<String> prune(int newest, Instant since) throws IOException {
    try (Scratch scratch = new Scratch(new SimDisk(0), "tmp")) {
      Locations locations = new Locations(destinations(), false, scratch);
      try (BackupTree tree = new BackupTree(locations, BackupLocation.disk("b", root))) {
        List<RetentionRule.Verdict> verdicts =
            new RetentionRule(newest, since, path -> false).judge(tree, locations);
        beforeRemoval.run();
        RetentionRule.carryOut(verdicts, tree, locations, new UUID(0, 0), verdict -> {});
        return tree.list().stream().map(BackupTree.Found::path).toList();
      }
    }
  }

  private void requireWhole(List<String> paths) throws IOException {
    for (String path : paths) {
      try (BackupReader reader =
          new BackupReader(BackupLocation.disk("b", path), Optional.empty(), destinations())) {
        assertThat(reader.faults("")).isEmpty();
      }
    }
  }

  @Test
  void theNewestOfEachDirectoryStayWithAllTheirBases() throws IOException {
    make(
        "full/0.tar",
        "full/1",
        "full/2",
        "more/3 on full/1",
        "more/4 on more/3",
        "full/5",
        "more/6 on more/3");
    AtomicFile.write(disk, "full/2/notes.txt", new byte[1]);

    assertThat(prune(1, Instant.ofEpochMilli(time.wallMillis()).minus(Duration.ofDays(2))))
        .containsExactly("full/1", "full/5", "more/3", "more/4", "more/6");
    List<String> left = prune(1, Instant.MAX);

    assertThat(left).containsExactly("full/1", "full/5", "more/3", "more/6");
    requireWhole(left);
    assertThat(disk.list("full/2")).extracting(Disk.Entry::name).containsExactly("notes.txt");
    assertThat(disk.exists("more/4")).isFalse();
  }

  private void unfinished(String path, Instant started, String base) throws IOException {
    new Unfinished(new UUID(0, 1), started, "", base, false)
        .write(new DirectoryStore(disk, path, true));
  }

  @Test
  void anUnfinishedBackupKeepsItsBaseUntilANewerOneIsComplete() throws IOException {
    make("1", "2", "3", "4", "5");
    unfinished("given-up", Instant.EPOCH, "1");
    unfinished("running", Instant.EPOCH, "2");
    AtomicFile.write(disk, "running/.lock", new byte[1]);
    unfinished("failed", Instant.ofEpochMilli(time.wallMillis() + 1000), "3");

    assertThat(prune(1, Instant.MAX)).containsExactly("2", "3", "5", "failed", "running");
  }

  @ParameterizedTest
  @ValueSource(strings = {"3.tar.lock", "2/.backup"})
  void nothingIsRemovedWhileTheBaseOfABackupIsUnknown(String file) throws IOException {
    make("1", "2 on 1", "4");
    AtomicFile.write(disk, file, new byte[1]);

    assertThatThrownBy(() -> prune(1, Instant.MAX)).hasMessageContaining(file.substring(0, 3));
    requireWhole(List.of("1"));
  }

  @Test
  void aPowerCutLeavesEveryManifestWithItsFilesAndItsBase() throws IOException {
    boolean cut = true;
    for (int point = 0; cut; point += 11) {
      make("1", "2 on 1", "3");
      disk.crashAt(disk.operations() + point);
      try {
        assertThat(prune(1, Instant.MAX)).containsExactly("3");
      } catch (IOException | EngineException e) {
        assertThat(disk.crashed()).as("%s", e).isTrue();
      }
      cut = disk.crashed();
      disk.crash();
      disk = disk.reboot();
      for (String path : List.of("1", "2", "3")) {
        requireWhole(disk.exists(path + "/.backup") ? List.of(path) : List.of());
      }
      // A cut just behind the taking of a lock leaves that lock to the operator.
      for (String path : prune(1, Instant.MAX)) {
        assertThat(disk.exists(path + "/.backup")).as("%s at %d", path, point).isTrue();
      }
    }
  }

  private String run(String... statements) throws IOException {
    String rows = "";
    for (String sql : statements) {
      time.advance(Duration.ofDays(1));
      rows = Texts.tsv(new Session(engine), engine.allocator(), sql);
    }
    return rows;
  }

  @ParameterizedTest
  @ValueSource(strings = {"1", "1.tar"})
  void aBaseStaysForAnIncrementInAnotherDirectoryAlsoAfterBothHaveMoved(String base)
      throws IOException {
    make("old/full/" + base, "old/daily/1 on old/full/" + base, "old/full/2");
    root = "old/full";
    assertThat(prune(1, Instant.MAX)).containsExactly(base, "2");
    disk.rename("old", "new");
    root = "new/full";
    assertThat(prune(1, Instant.MAX)).containsExactly(base, "2");

    disk.rename("new/daily", "unmounted");
    add("new/daily/2"); // lands in the mount point
    assertThat(prune(1, Instant.MAX)).containsExactly(base, "2");
    disk.deleteRecursively("new/daily");
    assertThat(prune(1, Instant.MAX)).containsExactly(base, "2");
    disk.rename("unmounted", "new/daily");
    disk.deleteRecursively("new/daily/1");
    prune(1, Instant.MAX);
    assertThat(disk.list("new/daily")).isEmpty();

    assertThat(disk.list(root)).extracting(Disk.Entry::name).containsExactly("2");
  }

  @Test
  void anIncrementAndTheRemovalOfItsBaseExcludeEachOther() throws IOException {
    make("1", "2");
    beforeRemoval = () -> add("3 on 1");
    assertThatThrownBy(() -> prune(1, Instant.MAX)).hasMessageContaining("builds on it");
    add("4 on 1");
    requireWhole(List.of("3", "4"));

    AtomicFile.write(disk, "1/.increments/removing", new byte[0]);
    assertThatThrownBy(() -> add("5 on 1")).hasMessageContaining("is being removed");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "TABLE t TO %s",
        "TABLE u TO %s SETTINGS structure_only = 1",
        "TABLE u PARTITION 1 TO %s"
      })
  void aBackupIsReplacedOnlyByOneThatHasItsTablesWhole(String newer) throws IOException {
    make();
    run(
        "CREATE TABLE u PARTITION BY number ORDER BY number AS SELECT * FROM numbers(2)",
        "BACKUP TABLE u TO Disk('b', '1')",
        "BACKUP " + newer.formatted("Disk('b', '2')"));
    assertThat(prune(1, Instant.MAX)).containsExactly("1", "2");

    run("ALTER TABLE u DROP PARTITION 0", "BACKUP ALL TO Disk('b', '3')");

    assertThat(prune(1, Instant.MAX)).containsExactly("3");
  }

  /** A replica that lags has the table, but not all of its partitions. */
  @Test
  void aBackupThatDidNotWaitForRowsReplacesOnlyThePartitionsThatItHas() throws IOException {
    make("1");
    run("TRUNCATE TABLE t", "BACKUP ALL TO Disk('b', '2') SETTINGS coppice_wait_for_rows = 0");
    assertThat(prune(1, Instant.MAX)).containsExactly("1", "2");
  }

  @Test
  void aBackupThatDidNotWaitForRowsNeedsAllPartsOfAPartition() throws IOException {
    String backup = "BACKUP ALL TO Disk('b', '%s') SETTINGS coppice_wait_for_rows = 0";
    run("INSERT INTO t VALUES (20)");
    make("1");
    run("ALTER TABLE t DROP PART 'all_1_1_0'", backup.formatted(2));
    assertThat(prune(1, Instant.MAX)).containsExactly("1", "2");
    run("INSERT INTO t VALUES (21)", backup.formatted(3));
    assertThat(prune(1, Instant.MAX)).containsExactly("1", "3");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "DROP TABLE t; CREATE TABLE t (number UInt64) ORDER BY number; INSERT INTO t VALUES (1); INSERT INTO t VALUES (2); INSERT INTO t VALUES (3)",
        "ALTER TABLE t DROP PART 'all_2_2_0'",
        "ALTER TABLE t DROP PART 'all_2_2_0'; OPTIMIZE TABLE t FINAL"
      })
  void aBackupOfAPartitionIsJudgedByTheContentsOfItsParts(String change) throws IOException {
    String backup = "BACKUP TABLE t PARTITION tuple() TO Disk('b', '%s')";
    make();
    run("INSERT INTO t VALUES (20)", "INSERT INTO t VALUES (20)", backup.formatted(1));
    run(change.split(";"));
    run(backup.formatted(2));
    assertThat(prune(1, Instant.MAX)).containsExactly("1", "2");

    run(
        "ALTER TABLE t DETACH PARTITION ALL",
        "ALTER TABLE t ATTACH PARTITION ALL",
        backup.formatted(3));
    assertThat(prune(1, Instant.MAX)).containsExactly("1", "3");
  }

  private void ofClickHouse(int day, String... files) throws IOException {
    StringBuilder text =
        new StringBuilder(
            "<config><version>1</version><timestamp>2024-01-0%s 00:00:00</timestamp><uuid>%s</uuid><contents>"
                .formatted(day, new UUID(1, day)));
    for (String file : files) {
      text.append("<file><name>" + file + "</name><size>0</size></file>");
    }
    disk.createDirectories(String.valueOf(day));
    AtomicFile.write(
        disk, day + "/.backup", (text + "</contents></config>").getBytes(StandardCharsets.UTF_8));
  }

  @Test
  void theRowsOfATableWithoutPartsAreNotReplacedByItsDefinition() throws IOException {
    make();
    ofClickHouse(1, "metadata/d/log.sql", "data/d/log/k.bin");
    ofClickHouse(2, "metadata/d/log.sql");
    assertThat(prune(1, Instant.MAX)).containsExactly("1", "2");
    ofClickHouse(3, "metadata/d/log.sql", "data/d/log/renamed.bin");
    assertThat(prune(1, Instant.MAX)).containsExactly("3");
  }

  @Test
  void anUnfinishedIncrementThatDoesNotNameItsBaseStopsNoPrune() throws IOException {
    make("0", "1", "2 on 1", "3");
    disk.delete("2/.backup");
    unfinished("2", Instant.EPOCH, "");
    AtomicFile.write(disk, "2/.lock", new byte[1]);
    assertThat(prune(1, Instant.MAX)).containsExactly("1", "2", "3");
    disk.delete("2/.lock");
    assertThat(prune(1, Instant.MAX)).containsExactly("3");
  }

  @Test
  void aBackupThatCannotBeRestoredReplacesNone() throws IOException {
    make("1", "2", "3 on 2", "4");
    disk.deleteRecursively("2");
    String file = "4/data/default/t/all_1_1_0/data.bin";
    AtomicFile.write(disk, file, new byte[disk.readAll(file, 1000).length]);

    assertThat(prune(1, Instant.MAX)).containsExactly("1", "3", "4");
  }

  @Test
  void theBackupOfAnotherServerReplacesNone() throws IOException {
    make("1");
    time.advance(Duration.ofDays(1));
    try (Engine other = Engine.open(EngineConfig.on(new SimDisk(1)).withTime(time))) {
      other.backups().configure(BackupConfig.DEFAULT.withDestinations(destinations()));
      new Session(other)
          .execute("CREATE TABLE t ORDER BY number AS SELECT * FROM numbers(2)")
          .close();
      other.backups().run(Backup.to(BackupLocation.disk("b", "2"), Backup.all()));
    }

    assertThat(prune(1, Instant.MAX)).containsExactly("1", "2");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "metadata/default/t.sql",
        "data/default/t/all_1_1_0/checksums.txt",
        "data/default/t/k.bin"
      })
  void aBackupOfAnUnknownServerIsReplacedOnlyByItsOwnContents(String file) throws IOException {
    make("2");
    ofClickHouse(1, file);
    assertThat(prune(1, Instant.MAX)).containsExactly("1", "2");
  }
}
