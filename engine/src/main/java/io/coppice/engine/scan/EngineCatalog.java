package io.coppice.engine.scan;

import io.coppice.engine.catalog.DatabaseEntry;
import io.coppice.engine.snapshot.CatalogVersion;
import io.coppice.engine.snapshot.EngineSnapshot;
import io.coppice.engine.snapshot.SnapshotSource;
import io.coppice.engine.table.OpenTableSource;
import io.coppice.engine.view.TableVersion;
import io.coppice.language.statement.TableName;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The tables of an open engine. */
final class EngineCatalog extends ScanCatalog {
  private final SnapshotSource snapshots;
  private final ExpiringSnapshots open;
  private final Duration lifetime;

  EngineCatalog(SnapshotSource snapshots, ExpiringSnapshots open, Duration lifetime) {
    this.snapshots = snapshots;
    this.open = open;
    this.lifetime = lifetime;
  }

  private static List<String> databases(CatalogVersion catalog) {
    return catalog.databases().stream().map(DatabaseEntry::name).toList();
  }

  private static ScanNames names(CatalogVersion catalog) {
    return new ScanNames("the engine", databases(catalog), catalog.entries());
  }

  @Override
  ScanNames names() {
    return names(snapshots.catalog());
  }

  @Override
  public List<String> databases() {
    return databases(snapshots.catalog());
  }

  @Override
  public List<String> tables(String database) {
    return names().tables(database);
  }

  private static TableVersion holder(CatalogVersion catalog, TableName name) {
    TableVersion named = catalog.require(name);
    return named.present().isPresent()
        ? named
        : catalog.require(names(catalog).find(name).holder().name());
  }

  private static List<String> shown(CatalogVersion catalog, TableName name) {
    return catalog.require(name).present().isPresent()
        ? List.of()
        : names(catalog).find(name).shown();
  }

  private static OpenTableSource source(TableVersion table) {
    return new OpenTableSource(table.storage().table().orElseThrow().storage().state());
  }

  @Override
  ScanSource source(TableName name) {
    CatalogVersion catalog = snapshots.catalog();
    return source(holder(catalog, name)).showing(shown(catalog, name));
  }

  @Override
  ScanSnapshot take(Set<TableName> tables) throws IOException {
    return open.add(
        lifetime,
        ending ->
            taken(
                owned -> {
                  owned.add(ending);
                  return hold(tables, owned);
                }));
  }

  private Map<TableName, ScanSource> hold(Set<TableName> tables, List<AutoCloseable> owned) {
    EngineSnapshot moment =
        snapshots.open(
            false, one -> tables.forEach(name -> one.expect(holder(one.catalog(), name), false)));
    owned.add(moment);
    Map<TableName, ScanSource> held = new HashMap<>();
    for (TableName name : tables) {
      TableVersion table = holder(moment.catalog(), name);
      held.put(name, source(table).at(moment.parts(table)).showing(shown(moment.catalog(), name)));
    }
    return held;
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof EngineCatalog that
        && open.equals(that.open)
        && lifetime.equals(that.lifetime);
  }

  @Override
  public int hashCode() {
    return open.hashCode();
  }
}
