package io.coppice.engine.snapshot;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.catalog.Catalog;
import io.coppice.engine.catalog.DatabaseEntry;
import io.coppice.engine.catalog.NameIndex;
import io.coppice.engine.catalog.TableEntry;
import io.coppice.engine.catalog.Unserved;
import io.coppice.engine.view.DeferredTable;
import io.coppice.engine.view.ManagedStorage;
import io.coppice.engine.view.MergeStorage;
import io.coppice.engine.view.Routes;
import io.coppice.engine.view.TableVersion;
import io.coppice.language.parse.Parser;
import io.coppice.language.statement.TableName;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The databases and tables of one moment. Names have their databases. Immutable.
 *
 * <p>The routes also have the {@linkplain DeferredTable deferred tables}. A method about one name
 * opens that table, and a method about all tables opens them all.
 *
 * @param databases in the order of their names
 * @param replicated the names of the Replicated databases
 * @param opened the open tables that are not deferred, by database and name
 * @param knownUnserved without the deferred tables that are broken
 * @param waiting the tables that wait for their object stores
 * @param restrictionMoves how often policies or grants had followed a rename by then
 */
public record CatalogVersion(
    List<DatabaseEntry> databases,
    List<String> replicated,
    Map<TableName, ManagedStorage> opened,
    List<Unserved> knownUnserved,
    Map<TableName, Unserved> knownUnservedTables,
    Set<TableName> waiting,
    Routes routes,
    long restrictionMoves) {
  public boolean has(String database) {
    return databases.stream().anyMatch(entry -> entry.name().equals(database));
  }

  /** The open table of a name. */
  public Optional<ManagedStorage> storage(TableName name) {
    return find(name).map(TableVersion::storage);
  }

  /** The table of a name, unless it is deferred and still closed. */
  public Optional<ManagedStorage> ifOpen(TableName name) {
    return Optional.ofNullable(opened.get(name))
        .or(() -> routes.deferred(name).flatMap(DeferredTable::ifOpen));
  }

  /** All tables that can be opened, by database and name. */
  public Map<TableName, ManagedStorage> tables() {
    if (routes.deferred().isEmpty()) {
      return opened;
    }
    Map<TableName, ManagedStorage> all = new TreeMap<>(NameIndex.ORDER);
    all.putAll(opened);
    for (DeferredTable table : routes.deferred()) {
      table.open().ifPresent(version -> all.put(table.name(), version.storage()));
    }
    return Collections.unmodifiableMap(all);
  }

  /** The definitions of the tables and views. No table is opened for them. */
  public List<TableEntry> entries() {
    return Stream.concat(
            opened.keySet().stream().flatMap(name -> find(name).stream()).map(TableVersion::entry),
            routes.deferred().stream().map(DeferredTable::entry))
        .toList();
  }

  /** The databases and tables that are not available. */
  public List<Unserved> unserved() {
    return Stream.concat(
            knownUnserved.stream(), routes.deferred().stream().flatMap(one -> broken(one).stream()))
        .toList();
  }

  public Map<TableName, Unserved> unservedTables() {
    Map<TableName, Unserved> all = new LinkedHashMap<>(knownUnservedTables);
    routes.deferred().forEach(one -> broken(one).ifPresent(table -> all.put(one.name(), table)));
    return Collections.unmodifiableMap(all);
  }

  /** The table of a name, if it is not available. */
  public Optional<Unserved> unserved(TableName name) {
    return knownUnserved.stream()
        .filter(there -> there.name().equals(name.text()))
        .findFirst()
        .or(() -> routes.deferred(name).flatMap(CatalogVersion::broken));
  }

  private static Optional<Unserved> broken(DeferredTable table) {
    return table
        .failure()
        .map(
            reason ->
                new Unserved(
                    table.name().text(), reason, Optional.empty(), "", Optional.of(table.entry())));
  }

  /** A table or view. Its database need not exist. */
  public Optional<TableVersion> find(TableName name) {
    return routes.served(name);
  }

  /** A table or view. Throws if there is none. */
  public TableVersion require(TableName name) {
    return find(name).orElseThrow(() -> missing(name));
  }

  /** The names of all tables, also of those that are not available. */
  public Stream<TableName> names() {
    return Stream.concat(
            Stream.concat(
                    opened.keySet().stream(), routes.deferred().stream().map(DeferredTable::name))
                .sorted(NameIndex.ORDER),
            knownUnserved.stream()
                .filter(other -> other.name().contains("."))
                .map(other -> Parser.tableName(other.name())))
        .filter(name -> name.database().isPresent());
  }

  /**
   * The members of a Merge table. Throws if one is not available, because its rows would be
   * missing.
   */
  public List<TableName> members(TableVersion merge) {
    return names().filter(MergeStorage.pattern(merge)).map(name -> require(name).name()).toList();
  }

  /** The error for a name that no open table has. */
  public EngineException missing(TableName full) {
    String database = full.database().orElseThrow();
    if (!has(database)) {
      return Catalog.unknownDatabase(database, List.of());
    }
    return unserved(full)
        .map(
            there ->
                EngineException.of(
                    waiting.contains(full) ? ErrorCode.S3_ERROR : ErrorCode.NOT_IMPLEMENTED,
                    "table %s is not available: %s",
                    full.text(),
                    there.reason()))
        .orElseGet(
            () ->
                EngineException.of(
                    ErrorCode.UNKNOWN_TABLE, "table %s does not exist", full.text()));
  }
}
