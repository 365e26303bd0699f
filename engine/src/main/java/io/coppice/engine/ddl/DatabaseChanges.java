package io.coppice.engine.ddl;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.catalog.Catalog;
import io.coppice.engine.catalog.CatalogLock;
import io.coppice.engine.catalog.TableEntry;
import io.coppice.engine.view.Tables;
import io.coppice.language.statement.CreateDatabase;
import io.coppice.language.statement.TableName;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Creates, attaches, detaches, drops and renames databases. Thread-safe. */
public record DatabaseChanges(
    CatalogLock lock,
    Catalog catalog,
    OpenTables open,
    Dependents dependents,
    DetachingTables detaching)
    implements Dependents.Change {

  public void create(CreateDatabase create) {
    String engine = create.engine().map(e -> e.name()).orElse("Atomic");
    if (!engine.matches("Atomic|Replicated")) {
      throw EngineException.of(
          ErrorCode.UNKNOWN_DATABASE_ENGINE,
          "database %s: engine %s is not supported, only Atomic and Replicated; use one of these",
          create.database(),
          engine);
    }
    if (engine.equals("Atomic") && !create.settings().isEmpty()) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "database %s: engine Atomic takes no SETTINGS; leave them out",
          create.database());
    }
    if (create.attach()) {
      detaching.await(Tables.in(create.database()));
    }
    lock.change(
        "create database " + create.database(),
        () -> {
          if (catalog.database(create.database()).isPresent()) {
            if (create.ifNotExists()) {
              return;
            }
            throw EngineException.of(
                ErrorCode.DATABASE_ALREADY_EXISTS, "database %s already exists", create.database());
          }
          if (create.attach()) {
            detaching.requireNone(table -> Tables.in(create.database()).test(table.name()));
            catalog.attachDatabase(create);
            open.openTables(catalog.requireDatabase(create.database()));
          } else {
            open.openTables(catalog.createDatabase(create));
          }
        });
  }

  void detach(String name, boolean ifExists) {
    lock.change(
        "detach database " + name,
        () -> {
          if (catalog.database(name).isEmpty() && ifExists) {
            return;
          }
          catalog.requireDatabase(name);
          for (TableEntry entry : catalog.tables(name)) {
            Optional.ofNullable(open.remove(entry.name()))
                .ifPresent(table -> open.detach(table, "was detached with its database"));
          }
          catalog.detachDatabase(name);
        });
  }

  void drop(String name, boolean ifExists, boolean ifEmpty) {
    lock.change(
        "drop database " + name,
        () -> {
          if (catalog.database(name).isEmpty() && ifExists) {
            return;
          }
          boolean replicated = catalog.requireDatabase(name).replicated();
          List<TableEntry> dropped = catalog.tables(name);
          if (ifEmpty && (replicated || !dropped.isEmpty())) {
            throw EngineException.of(
                ErrorCode.DATABASE_NOT_EMPTY,
                "drop database %s: %s; to drop it with its tables, use DROP SCHEMA … CASCADE or"
                    + " DROP DATABASE",
                name,
                replicated
                    ? "its other replicas may have tables"
                    : "it has " + dropped.get(0).name().text());
          }
          catalog.dropDatabase(name);
          for (TableEntry table : dropped) {
            open.forget(table);
          }
        });
  }

  void rename(String from, String to) {
    dependents.rename(
        "rename database " + from,
        () -> {
          if (catalog.requireDatabase(from).replicated()) {
            throw EngineException.of(
                ErrorCode.NOT_IMPLEMENTED,
                "can't rename the Replicated database %s: its name is part of the definitions"
                    + " that its replicas share; create a new database, and copy the tables",
                from);
          }
          if (catalog.database(to).isPresent()) {
            throw EngineException.of(
                ErrorCode.DATABASE_ALREADY_EXISTS, "database %s already exists", to);
          }
          Map<TableName, TableName> names = new LinkedHashMap<>();
          catalog
              .tables(from)
              .forEach(entry -> names.put(entry.name(), TableName.of(to, entry.name().table())));
          return new Dependents.Renaming(names, Optional.of(Map.entry(from, to)));
        },
        true,
        this);
  }

  @Override
  public void store(Dependents.Renaming renaming, Catalog.Followers followers) throws IOException {
    Map.Entry<String, String> names = renaming.database().orElseThrow();
    catalog.renameDatabase(names.getKey(), names.getValue(), followers);
  }

  @Override
  public void adopt(Dependents.Renaming renaming) {
    open.rename(renaming.tables());
    open.adoptEntries();
  }
}
