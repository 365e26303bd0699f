package io.coppice.query.scan;

import static io.coppice.query.scan.ScanFixture.sorted;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.disk.LocalDisk;
import io.coppice.base.disk.sim.FaultyDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.time.SimTime;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.scan.Filter;
import io.coppice.engine.scan.ScanCatalog;
import io.coppice.engine.scan.ScanPlan;
import io.coppice.engine.scan.ScanSnapshot;
import io.coppice.engine.scan.TableScan;
import io.coppice.language.statement.TableName;
import io.coppice.parts.table.ColumnDefinition;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Snapshots of several tables, from each kind of catalog. */
class ScanSnapshotTest {
  private static final TableName A = TableName.of("a");
  private static final TableName B = TableName.of("b");

  @TempDir Path directory;

  enum Source {
    ENGINE,
    DIRECTORY;

    ScanCatalog of(ScanFixture db) {
      return this == ENGINE
          ? db.engine.scanCatalog()
          : ScanCatalog.ofDirectory(db.engine.config().path().orElseThrow());
    }
  }

  private static void createTables(ScanFixture db) throws IOException {
    db.run(
        "CREATE TABLE a (k Int32, v Int64) ENGINE = MergeTree ORDER BY k SETTINGS old_parts_lifetime = 0",
        "CREATE TABLE b AS a",
        "INSERT INTO a SELECT number, 100 FROM numbers(3)",
        "INSERT INTO b SELECT number, 100 FROM numbers(3)");
  }

  private static List<String> rows(ScanFixture db, TableScan scan) throws IOException {
    try (ScanPlan plan = scan.plan()) {
      List<String> rows = sorted(db.rowsOfCopies(plan));
      assertThat(sorted(ScanFixture.rows(plan.open(db.allocator)))).isEqualTo(rows);
      return rows;
    }
  }

  private static List<Path> entries(Path parent) throws IOException {
    try (Stream<Path> all = Files.list(parent)) {
      return all.toList();
    }
  }

  @ParameterizedTest
  @EnumSource
  void keepsItsRowsThroughChangesMergesAndDrops(Source source) throws IOException {
    try (ScanFixture db = new ScanFixture(directory, 0)) {
      createTables(db);
    }
    try (ScanFixture db = new ScanFixture(directory, 0)) {
      db.run("BEGIN", "UPDATE a SET v = 7 WHERE k = 1", "DELETE FROM b WHERE k = 2", "COMMIT");
      ScanCatalog catalog = source.of(db);
      TableScan prepared = catalog.newScan("default", "a").select("v").filter(Filter.less("k", 2));
      ScanPlan outliving;
      ScanSnapshot snapshot = catalog.snapshot(List.of(A, B));
      try (snapshot) {
        db.run(
            "INSERT INTO a VALUES (9, 9)",
            "ALTER TABLE a RENAME COLUMN v TO w",
            "OPTIMIZE TABLE a FINAL",
            "DROP TABLE b SYNC");
        assertThat(rows(db, snapshot.newScan(A))).containsExactly("0|100", "1|7", "2|100");
        assertThat(rows(db, prepared.in(snapshot))).containsExactly("100", "7");
        assertThatThrownBy(() -> snapshot.newScan(TableName.of("c")))
            .hasMessageContaining("was taken of [default.a, default.b]");
        outliving = snapshot.newScan(B).plan();
      }
      try (outliving) {
        assertThatThrownBy(() -> snapshot.newScan(A).plan()).hasMessageContaining("was closed");
        assertThat(sorted(db.rowsOfCopies(outliving))).containsExactly("0|100", "1|100");
      }
      if (source == Source.DIRECTORY) {
        assertThat(entries(directory.resolve("coppice_leases"))).isEmpty();
      }
    }
  }

  @Test
  @Tag("extended")
  @Timeout(120)
  void thatOfAnEngineExpiresAndLetsItsFilesGo() throws Exception {
    SimTime time = new SimTime(1_800_000_000_000L);
    try (ScanFixture db =
        new ScanFixture(EngineConfig.at(directory).withBackgroundThreads(0).withTime(time))) {
      createTables(db);
      ScanSnapshot forgotten = db.engine.scanCatalog(Duration.ofMinutes(5)).snapshot(List.of(A));
      db.run("OPTIMIZE TABLE a FINAL");
      time.advance(Duration.ofMinutes(4));
      assertThat(rows(db, forgotten.newScan(A))).hasSize(3);
      time.advance(Duration.ofMinutes(2));
      while (!db.run("SELECT count() FROM system.parts WHERE table = 'a'").equals(List.of("1"))) {
        Thread.sleep(50); // the engine cleans once a second
      }
      assertThatThrownBy(() -> forgotten.newScan(A).plan())
          .hasMessageContaining("has expired after 300 s");
    }
  }

  @Test
  void aSplitWhoseFilesAreGoneFails() throws IOException {
    try (ScanFixture db = new ScanFixture(directory, 0)) {
      createTables(db);
    }
    try (ScanSnapshot snapshot =
            ScanCatalog.ofDirectoryWithoutLease(directory).snapshot(List.of(A, B));
        ScanPlan plan = snapshot.newScan(A).plan();
        ScanFixture db = new ScanFixture(directory, 0)) {
      db.run("DROP TABLE a SYNC");
      assertThatThrownBy(() -> db.rowsOfCopies(plan)).hasMessageContaining("is gone");
      assertThatThrownBy(() -> ScanFixture.rows(plan.open(db.allocator)))
          .isInstanceOf(EngineException.class)
          .hasMessageContaining("is gone");
    }
  }

  @Test
  void aSplitOfADetachedTableFailsClearly() throws IOException {
    try (ScanFixture db = new ScanFixture(directory, 0)) {
      createTables(db);
      try (ScanPlan plan = db.engine.scanCatalog().newScan("default", "a").plan()) {
        db.run("DETACH TABLE a", "ATTACH TABLE a", "DROP TABLE a SYNC");
        assertThatThrownBy(() -> ScanFixture.rows(plan.open(db.allocator)))
            .isInstanceOf(EngineException.class)
            .hasMessageContaining("is gone");
      }
    }
  }

  @Test
  void aBackupIsOneSnapshot() throws IOException {
    Path backup = directory.resolve("backup");
    try (ScanFixture db = new ScanFixture(directory.resolve("data"), 0)) {
      createTables(db);
      db.run("BACKUP TABLE a, TABLE b TO File('" + backup.toString().replace('\\', '/') + "')");
      try (ScanSnapshot snapshot = ScanCatalog.ofBackup(backup).snapshot(List.of(A, B))) {
        assertThat(rows(db, snapshot.newScan(B))).containsExactly("0|100", "1|100", "2|100");
      }
    }
  }

  @ParameterizedTest
  @EnumSource
  void aMaterializedViewGivesTheRowsOfItsTarget(Source source) throws IOException {
    try (ScanFixture db = new ScanFixture(directory, 0)) {
      createTables(db);
      db.run(
          "CREATE MATERIALIZED VIEW copied TO b AS SELECT * FROM a",
          "CREATE MATERIALIZED VIEW own ORDER BY k AS SELECT k FROM a",
          "CREATE VIEW plain AS SELECT * FROM a",
          "CREATE TABLE memory (k Int32) ENGINE = Memory",
          "INSERT INTO a VALUES (5, 5)");
      ScanCatalog catalog = source.of(db);
      assertThat(catalog.views("default")).containsExactly("copied", "own");
      assertThat(catalog.unscannable("default")).containsExactly("memory", "plain");
      assertThat(rows(db, catalog.newScan("default", "own"))).containsExactly("5");
      try (ScanSnapshot snapshot = catalog.snapshot(List.of(TableName.of("copied"), B))) {
        assertThat(rows(db, snapshot.newScan(TableName.of("copied")))).hasSize(4).contains("5|5");
      }
      assertThatThrownBy(() -> catalog.newScan("default", "plain"))
          .hasMessageContaining("its engine is View");
    }
  }

  @ParameterizedTest
  @EnumSource
  void aMaterializedViewHasItsOwnColumns(Source source) throws IOException {
    try (ScanFixture db = new ScanFixture(directory, 0)) {
      createTables(db);
      db.run(
          "CREATE TABLE wide (id Int8, k Int32, v Int64) ENGINE = MergeTree ORDER BY (id, k)",
          "CREATE MATERIALIZED VIEW turned TO wide AS SELECT v, k FROM a",
          "INSERT INTO a VALUES (5, 6)");
      ScanCatalog catalog = source.of(db);
      TableName view = TableName.of("turned");
      try (ScanSnapshot snapshot = catalog.snapshot(List.of(view))) {
        for (TableScan scan :
            List.of(catalog.newScan("default", "turned"), snapshot.newScan(view))) {
          assertThat(rows(db, scan))
              .containsExactly("6|5")
              .isEqualTo(db.run("SELECT * FROM turned"));
          assertThat(scan.selectable()).map(ColumnDefinition::name).containsExactly("v", "k");
          assertThat(scan.sortingKey()).isEmpty();
        }
      }
    }
  }

  @Test
  void aScanOfADirectoryReadsNoOtherDefinition() throws IOException {
    try (ScanFixture db = new ScanFixture(directory, 0)) {
      createTables(db);
      db.run("CREATE TABLE other AS a");
      try (Stream<Path> files = Files.walk(directory.resolve("store"))) {
        Path other = files.filter(file -> file.endsWith("other.sql")).findAny().orElseThrow();
        try (RandomAccessFile file = new RandomAccessFile(other.toFile(), "rw")) {
          file.setLength(65 << 20); // too large to be read
        }
      }
      ScanCatalog catalog = ScanCatalog.ofDirectory(directory);
      assertThat(catalog.databases()).contains("default");
      assertThat(rows(db, catalog.newScan("default", "a"))).hasSize(3);
      assertThat(total(db, catalog)).isEqualTo(600);
    }
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(
      strings = {
        "CREATE TABLE c AS a; RENAME TABLE c TO d; DROP TABLE d SYNC",
        "CREATE DATABASE x; CREATE TABLE x.c AS a; DROP DATABASE x SYNC",
        "CREATE OR REPLACE TABLE b ENGINE = MergeTree ORDER BY k AS SELECT * FROM a",
        "CREATE TABLE c AS a; INSERT INTO c SELECT * FROM a; RENAME TABLE b TO d, c TO b; DROP TABLE d SYNC"
      })
  void aDirectoryIsReadWhileTablesComeAndGo(String statements) throws Exception {
    try (ScanFixture db = new ScanFixture(directory, 0)) {
      createTables(db);
      ScanCatalog catalog = ScanCatalog.ofDirectory(directory);
      CompletableFuture<Void> writer =
          CompletableFuture.runAsync(() -> repeat(db, statements.split("; ")));
      try {
        do {
          assertThat(catalog.tables("default")).contains("a");
          assertThat(catalog.newScan("default", "b").selectable()).hasSize(2);
          assertThat(total(db, catalog)).isEqualTo(600);
        } while (!writer.isDone());
      } finally {
        writer.get();
      }
    }
  }

  private static void repeat(ScanFixture db, String... statements) {
    try {
      for (int i = 0; i < 200; i++) {
        db.run(statements);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static long totalOfPlans(ScanFixture db, ScanCatalog catalog) throws IOException {
    List<ScanPlan> plans =
        catalog.plan(
            Stream.of("a", "b")
                .map(table -> catalog.newScan("default", table).select("v"))
                .toList());
    try (ScanPlan a = plans.get(0);
        ScanPlan b = plans.get(1)) {
      return Stream.concat(db.rowsOfCopies(a).stream(), db.rowsOfCopies(b).stream())
          .mapToLong(Long::parseLong)
          .sum();
    }
  }

  @Test
  void scansThatArePlannedTogetherLeaveNoLeaseIfOneFails() throws IOException {
    try (ScanFixture db = new ScanFixture(directory, 0)) {
      createTables(db);
    }
    ScanCatalog catalog = ScanCatalog.ofDirectory(directory);
    List<TableScan> scans =
        List.of(catalog.newScan("default", "a"), catalog.newScan("default", "b"));
    try (ScanFixture db = new ScanFixture(directory, 0)) {
      db.run("ALTER TABLE b RENAME COLUMN v TO w");
    }
    assertThatThrownBy(() -> catalog.plan(scans)).hasMessageContaining("was altered");
    assertThat(entries(directory.resolve("coppice_leases"))).isEmpty();
  }

  private static long total(ScanFixture db, ScanCatalog catalog) throws IOException {
    try (ScanSnapshot snapshot = catalog.snapshot(List.of(A, B))) {
      long total = 0;
      for (TableName table : snapshot.tables()) {
        total +=
            rows(db, snapshot.newScan(table).select("v")).stream().mapToLong(Long::parseLong).sum();
      }
      return total;
    }
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(
      strings = {
        "INSERT INTO a SELECT number, 1 FROM numbers(40000)",
        "INSERT INTO a VALUES (1, 1), (2, 1)",
        "BEGIN; INSERT INTO a SELECT number, 1 FROM numbers(40000); UPDATE b SET v = v + 1 WHERE k = 1; UPDATE b SET v = v - 1 WHERE k = 2; COMMIT"
      })
  void noStepOfACommitShowsHalfOfIt(String statements) throws IOException {
    FaultyDisk disk = new FaultyDisk(new LocalDisk(directory));
    try (ScanFixture db = new ScanFixture(EngineConfig.on(disk).withBackgroundThreads(0))) {
      createTables(db);
      db.run("CREATE MATERIALIZED VIEW opposite TO b AS SELECT k + 9 AS k, -v AS v FROM a");
      ScanCatalog catalog = ScanCatalog.ofDirectory(directory);
      List<Long> totals = new ArrayList<>();
      Runnable[] look = new Runnable[1];
      look[0] =
          () -> {
            try {
              if (!Files.exists(directory.resolve("coppice.journal"))) {
                totals.add(total(db, catalog));
              }
            } catch (IOException e) {
              throw new UncheckedIOException(e);
            }
            disk.runAt(disk.operationCount() + 1, look[0]);
          };
      disk.runAt(disk.operationCount(), look[0]);
      db.run(statements.split("; "));
      disk.heal();
      assertThat(totals).hasSizeGreaterThan(3).containsOnly(600L);
    }
  }

  @ParameterizedTest
  @Tag("extended")
  @EnumSource
  void transfersStayBalancedBesideMergesAndAlters(Source source) throws Exception {
    try (ScanFixture db = new ScanFixture(directory, 1)) {
      createTables(db);
      ScanCatalog catalog = source.of(db);
      CompletableFuture<Void> writer = CompletableFuture.runAsync(() -> transfer(db));
      do {
        assertThat(total(db, catalog)).isEqualTo(600);
        assertThat(totalOfPlans(db, catalog)).isEqualTo(600);
      } while (!writer.isDone());
      writer.get();
    }
  }

  private static void transfer(ScanFixture db) {
    try {
      for (int i = 0; i < 150; i++) {
        db.run(
            "BEGIN",
            i % 2 == 0
                ? "UPDATE a SET v = v - 1 WHERE k = 1"
                : "INSERT INTO a (k, v) VALUES (7, -1)",
            i % 3 == 0
                ? "UPDATE b SET v = v + 1 WHERE k = 1"
                : "INSERT INTO b (k, v) VALUES (7, 1)",
            "COMMIT");
        if (i % 25 == 0) {
          db.run("OPTIMIZE TABLE b FINAL", "ALTER TABLE a ADD COLUMN c" + i + " Int8");
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
