package io.coppice.merge.run;

import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.language.type.DataType.AggregateType;
import io.coppice.parts.aggregate.StateMerger;
import io.coppice.parts.table.TableSettings;
import java.util.BitSet;
import java.util.List;
import java.util.function.IntPredicate;
import org.apache.arrow.memory.BufferAllocator;

/** A column of states of an aggregate function, of which one is made for each group. */
final class MergedStates implements FoldedColumn {
  private final int column;
  private final AggregateType type;
  private final StateMerger states;

  /**
   * @param column number of it
   */
  MergedStates(int column, AggregateType type, TableSettings settings, BufferAllocator allocator) {
    this.column = column;
    this.type = type;
    this.states = new StateMerger(type, allocator);
    if (settings.allowWrappedAverages()) {
      states.allowWrappedAverages();
    }
  }

  @Override
  public List<Integer> columns() {
    return List.of(column);
  }

  @Override
  public void add(GroupedRows rows, int groupCount) {
    for (int run = 0; run < rows.runCount(); run++) {
      rows.chunk(run).column(column).giveStates(rows.start(run), rows.count(run), states);
    }
    states.merge(rows.groups(), rows.rows(), groupCount);
  }

  @Override
  public void mark(BitSet worth, int groupCount) {
    worth.set(0, groupCount);
  }

  @Override
  public List<BatchColumn> results(int[] groups, IntPredicate wanted, BatchMemory memory) {
    return List.of(
        BatchColumn.of(states.saved(groups, groups.length), type, groups.length, memory));
  }

  @Override
  public void forget(int groupCount) {
    states.forget(groupCount);
  }

  @Override
  public void close() {
    states.close();
  }
}
