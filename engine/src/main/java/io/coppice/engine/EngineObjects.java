package io.coppice.engine;

import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Internal;
import io.coppice.base.disk.Disk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.catalog.Catalog;
import io.coppice.engine.catalog.Layout;
import io.coppice.engine.ddl.FunctionRewrites;
import io.coppice.engine.ddl.TableRegistry;
import io.coppice.engine.ddl.Workloads;
import io.coppice.engine.resources.EngineResources;
import io.coppice.engine.runtime.IoAction;
import io.coppice.engine.snapshot.CatalogVersion;
import io.coppice.engine.view.PlannedLookup;
import io.coppice.engine.view.TableVersion;
import io.coppice.expression.call.AddedFunctions;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.Parser;
import io.coppice.language.parse.TableReferences;
import io.coppice.language.rewrite.ColumnNames;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.CreateFunction;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.DropFunction;
import io.coppice.language.statement.Statement;
import io.coppice.language.statement.TableName;
import io.coppice.parts.aggregate.AggregateFunctions;
import io.coppice.parts.expression.Functions;
import io.coppice.parts.expression.LookupRows;
import io.coppice.parts.expression.LookupShape;
import io.coppice.parts.expression.NamelessRows;
import io.coppice.parts.expression.SqlFunctions;
import io.coppice.parts.expression.StoredObjects;
import io.coppice.parts.function.FunctionCatalog;
import io.coppice.parts.function.FunctionDeclaration.Trait;
import io.coppice.parts.name.FileNames;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/**
 * The SQL functions, dictionaries and Join tables of an engine, as expressions name them.
 * Thread-safe.
 */
@Internal
public final class EngineObjects {
  public static final String DIRECTORY = Layout.FUNCTIONS;
  private static final String PREFIX = "function_";
  private static final int LIMIT_BYTES = 64 << 20;
  private static final Pattern LOOKUP = Pattern.compile("(dict|join)(Get|Has|IsIn)");
  private static final System.Logger LOG = System.getLogger(EngineObjects.class.getName());

  private final TableRegistry tables;
  private final EngineResources resources;
  private final Lookups lookups;
  private final Map<String, CreateFunction> functions = new ConcurrentSkipListMap<>();
  private final FunctionRewrites rewrites;

  /** Reads the files {@code user_defined/function_NAME.sql}, each a CREATE FUNCTION. */
  public EngineObjects(TableRegistry tables, EngineResources resources) throws IOException {
    this.tables = tables;
    this.resources = resources;
    this.lookups = new Lookups(tables, resources);
    Disk disk = resources.disk();
    this.rewrites = new FunctionRewrites(disk, functions);
    for (Disk.Entry file :
        disk.exists(DIRECTORY)
            ? disk.list(DIRECTORY, name -> name.startsWith(PREFIX) && name.endsWith(".sql"))
            : List.<Disk.Entry>of()) {
      try {
        if (Parser.statement(
                new String(
                    disk.readAll(DIRECTORY + "/" + file.name(), LIMIT_BYTES),
                    StandardCharsets.UTF_8))
            instanceof CreateFunction create) {
          functions.put(create.name(), create);
        }
      } catch (EngineException e) {
        Heap.rethrowIfFull(e);
        LOG.log(
            System.Logger.Level.WARNING, "{0} is left as it is: {1}", file.name(), e.getMessage());
      }
    }
  }

  /** The rows of the dictionaries. */
  public Lookups lookups() {
    return lookups;
  }

  public Workloads workloads() {
    return new Workloads(tables, resources);
  }

  public FunctionRewrites rewrites() {
    return rewrites;
  }

  /** The SQL functions in the order of their names. */
  public List<CreateFunction> functions() {
    return List.copyOf(functions.values());
  }

  /** Stores a function, durably. */
  public void create(CreateFunction create) {
    String name = create.name();
    List<String> parameters = create.definition().parameters();
    if (Set.copyOf(parameters).size() < parameters.size()) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "function %s has two parameters with the same name; rename one of them",
          name);
    }
    change(
        "create function " + name,
        () -> {
          boolean there = functions.containsKey(name);
          if (isBuiltIn(name) || (there && !create.orReplace() && !create.ifNotExists())) {
            throw EngineException.of(
                ErrorCode.FUNCTION_ALREADY_EXISTS,
                "function %s already exists; use CREATE OR REPLACE FUNCTION to change it",
                name);
          }
          if (!there || create.orReplace()) {
            Expression body = create.definition().body();
            boolean operator = body instanceof FunctionCall call && call.operator();
            CreateFunction stored =
                new CreateFunction(
                    name,
                    new Expression.Lambda(
                        parameters, operator ? new Expression.Parenthesized(body) : body),
                    false,
                    false);
            resources.disk().createDirectories(DIRECTORY);
            resources.disk().syncDirectory("");
            rewrites.replace(tables.lock().get(), name, Optional.of(stored.text() + "\n"));
            functions.put(name, stored);
          }
        });
  }

  /** Forgets a function, durably. What was defined with it has its text, and stays. */
  public void drop(DropFunction drop) {
    String name = drop.name();
    change(
        "drop function " + name,
        () -> {
          if (functions.containsKey(name)) {
            rewrites.replace(tables.lock().get(), name, Optional.empty());
            functions.remove(name);
          } else if (isBuiltIn(name)) {
            throw EngineException.of(
                ErrorCode.CANNOT_DROP_FUNCTION,
                "function %s is built in, so it cannot be created or replaced; choose another name",
                name);
          } else if (!drop.ifExists()) {
            throw EngineException.of(
                ErrorCode.UNKNOWN_FUNCTION, "function %s does not exist", name);
          }
        });
  }

  private void change(String what, IoAction change) {
    if (resources.config().readOnly()) {
      throw EngineException.of(
          ErrorCode.READONLY,
          "can't %s: the engine was opened read-only; open it for writing",
          what);
    }
    tables.lock().change(what, change);
  }

  /** Whether a name is that of a function which SQL cannot create. */
  public static boolean isBuiltIn(String name) {
    return FunctionCatalog.names().contains(FunctionCatalog.canonicalName(name))
        || AddedFunctions.has(name)
        || AggregateFunctions.known(name);
  }

  public static String file(String function) {
    return DIRECTORY + "/" + PREFIX + FileNames.escape(function) + ".sql";
  }

  /** The table that the first argument of {@code dictGet} names. */
  public static TableName name(String text, String database) {
    return TableReferences.name(text, database);
  }

  /** What names mean in a database. */
  public StoredObjects in(String database) {
    return scope(
        Optional.of(database),
        (name, join) -> {
          Storage table = lookups.find(name(name, database), join);
          return new Found(() -> lookups.shape(table), () -> lookups.rows(table));
        });
  }

  /**
   * The dictionaries and Join tables of one statement of a transaction, also for the stored
   * expressions that it computes. Each is loaded once.
   */
  public StoredObjects asOf(CatalogVersion catalog, Function<TableVersion, LookupRows> loader) {
    Map<TableName, LookupRows> loaded = new ConcurrentHashMap<>();
    return new StoredObjects() {
      @Override
      public Lookup lookup(String name, boolean join) {
        return find(name(name, Catalog.DEFAULT_DATABASE), join);
      }

      @Override
      public Lookup lookupBound(StoredObjects bound, String name, boolean join) {
        return bound
            .liveDatabase()
            .map(database -> find(name(name, database), join))
            .orElseGet(() -> bound.lookup(name, join));
      }

      private Lookup find(TableName name, boolean join) {
        TableVersion table = Lookups.find(catalog, name, join);
        return EngineObjects.this.lookup(
            table, () -> loaded.computeIfAbsent(name, any -> loader.apply(table)));
      }

      @Override
      public Optional<Expression.Lambda> function(String name) {
        return in(Catalog.DEFAULT_DATABASE).function(name);
      }
    };
  }

  /**
   * The dictionaries and Join tables for the mutations that a RESTORE runs on one table. Each is
   * loaded once, and fails if it reads a table that may still lack restored rows.
   */
  public StoredObjects forRestore() {
    return asOf(tables.snapshots().catalog(), lookups::forRestore);
  }

  private record Found(Supplier<LookupShape> shapes, Supplier<LookupRows> loader)
      implements StoredObjects.Lookup {
    @Override
    public LookupShape shape() {
      return shapes.get();
    }

    @Override
    public LookupRows rows() {
      return loader.get();
    }
  }

  private StoredObjects scope(
      Optional<String> liveDatabase, BiFunction<String, Boolean, StoredObjects.Lookup> finder) {
    return new StoredObjects() {
      @Override
      public Optional<String> liveDatabase() {
        return liveDatabase;
      }

      @Override
      public Lookup lookup(String name, boolean join) {
        return finder.apply(name, join);
      }

      @Override
      public Optional<Expression.Lambda> function(String name) {
        return Optional.ofNullable(functions.get(name))
            .filter(any -> !AddedFunctions.has(name))
            .map(CreateFunction::definition);
      }
    };
  }

  /** A call of {@code dictGet} or its like that finds its dictionary wherever it is compiled. */
  public FunctionCall bound(FunctionCall call, TableName name) {
    return bound(call, name, in(name.database().orElseThrow()));
  }

  /** The scope of the calls of a dictionary or a Join table that all read the same rows. */
  public StoredObjects fixed(TableVersion table, LookupRows rows) {
    return scope(Optional.empty(), (name, join) -> lookup(table, () -> rows));
  }

  /** A version of a dictionary or a Join table, whose rows are loaded when a call needs them. */
  public StoredObjects.Lookup lookup(TableVersion table, Supplier<LookupRows> rows) {
    return new Found(() -> lookups.shape(table), rows);
  }

  /** As the other {@code bound}, with a scope that {@link #fixed} has given. */
  public FunctionCall bound(FunctionCall call, TableName name, StoredObjects scope) {
    return inScope(call, name, scope);
  }

  /** A call that looks its dictionary up in a scope of its own. */
  public static FunctionCall inScope(FunctionCall call, TableName name, StoredObjects scope) {
    List<Expression> arguments = new ArrayList<>(call.arguments());
    arguments.set(0, new Literal.StringLiteral(name.text(), Optional.of(scope)));
    return new FunctionCall(call.name(), call.parameters(), arguments, false);
  }

  /** The dictionary or table that a call names by a string or a name, if it is such a call. */
  public static Optional<TableName> named(FunctionCall call, String database) {
    Expression first =
        call.arguments().isEmpty() || !Functions.has(call.name(), Trait.LOOKUP)
            ? call
            : call.arguments().get(0).bare();
    if (first instanceof Expression.Identifier name && name.parts().size() <= 2) {
      return Optional.of(
          TableName.of(
              name.parts().size() == 2 ? name.parts().get(0) : database,
              name.parts().get(name.parts().size() - 1)));
    }
    return first instanceof Literal.StringLiteral text
            && text.scope().filter(NamelessRows.class::isInstance).isEmpty()
        ? Optional.of(name(text.value(), database))
        : Optional.empty();
  }

  /**
   * A definition or a mutation that means the same in every session: its SQL functions are written
   * out, and its dictionaries have their databases.
   */
  public Statement resolved(Statement statement, String database) {
    return resolved(statement, database, new SqlFunctions(in(database)));
  }

  /** As {@link #resolved(Statement, String)}, by SQL functions that know the session's tables. */
  public Statement resolved(Statement statement, String database, SqlFunctions written) {
    String text = statement.text();
    if (!LOOKUP.matcher(text).find() && functions.keySet().stream().noneMatch(text::contains)) {
      return statement;
    }
    // Inner calls are replaced first, so the lambdas around them need a pass of their own.
    Statement expanded =
        Parser.replacingCalls(
            Parser.replacingCalls(statement, call -> written.withoutCapture(call).orElse(call)),
            call ->
                written
                    .expanded(call)
                    .map(
                        body ->
                            body instanceof FunctionCall inner && inner.operator()
                                ? new Expression.Parenthesized(body)
                                : body)
                    .orElse(call));
    // Parsing makes the text canonical, so that it is the same before and after a restart.
    return bound(
        expanded.equals(statement) ? statement : Parser.statement(expanded.text()), database);
  }

  /** A table whose expressions find their dictionaries. It looks nothing up. */
  public CreateTable bound(CreateTable create, TableName name) {
    return create.source().isEmpty() && LOOKUP.matcher(create.text()).find()
        ? (CreateTable) bound(create, name.database().orElseThrow())
        : create;
  }

  /** As {@link #bound(CreateTable, TableName)}, to check a table before its dictionaries exist. */
  public CreateTable boundAmong(CreateTable create, Map<TableName, CreateTable> coming) {
    if (create.source().isPresent() || !LOOKUP.matcher(create.text()).find()) {
      return create;
    }
    String database = create.name().database().orElseThrow();
    return (CreateTable)
        Parser.replacingCalls(
            create,
            call ->
                named(call, database)
                    .map(
                        name ->
                            coming.containsKey(name) && tables.findAnywhere(name).isEmpty()
                                ? bound(call, name, new PlannedLookup(coming.get(name)))
                                : bound(call, name))
                    .orElse(call));
  }

  /** In a view, a name that is no table may be one of WITH. */
  private Statement bound(Statement statement, String database) {
    boolean hasQuery =
        statement instanceof CreateTable create && create.view().isPresent()
            || statement instanceof Alter alter
                && alter.commands().stream().anyMatch(Alter.ModifyQuery.class::isInstance);
    return Parser.replacingCalls(
        statement,
        call ->
            named(call, database)
                .filter(
                    name ->
                        !(call.arguments().get(0).bare() instanceof Expression.Identifier word)
                            || word.parts().size() == 2
                            || tables.routes().served(name).isPresent())
                .map(name -> hasQuery ? withAliasOf(call, bound(call, name)) : bound(call, name))
                .orElse(call));
  }

  /** The alias of a lookup's table is a part of the name of a view's column. */
  private static FunctionCall withAliasOf(FunctionCall written, FunctionCall bound) {
    List<Expression> arguments = new ArrayList<>(bound.arguments());
    arguments.set(0, ColumnNames.withAliasOf(written.arguments().get(0), arguments.get(0)));
    return new FunctionCall(bound.name(), bound.parameters(), arguments, false);
  }

  /** Refuses to take a dictionary away from a table whose columns or constraints need it. */
  public void requireUnused(TableName name, Collection<TableName> going) {
    tables.dependents().requireDroppable(List.of(name), going);
  }

  /** Refuses to drop tables that the definitions or mutations of others look up. */
  public void requireUnused(Collection<TableName> going) {
    tables.dependents().requireDroppable(going, going);
  }
}
