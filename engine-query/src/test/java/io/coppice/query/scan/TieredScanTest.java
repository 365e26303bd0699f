package io.coppice.query.scan;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.disk.LocalDisk;
import io.coppice.base.object.ObjectDisk;
import io.coppice.base.object.sim.SimObjectStore;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.InsertSettings;
import io.coppice.engine.PartImport;
import io.coppice.engine.Table;
import io.coppice.engine.scan.ScanCatalog;
import io.coppice.engine.scan.ScanPlan;
import io.coppice.engine.scan.Split;
import io.coppice.engine.storage.DiskConfig;
import io.coppice.engine.storage.StorageConfig;
import io.coppice.engine.storage.StoragePolicy;
import io.coppice.engine.storage.Volume;
import io.coppice.language.statement.TableName;
import io.coppice.parts.scan.BatchStream;
import io.coppice.query.Session;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.SplittableRandom;
import org.apache.arrow.vector.BigIntVector;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Planned scans and imports of tables with parts outside the data directory. */
class TieredScanTest {
  private static final String CREATE =
      "CREATE TABLE %s (k Int64, v Int64) ENGINE = MergeTree PARTITION BY k ORDER BY k SETTINGS"
          + " enable_block_number_column = 1, enable_block_offset_column = 1, %s";

  @TempDir Path directory;
  private Engine engine;

  @BeforeEach
  void open() throws IOException {
    ObjectDisk far =
        new ObjectDisk(
            new LocalDisk(directory.resolve("far")),
            new SimObjectStore(1),
            "",
            new SplittableRandom(1));
    StorageConfig storage =
        StorageConfig.NONE
            .withDisk(DiskConfig.local("slow", directory.resolve("slow")))
            .withDisk(DiskConfig.of("far", far))
            .withPolicy(
                StoragePolicy.of("tiers", Volume.of("hot", "default"), Volume.of("cold", "slow")));
    engine =
        Engine.open(
            EngineConfig.at(directory.resolve("data"))
                .withBackgroundThreads(0)
                .withStorage(storage));
    run(
        CREATE.formatted("t", "storage_policy = 'tiers'"),
        "INSERT INTO t VALUES (1, 1), (2, 2), (3, 4)",
        "ALTER TABLE t MOVE PARTITION 2 TO VOLUME 'cold'");
  }

  @AfterEach
  void close() {
    engine.close();
  }

  private void run(String... statements) throws IOException {
    for (String sql : statements) {
      new Session(engine).execute(sql).close();
    }
  }

  private Table table(String name) {
    return engine.table(TableName.of(name));
  }

  private long sum(Split split) throws IOException {
    long sum = 0;
    try (BatchStream batches = split.open(engine.allocator())) {
      while (batches.next()) {
        for (int row = 0; row < batches.batch().getRowCount(); row++) {
          sum += ((BigIntVector) batches.batch().getVector("v")).get(row);
        }
      }
    }
    return sum;
  }

  /** As another process reads the splits. */
  private long sum(ScanPlan plan) throws IOException {
    long sum = 0;
    for (Split split : plan.splits()) {
      sum += sum(Split.fromBytes(split.toBytes()));
    }
    return sum;
  }

  @Test
  void splitsFindTheirPartsAndPatchesOnLocalDisksAlsoAfterMoves() throws IOException {
    run("UPDATE t SET v = 8 WHERE k = 2");
    Path data = directory.resolve("data");
    try (ScanPlan unleased =
        ScanCatalog.ofDirectoryWithoutLease(data).newScan("default", "t").plan()) {
      assertThat(sum(unleased)).isEqualTo(13);
    }
    try (ScanPlan linked = ScanCatalog.ofDirectory(data).newScan("default", "t").plan()) {
      try (ScanPlan held = table("t").newScan().splitBytes(1).plan()) {
        run(
            "ALTER TABLE t MOVE PARTITION 2 TO VOLUME 'hot'",
            "ALTER TABLE t MOVE PARTITION 1 TO VOLUME 'cold'");
        assertThat(sum(held)).isEqualTo(13);
        try (ScanPlan twice = ScanCatalog.ofDirectory(data).newScan("default", "t").plan()) {
          assertThat(sum(twice)).as("while parts are on two disks").isEqualTo(13);
        }
      }
      run("DROP TABLE t");
      assertThat(sum(linked)).isEqualTo(13);
    }
    assertThat(directory.resolve("slow/coppice_leases")).isEmptyDirectory();
  }

  @Test
  void whatAnotherProcessCannotReachIsRefused() throws IOException {
    run(CREATE.formatted("remote", "disk = 'far'"), "INSERT INTO remote VALUES (1, 5)");
    try (ScanPlan plan = table("remote").newScan().plan()) {
      assertThat(sum(plan.splits().get(0))).isEqualTo(5);
      assertThatThrownBy(plan.splits().get(0)::toBytes).hasMessageContaining("no data directory");
    }
    ScanCatalog catalog = ScanCatalog.ofDirectory(directory.resolve("data"));
    assertThatThrownBy(catalog.newScan("default", "remote")::plan).hasMessageContaining("disk far");

    Files.move(directory.resolve("slow"), directory.resolve("unmounted"));
    assertThatThrownBy(catalog.newScan("default", "t")::plan)
        .hasMessageContaining("disk slow is missing");

    Path asClickHouseLeavesIt = Path.of(table("t").dataPaths().get(0));
    Files.delete(asClickHouseLeavesIt.resolve("coppice_disks.txt"));
    Files.createDirectories(asClickHouseLeavesIt.resolve("detached"));
    assertThatThrownBy(catalog.newScan("default", "t")::plan)
        .hasMessageContaining("storage policy");
  }

  @Test
  void importedPartsGoToTheTablesDisk() throws IOException {
    for (String disk : new String[] {"slow", "far"}) {
      run(CREATE.formatted(disk, "disk = '" + disk + "'"));
      try (PartImport parts = table(disk).importParts(InsertSettings.DEFAULT)) {
        parts.add(Path.of(table("t").directory().describe("3_3_3_0")));
        parts.commit();
      }
      assertThat(table(disk).activeParts()).map(table(disk)::diskOf).containsExactly(disk);
      try (ScanPlan plan = table(disk).newScan().plan()) {
        assertThat(sum(plan.splits().get(0))).isEqualTo(4);
      }
    }
  }
}
