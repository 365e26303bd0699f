package io.coppice.engine.ddl;

import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.distributed.ddl.DdlStatements;
import io.coppice.engine.Appender;
import io.coppice.engine.AppenderSettings;
import io.coppice.engine.Replication;
import io.coppice.engine.resources.DiskSpace;
import io.coppice.engine.resources.EngineResources;
import io.coppice.engine.runtime.IoAction;
import io.coppice.engine.table.ChangedRows;
import io.coppice.engine.table.PartitionCommands;
import io.coppice.engine.view.ManagedStorage;
import io.coppice.engine.view.Tables;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.DeleteRows;
import io.coppice.language.statement.OptimizeTable;
import io.coppice.language.statement.Statement;
import io.coppice.language.statement.TableName;
import io.coppice.language.statement.TruncateTable;
import io.coppice.language.statement.UpdateRows;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Runs the statements that change the rows, parts or definition of one table. Thread-safe. */
public record WriteStatements(
    EngineResources resources, TableRegistry registry, WaitingRows waiting) {
  public Appender appender(TableName name, AppenderSettings settings) {
    resources.refuseIfReadOnly("append to " + Tables.inDefault(name).text());
    awaitCatchUp(List.of(name));
    return Appender.open(registry.storage(name), settings, resources);
  }

  public void unfreeze(String name) {
    String what = "unfreeze the backup " + name;
    resources.refuseIfReadOnly(what);
    try (DiskSpace.Loan room = resources.space().lendIfFull()) {
      new PartitionCommands(resources, registry.lock()).unfreeze(name);
    } catch (IOException e) {
      throw IoFailures.ofWrite(what, e);
    }
  }

  public void truncate(TableName name, boolean ifExists, Map<String, Literal> settings) {
    if (registry.ranThroughLog(new TruncateTable(name, ifExists, false, Map.of()), settings)) {
      return;
    }
    awaitCatchUp(List.of(name));
    if (registry.isUnserved(Tables.inDefault(name))) {
      throw registry.missing(Tables.inDefault(name)); // its rows would return when it opens
    }
    if (registry.find(name).isEmpty()) {
      registry.drops().truncateAbsent(Tables.inDefault(name), ifExists);
      return;
    }
    write("truncate table", name, table -> table.truncate(settings));
  }

  public Optional<String> optimize(OptimizeTable optimize) {
    String what = "optimize table " + Tables.inDefault(optimize.table()).text();
    resources.refuseIfReadOnly(what);
    awaitCatchUp(List.of(optimize.table()));
    Optional<String> not;
    try {
      not = registry.storage(optimize.table()).optimize(optimize);
    } catch (IOException e) {
      throw IoFailures.ofWrite(what, e);
    }
    if (not.isPresent() && ChangeKeys.OPTIMIZE_THROW_IF_NOOP.in(optimize.settings())) {
      throw EngineException.of(
          ErrorCode.CANNOT_ASSIGN_OPTIMIZE,
          "can't optimize %s: %s",
          Tables.inDefault(optimize.table()).text(),
          not.get());
    }
    return not;
  }

  public void alter(Alter alter, ChangedRows changed) {
    if (!registry.ranThroughLog(alter, Map.of())) {
      awaitCatchUp(DdlStatements.tables(alter));
      for (Alter.Command command : alter.commands()) {
        if (command instanceof Alter.MovePartitionToTable move) {
          registry.ddl().gate().admitParts(Tables.inDefault(move.to()));
        } else if (command instanceof Alter.AttachPartition
            || command instanceof Alter.ReplacePartition) {
          registry.ddl().gate().admitParts(Tables.inDefault(alter.table()));
        }
      }
      write("alter table", alter.table(), table -> waiting.alter(table, alter, changed));
    }
  }

  public void delete(DeleteRows delete, ChangedRows changed) {
    if (!registry.ranThroughLog(delete, Map.of())) {
      awaitCatchUp(List.of(delete.table()));
      write("delete from table", delete.table(), table -> table.deleteRows(delete, changed));
    }
  }

  public void update(UpdateRows update, ChangedRows changed) {
    if (!registry.ranThroughLog(update, Map.of())) {
      awaitCatchUp(List.of(update.table()));
      write("update table", update.table(), table -> table.updateRows(update, changed));
    }
  }

  /** Runs a DELETE, an UPDATE or an ALTER with one of them, and returns how many rows it found. */
  public long counting(Statement change) throws IOException {
    try (ChangedRows changed = new ChangedRows()) {
      if (change instanceof DeleteRows delete) {
        delete(delete, changed);
      } else if (change instanceof UpdateRows update) {
        update(update, changed);
      } else {
        alter((Alter) change, changed);
      }
      return changed.count();
    }
  }

  private void awaitCatchUp(List<TableName> tables) {
    registry.ddl().gate().await(tables.stream().map(Tables::inDefault).toList());
  }

  private interface Write {
    void run(ManagedStorage table) throws IOException;
  }

  /** Runs a statement that changes a table. The table takes the locks that it needs. */
  private void write(String verb, TableName name, Write statement) {
    String what = verb + " " + Tables.inDefault(name).text();
    resources.refuseIfReadOnly(what);
    Cancellation.current().check();
    ManagedStorage table = registry.storage(name);
    waiting.flush(table.name()::equals);
    // What a replica has written to the log cannot be taken back.
    boolean replicated = Replication.of(Tables.holder(table).create());
    try (Cancellation.Binding finishing = replicated ? Cancellation.finishing() : () -> {}) {
      onDisk(
          what,
          () -> registry.running().changing(Tables.holder(table), () -> statement.run(table)));
    }
  }

  private static void onDisk(String what, IoAction action) {
    try {
      action.run();
    } catch (IOException e) {
      throw IoFailures.ofWrite(what, e);
    }
  }
}
