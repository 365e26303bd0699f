package io.coppice.engine;

import io.coppice.base.check.Internal;
import io.coppice.base.duty.Scheduler;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.base.time.TimeSource;
import io.coppice.coordination.Ensemble;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.distributed.cluster.DdlConfig;
import io.coppice.distributed.ddl.DatabaseReplica;
import io.coppice.distributed.ddl.DdlHost;
import io.coppice.distributed.ddl.DdlNode;
import io.coppice.distributed.ddl.DdlStatements;
import io.coppice.distributed.ddl.HostId;
import io.coppice.engine.alter.RowRules;
import io.coppice.engine.ddl.CatchUpGate;
import io.coppice.engine.ddl.TableRegistry;
import io.coppice.engine.mergetree.AbstractMergeTreeStorage;
import io.coppice.engine.mergetree.MergeTreeStorage;
import io.coppice.engine.replicated.ReplicaWaits;
import io.coppice.engine.resources.EngineResources;
import io.coppice.engine.resources.RunningEntry;
import io.coppice.engine.runtime.ThreadScheduler;
import io.coppice.engine.store.PartitionIds;
import io.coppice.engine.table.TableMutations;
import io.coppice.engine.table.TableState;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.PartitionId;
import io.coppice.language.statement.Statement;
import io.coppice.language.statement.TableName;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.plan.Leader;
import io.coppice.replicated.replica.Replica;
import io.coppice.replicated.table.ReplicatedTable;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * Connects an engine to the queue of ON CLUSTER statements. Programs start it with {@code
 * io.coppice.query.ClusterDdl}, which supplies the SQL. Thread-safe.
 */
@Internal
public final class DdlQueue {
  /** So many Replicated databases run an entry at a time. */
  private static final int DATABASE_THREADS = 32;

  private final Engine engine;
  private final EngineResources resources;
  private final ReplicatedDatabases databases;
  private final CatchUpGate gate;
  private final Supplier<TableRegistry> registry;
  private final AtomicBoolean started = new AtomicBoolean();
  private final AtomicReference<Running> running = new AtomicReference<>();

  /** Runs one statement of an entry in the calling thread. */
  public interface Executor {
    void execute(Statement statement, String database, Map<String, Literal> settings);
  }

  private record Running(DdlNode node, Optional<ThreadScheduler> threads) {}

  DdlQueue(Engine engine, EngineResources resources, Supplier<TableRegistry> registry) {
    this.databases = new ReplicatedDatabases(engine, resources, registry);
    this.gate = new CatchUpGate(this, resources, registry);
    this.registry = registry;
    this.engine = engine;
    this.resources = resources;
  }

  /** Starts the worker, which runs until {@link #stop} or until the engine is closed. */
  public void start(DdlConfig config, Executor executor) {
    engine.requireOpen();
    Ensemble ensemble =
        resources
            .requireReplication("run ON CLUSTER statements")
            .ensembles()
            .get(ReplicationConfig.DEFAULT);
    if (!started.compareAndSet(false, true)) {
      throw new IllegalStateException("the engine's DDL worker has been started already");
    }
    TimeSource time = resources.config().time();
    Optional<ThreadScheduler> threads =
        config.scheduler().isPresent()
            ? Optional.empty()
            : Optional.of(
                new ThreadScheduler(
                    time,
                    Map.of(
                        Scheduler.Lane.COORDINATION,
                        new ThreadScheduler.Threads("coppice-ddl-queue", 2),
                        Scheduler.Lane.FETCH,
                        new ThreadScheduler.Threads("coppice-database", DATABASE_THREADS),
                        Scheduler.Lane.MERGE,
                        new ThreadScheduler.Threads(
                            "coppice-ddl", config.poolSize() + DdlNode.EXTRA_SLOTS))));
    try {
      DdlNode node =
          new DdlNode(
              config,
              ensemble,
              config.scheduler().orElseGet(threads::orElseThrow),
              time,
              resources.disk(),
              resources.config().uuids(),
              new Host(executor));
      databases.start(node, new Host(executor)); // an entry may need the cluster of one
      node.start();
      running.set(new Running(node, threads));
    } catch (IOException e) {
      throw new EngineException(
          ErrorCode.CANNOT_OPEN_FILE,
          "can't start the DDL worker, which runs ON CLUSTER statements: "
              + IoFailures.describe(e)
              + ". Check the disk and the permissions of the data directory, and start again",
          e);
    } finally {
      if (running.get() == null) {
        databases.stop();
        threads.ifPresent(ThreadScheduler::close);
        started.set(false);
      }
    }
  }

  /** The engine's Replicated databases. */
  public ReplicatedDatabases databases() {
    return databases;
  }

  /** Knows which statements this engine has missed. */
  public CatchUpGate gate() {
    return gate;
  }

  /** This engine in the queue; empty unless the worker runs. */
  public Optional<DdlNode> node() {
    return Optional.ofNullable(running.get()).map(Running::node);
  }

  /** This engine in the queue. Throws NO_ELEMENTS_IN_CONFIG unless the worker runs. */
  public DdlNode requireNode() {
    return node()
        .orElseThrow(
            () ->
                new EngineException(
                    ErrorCode.NO_ELEMENTS_IN_CONFIG,
                    "ON CLUSTER needs distributed_ddl in the server's configuration, or ClusterDdl.start in Java"));
  }

  /**
   * As {@link DdlNode#lastFinishedChange}, or from the log of the table's Replicated database; an
   * empty text without a worker.
   */
  public Optional<String> lastFinishedChange(TableName table) {
    String database = table.database().orElseThrow();
    if (databases.find(database).isPresent()) {
      return databases.replica(database).lastFinished().map(entry -> "log entry " + entry);
    }
    return node().map(node -> node.lastFinishedChange(table)).orElse(Optional.of(""));
  }

  /** Stops the worker. The next start resumes its entries. */
  public void stop() {
    Running was = running.getAndSet(null);
    if (was != null) {
      try {
        was.node().stop();
        databases.stop();
      } finally {
        was.threads().ifPresent(ThreadScheduler::close);
        started.set(false);
      }
    }
  }

  private final class Host implements DdlHost {
    private final Executor executor;

    Host(Executor executor) {
      this.executor = executor;
    }

    @Override
    public Cluster cluster(String name) {
      return engine.distribution().cluster(name);
    }

    @Override
    public Replica replica(TableName name) {
      Optional<ReplicatedTable> replica =
          engine.databases().contains(name.database().orElse(""))
              ? engine.findTable(name).flatMap(Table::replica)
              : Optional.empty();
      if (replica.isEmpty()) {
        return Replica.NONE;
      }
      try {
        if (!replica.get().readOnly()) {
          return replica.get().tenures().during(Leader::of).server()
              ? Replica.LED_BY_OLD_SERVER
              : Replica.WRITABLE;
        }
      } catch (EngineException e) {
        if (e.code().kind() != ErrorCode.Kind.COORDINATION) {
          throw e;
        }
      }
      return Replica.READ_ONLY;
    }

    @Override
    public Optional<Place> place(TableName name) {
      return find(name)
          .flatMap(Table::replica)
          .map(table -> new Place(table.tenures().replica().ensemble(), table.path()));
    }

    @Override
    public Optional<String> unavailable(TableName table) {
      return registry
          .get()
          .waitsForStore(table)
          .or(() -> table.database().flatMap(databases::running).flatMap(DatabaseReplica::lag));
    }

    private Optional<Table> find(TableName name) {
      return Optional.of(name)
          .filter(any -> engine.databases().contains(name.database().orElse("")))
          .flatMap(engine::findTable);
    }

    @Override
    public UnaryOperator<Alter> followingParts(TableName name) {
      return find(name)
          .map(table -> table.storage().followingParts())
          .orElse(UnaryOperator.identity());
    }

    @Override
    public void checkNames(Alter alter) {
      find(alter.table()).ifPresent(table -> table.storage().checkNames(alter));
    }

    @Override
    public Optional<String> partitionOf(TableName name, Alter.Command command) {
      PartitionId partition =
          TableMutations.partition(command).orElseGet(() -> DdlStatements.partition(command));
      Optional<TableState> table = find(name).map(one -> one.storage().state());
      if (partition instanceof PartitionId.Part part) {
        return table
            .filter(one -> !one.definition().oldSyntax())
            .flatMap(any -> PartName.tryParse(part.name()))
            .filter(one -> !one.patch())
            .map(PartName::partition)
            .filter(id -> id.matches("[-0-9a-f]+")); // a detached part's name may have a prefix
      }
      return table
          .filter(any -> !(partition instanceof PartitionId.All))
          .map(one -> PartitionIds.id(one.definition(), partition, one.allocator()))
          .filter(id -> !id.startsWith("patch-"));
    }

    @Override
    public void awaitParts(TableName name, PartitionId partition, Map<String, Literal> settings) {
      onReplica(name, storage -> storage.awaitFetched(partition, settings));
    }

    @Override
    public void awaitMutations(
        TableName name, PartitionId partition, Map<String, Literal> settings) {
      onReplica(name, storage -> storage.awaitMutated(partition, settings));
      if (find(name).map(Table::storage).orElse(null) instanceof MergeTreeStorage plain) {
        try {
          plain.state().using(plain.mutating()::finishAll);
        } catch (IOException e) {
          throw IoFailures.ofWrite("finish the mutations of table " + name.text(), e);
        }
      }
    }

    private void onReplica(TableName name, Consumer<AbstractMergeTreeStorage> wait) {
      Optional<Table> table = find(name).filter(one -> one.replica().isPresent());
      if (table.isPresent()) {
        ReplicaWaits.repeating(
            table.get().replica().orElseThrow(),
            () -> {
              wait.accept(table.get().storage());
              return table;
            });
      }
    }

    @Override
    public boolean changesRows(Alter.Command command) {
      return RowRules.serves(command);
    }

    @Override
    public void execute(Statement statement, String database, Map<String, Literal> settings) {
      execute(statement, database, settings, RunningEntry.currentHosts());
    }

    @Override
    public void execute(
        Statement statement, String database, Map<String, Literal> settings, List<HostId> hosts) {
      RunningEntry.onHosts(hosts, () -> executor.execute(statement, database, settings));
    }
  }
}
