package io.coppice.query;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Engine;
import io.coppice.engine.Lookups;
import io.coppice.engine.ViewRefresh;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.CreateFunction;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.CreateTemporaryTable;
import io.coppice.language.statement.DeleteRows;
import io.coppice.language.statement.DictionaryClauses;
import io.coppice.language.statement.DropFunction;
import io.coppice.language.statement.OnCluster;
import io.coppice.language.statement.Statement;
import io.coppice.language.statement.SystemCommand;
import io.coppice.language.statement.TableKind;
import io.coppice.language.statement.TableName;
import io.coppice.language.statement.UndropTable;
import io.coppice.language.statement.UpdateRows;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** The statements about dictionaries, SQL functions, refreshes and dropped tables. */
final class ObjectStatements {
  private static final Set<Class<? extends Statement>> WITH_EXPRESSIONS =
      Set.of(
          CreateTable.class,
          CreateTemporaryTable.class,
          Alter.class,
          DeleteRows.class,
          UpdateRows.class);

  private final Context context;
  private final Engine engine;

  ObjectStatements(Context context) {
    this.context = context;
    this.engine = context.engine();
  }

  /** A statement whose expressions can be stored. */
  static Statement resolved(Statement statement, Context context) {
    Statement local = statement instanceof OnCluster on ? on.statement() : statement;
    if (!WITH_EXPRESSIONS.contains(local.getClass())) {
      return statement;
    }
    Statement resolved =
        context
            .engine()
            .objects()
            .resolved(local, context.database(), ObjectCalls.sqlFunctions(context));
    return statement instanceof OnCluster on ? new OnCluster(on.cluster(), resolved) : resolved;
  }

  /** Carries out a statement if it is one of these; says whether it is. */
  boolean run(Statement statement) {
    if (statement instanceof CreateFunction create) {
      engine.objects().create(create);
    } else if (statement instanceof DropFunction drop) {
      engine.objects().drop(drop);
    } else if (statement instanceof UndropTable undrop) {
      engine.undropTable(here(undrop.table()), undrop.uuid());
    } else if (statement instanceof CreateTable create && create.dictionary().isPresent()) {
      create(create);
    } else if (statement instanceof SystemCommand system
        && system.command().matches("RELOAD DICTIONAR(Y|IES)")) {
      reload(system);
    } else if (statement instanceof SystemCommand system
        && system.command().matches("(REFRESH|WAIT|CANCEL) VIEW|(STOP|START) VIEWS?")) {
      refreshes(system).forEach(refresh -> control(refresh, system.command()));
    } else {
      return false;
    }
    return true;
  }

  private TableName here(TableName name) {
    return name.in(context.database());
  }

  /** Refuses a source that the session could not read itself. */
  void requireAllowed(DictionaryClauses dictionary) {
    if (dictionary.source().name().equals("FILE")) {
      context.requireFiles();
    }
    dictionary
        .remoteAddress()
        .ifPresent(
            address ->
                new ShardAccess(context)
                    .requireAllowed(address.getHostString(), address.getPort()));
  }

  private void create(CreateTable create) {
    DictionaryClauses dictionary = create.dictionary().orElseThrow();
    Map<String, Expression> options = new LinkedHashMap<>(dictionary.source().options());
    options.replaceAll(
        (name, value) ->
            value instanceof Expression.FunctionCall && !name.equals("PORT")
                ? new Literal.StringLiteral(new ShardAccess(context).text(value))
                : value);
    dictionary = dictionary.withSourceOptions(options);
    requireAllowed(dictionary);
    context.nested(dictionary.settings()); // refuses what each load would
    if (create.orReplace()) {
      new ViewStatements(context).requireKind(TableKind.DICTIONARY, here(create.name()));
    }
    engine.createStorage(
        create.in(here(create.name()).database().orElseThrow()).from(Optional.of(dictionary)),
        Map.of());
  }

  /** Without a name, those that were ever loaded. */
  private void reload(SystemCommand system) {
    Lookups lookups = engine.objects().lookups();
    if (system.command().endsWith("Y")) {
      lookups.reload(lookups.find(named(system), false));
      return;
    }
    engine.storages().stream()
        .filter(
            table ->
                table.create().dictionary().isPresent()
                    && (lookups.status(table).rows().isPresent()
                        || lookups.status(table).failure().isPresent()))
        .forEach(lookups::reload);
  }

  private TableName named(SystemCommand system) {
    return here(
        system
            .table()
            .orElseThrow(
                () ->
                    EngineException.of(ErrorCode.SYNTAX_ERROR, "%s needs a name", system.text())));
  }

  private List<ViewRefresh> refreshes(SystemCommand system) {
    if (system.command().endsWith("S")) {
      return engine.storages().stream().flatMap(table -> engine.refreshOf(table).stream()).toList();
    }
    return List.of(
        engine
            .refreshOf(engine.storage(named(system)))
            .orElseThrow(
                () ->
                    EngineException.of(
                        ErrorCode.BAD_ARGUMENTS, "%s: the view has no REFRESH", system.text())));
  }

  private static void control(ViewRefresh refresh, String command) {
    switch (command) {
      case "REFRESH VIEW" -> refresh.request();
      case "WAIT VIEW" -> refresh.await();
      case "CANCEL VIEW" -> refresh.cancel();
      default -> refresh.stop(command.startsWith("STOP"));
    }
  }
}
