package io.coppice.simulation.story;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.coordination.Coordinator;
import io.coppice.coordination.sim.SimEnsemble;
import io.coppice.fixtures.Sweep;
import io.coppice.replicated.replica.TablePaths;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.SimWorld;
import io.coppice.simulation.Weather;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Merges, deletes and TRUNCATE in many partitions, beside slow inserts and lagging replicas. */
@Tag("simulation")
@Tag("sweep")
@Tag("extended")
class PartitionsSimulationTest {
  private static final int PARTITIONS = 12;

  @Test
  void theRightRowsStayAndEverythingComesToRest() {
    SeededRuns.pass(Sweep.size(3, 40), world -> new Run(world, session -> session).tell());
  }

  @Test
  void aPlanWithoutTheBlockNumbersOfItsPartitionIsCaught() {
    SeededRuns.fail(
        "lost|overlaps|differ|no rest",
        world ->
            new Run(world, PlantedFaults.hiding((session, path) -> path.contains("/block-")))
                .tell());
  }

  @Test
  void aMutationThatLeavesOutUnfetchedPartitionsIsCaught() {
    SeededRuns.fail(
        "not removed",
        world ->
            new Run(
                    world,
                    PlantedFaults.hiding(
                        (session, path) ->
                            path.matches("/t/block_numbers/\\d+")
                                && session.children("/t/replicas/a/parts").stream()
                                    .noneMatch(
                                        part -> part.startsWith(TablePaths.name(path) + "_"))))
                .tell());
  }

  /** A statement about a range of partitions. One that has failed never ends. */
  private record Change(int first, int last, long begin, long end) {}

  private static final class Run {
    private final SimWorld world;
    private final SimReplica a;
    private final Map<Integer, Change> inserts = new TreeMap<>();
    private final List<Change> removals = new ArrayList<>();
    private int clock;

    Run(SimWorld world, UnaryOperator<Coordinator> faultOfA) {
      this.world = world;
      a = world.add("a", config -> config, faultOfA);
      world.add("b");
    }

    void tell() {
      String create = TwoReplicas.table("t", "min_age_to_force_merge_seconds = 2");
      world.everywhere(create);
      // Sometimes TRUNCATE takes several transactions.
      a.ensemble().setRequestLimitBytes(SeededRuns.any(world, List.of(40_000, 1_000_000)));
      world.setWeather(new Weather(0.3, 0.1, 0.002, 0.3));
      List.of(
              SeededRuns.repeat(world, 20, this::insert),
              SeededRuns.repeat(world, 20, this::insert),
              SeededRuns.repeat(world, 8, this::remove))
          .forEach(SimWorld.Task::join);
      world.setWeather(Weather.CALM);
      a.sql("SYSTEM START FETCHES t");
      world.add("c").sql(create);
      world.run(Duration.ofMinutes(70));
      world.check();
      checkRows();
      assertThat(a.sql("SELECT partition FROM system.parts WHERE active AND table = 't'"))
          .as("all is merged")
          .doesNotHaveDuplicates();
      assertThat(world.keeper().children("/t/log")).hasSize(10);
      assertThat(world.keeper().children("/t/deduplication_hashes")).isEmpty();
    }

    private void insert() {
      SimReplica machine = SeededRuns.any(world, world.running());
      if (world.random().nextInt(6) == 0) {
        machine
            .ensemble()
            .beforeNext(
                SimEnsemble.touching("/deduplication_hashes/").and(TwoReplicas.COMMIT),
                () -> world.run(Duration.ofSeconds(9)));
      }
      int p = world.random().nextBoolean() ? 0 : world.random().nextInt(PARTITIONS);
      int x = clock;
      inserts.put(x, change(machine, p, p, "INSERT INTO t VALUES (%s, %s, 0)".formatted(p, x)));
    }

    private void remove() {
      a.sql("SYSTEM %s FETCHES t".formatted(world.random().nextBoolean() ? "STOP" : "START"));
      world.run(Duration.ofSeconds(3));
      int p = world.random().nextInt(PARTITIONS);
      removals.add(
          world.random().nextInt(10) == 0
              ? change(a, 0, PARTITIONS, "TRUNCATE TABLE t")
              : change(
                  a,
                  p,
                  p + 2,
                  "ALTER TABLE t DELETE WHERE p >= %s AND p <= %s".formatted(p, p + 2)));
    }

    private Change change(SimReplica machine, int first, int last, String statement) {
      long begin = clock++;
      return new Change(
          first, last, begin, SeededRuns.succeeds(machine, statement) ? clock++ : Long.MAX_VALUE);
    }

    private void checkRows() {
      List<Integer> rows = TwoReplicas.rows(a);
      assertThat(rows).doesNotHaveDuplicates().isSubsetOf(inserts.keySet());
      inserts.forEach(
          (x, insert) -> {
            List<Change> later =
                removals.stream()
                    .filter(
                        one ->
                            one.first() <= insert.first()
                                && insert.first() <= one.last()
                                && one.end() > insert.begin())
                    .toList();
            if (later.isEmpty() && insert.end() < Long.MAX_VALUE) {
              assertThat(rows).as("lost").contains(x);
            } else if (later.stream()
                .anyMatch(one -> one.begin() > insert.end() && one.end() < Long.MAX_VALUE)) {
              assertThat(rows).as("not removed").doesNotContain(x);
            }
          });
    }
  }
}
