package io.coppice.query.plan;

import io.coppice.expression.compile.Effects;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.statement.Join.Kind;
import io.coppice.language.statement.Join.Strictness;
import io.coppice.language.statement.Select;
import io.coppice.language.type.DataType;
import io.coppice.parts.aggregate.AggregateFunctions;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.search.TextIndex;
import io.coppice.query.exec.FillRows;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.PartitionTopRows;
import io.coppice.query.exec.Rows;
import io.coppice.query.exec.SortKey;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A step of a logical plan. Expressions are resolved, and name columns of the node's input. Nodes
 * are immutable and own nothing.
 */
public sealed interface PlanNode {
  /** The columns that it gives. */
  List<OutputColumn> columns();

  /** The same node with each input replaced. */
  PlanNode withInputs(UnaryOperator<PlanNode> change);

  /** The nodes whose rows it takes. */
  default List<PlanNode> inputs() {
    return List.of();
  }

  /** All that it computes over its inputs. */
  default List<Expression> expressions() {
    return List.of();
  }

  /** Whether its own expressions must see all rows of its input, in their order. */
  default boolean dependsOnRowOrder() {
    return expressions().stream().anyMatch(Effects::dependsOnRowOrder);
  }

  /** Types by name, the first of a name counting. */
  default Map<String, DataType> types() {
    Map<String, DataType> types = new LinkedHashMap<>();
    columns().forEach(column -> types.putIfAbsent(column.name(), column.type()));
    return types;
  }

  /** A node with one input, whose columns it gives unless it says otherwise. */
  sealed interface Unary extends PlanNode {
    PlanNode input();

    @Override
    default List<PlanNode> inputs() {
      return List.of(input());
    }

    @Override
    default List<OutputColumn> columns() {
      return input().columns();
    }
  }

  /**
   * Rows of a table or a table function.
   *
   * @param name of the table or function
   * @param names of the columns to read
   */
  record Read(
      Source source,
      String name,
      List<String> names,
      Optional<Expression> prewhere,
      Optional<Expression> where,
      Optional<ReadOrder> order)
      implements PlanNode {
    /** All columns of all rows. */
    public static Read of(Source source, String name) {
      List<String> all = List.copyOf(source.types().keySet());
      return new Read(source, name, all, Optional.empty(), Optional.empty(), Optional.empty());
    }

    /** What the rows must fulfil. */
    public Optional<Expression> condition() {
      return Filter.both(prewhere, where);
    }

    @Override
    public boolean dependsOnRowOrder() {
      return condition().filter(Effects::dependsOnRowOrder).isPresent();
    }

    Read ordered(ReadOrder by) {
      return new Read(source, name, names, prewhere, where, Optional.of(by));
    }

    @Override
    public List<OutputColumn> columns() {
      return names.stream().map(one -> new OutputColumn(one, source.types().get(one))).toList();
    }

    @Override
    public PlanNode withInputs(UnaryOperator<PlanNode> change) {
      return this;
    }
  }

  /** Rows that no rule may change: those of a recursive query, or of one that limits its result. */
  record Opaque(Source source, List<OutputColumn> columns) implements PlanNode {
    public Opaque(Source source) {
      this(source, source.visible());
    }

    @Override
    public PlanNode withInputs(UnaryOperator<PlanNode> change) {
      return this;
    }
  }

  /**
   * The rows that each of some shards gives for a SELECT.
   *
   * @param select over the columns of the shards' table; each item has an alias
   * @param order if not empty, each shard sorts its rows by it, and they are merged
   */
  record Exchange(Shards shards, Select select, List<OutputColumn> columns, List<SortKey> order)
      implements PlanNode {
    public Exchange(Shards shards, Select select, List<OutputColumn> columns) {
      this(shards, select, columns, List.of());
    }

    /** The shards that a query asks. */
    public interface Shards {
      /** The cluster and the numbers of the shards, for EXPLAIN. */
      String description();

      /** Whether they can compute all that this server can. It connects to them. */
      boolean areCurrent();

      /** The shards that may have rows for which a further condition on their table holds. */
      Shards holding(Expression condition);

      /** The text index on an expression over the columns of their table. */
      default Optional<TextIndex> textIndex(Expression subject) {
        return Optional.empty();
      }

      /** The columns of their table, or of all tables where there are joins. */
      Map<String, DataType> types();

      /** The columns that are known to have other types on the shards than in {@link #types}. */
      Set<String> convertedColumns();

      /** Whether they join or merge rows in a way that the SELECT does not show. */
      boolean combineRows();

      /** Whether they can compute a further expression over those columns. */
      boolean canCompute(Expression expression);

      /** A SELECT with the joins that they run, for EXPLAIN. */
      Select withJoins(Select select);

      /** Sends the SELECT, once at most. The answers are merged by an order, unless it is empty. */
      Rows open(Select select, List<OutputColumn> columns, List<SortKey> order) throws IOException;
    }

    /** The value of each column on the shards. */
    public List<Expression> items() {
      return select.items().stream().map(item -> ((Expression.Aliased) item).inner()).toList();
    }

    /** Writes expressions over the columns as expressions over the shards' table. */
    Substitution values() {
      return new Substitution(columns, items(), shards.types());
    }

    /** Whether an item may get its declared type only when it has arrived here. */
    boolean convertsItems() {
      Set<String> converted = shards.convertedColumns();
      Predicate<Expression> isConverted =
          part ->
              part instanceof Expression.Identifier column
                  && (converted.contains(column.name())
                      || column.parts().stream().anyMatch(converted::contains));
      return items().stream().anyMatch(item -> Expressions.any(item, isConverted));
    }

    /** Whether the shards may test a further condition before they compute the items. */
    boolean takesConditions() {
      return select.limit().isEmpty()
          && select.limitBy().isEmpty()
          // An aggregation without keys gives its row even if no row passes the WHERE.
          && (!select.groupBy().isEmpty() || !aggregates())
          && !dependsOnRowOrder();
    }

    @Override
    public boolean dependsOnRowOrder() {
      return Stream.concat(
              items().stream(), Filter.both(select.prewhere(), select.where()).stream())
          .anyMatch(Effects::dependsOnRowOrder);
    }

    /** Whether a further condition in the shards' WHERE may see values that they do not give. */
    boolean dropsRows() {
      return select.finalRead()
          || shards.combineRows()
          || select.having().isPresent()
          || Stream.concat(
                  items().stream(), Filter.both(select.prewhere(), select.where()).stream())
              .anyMatch(one -> Expressions.any(one, Expressions::joinsArray));
    }

    boolean aggregates() {
      Predicate<Expression> isAggregate =
          part -> part instanceof FunctionCall call && AggregateFunctions.known(call.name());
      return items().stream().anyMatch(item -> Expressions.any(item, isAggregate));
    }

    /** The exchange with only those shards that may have rows for which conditions hold. */
    Exchange onShardsFor(List<Expression> conditions) {
      List<Expression> onTable =
          conditions.stream()
              .filter(one -> Effects.isRepeatable(one) && takesConditions())
              .flatMap(one -> values().below(one, false).stream())
              .toList();
      return Expressions.chain("and", onTable)
          .map(all -> new Exchange(shards.holding(all), select, columns))
          .orElse(this);
    }

    /** The exchange with a further condition in the shards' WHERE. */
    Exchange filtered(Expression condition) {
      return new Exchange(shards, ShardSelects.filtered(select, condition), columns);
    }

    /** Whether the shards only filter their rows and compute the items. */
    boolean givesRows() {
      return dropsItems() && select.limit().isEmpty();
    }

    /**
     * The exchange with other items over the same rows.
     *
     * @param keyCount the shards group by so many of the first items
     */
    Exchange computing(List<Expression> items, List<DataType> types, int keyCount) {
      List<OutputColumn> named =
          IntStream.range(0, items.size())
              .mapToObj(i -> new OutputColumn(columnName(i), types.get(i)))
              .toList();
      return new Exchange(shards, ShardSelects.computing(select, items, keyCount), named);
    }

    /** The alias of an item, by its index. No column of a table has such a name. */
    public static String columnName(int item) {
      return "__c" + (item + 1);
    }

    /** The exchange in which each shard leaves out the rows that are not wanted. */
    Exchange sending(WantedRows wanted) {
      return new Exchange(
          shards, ShardSelects.limited(select, Passage.identifiers(this), wanted), columns);
    }

    /** Whether the shards give the same rows with fewer items. */
    boolean dropsItems() {
      return !select.distinct()
          && select.groupBy().isEmpty()
          && !aggregates()
          && select.having().isEmpty()
          && select.orderBy().isEmpty()
          && select.limitBy().isEmpty();
    }

    /** The exchange with only the columns of some numbers. */
    Exchange giving(List<Integer> kept) {
      List<Expression> items = kept.stream().map(select.items()::get).toList();
      return new Exchange(
          shards, select.withItems(select.with(), items), kept.stream().map(columns::get).toList());
    }

    @Override
    public PlanNode withInputs(UnaryOperator<PlanNode> change) {
      return this;
    }
  }

  /** A query in FROM. It ends one SELECT's nodes, and has no operator. */
  record Subquery(PlanNode input, Map<String, DataType> types, List<List<String>> qualifiers)
      implements Unary, Relation {
    public Subquery(PlanNode input, List<List<String>> qualifiers) {
      this(input, input.types(), qualifiers);
    }

    @Override
    public Optional<TextIndex> textIndex(Expression subject) {
      return SearchedIndex.of(input, subject);
    }

    @Override
    public List<OutputColumn> visible() {
      return columns();
    }

    @Override
    public PlanNode withInputs(UnaryOperator<PlanNode> change) {
      return new Subquery(change.apply(input), types, qualifiers);
    }
  }

  /** The rows for which a condition holds. */
  record Filter(PlanNode input, Expression condition, Clause clause) implements Unary {
    /** Where a condition was written. */
    public enum Clause {
      PREWHERE,
      WHERE,
      HAVING,
      QUALIFY,
      /** Around the query below. The condition can fail, so it must not see further rows. */
      OUTER
    }

    /** The conjunction of the conditions that are present. */
    public static Optional<Expression> both(Optional<Expression> a, Optional<Expression> b) {
      return a.isPresent() && b.isPresent()
          ? Optional.of(FunctionCall.of("and", a.get(), b.get()))
          : a.or(() -> b);
    }

    @Override
    public List<Expression> expressions() {
      return List.of(condition);
    }

    @Override
    public PlanNode withInputs(UnaryOperator<PlanNode> change) {
      return new Filter(change.apply(input), condition, clause);
    }
  }

  /**
   * A row for each group.
   *
   * @param keys distinct
   * @param calls of aggregate functions, distinct
   * @param columns one for each key, then one for each call
   */
  record Aggregate(
      PlanNode input,
      List<Expression> keys,
      List<FunctionCall> calls,
      List<OutputColumn> columns,
      Method method)
      implements Unary {
    /** Where the groups come from. */
    public enum Method {
      /** The rows of the input. */
      ROWS,
      /** The row count of the input's table. */
      ROW_COUNT,
      /** The metadata of the parts of the input's table. */
      SUMMARIES
    }

    /** The value of each column, over the input. */
    @Override
    public List<Expression> expressions() {
      return Stream.concat(keys.stream(), calls.stream()).toList();
    }

    /** Whether only the number of rows is asked for; the compiler is that of the input. */
    public boolean onlyCounts(ExpressionCompiler compiler) {
      return keys.isEmpty()
          && !calls.isEmpty()
          && calls.stream()
              .allMatch(
                  call ->
                      call.name().equalsIgnoreCase("count")
                          && call.arguments().stream()
                              .noneMatch(
                                  argument -> compiler.typeOf(argument).storage().nullable()));
    }

    /** The order of some of the keys, if the table is read in it. */
    public Optional<ReadOrder> order() {
      return input instanceof Read read ? read.order() : Optional.empty();
    }

    Aggregate by(Method other) {
      return new Aggregate(input, keys, calls, columns, other);
    }

    @Override
    public PlanNode withInputs(UnaryOperator<PlanNode> change) {
      return new Aggregate(change.apply(input), keys, calls, columns, method);
    }
  }

  /** Computed columns. */
  record Project(PlanNode input, List<Item> items) implements Unary {
    /** A column and what it is computed from. */
    public record Item(OutputColumn column, Expression expression, TypedExpression compiled) {}

    /**
     * Columns with a value for each.
     *
     * @param compiler over the input
     */
    public static Project of(
        PlanNode input,
        List<OutputColumn> columns,
        List<Expression> values,
        ExpressionCompiler compiler) {
      return new Project(
          input,
          IntStream.range(0, columns.size())
              .mapToObj(
                  i -> new Item(columns.get(i), values.get(i), compiler.compile(values.get(i))))
              .toList());
    }

    /** Some columns of the input as they are. */
    public static Project ofNames(PlanNode input, List<String> names, ExpressionCompiler compiler) {
      Map<String, DataType> types = input.types();
      return of(
          input,
          names.stream().map(name -> new OutputColumn(name, types.get(name))).toList(),
          names.stream().<Expression>map(Expression.Identifier::of).toList(),
          compiler);
    }

    /** The expression of each column. */
    @Override
    public List<Expression> expressions() {
      return items.stream().map(Item::expression).toList();
    }

    @Override
    public List<OutputColumn> columns() {
      return items.stream().map(Item::column).toList();
    }

    @Override
    public PlanNode withInputs(UnaryOperator<PlanNode> change) {
      return new Project(change.apply(input), items);
    }
  }

  /** The first row of each value of the first {@code columnCount} columns. */
  record Distinct(PlanNode input, int columnCount) implements Unary {
    @Override
    public PlanNode withInputs(UnaryOperator<PlanNode> change) {
      return new Distinct(change.apply(input), columnCount);
    }
  }

  /**
   * Rows in an order; equal rows stay in theirs.
   *
   * @param limit how many rows are wanted, {@link Long#MAX_VALUE} for all
   * @param sortedKeys by how many of the keys the input is sorted already
   */
  record Sort(PlanNode input, List<SortKey> keys, long limit, int sortedKeys) implements Unary {
    public Sort(PlanNode input, List<SortKey> keys, long limit) {
      this(input, keys, limit, 0);
    }

    @Override
    public PlanNode withInputs(UnaryOperator<PlanNode> change) {
      return new Sort(change.apply(input), keys, limit, sortedKeys);
    }
  }

  /** Some rows for each value of the columns numbered in {@code by}. */
  record LimitBy(PlanNode input, List<Integer> by, long limit, long offset) implements Unary {
    /** How many rows of each value it looks at. */
    public long wanted() {
      return limit > Long.MAX_VALUE - offset ? Long.MAX_VALUE : limit + offset;
    }

    @Override
    public PlanNode withInputs(UnaryOperator<PlanNode> change) {
      return new LimitBy(change.apply(input), by, limit, offset);
    }
  }

  /** Sorted rows, and those that WITH FILL adds between them. */
  record Fill(PlanNode input, FillRows.Spec spec) implements Unary {
    @Override
    public PlanNode withInputs(UnaryOperator<PlanNode> change) {
      return new Fill(change.apply(input), spec);
    }
  }

  /**
   * Some rows, after some that are left out.
   *
   * @param limit {@link Long#MAX_VALUE} for all
   * @param ties for WITH TIES, the columns in which further rows equal the last
   */
  record Limit(PlanNode input, long limit, long offset, Optional<List<Integer>> ties)
      implements Unary {
    @Override
    public PlanNode withInputs(UnaryOperator<PlanNode> change) {
      return new Limit(change.apply(input), limit, offset, ties);
    }
  }

  /** The first columns, without those that only ORDER BY and LIMIT BY needed. */
  record Trim(PlanNode input, int columnCount) implements Unary {
    @Override
    public List<OutputColumn> columns() {
      return input.columns().subList(0, columnCount);
    }

    @Override
    public PlanNode withInputs(UnaryOperator<PlanNode> change) {
      return new Trim(change.apply(input), columnCount);
    }
  }

  /**
   * The rows of one input after another, with the names and types of {@code columns}.
   *
   * @param order if not empty, the inputs are sorted by it, and their rows are merged
   */
  record Union(List<PlanNode> inputs, List<OutputColumn> columns, List<SortKey> order)
      implements PlanNode {
    public Union(List<PlanNode> inputs, List<OutputColumn> columns) {
      this(inputs, columns, List.of());
    }

    @Override
    public PlanNode withInputs(UnaryOperator<PlanNode> change) {
      return new Union(inputs.stream().map(change).toList(), columns, order);
    }
  }

  /**
   * Columns under other names or of other types. Unlike a {@link Project} it ends no SELECT, so
   * filters pass it and its unused columns are dropped.
   */
  record Compute(PlanNode input, List<OutputColumn> columns, List<Expression> expressions)
      implements Unary {
    /** The columns of a node as they are. */
    public static Compute of(PlanNode input) {
      List<OutputColumn> columns =
          input.types().entrySet().stream()
              .map(one -> new OutputColumn(one.getKey(), one.getValue()))
              .toList();
      return new Compute(
          input,
          columns,
          columns.stream().<Expression>map(one -> Expression.Identifier.of(one.name())).toList());
    }

    @Override
    public PlanNode withInputs(UnaryOperator<PlanNode> change) {
      return new Compute(change.apply(input), columns, expressions);
    }
  }

  /**
   * Pairs of rows. No column of one input has the name of a column of the other.
   *
   * @param kind INNER, LEFT, RIGHT or FULL
   * @param conditions what a pair must fulfil; none for a cross join
   * @param filled left columns that take the value of a right one where there is no left row
   * @param columns of the inputs; with {@code join_use_nulls} they may have become Nullable
   */
  record Join(
      PlanNode left,
      PlanNode right,
      Kind kind,
      Strictness strictness,
      List<Expression> conditions,
      Map<String, String> filled,
      List<OutputColumn> columns)
      implements PlanNode {
    /** All pairs that fulfil the conditions, with all columns. */
    static Join inner(PlanNode left, PlanNode right, List<Expression> conditions) {
      List<OutputColumn> columns =
          Stream.concat(left.columns().stream(), right.columns().stream()).toList();
      return new Join(left, right, Kind.INNER, Strictness.ALL, conditions, Map.of(), columns);
    }

    @Override
    public List<PlanNode> inputs() {
      return List.of(left, right);
    }

    @Override
    public List<Expression> expressions() {
      return conditions;
    }

    @Override
    public PlanNode withInputs(UnaryOperator<PlanNode> change) {
      return new Join(
          change.apply(left), change.apply(right), kind, strictness, conditions, filled, columns);
    }
  }

  /** A node that gives some columns of its input, and then columns of its own. */
  sealed interface Extension extends Unary {
    /** The columns that it makes, which are its last. */
    List<OutputColumn> made();

    /** The columns of the input that it gives. */
    List<OutputColumn> kept();

    /** The same node over another input, of which it gives these columns. */
    Extension over(PlanNode other, List<OutputColumn> keeping);

    @Override
    default List<OutputColumn> columns() {
      return Stream.concat(kept().stream(), made().stream()).toList();
    }

    @Override
    default PlanNode withInputs(UnaryOperator<PlanNode> change) {
      return over(change.apply(input()), kept());
    }
  }

  /**
   * A row for each element of arrays of equal sizes.
   *
   * @param made the element of each array
   * @param expressions the arrays
   * @param left whether a row with empty arrays is kept
   */
  record ArrayJoin(
      PlanNode input,
      List<OutputColumn> kept,
      List<OutputColumn> made,
      List<Expression> expressions,
      boolean left)
      implements Extension {
    @Override
    public Extension over(PlanNode other, List<OutputColumn> keeping) {
      return new ArrayJoin(other, keeping, made, expressions, left);
    }
  }

  /**
   * Rows in their order, with the value of an IN or NOT IN whose set did not fit in memory. A
   * filter of that value makes a semi-join or an anti-join of it.
   *
   * @param mark the value of the test
   */
  record SemiJoin(PlanNode input, List<OutputColumn> kept, OutputColumn mark, Expression test)
      implements Extension {
    @Override
    public List<OutputColumn> made() {
      return List.of(mark);
    }

    @Override
    public List<Expression> expressions() {
      return List.of(test);
    }

    @Override
    public Extension over(PlanNode other, List<OutputColumn> keeping) {
      return new SemiJoin(other, keeping, mark, test);
    }
  }

  /**
   * Each row once for each grouping set, for the aggregation above.
   *
   * @param made each key, with its default value in the sets that lack it; then the set's number
   * @param expressions the keys
   * @param sets the places of each set's keys; sets are numbered from 1
   */
  record GroupingSets(
      PlanNode input,
      List<OutputColumn> kept,
      List<OutputColumn> made,
      List<Expression> expressions,
      List<List<Integer>> sets,
      Select.Subtotals.Kind kind)
      implements Extension {
    @Override
    public Extension over(PlanNode other, List<OutputColumn> keeping) {
      return new GroupingSets(other, keeping, made, expressions, sets, kind);
    }
  }

  /**
   * Rows with the values of window functions, sorted by partition and order.
   *
   * @param made the value of each call
   * @param calls which differ in their frames at most
   * @param top if present, the later rows of each partition may be missing
   * @param sortedKeys by how many keys of the partition and the order the input is sorted already
   */
  record Window(
      PlanNode input,
      List<OutputColumn> kept,
      List<OutputColumn> made,
      List<Expression.Over> calls,
      Optional<PartitionTopRows.Top> top,
      int sortedKeys)
      implements Extension {
    public Window(
        PlanNode input,
        List<OutputColumn> kept,
        List<OutputColumn> made,
        List<Expression.Over> calls) {
      this(input, kept, made, calls, Optional.empty(), 0);
    }

    Window keeping(PartitionTopRows.Top rows) {
      return new Window(input, kept, made, calls, Optional.of(rows), 0);
    }

    @Override
    public List<Expression> expressions() {
      return List.copyOf(calls);
    }

    @Override
    public Extension over(PlanNode other, List<OutputColumn> keeping) {
      return new Window(other, keeping, made, calls, top, sortedKeys);
    }
  }

  /**
   * The groups of an {@link Aggregate}, and apart from them the row of WITH TOTALS.
   *
   * @param counted the groups that count for that row, where not all do
   */
  record Totals(PlanNode input, Optional<Expression> counted) implements Unary {
    @Override
    public PlanNode withInputs(UnaryOperator<PlanNode> change) {
      return new Totals(change.apply(input), counted);
    }
  }
}
