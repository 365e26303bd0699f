package io.coppice.simulation;

import io.coppice.base.check.Check;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.duty.Signal;
import io.coppice.base.error.EngineException;
import io.coppice.base.time.TimeSource;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.MultiResult;
import io.coppice.coordination.Op;
import io.coppice.coordination.sim.SimKeeper;
import io.coppice.coordination.tree.ZnodeTree;
import io.coppice.engine.EngineConfig;
import io.coppice.replicated.exchange.SimPartTransport;
import io.coppice.replicated.probe.Probe;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * Machines, a coordinator, a network and a clock. The same seed and the same calls give the same
 * run.
 *
 * <pre>{@code
 * try (SimWorld world = new SimWorld(seed)) {
 *   SimReplica a = world.add("a");
 *   SimReplica b = world.add("b");
 *   world.everywhere("CREATE TABLE t (x Int32) ENGINE = ReplicatedMergeTree('/t', '{replica}') ORDER BY x");
 *   a.ensemble().failNext(Fault.LOSE_REPLY, SimEnsemble.touching("/log/log-"));
 *   a.sql("INSERT INTO t VALUES (1)");
 *   world.settle();
 *   b.sql("SELECT count() FROM t");   // ["1"]
 *   world.check();
 * }
 * }</pre>
 *
 * <p>The thread that makes it tells the story; all else happens while that thread waits in a call.
 * A broken invariant anywhere is thrown there as an {@link AssertionError}. One world at a time in
 * a JVM. With {@code -Dcoppice.trace=true} it prints what happens.
 */
public final class SimWorld implements AutoCloseable {
  /** The virtual time after which something is taken never to happen. */
  static final Duration PATIENCE = Duration.ofMinutes(30);

  private final Timeline timeline = new Timeline();
  private final Signal changed = new SimSignal(timeline, () -> Duration.ZERO);
  private final SimKeeper keeper = new SimKeeper(timeline, timeline::later);
  private final SplittableRandom random;
  private final DrawnFaults faults;
  private final SimPartTransport transport;
  private final SimShardNetwork shards;
  private final List<SimReplica> replicas = new ArrayList<>();
  private final List<SimProcess> processes = new ArrayList<>();
  private final Map<Probe, Long> hits = new EnumMap<>(Probe.class);
  private final Map<Long, String> sessionNames = new HashMap<>();
  private final List<String> logged = new ArrayList<>();
  private final List<ServerRules> servers = new ArrayList<>();
  private final LogCapture capture = new LogCapture(this::log);
  private Optional<Consumer<String>> tracer = Optional.empty();
  private boolean checksEachStep = true;

  /** Something that goes on beside the story. */
  public final class Task<T> {
    private Optional<Supplier<T>> outcome = Optional.empty();

    private Task() {}

    /** Whether it has ended. */
    public boolean done() {
      return outcome.isPresent();
    }

    /** Waits for its end, and gives its answer or throws its {@link EngineException}. */
    public T join() {
      Check.invariant(changed.await(PATIENCE.multipliedBy(2), this::done), "a task does not end");
      return outcome.orElseThrow().get();
    }
  }

  /** A calm world without machines. */
  public SimWorld(long seed) {
    random = new SplittableRandom(seed);
    faults = new DrawnFaults(timeline, random.split());
    transport = new SimPartTransport(timeline, random.split());
    // Not split from `random`, whose draws decide what the seeds of other scenarios do.
    shards = new SimShardNetwork(this, new SplittableRandom(~seed));
    keeper.observe((session, ops, result) -> trace(() -> describe(session, ops, result)));
    if (Boolean.getBoolean("coppice.trace")) {
      traceTo(System.out::println);
    }
  }

  /** Starts a machine with an empty disk. */
  public SimReplica add(String name) {
    return add(name, config -> config, session -> session);
  }

  /** Starts one whose configuration is changed at each start, and whose sessions are decorated. */
  public SimReplica add(
      String name, UnaryOperator<EngineConfig> configure, UnaryOperator<Coordinator> decorator) {
    SimReplica replica = new SimReplica(this, name, configure, decorator);
    replicas.add(replica);
    return replica;
  }

  /**
   * Starts a model of a ClickHouse server: an engine that writes the part forms of a release, such
   * as 25.3, and a server's znodes. From then on {@link #check} also requires what that release
   * relies on.
   */
  public SimReplica addServer(String name, String release, ZoneOffset zone) {
    ServerRules rules = new ServerRules(this, name, release);
    servers.add(rules);
    keeper.observe(rules);
    return add(
        name,
        config ->
            config.withReplication(config.replication().orElseThrow().withCompatibility(release)),
        session -> new ServerDialect(session, name, zone));
  }

  /** The machines that are up. */
  public List<SimReplica> running() {
    return replicas.stream().filter(SimReplica::up).toList();
  }

  /** Carries a statement out on each machine that is up. */
  public void everywhere(String statement) {
    running().forEach(replica -> replica.sql(statement));
  }

  /** The coordinator, to look into and to meddle with. */
  public SimKeeper keeper() {
    return keeper;
  }

  /** Lets the coordinator lose all sessions and znodes. */
  public void loseZnodes() {
    trace(() -> "the coordinator loses its data");
    keeper.setAvailable(false);
    run(Weather.LONGEST_LINGER.multipliedBy(2));
    keeper.paths().stream()
        .filter(path -> !path.equals("/"))
        .sorted(Comparator.reverseOrder())
        .forEach(path -> keeper.apply(Op.delete(path)));
    keeper.setAvailable(true);
  }

  /** Lets the coordinator lose all sessions, and start again from a {@link SimKeeper#copy}. */
  public void restoreZnodes(ZnodeTree copy) {
    trace(() -> "the coordinator is restored from a copy");
    keeper.setAvailable(false);
    run(Weather.LONGEST_LINGER.multipliedBy(2));
    keeper.restore(copy);
    keeper.setAvailable(true);
  }

  /** The way of parts, to give it faults. */
  public SimPartTransport transport() {
    return transport;
  }

  /** The network between Distributed tables and their shards, to give it faults. */
  public SimShardNetwork shards() {
    return shards;
  }

  /** The clock of all. */
  public TimeSource time() {
    return timeline;
  }

  /** Whether the calling thread is one of the world's, and so may wait in it. */
  public boolean isInside() {
    return timeline.inside();
  }

  /** Chance that comes from the seed. */
  public SplittableRandom random() {
    return random;
  }

  /** Sets how often things go wrong from now on. */
  public void setWeather(Weather weather) {
    faults.set(weather);
  }

  /** Whether invariants are checked after each step, as at first. That walks all parts. */
  public void checkEachStep(boolean checking) {
    checksEachStep = checking;
  }

  boolean checksEachStep() {
    return checksEachStep;
  }

  /** Begins something beside the story, such as a statement that will wait. */
  public <T> Task<T> begin(Supplier<T> work) {
    Task<T> task = new Task<>();
    timeline.start(
        Duration.ZERO,
        () -> {
          try {
            T answer = work.get();
            task.outcome = Optional.of(() -> answer);
          } catch (EngineException e) {
            task.outcome =
                Optional.of(
                    () -> {
                      throw e;
                    });
          }
          changed.raise();
        });
    return task;
  }

  /** Lets time pass. */
  public void run(Duration time) {
    timeline.pause(time);
  }

  /**
   * Lets time pass until a condition holds, which is asked ever more seldom; false at the limit.
   */
  public boolean runUntil(Duration limit, BooleanSupplier condition) {
    long startNanos = timeline.monotonicNanos();
    while (!condition.getAsBoolean()) {
      long passedNanos = timeline.monotonicNanos() - startNanos;
      if (passedNanos >= limit.toNanos()) {
        return false;
      }
      run(Duration.ofNanos(Math.min(limit.toNanos() - passedNanos, 10_000_000 + passedNanos / 2)));
    }
    return true;
  }

  /**
   * Lets time pass until the replicas of all machines that are up are active and through with log,
   * queue and mutations.
   *
   * @throws AssertionError saying what is left after half an hour
   */
  public void settle() {
    await(() -> new Checkers(this).unfinished());
  }

  /** Whether the replicas of a running machine are as {@link #settle} leaves them. */
  public boolean isSettled(SimReplica machine) {
    return new Checkers(this).isFinished(machine);
  }

  /**
   * Settles, then requires that replicas agree with each other and with the coordinator, that their
   * parts are whole, and that nothing is left over on disks or in znodes.
   *
   * @throws AssertionError saying what is wrong
   */
  public void check() {
    Checkers checkers = new Checkers(this);
    await(() -> checkers.unfinished().or(checkers::leftOver));
    checkers.requireAgreement();
    servers.forEach(ServerRules::check);
  }

  private void await(Supplier<Optional<String>> obstacle) {
    if (!runUntil(PATIENCE, () -> obstacle.get().isEmpty())) {
      throw new AssertionError("no rest: " + obstacle.get().orElseThrow());
    }
  }

  /** How often a rare path was taken. */
  public long hits(Probe probe) {
    return hits.getOrDefault(probe, 0L);
  }

  /** What the engines have logged, each line with its level. */
  public List<String> logged() {
    return List.copyOf(logged);
  }

  /** How many events there have been. */
  public long steps() {
    return timeline.steps();
  }

  /** Tells of statements, transactions, faults and log lines from now on. */
  public void traceTo(Consumer<String> lines) {
    tracer = Optional.of(lines);
  }

  /** Adds a line to the trace, if there is one. */
  public void trace(Supplier<String> line) {
    tracer.ifPresent(
        lines ->
            lines.accept(
                String.format(
                    Locale.ROOT, "%.6f %s", timeline.monotonicNanos() / 1e9, line.get())));
  }

  private String describe(long session, List<Op> ops, MultiResult result) {
    StringBuilder line = new StringBuilder(sessionNames.getOrDefault(session, "") + "#" + session);
    line.append(result instanceof MultiResult.Refused ? " " + result : "");
    for (int i = 0; i < ops.size(); i++) {
      Op op = ops.get(i);
      String path =
          result instanceof MultiResult.Committed committed ? committed.paths().get(i) : op.path();
      line.append(i == 0 ? " " : "; ").append(op.kind()).append(' ').append(path);
      if (op.data().length > 0 && !path.contains("/parts/")) {
        line.append(" = ").append(new String(op.data(), StandardCharsets.UTF_8).replace('\n', '|'));
      }
    }
    return line.toString();
  }

  private void log(String line) {
    if (timeline.inside() && timeline.current().process.map(SimProcess::powered).orElse(true)) {
      logged.add(line);
      trace(() -> line);
    }
  }

  void hit(String machine, Probe probe) {
    hits.merge(probe, 1L, Long::sum);
    trace(() -> machine + " " + probe);
  }

  String machineOf(long session) {
    return sessionNames.getOrDefault(session, "");
  }

  void named(long session, String machine) {
    sessionNames.put(session, machine);
  }

  SimProcess newProcess(String name, SimDisk disk) {
    SimProcess process = new SimProcess(this, name, disk);
    processes.add(process);
    return process;
  }

  Timeline timeline() {
    return timeline;
  }

  DrawnFaults faults() {
    return faults;
  }

  /** Raised when a task, a statement or a process has ended. */
  Signal changed() {
    return changed;
  }

  /**
   * Stops all machines; fails if one does not stop, has leaked memory or has broken an invariant.
   */
  @Override
  public void close() {
    tracer = Optional.empty();
    try {
      timeline.requireGoing();
      processes.forEach(SimProcess::end);
      Check.invariant(
          changed.await(PATIENCE, () -> processes.stream().allMatch(SimProcess::ended)),
          "an engine does not close");
    } finally {
      timeline.end();
      capture.close();
    }
  }
}
