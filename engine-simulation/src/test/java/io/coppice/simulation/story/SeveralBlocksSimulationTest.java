package io.coppice.simulation.story;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.coordination.Coordinator;
import io.coppice.coordination.ForwardingCoordinator;
import io.coppice.coordination.MultiResult;
import io.coppice.coordination.Op;
import io.coppice.fixtures.Sweep;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.SimWorld;
import io.coppice.simulation.Weather;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Two clients repeat the same inserts among faults. Each attempt puts the rows into other blocks.
 */
@Tag("simulation")
@Tag("sweep")
@Tag("extended")
class SeveralBlocksSimulationTest {
  private static final int ROWS = 8;
  private static final int INSERTS = 2;
  private static final String CHECK = "each row once";

  @Test
  void aReplicatedTableHasEachRowOnce() {
    SeededRuns.pass(Sweep.size(3, 20), world -> replicated(world, session -> session));
  }

  @Test
  void aPlainTableHasEachRowOnce() {
    SeededRuns.pass(Sweep.size(3, 20), world -> play(world, List.of(world.add("a")), "MergeTree"));
  }

  @Test
  void aCommitThatEndsAfterItsFirstPartIsCaught() {
    SeededRuns.fail(
        CHECK,
        world -> {
          AtomicBoolean torn = new AtomicBoolean();
          replicated(
              world,
              sound ->
                  new ForwardingCoordinator(sound) {
                    @Override
                    public List<MultiResult> pipeline(List<List<Op>> transactions) {
                      for (List<Op> ops : transactions) {
                        List<Op> entries =
                            ops.stream().filter(op -> op.path().endsWith("/log/log-")).toList();
                        if (entries.size() > 1 && !torn.getAndSet(true)) {
                          session.multi(ops.subList(0, ops.indexOf(entries.get(1))));
                          world.running().forEach(machine -> machine.ensemble().expireSession());
                        }
                      }
                      return session.pipeline(transactions);
                    }
                  });
        });
  }

  private static void replicated(SimWorld world, UnaryOperator<Coordinator> sessions) {
    play(
        world,
        Stream.of("a", "b").map(name -> world.add(name, config -> config, sessions)).toList(),
        "ReplicatedMergeTree('/t', '{replica}')");
  }

  private static void play(SimWorld world, List<SimReplica> machines, String engine) {
    world.everywhere(
        "CREATE TABLE t (k Int64, at DateTime64(3) DEFAULT now64(3)) ENGINE = %s PARTITION BY %s ORDER BY k SETTINGS non_replicated_deduplication_window = 100"
            .formatted(
                engine,
                SeededRuns.any(world, List.of("tuple()", "k % 3", "cityHash64(k, at) % 2"))));
    world.settle();
    world.setWeather(new Weather(0.3, 0.05, 0.02, 0.2));
    List.of(
            SeededRuns.repeat(world, 1, () -> insert(world, machines)),
            SeededRuns.repeat(world, 1, () -> insert(world, machines)),
            SeededRuns.repeat(
                world, 3, () -> SeededRuns.cutPower(world, SeededRuns.any(world, machines), 400)))
        .forEach(SimWorld.Task::join);
    world.setWeather(Weather.CALM);
    world.settle();
    for (SimReplica machine : machines) {
      assertThat(machine.sql("SELECT k FROM t ORDER BY k"))
          .as(CHECK)
          .isEqualTo(IntStream.range(0, INSERTS * ROWS).mapToObj(Integer::toString).toList());
    }
    world.check();
  }

  private static void insert(SimWorld world, List<SimReplica> machines) {
    for (int done = 0; done < INSERTS; ) {
      String insert =
          "INSERT INTO t (k) SETTINGS insert_deduplication_token = 't%s', max_block_size = 3, min_insert_block_size_rows = 3 SELECT number FROM numbers(%s, %s) ORDER BY cityHash64(number, %s)"
              .formatted(done, done * ROWS, ROWS, world.random().nextInt(1000));
      done += SeededRuns.succeeds(SeededRuns.any(world, machines), insert) ? 1 : 0;
      world.run(Duration.ofMillis(world.random().nextInt(1000)));
    }
  }
}
