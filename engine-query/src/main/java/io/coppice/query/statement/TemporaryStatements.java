package io.coppice.query.statement;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.distributed.ddl.DdlStatements;
import io.coppice.engine.MemoryTable;
import io.coppice.engine.TemporaryTable;
import io.coppice.engine.view.NewDefinitions;
import io.coppice.language.statement.AttachTable;
import io.coppice.language.statement.Column;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.Drop;
import io.coppice.language.statement.Statement;
import io.coppice.language.statement.TableKind;
import io.coppice.language.statement.TableName;
import io.coppice.language.statement.TruncateTable;
import io.coppice.query.context.Context;
import io.coppice.query.context.TemporaryTables;
import io.coppice.query.insert.Inserts;
import io.coppice.query.settings.Settings;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** The statements that create, empty and drop the temporary tables of a session. */
final class TemporaryStatements {
  private final Context context;
  private final TemporaryTables tables;

  TemporaryStatements(Context context) {
    this.context = context;
    this.tables = context.scope().temporary();
  }

  /**
   * Keeps a change away from a table that a temporary one hides. A TRUNCATE or DROP is done to the
   * temporary table, and any other change is refused.
   *
   * @return whether the statement is done; false if it names no temporary table
   */
  boolean intercept(Statement statement) {
    if (statement instanceof TruncateTable truncate && tables.find(truncate.table()).isPresent()) {
      tables.truncate(truncate.table());
    } else if (statement instanceof Drop drop && concerns(drop)) {
      drop.names().forEach(name -> drop(drop, name));
    } else {
      refuseOthers(statement);
      return false;
    }
    return true;
  }

  private boolean concerns(Drop drop) {
    return drop.kind() == TableKind.TEMPORARY_TABLE
        || (!drop.database()
            && drop.kind() == TableKind.TABLE
            && drop.names().stream().anyMatch(name -> tables.find(name).isPresent()));
  }

  private void drop(Drop drop, TableName name) {
    if (tables.find(name).isEmpty() && drop.kind() == TableKind.TABLE) {
      Drop one = drop.of(List.of(name));
      new Safeguards(context).checkText(one);
      new CatalogStatements(context).drop(one);
    } else if (tables.find(name).isPresent() || !drop.ifExists()) {
      if (((MemoryTable) tables.require(name)).rowCount() > 0 && drop.ifEmpty()) {
        throw EngineException.of(
            ErrorCode.TABLE_NOT_EMPTY,
            "table %s has rows and IF EMPTY was given, so nothing was changed; leave IF"
                + " EMPTY out to delete them",
            name.text());
      }
      tables.drop(name.table());
    }
  }

  private void refuseOthers(Statement statement) {
    boolean creates = statement instanceof CreateTable || statement instanceof AttachTable;
    for (TableName name : creates ? List.<TableName>of() : DdlStatements.tables(statement)) {
      if (tables.find(name).isPresent()) {
        throw EngineException.of(
            ErrorCode.NOT_IMPLEMENTED,
            "temporary table %s supports only INSERT, SELECT, TRUNCATE and DROP",
            name.text());
      }
    }
  }

  StatementResult create(CreateTable create) throws IOException {
    if (create.database().isPresent()) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "temporary table %s cannot be in a database; write its name without a database",
          create.name().text());
    }
    if (tables.find(create.name()).isPresent() && !create.orReplace()) {
      if (create.ifNotExists()) {
        return StatementResult.DONE;
      }
      throw EngineException.of(
          ErrorCode.TABLE_ALREADY_EXISTS, "temporary table %s already exists", create.table());
    }
    if (create.source().orElse(null) instanceof CreateTable.Source.Like like && like.withRows()) {
      throw new EngineException(
          ErrorCode.NOT_IMPLEMENTED,
          "CLONE AS is not supported for a temporary table; use AS SELECT");
    }
    if (create.mustExist()) {
      tables.require(create.name());
    }
    context.engine().storagePolicy(create.settings()); // refuses one that is unknown
    TemporaryTable made =
        context
            .engine()
            .createTemporary(withColumns(create), Settings.allowing(context.settings()));
    try {
      StatementResult result =
          create.source().orElse(null) instanceof CreateTable.Source.Rows rows && !rows.empty()
              ? StatementResult.of(
                  new Inserts(context, create.columns().isEmpty())
                      .insert(context.engine().route(made.table()), rows.body()))
              : StatementResult.DONE;
      tables.put(made);
      return result;
    } catch (IOException | RuntimeException | Error e) {
      made.close();
      throw e;
    }
  }

  private CreateTable withColumns(CreateTable create) throws IOException {
    CreateTable plain = create.from(Optional.empty());
    if (create.source().orElse(null) instanceof CreateTable.Source.Like like) {
      Supplier<CreateTable> other = () -> context.storage(like.table()).create();
      return NewDefinitions.withKeysOf(
          other,
          create.columns().isEmpty()
              ? create.with(other.get().columns().stream().map(Column::withoutTtl).toList())
              : create);
    }
    if (!create.columns().isEmpty()) {
      return plain;
    }
    return plain.with(
        new CatalogStatements(context)
            .columns(((CreateTable.Source.Rows) create.source().orElseThrow()).body()));
  }
}
