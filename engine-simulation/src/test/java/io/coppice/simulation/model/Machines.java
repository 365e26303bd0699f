package io.coppice.simulation.model;

import io.coppice.backup.BackupConfig;
import io.coppice.backup.store.Destinations;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.time.TimeSource;
import io.coppice.coordination.Op;
import io.coppice.coordination.sim.Fault;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.Table;
import io.coppice.engine.background.BackgroundTask;
import io.coppice.engine.storage.DiskConfig;
import io.coppice.engine.storage.StorageConfig;
import io.coppice.engine.storage.StoragePolicy;
import io.coppice.engine.storage.Volume;
import io.coppice.simulation.SimBucket;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.SimWorld;
import io.coppice.simulation.Weather;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;
import java.util.function.Predicate;

/** The simulated machines of a script, and the ways to hold their work back or to break it off. */
final class Machines implements AutoCloseable {
  /** Longer than the two minutes for which a statement waits for replicas. */
  static final Duration TIMEOUT = Duration.ofSeconds(200);

  static final String COLD_DISK = "disks/cold";

  private static final Duration MAX_STALL = Duration.ofSeconds(25);
  private static final List<String> STOPPABLE =
      List.of(
          "MERGES",
          "TTL MERGES",
          "MOVES",
          "FETCHES",
          "REPLICATED SENDS",
          "REPLICATION QUEUES",
          "PULLING REPLICATION LOG",
          "CLEANUP");

  final SimWorld world;
  final Script.World kind;
  final List<SimReplica> all = new ArrayList<>();
  final Disk backups;

  /** The machines and tables of the DETACH TABLE statements since the last rest. */
  final Set<List<String>> detachedTables = new LinkedHashSet<>();

  /** The machines that may have yet to fetch old rows, as for a new replica. */
  final Set<SimReplica> newReplicas = new HashSet<>();

  final Set<String> freezes = new HashSet<>();

  /** The names of the FREEZEs whose rows the model knows. */
  final Set<String> knownFreezes = new HashSet<>();

  /** The SYSTEM STOP commands since the last rest. */
  final Set<String> stopped = new HashSet<>();

  /** Merges and mutations of plain tables that have begun. A statement's wait finishes them. */
  private final Deque<BackgroundTask> begunTasks = new ArrayDeque<>();

  private final Set<SimReplica> killed = new HashSet<>();

  /** Counts up to disarm the faults that wait for a request. */
  private int faultEpoch;

  private boolean mayApplyLate;
  private Optional<SimReplica> stalling = Optional.empty();
  private boolean stalled;
  private Optional<Thread> lastStalled = Optional.empty();

  Machines(Script.World kind, PlantedFault fault) {
    this.kind = kind;
    world = new SimWorld(kind.seed());
    backups = new SimDisk(kind.seed());
    world.setWeather(new Weather(0.3, 0.02, 0, 0));
    SimBucket bucket = new SimBucket(world);
    for (String name : List.of("a", "b", "c").subList(0, kind.machineCount())) {
      all.add(
          world.add(
              name, config -> fault.configure(configure(name, config, bucket)), fault::decorate));
    }
    all.forEach(this::allowBackups);
  }

  private EngineConfig configure(String name, EngineConfig config, SimBucket bucket) {
    try {
      config.disk().createDirectories(COLD_DISK);
      config.disk().createDirectories("disks/s3");
      config.disk().syncDirectory("");
      config.disk().syncDirectory("disks");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    EngineConfig timed = config.withTime(new Clock(config.time()));
    return kind.storage() == Script.Storage.SHARED
        ? bucket.configure(name, timed, (SimDisk) config.disk())
        : timed.withStorage(
            StorageConfig.NONE
                .withDisk(DiskConfig.of("cold", config.disk().within(COLD_DISK)))
                .withPolicy(
                    StoragePolicy.of(
                        "tiers", Volume.of("hot", "default"), Volume.of("cold", "cold"))));
  }

  private void allowBackups(SimReplica machine) {
    machine
        .engine()
        .backups()
        .configure(BackupConfig.DEFAULT.withDestinations(Destinations.NONE.withDisk("b", backups)));
  }

  /** Opens a machine's directory as another process would. */
  static Engine openReadOnly(SimReplica machine) {
    EngineConfig own = machine.engine().config();
    return Engine.open(
        EngineConfig.on(machine.disk())
            .withStorage(own.storage())
            .withTime(own.time())
            .withThreads(1)
            .withBackgroundThreads(0)
            .withReadOnly(true));
  }

  Optional<SimReplica> find(String name) {
    return all.stream().filter(machine -> machine.name().equals(name)).findFirst();
  }

  long nowSeconds() {
    return world.time().wallMillis() / 1000;
  }

  /** Whether a running machine shows the results of all statements so far. */
  boolean isCurrent(SimReplica machine) {
    return kind.replicated()
        ? world.isSettled(machine) && showsTransactions(machine)
        : machine.engine().tables().stream().noneMatch(Machines::hasMutations);
  }

  /** A replica shows a transaction in a task of its own, after the last entry of its queue. */
  private static boolean showsTransactions(SimReplica machine) {
    return machine.engine().tables().stream()
        .flatMap(table -> table.replica().stream())
        .noneMatch(one -> one.hasPendingTransactions() || one.isBehindTransactions());
  }

  static boolean hasMutations(Table table) {
    return table.mutations().stream().anyMatch(mutation -> !mutation.toDo().isEmpty());
  }

  // Crashes

  /** Lets the next crash of a machine end only its process, or cut its power. */
  void crashesBy(SimReplica machine, boolean kill) {
    if (kill) {
      killed.add(machine);
    } else {
      killed.remove(machine);
    }
  }

  void crash(SimReplica machine) {
    machine.crash();
    finishTasks();
  }

  void restart(SimReplica machine) {
    finishTasks();
    if (kind.storage() == Script.Storage.SHARED && machine.disk().crashed()) {
      newReplicas.add(machine); // it does not sync what it can fetch again from the bucket
    }
    if (killed.remove(machine)) {
      machine.startAfterKill();
    } else {
      machine.start();
    }
    allowBackups(machine);
  }

  // Requests to ZooKeeper

  private Predicate<List<Op>> atRequest(int number) {
    int epoch = faultEpoch;
    int[] seen = {0};
    return ops -> epoch == faultEpoch && !ops.isEmpty() && ++seen[0] == number;
  }

  void failAt(SimReplica machine, int request, Fault fault) {
    mayApplyLate |= fault == Fault.APPLY_LATE;
    machine.ensemble().failNext(fault, atRequest(request));
  }

  void crashAt(SimReplica machine, int request) {
    SimDisk disk = machine.disk();
    machine.ensemble().afterNext(atRequest(request), disk::crash);
  }

  /** Waits until no request of a failed statement can take effect any more. */
  void awaitLateRequests() {
    if (mayApplyLate) {
      world.run(Weather.LONGEST_LINGER.plusSeconds(1));
    }
  }

  /** Holds a request back until {@link #release}, or for some seconds. */
  void stallAt(SimReplica machine, int request) {
    stalling = Optional.of(machine);
    machine.ensemble().beforeNext(atRequest(request), () -> stall(machine));
  }

  /** Holds the calling task back, if its machine is to stall. */
  void stall(SimReplica machine) {
    if (willStall(machine)) {
      stalled = true;
      lastStalled = Optional.of(Thread.currentThread());
      SimDisk disk = machine.disk();
      world.runUntil(MAX_STALL, () -> !stalled || disk.crashed());
      stalled = false;
      stalling = Optional.empty();
    }
  }

  boolean willStall(SimReplica machine) {
    return !stalled && stalling.equals(Optional.of(machine));
  }

  boolean stalled() {
    return stalled;
  }

  /** Whether the stalled request is a client's own, and not one of background work. */
  boolean holds(Client client) {
    return stalled && lastStalled.equals(client.thread);
  }

  void release() {
    stalled = false;
    stalling = Optional.empty();
  }

  void disarm() {
    faultEpoch++;
    release();
  }

  // Background work of plain tables

  void beginTask(Table table) throws IOException {
    table.storage().nextWork().ifPresent(begunTasks::add);
  }

  boolean hasTasks() {
    return !begunTasks.isEmpty();
  }

  /** Returns whether there were any. */
  boolean finishTasks() {
    boolean any = !begunTasks.isEmpty();
    while (!begunTasks.isEmpty()) {
      try (BackgroundTask task = begunTasks.remove()) {
        try {
          while (task.advance()) {}
        } catch (IOException | EngineException e) {
          task.failed(e);
        }
      }
    }
    return any;
  }

  /** Starts the machines that are down, and attaches their tables. */
  void reachAll() {
    disarm();
    finishTasks();
    for (SimReplica machine : all) {
      if (!machine.up()) {
        restart(machine);
      }
      machine.ensemble().setReachable(true);
    }
    for (List<String> detached : detachedTables) {
      try {
        find(detached.get(0)).orElseThrow().sql("ATTACH TABLE IF NOT EXISTS " + detached.get(1));
      } catch (EngineException e) {
        // The table has been attached and dropped since. Otherwise the next read misses it.
        world.trace(e::getMessage);
      }
    }
    detachedTables.clear();
  }

  /** Starts all that is down, detached or stopped. */
  void startAll() {
    reachAll();
    STOPPABLE.stream()
        .filter(stopped::contains)
        .forEach(what -> world.everywhere("SYSTEM START " + what));
    stopped.clear();
  }

  /** Runs all background work. A failed part of a plain table waits before it is retried. */
  void finishWork() {
    awaitLateRequests();
    mayApplyLate = false;
    if (kind.replicated()) {
      world.run(Duration.ofMillis(300));
      world.settle();
      if (!world.runUntil(TIMEOUT, () -> world.running().stream().allMatch(this::isCurrent))) {
        throw new AssertionError("no rest: a transaction stays hidden");
      }
      return;
    }
    SimReplica machine = all.get(0);
    boolean finished =
        world.runUntil(
            Duration.ofMinutes(10),
            () -> {
              machine.engine().runBackgroundWork();
              return isCurrent(machine);
            });
    if (!finished) {
      throw new AssertionError(
          "no rest: "
              + machine.sql(
                  "SELECT command, latest_fail_reason FROM system.mutations WHERE NOT is_done"));
    }
  }

  @Override
  public void close() {
    disarm();
    finishTasks();
    world.close();
  }

  /** Lets others run while a statement waits for a condition of the JVM. */
  private final class Clock implements TimeSource {
    private final TimeSource time;

    Clock(TimeSource time) {
      this.time = time;
    }

    @Override
    public long wallMillis() {
      return time.wallMillis();
    }

    @Override
    public long monotonicNanos() {
      return time.monotonicNanos();
    }

    @Override
    public void pause(Duration length) {
      time.pause(length);
    }

    @Override
    public void await(Lock lock, Condition signal, long untilNanos) throws InterruptedException {
      if (!world.isInside()) {
        time.await(lock, signal, untilNanos); // the thread of an appender
        return;
      }
      lock.unlock();
      try {
        if (!finishTasks()) {
          pause(Duration.ofNanos(Math.min(untilNanos - monotonicNanos(), 200_000_000)));
        }
      } finally {
        lock.lock();
      }
    }
  }
}
