package io.coppice.engine.snapshot;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.catalog.Catalog;
import io.coppice.engine.catalog.DatabaseEntry;
import io.coppice.engine.catalog.Unserved;
import io.coppice.engine.view.ManagedStorage;
import io.coppice.engine.view.MergeStorage;
import io.coppice.engine.view.Routes;
import io.coppice.engine.view.TableVersion;
import io.coppice.language.parse.Parser;
import io.coppice.language.statement.TableName;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The databases and tables of one moment. Names have their databases. Immutable.
 *
 * @param databases in the order of their names
 * @param replicated the names of the Replicated databases
 * @param tables that are open, by database and name
 * @param waiting the tables that wait for their object stores
 * @param restrictionMoves how often policies or grants had followed a rename by then
 */
public record CatalogVersion(
    List<DatabaseEntry> databases,
    List<String> replicated,
    Map<TableName, ManagedStorage> tables,
    List<Unserved> unserved,
    Map<TableName, Unserved> unservedTables,
    Set<TableName> waiting,
    Routes routes,
    long restrictionMoves) {
  public boolean has(String database) {
    return databases.stream().anyMatch(entry -> entry.name().equals(database));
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
            tables.keySet().stream(),
            unserved.stream()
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
    return unserved.stream()
        .filter(there -> there.name().equals(full.text()))
        .map(
            there ->
                EngineException.of(
                    waiting.contains(full) ? ErrorCode.S3_ERROR : ErrorCode.NOT_IMPLEMENTED,
                    "table %s is not available: %s",
                    full.text(),
                    there.reason()))
        .findFirst()
        .orElseGet(
            () ->
                EngineException.of(
                    ErrorCode.UNKNOWN_TABLE, "table %s does not exist", full.text()));
  }
}
