package io.coppice.query.statement;

import io.coppice.backup.run.Definitions;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.engine.Storage;
import io.coppice.engine.catalog.DatabaseEntry;
import io.coppice.engine.catalog.TableEntry;
import io.coppice.engine.catalog.Unserved;
import io.coppice.language.statement.CreateDatabase;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.Definition;
import io.coppice.language.statement.TableName;
import io.coppice.language.text.Identifiers;
import io.coppice.query.Session;
import io.coppice.query.context.Context;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * Keeps a new replica from becoming a table of its own. The ZooKeeper path of a table can hold its
 * UUID, as the default path does, and then only tables with one UUID are replicas of each other.
 */
final class ExistingUuids {
  private static final String ASK =
      "SELECT toString(uuid) FROM clusterAllReplicas(%s, system.%s) WHERE %s"
          + " AND engine != '' SETTINGS skip_unavailable_shards = 1, connections_with_failover_max_tries = 1,"
          + " handshake_timeout_ms = 4000, log_queries = 0, max_execution_time = 60";

  private final Context context;

  ExistingUuids(Context context) {
    this.context = context;
  }

  static boolean pathHasUuid(Definition engine) {
    return Definitions.pathHasUuid(engine);
  }

  /**
   * Refuses a CREATE without ON CLUSTER whose table no other server could join. An engine that has
   * neither a DDL queue nor a shard of several replicas has no such server, and takes it.
   */
  void requireShared(CreateTable create) {
    boolean clustered =
        context.engine().ddl().node().isPresent()
            || context.engine().distribution().clusters().all().stream()
                .flatMap(cluster -> cluster.shards().stream())
                .anyMatch(shard -> shard.replicas().size() > 1);
    if (clustered
        && create.uuid().isEmpty()
        && create.engine().filter(ExistingUuids::pathHasUuid).isPresent()
        && !(create.ifNotExists() && local(create.name().in(context.database())).isPresent())) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "the ZooKeeper path of table %s has the macro {uuid}, and this table would get a"
              + " new UUID, so it would not replicate with any other server; add ON CLUSTER,"
              + " give the UUID of its replicas, or give a path without {uuid}",
          create.table());
    }
  }

  private Optional<UUID> local(TableName name) {
    return Optional.ofNullable(context.engine().unservedTables().get(name))
        .flatMap(Unserved::entry)
        .map(TableEntry::uuid)
        .or(
            () ->
                context.engine().storages().stream()
                    .filter(table -> table.name().equals(name))
                    .map(Storage::uuid)
                    .findFirst());
  }

  /**
   * The UUID that a CREATE … ON CLUSTER must give, because hosts of the cluster have the table.
   * Hosts that cannot be asked are left out.
   *
   * @throws EngineException BAD_ARGUMENTS if they have several, and another host lacks the table
   */
  Optional<UUID> of(CreateTable create, Cluster cluster) {
    boolean mayMatter =
        create.view().map(view -> view.hasInnerTable()).orElse(true)
            && create.engine().map(ExistingUuids::pathHasUuid).orElse(true);
    if (!mayMatter || create.orReplace() || create.database().isEmpty()) {
      return Optional.empty();
    }
    List<String> found =
        ask(
            cluster,
            "tables",
            "database = %s AND name = %s"
                .formatted(
                    Identifiers.quoteString(create.database().get()),
                    Identifiers.quoteString(create.table())));
    List<String> distinct = found.stream().distinct().toList();
    long hosts = cluster.shards().stream().mapToLong(shard -> shard.replicas().size()).sum();
    if (distinct.size() > 1 && found.size() < hosts && create.engine().isPresent()) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "table %s has the UUIDs %s on the hosts of cluster %s, so ON CLUSTER cannot choose one for the hosts that lack the table; create it on each new host with the UUID that the other replicas of its shard have",
          create.name().text(),
          distinct,
          cluster.name());
    }
    return distinct.stream().map(UUID::fromString).findFirst().or(() -> local(create.name()));
  }

  /** The UUID of a Replicated database on the hosts of a cluster, if its path may depend on it. */
  Optional<UUID> of(CreateDatabase create, Cluster cluster) {
    return create.engine().filter(ExistingUuids::pathHasUuid).isEmpty()
        ? Optional.empty()
        : ask(cluster, "databases", "name = " + Identifiers.quoteString(create.database())).stream()
            .map(UUID::fromString)
            .findFirst()
            .or(
                () ->
                    context
                        .engine()
                        .ddl()
                        .databases()
                        .find(create.database())
                        .map(DatabaseEntry::uuid));
  }

  private List<String> ask(Cluster cluster, String table, String condition) {
    try {
      return new Session(context.engine())
          .query(
              String.class,
              ASK.formatted(Identifiers.quoteString(cluster.name()), table, condition));
    } catch (EngineException | IOException e) {
      context.read().refuseIfCancelled();
      context
          .formats()
          .note(
              "ON CLUSTER",
              "the hosts cannot be asked whether they have the table: " + e.getMessage());
      return List.of();
    }
  }
}
