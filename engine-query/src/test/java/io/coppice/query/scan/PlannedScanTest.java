package io.coppice.query.scan;

import static io.coppice.query.scan.ScanFixture.sorted;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.check.SmallThresholds;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Engine;
import io.coppice.engine.Table;
import io.coppice.engine.scan.Exactness;
import io.coppice.engine.scan.Filter;
import io.coppice.engine.scan.LinkedParts;
import io.coppice.engine.scan.ScanCatalog;
import io.coppice.engine.scan.ScanPlan;
import io.coppice.engine.scan.SortColumn;
import io.coppice.engine.scan.Split;
import io.coppice.engine.scan.TableScan;
import io.coppice.parts.scan.BatchStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.zip.CRC32;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PlannedScanTest {
  @TempDir Path directory;
  private Path data;
  private ScanFixture db;

  @BeforeEach
  void fill() throws IOException {
    data = directory.resolve("data");
    db = new ScanFixture(data, 0);
    // A split would carry the files of a logged part, and need no lease.
    try (SmallThresholds parts = SmallThresholds.logging(false)) {
      db.run(
          "CREATE TABLE t (k UInt32, v UInt32) ENGINE = ReplacingMergeTree ORDER BY k SETTINGS index_granularity = 100, min_bytes_for_wide_part = 0, old_parts_lifetime = 0",
          "INSERT INTO t SELECT number, 1 FROM numbers(10000)");
    }
  }

  @AfterEach
  void close() {
    db.close();
  }

  private TableScan scan() {
    return db.engine.table("t").newScan();
  }

  private static void assertFails(ErrorCode code, ThrowingCallable call) {
    assertThatThrownBy(call)
        .isInstanceOfSatisfying(
            EngineException.class, e -> assertThat(e.code()).as(e.getMessage()).isEqualTo(code));
  }

  @Test
  void oneMergedPartIsDividedAfterPruning() throws IOException {
    try (ScanPlan all = scan().splitBytes(8000).plan();
        ScanPlan some = scan().select("v").filter(Filter.between("k", 250, 420)).plan();
        ScanPlan none = scan().filter(Filter.less("k", -1)).plan()) {
      assertThat(all.splits()).hasSize(10).allMatch(split -> split.estimatedRows() == 1000);
      assertThat(all.estimatedBytes()).isEqualTo(80_000);
      assertThat(all.exactRows()).hasValue(10_000);
      assertThat(all.sortOrder()).containsExactly(new SortColumn("k", false));
      assertThat(some.estimatedRows()).isEqualTo(300);
      assertThat(some.exactRows()).isEmpty();
      assertThat(none.splits()).isEmpty();
    }
  }

  /** Each later version has added one list after the directory, and both are empty here. */
  @Test
  void splitsOfEarlierVersionsAreRead() throws IOException {
    try (ScanPlan plan = scan().plan()) {
      byte[] bytes = plan.splits().get(0).toBytes();
      String uuid = db.engine.table("t").uuid().toString();
      int lists = new String(bytes, StandardCharsets.ISO_8859_1).lastIndexOf(uuid) + uuid.length();
      for (int version = 1; version < 3; version++) {
        int lacking = Integer.BYTES * (3 - version);
        ByteBuffer old = ByteBuffer.allocate(bytes.length - lacking);
        old.put(bytes, 0, lists).putInt(Integer.BYTES, version);
        old.put(bytes, lists + lacking, old.remaining() - Integer.BYTES);
        CRC32 crc = new CRC32();
        crc.update(old.array(), 0, old.position());
        assertThat(Split.fromBytes(old.putInt((int) crc.getValue()).array()).toBytes())
            .isEqualTo(bytes);
      }
    }
  }

  @Test
  void finalAndSortedScansAreDividedByKey() throws IOException {
    db.run("INSERT INTO t SELECT number * 3, 2 FROM numbers(4000)");
    try (ScanPlan latest = scan().finalRows(true).splitBytes(10_000).plan();
        ScanPlan inOrder = scan().select("k").sorted(true).splitBytes(5_000).plan();
        ScanPlan packed = scan().plan()) {
      assertThat(latest.splits()).hasSizeBetween(10, 12);
      assertThat(db.rowsOfCopies(latest)).isEqualTo(db.run("SELECT * FROM t FINAL ORDER BY k"));
      assertThat(inOrder.splits()).hasSizeBetween(10, 12);
      assertThat(db.rowsOfCopies(inOrder)).isEqualTo(db.run("SELECT k FROM t ORDER BY k"));
      assertThat(packed.splits()).hasSize(1);
      assertThat(packed.sortOrder()).isEmpty();
    }
  }

  @Test
  void aLimitHoldsAcrossSplitsUnlessAFilterIsLeftToTheCaller() throws IOException {
    db.run("ALTER TABLE t ADD COLUMN f Float64 DEFAULT k");
    assertThat(db.rows(scan().splitBytes(800).limit(250))).hasSize(250);
    assertThat(db.rows(scan().select().finalRows(true).splitBytes(800).limit(250))).hasSize(250);
    assertThat(db.rows(scan().limit(0))).isEmpty();
    Filter widened = Filter.less("f", 500);
    assertThat(scan().exactness(widened)).isEqualTo(Exactness.WIDENED);
    try (ScanPlan plan = scan().filter(widened).limit(3).plan()) {
      assertThat(plan.residualFilters()).containsExactly(widened);
      assertThat(db.rowsOfCopies(plan)).hasSize(500);
    }
  }

  @Test
  void aPlanHoldsItsPartsUntilItAndItsStreamsAreClosed() throws IOException {
    Table table = db.engine.table("t");
    ScanPlan plan = scan().plan();
    Split copy = Split.fromBytes(plan.splits().get(0).toBytes());
    BatchStream stream = plan.open(db.allocator);
    db.run("DROP TABLE t");
    assertThat(ScanFixture.rows(copy.open(db.allocator))).hasSize(10_000);
    plan.close();
    plan.close();
    assertThat(ScanFixture.rows(stream)).hasSize(10_000);
    assertFails(ErrorCode.ABORTED, () -> plan.splits().get(0).open(db.allocator));
    assertFails(ErrorCode.UNKNOWN_TABLE, table::newScan);
    db.engine.close();
    Engine.open(data).close();
    assertFails(ErrorCode.NO_SUCH_DATA_PART, () -> copy.open(db.allocator));
  }

  @Test
  void aLeaseOnADirectoryOutlivesTheTableAndLeavesNothing() throws IOException {
    ScanCatalog catalog = ScanCatalog.ofDirectory(data);
    assertThat(catalog.databases()).containsExactly("default");
    assertThat(catalog.tables("default")).containsExactly("t");
    try (ScanPlan plan = catalog.newScan("default", "t").plan()) {
      db.run("DROP TABLE t");
      LinkedParts.removeAbandoned(data);
      assertThat(db.rowsOfCopies(plan)).hasSize(10_000);
    }
    assertThat(data.resolve("coppice_leases")).isEmptyDirectory();
    assertFails(ErrorCode.UNKNOWN_TABLE, () -> catalog.newScan("default", "t"));
    assertFails(ErrorCode.UNKNOWN_DATABASE, () -> catalog.newScan("other", "t"));
    assertFails(ErrorCode.FILE_DOESNT_EXIST, () -> ScanCatalog.ofDirectory(directory).databases());
  }

  @Test
  void loggedPartsOutliveTheTableBesideLeasedOnes() throws IOException {
    db.run("INSERT INTO t SELECT number + 10000, 2 FROM numbers(10)");
    try (ScanPlan own = scan().plan();
        ScanPlan foreign = ScanCatalog.ofDirectory(data).newScan("default", "t").plan()) {
      db.run("DROP TABLE t");
      assertThat(db.rowsOfCopies(own)).hasSize(10_010);
      assertThat(db.rowsOfCopies(foreign)).hasSize(10_010);
    }
  }

  @Test
  void withoutALeaseNothingIsWritten() throws IOException {
    try (ScanPlan plan = ScanCatalog.ofDirectoryWithoutLease(data).newScan("default", "t").plan()) {
      assertThat(db.rowsOfCopies(plan)).hasSize(10_000);
      assertThat(data.resolve("coppice_leases")).doesNotExist();
    }
  }

  @Test
  @Tag("extended")
  void backupsAreReadInDirectoriesAndArchivesAndThroughTheirBases() throws IOException {
    String base = "File('" + directory.resolve("base") + "')";
    db.run("BACKUP TABLE t TO " + base, "INSERT INTO t SELECT number * 3, 2 FROM numbers(4000)");
    List<String> expected = sorted(db.run("SELECT * FROM t FINAL WHERE k > 9000"));
    for (String name : List.of("next", "next.zip", "next.tar", "next.tar.gz")) {
      Path backup = directory.resolve(name);
      db.run("BACKUP TABLE t TO File('" + backup + "') SETTINGS base_backup = " + base);
      ScanCatalog catalog = ScanCatalog.ofBackup(backup);
      assertThat(catalog.tables("default")).containsExactly("t");
      TableScan scan = catalog.newScan("default", "t").filter(Filter.greater("k", 9000));
      try (ScanPlan plan = scan.finalRows(true).splitBytes(4000).plan()) {
        assertThat(sorted(db.rowsOfCopies(plan))).as(name).isEqualTo(expected);
      }
    }
    assertFails(ErrorCode.BACKUP_NOT_FOUND, () -> ScanCatalog.ofBackup(data).databases());
  }

  @Test
  void badRequestsAndDamagedSplitsAreRefused() throws IOException {
    assertFails(ErrorCode.THERE_IS_NO_COLUMN, () -> scan().select("x"));
    assertFails(ErrorCode.THERE_IS_NO_COLUMN, () -> scan().filter(Filter.isNull("x")));
    assertFails(ErrorCode.DUPLICATE_COLUMN, () -> scan().select("k", "k"));
    assertFails(ErrorCode.TYPE_MISMATCH, () -> scan().filter(Filter.equal("k", "1")));
    assertFails(ErrorCode.BAD_ARGUMENTS, () -> Filter.equal("k", null));
    assertFails(ErrorCode.BAD_ARGUMENTS, () -> scan().splitBytes(0));
    TableScan before = scan();
    try (ScanPlan plan = before.plan()) {
      byte[] bytes = plan.splits().get(0).toBytes();
      assertFails(ErrorCode.CORRUPTED_DATA, () -> Split.fromBytes(Arrays.copyOf(bytes, 40)));
      bytes[7] = 5;
      assertFails(ErrorCode.UNKNOWN_FORMAT_VERSION, () -> Split.fromBytes(bytes));
    }
    db.run("ALTER TABLE t MODIFY COLUMN v String");
    assertFails(ErrorCode.ABORTED, before::plan);
  }
}
