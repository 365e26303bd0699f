package io.coppice.query.analyze;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.engine.DistributedTable;
import io.coppice.engine.EngineObjects;
import io.coppice.engine.MergeTable;
import io.coppice.engine.snapshot.CatalogVersion;
import io.coppice.engine.snapshot.EngineSnapshot;
import io.coppice.engine.view.DictionaryStorage;
import io.coppice.engine.view.TableVersion;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.rewrite.NameScope;
import io.coppice.language.rewrite.QueryRewriter;
import io.coppice.language.rewrite.StatementRewriter;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.statement.Explain;
import io.coppice.language.statement.Insert;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Select;
import io.coppice.language.statement.Statement;
import io.coppice.language.statement.TableName;
import io.coppice.parts.expression.Functions;
import io.coppice.parts.expression.Regex;
import io.coppice.parts.function.FunctionDeclaration.Trait;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.query.context.Context;
import io.coppice.query.shard.ShardFunctions;
import io.coppice.query.system.AccessPaths;
import io.coppice.replicated.table.ReplicatedTable;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Tells a new snapshot which tables a statement may read, so that it keeps their files. No answer
 * depends on this: a table too many is only held, and one whose name is computed is held when it is
 * read.
 */
public final class ExpectedTables extends QueryRewriter {
  private final Optional<Context> context;
  private final CatalogVersion catalog;
  private final Set<TableName> named = new LinkedHashSet<>();

  private final Set<Object> seen = new HashSet<>();
  private final Deque<TableVersion> open = new ArrayDeque<>();
  private final List<TableVersion> found = new ArrayList<>();
  private final NameScope top = NameScope.of(source -> Optional.empty());
  private String database;
  private boolean consistent;
  private boolean readsShards;

  private ExpectedTables(Optional<Context> context, CatalogVersion catalog, String database) {
    this.context = context;
    this.catalog = catalog;
    this.database = database;
    this.consistent =
        context
            .filter(one -> QueryKeys.SELECT_SEQUENTIAL_CONSISTENCY.in(one.settings()) > 0)
            .isPresent();
  }

  /** The replicas that a read of a table may read, also through views. Its database is named. */
  public static List<ReplicatedTable> replicas(CatalogVersion catalog, TableName name) {
    ExpectedTables tables =
        new ExpectedTables(Optional.empty(), catalog, name.database().orElseThrow());
    tables.add(name);
    return replicas(tables.all());
  }

  private static List<ReplicatedTable> replicas(List<TableVersion> tables) {
    return tables.stream()
        .flatMap(table -> table.storage().table().flatMap(one -> one.replica()).stream())
        .toList();
  }

  /** The tables that a table function names. A pattern is matched against the catalog. */
  static List<TableName> namedBy(FunctionCall function, CatalogVersion catalog, String database) {
    ExpectedTables tables = new ExpectedTables(Optional.empty(), catalog, database);
    tables.source(new Select.Source.Function(function, Optional.empty()), tables.top);
    return List.copyOf(tables.named);
  }

  /** The tables that a query names, and those behind them. */
  static List<TableName> readBy(Select query, Context context) {
    ExpectedTables tables =
        new ExpectedTables(
            Optional.empty(), context.engine().snapshots().catalog(), context.database());
    tables.query(query, tables.top);
    tables.all();
    return List.copyOf(tables.named);
  }

  /** The tables of a catalog that a statement may read. */
  public static List<TableVersion> in(
      CatalogVersion catalog, Context context, Statement statement) {
    ExpectedTables tables = new ExpectedTables(Optional.of(context), catalog, context.database());
    tables.statement(statement);
    return tables.all();
  }

  /** Makes the snapshots of a context expect the tables of a statement. */
  public static void of(Context context, Statement statement) {
    context
        .snapshot()
        .expecting(
            snapshot ->
                new ExpectedTables(Optional.of(context), snapshot.catalog(), context.database())
                    .expect(statement, snapshot));
  }

  private void expect(Statement statement, EngineSnapshot snapshot) {
    statement(statement);
    List<TableVersion> tables = all();
    if (readsShards) { // a JOIN or IN may read any of the tables as a shard
      replicas(tables).forEach(snapshot::expectAsShard);
    }
    tables.forEach(table -> snapshot.expect(table, consistent));
  }

  private List<TableVersion> all() {
    while (!open.isEmpty()) {
      TableVersion table = open.remove();
      found.add(table);
      unlessInvalid(() -> behind(table));
    }
    return found;
  }

  private void statement(Statement statement) {
    if (statement instanceof Query query) {
      query(query.body(), top);
    } else if (statement instanceof Explain explain) {
      statement(explain.statement());
    } else if (statement instanceof Insert insert
        && insert.source() instanceof Insert.Source.Rows rows) {
      statement(rows.query());
    } else {
      new StatementRewriter() {
        @Override
        protected Expression expression(Expression expression) {
          return ExpectedTables.this.expression(expression, top);
        }

        @Override
        protected Query.Body query(Query.Body body) {
          return ExpectedTables.this.query(body, top);
        }
      }.statement(statement);
    }
  }

  private void add(TableName name) {
    named.add(name.in(database));
    catalog.find(name.in(database)).filter(table -> seen.add(table.storage())).ifPresent(open::add);
  }

  /** Adds the tables that a read of a table reads. */
  private void behind(TableVersion table) {
    database = table.name().database().orElseThrow();
    if (table.target().isPresent()) {
      add(table.target().get());
    } else if (table.view().isPresent()) {
      query(table.view().get().query(), top);
    } else if (table.storage() instanceof DictionaryStorage one && one.dictionary().direct()) {
      query(one.dictionary().query(), top);
    } else if (table.storage() instanceof MergeTable) {
      catalog.members(table).forEach(this::add);
    } else if (table.storage() instanceof DistributedTable shards) {
      readsShards = true;
      AccessPaths.onShards(shards.cluster(), shards.remoteTable()).forEach(this::add);
    }
    for (ColumnDefinition column : table.columns()) {
      column.expression().ifPresent(this::lookups);
    }
    context
        .filter(one -> !one.access().readsAll())
        .flatMap(one -> one.access().rowFilter(one.accessPath(table.name())))
        .ifPresent(policy -> expression(policy, top));
  }

  /** Adds the dictionaries and Join tables to which a stored expression is bound. */
  private void lookups(Expression stored) {
    if (stored instanceof Literal.StringLiteral name && name.scope().isPresent()) {
      add(EngineObjects.name(name.value(), database));
    }
    stored.children().forEach(this::lookups);
  }

  /** The analysis reports the error, if it comes to that place. */
  private static void unlessInvalid(Runnable step) {
    try {
      step.run();
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
    }
  }

  @Override
  protected Select clauses(Select select) {
    consistent |= QueryKeys.SELECT_SEQUENTIAL_CONSISTENCY.in(select.settings()) > 0;
    return select;
  }

  @Override
  protected Select.Source source(Select.Source source, NameScope scope) {
    if (source instanceof Select.Source.Table table) {
      add(table.name());
    } else if (source instanceof Select.Source.Function function) {
      unlessInvalid(() -> tableFunction(function.call()));
    }
    return super.source(source, scope);
  }

  private void tableFunction(FunctionCall call) {
    readsShards |= ShardFunctions.NAMES.contains(call.name());
    List<String> words = call.arguments().stream().map(this::word).toList();
    if (call.name().equals(MergeFunction.NAME) && !words.isEmpty()) {
      Regex tables = Regex.of(words.get(words.size() - 1));
      String in = words.size() > 1 ? words.get(0) : database;
      catalog.tables().keySet().stream()
          .filter(
              name ->
                  (in.isEmpty() || name.database().orElseThrow().equals(in))
                      && tables.isFoundIn(name.table()))
          .forEach(this::add);
    } else if (ShardFunctions.NAMES.contains(call.name())
        && words.size() > 1
        && !words.get(1).isEmpty()) {
      add(EngineObjects.name(words.get(1), database));
      words.stream()
          .skip(2)
          .limit(1)
          .filter(word -> !word.isEmpty())
          .forEach(word -> add(TableName.of(words.get(1), word)));
    } else if (ShardFunctions.NAMES.contains(call.name())
        && words.size() > 1
        && call.arguments().get(1).bare() instanceof FunctionCall function) {
      namedBy(function, catalog, database).forEach(this::add);
    } else {
      add(EngineObjects.name(call.name(), database)); // a view with parameters
    }
  }

  /** The text of an argument; empty if it is computed. */
  private String word(Expression argument) {
    if (argument.bare() instanceof FunctionCall call) {
      return call.name().equals("currentDatabase") ? database : "";
    }
    return argument.bare() instanceof Expression.Identifier name
        ? name.name()
        : argument.bare() instanceof Literal.StringLiteral text ? text.value() : "";
  }

  @Override
  public Expression expression(Expression expression, NameScope scope) {
    if (expression instanceof FunctionCall call) {
      unlessInvalid(() -> call(call));
    }
    return super.expression(expression, scope);
  }

  private void call(FunctionCall call) {
    if (call.arguments().size() == 2
        && call.arguments().get(1).bare() instanceof Expression.Identifier set
        && Functions.has(call.name(), Trait.TAKES_SET)) {
      add(EngineObjects.name(set.text(), database));
    } else if (!call.operator()) {
      EngineObjects.named(call, database).ifPresent(this::add);
      context
          .flatMap(one -> one.surroundings().objects())
          .flatMap(objects -> objects.function(call.name()))
          .filter(any -> seen.add(call.name()))
          .ifPresent(function -> expression(function, top));
    }
  }
}
