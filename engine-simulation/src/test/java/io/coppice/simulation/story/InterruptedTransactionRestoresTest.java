package io.coppice.simulation.story;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.sim.Fault;
import io.coppice.coordination.tree.ZnodeTree;
import io.coppice.fixtures.Sweep;
import io.coppice.simulation.SimReplica;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Faults at each step of the restore of two tables that were written together. The replica a has a
 * transaction that b lacks. No read may have a part of it, and no restore may need a setting.
 */
@Tag("simulation")
@Tag("sweep")
@Tag("extended")
class InterruptedTransactionRestoresTest extends TwoTables {
  private static final List<String> TABLES = List.of("t", "u");

  private boolean lostAgain;

  enum Loss {
    ALL_ZNODES,
    OLDER_COPY
  }

  /** Arranges a fault at a step of a machine, and gives a test of whether it has happened. */
  private interface Trouble {
    BooleanSupplier at(SimReplica machine, int step);
  }

  @ParameterizedTest
  @EnumSource
  void aPowerCutAtEveryDiskOperation(Loss loss) {
    sweep(
        loss,
        Sweep.size(61, 5),
        (machine, step) -> {
          machine.disk().crashAt(machine.disk().operations() + step);
          return () -> {
            boolean reached = !machine.up();
            machine.crash();
            machine.start();
            return reached;
          };
        });
  }

  @ParameterizedTest
  @EnumSource
  void aLostReplyToEveryRequest(Loss loss) {
    sweep(
        loss,
        Sweep.size(13, 3),
        (machine, step) -> {
          AtomicInteger left = new AtomicInteger(step);
          machine
              .ensemble()
              .failNext(Fault.LOSE_REPLY, ops -> !ops.isEmpty() && left.getAndDecrement() == 0);
          return () -> left.getAndSet(-1) < 0;
        });
  }

  @ParameterizedTest
  @EnumSource
  void aSecondLossAfterEveryRequest(Loss loss) {
    sweep(
        loss,
        Sweep.size(13, 3),
        (machine, step) -> {
          AtomicInteger left = new AtomicInteger(step);
          machine
              .ensemble()
              .afterNext(ops -> !ops.isEmpty() && left.getAndDecrement() == 0, this::loseAgain);
          return () -> left.getAndSet(-1) < 0;
        });
  }

  private void loseAgain() {
    lostAgain = true;
    world.loseZnodes();
  }

  private void sweep(Loss loss, int stride, Trouble trouble) {
    for (boolean second : List.of(false, true)) {
      boolean reached = true;
      for (int step = 0; reached; step += stride) {
        try {
          reached = play(loss, second, step, trouble);
        } catch (AssertionError | EngineException e) {
          throw new AssertionError(
              "step %s of %s: %s".formatted(step, second ? b : a, e.getMessage()), e);
        }
        assertThat(reached || step > 10).isTrue();
      }
    }
  }

  private boolean play(Loss loss, boolean second, int step, Trouble trouble) {
    end();
    begin();
    createBoth();
    lostAgain = false;
    lose(loss);
    if (second) {
      restoreBoth(a);
    }
    SimReplica machine = second ? b : a;
    BooleanSupplier ending = trouble.at(machine, step);
    restoreBoth(machine);
    boolean reached = ending.getAsBoolean();
    readEverywhere();
    seconds(40);
    readEverywhere();
    restoreBoth(a);
    restoreBoth(b);
    if (lostAgain && detached(a).size() == 2) { // b has gone on with its restore, and came first
      assertThat(a.sql("SELECT count() FROM system.detached_parts WHERE table = 'u'"))
          .containsExactly("1");
      allShow(11, 11);
    } else {
      allShow(111, 111);
    }
    assertThat(world.keeper().paths()).noneMatch(path -> path.endsWith(".coppice_restore"));
    return reached;
  }

  private void lose(Loss loss) {
    commit(a, 1);
    world.settle();
    ZnodeTree copy = world.keeper().copy();
    commit(a, 10);
    world.settle();
    b.sql("SYSTEM STOP PULLING REPLICATION LOG");
    commit(a, 100);
    if (loss == Loss.OLDER_COPY) {
      world.restoreZnodes(copy);
    } else {
      world.loseZnodes();
    }
    seconds(40);
    b.sql("SYSTEM START PULLING REPLICATION LOG");
  }

  private void restoreBoth(SimReplica machine) {
    for (String table : TABLES) {
      try {
        machine.sql("SYSTEM RESTORE REPLICA " + table);
      } catch (EngineException e) {
        if (e.code().retry() == ErrorCode.Retry.NEVER) {
          assertThat(e.code())
              .as(e.getMessage())
              .isIn(ErrorCode.BAD_ARGUMENTS, ErrorCode.UNFINISHED, ErrorCode.CANNOT_RESTORE_TABLE);
        }
      }
      readEverywhere();
    }
  }

  private void readEverywhere() {
    for (SimReplica machine : world.running()) {
      try {
        // A power cut may bring the record of a shown transaction back, which hides all of it.
        assertThat(machine.sql(SUMS).get(0))
            .as("sums of %s", machine)
            .isIn("1\t1", "11\t11", "111\t111");
      } catch (EngineException e) {
        assertThat(e.code())
            .as(e.getMessage())
            .isIn(
                ErrorCode.TABLE_IS_READ_ONLY,
                ErrorCode.ALL_REPLICAS_ARE_STALE,
                ErrorCode.NETWORK_ERROR);
      }
    }
  }
}
