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
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.ConstantExpressions;
import io.coppice.parts.expression.ValueSet;
import io.coppice.query.context.Context;
import io.coppice.query.context.SetOperand;
import io.coppice.query.context.SetSubject;
import io.coppice.query.exec.JoinSpec;
import io.coppice.query.exec.JoinTable;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.plan.JoinCondition;
import io.coppice.query.plan.PlanNode;
import io.coppice.query.plan.ProbedRead;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Lets the keys of the side of a join that is held in memory choose what the other side reads. Such
 * a join is built before the tables of its other side are opened.
 *
 * <p>Indexes get the keys, or the least and the greatest of many. Rows are tested only if a filter
 * has left few keys. Confined to the thread that opens one plan.
 */
final class JoinFilters {
  private static final long MAX_MEMBER_BYTES = 4 << 20;

  /** Rows are tested if a filter leaves one in so many keys at most. */
  private static final int MIN_SELECTIVITY = 5;

  private final Context context;
  private final Map<PlanNode.Read, List<Expression>> conditions = new IdentityHashMap<>();
  private final Set<PlanNode> excluded = Collections.newSetFromMap(new IdentityHashMap<>());
  private boolean enabled;
  private int setCount;

  JoinFilters(Context context) {
    this.context = context;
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
    for (Expression condition : conditions.getOrDefault(read, List.of())) {
      where = PlanNode.Filter.both(where, Optional.of(condition));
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
    double allRows = ProbedRead.rowsWithoutFilters(join.right());
    for (int i = 0; i < spec.keys().size(); i++) {
      JoinSpec.Key key = spec.keys().get(i);
      OutputColumn stored = spec.stored().get(key.right());
      if (key.nullSafe() || !isExact(stored.type().bare())) {
        continue;
      }
      List<ProbedRead> reads =
          ProbedRead.of(join.left(), condition.keys().get(i).left()).stream()
              .filter(one -> !excluded.contains(one.read()))
              .filter(one -> one.isIndexed() || allRows > 0 && one.testsRows())
              .filter(one -> typeOf(one).bare().equals(stored.type().bare()))
              .toList();
      if (!reads.isEmpty()) {
        table.build();
        if (!table.hasSpilled()) {
          add(reads, table, key.right(), table.rows() <= allRows / MIN_SELECTIVITY);
        }
      }
    }
  }

  /** Whether IN and comparisons take the same values for equal as a join does. */
  private static boolean isExact(DataType type) {
    return type.isNativeInteger()
        || type.isDateOrDate32()
        || type.isDateTime()
        || type == PlainType.STRING
        || type == PlainType.UUID;
  }

  private DataType typeOf(ProbedRead probed) {
    return context.compiler(probed.read().source().types()).typeOf(probed.key());
  }

  private void add(List<ProbedRead> reads, JoinTable table, int column, boolean selective) {
    List<ProbedRead> served =
        reads.stream().filter(one -> one.isIndexed() || selective && one.testsRows()).toList();
    if (served.isEmpty()) {
      return;
    }
    CompactColumn keys = table.column(column);
    OutputColumn stored = table.spec().stored().get(column);
    if (!Threshold.JOIN_FILTER_MEMBERS.isExceededBy(table.rows())
        && keys.flatBytes() <= MAX_MEMBER_BYTES) {
      Optional<Expression> members = members(stored, keys, table.rows());
      for (ProbedRead read : served) {
        Expression test =
            members
                .<Expression>map(set -> FunctionCall.of("in", read.key(), set))
                .orElse(Literal.IntegerLiteral.of(0));
        add(read, test, members.isEmpty() || selective && read.testsRows());
      }
    } else if (keys.values().nulls() == null) {
      Expression low = constant(keys, table.extreme(column, false), stored.type());
      Expression high = constant(keys, table.extreme(column, true), stored.type());
      for (ProbedRead read : served) {
        add(read, FunctionCall.of("greaterOrEquals", read.key(), low), false);
        add(read, FunctionCall.of("lessOrEquals", read.key(), high), false);
      }
    }
  }

  private static Expression constant(CompactColumn keys, int row, DataType type) {
    return ConstantExpressions.typed(keys.take(new int[] {row}, 1).values(), 0, type);
  }

  private void add(ProbedRead to, Expression condition, boolean forRows) {
    conditions
        .computeIfAbsent(to.read(), any -> new ArrayList<>())
        .add(forRows ? condition : Hints.forIndexes(condition));
  }

  /** The right side of IN for the first keys of a column; empty if all are NULL. */
  private Optional<Expression> members(OutputColumn column, CompactColumn keys, int rows) {
    ValueSet set = new ValueSet("_join" + ++setCount, List.of(column.type()), bytes -> {});
    SetOperand operand =
        new SetOperand(
            set, List.of(column), Threshold.SET_SHORT_LIST_MEMBERS.size(), SetSubject.OF_SAME_TYPE);
    try (BatchMemory memory = new BatchMemory(context.allocator())) {
      operand.add(List.of(keys.open(0, rows, column.type(), memory)), rows);
    }
    return Optional.of(operand.finish()).filter(any -> set.size() > 0);
  }
}
