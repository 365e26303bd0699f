package io.coppice.simulation.ddl;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.seed.Seeds;
import io.coppice.coordination.sim.SimEnsemble;
import io.coppice.simulation.SimReplica;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A statement changes each replicated table once, wherever its znodes and its replicas are. */
@Tag("simulation")
class OncePerTableTest {
  private static final long SEED = Seeds.seed();

  @ParameterizedTest
  @CsvSource({
    "'', crossed, SOUND",
    "far:, grid, SOUND",
    "far:, crossed, SOUND",
    "far:, grid, NO_MARKS"
  })
  void aMutationCountsOnceAlthoughItsHostsCrash(
      String ensemble, String on, DdlWorld.Variant variant) {
    try (DdlWorld cluster = new DdlWorld(SEED, variant, config -> config)) {
      cluster.sql(
          cluster.a,
          "CREATE TABLE t ON CLUSTER grid (v UInt8) ENGINE = ReplicatedMergeTree('%s/t/{shard}', '{replica}') ORDER BY ()"
              .formatted(ensemble),
          "INSERT INTO t VALUES (0)");
      cluster.sql(cluster.c, "INSERT INTO t VALUES (0)");
      cluster.world.settle();
      cluster
          .machines()
          .forEach(machine -> cluster.crashAt(machine, SimEnsemble.touching("/executed")));
      cluster.submit(cluster.a, "ALTER TABLE t ON CLUSTER " + on + " UPDATE v = v + 1 WHERE 1");
      cluster.drain();
      cluster.world.settle();
      assertThat(cluster.failures()).isEmpty();
      for (SimReplica machine : cluster.machines()) {
        List<String> rows = cluster.sql(machine, "SELECT v FROM t");
        assertThat(rows.equals(List.of("1")))
            .as("%s has %s", machine, rows)
            .isEqualTo(variant == DdlWorld.Variant.SOUND);
      }
    }
  }
}
