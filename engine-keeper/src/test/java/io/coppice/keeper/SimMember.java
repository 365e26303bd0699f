package io.coppice.keeper;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.disk.Disk;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.time.TimeSource;
import io.coppice.keeper.raft.DigestMismatchException;
import io.coppice.keeper.raft.Handoff;
import io.coppice.keeper.raft.Host;
import io.coppice.keeper.raft.Replica;
import io.coppice.keeper.raft.ReplicaConfig;
import io.coppice.keeper.session.ClientLimits;
import io.coppice.keeper.session.Clients;
import io.coppice.keeper.state.Outcome;
import io.coppice.keeper.store.Changelog;
import io.coppice.keeper.store.Membership;
import io.coppice.keeper.store.Snapshots;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.function.UnaryOperator;

/** One keeper of a {@link Simulation}: a disk that lasts, and a process that comes and goes. */
final class SimMember {
  private static final int FETCH = 23;
  private static final int FORMER_FETCH_BYTES = 21;
  private static final int LAST_FORMER_MESSAGE = 26;
  static final int PIECE = 24;
  static final int ANSWER = 29;

  final int id;
  final List<EngineException> mismatches = new ArrayList<>();
  SimDisk disk;
  UnaryOperator<Disk> diskWrapper = UnaryOperator.identity();
  ReplicaConfig.DigestMode digest = ReplicaConfig.DigestMode.INCREMENTAL;
  private ReplicaConfig.Tampering tampering = ReplicaConfig.Tampering.NONE;
  boolean recover;
  OptionalLong recoverIntervalMillis = OptionalLong.empty();
  Snapshots.Policy snapshots;

  /** If empty, each start draws them. */
  Optional<Changelog.Limits> logLimits = Optional.empty();

  /** Whether it speaks as ba281d02 does: it sends and takes only whole snapshots. */
  boolean former;

  /** Changes what the clients are told of their replica. */
  UnaryOperator<Replica.Listener> listenerWrapper = UnaryOperator.identity();

  /** Until then the replica's thread waits for its disk. */
  long diskStalledUntilMillis;

  boolean retired;
  long pausedUntilMillis;
  long backgroundStalledUntilMillis;

  /** Null while it is down. */
  Incarnation process;

  private final Simulation world;
  private final List<Integer> initialVoters;

  SimMember(Simulation world, int id, List<Integer> initialVoters) {
    this.world = world;
    this.id = id;
    this.initialVoters = initialVoters;
    disk = new SimDisk(world.random.nextLong());
    snapshots =
        new Snapshots.Policy(
            1 + world.random.nextInt(4), world.random.nextInt(100), world.random.nextInt(101));
  }

  /** Takes effect at once, also in a running process. */
  void plant(ReplicaConfig.Tampering fault) {
    tampering = fault;
  }

  void start() {
    if (process != null || retired) {
      return;
    }
    if (disk.crashed()) {
      disk = disk.reboot();
    }
    disk.closeFiles();
    Random random = world.random;
    ReplicaConfig config =
        new ReplicaConfig(
            id,
            initialVoters,
            recover,
            digest,
            world.snapshotDistance,
            world.zstd,
            logLimits.orElseGet(
                () ->
                    new Changelog.Limits(
                        500 + random.nextInt(20_000), 4000 + random.nextInt(20_000))),
            Long.MAX_VALUE,
            1000,
            (committing, index, tree) -> tampering.after(committing, index, tree),
            former ? Snapshots.Policy.FULL : snapshots,
            recoverIntervalMillis);
    Incarnation started = new Incarnation();
    process = started;
    Disk used = diskWrapper.apply(disk);
    try {
      started.replica = new Replica(config, used, used::create, started, started);
    } catch (IOException | RuntimeException e) {
      stopped(e);
      return;
    }
    started.clients.serve(started.handoff);
    started.handoff.attach(started.replica);
    started.replica.start();
  }

  private void stopped(Exception cause) {
    process = null;
    if (cause instanceof DigestMismatchException mismatch && world.expectsMismatch) {
      mismatches.add(mismatch);
    } else if (disk.crashed()) {
      world.count("power cuts");
      restartLater();
    } else if (!(world.isRemoved(id) && cause.getMessage().contains("was removed"))) {
      world.fail(new AssertionError("member " + id + " has stopped", cause));
    }
  }

  /** Ends the process at once. What it wrote without a sync stays, until the next power cut. */
  void kill() {
    if (process != null) {
      process = null;
      restartLater();
    }
  }

  void close() {
    if (process != null) {
      try {
        process.replica.close();
      } catch (IOException e) {
        assertThat(disk.crashed()).as("closing failed with %s", e).isTrue();
      }
      kill();
    }
  }

  private void restartLater() {
    world.after(world.random.nextInt(3000), this::start);
  }

  boolean leads() {
    return process != null && process.replica.leader() == id;
  }

  /** One of a process's two threads. */
  class SimThread implements Host {
    private final Deque<Runnable> held = new ArrayDeque<>();
    private long backgroundFreeMillis;
    Incarnation owner;

    boolean isAlive() {
      return process == owner;
    }

    /** Runs a task now, or in order when a pause is over, unless the process has ended. */
    void run(Runnable task) {
      held.add(task);
      if (held.size() == 1) {
        runHeld();
      }
    }

    private void runHeld() {
      long untilMillis = Math.max(pausedUntilMillis, this == owner ? diskStalledUntilMillis : 0);
      if (isAlive() && untilMillis > nowMillis()) {
        world.after(untilMillis - nowMillis(), this::runHeld);
        return;
      }
      while (isAlive() && !held.isEmpty()) {
        held.element().run();
        held.remove();
        if (isAlive() && leads()) {
          world.checks.leads(id, owner.replica.term());
        }
      }
    }

    @Override
    public void later(Runnable task) {
      schedule(world.random.nextInt(8) == 0 ? 1 : 0, task);
    }

    @Override
    public void schedule(long delayMillis, Runnable task) {
      world.after(delayMillis, () -> run(task));
    }

    @Override
    public void background(Runnable work) {
      long takesMillis = world.random.nextInt(world.random.nextInt(10) == 0 ? 2000 : 50);
      backgroundFreeMillis =
          Math.max(Math.max(backgroundFreeMillis, nowMillis()), backgroundStalledUntilMillis)
              + takesMillis;
      schedule(
          backgroundFreeMillis - nowMillis(),
          () -> {
            work.run();
            // The replica survives a failed snapshot, but no process survives a power cut.
            if (disk.crashed() && isAlive()) {
              kill();
            }
          });
    }

    @Override
    public void send(int member, byte[] message) {
      world.send(id, member, former ? asFormer(message) : message);
    }

    @Override
    public void membersChanged(Membership membership) {}

    @Override
    public TimeSource time() {
      return world.time;
    }

    @Override
    public Random random() {
      return world.random;
    }
  }

  /** A message as ba281d02 writes or reads it: a request for a snapshot lacks its last field. */
  byte[] asFormer(byte[] message) {
    world.checks.require(message[0] <= LAST_FORMER_MESSAGE, "ba281d02 does not know a message");
    return message[0] == FETCH ? Arrays.copyOf(message, FORMER_FETCH_BYTES) : message;
  }

  /** A process, and the thread of its replica. */
  final class Incarnation extends SimThread implements Replica.Listener {
    final SimThread clientThread = new SimThread();
    final Clients clients =
        new Clients(
            clientThread,
            new ClientLimits(1000, 60_000, 1 << 20, 1 << 20, Optional.empty()),
            SimMember.this::stopped);
    final Handoff handoff = new Handoff(this, clientThread, listenerWrapper.apply(clients));
    Replica replica;

    Incarnation() {
      owner = this;
      clientThread.owner = this;
    }

    @Override
    public void committed(Outcome outcome) {
      world.checks.committed(replica.committedIndex(), outcome);
      handoff.committed(outcome);
    }

    @Override
    public void replaced() {
      world.count("snapshot installs");
      handoff.replaced();
    }

    @Override
    public void rolledBack() {
      world.count("rollbacks");
    }

    @Override
    public void tick() {
      handoff.tick();
    }

    @Override
    public void failed(EngineException cause) {
      handoff.failed(cause);
    }
  }
}
