package io.coppice.engine.ddl;

import io.coppice.base.error.IoFailures;
import io.coppice.engine.resources.DiskSpace;
import io.coppice.engine.resources.EngineResources;
import io.coppice.engine.view.Tables;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.CreateDatabase;
import io.coppice.language.statement.TableName;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/** Runs CREATE, DETACH, DROP and RENAME of databases. Thread-safe. */
public record DatabaseStatements(
    EngineResources resources, TableRegistry registry, WaitingRows waiting) {
  public void create(CreateDatabase create) {
    resources.refuseIfReadOnly("create database " + create.database());
    registry.ddl().databases().create(create);
  }

  public void detach(String name, boolean ifExists) {
    resources.refuseIfReadOnly("detach database " + name);
    if (registry.ddl().databases().find(name).isPresent()) {
      waiting.flush(Tables.in(name)); // a stopped replica takes no rows
    }
    registry
        .ddl()
        .databases()
        .detach(
            name,
            () ->
                waiting.detach(
                    Tables.in(name),
                    () ->
                        registry.alreadyOpen().stream()
                            .filter(table -> Tables.in(name).test(table.name())),
                    () -> registry.databases().detach(name, ifExists)));
  }

  public void drop(String name, boolean ifExists, Map<String, Literal> settings) {
    resources.refuseIfReadOnly("drop database " + name);
    Predicate<TableName> tables = Tables.in(name);
    if (registry.ddl().databases().find(name).isPresent()) {
      // A stopped replica takes no rows, and has no cluster.
      waiting.change(tables, () -> waiting.send(table -> tables.test(table.name())));
    }
    new UnsentRows(resources, registry).requireNone(registry.leaving().namesIn(name), settings);
    try (DiskSpace.Loan room = resources.space().lendIfFull()) {
      registry
          .ddl()
          .databases()
          .drop(
              name,
              LeavingReplicas.allowsLoss(settings),
              () -> {
                List<TableName> names = registry.leaving().namesIn(name);
                Runnable drop = () -> registry.databases().drop(name, ifExists, false);
                try (LeavingReplicas.Guard guard = registry.leaving().guard(names, settings)) {
                  waiting.drop(tables, () -> registry.handOver().free(names, true, drop));
                }
              });
    }
  }

  public void dropEmpty(String name, boolean ifExists) {
    resources.refuseIfReadOnly("drop database " + name);
    registry.databases().drop(name, ifExists, true);
  }

  public void rename(String from, String to) {
    resources.refuseIfReadOnly("rename database " + from);
    registry.storages().stream()
        .map(table -> table.name())
        .filter(Tables.in(from))
        .forEach(name -> registry.ddl().gate().admitMove(name, TableName.of(to, name.table())));
    waiting.rename(
        Tables.in(from).or(Tables.in(to)),
        () -> {
          try {
            registry
                .handOver()
                .renameDatabase(from, to, () -> registry.databases().rename(from, to));
          } catch (IOException e) {
            throw IoFailures.ofWrite("rename database " + from, e);
          }
        });
  }
}
