package io.coppice.simulation.story;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.coordination.Coordinator;
import io.coppice.coordination.ForwardingCoordinator;
import io.coppice.coordination.Read;
import io.coppice.coordination.Znode;
import io.coppice.coordination.sim.Fault;
import io.coppice.coordination.sim.SimEnsemble;
import io.coppice.fixtures.Sweep;
import io.coppice.simulation.EarlierRelease;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.SimWorld;
import io.coppice.simulation.Weather;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A replica fails within a drop whose ids do not fit in one request. Another then gets the same
 * rows again. Whether or not the drop was committed, the table has each row once.
 */
@Tag("simulation")
@Tag("sweep")
@Tag("extended")
class LargeDropsSimulationTest {
  private static final int ROWS = 40;
  private static final String CHECK = "each row once";
  private static final List<String> DROPS =
      List.of(
          "TRUNCATE TABLE t",
          "ALTER TABLE t DROP PARTITION 0",
          "ALTER TABLE t REPLACE PARTITION 0 FROM u",
          "ALTER TABLE t MOVE PARTITION 0 TO TABLE u");

  @Test
  void eachRowIsThereOnce() {
    SeededRuns.pass(Sweep.size(3, 24), world -> play(world, session -> session, true));
  }

  /** Regression: it took the rows of a committed drop for duplicates. */
  @Test
  void anEarlierReleaseLosesNoRow() {
    SeededRuns.pass(
        Sweep.size(2, 8),
        world -> play(world, session -> new EarlierRelease(blind(session)), false));
  }

  @Test
  void aReplicaThatTrustsDroppedIdsIsCaught() {
    SeededRuns.fail(CHECK, world -> play(world, LargeDropsSimulationTest::blind, true));
  }

  private static Coordinator blind(Coordinator sound) {
    return new ForwardingCoordinator(sound) {
      @Override
      public List<Optional<Znode>> read(List<Read> reads) {
        return sound.read(
            reads.stream()
                .map(
                    read ->
                        read.path().endsWith("/coppice_dropped_ids") ? Read.data("/none") : read)
                .toList());
      }
    };
  }

  private static void play(
      SimWorld world, UnaryOperator<Coordinator> sessionsOfB, boolean upgraded) {
    SimReplica a = world.add("a");
    SimReplica b = world.add("b", config -> config, sessionsOfB);
    world.everywhere(TwoReplicas.table("t"));
    world.everywhere(TwoReplicas.table("u"));
    a.sql("INSERT INTO u VALUES (0, -1, 0)");
    world.settle();
    b.sql(insert(upgraded && world.random().nextBoolean()));
    world.settle();
    a.sql("OPTIMIZE TABLE t FINAL");
    world.settle();

    a.ensemble().setRequestLimitBytes(6000);
    Runnable cut = () -> a.ensemble().setReachable(false);
    switch (upgraded ? world.random().nextInt(4) : 0) {
      case 0 -> a.ensemble().afterNext(TwoReplicas.COMMIT, cut);
      case 1 -> a.ensemble().afterNext(SimEnsemble.touching("/deduplication_hashes/"), cut);
      case 2 -> a.ensemble().failNext(Fault.LOSE_REQUEST, TwoReplicas.COMMIT);
      default -> world.setWeather(new Weather(0.3, 0.05, 0.02, 0.2));
    }
    SeededRuns.succeeds(
        a,
        SeededRuns.any(world, DROPS)
            + " SETTINGS alter_sync = 0, coppice_allow_row_loss = "
            + !upgraded);
    a.crash();
    world.setWeather(Weather.CALM);
    world.run(Duration.ofMinutes(1));

    String again = insert(upgraded && world.random().nextBoolean());
    List.of(SeededRuns.repeat(world, 2, () -> b.sql(again)), SeededRuns.repeat(world, 1, a::start))
        .forEach(SimWorld.Task::join);
    world.settle();
    for (SimReplica machine : List.of(a, b)) {
      assertThat(machine.sql("SELECT x FROM t WHERE x >= 0 ORDER BY x"))
          .as(CHECK)
          .isEqualTo(IntStream.range(0, ROWS).mapToObj(Integer::toString).toList());
    }
    assertThat(world.keeper().children("/t/temp")).doesNotContain("coppice_dropped_ids");
    world.check();
  }

  private static String insert(boolean inTransaction) {
    return "INSERT INTO t SETTINGS implicit_transaction = %b, insert_deduplication_token = 'a', max_block_size = 1, min_insert_block_size_rows = 1 SELECT 0, number, 0 FROM numbers(%s)"
        .formatted(inTransaction, ROWS);
  }
}
