package io.coppice.simulation.shared;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.object.sim.SimObjectStore;
import io.coppice.coordination.sim.SimEnsemble;
import io.coppice.replicated.replica.TablePaths;
import io.coppice.replicated.table.SharedSnapshot;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.SimWorld;
import io.coppice.simulation.Weather;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * One random run of a shared table. Inserts into partition 0 are repeated until they are
 * acknowledged. Partition 1 is detached and attached, and partition 2 is dropped and replaced.
 */
final class SharedRun {
  private static final TablePaths TABLE = new TablePaths("/t");
  private static final String CREATE =
      SharedWorld.create(
          "t",
          ", old_parts_lifetime = 3, cleanup_delay_period = 2, shared_storage_sweep_period = 4");
  private static final int INSERTS = 14;
  private static final int MISHAPS = 5;
  private static final Duration TIMEOUT = Duration.ofSeconds(40);

  private final SharedWorld shared;
  private final SimWorld world;
  private final SplittableRandom random;
  private final List<SimReplica> replicas = new ArrayList<>();

  /** The machines that a mishap is busy with. */
  private final Set<SimReplica> troubled = new HashSet<>();

  private final Set<Integer> required = new TreeSet<>();
  private final Set<Integer> allowed = new TreeSet<>();
  private int machines;
  private int lastId;
  private int delayedRequests;
  private boolean calm;

  SharedRun(SharedWorld shared) {
    this.shared = shared;
    this.world = shared.world;
    this.random = world.random().split();
  }

  void run() {
    for (int left = 1 + random.nextInt(3); left > 0; left--) {
      replicas.add(join());
    }
    world.setWeather(new Weather(0.2, 0.05, 0.02 * random.nextDouble(), 0.2));
    List<SimWorld.Task<Boolean>> tasks =
        List.of(
            repeat(INSERTS, 2, this::insert),
            repeat(INSERTS, 2, this::insert),
            repeat(INSERTS, 3, this::change),
            repeat(MISHAPS, 6, this::mishap),
            repeat(MISHAPS, 6, this::mishap),
            repeat(3, 10, this::readWithoutServer),
            repeat(INSERTS, 3, () -> shared.requireRecoverable(TABLE, "0")));
    try {
      tasks.forEach(SimWorld.Task::join);
    } finally {
      shared.requireNoneLost();
    }
    calm = true;
    world.setWeather(Weather.CALM);
    replicas.forEach(replica -> shared.client(replica).faults(SimObjectStore.Faults.NONE));
    insist(() -> attempt(any(), "ALTER TABLE t ATTACH PARTITION 1").isPresent());
    // An upload outlives the machine that sent it, and only a table that exists is swept.
    assertThat(world.runUntil(TIMEOUT, () -> delayedRequests == 0))
        .as("all delayed requests arrive")
        .isTrue();
    shared.check();
    for (SimReplica replica : replicas) {
      assertThat(replica.sql("SELECT id FROM t WHERE length(a) = 9000 AND length(b) = 9000"))
          .map(Integer::valueOf)
          .doesNotHaveDuplicates()
          .containsAll(required)
          .isSubsetOf(allowed);
    }
    replicas.forEach(replica -> replica.sql("DROP TABLE t"));
    world.run(Duration.ofMinutes(1));
    assertThat(shared.bucket.keys()).as("garbage that stays after DROP").isEmpty();
    assertThat(world.keeper().get(TABLE.root())).isEmpty();
  }

  private SimWorld.Task<Boolean> repeat(int times, int seconds, Runnable step) {
    return world.begin(
        () -> {
          for (int i = 0; i < times; i++) {
            pause(seconds);
            step.run();
          }
          return true;
        });
  }

  private void pause(int maxSeconds) {
    world.run(Duration.ofMillis(random.nextInt(1000 * maxSeconds)));
  }

  private SimReplica any() {
    return replicas.get(random.nextInt(replicas.size()));
  }

  private SimReplica join() {
    String name = "r" + machines++;
    shared.store.hook(name, (request, key) -> delay());
    SimReplica machine = shared.add(name);
    insist(() -> attempt(machine, CREATE).isPresent());
    return machine;
  }

  /** A request may arrive many cleanups after it was sent. */
  private void delay() {
    if (!calm) {
      delayedRequests++;
      try {
        world.run(Duration.ofMillis(random.nextInt(random.nextInt(30) == 0 ? 15_000 : 30)));
      } finally {
        delayedRequests--;
      }
    }
  }

  private Optional<List<String>> attempt(SimReplica replica, String statement) {
    try {
      return Optional.of(replica.sql(TIMEOUT, statement));
    } catch (EngineException e) {
      assertThat(e.code()).as(e.getMessage()).isNotEqualTo(ErrorCode.LOGICAL_ERROR);
      assertThat(e.code().kind()).as(e.getMessage()).isNotEqualTo(ErrorCode.Kind.CORRUPTION);
      return Optional.empty();
    }
  }

  private void insist(BooleanSupplier done) {
    assertThat(world.runUntil(Duration.ofMinutes(20), done)).as("a statement succeeds").isTrue();
  }

  private void insert() {
    int id = ++lastId;
    int partition = random.nextInt(4) % 3;
    String statement = SharedWorld.insert("t", id, partition);
    allowed.add(id);
    if (partition == 0) {
      insist(() -> attempt(any(), statement).isPresent());
      required.add(id);
    } else if (attempt(any(), statement).isPresent() && partition == 1) {
      required.add(id);
    }
  }

  private void change() {
    List<String> statements =
        List.of(
            "OPTIMIZE TABLE t SETTINGS alter_sync = 0",
            "ALTER TABLE t UPDATE b = repeat('y', 9000) WHERE id % 2 = " + random.nextInt(2),
            "ALTER TABLE t UPDATE a = repeat('z', 9000) WHERE 1",
            "ALTER TABLE t DETACH PARTITION 1",
            "ALTER TABLE t ATTACH PARTITION 1",
            "ALTER TABLE t DROP PARTITION 2",
            "ALTER TABLE t REPLACE PARTITION 2 FROM t",
            "SELECT max(a), max(b) FROM t");
    attempt(any(), statements.get(random.nextInt(statements.size())));
  }

  private void readWithoutServer() {
    try (SimEnsemble ensemble = world.keeper().connect();
        SharedSnapshot snapshot = SharedSnapshot.take(ensemble.session(), TABLE)) {
      shared.snapshots.add(snapshot);
      pause(20);
      shared.snapshots.remove(snapshot);
    }
  }

  private void mishap() {
    List<Consumer<SimReplica>> mishaps =
        List.of(
            this::crash,
            SimReplica::start,
            this::cut,
            this::freeze,
            this::failRequests,
            this::failRequests,
            this::replace,
            replica -> replica.ensemble().expireSession(Duration.ofSeconds(random.nextInt(3))));
    SimReplica replica = any();
    if (troubled.add(replica)) {
      mishaps.get(random.nextInt(mishaps.size())).accept(replica);
      troubled.remove(replica);
    }
  }

  private void crash(SimReplica replica) {
    SimDisk disk = replica.disk();
    disk.crashAt(disk.operations() + random.nextInt(300));
    pause(4);
    replica.crash();
    pause(10);
    replica.start();
    assertThat(world.logged())
        .as("parts that a power cut has torn")
        .noneMatch(line -> line.contains("broken-on-start"));
  }

  private void cut(SimReplica replica) {
    replica.ensemble().setReachable(false);
    pause(15);
    replica.ensemble().setReachable(true);
  }

  /** The process stands still in the middle of its requests, until long after its session ended. */
  private void freeze(SimReplica replica) {
    boolean[] frozen = {true};
    shared.store.hook(replica.name(), (request, key) -> world.runUntil(TIMEOUT, () -> !frozen[0]));
    pause(4);
    replica.ensemble().setReachable(false);
    pause(25);
    frozen[0] = false;
    shared.store.hook(replica.name(), (request, key) -> delay());
    replica.ensemble().setReachable(true);
  }

  private void failRequests(SimReplica replica) {
    SimObjectStore client = shared.client(replica);
    client.faults(new SimObjectStore.Faults(0.05, 0.1, 0.15, 300)).outage(random.nextInt(4) == 0);
    pause(15);
    client.faults(SimObjectStore.Faults.NONE).outage(false);
  }

  /** A machine loses its disk, or is dropped while it still runs. A new one takes its place. */
  private void replace(SimReplica old) {
    if (random.nextBoolean()) {
      old.crash();
    } else {
      old.ensemble().setReachable(false);
    }
    pause(5);
    SimReplica next = join();
    replicas.set(replicas.indexOf(old), next);
    insist(
        () -> {
          attempt(any(), "SYSTEM DROP REPLICA '" + old.name() + "' FROM TABLE t");
          return world.keeper().get(TABLE.replica(old.name()).root()).isEmpty();
        });
    if (old.up()) {
      old.ensemble().setReachable(true);
      attempt(old, SharedWorld.insert("t", 0, 0)); // it must not get in
      pause(5);
      old.crash();
    }
  }
}
