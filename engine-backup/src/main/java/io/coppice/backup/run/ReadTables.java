package io.coppice.backup.run;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.Parser;
import io.coppice.language.parse.QueryTables;
import io.coppice.language.parse.TableReferences;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.TableName;
import io.coppice.parts.expression.Regex;
import io.coppice.parts.function.FunctionCatalog;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/** Finds the tables of this server that a read of a table, view or dictionary may read. */
final class ReadTables {
  private ReadTables() {}

  /**
   * @param candidates the tables that the pattern of a Merge, or a computed name, is compared with
   */
  static Set<TableName> of(
      CreateTable create, String database, Set<TableName> candidates, RestoreTarget target) {
    Optional<CreateTable.Source.View> view = create.view();
    Set<TableName> read = new HashSet<>();
    if (view.isPresent() && view.get().materialized()) {
      view.get().to().ifPresent(to -> read.add(to.in(database))); // a read does not run its query
      return read;
    }
    read.addAll(TableReferences.in(create, database));
    List<List<Expression>> merges = new ArrayList<>();
    create
        .engine()
        .filter(engine -> engine.name().equals("Merge"))
        .ifPresent(engine -> merges.add(engine.arguments()));
    create
        .engine()
        .filter(engine -> engine.name().equals("Distributed"))
        .ifPresent(engine -> read.addAll(ownShards(engine.arguments(), false, candidates, target)));
    view.map(CreateTable.Source.View::body).or(() -> localQuery(create)).stream()
        .flatMap(body -> QueryTables.of(body).functions().stream())
        .map(call -> runHere(call, target))
        .filter(call -> !call.arguments().isEmpty())
        .forEach(
            call -> {
              if (call.name().equalsIgnoreCase("merge")) {
                merges.add(call.arguments());
              } else if (isCluster(call)) {
                read.addAll(ownShards(call.arguments(), true, candidates, target));
              }
            });
    String current =
        create
            .dictionary()
            .flatMap(one -> one.source().option("DB"))
            .filter(name -> !name.isEmpty())
            .orElse(database);
    merges.forEach(one -> candidates.stream().filter(merged(one, current)).forEach(read::add));
    return read;
  }

  private static boolean isCluster(FunctionCall call) {
    return call.name().equals("cluster") || call.name().equals("clusterAllReplicas");
  }

  /** The table function that {@code cluster} runs on this server, or else the call itself. */
  private static FunctionCall runHere(FunctionCall call, RestoreTarget target) {
    return isCluster(call)
            && call.arguments().size() > 1
            && call.arguments().get(1).bare() instanceof FunctionCall inner
            && !FunctionCatalog.ordinary(inner.name())
            && mayBeMember(call.arguments().get(0), target)
        ? runHere(inner, target)
        : call;
  }

  private static boolean mayBeMember(Expression cluster, RestoreTarget target) {
    return text(cluster.bare()).map(name -> !target.ownDatabasesIn(name).isEmpty()).orElse(true);
  }

  /**
   * The tables of this server behind the arguments of Distributed or {@code cluster}. A name that
   * is computed may be any.
   */
  private static List<TableName> ownShards(
      List<Expression> arguments,
      boolean ofFunction,
      Set<TableName> candidates,
      RestoreTarget target) {
    if (arguments.size() < 2 || !mayBeMember(arguments.get(0), target)) {
      return List.of();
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
    Optional<List<String>> databases =
        first
            .map(name -> whole ? name.substring(0, Math.max(0, name.indexOf('.'))) : name)
            .flatMap(
                name ->
                    name.isEmpty()
                        ? texts.get(0).map(target::ownDatabasesIn)
                        : Optional.of(List.of(name)));
    if (databases.isPresent() && table.filter(name -> !name.isEmpty()).isPresent()) {
      return databases.get().stream().map(one -> TableName.of(one, table.get())).toList();
    }
    return candidates.stream()
        .filter(one -> table.map(one.table()::equals).orElse(true))
        .filter(
            one -> databases.map(all -> all.contains(one.database().orElseThrow())).orElse(true))
        .toList();
  }

  private static boolean isCurrentDatabase(Expression argument) {
    return argument instanceof FunctionCall call
        && (call.name().equalsIgnoreCase("currentDatabase")
            || call.name().equalsIgnoreCase("database"));
  }

  private static Optional<Query.Body> localQuery(CreateTable create) {
    return create
        .dictionary()
        .filter(one -> one.source().name().equals("CLICKHOUSE") && one.remoteAddress().isEmpty())
        .flatMap(one -> one.source().option("QUERY"))
        .map(text -> Parser.statement(text) instanceof Query query ? query.body() : null);
  }

  private static Predicate<TableName> merged(List<Expression> arguments, String current) {
    Predicate<String> tables = matching(arguments.get(arguments.size() - 1));
    Predicate<String> databases =
        arguments.size() == 1 ? current::equals : databases(arguments.get(0).bare(), current);
    return name -> databases.test(name.database().orElseThrow()) && tables.test(name.table());
  }

  private static Predicate<String> databases(Expression argument, String current) {
    if (argument instanceof FunctionCall call && call.name().equalsIgnoreCase("REGEXP")) {
      return matching(call.arguments().get(0));
    }
    return text(argument).filter(name -> !name.isEmpty()).orElse(current)::equals;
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
