package io.coppice.query.analyze;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.engine.Storage;
import io.coppice.engine.catalog.Catalog;
import io.coppice.engine.snapshot.EngineSnapshot;
import io.coppice.engine.view.TableVersion;
import io.coppice.language.expression.Expression;
import io.coppice.language.rewrite.NameScope;
import io.coppice.language.setting.ClusterKeys;
import io.coppice.language.statement.DescribeTable;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Show;
import io.coppice.language.statement.Statement;
import io.coppice.language.statement.TableName;
import io.coppice.protocol.ClientInfo;
import io.coppice.protocol.TableStatus;
import io.coppice.query.Caller;
import io.coppice.query.InputTable;
import io.coppice.query.context.Context;
import io.coppice.query.exec.LimitByRows;
import io.coppice.query.exec.Rows;
import io.coppice.query.shard.LocalShard;
import io.coppice.query.shard.ShardContext;
import io.coppice.query.shard.ShardFunctions;
import io.coppice.query.shard.ShardSettings;
import io.coppice.query.shard.ShippedSets;
import io.coppice.query.shard.TableStatuses;
import io.coppice.replicated.plan.MoveWatch;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.apache.arrow.vector.VectorSchemaRoot;

/** Gives the classes that read shards their access to the statement and its engine. */
public final class ShardAccess
    implements ShardFunctions.Environment, ShippedSets.Environment, LocalShard {
  /** Ends a loop of Distributed tables when {@code max_distributed_depth} is 0. */
  private static final int DEEPEST = 50;

  private final Context context;
  private final ShardSettings settings;

  public ShardAccess(Context context) {
    this.context = context;
    this.settings = new ShardSettings(context.settings());
  }

  ShardSettings settings() {
    return settings;
  }

  /**
   * The settings and identity for connections to shards.
   *
   * @throws EngineException TOO_LARGE_DISTRIBUTED_DEPTH
   */
  ShardContext shardContext() {
    long most = settings.get(ClusterKeys.MAX_DISTRIBUTED_DEPTH);
    if (context.distributedDepth() >= (most == 0 ? DEEPEST : Math.min(most, DEEPEST))) {
      throw EngineException.of(
          ErrorCode.TOO_LARGE_DISTRIBUTED_DEPTH,
          "the query has been forwarded %d times, which is max_distributed_depth; check"
              + " that Distributed tables do not point to each other",
          context.distributedDepth());
    }
    return new ShardContext(
        new ShardSettings(TableFilters.qualified(context, Catalog.DEFAULT_DATABASE)),
        ClientInfo.secondary(
            context.userName(),
            context.client().map(Caller::queryId).orElse(""),
            context.distributedDepth() + 1),
        replica -> {
          context.snapshot().beforeRemoteRead();
          return context.engine().distribution().endpoint(replica);
        },
        context.engine().distribution().errors(),
        context.surroundings().random(),
        context.engine().config().time(),
        context.read(),
        context.allocator());
  }

  @Override
  public String text(Expression argument) {

    return new TableFunctions(context)
        .text(Expression.FunctionCall.of("remote", argument), 0, "argument");
  }

  @Override
  public Cluster cluster(String name) {
    // ClickHouse is shipped with this cluster, and dashboards name it.
    if (name.equals("default") && context.engine().distribution().clusters().all().isEmpty()) {
      return new Cluster(name, List.of(Cluster.Shard.of(Cluster.Replica.thisEngine())));
    }
    return context.engine().distribution().cluster(name);
  }

  @Override
  public void requireAllowed(String host, int port) {
    context.requireNotUnattended("other servers than those of a cluster");
    if (context.client().filter(client -> !client.server().allowsRemote(host, port)).isPresent()) {
      throw EngineException.of(
          ErrorCode.UNACCEPTABLE_URL,
          "clients of this server may not connect to %s:%d; list it in"
              + " remote_url_allow_hosts in the server's configuration, or use cluster()",
          host,
          port);
    }
  }

  @Override
  public long mostAddresses() {
    return settings.get(ClusterKeys.TABLE_FUNCTION_REMOTE_MAX_ADDRESSES);
  }

  @Override
  public String database() {
    return context.database();
  }

  @Override
  public boolean isInput(String table) {
    return context.inputs().containsKey(table);
  }

  @Override
  public Optional<Storage> storage(TableName table) {
    return context.find(table).map(TableVersion::storage);
  }

  @Override
  public Optional<Query.Body> forShards(Query.Body query) {
    QualifiedNames names = new QualifiedNames(context, QualifiedNames.Place.OTHER_SERVERS);
    return Optional.of(names.query(query, scope())).filter(any -> names.tableOfSession().isEmpty());
  }

  @Override
  public NameScope scope() {
    return KnownColumns.scope(context);
  }

  @Override
  public void requireShippable(Query.Body query) {
    StoredQueries.requireUnfiltered(
        context, query, "the shards would not apply that policy; use GLOBAL IN or GLOBAL JOIN");
  }

  @Override
  public Rows runWhole(Query.Body query) throws IOException {
    return QueryPlanner.ofSubqueries(context).plan(query);
  }

  @Override
  public Rows run(Query.Body query) throws IOException {
    Rows rows = QueryPlanner.ofSubqueries(context).plan(query);
    return new LimitByRows(
        rows, IntStream.range(0, rows.columns().size()).toArray(), 1, 0, context.allocator());
  }

  @Override
  public Optional<TableStatus> status(Cluster.Replica self, TableName table) {
    return TableStatuses.of(context.engine(), table.in(database(self)), moveMarks(self, table));
  }

  @Override
  public void requireNoMove(Cluster.Replica self, TableName table) {
    if (ClusterKeys.MAX_REPLICA_DELAY_FOR_DISTRIBUTED_QUERIES.in(context.settings()) > 0) {
      moveMarks(self, table).forEach(MoveWatch.Mark::requireNoMove);
    }
  }

  @Override
  public TableStatus moves(Cluster.Replica self, List<TableName> tables) {
    return TableStatuses.moves(
        tables.stream().flatMap(table -> moveMarks(self, table).stream()).toList());
  }

  @Override
  public List<TableName> namedBy(Expression.FunctionCall function, Cluster.Replica replica) {
    return ExpectedTables.namedBy(
        function, context.engine().snapshots().catalog(), database(replica));
  }

  private List<MoveWatch.Mark> moveMarks(Cluster.Replica self, TableName table) {
    EngineSnapshot snapshot = context.snapshot().get();
    return ExpectedTables.replicas(snapshot.catalog(), table.in(database(self))).stream()
        .flatMap(replica -> snapshot.moveMark(replica).stream())
        .toList();
  }

  @Override
  public Rows run(
      Cluster.Replica self, Statement statement, Map<String, List<VectorSchemaRoot>> tables)
      throws IOException {
    Map<String, InputTable> inputs = new HashMap<>();
    tables.forEach((name, batches) -> inputs.put(name, InputTable.of(name, batches)));
    Context shard =
        context
            .under(TableFilters.qualified(context, database(self)))
            .ofLocalShard(database(self), inputs);
    if (statement instanceof Show show) {
      return new Descriptions(shard).show(show);
    }
    return statement instanceof Query query
        ? QueryPlanner.of(shard).plan(query.body())
        : new Descriptions(shard).describe((DescribeTable) statement);
  }

  private static String database(Cluster.Replica self) {
    return self.defaultDatabase().isEmpty() ? "default" : self.defaultDatabase();
  }
}
