package io.coppice.simulation.move;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.protocol.TableStatus;
import io.coppice.query.shard.TableStatuses;
import io.coppice.replicated.exchange.SimPartTransport;
import io.coppice.replicated.plan.MoveWatch;
import io.coppice.replicated.table.ReplicatedTable;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.SimWorld;
import io.coppice.simulation.Weather;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.function.BiPredicate;
import java.util.function.Supplier;

/**
 * Two commands move partitions while clients insert, merge and mutate, and machines fail. In the
 * end each row is there once, and each mutation for all shards has changed it once.
 */
final class MoveRun {
  private static final int PARTITIONS = 3;
  private static final int FIRST_ROWS = 12;
  private static final String QUEUE = "/clickhouse/task_queue/ddl";

  private final MoveWorld grid;
  private final SimWorld world;
  private final BiPredicate<TableStatus, TableStatus> canTakeOver;
  private final SplittableRandom random;
  private final Set<Long> inserted = new TreeSet<>();
  private long nextKey = FIRST_ROWS;

  MoveRun(MoveWorld grid, BiPredicate<TableStatus, TableStatus> canTakeOver) {
    this.canTakeOver = canTakeOver;
    this.grid = grid;
    this.world = grid.world;
    this.random = world.random().split();
  }

  void play() {
    for (long key = 0; key < FIRST_ROWS; key++) {
      insert(key, key % 4 == 0 ? List.of("c") : List.of("a", "b"));
    }
    world.settle();
    world.setWeather(new Weather(0.3, 0.05, 0.01 * random.nextInt(3), 0.2));
    for (SimPartTransport.Fault fault : SimPartTransport.Fault.values()) {
      world.transport().chance(fault, fault == SimPartTransport.Fault.DELAY ? 0.5 : 0.01);
    }
    List<SimWorld.Task<Boolean>> tasks = new ArrayList<>();
    for (int command = 0; command < 2; command++) {
      Set<Integer> emptied = random.nextInt(3) == 0 ? Set.of() : Set.of(1 + random.nextInt(2));
      Duration patience = random.nextInt(3) == 0 ? someTime() : Duration.ofMinutes(20);
      tasks.add(repeat(1, () -> unlessAway(() -> grid.rebalance(emptied, patience))));
      tasks.add(
          repeat(
              8,
              () ->
                  insert(nextKey++, random.nextBoolean() ? List.of("a", "b") : List.of("c", "d"))));
    }
    tasks.add(repeat(3, () -> unlessAway(() -> anyMachine().sql("OPTIMIZE TABLE t FINAL"))));
    tasks.add(repeat(random.nextInt(4), this::mutate));
    tasks.add(repeat(random.nextInt(3), this::fail));
    tasks.add(repeat(20, this::readAllShards));
    tasks.forEach(SimWorld.Task::join);

    world.setWeather(Weather.CALM);
    world.transport().calm();
    assertThat(world.runUntil(Duration.ofMinutes(30), this::drained)).as("DDL ends").isTrue();
    world.settle();
    check();
    grid.rebalance(Set.of(1), Duration.ofMinutes(20));
    world.check();
    assertThat(grid.machine("b").sql("SELECT count() FROM t")).containsExactly("0");
    check();
  }

  private Duration someTime() {
    return Duration.ofNanos((long) (1e6 * Math.pow(2000, random.nextDouble())));
  }

  private SimReplica anyMachine() {
    return grid.machines.get(random.nextInt(grid.machines.size()));
  }

  private SimWorld.Task<Boolean> repeat(int times, Runnable step) {
    return world.begin(
        () -> {
          for (int i = 0; i < times; i++) {
            world.run(someTime());
            step.run();
          }
          return true;
        });
  }

  /** Whether it has succeeded. Only the errors that a client must expect are passed over. */
  private static boolean unlessAway(Supplier<?> work) {
    try {
      return work.get() != null;
    } catch (EngineException e) {
      if (e.code().retry() == ErrorCode.Retry.NEVER
          && e.code() != ErrorCode.CHECKSUM_DOESNT_MATCH
          && e.code() != ErrorCode.CORRUPTED_DATA) {
        throw e;
      }
      return false;
    }
  }

  /** Retries within the shard. Some clients send a row again much later, when it may have moved. */
  private void insert(long key, List<String> shard) {
    int quorum = key >= FIRST_ROWS && key % 5 == 0 ? 2 : 0;
    for (int times = 1 + random.nextInt(2); times > 0; ) {
      String statement =
          "INSERT INTO t SETTINGS insert_quorum = %s VALUES (%s, %s, 0)"
              .formatted(quorum, key, key % PARTITIONS);
      SimReplica machine = grid.machine(shard.get(random.nextInt(shard.size())));
      times -= unlessAway(() -> machine.sql(statement)) ? 1 : 0;
      if (times > 0) {
        world.run(someTime());
      }
    }
    inserted.add(key);
  }

  /**
   * As an initiator that avoids stale replicas: first every status, and then the queries. Another
   * replica takes over from one that fails.
   */
  private void readAllShards() {
    unlessAway(
        () -> {
          List<Asked> asked =
              MoveWorld.GRID.shards().stream()
                  .map(shard -> ask(shard, random.nextInt(shard.replicas().size())))
                  .toList();
          List<String> keys = new ArrayList<>();
          for (Asked first : asked) {
            world.run(someTime());
            boolean connected = random.nextInt(3) > 0;
            if (!connected || !unlessAway(() -> keys.addAll(first.read()))) {
              Asked next =
                  ask(first.shard(), (first.number() + 1) % first.shard().replicas().size());
              if (!canTakeOver.test(first.moves(), next.moves())) {
                return false;
              }
              world.run(someTime());
              keys.addAll(next.read());
            }
          }
          return assertThat(keys)
              .as("a query reads each row once")
              .hasSize(FIRST_ROWS)
              .doesNotHaveDuplicates();
        });
  }

  /** A replica that has told its status. */
  private record Asked(
      Cluster.Shard shard,
      int number,
      SimReplica machine,
      ReplicatedTable replica,
      MoveWatch.Mark mark) {
    TableStatus moves() {
      return TableStatuses.moves(List.of(mark));
    }

    List<String> read() {
      List<String> keys = machine.sql("SELECT k FROM t WHERE k < " + FIRST_ROWS);
      return machine.call(
          Duration.ofMinutes(1),
          engine -> {
            mark.requireNoMove();
            requireFresh(replica);
            return keys;
          });
    }
  }

  private Asked ask(Cluster.Shard shard, int number) {
    SimReplica machine = grid.machine(shard.replicas().get(number).host());
    ReplicatedTable replica = machine.table("t").replica().orElseThrow();
    requireFresh(replica);
    return new Asked(
        shard,
        number,
        machine,
        replica,
        machine.call(Duration.ofMinutes(1), engine -> replica.markMoves()));
  }

  private static void requireFresh(ReplicatedTable replica) {
    if (replica.readOnly()) {
      throw new EngineException(ErrorCode.TABLE_IS_READ_ONLY, "a stale replica");
    }
  }

  private void mutate() {
    SimReplica machine = anyMachine();
    if (!grid.isStarting(machine)) {
      unlessAway(
          () ->
              machine.sql(
                  "ALTER TABLE t ON CLUSTER grid UPDATE v = v + 1 WHERE k < %s SETTINGS distributed_ddl_task_timeout = 0"
                      .formatted(FIRST_ROWS)));
    }
  }

  private void fail() {
    SimReplica machine = anyMachine();
    switch (random.nextInt(3)) {
      case 0 -> {
        machine.ensemble().expireSession();
        return;
      }
      case 1 -> machine.stop();
      default -> machine.crash();
    }
    do {
      world.run(someTime());
    } while (!unlessAway(
        () -> {
          grid.restart(machine);
          return machine;
        }));
  }

  private boolean drained() {
    return world.keeper().children(QUEUE).stream()
        .allMatch(
            entry ->
                world.keeper().children(QUEUE + "/" + entry + "/finished").size()
                    == grid.machines.size());
  }

  private void check() {
    int mutations = world.keeper().children(QUEUE).size();
    assertThat(grid.ofAllShards("SELECT k FROM t"))
        .as("each row once")
        .isEqualTo(inserted.stream().map(String::valueOf).sorted().toList());
    assertThat(grid.ofAllShards("SELECT v FROM t WHERE k < " + FIRST_ROWS))
        .as("each mutation once")
        .containsOnly(Integer.toString(mutations));
  }
}
