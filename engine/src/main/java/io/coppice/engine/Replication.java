package io.coppice.engine;

import io.coppice.base.check.Internal;
import io.coppice.base.duty.Duty;
import io.coppice.base.duty.Scheduler;
import io.coppice.base.duty.Signal;
import io.coppice.base.duty.Turn;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.CallLog;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Ensemble;
import io.coppice.coordination.Op;
import io.coppice.distributed.ddl.DatabaseNodes;
import io.coppice.distributed.ddl.DatabaseReplica;
import io.coppice.distributed.ddl.DatabaseSettings;
import io.coppice.engine.catalog.DatabaseEntry;
import io.coppice.engine.catalog.TableEntry;
import io.coppice.engine.runtime.ThreadScheduler;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.PartKeys;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.Definition;
import io.coppice.language.statement.DropReplica;
import io.coppice.language.statement.TableName;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableSettings.Profile;
import io.coppice.replicated.health.LastCopies;
import io.coppice.replicated.health.Membership;
import io.coppice.replicated.replica.CatalogMark;
import io.coppice.replicated.replica.LocalTable;
import io.coppice.replicated.replica.Peer;
import io.coppice.replicated.replica.Replica;
import io.coppice.replicated.replica.ReplicaSettings;
import io.coppice.replicated.replica.TablePaths;
import io.coppice.replicated.transaction.ReplicaKey;
import io.coppice.replicated.znode.Macros;
import io.coppice.replicated.znode.ReplicaAddress;
import io.coppice.replicated.znode.ReplicaMark;
import io.coppice.replicated.znode.TableSchema;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/** What the replicated tables of an engine share: ensembles, macros, threads. Thread-safe. */
public final class Replication {
  @Internal public static final String ENGINE_PREFIX = "Replicated";

  static final String DEFAULT_PATH = "/clickhouse/tables/{uuid}/{shard}";
  private static final int COORDINATION_THREADS = 8;
  private static final int FETCH_THREADS = 8;

  /** More than processors, so that small merges do not wait behind long ones. */
  private static final int MERGES_PER_THREAD = 2;

  private final ReplicationConfig config;
  private final Profile profile;
  private final Map<String, CallLog> ensembles = new TreeMap<>();

  /** By database. They outlast a DROP, because its tables leave ZooKeeper afterwards. */
  private final Map<String, Map<String, String>> databaseMacros = new ConcurrentHashMap<>();

  private final Optional<ThreadScheduler> threads;
  private final Replica.Services services;

  /** Where the znodes of a table are. */
  public record Place(String ensembleName, Ensemble ensemble, TablePaths paths) {
    /** The same text on every replica. */
    @Internal
    public String id() {
      return ensembleName + ":" + paths.root();
    }
  }

  @Internal
  public Replication(ReplicationConfig config, EngineConfig engine) {
    this.config = config;
    this.profile = engine.profile();
    config
        .ensembles()
        .forEach((name, ensemble) -> ensembles.put(name, new CallLog(ensemble, engine.time())));
    threads =
        config.scheduler().isPresent()
            ? Optional.empty()
            : Optional.of(
                new ThreadScheduler(
                    engine.time(),
                    COORDINATION_THREADS,
                    FETCH_THREADS,
                    Math.max(1, MERGES_PER_THREAD * engine.backgroundThreads())));
    ReplicationConfig.Network network = config.network();
    services =
        new Replica.Services(
            config.scheduler().orElseGet(threads::orElseThrow),
            engine.time(),
            network.transport(),
            network.host(),
            network.port(),
            network.receiveTimeout(),
            engine.backgroundThreads() > 0 || threads.isEmpty(),
            config.probes());
  }

  /** The ensembles by name, each with what the engine has asked of it. Not to be closed. */
  public Map<String, CallLog> ensembles() {
    return Collections.unmodifiableMap(ensembles);
  }

  /** How it works. */
  public ReplicationConfig config() {
    return config;
  }

  /** Whether a table is of a Replicated engine. */
  @Internal
  public static boolean of(CreateTable create) {
    return create.engine().filter(engine -> engine.name().startsWith(ENGINE_PREFIX)).isPresent();
  }

  /**
   * The settings by which a replicated table is judged. {@code optimize_row_order} only orders the
   * rows of an insert, which other replicas fetch, so it keeps no replica from joining them. It
   * stays in the definition, and system.warnings says that it is not honoured.
   */
  @Internal
  public static Map<String, Literal> judged(Map<String, Literal> settings) {
    Map<String, Literal> judged = new LinkedHashMap<>(settings);
    judged.remove("optimize_row_order");
    return judged;
  }

  /**
   * A replicated table without adaptive granularity may have servers of 18.16 among its replicas.
   */
  @Internal
  public static Profile profile(CreateTable create, Profile otherwise) {
    Literal bytes = create.settings().get(PartKeys.INDEX_GRANULARITY_BYTES.name());
    return of(create) && bytes != null && bytes.text().equals("0") ? Profile.CLASSIC : otherwise;
  }

  /**
   * The place that a path names: {@code /path} or {@code ensemble:/path}, with macros.
   *
   * @throws EngineException BAD_ARGUMENTS for no such path or ensemble
   */
  public Place place(String path) {
    String text = Macros.expand(path, config.macros());
    int colon = text.startsWith("/") ? -1 : text.indexOf(":/");
    String name = colon < 0 ? ReplicationConfig.DEFAULT : text.substring(0, colon);
    String root = text.substring(colon + 1).replaceAll("/+$", "");
    if (!root.startsWith("/")
        || !Stream.of(root.substring(1).split("/")).allMatch(Replication::nodeName)) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "'%s' is not a valid ZooKeeper path, expected one like /clickhouse/tables/01/hits",
          text);
    }
    if (!ensembles.containsKey(name)) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "path '%s' names the ZooKeeper %s, which is not configured; there are %s",
          text,
          name,
          ensembles.keySet());
    }
    return new Place(name, ensembles.get(name), new TablePaths(root));
  }

  private static boolean nodeName(String name) {
    return name.matches("(?!\\.\\.?$)[^/\\p{Cc}]+");
  }

  /** The place of a replicated table. */
  public Place place(Table table) {
    return place(table.storage().state().entry());
  }

  @Internal
  public Place place(TableEntry table) {
    return place(argument(table, 0));
  }

  private String argument(TableEntry table, int index) {
    List<Expression> arguments = table.create().engine().orElseThrow().arguments();
    if (arguments.size() < 2 || !(arguments.get(index) instanceof Literal.StringLiteral text)) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "table %s: expected two strings first among the engine's arguments, its path in ZooKeeper and the name of the replica",
          table.name().text());
    }
    Map<String, String> macros =
        new TreeMap<>(
            Map.of(
                "uuid",
                table.uuid().toString(),
                "database",
                table.name().database().orElseThrow(),
                "table",
                table.name().table()));
    macros.putAll(databaseMacros.getOrDefault(table.name().database().orElseThrow(), Map.of()));
    macros.putAll(config.macros());
    return Macros.expand(text.value(), macros);
  }

  /**
   * The replica that a Replicated database is.
   *
   * @throws EngineException BAD_ARGUMENTS, NO_ELEMENTS_IN_CONFIG, or the error of a setting
   */
  DatabaseReplica.Identity identity(DatabaseEntry database) {
    Map<String, String> macros =
        new TreeMap<>(Map.of("uuid", database.uuid().toString(), "database", database.name()));
    macros.putAll(config.macros());
    List<String> arguments =
        database.engine().arguments().stream()
            .map(
                one ->
                    one instanceof Literal.StringLiteral text
                        ? Macros.expand(text.value(), macros)
                        : "")
            .toList();
    if (arguments.size() != 3
        || arguments.contains("")
        || !arguments.subList(1, 3).stream()
            .allMatch(name -> nodeName(name) && !name.contains("|"))) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "database %s: engine Replicated takes three strings, a path in ZooKeeper, a"
              + " shard and a replica, and the last two must not contain / or |; found %s",
          database.name(),
          database.engine().text());
    }
    Place place = databasePlace(arguments.get(0));
    return new DatabaseReplica.Identity(
        database.name(),
        database.uuid(),
        place.ensemble(),
        new DatabaseNodes(place.paths().root()),
        arguments.get(1),
        arguments.get(2),
        DatabaseSettings.of(database.settings()));
  }

  /** As {@link #place(String)}; the path of a database need not begin with a slash. */
  Place databasePlace(String path) {
    return place(path.startsWith("/") || path.contains(":/") ? path : "/" + path);
  }

  /**
   * Lets the tables of a Replicated database use its shard and replica where macros are missing.
   */
  @Internal
  public void nameReplica(DatabaseEntry database) {
    databaseMacros.remove(database.name());
    if (database.replicated()) {
      try {
        DatabaseReplica.Identity identity = identity(database);
        databaseMacros.put(
            database.name(), Map.of("shard", identity.shard(), "replica", identity.replica()));
      } catch (EngineException e) {
        System.getLogger(Replication.class.getName())
            .log(
                System.Logger.Level.ERROR,
                "database {0} is not replicated: {1}",
                database.name(),
                e.getMessage());
      }
    }
  }

  /**
   * The definition of a table with the macros of its database written out, so that it can leave.
   */
  @Internal
  public CreateTable withoutDatabaseMacros(TableEntry table) {
    Map<String, String> own =
        new TreeMap<>(databaseMacros.getOrDefault(table.name().database().orElseThrow(), Map.of()));
    own.keySet().removeAll(config.macros().keySet());
    return of(table.create()) ? withMacros(table.create(), own) : table.create();
  }

  /** The definition of a replicated table with some macros written out. */
  @Internal
  public static CreateTable withMacros(CreateTable create, Map<String, String> macros) {
    Definition engine = create.engine().orElseThrow();
    List<Expression> arguments = new ArrayList<>(engine.arguments());
    for (int i = 0; i < Math.min(2, arguments.size()); i++) {
      for (Map.Entry<String, String> macro : macros.entrySet()) {
        if (arguments.get(i) instanceof Literal.StringLiteral text) {
          arguments.set(
              i,
              new Literal.StringLiteral(
                  text.value().replace("{" + macro.getKey() + "}", macro.getValue())));
        }
      }
    }
    return create.with(new Definition(engine.name(), arguments));
  }

  /** Deletes the znodes of a table's replica on another server, if it has any. */
  void expel(TableEntry table, boolean allowsLoss) {
    Place place = place(table);
    Membership.expel(place.ensemble().session(), place.paths(), replicaName(table), allowsLoss);
  }

  /** Throws what {@link #expel} would, and changes nothing. */
  @Internal
  public void requireExpellable(TableEntry table, boolean allowsLoss) {
    Place place = place(table);
    Membership.requireExpellable(
        place.ensemble().session(), place.paths(), replicaName(table), allowsLoss);
  }

  /** See {@link LastCopies#of(Coordinator, TablePaths, String)}. */
  @Internal
  public LastCopies lastCopies(TableEntry table) {
    Place place = place(table);
    return LastCopies.of(place.ensemble().session(), place.paths(), replicaName(table));
  }

  /** See {@link Membership#markLeaving}. */
  @Internal
  public boolean markLeaving(TableEntry table) {
    Place place = place(table);
    return Membership.markLeaving(
        place.ensemble().session(), place.paths(), replicaName(table), table.uuid());
  }

  /** A table's other replicas, without those that are leaving. */
  @Internal
  public List<Peer> otherReplicas(TableEntry table) {
    Place place = place(table);
    Coordinator session = place.ensemble().session();
    return Peer.all(session, place.paths()).stream()
        .filter(peer -> !peer.loader() && !peer.name().equals(replicaName(table)))
        .filter(peer -> session.get(peer.paths().leaving()).isEmpty())
        .toList();
  }

  /** The host name of each replica of a table; an empty text for one that has never been active. */
  @Internal
  public List<String> hostsOfReplicas(TableEntry table) {
    Place place = place(table);
    Coordinator session = place.ensemble().session();
    session.sync();
    return Peer.all(session, place.paths()).stream()
        .filter(peer -> !peer.loader())
        .map(peer -> peer.host().isEmpty() ? "" : ReplicaAddress.parse(peer.host()).host())
        .toList();
  }

  /** Whether the path and the replica name of a replicated table are valid on this server. */
  @Internal
  public boolean hasPlace(TableEntry table) {
    return sameReplica(table, table);
  }

  /** Whether a table is the replica of some name at a place. */
  @Internal
  public boolean isReplica(TableEntry table, Place place, String name) {
    return hasPlace(table)
        && place(table).id().equals(place.id())
        && replicaName(table).equals(name);
  }

  /** The statement that deletes the znodes of a table's replica. */
  @Internal
  public String dropReplicaText(TableEntry table) {
    return new DropReplica(
            replicaName(table), Optional.empty(), Optional.empty(), Optional.of(argument(table, 0)))
        .text();
  }

  @Internal
  public String replicaName(TableEntry table) {
    String name = argument(table, 1);
    if (!nodeName(name)) {
      throw EngineException.of(
          name.isEmpty() ? ErrorCode.NO_REPLICA_NAME_GIVEN : ErrorCode.BAD_ARGUMENTS,
          "table %s: '%s' is not a valid replica name, expected one like r1 or {replica}",
          table.name().text(),
          name);
    }
    return name;
  }

  /** A new table with its path said, and its own name written out there: it may get another. */
  @Internal
  public static CreateTable withPath(CreateTable create, TableName name) {
    Definition engine = create.engine().orElseThrow();
    List<Expression> arguments = new ArrayList<>(engine.arguments());
    int ownStrings = engine.name().contains("Graphite") ? 1 : 0;
    if (arguments.size() <= ownStrings || !(arguments.get(0) instanceof Literal)) {
      arguments.addAll(
          0,
          List.of(new Literal.StringLiteral(DEFAULT_PATH), new Literal.StringLiteral("{replica}")));
    }
    return withMacros(
        create.with(new Definition(engine.name(), arguments)),
        Map.of("database", name.database().orElseThrow(), "table", name.table()));
  }

  /**
   * Makes the znodes of a new replica; tells its definition as the table that is there needs it.
   *
   * @param instants the columns that its mark lists from the start
   */
  @Internal
  public CreateTable join(TableEntry table, Set<String> instants) {
    Place place = place(argument(table, 0));
    String name = replicaName(table);
    if (TableDefinition.ofStored(table.create(), profile).oldSyntax()) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "table %s: the old syntax with keys among the engine's arguments is not"
              + " supported for replicated tables; use PARTITION BY and ORDER BY",
          table.name().text());
    }
    Coordinator session = place.ensemble().session();
    Map<String, Literal> settings = new LinkedHashMap<>(table.create().settings());
    Membership.find(session, place.paths())
        .ifPresent(
            there -> {
              if (!there.schema().adaptive() && profile == Profile.MODERN) {
                settings.put(PartKeys.INDEX_GRANULARITY_BYTES.name(), Literal.IntegerLiteral.of(0));
              }
              if (!there.schema().adaptive() && there.modern()) {
                settings.putIfAbsent(
                    ReplicaSettings.FORMAT_VERSION.name(),
                    Literal.IntegerLiteral.of(ReplicaSettings.FORMAT_VERSION.defaultValue()));
              }
            });
    CreateTable create = table.create().with(settings);
    ReplicaSettings own = new ReplicaSettings(settings, profile(create, profile));
    Membership.join(
        session,
        place.paths(),
        name,
        table.uuid(),
        TableSchema.of(create, profile(create, profile), own.format()),
        own.classic(),
        () ->
            instants.isEmpty()
                ? List.of()
                : List.of(
                    Op.set(
                        place.paths().replica(name).mark(),
                        new ReplicaMark(0, false).text() + CatalogMark.line(instants))));
    return create;
  }

  /** Deletes the znodes of a replica that is not open. */
  @Internal
  public void leave(TableEntry table) {
    Place place = place(argument(table, 0));
    Membership.leave(place.ensemble().session(), place.paths(), replicaName(table));
  }

  /** As {@link #leave}, for a replica that a crash may have left active. */
  @Internal
  public void abandon(TableEntry table) {
    Place place = place(table);
    Membership.abandon(
        place.ensemble().session(),
        place.paths(),
        replicaName(table),
        table.uuid(),
        services.host());
  }

  /** Whether a table of any engine has the znodes of a replica. */
  @Internal
  public boolean sameReplica(TableEntry table, TableEntry replica) {
    try {
      return of(table.create())
          && table.create().view().isEmpty()
          && place(table).id().equals(place(replica).id())
          && replicaName(table).equals(replicaName(replica));
    } catch (EngineException noPlace) {
      return false;
    }
  }

  /**
   * SYSTEM DROP REPLICA FROM ZKPATH; false if there is no such replica.
   *
   * @throws EngineException TABLE_WAS_NOT_DROPPED if it is active, or has the last copy of rows
   */
  public boolean dropReplica(String path, String name) {
    return dropReplica(path, name, false);
  }

  /**
   * As {@link #dropReplica(String, String)}.
   *
   * @param allowsLoss whether rows that only that replica has are given up
   */
  public boolean dropReplica(String path, String name, boolean allowsLoss) {
    Place place = place(path);
    return Membership.expel(place.ensemble().session(), place.paths(), name, allowsLoss);
  }

  /** The replica that a table is; it asks nobody until it is started. */
  @Internal
  public Replica replica(TableEntry table, LocalTable local) {
    Place place = place(argument(table, 0));
    return Replica.of(
        place.paths(), replicaName(table), table.uuid(), local, place.ensemble(), services);
  }

  /** Names a table's replica among those of this server. */
  @Internal
  public ReplicaKey key(TableEntry table) {
    Place place = place(table);
    return ReplicaKey.of(place.ensembleName(), replicaName(table), place.paths().root());
  }

  /** Background work on the threads of the replicas. */
  @Internal
  public Duty duty(Scheduler.Lane lane, Runnable work) {
    return new Duty(services.scheduler(), services.time(), lane, work);
  }

  @Internal
  public Signal signal() {
    return services.scheduler().signal();
  }

  @Internal
  public Turn turn(String what) {
    return new Turn(services.scheduler(), what);
  }

  @Internal
  public void close() {
    threads.ifPresent(ThreadScheduler::close);
  }
}
