package io.coppice.query.analyze;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.engine.DistributedTable;
import io.coppice.engine.MergeTable;
import io.coppice.engine.access.UserAccess;
import io.coppice.engine.ddl.DefinitionRewrites;
import io.coppice.engine.snapshot.CatalogVersion;
import io.coppice.engine.view.MergeStorage;
import io.coppice.engine.view.TableVersion;
import io.coppice.language.access.Privilege;
import io.coppice.language.expression.Expression;
import io.coppice.language.parse.Parser;
import io.coppice.language.parse.QueryTables;
import io.coppice.language.parse.TableReferences;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.TableName;
import io.coppice.query.context.Context;
import io.coppice.query.system.ViewSecurity;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Finds what would read a name with other rights than the user's, directly or through other tables.
 * The name need not have a table yet. In doubt a definition counts as a reader.
 */
final class PrivilegedReaders {
  /** The table functions whose tables {@link TableReferences} does not list. */
  private static final Pattern FUNCTION = Pattern.compile("(?i)\\b(merge|cluster|remote)\\w*\\(");

  private final Context context;

  PrivilegedReaders(Context context) {
    this.context = context;
  }

  /** Whether the user could have this server read a table as a shard of another one. */
  boolean includeShards() {
    return context.access().has(Privilege.REMOTE, List.of())
        && context.engine().distribution().clusters().all().stream()
            .anyMatch(PrivilegedReaders::hasOtherServers);
  }

  private static boolean hasOtherServers(Cluster cluster) {
    return cluster.shards().stream()
        .flatMap(shard -> shard.replicas().stream())
        .anyMatch(replica -> !replica.local());
  }

  /** Whether a table of this server passes other rights on to a name. */
  boolean reach(TableName name) {
    CatalogVersion catalog = context.engine().snapshots().catalog();
    List<TableName> reached = new ArrayList<>(List.of(name));
    for (int i = 0; i < reached.size(); i++) {
      for (TableName other : catalog.tables().keySet()) {
        TableVersion reader = catalog.require(other);
        if (!reached.contains(other)
            && !hasUserAsDefiner(reader)
            && reads(reader, reached.get(i))) {
          if (hasOtherRights(reader) || includeShards()) {
            return true;
          }
          reached.add(other);
        }
      }
    }
    return false;
  }

  private boolean hasUserAsDefiner(TableVersion table) {
    return table
        .create()
        .view()
        .map(ViewSecurity::of)
        .filter(security -> security.kind().equals(ViewSecurity.DEFINER))
        .flatMap(ViewSecurity::definer)
        .equals(context.access().user().map(UserAccess::name));
  }

  private boolean hasOtherRights(TableVersion table) {
    return table.create().dictionary().isPresent()
        || table
            .create()
            .view()
            .filter(view -> !ViewSecurity.of(view).kind().equals(ViewSecurity.INVOKER))
            .isPresent()
        || (table.storage() instanceof DistributedTable shards
            && cluster(shards).filter(PrivilegedReaders::hasOtherServers).isPresent());
  }

  /** Empty if the configuration has lost the cluster. */
  private static Optional<Cluster> cluster(DistributedTable table) {
    try {
      return Optional.of(table.cluster());
    } catch (EngineException e) {
      if (e.code() != ErrorCode.CLUSTER_DOESNT_EXIST) {
        throw e;
      }
      return Optional.empty();
    }
  }

  private boolean reads(TableVersion table, TableName name) {
    if (table.storage() instanceof MergeTable) {
      return MergeStorage.pattern(table).test(name);
    }
    if (table.storage() instanceof DistributedTable shards) {
      return shards.remoteTable().in(name.database().orElseThrow()).equals(name);
    }
    if (!DefinitionRewrites.follows(table.entry())) {
      return false;
    }
    CreateTable create = table.create();
    return table.target().equals(Optional.of(name))
        || context.engine().dependents().returnsTo(table.entry(), name)
        || (TableReferences.mayName(create.text(), List.of(name))
            && TableReferences.in(create, table.name().database().orElseThrow()).contains(name))
        || query(create).filter(query -> FUNCTION.matcher(query.text(0)).find()).stream()
            .flatMap(query -> QueryTables.of(query).functions().stream())
            .anyMatch(call -> reads(context.inside(table.name()), call, name));
  }

  private static boolean reads(Context inside, Expression.FunctionCall call, TableName name) {
    if (call.name().equalsIgnoreCase(MergeFunction.NAME)) {
      try {
        return !call.arguments().stream().allMatch(ComputedNames::isName)
            || MergeFunction.pattern(inside, call).test(name);
      } catch (EngineException e) {
        Heap.rethrowIfFull(e);
        return true;
      }
    }
    return FUNCTION.matcher(call.text()).find()
        && Pattern.compile("(?i:merge\\()|(?<!\\w)" + Pattern.quote(name.table()) + "(?!\\w)")
            .matcher(call.text())
            .find();
  }

  private static Optional<Query.Body> query(CreateTable create) {
    return create
        .view()
        .map(CreateTable.Source.View::body)
        .or(
            () ->
                create
                    .dictionary()
                    .filter(
                        one ->
                            one.source().name().equals("CLICKHOUSE")
                                && one.remoteAddress().isEmpty())
                    .flatMap(one -> one.source().option("QUERY"))
                    .map(Parser::statement)
                    .filter(Query.class::isInstance)
                    .map(query -> ((Query) query).body()));
  }
}
