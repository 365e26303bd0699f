package io.coppice.query.analyze;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.engine.EngineObjects;
import io.coppice.engine.view.TableVersion;
import io.coppice.language.access.Privilege;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.QueryTables;
import io.coppice.language.parse.TableReferences;
import io.coppice.language.rewrite.ColumnNames;
import io.coppice.language.rewrite.NameScope;
import io.coppice.language.rewrite.StandardNames;
import io.coppice.language.rewrite.TableRewriter;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.setting.SettingKey;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Select;
import io.coppice.language.statement.TableName;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.Functions;
import io.coppice.parts.function.FunctionCatalog;
import io.coppice.parts.function.FunctionDeclaration.Trait;
import io.coppice.parts.table.SettingsRegistry;
import io.coppice.query.context.Context;
import io.coppice.query.context.SessionFunctions;
import io.coppice.query.plan.Expressions;
import io.coppice.query.shard.ShardFunctions;
import io.coppice.query.shard.Trees;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Rewrites a query so that it needs nothing of its session but the settings: tables, dictionaries
 * and table functions get their database, SQL functions are written out, and set operators get
 * their ALL or DISTINCT. Used for one statement.
 */
public final class QualifiedNames extends TableRewriter {
  private static final Set<String> OF_DATABASE = Set.of("currentDatabase", "currentSchemas");

  /**
   * The functions that describe the session. Those that describe the server stay, so that each
   * server answers them.
   */
  private static final Pattern OF_SESSION =
      Pattern.compile(
          "(current|authenticated)User|(current|enabled|default)Roles|getSetting(OrDefault)?|timezone");

  /** Where the query will run. */
  public enum Place {
    /** In a view of the current database. The user and the time are those of each read. */
    VIEW,
    /** In a view that runs in another database. */
    VIEW_ELSEWHERE,
    /** Once, on other servers. */
    OTHER_SERVERS,
    /** Once, on servers that look for tables in their own {@code default_database}. */
    SERVERS_WITH_DATABASE;

    public static Place of(Cluster cluster) {
      return cluster.shards().stream()
              .flatMap(shard -> shard.replicas().stream())
              .allMatch(replica -> replica.defaultDatabase().isEmpty())
          ? OTHER_SERVERS
          : SERVERS_WITH_DATABASE;
    }
  }

  private final Context context;
  private final Place place;
  private Optional<TableName> ofSession = Optional.empty();
  private int namingCalls;

  public QualifiedNames(Context context, Place place) {
    this.context = context;
    this.place = place;
  }

  /** A temporary table or an input that a rewritten query names. Nobody else can read it. */
  Optional<TableName> tableOfSession() {
    return ofSession;
  }

  /** Refuses the rewritten queries if they name such a table. */
  public void refuseTableOfSession(String reader) {
    if (ofSession.isPresent()) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "table %s is a temporary table of this session, so %s can't read it; use an"
              + " ordinary table",
          ofSession.get().text(),
          reader);
    }
  }

  private boolean runsOnce() {
    return place == Place.OTHER_SERVERS || place == Place.SERVERS_WITH_DATABASE;
  }

  private TableName qualified(TableName name) {
    if (context.isOfSession(name)) {
      ofSession = Optional.of(name);
      return name;
    }
    return place == Place.SERVERS_WITH_DATABASE ? name : name.in(context.database());
  }

  @Override
  protected Select.Source table(Select.Source.Table table, NameScope scope) {
    return new Select.Source.Table(qualified(table.name()), table.alias());
  }

  @Override
  protected Optional<Expression> set(TableName name, NameScope scope) {
    boolean isTable =
        context.isOfSession(name)
            || context.find(name).isPresent()
            || runsOnce() && scope.isComplete() && !name.table().startsWith("_");
    return Optional.of(name).filter(any -> isTable).map(one -> identifier(qualified(one)));
  }

  @Override
  protected Select clauses(Select written) {
    Select select = runsOnce() ? withoutOwnSettings(written) : written;
    String name = QueryKeys.ADDITIONAL_TABLE_FILTERS.name();
    Literal filters = select.settings().get(name);
    if (filters == null || place == Place.SERVERS_WITH_DATABASE) {
      return select;
    }
    String text = select.text(0);
    return select.withSetting(
        name, TableFilters.qualified(context, filters, key -> TableReferences.isAlias(key, text)));
  }

  /** ClickHouse refuses a setting that it does not know in the text of a query. */
  private static Select withoutOwnSettings(Select select) {
    Map<String, Literal> known = new LinkedHashMap<>(select.settings());
    known.keySet().removeIf(name -> SettingsRegistry.has(name, SettingKey.Trait.OWN));
    return select.withSettings(known);
  }

  @Override
  protected Query.Operator operator(Query.Operator operator, NameScope scope) {
    return SetOperations.withMode(operator, settings(scope));
  }

  private Map<String, Literal> settings(NameScope scope) {
    Map<String, Literal> all = new HashMap<>(context.settings());
    all.putAll(scope.settings());
    return all;
  }

  /** An item keeps its name, unless ClickHouse would give a view the new one too. */
  @Override
  protected Expression item(Expression item, NameScope scope) {
    Expression changed = expression(item, scope);
    boolean keepsName =
        runsOnce()
            || Expressions.any(
                item,
                part ->
                    StandardNames.call(part, any -> false).orElse(part) instanceof FunctionCall call
                        && (isOfDatabase(call) || StandardCalls.of(call).isPresent()));
    return !keepsName
            || changed.equals(item)
            || item instanceof Expression.Aliased
            || item instanceof Expression.Columns
        ? changed
        : new Expression.Aliased(changed, ColumnNames.of(item));
  }

  static boolean isOfDatabase(FunctionCall call) {
    return OF_DATABASE.contains(ExpressionCompiler.canonicalName(call.name()));
  }

  @Override
  public Expression expression(Expression expression, NameScope scope) {
    if (expression instanceof Expression.Columns columns && !runsOnce()) {
      return super.expression(
          AppliedFunctions.writtenOut(columns, new ObjectCalls(context, false)), scope);
    }
    if (!(expression instanceof FunctionCall call)) {
      return StandardNames.call(expression, name -> mayBeColumn(name, scope))
          .filter(word -> isConstantOfSession((FunctionCall) word))
          .map(word -> expression(word, scope))
          .orElseGet(() -> super.expression(expression, scope));
    }
    Optional<Expression> body = new ObjectCalls(context, false).expanded(call);
    if (body.isPresent()) {
      return new Expression.Parenthesized(
          expression(body.get(), scope.over(List.of(), List.of(body.get()))));
    }
    Optional<FunctionCall> standard = StandardCalls.of(call);
    if (standard.isPresent()) { // who reads the query later knows only ClickHouse's aggregates
      return expression(standard.get(), scope);
    }
    if (Functions.has(call.name(), Trait.LOOKUP) && !call.arguments().isEmpty()) {
      return lookup(namingArguments(call, scope), scope);
    }
    Expression changed = super.expression(call, scope);
    return isConstantOfSession(call) ? value((FunctionCall) changed, scope) : changed;
  }

  /** Where the columns are not known, only a word in capitals is taken for the function. */
  private static boolean mayBeColumn(Identifier word, NameScope scope) {
    return scope.binds(word)
        || !scope.isComplete() && !word.name().equals(word.name().toUpperCase(Locale.ROOT));
  }

  private boolean isConstantOfSession(FunctionCall call) {
    if (isOfDatabase(call)) {
      return place != Place.SERVERS_WITH_DATABASE && (place != Place.VIEW || namingCalls > 0);
    }
    return runsOnce()
        && (OF_SESSION.matcher(ExpressionCompiler.canonicalName(call.name())).matches()
            || Functions.has(call.name(), Trait.CLOCK) && !Trees.hasColumns(call));
  }

  private Expression value(FunctionCall call, NameScope scope) {
    return new SessionFunctions(context.under(settings(scope)))
        .value(call)
        .orElseGet(() -> context.surroundings().fixed(call));
  }

  /** Rewrites the arguments of a call that names a table, where the database must be known. */
  private FunctionCall namingArguments(FunctionCall call, NameScope scope) {
    namingCalls++;
    FunctionCall changed = arguments(call, scope);
    namingCalls--;
    return changed;
  }

  private FunctionCall lookup(FunctionCall call, NameScope scope) {
    Expression first = call.arguments().get(0);
    if (place == Place.SERVERS_WITH_DATABASE) {
      return call;
    }
    List<Expression> arguments = new ArrayList<>(call.arguments());
    objectName(first, scope)
        .ifPresent(
            name ->
                arguments.set(
                    0, ColumnNames.withAliasOf(first, new Literal.StringLiteral(name.text()))));
    return new FunctionCall(call.name(), call.parameters(), arguments, call.operator());
  }

  /** The dictionary or table that an argument names; empty if that is known only later. */
  private Optional<TableName> objectName(Expression argument, NameScope scope) {
    if (argument.bare() instanceof Identifier word && scope.value(word.name()).isEmpty()) {
      return EngineObjects.named(FunctionCall.of("dictGet", word), context.database())
          .filter(name -> !scope.binds(word) || context.find(name).isPresent());
    }
    return text(argument, scope).map(text -> EngineObjects.name(text, context.database()));
  }

  /** The text of an argument. A view computes it at each read, unless it is fixed. */
  private Optional<String> text(Expression argument, NameScope scope) {
    Expression value = withValues(argument, scope);
    return runsOnce() || ComputedNames.isFixed(value) || value.bare() instanceof Identifier
        ? Optional.of(new ShardAccess(context).text(value))
        : Optional.empty();
  }

  /** An argument with the values of the aliases in it. */
  static Expression withValues(Expression argument, NameScope scope) {
    return withValues(argument, scope, Set.of());
  }

  private static Expression withValues(Expression argument, NameScope scope, Set<String> within) {
    return Trees.replace(
        argument,
        part -> {
          if (!(part instanceof Identifier name) || within.contains(name.name())) {
            return Optional.empty();
          }
          Set<String> inner = new HashSet<>(within);
          inner.add(name.name());
          return scope.value(name.name()).map(value -> withValues(value, scope, inner));
        });
  }

  @Override
  protected Select.Source source(Select.Source source, NameScope scope) {
    if (!(source instanceof Select.Source.Function function)) {
      return super.source(source, scope);
    }
    FunctionCall call = namingArguments(function.call(), scope);
    TableFunctionRules.requireSources(context, call);
    return new Select.Source.Function(
        place == Place.SERVERS_WITH_DATABASE ? call : tableFunction(call, scope), function.alias());
  }

  private FunctionCall tableFunction(FunctionCall call, NameScope scope) {
    if (call.name().equals(MergeFunction.NAME)) {
      return merge(call, scope);
    }
    if (call.name().equals("dictionary") && call.arguments().size() == 1) {
      return objectName(call.arguments().get(0), scope)
          .map(name -> withArgument(call, 0, name.text()))
          .orElse(call);
    }
    if (ShardFunctions.NAMES.contains(call.name())) {
      return runsOnce() && !context.access().readsAll() ? withConstants(call, scope) : call;
    }
    return TableFunctions.NAMES.contains(call.name()) || call.name().contains(".")
        ? call
        : context
            .find(TableName.of(call.name()))
            .flatMap(TableVersion::view)
            .filter(view -> QueryTables.isParameterized(view.query()))
            .map(
                view ->
                    new FunctionCall(
                        context.database() + "." + call.name(), List.of(), call.arguments(), false))
            .orElse(call);
  }

  /** Another server must not compute other addresses or names than were checked here. */
  private FunctionCall withConstants(FunctionCall given, NameScope scope) {
    FunctionCall call = given;
    for (int i = 0; i < Math.min(3, given.arguments().size()); i++) {
      Expression argument = withValues(given.arguments().get(i), scope);
      if (!Trees.hasColumns(argument)
          && !(argument instanceof FunctionCall inner && !FunctionCatalog.ordinary(inner.name()))
          && (i < 2 || !given.arguments().get(1).text().contains("."))) {
        call = withArgument(call, i, text(argument, scope).orElseThrow());
      }
    }
    return call;
  }

  private FunctionCall merge(FunctionCall call, NameScope scope) {
    List<Expression> arguments = new ArrayList<>(call.arguments());
    if (arguments.size() == 1) {
      arguments.add(0, new Literal.StringLiteral(""));
    }
    if (arguments.size() != 2) {
      return call;
    }
    Expression here = new Literal.StringLiteral(context.database());
    Expression database = arguments.get(0);
    if (database.bare() instanceof FunctionCall all && all.name().equalsIgnoreCase("REGEXP")) {
      if (runsOnce()) {
        context.access().requireReadsAll("merge() of several databases on other servers");
      }
      return call;
    }
    Optional<String> name = text(database, scope);
    arguments.set(
        0,
        name.map(text -> text.isEmpty() ? here : new Literal.StringLiteral(text))
            .orElse(FunctionCall.of("if", FunctionCall.of("empty", database), here, database)));
    FunctionCall qualified = new FunctionCall(call.name(), List.of(), arguments, false);
    if (!runsOnce()) {
      return qualified;
    }
    qualified = withArgument(qualified, 1, text(arguments.get(1), scope).orElseThrow());
    List<String> path = List.of(((Literal.StringLiteral) arguments.get(0)).value());
    // Other servers may have more tables that match, and these have not been checked.
    return context.access().has(Privilege.SELECT, path) && !context.access().hasPolicy(path)
        ? qualified
        : withArgument(qualified, 1, MergeFunction.exactly(context, qualified));
  }

  /** A call with a string as one of its arguments. */
  public static FunctionCall withArgument(FunctionCall call, int index, String text) {
    List<Expression> arguments = new ArrayList<>(call.arguments());
    arguments.set(index, new Literal.StringLiteral(text));
    return new FunctionCall(call.name(), call.parameters(), arguments, call.operator());
  }
}
