package io.coppice.query.analyze;

import io.coppice.distributed.cluster.Cluster;
import io.coppice.engine.DistributedTable;
import io.coppice.engine.view.TableVersion;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.Parser;
import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.language.statement.DescribeTable;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Select;
import io.coppice.language.text.ByteText;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.SubcolumnCalls;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDependencies;
import io.coppice.query.clause.NullMembers;
import io.coppice.query.context.Context;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.plan.Expressions;
import io.coppice.query.plan.Needed;
import io.coppice.query.plan.Relation;
import io.coppice.query.shard.ShardFunctions;
import io.coppice.query.shard.ShardRows;
import io.coppice.query.shard.ShardedTable;
import io.coppice.query.shard.Trees;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.arrow.vector.VarCharVector;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * A table whose rows are on shards. It gives a query its columns; {@link DistributedSelect} does
 * the reading, because the whole SELECT decides what the shards do.
 */
final class DistributedSource implements Relation {
  static final String SHARD_NUM = "_shard_num";

  /** The hidden columns of any MergeTree table, which the shards fill. */
  private static final Map<String, DataType> OF_PARTS =
      Map.of(
          "_part", new DataType.LowCardinalityType(PlainType.STRING),
          "_partition_id", new DataType.LowCardinalityType(PlainType.STRING),
          "_table", new DataType.LowCardinalityType(PlainType.STRING),
          "_database", new DataType.LowCardinalityType(PlainType.STRING),
          "_part_index", PlainType.UINT64,
          "_part_offset", PlainType.UINT64,
          "_sample_factor", PlainType.FLOAT64);

  private static final List<OutputColumn> DESCRIBED =
      Stream.of("name", "type", "default_type")
          .map(name -> new OutputColumn(name, PlainType.STRING))
          .toList();

  /** The functions that compute subcolumns. */
  private static final Map<String, String> SUBCOLUMNS =
      Map.of("size0", "length", "keys", "mapKeys", "values", "mapValues", "null", "isNull");

  private final ShardedTable table;
  private final List<OutputColumn> visible = new ArrayList<>();
  private final Map<String, DataType> types = new LinkedHashMap<>();
  private final List<List<String>> qualifiers;

  /** The ALIAS columns of a Distributed table, which the shards need not have. */
  private final Map<String, Expression> aliases = new HashMap<>();

  private final Set<String> converted = new HashSet<>();
  private final Map<ReadGuard, Boolean> guards = new LinkedHashMap<>();

  private DistributedSource(
      Context context,
      ShardedTable table,
      List<ColumnDefinition> columns,
      List<List<String>> qualifiers) {
    this.table = table;
    this.qualifiers = qualifiers;
    for (ColumnDefinition column : columns) {
      if (column.defaultKind() != DefaultKind.EPHEMERAL) {
        types.put(column.name(), column.type());
      }
      if (column.defaultKind() == DefaultKind.ALIAS && column.expression().isPresent()) {
        aliases.put(
            column.name(),
            FunctionCall.of(
                "CAST",
                Expressions.withOwnParameters(column.expression().get(), "alias"),
                new Literal.StringLiteral(column.type().text())));
      }
      if (column.defaultKind() == DefaultKind.DEFAULT) {
        visible.add(new OutputColumn(column.name(), column.type()));
      }
    }
    OF_PARTS.forEach(types::putIfAbsent);
    types.put(SHARD_NUM, PlainType.UINT32);
    aliases.replaceAll((name, value) -> NullMembers.ofColumn(value, context, types));
  }

  static DistributedSource of(Context context, TableVersion table, Optional<String> alias) {
    DistributedTable shards = (DistributedTable) table.storage();
    String name = table.name().table();
    DistributedSource source =
        new DistributedSource(
            context,
            new ShardedTable(
                shards.cluster(),
                new Select.Source.Table(shards.remoteTable(), Optional.empty()),
                shards.shardingKey()),
            table.columns(),
            alias
                .map(one -> List.of(List.of(one)))
                .orElseGet(
                    () ->
                        List.of(
                            List.of(table.name().database().orElseThrow(), name), List.of(name))));
    context
        .find(shards.remoteTable().in(table.name().database().orElseThrow()))
        .ifPresent(shard -> shard.columns().forEach(source::compareType));
    return source;
  }

  private void compareType(ColumnDefinition onShard) {
    DataType declared = types.getOrDefault(onShard.name(), onShard.type());
    if (!declared.withoutLowCardinality().equals(onShard.type().withoutLowCardinality())) {
      converted.add(onShard.name());
    }
  }

  /** The columns that have another type in this server's own shard; none if it has no shard. */
  Set<String> convertedColumns() {
    return converted;
  }

  /** That of {@code remote()} or {@code cluster()}. One shard is asked for the columns. */
  static DistributedSource of(Context context, FunctionCall call, Optional<String> alias)
      throws IOException {
    ShardAccess access = new ShardAccess(context);
    ShardedTable table = ShardFunctions.table(call, access);
    ShardGuards.requireSome(context, table);
    if (table.remote() instanceof Select.Source.Function function) {
      table =
          new ShardedTable(
              table.cluster(), sent(context, table.cluster(), function), table.shardingKey());
    }
    List<ColumnDefinition> columns = new ArrayList<>();
    try (ShardRows rows = ShardRows.connectToAny(access.shardContext(), table, access)) {
      DescribeTable describe = new DescribeTable(table.remote(), Map.of(), Optional.empty());
      rows.start(shard -> describe, Map.of(), DESCRIBED, QueryPlanner.of(context)::converted, true);
      while (rows.next()) {
        for (int row = 0; row < rows.batch().getRowCount(); row++) {
          columns.add(column(rows.batch(), row));
        }
      }
    }
    return new DistributedSource(
        context, table, columns, alias.map(one -> List.of(List.of(one))).orElse(List.of()));
  }

  /** The table function in a {@code remote()}, with the names that it has in this session. */
  private static Select.Source sent(Context context, Cluster cluster, Select.Source source) {
    QualifiedNames names = new QualifiedNames(context, QualifiedNames.Place.of(cluster));
    Query.Body all = Trees.all(source, false, Optional.empty());
    Select sent = (Select) names.query(all, KnownColumns.scope(context));
    names.refuseTableOfSession("other servers");
    return sent.from().orElseThrow();
  }

  private static ColumnDefinition column(VectorSchemaRoot described, int row) {
    List<String> cells =
        described.getFieldVectors().stream()
            .map(vector -> ByteText.of(((VarCharVector) vector).get(row)))
            .toList();
    DefaultKind kind =
        Stream.of(DefaultKind.values())
            .filter(one -> one.name().equals(cells.get(2)))
            .findFirst()
            .orElse(DefaultKind.DEFAULT);
    return new ColumnDefinition(
        cells.get(0), Parser.type(cells.get(1)), Optional.empty(), kind, Optional.empty());
  }

  /**
   * Adds a guard, which {@link DistributedSelect} applies.
   *
   * @param ofShards whether it is that of the table on the shards
   */
  DistributedSource guardedBy(ReadGuard guard, boolean ofShards) {
    guards.put(guard, ofShards);
    return this;
  }

  Set<ReadGuard> guards() {
    return guards.keySet();
  }

  /** Refuses resolved expressions with a column that may not be read, here or on the shards. */
  void requireReadable(List<Expression> expressions) {
    guards.forEach(
        (guard, ofShards) ->
            guard.require(
                Needed.columns(
                    ofShards
                        ? expressions.stream().map(this::withoutAliases).toList()
                        : expressions,
                    this),
                Optional.empty()));
  }

  ShardedTable table() {
    return table;
  }

  /** A resolved expression with the table's ALIAS columns written out. */
  Expression withoutAliases(Expression expression) {
    return Trees.replace(
        expression,
        part -> part instanceof Identifier name ? aliased(name.parts()) : Optional.empty());
  }

  /** The value of an ALIAS column, or of a subcolumn of one. */
  private Optional<Expression> aliased(List<String> parts) {
    String name = String.join(".", parts);
    if (types.containsKey(name) || parts.size() == 1) {
      return Optional.ofNullable(aliases.get(name)).map(this::withoutAliases);
    }
    String owner = TableDependencies.owner(name, types::containsKey);
    if (!owner.equals(name) && SubcolumnCalls.applyTo(types.get(owner))) {
      return aliased(List.of(owner))
          .map(value -> SubcolumnCalls.of(value, name.substring(owner.length() + 1)));
    }
    String last = parts.get(parts.size() - 1);
    List<String> whole = parts.subList(0, parts.size() - 1);
    boolean element =
        !SUBCOLUMNS.containsKey(last)
            || types.get(String.join(".", whole)) instanceof DataType.TupleType;
    return aliased(whole)
        .map(
            value ->
                element
                    ? FunctionCall.of("tupleElement", value, new Literal.StringLiteral(last))
                    : FunctionCall.of(SUBCOLUMNS.get(last), value));
  }

  @Override
  public List<OutputColumn> visible() {
    return visible;
  }

  @Override
  public Map<String, DataType> types() {
    return types;
  }

  @Override
  public List<List<String>> qualifiers() {
    return qualifiers;
  }
}
