package io.coppice.query.analyze;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.DistributedTable;
import io.coppice.engine.MergeTable;
import io.coppice.engine.Storage;
import io.coppice.engine.ViewTable;
import io.coppice.engine.access.Permissions;
import io.coppice.engine.view.TableVersion;
import io.coppice.language.access.Privilege;
import io.coppice.language.expression.Expression;
import io.coppice.language.setting.ClusterKeys;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.language.statement.Join;
import io.coppice.language.statement.Select;
import io.coppice.language.statement.TableName;
import io.coppice.parts.expression.ValueSet;
import io.coppice.parts.search.Searches;
import io.coppice.query.context.Context;
import io.coppice.query.plan.Expressions;
import io.coppice.query.plan.Relation;
import io.coppice.query.shard.ShardedTable;
import io.coppice.query.shard.Trees;
import io.coppice.query.system.AccessPaths;
import io.coppice.query.system.InformationSchema;
import io.coppice.query.system.SystemAccess;
import io.coppice.query.system.SystemTables;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Grants and row policies across shards. A shard sees only the cluster's user, so the initiator
 * applies those of the table that the shards read, beside those of the Distributed table.
 * Stateless.
 */
public final class ShardGuards {
  private ShardGuards() {}

  /** Refuses shards of which the user may read nothing; returns the tables that they read. */
  static List<TableName> requireSome(Context context, ShardedTable table) {
    Permissions access = context.access();
    if (table.remote() instanceof Select.Source.Function function) {
      TableFunctionRules.requireSources(context, function.call());
    }
    requireNoFilters(context);
    if (access.readsAll()) {
      return List.of();
    }
    if (!(table.remote() instanceof Select.Source.Table remote)) {
      throw access.deniedAll("a table function on shards");
    }
    List<TableName> names = AccessPaths.onShards(table.cluster(), remote.name());
    for (TableName name : names) {
      if (name.database().orElseThrow().equals(SystemTables.DATABASE)
          || InformationSchema.holds(name)) {
        SystemAccess.requireUnfiltered(access, name);
      } else {
        access.requireAny(Privilege.SELECT, context.accessPath(name));
      }
    }
    return names;
  }

  /** Other servers would compute the conditions of this setting with all rights. */
  public static void requireNoFilters(Context context) {
    if (!TableFilters.isEmpty(context)) {
      context.access().requireReadsAll(QueryKeys.ADDITIONAL_TABLE_FILTERS + " on other servers");
      if (!context.access().has(Privilege.named("SOURCES"), List.of())) {
        TableFilters.requireSources(context);
      }
    }
  }

  /** Shards with the guards of the tables that they read. */
  static Relation around(Context context, DistributedSource shards, Analysis analysis)
      throws IOException {
    ReadGuard.requireRestored(context, () -> namesOnShards(context, shards.table()));
    for (TableName name : requireSome(context, shards.table())) {
      ReadGuard.requireRestrictionsApply(context, name);
      ReadGuard.requireDeletedRows(context, name);
      Optional<TableVersion> local = context.find(name);
      if (local.map(TableVersion::storage).filter(ShardGuards::readsOthers).isPresent()) {
        Context shard =
            context.ofLocalShard(name.database().orElseThrow(), Map.of()).as(context.access());
        new ShardAccess(shard).shardContext(); // ends a loop of Distributed tables
        List<Expression> all =
            local.get().columns().stream()
                .filter(column -> column.defaultKind() != DefaultKind.EPHEMERAL)
                .<Expression>map(column -> Expression.Identifier.of(column.name()))
                .toList();
        StoredQueries.requireUnfiltered(
            shard, Trees.of(all, name), "the shards would read it through " + name.text());
      }
      List<String> path = context.accessPath(name);
      boolean whole =
          path.get(0).equals(SystemTables.DATABASE) || context.access().has(Privilege.SELECT, path);
      ReadGuard.of(
              context,
              path,
              local.map(TableVersion::columns).orElse(List.of()),
              whole,
              shards,
              analysis)
          .ifPresent(guard -> shards.guardedBy(guard, true));
    }
    return shards;
  }

  /** The tables that the shards read, also through a table function. */
  private static List<TableName> namesOnShards(Context context, ShardedTable table) {
    if (table.remote() instanceof Select.Source.Function function) {
      ShardAccess local = new ShardAccess(context);
      return table.cluster().shards().stream()
          .flatMap(shard -> shard.replicas().stream())
          .flatMap(replica -> local.namedBy(function.call(), replica).stream())
          .distinct()
          .toList();
    }
    return AccessPaths.onShards(table.cluster(), ((Select.Source.Table) table.remote()).name());
  }

  static boolean readsOthers(Storage table) {
    return table instanceof ViewTable
        || table instanceof MergeTable
        || table instanceof DistributedTable;
  }

  /**
   * Whether a SELECT over shards must be run on this server, where each table has its guard.
   *
   * @throws EngineException ACCESS_DENIED if that would give a join other rows than the shards have
   */
  static boolean runsHere(Context context, DistributedSource shards, Select select) {
    if (context.access().isUnfiltered()) {
      return true; // it is only checked
    }
    if (shards.guards().isEmpty() || select.joins().isEmpty()) {
      return false;
    }
    if (select.joins().stream()
            .anyMatch(join -> join instanceof Join.Table table && !table.global())
        && !ClusterKeys.PREFER_GLOBAL_IN_AND_JOIN.in(context.settings())) {
      throw context
          .access()
          .denied(
              "the shards can't join a table of which the user may read only some rows or"
                  + " columns; use GLOBAL JOIN");
    }
    return true;
  }

  /** The shards' SELECT with the policies. */
  static Select restricted(DistributedSource shards, Select select, Searches searches) {
    if (shards.guards().stream().allMatch(ReadGuard::allRows)) {
      return select;
    }
    Optional<Expression> prewhere = select.prewhere();
    Optional<Expression> where = select.where();
    for (ReadGuard guard : shards.guards()) {
      if (guard
          .restricted(Optional.empty(), searches)
          .filter(policy -> Expressions.any(policy, part -> ValueSet.of(part).isPresent()))
          .isPresent()) {
        throw new EngineException(
            ErrorCode.SET_SIZE_LIMIT_EXCEEDED,
            "the set of a row policy is too large to be sent to the shards; make the"
                + " policy's subquery return fewer rows");
      }
      prewhere = guard.restrictedBeforeFinal(prewhere, searches);
      where = guard.restricted(where, searches);
    }
    return Trees.withConditions(select, prewhere, where);
  }
}
