package io.coppice.simulation.story;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Coordinator;
import io.coppice.fixtures.Sweep;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.SimWorld;
import io.coppice.simulation.Weather;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** DETACH, and ATTACH on any replica, among merges, mutations, TTL, lags, clones and power cuts. */
@Tag("simulation")
@Tag("sweep")
@Tag("extended")
class DetachSimulationTest {
  private static final String ATTACH = "ALTER TABLE t ATTACH PARTITION ALL";
  private static final String FORCED = " SETTINGS coppice_allow_row_loss = 1";

  @Test
  void eachRowComesBackOnce() {
    SeededRuns.pass(Sweep.size(3, 60), world -> new Run(world, session -> session).tell());
  }

  @Test
  void anAttachThatRecordsNothingIsCaught() {
    SeededRuns.fail(
        "doubled",
        world -> new Run(world, PlantedFaults.ignoring(".*_attached/.*/part-.*")).tell());
  }

  private static final class Run {
    private final SimWorld world;
    private final List<SimReplica> machines;

    /** The acknowledged rows that no statement may have deleted. */
    private final Set<Integer> ledger = new TreeSet<>();

    private final boolean cloning;
    private int next;

    Run(SimWorld world, UnaryOperator<Coordinator> fault) {
      this.world = world;
      cloning = world.random().nextBoolean();
      machines =
          Stream.of("a", "b", "c").map(name -> world.add(name, config -> config, fault)).toList();
    }

    void tell() {
      world.everywhere(
          TwoReplicas.table(
              "t",
              "fsync_after_insert = 1",
              "fsync_part_directory = 1",
              "min_replicated_logs_to_keep = 1",
              "max_replicated_logs_to_keep = " + (cloning ? 3 : 1000)));
      world.setWeather(new Weather(0.3, 0.1, 0.002, 0.3));
      for (int step = 0; step < 60; step++) {
        step(SeededRuns.any(world, world.running()));
        world.run(Duration.ofMillis(world.random().nextInt(1 << world.random().nextInt(16))));
      }
      world.setWeather(Weather.CALM);
      machines.forEach(this::heal);
      world.settle();
      attachEverywhere();
      world.check();
      assertThat(TwoReplicas.rows(machines.get(0))).as("doubled").doesNotHaveDuplicates();
      for (SimReplica machine : machines) {
        // Only the copies that were skipped in silence must have no other rows.
        TwoReplicas.detached(machine).stream()
            .filter(name -> !name.startsWith("inactive_"))
            .forEach(name -> attempt(machine, "ALTER TABLE t ATTACH PART '" + name + "'" + FORCED));
        world.settle();
      }
      assertThat(ledger).as("lost").isSubsetOf(TwoReplicas.rows(machines.get(0)));
      world.everywhere(
          "ALTER TABLE t DROP DETACHED PARTITION ALL SETTINGS allow_drop_detached = 1");
      TwoReplicas.insert(machines.get(0), next);
      world.run(Duration.ofMinutes(3));
      assertThat(world.keeper().paths()).filteredOn(path -> path.contains("_attached/")).isEmpty();
    }

    private void step(SimReplica machine) {
      int p = world.random().nextInt(5) / 4;
      switch (world.random().nextInt(18)) {
        case 0, 1 -> alter(machine, "DETACH PARTITION " + p);
        case 2 -> {
          List<String> parts = machine.parts("t");
          // A clone keeps a part that a merge has passed over, until it has the merged one.
          if (!parts.isEmpty() && !cloning) {
            alter(machine, "DETACH PART '" + SeededRuns.any(world, parts) + "'");
          }
        }
        case 3 -> attempt(machine, ATTACH);
        case 4 -> attachEverywhere();
        case 5 -> attempt(machine, "OPTIMIZE TABLE t SETTINGS alter_sync = 0");
        case 6 -> {
          int x = world.random().nextInt(next + 1) - 1;
          ledger.remove(x);
          alter(
              machine,
              SeededRuns.any(
                      world,
                      List.of(
                          "DELETE WHERE x = %s",
                          "UPDATE v = v + 1 WHERE x > %s",
                          "MODIFY TTL toDateTime(v + 1) DELETE WHERE x = %s"))
                  .formatted(x));
        }
        case 7 ->
            attempt(
                machine, "SYSTEM STOP " + SeededRuns.any(world, List.of("MERGES t", "FETCHES t")));
        case 8 -> {
          if (world.running().size() > 1) {
            machine.stop();
          }
        }
        case 9, 10 -> heal(SeededRuns.any(world, machines));
        case 11 -> {
          machine.disk().crashAt(machine.disk().operations() + world.random().nextInt(100));
          alter(machine, SeededRuns.any(world, List.of("ATTACH", "DETACH")) + " PARTITION " + p);
          world.run(Duration.ofSeconds(1));
          machine.crash();
          machine.start();
        }
        default -> {
          int x = next;
          next += 2;
          if (attempt(
              machine, "INSERT INTO t VALUES (%s, %s, 0), (%s, %s, 0)".formatted(p, x, p, x + 1))) {
            ledger.addAll(List.of(x, x + 1));
          }
        }
      }
    }

    private void heal(SimReplica machine) {
      if (!machine.up()) {
        machine.start();
      }
      attempt(machine, "SYSTEM START MERGES t");
      attempt(machine, "SYSTEM START FETCHES t");
    }

    private void attachEverywhere() {
      world.running().stream()
          .map(machine -> world.begin(() -> attempt(machine, ATTACH)))
          .toList()
          .forEach(SimWorld.Task::join);
    }

    private void alter(SimReplica machine, String command) {
      attempt(machine, "ALTER TABLE t " + command + " SETTINGS alter_sync = 0");
    }

    private boolean attempt(SimReplica machine, String statement) {
      try {
        machine.sql(statement);
        return true;
      } catch (EngineException e) {
        assertThat(e.code()).as(e.getMessage()).isNotEqualTo(ErrorCode.LOGICAL_ERROR);
        return false;
      }
    }
  }
}
