package io.coppice.query.resolve;

import io.coppice.language.expression.Expression;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Column;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.CreateTemporaryTable;
import io.coppice.language.statement.OnCluster;
import io.coppice.language.statement.Statement;
import io.coppice.language.type.DataType;
import io.coppice.query.context.Context;
import io.coppice.query.system.BuiltInTables;
import io.coppice.query.system.SystemTables;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Writes out the columns of a CREATE or ALTER where the engine could not find them. Stateless. */
final class NewColumns {
  private NewColumns() {}

  /** The statement with the columns of AS system.name, and under {@code flatten_nested}. */
  static Statement of(Context context, Statement statement) {
    if (statement instanceof OnCluster on) {
      return new OnCluster(on.cluster(), of(context, on.statement()));
    }
    if (statement instanceof CreateTemporaryTable temporary) {
      return new CreateTemporaryTable(of(context, temporary.table()));
    }
    if (statement instanceof Alter alter) {
      return new Alter(
          alter.table(),
          alter.commands().stream().map(command -> of(context, command)).toList(),
          alter.settings());
    }
    return statement instanceof CreateTable create ? of(context, create) : statement;
  }

  private static CreateTable of(Context context, CreateTable given) {
    CreateTable create = likeBuiltIn(context, given);
    return create.attach()
        ? create
        : create.with(create.columns().stream().map(column -> of(context, column)).toList());
  }

  private static CreateTable likeBuiltIn(Context context, CreateTable create) {
    if (!(create.source().orElse(null) instanceof CreateTable.Source.Like like)
        || like.withRows()
        || !create.columns().isEmpty()
        || context.isOfSession(like.table())
        || !BuiltInTables.has(context.engine(), like.table().in(context.database()))) {
      return create;
    }
    List<Column> columns = new ArrayList<>();
    for (SystemTables.SystemColumn column :
        BuiltInTables.columns(like.table().in(context.database()))) {
      Optional<Column.Default> alias =
          column
              .alias()
              .map(
                  of ->
                      new Column.Default(
                          Column.DefaultKind.ALIAS, Optional.of(Expression.Identifier.of(of))));
      columns.add(
          new Column(
              column.name(),
              Optional.of(column.type()),
              alias,
              Optional.empty(),
              List.of(),
              List.of(),
              Optional.empty(),
              Map.of()));
    }
    return create.with(columns).from(Optional.empty());
  }

  private static Alter.Command of(Context context, Alter.Command command) {
    if (command instanceof Alter.AddColumn add) {
      return new Alter.AddColumn(of(context, add.column()), add.ifNotExists(), add.place());
    }
    return command instanceof Alter.ModifyColumn modify
        ? modify.with(of(context, modify.column()))
        : command;
  }

  /** A stored Nested stands for its arrays, so one that stays whole becomes an array of tuples. */
  private static Column of(Context context, Column column) {
    return column.type().orElse(null) instanceof DataType.NestedType nested
            && !ChangeKeys.FLATTEN_NESTED.in(context.settings())
        ? column.with(nested.storage())
        : column;
  }
}
