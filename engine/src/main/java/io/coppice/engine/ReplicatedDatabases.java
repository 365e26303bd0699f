package io.coppice.engine;

import io.coppice.base.check.Internal;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.duty.Turn;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Ensemble;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.distributed.ddl.DatabaseNodes;
import io.coppice.distributed.ddl.DatabaseReplica;
import io.coppice.distributed.ddl.DdlHost;
import io.coppice.distributed.ddl.DdlNode;
import io.coppice.distributed.ddl.HostId;
import io.coppice.distributed.ddl.StoredDefinition;
import io.coppice.engine.catalog.Catalog;
import io.coppice.engine.catalog.CatalogLock;
import io.coppice.engine.catalog.DatabaseEntry;
import io.coppice.engine.catalog.TableEntry;
import io.coppice.engine.database.DatabaseRecovery;
import io.coppice.engine.database.DatabaseRemovals;
import io.coppice.engine.database.LocalDatabase;
import io.coppice.engine.ddl.TableRegistry;
import io.coppice.engine.resources.EngineResources;
import io.coppice.engine.runtime.Cleanup;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.CreateDatabase;
import io.coppice.language.statement.Definition;
import io.coppice.language.statement.DropDatabaseReplica;
import io.coppice.language.statement.TableName;
import io.coppice.replicated.replica.TablePaths;
import io.coppice.replicated.replica.Znodes;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The Replicated databases of an engine: creates, starts, stops and drops their replicas. They run
 * while the {@link DdlQueue} does. Thread-safe.
 */
@Internal
public final class ReplicatedDatabases {
  private static final List<String> DEFAULT_ARGUMENTS =
      List.of("/clickhouse/databases/{uuid}", "{shard}", "{replica}");
  private static final Duration FIRST_SYNC_LIMIT = Duration.ofMinutes(5);
  private static final System.Logger LOG = System.getLogger(ReplicatedDatabases.class.getName());

  private final Engine engine;
  private final EngineResources resources;
  private final Supplier<TableRegistry> registry;
  private final Map<String, Running> running = new ConcurrentHashMap<>();
  private volatile Optional<Queue> queue = Optional.empty();

  /**
   * @param changing lets one statement at a time start or stop a replica
   */
  private record Queue(DdlNode node, DdlHost host, Turn changing) {}

  private record Running(
      DatabaseReplica.Identity identity, DatabaseReplica replica, Runnable removeCluster) {}

  /**
   * A Replicated database on this server.
   *
   * @param identity empty if the engine has no ZooKeeper, or lacks a macro
   * @param replica empty unless it runs
   * @param problem why it makes no progress, or does not run
   */
  public record Status(
      String name,
      Optional<DatabaseReplica.Identity> identity,
      Optional<DatabaseReplica> replica,
      Optional<DatabaseReplica.Problem> problem) {}

  ReplicatedDatabases(Engine engine, EngineResources resources, Supplier<TableRegistry> registry) {
    this.engine = engine;
    this.resources = resources;
    this.registry = registry;
  }

  /** Which statements go through a log, and the way there. */
  public LoggedStatements statements() {
    return new LoggedStatements(this, engine, registry.get());
  }

  /** The database of a name, if it is a Replicated one. */
  public Optional<DatabaseEntry> find(String name) {
    return entries().filter(database -> database.name().equals(name)).findFirst();
  }

  private Stream<DatabaseEntry> entries() {
    return registry.get().databaseEntries().stream().filter(DatabaseEntry::replicated);
  }

  private DatabaseEntry require(String name) {
    return find(name)
        .orElseThrow(
            () ->
                engine.databases().contains(name)
                    ? EngineException.of(
                        ErrorCode.BAD_ARGUMENTS,
                        "database %s does not have the engine Replicated, which this statement needs",
                        name)
                    : Catalog.unknownDatabase(name, List.of()));
  }

  private DatabaseReplica.Identity identity(DatabaseEntry database) {
    return resources
        .requireReplication("use the Replicated database " + database.name())
        .identity(database);
  }

  private Queue requireQueue(String database) {
    resources.requireReplication("use the Replicated database " + database);
    return queue.orElseThrow(
        () ->
            EngineException.of(
                ErrorCode.NO_ELEMENTS_IN_CONFIG,
                "the Replicated database %s needs distributed_ddl in the server's configuration, or ClusterDdl.start in Java",
                database));
  }

  /** The replica of a database, if it is running. */
  public Optional<DatabaseReplica> running(String name) {
    return Optional.ofNullable(running.get(name)).map(Running::replica);
  }

  /** The running replica of a database. Throws why there is none. */
  public DatabaseReplica replica(String name) {
    Running one = running.get(name);
    if (one == null) {
      identity(require(name));
      requireQueue(name);
      throw EngineException.of(
          ErrorCode.DATABASE_REPLICATION_FAILED,
          "this server's replica of database %s is not running; unless the database is"
              + " being dropped, run DETACH DATABASE and ATTACH DATABASE to start it",
          name);
    }
    return one.replica();
  }

  /** All of them, in the order of their names. It asks nobody. */
  public List<Status> statuses() {
    return entries().map(this::status).toList();
  }

  /** The tables that recoveries have moved out of their databases, and that are still there. */
  public List<TableName> setAsideTables() {
    return Stream.concat(
            engine.storages().stream().map(Storage::name),
            engine.unservedTables().keySet().stream())
        .filter(name -> DatabaseRecovery.holdsSetAsideTables(name.database().orElseThrow()))
        .toList();
  }

  private Status status(DatabaseEntry database) {
    Optional<DatabaseReplica.Identity> identity = Optional.empty();
    try {
      identity = Optional.of(identity(database));
      DatabaseReplica replica = replica(database.name());
      return new Status(database.name(), identity, Optional.of(replica), replica.problem());
    } catch (EngineException e) {
      return new Status(
          database.name(),
          identity,
          Optional.empty(),
          Optional.of(new DatabaseReplica.Problem(e.getMessage(), Duration.ZERO, false)));
    }
  }

  void start(DdlNode node, DdlHost host) {
    queue =
        Optional.of(
            new Queue(
                node, host, new Turn(node.scheduler(), "start or stop the replica of a database")));
    changing(() -> entries().forEach(this::startOrLog));
  }

  void stop() {
    changing(
        () -> {
          queue = Optional.empty();
          new TreeSet<>(running.keySet()).forEach(this::stop);
        });
  }

  private void changing(Runnable change) {
    Supplier<Boolean> step =
        () -> {
          change.run();
          return true;
        };
    Optional<Queue> now = queue;
    var unused = now.isPresent() ? now.get().changing().take(step) : step.get();
  }

  private void startOrLog(DatabaseEntry database) {
    try {
      start(database);
    } catch (EngineException e) {
      LOG.log(
          System.Logger.Level.ERROR,
          "database {0} is not replicated: {1}",
          database.name(),
          e.getMessage());
    }
  }

  private void start(DatabaseEntry database) {
    Optional<Queue> now = queue;
    if (now.isEmpty() || running.containsKey(database.name())) {
      return;
    }
    DatabaseReplica.Identity identity = identity(database);
    try {
      DatabaseReplica replica =
          new DatabaseReplica(
              now.get().node(), identity, resources.disk(), local(database, now.get()));
      Runnable remove =
          resources
              .distribution()
              .provideCluster(
                  database.name(), () -> cluster(identity, replica, now.get().node().self()));
      running.put(database.name(), new Running(identity, replica, remove));
      replica.start();
    } catch (IOException e) {
      throw IoFailures.ofWrite("start the replica of database " + database.name(), e);
    }
  }

  private LocalDatabase local(DatabaseEntry database, Queue now) {
    return new LocalDatabase(
        engine,
        resources,
        registry.get(),
        now.host(),
        database,
        new AtomicReference<>(new IdentityHashMap<>()));
  }

  @SuppressWarnings("try") // the binding only has to be there
  private void stop(String name) {
    Running was = running.remove(name);
    if (was != null) {
      try (Cancellation.Binding shielded = Cancellation.shield()) {
        was.replica().stop();
      } finally {
        was.removeCluster().run();
      }
    }
  }

  /** The replicas that make up a database's cluster, by shard: those that have their tables. */
  public static List<List<DatabaseNodes.Member>> shards(List<DatabaseNodes.Member> members) {
    boolean anyReady = members.stream().anyMatch(member -> member.pointer() > 0);
    return List.copyOf(
        members.stream()
            .filter(
                member -> !member.host().name().isEmpty() && (member.pointer() > 0 || !anyReady))
            .collect(
                Collectors.groupingBy(
                    DatabaseNodes.Member::shard, LinkedHashMap::new, Collectors.toList()))
            .values());
  }

  private Optional<Cluster> cluster(
      DatabaseReplica.Identity identity, DatabaseReplica replica, HostId self) {
    List<Cluster.Shard> shards = new ArrayList<>();
    for (List<DatabaseNodes.Member> shard : shards(replica.members())) {
      shards.add(
          new Cluster.Shard(
              shard.stream().anyMatch(DatabaseNodes.Member::draining) ? 0 : 1,
              identity.settings().internalReplication(),
              shard.stream()
                  .map(
                      member ->
                          address(member.host(), self)
                              .withLocal(member.name().equals(identity.fullName())))
                  .toList()));
    }
    return shards.isEmpty() ? Optional.empty() : Optional.of(new Cluster(identity.name(), shards));
  }

  /** A host logs in as the configured clusters say for it, or else as they say for this host. */
  private Cluster.Replica address(HostId host, HostId self) {
    Cluster.Replica plain = Cluster.Replica.at(host.name(), Math.min(host.port(), 65_535));
    return Stream.of(host, self)
        .flatMap(
            wanted ->
                resources.distribution().configured().all().stream()
                    .flatMap(cluster -> cluster.shards().stream())
                    .flatMap(shard -> shard.replicas().stream())
                    .filter(one -> one.host().equals(wanted.name()) && one.port() == wanted.port()))
        .findFirst()
        .map(
            known ->
                plain.withCredentials(known.user(), known.password()).withSecure(known.secure()))
        .orElse(plain);
  }

  /** CREATE or ATTACH of a database of any engine. */
  public void create(CreateDatabase create) {
    if (create.attach()) {
      changing(
          () -> {
            registry.get().databases().create(create);
            find(create.database()).ifPresent(this::start);
          });
    } else if (!isReplicated(create) || engine.databases().contains(create.database())) {
      registry.get().databases().create(create);
    } else {
      requireQueue(create.database());
      changing(() -> createReplica(planned(create), create.ifNotExists()));
      awaitTables(create.database());
    }
  }

  private static boolean isReplicated(CreateDatabase create) {
    return create.engine().filter(one -> one.name().equals(DatabaseEntry.REPLICATED)).isPresent();
  }

  /** The database with all its arguments and a UUID. */
  private DatabaseEntry planned(CreateDatabase create) {
    List<Expression> arguments = new ArrayList<>(create.engine().orElseThrow().arguments());
    DEFAULT_ARGUMENTS.stream()
        .skip(arguments.size())
        .map(Literal.StringLiteral::new)
        .forEach(arguments::add);
    if (create.uuid().isEmpty() && arguments.get(0).text().contains("{uuid}")) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "the ZooKeeper path of database %s has the macro {uuid}, and this database would"
              + " get a new UUID, so it would not replicate with any other server; add ON"
              + " CLUSTER, give the UUID of its replicas, or give a path without {uuid}",
          create.database());
    }
    return new DatabaseEntry(
        create.database(),
        create.uuid().map(LoggedStatements::uuid).orElseGet(resources.config().uuids()),
        create.comment(),
        new Definition(DatabaseEntry.REPLICATED, arguments),
        create.settings());
  }

  /** The znodes come first: the next attempt takes over those of a replica that never started. */
  private void createReplica(DatabaseEntry database, boolean ifNotExists) {
    if (engine.databases().contains(database.name())) {
      if (!ifNotExists) {
        registry.get().databases().create(database.create()); // refuses
      }
      return;
    }
    DatabaseReplica.Identity identity = identity(database);
    requireOnlyReplica(identity);
    CatalogLock lock = registry.get().lock();
    lock.change(
        "create database " + database.name(),
        () -> lock.get().requireFree(database.name(), database.uuid()));
    resetPosition(identity);
    join(identity, Map.of());
    registry.get().databases().create(database.create());
    start(database);
  }

  private void requireOnlyReplica(DatabaseReplica.Identity identity) {
    for (Running other : running.values()) {
      if (other.identity().nodes().equals(identity.nodes())
          && other.identity().ensemble().equals(identity.ensemble())) {
        throw EngineException.of(
            ErrorCode.REPLICA_ALREADY_EXISTS,
            "database %s is already this server's replica of %s, and a second replica would"
                + " have tables with the same UUIDs; use that database, or choose another ZooKeeper path",
            other.identity().name(),
            identity.nodes().root());
      }
    }
  }

  private void join(DatabaseReplica.Identity identity, Map<String, StoredDefinition> tables) {
    identity
        .nodes()
        .join(
            identity.ensemble().session(),
            identity.name(),
            identity.fullName(),
            requireQueue(identity.name()).node().self(),
            identity.uuid(),
            identity.settings().logsToKeep(),
            tables);
  }

  private void resetPosition(DatabaseReplica.Identity identity) {
    try {
      DatabaseReplica.resetPosition(identity, resources.disk());
    } catch (IOException e) {
      throw IoFailures.ofWrite("delete " + identity.directory(), e);
    }
  }

  private boolean isWithinEntry(DatabaseReplica.Identity identity, Coordinator session) {
    try {
      return DatabaseReplica.isWithinEntry(identity, resources.disk(), session);
    } catch (IOException e) {
      throw IoFailures.ofWrite("open " + identity.directory(), e);
    }
  }

  private void awaitTables(String name) {
    try {
      replica(name).sync(FIRST_SYNC_LIMIT, false);
    } catch (EngineException e) {
      throw e.within(
          "database "
              + name
              + " was created, but not yet all of its tables; it keeps trying in the background");
    }
  }

  /**
   * Throws unless RESTORE can create a database. One that joins replicas with tables would get
   * their rows beside those of the backup.
   */
  public void checkRestored(CreateDatabase create) {
    if (isReplicated(create)) {
      requireQueue(create.database());
      DatabaseEntry database = planned(create);
      DatabaseReplica.Identity identity = identity(database);
      requireOnlyReplica(identity);
      if (identity.nodes().hasTables(identity.ensemble().session())) {
        throw EngineException.of(
            ErrorCode.CANNOT_RESTORE_DATABASE,
            "database %s would join the replicas at %s, which already have tables. To join"
                + " them, use CREATE DATABASE. To get the backup's data, restore AS another name."
                + " If those replicas are gone for good, first use SYSTEM DROP DATABASE REPLICA",
            database.name(),
            identity.nodes().root());
      }
      resources.requireReplication("restore").nameReplica(database);
    }
  }

  /** Stops a database's replica, if it has one, while the database is detached. */
  public void detach(String name, Runnable detach) {
    if (find(name).isEmpty()) {
      detach.run();
      return;
    }
    changing(() -> stopped(name, detach));
  }

  /** Runs a change without the replica, which starts again if the database is still there. */
  private void stopped(String name, Runnable change) {
    stop(name);
    try {
      change.run();
    } finally {
      find(name).ifPresent(this::startOrLog);
    }
  }

  /** Drops a database of any engine. A Replicated one leaves its other replicas as they are. */
  public void drop(String name, boolean allowsLoss, Runnable drop) {
    if (find(name).isEmpty()) {
      drop.run();
      return;
    }
    DdlNode node = requireQueue(name).node();
    // A refusal leaves the replica running. The rows that come meanwhile are checked again.
    find(name).map(this::identity).ifPresent(identity -> requireCopies(identity, allowsLoss));
    changing(
        () ->
            stopped(
                name,
                () ->
                    find(name)
                        .map(this::identity)
                        .ifPresentOrElse(
                            identity -> drop(node, identity, allowsLoss, drop), drop)));
  }

  /** After the mark, a replica that a crash has left does not start, and can be dropped again. */
  private void drop(
      DdlNode node, DatabaseReplica.Identity identity, boolean allowsLoss, Runnable drop) {
    boolean own = markDropped(identity, allowsLoss);
    drop.run();
    Cleanup.run(
        "delete the position of a dropped database",
        () -> DatabaseReplica.forgetPosition(identity, resources.disk()));
    if (own) {
      DatabaseReplica.remove(node, identity.ensemble(), identity.nodes(), identity.fullName());
    }
  }

  /**
   * Marks this server's replica; false if ZooKeeper has none. Of two replicas that are dropped at
   * once, the second checks its rows again, so they do not count on each other.
   */
  private boolean markDropped(DatabaseReplica.Identity identity, boolean allowsLoss) {
    for (int attempt = 0; attempt < Znodes.MOST_ATTEMPTS; attempt++) {
      DatabaseNodes.Roster roster = identity.nodes().roster(identity.ensemble().session());
      requireCopies(identity, allowsLoss);
      Coordinator session = identity.ensemble().session();
      if (!isOwn(session, identity)) {
        return false;
      }
      if (identity.nodes().markDropped(session, identity.fullName(), roster)) {
        return true;
      }
    }
    throw Znodes.overtaken("drop the replica of database " + identity.name());
  }

  private void requireCopies(DatabaseReplica.Identity identity, boolean allowsLoss) {
    if (!allowsLoss) {
      Coordinator session = identity.ensemble().session();
      session.sync();
      if (isOwn(session, identity)) {
        new DatabaseRemovals(resources, registry.get()).requireCopies(identity, session);
      }
    }
  }

  /** False if another server has taken the replica's name. */
  private static boolean isOwn(Coordinator session, DatabaseReplica.Identity identity) {
    return session
        .get(identity.nodes().replica(identity.fullName()))
        .filter(node -> !node.text().contains(":") || node.text().endsWith(":" + identity.uuid()))
        .isPresent();
  }

  /** SYSTEM RESTORE DATABASE REPLICA: adds the replica again, and the database if it is lost. */
  public void restore(String name) {
    DatabaseEntry database = require(name);
    Queue now = requireQueue(name);
    DatabaseReplica.Identity identity = identity(database);
    changing(
        () ->
            stopped(
                name,
                () -> {
                  Coordinator session = identity.ensemble().session();
                  session.sync();
                  boolean listed =
                      identity.nodes().members(session).stream()
                          .anyMatch(member -> member.name().equals(identity.fullName()));
                  if (!listed || !isOwn(session, identity)) {
                    resetPosition(identity);
                    join(identity, local(database, now).definitions());
                  } else if (!isWithinEntry(identity, session)) {
                    resetPosition(identity);
                  }
                }));
    awaitTables(name);
  }

  /** SYSTEM DROP DATABASE REPLICA. */
  public void dropReplica(DropDatabaseReplica drop) {
    dropReplica(drop, false);
  }

  /**
   * As {@link #dropReplica(DropDatabaseReplica)}. All checks come before the first change.
   *
   * @param allowsLoss whether rows may be given up with the replica
   */
  public void dropReplica(DropDatabaseReplica drop, boolean allowsLoss) {
    String name = drop.shard().map(shard -> shard + "|").orElse("") + drop.replica();
    if (!name.matches("[^/|\\p{Cc}]+\\|[^/|\\p{Cc}]+")) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "%s: expected 'shard|replica', or 'replica' FROM SHARD 'shard'",
          drop.text());
    }
    Replication replication = resources.requireReplication(drop.text());
    List<Replication.Place> places =
        drop.path().isPresent()
            ? List.of(replication.databasePlace(drop.path().get()))
            : drop.database()
                .map(this::require)
                .map(Stream::of)
                .orElseGet(this::entries)
                .map(this::identity)
                .map(
                    one ->
                        new Replication.Place(
                            "", one.ensemble(), new TablePaths(one.nodes().root())))
                .toList();
    List<Runnable> removals =
        places.stream()
            .flatMap(
                place ->
                    checkedRemoval(
                        drop,
                        place.ensemble(),
                        new DatabaseNodes(place.paths().root()),
                        name,
                        allowsLoss)
                        .stream())
            .toList();
    if (removals.isEmpty()) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "%s: there is no such replica; system.clusters lists the replicas of each"
              + " Replicated database",
          drop.text());
    }
    removals.forEach(Runnable::run);
  }

  /** The step that drops a replica of one database; empty if that has no such replica. */
  private Optional<Runnable> checkedRemoval(
      DropDatabaseReplica drop,
      Ensemble ensemble,
      DatabaseNodes nodes,
      String name,
      boolean allowsLoss) {
    DdlNode node = requireQueue("at " + nodes.root()).node();
    Coordinator session = ensemble.session();
    for (Running own : running.values()) {
      if (own.identity().nodes().equals(nodes)
          && own.identity().fullName().equals(name)
          && isOwn(session, own.identity())) {
        throw EngineException.of(
            ErrorCode.BAD_ARGUMENTS,
            "%s: that replica is this server's own database %s; use DROP DATABASE to remove it",
            drop.text(),
            own.identity().name());
      }
    }
    if (!nodes.hasInactive(session, name)) {
      return Optional.empty();
    }
    List<TableEntry> tables =
        new DatabaseRemovals(resources, registry.get())
            .check(drop, session, nodes, name, allowsLoss);
    return Optional.of(
        () -> {
          nodes.markDropped(session, name, true);
          if (drop.withTables()) {
            tables.forEach(
                table -> resources.requireReplication(drop.text()).expel(table, allowsLoss));
          }
          DatabaseReplica.remove(node, ensemble, nodes, name);
        });
  }

  /** SYSTEM STOP and START SHARD INSERTS: sets the weight of this server's shard to 0 or 1. */
  public void stopShardInserts(String name, boolean stop) {
    replica(name).drainShard(stop);
  }
}
