package io.coppice.simulation.shared;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.seed.Seeds;
import io.coppice.coordination.Op;
import io.coppice.coordination.sim.Fault;
import io.coppice.coordination.sim.SimEnsemble;
import io.coppice.simulation.SimClient;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.SimWorld;
import java.time.Duration;
import java.util.List;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Transactions on shared tables. */
@Tag("simulation")
class SharedTransactionsTest {
  private static final String SUMS = "SELECT (SELECT sum(id) FROM t), (SELECT sum(id) FROM u)";

  private static void commit(SimReplica on, int id) {
    try (SimClient client = on.connect()) {
      client.transaction(List.of(SharedWorld.insert("t", id, 0), SharedWorld.insert("u", id, 0)));
    }
  }

  @Test
  void theTablesOfATransactionAreRestoredFromOneReplica() {
    try (SharedWorld shared = new SharedWorld(Seeds.seed())) {
      SimWorld world = shared.world;
      SimReplica a = shared.add("a");
      SimReplica b = shared.add("b");
      world.everywhere(SharedWorld.create("t", ""));
      world.everywhere(SharedWorld.create("u", ""));
      commit(a, 1);
      world.settle();
      b.sql("SYSTEM STOP PULLING REPLICATION LOG");
      commit(a, 10);
      world.loseZnodes();
      world.run(Duration.ofMinutes(1));
      b.sql("SYSTEM START PULLING REPLICATION LOG");
      a.sql("SYSTEM RESTORE REPLICA t");
      assertThatThrownBy(() -> b.sql("SYSTEM RESTORE REPLICA u"))
          .hasMessageContaining("replica a has begun");
      b.sql("SYSTEM RESTORE REPLICA t");
      a.sql("SYSTEM RESTORE REPLICA u");
      world.run(Duration.ofMinutes(1));
      assertThatThrownBy(() -> b.sql(SUMS)).hasMessageContaining("a part of a transaction");
      b.sql("SYSTEM RESTORE REPLICA u");
      world.run(Duration.ofSeconds(5));
      world.running().forEach(one -> assertThat(one.sql(SUMS)).containsExactly("11\t11"));
    }
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(booleans = {false, true})
  void aCommitWithoutAnAnswerKeepsItsObjectsAndCountsOnce(boolean znodesAreLost) {
    try (SharedWorld shared = new SharedWorld(Seeds.seed())) {
      SimWorld world = shared.world;
      SimReplica a = shared.add("a");
      SimReplica b = shared.add("b");
      world.everywhere(SharedWorld.create("t", ""));
      world.everywhere(SharedWorld.create("u", ""));
      commit(a, 1);
      world.settle();
      Predicate<List<Op>> logging = SimEnsemble.touching("/log/log-");
      a.ensemble().failNext(Fault.LOSE_REPLY, logging);
      if (znodesAreLost) {
        a.ensemble()
            .afterNext(
                logging,
                () -> {
                  world.run(Duration.ofSeconds(1)); // b fetches the rows
                  world.loseZnodes();
                });
        assertThatThrownBy(() -> commit(a, 10)).hasMessageContaining("may have been committed");
        for (SimReplica machine : List.of(b, a)) {
          machine.sql("SYSTEM RESTORE REPLICA t");
          machine.sql("SYSTEM RESTORE REPLICA u");
        }
      } else {
        commit(a, 10);
      }
      world.run(Duration.ofHours(1));
      for (SimReplica machine : world.running()) {
        assertThat(machine.sql(SUMS)).containsExactly("11\t11");
        assertThat(machine.sql("SELECT sum(length(a || b)) FROM t")).containsExactly("36000");
      }
      shared.requireNoneLost();
    }
  }
}
