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
   * @param candidates the tables that the pattern of a Merge is compared with
   */
  static Set<TableName> of(CreateTable create, String database, Set<TableName> candidates) {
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
    view.map(CreateTable.Source.View::body).or(() -> localQuery(create)).stream()
        .flatMap(body -> QueryTables.of(body).functions().stream())
        .filter(call -> call.name().equalsIgnoreCase("merge") && !call.arguments().isEmpty())
        .forEach(call -> merges.add(call.arguments()));
    String current =
        create
            .dictionary()
            .flatMap(one -> one.source().option("DB"))
            .filter(name -> !name.isEmpty())
            .orElse(database);
    merges.forEach(one -> candidates.stream().filter(merged(one, current)).forEach(read::add));
    return read;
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
