package io.coppice.query.analyze;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.catalog.Catalog;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.parse.Parser;
import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.language.statement.TableName;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Regex;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.query.context.Context;
import io.coppice.query.plan.Relation;
import io.coppice.query.source.DeclaredColumns;
import io.coppice.query.system.SystemTables;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The table function {@code merge([database,] 'regular expression')}. Stateless. */
final class MergeFunction {
  static final String NAME = "merge";

  private MergeFunction() {}

  /** The rows of all tables whose names match. It has the columns of all of them. */
  static Relation of(Context context, FunctionCall call, Optional<String> alias, Analysis analysis)
      throws IOException {
    List<TableName> members = MergeTableSource.shown(context, members(context, call));
    if (members.isEmpty()) {
      throw EngineException.of(
          ErrorCode.CANNOT_EXTRACT_TABLE_STRUCTURE,
          "%s: no table matches; check the database and the regular expression",
          call.text());
    }
    Map<String, DataType> visible = new LinkedHashMap<>();
    Map<String, DataType> hidden = new LinkedHashMap<>();
    for (TableName member : members) {
      if (member.database().orElseThrow().equals(SystemTables.DATABASE)) {
        SystemTables.table(member.table())
            .columns()
            .forEach(
                column ->
                    (column.alias().isEmpty() ? visible : hidden)
                        .putIfAbsent(column.name(), column.type()));
        continue;
      }
      DeclaredColumns columns = new DeclaredColumns(member, alias, shownColumns(context, member));
      columns
          .visible()
          .forEach(
              column ->
                  visible.merge(column.name(), column.type(), (a, b) -> common(context, a, b)));
      columns.types().forEach(hidden::putIfAbsent);
    }
    List<ColumnDefinition> columns = new ArrayList<>();
    visible.forEach((name, type) -> columns.add(ColumnDefinition.of(name, type)));
    hidden.keySet().removeAll(visible.keySet());
    hidden.forEach(
        (name, type) ->
            columns.add(
                new ColumnDefinition(
                    name,
                    type,
                    ColumnDefinition.of(name, type).codec(),
                    DefaultKind.MATERIALIZED,
                    Optional.empty())));
    return new MergeTableSource(
        context,
        new DeclaredColumns(TableName.of(NAME), alias, columns),
        members,
        Optional.of(analysis));
  }

  /** A regular expression for only those tables of a call that its user knows of here. */
  static String exactly(Context context, FunctionCall call) {
    return MergeTableSource.shown(context, members(context, call)).stream()
        .map(name -> name.table().replaceAll("[\\p{Punct}&&[^_]]", "\\\\$0"))
        .collect(Collectors.joining("|", "^(", ")$"));
  }

  private static List<ColumnDefinition> shownColumns(Context context, TableName member) {
    List<String> path = context.accessPath(member);
    return context.table(member).columns().stream()
        .filter(column -> context.access().shows(List.of(path.get(0), path.get(1), column.name())))
        .toList();
  }

  private static DataType common(Context context, DataType a, DataType b) {
    return a.equals(b)
        ? a
        : context
            .compiler(Map.of("c", PlainType.UINT8, "a", a, "b", b))
            .typeOf(Parser.expression("if(c, a, b)"));
  }

  /** Tells the names that a call reads. */
  static Predicate<TableName> pattern(Context context, FunctionCall call) {
    int count = call.arguments().size();
    if (count < 1 || count > 2) {
      throw EngineException.of(
          ErrorCode.NUMBER_OF_ARGUMENTS_DOESNT_MATCH,
          "expected merge([database,] 'regular expression'), found %s",
          call.text());
    }
    TableFunctions functions = new TableFunctions(context);
    Regex tables = Regex.of(functions.text(call, count - 1, "regular expression"));
    Predicate<String> databases;
    if (count == 2
        && call.arguments().get(0).bare() instanceof FunctionCall pattern
        && pattern.name().equalsIgnoreCase("REGEXP")) {
      databases = Regex.of(functions.text(pattern, 0, "regular expression"))::isFoundIn;
    } else {
      String given = count == 1 ? "" : functions.text(call, 0, "database");
      String database = given.isEmpty() ? context.database() : given;
      if (!database.equals(SystemTables.DATABASE)
          && !context.snapshot().get().catalog().has(database)) {
        throw Catalog.unknownDatabase(database, context.engine().databases());
      }
      databases = database::equals;
    }
    return name -> name.database().filter(databases).isPresent() && tables.isFoundIn(name.table());
  }

  /** The tables that a call reads. */
  static List<TableName> members(Context context, FunctionCall call) {
    // A table that is not available is among them, and fails: its rows would be missing.
    return Stream.concat(
            SystemTables.all().stream()
                .map(table -> TableName.of(SystemTables.DATABASE, table.name())),
            context.snapshot().get().catalog().names())
        .filter(pattern(context, call))
        .toList();
  }
}
