package io.coppice.simulation.ddl;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.disk.Disk;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.ForwardingCoordinator;
import io.coppice.coordination.MultiResult;
import io.coppice.coordination.Op;
import io.coppice.coordination.sim.Fault;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.distributed.cluster.DdlConfig;
import io.coppice.engine.ReplicationConfig;
import io.coppice.engine.storage.DiskConfig;
import io.coppice.engine.storage.StorageConfig;
import io.coppice.query.ClusterDdl;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.SimWorld;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** Machines a and b (shard 1) and c (shard 2) that form the cluster {@code grid}. */
final class DdlWorld implements AutoCloseable {
  static final String QUEUE = "/clickhouse/task_queue/ddl";
  static final String REPLICATED = "ReplicatedMergeTree('/t/{shard}', '{replica}')";

  /** Deliberate faults, which the checks must catch. */
  enum Variant {
    SOUND,
    /** A machine forgets its receipts when it starts. */
    NO_RECEIPTS,
    /** Replicated transactions are sent without their marks. */
    NO_MARKS,
    /** A machine forgets the receipts of its Replicated databases when it starts. */
    NO_DATABASE_RECEIPTS,
    /** No other replica decides an entry whose initiator is gone. */
    NO_TAKEOVER,
    /** An entry does not record the definitions that it replaces. */
    NO_HISTORY,
    /** A replica of a database takes inserts before it has run its log. */
    NO_CATCH_UP,
    /** An entry does not record the plain table whose rows it changes. */
    NO_ROW_CHANGES,
    /** A machine trusts its session without a round trip. */
    NO_RENEWAL
  }

  final SimWorld world;
  final SimReplica a;
  final SimReplica b;
  final SimReplica c;
  private final boolean withDisk;
  private final Variant variant;
  private final UnaryOperator<DdlConfig> adjust;

  DdlWorld(long seed) {
    this(seed, Variant.SOUND, config -> config);
  }

  DdlWorld(long seed, Variant variant, UnaryOperator<DdlConfig> adjust) {
    this(seed, variant, adjust, false);
  }

  /**
   * @param withDisk whether the machines have the disk {@code cold}
   */
  DdlWorld(long seed, Variant variant, UnaryOperator<DdlConfig> adjust, boolean withDisk) {
    this.world = new SimWorld(seed);
    this.withDisk = withDisk;
    this.variant = variant;
    this.adjust = adjust;
    a = add("a", "a", 1);
    b = add("b", "b", 1);
    c = add("c", "c", 2);
  }

  private static Cluster.Shard shard(String... hosts) {
    return new Cluster.Shard(
        1, true, Stream.of(hosts).map(host -> Cluster.Replica.at(host, 9000)).toList());
  }

  /** Starts a machine whose worker claims a host's id. */
  SimReplica add(String name, String host, int shard) {
    SimReplica machine =
        world.add(
            name,
            config ->
                (withDisk
                        ? config.withStorage(
                            StorageConfig.NONE.withDisk(
                                DiskConfig.of("cold", config.disk().within("cold"))))
                        : config)
                    .withReplication(
                        config
                            .replication()
                            .orElseThrow()
                            .withMacro("shard", "" + shard)
                            .withAuxiliary(
                                "far",
                                config
                                    .replication()
                                    .orElseThrow()
                                    .ensembles()
                                    .get(ReplicationConfig.DEFAULT)))
                    .withClusters(
                        Cluster.of("grid", shard("a", "b"), shard("c")),
                        Cluster.of("crossed", shard("a", "c"), shard("b")),
                        Cluster.of("retired", shard("a"), shard("gone.invalid"))),
            session ->
                switch (variant) {
                  case NO_MARKS ->
                      new Altered(
                          session,
                          op ->
                              Optional.of(op)
                                  .map(
                                      any ->
                                          op.path()
                                                  .matches(
                                                      ".*/(shards/.*/coppice_v1_|coppice_v1_statements/.*/).*")
                                              ? Op.check(QUEUE, Op.ANY)
                                              : op));
                  case NO_TAKEOVER ->
                      new Altered(
                          session,
                          op ->
                              Optional.of(
                                  op.path().endsWith("_open") ? Op.check("/db", Op.ANY) : op));
                  case NO_HISTORY ->
                      new Altered(
                          session,
                          op ->
                              Optional.of(
                                  op.path().endsWith("_before")
                                      ? new Op(op.kind(), op.path(), new byte[0], op.version())
                                      : op));
                  case NO_ROW_CHANGES ->
                      new Altered(
                          session,
                          op ->
                              Optional.of(
                                  op.path().contains("_trimmed/") ? Op.check("/db", Op.ANY) : op));
                  case NO_RENEWAL ->
                      new ForwardingCoordinator(session) {
                        @Override
                        public void sync() {}
                      };
                  case NO_CATCH_UP -> new NoCatchUp(session);
                  default -> session;
                });
    startWorker(machine, host);
    return machine;
  }

  void startWorker(SimReplica machine, String host) {
    machine.call(
        Duration.ofMinutes(5),
        engine -> {
          if (variant == Variant.NO_RECEIPTS) {
            machine.disk().deleteRecursively("ddl_receipts");
          }
          if (variant == Variant.NO_DATABASE_RECEIPTS
              && machine.disk().exists("replicated_databases")) {
            for (Disk.Entry database : machine.disk().list("replicated_databases")) {
              machine
                  .disk()
                  .deleteRecursively("replicated_databases/" + database.name() + "/receipts");
            }
          }
          ClusterDdl.start(
              engine,
              adjust
                  .apply(DdlConfig.of(host, 9000))
                  .withScheduler(engine.config().distribution().scheduler().orElseThrow()));
          return engine;
        });
  }

  List<SimReplica> machines() {
    return List.of(a, b, c);
  }

  void restart(SimReplica machine) {
    machine.start();
    startWorker(machine, machine.name());
  }

  /** Crashes a machine when it is about to send a transaction, which does not arrive. */
  void crashAt(SimReplica machine, Predicate<List<Op>> which) {
    machine
        .ensemble()
        .failNext(
            Fault.LOSE_REQUEST,
            ops -> {
              boolean now = which.test(ops);
              if (now) {
                machine.disk().crash();
              }
              return now;
            });
  }

  /** Runs statements in one session, and returns the rows of the last. */
  List<String> sql(SimReplica machine, String... statements) {
    return sql(machine, Duration.ofMinutes(30), statements);
  }

  static List<String> sql(SimReplica machine, Duration patience, String... statements) {
    return machine.call(
        patience,
        engine -> {
          Session session = new Session(engine);
          List<String> rows = new ArrayList<>();
          for (String statement : statements) {
            rows.clear();
            try (QueryResult result = session.execute(statement)) {
              while (result.next()) {
                rows.addAll(result.batch().contentToTSVString().lines().skip(1).toList());
              }
            }
          }
          return rows;
        });
  }

  /** Queues a statement and does not wait for it. */
  void submit(SimReplica machine, String statement) {
    sql(machine, "SET distributed_ddl_task_timeout = 0", statement);
  }

  List<String> entries() {
    return world.keeper().children(QUEUE);
  }

  /** Whether every host has finished every entry. */
  boolean drained() {
    return entries().stream()
        .allMatch(entry -> world.keeper().children(QUEUE + "/" + entry + "/finished").size() == 3);
  }

  /** Waits for the queue, and restarts machines that lose power meanwhile. */
  void drain() {
    boolean done =
        world.runUntil(
            Duration.ofMinutes(30),
            () -> {
              machines().stream().filter(machine -> !machine.up()).forEach(this::restart);
              return drained();
            });
    assertThat(done).as("the queue drains").isTrue();
  }

  /** Runs the mutations that a crash has interrupted. Plain tables have no threads for it here. */
  void finishMutations() {
    for (SimReplica machine : machines()) {
      machine.call(
          Duration.ofMinutes(5),
          engine -> {
            engine.runBackgroundWork();
            return engine;
          });
    }
  }

  /** The statuses that are not success. */
  List<String> failures() {
    return world.keeper().paths().stream()
        .filter(path -> path.startsWith(QUEUE) && path.contains("/finished/"))
        .map(path -> path + " " + world.keeper().get(path).orElseThrow().text())
        .filter(status -> !status.endsWith(" 0\n"))
        .toList();
  }

  @Override
  public void close() {
    world.close();
  }

  /** Changes or leaves out operations on their way. */
  private static final class Altered extends ForwardingCoordinator {
    private final Function<Op, Optional<Op>> change;

    Altered(Coordinator session, Function<Op, Optional<Op>> change) {
      super(session);
      this.change = change;
    }

    @Override
    public List<MultiResult> pipeline(List<List<Op>> transactions) {
      return session.pipeline(
          transactions.stream()
              .map(ops -> ops.stream().flatMap(op -> change.apply(op).stream()).toList())
              .toList());
    }
  }
}
