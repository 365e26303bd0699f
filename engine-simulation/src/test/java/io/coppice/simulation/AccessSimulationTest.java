package io.coppice.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.ForwardingCoordinator;
import io.coppice.coordination.MultiResult;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.Znode;
import io.coppice.engine.access.AccessState;
import io.coppice.engine.access.Entity;
import io.coppice.engine.access.Permissions;
import io.coppice.fixtures.Sweep;
import io.coppice.language.access.EntityKind;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Administrators change the same users on three servers, while replies are lost, reads lag and
 * machines lose power. No acknowledged change may be lost, no server may ever see a grant without
 * the row policy that came before it, and in the end all servers agree.
 */
@Tag("simulation")
@Tag("sweep")
class AccessSimulationTest {
  private static final String ROOT = "/clickhouse/access";
  private static final int CLIENTS = 3;
  private static final int STEPS = 4;

  @Test
  void serversShareTheirUsers() {
    AtomicInteger failures = new AtomicInteger();
    Seeds.until(Seeds.count(Sweep.size(5, 60)), () -> failures.get() > 0)
        .forEach(seed -> failures.addAndGet(run(seed, session -> session)));
    assertThat(failures.get()).as("statements that failed and were sent again").isPositive();
  }

  private static void assertCaught(UnaryOperator<Coordinator> fault, String by) {
    assertThatThrownBy(() -> LongStream.range(0, 60).forEach(seed -> run(seed, fault)))
        .hasMessageContaining(by);
  }

  @Test
  @Tag("extended")
  void writesWithoutVersionsAreCaught() {
    assertCaught(Unversioned::new, "acknowledged grants");
  }

  @Test
  void aServerWithoutWatchesIsCaught() {
    assertCaught(Deaf::new, "acknowledged grants");
  }

  @Test
  @Tag("extended")
  void aReadThatIsNotConfirmedIsCaught() {
    assertCaught(LateWatches::new, "without their row policy");
  }

  /** Returns how many attempts failed. */
  private static int run(long seed, UnaryOperator<Coordinator> sessions) {
    try (SimWorld world = new SimWorld(seed)) {
      List<SimReplica> machines =
          Stream.of("a", "b", "c")
              .map(name -> world.add(name, config -> config, sessions))
              .toList();
      machines.forEach(AccessSimulationTest::share);
      machines.get(0).sql("CREATE USER u IDENTIFIED BY 'secret'");
      Set<String> unguarded = new TreeSet<>();
      world
          .keeper()
          .observe((session, ops, result) -> machines.forEach(machine -> look(machine, unguarded)));
      world.setWeather(new Weather(0.4, 0.05, 0.04, 0.2));
      List<SimWorld.Task<Integer>> clients =
          IntStream.range(0, CLIENTS)
              .mapToObj(client -> world.begin(() -> administer(world, machines, client)))
              .toList();
      for (int cuts = world.random().nextInt(3); cuts > 0; cuts--) {
        world.run(Duration.ofMillis(world.random().nextInt(2000)));
        SimReplica victim = machines.get(world.random().nextInt(machines.size()));
        if (world.random().nextBoolean()) {
          victim.ensemble().expireSession();
        } else {
          victim.crash();
          victim.start();
          share(victim);
        }
      }
      int failures = clients.stream().mapToInt(SimWorld.Task::join).sum();
      world.setWeather(Weather.CALM);
      world.run(Duration.ofMinutes(2));
      for (SimReplica machine : machines) {
        assertThat(machine.sql("SELECT count() FROM system.grants WHERE user_name = 'u'"))
            .as("acknowledged grants on %s, seed %d", machine, seed)
            .containsExactly(Integer.toString(CLIENTS * STEPS));
        assertThat(machine.sql("SHOW ROLES"))
            .as("seed %d", seed)
            .containsExactly("r0", "r1", "r2", "r3");
        assertThat(machine.sql("SHOW ACCESS"))
            .as("seed %d", seed)
            .isEqualTo(machines.get(0).sql("SHOW ACCESS"));
      }
      assertThat(unguarded)
          .as("tables that were granted without their row policy, seed %d", seed)
          .isEmpty();
      assertThat(world.keeper().children(ROOT + "/R"))
          .as("seed %d", seed)
          .containsExactly("r0", "r1", "r2", "r3");
      assertThat(world.keeper().children(ROOT + "/uuid"))
          .as("seed %d", seed)
          .hasSize(1 + STEPS + CLIENTS * STEPS);
      assertThat(world.keeper().children(ROOT + "/P")).contains("p%20ON%20d%2Et0_0");
      return failures;
    }
  }

  private static void share(SimReplica machine) {
    machine.call(
        Duration.ofMinutes(5),
        engine -> {
          engine.replicateAccess(ROOT);
          return engine;
        });
  }

  /** Notes the tables that a statement of the user could now read without a policy. */
  private static void look(SimReplica machine, Set<String> unguarded) {
    if (!machine.up() || !machine.engine().access().replicated()) {
      return;
    }
    AccessState state = machine.engine().access().state();
    for (Entity user : state.all(EntityKind.USER)) {
      Permissions access = state.access(user.id(), Optional.empty()).orElseThrow().permissions();
      user.rights().entries().stream()
          .map(entry -> entry.right().path())
          .filter(table -> !access.hasPolicy(table))
          .forEach(table -> unguarded.add(table + " on " + machine));
    }
  }

  /** Every statement may be sent again. All clients create the same roles. */
  private static int administer(SimWorld world, List<SimReplica> machines, int client) {
    int failures = 0;
    for (int step = 0; step < STEPS; step++) {
      String table = "d.t" + client + "_" + step;
      for (String sql :
          List.of(
              "CREATE ROLE IF NOT EXISTS r" + step,
              "CREATE ROW POLICY IF NOT EXISTS p ON "
                  + table
                  + " USING k = 1"
                  + (step % 2 == 0 ? " TO u" : ""),
              "ALTER ROW POLICY p ON " + table + " TO u",
              "GRANT SELECT ON " + table + " TO u")) {
        while (!done(machines.get(world.random().nextInt(machines.size())), sql)) {
          failures++;
          world.run(Duration.ofMillis(world.random().nextInt(1000)));
        }
      }
    }
    return failures;
  }

  private static boolean done(SimReplica machine, String sql) {
    try {
      // A server opens its ports only when it has its store.
      if (!machine.engine().access().replicated()) {
        return false;
      }
      machine.sql(sql);
      return true;
    } catch (EngineException e) {
      assertThat(e.code().retry()).as("%s", e).isNotEqualTo(ErrorCode.Retry.NEVER);
      return false;
    }
  }

  /** A planted fault: a write does not require the version that was read. */
  private static final class Unversioned extends ForwardingCoordinator {
    Unversioned(Coordinator session) {
      super(session);
    }

    @Override
    public List<MultiResult> pipeline(List<List<Op>> transactions) {
      return session.pipeline(
          transactions.stream()
              .map(
                  ops ->
                      ops.stream()
                          .map(op -> new Op(op.kind(), op.path(), op.data(), Op.ANY))
                          .toList())
              .toList());
    }
  }

  /** A planted fault: no watch is left. */
  private static final class Deaf extends ForwardingCoordinator {
    Deaf(Coordinator session) {
      super(session);
    }

    @Override
    public List<Optional<Znode>> read(List<Read> reads) {
      return session.read(
          reads.stream()
              .map(read -> new Read(read.path(), read.ofChildren(), Optional.empty()))
              .toList());
    }
  }

  /**
   * A planted fault: a watch may run after a later answer, so a changed znode passes for current.
   */
  private static final class LateWatches extends ForwardingCoordinator {
    private record Unordered(Runnable watch) implements Runnable {
      @Override
      public void run() {
        watch.run();
      }
    }

    LateWatches(Coordinator session) {
      super(session);
    }

    @Override
    public List<Optional<Znode>> read(List<Read> reads) {
      return session.read(
          reads.stream()
              .map(
                  read ->
                      read.watch().map(watch -> read.watched(new Unordered(watch))).orElse(read))
              .toList());
    }
  }
}
