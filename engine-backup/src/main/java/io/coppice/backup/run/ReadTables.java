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
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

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
  static Set<TableName> of(CreateTable given, String database, Set<TableName> candidates) {
    Optional<CreateTable.Source.View> view = given.view();
    if (view.isPresent() && view.get().materialized()) { // a read does not run its query
      return view.get().to().map(to -> Set.of(to.in(database))).orElse(Set.of());
    }
    CreateTable create = onThisServer(given);
    ReadTables tables =
        new ReadTables(
            candidates,
            create
                .dictionary()
                .flatMap(one -> one.source().option("DB"))
                .filter(name -> !name.isEmpty())
                .orElse(database));
    tables.read.addAll(TableReferences.in(create, database));
    create.engine().ifPresent(tables::addEngine);
    view.map(CreateTable.Source.View::body).or(() -> query(create)).ifPresent(tables::addFunctions);
    return tables.read;
  }

  private static CreateTable onThisServer(CreateTable create) {
    Optional<DictionaryClauses> remote =
        create.dictionary().filter(one -> one.remoteAddress().isPresent());
    if (remote.isEmpty()) {
      return create;
    }
    Map<String, Expression> options = new LinkedHashMap<>(remote.get().source().options());
    options.keySet().removeAll(Set.of("HOST", "PORT"));
    return create.from(Optional.of(remote.get().withSourceOptions(options)));
  }

  private void addEngine(Definition engine) {
    if (engine.name().equals("Merge")) {
      addMerge(engine.arguments());
    } else if (engine.name().equals("Distributed")) {
      addShards(engine.arguments(), false);
    }
  }

  private void addFunctions(Query.Body query) {
    QueryTables.of(query).functions().forEach(this::addFunction);
  }

  private void addFunction(FunctionCall call) {
    List<Expression> arguments = call.arguments();
    if (call.name().equalsIgnoreCase("merge") && !arguments.isEmpty()) {
      addMerge(arguments);
    } else if (call.name().equals("sharedTable")) {
      read.addAll(candidates);
    } else if (OF_SHARDS.contains(call.name()) && arguments.size() > 1) {
      if (arguments.get(1).bare() instanceof FunctionCall inner
          && !FunctionCatalog.ordinary(inner.name())) {
        Expression query = Parser.expression("(SELECT * FROM " + inner.text() + ")");
        read.addAll(TableReferences.in(query, database, any -> false));
        addFunction(inner);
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

  private void addMerge(List<Expression> arguments) {
    add(
        arguments.size() == 1 ? database::equals : databases(arguments.get(0).bare()),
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

  private static Optional<Query.Body> query(CreateTable create) {
    return create
        .dictionary()
        .filter(one -> one.source().name().equals("CLICKHOUSE"))
        .flatMap(one -> one.source().option("QUERY"))
        .map(text -> Parser.statement(text) instanceof Query query ? query.body() : null);
  }

  private Predicate<String> databases(Expression argument) {
    if (argument instanceof FunctionCall call && call.name().equalsIgnoreCase("REGEXP")) {
      return matching(call.arguments().get(0));
    }
    return matchingName(text(argument).map(name -> name.isEmpty() ? database : name));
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
