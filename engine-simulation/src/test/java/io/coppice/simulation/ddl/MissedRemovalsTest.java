package io.coppice.simulation.ddl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.backup.BackupConfig;
import io.coppice.backup.store.Destinations;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.seed.Seeds;
import io.coppice.coordination.Op;
import io.coppice.coordination.sim.SimEnsemble;
import io.coppice.engine.InsertSettings;
import io.coppice.engine.TableInsert;
import io.coppice.fixtures.Sweep;
import io.coppice.query.Session;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A plain table neither loses later rows to a missed statement, nor keeps the earlier ones. */
@Tag("simulation")
@Tag("sweep")
@Tag("extended")
class MissedRemovalsTest {
  private static final long SEED = Seeds.seed();
  private static final String PLAIN = " (k UInt8, v UInt8) ORDER BY k";
  private static final String ROWS = "SELECT k FROM t ORDER BY k";

  /** Host b misses a statement, and takes the row 2. */
  private static void miss(DdlWorld cluster, int allowsLoss, String statement) {
    cluster.sql(
        cluster.b,
        "CREATE TABLE t ON CLUSTER grid" + PLAIN,
        "CREATE TABLE u ON CLUSTER grid" + PLAIN,
        "INSERT INTO t VALUES (1, 1)");
    cluster.world.run(Duration.ofSeconds(5));
    cluster.b.ensemble().setReachable(false);
    cluster.world.run(Duration.ofMinutes(2));
    cluster.sql(
        cluster.a,
        "SET distributed_ddl_output_mode = 'throw_only_active', coppice_allow_row_loss = "
            + allowsLoss,
        statement);
    cluster.sql(cluster.b, "INSERT INTO t VALUES (2, 2)");
  }

  /** Host b misses a TRUNCATE, and the row 2 then reaches the table on another route. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "t; EXCHANGE TABLES t AND u",
        "t; RENAME TABLE t TO old, u TO t",
        "t; ALTER TABLE t REPLACE PARTITION tuple() FROM u",
        "t; ALTER TABLE u MOVE PARTITION tuple() TO TABLE t",
        "u; ALTER TABLE u DETACH PARTITION tuple(); ALTER TABLE u ATTACH PARTITION tuple()",
        "t; CREATE OR REPLACE TABLE t ORDER BY k AS SELECT * FROM u",
        "t; CREATE OR REPLACE TABLE t CLONE AS u",
        "t; BACKUP TABLE u TO Disk('cold', 'b'); RESTORE TABLE u AS t FROM Disk('cold', 'b')",
        "w; INSERT INTO u VALUES (2, 2)",
        "w; INSERT INTO w VALUES (2, 2)"
      })
  void rowsAreKeptWhateverTheirRoute(String script) {
    String[] parts = script.split("; ", 2);
    try (DdlWorld cluster = new DdlWorld(SEED)) {
      cluster
          .b
          .engine()
          .backups()
          .configure(
              BackupConfig.DEFAULT.withDestinations(
                  Destinations.NONE.withDisk("cold", new SimDisk(SEED))));
      cluster.sql(
          cluster.b,
          "CREATE TABLE t ON CLUSTER grid" + PLAIN,
          "CREATE TABLE u ON CLUSTER grid" + PLAIN,
          "INSERT INTO u VALUES (2, 2)",
          "CREATE MATERIALIZED VIEW w ON CLUSTER grid ENGINE = MergeTree ORDER BY k AS SELECT * FROM u");
      CatchUpTest.Absence.CUT_OFF.begin(cluster);
      cluster.submit(cluster.a, "TRUNCATE TABLE " + parts[0] + " ON CLUSTER grid");
      cluster.sql(cluster.b, parts[1].split("; "));
      comeBack(cluster);
      assertThat(cluster.sql(cluster.b, "SELECT k FROM " + parts[0]))
          .as(script)
          .containsExactly("2");
      cluster.sql(cluster.b, "SYSTEM ACKNOWLEDGE LOST ROWS " + parts[0]);
      cluster.drain();
    }
  }

  @Test
  void aHostThatHasNotNoticedTheEndOfItsSessionKeepsLaterRows() {
    insertAfterExpiry(DdlWorld.Variant.SOUND);
  }

  @Test
  void aHostThatTrustsItsSessionIsCaught() {
    assertThatThrownBy(() -> insertAfterExpiry(DdlWorld.Variant.NO_RENEWAL))
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining("the later rows");
  }

  private static void insertAfterExpiry(DdlWorld.Variant variant) {
    try (DdlWorld cluster = new DdlWorld(SEED, variant, config -> config)) {
      cluster.sql(cluster.b, "CREATE TABLE t ON CLUSTER grid" + PLAIN);
      CatchUpTest.Absence.FROZEN.begin(cluster);
      cluster.sql(
          cluster.a,
          "SET distributed_ddl_output_mode = 'throw_only_active'",
          "TRUNCATE TABLE t ON CLUSTER grid");
      cluster.sql(cluster.b, "INSERT INTO t VALUES (2, 2)");
      comeBack(cluster);
      assertThat(cluster.sql(cluster.b, ROWS)).as("the later rows").containsExactly("2");
    }
  }

  private static void comeBack(DdlWorld cluster) {
    cluster.b.crash();
    cluster.b.ensemble().setReachable(true);
    cluster.restart(cluster.b);
    cluster.world.run(Duration.ofMinutes(2));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "TRUNCATE TABLE t ON CLUSTER grid",
        "DROP TABLE t ON CLUSTER grid",
        "CREATE OR REPLACE TABLE t ON CLUSTER grid" + PLAIN,
        "EXCHANGE TABLES t AND u ON CLUSTER grid",
        "DELETE FROM t ON CLUSTER grid WHERE 1",
        "ALTER TABLE t ON CLUSTER grid DROP PARTITION ALL",
        "ALTER TABLE t ON CLUSTER grid UPDATE v = 0 WHERE 1"
      })
  void aMissedStatementWaitsForTheOperator(String statement) {
    try (DdlWorld cluster = new DdlWorld(SEED)) {
      miss(cluster, 0, statement);
      comeBack(cluster);
      assertThat(cluster.sql(cluster.b, ROWS)).containsExactly("1", "2");
      String release = "SYSTEM ACKNOWLEDGE LOST ROWS default.t";
      assertThat(
              cluster.sql(
                  cluster.b,
                  "SELECT fields['problem'] FROM system.coppice_status WHERE fields['kind'] = 'missed_statements'"))
          .singleElement()
          .asString()
          .contains(release);
      cluster.sql(cluster.b, release);
      cluster.drain();
      assertThat(cluster.failures()).isEmpty();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theSettingOrThePlantedLossOfTheNoteLetsItDelete(boolean planted) throws IOException {
    try (DdlWorld cluster = new DdlWorld(SEED)) {
      miss(cluster, planted ? 0 : 1, "TRUNCATE TABLE t ON CLUSTER grid");
      if (planted) {
        cluster.b.disk().delete("ddl_offline_inserts.txt");
        cluster.b.disk().syncDirectory("");
      }
      comeBack(cluster);
      assertThat(cluster.sql(cluster.b, ROWS)).isEmpty();
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "TRUNCATE TABLE u ON CLUSTER grid",
        "ALTER TABLE t ON CLUSTER grid ADD COLUMN w UInt8"
      })
  void otherStatementsAndLaterOnesRun(String statement) {
    try (DdlWorld cluster = new DdlWorld(SEED)) {
      miss(cluster, 0, statement);
      comeBack(cluster);
      cluster.b.stop();
      cluster.submit(cluster.a, "TRUNCATE TABLE t ON CLUSTER grid");
      cluster.drain();
      assertThat(cluster.sql(cluster.b, ROWS)).isEmpty();
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "TRUNCATE TABLE t",
        "DELETE FROM t WHERE k = 1",
        "ALTER TABLE t UPDATE v = 0 WHERE 1",
        "ALTER TABLE t DROP COLUMN v; ALTER TABLE t ADD COLUMN v UInt8",
        "ALTER TABLE t MODIFY TTL toDate(k); ALTER TABLE t REMOVE TTL",
        "ALTER TABLE t MODIFY COLUMN v Bool; ALTER TABLE t MODIFY COLUMN v UInt8",
        "ALTER TABLE t MODIFY COLUMN v UInt8 MATERIALIZED 7; ALTER TABLE t MATERIALIZE COLUMN v; ALTER TABLE t MODIFY COLUMN v REMOVE MATERIALIZED"
      })
  void aRecoverySetsATableAsideThatHasSkippedAChange(String script) {
    skipChange(DdlWorld.Variant.SOUND, script);
  }

  @Test
  void aChangeWithoutARecordIsCaught() {
    assertThatThrownBy(() -> skipChange(DdlWorld.Variant.NO_ROW_CHANGES, "TRUNCATE TABLE t"))
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining("the stale rows");
  }

  private static void skipChange(DdlWorld.Variant variant, String script) {
    try (DatabaseWorld db = new DatabaseWorld(SEED, variant, "logs_to_keep = 2")) {
      db.sql(
          db.b,
          "CREATE TABLE t" + PLAIN,
          "CREATE TABLE u" + PLAIN,
          "TRUNCATE TABLE u",
          "INSERT INTO t VALUES (1, 1)",
          "INSERT INTO u VALUES (1, 1)");
      db.takeAway(db.b);
      db.sql(db.a, script.split("; "));
      db.fillLog(db.a);
      db.assertSame("after the recovery");
      assertThat(db.sql(db.b, ROWS)).as("the stale rows").isEmpty();
      assertThat(db.setAside(db.b)).containsExactly("r_broken_tables.t 1");
      db.sql(db.a, "DROP TABLE t", "CREATE OR REPLACE TABLE u" + PLAIN);
      assertThat(db.world.keeper().children(DatabaseWorld.ROOT + "/coppice_v1_trimmed")).isEmpty();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aReplicaThatJoinsAgainKeepsTheTablesWhoseChangesItHasRun(boolean planted)
      throws IOException {
    try (DatabaseWorld db = new DatabaseWorld(SEED, "")) {
      db.sql(
          db.b,
          "CREATE TABLE t" + PLAIN,
          "CREATE TABLE u" + PLAIN,
          "TRUNCATE TABLE t",
          "INSERT INTO t VALUES (1, 1)",
          "INSERT INTO u VALUES (1, 1)");
      if (planted) {
        for (Disk.Entry one : db.b.disk().list("replicated_databases")) {
          db.b.disk().deleteRecursively("replicated_databases/" + one.name() + "/row_changes.txt");
          db.b.disk().syncDirectory("replicated_databases/" + one.name());
        }
      }
      db.takeAway(db.b);
      db.sql(db.a, "SYSTEM DROP DATABASE REPLICA '1|b' FROM DATABASE r", "TRUNCATE TABLE u");
      db.cluster.restart(db.b);
      db.sql(db.b, "SYSTEM RESTORE DATABASE REPLICA r");
      db.assertSame("after the restore");
      assertThat(db.sql(db.b, ROWS)).hasSize(planted ? 0 : 1);
      assertThat(db.setAside(db.b)).contains("r_broken_tables.u 1").hasSize(planted ? 2 : 1);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"MergeTree ORDER BY k", "Memory"})
  void theSuccessorOfAStaleTableKeepsItsViewsAndPolicies(String engine) {
    try (DatabaseWorld db = new DatabaseWorld(SEED, "logs_to_keep = 2")) {
      db.sql(
          db.b,
          "CREATE TABLE t (k UInt8, v UInt8) ENGINE = " + engine,
          "CREATE TABLE default.src" + PLAIN,
          "CREATE MATERIALIZED VIEW default.feeding TO r.t AS SELECT * FROM default.src",
          "CREATE MATERIALIZED VIEW default.fed ENGINE = MergeTree ORDER BY k AS SELECT * FROM r.t",
          "CREATE MATERIALIZED VIEW w ENGINE = " + engine + " AS SELECT * FROM t",
          "CREATE VIEW default.shown AS SELECT * FROM r.t",
          "CREATE ROW POLICY p ON r.t USING k < 9 TO ALL",
          "INSERT INTO default.src VALUES (1, 1)");
      CatchUpTest.Absence.CUT_OFF.begin(db.cluster);
      db.sql(
          db.a,
          "TRUNCATE TABLE t",
          "TRUNCATE TABLE w",
          "CREATE TABLE slow (k UInt8) ENGINE = ReplicatedMergeTree ORDER BY k");
      db.fillLog(db.a);
      AtomicBoolean halfway = new AtomicBoolean();
      db.b
          .ensemble()
          .beforeNext(
              SimEnsemble.touching("/clickhouse/tables/"),
              () -> {
                halfway.set(true);
                db.world.time().pause(Duration.ofSeconds(8));
              });
      db.b.ensemble().setReachable(true);
      assertThat(db.world.runUntil(Duration.ofMinutes(5), halfway::get)).isTrue();
      db.sql(db.b, "INSERT INTO default.src VALUES (2, 2)");
      db.assertSame("after the recovery");
      db.sql(db.b, "INSERT INTO t VALUES (3, 3)");
      assertThat(
              Stream.of("t", "w", "default.shown", "default.fed")
                  .map(
                      table ->
                          String.join(",", db.sql(db.b, "SELECT k FROM " + table + " ORDER BY k"))))
          .containsExactly("2,3", "2,3", "2,3", "1,2,3");
      assertThat(db.sql(db.b, "SELECT database FROM system.row_policies"))
          .containsExactlyInAnyOrder("r", "r_broken_tables");
    }
  }

  @Test
  void aPowerCutDuringTheRecoveryLeavesTheStaleRowsAside() {
    int stride = Sweep.size(17, 1);
    for (int point = Math.floorMod(SEED, stride); ; point += stride) {
      try (DatabaseWorld db = new DatabaseWorld(SEED, "logs_to_keep = 2")) {
        db.sql(
            db.b,
            "CREATE TABLE t" + PLAIN,
            "CREATE VIEW default.shown AS SELECT * FROM r.t",
            "INSERT INTO t VALUES (1, 1)");
        CatchUpTest.Absence.CUT_OFF.begin(db.cluster);
        db.sql(db.a, "TRUNCATE TABLE t");
        db.fillLog(db.a);
        SimDisk disk = db.b.disk();
        disk.crashAt(disk.operations() + point);
        db.b.ensemble().setReachable(true);
        db.world.runUntil(
            Duration.ofMinutes(5),
            () -> disk.crashed() || db.b.engine().ddl().gate().lags().isEmpty());
        if (!disk.crashed()) {
          assertThat(point).isGreaterThan(stride);
          return;
        }
        db.assertSame("point " + point);
        assertThat(db.sql(db.b, "SELECT k FROM default.shown")).as("point %d", point).isEmpty();
        assertThat(db.setAside(db.b)).as("point %d", point).containsExactly("r_broken_tables.t 1");
      }
    }
  }

  @Test
  void aDirectoryThatIsOlderThanItsPointerHasSkippedTheChangesBetween() {
    try (DatabaseWorld db = new DatabaseWorld(SEED, "")) {
      db.sql(
          db.b,
          "CREATE TABLE t" + PLAIN,
          "CREATE TABLE u" + PLAIN,
          "TRUNCATE TABLE u",
          "INSERT INTO t VALUES (1, 1)",
          "INSERT INTO u VALUES (1, 1)");
      db.takeAway(db.b);
      db.sql(db.a, "TRUNCATE TABLE t");
      // As if b had run it, and then got a snapshot of its volume back.
      String last = db.world.keeper().get(DatabaseWorld.ROOT + "/max_log_ptr").orElseThrow().text();
      db.world.keeper().apply(Op.set(DatabaseWorld.ROOT + "/replicas/1|b/log_ptr", last));
      db.assertSame("after the recovery");
      assertThat(db.setAside(db.b)).containsExactly("r_broken_tables.t 1");
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "SET coppice_allow_value_loss = 1, coppice_allow_row_loss = 1; %s",
        "SET coppice_allow_value_loss = 1, distributed_ddl_entry_format_version = 1; %s",
        "%s SETTINGS coppice_allow_value_loss = 1"
      })
  void aPermissionReachesEachHostInAFormThatClickHouseIgnores(String form) {
    try (DatabaseWorld db = new DatabaseWorld(SEED, "")) {
      for (String table : List.of("default.t ON CLUSTER grid", "r.t")) {
        String name = table.split(" ", -1)[0];
        db.sql(db.b, "CREATE TABLE " + table + PLAIN, "INSERT INTO " + name + " VALUES (1, 255)");
        db.sql(db.a, form.formatted("ALTER TABLE " + table + " MODIFY COLUMN v Int8").split("; "));
        assertThat(db.sql(db.b, "SELECT v FROM " + name)).containsExactly("-1");
      }
      assertThat(
              db.world.keeper().paths().stream()
                  .filter(path -> path.matches(".*/query-[0-9]+"))
                  .map(
                      path ->
                          db.world
                              .keeper()
                              .get(path)
                              .orElseThrow()
                              .text()
                              .replaceAll("/\\*.*\\*/", "")))
          .isNotEmpty()
          .noneMatch(entry -> entry.contains("coppice_"));
    }
  }

  @Test
  void anInsertThatOutlastsTheSessionKeepsItsRows() {
    try (DdlWorld cluster = new DdlWorld(SEED)) {
      cluster.sql(
          cluster.b,
          "CREATE TABLE t ON CLUSTER grid" + PLAIN,
          "CREATE TABLE u" + PLAIN,
          "INSERT INTO u VALUES (2, 2)");
      cluster.b.call(
          Duration.ofHours(1),
          engine -> {
            try (TableInsert insert = engine.table("t").insert(InsertSettings.DEFAULT);
                var rows = new Session(engine).execute("SELECT * FROM u")) {
              CatchUpTest.Absence.CUT_OFF.begin(cluster);
              cluster.submit(cluster.a, "TRUNCATE TABLE t ON CLUSTER grid");
              while (rows.next()) {
                insert.add(rows.batch());
              }
              return insert.finish();
            }
          });
      comeBack(cluster);
      assertThat(cluster.sql(cluster.b, ROWS)).containsExactly("2");
    }
  }
}
