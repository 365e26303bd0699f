package io.coppice.engine;

import io.coppice.base.check.Internal;
import io.coppice.base.duty.TraceContext;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.distributed.ddl.DatabaseNodes;
import io.coppice.distributed.ddl.DatabaseReplica;
import io.coppice.distributed.ddl.DdlEntry;
import io.coppice.distributed.ddl.DdlStatements;
import io.coppice.distributed.ddl.HostId;
import io.coppice.distributed.ddl.HostResult;
import io.coppice.distributed.ddl.HostStatus;
import io.coppice.engine.alter.RowRules;
import io.coppice.engine.catalog.Catalog;
import io.coppice.engine.ddl.TableRegistry;
import io.coppice.engine.replicated.ReplicatedStorage;
import io.coppice.engine.resources.RunningEntry;
import io.coppice.engine.table.AlterSteps;
import io.coppice.engine.table.PartitionCommands;
import io.coppice.engine.table.RowPlaces;
import io.coppice.engine.view.Tables;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.ClusterKeys;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.AttachTable;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.Definition;
import io.coppice.language.statement.DeleteRows;
import io.coppice.language.statement.Detach;
import io.coppice.language.statement.Drop;
import io.coppice.language.statement.PartitionId;
import io.coppice.language.statement.Rename;
import io.coppice.language.statement.Statement;
import io.coppice.language.statement.TableKind;
import io.coppice.language.statement.TableName;
import io.coppice.language.statement.UndropTable;
import io.coppice.language.statement.UpdateRows;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/**
 * Decides whether a statement about a Replicated database goes through its log, stays on this
 * replica, or is refused; and submits those of the first kind. Thread-safe.
 */
@Internal
public final class LoggedStatements {
  private static final Set<Class<? extends Alter.Command>> LOCAL =
      Set.of(
          Alter.DropPartition.class,
          Alter.DetachPartition.class,
          Alter.AttachPartition.class,
          Alter.ReplacePartition.class,
          Alter.MovePartitionToShard.class,
          Alter.FetchPartition.class,
          Alter.ForgetPartition.class,
          Alter.FreezePartition.class,
          Alter.UnfreezePartition.class);

  /** The first whose entries carry settings and a query id. */
  private static final int ENTRY_VERSION = 5;

  private final ReplicatedDatabases databases;
  private final Engine engine;
  private final TableRegistry registry;

  /**
   * Who submits a statement.
   *
   * @param settings that the replicas run it with
   */
  public record Sender(
      Map<String, Literal> settings, String queryId, String user, TraceContext trace) {
    /** A sender whose statement is not traced. */
    public Sender(Map<String, Literal> settings, String queryId, String user) {
      this(settings, queryId, user, TraceContext.NONE);
    }
  }

  /** A statement that is committed, and the replica to wait at. */
  public record Committed(DatabaseReplica replica, DatabaseReplica.Submitted statement) {}

  LoggedStatements(ReplicatedDatabases databases, Engine engine, TableRegistry registry) {
    this.databases = databases;
    this.engine = engine;
    this.registry = registry;
  }

  /** Refuses a new table that would reach only this replica of its database. */
  public static void requireLogged(TableRegistry registry, TableName table) {
    if (!RunningEntry.isOfDatabase()
        && registry.databaseEntries().stream()
            .anyMatch(
                one -> one.replicated() && table.database().equals(Optional.of(one.name())))) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "table %s would be created or replaced on only this replica of its Replicated"
              + " database; run the statement again, so that it reaches all replicas. In Java, run"
              + " it as SQL through a Session",
          table.text());
    }
  }

  public static UUID uuid(String text) {
    try {
      return UUID.fromString(text);
    } catch (IllegalArgumentException e) {
      throw new EngineException(
          ErrorCode.CANNOT_PARSE_UUID,
          "'"
              + text
              + "' is not a valid UUID; expected one like 61f0c404-5cb3-11e7-907b-a6006ad3dba0",
          e);
    }
  }

  /** The tables that a statement changes. */
  private static List<TableName> subjects(Statement statement) {
    if (statement instanceof CreateTable create) {
      return List.of(create.name());
    }
    return statement instanceof Alter alter
        ? List.of(alter.table())
        : DdlStatements.tables(statement);
  }

  /**
   * The Replicated database whose tables a statement defines or changes on all replicas; empty if
   * the statement is for this server alone.
   *
   * @param statement of a kind that can go through a database's log, such as CREATE TABLE or ALTER
   * @param current the database of names without one
   */
  public Optional<String> databaseOf(Statement statement, String current) {
    if (RunningEntry.isOfDatabase()
        || (statement instanceof Alter alter
            && alter.commands().stream().allMatch(LoggedStatements::isLocal))) {
      return Optional.empty();
    }
    return subjects(statement).stream()
        .map(name -> name.database().orElse(current))
        .filter(name -> databases.find(name).isPresent())
        .findFirst();
  }

  private static boolean isLocal(Alter.Command command) {
    return LOCAL.contains(command.getClass())
        || (command instanceof Alter.MovePartitionToDisk move
            && move.partition() instanceof PartitionId.Part);
  }

  /**
   * Whether the replication of a table takes a change of its rows to all replicas of the database.
   */
  public boolean reachesAll(Statement statement, String database) {
    boolean ofRows =
        statement instanceof DeleteRows
            || statement instanceof UpdateRows
            || (statement instanceof Alter alter
                && alter.commands().stream().allMatch(command -> RowRules.serves(command)));
    TableName table = subjects(statement).get(0).in(database);
    // The log brings a replica up to date before the statement is resolved.
    if (!ofRows
        || engine.ddl().gate().holdsBack(List.of(table))
        || engine.findTable(table).flatMap(Table::replica).isEmpty()) {
      return false;
    }
    return databases.replica(database).currentMembers().stream()
            .map(DatabaseNodes.Member::shard)
            .distinct()
            .count()
        == 1;
  }

  /**
   * Whether other servers of a table's Replicated database have rows that never come to this one.
   */
  public boolean isSpread(TableName name) {
    String database = name.database().orElseThrow();
    if (databases.find(database).isEmpty() || engine.findTable(name).isEmpty()) {
      return false;
    }
    // The macros of a table's path need not agree with the shards of the database.
    List<DatabaseNodes.Member> members = databases.replica(database).currentMembers();
    int others =
        registry.find(name).map(Tables::holder).orElse(null) instanceof ReplicatedStorage replica
            ? replica.otherReplicas()
            : 0;
    return members.size() > others + 1
        || members.stream().map(DatabaseNodes.Member::shard).distinct().count() > 1;
  }

  /**
   * The way of the Java API: submits a statement that belongs into a log, and waits for the active
   * replicas. Returns false for any other statement.
   */
  public boolean run(Statement statement, Map<String, Literal> settings) {
    Optional<String> database =
        databaseOf(statement, Catalog.DEFAULT_DATABASE)
            .filter(name -> !reachesAll(statement, name));
    if (database.isEmpty()) {
      return false;
    }
    Sender sender = new Sender(settings, engine.config().uuids().get().toString(), "default");
    submit(
        withKind(statement),
        Catalog.DEFAULT_DATABASE,
        sender,
        one -> awaitActive(one, database.get()));
    return true;
  }

  private static void awaitActive(Committed one, String database) {
    Duration limit = Duration.ofSeconds(ClusterKeys.DISTRIBUTED_DDL_TASK_TIMEOUT.defaultValue());
    for (HostResult result : one.replica().await(one.statement(), limit, true)) {
      Optional<HostStatus> status = result.status();
      if (status.filter(known -> known.code() != 0).isPresent()
          || (status.isEmpty() && !result.inactive())) {
        throw EngineException.of(
            status
                .map(known -> ErrorCode.ofNumber(known.code()))
                .orElse(ErrorCode.TIMEOUT_EXCEEDED),
            "%s of database %s is committed, but it did not succeed on replica %s: %s",
            one.statement().entry(),
            database,
            result.host(),
            status.map(HostStatus::message).orElse(result.state()));
      }
    }
  }

  /** SQL drops and detaches a dictionary only as one. */
  private Statement withKind(Statement statement) {
    if (subjects(statement).stream()
        .anyMatch(
            name ->
                registry
                    .findAnywhere(name)
                    .flatMap(table -> table.create().dictionary())
                    .isEmpty())) {
      return statement;
    }
    if (statement instanceof Drop s) {
      return new Drop(
          false,
          s.names(),
          s.ifExists(),
          s.ifEmpty(),
          s.sync(),
          s.settings(),
          TableKind.DICTIONARY);
    }
    return statement instanceof Detach s
        ? new Detach(false, s.name(), s.ifExists(), s.permanently(), s.sync(), TableKind.DICTIONARY)
        : statement;
  }

  /**
   * Submits a statement that has a {@linkplain #databaseOf database}, and waits until it has run
   * here. A DROP of several tables becomes an entry for each.
   *
   * @param current the database of names without one
   * @param await is given each entry before the next is submitted
   */
  public void submit(Statement given, String current, Sender sender, Consumer<Committed> await) {
    String database = databaseOf(given, current).orElseThrow();
    if (given instanceof CreateTable create
        && create.source().orElse(null) instanceof CreateTable.Source.Like like
        && like.withRows()) {
      throw refused(
          ErrorCode.SUPPORT_IS_DISABLED,
          "CLONE AS is not supported; create the table with AS, and then run ATTACH"
              + " PARTITION ALL FROM on one replica of each shard");
    }
    Statement statement = DdlStatements.qualified(given, current);
    if (!subjects(statement).stream().allMatch(Tables.in(database))) {
      throw refused(
          ErrorCode.NOT_IMPLEMENTED,
          "a statement cannot also rename or drop tables of another database; use one"
              + " statement for each database, and to move a table, copy its rows with INSERT"
              + " SELECT");
    }
    DatabaseReplica replica = databases.replica(database);
    replica.prepare(limit(sender));
    Consumer<Statement> log =
        one ->
            await.accept(
                new Committed(replica, replica.submit(one, entry(sender), false, limit(sender))));
    if (statement instanceof Alter alter) {
      submitSteps(alter, sender.settings(), log);
    } else {
      entries(statement, sender.settings()).forEach(log);
    }
  }

  /** Lets this replica run the log of a database, as {@link #submit} does first. */
  public void catchUp(String database, Map<String, Literal> settings) {
    databases.replica(database).prepare(limit(settings));
  }

  /**
   * Makes an entry of each step of an ALTER, because a replica must be able to repeat or skip a
   * whole entry. Commands on partitions are for one shard, so a mix with them stays refused.
   */
  private void submitSteps(Alter alter, Map<String, Literal> settings, Consumer<Statement> log) {
    if (alter.commands().size() == 1
        || alter.commands().stream().anyMatch(PartitionCommands::serves)) {
      log.accept(alter);
      return;
    }
    Optional<Table> table = engine.findTable(alter.table());
    List<Statement> pieces =
        DdlStatements.steps(
            DdlStatements.awaitingMutations(alter, settings),
            table.flatMap(Table::replica).isPresent(),
            RowRules::serves);
    if (pieces.size() == 1) {
      log.accept(alter);
      return;
    }
    Map<String, Literal> all = new LinkedHashMap<>(settings);
    all.putAll(alter.settings());
    List<Alter> alters = pieces.stream().map(Alter.class::cast).toList();
    RowPlaces.checkSteps(alters, all);
    Alter whole = new Alter(alter.table(), alter.commands(), all);
    table.ifPresent(one -> one.storage().checkNames(whole));
    table.ifPresent(one -> one.storage().definitionAfter(whole));
    AlterSteps steps = new AlterSteps(alter.table());
    alters.forEach(one -> steps.add(one.commands(), () -> log.accept(one)));
    try {
      steps.run();
    } catch (IOException e) {
      throw IoFailures.ofWrite("alter table " + alter.table().text(), e);
    }
  }

  /** Creates a table of a backup on all replicas; false if its database is not a Replicated one. */
  public boolean restore(CreateTable create) {
    String database = create.database().orElseThrow();
    if (databases.find(database).isEmpty()) {
      return false;
    }
    Sender sender = new Sender(Map.of(), engine.config().uuids().get().toString(), "default");
    DatabaseReplica replica = databases.replica(database);
    replica.sync(limit(sender), false);
    if (registry.find(create.name()).isEmpty()) {
      replica.submit(create.replacing(false, true), entry(sender), true, limit(sender));
    }
    return true;
  }

  private static Duration limit(Sender sender) {
    return limit(sender.settings());
  }

  private static Duration limit(Map<String, Literal> settings) {
    return Duration.ofSeconds(
        Math.min(
            Integer.MAX_VALUE,
            ClusterKeys.DATABASE_REPLICATED_INITIAL_QUERY_TIMEOUT_SEC.in(settings)));
  }

  private static DdlEntry entry(Sender sender) {
    long version =
        Math.max(
            ENTRY_VERSION,
            Math.min(
                Integer.MAX_VALUE,
                ClusterKeys.DISTRIBUTED_DDL_ENTRY_FORMAT_VERSION.in(sender.settings())));
    return new DdlEntry(
        (int) version,
        "",
        List.of(),
        new HostId("", 0),
        DdlEntry.forwarded(sender.settings()),
        sender.queryId(),
        sender.user(),
        sender.trace());
  }

  private static EngineException refused(ErrorCode code, String why) {
    return new EngineException(code, "in a Replicated database, " + why);
  }

  /** The statements that the replicas run. Throws for one that they cannot. */
  private List<Statement> entries(Statement statement, Map<String, Literal> settings) {
    if (statement instanceof Drop drop) {
      return drop.names().stream()
          .distinct()
          .<Statement>map(name -> drop.of(List.of(name)))
          .toList();
    }
    if (statement instanceof UndropTable) {
      throw refused(
          ErrorCode.SUPPORT_IS_DISABLED,
          "UNDROP is not supported, because a dropped table is deleted at once; restore"
              + " the table from a backup");
    }
    if (statement instanceof Rename rename && rename.pairs().size() > 1) {
      throw refused(
          ErrorCode.NOT_IMPLEMENTED,
          "RENAME can rename only one table at a time; use one statement for each table,"
              + " or EXCHANGE TABLES to swap two");
    }
    if (statement instanceof AttachTable attach && attach.from().isPresent()) {
      throw refused(
          ErrorCode.NOT_IMPLEMENTED,
          "ATTACH TABLE FROM is not supported; create the table, and attach the parts with"
              + " ALTER TABLE … ATTACH PARTITION");
    }
    if (statement instanceof Detach detach && !detach.permanently()) {
      if (!ClusterKeys.DATABASE_REPLICATED_ALWAYS_DETACH_PERMANENTLY.in(settings)) {
        throw refused(
            ErrorCode.INCORRECT_QUERY,
            "DETACH needs PERMANENTLY; add that word, or set"
                + " database_replicated_always_detach_permanently = 1; to only restart a table,"
                + " use SYSTEM RESTART REPLICA");
      }
      return List.of(
          new Detach(false, detach.name(), detach.ifExists(), true, detach.sync(), detach.kind()));
    }
    return List.of(
        statement instanceof CreateTable create ? completed(create, settings) : statement);
  }

  /** The CREATE with the UUIDs that all replicas give the table. */
  private CreateTable completed(CreateTable given, Map<String, Literal> settings) {
    if (given.attach()) {
      throw refused(
          ErrorCode.NOT_IMPLEMENTED,
          "ATTACH with a definition is not supported, because only this replica has the"
              + " files; use CREATE TABLE, and then attach or insert the rows");
    }
    if (given.view().flatMap(CreateTable.Source.View::refresh).isPresent()) {
      throw refused(
          ErrorCode.NOT_IMPLEMENTED,
          "REFRESH is not supported, because each replica would run it; create the view on"
              + " one server, in a database that is not Replicated");
    }
    CreateTable create = withAllowedArguments(given, settings);
    String engineName =
        create
            .engine()
            .or(
                () ->
                    create.source().orElse(null) instanceof CreateTable.Source.Like like
                        ? registry
                            .findAnywhere(like.table())
                            .flatMap(table -> table.create().engine())
                        : Optional.empty())
            .map(Definition::name)
            .orElse(
                create.dictionary().isEmpty()
                        && create.view().map(CreateTable.Source.View::hasInnerTable).orElse(true)
                    ? "MergeTree"
                    : "");
    if (engineName.startsWith(Replication.ENGINE_PREFIX) && writesRows(create)) {
      throw refused(
          ErrorCode.SUPPORT_IS_DISABLED,
          "AS SELECT and POPULATE are not supported for a replicated table, because each replica"
              + " would add the rows; create it empty, then INSERT SELECT");
    }
    if (ClusterKeys.DATABASE_REPLICATED_ALLOW_ONLY_REPLICATED_ENGINE.in(settings)
        && engineName.matches("(?!Replicated).*MergeTree|\\w*Log|Set|Join")) {
      throw refused(
          ErrorCode.UNKNOWN_STORAGE,
          "database_replicated_allow_only_replicated_engine = 1 forbids the engine "
              + engineName
              + "; use a Replicated engine such as ReplicatedMergeTree");
    }
    long explicit = ClusterKeys.DATABASE_REPLICATED_ALLOW_EXPLICIT_UUID.in(settings);
    if (explicit == 0
        && (create.uuid().isPresent()
            || create.view().flatMap(CreateTable.Source.View::innerUuid).isPresent())) {
      throw refused(
          ErrorCode.BAD_ARGUMENTS,
          "CREATE TABLE must not give a UUID; leave it out, or set"
              + " database_replicated_allow_explicit_uuid = 1");
    }
    UUID uuid =
        create
            .uuid()
            .filter(any -> explicit != 2)
            .map(LoggedStatements::uuid)
            .orElseGet(engine.config().uuids());
    CreateTable named = create.withUuid(uuid);
    return create
        .view()
        .filter(view -> view.innerUuid().isEmpty() || explicit == 2)
        .map(view -> named.from(Optional.of(view.withInnerUuidOf(uuid))))
        .orElse(named);
  }

  private static boolean writesRows(CreateTable create) {
    return DdlStatements.writesRows(create, Map.of());
  }

  /** A path of its own could be that of another table, or the same in all shards. */
  private static CreateTable withAllowedArguments(
      CreateTable create, Map<String, Literal> settings) {
    List<Expression> arguments =
        create
            .engine()
            .filter(any -> Replication.of(create))
            .map(Definition::arguments)
            .orElse(List.of());
    if (arguments.size() < 2
        || !(arguments.get(0) instanceof Literal.StringLiteral path)
        || !(arguments.get(1) instanceof Literal.StringLiteral replica)
        || (path.value().equals(Replication.DEFAULT_PATH) && replica.value().equals("{replica}"))) {
      return create;
    }
    long allowed = ClusterKeys.DATABASE_REPLICATED_ALLOW_REPLICATED_ENGINE_ARGUMENTS.in(settings);
    if (allowed == 2) {
      return create.with(
          new Definition(
              create.engine().orElseThrow().name(), arguments.subList(2, arguments.size())));
    }
    if (allowed == 0) {
      throw refused(
          ErrorCode.BAD_ARGUMENTS,
          "the engine of a replicated table must not give a ZooKeeper path and a replica"
              + " name, because the database chooses them; leave them out, or set"
              + " database_replicated_allow_replicated_engine_arguments = 1");
    }
    Pattern ofServer = Pattern.compile("\\{(?!(?:uuid|database|table)})");
    if (!ofServer.matcher(path.value()).find() || !ofServer.matcher(replica.value()).find()) {
      throw refused(
          ErrorCode.INCORRECT_QUERY,
          "the ZooKeeper path and the replica name of a table need macros that tell the"
              + " servers apart; put {shard} into the path and {replica} into the name, or"
              + " leave both arguments out");
    }
    return create;
  }
}
