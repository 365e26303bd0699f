package io.coppice.query.statement;

import static io.coppice.query.statement.DdlLog.CLUSTER;
import static io.coppice.query.statement.DdlLog.CLUSTER_OR_DATABASE;
import static io.coppice.query.statement.DdlLog.NONE;
import static io.coppice.query.statement.Effect.CANCEL;
import static io.coppice.query.statement.Effect.CHANGE;
import static io.coppice.query.statement.Effect.CHECK;
import static io.coppice.query.statement.Effect.DDL;
import static io.coppice.query.statement.Effect.READ;
import static io.coppice.query.statement.Effect.SESSION;
import static io.coppice.query.statement.StatementDeclaration.declare;

import io.coppice.language.expression.Literal;
import io.coppice.language.statement.AccessStatement;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.AttachTable;
import io.coppice.language.statement.Backup;
import io.coppice.language.statement.BackupTable;
import io.coppice.language.statement.CheckTable;
import io.coppice.language.statement.CopyProducers;
import io.coppice.language.statement.CreateDatabase;
import io.coppice.language.statement.CreateFunction;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.CreateTemporaryTable;
import io.coppice.language.statement.CreateWorkload;
import io.coppice.language.statement.DeleteRows;
import io.coppice.language.statement.DescribeTable;
import io.coppice.language.statement.Detach;
import io.coppice.language.statement.Drop;
import io.coppice.language.statement.DropDatabaseReplica;
import io.coppice.language.statement.DropFunction;
import io.coppice.language.statement.DropProducer;
import io.coppice.language.statement.DropReplica;
import io.coppice.language.statement.DropWorkload;
import io.coppice.language.statement.ExchangeTables;
import io.coppice.language.statement.Exists;
import io.coppice.language.statement.Explain;
import io.coppice.language.statement.Insert;
import io.coppice.language.statement.Kill;
import io.coppice.language.statement.OnCluster;
import io.coppice.language.statement.OptimizeTable;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Rename;
import io.coppice.language.statement.RestoreDatabaseReplica;
import io.coppice.language.statement.SetProducer;
import io.coppice.language.statement.SetSettings;
import io.coppice.language.statement.Show;
import io.coppice.language.statement.Statement;
import io.coppice.language.statement.SyncDatabaseReplica;
import io.coppice.language.statement.SyncReplica;
import io.coppice.language.statement.SystemCommand;
import io.coppice.language.statement.TransactionControl;
import io.coppice.language.statement.TruncateTable;
import io.coppice.language.statement.TruncateTables;
import io.coppice.language.statement.UndropTable;
import io.coppice.language.statement.UpdateRows;
import io.coppice.language.statement.Upsert;
import io.coppice.language.statement.UseDatabase;
import io.coppice.query.access.StatementRules;
import io.coppice.query.analyze.Descriptions;
import io.coppice.query.analyze.Explanations;
import io.coppice.query.context.SettingsClauses;
import io.coppice.rowformat.read.FormerTypes;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The declaration of each statement. {@link SystemCommands} has those of the SYSTEM commands that
 * are only words and a name. Stateless.
 */
public final class StatementDeclarations {
  /** Filled on demand: linking all handlers would delay the first statement of a JVM. */
  private static final Map<Class<?>, StatementDeclaration<?>> BY_TYPE = new ConcurrentHashMap<>();

  private StatementDeclarations() {}

  /** The declaration of a statement. */
  public static StatementDeclaration<?> of(Statement statement) {
    if (statement instanceof SystemCommand system) {
      return SystemCommands.declaration(system);
    }
    if (statement instanceof Kill kill && kill.queries()) {
      return kill(CANCEL);
    }
    return BY_TYPE.computeIfAbsent(statement.getClass(), StatementDeclarations::find);
  }

  private static StatementDeclaration<?> find(Class<?> type) {
    return in(reads(), type)
        .or(() -> in(session(), type))
        .or(() -> in(rows(), type))
        .or(() -> in(catalog(), type))
        .or(() -> in(access(), type))
        .or(() -> in(replicas(), type))
        .or(() -> in(operations(), type))
        .orElseThrow(() -> new IllegalStateException(type.getName() + " has no declaration"));
  }

  private static Optional<StatementDeclaration<?>> in(
      List<StatementDeclaration<?>> group, Class<?> type) {
    return group.stream().filter(declaration -> declaration.type() == type).findFirst();
  }

  /** The query settings that a statement sets for itself. */
  public static Map<String, Literal> querySettings(Statement statement) {
    return of(statement).querySettings(statement);
  }

  private static List<StatementDeclaration<?>> session() {
    return List.of(
        declare(SetSettings.class, SESSION, NONE)
            .needsNothing()
            .querySettings(set -> Map.of())
            .runs((run, set) -> StatementResult.of(run.session().set(run.context(), set))),
        declare(AccessStatement.SetRole.class, SESSION, NONE)
            .needsNothing()
            .runs((run, set) -> StatementResult.of(run.session().setRole(run.context(), set))),
        declare(TransactionControl.class, SESSION, NONE)
            .needsNothing()
            .runs((run, control) -> run.transaction().control(run.context(), control)),
        declare(UseDatabase.class, SESSION, NONE)
            .needs((rules, use) -> rules.requireShown(List.of(use.database())))
            .runs((run, use) -> StatementResult.of(run.session().use(run.context(), use))));
  }

  private static List<StatementDeclaration<?>> reads() {
    return List.of(
        declare(Query.class, READ, NONE)
            .needsNothing()
            .querySettings(SettingsClauses::of)
            .runs(Execution::query),
        declare(Explain.class, READ, NONE)
            .needsNothing()
            .querySettings(explain -> querySettings(explain.statement()))
            .gives((context, explain) -> new Explanations(context).explain(explain)),
        declare(Show.class, READ, NONE)
            .needs(StatementRules::show)
            .gives((context, show) -> new Descriptions(context).show(show)),
        declare(Exists.class, READ, NONE)
            .needs(StatementRules::exists)
            .gives((context, exists) -> new Descriptions(context).exists(exists)),
        declare(DescribeTable.class, READ, NONE)
            .needs(StatementRules::describe)
            .runs(Execution::describe),
        declare(CheckTable.class, CHECK, NONE)
            .needs((rules, check) -> rules.require("CHECK", check.table()))
            .gives(CheckStatement::check));
  }

  private static List<StatementDeclaration<?>> rows() {
    return List.of(
        declare(Insert.class, CHANGE, NONE)
            .needs(StatementRules::insert)
            .querySettings(SettingsClauses::of)
            .runs(Execution::insert),
        declare(DeleteRows.class, CHANGE, CLUSTER_OR_DATABASE)
            .needs(StatementRules::delete)
            .runs(
                (run, delete) ->
                    new TableStatements(run.context().withFormerTypes(new FormerTypes()))
                        .delete(delete, run.countsChanges())),
        declare(UpdateRows.class, CHANGE, CLUSTER_OR_DATABASE)
            .needs(StatementRules::update)
            .runs(
                (run, update) ->
                    new TableStatements(run.context().withFormerTypes(new FormerTypes()))
                        .update(update, run.countsChanges())),
        declare(Upsert.class, CHANGE, NONE)
            .needs(StatementRules::upsert)
            .runs((run, upsert) -> new UpsertStatements(run.context()).run(upsert)),
        declare(TruncateTable.class, DDL, CLUSTER_OR_DATABASE)
            .needs(StatementRules::truncate)
            .does((context, truncate) -> new TableStatements(context).truncate(truncate)),
        declare(TruncateTables.class, DDL, NONE)
            .needs((rules, all) -> rules.require("TRUNCATE", List.of(all.database())))
            .runs(Execution::truncate),
        declare(OptimizeTable.class, DDL, CLUSTER)
            .needs(StatementRules::optimize)
            .does((context, optimize) -> new TableStatements(context).optimize(optimize)),
        declare(Alter.class, DDL, CLUSTER_OR_DATABASE)
            .needs((rules, alter) -> rules.definitions().alter(alter))
            .runs(
                (run, alter) ->
                    new TableStatements(run.context().withFormerTypes(new FormerTypes()))
                        .alter(alter, run.countsChanges())));
  }

  private static List<StatementDeclaration<?>> catalog() {
    return List.of(
        declare(CreateDatabase.class, DDL, CLUSTER)
            .needs((rules, create) -> rules.definitions().create(create))
            .querySettings(create -> Map.of())
            .does((context, create) -> context.engine().createDatabase(create)),
        declare(CreateTable.class, DDL, CLUSTER_OR_DATABASE)
            .needs((rules, create) -> rules.definitions().create(create))
            .querySettings(SettingsClauses::of)
            .runs((run, create) -> new CatalogStatements(run.context()).create(create)),
        declare(CreateTemporaryTable.class, CHANGE, NONE)
            .needs((rules, create) -> rules.definitions().create(create))
            .querySettings(create -> SettingsClauses.of(create.table()))
            .runs((run, create) -> new TemporaryStatements(run.context()).create(create.table())),
        declare(AttachTable.class, DDL, CLUSTER_OR_DATABASE)
            .needs((rules, attach) -> rules.require("CREATE TABLE", attach.table()))
            .does((context, attach) -> new CatalogStatements(context).attach(attach)),
        declare(Detach.class, DDL, CLUSTER_OR_DATABASE)
            .needs(StatementRules::detach)
            .does((context, detach) -> new CatalogStatements(context).detach(detach)),
        declare(Drop.class, DDL, CLUSTER_OR_DATABASE)
            .needs(StatementRules::drop)
            .does((context, drop) -> new CatalogStatements(context).drop(drop)),
        declare(UndropTable.class, DDL, CLUSTER_OR_DATABASE)
            .needs((rules, undrop) -> rules.require("UNDROP TABLE", undrop.table()))
            .does((context, undrop) -> new CatalogStatements(context).undrop(undrop)),
        declare(Rename.class, DDL, CLUSTER_OR_DATABASE)
            .needs(StatementRules::rename)
            .does((context, rename) -> new CatalogStatements(context).rename(rename)),
        declare(ExchangeTables.class, DDL, CLUSTER_OR_DATABASE)
            .needs(StatementRules::exchange)
            .does((context, exchange) -> new CatalogStatements(context).exchange(exchange)),
        declare(CreateWorkload.class, DDL, CLUSTER)
            .needs(StatementRules::createWorkload)
            .querySettings(create -> Map.of())
            .does((context, create) -> context.engine().objects().workloads().create(create)),
        declare(DropWorkload.class, DDL, CLUSTER)
            .needs((rules, drop) -> rules.require("DROP WORKLOAD", List.of()))
            .does((context, drop) -> context.engine().objects().workloads().drop(drop)),
        declare(CreateFunction.class, DDL, CLUSTER)
            .needs(StatementRules::createFunction)
            .does((context, create) -> context.engine().objects().create(create)),
        declare(DropFunction.class, DDL, CLUSTER)
            .needs((rules, drop) -> rules.require("DROP FUNCTION", List.of()))
            .does((context, drop) -> context.engine().objects().drop(drop)));
  }

  private static List<StatementDeclaration<?>> access() {
    return List.of(
        changeOfAccess(AccessStatement.Define.class),
        changeOfAccess(AccessStatement.Remove.class),
        changeOfAccess(AccessStatement.Grant.class),
        declare(AccessStatement.ShowAccess.class, READ, NONE)
            .needsNothing()
            .gives((context, show) -> new AccessStatements(context).show(show)),
        declare(AccessStatement.ShowGrants.class, READ, NONE)
            .needsNothing()
            .gives((context, show) -> new AccessStatements(context).show(show)));
  }

  private static <S extends AccessStatement> StatementDeclaration<S> changeOfAccess(Class<S> type) {
    return declare(type, DDL, CLUSTER)
        .needs(StatementRules::changeAccess)
        .does((context, change) -> new AccessStatements(context).change(change));
  }

  private static List<StatementDeclaration<?>> replicas() {
    return List.of(
        declare(SyncReplica.class, CHANGE, CLUSTER)
            .needs((rules, sync) -> rules.require("SYSTEM SYNC REPLICA", sync.table()))
            .does((context, sync) -> new ReplicaCommands(context).sync(sync)),
        declare(DropReplica.class, CHANGE, CLUSTER)
            .needs(StatementRules::dropReplica)
            .does((context, drop) -> new ReplicaCommands(context).drop(drop)),
        declare(SyncDatabaseReplica.class, CHANGE, CLUSTER)
            .needs(
                (rules, sync) ->
                    rules.require("SYSTEM SYNC DATABASE REPLICA", List.of(sync.database())))
            .does((context, sync) -> new DatabaseStatements(context).sync(sync)),
        declare(RestoreDatabaseReplica.class, CHANGE, CLUSTER)
            .needs(
                (rules, restore) ->
                    rules.require("SYSTEM RESTORE DATABASE REPLICA", List.of(restore.database())))
            .does(
                (context, restore) ->
                    context.engine().ddl().databases().restore(restore.database())),
        declare(DropDatabaseReplica.class, CHANGE, CLUSTER)
            .needs(
                (rules, drop) ->
                    rules.require("SYSTEM DROP REPLICA", drop.database().stream().toList()))
            .does((context, drop) -> new DatabaseStatements(context).dropReplica(drop)),
        declare(DropProducer.class, CHANGE, CLUSTER)
            .needs((rules, drop) -> rules.require("ALTER DELETE", drop.table()))
            .does((context, drop) -> new ReplicaCommands(context).dropProducer(drop)),
        declare(SetProducer.class, CHANGE, NONE)
            .needs((rules, set) -> rules.require("ALTER DELETE", set.table()))
            .does((context, set) -> new ReplicaCommands(context).setProducer(set)),
        declare(CopyProducers.class, CHANGE, NONE)
            .needs(StatementRules::copyProducers)
            .does((context, copy) -> new ReplicaCommands(context).copyProducers(copy)));
  }

  private static List<StatementDeclaration<?>> operations() {
    return List.of(
        kill(CHANGE),
        declare(Backup.class, CHANGE, CLUSTER)
            .needs(StatementRules::backup)
            .querySettings(BackupStatements::sessionSettings)
            .gives(BackupStatements::run),
        declare(BackupTable.class, CHANGE, CLUSTER)
            .needs((rules, backup) -> rules.backup(backup.general()))
            .querySettings(backup -> BackupStatements.sessionSettings(backup.general()))
            .gives(BackupStatements::run),
        declare(OnCluster.class, CHANGE, NONE)
            .needs(
                (rules, on) ->
                    rules.onCluster(on, hosts -> of(on.statement()).check(hosts, on.statement())))
            .querySettings(on -> querySettings(on.statement()))
            .runs((run, on) -> StatementResult.of(new ClusterStatements(run.context()).run(on))));
  }

  /** KILL QUERY and KILL MUTATION differ only in their effect. */
  private static StatementDeclaration<Kill> kill(Effect effect) {
    return declare(Kill.class, effect, CLUSTER)
        .needs(StatementRules::kill)
        .gives((context, kill) -> new KillStatements(context).kill(kill));
  }
}
