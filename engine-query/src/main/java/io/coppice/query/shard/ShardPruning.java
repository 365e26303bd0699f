package io.coppice.query.shard;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.distributed.cluster.ShardSelector;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.ClusterKeys;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.query.exec.Batches;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * {@code optimize_skip_unused_shards}: the shards to which the sharding key sends the rows that a
 * filter can pass. It understands {@code =} and {@code IN} with constants, AND and OR.
 */
public final class ShardPruning {
  /** Keys that would not give the same shard again. */
  private static final Pattern CHANGING =
      Pattern.compile("(?is).*\\b(rand|now|today|yesterday|generate|current)\\w*\\(.*");

  private final Map<String, DataType> types;
  private final ExpressionCompiler constants;
  private final BufferAllocator allocator;
  private final Set<String> keyColumns = new HashSet<>();
  private final long mostCases;

  private ShardPruning(
      Expression key,
      Map<String, DataType> types,
      ExpressionCompiler constants,
      long mostCases,
      BufferAllocator allocator) {
    this.types = types;
    this.constants = constants;
    this.mostCases = mostCases;
    this.allocator = allocator;
    key.collectNames(keyColumns);
  }

  /**
   * The numbers of the shards that a query must read.
   *
   * @param constants a compiler over no columns
   * @throws EngineException UNABLE_TO_SKIP_UNUSED_SHARDS as {@code
   *     force_optimize_skip_unused_shards} asks
   */
  public static List<Integer> shards(
      ShardedTable table,
      ResolvedSelect query,
      ShardSettings settings,
      Map<String, DataType> types,
      ExpressionCompiler constants,
      BufferAllocator allocator) {
    return shards(
        table,
        Stream.concat(query.prewhere().stream(), query.where().stream()).toList(),
        settings,
        types,
        constants,
        allocator);
  }

  /** The numbers of the shards that may have rows for which all of some conditions hold. */
  public static List<Integer> shards(
      ShardedTable table,
      List<Expression> conditions,
      ShardSettings settings,
      Map<String, DataType> types,
      ExpressionCompiler constants,
      BufferAllocator allocator) {
    long most = settings.get(ClusterKeys.OPTIMIZE_SKIP_UNUSED_SHARDS_LIMIT);
    Expression filter = new FunctionCall("and", List.of(), conditions, false);
    Optional<List<Integer>> used =
        table
            .shardingKey()
            .filter(key -> settings.get(ClusterKeys.OPTIMIZE_SKIP_UNUSED_SHARDS))
            .filter(key -> Trees.hasColumns(key) && !CHANGING.matcher(key.text()).matches())
            .flatMap(
                key ->
                    new ShardPruning(key, types, constants, most, allocator)
                        .shards(key, filter, table.cluster()));
    long forced = settings.get(ClusterKeys.FORCE_OPTIMIZE_SKIP_UNUSED_SHARDS);
    if (used.isEmpty() && forced > (table.shardingKey().isPresent() ? 0 : 1)) {
      throw new EngineException(
          ErrorCode.UNABLE_TO_SKIP_UNUSED_SHARDS,
          "the query cannot skip shards: force_optimize_skip_unused_shards needs"
              + " optimize_skip_unused_shards = 1, a deterministic sharding key, and a filter"
              + " that compares each column of that key with constants; add what is missing, or"
              + " set force_optimize_skip_unused_shards = 0");
    }
    return used.orElseGet(table::shardNumbers);
  }

  private Optional<List<Integer>> shards(Expression key, Expression filter, Cluster cluster) {
    List<Map<String, Expression>> cases = cases(filter);
    if (!cases.stream().allMatch(values -> values.keySet().containsAll(keyColumns))) {
      return Optional.empty();
    }
    ShardSelector selector = new ShardSelector(cluster);
    Set<Integer> shards = new TreeSet<>();
    try {
      // The key is computed as an insert does it: in UTC, whatever zone the constants are read in.
      TypedExpression compiled = ExpressionCompiler.of(types).compile(key);
      ShardSelector.checkKeyType(compiled.type());
      for (Map<String, Expression> values : cases) {
        shards.add(shardIndex(compiled, values, selector) + 1);
      }
    } catch (EngineException e) {
      return Optional.empty(); // the key has no value for these constants
    }
    return Optional.of(List.copyOf(shards));
  }

  private int shardIndex(
      TypedExpression key, Map<String, Expression> values, ShardSelector selector) {
    List<FieldVector> columns = new ArrayList<>();
    try (VectorSchemaRoot none = Batches.bare(1)) {
      for (String name : keyColumns) {
        DataType type = types.get(name);
        columns.add(
            constants
                .compile(
                    FunctionCall.of(
                        "CAST", values.get(name), new Literal.StringLiteral(type.text())))
                .evaluate(none, ArrowMapping.field(name, type), allocator));
      }
      VectorSchemaRoot row =
          new VectorSchemaRoot(columns.stream().map(FieldVector::getField).toList(), columns, 1);
      try (FieldVector value = key.evaluate(row, allocator)) {
        return selector.shardIndexes(value, key.type(), 1)[0];
      }
    } finally {
      Vectors.close(columns);
    }
  }

  /** Each passing row agrees with one of the cases. A case without values agrees with any row. */
  private List<Map<String, Expression>> cases(Expression condition) {
    List<Map<String, Expression>> any = List.of(Map.of());
    if (!(condition instanceof FunctionCall call)) {
      return any;
    }
    List<Expression> sides = call.arguments();
    List<Map<String, Expression>> cases =
        switch (call.name()) {
          case "and" -> sides.stream().map(this::cases).reduce(any, this::both);
          case "or" -> sides.stream().flatMap(side -> cases(side).stream()).distinct().toList();
          case "equals" ->
              List.of(
                  sides.get(0) instanceof Identifier
                      ? equal(sides.get(0), sides.get(1))
                      : equal(sides.get(1), sides.get(0)));
          case "in", "globalIn" ->
              members(sides.get(1)).stream().map(one -> equal(sides.get(0), one)).toList();
          default -> any;
        };
    return cases.size() > mostCases ? any : cases;
  }

  private List<Expression> members(Expression set) {
    return set instanceof FunctionCall list
            && List.of("tuple", "array").contains(list.name())
            && list.arguments().size() <= mostCases
        ? list.arguments()
        : List.of(set);
  }

  private List<Map<String, Expression>> both(
      List<Map<String, Expression>> left, List<Map<String, Expression>> right) {
    if ((long) left.size() * right.size() > mostCases) {
      return left;
    }
    List<Map<String, Expression>> cases = new ArrayList<>();
    for (Map<String, Expression> one : left) {
      for (Map<String, Expression> other : right) {
        Map<String, Expression> joined = new HashMap<>(other);
        joined.putAll(one);
        cases.add(joined);
      }
    }
    return cases;
  }

  /**
   * The one value that a key column has if it equals a constant; nothing if that is not certain.
   */
  @SuppressWarnings("ReferenceEquality")
  private Map<String, Expression> equal(Expression side, Expression constant) {
    if (!(side instanceof Identifier column)
        || !keyColumns.contains(column.name())
        || !types.containsKey(column.name())
        || Trees.hasColumns(constant)) {
      return Map.of();
    }
    DataType type = types.get(column.name()).bare();
    if (type.text().contains("Float")) {
      return Map.of(); // 0 and -0 are equal, but their hashes are not
    }
    Expression value = FunctionCall.of("CAST", constant, new Literal.StringLiteral(type.text()));
    try (VectorSchemaRoot row = Batches.bare(1)) {
      TypedExpression same = constants.compile(FunctionCall.of("equals", value, constant));
      boolean exact =
          same.constantValue().isPresent()
              && !same.filter(row).isEmpty()
              && (type != PlainType.STRING || constants.typeOf(constant).bare() == type);
      return exact ? Map.of(column.name(), value) : Map.of();
    } catch (EngineException e) {
      return Map.of(); // the constant has no value of the column's type
    }
  }
}
