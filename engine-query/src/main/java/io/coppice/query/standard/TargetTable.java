package io.coppice.query.standard;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Engine;
import io.coppice.engine.Storage;
import io.coppice.engine.table.AddedChecks;
import io.coppice.engine.view.TableVersion;
import io.coppice.language.access.Privilege;
import io.coppice.language.access.Right;
import io.coppice.language.expression.Expression;
import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.Insert;
import io.coppice.language.statement.TableName;
import io.coppice.language.type.DataType;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.query.context.Context;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** The table that a statement writes to or alters. */
record TargetTable(TableName name, CreateTable create, List<ColumnDefinition> columns) {

  static TargetTable of(Context context, TableName name) {
    Optional<Storage> temporary = context.scope().temporary().find(name);
    if (temporary.isPresent()) {
      return of(context.engine(), temporary.get());
    }
    // The errors of the translation name columns, and come before the check of the statement.
    List<String> path = context.accessPath(name);
    if (!context.access().shows(path)) {
      throw context.access().denied(new Right(Privilege.SHOW_TABLES, path));
    }
    TableVersion table = context.find(name).orElseGet(() -> context.table(name));
    return new TargetTable(
        name.in(context.database()),
        table.create(),
        withNullDefaults(
            table.create(),
            AmbiguousColumns.typed(AmbiguousColumns.of(context, name), table.columns())));
  }

  static TargetTable of(Engine engine, Storage table) {
    TableName name = table.name().in("default");
    return new TargetTable(
        name,
        table.create(),
        withNullDefaults(
            table.create(),
            AmbiguousColumns.typed(
                AmbiguousColumns.of(engine, name), engine.route(table).definition().columns())));
  }

  /** The default of an array with the constraint of NOT NULL is NULL, which it refuses. */
  private static List<ColumnDefinition> withNullDefaults(
      CreateTable create, List<ColumnDefinition> columns) {
    Set<String> notNull = StandardValues.notNullColumns(create);
    return columns.stream()
        .map(
            one ->
                one.type().isArray() && one.expression().isEmpty() && notNull.contains(one.name())
                    ? new ColumnDefinition(
                        one.name(),
                        one.type(),
                        one.codec(),
                        one.defaultKind(),
                        Optional.of(Value.NULL.sql()))
                    : one)
        .toList();
  }

  /** A column's name as the table spells it, if it has the column. */
  String spelled(String column) {
    return Names.find(columns, ColumnDefinition::name, column)
        .map(ColumnDefinition::name)
        .orElse(column);
  }

  ColumnDefinition column(String written) {
    return Names.find(columns, ColumnDefinition::name, written)
        .orElseThrow(
            () ->
                EngineException.of(
                    ErrorCode.NO_SUCH_COLUMN_IN_TABLE,
                    "table %s has no column %s",
                    name.text(),
                    written));
  }

  Map<String, DataType> types() {
    Map<String, DataType> types = new LinkedHashMap<>();
    columns.forEach(column -> types.put(column.name(), column.type()));
    return types;
  }

  /** The conditions of its CHECK constraints. */
  List<Expression> checks() {
    return AddedChecks.conditions(create);
  }

  /** The columns of some names, each of which may come once. No name means all that take values. */
  List<ColumnDefinition> listed(List<String> names) {
    if (names.isEmpty()) {
      return columns.stream().filter(one -> one.defaultKind() == DefaultKind.DEFAULT).toList();
    }
    List<ColumnDefinition> found = new ArrayList<>();
    for (String written : names) {
      ColumnDefinition column = column(written);
      if (found.contains(column)) {
        throw EngineException.of(
            ErrorCode.DUPLICATE_COLUMN, "column %s gets a value twice", column.name());
      }
      found.add(column);
    }
    return found;
  }

  /** The columns that an INSERT lists. It must list those that are NOT NULL and have no default. */
  List<ColumnDefinition> inserted(List<Insert.InsertColumn> listed) {
    List<ColumnDefinition> plain = listed(List.of());
    List<ColumnDefinition> found = new ArrayList<>(listed.isEmpty() ? plain : List.of());
    for (Insert.InsertColumn element : listed) {
      if (element instanceof Insert.InsertColumn.AllExcept all) {
        plain.stream()
            .filter(one -> all.except().stream().noneMatch(one.name()::equalsIgnoreCase))
            .forEach(found::add);
      } else {
        found.add(column(((Insert.InsertColumn.Named) element).name()));
      }
    }
    for (ColumnDefinition column : plain) {
      if (column.needsValue() && !found.contains(column)) {
        throw Refusals.notNull(column.name());
      }
    }
    return found;
  }
}
