package io.coppice.merge.run;

import io.coppice.base.bytes.Heap;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.CreateTable.Assignment;
import io.coppice.language.statement.CreateTable.TtlAction;
import io.coppice.language.type.DataType;
import io.coppice.parts.aggregate.AggregateFunctions;
import io.coppice.parts.aggregate.Aggregator;
import io.coppice.parts.column.Gather;
import io.coppice.parts.column.TypeOperators;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.expression.ColumnExpression;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.write.TtlExpression;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * TTL ... GROUP BY: neighbouring rows that have expired and have the same keys become one. Columns
 * are what SET says, others have any of their values. The row of keys whose end did not come yet is
 * held back.
 */
final class RolledUpExpiry implements ExpiryRule {
  private final List<ColumnDefinition> columns;
  private final TtlExpression expression;
  private final Due due;

  /** Later than the time of {@link #due} in a pass that leaves rows to a pending mutation. */
  private final long clockSeconds;

  private final PartExpiry.Times times;
  private final BufferAllocator allocator;
  private final List<TypedExpression> keys = new ArrayList<>();
  private final List<TypeOperators> keyOrders = new ArrayList<>();

  /** Aggregate functions that SET and the other columns ask for. */
  private final List<Call> calls = new ArrayList<>();

  /** What becomes of each column, over the results of the functions. */
  private final List<ColumnExpression> results = new ArrayList<>();

  /** Groups that were begun and not given yet: none or one between blocks. */
  private int groupCount;

  private List<FieldVector> lastKey = List.of();

  /** Null if the new rows have the keys of their first rows. */
  private final RollUpOrder places;

  private final UnstoredInputs unstored;

  private static final class Call {
    final AggregateFunctions.Resolved function;
    final List<TypedExpression> arguments;
    Aggregator states;

    Call(AggregateFunctions.Resolved function, List<TypedExpression> arguments) {
      this.function = function;
      this.arguments = arguments;
    }
  }

  /**
   * @param columns of blocks
   * @param times of rows in blocks where some were folded, once all have expired
   */
  RolledUpExpiry(
      TableDefinition table,
      List<ColumnDefinition> columns,
      TtlAction.GroupBy rule,
      TtlExpression expression,
      Due due,
      PartExpiry.Times times,
      Surroundings surroundings,
      BufferAllocator allocator) {
    this.columns = columns;
    this.expression = expression;
    this.due = due;
    this.clockSeconds = Math.floorDiv(surroundings.time().wallMillis(), 1000);
    this.times = times;
    this.allocator = allocator;
    List<Expression> assigned = rule.assignments().stream().map(Assignment::expression).toList();
    this.unstored = new UnstoredInputs(table, columns, assigned, surroundings, allocator);
    ExpressionCompiler compiler = unstored.compiler();
    this.places =
        RollUpOrder.isNeeded(table, rule) ? new RollUpOrder(table, compiler, allocator) : null;
    rule.keys().forEach(key -> keys.add(compiler.compile(key)));
    keys.forEach(key -> keyOrders.add(TypeOperators.of(key.type())));
    Map<String, Expression> set = new HashMap<>();
    for (Assignment assignment : rule.assignments()) {
      set.put(assignment.column(), assignment.expression());
    }
    List<Expression> values = new ArrayList<>();
    for (ColumnDefinition column : columns) {
      Expression any = Expression.FunctionCall.of("any", Expression.Identifier.of(column.name()));
      values.add(aggregated(set.getOrDefault(column.name(), any), compiler));
    }
    Map<String, DataType> aggregates = new LinkedHashMap<>();
    for (int i = 0; i < calls.size(); i++) {
      aggregates.put(name(i), calls.get(i).function.type());
    }
    ExpressionCompiler over = ExpressionCompiler.of(aggregates).in(surroundings);
    for (int i = 0; i < columns.size(); i++) {
      ColumnDefinition column = columns.get(i);
      results.add(
          ColumnExpression.of(column.name(), "TTL SET", column.type(), values.get(i), over));
    }
    calls.forEach(call -> call.states = call.function.create(allocator));
  }

  private static String name(int call) {
    return "aggregate" + call;
  }

  /** The expression with calls of aggregate functions replaced by names of their results. */
  private Expression aggregated(Expression from, ExpressionCompiler compiler) {
    if (from instanceof Expression.Parenthesized p) {
      return new Expression.Parenthesized(aggregated(p.inner(), compiler));
    }
    if (!(from instanceof Expression.FunctionCall call)) {
      return from;
    }
    if (!AggregateFunctions.known(call.name())) {
      return new Expression.FunctionCall(
          call.name(),
          call.parameters(),
          call.arguments().stream().map(argument -> aggregated(argument, compiler)).toList(),
          call.operator());
    }
    List<TypedExpression> arguments = call.arguments().stream().map(compiler::compile).toList();
    List<Number> parameters =
        call.parameters().stream().map(p -> (Number) Double.valueOf(((Literal) p).text())).toList();
    calls.add(
        new Call(
            AggregateFunctions.resolve(
                ExpressionCompiler.aggregate(call.name()).orElse(call.name()),
                parameters,
                arguments.stream().map(TypedExpression::type).toList()),
            arguments));
    return Expression.Identifier.of(name(calls.size() - 1));
  }

  @Override
  public MergedBlock apply(MergedBlock block) {
    if (block.rows() == 0) {
      return block;
    }
    boolean passes = false;
    List<FieldVector> keysHere = new ArrayList<>();
    try {
      VectorSchemaRoot rows = ExpiryRule.view(block);
      long[] seconds = expression.seconds(rows, allocator);
      Optional<BitSet> concerned = expression.concerned(rows);
      for (TypedExpression key : keys) {
        keysHere.add(key.evaluate(rows, allocator));
      }
      int count = block.rows();
      int[] groups = Heap.ints(count);
      Arrays.fill(groups, -1);
      int[] order = Heap.ints(count + 1);
      int left = 0;
      boolean open = groupCount > 0;
      int given = 0;
      boolean any = false;
      for (int row = 0; row < count; row++) {
        boolean its = concerned.isEmpty() || concerned.get().get(row);
        boolean expired = its && due.expired(seconds[row]);
        if (its && !expired) {
          times.remain(seconds[row], due.misses(seconds[row]) || seconds[row] <= clockSeconds);
        }
        if (open && (!expired || !sameKey(keysHere, row))) {
          order[left++] = ~given++;
          open = false;
        }
        if (expired) {
          any = true;
          if (!open) {
            groupCount++;
            open = true;
          }
          groups[row] = groupCount - 1;
        } else {
          order[left++] = row;
        }
      }
      if (any && due.firstSeconds() > due.nowSeconds()) {
        times.noteEarly();
      }
      if (any) {
        unstored.read(
            rows,
            all -> {
              take(all, groups);
              return null;
            });
      }
      rememberKey(keysHere, count - 1);
      if (!any && given == 0 && places == null) {
        passes = true;
        return block;
      }
      MergedBlock result =
          places != null
              ? placed(block, groups, given)
              : assembled(block, Heap.copyOf(order, left), given);
      if (any) {
        see(result);
      }
      return result;
    } finally {
      Vectors.close(keysHere);
      if (!passes) {
        block.close();
      }
    }
  }

  private MergedBlock placed(MergedBlock block, int[] groups, int given) {
    List<FieldVector> made = new ArrayList<>();
    try {
      if (given > 0) {
        make(given, made);
      }
      return places.placed(block, groups, MergedBlock.borrowed(made, given, List.of()));
    } finally {
      Vectors.close(made);
    }
  }

  private boolean sameKey(List<FieldVector> here, int row) {
    for (int i = 0; i < keys.size(); i++) {
      FieldVector before = row == 0 ? lastKey.get(i) : here.get(i);
      int at = row == 0 ? 0 : row - 1;
      if (keyOrders.get(i).compare(before, at, here.get(i), row) != 0) {
        return false;
      }
    }
    return true;
  }

  private void rememberKey(List<FieldVector> here, int row) {
    Vectors.close(lastKey);
    lastKey = List.of();
    lastKey = Gather.takeOfEach(here, new int[] {row}, allocator);
  }

  private void take(VectorSchemaRoot rows, int[] groups) {
    for (Call call : calls) {
      List<FieldVector> arguments = new ArrayList<>();
      try {
        for (TypedExpression argument : call.arguments) {
          arguments.add(argument.evaluate(rows, allocator));
        }
        call.states.add(arguments, groups, rows.getRowCount(), groupCount);
      } finally {
        Vectors.close(arguments);
      }
    }
  }

  /**
   * Puts rows together and forgets the groups that were given.
   *
   * @param order numbers of rows, or {@code ~number} of groups
   * @param given how many groups, the first ones
   */
  private MergedBlock assembled(MergedBlock block, int[] order, int given) {
    if (order.length == 0) {
      return new MergedBlock(List.of(), 0);
    }
    List<FieldVector> made = new ArrayList<>();
    List<FieldVector> to = new ArrayList<>();
    boolean done = false;
    try {
      if (given > 0) {
        make(given, made);
      }
      for (int i = 0; i < columns.size(); i++) {
        FieldVector from = block.columns().get(i);
        to.add(
            MergedBlock.either(
                from, given > 0 ? made.get(i) : from, order, order.length, allocator));
      }
      done = true;
      return new MergedBlock(to, order.length);
    } finally {
      Vectors.close(made);
      if (!done) {
        Vectors.close(to);
      }
    }
  }

  /** Makes the rows of the first groups and forgets them. */
  private void make(int given, List<FieldVector> to) {
    List<FieldVector> aggregates = new ArrayList<>();
    try {
      for (int i = 0; i < calls.size(); i++) {
        Call call = calls.get(i);
        try (FieldVector all = call.states.finish(name(i), groupCount, allocator)) {
          FieldVector some = Vectors.emptyLike(all, allocator);
          aggregates.add(some);
          Gather.appendRange(all, 0, given, some, 0);
          Vectors.finish(some, given);
        }
        call.states =
            AggregatedColumn.moved(call.states, call.function.create(allocator), given, groupCount);
      }
      groupCount -= given;
      VectorSchemaRoot rows =
          new VectorSchemaRoot(
              aggregates.stream().map(FieldVector::getField).toList(), aggregates, given);
      for (int i = 0; i < columns.size(); i++) {
        ColumnDefinition column = columns.get(i);
        to.add(
            results
                .get(i)
                .evaluate(rows, ArrowMapping.field(column.name(), column.type()), allocator));
      }
    } finally {
      Vectors.close(aggregates);
    }
  }

  private void see(MergedBlock result) {
    if (result.rows() == 0) {
      return;
    }
    VectorSchemaRoot rows = ExpiryRule.view(result);
    long[] seconds = expression.seconds(rows, allocator);
    Optional<BitSet> concerned = expression.concerned(rows);
    for (int row = 0; row < seconds.length; row++) {
      if (concerned.isPresent() && !concerned.get().get(row)) {
        continue;
      }
      // As long as some rows have not expired, 26.7 keeps what was known before.
      if (due.last()) {
        times.see(seconds[row]);
      } else if (seconds[row] != 0) {
        times.expect(seconds[row]);
      }
    }
  }

  @Override
  public Optional<MergedBlock> end() {
    Optional<MergedBlock> last = heldBack();
    if (!due.last()) {
      // A last time that no row has would keep the rule unfinished.
      times.renewIfStale(due.nowSeconds());
    }
    return last;
  }

  private Optional<MergedBlock> heldBack() {
    if (groupCount == 0) {
      return Optional.empty();
    }
    List<FieldVector> made = new ArrayList<>();
    boolean done = false;
    try {
      if (places == null) {
        make(1, made);
      } else {
        made.addAll(placed(new MergedBlock(List.of(), 0), new int[0], 1).columns());
      }
      MergedBlock last = new MergedBlock(made, made.get(0).getValueCount());
      see(last);
      done = true;
      return Optional.of(last);
    } finally {
      if (!done) {
        Vectors.close(made);
      }
    }
  }

  @Override
  public void close() {
    Vectors.close(lastKey);
    lastKey = List.of();
    calls.forEach(call -> call.states.close());
    if (places != null) {
      places.close();
    }
  }
}
