package io.coppice.simulation;

import io.coppice.base.check.Check;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.ForwardingCoordinator;
import io.coppice.coordination.MultiResult;
import io.coppice.coordination.Op;
import io.coppice.coordination.sim.SimEnsemble;
import io.coppice.engine.DistributionConfig;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.ReplicationConfig;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.exchange.PartSource;
import io.coppice.replicated.exchange.PartStream;
import io.coppice.replicated.exchange.PartTransport;
import io.coppice.replicated.znode.ReplicaAddress;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.function.UnaryOperator;

/** One life of a machine's engine, from its start to its stop or the loss of power. */
final class SimProcess {
  /*
   * Threads can't be killed. A process without power is cut off instead, from disk, coordinator and
   * peers at the same instant, and then closed; nothing that it does meanwhile reaches anybody.
   */
  /** Of a thousand, looking through all after each event would be all that is done. */
  private static final int MAX_CHECKED_TABLES = 8;

  private final SimWorld world;
  private final Timeline timeline;
  private final String name;
  private final SimDisk disk;
  private final SimEnsemble ensemble;
  private final SimScheduler scheduler;
  private final SimScheduler senders;
  private final Set<Runnable> served = new LinkedHashSet<>();
  private final List<Timeline.Strand> clients = new ArrayList<>();
  private Optional<Engine> engine = Optional.empty();
  private long transactionCount;
  private long checkedChanges;
  private boolean ending;
  private boolean cutOff;
  private boolean ended;

  SimProcess(SimWorld world, String name, SimDisk disk) {
    this.world = world;
    this.timeline = world.timeline();
    this.name = name;
    this.disk = disk;
    ensemble = world.keeper().connect(world.faults());
    scheduler = new SimScheduler(timeline, world.faults()::jitter, this::runTask);
    senders = new SimScheduler(timeline, world.faults()::jitter, this::runTask);
  }

  void open(UnaryOperator<EngineConfig> configure, UnaryOperator<Coordinator> decorator) {
    SplittableRandom random = world.random().split();
    ReplicationConfig replication =
        ReplicationConfig.of(
                new DecoratedEnsemble(ensemble, session -> decorator.apply(new Powered(session))))
            .withMacro("replica", name)
            .withMacro("shard", "1")
            .withHost(name)
            .withTransport(new Port())
            .withScheduler(scheduler)
            .withSeed(random.nextLong())
            .withProbes(probe -> world.hit(name, probe));
    EngineConfig config =
        EngineConfig.on(disk)
            .withTime(timeline)
            .withThreads(1)
            .withBackgroundThreads(0)
            .withUuids(() -> new UUID(random.nextLong(), random.nextLong()))
            .withDistribution(
                DistributionConfig.NONE
                    .withConnector(world.shards().connector(name, this::powered))
                    .withScheduler(senders))
            .withReplication(replication);
    asClient(SimWorld.PATIENCE, () -> engine = Optional.of(Engine.open(configure.apply(config))));
  }

  SimEnsemble ensemble() {
    return ensemble;
  }

  boolean powered() {
    return !disk.crashed();
  }

  boolean up() {
    return engine.isPresent() && !ending && powered();
  }

  boolean ended() {
    return ended;
  }

  Engine engine() {
    if (!up()) {
      throw down();
    }
    return engine.orElseThrow();
  }

  private EngineException down() {
    return new EngineException(ErrorCode.NETWORK_ERROR, name + " is down");
  }

  /** Works in the process for a client, who gets no answer if the power goes meanwhile. */
  <T> T asClient(Duration patience, Callable<T> work) {
    Timeline.Strand me = timeline.current();
    Optional<SimProcess> outer = me.process;
    long outerNanos = me.cancelNanos;
    me.process = Optional.of(this);
    me.cancelNanos = timeline.after(patience);
    clients.add(me);
    try {
      T answer = work.call();
      if (powered()) {
        return answer;
      }
    } catch (Exception e) {
      if (powered()) {
        throw e instanceof RuntimeException unchecked
            ? unchecked
            : new EngineException(ErrorCode.CANNOT_WRITE_TO_FILE_DESCRIPTOR, name + ": " + e, e);
      }
    } finally {
      clients.remove(me);
      me.process = outer;
      me.cancelNanos = outerNanos;
      stepped();
      world.changed().raise();
    }
    throw down();
  }

  private void runTask(Runnable task) {
    timeline.current().process = Optional.of(this);
    task.run();
    stepped();
  }

  /** Some of its code has run. Invariants are checked if it has written to disk or coordinator. */
  void stepped() {
    noticePower();
    long changes = transactionCount + disk.operations();
    if (world.checksEachStep() && up() && changes != checkedChanges) {
      checkedChanges = changes;
      try {
        engine().tables().stream()
            .limit(MAX_CHECKED_TABLES)
            .forEach(table -> table.replica().ifPresent(replica -> replica.checkInvariants()));
      } catch (AssertionError e) {
        timeline.fail(new AssertionError(name + ": " + e.getMessage(), e));
      }
    }
  }

  void noticePower() {
    if (!powered() && !cutOff && !ended) {
      cutOff = true;
      world.trace(() -> name + " loses power");
      ensemble.setReachable(false);
      served.forEach(Runnable::run);
      served.clear();
      end();
    }
  }

  /** Begins to end: cancels its statements, and closes the engine when they have returned. */
  void end() {
    if (ending) {
      return;
    }
    ending = true;
    for (Timeline.Strand client : clients) {
      client.cancelNanos = timeline.monotonicNanos();
      timeline.wake(client, client.cancelNanos);
    }
    timeline.start(Duration.ZERO, () -> runTask(this::close));
  }

  private void close() {
    Check.invariant(
        world.changed().await(SimWorld.PATIENCE, clients::isEmpty),
        "a cancelled statement of %s does not return",
        name);
    engine.ifPresent(Engine::close);
    scheduler.stop();
    senders.stop();
    ensemble.close();
    ended = true;
    world.changed().raise();
  }

  /** Sends nothing once the power has gone in the middle of a step. */
  private final class Powered extends ForwardingCoordinator {
    Powered(Coordinator session) {
      super(session);
      world.named(session.sessionId(), name);
    }

    @Override
    public List<MultiResult> pipeline(List<List<Op>> transactions) {
      noticePower();
      List<MultiResult> results = session.pipeline(transactions);
      transactionCount += transactions.size();
      if (session.ended()) {
        world.trace(() -> name + " has lost session " + sessionId());
      }
      return results;
    }
  }

  /** The process's end of the network. */
  private final class Port implements PartTransport {
    @Override
    public Runnable serve(ReplicaAddress address, String replicaPath, PartSource source) {
      if (!powered()) {
        return () -> {};
      }
      Runnable stop = world.transport().serve(address, replicaPath, source);
      served.add(stop);
      return () -> {
        if (served.remove(stop)) {
          stop.run();
        }
      };
    }

    @Override
    public PartStream fetch(
        ReplicaAddress address, String replicaPath, PartName part, Duration receiveTimeout)
        throws IOException {
      world.faults().travel();
      // A model of a server announces a native port, and listens as the engine that it is.
      ReplicaAddress listening =
          new ReplicaAddress(
              address.host(),
              address.port(),
              0,
              address.database(),
              address.table(),
              address.scheme());
      return world.transport().fetch(listening, replicaPath, part, receiveTimeout);
    }
  }
}
