package io.coppice.query.access;

import io.coppice.engine.EngineObjects;
import io.coppice.engine.Replication;
import io.coppice.engine.Storage;
import io.coppice.engine.Table;
import io.coppice.engine.ViewTable;
import io.coppice.engine.access.Permissions;
import io.coppice.engine.view.TableVersion;
import io.coppice.language.access.Privilege;
import io.coppice.language.access.Right;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.Parser;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.CreateDatabase;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.CreateTemporaryTable;
import io.coppice.language.statement.Definition;
import io.coppice.language.statement.Select;
import io.coppice.language.statement.Statement;
import io.coppice.language.statement.TableKind;
import io.coppice.language.statement.TableName;
import io.coppice.language.text.Identifiers;
import io.coppice.parts.expression.Functions;
import io.coppice.parts.function.FunctionDeclaration.Trait;
import io.coppice.parts.scan.VirtualColumns;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.query.analyze.ReadGuard;
import io.coppice.query.analyze.StoredQueries;
import io.coppice.query.context.Context;
import io.coppice.query.plan.Expressions;
import io.coppice.query.shard.Trees;
import io.coppice.query.system.SystemAccess;
import io.coppice.query.system.SystemTables;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The privileges that CREATE and ALTER need, for {@link StatementRules}. */
public final class DefinitionRules {
  /** The privilege of each command of ALTER. One without an entry is refused. */
  private static final Map<Class<? extends Alter.Command>, Function<Alter.Command, Need>> COMMANDS =
      new HashMap<>();

  /**
   * A privilege on a table, or on some of its columns.
   *
   * @param computes whether the command computes from the columns that it names, or renames one
   */
  private record Need(String privilege, List<String> columns, boolean computes) {
    static Need of(String privilege, boolean computes, String... columns) {
      return new Need("ALTER " + privilege, List.of(columns), computes);
    }

    static Need ofElement(String verb, Alter.Element element, String name) {
      String own =
          element == Alter.Element.CONSTRAINT
                  || element == Alter.Element.STATISTICS && verb.equals("CLEAR")
              ? "DROP"
              : verb;
      return element == Alter.Element.COLUMN
          ? of(own + " COLUMN", false, name)
          : of(own + " " + element, false);
    }
  }

  static {
    need(Alter.AddColumn.class, add -> Need.of("ADD COLUMN", true, add.column().name()));
    need(
        Alter.ModifyColumn.class, modify -> Need.of("MODIFY COLUMN", true, modify.column().name()));
    need(Alter.RemoveProperty.class, remove -> Need.of("MODIFY COLUMN", false, remove.column()));
    need(
        Alter.ModifyColumnSetting.class,
        modify -> Need.of("MODIFY COLUMN", false, modify.column()));
    need(Alter.ResetColumnSetting.class, reset -> Need.of("MODIFY COLUMN", false, reset.column()));
    need(Alter.RenameColumn.class, rename -> Need.of("RENAME COLUMN", true, rename.from()));
    need(Alter.CommentColumn.class, comment -> Need.of("COMMENT COLUMN", false, comment.column()));
    need(Alter.DropElement.class, drop -> Need.ofElement("DROP", drop.element(), drop.name()));
    need(Alter.ClearElement.class, clear -> Need.ofElement("CLEAR", clear.element(), clear.name()));
    need(
        Alter.MaterializeElement.class,
        fill -> Need.ofElement("MATERIALIZE", fill.element(), fill.name()));
    need(
        Alter.SetStatistics.class,
        set -> Need.of(set.modify() ? "MODIFY STATISTICS" : "ADD STATISTICS", false));
    need(
        Alter.Update.class,
        update ->
            Need.of(
                "UPDATE",
                false,
                update.assignments().stream()
                    .map(CreateTable.Assignment::column)
                    .toArray(String[]::new)));
    need(Need.of("ADD INDEX", true), List.of(Alter.AddIndex.class));
    need(Need.of("ADD CONSTRAINT", true), List.of(Alter.AddConstraint.class));
    need(Need.of("ADD PROJECTION", true), List.of(Alter.AddProjection.class));
    need(Need.of("ORDER BY", true), List.of(Alter.ModifyOrderBy.class));
    need(
        Need.of("SAMPLE BY", true),
        List.of(Alter.ModifySampleBy.class, Alter.RemoveSampleBy.class));
    need(Need.of("TTL", true), List.of(Alter.ModifyTtl.class, Alter.RemoveTtl.class));
    need(Need.of("MATERIALIZE TTL", false), List.of(Alter.MaterializeTtl.class));
    need(Need.of("SETTINGS", false), List.of(Alter.ModifySetting.class, Alter.ResetSetting.class));
    need(Need.of("MODIFY COMMENT", false), List.of(Alter.ModifyComment.class));
    need(Need.of("VIEW MODIFY QUERY", false), List.of(Alter.ModifyQuery.class));
    need(Need.of("UPDATE", false), List.of(Alter.ApplyPatches.class));
    need(
        Need.of("DELETE", false),
        List.of(
            Alter.Delete.class,
            Alter.ApplyDeletedMask.class,
            Alter.DropPartition.class,
            Alter.DetachPartition.class,
            Alter.ForgetPartition.class));
    need(
        new Need("INSERT", List.of(), false),
        List.of(Alter.AttachPartition.class, Alter.ReplacePartition.class));
    need(
        Need.of("MOVE PARTITION", false),
        List.of(
            Alter.MovePartitionToDisk.class,
            Alter.MovePartitionToTable.class,
            Alter.MovePartitionToShard.class));
    need(
        Need.of("FREEZE PARTITION", false),
        List.of(Alter.FreezePartition.class, Alter.UnfreezePartition.class));
    need(Need.of("FETCH PARTITION", false), List.of(Alter.FetchPartition.class));
  }

  private final Context context;
  private final Permissions access;
  private final StoredQueries queries;
  private final boolean elsewhere;

  /** With {@code elsewhere}, other servers run the statement, with all rights. */
  DefinitionRules(Context context, boolean elsewhere) {
    this.context = context;
    this.access = context.access();
    this.queries = new StoredQueries(context);
    this.elsewhere = elsewhere;
  }

  private static <C extends Alter.Command> void need(Class<C> type, Function<C, Need> need) {
    COMMANDS.put(type, command -> need.apply(type.cast(command)));
  }

  private static void need(Need need, List<Class<? extends Alter.Command>> types) {
    types.forEach(type -> COMMANDS.put(type, command -> need));
  }

  public static boolean hasRule(Class<?> command) {
    return COMMANDS.containsKey(command);
  }

  private List<String> path(TableName name) {
    return context.accessPath(name);
  }

  private Optional<Storage> find(TableName name) {
    return context.find(name).map(TableVersion::storage);
  }

  /** CREATE or DROP of a kind. Who may do it to a table may do it to a view. */
  void require(String verb, TableKind kind, TableName name) {
    Privilege ofTable = Privilege.named(verb + " TABLE");
    if (kind != TableKind.VIEW || !access.has(ofTable, path(name))) {
      access.require(
          kind == TableKind.TABLE ? ofTable : Privilege.named(verb + " " + kind), path(name));
    }
    if (verb.equals("DROP")
        && find(name)
            .filter(table -> table instanceof ViewTable view && view.target().isEmpty())
            .isEmpty()) {
      access.requireNoPolicy(path(name), "removing the table");
    }
  }

  private static TableKind kind(CreateTable create) {
    return create.view().isPresent()
        ? TableKind.VIEW
        : create.dictionary().isPresent() ? TableKind.DICTIONARY : TableKind.TABLE;
  }

  public void create(CreateDatabase create) {
    access.require("CREATE DATABASE", create.database());
    if (create.uuid().isPresent()) {
      access.requireReadsAll("a database with a given UUID");
    }
    create
        .engine()
        .filter(engine -> !engine.arguments().isEmpty())
        .ifPresent(engine -> requirePath(engine, TableName.of(create.database(), "")));
  }

  public void create(CreateTemporaryTable create) {
    if (!access.hasAny(Privilege.named("CREATE TABLE"), List.of())) {
      boolean inMemory =
          create.table().engine().stream().allMatch(engine -> engine.name().equals("Memory"));
      access.require(inMemory ? "CREATE TEMPORARY TABLE" : "CREATE ARBITRARY TEMPORARY TABLE");
    }
    contents(create.table());
  }

  public void create(CreateTable create) {
    TableName name = create.name().in(context.database());
    require("CREATE", kind(create), name);
    if (create.orReplace()) {
      require(
          "DROP",
          find(name)
              .map(old -> kind(old.create()))
              .orElse(elsewhere ? TableKind.TABLE : kind(create)),
          name);
    }
    if (create.attach()
        || create.uuid().isPresent()
        || create.view().flatMap(CreateTable.Source.View::innerUuid).isPresent()) {
      access.requireReadsAll("ATTACH with a definition, or a given UUID,");
    }
    create.view().ifPresent(view -> queries.check(view, view.body()));
    create.view().ifPresent(view -> queries.checkName(view, name));
    if (create.dictionary().isPresent()) {
      queries.requireNoSecurity();
    }
    if (create.source().orElse(null) instanceof CreateTable.Source.Rows rows) {
      if (!rows.empty()) {
        access.require(Privilege.INSERT, path(name));
      }
      if (elsewhere) {
        queries.requireReadable(rows.body(), "the other servers would not apply that policy");
      }
    }
    contents(create);
  }

  private void contents(CreateTable create) {
    if (create.source().orElse(null) instanceof CreateTable.Source.Like like) {
      if (!SystemAccess.showsColumns(access, path(like.table()))) {
        throw access.denied(new Right(Privilege.SHOW_COLUMNS, path(like.table())));
      }
      if (elsewhere
          && find(like.table()).isEmpty()
          && !path(like.table()).get(0).equals(SystemTables.DATABASE)) {
        // Its lookups and its engine cannot be checked here.
        access.requireReadsAll("a copy of " + like.table().text() + ", which this server lacks,");
      }
      find(like.table()).ifPresent(table -> requireLookups(table.create().from(Optional.empty())));
      if (like.withRows()) {
        access.requireWhole(path(like.table()), "CLONE AS");
      }
      if (create.engine().isEmpty()) {
        find(like.table())
            .flatMap(table -> table.create().engine())
            .ifPresent(engine -> requireEngine(engine, create));
      }
    }
    create.engine().ifPresent(engine -> requireEngine(engine, create));
    requireLookups(create);
  }

  /** As a shard, a server reads such a table with all rights, for a user whom it does not know. */
  private void requireEngine(Definition engine, CreateTable create) {
    TableName name = create.name().in(context.database());
    if (engine.name().startsWith("Replicated")) {
      requirePath(engine, name);
    } else if (engine.name().equals("Distributed")) {
      access.require("REMOTE");
      requireSource(engine, 1, 2, name);
    } else if (engine.name().equals("Buffer")) {
      requireSource(engine, 0, 2, name);
    } else if (engine.name().equals("Merge")) {
      requireSource(engine, 0, engine.arguments().size() < 2 ? 0 : 1, name);
    }
  }

  /** Some arguments name a database, or a table of it. Any other form may mean any database. */
  private void requireSource(Definition engine, int first, int count, TableName name) {
    List<String> path = new ArrayList<>();
    for (Expression argument : engine.arguments().stream().skip(first).limit(count).toList()) {
      String text =
          argument instanceof Literal.StringLiteral string
              ? string.value()
              : argument instanceof Expression.Identifier word
                  ? word.name()
                  : argument.text().equals("currentDatabase()")
                          && name.database().equals(Optional.of(context.database()))
                      ? context.database()
                      : "";
      if (text.isEmpty() || text.contains("{")) {
        break;
      }
      path.add(text);
    }
    access.requireWhole(
        path.size() == 2 ? path(TableName.of(path.get(0), path.get(1))) : path,
        "a table of engine " + engine.name());
    // A view with parameters has no columns, and no engine can read it.
    queries.checkNames(
        tablesIn(path).stream()
            .filter(table -> find(table).filter(one -> !one.columns().isEmpty()).isPresent())
            .toList(),
        List.of(name));
  }

  /** The tables of a path: all, those of a database, or one. */
  List<TableName> tablesIn(List<String> path) {
    return context.engine().storages().stream()
        .map(Storage::name)
        .filter(
            name ->
                List.of(name.database().orElseThrow(), name.table())
                    .subList(0, path.size())
                    .equals(path))
        .toList();
  }

  /** The engine computes the expressions of a table with all rights. */
  private void requireLookups(Statement statement) {
    if (access.reachesAll() && access.has(Privilege.DICT_GET, List.of())) {
      return;
    }
    Parser.replacingCalls(
        statement,
        call -> {
          if (Functions.has(call.name(), Trait.LOOKUP)) {
            TableName name =
                EngineObjects.named(call, context.database())
                    .orElseThrow(() -> access.deniedAll(call.name() + " of a computed name"));
            Context.requireLookup(access, name, call.name().startsWith("join"));
          }
          return call;
        });
  }

  private void requirePath(Definition engine, TableName name) {
    if (!engine.arguments().isEmpty()
        && engine.arguments().get(0) instanceof Literal.StringLiteral path
        && !path.value().contains("{uuid}")
        && path.value().matches("(?s).*[/{].*")) {
      requirePath(
          path.value()
              .replace("{database}", name.database().orElseThrow())
              .replace("{table}", name.table()),
          name.database());
    }
  }

  /**
   * A replica gets all rows that are at its path in ZooKeeper, whatever it is called. So does the
   * first one, if another table joins it later.
   *
   * @param database that of a new replica
   */
  private void requirePath(String path, Optional<String> database) {
    if (access.reachesAll()) {
      return;
    }
    Replication replication = context.engine().requireReplication("use the path " + path);
    Replication.Place place = replication.place(path);
    List<Table> there =
        context.engine().tables().stream()
            .filter(table -> table.replica().isPresent() && replication.place(table).equals(place))
            .toList();
    there.forEach(table -> access.requireWhole(path(table.name()), "another replica"));
    if (there.isEmpty() && !place.ensemble().session().children(place.paths().root()).isEmpty()) {
      access.requireReadsAll("a path in ZooKeeper that is in use");
    }
    if (there.isEmpty()
        && database.filter(own -> !List.of(path.split("/")).contains(own)).isPresent()) {
      access.requireReadsAll(
          "a new path in ZooKeeper that has neither {uuid} nor {database} as a part");
    }
  }

  public void alter(Alter alter) {
    List<String> path = path(alter.table());
    for (Alter.Command command : alter.commands()) {
      requirePrivilege(access, path, command);
      if (!access.reachesAll()) {
        access.requireNoPolicy(path, "a change of the table");
        if (COMMANDS.get(command.getClass()).apply(command).computes()
            && access.readsPartOf(path)) {
          requireNamedColumns(alter.table(), command.text());
        }
      }
      requireReads(alter.table(), command);
    }
    requireLookups(alter);
    if (!access.readsAll() && hasHiddenValues(alter.table())) {
      context.read().noteHiddenValues(); // it may wait for a mutation that fails on any column
    }
  }

  /** Whether the columns of a table may have or look up values that the user may not read. */
  private boolean hasHiddenValues(TableName table) {
    return !access.has(Privilege.SELECT, path(table))
        || access.hasPolicy(path(table))
        || context.find(table).filter(SystemAccess::looksUp).isPresent();
  }

  /** Refuses unless the privilege of a command is granted on a table or the command's columns. */
  public static void requirePrivilege(
      Permissions access, List<String> path, Alter.Command command) {
    if (!COMMANDS.containsKey(command.getClass())) {
      throw access.denied(
          "the command "
              + command.getClass().getSimpleName()
              + " has no rule for access rights, so it is refused");
    }
    Need need = COMMANDS.get(command.getClass()).apply(command);
    if (need.columns().isEmpty()) {
      access.require(Privilege.named(need.privilege()), path);
    }
    need.columns()
        .forEach(column -> access.require(need.privilege(), path.get(0), path.get(1), column));
  }

  /** Any word of a text that is the name of a column counts as reading it. */
  private void requireNamedColumns(TableName table, String text) {
    List<Expression> named =
        context.engine().storage(table.in(context.database())).columns().stream()
            .map(ColumnDefinition::name)
            .filter(
                name ->
                    text.contains(Identifiers.backQuote(name))
                        || Pattern.compile("(?<!\\w)" + Pattern.quote(name) + "(?!\\w)")
                            .matcher(text)
                            .find())
            .<Expression>map(Expression.Identifier::of)
            .toList();
    requireComputable(table, named);
  }

  /**
   * Requires the inputs of a mutation to be readable, because its result or its error could show
   * them.
   */
  private void requireComputable(TableName table, List<Expression> expressions) {
    Select read = Trees.of(expressions, table.in(context.database()));
    boolean ofColumns =
        expressions.stream()
            .anyMatch(one -> Expressions.any(one, Expression.Identifier.class::isInstance));
    if (!expressions.isEmpty()) {
      queries.requireReadable(
          ofColumns ? read : Trees.withoutSource(read), "a mutation would not apply that policy");
      ReadGuard.requireRightsApplyInTransaction(context, table);
    }
  }

  /** {@code standard_sql} adds this test of a hidden column. It shows nothing of a row. */
  private Expression withoutRowExists(TableName table, Expression where) {
    return where instanceof Expression.FunctionCall call
            && call.name().equals("and")
            && call.arguments().size() == 2
            && call.arguments().get(0).equals(Expression.Identifier.of(VirtualColumns.ROW_EXISTS))
            && context.engine().storage(table.in(context.database())).columns().stream()
                .noneMatch(column -> column.name().equals(VirtualColumns.ROW_EXISTS))
        ? call.arguments().get(1)
        : where;
  }

  private void requireReads(TableName table, Alter.Command command) {
    if (command instanceof Alter.Delete delete) {
      requireComputable(table, List.of(withoutRowExists(table, delete.where())));
    } else if (command instanceof Alter.Update update) {
      requireComputable(
          table,
          Stream.concat(
                  update.assignments().stream().map(CreateTable.Assignment::expression),
                  Stream.of(withoutRowExists(table, update.where())))
              .toList());
    } else if (command instanceof Alter.ReplacePartition replace) {
      access.requireWhole(path(replace.from()), "a copy of its parts");
      ReadGuard.requireRightsApplyInTransaction(context, replace.from());
      if (replace.replace()) {
        access.require(Privilege.named("ALTER DELETE"), path(table));
      }
    } else if (command instanceof Alter.MovePartitionToTable move) {
      access.requireWhole(path(table), "a move of its parts");
      access.require(Privilege.INSERT, path(move.to()));
    } else if (command instanceof Alter.MovePartitionToShard) {
      access.require("MOVE PARTITION BETWEEN SHARDS");
      access.requireWhole(path(table), "a move of its parts");
    } else if (command instanceof Alter.FetchPartition fetch) {
      requirePath(fetch.from(), Optional.empty());
    } else if (command instanceof Alter.ModifyQuery modify && !access.reachesAll()) {
      context
          .engine()
          .storage(table.in(context.database()))
          .create()
          .view()
          .ifPresent(view -> queries.check(view, modify.query()));
    }
  }
}
