package io.coppice.simulation.ddl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.simulation.SimReplica;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The commands of one ALTER take effect in their order, by whichever route it comes. */
@Tag("extended")
class CommandOrderTest {
  private static final String COLUMNS = "(k Int32, x Int32, z Int32)";
  private static final String INSERT = "INSERT INTO %s VALUES (1, 1, 7), (2, 2, 8)";
  private static final String READ = "SELECT * FROM %s ORDER BY k";

  /** Commands, and the rows that they leave. */
  private static final List<String> CASES =
      List.of(
          "UPDATE x = 5 WHERE k = 1, RENAME COLUMN x TO y, UPDATE y = y + 1 WHERE 1 => 1 6 7, 2 3 8",
          "ADD COLUMN y Int32, UPDATE y = x * 2 WHERE 1, DROP COLUMN x => 1 7 2, 2 8 4",
          "UPDATE x = 300 WHERE k = 1, MODIFY COLUMN x String, MODIFY COMMENT 'c' => 1 300 7, 2 2 8",
          "RENAME COLUMN x TO y, MODIFY COLUMN y String, UPDATE y = y || 'a' WHERE 1 => 1 1a 7, 2 2a 8",
          "MODIFY COLUMN x String, RENAME COLUMN x TO y, UPDATE y = y || 'a' WHERE 1 => 1 1a 7, 2 2a 8",
          "RENAME COLUMN x TO w, RENAME COLUMN z TO x, RENAME COLUMN w TO z, DELETE WHERE x = 7 => 2 2 8",
          "(MODIFY TTL toDate('2000-01-01') + k WHERE x = 1), (UPDATE x = 0 WHERE 1) => 2 0 8",
          "CLEAR COLUMN x, RENAME COLUMN x TO y => 1 0 7, 2 0 8",
          "DELETE WHERE k = 2, UPDATE x = 4 WHERE 1, ADD COLUMN y Int32 DEFAULT x * 2 => 1 4 7 8",
          "UPDATE x = 0 WHERE k = 1, DELETE WHERE k IN (SELECT k FROM %s WHERE x = 0) => 2 2 8");

  private static String commands(String one, String table) {
    return one.split(" => ")[0].formatted(table);
  }

  private static List<String> rows(String one) {
    return List.of(one.split(" => ")[1].replace(", ", "\n").replace(' ', '\t').split("\n"));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void directlyAndOnCluster(boolean replicated) {
    try (DdlWorld grid = new DdlWorld(1)) {
      int count = 0;
      for (String one : CASES) {
        for (boolean onCluster : List.of(false, true)) {
          String table = "t" + count++;
          String engine =
              replicated ? DdlWorld.REPLICATED.replace("/t/", "/" + table + "/") : "MergeTree";
          grid.sql(
              grid.a,
              "CREATE TABLE %s ON CLUSTER grid %s ENGINE = %s ORDER BY k"
                  .formatted(table, COLUMNS, engine),
              INSERT.formatted(table));
          grid.sql(grid.c, INSERT.formatted(table));
          grid.sql(
              grid.a,
              "ALTER TABLE %s %s %s"
                  .formatted(table, onCluster ? "ON CLUSTER grid" : "", commands(one, table)));
          grid.world.settle();
          grid.finishMutations();
          for (SimReplica machine : grid.machines()) {
            if (machine == grid.a || (machine == grid.b ? replicated : onCluster)) {
              assertThat(grid.sql(machine, READ.formatted(table)))
                  .as("%s, ON CLUSTER: %s", one, onCluster)
                  .isEqualTo(rows(one));
            }
          }
        }
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"MergeTree", "ReplicatedMergeTree"})
  void inAReplicatedDatabase(String engine) {
    try (DatabaseWorld db = new DatabaseWorld(1, "")) {
      for (String one : CASES) {
        String table = "t" + CASES.indexOf(one);
        db.sql(
            db.a,
            "CREATE TABLE %s %s ENGINE = %s ORDER BY k".formatted(table, COLUMNS, engine),
            INSERT.formatted(table));
        db.sql(db.c, INSERT.formatted(table));
        db.sql(db.a, "ALTER TABLE " + table + " " + commands(one, table));
        db.world.settle();
        db.cluster.finishMutations();
        for (SimReplica machine : List.of(db.a, db.c)) {
          assertThat(db.sql(machine, READ.formatted(table))).as(one).isEqualTo(rows(one));
        }
      }
      db.assertSame("all steps have reached each replica");
    }
  }

  @Test
  void aWrongLaterCommandChangesNothing() {
    try (DatabaseWorld db = new DatabaseWorld(1, "")) {
      db.sql(
          db.a,
          "CREATE TABLE t " + COLUMNS + " ENGINE = ReplicatedMergeTree ORDER BY k",
          INSERT.formatted("t"));
      db.refused(
          db.a,
          ErrorCode.DUPLICATE_COLUMN,
          "ALTER TABLE t DELETE WHERE 1, RENAME COLUMN x TO y, MODIFY COLUMN y Int64, ADD COLUMN z Int8");
      db.refused(
          db.a,
          ErrorCode.NO_SUCH_COLUMN_IN_TABLE,
          "ALTER TABLE t DELETE WHERE 1, ADD COLUMN y Int8, UPDATE w = 1 WHERE 1");
      db.refused(
          db.a,
          ErrorCode.CANNOT_UPDATE_COLUMN,
          "ALTER TABLE t DELETE WHERE 1, UPDATE k = (SELECT max(x) FROM t) WHERE 1");
      assertThat(db.sql(db.a, "SELECT sum(x) FROM t")).containsExactly("3");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"MergeTree", DdlWorld.REPLICATED})
  void onClusterAWrongLaterCommandChangesNothing(String engine) {
    try (DdlWorld grid = new DdlWorld(1)) {
      grid.sql(
          grid.a,
          "CREATE TABLE t ON CLUSTER grid %s ENGINE = %s ORDER BY k".formatted(COLUMNS, engine),
          INSERT.formatted("t"));
      for (String wrong : List.of("ADD COLUMN x Int8", "ADD COLUMN y Int8, UPDATE w = 1 WHERE 1")) {
        assertThatThrownBy(
                () -> grid.sql(grid.a, "ALTER TABLE t ON CLUSTER grid DELETE WHERE 1, " + wrong))
            .isInstanceOf(EngineException.class);
        grid.drain();
        assertThat(grid.sql(grid.a, READ.formatted("t"))).containsExactly("1\t1\t7", "2\t2\t8");
      }
    }
  }

  /** The partition was dropped first, whatever became of the commands ahead of it. */
  @ParameterizedTest
  @ValueSource(strings = {"MergeTree", DdlWorld.REPLICATED})
  void aRefusedCommandStopsALaterDrop(String engine) {
    try (DdlWorld grid = new DdlWorld(1)) {
      grid.sql(
          grid.a,
          "CREATE TABLE t ON CLUSTER grid %s ENGINE = %s PARTITION BY k ORDER BY k"
              .formatted(COLUMNS, engine),
          "INSERT INTO t VALUES (1, 1, 7), (2, 300, 8)");
      for (String route : List.of("", "ON CLUSTER grid")) {
        for (String refused :
            List.of(
                "DROP COLUMN w",
                "UPDATE k = 3 WHERE 1",
                "MODIFY COLUMN x Int8",
                "MODIFY SETTING no_such_setting = 1",
                "MODIFY SETTING parts_to_throw_insert = 'many'")) {
          String alter = "ALTER TABLE t %s (%s), (DROP PARTITION 1)".formatted(route, refused);
          assertThatThrownBy(() -> grid.sql(grid.a, alter)).isInstanceOf(EngineException.class);
          grid.drain();
          assertThat(grid.sql(grid.a, "SELECT k FROM t ORDER BY k"))
              .as(alter)
              .containsExactly("1", "2");
        }
      }
      grid.sql(
          grid.a,
          "ALTER TABLE t ON CLUSTER grid ADD COLUMN y Int8, UPDATE y = 4 WHERE 1, DROP PARTITION 1");
      grid.finishMutations();
      assertThat(grid.sql(grid.a, "SELECT k, y FROM t")).containsExactly("2\t4");
    }
  }

  @Test
  void onClusterAPartIsAttachedUnderTheDefinitionOfItsTurn() {
    try (DdlWorld grid = new DdlWorld(1)) {
      grid.sql(
          grid.a,
          "CREATE TABLE t ON CLUSTER grid (k Int32) ENGINE = MergeTree ORDER BY k",
          "CREATE TABLE s ON CLUSTER grid (k Int32, x Int32) ENGINE = MergeTree ORDER BY k",
          "INSERT INTO s VALUES (1, 2)",
          "ALTER TABLE t ON CLUSTER grid ADD COLUMN x Int32, ATTACH PARTITION ALL FROM s");
      assertThat(grid.sql(grid.a, "SELECT * FROM t")).containsExactly("1\t2");
    }
  }
}
