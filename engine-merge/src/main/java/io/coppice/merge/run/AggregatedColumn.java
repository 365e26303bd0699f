package io.coppice.merge.run;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.Selection;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.SimpleAggregateType;
import io.coppice.parts.aggregate.AggregateFunctions;
import io.coppice.parts.aggregate.Aggregator;
import java.util.BitSet;
import java.util.List;
import java.util.function.IntPredicate;
import org.apache.arrow.memory.BufferAllocator;

/** A column whose values are put through an aggregate function: a SimpleAggregateFunction. */
final class AggregatedColumn implements FoldedColumn {
  private final int column;
  private final DataType type;
  private final AggregateFunctions.Resolved function;
  private final BufferAllocator allocator;
  private Aggregator states;
  private int groupCount;

  private AggregatedColumn(
      int column, DataType type, AggregateFunctions.Resolved function, BufferAllocator allocator) {
    this.column = column;
    this.type = type;
    this.function = function;
    this.allocator = allocator;
    this.states = function.create(allocator);
  }

  /**
   * The column with a number.
   *
   * @throws EngineException NOT_IMPLEMENTED for a function that is not supported
   */
  static FoldedColumn of(int column, SimpleAggregateType type, BufferAllocator allocator) {
    if (type.function().equals("sum") || type.function().equals("sumWithOverflow")) {
      return new SummedColumn(column, type, false, allocator);
    }
    return new AggregatedColumn(column, type, AggregateFunctions.ofValues(type), allocator);
  }

  @Override
  public List<Integer> columns() {
    return List.of(column);
  }

  @Override
  public void add(GroupedRows rows, int groups) {
    groupCount = groups;
    if (rows.rows() == 0) {
      return;
    }
    try (BatchMemory memory = new BatchMemory(allocator)) {
      states.addColumns(List.of(rows.values(column, memory)), rows.groups(), rows.rows(), groups);
    }
  }

  @Override
  public void mark(BitSet worth, int groups) {
    worth.set(0, groups);
  }

  @Override
  public List<BatchColumn> results(int[] groups, IntPredicate wanted, BatchMemory memory) {
    BatchColumn all = BatchColumn.of(states.finish(groupCount), type, groupCount, memory);
    return List.of(all.pick(Selection.ascending(groups, groups.length)));
  }

  @Override
  public void forget(int groups) {
    states = moved(states, function.create(allocator), groups, groupCount);
    groupCount -= groups;
  }

  /** The states behind those of the first groups, in {@code fresh}; {@code states} are closed. */
  static Aggregator moved(Aggregator states, Aggregator fresh, int gone, int groupCount) {
    if (gone < groupCount) {
      int[] places = Heap.ints(groupCount);
      for (int group = 0; group < groupCount; group++) {
        places[group] = Math.max(-1, group - gone);
      }
      fresh.merge(states, places, groupCount - gone);
    }
    states.close();
    return fresh;
  }

  @Override
  public void close() {
    states.close();
  }
}
