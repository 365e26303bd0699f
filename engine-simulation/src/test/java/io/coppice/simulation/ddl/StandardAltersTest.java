package io.coppice.simulation.ddl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.disk.AtomicFile;
import io.coppice.coordination.sim.SimEnsemble;
import io.coppice.distributed.cluster.DdlConfig;
import io.coppice.engine.table.StableColumns;
import io.coppice.query.ClusterDdl;
import io.coppice.query.Session;
import java.io.ByteArrayInputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Regression: a change with {@code standard_sql} was checked only against its initiator's table.
 */
class StandardAltersTest {
  private static final String ON = "SET standard_sql = 1, mutations_sync = 2, alter_sync = 2";
  private static final String FORCED = " SETTINGS coppice_allow_value_loss = 1";
  private static final String ATTACH = "ALTER TABLE t ATTACH PARTITION tuple()";
  private static final String DATABASE =
      "CREATE DATABASE d ON CLUSTER grid ENGINE = Replicated('/db', '{shard}', '{replica}')";
  private static final List<String> ENGINES = List.of("MergeTree", DdlWorld.REPLICATED);

  private static String create(String columns) {
    return "CREATE TABLE t ON CLUSTER grid (%s) ENGINE = %s ORDER BY k"
        .formatted(columns, DdlWorld.REPLICATED);
  }

  private static void assertFails(DdlWorld grid, String statement, String message) {
    assertThatThrownBy(() -> grid.sql(grid.a, ON, statement), "%s", statement)
        .hasMessageContaining(message);
  }

  @Test
  @Tag("extended")
  void eachHostChecksItsOwnDefinitionAndRows() {
    for (String engine : ENGINES) {
      try (DdlWorld grid = new DdlWorld(1)) {
        String alter = "ALTER TABLE t ON CLUSTER grid ";
        grid.sql(
            grid.a,
            ON,
            "CREATE TABLE t ON CLUSTER grid (k INT, v INT, n INT, s VARCHAR(3)) ENGINE = "
                + engine
                + " ORDER BY k");
        grid.sql(
            grid.c,
            "ALTER TABLE t MODIFY COLUMN v Nullable(Decimal(14, 2)), ADD CONSTRAINT c CHECK n > 0",
            "INSERT INTO t VALUES (1000, 1.25, 1, 'a')");
        assertFails(grid, alter + "UPDATE v = v * 2 WHERE true", "the statement was checked");
        assertFails(
            grid, "UPDATE t ON CLUSTER grid SET n = -1 WHERE true", "the statement was checked");
        assertFails(
            grid, "DELETE FROM t ON CLUSTER grid WHERE v + 1 = 2", "the statement was checked");
        assertFails(grid, alter + "CLEAR COLUMN n", "the statement was checked");
        String view = "CREATE OR REPLACE VIEW w ON CLUSTER grid AS SELECT ";
        assertFails(grid, view + "v * 2 AS x FROM t", "the statement was checked");
        assertFails(
            grid,
            "CREATE TABLE u ON CLUSTER grid AS SELECT v * 2 AS x FROM t",
            "the statement was checked");
        assertFails(
            grid, alter + "DELETE WHERE n IN (SELECT v * 1 FROM t)", "the statement was checked");
        grid.sql(
            grid.a,
            ON,
            view + "k * 2 AS x FROM t",
            "SET coppice_allow_value_loss = 1",
            view + "v * 2 AS x FROM t");
        assertFails(grid, alter + "ADD COLUMN r BIGINT DEFAULT rand()", "not constant");
        assertFails(grid, alter + "ADD COLUMN m VARCHAR(2) MATERIALIZED k", "length_of_m");
        assertFails(grid, alter + "ADD COLUMN l VARCHAR(2) DEFAULT 'abc'", "length_of_l");
        grid.sql(
            grid.a,
            ON,
            alter + "ALTER COLUMN s SET DATA TYPE VARCHAR(4), DELETE WHERE s = 'x'",
            alter + "UPDATE s = s || 'bcd' WHERE true",
            alter + "ADD COLUMN z VARCHAR(3) DEFAULT 'old'");
        assertFails(grid, alter + "ALTER COLUMN z SET DEFAULT 'new'", "its new default");
        grid.sql(grid.c, "OPTIMIZE TABLE t FINAL");
        grid.sql(grid.a, ON, alter + "ALTER COLUMN z SET DEFAULT 'new'");
        assertThat(grid.sql(grid.c, "SELECT 1 FROM t WHERE concat(v, n, s, z) = '1.251abcdold'"))
            .hasSize(1);
      }
    }
  }

  @Test
  void aReplicaChecksThePartsThatItHasNotFetched() {
    try (DdlWorld grid = new DdlWorld(1)) {
      grid.sql(
          grid.a,
          ON,
          "CREATE TABLE t ON CLUSTER grid (k INT) ENGINE = " + DdlWorld.REPLICATED + " ORDER BY k",
          "SYSTEM STOP FETCHES t");
      grid.sql(grid.b, "INSERT INTO t VALUES (1)");
      assertFails(grid, "ALTER TABLE t ADD COLUMN r BIGINT DEFAULT rand()", "this replica lacks");
      grid.sql(grid.a, ON, "ALTER TABLE t ADD COLUMN s VARCHAR(3) DEFAULT 'a'");
      grid.sql(grid.a, ON, "ALTER TABLE t ADD COLUMN m INT MATERIALIZED 1 / (k - 1)");
      assertThatThrownBy(() -> grid.sql(grid.b, "SELECT m FROM t")).hasMessageContaining("zero");
      grid.sql(grid.a, "SYSTEM START FETCHES t", "ALTER TABLE t DROP COLUMN m");
      assertFails(grid, "ALTER TABLE t ADD COLUMN m INT MATERIALIZED 1 / (k - 1)", "zero");
    }
  }

  @Test
  void aRunningInsertCannotMissANewColumnOfItsReplica() {
    for (String engine : ENGINES) {
      assertInsertFails(engine, ON, "ALTER TABLE t ADD COLUMN r BIGINT DEFAULT rand()");
      assertInsertFails(
          engine,
          ON,
          "ALTER TABLE t ADD COLUMN q BIGINT DEFAULT rand()",
          "ALTER TABLE t RENAME COLUMN q TO r");
      assertInsertFails(
          engine,
          "ALTER TABLE t ADD COLUMN r BIGINT DEFAULT 5",
          ON,
          "ALTER TABLE t ALTER COLUMN r SET DEFAULT rand()");
    }
  }

  private static void assertInsertFails(String tableEngine, String... meanwhile) {
    Iterator<String> statements = List.of(meanwhile).iterator();
    try (DdlWorld grid = new DdlWorld(1)) {
      grid.sql(grid.a, ON, "CREATE TABLE t (k INT) ENGINE = " + tableEngine + " ORDER BY k");
      assertThatThrownBy(
              () ->
                  grid.a.call(
                      Duration.ofMinutes(5),
                      engine -> {
                        Session other = new Session(engine);
                        InputStream rows =
                            new FilterInputStream(
                                new ByteArrayInputStream("1\n".getBytes(StandardCharsets.UTF_8))) {
                              @Override
                              public int read(byte[] to, int from, int length) throws IOException {
                                while (statements.hasNext()) {
                                  other.update(statements.next());
                                }
                                return super.read(to, from, length);
                              }
                            };
                        new Session(engine).execute("INSERT INTO t (k) FORMAT TSV", rows).close();
                        return engine;
                      }))
          .hasMessageContaining("not constant");
      assertThat(grid.sql(grid.a, "INSERT INTO t (k) VALUES (2)", "SELECT k FROM t WHERE r >= 0"))
          .containsExactly("2");
    }
  }

  /** Regression: the shard refused the committed ALTER, and its recovery set the table aside. */
  @Test
  @Tag("extended")
  void aShardFollowsAnAlterThatItWouldHaveRefused() {
    for (String engine : List.of("MergeTree", "ReplicatedMergeTree")) {
      try (DdlWorld grid = new DdlWorld(1)) {
        grid.sql(
            grid.a,
            ON,
            DATABASE,
            "CREATE TABLE d.t (k INT CHECK (k > 0), s VARCHAR(1))",
            "CREATE TABLE d.u (k INT) ENGINE = " + engine + " ORDER BY k");
        grid.sql(grid.c, "INSERT INTO d.t VALUES (1, 'a')", "INSERT INTO d.u VALUES (1)");
        grid.sql(
            grid.a,
            "SET standard_sql = 1, distributed_ddl_task_timeout = 0",
            "ALTER TABLE d.u ADD COLUMN m INT MATERIALIZED 1 / (k - 1)",
            "ALTER TABLE d.t UPDATE k = k - 1 WHERE true",
            "ALTER TABLE d.t ALTER COLUMN s SET DATA TYPE VARCHAR(2)");
        grid.world.runUntil(Duration.ofMinutes(10), () -> false);
        assertThat(grid.sql(grid.c, "SELECT 't' FROM d.t UNION ALL SELECT 'u' FROM d.u"))
            .containsExactlyInAnyOrder("t", "u");
        grid.sql(grid.c, "INSERT INTO d.t VALUES (3, 'ab')");
        assertThatThrownBy(() -> grid.sql(grid.c, "SELECT m FROM d.u"))
            .hasMessageContaining("zero");
      }
    }
  }

  @Test
  void noInsertOrDetachedPartOfAnotherReplicaTakesANewDefault() {
    try (DdlWorld grid = new DdlWorld(1)) {
      grid.sql(
          grid.a,
          ON,
          "CREATE TABLE t ON CLUSTER grid (k INT, v BIGINT) ENGINE = "
              + DdlWorld.REPLICATED
              + " ORDER BY k");
      String add = "ALTER TABLE t ADD COLUMN r BIGINT DEFAULT rand()";
      assertFails(grid, add, "another replica");
      grid.sql(
          grid.a,
          ON,
          "ALTER TABLE t ALTER COLUMN v SET DEFAULT rand()",
          add + FORCED,
          "INSERT INTO t (k) VALUES (1)");
      grid.sql(grid.b, "SYSTEM SYNC REPLICA t");
      grid.sql(
          grid.a,
          ON,
          "ALTER TABLE t ADD COLUMN z BIGINT NOT NULL DEFAULT 5",
          "ALTER TABLE t DETACH PARTITION tuple()",
          "ALTER TABLE t DROP DETACHED PARTITION tuple() SETTINGS allow_drop_detached = 1",
          "ALTER TABLE t ALTER COLUMN z SET DEFAULT 6");
      assertFails(grid, "ALTER TABLE t ALTER COLUMN z SET DEFAULT rand()", "another replica");
      assertFails(grid, "ALTER TABLE t ALTER COLUMN z DROP DEFAULT", "another replica");
      String attach = "ALTER TABLE t ATTACH PARTITION tuple()";
      assertThatThrownBy(() -> grid.sql(grid.b, ON, attach))
          .hasMessageContaining("may have changed");
      assertThat(grid.sql(grid.b, ON, attach + FORCED, "SELECT z FROM t")).containsExactly("6");
    }
  }

  @Test
  void columnsThatNoAlterHasChangedNeedNoForce() {
    try (DdlWorld grid = new DdlWorld(1)) {
      String alter = "ALTER TABLE t ON CLUSTER grid ";
      grid.sql(
          grid.a,
          ON,
          "CREATE TABLE t ON CLUSTER grid (k INT, u BIGINT NOT NULL DEFAULT 2, x BIGINT) ENGINE = "
              + DdlWorld.REPLICATED
              + " ORDER BY k",
          "INSERT INTO t (k) VALUES (1)",
          alter + "ADD COLUMN y INT DEFAULT 5, ADD COLUMN n INT",
          alter + "RENAME COLUMN u TO v, RENAME COLUMN y TO z, DROP COLUMN x",
          alter + "ADD COLUMN x BIGINT DEFAULT 3");
      grid.restart(grid.b);
      grid.sql(
          grid.b,
          ON,
          alter + "ALTER COLUMN v DROP DEFAULT",
          alter + "ALTER COLUMN v SET DEFAULT rand()",
          "ALTER TABLE t DETACH PARTITION tuple()",
          "ALTER TABLE t ATTACH PARTITION tuple()",
          "OPTIMIZE TABLE t FINAL");
      assertThat(grid.sql(grid.a, "SYSTEM SYNC REPLICA t", "SELECT v, z, x FROM t WHERE n IS NULL"))
          .containsExactly("2\t5\t3");
      assertFails(grid, "ALTER TABLE t ALTER COLUMN x SET DEFAULT rand()", "another replica");
    }
  }

  @Test
  void noDefaultChangesBetweenTheCheckAndTheCommitOfAnAttach() {
    try (DdlWorld grid = new DdlWorld(1)) {
      grid.sql(
          grid.a,
          ON,
          "CREATE TABLE t ON CLUSTER grid (k INT) ENGINE = " + DdlWorld.REPLICATED + " ORDER BY k",
          "INSERT INTO t VALUES (1)");
      grid.sql(grid.b, "SYSTEM SYNC REPLICA t");
      grid.sql(
          grid.a,
          ON,
          "ALTER TABLE t ADD COLUMN z INT DEFAULT 5",
          "ALTER TABLE t DETACH PARTITION tuple()",
          "ALTER TABLE t DROP DETACHED PARTITION tuple() SETTINGS allow_drop_detached = 1");
      grid.b
          .ensemble()
          .beforeNext(
              SimEnsemble.touching("/parts/"),
              () ->
                  grid.sql(
                      grid.a,
                      "SET standard_sql = 1",
                      "ALTER TABLE t ALTER COLUMN z SET DEFAULT 6"));
      assertThatThrownBy(() -> grid.sql(grid.b, ON, "ALTER TABLE t ATTACH PARTITION tuple()"))
          .hasMessageContaining("the table was altered while a part");
      assertThat(grid.sql(grid.b, "SELECT z FROM t")).isEmpty();
    }
  }

  @Test
  void aReplicaProvesNothingAboutAltersThatItHasNotSeen() {
    try (DdlWorld grid = new DdlWorld(1)) {
      String create = "CREATE TABLE t (k INT%s) ENGINE = " + DdlWorld.REPLICATED + " ORDER BY k";
      grid.sql(grid.b, ON, create.formatted(""), "ALTER TABLE t ADD COLUMN v BIGINT");
      grid.sql(grid.a, ON, create.formatted(", v BIGINT"), "INSERT INTO t VALUES (1, 1)");
      assertFails(grid, "ALTER TABLE t ALTER COLUMN v SET DEFAULT rand()", "another replica");
      grid.sql(grid.a, ON, "ALTER TABLE t DETACH PARTITION tuple()");
      grid.a.stop();
      grid.sql(
          grid.b,
          "ALTER TABLE t ADD COLUMN z Int32 DEFAULT 5",
          "ALTER TABLE t MODIFY COLUMN z DEFAULT 6");
      grid.restart(grid.a);
      grid.sql(grid.a, "SYSTEM SYNC REPLICA t");
      assertFails(grid, "ALTER TABLE t ATTACH PARTITION tuple()", "may have changed");
    }
  }

  @Test
  void thePastOfATableProvesNothingAboutAFetchedPart() {
    try (DdlWorld grid = new DdlWorld(1)) {
      String add = "ALTER TABLE t ADD COLUMN z INT DEFAULT ";
      grid.sql(grid.c, ON, create("k INT"), "INSERT INTO t VALUES (1)", add + 5);
      String fetch = "ALTER TABLE t FETCH PARTITION tuple() FROM '/t/2'";
      grid.sql(grid.a, ON, add + 6);
      grid.sql(grid.a, ON, fetch);
      assertThat(grid.sql(grid.a, ON, ATTACH, "SELECT z FROM t")).containsExactly("5");
      grid.sql(grid.a, ON, "TRUNCATE TABLE t");
      grid.sql(grid.a, ON, fetch + " SETTINGS coppice_allow_row_loss = 1");
      grid.restart(grid.a);
      assertFails(grid, ATTACH, "may have changed");
      assertThat(grid.sql(grid.a, ON, ATTACH + FORCED, "SELECT z FROM t")).containsExactly("6");
    }
  }

  /** In the formats of 18.16, only a new sorting key raises the version of the schema. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void altersWithoutAVersionProveNothing(boolean earlierRelease) {
    try (DdlWorld grid = new DdlWorld(1)) {
      grid.sql(
          grid.a,
          create("k Int32")
              + " SETTINGS replicated_format_version = 4, index_granularity_bytes = 0",
          "INSERT INTO t VALUES (1)");
      grid.sql(grid.b, "SYSTEM SYNC REPLICA t");
      grid.a.stop();
      grid.sql(
          grid.b,
          "ALTER TABLE t ADD COLUMN z Int32 DEFAULT 5",
          "ALTER TABLE t DETACH PARTITION tuple()",
          "ALTER TABLE t MODIFY COLUMN z DEFAULT 6");
      if (!earlierRelease) {
        grid.sql(grid.b, "ALTER TABLE t ADD COLUMN n Int32, MODIFY ORDER BY (k, n)");
      }
      grid.restart(grid.a);
      grid.sql(grid.a, "SYSTEM SYNC REPLICA t");
      if (earlierRelease) {
        grid.a.call(
            Duration.ofMinutes(5),
            engine -> {
              engine.table("t").directory().deleteRecursively(StableColumns.FILE);
              return engine;
            });
      }
      assertFails(grid, ATTACH, "column z, and another replica");
    }
  }

  @Test
  void noDefaultChangesBeforeAClearHasFinished() {
    try (DdlWorld grid = new DdlWorld(1)) {
      grid.sql(grid.b, ON, create("k INT, v BIGINT DEFAULT 5, w INT"), "SYSTEM STOP MERGES t");
      grid.sql(
          grid.a,
          "INSERT INTO t VALUES (1, 7, 8)",
          "SYSTEM STOP MERGES t",
          "ALTER TABLE t CLEAR COLUMN v SETTINGS alter_sync = 0");
      assertFails(grid, "ALTER TABLE t ALTER COLUMN v SET DEFAULT rand()", "CLEAR COLUMN");
      assertFails(grid, "ALTER TABLE t ALTER COLUMN v SET DEFAULT 6", "CLEAR COLUMN");
      grid.sql(grid.a, ON, "ALTER TABLE t ALTER COLUMN w SET DEFAULT 6");
      grid.sql(grid.a, "SYSTEM START MERGES t");
      grid.world.runUntil(Duration.ofMinutes(1), () -> false);
      assertThat(grid.sql(grid.a, "SELECT v FROM t")).containsExactly("5");
    }
  }

  @Test
  void aNestedColumnThatWasDroppedDoesNotDateFromCreate() {
    try (DdlWorld grid = new DdlWorld(1)) {
      grid.sql(
          grid.a,
          create("k Int32, n Nested(x UInt32), v Int32"),
          "ALTER TABLE t DROP COLUMN n, ADD COLUMN n.x Array(UInt32)");
      assertFails(
          grid, "ALTER TABLE t ALTER COLUMN \"n.x\" SET DEFAULT [rand()]", "another replica");
    }
  }

  @Test
  void aDamagedRecordOfColumnsStopsNoAlter() {
    try (DdlWorld grid = new DdlWorld(1)) {
      grid.sql(grid.a, create("k Int32"), "INSERT INTO t VALUES (1)");
      grid.a.call(
          Duration.ofMinutes(5),
          engine -> {
            AtomicFile.write(
                engine.table("t").directory(),
                StableColumns.FILE,
                "format version: 1\n0\n%\n\n".getBytes(StandardCharsets.UTF_8));
            return engine;
          });
      assertThat(grid.sql(grid.a, "ALTER TABLE t ADD COLUMN z Int32 DEFAULT 5", "SELECT z FROM t"))
          .containsExactly("5");
    }
  }

  @Test
  void aPartOfAnotherShardMayLackAColumnOfATableThatWasNeverAltered() {
    try (DdlWorld grid = new DdlWorld(1)) {
      grid.sql(grid.a, DATABASE);
      grid.sql(
          grid.c,
          "CREATE TABLE old ORDER BY k AS SELECT 1 AS k",
          "ALTER TABLE old ADD COLUMN z Int32 DEFAULT 5",
          "CREATE TABLE d.t AS old",
          "ALTER TABLE d.t ATTACH PARTITION tuple() FROM old");
      String change = "ALTER TABLE d.t ALTER COLUMN z SET DEFAULT 6";
      assertFails(grid, change, "only other servers");
      grid.sql(grid.a, ON, change + FORCED);
      assertThat(grid.sql(grid.c, "SELECT z FROM d.t")).containsExactly("6");
    }
  }

  @Test
  void theProfileOfAHostDoesNotTurnTheModeOn() {
    try (DdlWorld grid = new DdlWorld(1)) {
      grid.c.call(
          Duration.ofMinutes(5),
          engine -> {
            Session profile = new Session(engine);
            profile.update(ON);
            ClusterDdl.stop(engine);
            ClusterDdl.start(
                engine,
                DdlConfig.of("c", 9000)
                    .withScheduler(engine.config().distribution().scheduler().orElseThrow()),
                profile);
            return engine;
          });
      grid.sql(
          grid.a,
          "SET standard_sql = 0",
          "CREATE TABLE t ON CLUSTER grid ENGINE = MergeTree ORDER BY k AS SELECT 1 AS k",
          "ALTER TABLE t ON CLUSTER grid ADD CONSTRAINT c CHECK k > 1");
      assertThatThrownBy(() -> grid.sql(grid.c, "INSERT INTO t VALUES (1)"))
          .hasMessageContaining("violated");
    }
  }

  @Test
  void aDefaultThatNoRowCanTakeNeedsNoCheck() {
    try (DdlWorld grid = new DdlWorld(1)) {
      grid.sql(
          grid.a,
          ON,
          DATABASE,
          "CREATE TABLE d.t (k BIGINT NOT NULL, p INT NOT NULL, z INT DEFAULT 5) ENGINE = ReplicatedMergeTree PARTITION BY p % 2 ORDER BY k");
      grid.sql(
          grid.c,
          "INSERT INTO d.t (k, p) VALUES (1, 1)",
          "ALTER TABLE d.t ADD COLUMN s Int32, MODIFY ORDER BY (k, s)");
      grid.sql(
          grid.a,
          ON,
          "ALTER TABLE d.t ALTER COLUMN z SET DEFAULT 5",
          "ALTER TABLE d.t ALTER COLUMN p SET DEFAULT 2",
          "ALTER TABLE d.t ALTER COLUMN k SET DEFAULT rand()");
      assertFails(grid, "ALTER TABLE d.t ALTER COLUMN s SET DEFAULT 6", "only other servers");
      assertThat(grid.sql(grid.c, "SELECT * FROM d.t")).containsExactly("1\t1\t5\t0");
    }
  }

  @Test
  void aTableMayHaveMoreShardsThanItsDatabase() {
    try (DdlWorld grid = new DdlWorld(1)) {
      grid.sql(
          grid.a,
          ON,
          DATABASE.replace("{shard}", "one"),
          "SET database_replicated_allow_replicated_engine_arguments = 1",
          "CREATE TABLE d.t (k INT, z INT) ENGINE = " + DdlWorld.REPLICATED + " ORDER BY k");
      String change = "ALTER TABLE d.t ALTER COLUMN z SET DEFAULT 6";
      assertFails(grid, change, "only other servers");
      grid.sql(grid.c, "DROP DATABASE d SYNC");
      assertThat(
              grid.sql(grid.a, ON, change, "INSERT INTO d.t (k) VALUES (1)", "SELECT z FROM d.t"))
          .containsExactly("6");
    }
  }

  @Test
  @Tag("extended")
  void aDatabaseCommitsNothingThatAnotherShardWouldHaveToRefuse() {
    try (DdlWorld grid = new DdlWorld(1)) {
      grid.sql(
          grid.a,
          ON,
          DATABASE,
          "CREATE TABLE d.n (z INT) ENGINE = Null",
          "ALTER TABLE d.n ALTER COLUMN z SET DEFAULT 6");
      for (String engine : List.of("MergeTree", "ReplicatedMergeTree")) {
        String table = "d.t" + engine;
        String alter = "ALTER TABLE " + table;
        grid.sql(
            grid.a,
            ON,
            "CREATE TABLE "
                + table
                + " (k INT, v INT CHECK (v > 0)) ENGINE = "
                + engine
                + " ORDER BY k");
        grid.sql(grid.c, "INSERT INTO " + table + " VALUES (1, 1)");
        grid.sql(
            grid.a,
            ON,
            alter + " UPDATE v = v + 1 WHERE true",
            alter + " ADD COLUMN z INT DEFAULT 5, ADD COLUMN m INT MATERIALIZED k");
        assertFails(grid, alter + " ALTER COLUMN z SET DEFAULT 6", "only other servers");
        assertFails(grid, alter + " ALTER COLUMN z DROP DEFAULT", "only other servers");
        assertFails(grid, alter + " MODIFY COLUMN m INT MATERIALIZED 6", "only other servers");
        assertFails(grid, alter + " ADD COLUMN r BIGINT DEFAULT rand()", "only other servers");
        assertThat(grid.sql(grid.c, "SELECT v, z FROM " + table)).containsExactly("2\t5");
        grid.sql(
            grid.a,
            ON,
            alter + " ALTER COLUMN z SET DEFAULT 6 SETTINGS coppice_allow_value_loss = 1");
        assertThat(grid.sql(grid.c, "SELECT v, z FROM " + table)).containsExactly("2\t6");
      }
    }
  }
}
