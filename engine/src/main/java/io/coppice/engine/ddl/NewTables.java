package io.coppice.engine.ddl;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.engine.LoggedStatements;
import io.coppice.engine.Replication;
import io.coppice.engine.catalog.AmbiguousTimes;
import io.coppice.engine.catalog.Catalog;
import io.coppice.engine.catalog.CatalogLock;
import io.coppice.engine.catalog.Layout;
import io.coppice.engine.catalog.TableEntry;
import io.coppice.engine.replicated.AbandonedReplicas;
import io.coppice.engine.runtime.Cleanup;
import io.coppice.engine.view.ManagedStorage;
import io.coppice.engine.view.StorageContext;
import io.coppice.engine.view.Tables;
import io.coppice.engine.view.ViewStorage;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.QueryTables;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.TableName;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Checks the definitions of new tables, and adds them to the catalog at once or after staging.
 * {@link TableCreation} runs the statements. Thread-safe.
 */
public record NewTables(
    TableRegistry registry,
    StorageContext context,
    CatalogLock lock,
    Catalog catalog,
    OpenTables open,
    DefinitionRewrites following,
    AbandonedReplicas abandoned) {

  /** Creates a table; with IF NOT EXISTS it returns the one that exists. */
  public ManagedStorage create(CreateTable create, Map<String, Literal> allowing) {
    TableName name = Tables.inDefault(create.name());
    Optional<List<TableEntry>> entries = registered(create, allowing);
    if (entries.isEmpty()) {
      return registry.storage(name);
    }
    return lock.changed(
        "create table " + name.text(),
        () ->
            wanted(create, name)
                ? made(name, entries.get(), create.attach())
                : registry.storage(name));
  }

  /**
   * The entry of a new table, or those of an inner table and its view, checked and registered in
   * ZooKeeper; empty if the name is taken and IF NOT EXISTS allows that.
   */
  public Optional<List<TableEntry>> registered(CreateTable create, Map<String, Literal> allowing) {
    TableName name = Tables.inDefault(create.name());
    LoggedStatements.requireLogged(registry, name);
    Optional<TableEntry> planned;
    try {
      planned =
          lock.reading(
              () ->
                  wanted(create, name)
                      ? Optional.of(planned(registry.objects().bound(create, name), name, allowing))
                      : Optional.empty());
    } catch (IOException e) {
      throw IoFailures.ofWrite("create table " + name.text(), e);
    }
    if (planned.isEmpty() || create.attach()) {
      return planned.map(List::of);
    }
    if (Replication.of(planned.get().create())) {
      abandoned.remove(); // one may have its path
    }
    return Optional.of(
        Stream.concat(ViewStorage.innerTable(planned.get()).stream(), planned.stream())
            .map(
                entry ->
                    new TableEntry(
                        entry.name(),
                        entry.uuid(),
                        registry.factory(entry.create()).register(entry, context),
                        false))
            .toList());
  }

  /**
   * Adds the tables of a database's recovery in one change of the catalog, with the positions of
   * their producers. They are registered, and their names are free.
   *
   * @return the tables, which are starting
   */
  public List<ManagedStorage> createAll(List<TableEntry> entries) {
    return lock.changed(
        "create " + entries.size() + " tables",
        () -> {
          List<ManagedStorage> made = new ArrayList<>();
          try {
            for (TableEntry entry : entries) {
              catalog.requireNotUnserved(entry.name());
              catalog.prepareTable(entry.uuid(), true); // a crash may have left it
              ManagedStorage table = open.opened(entry);
              made.add(table);
              registry.handOver().recreated(table);
            }
            Set<TableName> names =
                entries.stream().map(TableEntry::name).collect(Collectors.toSet());
            registry
                .dependents()
                .created(
                    names,
                    following.namesTaken(names),
                    followers -> catalog.change(List.of(), entries, followers));
          } catch (Throwable e) {
            made.forEach(table -> open.detach(table, "could not be created"));
            throw e;
          }
          for (ManagedStorage table : made) {
            table.become(catalog.table(table.name()).orElseThrow());
            open.serveStarting(table.name(), table);
          }
          open.adoptEntries();
          return made;
        });
  }

  /**
   * Opens new tables without giving them their names. The next start deletes them.
   *
   * @param made gets the open tables, which the caller {@linkplain #discard discards} in any case
   */
  void stage(List<TableEntry> entries, List<ManagedStorage> made) {
    lock.change(
        "create table " + entries.get(entries.size() - 1).name().text(),
        () -> {
          for (TableEntry entry : entries) {
            catalog.stageTable(entry);
            ManagedStorage table;
            try {
              table = open.opened(entry);
            } catch (IOException | RuntimeException e) {
              catalog.unstageTable(entry);
              catalog.finishDrop(entry);
              throw e;
            }
            open.staged().add(table);
            made.add(table);
            lock.afterwards(table::awaitStart);
          }
        });
  }

  /** Lets a staged view get the new rows of its source. */
  void feed(List<ManagedStorage> made) {
    if (made.stream().anyMatch(ViewStorage.class::isInstance)) {
      lock.change("populate a view", () -> open.populating().addAll(made));
    }
  }

  /**
   * Gives staged tables their names; false if IF NOT EXISTS finds that another has been faster.
   *
   * @param check runs under the lock, and throws to refuse
   */
  boolean commit(CreateTable create, List<ManagedStorage> made, Runnable check) {
    TableName name = Tables.inDefault(create.name());
    return lock.changed(
        "create table " + name.text(),
        () -> {
          if (!wanted(create, name)) {
            return false;
          }
          check.run();
          serveInstead(made, store(name, made));
          made.forEach(ManagedStorage::start);
          return true;
        });
  }

  /** Drops those of some tables that are still staged. */
  void discard(List<ManagedStorage> made) {
    lock.tidy(
        "delete a table that was not created",
        () -> {
          for (ManagedStorage table : made) {
            open.populating().remove(table);
            if (open.staged().remove(table)) {
              catalog.unstageTable(table.entry());
              open.retire(table, table.entry(), "could not be created");
            }
          }
        });
  }

  /** Whether a table is to be made; false if it is there and may be. */
  private boolean wanted(CreateTable create, TableName name) {
    catalog.requireDatabase(name.database().orElseThrow());
    catalog.requireNotUnserved(name);
    Optional<TableEntry> old = catalog.table(name);
    if (old.isEmpty() && create.mustExist()) {
      throw EngineException.of(
          ErrorCode.UNKNOWN_TABLE,
          "table %s does not exist; to create it if it is missing, use CREATE OR REPLACE"
              + " TABLE",
          name.text());
    }
    if (old.isPresent() && create.ifNotExists()) {
      return false;
    }
    if (old.isPresent() && !create.orReplace()) {
      throw EngineException.of(
          ErrorCode.TABLE_ALREADY_EXISTS, "table %s already exists", name.text());
    }
    return true;
  }

  /**
   * The definition that a new table would get. Throws what CREATE would, and changes nothing.
   *
   * @param coming the tables that will be created before it
   */
  public TableEntry plan(
      CreateTable create, Map<String, Literal> allowing, Map<TableName, CreateTable> coming) {
    return planned(registry.objects().boundAmong(create, coming), create.name(), allowing);
  }

  /** The complete definition of a new table, checked. Its lookups are bound. */
  private TableEntry planned(CreateTable create, TableName name, Map<String, Literal> allowing) {
    CreateTable complete = registry.factory(create).define(create, name, allowing, context);
    if (create.attach() && create.uuid().isEmpty()) {
      throw EngineException.of(
          ErrorCode.INCORRECT_QUERY,
          "attach table %s with a definition: it needs the UUID of the data, so add UUID"
              + " '…' after the name. To bring back a detached table, write only ATTACH TABLE %s."
              + " To make a new table, use CREATE TABLE",
          name.text(),
          name.text());
    }
    UUID uuid = create.uuid().or(complete::uuid).map(UUID::fromString).orElseGet(catalog::newUuid);
    TableEntry entry = new TableEntry(name, uuid, complete, false);
    if ((create.columns().isEmpty() || create.view().isPresent())
        && AmbiguousTimes.concerns(complete)) {
      Set<TableName> sources =
          create.source().orElse(null) instanceof CreateTable.Source.Like like
              ? Set.of(like.table())
              : complete.view().map(view -> QueryTables.of(view.body()).all()).orElse(Set.of());
      for (TableEntry one :
          Stream.concat(Stream.of(entry), ViewStorage.innerTable(entry).stream()).toList()) {
        catalog
            .ambiguousTimes()
            .expectCopy(
                one.uuid(),
                complete,
                sources.stream()
                    .flatMap(source -> catalog.table(Tables.inDefault(source)).stream()));
      }
    }
    return entry;
  }

  /** Opens and stores a table, or a view after its inner table, in place of what has the name. */
  private ManagedStorage made(TableName name, List<TableEntry> entries, boolean attach)
      throws IOException {
    List<ManagedStorage> made = new ArrayList<>();
    List<UUID> fresh = new ArrayList<>();
    List<TableEntry> old;
    try {
      for (TableEntry entry : entries) {
        requireFree(name, entry);
        if (catalog.prepareTable(entry.uuid(), attach)) {
          fresh.add(entry.uuid());
        }
        made.add(open.opened(entry));
      }
      old = store(name, made);
    } catch (Throwable e) {
      made.forEach(table -> open.detach(table, "could not be created"));
      for (UUID uuid : fresh) {
        Cleanup.run(
            "delete the directory of a table that was not created",
            () -> context.resources().disk().deleteRecursively(Layout.store(uuid)));
      }
      throw e;
    }
    serveInstead(made, old);
    return open.get(name);
  }

  /** Refuses an inner table whose name is taken. */
  private void requireFree(TableName view, TableEntry entry) {
    if (!entry.name().equals(view) && catalog.table(entry.name()).isPresent()) {
      throw EngineException.of(
          ErrorCode.TABLE_ALREADY_EXISTS, "table %s already exists", entry.name().text());
    }
  }

  /** Stores open tables in place of what has the name of the last, and returns that. */
  private List<TableEntry> store(TableName name, List<ManagedStorage> made) throws IOException {
    List<TableEntry> entries = made.stream().map(ManagedStorage::entry).toList();
    entries.forEach(entry -> requireFree(name, entry));
    List<TableEntry> old = catalog.table(name).map(open::withInner).orElse(List.of());
    registry
        .dependents()
        .created(
            Set.of(name),
            following.created(entries.get(entries.size() - 1)),
            followers -> catalog.change(old, entries, followers));
    return old;
  }

  private void serveInstead(List<ManagedStorage> made, List<TableEntry> old) throws IOException {
    open.staged().removeAll(made);
    open.populating().removeAll(made);
    List<ManagedStorage> replaced = new ArrayList<>();
    for (TableEntry entry : old) {
      replaced.add(open.remove(entry.name()));
    }
    for (ManagedStorage table : made) {
      table.become(catalog.table(table.name()).orElseThrow());
      open.serve(table.name(), table);
    }
    open.adoptEntries();
    if (!old.isEmpty()) {
      registry.publish(); // a reader that finds the old table closed then finds the new one
    }
    for (int i = 0; i < old.size(); i++) {
      open.retire(replaced.get(i), old.get(i), "was replaced");
    }
  }
}
