package io.coppice.query.access;

import io.coppice.engine.access.AccessRules;
import io.coppice.engine.access.Permissions;
import io.coppice.language.access.Clause;
import io.coppice.language.access.Privilege;
import io.coppice.language.access.Right;
import io.coppice.language.expression.Expression;
import io.coppice.language.statement.AccessStatement;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Backup;
import io.coppice.language.statement.CopyProducers;
import io.coppice.language.statement.CreateFunction;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.CreateWorkload;
import io.coppice.language.statement.DeleteRows;
import io.coppice.language.statement.DescribeTable;
import io.coppice.language.statement.Detach;
import io.coppice.language.statement.Drop;
import io.coppice.language.statement.DropReplica;
import io.coppice.language.statement.ExchangeTables;
import io.coppice.language.statement.Exists;
import io.coppice.language.statement.Insert;
import io.coppice.language.statement.Kill;
import io.coppice.language.statement.OnCluster;
import io.coppice.language.statement.OptimizeTable;
import io.coppice.language.statement.Rename;
import io.coppice.language.statement.Select;
import io.coppice.language.statement.Show;
import io.coppice.language.statement.Statement;
import io.coppice.language.statement.TableKind;
import io.coppice.language.statement.TableName;
import io.coppice.language.statement.TruncateTable;
import io.coppice.language.statement.UpdateRows;
import io.coppice.language.statement.Upsert;
import io.coppice.parts.expression.Functions;
import io.coppice.parts.function.FunctionDeclaration.Trait;
import io.coppice.query.analyze.ObjectCalls;
import io.coppice.query.analyze.ShardGuards;
import io.coppice.query.analyze.StoredQueries;
import io.coppice.query.analyze.TableFunctionRules;
import io.coppice.query.context.Context;
import io.coppice.query.insert.Inserts;
import io.coppice.query.plan.Expressions;
import io.coppice.query.shard.Trees;
import io.coppice.query.system.AccessPaths;
import io.coppice.query.system.SystemAccess;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * The checks of privileges that the declarations of statements name. Each throws ACCESS_DENIED for
 * what the session's user may not do. {@code ReadGuard} checks what queries read, where their
 * tables are named.
 */
public final class StatementRules {
  private final Context context;
  private final Permissions access;

  /** Whether other servers run the statement, with all rights and without the session's tables. */
  private final boolean elsewhere;

  public StatementRules(Context context) {
    this(context, false);
  }

  private StatementRules(Context context, boolean elsewhere) {
    this.context = context;
    this.access = context.access();
    this.elsewhere = elsewhere;
  }

  /** A statement as its user may store it: a view gets its definer, and cannot stop inserts. */
  public static Statement restricted(Context context, Statement given) {
    if (given instanceof OnCluster on) {
      return new OnCluster(on.cluster(), restricted(context, on.statement()));
    }
    Statement statement = ReaderViews.ignoringErrors(context, given);
    return statement instanceof CreateTable create
        ? new StoredQueries(context).withDefiner(create)
        : statement;
  }

  /** The rules for a statement that goes through the DDL queue or a Replicated database's log. */
  public StatementRules onOtherServers() {
    ShardGuards.requireNoFilters(context);
    return new StatementRules(context.withoutSession(), true);
  }

  public DefinitionRules definitions() {
    return new DefinitionRules(context, elsewhere);
  }

  private List<String> path(TableName name) {
    return context.accessPath(name);
  }

  public void require(String privilege, TableName table) {
    require(privilege, path(table));
  }

  public void require(String privilege, List<String> path) {
    access.require(Privilege.named(privilege), path);
  }

  private boolean isTemporary(TableName name) {
    return !elsewhere && context.scope().temporary().find(name).isPresent();
  }

  public void requireShown(List<String> path) {
    if (!SystemAccess.shows(access, path)) {
      throw access.denied(
          new Right(path.size() == 1 ? Privilege.SHOW_DATABASES : Privilege.SHOW_TABLES, path));
    }
  }

  private void requireColumnsShown(TableName name) {
    if (!isTemporary(name) && !SystemAccess.showsColumns(access, path(name))) {
      throw access.denied(new Right(Privilege.SHOW_COLUMNS, path(name)));
    }
  }

  /**
   * Checks ON CLUSTER.
   *
   * @param inner checks the statement that the hosts run
   */
  public void onCluster(OnCluster on, Consumer<StatementRules> inner) {
    access.require("CLUSTER");
    if (!access.reachesAll()) {
      boolean resolvesNames =
          context.engine().distribution().cluster(on.cluster()).shards().stream()
              .flatMap(shard -> shard.replicas().stream())
              .anyMatch(replica -> !replica.defaultDatabase().isEmpty());
      if (resolvesNames && !(on.statement() instanceof AccessStatement)) {
        access.requireReadsAll("ON CLUSTER for hosts with a default_database");
      }
    }
    inner.accept(onOtherServers());
    if (on.statement() instanceof CreateTable create) {
      create
          .view()
          .filter(view -> !view.materialized())
          .ifPresent(new StoredQueries(context.withoutSession())::checkForHosts);
    }
  }

  public void changeAccess(AccessStatement statement) {
    AccessRules.check(access.user().orElseThrow(), statement, elsewhere);
    if (statement instanceof AccessStatement.Define define) {
      for (Clause clause : define.clauses()) {
        if (clause instanceof Clause.Using using
            && using
                .condition()
                .filter(condition -> Expressions.any(condition, this::readsTables))
                .isPresent()) {
          access.requireReadsAll("a row policy that reads tables or dictionaries");
        }
      }
    }
  }

  private boolean readsTables(Expression part) {
    return part instanceof Expression.Subquery
        || part instanceof Expression.FunctionCall call
            && (Functions.has(call.name(), Trait.LOOKUP)
                || new ObjectCalls(context, false).expanded(call).isPresent()
                || Functions.has(call.name(), Trait.TAKES_SET)
                    && call.arguments().stream()
                        .skip(1)
                        .anyMatch(set -> set.bare() instanceof Expression.Identifier));
  }

  /** The lists come from system tables, or leave out what is not shown. */
  public void show(Show show) {
    switch (show.kind()) {
      case CREATE_TABLE, CREATE_VIEW -> requireColumnsShown(show.name().orElseThrow());
      case CREATE_DICTIONARY -> {
        TableName name = show.name().orElseThrow();
        if (!access.has(Privilege.named("SHOW DICTIONARIES"), path(name))) {
          requireColumnsShown(name);
        }
      }
      case CREATE_DATABASE -> requireShown(List.of(show.name().orElseThrow().table()));
      case TABLES, DICTIONARIES ->
          show.name().ifPresent(name -> requireShown(List.of(name.table())));
      default -> {}
    }
  }

  public void exists(Exists exists) {
    if (exists.database()) {
      requireShown(List.of(exists.name().table()));
    } else if (exists.kind() != TableKind.TEMPORARY_TABLE
        && (exists.kind() != TableKind.TABLE || !isTemporary(exists.name()))) {
      requireShown(path(exists.name()));
    }
  }

  public void describe(DescribeTable describe) {
    if (describe.source() instanceof Select.Source.Table table) {
      requireColumnsShown(table.name());
    } else if (!access.readsAll()) {
      StoredQueries.plan(context, Trees.all(describe.source(), false, Optional.empty()));
    }
  }

  public void insert(Insert insert) {
    insert.function().ifPresent(call -> TableFunctionRules.check(context, call.name()));
    if (insert.table().isEmpty()
        || isTemporary(insert.table().get())
        || access.has(Privilege.INSERT, List.of())) {
      return;
    }
    TableName name = insert.table().get().in(context.database());
    access.requireAny(Privilege.INSERT, path(name));
    for (List<String> path : AccessPaths.written(context.engine(), name)) {
      if (!access.has(Privilege.INSERT, path)) {
        Inserts.columns(context.engine().route(name), insert.columns())
            .forEach(column -> access.require("INSERT", path.get(0), path.get(1), column.name()));
      }
    }
  }

  public void delete(DeleteRows delete) {
    Alter.Command command = new Alter.Delete(delete.partition(), delete.where());
    definitions().alter(new Alter(delete.table(), List.of(command), Map.of()));
  }

  public void update(UpdateRows update) {
    definitions().alter(new Alter(update.table(), List.of(update.update()), Map.of()));
  }

  /** Its columns are known only when it is bound. It then needs what its plain statements do. */
  public void upsert(Upsert upsert) {
    requireShown(path(upsert.table()));
  }

  public void optimize(OptimizeTable optimize) {
    require("OPTIMIZE", optimize.table());
    noteHiddenInputs(optimize.table());
    if (optimize.deduplicate()) {
      access.requireNotPart(path(optimize.table()), "DEDUPLICATE");
    }
  }

  /** For a statement that fails with the error of a table's own work, such as a merge. */
  public void noteHiddenInputs(TableName table) {
    if (!context.access().readsAll()
        && !SystemAccess.readsAllInputs(
            context.engine(), context.access(), table.in(context.database()))) {
      context.read().noteHiddenValues();
    }
  }

  public void createWorkload(CreateWorkload create) {
    require("CREATE WORKLOAD", List.of());
    if (create.orReplace()) {
      require("DROP WORKLOAD", List.of());
    }
  }

  public void truncate(TruncateTable truncate) {
    if (!isTemporary(truncate.table())) {
      require("TRUNCATE", truncate.table());
      AccessPaths.written(context.engine(), truncate.table().in(context.database()))
          .forEach(path -> access.requireNoPolicy(path, "TRUNCATE"));
    }
  }

  public void detach(Detach detach) {
    drop(detach.database(), detach.kind(), detach.name());
  }

  public void drop(Drop drop) {
    for (TableName name : drop.names()) {
      if (drop.kind() != TableKind.TEMPORARY_TABLE
          && (drop.database() || drop.kind() != TableKind.TABLE || !isTemporary(name))) {
        drop(drop.database(), drop.kind(), name);
      }
    }
  }

  private void drop(boolean database, TableKind kind, TableName name) {
    if (database) {
      access.require("DROP DATABASE", name.table());
      access.requireNoPolicy(List.of(name.table()), "removing the database");
    } else {
      definitions().require("DROP", kind, name);
    }
  }

  public void rename(Rename rename) {
    List<TableName> tables = new ArrayList<>();
    List<TableName> names = new ArrayList<>();
    for (Rename.Pair pair : rename.pairs()) {
      if (rename.database()) {
        move(List.of(pair.from().table()), List.of(pair.to().table()), "DATABASE");
        tables.addAll(definitions().tablesIn(List.of(pair.from().table())));
        tables.forEach(table -> names.add(TableName.of(pair.to().table(), table.table())));
      } else {
        move(path(pair.from()), path(pair.to()), "TABLE");
        tables.add(pair.from());
        names.add(pair.to());
      }
    }
    new StoredQueries(context).checkNames(tables, names);
  }

  public void exchange(ExchangeTables exchange) {
    move(path(exchange.first()), path(exchange.second()), "TABLE");
    move(path(exchange.second()), path(exchange.first()), "TABLE");
    List<TableName> both = List.of(exchange.first(), exchange.second());
    new StoredQueries(context).checkNames(both, both);
  }

  /** Grants stay with a name, so the new one may have other readers. */
  private void move(List<String> from, List<String> to, String kind) {
    access.requireWhole(from, "the new name");
    require("DROP " + kind, from);
    require("CREATE " + kind, to);
    access.require(Privilege.INSERT, to);
  }

  /** With a path it is a step of emptying a shard, and needs what a move between shards does. */
  public void copyProducers(CopyProducers copy) {
    if (copy.from().isPresent()) {
      access.requireWhole(path(copy.from().get()), "SYSTEM COPY PRODUCERS");
      require("ALTER DELETE", copy.table());
    } else {
      access.require("MOVE PARTITION BETWEEN SHARDS");
      require("ALTER MOVE PARTITION", copy.table());
    }
  }

  public void createFunction(CreateFunction create) {
    access.require("CREATE FUNCTION");
    if (create.orReplace()) {
      access.require("DROP FUNCTION");
    }
  }

  /** A backup may hold any table under any name, and views with any definer. */
  public void backup(Backup backup) {
    if (Stream.concat(Stream.of(backup.location()), backup.base().stream())
        .anyMatch(place -> place.engine().equalsIgnoreCase("S3"))) {
      access.require("S3");
    }
    for (Backup.Element element : backup.elements()) {
      List<String> path =
          element instanceof Backup.OfTable table
              ? path(backup.restore() ? table.as().orElse(table.name()) : table.name())
              : element instanceof Backup.OfDatabase database
                  ? List.of(
                      backup.restore() ? database.as().orElse(database.name()) : database.name())
                  : List.of();
      if (backup.restore()) {
        require(path.size() == 2 ? "CREATE TABLE" : "CREATE DATABASE", path);
        require("CREATE TABLE", path);
        access.require(Privilege.INSERT, path);
        access.requireReadsAll("RESTORE");
      } else {
        require("BACKUP", path);
        access.requireNotPart(path, "a backup");
      }
    }
  }

  /** On this server {@code KillStatements} looks at each query or mutation. */
  public void kill(Kill kill) {
    if (elsewhere) {
      access.require(kill.queries() ? "KILL QUERY" : "ALTER TABLE");
      access.requireReadsAll("the condition of KILL ON CLUSTER");
    }
  }

  public void dropReplica(DropReplica drop) {
    require(
        "SYSTEM DROP REPLICA",
        drop.table().map(this::path).orElse(drop.database().stream().toList()));
  }

  /** Requires a SYSTEM privilege: on the named table if it can be granted there, or else on all. */
  public void system(Privilege privilege, Optional<TableName> table) {
    boolean ofTable = privilege.level().filter(level -> level.matches("TABLE|VIEW")).isPresent();
    access.require(privilege, table.filter(any -> ofTable).map(this::path).orElse(List.of()));
  }
}
