package io.coppice.coordination;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.time.SimTime;
import io.coppice.coordination.sim.Fault;
import io.coppice.coordination.sim.FaultPlan;
import io.coppice.coordination.sim.SimEnsemble;
import io.coppice.coordination.sim.SimKeeper;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class SimKeeperTest extends CoordinatorContract {
  private final SimKeeper keeper = new SimKeeper(new SimTime(0));
  private final Deque<Runnable> later = new ArrayDeque<>();

  @Override
  Ensemble connect() {
    return keeper.connect();
  }

  @Override
  void expire() {
    ((SimEnsemble) ensemble).expireSession();
  }

  private SimKeeper slowKeeper() {
    return new SimKeeper(new SimTime(0), (delay, action) -> later.add(action));
  }

  private void letTimePass() {
    while (!later.isEmpty()) {
      later.remove().run();
    }
  }

  @Test
  void faultsLookAlikeToTheSenderAndDifferInWhatStaysNowAndLater() {
    Map<Fault, String> expected =
        Map.of(
            Fault.LOSE_REQUEST,
            "[a] []",
            Fault.LOSE_REPLY,
            "[a, b, c] [b, c]",
            Fault.CUT_BEHIND,
            "[a, b] [b]",
            Fault.APPLY_LATE,
            "[a] [b, c]",
            Fault.EXPIRE,
            "[] []");
    for (Fault fault : Fault.values()) {
      SimKeeper slow = slowKeeper();
      SimEnsemble process = slow.connect();
      process.failNext(fault, SimEnsemble.touching("/b"));
      assertThat(
              process
                  .session()
                  .pipeline(
                      List.of(
                          List.of(Op.create(Op.Kind.CREATE_EPHEMERAL, "/a", "")),
                          List.of(Op.create("/b", "")),
                          List.of(Op.create("/c", "")))))
          .map(result -> result instanceof MultiResult.Unknown)
          .containsExactly(false, true, true);
      List<String> now = process.session().children("/");
      letTimePass();
      assertThat(now + " " + slow.children("/")).as("%s", fault).isEqualTo(expected.get(fault));
    }
  }

  @Test
  void readsLagUntilASyncARefusalOrTime() {
    SimKeeper slow = slowKeeper();
    Coordinator lagging =
        slow.connect(
                new FaultPlan() {
                  @Override
                  public boolean lags() {
                    return true;
                  }
                })
            .session();
    int count = 0;
    for (Runnable cure :
        List.<Runnable>of(
            lagging::sync, () -> lagging.multi(List.of(Op.delete("/none"))), this::letTimePass)) {
      slow.apply(Op.create("/" + count, ""));
      assertThat(lagging.children("/")).hasSize(count);
      cure.run();
      assertThat(lagging.children("/")).hasSize(++count);
    }
  }

  @Test
  void noSessionBeginsInAnOutage() {
    keeper.setAvailable(false);
    assertThatThrownBy(ensemble::session).isInstanceOf(SessionLostException.class);
    keeper.setAvailable(true);
    assertThat(ensemble.session()).isNotSameAs(session);
  }
}
