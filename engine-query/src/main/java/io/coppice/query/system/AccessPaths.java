package io.coppice.query.system;

import io.coppice.distributed.cluster.Cluster;
import io.coppice.engine.DistributedTable;
import io.coppice.engine.Engine;
import io.coppice.engine.Storage;
import io.coppice.engine.snapshot.CatalogVersion;
import io.coppice.engine.view.TableVersion;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.TableName;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** The names by which tables are granted. Stateless. */
public final class AccessPaths {
  private AccessPaths() {}

  /** The database and the name of a table. The inner table of a view counts as that view. */
  public static List<String> of(Engine engine, TableName name) {
    TableName owner =
        !name.table().startsWith(".inner") ? name : engine.dependents().viewOf(name).orElse(name);
    return List.of(owner.database().orElseThrow(), owner.table());
  }

  /** Whether a table is a materialized view without TO. */
  public static boolean hasInnerTable(Storage table) {
    return table.create().view().filter(CreateTable.Source.View::hasInnerTable).isPresent();
  }

  /** The names that a table has on its shards, whose replicas may have databases of their own. */
  public static List<TableName> onShards(Cluster cluster, TableName remote) {
    return cluster.shards().stream()
        .flatMap(shard -> shard.replicas().stream())
        .map(
            replica ->
                remote.in(
                    replica.defaultDatabase().isEmpty() ? "default" : replica.defaultDatabase()))
        .distinct()
        .toList();
  }

  /**
   * The tables that an insert needs INSERT on: its own, and those to which a Distributed table, a
   * Buffer or a view passes the rows unchanged.
   */
  public static List<List<String>> written(Engine engine, TableName name) {
    return reached(engine.snapshots().catalog(), name).stream()
        .map(table -> of(engine, table))
        .toList();
  }

  /** A table, and those to which it passes its rows unchanged. */
  static List<TableName> reached(CatalogVersion catalog, TableName name) {
    List<TableName> tables = new ArrayList<>(List.of(name));
    for (int i = 0; i < tables.size(); i++) {
      Optional<TableVersion> table = catalog.find(tables.get(i));
      List<TableName> next =
          table.map(TableVersion::storage).orElse(null) instanceof DistributedTable shards
              ? onShards(shards.cluster(), shards.remoteTable())
              : table.flatMap(TableVersion::target).stream().toList();
      next.stream().filter(other -> !tables.contains(other)).forEach(tables::add);
    }
    return tables;
  }
}
