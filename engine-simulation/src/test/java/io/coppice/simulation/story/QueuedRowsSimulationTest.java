package io.coppice.simulation.story;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Znode;
import io.coppice.fixtures.Sweep;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.SimWorld;
import io.coppice.simulation.Weather;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Replicas acknowledge rows that they hold in memory, while statements on any of them remove all
 * rows.
 */
@Tag("simulation")
@Tag("sweep")
@Tag("extended")
class QueuedRowsSimulationTest {
  private static final String MISSED = "rows that a statement has missed";
  private static final List<String> REMOVALS =
      List.of(
          "TRUNCATE TABLE t",
          "ALTER TABLE t DELETE WHERE k >= 0",
          "DELETE FROM t WHERE k >= 0",
          "ALTER TABLE t DROP PARTITION tuple()");

  @Test
  void aStatementMeetsTheRowsOfAllActiveReplicas() {
    SeededRuns.pass(Sweep.size(3, 20), world -> new Run(world, session -> session).play());
  }

  @Test
  void aStatementThatAsksNoReplicaIsCaught() {
    SeededRuns.fail(
        MISSED,
        world -> new Run(world, PlantedFaults.ignoring("(?si).*SET.*coppice_v1_queued_.*")).play());
  }

  private static final class Run {
    private final SimWorld world;
    private final List<SimReplica> machines;

    /** The machine that has acknowledged each row. */
    private final Map<String, SimReplica> acknowledged = new TreeMap<>();

    private final Set<String> removed = new TreeSet<>();

    private int nextKey;

    Run(SimWorld world, UnaryOperator<Coordinator> sessions) {
      this.world = world;
      machines =
          Stream.of("a", "b", "c")
              .map(name -> world.add(name, config -> config, sessions))
              .toList();
      world.everywhere(
          "CREATE TABLE t (k Int64) ENGINE = ReplicatedMergeTree('/t', '{replica}') ORDER BY k");
      world.everywhere("CREATE TABLE source (k Int64) ORDER BY k");
      world.everywhere("CREATE MATERIALIZED VIEW v TO t AS SELECT k FROM source");
    }

    /**
     * Each round is checked, because a later statement would remove what an earlier one has missed.
     */
    void play() {
      for (int round = 0; round < 3; round++) {
        world.setWeather(new Weather(0.3, 0.1, 0.01 * world.random().nextInt(3), 0.2));
        insert();
        List.of(
                SeededRuns.repeat(world, 3, this::insert),
                SeededRuns.repeat(world, 3, this::insert),
                SeededRuns.repeat(world, 1, this::remove),
                SeededRuns.repeat(world, world.random().nextInt(2), this::remove),
                SeededRuns.repeat(world, world.random().nextInt(2), this::fail))
            .forEach(SimWorld.Task::join);
        world.setWeather(Weather.CALM);
        world.run(Weather.LONGEST_LINGER);
        world.settle();
        Optional<String> later = insert();
        world.everywhere("SYSTEM FLUSH ASYNC INSERT QUEUE");
        world.settle();
        for (SimReplica machine : machines) {
          List<String> rows = machine.sql("SELECT k FROM t");
          assertThat(rows).as(MISSED).noneMatch(removed::contains);
          assertThat(rows).doesNotHaveDuplicates().contains(later.orElseThrow());
        }
      }
      world.check();
    }

    private Optional<String> insert() {
      SimReplica machine = SeededRuns.any(world, machines);
      String key = Integer.toString(nextKey++);
      if (!SeededRuns.succeeds(
          machine,
          "INSERT INTO %s SETTINGS async_insert = 1, wait_for_async_insert = 0, async_insert_deduplicate = %s, async_insert_use_adaptive_busy_timeout = 0, async_insert_busy_timeout_max_ms = %s VALUES (%s)"
              .formatted(
                  SeededRuns.any(world, List.of("t", "source")),
                  world.random().nextInt(2),
                  SeededRuns.any(world, List.of(10, 1000, 600_000)),
                  key))) {
        return Optional.empty();
      }
      acknowledged.put(key, machine);
      return Optional.of(key);
    }

    /** The number of the replica's tenure; empty unless it is active. */
    private Optional<Integer> tenure(SimReplica machine) {
      String path = "/t/replicas/" + machine;
      return world
          .keeper()
          .get(path + "/is_active")
          .filter(any -> machine.up() && !machine.table("t").replica().orElseThrow().readOnly())
          .flatMap(any -> world.keeper().get(path + "/host"))
          .map(Znode::version);
    }

    private void remove() {
      Map<String, Integer> tenures = new TreeMap<>();
      acknowledged.forEach(
          (key, machine) -> tenure(machine).ifPresent(one -> tenures.put(key, one)));
      if (SeededRuns.succeeds(SeededRuns.any(world, machines), SeededRuns.any(world, REMOVALS))) {
        tenures.keySet().stream()
            .filter(key -> tenure(acknowledged.get(key)).equals(Optional.of(tenures.get(key))))
            .forEach(removed::add);
      }
    }

    private void fail() {
      SimReplica machine = SeededRuns.any(world, machines);
      switch (world.random().nextInt(4)) {
        case 0 -> machine.ensemble().expireSession();
        case 1 -> SeededRuns.succeeds(machine, "SYSTEM RESTART REPLICA t");
        case 2 -> machine.start();
        default -> SeededRuns.cutPower(world, machine, 100);
      }
    }
  }
}
