package io.coppice.query.shard;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.engine.DistributedTable;
import io.coppice.engine.EngineObjects;
import io.coppice.engine.Storage;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Expression.Subquery;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.ClusterKeys;
import io.coppice.language.setting.LimitKeys;
import io.coppice.language.setting.SettingKey;
import io.coppice.language.statement.Join;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Select;
import io.coppice.language.statement.TableName;
import io.coppice.parts.column.Gather;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.expression.Functions;
import io.coppice.parts.function.FunctionDeclaration;
import io.coppice.query.exec.Batches;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.Rows;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * The subqueries of IN in a shard's SELECT. A plain one is sent as text and runs on each shard,
 * over that shard's tables. So does the right side of a join. A GLOBAL one runs here once, and its
 * rows go to each shard as an external table. Confined to one thread; the owner closes it.
 */
public final class ShippedSets implements AutoCloseable {
  private static final Map<String, String> PLAIN =
      Map.of("in", "in", "notIn", "notIn", "globalIn", "in", "globalNotIn", "notIn");

  private final Environment environment;
  private final ShardSettings settings;
  private final boolean severalShards;
  private final BufferAllocator allocator;
  private final Map<Query.Body, String> names = new HashMap<>();
  private final Map<String, List<VectorSchemaRoot>> tables = new LinkedHashMap<>();

  /** Whether the subquery being rewritten reads something that only this server has. */
  private boolean needsThisServer;

  /** What the names of a subquery mean on this server. */
  public interface Environment {
    String database();

    /** Whether the session has an input of this name. */
    boolean isInput(String table);

    Optional<Storage> storage(TableName table);

    /** The distinct rows of a query; the caller closes them. */
    Rows run(Query.Body query) throws IOException;

    /** Refuses a query that the shards would run with more rights than its user has. */
    default void requireShippable(Query.Body query) {}

    /** The same with repeated rows, where {@link #run} leaves them out. */
    default Rows runWhole(Query.Body query) throws IOException {
      return run(query);
    }
  }

  public ShippedSets(
      Environment environment, ShardSettings settings, Cluster cluster, BufferAllocator allocator) {
    this.environment = environment;
    this.settings = settings;
    this.severalShards = cluster.shards().size() > 1;
    this.allocator = allocator;
  }

  /** The external tables of the SELECTs that were prepared; they stay owned here. */
  public Map<String, List<VectorSchemaRoot>> tables() {
    return Collections.unmodifiableMap(tables);
  }

  /** A SELECT as it is sent. Runs its GLOBAL subqueries. */
  public Select prepare(Select select) {
    return Trees.withExpressions(select, one -> Trees.replace(one, this::shipped));
  }

  /**
   * A join as it is sent. Reads its right side if it is GLOBAL.
   *
   * @param columns of the right side that are used
   */
  public Join.Table prepare(Join.Table join, List<String> columns) {
    needsThisServer = join.global() || settings.get(ClusterKeys.PREFER_GLOBAL_IN_AND_JOIN);
    Select.Source source = needsThisServer ? join.source() : qualified(join.source(), Set.of());
    List<Expression> items =
        columns.isEmpty()
            ? List.of(Literal.IntegerLiteral.of(1))
            : columns.stream().<Expression>map(Identifier::of).toList();
    Select read = Trees.select(items, join.source(), join.finalRead(), join.sample());
    if (!needsThisServer) {
      environment.requireShippable(read);
      return join.withSource(source);
    }
    String name = table(read, Optional.of(columns));
    return new Join.Table(
        join.kind(),
        join.strictness(),
        false,
        new Select.Source.Table(TableName.of(name), source.alias()),
        false,
        Optional.empty(),
        join.on(),
        join.using());
  }

  /** What a shard could take for a query or a table, beside the sets that are prepared here. */
  private void requireShippable(Expression part) {
    if (part instanceof Subquery subquery) {
      environment.requireShippable((Query.Body) subquery.body());
    } else if (part instanceof FunctionCall call
        && Functions.has(call.name(), FunctionDeclaration.Trait.TAKES_SET)
        && call.arguments().size() == 2
        && call.arguments().get(1).bare() instanceof Identifier set
        && !tables.containsKey(set.name())) {
      environment.requireShippable(
          Trees.all(EngineObjects.name(set.name(), environment.database())));
    }
  }

  private Optional<Expression> shipped(Expression part) {
    if (!(part instanceof FunctionCall call && PLAIN.containsKey(call.name()))
        || !(call.arguments().get(1) instanceof Subquery subquery)) {
      requireShippable(part);
      return Optional.empty();
    }
    Query.Body body = (Query.Body) subquery.body();
    needsThisServer =
        call.name().startsWith("global") || settings.get(ClusterKeys.PREFER_GLOBAL_IN_AND_JOIN);
    Query.Body qualified = needsThisServer ? body : qualified(body, Set.of());
    if (!needsThisServer) {
      environment.requireShippable(body);
    }
    Expression set =
        needsThisServer
            ? Identifier.of(names.computeIfAbsent(body, one -> table(one, Optional.empty())))
            : new Subquery(qualified, false);
    return Optional.of(
        FunctionCall.of(
            PLAIN.get(call.name()), Trees.replace(call.arguments().get(0), this::shipped), set));
  }

  /**
   * A query whose tables have their database, as a shard's current one may differ.
   *
   * @param named what the WITH clauses around it name
   */
  private Query.Body qualified(Query.Body body, Set<String> named) {
    if (body instanceof Query.Union union) {
      Set<String> shared = new HashSet<>(named);
      if (union.operands().get(0) instanceof Select first) {
        first.with().forEach(element -> shared.add(Trees.name(element)));
      }
      List<Query.Body> operands = new ArrayList<>();
      for (Query.Body operand : union.operands()) {
        operands.add(qualified(operand, operands.isEmpty() ? named : shared));
      }
      return new Query.Union(operands, union.operators());
    }
    Select select = (Select) body;
    Set<String> inner = new HashSet<>(named);
    List<Select.With> with = new ArrayList<>();
    for (Select.With element : select.with()) {
      if (element instanceof Select.With.Table table && table.recursive()) {
        inner.add(table.name());
      }
      with.add(
          element instanceof Select.With.Table table
              ? table.withBody(qualified(table.body(), inner))
              : new Select.With.Value(
                  qualified(((Select.With.Value) element).expression(), inner),
                  Trees.name(element)));
      inner.add(Trees.name(element));
    }
    return Trees.withSource(
            Trees.withExpressions(select, one -> qualified(one, inner)), with, select.from())
        .withSources(from -> qualified(from, inner));
  }

  private Expression qualified(Expression expression, Set<String> named) {
    return Trees.replace(
        expression,
        part -> {
          if (part instanceof Subquery subquery) {
            return Optional.of(
                new Subquery(qualified((Query.Body) subquery.body(), named), subquery.exists()));
          }
          return inTable(part, named).map(call -> qualified(call, named));
        });
  }

  /** {@code x IN table} as {@code x IN (SELECT * FROM table)}, if that is what it is. */
  private Optional<Expression> inTable(Expression part, Set<String> named) {
    if (!(part instanceof FunctionCall call && PLAIN.containsKey(call.name()))
        || call.arguments().size() != 2
        || !(call.arguments().get(1).bare() instanceof Identifier set)
        || named.contains(set.name())) {
      return Optional.empty();
    }
    TableName table =
        set.parts().size() == 2
            ? TableName.of(set.parts().get(0), set.parts().get(1))
            : TableName.of(set.name());
    return environment.isInput(set.name())
            || environment.storage(table.in(environment.database())).isPresent()
        ? Optional.of(
            FunctionCall.of(
                call.name(), call.arguments().get(0), new Subquery(Trees.all(table), false)))
        : Optional.empty();
  }

  private Select.Source qualified(Select.Source from, Set<String> named) {
    if (from instanceof Select.Source.Subquery subquery) {
      return subquery.withBody(qualified(subquery.body(), named));
    }
    if (!(from instanceof Select.Source.Table table)) {
      return from;
    }
    boolean bare = table.name().database().isEmpty();
    if (bare && named.contains(table.name().table())) {
      return from;
    }
    needsThisServer |= bare && environment.isInput(table.name().table());
    TableName full = table.name().in(environment.database());
    if (severalShards
        && environment.storage(full).orElse(null) instanceof DistributedTable distributed
        && distributed.cluster().shards().size() > 1) {
      return product(table, full, distributed);
    }
    return new Select.Source.Table(full, from.alias());
  }

  /** A Distributed table in a subquery that every shard would run. */
  private Select.Source product(Select.Source.Table table, TableName full, DistributedTable inner) {
    String mode = settings.get(ClusterKeys.DISTRIBUTED_PRODUCT_MODE);
    if (mode.equals("deny")) {
      throw EngineException.of(
          ErrorCode.DISTRIBUTED_IN_JOIN_SUBQUERY_DENIED,
          "every shard would query the Distributed table %s again; write GLOBAL, name the"
              + " shards' own table, or set distributed_product_mode",
          full.text());
    }
    needsThisServer |= mode.equals("global");
    return mode.equals("local")
        ? new Select.Source.Table(
            inner.remoteTable(), table.alias().or(() -> Optional.of(full.table())))
        : new Select.Source.Table(full, table.alias());
  }

  /**
   * The name of a new external table that holds the rows of a query.
   *
   * @param named the names of its columns, where they matter
   */
  private String table(Query.Body query, Optional<List<String>> named) {
    String name = "_data_coppice_" + (tables.size() + 1);
    tables.put(name, new ArrayList<>());
    try (Rows rows = named.isPresent() ? environment.runWhole(query) : environment.run(query)) {
      collect(rows, named.orElse(List.of()), tables.get(name));
    } catch (IOException e) {
      throw new EngineException(
          ErrorCode.CANNOT_READ_FROM_FILE_DESCRIPTOR, "a subquery can't be read: " + e, e);
    }
    return name;
  }

  private void collect(Rows all, List<String> named, List<VectorSchemaRoot> to) throws IOException {
    List<OutputColumn> columns =
        IntStream.range(0, all.columns().size())
            .mapToObj(
                i ->
                    new OutputColumn(
                        i < named.size() ? named.get(i) : "c" + (i + 1),
                        all.columns().get(i).type()))
            .toList();
    to.add(
        VectorSchemaRoot.create(
            Batches.schema(columns), allocator)); // the columns, if no row comes
    long count = 0;
    long bytes = 0;
    while (all.next()) {
      int rows = all.batch().getRowCount();
      VectorSchemaRoot copy = VectorSchemaRoot.create(Batches.schema(columns), allocator);
      to.add(copy);
      for (int i = 0; i < columns.size(); i++) {
        Gather.appendRange(all.batch().getVector(i), 0, rows, copy.getVector(i), 0);
        Vectors.finish(copy.getVector(i), rows);
        bytes += copy.getVector(i).getBufferSize();
      }
      copy.setRowCount(rows);
      count += rows;
      requireWithin(LimitKeys.MAX_ROWS_TO_TRANSFER, count);
      requireWithin(LimitKeys.MAX_BYTES_TO_TRANSFER, bytes);
    }
  }

  private void requireWithin(SettingKey<Long> limit, long amount) {
    long most = settings.get(limit);
    if (most > 0 && amount > most) {
      throw EngineException.of(
          ErrorCode.SET_SIZE_LIMIT_EXCEEDED,
          "the right side of GLOBAL IN or JOIN exceeds %s = %d",
          limit,
          most);
    }
  }

  @Override
  public void close() {
    tables.values().forEach(batches -> batches.forEach(VectorSchemaRoot::close));
    tables.clear();
  }
}
