package io.coppice.query.physical;

import io.coppice.base.check.Threshold;
import io.coppice.expression.compile.Hints;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.CompactColumn;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.statement.Join;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.ConstantExpressions;
import io.coppice.parts.expression.ValueSet;
import io.coppice.query.context.Context;
import io.coppice.query.context.SetOperand;
import io.coppice.query.context.SetSubject;
import io.coppice.query.cost.SampledValues;
import io.coppice.query.cost.ValueSpread;
import io.coppice.query.exec.JoinSpec;
import io.coppice.query.exec.JoinTable;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.plan.Estimates;
import io.coppice.query.plan.JoinCondition;
import io.coppice.query.plan.PlanNode;
import io.coppice.query.plan.Plans;
import io.coppice.query.plan.ProbedRead;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Lets the keys of the side of a join that is held in memory choose what the other side reads. Such
 * a join is built before the tables of its other side are opened.
 *
 * <p>Indexes get the keys, or the least and the greatest of many. Rows are tested only if the keys
 * drop many, and by the strictest keys first. Confined to the thread that opens one plan.
 */
final class JoinFilters {
  private static final long MAX_MEMBER_BYTES = 4 << 20;

  /** Rows are tested if no greater share of them is expected to pass. */
  private static final double MAX_SHARE = 0.4;

  /** Putting a key into a set costs about as much as testing so many rows saves. */
  private static final int MIN_ROWS_OF_KEY = 8;

  /** So many keys are constants for the indexes of a table of any size. */
  private static final int FEW_CONSTANTS = 16;

  /** A range costs an index about as much as so many constants. */
  private static final int CONSTANTS_OF_RANGE = 8;

  /** Rows that may be stored are tested if a condition leaves one in so many keys at most. */
  private static final int MIN_STORED_SELECTIVITY = 5;

  /** IN and EXISTS become such joins. Their outer rows often have few of the keys. */
  private static final Set<Join.Strictness> OF_SUBQUERIES =
      Set.of(Join.Strictness.SEMI, Join.Strictness.ANTI, Join.Strictness.ANY);

  /** A condition for a read, and about the share of rows that pass it. */
  private record Test(Expression condition, double share) {}

  private final Context context;
  private final Map<PlanNode.Read, List<Test>> conditions = new IdentityHashMap<>();
  private final Set<PlanNode> excluded = Collections.newSetFromMap(new IdentityHashMap<>());

  /**
   * A filter decides whether a join below it spills, and whether groups go into partitions. Both
   * change the order of rows, so rows that may be stored get the same filters in every release.
   */
  private final boolean storesRows;

  private boolean enabled;
  private int setCount;

  JoinFilters(Context context) {
    this.context = context;
    this.storesRows = context.read().mayStoreRows();
    this.enabled =
        QueryKeys.ENABLE_JOIN_RUNTIME_FILTERS.in(context.settings())
            && QueryKeys.QUERY_PLAN_ENABLE_OPTIMIZATIONS.in(context.settings())
            && !context.read().checksView();
  }

  /** Builds no join early for a plan that may not need its rows. */
  void opening(PlanNode node) {
    enabled &= !(node instanceof PlanNode.Limit limit && limit.limit() == 0);
    node.inputs().forEach(this::opening);
  }

  /** Gives no condition to the reads below a node, because others use its rows too. */
  void exclude(PlanNode node) {
    excluded.add(node);
    node.inputs().forEach(this::exclude);
  }

  /** A read with the conditions that joins have for it. */
  PlanNode.Read applied(PlanNode.Read read) {
    Optional<Expression> where = read.where();
    for (Test test : conditions.getOrDefault(read, List.of())) {
      where = PlanNode.Filter.both(where, Optional.of(test.condition()));
    }
    return where.equals(read.where())
        ? read
        : new PlanNode.Read(
            read.source(), read.name(), read.names(), read.prewhere(), where, read.order());
  }

  /** Builds a table if a read of the join's left side can use its keys. */
  void learn(PlanNode.Join join, JoinCondition condition, JoinTable table) throws IOException {
    JoinSpec spec = table.spec();
    if (!enabled || spec.keepsUnmatched(Join.Kind.LEFT)) {
      return;
    }
    boolean filtered =
        storesRows
            ? ProbedRead.guessedRowsWithoutConditions(join.right()) > 0
            : ProbedRead.isFiltered(join.right())
                || reach(join.right())
                || OF_SUBQUERIES.contains(join.strictness());
    for (int i = 0; i < spec.keys().size(); i++) {
      JoinSpec.Key key = spec.keys().get(i);
      OutputColumn stored = spec.stored().get(key.right());
      DataType type = stored.type().bare();
      boolean tested = filtered && ProbedRead.isExact(type);
      if (key.nullSafe() || !(ProbedRead.isExact(type) || (!storesRows && servesIndexes(type)))) {
        continue;
      }
      List<ProbedRead> reads =
          ProbedRead.of(join.left(), condition.keys().get(i).left(), storesRows).stream()
              .filter(one -> !excluded.contains(one.read()))
              .filter(one -> one.isIndexed() || tested && one.testsRows())
              .filter(one -> typeOf(one).bare().equals(type))
              .toList();
      if (!reads.isEmpty()) {
        table.build();
        if (!table.hasSpilled()) {
          add(reads, table, key.right(), tested ? Optional.of(join.right()) : Optional.empty());
        }
      }
    }
  }

  /** The further types of a unique key whose values choose granules. */
  private static boolean servesIndexes(DataType type) {
    return type.isDateTime64() || (type.isDecimal() && type.widthBytes() <= Long.BYTES);
  }

  /** Whether the keys of a join filter a read below a node. */
  boolean reach(PlanNode node) {
    return !conditions.isEmpty()
        && Plans.has(
            node, one -> one instanceof PlanNode.Read read && conditions.containsKey(read));
  }

  private DataType typeOf(ProbedRead probed) {
    return context.compiler(probed.read().source().types()).typeOf(probed.key());
  }

  /**
   * @param selective the side that is held, if it may lack many keys
   */
  private void add(
      List<ProbedRead> reads, JoinTable table, int column, Optional<PlanNode> selective) {
    CompactColumn keys = table.column(column);
    OutputColumn stored = table.spec().stored().get(column);
    if (Threshold.JOIN_FILTER_MEMBERS.isExceededBy(table.rows())
        || keys.flatBytes() > MAX_MEMBER_BYTES) {
      addBounds(reads.stream().filter(ProbedRead::isIndexed).toList(), table, column);
      return;
    }
    Map<Long, Optional<Expression>> sets = new HashMap<>();
    for (ProbedRead read : reads) {
      double share =
          selective.isPresent() && read.testsRows()
              ? share(read, table, column, selective.get())
              : 1;
      if (share <= MAX_SHARE || read.isIndexed()) {
        // An index takes about as long for a constant as a scan for a granule.
        long maxConstants =
            storesRows
                ? Long.MAX_VALUE
                : read.isIndexed() ? Math.max(FEW_CONSTANTS, read.granuleCount()) : 0;
        Optional<Expression> test =
            sets.computeIfAbsent(maxConstants, max -> members(stored, keys, table.rows(), max))
                .map(set -> FunctionCall.of("in", read.key(), set));
        add(read, test.orElse(Literal.IntegerLiteral.of(0)), test.isEmpty() ? 0 : share);
      }
    }
  }

  /** About the share of a read's rows that have one of some keys; 1 if a test cannot pay. */
  private double share(ProbedRead read, JoinTable table, int column, PlanNode side) {
    if (storesRows) {
      double all = ProbedRead.guessedRowsWithoutConditions(side);
      return table.rows() <= all / MIN_STORED_SELECTIVITY ? 0 : 1;
    }
    if (table.rows() == 0) {
      return 0;
    }
    if (table.rows() > Estimates.largestTable(read.read()) / MIN_ROWS_OF_KEY) {
      return 1;
    }
    // A few granules that an index leaves are read sooner than a sample.
    return (read.isIndexed() && table.rows() <= FEW_CONSTANTS
            ? Optional.<ValueSpread>empty()
            : read.spread())
        .map(
            all -> {
              ValueSpread held = spread(table, column);
              return held.distinct() * held.matchShare(all);
            })
        .orElseGet(() -> table.rows() / ProbedRead.rowsWithoutFilters(side));
  }

  private ValueSpread spread(JoinTable table, int column) {
    DataType type = table.spec().stored().get(column).type();
    SampledValues sample = new SampledValues();
    try (BatchMemory memory = new BatchMemory(context.allocator())) {
      sample.add(
          table.column(column).open(0, table.rows(), type, memory).values(type).full(table.rows()),
          table.rows());
    }
    return sample.spread(1);
  }

  private void addBounds(List<ProbedRead> reads, JoinTable table, int column) {
    CompactColumn keys = table.column(column);
    if (reads.isEmpty() || keys.values().nulls() != null) {
      return;
    }
    DataType type = table.spec().stored().get(column).type();
    Expression low = constant(keys, table.extreme(column, false), type);
    Expression high = constant(keys, table.extreme(column, true), type);
    for (ProbedRead read : reads) {
      add(read, FunctionCall.of("greaterOrEquals", read.key(), low), 1);
      add(read, FunctionCall.of("lessOrEquals", read.key(), high), 1);
    }
  }

  private static Expression constant(CompactColumn keys, int row, DataType type) {
    return ConstantExpressions.typed(keys.take(new int[] {row}, 1).values(), 0, type);
  }

  private void add(ProbedRead to, Expression condition, double share) {
    List<Test> tests = conditions.computeIfAbsent(to.read(), any -> new ArrayList<>());
    tests.add(new Test(share <= MAX_SHARE ? condition : Hints.forIndexes(condition), share));
    tests.sort(Comparator.comparingDouble(Test::share));
  }

  /** The right side of IN for the first keys of a column; empty if all are NULL. */
  private Optional<Expression> members(
      OutputColumn column, CompactColumn keys, int rows, long maxConstants) {

    ValueSet set = new ValueSet("_join" + ++setCount, List.of(column.type()), bytes -> {});
    set.limitRanges(Math.max(FEW_CONSTANTS, maxConstants) / CONSTANTS_OF_RANGE + 1);
    SetOperand operand =
        new SetOperand(
            set,
            List.of(column),
            Threshold.SET_SHORT_LIST_MEMBERS.cap(maxConstants),
            SetSubject.OF_SAME_TYPE);
    try (BatchMemory memory = new BatchMemory(context.allocator())) {
      operand.add(List.of(keys.open(0, rows, column.type(), memory)), rows);
    }
    return Optional.of(operand.finish()).filter(any -> set.size() > 0);
  }
}
