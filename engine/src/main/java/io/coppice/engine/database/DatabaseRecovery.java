package io.coppice.engine.database;

import io.coppice.base.disk.Disk;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.distributed.ddl.StoredDefinition;
import io.coppice.engine.Engine;
import io.coppice.engine.Replication;
import io.coppice.engine.Table;
import io.coppice.engine.catalog.Catalog;
import io.coppice.engine.catalog.FormerNames;
import io.coppice.engine.catalog.TableEntry;
import io.coppice.engine.ddl.DefinitionRewrites;
import io.coppice.engine.ddl.TableRegistry;
import io.coppice.engine.ddl.WaitingRows;
import io.coppice.engine.mergetree.MergeTreeFactory;
import io.coppice.engine.view.ManagedStorage;
import io.coppice.engine.view.MemoryStorage;
import io.coppice.engine.view.StorageContext;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.CreateDatabase;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.TableName;
import io.coppice.parts.table.MergingKind;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Makes the tables of a Replicated database equal to its definitions in ZooKeeper. Tables are
 * matched by UUID. Each step is one change of the catalog, so after a crash it starts over and
 * finds less to do. Used by one thread at a time.
 */
public record DatabaseRecovery(Engine engine, TableRegistry registry, String database) {
  private static final String BROKEN = "_broken_tables";
  private static final String BROKEN_REPLICATED = "_broken_replicated_tables";
  private static final int TABLES_AT_A_TIME = 100;
  private static final System.Logger LOG = System.getLogger(DatabaseRecovery.class.getName());

  /**
   * A table as it is to be.
   *
   * @param outdated whether a later entry drops or changes it, so that it may stay missing
   */
  private record Wanted(TableEntry entry, FormerNames names, boolean outdated) {}

  /** Whether a database is one to which a recovery moves tables. */
  public static boolean holdsSetAsideTables(String database) {
    return database.endsWith(BROKEN) || database.endsWith(BROKEN_REPLICATED);
  }

  private StorageContext context() {
    return registry.context();
  }

  private Catalog catalog() {
    return context().catalog().get();
  }

  private List<TableEntry> tables(String of) {
    return context().catalog().changed("list the tables of " + of, () -> catalog().tables(of));
  }

  /**
   * @param entry goes into the names of the tables that are set aside
   * @param brokenRatio the share of the tables that may be dropped or set aside
   */
  void run(
      Map<String, StoredDefinition> definitions,
      Predicate<StoredDefinition> outdated,
      Set<UUID> stale,
      long entry,
      double brokenRatio) {
    Map<UUID, Wanted> wanted = wanted(definitions, outdated);
    Set<String> names = definitions.keySet();
    for (TableEntry table : tables(database)) {
      if (table.detached()
          && (wanted.containsKey(table.uuid()) || names.contains(table.name().table()))) {
        engine.attachStorage(table.name(), true);
      }
    }
    List<TableEntry> all = tables(database).stream().filter(table -> !table.detached()).toList();
    List<TableEntry> strays =
        all.stream()
            .filter(table -> stale.contains(table.uuid()) || !fits(table, wanted.get(table.uuid())))
            .toList();
    if (strays.size() > all.size() * brokenRatio) {
      throw EngineException.of(
          ErrorCode.DATABASE_REPLICATION_FAILED,
          "%d of the %d tables of database %s differ from the definitions in ZooKeeper,"
              + " more than max_broken_tables_ratio allows; the first is %s. Check the database's"
              + " ZooKeeper path and replica name. If they are right, raise"
              + " max_broken_tables_ratio, so that the recovery moves or drops those tables",
          strays.size(),
          all.size(),
          database,
          strays.get(0).name().text());
    }
    strays.stream().filter(table -> table.create().view().isPresent()).forEach(this::dropView);
    strays.stream()
        .filter(table -> table.create().view().isEmpty())
        .forEach(table -> remove(table, entry));
    rename(wanted);
    reclaim(wanted);
    Set<UUID> there = tables(database).stream().map(TableEntry::uuid).collect(Collectors.toSet());
    // Views come first, so that no insert into a new table misses them.
    List<Wanted> missing =
        wanted.values().stream()
            .filter(one -> !there.contains(one.entry().uuid()))
            .sorted(Comparator.comparing(one -> one.entry().create().view().isEmpty()))
            .toList();
    rewriteViews(wanted);
    create(missing);
    rewriteViews(wanted);
    for (TableEntry table : tables(database)) {
      if (there.contains(table.uuid()) && wanted.containsKey(table.uuid())) {
        adoptSettings(table, wanted.get(table.uuid()).entry().create());
      }
    }
  }

  private Map<UUID, Wanted> wanted(
      Map<String, StoredDefinition> definitions, Predicate<StoredDefinition> outdated) {
    Map<UUID, Wanted> wanted = new LinkedHashMap<>();
    definitions.forEach(
        (table, definition) -> {
          TableEntry parsed = LocalDatabase.entry(TableName.of(database, table), definition);
          FormerNames names =
              definition.formerNames().isEmpty()
                  ? FormerNames.NONE
                  : FormerNames.parse(
                      definition.formerNames(), "the znode of " + parsed.name().text());
          CreateTable bound = registry.objects().bound(parsed.create(), parsed.name());
          wanted.put(
              parsed.uuid(),
              new Wanted(
                  new TableEntry(parsed.name(), parsed.uuid(), bound, false),
                  names,
                  outdated.test(definition)));
        });
    return wanted;
  }

  /** The tables that {@link #run} would create anew. */
  Stream<TableName> replaced(Map<String, StoredDefinition> definitions, Set<UUID> stale) {
    Map<UUID, Wanted> wanted = wanted(definitions, any -> false);
    return tables(database).stream()
        .filter(table -> wanted.containsKey(table.uuid()))
        .filter(table -> stale.contains(table.uuid()) || !fits(table, wanted.get(table.uuid())))
        .map(TableEntry::name);
  }

  /** Whether a table can become the wanted one and keep its rows. */
  private static boolean fits(TableEntry table, Wanted wanted) {
    if (wanted == null) {
      return false;
    }
    CreateTable own = table.create();
    CreateTable other = wanted.entry().create();
    // A replicated table follows its own log.
    return own.view().isPresent() || Replication.of(own)
        ? own.engineName().equals(other.engineName())
        : structure(own).equals(structure(other));
  }

  /** A definition without what an ALTER changes in place. */
  private static String structure(CreateTable create) {
    CreateTable bare =
        create.dictionary().isPresent() ? create : create.withComment(Optional.empty());
    return (hasParts(create) ? bare.with(Map.<String, Literal>of()) : bare)
        .named(false, TableName.of("_"), Optional.empty())
        .text();
  }

  private static boolean hasParts(CreateTable create) {
    return MergingKind.ofEngine(create.engineName()).isPresent();
  }

  /** Drops a view. Its inner table is kept or set aside as any other table is. */
  private void dropView(TableEntry view) {
    context()
        .catalog()
        .change(
            "drop view " + view.name().text(),
            () -> {
              catalog().dropTable(view);
              registry.openTables().forget(view);
            });
  }

  /** Drops a table without rows, and moves any other to another database. */
  private void remove(TableEntry table, long entry) {
    Cancellation.current().check();
    ManagedStorage storage = registry.storage(table.name());
    new WaitingRows(context().resources(), registry).flush(table.name()::equals);
    try {
      if (!registry.running().without(storage, () -> dropIfEmpty(storage))) {
        TableName aside = setAside(table, entry);
        LOG.log(
            System.Logger.Level.WARNING,
            "table {0} does not fit the definitions of its database and has rows; it is now {1}",
            table.name().text(),
            aside.text());
      }
    } catch (IOException e) {
      throw IoFailures.ofWrite("drop table " + table.name().text(), e);
    }
  }

  private boolean dropIfEmpty(ManagedStorage storage) throws IOException {
    Optional<Disk> directory = storage.table().map(Table::directory);
    boolean empty =
        (storage.create().dictionary().isPresent() || storage.rowCount() == 0)
            && (directory.isEmpty()
                || !directory.get().exists("detached")
                || directory.get().list("detached").isEmpty());
    if (empty) {
      engine.dropTable(storage.name(), false);
    }
    return empty;
  }

  private TableName setAside(TableEntry table, long entry) {
    String to = database + (Replication.of(table.create()) ? BROKEN_REPLICATED : BROKEN);
    engine.createDatabase(
        new CreateDatabase(false, true, to, Optional.empty(), Optional.empty(), Optional.empty()));
    Set<String> taken =
        tables(to).stream().map(one -> one.name().table()).collect(Collectors.toSet());
    String name = table.name().table() + "_" + entry;
    for (int number = 2; taken.contains(name); number++) {
      name = table.name().table() + "_" + entry + "_" + number;
    }
    CreateTable portable =
        context().resources().requireReplication("recover a database").withoutDatabaseMacros(table);
    if (!portable.equals(table.create())) {
      context()
          .catalog()
          .change(
              "alter table " + table.name().text(),
              () -> {
                TableEntry now = catalog().table(table.name()).orElseThrow();
                catalog()
                    .alterTable(now, now.create().with(portable.engine().orElseThrow()), Map.of());
                registry.openTables().adoptEntries();
              });
    }
    move(table.name(), TableName.of(to, name));
    return TableName.of(to, name);
  }

  private void move(TableName from, TableName to) {
    WaitingRows waiting = new WaitingRows(context().resources(), registry);
    Predicate<TableName> names = List.of(from, to)::contains;
    waiting.change(
        names,
        () -> {
          waiting.sendTo(names);
          registry.renames().moveAll(List.of(new Catalog.Move(from, to)));
        });
  }

  /** Gives all tables their names at once, so that exchanged ones need no third name. */
  private void rename(Map<UUID, Wanted> wanted) {
    List<Catalog.Move> moves =
        tables(database).stream()
            .filter(table -> wanted.containsKey(table.uuid()))
            .map(table -> new Catalog.Move(table.name(), wanted.get(table.uuid()).entry().name()))
            .filter(move -> !move.from().equals(move.to()))
            .toList();
    new WaitingRows(context().resources(), registry)
        .change(
            name -> moves.stream().anyMatch(move -> move.from().equals(name)),
            () -> registry.renames().moveAll(moves));
  }

  /**
   * Frees the UUIDs of wanted tables that were set aside. A replicated one comes back, because its
   * path may hold its UUID; any other gets a new one.
   */
  private void reclaim(Map<UUID, Wanted> wanted) {
    for (TableEntry table : tables(database + BROKEN_REPLICATED)) {
      if (wanted.containsKey(table.uuid())) {
        move(table.name(), wanted.get(table.uuid()).entry().name());
      }
    }
    for (TableEntry table : tables(database + BROKEN)) {
      if (wanted.containsKey(table.uuid())) {
        boolean inMemory =
            registry.find(table.name()).filter(MemoryStorage.class::isInstance).isPresent();
        if (!inMemory) {
          engine.detachTable(table.name(), true, false);
          registry.drops().awaitDetached(table.name());
        }
        context()
            .catalog()
            .change(
                "give " + table.name().text() + " another UUID",
                () -> {
                  catalog().reidentify(table);
                  registry.openTables().adoptEntries();
                });
        if (!table.detached()) {
          engine.attachStorage(table.name(), true);
        }
      }
    }
  }

  /**
   * A table may need a dictionary or another table, so those that are refused get another round.
   */
  private void create(List<Wanted> tables) {
    List<ManagedStorage> made = new ArrayList<>();
    Map<Wanted, EngineException> refused = new LinkedHashMap<>();
    for (int from = 0; from < tables.size(); from += TABLES_AT_A_TIME) {
      List<TableEntry> entries = new ArrayList<>();
      for (Wanted table : tables.subList(from, Math.min(tables.size(), from + TABLES_AT_A_TIME))) {
        Cancellation.current().check();
        try {
          entries.add(registered(table.entry()));
        } catch (EngineException e) {
          EngineException error = e.within("can't create table " + table.entry().name().text());
          if (e.code().kind() != ErrorCode.Kind.USAGE) {
            throw error;
          }
          refused.put(table, error);
        }
      }
      if (!entries.isEmpty()) {
        made.addAll(registry.newTables().createAll(entries));
      }
    }
    made.forEach(ManagedStorage::awaitStart);
    if (!refused.isEmpty() && refused.size() < tables.size()) {
      create(List.copyOf(refused.keySet()));
      return;
    }
    refused.forEach(
        (table, error) -> {
          if (!table.outdated()) {
            throw error;
          }
          LOG.log(
              System.Logger.Level.WARNING,
              "{0}; a later entry changes or drops it",
              error.getMessage());
        });
  }

  /**
   * The table, checked and with its znodes. The inner table of a view has a definition of its own.
   */
  private TableEntry registered(TableEntry table) {
    if (table.create().view().isPresent()) {
      return table;
    }
    return LocalDatabase.asItIsNow(
        context().resources(),
        table,
        create ->
            registry
                .newTables()
                .registered(create, MergeTreeFactory.ALLOWING_STORED)
                .orElseThrow()
                .get(0));
  }

  /**
   * Views and the other definitions that follow tables change in place, so that no insert misses
   * them.
   */
  private void rewriteViews(Map<UUID, Wanted> wanted) {
    context()
        .catalog()
        .change(
            "rewrite the views of database " + database,
            () -> {
              for (TableEntry view : catalog().tables(database)) {
                Wanted one = wanted.get(view.uuid());
                if (one != null
                    && DefinitionRewrites.follows(view)
                    && (!Catalog.text(view).equals(Catalog.text(one.entry()))
                        || !registry.following().of(view).equals(one.names()))) {
                  catalog().alterTable(view, one.entry().create(), one.names().file());
                  registry.following().remember(view, one.names());
                  registry.openTables().adoptEntries();
                }
              }
            });
  }

  /** Makes the settings and the comment of a table those of a definition. */
  private void adoptSettings(TableEntry table, CreateTable wanted) {
    CreateTable own = table.create();
    List<Alter.Command> commands = new ArrayList<>();
    Map<String, Literal> changed = new LinkedHashMap<>(wanted.settings());
    changed.entrySet().removeIf(one -> one.getValue().equals(own.settings().get(one.getKey())));
    List<String> removed =
        own.settings().keySet().stream()
            .filter(name -> !wanted.settings().containsKey(name))
            .toList();
    if (hasParts(own) && !changed.isEmpty()) {
      commands.add(new Alter.ModifySetting(changed));
    }
    if (hasParts(own) && !removed.isEmpty()) {
      commands.add(new Alter.ResetSetting(removed));
    }
    if (!own.comment().equals(wanted.comment())) {
      commands.add(new Alter.ModifyComment(wanted.comment().orElse("")));
    }
    for (Alter.Command command : commands) {
      try {
        engine.alterTable(new Alter(table.name(), List.of(command), Map.of()));
      } catch (EngineException e) {
        if (e.code().kind() != ErrorCode.Kind.USAGE) {
          throw e;
        }
        LOG.log(
            System.Logger.Level.WARNING,
            "table {0} stays without {1}: {2}",
            table.name().text(),
            command.text(),
            e.getMessage());
      }
    }
  }
}
