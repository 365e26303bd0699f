package io.coppice.query.shard;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.engine.DistributedTable;
import io.coppice.engine.EngineObjects;
import io.coppice.engine.Storage;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Expression.Subquery;
import io.coppice.language.expression.Literal;
import io.coppice.language.rewrite.NameScope;
import io.coppice.language.rewrite.TableRewriter;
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
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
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

    /**
     * A query that means on a shard what it means here; empty if it reads a table of the session.
     */
    default Optional<Query.Body> forShards(Query.Body query) {
      return Optional.of(query);
    }

    /** Knows the columns of this server's tables. */
    default NameScope scope() {
      return NameScope.of(source -> Optional.empty());
    }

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
    List<Expression> items =
        columns.isEmpty()
            ? List.of(Literal.IntegerLiteral.of(1))
            : columns.stream().<Expression>map(Identifier::of).toList();
    Select read = Trees.select(items, join.source(), join.finalRead(), join.sample());
    Optional<Query.Body> sent = sent(read);
    if (sent.isPresent()) {
      return join.withSource(((Select) sent.get()).from().orElseThrow());
    }
    String name = table(read, Optional.of(columns));
    return new Join.Table(
        join.kind(),
        join.strictness(),
        false,
        new Select.Source.Table(TableName.of(name), join.source().alias()),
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
    Expression set =
        sent(body)
            .<Expression>map(query -> new Subquery(query, false))
            .orElseGet(
                () ->
                    Identifier.of(
                        names.computeIfAbsent(body, one -> table(one, Optional.empty()))));
    return Optional.of(
        FunctionCall.of(
            PLAIN.get(call.name()), Trees.replace(call.arguments().get(0), this::shipped), set));
  }

  /** A query as each shard is to run it, once it is checked; empty if it must run here. */
  private Optional<Query.Body> sent(Query.Body query) {
    Optional<Query.Body> resolved =
        needsThisServer ? Optional.empty() : environment.forShards(query);
    Optional<Query.Body> sent =
        resolved.map(one -> new ShardTables().query(one, environment.scope()));
    if (sent.isEmpty() || needsThisServer) {
      return Optional.empty();
    }
    environment.requireShippable(resolved.get());
    return sent;
  }

  /** Applies {@code distributed_product_mode} to the tables of a query. */
  private final class ShardTables extends TableRewriter {
    @Override
    protected Select.Source table(Select.Source.Table table, NameScope scope) {
      needsThisServer |=
          table.name().database().isEmpty() && environment.isInput(table.name().table());
      TableName full = table.name().in(environment.database());
      return severalShards
              && environment.storage(full).orElse(null) instanceof DistributedTable distributed
              && distributed.cluster().shards().size() > 1
          ? product(table, full, distributed)
          : new Select.Source.Table(full, table.alias());
    }

    @Override
    protected Optional<Expression> set(TableName name, NameScope scope) {
      return environment
          .storage(name.in(environment.database()))
          .map(any -> new Subquery(query(Trees.all(name), scope), false));
    }
  }

  /** A Distributed table in a subquery that every shard would run. */
  private Select.Source product(Select.Source.Table table, TableName full, DistributedTable inner) {
    String mode = settings.get(ClusterKeys.DISTRIBUTED_PRODUCT_MODE);
    if (mode.equals("deny")) {
      throw EngineException.of(
          ErrorCode.DISTRIBUTED_IN_JOIN_SUBQUERY_DENIED,
          "every shard would query the Distributed table %s again, because it is inside IN"
              + " or JOIN; write GLOBAL IN or GLOBAL JOIN, name the shards' local table, or set"
              + " distributed_product_mode = 'global'",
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
          ErrorCode.CANNOT_READ_FROM_FILE_DESCRIPTOR,
          "a subquery can't read its data: "
              + IoFailures.describe(e)
              + ". Check the disk or the server that holds the data before you retry",
          e);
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
          "the right side of GLOBAL IN or JOIN exceeds %s = %d; filter it, or raise that setting",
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
