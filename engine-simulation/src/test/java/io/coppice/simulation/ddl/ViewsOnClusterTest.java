package io.coppice.simulation.ddl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Views that are created, changed and dropped ON CLUSTER. */
@Tag("simulation")
class ViewsOnClusterTest {
  @Test
  void theInnerTablesOfAShardReplicateEachOther() {
    try (DdlWorld grid = new DdlWorld(1)) {
      grid.sql(
          grid.a,
          "CREATE DATABASE d ON CLUSTER grid",
          "USE d",
          "CREATE TABLE t ON CLUSTER grid (k Int64) ENGINE = "
              + DdlWorld.REPLICATED
              + " ORDER BY k",
          "CREATE MATERIALIZED VIEW v ON CLUSTER grid ENGINE = ReplicatedMergeTree('/v/{uuid}/{shard}', '{replica}') ORDER BY k AS SELECT k FROM t",
          "CREATE OR REPLACE VIEW total ON CLUSTER grid AS SELECT sum(k) AS k FROM v",
          "INSERT INTO t VALUES (1)",
          "ALTER TABLE v ON CLUSTER grid MODIFY QUERY SELECT k * 10 AS k FROM t",
          "ALTER TABLE v ON CLUSTER grid DELETE WHERE k < 0");
      grid.sql(grid.b, "INSERT INTO d.t VALUES (2)");
      grid.sql(grid.c, "INSERT INTO d.t VALUES (3)");
      grid.world.check();

      assertThat(
              grid.machines().stream().map(machine -> machine.sql("SELECT k FROM d.total").get(0)))
          .containsExactly("21", "21", "30");
      assertThat(grid.a.sql("SELECT toInt64(count()) FROM system.mutations")).containsExactly("1");

      grid.sql(grid.b, "DROP VIEW d.v ON CLUSTER grid SYNC");
      assertThat(grid.failures()).isEmpty();
      assertThat(grid.c.sql("SHOW TABLES FROM d")).containsExactly("t", "total");
      assertThat(grid.world.keeper().paths()).noneMatch(path -> path.matches("/v/.*/replicas/.*"));
    }
  }

  @Test
  void noCreateLetsEachReplicaAddTheRows() {
    try (DdlWorld grid = new DdlWorld(1)) {
      String replicated = " ON CLUSTER grid ENGINE = " + DdlWorld.REPLICATED + " ORDER BY k ";
      grid.sql(grid.a, "CREATE TABLE t" + replicated + "EMPTY AS SELECT 1 AS k");
      for (String create :
          List.of(
              "TABLE u" + replicated,
              "TABLE IF NOT EXISTS u" + replicated,
              "MATERIALIZED VIEW u" + replicated + "POPULATE ")) {
        assertThatThrownBy(
                () -> grid.sql(grid.a, "CREATE " + create + "AS SELECT k FROM t"), "%s", create)
            .hasMessageContaining("each replica would add the rows");
      }
      assertThat(grid.b.sql("SHOW TABLES")).containsExactly("t");
      grid.sql(
          grid.a,
          "CREATE TABLE u" + replicated.replace("/t/", "/u/") + "AS SELECT k FROM t LIMIT 0",
          "CREATE TABLE v" + replicated.replace("/t/", "/v/") + "AS SELECT * FROM t WHERE 1=0",
          "SET coppice_allow_fill_on_each_replica = 1",
          "CREATE TABLE w" + replicated.replace("/t/", "/w/") + "AS SELECT k FROM t");
      assertThat(grid.b.sql("SHOW TABLES")).containsExactly("t", "u", "v", "w");
    }
  }
}
