package io.coppice.query.analyze;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.setting.CorrectedCalls;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.ClusterKeys;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Select;
import io.coppice.language.statement.TableName;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.ConstantExpressions;
import io.coppice.parts.search.TextIndex;
import io.coppice.query.clause.AggregatePlan;
import io.coppice.query.clause.ArrayExpansions;
import io.coppice.query.clause.NamedTuples;
import io.coppice.query.context.Context;
import io.coppice.query.exec.FixedRows;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.Rows;
import io.coppice.query.exec.SortKey;
import io.coppice.query.plan.Expressions;
import io.coppice.query.plan.Needed;
import io.coppice.query.plan.PlanNode;
import io.coppice.query.plan.Relation;
import io.coppice.query.shard.ResolvedSelect;
import io.coppice.query.shard.SelectSplit;
import io.coppice.query.shard.ShardPruning;
import io.coppice.query.shard.ShardRows;
import io.coppice.query.shard.ShardedTable;
import io.coppice.query.shard.ShippedSets;
import io.coppice.query.shard.Trees;
import io.coppice.query.source.RowsWithResource;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Plans a SELECT whose table is on shards: an exchange with them, and the steps that merge their
 * rows.
 */
final class DistributedSelect {
  private final Context context;

  /** The table, or all tables where there are joins. */
  private final Relation source;

  private final Optional<ShardJoins> joins;
  private final DistributedSource first;
  private final ShardedTable table;
  private final ShardAccess access;
  private final ShardIndexes indexes;
  private final QueryPlanner planner;

  DistributedSelect(Context context, DistributedSource source) {
    this(context, source, source, Optional.empty());
  }

  DistributedSelect(
      Context context, DistributedSource first, Relation source, Optional<ShardJoins> joins) {
    this.joins = joins;
    this.context = context;
    this.source = source;
    this.first = first;
    this.table = first.table();
    this.access = new ShardAccess(context);
    this.indexes = new ShardIndexes(context, first);
    // Names are resolved, so what WITH names must not apply again.
    this.planner = QueryPlanner.of(context);
  }

  /** The plan of a query, whose items have these names. It connects to no shard yet. */
  PlanNode plan(ResolvedSelect query, List<String> names, Analysis analysis) throws IOException {
    first.requireReadable(query.expressions());
    long withoutMerge = access.settings().get(ClusterKeys.DISTRIBUTED_GROUP_BY_NO_MERGE);
    SelectSplit split =
        withoutMerge > 0
            ? SelectSplit.withoutMerge(query, table.remote(), withoutMerge > 1)
            : SelectSplit.of(query, table.remote());
    Connections shards =
        new Connections(
            Stream.concat(query.prewhere().stream(), query.where().stream()).toList(),
            joined(split.shard()),
            analysis);
    return new SelectAnalyzer(context, planner, forShard(split.merge(), 0), analysis)
        .merging(
            new PlanNode.Exchange(shards, split.shard(), columns(split.shard(), query)), names);
  }

  /** The tables that the shards may read for the joins and sets of their SELECT. */
  private List<TableName> joined(Select shard) {
    Select rest =
        Trees.withJoins(
            Trees.withoutSource(shard), joins.map(ShardJoins::selfContained).orElse(List.of()));
    return ExpectedTables.readBy(rest, context);
  }

  /**
   * The connections to a replica of each shard, until they are opened. They are made when they are
   * first needed, because the conditions around a subquery may still rule out shards.
   */
  private final class Connections implements PlanNode.Exchange.Shards, AutoCloseable {
    private final List<Expression> conditions;
    private final List<TableName> joined;
    private final Analysis analysis;

    /** Null unless there are connections that nobody has taken over. */
    private ShardRows rows;

    Connections(List<Expression> conditions, List<TableName> joined, Analysis analysis) {
      this.joined = joined;
      this.conditions = conditions;
      this.analysis = analysis;
    }

    private List<Integer> numbers() {
      return ShardPruning.shards(
          table,
          conditions,
          access.settings(),
          source.types(),
          context.compiler(Map.of()),
          context.allocator());
    }

    private ShardRows connected() throws IOException {
      if (rows == null) {
        rows = ShardRows.connect(access.shardContext(), table, joined, numbers(), access);
        analysis.hold(this);
      }
      return rows;
    }

    @Override
    public PlanNode.Exchange.Shards holding(Expression condition) {
      List<Expression> all = new ArrayList<>(conditions);
      Expressions.operands("and", condition).stream()
          .filter(DistributedSelect::hasText)
          .forEach(all::add);
      return access.settings().get(ClusterKeys.OPTIMIZE_SKIP_UNUSED_SHARDS)
          ? new Connections(all, joined, analysis)
          : this;
    }

    @Override
    public Optional<TextIndex> textIndex(Expression subject) {
      return first.types().keySet().containsAll(Needed.columns(List.of(subject), source))
          ? indexes.on(subject)
          : Optional.empty();
    }

    @Override
    public String description() {
      return numbers().stream().map(String::valueOf).collect(Collectors.joining(", "))
          + " of "
          + table.cluster().name();
    }

    @Override
    public Map<String, DataType> types() {
      return source.types();
    }

    @Override
    public Set<String> convertedColumns() {
      return first.convertedColumns();
    }

    @Override
    public boolean combineRows() {
      return joins.isPresent() || QueryKeys.FINAL.in(context.settings());
    }

    @Override
    public boolean canCompute(Expression expression) {
      return !AggregatePlan.in(expression)
          && !ArrayExpansions.in(expression)
          && hasText(expression)
          && areCurrent();
    }

    @Override
    public Select withJoins(Select select) {
      return joins.map(all -> all.added(select, first, new HashSet<>())).orElse(select);
    }

    /** EXPLAIN asks no shard, and takes them for current. */
    @Override
    public boolean areCurrent() {
      try {
        return analysis.explaining() || !connected().hasClassicShard();
      } catch (IOException e) {
        throw new EngineException(
            ErrorCode.NETWORK_ERROR,
            "the shards can't be reached: "
                + e
                + ". Check that the servers in system.clusters are running and reachable, and try again",
            e);
      }
    }

    @Override
    public Rows open(Select planned, List<OutputColumn> columns, List<SortKey> order)
        throws IOException {
      ShardRows shards = connected();
      Select select =
          shards.hasClassicShard()
              ? Trees.withExpressions(planned, CorrectedCalls::unchecked)
              : planned;
      ShippedSets sets =
          new ShippedSets(access, access.settings(), table.cluster(), context.allocator());
      Rows all = new RowsWithResource(shards, sets);
      rows = null;
      try {
        Select sent = prepared(select, sets);
        boolean aggregates = sent.items().stream().anyMatch(AggregatePlan::in);
        shards.start(
            number -> Query.of(forShard(sent, number)),
            sets.tables(),
            columns,
            planner::converted,
            aggregates || !sent.groupBy().isEmpty());
        if (aggregates) {
          shards.onOtherTypes(
              number -> Query.of(forShard(prepared(withDeclaredTypes(select), sets), number)));
        }
        return order.isEmpty()
            ? all
            : new RowsWithResource(shards.merged(order, context::sortResources), all);
      } catch (RuntimeException | Error e) {
        all.close();
        throw e;
      }
    }

    @Override
    public void close() throws IOException {
      if (rows != null) {
        rows.close();
      }
    }
  }

  /** A SELECT as it is sent. Runs its GLOBAL parts. */
  private Select prepared(Select select, ShippedSets sets) {
    Select sent =
        joins.isPresent()
            ? joins.get().prepare(select, first, sets)
            : sets.prepare(
                Trees.withExpressions(
                    ShardGuards.restricted(first, select, context.searches(indexes::on)),
                    first::withoutAliases));
    return QueryKeys.ENABLE_NAMED_COLUMNS_IN_FUNCTION_TUPLE.in(context.settings())
        ? Trees.withExpressions(sent, new NamedTuples()::forShards)
        : sent;
  }

  /** A SELECT whose aggregate functions get the columns with the types that they have here. */
  private Select withDeclaredTypes(Select select) {
    return select.withItems(
        select.with(),
        select.items().stream()
            .map(item -> AggregatePlan.in(item) ? Trees.replace(item, this::declared) : item)
            .toList());
  }

  /** A lambda stays as it is, because its parameters may hide columns. */
  private Optional<Expression> declared(Expression part) {
    if (part instanceof Identifier column && source.types().containsKey(column.name())) {
      Expression type = new Literal.StringLiteral(source.types().get(column.name()).text());
      return Optional.of(FunctionCall.of("CAST", column, type));
    }
    return Optional.of(part).filter(Expression.Lambda.class::isInstance);
  }

  /** The set that a subquery has given has no text for a shard, nor has a deferred error. */
  static boolean hasText(Expression expression) {
    return !Expressions.any(expression, Expression.Subquery.class::isInstance);
  }

  /** The columns that a shard is to send: those of its SELECT planned here over no rows. */
  private List<OutputColumn> columns(Select shard, ResolvedSelect query) throws IOException {
    List<OutputColumn> read =
        Needed.columns(query.expressions(), source).stream()
            .map(name -> new OutputColumn(name, source.types().get(name)))
            .toList();
    Select typed =
        Trees.withExpressions(
            Trees.withoutSource(forShard(shard, 0)),
            one -> Trees.replace(Trees.withEmptySets(one), DistributedSelect::anyMacro));
    try (Rows rows = planner.plan(typed, FixedRows.empty(read, context.allocator()))) {
      return rows.columns();
    }
  }

  /** A value of the type of a shard's macro, which this server need not have. */
  private static Optional<Expression> anyMacro(Expression part) {
    return part instanceof FunctionCall call && call.name().equals("getMacro")
        ? Optional.of(FunctionCall.of("hostName"))
        : Optional.empty();
  }

  /** A SELECT in which the shard's number and the time of the statement are written out. */
  private Select forShard(Select select, int number) {
    Map<Expression, Expression> values =
        Map.of(
            Identifier.of(DistributedSource.SHARD_NUM), uint32(number),
            FunctionCall.of("shardCount"), uint32(table.cluster().shards().size()));
    return Trees.withExpressions(
        select,
        one ->
            ConstantExpressions.withDocumentTexts(
                context
                    .surroundings()
                    .fixed(Trees.replace(one, part -> Optional.ofNullable(values.get(part)))),
                context.surroundings()));
  }

  private static Expression uint32(int number) {
    return FunctionCall.of("toUInt32", Literal.IntegerLiteral.of(number));
  }
}
