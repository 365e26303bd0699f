package io.coppice.simulation.story;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.SimWorld;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;

/** Runs a scenario in a new world for each seed. */
final class SeededRuns {
  private static final int MAX_SEEDS_FOR_A_FAULT = 100;

  private SeededRuns() {}

  /** Requires that the seeds of this round pass. */
  static void pass(int count, Consumer<SimWorld> scenario) {
    run(Seeds.seed(), Seeds.count(count), scenario);
  }

  /** Requires that a check fails. The seeds are the same in every round. */
  static void fail(String check, Consumer<SimWorld> scenario) {
    assertThatThrownBy(() -> run(0, MAX_SEEDS_FOR_A_FAULT, scenario)).hasMessageFindingMatch(check);
  }

  private static void run(long first, int count, Consumer<SimWorld> scenario) {
    for (long seed = first; seed < first + count; seed++) {
      try (SimWorld world = new SimWorld(seed)) {
        scenario.accept(world);
      } catch (AssertionError | RuntimeException e) {
        throw new AssertionError("-Dcoppice.seed=" + seed + ": " + e.getMessage(), e);
      }
    }
  }

  static <T> T any(SimWorld world, List<T> all) {
    return all.get(world.random().nextInt(all.size()));
  }

  /** Begins a task that repeats a step, with pauses of up to four seconds. */
  static SimWorld.Task<Boolean> repeat(SimWorld world, int times, Runnable step) {
    return world.begin(
        () -> {
          for (int i = 0; i < times; i++) {
            world.run(Duration.ofMillis(world.random().nextInt(1 << world.random().nextInt(13))));
            step.run();
          }
          return true;
        });
  }

  /** False after an error that a client must expect. */
  static boolean succeeds(SimReplica machine, String statement) {
    try {
      machine.sql(statement);
      return true;
    } catch (EngineException e) {
      if (e.code().retry() == ErrorCode.Retry.NEVER) {
        throw e;
      }
      return false;
    }
  }

  /** Cuts the power at one of the next operations of the disk, and starts the machine again. */
  static void cutPower(SimWorld world, SimReplica machine, int maxOperations) {
    machine.disk().crashAt(machine.disk().operations() + world.random().nextInt(maxOperations));
    world.runUntil(Duration.ofSeconds(20), () -> machine.disk().crashed());
    machine.crash();
    machine.start();
  }
}
