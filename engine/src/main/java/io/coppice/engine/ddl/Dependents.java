package io.coppice.engine.ddl;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.engine.MutationInfo;
import io.coppice.engine.Replication;
import io.coppice.engine.SmallEngines;
import io.coppice.engine.Storage;
import io.coppice.engine.Table;
import io.coppice.engine.ViewTable;
import io.coppice.engine.access.AccessControl;
import io.coppice.engine.access.ColumnRestrictions;
import io.coppice.engine.access.MovedRestrictions;
import io.coppice.engine.access.Restrictions;
import io.coppice.engine.alter.ViewRules;
import io.coppice.engine.catalog.Catalog;
import io.coppice.engine.catalog.CatalogLock;
import io.coppice.engine.catalog.TableEntry;
import io.coppice.engine.table.ColumnRenames;
import io.coppice.engine.view.TableVersion;
import io.coppice.engine.view.ViewStorage;
import io.coppice.language.parse.Parser;
import io.coppice.language.parse.TableReferences;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.Statement;
import io.coppice.language.statement.TableName;
import io.coppice.language.text.Identifiers;
import io.coppice.parts.table.ColumnDefinition;
import java.io.IOException;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Everything that knows a database, a table or a column by its name. Each rename and each drop asks
 * this class, which makes a dependent follow or refuses the statement.
 *
 * <table>
 *   <caption>The dependents</caption>
 *   <tr><th>dependent<th>after a rename
 *   <tr><td>views, dictionaries, Buffer tables<td>follow, by {@link DefinitionRewrites}
 *   <tr><td>SQL functions<td>follow, by {@link FunctionRewrites}
 *   <tr><td>row policies, revokes, column grants<td>follow, by {@link Restrictions}
 *   <tr><td>lookups in a table's definition or mutation<td>follow only their own database
 *   <tr><td>queries that read a column<td>refuse, by {@code ViewDefinitions.checkAlter}
 * </table>
 *
 * <p>A table's own indexes, defaults and TTLs change with its definition, in {@code Alteration}.
 * The followers are stored in the same step of the catalog as the rename. Only users in ZooKeeper
 * cannot be: they are restricted first, so that a crash leaves too many restrictions, never too
 * few. Thread-safe.
 */
public record Dependents(
    TableRegistry registry,
    CatalogLock lock,
    DefinitionRewrites definitions,
    AccessControl access) {
  /** Stores a change of the catalog together with its followers. */
  interface Commit<T> {
    T run(Catalog.Followers followers) throws IOException;
  }

  private Catalog catalog() {
    return lock.get();
  }

  private <T> T reading(String what, CatalogLock.Step<T> step) {
    try {
      return lock.reading(step);
    } catch (IOException e) {
      throw IoFailures.ofWrite(what, e);
    }
  }

  private FunctionRewrites functions() {
    return registry.objects().rewrites();
  }

  private <T> T commit(
      List<DefinitionRewrites.Change> changes,
      List<FunctionRewrites.Change> ofFunctions,
      AccessControl.Followed restrictions,
      Commit<T> commit)
      throws IOException {
    Map<String, String> files = FunctionRewrites.files(ofFunctions);
    files.putAll(restrictions.files());
    T result = commit.run(new Catalog.Followers(DefinitionRewrites.rewrites(changes), files));
    if (!restrictions.files().isEmpty()) {
      registry.snapshots().moveRestrictions();
    }
    restrictions.stored().run();
    functions().stored(ofFunctions);
    definitions.stored(changes);
    return result;
  }

  /** Stores new or undropped tables with all that returns to their names. Under the lock. */
  void created(Set<TableName> names, List<DefinitionRewrites.Change> changes, Store store)
      throws IOException {
    commit(
        changes,
        functions().follow(Map.of(), names::contains),
        AccessControl.Followed.NONE,
        followers -> {
          store.run(followers);
          return names;
        });
  }

  /** A {@link Commit} without a result. */
  interface Store {
    void run(Catalog.Followers followers) throws IOException;
  }

  /** Whether a definition will return to a name as soon as a table has that again. */
  public boolean returnsTo(TableEntry follower, TableName name) {
    return reading("read former names", () -> definitions.of(follower).includes(name::equals));
  }

  /** All views, also those that are detached or could not be opened. */
  public List<TableEntry> views() {
    return reading("list the views", definitions::entries).stream()
        .filter(entry -> entry.create().view().isPresent())
        .toList();
  }

  /**
   * The view that owns an inner table. The table stays open while the view is detached or
   * unavailable.
   */
  public Optional<TableName> viewOf(TableName inner) {
    return registry.routes().viewsInto(inner).stream()
        .map(TableVersion::storage)
        .filter(
            table ->
                table instanceof ViewTable view
                    && view.create()
                        .view()
                        .filter(CreateTable.Source.View::hasInnerTable)
                        .isPresent())
        .map(Storage::name)
        .findFirst()
        .or(
            () ->
                views().stream()
                    .filter(view -> ViewStorage.innerName(view.name(), view.uuid()).equals(inner))
                    .map(TableEntry::name)
                    .findFirst());
  }

  // Tables and databases

  /** Tables that get other names at once, alone or with their database. */
  record Renaming(Map<TableName, TableName> tables, Optional<Map.Entry<String, String>> database) {
    static Renaming of(List<Catalog.Move> moves) {
      Map<TableName, TableName> names = new LinkedHashMap<>();
      moves.forEach(move -> names.put(move.from(), move.to()));
      return new Renaming(names, Optional.empty());
    }

    /** The names that no table has afterwards. */
    Set<TableName> freed() {
      Set<TableName> freed = new LinkedHashSet<>(tables.keySet());
      freed.removeAll(new HashSet<>(tables.values()));
      return freed;
    }
  }

  /**
   * Runs a rename with all that follows it.
   *
   * @param plan says under the lock what is renamed, or throws why nothing can be
   * @param refusing false for a recovery, which must reach its names whatever depends on them
   * @param change changes the catalog and the open tables, under the lock
   */
  void rename(String what, CatalogLock.Step<Renaming> plan, boolean refusing, Change change) {
    Renaming planned = reading(what, plan);
    if (refusing) {
      requireNoMutations(planned.freed());
    }
    if (access.replicated()) {
      if (refusing && !reading(what, definitions::filtering).isEmpty()) {
        reading(what, () -> rewrites(planned, refusing)); // a refusal must copy no restrictions
      }
      access.change(reading(what, () -> restrictions(planned, refusing)));
    }
    lock.change(
        what,
        () -> {
          Renaming renaming = plan.run();
          if (access.replicated() && !renaming.equals(planned)) {
            throw EngineException.of(
                ErrorCode.ABORTED, "can't %s: the tables were changed meanwhile; try again", what);
          }
          if (renaming.tables().isEmpty() && renaming.database().isEmpty()) {
            return;
          }
          commit(
              rewrites(renaming, refusing),
              functions().follow(renaming.tables(), renaming.tables()::containsValue),
              access.follow(restrictions(renaming, refusing)),
              followers -> {
                change.store(renaming, followers);
                return renaming;
              });
          change.adopt(renaming);
        });
  }

  private List<DefinitionRewrites.Change> rewrites(Renaming renaming, boolean refusing)
      throws IOException {
    Optional<Map.Entry<String, String>> database = renaming.database();
    List<DefinitionRewrites.Change> changes =
        database.isPresent()
            ? definitions.databaseRenamed(
                database.get().getKey(), database.get().getValue(), renaming.tables())
            : definitions.moved(renaming.tables());
    if (refusing) {
      definitions.requireSameFilters(renaming.tables(), changes);
    }
    return changes;
  }

  /** The two steps of a rename that its followers surround. */
  interface Change {
    void store(Renaming renaming, Catalog.Followers followers) throws IOException;

    void adopt(Renaming renaming);
  }

  /** The restrictions that follow a rename. It first refuses what could not follow. */
  private Restrictions restrictions(Renaming renaming, boolean refusing) {
    if (refusing) {
      // A replicated table shares its defaults with replicas whose databases keep their names.
      requireNoLookups(
          renaming.freed(),
          user ->
              renaming.database().isPresent()
                  && renaming.tables().containsKey(user.name())
                  && !Replication.of(user.create()));
    }
    return new MovedRestrictions(
        renaming.tables(),
        renaming.database(),
        refusing ? renaming.freed() : Set.of(),
        this::columns);
  }

  private Optional<Set<String>> columns(TableName table) {
    return registry
        .findAnywhere(table)
        .map(one -> one.columns().stream().map(ColumnDefinition::name).collect(Collectors.toSet()));
  }

  /** Restricts the tables that a RESTORE creates as those that they are copies of. */
  public void restoredAs(Map<TableName, TableName> names) {
    access.change(copiedTo(names));
  }

  /** The restrictions that copies of tables need under their new names. */
  public Restrictions copiedTo(Map<TableName, TableName> names) {
    return new MovedRestrictions(names, Optional.empty(), Set.of(), this::columns);
  }

  /** Refuses to drop dictionaries and Join tables that the tables which stay look up. */
  public void requireDroppable(Collection<TableName> names, Collection<TableName> going) {
    requireNoMutations(names, going::contains);
    reading(
        "drop tables",
        () -> {
          requireNoLookups(names, user -> going.contains(user.name()));
          return names;
        });
  }

  /** The dictionaries and Join tables among some names. */
  private Set<TableName> lookedUp(Collection<TableName> names) {
    return names.stream()
        .filter(
            name ->
                registry
                    .findAnywhere(name)
                    .map(Storage::create)
                    .filter(one -> one.dictionary().isPresent() || SmallEngines.isAnyJoin(one))
                    .isPresent())
        .collect(Collectors.toSet());
  }

  private void requireNoLookups(Collection<TableName> names, Predicate<TableEntry> exempt) {
    Set<TableName> needed = lookedUp(names);
    for (TableEntry user : needed.isEmpty() ? List.<TableEntry>of() : definitions.entries()) {
      if (user.create().source().isEmpty()
          && TableReferences.mayLookUp(user.create().text())
          && !exempt.test(user)) {
        requireUnused(needed, user.create(), user.name(), "table " + user.name().text());
      }
    }
  }

  private void requireNoMutations(Collection<TableName> names) {
    requireNoMutations(names, any -> false);
  }

  private void requireNoMutations(Collection<TableName> names, Predicate<TableName> exempt) {
    Set<TableName> needed = lookedUp(names);
    for (Storage user : needed.isEmpty() ? List.<Storage>of() : registry.storages()) {
      for (MutationInfo mutation :
          user.table()
              .filter(any -> !exempt.test(user.name()))
              .map(Table::mutations)
              .orElse(List.of())) {
        String commands = String.join(", ", mutation.commands());
        if (!mutation.toDo().isEmpty() && TableReferences.mayLookUp(commands)) {
          requireUnused(
              needed,
              new Alter(user.name(), Parser.alterCommands(commands), Map.of()),
              user.name(),
              "the unfinished mutation " + mutation.id() + " of table " + user.name().text());
        }
      }
    }
  }

  private static void requireUnused(
      Set<TableName> needed, Statement text, TableName owner, String user) {
    for (TableName name : TableReferences.in(text, owner.database().orElseThrow())) {
      if (needed.contains(name)) {
        throw EngineException.of(
            ErrorCode.HAVE_DEPENDENT_OBJECTS,
            "can't drop or rename %s: %s uses it; first drop or change %s",
            name.text(),
            user,
            user);
      }
    }
  }

  // Columns

  /** Refuses the commands of an ALTER that a dependent could not follow. No lock is held. */
  void checkAlter(Storage table, List<Alter.Command> commands) {
    registry.views().checkAlter(table, commands);
    if (SmallEngines.isAnyJoin(table.create())) {
      ViewRules.freed(commands)
          .forEach((column, command) -> requireNotLookedUp(table, column, command));
    }
    if (commands.stream().anyMatch(command -> ViewRules.removed(command).isPresent())) {
      access.check(
          reading("alter table", () -> restrictions(table.name(), table.columns(), commands)));
    }
  }

  /** {@code joinGet} names its column by a string, so any such string in a user's text counts. */
  private void requireNotLookedUp(Storage table, String column, Alter.Command command) {
    for (Storage user : registry.storages()) {
      String text = user.create().text();
      if (TableReferences.mayLookUp(text)
          && text.contains(Identifiers.quoteString(column))
          && TableReferences.in(user.create(), user.name().database().orElseThrow())
              .contains(table.name())) {
        throw EngineException.of(
            ErrorCode.ALTER_OF_COLUMN_IS_FORBIDDEN,
            "table %s: %s: %s reads the column with joinGet; change or drop that table or"
                + " view first",
            table.name().text(),
            command.text(),
            user.name().text());
      }
    }
  }

  /**
   * The renames of an ALTER that is about to be stored. The catalog's lock is not held, because
   * users in ZooKeeper are restricted here.
   */
  ColumnRenames renames(Storage table, List<Alter.Command> commands) {
    ColumnRenames renames = registry.views().renames(table, commands);
    if (!renames.columns().isEmpty() && access.replicated()) {
      access.change(
          reading(
              "alter table", () -> restrictions(table.name(), table.columns(), renames.columns())));
    }
    return renames;
  }

  /** Stores an ALTER with all that follows its renamed columns. Under the lock. */
  TableEntry alter(
      TableEntry entry, CreateTable create, Map<String, String> files, ColumnRenames renames)
      throws IOException {
    if (renames.columns().isEmpty()) {
      return catalog().alterTable(entry, create, files);
    }
    return commit(
        definitions.columnsRenamed(entry.name(), renames.columns(), renames.results()),
        List.of(),
        access.follow(
            restrictions(
                entry.name(),
                registry.findAnywhere(entry.name()).map(Storage::columns).orElse(List.of()),
                renames.columns())),
        followers -> catalog().alterTable(entry, create, files, followers));
  }

  /** The views that insert into a table rename their columns with it. */
  private Restrictions restrictions(
      TableName table, List<ColumnDefinition> columns, List<? extends Alter.Command> commands) {
    return new ColumnRestrictions(
        Stream.concat(Stream.of(table), definitions.viewsInto(table).stream().map(TableEntry::name))
            .toList(),
        columns.stream().map(ColumnDefinition::name).collect(Collectors.toSet()),
        List.copyOf(commands));
  }
}
