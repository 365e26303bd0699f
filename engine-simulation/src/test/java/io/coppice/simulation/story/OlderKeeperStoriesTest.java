package io.coppice.simulation.story;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.ForwardingCoordinator;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.Znode;
import io.coppice.coordination.sim.Fault;
import io.coppice.coordination.tree.ZnodeTree;
import io.coppice.fixtures.Sweep;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.SimWorld;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The coordinator is restored from a copy. Regression: later rows left the table on all replicas.
 */
@Tag("simulation")
class OlderKeeperStoriesTest extends TwoReplicas {
  private static final String RESTORE = "SYSTEM RESTORE REPLICA t";

  /** What the machines do while the coordinator is restored. */
  enum Machines {
    RUN,
    STOP,
    CRASH
  }

  private void setBack(ZnodeTree copy, Machines machines) {
    if (machines != Machines.RUN) {
      Stream.of(a, b).forEach(machines == Machines.STOP ? SimReplica::stop : SimReplica::crash);
    }
    world.restoreZnodes(copy);
    if (machines != Machines.RUN) {
      Stream.of(a, b).forEach(SimReplica::start);
    }
    seconds(60);
  }

  private ZnodeTree copyWithOneRow() {
    create("old_parts_lifetime = 0");
    insert(a, 1);
    world.settle();
    return world.keeper().copy();
  }

  private void outdate(Machines machines) {
    ZnodeTree copy = copyWithOneRow();
    insert(a, 2);
    insert(b, 3);
    world.settle();
    setBack(copy, machines);
  }

  private void requireReadOnlyWith(List<Integer> rows, SimReplica... machines) {
    for (SimReplica machine : machines) {
      assertThat(rows(machine)).as("rows of %s", machine).isEqualTo(rows);
      assertThat(refused(ErrorCode.TABLE_IS_READ_ONLY, () -> insert(machine, 99)))
          .contains("is older", "SYSTEM RESTORE REPLICA default.t");
      assertThat(detached(machine)).isEmpty();
    }
  }

  @ParameterizedTest
  @EnumSource
  void replicasStayReadOnlyUntilTheyAreRestored(Machines machines) {
    outdate(machines);
    requireReadOnlyWith(List.of(1, 2, 3), a, b);
    b.start();
    requireReadOnlyWith(List.of(1, 2, 3), b);
    a.sql(RESTORE);
    assertThat(rows(b)).containsExactly(1, 2, 3);
    b.sql(RESTORE);
    insert(b, 4);
    a.start();
    endsWith(1, 2, 3, 4);
    assertThat(detached(a)).isEqualTo(detached(b)).isEmpty();
    refused(ErrorCode.BAD_ARGUMENTS, () -> a.sql(RESTORE));
  }

  @Test
  void aCopyThatLacksNothingNeedsNoRestore() {
    setBack(copyWithOneRow(), Machines.RUN);
    insert(b, 2);
    endsWith(1, 2);
  }

  @Test
  void theRightZnodesOrTheFlagEndTheReadOnlyState() {
    ZnodeTree copy = copyWithOneRow();
    world.everywhere("SYSTEM STOP MERGES");
    insert(a, 2);
    world.settle();
    ZnodeTree newest = world.keeper().copy();
    setBack(copy, Machines.RUN);
    requireReadOnlyWith(List.of(1, 2), a, b);
    setBack(newest, Machines.RUN);
    endsWith(1, 2);
    setBack(copy, Machines.STOP);
    Stream.of(a, b)
        .forEach(
            one ->
                world
                    .keeper()
                    .apply(Op.create("/t/replicas/" + one + "/flags/force_restore_data", "")));
    seconds(60);
    a.start();
    endsWith(1);
    assertThat(world.keeper().children("/t/replicas/a/flags")).isEmpty();
    assertThat(
            a.sql(
                "SELECT fields['problem'] FROM system.coppice_status WHERE fields['kind'] = 'set_aside_parts'"))
        .singleElement()
        .asString()
        .contains("detached/ignored_");
  }

  private void outdateOnlyA() {
    ZnodeTree copy = copyWithOneRow();
    b.stop();
    insert(a, 2);
    a.crash();
    world.restoreZnodes(copy);
    Stream.of(a, b).forEach(SimReplica::start);
    seconds(60);
  }

  @Test
  void aReplicaThatSawNothingNewerFollowsTheRestore() {
    outdateOnlyA();
    assertThat(replica(b).readOnly()).isFalse();
    a.sql(RESTORE);
    assertThat(refused(ErrorCode.TABLE_IS_READ_ONLY, () -> insert(b, 3)))
        .contains("SYSTEM RESTORE REPLICA");
    b.sql(RESTORE);
    endsWith(1, 2);
  }

  @Test
  void ifBothSidesHaveNewRowsTheOperatorChooses() {
    outdateOnlyA();
    insert(b, 3);
    insert(b, 4);
    a.start();
    seconds(60);
    requireReadOnlyWith(List.of(1, 2), a);
    assertThat(refused(ErrorCode.UNEXPECTED_ZOOKEEPER_ERROR, () -> a.sql(RESTORE)))
        .contains("SYSTEM DROP REPLICA 'a'");
    b.sql("SYSTEM DROP REPLICA 'a' FROM TABLE t");
    a.sql(RESTORE);
    endsWith(1, 3, 4);
    assertThat(detached(a)).isNotEmpty();
  }

  /** The replica b commits each result first, which raises the version of the parts of a. */
  private void mergeFirstOnB() {
    for (int i = 0; i < 3; i++) {
      a.sql("SYSTEM STOP MERGES");
      b.sql("OPTIMIZE TABLE t FINAL");
      a.sql("SYSTEM START MERGES");
      a.sql("SYSTEM SYNC REPLICA t");
    }
    a.sql("SYSTEM STOP MERGES");
  }

  /** Only a has the row 2. After the set-back, b gives its block number to the row 3. */
  private void reuseANumber(int secondsBeforeStop) {
    ZnodeTree copy = world.keeper().copy();
    b.stop();
    insert(a, 2);
    seconds(secondsBeforeStop);
    a.stop();
    world.restoreZnodes(copy);
    b.start();
    b.sql("SYSTEM STOP MERGES");
    insert(b, 3);
  }

  private void startsReadOnlyWithItsRow() {
    a.start();
    seconds(60);
    requireReadOnlyWith(List.of(1, 2), a);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void earlierMergesOfAnotherReplicaHideNoSetBack(boolean cleanupBeforeCopy) {
    create();
    insert(b, 1);
    mergeFirstOnB();
    seconds(cleanupBeforeCopy ? 120 : 0);
    reuseANumber(cleanupBeforeCopy ? 0 : 120);
    startsReadOnlyWithItsRow();
  }

  @Test
  void aCommitThatIsAnsweredAfterACleanupCountsOnce() {
    create("cleanup_delay_period = 1");
    world.everywhere("SYSTEM STOP MERGES");
    insert(a, 1);
    a.ensemble().afterNext(COMMIT, () -> seconds(3));
    insert(a, 2);
    a.stop();
    a.start();
    insert(a, 3);
    endsWith(1, 2, 3);
  }

  /** Regression: the restore of a healthy replica deleted the znodes of all. */
  @Test
  void aCommitDuringTheComparisonIsNoSetBack() {
    AtomicBoolean armed = new AtomicBoolean();
    newWorld(
        world.random().nextLong(),
        inner ->
            new ForwardingCoordinator(inner) {
              @Override
              public List<Optional<Znode>> read(List<Read> reads) {
                List<Optional<Znode>> nodes = session.read(reads);
                if (reads.contains(Read.data("/t/replicas/a/parts")) && armed.getAndSet(false)) {
                  insert(a, 1);
                }
                return nodes;
              }
            });
    create();
    world.settle();
    armed.set(true);
    refused(ErrorCode.BAD_ARGUMENTS, () -> a.sql(RESTORE));
    endsWith(1);
  }

  private static void attempt(SimReplica replica) {
    try {
      replica.sql(RESTORE);
    } catch (EngineException e) {
      assertThat(e.code()).as(e.getMessage()).isIn(ErrorCode.NETWORK_ERROR, ErrorCode.UNFINISHED);
    }
  }

  @Tag("sweep")
  @ParameterizedTest
  @EnumSource
  void twoRestoresAtOnceSurviveAFaultAtEveryTransaction(Fault fault) {
    boolean reached = true;
    for (int step = 0; reached; step += Sweep.size(11, 1)) {
      end();
      begin();
      outdate(Machines.RUN);
      AtomicInteger left = new AtomicInteger(step);
      a.ensemble().failNext(fault, ops -> !ops.isEmpty() && left.getAndDecrement() == 0);
      Stream.of(a, b)
          .map(
              one ->
                  world.begin(
                      () -> {
                        attempt(one);
                        return true;
                      }))
          .toList()
          .forEach(SimWorld.Task::join);
      reached = left.getAndSet(-1) < 0 && step < 40;
      endsWith(1, 2, 3);
    }
  }

  private void change(SplittableRandom random, AtomicInteger next) {
    SimReplica on = random.nextBoolean() ? a : b;
    int x = next.incrementAndGet();
    on.sql(
        switch (random.nextInt(8)) {
          case 0 -> "OPTIMIZE TABLE t FINAL";
          case 1 -> "ALTER TABLE t UPDATE v = v + 1 WHERE 1";
          case 2 -> "ALTER TABLE t ADD COLUMN c" + x + " UInt8";
          case 3 -> "ALTER TABLE t DROP PARTITION " + random.nextInt(3);
          default -> "INSERT INTO t (p, x, v) VALUES (%d, %d, 0)".formatted(random.nextInt(3), x);
        });
    world.settle();
    seconds(random.nextInt(3) * 20L);
  }

  private void newWorld(long seed, UnaryOperator<Coordinator> sessions) {
    world.close();
    world = new SimWorld(seed);
    a = world.add("a", config -> config, sessions);
    b = world.add("b", config -> config, sessions);
  }

  /** Random statements run before and after the copy, and the last one is an insert. */
  private void scenario(long seed) {
    newWorld(seed, session -> session);
    SplittableRandom random = world.random();
    AtomicInteger next = new AtomicInteger();
    create("old_parts_lifetime = " + random.nextInt(2) * 100);
    world.settle();
    for (int left = random.nextInt(6); left > 0; left--) {
      change(random, next);
    }
    ZnodeTree copy = world.keeper().copy();
    for (int left = random.nextInt(6); left > 0; left--) {
      change(random, next);
    }
    a.sql("INSERT INTO t (p, x, v) VALUES (0, 1000, 0)");
    world.settle();
    String all = "SELECT * FROM t ORDER BY x";
    List<String> before = a.sql(all);
    setBack(copy, Machines.values()[random.nextInt(3)]);
    for (SimReplica machine : List.of(a, b)) {
      assertThat(machine.sql(all)).as("seed %d: rows of %s", seed, machine).isEqualTo(before);
      assertThat(replica(machine).readOnly())
          .as("seed %d: %s is read-only", seed, machine)
          .isTrue();
    }
    Stream.of(b, a)
        .map(one -> world.begin(() -> one.sql(RESTORE)))
        .toList()
        .forEach(SimWorld.Task::join);
    world.check();
    assertThat(List.of(a.sql(all), b.sql(all))).as("seed %d", seed).containsOnly(before);
  }

  @Tag("sweep")
  @Test
  void noRowIsLostWhateverRanAfterTheCopy() {
    long first = world.random().nextLong(1_000_000_000);
    for (int i = 0; i < Seeds.count(Sweep.size(8, 60)); i++) {
      scenario(first + i);
    }
  }

  /** The planted fault: every znode seems to have the latest version and all numbers used. */
  private static final class AlwaysNewer extends ForwardingCoordinator {
    private final SimWorld world;

    AlwaysNewer(Coordinator session, SimWorld world) {
      super(session);
      this.world = world;
    }

    @Override
    public List<Optional<Znode>> read(List<Read> reads) {
      int version = (int) (world.time().monotonicNanos() / 1_000_000);
      return session.read(reads).stream()
          .map(
              found ->
                  found.map(
                      node ->
                          new Znode(
                              node.data(),
                              node.children(),
                              node.version(),
                              version,
                              node.childCount(),
                              node.createdZxid(),
                              node.modifiedZxid(),
                              node.childrenZxid(),
                              node.createdMillis(),
                              node.modifiedMillis(),
                              node.ephemeralOwner())))
          .toList();
    }
  }

  @Test
  void theChecksCatchAReplicaThatOverlooksTheOlderZnodes() {
    newWorld(world.random().nextLong(), session -> new AlwaysNewer(session, world));
    world.everywhere("SYSTEM STOP MERGES");
    outdate(Machines.RUN);
    assertThatThrownBy(() -> requireReadOnlyWith(List.of(1, 2, 3), a, b))
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining("rows of");
  }
}
