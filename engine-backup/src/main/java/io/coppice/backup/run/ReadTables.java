package io.coppice.backup.run;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.Parser;
import io.coppice.language.parse.QueryTables;
import io.coppice.language.parse.TableReferences;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.Definition;
import io.coppice.language.statement.DictionaryClauses;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.TableName;
import io.coppice.parts.expression.Regex;
import io.coppice.parts.function.FunctionCatalog;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Finds the tables that a read of a table, view or dictionary may read. Any other server counts as
 * this one, because it may be a replica or take part in the same RESTORE. A name that is computed
 * or left to another server may be any.
 */
final class ReadTables {
  private static final Set<String> OF_SHARDS =
      Set.of("cluster", "clusterAllReplicas", "remote", "remoteSecure");

  private final Set<TableName> candidates;
  private final String database;
  private final Set<TableName> read = new HashSet<>();

  private ReadTables(Set<TableName> candidates, String database) {
    this.candidates = candidates;
    this.database = database;
  }

  /**
   * @param candidates the tables that a pattern or a computed name is compared with
   */
  static Set<TableName> of(CreateTable create, String database, Set<TableName> candidates) {
    Optional<CreateTable.Source.View> view = create.view();
    if (view.isPresent() && view.get().materialized()) { // a read does not run its query
      return view.get().to().map(to -> Set.of(to.in(database))).orElse(Set.of());
    }
    ReadTables tables = new ReadTables(candidates, database);
    tables.read.addAll(TableReferences.in(create, database));
    create.engine().ifPresent(tables::addEngine);
    view.map(CreateTable.Source.View::body).ifPresent(body -> tables.addFunctions(body, false));
    create
        .dictionary()
        .ifPresent(
            one ->
                tables
                    .query(one)
                    .ifPresent(query -> tables.addUnbound(query, one.remoteAddress().isPresent())));
    return tables.read;
  }

  /** Adds the tables of a dictionary's query, whose names are resolved only when it runs. */
  private void addUnbound(Query.Body query, boolean onShards) {
    String text = query.text(0);
    read.addAll(
        TableReferences.in(Parser.expression("(" + text + ")"), database, candidates::contains));
    addFunctions(query, onShards);
    Parser.replacingCalls(
        Query.of(query),
        call -> {
          if (TableReferences.mayLookUp(call.name()) && hasComputedName(call, text)) {
            read.addAll(candidates);
          }
          return call;
        });
  }

  private static boolean hasComputedName(FunctionCall call, String statement) {
    return !call.arguments().isEmpty()
        && text(call.arguments().get(0).bare())
            .filter(name -> !TableReferences.isAlias(name, statement))
            .isEmpty();
  }

  private void addEngine(Definition engine) {
    if (engine.name().equals("Merge")) {
      addMerge(engine.arguments(), false);
    } else if (engine.name().equals("Distributed")) {
      addShards(engine.arguments(), false);
    }
  }

  private void addFunctions(Query.Body query, boolean onShards) {
    QueryTables.of(query).functions().forEach(call -> addFunction(call, onShards));
  }

  private void addFunction(FunctionCall call, boolean onShards) {
    List<Expression> arguments = call.arguments();
    if (call.name().equalsIgnoreCase("merge") && !arguments.isEmpty()) {
      addMerge(arguments, onShards);
    } else if (call.name().equals("sharedTable")
        || (call.name().equals("dictionary") && hasComputedName(call, ""))) {
      read.addAll(candidates);
    } else if (OF_SHARDS.contains(call.name()) && arguments.size() > 1) {
      if (arguments.get(1).bare() instanceof FunctionCall inner
          && !FunctionCatalog.ordinary(inner.name())) {
        Expression query = Parser.expression("(SELECT * FROM " + inner.text() + ")");
        read.addAll(TableReferences.in(query, database, any -> false));
        addFunction(inner, true);
      } else {
        addShards(arguments, true);
      }
    }
  }

  /** Adds the tables behind the arguments of Distributed, {@code cluster} or {@code remote}. */
  private void addShards(List<Expression> arguments, boolean ofFunction) {
    if (arguments.size() < 2) {
      return;
    }
    List<Optional<String>> texts = arguments.stream().map(one -> text(one.bare())).toList();
    Optional<String> first = texts.get(1);
    boolean whole =
        texts.size() == 2
            || (ofFunction
                && first
                    .map(name -> name.contains("."))
                    .orElse(!isCurrentDatabase(arguments.get(1).bare())));
    Optional<String> table =
        whole ? first.map(name -> name.substring(name.indexOf('.') + 1)) : texts.get(2);
    Optional<String> ofTable =
        first
            .map(name -> whole ? name.substring(0, Math.max(0, name.indexOf('.'))) : name)
            .filter(name -> !name.isEmpty());
    add(matchingName(ofTable), matchingName(table));
  }

  private void addMerge(List<Expression> arguments, boolean onShards) {
    Predicate<String> current = onShards ? any -> true : database::equals;
    add(
        arguments.size() == 1 ? current : databases(arguments.get(0).bare(), current),
        matching(arguments.get(arguments.size() - 1)));
  }

  private void add(Predicate<String> databases, Predicate<String> tables) {
    candidates.stream()
        .filter(name -> databases.test(name.database().orElseThrow()) && tables.test(name.table()))
        .forEach(read::add);
  }

  private static Predicate<String> matchingName(Optional<String> known) {
    return name -> known.map(name::equals).orElse(true);
  }

  private static boolean isCurrentDatabase(Expression argument) {
    return argument instanceof FunctionCall call
        && (call.name().equalsIgnoreCase("currentDatabase")
            || call.name().equalsIgnoreCase("database"));
  }

  /** A query that reads what a dictionary's source does. */
  private Optional<Query.Body> query(DictionaryClauses dictionary) {
    DictionaryClauses.Clause source = dictionary.source();
    if (!source.name().equals("CLICKHOUSE")) {
      return Optional.empty();
    }
    String in = source.option("DB").filter(name -> !name.isEmpty()).orElse(database);
    if (source.option("QUERY").isPresent()) {
      return parsed(source.option("QUERY").get())
          .map(query -> QueryTables.of(query).in(in, any -> false));
    }
    String items =
        Stream.concat(
                dictionary.attributes().stream()
                    .flatMap(one -> one.expression().stream())
                    .map(
                        one ->
                            one instanceof Literal.StringLiteral text ? text.value() : one.text()),
                source.option("WHERE").stream())
            .filter(text -> !text.isBlank())
            .map(text -> ", " + Parser.expression(text).text())
            .collect(Collectors.joining());
    return source
        .option("TABLE")
        .flatMap(table -> parsed("SELECT 1" + items + " FROM " + TableName.of(in, table).text()));
  }

  private static Optional<Query.Body> parsed(String text) {
    return Parser.statement(text) instanceof Query query
        ? Optional.of(query.body())
        : Optional.empty();
  }

  private static Predicate<String> databases(Expression argument, Predicate<String> current) {
    if (argument instanceof FunctionCall call && call.name().equalsIgnoreCase("REGEXP")) {
      return matching(call.arguments().get(0));
    }
    Optional<String> name = text(argument);
    return name.equals(Optional.of("")) ? current : matchingName(name);
  }

  /** A pattern that is computed may match any name. */
  private static Predicate<String> matching(Expression pattern) {
    return Regex.of(text(pattern.bare()).orElse(""))::isFoundIn;
  }

  private static Optional<String> text(Expression argument) {
    if (argument instanceof Literal.StringLiteral string) {
      return Optional.of(string.value());
    }
    return argument instanceof Expression.Identifier word
        ? Optional.of(word.name())
        : Optional.empty();
  }
}
