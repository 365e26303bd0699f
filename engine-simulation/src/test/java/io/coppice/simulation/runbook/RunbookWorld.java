package io.coppice.simulation.runbook;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.backup.store.Destinations;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Znode;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.distributed.cluster.DdlConfig;
import io.coppice.engine.Engine;
import io.coppice.query.ClusterDdl;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import io.coppice.query.status.ServerStatus;
import io.coppice.simulation.SimBucket;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.SimWorld;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * The Replicated database {@code r} on the machines a and b (shard 1) and c (shard 2), with a
 * bucket and a place for backups. Every table has the columns {@code who} and {@code n}.
 */
final class RunbookWorld implements AutoCloseable {
  static final Cluster GRID = Cluster.of("grid", shard("a", "b"), shard("c"));
  static final String COLUMNS = " (who Int32, n Int64) ENGINE = ";
  private static final Duration PATIENCE = Duration.ofMinutes(3);
  private static final int MAX_ATTEMPTS = 60;

  final SimWorld world;
  final SplittableRandom random;
  final SimBucket bucket;
  final List<SimReplica> machines = new ArrayList<>();

  /** The machines that a job keeps down, or that must stay up for it. */
  final Set<SimReplica> reserved = new HashSet<>();

  final Disk backups;
  private final String createDatabase;

  RunbookWorld(long seed, UnaryOperator<Coordinator> sessions) {
    this(seed, sessions, new SimDisk(seed));
  }

  RunbookWorld(long seed, UnaryOperator<Coordinator> sessions, Disk backups) {
    world = new SimWorld(seed);
    random = world.random().split();
    bucket = new SimBucket(world);
    this.backups = backups;
    createDatabase =
        "CREATE DATABASE IF NOT EXISTS r ENGINE = Replicated('/r', '{shard}', '{replica}') SETTINGS logs_to_keep = "
            + (random.nextInt(3) == 0 ? 4 : 1000);
    for (String name : List.of("a", "b", "c")) {
      SimReplica machine =
          world.add(
              name,
              config ->
                  bucket
                      .configure(name, config, (SimDisk) config.disk())
                      .withReplication(
                          config
                              .replication()
                              .orElseThrow()
                              .withMacro("shard", name.equals("c") ? "2" : "1"))
                      .withClusters(GRID),
              sessions);
      machines.add(machine);
      startWorker(machine);
      join(machine);
    }
  }

  private static Cluster.Shard shard(String... hosts) {
    return new Cluster.Shard(
        1, true, Stream.of(hosts).map(host -> Cluster.Replica.at(host, 9000)).toList());
  }

  static String table(String name, boolean shared) {
    return "TABLE "
        + name
        + COLUMNS
        + "ReplicatedMergeTree PARTITION BY n % 2 ORDER BY n"
        + (shared ? " SETTINGS disk = 's3', shared_storage = 1" : "");
  }

  static String view(String name, String from, String to) {
    return "CREATE MATERIALIZED VIEW IF NOT EXISTS r.%s TO %s AS SELECT who, n FROM %s"
        .formatted(name, to, from);
  }

  SimReplica machine(String name) {
    return machines.stream().filter(one -> one.name().equals(name)).findFirst().orElseThrow();
  }

  List<SimReplica> shard(int number) {
    return number == 1 ? machines.subList(0, 2) : machines.subList(2, 3);
  }

  <T> T any(List<T> all) {
    return all.get(random.nextInt(all.size()));
  }

  void pause(int maxMillis) {
    world.run(Duration.ofMillis(1 + random.nextInt(maxMillis)));
  }

  private void startWorker(SimReplica machine) {
    machine.call(
        PATIENCE,
        engine -> {
          engine
              .backups()
              .configure(
                  engine
                      .backups()
                      .config()
                      .withDestinations(Destinations.NONE.withDisk("b", backups)));
          ClusterDdl.start(
              engine,
              DdlConfig.of(machine.name(), 9000)
                  .withScheduler(engine.config().distribution().scheduler().orElseThrow()));
          return engine;
        });
  }

  void restart(SimReplica machine) {
    machine.start();
    startWorker(machine);
  }

  /**
   * Starts the machines that are down, and waits until the replicas and the backups are at rest.
   */
  void recover() {
    machines.stream().filter(one -> !one.up()).forEach(this::restart);
    assertThat(
            world.runUntil(
                Duration.ofMinutes(15),
                () -> world.keeper().paths().stream().noneMatch(path -> path.contains("/alive|"))))
        .as("all hosts leave their operations")
        .isTrue();
    world.settle();
  }

  /** The error of a statement that may fail for any reason. */
  Optional<EngineException> failure(SimReplica machine, String statement) {
    try {
      machine.sql(statement);
      return Optional.empty();
    } catch (EngineException e) {
      return Optional.of(e);
    }
  }

  /** Makes a machine a replica of the database. */
  void join(SimReplica machine) {
    must(() -> machine, createDatabase);
  }

  /** The rows of a statement; empty if it fails in a way that a client must expect. */
  Optional<List<String>> attempt(SimReplica machine, String statement) {
    world.trace(() -> machine + "> " + statement);
    try {
      return Optional.of(machine.call(PATIENCE, engine -> rows(engine, statement)));
    } catch (EngineException e) {
      world.trace(() -> machine + "< " + statement + ": " + e.code() + " " + e.getMessage());
      if (e.code().retry() == ErrorCode.Retry.NEVER) {
        throw e;
      }
      pause(1000);
      return Optional.empty();
    }
  }

  private static List<String> rows(Engine engine, String statement) throws IOException {
    Session session = new Session(engine);
    session.update("SET distributed_ddl_output_mode = 'throw_only_active'");
    List<String> rows = new ArrayList<>();
    try (QueryResult result = session.execute(statement)) {
      while (result.next()) {
        rows.addAll(result.batch().contentToTSVString().lines().skip(1).toList());
      }
    }
    return rows;
  }

  /** Repeats a statement that may be repeated, until a machine has answered. */
  List<String> must(Supplier<SimReplica> where, String statement) {
    for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      Optional<List<String>> rows = attempt(where.get(), statement);
      if (rows.isPresent()) {
        return rows.get();
      }
    }
    throw new AssertionError("no machine has run " + statement);
  }

  /** Runs statements of the database's log. An attempt without an answer is decided first. */
  void ddl(String... statements) {
    for (String statement : statements) {
      ddlUnless(statement, () -> false);
    }
  }

  /**
   * @param done tells whether an attempt without an answer has taken effect
   */
  void ddlUnless(String statement, BooleanSupplier done) {
    for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      if (attempt(anyUp(), statement).isPresent()) {
        return;
      }
      assertThat(
              world.runUntil(
                  Duration.ofMinutes(30),
                  () -> world.keeper().paths().stream().noneMatch(path -> path.endsWith("/try"))))
          .as("%s is decided", statement)
          .isTrue();
      if (done.getAsBoolean()) {
        return;
      }
    }
    throw new AssertionError("no machine has run " + statement);
  }

  private SimReplica anyUp() {
    return any(machines.stream().filter(one -> one.up() || !reserved.contains(one)).toList());
  }

  /** The definition of a table, as the database has committed it. */
  String definition(String table) {
    return world.keeper().get("/r/metadata/" + table).map(Znode::text).orElse("");
  }

  /** Waits until a machine has run the log and has the rows of some tables. */
  void sync(SimReplica machine, List<String> tables) {
    must(() -> machine, "SYSTEM SYNC DATABASE REPLICA r");
    tables.forEach(table -> must(() -> machine, "SYSTEM SYNC REPLICA " + table + " LIGHTWEIGHT"));
  }

  /** What the status of all machines says, as kinds and texts. */
  List<String> findings() {
    List<String> all = new ArrayList<>();
    for (SimReplica machine : world.running()) {
      machine
          .call(PATIENCE, ServerStatus::findings)
          .forEach((kind, facts) -> facts.forEach(fact -> all.add(kind + " " + fact.fields())));
    }
    return all;
  }

  @Override
  public void close() {
    world.close();
  }
}
